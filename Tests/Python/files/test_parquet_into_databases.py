"""`loadParquetEx`, `parquetDS`, and the row groups of `loadParquet`."""

import numpy as np
import pandas as pd
import pyarrow as pa
import pyarrow.parquet as pq
import pytest

from peers import printed, weir

DATABASE = 'db = database("dfs://d", VALUE, 0..2)\n'


@pytest.fixture
def folder(tmp_path):
    """Has a file with row groups of 4, 4 and 2 rows."""
    table = pa.table({"k": [row % 3 for row in range(10)], "v": range(10), "s": list("abcdefghij")})
    pq.write_table(table, tmp_path / "a.parquet", row_group_size=4)
    return tmp_path


def test_a_range_of_row_groups(folder):
    ranges = ["1", "1, 1", ", 2", "2, 9", "int(), int()"]
    script = "\n".join(f'print(concat(parquet::loadParquet("a.parquet", , , {text}).s))' for text in ranges)
    assert printed(folder, script) == ["efghij", "efgh", "abcdefgh", "ij", "abcdefghij"]


def test_a_range_index_of_pandas_counts_from_the_start_of_the_file(tmp_path):
    frame = pd.DataFrame({"v": range(6)}, index=pd.RangeIndex(10, 22, 2, name="n"))
    frame.to_parquet(tmp_path / "a.parquet", row_group_size=2)
    assert printed(tmp_path, 'parquet::loadParquet("a.parquet", , , 1, 1).n') == ["[14,16]"]


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ('db, "t", "k", "a.parquet", , , 3', "`startRowGroup` must be one of the 3 row groups"),
        ('db, "t", "k", "a.parquet", , , -1', "`startRowGroup`"),
        ('db, "t", "k", "a.parquet", , , 0.1', "`startRowGroup`"),
        ('db, "t", "k", "a.parquet", , , , 0', "`rowGroupNum` must be positive"),
        ('db, "t", "k", "a.parquet", , [7]', "`columnsToLoad`"),
        ('db, "t", "k", "a.parquet", , , , , t -> 1', "`transform` must give a table"),
        ('db, "t", "k", "a.parquet", , 1 2', "k"),
        ('db, "t", "k", "b.parquet"', "there is no file 'b.parquet'"),
        ('1, "t", "k", "a.parquet"', "`dbHandle`"),
    ],
)
def test_a_wrong_argument_creates_no_table(folder, arguments, message):
    script = f'try {{ parquet::loadParquetEx({arguments}) }} catch (e) {{ print(e[1]) }}\nexistsTable("dfs://d", "t")'
    error, exists = printed(folder, DATABASE + script)
    assert (message in error, exists) == (True, "false"), error


@pytest.mark.parametrize("database", ['"dfs://d", VALUE, 0..2', '"dfs://d", HASH, [LONG, 2]', '"", RANGE, 0 1 3'])
def test_a_new_table(folder, database):
    script = f"""t = parquet::loadParquetEx(database({database}), "t", "k", "a.parquet")
        print(concat(exec s from t order by v))"""
    assert printed(folder, script) == ["abcdefghij"]


def test_a_sequential_database_has_no_partitioning_column(folder):
    script = 'concat(exec s from parquet::loadParquetEx(database("numbered", SEQ, 2), "t", , "a.parquet"))'
    assert printed(folder, script) == ["abcdefghij"]


def test_an_existing_table_takes_chosen_columns_by_name(folder):
    script = """t = db.createPartitionedTable(table(1:0, `v`k, [DOUBLE, INT]), "t", "k")
        parquet::loadParquetEx(db, "t", "k", "a.parquet", , 0 1, 1, 1)
        parquet::loadParquetEx(db, "t", "k", "a.parquet", table(`k`v as name, `INT`DOUBLE as type), , 2)
        print(exec v from t order by v); print(exec k from t order by v)"""
    assert printed(folder, DATABASE + script) == ["[4,5,6,7,8,9]", "[1,2,0,1,2,0]"]


