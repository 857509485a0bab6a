"""Random operations on large partitions, compared in their order with a list of rows.

The tables of `test_tables.py` are too small for the deltas of updates and deletes, and for skipped blocks.
"""

import os
from collections.abc import Callable
from dataclasses import dataclass, replace
from random import Random

import pytest

from process import Process

KINDS = {
    "ALL": ("TSDB", "sortColumns=`k"),
    "FIRST": ("TSDB", "sortColumns=`id, keepDuplicates=FIRST"),
    "LAST": ("TSDB", "sortColumns=`id, keepDuplicates=LAST"),
    "PKEY": ("PKEY", "primaryKey=`part`id"),
}
DEFINITIONS = """def batch(id, v) {
  lists = arrayVector(2 * (1..size(id)), stretch(id, 2 * size(id)))
  return table(id % 4 / 3 as part, id, id / 8 as k, id % 100 + v as v, symbol("s" + id % 5) as s, "n" + id % 50 as note,
    lists)
}
def totals(r) { return string(r.n[0]) + " " + nullFill(r.v[0], 0) }
def digest(r) {
  if (size(r) == 0) return "0 0"
  cells = r.id + 3 * r.k + 5 * r.v + 7 * strlen(r.s) + 11 * strlen(r.note) + rowSum(r.lists)
  return string(size(r)) + " " + sum(long(cells) * (1..size(r)))
}
"""
ID_LIMIT = 60000
OPEN = 't = loadTable("dfs://d", `t)\n'
COMPACT = "for (chunk in exec chunkId from getChunksMeta(top=0)) triggerTSDBCompaction(chunk)\n"
FIRST_SEED = int(os.environ.get("WEIR_TEST_SEED", 1))
SEEDS = range(FIRST_SEED, FIRST_SEED + int(os.environ.get("WEIR_HISTORIES", 8)))


@dataclass(frozen=True)
class Row:
    id: int
    k: int
    v: int
    s: str
    note: str

    @property
    def part(self) -> int:
        return self.id % 4 // 3


