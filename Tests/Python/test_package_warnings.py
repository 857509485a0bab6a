"""A mistake gets its warning in a script, in a prepared statement with parameters, and through `weir.dbapi`."""

import contextlib
import datetime as dt
import json
import re
import warnings
from pathlib import Path

import pytest

import weir
from weir import dbapi

SETUP = """t = table(1 2 3 as id, [10.5, NULL, -1.0] as price, 100000 250 301 as qty, `a`b`a as city,
  2024.03.15T09:30:00.000 + 0..2 as ts, take(2024.03.15, 3) as day); x = 1 2 4; limits = {"amount": 1}
create database d keep 36500; create table d.m (ts timestamp, v int); insert into d.m values (now, 1);
"""
ENGINE = "createTimeSeriesEngine(`e, ?, 1000, <[{}]>, t, table(1:0, `ts`low`high, [TIMESTAMP, INT, INT]), `ts)"
ODBC = """c = odbc::connect("Driver=SQLite3;Database=:memory:")
odbc::execute(c, "create table u (k decimal(19,0), ts datetime)")
odbc::execute(c, "insert into u values (1234567890123456789, '2024-11-03 06:30:00Z')")
"""
METERS = """create stable d.s (ts timestamp, v int) tags (g int);
insert into d.a using d.s tags (1) values (1000, 1) d.b using d.s tags (2) values (2000, 2);
"""
# The name of the warning for literals, the statement, and its values. A star marks the checks of the text, which give
# `parameter-habit` for a parameter.
EXAMPLES = [
    ("lost-value", "select int(?) as n", ["error"]),
    ("cut-string", "select double(?) as n", ["12 kg"]),
    ("lost-fraction", "insert into t (qty, id) values (?, ?)", [0.4, 1]),
    ("lost-fraction", "insert into d.m values (?, ?)", [1000, 0.4]),
    ("lost-time", "update t set day = ts where id > ?", [0]),
    ("first-type", "take(0, 2) join ?", [0.25]),
    ("rounded-match", "? in [0, 2]", [0.4]),
    ("changed-columns", 'saveText(t, "a.csv"); saveText(table(1 2 as id), "b.csv"); loadText(?)', ["*.csv"]),
    ("skipped-files", 'mkdir("f"); saveText(t, "f/a.csv"); saveText(t, ?); select * from "f"', ["f/b.txt"]),
    ("missed-labels", "asFreq(indexedSeries(t.ts, t.qty), ?)", ["D"]),
    ("matrix-index", "@jit\ndef f(m, k) { r = m; r[k] = 0; return r }\nf(matrix(1 2, 3 4), ?)", [1]),
    ("time-unit", "select * from t where ts > now() - 24h and id > ?", [0]),
    ("date-unit", "delete from d.m where ts < today() - ?", [30]),
    ("nanosecond-span", "select tmsum(nanotimestamp(ts), qty, ?) from t", [60]),
    ("hidden-variable", "city = ?; select * from t where city = city", ["a"]),
    ("integer-division", "select sum(qty > ?) / count(*) from t", [300]),
    ("integer-division*", "pow(8, ? / ?)", [1, 3]),
    ("overflow", "select qty * qty from t where id > ?", [0]),
    ("number-condition*", "select * from t where qty = ? or ?", [250, 300]),
    ("number-condition", "select * from t where qty > ? & qty < ?", [200, 400]),
    ("python-habit*", "select qty ^ ? from t", [2]),
    ("index-range*", "x[?]", [-1]),
    ("index-range", "x[?]", [3]),
    ("unused-result", "for (i in x) { t.nullFill(?); i }", [0]),
    ("column-order", "insert into t (id, qty) select qty, 1 as n from t where id = ?", [1]),
    ("missing-key", "select * from t where qty > limits[?]", ["ammount"]),
    ("unsorted", "asof(4 2 3, ?)", [5]),
    ("date-pattern", "temporalFormat(2024.03.15, ?)", ["YYYY-MM-DD"]),
    ("sql-habit", "select count(1) from t where id > ?", [0]),
    ("sql-habit*", "select count(?) from t", [1]),
    ("sql-habit*", 'delete from t where "city" <> ?', ["a"]),
    ("sql-habit*", 'select * from t where "city" in (?, ?)', ["a", "b"]),
    ("sql-habit*", 'select * from t where "city" between ? and ?', ["a", "b"]),
    ("sql-habit", "select * from t where count(*) > ?", [1]),
    ("constant-row", "select 1 from t where id = ?", [99]),
    ("date-number", "select * from t where day > ?", [2018]),
    ("replaced-rows", "insert into d.m values (?, ?) (?, ?)", [7, 1, 7, 2]),
    ("null-comparison", "delete from t where price < ?", [0]),
    ("asof-key", "select * from aj(t, t, `ts`city) where id > ?", [0]),
    ("midnight-match", "select * from t where ts = ?", [dt.date(2024, 3, 15)]),
    ("midnight-match", "select * from d.m where ts = ?", [dt.date(2024, 3, 15)]),
    ("metric-order", ENGINE.format("max(qty), min(qty)"), [1000]),
    ("late-rows", "e = " + ENGINE.format("min(qty), max(qty)") + "; append!(e, t[2 0])", [1000]),
    ("missing-return", "def f(a) { a * 2 }; f(?) + 1", [1]),
    ("sort-key", "select sum(qty) from t where id > ? group by city order by 1", [0]),
    ("outer-aggregate", "select (select sum(qty)) from t where id > ?", [0]),
    ("null-samples", "kmeans(matrix(t.price), ?)", [2]),
    ("file-format", "saveText(t, ?)", ["t.json"]),
    ("unused-option", "database(, VALUE, 1 2, engine=?)", ["TSDB"]),
    ("changed-meaning", "select * from t where id > ? + qty\n- 100", [0]),
    ("day-interval", "set timezone 'Asia/Shanghai';\nselect count(*) from d.m where v > ? interval(24h)", [0]),
    ("mixed-tables", METERS + "select diff(v) from d.s where v > ?", [0]),
    ("ignored-tag", METERS + "insert into d.a using d.s tags (?) values (3000, 1)", [7]),
    ("skipped-history", "create stream x into d.o as select ts, v from d.m where v > ?", [0]),
    ("kept-definition", "create table if not exists d.m (ts timestamp, v double); ?", [1]),
    ("hidden-builtin", "def rms(x): 1\nrms(?)", [0]),
    ("negative-slice", "x[-2:] + ?", [1]),
    ("query-comma", "head(select * from t where id > ? order by qty, 2)", [0]),
    ("lost-zone", "set timezone 'America/New_York';\n" + ODBC + "odbc::query(c, ?)", ["select ts from u"]),
    ("digit-characters", ODBC + "odbc::append(c, table([char(?)] as k), `u)", [55]),
]
# These need a restart, a cluster, a server, a million rows or an editor, and have their tests there.
ELSEWHERE = "partial-checkpoint repeated-results local-engine fewer-columns join-backlog closure-copy"
ELSEWHERE += " graph-cycle changed-state"
ELSEWHERE += " unrepeatable-step result-order result-loss edited-state source-gap"
ELSEWHERE += " mixed-zones table-format row-count renamed-columns"
ELSEWHERE += " short-window waiting-rows idle-engine different-zones"
ELSEWHERE += " lost-rows temporary-table"
ELSEWHERE += " taken-entries owed-entries missing-member"


