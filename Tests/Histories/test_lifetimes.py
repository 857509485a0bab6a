"""Random histories of tables with `ttl` in simulated time, with restarts, kills, flushes and changing settings.

The rules are those of TDengine's manual. A table is dropped `ttl` days after its creation, or with `ttlChangeOnWrite`
after its last change. A start with that setting begins all lifetimes again. That start is taken from the real clock,
which these simulations never reach.
"""

import random
import time
from dataclasses import dataclass

from process import Process
from running import Mismatch, check, swarm

HOUR = 3_600_000
START = 1_704_067_200_000
NAMES = ["a", "b", "c", "n"]  # `n` is a normal table, and the others are children
OPERATIONS = {"create": 3, "insert": 3, "alter": 2, "delete": 1, "drop": 0.5, "wait": 5, "flush": 1, "restart": 2}
SETTINGS = [{}, {"ttlChangeOnWrite": "true"}]
# Only the process that writes drops tables.
TAKE_LOCK = "create database if not exists d"


@dataclass
class Table:
    days: int
    start: int
    rows: int = 0


class LifetimeHistory:
    def __init__(self, seed: int):
        chance = random.Random(seed)
        self.weights = swarm(chance, OPERATIONS, always=["create", "wait"])
        self.now, self.tables, self.settings = START, dict[str, Table](), chance.choice(SETTINGS)
        self.process = Process(self.settings, options=("--simulate-at", str(self.now)))
        self.run("create database d; use d; create stable m (ts timestamp, v int) tags (g int);")

    def run(self, text: str):
        (answer,) = self.process.run(text)
        if answer.error:
            raise Mismatch("error", answer.error)
        return answer

    def apply(self, operation: str, chance: random.Random) -> bool:
        name = chance.choice(NAMES)
        if operation in ("wait", "flush", "restart"):
            getattr(self, operation)(chance)
        elif (name in self.tables) == (operation == "create"):
            return False
        else:
            getattr(self, operation)(name, chance)
        self.finish()
        return True

    def finish(self) -> None:
        self.tables = {n: t for n, t in self.tables.items() if not t.days or self.now < t.start + t.days * 24 * HOUR}
        names = self.run("select table_name from information_schema.ins_tables where db_name = 'd';").data
        found = {name: self.run(f"exec count(*) from {name};").data for (name,) in names}
        if found != (wanted := {name: table.rows for name, table in self.tables.items()}):
            raise Mismatch("tables", f"{found} instead of {wanted}")

    def changed(self, name: str) -> Table:
        if "ttlChangeOnWrite" in self.settings:
            self.tables[name].start = max(self.tables[name].start, self.now)
        return self.tables[name]

    def create(self, name: str, chance: random.Random) -> None:
        days, is_insert = chance.randrange(4), name != "n" and chance.random() < 0.5
        head = f"{name} {'(ts timestamp, v int)' if name == 'n' else 'using m tags (1)'} ttl {days}"
        self.run(f"insert into {head} values (0, 0);" if is_insert else f"create table {head};")
        self.tables[name] = Table(days, self.now, int(is_insert))

    def insert(self, name: str, chance: random.Random) -> None:
        row = self.tables[name].rows
        appended = f"appended = seriesTable('{name}').append!(table(timestamp([{row}]) as ts, [1] as v))"
        self.run(chance.choice([f"insert into {name} values ({row}, 1);", appended]))
        self.changed(name).rows += 1

    def alter(self, name: str, chance: random.Random) -> None:
        days = chance.choice([days for days in range(4) if days != self.tables[name].days])
        self.run(f"alter table {name} ttl {days};")
        self.changed(name).days = days

    def delete(self, name: str, _: random.Random) -> None:
        self.run(f"delete from {name};")
        if self.tables[name].rows:
            self.changed(name).rows = 0

    def drop(self, name: str, _: random.Random) -> None:
        self.run(f"drop table {name};")
        del self.tables[name]

    def wait(self, chance: random.Random) -> None:
        milliseconds = chance.choice([1, 11, 12, 23, 24, 50]) * HOUR
        self.run(f"sleep({milliseconds})")
        self.now += milliseconds

    def flush(self, _: random.Random) -> None:
        self.run("flush database d;")

    def restart(self, chance: random.Random) -> None:
        before, self.settings = self.settings, chance.choice([self.settings, *SETTINGS])
        self.now += chance.choice([0, 30]) * HOUR
        self.process.options = ("--simulate-at", str(self.now))
        self.process.restart(kill=chance.random() < 0.5, settings=self.settings)
        self.run(f"{TAKE_LOCK}; use d;")
        # Changes were not followed before `ttlChangeOnWrite`, so all lifetimes begin again with it.
        restarts = "ttlChangeOnWrite" in self.settings and "ttlChangeOnWrite" not in before
        for table in self.tables.values():
            if restarts:
                table.start = int(time.time() * 1000)


