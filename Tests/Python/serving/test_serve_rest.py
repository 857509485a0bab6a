"""TDengine's port: REST, the line protocol and /ws."""

import gzip
import hashlib
import json
import socket
import struct
from concurrent.futures import ThreadPoolExecutor
from decimal import Decimal

import influxdb
import pytest
import sqlalchemy
import taosrest
import taosws
import websocket

WRITE = "/influxdb/v1/write?db=m"
TYPES = (
    "ts timestamp, b bool, t tinyint, u int unsigned, big bigint, f float, x double, s varchar(10), n nchar(4), "
    "raw varbinary(8), d decimal(10, 2)"
)


def fill_types(server):
    server.rows("create database d precision 'us'")
    server.rows(f"create table d.t ({TYPES})")
    values = "true, -5, 4000000000, 9007199254740993, 0.1, 0.30000000000000004, '', '电表', '\\x0a1b', 1.25"
    inserted = server.rows(f"insert into d.t values (1704187800000123, {values}) (1704187801000000{', null' * 10})")
    assert inserted == [[2]]


def test_columns_have_their_declared_types(server):
    fill_types(server.start(zone="Asia/Shanghai"))
    answer = server.sql("select * from t;", "/d")
    assert [(name, length) for _, name, length in answer["column_meta"]] == [
        *[("TIMESTAMP", 8), ("BOOL", 1), ("TINYINT", 1), ("INT UNSIGNED", 4), ("BIGINT", 8), ("FLOAT", 4)],
        *[("DOUBLE", 8), ("VARCHAR", 10), ("NCHAR", 4), ("VARBINARY", 8), ("DECIMAL(10,2)", 8)],
    ]
    first = [True, -5, 4000000000, 9007199254740993, 0.1, 0.30000000000000004, "", "电表", "0a1b", "1.25"]
    assert answer["data"] == [["2024-01-02T09:30:00.000123Z", *first], ["2024-01-02T09:30:01.000000Z", *[None] * 10]]
    assert server.rows("describe d.t")[0] == ["ts", "TIMESTAMP", 8, ""]
    assert server.rows("delete from d.t where ts > 1704187800000123") == [[1]]


def test_members_of_json_tags_arrive_as_json(server):
    server.start().rows("create database d")
    server.rows("create stable d.s (ts timestamp, v int) tags (j json)")
    tag = '{"text": "7", "number": 1.25, "truth": true, "empty": "", "nothing": null}'
    server.rows(f"insert into d.t using d.s tags ('{tag}') values (1, 1)")
    members = ", ".join(f"j->'{name}'" for name in ["text", "number", "truth", "empty", "nothing", "absent"])
    assert server.rows(f"select {members} from d.s") == [["7", 1.25, True, "", None, None]]


def test_zones_and_rows_as_objects(server):
    server.start(zone="America/New_York").rows("create database d")
    server.rows("create stable d.s (ts timestamp, v int) tags (j json)")
    # The clocks of New York show the same time at both instants.
    server.rows("insert into d.t using d.s tags ('{\"a\": 1}') values (1730611800000, 1) (1730615400000, 2)")
    assert server.rows("select ts from d.t") == [["2024-11-03T05:30:00.000Z"], ["2024-11-03T06:30:00.000Z"]]
    assert server.rows("select ts, j from d.s limit 1", "?tz=Asia/Kolkata&row_with_meta=true") == [
        {"ts": "2024-11-03T11:00:00.000+05:30", "j": {"a": 1}}
    ]
    assert server.rows("select v from d.t where ts = '2024-11-03 14:30:00'", "?conn_tz=Asia/Shanghai") == [[2]]
    assert server.request("/rest/sql?tz=Nowhere", "select 1").status == 400


def test_statements_of_tools_and_scripts(server):
    server.start().rows("create database d", "/d")
    assert server.rows("select database()") == [[None]]
    assert server.rows("use d") == [[0]]
    assert server.rows("select database(), current_user()", "/d") == [["d", "root"]]
    assert server.rows("show `d`.stables") == server.rows("show normal `d`.tables") == []
    assert server.sql("1 2 3")["column_meta"] == [["value", "INT", 4]]
    script = "table([2024.01.02] as day, [09:30m] as clock, [blob('ab')] as raw, [decimal32(1.5, 2)] as d)"
    assert server.rows(script) == [["2024-01-02T00:00:00.000Z", "09:30m", "6162", "1.50"]]
    assert server.rows("(1, 'ab', 2 3)") == [["1"], ["ab"], ["[2,3]"]]
    assert server.rows(b'"a\x01\xff"') == [["a\x01\ufffd"]]


def test_errors_have_codes(server):
    server.start().rows("create database d")
    server.rows("create table d.t (ts timestamp, v int)")
    codes = {
        0x2600: ["select from where", "bad", "selec * from d.t"],
        0x2602: ["select w from d.t", "insert into d.t (ts, w) values (now, 1)"],
        0x2603: ["select * from d.u", "insert into d.u values (now, 1)", "describe d.u", "drop table d.u"],
        0x0388: ["use e", "select * from `e`.`t`", "create table e.t (ts timestamp, v int)", "drop database e"],
        0x0381: ["create database d"],
        0x0216: ["insert into d.t values (now, 'x')"],
        0xFFFF: ["throw 'x1'"],
    }
    for code, statements in codes.items():
        assert {text: server.sql(text)["code"] for text in statements} == dict.fromkeys(statements, code)
    assert "(line 2, column 3)" in server.sql("select\n  w from d.t")["desc"]


