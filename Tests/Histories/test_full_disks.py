"""Each kind of part on a full disk: its lines in the log and in the metrics, the reserve, and the exit status."""

import os
import subprocess
import threading
from collections.abc import Iterator
from pathlib import Path

import pytest

from outages import SmallServer, at_leader, can_mount
from process import BINARY

needs_disk = pytest.mark.skipif(not can_mount(), reason="this machine makes no user namespaces")

OPEN_TICKS = "enableTableShareAndPersistence(streamTable(1:0, `id`v, [INT, LONG]), `ticks, asynWrite=true)"
ROWS = "table(1..2000 as id, rand(100000000000, 2000) as v)"
DAYS = """rows = table(til(%d) %% 4 as day, rand(1.0, %d) as v, 0 as w)
db = database("dfs://d", VALUE, til(4))
for (name in `a`b`c) db.createPartitionedTable(rows, name, `day).append!(rows)"""
SUMS = """g = createStreamGraph("%s")
out = g.source("%s", [`v], [INT], asyncWrite=false).reactiveStateEngine(<[v, cumsum(v) as total]>).keyedSink("%s", `v)
g.submit({"enable": true})"""
RESERVE_BYTES = 256 << 10


@pytest.fixture
def server(tmp_path: Path) -> Iterator[SmallServer]:
    with SmallServer(tmp_path) as small:
        yield small


def reserve_size(server: SmallServer) -> int | None:
    path = server.disk / "home/reserve.lock"
    return path.stat().st_size if path.exists() else None


def test_queued_rows_are_written_when_space_returns(server: SmallServer) -> None:
    server.run(OPEN_TICKS)
    server.fill()
    server.run(f"ticks.append!({ROWS})")
    server.eventually(server.troubles, ['weir_waiting_parts{kind="table"} 1'])
    assert not server.attempt(f"ticks.append!({ROWS})")
    server.free()
    server.await_catching_up()
    server.eventually(lambda: len(server.lines("the rows of ticks are written again")), 1)
    server.stop(kill=True)
    assert len(server.lines("are not written")) == 1, server.story()
    server.start()
    assert server.column(f"{OPEN_TICKS}; size(ticks)") == [2000]


def test_rows_that_the_disk_refuses_are_not_acknowledged(server: SmallServer) -> None:
    server.run(OPEN_TICKS.replace(", asynWrite=true", ""))
    server.fill()
    assert not server.attempt(f"ticks.append!({ROWS})")
    assert "the outcome is unknown" in server.story()
    assert server.column("size(ticks)") == [2000]
    server.free()
    server.await_catching_up()
    assert server.stop() == 0, server.story()


@pytest.mark.parametrize("submit", ["submitJob(`put, '', put)", "submitJobEx(`put, '', 8, 1, put)"])
def test_a_job_fails_if_the_disk_refuses_its_rows(server: SmallServer, submit: str) -> None:
    server.run(OPEN_TICKS.replace(", asynWrite=true", ""))
    job = f"def put() {{ return tableInsert(ticks, {ROWS}) }}\ngetJobReturn({submit}, true)"
    server.fill()
    assert not server.attempt(job)
    assert "the outcome is unknown" in server.story()
    server.free()
    server.run(job)
    server.stop(kill=True)
    server.start()
    assert server.column(f"{OPEN_TICKS}; size(ticks)") == [4000]


def test_an_error_tells_of_earlier_rows_that_the_disk_refuses(server: SmallServer) -> None:
    server.run(OPEN_TICKS.replace(", asynWrite=true", ""))
    server.fill()
    error = server.ask(f"ticks.append!({ROWS}); throw 'stop'").error
    assert "stop; an earlier write has failed, too: cannot write" in error and "the outcome is unknown" in error


def test_a_stop_fails_only_if_it_loses_rows(server: SmallServer) -> None:
    server.run(f"{OPEN_TICKS}; ticks.append!({ROWS})")
    server.eventually(lambda: server.column("getPersistenceMeta(ticks).sizeOnDisk"), [2000])
    server.fill()
    assert server.stop() == 0, server.story()
    server.start()
    server.run(f"{OPEN_TICKS}; ticks.append!({ROWS})")
    assert server.stop() == 3 and server.lines("the last rows of ticks are not written"), server.story()


@pytest.mark.parametrize("settings", ['{"enable": true}', ""])
def test_results_and_dead_letters_are_written_when_space_returns(server: SmallServer, settings: str) -> None:
    server.run(f"""share table([0] as isOpen) as gate
    def held(rows) {{
      for (i in 0:6000) if (size(rows) > 0 && objByName(`gate, true).isOpen[0] == 0) sleep(10); else break
      if (any(rows.id % 20 == 0)) throw "unlucky"
      return rows
    }}
    g = createStreamGraph("g").setDeadLetterTable("failed")
    out = g.source("ticks", `id`v, [INT, LONG], asyncWrite=false).map(held).keyedSink("kept", `id, asyncWrite=false)
    g.submit({settings})
    appendOrcaStreamTable("ticks", {ROWS})""")
    server.fill()
    server.run("update gate set isOpen = 1")
    server.eventually(lambda: 'weir_waiting_parts{kind="results"} 1' in server.troubles())
    assert "blocked writes" in server.column("select health from getStreamGraphMeta()")[0]
    server.free()
    server.eventually(lambda: server.column("size(orca_table.kept) join size(orca_table.failed)"), [1900, 100])
    server.await_catching_up()
    assert "blocked writes" not in server.column("select health from getStreamGraphMeta()")[0]


