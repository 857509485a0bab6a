"""The setting `portable`: Weir refuses what the vendors' servers refuse, and names the rule."""

import json
import re
import subprocess
from pathlib import Path

from conftest import BINARY

TABLES = """create database plant keep 100 duration 10; use plant;
create stable pumps (ts timestamp, bar double, rpm int, is_on bool, note varchar(20), raw varbinary(8)) tags (hall int);
create table p1 using pumps tags (1);
create table p2 using pumps tags (2);
create table ovens (ts timestamp, heat float);
create table lots (ts timestamp, lot int primary key, kg int);
insert into p1 values ('2099-01-01 00:00:00', 1.5, 900, true, 'ok', 'a');
insert into p4 using pumps tags (4) (ts, rpm) values ('2099-01-01 00:00:00', 700);
create database side; create table side.t (ts timestamp, v int); create topic rows_of_t as select v from side.t;
ordinary = table([2099.01.01T00:00:00.000] as ts, [1] as n);
def hertz(rpm) { return rpm / 60 }
"""
JOIN = "select a.ts from p1 a"
STREAM = "select _wstart, count(*) n from"
SESSIONS = "session(ts, 1m) from pumps partition by"
PEAKS = "select _twstart ts, max(rpm) n from %%trows"
WIDE = "ts timestamp, a nchar(9000), b"

