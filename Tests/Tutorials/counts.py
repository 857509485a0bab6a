"""Counts the rows of states.md, and writes the counts into the manual and the README."""

import collections
import re
import sys
from dataclasses import dataclass
from pathlib import Path

from play import CANNOT, NEEDS, RIGHT, STATES, STOPS, UNCHECKED

ROOT = Path(__file__).resolve().parents[2]


@dataclass
class Row:
    """A row of the table. `percent` is the share of lines played, and `changes` has words such as `mend`."""

    name: str
    state: str
    compared: int
    percent: int
    changes: list[str]

    @staticmethod
    def parse(line: str) -> "Row":
        name, state, compared, share, changes = (cell.strip() for cell in line.split("|")[1:6])
        known: str = next(known for known in STATES if state.startswith(known))
        percent: int = int(share.removesuffix(" %") or 0)
        return Row(name, known, int(compared or 0), percent, re.findall(r"\w+", changes))


def summary(rows: list[Row]) -> str:
    states: collections.Counter[str] = collections.Counter(row.state for row in rows)
    return f"Of {len(rows)}: " + ", ".join(f"{states[state]} {state}" for state in STATES) + "."


def figures(rows: list[Row]) -> dict[Path, dict[str, int]]:
    """Returns the counts of each page, by the text around them. `#` stands for the number."""
    states: collections.Counter[str] = collections.Counter(row.state for row in rows)
    ending: list[Row] = [row for row in rows if row.state in (RIGHT, UNCHECKED)]
    unchanged: int = sum(not row.changes for row in ending)
    readme: dict[str, int] = {
        "Of # of [DolphinDB's tutorials": len(rows) - states[CANNOT],
        ", # run unchanged": unchanged,
        "and # more run with edits": len(ending) - unchanged,
    }
    manual: dict[str, int] = {
        "printed results agree | # |": states[RIGHT],
        "has no results to compare | # |": states[UNCHECKED],
        "Weir does not implement | # |": states[NEEDS],
        "or a different result | # |": states[STOPS],
        "does not apply to Weir | # |": states[CANNOT],
        "Of the # that run to their end": len(ending),
        "their end, # run unchanged": unchanged,
    }
    return {ROOT / "README.md": readme, ROOT / "docs/dolphindb.md": manual}


def with_counts(page: str, counts: dict[str, int]) -> str:
    """Returns the page with these counts. A text that the page does not have exactly once is an error."""
    for text, count in counts.items():
        before, after = text.split("#")
        page, found = re.subn(re.escape(before) + r"\d+" + re.escape(after), f"{before}{count}{after}", page)
        if found != 1:
            raise ValueError(f"the page has `{text}` {found} times")
    return page


def write_pages(rows: list[Row]) -> None:
    for path, counts in figures(rows).items():
        path.write_text(with_counts(path.read_text(), counts))


def main() -> int:
    """Fails if the counts of a page differ from the table."""
    listed: list[str] = (ROOT / "Tests/Tutorials/states.md").read_text().split("|---|\n")[-1].splitlines()
    for path, counts in figures([Row.parse(line) for line in listed]).items():
        if with_counts(path.read_text(), counts) != path.read_text():
            print(f"{path.name} should have these counts: {counts}")
            return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
