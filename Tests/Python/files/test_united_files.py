"""The rule by which several files make one table: columns, types, zones and partition keys."""

import datetime as dt
import json
import random
from collections.abc import Callable
from decimal import Decimal
from pathlib import Path

import duckdb
import pandas as pd
import polars as pl
import pyarrow as pa
import pyarrow.feather
import pyarrow.parquet as pq
import pytest
from file_queries import run, write

pytestmark = pytest.mark.usefixtures("in_folder")
FORMATS = pytest.mark.parametrize("ending", ["parquet", "arrow"])
OPENING = dt.datetime(2024, 3, 15, 13, 30)
FAR = dt.datetime(9999, 12, 31)


@pytest.fixture
def in_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def write_days(ending: str, *columns: pa.Array, **options: object) -> str:
    """Writes a file for each column, which is named `v`, and returns the source."""
    for day, column in enumerate(columns):
        write(f"d/{day}.{ending}", {"v": column}, **options)
    return f'"d/*.{ending}"'


def type_and_values(source: str) -> str:
    return f"t = select v from {source}; print(schema(t).colDefs.typeString[0], t.v)"


UNITED = [
    (pa.array([None], pa.float64()), pa.array(["x"]), "STRING", '[,"x"]'),
    (pa.array([float("nan")]), pa.array([dt.date(2024, 1, 2)]), "DATE", "[,2024.01.02]"),
    (pa.array([], pa.float64()), pa.array(["x"]), "STRING", '["x"]'),
    (pa.array([None], pa.string()), pa.array([[1]]), "LONG[]", "[[00l],[1]]"),
    (pa.array([[]]), pa.array([[0.5]]), "DOUBLE[]", "[[],[0.5]]"),
    (pa.array([None], pa.int64()), pa.array([1], pa.int32()), "INT", "[,1]"),
    (pa.array([None], pa.float64()), pa.array([1]), "DOUBLE", "[,1]"),
    (pa.array([[1]]), pa.array([[0.5]]), "DOUBLE[]", "[[1],[0.5]]"),
    (pa.array([Decimal("1.25")]), pa.array([0.5]), "DOUBLE", "[1.25,0.5]"),
    (pa.array([Decimal("1.25")]), pa.array([7]), "DECIMAL128(2)", "[1.25,7.00]"),
    (pa.array([-(2**15)], pa.int16()), pa.array([1], pa.int8()), "INT", "[-32768,1]"),
    (pa.array([2**64 - 1], pa.uint64()), pa.array([-5]), "DECIMAL128(0)", f"[{2**64 - 1},-5]"),
    (pa.array([FAR.date()]), pa.array([OPENING]), "TIMESTAMP", "[9999.12.31T00:00:00.000,2024.03.15T13:30:00.000]"),
    (
        pa.array([FAR]),
        pa.array([OPENING], pa.timestamp("ns")),
        "TIMESTAMP",
        "[9999.12.31T00:00:00.000,2024.03.15T13:30:00.000]",
    ),
    (
        pa.array([OPENING], pa.timestamp("s")),
        pa.array([FAR], pa.timestamp("s")),
        "TIMESTAMP",
        "[2024.03.15T13:30:00.000,9999.12.31T00:00:00.000]",
    ),
]


@pytest.mark.parametrize(
    ("ending", "options"), [("parquet", {}), ("parquet", {"write_statistics": False}), ("arrow", {})]
)
def test_a_column_gets_the_type_that_holds_all_values(ending: str, options: dict[str, object]) -> None:
    script, wanted = [], []
    for index, (first, second, name, values) in enumerate(UNITED):
        write(f"{index}/a.{ending}", {"v": first}, **options)
        write(f"{index}/b.{ending}", {"v": second}, **options)
        script.append(type_and_values(f'"{index}/*"'))
        wanted += [name, values]
    assert run("\n".join(script), "allWarningsAsErrors=true") == (wanted, "")


@FORMATS
def test_a_conflict_names_both_files(ending: str) -> None:
    source = write_days(ending, pa.array([None], pa.bool_()), pa.array([1]), pa.array([2]), pa.array(["x"]))
    lines, messages = run(f"print(exec count(*) from {source}); select v from {source}")
    assert lines == ["4"]
    assert f"it is LONG in 'd/1.{ending}' and STRING in 'd/3.{ending}'" in messages


