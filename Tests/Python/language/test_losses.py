"""A write either keeps a value, rejects it, or warns: for every pair of types, and every way into a container."""

import re
from fractions import Fraction
from pathlib import Path

import pytest

from test_notices import weir

NUMBER_TYPES = "BOOL CHAR SHORT INT LONG FLOAT DOUBLE DECIMAL32(1) DECIMAL64(2) DECIMAL128(4)".split()
TIME_TYPES = "MONTH DATE DATEHOUR DATETIME TIMESTAMP NANOTIMESTAMP MINUTE SECOND TIME NANOTIME".split()
TYPES = NUMBER_TYPES + TIME_TYPES
# Each literal with its exact value. The fractions are exact in binary.
NUMBERS = {
    "true": "1", "7c": "7", "300h": "300", "1": "1", "16777217": "16777217", "5l": "5", "3000000001l": "3000000001",
    "2.5f": "2.5", "1.0": "1", "0.125": "0.125", "-4294967296.0": "-4294967296", "decimal32(1, 2)": "1",
    "decimal64(0.25, 2)": "0.25", "decimal128(70000.0625, 6)": "70000.0625",
}  # fmt: skip
TIMES = [
    "2024.03M", "2024.03.15", "2500.01.01", "2024.03.01T00:00:00", "2024.03.15T09:00:00.000", "2024.03.15T09:30:01.500",
    "2024.03.15T09:30:01.000000007", "09:30m", "09:30:01", "09:30:00.000", "09:30:01.000000007",
    '"2024.03.15T09:30:01.500"', 'datehour("2024.03.15T09")',
]  # fmt: skip
# `v` is a vector and `t` a table with eight nulls of the type `T`. `x` is the value, and `xs` has it eight times.
WAYS = {
    "element": ("v[0] = x", "v[0]"),
    "slice": ("v[0:8] = xs", "v[7]"),
    "append": ("v.append!(x)", "v[8]"),
    "matrix": ("m = v$2:4; m[0, 0] = x", "m[0, 0]"),
    "dictionary": ("d = dict(0..7, v); d[0] = x", "d[0]"),
    "column": ("t[`c] = xs", "t.c[0]"),
    "cell": ("t[0, `c] = x", "t.c[0]"),
    "insert": ("insert into t values (8, x)", "t.c[8]"),
    "rows": ("t.append!(table(0..7 as k, xs as c))", "t.c[8]"),
    "update": ("update t set c = x", "t.c[0]"),
    "upsert": ("t = keyedTable(`k, t); t.upsert!(table(0..7 as k, xs as c))", "t.c[0]"),
    "partitions": (
        'p = database("", HASH, [INT, 2]).createPartitionedTable(t, `p, `k); p.append!(table(0..7 as k, xs as c))',
        "(exec c from p)[0]",
    ),
}
SHOW = """def show(y, asNumber) {
  if (isNull(y)) return "null"
  if (type(y) in [FLOAT, DOUBLE]) return string(decimal128(double(y), 6))
  return string(asNumber and not (typestr(y) like "DEC%") ? long(y) : y)
}
"""


def fields(time: str) -> tuple[int, ...]:
    """The fields of a time down to the nanosecond. A time of day has fewer of them than a date."""
    parts = re.findall(r"\d+", time)
    parts += (["", "1", "1", "0", "0", "0", "0"] if len(parts[0]) == 4 else ["0"] * 4)[len(parts) :]
    return (*map(int, parts[:-1]), int(parts[-1].ljust(9, "0")))


