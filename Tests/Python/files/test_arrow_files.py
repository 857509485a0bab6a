"""Arrow IPC files of pyarrow, pandas and Polars, read by the command."""

import datetime as dt
import decimal
import random
import subprocess

import pandas as pd
import polars as pl
import pyarrow as pa
import pyarrow.compute
import pyarrow.csv
import pyarrow.feather
import pytest

from conftest import BINARY


def run(directory, script):
    command = [BINARY, "--home", "home", "-c", script]
    return subprocess.run(command, cwd=directory, capture_output=True, text=True, errors="replace", timeout=120)


def rows(count):
    chance = random.Random(count)

    def column(kind, value):
        return pa.array([None if chance.random() < 0.1 else value(row) for row in range(count)], kind)

    return pa.table(
        {
            "flag": column(pa.bool_(), lambda row: row % 3 == 0),
            "small": column(pa.uint8(), lambda row: row % 256),
            "n": column(pa.int64(), lambda row: row % 1000),
            "x": column(pa.float64(), lambda row: row / 4),
            "text": column(pa.string(), lambda row: f"é, a text of some length {row % 50}"),
            "sym": column(pa.string(), lambda row: f"S{row % 7}").dictionary_encode(),
            "day": column(pa.date32(), lambda row: dt.date(2024, 1, 1 + row % 28)),
            "time": column(pa.timestamp("ms"), lambda row: dt.datetime(2024, 1, 1) + dt.timedelta(milliseconds=row)),
            "money": column(pa.decimal128(12, 2), lambda row: decimal.Decimal(row % 999) / 100),
            "bids": pa.array([[row, row + 1] for row in range(count)], pa.list_(pa.int32())),
        }
    )


def write_stream(table, path):
    with pa.ipc.new_stream(path, table.schema) as writer:
        writer.write_table(table, max_chunksize=7000)


WRITERS = {
    "plain": lambda table, path: pa.feather.write_feather(table, path, compression="uncompressed"),
    "lz4": pa.feather.write_feather,
    "zstd": lambda table, path: pa.feather.write_feather(table, path, compression="zstd", chunksize=999),
    "stream": write_stream,
    "polars": lambda table, path: pl.from_arrow(table).write_ipc(path),
    "polars-lz4": lambda table, path: pl.from_arrow(table).write_ipc_stream(path, compression="lz4"),
}


@pytest.mark.optimised(except_every=2)
@pytest.mark.parametrize("count", [1, 30_000])
@pytest.mark.parametrize("writer", WRITERS)
def test_a_file_gives_its_rows(tmp_path, writer, count):
    table = rows(count)
    WRITERS[writer](table, str(tmp_path / "a.arrow"))
    script = """t = select * from "a.arrow"
        saveText(select flag, small, n, x, text, sym, string(day) as day, long(time) as time, money from t, "b.csv")
        print(concat(schema(t).colDefs.typeString, " "), sum(rowSum(t.bids)))"""
    types = "BOOL SHORT LONG DOUBLE STRING SYMBOL DATE TIMESTAMP DECIMAL64(2) INT[]"
    assert run(tmp_path, script).stdout.split() == [*types.split(), str(count * count)]
    wanted = table.drop_columns("bids")
    wanted = wanted.set_column(5, "sym", wanted["sym"].cast(pa.string()))
    wanted = wanted.set_column(6, "day", pa.compute.strftime(wanted["day"], "%Y.%m.%d"))
    wanted = wanted.set_column(7, "time", wanted["time"].cast(pa.int64()))
    options = pa.csv.ConvertOptions(column_types=wanted.schema, strings_can_be_null=True)
    assert pa.csv.read_csv(tmp_path / "b.csv", convert_options=options).to_pydict() == wanted.to_pydict()


