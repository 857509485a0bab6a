"""A parameter works wherever its literal does."""

from datetime import datetime, timedelta, timezone

import pytest

import weir

SECOND, MINUTE, HOUR = timedelta(seconds=1), timedelta(minutes=1), timedelta(hours=1)
LITERALS = {SECOND: "1s", MINUTE: "1m", HOUR: "60m", HOUR + timedelta(microseconds=1): "3600000001u"}
TABLES = """create database d; use d; create stable s (ts timestamp, v int, w varchar(8), b varbinary(8)) tags (g int);
    insert into t using s tags (1) values (1000, 1, 'a', '\\x00FF') (2000, 1, '', 'ab') (11000, 5, null, null)
    (91000, 3, 'ba', null) u using s tags (2) values (1500, 7, 'c', null);
    o = table(2024.01.01T00:00:00.000 + 0 1000 61000 as ts, 1 2 3 as v)"""


@pytest.fixture
def session():
    with weir.connect(timezone="UTC") as session:
        session.run(TABLES)
        yield session


def written(query, values):
    def literal(value):
        if isinstance(value, bytes):
            return f"'\\x{value.hex()}'"
        return LITERALS[value] if isinstance(value, timedelta) else "null" if value is None else repr(value)

    return query.replace("?", "{}").format(*map(literal, values))


@pytest.mark.optimised(except_every=2)
@pytest.mark.parametrize(
    ("query", "values"),
    [
        ("select v from t where ts < now - ?", [HOUR]),
        ("select ts + ? from t", [HOUR + timedelta(microseconds=1)]),
        ("select v from t where ts > '1970-01-01' + ?", [MINUTE]),
        ("select v from t where timediff(ts, 0) > ?", [MINUTE]),
        ("select _wstart, sum(v) from t interval(?, ?) sliding(?)", [HOUR, SECOND, MINUTE]),
        ("select sum(v) from t interval(?)", ["1m"]),
        ("select sum(v) from t interval(30s) fill(value, ?)", [0]),
        ("select sum(v) from t interval(30s) fill(prev) surround(?, ?)", [SECOND, 9]),
        ("select sum(v) from t session(ts, ?)", [SECOND]),
        ("select sum(v) from t count_window(?, ?)", [2, 1]),
        ("select count(*) from t state_window(v) true_for(?)", [SECOND]),
        ("select count(*) from t state_window(v) true_for(count ?)", [2]),
        ("select _wend from t state_window(v) extend(?) zeroth_state(?)", [1, 5]),
        ("select interp(v, ?) from t range(?, ?) every(?) fill(prev)", [1, 1000, 3000, SECOND]),
        ("select interp(v) from t range(?, ?) fill(prev, ?)", [50000, SECOND, 0]),
        ("select a.v, b.v from t a left window join u b window_offset(-?, ?) jlimit ?", [SECOND, SECOND, 1]),
        ("select count(*) from s partition by g slimit ? soffset ?", [1, 1]),
        ("select timetruncate(ts, ?), count(*) from t group by timetruncate(ts, ?)", [MINUTE, MINUTE]),
        ("select sum(timediff(ts, 0, ?)), elapsed(ts, ?) from t", [SECOND, SECOND]),
        ("select derivative(v, ?, 0) from t", [SECOND]),
        ("select stateduration(v, 'GT', 0, ?) from t", [SECOND]),
        ("select group_concat(w, w, ?) from t", ["-"]),
        ("select sum(v) over (order by ts range ? preceding) from t", [MINUTE]),
        ("select sum(v) over (order by ts rows ? preceding) from t", [1]),
        ("select * from (select sum(v) from t interval(?)) union all select sum(v) from u interval(?)", [MINUTE, HOUR]),
        ("select v from t where v in (select sum(v) from t interval(?))", [MINUTE]),
        ("select v from t where b = ?", [b"\x00\xff"]),
        ("select v from t where w <> ?", [""]),
        ("select replace(w, 'a', ?) from t", [""]),
        ("select ? from t union all select w from t", [None]),
        ("select ? union all select w from t", [None]),
        ("select ? union all select ?", ["", "ab"]),
        ("select ? union all select ? union all select v from t", [None, 7]),
        ("select top ? v from t", [2]),
        ("show tables like ?", ["t"]),
        ("select top ? v from o", [2]),
        ("select top ?:? v from o", [1, 3]),
        ("select bar(ts, ?), sum(v) from o group by bar(ts, ?)", [MINUTE, MINUTE]),
        ("r = select v > ? as high, sum(v) from o group by v > ?; r", [1, 1]),
    ],
)
def test_a_query_gives_the_rows_of_its_literals(session, query, values):
    rows = session.run(written(query, values)).fetchall()
    assert rows and session.sql(query, values).fetchall() == rows


def test_a_union_of_parameters_keeps_the_digits_of_times(session):
    times = [datetime(2024, 1, 1, microsecond=count) for count in (100, 200)]
    session.run("create database f precision 'us'; create table f.t (ts timestamp, w varchar(4))")
    session.sql("insert into f.t select ?, ? union all select ?, ?", [times[0], None, times[1], ""])
    assert session.run("select * from f.t").fetchall() == [(times[0], None), (times[1], "")]


