"""Everyday statements through each ODBC driver, beside pyodbc. `.ci/slow databases` runs them."""

import json
import os
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from database_servers import DatabaseServer, MariaDB, PostgreSQL, SQLite
from peers import weir

pytestmark = pytest.mark.skipif("WEIR_DATABASE_SERVERS" not in os.environ, reason="a part of .ci/slow")
# A driver may crash or hang, so pyodbc gets a process of its own. Only in a batch may it ask for further results.
PYODBC = """import pyodbc, sys
connection = pyodbc.connect(sys.argv[1], autocommit=True)
try:
    cursor = connection.execute(sys.argv[2])
    while "OPTION" in sys.argv[1] and cursor.nextset():
        pass
except pyodbc.Error:
    sys.exit(1)"""
ADD = "insert into t values (7)"
COMMON = [
    "create table u (v int)",
    "create view w as select * from t",
    "create index i on t (v)",
    "alter table t add column x int",
    "drop table if exists missing",
    "drop table missing",
    ADD,
    f"{ADD};",
    f"{ADD}; -- done",
    f"/* first; */ {ADD}",
    "insert into t values (7) returning v",
    "insert into t values (1)",
    "insert into t select v + 10 from t",
    "update t set v = v + 10",
    "delete from t where v = 99",
    "select * from t",
    "select '; select 1'",
    "with c as (select 1 as v) select * from c",
    "explain select * from t",
    "select 1; select 2",
    f"select 1; {ADD}",
    f"delete from t; {ADD}",
    f"{ADD}; select * from t",
    f"{ADD}; selec 1",
    f"begin; {ADD}; commit",
    f"begin; {ADD}; rollback",
    "select * from missing",
    "selec 1",
    "select ?",
    ";",
]
BODY = f"begin {ADD}; select 1; select 2; end"
OF_MARIADB = [
    f"create procedure q() {BODY}",
    f"create or replace procedure p() {BODY}",
    f"create or replace procedure p() begin {ADD}; delete from t; end",
    "create or replace function f() returns int begin declare x int; select 1 into x; return x; end",
    "create trigger g before insert on t for each row begin declare x int; set x = 1; end",
    f"create event e on schedule every 1 day do {BODY}",
    "call p()",
    "{call p()}",
    "call p(); call p()",
    "call missing()",
    f"begin not atomic {ADD}; select 1; select 2; end",
    f"if 1 then {ADD}; select 1; select 2; end if",
    f"if 1 then {ADD}; delete from t where v = 1; end if",
    "for i in 5..6 do insert into t values (i); select i; end for",
    "while 0 do select 1; select 2; end while",
    "set @a = 1; select @a",
    "analyze table t",
    "checksum table t",
    "optimize table t",
    "/* upkeep */ REPAIR TABLE t;",
    "/*!40000 optimize table t */",
    "values (1), (2)",
    "(values (1))",
    "xa recover",
    "cache index t in default",
    "set statement max_statement_time=9 for select * from t",
    "execute immediate 'select 1'",
    f"{ADD}; optimize table t",
    "set statement lock_wait_timeout=9 for alter table t add column x int",
    "delete from t where v = 1 returning v",
    "replace into t values (7) returning v",
    "flush tables",
    "show create table t",
]
OF_POSTGRESQL = [
    f"create or replace procedure p() language plpgsql as $$ begin {ADD}; perform 1; end $$",
    "create function f() returns int language sql begin atomic select 1; select 2; end",
    "call p()",
    "call missing()",
    f"do $$ begin {ADD}; raise notice 'done'; end $$",
    f"do $$ begin {ADD}; raise exception 'failed'; end $$",
    "vacuum t",
    "listen news",
    "show timezone",
]
OF_SQLITE = ["create trigger g after insert on t begin select 1; select 2; end", "pragma table_info(t)", "vacuum"]
TABLE = "create table t (v int primary key); insert into t values (1), (2);"
MARIADB_SETUP = (
    f"drop database test; create database test; use test; {TABLE}\ndelimiter //\ncreate procedure p() {BODY}"
)
# The server, more of its connection string, its own statements, and the script that resets it.
DRIVERS = {
    "MariaDB": (MariaDB, "", OF_MARIADB, MARIADB_SETUP),
    "MariaDB with batches": (MariaDB, ";OPTION=67108864", OF_MARIADB, MARIADB_SETUP),
    "PostgreSQL": (
        PostgreSQL,
        "",
        OF_POSTGRESQL,
        f"drop schema public cascade; create schema public; {TABLE} create procedure p() language sql as '{ADD}'",
    ),
    "SQLite": (
        SQLite,
        "",
        OF_SQLITE,
        f"drop view if exists w; drop table if exists u; drop table if exists t; {TABLE}",
    ),
}


