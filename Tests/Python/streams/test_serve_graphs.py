"""`weir serve` stores the stream graphs of its clients, and keeps them from other users."""

import subprocess
from pathlib import Path

import pytest

from damaged_home import flip, succeed, weir
from test_serve_cluster import eventually
from test_serve_jobs import connect, start

GRAPH = """
def twice(x): 2 * x
def tally(rows) {
  seen = orcaObj("seen")
  before = seen["n"]
  seen["n"] += size(rows)
  return select id, total, before + 1 + rowNo(id) as n from rows
}
step = 1
g = createStreamGraph("sums").sharedDict("seen", ["n"], [0])
out = g.source("ticks", `id`v, [INT, INT], asyncWrite=false)
  .reactiveStateEngine(<[id, cumsum(twice(v) * step) as total]>).udfEngine(tally).keyedSink("totals", `id)
g.submit({"enable": true, "interval": 10000})
"""
ACCOUNTS = 'createUser("ann", "secret1"); createUser("bo", "secret2")'


def feed(session, *ids: int) -> None:
    session.run(f'appendOrcaStreamTable("ticks", table({list(ids)} as id, {list(ids)} as v)); flushStreaming()')


def results(session) -> list[list[int]]:
    return session.run("select total, n from orca_table.totals").values.tolist()


def status(session) -> list[str]:
    return list(session.run("getStreamGraphMeta().status"))


def test_a_graph_resumes_after_kills(server):
    session, _ = start(server, "")
    session.run(GRAPH)
    feed(session, 1, 2)
    eventually(lambda: list(session.run("getOrcaCheckpointJobInfo().status")) == ["SUCCESS"])
    assert session.run('exec isValid(checkpointAge) from getStreamTopology() where kind = "graph"').all()
    feed(session, 3)
    session, _ = start(server, "")
    feed(session, 4)
    assert results(session) == [[2, 1], [6, 2], [12, 3], [20, 4]]
    # The journal has repeated the row after the checkpoint, so the subscription has got only the new one.
    assert list(session.run("getStreamingStat().subWorkers.processedMsgCount")) == [1]

    session.run('stopStreamGraph("sums")')
    feed(session, 5)
    session, _ = start(server, "")
    assert status(session) == ["stopped"]
    session.run('startStreamGraph("sums"); flushStreaming()')
    assert results(session)[-1] == [30, 5]
    assert "checkpoint]" not in server.log.read_text() and "results]" not in server.log.read_text()


def test_a_graph_belongs_to_its_owner(server):
    admin, _ = start(server, ACCOUNTS)
    connect(server, "ann", "secret1").run(GRAPH)
    for _ in range(2):
        ann, bo = connect(server, "ann", "secret1"), connect(server, "bo", "secret2")
        feed(ann, 1)
        assert results(ann) == [[2, 1]] and status(ann) == ["running"] and status(bo) == []
        for text in [
            'stopStreamGraph("sums")',
            'dropStreamGraph("sums", true)',
            "select * from orca_table.totals",
            'appendOrcaStreamTable("ticks", table([9] as id, [9] as v))',
            'dropStreamEngine("sums_engine_1")',
            'getStreamEngine("sums_engine_1")',
            'unsubscribeTable(, "orca_table.ticks", "sums_engine_1_0")',
            'g = createStreamGraph("spy"); g.sourceByName("totals").sink("copy"); g.submit()',
            GRAPH,
        ]:
            with pytest.raises(RuntimeError, match="NoPrivilege"):
                bo.run(text)
        admin.run('grant("bo", TABLE_READ, "orca_table.totals")')
        assert results(bo) == [[2, 1]]
        admin, _ = start(server, ACCOUNTS)

    admin, _ = start(server, "")
    assert status(admin) == ["failed"] and "its owner ann has no account" in server.log.read_text()
    admin.run(ACCOUNTS + '; resubmitStreamGraph("sums")')
    assert status(admin) == ["running"]


@pytest.mark.optimised
def test_a_later_account_of_the_same_name_owns_nothing(server):
    admin, _ = start(server, "", password="secret0")
    admin.run('createUser("ann", "secret1")')
    ann = connect(server, "ann", "secret1")
    ann.run(GRAPH)
    feed(ann, 1)
    admin.run('deleteUser("ann"); createUser("ann", "secret2")')
    assert status(admin) == ["error"] and admin.run("getStreamGraphMeta().reason[0]") == "its owner was deleted"
    for text in ['dropStreamEngine("sums_engine_1")', 'unsubscribeTable(, "orca_table.ticks", "sums_engine_1_0")']:
        with pytest.raises(RuntimeError, match="NoPrivilege"):
            connect(server, "ann", "secret2").run(text)
    for _ in range(2):
        for text in ["select * from orca_table.totals", 'stopStreamGraph("sums")']:
            with pytest.raises(RuntimeError, match="NoPrivilege"):
                connect(server, "ann", "secret2").run(text)
        assert results(admin) == [[2, 1]]
        admin, _ = start(server, "", password="secret0")


