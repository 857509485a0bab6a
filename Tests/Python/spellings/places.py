"""The queries and engines in which items stand. Each gives a script whose value has one column for each item."""

from dataclasses import dataclass

from spellings.spellings import (
    OF_SCRIPTS,
    as_functions,
    as_literals,
    as_parameters,
    as_row_functions,
    as_series_functions,
    as_statements,
    as_variables,
    in_any_case,
)

# Quarters add up exactly in any order. One group has a single row, and one only nulls.
SETUP = """def adjusted(x, gain=1, bias=0) { return x * gain + bias }
i = 0..35; h = long(i + SEED) * (i + 7) % 601 * (i + 3) % 601
g = int(iif(i == 9, 7, h % 4))
t = table(2024.01.02T09:30:00.000 + i * 9000 + i / 12 * 30000 as time, g,
  iif(h % 7 == 0 || g == 3, double(), h % 61 * 0.25) as x, iif(h % 11 == 0, int(), int(h % 15)) as k,
  ["aa", "AA", "bb"][h % 3] as s, i / 9 as part)
share t as rows
share database("", VALUE, 0..3).createPartitionedTable(t, `t, `part).append!(t) as parts
share (select time, g, i as id from t) as probes
undef(`t`i`h`g)
create database plant; use plant;
create table tank (ts timestamp, g int, x double, k int, s varchar(4));
insert into tank select time, g, x, k, s from rows;
def results(output, count): table(output.values()[output.columns() - count:])
"""


def in_function(spelled, body, suffix):
    """The statements and the value of a script, within a function if the spelling has parameters."""
    *statements, value = body
    if spelled.parameters:
        names, values = ", ".join(spelled.parameters), ", ".join(spelled.parameters.values())
        body = [f"def run{suffix}({names}) {{", *statements, f"return {value}", "}", f"run{suffix}({values})"]
    return "\n".join([*spelled.definitions, *body])


def item_list(spelled):
    return ", ".join(f"{text} as r{index}" for index, text in enumerate(spelled.texts))


def metacode(spelled):
    return f"<[{item_list(spelled)}]>" if spelled.texts else f"[{', '.join(spelled.codes)}]"


@dataclass(frozen=True)
class Query:
    """`clauses` follow the table. `options` say the same to `sql`; without them, no metacode makes the query."""

    terms: str
    table: str
    clauses: str
    options: str | None = None
    is_series: bool = False

    @property
    def name(self):
        return f"{self.terms} from {self.table} {self.clauses}".strip()

    @property
    def has_series_clause(self):
        return self.clauses.startswith(("interval", "session", "partition"))

    @property
    def spellings(self):
        if self.is_series:
            return [as_literals, as_variables, as_parameters, in_any_case, as_series_functions]
        return [*(OF_SCRIPTS if self.options is not None else OF_SCRIPTS[:3]), as_functions, as_statements]

    def script(self, spelled, count, suffix, source):
        if spelled.codes:
            query = f"sql({metacode(spelled)}, {self.table}{self.options}).eval()"
        else:
            query = source(f"select {item_list(spelled)} from", self.table, self.clauses)
        return in_function(spelled, [f"found = {query};", f"results(found, {count})"], suffix)


def directly(head, table, clauses):
    return f"{head} {table} {clauses}"


def from_subquery(head, table, clauses):
    return f"{head} (select * from {table}) {clauses}"


def from_with(head, table, clauses):
    return f"with source as (select * from {table}) {head} source {clauses}"


SOURCES = [directly, directly, from_subquery, from_with]


@dataclass(frozen=True)
class WindowJoin:
    name = "wj"
    terms = "group"
    is_series = False
    spellings = (*OF_SCRIPTS, as_functions, as_statements)

    def script(self, spelled, count, suffix, _source):
        join = f"wj(probes, rows, -90000:0, {metacode(spelled)}, `g`time)"
        return in_function(spelled, [f"results({join}, {count})"], suffix)


