"""The usage and the examples below an error, and advice on the command line."""

import re
import subprocess
from pathlib import Path

import pytest

from conftest import BINARY

EXAMPLES = Path(__file__).parents[3] / "Sources/Command/WeirCommand/Engine/StatementExamples.swift"
TABLES = """t = table(2024.01.31T09:30:00 + 0 1 as ts, `A`B as sym, 1 2 as qty, 1.5 2.5 as price)
u = table(`A`B as sym); x = 1;
"""
SERIES = "create database d; use d; create table m (ts timestamp, v int);\n"
STORED = 'database("dfs://shop", VALUE, `A`B).createPartitionedTable(select sym, ts, qty from t, `trades, `sym);\n'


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
        ("d = {a: 1}; d.items()", []),
        (SERIES + "select avg(v) from m group by interval(1h)", []),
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
    # The examples of `create stream` run after those of `insert`.
    done = run(tmp_path, "-c", "// weir: ignore-file skipped-history\n" + setup + ";\n".join(examples))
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


@pytest.mark.optimised(except_every=2)
@pytest.mark.parametrize(
    ("script", "advice"),
    [
        (STORED + 'loadTable("dfs://shop", "trade")', "did you mean `trades`?"),
        (STORED + 'loadTable("dfs://elsewhere", "trades")', "the databases are dfs://shop"),
        (STORED + "select * from trades", 'loadTable("dfs://shop", "trades")'),
        ("select * from orders", "the tables are t, u; `getDFSTables()`"),
        ('saveText(t, "t.csv"); loadText("t.cvs")', "did you mean `t.csv`?"),
        ('loadText("absent/t.csv")', "there is no directory `absent/`"),
        ('getStreamEngine("e")', "there are no engines"),
        (SERIES + "select * from d.readings", "the tables are m"),
        ("for i in range(3): print(i)", "also `range`: in Weir, write `til(n)`"),
        ('t.sort_values("qty", ascending=False)', "order by x desc"),
        ("insert into t values (1, 2)", "the columns are ts, sym, qty, price"),
        (STORED + 'loadTable("dfs://shop", "trades").append!(select sym, qty from t)', "columns are sym, ts, qty"),
        (SERIES + "insert into m values (now, 1, 2)", "the columns are ts, v"),
        ("select date_trunc('hour', ts) from t", "bar(ts, 1H)"),
        ("select * from t join u on t.sym = u.symbol", "`symbol`; the columns are sym"),
        ('subscribeTable("s", handler=t, msgAsTable=true)', "`tableName` is missing"),
        ('loadText("")', "the file name is an empty string"),
        ('saveText(t, "")', "the file name is an empty string"),
        ("select * from t where sym = member", 'write `"member"` for a string'),
        ("drop table nope", "the tables are t, u"),
        (STORED + "drop table trades", 'dropTable(database("dfs://shop"), "trades")'),
        ("create database power; use powr", "did you mean `power`?"),
        (SERIES + "select avg(v) from m group by session(ts, 1m)", "without `group by`"),
        ("select avg(qty) from t group by interval(1H)", "group by bar("),
        ("select * from t.csv", 'from loadText("t.csv")'),
    ],
)
def test_an_error_shows_a_way_forward(tmp_path: Path, script: str, advice: str) -> None:
    assert advice in run(tmp_path, "-c", TABLES + script).stderr


def test_a_name_that_the_script_defines_is_not_foreign(tmp_path: Path) -> None:
    errors = run(tmp_path, "-c", "def zeros(n) { return n }; zeros(1) + ones(2) + )").stderr
    assert "also `ones`" in errors and "also `zeros`" not in errors


def test_a_function_of_a_module_is_not_foreign(tmp_path: Path) -> None:
    assert "also `" not in run(tmp_path, "-c", 'mqtt::subscribe("localhost")').stderr


@pytest.mark.parametrize(
    ("query", "form"),
    [
        ("select {} from table(1 2 as v)", "case {} when INT then 1 when 2 then 2 when 3 then 3 end"),
        ("with c as (select * from m) select * from c where {}", "({} notBetween 1:2)"),
        ("with c as (select * from m) select * from c where {}", "(0 < {} < any(1 2))"),
    ],
)
def test_conditions_that_grow_exponentially_are_rejected(tmp_path: Path, query: str, form: str) -> None:
    nest = "v"
    for _ in range(21):
        nest = form.format(nest)
    assert "more than 1,000,000 times" in run(tmp_path, "-c", SERIES + query.format(nest)).stderr
