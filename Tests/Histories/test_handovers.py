"""Random histories of two processes on one home. Both read through handles, and they take turns at writing.

A process has the lock from its first write until it ends. A write of the other one fails meanwhile, and changes
nothing. Every read sees all earlier writes.
"""

import random

from process import Process
from running import Mismatch, check, swarm

OPERATIONS = {"append": 6, "delete": 2, "rewrite": 1, "recreate": 1, "restart": 3}
CREATE = {
    "dfs": 'n = database("dfs://d", HASH, [INT, 3]).createPartitionedTable(table(1:0, [`id], [INT]), `t, `id)',
    "series": "create database d; create table d.t (ts timestamp, id int)",
    "wide": "n = createWideTable(`d, `t, `id, LONG)",
}
DROP = {"dfs": 'dropDatabase("dfs://d")', "series": "drop database d", "wide": "dropWideTable(`d, `t)"}
OPEN = {
    "dfs": 'dfs = loadTable("dfs://d", `t)',
    "series": 'series = seriesTable("d.t")',
    "wide": "wide = loadWideTable(`d, `t)",
}
APPEND = {
    "dfs": "n = dfs.tableInsert(table([{0}] as id))",
    "series": "n = series.append!(table(timestamp([{0}]) as ts, [{0}] as id))",
    "wide": "putRow(wide, {0}, dict([`v], [1]))",
}
DELETE = {
    "dfs": "delete from dfs where id = {0}",
    "series": "delete from d.t where ts = {0}",
    "wide": "deleteRow(wide, {0})",
}
REWRITE = {
    "dfs": "addColumn(dfs, `c{0}, INT); dropColumns!(dfs, `c{0})",
    "series": "compact database d",
    "wide": "setChangelogHours(wide, {0})",
}


class FirstProcess(Process):
    """The process that creates the home. The later ones end with it."""

    def __init__(self):
        super().__init__()
        self.later: list[Process] = []

    def close(self) -> None:
        for process in self.later:
            process.close()
        super().close()


class HandoverHistory:
    def __init__(self, seed: int):
        chance = random.Random(seed)
        self.weights = swarm(chance, OPERATIONS, always=["append", "restart"])
        self.process, self.ids, self.last_id = FirstProcess(), {kind: set() for kind in CREATE}, 0
        self.run(self.process, *CREATE.values())
        self.process.stop()
        self.sides, self.writer = self.process.later, None
        for _ in range(2):
            self.sides.append(self.start())

    def start(self) -> Process:
        side = Process(options=("--home", str(self.process.directory / "home")))
        side.script = self.process.script
        self.run(side, *OPEN.values())
        return side

    def run(self, side: Process, *texts: str) -> list:
        answers = side.run(*texts)
        for answer in answers:
            if answer.error:
                raise Mismatch("error", answer.error)
        return answers

    def write(self, side: Process, *texts: str) -> bool:
        """Returns whether the process has the lock."""
        if self.writer in (None, side):
            self.writer = side
            self.run(side, *texts)
        elif "another process" not in (side.run(texts[0])[0].error or ""):
            raise Mismatch("two writers", texts[0])
        return self.writer is side

    def apply(self, operation: str, chance: random.Random) -> bool:
        index, kind = chance.randrange(2), chance.choice(list(CREATE))
        side, other, ids = self.sides[index], self.sides[1 - index], self.ids[kind]
        self.process.script.append(f"// process {index}")
        self.last_id += 1
        if operation == "restart":
            side.stop(kill=chance.random() < 0.5)
            side.close()
            self.writer = None if self.writer is side else self.writer
            self.sides[index] = self.start()
        elif operation == "append":
            for _ in range(chance.randint(1, 3)):
                self.last_id += 1
                ids |= {self.last_id} if self.write(side, APPEND[kind].format(self.last_id)) else set()
        elif operation == "delete":
            chosen = chance.choice(sorted(ids) or [0])
            ids -= {chosen} if self.write(side, DELETE[kind].format(chosen)) else set()
        elif operation == "rewrite":
            self.write(side, REWRITE[kind].format(self.last_id))
        elif self.write(side, DROP[kind], CREATE[kind], OPEN[kind]):
            ids.clear()
            # The handle of a time-series table stands for its name. The others stand for the dropped table.
            if kind != "series" and "dropped" not in (other.run(f"exec id from {kind}")[0].error or ""):
                raise Mismatch("handle", f"{kind} shows another table")
            self.run(other, OPEN[kind])
        # A process that reads after each write would never be far behind.
        if chance.random() < 0.4:
            self.finish()
        return True

    def finish(self) -> None:
        for side in self.sides:
            for kind, wanted in self.ids.items():
                found = sorted(self.run(side, f"exec id from {kind}")[0].data)
                if found != sorted(wanted):
                    raise Mismatch("rows", f"{kind}: {found} instead of {sorted(wanted)}")


def test_histories_of_two_processes():
    print(check(HandoverHistory, OPERATIONS, count=6))
