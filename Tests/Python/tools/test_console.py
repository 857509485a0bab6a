"""The routes and the WebSocket of the console, without a browser. Tests/Console has the tests of its page."""

import gzip
import io
import json
import re
import subprocess
import urllib.parse
import zipfile
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pyarrow as pa
import pyarrow.parquet as pq
import pytest
import websocket

from conftest import BINARY, Server


class Page:
    """A connection as the page makes it."""

    def __init__(self, server: Server, origin: str | None = None) -> None:
        own = f"127.0.0.1:{server.rest_port}"
        self.socket = websocket.create_connection(f"ws://{own}/console/socket", 60, origin=origin or f"http://{own}")
        self.outputs: list[dict[str, Any]] = []

    def send(self, action: str, **members: Any) -> None:
        self.socket.send(json.dumps({"id": action, "action": action, **members}))

    def answer(self, action: str | None) -> dict[str, Any]:
        while True:
            message: dict[str, Any] = json.loads(self.socket.recv())
            if "output" in message:
                self.outputs.append(message["output"])
            elif message["id"] == action:
                return message

    def ask(self, action: str, **members: Any) -> Any:
        self.send(action, **members)
        answer = self.answer(action)
        assert "errors" not in answer, answer
        return answer["result"]

    def refusal(self, action: str, **members: Any) -> str:
        self.send(action, **members)
        return str(self.answer(action)["errors"][0]["message"])

    def run(self, script: str) -> list[dict[str, Any]]:
        self.outputs = []
        self.ask("run", script=script)
        return self.outputs

    def topology(self) -> dict[str, dict[str, Any]]:
        columns = {column["name"]: column["data"] for column in self.ask("watch", script=TOPOLOGY)["columns"]}
        return {id: {name: data[row] for name, data in columns.items()} for row, id in enumerate(columns["id"])}


TOPOLOGY = "getStreamTopology()"
Connect = Callable[[], Page]


@pytest.fixture
def connect(server: Server) -> Iterator[Connect]:
    pages: list[Page] = []

    def connect() -> Page:
        if server.process is None:
            server.start()
        pages.append(Page(server))
        return pages[-1]

    yield connect
    for page in pages:
        page.socket.close()


def test_the_page_is_small_complete_and_closed_to_others(server: Server) -> None:
    server.start()
    page = server.request("/", headers={}, method="GET")
    policy = page.getheader("Content-Security-Policy")
    assert "default-src 'none'" in policy and "frame-ancestors 'none'" in policy and "unsafe" not in policy
    names = set(re.findall(r'(?:src|href)="([^"]+)"', page.body.decode()))
    own = {"Origin": f"http://127.0.0.1:{server.rest_port}"}
    files = [server.request("/" + name, headers=own, method="GET") for name in names]
    assert {file.status for file in files} == {200}
    imported = {"console/" + name for file in files for name in re.findall(r'from "\./(.+)"', file.body.decode())}
    assert imported and imported <= names
    assert sum(len(file.body) for file in [page, *files]) < 600_000

    for headers in [{"Origin": "http://example.com"}, {"Origin": "http://127.0.0.1:1"}, {"Host": "example.com"}]:
        assert server.request("/", headers=headers, method="GET").status == 403
    rebound = {"Host": "example.com", "Origin": "http://example.com"}
    assert server.request("/console/socket", headers=rebound, method="GET").status == 403
    with pytest.raises(websocket.WebSocketBadStatusException, match="403"):
        Page(server, origin="http://example.com")
    assert server.request("/").status == 405
    assert server.request("/console/../password", method="GET").status == 404


def test_ui_prints_the_address(tmp_path: Path) -> None:
    command = [BINARY, "ui", "--home", tmp_path, "--port", "0", "--rest-port", "0"]
    with subprocess.Popen(command, text=True, stdout=subprocess.PIPE) as process:
        assert process.stdout
        line = process.stdout.readline()
        process.terminate()
    assert re.fullmatch(r"Open http://127\.0\.0\.1:\d+/\n", line)
    assert subprocess.run([BINARY, "ui", "--rest-port", "off"], capture_output=True).returncode == 2


