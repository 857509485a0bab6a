"""A graph that follows its Raft group counts each row once, whenever its leader fails.

Each operation runs as a job on some member. A fault meets the leader after a random number of the cluster's events, and
so at any point of a round, a checkpoint or a change. A second one may meet the next leader while that starts the graph.
"""

import json
import random
from collections import Counter

import pytest

import running
from process import Process
from running import Mismatch

HISTORIES = 3
OPERATIONS = {"feed": 6, "checkpoint": 2, "pause": 1.5, "change": 2, "resend": 1.5, "repeat": 0.5, "compact": 0.7}
OPERATIONS |= {"recreate": 0.4, "move": 1.5, "nemesis": 0.4}
FAULTS = {"crash": 4, "stop": 1, "transfer": 3, "cut_off": 2, "freeze": 2, "power": 1}
FEATURES = {"database": 1, "function": 1, "windows": 1, "parallel": 1, "variables": 1, "failures": 1, "declared": 1}
NODES = ["NODE1", "NODE2", "NODE3"]
SETTINGS = '{streamingHAMode: "raft", streamingRaftGroups: "2:NODE1:NODE2:NODE3"}'
RESULTS = "table(1:0, `id`total`stamp, [LONG, LONG, LONG])"
DATABASE = f"""db = database("dfs://db", HASH, [LONG, 2])
for (t in `sunk`called) db.createPartitionedTable({RESULTS}, t, `id)"""
# A job has no value that the client could wait for in simulated time, so it is polled.
AWAIT = """def outcome(job) {
  runSimUntil(def(): isValid(getJobStatus(job).endTime[0]), 200s)
  return getJobStatus(job).errorMsg[0]
}"""
STAYS = '{"raftGroup": 0}'
# A move and its start take some 70 events to a node, and 110 to the group.
MOVE_EVENTS = 130
UNLUCKY = 13
WINDOW = 5


