"""The kernels for decimals, array vectors, text and matrices agree with simple models."""

import ctypes.util
import json
import math
import operator
import os
import random
import signal
import subprocess
import time
from fractions import Fraction

import numpy as np
import pytest

from conftest import BINARY

MODES = pytest.mark.parametrize("mode", ["plain", "eager"])


def answers(setup, expressions, mode="normal", **environment):
    script = setup + "\n" + "\n".join(f"print(toStdJson({text}))" for text in expressions)
    environment = os.environ | {"WEIR_EXECUTION_MODE": mode, "WEIR_THREADS": "3"} | environment
    done = subprocess.run([BINARY, "-c", script], env=environment, capture_output=True, text=True, timeout=600)
    assert done.returncode == 0, done.stderr
    return dict(zip(expressions, map(json.loads, done.stdout.splitlines()), strict=True))


def decimal_text(value, scale):
    if value is None:
        return ""
    digits = str(abs(int(value * 10**scale))).zfill(scale + 1)
    return "-" * (value < 0) + (f"{digits[:-scale]}.{digits[-scale:]}" if scale else digits)


def nearest(value, scale):
    return Fraction(math.floor(abs(value) * 10**scale + Fraction(1, 2)), 10**scale) * (-1 if value < 0 else 1)


@pytest.mark.parametrize(("bits", "digits"), [(32, 7), (64, 17), (128, 30)])
def test_decimals_are_exact(bits, digits):
    draw = random.Random(bits)
    x = [Fraction(draw.randint(-(10**size), 10**size), 1000) for size in draw.choices(range(digits), k=200)]
    x += [Fraction(5, 2), Fraction(-1, 20), None]
    y = [Fraction(draw.randint(-30, 30), 10) for _ in x]

    def paired(function):
        return [None if a is None else function(a, b) for a, b in zip(x, y, strict=True)]

    expected = {
        "x + y": paired(operator.add),
        "x - y": paired(operator.sub),
        "x * y": paired(operator.mul),
        "x / y": paired(lambda a, b: Fraction(int(a / b * 1000), 1000) if b else None),
        "x % y": paired(lambda a, b: a % b if b else None),
        "int(x < y)": [int(a is None or a < b) for a, b in zip(x, y, strict=True)],
        "round(x, 1)": paired(lambda a, _: nearest(a, 1)),
        "decimal128(x, 2)": paired(lambda a, _: nearest(a, 2)),
        "floor(x)": paired(lambda a, _: math.floor(a) if abs(a) < 2**63 else None),
        "short(x)": paired(lambda a, _: nearest(a, 0) if abs(nearest(a, 0)) < 2**15 else None),
        "lowerBound(sort(x), y)": [sum(a is None or a < b for a in x) for b in y],
    }
    for function in (sum, min, max):
        values = [function(a for a in x[group::3] if a is not None) for group in range(3)]
        expected[f"(select {function.__name__}(x) as v from t group by g order by g).v"] = values
    setup = f"""x = decimal{bits}({json.dumps([decimal_text(a, 3) for a in x])}, 3)
    y = decimal32({json.dumps([decimal_text(b, 1) for b in y])}, 1); t = table(til(size(x)) % 3 as g, x)"""
    found = answers(setup, [f"string({text})" for text in [*expected, "double(x)"]], "eager")
    for text, values in expected.items():
        assert [Fraction(own) if own else None for own in found[f"string({text})"]] == values, text
    assert list(map(float, found["string(double(x))"][:-1])) == pytest.approx(list(map(float, x[:-1])), rel=1e-15)


@MODES
def test_array_vectors_are_computed_row_by_row(mode):
    draw = random.Random(1)
    rows = [[draw.randint(1, 9), *draw.choices([None, *range(6)], k=draw.randint(0, 5))] for _ in range(70)]

    def at(row, index):
        return row[index] if index is not None and 0 <= index < len(row) else None

    def total(row):
        return sum(value or 0 for value in row)

    models = {
        "a[2]": lambda row: at(row, 2),
        "a[0:1]": lambda row: row[:1],
        "a[1:4]": lambda row: [at(row, index) for index in (1, 2, 3)],
        "a[3:1]": lambda row: [at(row, 2), at(row, 1)],
        "a[2:]": lambda row: row[2:],
        "a[a > 3]": lambda row: [value for value in row if (value or 0) > 3],
        "rowSum(a[0:3] * 2) + 1": lambda row: 2 * total(row[:3]) + 1,
        "rowSum(iif(a > 3, a * a[0], 0))": lambda row: sum(value * row[0] for value in row if (value or 0) > 3),
        "rowWsum(a[0:2], 10 1)": lambda row: 10 * row[0] + total(row[1:2]),
        "rowAt(a, a)": lambda row: [at(row, index) for index in row],
        "rowPrev(a)": lambda row: [None, *row[:-1]],
        "rowCumsum(a)": lambda row: [total(row[: end + 1]) for end in range(len(row))],
    }
    expected = {f"exec {text} from t": list(map(model, rows)) for text, model in models.items()}
    expected["exec a from t order by i desc"] = rows[::-1]
    expected["(select sum(a) as v from t group by i % 2).v"] = [sum(map(total, rows[group::2])) for group in (0, 1)]
    values = json.dumps(sum(rows, [])).replace("null", "NULL")
    setup = f"t = table(til(70) as i, arrayVector(cumsum({list(map(len, rows))}), {values}) as a)"
    assert answers(setup, expected, mode) == expected


