#!/usr/bin/env python3
"""Stored tables beside DuckDB, ClickHouse (chdb) and zstd Parquet: their size, and the cost of moving data in and out.

  size     Bytes on disk for a row, after loading. All sides keep the rows in the same order.
  bulk     Processor milliseconds to load or export the whole table. A load includes its flush or checkpoint.
  changes  Processor milliseconds for one small statement on the loaded table, and the KB that it writes. Each side has
           its default durability, and flushes or checkpoints when it wants to. ClickHouse takes only the inserts.
  first    Processor milliseconds for a new process to read one key of one day. DuckDB's clock starts after its import.

The ratio is to the best peer of the line. ClickHouse has the usual codecs (Delta for times and serial numbers, ZSTD).
Checksums of all columns must agree with DuckDB's after each load, in each exported file, and after the changes.
Exit 1 if an answer differs, or if a group misses --goal or --worst.
"""

import argparse
import functools
import json
import math
import os
import pathlib
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass

import stepwise  # before Polars, whose threads it sets

# isort: split
import duckdb
import numpy as np
import polars as pl
from chdb import session
from polars import col

KEYS, DAYS, DAY, T0 = 1000, 2, 86400000, 1717407000000
LAST_DAY = "2024-06-04"
NAMES = pl.Series(names := [f"k{600000 + k}" for k in range(KEYS)], dtype=pl.Enum(names))
BATCH, TIMES = 100, {"append": 40, "upsert": 20, "update": 8, "delete": 8}
GROUPS = ["size", "bulk", "changes", "first"]
# The names of each type in Weir, DuckDB, ClickHouse and TDengine
TYPES = {
    pl.Datetime: ("TIMESTAMP", "timestamp_ms", "DateTime64(3)", "timestamp"),
    pl.Enum: ("SYMBOL", "varchar", "LowCardinality(String)", "varchar(16)"),
    pl.String: ("STRING", "varchar", "String", "varchar(200)"),
    pl.Float64: ("DOUBLE", "double", "Float64", "double"),
    pl.Float32: ("FLOAT", "float", "Float32", "float"),
    pl.Int64: ("LONG", "bigint", "Int64", "bigint"),
    pl.Int32: ("INT", "int", "Int32", "int"),
}

# Both are by step. The step "size" has a number of bytes.
Costs = dict[str, stepwise.Cost | int]
Checksums = dict[str, Sequence[float]]


@dataclass
class Store:
    # The rows in the order of arrival. They begin with sym and ts, and LONG columns are serial numbers.
    data: Callable[[int], pl.DataFrame]
    rows: int
    engine: str  # OLAP, TSDB, PKEY or TDengine
    value: str  # the column that changes
    steps: str  # besides "load CSV": load Parquet, export CSV, export Parquet, append, upsert, update, delete, first
    order: tuple[str, ...] = ("sym", "ts")  # within a day; also the key of upserts
    buckets: int = 0  # of a second level of partitions, by the hash of sym
    # Spreads the first day over this many days. They are too small to be typical, so size and load do not count.
    history: int = 0


# Data


def walk(key: np.ndarray, moves: np.ndarray) -> np.ndarray:
    return pl.DataFrame({"key": key, "move": moves}).select(col("move").cum_sum().over("key")).to_series().to_numpy()


def frame(key: np.ndarray, offset: np.ndarray, **columns: object) -> pl.DataFrame:
    """`offset` is the time within the day of each row. The rows are spread evenly over the days."""
    day = np.arange(len(key)) * DAYS // len(key)
    return pl.DataFrame(
        {"sym": NAMES.gather(key), "ts": pl.Series(T0 + day * DAY + offset).cast(pl.Datetime("ms")), **columns}
    )


def lots(random: np.random.Generator, *shape: int) -> np.ndarray:
    return 100 * np.ceil(random.lognormal(1.5, 1.3, shape)).astype(np.int32)


def words(choices: list[str], codes: np.ndarray) -> pl.Series:
    return pl.Series(choices, dtype=pl.Enum(choices)).gather(codes)


