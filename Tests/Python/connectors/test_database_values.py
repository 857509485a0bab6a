"""Values, zones and transactions in other databases, judged by their own clients.

SQLite always runs. `.ci/slow databases` adds PostgreSQL and MariaDB.
"""

import os
import re
import subprocess
from datetime import datetime
from decimal import Decimal
from functools import partial
from ipaddress import ip_address
from uuid import UUID

import pytest

from conftest import BINARY
from database_servers import MariaDB, PostgreSQL, SQLite
from peers import printed, weir
from relay import Relay

KINDS = {"sqlite": SQLite, "postgresql": PostgreSQL, "mariadb": MariaDB}
only = partial(pytest.mark.parametrize, "database", indirect=True)
SERVERS = ["postgresql", "mariadb"]
TOKYO = "set timezone 'Asia/Tokyo';\n"


@pytest.fixture(scope="module", params=KINDS)
def database(request):
    if request.param != "sqlite" and "WEIR_DATABASE_SERVERS" not in os.environ:
        pytest.skip("a part of .ci/slow")
    with KINDS[request.param]() as server:
        server.kind, server.connect = request.param, f'c = odbc::connect("{server.source}")\n'
        yield server


def warnings(run):
    assert run.returncode == 0, run.stderr
    return re.findall(r"\[([a-z-]+)\]$", run.stderr, re.M)


# Each family has the columns of SQLite, PostgreSQL and MariaDB, and values as a script and a client write them.
NUMBERS = "smallint; int; bigint; real; double precision; decimal(10,2); decimal(38,10)"
FAMILIES = {
    "number": (
        [NUMBERS, NUMBERS + "; numeric; boolean", NUMBERS + "; tinyint; float; double(7,2)"],
        {"true": "1", "char(0)": "0", "char(65)": "65", "char(-7)": "-7", "-300h": "-300", "16777217": "16777217"}
        | {"9007199254740993": "9007199254740993", "2.5f": "2.5", "2.6": "2.6", "3.0": "3", "0.1 + 0.2": str(0.1 + 0.2)}
        | {'decimal32("1.25", 2)': "1.25", 'decimal64("1.255", 3)': "1.255", '"2.6"': "2.6"}
        | {'decimal128("1234567890123456789.1", 1)': "1234567890123456789.1", "1234567.5f": "1234567.5"},
    ),
    "moment": (
        ["datetime", "date; timestamp(0); timestamp(3); timestamp", "date; datetime; datetime(3); datetime(6)"],
        {"2024.03M": "2024-03-01", "1969.12.31": "1969-12-31", "datehour(2024.03.10T02:00:00)": "2024-03-10 02:00"}
        | {"2024.03.10T02:30:01": "2024-03-10 02:30:01", "2300.03.10T02:30:01.004": "2300-03-10 02:30:01.004"}
        | {"2024.03.10T02:30:01.000004000": "2024-03-10 02:30:01.000004"},
    ),
    "clock": (
        ["time", "time(0); time(3); time", "time; time(3); time(6)"],
        {"01:02m": "01:02", "01:02:03": "01:02:03", "01:02:03.004": "01:02:03.004"}
        | {"01:02:03.000004000": "01:02:03.000004"},
    ),
    "text": (
        ["text; varchar(3)", "text; varchar(3)", "text charset utf8mb4; varchar(3) charset utf8mb4"],
        {"'7'": "7", '"Größe价😀"': "Größe价😀", '"abc  "': "abc  ", "symbol([`a])[0]": "a", 'blob("ab")': "ab"}
        | {"0.1": "0.1", "0.1 + 0.2": str(0.1 + 0.2), "-12": "-12", 'ipaddr("10.0.0.1")': "10.0.0.1"}
        | {f'uuid("{text}")': text for text in ["5d212a78-cc48-e3b1-4235-b4d91473ee87"]}
        | {f'int128("{text}")': text for text in ["e1671797c52e15f763380b45e841ec32"]}
        | {"zero": "A\0B"},
    ),
    "uuid": (
        ["uuid", "uuid", "uuid"],
        {f'uuid("{text}")': text for text in ["5d212a78-cc48-43b1-8235-b4d91473ee87"]},
    ),
    "address": (["inet", "inet", "inet6"], {'ipaddr("2001:db8::1")': "2001:db8::1"}),
    "bytes": (
        ["blob", "bytea", "blob; binary(4)"],
        {"zero": "A\0B", "blob(zero)": "A\0B", "'A'": "A", "high": "\udcff"},
    ),
}
PARSERS = {
    "number": lambda text: Decimal({"t": "1", "f": "0"}.get(text, text)),
    "moment": datetime.fromisoformat,
    "clock": lambda text: datetime.fromisoformat("2000-01-01 " + text),
    "uuid": UUID,
    "address": ip_address,
}


