"""No Python test falls between the two jobs of `.ci/run`, and the first job has a part of every file."""

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

from weir._paths import library_path

ROOT = Path(__file__).parents[3]
# `.ci/slow` runs these folders, which need other programs.
SLOW = {"Tests/Console", "Tests/Dask", "Tests/Flink", "Tests/S3"}
# The files that cannot run on the unoptimised build, each with its reason.
ONLY_OPTIMISED = {"Tests/Python/embedding/test_wheel.py": "it installs the wheel"}


def collected(*command):
    environment = {name: value for name, value in os.environ.items() if name != "PYTHONPATH"}
    # Test files load the library when they are collected, and only this job's exists.
    environment["WEIR_LIBRARY"] = str(library_path())
    environment["WEIR_IS_BUILT"] = "1"
    command = [*command, "--collect-only", "--quiet"]
    run = subprocess.run(command, cwd=ROOT, env=environment | {"WEIR_PYTHON": sys.executable}, capture_output=True)
    assert run.returncode == 0, run.stdout.decode() + run.stderr.decode()
    return {line for line in run.stdout.decode().splitlines() if re.match(r"Tests/\S+\.py::", line)}


def files(tests):
    return {test.partition("::")[0] for test in tests}


@pytest.fixture(scope="module")
def checked():
    return collected(".ci/pytest", "checked")


def test_the_first_job_has_tests_of_every_file(checked):
    paths = (path.relative_to(ROOT) for path in (ROOT / "Tests").rglob("test_*.py"))
    written = {str(path) for path in paths if "/".join(path.parts[:2]) not in SLOW}
    assert written - files(checked) == set(ONLY_OPTIMISED)


def test_each_job_calls_its_tests_without_a_selection():
    calls = re.findall(r"\.ci/pytest (\w+) ?(.*)", (ROOT / ".ci/run").read_text())
    spread = '"${in_parallel[@]}"'
    assert sorted(calls) == [
        (job, options) for job in ("checked", "optimised") for options in (spread, "examples/clients")
    ]


@pytest.mark.optimised
def test_the_two_jobs_run_every_test(checked):
    """Collecting the tests of the second job loads its library."""
    everything = collected(sys.executable, "-m", "pytest", "Tests/Python", "Tests/Histories")
    assert everything - checked
    assert everything - checked - collected(".ci/pytest", "optimised") == set()
