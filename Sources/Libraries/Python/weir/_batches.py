"""Rows that pass in batches, because they may not fit into memory."""

from __future__ import annotations

import sys
from collections.abc import Iterable, Iterator, Mapping
from ctypes import byref, c_bool, c_void_p
from typing import Any

from . import _native, _producers
from ._convert import _is_instance, exported
from ._errors import refusal
from ._native import Handle, capsule_pointer, check, lib, new_capsule
from ._values import Table, _optional_module


def is_table(value: Handle) -> bool:
    return lib.weir_value_form(value) in (_native.TABLE, _native.SPILLED_TABLE)


class Batches:
    """The result of `Session.stream`: a snapshot that can be read repeatedly, as `Table`s or as an Arrow stream."""

    __module__ = "weir"

    def __init__(self, rows: Handle, batch_size: int) -> None:
        if not is_table(rows):
            raise refusal("type", "the last statement gives no table; write a `select`")
        self._rows, self._batch_size = rows, min(batch_size, sys.maxsize)

    @property
    def columns(self) -> list[str]:
        """The names of the columns."""
        return Table(self._rows).columns

    @property
    def row_count(self) -> int:
        return self._rows.count

    def __iter__(self) -> Iterator[Table]:
        for start in range(0, self.row_count, self._batch_size):
            yield Table(self._rows.slice(start, self._batch_size))

    def __arrow_c_stream__(self, requested_schema: object = None) -> object:
        capsule = new_capsule(b"arrow_array_stream")
        check(lib.weir_export_batches(self._rows, self._batch_size, capsule_pointer(capsule, b"arrow_array_stream")))
        return capsule

    def reader(self) -> Any:
        """A `pyarrow.RecordBatchReader`."""
        return _optional_module("pyarrow", "pandas").RecordBatchReader.from_stream(self)

    def __repr__(self) -> str:
        return f"<weir.Batches of {self.row_count} rows: {', '.join(self.columns)}>"

    def __reduce__(self) -> str:
        raise TypeError("weir.Batches cannot be pickled, but each of its tables can")


def feed(appender: c_void_p, rows: Any) -> None:
    """Gives a `weir_appender` the batches of a frame, of a stream, or of an iterable of these."""
    is_one = hasattr(type(rows), "__arrow_c_stream__") and not _is_instance(rows, "pyarrow", "RecordBatchReader")
    is_iterable = isinstance(rows, Iterable) and not isinstance(rows, (str, bytes, Mapping))
    for frame in rows if is_iterable and not is_one else [rows]:
        if not hasattr(type(frame), "__arrow_c_stream__"):
            raise TypeError(f"a data frame or an Arrow stream is expected, got {type(frame).__name__}")
        if _is_instance(frame, "pandas", "DataFrame") and frame.index.name is not None:
            # pandas describes a range index only as a whole, and the library reads a frame in parts.
            frame = frame.reset_index(drop=frame.index.name in frame.columns)
        with _producers.watching(frame) as producer:
            (capsule,), has_ended = exported(producer), c_bool()
            while not has_ended:
                check(
                    lib.weir_append_batch(appender, capsule_pointer(capsule, b"arrow_array_stream"), byref(has_ended))
                )
