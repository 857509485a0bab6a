"""Sessions and their workspaces."""

from __future__ import annotations

import atexit
import codecs
import contextlib
import os
import sys
import threading
import time
import weakref
from collections.abc import Callable, Iterable, Mapping, Sequence
from ctypes import byref, c_char_p, c_void_p
from typing import TYPE_CHECKING, Any, NoReturn, cast

from . import _callbacks, _equivalents, _homes, _native, _notices, _registered, _subscription, _workers
from ._batches import Batches, feed
from ._callbacks import Functions, SessionHandle
from ._errors import Error, Interrupted, refusal, with_short_traceback
from ._native import Handle, Statement, Task, c_string, check, lib, pointers
from ._policy import Policy, restrict
from ._query import Parameters, Query, _is_frame, caller_frames, duration_columns, midnight_columns
from ._subscription import Subscription
from ._values import PART_ROWS, Table, Value, to_python
from ._workspaces import Workspace, open_session

# Python handles Ctrl-C only between two calls of the library, so a caller waits in slices.
_SLICE_MILLISECONDS = 50
# The time that a stopped script gets to end. It takes longer only while a Python function blocks.
_GRACE_SECONDS = 1.0
# The script that reads the setting. `getConfig` returns null for one that has its default.
_CLOSE_WAIT_SECONDS = 'nullFill(double(getConfig("closeWaitSeconds")), 10)'
_UNNOTICED: contextlib.AbstractContextManager[None] = contextlib.nullcontext()

Path = str | os.PathLike[str]

_open_sessions: weakref.WeakSet[Session] = weakref.WeakSet()


