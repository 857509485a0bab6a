"""`weir.dbapi`: the public compliance suite in both dialects, pandas and Polars, and batches of inserts."""

import datetime as dt
import itertools
import multiprocessing
import os
import re
import sqlite3
import subprocess
import sys
import threading
import unittest
import uuid
import warnings
from concurrent.futures import ThreadPoolExecutor, wait
from decimal import Decimal
from pathlib import Path

import dbapi20
import pandas as pd
import polars as pl
import pytest

from weir import dbapi

USE = "create database d keep 365000; use d;"
pytestmark = pytest.mark.filterwarnings("ignore:pandas only supports")


class TestCompliance(dbapi20.DatabaseAPI20Test):
    driver = dbapi

    @unittest.skip("a second `close` does nothing, as in sqlite3 and DuckDB")
    def test_non_idempotent_close(self):
        super().test_non_idempotent_close()

    # The suite leaves these two tests to each driver.
    def test_nextset(self):
        assert not hasattr(dbapi.Cursor, "nextset")

    def test_setoutputsize(self):
        with self._connect() as connection:
            cursor = connection.cursor()
            cursor.setoutputsize(1)
            assert cursor.execute("select ? as s", ["long"]).fetchall() == [("long",)]


class KeyedCursor(dbapi.Cursor):
    """Adds the timestamp that each time-series row needs to the statements of the suite."""

    times = itertools.count(1)

    def execute(self, operation, parameters=()):
        operation = re.sub(r"(create table \w+ \()", r"\1ts timestamp, ", operation)
        return super().execute(operation.replace("values (", f"values ({next(self.times)}, "), parameters)

    def executemany(self, operation, rows):
        return super().executemany(operation.replace("(?", "(?, ?"), [(next(self.times), *row) for row in rows])


class TestTimeSeriesCompliance(TestCompliance):
    def _connect(self):
        connection = dbapi.connect()
        connection.execute(USE)
        connection.cursor = lambda: KeyedCursor(connection)
        return connection


@pytest.fixture
def plain():
    with dbapi.connect() as connection:
        yield connection


@pytest.fixture(params=["", USE])
def db(request, plain):
    plain.execute(request.param)
    plain.execute("create table t (ts timestamp, v int, x double, s varchar(40))")
    return plain


def sample(count):
    start = dt.datetime(2024, 1, 1)
    return [(start + dt.timedelta(seconds=n), n, n / 2 if n % 3 else None, f"'); -- {n}") for n in range(count)]


def test_pandas_and_polars_read_whole_and_in_chunks(db):
    rows = sample(7)
    assert db.executemany("insert into t values (?, ?, ?, ?)", iter(rows)).rowcount == 7
    assert pd.read_sql("select v from t where v > ?", db, params=[4])["v"].tolist() == [5, 6]
    assert [len(part) for part in pd.read_sql("select * from t", db, chunksize=3)] == [3, 3, 1]
    assert list(pd.read_sql("select * from t where v > 9", db).columns) == ["ts", "v", "x", "s"]
    assert pl.read_database("select * from t", db).rows() == rows
    parts = pl.read_database("select * from t", db, iter_batches=True, batch_size=4)
    assert [part.rows() for part in parts] == [rows[:4], rows[4:]]
    assert pl.read_database("select v from t where v = ?", db, execute_options={"parameters": [2]}).rows() == [(2,)]


def test_polars_reads_each_type(plain):
    values = "true 1c 1h 1 5000000000 0.5f 0.5 `a"
    values += " 2024.01.02 2024.01M 01:02m 01:02:03 01:02:03.004 now() now(true) decimal64(1,2)"
    query = f"table({', '.join(f'[{value}] as c{n}' for n, value in enumerate(values.split()))})"
    plain.execute(f"t = {query}")
    assert pl.read_database("select * from t", plain).rows() == plain.execute("select * from t").fetchall()


