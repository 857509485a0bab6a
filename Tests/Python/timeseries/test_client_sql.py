"""Requests and `.sql` files are read by TDengine's rules, and errors have its codes.

Source: parTokenizer.c, shellEngine.c, taoserror.h and systable.c of TDengine 3.3.5.
"""

import os
import re
import subprocess
import tarfile
from pathlib import Path

import pytest

from conftest import BINARY

# One history of a database. `{v}` and the like are names.
STATEMENTS = """
create database if not exists {d} precision 'ms' keep 36500 duration 10d vgroups 2
create stable if not exists {s} ( ts timestamp , {v} tinyint unsigned , w int encode 'simple8b' ) tags ( {g} int )
create table {t} using {s} ( {g} ) tags ( 1 ) ttl 0 if not exists c2 using {s} tags ( 2 )
create table n ( ts timestamp , k int primary key , {v} varchar ( 9 ) ) comment 'plain'
create stream st trigger at_once ignore update 0 into o as select _wstart , max( {v} ) {a} from {s} interval ( 1s )
create view vw as select {v} {a} from {d}.{t} where not {v} < 2
create topic tp as select ts , {v} from {t}
insert into {t} ( ts , {v} , w ) values ( 1000 , 200 , -1 ) ( 2000 , 7 , 2 ) c2 values ( 3000 , 1 , null )
insert into 'c3' using {s} tags ( 3 ) values ( 4000 , 2 , 3 ) '{d}.n' ( ts , k , {v} ) values ( 1 , 1 , 'it''s' )
insert into c3 select ts , {v} , w from {t}
select count( * ) as n from ( select * from {s} ) {a}
select count( * ) n from {s} log
select {v} {a} , w -1 x , - {v} y from {t} where {v} between 1 and 250 and w is not null order by {a} desc limit 1 , 1
select distinct {g} from {s} where {g} not in ( 2 , 5 ) order by {g} asc nulls first
select {g} , sum( {v} ) {a} from {s} group by {g} having sum( {v} ) > 1 order by {g}
select _wstart , avg( {v} ) x from {t} where ts >= 0 and ts < 4000 interval ( 2s ) sliding ( 1s ) fill ( prev )
select count( * ) x from {s} partition by {g} event_window start with {v} > 100 end with {v} < 10 order by x
select case when {v} > 9 then 'a' else 'b' end {a} , cast( {v} as int unsigned ) x from {t}
select {a}.{v} from {t} {a} left join c3 b on {a}.ts = b.ts
select {v} from n where {v} match '^i' and {v} not like 'x%' union all select 'z' from c2
select tags {g} , tbname from {s} order by {g}
select * from vw
select {a} from o
pause stream st
resume stream if exists st
drop stream if exists st
drop topic tp
drop view vw
alter stable {s} drop column w
alter stable {s} add tag {a} int
alter stable {s} rename tag {a} h
alter table {t} set tag {g} = 9
alter table n modify column {v} varchar ( 20 )
alter table n add column {a} bigint unsigned
describe n
desc {s}
alter stable {s} drop tag h
alter database {d} keep 36000
show create table {t}
show tags from {t}
show {d}.tables like 'c_'
delete from {t} where ts < 1500
select * from {t}
use {d}
drop table if exists {t} , c2
drop stable {s}
drop database {d}
""".strip().splitlines()
NAMES = {key: key + "_name" for key in "dstvga"}
# The keywords of Weir that TDengine 3.3.5 does not have, without those of its later releases.
WORDS = """def defg mapr class module const mutable do while break continue return try catch throw assert timer rollback
go share undef dflt any some cube grouping sets exec top context cgroup pivot csort fetch map except intersect natural
cross semijoin filter over rows unbounded preceding following current row catalog schema partitioned temporary commit
preserve source print""".split()


def history(server, names=NAMES, spell=lambda statement: statement):
    """The rows of each statement, which must succeed."""
    answers = []
    for statement in STATEMENTS:
        text = spell(statement.format(**names))
        answer = server.sql(text, "/" + names["d"])
        assert answer["code"] == 0, (text, answer)
        answers.append(repr(answer["data"]))
    return answers


@pytest.mark.optimised
def test_each_space_can_be_a_line_break_or_a_comment(server):
    expected = history(server.start())
    gaps = ["\n", " -- it's; a note\n", "/* a\nnote */", "\r\n\r\n\t", " --note\n", "\f"]
    for gap in gaps:
        assert history(server, spell=lambda text, gap=gap: text.replace(" ", gap)) == expected, gap
    for place in range(max(statement.count(" ") for statement in STATEMENTS)):
        for gap in gaps if "WEIR_TEST_SCALE" in os.environ else gaps[:1]:

            def spell(text, place=place, gap=gap):
                return re.sub(rf"^((\S+ ){{{place}}}\S+) ", lambda found: found[1] + gap, text)

            assert history(server, spell=spell) == expected, (place, gap)


