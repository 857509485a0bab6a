"""`saveParquet` without DuckDB's library: pyarrow, Polars, DuckDB and Weir read its files back equal."""

import datetime as dt
import random
import uuid
from decimal import Decimal

import duckdb
import polars as pl
import pyarrow as pa
import pyarrow.feather
import pyarrow.parquet as pq
import pytest

from peers import printed, weir

METHODS = {"none": "UNCOMPRESSED", "snappy": "SNAPPY", "gzip": "GZIP", "zstd": "ZSTD", "lz4": "LZ4"}
IDS = ["0d212a78-cc48-e3b1-4235-b4d91473ee87", "fd212a78-cc48-e3b1-4235-b4d91473ee00"]
EARLY, LATE = dt.datetime(1960, 1, 2, 3, 4, 5), dt.datetime(2024, 3, 15, 9, 30, 1)

# The expression of a smaller and a greater value, and these values.
TYPES = {
    "bool": ("[false, true]", False, True),
    "char": ("char(-127 7)", -127, 7),
    "short": ("short(-300 7)", -300, 7),
    "int": ("[-2147483647, 7]", -2147483647, 7),
    "long": ("[-5l, 9007199254740993l]", -5, 9007199254740993),
    "float": ("[-2.5f, -1.5f]", -2.5, -1.5),
    "double": ("[-0.1, 1e300]", -0.1, 1e300),
    "string": ('["z", "价格"]', "z", "价格"),
    "symbol": ("symbol(`a`ab)", "a", "ab"),
    "blob": ('blob([base64Decode("fwE="), base64Decode("/4A=")])', b"\x7f\x01", b"\xff\x80"),
    "date": ("[1960.01.02, 2024.03.15]", EARLY.date(), LATE.date()),
    "month": ("[1960.01M, 2024.03M]", dt.date(1960, 1, 1), dt.date(2024, 3, 1)),
    "minute": ("[00:00m, 23:59m]", dt.time(0), dt.time(23, 59)),
    "second": ("[03:04:05, 09:30:01]", EARLY.time(), LATE.time()),
    "time": ("[03:04:05.000, 09:30:01.002]", EARLY.time(), dt.time(9, 30, 1, 2000)),
    "nanotime": ("[03:04:05.000000000, 09:30:01.002003000]", EARLY.time(), dt.time(9, 30, 1, 2003)),
    "datehour": (
        "datehour([1960.01.02T03:00:00, 2024.03.15T09:00:00])",
        dt.datetime(1960, 1, 2, 3),
        dt.datetime(2024, 3, 15, 9),
    ),
    "datetime": ("[1960.01.02T03:04:05, 2024.03.15T09:30:01]", EARLY, LATE),
    "timestamp": ("[1960.01.02T03:04:05.000, 2024.03.15T09:30:01.002]", EARLY, LATE.replace(microsecond=2000)),
    "nanotimestamp": ("nanotimestamp([1960.01.02T03:04:05, 2024.03.15T09:30:01])", EARLY, LATE),
    "decimal32": ('decimal32(["-1.25", "3"], 2)', Decimal("-1.25"), Decimal(3)),
    "decimal32_of_10_digits": ('decimal32(["-21474836.47", "3"], 2)', Decimal("-21474836.47"), Decimal(3)),
    "decimal64": ('decimal64(["-1.25", "3"], 4)', Decimal("-1.25"), Decimal(3)),
    "decimal64_of_19_digits": ("decimal64([-1l, 9000000000000000001l], 0)", Decimal(-1), Decimal(9000000000000000001)),
    "decimal128": ('decimal128(["-1.25", "3"], 30)', Decimal("-1.25"), Decimal(3)),
    "uuid": (f"uuid({IDS})", *map(uuid.UUID, IDS)),
    "ipaddr": ('ipaddr(["1.2.3.4", "192.168.1.13"])', "1.2.3.4", "192.168.1.13"),
    "int128": (f"int128({[text.replace('-', '') for text in IDS]})", *(text.replace("-", "") for text in IDS)),
}
LISTED = [name for name in TYPES if name not in ("string", "symbol", "blob")]
SAME = """back = parquet::loadParquet("a.parquet")
print(eqObj(schema(back).colDefs.typeString, schema(t).colDefs.typeString))
print(all(each(eqObj, back.values(), t.values())))"""


def run(folder, script):
    return printed(folder, script, WEIR_DUCKDB="")


def plain(value):
    """Readers give a UUID as an object, a string or bytes."""
    if isinstance(value, list):
        return [plain(item) for item in value]
    return uuid.UUID(str(value)).bytes if isinstance(value, uuid.UUID) or value in IDS else value


def assert_peers_read(path, expected):
    readers = {
        "pyarrow": pq.read_table(path).to_pydict(),
        "Polars": pl.read_parquet(path).to_dict(as_series=False),
        "DuckDB": pa.table(duckdb.read_parquet(str(path))).to_pydict(),
    }
    for reader, columns in readers.items():
        assert list(columns) == list(expected), reader
        for name, values in expected.items():
            assert plain(columns[name]) == plain(values), (reader, name)


def chunks(path, column):
    metadata = pq.read_metadata(path)
    return [metadata.row_group(group).column(column) for group in range(metadata.num_row_groups)]


