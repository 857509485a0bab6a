"""A call has the same result in memory, in partitions and spilled. That checks the declarations of functions."""

import json
import math
import re
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from conftest import BINARY

NUMBERS = ("x", "k")
# The topics of the help, and the first two columns of the calls of their functions.
TOPICS = {
    **{topic: [NUMBERS] for topic in ["mathematics", "statistics", "nulls", "types", "operators", "row-functions"]},
    "dates": [("day", "day"), ("ts", "ts")],
    "strings": [("s", "s")],
}
# The days are an odd number apart, so that a grid which starts in each partition shows.
ROWS = """i = 0..47; h = i * i % 607 * i % 607
rows = table(2024.01.01 + i / 12 * 45 as day, i % 3 as part, iif(h % 7 == 0, double(), h % 90 * 0.25) as x,
  iif(h % 11 == 0, int(), h % 15) as k, timestamp(2024.01.01 + i / 12 * 45) + h * 100000 as ts,
  "s" + string(h % 9) as s)
def either(x, isOwn): iif(isOwn, x, 1)
def scaled(x, kind) {
  if (kind == 0) return 1
  if (kind == 1) { twice = x * 2; y = twice + 1 } else if (kind == 2) { y = x } else { throw "no such kind" }
  return y
}
def centred(x, isCentred) { y = x; if (isCentred) y = x - avg(x); return y }
def counted(x, isOwn) { if (isOwn) { y = x } else { y = 1..3 }; return x + size(y) }
def period(day, rule): transFreq(day, rule)
def doubled(day, n) { months = n * 2; return monthBegin(day, NULL, months) }
no = false; yes = true; one = 1; two = 2; daily = "1D"; often = "2D"
def show(query) {
  try { answer = runSQL(query); print(toStdJson([schema(answer).colDefs.typeString, answer.values()])) }
  catch (error) { print("null") }
}
"""
WHOLE = "t = rows"
PARTITIONED = 't = database("", VALUE, distinct(rows.day)).createPartitionedTable(rows, `t, `day).append!(rows)'
ARGUMENTS = {
    "offset": ["NULL", "2023.12.01", "1"],
    "rule": ['"2D"', '"7H"', '"6H"', '"M"', '"2W"'],
    "closed": ['"right"'],
    "label": ['"right"'],
    "origin": ['"start"', '"epoch"'],
    "biased": ["false"],
    "k": ["7"],
    "q": ["0.3"],
    "pattern": ['"s1"'],
    "format": ['"yyyy-MM"'],
    "unit": ['"d"'],
    "interpolation": ['"lower"'],
    "W": ["k - 7"],
    "score": ["2", "2.1", "-1"],
    "method": ['"rank"', '"strict"', '"weak"', '"mean"'],
}
# These read the clock, change the session, or take long.
SKIPPED = re.compile(r"now|today|.*MarketHoliday|.*!|arima|vectorAR|varma|garch|stl|esd|seasonalEsd|adfuller|coint")


def argument_lists(parameters: list[str], other: str) -> Iterator[list[str]]:
    """The arguments after the first, for each number of optional ones."""
    if not parameters or parameters[0].startswith("["):
        yield []
    if parameters:
        name = re.sub(r"[\[\]]|=.*", "", parameters[0])
        for value in ARGUMENTS.get(name, [other if name in ("Y", "X", "value") else "2"]):
            yield from ([value, *rest] for rest in argument_lists(parameters[1:], other))


def calls() -> Iterator[str]:
    for topic, columns in TOPICS.items():
        text = (Path(__file__).parents[3] / f"Sources/Libraries/CWeir/Topics/{topic}.txt").read_text()
        for name, parameters in re.findall(r"(?m)^== (\w+)\((.+)\)$", text):
            if not SKIPPED.fullmatch(name):
                for first, other in columns:
                    for rest in argument_lists(parameters.split(", ")[1:], other):
                        yield f"{name}({', '.join([first, *rest])})"


def answers(folder: Path, table: str, queries: list[str], settings: str = "") -> list[object]:
    (folder / "weir.cfg").write_text(f"spillDir={folder / 'spill'}\n{settings}\n")
    (folder / "queries.txt").write_text("\n".join(queries))
    script = f'{ROWS}{table}\nfor (query in file("queries.txt").readLines(100000)) show(query)'
    command = [BINARY, "--home", "home", "--config", "weir.cfg", "-c", script]
    done = subprocess.run(command, cwd=folder, capture_output=True, check=True, timeout=600)
    # Some functions return bytes that are not UTF-8.
    return [json.loads(line.decode("latin-1"), strict=False) for line in done.stdout.splitlines()]


def is_close(one: object, other: object) -> bool:
    if isinstance(one, list) and isinstance(other, list):
        return len(one) == len(other) and all(map(is_close, one, other))
    if isinstance(one, float) and isinstance(other, (int, float)):
        return math.isclose(one, other, rel_tol=1e-9, abs_tol=1e-9)
    return one == other


@pytest.fixture(scope="module")
def expected(tmp_path_factory) -> dict[str, object]:
    folder = tmp_path_factory.mktemp("whole")

    def valid(queries: list[str]) -> dict[str, object]:
        return {query: found for query, found in zip(queries, answers(folder, WHOLE, queries), strict=True) if found}

    plain = valid([f"select {call} as c from t" for call in calls()])
    aggregates = [query for query, (_, (column, *_)) in plain.items() if len(column) == 1]
    assert len(plain) > 400 and len(aggregates) > 50
    return plain | valid([f"{query} group by part" for query in aggregates])


