"""`weir serve --cluster`: DolphinDB's Python client, and plain requests, against nodes that fail."""

import os
import re
import select
import shutil
import signal
import socket
import subprocess
import tarfile
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import dolphindb as ddb
import pytest

from conftest import BINARY
from test_wire_bytes import STREAMING, Client, call, publish, string
from test_wire_clients import ints, read_until

HOST = "127.0.0.1"
NODES = ["NODE1", "NODE2", "NODE3"]
GROUP = "streamingHAMode=raft\nstreamingRaftGroups=11:NODE1:NODE2:NODE3\nraftElectionTick=50\n"
# A write waits five election timeouts, and a sync on a busy machine takes seconds.
SLOW_DISK = "raftElectionTick=250\n"
TABLE = "haStreamTable(11, table(1:0, [`id], [INT]), `trades, 100000); 0"
SAMPLE = Path(__file__).parents[2] / "StoredFormats/cluster"


def eventually(condition: Callable[[], Any]) -> Any:
    end = time.monotonic() + 90
    while not (value := condition()):
        assert time.monotonic() < end
        time.sleep(0.02)
    return value


def numbered(script: str, number: int) -> bytes:
    """The request of a client that reconnects. Its repetition has the negative number."""
    body = f"script\n{script}".encode()
    return b"API2 0 %d / 32_1_4_2____client_%d\n" % (len(body), number) + body


class Cluster:
    """One `weir serve --cluster` on free ports."""

    def __init__(self, directory: Path) -> None:
        self.directory, self.home, self.log = directory, directory / "home", directory / "server.log"
        self.configuration = directory / "cluster.cfg"
        self.configuration.write_text(GROUP)
        self.process: subprocess.Popen[str] | None = None

    def command(self, *options: str | Path) -> list[str | Path]:
        return [BINARY, "serve", "--cluster", self.configuration, "--port", "0", "--rest-port", "0", *options]

    def start(self, *options: str | Path) -> "Cluster":
        environment = {**os.environ, "LD_PRELOAD": "", "WEIR_HOME": str(self.directory / "default")}
        with self.log.open("a") as errors:
            self.process = subprocess.Popen(
                self.command(*options), env=environment, text=True, stdout=subprocess.PIPE, stderr=errors
            )
        has_line = select.select([self.process.stdout], [], [], 90)[0]
        self.ready = self.process.stdout.readline() if has_line else ""
        assert self.ready.startswith("ready"), self.log.read_text()
        self.ports = {name: int(port) for name, port in re.findall(r"(\w+)=\S+:(\d+)", self.ready)}
        self.sites = [f"{HOST}:{self.ports[node]}" for node in NODES]
        self.controller = self.client("wire")
        return self

    def refusal(self, *options: str | Path) -> tuple[int, str]:
        """The exit status and the errors of a server that does not start."""
        result = subprocess.run(self.command(*options), capture_output=True, text=True, timeout=90)
        return result.returncode, result.stderr

    def stop(self, how: int = signal.SIGTERM) -> int:
        self.process.send_signal(how)
        self.process.stdout.close()
        return self.process.wait(timeout=60)

    def client(self, node: str) -> Client:
        return Client(SimpleNamespace(port=self.ports[node]))

    def address(self, node: str) -> str:
        return f"{HOST}:{self.ports[node]}:{node}"

    def leader(self, besides: str = "") -> str:
        script = "try { answer = getStreamingLeader(11) } catch(ex) { answer = '' }; answer"
        return eventually(lambda: (leader := self.controller.run(script)) != besides and leader)

    def followers(self) -> list[str]:
        leader = self.leader()
        return [node for node in NODES if node != leader]

    def session(self, node: str = "NODE1") -> ddb.Session:
        session = ddb.Session()
        options = {"highAvailability": True, "highAvailabilitySites": self.sites}
        assert session.connect(HOST, self.ports[node], "admin", "123456", **options)
        return session

    def on_leader(self, script: str) -> Any:
        """Runs a script where it is not refused. A busy machine may cause an election at any time."""
        for _ in range(20):
            try:
                return self.client(self.leader()).run(script)
            except RuntimeError as error:
                if not str(error).startswith("<NotLeader>"):
                    raise
        raise AssertionError("no node takes the script")

    def ids(self) -> list[int]:
        return self.on_leader("raftReadBarrier(11); exec id from trades")


