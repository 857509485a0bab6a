"""`verify=True`: the same query in one process, and the comparison."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

import numpy
import pyarrow
import pyarrow.compute

from .._errors import Error
from . import _frames
from ._job import Job

# Partial sums are added in another order.
_TOLERANCE = 1e-9


class Mismatch(Error):
    """The result of the cluster differs from that of one process."""

    __module__ = "weir.dask"


def compare(job: Job, frames: Mapping[str, Any], result: Any, schema: Any, checks_types: bool) -> None:
    with job.session() as session:
        session.upload({name: _whole(frame, job.schemas[name]) for name, frame in frames.items()})
        rows = session.run(job.query)
    difference = differ(_frames.to_arrow(result, schema), job.finish(rows), job.is_ordered, checks_types)
    if difference:
        message = f"the cluster and one process differ: {difference}"
        raise Mismatch(f"value error: {message}", "value", message)


def _whole(frame: Any, schema: Any) -> Any:
    return _frames.to_arrow(frame.compute(), schema)


def differ(got: Any, expected: Any, is_ordered: bool, checks_types: bool = True) -> str | None:
    """The first difference between two Arrow tables."""
    if got.column_names != expected.column_names:
        return f"the columns are {got.column_names}, not {expected.column_names}"
    if len(got) != len(expected):
        return f"there are {len(got)} rows, not {len(expected)}"
    for field, column in zip(got.schema, expected.columns, strict=True):
        # Weir may have guessed the type of a column without values.
        if checks_types and field.type != column.type and column.null_count < len(column):
            return f"the column `{field.name}` is {field.type}, not {column.type}"
    got = _plain(got)
    expected = _plain(pyarrow.table(list(map(_frames.cast, expected.columns, got.schema)), schema=got.schema))
    if not is_ordered:
        got, expected = _sorted(got), _sorted(expected)
    for name, ours, theirs in zip(got.column_names, got.columns, expected.columns, strict=True):
        row = None if ours.equals(theirs) else _first_difference(ours, theirs)
        if row is not None:
            where = f"row {row}" if is_ordered else f"row {row} of the sorted rows"
            return f"`{name}` is {ours[row]}, not {theirs[row]}, in {where}"
    return None


def _plain(table: Any) -> Any:
    """The table without dictionaries and extension types, which Arrow cannot sort."""
    kinds = [getattr(kind, "storage_type", kind) for kind in table.schema.types]
    kinds = [kind.value_type if pyarrow.types.is_dictionary(kind) else kind for kind in kinds]
    return table.cast(pyarrow.schema(zip(table.column_names, kinds, strict=True)))


def _sorted(table: Any) -> Any:
    """Fractions decide last, and without their last digits."""
    exact, fractions = [], []
    for column in table.columns:
        if pyarrow.types.is_floating(column.type):
            fractions.append(column.cast(pyarrow.float32(), safe=False))
        elif pyarrow.types.is_nested(column.type):
            exact.append(pyarrow.array(map(repr, column.to_pylist()), pyarrow.string()))
        else:
            exact.append(column)
    keys = exact + fractions + [column for column in table.columns if pyarrow.types.is_floating(column.type)]
    keyed = pyarrow.table({str(index): key for index, key in enumerate(keys)})
    return table.take(pyarrow.compute.sort_indices(keyed, [(name, "ascending") for name in keyed.column_names]))


def _first_difference(ours: Any, theirs: Any) -> int | None:
    if not pyarrow.types.is_floating(ours.type):
        return next((row for row, (one, other) in enumerate(zip(ours, theirs, strict=True)) if one != other), None)
    one, other = ours.to_numpy(), theirs.to_numpy()
    # A sum that nearly cancels keeps the error of its terms.
    floor = numpy.abs(other[numpy.isfinite(other)]).max(initial=0) * _TOLERANCE**1.5
    rows = numpy.flatnonzero(~numpy.isclose(one, other, _TOLERANCE, floor, equal_nan=True))
    return int(rows[0]) if len(rows) else None
