"""Rows are neither lost nor counted twice when a process stops, and a query sees all of them."""

import signal
import subprocess
import time

import pytest

import weir
from conftest import BINARY

ARCHIVE = "enableTableShareAndPersistence(streamTable(1:0, [`id], [INT]), `archive)\n"
TICKS = "share streamTable(1:0, [`id], [INT]) as ticks\ngo\n"
NEWS = "enableTableShareAndPersistence(streamTable(1:0, `time`id, [TIMESTAMP, INT]), `news)\n"
COUNTS = "create stream counts trigger at_once into counts as select _wstart, count(*) items from {} interval(1d)"


def run(folder, script, status=0):
    done = subprocess.run([BINARY, "--home", folder / "home", "-c", script], capture_output=True, text=True)
    assert done.returncode == status, done.stderr
    return done.stdout.strip().splitlines()[-1:] if status == 0 else done.stderr


def start(server, script, *options):
    (server.directory / "startup.dos").write_text(script)
    return server.start("startup.dos", *options)


def subscribing(handler):
    return ARCHIVE + TICKS + f'topic = subscribeTable(tableName="ticks", handler={handler}, msgAsTable=true)\n'


def test_a_kill_keeps_acknowledged_rows(server):
    start(server, ARCHIVE).rows("archive.tableInsert(1..300000)")
    server.stop(signal.SIGKILL)
    assert start(server, ARCHIVE).rows("exec count(*) from archive") == [[300000]]


def test_a_call_of_the_library_returns_after_the_write(tmp_path):
    with weir.connect(tmp_path / "home") as session:
        session.run(ARCHIVE)
        session.run("size(archive)")
        file = tmp_path / "home" / "persistence" / "archive" / "data0.log"
        for number in range(20):
            before = file.read_bytes()
            session.run("tableInsert{archive}", number)
            assert file.read_bytes() != before


def test_sigterm_waits_for_a_handler_that_makes_progress(server):
    start(server, subscribing("def(rows) { sleep(30); objByName(`archive).append!(rows) }"))
    server.rows("for (id in 1..150) insert into ticks values (id)")
    assert server.stop() == 0
    assert run(server.directory, ARCHIVE + "go\nsize(archive)") == ["150"]


def test_sigterm_reports_the_rows_of_a_stuck_handler(server):
    (server.directory / "weir.cfg").write_text("closeWaitSeconds=0.2\n")
    start(server, subscribing("def(rows) { sleep(1000000) }"), "--config", "weir.cfg")
    server.rows("for (id in 1..5) insert into ticks values (id)")
    assert server.stop() == 3
    assert "5 rows are lost" in server.log.read_text()


def test_sigterm_leaves_rows_that_the_next_start_replays(server):
    script = (ARCHIVE + NEWS + "go\n") + (
        "def store(rows) {{ sleep({}); archive.tableInsert(rows.id) }}\n"
        'topic = subscribeTable(tableName="news", offset=-2, persistOffset=true, handler=store, msgAsTable=true)\n'
    )
    start(server, script.format(100)).rows("for (id in 1..500) insert into news values (now(), id)")
    assert server.stop() == 0
    assert run(server.directory, script.format(0) + "flushStreaming()\neqObj((exec id from archive), 1..500)") == [
        "true"
    ]


def test_sigterm_lets_the_handlers_of_a_script_finish(tmp_path):
    script = subscribing("def(rows) { sleep(20); objByName(`archive).append!(rows) }")
    script += (
        'def feed() { for (id in 1..100) objByName(`ticks).tableInsert(id); print("fed"); sleep(1000000) }\nfeed()'
    )
    with subprocess.Popen([BINARY, "--home", tmp_path / "home", "-c", script], stdout=subprocess.DEVNULL) as process:
        file = tmp_path / "home" / "persistence" / "archive" / "data0.log"
        while not file.exists() or file.stat().st_size <= 512:
            assert process.poll() is None
            time.sleep(0.01)
        process.terminate()
    assert process.returncode == 143
    assert run(tmp_path, ARCHIVE + "go\nsize(archive)") == ["100"]


