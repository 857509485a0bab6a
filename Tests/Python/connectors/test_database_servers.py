"""`odbc::` and `mysql::` with PostgreSQL and MariaDB, judged by their own clients. `.ci/slow databases` runs them."""

import os

import pytest

from database_servers import MariaDB, PostgreSQL
from peers import allowing, certificate, client, printed, weir

pytestmark = pytest.mark.skipif("WEIR_DATABASE_SERVERS" not in os.environ, reason="a part of .ci/slow")
STRICT = "--warnings-as-errors"
SHOW = '\nfor (v in t.values()) print(typestr(v).strReplace("FAST ", "").split(" ")[0] + " " + string(v[0]))'


@pytest.fixture(scope="module")
def postgresql():
    with PostgreSQL() as server:
        yield server


@pytest.fixture(scope="module")
def mariadb():
    with MariaDB() as server:
        yield server


@pytest.fixture(params=["postgresql", "mariadb"])
def database(request):
    return request.getfixturevalue(request.param)


@pytest.mark.parametrize("locale", ["C", "C.UTF-8"])
def test_a_round_trip(database, tmp_path, locale):
    database.sql("drop table if exists Trip")
    script = rf"""c = odbc::connect("{database.source}")
        t = table([true] as b, ['x'] as c, [-2h] as h, [9007199254740993] as l, [2.1f] as f, [0.1 + 0.2] as d,
            [1969.12.31] as Born, [01:02:03.004] as t, [2300.03.02T01:02:03.004] as ts, ["'); --\\价😀?"] as 名,
            decimal128(["12345678901234567890.12"], 2) as e, blob(["a\\b"]) as x, symbol([`a]) as y)
        t = t[take(0 1, 600)].rename!(`y, "a`\" b")
        odbc::append(c, t, "Trip")
        u = odbc::query(c, "select * from Trip", t[0:0], 77)
        print(t.columnNames()[!each(eqObj, t.values(), u.values())].size())
        t = odbc::query(c, "select b, c, h, l, d, Born, 名 from Trip")
        print(t.columnNames().last())"""
    text = "'); --\\价😀?"
    shown = [
        "BOOL true",
        "CHAR x",
        "SHORT -2",
        "LONG 9007199254740993",
        f"DOUBLE {0.1 + 0.2}",
        "DATE 1969.12.31",
        f"STRING {text}",
    ]
    assert printed(tmp_path, script + SHOW, STRICT, LC_ALL=locale) == ["0", "名", *shown]
    row = ["0.30000000000000004", "01:02:03.004", "2300-03-02 01:02:03.004", text, "12345678901234567890.12"]
    assert database.sql("select d, t, ts, 名, e from Trip") == [row, ["NULL"] * 5] * 300


def test_long_strings_between_short_ones(database, tmp_path):
    length = "case when seq % 125 < 2 then seq else 1 end"
    query = f"select seq, concat(repeat('价', {length}), seq) as s from {database.numbers(10300)}"
    script = f't = odbc::query("{database.source}", "{query}")\nprint(concat(string(t.seq) + "\\t" + t.s, "\\n"))'
    assert [line.split("\t") for line in printed(tmp_path, script)] == database.sql(query)


def test_duplicates(database, tmp_path):
    database.sql("create table once (i int primary key)")
    script = f'odbc::append("{database.source}", table(1..1500 join 1 as i), `once, true, {{}})'
    assert "rolled back" in weir(tmp_path, script.format("false")).stderr
    assert database.sql("select count(*) from once") == [["0"]]
    printed(tmp_path, script.format("true"))
    assert database.sql("select count(*) from once") == [["1500"]]


def test_ignoring_duplicates_cuts_no_value(database, tmp_path):
    database.sql("create table narrow (i int primary key, s varchar(2))")
    script = f'odbc::append("{database.source}", table({{}} as k, {{}} as v), `narrow, ignoreDuplicates=true)'
    for row in [("[5000000000]", "[`a]"), ("[2]", "[`abc]")]:
        assert "rolled back" in weir(tmp_path, script.format(*row)).stderr
    printed(tmp_path, script.format("1 1", "`a`b"))
    assert database.sql("select * from narrow") == [["1", "a"]]


def test_losses_are_reported(postgresql, mariadb, tmp_path):
    values = ["'infinity'::timestamp", "'infinity'::date", "'01:02:03.5'::time", "(-32768)::smallint"]
    calls = [f'odbc::query("{postgresql.source}", "select {value} as v")' for value in values]
    calls.append(f'odbc::append("{postgresql.source}", table([nanotimestamp(1)] as v), `fine)')
    values = ["date '0000-00-00'", "time '100:00:00'", "timestamp '2040-01-01 00:00:00'", "18446744073709551615"]
    calls += [f'mysql::load(mysql::connect({mariadb.account}), "select {value} as v")' for value in values]
    for call in calls:
        run = weir(tmp_path, call)
        assert run.returncode == 0 and "column `v` (" in run.stderr, (call, run.stdout, run.stderr)


