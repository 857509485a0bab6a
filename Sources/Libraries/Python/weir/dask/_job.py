"""A query with all that a worker needs for it, and the sessions that run its steps."""

from __future__ import annotations

import contextlib
import dataclasses
import hashlib
import os
import pathlib
import re
import tempfile
import threading
import time
import uuid
import zoneinfo
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any, NamedTuple

import dask.dataframe
import pyarrow

from .._errors import Error, refusal
from .._native import Handle, lib
from .._query import _is_frame
from .._session import Path, Session, connect
from .._values import Table, Value
from . import _frames
from ._shuffles import is_on_worker

VERSION: str = lib.weir_version().decode()


def other_version(who: str, theirs: str, ours: str) -> Error:
    return refusal("unsupported", f"{who} has Weir {theirs}, and the client {ours}; install the same wheel everywhere")


GATHER_LIMIT = 256 << 20


def _local_nanoseconds() -> int:
    return time.time_ns() + time.localtime().tm_gmtoff * 10**9


def _local_zones() -> tuple[str, ...]:
    """The zone of this process as values of `TZ`: its name, and its present rule for machines that lack the name."""
    setting = os.environ.get("TZ", "/etc/localtime").removeprefix(":")
    file = next((path for root in zoneinfo.TZPATH if (path := pathlib.Path(root, setting)).is_file()), None)
    if file is None:
        return ("UTC" if setting.startswith("/") else setting,)
    # A zone file ends with a line that has the rule. Its path means another zone on another machine.
    rule = file.read_bytes().removesuffix(b"\n").rpartition(b"\n")[2].decode(errors="replace")
    _, is_named, name = str(file.resolve()).rpartition("/zoneinfo/")
    return (name, rule) if is_named else (rule,)


@dataclasses.dataclass(frozen=True)
class Job:
    query: str
    script: str
    timezone: str | None
    # The columns of the Dask frames, the paths of files, and all other values.
    schemas: dict[str, Any]
    paths: dict[str, str]
    values: dict[str, object]
    # For each folder of modules its files, by their relative paths.
    modules: list[dict[str, bytes]]
    is_ordered: bool = False
    function: str | None = None
    keys: tuple[str, ...] = ()
    gather_limit: int = GATHER_LIMIT
    # The time that `now` and `today` return on all workers.
    now: int = dataclasses.field(default_factory=_local_nanoseconds)
    # The zone that replaces `TZ` on all workers.
    local_zones: tuple[str, ...] = dataclasses.field(default_factory=_local_zones)
    version: str = VERSION
    token: str = dataclasses.field(default_factory=lambda: uuid.uuid4().hex)

    def __post_init__(self) -> None:
        if not (isinstance(self.gather_limit, int) and 0 <= self.gather_limit < 1 << 63):
            raise ValueError(f"gather_limit must be a number of bytes, got {self.gather_limit!r}")

    @classmethod
    def of(
        cls,
        query: str,
        tables: Mapping[str, Any],
        script: str,
        module_dirs: Iterable[Path],
        timezone: str | None,
        **options: Any,
    ) -> tuple[Job, dict[str, Any]]:
        """The job, and the Dask frames among the tables."""
        frames, paths, values = {}, {}, {}
        for name, value in tables.items():
            if isinstance(value, dask.dataframe.DataFrame):
                frames[name] = _with_index(value)
            elif isinstance(value, (str, os.PathLike)):
                paths[name] = _path(name, value)
            elif isinstance(value, Table):
                values[name] = value.arrow()
            else:
                values[name] = value.collect() if _is_frame(value) and hasattr(value, "collect") else value
        schemas = {name: _frames.schema_of(frame._meta) for name, frame in frames.items()}
        folders: Any = [module_dirs] if isinstance(module_dirs, (str, os.PathLike)) else module_dirs
        modules = [_module_files(pathlib.Path(folder).expanduser()) for folder in folders]
        return cls(query, script, timezone, schemas, paths, values, modules, **options), frames

    @contextlib.contextmanager
    def session(self) -> Iterator[Session]:
        """A session that has the values, and has run the script. It lacks the Dask frames."""
        with (
            tempfile.TemporaryDirectory(prefix="weir-modules-") if self.modules else contextlib.nullcontext("") as root
        ):
            folders = [pathlib.Path(root, str(index)) for index in range(len(self.modules))]
            for folder, files in zip(folders, self.modules, strict=True):
                for name, data in files.items():
                    (folder / name).parent.mkdir(parents=True, exist_ok=True)
                    (folder / name).write_bytes(data)
            with connect(module_dirs=folders, timezone=self.timezone) as session:
                session["weirPlanner"] = Value(Handle.of(lib.weir_new_planner))
                session["weirPlanner"] = session.run("weirPlanner", self.local_zones)
                # Every session adopts the same zone, whichever frame it gets first.
                zoned = [kind for schema in self.schemas.values() for kind in schema.types if getattr(kind, "tz", None)]
                if zoned:
                    session.run("size", pyarrow.array([0], zoned[0]))
                session.upload({**self.values, **self.paths})
                session.run(self.script)
                yield session

    def names_frame(self, line: int | None, column: int | None) -> bool:
        """Tells whether the name of a Dask frame stands at this location of the script or of the query."""
        if line is None or column is None:
            return False
        rests = (row[column - 1 :] for text in (self.script, self.query) for row in text.split("\n")[line - 1 : line])
        return any(re.split(r"\W", rest)[0] in self.schemas for rest in rests)

    def finish(self, rows: Table) -> Any:
        """The result for the rows of the query, in Arrow. Each call of a function has a new session."""
        if self.function is None:
            return rows.arrow()
        with self.session() as session:
            result = session.run(self.function, rows)
        if not isinstance(result, Table):
            raise refusal("type", f"`{self.function}` has to return a table, got {type(result).__name__}")
        return result.arrow()


