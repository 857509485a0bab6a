"""A stream graph follows the leader of a served cluster, for DolphinDB's Python client in high-availability mode."""

import re
import signal
from concurrent.futures import ThreadPoolExecutor
from itertools import accumulate

import dolphindb as ddb
import pytest

from test_serve_cluster import HOST, NODES, Cluster, cluster, eventually  # noqa: F401

DATABASE = """db = database("dfs://db", HASH, [LONG, 2])
db.createPartitionedTable(table(1:0, `id`total, [LONG, LONG]), `t, `id); 0"""
GRAPH = """def checked(rows) { if (any(rows.v < 0)) throw "negative"; return rows }
g = createStreamGraph("sums")
g.haSource("ticks", `id`v, [LONG, LONG], 11, 100000).map(checked)
    .reactiveStateEngine(<[id, cumsum(v) as total]>).haSink("totals", 11, 100000).sink("dfs://db/t")
g.submit()"""
PLACE = "exec status + ' ' + node from getStreamGraphMeta()"


def append(session: ddb.Session, row: int, value: int | None = None) -> None:
    session.run(f'appendOrcaStreamTable("ticks", table([{row}l] as id, [{value or row}l] as v))')


def await_totals(session: ddb.Session, values: list[int]) -> None:
    for table in ["orca_table.totals", 'loadTable("dfs://db", `t)']:
        eventually(lambda table=table: session.run(f"exec count(*) from {table}") >= len(values))
        assert list(session.run(f"exec total from {table} order by id")) == list(accumulate(values))


def await_graph(served: Cluster, node: str) -> None:
    eventually(lambda: served.client(node).run(PLACE) == [f"running {served.leader()}"])


def test_each_row_counts_once_while_a_client_writes_through_faults(cluster: Cluster) -> None:  # noqa: F811
    cluster.start()
    session = cluster.session(cluster.followers()[0])
    session.run(DATABASE)
    for node in NODES:
        cluster.session(node).run(GRAPH)
    faults = [
        "crashDataNode(`{0}); sleep(1500); startDataNode(`{0})",
        "try {{ transferStreamingLeader(11, `{1}) }} catch (ex) {{}}",
        "pauseDataNode(`{0}); sleep(1500); resumeDataNode(`{0})",
        "partitionNetwork([[`{0}], `{1}`{2}]); sleep(2000); healNetwork()",
        "stopDataNode(`{0}); startDataNode(`{0})",
    ]

    def disturb() -> None:
        for fault in faults:
            cluster.controller.run(fault.format(cluster.leader(), *cluster.followers()) + "; sleep(300)")

    values = []
    with ThreadPoolExecutor() as pool:
        disturbing = pool.submit(disturb)
        while not disturbing.done():
            values.append(len(values) + 1)
            append(session, len(values))
        disturbing.result()
    assert cluster.stop(signal.SIGKILL) == -signal.SIGKILL
    session = cluster.start().session()
    values.append(len(values) + 1)
    append(session, len(values))
    await_totals(session, values)
    for node in [*NODES, "wire"]:
        await_graph(cluster, node)
    assert not re.search("graph|journal|checkpoint|handler", cluster.log.read_text())


def test_members_pass_changes_on_with_the_privileges_of_the_caller(cluster: Cluster) -> None:  # noqa: F811
    (password := cluster.directory / "password").write_text("123456")
    cluster.start("--password-file", password)
    cluster.controller = ddb.Session()
    cluster.controller.connect(HOST, cluster.ports["wire"], "admin", "123456")
    cluster.controller.run('for (name in `ann`bob) createUser(name, "secret1")')

    def connect(user: str, node: str) -> ddb.Session:
        session = ddb.Session()
        assert session.connect(HOST, cluster.ports[node], user, "secret1")
        return session

    leader, (follower, other) = cluster.leader(), cluster.followers()
    graph = GRAPH.replace('.sink("dfs://db/t")', "")
    connect("ann", follower).run(graph)
    ann, bob = connect("ann", other), connect("bob", other)
    append(ann, 1)
    append(ann, 2, -2)
    eventually(lambda: "orca_table.sums_failed" in list(ann.run("getOrcaStreamTableMeta().fqn")))
    cluster.controller.run(f"crashDataNode(`{leader})")
    eventually(lambda: list(ann.run(PLACE)) in ([f"running {follower}"], [f"running {other}"]))
    assert len(bob.run("getStreamGraphMeta()")) == 0
    changes = ["stopStreamGraph", "dropStreamGraph", "resendOrcaFailedRows", "takeOrcaCheckpoint"]
    reads = ["select * from orca_table.totals", "select * from orca_table.sums_failed"]
    for node in [follower, other]:
        for script in [graph, *reads, *(f'{name}("sums")' for name in changes), 'dropOrcaStreamTable("totals")']:
            with pytest.raises(RuntimeError, match="NoPrivilege|Not granted|orca_graph.sums uses it"):
                connect("bob", node).run(script)
    assert [len(connect(user, "wire").run("getOrcaStreamTableMeta()")) for user in ["ann", "bob"]] == [3, 0]
    with pytest.raises(RuntimeError, match="Not granted"):
        connect("bob", "wire").run('haAppend("orca_table.ticks", table([9l] as id, [9l] as v))')
    ann = connect("ann", next(node for node in [follower, other] if node != cluster.leader()))
    ann.run('stopStreamGraph("sums")\n' + graph.replace("rows.v < 0", "rows.v < -9"))
    assert ann.run('resendOrcaFailedRows("sums")')["taken"] == 1
    eventually(lambda: list(ann.run("exec total from orca_table.totals")) == [1, -1])
    ann.run('dropStreamGraph("sums", true)')
    assert len(ann.run("getOrcaStreamTableMeta()")) == 0
