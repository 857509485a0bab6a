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
from spellings.places import PLACES, SETUP, SOURCES, directly
from spellings.spellings import as_literals
from spellings.terms import Terms, twins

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
    """The order of additions may change the last digits."""
    if isinstance(found, float) and isinstance(expected, int | float):
        return math.isclose(found, expected, rel_tol=1e-11, abs_tol=1e-11)
    if isinstance(found, list | tuple) and isinstance(expected, list | tuple):
        return len(found) == len(expected) and all(map(is_close, found, expected))
    return found == expected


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
            script = place.script(spelling(terms, chance, suffix), len(terms), suffix, chance.choice(SOURCES))
            variants.append((script, len(alone) - len(terms)))
    expected = run(tmp_path, alone, "plain")
    assert [
        (script, answer) for script, answer in zip(alone, expected, strict=True) if not isinstance(answer, list)
    ] == []
    assert any(expected[index] != expected[index + 1] for index in range(0, len(alone), 3)), "no twin differs"
    failures = []
    for mode in ["normal", "eager", "plain"]:
        answers = run(tmp_path, [script for script, _ in variants], mode)
        for (script, index), found in zip(variants, answers, strict=True):
            wanted = [column for answer in expected[index : index + 3] for column in answer]
            if not is_close(found, wanted):
                failures.append(f"{mode} mode:\n{script}\ngives    {found}\nexpected {wanted}")
    assert not failures, f"seed {SEED}, {len(failures)} failures\n\n" + "\n\n".join(sorted(failures, key=len)[:3])
