"""Stopping a statement stops nothing that outlives it, and what never returns can still be stopped."""

import os
import signal
import threading
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

import weir

SETUP: str = """
share streamTable(1:0, `time`sym`price, [TIMESTAMP, SYMBOL, DOUBLE]) as ticks
share streamTable(1:0, `time`sym`price, [TIMESTAMP, SYMBOL, DOUBLE]) as quotes
def same(x) { y = x; for (i in 0:1) y = x; return y }
defg total(x) { return sum(same(x)) }
def result(types) { share(table(1:0, "c" + string(1..size(types)), types), `results); return objByName(`results, true) }
def feed(e) { subscribeTable(tableName=`ticks, handler=e, msgAsTable=true) }
def reactive(name, target) { return createReactiveStateEngine(name, <same(price)>, ticks, target, `sym) }
def keep(m) { objByName(`results, true).append!(table(m[0], m[1])) }
"""
WRITE: str = """
for (i in 0:6) {
  insert into quotes values (2024.01.01T00:00:00.000 + 1000 * i - 1, `A, 1.0)
  insert into ticks values (2024.01.01T00:00:00.000 + 1000 * i, `A, 1.25 + i)
}
flushStreaming()
"""
KEYED: str = "result([SYMBOL, DOUBLE])"
TIMED: str = "result([TIMESTAMP, DOUBLE])"
JOINED: str = "result([TIMESTAMP, SYMBOL, DOUBLE])"


def join(kind: str, arguments: str, right: str = "quotes") -> str:
    """A join of `ticks` with the rows of the table `right`."""
    return f"""e = create{kind}JoinEngine(`e, ticks, quotes, {arguments})
        feed(appendForJoin{{e, true}})
        subscribeTable(, `{right}, `right, handler=appendForJoin{{e, false}}, msgAsTable=true, hash=0)"""


def monitor(listener: str) -> str:
    """An event-processing engine that gets an event for each tick, and has one listener."""
    return f"""class Tick {{ price :: DOUBLE; def Tick(p) {{ price = p }} }}
        class Watch : CEPMonitor {{
            def seen(tick) {{ insert into results values (`A, same(tick.price)) }}
            def rang() {{ if (size(ticks) > 0) insert into results values (`A, same(1.0)) }}
            def onload() {{ addEventListener({listener}) }}
        }}
        {KEYED}
        share streamTable(1:0, `type`bytes, [STRING, BLOB]) as events
        e = createCEPEngine(`e, <Watch()>, events, [Tick])
        subscribeTable(tableName=`events, handler=e, msgAsTable=true)
        def send(serializer, m) {{ for (p in m.price) appendEvent(serializer, Tick(p)) }}
        feed(send{{streamEventSerializer(`s, [Tick], events)}})"""


