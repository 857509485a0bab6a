"""Inlined and compiled script functions give the bits, types, errors and stack traces of the plain mode."""

import json
import os
import random
import subprocess

import pytest

from conftest import BINARY
from spellings.bodies import COLUMNS, Bodies

SEED = int(os.environ.get("WEIR_TEST_SEED", "1"))
ROUNDS = max(1, round(150 * float(os.environ.get("WEIR_TEST_SCALE", "1"))))

# Sevenths round in each addition. One group has a single row, and one only nulls.
SETUP = f"""i = 0..59; h = long(i + {SEED}) * (i + 7) % 601 * (i + 3) % 601
g = int(iif(i == 9, 7, iif(i > 40, 8, h % 6)))
t = table(g, iif(h % 7 == 0 || g == 3, double(), (h % 61 - 20) / 7.0) as d,
  iif(h % 11 == 0, int(), int(h % 9 - 2)) as k, h * 100000000000001 as l, float(h % 13 / 3.0) as f,
  short(h % 5) as n, decimal64(h % 17 / 4.0, 2) as m,
  iif(h % 5 == 0, bool(), h % 3 == 0) as b, symbol(["aa", "", "12"][h % 3]) as s, 2024.01.30 + int(h % 4) as day)
def halved(x, by=2) {{ return x / by }}
"""
WITH_SCALARS = [
    "each({f}, t.{x}, t.{y})",
    "loop({f}, t.{x}, t.{y})",
    "each({f}{{, 2}}, t.{x})",
    "eachRight({f}, 1.5, t.{y})",
    "{f}:EC(t.{x}, t.{y})",
    "eachPre({f}, t.{x})",
    "accumulate({f}, t.{x})",
    "select {f}({x}, {y}) as v from t",
    "select {f}(first({x}), last({y})) as v from t group by g",
]
WITH_VECTORS = [
    "select {f}({x}, {y}) as v from t group by g",
    "select {f}({x}, {y}) / 2 as v from t group by g",
    "select {f}({x}, {y}) as v from t context by g",
    "select {f}({x}, {y}) as v from t pivot by g, n",
    "select {f}({x}, {y}) as v from t group by g % 4",
    "select {f}({x}, {y}) as v from t context by g % 4",
    "moving({f}, (t.{x}, t.{y}), 10, 2)",
    "rolling({f}, (t.{x}, t.{y}), 9, 4)",
    "wj(table(0..11 as g), (select * from t order by g), -1:0, <{f}({x}, {y}) as v>, `g)",
    "contextby({f}, (t.{x}, t.{y}), t.g)",
    "byRow({f}, reshape(t.{x}, 6:10), reshape(t.{y}, 6:10))",
    "each({f}, arrayVector(1 4 9 20 45 60, t.{x}), arrayVector(1 4 9 20 45 60, t.{y}))",
]


def run(folder, scripts, mode):
    """The values and errors of each script."""
    cells = [SETUP, *scripts]
    (folder / "calls.dos").write_text("".join(f"//%% cell {index}\n{cell}\n" for index, cell in enumerate(cells)))
    environment = {**os.environ, "WEIR_EXECUTION_MODE": mode}
    command = [BINARY, "--json", "calls.dos"]
    output = subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True, check=False)
    answers = []
    for record in map(json.loads, output.stdout.splitlines()):
        if "cell" in record:
            answers.append([])
        elif "error" in record or "form" in record:
            answers[-1].append(record)
    assert output.returncode >= 0, f"{cells[len(answers) - 1]}\n{output.stderr[-2000:]}"
    assert len(answers) == len(cells)
    assert answers[0] == []
    return answers[1:]


def compare(folder, scripts, mode="eager"):
    """Returns the number of scripts that fail in both modes."""
    expected, found = run(folder, scripts, "plain"), run(folder, scripts, mode)
    failures = [
        f"{script}\ngives    {str(own)[:900]}\nexpected {str(wanted)[:900]}"
        for script, wanted, own in zip(scripts, expected, found, strict=True)
        if own != wanted
    ]
    assert not failures, f"seed {SEED}, {len(failures)} failures\n\n" + "\n\n".join(sorted(failures, key=len)[:5])
    return sum(any("error" in record for record in answer) for answer in expected)


