"""An interpreter of the vendor's `.sim` scripts."""

from __future__ import annotations

import json
import operator
import re
import struct
from collections.abc import Callable
from pathlib import Path
from typing import Any, ClassVar

from session import Session

# The vendor's interpreter forgives a database or super table that exists already.
CREATES_AGAIN = re.compile(r"\s*create\s+(database|s?table\s+\S+?\s*\(.*\)\s*tags)", re.IGNORECASE)


def leading_integer(text: str) -> int:
    found = re.match(r"-?\d+", text)
    return int(found[0]) if found else 0


class Sim:
    """An interpreter of `.sim` scripts."""

    ARITHMETIC: ClassVar[dict[str, Callable[[int, int], Any]]] = {
        "+": operator.add,
        "-": operator.sub,
        "*": operator.mul,
        "/": lambda a, b: int(a / b) if b else 0,
        "<": operator.lt,
        ">": operator.gt,
        "<=": operator.le,
        ">=": operator.ge,
    }

    def __init__(self, session: Session, root: Path) -> None:
        self.session, self.root = session, root
        self.variables: dict[str, str] = {}

    def cell(self, row: int, column: int) -> str:
        rows = self.session.rows
        if row >= len(rows) or column >= len(rows[row]):
            return "null"
        value, kind = rows[row][column], self.session.columns[column][1]
        if value is None:
            return "NULL"
        if kind == "TIMESTAMP":
            return value[2:-6].replace("T", " ")
        if kind in ("FLOAT", "DOUBLE"):
            return f"{struct.unpack('f', struct.pack('f', value))[0]:.5f}" if kind == "FLOAT" else f"{value:.9f}"
        return (
            json.dumps(value, separators=(",", ":"))
            if isinstance(value, dict)
            else str(int(value) if kind == "BOOL" else value)
        )

    def value(self, word: str) -> str:
        if not word.startswith("$"):
            return word.strip("@") if word.startswith("@") else word
        if found := re.fullmatch(r"\$data(\d)(\d)|\$data\[(\d+)\]\[(\d+)\]", word):
            return self.cell(*(int(part) for part in found.groups() if part))
        if found := re.fullmatch(r"\$data\((.*)\)\[(\d+)\]|\$data(\d)_(.+)", word):
            key, column = (found[1], found[2]) if found[2] else (found[4], found[3])
            keys = [self.cell(row, 0) for row in range(len(self.session.rows))]
            return self.cell(keys.index(key), int(column)) if key in keys else "null"
        if word in ("$rows", "$row"):
            return str(self.session.count)
        return str(len(self.session.columns)) if word == "$cols" else self.variables.get(word, "")

    def evaluate(self, text: str) -> Any:
        words = [
            word if index == 1 else self.value(word) for index, word in enumerate(re.findall(r"@[^@]*@|\S+", text))
        ]
        if len(words) < 3:
            return words[0] if words else ""
        left, sign, right = words[:3]
        if sign in ("==", "!="):
            return (left == right) == (sign == "==")
        if sign not in self.ARITHMETIC:
            return left + right if sign == "." else left
        return self.ARITHMETIC[sign](leading_integer(left), leading_integer(right))

    def run(self, path: Path) -> None:
        lines = [[*line.strip().split(None, 1), "", ""] for line in path.read_text(errors="replace").splitlines()]
        labels = {line[0][:-1]: number for number, line in enumerate(lines) if line[0].endswith(":")}
        partner: dict[int, int] = {}
        opened: list[int] = []
        for number, (word, *_) in enumerate(lines):
            if word in ("else", "endi", "endw") and opened:
                partner[start := opened.pop()] = number
                if word == "endw":
                    partner[number] = start
            if word in ("if", "else", "while"):
                opened.append(number)
        at = -1
        while (at := at + 1) < len(lines):
            word, rest = lines[at][0], lines[at][1].strip()
            self.session.location = f"{path.name}:{at + 1}"
            if word.startswith("$"):
                self.variables[word] = str(self.evaluate(rest[1:]))
            elif word in ("sql", "sql_slow", "sql_error") and rest.rstrip(";") not in ("connect", "close"):
                sql = re.sub(r"\$\w+(\[\d+\]\[\d+\])?", lambda found: self.value(found[0]), rest)
                sql, _, label = sql.partition(" -x ")
                if word == "sql_error":
                    self.session.must_fail(sql)
                elif not label:
                    self.session.must_run(sql, "already exist" if CREATES_AGAIN.match(sql) else "")
                elif self.session.send(sql):
                    at = max(at, labels.get(label.strip(), at))
            elif word == "if":
                body = [(line[0], line[1].strip()) for line in lines[at + 1 : partner[at]]]
                gives_up = all(first != "if" for first, _ in body) and any(
                    first == "return" and second != "0" or first == "goto" and labels.get(second, at) < at
                    for first, second in body
                )
                holds = self.evaluate(rest)
                if gives_up and re.search(r"\$(data|row|cols)", rest):
                    self.session.check(not holds, f"{rest} <- {self.value(rest.split()[0])}")
                if gives_up or not holds:
                    at = partner[at]
            elif word == "else" or word == "while" and not self.evaluate(rest):
                at = partner[at]
            elif word == "endw":
                at = partner[at] - 1
            elif word == "goto":
                at = max(at, labels.get(rest, at))
            elif word == "run" and "checkTaskStatus" not in rest:
                self.run(self.root / rest)
            elif word == "system" and "deploy.sh" in rest:
                self.wipe()
            elif word == "return":
                return

    def wipe(self) -> None:
        """The script asks for an empty server."""
        for kind in ("stream", "database"):
            for name, *_ in self.session.post("", f"show {kind}s").get("data", []):
                self.session.post("", f"drop {kind} `{name}`")
