"""Values, errors, functions, subscriptions and threads of the package."""

import datetime as dt
import os
import queue
import subprocess
import sys
import textwrap
import threading
import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from decimal import Decimal
from pathlib import Path

import numpy as np
import pytest

import weir

FOREVER = "do { x = 1 } while (true)"
TICKS = "share streamTable(1:0, [`n], [LONG]) as ticks"


@pytest.fixture
def s():
    with weir.connect() as session:
        yield session


def run_python(program, notices=""):
    """Runs a program in a process of its own, and gives its output. It must end cleanly, with just these notices."""
    environment = os.environ | {"PYTHONPATH": str(Path(weir.__file__).parent.parent)}
    command = [sys.executable, "-c", "import weir\n" + textwrap.dedent(program)]
    done = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=60)
    assert (done.returncode, done.stderr) == (0, notices)
    return done.stdout


@pytest.mark.parametrize(
    ("value", "kind"),
    [
        (None, "VOID"),
        (True, "BOOL"),
        (2**63 - 1, "LONG"),
        (-1.5, "DOUBLE"),
        ("价\0格", "STRING"),
        (b"\xff\0", "BLOB"),
        (dt.date(1969, 7, 20), "DATE"),
        (dt.time(1, 2, 3, 4), "NANOTIME"),
        (dt.datetime(1969, 7, 20, 1, 2, 3, 4), "NANOTIMESTAMP"),
        (Decimal("-12345678901234567890.12345678901234"), "DECIMAL128"),
        (uuid.UUID(int=7), "UUID"),
        ((1, "a", (None, 2.5)), "ANY VECTOR"),
        ((), "ANY VECTOR"),
        ({1, 2}, "LONG SET"),
        (set(), "STRING SET"),
        ({"a": 1, "b": 2}, "STRING->LONG Dictionary"),
        ({1: 2.5, 2: {"x": (1, None)}}, "LONG->ANY Dictionary"),
        ({}, "STRING->ANY Dictionary"),
    ],
    ids=repr,
)
def test_values_are_pythons_own_both_ways(s, value, kind):
    s["x"] = value
    assert (s["x"], type(s["x"])) == (value, type(value))
    assert s.run("typestr(x)").upper().replace("ORDERED ", "") == kind.upper()


@pytest.mark.parametrize(
    ("value", "kind", "elements"),
    [
        ([1, None, 3], "LONG", [1, None, 3]),
        ([1, 2.5, float("nan")], "DOUBLE", [1, 2.5, None]),
        (["a", None], "STRING", ["a", None]),
        ([True, None], "BOOL", [True, None]),
        ([], "DOUBLE", []),
        ([Decimal("1.5"), None, Decimal("2.25")], "DECIMAL64(2)", [Decimal("1.5"), None, Decimal("2.25")]),
        (np.arange(6, dtype=">i4")[::2], "INT", [0, 2, 4]),
        (np.array([True, False]), "BOOL", [True, False]),
        (np.array(["a", "b"]), "STRING", ["a", "b"]),
        (np.array(["2024-03-15", "NaT"], "M8[D]"), "DATE", [dt.date(2024, 3, 15), None]),
        (np.ma.array([1, 2], mask=[False, True]), "LONG", [1, None]),
        ([[1, 2, 3], [4, 5, 6]], "LONG", [[1, 2, 3], [4, 5, 6]]),
        (np.arange(6.0).reshape(2, 3), "DOUBLE", [[0, 1, 2], [3, 4, 5]]),
    ],
    ids=repr,
)
def test_lists_and_arrays(s, value, kind, elements):
    s["x"] = value
    assert (s["x"].type, s["x"].to_list(), len(s["x"])) == (kind, elements, len(elements))


def test_numpy_arrays_of_results(s):
    assert np.asarray(s.run("1..6$2:3")).tolist() == [[1, 3, 5], [2, 4, 6]]
    np.testing.assert_array_equal(s.run("1 NULL 3"), [1, np.nan, 3])
    np.testing.assert_array_equal(s.run("[2024.03.15, NULL]"), np.array(["2024-03-15", "NaT"], "M8[D]"))
    assert not np.asarray(s.run("1 2")).flags.writeable and np.array(s.run("1 2")).flags.writeable
    assert s.run("add", np.int16(1), np.float32(0.5)) == 1.5


