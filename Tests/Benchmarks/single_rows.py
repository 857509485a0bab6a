"""Single rows through stream engines, beside a Python loop with a deque for each key.

    single_rows.py WEIR [EVENTS]

Prints the best of three runs for each kind of output table, and the latency of each event in a chain of three engines.
Exits with 1 when an output takes more than half of Python's time, or has another sum.
"""

import math
import subprocess
import sys
import time
from collections import deque

KEYS = 1000
WINDOW = 20
OUTPUTS = {
    "plain table": "out = table(n:0, `sym`v, [SYMBOL, DOUBLE])",
    "shared table": "share table(n:0, `sym`v, [SYMBOL, DOUBLE]) as out",
    "shared stream table": "share streamTable(n:0, `sym`v, [SYMBOL, DOUBLE]) as out",
}
SETUP = f"""
keys = "S" + string(0..{KEYS - 1})
def engine(name, metric, output) {{
  rows = table(1:0, `sym`price, [SYMBOL, DOUBLE])
  return createReactiveStateEngine(name=name, metrics=metric, dummyTable=rows, outputTable=output, keyColumn=`sym)
}}
"""
LOOP = f"""
def feed(mutable target, keys, n) {{
  for (i in 0:n) insert into target values (keys[i % {KEYS}], 0.25 * (i % 977))
}}
first = engine("first", <mavg(price, {WINDOW})>, out)
start = now(true)
feed(first, keys, n)
print((now(true) - start) \\ 1000000000)
print(format(exec sum(v) from out, "0.000"))
"""
CHAIN = f"""
def latencies(mutable target, keys, n) {{
  nanoseconds = array(LONG, n)
  for (i in 0:n) {{
    start = now(true)
    insert into target values (keys[i % {KEYS}], 0.25 * (i % 977))
    nanoseconds[i] = now(true) - start
  }}
  return nanoseconds
}}
third = engine("third", <cummax(price)>, out)
second = engine("second", <price - ema(price, 10)>, third)
times = latencies(engine("first", <mavg(price, {WINDOW})>, second), keys, n)
assert out.size() == n
for (share_ in [50, 99, 99.9]) print(percentile(times, share_) \\ 1000)
"""


def run_weir(weir: str, events: int, output: str, script: str) -> list[float]:
    text = f"n = {events}\n{output}\ngo\n{SETUP}{script}"
    done = subprocess.run([weir, "--no-init", "-c", text], check=True, stdout=subprocess.PIPE, text=True)
    return [float(line) for line in done.stdout.split()]


def run_python(events: int) -> tuple[float, float]:
    keys = [f"S{key}" for key in range(KEYS)]
    windows: dict[str, deque[float]] = {}
    rows: list[tuple[str, float | None]] = []
    start = time.perf_counter()
    for event in range(events):
        key = keys[event % KEYS]
        window = windows.get(key)
        if window is None:
            window = windows[key] = deque(maxlen=WINDOW)
        window.append(0.25 * (event % 977))
        rows.append((key, sum(window) / WINDOW if len(window) == WINDOW else None))
    return time.perf_counter() - start, sum(value for _, value in rows if value is not None)


def main() -> int:
    weir = sys.argv[1]
    events = int(sys.argv[2]) if len(sys.argv) > 2 else 1_000_000
    theirs, expected = min(run_python(events) for _ in range(3))
    is_short = False
    print(f"{'Python':24}{theirs:8.3f} s")
    for name, output in OUTPUTS.items():
        ours, total = min(run_weir(weir, events, output, LOOP) for _ in range(3))
        is_same = math.isclose(total, expected, rel_tol=1e-7)
        print(f"{name:24}{ours:8.3f} s{ours / theirs:8.2f}{'' if is_same else '  DIFFERS'}")
        is_short |= not is_same or ours > theirs / 2
    median, high, highest = run_weir(weir, events, OUTPUTS["shared stream table"], CHAIN)
    print(f"three engines, µs for an event: median {median:.2f}, 99 % {high:.2f}, 99.9 % {highest:.2f}")
    return int(is_short)


if __name__ == "__main__":
    sys.exit(main())