@MODES
@pytest.mark.parametrize("delimiter", ["|", "||", "ä"])
def test_split(mode, delimiter):
    draw = random.Random(2)
    lines = ["".join(draw.choices("ab||ä", k=draw.randint(0, 40))) for _ in range(60)]
    parts = [line.split(delimiter) for line in lines]
    second = [[*own, ""][1] for own in parts]
    setup = f"p = split({json.dumps(lines, ensure_ascii=False)}, {json.dumps(delimiter, ensure_ascii=False)})"
    # Printing `p` makes its vectors, so the last index takes another path than the first.
    expected = {"p[1]": second, "subarray(p, 5:9)[1]": second[5:9], "p": parts, "p[0 + 1]": second}
    assert answers(setup, expected, mode) == expected


@MODES
def test_json_messages(mode):
    draw = random.Random(3)
    records = [
        {"n": row, "x": row + 0.25, "s": draw.choice(["a", 'q"\n', "ü"]), "b": row % 2 == 0, "l": [row, 1]}
        for row in range(40)
    ]
    records[25]["n"] = 2.5
    del records[30]["x"]
    records[31] = {"inner": {"n": 0}} | dict(reversed(records[31].items()))
    setup = f"m = {json.dumps([json.dumps(record) for record in records])}; t = parseJsonTable(m)"
    expected = {f"t.{key}": [record.get(key) for record in records] for key in records[0]}
    expected['jsonExtract(m, ("l", -2), "int")'] = list(range(40))
    expected['jsonExtract(m, "s", "string")'] = expected["t.s"]
    assert answers(setup, expected, mode) == expected


def test_regressions_by_group_have_the_bits_of_the_general_solver():
    setup = """i = 1..300; g = int(sqrt(i)); x = iif(g == 5, 1.0, sin(i))
    t = table(g, x, iif(g == 7, 2 * x, cos(i * i)) + 1e6 as z, iif(i % 11 == 0, int(), i * i % 17) as y)"""
    calls = ["ols(y, x)[0]", "ols(y, (x, z))[2]", "ols(y, [x, z], false)[1]", "ols(y, matrix(x, z))[1]", "ols(y, x)[2]"]
    calls.append("ols(y, x, true, 1)[`factor][1]")
    queries = [f"string((select {call} as v from t group by g).v)" for call in calls]
    assert answers(setup, queries, "eager") == answers(setup, queries, "plain")


@pytest.mark.optimised
def test_large_matrices_agree_with_numpy_and_without_openblas():
    def numbers(rows, columns):
        return (np.arange(1, rows * columns + 1) ** 2 * 7919 % 100003 / 128).reshape(columns, rows).T

    setup = """def numbers(rows, columns) {
      i = 1l..(rows * columns); return (i * i * 7919 % 100003 \\ 128)$rows:columns
    }
    def probe(x) { return string(flatten(x)[til(size(x) / 37 + 1) * 37 % size(x)]) }
    m = numbers(130, 130); tall = numbers(530, 130); e = eig(m); u, s, v = svd(numbers(130, 140), false)"""
    m, tall = numbers(130, 130), numbers(530, 130)
    expected = {
        "tall ** m": tall @ m,
        "inverse(m)": np.linalg.inv(m),
        "[det(m / 1000)]": np.linalg.det(m / 1000),
        "cholesky(m ** transpose(m))": np.linalg.cholesky(m @ m.T),
        "qr(m)[0]": np.linalg.qr(m)[0],
        "e.values": np.linalg.eigvalsh(m),
        "s": np.linalg.svd(numbers(130, 140), compute_uv=False),
        "svd(m, computeUV=false)": np.linalg.svd(m, compute_uv=False),
        "covarMatrix(tall + 1e12)": np.cov(tall.T),
        "corrMatrix(tall)": np.corrcoef(tall.T),
    }
    texts = [*expected, "e.vectors", "u", "v"]
    probes = [f"probe({text})" for text in texts]
    found, own = answers(setup, probes), answers(setup, probes, WEIR_OPENBLAS="")
    assert found == answers(setup, probes, WEIR_THREADS="1")
    if ctypes.util.find_library("openblas"):
        assert found != own, "the library was not used"
    for text, probe in zip(texts, probes, strict=True):
        values = np.array(found[probe], float)
        tolerance = {"rtol": 0, "atol": 1e-8 * abs(values).max(), "err_msg": text}
        np.testing.assert_allclose(np.array(own[probe], float), values, **tolerance)
        if text in expected:
            flat = np.ravel(expected[text], order="F")
            np.testing.assert_allclose(flat[np.arange(len(values)) * 37 % len(flat)], values, **tolerance)


