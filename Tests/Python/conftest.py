"""Fixtures that start `weir serve` on free ports of the loopback interface."""

import base64
import http.client
import json
import os
import re
import select
import signal
import subprocess
from pathlib import Path

import pytest

BINARY = Path(os.environ.get("WEIR_BINARY", Path(__file__).parents[2] / ".build/release/weir")).absolute()
READY = re.compile(r"ready wire=127\.0\.0\.1:(\d+)(?: tablestore=127\.0\.0\.1:(\d+))? rest=127\.0\.0\.1:(\d+)")

os.environ.update(no_proxy="*", NO_PROXY="*")
# A run that names no data directory stores nothing. A test of the default directory sets HOME, and removes WEIR_HOME.
os.environ["WEIR_HOME"] = ":memory:"
os.environ.pop("XDG_DATA_HOME", None)


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    """Reports a program that is older than its sources, because a plain `pytest` builds nothing."""
    sources = (path for path in (Path(__file__).parents[2] / "Sources").rglob("*") if path.suffix in (".swift", ".c"))
    newest = max(sources, key=lambda path: path.stat().st_mtime)
    if BINARY.exists() and BINARY.stat().st_mtime < newest.stat().st_mtime:
        terminalreporter.line(f"{BINARY} is older than {newest.name}; `.ci/pytest` builds first", yellow=True)


class Server:
    """One `weir serve`. `directory` is its working directory and holds its home."""

    def __init__(self, directory):
        self.binary, self.directory, self.log = BINARY, directory, directory / "server.log"
        self.port = self.rest_port = self.tablestore_port = 0
        self.process = self.password = None

    def start(self, *options, password=None, zone="UTC"):
        """A second start takes the ports and the home of the first."""
        command = [BINARY, "serve", *options, "--home", self.directory / "home"]
        command += ["--port", str(self.port), "--rest-port", str(self.rest_port)]
        self.password = password
        if password is not None:
            (self.directory / "password").write_text(password + "\n")
            command += ["--password-file", self.directory / "password"]
        with self.log.open("a") as errors:
            self.process = subprocess.Popen(
                command,
                cwd=self.directory,
                # A server with the address sanitizer linked in refuses the runtime that Python has preloaded.
                env={**os.environ, "TZ": zone, "LD_PRELOAD": ""},
                text=True,
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=errors,
            )
        has_line = select.select([self.process.stdout], [], [], 30)[0]
        ready = READY.fullmatch(self.process.stdout.readline().strip()) if has_line else None
        assert ready, f"the server wrote no ready line: {self.log.read_text()}"
        self.port, self.tablestore_port, self.rest_port = (int(port or 0) for port in ready.groups())
        return self

    def stop(self, how=signal.SIGTERM):
        """Sends a signal and returns the exit status."""
        self.process.send_signal(how)
        status = self.process.wait(timeout=10)
        self.process.stdout.close()
        return status

    def authorization(self, user="root", password=None):
        password = password or self.password or "taosdata"
        return {"Authorization": "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()}

    def request(self, path, body=None, headers=None, method="POST"):
        """Sends one request to the REST port, as root unless `headers` are given. The response has its `body`."""
        connection = http.client.HTTPConnection("127.0.0.1", self.rest_port, timeout=30)
        body = body.encode() if isinstance(body, str) else body
        connection.request(method, path, body, self.authorization() if headers is None else headers)
        response = connection.getresponse()
        response.body = response.read()
        connection.close()
        return response

    def sql(self, text, suffix="", **account):
        """The JSON answer to a statement."""
        return json.loads(self.request("/rest/sql" + suffix, text, self.authorization(**account)).body)

    def rows(self, text, suffix=""):
        answer = self.sql(text, suffix)
        assert answer["code"] == 0, answer
        return answer["data"]


@pytest.fixture
def server(tmp_path):
    """A server that has not started yet. After the test it must end cleanly."""
    server = Server(tmp_path)
    yield server
    if server.process is None or server.process.returncode is not None:
        return
    try:
        assert server.stop() == 0, server.log.read_text()
    finally:
        server.process.kill()
    assert "ThreadSanitizer" not in server.log.read_text()
