"""Every operator gives the same bits for scalars, in loops, in functions and for vectors.

The script writes each result with `writeObject`, which keeps its type and its bytes. All NaNs count as one value,
because the processor chooses their sign. `WEIR_TEST_SEED` draws other operands.

Four rules of the language depend on the form. A scalar BOOL that decides `&&` or `||` alone keeps the right operand
from being evaluated. One product of decimals that needs a wider type widens its whole vector. In a query, only the
functions wrap an integer that overflows. Only some forms refuse to compare a date with an implausible number.
"""

import itertools
import math
import os
import random
import struct
import subprocess
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from conftest import BINARY

SEED: int = int(os.environ.get("WEIR_TEST_SEED", "1"))
ROWS: int = 48
INFINITY: str = "(1e300 * 1e300)"
NAN: str = f"({INFINITY} * 0)"
FRACTIONS: list[str] = ["NULL", NAN, INFINITY, f"-{INFINITY}", "0.0", "(0.0 * -1)", "10.5", "0.05", "-4.0", "2.0"]


def integer(bits: int) -> Callable[[random.Random], str]:
    return lambda draw: f"{draw.choice([-1, 1]) * draw.getrandbits(draw.randint(1, bits - 1))}l"


def fraction(exponent: int) -> Callable[[random.Random], str]:
    def drawn(draw: random.Random) -> str:
        scale: float = 10.0 ** draw.choice([0, 0, 1, 15, draw.randint(-exponent, exponent)])
        return f"{round(draw.uniform(-9, 9), draw.choice([1, 2, 17])) * scale:.17e}".replace("e+", "e")

    return drawn


def ends(bits: int) -> list[str]:
    return ["NULL", "0", "1", "-1", f"{2 ** (bits - 1) - 1}l", f"-{2 ** (bits - 1) - 1}l"]


# For each type: its conversion, the operands that every run has, and a generator of others.
TYPES: dict[str, tuple[str, list[str], Callable[[random.Random], str]]] = {
    "BOOL": ("bool({})", ["NULL", "0", "1"], lambda draw: draw.choice("01")),
    "CHAR": ("char({})", ends(8), integer(8)),
    "SHORT": ("short({})", ends(16), integer(16)),
    "INT": ("int({})", ends(32), integer(32)),
    "LONG": ("long({})", ends(64), integer(64)),
    "FLOAT": ("float([{}])[0]", [*FRACTIONS, "3e38"], fraction(36)),
    "DOUBLE": ("double({})", [*FRACTIONS, "1e308"], fraction(300)),
    "DECIMAL32": ("decimal32({}, 2)", ["NULL", "0", "10.5", "0.05", "-21000000"], integer(16)),
    "DECIMAL64": ("decimal64({}, 3)", ["NULL", "0", "10.5", "-0.05", "9000000000000000l"], integer(32)),
    "DECIMAL128": ("decimal128({}, 5)", ["NULL", "0", "10.5", "-0.05"], integer(48)),
    "DATE": ("date({})", ["NULL", "0", "-1", "2147483647"], integer(16)),
    "MONTH": ("month({})", ["NULL", "24290"], integer(16)),
    "MINUTE": ("minute({})", ["NULL", "0", "1439"], lambda draw: str(draw.randrange(1440))),
    "SECOND": ("second({})", ["NULL", "0", "86399"], lambda draw: str(draw.randrange(86400))),
    "TIME": ("time({})", ["NULL", "0", "86399999"], lambda draw: str(draw.randrange(86400000))),
    "NANOTIME": ("nanotime({})", ["NULL", "0"], lambda draw: f"{draw.randrange(86400 * 10**9)}l"),
    "DATEHOUR": ("datehour({})", ["NULL", "0", "-1"], integer(20)),
    "DATETIME": ("datetime({})", ["NULL", "0", "-1", "2147483647"], integer(32)),
    "TIMESTAMP": ("timestamp({})", ["NULL", "0", "-1", "9000000000000000000l"], integer(42)),
    "NANOTIMESTAMP": ("nanotimestamp({})", ["NULL", "0", "-1"], integer(63)),
    "STRING": ("string({})", ['""', '"a"', '"B"', '"true"', '"a string that is on the heap"'], integer(8)),
}
NUMBERS: list[str] = list(TYPES)[:7]
DATES: list[str] = ["DATE", "MONTH", "DATEHOUR", "DATETIME", "TIMESTAMP", "NANOTIMESTAMP"]

