"""Times two queries for one symbol on `dfs://` tables: a day found by its time, and all columns of a wide table.

usage: python partitions.py WEIR [WEIR ...]

Each program writes its own tables. The first has 250 days of 20,000 rows, and its query is compared with the same one
by the partitioning column. The second has 20 days of 500 columns, and its query is the first of a process.
"""

import subprocess
import sys
import tempfile

RATIO_MAX = 3.0
WRITE = """
setRandomSeed(1)
days = 2024.01.01 + 0..249
def ticks(day, n) {
  time = timestamp(day) + 34200000 + sort(rand(20000000, n))
  return table(take(day, n) as date, time, symbol("S" + string(rand(100, n))) as sym, rand(100.0, n) as price)
}
def wide(day, n) {
  rows = ticks(day, n)
  for (i in 0:500) rows["f" + string(i)] = round(rand(100.0, n), 2)
  return rows
}
def store(name, days, make, n) {
  db = database("dfs://" + name, VALUE, days, engine="TSDB")
  t = db.createPartitionedTable(make(days[0], 1), `t, `date, sortColumns=`sym`time)
  for (day in days) t.append!(make(day, n))
}
store("ticks", days, ticks, 20000)
store("wide", days[0:20], wide, 10000)
"""
QUERY = """
t = loadTable("dfs://{table}", `t)
start = now(true)
for (i in 0:{runs}) rows = select * from t where sym = `S5 {condition}
print(string((now(true) - start) / 1e6 / {runs}) + " " + string(size(rows)))
"""


def measure(weir: str, home: str, table: str, condition: str, runs: int) -> tuple[float, int]:
    """The least milliseconds of a query in five processes, and the number of its rows."""
    command = [weir, "--home", home, "-c", QUERY.format(table=table, condition=condition, runs=runs)]
    results = [subprocess.check_output(command, text=True).split() for _ in range(5)]
    return min(float(result[0]) for result in results), int(results[0][1])


def main(programs: list[str]) -> int:
    ratio = float("inf")
    for weir in programs:
        with tempfile.TemporaryDirectory() as home:
            subprocess.run([weir, "--home", home, "-c", WRITE], check=True, stdout=subprocess.DEVNULL)
            print(weir)
            for runs, name in ((1, "first query"), (1000, "later queries")):
                by_key, wanted = measure(weir, home, "ticks", ", date = 2024.03.01", runs)
                by_time, found = measure(weir, home, "ticks", ", date(time) = 2024.03.01", runs)
                assert found == wanted > 0
                ratio = by_time / by_key
                print(f"  {name:14} by date {by_key:7.3f} ms, by date(time) {by_time:7.3f} ms, ratio {ratio:5.2f}")
            print(f"  wide table     {measure(weir, home, 'wide', '', 1)[0]:7.1f} ms")
    return int(ratio > RATIO_MAX)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
