"""The results of scripts: snapshots that do not change, and that outlive their session."""

from __future__ import annotations

import ctypes
import functools
import importlib
import itertools
import operator
from collections.abc import Callable, Iterator
from typing import TYPE_CHECKING, Any, overload

from . import _arrow, _equivalents, _native
from ._errors import Error, refusal
from ._native import TOO_DEEP, Handle, check, lib

# Rows are converted in parts of at most this size, which bounds the memory of their Arrow form.
PART_ROWS = 65_536


def _optional_module(name: str, extra: str) -> Any:
    try:
        return importlib.import_module(name)
    except ModuleNotFoundError as error:
        raise ImportError(f"this needs {name}: pip install 'weirdb[{extra}]'", name=name) from error


class Value:
    """A value without a counterpart in Python, such as a function. It prints as at the prompt."""

    __module__ = "weir"

    def __init__(self, handle: Handle) -> None:
        self._handle = handle

    def __repr__(self) -> str:
        return self._handle.data().decode(errors="replace")

    def __copy__(self) -> Value:
        return self

    def __deepcopy__(self, memo: object) -> Value:
        return self

    def __reduce__(self) -> tuple[Callable[[bytes], Any], tuple[bytes]]:
        saved: list[bytes] = []
        write = _native.Output(
            lambda _, start, length: saved.append(bytes((ctypes.c_char * length).from_address(start)))
        )
        try:
            check(lib.weir_save(self._handle, write, None))
        except Error as error:
            raise TypeError(f"this weir.{type(self).__name__} cannot be pickled: {error.message}") from error
        return _unpickle, (saved[0],)


def _unpickle(data: bytes) -> Any:
    """Pickles refer to this function, so it has to keep its name and its module."""
    handle = Handle.of(lib.weir_load, data, len(data))
    return Vector(handle) if lib.weir_value_form(handle) == _native.TUPLE else to_python(handle)


def _growing_parts(value: Handle) -> Iterator[Handle]:
    """Slices of growing size, so that a loop which ends early has converted few rows."""
    start, size, count = 0, 1, value.count
    while start < count:
        yield value.slice(start, size)
        start, size = start + size, min(size * 16, PART_ROWS)


class Chart(Value):
    """The result of `plot`. Jupyter shows it as SVG."""

    __module__ = "weir"

    def _repr_svg_(self) -> str:
        return Handle.of(lib.weir_value_svg, self._handle).text()


def _numpy_operator(function: Callable[[Any, Any], Any], is_reflected: bool = False) -> Callable[[Any, Any], Any]:
    def method(self: _Elements, other: Any) -> Any:
        own = self.__array__()
        other = other.__array__() if isinstance(other, _Elements) else other
        return function(other, own) if is_reflected else function(own, other)

    return method


class _Elements(Value):
    """A vector or matrix. Operators give numpy arrays, so `lambda x, y: x * y` works in a query."""

    @property
    def type(self) -> str:
        """The type of the elements in the language, such as `INT` or `DOUBLE[]`."""
        return self._handle.type

    def __len__(self) -> int:
        return self._handle.count

    def __bool__(self) -> bool:
        elements = self.to_list() if len(self) <= 1 else None
        if isinstance(self, Matrix) and elements:
            elements = elements[0]
        if elements is None or len(elements) > 1:
            name = type(self).__name__
            raise ValueError(f"a weir.{name} of several values is neither true nor false; use `all` or `any`")
        return any(elements)

    def __iter__(self) -> Iterator[Any]:
        return iter(self.to_list())

    def to_list(self) -> list[Any]:
        raise NotImplementedError

    def _to_numpy(self) -> Any:
        raise NotImplementedError

    def __array__(self, dtype: Any = None, copy: bool | None = None) -> Any:
        array = self._to_numpy()
        return array.astype(array.dtype if dtype is None else dtype, copy=bool(copy))

    def __neg__(self) -> Any:
        return -self.__array__()

    __add__, __radd__ = _numpy_operator(operator.add), _numpy_operator(operator.add, True)
    __sub__, __rsub__ = _numpy_operator(operator.sub), _numpy_operator(operator.sub, True)
    __mul__, __rmul__ = _numpy_operator(operator.mul), _numpy_operator(operator.mul, True)
    __truediv__, __rtruediv__ = _numpy_operator(operator.truediv), _numpy_operator(operator.truediv, True)
    __floordiv__, __mod__ = _numpy_operator(operator.floordiv), _numpy_operator(operator.mod)
    __pow__, __rpow__ = _numpy_operator(operator.pow), _numpy_operator(operator.pow, True)
    __eq__, __ne__ = _numpy_operator(operator.eq), _numpy_operator(operator.ne)
    __lt__, __le__ = _numpy_operator(operator.lt), _numpy_operator(operator.le)
    __gt__, __ge__ = _numpy_operator(operator.gt), _numpy_operator(operator.ge)


