"""Answers do not depend on the number of threads, to the last bit of a double."""

import hashlib
import os
import subprocess
import tempfile
from pathlib import Path

import pytest

from conftest import BINARY

DATA = """
setRandomSeed(7)
n = 500000
t = table(symbol("S" + string(rand(300, n))) as sym, 2024.01.01T00:00:00.000 + long(0..(n - 1)) * 1700 as ts,
  rand(1000.0, n) * pow(10, rand(9, n) - 4) as price, rand(500, n) + 1 as qty, "note " + string(rand(90000, n)) as note)
update t set price = NULL where qty == 7
db = database("dfs://threads", VALUE, 2024.01.01..2024.01.11, engine="TSDB")
d = db.createPartitionedTable(t, `d, `ts, sortColumns=`sym`ts)
d.append!(t)
names = select first(note) as name from t group by sym
create database plant;
create table plant.m (ts timestamp, price double, qty int, note varchar(16));
go
seriesTable("plant.m").append!(select ts, price, qty, note from t)
"""
QUERIES = {
    "aggregates": "select sum(price), avg(price), std(price), wavg(price, qty), corr(price, qty), med(price) from t",
    "few groups": "select sum(price), var(price), last(note) from t group by sym",
    "many groups": "select sum(price), count(*) from t group by note",
    "chain": "select sum(price * qty - log(price)) from t where qty > 20 and price < 500",
    "context by": "select cumsum(price), mavg(price, 20), mstd(price, 50), rank(price) from t context by sym",
    "whole columns": "select cumsum(price), msum(price, 1000), mcorr(price, qty, 30), ema(price, 9) from t",
    "over": "select sum(price) over (partition by sym order by ts rows 4 preceding) from t",
    "sort": "select * from t order by qty desc, sym",
    "distinct": "select distinct note from t",
    "join": "select sum(price), count(*) from t join names on t.note = names.name group by qty",
    "strings": 'select upper(note) + sym as a, format(price, "0.000") as b, format(ts, "dd HH:mm") as c from t',
    "patterns": 'select regexReplace(note, "[1-4]+", "x") from t where note like "%12%"',
    "disk": "select sum(price), std(price), first(price) from d group by sym, date(ts)",
    "disk, whole": "select sum(price), avg(price * qty) from d",
    "disk, top": "select top 100 * from d order by qty desc",
    "time series": "select sum(price), stddev(price), spread(price) from plant.m;",
    "time series, windows": "select _wstart, avg(price), last(note) from plant.m interval(7m);",
    "time series, rows": "select date(ts), concat(note, 'x'), round(price, 2) from plant.m where qty > 250;",
}


def answers_with(threads):
    """The number of lines and a digest of each query's result. `saveText` writes doubles exactly."""
    script = DATA + "".join(f'r = {query}\nsaveText(r, "{name}.csv")\n' for name, query in QUERIES.items())
    with tempfile.TemporaryDirectory() as directory:
        command = [BINARY, "--no-init", "--home", "home", "-c", script]
        environment = {**os.environ, "WEIR_THREADS": str(threads)}
        subprocess.run(command, cwd=directory, env=environment, check=True, timeout=600)
        files = ((name, Path(directory, f"{name}.csv").read_bytes()) for name in QUERIES)
        return {name: (text.count(b"\n"), hashlib.sha256(text).hexdigest()) for name, text in files}


@pytest.fixture(scope="module")
def alone():
    return answers_with(1)


@pytest.mark.optimised(except_every=2)
@pytest.mark.parametrize("threads", [2, 5])
def test_queries_answer_as_on_one_thread(alone, threads):
    assert all(lines >= 2 for lines, _ in alone.values())
    assert answers_with(threads) == alone
