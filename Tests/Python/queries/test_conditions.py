"""A condition selects the same rows in every place, and they are the rows that DuckDB selects.

Every form of `conditions/forms.py` gets every kind of operand, and stands in every place of `conditions/places.py`, on
three kinds of table. By default each place takes a different sample of the conditions; `WEIR_TEST_SCALE=8` takes all.
"""

import functools
import json
import os
import re
import subprocess
from pathlib import Path

import duckdb
import pytest

from conditions.forms import FORMS, LISTS, RULES_ELSEWHERE, SINGLES, Operand
from conditions.places import PLACES
from conftest import BINARY

STRIDE = max(1, 8 // int(os.environ.get("WEIR_TEST_SCALE", "1")))
COLUMNS = (
    "ts timestamp, bit bigint, g int, v int, w int, c1 int, c2 int, z int, mark int, s varchar(9), other varchar(9)"
)
ROWS = [
    (f"2024-05-{day + 1:02} 08:00:00", 1 << day, g, v, w, v % 3, w, 0, 0, s, other)
    for day, (g, v, w, s, other) in enumerate(
        [
            (1, 2, 1, "ann", "bob"),
            (1, 1, 3, "bob", "cy"),
            (2, 5, 5, "cy", "di"),
            (3, 3, 1, "di", "ann"),
            (3, 4, 6, "ann", "cy"),
            (4, 2, 2, "eve", "bob"),
            (5, 8, 3, "cy", "cy"),
            (5, 1, 4, "bob", "bob"),
            (6, 4, 2, "di", "eve"),
        ]
    )
]
OTHER_ROWS = [(1, 2), (1, 3), (2, 5), (3, 4), (3, 7), (5, 1)]
VALUES = ", ".join(str(row) for row in ROWS)

# The differences from DuckDB, which docs/surprises.md and docs/tdengine.md state.
# 1. On ordinary tables, null is less than every value. DuckDB gets this number for the null of a subquery. The same
#    holds on time-series tables for a subquery that is computed beside a clause of the script language.
SCRIPT_CLAUSE = re.compile(r"{c}.* from t context by|context by g having|filter")
LEAST = -1000
# 2. These statements are refused: the kind of table, a pattern of the statement, and a part of the message.
REFUSALS = [
    *((kind, r"^(update|delete) .*\(select ", "is null, so rows with any value pass") for kind in ("memory", "dfs")),
    ("dfs", r"set mark = case.*(->|def\(|each\(|:[ER]|eval\(|\{)", "not allowed without context by"),
    ("series", r"\(g, .*\) (not )?in \(select", "only compared with a list that is written out"),
    ("series", r"^update.*context by", "is updated by `set` and `where`"),
    ("series", r"^delete.*context by", "rows are deleted from a table"),
    ("series", r"^(update|delete|.* join ).*c1\.\.\.c2", "this gives several columns"),
    ("series", r"with .*\bif\(", "Cannot recognize the token if"),
    ("series", r"with .*trim\(leading", "The function trim expects"),
]

COMMON = f"""
u = table({[j for j, _ in OTHER_ROWS]} as j, {[k for _, k in OTHER_ROWS]} as k)
pad = table([0] as padding, [1] as hit)
one = 3; several = 2 3 5; many = 3 + 2 * 0..18; day = 2024.05.10; column = "k"; total = {sum(row[1] for row in ROWS)}
create database d keep 36500;
create table d.original ({COLUMNS});
insert into d.original values {VALUES};
original = select * from d.original;
"""
# For each kind of table, the script that makes `t`, and the one that brings its rows back.
TABLES = {
    "memory": ("t = select * from original", "t = select * from original"),
    "dfs": (
        't = database("dfs://c", HASH, [INT, 2]).createPartitionedTable(original, `t, `g).append!(original)',
        'truncate("dfs://c", `t); t.append!(original)',
    ),
    "series": (f"use d; create table t ({COLUMNS}); insert into t values {VALUES};", f"insert into t values {VALUES};"),
}
# A `delete` filters a time-series table only by its timestamp and its tags, so there each row is a child table.
CHILDREN = " ".join(f"child{row[1]} using t tags {row[2:]} values {row[:2]}" for row in ROWS)
TABLES["tags"] = (
    f"use d; create stable t ({COLUMNS.replace(', g ', ') tags (g ')}); insert into {CHILDREN};",
    f"insert into {CHILDREN};",
)


@functools.cache
def peer():
    connection = duckdb.connect()
    connection.execute(f"create table t ({COLUMNS}); insert into t values {VALUES}")
    connection.execute(f"create table u (j int, k int); insert into u values {', '.join(map(str, OTHER_ROWS))}")
    return connection


@functools.cache
def conditions(of_groups, is_ordinary, is_item):
    """Lists each condition with the sum of the bits that DuckDB selects."""
    x, column = ("sum(v)", "max(w)") if of_groups else ("v", "w")
    found = []
    for form in FORMS:
        if form.needs_rows and of_groups or form.needs_series and is_ordinary or form.needs_condition and is_item:
            continue
        has_single = "{y}" in form.text or "{n}" in form.text
        for operand in LISTS if "{list}" in form.text else SINGLES if has_single else [Operand("none", "")]:
            own, other = (text.format(column=column) for text in (operand.text, operand.standard or operand.text))
            least = f"coalesce({other}, {LEAST})" if is_ordinary else other
            standard = (form.standard or form.text).format(x=x, y=least, n=other, list=other, query=other)
            query = (
                f"select sum(bit) n from t group by g having {standard}"
                if of_groups
                else f"select bit n from t where {standard}"
            )
            expected = peer().execute(f"select coalesce(sum(n), 0) from ({query})").fetchone()[0]
            found.append((form.text.format(x=x, y=own, n=own, list=own), expected))
    return found


def answers(kind, scripts, restores, directory):
    create, restore = TABLES[kind]
    lines = [COMMON, "go", create, "go"]
    for script in scripts:
        *statements, value = script.split("; ")
        shown = "; ".join(statements + [f'print("= " + string(long(nullFill({value}, 0))))'])
        lines.append(f'try {{ runScript({json.dumps(shown)}) }} catch (failure) {{ print("! " + failure[1]) }}')
        lines += [restore] * restores
    (directory / "conditions.dos").write_text("\n".join(lines))
    done = subprocess.run([BINARY, "--home", "home", "conditions.dos"], cwd=directory, capture_output=True, text=True)
    assert done.returncode == 0, done.stderr[-2000:]
    found = [line for line in done.stdout.splitlines() if line[:2] in ("= ", "! ")]
    assert len(found) == len(scripts)
    return found


@pytest.mark.optimised
@pytest.mark.parametrize("place", PLACES, ids=[place.name for place in PLACES])
@pytest.mark.parametrize("kind", ["memory", "dfs", "series"])
def test_a_condition_selects_the_rows_that_duckdb_selects(kind, place, tmp_path):
    start = (PLACES.index(place) + list(TABLES).index(kind)) % STRIDE
    is_ordinary = kind != "series" or SCRIPT_CLAUSE.search(place.script) is not None
    cases = conditions(place.of_groups, is_ordinary, "({c}) as c" in place.script)[start::STRIDE]
    table = "tags" if (kind, place.name) == ("series", "delete") else kind
    scripts = [place.script.replace("{c}", condition) for condition, _ in cases]
    faults = []
    for script, (condition, expected), answer in zip(
        scripts, cases, answers(table, scripts, place.changes, tmp_path), strict=True
    ):
        is_refused = any(
            own == kind and re.search(pattern, script) and text in answer for own, pattern, text in REFUSALS
        )
        if answer != f"= {expected}" and not is_refused:
            faults.append(f"{condition}  gives {answer[:150]}, and not {expected}")
    assert not faults, "\n".join([place.script] + faults)


def test_every_rule_of_an_expression_has_a_form():
    text = "".join(path.read_text() for path in (Path(__file__).parents[3] / "grammar").glob("*.ebnf"))
    text = re.sub(r"\(\*.*?\*\)|\"[^\"\n]*\"|'[^'\n]*'|\?[^?\n]*\?", " ", text, flags=re.DOTALL)
    rules = {name: re.findall(r"\w+", body) for name, body in re.findall(r"(\w+)\s*=([^;]*);", text)}
    # Tokens, statements and clauses are no forms of an expression.
    ends = {"word", "number", "temporal", "duration", "string", "backquoted", "aliases", "typeName", "window"}
    ends |= {"query", "update", "delete", "parameters", "functionBody"}
    reached, pending = set(), ["expression"]
    while pending:
        if (name := pending.pop()) not in reached | ends:
            reached.add(name)
            pending += rules[name]
    assert reached == {rule for form in FORMS for rule in form.rules.split()} | set(RULES_ELSEWHERE)