@pytest.fixture
def cluster(tmp_path: Path) -> Iterator[Cluster]:
    cluster = Cluster(tmp_path)
    yield cluster
    if cluster.process and cluster.process.poll() is None:
        try:
            assert cluster.stop() == 0, cluster.log.read_text()
        finally:
            cluster.process.kill()
        assert "ThreadSanitizer" not in cluster.log.read_text()


def steady(cluster: Cluster, *options: str | Path) -> Cluster:
    """Starts a cluster with a table, and with an election timeout that a busy machine does not reach."""
    cluster.configuration.write_text(GROUP + "raftElectionTick=120\n")
    cluster.start(*options).on_leader(TABLE)
    return cluster


def test_ports_addresses_and_tags(cluster: Cluster) -> None:
    steady(cluster)
    assert list(cluster.ports) == ["wire", *NODES, "rest"]
    leader, (follower, other) = cluster.leader(), cluster.followers()
    client = cluster.client(follower)
    assert client.run("getNodeAlias() + ':' + string(getNodePort())") == f"{follower}:{cluster.ports[follower]}"
    assert client.run("getStreamingRaftGroups().sites") == [",".join(map(cluster.address, NODES))]
    topic = client.ask(call("getSubscriptionTopic", string("trades"), string("a")))
    assert topic == [f"{cluster.address(follower)}/trades/a", ["id"]]
    for script in ["insert into trades values (1)", TABLE.replace("trades", "other"), "dropStreamTable(`trades)"]:
        with pytest.raises(RuntimeError, match=f"^<NotLeader>{cluster.address(leader)}$"):
            client.run(script)
    with pytest.raises(RuntimeError, match=f"^<NotLeader>{cluster.address(leader)}$"):
        client.ask(publish("trades"))
    assert cluster.client(leader).ask(publish("trades")) == [["id"], list(map(cluster.address, NODES))]
    for script in ["throw '<NotLeader>a:1:b'", f"runScriptOnNode(`{other}, 'insert into trades values (1)')"]:
        with pytest.raises(RuntimeError, match=r"^[^<]*\[NotLeader\][^<]*$"):
            client.run(script)
    with pytest.raises(RuntimeError, match="cannot use another cluster"):
        cluster.controller.run("createSimCluster(1)")

    # A stopped node closes its sockets, and comes back on its port.
    idle = cluster.client(other)
    assert idle.run("share table(1 as a) as mine; 1") == 1
    cluster.controller.run(f"stopDataNode([`{other}])")
    assert idle.input.read() == b""
    with pytest.raises(ConnectionRefusedError):
        cluster.client(other)
    live = client.run("rpc(getControllerAlias(), getClusterLiveDataNodes{false})")
    assert live == [site for node, site in zip(NODES, cluster.sites, strict=True) if node != other]
    client.run("perf = rpc(getControllerAlias(), getClusterPerf); 0")
    assert client.run("perf.state") == [int(node != other) for node in NODES]
    assert client.run("perf.connectionNum")[NODES.index(follower)] == 1
    assert client.run("getClusterPerf(true).mode") == [2, 0, 0, 0]
    columns = "`name`publicName`port`maxConnections`workerNum`executorNum`memoryUsed`maxMemSize`avgLoad"
    types = client.run(f"each(c -> iif(hasNull(perf[c]), '', typestr(perf[c][0])), {columns})")
    assert types == ["STRING"] * 2 + ["INT"] * 4 + ["LONG"] + ["DOUBLE"] * 2
    cluster.controller.run(f"startDataNode([`{other}])")
    assert cluster.client(other).run("[existsStreamTable(`trades), defined(`mine, SHARED)]") == [True, False]

    # A paused node is silent.
    paused = cluster.client(other)
    cluster.controller.run(f"pauseDataNode(`{other})")
    with ThreadPoolExecutor(1) as pool:
        answer = pool.submit(paused.run, "7")
        time.sleep(0.3)
        assert not answer.done()
        cluster.controller.run(f"resumeDataNode(`{other})")
        assert answer.result() == 7


