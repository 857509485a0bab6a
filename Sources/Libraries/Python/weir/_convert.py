"""Converts Python's values into values of the language."""

from __future__ import annotations

import array
import datetime
import itertools
import os
import sys
import warnings
from collections.abc import Callable, Collection, Mapping
from ctypes import c_void_p
from importlib.util import find_spec
from typing import Any

from . import _arrow, _native, _producers
from ._errors import Error, refusal
from ._native import Handle, encode, lib, pointers
from ._values import Value

_LONG_MAX = 2**63 - 1
_INT_MAX = 2**31 - 1
_MICROSECOND = datetime.timedelta(microseconds=1)
# The nanoseconds of each unit of a DURATION, from the longest.
_DURATION_UNITS = {
    "d": 86_400 * 10**9,
    "H": 3600 * 10**9,
    "m": 60 * 10**9,
    "s": 10**9,
    "ms": 10**6,
    "us": 1000,
    "ns": 1,
}


class Converter:
    """Copies Python's values for a session, whose zone they follow. `function` converts a callable."""

    def __init__(self, function: Callable[[Callable[..., object]], Handle], session: c_void_p) -> None:
        self._function, self._session = function, session

    def __call__(self, value: object) -> Handle:
        try:
            return self._convert(value)
        except _native.TOO_DEEP:
            raise refusal("depth", "the value contains itself, or is nested too deeply") from None

    def _convert(self, value: Any) -> Handle:
        if isinstance(value, Value):
            return value._handle
        if (scalar := _scalar(value, self._session)) is not None:
            return scalar
        if _is_extension_array(value):
            value = sys.modules["pandas"].Series(value)
        if _is_instance(value, "numpy", "ndarray") or _is_instance(value, "numpy", "generic"):
            return self._numpy(value)
        if hasattr(type(value), "__arrow_c_stream__") or hasattr(type(value), "__arrow_c_array__"):
            return _from_arrow(value, self._session)
        if isinstance(value, Mapping):
            return self._dictionary(value)
        if isinstance(value, tuple):
            return self._collection(_native.TUPLE, value)
        if isinstance(value, (set, frozenset)):
            return self._collection(_native.SET, _with_one_scale(list(value)))
        if isinstance(value, (list, range)):
            return self._list(list(value))
        if hasattr(type(value), "__array__"):
            return self._numpy(value.__array__())
        if callable(value):
            return self._function(value)
        raise refusal("type", f"Weir has no type for Python's {type(value).__name__}")

    def _collection(self, form: int, items: Collection[object]) -> Handle:
        handles = [self._convert(item) for item in items]
        return Handle.of(lib.weir_new_collection, form, pointers(handles), len(handles))

    def _vector(self, items: list[Any]) -> Handle:
        """A vector; a tuple when the items have no common type."""
        kinds = set(map(type, items)) - {type(None)}
        if kinds <= {int, float} or kinds == {str}:
            return _from_list(items, kinds)
        if all(issubclass(kind, datetime.timedelta) for kind in kinds):
            nanoseconds = [None if item is None else _nanoseconds(item) for item in items]
            return _from_list(nanoseconds, {int}, "tDn", self._session)
        return self._collection(_native.VECTOR, _with_one_scale(items))

    def _list(self, items: list[Any]) -> Handle:
        """A matrix for rows of numbers that have one length, else a vector."""
        if items and all(isinstance(row, list) and row and len(row) == len(items[0]) for row in items):
            cells = [cell for column in zip(*items, strict=True) for cell in column]
            if set(map(type, cells)) <= {bool, int, float, type(None)}:
                return Handle.of(lib.weir_new_matrix, self._vector(cells), len(items), len(items[0]))
        return self._vector(items)

    def _dictionary(self, members: Mapping[Any, Any]) -> Handle:
        keys, values = list(members), list(members.values())
        # Values of several types stay as they are, where a vector would widen them.
        is_uniform = len(set(map(type, values))) == 1 and values[0] is not None
        converted = self._collection(_native.VECTOR if is_uniform else _native.TUPLE, values)
        return Handle.of(lib.weir_new_dictionary, self._collection(_native.VECTOR, _with_one_scale(keys)), converted)

    def _numpy(self, value: Any) -> Handle:
        numpy = sys.modules["numpy"]
        if value.ndim > 2:
            raise refusal("type", f"an array has at most 2 dimensions, got {value.ndim}")
        if value.dtype.kind == "m" and value.ndim == 0 and not numpy.isnat(value):
            length = _from_numbers(numpy.asanyarray(value).ravel(), numpy, None).element(0)
            return _duration(lib.weir_value_integer(length), self._session)
        if value.dtype.kind in "OUST":
            vector = self._vector(value.ravel("F").tolist())
        else:
            vector = _from_numbers(numpy.asanyarray(value).ravel("F"), numpy, self._session)
        if value.ndim == 2:
            return Handle.of(lib.weir_new_matrix, vector, *value.shape)
        return vector if value.ndim == 1 else vector.element(0)


