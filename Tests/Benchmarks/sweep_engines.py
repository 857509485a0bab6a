#!/usr/bin/env python3
"""Times the functions of the catalogue as metrics of engines, and prints those that stand out from their family.

    sweep_engines.py WEIR [--only NAME,...] [--all]

Functions along a column run in a reactive state engine, and aggregates in a time-series engine and a window join. Each
gets batches of 1, 100 and 10,000 rows of 200 keys. A family has the calls of one engine and one size of batch. The exit
status is 1 when a call takes more than five times the median of its family. Needs only Python.
"""

import argparse
import pathlib
import statistics
import sys

from sweep import FACTOR, Call, catalogue, classified, run

# The rows of a batch, and the rows that are timed.
BATCHES = {1: 2_000, 100: 10_000, 10_000: 20_000}
WARM_ROWS = 10_000
KEYED = "`e, dummyTable=rows, outputTable=out, keyColumn=`key"
ENGINES = {
    "states": f"createReactiveStateEngine(name={KEYED}, metrics=metric)",
    "windows": f"createTimeSeriesEngine(name={KEYED}, metrics=metric, windowSize=4000000, step=4000000, "
    "timeColumn=`ts)",
    "joins": "createWindowJoinEngine(`e, asked, rows, out, 0:0, metric, `key, `ts)",
}
SETUP = """update t set key = g % 200
share t as rows
share (select key, ts + 1 as ts from t) as asked
def parts(whole, begin, total, step) { return loop(k -> whole[k:(k + step)], begin + til(total / step) * step) }
"""


def body(engine: str, size: int, count: int) -> str:
    leading = "select key from rows[0:0]" if engine == "states" else "select ts, key from rows[0:0]"
    feed = "e.append!(own[i])"
    if engine == "joins":
        feed = "appendForJoin(e, false, own[i]); if (size(own[i]) > 1 || i % 7 == 0) appendForJoin(e, true, other[i])"
    return f"""metric = parseExpr(text); out = {leading}
      out[`value] = take(sql(metric, rows[0:24]).eval().column(0), 0)
      e = {ENGINES[engine]}
      try {{
        for (phase in ([0, {WARM_ROWS}, {WARM_ROWS}], [{WARM_ROWS}, {count}, {size}])) {{
          own = parts(rows, phase[0], phase[1], phase[2]); other = parts(asked, phase[0], phase[1], phase[2])
          start = now(true)
          for (i in 0:size(own)) {{ {feed} }}
          spent = long(now(true) - start)
        }}
      }} catch (error) {{ spent = NULL }}
      dropStreamEngine(`e)
      return spent"""


def metric(call: Call, kind: str) -> str:
    """Windows have 20 rows, or about as many seconds for each key."""
    if kind == "aggregate":
        return call.on()
    if call.name.startswith("tm"):
        return call.text.replace("{0}", "ts", 1).replace("{1}", "x", 1).format("x", "y").replace(", 2", ", 4000000", 1)
    return call.on().replace(", 2", ", 20", 1)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("weir", type=lambda path: str(pathlib.Path(path).resolve()))
    parser.add_argument("--only", help="the names of the functions, with commas")
    parser.add_argument("--all", action="store_true", help="print every call")
    options = parser.parse_args()
    calls = [call for call in catalogue() if not options.only or call.name in options.only.split(",")]
    known = list(classified(options.weir, calls))
    timed = {call.name: call for call in calls if call.name.startswith("tm") and call.columns[0] == "x"}
    along = [metric(call, kind) for call, kind in known if kind == "along" and call.name not in timed]
    along += [metric(next(own for own in calls if own.name == name), "along") for name in timed]
    aggregates = [metric(call, kind) for call, kind in known if kind == "aggregate"]
    aggregates += ["sum(iif(k == 1, x, 0))", "sum(x * y) / sum(y)", "last(x) - first(x)"]
    outliers = 0
    for engine, texts in [("states", along), ("windows", aggregates), ("joins", aggregates)]:
        for size, count in BATCHES.items():
            times = run(options.weir, WARM_ROWS + count, body(engine, size, count), texts, SETUP)
            members = [(int(time) / count / 1e3, text) for text, time in zip(texts, times, strict=True) if time]
            median = statistics.median(time for time, _ in members) if members else 0
            print(f"{engine}, batches of {size}: {len(members)} calls, median {median:.3f} µs for a row")
            for time, text in sorted(members, reverse=True):
                outliers += time > FACTOR * median
                if options.all or time > FACTOR * median:
                    print(f"{time:10.3f} µs {time / median:7.1f}  {text}")
    return 1 if outliers else 0


if __name__ == "__main__":
    sys.exit(main())
