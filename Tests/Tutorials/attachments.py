"""Finds the scripts, modules and data files that belong to a tutorial, also inside ZIP and RAR archives."""

import os
import re
import subprocess
import tempfile
import zipfile
from pathlib import Path
from urllib.parse import unquote

MEMBER_BYTES_MAX = 30 << 20
# The names of the members are Chinese.
RAR_ENVIRONMENT = os.environ | {"LC_ALL": "C.UTF-8"}
LINK = re.compile(r"\]\(<?(?:[^)\s]*?/)??((?:script|data)/[^)>\"#]+)")
MODULE = re.compile(r"^\s*module\s+([\w:]+)", re.M)


def decoded(content: bytes) -> str:
    try:
        return content.decode("utf-8-sig").replace("\r\n", "\n")
    except UnicodeDecodeError:
        return content.decode("gb18030", "replace").replace("\r\n", "\n")


def files_in(paths: list[Path], base: Path) -> dict[str, bytes]:
    """Returns the contents of the files by their paths from `base`. An archive counts as a folder."""
    files: dict[str, bytes] = {}
    for path in sorted({file for top in paths for file in [top, *top.rglob("*")] if file.is_file()}):
        name: str = str(path.relative_to(base))
        if path.suffix == ".rar":
            with tempfile.TemporaryDirectory() as folder:
                subprocess.run(["bsdtar", "-xf", path, "-C", folder], check=True, env=RAR_ENVIRONMENT)
                files |= {f"{name}/{own}": content for own, content in files_in([Path(folder)], Path(folder)).items()}
            continue
        if path.suffix != ".zip":
            files[name] = path.read_bytes()
            continue
        with zipfile.ZipFile(path, metadata_encoding="gb18030") as archive:
            for member in archive.infolist():
                if not member.is_dir() and member.file_size < MEMBER_BYTES_MAX and "__MACOSX" not in member.filename:
                    files[f"{name}/{member.filename}"] = archive.read(member)
    return files


def linked(page: str, tutorials: Path, more: list[str]) -> dict[str, bytes]:
    """Returns the files and folders that a page links to, and those named in `more`."""
    links: list[str] = [unquote(link) for link in LINK.findall(page)]
    return files_in([tutorials / link.strip() for link in links + more], tutorials)


def modules_among(files: dict[str, bytes]) -> dict[str, str]:
    """Returns the texts of the modules by their names."""
    texts: list[str] = [decoded(content) for name, content in files.items() if name.endswith(".dos")]
    return {found[1]: text for text in texts if (found := MODULE.search(text))}
