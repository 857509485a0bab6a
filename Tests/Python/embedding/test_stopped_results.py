"""A statement that is stopped at a random moment gives an error or the right result, and leaves no wrong value."""

import contextlib
import random
import time
from collections.abc import Iterator
from pathlib import Path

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


def stop_at_each_stage(session: weir.Session, setup: str, statement: str) -> Iterator[None]:
    """Runs `setup` and a statement with 20 growing time limits, and yields after each run."""
    session.run(setup)
    start: float = time.monotonic()
    session.run(statement)
    seconds: float = time.monotonic() - start
    for step in range(1, 21):
        session.run(setup)
        with contextlib.suppress(weir.Interrupted):
            session.run(statement, timeout=seconds * step / 20)
        yield


def test_an_upsert_is_atomic(session: weir.Session) -> None:
    session.run("""
        rows = table(string(1..20000) as id, take(0, 20000) as v)
        batch = table(string(20000..70000) as id, take(1, 50001) as v)""")
    for _ in stop_at_each_stage(session, "t = keyedTable(`id, rows.copy())", "t.append!(batch)"):
        assert session.run("[t.size(), t.v.sum()]").to_list() in ([20000, 0], [70000, 50001])


def test_an_upsert_of_lists_is_atomic(session: weir.Session) -> None:
    session.run("""
        rows = table(1..5000 as id, take(0, 5000) as v, arrayVector(1..5000, take(0, 5000)) as a)
        batch = table(5000..1 as id, take(1, 5000) as v, arrayVector((1..5000) * 2, 1..10000) as a)""")
    for _ in stop_at_each_stage(session, "t = keyedTable(`id, rows.copy())", "t.append!(batch)"):
        assert session.run("eqObj(t.values(), rows.values()) or eqObj(t.values(), each(reverse, batch.values()))")


def test_an_engine_gives_results_under_the_right_keys(session: weir.Session) -> None:
    session.run("""
        rows = table(take(10:00:00.000, 20000) as t, string(1..20000) as k, take(1.0, 20000) as v)
        late = table(10:00:01.000 10:00:02.000 as t, `new`new as k, 2.0 3.0 as v)""")
    setup: str = """
        try { dropStreamEngine(`e) } catch (error) {}
        results = table(1:0, `t`k`v, [TIME, STRING, DOUBLE])
        e = createTimeSeriesEngine(`e, 10, 10, <med(v)>, rows, results, `t, keyColumn=`k)"""
    for _ in stop_at_each_stage(session, setup, "e.append!(rows)"):
        session.run("e.append!(late)")
        assert session.run("exec k from results").to_list() == ["new"]


@pytest.mark.parametrize("mode", ["async", "sync"])
def test_a_graph_whose_start_is_stopped_loses_no_row(tmp_path: Path, mode: str) -> None:
    with weir.connect(home=tmp_path) as session:
        session.run(f'setStreamingMode("{mode}")')
        session.run("""
            def feed(id) { appendOrcaStreamTable("ticks", table([id] as id, [`A] as k, [1] as v)) }
            g = createStreamGraph("sums")
            out = g.source("ticks", `id`k`v, [INT, SYMBOL, INT]).parallelize(`k, 3)
                .reactiveStateEngine(<[id, round(cumsum(v), 1) as total]>, `k).sync().keyedSink("totals", `id)
            g.submit({"enable": true})""")
        seconds: float = 0.01
        for turn in range(1, 101):
            session.run(f'stopStreamGraph("sums"); feed({2 * turn - 1})')
            # The limit converges on the end of the start.
            try:
                session.run('startStreamGraph("sums")', timeout=seconds)
                seconds /= 1 + 1 / (1 + turn / 4)
            except weir.Interrupted:
                seconds *= 1 + 1 / (1 + turn / 4)
            session.run(f"""
                if (getStreamGraphMeta().status[0] != "running") startStreamGraph("sums")
                feed({2 * turn}); flushStreaming()""")
            assert session.run("exec total from orca_table.totals").to_list() == list(range(1, 2 * turn + 1))


def test_a_start_that_runs_an_endless_function_can_be_stopped(tmp_path: Path) -> None:
    with weir.connect(home=tmp_path) as session:
        session.run("""
            setStreamingMode("sync")
            def endless(rows) { do {} while (99 in rows.v); return rows }
            g = createStreamGraph("loop")
            out = g.source("ticks", [`v], [INT]).map(endless).sink("results")
            g.submit({"enable": true}); stopStreamGraph("loop"); appendOrcaStreamTable("ticks", table([99] as v))""")
        with pytest.raises(weir.Interrupted):
            session.run('startStreamGraph("loop")', timeout=0.3)
        assert session.run("getStreamGraphMeta().status[0]") != "running"
