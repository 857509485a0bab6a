"""Columns of strings keep their values while segments with and without a dictionary are written, merged and reopened.

Only a segment of some thousand rows gets a dictionary, which the tiny tables of `test_series.py` never have.
"""

import random
from collections import Counter

import pytest

from process import Process
from running import seeds

Rows = dict[int, str | None]


def append(weir: Process, rows: Rows, chance: random.Random) -> str:
    first, count = chance.randrange(20_000), chance.choice([50, 5000, 9000])
    prefix, values = chance.choice(["a", "ab", "表"]), chance.choice([1, 7, 200, 10_000])
    rows |= {first + row: None if row % 11 == 0 else f"{prefix}{row % values}" for row in range(count)}
    return (
        f"r = 0..{count - 1}; appended = seriesTable('d.t').append!(table(timestamp({first} + r) as ts, "
        f'iif(r % 11 == 0, "", "{prefix}" + string(r % {values})) as s))'
    )


def insert(weir: Process, rows: Rows, chance: random.Random) -> str:
    time, text = chance.randrange(20_000), chance.choice(["", "rare", None])
    rows[time] = text
    return f"insert into d.t values ({time}, {'null' if text is None else repr(text)});"


def delete(weir: Process, rows: Rows, chance: random.Random) -> str:
    first = chance.randrange(20_000)
    last = first + chance.choice([0, 300, 6000])
    for time in range(first, last + 1):
        rows.pop(time, None)
    return f"delete from d.t where ts between {first} and {last};"


def maintain(weir: Process, rows: Rows, chance: random.Random) -> str:
    if chance.random() < 0.4:
        weir.restart(kill=chance.random() < 0.5)
    return chance.choice(["flush database d;", "compact database d;"])


def check(weir: Process, rows: Rows) -> None:
    texts = [rows[time] for time in sorted(rows)]
    present = Counter(text for text in texts if text is not None)
    answers = {
        "exec s from d.t": [text or "" for text in texts],
        "exec count(*) from d.t where s is null": texts.count(None),
        "exec count(*) from d.t where s = ''": present[""],
        "exec count(*) from d.t where s like 'a%1'": sum(n for s, n in present.items() if s[:1] + s[-1:] == "a1"),
        "exec count(*) from d.t where s nmatch 'b'": sum(n for s, n in present.items() if "b" not in s),
        "exec count(*) from d.t where s is not null group by s order by s": [present[s] for s in sorted(present)],
    }
    for (query, expected), answer in zip(answers.items(), weir.run(*answers), strict=True):
        assert (answer.error or answer.data) == expected, query


@pytest.mark.parametrize("seed", seeds(4))
def test_strings_are_those_of_the_model(seed):
    chance, rows = random.Random(seed), {}
    with Process() as weir:
        weir.run("create database d; create table d.t (ts timestamp, s varchar(12));")
        for step in [append, *chance.choices([append, insert, delete, maintain], [2, 2, 1, 3], k=20)]:
            statement = step(weir, rows, chance)
            assert weir.run(statement)[0].error is None, statement
            check(weir, rows)
