"""Schemaless writes, bound parameters and consumers. The answers are those of TDengine 3.3.5.8."""

import json
import signal
import struct
import subprocess
import tarfile
from pathlib import Path
from typing import Any

import pytest
import taosws
import websocket

from conftest import Server

TYPES = {"bool": (1, "?"), "int": (4, "i"), "float": (6, "f"), "double": (7, "d"), "time": (9, "q")}
TYPES["int unsigned"] = (13, "I")
KEEP = "keep"


@pytest.fixture
def weir(server: Server) -> Server:
    server.start().rows("create database d precision 'ns'")
    return server


def write(weir: Server, lines: str, options: str = "") -> None:
    answer = weir.request("/influxdb/v1/write?db=d" + options, lines)
    assert answer.status == 204, answer.body


def rows(weir: Server, text: str) -> list[Any]:
    return weir.rows(text, "/d")


# Lines


def test_two_backslashes_are_one(weir: Server) -> None:
    write(weir, r"disk,path=C:\\,pc=a\\b free=5i 1")
    assert rows(weir, "select path, pc from disk") == [["C:\\", "a\\b"]]


def test_a_series_of_an_earlier_release_keeps_its_table_unless_it_has_two_backslashes(weir: Server) -> None:
    rows(weir, "create stable m (_ts timestamp, v double) tags (who nchar(16), `B` nchar(4), a nchar(4))")
    # These are the names and tags that release 0.8.0 gives to the two series.
    rows(weir, r"create table t_0d0bf2298101b30af4991bafc12ce11d using m (who) tags ('x\\\\y')")
    rows(weir, "create table t_d6046c82a0cdd3d87f34446d72fe55ab using m (`B`, a) tags ('1', '2')")
    write(weir, r"m,who=x\\y v=1 1" + "\nm,a=2,B=1 v=2 1")
    assert rows(weir, "select count(*) from information_schema.ins_tables where stable_name = 'm'") == [[3]]
    assert rows(weir, "select who, v from m order by v") == [[r"x\y", 1], [None, 2]]


def test_a_child_has_the_name_that_tdengine_gives(weir: Server) -> None:
    write(weir, "env,deviceId=d1,Site=north v=2 1")
    assert rows(weir, "select tbname from env") == [["t_1ee337cfff94aefdf3dd53d8257ef1a4"]]


@pytest.mark.parametrize("together", [True, False])
@pytest.mark.parametrize("order", [1, -1])
def test_series_with_one_digest_stay_apart(weir: Server, together: bool, order: int) -> None:
    lines = ["m,a=b,c=d v=1 1", r"m,a=b\,c\=d v=2 1"][::order]
    for _ in range(2):
        for text in ["\n".join(lines)] if together else lines:
            write(weir, text)
        weir.stop()
        weir.start()
    assert rows(weir, "select a, c, v from m order by v") == [["b", "d", 1], ["b,c=d", None, 2]]


def test_numbers_that_are_not_finite_replace_a_value_with_null(weir: Server) -> None:
    write(weir, "m,k=a v=1,w=2,f=-3.4028234e38f32 1")
    write(weir, "m,k=a v=nan 1\nm,k=a v=-Inf,w=-1.7976931348623157e308 2\nm,k=a v=1e400 3")
    assert rows(weir, "select count(*), count(v), count(w), count(f) from m") == [[3, 0, 2, 1]]


def test_each_line_without_a_time_is_a_row(weir: Server) -> None:
    write(weir, "m,k=a v=1\nm,k=a v=2 0\nm,k=a v=3")
    assert rows(weir, "select v from m where _ts > now - 1d") == [[1], [2], [3]]


def test_bytes_shapes_and_room_to_spare(weir: Server) -> None:
    write(weir, r'm,k=a b=B"\x01ff",g=G"POINT(4.5 52.25)",state="open" 1' + '\nm state="x" 1')
    rows(weir, "insert into other using m tags ('b') (_ts, state) values (2, 'closed')")
    assert rows(weir, "select length(b), st_astext(g) from m where k = 'a'") == [[2, "POINT (4.500000 52.250000)"]]
    assert [row[0] for row in rows(weir, "describe m")] == ["_ts", "b", "g", "state", "k"]


