"""Cursors of PEP 249."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterable, Sequence
from typing import Any, Protocol

from .. import _native
from .._batches import is_table
from .._errors import Error, with_short_traceback
from .._native import Handle, Statement, lib
from .._query import Parameters
from .._session import Session
from .._values import PART_ROWS, Table, Vector, rows_of, to_python
from ._errors import InterfaceError, ProgrammingError, translated
from ._many import checked, execute_many
from ._types import Column, described

Row = tuple[Any, ...]

_NO_SQLITE: str = "Weir has no `sqlite_master`; instead of `to_sql`, call `connection.session.append(table, frame)`"


class _Connection(Protocol):
    """What a cursor knows of its connection."""

    session: Session

    def commit(self) -> None: ...
    def rollback(self) -> None: ...
    def close(self) -> None: ...
    def _check_open(self) -> None: ...
    def _run(self, text: str, parameters: Parameters) -> tuple[Statement, Handle]: ...


class _Result:
    """The rows of a statement. A vector is one column, and any other value that is no table is one cell."""

    def __init__(self, value: Handle) -> None:
        self._value = value
        self._is_table = is_table(value)
        self._is_vector = not self._is_table and lib.weir_value_form(value) == _native.VECTOR
        self.count = value.count if self._is_table or self._is_vector else 1
        self._converted_count = 0
        self._ahead: deque[Row] = deque()

    def description(self) -> tuple[Column, ...]:
        columns = [("value", self._value.type)]
        if self._is_table:
            shape = Table(self._value.slice(0, 0))
            columns = list(zip(shape.columns, shape.types, strict=True))
        return tuple(described(name, kind) for name, kind in columns)

    def take(self, count: int) -> list[Row]:
        """The next rows. It converts at most as many rows ahead as it has given, so that small reads are cheap."""
        ahead, start = self._ahead, self._converted_count
        if count <= len(ahead) or start == self.count:
            return [ahead.popleft() for _ in range(min(count, len(ahead)))]
        end = min(self.count, start + max(count - len(ahead), min(start, PART_ROWS // 4)))
        with translated:
            rows = self._convert(start, end)
        rows[:0] = ahead
        self._converted_count, self._ahead = end, deque(rows[count:])
        del rows[count:]
        return rows

    def _convert(self, start: int, end: int) -> list[Row]:
        if self._is_table:
            return rows_of(self._value, start, end)
        return [(item,) for item in (Vector(self._value)[start:end] if self._is_vector else [to_python(self._value)])]


class Cursor:
    """Runs statements, and holds a snapshot of the last result. Rows that do not fit into memory wait on disk."""

    __module__ = "weir.dbapi"

    lastrowid = None

    def __init__(self, connection: _Connection) -> None:
        self.connection = connection
        self.arraysize = 1
        self.rowcount = -1
        self._result: _Result | None = None
        self._is_closed = False

    @property
    def description(self) -> tuple[Column, ...] | None:
        return self._result.description() if self._result else None

    @with_short_traceback
    def execute(self, operation: str, parameters: Parameters | None = ()) -> Cursor:
        """Runs a script with a sequence of values for each `?`, or a mapping of values for each `$name`."""
        self._reset()
        with translated, self.connection.session._noticing():
            try:
                statement, value = self.connection._run(operation, () if parameters is None else checked(parameters))
            except Error as error:
                if error.kind == "name" and "sqlite_master" in error.message:
                    raise ProgrammingError(f"{_NO_SQLITE}\n{error}", "name", _NO_SQLITE) from None
                raise
            self._result = _Result(value) if value else None
            self.rowcount = self._result.count if self._result else lib.weir_changed_rows(statement)
        return self

    @with_short_traceback
    def executemany(self, operation: str, seq_of_parameters: Iterable[Parameters]) -> Cursor:
        """Runs a statement for each set of parameters. An insert whose values are all parameters writes batches."""
        self._reset()
        with translated, self.connection.session._noticing():
            self.rowcount = execute_many(self.connection.session, operation, seq_of_parameters)
        return self

    def callproc(self, procname: str, parameters: Sequence[object] = ()) -> Sequence[object]:
        """Calls a function, whose result can then be fetched."""
        if not all(part.isidentifier() for part in procname.removesuffix("!").split("::")):
            raise ProgrammingError(f"{procname!r} is no name of a function", "name")
        self.execute(f"{procname}({', '.join('?' * len(parameters))})", parameters)
        return parameters

    def fetchone(self) -> Row | None:
        rows = self._rows().take(1)
        return rows[0] if rows else None

    def fetchmany(self, size: int | None = None) -> list[Row]:
        size = self.arraysize if size is None else size
        if size < 0:
            raise ProgrammingError(f"the size must not be negative, got {size}", "arguments")
        return self._rows().take(size)

    def fetchall(self) -> list[Row]:
        result = self._rows()
        return result.take(result.count)

    def __iter__(self) -> Cursor:
        return self

    def __next__(self) -> Row:
        if (row := self.fetchone()) is None:
            raise StopIteration
        return row

    def setinputsizes(self, sizes: object) -> None:
        """Has no effect, as PEP 249 allows."""

    def setoutputsize(self, size: int, column: int | None = None) -> None:
        """Has no effect, as PEP 249 allows."""

    def close(self) -> None:
        self._is_closed, self._result = True, None

    def __enter__(self) -> Cursor:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def _check_open(self) -> None:
        self.connection._check_open()
        if self._is_closed:
            raise InterfaceError("the cursor is closed")

    def _reset(self) -> None:
        self._check_open()
        self._result, self.rowcount = None, -1

    def _rows(self) -> _Result:
        self._check_open()
        if self._result is None:
            raise ProgrammingError("there are no rows to fetch; run a query first")
        return self._result