def test_a_wider_type_lasts_for_one_query() -> None:
    columns = {f"t{index}": [FAR] for index in range(20)}
    write("d/k=1/a.parquet", columns, use_deprecated_int96_timestamps=True)
    write("d/k=2/a.parquet", dict.fromkeys(columns, [OPENING]), use_deprecated_int96_timestamps=True)
    near = 'print(typestr(exec t19 from "d" where k = 2))\n'
    script = near + 't = select * from "d"; print(t.t19[0])\n' + near
    script += 'print(exec count(*) from "d" a join "d" b on a.t3 = b.t4)'
    assert run(script) == (
        ["FAST NANOTIMESTAMP VECTOR", "9999.12.31T00:00:00.000", "FAST NANOTIMESTAMP VECTOR", "2"],
        "",
    )


@pytest.mark.parametrize(("ending", "loader"), [("parquet", "parquet::loadParquet"), ("arrow", "feather::load")])
def test_the_hint_for_a_value_that_does_not_fit_works(ending: str, loader: str) -> None:
    source = write_days(ending, pa.array([OPENING.replace(microsecond=1), FAR]))
    assert f"`{loader}` reads the column if its `schema` has the type TIMESTAMP" in run(f"select v from {source}")[1]
    write(f"n.{ending}", {"v": pa.array([-(2**15)], pa.int16())})
    write(f"f.{ending}", {"v": pa.array([-3.4028234663852886e38], pa.float32())})
    script = "\n".join(
        f'print({loader}("{name}.{ending}", schema=table([`v] as name, [`{kind}] as type)).v{test})'
        for name, kind, test in [("d/0", "TIMESTAMP", "[0]"), ("n", "INT", ""), ("f", "DOUBLE", " < -3e38")]
    )
    assert run(script) == (["2024.03.15T13:30:00.000", "[-32768]", "[true]"], "")


def zoned(zone: str | None) -> pa.Array:
    return pa.array([OPENING], pa.timestamp("ms", zone))


@FORMATS
def test_the_first_file_with_values_decides_the_zone(ending: str) -> None:
    empty = pa.array([None], pa.timestamp("ms", "Asia/Tokyo"))
    source = write_days(ending, empty, zoned("America/New_York"), zoned("UTC"))
    script = f"print(exec minute(v) from {source} where v < 2024.03.15T12:00:00)"
    lines, messages = run(script, "allWarningsAsErrors=true")
    assert (lines, messages) == (["[,09:30m,09:30m]"], "")
    assert run(f"set timezone 'Europe/Berlin'\nprint(exec minute(v) from {source})") == (["[,14:30m,14:30m]"], "")


@pytest.mark.parametrize("ending", ["parquet", "arrow", "csv", "jsonl"])
def test_a_zone_beside_none_is_refused(ending: str) -> None:
    for day, (text, zone) in enumerate([("", None), ("Z", "UTC")]):
        texts = {"csv": f"v\n2024-03-15T13:30:00{text}\n", "jsonl": json.dumps({"v": f"2024-03-15T13:30:00{text}"})}
        write(f"d/{day}.{ending}", texts.get(ending, {"v": zoned(zone)}))
    query = 'print(exec minute(v) from "d/*")'
    # A zone that the session has only adopted says nothing about the times without one.
    for before in ["", 'x = timestamp("2024-03-15T13:30:00Z")\n']:
        lines, messages = run(before + query)
        assert lines == [] and f"has a time zone in 'd/1.{ending}' and none in 'd/0.{ending}'" in messages
        assert "set timezone" in messages
    assert run("set timezone 'Europe/Berlin'\n" + query) == (["[13:30m,14:30m]"], "")


def write_kind(path: str, columns: dict[str, list[object]]) -> None:
    frame = pd.DataFrame(columns)
    if path.endswith(".csv"):
        write(path, frame.to_csv(index=False))
    else:
        write(path, frame.to_json(orient="records", lines=True) if path.endswith(".jsonl") else columns)


@pytest.mark.parametrize("ending", ["parquet", "arrow", "csv", "jsonl"])
def test_a_renamed_column_is_refused(ending: str) -> None:
    write_kind(f"d/0.{ending}", {"id": []})
    write_kind(f"d/1.{ending}", {"id": [1], "px": [1.5]})
    write_kind(f"d/2.{ending}", {"id": [2], "price": [2.5]})
    lines, messages = run('print(exec sum(px) from "d/*")')
    assert lines == [] and f"only 'd/1.{ending}' has `px`, and only 'd/2.{ending}' has `price`" in messages
    write_kind(f"d/2.{ending}", {"id": [2], "px": [1.0], "price": [2.5]})
    lines, messages = run('print(exec sum(px) from "d/*")', "", "--warnings-as-errors")
    assert lines == ["2.5"] and f"`price` in 'd/1.{ending}';" in messages and "[changed-columns]" in messages


