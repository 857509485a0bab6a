"""The places in which a statement can stand. Each one wraps a spelling into a script."""

import json
import random
import re
from collections.abc import Callable
from dataclasses import dataclass, field

from meaning.spellings import Spelling
from meaning.statements import COLUMNS, ROWS, timestamp


@dataclass
class Script:
    """The steps of one variant. Each is parsed by itself, so a syntax error in one costs no other."""

    setup: str  # creates the tables
    action: str  # runs the statement; its last value is the result
    check: str  # reads the table `a`
    cleanup: str  # leaves the session as it was
    stored: str = ""  # runs in an earlier process with the same home
    files: dict[str, str] = field(default_factory=dict)  # by their paths


@dataclass(frozen=True)
class Place:
    write: Callable[[Spelling], Script]
    door: str = "script"  # the name of the way into Weir, in `doors.py`
    needs: frozenset[str] = frozenset()  # liberties that each variant takes here
    lacks: frozenset[str] = frozenset()  # liberties that the place does not offer
    share: float = 1  # of the usual number of variants; less where each one writes to a disk
    is_sql_text: bool = False  # whether each query is read as TDengine's SQL


def memory_tables(spelling: Spelling) -> list[str]:
    """Returns the names of the tables that the statement needs as variables."""
    if spelling.statement.is_series or spelling.statement.kind == "expression":
        return []
    return [spelling.names[table] for table in COLUMNS]


def create_memory_tables(spelling: Spelling) -> list[str]:
    lines = []
    for table, name in zip(COLUMNS, memory_tables(spelling), strict=False):
        columns = zip(COLUMNS[table], zip(*ROWS[table], strict=True), strict=True)
        value = f"table({', '.join(f'{json.dumps(data)} as {spelling.names[column]}' for column, data in columns)})"
        lines.append(f"share {value} as {name};" if "shared tables" in spelling.liberties else f"{name} = {value};")
    return lines


def has_database(spelling: Spelling) -> bool:
    return "use" in spelling.liberties or spelling.statement.is_series and spelling.statement.kind != "expression"


def create_database(spelling: Spelling) -> list[str]:
    database, names, template = spelling.database, spelling.names, spelling.statement.template
    lines = [f"create database {database};"] * has_database(spelling)
    if not spelling.statement.is_series or spelling.statement.kind == "expression":
        return lines
    first, second = (f"{database}.{names[table]}" for table in COLUMNS)
    columns = "ts timestamp, {id} int, {grp} int, {qty} int, {label} varchar(8)".format_map(names)
    lines.append(f"create stable {first} ({columns}) tags ({names['bay']} int);")
    children = {}
    for row in ROWS["a"]:
        children.setdefault(row[-1], []).append(str((timestamp(row), *row[:-1])))
    parts = [f"{database}.t{bay} using {first} tags ({bay}) values {' '.join(rows)}" for bay, rows in children.items()]
    if "@b" in template:
        lines.append(f"create table {second} (ts timestamp, {names['code']} int, {names['room']} int);")
        parts.append(f"{second} values {' '.join(str((timestamp(row), *row)) for row in ROWS['b'])}")
    return [*lines, f"insert into {' '.join(parts)};"]


def use(spelling: Spelling) -> list[str]:
    return [f"use {spelling.database};"] * ("use" in spelling.liberties)


def script(spelling: Spelling, lines: list[str]) -> Script:
    """Adds the tables to the lines that run a statement."""
    setup, action = create_database(spelling) + create_memory_tables(spelling), use(spelling) + lines
    # A text that is refused creates no tables, and then nothing could show that they are unchanged.
    if "tables from the same text" in spelling.liberties and not spelling.may_be_ambiguous:
        setup, action = [], setup + ["go"] * ("shared tables" in spelling.liberties) + action
    table = spelling.names["a"]
    source = f"{spelling.database}.{table}" if spelling.statement.is_series else table
    columns = ", ".join(spelling.names[column] for column in COLUMNS["a"])
    check = f"select {columns} from {source};" if spelling.statement.changes_table else ""
    cleanup = [f"drop database {spelling.database};"] * has_database(spelling)
    if "shared tables" in spelling.liberties:
        cleanup += [f'undef("{name}", SHARED);' for name in memory_tables(spelling)]
    return Script("\n".join(setup), "\n".join(action), check, "\n".join([*cleanup, "undef all;"]))


def assignments(variables: dict[str, str]) -> list[str]:
    return [f"{name} = {value};" for name, value in variables.items()]


def surround(spelling: Spelling, line: str) -> list[str]:
    """Puts the unrelated lines before or after a line, and ends it with or without a semicolon."""
    chance = random.Random(spelling.seed)
    lines = [line + chance.choice(["", ";"])]
    for unrelated in spelling.unrelated_lines():
        lines.insert(chance.choice([0, len(lines)]), unrelated)
    return lines


def at_top_level(spelling: Spelling, line: str, variables: dict[str, str]) -> Script:
    before = spelling.unrelated_function() + assignments(variables | spelling.unrelated_variables)
    return script(spelling, before + surround(spelling, line))


def top_level(spelling: Spelling) -> Script:
    return at_top_level(spelling, spelling.text, spelling.variables)


def metacode(spelling: Spelling) -> Script:
    return at_top_level(spelling, f"eval(< {spelling.text} >)", spelling.variables)


def run_script(spelling: Spelling) -> Script:
    return at_top_level(spelling, f"runScript({json.dumps(spelling.text)})", spelling.variables)