def shown(database, name, family, column):
    """The expression that gives all digits or bytes of a value."""
    if family not in PARSERS:
        binary = name if family == "bytes" else f"textsend({name})"
        return f"encode({binary}, 'hex')" if database.kind == "postgresql" else f"hex({name})"
    if database.kind == "sqlite":
        return f"iif(typeof({name}) = 'real', quote({name}), {name})"
    return f"cast({name} as double)" if column == "float" else name


def are_equal(database, family, found, text):
    if family not in PARSERS:
        return bytes.fromhex(found) == text.encode(errors="surrogateescape")
    if family == "number" and database.kind == "sqlite" and "e" in found:
        # These come with more digits than tell them apart, so the shortest ones count too.
        return Decimal(text) in (Decimal(found), Decimal(str(float(found))))
    return PARSERS[family](found) == PARSERS[family](text)


@pytest.mark.optimised
@pytest.mark.parametrize(("locale", "zone"), [("C.UTF-8", ""), ("C", "set timezone 'America/New_York';")])
def test_a_value_arrives_equal_or_with_a_warning(database, tmp_path, locale, zone):
    cases = [
        (family, column, expression, text)
        for family, (columns, values) in FAMILIES.items()
        for column in columns[list(KINDS).index(database.kind)].split("; ")
        for expression, text in values.items()
    ]
    # One table has a column for each case, and an append names its column.
    columns = ", ".join(f"v{index} {case[1]}" for index, case in enumerate(cases))
    database.sql(f"drop table if exists trip; create table trip ({columns})")
    (tmp_path / "bytes").write_bytes(b"A\0B\xff")
    script = (
        f"""{zone}{database.connect}f = file("bytes"); zero = concat(f.readBytes(3)); high = concat(f.readBytes(1))\n"""
    )
    if database.kind == "sqlite":
        script += 'odbc::execute(c, "pragma synchronous = off")\n'
    readers = ["odbc::query(c, sql, t[0:0])"]
    if database.kind == "mariadb":
        script += f"m = mysql::connect({database.account})\n"
        readers.append("mysql::load(m, sql, t.schema().colDefs, , , true)")
    for index, (_, _, expression, _) in enumerate(cases):
        script += f'sql = "select v{index} from trip where v{index} is not null"; '
        script += f"""t = table([{expression}] as v{index})
            try {{ odbc::append(c, t, "trip") }} catch (ex) {{ print("refused {index}") }}\n"""
        for way, reader in enumerate(readers):
            test = f'if (size(u) == 1 and u.column(0)[0] == t.column(0)[0]) print("back {index} {way}")'
            script += f'try {{ u = {reader}; {test} }} catch (ex) {{ print("unread {index} {way}") }}\n'
    (tmp_path / "trip.dos").write_text(script)
    environment = {**os.environ, "LC_ALL": locale, "TZ": "UTC"}
    run = subprocess.run([BINARY, "trip.dos"], cwd=tmp_path, env=environment, capture_output=True, errors="replace")
    assert run.returncode == 0, run.stderr
    queries = [
        f"select {n}, {shown(database, f'v{n}', *case[:2])} from trip where v{n} is not null"
        for n, case in enumerate(cases)
    ]
    stored, said, faults = dict(database.sql(";\n".join(queries))), run.stdout.splitlines(), []
    for index, (family, column, expression, text) in enumerate(cases):
        if f"refused {index}" in said:
            assert str(index) not in stored and expression not in ("true", "2024.03M", "01:02m", "'7'"), cases[index]
            continue
        found = stored[str(index)]
        lines = [int(line) for line in re.findall(rf"trip.dos:(\d+):.*`v{index}`", run.stderr)]
        first = script[: script.index(f" as v{index})")].count("\n") + 1
        is_equal = are_equal(database, family, found, text)
        if is_equal == (first + 1 in lines):
            faults.append((column, expression, found, "false warning" if is_equal else "silent change"))
        for way, reader in enumerate(readers):
            is_back = first + 2 + way in lines or f"unread {index} {way}" in said or f"back {index} {way}" in said
            # A number in a string comes back in the database's spelling.
            if is_equal and not is_back and expression != '"2.6"':
                faults.append((column, expression, found, f"changed on the way back by {reader}"))
        assert expression != "true" or all(f"back {index} {way}" in said for way in range(len(readers))), column
    assert not faults, "\n".join(map(str, faults))


