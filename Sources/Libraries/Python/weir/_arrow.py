"""Arrow's C data interface without pyarrow: capsules, and the arrays that the library exports and imports."""

from __future__ import annotations

import ctypes
import datetime
from ctypes import CFUNCTYPE, POINTER, Structure, byref, c_char_p, c_int64, c_void_p
from typing import Any

from ._errors import refusal
from ._native import Handle, capsule_pointer, check, lib, new_capsule, new_list

_Release = CFUNCTYPE(None, c_void_p)


class _Schema(Structure):
    _fields_ = [
        *[(name, c_char_p) for name in ("format", "name", "metadata")],
        *[(name, c_int64) for name in ("flags", "n_children")],
        ("children", POINTER(c_void_p)),
        ("dictionary", c_void_p),
        ("release", _Release),
        ("private_data", c_void_p),
    ]


class _Array(Structure):
    _fields_ = [
        *[(name, c_int64) for name in ("length", "null_count", "offset", "n_buffers", "n_children")],
        *[(name, POINTER(c_void_p)) for name in ("buffers", "children")],
        ("dictionary", c_void_p),
        ("release", _Release),
        ("private_data", c_void_p),
    ]


def export_stream(value: Handle) -> object:
    capsule = new_capsule(b"arrow_array_stream")
    check(lib.weir_export_stream(value, capsule_pointer(capsule, b"arrow_array_stream")))
    return capsule


def export_array(value: Handle) -> tuple[object, object]:
    schema, array = new_capsule(b"arrow_schema"), new_capsule(b"arrow_array")
    check(
        lib.weir_export_array(value, capsule_pointer(schema, b"arrow_schema"), capsule_pointer(array, b"arrow_array"))
    )
    return schema, array


def import_stream(capsule: object, session: c_void_p) -> Handle:
    """Copies a stream. `session` gets the notices, and timestamps with a zone follow its zone."""
    result = Handle()
    check(lib.weir_import_stream(capsule_pointer(capsule, b"arrow_array_stream"), byref(result), session))
    return result


def import_array(schema: object, array: object, session: c_void_p) -> Handle:
    result = Handle()
    structs = capsule_pointer(schema, b"arrow_schema"), capsule_pointer(array, b"arrow_array")
    check(lib.weir_import_array(*structs, byref(result), session))
    return result


_KEEP = _Release(lambda struct: None)


def import_buffers(format: str, length: int, *addresses: int | None, session: c_void_p | None = None) -> Handle:
    """Copies an array from its buffers, of which the first is the validity bitmap or None."""
    schema = _Schema(format=format.encode(), release=_KEEP)
    buffers = (c_void_p * len(addresses))(*addresses)
    array = _Array(length, -1, 0, len(addresses), 0, buffers, release=_KEEP)
    result = Handle()
    check(lib.weir_import_array(byref(schema), byref(array), byref(result), session))
    return result


EPOCH = datetime.datetime(1970, 1, 1)

# For each format of fixed width: the code of `struct`, and the dtype of numpy.
_NUMBERS = {
    "c": ("b", "i1"),
    "s": ("h", "i2"),
    "i": ("i", "i4"),
    "l": ("q", "i8"),
    "f": ("f", "f4"),
    "g": ("d", "f8"),
    "tdD": ("i", "M8[D]"),
    "tts": ("i", "m8[s]"),
    "ttm": ("i", "m8[ms]"),
    "ttn": ("q", "m8[ns]"),
    "tss:": ("q", "M8[s]"),
    "tsm:": ("q", "M8[ms]"),
    "tsn:": ("q", "M8[ns]"),
}
_WIDTHS = {"b": 1, "h": 2, "i": 4, "q": 8, "f": 4, "d": 8}


class ExportedArray:
    """Reads an array that the library has exported. Such an array has no offset."""

    def __init__(self, schema: int, array: int, owner: object) -> None:
        self._schema, self._array = _Schema.from_address(schema), _Array.from_address(array)
        self._owner = owner
        self._format: str = self._schema.format.decode()
        self._length: int = self._array.length

    @classmethod
    def of(cls, value: Handle) -> ExportedArray:
        schema, array = capsules = export_array(value)
        return cls(capsule_pointer(schema, b"arrow_schema"), capsule_pointer(array, b"arrow_array"), capsules)

    def _buffer(self, index: int, size: int, code: Any = "B") -> memoryview:
        """A view of `size` numbers, which keeps the array alive."""
        memory: Any = (ctypes.c_char * (size * _WIDTHS.get(code, 1))).from_address(self._array.buffers[index])
        memory.owner = self._owner
        view: memoryview = memoryview(memory).cast("B").cast(code).toreadonly() if size else memoryview(b"").cast(code)
        return view

    def to_list(self) -> list[Any]:
        """Python's own values; for a table, a tuple for each row."""
        try:
            items: list[Any] = new_list(byref(self._schema), byref(self._array))
        except ValueError:
            raise refusal("range", "a date is outside of Python's years 1 to 9999; read it with numpy") from None
        return items

    def to_numpy(self) -> Any:
        """Numbers without nulls share their memory, read-only. A null is NaN, NaT, or None among objects."""
        import numpy

        if self._format == "b" and self._array.null_count == 0:
            return self._numpy_bits(1)
        if self._format not in _NUMBERS or self._schema.dictionary:
            return numpy.fromiter(self.to_list(), object, self._length)
        code, dtype = _NUMBERS[self._format]
        stored = numpy.frombuffer(self._buffer(1, self._length, code), code)
        values = stored.astype(dtype, copy=False)
        if self._array.null_count == 0:
            return values
        null = numpy.array("NaT", dtype) if self._format.startswith("t") else numpy.nan
        return numpy.where(self._numpy_bits(0), values, null)

    def _numpy_bits(self, index: int) -> Any:
        import numpy

        data = numpy.frombuffer(self._buffer(index, (self._length + 7) // 8), "u1")
        return numpy.unpackbits(data, count=self._length, bitorder="little").view(bool)