@pytest.mark.optimised(except_every=8)
@pytest.mark.parametrize("way", WAYS)
def test_a_write_warns_exactly_when_the_value_changes(tmp_path: Path, way: str) -> None:
    write, read = WAYS[way]
    cases = [(value, target) for value in [*NUMBERS, *TIMES] for target in TYPES]
    lines = []
    for value, target in cases:
        as_number = str(value in NUMBERS or target in NUMBER_TYPES).lower()
        lines.append(
            f"x = {value}; xs = take(x, 8); v = array({target}, 8, 8, NULL); t = table(0..7 as k, v as c); "
            f"try {{ {write}; print(show({read}, {as_number}) + ' ' + show(x, {as_number})) }} catch (e) print(`no)\n"
        )
    (tmp_path / "a.dos").write_text("".join(lines))
    run = weir(tmp_path, SHOW + 'run("a.dos")')
    assert run.returncode == 0, run.stderr[-1000:]
    warned = {int(line) for line in re.findall(r"a\.dos:(\d+):\d+: warning: .*\[lost-", run.stderr)}
    outcomes, wrong = [], []
    for line, ((value, target), answer) in enumerate(zip(cases, run.stdout.splitlines(), strict=True), 1):
        if answer == "no":
            continue
        stored, given = answer.split()
        assert stored != "null", (value, target)
        if value in NUMBERS or target in NUMBER_TYPES:
            is_lost = Fraction(stored) != Fraction(NUMBERS.get(value, given))
        else:
            is_lost = fields(stored) != fields(value)
        outcomes.append(is_lost)
        if is_lost != (line in warned):
            wrong.append((value, target, stored))
    assert wrong == []
    assert outcomes.count(True) > 30 and outcomes.count(False) > 50


TABLE = "t = table(1 2 3 as k, 10 25 35 as n); u = table(1 2 9 as k, 1 2 3 as n); "
RANGES = 'p = database("{}", RANGE, 0 2 5).createPartitionedTable(t, `p, `k).append!(t); '
STORED = RANGES.format("dfs://r")
SERIES = "create database d; use d; create table m (ts timestamp, n int); insert into m values (1700000000000, 25); "
ROUNDED = "2 values are rounded for the INT column `n` (first: 2.5)"
FRACTIONS = "2 values have fractions for the INT column `n` (first: 2.5)"
OUTSIDE = "1 row lies outside of the partitioning on `k` (9)"
# The preparation, the statement, the table that it changes, and the message.
WRITES = [
    ("", "insert into t values (4, 2.5), (5, 1), (6, 3.5)", "t", ROUNDED),
    ('p = mvccTable(1:0, `k`n, [INT, INT], "mv", `p); ', "insert into p select k, n * 0.1 from t", "p", ROUNDED),
    (SERIES, "insert into m values (now, 1) (now + 1s, 2.5);", "m", "1 value is rounded for the INT column `n` (2.5)"),
]
REFUSED = [
    ("", "update t set n = n * 0.1", "t", FRACTIONS),
    ("", "t[`n] = t.n * 0.1", "t", FRACTIONS),
    ("", "tableInsert(t, 5, 3000000000l)", "t", "1 value does not fit the INT column `n` (3000000000)"),
    ("t[`s] = `1`2`3; ", "update t set s = double(s) + 1", "t", "3 values are no strings"),
    ('p = mvccTable(1:0, `k`n, [INT, SHORT], "mv", `p); ', "insert into p values (1, 70000)", "p", "does not fit"),
    (RANGES.format(""), "p.append!(u)", "p", OUTSIDE),
    (STORED, "p.append!(u)", "p", OUTSIDE),
    (STORED, "upsert!(p, u, keyColNames=`k)", "p", OUTSIDE),
    (STORED + 'saveText(u, "u.csv"); ', 'loadTextEx(database("dfs://r"), `p, `k, "u.csv")', "p", OUTSIDE),
    (STORED, "update p set n = n * 0.1", "p", FRACTIONS),
    (SERIES, "update m set n = n * 0.1;", "m", "1 value has a fraction for the INT column `n` (2.5)"),
    (SERIES, "update m set n = 2.5;", "m", "1 value has a fraction for the INT column `n` (2.5)"),
    (SERIES + "create table w (ts timestamp, a int, b int); insert into w values (now, 1, 2); ",
     "insert into w select ts + 1s as ts, b, a from w;", "w", "the column `b` goes into `a`"),
]  # fmt: skip


@pytest.mark.parametrize(("setup", "statement", "table", "text"), WRITES)
def test_a_statement_gives_one_warning(tmp_path: Path, setup: str, statement: str, table: str, text: str) -> None:
    run = weir(tmp_path, f"{TABLE}{setup}\n{statement}\nselect * from {table}")
    assert re.fullmatch(rf"weir: -c:2:1: warning: {re.escape(text)}.*\n", run.stderr)


