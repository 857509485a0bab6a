"""Streams that take large batches of one table, on several threads, write what their queries give."""

import json
import os
import subprocess

import pytest

from conftest import BINARY

ITEMS = [
    "count(*), count(x), sum(v), avg(v), min(v), max(x), sum(x * 2)",
    "max(v), note",
    "first(x), last(note), spread(v), max(note)",
]
WINDOWS = ["partition by tbname interval(2s)", "where v > 2 partition by g interval(3s) sliding(1s)"]
QUERIES = [f"select _wstart w, {items} from m {window}" for items in ITEMS for window in WINDOWS]
TABLES = """
create database d; use d;
create stable m (ts timestamp, v int, x double, note varchar(8)) tags (g int);
for (k in 0:100) runScript("create table c" + string(k) + " using m tags (" + string(k % 3) + ")")
names = symbol("c" + string(0..99))
def batch(names, start, count) {
  k = 0..(count - 1)
  v = (k * 7 + start) % 11
  v[k % 13 == 0] = NULL
  return table(names[k % size(names)] as tbname, timestamp(1700000040000 + start + k / size(names) * 100) as ts, v,
    v * 0.25 - 1 as x, "n" + string(k % 17) as note)
}
go
"""


def answers(script, threads=1, *options):
    """The values of the columns of each table that a script shows."""
    run = subprocess.run(
        [BINARY, "--no-init", "--json", *options, "-c", TABLES + script],
        env={**os.environ, "WEIR_THREADS": str(threads)},
        capture_output=True,
        text=True,
        timeout=600,
    )
    assert run.returncode == 0, run.stdout + run.stderr
    records = map(json.loads, run.stdout.splitlines())
    return [[column["data"] for column in record["columns"]] for record in records if "columns" in record]


def rows(columns, width):
    return sorted(zip(*columns[:width], strict=True), key=repr)


@pytest.mark.optimised
@pytest.mark.parametrize("threads", [1, 3])
def test_streams_equal_their_queries(threads):
    script = [f"create stream s{k} trigger at_once ignore expired 0 into o{k} as {q};" for k, q in enumerate(QUERIES)]
    comparisons = [f"select * from o{k};\n{query};" for k, query in enumerate(QUERIES)]
    for change in [
        "seriesTable(`m).append!(batch(names, 0, 5000));",
        "seriesTable(`m).append!(batch(names, 5000, 5000)); seriesTable(`m).append!(batch(names, 1050, 4500));",
        "seriesTable(`m).append!(batch(names, 2000, 300));",
        "delete from m where ts >= 1700000041000 and ts < 1700000044500;",
    ]:
        script += [change, *comparisons]
    tables = answers("\n".join(script), threads)
    assert len(tables) == 8 * len(QUERIES)
    for written, computed in zip(tables[::2], tables[1::2], strict=True):
        assert computed[0]
        assert rows(written, len(computed)) == rows(computed, len(computed))


def test_folded_open_windows_take_timely_and_late_rows(tmp_path):
    windows = ["interval(1d)", "session(ts, 1h)", "state_window(cast(v > 99 as int))"]
    items = "count(*), sum(v), max(x), last(note)"
    queries = [f"select _wstart w, {items} from m where v >= 0 partition by tbname {window}" for window in windows]
    script = [f"create stream s{k} trigger at_once ignore expired 0 into o{k} as {q};" for k, q in enumerate(queries)]
    # The third batch is late but follows the folded rows, and the fourth lies among them.
    for start in (0, 100_000, 100_050, 20_050):
        script += [f"seriesTable(`m).append!(batch(names[:5], {start}, 4500));"]
        script += [f"select * from o{k};\n{query};" for k, query in enumerate(queries)]
        script += ["flush database d;"] * (start == 0)
    tables = answers("\n".join(script), 3, "--home", tmp_path)
    assert len(tables) == 8 * len(queries)
    for written, computed in zip(tables[::2], tables[1::2], strict=True):
        assert len(computed[0]) == 5
        assert rows(written, len(computed)) == rows(computed, len(computed))


def test_a_partition_keeps_its_rows_while_the_others_get_late_rows():
    written, computed = answers(
        """
        create stream s interval(10s) sliding(10s) from m partition by tbname into o as
          select _twstart w, _twrownum n, sum(v) total from %%trows;
        seriesTable(`m).append!(batch(names, 0, 80100));
        seriesTable(`m).append!(batch(names[1:], 50, 99));
        seriesTable(`m).append!(batch(names[0:1], 20050, 3));
        select w, n, total from o;
        select _wstart w, count(*), sum(v) from m where ts < 1700000120000 partition by tbname interval(10s);
        """
    )
    assert len(computed[0]) == 800
    assert rows(written, 3) == rows(computed, 3)


def test_symbols_name_a_child_that_was_made_again():
    [counts] = answers(
        """
        seriesTable(`m).append!(batch(names, 0, 200));
        drop table c5;
        create table c5 using m tags (9);
        seriesTable(`m).append!(batch(names, 1000, 300));
        select count(*) from m where g = 9;
        """
    )
    assert counts == [[3]]


@pytest.mark.optimised
@pytest.mark.parametrize("threads", [1, 2])
def test_a_stream_that_fills_the_memory_holds_no_other(threads):
    items = ", ".join(f"first(v + {k}), last(v + {k})" for k in range(4))
    [states] = answers(
        f"""
        setMaxMemSize(0.15)
        create table n (ts timestamp, v int);
        create stream big trigger at_once into o1 as select _wstart w, {items} from n interval(1a);
        create stream small trigger at_once into o2 as
          select _wstart w, min(md5(cast(v as varchar(9)))) from n interval(1d);
        k = 0..299999
        seriesTable(`n).append!(table(timestamp(1700000040000 + k) as ts, k % 10 as v));
        select stream_name, status from information_schema.ins_streams;
        """,
        threads,
    )
    assert rows(states, 2) == [("big", "held"), ("small", "ready")]


def test_equivalent_names_mean_one_table():
    [counts] = answers(
        """
        create table `K` using m tags (1);
        insert into `\N{KELVIN SIGN}` (ts) values (1700000000000);
        select count(*) from `K`;
        """
    )
    assert counts == [[1]]
