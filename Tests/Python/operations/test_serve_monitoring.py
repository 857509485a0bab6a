"""The ready line, `/metrics`, `--log-requests`, and the list of running requests."""

import json
import socket
import subprocess
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import dolphindb as ddb
import pytest
import websocket

from conftest import BINARY, Server

HOST = "127.0.0.1"


def metrics(server: Server) -> dict[str, float]:
    response = server.request("/metrics", method="GET")
    assert response.status == 200 and response.getheader("Content-Type").startswith("text/plain; version=0.0.4")
    lines = response.body.decode().splitlines()
    declared = {line.split()[2] for line in lines if line.startswith("# TYPE ")}
    samples = [line.rpartition(" ") for line in lines if not line.startswith("#")]
    assert {name.partition("{")[0] for name, _, _ in samples} <= declared
    return {name: float(value) for name, _, value in samples}


def wait_for(probe: Callable[[], list[str]]) -> list[str]:
    end = time.monotonic() + 20
    while not (value := probe()):
        assert time.monotonic() < end
        time.sleep(0.02)
    return value


def test_a_home_in_use_stops_the_start_and_a_damaged_one_does_not(server: Server) -> None:
    def second() -> subprocess.CompletedProcess[str]:
        command = [BINARY, "serve", "--home", server.directory / "home", "--port", "0", "--rest-port", "0"]
        return subprocess.run(command, capture_output=True, text=True, timeout=30)

    server.start()
    done = second()
    assert (done.returncode, done.stdout) == (3, "") and f"another process {server.process.pid}" in done.stderr
    server.rows("create database d")
    assert server.stop() == 0
    with (server.directory / "home/series/journal0.log").open("r+b") as journal:
        journal.seek(45)
        journal.write(b"damage")
    assert server.start().rows("1 + 1") == [[2]]
    assert "journal0.log' is damaged" in server.log.read_text()
    assert "weir recover" in server.sql("show d.tables")["desc"]


def test_metrics(server: Server) -> None:
    server.start()
    server.rows("create database d")
    server.rows("create table d.t (ts timestamp, v int)")
    server.rows("create stream s into o as select _wstart, count(*) n from t interval(1s)", "/d")
    server.rows("pause stream s", "/d")
    server.rows("insert into d.t values (1, 1) (2, 2) (3, 3)")
    server.rows("insert into d.t values (4, 4)")
    server.rows(
        'database("dfs://x", VALUE, 1..2).createPartitionedTable(table(1 2 as a), `t, `a).append!(table(1 2 as a))'
    )
    server.rows(
        "share streamTable(1:0, [`a], [INT]) as ticks\n"
        "subscribeTable(tableName=`ticks, actionName=`slow, handler=size, batchSize=100, throttle=600)\n"
        "insert into ticks values(1..7)"
    )
    assert server.sql("select nothing from d.t")["code"] != 0
    found = metrics(server)
    expected = {
        'weir_requests_total{protocol="rest"}': 9,
        'weir_request_errors_total{protocol="rest"}': 1,
        'weir_rows_written_total{kind="series"}': 4,
        'weir_rows_written_total{kind="dfs"}': 2,
        'weir_stream_lag_rows{database="d",stream="s"}': 4,
        'weir_stream_running{database="d",stream="s"}': 0,
        'weir_subscription_lag_rows{table="ticks",action="slow",client=""}': 7,
    }
    assert {name: found.get(name) for name in expected} == expected
    assert min(found[f"weir_{name}_bytes"] for name in ("memory", "disk_used", "disk_free")) > 1 << 20
    server.rows("resume stream s", "/d")
    server.rows("select * from d.o")
    assert metrics(server)['weir_stream_lag_rows{database="d",stream="s"}'] == 0


def test_metrics_of_memory_and_of_lost_input(server: Server) -> None:
    # A socket that is bound and does not listen refuses the connections of `notify`.
    with socket.socket() as receiver:
        receiver.bind((HOST, 0))
        address = f"{HOST}:{receiver.getsockname()[1]}"
        (server.directory / "weir.cfg").write_text(f"notifyQueueDepth=3\noutboundHosts={address}\n")
        server.start("--config", "weir.cfg")
        server.rows("share table(1..100000 as v) as plain; share streamTable(rand(1.0, 100000) as v) as ticks")
        server.rows("create database d; create table d.t (ts timestamp, v int)")
        server.rows(
            "create stream late ignore expired 1 into o as select _wstart, count(*) n from t interval(1s);"
            f"create stream alarm count_window(1) from t notify('ws://{address}') on (window_close)",
            "/d",
        )
        server.rows("insert into d.t values " + " ".join(f"({second}000, 1)" for second in range(1, 9)))
        server.rows("insert into d.t values (1500, 1) (2500, 1); select * from d.o")
        found = metrics(server)
        server.rows("drop stream alarm", "/d")
    assert found['weir_memory_use_bytes{use="shared_tables"}'] == 400_000
    assert found['weir_memory_use_bytes{use="stream_tables"}'] == 800_000
    assert found['weir_memory_buffer_bytes{state="used"}'] >= 1_200_000
    late, alarm = ('{database="d",stream="%s"}' % name for name in ("late", "alarm"))
    assert found['weir_memory_use_bytes{use="stream_states"}'] >= found["weir_stream_state_bytes" + late] > 0
    assert found["weir_stream_ignored_rows_total" + late] == 2
    assert found["weir_notify_queued_events" + alarm] == 3 and found["weir_notify_dropped_events_total" + alarm] >= 5
    assert found['weir_memory_use_bytes{use="notify_queues"}'] > 100


