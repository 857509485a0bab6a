"""Starts the servers of a recipe on loopback: `services.py ROOT NAME ...`. It returns when they accept connections.

The sandbox runs this program inside its namespaces, so the servers end with the tutorial.
"""

import json
import os
import socket
import socketserver
import subprocess
import sys
import time
from http.server import BaseHTTPRequestHandler
from pathlib import Path

HOST = "127.0.0.1"
START_SECONDS_MAX = 120
# The port and the command of each real server. They have the tutorial's directory as their root.
SERVERS: dict[str, tuple[int, str]] = {
    "weir": (
        8849,
        "/weir/weir serve --port 8849 --rest-port off --home /weir/second --config /weir/settings"
        " --password-file /weir/password --allow-files /home",
    ),
    "mariadb": (
        3306,
        f"/usr/sbin/mariadbd --no-defaults --user=root --datadir=/weir/mariadb --bind-address={HOST} --port=3306"
        " --socket=/tmp/mariadb --skip-grant-tables --innodb-log-file-size=4M",
    ),
}


def record(text: str) -> None:
    """Appends a line to the file in which recipes look for the requests and emails of a tutorial."""
    with open(Path(sys.argv[1]) / "weir/received", "a", encoding="utf-8") as file:
        file.write(" ".join(text.split()) + "\n")


class WebMock(BaseHTTPRequestHandler):
    """Answers with the recipe's reply for the path, or with the status 404."""

    def do_GET(self) -> None:
        body: bytes = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        record(f"{self.command} {self.path} {body.decode()}")
        replies: dict[str, str] = json.loads((Path(sys.argv[1]) / "weir/replies").read_text())
        reply: bytes = replies.get(self.path.partition("?")[0], "").encode()
        self.send_response(200 if reply else 404)
        self.send_header("Content-Length", str(len(reply)))
        self.end_headers()
        self.wfile.write(reply)

    def do_POST(self) -> None:
        self.do_GET()


class MailMock(socketserver.StreamRequestHandler):
    """Accepts every email, and records its recipients."""

    def handle(self) -> None:
        self.wfile.write(b"220 ready\r\n")
        for line in self.rfile:
            verb: bytes = line[:4].upper()
            if verb == b"RCPT":
                record(line.decode())
            elif verb == b"DATA":
                self.wfile.write(b"354 continue\r\n")
                while self.rfile.readline() not in (b".\r\n", b""):
                    pass
            self.wfile.write(b"221 bye\r\n" if verb == b"QUIT" else b"250 accepted\r\n")


MOCKS: dict[str, tuple[int, type[socketserver.BaseRequestHandler]]] = {"web": (9090, WebMock), "mail": (2525, MailMock)}


def start_mock(name: str) -> None:
    port, handler = MOCKS[name]
    with socketserver.ThreadingTCPServer((HOST, port), handler) as server:
        if os.fork() == 0:
            server.serve_forever()


def start_server(root: Path, name: str) -> None:
    port, command = SERVERS[name]
    for folder in ("home", "weir/mariadb"):
        (root / folder).mkdir(exist_ok=True)
    (root / "weir/password").touch(0o600)
    (root / "weir/password").write_text("123456\n")
    process = subprocess.Popen(["unshare", "--root", str(root), *command.split()], stdout=sys.stderr)
    deadline: float = time.monotonic() + START_SECONDS_MAX
    while process.poll() is None and time.monotonic() < deadline:
        with socket.socket() as probe:
            if probe.connect_ex((HOST, port)) == 0:
                return
        time.sleep(0.1)
    sys.exit(f"the service `{name}` did not start")


if __name__ == "__main__":
    for service in sys.argv[2:]:
        if service in MOCKS:
            start_mock(service)
        elif service != "shell":
            start_server(Path(sys.argv[1]), service)