@pytest.mark.optimised
@pytest.mark.parametrize("way", ["resub", "backupSites and the threaded writer"])
def test_clients_follow_the_leader(cluster: Cluster, way: str) -> None:
    steady(cluster)
    follower = cluster.followers()[0]
    session, received = cluster.session(follower), []
    session.enableStreaming()
    options = {} if way == "resub" else {"backupSites": cluster.sites}
    address = (HOST, cluster.ports[follower])
    session.subscribe(*address, lambda row: received.append(row[0]), "trades", "a", offset=0, resub=True, **options)
    if way == "resub":

        def insert(number: int) -> None:
            # A request for each row takes minutes on a busy machine.
            if number % 10 == 0:
                session.run(f"insert into trades values ({number - 9}..{number})")
    else:
        writer = ddb.MultithreadedTableWriter(
            *address, "admin", "123456", "", "trades", enableHighAvailability=True, highAvailabilitySites=cluster.sites
        )

        def insert(number: int) -> None:
            assert not writer.insert(number).hasError(), writer.getStatus()
            # The writer only queues the row, and would be through before the fault.
            time.sleep(0.001)

    def fail(fault: str) -> None:
        leader = cluster.leader()
        others = "".join(f"`{node}" for node in NODES if node != leader)
        cluster.controller.run(fault.format(leader=f"`{leader}", others=others))
        cluster.leader(besides=leader)
        cluster.controller.run(f"healNetwork(); startDataNode(`{leader})")

    faults = ["stopDataNode({leader})", "partitionNetwork([[{leader}], {others}])", "crashDataNode({leader})"]
    with ThreadPoolExecutor(1) as pool:
        for index, fault in enumerate(faults):
            for number in range(index * 1000 + 1, index * 1000 + 1001):
                if number % 1000 == 500:
                    failing = pool.submit(fail, fault)
                insert(number)
            failing.result()
    if way != "resub":
        writer.waitForThreadCompletion()
        assert not writer.getStatus().hasError(), writer.getStatus()
    assert cluster.ids() == list(range(1, 3001))
    eventually(lambda: len(received) >= 3000)
    assert received == list(range(1, 3001))
    session.unsubscribe(*address, "trades", "a")
    cluster.controller.run("checkSimInvariants()")


def test_a_subscriber_gets_each_row_once_when_the_lead_returns(cluster: Cluster) -> None:
    steady(cluster)
    session, received = ddb.Session(), []
    session.enableStreaming()
    session.subscribe(HOST, cluster.ports["NODE1"], received.extend, "trades", "a", offset=0, resub=True)
    for number, node in enumerate(["NODE1", "NODE2", "NODE1", "NODE2", "NODE3"]):
        transfer = f"done = true; try {{ transferStreamingLeader(11, `{node}) }} catch(ex) {{ done = false }}; done"
        eventually(lambda script=transfer: cluster.controller.run(script))
        for row in [2 * number, 2 * number + 1]:
            cluster.on_leader(f"insert into trades values ({row})")
            eventually(lambda row=row: row in received)
    assert received == list(range(10))
    session.unsubscribe(HOST, cluster.ports["NODE1"], "trades", "a")


