"""The queries and statements of everyday.py."""

import functools
import sqlite3
import time
from collections.abc import Callable
from typing import Any

import duckdb
import pandas as pd
import polars as pl
import pyarrow as pa
from everyday_data import KEYS, Data, Work
from polars import col

# Columns


def columns(
    inputs: list[str | pl.Expr],
    weir: str,
    polars: pl.Expr | Callable | None = None,
    sql: str = "",
    pandas: Callable | None = None,
    **more: Any,
) -> Work:
    """The functions of Polars and pandas take the table."""
    peers = {
        "Polars": (lambda d: d.frame.select(polars))
        if isinstance(polars, pl.Expr)
        else polars and (lambda d: polars(d.frame)),
        "DuckDB": sql,
        "pandas": pandas and (lambda d: pandas(d.pandas)),
    }
    return Work("columns", inputs, weir, {name: peer for name, peer in peers.items() if peer}, **more)


LISTS = pl.int_ranges(col("qty"), col("qty") + 1 + col("id") % 7).alias("levels")
COLUMNS = {
    "unpivot": columns(
        ["id", *((col("px") + k).alias(name) for k, name in enumerate("abcd"))],
        "unpivot(t, `id, `a`b`c`d)",
        lambda t: t.unpivot(index="id"),
        "unpivot t on a, b, c, d",
        lambda t: t.melt("id"),
    ),
    "pivot of last prices": columns(
        [col("ts").dt.date().alias("day"), "sym", "px"],
        "select last(px) from t pivot by day, sym",
        lambda t: t.pivot("sym", index="day", aggregate_function="last", sort_columns=True),
        pandas=lambda t: t.groupby(["day", "sym"])["px"].last().unstack().reset_index(),
    ),
    "dense rank of strings": columns(
        ["name"], "denseRank(name)", col("name").rank("dense") - 1, pandas=lambda t: t["name"].rank(method="dense") - 1
    ),
    "moving deviation with nulls": columns(
        ["id", "sym", "gap"],
        "select id, mstd(gap, 20, 5) from t context by sym",
        lambda t: t.select("id", col("gap").rolling_std(20, min_samples=5).over("sym")),
    ),
    "cumulative deviation with nulls": columns(["gap"], "cumstd(gap)", pandas=lambda t: t["gap"].expanding().std()),
    "forward fill by symbol": columns(
        ["id", "sym", "gap"],
        "select id, ffill(gap) from t context by sym",
        lambda t: t.select("id", col("gap").forward_fill().over("sym")),
        pandas=lambda t: t[["id"]].assign(gap=t.groupby("sym")["gap"].ffill()),
    ),
    "parse timestamps": columns(
        [col("ts").dt.strftime("%d/%m/%Y %H:%M:%S").alias("written")],
        'temporalParse(written, "dd/MM/yyyy HH:mm:ss")',
        col("written").str.to_datetime("%d/%m/%Y %H:%M:%S", cache=False),
        "select strptime(written, '%d/%m/%Y %H:%M:%S') from t",
    ),
    "format timestamps": columns(
        ["ts"],
        'temporalFormat(ts, "yyyy-MM-dd HH:mm:ss")',
        col("ts").dt.strftime("%Y-%m-%d %H:%M:%S"),
        "select strftime(ts, '%Y-%m-%d %H:%M:%S') from t",
    ),
    "time zones": columns(
        ["ts"],
        'convertTZ(ts, "UTC", "America/New_York")',
        col("ts").dt.convert_time_zone("America/New_York").dt.replace_time_zone(None),
        pandas=lambda t: t["ts"].dt.tz_localize("UTC").dt.tz_convert("America/New_York").dt.tz_localize(None),
    ),
    "decimals from strings": columns(
        [col("px").cast(pl.String).alias("written")],
        "decimal64(written, 2)",
        col("written").cast(pl.Decimal(18, 2)),
        "select written::decimal(18, 2) from t",
    ),
    "lists to rows": columns(
        ["id", LISTS], "ungroup(t)", lambda t: t.explode("levels"), "select id, unnest(levels) from t"
    ),
    "a field of nested JSON": columns(
        [pl.format('{{"account": "{}", "order": {{"px": {}, "qty": {}}}}}', "name", "px", "qty").alias("doc")],
        'jsonExtract(doc, ["order", "qty"], "long")',
        col("doc").str.json_decode(pl.Struct({"order": pl.Struct({"qty": pl.Int64})})).struct[0].struct[0],
        "select (doc ->> '$.order.qty')::bigint from t",
        sizes=(500, 50000),
    ),
    "strings joined by group": columns(
        ["sym", "name"],
        'select concat(name, ",") from t group by sym',
        lambda t: t.group_by("sym").agg(col("name").str.join(",")),
        pandas=lambda t: t.groupby("sym")["name"].agg(",".join).reset_index(),
    ),
    "running maximum of strings": columns(
        ["name"], "cummax(name)", sql="select max(name) over (rows unbounded preceding) from t"
    ),
    "numbers of runs": columns(["sym"], "segment(sym, false)", col("sym").rle_id()),
    "drop duplicates": columns(
        ["id", "sym", "qty"],
        "select * from t where not isDuplicated((sym, qty), FIRST)",
        lambda t: t.unique(["sym", "qty"], keep="first"),
        pandas=lambda t: t.drop_duplicates(["sym", "qty"]),
    ),
}


