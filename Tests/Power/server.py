"""`weir serve` with the clients that the workloads use."""

from __future__ import annotations

import base64
import contextlib
import http.client
import json
import os
import select
import socket
import struct
import subprocess
from collections.abc import Callable
from pathlib import Path
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from workload import Workload


class Wrong(Exception):
    """A state breaks a promise of the manual."""


class Server:
    """`weir serve` on the home below `root`, asked over REST."""

    PASSWORD = "a long secret"

    def __init__(self, binary: str, root: Path, workload: Workload, is_recorded: bool = False) -> None:
        self.binary, self.root, self.trace, self.log = binary, root, root.parent / "trace", root.parent / "log"
        self.command: list[str | Path] = [binary, "serve", "--home", root / "home", "--port", "0", "--rest-port", "0"]
        self.command += ["--allow-files", root / "files"]
        for option, text in [
            ("--password-file", self.PASSWORD),
            ("--config", workload.config),
            ("--cluster", workload.cluster),
            ("", workload.start),
        ]:
            if text:
                (path := root.parent / (option[2:] or "start.dos")).write_text(self.filled(text) + "\n")
                self.command += [option, path] if option else [path]
        self.environment = {**os.environ, "TZ": "UTC"}
        if is_recorded:
            self.trace.write_bytes(b"")
            self.environment |= {"LD_PRELOAD": str(root.parent / "recorder.so"), "POWER_TRACE": str(self.trace)}

    def filled(self, text: str) -> str:
        return text.replace("FILES", str(self.root / "files"))

    def __enter__(self) -> Server:
        with self.log.open("w") as errors:
            self.process = subprocess.Popen(
                self.command, cwd=self.root, env=self.environment, stdout=subprocess.PIPE, stderr=errors, text=True
            )
        assert self.process.stdout
        line = self.process.stdout.readline() if select.select([self.process.stdout], [], [], 60)[0] else ""
        if not line.startswith("ready"):
            self.__exit__()
            raise Wrong(f"the server does not start: {self.log.read_text().strip()[-400:]}")
        self.port = int(line.rsplit(":", 1)[1])
        return self

    def __exit__(self, *_: object) -> None:
        self.process.kill()
        self.process.communicate()

    def ask(self, text: str) -> Any:
        """The rows of the answer, or the text of the error."""
        account = base64.b64encode(f"root:{self.PASSWORD}".encode()).decode()
        try:
            with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port, timeout=60)) as link:
                link.request("POST", "/rest/sql", self.filled(text).encode(), {"Authorization": f"Basic {account}"})
                answer = json.loads(link.getresponse().read())
        except OSError as error:
            raise Wrong(f"no answer to `{text[:80]}`: {error} {self.log.read_text()[:300]}") from error
        return answer["desc"] if answer["code"] else answer["data"]

    def run(self, action: Action) -> None:
        if isinstance(answer := self.ask(action) if isinstance(action, str) else action(self), str):
            raise Wrong(f"a write fails: {answer}")

    def read(self, queries: list[Action]) -> list[Any]:
        return [self.ask(query) if isinstance(query, str) else query(self) for query in queries]


Action = str | Callable[[Server], Any]


def consume(server: Server, topic: str, group: str, commits: bool = False) -> list[list[Any]]:
    """The table and the number of rows of each block that a consumer gets from its offset on."""
    with socket.create_connection(("127.0.0.1", server.port), timeout=60) as link, link.makefile("rb") as answers:
        link.sendall(
            b"GET /rest/tmq HTTP/1.1\r\nHost: localhost\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
            b"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n"
        )
        while answers.readline().strip():
            pass

        def act(action: str, **arguments: object) -> Any:
            text = json.dumps({"action": action, "args": {"req_id": 1, **arguments}}).ljust(126).encode()
            link.sendall(struct.pack(">BBHI", 0x81, 0xFE, len(text), 0) + text)
            size = answers.read(2)[1]
            answer = json.loads(answers.read(size if size < 126 else int.from_bytes(answers.read(2))))
            if answer["code"]:
                raise Wrong(f"a consumer fails: {answer['message']}")
            return answer

        account = {"user": "root", "password": server.PASSWORD}
        act("subscribe", topics=[topic], group_id=group, offset_reset="earliest", **account)
        blocks = []
        while (message := act("poll", blocking_time=0))["have_message"]:
            while not (block := act("fetch", message_id=message["message_id"]))["completed"]:
                blocks.append([block["table_name"], block["rows"]])
        if commits:
            act("commit")
        act("unsubscribe")
        return blocks
