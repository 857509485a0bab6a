"""Tables between Weir and pandas, Polars, pyarrow and DuckDB."""

import datetime as dt
import gc
import threading
import uuid
from decimal import Decimal

import duckdb
import numpy as np
import pandas as pd
import polars as pl
import pyarrow as pa
import pytest

import weir

ID = "5d212a78-cc48-e3b1-4235-b4d91473ee87"
MOMENT = dt.datetime(2024, 3, 15, 9, 30, 1)

# The expression of one element, its Arrow type, its value, and the type that it comes back as.
OUT = [
    ("true", pa.bool_(), True, "BOOL"),
    ("char(7)", pa.int8(), 7, "CHAR"),
    ("7h", pa.int16(), 7, "SHORT"),
    ("7", pa.int32(), 7, "INT"),
    ("9007199254740993l", pa.int64(), 9007199254740993, "LONG"),
    ("1.5f", pa.float32(), 1.5, "FLOAT"),
    ("1.5", pa.float64(), 1.5, "DOUBLE"),
    ('"价格"', pa.large_string(), "价格", "STRING"),
    ('blob("ab")', pa.large_binary(), b"ab", "BLOB"),
    ("2024.03.15", pa.date32(), dt.date(2024, 3, 15), "DATE"),
    ("2024.03M", pa.date32(), dt.date(2024, 3, 1), "DATE"),
    ("09:30:01", pa.time32("s"), dt.time(9, 30, 1), "SECOND"),
    ("09:30m", pa.time32("s"), dt.time(9, 30), "SECOND"),
    ("09:30:01.002", pa.time32("ms"), dt.time(9, 30, 1, 2000), "TIME"),
    ("09:30:01.002003000", pa.time64("ns"), dt.time(9, 30, 1, 2003), "NANOTIME"),
    ("2024.03.15T09:30:01", pa.timestamp("s"), MOMENT, "DATETIME"),
    ("datehour(2024.03.15T09:30:01)", pa.timestamp("s"), dt.datetime(2024, 3, 15, 9), "DATETIME"),
    ("2024.03.15T09:30:01.002", pa.timestamp("ms"), MOMENT.replace(microsecond=2000), "TIMESTAMP"),
    ("2024.03.15T09:30:01.002003000", pa.timestamp("ns"), MOMENT.replace(microsecond=2003), "NANOTIMESTAMP"),
    ('decimal32("-1.25", 2)', pa.decimal128(9, 2), Decimal("-1.25"), "DECIMAL32(2)"),
    ('decimal64("-1.25", 4)', pa.decimal128(18, 4), Decimal("-1.25"), "DECIMAL64(4)"),
    ('decimal128("-1.25", 30)', pa.decimal128(38, 30), Decimal("-1.25"), "DECIMAL128(30)"),
    (f'uuid("{ID}")', pa.uuid(), uuid.UUID(ID), "UUID"),
    ('ipaddr("192.168.1.13")', pa.large_string(), "192.168.1.13", "STRING"),
    (f'int128("{ID.replace("-", "")}")', pa.large_string(), ID.replace("-", ""), "STRING"),
]


@pytest.fixture
def s():
    with weir.connect() as session:
        yield session


@pytest.mark.parametrize(("expression", "arrow_type", "value", "back"), OUT, ids=[row[0] for row in OUT])
def test_each_type_goes_out_and_back_with_nulls(s, expression, arrow_type, value, back):
    assert s.run(expression) == value
    table = s.run(f"table([{expression}][0 1 0] as x)")
    assert table.fetchall() == [(value,), (None,), (value,)]
    arrow = table.arrow()
    arrow.validate(full=True)
    assert arrow.schema.types == [arrow_type]
    assert arrow["x"].to_pylist() == [value, None, value]
    assert table.df()["x"].isna().tolist() == [False, True, False]
    assert table.pl()["x"].null_count() == 1
    assert duckdb.from_arrow(table).aggregate("count(x), count(*)").fetchall() == [(2, 3)]
    s["back"] = arrow
    assert s["back"]["x"].type == back
    assert s["back"].fetchall() == table.fetchall()
    assert s.run("select * from back where false").arrow().num_rows == 0