@pytest.mark.optimised
def test_values_that_do_not_fit(s):
    cycle = []
    cycle.append(cycle)
    for value in (2**63, -(2**63), [2**64], [-(2**63)], dt.timedelta.max, object(), cycle, {1, "a"}, "\ud800"):
        with pytest.raises(weir.Error):
            s["x"] = value
    with pytest.raises(weir.Error, match="contains itself"):
        s.run("syncDict(STRING, ANY, `d)\ngo\nd[`me] = d; d")
    with pytest.raises(weir.Error, match="not a name"):
        s.upload({"x": 1, "a b": 2})
    with pytest.raises(KeyError):
        s["x"]


def test_run_gives_the_last_statement_and_prints(s, capsys):
    assert s.run("1; x = 2") is None
    assert s.run('print("a", 1); x + 1') == 3
    assert capsys.readouterr().out == "a\n1\n"
    s.run("t = table(1:0, `a`b, [INT, STRING])")
    assert s.run("tableInsert{t}", [1, 2], ["x", "y"]) == 2
    assert s["t"].fetchall() == [(1, "x"), (2, "y")]
    assert repr(s.run("1:2")) == "1 : 2"
    assert s.run("plot(3 1 2)")._repr_svg_().count("<svg") == 1


def test_errors_have_their_location(s):
    with pytest.raises(weir.Error) as caught:
        s.run("t = table(1 2 as price)\nselect avg(prise) from t")
    assert (caught.value.kind, caught.value.line, caught.value.column) == ("name", 2, 12)
    assert "    select avg(prise) from t\n               ^~~~~" in str(caught.value)
    with pytest.raises(weir.ParseError):
        s.run("1 +")
    for script, kind in (("exit(3)", "exit"), ("def f(n) { return f(n + 1) }\nf(1)", "depth"), ("1\0", "value")):
        with pytest.raises(weir.Error) as caught:
            s.run(script)
        assert caught.value.kind == kind
    assert s.run("def g(n) { if (n == 0) return 0; return 1 + g(n - 1) }\ng(5000)") == 5000


def test_homes(tmp_path):
    with weir.connect() as s:
        home = Path(s.run("getHomeDir()"))
        assert home.is_dir()
    assert not home.exists()
    (tmp_path / "tools.dos").write_text("module tools\ndef twice(x) { return 2 * x }")
    with weir.connect(tmp_path / "home", module_dirs=[tmp_path], config={"localSite": "localhost:1:one"}) as s:
        assert s.run("use tools\n(twice(2), getNodeAlias())") == (4, "one")
        s.run("create database d; use d; create table m (ts timestamp, v int); insert into m values (1000, 7);")
    with weir.connect(tmp_path / "home", read_only=True) as s:
        assert s.run("select v from d.m").fetchall() == [(7,)]
        with pytest.raises(weir.Error):
            s.run("insert into d.m values (2000, 8);")
    with pytest.raises(weir.Error, match="maxMemSize"):
        weir.connect(config="maxMemSize=much")


def test_two_writers_of_one_home_lose_nothing(tmp_path):
    with weir.connect(tmp_path) as first, weir.connect(tmp_path) as second:
        first.run("create database d; use d; create table m (ts timestamp, v int); insert into m values (1000, 1);")
        second.run("insert into d.m values (2000, 2);")
        first.run("insert into d.m values (3000, 3);")
        with pytest.raises(weir.Error, match="close its sessions"):
            weir.connect(tmp_path, config="logLevel=ERROR")
    with weir.connect(tmp_path) as s:
        assert s.run("select v from d.m")["v"].to_list() == [1, 2, 3]


def test_sessions_of_one_workspace(s):
    other = s.session()
    s.run("x = 1; share table(1 2 as a) as both")
    function = s.run("def (a) -> a + 1")
    s.close()
    assert "x" not in other and len(other["both"]) == 2
    with pytest.raises(weir.Error, match="session that it came from"):
        other["f"] = (1, function)
    other.close()
    assert "a + 1" in repr(function)
    for call in (
        lambda: s.run("1"),
        lambda: s["x"],
        s.session,
        lambda: s.register("f", len),
        lambda: s.upload({"a": 1}),
    ):
        with pytest.raises(weir.Error, match="closed"):
            call()


