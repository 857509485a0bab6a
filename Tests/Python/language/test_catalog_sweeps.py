"""Rules that hold for every function: members change in place, decimals keep their digits, and keys stay keys."""

import re
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from conftest import BINARY
from sampling import sampled

TOPICS = Path(__file__).parents[3] / "Sources/Libraries/CWeir/Topics"
COMPUTING = [
    *["mathematics", "statistics", "nulls", "types", "operators", "row-functions", "strings", "dates"],
    *["moving-windows", "cumulative-windows", "reshaping", "higher-order"],
]
# These read the clock, change the session, are random, or take long.
SKIPPED = re.compile(
    r"now|today|.*MarketHoliday|.*!|shuffle|arima|vectorAR|varma|garch|stl|esd|seasonalEsd|adfuller|coint"
)
ARGUMENTS = {
    "T": ["1..6"],
    "S": ["3 1 2 6 5 4"],
    "func": ["sum", "cumsum"],
    "groupingCol": ["1 1 1 2 2 2"],
    "segment": ["1 1 1 2 2 2"],
    "range": ["-1:0", "0:2"],
    "q": ["0.5"],
    "percent": ["50"],
    "limit": ["0.2"],
    "pattern": ['"1"'],
}
COLUMNS = {"X", "Y", "Z", "obj", "funcArgs", "args...", "str", "trueResult", "falseResult", "location", "value"}


def argument_lists(parameters: list[str]) -> Iterator[list[str]]:
    """The required arguments, in which `x` is the data."""
    if not parameters or parameters[0].startswith("[") and parameters[0] not in ("[X]", "[Y]"):
        yield []
        return
    if parameters[0] == "[Y]":
        yield []
    name = re.sub(r"[\[\]]|\|.*", "", parameters[0])
    for value in ARGUMENTS.get(name, ["x"] if name in COLUMNS else ["x > 2"] if name == "cond" else ["2"]):
        yield from ([value, *rest] for rest in argument_lists(parameters[1:]))


def signatures(topics: list[str]) -> Iterator[tuple[str, list[str]]]:
    for topic in topics:
        for name, parameters in re.findall(r"(?m)^== (\w+!?)\((.+)\)$", (TOPICS / f"{topic}.txt").read_text()):
            yield name, parameters.replace("mutable ", "").split(", ")


def calls() -> list[str]:
    found = []
    for name, parameters in signatures(COMPUTING):
        if not SKIPPED.fullmatch(name):
            for arguments in argument_lists(parameters):
                found.append(f"{name}({', '.join(arguments if 'x' in arguments else ['x', *arguments[1:]])})")
    return found


def verdicts(folder: Path, definitions: str, texts: list[str]) -> dict[str, str]:
    """What `judge(f, text)` of the definitions says of each call `f(x)`. Calls that fail are left out."""
    (folder / "texts.txt").write_text("\n".join(texts))
    script = f"""{definitions}
    for (text in file("texts.txt").readLines(100000)) {{
      try {{ print(text + "\\t" + judge(eval(parseExpr("def(x): " + text)), text)) }} catch (error) {{}}
    }}"""
    done = subprocess.run([BINARY, "-c", script], cwd=folder, capture_output=True, check=True, timeout=600)
    return dict(line.split("\t") for line in done.stdout.decode().splitlines() if "\t" in line)


def having(verdict: str, found: dict[str, str]) -> list[str]:
    return [text for text in found if found[text] == verdict]


KEYS = """def judge(f, text) {
  isByRows = regexFind(text, "^(row|byRow)") == 0
  rows = table(3 1 4 9 5 2 as v, 11 15 12 16 14 13 as id, string(7 1 8 2 6 3) as s)
  verdict = "skipped"
  for (plain in (table(rows.v, rows.id), table(rows.s as v, rows.id), table(rows.s as v, "k" + rows.s as id))) {
    try { expected = f(plain) } catch (error) { continue }
    if (form(expected) != TABLE || !eqObj(expected.colNames(), `v`id) || size(expected) != 6) continue
    // A function such as `reverse` moves whole rows.
    if (eqObj((select * from expected order by id).values(), (select * from plain order by id).values())) continue
    for (keyed in (keyedTable(`id, plain.copy()), indexedTable(`id, plain.copy()))) {
      found = f(keyed)
      // Functions of rows see one column fewer.
      if (!eqObj(found.id, plain.id) || !isByRows && !eqObj(found.v, expected.v)) return "wrong"
    }
    verdict = "right"
  }
  return verdict
}"""