def test_long_columns_of_floats_compare_as_their_elements_do():
    setup = """special = [double(), double("-inf"), double("inf"), double("inf") * 0, 0.0, 0.5]
    def agrees(f, convert, a, b) {
      x = sin(1..1100); y = cos(1..1100); x[700] = a; y[700] = b; x = convert(x); y = convert(y)
      return eqObj(f(x, y)[500:1000], f(x[500:1000], y[500:1000])) and f(x, y)[700] == f(x[700], y[700])
    }"""
    calls = [f"agrees{{{name}, {own}}}" for name in ("lt", "le", "eq", "ne", "gt", "ge") for own in ("float", "double")]
    expected = {f"all(flatten(cross({call}, special, special)))": True for call in calls}
    assert answers(setup, expected) == expected


def test_threads_unpack_one_tuple_of_parts():
    setup = """def lastPart(parts, i) { return int(row(parts, i)[1]) }
    def total(round) { return sum(peach(lastPart{split("a," + string(til(2000)), ",")}, 1999 - til(8))) }"""
    assert answers(setup, ["loop(total, 1..10)"]) == {"loop(total, 1..10)": [sum(range(1992, 2000))] * 10}


@pytest.mark.skipif(not ctypes.util.find_library("openblas"), reason="needs OpenBLAS")
def test_an_interrupt_abandons_a_call_of_openblas():
    # The first call loads the library, so the next new thread is that of `svd`.
    script = "det(eye(128)); m = rand(1.0, 1000000)$1000:1000; print(`ready); do { svd(m) } while (true)"
    environment = os.environ | {"WEIR_EXECUTION_MODE": "normal"}
    with subprocess.Popen([BINARY, "-c", script], env=environment, stdout=subprocess.PIPE, text=True) as process:
        try:
            assert "ready\n" in process.stdout
            tasks = f"/proc/{process.pid}/task"
            before = set(os.listdir(tasks))
            deadline = time.monotonic() + 60
            while set(os.listdir(tasks)) <= before:
                assert time.monotonic() < deadline, "the call got no thread"
                time.sleep(0.01)
            process.send_signal(signal.SIGINT)
            assert process.wait(timeout=60) in (130, -signal.SIGINT)
        finally:
            process.kill()


@pytest.mark.parametrize("call", ["rowRank({}, false, 3)", "rowRank({}, true, 2, false, `average, true)"])
def test_rows_are_ranked_in_groups_as_with_a_precision(call):
    setup = "i = 1..40; a = arrayVector(1 3 10 22 40, iif(i % 7 == 0, int(), i * i % 11))"
    queries = [f"string(flatten({text.format('a')}))" for text in (call, call[:-1] + ", precision=9)")]
    counted, ordered = answers(setup, queries, "normal").values()
    assert counted == ordered and len(set(counted)) > 1


def test_running_products_of_decimals_begin_anew_in_each_row():
    expected = {"double(flatten(rowCumprod(a)))": [1.5, 3, 4, 4, 2]}
    assert answers("a = arrayVector(2 5, decimal64(1.5 2 4 NULL 0.5, 2))", expected, "normal") == expected


def test_value_changed_compares_whole_rows():
    expected = {
        f"valueChanged(arrayVector(2 4 6 7, {v}))": [False, False, True, True] for v in ("v", "decimal64(v, 2)")
    }
    assert answers("v = 1 2 1 2 1 3 1", expected, "normal") == expected
