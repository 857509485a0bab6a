"""A late row changes evicted windows as it changes those in memory, and reads only the rows around it."""

import random

import pytest

from process import Process
from running import seeds

FIRST, ROUNDS, TABLES = 1_700_000_000_000, 120, 4
# The simulated clock stands still, so a change of `keep` lets the rows before an exact time expire.
NOW = FIRST + 2 * 86_400_000
CLOCK = ("--simulate-at", str(NOW))
SCHEMA = """create database results; create database d; use d;
create stable m (ts timestamp, s int, v int, w varchar(8)) tags (g int);"""
ITEMS = ["count(*) n, avg(v * 0.25) a, first(w) b, max(v) c", "count(v) n, stddev(v) a", "min(v) a, w, ts picked"]
PARTITIONS = ["", "partition by g", "partition by tbname", "partition by s"]
# The window in the 3.3 syntax and in the 3.4 syntax, and whether it needs a partition for each table.
WINDOWS = [
    ("interval(30s)", "interval(30s) sliding(30s)", False),
    ("interval(30s)", "interval(30s) sliding(30s)", False),
    ("interval(60s) sliding(20s)", "interval(60s) sliding(20s)", False),
    ("interval(20s) fill(prev)", "interval(20s) sliding(20s)", False),
    ("interval(20s) fill(linear)", "count_window(3, 1)", False),
    ("session(ts, 12s)", "session(ts, 12s)", False),
    ("count_window(3)", "count_window(3)", True),
    ("count_window(5, 2)", "count_window(5, 2)", True),
    ("state_window(s)", "state_window(s)", True),
    ("event_window start with s = 1 end with s = 2", "event_window(start with s = 1 end with s = 2)", True),
]


def run(weir: Process, *statements: str) -> list:
    answers = weir.run("use d", *statements)[1:]
    assert [(text, answer.error) for text, answer in zip(statements, answers, strict=True) if answer.error] == []
    return answers