class FollowingHistory:
    """The model: each row adds its value to the total of its key, and gives one result in each table."""

    def __init__(self, seed: int):
        chance = random.Random(f"features {seed}")
        self.weights = running.swarm(chance, OPERATIONS, ["feed"])
        self.faults = running.swarm(chance, FAULTS, [chance.choice(list(FAULTS))])
        self.features = set(running.swarm(chance, FEATURES, ["failures"] * ("resend" in self.weights)))
        self.factor, self.is_strict, self.sequence = 1, "failures" in self.features, 0
        self.forget_rows()
        if chance.random() < 0.5:
            self.process = Process(environment={"WEIR_INTERLEAVE": 1}, options=(f"--simulate={seed}",))
        else:
            self.process = Process()
        self.run(f"cluster = createSimCluster(3, {SETTINGS}, seed={seed}); advanceSimTime(3s)\n{AWAIT}")
        self.run("session = openHaSession(2)")
        self.on("NODE1", DATABASE)

    def forget_rows(self) -> None:
        self.values: list[int] = []
        self.totals: Counter[int] = Counter()
        self.results: list[tuple[int, int]] = []
        self.owed: list[int] = []
        self.failure_count, self.exists = 0, False

    # Scripts

    def run(self, text: str, recorded: int | None = None):
        (answer,) = self.process.run(text, recorded=recorded)
        if answer.error:
            raise Mismatch("script", f"{answer.error}\n{self.process.notices()}")
        return answer.data if answer.values else None

    def on(self, node: str, text: str, recorded: int | None = None):
        return self.run(f"runScriptOnNode(`{node}, {json.dumps(text)})", recorded)

    def leader(self) -> str:
        self.run("runSimUntil(def(): `leader in getRaftStatus(2).role)", 0)
        return self.run("last(exec node from getRaftStatus(2) where role = `leader order by term)", 0)

    def graph(self, options: str = "") -> str:
        """The random numbers and times of a result are the same in all tables, unless a replay computes others."""
        check = f'if ({UNLUCKY} in rows.v) throw "unlucky"; ' * self.is_strict
        lines = [
            f"def checked(rows) {{ {check}return rows }}",
            "def stamped(rows): select id, total, long(now()) + rand(1000000, size(rows)) as stamp from rows",
            'def keep(rows) { loadTable("dfs://db", `called).append!(rows); appendOrcaStreamTable("copies", rows) }',
            'def counted(rows) { seen = orcaObj("seen"); seen[0] += size(rows); return rows }',
            'g = createStreamGraph("sums").sharedDict("seen", [0], [0])',
            'ticks = g.haSource("ticks", `id`k`v`time, [LONG, LONG, LONG, TIMESTAMP], 2, 100000)',
            "rows = ticks.map(checked)" + ".parallelize(`k, 2)" * ("parallel" in self.features),
            f"rows = rows.reactiveStateEngine(<[id, {self.factor} * cumsum(v) as total]>, `k)",
            f'rows = rows{".sync()" * ("parallel" in self.features)}.map(stamped).haSink("totals", 2, 100000)',
        ]
        optional = {
            "database": 'rows.sink("dfs://db/sunk")',
            "function": 'createOrcaHaStreamTable("copies", `id`total`stamp, [LONG, LONG, LONG], 2, 100000)\n'
            "rows.sink(keep)",
            "windows": 'ticks.haBuffer("buffered", 2, 100000)'
            f'.timeSeriesEngine({WINDOW}, {WINDOW}, <sum(v) as v>, `time).haSink("windows", 2, 100000)',
            "variables": 'ticks.udfEngine(counted).setEngineName("counter")',
            "declared": 'g.setDeadLetterTable("sums_failed")',
        }
        lines += [text for feature, text in optional.items() if feature in self.features]
        return "\n".join([*lines, f"g.submit({options})"])

    # Faults

    def strike(self, chance: random.Random, events: int, victim: str | None = None) -> None:
        """Lets the leader, or another victim, fail after some events, and sometimes the next leader too."""
        repairs, term = [], 0
        for attempt in range(1 + (chance.random() < 0.3)):
            if attempt:
                self.run(f"runSimUntil(def(): max(getRaftStatus(2).term) > {term}, 5s)")
            term, leader = self.run("max(getRaftStatus(2).term)", 0), self.leader()
            leader = leader if attempt else victim or leader
            others = "".join(f"`{node}" for node in NODES if node != leader)
            transfer = f"transferStreamingLeader(2, ({others})[{chance.randrange(2)}])"
            fault, repair = {
                "crash": (f"crashDataNode(`{leader})", f"startDataNode(`{leader})"),
                "stop": (f"stopDataNode(`{leader})", f"startDataNode(`{leader})"),
                "transfer": (f"try {{ {transfer} }} catch (ex) {{}}", ""),
                "cut_off": (f"partitionNetwork([[`{leader}], {others}])", "healNetwork()"),
                "freeze": (f"pauseDataNode(`{leader})", f"resumeDataNode(`{leader})"),
                "power": (f"crashDataNode(`{leader}{others}); startDataNode(`{leader}{others})", ""),
            }[chance.choices(list(self.faults), list(self.faults.values()))[0]]
            self.run(f"stepSim({chance.randint(1, 120 if attempt else events)}); {fault}")
            repairs.append(repair)
        self.run(f"advanceSimTime({chance.choice([1, 500, 2500, 2500, 6000])}ms); {'; '.join(filter(None, repairs))}")

    def disturbed(self, text: str, chance: random.Random, events: int, node: str | None = None) -> str:
        """Runs a script on any member while the leader fails, and returns its error. A given node may fail instead."""
        self.run(f"job = submitOnNode(`{node or chance.choice(NODES)}, runScript, {json.dumps(text)})")
        if chance.random() < 0.85:
            self.strike(chance, events, node and chance.choice([node, None]))
        error = self.run("outcome(job)") or ""
        self.settle()
        return error

    def settle(self) -> None:
        self.run("advanceSimTime(3s); runSimUntil(def(): not `building in getStreamGraphMeta().status)", 0)

    def insist(self, text: str, chance: random.Random, events: int, status: str) -> None:
        """Repeats a change that has failed, unless it has taken effect."""
        error = self.disturbed(text, chance, events)
        if error and self.status() != status:
            self.on(chance.choice(NODES), text)
        if self.status() != status:
            raise Mismatch("status", f"{self.run('getStreamGraphMeta()', 0)} after the error `{error}`")

    def status(self) -> str:
        return " ".join(self.run("getStreamGraphMeta().status", 0))

    # Operations

    def apply(self, operation: str, chance: random.Random) -> bool:
        if not self.exists:
            self.insist(self.graph(), chance, 400, "running")
            self.exists = True
        if getattr(self, operation)(chance) is False:
            return False
        self.finish()
        return True

    def count(self, row: int) -> None:
        if self.is_strict and self.values[row] == UNLUCKY:
            self.owed.append(row)
            self.failure_count = None if self.failure_count is None else self.failure_count + 1
            return
        self.totals[row % 3] += self.values[row]
        self.results.append((row, self.factor * self.totals[row % 3]))

    def next_rows(self, chance: random.Random) -> str:
        first = len(self.values)
        for row in range(first, first + chance.randint(1, 3)):
            self.values.append(UNLUCKY if chance.random() < 0.15 else chance.randint(1, 9))
            self.count(row)
        ids, values = f"long({list(range(first, len(self.values)))})", f"long({self.values[first:]})"
        return f"table({ids} as id, {ids} % 3 as k, {values} as v, timestamp({ids}) as time)"

    def append(self, chance: random.Random) -> str:
        self.sequence += 1
        append = f'haAppend("orca_table.ticks", {self.next_rows(chance)}, session, {self.sequence})'
        return f"do {{ try {{ n = {append} }} catch (ex) {{ n = 0 }} }} while (n == 0)"

    def feed(self, chance: random.Random) -> None:
        for _ in range(chance.randint(1, 4)):
            self.run(self.append(chance))
        self.strike(chance, 90)
        self.settle()

    def checkpoint(self, chance: random.Random) -> None:
        self.run(self.append(chance))
        self.disturbed('takeOrcaCheckpoint("sums")', chance, 300)

    def pause(self, chance: random.Random) -> None:
        self.run(self.append(chance))
        self.insist('stopStreamGraph("sums")', chance, 350, "stopped")
        self.run(self.append(chance))
        self.insist('startStreamGraph("sums")', chance, 150, "running")

    def change(self, chance: random.Random) -> None:
        """Another formula rebuilds the totals from the rows that are not owed."""
        self.on(chance.choice(NODES), 'stopStreamGraph("sums")')
        self.factor += 1
        self.run(self.append(chance))
        self.insist(self.graph(), chance, 900, "running")

    def resend(self, chance: random.Random) -> bool:
        if not self.owed:
            return False
        if self.is_strict and chance.random() < 0.7:
            self.is_strict = False
            self.on(chance.choice(NODES), 'stopStreamGraph("sums")\n' + self.graph())
        for row in [] if self.is_strict else sorted(self.owed):
            self.owed.remove(row)
            self.count(row)
        # A row that fails again gets another entry at each attempt.
        self.failure_count = None if self.is_strict else self.failure_count
        if self.disturbed('resendOrcaFailedRows("sums")', chance, 500):
            self.on(chance.choice(NODES), 'resendOrcaFailedRows("sums")')
        return True

    def repeat(self, chance: random.Random) -> None:
        self.insist(self.graph(), chance, 30, "running")

    def compact(self, chance: random.Random) -> None:
        """A member that was down gets the graph with a snapshot."""
        node = chance.choice(NODES)
        self.run(f"crashDataNode(`{node}); {self.append(chance)}; advanceSimTime(1s); checkpointStreamingRaft(2)")
        self.run(f"startDataNode(`{node}); advanceSimTime(2s); transferStreamingLeader(2, `{node}, 10s)")
        self.settle()

    def recreate(self, chance: random.Random) -> None:
        drop = 'dropStreamGraph("sums", true)'
        if self.disturbed(drop, chance, 500):
            self.on(chance.choice(NODES), drop)
        self.on(self.leader(), 'for (t in `sunk`called) truncate("dfs://db", t)')
        if "function" in self.features:
            self.on(chance.choice(NODES), 'dropOrcaStreamTable("copies")')
        self.forget_rows()

    def refusal(self, node: str, text: str) -> str:
        return self.on(node, f'e = ""\ntry {{ runScript({json.dumps(text)}) }} catch (ex) {{ e = ex[1] }}\ne')

    def relocate(self, node: str, options: str, chance: random.Random) -> None:
        """Moves the graph to or from a node during a fault. Another member is the first to repeat a failed move."""
        self.on(node, 'stopStreamGraph("sums")')
        self.run(self.append(chance))
        if self.disturbed(self.graph(options), chance, MOVE_EVENTS, node):
            self.run(self.append(chance))
            error = self.refusal(chance.choice([other for other in NODES if other != node]), self.graph())
            if error and f"belongs to {node}" not in error:
                raise Mismatch("repeated move", error)
        if self.on(node, "select status, raftGroup from getStreamGraphMeta()", 0) != [("running", 0 if options else 2)]:
            self.on(node, 'stopStreamGraph("sums")\n' + self.graph(options))

    def move(self, chance: random.Random) -> bool:
        """The graph stays on one node for a while, and then follows its group again."""
        if self.is_strict or self.failure_count != 0 or "declared" in self.features:
            return False
        node = chance.choice([self.leader(), *NODES])
        self.relocate(node, STAYS, chance)
        self.run(self.append(chance))
        if chance.random() < 0.4:
            self.namesake(node, chance)
        if chance.random() < 0.3:
            # The graph then moves with the rounds of its journal.
            self.run(f"stepSim({chance.randint(1, 90)}); crashDataNode(`{node}); startDataNode(`{node})")
            self.settle()
        self.relocate(node, "", chance)
        return True

    def namesake(self, node: str, chance: random.Random) -> None:
        """While a node has the graph, no other member starts one of its name, also if that node is out of reach."""
        other, third = chance.sample([other for other in NODES if other != node], 2)
        if chance.random() < 0.5:
            self.on(node, 'stopStreamGraph("sums")')
        crash = (f"crashDataNode(`{node})", f"startDataNode(`{node})")
        cut = (f"partitionNetwork([[`{node}], `{other}`{third}])", "healNetwork()")
        fault, repair = chance.choice([("0", "0"), crash, cut])
        self.run(f"{fault}; advanceSimTime(5s)")
        error = self.refusal(other, self.graph(chance.choice(["", STAYS])))
        self.compare("namesake", error, f"orca_graph.sums belongs to {node}")
        self.run(f"{repair}; advanceSimTime(5s)")
        self.on(node, 'stopStreamGraph("sums"); startStreamGraph("sums")')
        self.run(self.append(chance))

    def nemesis(self, chance: random.Random) -> None:
        kinds = chance.sample(["crash", "powerFailure", "pause", "partition", "badNetwork", "slowDisk", "transfer"], 3)
        self.run(f"startNemesis(dict({json.dumps(kinds)}, [0.3, 0.3, 0.3]))")
        for _ in range(8):
            self.run(f"{self.append(chance)}; advanceSimTime({chance.randint(1, 900)}ms)")
        self.run("stopNemesis(); advanceSimTime(6s)")
        self.settle()

    # Checks

    def compare(self, name: str, got: object, expected: object) -> None:
        if got != expected:
            raise Mismatch(name, f"got {got}, expected {expected}\n{self.process.notices()}")

    def finish(self) -> None:
        if not self.exists:
            return
        self.run("advanceSimTime(1s)", 0)
        node = NODES[len(self.values) % 3]

        def rows(table: str) -> list[tuple]:
            return sorted(self.on(node, f"select * from {table}", 0))

        meta = self.on(node, "select status, node from getStreamGraphMeta()", 0)
        self.compare("status", meta, [("running", self.leader())])
        totals = rows("orca_table.totals")
        self.compare("results", [row[:2] for row in totals], sorted(self.results))
        if "database" in self.features:
            self.compare("database", rows('loadTable("dfs://db", `sunk)'), totals)
        if "function" in self.features:
            self.compare("function", [rows('loadTable("dfs://db", `called)'), rows("orca_table.copies")], [totals] * 2)
        if "windows" in self.features:
            sums = [sum(self.values[first : first + WINDOW]) for first in range(0, len(self.values) - WINDOW, WINDOW)]
            self.compare("windows", self.on(node, "exec v from orca_table.windows", 0), sums)
        if "variables" in self.features:
            self.compare("variables", self.on(node, 'getUdfEngineVariable("counter", "seen")[0]', 0), len(self.values))
        if self.failure_count:
            self.compare("dead letters", len(rows("orca_table.sums_failed")), self.failure_count)
        self.run("checkSimInvariants()", 0)
        # A change of the leader is no fault of the graph.
        expected = ("sums has changed", "the handler of") if "failures" in self.features else ("sums has changed",)
        notices = [line for line in self.process.notices().splitlines() if line.startswith("weir:")]
        self.compare("losses", [line for line in notices if line.endswith(" lost")], [])
        self.compare("notices", [line for line in notices if not any(word in line for word in expected)], [])


