"""The state of a session in another database: its `row_count()`, and cancelled statements."""

import json
import os
import signal
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

import weir as package
from conftest import BINARY
from database_servers import DatabaseServer, MariaDB, PostgreSQL
from peers import eventually, printed, weir
from relay import Relay

pytestmark = pytest.mark.skipif("WEIR_DATABASE_SERVERS" not in os.environ, reason="a part of .ci/slow")
RAISE = "update t set v = v + 10"
SETUP = f"""drop database test; create database test; use test;
create table t (v int, s text); insert into t values (1, 'a'), (2, 'b');
delimiter //
create procedure raise_all() {RAISE}//
create procedure raise_and_commit() begin commit; {RAISE}; end//
"""
COUNTED = [
    RAISE,
    f"{RAISE} where v = 0",
    f"# raise the prices; it's time\n{RAISE}",
    f"-- it's time\n{RAISE}",
    f"/* a /* b */ {RAISE}",
    f"/*!40000 {RAISE} */",
    f"/*M!100100 {RAISE} */",
    f"{RAISE} where v > 0--1",
    r"delete from t where s not in ('O\'Neil', 'returning')",
    r'delete from t where s not in ("\"", ";", "returning")',
    "insert into t select v as `returning`, '$a$' from t",
    "replace into t values (3, 'c'), (4, 'd'), (5, 'e')",
    "insert into t values (3, 'c') returning v",
    "alter table t engine=MyISAM",
    "alter table t modify v bigint",
    "create table u as select * from t",
    "truncate t",
    "rename table t to u",
    "select max(v) into @v from t",
    "select * from t",
    "do 1 + 1",
    "set @a = 1",
    "call raise_all()",
    f"set statement max_statement_time=9 for {RAISE}",
    "set statement max_statement_time=9 for select 1 into @a",
    f"begin not atomic {RAISE}; end",
    f"if 1 then {RAISE}; end if",
    "analyze table t",
    "optimize table t",
    "# upkeep\noptimize table t",
    "optimize table t; -- upkeep",
    "/*!40000 optimize table t */",
    "values (1), (2)",
    "update missing set v = 1",
    "alter table missing engine=MyISAM",
]
# In a batch, the server takes a comment after a semicolon for a statement of its own.
SINGLE = [f"{RAISE}; # done"]
BATCHES = [f"do 1; {RAISE}", f"{RAISE}; do 1", f"truncate t; insert into t values (1, ''); {RAISE}"]


@pytest.fixture(scope="module")
def mariadb() -> Iterator[DatabaseServer]:
    with MariaDB() as server:
        yield server


@pytest.fixture(scope="module")
def postgresql() -> Iterator[DatabaseServer]:
    with PostgreSQL() as server:
        yield server


def count_of_own_client(server: DatabaseServer, statement: str) -> str:
    server.sql(SETUP)
    text = f"delimiter //\n{statement}\n//\nselect row_count()//"
    run = subprocess.run([*server.client, "--force"], input=text, capture_output=True, text=True)
    return run.stdout.splitlines()[-1]


@pytest.mark.parametrize("options", ["", ";OPTION=67108864", ";AUTO_RECONNECT=1", ";OPTION=71303168"])
def test_row_count_is_that_of_the_databases_own_client(mariadb: DatabaseServer, options: str) -> None:
    wrong = []
    with package.connect() as s:
        for statement in COUNTED + (BATCHES if "OPTION" in options else SINGLE):
            expected = count_of_own_client(mariadb, statement)
            for function in ["execute", "query"]:
                mariadb.sql(SETUP)
                count = s.run(f"""c = odbc::connect("{mariadb.source}{options}")
                    try {{ odbc::{function}(c, {json.dumps(statement)}) }} catch (e) {{ }}
                    odbc::query(c, "select row_count() as n, ';' as s").n[0]""")
                if str(count) != expected:
                    wrong.append((statement, function, count, expected))
    assert not wrong, "\n".join(map(str, wrong))


def test_a_new_connection_has_no_warnings(mariadb: DatabaseServer, tmp_path: Path) -> None:
    assert printed(tmp_path, f'odbc::query("{mariadb.source}", "show warnings").size()') == ["0"]


@pytest.mark.parametrize("end", ["", "odbc::close(c)", "d = syncDict(STRING, ANY, `links); d[`c] = c"])
@pytest.mark.parametrize("procedure", ["raise_all", "raise_and_commit"])
def test_a_call_after_an_append_keeps_its_count(
    mariadb: DatabaseServer, tmp_path: Path, procedure: str, end: str
) -> None:
    mariadb.sql(SETUP)
    script = f"""c = odbc::connect("{mariadb.source}"); odbc::execute(c, "begin")
        odbc::append(c, table([3] as v, [`c] as s), `t); odbc::execute(c, "call {procedure}()")
        print(odbc::query(c, "select row_count() as n").n[0]); {end}"""
    done = weir(tmp_path, script)
    assert done.stdout == "3\n" and ("inside a transaction" in done.stderr) == (procedure == "raise_all"), done


