"""The queue, the sessions and the acknowledgements of `mqtt::`, against mosquitto. Sections are those of MQTT 3.1.1."""

import json
import os
import signal
import socket
import threading

import pytest
from paho.mqtt import publish

from peers import HOST, Broker, allowing, client, eventually, printed, weir

TABLE = "share streamTable(1:0, [`v], [INT]) as t\ngo\n"
PARSER = "mqtt::createCsvParser([INT])"
KEPT = '{subscribeID: "a", cleanSession: false}'
PERSISTENT = Broker.PERSISTENT
# The handler `held` waits while the table `gate` is empty.
HELD = """share table(1:0, [`v], [INT]) as gate
go
def held(rows) { do { if (size(gate) > 0) break; sleep(5) } while (true); t.append!(rows) }
"""
SLOW = "def slow(topic, text) { sleep(5); print(text) }\n"


@pytest.fixture
def broker(tmp_path):
    broker = Broker(tmp_path)
    yield broker
    broker.stop()


@pytest.fixture
def session(server, broker, tmp_path):
    session = client(server.start(*allowing(tmp_path, broker.port)))
    session.run(TABLE + HELD)
    yield session
    session.close()


def stat(session, column):
    return session.run(f"mqtt::getSubscriberStat().{column}[0]")


def values(session):
    return list(session.run("exec v from t"))


def numbers(text):
    return [int(line) for line in text.splitlines() if line.isdigit()]


def test_a_full_queue_holds_back_the_broker(session, server, broker, tmp_path):
    broker.start("allow_anonymous true\nlog_type unsubscribe")
    session.run(f'mqtt::subscribe({broker.place}, "t", {PARSER}, held)')
    session.run(f'mqtt::publish(mqtt::connect({broker.place}), "t", string(1..10050))')
    # The packet that replaces the ping reaches the broker.
    eventually(lambda: "weir/unused" in (tmp_path / "mosquitto.log").read_text())
    assert [stat(session, name) for name in ("receivedPackets", "queuedPackets", "stalls")] == [10000, 10000, 1]
    session.run("tableInsert(gate, 1)")
    eventually(lambda: session.run("size(t)") == 10050)
    assert values(session) == list(range(1, 10051))
    assert server.log.read_text().count("cannot keep up") == 1


@pytest.mark.skipif(int(os.environ.get("WEIR_TEST_SCALE", "1")) < 2, reason="waits for several keep-alive periods")
@pytest.mark.parametrize(("count", "qos", "more"), [(100, 1, ""), (10050, 0, ""), (100, 1, f", {KEPT[1:-1]}")])
def test_the_connection_outlasts_a_slow_handler(session, broker, count, qos, more):
    session.run(f'mqtt::subscribe({broker.start().place}, "t", {PARSER}, held, config={{keepAlive: 5{more}}})')
    session.run(f'mqtt::publish(mqtt::connect({broker.place}, {qos}), "t", string(1..{count}))')
    session.run("sleep(17000); tableInsert(gate, 1)")
    eventually(lambda: session.run("size(t)") == count)
    assert (stat(session, "lostConnections"), values(session)) == (0, list(range(1, count + 1)))


@pytest.mark.parametrize("ending", ["", 'mqtt::unsubscribe(s); throw "after the queue"'])
def test_an_orderly_end_drains_the_queue(broker, tmp_path, ending):
    script = f"""{SLOW}s = mqtt::subscribe({broker.start().place}, "t", , slow)
        mqtt::publish(mqtt::connect({broker.place}, 1), "t", string(1..60))
        {ending}"""
    errors = weir(tmp_path, script).stderr
    assert numbers(errors) == list(range(1, 61)) and "drops" not in errors


def test_a_handler_may_end_its_own_subscription(broker, tmp_path):
    script = f"""def last3(topic, text) {{ print(text); if (text == "3") mqtt::unsubscribe("a") }}
        s = mqtt::subscribe({broker.start().place}, "t", , last3, config={{subscribeID: "a"}})
        mqtt::publish(mqtt::connect({broker.place}, 1), "t", string(1..3))
        do {{ sleep(5) }} while (size(mqtt::getSubscriberStat()) > 0)"""
    run = weir(tmp_path, script)
    assert (run.returncode, run.stderr) == (0, "1\n2\n3\n")


