"""A flush replaces the rows of a long window with their aggregates, and that changes no result.

Each day has its rows in the hours after `day(n)`, and `expire_before` shortens `keep`, so no row expires during a test.
"""

import random
import re
import time

import pytest

from process import Process
from running import seeds

DAY, HOUR, DAY_COUNT = 86_400_000, 3_600_000, 200
FIRST_DAY = int(time.time()) * 1000 - DAY_COUNT * DAY + 12 * HOUR
WINDOWS = {
    "state": "state_window(s)",
    "session": "session(ts, 2d)",
    "event": "event_window start with s = 1 end with s = 2",
    "interval": f"interval(361h, {FIRST_DAY % (361 * HOUR)}a)",
    "count": "count_window(8100)",
    "keys": "state_window(s, cast(v >= 0 as int))",
    "streaks": "event_window start with s = 1 end with s >= 2 true_for(start(count 3), end(count 2))",
}
# These windows close during a random history.
SHORTER = {
    "interval": "interval(97h) sliding(97h)",
    "sliding": "interval(98h) sliding(49h)",
    "count": "count_window(410)",
    "keys": "state_window(s, case when v % 5 > 1 then 1 end)",
}
SCHEMA = """create database results; create database d duration 1d; use d;
create stable m (ts timestamp, s int, v int, w varchar(8)) tags (g int);"""
ITEMS = [
    "count(*) n, sum(v) a, avg(v * 0.25) b, spread(v) c, first(w) e, last(w) f, sum(cast(v as decimal(20, 2))) h",
    "count(v) n, stddev(v + 1e12) a, min(w) b, last_row(v) c",
    "max(v) a, w, ts picked",
]


def day(number: int) -> int:
    return FIRST_DAY + number * DAY


def expire_before(number: int) -> str:
    return f"alter database d keep {DAY_COUNT - number}"


def append(table: str, first: int, count: int, states: str = "1") -> str:
    """Rows that lie a second apart. Row `r` has the value `r % 100`."""
    return (
        f"r = 0..{count - 1}; appended = seriesTable('{table}').append!(table(timestamp({first}l + r * 1000l) as ts, "
        f"r * 0 + {states} as s, r % 100 as v, 'w' + string((r + {first // DAY}) % 97) as w))"
    )


def run(weir: Process, *statements: str) -> list:
    answers = weir.run("use d", *statements)[1:]
    assert [(text, answer.error) for text, answer in zip(statements, answers, strict=True) if answer.error] == []
    return answers


def trigger_of(window: str) -> str:
    """The same window in the 3.4 syntax."""
    window = re.sub(r"interval\((\w+), \w+\)", r"\g<0> sliding(\1)", window)
    return re.sub(r"event_window (.*= 2)", r"event_window(\1)", window)


def late_rows(kind: str, ignores: str) -> str:
    """The 3.3 syntax has count windows only with these options."""
    return "watermark 1a ignore expired 1" if kind == "count" else f"ignore expired {ignores}"


def both_streams(kind: str, source: str = "m") -> list[str]:
    items = "count(*) n, sum(v) total, max(v) high"
    return [
        SCHEMA + "create table c using m tags (0)",
        "create vtable virt (ts timestamp, s int from c.s, v int from c.v)",
        f"create stream older trigger window_close {late_rows(kind, '0')} ignore update 0 into results.older as "
        f"select _wstart ts, {items} from {source} partition by tbname {WINDOWS[kind]}",
        f"create stream newer {trigger_of(WINDOWS[kind])} from {source} partition by tbname into results.newer as "
        f"select _twstart ts, {items} from %%trows",
    ]


@pytest.mark.parametrize(("kind", "source"), [*((kind, "m") for kind in WINDOWS), ("interval", "virt")])
def test_an_open_window_stays_small_and_takes_changes_of_expired_rows(kind, source):
    with Process() as weir:
        run(weir, *both_streams(kind, source))
        for number in range(8):
            run(weir, append("c", day(number), 1000), expire_before(number), "flush database d")
        weir.restart()
        # The rows would take more than 700 KB.
        (journal,) = weir.directory.glob("home/series/journal*.log")
        assert len(journal.read_bytes().rstrip(b"\0")) < 100_000
        assert run(weir, "select count(*) from c")[0].data == [(1000,)]
        late = f"insert into c values ({day(1) + 500_500}, 1, 5000, '') ({day(3) + 500}, 1, 700, '')"
        run(weir, late, "compact database d")
        weir.restart(kill=True)
        run(weir, f"delete from c where ts >= {day(1) + 500_000} and ts < {day(1) + 600_000};", "flush database d")
        weir.restart()
        run(weir, append("c", day(8), 199))
        run(weir, f"insert into c values ({day(20)}, 2, 0, '') ({day(20) + 1}, 3, 0, '')")
        expected = (8100 + (kind in ("event", "streaks")), 81 * sum(range(100)) - 99 + 700, 700)
        for target in ("older", "newer"):
            assert run(weir, f"select n, total, high from results.{target} order by ts limit 1")[0].data == [expected]