@pytest.mark.parametrize("statement", ["insert into t values (9, stall(1))", "update plain set v = stall(v)"])
def test_metrics_do_not_wait_for_a_statement(server: Server, statement: str) -> None:
    server.start()
    server.rows("create database d; create table d.t (ts timestamp, v int); share table(1..3 as v) as plain")
    server.rows("create stream s into o as select _wstart, count(*) n from t interval(1s); pause stream s", "/d")
    server.rows("insert into d.t values (1, 1) (2, 2)")
    lag = 'weir_stream_lag_rows{database="d",stream="s"}'
    assert metrics(server)[lag] == 2
    stall = "def stall(v) { if (size(v) > 0) { print('stalls'); sleep(25000) }; return v }"
    with ThreadPoolExecutor() as pool:
        stalled = pool.submit(server.sql, f"{stall}\n{statement}", "/d")
        wait_for(lambda: server.log.read_text().split("stalls")[1:])
        assert metrics(server)[lag] == 2 and not stalled.done()
        assert server.stop() == 0


@pytest.mark.parametrize("password, status", [(None, 200), ("long secret", 401)])
def test_metrics_need_a_login_only_with_a_password_file(server: Server, password: str | None, status: int) -> None:
    server.start(password=password)
    assert server.request("/metrics", headers={}, method="GET").status == status
    assert server.request("/metrics", headers=server.authorization(password="wrong"), method="GET").status == 401
    assert metrics(server)["weir_memory_bytes"] > 0


def test_the_log_has_each_request_and_no_password(server: Server) -> None:
    secret = "hunter22"
    server.start("--log-requests", password=secret)
    scripts = [
        "select 1 + 1",
        f'createUser("ann", "{secret}")',
        f"create user bob pass '{secret}'",
        f"p = `{secret}; q = `a`{secret}",
        f"p = 'a\\'' + '{secret}'",
        f"p = 'a\\' + '{secret}'",
        f"1 // don't tell '{secret}'",
        f'p = "{secret}',
        f"login(`admin, {secret})",
    ]
    for script in scripts:
        server.sql(script)
    server.request(f"/rest/login/root/{secret}", headers={}, method="GET")
    server.request(f"/influxdb/v1/write?db=m&u=root&p={secret}", "m v=1", headers={})
    server.request(f"/rest/{secret}")
    link = websocket.create_connection(f"ws://{HOST}:{server.rest_port}/ws", suppress_origin=True)
    link.send(json.dumps({"action": "conn", "args": {"user": "root", "password": secret}}))
    link.recv()
    link.close()
    session = ddb.Session()
    assert session.connect(HOST, server.port, "admin", secret)
    session.run("strlen", secret)
    with pytest.raises(RuntimeError):
        session.run(f"throw '{secret}'")
    session.close()
    assert server.stop() == 0

    assert secret not in server.log.read_text()
    lines = [json.loads(line) for line in server.log.read_text().splitlines() if "is not optimised" not in line]
    rest = [line for line in lines if line["protocol"] == "rest"]
    assert [line["action"] for line in rest] == ["sql"] * len(scripts) + ["login", "lines", "invalid"]
    assert (rest[0]["text"], rest[0]["user"], rest[0]["status"]) == ("select 1 + 1", "root", 200)
    assert "error" not in rest[0] and abs(rest[0]["time"] / 1000 - time.time()) < 600
    assert [line["action"] for line in lines if line["protocol"] == "websocket"] == ["login"]
    assert [(line["text"], line.get("error")) for line in lines[-2:]] == [("strlen", None), ("throw ?", "user")]


def test_running_requests_are_listed_and_killed(server: Server) -> None:
    server.start(password="long secret")
    server.rows('createUser("ann", "annsword1")')
    session = ddb.Session()
    assert session.connect(HOST, server.port, "admin", "long secret")

    def sleeping(**account: str) -> list[str]:
        return [row[0] for row in server.sql("show queries", **account)["data"] if row[-1].startswith("sleep")]

    with ThreadPoolExecutor() as pool:
        over_rest = pool.submit(server.sql, "sleep(25000)")
        (kill_id,) = wait_for(sleeping)
        listed = session.run("select userID, string(rootID) as id from getRunningQueries() where jobDesc like 'sleep%'")
        assert listed.values.tolist() == [["root", kill_id]]
        assert server.rows("select count(*) from performance_schema.perf_queries") == [[2]]
        ann = {"user": "ann", "password": "annsword1"}
        assert sleeping(**ann) == []
        assert "NoPrivilege" in server.sql(f"kill query '{kill_id}'", **ann)["desc"]
        server.rows(f"KILL QUERY '{kill_id}';")
        assert "interrupted" in over_rest.result()["desc"]

        native = pool.submit(session.run, "sleep(25000)")
        server.rows(f"kill query '{wait_for(sleeping)[0]}'")
        assert "interrupted" in str(native.exception())
    assert session.run("1 + 1") == 2
    assert "ids of jobs" in server.sql("kill query 'nothing'")["desc"]


def test_metrics_of_checkpoints(server: Server) -> None:
    (server.directory / "saved").mkdir()
    server.start("--allow-files", "saved").rows(
        "t = table(1 2 as v)\n"
        'e = createReactiveStateEngine(`sums, <cummax(v)>, t, t, snapshotDir="saved", snapshotIntervalInMsgCount=2)\n'
        "tableInsert(e, 3 4)"
    )
    found = metrics(server)
    assert found['weir_checkpoint_bytes{engine="sums"}'] > 0
    assert 0 <= found['weir_checkpoint_age_seconds{engine="sums"}'] < 60
    assert found['weir_checkpoint_failures_total{engine="sums"}'] == 0
