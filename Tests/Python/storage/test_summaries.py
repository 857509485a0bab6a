"""Stored summaries stand for the rows of time-series tables, and give the answers of the plain mode."""

import struct
import subprocess
import tarfile
from pathlib import Path

import pytest

from conftest import BINARY
from damaged_home import contents, flip, succeed, weir

SAMPLES = Path(__file__).parents[2] / "StoredFormats"
METERS = """create database d; use d; create stable m (ts timestamp, v int, x double, s int) tags (g int)
    create table a using m tags (1) b using m tags (2); r = 0..8191
    for (name in ["a", "b"]) seriesTable(name).append!(table(timestamp(r) as ts, r as v, sin(r) as x, r / 4096 as s))
    flush database d"""


@pytest.fixture(autouse=True)
def in_empty_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def run(script: str, *options: str) -> str:
    return succeed("--home", "home", *options, "-c", script).strip()


def segment() -> Path:
    (path,) = Path("home/series").glob("*.segment")
    return path


def test_summarized_and_excluded_rows_are_not_read() -> None:
    run(METERS)
    queries = [
        "select count(x), sum(x), avg(x), min(x), max(x), spread(x), min(ts) from d.m",
        "select g, tbname, max(x) from d.m partition by tbname",
        "select s, sum(x) from d.m group by s",
        "select _wstart, avg(x) from d.m partition by g interval(2048a)",
        "select sum(x) from d.m where ts > 100 and ts < 8000 and v >= 50",
        "select first(x), last(x), sum(x) from d.m",
        "select x from d.m where v < 3 or v in (8000, 8001) or not (x < 2)",
        "select last(x) from d.m where v < 900",
    ]
    expected = run(";\n".join(f"print({query})" for query in queries), "--plain")
    # Nearly all bytes belong to `x`, so this one lies in the fourth of the eight blocks of `a`.
    flip(segment(), 3500 * 8)
    assert run(";\n".join(f"print({query})" for query in queries)) == expected
    for options, query in [(["--plain"], queries[0]), ([], "select sum(x) from d.m where v % 2 = 0")]:
        assert "checksum" in weir("--home", "home", *options, "-c", query).stderr


def test_a_count_of_whole_tables_reads_no_timestamps() -> None:
    run(METERS)
    flip(segment(), 5)
    assert run("exec count(*) from d.m") == "16384"
    assert "checksum" in weir("--home", "home", "-c", "select ts from d.m").stderr


def test_answers_do_not_depend_on_threads(monkeypatch: pytest.MonkeyPatch) -> None:
    run("""create database d duration 1d; create table d.t (ts timestamp, x double); r = 0..8999
        seriesTable("d.t").append!(table(timestamp(r * 60000) as ts, sin(r) * pow(10, r % 40) as x))
        flush database d""")
    answers = set()
    Path("weir.cfg").write_text("executionMode=eager\n")
    for count in ("1", "4"):
        monkeypatch.setenv("WEIR_THREADS", count)
        answers.add(run("select sum(x), avg(x) from d.t where ts > 5", "--config", "weir.cfg", "--json"))
    assert len(answers) == 1


BIG = "9" * 38
# A type, the values of its first block and of its later ones, and constants for conditions.
COLUMNS = [
    ("bool", ["true", "null"], ["false"], ["true", "0.5"]),
    ("tinyint", ["-128", "127"], ["null"], ["-128", "'127'"]),
    ("int unsigned", ["4294967295", "0"], ["7"], ["7", "-1"]),
    ("bigint", ["9223372036854775807", "9223372036854775806"], ["-9223372036854775807"], ["9223372036854775806"]),
    ("bigint", ["9223372036854775807"], ["1", "null"], ["-9223372036854775808", "1e19"]),
    ("bigint unsigned", ["9223372036854775807", "3"], ["1"], ["3", "18446744073709551615"]),
    ("bigint unsigned", ["18446744073709551615", "18446744073709551614"], ["1"], ["18446744073709551614"]),
    ("float", ["10.3"], ["3.4e38", "-0.25", "null"], ["10.3", "1e300"]),
    ("double", ["1e16", "1", "-1e16"], ["0.125"], ["0.125", "null"]),
    ("double", ["1.7e308"], ["-0.0", "0.0"], ["0"]),
    ("decimal(10, 2)", ["-99999999.99", "0.01"], ["-0.07", "null"], ["-0.07", "0"]),
    ("decimal(38, 4)", ["-123456789012345678901234.5678", "0.0001"], ["5"], ["5", "0.0001"]),
    ("decimal(38, 0)", [BIG, "-" + BIG], ["1"], ["1"]),
    ("decimal(38, 0)", [BIG], ["1"], ["1"]),
    ("timestamp", ["1700000000000", "null"], ["5"], ["5", "'2020-01-01'"]),
    ("varchar(4)", ["''", "null"], ["'a'"], ["'a'"]),
]


