"""Random pipelines of the engines in `pipelines.py`, as a stream graph and wired by hand.

Example:

    graph, by_hand = GraphPipeline(seed, is_saved=True), GraphPipeline(seed, is_saved=False)
"""

import random

from pipelines import JOINS, KEY_FIRST, STAGES, TIME_FIRST, TOTAL, Stage, schema

# The other two have no method.
STEPS = [stage for stage in STAGES if stage[0] not in ("streamEngineParser", "createThresholdEngine")]
# Each engine gets the columns `time`, `sym` and `v`.
NAMED = """def named(names, rows) {
  t = (select * from rows).rename!(names)
  return select time, symbol(string(sym)) as sym, long(v) as v from t
}
def forward(mutable target, names, rows) { target.append!(named(names, rows)) }"""
COUNTED = """def counted(rows) {
  totals = orcaObj("totals")
  values = array(LONG, 0)
  for (row in rows) {
    totals[row.sym] += nullFill(row.v, 0) + 1
    values.append!(totals[row.sym])
  }
  return table(rows.sym as sym, rows.time as time, values as v)
}"""


def method(stage: Stage, first: str = "") -> str:
    name = stage[0].removeprefix("create").replace("Equi", "Equal")
    session = ", sessionBegin=00:00:00.000, sessionEnd=23:00:00.000" if "Daily" in name else ""
    return f"{name[0].lower()}{name[1:]}({first}{stage[1]}{session})"


def names(columns: str) -> str:
    return "`" + "`".join(columns.split())


class GraphPipeline:
    """A seed gives a graph with checkpoints if `is_saved`, and otherwise the same engines by hand."""

    CHECKPOINTS = ('stopStreamGraph("g"); startStreamGraph("g")', 'takeOrcaCheckpoint("g")')

    def __init__(self, seed: int, is_saved: bool):
        self._chance = random.Random(seed)
        self._is_graph = is_saved
        self._graph = [NAMED, COUNTED, 'g = createStreamGraph("g").sharedDict("totals", `A`B`C, long(0 0 0))']
        self._graph += ['g.setDeadLetterTable("failed")'] * (seed % 2)
        self._by_hand = [NAMED]
        self._count = 0
        self._has_udf = False
        self.sources: list[str] = []
        self.sinks: list[str] = []
        left = self._source(TIME_FIRST)
        if self._chance.random() < 0.35:
            right, stage = self._source("time sym w"), self._chance.choice(JOINS)
            output = self._after(f"{left}.{method(stage, right + ', ')}", stage[2], 1)
            join = self._create(stage, f"leftTable={left}, rightTable={right}", output)
            self._subscribe(left, f"getLeftStream({join})")
            self._subscribe(right, f"getRightStream({join})")
        else:
            self._subscribe(left, self._engine(left, self._chance.randint(0, 3)))

    def script(self) -> str:
        return "\n".join([*self._graph, 'g.submit({"enable": true})'] if self._is_graph else self._by_hand)

    def _name(self, prefix: str) -> str:
        self._count += 1
        return f"{prefix}{self._count}x"

    def _table(self, columns: str, key: str = "") -> str:
        name = self._name("t")
        self._by_hand.append(f"share {'keyedS' if key else 's'}treamTable({key}{schema(columns)}) as {name}")
        return name

    def _source(self, columns: str) -> str:
        name, is_queued = self._table(columns), self._chance.choice(["true", "false"])
        self._graph.append(f"{name} = g.source(`{name}, {schema(columns).removeprefix('1:0, ')}, {is_queued})")
        self.sources.append(f"orca_table.{name}" if self._is_graph else name)
        return name

    def _subscribe(self, table: str, handler: str) -> None:
        self._by_hand.append(f"topic = subscribeTable(tableName=`{table}, handler={handler}, msgAsTable=true)")

    def _create(self, stage: Stage, inputs: str, output: str) -> str:
        name, arguments = self._name("e"), method(stage).partition("(")[2]
        self._by_hand.append(f"{name} = {stage[0]}(name=`{name}, {inputs}, outputTable={output}, {arguments}")
        return name

    def _after(self, stream: str, columns: str, depth: int) -> str:
        """Continues a stream with such columns, and returns the table that takes its rows by hand."""
        name, table = self._name("s"), self._table(columns)
        self._graph.append(f"{name} = {stream}.map(named{{{names(columns)}}})")
        self._subscribe(table, f"forward{{{self._engine(name, depth)}, {names(columns)}}}")
        return table

    def _engine(self, stream: str, depth: int) -> str:
        """Adds the steps after a stream, and returns the engine that takes its rows by hand."""
        dummy, way = f"table({schema(TIME_FIRST)})", self._chance.random()
        if depth == 0:
            sink, step = self._table(KEY_FIRST, "`time`sym, "), method(TOTAL)
            if way < 0.4 and not self._has_udf:
                self._has_udf, step = True, "udfEngine(counted)"
            self._graph.append(f"out = {stream}.{step}.keyedSink(`{sink}, `time`sym)")
            self.sinks.append(f"orca_table.{sink}" if self._is_graph else sink)
            return self._create(TOTAL, f"dummyTable={dummy}", sink)
        if way < 0.25:
            name, one, other = self._name("e"), self._engine(stream, depth - 1), self._engine(stream, 0)
            self._by_hand.append(f"{name} = createStreamBroadcastEngine(`{name}, {dummy}, [{one}, {other}])")
            return name
        stage = self._chance.choice(STEPS)
        step = f"parallelize(`sym, 2).{method(stage)}.sync()" if way < 0.5 else method(stage)
        if way > 0.8 and stage[2] in (TIME_FIRST, KEY_FIRST):
            step += f".keyedBuffer(`{self._name('b')}, `time`sym)"
        return self._create(stage, f"dummyTable={dummy}", self._after(f"{stream}.{step}", stage[2], depth - 1))
