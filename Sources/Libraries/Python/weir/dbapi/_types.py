"""The type objects and constructors of PEP 249."""

from __future__ import annotations

import datetime

Column = tuple[str, str, None, None, int | None, int | None, None]

# Tools infer their own types from the codes, and would take CHAR for a string and LONG for 32 bits.
_STANDARD_NAMES = {
    "BOOL": "BOOLEAN",
    "CHAR": "TINYINT",
    "SHORT": "SMALLINT",
    "INT": "INTEGER",
    "LONG": "BIGINT",
    "MONTH": "DATE",
    **dict.fromkeys(["STRING", "SYMBOL", "IPADDR", "INT128", "POINT", "COMPLEX", "DURATION"], "VARCHAR"),
    **dict.fromkeys(["MINUTE", "SECOND", "NANOTIME"], "TIME"),
    **dict.fromkeys(["DATETIME", "DATEHOUR", "NANOTIMESTAMP"], "TIMESTAMP"),
}
_DECIMAL_DIGITS = {"DECIMAL32": 10, "DECIMAL64": 19, "DECIMAL128": 38}


def described(name: str, kind: str) -> Column:
    """The entry of `description` for a column with a type of the language."""
    base, _, scale = kind.partition("(")
    if kind.endswith("[]"):
        return name, "ARRAY", None, None, None, None, None
    if base in _DECIMAL_DIGITS:
        return name, "DECIMAL", None, None, _DECIMAL_DIGITS[base], int(scale[:-1]), None
    return name, _STANDARD_NAMES.get(kind, kind), None, None, None, None, None


class _TypeGroup:
    """Equals each type code of one group."""

    def __init__(self, *codes: str) -> None:
        self._codes = codes

    def __eq__(self, code: object) -> bool:
        return code in self._codes if isinstance(code, str) else code is self

    def __hash__(self) -> int:
        return hash(self._codes)


STRING = _TypeGroup("VARCHAR")
BINARY = _TypeGroup("BLOB")
NUMBER = _TypeGroup("BOOLEAN", "TINYINT", "SMALLINT", "INTEGER", "BIGINT", "FLOAT", "DOUBLE", "DECIMAL")
DATETIME = _TypeGroup("DATE", "TIME", "TIMESTAMP")
ROWID = _TypeGroup()

Date = datetime.date
Time = datetime.time
Timestamp = datetime.datetime
Binary = bytes
DateFromTicks = datetime.date.fromtimestamp
TimestampFromTicks = datetime.datetime.fromtimestamp


def TimeFromTicks(ticks: float) -> datetime.time:
    return datetime.datetime.fromtimestamp(ticks).time()
