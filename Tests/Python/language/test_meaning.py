"""A statement means one thing, however it is spelled, wherever it stands, and whatever text is around it.

Each variant of a random statement gives the rows that SQLite gives. Only a variant that has two readings may be
refused instead: its error then names the ambiguity, and its table is unchanged.
"""

import os
import random
import re
import tempfile
from dataclasses import dataclass, replace
from functools import cached_property
from pathlib import Path

import pytest

from meaning.doors import DOORS, STEPS, Answer, Outcome, run_cells
from meaning.places import PLACES, Place, Script
from meaning.spellings import LIBERTIES, Spelling
from meaning.statements import ROWS, Statement, random_statement

SEED = os.environ.get("WEIR_TEST_SEED", "1")
VARIANTS_PER_PLACE = 600 * float(os.environ.get("WEIR_TEST_SCALE", "1"))
FAILURES_SHOWN = 4
AMBIGUITY = re.compile("is ambiguous|has two meanings")
HOW_TO_REPEAT = {
    "script": "run a script below with `weir --json FILE`",
    "test": "run a script below with `weir test --json FILE`",
    "rest": "send each cell below to /rest/sql, with the database of its `use` in the path",
    "websocket": "send each cell below to /ws, and its `use` first",
}

# The differences that the language itself makes, and that the variants therefore leave out: each has two texts with
# their results. `m` is a table in memory and `d.s` a time-series table; both have one row, in which `v` is 7.
# The variants of `update` and `delete` do have line breaks before signs, comments, rows of constants and metacode.
DIFFERENCES = {
    "constants make a vector where no rows change": ("sum(3 -2 * 2)", 2, "select 3 -2 * 2 from d.s", -1),
    "a minus after a mere function begins its argument": ("abs -2", 2, "abs = 5; abs -2", 3),
    "two minuses open a comment in time-series SQL": ("select v--1 from m", 8, "select v from d.s where v = 7--1", 7),
    "integers divide to an integer in scripts": ("select v / 2 from m", 3, "select v / 2 from d.s", 3.5),
    "null is the smallest value in scripts": ("select NULL < v from m", True, "select NULL < v from d.s", None),
    "the case of a variable matters": ("x = 1; X = 2; x", 1, "select V from D.S", 7),
    "`seriesTable` gives an ordinary table": (
        "select v / 2 from seriesTable('d.s')",
        3,
        "select v / 2 from (select v from d.s)",
        3.5,
    ),
    "outside of SQL a line break ends what is complete": ("7\n- 2", -2, "7 -\n2", 5),
    "`>` at the end of a line closes metacode": ("c = <7 >\n-2", -2, "eval(<7 > -2>)", True),
    "outside of queries `in` binds like a product": ("2 + 5 in [7]", 2, "select 2 + 5 in [7] from m", True),
    "`all` before a bracket is a call": ("select all (v) from m", True, "select all v from m", 7),
    "a function that is no name takes all after a blank": ("add{1} (3) * 2", 7, "add{1}(3) * 2", 8),
}


@dataclass(frozen=True)
class Variant:
    place: Place
    seed: str
    number: int
    statement: Statement
    liberties: frozenset[str]

    @cached_property
    def spelling(self) -> Spelling:
        return Spelling(self.statement, self.seed, self.liberties, f"d{self.number}", self.place.is_sql_text)

    @cached_property
    def script(self) -> Script:
        return self.place.write(self.spelling)


def random_variant(place_name: str, number: int) -> Variant:
    place, seed = PLACES[place_name], f"{SEED} {place_name} {number}"
    chance = random.Random(f"{seed} variant")
    kind = chance.choices(["select", "update", "delete", "expression"], [3, 2.5, 2.5, 1.5])[0]
    # A `select` without `from` is time-series SQL only where all text is.
    is_series = place.is_sql_text if kind == "expression" else chance.random() < (0.8 if place.is_sql_text else 0.5)
    liberties = {liberty for liberty, share in LIBERTIES.items() if chance.random() < share}
    statement = random_statement(seed, kind, is_series)
    return Variant(place, seed, number, statement, (place.needs | liberties) - place.lacks)