def test_rows_of_a_connection_that_is_lost_after_a_call_are_reported(mariadb: DatabaseServer, tmp_path: Path) -> None:
    mariadb.sql(SETUP)
    script = f"""c = odbc::connect("{mariadb.source}"); id = odbc::query(c, "select connection_id() as id").id[0]
        odbc::execute(c, "begin"); odbc::append(c, table([3] as v, [`c] as s), `t); odbc::execute(c, "call raise_all()")
        odbc::execute("{mariadb.source}", "kill " + string(id)); odbc::close(c)"""
    assert "discards 1 appended row" in weir(tmp_path, script).stderr


def test_unread_rows_are_noticed_without_backslash_escapes(mariadb: DatabaseServer, tmp_path: Path) -> None:
    mariadb.sql(SETUP)
    script = rf"""c = odbc::connect("{mariadb.source}"); odbc::execute(c, "set sql_mode = 'NO_BACKSLASH_ESCAPES'")
        odbc::execute(c, "insert into t values (3, 'C:\\')returning v"); odbc::query(c, "select 5")"""
    done = weir(tmp_path, script)
    assert done.returncode == 1 and "connect again" in done.stderr, done


def test_handler_is_refused_and_the_connection_goes_on(mariadb: DatabaseServer, tmp_path: Path) -> None:
    script = f"""c = odbc::connect("{mariadb.source}")
        try {{ odbc::query(c, "handler t read first") }} catch (e) {{ print(e[1]) }}
        odbc::query(c, "select 5 as v").v[0]"""
    refusal, value = printed(tmp_path, script)
    assert "cannot read the rows of `handler`" in refusal and value == "5"


def lose(server: DatabaseServer) -> str:
    """The statements that end the connection `c` in the server, and wait for that."""
    return f"""id = string(odbc::query(c, "select connection_id() as id").id[0]); other = "{server.source}"
        odbc::execute(other, "kill " + id)
        do {{ }} while (odbc::query(other, "select 1 from information_schema.processlist where id = " + id).size() > 0)
        """


@pytest.mark.parametrize("place", ["string", "odbc.ini"])
@pytest.mark.parametrize("option", ["AUTO_RECONNECT=1", "OPTION=4194304", "OPTION=71303168"])
def test_the_driver_replaces_a_lost_connection(
    mariadb: DatabaseServer, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, option: str, place: str
) -> None:
    mariadb.sql(SETUP)
    source = f"{mariadb.source};{option}"
    (tmp_path / "odbc.ini").write_text("[shop]\n" + source.replace(";", "\n") + "\n")
    monkeypatch.setenv("ODBCINI", str(tmp_path / "odbc.ini"))
    calls = [
        'print(odbc::query(c, "select v from t").size())',
        'print(odbc::query(c, "select row_count() as n").size())',
        'odbc::execute(c, "select 1")',
        "odbc::append(c, table([3] as v, [`c] as s), `t)",
        f'odbc::execute(c, "{RAISE}")',
        'print(odbc::query(c, "optimize table t").columns())',
    ]
    script = f'c = odbc::connect("{source if place == "string" else "DSN=shop"}")\n'
    assert printed(tmp_path, script + "".join(f"{lose(mariadb)}{call};\n" for call in calls)) == ["2", "1", "4"]
    assert mariadb.sql("select v from t order by v") == [["11"], ["12"], ["13"]]


@pytest.mark.parametrize("call", ['odbc::query(c, "select v from t")', "odbc::append(c, table([3] as v), `t)"])
def test_a_new_connection_does_not_hide_a_lost_transaction(mariadb: DatabaseServer, tmp_path: Path, call: str) -> None:
    mariadb.sql(SETUP)
    script = f"""c = odbc::connect("{mariadb.source};AUTO_RECONNECT=1")
        odbc::execute(c, "begin"); odbc::execute(c, "{RAISE}"); {lose(mariadb)}
        try {{ {call} }} catch (e) {{ print(e[1]) }}
        odbc::query(c, "select max(v) as v from t").v[0]"""
    error, value = printed(tmp_path, script)
    assert "SQLSTATE 08S01" in error and value == "2"


