"""Times four queries of `weir.dask` over Parquet files, on local workers of one thread and 2 GB each.

usage: python dask_cluster.py [--rows N] [--folder DIR] [--ordered] [QUERY ...]    (needs weirdb[dask])

The peer of `bars` and `join` is the same query on Dask's own frames. The peer of `factor` and `asof` only shuffles the
same columns by symbol. Each side is timed once, from its plan to a sum over each partition of its result, after a run
on ten files. As the peers' results, Weir's have no order. With `--ordered` they do, and `moved` also counts the rows
that wait for their shuffle. A further run compares the rows with those of one process, which holds the whole result.
"""

import argparse
import logging
import tempfile
import time
from pathlib import Path

import dask.dataframe
import distributed
import numpy as np
import pandas as pd
import pyarrow as pa
import pyarrow.parquet as pq

import weir
import weir.dask
from weir.dask import _frames, _verify

SYMBOLS = [f"S{number:03}" for number in range(500)]
SECTORS = pd.DataFrame({"sym": SYMBOLS, "sector": [f"sector{number % 11}" for number in range(len(SYMBOLS))]})
FILES, FILES_OF_DAY, SESSION_MILLISECONDS = 100, 5, 390 * 60_000
QUERIES = {
    "bars": """select first(price) as open, max(price) as high, min(price) as low, last(price) as close,
        sum(qty) as result from trades group by sym, bar(ts, 1m) as minute""",
    "join": "select sum(price * qty) as result from ej(trades, sectors, `sym) group by sector",
    "factor": "select sym, ts, price / mavg(price, 20) as result from trades context by sym",
    "asof": "select sym, ts, price - bid as result from aj(trades, quotes, `sym`ts)",
}


