"""No kill, outage or other writer costs a sound message of Kafka or MQTT, whatever gets its rows."""

import json
import random
import sys
from collections import Counter
from contextlib import ExitStack
from pathlib import Path

import pytest

from outages import SmallServer, at_leader
from running import seeds

sys.path.append(str(Path(__file__).parents[1] / "Python"))
from kafka_cluster import BROKERS, Cluster
from peers import HOST, Broker

OPERATIONS = {"send": 3, "read": 4, "kill": 3, "stop": 1, "outage": 2, "add": 2, "cancel": 1}
STEP_COUNT = 8
PARTITIONS = 4
COLUMNS = "`id`v`topic`part`pos, [LONG, LONG, SYMBOL, INT, LONG]"
PERSISTED = f"""if (!defined(`ticks, SHARED))
  enableTableShareAndPersistence(streamTable(1:0, {COLUMNS}), `ticks, cacheSize=1000, preCache=5)
t = objByName(`ticks)"""
DFS = f"""if (!existsDatabase("dfs://d"))
  database("dfs://d", HASH, [LONG, 3]).createPartitionedTable(table(1:0, {COLUMNS}), `ticks, `id)
t = loadTable("dfs://d", `ticks)"""
# Each opens the target `t`. The stream table keeps few of its rows in memory.
TARGETS = {
    "persisted": PERSISTED,
    "dfs": DFS,
    "graph": f"""if (size(getStreamGraphMeta()) == 0) {{
  g = createStreamGraph("g")
  out = g.source("ticks", {COLUMNS}).reactiveStateEngine(<[id, cumsum(v) as total]>).keyedSink("totals", `id)
  g.submit({{"enable": true}})
}}
t = useOrcaStreamTable("ticks", t -> t)""",
    # The jobs run on the controller, which outlasts the nodes, and name the table.
    "replicated": 't = "ticks"',
    "series": """create database if not exists p;
create table if not exists p.ticks (id timestamp, v bigint, `topic` varchar(9), part int, pos bigint);
t = seriesTable("p.ticks")""",
    "function": f"""{DFS}
def store(rows) {{ loadTable("dfs://d", `ticks).append!(select *, "" as a, 0 as b, long(now()) as c from rows) }}
t = store""",
    "engine": f"""{PERSISTED}
try {{ t = getStreamEngine(`e) }} catch (missing) {{
  t = createReactiveStateEngine(`e, <[id, v, "", 0, long(cumcount(v))]>, table(1:0, `id`v, [LONG, LONG]), t)
}}""",
}
# Only a subscriber gets the rows that have left the memory.
STREAM_ROWS = """copy = table(1:0, schema(objByName(`ticks)).colDefs.name, schema(objByName(`ticks)).colDefs.typeInt)
subscribeTable(tableName=`ticks, actionName=`all, offset=0, handler=copy, msgAsTable=true)
flushStreaming(); unsubscribeTable(tableName=`ticks, actionName=`all)
select id, v from copy"""
ROWS = {
    "persisted": STREAM_ROWS,
    "engine": STREAM_ROWS,
    "series": "select cast(id as bigint) n, v from p.ticks;",
    "function": 'select id, v from loadTable("dfs://d", `ticks)',
}
# The pause lets a kill or a rebalance meet a job in the middle of its messages.
PARSER = "def parse(m) { sleep(5); return parseJsonTable(%s, table(`id`v as name, `LONG`LONG as type)) }\n"
HOLDER = """share table(1:0, [`step], [INT]) as steps
go
def held(x) { tableInsert(steps, 1); do { sleep(5) } while (not 2 in steps.step); return x }
holder = submitJob("update", "", def() { update loadTable("dfs://d", `ticks) set v = held(v) context by id })
do { sleep(5) } while (size(steps) == 0 and isNull(getJobStatus(holder).endTime[0]))"""
FIRST_ID = 1_700_000_000_000