class Session:
    """Variables and functions of scripts, and a thread that runs them. `connect` makes one.

    Any thread may call a session; its callers take turns.
    """

    __module__ = "weir"

    def __init__(self, handle: SessionHandle, workspace: Workspace, warnings: bool = False) -> None:
        self._uses_warnings = warnings
        self._policy: Policy | None = None
        self._handle, self._workspace = handle, workspace
        self._functions = Functions(handle, workspace.raised)
        self._subscriptions: set[Subscription] = set()
        # The threads that wait for a task, other than those of handlers.
        self._callers: set[int] = set()
        # By variable, the uploaded columns whose durations have become nanoseconds.
        self._durations: dict[str, set[str]] = {}
        # Likewise, the columns whose dates have become timestamps.
        self._midnights: dict[str, set[str]] = {}
        # The tasks that were started, by which `rollback` also sees the calls that went past its cursors.
        self._task_count = 0
        self._is_shut_down = False
        self._has_ended = False
        if workspace.worker_home:
            lib.weir_set_temporary_home(handle)
        workspace.functions.add(self._functions)
        _open_sessions.add(self)
        _workers.at_end(_close_all)

    @with_short_traceback
    def run(self, script: str, *arguments: object, timeout: float | None = None, replace: bool = False) -> Any:
        """Runs a script, and gives the value of its last statement, or None.

        With `arguments`, `script` is a function to call with them, such as `tableInsert{t}`. After `timeout` seconds
        the script is stopped with `Interrupted`. With `replace`, its engines and subscriptions replace those of the
        same names from earlier such scripts, as in a cell of `%%weir`.
        """
        _check_timeout(timeout)
        if replace:
            if arguments:
                raise TypeError("`replace` applies to a script, not to a call with arguments")
            return self._run_cell(script, timeout)
        text = c_string(script, "a script")
        with self._noticing():
            if not arguments:
                return to_python(self._perform(lib.weir_start, text, timeout=timeout))
            handles = [self._functions.convert(argument) for argument in arguments]
            return to_python(self._perform(lib.weir_start_call, text, pointers(handles), len(handles), timeout=timeout))

    @with_short_traceback
    def sql(self, query: str, parameters: Parameters = (), timeout: float | None = None) -> Table | Any:
        """Runs a query with a list of values for each `?`, or a dict of values for each `$name`.

        It may name the caller's pandas, Polars and Arrow frames as tables. A variable or shared table of the session
        hides a frame of its name. Frames and values do not stay. A session with a policy sees no frames of the caller.
        """
        read: Query = Query(query, parameters)
        return to_python(self._sql(read, caller_frames(read), timeout))

    @with_short_traceback
    def stream(
        self, query: str, parameters: Parameters = (), batch_size: int = PART_ROWS, timeout: float | None = None
    ) -> Batches:
        """`sql` for a result that is read in batches. Rows that do not fit into memory wait in a temporary file."""
        if not isinstance(batch_size, int) or batch_size < 1:
            raise ValueError(f"batch_size must be a positive integer, got {batch_size!r}")
        read: Query = Query(query, parameters)
        return Batches(self._sql(read, caller_frames(read), timeout, is_large=True), batch_size)

    @with_short_traceback
    def append(self, table: str | Value, rows: object) -> int:
        """Appends a frame, an Arrow stream or an iterable of these in one commit, and returns the number of new rows.

        `table` is the name of a variable, a shared table or a time-series table, or a result of `loadTable`. Columns
        are matched by name, and the others get nulls. A failure changes nothing.
        """
        appender = c_void_p()
        with self._noticing():
            try:
                check(lib.weir_open_appender(self._handle, self._functions.convert(table), byref(appender)))
                with _subscription.handler_waits():
                    feed(appender, rows)
                return int(to_python(self._perform(lambda _: lib.weir_start_commit(appender))))
            finally:
                lib.weir_close_appender(appender)

    def _sql(self, query: Query, scope: Mapping[str, object], timeout: float | None, is_large: bool = False) -> Handle:
        _check_timeout(timeout)
        with self._noticing():
            frames: dict[str, Any] = {}
            if scope and self._policy is None:
                found = query.frames(scope).items()
                frames = {name: query.narrowed(name, frame) for name, frame in found if name not in self}
                query.refuse_delete(frames)
            if frames or self._midnights:
                query.refuse_days(self._midnights | {name: midnight_columns(own) for name, own in frames.items()})
            if frames or self._durations:
                query.match_durations(self._durations | {name: duration_columns(own) for name, own in frames.items()})
            statement: Statement = self._prepare(query.text, is_large)
            if frames:
                return self._execute(statement, [*query.values, *frames.items()], timeout)
            self._refuse_lists(statement, query.values)
            return self._execute(statement, query.values, timeout)

    def _refuse_lists(self, statement: Statement, values: list[tuple[str, Any]]) -> None:
        """Refuses an insert whose parameters look like rows, as other drivers take them."""
        count: int = len(values)
        if count < 2 or not isinstance(values[0][1], (list, tuple)):
            return
        lists: Iterable[bool] = (
            name == "?" and isinstance(value, (list, tuple)) and len(value) == count for name, value in values
        )
        if all(lists) and self._describe(statement)["inserts"]:
            advice: str = "for rows use `executemany` of `weir.dbapi`, and for columns `$name` parameters"
            text: str = f"each of the {count} parameters would be a column, not a row; {advice}"
            raise refusal("arguments", text, "lists-as-columns")

    def _describe(self, statement: Statement) -> dict[str, Any]:
        """The dictionary of `weir_start_describe`, which is asked once."""
        if statement.description is None:
            facts: Handle = self._perform(lambda _: lib.weir_start_describe(statement), is_counted=False)
            statement.description = {
                key: value.to_list() if key in ("names", "markers") else value
                for key, value in to_python(facts).items()
            }
        return statement.description

    def _prepare(self, text: str, is_large: bool = False) -> Statement:
        statement, prepare = Statement(), lib.weir_prepare_large if is_large else lib.weir_prepare
        check(prepare(self._handle, c_string(text, "a script"), byref(statement)))
        return statement

    def _execute(self, statement: Statement, values: list[tuple[str, Any]], timeout: float | None = None) -> Handle:
        """Runs a statement with values under the names that `weir_execute` takes."""
        _callbacks.drop_released()
        self._task_count += 1
        started = _native.start_statement(statement, values, self._functions.convert)
        if isinstance(started, Handle):
            return started
        if started is None:
            self._raise(_native.last_error())
        return self._perform(lambda _: started, timeout=timeout, is_counted=False)

    def _run_cell(
        self,
        script: str,
        timeout: float | None = None,
        show: Callable[[Any], None] | None = None,
        tick: Callable[[], None] | None = None,
    ) -> Any:
        """Runs a script that may run again. `show` gets the values of the statements before the last."""
        with self._noticing(), _callbacks.showing(show) as (callback, number):
            arguments = c_string(script, "a script"), callback, number
            return to_python(self._perform(lib.weir_start_cell, *arguments, timeout=timeout, tick=tick))

    @with_short_traceback
    def upload(self, variables: Mapping[str, object]) -> None:
        """Copies values into variables. If one does not fit, no variable changes."""
        with self._noticing():
            handles = {_variable_name(name): self._functions.convert(value) for name, value in variables.items()}
            for name, handle in handles.items():
                self._perform(lib.weir_start_set, name, handle)
            known = self._durations | {name: duration_columns(value) for name, value in variables.items()}
            self._durations = {name: columns for name, columns in known.items() if columns}
            known = self._midnights | {name: midnight_columns(value) for name, value in variables.items()}
            self._midnights = {name: columns for name, columns in known.items() if columns}

    @with_short_traceback
    def __setitem__(self, name: str, value: object) -> None:
        self.upload({name: value})

    def __getitem__(self, name: str) -> Any:
        """A variable, or an object that a session of the workspace has shared."""
        if handle := self._get(name):
            return to_python(handle)
        raise KeyError(name)

    def __contains__(self, name: str) -> bool:
        return bool(self._get(name))

    def __delitem__(self, name: str) -> None:
        if name not in self:
            raise KeyError(name)
        self._perform(lib.weir_start_set, _variable_name(name), None)

    # Type checkers would take any attribute for a valid one.
    if not TYPE_CHECKING:

        def __getattr__(self, name: str) -> Any:
            raise _equivalents.missing_attribute("'Session' object", name, _equivalents.SESSION.get(name))

    def _noticing(self) -> contextlib.AbstractContextManager[None]:
        """Surrounds a call that may cause notices."""
        return _notices.AsWarnings(self._handle) if self._uses_warnings else _UNNOTICED

    def _get(self, name: str) -> Handle:
        return self._perform(lib.weir_start_get, c_string(name, "a name"))

    def register(
        self,
        name: str,
        function: Callable[..., object],
        per_row: bool | None = None,
        *,
        parameters: Sequence[_registered.DeclaredType] = (),
        returns: _registered.DeclaredType = None,
        arrow: bool = False,
    ) -> None:
        """Lets scripts call `function`. A query passes whole columns, as `Vector`s; with `per_row`, single values.

        With `arrow`, the columns are `pyarrow.Array`s. The arguments are converted to the types in `parameters`, and
        the result to `returns`. A type is a name such as "LONG", or a class such as `int`.
        """
        if not callable(function):
            text: str = f"a function is expected, got {type(function).__name__}"
            advice: str = f"copy a frame with `s[{name!r}] = frame`, or name its Python variable in `s.sql`"
            raise TypeError(f"{text}; {advice}" if _is_frame(function) else text)
        if per_row and arrow:
            raise ValueError("`per_row` passes single values, so it excludes `arrow`")
        encoded = _variable_name(name)
        if per_row:
            function = _registered.row_by_row(function)
        else:
            function = _registered.over_arrow(function) if arrow else function
            function = _registered.checked(function, name, may_be_scalar=per_row is None)
        made = _registered.declared(self._functions.make(function, name), bool(per_row), parameters, returns)
        self._perform(lib.weir_start_set, encoded, made)

    def subscribe(
        self,
        table: str,
        handler: Callable[[Table], object],
        offset: int = -1,
        batch_size: int = 0,
        throttle: float = 1.0,
    ) -> Subscription:
        """Passes the rows of a shared stream table to `handler`, in order, on another thread.

        `offset` is the first row, or -1 for new rows only. With a `batch_size`, rows wait until there are so many, or
        for `throttle` seconds.
        """
        if not callable(handler):
            raise TypeError(f"a function is expected, got {type(handler).__name__}")
        subscription = Subscription(self, table, handler)
        subscription._start(offset, batch_size, throttle)
        return subscription

    def _watch(self, topic: str, observer: Callable[[str], None]) -> None:
        self._perform(lib.weir_start_watch, c_string(topic, "a topic"), self._functions.make(observer))

    def session(self, *, policy: Policy | None = None) -> Session:
        """Another session with this one's time zone. They share databases, shared tables, subscriptions and jobs.

        `policy` limits its scripts. If this session has a policy, the new one has the same, and no other can be given.
        """
        handle = self._workspace.enter(self._handle, inherits=True)
        if handle is None:
            raise _native.last_error()
        session: Session = Session(handle, self._workspace, self._uses_warnings)
        session._policy = self._policy
        try:
            session._restrict(policy)
        except BaseException:
            session.close()
            raise
        return session

    def _restrict(self, policy: Policy | None) -> None:
        if policy is not None and policy != self._policy:
            restrict(self._handle, policy)
            self._policy = policy

    def interrupt(self) -> None:
        """Stops the running script, whose caller gets `Interrupted`."""
        lib.weir_interrupt(self._handle)
        self._functions.stop()

    def close(self) -> None:
        """Stops the running script, and ends the subscriptions of `subscribe` after their queued rows.

        The workspace ends with its last session, which first waits for jobs and for the queued rows of handlers.
        """
        if self._has_ended or self._workspace.process != os.getpid():
            return
        subscriptions = list(self._subscriptions)
        try:
            # A handler or function that closes its session would wait for itself.
            if subscriptions and not (_subscription.is_in_handler() or _callbacks.is_in_function()):
                self._deliver_last_rows(subscriptions)
        except KeyboardInterrupt:
            for subscription in subscriptions:
                subscription._finish("the wait was interrupted", 0)
                subscription._stop()
            self._is_shut_down = True
            self._handle.shut_down(0)
            lib.weir_interrupt(self._handle)
            raise
        finally:
            for subscription in subscriptions:
                subscription._stop()
        try:
            self._has_ended = self._shut_down()
        except KeyboardInterrupt:
            lib.weir_interrupt(self._handle)
            raise
        for subscription in subscriptions:
            subscription._join()
        if self._has_ended:
            self._leave_workspace()

    def _deliver_last_rows(self, subscriptions: list[Subscription]) -> None:
        # The script of a handler is part of the delivery.
        if self._callers:
            self.interrupt()
        gap, patience = None, 0.0
        try:
            # This session stays free for the handlers that call it.
            with self.session() as helper:
                patience = helper.run(_CLOSE_WAIT_SECONDS)
                helper._perform(lib.weir_start_flush, self._handle)
        except Error as error:
            gap = error.message
        for subscription in subscriptions:
            subscription._finish(gap, patience)

    def _shut_down(self) -> bool:
        """Waits for the end of the session, unless a Python function keeps it from ending."""
        workspace, deadline = self._workspace, time.monotonic() + _GRACE_SECONDS
        self._is_shut_down = True
        if _callbacks.is_in_function():
            return self._handle.shut_down(0)
        while not self._handle.shut_down(_SLICE_MILLISECONDS):
            # Until then, jobs and handlers need their functions.
            is_drained = lib.weir_is_drained(self._handle)
            owners = workspace.functions.copy() if is_drained else {self._functions}
            blocking = [functions for functions in owners if functions.is_running(is_drained)]
            for functions in blocking:
                functions.stop(everywhere=is_drained)
            if not blocking:
                deadline = time.monotonic() + _GRACE_SECONDS
            elif time.monotonic() > deadline:
                self._handle.is_stuck = True
                return False
        return True

    def _leave_workspace(self) -> None:
        _open_sessions.discard(self)
        self._workspace.leave(self._handle)
        # A program with a connection for each request would otherwise keep the functions of all of them.
        _callbacks.drop_released()
        for functions in self._workspace.functions.copy():
            if functions.session.is_closing and functions.is_empty():
                self._workspace.functions.discard(functions)

    def __enter__(self) -> Session:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def __del__(self, is_finalizing: Callable[[], bool] = sys.is_finalizing) -> None:
        if not is_finalizing():
            self.close()

    def __reduce__(self) -> str:
        raise TypeError("a weir.Session cannot be copied or pickled; `session()` makes another one")

    def _perform(
        self,
        start: Callable[..., Task],
        *arguments: object,
        timeout: float | None = None,
        tick: Callable[[], None] | None = None,
        is_counted: bool = True,
    ) -> Handle:
        """Starts a task, and waits for its value. An exception meanwhile, such as Ctrl-C, stops the task."""
        _callbacks.drop_released()
        self._task_count += is_counted
        task, thread = Task(), threading.get_ident()
        try:
            if not _subscription.is_in_handler():
                self._callers.add(thread)
            with _subscription.handler_waits():
                task = start(self._handle, *arguments)
                is_late = not _wait(task, timeout, tick, is_limited=self._policy is not None)
                is_done = not is_late or self._stop(task)
        except BaseException:
            self._stop(task)
            raise
        finally:
            self._callers.discard(thread)
        try:
            if not is_done:
                work = "a Python function" if self._functions.is_running(everywhere=False) else "the script"
                raise Interrupted(f"{work} is still running", "interrupted")
            return task.finish()
        except Error as error:
            if not (is_late and isinstance(error, Interrupted)):
                self._raise(error)
            limit = self._policy and self._policy.time_limit
            if timeout is None or (limit and limit < timeout):
                late = f"the script was interrupted after the policy's time limit of {limit} s"
            else:
                late = f"the script was interrupted after its timeout of {timeout} s"
            raise Interrupted(f"{error}\n{late}", error.kind, late, error.line, error.column) from None

    def _raise(self, error: Error) -> NoReturn:
        """Raises the error of a script, with the exception of the Python function that has caused it."""
        raised = self._functions.cause(error)
        if isinstance(raised, Error) and raised.cause in _registered.REFUSALS:
            error.cause = raised.cause
        raise error from raised

    def _stop(self, task: Task) -> bool:
        """Cancels a task, and tells whether it has ended. Later tasks wait for one that has not."""
        lib.weir_cancel(task)
        if lib.weir_wait(task, _SLICE_MILLISECONDS):
            return True
        self._functions.stop()
        return _wait(task, _GRACE_SECONDS / 4)


