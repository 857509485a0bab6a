"""A stream graph that changes, and a model of the results that its steps have without any disturbance.

Example:

    graph = ChangingGraph(random.Random(seed))
    draft, verdict = graph.draft("add map")

The graph is a tree. All rows have the columns `sym`, `id` and `v`, and each leaf is a keyed sink. A step of the model
is an object that keeps its state, wherever a change moves it.
"""

import copy
import random
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Literal

Row = tuple[str, int, int]
# Whether `submit` must accept a change, may refuse it, or needs the option that lets one step start empty.
Verdict = Literal["accepted", "either", "needs option"]
TABLES, STATEFUL = ("sink", "buffer"), ("cumsum", "cummax", "udf")
FUNCTIONS = """def passed(rows) { return select sym, id, v from rows }
def booked(mutable totals, rows) {
  values = array(LONG, 0)
  for (row in rows) {
    totals[row.sym] += row.v
    values.append!(totals[row.sym])
  }
  return table(rows.sym as sym, rows.id as id, values as v)
}"""


@dataclass(eq=False)
class Step:
    kind: str
    number: int
    factor: int = 1
    has_variable: bool = False
    is_named: bool = False
    copies: int = 1
    capacity: int = 1024
    added_columns: int = 0
    after: list["Step"] = field(default_factory=list)
    state: dict[str, int] = field(default_factory=dict)
    rows: list[Row] = field(default_factory=list)

    def take(self, row: Row) -> None:
        sym, key, value = row
        if self.kind in STATEFUL:
            before, value = self.state.get(sym, 0), value if self.kind == "udf" else value * self.factor
            value = self.state[sym] = max(before, value) if self.kind == "cummax" else before + value
        self.rows.append((sym, key, value))
        for step in self.after:
            step.take((sym, key, value))

    def walk(self) -> Iterator[tuple["Step", "Step"]]:
        """All later steps, each with the one before it."""
        for step in self.after:
            yield self, step
            yield from step.walk()

    def call(self) -> str:
        if self.kind in TABLES:
            return f"keyed{self.kind.title()}(`t{self.number}, `id)"
        factor = f"factor{self.number}" if self.has_variable else self.factor
        engine = f"reactiveStateEngine(<[id, {self.kind}(v * {factor}) as v]>, `sym, keyCapacity={self.capacity})"
        udf = 'udfEngine(booked, , ["totals"], [dict(`A`B`C`D, long(0 0 0 0))])'
        text = {"map": "map(passed)", "udf": udf}.get(self.kind, engine)
        text += f".setEngineName(`e{self.number})" if self.is_named else ""
        return text if self.copies == 1 else f"parallelize(`sym, {self.copies}).{text}.sync()"


