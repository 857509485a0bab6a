"""A late row changes evicted windows as it changes those in memory, and reads only the rows around it."""

import random

import pytest

from process import Process
from running import seeds

FIRST, ROUNDS, TABLES = 1_700_000_000_000, 120, 4
SCHEMA = """create database results; create database d; use d;
create stable m (ts timestamp, s int, v int, w varchar(8)) tags (g int);"""
ITEMS = ["count(*) n, avg(v * 0.25) a, first(w) b, max(v) c", "count(v) n, stddev(v) a", "min(v) a, w, ts picked"]
# The window in the 3.3 syntax and in the 3.4 syntax, and whether it needs a partition for each table.
WINDOWS = [
    ("interval(30s)", "interval(30s) sliding(30s)", False),
    ("interval(30s)", "interval(30s) sliding(30s)", False),
    ("interval(60s) sliding(20s)", "interval(60s) sliding(20s)", False),
    ("interval(20s) fill(prev)", "interval(20s) sliding(20s)", False),
    ("interval(20s) fill(linear)", "count_window(3, 1)", False),
    ("session(ts, 12s)", "session(ts, 12s)", False),
    ("state_window(s)", "state_window(s)", True),
    ("event_window start with s = 1 end with s = 2", "event_window(start with s = 1 end with s = 2)", True),
]


def run(weir: Process, *statements: str) -> list:
    answers = weir.run("use d", *statements)[1:]
    assert [(text, answer.error) for text, answer in zip(statements, answers, strict=True) if answer.error] == []
    return answers


def stream(chance: random.Random, name: str) -> str:
    older, newer, by_table = chance.choice(WINDOWS)
    partition = "partition by tbname" if by_table else chance.choice(["", "partition by g", "partition by tbname"])
    items = chance.choice(ITEMS[:2] if "fill" in older else ITEMS)
    if chance.random() < 0.3:
        partition = "partition by tbname" if "count" in newer else partition
        options = chance.choice(["delete_recalc", "watermark(15s)", "event_type(window_open|window_close)"])
        return (
            f"create stream {name} {newer} from m {partition} stream_options({options}) into results.{name} as "
            f"select _twstart t, _twend last_t, {ITEMS[0]} from %%trows"
        )
    items = "count(*) n, avg(v) a" if "fill" in older else items
    return (
        f"create stream {name} trigger {chance.choice(['at_once', 'window_close'])} ignore expired "
        f"{chance.randrange(2)} ignore update {chance.randrange(2)} into results.{name} as select _wstart t, {items} "
        f"from m {chance.choice(['', 'where v > 10'])} {partition} {older}"
    )


def rows(chance: random.Random, table: int, rounds) -> str:
    """Every fifth round of ten seconds has no rows, which ends a session."""
    values = (
        f"({FIRST + n * 10_000 + table}, {n // 2 % 3 if chance.random() < 0.9 else 1}, {chance.randrange(99)}, 'w{n}')"
        for n in rounds
        if n % 5 or len(rounds) < 4
    )
    return f"c{table} values " + " ".join(values)


def change(chance: random.Random, ends: list[int]) -> str:
    table, some = chance.randrange(TABLES), chance.randrange(-20, ROUNDS)
    late = chance.sample(range(-20, ROUNDS), chance.randint(1, 3))
    kind = chance.choice(["late", "late", "backlog", "backlog", "mixed", "delete", "tag"])
    if kind == "late":
        return "insert into " + rows(chance, table, late)
    if kind == "delete":
        first, name = FIRST + some * 10_000, chance.choice([f"c{table}", "m"])
        return f"delete from {name} where ts between {first} and {first + chance.choice([9, 50_000])};"
    if kind == "tag" and chance.random() < 0.4:
        return f"alter table c{table} set tag g = {chance.randrange(3)}"
    ends[table] += 9
    backlog = rows(chance, table, range(ends[table] - 9, ends[table]))
    return f"insert into {backlog} " + (rows(chance, (table + 1) % TABLES, late) if kind == "mixed" else "")


@pytest.mark.parametrize("seed", seeds(12))
def test_evicted_windows_change_as_those_in_memory(seed):
    chance, names = random.Random(seed), [f"s{number}" for number in range(6)]
    tables = "".join(f"create table c{child} using m tags ({child // 2});" for child in range(TABLES))
    ends = [ROUNDS, 0, ROUNDS, 40]
    with Process() as plain, Process(environment={"WEIR_EXECUTION_MODE": "eager"}) as flushed:
        statements = [SCHEMA + tables, *(stream(chance, name) for name in names)]
        statements += ["insert into " + rows(chance, table, range(end)) for table, end in enumerate(ends) if end]
        for weir in (plain, flushed):
            assert not weir.run(statements[0])[0].error
        statements = statements[1:]
        for step in range(12):
            statements += [f"select * from results.{name}" for name in names]
            expected, found = (run(weir, *statements)[-len(names) :] for weir in (plain, flushed))
            for name, left, right in zip(names, expected, found, strict=True):
                different = set(left.data) ^ set(right.data)
                assert not different, "\n".join(
                    [name, *(line[:300] for line in flushed.script if "* from" not in line)]
                )
            if step == 0 or chance.random() < 0.5:
                run(flushed, "flush database d")
            statements = [change(chance, ends) for _ in range(chance.randint(1, 3))]
            if chance.random() < 0.15:
                for weir in (plain, flushed):
                    run(weir, statements[0])
                flushed.restart(kill=chance.random() < 0.5)
                statements = statements[1:]


@pytest.mark.optimised
@pytest.mark.parametrize(
    "definition",
    [
        "trigger window_close ignore expired 1 ignore update 1 into results.o as select _wstart t, count(*) n from m "
        "interval(1m)",
        "ignore update 1 into results.o as select _wstart t, count(*) n from m partition by g interval(1m) fill(null)",
        "into results.o as select _wstart t, count(*) n from m session(ts, 5s)",
        "interval(1m) sliding(1m) from m into results.o as select _twstart t, count(*) n from %%trows",
    ],
)
def test_one_old_row_fits_into_the_memory_of_its_stream(definition):
    meters, rounds = 500, 2400
    tables = " ".join(f"t{number} using m tags (0)" for number in range(meters + 1))
    with Process({"maxMemSize": 0.2}) as weir:
        assert not weir.run(SCHEMA + f"create table {tables}")[0].error
        load = (
            f"j = til({meters * 100}); for (r in 0:{rounds // 100}) n = seriesTable('m').append!(table('t' + "
            f"string(j % {meters}) as name, timestamp({FIRST}l + (j / {meters} + r * 100) * 10000l) as ts, j as s, "
            f"j as v, take('w', j.size()) as w))"
        )
        total = "exec sum(n) from results.o"
        before = run(weir, f"create stream s {definition}", load, "flush database d", total)[-1].data
        late = f"insert into t{meters} values ({FIRST + 5}, 1, 1, 'w')"
        status, after = run(weir, late, "exec status from information_schema.ins_streams", total)[1:]
        assert status.data[0] in ("ready", "Running")
        assert after.data == before + 1