def test_messages_that_a_stuck_handler_loses_are_reported(broker, tmp_path):
    script = f"""{TABLE}{HELD}s = mqtt::subscribe({broker.start().place}, "t", {PARSER}, held)
        mqtt::publish(mqtt::connect({broker.place}, 1), "t", string(1..7))
        do {{ sleep(5) }} while (mqtt::getSubscriberStat().queuedPackets[0] < 7)"""
    errors = weir(tmp_path, script, *allowing(tmp_path, broker.port, more="closeWaitSeconds=0.1")).stderr
    assert errors.count("weir: ") == 1 and "drops 7 messages, because its handler makes no progress" in errors


def test_a_kill_loses_no_message_of_a_kept_session(session, server, broker):
    subscribe = f'mqtt::subscribe({broker.start().place}, "t", {PARSER}, held, config={KEPT})'
    session.run(subscribe)
    broker.send("7")
    eventually(lambda: stat(session, "receivedPackets") == 1)
    server.stop(signal.SIGKILL)
    script = f"{TABLE}s = {subscribe.replace('held', 't')}\nfor (i in 0:2000) if (size(t) == 0) sleep(5)\nsize(t)"
    assert printed(broker.folder, script) == ["1"]


def test_a_kept_session_leaves_its_backlog_at_the_broker(session, broker):
    subscribe = f'mqtt::subscribe({broker.start().place}, "t", {PARSER}, held, config={KEPT})'
    assert printed(broker.folder, TABLE + HELD + "s = " + subscribe) == []
    broker.send(*map(str, range(50)))
    # The stored messages come before SUBACK, and the handler does not take them yet.
    session.run(subscribe)
    assert (stat(session, "status"), stat(session, "receivedPackets") <= 2) == ("connected", True)
    session.run("tableInsert(gate, 1)")
    eventually(lambda: session.run("size(t)") == 50)
    assert values(session) == list(range(50))


@pytest.mark.parametrize(
    ("settings", "config", "rows", "notice"),
    [
        (PERSISTENT, KEPT, [7, 8], None),
        ("allow_anonymous true", KEPT, [7, 8], "has lost its session"),
        (PERSISTENT, "NULL", [7, 7, 7, 8], "has lost its connection"),
    ],
)
def test_a_restart_of_the_broker(session, server, broker, settings, config, rows, notice):
    """Only a new SUBSCRIBE brings a retained message again (3.2.2.2, 3.8.4)."""
    broker.start(settings)
    publish.single("t", "7", 1, True, HOST, broker.port)
    session.run(f'mqtt::subscribe({broker.place}, "t", {PARSER}, t, config={config})')
    for count in (1, 2):
        # A round trip of another client lets the broker read the acknowledgement first.
        eventually(lambda: stat(session, "receivedPackets") >= 1)
        broker.send("0", topic="other")
        broker.stop()
        broker.start(settings)
        eventually(lambda n=count: (stat(session, "lostConnections"), stat(session, "status")) == (n, "connected"))
    broker.send("8")
    eventually(lambda: 8 in values(session))
    log = server.log.read_text()
    assert values(session) == rows and log.count("has lost") == (notice is not None) and (notice or "") in log


@pytest.mark.parametrize(("ending", "dropped"), [("mqtt::unsubscribe(s)", 0), ("", 1)])
def test_a_kept_id_brings_no_old_topic(session, server, broker, tmp_path, ending, dropped):
    printed(tmp_path, f's = mqtt::subscribe({broker.start().place}, "old/#", , add, config={KEPT})\n{ending}')
    broker.send("1", topic="old/a")
    session.run(f'mqtt::subscribe({broker.place}, "$share/g/new/+", {PARSER}, t, config={KEPT})')
    broker.send("2", topic="new/a")
    eventually(lambda: values(session))
    assert (values(session), stat(session, "droppedPackets")) == ([2], dropped)
    assert server.log.read_text().count("drops messages of other topics") == dropped
    page = server.request("/metrics", method="GET").body.decode().splitlines()
    assert [line.split()[-1] for line in page if line.startswith("weir_mqtt_dropped_messages")] == [str(dropped)]


def test_a_client_without_an_id_gets_one(broker, tmp_path):
    broker.start("allow_anonymous true\nallow_zero_length_clientid false")
    script = f"""{SLOW}s = mqtt::subscribe({broker.place}, "t", , slow)
        mqtt::publish(mqtt::connect({broker.place}, 1), "t", "1")"""
    assert weir(tmp_path, script).stderr == "1\n"


