"""The example scripts and the examples of the help leave a user's own data alone. `DocsTests` checks the guides."""

import os
import re
import subprocess
from pathlib import Path

import pytest

from conftest import BINARY
from test_help_texts import FILES, parse

EXAMPLES = Path(__file__).parents[3] / "examples"
STORES = re.compile(r"create database|dfs://|WideTable|hape\(|StreamGraph|Persistence|FunctionView")
STORING = [path for path in sorted(EXAMPLES.glob("*.dos")) if STORES.search(path.read_text())]
NAMES = ["power", "shop", "grid", "demo"]
# The statements and calls that create or drop a stored object, with its name.
CHANGE = re.compile(
    r"""(?:(?:create|drop)\ database(?:\ if(?:\ not)?\ exists)?\ |(?:add|drop)FunctionView\(
    |(?:create|drop)(?:Database|Catalog|WideTable|SearchTable|StreamGraph|Orca\w*Table)\()["`]?([\w:/]+)""",
    re.VERBOSE,
)


def run(folder, *words):
    environment = {**os.environ, "WEIR_HOME": str(folder / "own"), "LD_PRELOAD": ""}
    done = subprocess.run([BINARY, *words], cwd=folder, env=environment, capture_output=True, text=True, timeout=600)
    assert done.returncode == 0, done.stderr
    return done.stdout


def files(folder):
    return {path: path.read_bytes() for path in folder.rglob("*") if path.is_file()}


@pytest.mark.optimised(except_every=3)
@pytest.mark.parametrize("script", STORING, ids=lambda path: path.stem)
def test_an_example_runs_twice_beside_the_data_of_a_user(tmp_path, script):
    make = "create database {0}; create table {0}.t (ts timestamp, v int); insert into {0}.t values (now, 7);"
    make += 'putRow(createWideTable("{0}", "orders", "id", LONG), 1, {{v: 7}});'
    read = 'print(exec v from {0}.t); print(size(loadWideTable("{0}", "orders")));'
    run(tmp_path, "-c", "\n".join(map(make.format, NAMES)))
    before = files(tmp_path)
    run(tmp_path, "example", script.stem)
    assert files(tmp_path) == before
    for _ in range(2):
        run(tmp_path, script)
    assert run(tmp_path, "-c", "\n".join(map(read.format, NAMES))).split() == ["[7]", "1"] * len(NAMES)


def test_the_help_creates_and_drops_only_objects_that_are_named_as_examples():
    steps = [step for path in FILES for entry in parse(path) for each in entry.examples for step in each.steps]
    names = {name for step in steps for line in step.script for name in CHANGE.findall(line)}
    assert "weir_example" in names
    assert [name for name in names if "example" not in name.lower()] == []