class Vector(_Elements):
    """A vector, or a column of a table."""

    __module__ = "weir"
    # The uses of an argument, for the warnings about registered functions.
    _is_indexed = False
    _text: str | None = None
    _has_become_floats = False

    def __repr__(self) -> str:
        self._text = super().__repr__()
        return self._text

    def to_list(self) -> list[Any]:
        """The elements as Python's own values, with None for null."""
        return _elements(self._handle)

    def __iter__(self) -> Iterator[Any]:
        return itertools.chain.from_iterable(map(_elements, _growing_parts(self._handle)))

    def __getitem__(self, index: int | slice) -> Any:
        self._is_indexed = True
        if isinstance(index, slice):
            rows = range(len(self))[index]
            # One call of the library takes about as long as the conversion of so many elements.
            if not rows or abs(rows.step) > 500:
                return [_elements(self._handle.slice(row, 1))[0] for row in rows]
            return _elements(self._handle.slice(min(rows[0], rows[-1]), abs(rows[-1] - rows[0]) + 1))[:: rows.step]
        element = to_python(self._handle.element(range(len(self))[index]))
        return element.to_list() if isinstance(element, Vector) else element

    def _to_numpy(self) -> Any:
        array = _arrow.ExportedArray.of(self._handle).to_numpy()
        self._has_become_floats = array.dtype.kind == "f" and self.type in _INTEGERS
        return array

    def __arrow_c_array__(self, requested_schema: object = None) -> tuple[object, object]:
        return _arrow.export_array(self._handle)


class Matrix(_Elements):
    """A matrix. Its length is the number of rows."""

    __module__ = "weir"

    @property
    def shape(self) -> tuple[int, int]:
        return len(self), lib.weir_value_column_count(self._handle)

    @property
    def row_labels(self) -> Vector | None:
        return self._labels(0)

    @property
    def column_labels(self) -> Vector | None:
        return self._labels(1)

    def _labels(self, axis: int) -> Vector | None:
        handle = Handle.of(lib.weir_value_labels, self._handle, axis)
        return Vector(handle) if handle else None

    def df(self) -> Any:
        """A `pandas.DataFrame`, with the labels as its index and columns."""
        index, columns = (None if labels is None else labels._to_numpy() for labels in map(self._labels, (0, 1)))
        return _optional_module("pandas", "pandas").DataFrame(self._to_numpy(), index, columns, copy=True)

    def to_list(self) -> list[Any]:
        """A list for each row."""
        values, rows = _elements(Handle.of(lib.weir_value_values, self._handle)), len(self)
        return [values[row::rows] for row in range(rows)]

    def _to_numpy(self) -> Any:
        return Vector(Handle.of(lib.weir_value_values, self._handle))._to_numpy().reshape(self.shape, order="F")