# Statements

BY_ID = "create table kt (id integer primary key, px double, qty bigint); insert into kt select id, px, qty from t"
BY_NAME = "create table kt (name text primary key, px double, qty bigint); insert into kt select name, px, qty from t"
BY_BOTH = (
    "create table kt (sym text, id bigint, px double, primary key (sym, id)); insert into kt select sym, id, px from t"
)


def statements(
    inputs: list[str | pl.Expr], table: str, body: str, schema: str, python: Callable, changes: bool = False
) -> Work:
    """`body` and `python` run for 50 rows of `t`, whose values they get. They add to `total`, or change `kt`."""
    names = [name if isinstance(name, str) else name.meta.output_name() for name in inputs]
    each = "; ".join(f"{name}_ = {name}s[i]" for name in names)
    before = (
        f"kt = {table}\n"
        + "".join(f"{name}s = {name}[ids]\n" for name in names)
        + f"def work(mutable kt, {', '.join(f'{name}s' for name in names)}) {{\ntotal = 0.0\n"
        + f"for (i in 0:{KEYS}) {{ {each}\n{body}\n}}\nreturn total\n}}"
    )

    def peer(d: Data) -> Any:
        execute, total = d.sqlite.execute, 0.0
        for row in d.once("chosen", lambda: d.frame[d.ids].rows()):
            if changes:
                python(execute, *row)
            else:
                total += python(execute, *row)
        return (lambda: execute("select * from kt").fetchall()) if changes else total

    return Work(
        "statements",
        inputs,
        f"work(kt, {', '.join(f'{name}s' for name in names)})",
        {"sqlite3": peer},
        before,
        "select * from kt" if changes else "r_",
        schema=schema,
    )


