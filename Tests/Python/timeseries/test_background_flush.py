"""Statements on time-series tables that run during a flush, a large delete, or the history of a stream."""

import http.client
import os
import random
import signal
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from conftest import BINARY, Server

SCALE = int(os.environ.get("WEIR_TEST_SCALE", "1"))
BUDGET = "timeSeriesJournalSize=1200000\n"

DEFINITIONS = """
create database d; use d;
create stable m (ts timestamp, v int, s varchar(8)) tags (g int);
create table c0 using m tags (0) c1 using m tags (1) c2 using m tags (1) c3 using m tags (2);
create table plain (ts timestamp, v int, s varchar(8));
create table keyed (ts timestamp, k int primary key, v int);
create table ballast (ts timestamp, s varchar(4000));
create stream sums into sums as select _wstart ts, sum(v) v, count(*) n from m partition by tbname interval(100a);
"""
SHOW = """
def digest(rows) { return hashBucket(concat(each(c -> concat(string(c), ","), rows.values()), ";") + "", 1000000007) }
def show() {
  m = select *, tbname from d.m; p = select * from d.plain; k = select * from d.keyed
  o = select ts, v, n, tbname from d.sums order by tbname, ts
  e = select tbname, count(*), first(v), last(v), last_row(s) from d.m partition by tbname order by tbname
  l = select first(v), last(v), last_row(k) from d.keyed interval(50a)
  print([size(m), size(p), size(k), size(o)] join each(digest, (m, p, k, o, e, l)))
};
"""


class Statements:
    """Changes of the rows that a flush is writing, and of those that it is merging."""

    def __init__(self, seed: int) -> None:
        self.chance, self.end, self.extra = random.Random(seed), 0, {"m": 0, "plain": 0}
        self.children = ["c0", "c1", "c2", "c3"]

    def fill(self) -> str:
        """Each table gets more than a 64th of the budget, and the ballast the whole budget."""
        first, self.end = self.end, self.end + 1000
        times = f"timestamp({first} + 0..999) as ts"
        script = f"rows = table({times}, 0..999 % 97 as v, `x + string(0..999 % 5) as s);"
        script += "".join(f"insert into {name} (ts, v, s) select * from rows;" for name in [*self.children, "plain"])
        script += f"seriesTable(`keyed).append!(table({times}, take(1, 1000) as k, 0..999 as v));"
        ballast = f'table(timestamp({first} + 0..299) as ts, take(repeat("x", 4000), 300) as s)'
        return script + f"seriesTable(`ballast).append!({ballast});"

    def change(self) -> str:
        chance = self.chance
        time = chance.choice([chance.randrange(self.end), self.end - 1 - chance.randrange(3), self.end - 500])
        table, value = chance.choice([*self.children, "plain"]), chance.randrange(1000)
        kind = chance.randrange(14)
        if kind < 3:
            return f"insert into {table} (ts, v, s) values ({time}, {value}, 'n{value}');"
        if kind == 3:
            return f"insert into {table} (ts, v) values ({time}, {value});"
        if kind == 4:
            return f"insert into {table} (ts, v, s) values ({self.end + chance.randrange(5)}, {value}, '');"
        if kind < 7:
            return f"insert into keyed values ({time}, {chance.randrange(3)}, {value});"
        if kind < 10:
            table = chance.choice([table, "m", "keyed"])
            return f"delete from {table} where ts >= {time} and ts < {time + chance.choice([1, 5, 700])};"
        if kind == 10:
            return f"alter table {chance.choice(self.children)} set tag g = {value};"
        if kind == 11:
            gone, new = self.children.pop(0), f"c{int(self.children[-1][1:]) + 1}"
            self.children.append(new)
            return f"drop table {gone}; insert into {new} using m tags (5) (ts, v) values ({time}, {value});"
        table = chance.choice(list(self.extra))
        self.extra[table] += 1
        if self.extra[table] % 2 == 0:
            return f"alter table {table} drop column x;"
        target = table if table == "plain" else self.children[0]
        return f"alter table {table} add column x int; insert into {target} (ts, x) values ({time}, {value});"


def simulate(directory: Path, script: str, *options: str) -> list[str]:
    (directory / "script.dos").write_text(script)
    command = [BINARY, "--simulate", *options, "script.dos"]
    done = subprocess.run(command, cwd=directory, capture_output=True, text=True, timeout=200)
    assert (done.returncode, done.stderr) == (0, "")
    return done.stdout.splitlines()