def test_fetches_of_any_size_agree_with_sqlite(plain):
    cursors = [plain.cursor(), sqlite3.connect(":memory:").cursor()]
    seen = []
    for cursor in cursors:
        cursor.execute("create table n (v int)")
        counts = [cursor.executemany("insert into n values (?)", [(v,) for v in range(99)]).rowcount]
        counts.append(cursor.executemany("update n set v = v + 100 where v < ?", [(3,), (5,)]).rowcount)
        counts.append(cursor.execute("delete from n where v > 102").rowcount)
        cursor.execute("select v from n order by v")
        parts = [(cursor.fetchone(), cursor.fetchmany(size)) for size in (1, 2, 9, 1, 3, 20)]
        seen.append((counts, parts, next(cursor), cursor.fetchall(), cursor.fetchone()))
    assert seen[0] == seen[1]


@pytest.mark.parametrize(
    ("kind", "values"),
    [
        ("LONG", [2**62 + 1, None, 2.0]),
        ("DOUBLE", [1, 2.5, float("nan")]),
        ("STRING", [None, None]),
        ("SYMBOL", ["a", "", None]),
        ("BOOL", [True, None, False]),
        ("BLOB", [b"\xff\0", None]),
        ("DATE", [dt.date(2024, 2, 29), None]),
        ("DATE", ["2024.01.02", "2024.01.03"]),
        ("TIMESTAMP", [dt.datetime(2024, 1, 1), dt.datetime(9999, 1, 1)]),
        ("DECIMAL64(2)", [Decimal("1.5"), Decimal("-0.25"), None]),
        ("UUID", [uuid.UUID(int=7), None]),
    ],
)
def test_a_batch_stores_what_single_inserts_store(plain, kind, values):
    plain.execute(f"a = table(1:0, `n`v, [INT, {kind}]); b = table(1:0, `n`v, [INT, {kind}])")
    plain.executemany("insert into a (v, n) values ($v, $n);", [{"n": n, "v": v} for n, v in enumerate(values)])
    for row in enumerate(values):
        plain.execute("insert into b values (?, ?)", row)
    assert plain.execute("a").fetchall() == plain.execute("b").fetchall()


def test_a_batch_with_a_bad_row_stores_nothing(db):
    insert = "insert into t values (?, ?, ?, ?)"
    with pytest.raises(dbapi.ProgrammingError, match="row 3 has 1 value"):
        db.executemany(insert, [*sample(3), (1,)])
    with pytest.raises(dbapi.DataError):
        db.executemany(insert, [*sample(3), (dt.datetime(2025, 1, 1), 2**40, 0.0, "a")])
    with pytest.raises(dbapi.ProgrammingError, match="executemany"):
        db.execute(insert, sample(4))
    assert db.execute("select * from t").fetchall() == []


@pytest.mark.parametrize(
    "insert",
    ["/* values */ INSERT INTO t(ts, v) VALUES($ts,$v) ;", "-- insert\ninsert into t (ts, v)\nvalues (\n$ts, $v)"],
)
def test_the_parser_decides_what_is_a_batch(db, insert):
    with pytest.raises(dbapi.DataError):
        db.executemany(insert, [{"ts": 1, "v": 1}, {"ts": 2, "v": 2**40}])
    assert db.execute("select v from t").fetchall() == []
    assert db.executemany(insert, [{"ts": 1, "v": 1}, {"ts": 2, "v": 2}]).rowcount == 2


@pytest.mark.parametrize("row", ["(?, ? + 0)", "((?), ?)", "(?, ?) // weir: ignore lost-fraction", "(?, ?); 1"])
def test_other_inserts_run_for_each_row(db, row):
    db.executemany(f"insert into t (ts, v) values {row}", [(1, 5), (2, 6)])
    assert db.execute("select v from t").fetchall() == [(5,), (6,)]