def are_equal(answer: Answer, rows: list[tuple], is_ordered: bool = False) -> bool:
    def normalize(rows):
        rounded = [tuple(round(float(v), 6) if isinstance(v, int | float) else v for v in row) for row in rows]
        return [repr(row).replace("-0.0,", "0.0,").replace("-0.0)", "0.0)") for row in rounded]

    if isinstance(answer, str):
        return False
    return normalize(answer) == normalize(rows) if is_ordered else sorted(normalize(answer)) == sorted(normalize(rows))


def fault(variant: Variant, outcome: Outcome) -> str | None:
    statement, is_refused = variant.statement, isinstance(outcome.action, str)
    if isinstance(outcome.setup, str):
        return f"refused setup: {outcome.setup}"
    if is_refused and not (variant.spelling.may_be_ambiguous and AMBIGUITY.search(outcome.action)):
        return f"refused: {outcome.action}"
    table = ROWS["a"] if is_refused else statement.table
    if statement.changes_table and not are_equal(outcome.check, table):
        return f"wrong table: {outcome.check}\nexpected: {table}"
    if not statement.changes_table and not is_refused:
        if not are_equal(outcome.action, statement.rows, statement.is_ordered):
            return f"wrong rows: {outcome.action}\nexpected: {statement.rows}"
    # A refused text may also have been the one that makes the database.
    return f"refused cleanup: {outcome.cleanup}" if isinstance(outcome.cleanup, str) and not is_refused else None


def faults(variants: list[Variant], directory: Path) -> list[str | None]:
    door = DOORS[variants[0].place.door]
    outcomes = door(Path(tempfile.mkdtemp(dir=directory)), [variant.script for variant in variants])
    return [fault(variant, outcome) for variant, outcome in zip(variants, outcomes, strict=True)]


def reduce(failures: list[tuple[Variant, str]], directory: Path) -> list[tuple[Variant, str]]:
    """Takes from each variant every liberty without which it still fails in the same way."""
    failures = list(failures)
    for liberty in sorted(set(LIBERTIES) - failures[0][0].place.needs):
        plainer = [replace(variant, liberties=variant.liberties - {liberty}) for variant, _ in failures]
        for index, problem in enumerate(faults(plainer, directory)):
            if problem and problem.partition(":")[0] == failures[index][1].partition(":")[0]:
                failures[index] = plainer[index], problem
    return failures


def describe(variant: Variant, problem: str) -> str:
    script = variant.script
    lines = [f"--- variant {variant.number}, with {', '.join(sorted(variant.liberties)) or 'no liberty'}", problem]
    lines += [f"// the file {name}\n{text}" for name, text in script.files.items()]
    if script.stored:
        lines += ["// an earlier process with the same --home", script.stored, "// the next process"]
    cell = '@testing: case="{}"' if variant.place.door == "test" else "//%% cell {}"
    lines += [f"{cell.format(step)}\n{text}" for step in STEPS[:-1] if (text := getattr(script, step))]
    return "\n".join(lines)


@pytest.mark.optimised
@pytest.mark.parametrize("place", PLACES)
def test_each_variant_gives_the_same_rows(place, tmp_path):
    count = max(1, round(VARIANTS_PER_PLACE * PLACES[place].share))
    variants = [random_variant(place, number) for number in range(count)]
    failures = [pair for pair in zip(variants, faults(variants, tmp_path), strict=True) if pair[1]]
    if not failures:
        return
    wrong_count = sum(problem.startswith("wrong") for _, problem in failures)
    failures.sort(key=lambda pair: (not pair[1].startswith("wrong"), len(pair[0].statement.template)))
    shown = [describe(*pair) for pair in reduce(failures[:FAILURES_SHOWN], tmp_path)]
    summary = f"{place}, seed {SEED}: {len(failures)} of {count} variants fail, {wrong_count} of them with other rows"
    pytest.fail(
        "\n\n".join([summary, f"To repeat a failure, {HOW_TO_REPEAT[PLACES[place].door]}.", *shown]), pytrace=False
    )


@pytest.mark.parametrize("difference", DIFFERENCES)
def test_the_language_makes_a_difference(difference, tmp_path):
    first, first_result, second, second_result = DIFFERENCES[difference]
    tables = "create database d; create table d.s (ts timestamp, v int); insert into d.s values (now, 7);"
    answers = run_cells(tmp_path, [tables, "m = table(7 as v)", first, second])
    assert answers == [[], [], [(first_result,)], [(second_result,)]]