@pytest.mark.optimised
def test_key_columns_pass_unchanged(tmp_path):
    operators = ["x * 2 + 1", "2 - x", "x + x", "-x", "!x", "x > 3", "x$DOUBLE", "clip(x, 2, 4)", "cumsum(abs(x))"]
    found = verdicts(tmp_path, KEYS, calls() + operators)
    # These pass each row to the function, as a dictionary.
    assert having("wrong", found) == ["each(cumsum, x)", "peach(cumsum, x)"]
    assert len(having("right", found)) > 200 and all(found[text] == "right" for text in operators)


# Half of the rows of `kept` are only on disk. A failure is a result too.
RETAINED = """enableTableShareAndPersistence(streamTable(1:0, `id`v, [INT, DOUBLE]), `kept)
go
for (id in (0..99999, 100000..100009)) kept.tableInsert(id, id % 7)
share streamTable(select * from kept) as plain
go
def outcome(f, rows) { try { return (true, f(rows)) } catch (error) { return (false, error[1]) } }
def judge(f, text) {
  expected = outcome(f, plain)
  return iif(eqObj(outcome(f, kept), expected), iif(expected[0], "right", "refused"), "wrong")
}"""
# These are random, take long, share the table, or return metacode that holds the table itself.
UNLIKE = re.compile(r"rand.*|share|cj|p?cross|lowerBound|sql.*")


def calls_with_tables() -> list[str]:
    """Calls with the table as data or as a table, also within a tuple and a dictionary."""
    found = calls()
    for name, parameters in signatures(["construction", "tables", "joins"]):
        required = [parameter for parameter in parameters if not parameter.startswith("[")]
        words = ["`id" if re.search("(?i)col", word) else "1" if word == "count" else "x" for word in required]
        found.append(f"{name}({', '.join(words or ['x'])})")
    nested = [re.sub(r"\bx\b", value, text, count=1) for text in found for value in ("[x, x]", "{a: x}")]
    return [text for text in found + nested if not UNLIKE.fullmatch(text.split("(")[0])]


@pytest.mark.optimised
def test_rows_on_disk_are_rows_of_their_table(tmp_path):
    operators = ["x * 2", "1 - x", "x + x", "-x", "!x", "x > 3", "x$DOUBLE", "x[`v]", "x[5]", "x[3:70000]", "x[[1, 2]]"]
    found = verdicts(tmp_path, RETAINED, sampled(calls_with_tables(), 4) + operators)
    assert having("wrong", found) == []
    assert len(having("right", found)) > 200 and all(found[text] == "right" for text in operators)


# Doubles lose the last digit of `unit`. Nearly all functions that return decimals scale with their argument.
DECIMALS = """def judge(f, text) {
  small = 3 NULL -5 9 5 2
  for (unit in (decimal128("1000000.000000000000001", 15), decimal64("100000000.000000001", 9))) {
    found = flatten([f(small * unit)])
    if (!startsWith(typestr(found), "FAST DECIMAL")) return "skipped"
    if (!eqObj(decimal128(found, 17), decimal128(flatten([f(decimal128(small, 2))]) * unit, 17))) return "wrong"
    rows = table(small * unit as x)
    results = table(1:0, [`y], [DECIMAL128(17)])
    try { engine = createReactiveStateEngine("sweep", parseExpr(text), rows, results) } catch (error) { continue }
    for (row in 0:6) engine.append!(rows[row:(row + 1)])
    dropStreamEngine("sweep")
    if (regexFind(text, "^(cum|t?m)") == 0 && !eqObj(results.y, decimal128(found, 17))) return "wrong"
  }
  return "right"
}"""


def test_decimals_keep_their_digits(tmp_path):
    found = verdicts(tmp_path, DECIMALS, calls())
    unscaled = ["decimal32(x)", "decimal64(x)", "decimal128(x)", "div(x, x)", "cutPoints(x, 2)"]
    assert [text for text in having("wrong", found) if text not in unscaled] == []
    sums = [text for text in found if re.match(r"((cum|t?m)sum(TopN)?|cumPositiveStreak)\(", text)]
    assert len(having("right", found)) > 60 and [found[text] for text in sums] == ["right"] * 7


