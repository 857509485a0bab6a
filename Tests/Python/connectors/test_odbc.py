"""`odbc::` with SQLite, judged by Python's own client, and the databases that a server's clients may reach."""

import select
import signal
import socket
import sqlite3
import subprocess

import pytest

from conftest import BINARY
from peers import HOST, client, eventually, printed, weir

CONNECT = 'c = odbc::connect("Driver=SQLite3;Database=a.db")\n'
NUMBERS = "with recursive n(i) as (select 1 union all select i + 1 from n limit {})"


@pytest.fixture
def database(tmp_path):
    connection = sqlite3.connect(tmp_path / "a.db", isolation_level=None)
    yield connection
    connection.close()


def test_values_are_bound_and_names_are_quoted(database, tmp_path):
    script = r"""t = table([true, NULL] as b, [5000000000, NULL] as l, [0.1 + 0.2, NULL] as d, [2026.03M, NULL] as m,
            [2026.03.02T01:02:03.000000004, NULL] as n, ["'); --\\价?", ""] as s, blob(["ab", ""]) as x,
            decimal128(["12345678901234567890.12", ""], 2) as e).rename!(`b, 'a" ?')
        odbc::append(c, t, 'my "t"; x')
        odbc::append(c, t, 'main.my "t"; x')
        u = odbc::query(c, 'select * from "my ""t""; x" limit 2', t[0:0])
        print(all(each(eqObj{, , 9}, t.values(), u.values())))"""
    assert printed(tmp_path, CONNECT + script, "--warnings-as-errors") == ["true"]
    rows = database.execute('select * from "my ""t""; x"')
    first = (1, 5000000000, 0.1 + 0.2, "2026-03-01", "2026-03-02 01:02:03.000000004", "'); --\\价?", b"ab")
    assert rows.fetchall() == [(*first, "12345678901234567890.12"), (None,) * 8] * 2
    assert rows.description[0][0] == 'a" ?'


def test_sqlite_keeps_no_memory_statistics(tmp_path):
    script = """odbc::execute(c, "pragma hard_heap_limit = 500000")
        odbc::query(c, "select length(randomblob(900000)) / 100000 as n").n[0]"""
    assert printed(tmp_path, CONNECT + script) == ["9"]


def test_columns_widen_and_strings_stay_whole(database, tmp_path):
    database.execute("create table t (a int, b int, c int, d int, e datetime, s varchar(2))")
    rows = [(1, 1, 1, 1, None, "价" * 5000), (2, 5000000000, 2.5, "x", "9999-12-31 00:00:00", "y" * 1000)]
    database.executemany("insert into t values (?, ?, ?, ?, ?, ?)", rows)
    script = """t = odbc::query(c, "select *, a + 1, a from t", , 1)
        print(concat(schema(t).colDefs.typeString, " "), t.b, t.c, t.d, t.s[0], t.s[1])"""
    types = "INT LONG DOUBLE STRING TIMESTAMP STRING INT INT"
    values = ["[1,5000000000]", "[1,2.5]", '["1","x"]', rows[0][5], rows[1][5]]
    assert printed(tmp_path, CONNECT + script, "--warnings-as-errors") == [types, *values]
    run = weir(tmp_path, CONNECT + 'odbc::query(c, "select b from t", table(1:0, [`b], [INT])).b')
    assert run.returncode == 1 and 'does not fit the INT column `b` ("5000000000")' in run.stderr


def test_batches_and_an_error_between_them(tmp_path):
    script = f"""t = database("dfs://a", HASH, [INT, 2]).createPartitionedTable(table(1:0, [`i], [INT]), `t, `i)
        print(odbc::query(c, "{NUMBERS.format(7)} select i from n", table(1:0, [`n], [INT]), 3,
            rows -> table([size(rows)] as n)).n)
        try {{ odbc::query(c, "{NUMBERS.format(9)} select iif(i = 8, json('x'), i) from n", t, 3) }}
        catch (ex) {{ print(ex[1]) }}
        print(exec sum(i) from t)
        print(size(odbc::query(c, "select 1 where 0")))"""
    sizes, error, *rest = printed(tmp_path, CONNECT + script)
    assert (sizes, rest) == ("[3,3,1]", ["21", "0"]) and "6 rows were stored" in error


def test_an_append_is_atomic(database, tmp_path):
    database.execute("create table t (i int primary key)")
    script = CONNECT + "odbc::append(c, table(1..1500 join 1 as i), `t, false, {})"
    assert "rolled back" in weir(tmp_path, script.format("false")).stderr
    assert database.execute("select count(*) from t").fetchone() == (0,)
    printed(tmp_path, script.format("true"))
    assert database.execute("select count(*) from t").fetchone() == (1500,)


def test_jobs_share_a_connection(database, tmp_path):
    database.execute("create table t (i int)")
    script = """use odbc
        def put(c, i) { append(c, table([i] as i), `t); return size(odbc::query(c, "select 1")) }
        print(sum(peach(put{c}, 1..8)))"""
    assert printed(tmp_path, CONNECT + script, "--warnings-as-errors") == ["8"]
    assert database.execute("select sum(i) from t").fetchone() == (36,)


