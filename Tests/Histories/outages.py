"""A server on a small disk that can be filled, and whose memory and file descriptors can be taken away.

Example:

    with SmallServer(tmp_path) as server:
        server.fill()
        assert "No space left" in server.ask("t.append!(rows)").error
        server.free()
        server.await_catching_up()

The disk is a `tmpfs` in a user namespace. Where the machine makes none, a limit on the size of files stands for it.
"""

import base64
import http.client
import json
import os
import re
import resource
import select
import shutil
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from functools import cache
from pathlib import Path

from process import ANSWER_SECONDS, BINARY
from running import SWITCHED_OFF

CLUSTER = "streamingHAMode=raft\nstreamingRaftGroups=11:NODE1:NODE2:NODE3\nraftElectionTick=100\n"
MEMORY_LIMIT = "maxMemSize=0.25\n"
SHORTAGES = {"memory": "out of memory", "descriptors": "out of file descriptors"}
TROUBLE = re.compile(r"^weir_(?:waiting_parts|stopped_nodes|groups_without_leader)\S* [1-9].*", re.MULTILINE)


@cache
def can_mount() -> bool:
    if "mount" in SWITCHED_OFF or not shutil.which("unshare") or not shutil.which("nsenter"):
        return False
    return subprocess.run(["unshare", "-rm", "mount", "-t", "tmpfs", "none", "/mnt"]).returncode == 0


def at_leader(text: str) -> str:
    return f"runScriptOnNode(getStreamingLeader(11), {json.dumps(text)})"


@dataclass
class Reply:
    rows: list[list] | None
    error: str | None