def test_any_member_with_a_majority_serves_the_java_client(cluster: Cluster) -> None:
    steady(cluster)
    follower = cluster.followers()[0]
    topic = f"{cluster.address(NODES[0])}/trades/a"
    # That client asks for the topic on the connection of its subscription, and must not get the list of members.
    ask_topic = call("getSubscriptionTopic", string("trades"), string("a"), flags=STREAMING)
    java = cluster.client(follower)
    assert java.ask(ask_topic) == [topic, ["id"]]
    assert java.ask(publish("trades")) == ["id"]
    cluster.on_leader("insert into trades values (7)")
    read_until(java, topic.encode() + b"\0\x19\1" + ints(1, 1) + b"\4\1" + ints(1, 1, 7))

    others = "".join(f"`{node}" for node in NODES if node != follower)
    cluster.controller.run(f"partitionNetwork([[`{follower}], {others}])")
    # The node closes the connection. A tag in its refusal would end the client's reconnecting.
    java.input.read()
    with pytest.raises(RuntimeError, match="^value error: No majority"):
        cluster.client(follower).ask(ask_topic)
    cluster.controller.run("healNetwork()")

    def is_served() -> bool:
        with suppress(RuntimeError):
            return cluster.client(follower).ask(ask_topic) == [topic, ["id"]]
        return False

    eventually(is_served)


def test_a_repeated_request_takes_effect_once(cluster: Cluster) -> None:
    steady(cluster)
    leader, follower = cluster.leader(), cluster.followers()[0]
    first = "tableInsert(trades, 1 2)"
    with pytest.raises(RuntimeError, match="^<NotLeader>"):
        cluster.client(follower).ask(numbered(first, 1))
    assert cluster.client(leader).ask(numbered(first, -1)) == 2
    assert cluster.client(follower).ask(numbered(first, -1)) == 2

    # The node crashes between the two writes of a request.
    second = f"tableInsert(trades, 3); if (getNodeAlias() == `{leader}) sleep(600000); tableInsert(trades, 4)"
    lost = cluster.client(leader)
    lost.socket.sendall(numbered(second, 2))
    eventually(lambda: cluster.ids() == [1, 2, 3])
    cluster.controller.run(f"crashDataNode(`{leader})")
    assert lost.input.read() == b""
    assert cluster.client(cluster.leader(besides=leader)).ask(numbered(second, -2)) == 1
    assert cluster.ids() == [1, 2, 3, 4]


def test_a_group_without_a_majority_answers(cluster: Cluster) -> None:
    cluster.start().on_leader(TABLE)
    leader = cluster.leader()
    client = cluster.client(leader)
    others = "".join(f"`{node}" for node in NODES if node != leader)
    client.run(f"crashDataNode({others})")
    own = f"<NotLeader>{cluster.address(leader)}"
    # The first write meets a node that still leads, unless the machine is slow.
    with pytest.raises(RuntimeError, match=f"^(value error: [^<]*outcome is unknown[^<]*|{own})$"):
        client.run("insert into trades values (1)")
    with pytest.raises(RuntimeError, match=f"^{own}$"):
        client.run("insert into trades values (2)")
    with pytest.raises(RuntimeError, match="has not been elected"):
        client.run("getStreamingLeader(11)")
    assert client.run("size(getClusterPerf())") == 3
    client.run(f"startDataNode({others})")
    assert cluster.ids() in ([], [1])


