"""`weir copy` between two servers and a data directory. Both servers refuse what TDengine would."""

import http.server
import subprocess
import threading

import pytest

from conftest import BINARY, Server

# The least, the greatest and an awkward value of each type.
VALUES = {
    "timestamp": ["0", "1700000000123", "1"],
    "bool": ["false", "true", "true"],
    **{
        name + sign: [str(low), str(low + 2**bits - 1), "1"]
        for name, bits in [("tinyint", 8), ("smallint", 16), ("int", 32), ("bigint", 64)]
        for sign, low in [("", -(2 ** (bits - 1))), (" unsigned", 0)]
    },
    "bigint": [str(1 - 2**63), str(2**63 - 1), "1"],  # Weir has no room for the least one.
    "float": ["-3.4028234e38", "3.4028234e38", "20.3"],
    "double": ["-1.7976931348623157e308", "1.7976931348623157e308", "5e-324"],
    "varchar(40)": ["''", "'NULL'", r"""'a''); "b" -- \\n\n\r\t\\\\x\\%\\'"""],
    "nchar(9)": ["' '", "'温度😀'", "'\"'"],
    "varbinary(9)": ["''", r"'\x00ff5c'", "'text'"],
    "geometry(200)": ["'point(1 2)'", "'linestring(0.1 1e-7, 2 3)'", "'polygon((0 0, 1 0, 1 1, 0 0))'"],
    "decimal(10, 2)": ["-99999999.99", "99999999.99", "0.01"],
    "decimal(38, 10)": ["-" + "9" * 28, "9" * 28 + ".9999999999", "0"],
}


@pytest.fixture
def target(tmp_path):
    (tmp_path / "target").mkdir()
    other = Server(tmp_path / "target").start("--portable")
    yield other
    assert other.stop() == 0


def url(server, database="d"):
    return f"http://127.0.0.1:{server.rest_port}/{database}"


def copy(folder, *words, status=0):
    done = subprocess.run([BINARY, "copy", *words], cwd=folder, capture_output=True, text=True, timeout=200)
    assert done.returncode == status, done.stdout + done.stderr
    return done.stdout + done.stderr


@pytest.mark.optimised
@pytest.mark.parametrize("precision", ["ms", "us", "ns"])
def test_every_type_survives_both_ways(server, target, tmp_path, precision):
    server.start("--portable", zone="Asia/Kolkata").rows(f"create database d precision '{precision}'")
    columns, tags = (", ".join(f"`{mark} {i}` {kind}" for i, kind in enumerate(VALUES)) for mark in "C%")
    rows = [", ".join(row) for row in [*zip(*VALUES.values(), strict=True), ["null"] * len(VALUES)]]
    tick = int("1700000000123456789"[: {"ms": 13, "us": 16, "ns": 19}[precision]])
    for statement in [
        f"create stable s (ts timestamp, {columns}) tags ({tags}) comment 'all'",
        *(f"insert into `T-{i}'` using s tags ({row}) values ({tick + i}, {row})" for i, row in enumerate(rows)),
        "create stable j (ts timestamp, v int) tags (info json)",
        r"""create table j1 using j tags ('{"a":"x\\"y","b":1.5,"c":null}') ttl 9 j2 using j tags (null)""",
        "create table `select` (ts timestamp, k varchar(5) primary key, do int) comment 'keyed'",
        f"insert into `select` values ({tick}, 'a', 1) ({tick}, 'b', 2)",
        "create view vw as select v from j",
    ]:
        server.rows(statement, "/d")
    report = copy(tmp_path, url(server), url(target))
    assert "not copied: view `vw`" in report and "\ncomplete: 6 rows in the source, 6 in the target" in report
    copy(tmp_path, url(target), "kept", "--home", "local")
    copy(tmp_path, "kept", url(server, "back"), "--home", "local")
    queries = ["select *, tbname from s order by ts", "select * from `select`"]
    for query in queries + [f"show create table `{name}`" for name in ["s", "j", "j1", "j2", "select"]]:
        assert server.sql(query, "/d") == target.sql(query, "/d") == server.sql(query, "/back"), query
    assert not list(tmp_path.glob("weir-copy-*"))


@pytest.mark.optimised
def test_nothing_is_overwritten_unasked(server, target, tmp_path):
    server.start().rows("create database d; create stable d.s (ts timestamp, v int) tags (g int)")
    server.rows("insert into d.t using d.s tags (1) values ('2024-01-01', 1) ('2024-02-01', 2)")
    both, border = (url(server), url(target)), "2024-02-01T00:00:00Z"
    copy(tmp_path, *both, "--to", border)
    target.rows("insert into d.t values ('2024-01-01', 9); alter table d.t set tag g = 5")
    assert "already has 1 rows" in copy(tmp_path, *both, status=1)
    assert "`g` = 5" in copy(tmp_path, *both, "--from", border, status=1)
    assert target.rows("select v, g from d.s") == [[9, 5]]
    copy(tmp_path, *both, "--from", border, "--overwrite")
    assert target.rows("select v, g from d.s") == [[9, 1], [2, 1]]
    target.rows("insert into d.t values ('2024-03-01', 3)")
    assert "counts differ: `s` has 2 rows in the source, and 3" in copy(tmp_path, *both, "--overwrite", status=1)
    server.rows("alter stable d.s add column w int")
    assert "another schema" in copy(tmp_path, *both, "--overwrite", status=1)
    target.rows("create database fine precision 'us'; create database brief keep 30")
    assert "precision" in copy(tmp_path, url(server), url(target, "fine"), status=1)
    assert "2 rows of `s` that have expired" in copy(tmp_path, url(server), url(target, "brief"), status=1)


