"""Random conditions, and queries whose answers depend on the order of rows or on the pruning of partitions.

A query is its text and a function that computes the answer from the model. The function returns None where the manual
leaves the answer open.
"""

import operator
from collections.abc import Callable
from itertools import accumulate
from random import Random

from tables.model import Table
from tables.values import COMPARABLE, INTEGERS, KEYS, Column, literal, nulls_first, random_value, vector

COMPARISONS = {"=": operator.eq, "!=": operator.ne, "<": operator.lt, "<=": operator.le, ">": operator.gt}
COMPARISONS[">="] = operator.ge
Condition = tuple[str, Callable[[tuple], bool]]


def random_condition(chance: Random, table: Table) -> Condition:
    text, holds = _comparison(chance, table)
    if chance.random() < 0.7:
        return text, holds
    other_text, other = _comparison(chance, table)
    if chance.random() < 0.5:
        return f"{text} or {other_text}", lambda row: holds(row) or other(row)
    return f"{text} and {other_text}", lambda row: holds(row) and other(row)


def _comparison(chance: Random, table: Table) -> Condition:
    columns = [column for column in table.columns if column.type in COMPARABLE]
    if not columns:
        return "1 = 1", lambda _: True
    column = chance.choices(columns, [4 if table.is_key(column) else 2 if column.role else 1 for column in columns])[0]
    name, type, at = column.name, column.type, table.positions[column.identity]
    low, high = sorted(random_value(chance, column, 0) for _ in range(2))
    form = chance.random()
    if form < 0.15:
        return f"{name} in {vector([high, low], type)}", lambda row: row[at] in (low, high)
    if form < 0.25:
        text = f"{name} between {literal(low, type)} and {literal(high, type)}"
        return text, lambda row: row[at] is not None and low <= row[at] <= high
    if form < 0.5 and not column.role:
        return f"isNull({name})", lambda row: row[at] in (None, "")
    sign = chance.choice(["=", "=", *COMPARISONS])
    compare, value = COMPARISONS[sign], chance.choice([low, high])
    if form < 0.45 and column.role == "day":
        function, length, suffix = chance.choice([("date", 10, ""), ("month", 7, "M")])
        text = f"{function}({name}) {sign} {value[:length]}{suffix}"
        return text, lambda row: compare((row[at] or "")[:length], value[:length])
    return f"{name} {sign} {literal(value, type)}", lambda row: compare(nulls_first(row[at]), (True, value))


def running_sums(values) -> list:
    """`cumsum`: null until the first number, and later nulls count as 0."""
    return list(accumulate(values, lambda total, value: total if value is None else (total or 0) + value))


def groups(table: Table, column: Column) -> list[list[tuple]]:
    """The rows of each value of a column, in the order of the values."""
    by_value, at = {}, table.positions[column.identity]
    for row in table.rows:
        by_value.setdefault(row[at], []).append(row)
    return [by_value[value] for value in sorted(by_value, key=nulls_first)]


def random_query(chance: Random, name: str, table: Table) -> tuple[str, Callable] | None:
    numbers = [column for column in table.columns if column.type in INTEGERS]
    if not numbers:
        return None
    column = chance.choices(numbers, [1 if column.role else 5 for column in numbers])[0]
    return chance.choice(QUERIES)(chance, name, table, column.name, table.positions[column.identity])


def _filter(chance, name, table, x, at):
    condition, holds = random_condition(chance, table)

    def where(table):
        return [(row[at],) for row in table.rows if holds(row)]

    def count(table):
        return sum(map(holds, table.rows))

    if chance.random() < 0.3:
        return f"exec count(*) from {name} where {condition}", count
    return f"select {x} from {name} where {condition}", where


def _ends(chance, name, table, x, at):
    condition, holds = random_condition(chance, table) if chance.random() < 0.5 else ("", lambda _: True)

    def first_and_last(table):
        values = [row[at] for row in table.rows if holds(row)] or [None]
        return [(values[0], values[-1])]

    return f"select first({x}), last({x}) from {name}{condition and ' where '}{condition}", first_and_last


def _running(chance, name, table, x, at):
    def cumsum(table):
        return [(total,) for total in running_sums(row[at] for row in table.rows)]

    def top(table):
        return [(row[at],) for row in table.rows[:3]]

    if chance.random() < 0.3:
        return f"select top 3 {x} from {name}", top
    return f"select cumsum({x}) from {name}", cumsum


def _grouped(chance, name, table, x, at):
    key = table.with_role(chance.choice(list(KEYS)))
    if key is None or key.name == x:
        return None
    by = table.positions[key.identity]

    def last_of_groups(table):
        return [(rows[0][by], rows[-1][at]) for rows in groups(table, key)]

    def context_by(table):
        sums = [(rows[0][by], running_sums(row[at] for row in rows)) for rows in groups(table, key)]
        return [(value, total) for value, totals in sums for total in totals]

    text, compute = chance.choice(
        [
            (f"select last({x}) from {name} group by {key.name}", last_of_groups),
            (f"select {key.name}, {x} from {name} context by {key.name} limit -1", last_of_groups),
            (f"select {key.name}, cumsum({x}) from {name} context by {key.name}", context_by),
        ]
    )
    return f"select * from ({text}) order by {key.name}", compute


def _asof_join(chance, name, table, x, at):
    day, sym = table.with_role("day"), table.with_role("sym")
    if day is None or sym is None:
        return None
    when, who = table.positions[day.identity], table.positions[sym.identity]
    left = sorted((random_value(chance, day), random_value(chance, sym)) for _ in range(4))
    times, symbols = zip(*left, strict=True)
    asked = f"table({vector(times, day.type)} as {day.name}, {vector(symbols, sym.type)} as {sym.name})"

    def aj(table):
        quotes = {rows[0][who]: rows for rows in groups(table, sym)}
        answer = []
        for time, symbol in left:
            times = [row[when] for row in quotes.get(symbol, [])]
            # The right table of `aj` must be sorted by time within each key.
            if None in times or times != sorted(times):
                return None
            answer.append(next(((row[at],) for row in reversed(quotes.get(symbol, [])) if row[when] <= time), (None,)))
        return answer

    return f"asked = {asked}; quotes = {name}; select {x} from aj(asked, quotes, `{sym.name}`{day.name})", aj


def _replay(chance, name, table, x, at):
    day = table.with_role("day")
    if day is None or day.identity not in table.partitioning or day.type != "DATE":
        return None
    when = table.positions[day.identity]
    # `replayDS` makes one source of each partition, and the days of lists may interleave.
    if any(level.kind == "LIST" and position == when for level, position in table.levels):
        return None

    def replay(table):
        return [(row[when], row[at]) for row in sorted(table.rows, key=lambda row: row[when])] or None

    text = f"played = table(1:0, `day`x, [DATE, LONG]); sources = replayDS(<select {day.name}, {x} from {name}>, "
    return text + f"`{day.name}); replay(sources, played, `{day.name}); played", replay


QUERIES = [_filter, _filter, _ends, _running, _grouped, _grouped, _asof_join, _replay]
