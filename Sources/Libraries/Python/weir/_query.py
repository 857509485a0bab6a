"""The query of `Session.sql`: its parameters, and the frames that it names."""

from __future__ import annotations

import datetime
import functools
import re
import sys
from collections.abc import Mapping, Sequence
from typing import Any

from ._convert import _is_instance, _nanoseconds
from ._errors import refusal
from ._native import Handle, c_string, lib
from ._values import to_python

Parameters = Sequence[object] | Mapping[str, object]

# Finds every name of a script, and the words in its strings and comments.
_WORD = re.compile(r"[A-Za-z_\x80-\U0010ffff][\w\x80-\U0010ffff]*", re.ASCII)
# The words of shorter texts are kept, because programs repeat them.
_KEPT_LENGTH = 4096


def _bindable(value: object) -> object:
    """Integers that only a BIGINT UNSIGNED holds become decimals, which is how scripts have them."""
    if not isinstance(value, list) and (type(value) is not int or value < 2**63):
        return value
    items: list[Any] = value if isinstance(value, list) else [value]
    if set(map(type, items)) - {type(None)} != {int}:
        return value
    numbers = [item for item in items if item is not None]
    if not 2**63 <= max(numbers) < 2**64:
        return value
    from decimal import Decimal

    decimals = [None if item is None else Decimal(item) for item in items]
    return decimals if isinstance(value, list) else decimals[0]


def bound(parameters: Parameters) -> list[tuple[str, Any]]:
    """The parameters under the names that `weir_execute` takes."""
    if not isinstance(parameters, (list, tuple)):
        if isinstance(parameters, (str, bytes)):
            raise TypeError(f"the parameters must be a list or a dict, got {type(parameters).__name__}")
        if isinstance(parameters, Mapping):
            return [(f"${name}", _bindable(value)) for name, value in parameters.items()]
    return [("?", _bindable(value)) for value in parameters]


@functools.lru_cache(256)
def _tokens(text: bytes) -> tuple[str, ...]:
    return tuple(to_python(Handle.of(lib.weir_tokens, text)).to_list())


@functools.lru_cache(256)
def _names(text: str) -> frozenset[str]:
    return frozenset(_WORD.findall(text))


def duration_columns(frame: Any) -> set[str]:
    """The lower-case names of a frame's columns of durations."""
    if _is_instance(frame, "pandas", "DataFrame"):
        return {str(name).lower() for name, dtype in frame.dtypes.items() if dtype.kind == "m"}
    if _is_instance(frame, "polars", "DataFrame"):
        return {name.lower() for name, dtype in frame.schema.items() if dtype == sys.modules["polars"].Duration}
    if _is_instance(frame, "pyarrow", "Table"):
        return {field.name.lower() for field in frame.schema if sys.modules["pyarrow"].types.is_duration(field.type)}
    return set()


def midnight_columns(frame: Any) -> set[str]:
    """The lower-case names of a pandas frame's timestamp columns that seem to hold dates, judged by the first rows."""
    if not _is_instance(frame, "pandas", "DataFrame"):
        return set()
    found = set()
    for index, dtype in enumerate(frame.dtypes):
        if str(dtype).startswith("datetime64"):
            times = frame.iloc[:16, index].dropna().dt.tz_localize(None).to_numpy()
            if len(times) and (times == times.astype("M8[D]")).all():
                found.add(str(frame.columns[index]).lower())
    return found


_COMPARISONS = {"<", "<=", ">", ">=", "=", "==", "!=", "<>", "between"}


