"""`notify` with receivers that are slow or lose connections, and the file of unsent events."""

import contextlib
import json
import os
import signal
import socket
import subprocess
import threading
import time
from pathlib import Path

import pytest
from websockets.frames import Frame, Opcode
from websockets.http11 import Request
from websockets.server import ServerProtocol

from conftest import BINARY
from peers import HOST, Receiver, allowing, eventually, free_port, printed, weir
from test_notify import PAUSE, TABLES, insert, run, status, stream, values

SAMPLES = Path(__file__).parents[2] / "StoredFormats"


class BusyReceiver:
    """Answers a ping only after `work(message)` has returned for the message before it.

    `work` may return "close" to end the connection without an answer, or "ignore" to stay silent.
    """

    def __init__(self, work):
        self.work, self.messages = work, []
        self.listener = socket.create_server((HOST, 0))
        self.port = self.listener.getsockname()[1]
        self.url = f"ws://{HOST}:{self.port}"
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self.receive, args=(self.listener.accept()[0],), daemon=True).start()

    def receive(self, link):
        protocol, verdict = ServerProtocol(), None
        with link, contextlib.suppress(OSError):
            while verdict != "close" and (data := link.recv(1 << 16)):
                protocol.receive_data(data)
                for event in protocol.events_received():
                    if isinstance(event, Request):
                        protocol.send_response(protocol.accept(event))
                    elif isinstance(event, Frame) and event.opcode == Opcode.TEXT:
                        self.messages.append(json.loads(bytes(event.data)))
                        verdict = self.work(self.messages[-1])
                if verdict is None:
                    link.sendall(b"".join(protocol.data_to_send()))

    def distinct_events(self):
        """The events without the messages that came again. These must be exact repeats."""
        first = {}
        for message in list(self.messages):
            assert first.setdefault(message["messageId"], message) == message
        return [event for message in first.values() for event in message["streams"][0]["events"]]


@pytest.fixture
def busy():
    receiver = BusyReceiver(lambda message: None)
    yield receiver
    receiver.listener.shutdown(socket.SHUT_RDWR)
    receiver.listener.close()


def verify(folder):
    return subprocess.run([BINARY, "verify", folder / "home"], capture_output=True, text=True)


def unpack(sample, folder, archive="home.tar.gz"):
    (folder / "home").mkdir()
    subprocess.run(["tar", "-C", folder / "home", "-xzf", SAMPLES / sample / archive], check=True)
    (file,) = (folder / "home/notify").iterdir()
    return file


def test_messages_shrink_for_a_slow_receiver(server, busy, tmp_path):
    busy.work = lambda message: time.sleep(0.004 * len(message["streams"][0]["events"]))
    server.start(*allowing(tmp_path, busy.port, more="notifyTimeout=600"))
    run(server, TABLES + stream(busy.url) + insert(*range(200)))
    eventually(lambda: status(server, "notify_sent, notify_dropped, notify_error") == [200, 0, None])
    assert values(busy.distinct_events()) == list(range(200))
    sizes = [len(message["streams"][0]["events"]) for message in busy.messages]
    assert max(sizes[1:]) < sizes[0] < 200


def test_a_receiver_that_is_slower_than_the_timeout_gets_more_time(server, busy, tmp_path):
    busy.work = lambda message: time.sleep(0.35)
    run(server.start(*allowing(tmp_path, busy.port, more="notifyTimeout=100")), TABLES + stream(busy.url) + insert(1))
    eventually(lambda: status(server, "notify_sent") == [1])
    assert len(busy.messages) > 1 and values(busy.distinct_events()) == [1]


def test_a_repeated_message_has_its_id_and_no_newer_events(server, busy, tmp_path):
    busy.work = lambda message: "close"
    run(server.start(*allowing(tmp_path, busy.port)), TABLES + stream(busy.url) + insert(1))
    eventually(lambda: busy.messages)
    run(server, insert(2))
    busy.work = lambda message: None
    eventually(lambda: status(server, "notify_sent") == [2])
    assert len(busy.messages) > 2 and values(busy.distinct_events()) == [1, 2]


