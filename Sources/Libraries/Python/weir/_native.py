"""The declarations of weir.h for ctypes."""

from __future__ import annotations

import ctypes
import os
import sys
from collections.abc import Callable
from ctypes import CFUNCTYPE, POINTER, Structure, byref, c_bool, c_char_p, c_double, c_int, c_int64, c_size_t, c_void_p
from typing import Any

from ._errors import Error, Interrupted, ParseError, refusal
from ._paths import library_path

SCALAR, VECTOR, TUPLE, PAIR, MATRIX, SET, DICTIONARY, TABLE, CHART, OTHER, SPILLED_TABLE = range(11)

# ctypes wraps a RecursionError that occurs while it converts an argument.
TOO_DEEP = (RecursionError, ctypes.ArgumentError)

Output = CFUNCTYPE(None, c_void_p, c_void_p, c_size_t)
Function = CFUNCTYPE(None, c_void_p, POINTER(c_void_p), c_size_t, POINTER(c_void_p))
Locator = CFUNCTYPE(c_void_p)
Release = CFUNCTYPE(None, c_void_p)
Show = CFUNCTYPE(None, c_void_p, c_void_p)


class Options(Structure):
    _fields_ = [
        ("home", c_char_p),
        ("read_only", c_bool),
        ("module_dirs", POINTER(c_char_p)),
        ("config", c_char_p),
        ("print", Output),
        ("notify", Output),
        ("context", c_void_p),
    ]


class _Failure(Structure):
    _fields_ = [
        ("kind", c_char_p),
        ("message", c_char_p),
        ("text", c_char_p),
        ("line", c_int),
        ("column", c_int),
        ("cause", c_char_p),
        ("number", ctypes.c_int32),
    ]


class Task(c_void_p):
    """Owns a `weir_task`. One that is dropped, as by Ctrl-C just after its start, is stopped."""

    def __del__(self) -> None:
        if self:
            lib.weir_abandon(self)

    def finish(self) -> Handle:
        pointer, self.value = self.value, None
        return Handle.of(lib.weir_finish, pointer)


class Statement(c_void_p):
    """Owns a `weir_statement`."""

    description: dict[str, Any] | None = None

    def __del__(self) -> None:
        if self:
            lib.weir_finalize(self)


_P = c_void_p
# The result type and the parameter types of each function.
_PROTOTYPES: dict[str, tuple[Any, ...]] = {
    "last_error": (POINTER(_Failure), _P),
    "open": (c_int, _P, _P),
    "open_beside": (c_int, _P, _P),
    "shutdown": (c_bool, _P, c_int),
    "is_drained": (c_bool, _P),
    "close": (None, _P),
    "interrupt": (None, _P),
    "set_busy_timeout": (None, _P, c_int),
    "set_temporary_home": (None, _P),
    "store_tables": (None, _P),
    "set_policy": (c_int, _P, _P),
    "is_overdue": (c_bool, _P),
    "start": (Task, _P, c_char_p),
    "start_cell": (Task, _P, c_char_p, _P, _P),
    "start_call": (Task, _P, c_char_p, _P, c_size_t),
    "start_set": (Task, _P, c_char_p, _P),
    "start_get": (Task, _P, c_char_p),
    "start_watch": (Task, _P, c_char_p, _P),
    "start_flush": (Task, _P, _P),
    "prepare": (c_int, _P, c_char_p, _P),
    "prepare_large": (c_int, _P, c_char_p, _P),
    "changed_rows": (c_int64, _P),
    "may_have_written": (c_bool, _P),
    "start_describe": (Task, _P),
    "finalize": (None, _P),
    "tokens": (c_int, c_char_p, _P),
    "new_planner": (c_int, _P),
    "wait": (c_bool, _P, c_int),
    "cancel": (None, _P),
    "finish": (c_int, _P, _P),
    "abandon": (None, _P),
    "new_owned_function": (c_int, _P, c_char_p, Function, _P, Release, _P),
    "fail_with": (None, c_char_p, ctypes.c_int32),
    "in_task": (c_bool, _P),
    "retain": (_P, _P),
    "release": (None, _P),
    "value_form": (c_int, _P),
    "value_type": (c_char_p, _P),
    "value_count": (c_size_t, _P),
    "value_column_count": (c_size_t, _P),
    "value_is_null": (c_bool, _P),
    "value_integer": (c_int64, _P),
    "value_double": (c_double, _P),
    "value_text": (_P, _P, _P),
    "value_element": (c_int, _P, c_size_t, _P),
    "value_column": (c_int, _P, c_size_t, _P),
    "value_keys": (c_int, _P, _P),
    "value_values": (c_int, _P, _P),
    "value_labels": (c_int, _P, c_int, _P),
    "value_svg": (c_int, _P, _P),
    "new_null": (c_int, _P),
    "new_integer": (c_int, c_char_p, c_int64, _P),
    "new_double": (c_int, c_double, _P),
    "new_text": (c_int, c_char_p, c_char_p, c_size_t, _P),
    "new_collection": (c_int, c_int, _P, c_size_t, _P),
    "new_matrix": (c_int, _P, c_size_t, c_size_t, _P),
    "new_dictionary": (c_int, _P, _P, _P),
    "export_stream": (c_int, _P, _P),
    "export_array": (c_int, _P, _P, _P),
    "import_stream": (c_int, _P, _P, _P),
    "import_array": (c_int, _P, _P, _P, _P),
    "join": (c_int, _P, _P),
    "value_slice": (c_int, _P, c_size_t, c_size_t, _P),
    "save": (c_int, _P, Output, _P),
    "load": (c_int, c_char_p, c_size_t, _P),
    "export_batches": (c_int, _P, c_size_t, _P),
    "open_appender": (c_int, _P, _P, _P),
    "append_batch": (c_int, _P, _P, _P),
    "start_commit": (Task, _P),
    "close_appender": (None, _P),
    "declare": (c_int, _P, c_bool, _P, c_size_t, c_char_p, _P),
    "version": (c_char_p,),
    "main": (c_int, c_int, _P),
    "locate_duckdb": (None, Locator),
}