class Query:
    """`values` has the parameters under the names that `weir_execute` takes."""

    def __init__(self, text: str, parameters: Parameters) -> None:
        self.text = text
        self.values = bound(parameters)
        self.encoded: bytes = c_string(text, "a script")

    @functools.cached_property
    def _words(self) -> tuple[str, ...]:
        return _tokens(self.encoded) if len(self.encoded) < _KEPT_LENGTH else _tokens.__wrapped__(self.encoded)

    def refuse_delete(self, frames: Mapping[str, object]) -> None:
        """Refuses a `delete` from a frame, which would change only its copy."""
        for index, word in enumerate(self._words if frames else ()):
            if word in frames and (self._word(index - 2), self._word(index - 1)) == ("delete", "from"):
                advice = f"upload it first, as with `s[{word!r}] = {word}`"
                text = f"`delete` would change only a temporary copy of the frame `{word}`; {advice}"
                raise refusal("value", text, "frame-copy")

    def refuse_days(self, tables: Mapping[str, set[str]]) -> None:
        """Refuses `d - 30` and `max(d) - 30` for the `midnight_columns` of the tables."""
        columns = {column for name, own in tables.items() if name in self._words for column in own}
        for index, sign in enumerate(self._words if columns else ()):
            call, opening, argument, last, _, count, after = map(self._word, range(index - 4, index + 3))
            name = argument if call in ("max", "min", "first", "last") and opening + last == "()" else last
            if sign in ("+", "-") and name in columns and count.isdigit() and len(count) < 4 and after != "*":
                text = f"`{name}` is a timestamp, so `{sign} {count}` does not count days"
                advice = f"write `{sign} {count}d`, or use `date({name})`"
                raise refusal("value", f"{text}; {advice}", "dates-as-timestamps")

    def match_durations(self, tables: Mapping[str, set[str]]) -> None:
        """Gives a `timedelta` the nanoseconds of the column of durations that it is compared with."""
        columns = {column for name, own in tables.items() if name in self._words for column in own}
        marks = (index for index, word in enumerate(self._words) if word == "?")
        for position, (name, value) in enumerate(self.values if columns else ()):
            if name == "?":
                spans = [(mark := next(marks, -1), mark)]
            else:
                spans = [
                    (at, at + 1) for at, word in enumerate(self._words) if word + self._word(at + 1) == name.lower()
                ]
            if (
                isinstance(value, datetime.timedelta)
                and spans
                and all(self._compared(*span) in columns for span in spans)
            ):
                self.values[position] = name, _nanoseconds(value)

    def _compared(self, first: int, last: int) -> str:
        """The word that the operand at these tokens is compared with; empty for none."""
        if self._word(first - 1) == "and":
            first = next((first - back + 1 for back in (3, 4) if self._word(first - back) == "between"), first)
        if self._word(first - 1) in _COMPARISONS:
            return self._word(first - 2)
        return self._word(last + 2) if self._word(last + 1) in _COMPARISONS else ""

    def _word(self, index: int) -> str:
        return self._words[index].lower() if 0 <= index < len(self._words) else ""

    def pairs(self) -> set[tuple[str, str]]:
        """Each token with the one after it, in lower case. The last one has an empty string."""
        return {(word.lower(), self._word(index + 1)) for index, word in enumerate(self._words)}

    def frames(self, scope: Mapping[str, object]) -> dict[str, Any]:
        """The frames of `scope` whose names stand where a table may."""
        return {
            word: scope[word]
            for index, word in enumerate(self._words)
            if self._word(index - 1) in ("from", "join", "(", ",") and _is_frame(scope.get(word))
        }

    def script_frames(self, scope: Mapping[str, object]) -> dict[str, Any]:
        """The `frames`, and those that stand where other statements take a table, as in `df.size()`."""
        return self.frames(scope) | {
            word: scope[word]
            for index, word in enumerate(self._words)
            if _is_frame(scope.get(word))
            and (
                self._word(index - 1) in ("update", "share", "=", "in", "", ";")
                or (self._word(index + 1), self._word(index + 3)) == (".", "(")
            )
        }

    def assigned(self) -> set[str]:
        """The names that are assigned outside of all brackets. Parameters, local variables and columns are not."""
        names: set[str] = set()
        depth: int = 0
        before_column: tuple[str, ...] = ("where", "and", "or", "not", "on", "having", "when", "set", ",", ".")
        for index, word in enumerate(self._words):
            depth += (word in ("(", "{")) - (word in (")", "}"))
            if depth == 0 and self._word(index + 1) == "=" and self._word(index - 1) not in before_column:
                names.add(word)
        return names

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


def caller_frames(query: Query) -> dict[str, object]:
    """The frames with a name from the text, in the code that has called a function `with_short_traceback`."""
    code = sys._getframe(3)
    own, outer = code.f_locals, code.f_globals
    found: dict[str, object] = {}
    for word in (_names if len(query.text) < _KEPT_LENGTH else _names.__wrapped__)(query.text):
        if (word in own or word in outer) and _is_frame(value := own[word] if word in own else outer[word]):
            found[word] = value
    return found
