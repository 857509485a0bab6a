"""Runs a plan on the simulated host, or on a real server that is killed, and checks what the sessions saw."""

import itertools
import json
import os
import random
import re
import shutil
import socket
import subprocess
import tempfile
import threading
import time
from pathlib import Path

from process import ANSWER_SECONDS, BINARY
from running import Mismatch

from . import callers, checker
from .kinds import CLUSTER, Replicated, shown
from .plans import Operation, Plan

BOOL_TAG = b"\1\0"


class History:
    """A plan, its data directory, and the operations that have run."""

    def __init__(self, seed: int):
        self.plan = Plan(seed)
        memory = "/dev/shm" if os.access("/dev/shm", os.W_OK) else None
        self.directory = Path(tempfile.mkdtemp(prefix="weir-sessions-", dir=memory))
        (self.directory / "files").mkdir()
        (self.directory / "cluster.cfg").write_text(CLUSTER)
        self.has_cluster = any(isinstance(kind, Replicated) for kind in self.plan.kinds)
        self.options = ["--home", "home", *["--cluster", "cluster.cfg"] * self.has_cluster]
        self.startup = "".join(f"{kind.startup}\n" for kind in self.plan.kinds)
        self.done: list[Operation] = []

    def check(self) -> None:
        """Runs the history, and raises a `Mismatch` if it breaks a rule. Its files are removed either way."""
        try:
            self.run()
            self.verify("home")
            backups = [operation for operation in self.done if operation.name == "backup_home"]
            if backups and all(operation.result is not None for operation in backups):
                self.verify("files/home")
                self.read_copy(backups)
            for kind in self.plan.kinds:
                checker.check([operation for operation in self.done if operation.kind is kind])
        finally:
            shutil.rmtree(self.directory)

    def run(self) -> None:
        raise NotImplementedError

    def read_copy(self, backups: list[Operation]) -> None:
        """Adds the copy of the data directory as a read. The last backup has run after all others had begun."""
        for read in self.plan.final_reads():
            if "backup_home" in read.kind.operations:
                call = f"try {{ print('rows ' + {read.call()}) }} catch (e) {{ print('error ' + e[1]) }}"
                script = f"{read.definition()}\n{call}"
                outcome, text = self.weir("--home", "files/home", "-c", script).rstrip("\n").split(" ", 1)
                read.result, read.error = (text, None) if outcome == "rows" else (None, text)
                read.start, read.end = max(each.start for each in backups), max(each.end for each in backups)
                self.done.append(read)

    def verify(self, home: str) -> None:
        if (self.directory / home).exists():
            self.weir("verify", home)

    def weir(self, *arguments: str, environment: dict | None = None, statuses: tuple = (0,)) -> str:
        try:
            child = subprocess.run(
                [BINARY, *arguments],
                cwd=self.directory,
                env={**os.environ, "TZ": "UTC", **(environment or {})},
                capture_output=True,
                text=True,
                timeout=ANSWER_SECONDS,
            )
        except subprocess.TimeoutExpired:
            raise Mismatch("hang", f"weir {' '.join(arguments)}") from None
        if child.returncode not in statuses:
            kind = "crash" if child.returncode < 0 else "damage" if arguments[0] == "verify" else "script"
            raise Mismatch(kind, f"status {child.returncode}: {child.stdout[-1000:]}{child.stderr[-1000:]}")
        return child.stdout

    def __str__(self) -> str:
        operations = sorted(self.done, key=lambda operation: operation.start)
        return "\n".join([f"seed {self.plan.seed}", *map(str, operations)])


