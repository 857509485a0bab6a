"""The end of a workspace delivers the rows that it has accepted, tells what it drops, and releases all."""

import os
import signal
import subprocess
import time
from pathlib import Path

import pytest

import weir
from conftest import BINARY
from test_package_sessions import FOREVER, run_python

SETUP = """
stored = database("dfs://desk", VALUE, 1..3).createPartitionedTable(table(1:0, [`id], [INT]), `fills, `id)
share streamTable(1:0, [`id], [INT]) as feed
"""
ROWS = "\nfor (id in 1..3) insert into feed values (id)"


def subscribed(handler: str, options: str = "") -> str:
    return f"subscribeTable(tableName=`feed, handler={handler}, msgAsTable=true{options})"


WAYS = {
    "batch": subscribed("stored", ", batchSize=1000, throttle=1000") + ROWS,
    "slow handler": subscribed("def (m) { sleep(100); stored.append!(m) }") + ROWS,
    "python function": subscribed("def (m) { pause(); stored.append!(m) }") + ROWS,
    "engine": "def same(x) { for (i in 1..2) sleep(1); return x }\n"
    + subscribed('createReactiveStateEngine("e", <same(id)>, feed, stored)', ", batchSize=1000, throttle=1000")
    + ROWS,
    "job": "submitJob(`j, `j, def (t) { pause(); t.append!(table(1 2 3 as id)) }, stored)",
    "job and batch": subscribed("stored", ", batchSize=1000, throttle=1000")
    + "\nsubmitJob(`j, `j, def () { sleep(200); feed.append!(table(1 2 3 as id)) })",
}


def stored_rows(home: Path) -> int:
    with weir.connect(home) as s:
        return int(s.run('exec count(*) from loadTable("dfs://desk", `fills)'))


@pytest.mark.parametrize("way", WAYS)
def test_close_delivers(tmp_path: Path, capsys: pytest.CaptureFixture[str], way: str) -> None:
    with weir.connect(tmp_path) as s:
        s.register("pause", lambda: [time.sleep(0.01) for _ in range(20)])
        s.run(SETUP + WAYS[way])
    assert (stored_rows(tmp_path), capsys.readouterr().err) == (3, "")


def test_the_end_of_the_interpreter_delivers(tmp_path: Path) -> None:
    run_python(f"s = weir.connect({str(tmp_path)!r})\ns.run({SETUP + WAYS['job and batch']!r})")
    assert stored_rows(tmp_path) == 3


def test_a_queue_that_shrinks_has_no_time_limit(tmp_path: Path) -> None:
    with weir.connect(tmp_path, config={"closeWaitSeconds": 1}) as s:
        s.run(SETUP + subscribed("def (m) { sleep(100); stored.append!(m) }"))
        s.run("for (n in 1..25) insert into feed values (1)")
    assert stored_rows(tmp_path) == 25


@pytest.mark.parametrize("body", [FOREVER, "spin()"])
def test_dropped_rows_are_counted(capsys: pytest.CaptureFixture[str], body: str) -> None:
    def spin() -> None:
        while True:
            time.sleep(0.01)

    with weir.connect(config={"closeWaitSeconds": 0.1}) as s:
        s.register("spin", spin)
        s.run(SETUP + subscribed(f"def (m) {{ {body} }}") + ROWS)
    assert "weir: 3 rows for the handler of localhost:8848:local8848/feed are dropped" in capsys.readouterr().err


def test_a_handler_that_feeds_itself_ends(capsys: pytest.CaptureFixture[str]) -> None:
    with weir.connect(config={"closeWaitSeconds": 0.1}) as s:
        s.run(SETUP + subscribed("def (m) { sleep(5); feed.append!(m) }") + "\ninsert into feed values (1)")
    assert "dropped" in capsys.readouterr().err


def test_ctrl_c_ends_the_wait() -> None:
    program = f"""
        import os, signal, threading
        s = weir.connect(config="closeWaitSeconds=1000")
        s.run("submitJob(`j, `j, def () {{ {FOREVER} }})")
        try:
            threading.Timer(0.5, os.kill, [os.getpid(), signal.SIGINT]).start()
            s.close()
        except KeyboardInterrupt:
            print("interrupted")
    """
    assert run_python(program, "weir: the job `j` is stopped, because its workspace ends\n") == "interrupted\n"


