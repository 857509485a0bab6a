"""The three forms of a partition: an Arrow table, a pandas frame for the user, and a parcel for Dask to move.

A parcel is a pandas frame with one row for each piece: its `target` and `source` partitions, and its rows as bytes of
Arrow's stream format. So no value passes through pandas between two steps. A shuffle adds the `side` of a join.
"""

from __future__ import annotations

import itertools
from collections.abc import Sequence
from typing import Any

import numpy
import pandas
import pyarrow
from dask.dataframe.utils import clear_known_categories

from .._errors import refusal

_NULLABLE = {
    pyarrow.bool_(): pandas.BooleanDtype(),
    pyarrow.int8(): pandas.Int8Dtype(),
    pyarrow.int16(): pandas.Int16Dtype(),
    pyarrow.int32(): pandas.Int32Dtype(),
    pyarrow.int64(): pandas.Int64Dtype(),
    pyarrow.large_string(): pandas.StringDtype("pyarrow"),
}
_SYMBOL = pyarrow.dictionary(pyarrow.int32(), pyarrow.large_string())


def to_bytes(table: Any) -> Any:
    sink = pyarrow.BufferOutputStream()
    with pyarrow.ipc.new_stream(sink, table.schema) as writer:
        writer.write_table(table)
    return sink.getvalue()


def from_bytes(data: Any) -> Any:
    return pyarrow.ipc.open_stream(data).read_all()


def pack(table: Any, offsets: Sequence[int], source: int) -> Any:
    """A parcel with a piece for each target that gets rows."""
    ranges = [(target, *ends) for target, ends in enumerate(itertools.pairwise(offsets)) if ends[0] < ends[1]]
    pieces = [_binary(to_bytes(_compacted(table.slice(start, end - start)))) for _, start, end in ranges]
    return pandas.DataFrame(
        {
            "target": numpy.array([target for target, _, _ in ranges], "int64"),
            "source": numpy.full(len(ranges), source, "int64"),
            "rows": pandas.arrays.ArrowExtensionArray(pyarrow.chunked_array(pieces, pyarrow.large_binary())),
        }
    )


def _compacted(piece: Any) -> Any:
    """A slice without the symbols of other rows, where these would be most of its bytes."""
    for index, column in enumerate(piece.columns):
        if column.type == _SYMBOL and len(column.chunk(0).dictionary) > len(piece):
            piece = piece.set_column(index, piece.field(index), column.cast(_SYMBOL.value_type).dictionary_encode())
    return piece


def _binary(data: Any) -> Any:
    """An array of one value, without a copy."""
    ends = pyarrow.py_buffer(numpy.array([0, data.size], "int64"))
    return pyarrow.Array.from_buffers(pyarrow.large_binary(), 1, [None, ends, data])


def unpack(parcel: Any, side: int | None = None) -> list[Any]:
    """The rows of a parcel in the order of their sources, which a shuffle may have changed; a table for each schema."""
    rows = parcel["rows"].array.__arrow_array__()
    order = numpy.argsort(parcel["source"].to_numpy())
    if side is not None:
        order = order[parcel["side"].to_numpy()[order] == side]
    tables = [from_bytes(rows[int(row)].as_buffer()) for row in order]
    return [pyarrow.concat_tables(run) for _, run in itertools.groupby(tables, lambda table: table.schema)]


def schema_of(meta: Any) -> Any:
    """The Arrow types of an empty frame. Objects count as strings."""
    fields = []
    for name, dtype in meta.dtypes.items():
        if isinstance(dtype, pandas.CategoricalDtype):
            kind = _SYMBOL if dtype.categories.dtype.kind in "OU" else pyarrow.array(dtype.categories).type
        else:
            kind = pyarrow.array(pandas.Series([], dtype=dtype)).type
        fields.append((str(name), pyarrow.large_string() if kind in (pyarrow.null(), pyarrow.string()) else kind))
    return pyarrow.schema(fields)


def to_arrow(frame: Any, schema: Any) -> Any:
    """The columns of a partition in the types of its Dask frame."""
    columns = []
    for field, (_, values) in zip(schema, frame.items(), strict=True):
        try:
            column = pyarrow.array(values, from_pandas=True)
            if values.dtype == object and field.type == pyarrow.large_string():
                column = pyarrow.array(values, field.type, from_pandas=True)
        except pyarrow.ArrowException as error:
            hint = "give it a type with `astype`, such as a `pandas.ArrowDtype`"
            raise refusal("type", f"the column `{field.name}` has objects that are no strings; {hint}") from error
        columns.append(cast(column, field))
    return pyarrow.table(columns, schema=schema)


def cast(column: Any, field: Any) -> Any:
    if column.type == field.type:
        return column
    if column.null_count == len(column):
        return pyarrow.nulls(len(column), field.type)
    try:
        return column.cast(field.type)
    except pyarrow.ArrowException as error:
        problem = f"a partition has {column.type} in the column `{field.name}`, not {field.type}"
        raise refusal("type", f"{problem}; convert the column, or state its type in `meta`") from error


def to_pandas(table: Any, schema: Any) -> Any:
    """A frame whose types depend only on `schema`, not on nulls, so that all partitions have the same."""
    if table.column_names != schema.names:
        raise refusal("shape", f"a partition has the columns {table.column_names}, not {schema.names}")
    columns = [cast(column, field) for column, field in zip(table.columns, schema, strict=True)]
    frame = pyarrow.table(columns, schema=schema).to_pandas(types_mapper=_dtype)
    for field in schema:
        # Categories without a value would be objects, which pandas does not join with strings.
        if field.type == _SYMBOL and frame[field.name].cat.categories.empty:
            frame[field.name] = frame[field.name].cat.set_categories(pandas.Index([""])[:0])
    return frame


def _dtype(kind: Any) -> Any:
    if pyarrow.types.is_floating(kind) or pyarrow.types.is_timestamp(kind) or pyarrow.types.is_dictionary(kind):
        return None
    return _NULLABLE.get(kind) or pandas.ArrowDtype(kind)


def empty_table(schema: Any) -> Any:
    return pyarrow.table([pyarrow.nulls(0, field.type) for field in schema], schema=schema)


def empty_frame(schema: Any) -> Any:
    return to_pandas(empty_table(schema), schema)


def meta_of(schema: Any) -> Any:
    return clear_known_categories(empty_frame(schema))