def test_rollback_fails_whenever_something_may_have_been_written(db):
    db.execute("def f() { return 1 }")
    db.commit()
    db.execute("select count(*) from t")
    db.rollback()
    for write in (
        lambda: db.execute("insert into t values (?, ?, ?, ?)", sample(1)[0]),
        lambda: db.executemany("insert into t values (?, ?, ?, ?)", sample(2)),
        lambda: db.execute("select f() from t"),
        lambda: db.session.run("delete from t"),
    ):
        write()
        db.execute("select * from t")
        with pytest.raises(dbapi.NotSupportedError):
            db.rollback()


def test_errors_have_their_class_and_cause(plain):
    plain.execute(USE)
    with pytest.raises(dbapi.ProgrammingError) as caught:
        plain.execute("select * from d.nothing")
    assert (caught.value.cause, caught.value.line) == ("missing-table", 1)
    plain.session.register("fail", lambda: 1 / 0)
    with pytest.raises(dbapi.OperationalError) as caught:
        plain.cursor().callproc("fail")
    assert isinstance(caught.value.__cause__, ZeroDivisionError)
    with pytest.raises(dbapi.ProgrammingError):
        plain.cursor().callproc("x = 1; abs", [1])


def test_a_warning_can_be_an_error(plain):
    plain.execute("t = table(1 as a, 2 as b)")
    with warnings.catch_warnings(), pytest.raises(dbapi.Warning) as caught:
        warnings.simplefilter("error")
        plain.execute("insert into t select b, 3 as c from t")
    assert caught.value.name == "column-order"


def test_a_table_is_stored_in_the_directory(tmp_path):
    with dbapi.connect(tmp_path) as connection, dbapi.connect(tmp_path) as other:
        connection.execute("drop table if exists t; create table t (a int, b double); insert into t values (1, 2)")
        connection.execute("create table gone (a int); create local temporary table own (a int)")
        connection.executemany("insert into t values (?, ?)", [(2, 0.5), (3, None)])
        other.execute("update t set b = ? where a = ?", [7, 3])
        other.execute("drop table gone")
    with dbapi.connect(tmp_path) as connection:
        connection.execute("create table if not exists t (a int)")
        assert connection.execute("select * from t").fetchall() == [(1, 2), (2, 0.5), (3, 7)]
        for statement in ["create table t (a int)", "select * from gone", "select * from own"]:
            with pytest.raises(dbapi.Error):
                connection.execute(statement)


def test_rollback_passes_after_any_query_of_built_ins(db):
    db.commit()
    db.execute(
        "select ROUND(x) as x, upper(s) as s, isnull(v) as n, date(ts) as d, now() as at from t where v > ?", [1]
    )
    db.execute("with u as (select * from t) select count(*) from u where v in (select max(v) from u)")
    db.execute("explain select * from t")
    with pytest.raises(dbapi.ProgrammingError):
        db.execute("insert into t values (")
    db.rollback()


@pytest.mark.parametrize(
    "query",
    ["select TABLEINSERT(u, 1) from u", "each(tableInsert{u}, 1 2)", "g[0](1)", "g[0][1]", "explain(<delete from u>)"],
)
def test_rollback_fails_after_an_expression_that_writes(plain, query):
    plain.execute("u = table([1] as a); g = (tableInsert{u}, 0)")
    plain.commit()
    plain.execute(query)
    with pytest.raises(dbapi.NotSupportedError):
        plain.rollback()


ON_DISK = """r = table(1:0, `k`v`s`day, [INT, INT, STRING, DATE])
p = database("dfs://d", VALUE, [1]).createPartitionedTable(r, `t, `k)"""


@pytest.mark.parametrize("table", ["r", "p"])
def test_missing_values_of_pandas_become_null(plain, table):
    plain.execute(ON_DISK)
    nan, insert = float("nan"), f"insert into {table} values (?, ?, ?, ?)"
    rows = [(1.0, 2.0, "a", nan), (1.0, nan, nan, nan)]
    for row in rows:
        plain.execute(insert, row)
    plain.executemany(insert, rows)
    plain.session.append(table, pd.DataFrame(rows, columns=["k", "v", "s", "day"]))
    assert plain.execute(f"select * from {table}").fetchall() == [(1, 2, "a", None), (1, None, None, None)] * 3


