"""Random pipelines of engines, as the scripts that create them.

Example:

    script = Pipeline(seed, is_saved=True).script()

All rows have the columns `time`, `sym` and `v`, in an order that depends on the engine that wrote them. Each branch
ends with a running total, so that one lost or repeated row changes all later results of its key. No result depends on
the clock, on batches or on the order between the sources: engines whose results would get their rows one by one.
"""

import random

TYPES = {"time": "TIMESTAMP", "at": "TIMESTAMP", "sym": "SYMBOL", "v": "LONG", "label": "STRING"}
TIME_FIRST, KEY_FIRST = "time sym v", "sym time v"
KEYED = "keyColumn=`sym"
TIMED = f"timeColumn=`time, {KEYED}"
MATCHED = "matchingColumn=`sym, timeColumn=`time"
RULES = 'table(`A`B`C as sym, ["cumsum(v)", "msum(v, 2)", "cummax(v)"] as formula, `a`b`c as outputMetricKey)'

# The function, its own arguments, and the columns of its results.
Stage = tuple[str, str, str]
TOTAL: Stage = ("createReactiveStateEngine", f"metrics=<[time, cumsum(nullFill(v, 0) + 1)]>, {KEYED}", KEY_FIRST)
STAGES: list[Stage] = [
    ("createReactiveStateEngine", f"metrics=<[time, msum(v, 3)]>, {KEYED}", KEY_FIRST),
    ("createTimeSeriesEngine", f"windowSize=2000, step=1000, metrics=<sum(v)>, {TIMED}", TIME_FIRST),
    ("createDailyTimeSeriesEngine", f"windowSize=1000, step=1000, metrics=<sum(v)>, {TIMED}", TIME_FIRST),
    ("createSessionWindowEngine", f"sessionGap=700, metrics=<sum(v)>, {TIMED}", TIME_FIRST),
    ("createTimeBucketEngine", f"timeCutPoints=00:00:00 + 0..200 * 2, metrics=<sum(v)>, {TIMED}", TIME_FIRST),
    ("createAnomalyDetectionEngine", f"metrics=<[v >= prev(v)]>, {TIMED}", "time sym v label"),
    ("createNarrowReactiveStateEngine", f"metrics=<[time, cumsum(v)]>, metricNames=`n, {KEYED}", "sym time label v"),
    ("createSparseReactiveStateEngine", f"metrics={RULES}, extraColumn=`time, {KEYED}", "sym time label v"),
    ("streamEngineParser", f"metrics=<cumsum(v)>, {TIMED}", KEY_FIRST),
    ("createThresholdEngine", f"threshold=12, metrics=<max(v)>, thresholdColumn=`v, {TIMED}", TIME_FIRST),
    ("createRuleEngine", 'ruleSets=dict([""], [[<v != 3>]]), outputColumns=`time`sym`v', "time sym v rule"),
    (
        "createDualOwnershipReactiveStateEngine",
        "metrics1=<time>, metrics2=<cumcount(v)>, keyColumn1=`sym, keyColumn2=`sym`v",
        "sym key time v",
    ),
]
FORMULA = 'dict(`outputName`formula`a`b, ("C", <a + b>, "A", "B"))'
SECTION = f"metrics=<[sym, v + sum(v)]>, useSystemTime=false, {TIMED}"
# The first two depend on the order between their sides, and the others on the order between the keys.
ROW_BY_ROW: list[Stage] = [
    ("createLookupJoinEngine", "metrics=<[time, v + w]>, matchingColumn=`sym", KEY_FIRST),
    ("createSnapshotJoinEngine", "metrics=<v + w>, matchingColumn=`sym, timeColumn=`time`at", "sym time at v"),
    ("createReactiveStatelessEngine", f"metrics=[{FORMULA}], {TIMED}", KEY_FIRST),
    ("createCrossSectionalEngine", f'triggeringPattern="dataInterval", triggeringInterval=1000, {SECTION}', TIME_FIRST),
    ("createCrossSectionalEngine", f'triggeringPattern="keyCount", triggeringInterval=1, {SECTION}', TIME_FIRST),
]
FEED = """def feed(engine, isJoin, rows) {
  for (i in 0:size(rows)) {
    row = select time, sym, v from rows[i:(i + 1)]
    if (isJoin) appendForJoin(engine, nullFill(row.v[0], 0) % 3 > 0, row) else engine.append!(row)
  }
}"""
JOINS: list[Stage] = [
    ("createAsofJoinEngine", f"metrics=<v + w>, {MATCHED}", TIME_FIRST),
    ("createEquiJoinEngine", f"metrics=<v + w>, {MATCHED}", TIME_FIRST),
    ("createWindowJoinEngine", f"window=-2000:0, metrics=<sum(w)>, maxDelayedTime=9999999, {MATCHED}", TIME_FIRST),
    ("createNearestJoinEngine", f"kNearest=3, metrics=<sum(w)>, maxDelayedTime=9999999, {MATCHED}", TIME_FIRST),
    ("createLeftSemiJoinEngine", "metrics=<v + w>, matchingColumn=`sym`time", KEY_FIRST),
]
WITHOUT_DIRECTORY = ("createWindowJoinEngine", "createSparseReactiveStateEngine")


