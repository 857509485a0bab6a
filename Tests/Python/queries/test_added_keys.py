"""Queries with added keys of `group by`, or with only constants, give DuckDB's items however they are split."""

import itertools
import re
from pathlib import Path

import duckdb
import pytest

from test_notices import weir
from test_split_plans import PARTITIONED, WHOLE, answers

STORED: str = 't = database("dfs://d", VALUE, distinct(rows.day)).createPartitionedTable(rows, `t, `day).append!(rows)'
FORMS: list[str] = [
    "select s, sum(part) from t group by KEYS, s order by 2 desc, 1 limit 5",
    "select sum(part) from t group by KEYS union all select count(s) from t group by KEYS order by 1 limit 9",
    "select distinct s from t group by KEYS, s",
    "select distinct s from t group by KEYS, s order by s desc limit 3",
    "select distinct part % 2 from t group by KEYS, part having count(*) > 1 order by 1",
    "select count(*) from (select distinct s from t group by KEYS, s)",
    "select s from t group by KEYS, s except select s from t where k > 12 group by s, x",
    "select s from t group by KEYS, s except all select s from t where k > 9",
    "select s from t where k > 12 intersect select s from t group by KEYS, s",
    "select s from t where k >= all (select count(*) from t group by KEYS)",
    "select s from t where k = (select count(*) from t group by KEYS order by 1 desc limit 1)",
    "select (select count(*) from t b where b.s = a.s group by KEYS order by 1 desc limit 1) from t a",
    "select s from t a where 1 in (select 1 from t b where b.s = a.s and b.k > 12)",
    "select 1 from t where k > 99 union all select part from t",
    "select s, max(r) from (select s, null as r from t union all select s, x from t) group by s",
]
QUERIES: list[str] = sorted({form.replace("KEYS", keys) for form, keys in itertools.product(FORMS, ["day", "k, day"])})


def test_the_items_are_those_of_standard_sql(tmp_path: Path) -> None:
    (_, table), *found = answers(tmp_path, WHOLE, ["select day, part, x, k, s from t", *QUERIES])
    peer = duckdb.connect()
    peer.execute("create table t (day text, part int, x double, k int, s text)")
    peer.executemany("insert into t values (?, ?, ?, ?, ?)", list(zip(*table, strict=True)))
    for query, answer in zip(QUERIES, found, strict=True):
        wanted = peer.execute(query).fetchall()
        assert answer and wanted, query
        rows = list(zip(*answer[1][-len(wanted[0]) :], strict=True))
        arrange = list if re.search(r"order by [^)]*$", query) else sorted
        assert arrange(rows) == arrange(wanted), query


@pytest.mark.parametrize("table", [PARTITIONED, STORED], ids=["memory", "disk"])
@pytest.mark.parametrize("settings", ["", "spillThreshold=1e-6"])
def test_the_same_keys_remain_however_the_rows_are_split(tmp_path: Path, table: str, settings: str) -> None:
    queries = [
        *QUERIES,
        "select distinct s from t group by k, s order by k desc",
        "select distinct s from t group by day, s order by sum(x) desc limit 4",
        "select sum(k) from (select distinct s from t group by k, s) where k > 3",
    ]
    whole, split = answers(tmp_path, WHOLE, queries), answers(tmp_path, table, queries, settings)
    for query, one, other in zip(queries, whole, split, strict=True):
        assert one and other and one[1] == other[1], query


@pytest.mark.parametrize(
    ("query", "error"),
    [
        ("select sum(x) from t group by g order by 1", None),
        ("select sum(x) from t group by g order by 1, 2", "has no column 2"),
        ("select g, sum(x) from t group by g order by 2", None),
        ("select * from t order by *", "sorts nothing"),
        ("select 1 from t limit 1; select distinct 1 from t; select 1; select 1, count(*) from t", None),
        ("select * from t where exists (select 1 from t union select 2 from t), 1 in (select 1 from t)", None),
        ("select (select count(*) from t b where b.x > min(a.x)) from t a", "only columns of the outer query"),
        ("select (select sum(x)) from t", "only columns of the outer query"),
        ("select (select sum(a.x + x) + max(a.x, 1) from t b) from t a", None),
        ("select (select sum(a.v)) from (select toArray(x) as v from t group by g) a", None),
    ],
)
def test_only_a_doubtful_reading_is_refused(tmp_path: Path, query: str, error: str | None) -> None:
    run = weir(tmp_path, f"t = table(1 1 2 as g, 5 6 7 as x)\n{query}")
    assert (run.returncode == 1 and error in run.stderr) if error else (run.returncode, run.stderr) == (0, "")
