"""Jobs on Flink within one JVM: random definitions, and a case for each known trap. `.ci/flink` runs them."""

import csv
import os
import random
import re
import shutil
from pathlib import Path

import flink_definitions
import pytest
from flink_rig import finish, start, wait_for

METERS = """ts,v,x,street,tbname
2024-03-29 23:59:59.999,1,1000000.1,"a,""b\"\"",m1
2024-03-30 00:00:09.999,2,1000000.2,"a,""b\"\"",m1
2024-03-30 00:00:20,,1000000.4,"a,""b\"\"",m1
2024-03-30 00:00:20,2147483647,,,m2
2024-03-30 00:00:21,2147483647,,,m2
"""
TRADES = """day;clock;sym;qty
2024-01-02;09:30:07;a;1
2024-01-02;09:30:08;a;2
2024-01-02;09:30:09;"x'); --\n\\";
2024-01-02;09:30:21;a;7
2024-01-02;09:30:22;ü;-7
"""
TRAPS = r"""
create database p; use p; create stable meters (ts timestamp, v int, x double) tags (street varchar(9));
insert into m1 using meters tags ('ignored') values ('2024-03-30 00:00:01', 100, 100);
integers = select tbname, avg(v), sum(v), stddev(v) from meters group by tbname;
large = select stddev(x) from meters group by tbname;
create stream sessions into o1 as select _wstart, _wend, count(*) from meters partition by street session(ts, 10s);
create stream days into o2 as select _wstart, count(*) from meters interval(1d);
create stream `up/..` into o3 as select ts, v + 1 `a"; --` from meters where v < 2 partition by tbname;
nothing = select _wstart, count(*) from meters where v < 0 interval(1s);

trades = table(1:0, `day`clock`sym`qty, [DATE, SECOND, SYMBOL, INT])
bars = table(1:0, `time`sym`mean, [DATETIME, SYMBOL, INT])
createTimeSeriesEngine(name="bars", windowSize=7, step=7, metrics=<avg(qty)>, dummyTable=trades, outputTable=bars,
  timeColumn=`day`clock, keyColumn=`sym)
nulls = select count(*), sum(qty) / 2 as half, std(qty) from trades where qty < 5 group by sym order by half desc
strings = select count(*) as "a`b\"*/", max(clock), min(day) from trades where sym in ["x'); --\n\\", "ü"] group by sym
create table p.change (ts timestamp, v int);
hours = select _wstart, _wend, sum(v) from p.change interval(1h);
create table p.empty (ts timestamp, v int);
silent = select _wstart, sum(v) from p.empty session(ts, 1s);
"""
INPUTS = {
    "meters": METERS,
    "trades": TRADES,
    "change": "ts,v\n2024-03-31T00:30:00Z,1\n2024-03-31T01:30:00Z,2\n",
    "empty": "ts,v\n",
}


def listening_addresses(parent):
    """The local addresses of the listening sockets of the children of a process, as Linux writes them."""
    children = " ".join(path.read_text() for path in Path(f"/proc/{parent}/task").glob("*/children")).split()
    try:
        links = {os.readlink(path) for child in children for path in Path(f"/proc/{child}/fd").iterdir()}
    except FileNotFoundError:
        return set()
    lines = [line.split() for path in Path("/proc/net").glob("tcp*") for line in path.read_text().splitlines()[1:]]
    return {line[1].split(":")[0] for line in lines if line[3] == "0A" and f"socket:[{line[9]}]" in links}


@pytest.fixture(scope="module")
def traps(tmp_path_factory):
    """All traps in one run with `--verify`. Gives the folder, and the addresses that Flink listened on."""
    folder, addresses = tmp_path_factory.mktemp("traps"), set()
    for table, text in INPUTS.items():
        (folder / f"{table}.csv").write_text(text)
    inputs = [f"{table}={table}.csv" for table in INPUTS]
    process = start(folder, TRAPS, "--input", *inputs, "--verify", TZ="Europe/Berlin")
    wait_for(lambda: addresses.update(listening_addresses(process.pid)) or process.poll() is not None, 1200)
    status, output, errors = finish(folder, process)
    assert status == 0, output + errors
    return folder, addresses


