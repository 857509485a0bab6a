"""Bound parameters on /ws, and the forms that TDengine's connectors send when they connect."""

import json
import socket
import struct
from decimal import Decimal
from typing import Any

import pytest
import taosws
import websocket

from conftest import Server

POINT = struct.pack("<BIdd", 1, 1, 3, 4)


def connect(server: Server) -> Any:
    server.start().rows("create database d")
    server.rows("create stable d.s (ts timestamp, v int, note varchar(20)) tags (hall nchar(8), n int)")
    return taosws.connect(f"taosws://root:taosdata@127.0.0.1:{server.rest_port}/d")


def open_socket(server: Server, **options: object) -> websocket.WebSocket:
    link = websocket.create_connection(f"ws://127.0.0.1:{server.rest_port}/ws", timeout=30, **options)
    assert act(link, "conn", user="root", password="taosdata", db="d")["code"] == 0
    return link


def act(link: websocket.WebSocket, action: str, **arguments: object) -> Any:
    link.send(json.dumps({"action": action, "args": {"req_id": 1, **arguments}}))
    return json.loads(link.recv())


def child(name: str, times: list[int], values: list[int | None], notes: list[str | None]) -> Any:
    tags = [taosws.nchar_to_tag("电" + name), taosws.int_to_tag(len(times))]
    columns = [taosws.millis_timestamps_to_column(times), taosws.ints_to_column(values)]
    return taosws.stmt2_bind_param_view(name, tags, [*columns, taosws.varchar_to_column(notes)])


def query(connection: Any, text: str, *columns: object) -> list[Any]:
    statement = connection.stmt2_statement()
    statement.prepare(text)
    statement.bind([taosws.stmt2_bind_param_view("", None, list(columns))])
    statement.execute()
    return list(statement.result_set())


@pytest.mark.parametrize(
    "text",
    [
        "insert into ? using s tags (?, ?) values (?, ?, ?)",
        "insert into d.? using d.s (hall, n) tags (?, ?) (ts, v, note) values (?, ?, ?)",
        "insert into s (tbname, hall, n, ts, v, note) values (?,?,?,?,?,?)",
    ],
)
def test_stmt2_makes_children_and_keeps_values(server: Server, text: str) -> None:
    connection = connect(server)
    statement = connection.stmt2_statement()
    statement.prepare(text)
    statement.bind([child("a", [1, 2], [1, None], ["'); drop --", ""]), child("b", [1], [3], [None])])
    statement.bind([child("a", [3], [4], ["\\n?"])])
    assert statement.execute() == 4
    assert server.rows("select tbname, hall, n, v, note from d.s order by tbname, ts") == [
        ["a", "电a", 2, 1, "'); drop --"],
        ["a", "电a", 2, None, ""],
        ["a", "电a", 2, 4, "\\n?"],
        ["b", "电b", 1, 3, None],
    ]
    by_note = "select count(*) from s where note = ? and hall != '?' -- ?"
    for note, count in [("'); drop --", 1), ("", 1), ("' or '1' = '1", 0)]:
        assert query(connection, by_note, taosws.varchar_to_column([note])) == [(count,)]
    bounds = [taosws.millis_timestamps_to_column([1]), taosws.ints_to_column([3]), taosws.ints_to_column([4])]
    assert query(connection, "select v from s where ts > ? and v in (?, ?)", *bounds) == [(4,)]


def test_bytes_decimals_and_constants(server: Server) -> None:
    connection = connect(server)
    server.rows("create table d.t (ts timestamp, raw varbinary(8), spot geometry(50), d decimal(30, 2), k int)")
    statement = connection.stmt2_statement()
    statement.prepare("insert into t values (?, ?, ?, ?, 1 + 6)")
    columns = [taosws.varbinary_to_column([b"\\x\xff\0"]), taosws.geometry_to_column([POINT])]
    columns += [taosws.decimal_to_column([Decimal("-0.05")])]
    statement.bind([taosws.stmt2_bind_param_view("", None, [taosws.millis_timestamps_to_column([1]), *columns])])
    assert statement.execute() == 1
    assert list(connection.query("select raw, spot, d, k from t")) == [(b"\\x\xff\0", POINT, Decimal("-0.05"), 7)]
    answer = server.sql("select spot, st_astext(spot) from d.t")
    assert answer["column_meta"][0][1] == "GEOMETRY"
    assert answer["data"] == [[POINT.hex(), "POINT (3.000000 4.000000)"]]


def test_stmt_inserts_batches(server: Server) -> None:
    statement = connect(server).statement()
    statement.prepare("insert into ? using s tags (?, ?) values (?, ?, ?)")
    for number, name in enumerate("ab"):
        statement.set_tbname(name)
        statement.set_tags([taosws.nchar_to_tag("电"), taosws.int_to_tag(number)])
        times = taosws.millis_timestamps_to_column([1, 2])
        statement.bind_param([times, taosws.ints_to_column([5, None]), taosws.varchar_to_column([None, name])])
        statement.add_batch()
    assert statement.execute() == 4
    assert server.rows("select hall, n, v, note from d.b") == [["电", 1, 5, None], ["电", 1, None, "b"]]