def test_rows_behind_the_watermark_of_a_restart_are_released_later():
    older = "trigger window_close watermark 1h into results.older as select _wstart ts, sum(v) n from c state_window(s)"
    with Process() as weir:
        run(weir, SCHEMA + "create table c using m tags (0)", f"create stream older {older}")
        sizes = []
        for number in range(8):
            run(weir, append("c", day(number), 1000), "flush database d")
            weir.restart()
            (journal,) = weir.directory.glob("home/series/journal*.log")
            sizes.append(len(journal.read_bytes().rstrip(b"\0")))
        assert sizes[-1] < 2 * sizes[0]
        run(weir, f"insert into c values ({day(20)}, 2, 0, '')")
        assert run(weir, "select n from results.older")[0].data == [(80 * sum(range(100)),)]


def test_a_filtered_row_removes_no_output_after_a_restart():
    with Process() as weir:
        run(
            weir,
            SCHEMA + "create stable keyed (ts timestamp, k int primary key, v int) tags (g int)",
            "create stream s trigger at_once into o as select ts, k, v from keyed where g = 1",
            "insert into a using keyed tags (1) values (now, 1, 5) b using keyed tags (2) values (now, 1, 6)",
            "flush database d",
        )
        weir.restart()
        assert run(weir, "delete from b;", "select v from o")[1].data == [(5,)]


def stream(chance: random.Random, name: str) -> str:
    kind, window = chance.choice(list((WINDOWS | SHORTER).items()))
    keys = chance.choice(["tbname", "g", "g"]) if kind in ("session", "interval", "sliding") else "tbname"
    if chance.random() < 0.5:
        trigger = trigger_of(window) + (
            chance.choice(["", " extend(1)", " extend(2)"]) if kind in ("state", "keys") else ""
        )
        option = chance.choice(
            ["delete_recalc", "ignore_disorder", "watermark(1m)", "pre_filter(v != 7)", "expired_time(1d)"]
        )
        return (
            f"create stream {name} {trigger} from m partition by {keys} stream_options({option}) "
            f"into results.{name} as select _twstart t, _twend u, _twrownum r, count(*) n, sum(v) a from %%trows"
        )
    return (
        f"create stream {name} trigger {chance.choice(['at_once', 'at_once', 'window_close'])} "
        f"{late_rows(kind, chance.choice('001'))} ignore update {chance.choice('001')} into results.{name} as "
        f"select _wstart t, _wend u, {chance.choice(ITEMS)} from m "
        f"{chance.choice(['', 'where v != 7', 'where g < 2'])} "
        f"partition by {keys} {window} {chance.choice(['', 'fill(prev)']) if kind == 'interval' else ''}"
    )


def change(chance: random.Random, today: int, names: list[str]) -> list[str]:
    table, tick = f"c{chance.randrange(3)}", day(chance.randint(0, today)) + chance.randrange(240) * 500
    late = f"insert into {table} values ({tick}, {chance.choice([1, 1, 2, 'null'])}, {chance.randrange(200)}, 'late')"
    delete = f"delete from {table} where ts between {tick} and {tick + chance.choice([500, 30_000, 2 * DAY])};"
    name = chance.choice(names)
    return chance.choice([
        [], [late], [late], [delete], [expire_before(today - 1)],
        [f"alter table {table} set tag g = {chance.randrange(3)}"],
        [f"drop table {table}", f"create table {table} using m tags (0)"],
        [f"pause stream {name}", late, f"resume stream {name}"],
    ])  # fmt: skip


@pytest.mark.parametrize("seed", seeds(6))
def test_flushes_and_restarts_change_no_result(seed):
    chance, names = random.Random(seed), [f"s{number}" for number in range(5)]
    tables = "".join(f"create table c{child} using m tags ({child // 2});" for child in range(3))
    with (
        Process() as plain,
        Process(environment={"WEIR_EXECUTION_MODE": chance.choice(["normal", "eager"])}) as flushed,
    ):
        statements, today = [SCHEMA + tables, *(stream(chance, name) for name in names)], 0
        for step in range(10):
            states = (
                "2 + r / 100"
                if step == 9
                else chance.choice(["1", "1", "iif(r % 9 < 4, 00i, 1)", "1", "1 + (r == 60)"])
            )
            statements += [append(f"c{child}", day(today), 120, states) for child in range(3)]
            statements += change(chance, today, names) + [f"select * from results.{name}" for name in names]
            expected, found = (run(weir, *statements)[-len(names) :] for weir in (plain, flushed))
            for name, left, right in zip(names, expected, found, strict=True):
                assert sorted(left.data, key=repr) == sorted(right.data, key=repr), "\n".join([name, *flushed.script])
            run(flushed, chance.choice(["flush database d", "compact database d"]))
            if chance.random() < 0.2:
                flushed.restart(kill=chance.random() < 0.5)
            statements = change(chance, today, names)
            today += 3 if step == 8 or chance.random() < 0.1 else 1


def test_changes_of_an_untreated_pause_stay_out_of_an_open_window():
    with Process() as weir:
        run(weir, *both_streams("state"), append("c", day(0), 500), "flush database d", "pause stream older")
        run(weir, f"delete from c where ts > {day(0)} and ts < {day(0) + 100_000};")
        run(weir, "resume stream ignore untreated older", append("c", day(1), 500), "flush database d")
        weir.restart()
        run(weir, f"insert into c values ({day(0) + 500}, 1, 0, '') ({day(2)}, 2, 0, '')")
        assert run(weir, "select n from results.older")[0].data == [(1001,)]