@pytest.mark.optimised
@pytest.mark.parametrize("settings", ["", "spillThreshold=1e-6"])
def test_a_call_has_one_result_however_its_rows_are_split(tmp_path, expected, settings):
    found = answers(tmp_path, PARTITIONED, list(expected), settings)
    assert [query for query, answer in zip(expected, found, strict=True) if not is_close(expected[query], answer)] == []


# The values of their variables decide whether these are scalars or columns, and whether they look at other rows.
CHOICES = [
    *(
        call.replace("FLAG", flag)
        for flag in ["no", "yes"]
        for call in [
            "either(k, FLAG)",
            "iif(FLAG, k, 1)",
            "(FLAG ? k : 1)",
            "(case when FLAG then k else 1 end)",
            "centred(k, FLAG)",
            "counted(k, FLAG)",
        ]
    ),
    *["nullFill(one, k)", "coalesce(one, k)", "scaled(k, 0)", "scaled(k, one)", "scaled(k, two)"],
    *["int(transFreq(day, daily))", "int(transFreq(day, often))", "int(period(day, often))"],
    *["int(monthBegin(day, NULL, two))", "int(doubled(day, one))", "iif((exec max(k) from rows) > 99, k, 1)"],
]
FORMS = [
    "select {} as c from t",
    "select sum({}) as c from t",
    "select sum({}) as c from t group by part",
    "select count(distinct {0}) as c, med({0}) as d from t",
    "select count(*) as c from t where {} % 2 == 1",
    "select sum(c) as c from (select {} as c from t)",
]
# Each of these has to run in parts.
SPLIT = [
    "select sum(iif(yes, k, 1)), sum(scaled(k, one)) from t",
    "select count(*) as c from t group by transFreq(day, daily) as d",
    "select count(*) as c from t where period(day, daily) > monthBegin(day, NULL, one)",
    "select wcovar(x, k, part), percentileRank(x, two), skew(x, no), maxPositiveStreak(k - 3) from t",
    "select isMonotonic(day), isMonotonic(part), isMonotonicDecreasing(-int(day)), isMonotonic(s) from t",
    "select isMonotonic(ts.hour()), isMonotonic(day), maxPositiveStreak(k) from t group by part",
    "select maxDrawdown(x - 9) as a, mdd(k, no) as b, autocorr(x, two) as c, autocorr(ts, 13) as d, sum(k) from t",
    "select autocorr(k, 0) as a, autocorr(k, 99) as b, maxDrawdown(x) * 2 as c from t where part = 1",
    "select crossStat(x, k) as `a`b`c`d`e`f, crossStat(decimal64(x, 2), iif(day > 2024.02.01, k, NULL))[1] as g from t",
    "select wslr(x, k, part + 1, yes) as `a`b`c, wslr(k, x, x)[1] as d from t",
    "select wslr(2e3 * x + part, x, k, yes)[2] as a, wslr(double(k) / 0, x, k, yes)[2] as b from t",
    "select maxPositiveStreak(k) filter (where k > 99) as a, wcovar(x, k, k) filter (where part = 1) as b from t",
]
CORRELATED = [
    "select x from t a where x > (select avg(x) from t b where b.s = a.s)",
    "select (select count(*) from t b where b.k = a.k and a.part = b.part, b.x > 9) as c from t a",
    "select (select last(s) from t b where b.k + 1 = a.k) as c from t a",
    "select (select sum(b.x * a.k) from t b where b.s = a.s) as c from t a",
    "select (select sum(1) from t b where b.s = a.s) as c from t a",
]


@pytest.mark.optimised
def test_the_values_of_variables_decide_how_a_query_is_split(tmp_path):
    queries = [form.format(choice) for choice in CHOICES for form in FORMS] + SPLIT + CORRELATED
    expected = answers(tmp_path, WHOLE, queries)
    assert [query for query, answer in zip(queries, expected, strict=True) if not answer] == []
    spilled = "spillThreshold=1e-6"
    for table, settings in [(PARTITIONED, ""), (WHOLE, spilled), (PARTITIONED, spilled)]:
        found = zip(queries, expected, answers(tmp_path, table, queries, settings), strict=True)
        assert [query for query, wanted, answer in found if not is_close(wanted, answer)] == []


# Without the planner, each of these runs as it is written, on all rows at once.
@pytest.mark.parametrize(
    "query",
    [
        "select count(*) as c from t a where exists (select scaled(k, 0) from t b where b.k = a.k + 9)",
        "select count(*) as c from t a where exists (select iif(no, k, 1) from t b where b.k = a.k + 9)",
        "select count(*) as c from (select scaled(k, 0) as c, 2 as d from t) where c = 2",
        'select split(iif(no, s, "a,b"), ",") as c from t',
        "select skew(x, bool()) as a, kurtosis(x, int()) as b from t",
        "select (select max(x) from t b where b.k = a.k map) as c from t a",
    ],
)
def test_scalars_and_nulls_mean_the_same_in_every_plan(tmp_path, query):
    [expected] = answers(tmp_path, WHOLE, [query], "enableQueryPlanner=false")
    assert expected
    for settings in ["", "spillThreshold=1e-6"]:
        assert is_close(expected, answers(tmp_path, PARTITIONED, [query], settings)[0])


def test_these_queries_need_no_gather(tmp_path):
    explained = [query.replace("select", "select [HINT_EXPLAIN]", 1) for query in SPLIT]
    plans = [f"table([runSQL({json.dumps(query)})] as plan)" for query in explained]
    found = answers(tmp_path, PARTITIONED, [f"select * from {plan}" for plan in plans], "spillThreshold=1e-6")
    assert [query for query, (_, [[plan]]) in zip(SPLIT, found, strict=True) if "combine" not in plan] == []