@pytest.mark.parametrize(("setup", "statement", "table", "text"), WRITES + REFUSED)
def test_an_error_comes_before_the_change(tmp_path: Path, setup: str, statement: str, table: str, text: str) -> None:
    script = f"""{TABLE}{setup}
    before = select * from {table};
    try {{ {statement} }} catch (e) print(e[1])
    after = select * from {table};
    eqObj(before.values(), after.values())"""
    run = weir(tmp_path, script, *["--warnings-as-errors"] * ((setup, statement, table, text) in WRITES))
    assert text in run.stdout and run.stdout.endswith("\ntrue\n"), run.stderr


@pytest.mark.parametrize("directory", ["", "dfs://r"])
def test_the_setting_discards_rows_with_a_warning(tmp_path: Path, directory: str) -> None:
    (tmp_path / "a.cfg").write_text("allowMissingPartitions=true\n")
    run = weir(tmp_path, TABLE + RANGES.format(directory) + "tableInsert(p, u)", "--config", "a.cfg")
    assert run.stdout == "2\n" and "1 row is discarded by the partitioning on `k` (9)" in run.stderr


@pytest.mark.parametrize("options", [[], ["--plain"]])
@pytest.mark.parametrize("kind", ["string", "symbol"])
def test_a_cast_in_blocks_counts_each_row_once(tmp_path: Path, kind: str, options: list[str]) -> None:
    script = f"""s = take(["1", "2.5"], 40000); s[3 30000 39999] = ["3 kg", "1 m", "1 m"]; t = table({kind}(s) as s)
    x = select double(s) as v from t where s in ["1", "2.5"]
    x = select double(s) + 1 as v from t"""
    expected = r'weir: -c:3:16: warning: 3 strings are read only in part for DOUBLE \(first: "3 kg"\).*\n'
    assert re.fullmatch(expected, weir(tmp_path, script, *options).stderr)


@pytest.mark.parametrize("target", [*(name for name in TYPES if name != "CHAR"), "UUID", "IPADDR", "INT128"])
def test_a_cast_reports_strings_that_it_cannot_read(tmp_path: Path, target: str) -> None:
    run = weir(tmp_path, f'cast(["", "what", "NaN", "", "ever"], {target})')
    assert f'2 values do not fit {target} (first: "what")' in run.stderr


def test_a_warning_quotes_no_value_that_its_user_may_not_read(tmp_path: Path) -> None:
    script = f"""login(`admin, "123456"); {TABLE}{STORED}
    def tenth() {{ v = [0]; v[0] = (exec max(n) from loadTable("dfs://r", `p)) * 0.1; return 1 }}
    addFunctionView(tenth); createUser(`clerk, "secret12"); grant(`clerk, VIEW_EXEC, `tenth)
    grant(`clerk, TABLE_WRITE, "dfs://r/p"); undef(`tenth, DEF); login(`clerk, "secret12")
    go
    tenth(); try {{ update p set n = n * 0.1 }} catch (e) print(e[1]); t.append!(table([4] as k, [0.75] as n)).size()"""
    run = weir(tmp_path, script)
    assert run.stderr.count("[lost-fraction]") == 2 and re.findall(r"\d\.\d+", run.stderr) == ["0.75"], run.stderr
    assert "have fractions" in run.stdout and not re.findall(r"\d\.\d+", run.stdout), run.stdout


def test_a_change_of_type_quotes_no_stored_value(tmp_path: Path) -> None:
    script = f"""login(`admin, "123456"); t = table([1] as k, [3000000123l] as n); {STORED}
    createUser(`clerk, "secret12")
    for (right in [DBOBJ_CREATE, DBOBJ_DELETE]) grant(`clerk, right, "dfs://r")
    login(`clerk, "secret12"); replaceColumn!(p, `n, array(INT))"""
    run = weir(tmp_path, script)
    assert "1 value does not fit the INT column `n`;" in run.stderr, run.stderr


TEXTS = "create database d; use d; create table m (ts timestamp, s varchar(9));\n"


def test_a_series_cast_counts_the_strings_that_are_no_numbers(tmp_path: Path) -> None:
    script = f"""{TEXTS}insert into m values (now, '4') (now + 1s, '3 kg') (now + 2s, null) (now + 3s, 'x');
    select case when s = '4' then cast(s as int) end, if(s = '4', cast(s as double), 0) from m;
    select cast(s as int) from m where s = '4';
    select sum(cast(s as double)) from m;"""
    expected = r'weir: -c:5:16: warning: 2 strings are read only in part for DOUBLE \(first: "3 kg"\).*\n'
    assert re.fullmatch(expected, weir(tmp_path, script).stderr)
    assert weir(tmp_path, "select cast(s as int) from d.m;", "--warnings-as-errors").returncode == 1


