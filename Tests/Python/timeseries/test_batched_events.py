"""Random streams of the newer form, each computed both ways: the events of a statement together, and one by one.

A `pre_filter` that calls `rand` holds for all rows here. It makes the stream find the windows of each partition and
run the query of each event by itself. Both streams must write the same rows in the same order, and the same notices.
"""

import json
import os
import random
import subprocess

import pytest

from conftest import BINARY

SEED = os.environ.get("WEIR_TEST_SEED", "1")
SCALE = int(os.environ.get("WEIR_TEST_SCALE", "1"))
BASE = 1_700_000_040_000
CHILD_COUNT = 7

TRIGGERS = {
    "tumbling": ["interval(2s) sliding(2s)", "interval(1s, 300a) sliding(1s)"],
    "overlapping": ["interval(3s) sliding(1s)", "interval(3s, 700a) sliding(2s)"],
    "sliding": ["sliding(2s)", "interval(1s) sliding(2s)"],
    "session": ["session(ts, 900a)"],
    "state": ["state_window(s)", "state_window(s) true_for(1s)", "state_window(s) extend(2)"],
    "event": ["event_window(start with v > 5 end with v < 4)", "event_window(start with v > 3)"],
    "count": ["count_window(3)", "count_window(3, 1)"],
    "nested": ["window (state_window(s) extend(1) as lot, count_window(2, 1))"],
    "period": ["period(1s)"],
}
OPTIONS = [
    "watermark(1500a)",
    "watermark(6s)",
    "expired_time(4s)",
    "ignore_disorder",
    "delete_recalc",
    "delete_recalc",
    "fill_history",
    "force_output",
    "ignore_nodata_trigger",
    "max_delay(3s)",
    "event_type(window_open | window_close)",
]
ITEMS = [
    "count(*), sum(v), avg(x), stddev(x)",
    "avg(x), spread(v), min(note), sum(d)",
    "first(v), last(x), last(note)",
    "max(v), ts, note, tbname",
    "last_row(v), count(note), g",
    "twa(x), percentile(v, 50), mode(s), elapsed(ts)",
    "count(*), irate(x), cols(min(x), v)",
    "sum(v * {number}) + {number}, _tgrpid, max(case when ts > {time} + 500 then x end)",
    "v, x * 2, concat(note, '!'), {number}",
]
CONDITIONS = ["", "", " where v > 4", " where ts > {time} and x is not null", " where v in (1, {number}, 7)"]


