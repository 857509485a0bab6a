"""DolphinDB's REST API: `/api/login` and `/api/execute`."""

import http.client
import json
import time


def post(server, route, body, token=None, headers=None, method="POST"):
    """Returns the status, and the JSON of the response or else its bytes."""
    connection = http.client.HTTPConnection("127.0.0.1", server.port, timeout=300)
    headers = {**({"Authorization": f"Bearer {token}"} if token else {}), **(headers or {})}
    connection.request(method, "/api/" + route, body if isinstance(body, str) else json.dumps(body), headers)
    response = connection.getresponse()
    data = response.read()
    connection.close()
    return response.status, json.loads(data) if "json" in response.getheader("Content-Type", "") else data


def log_in(server, user="admin", password=None):
    status, answer = post(server, "login", {"username": user, "password": password or server.password or "123456"})
    assert (status, answer["code"], answer["user"]) == (200, "0", user), answer
    return answer["result"][0]


def execute(server, script, token=None, session=None, **members):
    return post(server, "execute", {"script": script, **members}, token, {"sessionID": session} if session else {})[1]


def test_values_and_errors(server):
    token = log_in(server.start())
    table = "table(1..3 as id, [0.5, NULL, 2] as x, ['a\"', '', 'é\\n'] as s)"
    rows = [{"id": 1, "x": 0.5, "s": 'a"'}, {"id": 2, "x": None, "s": ""}, {"id": 3, "x": 2, "s": "é\n"}]
    expected = {"1 + 1": [2], "1..3": [[1, 2, 3]], table: [rows], "{a: 1}": [{"a": 1}], "x = 1": [], "sum": ["sum"]}
    assert {script: execute(server, script, token)["result"] for script in expected} == expected
    assert execute(server, table, token, offset=1, length=1)["result"] == [rows[1:2]]
    assert execute(server, "1..3", token, offset=9)["result"] == [[]]
    failed = execute(server, "1\nabsent", token)
    assert (failed["code"], failed["result"]) == ("1", [])
    assert failed["message"].startswith("name error: [line #2] Cannot recognize the token absent")
    assert execute(server, "getCurrentSessionAndUser()[1]")["result"] == ["guest"]


def test_forms_of_results(server):
    server.start()
    expected = {"set([7])": [7], "dict([1], [(2, `a)])": {"1": [2, "a"]}, "p = 1:2; [p[0], p[1]]": [1, 2]}
    assert {script: execute(server, script)["result"][0] for script in expected} == expected
    assert execute(server, "m = 1..2$2:1; table(m)")["result"] == [[{"m0": 1}, {"m0": 2}]]
    for script in ["1..4$2:2", "1:2"]:
        assert "neither matrices nor pairs" in execute(server, script)["message"]


def test_bad_requests(server):
    server.start("--max-request-bytes", "2000")
    for body in ["{", "[]", {"script": 1}, {"script": "1", "length": -1}]:
        status, answer = post(server, "execute", body)
        assert (status, answer["code"]) == (400, "1")
    assert post(server, "login", {"username": "admin"})[0] == 400
    assert post(server, "execute", "", method="GET")[0] == 405
    assert post(server, "other", "")[0] == 404
    assert post(server, "execute", {"script": " " * 3000})[0] == 413
    assert post(server, "execute", {"script": "1"}, headers={"Origin": "http://page.example"})[0] == 403
    assert post(server, "execute", {"script": "1"}, headers={"Host": "page.example"})[0] == 403


def test_a_session_continues_for_its_user(server):
    token = log_in(server.start())
    session = execute(server, "x = 41", token)["session"]
    assert execute(server, "x + 1", token, session)["result"] == [42]
    assert execute(server, "x", token)["code"] == "1"
    assert "session is unknown" in execute(server, "x", None, session)["message"]
    unused = execute(server, "1")["session"]
    for _ in range(130):
        execute(server, "1")
    assert "session is unknown" in execute(server, "1", None, unused)["message"]
    assert execute(server, "x", token, session)["result"] == [41]


def test_logins_and_privileges(server):
    server.start("--log-requests", password="a long secret")
    assert post(server, "execute", {"script": "1"})[0] == 401
    assert post(server, "execute", {"script": "1"}, "guessed")[0] == 401
    _, wrong = post(server, "login", {"username": "admin", "password": "123456"})
    assert (wrong["code"], wrong["message"], wrong["result"]) == ("1", "The user name or password is incorrect.", [])
    assert post(server, "login", {"username": "admin", "password": "x" * 70000})[0] == 413
    admin = log_in(server)
    setup = """database("dfs://d", VALUE, 1 2).createPartitionedTable(table(1 2 as id), `t, `id)
        createUser("ann", "first-secret")"""
    assert execute(server, setup + " " * 70000, admin)["code"] == "0"
    ann = log_in(server, "ann", "first-secret")
    query = 'exec count(*) from loadTable("dfs://d", `t)'
    assert execute(server, query, ann)["code"] == "1"
    execute(server, 'grant("ann", TABLE_READ, "dfs://d/t")', admin)
    assert execute(server, query, ann)["result"] == [0]
    assert execute(server, f'file("{server.directory}/password").readLine()', admin)["code"] == "1"
    session = execute(server, "logout()", ann)["session"]
    assert execute(server, "1", ann, session)["code"] == "1"
    execute(server, 'resetPwd("ann", "second-secret")', admin)
    assert post(server, "execute", {"script": "1"}, ann)[0] == 401
    log = server.log.read_text()
    assert '"action":"execute"' in log
    assert [secret for secret in ["secret", admin, ann] if secret in log] == []