def test_columns_are_chosen_and_converted(tmp_path):
    pairs = pa.array([[("k", 1)]], pa.map_(pa.string(), pa.int8()))
    pa.feather.write_feather(pa.table({"a": [1], "s": [{"b": "x"}], "m": pairs, "z": [2.5]}), tmp_path / "a.arrow")
    assert "column `s`: Weir has no type for a struct" in run(tmp_path, 'feather::load("a.arrow")').stderr
    assert "there is no column `q`" in run(tmp_path, 'feather::load("a.arrow", `q)').stderr
    script = 't = feather::load("a.arrow", `z`a, table(["a"] as name, ["STRING"] as type)); t.values()'
    assert run(tmp_path, script).stdout == '([2.5],["1"])\n'


def test_a_query_reads_only_its_columns(tmp_path):
    far = pa.array([dt.datetime(2024, 1, 1), dt.datetime(9999, 1, 1)], pa.timestamp("us"))
    (tmp_path / "day=1").mkdir()
    table = pa.table({"qty": [1, 2], "s": [{"b": "x"}] * 2, "far": far, "z": [2.5, 0.5]})
    pa.feather.write_feather(table, tmp_path / "day=1/a.feather", chunksize=1)
    script = """path = "day=1/a.feather"
        print((exec qty from path where z > 1), (exec count(*) from path), (exec max(far) from path))
        select * from path"""
    result = run(tmp_path, script)
    assert result.stdout.split() == ["[1]", "2", "9999.01.01T00:00:00.000"]
    assert "column `s`: Weir has no type for a struct" in result.stderr


def test_a_query_gets_the_index_of_a_frame(tmp_path):
    for name, index in [("named", pd.RangeIndex(5, 7, name="id")), ("unnamed", pd.Index([9, 3]))]:
        pa.feather.write_feather(pd.DataFrame({"a": [1, 2]}, index), tmp_path / f"{name}.arrow")
    script = 't = select * from "named.arrow"; u = select * from "unnamed.arrow"; [t.values(), u.values()]'
    assert run(tmp_path, script).stdout == "(([1,2],[5,6]),([1,2]))\n"


def test_a_frame_without_rows_keeps_its_columns(tmp_path):
    pd.DataFrame({"a": [1], "b": ["x"]})[:0].to_feather(tmp_path / "a.feather")
    assert run(tmp_path, 't = feather::load("a.feather"); [t.colNames(), size(t)]').stdout == '(["a","b"],0)\n'


@pytest.mark.optimised
@pytest.mark.parametrize("writer", WRITERS)
def test_a_damaged_file_never_ends_the_process(tmp_path, writer):
    WRITERS[writer](rows(20), str(tmp_path / "a.arrow"))
    whole, chance = (tmp_path / "a.arrow").read_bytes(), random.Random(1)
    for number in range(1000):
        damaged = bytearray(whole[: chance.randrange(len(whole))] if number % 10 == 0 else whole)
        for _ in range(chance.randrange(4) if damaged else 0):
            damaged[chance.randrange(len(damaged))] = chance.choice([0, 1, 127, 128, 255, chance.randrange(256)])
        (tmp_path / f"{number}.arrow").write_bytes(damaged)
    script = """refused = 0
        for (n in 0:1000) { try { t = feather::load(string(n) + ".arrow") } catch (ex) { refused += 1 } }
        for (n in 0:200) { try { path = string(n) + ".arrow"; t = select * from path } catch (ex) {} }
        refused"""
    result = run(tmp_path, script)
    assert result.returncode == 0, result.stderr
    assert 100 < int(result.stdout) < 1000


def test_a_second_stream_is_not_left_out(tmp_path):
    write_stream(rows(1), str(tmp_path / "a.arrow"))
    (tmp_path / "b.arrow").write_bytes((tmp_path / "a.arrow").read_bytes() * 2)
    assert "bytes follow the end of the stream" in run(tmp_path, 'feather::load("b.arrow")').stderr


def test_a_module_hides_the_built_in_function(tmp_path):
    (tmp_path / "modules").mkdir()
    (tmp_path / "modules/feather.dos").write_text("module feather\ndef load(x) { return x + 1 }\n")
    assert run(tmp_path, 'use feather; [feather::load(1), funcByName("feather::load")(2)]').stdout == "[2,3]\n"
