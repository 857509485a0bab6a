"""The query of `Session.sql`: its parameters, and the frames that it names."""

from __future__ import annotations

import sys
from collections.abc import Mapping, Sequence
from typing import Any

from ._convert import _is_instance
from ._native import Handle, c_string, lib
from ._values import to_python

Parameters = Sequence[object] | Mapping[str, object]


def _bindable(value: object) -> object:
    """Integers that only a BIGINT UNSIGNED holds become decimals, which is how scripts have them."""
    items: list[Any] = value if isinstance(value, list) else [value]
    numbers = [item for item in items if item is not None]
    if not numbers or any(type(number) is not int for number in numbers) or not 2**63 <= max(numbers) < 2**64:
        return value
    from decimal import Decimal

    decimals = [None if item is None else Decimal(item) for item in items]
    return decimals if isinstance(value, list) else decimals[0]


class Query:
    """`values` has the parameters under the names that `weir_execute` takes."""

    def __init__(self, text: str, parameters: Parameters) -> None:
        if isinstance(parameters, (str, bytes)):
            raise TypeError(f"the parameters must be a list or a dict, got {type(parameters).__name__}")
        self.text = text
        self._words: list[str] = to_python(Handle.of(lib.weir_tokens, c_string(text, "a script"))).to_list()
        if isinstance(parameters, Mapping):
            self.values = [(f"${name}", _bindable(value)) for name, value in parameters.items()]
        else:
            self.values = [("?", _bindable(value)) for value in parameters]

    def _word(self, index: int) -> str:
        return self._words[index].lower() if 0 <= index < len(self._words) else ""

    def frames(self, scope: Mapping[str, object]) -> dict[str, Any]:
        """The frames of `scope` whose names stand where a table may."""
        return {
            word: scope[word]
            for index, word in enumerate(self._words)
            if self._word(index - 1) in ("from", "join", "(", ",") and _is_frame(scope.get(word))
        }

    def narrowed(self, name: str, frame: Any) -> Any:
        """The frame without the columns that the query cannot read, which would only be copied, or refused."""
        if _is_instance(frame, "polars", "LazyFrame"):
            frame = frame.collect()
        is_pandas, is_arrow = _is_instance(frame, "pandas", "DataFrame"), _is_instance(frame, "pyarrow", "Table")
        if not (is_pandas or is_arrow or _is_instance(frame, "polars", "DataFrame")) or self._may_read_all(name):
            return frame
        # A parameter may name a column, as in `_$name`.
        text = " ".join([self.text, *(value for _, value in self.values if isinstance(value, str))]).lower()
        columns = list(frame.column_names if is_arrow else frame.columns)
        kept = [index for index, column in enumerate(columns) if str(column).lower() in text] or [0][: len(columns)]
        if is_pandas:
            return frame.iloc[:, kept]
        return frame.select(kept) if is_arrow else frame[:, kept]

    def _may_read_all(self, name: str) -> bool:
        for index, word in enumerate(self._words):
            before, after = self._word(index - 1), self._word(index + 1)
            is_count = before == "(" and after == ")"
            follows_operand = before not in ("select", "exec", "distinct", ",", "(", ".")
            is_product = follows_operand and after not in (",", "from") and self._word(index - 2) != "top"
            if word == "*" and not is_count and not is_product or word.lower() in ("...", "natural") or "_$" in word:
                return True
            # `df as t (a, b)` names the columns by their positions.
            if word == name and (before not in ("from", "join") or "(" in self._words[index + 2 : index + 4]):
                return True
        return False


def _is_frame(value: object) -> bool:
    if _is_instance(value, "pandas", "Series") or _is_instance(value, "polars", "Series"):
        return False
    return hasattr(type(value), "__arrow_c_stream__") or _is_instance(value, "polars", "LazyFrame")


def caller_variables() -> dict[str, object]:
    """The variables of the code that has called the caller."""
    frame = sys._getframe(2)
    return {**frame.f_globals, **frame.f_locals}