@pytest.mark.parametrize(
    ("name", "rows"),
    [
        ("integers", [["m1", "1.5", "3", "0.5"], ["m2", "2.147483647E9", "4294967294", "0.0"]]),
        (
            "sessions",
            [
                ["2024-03-29 23:59:59.999", "2024-03-30 00:00:09.999", "2", 'a,"b"'],
                ["2024-03-30 00:00:20.000", "2024-03-30 00:00:20.000", "1", 'a,"b"'],
                ["2024-03-30 00:00:20.000", "2024-03-30 00:00:21.000", "2", ""],
            ],
        ),
        ("days", [["2024-03-29 00:00:00.000", "1"], ["2024-03-30 00:00:00.000", "4"]]),
        ("up%2F..", [["2024-03-29 23:59:59.999", "2.0", "m1"]]),
        ("nothing", []),
        ("silent", []),
        ("bars", [["2024-01-02 09:30:14", "a", "2"]]),
        ("nulls", [["a", "2", "1", "0.7071067811865476"], ["x'); --\n\\", "1", "", ""], ["ü", "1", "-4", ""]]),
        ("strings", [["x'); --\n\\", "1", "09:30:09", "2024-01-02"], ["ü", "1", "09:30:22", "2024-01-02"]]),
        (
            "hours",
            [
                ["2024-03-31 01:00:00.000", "2024-03-31 03:00:00.000", "1"],
                ["2024-03-31 03:00:00.000", "2024-03-31 04:00:00.000", "2"],
            ],
        ),
    ],
)
def test_trap(traps, name, rows):
    files = list((traps[0] / "out" / name).iterdir())
    assert sorted(row for path in files for row in csv.reader(path.read_text().splitlines(keepends=True))) == rows


def test_flink_listens_on_loopback_only(traps):
    assert traps[1] and traps[1] <= {"0100007F", "0000000000000000FFFF00000100007F"}


def test_rows_dropped_as_late_are_noticed(tmp_path):
    """A wrapper of `java` reverses the copy that Weir has checked, as if Flink read several files in any order."""
    (tmp_path / "bin").mkdir()
    reverse = "sort -r -o out/.incomplete/input1.csv out/.incomplete/input1.csv"
    (tmp_path / "bin/java").write_text(f'#!/bin/sh\n{reverse}\nexec "{shutil.which("java")}" "$@"\n')
    (tmp_path / "bin/java").chmod(0o755)
    (tmp_path / "t.csv").write_text("ts,v\n" + "".join(f"{10**12 + n * 2000},1\n" for n in range(100_000)))
    script = "create database p; use p; create table t (ts timestamp, v int); select count(*) from t session(ts, 1s);"
    status, _, errors = finish(tmp_path, start(tmp_path, script, "--input", "t=t.csv", JAVA_HOME=str(tmp_path)))
    assert status == 1 and re.search(r"Flink used \d+ of 100000 rows", errors), errors
    assert not list((tmp_path / "out").iterdir())


def test_thirty_random_definitions(tmp_path):
    chance = random.Random(int(os.environ.get("WEIR_TEST_SEED", "1")))
    (tmp_path / "rows.csv").write_text(flink_definitions.rows(chance, 1500))
    script = flink_definitions.TABLES + "\n".join(flink_definitions.Definitions(chance).some(30))
    process = start(tmp_path, script, "--input", "meters=rows.csv", "trades=rows.csv", "--verify", TZ="Asia/Kolkata")
    status, output, errors = finish(tmp_path, process)
    assert status == 0, output + errors
    counts = [int(count) for count in re.findall(r"^d\d+: (\d+) rows?, equal$", output, re.MULTILINE)]
    assert len(counts) == 30 and counts.count(0) < 5, output


