"""The usage and the examples below an error, and advice on the command line."""

import re
import subprocess
from pathlib import Path

import pytest

from conftest import BINARY

EXAMPLES = Path(__file__).parents[2] / "Sources/Command/WeirCommand/Engine/StatementExamples.swift"
TABLES = """t = table(2024.01.31T09:30:00 + 0 1 as ts, `A`B as sym, 1 2 as qty, 1.5 2.5 as price)
u = table(`A`B as sym); x = 1;
"""
SERIES = "create database d; use d; create table m (ts timestamp, v int);\n"


def run(folder: Path, *arguments: str) -> subprocess.CompletedProcess[str]:
    command = [str(BINARY), "--home", "home", *arguments]
    return subprocess.run(command, cwd=folder, capture_output=True, text=True, timeout=60)


@pytest.mark.parametrize(
    ("script", "starts"),
    [
        ('sort(1 2, "desc")', ["usage: sort(X, ", "  ascending: ", "example: sort("]),
        ("dict(`a`b, 1 2 3)", ["usage: dict(", "example: "]),
        ("mavg(1 2)", ["example: mavg("]),
        ('strftime(now(), "%Y")', ["example: temporalFormat("]),
        ("update t qty = 1", ["example: update t set "]),
        (SERIES + "select avg(v) from m session(1m)", ["example: select _wstart, count(*) from d1 session(ts, "]),
        (SERIES + "select derivative(v) from m", ["example: exec derivative(v, "]),
        ('t.groupby("sym")', []),
        ("abs(1 2) + abs(1 2 3)", []),
        ("select * from t; y = (1))", []),
        ('throw "sort: `X`"', []),
    ],
)
def test_help_follows_the_caret(tmp_path: Path, script: str, starts: list[str]) -> None:
    done = run(tmp_path, "-c", TABLES + script)
    lines = done.stderr.splitlines()[3:]
    assert done.returncode != 0 and len(lines) == len(starts), done.stderr
    assert all(map(str.startswith, lines, starts)), done.stderr


@pytest.mark.parametrize(("table", "setup"), [("everyday", TABLES), ("scripts", TABLES), ("series", SERIES)])
def test_every_example_of_a_statement_runs(tmp_path: Path, table: str, setup: str) -> None:
    text = EXAMPLES.read_text().split(f'let {table}: String = """')[1].split('"""')[0]
    examples = re.findall(r"^ {6}(.+)", text, re.MULTILINE)
    done = run(tmp_path, "-c", setup + ";\n".join(examples))
    assert examples and (done.returncode, done.stderr) == (0, "")


@pytest.mark.parametrize(
    ("words", "advice"),
    [
        (["serv"], "Did you mean 'weir serve'?"),
        (["check"], "Did you mean 'weir --check'?"),
        (["select 1"], "put -c before it"),
        (["--port"], "as in 'weir serve --port'"),
        (["serve", "--prt"], "did you mean '--port'?"),
    ],
)
def test_the_command_line_gets_advice(tmp_path: Path, words: list[str], advice: str) -> None:
    assert advice in run(tmp_path, *words).stderr