class Table(Value):
    """The rows of a table at one moment."""

    __module__ = "weir"

    @property
    def columns(self) -> list[str]:
        """The names of the columns."""
        return [name or "" for name in _elements(Handle.of(lib.weir_value_keys, self._handle))]

    def __len__(self) -> int:
        return self._handle.count

    def __iter__(self) -> Iterator[tuple[Any, ...]]:
        # pandas takes the names of its columns from `_fields`. `namedtuple` would refuse names such as `Adj Close`.
        members = {"__slots__": (), "_fields": tuple(self.columns), "__reduce__": lambda row: (tuple, (tuple(row),))}
        parts = (Table(part).fetchall() for part in _growing_parts(self._handle))
        return map(type("Row", (tuple,), members), itertools.chain.from_iterable(parts))

    @overload
    def __getitem__(self, column: str) -> Vector: ...

    @overload
    def __getitem__(self, column: slice) -> Table: ...

    def __getitem__(self, column: str | slice) -> Vector | Table:
        """A column by its name: an exact match, else one that ignores case, as in scripts. A slice gives rows."""
        if isinstance(column, slice):
            rows = range(len(self))[column]
            if rows.step != 1:
                raise ValueError(f"a slice of a weir.Table must have the step 1, got {rows.step}")
            return Table(self._handle.slice(rows.start, len(rows)))
        exact, lowered = self._column_indices
        if isinstance(column, str) and column.lower() in lowered:
            return Vector(self._handle.column(exact.get(column, lowered[column.lower()])))
        raise KeyError(column)

    @functools.cached_property
    def _column_indices(self) -> tuple[dict[str, int], dict[str, int]]:
        """The index of the first column by its name, and by its name in lower case."""
        columns: list[tuple[int, str]] = list(enumerate(self.columns))[::-1]
        return {name: index for index, name in columns}, {name.lower(): index for index, name in columns}

    # Type checkers would take any attribute for a valid one.
    if not TYPE_CHECKING:

        def __getattr__(self, name: str) -> Any:
            is_column: bool = not name.startswith("_") and name in self.columns
            advice: str | None = f"write `t[{name!r}]` for the column" if is_column else _equivalents.TABLE.get(name)
            raise _equivalents.missing_attribute("'Table' object", name, advice)

    @property
    def types(self) -> list[str]:
        """The types of the columns in the language, such as `INT` or `DOUBLE[]`."""
        return [self._handle.column(index).type for index in range(lib.weir_value_column_count(self._handle))]

    def first(self) -> tuple[Any, ...] | None:
        """The first row, or None without rows."""
        return next(iter(self[:1].fetchall()), None)

    def fetchall(self) -> list[tuple[Any, ...]]:
        """A tuple for each row, with None for null."""
        rows = _listed(self._handle)
        return rows_of(self._handle, 0, len(self)) if rows is None else rows

    def _rows_by_columns(self) -> list[tuple[Any, ...]]:
        """Arrow has no type for mixed values. This also repeats a failed conversion, for the name in its message."""
        columns = []
        for index, name in enumerate(self.columns):
            try:
                columns.append(_elements(self._handle.column(index)))
            except Error as error:
                raise refusal(error.kind, f"column `{name}`: {error.message}") from None
        return list(zip(*columns, strict=True))

    def __arrow_c_stream__(self, requested_schema: object = None) -> object:
        return _arrow.export_stream(self._handle)

    def arrow(self) -> Any:
        """A `pyarrow.Table`, which shares the memory of numeric columns."""
        return _optional_module("pyarrow", "pandas").table(self)

    def pl(self) -> Any:
        """A `polars.DataFrame`, which shares the memory of numeric columns."""
        return _optional_module("polars", "polars").DataFrame(self)

    def df(self, date_as_object: bool = True) -> Any:
        """A `pandas.DataFrame`. Integers and BOOL with nulls get pandas' nullable types; NANOTIME is `timedelta64`.

        A column of mixed values, as in a wide table, has objects. So do DATE and MONTH, which are `datetime64`
        with `date_as_object=False`.
        """
        pandas, pyarrow = _optional_module("pandas", "pandas"), _optional_module("pyarrow", "pandas")
        try:
            table = self.arrow()
        except Error:
            columns = {name: Vector(self._handle.column(index)) for index, name in enumerate(self.columns)}
            if all(column.type != "ANY" for column in columns.values()):
                raise
            series = {name: _mixed_series(column, pandas, pyarrow, date_as_object) for name, column in columns.items()}
        else:
            series = {
                name: _series(table[index], pandas, pyarrow, date_as_object)
                for index, name in enumerate(table.column_names)
            }
        # The copy is writable, as users of pandas expect.
        return pandas.DataFrame(series, copy=True)

    def _repr_html_(self) -> str:
        from ._html import table_html

        return table_html(self.columns, self._handle)


