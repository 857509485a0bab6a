"""A `weir` process that runs statements from a pipe, and that can be restarted or killed between them.

Example:

    with Process(settings={"maxMemSize": 0.1}) as weir:
        weir.run('db = database("dfs://d", VALUE, 1..2)')
        weir.restart(kill=True)
        exists, wrong = weir.run('existsDatabase("dfs://d")', "1 2 + 1 2 3")
        assert exists.data is True and wrong.error
"""

import json
import os
import resource
import select
import shutil
import subprocess
import tempfile
import time
from contextlib import contextmanager, suppress
from pathlib import Path

BINARY = Path(os.environ.get("WEIR_BINARY", Path(__file__).parents[2] / ".build/release/weir")).absolute()
ANSWER_SECONDS = 60
RESTARTS_PER_RECOVERY = 3
# A cell runs when the line that opens the next one arrives. So one cell is always open, and an empty cell with a name
# of its own marks the end of the answers.
NEXT_CELL = "\n//%% cell s\n"
LAST_CELL = "\n//%% cell end\n//%% cell s\n"
END_RECORD = b'{"cell":"end"}\n'


class ProcessFailure(AssertionError):
    """The process crashed, or gave no answer in time."""


class Answer:
    """The outcome of one text: the `--json` records of its values, and the message of its error or None."""

    __slots__ = ("values", "error")

    def __init__(self):
        self.values, self.error = [], None

    @property
    def data(self):
        """The last value: a scalar, a list for a vector, or a list of row tuples for a table."""
        return data_of(self.values[-1])


def data_of(record: dict):
    if record.get("form") == "table":
        return list(zip(*[column["data"] for column in record["columns"]], strict=True))
    return record.get("data")