def test_a_stream_keeps_its_results_when_warnings_are_errors(tmp_path: Path) -> None:
    stream = "create stream w trigger at_once into o as select _wstart, sum(f(s)) as v from m interval(1s);"
    assert weir(tmp_path, f"{TEXTS}def f(x) {{ return int(x) }}\n{stream}").returncode == 0
    run = weir(tmp_path, "insert into d.m values (now, '5 kg'); select v from d.o;", "--warnings-as-errors")
    assert run.stdout.split() == ["v", "-", "5"], run.stderr


# The type of a column, a value that it keeps, and one that it does not.
SERIES_VALUES = [
    ("decimal(10, 2)", "1.25", "1.255"),
    ("decimal(10, 2)", "'1.2500'", "'1.251'"),
    ("decimal(10, 2)", "'1250e-3'", "'1251e-3'"),
    ("decimal(30, 2)", "'12345678901234567.25'", "'12345678901234567.251'"),
    ("int", "'2.5e1'", "'2.5'"),
    ("timestamp", "'2024-03-15 09:30:01.500000'", "'2024-03-15 09:30:01.5001'"),
    ("timestamp", "'2024-03-15T09:30:01.5+08:00'", "'2024-03-15T09:30:01.5001+08:00'"),
    ("timestamp", "1000.0", "1000.5"),
]
SERIES_CASTS = [
    ("decimal(4, 2)", "cast(99.994 as decimal(4, 2))", "cast(99.996 as decimal(4, 2))"),
    ("decimal(4, 2)", "cast('1.255' as decimal(4, 2))", "cast('3 kg' as decimal(4, 2))"),
    ("timestamp", "cast('2024-03-15' as timestamp)", "cast('soon' as timestamp)"),
]


@pytest.mark.parametrize("options", [[], ["--warnings-as-errors"]])
@pytest.mark.parametrize(
    "write",
    [
        "insert into {table} values (now, {value});",
        "insert into {table} select ts, {value} from m;",
        "seriesTable('d.{table}').append!(table([now()] as ts, [{value}] as v))",
    ],
)
def test_a_series_insert_reports_decimals_and_times(tmp_path: Path, write: str, options: list[str]) -> None:
    cases = SERIES_VALUES + SERIES_CASTS * write.startswith("insert")
    cases += [("timestamp", "2024.03.15T09:30:01.500000000", "2024.03.15T09:30:01.500000007")]
    script = SERIES
    for number, (kind, value) in enumerate((kind, value) for kind, *values in cases for value in values):
        statement = write.format(table=f"t{number}", value=value)
        script += f"\ncreate table t{number} (ts timestamp, v {kind}); try {{ {statement} }} catch (e) {{}}; "
        script += f"x = select * from t{number}; print(size(x))"
    run = weir(tmp_path, script, *options)
    assert run.stdout.split() == ["1", "0" if options else "1"] * len(cases), run.stderr
    warned = [int(line) for line in re.findall(r"-c:(\d+):\d+: warning", run.stderr)]
    assert warned == ([] if options else list(range(3, 2 * len(cases) + 2, 2)))


def test_finer_times_of_subqueries_and_variables_report_their_cut(tmp_path: Path) -> None:
    script = f"""{SERIES} create table t (ts timestamp, v timestamp); insert into t select ts, ts from m;
    create database ns precision 'ns'; create table ns.t (ts timestamp, n int);
    insert into ns.t values ('2024-03-15 09:30:01.5', 1) ('2024-03-15 09:30:01.500000007', 2);
    update t set v = (select first(ts) from ns.t);
    update t set v = (select last(ts) from ns.t);
    update t set v = case when v is not null then (select last(ts) from ns.t) end;
    fine = 2024.03.15T09:30:01.500000007; whole = 2024.03.15T09:30:01.500000000; insert into t values (now, whole);
    insert into t values (now, fine);
    insert into t select ts, fine from m;
    insert into t select ts, whole from m where ts < fine;"""
    run = weir(tmp_path, script)
    assert run.returncode == 0 and re.findall(r"-c:(\d+):\d+: warning", run.stderr) == list("5689"), run.stderr


