"""Kills, stopped brokers, rebalances and full disks change no total of a Kafka job."""

import json
import random
import sys
from collections import Counter
from pathlib import Path

import pytest

from outages import SmallServer, at_leader
from running import seeds

sys.path.append(str(Path(__file__).parents[1] / "Python"))
from kafka_cluster import BROKERS, Cluster

OPERATIONS = {"send": 5, "read": 5, "kill": 3, "stop": 1, "outage": 2, "add": 2, "cancel": 1, "fill": 1}
STEP_COUNT = 12
PARTITIONS = 4
COLUMNS = "`id`v`topic`part`pos, [LONG, LONG, SYMBOL, INT, LONG]"
# Each opens the table `t`. The stream table keeps few of its rows in memory.
TABLES = {
    "persisted": f"""if (!defined(`ticks, SHARED))
  enableTableShareAndPersistence(streamTable(1:0, {COLUMNS}), `ticks, asynWrite=true, cacheSize=1000, preCache=5)
t = objByName(`ticks)""",
    "dfs": f"""if (!existsDatabase("dfs://d"))
  database("dfs://d", HASH, [LONG, 3]).createPartitionedTable(table(1:0, {COLUMNS}), `ticks, `id)
t = loadTable("dfs://d", `ticks)""",
    "graph": f"""if (size(getStreamGraphMeta()) == 0) {{
  g = createStreamGraph("g")
  out = g.source("ticks", {COLUMNS}).reactiveStateEngine(<[id, cumsum(v) as total]>).keyedSink("totals", `id)
  g.submit({{"enable": true}})
}}
t = useOrcaStreamTable("ticks", t -> t)""",
    # The jobs run on the controller, which outlasts the nodes, and name the table.
    "replicated": 't = "ticks"',
}
# The pause lets a kill or a rebalance meet a job in the middle of its messages.
JOB = """
def parse(m) { sleep(10); return parseJsonTable(%(payload)s, table(`id`v as name, `LONG`LONG as type))%(columns)s }
c = kafka::consumer(%(config)s)
kafka::subscribe(c, "ticks")
job = kafka::createSubJob(c, t, parse, "%(name)s", 0.01, %(commits)s, %(as_table)s, 7, 40%(positions)s)"""


