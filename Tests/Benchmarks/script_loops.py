"""Calls and loops of scripts: beside an earlier executable, and with `--profile`.

    script_loops.py WEIR EARLIER

Prints the processor time of the fastest of seven runs. The time of the start is subtracted from the other rows.
Exits with 1 when WEIR is more than 5 % slower than EARLIER, or the profiler costs more than 20 %.
"""

import resource
import subprocess
import sys

# Each script with the number of its turns, for which `TURNS` stands.
SCRIPTS = {
    "start": ("1", 0),
    "recursion": ("def fib(n) { return n < 2 ? n : fib(n - 1) + fib(n - 2) }\nfor (i in 0:TURNS) x = fib(24)", 40),
    "statements in calls": (
        'def f(s) {\n a = s + "b"\n if (a == "c") return 0\n return strlen(a)\n}\nfor (i in 0:TURNS) x = f("a")',
        500_000,
    ),
    "each with a lambda": ("v = 1..50000\nfor (i in 0:TURNS) x = each(x -> x * 2 + 1, v)", 80),
    "built-in calls": ("v = 1 2 3\nfor (i in 0:TURNS) {\n x = size(v)\n y = isVoid(v)\n z = first(v)\n}", 500_000),
    "dictionary": ('d = {"a": 1, "b": 2}\nfor (i in 0:TURNS) {\n x = d["a"]\n y = d.b\n}', 300_000),
    "typed loop": ("s = 0.0\nfor (i in 0:TURNS) {\n s += i * 0.5\n if (s > 1e9) s = 0.0\n}", 20_000_000),
    "try without an error": ("v = 1 2 3\nfor (i in 0:TURNS) {\n try { x = size(v) } catch (e) {}\n}", 1_000_000),
    "try with an error": ('def f() { throw "no" }\nfor (i in 0:TURNS) {\n try { f() } catch (e) {}\n}', 50_000),
}
REPEATS = 7


def milliseconds(command: list[str]) -> float:
    def used() -> float:
        usage = resource.getrusage(resource.RUSAGE_CHILDREN)
        return (usage.ru_utime + usage.ru_stime) * 1000

    start = used()
    subprocess.run(command, check=True, capture_output=True)
    return used() - start


def main() -> int:
    weir, earlier = sys.argv[1:3]
    print(f"{'ms':22}  earlier      now  ratio  profiled  ratio")
    starts = [0.0] * 3
    misses = 0
    for name, (text, turns) in SCRIPTS.items():
        script = ["-c", text.replace("TURNS", str(turns))]
        commands = [[earlier, *script], [weir, *script], [weir, "--profile", *script]]
        # The executables take turns, so that other load affects them alike.
        rounds = [[milliseconds(command) for command in commands] for _ in range(REPEATS)]
        old, new, profiled = (min(costs[index] for costs in rounds) - starts[index] for index in range(3))
        print(f"{name:22}{old:9.1f}{new:9.1f}{new / old:7.2f}{profiled:10.1f}{profiled / new:7.2f}", flush=True)
        misses += new > 1.05 * old or (turns > 0 and profiled > 1.2 * new)
        if turns == 0:
            starts = [old, new, profiled]
    return int(misses > 0)


if __name__ == "__main__":
    sys.exit(main())