@pytest.mark.parametrize("ending", ["parquet", "arrow", "csv"])
@pytest.mark.parametrize(
    ("stored", "folder", "wanted"),
    [(1, "2", "2"), (1, "2.5", "2.5"), ("a", "007", "007"), (dt.date(2024, 1, 1), "2024-01-02", "2024.01.02")],
)
def test_a_folder_gives_the_key_that_its_file_lacks(ending: str, stored: object, folder: str, wanted: str) -> None:
    write_kind(f"d/k={stored}/0.{ending}", {"k": [stored], "v": [1]})
    write_kind(f"d/k={folder}/0.{ending}", {"v": [2]})
    write_kind(f"d/k=__HIVE_DEFAULT_PARTITION__/0.{ending}", {"v": [4]})
    value = f'"{wanted}"' if isinstance(stored, str) else wanted
    script = f'p = "d/*/*"; select k, v from p where k = {value}\nprint(exec v from p where k is null)'
    assert run(script) == (["k,v", f"{wanted},2", "[4]"], "")


@pytest.mark.parametrize("ending", ["parquet", "arrow", "csv"])
def test_a_key_with_a_zone_gets_the_zone_of_its_column(ending: str) -> None:
    """Polars, pandas and DuckDB write these folders for one instant."""
    stored = "k,v\n2024-03-15T09:30:00-04:00,1\n" if ending == "csv" else {"k": zoned("America/New_York"), "v": [1]}
    write(f"d/k=2024-03-15%2009%3A30%3A00.000000-04%3A00/0.{ending}", stored)
    for folder in ["13%3A30%3A00.000000Z", "22%3A30%3A00%2B09"]:
        write_kind(f"d/k=2024-03-15%20{folder}/0.{ending}", {"v": [2]})
    for setting, time in [("", "13:30m" if ending == "csv" else "09:30m"), ("set timezone 'Europe/Berlin'", "14:30m")]:
        script = f'{setting}\nprint(exec minute(k) from "d/*/*")'
        assert run(script, "allWarningsAsErrors=true")[0] == [f"[{time},{time},{time}]"]


@pytest.mark.parametrize(("zone", "suffix"), [("UTC", ""), (None, "Z")])
def test_a_key_with_a_zone_beside_none_is_refused(zone: str | None, suffix: str) -> None:
    write("d/k=2024-03-14/0.parquet", {"k": zoned(zone), "v": [1]})
    write(f"d/k=2024-03-15T13:30:00{suffix}/0.parquet", {"v": [2]})
    lines, messages = run('print(exec minute(k) from "d")')
    assert lines == [] and "set timezone" in messages
    assert f"and none in 'd/k=2024-03-{15 if zone else 14}" in messages


def test_a_key_that_fits_no_type_of_its_column_warns() -> None:
    write("d/k=1/0.parquet", {"k": [1], "v": [1]})
    write("d/k=1x/0.parquet", {"v": [2]})
    lines, messages = run('select k, v from "d"')
    assert lines == ["k,v", "1,1", ",2"] and "`k` in 'd/k=1x/0.parquet'" in messages


@pytest.mark.parametrize("source", ['"d"', 'loadText("d/*.csv")', 'mr(textChunkDS("d/*.csv", 1), t -> t, unionAll)'])
def test_blank_text_files_are_skipped(source: str) -> None:
    for day, text in enumerate(["\n", "sym,qty\nA,1\n", '""\n', "\ufeff\r\n", "", "sym,qty\nB,20\n"]):
        write(f"d/{day}.csv", text)
    assert run(f"select * from {source}") == (["sym,qty", "A,1", "B,20"], "")
    assert "'d/0.csv' has no records" in run('select * from "d/0.csv"')[1]


