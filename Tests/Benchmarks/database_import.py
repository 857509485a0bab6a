"""Loads rows from PostgreSQL, SQLite and MariaDB into `dfs://`, and lets pandas read them through the same driver.

Weir's time is that of its whole process under `maxMemSize=0.5`, with the writes to disk. pandas only reads, without
its imports. It reads in chunks that it discards, because the whole result would take several GB.
The script starts its own servers, and needs pandas, pyodbc and mysqlclient.
"""

import argparse
import os
import sqlite3
import subprocess
import sys
import tempfile
import time
from contextlib import closing, contextmanager
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parents[1] / "Python"))
from database_servers import HOST, MariaDB, PostgreSQL

QUERY = "select * from trades"
COLUMNS = "trades (id bigint, ts {}, sym varchar(8), price double precision, qty int, note varchar(40))"
INSERT = "insert into trades select seq, {}, 'S' || (seq % 500), seq % 99991 / 100.0, seq % 1000, 'order ' || seq from "
TARGET = """db = database("dfs://b", VALUE, 2026.01.01..2026.01.31)
t = db.createPartitionedTable(table(1:0, `id`ts`sym`price`qty`note, [LONG, TIMESTAMP, SYMBOL, DOUBLE, INT, STRING]),
    `trades, `ts)
"""
PANDAS = """import time, pandas, pyodbc, MySQLdb.cursors
start = time.perf_counter()
count = sum(len(part) for part in pandas.read_sql({query!r}, {connection}, chunksize=262144))
print(count, time.perf_counter() - start)"""


def through_odbc(source, options=""):
    return f't = odbc::query("{source}", "{QUERY}", t)', f"pyodbc.connect({source + options!r}, autocommit=True)"


@contextmanager
def postgresql(rows, _):
    with PostgreSQL() as server:
        insert = INSERT.format("timestamp '2026-01-01' + seq * interval '101 ms'") + server.numbers(rows)
        server.sql(f"create unlogged table {COLUMNS.format('timestamp')}; {insert}; vacuum trades")
        yield through_odbc(server.source, ";UseDeclareFetch=1;Fetch=10000")


@contextmanager
def sqlite(rows, folder):
    numbers = f"with recursive n(seq) as (select 1 union all select seq + 1 from n limit {rows})"
    insert = INSERT.format("strftime('%Y-%m-%d %H:%M:%f', 1767225600 + seq * 0.101, 'unixepoch')")
    with closing(sqlite3.connect(folder / "b.db")) as database:
        database.executescript(f"create table {COLUMNS.format('timestamp')}; {numbers} {insert} n")
    yield through_odbc(f"Driver=SQLite3;Database={folder}/b.db", ";StepAPI=1")


@contextmanager
def mysql(rows, _):
    with MariaDB("--sql-mode=PIPES_AS_CONCAT") as server:
        insert = INSERT.format("'2026-01-01' + interval seq * 101000 microsecond") + server.numbers(rows)
        server.sql(f"create table {COLUMNS.format('datetime(3)')} engine=MyISAM; {insert}")
        yield (
            f"t = mysql::loadEx(mysql::connect({server.account}), db, `trades, `ts, `trades)",
            f"MySQLdb.connect('{HOST}', 'root', '', 'test', {server.port}, cursorclass=MySQLdb.cursors.SSCursor)",
        )


def measure(weir, source, rows, folder):
    (folder / "weir.cfg").write_text("maxMemSize=0.5\n")
    command = [weir, "--home", folder / "home", "--config", folder / "weir.cfg", "--warnings-as-errors", "-c"]
    with source(rows, folder) as (load, connection):
        start = time.perf_counter()
        _, status, usage = os.wait4(subprocess.Popen([*command, TARGET + load]).pid, 0)
        seconds = time.perf_counter() - start
        assert status == 0
        script = PANDAS.format(query=QUERY, connection=connection)
        count, peer = map(float, subprocess.check_output([sys.executable, "-W", "ignore", "-c", script]).split())
    total = subprocess.check_output([*command, 'print(string(exec sum(id) from loadTable("dfs://b", `trades)))'])
    assert (count, int(total)) == (rows, rows * (rows + 1) // 2)
    print(f"| {source.__name__} | {seconds:.2f} | {usage.ru_maxrss >> 10} | {peer:.2f} | {seconds / peer:.2f} |")


def main():
    sources = {source.__name__: source for source in (postgresql, sqlite, mysql)}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("weir")
    parser.add_argument("--rows", type=int, default=10_000_000)
    parser.add_argument("--only", nargs="+", choices=sources, default=list(sources))
    options = parser.parse_args()
    sys.stdout.reconfigure(line_buffering=True)
    print("| source | Weir, s | Weir's peak, MiB | pandas, s | ratio |\n|---|---|---|---|---|")
    for name in options.only:
        with tempfile.TemporaryDirectory() as folder:
            measure(options.weir, sources[name], options.rows, Path(folder))


if __name__ == "__main__":
    main()