def test_functions(s):
    s.register("fee", lambda amount, rate=0.5, least=0: np.maximum(amount * rate, least))
    s.register("demean", lambda x: x - np.mean(x))
    s.register("ask", lambda name: s.run(f"{name} + 1"))
    s.run("t = table(1 1 2 as g, 2.0 4 6 as x); k = 41")
    assert s.run("exec fee(x) from t").to_list() == [1, 2, 3]
    assert s.run("fee(2, least=7)") == 7
    assert s.run("def (f, rows) -> exec x from rows where f(g)", lambda g: g == 2, s["t"]).to_list() == [6]
    assert s.run("exec demean(x) from t context by g").to_list() == [-1, 1, 0]
    assert s.run("(select demean(x)[0] as m from t group by g).m").to_list() == [-1, 0]
    assert s.run("ask(`k)") == 42
    assert s.run("getJobReturn(submitJob(`j, `j, fee, 8), true)") == 4
    assert s.run("peach(fee, 2 4 6 8)").to_list() == [1, 2, 3, 4]
    assert s.run("each", str.upper, ["a", "b"]).to_list() == ["A", "B"]


def test_an_exception_in_a_function(s):
    s.register("fail", lambda x: 1 / x)
    s.register("odd", object)
    assert s.run("try { fail(0) } catch (ex) { m = ex[1] }\nm") == "ZeroDivisionError: division by zero"
    with pytest.raises(weir.Error, match="ZeroDivisionError") as caught:
        s.run("1\nfail(0)")
    assert isinstance(caught.value.__cause__, ZeroDivisionError) and caught.value.line == 2
    with pytest.raises(weir.Error, match="no type for Python's object"):
        s.run("odd()")


def test_stopping(s):
    def spin():
        while True:
            pass

    started = threading.Event()
    s.register("spin", spin)
    s.register("begin", started.set)
    for script in (FOREVER, "spin()", "try { spin() } catch (ex) {}\n" + FOREVER):
        with pytest.raises(weir.Interrupted, match="timeout"):
            s.run(script, timeout=0.05)
    with ThreadPoolExecutor() as pool:
        for stop in (s.interrupt, s.close):
            started.clear()
            running = pool.submit(s.run, "begin()\n" + FOREVER)
            assert started.wait(30)
            with pytest.raises(weir.Interrupted):
                s.run("1", timeout=0.01)
            assert not running.done()
            stop()
            assert isinstance(running.exception(30), weir.Interrupted)


def test_threads(s):
    s.run("n = 0")
    meeting = threading.Barrier(2, timeout=30)
    other = s.session()
    for session in (s, other):
        session.register("meet", meeting.wait)
    with ThreadPoolExecutor(4) as pool, other:
        assert sorted(pool.map(s.run, ["n += 1; n"] * 200)) == list(range(1, 201))
        assert sorted(pool.map(lambda session: session.run("meet()"), (s, other))) == [0, 1]


def test_a_subscription(s):
    s.run(TICKS + "; insert into ticks values (0)")
    rows, threads = [], set()

    def handle(batch):
        rows.extend(batch["n"].to_list())
        threads.add(threading.current_thread())

    with s.subscribe("ticks", handle, offset=0) as subscription:
        s.run("for (i in 1..200) insert into ticks values (i)\nflushStreaming()")
        assert rows == list(range(201)) and threading.current_thread() not in threads
    s.run("insert into ticks values (201); flushStreaming(); undef(`ticks, SHARED)")
    assert len(rows) == 201 and subscription.error is None
    with pytest.raises(weir.Error, match="Cannot subscribe"):
        s.subscribe("ticks", handle)


def test_a_handler_calls_its_session(s):
    s.run(TICKS + "; total = 0")
    done = queue.Queue()
    s.subscribe("ticks", lambda batch: done.put(s.run(f"total += {len(batch)}; total")))
    s.run("insert into ticks values (1); flushStreaming(); insert into ticks values (2); flushStreaming()", timeout=30)
    assert [done.get(timeout=30), done.get(timeout=30)] == [1, 2]


def test_a_subscription_to_a_time_series_table(s):
    s.run("create database d; use d; create table m (ts timestamp, v int);")
    got = queue.Queue()
    with s.subscribe("m", got.put, batch_size=2, throttle=0.05):
        s.run("insert into m values (1000, 7);")
        assert got.get(timeout=30)["v"].to_list() == [7]
    assert len(s.run("getStreamingStat(`subWorkers)")) == 0


def test_an_exception_in_a_handler(s, caplog):
    s.run(TICKS)
    calls = []
    subscription = s.subscribe("ticks", lambda batch: calls.append(1) or 1 / 0)
    s.run("insert into ticks values (1); flushStreaming(); insert into ticks values (2); flushStreaming()")
    assert isinstance(subscription.error, ZeroDivisionError) and calls == [1]
    assert "ZeroDivisionError" in caplog.text


def test_a_function_closes_its_session(s):
    s.register("leave", s.close)
    with pytest.raises(weir.Interrupted):
        s.run("leave(); 1")
    with pytest.raises(weir.Error, match="closed"):
        s.run("1")


