"""A user's graphs in a served cluster count each row once, through changes of leader and restarts of nodes."""

import random
import re
import select
import subprocess
import time
from collections.abc import Callable, Iterator
from contextlib import closing
from pathlib import Path

import pytest

from process import ANSWER_SECONDS, BINARY
from running import seeds, swarm
from sessions.runners import Client

NODES = ["NODE1", "NODE2", "NODE3"]
CONFIGURATION = "streamingHAMode=raft\nstreamingRaftGroups=2:NODE1:NODE2:NODE3\nraftElectionTick=60\n"
PASSWORD = "secret1"
OPERATIONS = {"transfer": 3, "restart_node": 4, "restart_server": 1, "pause_graphs": 1, "compact": 1}
STEP_COUNT = 6
# The sources have keys, so that an append with an unknown outcome can be repeated.
GRAPHS = """g = createStreamGraph("shared")
g.haKeyedSource("ticks", `id, `id`v, [LONG, LONG], 2, 100000).reactiveStateEngine(<[id, cumsum(v) as v]>)
    .haKeyedSink("totals", `id, 2, 100000)
g.submit({"enable": true})
g = createStreamGraph("own")
g.keyedSource("rows", `id, `id`v, [LONG, LONG], asyncWrite=false).reactiveStateEngine(<[id, cumsum(v) as v]>)
    .keyedSink("sums", `id)
g.submit({"enable": true})"""
PARTS = "concat(getOrcaStreamEngineMeta(`shared).name.join(getOrcaStreamEngineMeta(`own).name), ' ')"
TOPICS = """topics = array(STRING)
for (name in `shared`own) for (row in getOrcaStreamTaskSubscriptionMeta(name))
    topics.append!(getSubscriptionTopic(row.tableName, row.actionName)[0])
concat(topics, ' ')"""


class ServedCluster:
    """`weir serve --cluster` with accounts. Each start takes other ports."""

    def __init__(self, directory: Path):
        self.directory, self.log = directory, directory / "log"
        self.script: list[str] = []
        (directory / "password").write_text(PASSWORD)
        (directory / "cluster.cfg").write_text(CONFIGURATION)
        self.start()

    def start(self) -> None:
        options = ["--home", "home", "--cluster", "cluster.cfg", "--password-file", "password"]
        with self.log.open("a") as log:
            command = [BINARY, "serve", *options, "--port", "0", "--rest-port", "off"]
            self.child = subprocess.Popen(command, cwd=self.directory, stdout=subprocess.PIPE, stderr=log, text=True)
        has_line = select.select([self.child.stdout], [], [], ANSWER_SECONDS)[0]
        ready = self.child.stdout.readline() if has_line else ""
        self.ports = {name: int(port) for name, port in re.findall(r"(\w+)=\S+:(\d+)", ready)}
        assert self.ports, self.story()

    def stop(self, kill: bool) -> None:
        self.script.append("// SIGKILL" if kill else "// SIGTERM")
        self.child.kill() if kill else self.child.terminate()
        self.child.communicate(timeout=ANSWER_SECONDS)
        assert kill or self.child.returncode == 0, self.story()

    def story(self) -> str:
        return "\n".join([*self.script, self.log.read_text()])

    def ask(self, node: str, user: str, text: str) -> tuple[str | None, str | None]:
        """Returns the result, which has to be a string, and the error."""
        try:
            with closing(Client(self.ports[node], user, PASSWORD)) as client:
                return client.run(text)
        except TimeoutError:
            raise AssertionError(f"{node} gives no answer to {text}\n{self.story()}") from None

    def run(self, node: str, user: str, text: str) -> None:
        self.script.append(f"{text} // as {user} on {node}")
        _, error = self.ask(node, user, f"{text}\n''")
        assert not error, f"{error}\n{self.story()}"

    def eventually(self, answer: Callable[[], object], is_right: Callable[[object], object]):
        end = time.monotonic() + ANSWER_SECONDS
        while not is_right(value := answer()):
            assert time.monotonic() < end, f"the last answer is {value}\n{self.story()}"
            time.sleep(0.1)
        return value

    def leader(self) -> str:
        return self.eventually(lambda: self.ask("wire", "admin", "getStreamingLeader(2)")[0], bool)

    def on_leader(self, user: str, text: str) -> str:
        """Repeats a script until a node takes it, and returns that node."""
        self.script.append(f"{text} // as {user} on the leader")

        def attempt() -> tuple[str, str | None]:
            return (node := self.leader()), self.ask(node, user, f"{text}\n''")[1]

        return self.eventually(attempt, lambda outcome: not outcome[1])[0]