@only(["mariadb"])
def test_a_float_keeps_all_its_digits(database, tmp_path):
    database.sql("""create table floats (n int, x float); insert into floats values
        (1, 2.6), (2, 1234567.5), (3, 1.0000001), (4, 123456792), (5, -1.2345678e-20), (6, 1e20), (7, null)""")
    exact = ", ".join(row[0] for row in database.sql("select cast(x as double) from floats order by n"))
    for reader in [
        'odbc::query(c, "select x from floats order by n", table(1:0, [`x], [KIND])).x',
        'mysql::load(m, "select x from floats order by n", table([`x] as name, [`KIND] as type)).x',
        'mysql::load(m, "floats", table(`n`x as name, `INT`KIND as type)).x',
    ]:
        script = f"{database.connect}m = mysql::connect({database.account})\n"
        for kind in ("FLOAT", "DOUBLE"):
            script += f"print(all(float({reader.replace('KIND', kind)}) == float([{exact}])))\n"
        run = weir(tmp_path, script + f'print(concat({reader.replace("KIND", "STRING")}, " "))')
        texts = ["2.6", "1234567.5", "1.0000001", "123456792", "-1.2345678e-20", "1e20"]
        assert (run.stdout.split(), warnings(run)) == (["true", "true", *texts], []), reader
    database.sql("create procedure all_floats() select x from floats")
    script = f'mysql::load(mysql::connect({database.account}), "call all_floats()").x[0]'
    run = weir(tmp_path, script)
    assert (run.stdout, warnings(run)) == ("2.6\n", ["lost-fraction"])


def test_a_char_is_a_number_or_a_character(database, tmp_path):
    database.sql("create table room (humidity smallint)")
    script = 'odbc::append(c, table(char({}) as humidity), "{}")\n'
    assert warnings(weir(tmp_path, database.connect + script.format("55 49", "room"))) == ["digit-characters"]
    calls = script.format("55 0", "room") + script.format("0 1", "flags") + script.format("65 66", "grades")
    assert warnings(weir(tmp_path, database.connect + calls)) == []
    found = database.sql("select * from room; select * from flags; select * from grades")
    assert [row[0] for row in found] == ["55", "49", "55", "0", "0", "1", "A", "B"]


def test_fewer_columns_go_by_name(database, tmp_path):
    key = {"sqlite": "integer primary key", "postgresql": "serial", "mariadb": "serial"}[database.kind]
    database.sql(f"create table sales (id {key}, qty int, price int)")
    assert (
        warnings(weir(tmp_path, database.connect + "odbc::append(c, table([7] as Price, [10] as qty), `sales)")) == []
    )
    assert database.sql("select * from sales") == [["1", "10", "7"]]
    run = weir(tmp_path, database.connect + "odbc::append(c, table([7] as a, [10] as qty), `sales)")
    assert (
        run.returncode == 1
        and "only 2 of the 3 columns" in run.stderr
        and len(database.sql("select * from sales")) == 1
    )


