"""After full disks, shortages, a failing sink and restarts, every part catches up by itself, and loses no row."""

import http.server
import json
import random
import threading
from itertools import accumulate
from pathlib import Path

import pytest

from outages import MEMORY_LIMIT, SHORTAGES, SmallServer, at_leader, can_mount
from running import seeds, swarm

OPERATIONS = {"feed": 8, "queue": 3, "fill": 4, "free": 1, "checkpoint": 1, "kill": 1, "stop": 1}
FEATURES = {"sink": 2, "replicate": 3, "drop": 2, "starve": 4}
STEP_COUNT = 14
DAY_COUNT = STEP_COUNT + 1
OPEN_QUEUE = "enableTableShareAndPersistence(streamTable(1:0, `id`noise, [LONG, LONG]), `queued, asynWrite=true)"
# The results are larger than their rows, so that a nearly full disk takes the rows and refuses the results.
GRAPHS = """def notify(rows) {
  if (size(rows) == 0) return
  reply = httpClient::httpPost("http://127.0.0.1:%(port)d/", toStdJson(rows.id))
  if (reply.responseCode != 200) throw "the hook is down"
}
g = createStreamGraph("g").setDeadLetterTable("failed")
ticks = g.source(`ticks, `id`v, [LONG, LONG], asyncWrite=false)
out = ticks.sink(notify)
sums = ticks.reactiveStateEngine(<[id, cumsum(v) as total]>)
out = sums.map(rows -> select id, total, lpad(string(id), 200, "x") as text from rows)
  .keyedSink(`totals, `id, asyncWrite=%(is_queued)s, compress=false)
out = sums.sink("dfs://results/totals")
g.submit({"enable": true})
g = createStreamGraph("idle")
out = g.source(`unused, [`id], [LONG]).keyedSink(`copies, `id)
g.submit({"enable": true})"""
TABLES = f"""db = database("dfs://results", HASH, [LONG, 2], engine="TSDB")
db.createPartitionedTable(table(1:0, `id`total, [LONG, LONG]), `totals, `id, sortColumns=`id, keepDuplicates=LAST)
rows = table(til({DAY_COUNT}) as day, til({DAY_COUNT}) as v)
database("dfs://old", VALUE, til({DAY_COUNT})).createPartitionedTable(rows, `days, `day).append!(rows)
{OPEN_QUEUE}"""


class Hook(http.server.ThreadingHTTPServer):
    """A web hook that collects ids, and answers with an error while it is down."""

    def __init__(self):
        super().__init__(("127.0.0.1", 0), HookRequest)
        self.is_down = False
        self.ids: set[int] = set()
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()


class HookRequest(http.server.BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        if not (is_down := self.server.is_down):
            self.server.ids.update(json.loads(body))
        self.send_response(400 if is_down else 200)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_) -> None:
        pass


