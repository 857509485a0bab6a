"""Items that are computed for all groups at once, and the top rows of each group, against the plain ways."""

import subprocess
from pathlib import Path

import pytest

from conftest import BINARY

# Quarters add up exactly in any order. Some groups have one row, and some only nulls.
TABLE = """i = 0..(ROWS - 1); h = long(i) * i % 60013 * i % 60013; g = int(iif(i < 4, -i, h % (ROWS / 4)))
rows = table(i as id, i * 4 / ROWS as part, g, h % 3 as side, iif(h % 7 == 0 || g == 3, double(), h % 90 * 0.25) as x,
  iif(h % 11 == 0 || g == 5, int(), int(h % 15)) as k, iif(h % 7 == 0, "", "s" + string(h % 9)) as s,
  symbol("m" + string(h % 4)) as m, 2024.01.01 + int(h % 400) as day)
t = rows
parts = database("", VALUE, 0..3).createPartitionedTable(rows, `t, `part).append!(rows)
names = dict(0..2, `a`b`c); three = 3
def same(value) { for (i in 0:0) {}; return value } // The loop keeps it from being inlined.
def answer(query) {
  try { found = runSQL(query); return (schema(found).colDefs.typeString, found.values()) }
  catch (error) { return error[1] }
}
def show(query) { print(strReplace(toStdJson(answer(query)), "\\n", " ")) }
"""


def answers(folder: Path, queries: list[str], rows: int = 120, settings: str = "") -> list[str]:
    (folder / "weir.cfg").write_text(f"spillDir={folder / 'spill'}\n{settings}\n")
    (folder / "queries.txt").write_text("\n".join(queries))
    script = TABLE.replace("ROWS", str(rows)) + 'for (query in file("queries.txt").readLines(9999)) show(query)'
    command = [BINARY, "--home", "home", "--config", "weir.cfg", "-c", script]
    return subprocess.run(command, cwd=folder, capture_output=True, check=True, text=True).stdout.splitlines()


def differing(queries: list[str], found: list[str], expected: list[str]) -> list[str]:
    assert [query for query, answer in zip(queries, expected, strict=True) if not answer.startswith("[")] == []
    return [query for query, one, other in zip(queries, found, expected, strict=True) if one != other]


def plans(folder: Path, queries: list[str], settings: str = "") -> list[str]:
    explained = [f"select * from table([explain(<{query}>)] as plan)" for query in queries]
    return answers(folder, explained, settings=settings)


AT_ONCE = [
    "round(avg(x), 2)",
    "iif(count(*) > 2, max(x), min(x))",
    "string(max(k)) + first(m)",
    "coalesce(max(x), 0.0)",
    "case when count(*) > 3 then max(x) else 0 end",
    "sum(x - max(x))",
    "sum(abs(deltas(x)))",
    "max(cumsum(k))",
    "quantile(x, 0.75, 'lower')",
    "atImax(k, m)",
    "atImin(x, s)",
    "round(sum(x) / (exec max(k) from rows), three)",
    "string(count(distinct k % 3))",
    "string(sum(x) filter (where k > 9))",
    "max(x) between 3 and 15",
    "ifValid(max(x), 0.0)",
    "sum(ifNull(k, max(k)))",
    # These give a vector of one element.
    "rowSum(max(x), min(k))",
    "round(rowAvg(max(x), 2) / count(*), 2)",
    "rowWsum(max(x), max(k))",
    "rowMax(max(day))",
]
BY_CALLS = [
    "concat(s, ',')",
    "any(k > 9)",
    "last(sort(x, ascending=false))",
    "size(distinct(k))",
    "sum(x[k > 5])",
    "count(prev(m))",
    "round(max(x) / 3, count(*) % 4)",
    # The types of these choices depend on the groups.
    "iif(count(*) > 3, 1, 2.5) / 2",
    "iif(count(*) > 999, 2.5, 1)",
    "string(coalesce(max(x), max(k), 'none'))",
    "sum(iif(count(*) > 3, k, x) / 2)",
    "iif(count(*) > 3, first(s), 1)",
]
INTERPRETED = {
    "same(max(x))": "`same` is not inlined: it has a loop",
    "max(x) + rand(1, 1)[0]": "may have side effects",
    "count(*) > 0 ? max(x) : sum(s)": "cannot be computed for all groups",
    "toJson(x)": "needs the rows of one group",
    "stat(x).Max": "needs the rows of one group",
    "(case when count(*) > 3 then 1 else 2.5 end) / 2": "its type differs between groups",
}
ALONG_ROWS = ["abs(deltas(x))", "cumsum(x - min(x))", "mavg(k, 2)", "prev(m)", "iif(count(*) > 3, x, 0.5)", "rank(s)"]
FORMS = ["select {} as c from t group by g", "select {} as c from t context by g csort day, id"]


