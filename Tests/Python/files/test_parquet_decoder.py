"""Weir's own Parquet decoder, without DuckDB's library, checked against pyarrow."""

import random
from decimal import Decimal

import duckdb
import pandas as pd
import polars as pl
import pyarrow as pa
import pyarrow.feather
import pyarrow.parquet as pq
import pytest

from conftest import BINARY
from parquet_comparison import NEEDS_LIBRARY, compare, difference, ordinary_columns, run

WORDS = ["", "a", "é", "600000.SH", "漢字" * 9, "x" * 33, "y" * 300]


def random_table(chance, count):
    """Each column has its own share of nulls and of repeated values, and runs of both."""

    def values(make):
        pool = [make() for _ in range(chance.choice([1, 2, 7, 300, count + 1]))]
        nulls, run_length, result = chance.choice([0, 0, 0.1, 0.9, 1]), chance.choice([1, 1, 40]), []
        while len(result) < count:
            result += [None if chance.random() < nulls else chance.choice(pool)] * chance.randint(1, run_length)
        return result[:count]

    def integer(bits, signed=True):
        return lambda: chance.getrandbits(chance.randint(1, bits)) * (chance.choice([1, -1]) if signed else 1)

    def decimal(digits, scale):
        return lambda: Decimal(f"{chance.randrange(1 - 10**digits, 10**digits)}e-{scale}")

    def word():
        return chance.choice(WORDS) + str(chance.randrange(1000)) * chance.randrange(2)

    def lists(make):
        return lambda: [chance.choice([make(), make(), None]) for _ in range(chance.choice([0, 1, 2, 9]))]

    kinds = {
        "flag": (pa.bool_(), lambda: chance.random() < 0.5),
        **{f"int{bits}": (pa.type_for_alias(f"int{bits}"), integer(bits - 1)) for bits in (8, 16, 32, 64)},
        **{f"uint{n}": (pa.type_for_alias(f"uint{n}"), integer(min(n, 63), False)) for n in (8, 16, 32, 64)},
        "float": (pa.float32(), chance.random),
        "double": (pa.float64(), lambda: chance.choice([chance.gauss(0, 1e6), chance.random(), float("nan")])),
        "text": (pa.string(), word),
        "bytes": (pa.binary(), lambda: chance.randbytes(chance.randrange(40))),
        "fixed": (pa.binary(5), lambda: chance.randbytes(5)),
        "day": (pa.date32(), integer(15)),
        "clock": (pa.time64("us"), integer(36, False)),
        "ms": (pa.timestamp("ms"), integer(41)),
        "us": (pa.timestamp("us", "UTC"), integer(51)),
        "ns": (pa.timestamp("ns"), integer(61)),
        **{f"decimal{digits}": (pa.decimal128(digits, 2), decimal(digits, 2)) for digits in (4, 17, 38)},
        "numbers": (pa.list_(pa.int64()), lists(integer(40))),
        "texts": (pa.list_(pa.string()), lists(word)),
        "pair": (pa.struct([("a", pa.int32()), ("b", pa.list_(pa.float64()))]), lambda: {"a": 7, "b": [0.5, None]}),
    }
    columns = {name: pa.array(values(make), kind) for name, (kind, make) in kinds.items()}
    table = pa.table({"id": range(count), **columns, "symbol": pa.array(values(word), pa.string()).dictionary_encode()})
    fields = [field.with_nullable(table[field.name].null_count > 0 or chance.random() < 0.5) for field in table.schema]
    return table.cast(pa.schema(fields))