def test_a_mapping_may_have_more_keys(db):
    row = {"ts": 1000, "v": 1, "value": object()}
    db.executemany("insert into t (ts, v) values ($ts, $v)", [row])
    db.executemany("update t set v = v + $v", [row])
    assert db.execute("select v from t where v > $v and nvl(s, '') != '$value'", row).fetchall() == [(2,)]
    db.commit()
    db.execute("select v from t where v = $v", row)
    db.rollback()
    with pytest.raises(dbapi.ProgrammingError, match="has no value"):
        db.execute("select v from t where v > $w", row)


def test_to_sql_names_append(db):
    with pytest.raises(Exception, match=r"session\.append"):
        pd.DataFrame({"v": [1]}).to_sql("t", db)


def test_a_second_writer_of_a_partition_waits_for_its_timeout(tmp_path):
    started, may_end = threading.Event(), threading.Event()
    insert = 'insert into loadTable("dfs://d", "t") (k, v) values (1, 2)'
    with dbapi.connect(tmp_path) as first, dbapi.connect(tmp_path, timeout=60) as patient:
        first.execute(ON_DISK)
        first.execute(insert)
        first.session.register("slowly", lambda v: (started.set(), may_end.wait(60), v + 1)[2], per_row=True)
        with dbapi.connect(tmp_path, timeout=0.05) as hasty, ThreadPoolExecutor(2) as pool:
            update = pool.submit(first.execute, "update p set v = slowly(v)")
            assert started.wait(60)
            write = pool.submit(patient.execute, insert)
            try:
                with pytest.raises(dbapi.OperationalError) as caught:
                    hasty.execute(insert)
                assert not wait([write], 0.1).done
            finally:
                may_end.set()
        assert not isinstance(caught.value, dbapi.DataError) and caught.value.cause == "write-conflict"
        assert (update.result().rowcount, write.result().rowcount) == (1, 1)
        assert first.execute("select v from p").fetchall() == [(3,), (2,)]


def test_a_forked_pool_does_not_keep_the_lock(tmp_path):
    connection = dbapi.connect(tmp_path)
    connection.execute(USE + "create table t (ts timestamp, v int)")
    with multiprocessing.get_context("fork").Pool(1):
        connection.close()
        with dbapi.connect(tmp_path) as again:
            assert again.execute("insert into d.t values (now, 1)").rowcount == 1


def test_a_function_of_atexit_from_before_the_import_can_write(tmp_path):
    program = f"""import atexit
atexit.register(lambda: connection.execute("insert into t values (now, 7)"))
import weir.dbapi
connection = weir.dbapi.connect("home")
connection.execute("{USE} create table t (ts timestamp, v int)")"""
    environment = os.environ | {"PYTHONPATH": str(Path(dbapi.__file__).parents[2])}
    subprocess.run([sys.executable, "-c", program], cwd=tmp_path, env=environment, check=True, timeout=60)
    with dbapi.connect(tmp_path / "home") as connection:
        assert connection.execute("select v from d.t").fetchall() == [(7,)]


@pytest.mark.parametrize("is_series", [False, True])
def test_a_repeated_query_sees_the_changes_of_another_session(is_series):
    with dbapi.connect() as connection, connection.session.session() as other:
        other.run(USE if is_series else "1")
        query = f"select * from {'d.t' if is_series else 't'} where k = ?"
        for name in ("a", "b"):
            if is_series:
                other.run(f"drop table if exists t; create table t (ts timestamp, k int, {name} varchar(1));")
            else:
                other.run(f"share table(1:0, `ts`k`{name}, [TIMESTAMP, INT, STRING]) as t")
            for key in (1, 2):
                other.sql("insert into t values (?, ?, ?)", [key, key, name])
                cursor = connection.execute(query, [key])
                assert (cursor.description[2][0], cursor.fetchone()[1:]) == (name, (key, name))
        connection.rollback()