STATEMENTS = {
    "get by a string key": statements(
        ["name", "px", "qty"],
        "keyedTable(`name, t)",
        "found = select px, qty from kt where name = name_; total += found.px[0]",
        BY_NAME,
        lambda execute, name, px, qty: execute("select px, qty from kt where name = ?", (name,)).fetchone()[0],
    ),
    "update by key": statements(
        ["name", "px", "qty"],
        "keyedTable(`name, t)",
        "update kt set px = px_ + 1, qty = 0 where name = name_",
        BY_NAME,
        lambda execute, name, px, qty: execute("update kt set px = ?, qty = 0 where name = ?", (px + 1, name)),
        changes=True,
    ),
    "upsert by two keys": statements(
        ["sym", "id", "px"],
        "keyedTable(`sym`id, t)",
        "upsert!(kt, table([sym_] as sym, [id_] as id, [px_ + 1] as px))",
        BY_BOTH,
        lambda execute, sym, id, px: execute(
            "insert into kt values (?, ?, ?) on conflict do update set px = excluded.px", (sym, id, px + 1)
        ),
        changes=True,
    ),
    "delete and insert": statements(
        ["id", "px", "qty"],
        "keyedTable(`id, t)",
        "delete from kt where id = id_\ninsert into kt values (id_, px_ + 1, qty_)",
        BY_ID,
        lambda execute, id, px, qty: (
            execute("delete from kt where id = ?", (id,)),
            execute("insert into kt values (?, ?, ?)", (id, px + 1, qty)),
        ),
        changes=True,
    ),
    "a query from a string": statements(
        ["id", "px", "qty"],
        "keyedTable(`id, t)\nshare(kt, `listed)",
        'total += runSQL("select px from listed where id = " + string(id_) + " and qty < " + '
        "string(now(true) - 2024.01.01T00:00:00.000000000)).px[0]",
        BY_ID,
        lambda execute, id, px, qty: execute(
            f"select px from kt where id = {id} and qty < {time.time_ns()}"
        ).fetchone()[0],
    ),
    "an update from a string": statements(
        ["id", "px", "qty"],
        "keyedTable(`id, t)\nshare(kt, `listed)",
        'runSQL("update listed set qty = " + string(qty_ + 1) + " where id = " + string(id_))',
        BY_ID,
        lambda execute, id, px, qty: execute(f"update kt set qty = {qty + 1} where id = {id}"),
        changes=True,
    ),
    "latest rows of a key": statements(
        ["sym", "id", "px"],
        "indexedTable(`sym`id, t)",
        "total += sum(exec top 3 px from kt where sym = sym_ order by id desc)",
        BY_BOTH,
        lambda execute, sym, id, px: sum(
            x for (x,) in execute("select px from kt where sym = ? order by id desc limit 3", (sym,))
        ),
    ),
}


# Python and the server


def point_queries(run: Callable, ids: list[int]) -> list[tuple]:
    return [run("select px, qty from kt where id = ?", [k]).fetchall()[0] for k in ids]


def written_queries(run: Callable, ids: list[int]) -> list[tuple]:
    return [run(f"select px from kt where id = {k} and qty < {time.time_ns()}").fetchall()[0] for k in ids]


def single_inserts(execute: Callable, verb: str, ids: list[int]) -> Callable[[], list[tuple]]:
    for k in ids:
        execute(f"{verb} into kt values (?, ?, ?)", (k, 0.5, k))
    return lambda: execute("select * from kt").fetchall()


def many_inserts(cursor: Any, rows: list[tuple], begin: bool = False) -> Callable[[], list[tuple]]:
    if begin:
        cursor.execute("begin")
    cursor.execute("delete from kt")
    cursor.executemany("insert into kt values (?, ?, ?)", rows)
    if begin:
        cursor.execute("commit")
    return lambda: cursor.execute("select * from kt").fetchall()


def frame_query(run: Callable, frame: pd.DataFrame) -> pd.DataFrame:
    return run("select sym, sum(qty) as v from frame where px > 20 group by sym").df()


def appended(connection: duckdb.DuckDBPyConnection, rows: pa.Table) -> None:
    connection.execute("delete from kt; insert into kt from rows")


def tuples(connection: sqlite3.Connection, query: str, *values: object) -> list[tuple]:
    return connection.execute(query, values).fetchall()


