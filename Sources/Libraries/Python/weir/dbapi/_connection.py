"""Connections of PEP 249."""

from __future__ import annotations

import itertools
from collections.abc import Iterable, Mapping

from .. import _notices, _session
from .._query import Parameters, tokens
from .._session import Path, Session
from . import _errors
from ._cursor import Cursor

_QUERY_WORDS = {"select", "exec", "with", "show", "describe", "desc", "explain"}
_WRITING_WORDS = {"insert", "update", "delete", "create", "drop", "alter", "into", ";"}
# Any other word before a parenthesis may be a function that writes.
_HARMLESS_CALLS = {
    *"select from join on where having by as and or not in exists over when then else cast interval fill".split(),
    *"count sum avg min max first last loadtable".split(),
}


def _may_write(words: list[str]) -> bool:
    calls = {word for word, after in itertools.pairwise(words) if after == "(" and word.rstrip("!").isidentifier()}
    return not (set(words[:1]) <= _QUERY_WORDS and calls <= _HARMLESS_CALLS and _WRITING_WORDS.isdisjoint(words[:-1]))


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
        # The names after `create table` since the last commit.
        self._created: set[str] = set()

    def cursor(self) -> Cursor:
        self._check_open()
        return Cursor(self)

    def execute(self, operation: str, parameters: Parameters | None = ()) -> Cursor:
        """`Cursor.execute` on a new cursor."""
        return self.cursor().execute(operation, parameters)

    def executemany(self, operation: str, seq_of_parameters: Iterable[Parameters]) -> Cursor:
        """`Cursor.executemany` on a new cursor."""
        return self.cursor().executemany(operation, seq_of_parameters)

    def commit(self) -> None:
        """Each statement is committed already. This warns of new tables that the data directory does not keep."""
        self._check_open()
        created, self._created = self._created, set()
        with _errors.translated(), self.session._noticing():
            for name in sorted(filter(self.session.__contains__, created)):
                advice = "to store it, first run `create database d` and `use d`, or create a dfs:// table"
                _notices.warn(
                    "temporary-table", f"the table `{name}` is in memory, and ends with the connection; {advice}"
                )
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
        with _errors.translated():
            self.session.close()

    def __enter__(self) -> Connection:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def _check_open(self) -> None:
        if self.session._is_shut_down:
            raise _errors.InterfaceError("the connection is closed")

    def _did_run(self, text: str, earlier_count: int) -> None:
        """Records a statement that has run or failed. `earlier_count` is the session's `_task_count` before it."""
        written = tokens(text)
        words = [word.lower() for word in written]
        if earlier_count == self._clean_count and not _may_write(words):
            self._clean_count = min(earlier_count + 1, self.session._task_count)
        if words[:2] == ["create", "table"] and self.session._workspace.written_home:
            self._created.update(written[5:6] if words[2:3] == ["if"] else written[2:3])


def connect(
    home: Path | None = None,
    read_only: bool = False,
    module_dirs: Iterable[Path] = (),
    config: Path | Mapping[str, object] | None = None,
    timezone: str | None = None,
) -> Connection:
    """Opens a connection, with the arguments of `weir.connect`. The home ":memory:" is a temporary one."""
    with _errors.translated():
        home = None if home == ":memory:" else home
        return Connection(_session.connect(home, read_only, module_dirs, config, timezone, warnings=True))