def test_a_kill_loses_no_event_and_changes_no_id(server, busy, tmp_path):
    """The receiver has not failed yet, so the stream is not held."""
    options = allowing(tmp_path, busy.port)
    run(server.start(*options), TABLES + stream(busy.url, PAUSE) + insert(1))
    eventually(lambda: status(server, "notify_sent") == [1])
    busy.work = lambda message: "ignore"
    run(server, insert(2))
    eventually(lambda: len(busy.messages) == 2)
    run(server, insert(3) + insert(4))
    server.stop(signal.SIGKILL)
    assert verify(tmp_path).returncode == 0
    busy.work = lambda message: None
    server.start(*options)
    eventually(lambda: status(server, "status, notify_sent") == ["Running", 3])
    assert values(busy.distinct_events()) == [1, 2, 3, 4] and len(busy.messages) == 4


@pytest.mark.skipif(float(os.environ.get("WEIR_TEST_SCALE", 1)) <= 1, reason="sends 12 MB")
def test_the_file_does_not_grow_with_confirmed_events(server, busy, tmp_path):
    wide = stream(busy.url, PAUSE).replace("last(v) v", "last(v) v, repeat('x', 30000) pad")
    run(server.start(*allowing(tmp_path, busy.port)), TABLES + wide)
    for first in range(0, 200, 10):
        run(server, insert(*range(first, first + 10)))
        eventually(lambda count=first + 10: len(busy.distinct_events()) == count)
    # The events have 12 MB.
    assert sum(file.stat().st_size for file in (tmp_path / "home/notify").iterdir()) < 8 << 20


def test_dropped_events_are_reported_at_the_end(tmp_path):
    port = free_port()
    script = TABLES + stream(f"ws://{HOST}:{port}") + insert(1, 2, 3)
    errors = weir(tmp_path, script, *allowing(tmp_path, port, more="notifyQueueDepth=1")).stderr
    assert "2 events of the stream `s` were dropped" in errors and "1 events of the stream `s` were not sent" in errors


@pytest.fixture
def sample_receiver():
    """The stored streams name their port."""
    receiver = Receiver()
    receiver.port = int((SAMPLES / "outboxes/weir.cfg").read_text().rsplit(":", 1)[1])
    yield receiver.start()
    receiver.stop()


SAMPLE_OPTIONS = ["--config", SAMPLES / "outboxes/weir.cfg", "--home", "home"]


@pytest.mark.parametrize(("archive", "name"), [("home.tar.gz", "s"), ("home6.tar.gz", "p.s")])
def test_a_stored_outbox_is_sent(sample_receiver, tmp_path, archive, name):
    file = unpack("outboxes", tmp_path, archive)
    assert verify(tmp_path).returncode == 0
    printed(tmp_path, insert(3), *SAMPLE_OPTIONS)
    assert values(sample_receiver.wait(3)) == [1, 2, 3] and not file.exists()
    assert {message["streams"][0]["streamName"] for message in sample_receiver.messages} == {name}


def flip(data):
    place = data.rindex(b"windowEnd")
    return data[:place] + b"W" + data[place + 1 :]


@pytest.mark.parametrize(
    ("archive", "damage", "readable"),
    [
        ("home.tar.gz", lambda data: data[:-40], [1]),
        ("home6.tar.gz", lambda data: data[:-40], [1, 2]),
        ("home6.tar.gz", lambda data: data[: data.rindex(b"windowEnd")], [1]),
        ("home6.tar.gz", lambda data: data[:512], [1]),
        ("home6.tar.gz", flip, [1]),
        ("home6.tar.gz", lambda data: b"", []),
    ],
)
def test_a_damaged_outbox_is_reported_and_its_whole_events_are_sent(
    sample_receiver, tmp_path, archive, damage, readable
):
    file = unpack("outboxes", tmp_path, archive)
    damaged = damage(file.read_bytes())
    file.write_bytes(damaged)
    check = verify(tmp_path)
    assert check.returncode == 1 and file.name in check.stderr
    answer = weir(tmp_path, insert(3), *SAMPLE_OPTIONS)
    assert answer.returncode == 0 and "may have lost events" in answer.stderr
    assert values(sample_receiver.wait(len(readable) + 1)) == [*readable, 3]
    assert file.with_suffix(".damaged").read_bytes() == damaged