# Each operator with its function, if it has one, and whether it has a form such as `x += y`.
OPERATORS: dict[str, tuple[str, bool]] = {
    **{f"x {sign} y": (f"{name}(x, y)", True) for sign, name in zip("+-*/", ["add", "sub", "mul", "div"], strict=True)},
    "x \\ y": ("ratio(x, y)", True),
    "x % y": ("mod(x, y)", False),
    "x < y": ("lt(x, y)", False),
    "x <= y": ("le(x, y)", False),
    "x == y": ("eq(x, y)", False),
    "x != y": ("ne(x, y)", False),
    "x >= y": ("ge(x, y)", False),
    "x > y": ("gt(x, y)", False),
    "x & y": ("bitAnd(x, y)", False),
    "x | y": ("bitOr(x, y)", False),
    "x ^ y": ("bitXor(x, y)", False),
    "x << y": ("lshift(x, y)", False),
    "x >> y": ("rshift(x, y)", False),
    "x && y": ("and(x, y)", False),
    "x || y": ("", False),
    "x or y": ("or(x, y)", False),
    "x xor y": ("xor(x, y)", False),
    "x pow y": ("pow(x, y)", False),
    "-x": ("neg(x)", False),
    "!x": ("not(x)", False),
}
COMPARISONS: list[str] = [f"x {sign} y" for sign in ["<", "<=", "==", "!=", ">=", ">"]]
# The left operand that decides alone, and the result.
SHORT_CIRCUITS: dict[str, tuple[str, str]] = {
    "x && y": ("bool(0)", "1 00"),
    "x || y": ("bool(1)", "1 01"),
    "x or y": ("bool(1)", "1 01"),
}

# The statement of each way sets `r` for the row `i`. Each pair of types gets its own functions, because a loop is
# compiled for only a few.
WAYS: dict[str, str] = {
    "vectors of one row": "x = [xs[i]]; y = [ys[i]]; r = ({operator})[0]",
    "scalars": "x = xs[i]; y = ys[i]; r = {operator}",
    "computed scalars": "r = {computed}",
    "the function": "x = xs[i]; y = ys[i]; r = {function}",
    "a script function": "r = once(xs[i], ys[i])",
    "an assignment": "x = xs[i]; y = ys[i]; {assignment}; r = x",
    "a condition": "x = xs[i]; y = ys[i]; if ({operator}) {{ r = true }} else {{ r = false }}",
    "a vector and a scalar": "x = [xs[i]]; y = ys[i]; r = ({operator})[0]",
    "a scalar and a vector": "x = xs[i]; y = [ys[i]]; r = ({operator})[0]",
}
WHOLE: dict[str, str] = {
    "vectors": "once(xs, ys)",
    "each": "each(once, xs, ys)",
    "a query": "exec {operator} as r from table(xs as x, ys as y)",
}
EVALUATE_BOTH: list[str] = ["vectors of one row", "the function", "a vector and a scalar", "vectors", "a query"]
ERROR: str = "18 " + b"error\0".hex()
WIDTHS: dict[int, int] = {0: 1, 1: 1, 2: 1, 3: 2, 5: 8, 12: 8, 13: 8, 14: 8, 16: 8, 37: 8, 38: 12, 39: 20}


