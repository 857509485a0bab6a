"""The sample homes of format 11 that need a server: a graph of a Raft group, and the bad messages of a Kafka job."""

import signal
import tarfile

import pytest

from kafka_cluster import Cluster as Brokers
from peers import eventually
from test_feeds import PRICED, RATES, Feed
from test_serve_cluster import SAMPLE, Cluster, cluster  # noqa: F401

# The retention keeps the rows of a sample.
GRAPH = """g = createStreamGraph("sums")
g.haSource("ticks", [`v], [LONG], 11, 100000, retentionMinutes=50000000)
    .reactiveStateEngine(<cumsum(v) as total>).haSink("totals", 11, 100000, retentionMinutes=50000000)
g.submit()"""
TOTALS = "exec total from orca_table.totals"
TABLES = PRICED.replace("`priced)", "`priced, retentionMinutes=50000000)") + RATES


def unpack(sample, home):
    with tarfile.open(sample) as archive:
        archive.extractall(home, filter="data")


def append(session, totals):
    session.run('appendOrcaStreamTable("ticks", table([2l] as v))')
    eventually(lambda: list(session.run(TOTALS)) == totals)


def write_graph(served: Cluster) -> None:
    """The graph's checkpoint is in the snapshots of the group, and its journal in the log."""
    session = served.start("--home", served.home).session(served.leader())
    session.run(GRAPH)
    append(session, [2])
    session.run('takeOrcaCheckpoint("sums")')
    served.controller.run("checkpointStreamingRaft(11)")
    append(session, [2, 4])
    served.stop(signal.SIGKILL)


def write_reservation(served: Cluster) -> None:
    """The graph stays on NODE1, and the group has its name."""
    session = served.start("--home", served.home).client("NODE1")
    session.run(GRAPH.replace("submit()", 'submit({"raftGroup": 0})'))
    append(session, [2])
    served.stop(signal.SIGKILL)


def write_feed(feed: Feed) -> None:
    feed.run(TABLES)
    feed.read("priced", "price")
    feed.send({"id": 0, "unit": "a"}, {"id": 1, "unit": "c"}, {"id": 2, "unit": "a"})
    eventually(lambda: feed.run("size(priced)") == 2 and feed.bad())
    feed.server.stop(signal.SIGKILL)


@pytest.mark.parametrize("is_stored", [pytest.param(False, marks=pytest.mark.optimised), True])
def test_a_graph_of_a_group_goes_on(cluster: Cluster, is_stored: bool) -> None:  # noqa: F811
    unpack(SAMPLE / "graph.tar.gz", cluster.home) if is_stored else write_graph(cluster)
    session = cluster.start("--home", cluster.home).session(cluster.leader())
    eventually(lambda: list(session.run("exec status from getStreamGraphMeta()")) == ["running"])
    append(session, [2, 4, 6])


@pytest.mark.parametrize("is_stored", [pytest.param(False, marks=pytest.mark.optimised), True])
def test_a_graph_of_a_node_keeps_its_name_and_moves(cluster: Cluster, is_stored: bool) -> None:  # noqa: F811
    unpack(SAMPLE / "reservation.tar.gz", cluster.home) if is_stored else write_reservation(cluster)
    cluster.start("--home", cluster.home).leader()
    eventually(lambda: list(cluster.client("NODE1").run("exec status from getStreamGraphMeta()")) == ["running"])
    with pytest.raises(RuntimeError, match="belongs to NODE1"):
        cluster.client("NODE2").run(GRAPH)
    cluster.client("NODE1").run('stopStreamGraph("sums")\n' + GRAPH)
    assert list(cluster.client("NODE1").run("exec raftGroup from getStreamGraphMeta()")) == [11]
    append(cluster.session(cluster.leader()), [2, 4])


@pytest.mark.parametrize("is_stored", [pytest.param(False, marks=pytest.mark.optimised), True])
def test_a_bad_message_can_be_sent_again(server, tmp_path, is_stored: bool) -> None:
    with Brokers() as brokers:
        brokers.create("t")
        if is_stored:
            unpack(SAMPLE.parent / "feeds/home.tar.gz", server.directory / "home")
        else:
            write_feed(Feed("kafka", server, tmp_path, brokers, None))
        feed = Feed("kafka", server, tmp_path, brokers, None)
        feed.run(TABLES + "insert into rates values (`c, 3.0)")
        feed.read("priced", "price")
        assert feed.bad() == [['{"id": 1, "unit": "c"}', "unknown unit"]]
        assert feed.resend() == {"taken": 1, "failed": 0}
        assert sorted(feed.run("exec id from priced")) == [0, 1, 2]
        server.stop()