@pytest.fixture
def cluster(tmp_path: Path) -> Iterator[ServedCluster]:
    served = ServedCluster(tmp_path)
    yield served
    if served.child.returncode is None:
        served.stop(kill=True)


class GraphHistory:
    """The model: both graphs give the running total of the rows, and the other user gets and changes nothing."""

    def __init__(self, cluster: ServedCluster, chance: random.Random, has_other_user: bool):
        self.cluster, self.chance, self.has_other_user = cluster, chance, has_other_user
        self.totals: list[int] = []
        self.owner = "ann" if has_other_user else "admin"
        cluster.run("wire", "admin", f'createUser("ann", "{PASSWORD}"); createUser("bob", "{PASSWORD}")')
        self.home = cluster.on_leader(self.owner, GRAPHS)

    def feed(self) -> None:
        value = self.chance.randint(1, 9)
        row = f"table([{len(self.totals)}l] as id, [{value}l] as v)"
        self.totals.append(value + (self.totals[-1] if self.totals else 0))
        self.cluster.on_leader(self.owner, f'appendOrcaStreamTable("ticks", {row})')
        self.cluster.run(self.home, self.owner, f'appendOrcaStreamTable("rows", {row})')

    def check(self) -> None:
        expected = (" ".join(map(str, self.totals)), None)
        for node, table in [(self.chance.choice(NODES), "totals"), (self.home, "sums")]:
            query = f"concat(string(exec v from orca_table.{table}), ' ') + ''"
            self.cluster.eventually(lambda n=node, q=query: self.cluster.ask(n, self.owner, q), expected.__eq__)
            if self.has_other_user:
                assert "NoPrivilege" in str(self.cluster.ask(node, "bob", query)[1]), self.cluster.story()

    def transfer(self) -> None:
        # An election that is under way may refuse it.
        self.cluster.script.append(text := f"transferStreamingLeader(2, `{self.chance.choice(NODES)})")
        self.cluster.ask("wire", "admin", f"{text}; ''")

    def restart_node(self) -> None:
        node = self.chance.choice([self.home, self.home, *NODES])
        self.cluster.run("wire", "admin", f"{self.chance.choice(['crashDataNode', 'stopDataNode'])}(`{node})")
        if node != self.home:
            self.feed()
        self.cluster.run("wire", "admin", f"startDataNode(`{node})")

    def restart_server(self) -> None:
        self.cluster.stop(kill=self.chance.random() < 0.5)
        self.cluster.start()

    def pause_graphs(self) -> None:
        """While the graphs are stopped, the other user tries to take their names and to reset their offsets."""
        engines, topics = (self.cluster.ask(self.home, self.owner, text)[0].split() for text in [PARTS, TOPICS])
        self.cluster.run(self.home, self.owner, 'stopStreamGraph("shared"); stopStreamGraph("own")')
        self.feed()
        shape = "table(1:0, [`v], [INT])"
        attempts = [f'createReactiveStateEngine("{name}", <v>, {shape}, {shape})' for name in engines]
        for text in attempts + [f'removeTopicOffset("{topic}")' for topic in topics]:
            self.cluster.script.append(f"{text} // as bob")
            self.cluster.ask(self.home, "bob", f"{text}; ''")
        self.cluster.run(self.home, self.owner, 'startStreamGraph("shared"); startStreamGraph("own")')

    def compact(self) -> None:
        self.cluster.run("wire", "admin", "checkpointStreamingRaft(2)")


@pytest.mark.optimised(except_every=8)
@pytest.mark.parametrize("seed", seeds(2))
def test_graphs_survive_in_a_served_cluster(cluster: ServedCluster, seed: int) -> None:
    chance = random.Random(f"served graphs {seed}")
    weights = swarm(chance, OPERATIONS, OPERATIONS if seed % 2 else ["restart_node"])
    history = GraphHistory(cluster, chance, has_other_user=seed % 2 == 1 or "pause_graphs" in weights)
    history.feed()
    for operation in chance.choices(list(weights), list(weights.values()), k=STEP_COUNT):
        getattr(history, operation)()
        history.feed()
        history.check()
    cluster.stop(kill=False)
    assert "ThreadSanitizer" not in cluster.log.read_text()