def stream(chance: random.Random, name: str) -> str:
    older, newer, by_table = chance.choice(WINDOWS)
    partition = "partition by tbname" if by_table else chance.choice(PARTITIONS)
    items = chance.choice(ITEMS[:2] if "fill" in older else ITEMS)
    if chance.random() < (0.7 if "count" in older else 0.3):
        partition = "partition by tbname" if "count" in newer or partition.endswith(" s") else partition
        options = chance.choice(["delete_recalc", "watermark(15s)", "event_type(window_open|window_close)"])
        options += chance.choice(["", "", "|pre_filter(v > 10)"])
        return (
            f"create stream {name} {newer} from m {partition} stream_options({options}) into results.{name} as "
            f"select _twstart t, _twend last_t, _twrownum k, {ITEMS[0]} from %%trows"
        )
    items = "count(*) n, avg(v) a" if "fill" in older else items
    expired = "1 watermark 1s" if "count" in older else chance.randrange(2)
    return (
        f"create stream {name} trigger {chance.choice(['at_once', 'window_close'])} ignore expired "
        f"{expired} ignore update {chance.randrange(2)} into results.{name} as select _wstart t, {items} "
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


def change(chance: random.Random, ends: list[int], is_virtual: bool) -> str:
    table, some = chance.randrange(TABLES), chance.randrange(-20, ROUNDS)
    late = chance.sample(range(-20, ROUNDS), chance.randint(1, 3))
    kind = chance.choice(["late", "late", "backlog", "backlog", "mixed", "delete", "tag", "span", "tag"])
    if kind == "span":
        return "insert into " + rows(chance, table, range(some, some + 60, chance.choice([1, 2, 7])))
    if kind == "late":
        return "insert into " + rows(chance, table, late)
    if kind == "delete":
        first, name = FIRST + some * 10_000, chance.choice([f"c{table}", "m"])
        return f"delete from {name} where ts between {first} and {first + chance.choice([9, 50_000, 700_000])};"
    if kind == "tag" and chance.random() < 0.7:
        if is_virtual:
            return f"alter vtable v{table} " + chance.choice(
                ["set tag g = 2", f"alter column v set c{some % TABLES}.v"]
            )
        return f"alter table c{table} set tag g = {chance.randrange(3)}"
    ends[table] += 9
    backlog = rows(chance, table, range(ends[table] - 9, ends[table]))
    return f"insert into {backlog} " + (rows(chance, (table + 1) % TABLES, late) if kind == "mixed" else "")


@pytest.mark.parametrize("seed", seeds(12))
def test_evicted_windows_change_as_those_in_memory(seed):
    chance, names = random.Random(seed), [f"s{number}" for number in range(6)]
    tables = "".join(f"create table c{child} using m tags ({child // 2});" for child in range(TABLES))
    is_virtual = seed % 3 == 2
    if is_virtual:
        tables += "create stable vm (ts timestamp, s int, v int, w varchar(8)) tags (g int) virtual 1;" + "".join(
            f"create vtable v{n} (s from c{n}.s, v from c{n}.v, w from c{n // 2 * 2}.w) using vm tags ({n // 2});"
            for n in range(TABLES)
        )
    ends = [ROUNDS, 0, ROUNDS, 40]
    with Process(options=CLOCK) as plain, Process({}, {"WEIR_EXECUTION_MODE": "eager"}, CLOCK) as flushed:
        # Half of the streams are created over stored rows, which they do not count.
        earlier = "insert into " + rows(chance, 0, range(-20, 30)) + " " + rows(chance, 3, range(10))
        statements = [SCHEMA + tables, *(stream(chance, name) for name in names)]
        statements.insert(4, earlier)
        if is_virtual:
            statements = [text.replace(" from m ", " from vm ") for text in statements]
        statements += [
            "insert into " + rows(chance, table, range(end // 5, end)) for table, end in enumerate(ends) if end
        ]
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
            statements = [change(chance, ends, is_virtual) for _ in range(chance.randint(1, 3))]
            if seed % 2 and step % 4 == 1:
                statements.insert(
                    0, f"alter database d keep {(NOW - FIRST) // 1000 - 50 * step - chance.randrange(90)}s"
                )
            if chance.random() < 0.15:
                for weir in (plain, flushed):
                    run(weir, statements[0])
                flushed.restart(kill=chance.random() < 0.5)
                statements = statements[1:]


@pytest.mark.parametrize(
    "statement",
    [
        "insert into c0 values (102000, 0, 7, 'w') (102000, 1, 8, 'w')",
        "insert into c0 values (101000, 0, 7, 'w')",
        "delete from c0 where ts = 101000",
    ],
)
def test_an_old_row_of_a_stream_that_is_partitioned_by_a_column(statement):
    # The sessions of the second partition are longer, so its anchors are further from the row.
    times = [(first + 1000 * s, s) for s in (0, 1) for first in range(0, 2_000_000, 20_000)]
    times += [(time, 1) for time in range(105_500, 900_000, 3000)]
    query = "select _wstart t, count(*) n, sum(v) total, s from m partition by s session(ts, 5s)"
    with Process(environment={"WEIR_EXECUTION_MODE": "eager"}) as weir:
        assert not weir.run(SCHEMA.replace("database d", "database d keep 36500"))[0].error
        load = "insert into c0 using m tags (0) values " + " ".join(f"({time}, {s}, 1, 'w')" for time, s in times)
        create = f"create stream x trigger at_once ignore expired 0 ignore update 0 into results.x as {query}"
        run(weir, create, load, "flush database d", statement)
        found, expected = run(weir, "select t, n, total, s from results.x", query)
        assert sorted(found.data) == sorted(expected.data)


@pytest.mark.parametrize("mode", ["plain", "eager"])
def test_rows_that_a_new_tag_moves_into_flushed_windows_count_once(mode):
    create = (
        "create stream x interval(10s) sliding(10s) from m partition by g into results.x as "
        "select _twstart t, _twrownum k from %%trows"
    )
    load = "insert into c0 using m tags (0) (ts) values " + " ".join(f"({n}1000)" for n in range(1, 60))
    behind = "insert into c1 using m tags (1) (ts) values (22000)"
    with Process(environment={"WEIR_EXECUTION_MODE": mode}) as weir:
        assert not weir.run(SCHEMA.replace(";", " keep 36500;", 2))[0].error
        run(weir, create, load, behind, "flush database d", "alter table c1 set tag g = 0")
        assert run(weir, "exec k from results.x order by t")[0].data == [1, 2] + [1] * 56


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