def random_scripts(takes_vectors, count):
    chance = random.Random(f"{SEED} {takes_vectors}")
    scripts = []
    for number in range(count):
        call = chance.choice(WITH_VECTORS if takes_vectors else WITH_SCALARS)
        x, y = chance.choices(list(COLUMNS), list(COLUMNS.values()), k=2)
        definition = Bodies(chance, takes_vectors).definition(f"f{number}", may_give_vector="context" in call)
        scripts.append(f"{definition}\n{call.format(f=f'f{number}', x=x, y=y)}")
    return scripts


@pytest.mark.optimised
@pytest.mark.parametrize("takes_vectors", [False, True], ids=["scalars", "vectors"])
def test_random_functions(takes_vectors, tmp_path):
    scripts = random_scripts(takes_vectors, 4 * ROUNDS)
    assert 0 < compare(tmp_path, scripts) < len(scripts) / 2


def test_many_batches_on_threads(tmp_path):
    scripts = [
        "u = table((0..69999) / 20 as g, (0..69999) % 997 / 7.0 as x, 0..69999 as id)",
        "defg above(x) { return sum(x[x > avg(x)]) }\nexec above(x) from u group by g",
        "def scaled(x) { r = ratios(x); return r - med(r) }\nexec scaled(x) from u context by g",
        "def late(i) { if (i < 60000) return i; return 0.5 }\neach(late, u.id)",
        "def inner(i) { if (i % 30000 == 29999) throw string(i); return i }\neach(i -> inner(i) + 1, u.id)",
        "def square(i) { m = decimal32(i, 0); return decimal32(m, 5) }\nexec square(id) from u",
        "def label(i) { n = i % 7; return string(n) + 'a' }\nexec label(id) from u",
    ]
    assert compare(tmp_path, scripts, "normal") == 2


NOTES = {
    "r = x[x > 0]; if (size(r) == 0) return 0; return sum(r)": "inlined: `own`",
    "if (size(x) > 99) return rand(1); return sum(x)": "inlined: `own`",
    "if (size(x) > 2) return rand(1); return sum(x)": "`own` is not inlined: `rand(1)` may have side effects",
    "s = 0; for (v in x) s += v; return s": "`own` is not inlined: it has a loop",
    "return sum(x) + rand(1)": "`own` is not inlined: `rand(1)` may have side effects",
    "return size(x) < 2 ? 0 : own(x[1:])": "`own` is not inlined: it is recursive",
}


@pytest.mark.parametrize("item", ["own(d) from t group by g", "moving(own, d, 3) from t"])
def test_explain_names_the_function_and_the_reason(item):
    for body, note in NOTES.items():
        command = [BINARY, "-c", f"{SETUP}defg own(x) {{ {body} }}\nexplain select {item}"]
        environment = {**os.environ, "WEIR_EXECUTION_MODE": "eager"}
        assert note in subprocess.run(command, env=environment, capture_output=True, text=True, check=True).stdout


def test_a_warning_counts_each_lost_value_once():
    script = 'def parsed(s) { return int(s) + 1 }\nsum(each(parsed, take(["12x", "7"], 2000)))'
    plain, normal = (
        subprocess.run([BINARY, *options, "-c", script], capture_output=True, text=True, check=True).stderr
        for options in (["--plain"], [])
    )
    assert "1000 " in plain
    assert normal == plain


def test_row_functions_of_long_groups_are_inlined():
    script = """x = 1..400
    t = table(x % 10 as g, fixedLengthArrayVector(x, x % 7) as levels)
    def own(levels) { return mavg(rowSum(levels) - rowMax(levels), 3) }
    expected = exec mavg(min(levels[0], levels[1]), 3) from t context by g
    print(eqObj((exec own(levels) from t context by g), expected, 9))
    explain select own(levels) from t context by g"""
    environment = {**os.environ, "WEIR_EXECUTION_MODE": "eager"}
    output = subprocess.run([BINARY, "-c", script], env=environment, capture_output=True, text=True, check=True).stdout
    assert output.startswith("true")
    assert "inlined: `own`" in output