def write(folder, rows):
    """Twenty days of trades, and half as many quotes."""
    random, span = np.random.default_rng(1), SESSION_MILLISECONDS // FILES_OF_DAY
    for table, count, price in [("trades", rows // FILES, "price"), ("quotes", rows // FILES // 2, "bid")]:
        (folder / table).mkdir(parents=True)
        for index in range(FILES):
            day, part = divmod(index, FILES_OF_DAY)
            start = np.datetime64("2025-01-01T09:30", "ms") + day * 86_400_000 + part * span
            columns = {
                "sym": pa.array(SYMBOLS).take(random.integers(len(SYMBOLS), size=count)),
                "ts": start + np.sort(random.integers(span, size=count)),
                price: random.uniform(10, 100, count).round(2),
                "qty": random.integers(1, 1000, count),
            }
            pq.write_table(pa.table(columns), folder / table / f"{index:03}.parquet")


def tables(folder, files="*"):
    return {name: str(folder / name / f"{files}.parquet") for name in ("trades", "quotes")} | {"sectors": SECTORS}


def ours(name, given, ordered=False):
    return weir.dask.sql(QUERIES[name], given, ordered=ordered)


def peer(name, given):
    def read(table, *columns):
        return dask.dataframe.read_parquet(given[table], columns=list(columns))

    if name == "bars":
        trades = read("trades", "sym", "ts", "price", "qty")
        prices = {"open": "first", "high": "max", "low": "min", "close": "last"}
        groups = trades.assign(minute=trades["ts"].dt.floor("min")).groupby(["sym", "minute"])
        return groups.agg(**{name: ("price", how) for name, how in prices.items()}, result=("qty", "sum"))
    if name == "join":
        joined = read("trades", "sym", "price", "qty").merge(SECTORS, on="sym")
        return joined.assign(result=joined["price"] * joined["qty"]).groupby("sector")[["result"]].sum(split_out=1)
    sides = [("trades", "price"), ("quotes", "bid")][: 1 + (name == "asof")]
    shuffled = [read(table, "sym", "ts", price).rename(columns={price: "result"}) for table, price in sides]
    return dask.dataframe.concat([frame.shuffle("sym") for frame in shuffled])


def timed(make, *arguments):
    """The seconds, and the sum of the result. A function hides from Dask that it could leave out columns."""
    start = time.perf_counter()
    sums = make(*arguments).map_partitions(lambda rows: pd.Series([float(rows["result"].sum())]), meta=(None, float))
    total = sums.compute().sum()
    return time.perf_counter() - start, total


def count_bytes(dask_worker):
    """Makes a worker add up the bytes that it gives Dask to move, in `packed`."""
    pack = _frames.pack

    def counting(*arguments):
        parcel = pack(*arguments)
        dask_worker.packed += parcel["rows"].nbytes
        return parcel

    dask_worker.packed, _frames.pack = 0, counting


def taken_bytes(dask_worker):
    count, dask_worker.packed = dask_worker.packed, 0
    return count


def digest(rows):
    """The number of rows, and a sum of their hashes."""
    return pd.DataFrame(
        {"rows": [len(rows)], "hash": [int(pd.util.hash_pandas_object(rows, index=False).sum()) % 2**48]}
    )


def check(name, given):
    """Compares few rows in their order, with a tolerance for sums; many rows by hashes of their bits."""
    with weir.connect() as session:
        session.upload(given)
        expected = session.run(QUERIES[name]).arrow()
    if name in ("bars", "join"):
        got = _frames.to_arrow(ours(name, given, ordered=True).compute(), expected.schema)
        assert _verify.differ(got, expected, is_ordered=True) is None, name
        return
    slices = (expected.slice(start, 1 << 20) for start in range(0, len(expected), 1 << 20))
    theirs = pd.concat(digest(_frames.to_pandas(rows, expected.schema)) for rows in slices)
    got = ours(name, given).map_partitions(digest, meta={"rows": int, "hash": int}).compute()
    assert (got.sum() % 2**48).equals(theirs.sum() % 2**48), name


def cluster(workers):
    addresses = {"host": "127.0.0.1", "dashboard_address": "127.0.0.1:0", "worker_dashboard_address": "127.0.0.1:0"}
    return distributed.Client(
        n_workers=workers, threads_per_worker=1, memory_limit="2GB", silence_logs=logging.ERROR, **addresses
    )


def measure(folder, names, ordered):
    given, first, alone = tables(folder), tables(folder, "00*"), {}
    with cluster(1):
        for name in {"bars", "join"}.intersection(names):
            timed(ours, name, first)
            alone[name], _ = timed(ours, name, given, ordered)
    print("| query | Weir | peer | ratio | one worker / two | moved |\n" + "|---" * 6 + "|")
    with cluster(2) as client:
        client.run(count_bytes)
        for name in names:
            timed(ours, name, first)
            timed(peer, name, first)
            client.run(taken_bytes)
            seconds, total = timed(ours, name, given, ordered)
            moved = f"{sum(client.run(taken_bytes).values()) / 1e6:,.2f} MB"
            theirs, their_total = timed(peer, name, given)
            assert name not in alone or np.isclose(total, their_total, rtol=1e-9), name
            gain = f"{alone[name] / seconds:.2f}" if name in alone else ""
            print(
                f"| {name} | {seconds:.1f} s | {theirs:.1f} s | {seconds / theirs:.2f} | {gain} | {moved} |", flush=True
            )
        for name in names:
            check(name, given)
            print(f"{name}: equal to the answer of one process", flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rows", type=int, default=100_000_000, help="the number of trades")
    parser.add_argument("--folder", type=Path, help="keeps the files for further runs")
    parser.add_argument("--ordered", action="store_true")
    parser.add_argument("queries", nargs="*", metavar="QUERY", help=", ".join(QUERIES))
    options = parser.parse_args()
    if unknown := set(options.queries) - set(QUERIES):
        parser.error(f"there is no query {min(unknown)}")
    with tempfile.TemporaryDirectory(prefix="weir-dask-") as scratch:
        folder = (options.folder or Path(scratch)).absolute() / str(options.rows)
        if not (folder / "quotes" / f"{FILES - 1:03}.parquet").exists():
            write(folder, options.rows)
        measure(folder, options.queries or list(QUERIES), options.ordered)


if __name__ == "__main__":
    main()
