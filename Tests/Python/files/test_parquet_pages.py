"""Checksums, required fields and statistics of Parquet files, and reads of some of their rows."""

import random
import zlib
from collections.abc import Callable
from pathlib import Path

import pyarrow as pa
import pyarrow.compute as pc
import pyarrow.feather
import pyarrow.parquet as pq
import pytest
from file_queries import run, write

from parquet_comparison import difference, ordinary_columns
from test_parquet_decoder import WRITERS, random_table

pytestmark = pytest.mark.usefixtures("in_folder")
SOURCES = ['"a.parquet"', 'parquet::loadParquet("a.parquet")']


@pytest.fixture
def in_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def change_footer(change: Callable[[bytes], bytes]) -> None:
    data = Path("a.parquet").read_bytes()
    start = len(data) - 8 - int.from_bytes(data[-8:-4], "little")
    footer = change(data[start:-8])
    assert footer != data[start:-8]
    Path("a.parquet").write_bytes(data[:start] + footer + len(footer).to_bytes(4, "little") + b"PAR1")


def test_crc32_is_that_of_zlib() -> None:
    text = "".join(random.Random(1).choices("abcxyz019", k=700))
    lines, _ = run(f'for (n in 1:700) print(long(crc32(left("{text}", n), n)) & 4294967295)')
    assert lines == [str(zlib.crc32(text[:size].encode(), size)) for size in range(1, 700)]


@pytest.mark.parametrize("writer", ["1.0", "2.0", "weir"])
@pytest.mark.parametrize("word", ["first", "only"])
def test_a_wrong_checksum_is_an_error(writer: str, word: str) -> None:
    columns = {"plain": ["first", "second"] + [str(n) for n in range(98)], "coded": ["only"] * 100}
    options = {"compression": "none", "write_page_checksum": True, "use_dictionary": ["coded"]}
    write("a.parquet", columns, write_statistics=False, data_page_version=writer.replace("weir", "1.0"), **options)
    if writer == "weir":
        assert run('parquet::saveParquet(parquet::loadParquet("a.parquet"), "a.parquet")') == ([], "")
    assert pq.read_table("a.parquet", page_checksum_verification=True).to_pydict() == columns
    Path("a.parquet").write_bytes(Path("a.parquet").read_bytes().replace(word.encode(), word.upper().encode(), 1))
    for source in SOURCES:
        [message], _ = run(f"try {{ select * from {source} }} catch (error) {{ print(error[1]) }}")
        assert "wrong checksum" in message and "`verifyParquetChecksums=false`" in message
        assert word.upper() in run(f"select * from {source}", "verifyParquetChecksums=false")[0][1]


def test_no_flipped_bit_of_a_footer_changes_the_count_silently() -> None:
    write("a.parquet", {"v": [1, 2, 3]}, store_schema=False, write_statistics=False, row_group_size=2)
    whole = Path("a.parquet").read_bytes()
    start = len(whole) - 8 - int.from_bytes(whole[-8:-4], "little")
    flips = [(place, 1 << bit) for place in range(start, len(whole) - 8) for bit in range(8)]
    for index, (place, bit) in enumerate(flips):
        Path(f"{index}.pq").write_bytes(whole[:place] + bytes([whole[place] ^ bit]) + whole[place + 1 :])
    script = f"""for (index in 0:{len(flips)}) {{
        path = string(index) + ".pq"
        try {{ print(exec count(*) from path) }} catch (error) {{ print("refused") }}
    }}"""
    assert set(run(script, "allWarningsAsErrors=true")[0]) == {"3", "refused"}


def test_a_total_above_the_rows_is_refused_and_one_below_warns() -> None:
    write("a.parquet", {"v": [1, 2, 3]})
    change_footer(lambda footer: footer.replace(b"\x16\x06\x19\x1c\x19", b"\x16\x08\x19\x1c\x19"))
    for source in SOURCES:
        lines, messages = run(f"print(exec sum(v) from {source})")
        assert lines == [] and "states 4 rows, but its row groups have 3" in messages
    assert run('print(mr(parquet::parquetDS("a.parquet"), t -> sum(t.v), +))')[0] == ["6"]
    change_footer(lambda footer: footer.replace(b"\x16\x08\x19\x1c\x19", b"\x16\x04\x19\x1c\x19"))
    for source in SOURCES:
        lines, messages = run(f"print(exec sum(v) from {source})", "", "--warnings-as-errors")
        assert lines == ["6"] and "states 2 rows, but its row groups have 3" in messages and "[row-count]" in messages