def test_a_damaged_graph_is_kept_and_reported(server):
    session, _ = start(server, "")
    session.run(GRAPH)
    server.stop()
    home = server.directory / "home"
    succeed("verify", home)
    flip(home / "streamGraphs/orca_graph.sums.graph")
    assert "orca_graph.sums" in weir("verify", home).stderr
    session, _ = start(server, "")
    assert status(session) == ["failed"] and "cannot be loaded, and is kept" in server.log.read_text()
    session.run('dropStreamGraph("sums")')
    assert status(session) == []


def test_the_stored_sample_resumes(server):
    (home := server.directory / "home").mkdir(exist_ok=True)
    sample = Path(__file__).parents[2] / "StoredFormats/graphs/home.tar.gz"
    subprocess.run(["tar", "-xzC", home, "-f", sample], check=True)
    session, _ = start(server, "")
    session.run('startStreamGraph("sums")')
    feed(session, 3)
    assert results(session) == [[2, 1], [6, 2], [12, 3]]


def test_a_stop_during_a_slow_batch_repeats_no_earlier_result(server):
    session, _ = start(server, "")
    session.run("""
    def slow(rows) { if (2 in rows.v) sleep(2000); return rows }
    g = createStreamGraph("sums")
    g.source("ticks", `id`v, [INT, INT]).map(slow).reactiveStateEngine(<cumsum(v) as total>).sink("totals")
    g.submit({"enable": true})
    """)
    feed(session, 1)
    session.run('appendOrcaStreamTable("ticks", table([2] as id, [2] as v)); stopStreamGraph("sums")')
    session.run('startStreamGraph("sums"); flushStreaming()')
    assert list(session.run("exec total from orca_table.totals")) == [1, 3]


@pytest.mark.parametrize("harm", [flip, Path.unlink])
def test_an_administrator_drops_a_damaged_table(server, harm):
    session, _ = start(server, ACCOUNTS)
    session.run(GRAPH)
    feed(session, 1)
    server.stop()
    home = server.directory / "home"
    for name in ["ticks", "totals"]:
        harm(home / f"streamGraphs/orca_table.{name}.table")
    session, _ = start(server, ACCOUNTS)
    if harm is flip:
        assert status(session) == ["failed"] and list(session.run("getOrcaStreamTableMeta().id")) == ["", ""]
        bo = connect(server, "bo", "secret2")
        assert len(bo.run("getOrcaStreamTableMeta()")) == 0
        with pytest.raises(RuntimeError, match="damaged"):
            bo.run('dropOrcaStreamTable("ticks")')
    session.run('dropStreamGraph("sums"); dropOrcaStreamTable("ticks"); dropStreamGraph("sums", true)')
    assert len(session.run("getOrcaStreamTableMeta()")) == 0
    session.run(GRAPH)
    feed(session, 2)
    assert results(session) == [[4, 1]]
    server.stop()
    succeed("verify", home)


def test_only_an_administrator_drops_a_table_without_its_record(server):
    start(server, ACCOUNTS)
    connect(server, "ann", "secret1").run('createOrcaStreamTable("ticks", [`v], [INT]).append!(table([1] as v))')
    server.stop()
    (server.directory / "home/streamGraphs/orca_table.ticks.table").unlink()
    admin, _ = start(server, ACCOUNTS)
    for text in ['dropStreamTable("orca_table.ticks")', 'dropOrcaStreamTable("ticks")']:
        with pytest.raises(RuntimeError, match="only administrators drop it"):
            connect(server, "ann", "secret1").run(text)
    assert not admin.run('dropStreamTable("orca_table.ticks"); existsStreamTable("orca_table.ticks")')


def test_a_function_that_does_not_return_lets_the_server_start(server):
    session, _ = start(server, "")
    session.run("""
    share table([1] as v) as ready
    def waiting(rows) { do { sleep(10) } while (not defined("ready", SHARED)); return rows }
    g = createStreamGraph("sums")
    g.source("ticks", `id`v, [INT, INT]).map(waiting).sink("totals")
    g.submit()
    """)
    session, _ = start(server, "")
    assert status(session) == ["failed"] and "have not returned in 20 seconds" in server.log.read_text()
    session.run('share table([1] as v) as ready; resubmitStreamGraph("sums")')
    assert status(session) == ["running"]