def scalars(data: bytes) -> Iterator[str]:
    """Yields the type and the value of each scalar in a file of `writeObject`."""
    start: int = 0
    while start < len(data):
        kind: int = data[start]
        end: int = data.index(0, start + 2) + 1 if kind in (17, 18) else start + 2 + WIDTHS.get(kind, 4)
        value: bytes = data[start + 2 : end]
        if kind in (15, 16):
            number: float = struct.unpack("<f" if kind == 15 else "<d", value)[0]
            yield f"{kind} {'NaN' if math.isnan(number) else repr(number)}"
        elif kind in (37, 38, 39):
            units: int = int.from_bytes(value[4:], "little", signed=True)
            yield f"{kind} {'null' if units == -(2 ** (8 * len(value) - 33)) else units} of the scale {value[0]}"
        else:
            yield f"{kind} {value.hex()}"
        start = end


def operands(first: str, second: str, draw: random.Random) -> list[tuple[str, str]]:
    """Returns all pairs of special values for numbers, a sample of them for other types, and random pairs."""
    (left, left_ends, draw_left), (right, right_ends, draw_right) = TYPES[first], TYPES[second]
    pairs: list[tuple[str, str]] = list(itertools.product(left_ends, right_ends))
    if first in NUMBERS and second in NUMBERS:
        pairs += [(draw_left(draw), draw_right(draw)) for _ in range(ROWS // 2)]
    else:
        pairs = draw.sample(pairs, min(len(pairs), 8)) + [(draw_left(draw), draw_right(draw)) for _ in range(2)]
    if {first, second} == {"CHAR", "STRING"}:
        # A zero byte would end the written string.
        pairs = [pair for pair in pairs if {"0", "0l"}.isdisjoint(pair)]
    return [(left.format(x), right.format(y)) for x, y in pairs]


def ways_of(operator: str) -> dict[str, str]:
    function, has_assignment = OPERATORS[operator]
    words: dict[str, str] = {
        "operator": operator,
        "function": function,
        "computed": operator.replace("x ", "xs[i] ", 1).replace(" y", " ys[i]") if " " in operator else "{}xs[i]",
        "assignment": operator.replace(" y", "= y") if has_assignment else f"x = {operator}",
    }
    words["computed"] = words["computed"].format(operator[0])
    ways: dict[str, str] = {name: text.format(**words) for name, text in WAYS.items()}
    if "y" not in operator:
        del ways["a scalar and a vector"]
    if not function:
        del ways["the function"]
    if operator not in COMPARISONS:
        del ways["a condition"]
    return ways


def script_of(operator: str, groups: list[list[tuple[str, str]]]) -> str:
    """Each way writes a scalar for each row, or the string `error`. A failed loop goes on after its row."""
    lines: list[str] = [f"def once(x, y) {{ return {operator} }}", 'out = file("results", "w")']
    for number, pairs in enumerate(groups):
        lines.append(f"xs = [{', '.join(x for x, _ in pairs)}]; ys = [{', '.join(y for _, y in pairs)}]")
        for index, statement in enumerate(ways_of(operator).values()):
            lines += [
                f"def way{number}_{index}(out, xs, ys) {{ done = 0; do {{ try {{",
                f"  for (i in done:size(xs)) {{ {statement}; out.writeObject(r); done += 1 }}",
                '} catch (ex) { out.writeObject("error"); done += 1 } } while (done < size(xs)) }',
                f"way{number}_{index}(out, xs, ys)",
            ]
        for way, whole in WHOLE.items():
            wraps: bool = way == "a query" and operator in ("x + y", "x - y", "x * y")
            value: str = whole.format(operator=OPERATORS[operator][0] if wraps else operator)
            lines.append(f'try {{ rs = {value} }} catch (ex) {{ rs = take("error", size(xs)) }}')
            lines.append("for (i in 0:size(xs)) out.writeObject(rs[i])")
    return "\n".join([*lines, "out.close()"])


def expectation(operator: str, way: str, lefts: list[str], rows: list[str]) -> list[str]:
    """Returns the results of a way, given those of vectors of one row."""
    if operator in SHORT_CIRCUITS and way not in EVALUATE_BOTH:
        deciding, result = SHORT_CIRCUITS[operator]
        rows = [result if left == deciding else row for left, row in zip(lefts, rows, strict=True)]
    if way not in WHOLE:
        return rows
    if ERROR in rows:
        return [ERROR] * len(rows)
    if way == "each":
        return rows
    widest: str = max(row.split()[0] for row in rows)
    return [f"{widest} {row.partition(' ')[2]}" if row.startswith(("37", "38")) else row for row in rows]


def differences(operator: str, types: list[tuple[str, str]], mode: str, folder: Path) -> list[str]:
    draw = random.Random(f"{SEED} {operator}")
    groups: list[list[tuple[str, str]]] = [operands(first, second, draw) for first, second in types]
    done = subprocess.run(
        [BINARY, "-"],
        input=script_of(operator, groups),
        env=os.environ | {"WEIR_EXECUTION_MODE": mode},
        cwd=folder,
        capture_output=True,
        text=True,
        timeout=600,
    )
    assert done.returncode == 0, done.stderr[-2000:]
    results: Iterator[str] = scalars((folder / "results").read_bytes())
    found: list[str] = []
    computed: int = 0
    for pairs in groups:
        columns: dict[str, list[str]] = {way: [next(results) for _ in pairs] for way in [*ways_of(operator), *WHOLE]}
        expected: list[str] = columns["vectors of one row"]
        computed += len(expected) - expected.count(ERROR)
        for way, column in columns.items():
            wanted: list[str] = expectation(operator, way, [x for x, _ in pairs], expected)
            rows = zip(pairs, column, wanted, strict=True)
            found += [f"{way}: {x}, {y}: {got} instead of {want}" for (x, y), got, want in rows if got != want]
    assert computed > 0 and next(results, None) is None
    return found


@pytest.mark.optimised
@pytest.mark.parametrize("mode", ["eager", "plain"])
@pytest.mark.parametrize("operator", OPERATORS)
def test_all_types(operator: str, mode: str, tmp_path: Path) -> None:
    types: list[tuple[str, str]] = list(itertools.product(TYPES, TYPES if "y" in operator else ["BOOL"]))
    if operator in COMPARISONS:
        types = [pair for pair in types if set(pair).isdisjoint(NUMBERS) or set(pair).isdisjoint(DATES)]
    assert differences(operator, types, mode, tmp_path) == []


@pytest.mark.parametrize("operator", ["x % y", "-x", "x * y", "x && y"])
def test_floating_point_numbers(operator: str, tmp_path: Path) -> None:
    types: list[tuple[str, str]] = [("DOUBLE", "DOUBLE"), ("FLOAT", "FLOAT"), ("BOOL", "DOUBLE")]
    assert differences(operator, types, "eager", tmp_path) == []


def test_the_remainder_is_that_of_python(tmp_path: Path) -> None:
    """Quotients next to an integer are the hard cases, because they are rounded to it."""
    draw = random.Random(SEED)
    pairs: list[tuple[float, float]] = []
    for _ in range(1500):
        divisor: float = draw.choice([0.05, 0.1, -0.01, draw.uniform(-9, 9), 10.0 ** draw.randint(-300, 280)])
        multiple: float = divisor * draw.choice([-1, 1]) * draw.getrandbits(draw.randint(1, 60))
        pairs.append((math.nextafter(multiple, draw.choice([multiple, 0, 1e308])), divisor))
    texts: list[str] = [", ".join(f'"{pair[side]!r}"' for pair in pairs) for side in range(2)]
    script: str = f"""xs = double([{texts[0]}]); ys = double([{texts[1]}]); out = file("results", "w")
        for (i in 0:size(xs)) {{ r = xs[i] % ys[i]; out.writeObject(r) }}
        out.close()"""
    subprocess.run([BINARY, "-"], input=script, cwd=tmp_path, capture_output=True, text=True, timeout=600, check=True)
    results: list[float] = [float(text.split()[1]) for text in scalars((tmp_path / "results").read_bytes())]
    assert results == [x % y for x, y in pairs]