class CrashedMoves(FollowingHistory):
    """A plain graph, and a crash of the given nodes after a given number of events."""

    def __init__(self, victims: str):
        super().__init__(running.FIRST_SEED)
        self.features, self.is_strict, self.victims, self.point = set(), False, victims, 0
        self.on("NODE1", self.graph())
        self.exists = True

    def disturbed(self, text: str, chance: random.Random, events: int, node: str | None = None) -> str:
        self.run(f"victims = {self.victims}; job = submitOnNode(`{node}, runScript, {json.dumps(text)})")
        error = self.run(f"stepSim({self.point}); crashDataNode(victims); startDataNode(victims); outcome(job)")
        self.settle()
        return error or ""


@pytest.mark.optimised
@pytest.mark.parametrize("victims", ["`NODE1", "getStreamingLeader(2)", "`NODE1`NODE2`NODE3"])
def test_a_move_survives_a_crash_at_every_point(victims: str) -> None:
    history, chance = CrashedMoves(victims), random.Random(running.FIRST_SEED)
    with history.process:
        for point in range(1, MOVE_EVENTS):
            history.point = point
            for options in [STAYS, ""]:
                history.relocate("NODE1", options, chance)
            history.finish()
            # Each restart would replay an ever longer log.
            history.run("checkpointStreamingRaft(2)")


def test_following_graphs_agree_with_their_histories() -> None:
    print(running.check(FollowingHistory, OPERATIONS, HISTORIES))


def test_a_table_that_a_former_leader_creates_late_is_kept(monkeypatch) -> None:
    monkeypatch.setattr(running, "STEPS", 10)
    outcome = running.run(FollowingHistory, 2255)
    assert not isinstance(outcome, running.Failure), str(outcome)