# The script that sets up each receiver, and the least number of results for the six rows of WRITE.
RECEIVERS: dict[str, tuple[str, int]] = {
    "built-in metric": (f"feed(createReactiveStateEngine(`e, <round(price, 1)>, ticks, {KEYED}, `sym))", 6),
    "script metric": (f"feed(reactive(`e, {KEYED}))", 6),
    "host metric": (f"feed(createReactiveStateEngine(`e, <python(price)>, ticks, {KEYED}, `sym))", 6),
    "partial handler": (f"feed(append!{{reactive(`e, {KEYED})}})", 6),
    "engine filter": (f"feed(createReactiveStateEngine(`e, <price>, ticks, {KEYED}, `sym, <same(price) > 0>))", 6),
    "output handler": (
        f"feed(createReactiveStateEngine(`e, <price>, ticks, {KEYED}, `sym, outputHandler=keep))",
        6,
    ),
    "time series": (f"feed(createTimeSeriesEngine(`e, 1000, 1000, <total(price)>, ticks, {TIMED}, `time))", 5),
    "session window": (f"feed(createSessionWindowEngine(`e, 10, <total(price)>, ticks, {TIMED}, `time))", 5),
    "cross section": (f"feed(createCrossSectionalEngine(`e, <total(price)>, ticks, {TIMED}, `sym, `perRow))", 6),
    "anomaly": (
        "feed(createAnomalyDetectionEngine(`e, <[same(price) > 0]>, ticks, result([TIMESTAMP, INT, STRING]), `time))",
        6,
    ),
    "daily": (
        f"feed(createDailyTimeSeriesEngine(`e, 1000, 1000, <total(price)>, ticks, {TIMED}, `time, "
        "sessionBegin=00:00:00, sessionEnd=12:00:00))",
        5,
    ),
    "time bucket": (
        f"feed(createTimeBucketEngine(`e, 00:00:00 + 0..5, <total(price)>, ticks, {TIMED}, `time))",
        5,
    ),
    "threshold": (f"feed(createThresholdEngine(`e, 1, <total(price)>, ticks, {TIMED}, `price, , `time))", 6),
    "dual ownership": (
        "feed(createDualOwnershipReactiveStateEngine(`e, <same(price)>, <round(price, 1)>, ticks, "
        "result([SYMBOL, TIMESTAMP, DOUBLE, DOUBLE]), `sym, `time))",
        6,
    ),
    "narrow": (
        "feed(createNarrowReactiveStateEngine(`e, <same(price)>, `m, ticks, result([SYMBOL, STRING, DOUBLE]), `sym))",
        6,
    ),
    "sparse": (
        'rules = table([`A] as sym, ["same(price)"] as formula, [`m] as outputMetricKey)\n'
        "feed(createSparseReactiveStateEngine(`e, rules, ticks, result([SYMBOL, STRING, DOUBLE]), `sym))",
        6,
    ),
    "stateless": (
        """rules = table(['same("A:m")'] as formula, ["A:n"] as outputMetricKey, [""] as triggerOn, [NULL] as filter)
        e = createReactiveStatelessEngine(`e, rules, result([STRING, STRING, DOUBLE]))
        feed(createNarrowReactiveStateEngine(`n, <price>, `m, ticks, e, `sym))""",
        1,
    ),
    "rule": (
        "feed(createRuleEngine(`e, dict([string(NULL)], [[<same(price) < 0>]]), ticks, [`sym], result([SYMBOL, INT])))",
        6,
    ),
    "lookup join": (join("Lookup", f"{KEYED}, <same(ticks.price)>, `sym"), 6),
    "asof join": (join("Asof", f"{JOINED}, <same(ticks.price)>, `sym, `time"), 5),
    "equi join": (join("Equi", f"{JOINED}, <same(ticks.price)>, `sym, `time", right="ticks"), 6),
    "left semi join": (join("LeftSemi", f"{KEYED}, <same(ticks.price)>, `sym"), 6),
    "snapshot join": (
        join("Snapshot", "result([SYMBOL, TIMESTAMP, TIMESTAMP, DOUBLE]), <same(ticks.price)>, `sym, `time"),
        6,
    ),
    "window join": (join("Window", f"{JOINED}, -1000:0, <total(quotes.price)>, `sym, `time"), 5),
    "nearest join": (join("Nearest", f"{JOINED}, 2, <total(quotes.price)>, `sym, `time"), 5),
    "event listener": (monitor('seen, "Tick", <same(Tick.price) > 0>'), 6),
    "event timer": (monitor("rang, wait=20ms"), 1),
    "broadcast": (f"feed(createStreamBroadcastEngine(`d, ticks, [reactive(`e, {KEYED}), quotes]))", 6),
    "dispatch": (f"feed(createStreamDispatchEngine(`d, ticks, `sym, [reactive(`e, {KEYED})]))", 6),
    "stream filter": (
        f"feed(streamFilter(`f, ticks, dict(`condition`handler, [<same(price) > 0>, {JOINED}])))",
        6,
    ),
    "subscription filter": (
        f"subscribeTable(tableName=`ticks, handler={JOINED}, msgAsTable=true, "
        "filter=def (m) { return select * from m where same(price) > 0 })",
        6,
    ),
    "timer": (f"feed(createTimeSeriesEngine(`e, 20, 20, <total(price)>, ticks, {TIMED}, useSystemTime=true))", 1),
    "cross-section timer": (
        f"feed(createCrossSectionalEngine(`e, <total(price)>, ticks, {TIMED}, `sym, `interval, 20))",
        1,
    ),
    "join timer": (join("Window", f"{JOINED}, -20:0, <total(quotes.price)>, `sym, useSystemTime=true"), 1),
    "engine of a job": (
        f"getJobReturn(submitJob(`j, , def () {{ feed(reactive(`e, {KEYED})); return 1 }}), true); cancelJob(`j)",
        6,
    ),
}


def wait_for(condition: Callable[[], object]) -> None:
    end: float = time.monotonic() + 120
    while not condition():
        assert time.monotonic() < end
        time.sleep(0.01)