UTC = dt.timezone.utc
IN = [
    (pa.uint8(), 255, "SHORT", 255),
    (pa.uint16(), 65535, "INT", 65535),
    (pa.uint32(), 2**32 - 1, "LONG", 2**32 - 1),
    (pa.uint64(), 2**63 - 1, "LONG", 2**63 - 1),
    (pa.float16(), np.float16(-1.5), "FLOAT", -1.5),
    (pa.float64(), float("nan"), "DOUBLE", None),
    (pa.null(), None, "DOUBLE", None),
    (pa.duration("ms"), 2, "LONG", 2_000_000),
    (pa.string(), "", "STRING", None),
    (pa.string_view(), "short", "STRING", "short"),
    (pa.string_view(), "longer than twelve bytes", "STRING", "longer than twelve bytes"),
    (pa.binary(), b"\0\xff\xf4\x8f\xba\x80", "BLOB", b"\0\xff\xf4\x8f\xba\x80"),
    (pa.binary_view(), b"\xfe" * 20, "BLOB", b"\xfe" * 20),
    (pa.binary(2), b"ab", "BLOB", b"ab"),
    (pa.dictionary(pa.int8(), pa.string()), "a", "SYMBOL", "a"),
    (pa.dictionary(pa.uint32(), pa.int64()), 7, "LONG", 7),
    (pa.date64(), dt.date(1969, 12, 31), "DATE", dt.date(1969, 12, 31)),
    (pa.time64("us"), dt.time(1, 2, 3, 4), "NANOTIME", dt.time(1, 2, 3, 4)),
    (pa.timestamp("us"), MOMENT, "NANOTIMESTAMP", MOMENT),
    (pa.timestamp("us", "Asia/Shanghai"), MOMENT.replace(tzinfo=UTC), "NANOTIMESTAMP", MOMENT.replace(hour=17)),
    (pa.timestamp("s", "America/New_York"), MOMENT.replace(tzinfo=UTC), "DATETIME", MOMENT.replace(hour=5)),
    (pa.timestamp("ms", "-01:30"), MOMENT.replace(tzinfo=UTC), "TIMESTAMP", MOMENT.replace(hour=8, minute=0)),
    (pa.decimal128(10, 2), Decimal("1.25"), "DECIMAL64(2)", Decimal("1.25")),
    (pa.decimal32(5, 2), Decimal("-1.25"), "DECIMAL32(2)", Decimal("-1.25")),
    (pa.decimal256(20, 2), Decimal("-1.25"), "DECIMAL128(2)", Decimal("-1.25")),
    (pa.list_(pa.int32()), [1, None], "INT[]", [1, None]),
    (pa.large_list(pa.float64()), [], "DOUBLE[]", []),
    (pa.list_(pa.int64(), 2), [1, 2], "LONG[]", [1, 2]),
    (pa.list_(pa.string()), ["a", "b"], "STRING[]", ["a", "b"]),
]


@pytest.mark.parametrize(("arrow_type", "value", "name", "expected"), IN, ids=[str(row[0]) for row in IN])
def test_each_type_comes_in_from_batches_with_offsets(s, arrow_type, value, name, expected):
    array = pa.array([None] * 9 + [value, None, value], arrow_type)
    s["t"] = pa.table({"x": pa.chunked_array([array[9:], array[:0], array[10:]])})
    assert s["t"]["x"].type == name
    assert s["t"]["x"].to_list() == [expected, None, expected, None, expected]
    s["t"].arrow().validate(full=True)


def test_each_batch_has_its_own_dictionary(s):
    chunks = [pa.array(["b", "a", None]).dictionary_encode(), pa.array(["c", "a"]).dictionary_encode()]
    s["t"] = pa.table({"sym": pa.chunked_array(chunks)})
    table = s.run("select * from t where sym != `c")
    assert table.arrow().schema.types == [pa.dictionary(pa.int32(), pa.large_string())]
    assert table["sym"].to_list() == ["b", "a", None, "a"]
    assert table.df()["sym"].cat.categories.tolist() == ["a", "b"]


def test_frames_of_each_library(s):
    frame = pd.DataFrame({"sym": pd.Categorical(["a", "b", "a"]), "qty": pd.array([1, None, 3], "Int64")})
    for source in (frame, pl.from_pandas(frame), pa.Table.from_pandas(frame), duckdb.from_df(frame)):
        s["t"] = source
        assert s.run("select sum(qty) from t group by sym").fetchall() == [("a", 4), ("b", None)]
    s["t"] = frame.iloc[[2, 0, 1]]
    assert s["t"].columns == ["sym", "qty"]
    s.upload({"a": frame["qty"], "b": pl.Series([1.5, None])})
    assert (s["a"].to_list(), s["b"].to_list()) == ([1, None, 3], [1.5, None])
    assert pa.array(s["a"]).to_pylist() == [1, None, 3]


def test_pandas_keeps_integers_and_nanoseconds(s):
    frame = s.run("table([9007199254740993l, NULL] as a, 1 2 as b, [09:30:00.000000001, NULL] as c)").df()
    assert frame.dtypes.astype(str).tolist() == ["Int64", "int32", "timedelta64[ns]"]
    assert (frame["a"][0], frame["c"][0].nanoseconds) == (9007199254740993, 1)
    frame.loc[0, "b"] = 5
    assert frame["b"].tolist() == [5, 2]


