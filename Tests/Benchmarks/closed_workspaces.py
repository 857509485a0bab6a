#!/usr/bin/env python3
"""Measures the growth of a process that opens and closes many workspaces, for each kind of workspace.

    Tests/Benchmarks/closed_workspaces.py [COUNT [KIND…]]

It needs Linux, the package `weir`, and the packages of `Tests/Python/requirements`. Each kind runs in a process of its
own. The exit status is 1 if a process has grown by 20 MB, or has more descriptors or threads than before.
"""

import gc
import os
import sys
import time
from concurrent.futures import ProcessPoolExecutor
from multiprocessing import get_context
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parents[1] / "Python"))
sys.path.insert(0, str(Path(__file__).parents[1] / "Python/embedding"))

import weir
from test_package_closing import BURST, FEED, KINDS, SERIES, SETUP

GROWTH_MAX = 20
MANY_ROWS = "r = table(timestamp(1700000000000 + 1..200000) as ts, 1..200000 as v); insert into t select * from r"
SCRIPTS = {
    "empty": "1",
    "one time-series row": SERIES + "insert into t values (1000, 1)",
    "200,000 time-series rows": SERIES + MANY_ROWS,
    "stream table": FEED + BURST,
    **KINDS,
    "kept handle": SETUP + "append!{stored}",
}


def usage() -> tuple[float, int, int]:
    """The resident megabytes, the descriptors and the threads of this process."""
    gc.collect()
    time.sleep(0.1)
    pages = int(Path("/proc/self/statm").read_text().split()[1])
    return pages * os.sysconf("SC_PAGE_SIZE") / 1e6, *(len(os.listdir(f"/proc/self/{name}")) for name in ("fd", "task"))


def growth(kind: str, count: int) -> list[float]:
    """The first workspaces load the library and start its pool of threads, so they do not count."""
    results = []

    def usage_after(count: int) -> tuple[float, int, int]:
        for _ in range(count):
            with weir.connect() as session:
                result = session.run(SCRIPTS[kind])
            if kind == "kept handle":
                results.append(result)
        return usage()

    return [late - early for early, late in zip(usage_after(3), usage_after(count), strict=True)]


def main() -> int:
    count = int(sys.argv[1]) if sys.argv[1:] else 1000
    has_grown = False
    print(f"{'kind':26} {'MB':>7} {'descriptors':>11} {'threads':>7}")
    for kind in sys.argv[2:] or SCRIPTS:
        with ProcessPoolExecutor(1, get_context("spawn")) as pool:
            megabytes, descriptors, threads = pool.submit(growth, kind, count).result()
        print(f"{kind:26} {megabytes:7.1f} {descriptors:11} {threads:7}", flush=True)
        has_grown |= megabytes >= GROWTH_MAX or descriptors > 0 or threads > 0
    return int(has_grown)


if __name__ == "__main__":
    sys.exit(main())
