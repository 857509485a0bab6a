"""Columns and their values. A value has the form in which `--json` writes it, so answers need no conversion."""

from dataclasses import dataclass
from random import Random

from tables.verdicts import Refusal

# The three columns that partition and identify rows. The order of the ids differs from the order of their texts.
KEYS = {
    "day": ["2023.12.30", "2023.12.31", "2024.01.01", "2024.01.02", "2024.02.01"],
    "sym": ["B", "a", "b", "c"],
    "id": [-1, 1, 2, 10],
}
KEY_TYPES = {"day": ["DATE", "DATE", "DATETIME", "TIMESTAMP"], "sym": ["SYMBOL", "SYMBOL", "STRING"], "id": ["INT"]}
CLOCKS = {"DATE": [""], "DATETIME": ["T00:00:00", "T23:59:59"], "TIMESTAMP": ["T00:00:00.000", "T23:59:59.999"]}
NAMES = ["bid", "ask", "fee", "qty", "note"]
COMMON_TYPES = ["INT", "INT", "INT", "DOUBLE", "LONG", "STRING", "SYMBOL"]
RARE_TYPES = ["BOOL", "DATE", "DECIMAL64(2)", "INT[]", "SHORT"]
INTEGERS, STRINGS = ("SHORT", "INT", "LONG"), ("STRING", "SYMBOL")
NUMBERS = (*INTEGERS, "DOUBLE")
COMPARABLE = (*NUMBERS, *STRINGS, *CLOCKS)
NULL_LITERALS = {"BOOL": "00b", "SHORT": "00h", "INT": "00i", "LONG": "00l", "DOUBLE": "00F", "DECIMAL64(2)": "00F"}
NULL_LITERALS |= {"DATE": "00d", "DATETIME": "00D", "TIMESTAMP": "00T"}


@dataclass(frozen=True, slots=True)
class Column:
    """The `identity` survives a change of name, type or position. The `role` is a name in `KEYS`, or empty."""

    identity: int
    name: str
    type: str
    role: str = ""


def null(type: str):
    return "" if type in STRINGS else (None,) if type == "INT[]" else None


def nulls_first(value) -> tuple:
    """The sort key of a value: null is the smallest."""
    return (False, 0) if value is None else (True, value)


def random_value(chance: Random, column: Column, null_share: float = 0.15):
    type = column.type
    if column.role:
        value = chance.choice(KEYS[column.role])
        return value + chance.choice(CLOCKS[type]) if type in CLOCKS else value
    if chance.random() < null_share:
        return null(type)
    number = 100 + int(chance.random() * 900)
    if type in INTEGERS:
        return number
    if type in STRINGS:
        return f"w{number}"
    return {
        "DOUBLE": number + 0.25,
        "DECIMAL64(2)": f"{number}.25",
        "BOOL": number % 2 == 0,
        "DATE": f"2{number}.03.15",
        "INT[]": tuple(range(number, number + 1 + number % 3)),
    }[type]


def random_rows(chance: Random, columns: tuple[Column, ...], count: int) -> list[tuple]:
    return [tuple([random_value(chance, column) for column in columns]) for _ in range(count)]


def literal(value, type: str) -> str:
    if value is None:
        return NULL_LITERALS[type]
    if type in STRINGS:
        return f'"{value}"'
    if type == "INT[]":
        return f"[{','.join(literal(element, 'INT') for element in value)}]"
    return str(value).lower() if type == "BOOL" else f"{value}{'l' if type == 'LONG' else 'h' * (type == 'SHORT')}"


def vector(values, type: str) -> str:
    if not values:
        return f"array({type}, 0)"
    text = f"[{','.join([literal(value, type) for value in values])}]"
    if type == "INT[]":
        return f"array(INT[], 0).append!({text})"
    return f"symbol({text})" if type == "SYMBOL" else f"decimal64({text}, 2)" if type == "DECIMAL64(2)" else text


def table_literal(columns: tuple[Column, ...], rows: list[tuple]) -> str:
    if not rows:
        return f"table({shape(columns)})"
    pairs = zip(columns, zip(*rows, strict=True), strict=True)
    return f"table({', '.join([f'{vector(values, column.type)} as {column.name}' for column, values in pairs])})"


def shape(columns: tuple[Column, ...]) -> str:
    """The arguments that make an empty table."""
    return f"1:0, {names(columns)}, [{', '.join(column.type for column in columns)}]"


def names(columns) -> str:
    return f"[{','.join(f'`{column.name}' for column in columns)}]"


def cast(value, source: str, target: str):
    """Converts as `replaceColumn!` does. Raises a Refusal if the value has no form in the target type."""
    if source == target or source in STRINGS and target in STRINGS:
        return value
    if value == null(source):
        return null(target)
    if source in CLOCKS and target in CLOCKS:
        return (value + CLOCKS["TIMESTAMP"][0][len(value) - 10 :])[: 10 + len(CLOCKS[target][0])]
    if source == "DECIMAL64(2)" and target in STRINGS or source in CLOCKS and target in STRINGS:
        return value
    if source in (*NUMBERS, "DECIMAL64(2)") or source in STRINGS and value.lstrip("-").replace(".", "", 1).isdigit():
        number = float(value)
        if target in INTEGERS and abs(number) < 1 << (15 if target == "SHORT" else 31):
            return round(number)
        if target in STRINGS:
            return str(int(number) if number.is_integer() else number)
        if target in ("DOUBLE", "DECIMAL64(2)"):
            return number if target == "DOUBLE" else f"{number:.2f}"
    raise Refusal(f"{value!r} is no {target}")


def category(name: str) -> str:
    """Returns one type for all types of its category. A list has the category of its elements."""
    element = name.removesuffix("[]")
    return next((next(iter(family)) for family in (INTEGERS, STRINGS, CLOCKS) if element in family), element)
