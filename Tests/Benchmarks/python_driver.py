"""Measures `weir.dbapi` beside DuckDB's package, or streams more rows than fit into memory.

    python Tests/Benchmarks/python_driver.py calls [--scale 0.1]
    python Tests/Benchmarks/python_driver.py stream [--rows 20000000] [--memory 0.25]

The interpreter needs weirdb, duckdb, numpy and pyarrow. The exit status is 1 if Weir is slower, or a result is wrong.
"""

import argparse
import datetime
import resource
import sys
import tempfile
import time
from collections.abc import Callable
from typing import Any

import numpy as np
import pyarrow as pa

import weir
import weir.dbapi

START = datetime.datetime(2024, 1, 1)
BATCH_ROWS = 100_000


def batch(start: int, end: int) -> pa.RecordBatch:
    ids = np.arange(start, end)
    times = np.datetime64(START, "ms") + ids
    return pa.record_batch({"ts": times, "id": ids, "price": ids / 4, "name": pa.array(ids % 1000).cast("string")})


def timed(action: Callable[..., Any], *arguments: object) -> tuple[float, Any]:
    start = time.perf_counter()
    result = action(*arguments)
    return time.perf_counter() - start, result


def calls(scale: float) -> bool:
    import duckdb

    stored = pa.table(batch(0, int(1_000_000 * scale)))
    rows = [tuple(row.values()) for row in stored[: len(stored) // 10].to_pylist()]
    keys = np.random.default_rng(1).integers(len(stored), size=len(stored) // 100).tolist()
    ours, series, theirs = weir.dbapi.connect(), weir.dbapi.connect(), duckdb.connect()
    ours.session["stored"] = stored
    ours.execute("t = keyedTable(`id, stored); filled = select * from stored where false")
    series.execute("create database d keep 365000; use d;")
    for connection in (series, theirs):
        connection.execute("create table filled (ts timestamp, id bigint, price double, name varchar(8))")
    theirs.execute("create table t (ts timestamp, id bigint primary key, price double, name varchar)")
    theirs.execute("insert into t select * from stored")

    def insert(connection: Any) -> object:
        connection.executemany("insert into filled values (?, ?, ?, ?)", rows)
        return connection.execute("select count(*), sum(id) from filled").fetchall()

    def fetch(connection: Any) -> object:
        return connection.execute("select * from t").fetchall()

    def look_up(connection: Any) -> object:
        return [connection.execute("select * from t where id = ?", [key]).fetchone() for key in keys]

    holds = True
    for action, runs, contenders in [
        (fetch, 3, {f"fetchall of {len(stored):,} rows": ours}),
        (look_up, 1, {f"{len(keys):,} lookups by key": ours}),
        (insert, 1, {f"executemany of {len(rows):,} rows": ours, "the same into a time-series table": series}),
    ]:
        limit, expected = min(timed(action, theirs) for _ in range(runs))
        for name, connection in contenders.items():
            seconds, result = min(timed(action, connection) for _ in range(runs))
            assert result == expected, name
            print(f"{name:36} weir {seconds:7.3f} s   duckdb {limit:7.3f} s   ratio {seconds / limit:.2f}", flush=True)
            holds &= seconds <= limit
    return holds


TABLES = {
    "dfs://": """t = database("dfs://d", HASH, [LONG, 16]).createPartitionedTable(
        table(1:0, `ts`id`price`name, [TIMESTAMP, LONG, DOUBLE, SYMBOL]), `t, `id)""",
    "time-series": """create database d keep 365000; use d;
        create table t (ts timestamp, id bigint, price double, name varchar(8));""",
}


def stream(count: int, gigabytes: float) -> None:
    def total(session: weir.Session) -> int:
        return sum(int(part["id"].to_numpy().sum()) for part in session.stream("select * from t").reader())

    for name, script in TABLES.items():
        with tempfile.TemporaryDirectory() as home, weir.connect(home, config={"maxMemSize": gigabytes}) as session:
            session.run(script)
            batches = (batch(start, min(start + BATCH_ROWS, count)) for start in range(0, count, BATCH_ROWS))
            appending, added = timed(session.append, "t", batches)
            reading, ids = timed(total, session)
            assert (added, ids) == (count, count * (count - 1) // 2)
        peak = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss >> 10
        print(f"{name:12} {count:,} rows: append {appending:.1f} s, read {reading:.1f} s, process peak {peak} MB")


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("part", choices=["calls", "stream"])
    parser.add_argument("--scale", type=float, default=1)
    parser.add_argument("--rows", type=int, default=20_000_000)
    parser.add_argument("--memory", type=float, default=0.25, help="maxMemSize, in GB")
    options = parser.parse_args()
    if options.part == "stream":
        stream(options.rows, options.memory)
    elif not calls(options.scale):
        sys.exit(1)