class ChangingGraph:
    def __init__(self, chance: random.Random):
        self.chance, self.count = chance, 0
        self.source = Step("source", 0)
        # The added columns of the source that the definition declares.
        self.declared_columns = 0
        while not self.source.after or not self._is_valid():
            self.source.after = [self._branch(chance.randint(0, 3)) for _ in range(chance.randint(1, 2))]

    @property
    def sinks(self) -> list[Step]:
        return [step for _, step in self.source.walk() if step.kind == "sink"]

    def script(self, allows_loss: bool = False) -> str:
        added = range(self.declared_columns)
        names, types = "".join(f"`c{i}" for i in added), "".join(", INT" for _ in added)
        lines = [FUNCTIONS, 'g = createStreamGraph("g")']
        lines.append(f"s0 = g.source(`t0, `sym`id`v{names}, [SYMBOL, LONG, LONG{types}], asyncWrite=false)")
        for before, step in self.source.walk():
            lines += [f"factor{step.number} = {step.factor}"] * step.has_variable
            lines.append(f"s{step.number} = s{before.number}.{step.call()}")
        option = ', "allowNonRestoredState": true' if allows_loss else ""
        return "\n".join([*lines, f'g.submit({{"enable": true{option}}})'])

    def feed(self, count: int) -> str:
        first = len(self.source.rows)
        rows = [(self.chance.choice("ABCD"), first + i, self.chance.randint(1, 9)) for i in range(count)]
        for row in rows:
            self.source.take(row)
        syms, keys, values = (list(column) for column in zip(*rows, strict=True))
        added = "".join(f", take(7, {count}) as c{i}" for i in range(self.source.added_columns))
        quoted = ", ".join(f'"{sym}"' for sym in syms)
        return f"appendOrcaStreamTable(`t0, table([{quoted}] as sym, {keys} as id, {values} as v{added}))"

    def add_column(self) -> str:
        table = self.chance.choice([self.source, self.chance.choice(self.sinks)])
        table.added_columns += 1
        return f"useOrcaStreamTable(`t{table.number}, addColumn, `c{table.added_columns - 1}, INT)"

    def draft(self, change: str) -> tuple["ChangingGraph", Verdict] | None:
        """A changed copy, whose new or changed steps are empty; None if the change is not possible."""
        draft = copy.copy(self)
        draft.source = copy.deepcopy(self.source)
        pairs = list(draft.source.walk())
        verdict = CHANGES[change](draft, pairs)
        self.count = draft.count
        return (draft, verdict) if verdict and draft._is_valid() else None

    def _is_valid(self) -> bool:
        """Two equal steps in a row could not be told apart, and a sink takes no more columns than it has."""
        for _, step in self.source.walk():
            alike = (later for _, later in step.walk() if later.kind == step.kind in STATEFUL)
            if any(step.kind == "udf" or later.factor == step.factor for later in alike):
                return False
        return not self.declared_columns or all(step.kind not in TABLES for step in self.source.after)

    def _step(self, kind: str) -> Step:
        self.count += 1
        chance = self.chance
        if kind in TABLES:
            return Step(kind, self.count)
        flags = [chance.random() < 0.25 for _ in range(2)]
        return Step(kind, self.count, chance.randint(1, 2), *flags, copies=chance.choice([1, 1, 1, 2]))

    def _branch(self, depth: int) -> Step:
        if depth == 0:
            return self._step("sink")
        step = self._step(self.chance.choice(["cumsum", "cumsum", "cumsum", "cummax", "udf", "map", "buffer"]))
        step.after = [self._branch(depth - 1) for _ in range(self.chance.choice([1, 1, 2]))]
        return step

    def _pick(self, pairs: list[tuple[Step, Step]], *kinds: str) -> tuple[Step, Step] | None:
        found = [pair for pair in pairs if pair[1].kind in kinds]
        return self.chance.choice(found) if found else None

    # Each change gets the pairs of `walk`, and returns None if it has nothing to do.

    def add_map(self, pairs: list[tuple[Step, Step]]) -> Verdict | None:
        (before, step), added = self.chance.choice(pairs), self._step("map")
        before.after[before.after.index(step)], added.after = added, [step]
        # Behind the source, the map takes the added columns away from the next step.
        return "either" if before is self.source and self.declared_columns else "accepted"

    def add_buffer(self, pairs: list[tuple[Step, Step]]) -> Verdict | None:
        (before, step), added = self.chance.choice(pairs), self._step("buffer")
        before.after[before.after.index(step)], added.after = added, [step]
        return "either"

    def add_branch(self, pairs: list[tuple[Step, Step]]) -> Verdict | None:
        before, branch = self.chance.choice(pairs)[0], self._branch(self.chance.randint(0, 2))
        before.after.insert(self.chance.randint(0, len(before.after)), branch)
        # A table still has its rows.
        for row in before.rows if before.kind in ("source", "buffer") else []:
            branch.take(row)
        return "accepted"

    def remove_branch(self, pairs: list[tuple[Step, Step]]) -> Verdict | None:
        before, step = self.chance.choice(pairs)
        before.after.remove(step)
        return "accepted" if before.after else None

    def remove_step(self, pairs: list[tuple[Step, Step]]) -> Verdict | None:
        if not (pair := self._pick(pairs, "map", "buffer", *STATEFUL)):
            return None
        place = pair[0].after.index(pair[1])
        pair[0].after[place : place + 1] = pair[1].after
        return "accepted" if pair[1].kind == "map" else "either"

    def reorder_branches(self, pairs: list[tuple[Step, Step]]) -> Verdict | None:
        forks = [before for before, _ in pairs if len(before.after) > 1]
        if forks:
            self.chance.choice(forks).after.reverse()
        return "accepted" if forks else None

    def swap_steps(self, pairs: list[tuple[Step, Step]]) -> Verdict | None:
        chains = [pair for pair in pairs if pair[1].kind in STATEFUL and len(pair[1].after) == 1]
        chains = [pair for pair in chains if pair[1].after[0].kind in STATEFUL]
        if not chains:
            return None
        before, first = self.chance.choice(chains)
        second = first.after[0]
        before.after[before.after.index(first)], first.after, second.after = second, second.after, [first]
        return "either"

    def name_step(self, pairs: list[tuple[Step, Step]]) -> Verdict | None:
        if pair := self._pick(pairs, "map", *STATEFUL):
            pair[1].is_named ^= True
        return pair and "accepted"

    def change_capacity(self, pairs: list[tuple[Step, Step]]) -> Verdict | None:
        if pair := self._pick(pairs, "cumsum", "cummax"):
            pair[1].capacity *= 2
        return pair and "accepted"

    def change_factor(self, pairs: list[tuple[Step, Step]]) -> Verdict | None:
        if pair := self._pick(pairs, "cumsum", "cummax"):
            pair[1].factor, pair[1].state = pair[1].factor % 3 + 1, {}
        return pair and "needs option"

    def change_copies(self, pairs: list[tuple[Step, Step]]) -> Verdict | None:
        if pair := self._pick(pairs, *STATEFUL):
            pair[1].copies, pair[1].state = pair[1].copies % 3 + 1, {}
        return pair and "needs option"

    def declare_columns(self, _: list[tuple[Step, Step]]) -> Verdict | None:
        before, self.declared_columns = self.declared_columns, self.source.added_columns
        return "accepted" if before < self.declared_columns else None


CHANGES = {
    "add map": ChangingGraph.add_map,
    "add buffer": ChangingGraph.add_buffer,
    "add branch": ChangingGraph.add_branch,
    "remove branch": ChangingGraph.remove_branch,
    "remove step": ChangingGraph.remove_step,
    "reorder branches": ChangingGraph.reorder_branches,
    "swap steps": ChangingGraph.swap_steps,
    "name step": ChangingGraph.name_step,
    "change capacity": ChangingGraph.change_capacity,
    "change factor": ChangingGraph.change_factor,
    "change copies": ChangingGraph.change_copies,
    "declare columns": ChangingGraph.declare_columns,
}
# These change no result, so it does not matter which rows the last checkpoint has.
NEUTRAL = ("add map", "reorder branches", "name step", "change capacity", "declare columns")
