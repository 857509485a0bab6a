"""Compares the records of `weir --json` with a printed result, word by word."""

import re
from typing import Any

Record = dict[str, Any]

WORD = re.compile(
    r"\d{4}[.-]\d\d(?:M|[.-]\d\d)|\d\d:\d\d(?::\d\d(?:\.\d+)?)?|-?\d+(?:\.\d+)?(?:[eE][-+]?\d+)?|[^\W\d_]+"
)
NUMBER = re.compile(r"-?\d+(?:\.(\d+))?(?:[eE]([-+]?[0-2]?\d\d?|[-+]?30[0-8]))?")
# Words that only the layout of a result has.
LAYOUT = re.compile(
    r"#\d+|\b(?:col|C)\d+\b|\b(?:NULL|null|label|output|extra)\b|\b00[a-zA-Z]\b|(?<=\d)T(?=\d)|(?<=:\d\d)m\b"
)


def words(text: str) -> list[str]:
    found: list[str] = WORD.findall(LAYOUT.sub(" ", text))
    return [{"true": "1", "false": "0"}.get(word.lower(), word.lower()) for word in found]


def cells(column: Record) -> list[Any]:
    is_text: bool = column["type"] == "CHAR"
    return [chr(cell) if is_text and cell and cell > 32 else cell for cell in column["data"]]


def shown(value: Any) -> str:
    """Returns the cells of a value in the order in which a console prints them."""
    if isinstance(value, list):
        return " ".join(map(shown, value))
    if not isinstance(value, dict):
        return "" if value is None else str(value)
    if "print" in value:
        return str(value["print"])
    if value.get("form") == "table":
        rows: Any = zip(*map(cells, value["columns"]), strict=False)
        return shown([[column["name"] for column in value["columns"]], *map(list, rows)])
    if value.get("form") == "matrix":
        labels: list[Any] = [value["rowLabels"]["data"]] if value.get("rowLabels") else []
        return shown([value.get("colLabels"), *map(list, zip(*labels, *value["data"], strict=False))])
    return shown([value.get(key) for key in ("keys", "values", "data", "text", "name")])


def is_same(printed: str, word: str) -> bool:
    """A printed number may be rounded or cut after its last digit."""
    number: re.Match[str] | None = NUMBER.fullmatch(printed)
    if not number or not NUMBER.fullmatch(word):
        return printed.replace("-", ".") == word.replace("-", ".")
    if number[1] is None and number[2] is None:
        return abs(float(printed) - float(word)) <= max(1e-4, abs(float(word)) * 1e-15)
    unit: float = 10.0 ** (int(number[2] or 0) - len(number[1] or ""))
    return abs(float(printed) - float(word)) <= max(unit, abs(float(word)) * 1e-9, 1e-12)


def has_words(printed: list[str], actual: list[str], is_ordered: bool, is_cut: bool) -> bool:
    if not is_cut and len(printed) != len(actual):
        return False
    rest: list[str] = list(actual)
    for word in printed:
        index: int | None = next((index for index, own in enumerate(rest) if is_same(word, own)), None)
        if index is None:
            return False
        rest = rest[index + 1 :] if is_ordered else rest[:index] + rest[index + 1 :]
    return True


def agrees(printed: str, records: list[Record]) -> bool:
    """Whether the page prints the last value of a step, or all its values.

    The order counts except in dictionaries and sets. A result with an ellipsis may leave cells out, and a table may
    show only its first rows.
    """
    printed = re.sub(r"(?<=\S)[ \t]+//.*", "", printed)
    if re.match(r"\s*?\t\w+\t.*\n0\t", printed):
        printed = re.sub(r"^\d+\t", "", printed, flags=re.M)  # The numbers of the rows.
    # Some consoles separate thousands with commas, and put negative numbers in parentheses.
    in_accounts: str = re.sub(r"\(([\d.]+)\)", r"-\1", re.sub(r"(?<=\d),(?=\d{3}\b)", "", printed))
    is_cut: bool = bool(re.search(r"\.\.\.|…", printed))
    for chosen in (records[-1:], records):
        is_ordered: bool = not any(record.get("form") in ("dict", "set") for record in chosen)
        actual: list[str] = words(shown(chosen))
        for expected in (words(printed), words(in_accounts)):
            is_head: bool = not is_cut and chosen[-1].get("form") == "table" and printed.count("\n") > 4
            if has_words(expected, actual[: len(expected)] if is_head else actual, is_ordered, is_cut):
                return True
    return False


def is_about(table: str, record: Record) -> bool:
    """Whether a table of the page's text shows this value, and not, for example, a list of parameters."""
    header: set[str] = {cell.strip().lower() for cell in table.splitlines()[0].split("|")}
    names: set[str] = {column["name"].lower() for column in record.get("columns", [])}
    return bool(header & names) or record.get("form") == "matrix"