def can_lead(function: str) -> bool:
    """Whether it has the parameters `snapshotDir` and `raftGroup`, which one engine of each pipeline needs."""
    return not any(word in function for word in ("Join", "Sparse", "Bucket", "Threshold", "Rule", "Stateless"))


def schema(columns: str) -> str:
    names = columns.split()
    return f"1:0, `{'`'.join(names)}, [{', '.join(TYPES.get(name, 'LONG') for name in names)}]"


def rows(first: int, end: int) -> str:
    """The rows of a source with these offsets."""
    i = f"({first}..{end - 1})"
    return f"table(timestamp({i} * 300) as time, `A`B`C[({i} * {i} + {i} / 4) % 7 % 3] as sym, long({i} % 11) as v)"


class Pipeline:
    """A seed gives the same engines with and without snapshots. `sources` and `sinks` are the names of tables."""

    def __init__(self, seed: int, is_saved: bool, is_replicated: bool = False):
        self._chance = random.Random(seed)
        self._is_saved = is_saved
        self._group = ", raftGroup=2" if is_replicated else ""
        # The statements that create replicated tables.
        self.replicas: list[str] = []
        self._lines = [
            'mkdir(getHomeDir() + "/s0"); mkdir(getHomeDir() + "/s1")',
            "def forward(name, rows) { getStreamEngine(name).append!(rows) }",
            FEED,
        ]
        # Those of persisted tables, which replay rows at once, and so come last.
        self._subscriptions: list[str] = []
        self._count = 0
        # Whether the order between the keys is the same in every run. Behind a join it follows the order between the
        # sources, and behind time buckets the batches, since a bucket is output with the batch of its last second.
        self._has_order = True
        self.sinks: list[str] = []
        if self._chance.random() < 0.2:
            self._lines.append('setStreamingMode("sync")')
        self.sources = [self._persisted(TIME_FIRST)]
        if self._chance.random() < 0.35:
            self.sources.append(self._persisted("time sym w"))
            self._has_order = False
            stage = self._chance.choice(JOINS)
            inputs = f"leftTable={self.sources[0]}, rightTable={self.sources[1]}"
            join = self._create(stage, inputs, self._target(stage[2], 1))
            for source, side, is_left in zip(self.sources, ["Left", "Right"], ["true", "false"], strict=True):
                handlers = [f"get{side}Stream({join})", f"appendForJoin{{{join}, {is_left}}}"]
                self._resume(source, self._chance.choice(handlers))
        else:
            self._feed(self.sources[0], self._engine(TIME_FIRST, self._chance.randint(0, 3)))

    def script(self) -> str:
        return f"{self.engines()}\n{self.subscriptions()}"

    def engines(self) -> str:
        return "\n".join(self._lines)

    def subscriptions(self) -> str:
        return "\n".join(self._subscriptions)

    def _name(self, prefix: str) -> str:
        self._count += 1
        return f"{prefix}{self._count}x"

    def _persisted(self, columns: str, key: str = "") -> str:
        name = self._name("t")
        is_queued = self._chance.choice(["true", "false"])
        if self._group:
            self.replicas.append(f"haStreamTable(2, table({schema(columns)}), `{name}, 100000{key and ', ' + key})")
            return name
        table = f"keyedStreamTable({key}, {schema(columns)})" if key else f"streamTable({schema(columns)})"
        self._lines.append(f"enableTableShareAndPersistence({table}, `{name}, asynWrite={is_queued})")
        return name

    def _keyed(self, columns: str) -> str:
        self.sinks.append(self._persisted(columns, "`time`sym"))
        return self.sinks[-1]

    def _create(self, stage: Stage, inputs: str, output: str) -> str:
        name, (function, arguments, _) = self._name("e"), stage
        directory, interval = self._chance.randrange(2), self._chance.choice([1, 4, 9, 25, 1000])
        if self._is_saved and function not in WITHOUT_DIRECTORY:
            arguments += f', snapshotDir=getHomeDir() + "/s{directory}", snapshotIntervalInMsgCount={interval}'
        if can_lead(function):
            arguments += self._group
        self._lines.append(f"{name} = {function}(name=`{name}, {inputs}, outputTable={output}, {arguments})")
        if function == "streamEngineParser":
            self._lines.append(f"{name}0 = {name}")
            return name + "0"
        return name

    def _engine(self, columns: str, depth: int) -> str:
        """Creates an engine for such rows, after all that it writes to."""
        dummy = f"table({schema(columns)})"
        if depth == 0:
            return self._create(TOTAL, f"dummyTable={dummy}", self._keyed(KEY_FIRST))
        if self._chance.random() < 0.7:
            stage = self._chance.choice(STAGES)
            self._has_order &= stage[0] != "createTimeBucketEngine"
            output = self._target(stage[2], depth - 1, may_end=can_lead(stage[0]))
            return self._create(stage, f"dummyTable={dummy}", output)
        name, one, other = self._name("e"), self._target(columns, depth - 1), self._target(columns, 0)
        wanted = [f"dict(`condition`handler, [<v % 2 == {i}>, {target}])" for i, target in enumerate([one, other])]
        forks = [
            f"createStreamBroadcastEngine(`{name}, {dummy}, [{one}, {other}])",
            f'createStreamDispatchEngine(`{name}, {dummy}, `sym, [{one}, {other}], "hash", queueDepth=3)',
            f"streamFilter(`{name}, {dummy}, [{', '.join(wanted)}], timeColumn=`time, conditionColumn=`sym)",
            f'createStreamDispatchEngine(`{name}, {dummy}, `sym, [{one}, {other}], "uniform")',
        ]
        self._lines.append(f"{name} = {self._chance.choice(forks if self._has_order else forks[:3])}")
        return name

    def _target(self, columns: str, depth: int, may_end: bool = False) -> str:
        """An engine, or a table whose subscription feeds one."""
        if depth > 0 and self._chance.random() < 0.25:
            return self._row_by_row(columns, depth)
        engine, way = self._engine(columns, depth), self._chance.random()
        if way < 0.55:
            return engine
        if way < 0.7 and may_end:
            table = self._keyed(columns)
            self._feed(table, engine)
            return table
        return self._inner(columns, self._chance.choice([engine, f"append!{{{engine}}}", f"tableInsert{{{engine}}}"]))

    def _row_by_row(self, columns: str, depth: int) -> str:
        stage = self._chance.choice(ROW_BY_ROW if self._has_order else ROW_BY_ROW[:2])
        is_join, left = "Join" in stage[0], f"table({schema(TIME_FIRST)})"
        inputs = f"leftTable={left}, rightTable=table({schema('at sym w')})" if is_join else f"dummyTable={left}"
        engine = self._create(stage, inputs, self._target(stage[2], depth - 1))
        return self._inner(columns, f"feed{{{engine}, {str(is_join).lower()}}}")

    def _inner(self, columns: str, handler: str) -> str:
        table = self._name("t")
        self._lines.append(f"share streamTable({schema(columns)}) as {table}")
        self._lines.append(self._subscription(table, handler, "offset=0"))
        return table

    def _subscription(self, table: str, handler: str, start: str) -> str:
        options = f"msgAsTable=true, batchSize={self._chance.choice([0, 0, 7])}"
        return f"topic = subscribeTable(tableName=`{table}, handler={handler}, {start}, {options})"

    def _resume(self, table: str, handler: str, start: str = "offset=-2, persistOffset=true") -> None:
        self._subscriptions.append(self._subscription(table, handler, f"{start}, reconnect=true{self._group}"))

    def _feed(self, table: str, engine: str) -> None:
        way, start = self._chance.randrange(4), f"offset=getSnapshotMsgId({engine}) + 1"
        if way == 0:
            self._resume(table, f"appendMsg{{{engine}}}", f"{start}, handlerNeedMsgId=true")
        elif way == 1:
            self._resume(table, engine, start)
        else:
            self._resume(table, engine if way == 2 else f"forward{{`{engine}}}")
