"""The ways in which a registered function takes its arguments, and its declared types."""

from __future__ import annotations

import datetime
import functools
from collections.abc import Callable, Sequence
from ctypes import c_char_p
from typing import Any

from ._convert import _is_instance
from ._errors import refusal
from ._native import Handle, c_string, lib
from ._values import Vector, _optional_module

DeclaredType = str | type | None
# The causes of the errors of `checked`.
REFUSALS: tuple[str, ...] = ("scalar-function", "rounded-integers")

_TYPE_NAMES: dict[object, str] = {
    bool: "BOOL",
    int: "LONG",
    float: "DOUBLE",
    str: "STRING",
    bytes: "BLOB",
    datetime.date: "DATE",
    datetime.time: "NANOTIME",
    datetime.datetime: "NANOTIMESTAMP",
}


def _type_name(declared: DeclaredType) -> bytes | None:
    if declared is None:
        return None
    if not isinstance(declared, str) and declared not in _TYPE_NAMES:
        raise TypeError(f'a type must be a name such as "LONG", or a class such as int or str, got {declared!r}')
    return c_string(declared.upper() if isinstance(declared, str) else _TYPE_NAMES[declared], "a type")


def declared(function: Handle, per_row: bool, parameters: Sequence[DeclaredType], returns: DeclaredType) -> Handle:
    if isinstance(parameters, (str, type)):
        raise TypeError(f"`parameters` must be a list of types, got {parameters!r}")
    if not (per_row or parameters or returns):
        return function
    types = (c_char_p * len(parameters))(*map(_type_name, parameters))
    return Handle.of(lib.weir_declare, function, per_row, types, len(types), _type_name(returns))


def row_by_row(function: Callable[..., object]) -> Callable[..., object]:
    """Calls `function` once for each element of the vectors among its arguments."""

    @functools.wraps(function)
    def call(*arguments: object, **named: object) -> object:
        values = [*arguments, *named.values()]
        counts = {len(value) for value in values if isinstance(value, Vector)}
        if not counts:
            return function(*arguments, **named)
        if len(counts) > 1:
            raise ValueError(f"the vectors have different lengths: {sorted(counts)}")
        (count,) = counts
        columns = [value.to_list() if isinstance(value, Vector) else [value] * count for value in values]
        split = len(arguments)
        rows = zip(*columns, strict=True)
        return [function(*row[:split], **dict(zip(named, row[split:], strict=True))) for row in rows]

    return call


def over_arrow(function: Callable[..., object]) -> Callable[..., object]:
    """Calls `function` with a `pyarrow.Array` for each vector among its arguments."""
    pyarrow = _optional_module("pyarrow", "pandas")

    def converted(value: object) -> object:
        if not isinstance(value, Vector):
            return value
        # Few of Arrow's string functions take a dictionary.
        array = pyarrow.array(value)
        return array.dictionary_decode() if value.type == "SYMBOL" else array

    @functools.wraps(function)
    def call(*arguments: object, **named: object) -> object:
        result: Any = function(*map(converted, arguments), **{name: converted(value) for name, value in named.items()})
        return result.as_py() if isinstance(result, pyarrow.Scalar) else result

    return call


def checked(function: Callable[..., object], name: str, may_be_scalar: bool) -> Callable[..., object]:
    """Calls `function` with whole columns, and refuses a result that is probably unintended.

    `may_be_scalar` says that the caller has not stated whether the function is written for columns.
    """

    @functools.wraps(function)
    def call(*arguments: object, **named: object) -> object:
        columns = [value for value in (*arguments, *named.values()) if isinstance(value, Vector)]
        result = function(*arguments, **named)
        for column in columns:
            if may_be_scalar and _takes_for_scalar(column, result):
                advice = "register it with `per_row=True`, or with `per_row=False` if it is meant for columns"
                text = f"the function `{name}` gets a column of {len(column)} rows, and uses it as one value; {advice}"
                raise refusal("value", text, "scalar-function")
            if column._has_become_floats and (_has_large_floats(column.__array__()) or _has_large_floats(result)):
                advice = "register it with `arrow=True` or `per_row=True`"
                text = f"the function `{name}` gets integers with nulls as floats, which round those above 2^53"
                raise refusal("value", f"{text}; {advice}", "rounded-integers")
        return result

    return call


def _takes_for_scalar(column: Vector, result: Any) -> bool:
    if isinstance(result, str) and column._text is not None and column._text.lower() in result.lower():
        return True
    if column._is_indexed and column.type in ("STRING", "SYMBOL", "BLOB"):
        return True
    is_single = len(result) == 1 if isinstance(result, (list, Vector)) else getattr(result, "shape", None) == (1,)
    return is_single and len(column) > 1


def _has_large_floats(values: Any) -> bool:
    return _is_instance(values, "numpy", "ndarray") and values.dtype.kind == "f" and bool((abs(values) >= 2**53).any())