class History:
    """The steps that both brokers have."""

    module = ""

    def __init__(self, chance: random.Random, server: SmallServer, kind: str):
        self.chance, self.server, self.kind = chance, server, kind
        self.sent: dict[int, int] = {}
        self.bad: set[str] = set()
        self.jobs: list[str] = []

    def open(self) -> None:
        create = f"if (!defined(`ticks, SHARED)) haStreamTable(11, table(1:0, {COLUMNS}), `ticks, 1000000); 0"
        text = at_leader(create) if self.kind == "replicated" else TARGETS[self.kind]
        self.server.eventually(lambda: self.server.attempt(text))

    def payloads(self) -> list[str]:
        first = FIRST_ID + len(self.sent)
        rows = {first + n: self.chance.randrange(1000) for n in range(self.chance.randrange(5, 30))}
        payloads = [json.dumps({"id": id, "v": v}) for id, v in rows.items()]
        payloads.insert(self.chance.randrange(1, len(payloads)), f"{{bad {first}")
        self.bad.add(f"{{bad {first}")
        self.sent |= rows
        return payloads

    def rows(self) -> list[list[int]]:
        if self.kind == "replicated":
            # The group may be without a leader for a moment.
            return self.server.ask(at_leader("select id, v from objByName(`ticks)")).rows or []
        reply = self.server.ask(f"{TARGETS[self.kind]}\n{ROWS.get(self.kind, 'select id, v from t')}")
        assert not reply.error, f"{reply.error}\n{self.server.story()}"
        return reply.rows

    def is_complete(self) -> bool:
        return {id for id, _ in self.rows()} == set(self.sent)

    def read(self) -> None:
        """Waits until the jobs are at work."""
        before = len(self.rows())
        self.send()
        self.server.eventually(lambda: len(self.rows()) > before)

    def kill(self, kill: bool = True) -> None:
        self.server.stop(kill)
        self.server.start()
        self.jobs = []
        self.add()

    def stop(self) -> None:
        self.kill(False)

    def cancel(self) -> None:
        if len(self.jobs) > 1:
            self.server.run(f'kafka::cancelSubJob("{self.jobs.pop()}")')

    def fill(self) -> None:
        self.read()
        self.server.fill()
        self.send()
        self.server.run("sleep(500)")
        self.server.free()
        self.server.await_catching_up()

    def hold(self) -> None:
        """Lets another writer have the table, or leaves its group without a leader."""
        if self.kind in ("dfs", "function"):
            self.server.eventually(self.is_complete)
            self.server.run(HOLDER)
            self.send()
            self.server.run("sleep(500); tableInsert(objByName(`steps), 2)")
        elif self.kind == "replicated":
            self.server.run("stopDataNode(`NODE1`NODE2)")
            self.send()
            self.server.run("sleep(1500); startDataNode(`NODE1`NODE2)")

    def finish(self, is_exact: bool) -> None:
        self.server.eventually(self.is_complete)
        self.settle()
        listed = self.server.column(f"select message from {self.module}::getBadMessages()")
        assert set(listed) == self.bad, self.server.story()
        # The totals must also hold after one more kill, with nobody reading.
        self.server.stop(kill=True)
        self.server.start()
        self.open()
        self.server.eventually(self.is_complete)
        rows = self.rows()
        assert dict(map(tuple, rows)) == self.sent, self.server.story()
        repeated = [id for id, count in Counter(id for id, _ in rows).items() if count > 1]
        assert not (is_exact and repeated), f"{repeated}\n{self.server.story()}"
        if self.kind == "graph" and is_exact:
            total = "select max(total) from orca_table.totals"
            self.server.eventually(lambda: self.server.column(total), [sum(self.sent.values())])


class KafkaHistory(History):
    module = "kafka"

    def __init__(self, chance: random.Random, server: SmallServer, kind: str, cluster: Cluster):
        super().__init__(chance, server, kind)
        self.cluster = cluster
        self.strategy = chance.choice(["range", "cooperative-sticky"])
        self.is_table = kind not in ("function", "engine")
        self.has_columns = self.is_table and chance.random() < 0.5
        self.as_table = chance.random() < 0.7
        cluster.create("ticks", PARTITIONS)

    def add(self) -> None:
        if len(self.jobs) == 3:
            return
        self.open()
        self.jobs.append(f"j{len(self.jobs)}")
        # Only a table remembers the messages of a job that never commits.
        commits = self.chance.choice(["true", "false"]) if self.has_columns else "true"
        config = self.cluster.config("g", partition_assignment_strategy=self.strategy, enable_auto_commit=commits)
        columns = ", `topic`part`pos" if self.has_columns else ""
        arguments = f'"{self.jobs[-1]}", 0.01, {commits}, {json.dumps(self.as_table)}, 7, 40{columns}'
        self.server.run(f"""{TARGETS[self.kind]}
{PARSER % ("m.payload" if self.as_table else "m")}c = kafka::consumer({config})
kafka::subscribe(c, "ticks")
job = kafka::createSubJob(c, t, parse, {arguments})
c = NULL""")

    def send(self) -> None:
        for partition in self.chance.sample(range(PARTITIONS), 3):
            self.cluster.send("ticks", self.payloads(), partition)

    def outage(self) -> None:
        self.send()
        brokers = self.chance.sample(BROKERS, self.chance.randint(1, 3))
        self.server.script.append(f"// the brokers {brokers} stop")
        self.cluster.stop(*brokers)
        # The longer outage outlasts the session of a consumer.
        self.server.run(f"sleep({self.chance.choice([100, 3500])})")
        self.cluster.start(*brokers)
        self.cluster.lead("ticks", self.chance.randrange(PARTITIONS), self.chance.choice(BROKERS))

    def gap(self) -> None:
        """The broker deletes unread messages while the server is down, and then answers with a delay."""
        self.server.eventually(self.is_complete)
        self.server.stop(kill=True)
        end = self.cluster.offsets("ticks").stop
        ids = range(FIRST_ID - 9, FIRST_ID)
        for id in ids:
            self.cluster.send("ticks", [json.dumps({"id": id, "v": 0}).ljust(900_000)])
        missing = self.cluster.offsets("ticks").start - end
        assert missing > 0
        self.sent |= dict.fromkeys(ids[missing:], 0)
        self.cluster.delay(50)
        self.server.start()
        self.jobs = []
        self.add()
        self.server.eventually(self.is_complete)
        assert self.server.column("select missingMsgCount from kafka::getJobStat()") == [missing]
        self.cluster.delay(self.chance.choice([0, 20]))

    def settle(self) -> None:
        # Each name has bad messages of its own.
        while len(self.jobs) < 3:
            self.add()
        self.server.eventually(lambda: self.server.column("select sum(lag) from kafka::getJobStat()"), [0])