def test_only_a_stored_time_literal_counts_as_cut(tmp_path: Path) -> None:
    fine = "2024.03.15T09:30:01.500000007"
    script = f"""{SERIES} create table t (ts timestamp, v timestamp);
    insert into t select * from (select ts, {fine} as v from m);
    insert into t select ts, case when n > 0 then {fine} else ts end from m;
    update t set v = case when ts > 0 then {fine} else ts end where ts > 0;
    insert into t select ts, ts from m where ts < {fine} and ts not in ({fine});
    insert into t select ts, {fine} from m where n < 0;
    create database ns precision 'ns'; create table ns.t (ts timestamp, v timestamp);
    insert into ns.t select ts, '{fine}' from m;
    insert into ns.t select ts, {fine} from ns.t;"""
    run = weir(tmp_path, script)
    assert run.returncode == 0 and re.findall(r"-c:(\d+):\d+: warning", run.stderr) == ["2", "3", "4"], run.stderr


# `fine` has more digits than the database keeps. The table `hiding` has a column of that name.
CUT_TIMES = [
    "insert into t values (now, fine + 1s)",
    "insert into t values (now, times[0])",
    "insert into t values (now, same(fine))",
    "insert into t values (now, (select fine from m))",
    "insert into t select ts, fine + 1s from m",
    "insert into t select ts, same(fine) from m",
    "insert into t select ts, times[0] + 1s from m",
    "insert into t select ts, iif(n > 0, fine, nanotimestamp(ts)) from m",
    "insert into t select ts, coalesce(fine, ts) from m",
    "insert into t select last(ts), last(fine) from m",
    "insert into t select ts, s.f from (select ts, fine as f from m) s",
    "insert into t select ts, f from (select ts, ts as f from m union all select ts, fine from m)",
    "insert into t select ts, fine from hiding union all select ts, fine from m",
    "insert into t select _wstart, last(ts) from m where ts between 1700000000000 and 1700000001000 "
    "interval(1s) fill(value, fine)",
    "update t set v = times[0]",
    "update t set v = greatest(v, fine)",
    "def put(x) { insert into d.t values (now, x) }; put(fine)",
    "def copyRows(x) { insert into d.t select ts, x from d.m }; copyRows(fine)",
    "def change(x) { update d.t set v = x }; change(fine)",
]
WHOLE_TIMES = [
    "insert into t values (now, case when now > fine then now end)",
    "insert into t values (now, (select last(ts) from m where ts < fine))",
    "insert into t values (now, timestamp(fine))",
    "insert into t values (now, times[1])",
    "insert into t select ts, fine from hiding",
    "insert into t select ts, case ts when fine then null else ts end from m",
    "insert into t select ts, nullif(ts, fine) from m",
    "insert into t select ts, if(ts < fine, ts, null) from m",
    "insert into t select ts, timetruncate(fine, 1s) from m",
    "insert into t select ts, ts from (select ts, fine as f from m) where ts < f",
    "insert into t select ts, ts from m except select ts, fine from m",
    "insert into t select ts, ts from m order by timediff(ts, fine)",
    "update hiding set fine = fine + 1s",
    "update t set v = (select last(ts) from m where ts < fine)",
    "def other(fine) { insert into d.t select ts, fine from d.m }; other(times[1])",
]


def test_a_cut_time_is_reported_only_if_it_is_stored(tmp_path: Path) -> None:
    script = SERIES + "create table t (ts timestamp, v timestamp); create table hiding (ts timestamp, fine timestamp); "
    script += "insert into hiding select ts, ts from m; def same(x) { return x }; "
    script += "fine = 2024.03.15T09:30:01.500000007; times = [fine, fine - 7]"
    lines = [script, *CUT_TIMES, *WHOLE_TIMES]
    run = weir(tmp_path, ";\n".join(lines))
    assert run.returncode == 0, run.stderr
    warned = re.findall(r"-c:(\d+):\d+: warning.*lost-time", run.stderr)
    assert [lines[int(line) - 1] for line in warned] == CUT_TIMES