@needs_disk
def test_a_failed_checkpoint_is_repeated(server: SmallServer) -> None:
    server.run(SUMS % ("sums", "ticks", "totals") + "\nappendOrcaStreamTable(`ticks, table(1 2 as v))")
    server.fill()
    assert not server.attempt("takeOrcaCheckpoint(`sums)")
    assert server.column("select health from getStreamGraphMeta()") != ["ok"]
    server.free()
    server.eventually(lambda: server.ask("select health, reason from getStreamGraphMeta()").rows, [["ok", None]])


@needs_disk
def test_only_a_graph_that_waits_for_space_starts_by_itself(server: SmallServer) -> None:
    for name in ["whole", "waiting", "stopped"]:
        script = SUMS % (name, f"{name}In", f"{name}Out")
        # The next start of a graph has to write its record if its checkpoints begin then.
        later = f"g.submit({{'enable': false}}); setOrcaCheckpointConfig(`{name}, "
        server.run(script if name == "whole" else script.replace("g.submit(", later))
        server.run(f"appendOrcaStreamTable(`{name}In, table(1 2 as v))")
    assert server.stop() == 0
    server.fill()
    server.start()
    statuses = "select status from getStreamGraphMeta() order by fqn"
    assert server.column(statuses) == ["failed", "failed", "running"], server.story()
    server.run("stopStreamGraph(`stopped)")
    server.free()
    server.await_catching_up()
    assert server.column(statuses) == ["stopped", "running", "running"], server.story()
    server.run("appendOrcaStreamTable(`waitingIn, table(3 4 as v))")
    server.eventually(lambda: server.column("select max(total) from orca_table.waitingOut"), [10])
    assert len(server.lines("weir: the stream graph orca_graph.waiting")) == 2, server.story()


@needs_disk
def test_nodes_start_again_unless_a_script_has_stopped_them(tmp_path: Path) -> None:
    with SmallServer(tmp_path, has_cluster=True) as server:
        create = at_leader("haStreamTable(11, table(1:0, `id`v, [INT, LONG]), `orders, 100000, `id); 0")
        server.eventually(lambda: server.attempt(create))
        append = at_leader(f"objByName(`orders).append!({ROWS}); 0")
        server.run(f"runScriptOnNode(`NODE1, '{OPEN_TICKS}')")
        server.fill()
        server.run(f"runScriptOnNode(`NODE1, 'objByName(`ticks).append!({ROWS}); 0')")
        server.eventually(lambda: not server.attempt(append) and "weir_groups_without_leader 1" in server.troubles())
        server.eventually(lambda: len(server.lines("has stopped: cannot write")) >= 2)
        server.run("stopDataNode(`NODE3)")
        server.free()
        server.eventually(server.troubles, ["weir_stopped_nodes 1"])
        server.eventually(lambda: server.attempt(append))
        assert server.column(at_leader("size(objByName(`orders))")) == [2000]
        assert server.column(f"runScriptOnNode(`NODE1, '{OPEN_TICKS}; size(objByName(`ticks))')") == [2000]
        for node in ["NODE1", "NODE2"]:
            server.eventually(lambda node=node: len(server.lines(f"the node {node}")) in (0, 2))
        server.run("setDiskFault(`NODE1, writeErrorRate=1.0)")
        server.eventually(lambda: not server.attempt(append) and "weir_stopped_nodes 2" in server.troubles())
        assert not any("waiting_parts" in line for line in server.troubles()), server.story()


@needs_disk
def test_statements_that_free_space_work_while_writers_wait(server: SmallServer) -> None:
    server.run(f"{DAYS % (400, 400)}\n{SUMS % ('sums', 'values', 'totals')}\n{OPEN_TICKS}")
    server.run("create database s; create table s.t (ts timestamp, v int); insert into s.t values (now, 1);")
    is_over = threading.Event()

    def write() -> None:
        while not is_over.wait(0.002):
            server.ask('loadTable("dfs://d", `c).append!(table(take(0, 500) as day, rand(1.0, 500) as v, 0 as w)); 0')

    server.fill()
    server.run(f"ticks.append!({ROWS})")
    writer = threading.Thread(target=write)
    writer.start()
    try:
        for statement in [
            'dropPartition(database("dfs://d"), 0, `a)',
            'delete from loadTable("dfs://d", `a) where day = 1 and v < 0.5',
            'dropColumns!(loadTable("dfs://d", `a), `w)',
            'truncate("dfs://d", `a)',
            'dropTable(database("dfs://d"), `b)',
            "stopStreamGraph(`sums)",
            "dropStreamGraph(`sums, true)",
            "trim database s;",
            "compact database s;",
        ]:
            server.fill()
            server.run(statement)
            server.eventually(lambda: reserve_size(server) >= RESERVE_BYTES - 16384)
    finally:
        is_over.set()
        writer.join()
    server.free()
    server.eventually(lambda: reserve_size(server), RESERVE_BYTES)
    assert server.column('select count(*) from loadTable("dfs://d", `a)') == [0]


