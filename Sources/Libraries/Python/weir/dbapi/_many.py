"""`executemany`. A batch of rows becomes one insert where that stores the same values as an insert for each row."""

from __future__ import annotations

import datetime
import decimal
import itertools
import math
import operator
import uuid
from collections.abc import Collection, Iterable, Iterator, Mapping, Set
from typing import Any

from .._convert import _is_instance
from .._native import Statement, lib
from .._query import Parameters, bound
from .._session import Session
from ._errors import ProgrammingError

_BATCH_ROWS = 1 << 20
# A time-series insert takes no vectors, so its text repeats the markers, up to so many.
_MARKERS_MAX = 1 << 14
_SCALARS = (int, float, str, bytes, datetime.date, datetime.time, decimal.Decimal, uuid.UUID)

_Run = tuple[str, Parameters]


def checked(parameters: Parameters) -> Parameters:
    if type(parameters) in (tuple, list):
        return parameters
    if not isinstance(parameters, Collection) or isinstance(parameters, (str, bytes, Set)):
        text = f"the parameters must be a sequence or a mapping, got {type(parameters).__name__}"
        raise ProgrammingError(text, "arguments")
    return parameters


def used(parameters: Parameters, session: Session, statement: Statement) -> Parameters:
    """The parameters without the keys of a mapping that the statement does not name."""
    if type(parameters) in (tuple, list) or not isinstance(parameters, Mapping) or not parameters:
        return parameters
    names: list[str] = session._describe(statement)["names"]
    return {name: value for name, value in parameters.items() if str(name) in names}


def execute_many(session: Session, text: str, rows: Iterable[Parameters]) -> int:
    """Returns the number of changed rows, or -1 for a statement that has no such number."""
    total, prepared, statement = 0, text, session._prepare(text)
    for own_text, parameters in _runs(session, text, statement, iter(rows)):
        if own_text != prepared:
            prepared, statement = own_text, session._prepare(own_text)
        session._execute(statement, bound(parameters))
        total += lib.weir_changed_rows(statement)
    return max(total, -1)


def _runs(session: Session, text: str, statement: Statement, rows: Iterator[Parameters]) -> Iterator[_Run]:
    first: list[Parameters] = list(itertools.islice(rows, 1))
    rows = itertools.chain(first, rows)
    facts: dict[str, Any] = session._describe(statement) if first else {}
    if "markers" not in facts:
        yield from ((text, used(checked(row), session, statement)) for row in rows)
        return
    head, markers, is_ordinary = facts["head"], facts["markers"], facts["takesVectors"]
    # The head ends with the opening parenthesis.
    group = ", ".join("?" * len(markers)) + ")"
    size = _BATCH_ROWS if is_ordinary else max(_MARKERS_MAX // len(markers), 1)
    width: int = len(markers) if markers.count("?") == len(markers) else -1
    numbered = (
        row if type(row) is tuple and len(row) == width else _values(row, number, markers)
        for number, row in enumerate(rows)
    )
    while batch := list(itertools.islice(numbered, size)):
        if not is_ordinary:
            yield head + ",\n(".join([group] * len(batch)), list(itertools.chain.from_iterable(batch))
        elif columns := _columns(batch):
            yield head + group, columns
        else:
            yield from ((head + group, row) for row in batch)


def _values(row: Any, number: int, markers: list[str]) -> tuple[object, ...]:
    """A copy of the values in the order of the markers. A generator may reuse its row."""
    if type(row) is not tuple and isinstance(checked(row), Mapping):
        if {f"${name}" for name in row} >= set(markers):
            return tuple(row[marker[1:]] for marker in markers)
        given = f"the names {list(row)}"
    elif len(row) == len(markers) == markers.count("?"):
        return tuple(row)
    else:
        given = f"{len(row)} value(s)"
    raise ProgrammingError(f"row {number} has {given}, but the statement has ({', '.join(markers)})", "arguments")


def _columns(rows: list[tuple[object, ...]]) -> list[object] | None:
    """A list for each column, or a null for one without values; None if a vector would change a value."""
    columns: list[object] = []
    for index in range(len(rows[0])):
        values: list[Any] = list(map(operator.itemgetter(index), rows))
        samples: dict[type, object] = _samples(values)
        if float in samples and len(samples) > 1:
            # pandas has NaN for a missing value of any type.
            values = [None if type(value) is float and math.isnan(value) else value for value in values]
            samples = _samples(values)
        if samples.keys() == {int, float}:
            if any(type(value) is int and abs(value) > 2**53 for value in values):
                return None
        elif len(samples) > 1 or not all(map(_is_scalar, samples.values())):
            return None
        columns.append(values if samples else None)
    return columns if any(columns) else None


def _samples(values: list[Any]) -> dict[type, object]:
    """One value of each type, apart from None."""
    samples: dict[type, object] = dict(zip(map(type, values), values, strict=True))
    samples.pop(type(None), None)
    return samples


def _is_scalar(value: object) -> bool:
    return isinstance(value, _SCALARS) or _is_instance(value, "numpy", "generic")