def rows_of(table: Handle, start: int, end: int) -> list[tuple[Any, ...]]:
    """Some rows of a table, which may be spilled."""
    if end - start == table.count and (whole := _listed(table)) is not None:
        return whole
    rows: list[tuple[Any, ...]] = []
    for first in range(start, end, PART_ROWS):
        part = table.slice(first, min(PART_ROWS, end - first))
        rows += _listed(part) or Table(part)._rows_by_columns()
    return rows


def _listed(table: Handle) -> list[tuple[Any, ...]] | None:
    """The rows of a table that is one part; None for any other, and where a value has no Arrow or Python form."""
    try:
        return _native.table_rows(table, PART_ROWS)
    except ValueError:
        return None


def _series(column: Any, pandas: Any, pyarrow: Any, date_as_object: bool) -> Any:
    kind = column.type
    if kind == pyarrow.time64("ns"):
        column = column.cast(pyarrow.int64()).cast(pyarrow.duration("ns"))
    elif column.null_count and (pyarrow.types.is_integer(kind) or kind == pyarrow.bool_()):
        name = "boolean" if kind == pyarrow.bool_() else f"Int{kind.bit_width}"
        return column.to_pandas(types_mapper={kind: pandas.api.types.pandas_dtype(name)}.get)
    elif kind == pyarrow.large_list(pyarrow.time64("ns")):
        column = column.cast(pyarrow.large_list(pyarrow.int64())).cast(pyarrow.large_list(pyarrow.duration("ns")))
    elif isinstance(kind, pyarrow.BaseExtensionType) or _has_null_integers(column, pyarrow):
        return pandas.Series(column.to_pylist(), dtype=object)
    return column.to_pandas(date_as_object=date_as_object)


def _mixed_series(column: Vector, pandas: Any, pyarrow: Any, date_as_object: bool) -> Any:
    if column.type == "ANY":
        return pandas.Series(column.to_list(), dtype=object)
    return _series(pyarrow.chunked_array([pyarrow.array(column)]), pandas, pyarrow, date_as_object)


def _has_null_integers(lists: Any, pyarrow: Any) -> bool:
    """Whether pyarrow would give the integers of these lists as floats."""
    is_integers = pyarrow.types.is_large_list(lists.type) and pyarrow.types.is_integer(lists.type.value_type)
    return bool(is_integers and any(chunk.values.null_count for chunk in lists.chunks))


def _elements(vector: Handle) -> list[Any]:
    if vector.type == "ANY":
        return [to_python(vector.element(index)) for index in range(vector.count)]
    return _arrow.ExportedArray.of(vector).to_list()


_INTEGERS = {"CHAR", "SHORT", "INT", "LONG"}


def _scalar(handle: Handle) -> Any:
    if lib.weir_value_is_null(handle):
        return None
    kind = handle.type
    if kind in _INTEGERS:
        return lib.weir_value_integer(handle)
    if kind in ("DOUBLE", "FLOAT"):
        return lib.weir_value_double(handle)
    if kind == "BOOL":
        return lib.weir_value_integer(handle) != 0
    if kind in ("STRING", "SYMBOL"):
        return handle.text()
    return Value(handle) if kind in ("DURATION", "COMPLEX", "POINT") else _elements(handle)[0]


def _dictionary(handle: Handle) -> dict[Any, Any]:
    keys, values = (_elements(Handle.of(part, handle)) for part in (lib.weir_value_keys, lib.weir_value_values))
    return dict(zip(keys, values, strict=True))


_CONVERSIONS: dict[int, Callable[[Handle], Any]] = {
    _native.SCALAR: _scalar,
    _native.VECTOR: Vector,
    _native.TUPLE: lambda handle: tuple(_elements(handle)),
    _native.MATRIX: Matrix,
    _native.SET: lambda handle: set(_elements(Handle.of(lib.weir_value_values, handle))),
    _native.DICTIONARY: _dictionary,
    _native.TABLE: Table,
    _native.CHART: Chart,
}


def to_python(handle: Handle) -> Any:
    """Python's own value where there is one, else a `Value`."""
    try:
        return _CONVERSIONS.get(lib.weir_value_form(handle), Value)(handle) if handle else None
    except TOO_DEEP:
        raise refusal("depth", "the value contains itself, or is nested too deeply for Python") from None