@pytest.fixture(scope="module")
def servers() -> Iterator[dict[type, DatabaseServer]]:
    with MariaDB() as mariadb, PostgreSQL() as postgresql, SQLite() as sqlite:
        yield {MariaDB: mariadb, PostgreSQL: postgresql, SQLite: sqlite}


@pytest.mark.parametrize(
    ("driver", "statement"), [(name, text) for name, (_, _, own, _) in DRIVERS.items() for text in COMMON + own]
)
def test_a_statement_has_the_outcome_of_pyodbc(servers: dict, tmp_path: Path, driver: str, statement: str) -> None:
    kind, options, _, setup = DRIVERS[driver]
    server, source = servers[kind], servers[kind].source + options
    server.sql(setup)
    status = subprocess.run([sys.executable, "-c", PYODBC, source, statement], timeout=60).returncode
    expected = server.sql("select v from t order by v")
    assert status in (0, 1)
    for function in ["execute", "query"]:
        server.sql(setup)
        done = weir(
            tmp_path,
            f"""c = odbc::connect("{source}")
            try {{ odbc::{function}(c, {json.dumps(statement)}); print(0) }} catch (e) {{ print(1) }}
            print(odbc::query(c, "select 5 as v").v[0]); odbc::close(c)""",
        )
        assert (done.returncode, done.stdout.split()) == (0, [str(status), "5"]), (function, done.stderr)
        assert server.sql("select v from t order by v") == expected, function


@pytest.mark.parametrize("statement", COMMON + OF_MARIADB)
def test_the_mysql_module_outlasts_a_statement(servers: dict, tmp_path: Path, statement: str) -> None:
    """`mysql::` only reads, so it may refuse the statement. Its connection must go on."""
    server = servers[MariaDB]
    server.sql(MARIADB_SETUP)
    done = weir(
        tmp_path,
        f"""c = mysql::connect({server.account})
        try {{ rows = mysql::load(c, {json.dumps(statement)}) }} catch (e) {{ }}
        print(mysql::load(c, "select 5 as v").v[0]); mysql::close(c)""",
    )
    assert (done.returncode, done.stdout.split()) == (0, ["5"]), done.stderr


def test_the_rows_of_an_upkeep_statement_are_read(servers: dict, tmp_path: Path) -> None:
    servers[MariaDB].sql(MARIADB_SETUP)
    servers[MariaDB].sql("create table parted (v int) partition by hash (v) partitions 2")
    script = f"""c = odbc::connect("{servers[MariaDB].source}")
        print(odbc::query(c, "optimize table parted").Op[0])
        print(odbc::query(c, "alter table parted check partition p0").Op[0])
        print(odbc::query(c, "set statement max_statement_time=9 for call p()").size())"""
    assert weir(tmp_path, script).stdout.split() == ["optimize", "check", "1"]


