#!/usr/bin/env python3
"""Times the functions of the catalogue in queries, and prints those that stand out from their family.

    sweep.py WEIR [--groups N] [--only NAME,...] [--all]

Each row-wise function is timed as a condition, and around aggregates. Each aggregate is timed on groups of three rows,
and each function along a column within `count`. A family has the calls of one such form on one kind of column. The exit
status is 1 when a call takes more than five times the median of its family. Needs only Python.
"""

import argparse
import itertools
import pathlib
import re
import statistics
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from typing import NamedTuple

TOPICS = pathlib.Path(__file__).resolve().parents[2] / "Sources/Libraries/CWeir/Topics"
SWEPT = "mathematics statistics nulls types operators row-functions dates strings cumulative-windows moving-windows"
SWEPT += " reshaping higher-order"
# These read the clock, change the session or their arguments, or fit a model.
SKIPPED = re.compile(r"now|today|.*MarketHoliday|arima|vectorAR|varma|garch|stl|esd|seasonalEsd|adfuller|coint")
FACTOR = 5
TABLE = """i = long(0..(ROWS - 1)); h = i * i % 1000003 * i % 1000003
t = table(int(i * 7919 % (ROWS / 3)) as g, 1 + h % 9000 * 0.01 as x, 1 + h % 701 * 0.125 as y, int(1 + h % 15) as k,
  int(1 + h % 7) as j, 2024.01.01T00:00:00.000 + i * 1000 as ts, 2024.01.01 + int(h % 400) as day,
  "word " + string(h % 5000) as s, "word " + string(h % 31) as w)
"""
# The first column of a call, the column for further data, and the kind of both.
COLUMNS = [("x", "y", "numbers"), ("k", "j", "numbers"), ("ts", "ts", "times"), ("day", "day", "times")]
COLUMNS += [("s", "w", "strings")]
# Arguments by the name of their parameter; the others are 2, a string or a column.
OPTIONS = {"q": "0.3", "rule": '"M"', "format": '"yyyy-MM"', "unit": '"d"', "duration": "2", "Z": "50"}
DATA = {"X", "Y", "W", "X2", "value", "S", "args..."}


class Call(NamedTuple):
    topic: str
    name: str
    # With `{0}` and `{1}` for the columns.
    text: str
    columns: tuple[str, str, str]

    def on(self, form: str = "{}") -> str:
        return self.text.format(*(form.format(column) for column in self.columns[:2]))


def candidates(topic: str, name: str, parameters: list[str]) -> Iterator[Call]:
    """The calls that a function may take, with its required arguments; the likelier ones first."""
    required = [parameter for parameter in parameters[1:] if not parameter.startswith("[")]
    choices = [
        [OPTIONS[own]] if own in OPTIONS else ["{1}", "2", '"o"'] if own in DATA else ["2", '"o"'] for own in required
    ]
    for columns in COLUMNS:
        for rest in itertools.islice(itertools.product(*choices), 8):
            yield Call(topic, name, f"{name}({', '.join(['{0}', *rest])})", columns)


def catalogue(topics: str = SWEPT) -> Iterator[Call]:
    for topic in topics.split():
        for name, parameters in re.findall(r"(?m)^== (\w+)\((.+)\)$", (TOPICS / f"{topic}.txt").read_text()):
            if not SKIPPED.fullmatch(name):
                yield from candidates(topic, name, parameters.split(", "))


def run(weir: str, rows: int, body: str, texts: list[str], setup: str = "") -> list[str]:
    """The value of `body` for each `text`, or an empty string where it fails."""
    script = f"""{TABLE.replace("ROWS", str(rows))}{setup}
def measured(text) {{ {body} }}
for (text in file("texts.txt").readLines({len(texts) + 1})) {{
  try {{ print("=" + string(measured(text))) }} catch (error) {{ print("=") }}
}}"""
    with tempfile.TemporaryDirectory() as folder:
        pathlib.Path(folder, "texts.txt").write_text("\n".join(texts))
        done = subprocess.run([weir, "-c", script], cwd=folder, capture_output=True, check=True)
    return [line[1:] for line in done.stdout.decode("latin-1").splitlines() if line.startswith("=")]


def classified(weir: str, calls: list[Call]) -> Iterator[tuple[Call, str]]:
    """The first call of each function that works, and whether it is an aggregate, row-wise, or along a column."""
    body = """parts = split(text, "|"); whole = runSQL(parts[0])
      if (form(whole) == SCALAR) return "aggregate"
      if (form(whole) != VECTOR || size(whole) != 24 || type(whole) == ANY || type(whole) >= 64) return ""
      if (count(whole) == 0) return ""
      return eqObj(whole[12:], runSQL(parts[1])) && eqObj(whole[:12], runSQL(parts[2])) ? "row-wise" : "along"
    """
    halves = ["t", "(select * from t limit 12, 12)", "(select * from t limit 12)"]
    kinds = run(weir, 24, body, ["|".join(f"exec {call.on()} from {half}" for half in halves) for call in calls])
    seen: set[str] = set()
    for call, kind in zip(calls, kinds, strict=True):
        if kind and call.name not in seen:
            seen.add(call.name)
            # A short window may look row-wise.
            yield call, "along" if call.topic.endswith("windows") and kind == "row-wise" else kind


def queries(call: Call, kind: str) -> Iterator[tuple[str, str]]:
    """The family and the text of each query that times a call."""
    data = call.columns[2]
    if kind == "row-wise":
        yield f"conditions on {data}", f"select count(*) from t where isValid({call.on()})"
        yield f"around aggregates of {data}", f"select {call.on('max({})')} as c from t group by g"
    elif kind == "aggregate":
        yield "aggregates", f"select {call.on()} as c from t group by g"
    else:
        yield "along a column", f"select count({call.on()}) as c from t group by g"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("weir", type=lambda path: str(pathlib.Path(path).resolve()))
    parser.add_argument("--groups", type=int, default=200_000, help="the table has three times as many rows")
    parser.add_argument("--runs", type=int, default=3, help="the fastest run counts")
    parser.add_argument("--only", help="the names of the functions, with commas")
    parser.add_argument("--all", action="store_true", help="print every call")
    options = parser.parse_args()
    calls = [call for call in catalogue() if not options.only or call.name in options.only.split(",")]
    timed = [query for call, kind in classified(options.weir, calls) for query in queries(call, kind)]
    body = f"""best = 1e18
      for (i in 0:{options.runs}) {{ start = now(true); runSQL(text); best = min(best, now(true) - start) }}
      return long(best)
    """
    families: dict[str, list[tuple[float, str]]] = {}
    times = run(options.weir, 3 * options.groups, body, [text for _, text in timed])
    for (family, text), nanoseconds in zip(timed, times, strict=True):
        if nanoseconds:
            families.setdefault(family, []).append((int(nanoseconds) / 1e6, text))
    outliers = 0
    for family, members in sorted(families.items()):
        median = statistics.median(time for time, _ in members)
        print(f"{family}: {len(members)} calls, median {median:.2f} ms")
        for time, text in sorted(members, reverse=True):
            outliers += time > FACTOR * median
            if options.all or time > FACTOR * median:
                print(f"{time:10.2f} ms {time / median:7.1f}  {text}")
    return 1 if outliers else 0


if __name__ == "__main__":
    sys.exit(main())