@dataclass(frozen=True)
class Engine:
    """`arguments` follow the name of the engine. `columns` are the types of its output before the metrics."""

    function: str
    terms: str
    arguments: str
    columns: str
    is_join: bool = False
    functions: object = as_functions
    is_series = False

    @property
    def name(self):
        return f"{self.function}({self.arguments})"

    @property
    def spellings(self):
        return [*OF_SCRIPTS, self.functions, *([as_statements] if self.functions is as_functions else [])]

    def feed(self):
        if self.is_join:
            return "getRightStream(engine).append!(rows); getLeftStream(engine).append!(probes)"
        return "for (batch in cut(0..35, 7)) engine.append!(rows[batch])"

    def script(self, spelled, count, suffix, _source):
        types = f"[{self.columns}] join take(DOUBLE, {count})"
        arguments = self.arguments.format(metrics=metacode(spelled))
        body = [
            f'types = {types}; output = table(1:0, "c" + string(til(size(types))), types)',
            f'engine = {self.function}("e{suffix}", {arguments})',
            self.feed(),
            f'dropStreamEngine("e{suffix}")' if self.function != "streamEngineParser" else "",
            self.value(count),
        ]
        return in_function(spelled, body, suffix)

    def value(self, count):
        return f"results(output, {count})"


@dataclass(frozen=True)
class NarrowEngine(Engine):
    """Its output has a row for each metric."""

    def script(self, spelled, count, suffix, _source):
        body = [
            "output = table(1:0, `g`name`value, [INT, STRING, DOUBLE])",
            f'engine = {self.function}("e{suffix}", {metacode(spelled)}, "r" + string(til({count})), rows, output, `g)',
            self.feed(),
            by_name(count),
        ]
        return in_function(spelled, body, suffix)


@dataclass(frozen=True)
class AnomalyEngine(Engine):
    """Its output has a row for each condition that holds. The value has the times of these rows, as one text."""

    def script(self, spelled, count, suffix, _source):
        times = 'concat(string(exec time from output where metric = {0}), " ") as r{0}'
        body = [
            "output = table(1:0, `time`metric`text, [TIMESTAMP, INT, STRING])",
            f'engine = {self.function}("e{suffix}", {metacode(spelled)}, rows, output, `time, , 60000, 60000)',
            self.feed(),
            "select " + ", ".join(times.format(index) for index in range(count)),
        ]
        return in_function(spelled, body, suffix)


def each_code(spelled):
    return spelled.codes or [f"<{text}>" for text in spelled.texts]


def by_name(count):
    """The value for an output with a row for each metric."""
    return "table(" + ", ".join(f'(exec value from output where name = "r{i}") as r{i}' for i in range(count)) + ")"


@dataclass(frozen=True)
class SparseEngine(Engine):
    def script(self, spelled, count, suffix, _source):
        formulas = f"({', '.join(each_code(spelled))}, 0)[:{count}]"
        body = [
            "output = table(1:0, `g`name`value, [INT, STRING, DOUBLE])",
            f'names = "r" + string(til({count}))',
            f"rules = table(take(1, {count}) as g, {formulas} as formula, names as outputMetricKey)",
            f'engine = {self.function}("e{suffix}", rules, rows, output, `g)',
            self.feed(),
            by_name(count),
        ]
        return in_function(spelled, body, suffix)


@dataclass(frozen=True)
class RuleEngine(Engine):
    """Its output has the truth values of all rules for each row."""

    def script(self, spelled, count, suffix, _source):
        body = [
            "output = table(1:0, `g`rule, [INT, BOOL[]])",
            f"rules = dict([int()], (({', '.join(each_code(spelled))}, 0)[:{count}], 0)[:1])",
            f'engine = {self.function}("e{suffix}", rules, rows, `g, output, "all", `g)',
            self.feed(),
            "table(" + ", ".join(f"output.rule[{index}] as r{index}" for index in range(count)) + ")",
        ]
        return in_function(spelled, body, suffix)


@dataclass(frozen=True)
class StatelessEngine(Engine):
    """Its formulas read the latest values of named metrics."""

    def script(self, spelled, count, suffix, _source):
        body = ["output = table(1:0, `product`name`value, [STRING, STRING, DOUBLE]); formulas = []"]
        for index, code in enumerate(each_code(spelled)):
            values = f'(["p", "r{index}"], {code}, `p`x, `p`k)'
            body.append(f"formulas.append!(dict(`outputName`formula`x`k, {values}))")
        body += [
            f'engine = {self.function}("e{suffix}", formulas, output)',
            "for (i in 0..9) engine.append!(table(`p`p as product, `x`k as name, [i * 1.25, i % 4] as value))",
            by_name(count),
        ]
        return in_function(spelled, body, suffix)


@dataclass(frozen=True)
class Stream:
    """A `create stream` of TDengine. It is stored as text, so it takes no variables."""

    name = "create stream"
    terms = "group"
    is_series = True
    has_series_clause = True
    spellings = (as_literals, in_any_case, as_series_functions)

    def script(self, spelled, count, suffix, _source):
        query = f"select _wstart, {item_list(spelled)} from tank interval(1m)"
        body = [
            f"create stream s{suffix} trigger at_once fill_history 1 into o{suffix} as {query};",
            f"select {', '.join(f'r{index}' for index in range(count))} from o{suffix};",
        ]
        return in_function(spelled, body, suffix)