def _path(name: str, given: Path) -> str:
    if isinstance(given, str) and given.lower().startswith(("s3://", "https://", "http://")):
        return given
    path = os.path.abspath(os.path.expanduser(given))
    if not os.path.exists(path) and not set(path) & set("*?[{"):
        raise refusal("io", f"`{name}` names no file: '{path}'; a string that is no path goes into `script`")
    return path


def _with_index(frame: Any) -> Any:
    """The named levels of the index are the last columns, as in `Session.upload`."""
    levels = frame._meta.index.names
    names = [name for name in levels if name is not None and name not in frame.columns]
    if not names:
        return frame
    return frame.map_partitions(_index_as_columns, names, meta=_index_as_columns(frame._meta, names)).clear_divisions()


def _index_as_columns(rows: Any, names: list[Any]) -> Any:
    return rows.reset_index(level=names)[[*rows.columns, *names]].reset_index(drop=True)


def _module_files(folder: pathlib.Path) -> dict[str, bytes]:
    if not folder.is_dir():
        raise refusal("io", f"there is no folder '{folder}'")
    return {str(path.relative_to(folder)): path.read_bytes() for path in folder.rglob("*.dos") if path.is_file()}


class Step(NamedTuple):
    """A `DistributedStep` of the library."""

    kind: str
    text: str
    inputs: list[int]
    details: list[str]


class Plan:
    """The steps of a job, in a session that can run them. The last step gives the result."""

    def __init__(self, job: Job) -> None:
        self._resources = contextlib.ExitStack()
        try:
            self._session = session = self._resources.enter_context(job.session())
            for name in job.schemas:
                if name in session:
                    raise refusal("name", f"`{name}` is a Dask frame, and also a variable of the script")
            if job.function is not None and not isinstance(session.run(job.function), Value):
                raise refusal("type", f"`{job.function}` is not a function")
            large = {**{name: _frames.empty_table(schema) for name, schema in job.schemas.items()}, **job.paths}
            options = job.keys, job.is_ordered, job.gather_limit, job.now
            arguments = job.query, tuple(large), tuple(large.values()), *options
            steps, session["weirStep"], knows_columns, self.shape = session.run("weirPlanner", *arguments)
        except BaseException as error:
            self.close()
            if isinstance(error, Error) and error.kind == "name" and job.names_frame(error.line, error.column):
                error.args = (f"{error}\nA Dask frame is only a table after `from`, in the query or its subqueries.",)
            raise
        self.steps = [Step(kind, text, inputs.to_list(), details.to_list()) for kind, text, inputs, details in steps]
        self.knows_columns = knows_columns and job.function is None
        self.digest = hashlib.sha256(repr(self.steps).encode()).hexdigest()

    def run(self, step: int, partition: int, target_count: int, inputs: Sequence[Sequence[Any]]) -> tuple[Table, Any]:
        """The rows of a step, and the offsets of their targets. `inputs` has the tables of each input."""
        rows, offsets = self._session.run("weirStep", step, partition, target_count, tuple(map(tuple, inputs)))
        return rows, offsets.to_list()

    def trim_memory(self) -> None:
        """Weir keeps up to 1 GB of freed buffers, which Dask counts against the limit of a worker."""
        self._session.run(f'if (mem()["freeBytes"] > {_IDLE_BYTES_MAX}) mem(true)')

    def close(self) -> None:
        self._resources.close()


# The plans that no task uses now, for the latest jobs.
_idle: dict[str, list[Plan]] = {}
_idle_lock = threading.Lock()
_IDLE_JOBS_MAX = 4
_IDLE_BYTES_MAX = 256 << 20


@contextlib.contextmanager
def plan_of_task(job: Job, digest: str) -> Iterator[Plan]:
    """A plan of this process that equals the client's. One whose task has failed is not used again."""
    if job.version != VERSION:
        raise other_version("a worker", VERSION, job.version)
    with _idle_lock:
        plan = _idle[job.token].pop() if _idle.get(job.token) else None
    if plan is None:
        # Dask already runs a task on each processor.
        if is_on_worker():
            os.environ.setdefault("WEIR_THREADS", "1")
        plan = Plan(job)
    try:
        if plan.digest != digest:
            raise refusal("io", "a worker plans other steps than the client: its files or its wheel differ")
        yield plan
        plan.trim_memory()
    except BaseException:
        plan.close()
        raise
    with _idle_lock:
        _idle[job.token] = [*_idle.pop(job.token, []), plan]
        stale = _idle.pop(next(iter(_idle))) if len(_idle) > _IDLE_JOBS_MAX else []
    for old in stale:
        old.close()