def test_a_statement_on_a_new_connection_is_cancelled(mariadb: DatabaseServer, tmp_path: Path) -> None:
    mariadb.sql(SETUP)
    script = f"""c = odbc::connect("{mariadb.source};AUTO_RECONNECT=1"); {lose(mariadb)}
        odbc::execute(c, "delete from t where v = 1 or sleep(600) >= row_count()")"""
    command = [BINARY, "--home", "home", "-c", script]
    with subprocess.Popen(command, cwd=tmp_path) as process:
        try:
            eventually(lambda: mariadb.sql(SLEEPING["mariadb"]) == [["1"]])
            process.send_signal(signal.SIGINT)
            assert process.wait(60) in (130, -signal.SIGINT)
        finally:
            process.kill()
    eventually(lambda: mariadb.sql(SLEEPING["mariadb"]) == [["0"]])
    assert mariadb.sql("select v from t order by v for update") == [["1"], ["2"]]


@pytest.mark.parametrize(
    ("start", "question"),
    [("do 0 + 0", "show warnings"), ("begin", "show warnings"), ("begin", "savepoint weir_probe")],
)
def test_a_loss_during_a_question_fails_the_append(
    mariadb: DatabaseServer, tmp_path: Path, start: str, question: str
) -> None:
    mariadb.sql(SETUP)
    with Relay(mariadb.port) as relay:
        relay.arm(None, request=question.encode())
        source = mariadb.source.replace(str(mariadb.port), str(relay.port))
        # The rows need two different statements, and the question about warnings lies between them.
        script = f"""c = odbc::connect("{source};AUTO_RECONNECT=1"); odbc::execute(c, "{start}")
            odbc::execute(c, "delete from t where v = 0"); odbc::append(c, table(1..1500 as v), `t)"""
        done = weir(tmp_path, script)
        assert relay.hit.is_set()
    assert (done.returncode, mariadb.sql("select count(*) from t")) == (1, [["2"]]), done.stderr


@pytest.mark.parametrize("options", ["", ";AUTO_RECONNECT=1"])
def test_a_session_in_another_encoding_gets_utf8(tmp_path: Path, options: str) -> None:
    question = """print(odbc::query(c, "select char_length('价格') as n").n[0])\n"""
    with MariaDB("--character-set-server=latin1 --skip-character-set-client-handshake") as server:
        again = lose(server) + question if options else ""
        lines = printed(tmp_path, f'c = odbc::connect("{server.source}{options}"); {question}{again}')
    assert lines == ["2"] * (2 if options else 1)


def test_a_lost_autocommit_fails_one_statement(mariadb: DatabaseServer, tmp_path: Path) -> None:
    mariadb.sql(SETUP)
    script = f"""c = odbc::connect("{mariadb.source};AUTO_RECONNECT=1")
        odbc::execute(c, "set autocommit = 0"); {lose(mariadb)}
        try {{ odbc::execute(c, "delete from t") }} catch (e) {{ print(e[1]) }}
        odbc::query(c, "select v from t").size()"""
    error, count = printed(tmp_path, script)
    assert "`autocommit`" in error and count == "2"


def test_an_outage_is_no_lasting_error(tmp_path: Path) -> None:
    with MariaDB() as server:
        script = f"""c = odbc::connect("{server.source};AUTO_RECONNECT=1"); odbc::execute(c, "do 1 + 1")
            odbc::execute("{server.source}", "shutdown")
            try {{ do {{ odbc::execute(c, "do 1 + 1") }} while (true) }} catch (e) {{ }}
            for (i in 1..3) try {{ odbc::execute(c, "do 1 + 1") }} catch (e) {{ print(e[1]) }}"""
        errors = printed(tmp_path, script)
    assert len(errors) == 3 and not any("connect again" in error for error in errors), errors


def test_the_probe_for_a_new_session_keeps_the_counts(mariadb: DatabaseServer, tmp_path: Path) -> None:
    mariadb.sql(SETUP + "create procedure last_count() select row_count() as n//")
    script = f"""c = odbc::connect("{mariadb.source};AUTO_RECONNECT=1")
        odbc::execute(c, "select sql_calc_found_rows v from t limit 1"); odbc::execute(c, "set @a = 1")
        print(odbc::query(c, "select found_rows() as n").n[0])
        odbc::execute(c, "{RAISE}"); print(odbc::query(c, "call last_count()").n[0])"""
    assert printed(tmp_path, script) == ["2", "2"]