BY_GROUP = ", groupBy=sqlCol(`g)"
WINDOWS = "{metrics}, rows, output, `time"
JOIN = "probes, rows, output, {metrics}, `g"
PLACES = [
    *(
        Query(terms, table, clauses, options)
        for table in ["rows", "parts"]
        for terms, clauses, options in [
            ("row", "", ""),
            ("group", "", ""),
            ("group", "where k > 2", ", <k > 2>"),
            ("group", "group by g order by g", BY_GROUP + ", orderBy=sqlCol(`g)"),
            ("along", "context by g", BY_GROUP + ", groupFlag=0"),
            ("along", "context by g csort k, time", None),
        ]
    ),
    Query("running", "rows", "", ""),
    Query("row", "rows", "order by x desc, time limit 5"),
    Query("group", "rows", "group by interval(time, 1m, 'none') as minute"),
    Query("group", "rows", "cgroup by part order by part"),
    WindowJoin(),
    Query("row", "tank", "where k < 9", is_series=True),
    Query("group", "tank", "where x < 11", is_series=True),
    Query("group", "tank", "interval(1m)", is_series=True),
    Query("group", "tank", "partition by g order by g", is_series=True),
    Query("group", "tank", "session(ts, 20s)", is_series=True),
    Stream(),
    Engine("createTimeSeriesEngine", "group", "60000, 60000, " + WINDOWS, "TIMESTAMP"),
    Engine("createTimeSeriesEngine", "group", "120000, 60000, " + WINDOWS + ", keyColumn=`g", "TIMESTAMP, INT"),
    Engine(
        "createDailyTimeSeriesEngine",
        "group",
        "60000, 60000, " + WINDOWS + ", sessionBegin=09:30:00.000, sessionEnd=11:30:00.000",
        "TIMESTAMP",
    ),
    Engine("createSessionWindowEngine", "group", "20000, " + WINDOWS, "TIMESTAMP"),
    Engine("createTimeBucketEngine", "group", "[09:30m, 09:32m, 09:35m], " + WINDOWS, "TIMESTAMP"),
    Engine("createThresholdEngine", "group", "9, {metrics}, rows, output, `part, timeColumn=`time", "TIMESTAMP"),
    Engine("createCrossSectionalEngine", "group", "{metrics}, rows, output, `g, 'perRow'", "TIMESTAMP"),
    Engine(
        "createCrossSectionalEngine",
        "group",
        "{metrics}, rows, output, `g, 'perBatch', contextByColumn=`s",
        "TIMESTAMP, STRING",
    ),
    Engine("createReactiveStateEngine", "running", "{metrics}, rows, output, `g", "INT"),
    Engine(
        "createDualOwnershipReactiveStateEngine",
        "running",
        "<cumsum(k)>, {metrics}, rows, output, `g, `s",
        "INT, STRING, LONG",
    ),
    Engine("streamEngineParser", "running", "{metrics}, rows, output, `g, `time", "INT", functions=as_row_functions),
    NarrowEngine("createNarrowReactiveStateEngine", "running", "", ""),
    AnomalyEngine("createAnomalyDetectionEngine", "alarm", "", ""),
    SparseEngine("createSparseReactiveStateEngine", "running", "", ""),
    RuleEngine("createRuleEngine", "rule", "", ""),
    StatelessEngine("createReactiveStatelessEngine", "formula", "", ""),
    Engine("createAsofJoinEngine", "row", JOIN + ", `time", "TIMESTAMP, INT", is_join=True),
    Engine("createEquiJoinEngine", "row", JOIN + ", `time", "TIMESTAMP, INT", is_join=True),
    Engine("createLookupJoinEngine", "row", JOIN, "INT", is_join=True),
    Engine("createLeftSemiJoinEngine", "running", JOIN, "INT", is_join=True),
    Engine("createSnapshotJoinEngine", "row", JOIN + ", `time", "INT, TIMESTAMP, TIMESTAMP", is_join=True),
    Engine("createWindowJoinEngine", "group", JOIN.replace("{", "-90000:0, {") + ", `time", "TIMESTAMP, INT", True),
    Engine("createNearestJoinEngine", "group", JOIN.replace("{", "3, {") + ", `time", "TIMESTAMP, INT", is_join=True),
]