class SimulatedHistory(History):
    """Each session is a job. The seed decides at each lock and disk call which of them goes on."""

    def run(self) -> None:
        plan = self.plan
        sinks = [f"def sink{name}() {{ {shown(f'select * from {name}')} }}" for name in plan.subscriptions]
        ending = [*sinks, "sleep(5000)", *(f'note(0, "{name}", sink{name}())' for name in plan.subscriptions)]
        heard = self._run(plan.start(is_restart=False), plan.sessions, plan.final_reads(), ending)
        for name, kind in plan.subscriptions.items():
            checker.check_subscriber(name, heard[name], kind, self.done)
        # The nodes of a simulated cluster have their disks in memory.
        if reads := [read for read in plan.final_reads(only_durable=True) if not isinstance(read.kind, Replicated)]:
            self._run("\ngo\n".join(read.kind.open for read in reads) + "\ngo", [], reads, [])

    def _run(self, start: str, sessions: list[list[Operation]], last: list[Operation], ending: list[str]) -> dict:
        """Runs the sessions and then the last operations. Returns the notes of `ending`, by their names."""
        operations = {operation.number: operation for operation in itertools.chain(*sessions, last)}
        lines = [
            "share table(1:0, `number`event`text, [INT, STRING, BLOB]) as journal",
            self.startup + start,
            callers.FUNCTIONS,
        ]
        lines.append("def note(number, event, text) { tableInsert(journal, number, event, blob(text)) }")
        lines += [operation.definition() for operation in operations.values()]
        for index, session in enumerate([*sessions, last]):
            calls = (
                f'note({each.number}, "start", ""); '
                f'try {{ note({each.number}, "result", {each.call()}) }} '
                f'catch (e) {{ note({each.number}, "error", e[1]) }}'
                for each in session
            )
            lines.append(f"def session{index}() {{\n" + "\n".join(calls) + "\n}")
        lines += [f'job{index} = submitJob("session", "", session{index})' for index in range(len(sessions))]
        lines += [f"getJobReturn(job{index}, true)" for index in range(len(sessions))]
        lines += [f"session{len(sessions)}()", *ending, "select number, event, string(text) as text from journal"]
        (self.directory / "history.dos").write_text("\n".join(lines) + "\n")
        (self.directory / "weir.cfg").write_text("maxBatchJobWorker=16\n")
        options = [*self.options, *["--config", "weir.cfg"] * (not self.has_cluster), f"--simulate={self.plan.seed}"]
        # In the eager mode, transactions have undo logs also for these small tables.
        mode = {"WEIR_EXECUTION_MODE": "eager"} if self.plan.seed % 2 else {}
        output = self.weir(*options, "--json", "history.dos", environment={"WEIR_INTERLEAVE": "1", **mode})
        journal = json.loads(output.splitlines()[-1])
        notes, first = {}, max((operation.end for operation in self.done), default=0) + 1
        rows = zip(*[column["data"] for column in journal.get("value", journal)["columns"]], strict=True)
        for tick, (number, event, text) in enumerate(rows, first):
            if number == 0:
                notes[event] = text or ""
            elif event == "start":
                operations[number].start = tick
            else:
                operations[number].end = tick
                setattr(operations[number], event, text or "")
        self.done += operations.values()
        return notes


class Client:
    """A connection of DolphinDB's protocol, for scripts that return a string."""

    def __init__(self, port: int, user: str = "admin", password: str = "123456"):
        self.socket = socket.create_connection(("127.0.0.1", port), ANSWER_SECONDS)
        self.link = self.socket.makefile("rwb")
        self._request(f"connect\nlogin\n{user}\n{password}\n0")
        self.run(f"{callers.FUNCTIONS}; ''")

    def close(self) -> None:
        self.link.close()
        self.socket.close()

    def run(self, script: str) -> tuple[str | None, str | None]:
        """Returns the result and the error, one of which is None."""
        return self._request(f"script\n{script}")

    def _request(self, text: str) -> tuple[str | None, str | None]:
        body = text.encode()
        self.link.write(b"API 0 %d / 0_1_4_2\n" % len(body) + body)
        self.link.flush()
        header, status = self.link.readline(), self.link.readline()
        if not status.endswith(b"\n"):
            raise ConnectionError(header)
        if status != b"OK\n":
            return None, status.decode().strip()
        if self._read(2) == BOOL_TAG:
            return str(self._read(1) == b"\1"), None
        return b"".join(iter(lambda: self._read(1), b"\0")).decode(), None

    def require(self, script: str) -> str:
        result, error = self.run(script)
        if error:
            raise Mismatch("script", f"{error} in {script}")
        return result

    def _read(self, count: int) -> bytes:
        if len(data := self.link.read(count)) < count:
            raise ConnectionError("the answer is cut off")
        return data