@pytest.mark.parametrize(
    ("script", "message"),
    [
        ('odbc::query(c, "select * from missing")', "no such table: missing"),
        ('odbc::close(c); odbc::execute(c, "select 1")', "the connection is closed"),
        ('odbc::query(c, "select 1, 2", table([1] as a))', "2 columns, but the table has 1"),
        ("""odbc::query(c, "select 'x'", table([1] as a))""", 'the string "x" does not fit the INT column'),
        ('odbc::query(c, "select rootpage from sqlite_master", table([today()] as a))', "cannot be read as DATE"),
        ('odbc::query(c, "select 1", , 0)', "must be positive"),
        ('odbc::query(c, "select 1", , , t -> odbc::query(c, "select 2"))', "second connection"),
        ("odbc::append(c, table([complex(1, 2)] as z), `t)", "no type for the column `z`"),
        ('odbc::query("Driver=./missing.so;PWD=sesame", "select 1")', "PWD=******"),
        ('odbc::connect("Driver=Missing")', "such as libsqliteodbc"),
        ('loop(odbc::connect, take("Driver=SQLite3;Database=a.db", 256))', "256 connections"),
        ("mysql::showTables(c)", "a connection of `mysql::connect`"),
    ],
)
def test_errors(tmp_path, script, message):
    run = weir(tmp_path, CONNECT + script)
    assert run.returncode == 1 and message in run.stderr and "sesame" not in run.stderr, run.stderr


def test_a_simulation_and_a_missing_library(tmp_path):
    assert "cannot connect" in weir(tmp_path, CONNECT, "--simulate").stderr
    assert "install the package libodbc2" in weir(tmp_path, CONNECT, WEIR_LIBODBC="./missing.so").stderr
    assert not (tmp_path / "a.db").exists()


def test_ctrl_c_ends_an_endless_query(tmp_path):
    query = f"{NUMBERS.format(-1)} select i from n where i < 2"
    script = f"""share streamTable(1:0, [`i], [INT]) as t
        go
        subscribeTable(, `t, `a, 0, rows -> saveTextFile("", "begun"))
        odbc::query(c, "{query}", t, 1)"""
    with subprocess.Popen([BINARY, "-c", CONNECT + script], cwd=tmp_path, stdout=subprocess.PIPE) as process:
        try:
            eventually((tmp_path / "begun").exists)
            process.send_signal(signal.SIGINT)
            assert process.wait(30) in (130, -signal.SIGINT)
        finally:
            process.kill()


def test_cancel_job_ends_a_statement(database, tmp_path):
    database.execute("create table t as select 1 as i")
    script = f"""def spin(c) {{ odbc::execute(c, "insert into t {NUMBERS.format(-1)} select i from n where i < 9") }}
        id = submitJob("spin", "", spin, c)
        do {{ sleep(10) }} while (!exists("a.db-journal"))
        cancelJob(id)
        do {{ sleep(10) }} while (exists("a.db-journal"))"""
    assert "may still finish" not in weir(tmp_path, CONNECT + script).stderr
    assert database.execute("select * from t").fetchall() == [(1,)]


def test_clients_get_only_listed_sources_and_hosts(server, tmp_path, monkeypatch):
    sources = "".join(f"[{name}]\nDriver=SQLite3\nDatabase={tmp_path}/{name}.db\n" for name in "ab")
    (tmp_path / "odbc.ini").write_text(sources)
    (tmp_path / "weir.cfg").write_text("odbcSources=other, a")
    (tmp_path / "start.dos").write_text(CONNECT + "d = syncDict(STRING, ANY, `links); d[`c] = c")
    monkeypatch.setenv("ODBCINI", str(tmp_path / "odbc.ini"))
    session = client(server.start(tmp_path / "start.dos", "--config", tmp_path / "weir.cfg"))
    assert session.run('odbc::query("Dsn=a; uid=ann;PWD=x;", "select 7 as attach_id").attach_id[0]') == 7
    for source in ['"DSN=b"', '"DSN=a;DSN=b"', '"DSN=a;Database=b.db"', '"Driver=SQLite3;Database=b.db"', "links[`c]"]:
        with pytest.raises(RuntimeError, match="odbcSources"):
            session.run(f'odbc::execute({source}, "create table t (i int)")')
    assert session.run('odbc::query("DSN=a", "select {fn abs(-7)} as reattach").reattach[0]') == 7
    statements = [("execute", f"{word} 'b.db' as b") for word in ["ATTACH", "at{x}tach", "{fn at}tach"]]
    calls = ["Blob_Export(x'41', 'b.db')", "blob_import('odbc.ini')", "load_extension('./b')", "fts3_tokenizer('b')"]
    for function, sql in [*statements, ("query", "vacuum into 'b.db'"), *[("query", f"select {c}") for c in calls]]:
        with pytest.raises(RuntimeError, match="may open files"):
            session.run(f'odbc::{function}("DSN=a", "{sql}")')
    assert not list(tmp_path.rglob("b.db"))
    with socket.create_server((HOST, 0)) as listener:
        port = listener.getsockname()[1]
        for host, message in [(HOST, "outboundHosts does not list"), (f"{HOST},{HOST}", "one name or IP address")]:
            with pytest.raises(RuntimeError, match=message):
                session.run(f'mysql::connect("{host}", {port}, "ann", "", "")')
        assert not select.select([listener], [], [], 0)[0]