def test_random_definitions_at_the_ends_of_the_types(tmp_path):
    chance = random.Random(int(os.environ.get("WEIR_TEST_SEED", "1")))
    (tmp_path / "rows.csv").write_text(flink_definitions.end_rows(chance, 400))
    script = flink_definitions.ENDS + "\n".join(flink_definitions.EndDefinitions(chance).some(15))
    process = start(tmp_path, script, "--input", "limits=rows.csv", "extremes=rows.csv", "--verify")
    status, output, errors = finish(tmp_path, process)
    assert (status, len(re.findall(r"^e\d+: \d+ rows?, equal$", output, re.MULTILINE))) == (0, 15), output + errors


def test_signed_zeros_and_large_integers(tmp_path):
    script = """t = table(1:0, `ts`c`h`i`l`f`d`id, [TIMESTAMP, CHAR, SHORT, INT, LONG, FLOAT, DOUBLE, INT])
    zeros = select count(*) from t where f in (0.0, 1.5) or d = 0 or d = 1.5 group by d, -f
    large = select sum(l % 4611686018427387905l) as a, max(l / -3) as b, min(l % c) as r, max(l / i) as q,
      count(l + 1) as n, max(i * c - h) as m, min(c + c) as w from t group by id
    create database p; use p;
    create table u (ts timestamp, c tinyint, h smallint, i int, l bigint, f float, d double, id int);
    series = select count(*) from u where f != 0 or d in (0.0, 1.5) group by d * 0, f;
    rounded = select max(l % 4611686018427387905) a, min(l % i) b, max(c % l) r, min(l % (-3)) q from u group by id;"""
    (tmp_path / "t.csv").write_text(flink_definitions.end_rows(random.Random(1), 400))
    status, output, errors = finish(tmp_path, start(tmp_path, script, "--input", "t=t.csv", "u=t.csv", "--verify"))
    assert (status, output.count(" rows, equal")) == (0, 4), output + errors


def test_all_types_come_back(tmp_path):
    script = """t = table(1:0, `a`b`c`d`e`f`g, [TIME, MINUTE, DATEHOUR, CHAR, SHORT, BOOL, FLOAT])
    each_type = select max(a), max(b), max(c), max(d), min(e * e), max(f), sum(f), max(g * 3) from t group by f
    either = select count(*) from t where f or e not in (0, 2), f or not f group by f
    sums = table(1:0, `a`n, [TIME, LONG])
    createTimeSeriesEngine("clock", 2000, 1000, <sum(e)>, t, sums, `a)
    create database p; use p; create table u (ts timestamp, v int, k int);
    lone = select max(v) from u group by k order by 1;"""
    rows = ["09:30:00.500,09:30m,2024.01.02T09,7,300,true,0.1", "09:30:02.000,,,,,,", "09:30:05.000,10:00m,,8,2,false,"]
    (tmp_path / "t.csv").write_text("\n".join(["a,b,c,d,e,f,g", *rows, ""]))
    (tmp_path / "u.csv").write_text("ts,v,k\n1,,1\n2,5,2\n3,4,3\n")
    status, output, errors = finish(tmp_path, start(tmp_path, script, "--input", "t=t.csv", "u=u.csv", "--verify"))
    lines = ["each_type: 3 rows, equal", "either: 1 row, equal", "clock: 4 rows, equal", "lone: 3 rows, equal"]
    assert (status, output.splitlines()) == (0, lines), errors


def test_example(tmp_path):
    examples = Path(__file__).parents[2] / "examples"
    script, rows = (examples / "scale_out.dos").read_text(), examples / "data/meters.csv"
    status, output, errors = finish(tmp_path, start(tmp_path, script, "--input", f"meters={rows}", "--verify"))
    assert (status, output) == (0, "streets: 24 rows, equal\nhours: 12 rows, equal\n"), errors