class ServedHistory(History):
    """Each session is a thread with a connection. Half of the seeds kill the server in the middle."""

    def run(self) -> None:
        chance = random.Random(f"kills {self.plan.seed}")
        # A kill may leave a part of a batch in a search table.
        may_kill = all(kind.name != "search" for kind in self.plan.kinds)
        sessions = [iter(session) for session in self.plan.sessions]
        self.origin, is_restart = time.monotonic(), False
        if may_kill and chance.random() < 0.5:
            self._serve(sessions, is_restart, kill_at=chance.randrange(self.plan.count))
            is_restart = True
        self._serve(sessions, is_restart, kill_at=None)

    def _now(self) -> float:
        return time.monotonic() - self.origin

    def _serve(self, sessions: list, is_restart: bool, kill_at: int | None) -> None:
        (self.directory / "startup.dos").write_text(self.startup)
        with open(self.directory / "errors", "w+") as errors:
            command = [
                BINARY,
                "serve",
                "startup.dos",
                *self.options,
                "--port",
                "0",
                "--rest-port",
                "off",
                "--allow-files",
                "files",
            ]
            server = subprocess.Popen(command, cwd=self.directory, stdout=subprocess.PIPE, stderr=errors, text=True)
            try:
                self._work(server, sessions, is_restart, kill_at)
                server.terminate()
                status = server.wait(ANSWER_SECONDS)
            except (OSError, subprocess.TimeoutExpired) as error:
                status = f"{server.poll()} after {error!r}"
            finally:
                server.kill()
                server.communicate()
            errors.seek(0)
            notices = errors.read()
        # The thread sanitizer reports on standard error, also in a process that is killed.
        if status not in ((-9,) if kill_at is not None else (0, 143)) or "ThreadSanitizer" in notices:
            raise Mismatch("crash", f"the server ends with the status {status}: {notices[-6000:]}")

    def _work(self, server: subprocess.Popen, sessions: list, is_restart: bool, kill_at: int | None) -> None:
        if not (address := re.search(r"127\.0\.0\.1:(\d+)", server.stdout.readline())):
            raise ConnectionError("the server does not start")
        port, first = int(address[1]), len(self.done)
        client = Client(port)
        start = self._now()
        client.require(self.plan.start(is_restart) + "''")
        for kind in self.plan.kinds if is_restart else []:
            if kind.open is None:
                self.done.append(Operation("restart", kind, "", "reset", start=start, end=self._now(), result=""))
            elif kind.ensure and kind.open:
                self.done.append(Operation("ensure", kind, "", start=start, end=self._now(), result=""))
        counter = itertools.count()

        def work(client: Client, operations) -> None:
            for operation in operations:
                if next(counter) == kill_at:
                    threading.Timer(0.001, server.kill).start()
                if not self._call(client, operation):
                    return

        threads = [threading.Thread(target=work, args=(Client(port), session)) for session in sessions]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        if kill_at is not None:
            server.wait(ANSWER_SECONDS)
            for operation in self.done:
                operation.end = self._now() if operation.is_killed else operation.end
            return
        if any(operation.is_killed for operation in self.done[first:]):
            raise ConnectionError("a session gets no answer")
        for read in self.plan.final_reads():
            self._call(client, read)
        for name, kind in self.plan.subscriptions.items():
            self._check_subscriber(client, name, kind, self.done[first:])

    def _call(self, client: Client, operation: Operation) -> bool:
        """Returns whether the server has answered."""
        operation.start = self._now()
        try:
            operation.result, operation.error = client.run(f"{operation.definition()}\n{operation.call()}")
        except OSError:
            operation.is_killed = True
        operation.end = self._now()
        self.done.append(operation)
        return not operation.is_killed

    def _check_subscriber(self, client: Client, name: str, kind, operations: list[Operation]) -> None:
        """The handlers may still be at work, so a mismatch counts only when it stays."""
        deadline = time.monotonic() + 10
        while True:
            heard = client.require(f"def sink() {{ {shown(f'select * from {name}')} }}; sink()")
            try:
                return checker.check_subscriber(name, heard, kind, operations)
            except Mismatch:
                if time.monotonic() > deadline:
                    raise
            time.sleep(0.05)