def stop(session: weir.Session, way: str) -> None:
    """Runs a statement that is stopped in one of the ways."""
    if way == "exit":
        with pytest.raises(weir.Error, match="exit"):
            session.run("exit(3)")
    elif way == "timeout":
        with pytest.raises(weir.Interrupted):
            session.run("sleep(600000)", timeout=0.01)
    else:
        started: threading.Event = threading.Event()
        session.register("begin", started.set)
        action: Callable[[], None] = {
            "interrupt": session.interrupt,
            "close": session.close,
            "ctrl-c": lambda: os.kill(os.getpid(), signal.SIGINT),
        }[way]
        thread: threading.Thread = threading.Thread(target=lambda: (started.wait(), action()))
        thread.start()
        with pytest.raises(KeyboardInterrupt if way == "ctrl-c" else weir.Error):
            session.run("begin(); sleep(600000)")
        thread.join()


@pytest.fixture
def owner() -> Iterator[weir.Session]:
    with weir.connect() as session:
        session.register("python", lambda x: x)
        session.run(SETUP)
        yield session


@pytest.mark.parametrize("way", ["timeout", "interrupt", "ctrl-c", "exit", "close"])
@pytest.mark.parametrize("receiver", RECEIVERS)
def test_a_stopped_statement_costs_no_row(owner: weir.Session, receiver: str, way: str) -> None:
    script, count = RECEIVERS[receiver]
    with owner.session() as writer:
        owner.run(script)
        stop(owner, way)
        writer.run(WRITE)
        assert writer.run("exec sum(failedMsgCount) from getStreamingStat().subWorkers") == 0
        wait_for(lambda: writer.run("size(results)") >= count)


# Each function is quick for the rows with which an engine infers its types.
ENDLESS: dict[str, str] = {
    "loop": "def stuck(x) { if (enter(x)) { do { y = 1 } while (true) }; return x }",
    "sleep": "def stuck(x) { if (enter(x)) { sleep(600000) }; return x }",
}
ROW: str = "(2024.01.01T00:00:00.000, `A, 1.25)"


def define_stuck(session: weir.Session, kind: str) -> threading.Event:
    entered: threading.Event = threading.Event()

    def enter(price: object) -> bool:
        if "1.25" in str(price):
            entered.set()
        return "1.25" in str(price)

    session.register("enter", enter)
    session.run(ENDLESS[kind])
    return entered


@pytest.mark.parametrize("kind", ENDLESS)
def test_a_writer_stops_the_metric_that_it_runs(owner: weir.Session, kind: str) -> None:
    entered: threading.Event = define_stuck(owner, kind)
    owner.run(f"createReactiveStateEngine(`e, <stuck(price)>, ticks, {KEYED}, `sym)")
    with owner.session() as writer:
        thread: threading.Thread = threading.Thread(target=lambda: (entered.wait(), writer.interrupt()))
        thread.start()
        with pytest.raises(weir.Interrupted):
            writer.run(f"e = getStreamEngine(`e); insert into e values {ROW}")
        thread.join()
    assert owner.run("e = getStreamEngine(`e); insert into e values (now(), `A, 2.0); size(results)") == 1


@pytest.mark.parametrize("kind", ENDLESS)
@pytest.mark.parametrize("handler", ["e", "append!{e}"])
def test_an_interrupted_unsubscribe_ends_a_metric(
    owner: weir.Session, kind: str, handler: str, capfd: pytest.CaptureFixture[str]
) -> None:
    entered: threading.Event = define_stuck(owner, kind)
    owner.run(f"e = createReactiveStateEngine(`e, <stuck(price)>, ticks, {KEYED}, `sym); feed({handler})")
    with owner.session() as other:
        other.run(f"for (i in 0:3) insert into ticks values {ROW}")
        assert entered.wait(120)

        def interrupt() -> None:
            wait_for(lambda: not owner.run("existsSubscriptionTopic(, `ticks)"))
            other.interrupt()

        thread: threading.Thread = threading.Thread(target=interrupt)
        thread.start()
        with pytest.raises(weir.Interrupted):
            other.run("unsubscribeTable(, `ticks)")
        thread.join()
    assert "is stopped, and 3 rows are lost" in capfd.readouterr().err
    assert owner.run("insert into e values (now(), `A, 2.0); size(results)") == 1