@pytest.mark.optimised
@pytest.mark.parametrize("seed", range(3 * SCALE))
def test_changes_during_a_flush_are_kept(tmp_path: Path, seed: int) -> None:
    """In a simulation the thread of a flush runs only when the script waits, so the changes come in between."""
    statements, script = Statements(seed), DEFINITIONS + SHOW
    journal = 'print("journal " + concat(exec filename from files("home/series") where filename like "journal%"));'
    for _ in range(7):
        script += statements.fill() + "JOURNAL" + "".join(statements.change() for _ in range(15))
        script += "show(); JOURNAL sleep(10); JOURNAL show();" + statements.change() + "\n"
    expected = simulate(tmp_path, script.replace("JOURNAL", "") + "show()")
    (tmp_path / "weir.cfg").write_text(BUDGET)
    options = ["--home", "home", "--config", "weir.cfg"]
    found = simulate(tmp_path, script.replace("JOURNAL", journal) + "show()", *options)
    assert [line for line in found if not line.startswith("journal")] == expected
    journals = [line for line in found if line.startswith("journal")]
    assert journals == [f"journal journal{flush + step}.log" for flush in range(7) for step in (0, 0, 1)]
    assert simulate(tmp_path, SHOW + "show(); compact database d; show()", *options) == expected[-1:] * 2


def test_a_drop_during_a_flush_frees_its_files(tmp_path: Path) -> None:
    (tmp_path / "weir.cfg").write_text(BUDGET)
    options = ["--home", "home", "--config", "weir.cfg"]
    segments = 'print(exec count(*) from files("home/series") where filename like "%.segment");'
    script = DEFINITIONS + Statements(0).fill() + segments + "drop table ballast; insert into plain values (5, 7, 'a');"
    assert simulate(tmp_path, script + segments, *options) == ["0", "1"]
    script = "print(exec v from d.plain where ts = 5); drop database d;"
    assert simulate(tmp_path, script + segments, *options) == ["[7]", "0"]


def test_a_query_that_drops_an_expired_table_does_not_wait_for_a_flush(tmp_path: Path) -> None:
    (tmp_path / "weir.cfg").write_text(BUDGET)
    journal = 'print(concat(exec filename from files("home/series") where filename like "journal%"));'
    script = DEFINITIONS + "sleep(2 * 86400000);" + Statements(0).fill() + "alter table ballast ttl 1;"
    script += "print(exec count(*) from information_schema.ins_tables where table_name = 'ballast');"
    # The flush writes the first new journal. The second one no longer has the table.
    script += f"{journal} sleep(10); {journal} sleep(2000); {journal}"
    found = simulate(tmp_path, script, "--home", "home", "--config", "weir.cfg")
    assert found == ["0", "journal0.log", "journal1.log", "journal2.log"]


def start(server: Server, settings: str = BUDGET) -> None:
    (server.directory / "weir.cfg").write_text(settings)
    server.start("--config", "weir.cfg")


def append(table: str, first: int, count: int) -> str:
    rows = f'"{table[-1]}" + string(0..{count - 1} % 10) as tbname, timestamp({first} + 0..{count - 1}) as ts'
    return f'seriesTable("{table}").append!(table({rows}, take(1, {count}) as v)); 0'


def metric(server: Server, name: str) -> int:
    lines = server.request("/metrics", method="GET").body.decode().splitlines()
    (value,) = [line.split()[1] for line in lines if line.startswith(f"weir_series_{name} ")]
    return int(value)


@pytest.mark.optimised
def test_kills_lose_no_acknowledged_row(server: Server) -> None:
    """Each writer appends batches to its own table, and replaces or deletes a row of an earlier batch after each."""
    tables, batch, chance = ["d.a", "d.b", "e.a"], 5000, random.Random(1)
    done = dict.fromkeys(tables, 0)

    def statement(table: str, step: int) -> str:
        number, kind = divmod(step, 3)
        if kind == 0:
            return append(table, number * batch, batch)
        if kind == 1:
            return f"delete from {table} where ts = {number * batch + 7}"
        return f"update {table} set v = 3 where ts = {number // 2 * batch + 10 + number % 2}"

    def total(steps: int) -> int:
        return (steps + 2) // 3 * batch - (steps + 1) // 3 + steps // 3 * 2

    def stored(table: str) -> int:
        rows = server.rows(f"select sum(v) from {table}")
        return (rows[0][0] or 0) if rows else 0

    def write(table: str) -> None:
        while True:
            server.rows(statement(table, done[table]))
            done[table] += 1

    def read(table: str) -> None:
        while True:
            before, found = done[table], stored(table)
            assert found in [total(steps) for steps in range(before, done[table] + 2)]

    start(server)
    server.rows("create database d; create database e wal_level 2 wal_fsync_period 0")
    for table in tables:
        server.rows(f"create stable {table} (ts timestamp, v int) tags (g int)")
    server.rows("create stream s into o as select _wstart, sum(v) v from a partition by tbname interval(1s)", "/d")
    for kills in range(20 * SCALE):
        # On a busy machine the writers need more rounds.
        if kills >= 4 * SCALE and min(done.values()) > 10:
            break
        with ThreadPoolExecutor(6) as pool:
            clients = [pool.submit(client, table) for client in (write, read) for table in tables]
            # The kill comes shortly after a flush has begun.
            end = time.monotonic() + 30
            while not metric(server, "flush_backlog_bytes") and time.monotonic() < end:
                time.sleep(0.002)
            time.sleep(chance.random() ** 2 * 0.4)
            server.stop(signal.SIGKILL)
        for client in clients:
            assert isinstance(client.exception(), (OSError, http.client.HTTPException)), client.exception()
        start(server)
        for table in tables:
            found = stored(table)
            assert found in (total(done[table]), total(done[table] + 1))
            done[table] += found != total(done[table])
        assert stored("d.o") == stored("d.a")
    assert min(done.values()) > 10