def test_what_tdengine_lacks_is_listed(server, target, tmp_path):
    server.start().rows("""create database d; use d; create table odd (ts timestamp, k tinyint primary key, v int);
        create stable s (ts timestamp, a varchar, b blob) tags (g nchar); create topic tp as database d;
        create stream st into o as select count(*) from s interval(1s);
        create vtable vt (ts timestamp, v int);
        create stable vs (ts timestamp, v int) tags (g int) virtual 1""")
    server.rows(f"insert into d.t using d.s tags ('x') values (1, '{'a' * 300}', 'b')")
    report = copy(tmp_path, url(server), url(target), status=1)
    for name in ["table `odd`: TDengine", "stream `st`", "topic `tp`", "virtual table `vt`", "virtual supertable `vs`"]:
        assert "not copied: " + name in report
    assert "changed: `s` has `a` VARCHAR(300)" in report
    assert target.rows("select * from d.s") == server.rows("select * from d.s")


def test_a_refused_value_leaves_out_only_its_row(server, target, tmp_path):
    for side, kind in [(server.start(), "varchar(9)"), (target, "varchar(2)")]:
        side.rows(f"create database d; create stable d.s (ts timestamp, x {kind}) tags (g {kind})")
    server.rows("insert into a using s tags ('a') values (1, 'x') (2, 'long') (3, 'y')", "/d")
    server.rows("insert into b using s tags ('long') values (4, 'x') c using s tags ('c') values (5, 'z')", "/d")
    report = copy(tmp_path, url(server), url(target), status=1)
    assert 'not copied: the row (2,"long") of `a`' in report and "not copied: table `b`" in report
    assert target.rows("select x from d.s order by ts") == [["x"], ["y"], ["z"]]


@pytest.mark.optimised
def test_a_copy_resumes_after_each_lost_answer(server, target, tmp_path):
    """A proxy loses the answer to every second insert. Children, rows and statements each take several pages."""
    server.start().rows("create database d; create table d.a (ts timestamp, v int); insert into d.a values (1, 1)")
    server.rows("create stable d.s (ts timestamp, k int primary key, x varchar(60000)) tags (g int)")
    server.rows("create table " + " ".join(f"c{i} using s tags ({i})" for i in range(1003)), "/d")
    for name in ("c0", "c999"):
        server.rows(f"insert into d.{name} values " + "".join(f"({i // 7}, {i}, '{'x' * 2000}')" for i in range(700)))
    sizes = []

    class Proxy(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            statement = self.rfile.read(int(self.headers["Content-Length"]))
            body = target.request(self.path, statement).body
            if statement.startswith(b"insert"):
                sizes.append(len(statement))
                if len(sizes) % 2 == 0:
                    return
            self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))

    with http.server.HTTPServer(("127.0.0.1", 0), Proxy) as proxy:
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        both = url(server), f"http://127.0.0.1:{proxy.server_port}/d"
        assert "of 1401 rows" in copy(tmp_path, *both, status=3)
        assert "resuming the copy at `c0`" in copy(tmp_path, *both, status=3)
        assert "resuming the copy at `c999`" in copy(tmp_path, *both)
        proxy.shutdown()
    assert len(sizes) == 5 and max(sizes) < 2**20
    for query in ["select ts, k, g from s order by g, k", "select tags tbname, g from s order by g", "select * from a"]:
        assert target.rows(query, "/d") == server.rows(query, "/d")


@pytest.mark.optimised
def test_a_resumed_copy_overwrites_nothing_unasked(server, target, tmp_path):
    """Other tags stop the copy at the supertable `t`, when it has sent a part of `a`."""
    for side, tag in [(server.start(), 1), (target, 2)]:
        side.rows(f"""create database d; use d; create stable s (ts timestamp, x varchar(60000)) tags (g int);
            create stable t (ts timestamp, x varchar(9)) tags (g int); create table n (ts timestamp, x varchar(9));
            create table a using s tags (1) b using s tags (1) c using t tags ({tag})""")
    server.rows("insert into d.a values " + "".join(f"({i}, '{'x' * 60000}')" for i in range(20)))
    server.rows("insert into " + " ".join(f"d.{name} values (19, 'source')" for name in "bcn"))
    both = url(server), url(target)
    assert "`g` = 2" in copy(tmp_path, *both, status=1)
    target.rows("alter table d.c set tag g = 1")
    for name in "abcn":
        target.rows(f"insert into d.{name} values (19, 'own')")
        assert "already has 1 rows" in copy(tmp_path, *both, status=1)
        assert target.rows(f"select x from d.{name} where ts = 19") == [["own"]]
        target.rows(f"delete from d.{name} where ts = 19")
    assert "resuming the copy at `a`" in copy(tmp_path, *both)


def test_mistakes_get_clear_errors(server, tmp_path):
    server.start(password="secret-1").rows("create database d")
    local, login = ("d", "--home", "local"), ("--source-password-file", "password")
    assert "Authentication failure" in copy(tmp_path, url(server), *local, status=3)
    assert "no database" in copy(tmp_path, url(server, "e"), *local, *login, status=3)
    assert "secret-1" not in copy(tmp_path, url(server).replace("//", "//root:secret-1@"), *local, status=2)
    assert "is not a time" in copy(tmp_path, url(server), *local, "--from", "yesterday", status=2)
    assert "same database" in copy(tmp_path, url(server), url(server), status=2)
    assert "complete: 0 rows" in copy(tmp_path, url(server), *local, *login)
