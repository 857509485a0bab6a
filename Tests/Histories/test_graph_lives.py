"""A default graph stores each result once, through kills, edits, backups, and tables that lose their rows."""

import random
import shutil

import pytest

from process import Process
from running import seeds

START = """if (not existsDatabase("dfs://d")) {
  made = database("dfs://d", VALUE, 0..3).createPartitionedTable(table(1:0, [`v], [LONG]), `rows, `v)
}
def checked(rows) {
  if (any(rows.v == 3)) throw "three"
  return rows
}
def feed(count, size) {
  for (i in 0:count) appendOrcaStreamTable(`ticks, table(long((i + til(size)) % iif(size == 1, 4, 3)) as v))
}
def drawn(v) { return rand(1000000, size(v)) }
def archive() { return loadTable("dfs://d", `rows) }"""
# What lies between the source and the branches.
SHAPES = ["", ".map(t -> t)", ".buffer(`between)"]


class Life:
    """Every output is a function of the rows that the source has had."""

    def __init__(self, weir: Process, chance: random.Random):
        self.weir, self.chance = weir, chance
        self.shape = chance.choice(SHAPES)
        self.queued = chance.choice(["true", "false"])
        # The rows that the source has lost, and the number of rows that the archive has lost.
        self.cleared: list[int] = []
        self.truncated_count = 0
        self.is_rebuilt = False
        self.start()

    def run(self, text: str):
        (answer,) = self.weir.run(text)
        assert not answer.error, (answer.error, self.weir.script)
        return answer.data if answer.values else None

    def start(self) -> None:
        self.run(f"""{START}
        g = createStreamGraph("g")
        ticks = g.source(`ticks, [`v], [LONG], asyncWrite={self.queued}){self.shape}
        out = ticks.sink("dfs://d/rows")
        out = ticks.sink(`copies)
        out = ticks.map(checked).sink(`good)
        out = ticks.reactiveStateEngine(<[v, drawn(v) as drawn]>)
          .reactiveStateEngine(<[v, drawn, cumsum(drawn) as total]>).sink(`totals)
        g.submit()""")

    def feed(self, count: int) -> str:
        return f"feed({count}, {self.chance.choice([1, 1, 3, 200])})"

    def two_writers(self, then: str = "") -> None:
        job = self.feed(30).replace("feed(", "submitJob(`w, `w, feed, ")
        self.run(f"job = {job}\n{self.feed(10)}\n{then}\n{self.feed(10)}\nended = getJobReturn(job, true)")

    def kill(self) -> None:
        if self.chance.random() < 0.6:
            self.weir.kill_during(self.feed(300), self.chance.random() * 0.2)
        self.weir.restart(kill=True)
        self.start()

    def exit(self) -> None:
        self.weir.restart()
        self.start()

    def edit(self) -> None:
        """Changes the shape. The rebuilt states draw other numbers than the stored ones."""
        if not self.cleared:
            self.shape = self.chance.choice([shape for shape in SHAPES if shape != self.shape])
            self.is_rebuilt = True
        self.kill()

    def restore(self) -> None:
        """Goes on with a copy that was made under load."""
        self.two_writers(then='copied = backupHome("copy")')
        self.weir.stop(kill=True)
        shutil.rmtree(self.weir.directory / "home")
        (self.weir.directory / "copy").rename(self.weir.directory / "home")
        self.weir.restart()
        self.start()

    def truncate_sink(self) -> None:
        self.truncated_count = len(self.check())
        drop = 'db = database("dfs://d"); dropTable(db, `rows); made = db.createPartitionedTable(%s, `rows, `v)'
        self.run(self.chance.choice(['truncate("dfs://d", `rows)', drop % "table(1:0, [`v], [LONG])"]))
        self.weir.restart(kill=True)
        self.start()

    def clear_source(self) -> None:
        self.cleared = self.check()
        self.run("clearTablePersistence(orca_table.ticks)")
        self.weir.restart(kill=self.chance.random() < 0.5)
        if self.chance.random() < 0.5:
            self.run(f"{START}\n{self.feed(20)}")
        self.start()

    def check(self) -> list[int]:
        rows = self.cleared + self.run("flushStreaming(); exec v from orca_table.ticks")
        script = self.weir.script
        assert sorted(self.run("exec v from archive()")) == sorted(rows[self.truncated_count :]), script
        for table in ["copies", "totals"]:
            assert self.run(f"exec v from orca_table.{table}") == rows, script
        assert self.is_rebuilt or self.run("exec all(cumsum(drawn) == total) from orca_table.totals"), script
        failed = self.run("exec count(*) from orca_table.g_failed") if 3 in rows else 0
        good = self.run("exec v from orca_table.good")
        assert (good, failed) == ([v for v in rows if v != 3], rows.count(3)), script
        return rows


@pytest.mark.parametrize("seed", seeds(8))
def test_lives(seed: int) -> None:
    chance = random.Random(f"lives {seed}")
    with Process() as weir:
        life = Life(weir, chance)
        events = [life.kill, life.kill, life.exit, life.edit, life.restore, life.two_writers]
        for _ in range(6):
            life.run(life.feed(chance.randint(1, 20)))
            chance.choice([*events, life.truncate_sink, life.clear_source])()
        life.check()