@pytest.mark.optimised
def test_each_name_can_be_a_keyword_of_scripts(server):
    expected = history(server.start())
    for first in range(0, len(WORDS), 1 if "WEIR_TEST_SCALE" in os.environ else 3):
        names = dict(zip(NAMES, (WORDS * 2)[first:], strict=False))
        renamed = [re.sub(r"(\w)_name", lambda found, names=names: names[found[1]], rows) for rows in expected]
        assert history(server, names) == renamed, names


def start_with_rows(server):
    server.start().rows("create database d; use d; create stable s (ts timestamp, v int) tags (g int)")
    server.rows("create table n (ts timestamp, x varchar(2)); insert into t using s tags (1) values (1, 5)", "/d")


def test_scripts_keep_their_reading(server):
    start_with_rows(server)
    server.rows("share table(1 2 as a, `x`y as b) as ordinary")
    for text, rows in {
        "insert into t values (2, 6)\ninsert into t values (3, 7)\nselect count(*) from t": [[3]],
        "create database e\nuse e\ncreate table u (ts timestamp,\n do int)\nshow tables\nshow e.tables": [["u"]],
        "x = 4\nselect * from t\nx": [[4]],
        "x, y = 4, 8; select * from t\ny": [[8]],
        "select * from t\nordinary": [[1, "x"], [2, "y"]],
        "select * from t where v > 1\nabs 3": [[3]],
        "select * from t\n(1 + 2)": [[3]],
        "select * from t limit 1\n'done'": [["done"]],
        "create database f\nsize(1 2)": [[2]],
        "show tables\nz = 2\nz": [[2]],
        "select a from ordinary\nwhere b in `y`z": [[2]],
        "select a from ordinary\nwhere b in 'y''z' or a in 2 -1": [[2]],
        "select a from ordinary\npi": [[3.141592653589793]],
        "select a from objByName('ordinary')\npi": [[3.141592653589793]],
        "select a from ordinary; select count(*) from t\nlog": [[3]],
        "select v from t where v in\n(exec max(v) from t)": [[7]],
        "select v `%, of it` from t where -9<-v limit 1": [[5]],
    }.items():
        assert server.rows(text, "/d") == rows, text
    answer = server.sql("drop table t;\nselect do + 1\nfrom t where", "/d")
    assert answer["code"] == 0x2600 and "line 3" in answer["desc"]
    assert server.rows("select count(*) from d.t") == [[3]]


def run_file(folder, text, *options, zone="UTC"):
    (folder / "input.sql").write_text(text)
    command = [BINARY, "--home", "home", "--mode", "csv", *options, "input.sql"]
    done = subprocess.run(
        command, cwd=folder, capture_output=True, text=True, timeout=60, env={**os.environ, "TZ": zone}
    )
    assert done.returncode == 0, done.stderr
    return done.stdout.split()


def test_files_have_the_lines_of_the_shell(tmp_path):
    (tmp_path / "more.dos").write_text("print 'included'")
    text = """#!server_ver: ver:3.3.5.0
#!charset: UTF-8
create database d \\
  keep 36500
use d
  # it's a comment; really
create table t (ts timestamp, \\
# between the lines
  do int, w int);
insert into t values (1, 6, 3) \\
  (2, 8, 2);
select do \\
  from t where w > 2 \\
  and do > 0;
select w \\
  w as ratio from t limit 1;
#include "more.dos"
;
select count(*) n from t
quit
select 1 never
"""
    assert run_file(tmp_path, text) == ["do", "6", "ratio", "1", "included", "n", "2"]


def test_a_formatted_file_keeps_its_lines(tmp_path):
    text = "#* note\nuse d;\nselect do\nfrom t \\\nwhere do > 1\n    and w < 2;\n#\n"
    (tmp_path / "a.sql").write_text(text.replace("do > 1", "do>1"))
    subprocess.run([BINARY, "fmt", "a.sql"], cwd=tmp_path, check=True, timeout=60)
    assert (tmp_path / "a.sql").read_text() == text


