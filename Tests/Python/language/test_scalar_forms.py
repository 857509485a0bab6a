"""A call on scalars has one result in the nodes, in a compiled loop, in the plain mode and as a row of a vector."""

import itertools
import os
import subprocess

import pytest

from conftest import BINARY

NUMBERS = {
    "BOOL": ["true", "bool()"],
    "CHAR": ["'a'", "char()"],
    "SHORT": ["-3h", "short()"],
    "INT": ["0", "2", "-7", "16777217", "2147483647", "int()"],
    "LONG": ["3l", "-90000l", "9007199791611905l", "9223372036854775807l", "long()"],
    "FLOAT": ["0.1f", "-2.5f", "0.0f", "float(3e38)", "float(3e38) * 9", "float(3e38) * 9 * 0", "float()"],
    "DOUBLE": ["0.3", "-1.005", "0.0", "2.5", "1e300", "-1e300 * 1e300", "1e300 * 1e300 * 0", "double()"],
}
TIMES = {
    "DATE": ["2024.02.29", "2023.12.31", "1969.06.01", "date(2147483647)", "date()"],
    "MONTH": ["2024.02M", "month()"],
    "MINUTE": ["23:59m", "minute()"],
    "SECOND": ["23:59:00", "00:00:01", "second()"],
    "TIME": ["09:30:01.250", "time()"],
    "NANOTIME": ["09:30:01.250000007", "nanotime()"],
    "DATEHOUR": ["datehour(2024.03.31T23:00:00)", "datehour(date())"],
    "DATETIME": ["2024.02.29T00:00:00", "1969.12.31T23:59:59", "datetime()"],
    "TIMESTAMP": ["2024.06.30T09:30:01.250", "timestamp(-1)", "timestamp(9000000000000000000)", "timestamp()"],
    "NANOTIMESTAMP": ["2024.02.29T00:00:00.000000001", "nanotimestamp()"],
}
DECIMALS = {
    "DECIMAL32": ["decimal32(2.55, 2)", "decimal32(-21000000, 2)", "decimal32(NULL, 2)"],
    "DECIMAL64": ["decimal64(-0.5, 3)", "decimal64(9000000000000000l, 3)", "decimal64(NULL, 3)"],
}
TEXTS = {"STRING": ['"B"', '"a long string on the heap"', '""']}
DURATIONS = {"DURATION": ["5m", "-2d", "1M", "3B", "300y", "1ns"]}
ALL = NUMBERS | TIMES | DECIMALS | TEXTS
INTEGERS = {name: NUMBERS[name] for name in ["INT", "LONG"]}
FLOATS = {name: NUMBERS[name] for name in ["FLOAT", "DOUBLE"]}
SOME = INTEGERS | FLOATS | {"DATE": TIMES["DATE"]}
PARAMETERS = {"INT": ["0", "3", "int()"], "DOUBLE": ["0.4", "-1.0", "1e300 * 1e300", "double()"]}
POINTS = {"INT": ["1", "int()"], "FLOAT": ["0.1f"], "STRING": ['"B"']}
POINTS["DOUBLE"] = ["0.0", "0.3", "-2.5", "1e300 * 1e300 * 0", "double()"]
NONE = {"INT": ["0"]}

OPERATORS = ["x + y", "x - y", "x * y", "x / y", "x \\ y", "mod(x, y)", "x < y", "x >= y", "x == y", "pow(x, y)"]
OPERATORS += ["min(x, y)", "max(x, y)", "iif(x != y, 1, 0)", "iif(x > y, 1, 0)"]
UNARY = """abs floor ceil round signum signbit sqrt log neg not bitNot isNanInf cdfKolmogorov bool char short int long
    float double date month minute second time nanotime datehour datetime timestamp nanotimestamp year quarterOfYear
    monthOfYear weekOfYear dayOfYear dayOfMonth dayOfWeek daysInMonth isLeapYear isYearStart isYearEnd isQuarterStart
    isQuarterEnd isMonthStart isMonthEnd weekday hour minuteOfHour secondOfMinute millisecond microsecond nanosecond
    monthBegin monthEnd businessMonthBegin businessMonthEnd semiMonthBegin semiMonthEnd quarterBegin quarterEnd
    businessQuarterEnd semiannualBegin yearBegin yearEnd businessYearEnd businessDay weekBegin weekEnd weekOfMonth
    lastWeekOfMonth fy5253 fy5253Quarter""".split()
ONE_PARAMETER = [kind + name for kind in ["cdf", "inv"] for name in ["Exp", "ChiSquare", "Student", "Poisson"]]
TWO_PARAMETERS = ["Normal", "Uniform", "Weibull", "Logistic", "Gamma", "F", "Beta", "Binomial"]
TWO_PARAMETERS = [kind + name for kind in ["cdf", "inv"] for name in TWO_PARAMETERS] + ["cdfZipf", "pdfNormal", "pdfF"]

