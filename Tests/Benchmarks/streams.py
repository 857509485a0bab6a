#!/usr/bin/env python3
"""Feeds streams and engines in batches, beside DuckDB, which computes the same answer at once.

    streams.py --weir PATH [--children N] [--batch N] [--only WORD,...]

Each of `--children` meters sends one row a second. A line of the output is one process. It shows thousands of rows for
a second of processor time, the longest append, and the memory that feeding added. Row counts and the sum of all
numeric cells must agree with DuckDB's, or the exit status is 1.
"""

import argparse
import json
import math
import os
import pathlib
import subprocess
import sys
import tempfile
import time
from dataclasses import dataclass

import duckdb

START = 1_717_200_000_000
ITEMS = "count(*) n, max(price) high, sum(price * qty) amount"


@dataclass(frozen=True)
class Shape:
    # Defines what `step` gives the batches of `rows` to.
    setup: str
    result: str
    answer: str
    seconds: int = 32
    step: str = "sink.append!(parts[k])"


def streams(definitions: list[str], answer: str, seconds: int = 32) -> Shape:
    """Streams on a super table with a child for each meter. The first one writes to `o0`."""
    setup = [
        "create database d; use d;",
        "create stable meters (ts timestamp, price int, qty int, phase int) tags (hall int);",
        'for (k in 0:children) runScript("create table m" + string(k) + " using meters tags (" + string(k % 50) + ")")',
        *(f"create stream s{k} {text.format(target=f'o{k}', factor=k + 1)};" for k, text in enumerate(definitions)),
        "sink = seriesTable(`meters)",
        "rows = select tbname, ts, price, qty, phase from rows",
    ]
    return Shape("\n".join(setup), "select n, high, amount from o0", answer, seconds)


def older(window: str) -> str:
    return (
        "trigger window_close ignore expired 0 into {target} as select _wstart ts, count(*) n, max(price) high, "
        f"sum(price * qty * {{factor}}) amount from meters partition by tbname {window}"
    )


def newer(trigger: str) -> str:
    return f"{trigger} from meters partition by tbname into {{target}} as select _twstart ts, {ITEMS} from %%trows"


def closed(window: str, source: str = "rows") -> str:
    """DuckDB's query for windows with ascending numbers, of which the last one is open."""
    return f"select {ITEMS} from {source} group by meter, {window} having {window} < (select max({window}) from rows)"


TUMBLING = closed("ts // 10000")
SLIDING = (
    f"select {ITEMS} from rows, range(2) t(k) group by meter, ts // 5000 + k "
    "having ts // 5000 + k < (select max(ts // 5000) from rows)"
)
SHAPES = {
    "older, tumbling": streams([older("interval(10s)")], TUMBLING),
    "older, sliding": streams([older("interval(10s) sliding(5s)")], SLIDING),
    "older, states": streams([older("state_window(phase)")], closed("phase")),
    "older, 20 streams": streams([older("interval(10s)")] * 20, TUMBLING, seconds=22),
    "newer, tumbling": streams([newer("interval(10s) sliding(10s)")], TUMBLING),
    "newer, sliding": streams([newer("interval(10s) sliding(5s)")], SLIDING),
    "newer, states": streams([newer("state_window(phase)")], closed("phase")),
    "newer, counts": streams([newer("count_window(10)")], TUMBLING),
    "window engine": Shape(
        "out = table(1:0, `ts`meter`n`high`amount, [TIMESTAMP, INT, LONG, INT, LONG])\n"
        "sink = createTimeSeriesEngine(`e, 10000, 10000, <[count(price), max(price), sum(price * qty)]>, rows, out, "
        "`ts, keyColumn=`meter)",
        "select n, high, amount from out",
        TUMBLING,
    ),
    "look-up join": Shape(
        "out = table(1:0, `meter`price`hall, [INT, INT, INT])\n"
        "halls = table(0..(children - 1) as meter, (0..(children - 1)) % 50 as hall)\n"
        "e = createLookupJoinEngine(`e, rows, halls[0:0], out, <[price, hall]>, `meter)\n"
        "appendForJoin(e, false, halls)\nsink = getLeftStream(e)",
        "out",
        "select meter, price, hall from rows join (select distinct meter, meter % 50 hall from rows) using (meter)",
    ),
    "window join": Shape(
        "out = table(1:0, `ts`meter`price`amount, [TIMESTAMP, INT, INT, LONG])\n"
        "orders = select ts, meter, qty as lot from rows\n"
        "e = createWindowJoinEngine(`e, rows, orders, out, -2000:0, <[price, sum(lot)]>, `meter, timeColumn=`ts)\n"
        "def feed(e, part) { appendForJoin(e, true, part); "
        "appendForJoin(e, false, table(part.ts as ts, part.meter as meter, part.qty as lot)) }",
        "select price, amount from out",
        "select price, sum(qty) over (partition by meter order by ts range 2000 preceding) from rows "
        "qualify ts < (select max(ts) from rows)",
        step="feed(e, parts[k])",
    ),
    "keyed stream table": Shape(
        "sink = keyedStreamTable(`meter`price, 1:0, rows.columnNames(), rows.schema().colDefs.typeInt)",
        "select meter, price from sink",
        "select distinct meter, price from rows",
    ),
}