def _is_instance(value: object, module: str, name: str) -> bool:
    """Tests for a class without importing its module: if that is not loaded, there is no instance."""
    return module in sys.modules and isinstance(value, getattr(sys.modules[module], name, ()))


def _is_extension_array(value: Any) -> bool:
    """Tells an array or index of pandas whose type numpy lacks, such as `Int64` or times with a zone."""
    pandas = sys.modules.get("pandas")
    if pandas is None or not isinstance(value, (pandas.Index, pandas.api.extensions.ExtensionArray)):
        return False
    return isinstance(value.dtype, pandas.api.extensions.ExtensionDtype) and find_spec("pyarrow") is not None


def _integer(kind: str, number: int, original: object) -> Handle:
    if abs(number) > _LONG_MAX:
        shown = original if number.bit_length() < 1000 else "the integer"
        raise refusal("range", f"{shown} is out of the range of {kind}")
    return Handle.of(lib.weir_new_integer, kind.encode(), number)


def _text(kind: str, data: bytes) -> Handle:
    return Handle.of(lib.weir_new_text, kind.encode(), data, len(data))


def _scalar(value: Any, session: c_void_p) -> Handle | None:
    if value is None or type(value).__name__ in ("NAType", "NaTType"):
        return Handle.of(lib.weir_new_null)
    if isinstance(value, int):
        return _integer("BOOL" if isinstance(value, bool) else "LONG", value, value)
    if isinstance(value, float):
        if value == -sys.float_info.max:
            raise refusal("range", f"{value} is the null of DOUBLE")
        return Handle.of(lib.weir_new_double, value)
    if isinstance(value, str):
        return _text("STRING", encode(value))
    if isinstance(value, os.PathLike):
        return _text("STRING", os.fsencode(value))
    if isinstance(value, (bytes, bytearray)):
        return _text("BLOB", bytes(value))
    if _is_instance(value, "decimal", "Decimal"):
        return _decimal(value)
    if _is_instance(value, "uuid", "UUID"):
        return _text("UUID", str(value).encode())
    return _time(value, session)