def test_statuses_and_tokens(server):
    server.start("--max-request-bytes", "100000")
    assert server.request("/-/ping", headers={}, method="GET").status == 200
    assert server.request("/rest/sql", "").status == 400
    assert server.request("/rest/sql", "select 1", {"Authorization": "Basic ???"}).status == 401
    assert server.request("/nothing").status == 404
    assert server.request("/rest/sql", method="GET").status == 405
    assert server.request("/rest/sql", "select 1" + " " * 3_000_000).status == 413
    assert server.request("/rest/sql", "select 1", {"X": "x" * 20000}).status == 413
    packed = {**server.authorization(), "Content-Encoding": "gzip"}
    assert server.request("/rest/sql", gzip.compress(b"select 1"), packed).status == 200
    assert server.request("/rest/sql", gzip.compress(b"select 1")[:-9], packed).status == 400
    assert server.request("/rest/sql", gzip.compress(b" " * 50_000_000), packed).status == 413
    token = json.loads(server.request("/rest/login/root/taosdata", headers={}, method="GET").body)["desc"]
    for given, code in [(token, 0), (token[1:], 855)]:
        answer = server.request("/rest/sql", "select 1", {"Authorization": f"Taosd {given}"})
        assert json.loads(answer.body)["code"] == code


def test_pipelining_chunks_and_continue(server):
    head = f"POST /rest/sql HTTP/1.1\r\nAuthorization: {server.start().authorization()['Authorization']}\r\n"
    with socket.create_connection(("127.0.0.1", server.rest_port), timeout=10) as client:
        client.sendall(f"{head}Expect: 100-continue\r\nTransfer-Encoding: chunked\r\n\r\n".encode())
        assert client.recv(100).startswith(b"HTTP/1.1 100 ")
        assert server.rows("select 7") == [[7]]
        more = "".join(f"{head}Content-Length: 10\r\n\r\nselect {number}" for number in range(100, 150))
        client.sendall(f"7\r\nselect \r\n2\r\n99\r\n0\r\n\r\n{more}nonsense\r\n\r\n".encode())
        answers = client.makefile("rb").read().decode().split("HTTP/1.1 ")[1:]
    assert [json.loads(answer.split("\r\n\r\n")[1])["data"][0][0] for answer in answers[:-1]] == [*range(99, 150)]
    assert answers[-1].startswith("400 ")


def test_lines_make_and_widen_tables(server):
    lines = 'C.pu,b=2,a=x\\ y v=1.5,n=3u8,s="q\\"",w=L"电",ok=T 1\n\n# note\r\n'
    lines += 'C.pu,a=x\\ y,b=2 v=2,s="longer" 2\r\nbare v=1i 3'
    assert server.start().request(WRITE + "&precision=s", lines).status == 204
    assert server.request(WRITE, "C.pu,a=widest,c=new f=1e2f32 5").status == 204
    assert [row[:3] for row in server.rows("describe `C_pu`", "/m")] == [
        *[["_ts", "TIMESTAMP", 8], ["v", "DOUBLE", 8], ["n", "TINYINT UNSIGNED", 1], ["s", "VARCHAR", 8]],
        *[["w", "NCHAR", 4], ["ok", "BOOL", 1], ["f", "FLOAT", 4]],
        *[["a", "NCHAR", 8], ["b", "NCHAR", 2], ["c", "NCHAR", 4]],
    ]
    child = "t_" + hashlib.md5(b"C_pu,a=x y,b=2").hexdigest()
    expected = [["1970-01-01T00:00:01.000000000Z", 1.5, 3, 'q"'], ["1970-01-01T00:00:02.000000000Z", 2, None, "longer"]]
    assert server.request(WRITE + "&precision=s", lines).status == 204
    server.stop(9)
    assert server.start().rows(f"select _ts, v, n, s from m.{child}") == expected
    assert server.rows("select v, _tag_null from m.bare") == [[1, None]]


def test_points_of_one_time_are_merged(server):
    def write(*lines: str) -> None:
        assert server.request(WRITE + "&precision=s", "\n".join(lines)).status == 204

    query = "select load1, n_cpus, uptime, note from m.system order by _ts, host"
    server.start()
    write("system,host=a load1=0.5,n_cpus=2i 60", "system,host=a uptime=7200i 60", 'system,host=a note="2:00" 60')
    assert server.rows(query) == [[0.5, 2, 7200, "2:00"]]
    server.rows("create stream s fill_history 1 into o as select _wstart, sum(load1) l from system interval(1h)", "/m")
    write("system,host=a n_cpus=4i 60", "system,host=b uptime=1i 60", 'system,host=a note="",n_cpus=8i 60')
    server.rows("flush database m")
    write("system,host=a load1=3 61", "system,host=b load1=1 60", "system,host=a uptime=7300i 60")
    expected = [[0.5, 8, 7300, ""], [1, None, 1, None], [3, None, None, None]]
    assert server.rows(query) == expected
    assert server.rows("select l from m.o") == [[4.5]]
    server.stop(9)
    assert server.start().rows(query) == expected