def in_turn(n: int, period: int) -> tuple[np.ndarray, np.ndarray]:
    return np.arange(n) % KEYS, np.arange(n) % (n // DAYS) // KEYS * period


@functools.cache
def ticks(n: int) -> pl.DataFrame:
    """Prices move by cents, and 3 % of the trades are odd lots."""
    random, i = np.random.default_rng(1), np.arange(n)
    key = (KEYS * random.random(n) ** 2).astype(int)
    cents = 1000 + key * 37 % 9000 + walk(key, random.choice([-1, 0, 0, 0, 1], n))
    qty = lots(random, n) - random.integers(1, 100, n, np.int32) * (random.random(n) < 0.03)
    side, age = random.integers(0, 2, n), np.minimum(2 * i, random.lognormal(7, 2, n).astype(int))
    return frame(
        key,
        np.sort(random.integers(0, 1440000, (DAYS, n // DAYS))).ravel() * 10,
        price=cents / 100,
        qty=qty,
        amount=cents * qty / 100,
        side=words(["B", "S"], side),
        buyNo=2 * i - age * side,
        sellNo=2 * i + 1 - age * (1 - side),
    )


@functools.cache
def books(n: int) -> pl.DataFrame:
    """Ten levels every three seconds. A quarter of the price levels get another quantity in that time."""
    random, (key, offset), away = np.random.default_rng(2), in_turn(n, 3000), np.arange(1, 11)
    cents = 1000 + key * 37 % 9000 + walk(key, random.choice([-1, 0, 0, 0, 1], n))
    prices = np.hstack([cents[:, None] - away + 1, cents[:, None] + away])
    ladder, sizes = lots(random, KEYS, 32), np.empty((n, 20), np.int32)
    for first in range(0, n, KEYS):
        ladder = np.where(random.random(ladder.shape) < 0.25, lots(random, KEYS, 32), ladder)
        sizes[first : first + KEYS] = np.take_along_axis(ladder, prices[first : first + KEYS] % 32, 1)
    rows = frame(
        key,
        offset,
        price=cents / 100,
        volume=walk(key, lots(random, n)).astype(np.int64),
        bid=prices[:, :10] / 100,
        ask=prices[:, 10:] / 100,
        bidQty=sizes[:, :10],
        askQty=sizes[:, 10:],
    )
    return rows.with_columns(col("bid", "ask", "bidQty", "askQty").arr.to_list())


def wide_books(n: int) -> pl.DataFrame:
    return books(n).select(
        "sym",
        "ts",
        "price",
        "volume",
        *(col(c).list.get(k).alias(f"{c}{k}") for c in ("bid", "ask", "bidQty", "askQty") for k in range(10)),
    )


def orders(n: int) -> pl.DataFrame:
    random = np.random.default_rng(3)
    return ticks(n).select(
        "sym",
        "ts",
        "price",
        "qty",
        "side",
        id=pl.int_range(n) + 10**9,
        account=(50000 * random.random(n) ** 3).astype(np.int32),
        status=words(["filled", "cancelled", "open"], random.choice(3, n, p=[0.7, 0.25, 0.05])),
    )


@functools.cache
def sensors(n: int) -> pl.DataFrame:
    """A reading every ten seconds: a slow value, a noisy one, an unrounded one, a counter and a state."""
    random, (key, offset) = np.random.default_rng(4), in_turn(n, 10000)
    return frame(
        key,
        offset + key * 7,
        heat=((200 + key % 300 + walk(key, random.choice([-1, 0, 0, 1], n))) / 10).astype(np.float32),
        voltage=random.normal(230, 2, n).astype(np.int32),
        shake=random.normal(1, 0.1, n).astype(np.float32),
        energy=(key * 12345 + walk(key, random.poisson(20, n))) / 100,
        status=(walk(key, random.random(n) < 0.005) % 4).astype(np.int32),
    )


WORKLOADS = {
    "ticks, OLAP": Store(
        ticks,
        1000000,
        "OLAP",
        "price",
        "load Parquet, export CSV, export Parquet, append, update, delete, first",
        order=("ts",),
    ),
    "ticks, TSDB": Store(ticks, 1000000, "TSDB", "price", "append, update, delete, first", buckets=10),
    "a year of ticks, TSDB": Store(ticks, 200000, "TSDB", "price", "first", buckets=10, history=250),
    "books in arrays, TSDB": Store(
        books, 100000, "TSDB", "price", "load Parquet, export CSV, export Parquet, append, first", buckets=5
    ),
    "books in columns, TSDB": Store(wide_books, 200000, "TSDB", "price", "append, first", buckets=10),
    "orders, PKEY": Store(orders, 1000000, "PKEY", "qty", "append, upsert, update, delete, first", order=("id", "ts")),
    "sensors, TSDB": Store(sensors, 1000000, "TSDB", "voltage", "append, upsert, first"),
    "sensors, TDengine": Store(
        sensors, 1000000, "TDengine", "voltage", "load Parquet, export CSV, append, upsert, delete, first"
    ),
}


# Measuring


class Job:
    """The files and statements of one store."""

    def __init__(self, store: Store, scale: float, shared: pathlib.Path, folder: pathlib.Path) -> None:
        self.store, self.folder, self.steps = store, folder, ["load CSV", *store.steps.split(", ")]
        self.count = math.ceil(store.rows * scale / KEYS / DAYS) * KEYS * DAYS
        rows = store.data(self.count + BATCH * TIMES["append"])
        if store.history:
            earlier = ((len(rows) // DAYS - 1 - pl.int_range(pl.len())) * store.history * DAYS // len(rows)).clip(0)
            rows = rows.with_columns(col("ts") - pl.duration(days=earlier, time_unit="ms"))
        rows, later = rows[: self.count], rows[self.count :]
        self.schema, self.csv, self.parquet = (
            rows.schema,
            *(shared / f"{store.data.__name__}{self.count}-{store.history}.{end}" for end in ("csv", "parquet")),
        )
        if not self.csv.exists():
            texts = [
                pl.format("[{}]", col(c).cast(pl.List(pl.String)).list.join(",")).alias(c)
                for c, kind in rows.schema.items()
                if kind == pl.List
            ]
            rows.with_columns(texts).write_csv(self.csv, datetime_format="%F %T%.3f")
            rows.write_parquet(self.parquet)
        corrected = (
            rows[-self.count // 4 :]
            .sample(BATCH * TIMES["upsert"], seed=1, shuffle=True)
            .with_columns(col(store.value) + 1)
        )
        for name, part in {"append": later, "upsert": corrected}.items():
            part.write_ipc(folder / f"{name}.arrow", compat_level=pl.CompatLevel.oldest())
            part.write_parquet(folder / f"{name}.parquet")
        self.keys = corrected["id"].to_list() if "id" in store.order else NAMES[100::10].to_list()

    def types(self, side: int) -> dict[str, str]:
        return {
            name: ("Array({})" if side == 2 else "{}[]").format(TYPES[kind.inner.base_type()][side])
            if kind == pl.List
            else TYPES[kind.base_type()][side]
            for name, kind in self.schema.items()
        }

    def one_key(self, k: int, weir: bool = False) -> str:
        series = weir and self.store.engine == "TDengine"
        day = f"date(ts) = {LAST_DAY.replace('-', '.')}" if weir and not series else f"ts >= '{LAST_DAY} 00:00:00'"
        return day + (
            f" and id = {self.keys[k]}"
            if "id" in self.store.order
            else f" and {'tbname' if series else 'sym'} = '{self.keys[k]}'"
        )

    def edits(self, weir: bool = False) -> dict[str, list[str]]:
        value = self.store.value
        return {
            "update": [
                f"update t set {value} = {value} + 1 where {self.one_key(1 + k, weir)}" for k in range(TIMES["update"])
            ],
            "delete": [f"delete from t where {self.one_key(20 + k, weir)}" for k in range(TIMES["delete"])],
        }

    def checksums(self, weir: bool = False) -> str:
        def term(name: str, kind: pl.DataType) -> str:
            forms = {
                pl.List: ("rowSum({})", "list_sum({})"),
                pl.Datetime: ("long({}) % 1000003", "epoch_ms({}::timestamp) % 1000003"),
                pl.Enum: ("strlen({})",) * 2,
                pl.String: ("strlen({})",) * 2,
            }.get(kind.base_type(), ("{}",) * 2)
            return (
                f"sum(double({forms[0].format('r_.' + name)}))" if weir else f"sum(({forms[1].format(name)})::double)"
            )

        return ", ".join(["size(r_)" if weir else "count(*)", *(term(*column) for column in self.schema.items())])

    def read_csv(self, path: pathlib.Path) -> str:
        return f"read_csv('{path}', header=true, auto_detect=false, columns={self.types(1)})"

    def read_export(self, path: pathlib.Path) -> str:
        """Weir writes arrays without brackets."""
        items = (
            f"{name}.split(',')::{kind} {name}" if "[" in kind else f"{name}::{kind} {name}"
            for name, kind in self.types(1).items()
        )
        options = f"header=true, auto_detect=false, columns={dict.fromkeys(self.schema, 'varchar')}"
        return f"(select {', '.join(items)} from read_csv('{path}', {options}))"


def on_disk(path: pathlib.Path) -> int:
    """Without the zeros that a log reserves, and without rounding to blocks: neither grows with the data."""
    return sum(len(p.read_bytes().rstrip(b"\0")) for p in [path, *path.rglob("*")] if p.is_file())


def timed(run: Callable[[str], object], statements: list[str]) -> stepwise.Cost:
    start, before = time.process_time(), stepwise.written(os.getpid())
    for statement in statements:
        run(statement)
    return stepwise.Cost(time.process_time() - start, stepwise.written(os.getpid()) - before, [])


def ask_weir(args: argparse.Namespace, title: str, job: Job) -> tuple[Costs, Checksums]:
    s, home, types = job.store, job.folder / "home", job.types(0)
    arrays = ', arrayDelimiter=",", arrayMarker="[]"' if any("[" in kind for kind in types.values()) else ""
    if s.engine == "TDengine":
        fields = dict(list(job.types(3).items())[1:])
        create = (
            "create database d; use d;\n"
            f"create stable t ({', '.join(map(' '.join, fields.items()))}) tags (site int);\n"
            + "".join(f"create table {name} using t tags ({k % 20});\n" for k, name in enumerate(NAMES))
        )
        opened, everything = "use d;\n", f"select tbname as sym, {', '.join(fields)} from t"
        append, named, flush = "n = seriesTable(`t).append!({})", "{}.rename!(`sym, `tbname)", ";\nflush database d"
        load = f"insert into t (tbname, {', '.join(fields)}) file '{job.folder / 'series.csv'}'"
        (job.folder / "series.csv").write_bytes(b"tbname" + job.csv.read_bytes()[3:])
    else:
        days, by, order = "VALUE, 2024.06.03..2024.06.04", "`ts`sym" if s.buckets else "`ts", "`" + "`".join(s.order)
        scheme = f'COMPO, [database("", {days}), database("", HASH, [SYMBOL, {s.buckets}])]' if s.buckets else days
        keys = {
            "OLAP": "",
            "PKEY": f", primaryKey={order}",
            "TSDB": f", sortColumns={order}" + ", keepDuplicates=LAST" * ("upsert" in job.steps),
        }[s.engine]
        create = (
            f'db = database("dfs://d", {scheme}, engine="{s.engine}")\n'
            f"shape = table(1:0, {json.dumps(list(types))}, [{', '.join(types.values())}])\n"
            f"t = db.createPartitionedTable(shape, `t, {by}{keys})"
        )
        opened, everything = 't = loadTable("dfs://d", `t)\n', "select * from t"
        append, named, flush = "n = tableInsert(t, {})", "{}", ""
        schema = f"table({json.dumps(list(types))} as name, {json.dumps(list(types.values()))} as type)"
        load = f'n = loadTextEx(db, `t, {by}, "{job.csv}", schema={schema}{arrays})'
    report = f'\nprint(concat(format(double([{job.checksums(True)}]), "0.0000"), " "))\nr_ = NULL'
    check, library = (
        f"r_ = {everything};{report}",
        f'n = parquet::extractParquetSchema("{job.parquet}")\n' * ("Parquet" in s.steps),
    )
    costs = stepwise.run_steps(args, title, home, [("", create), ("load CSV", load + flush), ("", check)])
    sums, costs["size"] = {"load CSV": costs[""].said[-1]}, on_disk(home)
    if "load Parquet" in job.steps:
        load = f'rows = parquet::loadParquet("{job.parquet}")\n' + append.format(named.format("rows"))
        costs |= stepwise.run_steps(
            args, title, job.folder / "second", [("", library + create), ("load Parquet", load + flush), ("", check)]
        )
        sums["load Parquet"] = costs[""].said[-1]
    runs = [
        process(
            [
                args.weir,
                "--no-init",
                "--home",
                home,
                "-c",
                f"{opened}r_ = {everything} where {job.one_key(0, True)};{report}",
            ]
        )
        for _ in range(3)
    ]
    costs["first"], sums["first"] = stepwise.Cost(min(runs)[0], 0, []), runs[0][1]
    upsert = f"n = upsert!(t, {{}}, keyColNames=`{'`'.join(s.order)})" if s.engine == "OLAP" else append
    texts = {
        "export CSV": f'saveText({everything}, "weir.csv", isoTimes=true)',
        "export Parquet": f'parquet::saveParquet({everything}, "weir.parquet", "zstd")',
        "append": "for (part in appendParts) " + append.format("part"),
        "upsert": "for (part in upsertParts) " + upsert.format("part"),
    }
    texts |= {name: ";\n".join(statements) for name, statements in job.edits(True).items()}
    parts = (
        f"def cut_(rows) {{ return loop(k -> rows[k:(k + {BATCH})], (0..(size(rows) / {BATCH} - 1)) * {BATCH}) }}\n"
        + "".join(
            f'rows = feather::load("{name}.arrow")\n{name}Parts = cut_({named.format("rows")})\n'
            for name in ("append", "upsert")
        )
    )
    costs |= stepwise.run_steps(
        args,
        title,
        home,
        [("", library + opened + parts), *((step, texts[step]) for step in job.steps if step in texts), ("", check)],
    )
    sums["changes"] = costs[""].said[-1]
    sums = {step: [float(word) for word in line.split()] for step, line in sums.items()}
    with duckdb.connect() as c:
        for step, rows in {
            "export CSV": job.read_export(job.folder / "weir.csv"),
            "export Parquet": f"'{job.folder / 'weir.parquet'}'",
        }.items():
            if step in job.steps:
                sums[step] = c.execute(f"select {job.checksums()} from {rows}").fetchone()
    return costs, sums


def process(command: list[str | pathlib.Path]) -> tuple[float, str]:
    """The processor seconds and the last line of a process."""
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as child:
        said = child.stdout.read()
        _, status, usage = os.wait4(child.pid, 0)
    if status:
        raise RuntimeError(said)
    return usage.ru_utime + usage.ru_stime, said.splitlines()[-1]


FIRST = f"""import duckdb, sys, time
start = time.process_time()
duckdb.connect(sys.argv[1], config=dict(threads={stepwise.THREADS})).execute(sys.argv[2]).fetchall()
print(time.process_time() - start)"""


def ask_duckdb(job: Job) -> tuple[Costs, Costs, Checksums]:
    s, file, costs = job.store, job.folder / "load CSV.duckdb", {}
    connect = functools.partial(
        duckdb.connect, config={"threads": stepwise.THREADS, "storage_compatibility_version": "latest"}
    )
    order = {"TDengine": " order by sym, ts", "TSDB": f" order by ts::date, {', '.join(s.order)}"}.get(s.engine, "")
    for step, rows in {"load CSV": job.read_csv(job.csv), "load Parquet": f"'{job.parquet}'"}.items():
        if step in job.steps:
            with connect(job.folder / f"{step}.duckdb") as c:
                c.execute(f"create table t ({', '.join(map(' '.join, job.types(1).items()))})")
                costs[step] = timed(c.execute, [f"insert into t from {rows}{order}", "checkpoint"])
    everything = f"select {job.checksums()} from t"
    point, costs["size"] = f"{everything} where {job.one_key(0)}", on_disk(file)
    costs["first"] = stepwise.Cost(
        min(float(process([sys.executable, "-c", FIRST, file, point])[1]) for _ in range(2)), 0, []
    )
    texts = job.edits() | {
        "export CSV": [f"copy t to '{job.folder}/peer.csv'"],
        "export Parquet": [f"copy t to '{job.folder}/duckdb.parquet' (compression zstd)"],
        "append": [f"insert into t from append{k}" for k in range(TIMES["append"])],
        "upsert": [
            f"merge into t using upsert{k} using ({', '.join(s.order)}) "
            "when matched then update when not matched then insert"
            for k in range(TIMES["upsert"])
        ],
    }
    with connect(file) as c:
        sums = {"loaded": c.execute(everything).fetchone(), "first": c.execute(point).fetchone()}
        for name in {"append", "upsert"} & set(job.steps):
            c.execute(
                "create or replace temp table parts as from t limit 0; "
                f"insert into parts from '{job.folder}/{name}.parquet'"
            )
            for k in range(TIMES[name]):
                c.execute(f"create temp table {name}{k} as from parts limit {BATCH} offset {k * BATCH}")
        costs |= {
            step: timed(c.execute, texts[step])
            for step in dict.fromkeys(["export Parquet", *job.steps])
            if step in texts
        }
        sums["changes"] = c.execute(everything).fetchone()
    return costs, {"size": on_disk(job.folder / "duckdb.parquet")}, sums


def ask_clickhouse(job: Job) -> Costs:
    s, types = job.store, job.types(2)
    plain = ", ".join(map(" ".join, types.items()))
    coded = ", ".join(
        f"{name} {kind} codec({'Delta, ' * (kind in ('Int64', 'DateTime64(3)'))}ZSTD)" for name, kind in types.items()
    )
    texts = {
        "load Parquet": [f"insert into second select * from file('{job.parquet}', Parquet, '{plain}')"],
        "export CSV": [f"insert into function file('{job.folder}/clickhouse.csv', CSVWithNames) select * from t"],
        "export Parquet": [f"insert into function file('{job.folder}/clickhouse.parquet', Parquet) select * from t"],
    }
    with session.Session(str(job.folder / "clickhouse")) as c:
        c.query(f"set max_threads = {stepwise.THREADS}, async_insert = 0")
        for table in ("t", "second"):
            c.query(
                f"create table {table} ({coded}) engine {'Replacing' * ('upsert' in job.steps)}MergeTree "
                f"{'partition by toDate(ts)' * (s.engine != 'TDengine')} order by ({', '.join(s.order)})"
            )
        for name in {"append", "upsert"} & set(job.steps):
            c.query(
                f"create table {name} engine Memory as "
                f"select * from file('{job.folder}/{name}.parquet', Parquet, '{plain}')"
            )
            texts[name] = [
                f"insert into t select * from {name} limit {BATCH} offset {k * BATCH}" for k in range(TIMES[name])
            ]
        costs = {
            "load CSV": timed(c.query, [f"insert into t select * from file('{job.csv}', CSVWithNames, '{plain}')"])
        }
        count, costs["size"] = map(
            int,
            str(c.query("select sum(rows), sum(bytes_on_disk) from system.parts where table = 't' and active")).split(
                ","
            ),
        )
        if count != job.count:
            raise RuntimeError(f"ClickHouse has {count} of {job.count} rows")
        return costs | {step: timed(c.query, texts[step]) for step in job.steps if step in texts}


def main() -> int:
    args = stepwise.options(__doc__, GROUPS).parse_args()
    ratios, wrong = {group: {} for group in GROUPS}, 0
    print(f"{'':42}{'Weir':>9}{'DuckDB':>9}{'ClickH.':>9}{'Parquet':>9}{'ratio':>8}   KB written by Weir, DuckDB")
    with tempfile.TemporaryDirectory() as shared:
        for title, store in stepwise.chosen(args, WORKLOADS).items():
            with tempfile.TemporaryDirectory() as folder:
                job = Job(store, args.scale, pathlib.Path(shared), pathlib.Path(folder))
                try:
                    (ours, given), (duck, parquet, right), clickhouse = (
                        ask_weir(args, title, job),
                        ask_duckdb(job),
                        {} if store.history else ask_clickhouse(job),
                    )
                except (RuntimeError, duckdb.Error) as error:
                    wrong += 1
                    print(f"{title:26}FAILS {str(error)[:500]}", flush=True)
                    continue
            for step in job.steps[1:] if store.history else ["size", *job.steps]:
                figures = [
                    None
                    if step not in side
                    else side[step] / job.count
                    if step == "size"
                    else side[step].seconds * 1000 / TIMES.get(step, 1)
                    for side in (ours, duck, clickhouse, parquet)
                ]
                ratio = figures[0] / min(filter(None, figures[1:]))
                ratios[step if step in GROUPS else "changes" if step in TIMES else "bulk"][f"{title}, {step}"] = ratio
                counted = step in TIMES and store.engine != "TDengine"  # its log is mapped into memory
                written = (
                    "".join(f"{side[step].written / TIMES[step] / 1000:9.1f}" for side in (ours, duck))
                    if counted
                    else ""
                )
                print(
                    f"{title:26}{step:16}"
                    + "".join(f"{x:9.1f}" if x else " " * 9 for x in figures)
                    + f"{ratio:8.2f}{written}",
                    flush=True,
                )
            for step, sums in given.items():
                expected = right.get(step, right["loaded"])
                if not all(
                    math.isclose(a, b, rel_tol=1e-10, abs_tol=1e-3) for a, b in zip(sums, expected, strict=True)
                ):
                    wrong += 1
                    print(f"{title:26}{step:16}DIFFERS {sums} {expected}")
    return stepwise.verdict(args, ratios, wrong)


if __name__ == "__main__":
    sys.modules["storage"] = sys.modules["__main__"]  # for the file of --extra
    sys.exit(main())