@pytest.mark.optimised
def test_rows_outlive_the_process(cluster: Cluster, tmp_path: Path) -> None:
    def run(*words: str | Path) -> subprocess.CompletedProcess[str]:
        return subprocess.run([BINARY, *words], capture_output=True, text=True, timeout=90)

    cluster.configuration.write_text(GROUP + SLOW_DISK)
    cluster.start("--home", cluster.home).on_leader(TABLE)
    cluster.on_leader("database('dfs://d', VALUE, 1..2).createTable(table(1 as a), `t).append!(table(7 as a)); 0")
    cluster.on_leader("insert into trades values (0..149999); checkpointStreamingRaft(11)")
    session = cluster.session()
    for number in range(150_000, 150_020):
        session.run(f"insert into trades values ({number})")
    session.close()
    assert run("backup", tmp_path / "copy", "--home", cluster.home).returncode == 0
    cluster.stop(signal.SIGKILL)

    for home in [cluster.home, tmp_path / "copy"]:
        assert run("verify", home).returncode == 0
        cluster.start("--home", home)
        for node in NODES:
            client = cluster.client(node)
            assert client.run("raftReadBarrier(11); exec max(id) from trades") == 150_019
            assert client.run("exec a from loadTable('dfs://d', `t)") == [7]
        cluster.on_leader("insert into trades values (150020)")
        # The first 50,000 rows are only on disk.
        subscriber, received = cluster.session(), []
        subscriber.enableStreaming()
        options = {"offset": 0, "resub": True, "msgAsTable": True, "batchSize": 10_000, "throttle": 0.05}
        address = (HOST, cluster.ports["NODE1"])
        subscriber.subscribe(*address, lambda rows, ids=received: ids.extend(rows.id), "trades", "a", **options)
        eventually(lambda ids=received: len(ids) > 150_020)
        assert received == list(range(150_021))
        subscriber.unsubscribe(*address, "trades", "a")
        subscriber.close()
        assert cluster.stop() == 0

    cluster.configuration.write_text(GROUP.replace("NODE3", "NODE4"))
    status, errors = cluster.refusal("--home", cluster.home)
    assert status == 3 and "streamingRaftGroups=11:NODE1:NODE2:NODE3" in errors and "another --home" in errors
    cluster.configuration.write_text(GROUP)
    snapshot = cluster.home / "cluster/NODE1/raft/11/snapshot"
    snapshot.write_bytes(b"x" * 99)
    assert "snapshot" in run("verify", cluster.home).stderr
    # Two damaged nodes leave no majority.
    for damage, name in [
        (lambda: shutil.rmtree(cluster.home / "cluster/NODE2"), "NODE2/raft/11"),
        ((cluster.home / "cluster/members.manifest").unlink, "members.manifest"),
    ]:
        damage()
        result = run("verify", cluster.home)
        assert result.returncode == 1 and name in result.stderr
        status, errors = cluster.refusal("--home", cluster.home)
        assert status == 3 and name in errors and "backup" in errors


def flip_a_bit(path: Path) -> None:
    content = bytearray(path.read_bytes())
    content[min(40, len(content) - 1)] ^= 1
    path.write_bytes(content)


@pytest.mark.optimised
def test_a_damaged_node_stays_down_until_it_is_rebuilt(cluster: Cluster) -> None:
    cluster.configuration.write_text(GROUP + SLOW_DISK)
    cluster.start("--home", cluster.home).on_leader(TABLE)
    cluster.on_leader("insert into trades values (0..149999); checkpointStreamingRaft(11)")
    cluster.on_leader("insert into trades values (150000)")
    last = 150_000
    # Each round needs the vote of the node that the round before has rebuilt.
    for node, pattern, damage in [
        ("NODE1", "raft/11/log/data0.log", flip_a_bit),
        ("NODE2", "raft/11/snapshot", flip_a_bit),
        ("NODE3", "raft", shutil.rmtree),
        ("NODE1", "persistence/raftGroup11/*/*/schema", flip_a_bit),
        ("NODE1", "persistence", shutil.rmtree),
    ]:
        assert cluster.stop() == 0
        (path,) = (cluster.home / "cluster" / node).glob(pattern)
        damage(path)
        cluster.log.write_text("")
        cluster.start("--home", cluster.home)
        assert str(path) in cluster.log.read_text() and f'rebuildDataNode("{node}")' in cluster.log.read_text()
        with pytest.raises(ConnectionRefusedError):
            cluster.client(node)
        # Rows that are only missing come from the running nodes at any start.
        if pattern != "persistence":
            with pytest.raises(RuntimeError, match="is damaged"):
                cluster.controller.run(f"startDataNode(`{node})")
        last += 1
        cluster.on_leader(f"insert into trades values ({last})")
        cluster.controller.run(f"rebuildDataNode(`{node})")
        facts = "raftReadBarrier(11); [long(exec max(id) from trades), getPersistenceMeta(trades).sizeOnDisk]"
        assert cluster.client(node).run(facts) == [last, last + 1]
    assert cluster.stop() == 0
    assert subprocess.run([BINARY, "verify", cluster.home], capture_output=True).returncode == 0


