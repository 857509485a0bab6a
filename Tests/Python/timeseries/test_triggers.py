"""Each trigger of the newer form of `create stream` with each option, against the model in `trigger_model.py`.

The rows come one by one, in one insert, or before the stream. Then come a pause, a flush, a restart, a late row, its
deletion, `recalculate` and later rows. The target is compared with the model after each of these.
Each case runs both ways: a `limit` that leaves no row out makes the query run for each event by itself.
"""

import json
import os
import random
import subprocess
from dataclasses import dataclass, replace

import pytest

from conftest import BINARY
from trigger_model import Options, Partition, counts, events, intervals, sessions, states, within_states

SEED = os.environ.get("WEIR_TEST_SEED", "1")
BASE = 1_700_000_040_000
LATE = BASE + 1250
FEEDS = ["rows", "insert", "history"]
LIMITS = {"together": "", "separately": " limit 1000"}


@dataclass
class Trigger:
    rule: object
    is_interval: bool = False
    is_sliding: bool = False
    is_state: bool = False
    ignores_late: bool = False
    option: str = ""


OUTER = "window (state_window(s) extend(1) as lot, "
TRIGGERS = {
    "interval(2s) sliding(2s)": Trigger(intervals(2000, 2000), is_interval=True),
    "interval(3s) sliding(1s)": Trigger(intervals(3000, 1000), is_interval=True),
    "sliding(2s)": Trigger(intervals(2000, 2000, shift=1), is_interval=True, is_sliding=True, ignores_late=True),
    "session(ts, 1s)": Trigger(sessions(1000)),
    "state_window(s)": Trigger(states(), is_state=True),
    "state_window(s) true_for(1s)": Trigger(states(least=1000), is_state=True),
    "event_window(start with v > 5 end with v < 5)": Trigger(events(lambda v: v > 5, lambda v: v < 5)),
    "event_window(start with v > 4)": Trigger(events(lambda v: v > 4, lambda v: v <= 4)),
    "count_window(3)": Trigger(counts(3, 3), ignores_late=True),
    "count_window(3, 1)": Trigger(counts(3, 1)),
    OUTER + "count_window(2, 1))": Trigger(within_states(counts(2, 1))),
    OUTER + "count_window(3, 1))": Trigger(within_states(counts(3, 1), flushes=True), option="flush_on_outer_close"),
    OUTER + "interval(1s) sliding(1s))": Trigger(within_states(intervals(1000, 1000)), is_interval=True),
}
OPTIONS = {
    "low_latency_calc": Options(),
    "watermark(2s)": Options(watermark=2000),
    "expired_time(3s)": Options(expiry=3000),
    "ignore_disorder": Options(ignores_late=True),
    "delete_recalc": Options(counts_deleted=True),
    "delete_output_table": Options(),
    f"fill_history({BASE + 1500})": Options(first_time=BASE + 1500),
    "fill_history_first": Options(),
    "calc_notify_only": Options(events=()),
    "pre_filter(v >= 3)": Options(least_value=3),
    "force_output": Options(),
    "max_delay(3s)": Options(has_delay=True),
    "event_type(window_open)": Options(events=("open",)),
    "event_type(window_open | window_close)": Options(events=("open", "close")),
    "ignore_nodata_trigger": Options(ignores_empty=True),
    # This is no option, but a placeholder that changes which windows are computed again.
    "_tpre_wstart": Options(reads_previous=True),
}


def random_rows(chance):
    """The windows around `LATE` are closed by two rows that end any session, state and event."""
    rows = [(BASE + time, chance.randint(1, 2), chance.randint(3, 9)) for time in (0, 1000, 1500, 1999)]
    rows += [(BASE + 3500, 3, 4), (BASE + 4000, 4, 4)]
    time, state = BASE + 6000, 1
    for _ in range(9):
        time += chance.choice([1, 499, 500, 1000, 1000, 1500, 4500])
        state = chance.choice([state, state, chance.randint(1, 3)])
        rows.append((time, state, chance.randint(0, 9)))
    return rows


def insert(table, rows):
    return f"insert into {table} values {' '.join(map(str, rows))};"


