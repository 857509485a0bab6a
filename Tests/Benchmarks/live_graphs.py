#!/usr/bin/env python3
"""Pipelines of `live.py` as stream graphs with default settings, and by hand on persisted tables.

    live_graphs.py WEIR [SCALE]

Single rows for 2,000 keys are appended from a loop. The figures are processor microseconds for a row, on all threads,
and the best of three runs counts. The exit status is 1 if a graph takes more than 1.5 times as long. Needs only Python.
"""

import argparse
import os
import pathlib
import sys
import tempfile
from dataclasses import dataclass

import stepwise

GOAL, ROUNDS = 1.5, 3
START = """names = `time`sym`price`qty
types = [TIMESTAMP, SYMBOL, DOUBLE, INT]
def made(n, shift) {{
  i = 0..(n - 1)
  rows = table(timestamp(20 * i + shift) as time, symbol("S" + string(i * 7 % 2000)) as sym, 10.0 + i % 97 as price,
    100 * (1 + i % 41) as qty)
  return loop(k -> rows[k:(k + 1)], i)
}}
trades = made({count}, 0)
quotes = made({count}, 10)
def large(msg) {{ return select time, sym, price * qty as amount from msg where qty >= 3000 }}
def keep(mutable target, msg) {{ target.append!(select time, sym, price * qty as amount from msg where qty >= 3000) }}
def apart(a, b) {{ return 1000 * (a - b) \\ (a + b) }}
@state
def trend(price) {{ gap = apart(ema(price, 12), ema(price, 26)); return gap - ema(gap, 9) }}
bars = <[max(price) as high, min(price) as low, wavg(price, qty) as vwap]>
factor = <[time, trend(price) as trend]>
changes = <[time, price]>
"""
PERSISTED = "enableTableShareAndPersistence(streamTable(1:0, {}), `{})\n"
SUBSCRIBE = "\ntopic = subscribeTable(, `{}, `a, -1, {}, true)"


@dataclass
class Pipeline:
    steps: str  # of the graph, between its source `first` and its sink
    columns: str  # of the results
    by_hand: str
    has_quotes: bool = False


PIPELINES = {
    "handler with a query": Pipeline(
        ".map(large)", "`time`sym`amount, [TIMESTAMP, SYMBOL, DOUBLE]", SUBSCRIBE.format("first", "keep{out}")
    ),
    "changes of state": Pipeline(
        ".reactiveStateEngine(changes, `sym, <price != prev(price)>)",
        "`sym`time`price, [SYMBOL, TIMESTAMP, DOUBLE]",
        "e = createReactiveStateEngine(`e, changes, first, out, `sym, <price != prev(price)>)"
        + SUBSCRIBE.format("first", "e"),
    ),
    "minute bars": Pipeline(
        ".timeSeriesEngine(60000, 60000, bars, `time, false, `sym)",
        "`time`sym`high`low`vwap, [TIMESTAMP, SYMBOL, DOUBLE, DOUBLE, DOUBLE]",
        "e = createTimeSeriesEngine(`e, 60000, 60000, bars, first, out, `time, false, `sym)"
        + SUBSCRIBE.format("first", "e"),
    ),
    "one factor": Pipeline(
        ".reactiveStateEngine(factor, `sym)",
        "`sym`time`trend, [SYMBOL, TIMESTAMP, DOUBLE]",
        "e = createReactiveStateEngine(`e, factor, first, out, `sym)" + SUBSCRIBE.format("first", "e"),
    ),
    "asof join": Pipeline(
        '.asofJoinEngine(g.source("second", names, types), <[price]>, `sym, `time)',
        "`time`sym`price, [TIMESTAMP, SYMBOL, DOUBLE]",
        "e = createAsofJoinEngine(`e, first, second, out, <[price]>, `sym, `time)"
        + SUBSCRIBE.format("first", "appendForJoin{e, true}")
        + SUBSCRIBE.format("second", "appendForJoin{e, false}"),
        has_quotes=True,
    ),
}


def definitions(p: Pipeline) -> tuple[str, str]:
    """The graph, and the same by hand."""
    sources = ["first", "second"] if p.has_quotes else ["first"]
    graph = (
        f'g = createStreamGraph("bench")\nlast_ = g.source("first", names, types){p.steps}.sink("out")\ng.submit()\n'
    )
    tables = "".join(PERSISTED.format("names, types", name) for name in sources) + PERSISTED.format(p.columns, "out")
    return graph + "".join(f"{name} = orca_table.{name}\n" for name in [*sources, "out"]), tables + "go\n" + p.by_hand


def measure(weir: str, p: Pipeline, definition: str, count: int) -> tuple[float, str]:
    """The microseconds of a row, and the number of results."""
    second = "; second.append!(quotes[i])" if p.has_quotes else ""
    feed = f"for (i in 0:{count}) {{ first.append!(trades[i]){second} }}\nflushStreaming()"
    steps = [
        ("", START.format(count=count)),
        ("", definition),
        ("feed", feed),
        ("size", "print(exec count(*) from out)"),
    ]
    with tempfile.TemporaryDirectory() as folder:
        options = argparse.Namespace(weir=weir, scale=1, perf=None)
        costs = stepwise.run_steps(options, "", pathlib.Path(folder, "home"), steps)
    return costs["feed"].seconds / count / (1 + p.has_quotes) * 1e6, costs["size"].said[-1]


def main(weir: str, scale: float) -> int:
    worst = 0.0
    for name, p in PIPELINES.items():
        runs = [[measure(weir, p, form, int(50_000 * scale)) for form in definitions(p)] for _ in range(ROUNDS)]
        if len({size for pair in runs for _, size in pair}) != 1:
            sys.exit(f"the forms of {name} have different results: {runs}")
        graph, by_hand = (min(pair[form][0] for pair in runs) for form in (0, 1))
        worst = max(worst, graph / by_hand)
        print(f"{name:24}graph {graph:6.2f}  by hand {by_hand:6.2f}  {graph / by_hand:5.2f} times", flush=True)
    return int(worst > GOAL)


if __name__ == "__main__":
    sys.exit(main(os.path.abspath(sys.argv[1]), float(sys.argv[2]) if len(sys.argv) > 2 else 1))