def _check_timeout(timeout: float | None) -> None:
    if timeout is not None and not timeout >= 0:
        raise ValueError(f"timeout must be a number of seconds that is not negative, got {timeout}")


def _wait(task: Task, seconds: float | None, tick: Callable[[], None] | None = None, is_limited: bool = False) -> bool:
    """Tells whether the task has ended in time. `tick` is called after each slice of the wait.

    With `is_limited`, the wait also ends at the time limit of the session's policy.
    """
    if lib.weir_wait(task, 0):
        return True
    deadline = float("inf") if seconds is None else time.monotonic() + seconds
    while not lib.weir_wait(task, int(min(_SLICE_MILLISECONDS, max(deadline - time.monotonic(), 0) * 1000 + 1))):
        if time.monotonic() >= deadline or (is_limited and lib.weir_is_overdue(task)):
            return False
        if tick:
            tick()
    return True


def _variable_name(name: str) -> bytes:
    encoded = c_string(name, "a name")
    if not name.isidentifier():
        raise refusal("name", f"`{name}` is not a name for a variable")
    return encoded


@with_short_traceback
def connect(
    home: Path | None = None,
    read_only: bool = False,
    module_dirs: Iterable[Path] = (),
    config: Path | Mapping[str, object] | None = None,
    timezone: str | None = None,
    *,
    warnings: bool = False,
    policy: Policy | None = None,
) -> Session:
    """Opens a session in a new workspace.

    `home` is the directory of databases; without it, or with ":memory:", a temporary one is used, and removed at the
    end. `module_dirs` are searched by `use`. `config` is a configuration file, its lines `name=value`, or a dictionary.
    While this process writes to `home` already, the session joins that workspace. `timezone` is the zone that all
    times with a zone are converted to, as after `set timezone`. With `warnings`, the warnings and notices of a call go
    through the module `warnings` instead of `sys.stderr`. `policy` limits the scripts of the session.
    """
    session = _open(None if home == ":memory:" else home, read_only, module_dirs, config)
    session._uses_warnings = warnings
    try:
        with session._noticing():
            if timezone is not None:
                if set(str(timezone)) & set("'\\\n"):
                    raise refusal("value", f"there is no time zone {timezone!r}")
                session.run(f"set timezone '{timezone}'")
        session._restrict(policy)
    except BaseException:
        session.close()
        raise
    return session