def test_unsubscribe_stops_a_function_and_tells_its_rows(
    owner: weir.Session, capfd: pytest.CaptureFixture[str]
) -> None:
    entered: threading.Event = define_stuck(owner, "sleep")
    owner.run(f"feed(def (m) {{ stuck(m.price) }}); insert into ticks values {ROW}")
    assert entered.wait(120)
    owner.run("unsubscribeTable(, `ticks)")
    assert "is stopped, and 1 row is lost" in capfd.readouterr().err


def test_dropping_an_engine_ends_its_timer(owner: weir.Session) -> None:
    entered: threading.Event = define_stuck(owner, "sleep")
    owner.run(f"""
        defg endless(x) {{ return sum(stuck(x)) }}
        e = createTimeSeriesEngine(`e, 20, 20, <endless(price)>, ticks, {TIMED}, useSystemTime=true)
        insert into e values {ROW}""")
    assert entered.wait(120)
    owner.run(f"""
        dropStreamEngine(`e)
        f = createTimeSeriesEngine(`f, 20, 20, <total(price)>, ticks, results, useSystemTime=true)
        insert into f values {ROW}""")
    wait_for(lambda: owner.run("size(results)") == 1)


def interrupt_drop(owner: weir.Session, remaining: int) -> None:
    """Drops the engine `e` in another session, and interrupts that while it waits for the metric."""
    with owner.session() as other:

        def interrupt() -> None:
            wait_for(lambda: owner.run("size(getStreamEngineList())") == remaining)
            other.interrupt()

        thread: threading.Thread = threading.Thread(target=interrupt)
        thread.start()
        with pytest.raises(weir.Interrupted):
            other.run("dropStreamEngine(`e)")
        thread.join()


@pytest.mark.parametrize("kind", ENDLESS)
def test_an_interrupted_drop_ends_a_metric_after_a_dispatch_engine(
    owner: weir.Session, kind: str, capfd: pytest.CaptureFixture[str]
) -> None:
    entered: threading.Event = define_stuck(owner, kind)
    owner.run(f"""
        e = createReactiveStateEngine(`e, <stuck(price)>, ticks, {KEYED}, `sym)
        d = createStreamDispatchEngine(`d, ticks, `sym, [e])
        for (i in 0:3) insert into d values {ROW}""")
    assert entered.wait(120)
    interrupt_drop(owner, remaining=1)
    assert "the engine e is stopped, and 3 rows are lost" in capfd.readouterr().err
    owner.run("flushStreaming()", timeout=120)


def test_an_interrupted_drop_leaves_the_snapshots_of_other_receivers(owner: weir.Session, tmp_path: Path) -> None:
    entered: threading.Event = define_stuck(owner, "sleep")
    saved: str = f'snapshotDir="{tmp_path}", snapshotIntervalInMsgCount=1'
    owner.run(f"""
        enableTableShareAndPersistence(streamTable(select * from ticks), `stored)
        e = createReactiveStateEngine(`e, <stuck(price)>, ticks, {KEYED}, `sym, {saved})
        f = createReactiveStateEngine(`f, <cumsum(price)>, ticks, {KEYED}, `sym, {saved})
        d = createStreamDispatchEngine(`d, ticks, `sym, [e, f], "uniform")
        subscribeTable(, `stored, `feed, -1, d, true, persistOffset=true)
        insert into stored values {ROW}""")
    assert entered.wait(120)
    interrupt_drop(owner, remaining=2)
    owner.run("flushStreaming(); insert into stored values (now(), `B, 2.0); flushStreaming()", timeout=120)
    wait_for(lambda: owner.run("getSnapshotMsgId(f)") == 1)


@pytest.mark.parametrize(("action", "copies"), [("stopStreamGraph", ""), ("dropStreamGraph", ".parallelize(`sym, 2)")])
def test_the_end_of_a_graph_stops_a_waiting_metric(owner: weir.Session, action: str, copies: str) -> None:
    entered: threading.Event = define_stuck(owner, "sleep")
    owner.run(f"""
        g = createStreamGraph(`g)
        g.source(`input, `sym`price, [SYMBOL, DOUBLE]){copies}
          .reactiveStateEngine(<stuck(price) as p>, `sym){copies and ".sync()"}.sink(`output)
        g.submit()
        appendOrcaStreamTable(`input, table([`A] as sym, [1.25] as price))""")
    assert entered.wait(120)
    owner.run(f"{action}(`g); flushStreaming()", timeout=120)
    assert owner.run("size(getStreamEngineList())") == 0