@pytest.mark.parametrize("options", ["", ";OPTION=67108864"])
@pytest.mark.parametrize(
    "statement", ["help 'x'", "/*!40000 select 1 */", "insert into t values (9)returning v", "select(1)"]
)
def test_rows_that_the_driver_cannot_read_are_an_error(
    servers: dict, tmp_path: Path, statement: str, options: str
) -> None:
    servers[MariaDB].sql(MARIADB_SETUP)
    script = f"""c = odbc::connect("{servers[MariaDB].source}{options}"); odbc::execute(c, {json.dumps(statement)})
        try {{ odbc::append(c, table([5] as v), `t) }} catch (e) {{ print(`refused) }}
        odbc::query(c, "select 5")"""
    done = weir(tmp_path, script)
    assert (done.returncode, done.stdout) == (1, "refused\n") and "connect again" in done.stderr


@pytest.mark.parametrize("start", ["select 1", "begin"])
def test_a_failed_append_is_not_blamed_for_another_table(servers: dict, tmp_path: Path, start: str) -> None:
    server = servers[MariaDB]
    server.sql("""create or replace table once (v int primary key); create or replace table audit (v int) engine=MyISAM;
        create trigger noted before insert on once for each row insert into audit values (new.v)""")
    script = f"""c = odbc::connect("{server.source}"); odbc::execute(c, "{start}")
        odbc::append(c, table(1 2 1 as v), `once)"""
    wanted = "no row was appended" if start == "begin" else "rolled back, except in other tables"
    assert wanted in weir(tmp_path, script).stderr and server.sql("select count(*) from once") == [["0"]]


@pytest.mark.parametrize("statement", ["copy t to stdout", "COPY t FROM STDIN", "select 2; copy (select 1) to stdout"])
def test_a_copy_with_the_client_is_refused(servers: dict, tmp_path: Path, statement: str) -> None:
    for function in ["execute", "query"]:
        done = weir(tmp_path, f'odbc::{function}("{servers[PostgreSQL].source}", "{statement}")')
        assert done.returncode == 1 and "cannot carry the rows" in done.stderr


@pytest.mark.parametrize(
    ("kind", "rule"), [(PostgreSQL, "deferrable initially deferred"), (SQLite, "on conflict rollback")]
)
def test_a_rollback_by_the_database_is_reported(servers: dict, tmp_path: Path, kind: type, rule: str) -> None:
    server = servers[kind]
    server.sql(f"create table ruled (v int primary key {rule})")
    script = f"""c = odbc::connect("{server.source}")
        try {{ odbc::append(c, table(1 1 as v), `ruled) }} catch (e) {{ print(e[1]) }}
        odbc::append(c, table([2] as v), `ruled)"""
    done = weir(tmp_path, script)
    assert done.returncode == 0 and "the transaction was rolled back" in done.stdout, done
    assert server.sql("select v from ruled") == [["2"]]


def test_an_error_after_the_results_of_a_compound_statement_is_reported(servers: dict, tmp_path: Path) -> None:
    statement = "if 1 then select 1; select 2; signal sqlstate '45000' set message_text = 'late'; end if"
    for function in ["execute", "query"]:
        done = weir(tmp_path, f'odbc::{function}("{servers[MariaDB].source}", "{statement}")')
        assert done.returncode == 1 and "late (SQLSTATE" in done.stderr


@pytest.mark.parametrize(
    ("engine", "start"),
    [(engine, "select 1") for engine in ["InnoDB", "MyISAM", "Aria", "MEMORY"]]
    + [("InnoDB", "begin"), ("MyISAM", "begin")],
)
def test_a_failed_append_says_whether_rows_stay(servers: dict, tmp_path: Path, engine: str, start: str) -> None:
    server = servers[MariaDB]
    server.sql(f"create or replace table once (v int primary key) engine={engine}")
    script = f"""c = odbc::connect("{server.source}"); odbc::execute(c, "{start}")
        odbc::append(c, table(1..2499 join 1..501 as v), `once)"""
    message = weir(tmp_path, script).stderr.splitlines()[0]
    undone = "no row was appended" if start == "begin" else "the transaction was rolled back"
    outcome = (undone in message, "keeps the rows" in message, server.sql("select count(*) from once"))
    assert outcome == ((True, False, [["0"]]) if engine == "InnoDB" else (False, True, [["2499"]])), message
