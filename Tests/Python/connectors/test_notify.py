"""`notify` of `create stream`, with the server of the package `websockets` as the receiver."""

import base64
import os
import re
import signal
import socket
import subprocess
import sys
from pathlib import Path

import pytest

from conftest import BINARY
from peers import HOST, Receiver, allowing, certificate, client, eventually, free_port, listens, printed, weir

START = 1_700_000_000_000
TABLES = "create database p; use p; create table d (ts timestamp, v int);\n"
PAUSE = "notify_options(on_failure_pause)"


@pytest.fixture
def receiver():
    receiver = Receiver()
    yield receiver
    receiver.stop()


def stream(url, options=""):
    """A stream with one event for each row."""
    head = f"create stream s count_window(1) from p.d notify('{url}') on (window_close) {options}"
    return head + " into p.o as select _twstart ts, last(v) v from %%trows;\n"


def insert(*values):
    return "insert into p.d values " + " ".join(f"({START + 1000 * value}, {value})" for value in values) + ";\n"


def values(events):
    return [event["result"]["v"] for event in events]


def status(server, columns="status"):
    return server.rows(f"select {columns} from information_schema.ins_streams")[0]


def run(server, script):
    session = client(server)
    session.run(script)
    session.close()


def test_the_json_of_an_interval(receiver, tmp_path):
    script = f"""create database p; use p; create stable m (ts timestamp, v int) tags (g int);
        create stream s interval(1s) sliding(1s) from m partition by tbname
          notify('ws://ann:a%40b@{HOST}:{receiver.start().port}/in?k=1') on (window_open | window_close)
          into o output_subtable(concat('o_', tbname)) as select _twstart ts, avg(v) v from %%trows;
        insert into a using m tags (1) values ({START}, 1) ({START + 1}, 2);
        insert into a values ({START + 1000}, 5);"""
    printed(tmp_path, script, *allowing(tmp_path, receiver.port))
    opening, closing = (event for event in receiver.wait(3) if event["windowStart"] == START)
    common = {"tableName": "o_a", "triggerTableName": "a", "triggerType": "Interval", "windowStart": START}
    common |= {name: opening[name] for name in ("triggerId", "groupId")}
    assert opening.pop("eventTime") <= closing.pop("eventTime") <= receiver.messages[-1]["timestamp"]
    row = {"ts": START, "v": 1.5}
    assert opening == common | {"eventType": "WINDOW_OPEN"}
    assert closing == common | {
        "eventType": "WINDOW_CLOSE",
        "windowEnd": START + 1000,
        "result": row | {"data": [row], "curSize": 1, "curOffset": 0, "finish": True},
    }
    assert len({event["triggerId"] for event in receiver.events}) == 2
    assert receiver.messages[0]["messageId"] and receiver.messages[0]["streams"][0]["streamName"] == "p.s"
    request = receiver.requests[0]
    assert (request.path, request.headers["Authorization"]) == (
        "/in?k=1",
        "Basic " + base64.b64encode(b"ann:a@b").decode(),
    )


def test_a_period_needs_no_statement(server, receiver, tmp_path):
    server.start(*allowing(tmp_path, receiver.start().port))
    run(server, TABLES + f"create stream s period(100a) notify('{receiver.url}');")
    assert {(event["eventType"], event["triggerType"]) for event in receiver.wait(3)} == {("ON_TIME", "Period")}
    assert all(event["windowStart"] == event["windowEnd"] == event["eventTime"] * 10**6 for event in receiver.events)


@pytest.mark.parametrize(("options", "expected"), [("", [3]), ("notify_options(notify_history)", [2, 3])])
def test_history_and_conditions(receiver, tmp_path, options, expected):
    create = stream(receiver.start().url, "where v > 1 " + options).replace("p.d", "p.d stream_options(fill_history)")
    printed(tmp_path, TABLES + insert(1, 2) + create + insert(3), *allowing(tmp_path, receiver.port))
    assert values(receiver.wait(len(expected))) == expected


def test_nothing_is_sent_without_the_setting(receiver, tmp_path):
    script = TABLES + stream(receiver.start().url) + insert(1) + "print(size(streamNotices(`s)))"
    for options in [[], allowing(tmp_path, free_port())]:
        answer = weir(tmp_path, script, *options)
        assert answer.stdout.endswith("1\n") and "outboundHosts does not list" in answer.stderr
    assert "a simulation" in weir(tmp_path, script, "--simulate", *allowing(tmp_path, receiver.port)).stderr
    assert receiver.requests == []


def test_wss_checks_the_certificate(receiver, tmp_path):
    receiver.start(certificate(tmp_path, "good"))
    script, options = TABLES + stream(f"wss://{HOST}:{receiver.port}") + insert(1), allowing(tmp_path, receiver.port)
    assert re.search("1 events .* were not sent: .*certificate", weir(tmp_path, script, *options).stderr)
    printed(tmp_path, script, *options, SSL_CERT_FILE="good.pem")
    assert values(receiver.wait(1)) == [1]


def test_a_silent_receiver_holds_up_no_insert(server, tmp_path):
    with socket.create_server((HOST, 0)) as silent:
        port = silent.getsockname()[1]
        server.start("--log-requests", *allowing(tmp_path, port, more="notifyQueueDepth=5"))
        run(server, TABLES + stream(f"ws://ann:s3cret@{HOST}:{port}/in?token=s3cret") + insert(*range(8)))
        assert status(server, "status, notify_sent, notify_queued, notify_dropped") == ["Running", 0, 5, 3]
        shown = [status(server, "*"), server.rows("show create stream p.s")]
        shown.append(client(server).run("toStdJson(getStreamTopology())"))
        assert server.stop() == 0
    log = server.log.read_text()
    assert "5 events of the stream `s` were not sent" in log and "s3cret" not in str(shown) + log