def test_pages_and_records_follow_the_order(connect: Connect) -> None:
    page = connect()
    [grid] = page.run('t = table(1..250 as id, take(["=a", ""], 250) as s); t; update t set id = 0')
    assert (grid["rowCount"], grid["rows"][:2]) == (250, [["1", "=a"], ["2", None]])
    sort = {"column": 0, "isDescending": True}
    assert page.ask("page", result=grid["result"], offset=248, sort=sort) == [["2", None], ["1", "=a"]]
    assert page.ask("csv", result=grid["result"], offset=0)["text"].startswith("id,s\n1,'=a\n2,\n")
    for bad in [{"offset": -1}, {"offset": 251}, {"offset": "x"}, {"offset": 0, "sort": {"column": 2}}]:
        assert "must be" in page.refusal("page", result=grid["result"], **bad)
    page.run("1")
    assert "gone" in page.refusal("page", result=grid["result"], offset=0)


def test_bad_messages_and_floods_leave_the_session_usable(connect: Connect) -> None:
    page = connect()
    for message in ["{", "[]", '{"action": "other"}', "[" * 1000]:
        page.socket.send(message)
        assert page.answer(None)["errors"]
    assert "must be a string" in page.refusal("run", script=1)
    outputs = page.run("for (i in 1..5000) print(i)\n7")
    assert (len(outputs), outputs[-2:]) == (2002, [{"kind": "text", "text": "7"}, {"kind": "omitted", "count": 3000}])
    for _ in range(200):
        page.send("hello")
    assert all(page.answer("hello")["result"]["user"] == "admin" for _ in range(200))


def test_an_unknown_name_in_the_editor_has_no_hint_about_the_home(connect: Connect) -> None:
    document = {"uri": "untitled:a.dos", "languageId": "dolphindb", "version": 1, "text": "noSuchFunction(1)"}
    messages = [
        {"jsonrpc": "2.0", "id": 1, "method": "initialize", "params": {"capabilities": {}}},
        {"jsonrpc": "2.0", "method": "textDocument/didOpen", "params": {"textDocument": document}},
    ]
    sent = json.dumps(connect().ask("language", messages=messages))
    assert "noSuchFunction" in sent and "stored name" not in sent


def test_other_requests_go_on_while_a_script_runs(connect: Connect) -> None:
    page = connect()
    page.send("run", script='print("begun"); do { sleep(10) } while (true)')
    assert json.loads(page.socket.recv())["output"]["text"] == "begun"
    assert page.ask("watch", script="exec count(*) from getRunningQueries()")["data"] == 1
    page.send("cancel")
    assert page.answer("run")["errors"][0]["kind"] == "interrupted"


def test_logins_rights_and_files_are_the_servers(server: Server, connect: Connect) -> None:
    (server.directory / "private.dos").write_text("def hidden() { return 1 }")
    server.start(password="a secret")
    admin = connect()
    for action in [
        "run",
        "watch",
        "catalog",
        "language",
        "statements",
        "page",
        "csv",
        "choose",
        "zoom",
        "notices",
        "import",
        "planImport",
        "plot",
    ]:
        assert admin.refusal(action, script="1", text="1") == "Login is required."
    assert "incorrect" in admin.refusal("login", user="admin", password="123456")
    admin.ask("login", user="admin", password="a secret")
    admin.run("""
        createUser("ann", "password1")
        share streamTable(1:0, [`a], [INT]) as closed
        subscribeTable(, `closed, `watch, 0, size)
        database("dfs://d", VALUE, 1..2).createPartitionedTable(table(1 as k), `closed, `k)
        createWideTable("i", "closed", ["k"], [STRING])
        create database p; create table p.closed (ts timestamp, a int);
        create stream s into p.sums as select _wstart, sum(a) from p.closed interval(1s);
        go
        deny("ann", TABLE_READ, "*"); deny("ann", TABLE_READ, "closed")""")
    assert json.dumps(admin.ask("catalog")["groups"]).count('closed", "kind"') == 4
    assert len(admin.topology()) == 5

    user = connect()
    user.ask("login", user="ann", password="password1")
    catalog = user.ask("catalog")
    assert "closed" not in json.dumps(catalog["groups"]) and catalog["failures"] == []
    assert user.topology() == {}
    assert "NoPrivilege" in user.refusal("watch", script="select * from p.closed")
    admin.run('deny("ann", TABLE_WRITE, "*")')
    for target, content in [
        ({"database": "dfs://d", "table": "closed"}, b"k\n1\n"),
        ({"database": "p", "table": "closed"}, b"ts,a\n2024-05-01 08:00:00,1\n"),
        ({"database": "dfs://d", "table": "other", "isNew": True}, b"k\n1\n"),
    ]:
        assert "NoPrivilege" in upload(user, "a.csv", content, target=target)
        assert upload(admin, "a.csv", content, target=target)["insertedCount"] == 1
    document = {"textDocument": {"uri": (server.directory / "private.dos").as_uri()}}
    messages = [
        {"id": 1, "method": "initialize"},
        {"id": 2, "method": "textDocument/documentSymbol", "params": document},
    ]
    assert "error" in user.ask("language", messages=messages)[-1]