def test_close_delivers_to_python_handlers() -> None:
    direct: list[int] = []
    copied: list[int] = []
    with weir.connect() as s:
        s.run("share streamTable(1:0, [`id], [INT]) as feed; share streamTable(1:0, [`id], [INT]) as clean")
        s.run(subscribed("clean", ", batchSize=1000, throttle=1000"))
        batched = s.subscribe("feed", lambda rows: direct.append(len(rows)), batch_size=1000, throttle=1000)
        calling = s.subscribe("clean", lambda rows: copied.append(s.run(f"{len(rows)}")))
        s.run(ROWS)
        with s.session() as other:
            other.run(ROWS)
    assert (sum(direct), sum(copied), batched.error, calling.error) == (6, 6, None, None)


def test_close_lets_the_script_of_a_handler_finish() -> None:
    results: list[int] = []
    with weir.connect() as s:
        s.run("share streamTable(1:0, [`id], [INT]) as feed")
        subscription = s.subscribe("feed", lambda rows: results.append(s.run(f"sleep(200); {len(rows)}")))
        s.run(ROWS)
        time.sleep(0.1)
    assert (sum(results), subscription.error) == (3, None)


def test_close_reports_rows_behind_a_stuck_handler() -> None:
    with weir.connect(config={"closeWaitSeconds": 0.1}) as s:
        s.run("share streamTable(1:0, [`id], [INT]) as feed; share streamTable(1:0, [`id], [INT]) as clean")
        s.run(subscribed(f"def (m) {{ {FOREVER} }}", ", batchSize=1000, throttle=1000"))
        subscription = s.subscribe("clean", len)
        s.run(ROWS)
    assert "may lack its last rows" in str(subscription.error)


SERIES = """create database d; use d; create table t (ts timestamp, v int)
create stable m (ts timestamp, v int) tags (k int); create table c using m tags (1)
"""
WIDE = 'w = createWideTable("i", "w", "k", LONG, logHours=1)'
ENDINGS = [
    (SERIES, "d.t", "insert into t values (1000, 1)", "drop table t"),
    (SERIES, "d.t", "insert into t values (1000, 1)", "drop database d"),
    (SERIES, "d.c", "insert into c values (1000, 1)", "drop table c"),
    (SERIES, "d.c", "insert into c values (1000, 1)", "drop stable m"),
    (SERIES, "d.m", "insert into c values (1000, 1)", "drop stable m"),
    (SERIES + "create topic p as select * from t", "p", "insert into t values (1000, 1)", "drop topic p"),
    (WIDE, "i.w", "putRow(w, 1, {v: 1})", 'dropWideTable("i", "w")'),
]


@pytest.mark.parametrize(("setup", "table", "write", "drop"), ENDINGS)
def test_a_drop_ends_a_subscription_after_its_rows(setup: str, table: str, write: str, drop: str) -> None:
    counts: list[int] = []
    with weir.connect() as s:
        s.run(setup)
        subscription = s.subscribe(table, lambda rows: counts.append(len(rows)), batch_size=1000, throttle=1000)
        s.run(f"{write}\n{drop}")
        deadline = time.monotonic() + 30
        while subscription.error is None and time.monotonic() < deadline:
            time.sleep(0.01)
        assert len(counts) == 1 and "was dropped" in str(subscription.error)


def test_a_script_hears_of_a_drop(capsys: pytest.CaptureFixture[str]) -> None:
    with weir.connect() as s:
        s.run(SERIES + 'subscribeTable(tableName="d.m", handler=size)\ndrop table c')
        assert capsys.readouterr().err == ""
        s.run("drop stable m")
        assert "gets no more rows: the table `d.m` was dropped" in capsys.readouterr().err
        assert "was dropped" in s.run("getStreamingStat().subWorkers.lastErrMsg[0]")
        s.run('unsubscribeTable(tableName="d.m")')