def test_tbname_can_name_the_table(weir: Server) -> None:
    write(weir, "m,tbname=pump,k=a v=1 1", "&table_name_key=tbname")
    assert rows(weir, "select tbname, k from m") == [["pump", "a"]]
    assert weir.request("/influxdb/v1/write?db=d", "m,tbname=fan v=1 1").status == 400


def test_json_integers_may_have_a_fraction(weir: Server) -> None:
    point = {"metric": "m", "timestamp": 1790001000.5, "value": {"value": 13.0, "type": "int"}, "tags": {"k": "a"}}
    assert weir.request("/opentsdb/v1/put/json/d", json.dumps(point)).status == 204
    assert rows(weir, "select cast(_ts as bigint), _value from m") == [[1790001000 * 10**9, 13]]


# Parameters


class Statement:
    """A statement of stmt2, with the null marks that the vendor's WebSocket client does not offer."""

    def __init__(self, weir: Server, text: str) -> None:
        self.link = websocket.create_connection(f"ws://127.0.0.1:{weir.rest_port}/ws", timeout=60)
        self.act("conn", user="root", password="taosdata", db="d")
        self.number = self.act("stmt2_init")["stmt_id"]
        self.act("stmt2_prepare", stmt_id=self.number, sql=text)

    def act(self, action: str, **arguments: object) -> Any:
        self.link.send(json.dumps({"action": action, "args": {"req_id": 1, **arguments}}))
        return self.answer()

    def answer(self) -> Any:
        answer = json.loads(self.link.recv())
        if answer["code"]:
            raise RuntimeError(answer["message"])
        return answer

    def run(self, *columns: tuple[str, list[Any]], table: str = "") -> None:
        data = b""
        for kind, values in columns:
            code, form = TYPES[kind]
            cells = b"".join(struct.pack("<" + form, 0 if value in (None, KEEP) else value) for value in values)
            marks = bytes({None: 1, KEEP: 2}.get(value, 0) for value in values)
            body = struct.pack("<II", code, len(values)) + marks + b"\0" + struct.pack("<I", len(cells)) + cells
            data += struct.pack("<I", 4 + len(body)) + body
        name = struct.pack("<H", len(table) + 1) + table.encode() + b"\0" if table else b""
        head = struct.pack("<7I", 32 + len(name + data), 1, 0, len(columns), 28 if table else 0, 0, 28 + len(name))
        block = head + name + struct.pack("<I", len(data)) + data
        self.link.send_binary(struct.pack("<QQQHi", 1, self.number, 9, 1, -1) + block)
        self.answer()
        self.act("stmt2_exec", stmt_id=self.number)


def test_a_bound_range_is_filled(weir: Server) -> None:
    rows(weir, "create table t (ts timestamp, v int); insert into t values (2500000000, 7)")
    statement = taosws.connect(f"taosws://root:taosdata@127.0.0.1:{weir.rest_port}/d").stmt2_statement()
    statement.prepare("select max(v) from t where ts >= ? and ts < ? interval(1s) fill(value, 0)")
    bounds = [taosws.nanos_timestamps_to_column([second * 10**9]) for second in (1, 4)]
    statement.bind([taosws.stmt2_bind_param_view("", None, bounds)])
    statement.execute()
    assert list(statement.result_set()) == [(0,), (7,), (0,)]


def test_a_bound_query_without_a_table_has_the_functions_of_tdengine(weir: Server) -> None:
    statement = taosws.connect(f"taosws://root:taosdata@127.0.0.1:{weir.rest_port}/d").stmt2_statement()
    statement.prepare("select char(?)")
    statement.bind([taosws.stmt2_bind_param_view("", None, [taosws.ints_to_column([65])])])
    statement.execute()
    assert list(statement.result_set()) == [("A",)]


