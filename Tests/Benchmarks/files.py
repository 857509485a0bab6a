#!/usr/bin/env python3
"""Queries on Parquet and CSV files by name, beside DuckDB, Polars and ClickHouse (chdb).

The figures are processor milliseconds on all threads, and the ratio is to the best peer. Polars and pyarrow write the
files with their defaults. Each query runs twice in one process, and the cheaper run counts. Weir runs without DuckDB's
library. Each result has a column `v`, whose length and sum must agree with those of every peer.
Exit 1 if an answer differs, or if a group misses --goal or --worst.
"""

import math
import os
import pathlib
import sys
import tempfile
import time
from collections.abc import Callable
from dataclasses import dataclass
from datetime import date

import stepwise  # before Polars, whose threads it sets

# isort: split
import duckdb
import numpy as np
import polars as pl
import pyarrow.parquet
from chdb import session
from polars import col

GROUPS, ROUNDS = ["parquet", "csv"], 2


@dataclass
class Query:
    source: str  # a key of SOURCES
    weir: str  # `{}` stands for the source, here and in `sql`
    sql: str
    polars: Callable  # takes a lazy frame


def trades(n: int) -> pl.DataFrame:
    """Sorted by time, with 8,000 rows in a day."""
    random, row = np.random.default_rng(1), np.arange(n)
    return pl.DataFrame(
        dict(
            time=pl.Series(1704101400000 + row // 8000 * 86400000 + row % 8000 * 1000).cast(pl.Datetime("ms")),
            sym=pl.Series([f"{600000 + k}.SH" for k in range(500)]).gather(random.integers(0, 500, n)),
            side=pl.Series(["B", "S"]).gather(random.integers(0, 2, n)),
            price=np.round(random.uniform(5, 100, n), 2),
            qty=random.integers(1, 50, n) * 100,
        )
    ).with_columns(day=col("time").dt.date())


def factors(n: int) -> pl.DataFrame:
    random = np.random.default_rng(2)
    return (
        trades(n)
        .select("sym", "day")
        .hstack([pl.Series(f"f{k}", np.round(random.normal(size=n), 4)) for k in range(500)])
    )


def by_symbol(path: str, n: int) -> None:
    os.mkdir(path)
    for (name,), rows in trades(n).filter(col("sym") < "600100").group_by("sym"):
        rows.write_csv(f"{path}/{name}.csv")


# name: (the files as a pattern, rows at scale 1, a function that writes them)
SOURCES = {
    "trades.parquet": (
        "trades.parquet",
        1000000,
        lambda path, n: pyarrow.parquet.write_table(trades(n).to_arrow(compat_level=pl.CompatLevel.oldest()), path),
    ),
    "days": ("days/*/*.parquet", 400000, lambda path, n: trades(n).write_parquet(path, partition_by="day")),
    "factors.parquet": ("factors.parquet", 5000, lambda path, n: factors(n).write_parquet(path)),
    "trades.csv": ("trades.csv", 400000, lambda path, n: trades(n).write_csv(path)),
    "symbols": ("symbols/*.csv", 500000, by_symbol),
}
VOLUME = (
    "select sum(qty) as v from {} where price > 20 group by sym",
    "select sym, sum(qty) as v from {} where price > 20 group by sym",
    lambda t: t.filter(col("price") > 20).group_by("sym").agg(v=col("qty").sum()),
)
WORKLOADS = {
    "filter and group": Query(
        "trades.parquet",
        'select sum(qty) as v, avg(price) from {} where side = "B", price > 20 group by sym',
        "select sym, sum(qty) as v, avg(price) from {} where side = 'B' and price > 20 group by sym",
        lambda t: (
            t.filter(col("side") == "B", col("price") > 20).group_by("sym").agg(col("price").mean(), v=col("qty").sum())
        ),
    ),
    "one symbol": Query(
        "trades.parquet",
        'select time, price as v, qty from {} where sym = "600007.SH"',
        "select time, price as v, qty from {} where sym = '600007.SH'",
        lambda t: t.filter(col("sym") == "600007.SH").select("time", "qty", v="price"),
    ),
    "largest trades": Query(
        "trades.parquet",
        "select top 10 *, price * qty as v from {} order by price * qty desc",
        "select *, price * qty as v from {} order by v desc limit 10",
        lambda t: t.with_columns(v=col("price") * col("qty")).top_k(10, by="v"),
    ),
    "a folder of days": Query(
        "days",
        "select wavg(price, qty) as v from {} where day between 2024.01.05:2024.02.10 group by day, sym",
        "select day, sym, sum(price * qty) / sum(qty) as v from {} "
        "where day between '2024-01-05' and '2024-02-10' group by day, sym",
        lambda t: (
            t.filter(col("day").is_between(date(2024, 1, 5), date(2024, 2, 10)))
            .group_by("day", "sym")
            .agg(v=(col("price") * col("qty")).sum() / col("qty").sum())
        ),
    ),
    "three of 500 columns": Query(
        "factors.parquet",
        "select avg(f7) as v, max(f300) from {} group by sym",
        "select sym, avg(f7) as v, max(f300) from {} group by sym",
        lambda t: t.group_by("sym").agg(col("f300").max(), v=col("f7").mean()),
    ),
    "all of 500 columns": Query(
        "factors.parquet", "select *, f7 as v from {}", "select *, f7 as v from {}", lambda t: t.with_columns(v="f7")
    ),
    "one CSV file": Query("trades.csv", *VOLUME),
    "a folder of CSV files": Query("symbols", *VOLUME),
}


def cheapest(work: Callable) -> tuple[float, int, float]:
    """The seconds of the cheaper run, and the length and the sum of its `v`."""
    spent = []
    for _ in range(ROUNDS):
        start = time.process_time()
        result = work()
        spent.append(time.process_time() - start)
    values = result["v"].to_numpy()
    return min(spent), len(values), float(values.sum())


def ask_peers(
    query: Query, files: str, duck: duckdb.DuckDBPyConnection, click: session.Session
) -> list[tuple[float, int, float]]:
    scan = pl.scan_csv if files.endswith(".csv") else pl.scan_parquet
    return [
        cheapest(lambda: duck.sql(query.sql.format(f"'{files}'")).to_arrow_table()),
        cheapest(lambda: query.polars(scan(files)).collect()),
        cheapest(lambda: click.query(query.sql.format(f"file('{files}')"), "ArrowTable")),
    ]


def main() -> int:
    args = stepwise.options(__doc__, GROUPS).parse_args()
    stepwise.ENVIRONMENT["WEIR_DUCKDB"] = os.devnull
    ratios, wrong, queries = {group: {} for group in GROUPS}, 0, stepwise.chosen(args, WORKLOADS)
    duck, click = duckdb.connect(config={"threads": stepwise.THREADS}), session.Session()
    click.query(f"set max_threads = {stepwise.THREADS}")
    print(f"{'':26}" + "".join(f"{name:>8}" for name in ["Weir", "DuckDB", "Polars", "chdb", "ratio"]))
    with tempfile.TemporaryDirectory() as scratch:
        for title, query in queries.items():
            (pattern, rows, write), path = SOURCES[query.source], f"{scratch}/{query.source}"
            if not os.path.exists(path):
                write(path, math.ceil(rows * args.scale))
            group, files = pattern.rsplit(".")[-1], f"{scratch}/{pattern}"
            steps = [(f"run {k}", "r_ = " + query.weir.format(f'"{query.source}"')) for k in range(ROUNDS)]
            try:
                costs = stepwise.run_steps(
                    args, title, pathlib.Path(scratch, "home"), steps + [("answer", "print(size(r_), sum(r_.v))")]
                )
            except RuntimeError as error:
                wrong += 1
                print(f"{title:26}  FAILS {str(error)[:500]}", flush=True)
                continue
            ours, (count, total) = min(costs[name].seconds for name, _ in steps), map(float, costs["answer"].said[-2:])
            peers = ask_peers(query, files, duck, click)
            differs = any(
                length != count or not math.isclose(own, total, rel_tol=1e-6, abs_tol=1e-5) for _, length, own in peers
            )
            wrong += differs
            ratios[group][title] = ours / min(peers)[0]
            print(
                f"{title:26}"
                + "".join(f"{seconds * 1e3:8.1f}" for seconds in [ours, *(peer[0] for peer in peers)])
                + f"{ratios[group][title]:8.2f}"
                + "  DIFFERS" * differs,
                flush=True,
            )
    return stepwise.verdict(args, ratios, wrong)


if __name__ == "__main__":
    sys.modules["files"] = sys.modules["__main__"]  # for the file of --extra
    sys.exit(main())