@only(["postgresql"])
def test_a_char_in_a_boolean_column(database, tmp_path):
    database.sql("create table answers (yes boolean)")
    script = "for (yes in (['Y', 'N', 't', 'f'], ['1', '0'], char(1 0))) odbc::append(c, table(yes), `answers)"
    assert warnings(weir(tmp_path, database.connect + script)) == []
    assert database.sql("table answers") == [["t"], ["f"]] * 4


@only(["sqlite"])
def test_a_generated_column_has_no_position(database, tmp_path):
    database.sql("create table derived (a int, g int as (a + 1), b text)")
    assert warnings(weir(tmp_path, database.connect + "odbc::append(c, table([1] as x, ['A'] as y), `derived)")) == []
    assert database.sql("select * from derived") == [["1", "2", "A"]]


@only(["postgresql"])
def test_a_query_leaves_the_transaction_open_however_true_is_written(database, tmp_path):
    database.sql("create table kept (v int); insert into kept values (1)")
    script = f"""c = odbc::connect("{database.source};TrueIsMinus1=1")
        odbc::execute(c, "begin"); odbc::execute(c, "delete from kept")
        t = odbc::query(c, "select 1"); odbc::execute(c, "rollback")"""
    assert warnings(weir(tmp_path, script)) == [] and database.sql("table kept") == [["1"]]


@only(["sqlite"])
def test_doubles_of_sqlite_keep_all_digits(database, tmp_path):
    database.sql("""create virtual table words using fts5(s); insert into words values ('a'), ('a b');
        create table thirds (n int, x real); create table near (a real, b real);
        insert into near values (0.1 + 0.2, 1234567890123456.0)""")
    script = """t = table(1..3000 as n, (1..3000) \\ 3 * pow(10.0, (1..3000) % 41 - 20) as x)
        odbc::append(c, t, `thirds)
        for (sql in ["select * from thirds", "-- note\\nselect n, x from thirds, words where words match 'b'"])
            print(eqObj(odbc::query(c, sql).x, t.x), eqObj(odbc::query(c, sql, t[0:0], 700).x, t.x))
        print(odbc::query(c, "select 0.1 + 0.2 as x").x[0] == 0.1 + 0.2)
        t = odbc::query(c, "select * from near", table(1:0, `a`b, [DECIMAL64(2), LONG]))
        print(t.a[0], t.b[0])"""
    run = weir(tmp_path, database.connect + script)
    assert (run.stdout.split(), warnings(run)) == (["true"] * 5 + ["0.30", "1234567890123456"], [])


def test_exact_numbers_that_a_double_rounds(database, tmp_path):
    database.sql("""create table exact (k decimal(19,0), p decimal(10,2));
        insert into exact values (1234567890123456789, 10.25), (1152921504606846976, 9.5)""")
    run = weir(tmp_path, database.connect + 't = odbc::query(c, "select * from exact"); max(t.p); string(max(t.k))')
    assert (run.stdout, warnings(run)) == ("10.25\n1234567890123456789\n", [])


@only(["mariadb"])
def test_a_later_batch_widens_its_column(database, tmp_path):
    database.sql("""create table loans (n int, due datetime);
        insert into loans values (1, '2030-01-01'), (-2147483648, '2040-01-01')""")
    script = f"""{database.connect}print(odbc::query(c, "select n from loans", , 1).n)
        print(year(mysql::load(mysql::connect({database.account}), "loans").due))"""
    run = weir(tmp_path, script)
    assert (run.stdout.split(), warnings(run)) == (["[1,-2147483648]", "[2030,2040]"], [])


def test_a_value_that_the_database_would_round_is_refused(database, tmp_path):
    database.sql("create table cents (v decimal(10,2))")
    script = 'odbc::append(c, table(decimal128(["1.25", "1234567.1234567890123456"], 16) as v), `cents)'
    run = weir(tmp_path, database.connect + script)
    assert run.returncode == 1 and "1 value does not fit" in run.stderr and database.sql("select * from cents") == []


