#!/usr/bin/env python3
"""Feeds streams and engines in batches, beside DuckDB, which computes the same answer at once.

    streams.py --weir PATH [--children N] [--batch N] [--only WORD,...] [--runs N] [--flink] [--goals]

Each of `--children` meters sends one row a second. A line of the output is one process. It shows thousands of rows for
a second of processor time, the longest append, and the memory that feeding added. Row counts and the sum of all
numeric cells must agree with DuckDB's, or the exit status is 1. Streams put off their output until it is read, so the
time includes reading the output of all of them, and `read` is the time of that.

`share` is Weir's rate as a share of DuckDB's, and `fed` is the same without that reading. `--goals` runs the four
shapes that have a goal for `fed`, and the exit status is 1 if one misses it. The goals hold for the default sizes.

`--flink` adds the rate of Flink SQL, without its start: see StreamRate.java. That needs a JDK 17, and
`pip install --no-deps apache-flink-libraries`.
"""

import argparse
import functools
import json
import math
import os
import pathlib
import statistics
import subprocess
import sys
import sysconfig
import tempfile
import time
from dataclasses import dataclass, replace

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
    # The query for Flink, whose column `cells` is the sum of a row; empty where Flink SQL has no such window.
    flink: str = ""
    stream_count: int = 1
    # Milliseconds that are added to the time of row `i`, in DuckDB's SQL.
    shift: str = "0"
    # The least share of DuckDB's rate while rows are fed.
    goal: float = 0


def streams(definitions: list[str], answer: str, flink: str = "", seconds: int = 32) -> Shape:
    """Streams on a super table with a child for each meter. The first one writes to `o0`."""
    setup = [
        "create database d; use d;",
        "create stable meters (ts timestamp, price int, qty int, phase int) tags (hall int);",
        'for (k in 0:children) runScript("create table m" + string(k) + " using meters tags (" + string(k % 50) + ")")',
        *(f"create stream s{k} {text.format(target=f'o{k}', factor=k + 1)};" for k, text in enumerate(definitions)),
        "sink = seriesTable(`meters)",
        "rows = select tbname, ts, price, qty, phase from rows",
    ]
    count = len(definitions)
    reads = "".join(f"other = select count(*) from o{k}; " for k in range(1, count))
    queries = [
        f"select count(*) + max(price) + sum(cast(price as bigint) * qty * {k}) / {k} cells from {flink} "
        f"group by meter, window_start, window_end having extract(second from window_end) < {seconds}"
        for k in range(1, count + 1)
    ]
    return Shape(
        "\n".join(setup),
        f"select n, high, amount from o0; {reads}",
        answer,
        seconds,
        flink=" union all ".join(queries) if flink else "",
        stream_count=count,
    )