def test_a_selected_parameter_keeps_its_type(weir: Server) -> None:
    rows(weir, "create table t (ts timestamp, v int); insert into t values (1, 7)")
    statement = Statement(weir, "select ? a, ?, ? c from t")
    statement.run(("int", [1]), ("bool", [True]), ("time", [5]))
    assert statement.act("stmt2_result", stmt_id=statement.number)["fields_types"] == [4, 1, 9]


def test_an_ordinary_query_selects_an_unsigned_parameter(weir: Server) -> None:
    rows(weir, "share table(1 2 as v) as ordinary")
    statement = Statement(weir, "select ? a from ordinary")
    statement.run(("int unsigned", [4_000_000_000]))
    assert statement.act("stmt2_result", stmt_id=statement.number)["fields_types"] == [5]


def test_a_prepared_insert_keeps_its_columns(weir: Server) -> None:
    rows(weir, "create stable m (ts timestamp, amps int, volts int) tags (g int)")
    statement = Statement(weir, "insert into ? using m tags (1) values (?, ?, ?)")
    changes = ["add tag h int", "drop column amps", "add column phase int", "rename tag g hall", "add column x int"]
    statement.run(("time", [0]), ("int", [5]), ("int", [230]), table="a")
    for number, change in enumerate(changes, 1):
        rows(weir, f"alter stable m {change}")
        statement.run(("time", [number]), ("int", [5]), ("int", [230]), table=f"t{number}")
    assert rows(weir, "select volts, phase, hall, h from m") == [[230, None, 1, None]] * 6


def test_a_prepared_insert_of_a_normal_table_follows_a_rename_and_reports_a_drop(weir: Server) -> None:
    rows(weir, "create table t (ts timestamp, a int, b int)")
    statement = Statement(weir, "insert into t values (?, ?, ?)")
    for time in (1, 2):
        statement.run(("time", [time]), ("int", [1]), ("int", [2]))
        rows(weir, "alter table t " + ("rename column a c" if time == 1 else "drop column c"))
    rows(weir, "alter table t add column e int")
    with pytest.raises(RuntimeError, match="`c` of `t` was dropped"):
        statement.run(("time", [3]), ("int", [1]), ("int", [2]))
    assert rows(weir, "select b, e from t") == [[2, None]] * 2


def test_the_mark_2_keeps_a_value_and_a_name_keeps_its_capitals(weir: Server) -> None:
    rows(weir, "create stable m (ts timestamp, a int, b int) tags (g int)")
    rows(weir, "insert into `D1` using m tags (1) values (1, 10, 11) (2, 20, 21)")
    statement = Statement(weir, "insert into ? using m tags (2) values (?, ?, ?)")
    for table in ("D1", "new"):
        statement.run(("time", [1, 2, 3]), ("int", [KEEP, None, KEEP]), ("int", [12, KEEP, 32]), table=table)
    assert rows(weir, "select a, b from `D1`") == [[10, 12], [None, 21], [None, 32]]
    assert rows(weir, "select a, b from new") == [[None, 12], [None, None], [None, 32]]


def test_bound_numbers_are_converted_as_literals(weir: Server) -> None:
    rows(weir, "create table t (ts timestamp, i int, f float, r double)")
    least = [-3.4028234663852886e38, -1.7976931348623157e308]
    rows(weir, f"insert into t values (1, 2.6, {least[0]}, {least[1]})")
    Statement(weir, "insert into t values (?, ?, ?, ?)").run(
        ("time", [2, 3]), ("double", [2.6, None]), ("float", [least[0], float("inf")]), ("double", [least[1], -1e999])
    )
    literal, bound, infinite = rows(weir, "select i, f, r from t")
    assert (bound, infinite) == (literal, [None] * 3) and None not in bound


# Consumers


