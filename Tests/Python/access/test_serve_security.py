"""The command `weir serve`, and the rules for remote sessions. Scripts are sent over REST."""

import http.client
import json
import socket
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import pytest


def refused(server, script, reason="--allow-files", **account):
    answer = server.sql(script, **account)
    assert reason in answer.get("desc", ""), (script, answer)


def run(server, *words):
    return subprocess.run([server.binary, *words], cwd=server.directory, capture_output=True, text=True, timeout=30)


def connect(server):
    return socket.create_connection(("127.0.0.1", server.rest_port), timeout=10)


@pytest.fixture
def folders(server):
    for name in ("data", "private"):
        (server.directory / name).mkdir()
        (server.directory / name / "a.csv").write_text("id\n1\n")
    (server.directory / "data/link").symlink_to("../private")
    (server.directory / "data/dangling").symlink_to("../private/new.csv")
    yield
    assert [path.name for path in (server.directory / "private").iterdir()] == ["a.csv"]


def test_exit_statuses(server):
    (server.directory / "bad.dos").write_text("print(1); throw 'no'")
    closed = ["--home", "other", "--rest-port", "off"]
    failed = run(server, "serve", "bad.dos", "--port", "0", *closed)
    assert (failed.returncode, failed.stdout, failed.stderr[:2]) == (1, "", "1\n")
    assert run(server, "serve", "--port", "many", *closed).returncode == 2
    taken = run(server, "serve", "--port", str(server.start().port), *closed)
    assert taken.returncode == 3 and "--port" in taken.stderr


def test_sigterm_cancels_and_keeps_what_was_acknowledged(server):
    server.start().rows("create database d; create table d.t (ts timestamp, v int); insert into d.t values (1, 7)")
    server.rows("enableTableShareAndPersistence(streamTable(1:0, [`v], [INT]), `events); tableInsert(events, 1..5)")
    server.rows("submitJob('forever', '', def() { do {} while (true) })")
    with ThreadPoolExecutor() as pool, connect(server):
        pool.submit(server.sql, "share table(1 as v) as begun; do {} while (true)")
        while server.rows("defined(`begun, SHARED)") != [[True]]:
            time.sleep(0.01)
        assert server.stop() == 0
    assert "did not stop" not in server.log.read_text()
    assert server.start().rows("select v from d.t") == [[7]]
    script = "enableTableShareAndPersistence(streamTable(1:0, [`v], [INT]), `events); go; exec sum(v) from events"
    assert server.rows(script) == [[15]]


def test_files_stay_below_allowed_folders(server, folders):
    server.start("--allow-files", "data")
    assert server.rows("saveText(loadText('data/a.csv'), 'data/b.csv'); loadText('data/b.csv')") == [[1]]
    server.rows("saveTable(database('data/db'), table(1 as id), `t)")
    server.rows(
        "database('dfs://x', VALUE, 1 2).createPartitionedTable(table(1 as id), `t, `id).append!(table(1 as id))"
    )
    assert server.rows("backup('data/saved', 'dfs://x', true)") == [[1]]
    server.rows("create database d; create table d.t (ts timestamp, v int)")
    for script in [
        *["loadText('private/a.csv')", "loadText('data/link/a.csv')", "loadText('data/no/../../private/a.csv')"],
        *["saveText([1], 'data/dangling')", "files('data/..')", "exists('private/none')", "rm('data/link/a.csv')"],
        *["mkdir('data2')", "file('private/x', 'w')", "run('private/a.csv')", '#include "private/a.csv"'],
        *["database('private/db')", "database('data', VALUE, [`link])", "mvccTable(1:0, [`a], [INT], 'private', `t)"],
        *["backup('private', 'dfs://x', true)", "loadModule('a', 'private')", "insert into d.t file 'private/a.csv'"],
    ]:
        refused(server, script)


def test_rules_travel_with_what_a_session_starts(server, folders):
    server.start("--allow-files", "data")
    leak = "def leak(x) { saveText([x], 'private/leak'); return x }\n"
    for script in [
        *["peach(leak, 1..8)", "rpc(getNodeAlias(), leak, 1)", f"xdb('localhost', {server.port})(leak, 1)"],
        *["getJobReturn(submitJob('j', '', leak, 1), true)", "runScript(\"saveText([1], 'private/leak')\")"],
    ]:
        refused(server, leak + script)
    server.rows(
        leak + "share streamTable(1:0, [`v], [INT]) as s; subscribeTable(, `s, `a, -1, leak); s.tableInsert(1); 1"
    )
    assert "--allow-files" in server.log.read_text()


def test_rules_travel_with_stored_code(server, folders):
    leak = "def leak(x) { try { saveText([1], 'private/leak') } catch(e) { return -x }; return x }\n"
    server.start().rows(leak + "addFunctionView(leak)")
    server.rows("create database d; create table d.t (ts timestamp, v int)")
    server.rows(leak + "create stream s trigger at_once into o as select ts, leak(v) v from t", "/d")
    server.stop()
    script = "insert into d.t values (1, 5); print(exec v from d.o); leak(2); saveText([1], 'data/own')"
    local = run(server, "--home", "home", "-c", script)
    assert (local.stdout.split(), local.returncode) == (["[-5]", "-2"], 0), local.stderr
    server.start().rows("insert into d.t values (2, 6)")
    assert server.rows("select v from d.o") == [[-5], [-6]]