@pytest.mark.parametrize("is_killed", [False, True])
def test_a_stream_on_a_stream_table_goes_on(server, is_killed):
    start(server, NEWS).rows("create database site")
    server.rows("insert into news values (now(), 0)")
    server.rows(COUNTS.format("news"), "/site")
    server.rows("insert into news values (now(), 1); flushStreaming()")
    server.stop(signal.SIGKILL if is_killed else signal.SIGTERM)
    run(server.directory, NEWS + "go\ninsert into news values (now(), 2)")
    start(server, NEWS).rows("insert into news values (now(), 3); flushStreaming()")
    assert server.rows("select sum(items) from site.counts") == [[3]]


def test_a_stream_on_a_table_in_memory_goes_on(tmp_path):
    shared = "share streamTable(1:0, `time`id, [TIMESTAMP, INT]) as news\ngo\n"
    insert = "insert into news values (now(), 1)\nuse site\n"
    run(tmp_path, shared + "create database site\nuse site\n" + COUNTS.format("news"))
    for count in "12":
        assert run(tmp_path, shared + insert + "flushStreaming()\n(select sum(items) n from counts).n[0]") == [count]


def test_a_stream_on_a_wide_table_gets_each_change_once(server):
    server.start().rows('t = createWideTable("shop", "w", "id", LONG, logHours=24, splitPoints=[10]); 0')
    opened = 't = loadWideTable("shop", "w"); '
    server.rows(opened + "putRow(t, 0, {a: 1}); 0")
    server.rows(COUNTS.format("shop.w").replace("into counts", "into shop.counts"))
    count = 0
    for how in signal.SIGKILL, signal.SIGTERM, signal.SIGKILL:
        server.rows(opened + "for (id in 1..20) putRow(t, id, {a: 1})")
        server.stop(how)
        run(server.directory, opened + "putRow(t, 7, {a: 2})")
        server.start().rows("flushStreaming()")
        count += 21
        assert server.rows("select count(*) from shop.w where columnname = 'a'") == [[count]]
    assert server.rows("select sum(items) from shop.counts") == server.rows("select count(*) from shop.w")


SAVED = """saved = getHomeDir() + "/snapshots"
mkdir(saved)
enableTableShareAndPersistence(streamTable(1:0, [`v], [LONG]), `ticks)
share table(1:0, [`v], [LONG]) as totals
go
def engine(name, input, output, saved) {
  metrics = <[cumsum(v)]>
  return createReactiveStateEngine(name, metrics, input, output, snapshotDir=saved, snapshotIntervalInMsgCount=9)
}
def subscribe(first) { return subscribeTable(tableName="ticks", offset=-2, persistOffset=true, handler=first) }
"""
UNSUBSCRIBE = 'unsubscribeTable(tableName="ticks")\n'


def adding(value):
    return f"insert into ticks values ({value})\nflushStreaming()\nlast(totals.v)\n"


def test_a_plain_unsubscribe_makes_no_engine_count_twice(tmp_path):
    script = SAVED + "e = engine(`e, ticks, totals, saved)\ntopic = subscribe(e)\n"
    assert run(tmp_path, script + adding(5) + UNSUBSCRIBE) == ["5"]
    assert run(tmp_path, script + adding(3) + UNSUBSCRIBE + "topic = subscribe(e)\n" + adding(1) + UNSUBSCRIBE) == ["9"]
    for file in (tmp_path / "home" / "snapshots").iterdir():
        file.unlink()
    assert run(tmp_path, script + adding(1)) == ["10"]


def test_a_pipeline_does_not_resume_without_a_member(tmp_path):
    both = SAVED + "topic = subscribe(engine(`a, ticks, engine(`b, ticks, totals, saved), saved))\n"
    assert run(tmp_path, both + adding(5)) == ["5"]
    alone = SAVED + "topic = subscribe(engine(`a, ticks, totals, saved))\n"
    assert "cannot resume without the engine `b`" in run(tmp_path, alone + adding(3), status=1)
    assert run(tmp_path, both + adding(1)) == [str(5 + 8 + 9)]