def _load() -> ctypes.CDLL:
    try:
        library = ctypes.CDLL(library_path())
    except OSError as error:
        raise ImportError(f"Weir's library cannot be loaded: {error}") from error
    for name, (result, *parameters) in _PROTOTYPES.items():
        function = getattr(library, "weir_" + name)
        function.restype, function.argtypes = result, parameters
    return library


# Calls through `lib` release the GIL; the functions that use objects of Python keep it.
lib = _load()
new_capsule = ctypes.PYFUNCTYPE(ctypes.py_object, c_char_p)(("weir_new_capsule", lib))
new_list = ctypes.PYFUNCTYPE(ctypes.py_object, c_void_p, c_void_p)(("weir_new_list", lib))
capsule_pointer = ctypes.PYFUNCTYPE(c_void_p, ctypes.py_object, c_char_p)(("PyCapsule_GetPointer", ctypes.pythonapi))


def last_error() -> Error:
    """The last failure of the library on this thread."""
    failure = lib.weir_last_error(None).contents
    kind, message, text = (part.decode(errors="replace") for part in (failure.kind, failure.message, failure.text))
    exception = {"syntax": ParseError, "interrupted": Interrupted}.get(kind, Error)
    error = exception(text, kind, message, failure.line or None, failure.column or None)
    error.cause = failure.cause and failure.cause.decode()
    error._exception_number = failure.number
    return error


def check(status: int) -> None:
    if status:
        raise last_error()


def encode(text: str) -> bytes:
    """The UTF-8 of a string; bytes that a file name or `Handle.text` has escaped become bytes again."""
    try:
        return text.encode(errors="surrogateescape")
    except UnicodeEncodeError as error:
        raise refusal("value", f"a string is not valid Unicode: {error}") from None


def c_string(text: str, what: str) -> bytes:
    if not isinstance(text, str):
        raise TypeError(f"{what} must be a str, got {type(text).__name__}")
    if "\0" in text:
        raise refusal("value", f"{what} must not contain a NUL character")
    return encode(text)


class Handle(c_void_p):
    """Owns a `weir_value`. It is false until the library has stored one in it."""

    # A class attribute is still there while the interpreter ends.
    _release = lib.weir_release

    def __del__(self) -> None:
        self._release(self)

    @classmethod
    def of(cls, function: Any, *arguments: object) -> Handle:
        """Calls a function whose last parameter gets a value."""
        handle = cls()
        if function(*arguments, byref(handle)):
            raise last_error()
        return handle

    @property
    def type(self) -> str:
        name: bytes = lib.weir_value_type(self)
        return name.decode()

    @property
    def count(self) -> int:
        count: int = lib.weir_value_count(self)
        return count

    def data(self) -> bytes:
        length = c_size_t()
        start = lib.weir_value_text(self, byref(length))
        return ctypes.string_at(start, length.value)

    def text(self) -> str:
        return self.data().decode(errors="surrogateescape")

    def element(self, index: int) -> Handle:
        return Handle.of(lib.weir_value_element, self, index)

    def slice(self, start: int, count: int) -> Handle:
        return Handle.of(lib.weir_value_slice, self, start, min(count, sys.maxsize))

    def column(self, index: int) -> Handle:
        return Handle.of(lib.weir_value_column, self, index)


def pointers(handles: list[Handle]) -> ctypes.Array[c_void_p]:
    """An array of the values, which is valid while the list lives."""
    return (c_void_p * len(handles))(*[handle.value for handle in handles])


# `python_calls.c` describes them.
start_statement: Callable[[Statement, list[tuple[str, Any]], Callable[[object], Handle]], Handle | Task | None]
table_rows: Callable[[Handle, int], list[tuple[Any, ...]] | None]
_new_calls = ctypes.PYFUNCTYPE(ctypes.py_object, ctypes.py_object)(("weir_new_calls", lib))
start_statement, table_rows = _new_calls((Task, Handle, c_string))

_duckdb_path = ctypes.create_string_buffer(4096)


def _locate_duckdb() -> int | None:
    """The path of DuckDB's extension module, which exports its C API. It is not imported."""
    import importlib.util

    importlib.invalidate_caches()
    spec = importlib.util.find_spec("_duckdb")
    if spec is None or spec.origin is None:
        return None
    _duckdb_path.value = os.fsencode(spec.origin)
    return ctypes.addressof(_duckdb_path)


_LOCATOR = Locator(_locate_duckdb)
lib.weir_locate_duckdb(_LOCATOR)
