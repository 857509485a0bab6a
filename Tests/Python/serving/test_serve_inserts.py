"""An `insert` of literals, which the server reads without the parser, does what the parser's statement does."""

import random

import pytest

from conftest import Server

SCHEMA = """create stable m (ts timestamp, i int, x double, s varchar(6), b bool, e decimal(20, 3))
  tags (g int, n nchar(4));
  create stable other (ts timestamp, i int) tags (g int); create table t (ts timestamp, i tinyint, u bigint unsigned);
  create table a using m tags (1, 'a') `B-1` using m tags (2, 'b')"""
TIMES = ["1000", "2000", "3000", "'2024-05-01 08:00:00.5'", '"2000"']
VALUES = {
    "i": ["1", "-128", "007", "2.5", "'12'", "true", "NULL"],
    "x": ["0.1", "-0.0", "1e3", "1.5E-3", "123456789.123456789012", "9007199254740993", "'2.5'", "null"],
    "s": ["'a b'", '"it\'s"', "''", "12", "-1.50", "TRUE", "'null'", "'é'", "null"],
    "b": ["true", "False", "0", "2.5", "'true'"],
    "e": ["12345678901234567.891", "-1", "1e2", "'0.5'"],
    "u": ["9223372036854775807", "18446744073709551615", "0"],
}
ODD = ["99999999999", "-1", "'x'", "'much too long'", "1e999", "1 + 1", "1h", "0x1f", "1.", "'a''b'", "'a\\n'", "", "z"]


def target(chance: random.Random) -> str:
    table = chance.choice(["a", "A", "`B-1`", "t", "new1", "new2", "m"])
    columns = list("iu" if table == "t" else "ixsbe")
    listed = chance.sample(columns, chance.randint(1, 2)) if table == "m" or chance.random() < 0.4 else []
    names = ["tbname", "g"] * (table == "m") + ["ts"] + listed
    using = " using m tags (-3, 4.50)" if table.startswith("new") and chance.random() < 0.9 else ""

    def row() -> str:
        head = [chance.choice(["'a'", "'new1'", "'new3'"]), "7"] * (table == "m") + [chance.choice(TIMES)]
        values = head + [chance.choice(VALUES[name]) for name in listed or columns]
        return "(" + ", ".join(chance.choice(ODD) if chance.random() < 0.01 else value for value in values) + ")"

    rows = chance.choice([" ", ",", "\n"]).join(row() for _ in range(chance.randint(1, 3)))
    return f"{table}{using}{' (' + ', '.join(names) + ')' if listed else ''} VALUES {rows}"


@pytest.mark.optimised
def test_literals_mean_the_same_with_and_without_the_parser(server: Server) -> None:
    server.start()
    chance, stored = random.Random(1), 0
    for _ in range(20):
        for name in ("d1", "d2"):
            server.rows(f"drop database if exists {name}; create database {name}")
            server.rows(SCHEMA, f"/{name}")
        for _ in range(8):
            text = "insert into " + chance.choice([" ", ", ", "\n"]).join(target(chance) for _ in range(3))
            # A comment leaves the statement to the parser.
            plain, parsed = server.sql(text, "/d1"), server.sql(text + " /**/", "/d2")
            assert str(plain) == str(parsed).replace("d2.", "d1."), text
            stored += plain["code"] == 0
        for query in ("select *, tbname from m", "select * from t", "show tables"):
            assert server.rows(query, "/d1") == server.rows(query, "/d2")
    assert 60 < stored < 150


@pytest.mark.optimised
def test_an_insert_is_atomic_and_its_errors_have_their_location(server: Server) -> None:
    server.start()
    server.rows("create database d")
    server.rows(SCHEMA + "; create table k (ts timestamp, id int primary key, v int)", "/d")
    rows = " ".join(f"c{child} using other tags (1) values (now, {child})" for child in range(9000))
    errors = {
        f"insert into {rows}\nt values (1, 300, 0) z values (1)": "range of `i`, which is TINYINT (line 2, column 14)",
        f"insert into {rows}\nz values (1) t values (1, 300, 0)": "(line 2, column 1)",
        f" insert into {rows}\nk values (1, null, 0)": "belongs to the key (line 1, column 2)",
        "insert into c using m tags (1, 'c') (ts) values (1) c using other tags (1) values (1, 1)": "no child of other",
    }
    for text, message in errors.items():
        assert message in server.sql(text, "/d")["desc"]
    assert len(server.rows("show tables", "/d")) == 4
    assert server.rows(f"insert into {rows};", "/d") == [[9000]]
    assert server.rows("select count(*), sum(i), spread(ts) from other", "/d") == [[9000, 4500 * 8999, 0]]


def test_a_variable_hides_a_table(server: Server) -> None:
    server.start()
    server.rows("create database d; create table d.t (ts timestamp, v int)")
    server.rows("share table(1:0, `ts`v, [LONG, INT]) as t")
    server.rows("insert into t values (1, 2)", "/d")
    assert (server.rows("select count(*) from d.t"), server.rows("select v from t")) == ([[0]], [[2]])