def test_prepared_rows_that_repeat_a_time_count_once(server: Server) -> None:
    statement = connect(server).stmt2_statement()
    statement.prepare("insert into ? using s tags (?, ?) values (?, ?, ?)")
    statement.bind([child("a", [1, 1, 2], [1, 2, 3], ["", "", ""]), child("b", [1], [4], [""])])
    statement.bind([child("a", [2], [5], [""])])
    assert statement.execute() == 3
    # A row that replaces one of an earlier statement counts.
    link = open_socket(server)
    number = act(link, "init")["stmt_id"]
    act(link, "prepare", stmt_id=number, sql="insert into b values (?, ?, ?)")
    act(link, "bind", stmt_id=number, columns=[[1, 7, 7], [6, 7, 8], ["", "", ""]])
    assert act(link, "exec", stmt_id=number)["affected"] == 2
    assert server.rows("select tbname, v from d.s order by tbname, ts") == [["a", 2], ["a", 5], ["b", 6], ["b", 8]]


def test_wrong_parameters_cost_one_request(server: Server) -> None:
    connect(server).execute("create table a using s tags ('x', 1)")
    link = open_socket(server)
    number = act(link, "init")["stmt_id"]
    assert act(link, "prepare", stmt_id=number, sql="insert into a values (?, ? + 1, ?)")["code"] != 0
    for text in ["create database ?", "create table ? (ts timestamp, v int)", "alter stable s add column ? int"]:
        assert "take no parameters" in act(link, "prepare", stmt_id=number, sql=text)["message"]
    assert act(link, "prepare", stmt_id=number, sql="insert into a values (?, ?, ?)")["is_insert"]
    wrong = [
        ([[1], [2]], "3 values"),
        ([[1], ["two"], ["x"]], "is not a valid INT"),
        ([[1, 2], [1, 2**40], ["x", "y"]], "out of the range"),
        ([[None], [2], ["x"]], "must not be missing or null"),
        ([[1], [2], ["x" * 21]], "longer"),
    ]
    for columns, words in wrong:
        assert act(link, "bind", stmt_id=number, columns=columns)["code"] == 0
        assert words in act(link, "exec", stmt_id=number)["message"]
    lies = [
        struct.pack("<QHi7I", 9, 1, -1, 28, 2**31, 0, 3, 0, 0, 28),
        struct.pack("<QHi11I", 9, 1, -1, 44, 1, 0, 3, 0, 0, 28, 12, 12, 9, 2**31),
        struct.pack("<Q7IBII", 2, 1, 37, 2**31, 1, 0, 0, 0, 9, 8, 8),
    ]
    for lie in lies:
        link.send_binary(struct.pack("<QQ", 1, number) + lie)
        assert "than it says" in json.loads(link.recv())["message"]
    assert act(link, "exec", stmt_id=99)["code"] != 0
    act(link, "bind", stmt_id=number, columns=[[1], [2], ["x"]])
    assert act(link, "exec", stmt_id=number)["affected"] == 1
    assert server.rows("select v from d.s") == [[2]]


def test_stmt2_binds_columns_and_executes_in_one_message(server: Server) -> None:
    def column(code: int, values: list[bytes]) -> bytes:
        lengths = b"\1" + struct.pack("<3I", *map(len, values)) if code == 8 else b"\0"
        data = b"".join(values)
        return struct.pack("<3I3x", 19 + len(lengths + data), code, 3) + lengths + struct.pack("<I", len(data)) + data

    connect(server)
    link = open_socket(server)
    number = act(link, "stmt2_init")["stmt_id"]
    act(link, "stmt2_prepare", stmt_id=number, sql="insert into s (ts, tbname, n) values (?, ?, ?)")
    numbers = [struct.pack("<q", value) for value in (1, 2, 3)]
    body = column(9, numbers) + column(8, [b"a", b"a", b"b"]) + column(5, numbers)
    link.send_binary(struct.pack("<QQQH5I", 1, number, 11, 1, 20 + len(body), 3, 2, 3, 20) + body)
    assert json.loads(link.recv())["affected"] == 3
    assert server.rows("select tbname, n from d.s order by ts") == [["a", 1], ["a", 1], ["b", 3]]


