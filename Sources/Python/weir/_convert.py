"""Converts Python's values into values of the language."""

from __future__ import annotations

import array
import datetime
import itertools
import sys
import warnings
from collections.abc import Callable, Collection, Mapping
from typing import Any

from . import _arrow, _native
from ._errors import Error, refusal
from ._native import Handle, encode, lib, pointers
from ._values import Value

_LONG_MAX = 2**63 - 1
_MICROSECOND = datetime.timedelta(microseconds=1)


class Converter:
    """Copies Python's values. `function` converts a callable, which belongs to a session."""

    def __init__(self, function: Callable[[Callable[..., object]], Handle]) -> None:
        self._function = function

    def __call__(self, value: object) -> Handle:
        try:
            return self._convert(value)
        except _native.TOO_DEEP:
            raise refusal("depth", "the value contains itself, or is nested too deeply") from None

    def _convert(self, value: Any) -> Handle:
        if isinstance(value, Value):
            return value._handle
        if (scalar := _scalar(value)) is not None:
            return scalar
        if _is_instance(value, "numpy", "ndarray") or _is_instance(value, "numpy", "generic"):
            return self._numpy(value)
        if hasattr(type(value), "__arrow_c_stream__") or hasattr(type(value), "__arrow_c_array__"):
            return _from_arrow(value)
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
        if value.dtype.kind in "OUST":
            vector = self._vector(value.ravel("F").tolist())
        else:
            vector = _from_numbers(numpy.asanyarray(value).ravel("F"), numpy)
        if value.ndim == 2:
            return Handle.of(lib.weir_new_matrix, vector, *value.shape)
        return vector if value.ndim == 1 else vector.element(0)


def _is_instance(value: object, module: str, name: str) -> bool:
    """Tests for a class without importing its module: if that is not loaded, there is no instance."""
    return module in sys.modules and isinstance(value, getattr(sys.modules[module], name, ()))


def _integer(kind: str, number: int, original: object) -> Handle:
    if abs(number) > _LONG_MAX:
        shown = original if number.bit_length() < 1000 else "the integer"
        raise refusal("range", f"{shown} is out of the range of {kind}")
    return Handle.of(lib.weir_new_integer, kind.encode(), number)


def _text(kind: str, data: bytes) -> Handle:
    return Handle.of(lib.weir_new_text, kind.encode(), data, len(data))


def _scalar(value: Any) -> Handle | None:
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
    if isinstance(value, (bytes, bytearray)):
        return _text("BLOB", bytes(value))
    if _is_instance(value, "decimal", "Decimal"):
        return _decimal(value)
    if _is_instance(value, "uuid", "UUID"):
        return _text("UUID", str(value).encode())
    return _time(value)


def _time(value: Any) -> Handle | None:
    """A time with a zone becomes the wall clock there. pandas' subclasses add nanoseconds."""
    if isinstance(value, datetime.datetime):
        wall_clock = datetime.datetime.combine(value.date(), value.time())
        nanoseconds = (wall_clock - _arrow.EPOCH) // _MICROSECOND * 1000 + getattr(value, "nanosecond", 0)
        return _integer("NANOTIMESTAMP", nanoseconds, value)
    if isinstance(value, datetime.date):
        return _integer("DATE", (value - _arrow.EPOCH.date()).days, value)
    if isinstance(value, datetime.time):
        moment = datetime.datetime.combine(_arrow.EPOCH, value, tzinfo=None)
        return _integer("NANOTIME", (moment - _arrow.EPOCH) // _MICROSECOND * 1000, value)
    if isinstance(value, datetime.timedelta):
        return _integer("LONG", value // _MICROSECOND * 1000 + getattr(value, "nanoseconds", 0), value)
    return None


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


def _from_list(items: list[Any], kinds: set[type]) -> Handle:
    """A vector of strings, or of `int` and `float`; one without any is DOUBLE."""
    if kinds == {str}:
        texts = [encode(item or "") for item in items]
        ends = array.array("q", itertools.accumulate(map(len, texts), initial=0))
        data = array.array("B", b"".join(texts))
        return _arrow.import_buffers("U", len(items), None, ends.buffer_info()[0], data.buffer_info()[0])
    is_long, validity = kinds == {int}, None
    if None in items:
        bits = int("".join("0" if item is None else "1" for item in reversed(items)), 2)
        validity = array.array("B", bits.to_bytes((len(items) + 7) // 8, "little"))
        items = [0 if item is None else item for item in items]
    try:
        numbers = array.array("q" if is_long else "d", items)
    except OverflowError:
        raise refusal("range", f"an integer is out of the range of {'LONG' if is_long else 'DOUBLE'}") from None
    bitmap = validity.buffer_info()[0] if validity else None
    return _arrow.import_buffers("l" if is_long else "g", len(items), bitmap, numbers.buffer_info()[0])


# Arrow's format for each of numpy's numeric dtypes, and for each of its units of time that Arrow has.
_NUMPY_FORMATS = {
    **dict(zip("b1 i1 i2 i4 i8 u1 u2 u4 u8 f2 f4 f8".split(), "bcsilCSILefg", strict=True)),
    **{f"M8[{unit}]": f"ts{unit[0]}:" for unit in ("s", "ms", "us", "ns")},
    **{f"m8[{unit}]": f"tD{unit[0]}" for unit in ("s", "ms", "us", "ns")},
}


def _from_numbers(values: Any, numpy: Any) -> Handle:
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
        format, len(values), None if validity is None else validity.ctypes.data, data.ctypes.data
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


def _from_arrow(value: Any) -> Handle:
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
    return _arrow.import_stream(*capsules) if len(capsules) == 1 else _arrow.import_array(*capsules)


def _producer_failure(value: Any, error: Exception) -> str:
    """Describes a failed export. pyarrow does not always name the column of pandas that it cannot convert."""
    if _is_instance(value, "pandas", "DataFrame"):
        for name, column in value.items():
            try:
                column.reset_index(drop=True).to_frame().__arrow_c_stream__()
            except Exception as failure:
                return f"column `{name}`: {failure}"
    return f"the {type(value).__name__} cannot be converted: {error}"