def test_a_replaced_table_ends_a_subscription() -> None:
    with weir.connect() as s:
        s.run("share streamTable(1:0, [`id], [INT]) as feed")
        subscription = s.subscribe("feed", len)
        s.run("share streamTable(1:0, [`id], [INT]) as feed")
        assert "another table is shared as 'feed'" in str(subscription.error)


ROWS_OF_T = "r = table(timestamp(1700000000000 + 1..2000) as ts, 1..2000 as v); insert into t select * from r"
FEED = "share streamTable(1:0, [`id], [INT]) as feed\n"
BURST = "\nfeed.append!(table(1..2000 as id))"
KINDS = {
    "time-series table": SERIES + ROWS_OF_T,
    "view": SERIES + "create view w as select signum(v) from t\n" + ROWS_OF_T + "\nselect * from w",
    "stream": SERIES + "create stream s into o as select _wstart, sum(signum(v)) from t interval(1s)\n" + ROWS_OF_T,
    "trigger": SERIES
    + "create stream s interval(1s) sliding(1s) from t into o as select _twstart, sum(signum(v)) from %%trows\n"
    + ROWS_OF_T,
    "topic": SERIES + 'create topic p as select * from t\nsubscribeTable(tableName="p", handler=size)\n' + ROWS_OF_T,
    "partitioned table": SETUP + "stored.append!(table(take(1..3, 2000) as id))",
    "persisted stream table": "enableTableShareAndPersistence(streamTable(1:0, [`id], [INT]), `feed)" + BURST,
    "engine": FEED
    + "def twice(x) { return 2 * x }\nout = table(1:0, [`n], [LONG])\n"
    + 'e = createReactiveStateEngine("e", <cumsum(twice(id))>, feed, out)\n'
    + subscribed("e")
    + BURST,
    "job": "getJobReturn(submitJob(`j, `j, seq, 1, 20000), true).size()\n"
    + "scheduleJob(`later, `later, now, 00:00m, 2020.01.01, 2090.01.01, 'D')",
    "wide table": WIDE + '\nsubscribeTable(tableName="i.w", handler=size)\nputRow(w, 1, {v: 1})',
    "cluster": 'cluster = createSimCluster(1)\nrunScriptOnNode("NODE1", "create database d; '
    + 'create table d.t (ts timestamp, v int); insert into d.t values (1000, 1)")',
}


@pytest.mark.optimised(except_every=2)
@pytest.mark.parametrize("kind", KINDS)
def test_close_frees_the_home(tmp_path: Path, kind: str) -> None:
    with weir.connect(tmp_path) as s:
        s.run(KINDS[kind])
    other = subprocess.run([BINARY, "--home", tmp_path, "-c", "create database other"], capture_output=True, text=True)
    assert (other.returncode, other.stderr) == (0, "")


HANDLES = [
    "stored",
    'database("dfs://desk")',
    "append!{stored}",
    "(def (t) { return def () { return t } })(stored)",
    'sql(sqlCol("id"), stored)',
    "sqlDS(<select * from stored>)",
    "{tables: [stored, 1]}",
    'createWideTable("i", "w", "k", LONG)',
    'createReactiveStateEngine("e", <id>, feed, stored)',
]


def test_handles_that_are_kept_do_not_hold_the_home(tmp_path: Path) -> None:
    descriptors = len(os.listdir("/proc/self/fd"))
    with weir.connect(tmp_path) as s:
        s.run(SETUP + "stored.append!(table(1 2 as id))")
        kept = [s.run(f"kept = {handle}; 1") and s["kept"] for handle in HANDLES]
        s.register("keep", kept.append)
        s.run("keep(stored)")
        kept.append(s.run("loadTable", "dfs://desk", "fills"))
        assert s.run("def (all) { return exec count(*) from all[1].t }", (1, {"t": kept[0]})) == 2
        assert (repr(kept[0]), repr(kept[2])) == ("SEGMENTED DFS TABLE", "append!{a partitioned table}")
    assert len(os.listdir("/proc/self/fd")) == descriptors
    other = subprocess.run([BINARY, "--home", tmp_path, "-c", "create database other"], capture_output=True, text=True)
    assert (other.returncode, other.stderr, repr(kept[-1])) == (0, "", "<handle of a closed workspace>")
    with weir.connect(tmp_path) as s, pytest.raises(weir.Error, match="the session that it came from"):
        s.run("size", kept[0])