def literal(value):
    if isinstance(value, dt.date):
        return value.strftime("%Y.%m.%d")
    return json.dumps(value) if isinstance(value, str) else str(value)


@contextlib.contextmanager
def recording():
    names = []
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        yield names
    names += [warning.message.name for warning in caught if isinstance(warning.message, weir.Warning)]


@pytest.mark.optimised(except_every=8)
@pytest.mark.parametrize(("name", "text", "values"), EXAMPLES)
def test_each_way_gives_the_warning(tmp_path, monkeypatch, name, text, values):
    monkeypatch.chdir(tmp_path)
    rest = iter(values)
    script = re.sub(r"\?", lambda _: literal(next(rest)), text)
    ways = [lambda c: c.session.run(script), lambda c: c.session.sql(text, values), lambda c: c.execute(text, values)]
    found = []
    for number, way in enumerate(ways):
        with dbapi.connect(tmp_path / str(number)) as connection:
            connection.execute(SETUP)
            with recording() as names:
                way(connection)
        found.append(names)
    bound = "parameter-habit" if name.endswith("*") else name
    assert found == [[name.rstrip("*")], [bound], [bound]]


def test_each_warning_of_the_manual_has_an_example():
    page = (Path(__file__).parents[2] / "docs/warnings.md").read_text()
    names = {name.rstrip("*") for name, _, _ in EXAMPLES} | {"parameter-habit", *ELSEWHERE.split()}
    assert set(re.findall(r"^\| `([a-z-]+)` \|", page, re.M)) == names


def test_a_habit_with_a_parameter_stops_no_job_and_has_the_comment_of_its_literal():
    with dbapi.connect(config={"warningsAsErrors": True}) as connection, recording() as names:
        connection.execute(SETUP)
        connection.execute('select * from t where "city" = ? // weir: ignore sql-habit', ["a"])
        assert connection.execute('delete from t where "city" <> ?', ["a"]).rowcount == 3
    assert names == ["parameter-habit"]


def test_a_null_parameter_that_passes_every_row_is_reported():
    with dbapi.connect() as connection, recording() as names:
        connection.execute(SETUP)
        assert connection.execute("delete from t where ts > ?", [None]).rowcount == 3
    assert names == ["null-comparison"]


def test_each_statement_gets_its_warning_once():
    with dbapi.connect() as connection, recording() as names:
        connection.execute("create table orders (qty int); create table returns (qty int)")
        for table in ("orders", "returns", "orders"):
            connection.execute(f"insert into {table} values (?)", [0.4])
    assert names == ["lost-fraction"] * 2
