"""A served cluster keeps the engines and graphs of a user for that user, through restarts."""

import signal
import tarfile

import pytest

from test_serve_cluster import GROUP, NODES, SAMPLE, Cluster, cluster, eventually  # noqa: F401
from test_wire_bytes import Client, call, string

PASSWORD = "secret1"
ACCOUNTS = f'for (user in `ann`bob) createUser(user, "{PASSWORD}")'
TABLES = "for (name in `pays`totals) haStreamTable(11, table(1:0, `id`v, [INT, LONG]), name, 100000, `id)"
ENGINE = """engine = createReactiveStateEngine(`sums, <[id, cumsum(v)]>, pays, totals, snapshotDir="{}",
    snapshotIntervalInMsgCount=1, raftGroup=11)
subscribeTable(tableName=`pays, offset=0, handler=engine, reconnect=true, raftGroup=11)"""
GRAPH = """g = createStreamGraph("counts")
g.haSource("ticks", [`v], [INT], 11, 100000).reactiveStateEngine(<cumsum(v) as total>).sink("sums")
g.submit({"enable": true})
appendOrcaStreamTable("ticks", table([5] as v))"""


class Accounts:
    """A cluster with a password file, on which users run scripts."""

    def __init__(self, served: Cluster) -> None:
        self.served, self.saved = served, served.directory / "saved"
        self.saved.mkdir()
        (served.directory / "password").write_text(PASSWORD)
        served.configuration.write_text(GROUP + "raftElectionTick=120\n")

    def start(self) -> None:
        files = ["--password-file", self.served.directory / "password", "--allow-files", self.saved]
        self.served.start("--home", self.served.home, *files)
        self.served.controller = self.client("admin", "wire")

    def client(self, user: str, node: str | None = None) -> Client:
        client = self.served.client(node or self.served.leader())
        client.ask(call("login", string(user), string(PASSWORD)))
        return client

    def pay(self, number: int, totals: list[int]) -> None:
        self.client("ann").run(f"insert into pays values ({number}, 1)")
        eventually(lambda: self.client("ann").run("flushStreaming(); exec v from totals") == totals)

    def write_sample(self) -> None:
        """The engine's owner is in the snapshots of the group, and the owner of the graph's table in its log."""
        self.start()
        self.served.controller.run(ACCOUNTS)
        self.client("ann").run(TABLES)
        self.client("ann").run(ENGINE.format(self.saved))
        self.pay(1, [1])
        self.served.controller.run("checkpointStreamingRaft(11)")
        self.client("ann").run(GRAPH)
        self.served.stop(signal.SIGKILL)


@pytest.mark.parametrize("is_stored", [pytest.param(False, marks=pytest.mark.optimised), True])
def test_owners_outlive_the_process(cluster: Cluster, is_stored: bool) -> None:  # noqa: F811
    accounts = Accounts(cluster)
    if is_stored:
        with tarfile.open(SAMPLE / "owners.tar.gz") as archive:
            archive.extractall(cluster.home, filter="data")
    else:
        accounts.write_sample()
    accounts.start()
    for node in NODES:
        for script in [ENGINE.format(accounts.saved), 'select * from objByName("orca_table.ticks")']:
            with pytest.raises(RuntimeError, match="NoPrivilege"):
                accounts.client("bob", node).run(script)
        assert accounts.client("ann", node).run("exec v from orca_table.ticks") == [5]
    accounts.client("ann").run(ENGINE.format(accounts.saved))
    accounts.pay(2, [1, 2])


@pytest.mark.optimised
def test_a_graph_starts_when_its_node_has_caught_up(cluster: Cluster) -> None:  # noqa: F811
    accounts = Accounts(cluster)
    accounts.start()
    home = cluster.leader()
    client = accounts.client("admin", home)
    client.run(GRAPH)
    client.run('g = createStreamGraph("own"); g.source("rows", [`v], [INT]).sink("copies"); g.submit()')
    cluster.controller.run(f"crashDataNode(`{'`'.join(NODES)}); startDataNode(`{home})")
    status = "exec status from getStreamGraphMeta()"
    assert accounts.client("admin", home).run(status) == ["stopped", "running"]
    cluster.controller.run(f"startDataNode(`{'`'.join(NODES)})")
    eventually(lambda: accounts.client("admin", home).run(status) == ["running", "running"])
    accounts.client("admin").run('appendOrcaStreamTable("ticks", table([2] as v))')
    eventually(lambda: accounts.client("admin", home).run("exec total from orca_table.sums")[-1:] == [7])


@pytest.mark.optimised
def test_a_graph_waits_only_for_its_own_groups(cluster: Cluster) -> None:  # noqa: F811
    accounts = Accounts(cluster)
    cluster.configuration.write_text(GROUP.replace("NODE3", "NODE3,12:NODE1:NODE4:NODE5"))
    accounts.start()
    for group in [11, 12]:
        script = f"""g = createStreamGraph("g{group}")
            g.haSource("ticks{group}", [`v], [INT], {group}, 100000).sink("copies{group}"); g.submit()"""
        lead = f"""try {{
                leader = getStreamingLeader({group})
                if (leader != `NODE1) transferStreamingLeader({group}, `NODE1)
            }} catch (ex) {{ leader = "" }}
            leader"""
        eventually(lambda lead=lead: cluster.controller.run(lead) == "NODE1")
        accounts.client("admin", "NODE1").run(script)
    cluster.controller.run("crashDataNode(`NODE4`NODE5`NODE1); startDataNode(`NODE1)")
    status = "exec status from getStreamGraphMeta()"
    eventually(lambda: accounts.client("admin", "NODE1").run(status) == ["running", "stopped"])
    assert "ticks12 has a leader" in accounts.client("admin", "NODE1").run("getStreamGraphMeta().reason[1]")
    cluster.controller.run("startDataNode(`NODE4)")
    eventually(lambda: accounts.client("admin", "NODE1").run(status) == ["running", "running"])


@pytest.mark.optimised
def test_a_node_that_stops_hands_on_its_last_results(cluster: Cluster) -> None:  # noqa: F811
    accounts = Accounts(cluster)
    accounts.start()
    home = cluster.leader()
    other = next(node for node in NODES if node != home)
    accounts.client("admin", home).run("""def slow(rows) { sleep(300 * rows.size()); return rows }
        g = createStreamGraph("slow")
        g.source("ticks", [`v], [INT]).map(slow).haSink("copies", 11, 100000); g.submit()
        def feed() { for (v in 1..6) appendOrcaStreamTable("ticks", table([v] as v)) }
        submitJob("feed", "", feed)
        do { sleep(10) } while (useOrcaStreamTable("ticks", size) < 6)""")
    cluster.controller.run(f"stopDataNode(`{home})")
    eventually(lambda: accounts.client("admin", other).run("exec v from orca_table.copies") == [1, 2, 3, 4, 5, 6])