@pytest.mark.parametrize("source", ['"d"', 'loadText("d/*.csv")'])
def test_each_text_file_has_its_own_pattern_of_dates(source: str) -> None:
    for day, text in enumerate(["2024-03-14", "15.03.2024", "03/16/2024 09:30"]):
        write(f"d/{day}.csv", f"day,v\n{text},1\n")
    wanted = "[2024.03.14T00:00:00,2024.03.15T00:00:00,2024.03.16T09:30:00]"
    assert run(f"print(exec day from {source})") == ([wanted], "")


def test_a_notice_names_the_file_of_its_cell() -> None:
    for day, cell in enumerate(["200", "400", "11xx", "12xx"]):
        write(f"d/{day}.csv", f"id,code\n1,100\n2,{cell}\n")
        write(f"j/{day}.jsonl", '{"code": 1}\n' + json.dumps({"code": int(cell) if cell.isdigit() else cell}))
    messages = run('t = select * from "d"; t = select * from "j/*"')[1]
    assert "'d/2.csv', line 3: `code` is read as strings" in messages and "'j/2.jsonl', object 2:" in messages


def test_a_loop_gets_one_notice_of_renamed_columns() -> None:
    for day in range(3):
        write(f"{day}.csv", "Adj Close\n1\n")
    script = 'for (day in 0:3) t = loadText(string(day) + ".csv")'
    assert run(script)[1].count("columns are renamed") == 1
    assert run(script, "disabledWarnings=renamed-columns") == ([], "")


@pytest.mark.parametrize(
    ("log", "name"),
    [
        ("_delta_log/0.json", "Delta Lake"),
        (".hoodie/hoodie.properties", "Hudi"),
        ("metadata/v1.metadata.json", "Iceberg"),
    ],
)
def test_a_table_format_is_refused(log: str, name: str) -> None:
    write(f"lake/t/{log}", "{}")
    write("lake/t/data/k=1/0.parquet", {"v": [1]})
    Path("link").symlink_to("lake/t/data")
    for source in ["lake", "lake/t/", "lake/t/data/k=1", "lake/t/**/*.parquet", "link"]:
        lines, messages = run(f'print(exec sum(v) from "{source}")')
        assert lines == [] and f"lake/t' is a table of {name}" in messages, source
    write("plain/metadata/notes.md", "")
    write("plain/0.parquet", {"v": [2]})
    assert run('print(exec v from "lake/t/data/k=1/0.parquet"); print(exec v from "plain")') == (["[1]", "[2]"], "")


def test_the_metadata_of_fastparquet_gives_zones_and_durations() -> None:
    about = [
        {"name": "t", "metadata": {"timezone": "America/New_York"}},
        {"name": "unknown", "metadata": {"timezone": "tzlocal()"}},
        {"name": "d", "numpy_type": "timedelta64[ns]"},
    ]
    spans = pa.array([-6 * 3600 * 10**6]).view(pa.time64("us"))
    table = pa.table({"t": zoned("UTC"), "unknown": zoned("UTC"), "d": spans})
    with pq.ParquetWriter("a.parquet", table.schema, store_schema=False) as writer:
        writer.write_table(table)
        writer.add_key_value_metadata({"pandas": json.dumps({"columns": about, "creator": {"library": "fastparquet"}})})
    for source in ['"a.parquet"', 'parquet::loadParquet("a.parquet")']:
        assert run(f"select minute(t), minute(unknown), d from {source}")[0][1] == f"09:30m,09:30m,{-6 * 3600 * 10**9}"


@pytest.mark.parametrize("source", ['"a.parquet"', 'parquet::loadParquet("a.parquet")'])
def test_what_is_not_read_as_written_gets_a_notice(source: str) -> None:
    pl.DataFrame({"v": pl.Series([1], dtype=pl.Int128)}).write_parquet("a.parquet")
    assert "`v` has integers of 128 bits" in run(f"t = select v from {source}")[1]
    start = 1_700_000_000_000
    for index, is_data in [([5, 1, 9], False), ([start, start + 7, start + 9], True), (range(start, start + 3), True)]:
        pd.DataFrame({"v": [1, 2, 3]}, index=index).to_parquet("a.parquet")
        lines, messages = run(f"select * from {source}")
        wanted = ["v,__index_level_0__", *(f"{row + 1},{label}" for row, label in enumerate(index))]
        assert (lines, messages) == (wanted if is_data else ["v", "1", "2", "3"], "")
    assert run('print(parquet::loadParquet("a.parquet", , "__index_level_0__").values()[0][1])')[0] == [str(start + 1)]