def batch(ids: range, v: int) -> tuple[str, list[Row]]:
    rows = [Row(id, id // 8, id % 100 + v, f"s{id % 5}", f"n{id % 50}") for id in ids]
    return f"batch({ids.start} + {ids.step} * (0..{len(ids) - 1}), {v})", rows


def digest(rows: list[Row]) -> str:
    cells = (3 * row.id + 3 * row.k + 5 * row.v + 7 * len(row.s) + 11 * len(row.note) for row in rows)
    return f"{len(rows)} {sum(cell * number for number, cell in enumerate(cells, 1))}"


class History:
    """Each write changes `rows`, and returns its statement. `expected` collects the values that the statements show."""

    def __init__(self, kind: str, seed: int) -> None:
        self.kind = kind
        self.chance = Random(seed)
        self.rows: list[Row] = []
        self.expected: list[str] = []
        self.copied_rows: list[Row] | None = None
        self.hot_ids = [self.chance.randrange(ID_LIMIT) for _ in range(3)]

    def pick_id(self) -> int:
        """Most writes meet the rows of earlier ones."""
        return self.chance.choice([*self.hot_ids, self.chance.randrange(ID_LIMIT)]) + self.chance.randrange(12)

    def pick_batch(self) -> tuple[str, list[Row]]:
        first, step = self.pick_id(), self.chance.choice([1, 2, 5])
        count = self.chance.choice([1, 1, 3, 20, 300, 9000])
        return batch(range(first, first + count * step, step), self.chance.randrange(1000))

    def pick_condition(self) -> tuple[str, Callable[[Row], bool]]:
        low = self.pick_id()
        high = low + self.chance.choice([2, 10, 10, 200, 1500, 7000])
        v = self.chance.randrange(100)
        conditions: list[tuple[str, Callable[[Row], bool]]] = [
            (f"id = {low}", lambda row: row.id == low),
            (f"k = {low // 8}", lambda row: row.k == low // 8),
            (f"id between {low}:{high}", lambda row: low <= row.id <= high),
            (f"id between {low}:{high}, s = `s1", lambda row: low <= row.id <= high and row.s == "s1"),
            (f"id = {low} or id = {high}", lambda row: row.id in (low, high)),
            (f"v = {v}", lambda row: row.v == v),
            (f"v < 0, id < {high}", lambda row: row.v < 0 and row.id < high),
        ]
        return self.chance.choice(conditions)

    def append(self, given: tuple[str, list[Row]] | None = None) -> str:
        text, rows = given or self.pick_batch()
        if self.kind == "ALL":
            self.rows += rows
        else:
            self.rows = [*{r.id: r for r in (rows + self.rows if self.kind == "FIRST" else self.rows + rows)}.values()]
        return f"n = t.append!({text})"

    def upsert(self) -> str:
        text, rows = self.pick_batch()
        waiting = {row.id: row for row in rows}
        self.rows = [waiting.pop(row.id, row) for row in self.rows]
        self.rows += waiting.values()
        return f"n = t.upsert!({text}, keyColNames=`id)"

    def update(self) -> str:
        settings: list[tuple[str, Callable[[Row], Row]]] = [
            ("v = -v - 1", lambda row: replace(row, v=-row.v - 1)),
            ("note = note + `x, s = `other", lambda row: replace(row, note=row.note + "x", s="other")),
            ("k = k + 1", lambda row: replace(row, k=row.k + 1)),
        ]
        (setting, change), (condition, matches) = self.chance.choice(settings), self.pick_condition()
        self.expected.append(str(sum(map(matches, self.rows))))
        self.rows = [change(row) if matches(row) else row for row in self.rows]
        return f"update t set {setting} where {condition}\nstring(matchedRowCount())"

    def delete(self) -> str:
        condition, matches = self.pick_condition()
        self.expected.append(str(sum(map(matches, self.rows))))
        self.rows = [row for row in self.rows if not matches(row)]
        return f"delete from t where {condition}\nstring(matchedRowCount())"

    def compact(self) -> str:
        return COMPACT

    def add_and_drop_column(self) -> str:
        """The dropped column shares files with the others, also in a delta."""
        condition, _ = self.pick_condition()
        between = self.chance.choice(["", COMPACT])
        update = f"update t set extra = 1 where {condition}"
        return f"n = addColumn(t, `extra, INT); {OPEN}{update}\n{between}n = dropColumns!(t, `extra); {OPEN}"

    def back_up(self) -> str:
        self.copied_rows = list(self.rows)
        return 'n = backupTable("copies", "dfs://d", `t)'

    def restore(self) -> str:
        if self.copied_rows is None:
            return self.back_up()
        self.rows = list(self.copied_rows)
        return f'n = restoreTable("copies", "dfs://d", `t); {OPEN}'

    def check(self) -> str:
        self.rows.sort(key=lambda row: (row.part, row.k if self.kind == "ALL" else row.id))
        condition, matches = self.pick_condition()
        ids = [row.id for row in self.rows]
        self.expected += [digest([*filter(matches, self.rows)]), f"{len(ids)} {min(ids)} {max(ids)}", digest(self.rows)]
        matched = [row.v for row in self.rows if matches(row)]
        self.expected += [f"{len(ids)} {sum(row.v for row in self.rows)}", f"{len(matched)} {sum(matched)}"]
        return f"""
            digest(select * from t where {condition})
            concat(long([exec count(*) from t, exec min(id) from t, exec max(id) from t]), " ")
            digest(select * from t)
            totals(select count(*) as n, sum(v) as v from t)
            totals(select count(*) as n, sum(v) as v from t where {condition})
        """


@pytest.mark.optimised(except_every=8)
@pytest.mark.parametrize("seed", SEEDS)
def test_large_partitions_survive_their_histories(seed: int) -> None:
    kind = list(KINDS)[seed % len(KINDS)]
    history, (engine, key) = History(kind, seed), KINDS[kind]
    chance = history.chance
    operations: dict[Callable[[], str], float] = {
        history.append: 2,
        history.upsert: 2,
        history.update: 3,
        history.delete: 5,
        history.compact: 1.5,
        history.add_and_drop_column: 1,
        history.back_up: 0.7,
        history.restore: 0.7,
    }
    with Process() as weir:

        def run(statement: str) -> None:
            (answer,) = weir.run(statement + history.check())
            assert answer.error is None, "\n".join([*weir.script, answer.error])
            assert [value["data"] for value in answer.values] == history.expected, "\n".join(weir.script)
            history.expected.clear()

        database = f'database("dfs://d", VALUE, 0 1, engine="{engine}")'
        creation = f"t = {database}.createPartitionedTable(batch(1..2, 0), `t, `part, {key})\n"
        run(DEFINITIONS + creation + history.append(batch(range(0, ID_LIMIT, 1 + seed // 4 % 2 * 2), 0)))
        for _ in range(3):
            for operation in chance.choices(list(operations), list(operations.values()), k=10):
                run(operation())
            if chance.random() < 0.7:
                weir.kill_during(f"do {{ {COMPACT} }} while (true)", seconds=chance.uniform(0, 0.1))
            weir.restart(kill=chance.random() < 0.5)
            run(DEFINITIONS + OPEN)
        assert "skipped-compaction" not in weir.notices()