def test_damaged_tables_of_a_majority_stop_the_start(cluster: Cluster) -> None:
    cluster.configuration.write_text(GROUP + SLOW_DISK)
    cluster.start("--home", cluster.home).on_leader(TABLE)
    cluster.on_leader("insert into trades values (0..99)")
    for node in ["NODE1", "NODE2"]:
        cluster.client(node).run("raftReadBarrier(11)")
    assert cluster.stop() == 0
    for node in ["NODE1", "NODE2"]:
        (path,) = (cluster.home / "cluster" / node).glob("persistence/raftGroup11/*/*/schema")
        flip_a_bit(path)
    status, errors = cluster.refusal("--home", cluster.home)
    assert status == 3 and "no majority" in errors and "backup" in errors


def test_the_sample_home_opens_whole(cluster: Cluster) -> None:
    with tarfile.open(SAMPLE / "home.tar.gz") as archive:
        archive.extractall(cluster.home)
    cluster.configuration.write_text((SAMPLE / "cluster.cfg").read_text() + SLOW_DISK)
    cluster.start("--home", cluster.home)
    for node in NODES:
        client = cluster.client(node)
        assert client.run("raftReadBarrier(11); exec sym + string(id) from trades") == ["A1", "B2", "C3", "D4"]
        assert client.run("raftReadBarrier(12); exec qty from loadHaMvccTable(`positions)") == [10, 25]
    # One request is in the snapshot, and one in the log.
    for number in [-1, -2]:
        assert cluster.client(cluster.leader()).ask(numbered("tableInsert(trades, 9, `X)", number)) == 1
    assert cluster.ids() == [1, 2, 3, 4]


def test_accounts_hold_on_all_ports(cluster: Cluster, tmp_path: Path) -> None:
    cluster.configuration.write_text(GROUP + SLOW_DISK)
    (tmp_path / "password").write_text("correct horse\n")
    cluster.start("--password-file", tmp_path / "password", "--home", cluster.home)

    def log_in(node: str, user: str, password: str) -> Client:
        client = cluster.client(node)
        client.ask(call("login", string(user), string(password)))
        return client

    with pytest.raises(RuntimeError, match="Login is required"):
        cluster.client("NODE1").run("1")
    with pytest.raises(RuntimeError, match="incorrect"):
        log_in("NODE1", "admin", "123456")
    admin = log_in("wire", "admin", "correct horse")
    admin.run(f"runScriptOnNode(`NODE1, '{TABLE}')")
    log_in("NODE2", "admin", "correct horse").run("createUser(`ann, 'secret123')")
    admin.run("deny(`ann, TABLE_READ, `trades); deny(`ann, TABLE_WRITE, `trades); crashDataNode(`NODE3)")
    admin.run("startDataNode(`NODE3)")
    for node in ["NODE3", "wire"]:
        ann = log_in(node, "ann", "secret123")
        for script in [
            "runScriptOnNode(`NODE1, 'select * from trades')",
            "haAppend(`trades, table(1 as id))",
            "stopDataNode(`NODE1)",
            "rpc(getControllerAlias(), healNetwork)",
            "startNemesis(dict([`crash], [1.0]))",
            "removeRaftMember(11, `NODE1)",
        ]:
            with pytest.raises(RuntimeError, match="NoPrivilege"):
                ann.run(script)
        with pytest.raises(RuntimeError, match="--allow-files"):
            ann.run(f"file('{tmp_path}/password').readLines()")