def choose(text):
    """The request of Ctrl-Enter. One `|` marks the cursor, and two mark a selection."""
    before, *selected, after = text.split("|")
    return {"before": before, "selected": "".join(selected), "after": after}


def test_no_part_runs_that_may_be_half_a_change(connect: Connect) -> None:
    page = connect()
    for text in [
        "if (true) {\n|delete from w|\nwhere id = 1\n}",
        "def f(w) { |delete from w where id > 0| and id < 2 }",
        "for (i in 1..2) { |update w set v = 9| where id = i }",
        "|delete from w|\nwhere id = ",
        "|delete from w| where id = 1 and",
        "|delete from w where id > 1|0",
        "|update `w` set v = 7|\nwhere id = 1",
        "|timer delete from w| where id = 1",
        "// |delete from w| where id = 1",
    ]:
        assert "nothing has run" in page.refusal("choose", **choose(text)), text
    assert "ambiguous" in page.refusal("choose", **choose("|update w set v = 5\n  -1\nwhere id = 1"))


def test_the_cursor_chooses_its_own_statement(connect: Connect) -> None:
    page = connect()
    for text, lines in [
        ("delete from w\n|", [1, 1]),
        ("|update w set v = 5\n  - 1\nwhere id = 1", [1, 3]),
        ("delete from w\n/*\n|select * from w\n*/", None),
        ("delete from w\n\n|// note\n\nx = 1", None),
        ("|// note\n\ndelete from w", None),
        (".tables\n|delete from w where id = 1", [2, 2]),
        ("|x = 1\n.tables", [1, 1]),
        ("x = 1\n.tab|les", [2, 2]),
        ("|delete from w\nselect * from w\nwhere id = 1", [1, 1]),
        ("|for (i in 1..2) { delete from w }\nx = 1", [1, 1]),
        ("if (true) { |delete from w where id = 1| }", None),
        ("|delete from w;| where", None),
    ]:
        assert page.ask("choose", **choose(text)) == lines, text


def test_the_topology_follows_rows_through_handlers_engines_and_streams(connect: Connect) -> None:
    page = connect()
    page.run("""
        share streamTable(1:0, `time`v, [TIMESTAMP, INT]) as ticks
        share streamTable(1:0, `time`v, [TIMESTAMP, LONG]) as sums
        share table(1:0, `time`v, [TIMESTAMP, INT]) as copies
        engine = createTimeSeriesEngine(`summing, 10, 10, <sum(v)>, ticks, sums, `time)
        subscribeTable(, `ticks, `toEngine, 0, append!{engine}, true)
        def keep(rows) { objByName(`copies).append!(rows); throw "no luck" }
        subscribeTable(, `ticks, `toCopies, 0, keep, true)
        insert into ticks values(timestamp(1 2 25 3), 1 2 3 4)
        create database p; create table p.m (ts timestamp, a int);
        create stream s into p.o as select _wstart, sum(a) from p.m interval(1s);
        insert into p.m values ('2024-05-01 08:00:00', 1) ('2024-05-01 08:00:05', 2);
        select * from p.o""")
    nodes = page.topology()
    edges = {id: (node["source"] or None, node["targets"] or None, node["rowCount"]) for id, node in nodes.items()}
    assert edges == {
        "table:ticks": (None, None, 4),
        "subscription:ticks/toEngine": ("table:ticks", "engine:summing", 4),
        "engine:summing": (None, "table:sums", 4),
        "table:sums": (None, None, 1),
        "subscription:ticks/toCopies": ("table:ticks", "table:copies", 4),
        "table:copies": (None, None, 4),
        "stream:p.s": ("table:p.m", "table:p.o", 2),
        "table:p.m": (None, None, None),
        "table:p.o": (None, None, None),
    }
    assert nodes["engine:summing"]["lateRows"] == 1
    failing = nodes["subscription:ticks/toCopies"]
    assert failing["failedRows"] == 4 and "no luck" in failing["lastError"]


