"""An engine of a Raft group agrees with a model while it is replaced, nodes fail, and another user wants its name."""

import json
import random

import running
from process import Answer, Process
from running import Mismatch

HISTORIES = 3
OPERATIONS = {"feed": 5, "transfer": 4, "replace": 2, "restart": 1, "cut_off": 0.5, "compact": 1}
OPERATIONS |= {"copy": 1, "intrude": 1.5}
NODES = ["NODE1", "NODE2", "NODE3"]
SETTINGS = '{streamingHAMode: "raft", streamingRaftGroups: "2:NODE1:NODE2:NODE3"}'
ACCOUNTS = 'for (user in `ann`bob) try { createUser(user, "secret1") } catch (ex) {}; mkdir("saved")'
COLUMNS = "table(1:0, `id`v, [LONG, LONG])"
TABLES = f"haStreamTable(2, {COLUMNS}, `ticks, 100000); haStreamTable(2, {COLUMNS}, `totals, 100000, `id)"
# The factor is in a function, in a variable, or in the text of the metric.
FORMULAS = [
    ("def scaled(x) { return FACTOR * x }", "scaled(cumsum(v))"),
    ("factor = FACTOR", "factor * cumsum(v)"),
    ("", "FACTOR * cumsum(v)"),
]


class GroupEngineHistory:
    """The model: each row gives the total since the last creation of the engine, times the factor of that creation."""

    def __init__(self, seed: int):
        chance = random.Random(f"features {seed}")
        self.weights = running.swarm(chance, OPERATIONS, ["feed", "transfer"])
        self.formula, self.interval = chance.choice(FORMULAS), chance.choice([1, 3, 1000])
        # A router has no `raftGroup`, so each node has its own, which holds that node's copy of the engine.
        self.has_router = chance.random() < 0.4
        self.factor, self.total = 1, 0
        self.expected: list[int] = []
        self.intruders: set[str] = set()
        self.copies: set[str] = set()
        self.process = Process()
        self.run(f"cluster = createSimCluster(3, {SETTINGS}, seed={seed}); advanceSimTime(5s)")
        for node in NODES:
            self.require(node, "admin", ACCOUNTS)
        self.require(self.leader(), "ann", TABLES)
        if "intrude" in self.weights and chance.random() < 0.5:
            self.intrude(chance)
        self.create()
        for node in self.followers() if self.has_router else []:
            self.require(node, "ann", self.engines(self.factor))

    def run(self, text: str):
        (answer,) = self.process.run(text)
        if answer.error:
            raise Mismatch("script", answer.error)
        return answer.data if answer.values else None

    def attempt(self, node: str, user: str, text: str) -> Answer:
        login = f'login("{user}", "{"123456" if user == "admin" else "secret1"}")'
        return self.process.run(f"runScriptOnNode(`{node}, {json.dumps(login + chr(10) + text)})")[0]

    def require(self, node: str, user: str, text: str):
        answer = self.attempt(node, user, text)
        if answer.error:
            raise Mismatch("script", answer.error)
        return answer.data if answer.values else None

    def leader(self) -> str:
        return self.process.run("getStreamingLeader(2)", recorded=0)[0].data

    def followers(self) -> list[str]:
        leader = self.leader()
        return [node for node in NODES if node != leader]

    def engines(self, factor: int) -> str:
        definition, metric = (text.replace("FACTOR", str(factor)) for text in self.formula)
        options = f'snapshotDir="saved", snapshotIntervalInMsgCount={self.interval}, raftGroup=2'
        engine = f"{definition}\nengine = createReactiveStateEngine(`sums, <[id, {metric}]>, ticks, totals, {options})"
        router = f"\nengine = createStreamBroadcastEngine(`router, ticks, [engine, {COLUMNS}])"
        return engine + router * self.has_router

    def create(self) -> None:
        """Another user's engine, or a copy made by hand, may make the creation fail until that engine is dropped."""
        leader = self.leader()
        error = self.attempt(leader, "ann", self.engines(self.factor)).error
        if error and "already exists" in error and leader in self.copies - self.intruders:
            self.copies.remove(leader)
            self.require(leader, "admin", "dropStreamEngine(`sums)")
            error = self.attempt(leader, "ann", self.engines(self.factor)).error
        if error:
            if not self.intruders:
                raise Mismatch("refusal", error)
            for node in sorted(self.intruders):
                self.require(node, "bob", "dropStreamEngine(`sums)")
            self.intruders.clear()
            self.require(leader, "ann", self.engines(self.factor))
        self.require(leader, "ann", "subscribeTable(tableName=`ticks, handler=engine, reconnect=true, raftGroup=2)")

    def apply(self, operation: str, chance: random.Random) -> bool:
        if getattr(self, operation)(chance) is False:
            return False
        self.finish()
        return True

    def feed(self, chance: random.Random) -> None:
        for _ in range(chance.randint(1, 3)):
            value = chance.randint(1, 9)
            self.total += value
            self.require(self.leader(), "ann", f"insert into ticks values ({len(self.expected)}, {value})")
            self.expected.append(self.factor * self.total)
        self.run("advanceSimTime(500ms)")

    def transfer(self, chance: random.Random) -> None:
        self.run(f"transferStreamingLeader(2, `{chance.choice(self.followers())}); advanceSimTime(1s)")

    def replace(self, chance: random.Random) -> None:
        drops = "dropStreamEngine(`router); " * self.has_router + "dropStreamEngine(`sums)"
        self.require(self.leader(), "ann", f"unsubscribeTable(tableName=`ticks, raftGroup=2); sleep(500); {drops}")
        self.factor, self.total = self.factor + 1, 0
        if "intrude" in self.weights and not self.has_router and chance.random() < 0.3:
            self.intrude(chance)
        if not self.has_router and chance.random() < 0.3:
            self.transfer(chance)
        self.create()

    def restart(self, chance: random.Random) -> None:
        node = chance.choice(NODES)
        self.run(f"{chance.choice(['crashDataNode', 'stopDataNode'])}(`{node}); advanceSimTime(5s)")
        self.run(f"startDataNode(`{node}); advanceSimTime(1s)")
        self.intruders.discard(node)
        self.copies.discard(node)
        self.require(node, "admin", ACCOUNTS)
        if self.has_router:
            self.require(node, "ann", self.engines(chance.choice([self.factor, self.factor - 1])))

    def cut_off(self, chance: random.Random) -> None:
        others = "".join(f"`{node}" for node in self.followers())
        self.run(f"partitionNetwork([[`{self.leader()}], {others}]); advanceSimTime(5s); healNetwork()")
        self.run("advanceSimTime(2s)")

    def compact(self, chance: random.Random) -> None:
        self.run("checkpointStreamingRaft(2); advanceSimTime(500ms)")

    def copy(self, chance: random.Random) -> bool:
        """A start script creates the engine on a follower, perhaps with an outdated formula."""
        if self.has_router:
            return False
        script = self.engines(chance.choice([self.factor, self.factor - 1]))
        node = chance.choice(self.followers())
        error = self.attempt(node, chance.choice(["ann", "admin"]), script).error
        if not error:
            self.copies.add(node)
        elif "already exists" not in error:
            raise Mismatch("copy", error)
        return True

    def intrude(self, chance: random.Random) -> None:
        node = chance.choice(NODES)
        table = f"if (not defined(`own, SHARED)) {{ share {COLUMNS} as own }}"
        self.require(node, "bob", table)
        if not self.attempt(node, "bob", "createReactiveStateEngine(`sums, <[id, v]>, own, own); 0").error:
            self.intruders.add(node)

    def finish(self) -> None:
        def ask(node: str, text: str):
            return self.process.run(f"runScriptOnNode(`{node}, {json.dumps(text)})", recorded=0)[0].data

        for node in sorted(self.intruders):
            if count := ask(node, "size(own)"):
                raise Mismatch("leak", f"the other user has got {count} rows on {node}")
        if (totals := ask(self.leader(), "exec v from totals")) != self.expected:
            raise Mismatch("results", f"got {totals}, expected {self.expected}\n{self.process.notices()}")
        if error := self.process.run("checkSimInvariants()", recorded=0)[0].error:
            raise Mismatch("invariants", error)


def test_engines_of_groups_agree_with_their_histories() -> None:
    print(running.check(GroupEngineHistory, OPERATIONS, HISTORIES))