@pytest.mark.parametrize("origin", ["journal", "image", "sample"])
def test_stored_definitions_keep_their_reading(server, tmp_path, origin):
    sample = Path(__file__).parents[2] / "StoredFormats/readings"
    if origin == "sample":
        with tarfile.open(sample / "home.tar.gz") as archive:
            archive.extractall(tmp_path)
    else:
        run_file(tmp_path, (sample / "write.sql").read_text() + "flush database d;" * (origin == "image"))
    server.start().rows("insert into d.t values (1000, 7, 2)")
    assert server.rows("select return from d.v") == [[5]]
    assert server.rows("select try from d.o") == [[7]]
    assert server.rows("select * from d.scripted") == [[2]]
    script = """out = table(1:0, `ts`x, [TIMESTAMP, INT]); subscribeTable(, "tp", "a", -1, out, true)
        insert into d.t values (2000, 8, 2); exec x from out"""
    assert server.rows(script) == [[8]]


def test_errors_have_the_codes_and_words_of_tdengine(server):
    start_with_rows(server)
    stream = "create stream st into o as select max(v) from s interval(1s)"
    topic, view, user = (
        "create topic tp as database d",
        "create view vw as select 1",
        "create user ann pass 'Abcd_1234'",
    )
    for statement in (stream, topic, view, user):
        server.rows(statement, "/d")
    for statement, code, words in [
        ("create database d", 0x381, "Database already exists: d"),
        ("create database e precision 's'", 0x2619, "Invalid database option"),
        ("show create database e", 0x388, "Database not exist"),
        ("create stable s (ts timestamp, v int) tags (g int)", 0x360, "STable already exists"),
        ("create table t using s tags (1)", 0x603, "Table already exists"),
        ("create table u (v int, w int)", 0x2641, "First column must be timestamp"),
        ("create table u (ts timestamp, v int, v int)", 0x263C, "Duplicated column names"),
        ("create table u (ts timestamp, v text)", 0x2600, "syntax error"),
        ("create table u using s tags (1, 2)", 0x260D, "Tags number not matched"),
        ("drop stable gone", 0x362, "STable not exist: Table does not exist"),
        ("alter stable s add tag g int", 0x369, "Tag already exists"),
        ("alter stable s add column v int", 0x36B, "Column already exists"),
        ("alter table n add column x int", 0x263C, "Duplicated column names"),
        ("alter stable s drop tag h", 0x260E, "Invalid tag name"),
        ("alter table n drop column ts", 0x264A, "Primary timestamp column cannot be dropped"),
        ("alter table n modify column x varchar(1)", 0x264B, "Only varbinary/binary/nchar/geometry"),
        ("alter table t add column w int", 0x2649, "Invalid alter table statement"),
        ("insert into t values (1)", 0x263F, "Illegal number of columns"),
        ("insert into t values (1, 'x')", 0x216, "invalid int data: `x` is not a valid INT"),
        ("insert into t values (1, 3000000000)", 0x216, "int data overflow"),
        ("insert into t values ('x', 1)", 0x216, "invalid timestamp"),
        ("insert into t values (99999999999999999, 1)", 0x60B, "Timestamp data out of range"),
        ("insert into t (v) values (1)", 0x200, "Primary timestamp column should not be null"),
        ("insert into n values (1, 'abc')", 0x2653, "Value too long for column/tag"),
        ("select w from t", 0x2602, "Invalid column name: there is no column `w`"),
        ("select nothing(v) from t", 0x374, "Func not exists"),
        ("delete from t where v > 1", 0x2655, "The DELETE statement must only have"),
        ("drop table o", 0x3F3, "Stream must be dropped first"),
        (stream, 0x3F0, "Stream already exists"),
        ("drop stream gone", 0x3F1, "Stream not exist"),
        (topic, 0x3E0, "Topic already exists"),
        ("drop topic gone", 0x3E1, "Topic not exist"),
        (view, 0x4A0, "view already exists in db"),
        ("drop view gone", 0x4A1, "view not exists in db"),
        (user, 0x350, "User already exists"),
        ("drop user gone", 0x351, "Invalid user"),
    ]:
        answer = server.sql(statement, "/d")
        assert answer["code"] == code and answer["desc"].startswith(words), (statement, answer)
    assert server.sql("select * from t")["code"] == 0x2616


def test_only_clients_get_the_metadata_of_tdengine(server, tmp_path):
    start_with_rows(server)
    query = "select `vgroups`, `replica`, `minrows`, `comp` from information_schema.ins_databases where name = 'd'"
    answer = server.sql(query)
    assert [column[1] for column in answer["column_meta"]] == ["INT", "TINYINT", "INT", "TINYINT"]
    assert answer["data"] == [[1, 1, 100, 2]]
    assert server.sql("show dnodes")["column_meta"][2][:2] == ["vnodes", "SMALLINT"]
    assert [column[0] for column in server.sql("show create table d.t")["column_meta"]] == ["Table", "Create Table"]
    assert server.stop() == 0
    lines = run_file(tmp_path, f"x = {query}; print typestr(x.replica[0]); show create table d.t")
    assert lines[:2] == ["LONG", "table,create_table"]


