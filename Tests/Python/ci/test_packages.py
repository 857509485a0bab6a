"""`.ci/install` and the manual name the same system packages, and a build installs no others."""

import os
import re
import subprocess
from pathlib import Path

ROOT = Path(__file__).parents[3]
# The stand-in for apt-get installs nothing. It records its calls.
APT_GET = '#!/bin/sh\necho "$@" >>"$0.log"\n'


def install(folder, *arguments):
    """Runs a copy of the script that finds no package. Returns the packages that it installs, and its messages."""
    script = folder / ".ci/install"
    script.parent.mkdir()
    script.write_text((ROOT / ".ci/install").read_text().replace("/usr/", f"{folder}/usr/"))
    programs = folder / "bin"
    programs.mkdir()
    for name in ("dirname", "env", "mkdir", "touch"):
        (programs / name).symlink_to(f"/usr/bin/{name}")
    for name, text in {"apt-get": APT_GET, "id": "#!/bin/sh\necho 0\n", "python3": "#!/bin/sh\n"}.items():
        (programs / name).write_text(text)
        os.chmod(programs / name, 0o755)
    run = subprocess.run(["/bin/bash", script, *arguments], env={"PATH": programs}, capture_output=True, text=True)
    assert run.returncode == 0, run.stderr
    calls = re.findall(r"(?m)^install -y -qq (.*)", (programs / "apt-get.log").read_text())
    return " ".join(calls).split(), run.stderr


def documented():
    return re.search(r"(?m)^sudo apt-get install (.*)", (ROOT / "docs/installation.md").read_text())[1].split()


def test_a_build_installs_only_its_packages_and_names_them(tmp_path):
    packages, messages = install(tmp_path, "--build")
    assert packages == [*documented()[:6], "libjemalloc2"]
    assert [name for name in packages if name not in messages] == []


def test_the_tests_install_the_documented_packages(tmp_path):
    assert sorted(install(tmp_path)[0]) == sorted([*documented(), "libjemalloc2"])