def with_pyarrow(chance, table, path, **options):
    settings = {
        "compression": chance.choice(["none", "snappy", "gzip", "zstd", "lz4"]),
        "data_page_version": chance.choice(["1.0", "2.0"]),
        "data_page_size": chance.choice([64, 500, 1 << 20]),
        "write_batch_size": chance.choice([7, 64, 1024]),
        "dictionary_pagesize_limit": chance.choice([200, 1 << 20]),
        "row_group_size": chance.choice([1 + len(table) // 3, 1 << 20]),
        "store_decimal_as_integer": chance.random() < 0.5,
    }
    pq.write_table(table, path, **settings | options)


def with_other_encodings(chance, table, path):
    integers = ["DELTA_BINARY_PACKED", "BYTE_STREAM_SPLIT", "PLAIN"]
    strings = ["DELTA_LENGTH_BYTE_ARRAY", "DELTA_BYTE_ARRAY", "PLAIN"]
    choices = {
        **dict.fromkeys(["id", "int8", "int32", "int64", "uint32", "ns", "numbers.list.element"], integers),
        **dict.fromkeys(["text", "bytes", "texts.list.element"], strings),
        **dict.fromkeys(["float", "double"], ["BYTE_STREAM_SPLIT"]),
        **dict.fromkeys(["fixed", "decimal38"], ["DELTA_BYTE_ARRAY", "BYTE_STREAM_SPLIT"]),
        "flag": ["RLE", "PLAIN"],
    }
    encodings = {name: chance.choice(names) for name, names in choices.items()}
    with_pyarrow(chance, table, path, use_dictionary=False, column_encoding=encodings)


def as_spark(chance, table, path):
    with_pyarrow(chance, table.drop_columns("ns"), path, use_deprecated_int96_timestamps=True, store_schema=False)


def with_polars(chance, table, path):
    codec = chance.choice(["zstd", "snappy", "lz4", "uncompressed"])
    pl.from_arrow(table).write_parquet(path, compression=codec, data_page_size=chance.choice([300, None]))


def with_duckdb(chance, table, path):
    options = f"parquet_version {chance.choice(['v1', 'v2'])}, compression {chance.choice(['snappy', 'zstd', 'lz4'])}"
    with duckdb.connect(config={"threads": 1}) as connection:
        connection.register("rows", table)
        connection.execute(f"copy (select *, uuid() as key from rows) to '{path}' ({options}, row_group_size 2048)")


WRITERS = [with_pyarrow, with_other_encodings, as_spark, with_polars, with_duckdb]


@pytest.mark.optimised(except_every=8)
@pytest.mark.parametrize("seed", range(40))
def test_values_are_those_of_pyarrow(tmp_path, seed):
    chance, path = random.Random(seed), tmp_path / "a.parquet"
    count = 300 if seed % 8 == 0 else chance.choice([0, 1, 9, 700, 5000])
    WRITERS[seed % len(WRITERS)](chance, random_table(chance, count), path)
    table = pq.read_table(path)
    assert compare(BINARY, path, dict(ordinary_columns(table))) is None
    # A filter leaves few rows, so that the other columns skip values, pages and row groups.
    rows = sorted(chance.sample(range(count), min(count, chance.choice([1, 5, 60]))))
    done = run(BINARY, tmp_path, f'feather::save((select * from "a.parquet" where id in {[-1, *rows]}), "a.arrow")')
    assert done.returncode == 0, done.stderr
    wanted = dict(ordinary_columns(table.take(pa.array(rows, pa.int64()))))
    assert difference(pyarrow.feather.read_table(tmp_path / "a.arrow"), wanted) is None


def printed(folder, script, *options):
    done = run(BINARY, folder, script, *options)
    assert done.returncode == 0, done.stderr
    return done.stdout.splitlines()


def test_dictionaries_of_row_groups_and_files_are_strings_in_a_query(tmp_path):
    chance, names = random.Random(1), []
    for file in range(3):
        # A dictionary of Arrow may repeat a string, and pyarrow writes it as it is.
        entries = chance.sample(["a", "b", "b", "", "c", "dd"], 5)
        codes = pa.array(chance.choices([0, 1, 2, 3, 4, None], k=600), pa.int32())
        table = pa.table({"name": pa.DictionaryArray.from_arrays(codes, entries)})
        pq.write_table(table, tmp_path / f"{file}.parquet", row_group_size=250, store_schema=False)
        names += [name or "" for name in table["name"].to_pylist()]
    for source, own in [("0", names[:600]), ("*", names)]:
        script = f"""t = select count(*) as n from "{source}.parquet" group by name order by name
            print(typestr(t.name)); print(concat(t.name + string(t.n), " "))
            for (x in ["b", "zz"]) print(exec count(*) from "{source}.parquet" where name = x)
            print(exec sum(name != "b") from "{source}.parquet")"""
        groups = " ".join(f"{name}{own.count(name)}" for name in sorted(set(own)))
        counts = [own.count("b"), 0, len(own) - own.count("b")]
        assert printed(tmp_path, script) == ["STRING VECTOR", groups, *map(str, counts)]


@pytest.mark.optimised
def test_long_parts_are_read_ahead_and_filtered(tmp_path):
    count = 1_200_000
    frame = pd.DataFrame({"n": range(count)}, index=pd.RangeIndex(5, 5 + 2 * count, 2, name="at"))
    frame.assign(k=frame.n % 1000).to_parquet(tmp_path / "a.parquet", row_group_size=150_000)
    conditions = {"k >= 0": range(count), "k = 5": range(5, count, 1000), "n > 299990": range(299_991, count)}
    script = "\n".join(f'print(exec sum(n + at) from "a.parquet" where {condition})' for condition in conditions)
    assert printed(tmp_path, script) == [str(sum(3 * n + 5 for n in rows)) for rows in conditions.values()]


def test_only_rare_columns_need_the_library(tmp_path):
    columns = {"a": [1, 2], "b": [3, 4], "s": [{"x": 5, "deep": [[1]]}] * 2}
    columns["m"] = pa.array([[("k", 1)], None], pa.map_(pa.string(), pa.int64()))
    codecs = {"a": "snappy", "b": "brotli"}
    pq.write_table(pa.table(columns), tmp_path / "a.parquet", compression=codecs)
    assert printed(tmp_path, 'print(exec sum(a + s_x) from "a.parquet")') == ["13"]
    for name, reason in [("b", "is compressed with brotli"), ("m", "is a map"), ("s_deep", "is a map or a nested")]:
        for script in (f'select {name} from "a.parquet"', f'parquet::loadParquet("a.parquet", , `a`{name})'):
            error = run(BINARY, tmp_path, script).stderr
            assert f"the column `{name}` of 'a.parquet' {reason}" in error
            assert NEEDS_LIBRARY in error
            assert "WEIR_DUCKDB" in error


def test_a_string_that_is_not_utf8_is_damage(tmp_path):
    texts = pa.array([b"good", b"\xc3", b"\xa9"]).view(pa.string())
    pq.write_table(pa.table({"a": texts}), tmp_path / "a.parquet")
    assert "a string is not UTF-8" in run(BINARY, tmp_path, 'select * from "a.parquet"').stderr


def read_damaged(folder, files):
    """Reads each file whole and filtered under a limit of memory, and returns the errors."""
    for index, data in enumerate(files):
        (folder / f"{index}.parquet").write_bytes(data)
    (folder / "limit.cfg").write_text("maxMemSize=1\n")
    script = f"""for (index in 0:{len(files)}) {{
        path = string(index) + ".parquet"
        try {{ t = parquet::loadParquet(path) }} catch (error) {{ print(error[1]) }}
        try {{ t = select * from path where id = 3 }} catch (error) {{ print(error[1]) }}
    }}"""
    return printed(folder, script, "--config", "limit.cfg")


@pytest.mark.optimised(except_every=8)
@pytest.mark.parametrize("seed", range(15))
def test_changed_bytes_end_no_process(tmp_path, seed):
    chance, path = random.Random(seed), tmp_path / "whole.parquet"
    WRITERS[seed % len(WRITERS)](chance, random_table(chance, 40), path)
    whole, files = path.read_bytes(), []
    for _ in range(25 if seed % 8 == 0 else 300):
        data = bytearray(whole)
        for _ in range(chance.choice([1, 3, 30])):
            start = chance.randrange(len(data) - 12)
            change = chance.choice([b"\0", b"\xff", b"\xfe\xff\xff\xff\x07", chance.randbytes(1), chance.randbytes(4)])
            data[start : start + len(change)] = change
        files.append(data)
    assert sum("is damaged or no Parquet file" in error for error in read_damaged(tmp_path, files)) > len(files) / 5


def test_a_false_number_of_rows_is_damage_and_takes_no_memory(tmp_path):
    pq.write_table(pa.table({"id": range(77)}), tmp_path / "whole.parquet", write_statistics=False)
    whole = (tmp_path / "whole.parquet").read_bytes()
    start = len(whole) - 8 - int.from_bytes(whole[-8:-4], "little")
    # The counts of rows and values are varints: 77 becomes 2^31 - 1.
    footer = whole[start:-8].replace(b"\x16\x9a\x01", b"\x16\xfe\xff\xff\xff\x0f")
    errors = read_damaged(tmp_path, [whole[:start] + footer + len(footer).to_bytes(4, "little") + b"PAR1"])
    assert ["is damaged or no Parquet file" in error for error in errors] == [True, True], errors