EMPTY, KEYED = "create table kt as select * from t limit 0", "kt = keyedTable(`id, t)"
SERIES = """drop database if exists d; create database d keep 36500; use d;
create table m (ts timestamp, px double, qty bigint);
n = seriesTable(`m).append!(t)"""
CALLS = {
    "point queries": Work(
        "python",
        ["id", "px", "qty"],
        lambda d: point_queries(d.session.sql, d.ids),
        {
            "sqlite3": lambda d: point_queries(d.sqlite.execute, d.ids),
            "DuckDB": lambda d: point_queries(d.duck.execute, d.ids),
        },
        KEYED,
        schema=BY_ID,
    ),
    "queries with literals": Work(
        "python",
        ["id", "px", "qty"],
        lambda d: written_queries(d.session.sql, d.ids),
        {"sqlite3": lambda d: written_queries(d.sqlite.execute, d.ids)},
        KEYED,
        schema=BY_ID,
    ),
    "DB-API, single inserts": Work(
        "python",
        ["id", "px", "qty"],
        lambda d: single_inserts(d.cursor.execute, "insert", d.ids),
        {"sqlite3": lambda d: single_inserts(d.sqlite.execute, "replace", d.ids)},
        KEYED,
        schema=BY_ID,
    ),
    "DB-API, executemany": Work(
        "python",
        ["name", "px", "qty"],
        lambda d: many_inserts(d.cursor, d.rows),
        {"sqlite3": lambda d: many_inserts(d.sqlite, d.rows, begin=True)},
        "kt = t[0:0]",
        sizes=(100, 20000),
        schema=EMPTY,
    ),
    "DB-API, fetchall": Work(
        "python",
        ["id", "name", "px", "gap"],
        lambda d: d.cursor.execute("select * from t").fetchall(),
        {
            "sqlite3": lambda d: tuples(d.sqlite, "select * from t"),
            "DuckDB": lambda d: d.duck.execute("from t").fetchall(),
            "Polars": lambda d: d.frame.rows(),
        },
    ),
    "a query on a pandas frame": Work(
        "python",
        ["sym", "px", "qty"],
        lambda d: frame_query(d.session.sql, d.pandas),
        {
            "DuckDB": lambda d: frame_query(d.duck.sql, d.pandas),
            "pandas": lambda d: d.pandas[d.pandas["px"] > 20].groupby("sym", as_index=False)["qty"].sum(),
        },
    ),
    "a pandas frame out": Work(
        "python",
        ["ts", "sym", "name", "gap", "qty"],
        lambda d: d.session.sql("select * from t").df(),
        {"DuckDB": lambda d: d.duck.sql("from t").df(), "Polars": lambda d: d.frame.to_pandas()},
    ),
    "dolphindb, point queries": Work(
        "server",
        ["id", "px", "qty"],
        lambda d: pd.concat([d.dolphin.run(f"select px, qty from kt where id = {k}") for k in d.ids]),
        {
            "sqlite3": lambda d: [
                d.remote(functools.partial(tuples, d.sqlite), f"select px, qty from kt where id = {k}")[0]
                for k in d.ids
            ]
        },
        KEYED,
        schema=BY_ID,
    ),
    "dolphindb, a frame out": Work(
        "server",
        ["ts", "sym", "name", "gap", "qty"],
        lambda d: d.dolphin.run("select * from t"),
        {"DuckDB": lambda d: d.remote(lambda query, c=d.duck: c.sql(query).to_arrow_table(), "from t")},
    ),
    "dolphindb, a frame in": Work(
        "server",
        ["ts", "sym", "name", "gap", "qty"],
        lambda d: (d.dolphin.run("refill{kt}", d.pandas), lambda: d.dolphin.run("kt"))[1],
        {
            "DuckDB": lambda d: (
                d.remote(functools.partial(appended, d.duck), d.once("arrow", d.plain.to_arrow)),
                lambda: d.duck.sql("from kt").pl(),
            )[1]
        },
        "kt = t[0:0]\ndef refill(mutable target, rows) { target.clear!(); return tableInsert(target, rows) }",
        schema=EMPTY,
    ),
    "taosws, rows out": Work(
        "server",
        ["ts", "px", "qty"],
        lambda d: list(d.taos.query("select px, qty from m where qty > 100")),
        {
            "DuckDB": lambda d: d.remote(
                lambda query, c=d.duck: c.sql(query).to_arrow_table(), "select px, qty from t where qty > 100"
            ),
            "sqlite3": lambda d: d.remote(functools.partial(tuples, d.sqlite), "select px, qty from t where qty > 100"),
        },
        SERIES,
    ),
}
