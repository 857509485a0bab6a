"""`weir flink` follows what a script does with its inputs and definitions. Each script has its case in line 2."""

import re
import subprocess
from pathlib import Path

import pytest

from test_flink import ROWS, flink

SALES = "sales = table(1:0, `time`shop`units, [TIMESTAMP, SYMBOL, INT]); share sales as feed; limit = 0\n"
QUERY = "\nr = select sum(units) as total from sales where units > limit group by shop having total > 0"
ENGINE = (
    'createTimeSeriesEngine("e", 10, 10, <sum(units * limit)>, sales, table(1:0, `time`n, [TIMESTAMP, LONG]), `time)'
)
METERS = (
    "create database p; use p; create stable meters (ts timestamp, v int) tags (street varchar(5)); "
    "create table m1 using meters tags ('a');\n"
)
STREAM = "create stream {} into {} as select _wstart, sum(v) from meters interval(1m);"


def plan(folder: Path, script: str) -> subprocess.CompletedProcess[str]:
    (folder / "s.dos").write_text(script + "\n")
    (folder / "sales.csv").write_text("time,shop,units\n2024-01-01 00:00:00,a,1\n")
    (folder / "meters.csv").write_text(ROWS)
    name = "sales" if script.startswith(SALES) else "meters"
    return flink(folder, "s.dos", "--input", f"{name}={name}.csv", "--plan")


def jobs(run: subprocess.CompletedProcess[str]) -> list[tuple[str, str]]:
    assert run.returncode == 0, run.stderr
    return re.findall(r"^-- (\w+) \(s.dos:(\d+)\) -> ", run.stdout, re.MULTILINE)


@pytest.mark.optimised(except_every=2)
@pytest.mark.parametrize(
    "change",
    [
        "delete from sales where units < 0",
        "update sales set units = 0 where units < 0",
        "sales = select * from sales where units > 0",
        "good = sales[sales.units > 0]; sales = good",
        "if (true) { sales = select * from sales where units > 0 }",
        "sales[`units] = sales.units * 2",
        "sales.nullFill!(0)",
        "other = sales; delete from other",
        "delete from feed",
        "def clean(mutable t) { delete from t where units < 0 }; clean(sales)",
        "def clean() { update feed set units = 1 }; for (n in 1..2) clean()",
        "sqlDelete(sales, <units < 0>).eval()",
    ],
)
@pytest.mark.parametrize("job", [QUERY, "\n" + ENGINE], ids=["query", "engine"])
def test_a_change_of_an_input_is_refused(tmp_path: Path, change: str, job: str) -> None:
    run = plan(tmp_path, SALES + change + job)
    assert run.returncode == 1 and re.match(r"s.dos:2:\d+: .* a change of the input `sales`", run.stderr), run.stderr


@pytest.mark.parametrize(
    "change",
    [
        "delete from meters where ts < 1000;",
        "delete from p.m1;",
        "alter table m1 set tag street = 'b';",
        "drop table m1;",
    ],
)
def test_a_change_of_a_time_series_input_is_refused(tmp_path: Path, change: str) -> None:
    run = plan(tmp_path, f"{METERS}{change}\n{STREAM.format('s', 'o')}")
    assert run.returncode == 1 and re.match(r"s.dos:2:\d+: .* a change of the input `meters`", run.stderr), run.stderr


@pytest.mark.parametrize(
    "value",
    [
        "limit = exec count(*) from sales",
        "n = size(sales); limit = n + 1",
        "if (sales.rows() == 0) limit = 5",
        "def total(t) { return count(t.units) }; limit = total(sales)",
        "d = dict(STRING, INT); d[`n] = size(objByName(`feed)); limit = d[`n]",
        "sums = select sum(units) from sales group by shop; limit = size(sums)",
    ],
)
@pytest.mark.parametrize("job", [QUERY, "\n" + ENGINE], ids=["query", "engine"])
def test_a_value_from_an_input_is_refused(tmp_path: Path, value: str, job: str) -> None:
    run = plan(tmp_path, SALES + value + job)
    assert run.returncode == 1, run.stdout
    assert re.match(r"s.dos:3:\d+: .* `limit`, which is computed from the input `sales` in line 2", run.stderr)


