"""Connections of PEP 249."""

from __future__ import annotations

import itertools
from collections.abc import Iterable, Mapping

from .. import _notices, _session
from .._native import Handle, Statement
from .._query import Parameters, Query, tokens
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
        # The last statement if it only reads, and the `_task_count` after it. Any other task may change its parsing.
        self._last_query: tuple[str, int, Statement] | None = None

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
        self._last_query = None
        with _errors.translated():
            self.session.close()

    def __enter__(self) -> Connection:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def _check_open(self) -> None:
        if self.session._is_shut_down:
            raise _errors.InterfaceError("the connection is closed")

    def _run(self, query: Query) -> tuple[Statement, Handle]:
        """Runs a statement, and notes whether it may have written. A repeated query is not parsed again."""
        session, last = self.session, self._last_query
        earlier_count = session._task_count
        if last and last[:2] == (query.text, earlier_count):
            statement, only_reads = last[2], True
        else:
            statement = session._prepare(query.text, is_large=True)
            only_reads = not _may_write([word.lower() for word in tokens(query.text)])
        try:
            value = session._execute(statement, query.values)
        finally:
            if not only_reads:
                self._note_creation(tokens(query.text))
            elif earlier_count == self._clean_count:
                self._clean_count = min(earlier_count + 1, session._task_count)
        self._last_query = (query.text, earlier_count + 1, statement) if only_reads else None
        return statement, value

    def _note_creation(self, written: tuple[str, ...]) -> None:
        words = [word.lower() for word in written[:3]]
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