VECTOR, GAPS, TUPLE, ROWS = "3 1 2 9", "1.0 NULL 3 NULL 5", "([1, 2], [3])", "table(2 1 as a, 3 4 as b)"
MATRIX = "matrix(1 2, 3 4)"
SERIES = "matrix([1 2]).rename!(1 2, [5])"
# For each function with `!`, values and the arguments of a call that changes them. `x` is the changed argument.
CHANGES = {
    "append!": [(VECTOR, "x, 7"), (MATRIX, "x, 5 6"), (ROWS, f"x, {ROWS}"), ("set(1 2)", "x, 3")],
    "appendTuple!": [(TUPLE, "x, (4, 'a')")],
    "bfill!": [(GAPS, "x"), (f"matrix({GAPS})", "x")],
    "clear!": [(value, "x") for value in (VECTOR, MATRIX, TUPLE, ROWS, "{a: 1}")],
    "clip!": [(VECTOR, "x, 2, 3"), ("9", "x, 2, 3"), (ROWS, "x, 2, 3")],
    "dictUpdate!": [("{a: 1}", "x, add, `a, 2")],
    "dropColumns!": [(ROWS, "x, `a")],
    "erase!": [("{a: 1, b: 2}", "x, `a")],
    "ffill!": [(GAPS, "x"), (f"matrix({GAPS})", "x")],
    "fill!": [(VECTOR, "x, 0, 7")],
    "isort!": [(VECTOR, "8 7 6 5, true, x")],
    "join!": [(VECTOR, "x, 7"), ("5", "x, 7"), (MATRIX, "x, 5 6")],
    "lfill!": [(GAPS, "x")],
    "memberModify!": [(TUPLE, "x, append!, 0, 7")],
    "nullFill!": [(GAPS, "x, 0"), ("int()", "x, 0")],
    "pop!": [(VECTOR, "x")],
    "read!": [(VECTOR, 'file("data"), x, 0, 2'), ("5", 'file("data"), x')],
    "readLines!": [("`a`b", 'file("data"), x')],
    "readRecord!": [(ROWS, 'file("data"), x, 0, 1')],
    "remove!": [(VECTOR, "x, 1")],
    "removeHead!": [(VECTOR, "x, 1")],
    "removeTail!": [(VECTOR, "x, 1")],
    "rename!": [(ROWS, "x, `a, `c"), (MATRIX, "x, `a`b")],
    "reorderColumns!": [(ROWS, "x, `b`a")],
    "replace!": [(VECTOR, "x, 1, 7"), (MATRIX, "x, 1, 7")],
    "replaceColumn!": [(ROWS, "x, `a, 7 8")],
    "setColumnarTuple!": [(TUPLE, "x")],
    "setIndexedMatrix!": [(SERIES, "x")],
    "setIndexedSeries!": [(SERIES, "x")],
    "shuffle!": [("1..30", "x"), ("1..30$5:6", "x")],
    "sort!": [(VECTOR, "x")],
    "sortBy!": [(ROWS, "x, `a")],
    "update!": [(ROWS, "x, `a, 0")],
    "upsert!": [(f"keyedTable(`a, {ROWS})", "x, table([2] as a, [7] as b)")],
    "winsorize!": [(VECTOR, "x, 0.25")],
}
# The holder of a value `v`, and the member that names it.
PLACES = [
    ("{k: v}", 'c["k"]'),
    ("{k: v}", "c.k"),
    ("(v, 0, `s)", "c[0]"),
    ("{k: (`s, v)}", 'c["k"][1]'),
    ("({k: v}, 0)", 'c[0, "k"]'),
    ("Box(v)", "c.k"),
]
MEMBERS = """class Box { k :: ANY; def Box(v) { k = v } }
def state(x): toStdJson([typestr(x), snippet(x), form(x) == VECTOR && type(x) == ANY && isColumnarTuple(x),
  form(x) == MATRIX && (isIndexedMatrix(x) || isIndexedSeries(x))])
isSaved = saveTextFile("some bytes in a line", "data")
"""


def test_members_change_like_variables(tmp_path):
    topics = [path.stem for path in TOPICS.glob("*.txt")]
    changing = {name for name, _ in signatures(topics) if name.endswith("!")}
    # Data sources are handles, which are never copied.
    assert changing - {"transDS!", "cacheDS!", "clearDSCache!"} == set(CHANGES)
    lines = []
    for name, cases in CHANGES.items():
        for value, arguments in cases:
            for holder, member in [("v", "c"), *PLACES]:
                call = f"{name}({re.sub(r'(?<![a-z])x(?![a-z])', member, arguments)})"
                lines.append(f"v = {value}; c = {holder}; old = state({member}); setRandomSeed(1); r = {call};")
                if member == "c":
                    lines.append("expected = state(c);")
                lines.append(f"if (state({member}) != expected || old == expected) print({f'{holder}: {call}'!r});")
    (tmp_path / "members.dos").write_text(MEMBERS + "\n".join(lines))
    done = subprocess.run([BINARY, "members.dos"], cwd=tmp_path, capture_output=True, text=True, timeout=600)
    assert (done.stdout, done.stderr) == ("", "")