def _open(
    home: Path | None, read_only: bool, module_dirs: Iterable[Path], config: Path | Mapping[str, object] | None
) -> Session:
    is_one = isinstance(module_dirs, (str, os.PathLike))
    directories = [_path(path) for path in cast("Iterable[Path]", [module_dirs] if is_one else module_dirs)]
    options = _native.Options(
        home=None if home is None else _path(home),
        read_only=read_only,
        module_dirs=(c_char_p * (len(directories) + 1))(*directories),
        config=c_string(_configuration(config), "config"),
        print=_callbacks.PRINT,
        notify=_callbacks.NOTIFY,
    )
    settings = [os.path.realpath(directory) for directory in directories], options.config
    workspace = Workspace(None if read_only else options.home, settings)
    if home is None and (worker_home := _homes.worker_home()):
        workspace.worker_home, options.home = worker_home, _path(worker_home)
    return Session(*open_session(workspace, options))


def _path(path: Path) -> bytes:
    return c_string(os.path.abspath(os.path.expanduser(os.fsdecode(path))), "a path")


def _configuration(config: Path | Mapping[str, object] | None) -> str:
    if isinstance(config, Mapping):
        settings = {name: str(value).lower() if isinstance(value, bool) else value for name, value in config.items()}
        lines = [f"{name}={value}" for name, value in settings.items()]
        if invalid := [line for line in lines if any(sign in line for sign in "\r\n#")]:
            raise refusal("value", f"a setting cannot contain a line break or '#': {invalid[0]!r}")
        return "\n".join(lines)
    if not config:
        return ""
    if isinstance(config, str) and "=" in config and not os.path.isfile(config):
        return config
    try:
        with open(config, "rb") as file:
            data = file.read()
        return data.decode(_encoding(data), errors="surrogateescape")
    except (OSError, UnicodeError) as error:
        raise refusal("io", f"cannot read the configuration: {error}") from error