def consumed(weir: Server, topic: str, group: str, count: int) -> list[Any]:
    consumer = taosws.Consumer(dsn=f"ws://127.0.0.1:{weir.rest_port}?group.id={group}&auto.offset.reset=earliest")
    consumer.subscribe([topic])
    found: list[Any] = []
    for _ in range(120):
        if len(found) >= count:
            break
        found += [row for block in consumer.poll(timeout=0.5) or [] for row in block.fetchall()]
    consumer.unsubscribe()
    return found


def test_a_message_has_what_its_statement_wrote(weir: Server) -> None:
    rows(weir, "create table t (ts timestamp, a int, b int); create topic f as select a, b from t")
    consumed(weir, "f", "first", 0)
    rows(weir, "insert into t values (1, 99, 0) (1, 3, 4); insert into t (ts, b) values (1, 5); update t set b = 6")
    assert consumed(weir, "f", "g", 3) == [(3, 4), (None, 5), (3, 6)]


@pytest.mark.parametrize("flush", ["", "flush database d"])
def test_a_topic_follows_a_rename_and_names_a_drop(weir: Server, flush: str) -> None:
    rows(weir, "create stable m (ts timestamp, bar int, x int) tags (hall int); create table p using m tags (1)")
    rows(weir, "create topic f as select bar, x, hall from m where hall = 1; insert into p values (1, 5, 7)")
    consumed(weir, "f", "first", 1)
    rows(weir, "alter stable m rename tag hall building; alter stable m add tag hall int")
    rows(weir, "insert into p values (2, 6, null);" + flush)
    weir.stop(signal.SIGKILL)
    rows(weir.start(), "insert into p values (3, 7, 8)")
    assert consumed(weir, "f", "g", 3) == [(5, 7, 1), (6, None, 1), (7, 8, 1)]
    rows(weir, "drop stable m; drop database d")
    notices = [line for line in weir.log.read_text().splitlines() if "the topic `f`" in line]
    assert len(notices) == 2 and "`m`" in notices[0], notices


def test_the_sample_home_keeps_the_names_of_its_topic(server: Server) -> None:
    with tarfile.open(Path(__file__).parents[2] / "StoredFormats/topic-names/home.tar.gz") as archive:
        archive.extractall(server.directory / "home", filter="data")
    rows(server.start(), "insert into p values (2, 7, 8)")
    assert consumed(server, "f", "g", 4) == [(5, 9, None, 1), (6, 9, None, 1), (None, 4, None, 1), (7, 8, None, 1)]


def test_a_message_that_is_made_again_from_an_earlier_journal_has_whole_rows(server: Server) -> None:
    with tarfile.open(Path(__file__).parents[2] / "StoredFormats/topic-names/home9.tar.gz") as archive:
        archive.extractall(server.directory / "home", filter="data")
    assert consumed(server.start(), "f", "g", 3) == [(1, 2), (3, 2), (3, 4)]


def test_a_topic_on_a_super_table_takes_a_condition_on_tags(weir: Server) -> None:
    rows(weir, "create stable m (ts timestamp, v int) tags (g int); create topic f as stable m where g < 2")
    rows(weir, "insert into b using m tags (2) values (1, 20) a using m tags (1) values (1, 10)")
    assert [row[1] for row in consumed(weir, "f", "g", 1)] == [10]
    assert "tests the tags" in weir.sql("create topic e as stable m where v > 1", "/d")["desc"]


def test_a_file_of_many_devices_is_named_by_a_variable(server: Server) -> None:
    (server.directory / "a.csv").write_text("site,tbname,ts,v\nsouth,c1,1000,1\nnorth,c2,1000,2\n")
    script = """create database d; use d; create stable m (ts timestamp, v int) tags (site varchar(8));
        names = ["a"]
        insert into m file names[0] + ".csv"
        print(exec site from m order by v)"""
    done = subprocess.run([server.binary, "-c", script], cwd=server.directory, capture_output=True, text=True)
    assert done.stdout == '["south","north"]\n', done.stderr