def test_the_catalog_has_scripts_for_wide_and_search_tables(server: Server, connect: Connect) -> None:
    folder = Path(__file__).parents[3] / "examples/search_cluster"
    (server.directory / "start.dos").write_text(f"""
        putRow(createWideTable("i", "broad", ["k"], [STRING]), "key", dict(["c"], [77]))
        hape("start havenask", "{folder}")
        hape("create table -t articles -p 2 -s '{folder}/articles.json'")
        searchSql("insert into articles (id, title, hits) values (1, 'river', 77)")""")
    server.start("start.dos")
    page = connect()
    tables = [table for group in page.ask("catalog")["groups"] for table in group["tables"]]
    assert [table["name"] for table in tables] == ["i.broad", "articles"]
    for table in tables:
        assert "77" in page.run(table["firstRows"])[0]["rows"][0]
        assert page.run(table["counting"])[0]["rows"] == [["1"]]


def test_names_do_not_become_code_in_the_scripts_of_the_catalog(server: Server, connect: Connect) -> None:
    page = connect()
    page.run('share(table(7 as v), "t; print(666); //")')
    for database, measurement in [("p", 'm`;print(666);//"'), ("a-b", "Upper"), ("a,b;print(666)", "m")]:
        path = f"/influxdb/v1/write?db={urllib.parse.quote(database)}"
        assert server.request(path, f"{measurement},k=1 v=7i").status == 204
    catalog = page.ask("catalog")
    tables = [table for group in catalog["groups"] for table in group["tables"]]
    assert len(tables) == 5
    for table in tables:
        [grid] = page.run(table["firstRows"])
        assert "7" in grid["rows"][0]
    [failure] = catalog["failures"]
    assert "a,b;print(666)" in failure


def test_statements_that_change_nothing_are_known(connect: Connect) -> None:
    page = connect()
    page.run("""
        w = table(1 2 as id, 3 4 as close); name = "w"; grow = append!{w}
        def bump(mutable t) { t.append!(t); return 1 }
        class Counter { n :: INT
            def Counter() { n = 0 }
            def size() { n += 1; return n } }
        c = Counter()
        create database p; create table p.m (ts timestamp, v int);""")
    reading = [
        "loadText(name, schema=w)",
        "w",
        "select sum(close) from w where id > 0",
        'plot(exec close from w, , "title")',
        'select top 9 * from loadTable("dfs://d", "t")',
        "getStreamingStat().subWorkers",
        "each(x -> x + 1, 1 2)",
        "select LAST_ROW(v), twa(v) from p.m",
        "show databases",
    ]
    changing = [
        "w.append!(w)",
        "tableInsert(w, 1, 2)",
        "select * from w.append!(w)",
        "select * from loadText(name, rejects=w)",
        "name.loadText(,,,,,,,,,w)",
        "each(path -> loadText(path, rejects=w), [name])",
        "bump(w)",
        "select bump(w) from w",
        "grow(w)",
        "c.size()",
        "each(dropStreamTable, [name])",
        "select each(dropStreamTable, [name]) from w",
        "call(def() { delete from w })",
        "eval(<delete from w>)",
        "submitJob(`j, `j, now)",
        "update w set id = 0",
        "x = 1",
    ]
    found = {text: page.ask("statements", text=text)[0][3] for text in reading + changing}
    assert found == {text: text in reading for text in found}


def test_a_zoom_keeps_the_numbers_of_points_and_checks_its_range(connect: Connect) -> None:
    page = connect()
    (whole,) = page.run("plot(0.5 * (0..99999))")
    assert 600 < len(whole["points"]) < 800 and whole["points"][-1]["index"] == 99999
    part = page.ask("zoom", result=whole["result"], **{"from": 500, "to": 503})
    assert [(point["label"], point["values"]) for point in part["points"]] == [
        ("500", ["250"]),
        ("501", ["250.5"]),
        ("502", ["251"]),
    ]
    for start, end in [(-1, 2), (5, 5), (0, 100001)]:
        assert "points" in page.refusal("zoom", result=whole["result"], **{"from": start, "to": end})
    outputs = page.run("plot(1 2, `a`b, , PIE); plot(1 2 3, 3 1 2); plot(double(NULL NULL)); plot(1 2, `a`b, , COLUMN)")
    assert [len(output["points"]) for output in outputs] == [0, 0, 0, 2]
    assert "gone" in page.refusal("zoom", result=whole["result"], **{"from": 0, "to": 2})