def test_a_value_from_an_input_within_a_query_is_refused(tmp_path: Path) -> None:
    run = plan(tmp_path, SALES + "select count(*) from sales where units in (exec units from sales) group by shop")
    assert run.returncode == 1 and "a value from the rows of the input `sales`" in run.stderr


@pytest.mark.parametrize(
    "other",
    [
        "insert into sales values (2024.01.01T00:00:00.000, `a, 1); sales.append!(sales[0:1])",
        "limit = size(schema(sales).colDefs)",
        "limit = size(sales); limit = 3",
        "units = size(sales); total = size(sales); sum = size(sales); undef(`sum)",
        "def unused() { delete from feed }",
        "def local() { sales = table(1 as x); delete from sales }; local()",
    ],
)
def test_other_uses_of_an_input_are_harmless(tmp_path: Path, other: str) -> None:
    run = plan(tmp_path, SALES + other + QUERY)
    assert (jobs(run), run.stderr) == ([("r", "3")], "")


@pytest.mark.parametrize(
    "other",
    [
        "good = select * from sales where units > 0",
        "good = sales[0:0]; x = select sum(units) from good group by shop",
        "x = select sum(units) from sales",
        "print(select max(units) from sales group by shop)",
        "if (true) { x = select max(units) from sales group by shop }",
        "def f() { return select max(units) from feed group by shop }",
        "def f(t) { return select max(units) from t group by shop }; f(sales)",
        "delete from sales",
    ],
)
def test_what_is_left_out_gets_a_note(tmp_path: Path, other: str) -> None:
    run = plan(tmp_path, SALES + QUERY[1:] + "\n" + other)
    assert jobs(run) == [("r", "2")]
    assert re.fullmatch(r"s.dos:3: note: .* becomes no job, and is left out\n", run.stderr), run.stderr


@pytest.mark.parametrize(
    ("rest", "expected"),
    [
        (["drop stream s;", STREAM.format("s", "o2")], [("s", "4")]),
        (["drop stream s;", STREAM.format("if not exists s", "o2")], [("s", "4")]),
        ([STREAM.format("t", "o2"), "drop stream if exists s;"], [("t", "3")]),
        ([STREAM.format("if not exists s", "o2")], [("s", "2")]),
        (["drop database p;"], [("s", "2")]),
        (["drop database p;", METERS + STREAM.format("s", "o")], [("s", "5")]),
    ],
)
def test_a_dropped_stream_is_no_job(tmp_path: Path, rest: list[str], expected: list[tuple[str, str]]) -> None:
    run = plan(tmp_path, METERS + "\n".join([STREAM.format("s", "o"), *rest]))
    assert jobs(run) == expected
    assert ("s.dos:2: note: the stream `s` is dropped later" in run.stderr) == (("s", "2") not in expected)


def test_a_dropped_stream_is_not_refused(tmp_path: Path) -> None:
    refused = STREAM.format("s", "o").replace("sum", "last")
    assert jobs(plan(tmp_path, f"{METERS}{refused} drop stream s;\n{STREAM.format('s', 'o2')}")) == [("s", "3")]


def test_an_engine_that_is_replaced_is_no_job(tmp_path: Path) -> None:
    run = plan(tmp_path, f"{SALES}{ENGINE}; dropStreamEngine(`e)\n{ENGINE}; dropStreamEngine(`e)")
    assert jobs(run) == [("e", "3")] and "s.dos:2: note: the engine `e` is replaced later" in run.stderr


@pytest.mark.parametrize(
    ("step", "levels", "is_exact"),
    [("{} % 7", 40, True), ("({} * 31 + units) % 1009", 5, True), ("({} * 31 + units) % 1009", 20, False)],
)
def test_nested_integer_arithmetic_is_translated(tmp_path: Path, step: str, levels: int, is_exact: bool) -> None:
    value = "units"
    for _ in range(levels):
        value = step.format(value)
    run = plan(tmp_path, SALES + f"r = select sum({value}) as total from sales group by shop")
    assert jobs(run) == [("r", "2")]
    assert run.stderr.count("s.dos:2: note: an expression is too long for exact SQL") == (0 if is_exact else 1)