class OutageHistory:
    """The model has the acknowledged rows of each table. A write to a full disk may fail, and then changes nothing."""

    def __init__(self, chance: random.Random, server: SmallServer, hook: Hook, has_cluster: bool):
        self.chance, self.server, self.hook, self.has_cluster = chance, server, hook, has_cluster
        self.values: list[int] = []
        self.days = list(range(DAY_COUNT))
        self.idle_status = "running"
        # A kill may lose the queued rows after the first `written_count`.
        self.queued_count = self.written_count = 0
        # A write to a replicated table that fails may still be committed.
        self.replicated: set[int] = set()
        self.offered_count = 0
        server.run(TABLES)
        server.run(GRAPHS % {"port": hook.server_port, "is_queued": chance.choice(["true", "false"])})
        if has_cluster:
            create = at_leader("haStreamTable(11, table(1:0, `id`noise, [LONG, LONG]), `orders, 1000000, `id); 0")
            server.eventually(lambda: server.attempt(create))

    def count(self) -> int:
        return self.chance.choice([1, 5, 40, 400])

    def write(self, text: str) -> bool:
        """A write must succeed unless the disk is full."""
        is_taken = self.server.attempt(text)
        assert is_taken or self.server.is_full, self.server.story()
        return is_taken

    def feed(self) -> None:
        first, count, value = len(self.values), self.count(), self.chance.randint(1, 9)
        rows = f"table(long({first} + til({count})) as id, take({value}l, {count}) as v)"
        if self.write(f"appendOrcaStreamTable(`ticks, {rows})"):
            self.values += [value] * count

    def queue(self) -> None:
        count = self.count()
        if self.write(f"queued.append!(table({self.queued_count} + til({count}) as id, rand(2l << 60, {count}) as n))"):
            self.queued_count += count

    def replicate(self) -> None:
        ids = range(self.offered_count, self.offered_count + self.count())
        self.offered_count = ids.stop
        rows = f"table({ids.start} + til({len(ids)}) as id, rand(2l << 60, {len(ids)}) as noise)"
        if self.server.attempt(at_leader(f"objByName(`orders).append!({rows}); 0")):
            self.replicated.update(ids)

    def fill(self) -> None:
        self.server.fill(leaving=self.chance.choice([0, 0, 4096, 8192, 32768]))

    def starve(self) -> None:
        """A shortage begins while the graph is at work. Further rows may be refused, and are then not stored."""
        self.feed()
        with self.server.lacking(self.chance.choice(sorted(SHORTAGES))):
            for count in (self.count(), self.count()):
                rows = f"table(long({len(self.values)} + til({count})) as id, take(1l, {count}) as v)"
                error = self.server.ask(f"appendOrcaStreamTable(`ticks, {rows})").error
                self.server.script.append(f"// {count} more rows: {error}")
                self.values += [] if error else [1] * count
            self.checkpoint()

    def free(self) -> None:
        self.server.free()

    def sink(self) -> None:
        self.hook.is_down = not self.hook.is_down
        self.server.script.append(f"// the hook is {'down' if self.hook.is_down else 'up'}")

    def checkpoint(self) -> None:
        self.server.attempt("takeOrcaCheckpoint(`g)")

    def drop(self) -> None:
        """These statements must succeed on a full disk too. A limit on the size of files has no reserve."""
        if self.server.is_full and not can_mount():
            return
        self.server.run(f'dropPartition(database("dfs://old"), {self.days.pop(0)}, `days)')
        if self.chance.random() < 0.5:
            self.server.run("stopStreamGraph(`idle)")
            self.idle_status = "stopped"

    def kill(self) -> None:
        self.server.stop(kill=True)
        self.restart()

    def stop(self) -> None:
        status = self.server.stop()
        assert status == 0 or (status == 3 and self.server.is_full), self.server.story()
        if status == 0:
            self.written_count = self.queued_count
        self.restart()

    def restart(self) -> None:
        self.server.start()
        self.server.run(OPEN_QUEUE)
        ids = self.server.column("select id from queued")
        assert ids == list(range(len(ids))), self.server.story()
        assert self.written_count <= len(ids) <= self.queued_count, self.server.story()
        self.written_count = self.queued_count = len(ids)

    def finish(self) -> None:
        """Ends the trouble. Apart from the resending, it only reads."""
        server = self.server
        server.free()
        self.hook.is_down = False
        server.await_catching_up()
        self.compare()
        server.run("resendOrcaFailedRows(`g)")
        server.eventually(lambda: sorted(self.hook.ids), list(range(len(self.values))))
        server.eventually(lambda: "blocked" in server.column("select health from getStreamGraphMeta(`g)")[0], False)
        server.eventually(lambda: sum(server.column("select queueDepth from getStreamingStat().persistWorkers")), 0)
        self.written_count = self.queued_count
        self.kill()
        self.compare()

    def compare(self) -> None:
        server = self.server
        totals = [list(pair) for pair in enumerate(accumulate(self.values))]
        assert server.column("select v from orca_table.ticks") == self.values, server.story()
        server.eventually(lambda: server.ask("select id, total from orca_table.totals").rows, totals)
        server.eventually(
            lambda: server.ask('select * from loadTable("dfs://results", `totals) order by id').rows, totals
        )
        assert server.column('select day from loadTable("dfs://old", `days) order by day') == self.days, server.story()
        statuses = server.column("select status from getStreamGraphMeta() order by fqn")
        assert statuses == ["running", self.idle_status], server.story()
        if self.has_cluster:
            server.eventually(self.has_replicated_rows)

    def has_replicated_rows(self) -> bool:
        rows = self.server.ask(at_leader("select id from objByName(`orders)")).rows
        ids = [row[0] for row in rows or []]
        return rows is not None and len(ids) == len(set(ids)) and self.replicated <= set(ids)


@pytest.mark.optimised(except_every=6)
@pytest.mark.parametrize("seed", seeds(12))
def test_every_part_catches_up(seed: int, tmp_path: Path) -> None:
    chance = random.Random(f"outages {seed}")
    weights = swarm(chance, OPERATIONS | FEATURES, always=["feed", "fill", "sink"])
    has_cluster = "replicate" in weights
    with (
        Hook() as hook,
        SmallServer(tmp_path, has_cluster, f"{MEMORY_LIMIT}outboundHosts=127.0.0.1:{hook.server_port}") as server,
    ):
        try:
            history = OutageHistory(chance, server, hook, has_cluster)
            for operation in chance.choices(list(weights), list(weights.values()), k=STEP_COUNT):
                getattr(history, operation)()
            history.finish()
        finally:
            hook.shutdown()