class Case:
    """One stream over a super table with two children, as two scripts and the tables that they have to show."""

    def __init__(self, number, text, option, feed, limit):
        self.limit = limit
        self.name, self.option, self.feed = f"o{number}", option, feed
        self.trigger, self.label = TRIGGERS[text], f"{text} | {option} | {feed}"
        options = OPTIONS[option]
        options = replace(options, ignores_late=options.ignores_late or self.trigger.ignores_late)
        if self.trigger.is_sliding:
            options = replace(options, events=("close",) if options.events else (), has_delay=False)
            options = replace(options, reads_previous=False)
        if self.trigger.option and options.events == ("open",):
            # `flush_on_outer_close` needs the event `window_close`.
            self.trigger = replace(self.trigger, rule=within_states(counts(3, 1)))
        self.options, self.results, self.scripts, self.expected = options, {}, [[]], []
        self.children = {
            f"c{number}_{tag}": Partition(self.trigger.rule, text.startswith(OUTER), options, self.computing(tag))
            for tag in (1, 2)
        }
        # All feeds of a trigger and an option get the same rows.
        self.play(number, text, random.Random(f"{SEED} {text} {option}"))

    def computing(self, tag):
        def compute(event, window, rows):
            count = 0 if event == "open" or self.trigger.is_sliding else len(window.rows)
            end = window.start if event == "open" and not self.trigger.is_interval else window.end
            values = [row[2] for row in rows]
            if self.option == "force_output":
                result = [next((value for value in values if value > 7), None)] * 2
            else:
                result = [len(values), sum(values) if values else None]
            self.results[tag, window.start, count + 100 * window.outer_start] = [end, window.previous, *result]

        return compute

    def definition(self, number, text):
        options = [option for option in (self.option, self.trigger.option) if option and not option.startswith("_")]
        if self.feed == "history" and not self.option.startswith("fill_history"):
            options.append("fill_history")
        window = "_tprev_ts, 0, _tcurrent_ts" if self.trigger.is_sliding else "_twstart, _twrownum, _twend"
        if text.startswith(OUTER):
            # An interval may be in several outer windows.
            window = "_twstart, cast(_twrownum + 100 * cast(lot._twstart as bigint) as bigint), _twend"
        previous = "_tpre_wstart" if self.options.reads_previous else "cast(null as timestamp)"
        rest = f"count(*), sum(v) from %%trows{self.limit}"
        if self.option == "force_output":
            rest = "v, v from %%trows where v > 7 limit 1"
        return (
            f"create stream {self.name} {text} from t{number} partition by tbname, g "
            + (f"stream_options({' | '.join(options)}) " if options else "")
            + "notify('ws://localhost:8080') on (window_close) "
            + f"into {self.name} (ts, n composite key, till, earlier, a, b) as select {window}, {previous}, {rest};"
        )

    def play(self, number, text, chance):
        rows = {child: random_rows(chance) for child in self.children}
        self.run(f"create stable t{number} (ts timestamp, s int, v int) tags (g int);")
        for tag, child in enumerate(self.children, 1):
            self.run(f"create table {child} using t{number} tags ({tag});")
        if self.feed != "history":
            self.run(self.definition(number, text))
        for child, own in rows.items():
            for statement in [[row] for row in own] if self.feed == "rows" else [own]:
                self.insert(child, statement)
        if self.feed == "history":
            self.run(self.definition(number, text))
            for partition in self.children.values():
                if self.trigger.is_interval:
                    partition.close_early(needs_rows=False)
                if self.trigger.is_state:
                    partition.close_without_watermark()
        self.check("the rows")
        # Each window closes once, and history is not told.
        closings = sum(partition.closings for partition in self.children.values()) * (self.feed != "history")
        self.run(f"select count(*) from streamNotices('{self.name}');")
        self.expected.append((1, "the notices", [[closings]]))
        if self.option.startswith("max_delay"):
            self.run("sleep(3500)")
            for partition in self.children.values():
                if self.options.has_delay:
                    partition.close_early(needs_rows=True)
            self.check("the delay")
        self.scripts.append([])
        self.change(number, rows, chance)

    def change(self, number, rows, chance):
        child, other = self.children
        self.insert(child, [(LATE, chance.randint(1, 2), chance.randint(3, 9))])
        self.check("a late row")
        self.run(f"delete from {child} where ts = {LATE};")
        self.children[child].delete(LATE)
        self.check("a delete")
        # Nested windows and those that read their neighbour are also computed again beside the range.
        if "open" not in self.options.events and not (self.children[child].is_nested or self.options.reads_previous):
            self.run(f"delete from {self.name}; recalculate stream {self.name} from {BASE + 1700} to {BASE + 6500};")
            self.results.clear()
            for partition in self.children.values():
                partition.recalculate(BASE + 1700, BASE + 6500)
            self.check("`recalculate`")
        last = rows[other][-1]
        self.insert(other, [(last[0] + 300, last[1], 9), (last[0] + 5000, 5, 3)])
        if self.option == "delete_output_table":
            self.run(f"drop table {child};")
            self.results = {key: values for key, values in self.results.items() if key[0] != 1}
        self.check("later rows")
        self.run(f"drop stream {self.name};")

    def run(self, text):
        self.scripts[-1].append(text)

    def insert(self, child, rows):
        self.run(insert(child, rows))
        self.children[child].insert(rows)

    def check(self, stage):
        times = ", ".join(f"cast({name} as bigint)" for name in ("till", "earlier"))
        self.run(f"select g, cast(ts as bigint), n, {times}, a, b from {self.name};")
        self.expected.append((len(self.scripts), stage, sorted([*key, *rest] for key, rest in self.results.items())))