class SmallServer:
    """`weir serve` with its home on the disk. `script` lists all that happened, and `log` has its standard error."""

    def __init__(self, directory: Path, has_cluster: bool = False, settings: str = "", starts: bool = True):
        self.directory, self.disk = directory, directory / "disk"
        self.script: list[str] = []
        self.log: list[str] = []
        self.is_full, self.child, self._holder = False, None, None
        self._prefix: list[str] = []
        self._kept_link: http.client.HTTPConnection | None = None
        self._options = ["--config", "weir.cfg", *(["--cluster", "cluster.cfg"] if has_cluster else [])]
        (directory / "weir.cfg").write_text(settings)
        (directory / "cluster.cfg").write_text(CLUSTER)
        self.disk.mkdir()
        if can_mount():
            self._mount()
        if starts:
            self.start()

    def _mount(self) -> None:
        """A process that waits for the end of its input keeps the namespace through restarts of the server."""
        command = ["unshare", "-rm", "sh", "-c", 'mount -t tmpfs -o size=32m none "$0" && echo && exec cat', self.disk]
        self._holder = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, cwd=self.directory)
        assert self._holder.stdout.readline(), "the disk is not mounted"
        self._prefix = ["nsenter", "-t", str(self._holder.pid), "-U", "-m", "-w", "--preserve-credentials"]
        self.disk = Path(f"/proc/{self._holder.pid}/root{self.disk.resolve()}")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        if self.child and self.child.returncode is None:
            self.stop(kill=True)
        if self._holder:
            self._holder.communicate()
        assert "ThreadSanitizer" not in "".join(self.log), self.story()

    def command(self, *arguments: str) -> list:
        """A command line of `weir` that sees the disk as `disk`."""
        return [*self._prefix, BINARY, *arguments]

    def start(self) -> None:
        self.script.append("// start")
        command = self.command("serve", "--home", "disk/home", "--port", "0", "--rest-port", "0", *self._options)
        environment = {**os.environ, "TZ": "UTC", "LD_PRELOAD": "", "no_proxy": "*"}
        # Standard error is a pipe, because a limit on the size of files would also hold for a file.
        self.child = subprocess.Popen(
            command, cwd=self.directory, env=environment, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True
        )
        self._reader = threading.Thread(target=lambda: self.log.extend(self.child.stderr))
        self._reader.start()
        has_line = select.select([self.child.stdout], [], [], ANSWER_SECONDS)[0]
        ready = re.search(r"rest=\S+:(\d+)", self.child.stdout.readline() if has_line else "")
        assert ready, self.story()
        self.port = int(ready[1])
        self._limit_files()

    def stop(self, kill: bool = False) -> int:
        """Returns the exit status."""
        self.child.kill() if kill else self.child.terminate()
        status = self.child.wait(ANSWER_SECONDS)
        self._reader.join()
        self.child.stdout.close()
        self.child.stderr.close()
        self.script.append("// SIGKILL" if kill else f"// SIGTERM, exit status {status}")
        return status

    def fill(self, leaving: int = 0) -> None:
        self.script.append(f"// the disk is filled, apart from {leaving} bytes")
        self.is_full = True
        if not self._holder:
            return self._limit_files()
        with (self.disk / "ballast").open("ab", buffering=0) as ballast:
            with suppress(OSError):
                while True:
                    ballast.write(bytes(1 << 20))
            ballast.truncate(max(0, ballast.tell() - leaving))

    def free(self) -> None:
        self.script.append("// space returns")
        self.is_full = False
        (self.disk / "ballast").unlink(missing_ok=True)
        self._limit_files()

    def _limit_files(self) -> None:
        if not self._holder and self.child.returncode is None:
            most = resource.getrlimit(resource.RLIMIT_FSIZE)[1]
            resource.prlimit(self.child.pid, resource.RLIMIT_FSIZE, (2048 if self.is_full else most, most))

    @contextmanager
    def lacking(self, resource_name: str) -> Iterator[None]:
        """Takes one of `SHORTAGES` away. Memory needs `MEMORY_LIMIT`. Requests use one connection meanwhile."""
        self._kept_link = http.client.HTTPConnection("127.0.0.1", self.port, timeout=ANSWER_SECONDS)
        limits = resource.prlimit(self.child.pid, resource.RLIMIT_NOFILE)
        self.run("if (!defined(`hog, SHARED)) syncDict(INT, ANY, `hog)")
        self.script.append(f"// a shortage of {resource_name}")
        if resource_name == "memory":
            for size in (1000000, 10000):
                assert "out of memory" in self.ask(f"do {{ hog[size(hog)] = rand(1.0, {size}) }} while (true)").error
        else:
            resource.prlimit(self.child.pid, resource.RLIMIT_NOFILE, (3, limits[1]))
        try:
            yield
            resource.prlimit(self.child.pid, resource.RLIMIT_NOFILE, limits)
            self.eventually(lambda: self.attempt("hog.clear!()"))
        finally:
            self._kept_link.close()
            self._kept_link = None

    def _request(self, method: str, path: str, body: str | None = None) -> str:
        link = self._kept_link or http.client.HTTPConnection("127.0.0.1", self.port, timeout=ANSWER_SECONDS)
        try:
            link.request(method, path, body, {"Authorization": "Basic " + base64.b64encode(b"root:taosdata").decode()})
            return link.getresponse().read().decode()
        finally:
            if link is not self._kept_link:
                link.close()

    def ask(self, text: str) -> Reply:
        answer = json.loads(self._request("POST", "/rest/sql", text))
        return Reply(None, answer["desc"]) if answer["code"] else Reply(answer["data"], None)

    def attempt(self, text: str) -> bool:
        """Runs a change that may fail, and returns whether it was acknowledged."""
        error = self.ask(f"{text}\n0").error
        self.script.append(text + (f" // {error}" if error else ""))
        return not error

    def run(self, text: str) -> None:
        assert self.attempt(text), self.story()

    def column(self, query: str) -> list:
        reply = self.ask(query)
        assert not reply.error, f"{query}: {reply.error}\n{self.story()}"
        return [row[0] for row in reply.rows]

    def troubles(self) -> list[str]:
        """The lines of `/metrics` that show waiting parts, stopped nodes and groups without a leader."""
        return TROUBLE.findall(self._request("GET", "/metrics"))

    def lines(self, text: str) -> list[str]:
        return [line for line in self.log if text in line]

    def eventually(self, answer: Callable[[], object], wanted: object = True) -> None:
        end = time.monotonic() + ANSWER_SECONDS
        while (value := answer()) != wanted:
            assert time.monotonic() < end, f"{str(value)[:2000]} is not {str(wanted)[:2000]}\n{self.story()}"
            time.sleep(0.05)

    def await_catching_up(self) -> None:
        self.eventually(self.troubles, [])

    def story(self) -> str:
        return "\n".join([*self.script, "".join(self.log)])