def test_histories_of_tables_with_ttl():
    print(check(LifetimeHistory, OPERATIONS, count=12))


def test_a_simulated_clock_drops_no_table_that_the_real_clock_keeps():
    count = "exec count(*) from information_schema.ins_tables where db_name = 'd'"
    with Process() as weir:
        weir.run("create database d; create table d.t (ts timestamp, v int) ttl 1;")
        for options in [("--simulate",), ("--simulate-at", str(int(time.time() * 1000) + 100 * 24 * HOUR)), ()]:
            weir.options = options
            weir.restart()
            waited = f"sleep({200 * HOUR if options else 0})"
            assert [answer.data for answer in weir.run(f"{TAKE_LOCK}; {count}", f"{waited}; {count}")] == [1, 1]


def test_a_start_in_the_simulated_past_shortens_no_ttl():
    count = "exec count(*) from information_schema.ins_tables where db_name = 'd'"
    for flush in ["flush database d", "use d"]:
        with Process(options=("--simulate-at", str(START))) as weir:
            weir.run("create database d; create table d.t (ts timestamp, v int) ttl 1; insert into d.t values (1, 1);")
            for options in [("--simulate-at", str(START + HOUR)), (), ()]:
                weir.options = options
                weir.restart(settings=SETTINGS[1])
                assert weir.run(f"{TAKE_LOCK}; {count}", flush)[0].data == 1


def test_an_idle_process_drops_tables():
    with Process({"ttlUnit": 1}) as weir:
        weir.run("create database d; create table d.t (ts timestamp, v int) ttl 2; insert into d.t values (1, 1);")
        weir.run("flush database d;")
        (segment,) = weir.directory.glob("home/series/*.segment")
        deadline = time.monotonic() + 30
        while segment.exists():
            assert time.monotonic() < deadline
            time.sleep(0.05)


def test_a_failed_drop_does_not_keep_the_tables_of_other_databases():
    with Process(options=("--simulate-at", str(START))) as weir:
        weir.run("create database a; create stable a.m (ts timestamp, v int) tags (g int);")
        weir.run("insert into a.c using a.m tags (1) ttl 1 values (1, 1); flush database a;")
        weir.run("create database b; create table b.t (ts timestamp, v int) ttl 1;")
        weir.stop()
        (segment,) = weir.directory.glob("home/series/*.segment")
        content = segment.read_bytes()
        segment.write_bytes(bytes(len(content)))
        weir.options = ("--simulate-at", str(START + 25 * HOUR))
        weir.restart()
        names = "exec table_name from information_schema.ins_tables where db_name in ('a', 'b')"
        assert weir.run(f"{TAKE_LOCK}; {names}")[0].data == ["c"]
        assert "cannot be applied now" in weir.notices()
        segment.write_bytes(content)
        assert weir.run(f"sleep(11000); {names}")[0].data == []
