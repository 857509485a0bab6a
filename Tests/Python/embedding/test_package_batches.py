"""Rows that are read and appended in batches."""

import ctypes
import signal
from concurrent.futures import ThreadPoolExecutor

import pandas as pd
import polars as pl
import pyarrow as pa
import pytest

import weir
from weir._native import Handle, capsule_pointer, lib

TABLES = {
    "memory": "t = table(1:0, `ts`v`tbname, [TIMESTAMP, LONG, SYMBOL])",
    "dfs": """t = database("dfs://d", HASH, [SYMBOL, 3]).createPartitionedTable(
        table(1:0, `ts`v`tbname, [TIMESTAMP, LONG, SYMBOL]), `t, `tbname)""",
    "series": "create database d keep 365000; use d; create stable t (ts timestamp, v bigint) tags (k int);",
}
# Each batch of 500 rows spills.
CONFIG = {"spillThreshold": 0.00002}
QUERY = "select v, tbname from t order by v"


def batch(start, count=500):
    numbers = range(start, start + count)
    names = [f"c{n % (2 + n // 500)}" for n in numbers]
    return pa.record_batch(
        {"v": numbers, "tbname": names, "ts": pa.array([10**12 + n for n in numbers], "timestamp[ms]")}
    )


def reader(batches):
    return pa.RecordBatchReader.from_batches(batch(0).schema, batches)


def rows(count):
    return list(zip(range(count), batch(0, count)["tbname"].to_pylist(), strict=True))


@pytest.fixture(params=TABLES)
def s(request, tmp_path):
    with weir.connect(tmp_path, config=CONFIG) as session:
        session.run(TABLES[request.param])
        yield session


@pytest.mark.parametrize("starts", [(0, 500, 1000, 1500), (500, 1500, 0, 1000)])
def test_rows_pass_in_both_directions(s, starts):
    assert s.append("t", reader(map(batch, starts))) == 2000
    result = s.stream(QUERY, batch_size=700)
    assert lib.weir_value_form(result._rows) == weir._native.SPILLED_TABLE
    s.run("delete from t")
    assert s.stream(QUERY).reader().read_all().shape == (0, 2)
    s.close()
    assert [row for part in result for row in part] == rows(2000)
    assert [len(part) for part in result.reader()] == [700, 700, 600]
    assert pl.DataFrame(result).rows() == rows(2000)


def test_appended_segments_survive_a_restart(tmp_path):
    with weir.connect(tmp_path, config=CONFIG) as s:
        s.run(TABLES["series"])
        s.append("d.t", batch(0, 10))
        s.append("d.t", map(batch, (10, 510, 1010)))
    with weir.connect(tmp_path) as s:
        s.run("use d")
        s.append("t", batch(1500, 20))
        assert s.sql(QUERY).fetchall() == rows(1520)


def test_a_failed_append_changes_nothing(s):
    def failing():
        yield from map(batch, (500, 1000))
        raise ZeroDivisionError

    s.append("t", batch(0, 5))
    with pytest.raises(ZeroDivisionError):
        s.append("t", reader(failing()))
    for last in (batch(1500).set_column(2, "ts", pa.array(["x"] * 500)), batch(1500).drop_columns("v")):
        with pytest.raises(weir.Error):
            s.append("t", [batch(500), batch(1000), last])
    with pytest.raises(weir.Error, match="no column `w`"):
        s.append("t", batch(500).rename_columns(["w", "tbname", "ts"]))
    assert s.sql(QUERY).fetchall() == rows(5)


def test_a_late_failure_removes_the_written_segments(tmp_path):
    with weir.connect(tmp_path, config=CONFIG) as s:
        s.run(TABLES["series"])
        before = {path for path in tmp_path.rglob("*") if path.is_file()}
        with pytest.raises(weir.Error, match="timestamp"):
            s.append("t", [batch(0), batch(500), batch(1000).set_column(2, "ts", pa.nulls(500, "timestamp[ms]"))])
        assert len(s.run("show tables")) == 0
        assert {path for path in tmp_path.rglob("*") if path.is_file()} == before