class KafkaHistory:
    def __init__(self, chance: random.Random, server: SmallServer, cluster: Cluster, kind: str, is_exact: bool):
        self.chance, self.server, self.cluster, self.kind, self.is_exact = chance, server, cluster, kind, is_exact
        self.strategy = chance.choice(["range", "cooperative-sticky"])
        self.sent: dict[int, int] = {}
        self.jobs: list[str] = []
        self.job_count = 0
        cluster.create("ticks", PARTITIONS)
        self.add()
        self.send()

    def open(self) -> None:
        create = f"if (!defined(`ticks, SHARED)) haStreamTable(11, table(1:0, {COLUMNS}), `ticks, 1000000); 0"
        text = at_leader(create) if self.kind == "replicated" else TABLES[self.kind]
        self.server.eventually(lambda: self.server.attempt(text))

    def add(self) -> None:
        if len(self.jobs) == 3:
            return
        self.open()
        self.job_count += 1
        self.jobs.append(f"j{self.job_count}")
        as_table = self.chance.random() < 0.7
        commits = self.chance.choice(["true", "false"]) if self.is_exact else "true"
        settings = {"partition_assignment_strategy": self.strategy, "enable_auto_commit": commits}
        job = JOB % {
            "payload": "m.payload" if as_table else "m",
            "columns": "" if self.is_exact else '.update!(`topic`part`pos, (<"">, <0>, <0l>))',
            "config": self.cluster.config("g", **settings),
            "name": self.jobs[-1],
            "commits": commits,
            "as_table": json.dumps(as_table),
            "positions": ", `topic`part`pos" if self.is_exact else "",
        }
        self.server.run(TABLES[self.kind] + job + "\nc = NULL")

    def cancel(self) -> None:
        if len(self.jobs) > 1:
            self.server.run(f'kafka::cancelSubJob("{self.jobs.pop(0)}")')

    def send(self) -> None:
        for partition in self.chance.sample(range(PARTITIONS), 3):
            rows = {len(self.sent) + n: self.chance.randrange(1000) for n in range(self.chance.randrange(5, 60))}
            payloads = [json.dumps({"id": id, "v": v}) for id, v in rows.items()]
            payloads.insert(self.chance.randrange(len(payloads)), "{bad")
            self.cluster.send("ticks", payloads, partition)
            self.sent |= rows

    def rows(self) -> list[list[int]]:
        query = "select id, v from t"
        if self.kind == "persisted":
            # Only a subscriber gets the rows that have left the memory.
            query = """copy = table(1:0, schema(t).colDefs.name, schema(t).colDefs.typeInt)
subscribeTable(tableName=`ticks, actionName=`all, offset=0, handler=copy, msgAsTable=true)
flushStreaming(); unsubscribeTable(tableName=`ticks, actionName=`all)
select id, v from copy"""
        if self.kind == "replicated":
            # The group may be without a leader for a moment.
            return self.server.ask(at_leader("select id, v from objByName(`ticks)")).rows or []
        reply = self.server.ask(f"{TABLES[self.kind]}\n{query}")
        assert not reply.error, f"{reply.error}\n{self.server.story()}"
        return reply.rows

    def read(self) -> None:
        """Waits until the jobs are at work."""
        self.send()
        count = "select sum(processedMsgCount) from kafka::getJobStat()"
        before = self.server.column(count)
        self.server.eventually(lambda: self.server.column(count) != before or self.is_complete())

    def is_complete(self) -> bool:
        return {id for id, _ in self.rows()} == set(self.sent)

    def kill(self, kill: bool = True) -> None:
        self.server.stop(kill)
        self.server.start()
        self.jobs = []
        self.add()

    def stop(self) -> None:
        self.kill(False)

    def outage(self) -> None:
        self.send()
        brokers = self.chance.sample(BROKERS, self.chance.randint(1, 3))
        self.server.script.append(f"// the brokers {brokers} stop")
        self.cluster.stop(*brokers)
        # The longer outage outlasts the session of a consumer.
        self.server.run(f"sleep({self.chance.choice([100, 3500])})")
        self.cluster.start(*brokers)
        self.cluster.lead("ticks", self.chance.randrange(PARTITIONS), self.chance.choice(BROKERS))

    def fill(self) -> None:
        self.read()
        self.server.fill()
        self.send()
        self.server.run("sleep(500)")
        self.server.free()
        self.server.await_catching_up()

    def finish(self) -> None:
        self.server.eventually(self.is_complete)
        lags = "select sum(lag) from kafka::getJobStat()"
        self.server.eventually(lambda: self.server.column(lags), [0])
        # The totals must also hold after one more kill, with nobody reading.
        self.server.stop(kill=True)
        self.server.start()
        self.open()
        self.server.eventually(self.is_complete)
        rows = self.rows()
        assert dict(map(tuple, rows)) == self.sent, self.server.story()
        repeated = [id for id, count in Counter(id for id, _ in rows).items() if count > 1]
        assert not (self.is_exact and repeated), f"{repeated}\n{self.server.story()}"
        if self.kind == "graph" and self.is_exact:
            total = "select max(total) from orca_table.totals"
            self.server.eventually(lambda: self.server.column(total), [sum(self.sent.values())])


@pytest.mark.optimised(except_every=5)
@pytest.mark.parametrize("seed", seeds(10))
def test_totals_survive_kills_outages_and_rebalances(seed: int, tmp_path: Path) -> None:
    chance = random.Random(f"kafka {seed}")
    kind = list(TABLES)[(seed - 1) % len(TABLES)]
    with Cluster() as cluster:
        settings = "outboundHosts=" + cluster.brokers
        with SmallServer(tmp_path, kind == "replicated", settings) as server:
            history = KafkaHistory(chance, server, cluster, kind, is_exact=seed % 5 != 0)
            for operation in chance.choices(list(OPERATIONS), list(OPERATIONS.values()), k=STEP_COUNT):
                getattr(history, operation)()
            history.finish()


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