def test_numbers_that_a_decimal_rounds(database, tmp_path):
    database.sql("""create table places (p decimal(10,4), x double precision);
        insert into places values (1.25, 0.30000000000000004), (2, 1e10), (1.2555, 0.125), (null, 1e-20)""")
    readers = ['odbc::query(c, "{}", t)']
    if database.kind == "mariadb":
        readers.append(f'mysql::load(mysql::connect({database.account}), "{{}}", t.schema().colDefs)')
    for reader in readers:
        script = f"{database.connect}t = table(1:0, `p`x, [DECIMAL64(2), DECIMAL64(2)]); print({reader}.p)"
        run = weir(tmp_path, script.format("select * from places where x > 0.2"))
        assert (run.stdout, warnings(run)) == ("[1.25,2.00]\n", []), reader
        run = weir(tmp_path, script.format("select * from places"))
        assert run.stdout == "[1.25,2.00,1.26,]\n" and "lost-fraction" in run.stderr, reader
        assert re.search(r"1 value [^,]*`p`", run.stderr) and re.search(r"2 values [^,]*`x`", run.stderr), run.stderr


def test_an_append_leaves_the_transaction_to_the_script(database, tmp_path):
    database.sql("create table day (v int primary key); insert into day values (1)")
    script = f"""{database.connect}odbc::execute(c, "begin"); odbc::execute(c, "delete from day")
        odbc::append(c, table([9] as v), `day)
        try {{ odbc::append(c, table(10..1500 join 9 as v), `day) }}
        catch (ex) {{ print(ex[1].endsWith("is still open")) }}
        print(odbc::query(c, "select v from day").v)\n"""
    for ending, status, left in [
        ('odbc::execute(c, "rollback")', 0, "1"),
        ("", 1, "1"),
        ("odbc::close(c)", 1, "1"),
        ("c = NULL", 1, "1"),
        ('odbc::execute(c, "commit"); odbc::execute(c, "begin")', 0, "9"),
    ]:
        run = weir(tmp_path, script + ending)
        assert (run.stdout, run.returncode, run.stderr.count("discards 1")) == ("true\n[9]\n", status, status), ending
        assert database.sql("select v from day") == [[left]], ending
    script = 'odbc::execute(c, "begin"); odbc::execute(c, "commit"); odbc::append(c, table([2] as v), `day)'
    assert warnings(weir(tmp_path, database.connect + script)) == [] and len(database.sql("select v from day")) == 2
    script = """odbc::execute(c, "begin"); odbc::execute(c, "delete from day")
        try { odbc::append(c, table([2] as v), `fresh) } catch (ex) { print(ex[1]) }
        odbc::execute(c, "rollback")"""
    assert ("would commit" in weir(tmp_path, database.connect + script).stdout) == (database.kind == "mariadb")
    assert len(database.sql("select v from day")) == 2