def run(folder, lines, *options):
    """The rows of each table that a script shows."""
    (folder / "script.dos").write_text("\n".join(lines))
    command = [BINARY, "--home", folder / "home", "--json", *options, folder / "script.dos"]
    ended = subprocess.run(command, capture_output=True, text=True, timeout=300, env={**os.environ, "LD_PRELOAD": ""})
    assert ended.returncode == 0, ended.stderr + ended.stdout[-500:]
    tables = [json.loads(line) for line in ended.stdout.splitlines()]
    return [sorted(map(list, zip(*(column["data"] for column in t["columns"]), strict=True))) for t in tables]


@pytest.mark.optimised
@pytest.mark.parametrize("way", LIMITS)
@pytest.mark.parametrize("text", TRIGGERS)
def test_a_trigger_with_each_option_and_feed(text, way, tmp_path):
    pairs = [(option, feed) for option in OPTIONS for feed in FEEDS]
    cases = [Case(number, text, option, feed, LIMITS[way]) for number, (option, feed) in enumerate(pairs)]
    failures = {}
    for part, first in enumerate(["create database d; use d;", "use d;"]):
        lines = [first] + [line for case in cases for line in case.scripts[part]] + ["flush database d;"]
        expected = [(case, *check[1:]) for case in cases for check in case.expected if check[0] == part + 1]
        tables = run(tmp_path, lines, "--simulate-at", str(BASE + part * 10**7))
        for (case, stage, rows), found in zip(expected, tables, strict=True):
            if found != rows:
                missing, surplus = [r for r in rows if r not in found], [r for r in found if r not in rows]
                script = "\n".join(line for script in case.scripts for line in script)
                failures.setdefault(case.label, f"{case.label}, after {stage}: no {missing}, but {surplus}\n{script}")
    assert not failures, f"seed {SEED}: {list(failures)}\n" + "\n\n".join(list(failures.values())[:3])


@pytest.mark.parametrize("way", LIMITS)
@pytest.mark.parametrize("feed", ["rows", "insert"])
def test_a_period_with_each_option(feed, way, tmp_path):
    """A period has no windows, so only `pre_filter`, `expired_time` and two options of the output change its rows."""
    chance = random.Random(SEED)
    options = [option for option in OPTIONS if not option.startswith(("fill_history", "_"))]
    options.append("pre_filter(v >= 3) | ignore_nodata_trigger")
    lines = ["create database d; use d; create stable t (ts timestamp, s int, v int) tags (g int);"]
    lines.append("create table c using t tags (1);")
    for number, option in enumerate(options):
        lines.append(
            f"create stream o{number} period(1s) from t partition by tbname stream_options({option}) into o{number} "
            f"as select cast(_tlocaltime / 1000000 as timestamp) ts, count(*) n from %%trows{LIMITS[way]};"
        )
    periods = [[chance.randint(0, 9) for _ in range(3)], [], [0, 2], [chance.randint(3, 9)], [5]]
    for number, values in enumerate(periods):
        first = BASE + number * 1000 if number < 4 else BASE - 9000
        rows = [(first + index, 1, value) for index, value in enumerate(values)]
        lines += [insert("c", part) for part in ([[row] for row in rows] if feed == "rows" else [rows]) if part]
        lines.append("sleep(1000)")
    lines += [f"select cast(ts as bigint), n from o{number};" for number in range(len(options))]
    for option, found in zip(options, run(tmp_path, lines, "--simulate-at", str(BASE + 500)), strict=True):
        sizes = [sum(value >= (3 if "pre_filter" in option else 0) for value in values) for values in periods]
        sizes[-1] *= "expired_time" not in option
        expected = [[BASE + 1000 * n, size] for n, size in enumerate(sizes, 1) if size or "nodata" not in option]
        assert found == ([] if option == "calc_notify_only" else expected), option