def test_rights_hold_on_replicated_mvcc_tables(cluster: Cluster) -> None:
    cluster.configuration.write_text("mvccTableRaftGroups=5:NODE1:NODE2:NODE3\n" + SLOW_DISK)
    cluster.start()
    cluster.controller.ask(call("login", string("admin"), string("123456")))
    cluster.controller.run("createUser(`ann, 'secret123'); leader = getHaMvccLeader(5)")
    ann = cluster.client("wire")
    ann.ask(call("login", string("ann"), string("secret123")))
    ann.run("def onLeader(script) { return runScriptOnNode(getHaMvccLeader(5), script) }")
    ann.run("onLeader('t = haMvccTable(1:0, table(1:0, [`id], [INT]), `prices, 5); insert into t values (1); 0')")
    # The end of a share under the table's own name leaves the table under its rights.
    ann.run("onLeader('share loadHaMvccTable(`prices) as prices; 0'); onLeader('undef(`prices, SHARED); 0')")
    cluster.controller.run("grant(`ann, TABLE_READ, `prices)")
    for script in [
        "insert into t values (2)",
        "update t set id = 3",
        "delete from t",
        "setHaMvccColumnNullability(t, `id, false)",
        "dropHaMvccTable(`prices)",
    ]:
        with pytest.raises(RuntimeError, match="NoPrivilege"):
            ann.run(f"onLeader('t = loadHaMvccTable(`prices); {script}')")
    ann.run("assert onLeader('exec sum(id) from loadHaMvccTable(`prices)') == 1")
    cluster.controller.run("deny(`ann, TABLE_READ, `prices)")
    with pytest.raises(RuntimeError, match="NoPrivilege"):
        ann.run("onLeader('select * from loadHaMvccTable(`prices)')")
    ann.run("assert size(getHaMvccTableInfo(5)) == 0")


def test_a_subscription_of_the_group_keeps_its_user_and_its_offset(cluster: Cluster) -> None:
    subscribe = f"""
        def note(rows) {{
            try {{ saveText('x', '{cluster.directory}/x'); files = 'open' }} catch(ex) {{ files = 'closed' }}
            objByName(`notes).append!(select id, getCurrentSessionAndUser()[1] + ' ' + files as who from rows)
        }}
        subscribeTable(getNodeAlias(), `trades, `a, 0, note, true, reconnect=true, persistOffset=true, raftGroup=11)
        getCurrentSessionAndUser()[1]"""

    def insert(number: int) -> None:
        cluster.on_leader(f"insert into trades values ({number})")
        eventually(lambda: number in cluster.on_leader("exec id from notes"))

    cluster.configuration.write_text(GROUP + SLOW_DISK)
    cluster.start("--home", cluster.home).on_leader(TABLE)
    cluster.on_leader("haStreamTable(11, table(1:0, `id`who, [INT, STRING]), `notes, 100000); 0")
    user = cluster.on_leader(subscribe)
    insert(1)
    cluster.controller.run(f"crashDataNode(`{cluster.leader()})")
    insert(2)
    insert(3)
    cluster.stop(signal.SIGKILL)
    cluster.start("--home", cluster.home).on_leader(subscribe)
    insert(4)
    # A row whose offset was not stored before a crash comes again.
    ids = cluster.on_leader("exec id from notes")
    assert set(ids) == {1, 2, 3, 4} and 1 not in ids[ids.index(3) :]
    assert set(cluster.on_leader("exec who from notes")) == {f"{user} closed"}


def serve_with_files(cluster: Cluster) -> None:
    (cluster.directory / "saved").mkdir(exist_ok=True)
    cluster.configuration.write_text(GROUP + SLOW_DISK)
    cluster.start("--home", cluster.home, "--allow-files", cluster.directory / "saved")


def start_engine(cluster: Cluster) -> str:
    """Returns the name of the user."""
    return cluster.on_leader(f"""
        def note(rows) {{ objByName(`notes).append!(select *, getCurrentSessionAndUser()[1] as who from rows) }}
        factor = 2
        engine = createReactiveStateEngine(`sums, <[id, cumsum(id * factor)]>, trades, table(1:0, `id`v, [INT, LONG]),
            snapshotDir="{cluster.directory}/saved", snapshotIntervalInMsgCount=2, raftGroup=11,
            outputHandler=note, msgAsTable=true)
        subscribeTable(, `trades, `a, 0, engine, true, reconnect=true, raftGroup=11)
        getCurrentSessionAndUser()[1]""")


