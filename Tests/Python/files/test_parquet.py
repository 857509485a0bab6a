"""The functions `parquet::`, checked against pyarrow."""

import datetime as dt
import json
import uuid
from decimal import Decimal

import pyarrow as pa
import pyarrow.parquet as pq
import pytest

import weir
from test_package_tables import MOMENT, OUT
from test_spill import OPEN, SORTED, TABLE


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
    pq.write_table(
        pa.table({"a": [1, 300], "odd": pa.array([1, 2], pa.decimal256(50, 9)), "c": ["x", "y"]}), "a.parquet"
    )
    assert s.run('parquet::extractParquetSchema("a.parquet").type').to_list() == ["LONG", None, "STRING"]
    assert s.run('parquet::loadParquet("a.parquet", , 2 0)').fetchall() == [("x", 1), ("y", 300)]
    table = s.run('parquet::loadParquet("a.parquet", table(`n`sym as name, `INT`SYMBOL as type), 0 2)')
    assert [(name, table[name].type) for name in table.columns] == [("n", "INT"), ("sym", "SYMBOL")]
    for arguments, text in [
        ("", "column `odd`.*`columnsToLoad`"),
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
    with pytest.raises(weir.Error, match="one file"):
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
    for script in ('loadText("a.parquet")', 'loadParquet("a.parquet")'):
        with pytest.raises(weir.Error, match=r"parquet::loadParquet\("):
            s.run(script)
    with pytest.raises(weir.Error, match="is a folder; `select"):
        s.run('parquet::loadParquet(".")')


def test_times_in_lists_and_structs_keep_zone_and_unit(s):
    kinds = [pa.timestamp("us", "Asia/Tokyo"), pa.timestamp("ms"), pa.duration("s"), pa.time32("ms")]
    plain = pa.table({f"c{index}": pa.array([5], kind) for index, kind in enumerate(kinds)})
    lists = pa.table({name: pa.ListArray.from_arrays([0, 1], plain[name].chunk(0)) for name in plain.column_names})
    pq.write_table(lists.append_column("s", plain.to_struct_array()), "a.parquet")
    s["plain"] = plain
    (row,) = s["plain"].fetchall()
    assert s.run('parquet::loadParquet("a.parquet")').fetchall() == [(*([value] for value in row), *row)]


def test_structs_become_columns_and_other_nests_json(s):
    columns = {
        "s": [{"a": 1, "in ner": {"b": "x"}}, None],
        "s_a": [7, 8],
        "m": pa.array([[("k", 1)], None], pa.map_(pa.string(), pa.int64())),
        "l": [[[1], []], None],
    }
    pq.write_table(pa.table(columns), "a.parquet")
    table = s.run('parquet::loadParquet("a.parquet")')
    assert table.columns == ["s_a_1", "s_in ner_b", "s_a", "m", "l"]
    first, second = table.fetchall()
    assert (*first[:3], *map(json.loads, first[3:])) == (1, "x", 7, {"k": 1}, [[1], []])
    assert second == (None, None, 8, None, None)
    assert s.run('parquet::loadParquet("a.parquet", , [1])').columns == ["s_a"]
    assert s.run('parquet::loadParquet("a.parquet", , `s)').columns == table.columns[:2]


@pytest.mark.parametrize(
    ("stored", "value", "name", "wanted"),
    [
        ("timestamp[us]", dt.datetime(9999, 12, 31), None, dt.datetime(9999, 12, 31)),
        ("timestamp[us]", dt.datetime(9999, 12, 31, 1), "DATE", dt.date(9999, 12, 31)),
        ("int8", -128, "INT", -128),
        ("uint64", 2**64 - 1, "DOUBLE", 2.0**64),
        ("uint64", 2**64 - 1, "STRING", str(2**64 - 1)),
    ],
)
def test_the_wanted_type_decides_what_fits(s, stored, value, name, wanted):
    pq.write_table(pa.table({"a": pa.array([value], stored)}), "a.parquet")
    schema = f", table([`a] as name, [`{name}] as type)" if name else ""
    assert s.run(f'parquet::loadParquet("a.parquet"{schema})').fetchall() == [(wanted,)]


def test_a_schema_reports_its_losses(s, capfd):
    pq.write_table(pa.table({"v": [1.0, 2.5, 3.5]}), "a.parquet", row_group_size=1)
    s.run('parquet::loadParquet("a.parquet", table([`v] as name, [`INT] as type))')
    assert "2 values are rounded for the INT column `v` (first: 2.5)" in capfd.readouterr().err


def test_a_changed_byte_of_the_footer_ends_no_process(s, tmp_path):
    pq.write_table(pa.table({"a": [1, 2], "s": [{"x": "y"}] * 2}), "a.parquet", store_schema=False)
    whole = (tmp_path / "a.parquet").read_bytes()
    refused = 0
    for place in range(len(whole) - 8 - int.from_bytes(whole[-8:-4], "little"), len(whole), 3):
        (tmp_path / "b.parquet").write_bytes(whole[:place] + b"\xff" + whole[place + 1 :])
        try:
            s.run('select * from "b.parquet" where a > 1')
        except weir.Error:
            refused += 1
    assert refused > 10


@pytest.mark.optimised
def test_files_take_and_give_rows_in_parts(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    answers = []
    for name, settings in [("whole", {}), ("parts", {"spillThreshold": 1e-4, "spillDir": tmp_path / "spill"})]:
        with weir.connect(config=settings) as session:
            session.run(TABLE.replace("ROWS", "400") + "\n" + OPEN)
            session.run(f'saveText(({SORTED}), "{name}.csv"); parquet::saveParquet(({SORTED}), "{name}.parquet")')
            query = 'toStdJson(select usr, med(px), last(sym) from "FILE" group by usr)'
            answers.append([session.run(query.replace("FILE", f"{name}.{end}")) for end in ["csv", "parquet"]])
    assert (tmp_path / "parts.csv").read_bytes() == (tmp_path / "whole.csv").read_bytes()
    assert answers[0] == answers[1]
