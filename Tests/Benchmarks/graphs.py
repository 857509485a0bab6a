#!/usr/bin/env python3
"""The time of a stream graph, as a multiple of that of the same engines wired by hand.

    graphs.py WEIR [SCALE]

A persisted source feeds a filter, bars and a moving average, in batches and row by row, with and without checkpoints.
The two forms alternate, and the medians count. The exit status is 1 above 1.1. Needs only Python.
"""

import statistics
import subprocess
import sys
import tempfile

GOAL, ROUNDS = 1.1, 5
START = """names = `time`sym`price
types = [TIMESTAMP, SYMBOL, DOUBLE]
bars = <[avg(price) as mean]>
means = <[time, mavg(mean, 5) as smooth]>
def valid(rows) { return select * from rows where price > 0 }
"""
GRAPH = """g = createStreamGraph("bench")
out = g.source("ticks", names, types){step}.timeSeriesEngine(100, 100, bars, `time, false, `sym)
  .reactiveStateEngine(means, `sym).sink("results")
g.submit({{"enable": {is_saved}}})
ticks = orca_table.ticks
results = orca_table.results
"""
BY_HAND = """enableTableShareAndPersistence(streamTable(1:0, names, types), `ticks)
enableTableShareAndPersistence(streamTable(1:0, `sym`time`smooth, [SYMBOL, TIMESTAMP, DOUBLE]), `results)
second = createReactiveStateEngine(`second, means, table(1:0, `time`sym`mean, types), results, `sym{snapshots})
first = createTimeSeriesEngine(`first, 100, 100, bars, ticks, second, `time, false, `sym{snapshots})
def pass(mutable engine, rows) {{ engine.append!(valid(rows)) }}
topic = subscribeTable(, `ticks, `a, -3, {handler}, true, persistOffset={is_saved})
"""
FEED = """def feed(mutable ticks, size, count) {{
  sym = symbol(take("S" + string(1..100), size))
  rows = table(timestamp(take(0, size)) as time, sym, 1.0 + 1..size as price)
  for (i in 1..count) {{
    rows[`time] = take(timestamp(i * 20), size)
    ticks.append!(rows)
  }}
  flushStreaming()
}}
start = now(true)
feed(ticks, {size}, {count})
print((now(true) - start) / 1e9)
print(getPersistenceMeta(results).totalSize)
"""
SNAPSHOTS = ", snapshotDir=getHomeDir(), snapshotIntervalInMsgCount=2000000000"


def measure(weir: str, script: str) -> tuple[float, int]:
    """The seconds of the feed, and the number of results."""
    with tempfile.TemporaryDirectory() as home:
        done = subprocess.run([weir, "--home", home, "-c", script], capture_output=True, text=True)
    if done.returncode:
        sys.exit(done.stderr)
    seconds, count = done.stdout.split()
    return float(seconds), int(count)


def main(weir: str, scale: float) -> int:
    worst = 0.0
    for size, count in [(10_000, 1_000), (1, 100_000)]:
        for has_map, is_saved in [(False, "false"), (True, "false"), (False, "true")]:
            feed = FEED.format(size=size, count=max(20, int(count * scale)))
            graph = GRAPH.format(step=".map(valid)" if has_map else "", is_saved=is_saved)
            snapshots = SNAPSHOTS if is_saved == "true" else ""
            hand = BY_HAND.format(handler="pass{first}" if has_map else "first", snapshots=snapshots, is_saved=is_saved)
            runs = [[measure(weir, START + form + feed) for form in (graph, hand)] for _ in range(ROUNDS)]
            if len({result for pair in runs for _, result in pair}) != 1:
                sys.exit(f"the forms have different results: {runs}")
            own, other = (statistics.median(pair[form][0] for pair in runs) for form in (0, 1))
            worst = max(worst, own / other)
            print(f"batches of {size}, map={has_map}, checkpoints={is_saved}: {own:.3f} s, {own / other:.2f} times")
    return int(worst > GOAL)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1], float(sys.argv[2]) if len(sys.argv) > 2 else 1))
