#!/usr/bin/env python3
"""Times each numeric function on every numeric type, on array vectors and on matrices, beside its time on DOUBLE.

    sweep_types.py WEIR [--rows N] [--only NAME,...] [--all]

All forms hold the same number of elements. Aggregates and functions along a column are also timed by group. The exit
status is 1 when a call takes more than five times as long as on a DOUBLE vector. Needs only Python.
"""

import argparse
import pathlib
import sys
from collections.abc import Iterator

from sweep import FACTOR, Call, catalogue, classified, run

TYPES = {name: f"{name}({{}})" for name in ("double", "float", "char", "short", "int", "long")}
TYPES |= {name: f"{name}({{}}, 3)" for name in ("decimal32", "decimal64", "decimal128")}
FORMS = {
    f"{name}Array": f"arrayVector((1..(t.size() / 10)) * 10, {TYPES[name]})" for name in ("double", "int", "decimal64")
}
FORMS["matrix"] = "reshape(double({}), (t.size() / 10):10)"
# A time on DOUBLE counts as at least this many nanoseconds for each element. Some calls return their argument as it is,
# and others use SIMD instructions that do not exist for 128 bits.
FLOOR_NANOSECONDS = 2


def setup() -> str:
    """Returns the statements that make a variable for each column and form, and a table for each type."""
    lines = [f"{own}_{name} = {form.format('t.' + own)}" for name, form in (TYPES | FORMS).items() for own in "xykj"]
    for name in TYPES:
        lines.append(f"t_{name} = table(t.g % 100 as g, {', '.join(f'{own}_{name} as {own}' for own in 'xykj')})")
    return "\n".join(lines)


def variants(call: Call, kind: str) -> Iterator[tuple[str, str, str]]:
    """Yields the label of a call, the name of a type or form, and the code to time."""
    for name in TYPES | FORMS:
        yield call.on(), name, call.on("{}_" + name)
    if kind != "row-wise":
        clause = "group by" if kind == "aggregate" else "context by"
        for name in TYPES:
            yield f"{call.on()} {clause}", name, f"select {call.on()} as c from t_{name} {clause} g"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("weir", type=lambda path: str(pathlib.Path(path).resolve()))
    parser.add_argument("--rows", type=int, default=60_000, help="the number of elements, a multiple of 10")
    parser.add_argument("--runs", type=int, default=3, help="the fastest run counts")
    parser.add_argument("--only", help="the names of the functions, with commas")
    parser.add_argument("--all", action="store_true", help="print every call")
    options = parser.parse_args()
    calls = [call for call in catalogue() if call.columns[2] == "numbers"]
    calls = [call for call in calls if not options.only or call.name in options.only.split(",")]
    timed = [variant for call, kind in classified(options.weir, calls) for variant in variants(call, kind)]
    body = f"""best = 1e18; code = parseExpr(text)
      for (i in 0:{options.runs}) {{ start = now(true); eval(code); best = min(best, now(true) - start) }}
      return long(best)
    """
    results: dict[str, dict[str, float]] = {}
    times = run(options.weir, options.rows, body, [text for _, _, text in timed], setup())
    for (label, name, _), nanoseconds in zip(timed, times, strict=True):
        if nanoseconds:
            results.setdefault(label, {})[name] = int(nanoseconds) / options.rows
    outliers = 0
    for label, by_name in results.items():
        base = by_name.get("double", min(by_name.values()))
        slow = {name: time for name, time in by_name.items() if time > FACTOR * max(base, FLOOR_NANOSECONDS)}
        outliers += len(slow)
        if shown := by_name if options.all else slow:
            print(f"{label}: {base:.1f} ns;", ", ".join(f"{name} {time:.0f}" for name, time in shown.items()))
    print(f"{outliers} of {sum(map(len, results.values()))} calls stand out")
    return 1 if outliers else 0


if __name__ == "__main__":
    sys.exit(main())