# Each of these runs for ten minutes unless it is cancelled, and has changed a row by then.
SLOW = {
    "postgresql execute": 'odbc::execute(SOURCE, "delete from slow where v = 1 or pg_sleep(600) is null")',
    "postgresql query": 'odbc::query(SOURCE, "select pg_sleep(600) is null from slow")',
    "postgresql append": "odbc::append(SOURCE, table(3 4 as v), `slow)",
    "mariadb execute": 'odbc::execute(SOURCE, "delete from slow where v = 1 or sleep(600) >= 0")',
    "mariadb block": 'odbc::execute(SOURCE, "begin not atomic do sleep(600); delete from slow; end")',
    "mariadb query": 'odbc::query(SOURCE, "select sleep(600) from slow")',
    "mariadb append": "odbc::append(SOURCE, table(3 4 as v), `slow)",
    "mariadb load": 'mysql::load(mysql::connect(ACCOUNT), "select sleep(600) from slow")',
}
TRIGGERS = {
    "postgresql": """create or replace function pause() returns trigger language plpgsql
        as $$ begin perform pg_sleep(600 * (new.v - 3)); return new; end $$;
        create trigger pause before insert on slow for each row execute function pause()""",
    "mariadb": "create trigger pause before insert on slow for each row set @a = sleep(600 * (new.v - 3))",
}
SLEEPING = {
    "postgresql": "select count(*) from pg_stat_activity where wait_event = 'PgSleep'",
    "mariadb": "select count(*) from information_schema.processlist where state = 'User sleep'",
}


@pytest.mark.parametrize("way", ["Ctrl-C", "timeout", "cancelJob"])
@pytest.mark.parametrize("case", SLOW)
def test_a_stopped_statement_is_cancelled(request: pytest.FixtureRequest, tmp_path: Path, case: str, way: str) -> None:
    kind = case.split()[0]
    server = request.getfixturevalue(kind)
    server.sql(
        f"drop table if exists slow; create table slow (v int); insert into slow values (1), (2); {TRIGGERS[kind]}"
    )
    call = SLOW[case].replace("SOURCE", f'"{server.source}"').replace("ACCOUNT", getattr(server, "account", ""))

    def sleepers() -> int:
        return int(server.sql(SLEEPING[kind])[0][0])

    if way == "Ctrl-C":
        with subprocess.Popen([BINARY, "--home", "home", "-c", call], cwd=tmp_path) as process:
            try:
                eventually(sleepers)
                process.send_signal(signal.SIGINT)
                assert process.wait(60) in (130, -signal.SIGINT)
            finally:
                process.kill()
    with package.connect() as s:
        if way == "timeout":
            with pytest.raises(package.Interrupted):
                s.run(call, timeout=0.5)
        elif way == "cancelJob":
            s.run(f'def slow() {{ {call} }}; id = submitJob("slow", "", slow)')
            eventually(sleepers)
            s.run("cancelJob(id)")
        eventually(lambda: sleepers() == 0)
    # The lock waits for the end of the cancelled transaction.
    assert server.sql("select v from slow order by v for update") == [["1"], ["2"]]


def test_a_cancellation_that_fails_is_reported(mariadb: DatabaseServer, tmp_path: Path) -> None:
    mariadb.sql("create user alone with max_user_connections 1; grant all on test.* to alone")
    call = f'odbc::execute("{mariadb.source.replace("root", "alone")}", "do sleep(600)")'
    command = [BINARY, "--home", "home", "-c", call]
    with subprocess.Popen(command, cwd=tmp_path, stderr=subprocess.PIPE, text=True) as process:
        try:
            eventually(lambda: mariadb.sql(SLEEPING["mariadb"]) == [["1"]])
            process.send_signal(signal.SIGINT)
            errors = process.communicate(timeout=60)[1]
        finally:
            process.kill()
            mariadb.sql("kill user alone")
    assert "may still finish the interrupted statement" in errors and "max_user_connections" in errors


def test_an_id_from_before_the_servers_start_is_not_killed(mariadb: DatabaseServer, tmp_path: Path) -> None:
    # The first connection sees an early clock, as if the server had restarted since.
    mariadb.sql("create user early; grant all on test.* to early; set global init_connect = 'set timestamp = 1000'")
    call = f'odbc::execute("{mariadb.source.replace("root", "early")}", "do sleep(600)")'
    command = [BINARY, "--home", "home", "-c", call]
    with subprocess.Popen(command, cwd=tmp_path, stderr=subprocess.PIPE, text=True) as process:
        try:
            eventually(lambda: "do sleep(600)" in str(mariadb.sql("show processlist")))
            mariadb.sql("set global init_connect = ''")
            process.send_signal(signal.SIGINT)
            errors = process.communicate(timeout=60)[1]
        finally:
            process.kill()
            mariadb.sql("set global init_connect = ''; kill user early")
    assert "the server has restarted" in errors
