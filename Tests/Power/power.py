"""Cuts the power under `weir serve`, and checks that the home opens with all that the manual calls durable.

    python3 Tests/Power/power.py BINARY [WORKLOAD ...] [--seconds 300] [--seed N] [--mode NAME] [--keep DIR]

A preloaded library records the writes, syncs and directory changes of a workload. From a prefix of that record,
`disk.py` builds a state that a power failure may leave, and `trial.py` checks it. States are tried in random order
until the time is over. The status is 0 when all were right. `--keep DIR` saves a state for each kind of failure.
It needs Linux and `cc`.
"""

from __future__ import annotations

import argparse
import hashlib
import os
import random
import re
import shutil
import sys
import tempfile
import time
from collections import Counter
from pathlib import Path

import series_workloads as series
import service_workloads as services
import table_workloads as tables
from disk import MODES, build
from recording import build_recorder
from server import Wrong
from trial import Trial
from workload import Workload

WORKLOADS: dict[str, Workload] = {
    "olap": tables.dfs("OLAP"),
    "tsdb": tables.dfs("TSDB"),
    "keys": tables.keys(),
    "mvcc": tables.mvcc(),
    "catalog": tables.catalog(),
    "stream": tables.stream("asynWrite=false, flushMode=1"),
    "stream-default": tables.stream("compress=true"),
    "stream-unsynced": tables.stream("asynWrite=false, flushMode=0"),
    "stream-async": tables.asynchronous_stream(),
    "first-copy": tables.first_copy(),
    "snapshots": tables.snapshots(),
    "writers": tables.writers(),
    "series": series.series(series.SYNCED),
    "series-timer": series.series("wal_level 2 wal_fsync_period 300", wait=2),
    "series-default": series.series(""),
    "series-unsynced": series.series("wal_level 1"),
    "topics": series.topics(series.SYNCED),
    "topics-unsynced": series.topics("wal_level 1"),
    "topics-large": series.large_messages(),
    "format-2": series.conversion(
        "2", "power", "meters", ["intervals", "sessions"], "insert into power.m1 (ts, v) values (45000, 3)"
    ),
    "format-3": series.conversion(
        "3", "plant", "pumps", ["hours", "counts"], "insert into plant.p1 (ts, flow) values (11000000, 1)"
    ),
    "wide": services.wide(),
    "datax": services.datax(),
    "search": services.search(),
    "accounts": services.accounts(),
    "jobs": services.jobs(),
    "cluster": services.cluster(),
    "backups": services.backups(),
}


def try_workload(name: str, trial: Trial, end: float, options: argparse.Namespace) -> int:
    """Tries states in random order until the time is over, and gives the number of wrong ones."""
    moments = trial.moments()
    plan = [(moment, mode) for moment in moments for mode in options.mode or MODES]
    trial.rng.shuffle(plan)
    seen: set[tuple[bytes, tuple[int, ...]]] = set()
    kinds: Counter[str] = Counter()
    for moment, mode in plan:
        if time.monotonic() > end and len(seen) >= 3:
            break
        tree = moment.disk.crash(mode, trial.rng)
        digest = hashlib.sha1(b"".join(path.encode() + (tree[path] or b"") for path in sorted(tree))).digest()
        if (digest, moment.durable) in seen:
            continue
        seen.add((digest, moment.durable))
        try:
            trial.check(tree, mode, moment)
        except Wrong as wrong:
            text = str(wrong).replace(f"{trial.root}/", "")
            kinds[kind := re.sub(r"\d+", "", text)[:70]] += 1
            if kinds[kind] == 1:
                print(f"  {name}, {mode}, after the steps {moment.acknowledged}, durable {moment.durable}: {text}")
                if options.keep:
                    build(tree, options.keep / f"{name}-{len(kinds)}")
    print(f"{name}: {len(moments)} moments, {len(seen)} states, {kinds.total()} wrong", flush=True)
    return kinds.total()


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("binary")
    parser.add_argument("workloads", nargs="*", help=" ".join(WORKLOADS))
    parser.add_argument("--seconds", type=float, default=300)
    parser.add_argument("--seed", type=int, default=random.randrange(10**6))
    parser.add_argument("--keep", type=Path)
    parser.add_argument("--mode", action="append", choices=MODES, help="only this kind of failure")
    options = parser.parse_args()
    binary = os.path.abspath(shutil.which(options.binary) or sys.exit(f"{options.binary} is no program"))
    names, wrong, end = options.workloads or list(WORKLOADS), 0, time.monotonic() + options.seconds
    print(f"seed {options.seed}")
    with tempfile.TemporaryDirectory(prefix="power", dir="/dev/shm" if os.access("/dev/shm", os.W_OK) else None) as top:
        build_recorder(Path(top) / "recorder.so")
        for index, name in enumerate(names):
            share = WORKLOADS[name].weight / sum(WORKLOADS[later].weight for later in names[index:])
            own_end = time.monotonic() + (end - time.monotonic()) * share
            try:
                trial = Trial(binary, Path(top).resolve() / "disk", WORKLOADS[name], random.Random(options.seed))
                wrong += try_workload(name, trial, own_end, options)
            except Wrong as failure:
                print(f"{name} fails without a power failure: {failure}")
                wrong += 1
    print(f"{wrong} wrong")
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())
