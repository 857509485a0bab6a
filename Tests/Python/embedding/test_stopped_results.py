"""A statement that is stopped at a random moment gives an error or the right result, and leaves no wrong value."""

import random
import time
from collections.abc import Iterator

import pytest

import weir

SERIES: str = """
set timezone 'Asia/Shanghai';
create database d;
use d;
create table src (ts timestamp, s varchar(20));
seriesTable('src').append!(table(2024.03.05T10:00:00.000 + 0..59 as ts, take("abc", 60) as s))
create table dst (ts timestamp, s varchar(80));
"""
ROWS: str = """
rows = table(2024.03.05T10:00:00.000 + 0..39 as t, take(`a`b, 40) as k, take(1.0, 40) as v)
late = select t + 5000 as t, k, v from rows
"""


@pytest.fixture
def session() -> Iterator[weir.Session]:
    with weir.connect() as session:
        yield session


def stop_repeatedly(session: weir.Session, statement: str) -> Iterator[None]:
    """Repeats a statement until it is stopped, and yields after each of 40 stops."""
    start: float = time.monotonic()
    session.run(statement)
    seconds: float = time.monotonic() - start
    generator: random.Random = random.Random(1)
    for _ in range(40):
        with pytest.raises(weir.Interrupted):
            session.run(f"do {{\n{statement}\n}} while (true)", timeout=seconds * generator.uniform(1, 3))
        yield


@pytest.mark.parametrize("column", ["ts", "sha1(s)", "sha2(s, 256)"])
def test_a_query_of_a_series_gives_no_wrong_value(session: weir.Session, column: str) -> None:
    session.run(f"{SERIES}right = exec {column} from src")
    for _ in stop_repeatedly(session, f"found = exec {column} from src"):
        assert session.run("eqObj(found, right)")


def test_an_insert_stores_no_wrong_digest(session: weir.Session) -> None:
    session.run(SERIES)
    for _ in stop_repeatedly(session, "insert into dst select ts, sha1(s) from src"):
        assert session.run("exec distinct s from dst").to_list() == ["a9993e364706816aba3e25717850c26c9cd0d89d"]


@pytest.mark.parametrize(
    "engine",
    [
        "createReactiveStateEngine(`e, <[t, cumsum(v)]>, rows, results, `k)",
        "createTimeSeriesEngine(`e, 1000, 1000, <[last(t), sum(v)]>, rows, results, `t, keyColumn=`k)",
    ],
)
def test_a_peek_leaves_the_states_unchanged(session: weir.Session, engine: str) -> None:
    window: str = "TIMESTAMP, " if "TimeSeries" in engine else ""
    session.run(f"""{ROWS}types = [{window}SYMBOL, TIMESTAMP, DOUBLE]
        results = table(1:0, "c" + string(1..size(types)), types)
        e = {engine}
        e.append!(rows)
        right = peekAppend(e, late)""")
    for _ in stop_repeatedly(session, "peekAppend(e, late)"):
        assert session.run("eqObj(peekAppend(e, late).values(), right.values())")