def test_an_export_has_literals_and_is_loaded_again(tmp_path):
    columns = "(ts timestamp, b bool, i tinyint, u bigint unsigned, f float, s varchar(20), x varbinary(4))"
    text = rf"""create database d; use d; create table t {columns}; create table back {columns};
        insert into t values ('2024-05-01 08:00:00', true, 65, 18446744073709551615, 20.3, '5" a,b', '\x7f00')
          ('2024-05-01 08:00:01', null, null, null, null, '', null)
          ('2024-05-01 08:00:02', false, -128, 0, 0, 'it''s\n\\n\\', null);
        select * from t >> 'rows.csv'; insert into back file 'rows.csv';
        insert into t (ts) values ('2024-10-27T02:30:00+01:00'); select last(ts) from t >> 'late.csv';"""
    run_file(tmp_path, text, "--portable", zone="Europe/Berlin")
    assert (tmp_path / "rows.csv").read_text().splitlines() == [
        "ts,b,i,u,f,s,x",
        r'"2024-05-01 08:00:00.000",1,65,18446744073709551615,20.3,"5"" a,b","\x7F00"',
        '"2024-05-01 08:00:01.000",NULL,NULL,NULL,NULL,"",NULL',
        r""""2024-05-01 08:00:02.000",0,-128,0,0,'it''s\n\\n\\',NULL""",
    ]
    assert (tmp_path / "late.csv").read_text().split()[1] == '"2024-10-27T02:30:00.000+01:00"'
    run_file(tmp_path, "saveText(select * from d.back, 'back.csv', sqlValues=true)", zone="Europe/Berlin")
    assert (tmp_path / "back.csv").read_text() == (tmp_path / "rows.csv").read_text()


@pytest.mark.parametrize("words", [["rows.avro"], ["-c", "loadText('rows.avro')"], ["-c", "select * from 'rows.avro'"]])
def test_an_avro_file_points_to_the_copy_command(tmp_path, words):
    (tmp_path / "rows.avro").write_bytes(b"Obj\x01\x04\x14avro.codec\x0csnappy\x00")
    done = subprocess.run([BINARY, *words], cwd=tmp_path, capture_output=True, text=True, timeout=60)
    assert done.returncode != 0 and "weir copy" in done.stderr


def test_go_and_timer_stay_statements_in_a_file(tmp_path):
    text = "create database d\ngo\nuse d\ngo\ncreate table t (ts timestamp, v int)\ngo\ninsert into t values (1, 5);\n"
    text += "select v from t\ngo\nselect v + 1 w from t\ntimer\nselect 2;"
    assert run_file(tmp_path, text)[:6] == ["v", "5", "w", "6", "Time", "elapsed:"]


def test_a_path_in_single_quotes_keeps_its_backslashes(tmp_path):
    (tmp_path / "rows.csv").write_text("1,'C:\\temp\\new'\n2,'C:\\raw\\data'\n3,'a\\nb\\x'\n")
    text = "create database d; create table d.t (ts timestamp, s varchar(20)); insert into d.t file 'rows.csv';"
    assert run_file(tmp_path, text + "select s from d.t") == ["s", r"C:\temp\new", r"C:\raw\data", '"a', r'b\x"']


@pytest.mark.parametrize("line", ["desc t", "set max_binary_display_width 9", "start stream s"])
def test_nothing_runs_after_quit(tmp_path, line):
    text = "create database d; use d; create table t (ts timestamp, v int); insert into t values (1, 5);"
    assert run_file(tmp_path, f"{text} select v from t\nquit\n{line}\nselect 1 never;") == ["v", "5"]


@pytest.mark.parametrize("gap", [" ", "\n"])
def test_a_late_row_decides_how_an_insert_is_read(tmp_path, gap):
    text = "create database d keep 36500; use d; create table t (ts timestamp, v int, s varchar(9));"
    text += f"insert into t{gap}values (1, -1, 'a;)'),{gap}(2, null, \"b\") (3, 3, 'cc') (4, 4 -- four\n, 'it''s');"
    text += f"insert into t{gap}values (5, 5, 'ee') (6, 6, 'ff'); x = 7 8;"
    text += "insert into t values (7, 7, 'gg') (8, 8, 'hh') (9, x[1], `ii); select v, s from t;"
    assert run_file(tmp_path, text) == "v,s -1,a;) ,b 3,cc 4,it's 5,ee 6,ff 7,gg 8,hh 8,ii".split()