def test_a_blocked_function_does_not_block_its_timeout(s):
    release = threading.Event()
    s.register("block", lambda: release.wait(30))
    start = time.monotonic()
    with pytest.raises(weir.Interrupted):
        s.run("block()", timeout=0.01)
    assert time.monotonic() - start < 29
    release.set()
    assert s.run("1") == 1


def test_ctrl_c():
    program = f"""
        import os, signal
        s = weir.connect()
        s.register("press", lambda: os.kill(os.getpid(), signal.SIGINT))
        try:
            s.run("k = 7; press(); {FOREVER}")
        except KeyboardInterrupt:
            print(s.run("k"))
    """
    assert run_python(program) == "7\n"


def test_fork(tmp_path):
    program = f"""
        import os, warnings
        warnings.simplefilter("ignore")
        s = weir.connect({str(tmp_path)!r})
        table = s.run("select sum(x) from table(1..1000000 as x) group by x % 2")
        if os.fork() == 0:
            for call in (lambda: s.run("1"), lambda: weir.connect({str(tmp_path)!r})):
                try:
                    call()
                except weir.Error as error:
                    print("fork" in str(error))
            print(len(table.fetchall()), [weir.run("size(sort(rand(1.0, 500000)))") for _ in range(3)])
        else:
            print(os.wait()[1], s.run("1 + 1"))
    """
    assert run_python(program) == "True\nTrue\n2 [500000, 500000, 500000]\n0 2\n"


def test_forked_workers_contend_for_the_locks_of_the_runtime():
    # A new session's thread and its caller race to initialise the same global variables, above all on a busy machine.
    program = """
        import os, signal
        def work():
            signal.alarm(40)
            with weir.connect() as s:
                status = s.run("sum(1..3) + 2")
            os._exit(status)
        statuses = []
        for _ in range(15):
            children = [os.fork() or work() for _ in range(8)]
            statuses += [os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]) for child in children]
        print(set(statuses))
    """
    assert run_python(program) == "{8}\n"


@pytest.mark.parametrize("on_thread", [False, True])
def test_a_forked_worker_delivers_its_rows_without_close(tmp_path, on_thread):
    program = f"""
        import multiprocessing, threading
        def insert():
            if {on_thread}:
                threading.main_thread().join()
            s.run("insert into feed values (1 2 3)")
        def work():
            global s
            s = weir.connect({str(tmp_path)!r})
            s.run('''share streamTable(1:0, [`id], [INT]) as feed
                stored = database("dfs://d", VALUE, 1..3).createPartitionedTable(feed, `f, `id)
                subscribeTable(tableName=`feed, handler=stored, msgAsTable=true, batchSize=1000, throttle=60)''')
            threading.Thread(target=insert).start() if {on_thread} else insert()
        worker = multiprocessing.get_context("fork").Process(target=work)
        worker.start()
        worker.join()
        print(weir.connect({str(tmp_path)!r}).run('exec count(*) from loadTable("dfs://d", `f)'))
    """
    assert run_python(program) == "3\n"


@pytest.mark.optimised
def test_hundreds_of_names_and_sessions_keep_their_values():
    with weir.connect() as first:
        for index in range(300):
            first[f"part{index}"] = index
            with first.session() as other:
                other.upload({f"name{number}": number for number in range(index)} | {"own": index})
                assert other.run("own") == first.run(f"part{index}") == index
        assert first.run("part0 + part64 + part128") == 192


def test_the_interpreter_ends_while_everything_runs():
    program = f"""
        import threading
        s = weir.connect(config="closeWaitSeconds=0.2")
        s.run("{TICKS}")
        busy = threading.Event()
        s.register("f", lambda x: x + 1)
        s.subscribe("ticks", lambda batch: (batch.fetchall(), busy.set()))
        s.run("submitJob(`j, `j, def () {{ do {{ tableInsert(ticks, f(1)) }} while (true) }})")
        def call():
            try:
                s.run("do {{ f(1) }} while (true)")
            except weir.Error:
                pass
        threading.Thread(target=call, daemon=True).start()
        kept = weir.run("table(1 2 as a)"), weir.run("1 2").__arrow_c_array__()
        print(busy.wait(30))
    """
    for _ in range(3):
        assert run_python(program, "weir: the job `j` is stopped, because its workspace ends\n") == "True\n"


def test_xdb_reaches_a_server(s, server):
    s.run(f"c = xdb('127.0.0.1', {server.start().port})")
    assert s.run("c(x -> x + 1, 2)") == 3
    assert "weir/" in s.run("c('version()')")
