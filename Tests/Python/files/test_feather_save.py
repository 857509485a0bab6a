"""`feather::save` and `feather::extractSchema`, with pyarrow and Polars as the judges."""

import polars as pl
import pyarrow as pa
import pyarrow.feather
import pytest

import weir

COLUMNS = [
    *(f"{kind}([1, NULL, 0])" for kind in "bool char short int long float double date time second minute".split()),
    *(f"{kind}([1, NULL, 0])" for kind in "datetime datehour timestamp nanotime nanotimestamp string".split()),
    *(f"decimal{bits}([1.5, NULL, -2], 2)" for bits in (32, 64, 128)),
    "[2024.01M, NULL, 1960.02M]",
    'symbol(["价", "", "a"])',
    'blob(["b", "", "a"])',
    'uuid(["5d212a78-cc48-e3b1-4235-b4d91473ee87", "", ""])',
    "array(INT[]).append!([1 2, [int()], 3 NULL])",
]


@pytest.fixture
def s(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    with weir.connect() as session:
        yield session


def saved(s, method="lz4"):
    s.run(f'feather::save(t, "t.feather", "{method}")')
    table = pyarrow.feather.read_table("t.feather")
    table.validate(full=True)
    return table


@pytest.mark.filterwarnings("ignore:.*arrow.uuid")
@pytest.mark.parametrize("method", ["lz4", "ZSTD", "uncompressed"])
@pytest.mark.parametrize("count", [0, 3])
def test_every_type(s, method, count):
    s.run(f"t = table({', '.join(f'{column} as c{index}' for index, column in enumerate(COLUMNS))})[0:{count}]")
    table = saved(s, method)
    assert table.to_pydict() == pa.table(s.run("t")).to_pydict()
    assert table.to_pydict() == pa.table(s.run('feather::load("t.feather")')).to_pydict()
    assert pl.read_ipc("t.feather").null_count().row(0) == tuple(column.null_count for column in table.columns)


def test_several_batches(s):
    s.run("""n = 1..66000
        t = table(take(["a", "", repeat("b", 200)], 66000) as s, decimal32(n * 15200, 0) as d, rand(1.0, 66000) as x,
            arrayVector(2 * n, 1..132000) as v)""")
    table = saved(s)
    assert table["s"].num_chunks == 2 and table.equals(pa.table(s.run("t")).cast(table.schema))


def test_a_file_has_only_the_bytes_of_its_blobs(s):
    s.run('t = table(blob(fromUTF8(["价格", "a"], "gbk")) as b)')
    assert saved(s)["b"].chunk(0).buffers()[2].to_pybytes() == "价格a".encode("gbk")


def test_the_schema_has_the_names_of_arrow(s):
    types = {pa.uint8(): "SHORT", pa.string(): "STRING", pa.time32("s"): "SECOND", pa.time64("ns"): "NANOTIME"}
    types |= {pa.timestamp("ms", "UTC"): "TIMESTAMP", pa.decimal128(12, 2): "DECIMAL64(2)", pa.date32(): "DATE"}
    types |= {pa.list_(pa.int32()): "INT[]", pa.list_(pa.list_(pa.int8())): ""}
    table = pa.table({f"c{index}": pa.array([], kind) for index, kind in enumerate(types)})
    pyarrow.feather.write_feather(table, "t.feather")
    schema = pa.table(s.run('feather::extractSchema("t.feather")')).to_pydict()
    assert schema["name"] == table.column_names and schema["type"] == [str(kind) for kind in types]
    assert [name or "" for name in schema["DolphinDBType"]] == list(types.values())


def test_a_failure_keeps_the_old_file(s):
    s.run('t = table(1 2 as a); feather::save(t, "t.feather", "zstd", 19)')
    for arguments, words in {
        't, "t.feather", "gzip"': "got 'gzip'",
        't, "t.feather", "lz4", 3': "needs the method",
        'table(1 2 as a, (1, "x") as b), "t.feather"': "column `b`",
    }.items():
        with pytest.raises(weir.Error, match=words):
            s.run(f"feather::save({arguments})")
    assert pyarrow.feather.read_table("t.feather").to_pydict() == {"a": [1, 2]}