QUERIES = [
    "select sum(v), count(*), first(id), last(s) from {}",
    "select sum(v) from {} group by s",
    "select * from {} where id = 7",
    "select * from {} where id between 65530 and 65540 or id > 209995",
    "select count(*) from {} where time < 1970.01.01T00:01:10.000",
    "select top 3 * from {} order by v desc, id",
    "select * from {} limit 2",
    "select id, cumsum(v) from {} where s = `a context by s limit -2",
    "select count(*) from {} as a join names on a.s = names.s",
    "select count(*) from names where s in (select s from {} where id < 2)",
]


@pytest.mark.parametrize("made", ["streamTable(rows[0:0])", "keyedStreamTable(`id, rows[0:0])"])
def test_a_query_reads_all_retained_rows(tmp_path, made):
    start = f"""n = 210000; names = table(symbol(`a`b) as s)
        rows = table(timestamp(1..n) as time, 1..n as id, symbol(take(`a`b`c, n)) as s, 1..n % 7 as v)
        enableTableShareAndPersistence({made}, `kept)
        go
        """
    check = "[" + ", ".join(f"toStdJson({q.format('kept')}) == toStdJson({q.format('rows')})" for q in QUERIES) + "]"
    right = ["[" + ",".join(["true"] * len(QUERIES)) + "]"]
    assert run(tmp_path, start + "for (i in 0:7) kept.append!(rows[i * 30000 + 0..29999])\n" + check) == right
    assert run(tmp_path, start + check) == right
    limited = start.replace("`kept)", "`kept, cacheSize=1000)")
    assert run(tmp_path, limited + "exec count(*) from kept") == ["1000"]


def test_the_rows_after_a_cleared_source_are_new(tmp_path):
    tables = "enableTableShareAndPersistence(streamTable(1:0, [`id], [INT]), `ticks)\n" + ARCHIVE + "go\n"
    copy = """topic = subscribeTable(tableName="ticks", offset=-2, handler=archive, msgAsTable=true, persistOffset=true)
        flushStreaming()
        exec id from archive"""
    assert run(tmp_path, tables + "insert into ticks values (1 2 3)\n" + copy) == ["[1,2,3]"]
    run(tmp_path, tables + "clearTablePersistence(ticks)")
    assert run(tmp_path, tables + "insert into ticks values (4 5 6 7)\n" + copy) == ["[1,2,3,4,5,6,7]"]


def test_an_engine_without_its_snapshot_writes_its_results_again(tmp_path):
    tables = "enableTableShareAndPersistence(streamTable(1:0, [`id], [INT]), `ticks)\n" + ARCHIVE + "go\n"
    feed = f"""sums = createReactiveStateEngine(name="sums", metrics=<cumsum(id)>, dummyTable=ticks,
            outputTable=archive, snapshotDir="{tmp_path}/saved", snapshotIntervalInMsgCount=100)
        topic = subscribeTable(tableName="ticks", actionName="sums", offset=0, handler=sums, msgAsTable=true,
            persistOffset=true, handlerNeedMsgId=true)
        flushStreaming()
        unsubscribeTable(tableName="ticks", actionName="sums")
        exec id from archive"""
    (tmp_path / "saved").mkdir()
    assert run(tmp_path, tables + "insert into ticks values (1 2 3)\n" + feed) == ["[1,3,6]"]
    for file in (tmp_path / "saved").iterdir():
        file.unlink()
    assert run(tmp_path, tables + feed) == ["[1,3,6,1,3,6]"]


def test_a_replay_does_not_truncate_the_rows_that_it_skips(server):
    graph = """if (!existsDatabase("dfs://d")) {
            made = database("dfs://d", VALUE, 1..3).createPartitionedTable(table(1:0, `k`v, [INT, INT]), `t, `k)
        }
        def replace(rows) { truncate("dfs://d", `t); loadTable("dfs://d", `t).append!(rows) }
        g = createStreamGraph("g")
        out = g.source("s", `k`v, [INT, INT]).sink(replace)
        g.submit()
        """
    query = 'flushStreaming(); exec sum(v) from loadTable("dfs://d", `t)'
    start(server, graph).rows('appendOrcaStreamTable("s", table([1] as k, [7] as v)); 1')
    assert server.rows(query) == [[7]]
    server.stop(signal.SIGKILL)
    assert run(server.directory, graph + query) == ["7"]
