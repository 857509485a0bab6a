"""Puts libweir.so, its notices, weir.h and the examples into the wheel. $WEIR_LIBRARY names a built library."""

import os
import platform
import re
import shutil
import subprocess
from pathlib import Path
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface

# The oldest manylinux policy that allows GLIBCXX 3.4.29, which Swift's runtime needs.
GLIBC_MINOR_MIN = 34


class LibraryHook(BuildHookInterface):
    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        root = Path(self.root)
        built = Path(os.environ.get("WEIR_LIBRARY") or compile_library(root))
        # An editable install imports the package from the checkout, where it finds this copy.
        library = root / ".build" / "wheel" / "libweir.so"
        library.parent.mkdir(parents=True, exist_ok=True)
        subprocess.run(["strip", "-o", library.with_suffix(".new"), built], check=True)
        library.with_suffix(".new").replace(library)
        # After the build, which has checked out the Swift packages.
        subprocess.run(["bash", root / ".ci" / "notices"], check=True)

        files = {library: "libweir.so", root / "Sources/Libraries/CWeir/include/weir.h": "include/weir.h"}
        files[root / ".build" / "NOTICES"] = "licenses/NOTICES"
        files |= {path: str(path.relative_to(root)) for path in example_files(root / "examples")}
        if version != "editable":
            build_data["force_include"] |= {str(path): f"weir/{name}" for path, name in files.items()}
        build_data["pure_python"] = False
        build_data["tag"] = f"py3-none-manylinux_2_{needed_glibc_minor(library)}_{platform.machine()}"


def compile_library(root: Path) -> Path:
    if platform.system() != "Linux":
        raise SystemExit("Weir runs on Linux only.")
    if shutil.which("swift") is None:
        raise SystemExit(
            "Building Weir from source needs Swift 6.3 or newer, and there is no `swift` on the PATH. "
            "Install it from https://www.swift.org/install/, or install a wheel of weirdb, which needs no Swift."
        )
    headers: tuple[str, ...] = ("histedit.h", "zlib.h", "sha2.h", "lz4.h", "zstd.h", "openssl/ssl.h")
    if not all(Path("/usr/include", header).exists() for header in headers):
        raise SystemExit(
            "Building Weir needs libedit, zlib, libmd, LZ4, zstd and OpenSSL: "
            "apt-get install libedit-dev zlib1g-dev libmd-dev liblz4-dev libzstd-dev libssl-dev"
        )
    command = ["swift", "build", "-c", "release", "--product", "weir-shared", "-Xswiftc", "-gnone"]
    subprocess.run(command, cwd=root, env=os.environ | {"WEIR_SHARED": "1"}, check=True)
    return root / ".build" / "release" / "libweir-shared.so"


def example_files(folder: Path) -> list[Path]:
    """The examples without the Swift package, which needs the checkout, and without hidden files."""
    paths = (path.relative_to(folder) for path in sorted(folder.rglob("*")) if path.is_file())
    return [
        folder / path
        for path in paths
        if path.parts[0] != "embedding" and not any(part.startswith((".", "__")) for part in path.parts)
    ]


def needed_glibc_minor(library: Path) -> int:
    versions = re.findall(rb"\0GLIBC_2\.(\d+)", library.read_bytes())
    return max([GLIBC_MINOR_MIN, *map(int, versions)])