def parse_expr(spelling: Spelling) -> Script:
    entries = ", ".join(f'"{name}": {value}' for name, value in spelling.variables.items())
    arguments = json.dumps(spelling.text) + (entries and f", {{{entries}}}")
    return at_top_level(spelling, f"parseExpr({arguments}).eval()", {})


def condition_as_code(spelling: Spelling) -> Script:
    """The condition of a `delete` is parsed outside of a query, where `in` and `not` bind more tightly."""
    if spelling.statement.is_series or not spelling.statement.template.startswith("delete from"):
        return top_level(spelling)
    condition = re.split(r"\bwhere\b", spelling.text, maxsplit=1)[1]
    spelling.may_be_ambiguous |= bool(re.search(r"\b(in|between)\b", condition))
    arguments = f"{spelling.names['a']}, parseExpr({json.dumps(condition)})"
    # While `erase!` runs, its table has no name that could qualify a column.
    is_erased = "." not in condition and random.Random(spelling.seed).random() < 0.5
    line = f"erase!({arguments})" if is_erased else f"sqlDelete({arguments}).eval()"
    return at_top_level(spelling, line, spelling.variables)


def define(spelling: Spelling, name: str, variables: dict[str, str]) -> tuple[str, list[str]]:
    """Returns a function that runs the statement, and the arguments for it."""
    tables = [] if "shared tables" in spelling.liberties else memory_tables(spelling)
    parameters = ", ".join([f"mutable {table}" for table in tables] + list(variables))
    line = spelling.text if spelling.statement.changes_table else f"return {spelling.text}"
    body = "\n".join(assignments(spelling.unrelated_variables) + surround(spelling, line))
    return f"def {name}({parameters}) {{\n{body}\n}}", tables + list(variables.values())


def function_and_call(spelling: Spelling) -> tuple[list[str], str]:
    name = f"run_{spelling.database}"
    definition, arguments = define(spelling, name, spelling.variables)
    return [*spelling.unrelated_function(), definition], f"{name}({', '.join(arguments)})"


def function(spelling: Spelling) -> Script:
    definitions, call = function_and_call(spelling)
    return script(spelling, [*definitions, call])


def method(spelling: Spelling) -> Script:
    """The variables of the statement are members."""
    name, members = f"Class_{spelling.database}", spelling.variables | {"serial": "0"}
    definition, arguments = define(spelling, "answer", {})
    lines = [f"class {name} {{"]
    lines += [f"{member} :: {'INT' if value.isdigit() else 'STRING'}" for member, value in members.items()]
    lines += [f"def {name}() {{ {' '.join(assignments(members))} }}", definition, "}"]
    return script(spelling, [*spelling.unrelated_function(), *lines, f"{name}().answer({', '.join(arguments)})"])


def module(spelling: Spelling) -> Script:
    name = f"module_{spelling.database}"
    definitions, call = function_and_call(spelling)
    result = script(spelling, [f"use {name}", call])
    result.files[f"modules/{name}.dos"] = "\n".join([f"module {name}", *definitions, ""])
    return result


def function_view(spelling: Spelling) -> Script:
    """One process stores the function, and the next one calls it."""
    # A change that is refused defines no function to store.
    if spelling.may_be_ambiguous and spelling.statement.changes_table:
        return function(spelling)
    definitions, call = function_and_call(spelling)
    result = script(spelling, [call])
    result.setup = "\n".join(create_memory_tables(spelling))
    view = f"addFunctionView(run_{spelling.database})"
    result.stored = "\n".join([*create_database(spelling), *use(spelling), *definitions, view])
    return result


def job(spelling: Spelling) -> Script:
    name = f"run_{spelling.database}"
    definition, arguments = define(spelling, name, spelling.variables)
    submission = ", ".join([f'"{name}"', '""', name, *arguments])
    call = f"getJobReturn(submitJob({submission}), true)"
    return script(spelling, [*spelling.unrelated_function(), definition, call])


def case_of_test(spelling: Spelling) -> Script:
    """A test shows no values, so it prints them as JSON."""
    if spelling.statement.changes_table:
        result = top_level(spelling)
        result.check = f'print("json " + toStdJson({result.check.removesuffix(";")}))'
        return result
    result = at_top_level(spelling, f"answer = {spelling.text}", spelling.variables)
    result.action += '\nprint("json " + toStdJson(answer))'
    return result


def sql_file(spelling: Spelling) -> Script:
    result, name = top_level(spelling), f"{spelling.database}.sql"
    result.files[name], result.action = result.action + "\n", f"source {name}"
    return result


def request(spelling: Spelling) -> Script:
    """A client sends the statement alone."""
    return script(spelling, [spelling.text])


SHARED = frozenset({"shared tables"})
SAME_TEXT = frozenset({"tables from the same text"})
BARE = frozenset({"bare tables"})  # A module or a function view does not see the `use` of its caller.
PLACES = {
    "top level": Place(top_level),
    "function": Place(function),
    "method": Place(method),
    "module": Place(module, lacks=SAME_TEXT | BARE),
    "function view": Place(function_view, lacks=SHARED | SAME_TEXT | BARE, share=0.25),
    "job": Place(job, needs=SHARED),
    "metacode": Place(metacode),
    "parseExpr": Place(parse_expr),
    "condition as code": Place(condition_as_code, lacks=frozenset({"letter case", "comments"})),
    "runScript": Place(run_script),
    "test file": Place(case_of_test, door="test"),
    "sql file": Place(sql_file, is_sql_text=True),
    "REST": Place(request, door="rest", needs=SHARED, lacks=SAME_TEXT, share=0.25, is_sql_text=True),
    "WebSocket": Place(request, door="websocket", needs=SHARED, lacks=SAME_TEXT, share=0.25, is_sql_text=True),
}