def test_numbers_go_out_without_a_copy_and_stay_as_they_were(s):
    s.run("t = table(double(1..100000) as x)")
    first, second = s["t"].arrow(), s["t"].arrow()
    assert first["x"].chunk(0).buffers()[1].address == second["x"].chunk(0).buffers()[1].address
    s.run("update t set x = 0 where x < 10; t.append!(table([5.0] as x)); delete from t where x == 20")
    s.close()
    gc.collect()
    assert first["x"].to_pylist() == list(range(1, 100001))
    held = [first, second]
    del first, second
    thread = threading.Thread(target=held.clear)
    thread.start()
    thread.join()


def test_uploads_are_copies(s):
    numbers = np.arange(3.0)
    s["t"] = pa.table({"x": numbers})
    numbers[0] = 9
    assert s.run("t.x").to_list() == [0, 1, 2]


def test_a_stream_table_is_a_snapshot(s):
    s.run("share streamTable(1:0, [`a], [INT]) as ticks; insert into ticks values (1)")
    table = s["ticks"]
    s["copy"] = table
    s.run("insert into ticks values (2); insert into copy values (3)")
    assert (table.fetchall(), s["ticks"].fetchall()) == ([(1,)], [(1,), (2,)])


def test_time_series_results_tell_empty_from_null(s):
    s.run("create database d; use d; create table m (ts timestamp, note varchar(9));")
    s.run("insert into m values (1000, '') (2000, null);")
    table = s.run("select note from m")
    assert table.fetchall() == [("",), (None,)]
    assert table.arrow()["note"].to_pylist() == ["", None]


@pytest.mark.parametrize(
    "column",
    [
        pa.array([{"a": 1}]),
        pa.array([[("a", 1)]], pa.map_(pa.string(), pa.int64())),
        pa.array([[[1]]]),
        pa.array([2**63], pa.uint64()),
        pa.array([-(2**63)]),
        pa.array([-128], pa.int8()),
        pa.array([[-(2**31)]], pa.list_(pa.int32())),
        pa.array([2**62], pa.duration("s")),
        pa.array([Decimal(1)], pa.decimal256(50, 0)),
        pa.array([0], pa.timestamp("s", "Mars/Olympus")),
    ],
    ids=lambda column: str(column.type),
)
def test_a_column_that_does_not_fit_is_named_and_changes_nothing(s, column):
    s.run("a = 1; t = 2")
    with pytest.raises(weir.Error, match="column `odd`"):
        s.upload({"a": 5, "t": pa.table({"fine": [1], "odd": column})})
    assert s.run("a + t") == 3


def test_other_tables_that_do_not_fit(s):
    for column in ([1, "a"], [2**70, 1]):
        with pytest.raises(weir.Error, match="column `odd`"):
            s["t"] = pd.DataFrame({"fine": [1, 2], "odd": column})
    with pytest.raises(weir.Error, match="duplicate"):
        s["t"] = pa.table([[1], [2]], names=["a", "a"])
    mixed = s.run("table((1, `a) as odd)")
    assert mixed.fetchall() == [(1,), ("a",)]
    with pytest.raises(weir.Error, match="column `odd`"):
        mixed.arrow()


def test_a_stream_that_fails(s):
    def batches():
        yield pa.record_batch({"a": [1]})
        raise ValueError("the disk is gone")

    with pytest.raises(weir.Error, match="the disk is gone"):
        s["t"] = pa.RecordBatchReader.from_batches(pa.schema({"a": pa.int64()}), batches())
    assert "t" not in s


def test_html_escapes_and_shortens(s):
    s["t"] = pa.table({"<b>": ["<script>&"] + [f"row{row}." for row in range(1, 100)]})
    page = s["t"]._repr_html_()
    assert "<script>" not in page and "<b>" not in page
    assert all(part in page for part in ("&lt;script&gt;&amp;", "100 rows", "STRING", "row9.", "row90.", "row99."))
    assert "row10." not in page and "row89." not in page


def test_a_persisted_stream_table_has_its_rows_on_disk(tmp_path):
    with weir.connect(tmp_path) as session:
        session.run("enableTableShareAndPersistence(streamTable(1:0, [`id], [INT]), `ticks)")
        for first, end in [(0, 100_000), (100_000, 100_010)]:
            session.append("ticks", pa.table({"id": pa.array(range(first, end), pa.int32())}))
        tables = [session["ticks"], session.run("ticks"), session.run("(ticks, 1)")[0]]
        assert [len(table) for table in tables] == [100_010] * 3
        assert session.run("ticks.append!(ticks[0:1])") is None