def test_an_invalid_line_writes_nothing(server):
    assert server.start().request(WRITE, "old v=1 1").status == 204
    for line in [
        *[
            "new",
            "new,a v=1",
            "new v=",
            "new v=1,",
            'new v="x',
            "new v=1 x",
            "new v=1 1 1",
            "new v=nani",
            "new v=1e99f32",
        ],
        *["new v=300i8", "new v=-1u", "new v=1,v=2", "new,a=1,a=2 v=1", "new,v=1 v=1", "new _ts=1", "new v=1 -1"],
        *["old v=1i", "first v=t"],
    ]:
        answer = server.request(WRITE, f"first v=1 2\n{line}")
        assert (answer.status, json.loads(answer.body)["message"][:7]) == (400, "line 2:"), line
    assert server.rows("show m.stables") == [["old"]]
    assert server.request(WRITE + "&u=root&p=wrong", "old v=1", {}).status == 401
    assert server.request(WRITE + "&u=root&p=taosdata", "old v=1", {}).status == 204


def test_lines_feed_a_stream(server):
    client = influxdb.InfluxDBClient("127.0.0.1", server.start().rest_port, "root", "taosdata", "m", path="influxdb/v1")
    rest = taosrest.connect(url=f"http://127.0.0.1:{server.rest_port}", database="m")
    assert client.write_points(["cpu,host=a load=1 0"], time_precision="s", protocol="line")
    rest.execute("create stream s trigger at_once into peaks as select _wstart, max(load) peak from cpu interval(1m)")
    assert client.write_points(["cpu,host=b load=5 61", "cpu,host=a load=7,idle=1 62"], "s", protocol="line")
    assert rest.query("select peak from peaks order by _wstart desc limit 1").data == [[7]]


def test_many_writers_lose_no_row(server):
    def work(number):
        for step in range(5):
            assert server.request(WRITE, f"cpu,n={number} f{step}=1,v=1 {step}").status == 204
            assert server.rows(f"select count(*) from m.cpu where n = '{number}'") == [[step + 1]]

    server.start()
    with ThreadPoolExecutor(40) as pool:
        list(pool.map(work, range(40)))
    assert server.rows("select sum(v) from m.cpu") == [[200]]


def test_websocket_types_blocks_and_lines(server):
    fill_types(server.start())
    connection = taosws.connect(f"taosws://root:taosdata@127.0.0.1:{server.rest_port}/d")
    first, second = connection.query("select b, t, u, big, x, s, n, raw, d from t")
    assert first == (
        True,
        -5,
        4000000000,
        9007199254740993,
        0.30000000000000004,
        "",
        "电表",
        b"\x0a\x1b",
        Decimal("1.25"),
    )
    assert second == (None,) * 9
    assert [row[0] for row in connection.query("1..10000")] == [*range(1, 10001)]
    protocol, precision = taosws.PySchemalessProtocol.Line, taosws.PySchemalessPrecision.Millisecond
    connection.schemaless_insert(["cpu v=1 5"], protocol, precision, 0, 1)
    assert server.rows("select _ts from d.cpu") == [["1970-01-01T00:00:00.005000Z"]]


def test_sqlalchemy(server):
    fill_types(server.start())
    engine = sqlalchemy.create_engine(f"taosws://root:taosdata@127.0.0.1:{server.rest_port}/d")
    with engine.connect() as connection:
        assert connection.execute(sqlalchemy.text("select count(*) from t")).all() == [(2,)]
    assert sqlalchemy.inspect(engine).get_table_names("d") == ["t"]


def test_websocket_bad_input(server):
    url = f"ws://127.0.0.1:{server.start('--max-request-bytes', '1000').rest_port}/ws"
    with pytest.raises(websocket.WebSocketBadStatusException, match="403"):
        websocket.create_connection(url, origin="http://other.example")
    client = websocket.create_connection(url, suppress_origin=True, timeout=10)
    client.send_binary(struct.pack("<QQQHI", 1, 0, 6, 1, 8) + b"select 1")
    assert "Login is required" in client.recv()
    for message in [b"", struct.pack("<QQQHI", 1, 0, 6, 1, 2**32 - 1)]:
        client.send_binary(message)
        assert json.loads(client.recv())["code"] == 0xFFFF
    client.send("[" * 900)
    assert json.loads(client.recv())["code"] == 0xFFFF
    client.ping(b"hello")
    assert client.recv_data(control_frame=True) == (websocket.ABNF.OPCODE_PONG, b"hello")
    client.sock.sendall(b"\x82\xff" + b"\xff" * 8 + b"mask")
    assert client.recv_data(control_frame=True)[1][:2] == struct.pack(">H", 1009)
