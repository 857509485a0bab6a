"""Queries that read tables from one end give the answers of a full scan, and leave the segments between unread.

A condition with `rand()` makes a query read all rows at once, so the same query with it is the oracle.
"""

import random

import pytest

from process import Process
from running import seeds

DAY = 86_400_000
CONDITIONS = ["true", "true", "v > 90", "w is null", "g = 1", "v < 0", f"ts < {4 * DAY}", f"ts > {DAY} and v % 7 = 0"]
AGGREGATES = [
    "last_row(v)", "last_row(*)", "last(*)", "last(v), ts, tbname", "last(w), first(v)", "first(w), g",
    "last(v), last(w), ts", "cols(last(w), ts, v), last_row(v + 1)", "count(*), last(w)",
]  # fmt: skip
KEYS = ["", "partition by tbname", "partition by g"]


def fill(weir: Process, chance: random.Random) -> None:
    """Gives tables different spans of time, with late, replaced and deleted rows in segments and in the head."""
    key = chance.choice(["", "primary key"])
    precision, factor = chance.choice([("ms", 1), ("us", 1000)])
    statements = [
        f"create database d duration 1d precision '{precision}'; use d",
        f"create stable m (ts timestamp, k int {key}, v int, w varchar(4)) tags (g int)",
        *(f"create table c{child} using m tags ({child % 3})" for child in range(6)),
    ]
    for _ in range(14):
        child, first = chance.randrange(6), chance.randrange(7) * DAY
        step, count = chance.choice([60_000, 3_600_000]), chance.choice([1, 3, 40, 1500])
        text = chance.choice(["'a'", "iif(r % 50 == 0, 'b', '')", "''"])
        statements.append(
            f"r = 0..{min(count, 2 * DAY // step) - 1}; appended = seriesTable('c{child}').append!(table("
            f"({first}l + r * {step}l) * {factor} as ts, r * {chance.randrange(3)} % 2 as k, "
            f"iif(r % 9 == 0, 00i, r * {chance.randrange(1, 99)} % 100) as v, take(string({text}), size(r)) as w))"
        )
        if chance.random() < 0.4:
            statements.append("flush database d")
        if chance.random() < 0.25:
            first = chance.randrange(16) * DAY // 2 * factor
            statements.append(
                f"delete from c{chance.randrange(6)} where ts between {first} and {first + DAY * factor};"
            )
    assert [answer.error for answer in weir.run(*statements) if answer.error] == []


def query(chance: random.Random) -> str:
    """A query with `{}` at the end of its condition."""
    source = f"from {chance.choice(['m', 'm', 'c1'])} where {chance.choice(CONDITIONS)}{{}} {chance.choice(KEYS)}"
    count = chance.choice([1, 2, 7, 100])
    return chance.choice(
        [
            f"select {chance.choice(AGGREGATES)} {source};",
            f"select {chance.choice(AGGREGATES)} {source};",
            f"select *, tbname {source} order by ts {chance.choice(['desc', 'asc', 'desc, v'])} limit {count};",
            f"select v {source} order by ts desc limit {count} offset 3;",
            f"select tail(v, {count}, {chance.randrange(3)}), ts, tbname {source};",
        ]
    )


@pytest.mark.parametrize("seed", seeds(12))
def test_answers_are_those_of_a_full_scan(seed):
    chance = random.Random(seed)
    with Process() as weir:
        fill(weir, chance)
        for _ in range(40):
            text = query(chance)
            quick, whole = weir.run(text.format(""), text.format(" and rand() >= 0"))
            assert (quick.error, whole.error) == (None, None), text
            assert quick.data == whole.data, text


def test_the_segments_between_the_ends_are_not_read():
    with Process() as weir:
        weir.run("create database d duration 1d; use d; create stable m (ts timestamp, v int, w int) tags (g int);")
        between = set()
        for day in range(12):
            before = set(weir.directory.glob("home/series/*.segment"))
            # `b` has no `w` on its last day, and `c` ends after the first.
            rows = {"a": day, "b": "null" if day == 11 else day} | ({} if day else {"c": 0})
            for child, w in rows.items():
                values = " ".join(f"({day * DAY + hour}, {day}, {w})" for hour in range(10))
                weir.run(f"insert into {child} using m tags ({ord(child)}) values {values};")
            weir.run("flush database d")
            if 0 < day < 7:
                between |= set(weir.directory.glob("home/series/*.segment")) - before
        weir.stop()
        for path in between:
            path.unlink()
        weir.restart()
        answers = {
            "exec last_row(v) from d.m partition by tbname": [11, 11, 0],
            "exec last(w) from d.m partition by tbname": [11, 10, 0],
            "exec last(v) from d.m where v < 11": 10,
            "exec v from d.m where g = 98 and w is not null order by ts desc limit 2": [10, 10],
            "exec v from d.m order by ts limit 1": [0],
            "exec tail(w, 1, 10) from d.a": [10],
        }
        assert [answer.error or answer.data for answer in weir.run(*answers)] == list(answers.values())
        assert "segment" in weir.run("exec sum(v) from d.m")[0].error