def test_a_receiver_comes_back_and_a_restart_repeats_nothing(server, receiver, tmp_path):
    options = allowing(tmp_path, receiver.start().port)
    run(server.start(*options), TABLES + stream(receiver.url) + insert(1))
    eventually(lambda: status(server, "notify_sent") == [1])
    receiver.stop()
    run(server, insert(2, 3))
    eventually(lambda: "refused" in (status(server, "notify_error")[0] or ""))
    receiver.start()
    eventually(lambda: status(server, "notify_sent, notify_error") == [3, None])
    server.stop()
    run(server.start(*options), insert(4))
    assert values(receiver.wait(4)) == [1, 2, 3, 4]


@pytest.mark.parametrize("ending", [None, signal.SIGTERM, signal.SIGKILL])
def test_a_held_stream_catches_up(server, receiver, tmp_path, ending):
    options = allowing(tmp_path, receiver.port, more="notifyQueueDepth=2")
    run(server.start(*options), TABLES + stream(receiver.url, PAUSE) + insert(1, 2, 3))
    eventually(lambda: status(server) == ["held"])
    run(server, insert(4, 5) + insert(6, 7, 8))
    assert server.rows("select count(*) from p.o") == [[3]]
    if ending:
        server.stop(ending)
        assert subprocess.run([BINARY, "verify", tmp_path / "home"], capture_output=True).returncode == 0
        assert status(server.start(*options), "status, notify_queued") == ["held", 3]
    receiver.start()
    assert values(receiver.wait(8)) == list(range(1, 9))
    eventually(lambda: status(server, "status, notify_queued, notify_dropped") == ["Running", 0, 0])
    assert server.rows("select count(*) from p.o") == [[8]]
    server.stop()
    run(server.start(*options), insert(9))
    assert values(receiver.wait(9)) == list(range(1, 10))
    assert server.stop() == 0 and list((tmp_path / "home/notify").iterdir()) == []


def test_a_script_leaves_its_events_to_the_next_process(receiver, tmp_path):
    options = [*allowing(tmp_path, receiver.port), "--home", "home"]
    printed(tmp_path, TABLES + stream(receiver.url, PAUSE) + insert(1), *options)
    # A process without the setting, and those that only read, keep them.
    printed(tmp_path, "create database if not exists p", "--home", "home")
    receiver.start()
    printed(tmp_path, "select * from p.d", "--read-only", *options)
    printed(tmp_path, "select * from p.d", *options)
    assert receiver.events == []
    printed(tmp_path, "create database if not exists p", *options)
    assert values(receiver.wait(1)) == [1]


def test_pause_and_drop_of_a_held_stream(server, receiver, tmp_path):
    run(server.start(*allowing(tmp_path, receiver.port)), TABLES + stream(receiver.url, PAUSE) + insert(1))
    eventually(lambda: status(server) == ["held"])
    server.rows("stop stream p.s")
    receiver.start()
    eventually(lambda: status(server, "status, notify_sent") == ["Stopped", 1])
    receiver.stop()
    run(server, "start stream p.s;" + insert(2))
    eventually(lambda: status(server) == ["held"])
    server.rows("drop stream p.s")
    assert list((tmp_path / "home/notify").iterdir()) == []


def test_the_tutorial(server, tmp_path):
    """Runs the files and commands of the manual, on free ports."""
    page = (Path(__file__).parents[3] / "docs/connections.md").read_text()
    ports = {"1883": free_port(), "8765": free_port()}
    page = re.sub("1883|8765", lambda port: str(ports[port[0]]), page)
    for name, text in re.findall(r"```\w+ file=(\S+)\n(.*?)```", page, re.DOTALL):
        (tmp_path / name).write_text(text)
    *peers, serving, sensors = (tmp_path / "commands").read_text().splitlines()
    environment = {**os.environ, "PATH": f"{Path(sys.executable).parent}:{os.environ['PATH']}:/usr/sbin"}
    shell = {"shell": True, "cwd": tmp_path, "env": environment}
    with (tmp_path / "alerts").open("w") as alerts:
        processes = [subprocess.Popen("exec " + line, stdout=alerts, **shell) for line in peers]
    try:
        eventually(lambda: all(map(listens, ports.values())))
        setting, options = serving.split("; weir serve ")
        subprocess.run(setting, check=True, **shell)
        server.start(*options.removesuffix(" --home plant").split())
        subprocess.run(sensors, check=True, **shell)
        eventually(lambda: '"peak": 99' in (tmp_path / "alerts").read_text())
        assert re.findall("m1 WINDOW_([A-Z]+)", (tmp_path / "alerts").read_text()) == ["OPEN", "CLOSE"]
        nodes = client(server).run("getStreamTopology()").set_index("kind")
        assert (nodes.targets["source"], nodes.source["stream"]) == ("table:plant.motors",) * 2
        assert nodes.targets["stream"].split("\n") == ["table:plant.incidents", nodes.id["sink"]]
    finally:
        for process in processes:
            process.terminate()
            process.wait()