def test_times_with_a_zone_keep_their_instants(database, tmp_path):
    """The two last instants are the same time on the clocks of New York."""
    times, seconds = (
        ["2024-03-10 12:00:00", "2024-11-03 05:30:00", "2024-11-03 06:30:00"],
        [1710072000, 1730611800, 1730615400],
    )
    kind, mark = {"sqlite": ("datetime", "Z"), "postgresql": ("timestamptz", "+00"), "mariadb": ("timestamp", "")}[
        database.kind
    ]
    rows = ", ".join(f"('{time}{mark}', '2024-03-10 12:00:00')" for time in times)
    plain = "timestamp" if database.kind == "postgresql" else "datetime"
    utc = "set time_zone = '+00:00';" * (database.kind == "mariadb")
    database.sql(f"{utc} create table zoned (ts {kind}, plain {plain}); insert into zoned values {rows}")
    query = '"select * from zoned order by ts"'
    readers = [f"odbc::query(c, {query})"]
    if database.kind == "mariadb":
        readers.append(f"mysql::load(mysql::connect({database.account}), {query})")
    with database.zone("America/New_York" if database.kind == "postgresql" else "-05:00"):
        for reader in readers:
            run = weir(
                tmp_path, f"{TOKYO}{database.connect}t = {reader}; print(datetime(t.ts[0]), datetime(t.plain[0]))"
            )
            assert (run.stdout.split(), warnings(run)) == (["2024.03.10T21:00:00", "2024.03.10T12:00:00"], [])
        series = f"""{database.connect}create database d; create table d.m (ts timestamp, plain timestamp);
            t = odbc::query(c, {query}, seriesTable("d.m"))
            r = select cast(ts as bigint) as a, cast(plain as bigint) as b from d.m;
            print(r.a / 1000, r.b[0] / 1000)"""
        for zone, variables in [("set timezone 'America/New_York';\n", {}), ("", {"TZ": "America/New_York"})]:
            assert printed(tmp_path, zone + series, **variables) == [str(seconds).replace(" ", ""), "1710086400"]
        run = weir(tmp_path, f"set timezone 'America/New_York';\n{database.connect}t = {readers[0]}")
        assert warnings(run) == [] and "the hour that America/New_York repeats" in run.stderr
        if database.kind == "sqlite":
            return
        # A session without a zone adopts that of the connection.
        script = f'{database.connect}t = {readers[0]}; t.ts[0] == timestamp("{times[0]}Z")'
        assert printed(tmp_path, script) == ["true"]
        own = "set time zone 'UTC'" if database.kind == "postgresql" else "set time_zone = '+00:00'"
        script = f'{TOKYO}{database.connect}odbc::execute(c, "{own}"); datetime({readers[0]}.ts[0])'
        assert printed(tmp_path, script) == [f"2024.03.10T{21 if database.kind == 'postgresql' else 12}:00:00"]
        database.sql("delete from zoned")
        write = "odbc::append(c, table([2024.03.10T21:00:00] as ts, [2024.03.10T21:00:00] as plain), `zoned)"
        assert warnings(weir(tmp_path, TOKYO + database.connect + write)) == []
        epoch = "extract(epoch from ts)::bigint" if database.kind == "postgresql" else "unix_timestamp(ts)"
        assert database.sql(f"select {epoch}, plain from zoned") == [[str(seconds[0]), "2024-03-10 21:00:00"]]
        database.sql("delete from zoned")
        assert printed(tmp_path, database.connect + write, TZ="Asia/Tokyo") == []
        assert database.sql(f"select {epoch} from zoned") == [[str(seconds[0])]]
        repeated = write.replace("2024.03.10T21:00:00", "2024.11.03T01:30:00")
        assert warnings(weir(tmp_path, database.connect + repeated, TZ="America/New_York")) == ["lost-zone"]


@only(["postgresql"])
def test_the_scripts_sql_keeps_the_zone_of_the_database(database, tmp_path):
    query = "select t::date as day, t from (values (timestamptz '2024-03-10 02:00+00')) v(t) -- the end"
    with database.zone("America/New_York"):
        script = f'{TOKYO}{database.connect}r = odbc::query(c, "{query}"); print(r.day[0], datetime(r.t[0]))'
        assert printed(tmp_path, script) == ["2024.03.09", "2024.03.10T11:00:00"]


@only(["postgresql"])
def test_only_a_plain_query_gets_a_cursor(database, tmp_path):
    database.sql("create table seen (n bigint)")
    count = "select count(*) from pg_cursors"
    statements = {
        f"/* a /* ; */ */ ({count} where $x$;$x$ <> E'\\\\';') ; -- ;": "1",
        f"with u as ({count}) select * from u": "1",
        f"insert into seen {count} returning n": "0",
        f"with u as (update seen set n = ({count}) returning n) select * from u": "0",
        f"set work_mem = '8MB'; {count}": "0",
        "show work_mem": "8MB",
        "select count(*) from generate_series(1, 20000)": "20000",
    }
    script = "".join(f'print(string(odbc::query(c, "{sql}").column(0)[0]))\n' for sql in statements)
    script += 'print(string(size(odbc::query(c, "select generate_series(1, 20000)"))))'
    assert printed(tmp_path, database.connect + script) == [*statements.values(), "20000"]
    script = """odbc::execute(c, "begin"); odbc::execute(c, "delete from seen")
        for (sql in ["select 1 / 0", "select 1 / (g - 15000) from generate_series(1, 20000) g", "select 1"])
            try { odbc::query(c, sql) } catch (ex) { print("failed") }
        print(size(odbc::query(c, "table seen"))); odbc::execute(c, "rollback")"""
    assert printed(tmp_path, database.connect + script) == ["failed", "failed", "0"]
    assert database.sql("table seen") == [["0"]]