def test_stmt2_takes_tags_that_are_repeated_for_each_row(server: Server) -> None:
    """The Node.js connector sends them in this way."""

    def column(code: int, layout: str, values: list[int]) -> bytes:
        data = struct.pack(f"<{len(values)}{layout}", *values)
        return struct.pack(f"<3I{len(values)}xxI", 17 + len(values) + len(data), code, len(values), len(data)) + data

    def tables(parts: list[bytes]) -> bytes:
        return struct.pack("<2I", *map(len, parts)) + b"".join(parts)

    connect(server)
    link = open_socket(server)
    number = act(link, "stmt2_init")["stmt_id"]
    act(link, "stmt2_prepare", stmt_id=number, sql="insert into s (tbname, n, ts) values (?, ?, ?)")
    names = struct.pack("<2H", 2, 2) + b"a\0b\0"
    tags = tables([column(4, "i", [7, 7]), column(4, "i", [8])])
    times = tables([column(9, "q", [1, 2]), column(9, "q", [3])])
    offsets = (28, 28 + len(names), 28 + len(names + tags))
    header = struct.pack("<QQQHi7I", 1, number, 9, 1, -1, offsets[2] + len(times), 2, 1, 1, *offsets)
    link.send_binary(header + names + tags + times)
    assert json.loads(link.recv())["code"] == 0
    assert act(link, "stmt2_exec", stmt_id=number)["affected"] == 3
    assert server.rows("select tbname, n from d.s order by ts") == [["a", 7], ["a", 7], ["b", 8]]


def test_bound_inserts_need_the_right(server: Server) -> None:
    connect(server)
    server.rows("create user ann pass 'first-word1'; grant read on d.* to ann")
    connection = taosws.connect(f"taosws://ann:first-word1@127.0.0.1:{server.rest_port}/d")
    statement = connection.statement()
    statement.prepare("insert into ? using s tags ('x', 1) (ts) values (?)")
    statement.set_tbname("a")
    statement.bind_param([taosws.millis_timestamps_to_column([1])])
    with pytest.raises(Exception, match="NoPrivilege"):
        statement.execute()


def test_own_origin_and_options_of_a_connection(server: Server) -> None:
    connect(server).execute("insert into a using s tags ('x', 1) values (0, 1, 'x')")
    with pytest.raises(websocket.WebSocketBadStatusException, match="403"):
        open_socket(server, origin="http://127.0.0.1:1")
    link = open_socket(server, origin=f"http://127.0.0.1:{server.rest_port}")
    options = [{"option": 3, "value": None}, {"option": 2, "value": None}, {"option": 1, "value": "Asia/Shanghai"}]
    assert act(link, "options_connection", options=[*options, {"option": 3, "value": "mill"}])["code"] == 0
    assert server.rows("select `user` from performance_schema.perf_connections where user_app = 'mill'") == [["root"]]
    result = act(link, "query", sql="select v from a where ts = '1970-01-01 08:00:00'")["id"]
    assert act(link, "fetch", id=result)["rows"] == 1
    assert act(link, "options_connection", options=[{"option": 1, "value": "Nowhere"}])["code"] != 0


@pytest.mark.parametrize("password", [None, "secret"])
def test_default_credentials_hold_only_without_a_password_file(server: Server, password: str | None) -> None:
    link = websocket.create_connection(f"ws://127.0.0.1:{server.start(password=password).rest_port}/ws", timeout=30)
    token = {"Authorization": "Taosd /KfeAzX/f9na8qdtNZmtONryp201ma04bEl8LcvLUd7a8qdtNZmtONryp201ma04"}
    answers = [act(link, "conn"), json.loads(server.request("/rest/sql", "select 1", token).body)]
    assert [answer["code"] for answer in answers] == [0x357 if password else 0] * 2


def test_names_and_words_that_programs_rely_on(server: Server) -> None:
    server.start().rows("create database `Plant`; create database d")
    server.rows("create table t (ts timestamp, v int)", "/Plant")
    assert server.rows("insert into t values (1, 1), (2, 2), ", "/Plant") == [[2]]
    assert server.rows("select database()", "/D") == [["d"]]
    assert "Table does not exist" in server.sql("insert into p using pumps tags (1) values (now, 2)", "/d")["desc"]


@pytest.mark.parametrize(("frame", "code"), [(b"\x81\x81\0\0\0\0\xff", 1007), (b"\x88\x81\0\0\0\0\x03", 1002)])
def test_invalid_frames_fail_the_connection(server: Server, frame: bytes, code: int) -> None:
    link = open_socket(server.start())
    assert link.sock
    link.sock.sendall(frame)
    assert link.recv_data(control_frame=True)[1][:2] == struct.pack(">H", code)


def test_forms_of_http(server: Server) -> None:
    assert server.start().request("http://localhost/rest/sql", "select 1").status == 200
    assert server.request("/rest/sql", "select 1", {}).getheader("WWW-Authenticate").startswith("Basic")
    with socket.create_connection(("127.0.0.1", server.rest_port), timeout=30) as link:
        link.sendall(b"POST /rest/sql HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: gzip, chunked\r\n\r\n0\r\n\r\n")
        assert link.makefile("rb").readline().startswith(b"HTTP/1.1 501")