def feed_engine(cluster: Cluster, *numbers: int) -> None:
    for number in numbers:
        cluster.on_leader(f"insert into trades values ({number})")
        eventually(lambda number=number: number in cluster.on_leader("flushStreaming(); exec id from notes"))
    # The output has no key, so it shows which rows were replayed.
    totals = cluster.on_leader("flushStreaming(); exec v from notes")
    assert set(totals) == {n * (n + 1) for n in range(1, numbers[-1] + 1)} and totals.count(2) == 1


def test_an_engine_of_the_group_keeps_its_user_and_its_state(cluster: Cluster) -> None:
    serve_with_files(cluster)
    cluster.on_leader(TABLE)
    cluster.on_leader("haStreamTable(11, table(1:0, `id`v`who, [INT, LONG, STRING]), `notes, 100000); 0")
    user = start_engine(cluster)
    feed_engine(cluster, 1, 2, 3)
    cluster.controller.run(f"checkpointStreamingRaft(11); crashDataNode(`{cluster.leader()})")
    feed_engine(cluster, 4, 5)
    cluster.stop(signal.SIGKILL)
    serve_with_files(cluster)
    start_engine(cluster)
    feed_engine(cluster, 6)
    assert set(cluster.on_leader("exec who from notes")) == {user}


def test_the_sample_with_an_engine_resumes(cluster: Cluster) -> None:
    with tarfile.open(SAMPLE / "engine.tar.gz") as archive:
        archive.extractall(cluster.home, filter="data")
    serve_with_files(cluster)
    start_engine(cluster)
    feed_engine(cluster, 7)


def test_bad_input(cluster: Cluster) -> None:
    with socket.create_server((HOST, 0)) as taken:
        port = taken.getsockname()[1]
        cluster.configuration.write_text(GROUP + f"NODE1.localSite=localhost:{port}:NODE1\n")
        status, errors = cluster.refusal("--port", "off")
    assert status == 3 and f"{HOST}:{port}" in errors and "NODE1.localSite=" in errors and "--port 0" in errors
    for text, words in [
        ("", "no Raft group"),
        (GROUP.replace("NODE3", "rest"), "another name"),
        ("x", "cluster.cfg:1"),
    ]:
        cluster.configuration.write_text(text)
        status, errors = cluster.refusal()
        assert status == 2 and words in errors

    cluster.configuration.write_text(GROUP)
    cluster.start().controller.run("stopDataNode(`NODE2)")
    with socket.create_server((HOST, cluster.ports["NODE2"])), pytest.raises(RuntimeError, match="taken its port"):
        cluster.controller.run("startDataNode(`NODE2)")
    cluster.controller.run("startDataNode(`NODE2)")
    assert cluster.client("NODE2").run("getNodeAlias()") == "NODE2"


def test_a_backup_on_a_node_has_the_whole_home(cluster: Cluster, tmp_path: Path) -> None:
    (tmp_path / "files").mkdir()
    node = cluster.start("--home", cluster.home, "--allow-files", tmp_path / "files").client("NODE1")
    node.run("login('admin', '123456'); t = table(1 2 as d); 0")
    node.run("database('dfs://a', VALUE, 1 2).createPartitionedTable(t, `t, `d).tableInsert(t)")
    node.run(f"backupHome('{tmp_path}/files/copy'); 0")
    query = [BINARY, "--home", tmp_path / "files/copy", "-c", "exec count(*) from loadTable('dfs://a', `t)"]
    assert subprocess.run(query, capture_output=True, text=True).stdout == "2\n"
    assert (tmp_path / "files/copy/cluster/NODE2").is_dir()