class Streams:
    """The statements of a super table with several pairs of streams."""

    def __init__(self, number, kind, chance):
        self.table, self.kind, self.chance = f"t{number}", kind, chance
        self.times = {f"c{number}_{child}": BASE + chance.randrange(3000) for child in range(CHILD_COUNT)}
        self.written = []
        self.lines = [
            f"create stable {self.table} (ts timestamp, s int, v int, x double, note varchar(8), d decimal(9, 2)) "
            "tags (g int);"
        ]
        for child in self.times:
            self.lines.append(f"create table {child} using {self.table} tags ({chance.choice([1, 2, 3, 'null'])});")
        self.names = []
        self.definitions = {}

    def create(self):
        chance, name = self.chance, f"{self.table}_{len(self.names)}"
        trigger = chance.choice(TRIGGERS[self.kind])
        partitions = ["tbname", "tbname, g"]
        if self.kind in ("tumbling", "overlapping", "sliding", "session", "period"):
            partitions += ["g", "g", ""]
        partition = chance.choice(partitions)
        chosen = {option.split("(")[0]: option for option in chance.sample(OPTIONS, chance.randint(0, 3))}
        time, number = "_twstart", "_twrownum"
        if trigger.startswith("sliding"):
            time, number = "_tprev_ts", "cast(_tnext_ts - _tcurrent_ts as bigint)"
        elif self.kind == "period":
            time, number = "cast(_tlocaltime / 1000000 as timestamp)", "(_tnext_localtime - _tprev_localtime)"
            chosen.pop("fill_history", None)
        elif self.kind == "nested":
            number = "lot._twrownum"
        items = chance.choice(ITEMS).format(time=time, number=number)
        first = "ts" if items.startswith("v,") else time
        keys = ", %%1" if partition and chance.random() < 0.3 else ""
        listed = ", ".join(f"{item} c{index}" for index, item in enumerate(split(f"{first}, {items}, {number}{keys}")))
        query = f"select {listed} from %%trows{chance.choice(CONDITIONS).format(time=time, number=number)}"
        counted = chance.choice(["", "", "v > 2"])
        notice = "notify('ws://localhost:1') " + ("on (window_open | window_close) " * (chance.random() < 0.3))
        notice *= chance.random() < 0.6
        for suffix, conditions in (("a", [counted]), ("b", [counted, "rand() < 2"])):
            test = " and ".join(filter(None, conditions))
            options = " | ".join([*chosen.values(), *([f"pre_filter({test})"] if test else [])])
            text = (
                f"create stream {name}{suffix} {trigger} from {self.table} "
                + (f"partition by {partition} " if partition else "")
                + (f"stream_options({options}) " if options else "")
                + f"{notice}into {name}{suffix} as {query};"
            )
            self.lines += [f"explain {text}", text]
            self.definitions.setdefault(name, text)
        self.names.append(name)

    def row(self, child, time):
        chance = self.chance
        self.written.append((child, time))
        values = [chance.choice([1, 1, 1, 2]), chance.randrange(10), round(chance.uniform(-9, 9), 3)]
        values += [repr(chance.choice(["a", "bc", ""])), chance.randrange(999) / 100]
        return f"({time}, {', '.join('null' if chance.random() < 0.1 else str(value) for value in values)})"

    def insert(self):
        chance, parts = self.chance, []
        for child in chance.sample(list(self.times), chance.randint(1, len(self.times))):
            rows = []
            for _ in range(chance.choice([1, 1, 2, 5])):
                self.times[child] += chance.choice([1, 199, 300, 500, 500, 1000, 1000, 1000, 7000])
                self.times[child] -= self.times[child] % 100 * (chance.random() < 0.3)
                rows.append(self.row(child, self.times[child] - chance.randrange(9000) * (chance.random() < 0.07)))
            parts.append(f"{child} values {' '.join(rows)}")
        self.lines.append(f"insert into {' '.join(parts)};")

    def change(self):
        chance = self.chance
        child, time = chance.choice([row for row in self.written if row[0] in self.times][-40:] or [(None, 0)])
        draw = chance.random()
        if draw < 0.72 or child is None:
            self.insert()
        elif draw < 0.78:
            self.lines.append(f"insert into {child} values {self.row(child, time)};")
        elif draw < 0.84:
            self.lines.append(f"delete from {child} where ts between {time} and {time + chance.choice([0, 2500])};")
        elif draw < 0.87:
            self.lines.append("flush database d;")
        elif draw < 0.89:
            self.lines.append(f"alter table {child} set tag g = {chance.randint(1, 4)};")
        elif draw < 0.90 and len(self.times) > 3:
            self.lines.append(f"drop table {child};")
            del self.times[child]
        elif draw < 0.92 and self.kind != "period":
            name = chance.choice(self.names)
            self.lines += [f"recalculate stream {name}{suffix} from {time - 3000} to {time};" for suffix in "ab"]
        else:
            self.lines.append("sleep(1100)")

    def script(self, is_first):
        """The lines of one process."""
        for _ in range(3):
            self.insert()
        for _ in range(6 if is_first else 0):
            self.create()
        for _ in range(25):
            self.change()
        for name in self.names:
            self.lines += [f"select * from {name}{suffix};" for suffix in "ab"]
            self.lines += [f"select * from streamNotices('{name}{suffix}');" for suffix in "ab"]
            self.lines += [f"select * from lateRows('{name}{suffix}');" for suffix in "ab"]
            status = "select status, message from information_schema.ins_streams where stream_name"
            self.lines += [f"{status} = '{name}{suffix}';" for suffix in "ab"]
        lines, self.lines = self.lines, []
        return lines


def split(items):
    """The items of a select list."""
    parts, depth = [""], 0
    for letter in items:
        depth += (letter == "(") - (letter == ")")
        if letter == "," and depth == 0:
            parts.append("")
        else:
            parts[-1] += letter
    return parts


def run(folder, lines, start=BASE, binary=BINARY):
    """The columns of each table that a script shows."""
    (folder / "script.dos").write_text("\n".join(lines))
    command = [binary, "--home", folder / "home", "--json", "--simulate-at", str(start), folder / "script.dos"]
    ended = subprocess.run(command, capture_output=True, text=True, timeout=300, env={**os.environ, "LD_PRELOAD": ""})
    assert ended.returncode == 0, ended.stderr + ended.stdout[-500:]
    return [[column["data"] for column in json.loads(line)["columns"]] for line in ended.stdout.splitlines()]


def way(plan):
    return dict(zip(*plan, strict=True))["compute"]


