"""The two ways to reach Weir: a script in simulated time, and a server, which also has the line protocol and consumers.

Both run a list of requests, and return for each the rows of its result, or a `Refusal`. A null string becomes "".
"""

import base64
import json
import os
import shutil
import socket
import struct
import subprocess
import tempfile
import time
from pathlib import Path
from typing import NamedTuple

import websocket

from process import ANSWER_SECONDS, BINARY, Process, ProcessFailure

# Requests go in batches that fit into a pipe, so that neither side blocks while the other one writes.
BATCH_SIZE = 100


class Refusal(str):
    """The message of an error."""


class Lines(NamedTuple):
    """A request of the line protocol. The tag `dev` names the child table."""

    precision: str
    text: str

    @property
    def path(self) -> str:
        return f"/influxdb/v1/write?db=d&precision={self.precision}&table_name_key=dev"

    def __str__(self) -> str:
        return "\n".join([f"// POST {self.path}", *(f"//   {line}" for line in self.text.splitlines())])


class Keep(NamedTuple):
    """For a server, whose clock is real: sets `keep` so that the rows before a time in milliseconds expire."""

    first_kept: int

    def __str__(self) -> str:
        return f"alter database d keep {int(time.time()) - self.first_kept // 1000}s"


class Poll(NamedTuple):
    """Reads the time and `v` of the rows that a topic has delivered since the last poll."""

    topic: str

    def __str__(self) -> str:
        return f"// poll {self.topic}"


class ScriptDriver:
    def __init__(self, settings: dict, environment: dict, now_milliseconds: int):
        self._process = Process(settings, environment, ("--simulate-at", str(now_milliseconds)))
        self._topics: set[str] = set()
        self.notices, self.close = self._process.notices, self._process.close

    def run(self, requests: list) -> list:
        answers = []
        for first in range(0, len(requests), BATCH_SIZE):
            answers += self._process.run(*map(self._text, requests[first : first + BATCH_SIZE]))
        return [Refusal(answer.error) if answer.error else _rows_of_values(answer.values) for answer in answers]

    def restart(self, kill: bool, now_milliseconds: int) -> None:
        self._process.options = ("--simulate-at", str(now_milliseconds))
        self._process.restart(kill)
        self._topics.clear()
        self._process.run("use d")

    def _text(self, request) -> str:
        if not isinstance(request, Poll):
            return request
        name, text = request.topic, ""
        if name not in self._topics:
            self._topics.add(name)
            text = (
                f"share table(1:0, `time`v, [LONG, LONG]) as {name}_rows\n"
                f'subscribed = subscribeTable(tableName="{name}", handler={name}_rows, msgAsTable=true)\n'
            )
        return f"{text}polled = select * from {name}_rows; cleared = {name}_rows.clear!(); polled"