class MQTTHistory(History):
    module = "mqtt"

    def __init__(self, chance: random.Random, server: SmallServer, kind: str, broker: Broker):
        super().__init__(chance, server, kind)
        self.broker = broker
        self.parser = chance.choice(["parse", "mqtt::createJsonParser([LONG, LONG], `id`v)"])

    def add(self) -> None:
        if self.jobs:
            return
        self.open()
        self.jobs = ["j"]
        config = '{subscribeID: "j", cleanSession: false, keepAlive: 5}'
        subscribe = f'mqtt::subscribe({self.broker.place}, "t", {self.parser}, t, config={config})'
        self.server.run(f"{TARGETS[self.kind]}\n{PARSER % 'm'}{subscribe}")

    def send(self) -> None:
        self.broker.send(*self.payloads())

    def outage(self) -> None:
        self.send()
        self.broker.stop()
        self.broker.start(Broker.PERSISTENT)

    def gap(self) -> None:
        """The disk is full for half the keep-alive time, so the waiting messages cannot be kept either."""
        self.server.fill()
        self.send()
        self.server.run("sleep(3000)")
        self.server.free()

    def settle(self) -> None:
        self.server.eventually(lambda: self.server.column("select queuedPackets from mqtt::getSubscriberStat()"), [0])


@pytest.mark.optimised(except_every=5)
@pytest.mark.parametrize("seed", seeds(2 * len(TARGETS)))
def test_no_outage_costs_a_sound_message(seed: int, tmp_path: Path) -> None:
    chance = random.Random(f"brokers {seed}")
    kind, is_kafka = list(TARGETS)[(seed - 1) % len(TARGETS)], seed % 2 == 1
    with ExitStack() as stack:
        if is_kafka:
            peer = stack.enter_context(Cluster())
        else:
            peer = Broker(tmp_path).start(Broker.PERSISTENT)
            stack.callback(peer.stop)
        settings = "outboundHosts=" + (peer.brokers if is_kafka else f"{HOST}:{peer.port}")
        server = stack.enter_context(SmallServer(tmp_path, kind == "replicated", settings))
        history = (KafkaHistory if is_kafka else MQTTHistory)(chance, server, kind, peer)
        steps = ["fill", "hold", "gap", *chance.choices(list(OPERATIONS), list(OPERATIONS.values()), k=STEP_COUNT)]
        chance.shuffle(steps)
        for step in ["add", "read", *steps]:
            getattr(history, step)()
        history.finish(is_exact=is_kafka)


def test_a_job_on_a_follower_writes_through_the_leader(tmp_path: Path) -> None:
    with Cluster() as cluster, SmallServer(tmp_path, has_cluster=True, starts=False) as server:
        with (tmp_path / "cluster.cfg").open("a") as nodes:
            nodes.write(f"outboundHosts={cluster.brokers}")
        server.start()
        cluster.send("ticks", [json.dumps({"id": id, "v": 1}) for id in range(5)])
        create = at_leader(f"haStreamTable(11, table(1:0, {COLUMNS}), `ticks, 1000000); 0")
        server.eventually(lambda: server.attempt(create))
        job = f"""c = kafka::consumer({cluster.config("g")})
kafka::assign(c, "ticks", 0, 0)
parser = mqtt::createJsonParser([LONG, LONG], `id`v)
job = kafka::createSubJob(c, objByName(`ticks), parser, "j", positionColumns=`topic`part`pos); 0"""
        follower = "iif(getStreamingLeader(11) == `NODE1, `NODE2, `NODE1)"
        server.eventually(lambda: server.attempt(f"runScriptOnNode({follower}, {json.dumps(job)})"))
        offsets = at_leader("select pos from objByName(`ticks)")
        server.eventually(lambda: server.ask(offsets).rows, [[offset] for offset in range(5)])