@pytest.mark.optimised(except_every=4)
@pytest.mark.skipif("LD_PRELOAD" in os.environ, reason="a sanitizer keeps freed memory")
@pytest.mark.parametrize("kind", KINDS)
def test_closed_workspaces_leave_nothing(kind: str) -> None:
    """A workspace may leave 20 KB. The measure is the allocator's, because free pages stay in the process."""
    count = 1000 if int(os.environ.get("WEIR_TEST_SCALE", "0")) > 1 else 10
    program = f"""
        import ctypes, gc, os, time

        class Statistics(ctypes.Structure):
            _fields_ = [(name, ctypes.c_size_t) for name in "a b c d mapped f g used i j".split()]

        def held(count):
            for _ in range(count):
                with weir.connect() as s:
                    s.run({KINDS[kind]!r})
            gc.collect()
            time.sleep(0.05)
            statistics = ctypes.CDLL(None).mallinfo2
            statistics.restype = Statistics
            memory = statistics()
            return memory.used + memory.mapped, len(os.listdir("/proc/self/fd"))

        print(*(late - early for early, late in zip(held(3), held({count}))))
    """
    memory, descriptors = map(int, run_python(program).split())
    assert memory < 20_000 * count and descriptors == 0


def test_close_does_not_wait_for_a_writer_that_goes_on() -> None:
    s = weir.connect(config={"closeWaitSeconds": 1})
    with s.session() as writer:
        s.run("share streamTable(1:0, [`id], [INT]) as feed")
        s.subscribe("feed", lambda rows: time.sleep(0.02))
        job = writer.run("submitJob(`j, `j, def () { for (i in 1..10000) { feed.tableInsert(i); sleep(5) } })")
        time.sleep(0.2)
        s.close()
        assert writer.run(f'isNull(getJobStatus("{job}").endTime[0])')
        writer.run(f'cancelJob("{job}")')


def test_an_interrupted_close_still_ends_the_session() -> None:
    s = weir.connect()
    s.run("share streamTable(1:0, [`id], [INT]) as feed")

    def handle(rows: weir.Table) -> None:
        os.kill(os.getpid(), signal.SIGINT)
        time.sleep(0.5)

    subscription = s.subscribe("feed", handle, batch_size=100, throttle=50)
    s.run(ROWS)
    with pytest.raises(KeyboardInterrupt):
        s.close()
    assert "interrupted" in str(subscription.error)
    with pytest.raises(weir.Error, match="closed"):
        s.run("1 + 1")


def end_of_cluster(first: str, second: str) -> subprocess.CompletedProcess[str]:
    """Runs a script in which each of two nodes has a handler that waits for a batch, and the second gets a row."""
    script = 'c = createSimCluster(2, , 1, "sim")\n'
    for node, body in [("NODE1", first), ("NODE2", second)]:
        setup = f"share streamTable(1:0, [`a], [INT]) as s; def h(m) {{ {body} }}; "
        script += f"runScriptOnNode(`{node}, '{setup}subscribeTable(, `s, `x, 0, h, true, 100, 1000)')\n"
    script += "runScriptOnNode(`NODE2, 'tableInsert(s, 1)')\n"
    return subprocess.run([BINARY, "-"], input=script, capture_output=True, text=True, timeout=60, check=False)


@pytest.mark.optimised
def test_a_cluster_ends_although_a_handler_feeds_itself() -> None:
    assert "is dropped" in end_of_cluster("1", "objByName(`s).tableInsert(1)").stderr


def test_the_end_of_a_cluster_delivers_rows_to_an_earlier_node() -> None:
    result = end_of_cluster('throw "reached"', 'rpc("NODE1", tableInsert, "s", m)')
    assert result.returncode == 1 and "reached" in result.stderr