SCRIPT = """children = {children}
rows = loadText("rows.csv")
rows = select timestamp(ts) as ts, meter, symbol(tbname) as tbname, price, qty, phase from rows
{shape.setup}
go
parts = loop(k -> rows[(k * {batch}):min((k + 1) * {batch}, size(rows))], 0..((size(rows) - 1) / {batch}))
spent = array(LONG, size(parts))
keyboard = file("/dev/stdin")
print("ready")
line = keyboard.readLine()
for (k in 0:size(parts)) {{ start = now(true); {shape.step}; spent[k] = now(true) - start }}
result = {shape.result};
print("fed")
line = keyboard.readLine()
total = 0.0
for (column in result.values()) total += nullFill(sum(double(column)), 0.0)
print(toStdJson((size(result), format(total, "0.0"), max(spent))))
"""


@dataclass(frozen=True)
class Run:
    seconds: float
    row_count: int
    total: float
    longest_ms: float = 0
    added_mb: float = 0


def megabytes(pid: int, key: str) -> float:
    lines = pathlib.Path(f"/proc/{pid}/status").read_text().splitlines()
    return next(int(line.split()[1]) for line in lines if line.startswith(key)) / 1024


def run_weir(args: argparse.Namespace, shape: Shape, folder: str) -> Run:
    pathlib.Path(folder, "feed.dos").write_text(SCRIPT.format(shape=shape, children=args.children, batch=args.batch))
    command = [args.weir, "--no-init", "--home", "home", "feed.dos"]
    env = dict(os.environ, TZ="UTC", WEIR_THREADS="2")
    with subprocess.Popen(
        command, cwd=folder, env=env, text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE
    ) as weir:
        assert weir.stdin and weir.stdout
        # The clock of a process's processor time, as clock_getcpuclockid(3) gives it on Linux.
        clock = ~weir.pid << 3 | 2
        if weir.stdout.readline() != "ready\n":
            sys.exit("the script has failed before its first batch")
        pathlib.Path(f"/proc/{weir.pid}/clear_refs").write_text("5")
        start, before = time.clock_gettime(clock), megabytes(weir.pid, "VmRSS")
        print(file=weir.stdin, flush=True)
        if weir.stdout.readline() != "fed\n":
            sys.exit("the script has failed at a batch")
        seconds, added = time.clock_gettime(clock) - start, megabytes(weir.pid, "VmHWM") - before
        print(file=weir.stdin, flush=True)
        row_count, total, longest = json.loads(weir.stdout.readline())
    return Run(seconds, row_count, float(total), longest / 1e6, added)


def run_duckdb(connection: duckdb.DuckDBPyConnection, shape: Shape) -> Run:
    start = time.process_time()
    connection.execute(f"create or replace table result as {shape.answer}").fetchall()
    seconds = time.process_time() - start
    row_count, *sums = connection.execute("select count(*), sum(columns(*)::double) from result").fetchall()[0]
    return Run(seconds, row_count, sum(sums))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--weir", required=True, type=os.path.abspath)
    parser.add_argument("--children", type=int, default=10_000, help="meters, each a child table or a key")
    parser.add_argument("--batch", type=int, default=10_000, help="rows of one append")
    parser.add_argument("--only", default="", help="words in the names of shapes")
    args = parser.parse_args()
    if min(args.children, args.batch) < 1:
        parser.error("--children and --batch are 1 or more")
    connection, differs = duckdb.connect(config={"threads": 2}), False
    print(f"{'':20}{'k/cpu s':>9}{'DuckDB':>9}{'max, ms':>9}{'+MB':>6}")
    for name, shape in SHAPES.items():
        if not any(word in name for word in args.only.split(",")):
            continue
        count = shape.seconds * args.children
        connection.execute(
            f"""create or replace table rows as
            select {START} + second * 1000 ts, meter, 'm' || meter tbname, (hash(i) % 1000)::int price,
              (1 + hash(-i) % 50)::int qty, (second // 10)::int phase
            from (select i, i // {args.children} as second, (i % {args.children})::int meter
              from range({count}) t(i))"""
        )
        with tempfile.TemporaryDirectory() as folder:
            connection.execute(f"copy rows to '{folder}/rows.csv'")
            ours, theirs = run_weir(args, shape, folder), run_duckdb(connection, shape)
        agrees = ours.row_count == theirs.row_count and math.isclose(ours.total, theirs.total, rel_tol=1e-9)
        differs |= not agrees
        print(
            f"{name:20}{count / ours.seconds / 1000:9.0f}{count / theirs.seconds / 1000:9.0f}{ours.longest_ms:9.0f}"
            f"{ours.added_mb:6.0f}{'' if agrees else f'  DIFFERS {ours} {theirs}'}",
            flush=True,
        )
    return int(differs)


if __name__ == "__main__":
    sys.exit(main())