def _time(value: Any, session: c_void_p) -> Handle | None:
    if isinstance(value, datetime.datetime):
        return _timestamp(value, session)
    if isinstance(value, datetime.date):
        return _integer("DATE", (value - _arrow.EPOCH.date()).days, value)
    if isinstance(value, datetime.time):
        moment = datetime.datetime.combine(_arrow.EPOCH, value, tzinfo=None)
        return _integer("NANOTIME", (moment - _arrow.EPOCH) // _MICROSECOND * 1000, value)
    if isinstance(value, datetime.timedelta):
        return _duration(_nanoseconds(value), session)
    return None


def _timestamp(value: datetime.datetime, session: c_void_p) -> Handle:
    """A NANOTIMESTAMP, or a TIMESTAMP outside of its years. pandas' subclass adds nanoseconds."""
    offset = value.utcoffset()
    since_epoch = (
        datetime.datetime.combine(value.date(), value.time()) - _arrow.EPOCH - (offset or datetime.timedelta())
    )
    nanoseconds = _nanoseconds(since_epoch) + getattr(value, "nanosecond", 0)
    is_near = abs(nanoseconds) <= _LONG_MAX
    number = nanoseconds if is_near else nanoseconds // 10**6
    if offset is None:
        return _integer("NANOTIMESTAMP" if is_near else "TIMESTAMP", number, value)
    zone = _zone_name(value.tzinfo) or datetime.timezone(offset).tzname(None).removeprefix("UTC") or "UTC"
    return _from_list([number], {int}, f"ts{'n' if is_near else 'm'}:{zone}", session).element(0)


def _zone_name(zone: datetime.tzinfo | None) -> str | None:
    """The name of a zone of zoneinfo, pytz or dateutil. A session that adopts the zone needs its rules."""
    name = getattr(zone, "key", None) or getattr(zone, "zone", None)
    return name or str(getattr(zone, "_filename", "")).partition("/zoneinfo/")[2] or None


def _nanoseconds(span: datetime.timedelta) -> int:
    return span // _MICROSECOND * 1000 + getattr(span, "nanoseconds", 0)


def _duration(nanoseconds: int, session: c_void_p) -> Handle:
    """A DURATION in the longest unit that divides it. With too many units it is LONG nanoseconds, as a column is."""
    unit, size = next((unit, size) for unit, size in _DURATION_UNITS.items() if nanoseconds % size == 0)
    if abs(nanoseconds // size) > _INT_MAX:
        return _from_list([nanoseconds], {int}, "tDn", session).element(0)
    return _text("DURATION", f"{nanoseconds // size}{unit}".encode())


def _decimal(value: Any) -> Handle:
    if value.is_nan():
        return Handle.of(lib.weir_new_null)
    scale = max(0, -value.as_tuple().exponent) if value.is_finite() else 0
    digits = max(value.adjusted() + 1, 0) + scale
    if not value.is_finite() or digits > 38:
        raise refusal("range", f"a decimal has at most 38 digits, got {value}")
    return _text(f"DECIMAL{64 if digits <= 18 else 128}({scale})", format(value, "f").encode())


def _with_one_scale(items: list[Any]) -> list[Any]:
    """Gives decimals a common scale, so that they can form a vector."""
    numbers = [item for item in items if item is not None]
    if not numbers or not all(_is_instance(item, "decimal", "Decimal") and item.is_finite() for item in numbers):
        return items
    scale = max(0, *(-number.as_tuple().exponent for number in numbers))
    digits = max(0, *(number.adjusted() + 1 for number in numbers)) + scale
    if digits > 38:
        raise refusal("range", f"a decimal has at most 38 digits, and these need {digits}")
    kind = f"DECIMAL{64 if digits <= 18 else 128}({scale})"
    return [None if item is None else Value(_text(kind, format(item, "f").encode())) for item in items]


def _from_list(items: list[Any], kinds: set[type], format: str = "l", session: c_void_p | None = None) -> Handle:
    """A vector of strings, or of `int` and `float`; one without any is DOUBLE. `format` is Arrow's for `int`."""
    validity = None
    if None in items:
        bits = int("".join("0" if item is None else "1" for item in reversed(items)), 2)
        validity = array.array("B", bits.to_bytes((len(items) + 7) // 8, "little"))
    bitmap = validity.buffer_info()[0] if validity else None
    if kinds == {str}:
        texts = [encode(item or "") for item in items]
        ends = array.array("q", itertools.accumulate(map(len, texts), initial=0))
        data = array.array("B", b"".join(texts))
        return _arrow.import_buffers("U", len(items), bitmap, ends.buffer_info()[0], data.buffer_info()[0])
    is_long = kinds == {int}
    if validity:
        items = [0 if item is None else item for item in items]
    try:
        numbers = array.array("q" if is_long else "d", items)
    except OverflowError:
        raise refusal("range", f"an integer is out of the range of {'LONG' if is_long else 'DOUBLE'}") from None
    return _arrow.import_buffers(
        format if is_long else "g", len(items), bitmap, numbers.buffer_info()[0], session=session
    )


# Arrow's format for each of numpy's numeric dtypes, and for each of its units of time that Arrow has.
_NUMPY_FORMATS = {
    **dict(zip("b1 i1 i2 i4 i8 u1 u2 u4 u8 f2 f4 f8".split(), "bcsilCSILefg", strict=True)),
    **{f"M8[{unit}]": f"ts{unit[0]}:" for unit in ("s", "ms", "us", "ns")},
    **{f"m8[{unit}]": f"tD{unit[0]}" for unit in ("s", "ms", "us", "ns")},
}


def _from_numbers(values: Any, numpy: Any, session: c_void_p | None) -> Handle:
    """A vector from a flat array of numbers or times. NaN, NaT and masked elements become null."""
    nulls = getattr(values, "mask", numpy.False_)
    values = numpy.ascontiguousarray(values, values.dtype.newbyteorder("="))
    format = _NUMPY_FORMATS.get(values.dtype.str[1:])
    if values.dtype.kind in "Mm":
        nulls = nulls | numpy.isnat(values)
        if format is None:
            is_date = values.dtype.kind == "M" and numpy.datetime_data(values.dtype)[0] in "YMWD"
            values = values.astype("M8[ms]" if is_date else f"{values.dtype.kind}8[s]")
            format = "tdm" if is_date else _NUMPY_FORMATS[values.dtype.str[1:]]
    if format is None:
        raise refusal("type", f"Weir has no type for numpy's {values.dtype}")
    data = numpy.packbits(values, bitorder="little") if format == "b" else values
    validity = numpy.packbits(~nulls, bitorder="little") if nulls.any() else None
    return _arrow.import_buffers(
        format, len(values), None if validity is None else validity.ctypes.data, data.ctypes.data, session=session
    )


def _unnamed_index_types(value: Any) -> list[str]:
    """The types of the levels of a pandas index that have no name, unless they are integers, which number the rows."""
    if _is_instance(value, "pandas", "DataFrame") and len(value):
        types = value.index.dtypes if value.index.nlevels > 1 else [value.index.dtype]
        levels = zip(value.index.names, types, strict=True)
        return [str(dtype) for name, dtype in levels if name is None and dtype.kind not in "iu"]
    if _is_instance(value, "pyarrow", "Table") or _is_instance(value, "pyarrow", "RecordBatch"):
        is_integer = sys.modules["pyarrow"].types.is_integer
        fields = [field for field in value.schema if field.name.startswith("__index_level_")]
        return [str(field.type) for field in fields if not is_integer(field.type)]
    return []


def _pandas_column(column: Any, name: object) -> Any:
    """The column to export in the place of this one; None to keep it. Intervals, as of `pd.cut`, become strings."""
    pandas, dtype = sys.modules["pandas"], column.dtype
    if isinstance(dtype, pandas.IntervalDtype):
        return column.astype("string")
    if not isinstance(dtype, pandas.CategoricalDtype):
        return None
    has_intervals = isinstance(dtype.categories.dtype, pandas.IntervalDtype)
    categories = dtype.categories.astype(str) if has_intervals else dtype.categories
    if dtype.ordered and not categories.is_monotonic_increasing:
        warnings.warn(f"weir sorts `{name}` by its values, not in the order of its categories", stacklevel=1)
    return column.cat.rename_categories(categories) if has_intervals else None


def _exportable(value: Any) -> Any:
    """A frame or series whose export to Arrow keeps its meaning."""
    if _is_instance(value, "pandas", "Series"):
        column = _pandas_column(value, value.name)
        return value if column is None else column
    if _is_instance(value, "pandas", "DataFrame"):
        for index, dtype in enumerate(value.dtypes):
            is_special = dtype.name == "category" or dtype.name.startswith("interval")
            if is_special and (column := _pandas_column(value.iloc[:, index], value.columns[index])) is not None:
                value = value.copy(deep=False)
                value.isetitem(index, column)
    elif _is_instance(value, "polars", "DataFrame") or _is_instance(value, "polars", "Series"):
        polars = sys.modules["polars"]
        for name, dtype in value.schema.items() if hasattr(value, "schema") else [(value.name, value.dtype)]:
            if dtype == polars.Object:
                raise refusal("type", f"column `{name}`: Weir has no type for Python's objects; convert or drop it")
    return value


def _from_arrow(value: Any, session: c_void_p) -> Handle:
    with _producers.watching(value) as producer:
        capsules = exported(producer)
        if len(capsules) == 1:
            return _arrow.import_stream(capsules[0], session)
        return _arrow.import_array(capsules[0], capsules[1], session)


def exported(value: Any) -> list[object]:
    """The capsule of a stream, or those of a schema and an array."""
    value = _exportable(value)
    for kind in _unnamed_index_types(value):
        advice = "to keep it, name it with `rename_axis`, or call `reset_index`"
        warnings.warn(f"weir leaves out the pandas index of {kind}, which has no name; {advice}", stacklevel=1)
    try:
        capsules = [value.__arrow_c_stream__()] if hasattr(value, "__arrow_c_stream__") else value.__arrow_c_array__()
    except Error:
        raise
    except ImportError as error:
        raise ImportError(f"{error} pip install 'weirdb[pandas]'") from error
    except Exception as error:
        raise refusal("type", _producer_failure(value, error)) from error
    return list(capsules)


def _producer_failure(value: Any, error: Exception) -> str:
    """Describes a failed export. pyarrow does not always name the column of pandas that it cannot convert."""
    if _is_instance(value, "pandas", "DataFrame"):
        for name, column in value.items():
            try:
                column.reset_index(drop=True).to_frame().__arrow_c_stream__()
            except Exception as failure:
                return f"column `{name}`: {failure}"
    return f"the {type(value).__name__} cannot be converted: {error}"