def test_metadata_that_is_no_string_is_skipped() -> None:
    table = pa.table({"v": [1]})
    with pq.ParquetWriter("a.parquet", table.schema, store_schema=False) as writer:
        writer.write_table(table)
        writer.add_key_value_metadata({"key": "value"})
    change_footer(lambda footer: footer.replace(b"\x18\x05value", b"\x16\x02"))
    assert run('select * from "a.parquet"') == (["v", "1"], "")


def test_only_numbers_are_pruned_without_a_column_order() -> None:
    write("a.parquet", {"s": ["a", "mm"], "n": [1, 2]}, store_schema=False)
    script = 'explain select * from "a.parquet" where {}'
    assert "0 of 1 partitions" in "".join(run(script.format('s = "z"'))[0])
    change_footer(lambda footer: footer.replace(b"\x19\x2c\x1c\x00\x00\x1c\x00\x00", b"").replace(b"\x02mm", b"\x01m"))
    assert run('print(exec n from "a.parquet" where s = "mm")') == (["[2]"], "")
    assert "0 of 1 partitions" in "".join(run(script.format("n = 3"))[0])


@pytest.mark.optimised(except_every=6)
@pytest.mark.parametrize("seed", range(18))
def test_the_pieces_of_a_row_group_have_the_values_of_pyarrow(seed: int) -> None:
    """The eager mode cuts row groups into pieces of 100 rows."""
    chance = random.Random(seed)
    # pyarrow cannot read all files of the last writer, DuckDB.
    WRITERS[min(seed % len(WRITERS), 3)](chance, random_table(chance, 700), Path("a.parquet"))
    table = pq.read_table("a.parquet")
    some = sorted(chance.sample(range(700), 9))
    conditions = {
        "id >= 0": range(700),
        f"id in {some}": some,
        "id % 300 > 240": [n for n in range(700) if n % 300 > 240],
    }
    script = "\n".join(
        f'feather::save((select * from "a.parquet" where {condition}), "{index}.arrow")'
        for index, condition in enumerate(conditions)
    )
    lines, _ = run(script + '\nexplain select id from "a.parquet"', "executionMode=eager")
    assert "partitions" in "".join(lines) and "of 1 partitions" not in "".join(lines)
    for index, rows in enumerate(conditions.values()):
        wanted = dict(ordinary_columns(table.take(list(rows))))
        assert difference(pyarrow.feather.read_table(f"{index}.arrow"), wanted) is None


def test_a_row_group_that_fits_into_memory_is_summed_whole() -> None:
    count = 1_600_000
    write("a.parquet", {"v": pc.random(count, initializer=1)}, row_group_size=count)
    script = """whole = sum(parquet::loadParquet("a.parquet").v)
        print((exec sum(v) from "a.parquet") - whole, exec count(*) from "a.parquet" map)"""
    assert run(script) == (["0", str(count)], "")


@pytest.mark.optimised
def test_one_long_row_group_needs_little_memory() -> None:
    count = 10_000_000
    numbers = pa.arange(0, count)
    columns = {"k": pc.bit_wise_and(numbers, 3), "sym": pc.bit_wise_and(numbers, 255).cast(pa.string())}
    write("a.parquet", columns | dict.fromkeys("abcd", numbers), row_group_size=count)
    script = 'print(size(select top 10 * from "a.parquet")); select sum(a) from "a.parquet" group by k'
    lines, messages = run(script, "maxMemSize=0.25")
    assert (lines[0], messages) == ("10", "")
    assert [int(line.split(",")[-1]) for line in lines[-4:]] == [sum(range(k, count, 4)) for k in range(4)]


def test_data_sources_read_the_footer_of_a_changed_file_again() -> None:
    script = """def save(v) { parquet::saveParquet(table(v as v), "a.parquet") }
        save(1..3); sources = parquet::parquetDS("a.parquet"); print(mr(sources, t -> sum(t.v), add))
        save(1..100); print(mr(sources, t -> sum(t.v), add))"""
    assert run(script) == (["6", "5050"], "")
