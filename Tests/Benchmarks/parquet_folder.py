"""Times a grouped query with a condition on one day over a folder of Parquet files, in Weir and in DuckDB.

usage: python parquet_folder.py [FILES [ROWS]]    (100 files, 20 million rows; needs weir, duckdb, numpy and pyarrow)

`days` has a file for each day, `keys` a folder `date=…` for each, and in `mixed` each file has rows of all days.
The memory is the growth of a new process's peak, for a quarter of the files and for all, in a query without condition.
"""

import datetime
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

import duckdb
import numpy as np
import pyarrow as pa
import pyarrow.parquet as pq

import weir

FIRST = datetime.date(2024, 1, 1)
QUERY = "select {keys} sum(qty) as qty, avg(price) as price from {source} where date = {day} group by sym"
PEAK = """
import re, sys, weir
peak = lambda: int(re.search(r"VmHWM:\\s*(\\d+)", open("/proc/self/status").read())[1]) // 1024
weir.run("1")
before = peak()
weir.sql("select sum(qty), avg(price) from ? group by sym", [sys.argv[1]])
print(peak() - before)
"""


def write(folder: Path, layout: str, files: int, rows: int) -> None:
    random, symbols = np.random.default_rng(1), pa.array([f"S{number:03}" for number in range(500)])
    for index in range(files):
        day = FIRST + datetime.timedelta(index)
        offsets = random.integers(0, files, rows) if layout == "mixed" else np.full(rows, index)
        table = pa.table(
            {
                "date": np.datetime64(FIRST) + offsets,
                "sym": symbols.take(random.integers(0, len(symbols), rows)),
                "price": random.uniform(10, 100, rows).round(2),
                "qty": random.integers(1, 1000, rows),
                "bid": random.uniform(10, 100, rows).round(2),
            }
        )
        path = folder / f"q{index * 4 // files}" / (f"date={day}/0.parquet" if layout == "keys" else f"{day}.parquet")
        path.parent.mkdir(parents=True, exist_ok=True)
        pq.write_table(table.drop_columns("date") if layout == "keys" else table, path)


def milliseconds(run: Callable[[], object]) -> float:
    times = []
    for _ in range(7):
        start = time.perf_counter()
        run()
        times.append((time.perf_counter() - start) * 1000)
    return statistics.median(times)


def measure(folder: Path, layout: str, day: datetime.date) -> None:
    ours = QUERY.format(keys="", source=f'"{folder}"', day=f"{day:%Y.%m.%d}")
    theirs = QUERY.format(keys="sym,", source=f"'{folder}/**/*.parquet'", day=f"date '{day}'")
    got, wanted = sorted(weir.run(ours).fetchall()), sorted(duckdb.sql(theirs).fetchall())
    assert [row[:2] for row in got] == [row[:2] for row in wanted]
    assert np.allclose([row[2] for row in got], [row[2] for row in wanted])
    own, other = milliseconds(lambda: weir.run(ours)), milliseconds(lambda: duckdb.sql(theirs).fetchall())
    peaks = [int(subprocess.check_output([sys.executable, "-c", PEAK, path])) for path in (folder / "q0", folder)]
    print(f"{layout:6} Weir {own:7.1f} ms  DuckDB {other:7.1f} ms  ratio {own / other:4.2f}  memory {peaks} MB")


def main(files: int = 100, rows: int = 20_000_000) -> None:
    for layout in ("days", "keys", "mixed"):
        with tempfile.TemporaryDirectory() as folder:
            write(Path(folder), layout, files, rows // files)
            measure(Path(folder), layout, FIRST + datetime.timedelta(files // 2))


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