def compare_with_plain_mode(constants: list[str]) -> None:
    queries = [f"select {name}(v) from d.t" for name in ["count", "sum", "avg", "min", "max", "spread"]]
    queries += ["select max(v), ts from d.t", "select v, count(*) from d.t group by v"]
    conditions = ["v is null", "v is not null"]
    for constant in constants:
        conditions += [f"v {operator} {constant}" for operator in ["<", "<=", "=", "!=", ">"]]
        conditions += [f"not ({constant} > v)", f"v not in ({constant}, null)"]
    queries += [f"select count(*), min(ts) from d.t where {condition}" for condition in conditions]
    Path("cells.dos").write_text("".join(f"//%% cell q\n{query};\n" for query in queries))
    answers = []
    for mode in ("plain", "eager"):
        Path("weir.cfg").write_text(f"executionMode={mode}\n")
        with Path("cells.dos").open() as cells:
            done = subprocess.run(
                [BINARY, "--home", "home", "--config", "weir.cfg", "--json", "-"],
                stdin=cells,
                capture_output=True,
                text=True,
                check=False,
            )
        answers.append(done.stdout.split('{"cell":"q"}')[1:])
    for query, plain, eager in zip(queries, *answers, strict=True):
        assert eager == plain, query
        assert '"error"' not in plain or query.startswith(("select sum", "select avg", "select spread")), query


@pytest.mark.optimised(except_every=4)
@pytest.mark.parametrize(("kind", "first", "later", "constants"), COLUMNS)
def test_each_type_has_the_answers_of_the_plain_mode(kind, first, later, constants) -> None:
    values = [first[row % len(first)] for row in range(1024)] + [later[row % len(later)] for row in range(70)]
    rows = " ".join(f"({row}, {value})" for row, value in enumerate(values))
    run(
        f"create database d; create table d.t (ts timestamp, v {kind}); insert into d.t values {rows}; flush database d"
    )
    assert segment().read_bytes().endswith(b"weirseg3")
    compare_with_plain_mode(constants)


def test_infinities_and_nan_have_the_answers_of_the_plain_mode() -> None:
    run("""create database d; create table d.t (ts timestamp, v double); r = 0..3071
        v = iif(r < 1024, double("inf"), iif(r < 2048, double("nan"), iif(r == 3000, double("-inf"), 1.5)))
        seriesTable("d.t").append!(table(timestamp(r) as ts, v)); flush database d""")
    compare_with_plain_mode(["1.5", "1e308"])


def test_a_compaction_erases_a_deleted_extreme() -> None:
    # Values with many digits are stored as they are, and compression keeps bytes that occur nowhere else.
    secret = 98765.43219876543
    run(f"""create database d; create table d.t (ts timestamp, x double); r = 0..2047
        seriesTable("d.t").append!(table(timestamp(r) as ts, iif(r == 77, {secret}, sin(r + 1)) as x))
        flush database d""")
    data = segment().read_bytes()
    (footer_length,) = struct.unpack_from("<I", data, len(data) - 16)
    # Once in the bounds of its block, and once in its summary.
    assert data[-16 - footer_length :].count(struct.pack("<d", secret)) == 2
    assert run("delete from d.t where ts = 77; exec max(x) <= 1 from d.t") == "true"
    run("compact database d")
    assert not any(struct.pack("<d", secret) in data for data in contents(Path("home")).values())


def test_an_older_segment_stays_as_it_is_beside_a_new_one() -> None:
    with tarfile.open(SAMPLES / "segment-dictionaries/home.tar.gz") as archive:
        archive.extractall("home", filter="data")
    old = segment()
    data = old.read_bytes()
    assert run("exec count(state) from d.t where state is not null") == "5000"
    run("""r = 10000..12999; s = take("x", 3000)
        seriesTable("d.t").append!(table(timestamp(r) as ts, s as state, s as serial, s as code)); flush database d""")
    assert run("exec count(state) from d.t where state is not null") == "8000"
    assert old.read_bytes() == data and data.endswith(b"weirseg2")


def test_a_compaction_gives_summaries_to_an_older_segment_once() -> None:
    with tarfile.open(SAMPLES / "segment-dictionaries/home.tar.gz") as archive:
        archive.extractall("home", filter="data")
    query = "select count(state), count(serial), count(code), max(ts) from d.t"
    before = run(query)
    assert segment().read_bytes().endswith(b"weirseg2")
    run("compact database d")
    new = segment()
    assert new.read_bytes().endswith(b"weirseg3") and run(query) == before
    run("compact database d")
    assert segment() == new