# For each rule a statement that only Weir runs, and a similar one that TDengine runs too.
RULES = {
    "name-length": (f"create table a (ts timestamp, {'c' * 65} int)", f"create table a (ts timestamp, {'c' * 64} int)"),
    "name-quotes": ("select rpm as 'r' from p1", "select rpm as `r` from p1"),
    "name-letters": ("create table b (ts timestamp, 温度 int)", "create table b (ts timestamp, `温度` int)"),
    "reserved-word": ("create table c (ts timestamp, value int)", "create table c (ts timestamp, `value` int)"),
    "keep": ("alter database plant keep 29", "alter database plant keep 365000"),
    "database-option": ("create database d replica 4", "create database d replica 3"),
    "fixed-option": ("alter database plant comp 1", "alter database plant buffer 96"),
    "table-option": ("create table e (ts timestamp, v int) ttl 1.5", "create table e (ts timestamp, v int) ttl 1"),
    "composite-key": (
        "create table f (ts timestamp, k tinyint primary key, v int)",
        "create table f (ts timestamp, k int primary key, v int)",
    ),
    "column-option": (
        "create table j (ts timestamp, v int primarykey)",
        "create table j (ts timestamp, v int compress 'lz4')",
    ),
    "topic-first": ("drop database side", "drop database if exists other"),
    "type-name": ("create table g (ts timestamp, v nchar)", "create table g (ts timestamp, v nchar(4))"),
    "json-tag": (
        "create stable h (ts timestamp, v int) tags (j json, k int)",
        "create stable h (ts timestamp, v int) tags (j json)",
    ),
    "row-size": (f"create table i ({WIDE} nchar(9000))", f"create table i ({WIDE} varchar(9000))"),
    "tags-size": ("alter stable pumps add tag far nchar(4095)", "alter stable pumps add tag far nchar(4094)"),
    "super-table-change": ("alter table pumps ttl 3", "alter table ovens ttl 3"),
    "stable-word": ("create stable p3 using pumps (hall) tags (3)", "create table p3 using pumps (hall) tags (3)"),
    "modify-column": (
        "alter table pumps modify column note varchar(30), raw varbinary(9)",
        "alter table pumps modify column note varchar(30)",
    ),
    "set-tag": ("alter table p2 set tag hall = 3, hall = 4", "alter table p2 set tag hall = 3"),
    "update": ("update p1 set rpm = (select max(rpm) from p2)", "update p1 set rpm = abs(rpm) + 1 where bar > 1"),
    "value-expression": (
        "insert into ovens values (now, 1 + 2)",
        "insert into ovens values (now - 1s, -3) (1d + now, 4) p2 (ts, note) values (now, to_base64('a'))",
    ),
    "value-type": ("insert into p2 (ts, raw) values (now, 12)", "insert into p2 (ts, raw) values (now, '12')"),
    "script-clause": ("select rpm from pumps context by hall", "select rpm from pumps partition by hall"),
    "key-number": ("select count(*) from p1 group by 2", "select rpm, count(*) from p1 group by 1"),
    "distinct-order": ("select distinct rpm from p1 order by ts", "select distinct rpm from p1 order by rpm"),
    "ambiguous-order": ("select rpm, bar rpm from p1 order by rpm", "select rpm, p1.rpm from p1 order by rpm"),
    "equal-timestamps": ("select diff(rpm) from pumps", "select diff(bar) from pumps"),
    "histogram": (
        "select histogram(rpm, 'user_input', '[0, 9]', 2) from p1",
        "select histogram(rpm, 'user_input', '[0, 9]', 1) from p1",
    ),
    "query-bounds": ("select rpm from p1 where ts <= _qend", "select _qend from p1"),
    "fill-range": (
        "select count(*) from p1 interval(1d) fill(prev)",
        "select count(*) from p1 where ts >= '2099-01-01' and ts < '2099-01-03' interval(1d) fill(prev)",
    ),
    "interp-fill": (
        "select interp(bar) from p1 range('2099-01-01', '2099-01-02') every(1d)",
        "select interp(bar) from p1 range('2099-01-01', '2099-01-02') every(1d) fill(prev)",
    ),
    "row-function-mix": ("select diff(rpm), csum(rpm) from p1", "select diff(rpm), diff(bar) from p1"),
    "percentile": ("select percentile(rpm, 50) from pumps", "select percentile(rpm, 50) from p1"),
    "system-table-function": (
        "select last(table_name) from information_schema.ins_tables",
        "select count(table_name) from information_schema.ins_tables",
    ),
    "ambiguous-column": ("select rpm from (select rpm, rpm from p1)", "select * from (select rpm, rpm from p1)"),
    "ungrouped-column": ("select rpm, count(*) from p1", "select rpm, max(bar), hall from p1"),
    "multi-row-function": ("select top(rpm, 1) - bottom(rpm, 1) from p1", "select top(rpm, 1), ts from p1"),
    "row-function-group": (
        "select diff(rpm) from pumps group by tbname",
        "select diff(rpm) from pumps partition by tbname",
    ),
    "sliding": (f"{STREAM} p1 interval(101s) sliding(1s)", f"{STREAM} p1 interval(100s) sliding(1s)"),
    "script-function": ("select hertz(rpm) from p1", "select sum(distinct rpm) / 60 from p1 where rpm not in (1, 2)"),
    "argument-type": ("select abs(is_on) from p1", "select abs(cast(is_on as int)) from p1"),
    "argument-count": ("select abs(rpm,) from p1", "select abs(rpm) from p1"),
    "constant-argument": ("select csum(null) from p1", "select sum(null) from p1"),
    "time-unit": ("select timediff(ts, now, 2h) from p1", "select timediff(ts, now, 1h) from p1"),
    "pattern-operand": ("select rpm from p1 where rpm like '9%'", "select rpm from p1 where note not like '9%'"),
    "arithmetic-operand": ("select ts + ts from p1", "select ts + 1s from p1"),
    "logical-operand": ("select rpm from p1 where rpm and is_on", "select rpm from p1 where rpm > 0 and is_on"),
    "case-types": (
        "select case when is_on then raw else rpm end from p1",
        "select case when is_on then note else rpm end from p1",
    ),
    "join-form": (f"{JOIN} join ordinary b on a.ts = b.ts", f"{JOIN} join ovens b on a.ts = b.ts"),
    "join-key": (
        f"{JOIN} left join p2 b on a.ts = b.ts + 1",
        f"{JOIN} left join p2 b on a.ts = b.ts and a.rpm = b.rpm",
    ),
    "join-nesting": (
        f"{JOIN} join p2 b on a.ts = b.ts left join ovens c on a.ts = c.ts",
        f"{JOIN} left join p2 b on a.ts = b.ts join ovens c on a.ts = c.ts",
    ),
    "window-offset": (
        f"{JOIN} left window join p2 b window_offset(-1u, 1s)",
        f"{JOIN} left window join p2 b window_offset(-1a, 1s)",
    ),
    "join-order": (
        f"{JOIN} join (select ts from p2 union all select ts from ovens) b on a.ts = b.ts",
        f"{JOIN} join (select ts from p2 union all select ts from ovens order by ts) b on a.ts = b.ts",
    ),
    "near-join-source": (f"{JOIN} left asof join (select ts from p2) b", f"{JOIN} left asof join p2 b"),
    "near-join-condition": (
        f"{JOIN} left asof join p2 b on a.ts >= b.ts and a.rpm + 1 = b.rpm",
        f"{JOIN} left asof join p2 b on a.ts >= b.ts and a.rpm = b.rpm",
    ),
    "window-join-clause": (
        f"{JOIN} left window join p2 b window_offset(-1s, 1s) partition by a.rpm",
        f"{JOIN} left window join p2 b window_offset(-1s, 1s)",
    ),
    "jlimit": (f"{JOIN} left asof join p2 b jlimit 1025", f"{JOIN} left asof join p2 b jlimit 1024"),
    "max-delay": (
        f"create stream s1 trigger max_delay 4s into o1 as {STREAM} ovens interval(1m)",
        f"create stream s1 trigger max_delay 5s into o1 as {STREAM} ovens interval(1m)",
    ),
    "forced-close": (
        f"create stream s2 trigger force_window_close into o2 as {STREAM} pumps interval(1m)",
        f"create stream s2 trigger force_window_close into o2 as {STREAM} pumps partition by tbname interval(1m)",
    ),
    "stream-key": (
        "create stream s3 into o3 as select ts, kg, lot from lots",
        "create stream s3 into o3 as select ts, lot, kg from lots",
    ),
    "stream-target": (
        "create stream s4 interval(1m) sliding(1m) from p1 into ovens as select _twstart ts, max(rpm) n from %%trows",
        "create stream s4 interval(1m) sliding(1m) from p1 into o4 as select _twstart ts, max(rpm) n from %%trows",
    ),
    "stream-tag": (
        f"create stream s5 {SESSIONS} hall into o5 as {PEAKS}; alter table p2 set tag hall = 5",
        f"create stream s5 {SESSIONS} tbname into o5 as {PEAKS}; alter table p2 set tag hall = 5",
    ),
    "expired-row": ("insert into ovens values (now - 101d, 1)", "insert into ovens values (now - 99d, 1)"),
}


