"""Queries on time-series tables give the same rows, in the same order, when they run in parts."""

import itertools

import pytest

from test_spill import SHORT, output, run

# The segments overlap in time, the last rows stay in the head, and two children have no rows.
TABLES = """create database d; use d;
create stable m (ts timestamp, v int, x double, s varchar(9), big decimal(30, 2)) tags (g int, n varchar(4));
create table idle0 using m tags (2, 'b') idle1 using m tags (9, null);
create table c0 using m tags (0, 'a') c1 using m tags (1, '') c2 using m tags (2, null) c3 using m tags (0, 'a');
create table plain (ts timestamp, k int, w double);
insert into c1 (ts, v, s) values (1700000000001, 3, '') (1700000000002, 3, null);
"""
for round_, child in itertools.product(range(3), range(4)):
    TABLES += f"""i = 0..{90 + child * 9} * 3 + {round_}; h = (i * i * 7 + {child}) % 101
rows = table(timestamp(1700000000000 + i * {500 * (1 + child % 2)}) as ts, iif(h % 9 == 0, int(), h % 13) as v,
  h \\ 4 as x, iif(h % 7 == 0, string(), "s" + string(h % 5)) as s, decimal128(iif(h > 90, int(), h), 2) as big)
insert into c{child} select * from rows;
{"flush database d;" if round_ < 2 and child % 2 else ""}
"""
TABLES += """rows = table(timestamp(1700000000000 + 0..199 * 1500) as ts, 0..199 % 17 as k, 0..199 * 0.5 as w)
insert into plain select * from rows;
"""
OPEN = "use d;\nsmall = table(0..6 as v, `a`b`c`d`e`f`g as label)\n"

JOINS = ["inner", "left", "right", "full", "left semi", "right semi", "left anti", "right anti"]
QUERIES = [
    "select * from m",
    "select tbname, x + 1 from m where v > 3 limit 20 offset 300",
    "select * from m order by s desc, big, v nulls last limit 30 offset 500",
    "select ts, x from m order by v + 1, s",
    "select distinct s, v from m",
    "select distinct s, v from m order by s desc limit 7 offset 9",
    "select s, v, count(*), sum(x), first(x), last(ts), apercentile(x, 50) from m group by s, v",
    "select v, max(x), ts from m group by v having count(*) > 80 order by 2, 1",
    "select v, top(x, 3) from m group by v limit 2",
    "select g, v, count(*) from m partition by g group by v limit 3",
    "select v, x from m partition by v limit 2 offset 1",
    "select g, ts, x from m partition by g",
    "select tbname, ts, mavg(x, 3) from m partition by tbname",
    "select s, ts, diff(x) from c2 partition by s",
    "select _wstart, n, sum(x) from m partition by n interval(7s) sliding(2s)",
    "select _wstart, v, avg(x) a from m where ts between 1700000000000 and 1700000050000"
    " partition by v interval(5s) fill(prev) having a > 9",
    "select _wstart, _wend, count(*) from m partition by s session(ts, 1s)",
    "select _wstart, tbname, count(*) from m partition by tbname state_window(v)",
    "select count(*), max(c) from (select _wstart, count(*) c from m partition by v interval(1s))",
    "select v, last(x), count(*) from (select ts, v, x from m order by x, ts) group by v",
    "select diff(x) from (select ts, x from c3 order by ts desc)",
    "select count(*) from (select distinct v, x from m)",
    "select * from m where v > 100 order by x",
    "select v, s from c1 union select k, 's1' from plain",
    "select v, x from m union all select k, w from plain",
    "select v, null s from m union all select v, s from c1",
    "select v from m except select k from plain where k > 5",
    "select label, x from m join small on m.v = small.v",
    "select label, x from small left join m on m.v = small.v",
    "select count(*) from m a join m b on a.ts = b.ts and a.g = b.g",
    *(f"select a.ts, b.ts, a.x, b.k from m a {kind} join plain b on a.ts = b.ts and a.v < b.k" for kind in JOINS),
    *(
        f"select a.ts, b.ts, b.x from c0 a {side} asof join c1 b on a.ts >= b.ts {keys} jlimit 2"
        for side in ["left", "right"]
        for keys in ["", "and a.v = b.v"]
    ),
    "select a.ts, count(b.x) from c0 a left window join c1 b on a.v = b.v window_offset(-9s, 9s)",
    "select count(*) from c0 a left window join c1 b window_offset(-9s, 9s) where a.v > 99 having count(*) < 1 limit 2",
]


@pytest.fixture(scope="module")
def meters(tmp_path_factory):
    folder = tmp_path_factory.mktemp("meters")
    output(folder, TABLES)
    return folder


@pytest.mark.optimised(except_every=16)
@pytest.mark.parametrize("query", QUERIES)
def test_parts_do_not_change_the_answer(meters, query):
    # `is null` tells an empty string from a missing one.
    nulls = f"\nprint(toStdJson(select s is null from ({query})))" if query.startswith("select distinct s") else ""
    script = f"{OPEN}r = {query}\nprint(toStdJson(r), schema(r).colDefs.typeString){nulls}"
    assert output(meters, script, "spillThreshold=3e-6") == output(meters, script)


def test_explain_shows_what_spills(meters):
    assert "spill by hash" in output(meters, OPEN + "explain select v, sum(x) from m group by v", "spillThreshold=3e-6")


def test_save_text_takes_a_result_in_parts(meters):
    for name, settings in [("whole", ""), ("parts", "spillThreshold=3e-6")]:
        output(meters, OPEN + f'saveText((select * from m order by x), "{name}.csv")', settings)
    assert (meters / "parts.csv").read_text() == (meters / "whole.csv").read_text() != ""


LARGE = """create database e; use e;
create stable m (ts timestamp, usr int, px double) tags (g int);
"""
for child in range(20):
    LARGE += f"""create table c{child} using m tags ({child % 3});
i = {child} * 150000l + 0..149999; h = (i * i % 2147483579) * i % 2147483579
rows = table(timestamp(1700000000000 + 0..149999) as ts, int(h / 211 % 2000000) as usr, h \\ 4 as px)
insert into c{child} select * from rows; flush database e;
"""


@pytest.fixture(scope="module")
def large(tmp_path_factory):
    folder = tmp_path_factory.mktemp("large")
    output(folder, LARGE)
    return folder


@pytest.mark.optimised
@pytest.mark.parametrize(
    "query",
    [
        "select * from m order by px limit 10 offset 2000000",
        "select usr, sum(px) v from m group by usr order by v desc, usr limit 5",
        "select count(*) from (select distinct usr, g from m)",
        "select max(a) from (select mavg(px, 20) a from m partition by tbname)",
        "select max(a.px - b.usr) from m a join m b on a.ts = b.ts and a.tbname = b.tbname",
    ],
)
def test_a_memory_limit_does_not_change_the_answer(large, query):
    assert output(large, "use e;\n" + query, SHORT) == output(large, "use e;\n" + query)


@pytest.mark.optimised
def test_a_result_that_does_not_fit_is_named(large):
    assert "the result of the query has more than" in run(large, "use e;\nr = select * from m", SHORT).stderr


@pytest.mark.optimised
def test_a_query_that_needs_all_rows_says_so(large):
    assert (
        "needs all its rows at once" in run(large, "use e;\nselect mode(usr), apercentile(px, 50) from m", SHORT).stderr
    )