@only(["postgresql"])
@pytest.mark.parametrize("locale", ["C", "C.UTF-8"])
def test_a_database_in_another_encoding(database, tmp_path, locale):
    database.sql("drop database if exists latin; create database latin encoding 'LATIN1' template template0")
    script = 'odbc::append(c, table(["Größe"] as s), `t); odbc::query(c, "select s || length(s) as s from t").s[0]'
    assert printed(tmp_path, database.connect.replace("=postgres;", "=latin;") + script, LC_ALL=locale) == ["Größe5"]


@only(["postgresql"])
@pytest.mark.parametrize("option", ["ReadOnly=1", "UseDeclareFetch=1", "UseServerSidePrepare=0", "Protocol=7.4-1"])
def test_the_cursor_with_options_of_the_driver(database, tmp_path, option):
    script = f"""{TOKYO}c = odbc::connect("{database.source};{option}")
        try {{ odbc::query(c, "select 1 / (15000 - seq) from {database.numbers(20000)}") }}
        catch (ex) {{ print("failed") }}
        for (i in 0:2) print(size(odbc::query(c, "select now() from {database.numbers(10001)}")) - 10000)
        try {{ odbc::query(c, "create temp table made (i int)"); print("made") }} catch (ex) {{ print("refused") }}"""
    assert printed(tmp_path, script) == ["failed", "1", "1", "refused" if "ReadOnly" in option else "made"]


@only(["mariadb"])
def test_a_value_that_mysql_clamps(database, tmp_path):
    database.sql("create table lax (v tinyint)")
    script = """odbc::execute(c, "set sql_mode = ''"); odbc::append(c, table([300] as v), `lax)"""
    assert "changes a value" in weir(tmp_path, database.connect + script).stderr
    assert database.sql("select * from lax") == []


@only(SERVERS)
@pytest.mark.parametrize("call", ["odbc::query", "mysql::load", "mysql::load of floats", "odbc::append"])
def test_a_cut_is_an_error_and_a_stall_can_be_interrupted(database, tmp_path, call):
    call, _, floats = call.partition(" of ")
    if (database.kind, call) == ("postgresql", "mysql::load"):
        pytest.skip("it speaks another protocol")
    database.sql("drop table if exists sent; create table sent (v int)")
    with Relay(database.port) as relay:
        source = f"mysql::connect({database.account})" if "mysql" in call else f'"{database.source}"'
        rest = f'"select {"cast(seq as float)" if floats else "seq"}, now() from {database.numbers(25000)}").size()'
        rest = "table(1..2500 as v), `sent, false); 25000" if "append" in call else rest
        script = TOKYO + f"{call}({source}, {rest}".replace(str(database.port), str(relay.port))
        assert printed(tmp_path, script) == ["25000"]
        total = relay.passed
        for offset in relay.cuts(12):
            database.sql("delete from sent")
            run = weir(tmp_path, script)
            assert (run.returncode, run.stdout) in [(0, "25000\n"), (1, "")], (offset, run.stderr)
            count = database.sql("select count(*) from sent")[0][0]
            if "append" in call and "outcome is unknown" not in run.stderr:
                assert count == ("0" if run.returncode else "2500"), (offset, run.stderr)
        for offset in (0, total * 2 // 3):
            relay.interrupt(offset, partial(subprocess.Popen, [BINARY, "-c", script], cwd=tmp_path))
