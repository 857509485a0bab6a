"""Warnings of data that a statement loses by the rules of its dialect, and code that looks alike but is meant."""

import re
from pathlib import Path

import pytest

from test_notices import weir
from test_warning_names import command

SETUP = """t = table(1 2 3 as id, [10.5, NULL, -1.0] as price, 7 8 9 as qty, 2 3 4 as pack, `A`A`B as sym,
  2024.03.15T09:30:00.000 + 0..2 as ts, take(2024.03.15, 3) as day)
"""
DISK = 'p = database("dfs://d", VALUE, 1 2 3).createPartitionedTable(t, `p, `id); n = tableInsert(p, t); '
SERIES = "create database d keep 36500; create stable d.s (ts timestamp, v int) tags (k int); "
SERIES += "create table d.m (ts timestamp, v int); "
DAYS = "set timezone 'America/Lima'; create database u keep 36500 precision 'us'; "
DAYS += "create table u.m (ts timestamp, seen timestamp, due timestamp); "
DAYS += "insert into u.m values ('2024-03-15', '2024-03-15 09:30:00', '2024-03-16') ('2024-03-16', null, null); "
MISTAKES = {
    "temporary-table": ["create table notes (id int); insert into notes values (1)"],
    "replaced-rows": [
        SERIES + "insert into d.m values (now, 5) (now, 6);",
        SERIES + "insert into d.m file 'r.csv';",
        SERIES + "insert into d.m select timestamp(day) as ts, qty from t;",
        SERIES + "insert into d.a using d.s tags (1) values (7, 1) d.b using d.s tags (2) values (7, 2) (5, 2) (7, 3);",
        SERIES + 'append!(seriesTable("d.m"), table(take(now(), 2) as ts, 1 2 as v))',
    ],
    "null-comparison": [
        "delete from t where price < 0",
        "update t set price = -40.0 where id > 0 and -40 >= price * 2",
        "delete from t where price < 0 or id = 1",
        "cutoff = NULL; update t set qty = 0 where ts > cutoff",
        DISK + "delete from p where price <= 0",
    ],
    "asof-key": ["select * from aj(t, t, `ts`id)"],
    "time-unit": ["keep = 7 * 24h; now() - keep", "def older(age) { return now() - age }; older(24h)"],
    "date-unit": ["timeout = 30; delete from t where ts > now() - timeout"],
    "midnight-match": [
        "select * from t where ts = 2024.03.15",
        "select * from t where ts in [2024.03.15, 2024.03.16]",
        "delete from t where ts != 2024.03.15",
        "select * from t join (select day as d from t) u on t.ts = u.d",
        "lj(t, table([2024.03.15] as d), `ts, `d)",
        DISK + "select count(*) from p where ts = 2024.03.15",
        SERIES + "insert into d.m select ts, qty from t; select * from d.m where ts = 2024.03.15;",
        SERIES + "insert into d.m select ts, qty from t; flush database d; delete from d.m where ts = 2024.03.15;",
        SERIES + "insert into d.m select ts, qty from t; select * from (select ts from d.m) where 2024.03.15 != ts;",
        DAYS + "select * from u.m where seen = 2024.03.15;",
        DAYS + "set timezone 'Asia/Tokyo'; select * from u.m where ts = 2024.03.15;",
    ],
}
MEANT = [
    "create table notes (id int); insert into notes values (1); select * from notes",
    "create local temporary table notes (ts timestamp, v int)",
    "def f() { create table own (ts timestamp, v int); return own }; f()",
    SERIES + "insert into d.m values (7, 1) (7, 1) (5, 2); insert into d.m values (7, 3);",
    SERIES + "insert into d.a using d.s tags (1) values (7, 1) d.b using d.s tags (2) values (7, 2) (5, 2);",
    SERIES + "create table d.c (ts timestamp, k int composite key, v int); insert into d.c values (7, 1, 1) (7, 2, 2);",
    SERIES + "insert into d.m values (1714550520000, 3); select * from d.m where date(ts) = 2024.05.01;",
    DAYS + "select * from u.m where ts = 2024.03.15 and due = 2024.03.16;",
    DAYS + "flush database u; delete from u.m where ts = 2024.03.15;",
    "delete from t where price < 0 and price is not null",
    "delete from t where price < 0 or price is null",
    "delete from t where id != 2, price < 0; delete from t where price > 0",
    "aj(t, t, `sym`ts); aj(t, t, `day`id); aj(t, t, `sym`ts`id)",
    "select * from t where date(ts) = 2024.03.15, timestamp(day) = 2024.03.15, ts >= 2024.03.15",
]


@pytest.mark.parametrize(("name", "statement"), [(name, text) for name, texts in MISTAKES.items() for text in texts])
def test_a_loss_gets_a_note(tmp_path: Path, name: str, statement: str) -> None:
    (tmp_path / "r.csv").write_text("ts,v\n2024-01-07 02:00:00,1\n2024-01-07 02:05:00,2\n2024-01-07 02:00:00,3\n")
    run = weir(tmp_path, SETUP + statement)
    assert run.returncode == 0 and re.fullmatch(rf"weir: -c:3:\d+: warning: .* \[{name}\]\n", run.stderr), run.stderr


@pytest.mark.parametrize("statement", MEANT)
def test_code_that_is_meant_stays_quiet(tmp_path: Path, statement: str) -> None:
    run = weir(tmp_path, SETUP + statement)
    assert (run.returncode, run.stderr) == (0, "")


def test_as_errors_the_warnings_leave_their_tables_unchanged(tmp_path: Path) -> None:
    (tmp_path / "a.cfg").write_text("allWarningsAsErrors=true\n")
    script = "try { delete from t where price < 0 } catch (e) {}; try { insert into d.m values (7, 1) (7, 2) } "
    script += "catch (e) {}; [size(t), size(select * from d.m)]"
    assert weir(tmp_path, SETUP + SERIES + script, "--config", "a.cfg").stdout == "[3,0]\n"


def test_a_window_query_on_an_unknown_table_passes_the_check(tmp_path: Path) -> None:
    (tmp_path / "q.sql").write_text("select _wstart, twa(v) from p.m interval(1d);\nselect v from m partition by k;")
    assert command(tmp_path, "--check", "q.sql").stderr == ""
    assert "Database not exist: p" in command(tmp_path, "q.sql").stderr
