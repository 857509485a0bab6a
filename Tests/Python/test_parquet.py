"""The functions `parquet::`, checked against pyarrow."""

import datetime as dt
import uuid
from decimal import Decimal

import pyarrow as pa
import pyarrow.parquet as pq
import pytest

import weir
from test_package_tables import MOMENT, OUT


@pytest.fixture
def s(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    with weir.connect() as session:
        session.run('loadPlugin("parquet")')
        yield session


@pytest.mark.parametrize("method", ["", "snappy", "gzip", "zstd"])
def test_all_types_are_saved_and_loaded(s, method):
    columns = [f"[{row[0]}][0 1] as c{index}" for index, row in enumerate(OUT)]
    columns += ["symbol(`a`) as sym", "array(INT[]).append!([1 2, [int()]]) as list"]
    s.run(f't = table({", ".join(columns)}); parquet::saveParquet(t, "it\'s [1].parquet", "{method}")')
    with open("it's [1].parquet", "rb") as file:
        assert pq.read_table(file).to_pylist() == s["t"].arrow().to_pylist()
        assert pq.read_metadata(file).row_group(0).column(0).compression == (method.upper() or "UNCOMPRESSED")
    s.run('back = parquet::loadParquet("it\'s [1].parquet")')
    assert s["back"].fetchall() == s["t"].fetchall()
    assert s.run("eqObj(schema(back).colDefs.typeString, schema(t).colDefs.typeString)")


def test_a_file_of_pyarrow_loads_as_its_table_does(s):
    columns = {
        "ms": pa.array([MOMENT, None], pa.timestamp("ms")),
        "us": pa.array([MOMENT, None], pa.timestamp("us")),
        "ns": pa.array([1, None], pa.timestamp("ns")),
        "zone": pa.array([MOMENT, None], pa.timestamp("ms", "Asia/Shanghai")),
        "time": pa.array([dt.time(1, 2, 3), None], pa.time32("ms")),
        "span": pa.array([5, None], pa.duration("ms")),
        "sym": pa.array(["a", None]).dictionary_encode(),
        "list": pa.array([[1.5, None], None]),
        'a "b"': pa.array([200, None], pa.uint8()),
        "price": pa.array([Decimal("1.25"), None], pa.decimal128(12, 2)),
        "id": pa.array([uuid.UUID(int=7).bytes, None], pa.uuid()),
        "__index_level_0__": pa.array([4, 2]),
    }
    s["direct"] = pa.table(columns)
    pq.write_table(pa.table(columns), "a.parquet", row_group_size=1)
    loaded = s.run('parquet::loadParquet("a.parquet")')
    assert loaded.arrow().equals(s["direct"].arrow())
    schema = s.run('parquet::extractParquetSchema("a.parquet")').fetchall()
    assert schema == [(name, loaded[name].type) for name in loaded.columns]


def test_many_rows_and_none(s):
    s.run('t = table(1..300000 as a, take(`x`y``z, 300000) as b); parquet::saveParquet(t, "a.parquet")')
    assert s.run('parquet::loadParquet("a.parquet")').arrow().equals(s["t"].arrow())
    s.run('parquet::saveParquet(t[0:0], "a.parquet")')
    assert s.run('parquet::loadParquet("a.parquet")').arrow().equals(s.run("t[0:0]").arrow())


def test_schema_and_columns(s):
    pq.write_table(pa.table({"a": [1, 300], "odd": [{"x": 1}] * 2, "c": ["x", "y"]}), "a.parquet")
    assert s.run('parquet::extractParquetSchema("a.parquet").type').to_list() == ["LONG", None, "STRING"]
    assert s.run('parquet::loadParquet("a.parquet", , 2 0)').fetchall() == [("x", 1), ("y", 300)]
    table = s.run('parquet::loadParquet("a.parquet", table(`n`sym as name, `INT`SYMBOL as type), 0 2)')
    assert [(name, table[name].type) for name in table.columns] == [("n", "INT"), ("sym", "SYMBOL")]
    for arguments, text in [
        ("", "column `odd`"),
        (", table([`a] as name, [`CHAR] as type)", "column `a`: the value 300"),
        (", table([`c] as name, [`INT] as type)", "column `c`"),
        (", , 3", "not among the 3 columns"),
    ]:
        with pytest.raises(weir.Error, match=text):
            s.run(f'parquet::loadParquet("a.parquet"{arguments})')


def test_damaged_files(s, tmp_path):
    pq.write_table(pa.table({"a": range(200000)}), "a.parquet", compression="zstd", row_group_size=50000)
    whole = (tmp_path / "a.parquet").read_bytes()
    late_page = pq.read_metadata("a.parquet").row_group(3).column(0).dictionary_page_offset
    for data in (b"", b"a,b\n1,2\n" * 9, whole[:-20], whole[:late_page] + b"\xff" * 99 + whole[late_page + 99 :]):
        (tmp_path / "bad.parquet").write_bytes(data)
        with pytest.raises(weir.Error, match="'bad.parquet' is damaged or no Parquet file") as caught:
            s.run('parquet::loadParquet("bad.parquet")')
        assert "/proc/" not in str(caught.value)
    with pytest.raises(weir.Error, match="one local file"):
        s.run('parquet::loadParquet("*.parquet")')


def test_a_failed_save_keeps_the_old_file(s, tmp_path):
    (tmp_path / "a.parquet").write_text("old")
    for script in (
        'table((1, `a) as odd), "a.parquet"',
        'table(1 2 as a), "a.parquet", "rar"',
        'table(1 2 as a), "no/a"',
    ):
        with pytest.raises(weir.Error):
            s.run(f"parquet::saveParquet({script})")
    assert [(path.name, path.read_text()) for path in tmp_path.iterdir()] == [("a.parquet", "old")]


def test_other_ways_lead_here(s):
    pq.write_table(pa.table({"a": [1]}), "a.parquet")
    for script in ('loadText("a.parquet")', 'select * from "a.parquet"'):
        with pytest.raises(weir.Error, match=r'parquet::loadParquet\("a.parquet"\)'):
            s.run(script)