def test_zero_dates_are_losses_and_nulls_are_not(mariadb, tmp_path):
    mariadb.sql("""create table zeros (a datetime(6), b timestamp null, c date, note text);
        insert into zeros values (0, 0, 0, 'x'), (null, null, null, 'x'),
            ('2026-03-02 01:02:03.000004', '2026-03-02 01:02:03', '2026-03-02', 'x')""")
    for columns in ("a, b, c", "*"):
        script = f't = odbc::query("{mariadb.source}", "select {columns} from zeros{{}}")\nprint(count(t.a), max(t.a))'
        expected = ["1", "2026.03.02T01:02:03.000004000"]
        assert printed(tmp_path, script.format(" limit 1, 2"), STRICT) == expected
        run = weir(tmp_path, script.format(""))
        assert run.stdout.split() == expected and "0000-00-00 00:00:00" in run.stderr
        assert all(f"column `{name}` (" in run.stderr for name in "abc"), run.stderr


def test_the_types_and_options_of_mysql(mariadb, tmp_path):
    mariadb.sql("""create table `a b` (a tinyint, b int unsigned, c bit(9), d decimal(9, 2), e decimal(19, 0),
            f datetime, g time(3), h enum('x'), i varchar(31), j year) charset utf8mb4;
        insert into `a b` select 65, 4000000000 + seq, 258, -1.25, 7, '2026-03-02 01:02:03', '01:02:03.004', 'x', '😀',
            2026 from seq_1_to_5""")
    script = f"""use mysql
        c = connect({mariadb.account})
        s = extractSchema(c, "a b")
        print("a b" in showTables(c).Tables_in_test, s.type[3], s.column(2)[3], size(load(c, "a b", , 9, , true)))
        update s set type = "double" where name = "d"
        db = database("dfs://a", HASH, [LONG, 2], engine="TSDB")
        for (i in 0:2) p = loadEx(c, db, `p, `b, "test.`a b`", s, sortColumns=`b`f, keepDuplicates=LAST)
        print(exec sum(d) from p)
        t = load(c, "a b", , 2, 1)"""
    assert printed(tmp_path, script + SHOW, STRICT) == [
        *["true", "DECIMAL32(2)", "decimal(9,2)", "0", "-6.25", "CHAR A", "LONG 4000000003", "SHORT 258"],
        *["DECIMAL32 -1.25", "DECIMAL128 7", "DATETIME 2026.03.02T01:02:03", "TIME 01:02:03.004", "SYMBOL x"],
        *["STRING 😀", "INT 2026"],
    ]


def test_a_float_changes_no_other_column(mariadb, tmp_path):
    """A query with a `float` uses the binary protocol, and any other the text protocol."""
    values = {"tinyint": "-7", "bigint unsigned": "9223372036854775807", "int(5) zerofill": "42", "mediumint": "-8"}
    values |= {"bit(9)": "258", "decimal(30,4)": "-1.25", "double": "0.1e0 + 0.2e0", "double(7,2)": "2.6", "year": "0"}
    values |= {"double zerofill": "1e300", "date": "'0999-01-02'", "time(3)": "'23:02:03.004'", "enum('x')": "'x'"}
    values |= {"datetime": "'2026-03-02 01:02:03'", "timestamp(3) null": "'2026-03-02 01:02:03.04'", "set('a')": "'a'"}
    values |= {"varchar(30)": "'价😀'", "varchar(31)": "''", "longtext": "repeat('价', 9000)", "blob": "x'4100ff'"}
    columns = ", ".join(f"v{index} {kind}" for index, kind in enumerate(values))
    rows = f"({', '.join(values.values())}), ({', '.join(['null'] * len(values))})"
    mariadb.sql(f"create table wide ({columns}) charset utf8mb4; insert into wide values {rows}")
    query = "select *, null as none, round(v9, 2) as huge, v6 / 7 as part, cast(1 as {}) as one from wide"
    script = f"""c = mysql::connect({mariadb.account})
        t = mysql::load(c, "{query.format("float")}").dropColumns!(`one)
        u = mysql::load(c, "{query.format("double")}").dropColumns!(`one)
        print(t.columnNames()[!each(eqObj, t.values(), u.values())].size())
        t = mysql::load(c, "select sql_calc_found_rows cast(v0 as float) as x from wide limit 1")
        mysql::load(c, "select found_rows() as n").n[0]"""
    assert printed(tmp_path, script) == ["0", "2"]


@pytest.mark.parametrize("module", ["odbc", "mysql"])
def test_a_lost_connection_names_the_stored_rows(postgresql, mariadb, tmp_path, module):
    if module == "odbc":
        source, ending = postgresql.source, "select pg_terminate_backend(ID)"
        query = f"select seq, pg_backend_pid() as id from {postgresql.numbers(200000)}"
        load = f'odbc::query("{source}", "{query}", t, 1100, sever)'
    else:
        source, ending = mariadb.source, "kill ID"
        query = f"select seq, connection_id() as id from {mariadb.numbers(10**8)}"
        load = f'mysql::loadEx(mysql::connect({mariadb.account}), db, `t, `seq, "{query}", transform=sever)'
    script = f"""db = database("dfs://a", HASH, [LONG, 2])
        t = db.createPartitionedTable(table(1:0, [`seq], [LONG]), `t, `seq)
        def sever(rows) {{
            if (rows.seq[0] == 1) odbc::execute("{source}", "{ending}".strReplace("ID", string(rows.id[0])))
            return table(long(rows.seq) as seq)
        }}
        try {{ {load} }} catch (ex) {{ print(ex[1]) }}
        print(string(exec count(*) from t))"""
    error, count = printed(tmp_path, script)
    assert int(count) > 0 and f"; {count} rows were stored" in error


