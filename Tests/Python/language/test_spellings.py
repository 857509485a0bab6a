"""An item has one value, however a program spells it, whatever stands beside it, and in every execution mode.

The expected value is that of the item alone, with literals, in the plain mode.
"""

import json
import math
import os
import random
import subprocess

import pytest

from conftest import BINARY
from spellings import series
from spellings.places import PLACES, SETUP, SOURCES, directly, from_with
from spellings.spellings import as_literals
from spellings.terms import Terms, calls, twins

SEED = int(os.environ.get("WEIR_TEST_SEED", "1"))
ROUNDS = max(1, round(12 * float(os.environ.get("WEIR_TEST_SCALE", "1"))))


def run(folder, scripts, mode):
    """The columns of each script's last table, each with its type; the message for an error."""
    cells = [SETUP.replace("SEED", str(SEED)), *scripts]
    (folder / f"{mode}.dos").write_text("".join(f"//%% cell {index}\n{cell}\n" for index, cell in enumerate(cells)))
    command = [BINARY, "--json", f"{mode}.dos"]
    environment = {**os.environ, "WEIR_EXECUTION_MODE": mode, "TZ": "UTC"}
    output = subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True, check=False).stdout
    answers = []
    for record in map(json.loads, output.splitlines()):
        if "cell" in record:
            answers.append(None)
        elif "error" in record:
            answers[-1] = record["error"]["message"]
        elif record.get("form") == "table":
            answers[-1] = [(column["type"], column["data"]) for column in record["columns"]]
    assert len(answers) == len(cells), f"the process ended in:\n{cells[len(answers) - 1]}"
    assert not isinstance(answers[0], str), answers[0]
    return answers[1:]


def is_close(found, expected):
    """The order of additions may change the last digits. JSON writes a whole DOUBLE as an integer."""
    if {type(found), type(expected)} in ({float}, {int, float}):
        return math.isclose(found, expected, rel_tol=1e-11, abs_tol=1e-11)
    if isinstance(found, list | tuple) and isinstance(expected, list | tuple):
        return len(found) == len(expected) and all(map(is_close, found, expected))
    return found == expected


def values(answer):
    """The columns without their types; None for an error."""
    return [data for _, data in answer] if isinstance(answer, list) else None


@pytest.mark.optimised
@pytest.mark.parametrize("place", PLACES, ids=lambda place: place.name)
def test_an_item_has_one_value(place, tmp_path):
    chance = random.Random(f"{SEED} {place.name}")
    alone, variants = [], []
    for _ in range(ROUNDS):
        first = getattr(Terms(chance, place.is_series), place.terms)()
        terms = [first, *twins(first, chance)]
        for term in terms:
            alone.append(place.script(as_literals([term], chance, ""), 1, len(alone), directly))
        for spelling in place.spellings:
            suffix = len(variants)
            source = chance.choice(SOURCES)
            # Without a clause of TDengine, `with` has the script's functions and types: see `series.DIFFERENCES`.
            is_script = source is from_with and place.is_series and not place.has_series_clause
            if is_script and calls(first, "last"):
                source, is_script = directly, False
            spelled = spelling(terms, chance, suffix)
            script = place.script(spelled, len(terms), suffix, source)
            variants.append((script, len(alone) - len(terms), spelled.keeps_types and not is_script))
    expected = run(tmp_path, alone, "plain")
    assert [
        (script, answer) for script, answer in zip(alone, expected, strict=True) if not isinstance(answer, list)
    ] == []
    assert any(expected[index] != expected[index + 1] for index in range(0, len(alone), 3)), "no twin differs"
    failures = []
    for mode in ["normal", "eager", "plain"]:
        answers = run(tmp_path, [script for script, *_ in variants], mode)
        for (script, index, keeps_types), found in zip(variants, answers, strict=True):
            wanted = [column for answer in expected[index : index + 3] for column in answer]
            if not (is_close(found, wanted) if keeps_types else is_close(values(found), values(wanted))):
                failures.append(f"{mode} mode:\n{script}\ngives    {found}\nexpected {wanted}")
    assert not failures, f"seed {SEED}, {len(failures)} failures\n\n" + "\n\n".join(sorted(failures, key=len)[:3])


@pytest.mark.optimised
@pytest.mark.parametrize("ways", [series.WITH_SERIES_RULES, series.WITH_SCRIPT_RULES], ids=["with", "parameter"])
def test_the_way_to_a_time_series_table_changes_no_answer(ways, tmp_path):
    """A subquery and `with` answer as the table does. A parameter and `seriesTable` answer as a copy of it does."""
    chance = random.Random(f"{SEED} {ways[0].__name__}")
    setup = series.setup(chance)
    is_series = ways is series.WITH_SERIES_RULES
    tables = [("plant.meters", 10**3), ("fine.meters", 10**6)] * 4 * ROUNDS
    queries = [(series.Queries(chance, is_series, ticks).query(), table) for table, ticks in tables]
    _, *expected = run(tmp_path, [setup, *(ways[0](*query) for query in queries)], "plain")
    assert [(query, answer) for query, answer in zip(queries, expected, strict=True) if values(answer) is None] == []
    variants = [(way(*query), answer) for query, answer in zip(queries, expected, strict=True) for way in ways[1:]]
    failures = []
    for mode in ["normal", "eager", "plain"]:
        _, *answers = run(tmp_path, [setup, *(script for script, _ in variants)], mode)
        for (script, wanted), found in zip(variants, answers, strict=True):
            if not (is_close(values(found), values(wanted)) if is_series else is_close(found, wanted)):
                failures.append(f"{mode} mode:\n{script}\ngives    {found}\nexpected {wanted}")
    assert not failures, f"seed {SEED}, {len(failures)} failures\n\n" + "\n\n".join(sorted(failures, key=len)[:3])


@pytest.mark.parametrize("mode", ["normal", "eager", "plain"])
def test_the_differences_between_the_ways_to_a_time_series_table(mode, tmp_path):
    expected = {}
    for query, named, common, script in series.DIFFERENCES.values():
        expected |= {way(query, "cask"): named for way in [series.by_name, series.by_subquery]}
        expected |= {way(query, "cask"): common for way in [series.by_with, series.by_two_withs]}
        expected |= {way(query, "cask"): script for way in series.WITH_SCRIPT_RULES}
    _, *answers = run(tmp_path, [series.setup(random.Random(SEED)), *expected], mode)
    assert dict(zip(expected, map(values, answers), strict=True)) == expected