def older(window: str, where: str = "") -> str:
    return (
        "trigger window_close ignore expired 0 into {target} as select _wstart ts, count(*) n, max(price) high, "
        f"sum(price * qty * {{factor}}) amount from meters {where} partition by tbname {window}"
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
TUMBLE = "tumble(table readings, descriptor(ts), interval '10' second)"
HOP = "hop(table readings, descriptor(ts), interval '5' second, interval '10' second)"
SHAPES = {
    "older, tumbling": streams([older("interval(10s)")], TUMBLING, TUMBLE),
    "older, sliding": streams([older("interval(10s) sliding(5s)")], SLIDING, HOP),
    "older, sessions": streams(
        [older("session(ts, 1500a)", "where phase % 2 = 0")],
        f"select {ITEMS} from rows where phase % 2 = 0 group by meter, phase",
        "session(table bursts partition by meter, descriptor(ts), interval '1.5' second)",
    ),
    "older, states": streams([older("state_window(phase)")], closed("phase")),
    "older, 20 streams": streams([older("interval(10s)")] * 20, TUMBLING, TUMBLE, seconds=22),
    "newer, tumbling": streams([newer("interval(10s) sliding(10s)")], TUMBLING, TUMBLE),
    "newer, sliding": streams([newer("interval(10s) sliding(5s)")], SLIDING, HOP),
    "newer, states": streams([newer("state_window(phase)")], closed("phase")),
    "newer, sessions": streams(
        [newer("session(ts, 1500a)").replace(" into ", " stream_options(pre_filter(phase % 2 = 0)) into ")],
        f"select {ITEMS} from rows where phase % 2 = 0 group by meter, phase",
    ),
    "newer, counts": streams([newer("count_window(10)")], TUMBLING),
    "window engine": Shape(
        "out = table(1:0, `ts`meter`n`high`amount, [TIMESTAMP, INT, LONG, INT, LONG])\n"
        "sink = createTimeSeriesEngine(`e, 10000, 10000, <[count(price), max(price), sum(price * qty)]>, rows, out, "
        "`ts, keyColumn=`meter)",
        "select n, high, amount from out",
        TUMBLING,
        flink=streams([""], TUMBLING, TUMBLE).flink,
    ),
    "look-up join": Shape(
        "out = table(1:0, `meter`price`hall, [INT, INT, INT])\n"
        "halls = table(0..(children - 1) as meter, (0..(children - 1)) % 50 as hall)\n"
        "e = createLookupJoinEngine(`e, rows, halls[0:0], out, <[price, hall]>, `meter)\n"
        "appendForJoin(e, false, halls)\nsink = getLeftStream(e)",
        "out",
        "select meter, price, hall from rows join (select distinct meter, meter % 50 hall from rows) using (meter)",
        flink="select r.meter + price + hall cells from readings r, lateral table(halls(r.arrival)) h "
        "where r.meter = h.meter",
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
        flink="select cells from (select ts, price + sum(qty) over (partition by meter order by ts "
        "range interval '2' second preceding) cells from readings) where extract(second from ts) < 31",
    ),
    "keyed stream table": Shape(
        "sink = keyedStreamTable(`meter`price, 1:0, rows.columnNames(), rows.schema().colDefs.typeInt)",
        "select meter, price from sink",
        "select distinct meter, price from rows",
        flink="select meter + price cells from (select meter, price, row_number() over "
        "(partition by pass, meter, price order by arrival) n from readings) where n = 1",
    ),
}


def with_goal(goal: float, definitions: list[str], answer: str, seconds: int, shift: str = "0") -> Shape:
    """Streams on a table without `phase`. DuckDB groups by the names of the meters, as the streams do."""
    shape = streams(definitions, answer.replace("by meter", "by tbname"), seconds=seconds)
    setup = shape.setup.replace(", phase int", "").replace(", phase", "")
    return replace(shape, setup=setup, shift=shift, goal=goal)


# A trigger has a watermark for each partition.
TUMBLING_BY_METER = (
    f"select {ITEMS} from rows group by meter, ts // 10000 "
    "qualify ts // 10000 < max(ts // 10000) over (partition by meter)"
)
LATE = "if(second >= 20 and hash(hash(i)) % 20 = 0, -15500, 0)"
# Each meter sends four rows in ten seconds.
BURSTS = "second // 4 * 6000"
GOALS = {
    "newer, first window": with_goal(0.3, [newer("interval(10s) sliding(10s)")], TUMBLING_BY_METER, 12),
    "older, late rows": with_goal(0.4, [older("interval(10s)")], TUMBLING, 60, LATE),
    "older, 20 streams": with_goal(0.08, [older("interval(10s)")] * 20, TUMBLING, 22),
    "older, sessions": with_goal(0.3, [older("session(ts, 2s)")], TUMBLING, 60, BURSTS),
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
print("fed")
line = keyboard.readLine()
start = now(true)
result = {shape.result};
reading = now(true) - start
print("read")
line = keyboard.readLine()
total = 0.0
for (column in result.values()) total += nullFill(sum(double(column)), 0.0)
print(toStdJson((size(result), format(total, "0.0"), max(spent), reading)))
"""


@dataclass(frozen=True)
class Run:
    seconds: float
    row_count: int
    total: float
    longest_ms: float = 0
    read_ms: float = 0
    added_mb: float = 0
    feeding_seconds: float = 0

    def agrees(self, other: "Run") -> bool:
        return self.row_count == other.row_count and math.isclose(self.total, other.total, rel_tol=1e-9)


def megabytes(pid: int, key: str) -> float:
    lines = pathlib.Path(f"/proc/{pid}/status").read_text().splitlines()
    return next(int(line.split()[1]) for line in lines if line.startswith(key)) / 1024


def run_weir(args: argparse.Namespace, shape: Shape, folder: str) -> Run:
    pathlib.Path(folder, "feed.dos").write_text(SCRIPT.format(shape=shape, children=args.children, batch=args.batch))
    command = [args.weir, "--no-init", "--home", tempfile.mkdtemp(dir=folder), "feed.dos"]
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
        feeding_seconds = time.clock_gettime(clock) - start
        print(file=weir.stdin, flush=True)
        if weir.stdout.readline() != "read\n":
            sys.exit("the script has failed at reading the output")
        seconds, added = time.clock_gettime(clock) - start, megabytes(weir.pid, "VmHWM") - before
        print(file=weir.stdin, flush=True)
        row_count, total, longest, reading = json.loads(weir.stdout.readline())
    return Run(seconds, row_count, float(total), longest / 1e6, reading / 1e6, added, feeding_seconds)


def run_duckdb(connection: duckdb.DuckDBPyConnection, shape: Shape) -> Run:
    start = time.process_time()
    connection.execute(f"create or replace table result as {shape.answer}").fetchall()
    seconds = time.process_time() - start
    row_count, *sums = connection.execute("select count(*), sum(columns(*)::double) from result").fetchall()[0]
    return Run(seconds, row_count, sum(sums))


class Flink:
    """One JVM that runs StreamRate.java for each query."""

    def __init__(self, folder: str) -> None:
        jars = f"{sysconfig.get_path('purelib')}/pyflink/lib/*"
        source = pathlib.Path(__file__).with_name("StreamRate.java")
        subprocess.run(["javac", "-nowarn", "-proc:none", "-cp", jars, "-d", folder, source], check=True)
        self.process = subprocess.Popen(
            ["java", "-XX:+UseParallelGC", "-Xms3g", "-Xmx3g", "-cp", f"{folder}:{jars}", "StreamRate"],
            cwd=folder,
            text=True,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
        )
        # Streams of both forms have the same query.
        self.run = functools.cache(self.measure)

    def measure(self, query: str, stream_count: int) -> Run:
        assert self.process.stdin and self.process.stdout
        passes = 8 if stream_count == 1 else 2
        print(passes, query, file=self.process.stdin, flush=True)
        line = next((line for line in self.process.stdout if line.startswith("[")), None)
        if line is None:
            sys.exit("Flink has failed")
        seconds, row_count, total = json.loads(line)
        return Run(seconds, row_count / (passes * stream_count), total / (passes * stream_count))


def measure(args: argparse.Namespace, name: str, shape: Shape, folder: str, flink: Flink | None) -> bool:
    """Prints the line of a shape, and tells whether the answers agree and the goal is met."""
    count = shape.seconds * args.children
    with duckdb.connect(config={"threads": 2}) as connection:
        connection.execute(
            f"""create table rows as
            select {START} + second * 1000 + {shape.shift} ts, meter, 'm' || meter tbname,
              (hash(i) % 1000)::int price, (1 + hash(-i) % 50)::int qty, (second // 10)::int phase
            from (select i, i // {args.children} as second, (i % {args.children})::int meter
              from range({count}) t(i))"""
        )
        connection.execute(f"copy rows to '{folder}/rows.csv'")
        batch = median([run_duckdb(connection, shape) for _ in range(5)])
    runs = [run_weir(args, shape, folder) for _ in range(args.runs)]
    ours = median(runs)
    fed_share = batch.seconds / statistics.median(run.feeding_seconds for run in runs)
    peer = flink.run(shape.flink, shape.stream_count) if flink and shape.flink else None
    rates = "".join(f"{count / run.seconds / 1000:9.0f}" if run else f"{'-':>9}" for run in (ours, batch, peer))
    differing = [run for run in (ours, peer) if run and not run.agrees(batch)]
    print(
        f"{name:20}{rates}{ours.longest_ms:9.0f}{ours.read_ms:10.0f}{ours.added_mb:6.0f}"
        + f"{batch.seconds / ours.seconds:7.3f}{fed_share:7.3f}"
        + (f"  MISSES {shape.goal}" if fed_share < shape.goal else "")
        + "".join(f"  DIFFERS {run} {batch}" for run in differing),
        flush=True,
    )
    return not differing and fed_share >= shape.goal


def median(runs: list[Run]) -> Run:
    return sorted(runs, key=lambda run: run.seconds)[len(runs) // 2]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--weir", required=True, type=os.path.abspath)
    parser.add_argument("--children", type=int, default=10_000, help="meters, each a child table or a key")
    parser.add_argument("--batch", type=int, default=10_000, help="rows of one append")
    parser.add_argument("--only", default="", help="words in the names of shapes")
    parser.add_argument("--runs", type=int, default=3, help="processes of Weir for a shape, of which the median counts")
    parser.add_argument("--flink", action="store_true", help="measure Flink, too")
    parser.add_argument("--goals", action="store_true", help="run the shapes that have a goal, and check it")
    args = parser.parse_args()
    if min(args.children, args.batch, args.runs) < 1:
        parser.error("--children, --batch and --runs are 1 or more")
    # All processes get the same two cores.
    os.sched_setaffinity(0, sorted(os.sched_getaffinity(0))[:2])
    shapes = GOALS if args.goals else SHAPES
    names = [name for name in shapes if any(word in name for word in args.only.split(","))]
    print(
        f"{'k rows/cpu s':20}{'Weir':>9}{'DuckDB':>9}{'Flink':>9}{'max, ms':>9}{'read, ms':>10}{'+MB':>6}"
        f"{'share':>7}{'fed':>7}"
    )
    with tempfile.TemporaryDirectory() as folder:
        flink = Flink(folder) if args.flink else None
        try:
            agreements = [measure(args, name, shapes[name], folder, flink) for name in names]
        finally:
            if flink:
                flink.process.kill()
                flink.process.wait()
    return int(not all(agreements))


if __name__ == "__main__":
    sys.exit(main())