class Process:
    """One home in a temporary working directory, and the process that has it open. `script` lists all that it ran."""

    def __init__(self, settings: dict | None = None, environment: dict | None = None, options: tuple = ()):
        memory = "/dev/shm" if os.access("/dev/shm", os.W_OK) else None
        self.directory = Path(tempfile.mkdtemp(prefix="weir-history-", dir=memory))
        self.settings, self.environment, self.options = settings or {}, environment or {}, options
        self.script: list[str] = []
        # Standard error is a pipe, because a limit on the size of files would also hold for a file.
        self._errors, self._errors_end = os.pipe()
        os.set_blocking(self._errors, False)
        self._notices = bytearray()
        self._restart_count = 0
        self._start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def run(self, *texts: str, recorded: int | None = None) -> list[Answer]:
        """Runs the texts in one round trip. An error ends only its own text.

        Only the first `recorded` texts enter `script`, which keeps routine checks out of it. The default is all.
        """
        self.script += texts[:recorded]
        try:
            self._child.stdin.write((NEXT_CELL.join(texts) + LAST_CELL).encode())
            self._child.stdin.flush()
        except BrokenPipeError:
            raise self._failure("ended") from None
        answers = []
        for record in json.loads(b"[" + self._read_output().replace(b"\n", b",") + b"]"):
            if "cell" in record:
                answers.append(Answer())
            elif "error" in record:
                answers[-1].error = record["error"]["message"]
            else:
                answers[-1].values.append(record.get("value", record))
        self._read_errors()
        return answers[:-1]

    def restart(self, kill: bool = False, settings: dict | None = None, environment: dict | None = None) -> None:
        """Ends the input, or sends SIGKILL, and opens the same home again, with new settings if they are given."""
        if self._child.returncode is None:
            self.stop(kill)
        self._restart_count += 1
        if self._restart_count % RESTARTS_PER_RECOVERY == 0 and (self.directory / "home").exists():
            self._recover()
        self.settings = self.settings if settings is None else settings
        self.environment = self.environment if environment is None else environment
        self._start()

    def kill_during(self, text: str, seconds: float, until: Path | None = None) -> None:
        """Begins a text, and sends SIGKILL after a while, or as soon as a file exists. `restart` has to follow."""
        self.script.append(text)
        self._child.stdin.write((text + NEXT_CELL).encode())
        self._child.stdin.flush()
        end = time.monotonic() + seconds
        while (rest := end - time.monotonic()) > 0 and not (until and until.exists()):
            time.sleep(min(rest, 0.01))
        self.stop(kill=True)

    def stop(self, kill: bool = False) -> None:
        """Ends the process and keeps its files."""
        self.script.append("// SIGKILL" if kill else "// exit")
        if kill:
            self._child.kill()
        try:
            self._child.communicate(timeout=ANSWER_SECONDS)
        except subprocess.TimeoutExpired:
            raise self._failure("did not end with its input") from None
        # The status is 1 if any statement has failed.
        if not kill and self._child.returncode not in (0, 1):
            raise self._failure("ended badly")

    @contextmanager
    def file_size_limit(self, size: int):
        """Makes writes beyond `size` bytes of a file fail, as on a full disk."""
        self.script.append(f"// files are limited to {size} bytes")
        before = resource.prlimit(self._child.pid, resource.RLIMIT_FSIZE)
        resource.prlimit(self._child.pid, resource.RLIMIT_FSIZE, (size, before[1]))
        yield
        resource.prlimit(self._child.pid, resource.RLIMIT_FSIZE, before)
        self.script.append("// the limit ends")

    def close(self) -> None:
        """Kills the process and removes its files."""
        if not self._child.stdout.closed:
            self._child.kill()
            self._child.communicate()
        os.close(self._errors)
        os.close(self._errors_end)
        shutil.rmtree(self.directory)

    def notices(self) -> str:
        """Returns all that the processes have written to standard error."""
        self._read_errors()
        return self._notices.decode(errors="replace")

    def _recover(self) -> None:
        """Replaces the home by the result of `weir recover`, which must find no damage, even after a kill."""
        self.script.append("// the result of `weir recover` replaces the home")
        command = [BINARY, "recover", "home", "rescued"]
        ended = subprocess.run(command, cwd=self.directory, capture_output=True, text=True, timeout=ANSWER_SECONDS)
        if (ended.returncode, ended.stdout) != (0, "'rescued' has all data of 'home'\n"):
            raise ProcessFailure(f"weir recover finds damage: {ended.stdout}{ended.stderr}")
        shutil.rmtree(self.directory / "home")
        (self.directory / "rescued").rename(self.directory / "home")

    def _read_errors(self) -> None:
        with suppress(BlockingIOError):
            self._notices += os.read(self._errors, 1 << 20)

    def _start(self) -> None:
        (self.directory / "weir.cfg").write_text("".join(f"{name}={value}\n" for name, value in self.settings.items()))
        environment = {name: str(value) for name, value in self.environment.items()}
        described = " ".join(f"{name}={value}" for name, value in (environment | self.settings).items())
        self.script.append(f"// start {described}".rstrip())
        self._child = subprocess.Popen(
            [BINARY, "--home", "home", "--config", "weir.cfg", *self.options, "--json", "-"],
            cwd=self.directory,
            env={**os.environ, "TZ": "UTC", **environment},
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=self._errors_end,
        )
        self._child.stdin.write(NEXT_CELL.encode())
        self._readable = select.poll()
        self._readable.register(self._child.stdout, select.POLLIN)

    def _read_output(self) -> bytearray:
        output = bytearray()
        while not output.endswith(END_RECORD):
            if not self._readable.poll(ANSWER_SECONDS * 1000):
                raise self._failure(f"gave no answer in {ANSWER_SECONDS} seconds")
            chunk = os.read(self._child.stdout.fileno(), 1 << 16)
            if not chunk:
                raise self._failure("ended")
            output += chunk
        return output[:-1]

    def _failure(self, event: str) -> ProcessFailure:
        try:
            self._child.wait(timeout=5)
        except subprocess.TimeoutExpired:
            self._child.kill()
        return ProcessFailure(f"weir {event} (status {self._child.wait()}): {self.notices()[-2000:]}")