def test_an_item_has_the_values_of_the_interpreter(tmp_path):
    items = AT_ONCE + BY_CALLS + list(INTERPRETED)
    cases = [(FORMS[0], item) for item in items] + [(FORMS[1], item) for item in AT_ONCE + BY_CALLS[:7] + ALONG_ROWS]
    cases += [("select {} as c from t pivot by g, side", item) for item in AT_ONCE[:3] + BY_CALLS[:2]]
    cases += [("select count(*) from t group by g having {} > 9", item) for item in AT_ONCE[:2]]
    queries = [form.format(item) for form, item in cases]
    expected = answers(tmp_path, [form.format(f"same({item})") for form, item in cases])
    assert differing(queries, answers(tmp_path, queries), expected) == []


@pytest.mark.optimised
def test_batches_of_groups_are_joined(tmp_path):
    cases = [(FORMS[0], item) for item in ["concat(m, '')", "sum(deltas(k))", "iif(first(id) < 30000, 1, 2.5) / 2"]]
    cases += [("select {} as c from t context by side", "prev(m)")]
    # Each group chooses the function, which only the thread of the session may call.
    chosen = "segmentby(case when first(side) > 0 then cumsum else cummax end, k, id / 500)"
    cases += [("select {} as c from t context by id / 5000", chosen)]
    queries = [form.format(item) for form, item in cases]
    expected = answers(tmp_path, [form.format(f"same({item})") for form, item in cases], rows=40_000)
    assert differing(queries, answers(tmp_path, queries, rows=40_000), expected) == []


@pytest.mark.parametrize("settings", ["", "spillThreshold=1e-6"])
def test_functions_of_merged_aggregates(tmp_path, settings):
    items = AT_ONCE[:5] + BY_CALLS[6:-1] + ["count(*) > 0 ? max(x) : min(x)", "round(avg(x)), count(1)"]
    queries = [f"select {item} from t group by g order by g" for item in items[: -1 if settings else None]]
    found = answers(tmp_path, [query.replace("from t", "from parts") for query in queries], settings=settings)
    assert differing(queries, found, answers(tmp_path, queries)) == []


def test_an_error_is_that_of_the_first_group_which_fails(tmp_path):
    item = "round(max(x), count(*) + 6)"
    found, expected = answers(tmp_path, [FORMS[0].format(item), FORMS[0].format(f"same({item})")])
    assert found == expected and "must lie in 0 to 10" in found


def test_explain_names_what_is_interpreted(tmp_path):
    items = AT_ONCE + BY_CALLS + list(INTERPRETED)
    for item, plan in zip(items, plans(tmp_path, [FORMS[0].format(item) for item in items]), strict=True):
        assert INTERPRETED.get(item, "all groups at once" if item in AT_ONCE else "a call for each group") in plan, item
        # An operator is interpreted for operands of several types.
        assert ("group by group" in plan) == (item in INTERPRETED or ") / 2" in item), item


ORDERS = ["x desc, id", "x", "k desc nulls first", "x nulls last, s", "s desc", "side, k", "day", "k > 3, m"]
RANKED = [
    f"select * from (select id, upper(s) as u, {function}() over ({keys} order by {order}) as n from t) where {bound}"
    for function, bound in [("row_number", "n <= three"), ("rank", "n < 3"), ("dense_rank", "n in (1, 2)")]
    for keys in ["partition by side", "partition by m, k % 2", ""]
    for order in ORDERS
] + [
    "select * from (select id, row_number() over (partition by side) as n from t where k > 2) where n = 2",
    "select * from (select id, rank() over (partition by side) as n from t) where n <= 2",
    "select * from (select id, rank() over (order by k) as n, row_number() over (order by x) as r from t) where n < 9",
    "select * from (select id, rank() over (order by k) as n, sum(x) over (order by k) as r from t) where n < 9",
    "select * from (select id, rank() over (order by k) as n, x - avg(x) as r from t) where n < 9",
    "select * from (select id, rank() over (order by k) as n from t) where n < 2 or id = 7",
    "with r as (select id, rank() over (partition by m order by x) as n from t)"
    " select r.id, n, s from r join rows on r.id = rows.id where n between 2 and 3 order by id",
]
LIMITED = [
    f"select id, round(x) as r from t context by side {sort} limit {limit}"
    for sort in [f"csort {order}" for order in ORDERS]
    for limit in ["2", "-2", "1, 19"]
]


@pytest.mark.optimised
@pytest.mark.parametrize("table, settings", [("t", ""), ("parts", ""), ("parts", "spillThreshold=1e-5")])
def test_the_top_rows_of_each_group_are_those_of_a_whole_sort(tmp_path, table, settings):
    plain = RANKED + [query.replace("round(x)", "same(round(x))") for query in LIMITED]
    expected = answers(tmp_path, plain, rows=600, settings="enableQueryPlanner=false")
    queries = [query.replace("from t", f"from {table}") for query in RANKED + LIMITED]
    assert differing(queries, answers(tmp_path, queries, rows=600, settings=settings), expected) == []


def test_explain_shows_the_top_rows_as_a_step(tmp_path):
    assert "first 3 of each group" in plans(tmp_path, RANKED[:1])[0]
    ranked, last = plans(tmp_path, [RANKED[0], LIMITED[1]], "spillThreshold=1e-6")
    assert "first 3 of each group, exchange by side" in ranked and "last 2 of each group, exchange by side" in last