def upload(page: Page, name: str, content: bytes, **members: Any) -> Any:
    """The result of an import, or the message of its error."""
    request = {"id": "import", "action": "import", "file": name, **members}
    page.socket.send_binary(json.dumps(request).encode() + b"\n" + content)
    answer = page.answer("import")
    return answer["result"] if "result" in answer else answer["errors"][0]["message"]


@pytest.mark.parametrize(
    ("name", "content"),
    [
        ("a.csv", b"n;s\n1;x\n2;y\n"),
        ("a.csv.gz", gzip.compress(b"n,s\n1,x\n2,y\n", mtime=0)),
        ("a.jsonl", b'{"n": 1, "s": "x"}\n{"n": 2, "s": "y"}\n'),
        ('a "b".json', b'[{"n": 1, "s": "x"}, {"n": 2, "s": "y"}]'),
    ],
)
def test_an_import_gives_the_table_of_its_script(server: Server, connect: Connect, name: str, content: bytes) -> None:
    page = connect()
    schema = [{"name": "n", "type": "DOUBLE"}, {"name": "s", "type": "STRING"}]
    assert upload(page, name, content)["table"]["rows"] == [["1", "x"], ["2", "y"]]
    script = upload(page, name, content, schema=schema, variable="t")["script"]
    (server.directory / name).write_bytes(content)
    outputs = page.run(f"imported = t\n{script}typestr(imported.n); eqObj(imported.values(), t.values())")
    assert [output["text"] for output in outputs] == ["FAST DOUBLE VECTOR", "true"]


@pytest.mark.parametrize("form", ["csv", "json", "parquet"])
def test_an_import_corrects_a_column_with_an_odd_name(connect: Connect, tmp_path: Path, form: str) -> None:
    pq.write_table(pa.table({"1 unit-price": [7]}), tmp_path / "a.parquet")
    (tmp_path / "a.csv").write_text('"1 unit-price",b\n7,8\n')
    (tmp_path / "a.json").write_text('[{"1 unit-price": 7}]')
    page, content = connect(), (tmp_path / f"a.{form}").read_bytes()
    schema = [{"name": column["name"], "type": "DOUBLE"} for column in upload(page, "a", content)["table"]["columns"]]
    table = upload(page, "a", content, schema=schema)["table"]
    assert (table["columns"][0]["type"], table["rows"][0][0]) == ("DOUBLE", "7")


def test_an_import_needs_the_encoding_and_finds_the_layout(connect: Connect) -> None:
    page, content = connect(), "# export\nn; s;\n1; Łódź;\n; ;\n".encode("cp1250")
    assert "'a.csv', line 3: the text is not valid UTF-8" in upload(page, "a.csv", content)
    result = upload(page, "a.csv", content, encoding="cp1250")
    assert result["table"]["rows"] == [["1", "Łódź"]] and 'encoding="cp1250"' in result["script"]
    assert upload(page, "a.csv", content, encoding="cp1250", keepEmptyRows=True)["table"]["rowCount"] == 2
    assert upload(page, "a.json", b'{"r": [{"n": 1}]}', recordPath="r")["table"]["rows"] == [["1"]]
    archive = io.BytesIO()
    with zipfile.ZipFile(archive, "w") as writer:
        writer.writestr("a.dat", "n   v\n1  20\n")
    assert upload(page, "a.zip", archive.getvalue())["table"]["rows"] == [["1", "20"]]


@pytest.mark.parametrize("delimiter", ["\t", " ", "\\"])
def test_an_import_takes_a_layout_and_date_patterns(server: Server, connect: Connect, delimiter: str) -> None:
    page, content = connect(), f"exported, by; me\nday{delimiter}n\n3/5/2024{delimiter}1\n".encode()
    schema = [{"name": "day", "type": "DATE", "format": "d/M/yyyy"}, {"name": "n", "type": "INT"}]
    options = {"delimiter": delimiter, "skipRows": 1, "schema": schema, "variable": "t"}
    assert upload(page, "a.csv", content, **options)["table"]["rows"] == [["2024.05.03", "1"]]
    schema[0]["format"] = "M/d/yyyy"
    assert "already" in upload(page, "a.csv", content, **options, replaces="other")
    script = upload(page, "a.csv", content, **options, replaces="t")["script"]
    (server.directory / "a.csv").write_bytes(content)
    assert [output["text"] for output in page.run(f"t.day[0]\n{script}t.day[0]")] == ["2024.03.05"] * 2
    assert "skipRows" in upload(page, "a.csv", content, skipRows=-1) + upload(page, "a.csv", content, skipRows="1")


