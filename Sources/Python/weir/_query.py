"""The text of `Session.sql`: its placeholders, and the frames that it names."""

from __future__ import annotations

import re
import sys
from collections.abc import Mapping, Sequence
from typing import Any

from ._convert import _is_instance
from ._errors import refusal

_TOKEN = re.compile(
    r"""(?P<comment>//[^\n]*|/\*.*?\*/|(?<!\S)--\s[^\n]*)|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|`\w*|\w+|\.\.\.|\S""",
    re.DOTALL,
)
# After one of these words comes a value, so a `?` there is not that of `a ? b : c`.
_WORDS_BEFORE_VALUES = frozenset(
    """select exec distinct from join on where and or not in between like by having limit offset case when then else
    set values return""".split()
)


class Query:
    """`text` has a variable in the place of each `?`, and `variables` has their values."""

    def __init__(self, text: str, parameters: Sequence[object]) -> None:
        if isinstance(parameters, (str, bytes, Mapping)):
            raise TypeError(f"the parameters must be a list, got {type(parameters).__name__}")
        tokens = [token for token in _TOKEN.finditer(text) if not token["comment"]]
        self._words = [token[0] for token in tokens]
        places = [token.start() for index, token in enumerate(tokens) if self._is_placeholder(index)]
        if len(places) != len(parameters):
            raise refusal("arguments", f"the query has {len(places)} `?`, but got {len(parameters)} value(s)")
        self.variables = {f"weirParameter{number}": value for number, value in enumerate(parameters, 1)}
        for place, name in reversed(list(zip(places, self.variables, strict=True))):
            text = f"{text[:place]} {name} {text[place + 1 :]}"
        self.text = text

    def _word(self, index: int) -> str:
        return self._words[index].lower() if 0 <= index < len(self._words) else ""

    def _follows_value(self, index: int) -> bool:
        before = self._word(index - 1)
        if before == "?":
            return self._is_placeholder(index - 1)
        return before not in _WORDS_BEFORE_VALUES and bool(re.match(r"""[\w"'`)\]}]""", before))

    def _is_placeholder(self, index: int) -> bool:
        return self._word(index) == "?" and not self._follows_value(index)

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
        text = " ".join([self.text, *(value for value in self.variables.values() if isinstance(value, str))]).lower()
        columns = list(frame.column_names if is_arrow else frame.columns)
        kept = [index for index, column in enumerate(columns) if str(column).lower() in text] or [0][: len(columns)]
        if is_pandas:
            return frame.iloc[:, kept]
        return frame.select(kept) if is_arrow else frame[:, kept]

    def _may_read_all(self, name: str) -> bool:
        for index, word in enumerate(self._words):
            before, after = self._word(index - 1), self._word(index + 1)
            is_count = before == "(" and after == ")"
            is_product = self._follows_value(index) and after not in (",", "from") and self._word(index - 2) != "top"
            if word == "*" and not is_count and not is_product or word.lower() in ("...", "natural", "$"):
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