@pytest.mark.optimised
@pytest.mark.parametrize("kind", TRIGGERS)
@pytest.mark.parametrize("number", range(2 * SCALE))
def test_both_ways_give_the_same(kind, number, tmp_path):
    streams = Streams(number, kind, random.Random(f"{SEED} {kind} {number}"))
    row_count = 0
    for process in range(3):
        lines = ["create database if not exists d; use d;", *streams.script(is_first=process == 0)]
        tables = run(tmp_path, lines, BASE + process * 20_000)
        if process == 0:
            ways, tables = [way(plan) for plan in tables[:12]], tables[12:]
            assert set(ways[0::2]) == {"the query, for the events of a statement together"}
            assert set(ways[1::2]) == {"the query, for each event: it calls `rand`"}
        assert len(tables) == 8 * len(streams.names)
        for index in range(0, len(tables), 2):
            assert tables[index] == tables[index + 1], streams.definitions[streams.names[index // 8]]
        row_count += sum(len(table[0]) for table in tables[0::8])
    assert row_count > 0


@pytest.mark.optimised
def test_windows_of_all_sizes_close_together(tmp_path):
    """Some windows have more rows than a batch takes, and there are more events than wait for each other."""
    lines = [
        "create database d; use d; create stable t (ts timestamp, v double) tags (g int);",
        'for (k in 0:4) runScript("create table c" + string(k) + " using t tags (" + string(k) + ")")',
    ]
    for name, option in (("a", ""), ("b", "stream_options(pre_filter(rand() < 2))")):
        lines.append(
            f"create stream {name} interval(20s) sliding(20s) from t partition by tbname {option} into {name} as "
            "select _twstart ts, count(*) n, stddev(v) s from %%trows;"
        )
    lines.append(
        "create stream many interval(1a) sliding(1a) from c0 into many as select _twstart ts, sum(v) v from %%trows;"
    )
    lines.append("steps = (0..41000) <- ((0..4100) * 10) <- [0, 50000] <- ((0..20500) * 2)")
    lines.append('names = take("c0", 41001) <- take("c1", 4101) <- take("c2", 2) <- take("c3", 20501)')
    lines.append(f"seriesTable(`t).append!(table(names as tbname, timestamp({BASE} + steps) as ts, sqrt(steps) as v));")
    lines += ["select * from a;", "select * from b;", "select * from many;", "select * from c0;"]
    together, separately, many, rows = run(tmp_path, lines)
    assert together == separately
    assert together[1] == [20000, 20000, 2000, 2000, 1, 0, 10000, 10000]
    assert many == rows


@pytest.mark.parametrize(
    ("query", "reason"),
    [
        ("select _twstart, count(*) from t", "its only source is not `%%trows`"),
        ("select ts, v from %%trows order by v", "it has `order`"),
        ("select distinct _twstart, v from %%trows", "it chooses or arranges the rows of an event"),
        ("select _twstart, med(v) from %%trows", "it has a subquery or script code"),
        ("select ts, diff(v) from %%trows", "it calls `diff`"),
        ("select _twstart, count(*) from %%trows where ts > _qstart", "it names `_qstart`"),
        ("select _twstart, count(*), %%2 from %%trows", "`%%2` is no integer, time or string"),
        ("select _twstart, count(*) from %%trows where ts > %%1", "it cannot be bound for all events at once"),
    ],
)
def test_explain_tells_why_events_are_computed_one_by_one(query, reason, tmp_path):
    lines = [
        "create database d; use d; create stable t (ts timestamp, v int) tags (name varchar(30), factor double);",
        f"explain create stream s interval(1s) sliding(1s) from t partition by name, factor into s as {query};",
    ]
    assert way(run(tmp_path, lines)[0]).startswith(f"the query, for each event: {reason}")


@pytest.mark.parametrize(
    "clauses",
    [
        "into o tags(k timestamp as to_timestamp(case when tbname = 'b' then 'zz' else '2024' end, 'yyyy'))",
        "stream_options(pre_filter(to_timestamp(n, 'yyyy') > 0)) into o",
    ],
)
def test_an_error_of_one_partition_leaves_the_rows_of_the_others(tmp_path, clauses):
    lines = ["create database d; use d; create stable t (ts timestamp, n varchar(9), who varchar(9)) tags (g int);"]
    lines += [f"create table {name} using t tags (1);" for name in "abc"]
    lines.append(
        f"create stream s interval(1s) sliding(1s) from t partition by tbname {clauses} "
        "as select _twstart ts, first(who) who from %%trows;"
    )
    years = {"a": "2024", "b": "zz", "c": "2024"}
    rows = [f"{k} values ({BASE}, '{year}', '{k}') ({BASE + 1000}, '2024', '{k}')" for k, year in years.items()]
    lines += [f"insert into {' '.join(rows)};", "select who from o order by who;"]
    lines.append("select message from information_schema.ins_streams;")
    written, status = run(tmp_path, lines)
    assert written == [["a", "c"]]
    assert "zz" in status[0][0]