@pytest.mark.parametrize("read", ["odbc::query", "mysql::load"])
@pytest.mark.parametrize(
    ("rest", "first_line", "warning"),
    [
        ("do 1", "7", ""),
        ("select 'a', seq from seq_1_to_600; select 1", "7", "has 3 results"),
        ("signal sqlstate '45000' set message_text = 'no luck'", "no luck", ""),
        ("select 1; select * from absent", "absent' doesn't exist", ""),
        ("select exp(seq) from seq_1_to_900", "out of range", ""),
    ],
)
def test_a_procedure_is_read_to_its_end(mariadb, tmp_path, read, rest, first_line, warning):
    if (read, first_line) == ("odbc::query", "out of range"):
        # The manual lists this limit: `MADB_StmtMoreResults` of the driver ignores an error between rows.
        first_line, warning = "7", "has 2 results"
    mariadb.sql(f"delimiter //\ncreate or replace procedure p() begin select 7 as v; {rest}; end//")
    connection = f'odbc::connect("{mariadb.source}")' if "odbc" in read else f"mysql::connect({mariadb.account})"
    script = f"""c = {connection}
        try {{ print({read}(c, "call p()").v[0]) }} catch (ex) {{ print(ex[1]) }}
        {read}(c, "select 8 as v").v[0]"""
    run = weir(tmp_path, script)
    assert warning in run.stderr and bool(warning) == bool(run.stderr), run.stderr
    assert first_line in run.stdout.splitlines()[0] and run.stdout.endswith("\n8\n")


def test_several_statements_in_a_query(postgresql, tmp_path):
    script = f'odbc::query("{postgresql.source}", "select 7 as v; select 1 / {{}}, 2").v[0]'
    run = weir(tmp_path, script.format(1))
    assert run.stdout == "7\n" and "has 2 results" in run.stderr
    assert "division by zero" in weir(tmp_path, script.format(0)).stderr


def test_a_connection_outlasts_a_failed_import(database, tmp_path):
    script = f"""c = odbc::connect("{database.source}")
        try {{ odbc::query(c, "select seq from {database.numbers(30000)}", , 10, size) }} catch (ex) {{ print(ex[1]) }}
        odbc::execute(c, "create table later as select 7 as i")"""
    assert "must return a table" in printed(tmp_path, script)[0]
    assert database.sql("select i from later") == [["7"]]


def test_a_client_gets_no_socket_and_no_file(mariadb, server, tmp_path, monkeypatch):
    monkeypatch.setenv("MYSQL_UNIX_PORT", str(mariadb.folder / "socket"))
    monkeypatch.setenv("ODBCINI", str(tmp_path / "odbc.ini"))
    (tmp_path / "odbc.ini").write_text("[m]\n" + mariadb.source.replace(";", "\n"))
    session = client(server.start(*allowing(tmp_path, more=f"outboundHosts=localhost:{mariadb.port}\nodbcSources=m")))
    session.run(f'c = mysql::connect("localhost", {mariadb.port}, "root", "", "test")')
    mariadb.sql("create table copied (s text)")
    load = f"/**/ load data local infile '{tmp_path}/odbc.ini' into table copied"
    for call, message in [("mysql::load(c", "local infile"), ('odbc::execute("DSN=m"', "may open files")]:
        with pytest.raises(RuntimeError, match=message):
            session.run(f'{call}, "{load}")')
    assert mariadb.sql("select * from copied") == []
    assert session.run('mysql::load(c, "select user() as u").u[0]') == "root@127.0.0.1"


def test_tls(mariadb, tmp_path):
    def cipher(server, config):
        connection = f"mysql::connect({server.account}, {config})"
        return weir(tmp_path, f"""mysql::load({connection}, "show status like 'Ssl_version'").Value[0]""")

    # The server would refuse this user, if it got the login.
    stranger = mariadb.account.replace('"root", ""', '"stranger", "word"')
    for option in ("SSL_ENFORCE", "SSL_VERIFY_SERVER_CERT"):
        assert "SSL is required" in weir(tmp_path, f"mysql::connect({stranger}, {{{option}: true}})").stderr
    assert "stranger" not in (mariadb.folder / "log").read_text()
    certificate(tmp_path, "own")
    with MariaDB(f"--ssl-cert={tmp_path}/own.pem --ssl-key={tmp_path}/own.key") as secure:
        assert "TLS" in cipher(secure, "NULL").stdout and "TLS" in cipher(secure, '{caFile: "own.pem"}').stdout
        assert "TLS" in cipher(secure, "{SSL_ENFORCE: true}").stdout
        assert "certificate" in cipher(secure, "{SSL_VERIFY_SERVER_CERT: true}").stderr