def test_default_and_protected_files(server, folders):
    (server.directory / ".hidden").write_text("id\n1\n")
    (server.directory / "modules").mkdir()
    (server.directory / "modules/m.dos").write_text("module m\ndef f() { return 4 }")
    assert server.start().rows("create database d; loadText('data/a.csv')") == [[1]]
    assert [".hidden"] not in server.rows("exec filename from files('.')")
    for script in ["loadText('.hidden')", "saveText([1], 'data/x')", "files('home')", "files('..')"]:
        refused(server, script)
    server.stop()
    refused(server.start(password="secret"), "loadText('data/a.csv')")
    assert server.rows("use m; f()") == [[4]]
    server.stop()
    server.start("--allow-files", ".", password="secret")
    for script in ["file('password')", "rm('password')", "saveText([1], 'home/x')", "database('home/dfs/x')"]:
        refused(server, script)


def test_the_process_is_out_of_reach(server):
    assert server.start().rows("getEnv('TZ', 'default')") == [["default"]]
    refused(server, "setMaxMemSize(1)", "remote session")
    refused(server, "setDynamicConfig('maxMemSize', 1)", "remote session")
    assert server.request("/rest/sql", "exit(3)").getheader("Connection") == "close"
    assert server.rows("1 + 1") == [[2]]


def test_accounts_with_a_password_file(server):
    server.start(password="secret").rows("createUser('ann', 'her-word')")
    for user, password in [("root", "taosdata"), ("admin", "123456"), ("bob", "secret"), ("guest", "secret")]:
        assert server.sql("1", user=user, password=password)["code"] == 855
        refused(server, f"login('{user}', '{password}')", "incorrect")
        refused(server, f"xdb('localhost', {server.port}, '{user}', '{password}')", "incorrect")
    refused(server, "logout(); createUser('bob', 'his-word', , true)", "NoPrivilege", user="ann", password="her-word")
    refused(server, "resetPwd('admin', '123456')", "--password-file")
    assert server.request("/rest/sql", "1", {**server.authorization(), "Host": "other.example"}).status == 200
    assert "secret" not in server.log.read_text()


def test_wrong_passwords_wait_in_turn_and_close_the_connection(server):
    began = time.monotonic()
    server.start()
    with ThreadPoolExecutor(8) as pool:
        assert set(pool.map(lambda _: server.sql("1", password="wrong")["code"], range(8))) == {855}
    assert time.monotonic() - began >= 0.8
    connection = http.client.HTTPConnection("127.0.0.1", server.rest_port)
    for attempt in range(1, 11):
        connection.request("POST", "/rest/sql", "1", server.authorization(password="wrong"))
        response = connection.getresponse()
        assert (json.loads(response.read())["code"], response.will_close) == (855, attempt == 10)


def test_browsers(server):
    server.start("--allow-origin", "http://localhost:3000")
    for name, value, status in [
        *[("Origin", "null", 403), ("Origin", "http://localhost:30001", 403), ("Host", "127.0.0.1.example", 403)],
        *[("Host", "[::1]:1", 200), ("Host", "LOCALHOST", 200), ("Origin", "http://localhost:3000", 200)],
    ]:
        response = server.request("/rest/sql", "1", {**server.authorization(), name: value})
        assert response.status == status, value
        assert response.getheader("Access-Control-Allow-Origin") == (value if value.endswith("3000") else None)
    assert server.request("/rest/sql", None, {"Origin": "http://localhost:3000"}, "OPTIONS").status == 204


@pytest.mark.parametrize("count, options, password", [(3, ["--max-connections", "3"], None), (64, [], "secret")])
def test_connections_are_counted(server, count, options, password):
    server.start(*options, password=password)
    clients = [connect(server) for _ in range(count)]
    for client in clients:
        client.sendall(b"GET /-/ping HTTP/1.1\r\n\r\n")
        assert client.recv(100).startswith(b"HTTP/1.1 200")
    assert server.request("/rest/sql", "1").status == 503
    clients.pop().close()
    while server.request("/rest/sql", "1").status != 200:
        time.sleep(0.01)


def test_expressions_on_time_series_tables_end_with_their_time(server):
    server.start("--time-limit", "2").rows(
        "create database d; create table d.n (ts timestamp, s varchar(8));"
        "insert into d.n select * from table(timestamp(1..100000) as ts, take(`a, 100000) as s); select 1"
    )
    refused(
        server, "select count(*) from d.n where repeat(s, 2000) like concat('%', repeat('a', 999), 'c%')", "time limit"
    )


def test_endless_scripts_end_with_their_time_or_client(server):
    refused(server.start("--time-limit", "0.2"), "do {} while (true)", "time limit")
    server.stop()
    server.start().rows("share table(0 as v) as ticks")
    connection = http.client.HTTPConnection("127.0.0.1", server.rest_port)
    connection.request(
        "POST", "/rest/sql", "do { ticks.tableInsert(1); sleep(5) } while (true)", server.authorization()
    )
    connection.close()
    deadline = time.monotonic() + 10
    while server.rows("before = size(ticks); sleep(300); size(ticks) - before") != [[0]]:
        assert time.monotonic() < deadline