class ScriptedBroker:
    """Serves one connection for each pair of a CONNACK code and the number of messages that it acknowledges."""

    def __init__(self, *connections):
        self.listener = socket.create_server((HOST, 0))
        self.place = f'"{HOST}", {self.listener.getsockname()[1]}'
        self.acknowledged = []
        threading.Thread(target=self.serve, args=(connections,), daemon=True).start()

    def serve(self, connections):
        with self.listener:
            for code, count in connections:
                with self.listener.accept()[0] as peer:
                    self.converse(peer, code, count)

    def converse(self, peer, code, count):
        with peer.makefile("rb") as packets:
            # All packets of these tests are shorter than 128 bytes, and all topics have one letter.
            while head := packets.read(2):
                kind, body = head[0] >> 4, packets.read(head[1])
                if kind == 1:
                    peer.sendall(bytes([0x20, 2, 0, code]))
                elif kind == 8:
                    peer.sendall(b"\x90\x03" + body[:2] + b"\x01")
                elif kind == 10:
                    peer.sendall(b"\xb0\x02" + body[:2])
                elif kind == 3 and count > 0:
                    count -= 1
                    self.acknowledged.append(int(body[5:]))
                    peer.sendall(b"\x40\x02" + body[3:5])
                elif kind == 3:
                    peer.shutdown(socket.SHUT_WR)
                    packets.read()


def test_an_unavailable_server_is_tried_again(tmp_path):
    script = f"""s = mqtt::subscribe({ScriptedBroker((3, 0), (0, 0)).place}, "t", , add)
        do {{ sleep(5) }} while (mqtt::getSubscriberStat().status[0] != "connected")"""
    run = weir(tmp_path, script)
    assert run.returncode == 0 and "tried again and again: Connection Refused: broker unavailable" in run.stderr


def test_unacknowledged_messages_are_published_again(tmp_path):
    broker = ScriptedBroker((0, 3), (3, 0), (0, 0), (0, 9))
    assert printed(tmp_path, f'mqtt::publish(mqtt::connect({broker.place}, 1), "t", string(1..8))') == []
    assert broker.acknowledged == list(range(1, 9))
    # A second attempt could deliver a message with QoS 2 twice.
    script = f'mqtt::publish(mqtt::connect({ScriptedBroker((0, 0), (0, 9)).place}, 2), "t", "1")'
    assert "no connection to the broker" in weir(tmp_path, script).stderr


def test_a_publisher_waits_for_a_broker_that_restarts(session, server, broker, tmp_path):
    printed(tmp_path, f's = mqtt::subscribe({broker.start(PERSISTENT).place}, "t", , add, config={KEPT})')
    session.run(f"""conn = mqtt::connect({broker.place}, 1, mqtt::createJsonFormatter())
        unsure = mqtt::connect({broker.place}, 0)
        subscribeTable(, `t, `p, -1, append!{{mqtt::createPublisher(conn, "t", [`v], [INT])}}, true)""")
    broker.stop()
    restart = threading.Timer(0.3, broker.start, [PERSISTENT])
    restart.start()
    session.run("insert into t values (1 2 3)")
    restart.join()
    eventually(lambda: session.run("exec first(rowCount) from getStreamTopology() where kind = 'sink'") == 3)
    show = f'def show(topic, text) {{ print(text) }}\ns = mqtt::subscribe({broker.place}, "t", , show, config={KEPT})'
    assert json.loads(weir(tmp_path, show + "\nmqtt::unsubscribe(s)").stderr) == [{"v": 1}, {"v": 2}, {"v": 3}]
    session.run('for (i in 1..2) mqtt::publish(unsure, "other", "a")')
    assert server.log.read_text().count("messages with QoS 0 may be missing") == 1


def test_a_refused_message_is_repeated_with_growing_pauses(session, broker, tmp_path):
    broker.start("allow_anonymous true\nmax_packet_size 200\nlog_type notice")
    session.run(f"conn = mqtt::connect({broker.place}, 1, config={{publishTimeout: 1500}})")
    with pytest.raises(RuntimeError, match="the broker"):
        session.run('mqtt::publish(conn, "t", repeat("x", 1000))')
    assert 2 <= (tmp_path / "mosquitto.log").read_text().count("New client connected") <= 8
    session.run('mqtt::publish(conn, "t", "short")')
