#!/usr/bin/env python3
"""The rate of a pipeline with a checkpoint in each second, as a share of its rate without snapshots.

    checkpoints.py WEIR

A persisted stream table feeds `mavg(p, 100)` of 5,000 keys. Runs with and without snapshots alternate, and the medians
count. The feed calls `flushStreaming` only at its end, since that call waits until a checkpoint is on disk. The exit
status is 1 when the share is below 0.85. Needs only Python.
"""

import statistics
import subprocess
import sys
import tempfile

GOAL, ROUNDS, BATCH_ROWS, BATCHES = 0.85, 5, 10_000, 6_000
SCRIPT = """rows = table(symbol(take("S" + string(1..5000), {rows})) as sym, rand(100.0, {rows}) as p)
enableTableShareAndPersistence(streamTable(rows[0:0]), `ticks, cacheSize=1000000)
enableTableShareAndCachePurge(streamTable(rows[0:0]), `means, 1000000)
go
e = createReactiveStateEngine(`e, <mavg(p, 100)>, rows, means, `sym{snapshots})
topic = subscribeTable(, `ticks, `a, -2, e, true, persistOffset=true)
def feed(rows, count) {{
  for (i in 1..count) objByName(`ticks).append!(rows)
  flushStreaming()
}}
feed(rows, 60)
start = now(true)
feed(rows, {batches})
print(1e9 * {rows} * {batches} / (now(true) - start))
"""


def rate(weir: str, interval: int | None) -> float:
    """Rows per second, with a checkpoint after each `interval` rows."""
    snapshots = f", snapshotDir=getHomeDir(), snapshotIntervalInMsgCount={interval}" if interval else ""
    script = SCRIPT.format(rows=BATCH_ROWS, batches=BATCHES, snapshots=snapshots)
    with tempfile.TemporaryDirectory() as home:
        return float(subprocess.check_output([weir, "--home", home, "-c", script], text=True))


def main() -> int:
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    plain: list[float] = []
    saved: list[float] = []
    for _ in range(ROUNDS):
        plain.append(rate(sys.argv[1], None))
        saved.append(rate(sys.argv[1], round(statistics.median(plain))))
    share = statistics.median(saved) / statistics.median(plain)
    print(f"{statistics.median(plain):,.0f} rows per second without snapshots, and {share:.2f} of that with them")
    return int(share < GOAL)


if __name__ == "__main__":
    sys.exit(main())
