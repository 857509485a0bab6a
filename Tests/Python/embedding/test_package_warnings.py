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
MORNING = "insert into d.m values ('2024-03-15 09:30:00', 2);\n"
# The name of the note, the statement, and its values.
EXAMPLES = [
    ("lost-value", "select int(?) as n", ["error"]),
    ("cut-string", "select double(?) as n", ["12 kg"]),
    ("lost-fraction", "insert into t (qty, id) values (?, ?)", [0.4, 1]),
    ("lost-fraction", "insert into d.m values (?, ?)", [1000, 0.4]),
    ("lost-time", "update t set day = ts where id > ?", [0]),
    ("changed-columns", 'saveText(t, "a.csv"); saveText(table(1 2 as id), "b.csv"); loadText(?)', ["*.csv"]),
    ("invalid-bytes", 'saveTextFile(fromUTF8("v\\né", "latin1"), "a.csv"); size(loadText(?))', ["a.csv"]),
    ("missed-labels", "asFreq(indexedSeries(t.ts, t.qty), ?)", ["D"]),
    ("index-range", "x[?]", [-1]),
    ("index-range", "x[?]", [3]),
    ("column-order", "insert into t (id, qty) select qty, 1 as n from t where id = ?", [1]),
    ("missing-key", "select * from t where qty > limits[?]", ["ammount"]),
    ("overflow", "t.qty * int(?)", [100000]),
    ("date-pattern", "temporalFormat(now(), ?)", ["hh:mm"]),
    ("nanosecond-span", "tmsum(nanotime(1 2 3), x, ?)", [60]),
    ("asof-key", "select * from aj(t, t, `ts`id) where id > ?", [0]),
    ("unsorted", "asof(4 2 3, ?)", [5]),
    ("replaced-rows", "insert into d.m values (?, ?) (?, ?)", [7, 1, 7, 2]),
    ("null-comparison", "delete from t where price < ?", [0]),
    ("midnight-match", "select * from t where ts = ?", [dt.date(2024, 3, 15)]),
    ("midnight-match", MORNING + "select * from d.m where ts = ?", [dt.date(2024, 3, 15)]),
    ("metric-order", ENGINE.format("max(qty), min(qty)"), [1000]),
    ("late-rows", "e = " + ENGINE.format("min(qty), max(qty)") + "; append!(e, t[2 0])", [1000]),
    ("file-format", 'saveTextFile("a,b\\n1\\n2,3", "a.csv"); loadText(?)', ["a.csv"]),
    ("unused-option", "database(, VALUE, 1 2, engine=?)", ["TSDB"]),
    ("day-interval", "set timezone 'Asia/Shanghai';\nselect count(*) from d.m where v > ? interval(24h)", [0]),
    ("mixed-tables", METERS + "select diff(v) from d.s where v > ?", [0]),
    ("ignored-tag", METERS + "insert into d.a using d.s tags (?) values (3000, 1)", [7]),
    ("skipped-history", "create stream x into d.o as select ts, v from d.m where v > ?", [0]),
    ("kept-definition", "create table if not exists d.m (ts timestamp, v double); ?", [1]),
    ("digit-characters", ODBC + "odbc::append(c, table([char(?)] as k), `u)", [55]),
]
# A part of the error, the statement, and its values.
REFUSED = [
    ("not hours", "delete from t where ts < now() - 24h and id > ?", [0]),
    ("counts milliseconds", "delete from t where ts < now() - ?", [30]),
    ("counts ticks", "delete from d.m where ts > today() - ?", [30]),
    ("nanoseconds", "select tmsum(nanotimestamp(ts), qty, ?) from t", [60]),
    ("is ambiguous", "city = ?; select * from t where city = city", ["a"]),
    ("too large for INT", "update t set qty = qty * qty where id > ?", [0]),
    ("always holds", "select * from t where qty = ? or ?", [250, 300]),
    ("binds before", "delete from t where qty > ? & qty < ?", [200, 400]),
    ("date pattern", "temporalFormat(2024.03.15, ?)", ["YYYY-MM-DD"]),
    ("not the column", 'delete from t where "city" <> ?', ["a"]),
    ("not the column", 'select * from t where "city" in (?, ?)', ["a", "b"]),
    ("not the column", 'select * from t where "city" between ? and ?', ["a", "b"]),
    ("write `having`", "select * from t where count(*) > ?", [1]),
    ("compared with a number", "delete from t where day > ?", [2018]),
]
# These need a restart, a cluster, a server, a million rows or an editor, and have their tests there.
ELSEWHERE = "partial-checkpoint repeated-results local-engine fewer-columns join-backlog"
ELSEWHERE += " graph-cycle"
ELSEWHERE += " result-order result-loss source-gap"
ELSEWHERE += " lost-zone row-count renamed-columns"
ELSEWHERE += " short-window waiting-rows idle-engine"
ELSEWHERE += " lost-rows temporary-table"
ELSEWHERE += " time-unit date-unit"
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


def ways(text, values):
    rest = iter(values)
    script = re.sub(r"\?", lambda _: literal(next(rest)), text)
    return [lambda c: c.session.run(script), lambda c: c.session.sql(text, values), lambda c: c.execute(text, values)]


@pytest.mark.optimised(except_every=8)
@pytest.mark.parametrize(("name", "text", "values"), EXAMPLES)
def test_each_way_gives_the_warning(tmp_path, monkeypatch, name, text, values):
    monkeypatch.chdir(tmp_path)
    for number, way in enumerate(ways(text, values)):
        with dbapi.connect(tmp_path / str(number)) as connection:
            connection.execute(SETUP)
            with recording() as names:
                way(connection)
        assert names == [name]


def test_each_way_gives_the_error():
    with dbapi.connect() as connection:
        connection.execute(SETUP)
        for message, text, values in REFUSED:
            for way in ways(text, values):
                with pytest.raises((weir.Error, dbapi.Error), match=message):
                    way(connection)
                connection.execute("undef(`city)" if text.startswith("city") else "1")
        assert connection.execute("select sum(qty) from t").fetchall() == [(100551,)]


def test_each_note_of_the_manual_has_an_example():
    page = (Path(__file__).parents[3] / "docs/reference/warnings.md").read_text()
    names = {name for name, _, _ in EXAMPLES} | set(ELSEWHERE.split())
    assert set(re.findall(r"^\| `([a-z-]+)` \| (?:yes|no) \|", page, re.M)) == names


def test_a_plan_judges_the_parameters_of_each_run():
    with dbapi.connect() as connection:
        connection.execute(SETUP)
        for text in ("delete from t where id > ?", "update t set qty = 0 where id > ?"):
            assert connection.execute(text, [9]).rowcount == 0
            with pytest.raises(dbapi.Error, match="is null"):
                connection.execute(text, [None])
        counts = [connection.execute("select count(?), sum(?) from t", [n, n]).fetchall() for n in (1, None, 2)]
        assert counts == [[(3, 3)], [(0, None)], [(3, 6)]]


def test_each_statement_gets_its_warning_once():
    with dbapi.connect() as connection, recording() as names:
        connection.execute("create table orders (qty int); create table returns (qty int)")
        for table in ("orders", "returns", "orders"):
            connection.execute(f"insert into {table} values (?)", [0.4])
    assert names == ["lost-fraction"] * 2