def test_transform_gets_each_row_group_and_a_failure_stores_nothing(folder):
    script = """def sized(mutable t) { t[`n] = size(t); return t }
        def failing(t) { if (size(t) == 2) throw "late"; return select *, 0 as n from t }
        t = parquet::loadParquetEx(db, "t", "k", "a.parquet", transform=sized)
        try { parquet::loadParquetEx(db, "t", "k", "a.parquet", transform=failing) } catch (e) { print(e) }
        print(exec n from t order by v)"""
    error, sizes = printed(folder, DATABASE + script)
    assert ("late" in error, sizes) == (True, "[4,4,4,4,4,4,4,4,2,2]")


def test_a_file_without_rows(tmp_path):
    script = """parquet::saveParquet(table(1:0, `k`v, [INT, DOUBLE]), "a.parquet")
        t = parquet::loadParquetEx(db, "t", "k", "a.parquet")
        print(size(t), columnNames(t), size(parquet::parquetDS("a.parquet")))"""
    assert printed(tmp_path, DATABASE + script) == ["0", '["k","v"]', "0"]


def test_a_data_source_for_each_row_group(folder):
    script = """types = table(`k`v as name, `INT`DOUBLE as type)
        ds = parquet::parquetDS("a.parquet", types)
        update types set type = "STRING"
        print(mr(ds, t -> sum(t.v) / 4), exec v from ds[2])
        t = db.createPartitionedTable(table(1:0, `k`v, [INT, DOUBLE]), "t", "k")
        stored = mr(ds, append!{t}, parallel=false)
        print(exec sum(v) from t)"""
    assert printed(folder, DATABASE + script) == ["(1.5,5.5,4.25)", "[8,9]", "45"]
    assert "has no type" in weir(folder, 'parquet::parquetDS("a.parquet", table([`k] as name, [`KK] as type))').stderr


@pytest.mark.optimised
def test_a_file_that_is_larger_than_memory(tmp_path):
    rows = np.arange(250_000)
    group = pa.table({"k": rows % 3, **{f"c{index}": rows % 1000 for index in range(7)}})
    with pq.ParquetWriter(tmp_path / "a.parquet", group.schema) as writer:
        for _ in range(32):
            writer.write_table(group)
    (tmp_path / "weir.cfg").write_text("maxMemSize=0.25\n")
    script = """try { parquet::loadParquet("a.parquet") } catch (e) { print(e[1] like "%out of memory%") }
        print(mr(parquet::parquetDS("a.parquet"), size, +, , false))
        t = parquet::loadParquetEx(db, "t", "k", "a.parquet", transform=t -> t)
        print(exec sum(c6) from t)"""
    assert printed(tmp_path, DATABASE + script, "--config", "weir.cfg") == ["true", "8000000", str(8000 * 499500)]


@pytest.mark.parametrize("options", [{"use_deprecated_int96_timestamps": True}, {"write_statistics": False}])
def test_a_far_time_in_a_later_row_group_decides_the_type(tmp_path, options):
    times = np.array(["2020-01-01", "9999-12-31"], "datetime64[us]")
    table = pa.table(
        {"k": [0, 1], "t": times, "near": times[[0, 0]], "list": pa.ListArray.from_arrays([0, 1, 2], times)}
    )
    pq.write_table(table, tmp_path / "a.parquet", row_group_size=1, store_schema=False, **options)
    script = """loaded = select * from parquet::loadParquetEx(db, "t", "k", "a.parquet") order by k
        for (t in [loaded, mr(parquet::parquetDS("a.parquet"), x -> x, , unionAll)]) {
            print(concat(schema(t).colDefs.typeString, " ")); print(t.t[1])
        }"""
    wanted = ["LONG TIMESTAMP NANOTIMESTAMP TIMESTAMP[]", "9999.12.31T00:00:00.000"]
    assert printed(tmp_path, DATABASE + script) == wanted * 2