def test_an_import_pads_and_skips_rows(server: Server, connect: Connect) -> None:
    page, content = connect(), b"a,1\n2,3\n4\n5,6,7\n"
    answer = upload(page, "a.csv", content, containHeader=True, nullPadding=True, rejects=True, variable="t")
    assert (answer["table"]["rows"], answer["rejects"]["rowCount"]) == ([["2", "3"], ["4", None]], 1)
    (server.directory / "a.csv").write_bytes(content)
    outputs = page.run(f"tRejects.line[0]\n{answer['script']}tRejects.line[0]")
    assert [output["text"] for output in outputs[:2]] == ["4", "4"]
    assert "not a workbook" in upload(page, "a.csv", content, sheet='"')


@pytest.mark.parametrize("line", [".shell touch made", "\\! touch made", ".edit made", ".cd /"])
def test_the_console_has_no_shell(server: Server, connect: Connect, line: str) -> None:
    assert "only at the prompt" in connect().refusal("run", script=line)
    assert not (server.directory / "made").exists()


@pytest.mark.optimised
def test_an_import_refuses_bad_input_and_leaves_no_file(
    connect: Connect, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "tmp").mkdir()
    monkeypatch.setenv("TMPDIR", str(tmp_path / "tmp"))
    page = connect()
    page.run("taken = 1")
    for variable in ["taken", "sum", "select", "a b", ""]:
        assert "name" in upload(page, "a.csv", b"n\n1\n", variable=variable)
    assert "'a.csv' is not a ZIP archive" in upload(page, "a.csv", b"PK\3\4\0\0")
    assert "NOTYPE" in upload(page, "a.csv", b"n\n1\n", schema=[{"name": "n", "type": "NOTYPE"}])
    assert "64 MiB" in upload(page, "a.csv", b"1" * ((64 << 20) + 1))
    assert upload(page, "../*/a.csv", b"n\n1\n")["table"]["rowCount"] == 1
    assert not list((tmp_path / "tmp").iterdir())
    assert page.run("taken")[0]["text"] == "1"


@pytest.mark.parametrize("partition", ["", "ts"])
def test_an_import_stores_and_appends_but_never_replaces(server: Server, connect: Connect, partition: str) -> None:
    page, first = connect(), b"ts,a,b\n2024-05-31 08:00:00,1,2\n"
    page.run("imported = 1; target = 2; db = 3")
    old = {"database": "dfs://d", "table": "t"}
    new = {**old, "isNew": True, "partitionColumn": partition}
    shown = upload(page, "a.csv", first)["script"] + page.ask("planImport", target=new)["script"]
    assert page.ask("catalog")["groups"] == []
    assert upload(page, "a.csv", first, target=new)["script"] == shown
    assert "already" in upload(page, "a.csv", first, target=new)
    for header in [b"ts,a,c", b"ts,a,b,c"]:
        assert "the file has" in upload(page, "a.csv", header + b"\n2024-05-31 08:00:00,1,2\n", target=old)
    for content in [b"B,ts,a\n4,2024-06-01 08:00:00,3\n", b"2024-06-02 08:00:00,5,6\n"]:
        assert upload(page, "a.csv", content, target=old)["insertedCount"] == 1
    read = 'exec a * 10 + b from loadTable("dfs://d", "t")'
    assert [output["text"] for output in page.run(f"{read}; [imported, target, db]")] == ["[12,34,56]", "[1,2,3]"]
    (server.directory / "a.csv").write_bytes(first)
    assert page.run(f'dropDatabase("dfs://d")\n{shown}{read}')[0]["text"] == "[12]"


