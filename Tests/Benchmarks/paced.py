#!/usr/bin/env python3
"""The processor time of slow feeds, on all threads.

    paced.py WEIR [SCALE]

A row that a pause follows goes through a subscription, and straight into its engine. The exit status is 1 if the first
takes more than 1.5 times as long. Then 5,000 rows a second come for an engine and for a handler function, whose worker
must not stay busy between them. Needs only Python.
"""

import os
import subprocess
import sys
import time

GOAL, LOAD_MAX, RATE = 1.5, 0.5, 5000
START = """share streamTable(1:0, `time`sym`price, [TIMESTAMP, SYMBOL, DOUBLE]) as ticks
share streamTable(1:0, {columns}) as out
go
e = {engine}
def count(mutable counts, msg) {{ counts[`rows] += size(msg) }}
{subscription}
keyboard = file("/dev/stdin")
syms = symbol("S" + string(1..100))
print("ready")
i = 0
do {{
  line = keyboard.readLine()
  tableInsert({target}, timestamp(i * 100), syms[i % 100], 1.0 + i % 7)
  i += 1
}} while (line == "row")
"""
ENGINES = {
    "bars": (
        "`time`sym`high`mean, [TIMESTAMP, SYMBOL, DOUBLE, DOUBLE]",
        "createTimeSeriesEngine(`e, 60000, 60000, <[max(price), avg(price)]>, ticks, out, `time, false, `sym)",
    ),
    "factor": (
        "`sym`time`gap, [SYMBOL, TIMESTAMP, DOUBLE]",
        "createReactiveStateEngine(`e, <[time, ema(price, 12) - ema(price, 26)]>, ticks, out, `sym)",
    ),
}


def processor_seconds(pid: int) -> float:
    return time.clock_gettime(~pid << 3 | 2)


def measure(weir: str, engine: str, handler: str | None, count: int, pause: float) -> tuple[float, float]:
    """The processor seconds and the wall seconds of a row. Without a handler, the rows go straight into the engine."""
    columns, call = ENGINES[engine]
    subscription = f"topic = subscribeTable(, `ticks, `a, -1, {handler}, true)" if handler else ""
    script = START.format(columns=columns, engine=call, subscription=subscription, target="ticks" if handler else "e")
    command = [weir, "--no-init", "--home", ":memory:", "-c", script]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as child:
        assert child.stdin and child.stdout and child.stdout.readline() == b"ready\n"
        spent, start = processor_seconds(child.pid), time.monotonic()
        for row in range(1, count + 1):
            os.write(child.stdin.fileno(), b"row\n")
            time.sleep(max(0.0, start + row * pause - time.monotonic()))
        spent, wall = processor_seconds(child.pid) - spent, time.monotonic() - start
        child.communicate(b"end\n")
    if child.returncode:
        sys.exit(f"weir has failed with the status {child.returncode}")
    return spent / count, wall / count


def main(weir: str, scale: float) -> int:
    missed = False
    for engine in ENGINES:
        runs = [[measure(weir, engine, way, int(1000 * scale), 0.001)[0] for way in ("e", None)] for _ in range(3)]
        subscribed, direct = (min(run[way] for run in runs) for way in (0, 1))
        missed |= subscribed > GOAL * direct
        print(f"{engine}: {subscribed * 1e6:.1f} µs, straight {direct * 1e6:.1f} µs, {subscribed / direct:.2f} times")
    for name, handler in [("an engine", "e"), ("a function", "count{dict([`rows], [0])}")]:
        spent, wall = measure(weir, "bars", handler, int(RATE * scale), 1 / RATE)
        missed |= spent > LOAD_MAX * wall
        print(f"{RATE} rows a second for {name}: {spent / wall:.0%} of a core")
    return int(missed)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1], float(sys.argv[2]) if len(sys.argv) > 2 else 1))