@pytest.mark.parametrize(("method", "repeats"), [("none", 1), *((method, 20) for method in METHODS)])
def test_every_type_with_its_statistics(tmp_path, method, repeats):
    columns = ", ".join(f"({row[0]})[take(1 2 0, {3 * repeats})] as c_{name}" for name, row in TYPES.items())
    script = f't = table({columns}); parquet::saveParquet(t, "a.parquet", "{method}")\n{SAME}'
    assert run(tmp_path, script) == ["true", "true"]
    path = tmp_path / "a.parquet"
    assert_peers_read(path, {f"c_{name}": [high, None, low] * repeats for name, (_, low, high) in TYPES.items()})
    for index, (name, (_, low, high)) in enumerate(TYPES.items()):
        (chunk,) = chunks(path, index)
        assert chunk.compression == METHODS[method]
        assert chunk.has_dictionary_page == (repeats > 1 and name != "bool")
        found = chunk.statistics
        assert (plain(found.min), plain(found.max), found.null_count) == (plain(low), plain(high), repeats), name


def test_lists_of_every_type(tmp_path):
    columns = ", ".join(f"arrayVector(3 4 5, ({TYPES[name][0]})[1 2 0 2 0]) as c_{name}" for name in LISTED)
    assert run(tmp_path, f't = table({columns}); parquet::saveParquet(t, "a.parquet")\n{SAME}') == ["true", "true"]
    expected = {f"c_{name}": [[TYPES[name][2], None, TYPES[name][1]], None, [TYPES[name][1]]] for name in LISTED}
    assert_peers_read(tmp_path / "a.parquet", expected)


def test_tuples_nanoseconds_and_no_rows(tmp_path):
    run(
        tmp_path,
        """t = table((`a`b, [`c]) as words, (NULL, NULL) as nothing, 01:02:03.000000004 + 0 1 as nanos)
        parquet::saveParquet(t, "a.parquet"); parquet::saveParquet((select nanos from t where false), "b.parquet")""",
    )
    table = pq.read_table(tmp_path / "a.parquet")
    assert table.drop_columns("nanos").to_pydict() == {"words": [["a", "b"], ["c"]], "nothing": [None, None]}
    assert table["nanos"].cast(pa.int64()).to_pylist() == [3723000000004, 3723000000005]
    assert not chunks(tmp_path / "a.parquet", 1)[0].statistics.has_min_max
    assert_peers_read(tmp_path / "b.parquet", {"nanos": []})


def save(folder, table, method):
    """Has Weir write an Arrow table."""
    pa.feather.write_feather(table, folder / "a.feather", compression="uncompressed")
    assert run(folder, f't = feather::load("a.feather"); parquet::saveParquet(t, "a.parquet", "{method}")\n{SAME}') == [
        "true",
        "true",
    ]
    return folder / "a.parquet"


@pytest.mark.optimised(except_every=5)
@pytest.mark.parametrize("seed", range(5))
def test_runs_of_any_length_and_codes_of_any_width(tmp_path, seed):
    chance, count = random.Random(seed), 3000 + seed

    def column(make, distinct, nulls):
        values = []
        while len(values) < count:
            value = None if chance.random() < nulls else make(chance.randrange(distinct))
            values += [value] * chance.choice([1, 1, 1, 1, 2, 7, 8, 9, 31, 33])
        return values[:count]

    makers = [int, lambda n: n / 8 - 3, lambda n: f"s{n}", lambda n: n % 2 == 0, lambda n: [n, None, 1][: n % 4]]
    columns = {
        f"c{index}_{distinct}": column(make, distinct, chance.choice([0, 0.1, 0.9]))
        for index, make in enumerate(makers)
        for distinct in (2, 5, 17, 300, 10**6)
    }
    assert_peers_read(save(tmp_path, pa.table(columns), list(METHODS)[seed]), columns)


def test_the_statistics_of_long_strings_and_of_zeros(tmp_path):
    columns = {
        "ascii": ["a" * 300 + "b", "a" * 300 + "c"],
        "wide": ["价" * 100, "格" * 100],
        "highest": [b"\xff" * 300, b"\xff" * 301],
        "zero": [0.0, 0.0],
    }
    path = save(tmp_path, pa.table(columns), "none")
    for index, values in enumerate(columns.values()):
        found = chunks(path, index)[0].statistics
        assert found.min <= values[0] <= values[1] <= found.max
    assert len(chunks(path, 1)[0].statistics.max.encode()) <= 256
    assert [str(chunks(path, 3)[0].statistics.min), str(chunks(path, 3)[0].statistics.max)] == ["-0.0", "0.0"]
    assert run(tmp_path, f'exec count(*) from "a.parquet" where ascii = "{columns["ascii"][1]}"') == ["1"]


@pytest.mark.optimised
@pytest.mark.parametrize("method", METHODS)
def test_many_pages_and_groups_are_at_most_a_tenth_larger_than_those_of_duckdb(tmp_path, method):
    chance, rows = random.Random(1), range(130_000)
    columns = {
        "serial": list(rows),
        "price": [None if row % 97 == 0 else chance.randrange(20_000) / 100 for row in rows],
        "noise": [chance.random() for _ in rows],
        "name": [f"name{chance.randrange(500)}" for _ in rows],
        "address": [f"https://example.org/{chance.randrange(10**9)}" for _ in rows],
        "sizes": [[chance.randrange(50) * 100 for _ in range(row % 12)] for row in rows],
    }
    source = pa.table(columns)
    path = save(tmp_path, source, method)
    assert_peers_read(path, columns)
    assert [(chunk.statistics.min, chunk.statistics.max) for chunk in chunks(path, 0)] == [
        (0, 122879),
        (122880, 129999),
    ]
    duckdb.from_arrow(source).write_parquet(str(tmp_path / "peer.parquet"), compression=METHODS[method].lower())
    assert path.stat().st_size <= 1.1 * (tmp_path / "peer.parquet").stat().st_size


def test_a_column_without_a_type_is_named(tmp_path):
    failed = weir(tmp_path, 'parquet::saveParquet(table((1, `a) as odd), "a.parquet")')
    assert "column `odd`" in failed.stderr
    assert not list(tmp_path.glob("*.parquet"))