@pytest.mark.parametrize(("engine", "partition"), [("", ""), ("", "ts"), ("PKEY", "ts"), ("TSDB", "ts")])
def test_an_import_gives_a_new_table_a_key(connect: Connect, engine: str, partition: str) -> None:
    page, old = connect(), {"database": "dfs://d", "table": "t"}
    if engine:
        page.run(f'db = database("dfs://d", VALUE, [2024.05M], engine="{engine}")')
    new = {**old, "isNew": True, "partitionColumn": partition, "keyColumns": ["sym", "ts"]}
    upload(page, "a.csv", b"sym,ts,v\nAA,2024-05-31,1\nBB,2024-05-31,2\n", target=new)
    upload(page, "a.csv", b"sym,ts,v\nBB,2024-05-31,3\nBB,2024-06-01,4\n", target=old)
    assert page.run('exec v from loadTable("dfs://d", "t") order by v')[0]["text"] == "[1,3,4]"


def test_an_import_refuses_a_key_that_would_not_hold(connect: Connect) -> None:
    page, content = connect(), b"sym,ts\nAA,2024-05-31\n"
    new = {"database": "dfs://d", "table": "t", "isNew": True, "keyColumns": ["sym"]}
    assert "must contain `ts`" in upload(page, "a.csv", content, target={**new, "partitionColumn": "ts"})
    assert "absent" in upload(page, "a.csv", content, target={**new, "keyColumns": ['absent"])']})
    assert page.run('existsDatabase("dfs://d")')[0]["text"] == "false"
    page.run('db = database("dfs://d", VALUE, [2024.05M])')
    assert "name a new database" in upload(page, "a.csv", content, target=new)


def test_a_refused_import_creates_nothing(connect: Connect) -> None:
    page, content = connect(), b"ts,a\n2024-05-31,1\n,2\n"
    new = {"database": "dfs://d", "table": "t", "isNew": True}
    for change, message in [
        ({"table": 'a"b'}, "name"),
        ({"database": "d"}, "dfs"),
        ({"partitionColumn": "ts"}, "row 2"),
    ]:
        assert message in upload(page, "a.csv", content, target={**new, **change})
    assert "ANY" in upload(page, "a.jsonl", b'{"d": "2024-05-31", "x": [1, "a"]}\n', target=new)
    assert "`target` needs" in upload(page, "a.csv", content, target=1)
    assert page.run('existsDatabase("dfs://d")')[0]["text"] == "false"


def test_an_import_into_time_series_tables_uses_the_zone_of_the_session(connect: Connect) -> None:
    page = connect()
    page.run("""
        create database p; create stable p.s (ts timestamp, v int) tags (k int); create table p.c using p.s tags (1);
        set timezone 'Asia/Tokyo';""")
    for table, content in [("c", b"v,ts\n1,2024-05-01 08:00:00\n"), ("s", b"ts,v,tbname\n2024-05-01 09:00:00,2,c\n")]:
        assert upload(page, "a.csv", content, target={"database": "p", "table": table})["insertedCount"] == 1
    rows = page.run("select ts, v from p.c")[0]["rows"]
    assert rows == [["2024.05.01T08:00:00.000", "1"], ["2024.05.01T09:00:00.000", "2"]]


def test_a_result_is_drawn_by_the_types_of_its_columns(connect: Connect) -> None:
    page = connect()

    def drawn(script: str, **members: Any) -> tuple[list[str], list[list[str | None]]]:
        chart = page.ask("plot", result=page.run(script)[0]["result"], **members)
        return chart["series"], [[point["label"], *point["values"]] for point in chart["points"]]

    keyed = "table(`a`b`a as k, 09:01m 09:01m 09:00m as t, 1 2 3 as v, 4 5 6 as w)"
    assert drawn(keyed, measure=3) == (["a", "b"], [["09:00", "6", None], ["09:01", "4", "5"]])
    assert drawn(keyed)[0] == ["a v", "a w", "b v", "b w"]
    assert drawn("table(`b`a as k, 1 2 as v)") == (["v"], [["b", "1"], ["a", "2"]])
    assert drawn("table(2.5 NULL 1 as x, 1 2 3 as y)", width=-1, height=1 << 40) == (["y"], [["1", "3"], ["2.5", "1"]])
    assert drawn(f"select * from {keyed} where v > 9") == ([], [])
    (many,) = page.run("table(string(0..12) as k, date(0..12) as t, 0..12 as v)")
    assert "The first 8 of 13 keys" in page.ask("plot", result=many["result"])["svg"]
    for script, message in [
        ("table(`a`b as k)", "numeric"),
        ("table(string(0..1000) as k, 0..1000 as v)", "group by"),
    ]:
        assert message in page.refusal("plot", result=page.run(script)[0]["result"])
