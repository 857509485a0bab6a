"""`select … from "files"`, checked against the same rows in memory."""

import datetime as dt
import gzip
import random
import subprocess
from collections.abc import Iterator, Sequence
from pathlib import Path

import pandas as pd
import pyarrow as pa
import pyarrow.compute as pc
import pyarrow.csv
import pyarrow.dataset
import pyarrow.parquet as pq
import pytest

import weir
from conftest import BINARY, Server


@pytest.fixture
def s(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[weir.Session]:
    monkeypatch.chdir(tmp_path)
    with weir.connect() as session:
        yield session


def ticks(day: int) -> pa.Table:
    chance, start = random.Random(day), dt.datetime(2024, 1, day)
    times = [start + dt.timedelta(microseconds=at) for at in (0, 999, 3_600_000_001, 86_399_999_999)]
    return pa.table(
        {
            "date": [start.date()] * 4,
            "time": pa.array(times, pa.timestamp("us")),
            "zoned": pa.array(times, pa.timestamp("us", "Asia/Tokyo")),
            "sym": [chance.choice([f"S{day}", f"S{day + 1}", "é", None]) for _ in times],
            "qty": [chance.choice([day * 10, day * 10 + 5, None]) for _ in times],
            "price": [chance.choice([day + 0.5, -day, float("nan")]) for _ in times],
        }
    )


CONDITIONS = [
    *(f"{column} {sign} {value}" for sign in ("=", "<", "<=", ">", ">=") for column, value in [
        ("date", "2024.01.03"), ("date(time)", "2024.01.03"), ("time", "2024.01.03"), ("date(zoned)", "2024.01.04"),
        ("time", "2024.01.03T23:59:59.999999000"), ("sym", "`S3"), ("qty", "30"), ("qty", "34.5"), ("price", "-3"),
    ]),
    "qty in [10, 55]", "date between 2024.01.02:2024.01.03", "month(date) = 2024.01M", "isNull(qty)", "qty = NULL",
    "date = 2024.01.02 or qty > 50", "date > 2024.01.01, qty = max(qty)", "date = 2030.01.01",
]  # fmt: skip


@pytest.mark.optimised
def test_skipping_files_changes_no_answer(s: weir.Session) -> None:
    for day in range(1, 7):
        pq.write_table(ticks(day), f"{day}.parquet", row_group_size=3)
    s["t"] = pa.concat_tables(map(ticks, range(1, 7)))
    for condition in CONDITIONS:
        for query in ("select * from {} where {}", "select count(*), sum(price) from {} where {} group by sym"):
            got, wanted = (s.run(query.format(source, condition)) for source in ('"*.parquet"', "t"))
            assert got.fetchall() == wanted.fetchall(), condition
    for condition in ("date = 2024.01.03", "date(time) = 2024.01.01"):
        assert "1 of 6 partitions" in s.run(f'explain select sum(qty) from "*.parquet" where {condition}')
    joined = "select count(*) from {0} a join {0} b on a.date = b.date where a.qty in (select qty from {0})"
    assert s.run(joined.format('"*.parquet"')).fetchall() == s.run(joined.format("t")).fetchall()


WORDS = ["a", "b'); --", "é", "a b", "\\", "''", "z" * 70, "", None]
NUMBERS = [-2.5, -0.0, 0.0, 0.1, 3.0, 1e300, float("inf"), float("nan"), None]


def mixed(chance: random.Random, first: int, count: int) -> pa.Table:
    """Rows whose values lie all over each file, so that statistics cannot leave them out."""

    def some(values: Sequence[object]) -> list[object]:
        return chance.choices([*values, None], k=count)

    steps = [dt.timedelta(days=day, microseconds=at) for day in range(-3, 4) for at in (-1, 0, 1, 40_000_000_000)]
    times = [dt.datetime(1970, 1, 1) + step for step in steps]
    return pa.table(
        {
            "id": range(first, first + count),
            "date": pa.array(some([time.date() for time in times]), pa.date32()),
            "time": pa.array(some(times), pa.timestamp("us")),
            "milli": pa.array(some([time.replace(microsecond=0) for time in times]), pa.timestamp("ms", "UTC")),
            "zoned": pa.array(some(times), pa.timestamp("ns", "Asia/Tokyo")),
            "word": pa.array(some(WORDS), pa.string()),
            "sym": pa.array(some(WORDS[:4]), pa.string()).dictionary_encode(),
            "small": pa.array(some(range(-5, 6)), pa.int8()),
            "big": pa.array(some([-7, 0, 3, 2**53 + 1, 2**62]), pa.int64()),
            "x": pa.array(some(NUMBERS), pa.float64()),
            "pair": pa.array([{"n": n} for n in some(range(6))], pa.struct([("n", pa.uint32())])),
        }
    )


def random_condition(chance: random.Random) -> str:
    times = [
        "1970.01.01",
        "1969.12.31",
        "1970.01.02T00:00:00",
        "1969.12.30T23:59:59.999",
        "1970.01.01T09:00:00.000001000",
    ]
    numbers = ["-3", "0", "3", "0.1", "2.5", "300", "9007199254740992.0", "9007199254740993", "0.1f"]
    kinds = [
        (["date", "time", "milli", "zoned"], times),
        (["word", "sym"], [f"words[{index}]" for index in range(len(WORDS))]),
        (["small", "big", "x", "pair_n"], numbers),
    ]
    columns, values = chance.choice(kinds)
    column, (first, second) = chance.choice(columns), chance.choices(values, k=2)
    forms = [f"{sign} {first}" for sign in ("=", "=", "<", "<=", ">", ">=")]
    return f"{column} " + chance.choice([*forms, f"between {first} and {second}", f"in [{first}, {second}]"])


def outcome(s: weir.Session, query: str) -> str:
    try:
        return str(s.run(f"toStdJson({query})"))
    except weir.Error as error:
        return error.message


@pytest.mark.optimised
@pytest.mark.parametrize("seed", range(3))
def test_filters_in_the_reader_change_no_answer(s: weir.Session, seed: int) -> None:
    chance = random.Random(seed)
    tables = [mixed(chance, 100 * file, 100) for file in range(7)]
    # Another order of columns, and a column with the name of DuckDB's own, end a batch of files.
    pq.write_table(tables[5].select(tables[5].column_names[::-1]), "5.parquet")
    pq.write_table(tables[6].append_column("file_index", tables[6]["small"]), "6.parquet")
    for file in range(5):
        pq.write_table(tables[file], f"{file}.parquet", row_group_size=40)
    s["t"] = pa.concat_tables(tables).flatten().rename_columns({"pair.n": "pair_n"})
    s["words"] = pa.array(WORDS)
    queries = [
        "select id, word, x from {0} where {1}",
        "select count(*) as n, sum(id) as total from {0} where {1} group by small",
        "select a.id, a.word, b.k from {0} a join table(-1 2 5 as k) b on a.small = b.k where {1}",
        "select id from (select * from {0}) where {1}",
    ]
    for _ in range(40):
        query, condition = (
            chance.choice(queries),
            ", ".join(random_condition(chance) for _ in range(chance.randint(1, 2))),
        )
        got, wanted = (outcome(s, query.format(source, condition)) for source in ('"*.parquet"', "t"))
        assert got == wanted, query.format("t", condition)


def test_the_reader_leaves_out_rows_of_long_files(s: weir.Session) -> None:
    numbers = pa.array(range(600_000))
    pq.write_table(pa.table({"n": numbers, "k": pc.bit_wise_and(numbers, 1023)}), "a.parquet", row_group_size=300_000)
    for condition, kept in [("k = 5", range(5, 600_000, 1024)), ("k > 0", [n for n in range(600_000) if n % 1024])]:
        assert s.run(f'select count(*), sum(n) from "a.parquet" where {condition}').fetchall() == [
            (len(kept), sum(kept))
        ]


def test_a_filter_keeps_the_index_of_pandas_and_reports_damage(s: weir.Session) -> None:
    pd.DataFrame({"v": [7, 8, 9, 8]}, index=pd.RangeIndex(10, 14, name="at")).to_parquet("a.parquet")
    assert s.run('exec at from "a.parquet" where v = 8').to_list() == [11, 13]
    for file in range(6):
        pq.write_table(pa.table({"k": [1, 2], "v": [5, -(2**63) if file == 4 else 6]}), f"b{file}.parquet")
    assert s.run('exec sum(v) from "b*.parquet" where k = 1') == 30
    with pytest.raises(weir.Error, match="b4.parquet"):
        s.run('exec sum(v) from "b*.parquet" where k = 2')


@pytest.mark.parametrize("format", ["parquet", "csv"])
def test_folders_become_columns_and_spare_their_files(s: weir.Session, format: str) -> None:
    days = [dt.date(2024, 1, day) for day in (1, 1, 2, 3)]
    rows = pa.table({"date": days, "sym": ["007", "a/b", None, "007"], "qty": [1, 2, 3, 4]})
    pyarrow.dataset.write_dataset(rows, "d", format=format, partitioning=["date", "sym"], partitioning_flavor="hive")
    Path("d/_SUCCESS").touch()
    for name in ("d", "d/", f"d/**/*.{format}", "d/date=*"):
        assert (
            s.sql("select date, sym, qty from ? order by qty", [name]).fetchall()
            == s.sql("select * from rows").fetchall()
        )
    next(Path("d/date=2024-01-03").rglob(f"*.{format}")).write_bytes(b"\0 damaged")
    assert s.run('exec sum(qty) from "d" where date < 2024.01.03') == 6
    with pytest.raises(weir.Error, match="date=2024-01-03"):
        s.run('exec sum(qty) from "d"')


def write_keys(key: str, texts: list[str]) -> None:
    for power, text in enumerate(texts):
        Path("d", f"{key}={text}").mkdir(parents=True)
        Path("d", f"{key}={text}", "a.csv").write_text(f"v\n{2**power}\n")


@pytest.mark.parametrize(
    ("texts", "type"),
    [
        (["true", "False", "NULL"], "BOOL"),
        (["01", "12"], "INT"),
        (["1", "3000000000"], "LONG"),
        (["9.5", "25", "-1e-07", "1.0E10", "NULL"], "DOUBLE"),
        (["2024-01-05 09%3A30%3A00.000000000", "2024-01-05 09%3A30%3A01"], "TIMESTAMP"),
        (["2024-01-05T09%3A30%3A00.000001"], "NANOTIMESTAMP"),
        *[
            (texts, "SYMBOL")
            for texts in [["1.1", "1.10"], ["1", "01"], ["1", "1.0"], ["true", "TRUE"], ["0.0", "-0.0"]]
        ],
        (["3.9", "3.10", "3.11"], "SYMBOL"),
        (["2024.09", "2024.10"], "SYMBOL"),
        (["9.5", "100.0"], "DOUBLE"),
        *[(["1.5", text], "SYMBOL") for text in ["007.5", "12e3", "0x1p3", "nan", "1.2.3", "12345678901234567890"]],
    ],
)
def test_the_types_of_keys(s: weir.Session, texts: list[str], type: str) -> None:
    write_keys("k", texts)
    assert s.run('typestr(exec k from "d")') == f"FAST {type} VECTOR"
    for power, text in enumerate(texts):
        assert s.sql('exec sum(v) from "d" where k = ?', [text.replace("%3A", ":").replace("NULL", "")]) == 2**power


def test_keys_compare_with_values_and_with_their_texts(s: weir.Session) -> None:
    write_keys("call", ["true/strike=9.5", "false/strike=100.0", "true/strike=25.0"])
    s.run('text = "25.0"; names = table(["9.5", "other"] as name); sizes = table(1 2 4 as v)')
    sums = {
        "call = true": 5,
        'call != "true"': 2,
        "strike > 20": 6,
        '"9.5" == strike or strike = text': 5,
        'strike != "other"': 7,
        'strike in ["9.5", "100.0", "other"]': 3,
        'strike not in ("9.5", "100.0")': 4,
        "strike in names.name": 1,
        "strike in (select name from names)": 1,
        'strike between "10" and "30"': 4,
        'eq(call, "false")': 2,
        '(case call when "true" then 1 else 0 end) = 1': 5,
    }
    for source in ['"d"', '(select * from "d")', '"d" a join sizes b on a.v = b.v']:
        assert {test: s.run(f"exec sum(v) from {source} where {test}") for test in sums} == sums, source
    for keys in ["call", "rollup(call)"]:
        assert s.run(f'select sum(v) from "d" group by {keys} having call = "true"').fetchall() == [(True, 5)]
    chosen = 'select iif(strike == "9.5", sum(v), 0) as x from "d" group by strike'
    assert s.run(f"exec sum(x) from ({chosen})") == 1
    assert s.run('rows = select * from "d"; exec sum(v) from rows where call = "true"') == 5
    assert s.run('exec max(strike) from "d"') == 100
    assert "1 of 3 partitions" in s.run('explain select * from "d" where strike = "9.5"')


def test_functions_of_text_get_keys_as_their_folders_spell_them(s: weir.Session) -> None:
    write_keys("c", ["True/v2=2.0/ts=2024-01-02 10%3A00%3A00", "False/v2=9.5/ts=2024-01-03 10%3A00%3A00"])
    sums = {
        'ts like "2024-01-03%"': 2,
        'ts not like "2024-01-03%"': 1,
        'string(ts) like "2024-01-03%"': 2,
        'ts = "2024-01-02 10:00:00"': 1,
        'v2 like "%.0"': 1,
        'string(v2) = "2.0"': 1,
        'string(c) = "True"': 1,
        'lower(c) = "false"': 2,
    }
    assert {test: s.run(f'exec sum(v) from "d" where {test}') for test in sums} == sums
    assert s.run('exec sum(v) from (select sum(v) as v from "d" group by v2 having v2 like "9%")') == 2
    s.run('rows = select * from "d"')
    sums = {'c = "True"': 1, 'c != "TRUE"': 2, 'c in ["False", "other"]': 2, 'c not in ("false", "other")': 1}
    assert {test: s.run(f"exec sum(v) from rows where {test}") for test in sums} == sums


def test_parquet_files_with_other_columns(s: weir.Session) -> None:
    pq.write_table(pa.table({"a": pa.array([1], "int32"), "b": ["x"], "odd": [1], "none": [None]}), "1.parquet")
    pq.write_table(pa.table({"odd": ["y"], "a": [2.5], "c": [{"x": [1, 2]}], "none": ["n"], "b": [None]}), "2.parquet")
    rows = s.run('select a, b, c_x, none from "*.parquet"').fetchall()
    assert rows == [(1.0, "x", None, None), (2.5, None, [1, 2], "n")]
    with pytest.raises(weir.Error, match="`odd`: it is LONG in '1.parquet' and STRING in '2.parquet'"):
        s.run('select * from "*.parquet"')


def test_parquet_columns_are_matched_in_any_case(s: weir.Session) -> None:
    pq.write_table(pa.table({"Price": [1], "v": [1], "V": [2]}), "1.parquet")
    pq.write_table(pa.table({"price": [2], "V": [4], "v": [3]}), "2.parquet")
    rows = s.run('select * from "*.parquet"')
    assert (rows.columns, rows.fetchall()) == (["Price", "v", "V"], [(1, 1, 2), (2, 3, 4)])


def test_the_name_of_a_folder_is_no_pattern(s: weir.Session) -> None:
    for power, name in enumerate(["[old]", "o", "a\\b[", "c\\d", "what?"]):
        Path("d", name).mkdir(parents=True)
        Path("d", name, "a.csv").write_text(f"v\n{2**power}\n")
    for pattern in ("d/**/*.csv", "d/**/a.csv", "**/**/*.csv"):
        assert s.sql("exec sum(v) from ?", [pattern]) == 31


def test_a_long_file_is_read_in_parts(s: weir.Session) -> None:
    pq.write_table(pa.table({"n": range(700_000), "m": range(700_000)}), "a.parquet", row_group_size=100_000)
    assert s.run('select count(*), sum(n), max(m) from "a.parquet"').fetchall() == [(700_000, 244_999_650_000, 699_999)]
    assert s.run('exec m from "a.parquet" where n between 299999:300000').to_list() == [299_999, 300_000]
    assert "1 of 3 partitions" in s.run('explain select * from "a.parquet" where n = 650000')


def test_a_file_that_is_written_again_is_read_again(s: weir.Session) -> None:
    for value in range(5):
        pq.write_table(pa.table({"a": [value]}), "a.parquet")
        assert s.run('exec sum(a) from "a.parquet"') == value


def test_a_late_cell_widens_its_column(s: weir.Session) -> None:
    cells = ["1"] * 400_000
    cells[399_000] = "0.5"
    Path("a.csv").write_text("k,v\n" + "".join(f"a,{cell}\n" for cell in cells))
    Path("b.csv.gz").write_bytes(gzip.compress(b"k,v\nb,2\n\nk,v\nb,3\n"))
    assert s.run('select count(*), sum(v) from "." group by k').fetchall() == [("a", 400_000, 399_999.5), ("b", 2, 5.0)]


def test_many_columns_come_as_loadtext_gives_them(s: weir.Session) -> None:
    for file in range(5):
        pyarrow.csv.write_csv(pa.table({f"c{n}": [file * n, n] for n in range(30)}), f"{file}.csv")
    assert s.run('select * from "*.csv"').fetchall() == s.run('loadText("*.csv")').fetchall()


def test_the_rules_of_a_server_hold(server: Server, tmp_path_factory: pytest.TempPathFactory) -> None:
    outside, inside = tmp_path_factory.mktemp("outside"), server.directory / "data"
    inside.mkdir()
    (outside / "a.csv").write_text("v\n41\n")
    (inside / "a.csv").write_text("v\n1\n")
    (inside / "b.csv").symlink_to(outside / "a.csv")
    server.start("--allow-files", inside)
    assert server.rows(f'exec sum(v) from "{inside}"') == [[1]]
    for name in (outside, outside / "a.csv", outside / "*.csv", inside / "b.csv"):
        assert "only below a directory of --allow-files" in server.sql(f'exec sum(v) from "{name}"')["desc"]


@pytest.mark.parametrize(
    ("script", "lines"),
    [
        ('select count(*) as n from "s_*.csv" group by filename', ["filename,n", "s_1.csv,2", "s_2.csv,1"]),
        ('select *, filename from "s_*.csv" where v > 1', ["v,filename", "2,s_1.csv", "3,s_2.csv"]),
        ('p = "s_*.csv"; select * from p where filename like "%2.csv"', ["v", "3"]),
        ('select * from (select filename, v from "s_*.csv") where v = 3', ["filename,v", "s_2.csv,3"]),
        ('select * from (select v, filename from "s_2.csv")', ["v,filename", "3,s_2.csv"]),
        ('select * from (select filename as src from "s_2.csv")', ["src", "s_2.csv"]),
        ('select -v as FileName from "s_1.csv" order by filename', ["FileName", "-2", "-1"]),
        ('e = select v, filename from "s_*.csv" where filename = "x"; cols(select * from e)', ["2"]),
        ('filename = "mine"; select v, filename from "s_2.csv"', ["v,filename", "3,mine"]),
        ('select filename from "own.csv"', ["filename", "theirs"]),
    ],
)
def test_filename_gives_the_file_of_a_row(tmp_path, script, lines):
    for name, text in {"s_1": "v\n1\n2\n", "s_2": "v\n3\n", "own": "filename,v\ntheirs,1\n"}.items():
        (tmp_path / f"{name}.csv").write_text(text)
    command = [BINARY, "--home", "home", "--mode", "csv", "-c", script]
    run = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, timeout=60)
    assert (run.stdout.splitlines(), run.stderr) == (lines, "")
