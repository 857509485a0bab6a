"""Connections of PEP 249."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from .. import _session
from .._errors import with_short_traceback
from .._native import Handle, Statement, lib
from .._query import Parameters, bound
from .._session import Path, Session
from . import _errors
from ._cursor import Cursor
from ._many import used

_MILLISECONDS_MAX: int = 2**31 - 1


class Connection:
    """A connection over the `weir.Session` in `session`. Leaving a `with` block closes it."""

    __module__ = "weir.dbapi"

    Warning = _errors.Warning
    Error = _errors.Error
    InterfaceError = _errors.InterfaceError
    DatabaseError = _errors.DatabaseError
    DataError = _errors.DataError
    OperationalError = _errors.OperationalError
    IntegrityError = _errors.IntegrityError
    InternalError = _errors.InternalError
    ProgrammingError = _errors.ProgrammingError
    NotSupportedError = _errors.NotSupportedError

    def __init__(self, session: Session) -> None:
        self.session = session
        # The session's `_task_count` up to which nothing has been written since the last commit.
        self._clean_count = session._task_count

    def cursor(self) -> Cursor:
        self._check_open()
        return Cursor(self)

    @with_short_traceback
    def execute(self, operation: str, parameters: Parameters | None = ()) -> Cursor:
        """`Cursor.execute` on a new cursor."""
        return self.cursor().execute(operation, parameters)

    @with_short_traceback
    def executemany(self, operation: str, seq_of_parameters: Iterable[Parameters]) -> Cursor:
        """`Cursor.executemany` on a new cursor."""
        return self.cursor().executemany(operation, seq_of_parameters)

    def commit(self) -> None:
        """Each statement is committed already. This returns when its rows are synced to the disk."""
        self._check_open()
        if self._clean_count != self.session._task_count:
            with _errors.translated:
                self.session.run("transaction {}")
        self._clean_count = self.session._task_count

    def rollback(self) -> None:
        """Raises `NotSupportedError` if anything may have been written since the last `commit` or `rollback`."""
        self._check_open()
        clean, self._clean_count = self._clean_count, self.session._task_count
        if clean != self._clean_count:
            advice = "for in-memory and MVCC tables, use one `transaction { … }` block"
            text = f"nothing was rolled back, because each statement is committed when it ends; {advice}"
            raise _errors.NotSupportedError(text, "unsupported")

    def close(self) -> None:
        with _errors.translated:
            self.session.close()

    def __enter__(self) -> Connection:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def _check_open(self) -> None:
        if self.session._is_shut_down:
            raise _errors.InterfaceError("the connection is closed")

    def _run(self, text: str, parameters: Parameters) -> tuple[Statement, Handle]:
        """Runs a statement, and notes whether it may have written."""
        session = self.session
        earlier_count = session._task_count
        statement = session._prepare(text, is_large=True)
        values: list[tuple[str, Any]] = bound(used(parameters, session, statement))
        if values and isinstance(values[0][1], (list, tuple)):
            if all(isinstance(value, tuple) for _, value in values) and session._describe(statement)["inserts"]:
                raise _errors.ProgrammingError("the parameters are a list of rows; use `executemany`", "arguments")
            session._refuse_lists(statement, values)
        try:
            value = session._execute(statement, values)
        finally:
            only_reads: bool = not lib.weir_may_have_written(statement)
            if only_reads and earlier_count == self._clean_count:
                self._clean_count = min(earlier_count + 1, session._task_count)
        return statement, value


def connect(
    home: Path | None = None,
    read_only: bool = False,
    module_dirs: Iterable[Path] = (),
    config: Path | Mapping[str, object] | None = None,
    timezone: str | None = None,
    *,
    timeout: float = 5.0,
) -> Connection:
    """Opens a connection, with the arguments of `weir.connect`.

    A write waits up to `timeout` seconds for another writer of its partitions.
    """
    _session._check_timeout(timeout)
    milliseconds: int = int(min(timeout * 1000, _MILLISECONDS_MAX))
    with _errors.translated:
        session: Session = _session.connect(home, read_only, module_dirs, config, timezone, warnings=True)
    lib.weir_set_busy_timeout(session._handle, milliseconds)
    lib.weir_store_tables(session._handle)
    return Connection(session)