# An expression, and the values of `x` and `y`. The vector function gets `[x]`.
CASES = [
    *((text, NUMBERS, FLOATS) for text in OPERATORS),
    *((text, FLOATS, NUMBERS) for text in OPERATORS),
    *((text, TIMES, TIMES) for text in ["x - y", "x < y", "x == y", "iif(x >= y, 1, 0)", "min(x, y)"]),
    *((text, TIMES, INTEGERS | DURATIONS) for text in ["x + y", "x - y", "y + x", "x / y", "x % y", "x \\ y"]),
    *((text, DECIMALS, DECIMALS) for text in ["x + y", "x - y", "x < y", "x == y"]),
    *((f"{name}(x)", ALL, NONE) for name in UNARY),
    *((f"{name}(y, x)", POINTS, PARAMETERS) for name in [*ONE_PARAMETER, "pdfChiSquare"]),
    *((f"{name}({both}, x)", POINTS, PARAMETERS) for name in TWO_PARAMETERS for both in ["y, 0.5", "2, y"]),
    ("-x", NUMBERS, NONE),
    ("xor(x, y)", {"BOOL": ["true", "false", "bool()"]}, {"BOOL": ["true", "false", "bool()"]}),
    ("round(x, y)", NUMBERS | DECIMALS, {"INT": ["0", "2", "10", "11", "-1", "int()"], "DOUBLE": ["1.0"]}),
    ("log(x, y)", NUMBERS, {"INT": ["1", "2", "10", "0", "int()"], "DOUBLE": ["0.5", "double()"]}),
    ("clip(x, y, 2)", SOME, SOME),
    ("clip(x, -1, y)", SOME, SOME),
    *((f"{name}(x, y)", SOME, SOME) for name in ["nullFill", "nullIf", "minIgnoreNull", "maxIgnoreNull"]),
    ("nanInfFill(x, y)", FLOATS, SOME),
    ("isNanInf(x, y)", NUMBERS, {"BOOL": ["true", "false", "bool()"]}),
    ("weekday(x, y)", TIMES, {"BOOL": ["true", "false", "bool()"]}),
    ("weekEnd(x, y)", TIMES, {"INT": ["4", "7", "int()"]}),
    ("bar(x, y)", TIMES | INTEGERS, INTEGERS | DURATIONS),
    ("temporalAdd(x, y)", TIMES, DURATIONS),
    ("temporalDiff(x, y)", TIMES, TIMES),
    ("concatDateTime(x, y)", {"DATE": TIMES["DATE"], "MONTH": TIMES["MONTH"]}, TIMES),
    ("in(x, y)", SOME | TEXTS, {"A": ["[2, NULL]"], "B": ["[2024.02.29]"], "C": ["`A`B"], "D": ['symbol(["B", ""])']}),
    ("x in [2, 0]", SOME | TEXTS, NONE),
    ('x in ["A", "B"]', SOME | TEXTS, NONE),
    ("between(x, y:(y + 2))", SOME, SOME),
    ("notIn(x, y)", SOME | TEXTS, {"A": ["3l 4l"], "B": ['["B", ""]']}),
]
# Scalars keep their own types here, so the vector function is no reference.
UNLIKE_VECTORS = [(text, SOME, SOME) for text in ["ifNull(x, y)", "ifValid(x, y)", "coalesce(x, y, y)"]]
# A null scalar takes any type, but a vector needs a conversion between the types.
UNLIKE_VECTORS.append(("cast(x, y)", ALL, {"INT": ["SHORT", "LONG", "FLOAT", "DATE", "MINUTE"]}))

SHOWN = """
def shown(f, x, y) {
  try { r = f(x, y) } catch (ex) { return "error" }
  if (form(r) == VECTOR) r = r[0]
  if (type(r) != DOUBLE && type(r) != FLOAT) return typestr(r) + " " + string(type(r) == CHAR ? int(r) : r)
  // NaN prints as null does, and printed digits hide the last bits.
  if (isNanInf(r, true)) return typestr(r) + " " + string(r) + " " + string(isNanInf(r))
  return concat([typestr(r), string(r), string(signbit(r)), string(hashBucket(double(r), 2147483647))], " ")
}
"""


def run(script, mode):
    environment = os.environ | {"WEIR_EXECUTION_MODE": mode}
    command = [BINARY, "-"]
    done = subprocess.run(command, input=script, env=environment, capture_output=True, encoding="latin-1", timeout=600)
    assert done.returncode == 0, done.stderr
    return done.stdout.split("\n")[:-1], [line for line in done.stderr.splitlines() if "warning" in line]


def script_of(expression, firsts, seconds):
    """Each pair of types gets its own loop, because a statement is compiled for only a few."""
    lines = [SHOWN, f"def once(x, y) {{ return {expression} }}"]
    for number, (xs, ys) in enumerate(itertools.product(firsts.values(), seconds.values())):
        lines.append(f"def looped{number}(x, y) {{ for (i in 0:4) {{ r = {expression} }}; return r }}")
        for x, y in itertools.product(xs, ys):
            calls = [f"shown(once, {x}, {y})", f"shown(looped{number}, {x}, {y})", f"shown(once, [{x}], {y})"]
            lines.append(f"print(concat([{', '.join(calls)}], '|'))")
    return "\n".join(lines)


