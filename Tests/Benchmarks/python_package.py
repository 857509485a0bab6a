"""Measures the wheel against DuckDB: `python Tests/Benchmarks/python_package.py WHEEL`.

The interpreter needs duckdb, polars and pyarrow. The wheel is installed into a temporary environment.
"""

import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

import duckdb
import numpy as np
import polars as pl

ROWS = 10_000_000


def seconds(action: Callable[[], object]) -> float:
    start = time.perf_counter()
    action()
    return time.perf_counter() - start


def compare(name: str, ours: Callable[[], object], theirs: Callable[[], object], runs: int) -> None:
    """Prints the medians of runs that alternate."""
    pairs = [(seconds(ours), seconds(theirs)) for _ in range(runs)]
    weir_time, duckdb_time = (statistics.median(times) * 1000 for times in zip(*pairs, strict=True))
    print(f"{name:28} weir {weir_time:9.3f} ms   duckdb {duckdb_time:9.3f} ms   ratio {weir_time / duckdb_time:.2f}")


def quietly(*command: object) -> None:
    subprocess.run([str(word) for word in command], check=True, stdout=subprocess.DEVNULL)


def measure_installation(wheel: Path, venv: Path) -> None:
    quietly(sys.executable, "-m", "venv", venv)
    install = seconds(lambda: quietly(venv / "bin/pip", "install", "--disable-pip-version-check", wheel))
    bars = seconds(lambda: quietly(venv / "bin/weir", "example", "minute_bars"))
    print(f"wheel {wheel.stat().st_size / 1e6:.1f} MB, pip install {install:.2f} s, first bars {bars:.2f} s")


def measure_calls(packages: Path) -> None:
    def python(program: str) -> None:
        quietly(sys.executable, "-c", f"import sys; sys.path.insert(0, {str(packages)!r}); {program}")

    compare(
        "import and one statement",
        lambda: python("import weir; weir.run('1 + 1')"),
        lambda: python("import duckdb; duckdb.execute('select 1 + 1').fetchall()"),
        21,
    )
    sys.path.insert(0, str(packages))
    import weir

    session, connection = weir.connect(), duckdb.connect()
    compare("1 + 1", lambda: session.run("1 + 1"), lambda: connection.execute("select 1 + 1"), 5001)

    random = np.random.default_rng(1)
    integers = {name: random.integers(0, 10**9, ROWS) for name in "ab"}
    frame = pl.DataFrame(integers | {name: random.random(ROWS) for name in "cde"})
    connection = duckdb.connect()
    connection.register("frame", frame)
    compare(
        "10 million rows in",
        lambda: session.upload({"t": frame}),
        lambda: connection.execute("create or replace table t as select * from frame").fetchall(),
        7,
    )
    compare("10 million rows out", lambda: session.run("t").pl(), lambda: connection.sql("from t").pl(), 7)


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as folder:
        measure_installation(Path(sys.argv[1]), Path(folder))
        measure_calls(next(Path(folder).glob("lib/*/site-packages")))
