"""Each kind of part without memory or file descriptors: it says why it waits, and goes on with all its rows."""

import os
import socket
from collections.abc import Iterator
from pathlib import Path

import pytest

from outages import MEMORY_LIMIT, SHORTAGES, SmallServer, at_leader
from process import Process

# The function needs both resources, and only after the test has opened the gate.
NEEDY = """share table([0] as isOpen) as gate
share table(1:0, [`id], [INT]) as calls
db = database("dfs://d", HASH, [INT, 2])
for (name in `a`b) db.createPartitionedTable(table(1:0, [`id], [INT]), name, `id)
def needy(rows) {
  if (size(rows) == 0) return rows
  objByName(`calls, true).append!(rows)
  for (i in 0:6000) if (objByName(`gate, true).isOpen[0] == 0) sleep(10); else break
  scratch = rand(1.0, 2000000)
  loadTable("dfs://d", `a).append!(rows)
  return rows
}"""
OPEN_TICKS = "enableTableShareAndPersistence(streamTable(1:0, [`id], [INT]), `ticks)\ngo"
ROWS = "table(1..100 as id)"
STORED = 'select count(*) from loadTable("dfs://d", `%s)'
HEALTH = "select health from getStreamGraphMeta()"


@pytest.fixture
def server(tmp_path: Path) -> Iterator[SmallServer]:
    with SmallServer(tmp_path, settings=MEMORY_LIMIT) as small:
        yield small


def shows(server: SmallServer, query: str, text: str) -> bool:
    return text in str(server.ask(query).rows)


def open_gate(server: SmallServer) -> None:
    server.eventually(lambda: server.attempt("update gate set isOpen = 1"))


@pytest.mark.parametrize("lacking", SHORTAGES)
def test_a_graph_waits_and_says_why(server: SmallServer, lacking: str) -> None:
    server.run(f"""{NEEDY}
    g = createStreamGraph("g")
    out = g.source("ticks", [`id], [INT]).map(needy).sink("dfs://d/b")
    g.submit()
    appendOrcaStreamTable("ticks", {ROWS})""")
    with server.lacking(lacking):
        open_gate(server)
        server.eventually(lambda: shows(server, HEALTH, f"blocked writes: {SHORTAGES[lacking]}"))
        assert 'weir_waiting_parts{kind="step"} 1' in server.troubles()
    server.eventually(lambda: server.column(STORED % "b"), [100])
    server.eventually(lambda: server.column(HEALTH), ["ok"])
    assert server.column(STORED % "a") == server.column("size(calls)") == [100]


@pytest.mark.parametrize("lacking", SHORTAGES)
@pytest.mark.parametrize("persists", ["true", "false"])
def test_a_handler_waits_and_is_called_once(server: SmallServer, lacking: str, persists: str) -> None:
    server.run(f"{NEEDY}\n{OPEN_TICKS}\nsubscribeTable(, `ticks, `s, 0, needy, true, persistOffset={persists})")
    server.run(f"ticks.append!({ROWS})")
    with server.lacking(lacking):
        open_gate(server)
        server.eventually(lambda: shows(server, "getStreamingStat().subWorkers", SHORTAGES[lacking]))
    server.eventually(lambda: server.column(STORED % "a"), [100])
    assert server.column("size(calls)") == [100]
    assert server.column("select failedMsgCount from getStreamingStat().subWorkers") == [0]
    server.eventually(lambda: len(server.lines("ticks/s goes on")) > 0)


def test_a_handler_that_waits_can_be_ended(server: SmallServer) -> None:
    server.run(f"{NEEDY}\n{OPEN_TICKS}")
    subscribe = 'subscribeTable(, `ticks, `s, %d, loadTable("dfs://d", `b), true, persistOffset=true)'
    server.run(subscribe % 0)
    with server.lacking("descriptors"):
        server.run(f"ticks.append!({ROWS})")
        server.eventually(lambda: server.troubles() != [])
        server.attempt("unsubscribeTable(, `ticks, `s)")
        assert server.column("size(getStreamingStat().subWorkers)") == [0]
    server.run(subscribe % -2)
    server.eventually(lambda: server.column(STORED % "b"), [100])


@pytest.mark.parametrize(
    "greed", ["x = rand(1.0, 100000000)", "x = []; do { x.append!(rand(1.0, 500000)) } while (true)"]
)
def test_no_offset_passes_a_batch_that_never_fits(greed: str) -> None:
    start = f"""{OPEN_TICKS}
    share table(1:0, [`id], [INT]) as seen
    def keep(isGreedy, rows) {{
      if (isGreedy and rows.id[0] == 2) {{ {greed} }}
      objByName(`seen).append!(rows)
    }}
    subscribeTable(, `ticks, `s, %s, keep{{%s}}, true, persistOffset=true)"""
    with Process({"maxMemSize": 0.2}) as weir:
        weir.run(start % (0, "true"), "for (i in 1..3) { ticks.append!(table([i] as id)); flushStreaming() }")
        assert weir.run("exec id from seen")[0].data == [1, 3]
        weir.restart()
        assert weir.run(start % (-2, "false"), "flushStreaming(); exec id from seen")[1].data == [2, 3]


