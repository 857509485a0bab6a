"""Aggregates and conditions keep the answers of the rows while segments with summaries are written and changed.

Only a segment of more than a block has summaries, which the tiny tables of `test_series.py` never have. A list of rows
is the model. A query that chooses rows is compared with itself under a condition with `rand()`, which reads all rows.
"""

import math
import random
import time
from collections import defaultdict

import pytest

from process import Process
from running import seeds, swarm

SECOND, HOUR, DAY = 1000, 3_600_000, 86_400_000
DAYS = 3
# Each condition, and whether it holds for a row.
CONDITIONS = {
    "true": lambda row: True,
    "g = 1": lambda row: row["g"] == 1,
    "v >= 0": lambda row: row["v"] is not None and row["v"] >= 0,
    "v > 1500": lambda row: row["v"] is not None and row["v"] > 1500,
    "not (v between 100 and 1100)": lambda row: row["v"] is not None and not 100 <= row["v"] <= 1100,
    "v is null or s = 2": lambda row: row["v"] is None or row["s"] == 2,
    "s in (0, 2) and x is not null": lambda row: row["s"] in (0, 2) and row["x"] is not None,
    "s != 1 and 1e16 > x": lambda row: row["s"] not in (1, None) and row["x"] is not None,
}
CHOICES = [
    "first(v), last(x), sum(v)", "max(v), ts, tbname", "min(x), g", "last_row(v), count(v)", "max(s), tbname",
    "cols(min(s), ts, x), avg(v)", "first(s), last(ts), spread(ts), count(w)", "count(tbname), max(g), sum(s)",
]  # fmt: skip