def test_a_failed_append_leaves_the_segments_of_another_database(tmp_path):
    invalid = batch(0).set_column(2, "ts", pa.nulls(500, "timestamp[ms]"))
    with weir.connect(tmp_path, config=CONFIG) as s, s.session() as other, ThreadPoolExecutor() as pool:
        s.run(TABLES["series"])
        other.run(TABLES["series"].replace(" d ", " e ").replace(" d;", " e;"))
        load = pool.submit(s.append, "t", [batch(start) for start in range(0, 20_000, 500)])
        while not load.done():
            with pytest.raises(weir.Error, match="timestamp"):
                other.append("t", [invalid] * 2)
        assert load.result() == 20_000
    with weir.connect(tmp_path) as s:
        assert s.sql("select sum(v) from d.t").first() == (sum(range(20_000)),)


def test_batches_may_differ_in_types_that_lose_nothing(s):
    def having(start, value):
        return batch(start).set_column(0, "v", pa.array([value] * 500))

    s.append("t", having(0, None))
    s.append("t", [having(500, None), having(1000, 2**60 + 1), having(1500, None)])
    s.append("t", [having(2000, pa.scalar(1, "int8")), having(2500, 2)])
    with pytest.raises(weir.Error, match="no common type for the column `v`"):
        s.append("t", [having(3000, 2**60 + 1), having(3500, 2.0)])
    assert s.sql("select v from t order by ts")["v"][::500] == [None, None, 2**60 + 1, None, 1, 2]


def test_targets_and_sources():
    with weir.connect() as s:
        s.run(TABLES["dfs"] + "; n = table(1:0, `k`v`s, [INT, DOUBLE, STRING])")
        assert s.append(s.run('loadTable("dfs://d", `t)'), pl.DataFrame(batch(0))) == 500
        assert s.append("t", s.stream("select * from t")) == 500
        assert s.append("n", pd.DataFrame({"V": [0.5] * 70_000}).rename_axis("k")) == 70_000
        assert s["n"][-1:].fetchall() == [(69_999, 0.5, None)]
        for target in ("nothing", "n; x = 1", s["n"]):
            with pytest.raises(weir.Error):
                s.append(target, [])
        with pytest.raises(TypeError):
            s.append("n", [(1, 2, 3)])


def test_the_c_function_appends_a_whole_stream(s):
    capsule, count = reader(map(batch, (0, 500))).__arrow_c_stream__(), ctypes.c_int64()
    stream = ctypes.c_void_p(capsule_pointer(capsule, b"arrow_array_stream"))
    name = Handle.of(lib.weir_new_text, b"STRING", b"t", 1)
    assert lib.weir_append_stream(s._handle, name, stream, ctypes.byref(count)) == 0
    assert count.value == 1000 and s.sql(QUERY).fetchall() == rows(1000)


class Opaque:
    def __init__(self, batches):
        self.reader = reader(batches)

    def __arrow_c_stream__(self, requested_schema=None):
        return self.reader.__arrow_c_stream__()


@pytest.mark.parametrize("producer", [reader, Opaque])
@pytest.mark.parametrize("send", [weir.Session.__setitem__, weir.Session.append])
def test_ctrl_c_in_a_producer(producer, send):
    def interrupted():
        yield batch(0)
        signal.raise_signal(signal.SIGINT)

    inherited = signal.signal(signal.SIGINT, signal.default_int_handler)
    with weir.connect() as s:
        s.run(TABLES["memory"])
        with pytest.raises(KeyboardInterrupt):
            send(s, "t", producer(interrupted()))
        assert len(s["t"]) == 0
    assert signal.signal(signal.SIGINT, inherited) is signal.default_int_handler


def test_append_takes_a_name_in_backquotes():
    with weir.connect() as s:
        s.run("create database d; create table d.`Pump1` (ts timestamp, v bigint)")
        s.run("create table d.pump1 (ts timestamp, v bigint)")
        assert s.append("d.`Pump1`", batch(0, 2).select(["ts", "v"])) == 2
        with pytest.raises(weir.Error, match="small letters"):
            s.append("d.Pump1", batch(0, 1).select(["ts", "v"]))
        assert s.append("d.pump1", batch(0, 1).select(["ts", "v"])) == 1
        assert [s.run(f"exec count(*) from d.`{name}`") for name in ("Pump1", "pump1")] == [2, 1]