def test_a_request_ends_with_its_time_limit(server):
    server.start("--time-limit", "0.2")
    assert "time limit" in execute(server, "do {} while (true)")["message"]


def test_a_request_ends_with_its_connection(server):
    token = log_in(server.start())

    def await_jobs(count):
        deadline = time.monotonic() + 20
        while execute(server, "size(getConsoleJobs())", token)["result"] != [count]:
            assert time.monotonic() < deadline
            time.sleep(0.05)

    connection = http.client.HTTPConnection("127.0.0.1", server.port, timeout=30)
    connection.request("POST", "/api/execute", json.dumps({"script": "sleep(100000)"}))
    await_jobs(2)
    connection.close()
    await_jobs(1)


def test_a_token_does_not_return_with_its_password(server):
    admin = log_in(server.start())
    create = 'createUser("ann", "first")'
    execute(server, create, admin)
    for change in ['resetPwd("ann", "second"); resetPwd("ann", "first")', 'deleteUser("ann"); ' + create]:
        token = log_in(server, "ann", "first")
        login = server.request("/rest/login/ann/first", method="GET")
        taosd = {"Authorization": "Taosd " + json.loads(login.body)["desc"]}
        for script, is_valid in [('grant("ann", TABLE_READ)', True), (change, False)]:
            assert execute(server, script, admin)["code"] == "0"
            assert (execute(server, "1", token)["code"] == "0") == is_valid
            assert (json.loads(server.request("/rest/sql", "select 1", taosd).body)["code"] == 0) == is_valid


def test_statistics_list_the_sessions_that_a_user_may_see(server):
    admin = log_in(server.start())
    execute(server, 'createUser("ann", "first")', admin)
    ann = log_in(server, "ann", "first")
    ids = [execute(server, "x = rand(1.0, 100000)", token)["session"] for token in (admin, ann, None)]
    query = "exec string(sessionId) from getSessionMemoryStat() where memSize >= 800000"
    *owned, guest = execute(server, query, admin)["result"][0]
    assert (owned, guest == ids[2]) == (ids[:2], False)
    assert execute(server, query, ann)["result"] == [ids[1:2]]


def test_rows_of_a_partitioned_table(server):
    admin = log_in(server.start())
    setup = """t = table(0..5 as id); createUser("ann", "first"); grant("ann", TABLE_INSERT)
        database("dfs://d", RANGE, 0 2 4 9999).createPartitionedTable(t, `t, `id).tableInsert(t)"""
    assert execute(server, setup, admin)["result"] == [6]
    load, rows = 'loadTable("dfs://d", `t)', [{"id": number} for number in range(6)]
    assert execute(server, load, admin)["result"] == [rows]
    for offset, length in [(1, 4), (3, 1), (5, 9), (9, 1), (0, 0)]:
        assert execute(server, load, admin, offset=offset, length=length)["result"] == [rows[offset:][:length]]
    ann = log_in(server, "ann", "first")
    assert execute(server, load + ".append!(table(6..2000 as id))", ann)["code"] == "0"
    assert "NoPrivilege" in execute(server, load, ann, length=1)["message"]
    assert "`offset` and `length`" in execute(server, load, admin)["notices"][0]


def test_bytes_that_are_not_utf8(server):
    server.start()
    assert execute(server, 'base64Decode("Yf9i")')["result"] == ["a\ufffdb"]
    assert execute(server, 'base64Encode(base64Decode("Yf9i"))')["result"] == ["Yf9i"]
    assert "a\ufffdb" in execute(server, 'throw string(base64Decode("Yf9i"))')["message"]


def test_a_setting_opens_functions_that_change_the_process(server):
    (server.directory / "weir.cfg").write_text("openFunctions=createUser, setLogLevel")
    execute(server, 'createUser("ann", "first")', log_in(server.start("--config", "weir.cfg")))
    ann = log_in(server, "ann", "first")
    assert execute(server, "setLogLevel(ERROR)", ann)["code"] == "0"
    assert "Only administrators" in execute(server, 'setStreamingMode("sync")', ann)["message"]
    assert "Only administrators" in execute(server, 'createUser("bob", "second")', ann)["message"]
