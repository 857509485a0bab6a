"""Random statements of both dialects, and the rows that SQLite gives for them.

A statement is a template of tokens between blanks. `spellings.py` turns it into text.

    a.qty    a column of the table `a`            @a     a table as a source, where it may have an alias
    ^a.qty   a column of the query around         #a     a table without an alias
    .qty     a column that is never qualified     %c     the name of a subquery
    $x       a variable                           :c1    the alias of an item
    abs(     the start of a call                  ~      a unary minus
    { }      brackets that change nothing         [ ]    the brackets of a list
    ?all     a word that changes nothing
"""

import random
import re
import sqlite3
from contextlib import closing
from dataclasses import dataclass

START_MILLISECONDS = 1_700_000_000_000
COLUMNS = {"a": ("id", "grp", "qty", "label", "bay"), "b": ("code", "room")}
# `bay` is a tag in the time-series dialect. No value is null, since the dialects compare nulls differently.
ROWS = {
    "a": [
        (1, 1, 3, "red", 2),
        (2, 2, 7, "green", 2),
        (3, 1, 1, "blue", 5),
        (4, 3, 9, "grey", 5),
        (5, 2, 4, "red", 8),
        (6, 1, 6, "blue", 8),
    ],
    "b": [(1, 4), (2, 8), (3, 2), (5, 7)],
}
VARIABLES = {"x": 4, "y": 7, "word": "green"}
NUMBERS = {
    "a": ["a.qty", "a.qty", "a.grp", "a.bay"],
    "b": ["b.code", "b.room"],
    "c": ["c.qty", "c.grp"],
    "variables": ["$x", "$y"],
}


def timestamp(row: tuple) -> int:
    return START_MILLISECONDS + 1000 * row[0]


@dataclass(frozen=True)
class Statement:
    kind: str  # select, update, delete or expression
    is_series: bool
    template: str
    rows: list[tuple]  # the result; empty for an update or delete
    table: list[tuple]  # the rows of `a` afterwards

    @property
    def is_ordered(self) -> bool:
        return " order by " in self.template

    @property
    def changes_table(self) -> bool:
        return self.kind in ("update", "delete")


def random_statement(seed: str, kind: str, is_series: bool) -> Statement:
    """Returns a statement that gives some rows without nulls, or changes some rows of `a` but not all."""
    generator = Generator(random.Random(seed), kind, is_series)
    while True:
        template, reference = generator.statement()
        rows, table = run_in_sqlite(reference, is_series)
        statement = Statement(kind, is_series, template, rows, table)
        if statement.changes_table:
            if 0 < len(set(table) & set(ROWS["a"])) < len(ROWS["a"]):
                return statement
        elif rows and not any(None in row for row in rows):
            return statement


def run_in_sqlite(template: str, is_series: bool) -> tuple[list[tuple], list[tuple]]:
    """Returns the result and the rows of `a`. SQLite gets all brackets, so its precedence does not matter."""
    signs = {"{": "(", "}": ")", "[": "(", "]": ")", "~": "-", "/": "* 1.0 /" if is_series else "/"}
    signs |= {f"${name}": repr(value) for name, value in VARIABLES.items()}
    text = " ".join(signs.get(token) or re.sub(r"^[@#%^.?:]", "", token) for token in template.split())
    with closing(sqlite3.connect(":memory:")) as database:
        for table, columns in COLUMNS.items():
            database.execute(f"create table {table} (ts, {', '.join(columns)})")
            insert = f"insert into {table} values (?{', ?' * len(columns)})"
            database.executemany(insert, [(timestamp(row), *row) for row in ROWS[table]])
        rows = database.execute(text).fetchall()
        return rows, database.execute(f"select {', '.join(COLUMNS['a'])} from a order by id").fetchall()