def with_duckdb(table: pa.Table, path: Path) -> None:
    with duckdb.connect(config={"threads": 1}) as connection:
        connection.register("rows", table)
        connection.execute(f"copy rows to '{path}'")


WRITERS: list[Callable[[pa.Table, Path], None]] = [
    pq.write_table,
    lambda table, path: pq.write_table(table, path, write_statistics=False, write_page_checksum=True, row_group_size=7),
    lambda table, path: table.to_pandas().to_parquet(path),
    lambda table, path: pl.from_arrow(table).write_parquet(path),
    with_duckdb,
]


def random_day(chance: random.Random, day: int) -> pa.Table:
    """Each day has its own types, zone, order of columns, and columns without values. The first day has all columns."""
    count = 30 if day == 0 else chance.choice([0, 1, 30])

    def some(make: Callable[[], object], *kinds: pa.DataType) -> pa.Array:
        if day > 0 and chance.random() < 0.2:
            return pa.nulls(count, chance.choice([pa.null(), pa.float64()]))
        values = pa.array([make() if row == 0 or chance.random() < 0.8 else None for row in range(count)])
        return values.cast(chance.choice(kinds)) if count else pa.array([], pa.float64())

    def instant() -> dt.datetime:
        return (OPENING + dt.timedelta(minutes=chance.randrange(-(10**5), 10**5))).replace(tzinfo=dt.UTC)

    zones = ["UTC", "Asia/Tokyo", "America/New_York"]
    columns = {
        "qty": some(lambda: chance.randrange(-100, 100), pa.int8(), pa.int32(), pa.int64(), pa.float64()),
        "px": some(lambda: chance.randrange(400) / 4, pa.float32(), pa.float64(), pa.decimal128(9, 2)),
        "sym": some(lambda: chance.choice("abc"), pa.string(), pa.dictionary(pa.int32(), pa.string())),
        "due": some(lambda: instant().date(), pa.date32(), pa.timestamp("ms"), pa.timestamp("us")),
        "at": some(instant, *(pa.timestamp(unit, zone) for unit in ("ms", "us") for zone in zones)),
        "day": pa.array([day] * count, chance.choice([pa.int32(), pa.int64()])),
    }
    # No two days each lack a column of the other.
    names = list(columns)[chance.choice([0, 0, 0, 1, 2, 4]) if day else 0 :]
    if day and chance.random() < 0.5:
        names.remove("day")
    ids = pa.array(range(100 * day, 100 * day + count), pa.int64())
    return pa.table({"id": ids} | {name: columns[name] for name in chance.sample(names, len(names))})


@pytest.mark.optimised(except_every=4)
@pytest.mark.parametrize("seed", range(24))
def test_folders_of_different_writers_have_the_rows_of_duckdb(seed: int) -> None:
    chance, paths = random.Random(seed), [Path(f"d/day={day}/0.parquet") for day in range(6)]
    for day, path in enumerate(paths):
        path.parent.mkdir(parents=True)
        chance.choice(WRITERS)(random_day(chance, day), path)
    ours = "id, int(day) as day, double(qty) as qty, double(px) as px, string(sym) as sym, timestamp(due) as due"
    theirs = {"qty": "double", "px": "double", "sym": "varchar", "due": "timestamp", '"at"': "timestamp"}
    conditions = ["id >= 0", f"day = {chance.randrange(6)}", "day > 2", "qty > 50", "px >= 80", "sym = 'c'"]
    script = "set timezone 'UTC'\n" + "\n".join(
        f'feather::save((select {ours}, timestamp(at) as at from "d" where {condition}), "{index}.arrow")'
        for index, condition in enumerate(conditions)
    )
    assert run(script.replace("'c'", "`c"), "disabledWarnings=changed-columns") == ([], "")
    with duckdb.connect(config={"threads": 1}) as connection:
        connection.execute("set timezone = 'UTC'")
        connection.execute(f"create table t (id long, day int, {', '.join(f'{n} {k}' for n, k in theirs.items())})")
        # DuckDB rejects some of these unions, so it converts each file by itself.
        for path in paths:
            connection.execute(f"insert into t by name from read_parquet('{path}', hive_partitioning = true)")
        for index, condition in enumerate(conditions):
            wanted = connection.sql(f"from t where {condition} order by id").fetchall()
            rows = pyarrow.feather.read_table(f"{index}.arrow").to_pylist()
            assert [tuple(row.values()) for row in rows] == wanted, condition