@needs_disk
@pytest.mark.optimised
def test_retention_works_on_a_full_disk(server: SmallServer) -> None:
    server.run("""rows = table(today() - 0 5 as day, 1 2 as v)
    db = database("dfs://d", VALUE, rows.day)
    db.createPartitionedTable(rows, `t, `day).append!(rows)
    setRetentionPolicy(db, 48)""")
    server.run("create database s keep 3650d; create table s.t (ts timestamp, v double);")
    for age, count in [(100, 20000), (0, 100000)]:
        server.run(
            f"rows = table(temporalAdd(now(), -{age}, `d) - til({count}) as ts, rand(1.0, {count}) as v)\n"
            "insert into s.t select * from rows;"
        )
        if age:
            server.run("flush database s;")
    assert server.stop() == 0
    server.fill()
    server.start()
    assert server.column('select v from loadTable("dfs://d", `t)') == [1], server.story()
    server.fill()
    server.run("alter database s keep 30d;")
    # The rows in memory need more room than the expired ones leave.
    assert not server.attempt("trim database s;")
    server.stop(kill=True)
    server.free()
    assert subprocess.run(server.command("verify", "disk/home"), cwd=server.directory).returncode == 0
    server.start()
    server.run("alter database s keep 3650d;")
    assert server.column("select count(*) from s.t") == [100000], server.story()


@needs_disk
def test_retention_can_be_shortened_on_a_full_disk(server: SmallServer) -> None:
    server.run("""rows = table(today() - 0 5 as day, 1 2 as v)
    database("dfs://d", VALUE, rows.day).createPartitionedTable(rows, `t, `day).append!(rows)
    createWideTable("shop", "users", "id", LONG, logHours=24)""")
    for statement in [
        'setRetentionPolicy(database("dfs://d"), 48)',
        "setChangelogHours(loadWideTable(`shop, `users), 1)",
    ]:
        server.fill()
        server.run(statement)
    assert server.column('select v from loadTable("dfs://d", `t)') == [1]


@needs_disk
def test_the_nodes_of_a_cluster_use_the_reserve_of_their_server(tmp_path: Path) -> None:
    with SmallServer(tmp_path, has_cluster=True) as server:
        series = "create database s; create table s.t (ts timestamp, v int); insert into s.t values (now, 1);"
        server.run(f"runScriptOnNode(`NODE1, '{series}')")
        server.fill()
        server.run("runScriptOnNode(`NODE1, 'trim database s;')")


def test_the_default_home_gets_a_reserve_in_the_start_script(tmp_path: Path) -> None:
    (tmp_path / "start.dos").write_text('database("dfs://d", VALUE, 1..3)\nthrow "the server ends"')
    environment = {name: value for name, value in os.environ.items() if name != "WEIR_HOME"}
    environment |= {"HOME": str(tmp_path), "XDG_DATA_HOME": str(tmp_path)}
    command = [BINARY, "serve", "--port", "0", "--rest-port", "0", "start.dos"]
    done = subprocess.run(command, cwd=tmp_path, env=environment, capture_output=True, text=True)
    assert "the server ends" in done.stderr
    assert [path.stat().st_size for path in tmp_path.rglob("reserve.lock")] == [RESERVE_BYTES]


def test_a_table_that_closes_during_an_attempt_is_reported_once(server: SmallServer) -> None:
    server.run(OPEN_TICKS)
    server.fill()
    server.run("ticks.append!(table(1..200000 as id, rand(100000000000, 200000) as v)); undef(`ticks, SHARED)")
    server.await_catching_up()
    server.stop()
    assert len(server.lines("Weir tries again")) == len(server.lines("the last rows of ticks")) == 1, server.story()


@needs_disk
def test_only_a_large_home_of_a_script_gets_a_reserve(tmp_path: Path) -> None:
    with SmallServer(tmp_path, starts=False) as server:

        def weir(*arguments: str) -> None:
            done = subprocess.run(server.command(*arguments), cwd=tmp_path, capture_output=True, text=True)
            assert done.returncode == 0, done.stderr

        series = "create database s; create table s.t (ts timestamp, v int); insert into s.t values (now, 1);"
        weir("--home", "disk/home", "-c", f"{DAYS % (400, 400)}\n{series}")
        assert reserve_size(server) is None
        weir(
            "--home",
            "disk/home",
            "-c",
            'loadTable("dfs://d", `a).append!(table(1 as day, rand(1.0, 70000) as v, 0 as w))',
        )
        assert reserve_size(server) == RESERVE_BYTES
        weir("backup", "copy", "--home", "disk/home")
        assert not list((tmp_path / "copy").glob("reserve*"))
        server.fill()
        weir("--home", "disk/home", "-c", 'dropPartition(database("dfs://d"), 1, `a)')
        assert reserve_size(server) == RESERVE_BYTES