def compare(expression, firsts, seconds, ways):
    script = script_of(expression, firsts, seconds)
    (lines, warnings), (plain, plain_warnings) = run(script, "eager"), run(script, "plain")
    groups = itertools.product(firsts.values(), seconds.values())
    pairs = [pair for xs, ys in groups for pair in itertools.product(xs, ys)]
    wrong = [
        (pair, line, expected)
        for pair, line, expected in zip(pairs, lines, plain, strict=True)
        if line != expected or len(set(line.split("|")[:ways])) != 1
    ]
    assert wrong == []
    assert warnings == plain_warnings
    assert any(not line.startswith("error") for line in lines)


@pytest.mark.optimised(except_every=16)
@pytest.mark.parametrize(("expression", "firsts", "seconds"), CASES, ids=[case[0] for case in CASES])
def test_a_scalar_form_equals_the_vector_function(expression, firsts, seconds):
    compare(expression, firsts, seconds, ways=3)


@pytest.mark.optimised
@pytest.mark.parametrize(("expression", "firsts", "seconds"), UNLIKE_VECTORS, ids=[case[0] for case in UNLIKE_VECTORS])
def test_a_scalar_form_equals_its_body(expression, firsts, seconds):
    compare(expression, firsts, seconds, ways=2)


LOOPS = {
    "stores and appends convert and warn": """
        values = (1, -300, 70000, 16777217, 9007199254740993l, int(), 0.1, 1e300, 0.1f, double(), true, 2024.01.01)
        for (kind in `CHAR`SHORT`INT`LONG`FLOAT`DOUBLE`BOOL`DATE`SYMBOL) for (k in 0:size(values)) {
          runScript("v = array(" + kind + ", 4, 4); w = v; x = values[k]")
          try { runScript("for (i in 0:4) { v[i] = x; w.append!(x) }") } catch (ex) { print(ex[1]) }
          runScript("print(v, w)")
        }""",
    "an append leaves copies alone": """
        v = 1 2; all_ = []; const fixed = 1 2
        for (i in 0:6) { before = v; v.append!(i); all_.append!(before) }
        for (x in v) v.push!(x)
        print(v, all_)
        try { for (i in 0:6) fixed.append!(i) } catch (ex) { print(ex[1]) }""",
    "the vector changes its type": """
        v = array(INT, 0); lists = array(INT[], 0)
        for (i in 0:9) { v.append!(i); if (i == 3) v = double(v); if (i == 6) v = lists }
        print(v)""",
    "symbols": """
        def isBuy(side) { own = side; return own == "B" }
        for (sides in (symbol(["B", "S", "", "B", "B", "a long string on the heap"]), `B`S`B`B`S`S, blob(`B`S`S`B))) {
          t = table(sides as side); n = 0; kept = (); seen = array(SYMBOL, 0); counts = dict(STRING, INT); last_ = ""
          for (i in 0:8) {
            if (sides[i] == "B") n += 1
            if (sides[i] != sides[i - 1]) n += 10
            if (sides[i] == 'S') n += 100
            if (sides[i] < "C" && isBuy(sides[i])) n += 1000
            if (i < size(sides) && t.side[i] == `S) n += 10000
            s = sides[i]
            if (s == last_) n += 100000
            last_ = s
            kept.append!(s); seen.append!(sides[i]); counts[sides[i]] = i
          }
          print(n, kept, seen, counts.keys().sort())
        }""",
    "a recursion keeps its strings": """
        def depth(names, name, i) {
          if (i >= 4) return 0
          return depth(names, names[i], i + 1) + iif(name == "b", 10, 1)
        }
        for (k in 0:9) print(depth(`a`b`c`b, "b", 0))""",
    "a step that runs again draws the same numbers": """
        setRandomSeed(7); x = 1.5 2.5 3.5; s = 0; v = array(DOUBLE, 0)
        for (i in 0:40) {
          s += rand(1.0) + nullFill(x[rand(5)], 0) + norm(0, 1, 1)[0] * rand(9l, 1)[0]
          if (rand(2) == 0 || x[rand(4, 1)[0]] > 2) v.append!(randExp(2, 1)[0] + randPoisson(3, 1)[0])
          s += iif(rand(2) == 1, randGamma(2, 1, 1)[0], randUniform(0, 1, 1)[0])
        }
        print(s, v, rand(1000000))
        try { for (i in 0:9) s = rand(1.0) + rand(5 - i) } catch (ex) { print(ex[1], s, rand(1000000)) }
        try { print(each(randNormal, 0 0, 1 1)) } catch (ex) { print(ex[1]) }""",
}


@pytest.mark.parametrize("title", LOOPS)
def test_a_compiled_loop_equals_the_plain_one(title):
    assert run(LOOPS[title], "eager") == run(LOOPS[title], "plain")
