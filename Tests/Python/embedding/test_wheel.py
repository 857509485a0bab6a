"""The wheel that `scripts/wheel` has made, installed in a new environment and used outside the checkout."""

import os
import platform
import re
import shutil
import subprocess
import sys
import zipfile
from pathlib import Path

import pytest

pytestmark = pytest.mark.optimised

ROOT = Path(__file__).parents[3]
# Every Linux with glibc and bash has these.
SYSTEM_LIBRARIES = {"libc", "libm", "libgcc_s", "libstdc++", "libz", "ld-linux-x86-64", "ld-linux-aarch64"}


@pytest.fixture(scope="module")
def wheel():
    wheels = list((ROOT / ".build").glob("weirdb-*.whl"))
    assert len(wheels) == 1, "run scripts/wheel first"
    return wheels[0]


@pytest.fixture(scope="module")
def venv(wheel, tmp_path_factory):
    folder = tmp_path_factory.mktemp("venv")
    subprocess.run([sys.executable, "-m", "venv", "--without-pip", folder], check=True)
    install = ["-m", "pip", "--python", folder / "bin/python", "install", "--quiet", "--no-index", wheel]
    subprocess.run([sys.executable, *install], check=True, env={"PATH": os.defpath})
    return folder


@pytest.fixture
def run(venv, tmp_path):
    """Runs a command with nothing but the new environment on its PATH."""

    def run(*command, status=0, path=str(venv / "bin"), **options):
        environment = {"PATH": path, "HOME": str(tmp_path)}
        done = subprocess.run(command, cwd=tmp_path, env=environment, capture_output=True, text=True, **options)
        assert done.returncode == status, done.stderr
        return done.stdout if status == 0 else done.stderr

    return run


def test_contents(wheel):
    assert re.fullmatch(r"weirdb-[\d.]+-py3-none-manylinux_2_\d+_\w+\.whl", wheel.name)
    assert wheel.stat().st_size <= 27_000_000
    names = zipfile.ZipFile(wheel).namelist()
    assert {"weir/py.typed", "weir/include/weir.h", "weir/examples/notebook.ipynb"} <= set(names)
    assert [name for name in names if ".so" in name] == ["weir/libweir.so"]


def test_the_notices_of_linked_libraries(wheel, run):
    for text in (zipfile.ZipFile(wheel).read("weir/licenses/NOTICES").decode(), run("weir", "--licenses")):
        assert [
            mark for mark in ("libedit", "Regents", "libbsd", "SwiftNIO", "llhttp", "zstd") if mark not in text
        ] == []


def test_the_tag_is_no_newer_than_that_of_red_hat_9(wheel):
    if tuple(map(int, platform.libc_ver()[1].split("."))) > (2, 36):
        pytest.skip("a newer glibc brings newer symbols, and the tag follows them")
    assert "manylinux_2_34_" in wheel.name


def test_auditwheel_agrees_with_the_tag(wheel):
    report = subprocess.check_output([sys.executable, "-m", "auditwheel", "show", wheel], text=True)
    needed = re.search(r'platform\s+tag:\s+"manylinux_2_(\d+)_', report)
    assert needed, report
    assert int(needed[1]) <= int(re.search(r"manylinux_2_(\d+)", wheel.name)[1])


def test_the_library_exports_the_header_and_needs_only_the_system(venv):
    (package,) = venv.glob("lib/*/site-packages/weir")
    dynamic = subprocess.check_output(["readelf", "--dynamic", package / "libweir.so"], text=True)
    assert set(re.findall(r"NEEDED.*\[(.*?)\.so", dynamic)) <= SYSTEM_LIBRARIES
    assert re.findall(r"PATH\).*\[(.*)\]", dynamic) in ([], ["$ORIGIN"])
    assert "STATIC_TLS" not in dynamic, "dlopen has little room for such thread-local variables"
    symbols = subprocess.check_output(["nm", "--dynamic", "--defined-only", package / "libweir.so"], text=True)
    declared = re.findall(r"\b(weir_\w+)\((?!\*)", (package / "include/weir.h").read_text())
    assert set(symbols.split()[2::3]) == set(declared)


def test_the_command(run):
    assert "minute_bars" in run("weir", "example")
    assert "000001 2024.03.15T09:30:00" in run("weir", "example", "minute_bars")
    assert "minute_bars" in run("weir", "example", "hour_bars", status=2)
    assert run("python", "-m", "weir", "-c", "args()", "a b", "-x") == '["a b","-x"]\n'
    assert run("weir", input="sum(1..10)") == "55\n"
    assert run("weir", "-c", "exit(7)", status=7) == ""
    assert "depth error" in run("weir", "-c", "def f(n) { return f(n + 1) }\nf(1)", status=1)
    script = 'parquet::saveParquet(table(1..10 as v), "a.parquet", "zstd"); sum(parquet::loadParquet("a.parquet").v)'
    assert run("weir", "-c", script) == "55\n"


def test_the_module_needs_no_other_package(run):
    program = """if True:
        import importlib.metadata, weir
        assert weir.__version__ == importlib.metadata.version("weirdb")
        table = weir.run("select sum(v) from table(`a`b`a as k, 1 2 3 as v) group by k")
        print(table.fetchall())
        try:
            table.df()
        except ImportError as error:
            print(error)
    """
    assert run("python", "-c", program) == "[('a', 4), ('b', 2)]\nthis needs pandas: pip install 'weirdb[pandas]'\n"


def test_the_main_job_without_swift_and_libedit(run, venv):
    """Hides both in a mount namespace."""
    if subprocess.run(["unshare", "--map-root-user", "--mount", "true"], capture_output=True).returncode:
        pytest.skip("this machine makes no user namespaces")
    hidden = [f"/dev/null {path}" for path in Path("/usr/lib").glob("*/libedit.so*") if not path.is_symlink()]
    if swift := shutil.which("swift"):
        hidden.append(f"/proc/self/ns {Path(swift).resolve().parent.parent / 'lib/swift'}")
    script = "".join(f"mount --bind {pair} && " for pair in hidden) + f"exec {venv}/bin/weir example minute_bars"
    assert "most traded" in run("unshare", "--map-root-user", "--mount", "sh", "-c", script, path=os.defpath)


def test_the_c_example(run):
    include, library = run("python", "-c", "import weir; print(weir.get_include(), weir.get_library_dir())").split()
    options = ["-std=c99", "-pedantic", "-Wall", "-Wextra", "-Werror", f"-I{include}", f"-L{library}"]
    run("cc", ROOT / "examples/c/fees.c", *options, f"-Wl,-rpath,{library}", "-lweir", "-o", "fees", path=os.defpath)
    assert run("./fees") == "total: 5.50\n1:12 name error: Cannot recognize the token amont\n1: 3.50\n2: 2.00\n"