def test_a_failed_flush_is_reported_and_loses_nothing(server: Server) -> None:
    start(server)
    server.rows("create database d; create stable d.m (ts timestamp, v int) tags (g int)")
    server.rows(append("d.m", 0, 1000))
    assert metric(server, "unflushed_bytes") >= 1000 * 12 and metric(server, "flush_failures_total") == 0
    obstacle = server.directory / "home/series/1.segment"
    obstacle.mkdir()
    server.rows(append("d.m", 1000, 60_000))
    end = time.monotonic() + 20
    while metric(server, "flush_failures_total") == 0:
        assert time.monotonic() < end
        time.sleep(0.01)
    assert server.rows("select count(*) from d.m") == [[61_000]]
    assert server.log.read_text().count("cannot be flushed") == 1 and "1.segment" in server.log.read_text()
    server.stop(signal.SIGKILL)
    obstacle.rmdir()
    start(server)
    server.rows("flush database d")
    assert server.rows("select count(*) from d.m") == [[61_000]]
    assert metric(server, "unflushed_bytes") == metric(server, "flush_backlog_bytes") == 0
    assert metric(server, "index_bytes") > 0


@pytest.mark.optimised
@pytest.mark.parametrize(
    "work, after",
    [
        ("delete from m where ts >= 1000", 1000),
        ("create stream h fill_history 1 into h as select _wstart, sum(v) from m partition by g interval(10a)", None),
    ],
)
def test_queries_do_not_wait_for_long_statements(server: Server, work: str, after: int | None) -> None:
    """A query sees the state before the statement or after it, also in the output of a stream."""
    count, answers, has_ended = 200_000, [], threading.Event()
    query = "select sum(v) from m union all select sum(v) from o"

    def read() -> None:
        while not has_ended.is_set():
            sent = time.monotonic()
            answers.append((sent, server.rows(query, "/d"), time.monotonic()))

    start(server, "")
    server.rows("create database d; create stable d.m (ts timestamp, v int) tags (g int)")
    server.rows("create stream s into o as select _wstart, sum(v) v from m partition by tbname interval(10s)", "/d")
    server.rows(append("d.m", 0, count))
    server.rows("flush database d")
    with ThreadPoolExecutor(1) as pool:
        reader, first = pool.submit(read), time.monotonic()
        try:
            server.rows(work, "/d")
        finally:
            last = time.monotonic()
            has_ended.set()
        reader.result()
    assert all(rows in ([[count]] * 2, [[after]] * 2) for _, rows, _ in answers)
    # A query that waits is sent at the beginning, and is answered at the end.
    margin = (last - first) / 5
    assert any(first + margin < sent and answered < last for sent, _, answered in answers[:-1])


@pytest.mark.optimised
def test_segment_indexes_have_a_bound(server: Server) -> None:
    """The indexes of these 12,000 segments would take about 10 MB."""
    start(server, "maxMemSize=0.1\n")
    server.rows("create database d duration 1s")
    server.rows("".join(f"create table d.t{k} (ts timestamp, v int);" for k in range(200)))
    rows = "table(timestamp(1..60 * 1000) as ts, take(1, 60) as v)"
    server.rows(f'for (k in 0:200) seriesTable("d.t" + k).append!({rows}); flush database d')
    for _ in range(2):
        assert server.rows('sum(each(k -> exec sum(v) from seriesTable("d.t" + k), 0..199))') == [[12_000]]
        assert 0 < metric(server, "index_bytes") <= 2**30 // 160


@pytest.mark.optimised
def test_queries_do_not_wait_for_a_delete_while_a_statement_awaits_all_databases(server: Server) -> None:
    """`show` waits for the first delete. The second one begins meanwhile, and must still let queries in."""
    start(server, "")
    for name in "de":
        server.rows(f"create database {name}; create stable {name}.m (ts timestamp, v int) tags (g int)")
        server.rows(append(f"{name}.m", 0, 100_000))
    slow = "delete from {}.m where md5(md5(cast(ts as varchar(20)))) != ''"
    clients, answers = [], []
    with ThreadPoolExecutor(3) as pool:
        for statement in [slow.format("e"), "show databases", slow.format("d")]:
            time.sleep(0.01)
            clients.append(pool.submit(server.rows, statement))
        first = time.monotonic()
        while not clients[2].done():
            answers.append((time.monotonic(), server.rows("select count(*) from d.m")))
            time.sleep(0.002)
        margin = (time.monotonic() - first) / 5
    for client in clients:
        client.result()
    # A query that had to wait would find no rows.
    assert any(first + margin < sent and rows == [[100_000]] for sent, rows in answers)
    assert server.rows("select count(*) from d.m") == [[0]]