@pytest.mark.optimised
def test_a_script_that_holds_the_missing_memory_is_told() -> None:
    with Process({"maxMemSize": 0.2}) as weir:
        start = """share streamTable(1:0, [`id], [INT]) as ticks
        go
        subscribeTable(, `ticks, `s, 0, rows -> rand(1.0, 9000000), true)
        hog = rand(1.0, 14000000)
        tableInsert(ticks, 1)"""
        count = "exec processedMsgCount - failedMsgCount from getStreamingStat().subWorkers"
        _, waited, freed = weir.run(start, "flushStreaming()", f"hog = 0; flushStreaming(); {count}")
        assert "waits with its rows: out of memory" in waited.error
        assert freed.data == [1]


def test_a_batch_that_never_fits_becomes_dead_letters(server: SmallServer) -> None:
    server.run("""def greedy(rows) { if (any(rows.id == 2)) x = rand(1.0, 100000000); return rows }
    g = createStreamGraph("g")
    out = g.source("ticks", [`id], [INT]).map(greedy).sink("kept")
    g.submit()
    for (i in 1..3) { appendOrcaStreamTable("ticks", table([i] as id)); flushStreaming() }""")
    server.eventually(lambda: server.column("select id from orca_table.kept"), [1, 3])
    assert server.column("select row from orca_table.g_failed") == ['{"id":2}']


def test_a_stream_resumes_by_itself(server: SmallServer) -> None:
    server.run("""def needy(x) { scratch = rand(1.0, 2000000); return x }
    create database d; use d; create table t (ts timestamp, v int);
    create stream s trigger at_once into o as select _wstart w, sum(needy(v)) v from t interval(10s);""")
    with server.lacking("memory"):
        server.eventually(lambda: server.attempt("insert into d.t values (1000, 1) (12000, 2) (14000, 3);"))
        server.ask("select * from d.o")
        server.eventually(lambda: shows(server, "select status from information_schema.ins_streams", "held"))
    server.eventually(lambda: server.column("select v from d.o"), [1, 5])
    assert server.column("select status from information_schema.ins_streams") == ["ready"]


def test_a_server_without_descriptors_refuses_statements_and_keeps_connections_waiting(server: SmallServer) -> None:
    def processor_ticks() -> int:
        return sum(map(int, Path(f"/proc/{server.child.pid}/stat").read_text().split()[13:15]))

    server.run(f'{NEEDY}\nloadTable("dfs://d", `a).append!(table(1..100000 as id))')
    with server.lacking("descriptors"):
        waiting = socket.create_connection(("127.0.0.1", server.port))
        waiting.sendall(b"GET /-/ping HTTP/1.1\r\nHost: localhost\r\n\r\n")
        assert "Too many open files" in server.ask('delete from loadTable("dfs://d", `a) where id % 2 = 0').error
        before = processor_ticks()
        server.run("sleep(1000)")
        assert processor_ticks() - before < os.sysconf("SC_CLK_TCK") // 5, "the failing accept keeps a thread busy"
    with waiting:
        assert waiting.recv(12) == b"HTTP/1.1 200"
    assert server.column(STORED % "a") == [100000]


def test_a_write_that_has_committed_reports_no_shortage() -> None:
    """The handler takes the process above its limit after the commit, and before the call returns."""
    with Process({"maxMemSize": 0.2}) as weir:
        start = """share streamTable(1:0, [`id], [INT]) as ticks
        syncDict(INT, ANY, `hog)
        go
        def fill(rows) { for (i in -3:0) objByName(`hog)[i] = rand(1.0, 1000000); sleep(200) }
        setStreamingMode("sync")
        subscribeTable(, `ticks, `s, 0, fill, true)"""
        started, filled = weir.run(start, "do { hog[size(hog)] = rand(1.0, 1000000) } while (true)")
        assert not started.error and "out of memory" in filled.error
        [inserted] = weir.run("tableInsert(ticks, 7)")
        assert (inserted.error, inserted.data) == (None, 1)


@pytest.mark.optimised
@pytest.mark.parametrize("lacking", SHORTAGES)
def test_the_replicas_of_a_table_agree_afterwards(tmp_path: Path, lacking: str) -> None:
    append = at_leader("objByName(`orders).append!(table(%d + til(3000) as id)); 0")
    with SmallServer(tmp_path, has_cluster=True, settings=MEMORY_LIMIT) as server:
        create = at_leader("haStreamTable(11, table(1:0, [`id], [LONG]), `orders, 1000, `id); 0")
        server.eventually(lambda: server.attempt(create))
        with server.lacking(lacking):
            for first in range(0, 12000, 3000):
                server.attempt(append % first)
        for first in range(0, 15000, 3000):
            server.eventually(lambda first=first: server.attempt(append % first))
        server.await_catching_up()
        assert server.ask(at_leader("exec max(id) from objByName(`orders)")).rows == [[14999]], server.story()
        assert not server.lines("damaged"), server.story()