def _encoding(data: bytes) -> str:
    """The Unicode encoding of a text that begins with a byte order mark or an ASCII character."""
    if data.startswith((codecs.BOM_UTF32_LE, codecs.BOM_UTF32_BE)):
        return "utf-32"
    if data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)):
        return "utf-16"
    return "utf-16-be" if data[:1] == b"\0" else "utf-16-le" if data[1:2] == b"\0" else "utf-8-sig"


_default: Session | None = None
_default_home: str | None = None
_default_lock = threading.Lock()


def _forget_default() -> None:
    """A forked child cannot use the session, the home or the lock of its parent."""
    global _default, _default_home, _default_lock
    _default, _default_home, _default_lock = None, None, threading.Lock()


os.register_at_fork(after_in_child=_forget_default)


def follow_home_variable() -> None:
    """Makes the next default session use the home of the command, if $WEIR_HOME names one."""
    global _default_home
    _default_home = os.environ.get("WEIR_HOME") or None


def default_session() -> Session:
    """The session of `weir.run` and `%%weir`. It is opened at its first use, and again after `close`."""
    global _default
    with _default_lock:
        if _default is None or _default._has_ended:
            _default = connect(_default_home)
        return _default


@with_short_traceback
def run(script: str, *arguments: object, timeout: float | None = None, replace: bool = False) -> Any:
    """`Session.run` in the default session."""
    return default_session().run(script, *arguments, timeout=timeout, replace=replace)


@with_short_traceback
def sql(query: str, parameters: Parameters = (), timeout: float | None = None) -> Table | Any:
    """`Session.sql` in the default session."""
    read: Query = Query(query, parameters)
    return to_python(default_session()._sql(read, caller_frames(read), timeout))


def _close_all() -> None:
    """Runs while Python still serves callbacks. Afterwards no workspace calls it."""
    for session in list(_open_sessions):
        try:
            session.close()
        except Error as error:
            print(f"weir: {error}", file=sys.stderr)
    _homes.remove_homes_of_ended_workers()


class _LastAtExit:
    """Closes the sessions after all functions of `atexit`, which may still write rows, as that of `logging` does.

    `atexit` releases its functions when it has called the last one, and before the interpreter begins to end.
    """

    # A forked child may release the functions of its parent without calling them.
    _is_called: bool = False

    def __call__(self) -> None:
        self._is_called = True

    def __del__(self) -> None:
        if self._is_called:
            _close_all()


atexit.register(_LastAtExit())