def test_an_inserted_query_of_parameters_keeps_them():
    time = datetime(2024, 1, 1, microsecond=100, tzinfo=timezone.utc)
    with weir.connect(timezone="Asia/Shanghai") as session:
        session.run("create database f precision 'us'; create table f.t (ts timestamp, w varchar(4))")
        session.sql("insert into f.t select ?, ?", [time, ""])
        session.sql("insert into f.t select $ts, $w", {"ts": [1, 2], "w": ["a", "b"]})
        rows = session.run("select cast(ts as bigint), w from f.t").fetchall()
        assert rows == [(1, "a"), (2, "b"), (1704067200000100, "")]


def test_lists_in_a_union_are_columns(session):
    assert session.sql("select ? as a union all select ?", [[1, 2], [3]]).fetchall() == [(1,), (2,), (3,)]


def test_different_values_are_different_keys(session):
    with pytest.raises(weir.Error, match="one value per group"):
        session.sql("select bar(ts, ?), sum(v) from o group by bar(ts, ?)", [SECOND, MINUTE])


def test_changes_take_lengths_of_time(session):
    session.sql("insert into t (ts, v) values ('1970-01-01' + ?, 8)", [HOUR])
    session.sql("update t set v = 9 where ts = '1970-01-01' + ?", [HOUR])
    session.sql("delete from t where ts < '1970-01-01' + ?", [MINUTE])
    assert session.run("select v from t").fetchall() == [(3,), (9,)]


def test_streams_and_views_keep_their_parameters(tmp_path):
    start = datetime(2024, 10, 27, 1, 30, tzinfo=timezone.utc)
    rows = "ts >= $start and w <> $none"
    values = {"length": MINUTE, "start": start, "none": ""}
    with weir.connect(tmp_path, timezone="Europe/Berlin") as session:
        session.run("create database d; use d; create table t (ts timestamp, v int, w varchar(4))")
        session.sql(f"create view a as select _wstart, sum(v) n from t where {rows} interval($length)", values)
        older = "create stream s trigger at_once watermark $length into b as select _wstart, sum(v) n from t"
        session.sql(f"{older} where {rows} interval($length)", values)
        newer = "create stream n interval($length) sliding($length) from t stream_options(watermark($length)) into c"
        session.sql(f"{newer} as select _twstart, sum(v) n from %%trows where {rows}", values)
    with weir.connect(tmp_path) as session:
        for seconds, value, word in [(-3600, 1, "x"), (0, 2, "x"), (1, 4, ""), (2, 8, "y"), (600, 16, "")]:
            session.sql("insert into d.t values (?, ?, ?)", [start + seconds * SECOND, value, word])
        for table in "abc":
            assert session.run(f"select n from d.{table} where n > 0").fetchall() == [(10,)], table


@pytest.mark.parametrize("precision", ["ms", "us", "ns"])
def test_a_far_bound_keeps_the_rows(session, precision):
    session.run(f"create database e precision '{precision}'; create table e.t (ts timestamp, v int)")
    session.run("insert into e.t values ('2024-01-01', 1)")
    first, last = datetime(1, 1, 1), datetime(9999, 12, 31)
    for condition in ["ts > ? and ts < ?", "ts between ? and ?", "v = 2 or ? < ts and ts <> ?", "ts not in (?, ?)"]:
        assert session.sql(f"select v from e.t where {condition}", [first, last]).fetchall() == [(1,)], condition
    if precision != "ms":
        with pytest.raises(weir.Error, match="out of range"):
            session.sql("select ? from e.t", [last])


@pytest.mark.parametrize(
    "change",
    [
        "insert into o values (2024.01.02T00:00:00.000, ?)",
        "insert into o (v) values (?)",
        "insert into o values (2024.01.02T00:00:00.000, 1), (2024.01.03T00:00:00.000, ?)",
        "update o set v = ? where v = 2",
    ],
)
@pytest.mark.parametrize("value", [5_000_000_000, -(2**31), 5e30])
def test_a_parameter_does_not_become_null_in_an_ordinary_table(session, change, value):
    with pytest.raises(weir.Error, match="out of the range of the column `v`"):
        session.sql(change, [value])
    assert session.run("o.v").to_list() == [1, 2, 3]


@pytest.mark.parametrize(("marker", "values"), [(":id", {"id": 1}), ("@id", {"id": 1}), ("$1", [1]), ("?1", [1])])
@pytest.mark.parametrize("table", ["t", "o"])
def test_the_markers_of_other_libraries_get_a_hint(session, table, marker, values):
    with pytest.raises(weir.Error, match="is not a parameter: write `\\?`"):
        session.sql(f"select * from {table} where v = {marker}", values)


@pytest.mark.parametrize("zone", [None, timezone.utc])
@pytest.mark.parametrize(
    ("statement", "is_stored"),
    [
        ("insert into t (ts) values (?)", True),
        ("insert into t (ts) values (? + 1s)", True),
        ("insert into t (ts) select ?", True),
        ("insert into t (ts) select ? from u", True),
        ("insert into t (ts) select iif(v > 0, ?, null) from u", True),
        ("insert into t (ts) select ts from u where ts < ?", False),
        ("insert into t (ts) values (case when now > ? then now end)", False),
    ],
)
def test_a_stored_time_reports_its_cut(session, capsys, statement, is_stored, zone):
    for microseconds, is_cut in [(5000, False), (5007, is_stored)]:
        session.sql(statement, [datetime(2024, 3, 15, microsecond=microseconds, tzinfo=zone)])
        assert ("lost-time" in capsys.readouterr().err) == is_cut
