"""The processor time of a single row does not grow with the rule sets and formulas that the row does not use."""

import resource
import subprocess
from pathlib import Path

import pytest

from conftest import BINARY

RULE_SETS = """rules = dict(INT, ANY); rules[int(NULL)] = [<x > 0>]
for (i in 1..n) rules[i] = [<x > 1>]
e = createRuleEngine(`e, rules, table(1:0, `id`x, [INT, INT]), [`id],
  table(1:0, `id`rule, [INT, INT]), ruleSetColumn=`id)
for (i in 0:10000) insert into e values (i % 100 + 1, i)"""
FORMULAS = """def formula(i) {
  return dict(`outputName`formula`x, (["p" + string(i), "next"], <x + 1>, ["p" + string(i), "price"]))
}
e = createReactiveStatelessEngine(`e, loop(formula, 1..n), table(1:0, `product`metric`value, [STRING, STRING, DOUBLE]))
for (i in 1..n) insert into e values ("p" + string(i), "price", 1)"""


def seconds(script: str, count: int, folder: Path) -> float:
    job = folder / "job.dos"
    job.write_text(f"n = {count}\n{script}\n")
    before = resource.getrusage(resource.RUSAGE_CHILDREN).ru_utime
    subprocess.run([BINARY, job], check=True, stdout=subprocess.DEVNULL, timeout=300)
    return resource.getrusage(resource.RUSAGE_CHILDREN).ru_utime - before


# The second script also has ten times as many rows.
@pytest.mark.parametrize(("script", "factor"), [(RULE_SETS, 5), (FORMULAS, 30)], ids=["rule sets", "formulas"])
def test_a_row_costs_the_same_beside_ten_times_as_many(script: str, factor: int, tmp_path: Path) -> None:
    assert seconds(script, 5000, tmp_path) < factor * max(seconds(script, 500, tmp_path), 0.03)