def weir(folder: Path, *words: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([BINARY, *words], cwd=folder, capture_output=True, text=True, timeout=120)


def failures(folder: Path, statements: dict[str, str], *options: str, setup: str = TABLES) -> dict[str, str]:
    """Runs each statement as a test case, and gives the records of those that fail."""
    cases = "".join(f'@testing:case="{name}"\n{text};\n' for name, text in statements.items())
    (folder / "cases.dos").write_text(setup + cases)
    lines = weir(folder, "test", "--json", "--isolate", *options, "cases.dos").stdout.splitlines()[:-1]
    records = {json.loads(line)["case"]: line for line in lines}
    assert records.keys() >= statements.keys(), lines
    return {name: line for name, line in records.items() if json.loads(line)["status"] != "passed"}


def test_every_rule_has_a_case():
    reference = (Path(__file__).parents[3] / "docs/reference.md").read_text()
    table = reference.partition("| rule | limit |")[2].partition("<!--")[0]
    assert sorted(re.findall(r"^\| ([a-z-]+) \|", table, re.MULTILINE)) == sorted(RULES)


def test_a_refusal_names_its_rule(tmp_path):
    failed = failures(tmp_path, {name: refused for name, (refused, _) in RULES.items()}, "--portable")
    assert [name for name in RULES if f"(rule {name})" not in failed.get(name, "")] == []


def test_a_rule_covers_its_other_forms(tmp_path):
    bins = '{"start": 1, "width": 3, "count": 2}'
    columns = ", ".join(f"c{number} int" for number in range(4095))
    refused = {
        "ungrouped-column": "select note from p1 group by length(note)",
        "row-function-mix": "select statecount(rpm, 'GT', 1), csum(rpm) from p1",
        "equal-timestamps": "select csum(a.rpm) from pumps a join pumps b on a.ts = b.ts",
        "value-type": "insert into p2 (ts, note) values (now, now())",
        "argument-type": "select st_astext(note) from p1",
        "histogram": f"select histogram(rpm, 'linear_bin', '{bins}', 0) from p1",
        "row-size": f"create stable wide (ts timestamp, {columns}) tags (k int)",
    }
    failed = failures(tmp_path, refused, "--portable")
    assert [name for name in refused if f"(rule {name})" not in failed.get(name, "")] == []


def test_similar_statements_are_accepted(tmp_path):
    assert failures(tmp_path, {name: accepted for name, (_, accepted) in RULES.items()}, "--portable") == {}


def test_without_the_setting_nothing_is_refused(tmp_path):
    assert failures(tmp_path, {name: refused for name, (refused, _) in RULES.items()}) == {}


def test_forms_that_dolphindb_lacks(tmp_path):
    setup = "t = table(1 2 as k, 3 4 as v); u = table(1 2 as k, 5 6 as w)\n"
    own = [
        "isTable(t)",
        "t.isTable()",
        "each(isScalar, 1 2)",
        "select cumimax(v) from t",
        "select k from t except select k from u",
        "select sum(v) filter (where v > 3) from t",
        "select sum(v) from t group by rollup(k)",
        "select k, sum(v) from t group by 1",
        "select sum(v) over w from t window w as (order by k)",
        "select * from t fetch first 1 rows only",
        "select * from t natural join u",
        "select * from t full join u using (k)",
        "select (select max(w) from u where u.k = t.k) as m from t",
        "select a from (select k from t) as x (a)",
        "select cast(v as DOUBLE) from t",
        'saveText(t, "t.csv", spreadsheet=true)',
        'loadText("t.csv", nullPadding=true)',
    ]
    common = [
        "select * from t where v < all(select w from u)",
        "select * from t where exists(select * from u where u.k = t.k)",
        "select * from t where k in (select k from u) limit 1, 1",
        "select cast(v, DOUBLE) from t union select w from u",
        "isSet = 1; isSet + 1",
    ]
    cases = {str(number): text for number, text in enumerate(own + common)}
    failed = failures(tmp_path, cases, "--portable", setup=setup)
    assert [cases[name] for name in failed] == own
    assert all("only Weir has" in record for record in failed.values())
    assert failures(tmp_path, cases, setup=setup) == {}


def test_check_finds_what_the_text_shows(tmp_path):
    script = "create database d replica 9; use d;\ncreate table t (ts timestamp, v boolean);\n"
    (tmp_path / "a.sql").write_text(script + "select v as 'x' from t limit 1 offset 1;")
    run = weir(tmp_path, "--check", "--portable", "a.sql")
    found = re.findall(r"a.sql:(\d):\d+: warning: (?:TDengine refuses this \(rule (.*?)\))?", run.stderr)
    assert (run.returncode, found) == (0, [("1", "database-option"), ("2", "type-name"), ("3", "name-quotes")])
    assert weir(tmp_path, "--check", "--portable", "--strict", "a.sql").returncode == 1
    assert weir(tmp_path, "--check", "--strict", "a.sql").returncode == 0


def test_a_database_with_a_topic(tmp_path):
    (tmp_path / "weir.cfg").write_text("portable=true\n")
    assert weir(tmp_path, "--home", "h", "-c", TABLES).returncode == 0
    refused = weir(tmp_path, "--home", "h", "--config", "weir.cfg", "-c", "drop database side")
    assert (refused.returncode, "Topic must be dropped first" in refused.stderr) == (1, True)
    dropped = weir(tmp_path, "--home", "h", "-c", "drop database side")
    assert (dropped.returncode, "rows_of_t" in dropped.stderr) == (0, True)


def test_stored_code_runs_under_the_setting(tmp_path):
    stored = """def twice(x) { return iif(isVector(x), x * 2, x * 2) }
        addFunctionView(twice)
        create view loose as select abs(is_on) as 'on' from p1;
        create stream doubled trigger max_delay 1s into sums as
            select _wstart, sum(twice(heat)) s from ovens interval(1d);
        """
    assert weir(tmp_path, "--home", "h", "-c", TABLES + stored).returncode == 0
    script = """use plant; insert into ovens values ('2099-01-01', 4) ('2099-01-03', 1);
        print(first(exec s from sums), first(exec * from loose), twice(3))"""
    run = weir(tmp_path, "--home", "h", "--portable", "-c", script)
    assert (run.stderr, run.stdout.split()) == ("", ["8", "true", "6"])