class ServerDriver:
    def __init__(self, settings: dict, environment: dict):
        memory = "/dev/shm" if os.access("/dev/shm", os.W_OK) else None
        self._directory = Path(tempfile.mkdtemp(prefix="weir-history-", dir=memory))
        (self._directory / "weir.cfg").write_text("".join(f"{name}={value}\n" for name, value in settings.items()))
        self._environment = {**os.environ, "TZ": "UTC", "LD_PRELOAD": "", **environment}
        self._start()

    def run(self, requests: list) -> list:
        try:
            return [self._poll(each.topic) if isinstance(each, Poll) else self._post(each) for each in requests]
        except (OSError, websocket.WebSocketException) as error:
            raise ProcessFailure(f"the server gave no answer ({error}): {self.notices()[-2000:]}") from None

    def restart(self, kill: bool, now_milliseconds: int) -> None:
        status = self._stop(kill)
        if not kill and status != 0:
            raise ProcessFailure(f"the server ended with status {status}: {self.notices()[-2000:]}")
        self._start()

    def notices(self) -> str:
        return (self._directory / "errors").read_text(errors="replace")

    def close(self) -> None:
        self._stop(kill=True)
        shutil.rmtree(self._directory)

    def _start(self) -> None:
        with (self._directory / "errors").open("a") as errors:
            self._child = subprocess.Popen(
                [BINARY, "--config", "weir.cfg", "serve", "--home", "home", "--port", "off", "--rest-port", "0"],
                cwd=self._directory,
                env=self._environment,
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=errors,
            )
        self._links, self._consumers = [self._child.stdout], {}
        ready = self._child.stdout.readline()
        if not ready:
            raise ProcessFailure(f"the server did not start: {self.notices()[-2000:]}")
        self._port = int(ready.rsplit(b":", 1)[1])
        self._socket = socket.create_connection(("127.0.0.1", self._port), ANSWER_SECONDS)
        self._reader = self._socket.makefile("rb")
        self._links += [self._reader, self._socket]

    def _stop(self, kill: bool) -> int:
        self._child.kill() if kill else self._child.terminate()
        for link in self._links:
            link.close()
        return self._child.wait(ANSWER_SECONDS)

    def _post(self, request) -> list | Refusal:
        """Speaks HTTP by itself, since `http.client` would take longer than the server."""
        path, text = (request.path, request.text) if isinstance(request, Lines) else ("/rest/sql/d", str(request))
        if text.startswith("create database d "):
            path = "/rest/sql"
        login = base64.b64encode(b"root:taosdata").decode()
        head = f"POST {path} HTTP/1.1\r\nHost: localhost\r\nAuthorization: Basic {login}\r\nContent-Length: {len(text)}"
        self._socket.sendall(f"{head}\r\n\r\n{text}".encode())
        headers = {}
        while (line := self._reader.readline()) != b"\r\n":
            if not line:
                raise ConnectionError("the connection has ended")
            name, _, value = line.lower().partition(b":")
            headers[name] = value
        body = self._reader.read(int(headers.get(b"content-length", 0)))
        while b"transfer-encoding" in headers:
            size = int(self._reader.readline(), 16)
            body += self._reader.read(size + 2)[:size]
            if size == 0:
                break
        if not body:
            return []
        answer = json.loads(body)
        if answer.get("code") != 0:
            return Refusal(answer.get("desc", answer))
        nulls = ["" if "CHAR" in column[1] else None for column in answer["column_meta"]]
        return [
            tuple(n if cell is None else cell for cell, n in zip(row, nulls, strict=True)) for row in answer["data"]
        ]

    def _poll(self, topic: str) -> list | Refusal:
        def act(action: str, **arguments):
            link.send(json.dumps({"action": action, "args": {"req_id": 1, **arguments}}))
            answer = link.recv()
            if isinstance(answer, str) and (answer := json.loads(answer))["code"]:
                raise LookupError(answer["message"])
            return answer

        try:
            link = self._consumers.get(topic)
            if link is None:
                connection = socket.create_connection(("127.0.0.1", self._port), ANSWER_SECONDS)
                link = websocket.create_connection("ws://localhost/rest/tmq", socket=connection, suppress_origin=True)
                self._consumers[topic] = link
                self._links.append(connection)
                act(
                    "subscribe", topics=[topic], group_id="g", offset_reset="earliest", user="root", password="taosdata"
                )
            rows = []
            while (message := act("poll", blocking_time=0))["have_message"]:
                while not act("fetch", message_id=message["message_id"])["completed"]:
                    rows += _rows_of_block(act("fetch_block", message_id=message["message_id"]))
            act("commit")
            return rows
        except LookupError as error:
            return Refusal(error)


def _rows_of_values(values: list[dict]) -> list[tuple]:
    columns = values[-1].get("columns", []) if values else []
    cells = [[cell or "" for cell in each["data"]] if each["type"] == "STRING" else each["data"] for each in columns]
    return list(zip(*cells, strict=True))


def _rows_of_block(message: bytes) -> list[tuple]:
    """Decodes TDengine's raw block with two BIGINT columns and no nulls, after the 24 bytes of the message's head."""
    count = struct.unpack_from("<i", message, 24 + 8)[0]
    first, bitmap = 24 + 28 + 2 * 5 + 2 * 4, (count + 7) // 8
    times = struct.unpack_from(f"<{count}q", message, first + bitmap)
    return list(zip(times, struct.unpack_from(f"<{count}q", message, first + 2 * bitmap + 8 * count), strict=True))