class Generator:
    """Writes templates. A `scope` is the list of the columns or variables that an expression may name."""

    def __init__(self, chance: random.Random, kind: str, is_series: bool) -> None:
        self.chance, self.kind, self.is_series = chance, kind, is_series
        self.is_query = kind != "expression" or is_series

    def statement(self) -> tuple[str, str]:
        """Returns a template for Weir and one for SQLite."""
        if self.kind in ("update", "delete"):
            return self.change()
        if self.kind == "select":
            template = self.select()
            return template, template
        scope = NUMBERS["variables"]
        value = self.chance.choice([self.number, self.condition])(scope, 1)
        return f"select {value}" if self.is_series else value, f"select {value}"

    def maybe(self, text: str, probability: float = 0.5) -> str:
        return text if self.chance.random() < probability else ""

    def constant(self) -> str:
        number = self.chance.randint(1, 9)
        forms = [f"{number}", f"{{ {number} }}", f"~ {number}", f"( {number + 2} - 2 )", "$x"]
        return self.chance.choices(forms, [8, 1, 2, 1, 1])[0]

    def atom(self, scope: list[str], depth: int) -> str:
        form = self.chance.randrange(10) if depth else 9
        if form == 0:
            return f"( {self.number(scope, depth - 1)} )"
        if form == 1:
            return f"{{ abs( {self.number(scope, depth - 1)} ) }}"
        if form == 2:
            test, value = self.condition(scope, 0), self.number(scope, 0)
            return f"{{ case when {test} then {value} else {self.constant()} end }}"
        name = self.chance.choice(scope)
        return f"{{ ~ {name} }}" if form == 3 else self.chance.choice([name, name, f"{{ {name} }}"])

    def number(self, scope: list[str], depth: int) -> str:
        """Returns a sum that names something of the scope, and so has a value for each row."""
        text = self.atom(scope, depth)
        if self.chance.random() < 0.15:
            text = f"{{ {text} * {self.constant()} }}"
        for _ in range(self.chance.choice([0, 1, 1, 1, 2])):
            operand = self.constant() if self.chance.random() < 0.7 else self.atom(scope, depth)
            text = f"{{ {text} {self.chance.choice('---+')} {operand} }}"
        return text

    def comparison(self) -> str:
        return self.chance.choice(["=", "=", "<", ">", "<=", ">=", "!="])

    def predicate(self, scope: list[str], depth: int) -> str:
        form = self.chance.choice(["compare"] * 4 + ["in"] * 3 + ["between", "like"])
        if form == "compare":
            text = f"{self.number(scope, depth)} {self.comparison()} {self.constant()}"
            return f"{{ not ( {text} ) }}" if self.chance.random() < 0.15 else f"{{ {text} }}"
        value = self.number(scope, depth) if self.is_query and self.chance.random() < 0.5 else self.atom(scope, 0)
        if form == "between":
            low = self.chance.randint(0, 5)
            test = f"between {low} and {low + 3}"
        elif form == "like" and (text := {"a.qty": "a.label", "$x": "$word"}.get(scope[0])):
            value, test = text, "like " + self.chance.choice(["'gr%'", "'%e'", "'%re%'"])
        else:
            members = [self.chance.randint(1, 9) for _ in range(self.chance.randint(2, 3))]
            test = f"in [ {' , '.join(self.chance.choice([f'{n}', f'{n + 2} - 2']) for n in members)} ]"
        forms = [f"{{ {value} {test} }}", f"{{ {value} not {test} }}", f"{{ not {{ {value} {test} }} }}"]
        return self.chance.choices(forms, [3, 1, 2])[0]

    def condition(self, scope: list[str], depth: int) -> str:
        text = self.predicate(scope, depth)
        form = self.chance.randrange(8) if depth else 7
        if form < 2:
            return f"{{ {text} {('and', 'or')[form]} {self.predicate(scope, 0)} }}"
        if form == 2:
            return f"{{ ( {text} or {self.predicate(scope, 0)} ) and {self.predicate(scope, 0)} }}"
        return text

    def subquery_condition(self, scope: list[str]) -> str:
        inner, value = NUMBERS["b"], self.number(scope, 0)
        where = f"where {self.condition(inner, 0)}"
        forms = [
            f"{value} {self.maybe('not')} in ( select {self.number(inner, 0)} from @b {where} )",
            f"{value} {self.comparison()} ( select {self.aggregate(inner)} from @b )",
        ]
        if not self.is_series:
            outer = self.number([f"^{column}" for column in scope], 0)
            forms.append(f"{self.maybe('not')} exists ( select * from @b where b.room = {outer} )")
        return self.chance.choice(forms)

    def filter(self, scope: list[str]) -> str:
        has_subquery = "b.room" not in scope and self.chance.random() < 0.25
        return "where " + (self.subquery_condition(scope) if has_subquery else self.condition(scope, 1))

    def aggregate(self, scope: list[str]) -> str:
        name = self.chance.choice(["count", "sum", "sum", "min", "max"])
        call = "count( * )" if name == "count" else f"{name}( {self.number(scope, 0)} )"
        return f"{{ {call} {self.maybe(self.chance.choice('+-') + ' ' + self.constant())} }}"

    def join(self) -> str:
        sides = [self.number(NUMBERS["a"], 0), self.chance.choice(NUMBERS["b"])]
        self.chance.shuffle(sides)
        test = f"{{ {sides[0]} {self.comparison()} {sides[1]} }}"
        return f"{{ a.ts = b.ts }} and {test}" if self.is_series else test

    def select(self) -> str:
        scope, keys, head, source = NUMBERS["a"], "a.id", "", "@a"
        form = self.chance.randrange(10)
        if form < 3:
            scope, keys = scope + NUMBERS["b"], "a.id , b.code"
            source = f"@a ?inner join @b on {self.join()}" if form or self.is_series else "{ @a cross join @b }"
        elif form < 5:
            inner = f"( select a.id , a.grp , {self.number(scope, 0)} as .qty from @a {self.filter(scope)} )"
            scope, keys = NUMBERS["c"], "c.id"
            head, source = (f"with %c as {inner}", "%c") if form == 3 else ("", f"{inner} ?as %c")
        rows = f"from {source} {self.maybe(self.filter(scope), 0.6)}"
        direction = self.chance.choice(["?asc", "desc"])
        form = self.chance.randrange(4)
        if form < 2:
            items = f"{self.number(scope, 1)} :c1 " + self.maybe(f", {self.number(scope, 0)} :c2")
            order = self.maybe(f"order by {self.number(scope, 0)} {direction} , {keys}")
            return f"{head} select ?all {items} {rows} {order}"
        table = keys[0]
        quotient = f"{{ sum( {table}.id ) / sum( {table}.grp ) }}"
        items = f"{self.aggregate(scope)} :c1 " + self.maybe(f", {quotient} :c2", 0 if head and self.is_series else 0.4)
        if form == 2:
            # The sum is null where no row is left, and such a statement is not used.
            return f"{head} select ?all {items} , sum( {scope[0]} ) :c3 {rows}"
        key = f"{table}.grp"
        having = self.maybe(f"having {self.aggregate(scope)} {self.comparison()} {self.constant()}")
        order = self.maybe(f"order by {key} {direction}")
        return f"{head} select ?all {key} , {items} {rows} group by {key} {having} {order}"

    def change(self) -> tuple[str, str]:
        scope = NUMBERS["a"]
        head = f"update #a set .qty = {self.number(scope, 1)}" if self.kind == "update" else "delete from #a"
        if not self.is_series and self.chance.random() < 0.5:
            join, where = self.join(), self.maybe(self.condition(scope + NUMBERS["b"], 0), 0.3)
            start = head if self.kind == "update" else "delete #a"
            return (
                f"{start} from #a ?inner join #b on {join} {where and 'where ' + where}",
                f"{head} where exists ( select 1 from b where {join} and {where or 1} )",
            )
        if self.is_series and self.kind == "delete":
            moment = f"{timestamp(self.chance.choice(ROWS['a'])) + 1000} - 1000"
            by_time = [f"a.ts {self.chance.choice('<>=')} {moment}", f"a.ts in [ {moment} ]"]
            by_tag = [self.condition(["a.bay"], 1), f"{self.number(['a.bay'], 0)} {self.comparison()} 2"]
            # Most conditions on the tag choose all rows or none, and are not used.
            where = "where " + self.chance.choice(by_time + by_tag * 15)
        else:
            where = self.filter(scope)
        return f"{head} {where}", f"{head} {where}"
