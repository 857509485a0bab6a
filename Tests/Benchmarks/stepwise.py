"""The parts that several benchmarks share: options, a `weir` process that is timed step by step, and the verdict."""

import argparse
import math
import os
import pathlib
import runpy
import statistics
import subprocess
import threading
import time
from dataclasses import dataclass

THREADS = 2
os.environ.update(TZ="UTC", WEIR_THREADS=str(THREADS), POLARS_MAX_THREADS=str(THREADS), OPENBLAS_NUM_THREADS="1")
ENVIRONMENT = dict(os.environ)  # of `run_steps`


@dataclass
class Cost:
    seconds: float  # of the processor, user and system, on all threads
    written: int  # bytes handed to the system
    said: list[str]


def options(text: str, groups: list[str]) -> argparse.ArgumentParser:
    def limits(given: str) -> dict[str, float]:
        numbers = [float(word) for word in given.split(",")]
        return dict(zip(groups, numbers * len(groups) if len(numbers) == 1 else numbers, strict=True))

    each = f"one number, or one each for: {', '.join(groups)}"
    parser = argparse.ArgumentParser(description=text, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--weir", required=True, type=os.path.abspath)
    parser.add_argument("--scale", type=float, default=1, help="multiplies the number of rows")
    parser.add_argument("--goal", type=limits, default="inf", help=f"the highest geometric mean; {each}")
    parser.add_argument("--worst", type=limits, default="inf", help=f"the highest single ratio; {each}")
    parser.add_argument("--only", default="", help="words of the names to run, with commas between them")
    parser.add_argument("--extra", help="a Python file whose WORKLOADS run in place of the usual ones")
    parser.add_argument("--perf", type=os.path.abspath, help="a folder that gets a `perf` profile of each step")
    return parser


def chosen(args: argparse.Namespace, workloads: dict) -> dict:
    workloads = runpy.run_path(args.extra)["WORKLOADS"] if args.extra else workloads
    return {name: w for name, w in workloads.items() if any(word in name for word in args.only.split(","))}


def written(pid: int) -> int:
    return int(pathlib.Path(f"/proc/{pid}/io").read_text().split()[3])


def run_steps(
    args: argparse.Namespace, title: str, home: pathlib.Path, steps: list[tuple[str, str]]
) -> dict[str, Cost]:
    """Runs pairs of a name and a script in one process, in the folder above `home`. Unnamed steps only prepare."""
    pause = '\n;\nprint("@pause")\nline_ = keyboard_.readLine()\ngo\n'
    script = home.with_suffix(".dos")
    script.write_text('keyboard_ = file("/dev/stdin")' + pause + "".join(text + pause for _, text in steps))
    child = subprocess.Popen(
        [args.weir, "--no-init", "--home", home, script],
        cwd=home.parent,
        env=ENVIRONMENT,
        text=True,
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
    )
    (timer := threading.Timer(150 * max(1, args.scale), child.kill)).start()
    everything: list[str] = []

    def until_pause() -> Cost:
        first = len(everything)
        for line in child.stdout:
            if line == "@pause\n":
                return Cost(time.clock_gettime(~child.pid << 3 | 2), written(child.pid), everything[first:])
            everything.append(line.strip())
        raise RuntimeError(f"status {child.wait()}: " + " ".join(everything[-8:]))

    try:
        costs, before = {}, until_pause()
        for name, _ in steps:
            if profiled := bool(args.perf and name):
                os.makedirs(args.perf, exist_ok=True)
                file = "-".join(f"{title} {name}".replace(",", "").split())
                perf = subprocess.Popen(["perf", "record", "-qgNB", "-p", str(child.pid), "-o", f"{args.perf}/{file}"])
                time.sleep(1.5)
            print(file=child.stdin, flush=True)
            after = until_pause()
            if profiled:
                perf.terminate()
                perf.wait()
            costs[name], before = (
                Cost(after.seconds - before.seconds, after.written - before.written, after.said),
                after,
            )
        everything.append(child.communicate("\n")[0])
        if child.returncode:
            raise RuntimeError(f"status {child.returncode}: " + " ".join(everything[-8:]))
        return costs
    finally:
        timer.cancel()
        child.kill()
        child.wait()


def verdict(args: argparse.Namespace, ratios: dict[str, dict[str, float]], wrong: int) -> int:
    """Prints the mean and the worst ratio of each group, and returns the exit status."""
    missed = 0
    for group, own in ratios.items():
        if own:
            mean, worst = statistics.geometric_mean(own.values()), max(own, key=own.get)
            misses = mean > args.goal[group] or own[worst] > args.worst[group]
            missed += misses
            print(f"{group}: mean {mean:.2f} of {len(own)}, worst {own[worst]:.2f} ({worst})" + "  MISSED" * misses)
    every = [ratio for own in ratios.values() for ratio in own.values()]
    print(
        f"all: mean {statistics.geometric_mean(every) if every else math.nan:.2f}; "
        f"{wrong} wrong or failed, {missed} goals missed"
    )
    return int(wrong + missed > 0 or not every)