class History:
    def __init__(self, weir: Process, chance: random.Random):
        self.weir, self.chance = weir, chance
        self.rows: dict[tuple[int, int, int], dict] = {}
        self.tags = {child: child % 2 for child in range(3)}
        self.has_extra, self.is_composite = False, chance.random() < 0.3
        self.factor = chance.choice([1, 1, 1000])
        # The rows of a day begin two hours after the instant up to which `keep` removes rows.
        self.start, self.first_day = int(time.time()) * SECOND - DAYS * DAY + 2 * HOUR, 0
        self.run(
            f"create database d precision '{'ms' if self.factor == 1 else 'us'}'; use d",
            f"create stable m (ts timestamp, k int {'primary key' * self.is_composite}, v int, x double, s tinyint, "
            "w varchar(4)) tags (g int)",
            *(f"create table c{child} using m tags ({tag})" for child, tag in self.tags.items()),
        )

    def run(self, *statements: str) -> None:
        assert [answer.error for answer in self.weir.run(*statements) if answer.error] == [], statements

    def moment(self) -> int:
        day = self.chance.randrange(self.first_day, DAYS)
        return (self.start + day * DAY + self.chance.randrange(3000) * SECOND) * self.factor

    def span(self) -> tuple[int, int]:
        first = self.moment()
        return first, first + self.chance.choice([0, 5, 700, 100_000]) * SECOND * self.factor

    def selected(self, child: int, first: int, last: int) -> list[tuple[int, int, int]]:
        return [key for key in self.rows if key[0] == child and first <= key[1] <= last]

    # Operations

    def append(self) -> None:
        child, first, step = self.chance.choice(list(self.tags)), self.moment(), SECOND * self.factor
        count, gap = self.chance.choice([20, 70, 1100, 2500]), self.chance.choice([1, 7, 5000])
        state, big = self.chance.randrange(3), self.chance.choice([0, 2**52])
        per_time = 3 if self.is_composite else 1
        for r in range(count):
            key = (child, first + r // per_time * step, r % per_time)
            x = [float(big), 0.125, -float(big)][r % 3]
            self.rows[key] = {"v": None if r % gap == gap - 1 else r, "x": x, "s": state, "e": r % 5}
        self.run(
            f"r = 0..{count - 1}; t = {first}l + r / {per_time} * {step}l\n"
            f"appended = seriesTable('d.c{child}').append!(table(t as ts, r % {per_time} as k, "
            f"iif(r % {gap} == {gap - 1}, 00i, r) as v, [{big}.0, 0.125, -{big}.0][r % 3] "
            f"as x, take({state}, {count}) as s, iif(r < 1050, 'a', '') as w{', r % 5 as e' * self.has_extra}))"
        )

    def insert(self) -> None:
        child, moment, v = self.chance.choice(list(self.tags)), self.moment(), self.chance.choice([-9, 10**6])
        row = self.rows.setdefault((child, moment, 0), {"x": None, "s": None, "e": None})
        row["v"] = v
        self.run(f"insert into d.c{child} (ts, k, v) values ({moment}, 0, {v});")

    def update(self) -> None:
        child, (first, last) = self.chance.choice(list(self.tags)), self.span()
        for key in self.selected(child, first, last):
            if self.rows[key]["v"] is not None and self.rows[key]["v"] > 1000:
                self.rows[key]["v"] = -self.rows[key]["v"]
        self.run(f"update d.c{child} set v = -v where ts between {first} and {last} and v > 1000;")

    def delete(self) -> None:
        child, (first, last) = self.chance.choice(list(self.tags)), self.span()
        for key in self.selected(child, first, last):
            del self.rows[key]
        self.run(f"delete from d.c{child} where ts between {first} and {last};")

    def replace_table(self) -> None:
        old, new = self.chance.choice(list(self.tags)), max(self.tags) + 1
        self.rows = {key: row for key, row in self.rows.items() if key[0] != old}
        self.tags[new] = self.tags.pop(old)
        self.run(f"drop table d.c{old};", f"create table d.c{new} using d.m tags ({self.tags[new]});")

    def retag(self) -> None:
        child = self.chance.choice(list(self.tags))
        self.tags[child] = self.chance.randrange(3)
        self.run(f"alter table d.c{child} set tag g = {self.tags[child]};")

    def alter(self) -> None:
        self.run(f"alter stable d.m {'drop column e' if self.has_extra else 'add column e bigint unsigned'};")
        self.has_extra = not self.has_extra
        for row in self.rows.values():
            row["e"] = None

    def expire(self) -> None:
        self.first_day = min(self.first_day + 1, DAYS - 1)
        first = (self.start + self.first_day * DAY) * self.factor
        self.rows = {key: row for key, row in self.rows.items() if key[1] >= first}
        self.run(f"alter database d keep {DAYS - self.first_day}d;")

    def flush(self) -> None:
        self.run(self.chance.choice(["flush database d;", "flush database d;", "compact database d;"]))

    def restart(self) -> None:
        mode = self.chance.choice(["normal", "eager", "eager", "plain"])
        self.weir.restart(kill=self.chance.random() < 0.5, settings={"executionMode": mode})

    # Checks

    def check(self) -> None:
        chance = self.chance
        condition = chance.choice(["true", *CONDITIONS])
        first, last = chance.choice([(0, 2**52), (self.moment(), 2**52), self.span()])
        key, length = chance.choice(["", "g", "tbname", "s"]), chance.choice([0, 0, 1800, 86_400 * 3])
        column = chance.choice(["v", "x", "e" if self.has_extra else "v"])
        source = (
            f"from d.m where ts between {first} and {last} and ({condition}){{}} {f'partition by {key}' * bool(key)}"
        )
        source += f" interval({length}s)" * bool(length)
        groups = defaultdict(list)
        for (child, moment, _), stored in self.rows.items():
            row = stored | {"g": self.tags[child], "tbname": f"c{child}"}
            if first <= moment <= last and CONDITIONS[condition](row):
                start = moment - moment % (length * SECOND * self.factor) if length else 0
                groups[row.get(key, 0), start].append(row[column])
        items = ", ".join(f"{name}({column})" for name in ["count", "sum", "avg", "min", "max", "spread"])
        query = f"select {key or 0}, {'cast(_wstart as bigint)' if length else 0}, count(*), {items} {source};"
        choosing = f"select {chance.choice(CHOICES)} {source};"
        found, quick, whole = self.weir.run(query.format(""), choosing.format(""), choosing.format(" and rand() >= 0"))
        assert (found.error, quick.error, whole.error) == (None, None, None), (query, choosing)
        expected = {group: aggregates(values) for group, values in groups.items()}
        assert {row[:2]: row[2:] for row in found.data if row[2]} == expected, query
        assert quick.data == whole.data, choosing


def aggregates(column: list) -> tuple:
    values = [value for value in column if value is not None]
    if not values:
        return (len(column), 0, None, None, None, None, None)
    total, least, greatest = math.fsum(values), min(values), max(values)
    return (len(column), len(values), total, total / len(values), least, greatest, greatest - least)


WEIGHTS = {
    "append": 5, "flush": 4, "insert": 1, "update": 1, "delete": 2, "replace_table": 0.5, "retag": 0.5, "alter": 1,
    "expire": 0.5, "restart": 1,
}  # fmt: skip


@pytest.mark.parametrize("seed", seeds(12))
def test_aggregates_are_those_of_the_model(seed):
    chance = random.Random(seed)
    weights = swarm(chance, WEIGHTS, always=["append", "flush"])
    with Process(settings={"executionMode": chance.choice(["normal", "eager"])}) as weir:
        history = History(weir, chance)
        for step in ["append"] * 3 + ["flush"] + chance.choices(list(weights), list(weights.values()), k=16):
            getattr(history, step)()
            for _ in range(2):
                history.check()
