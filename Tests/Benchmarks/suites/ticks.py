"""Ten million trades of ten days and 1,000 symbols, in a `dfs://` database by day and hash of symbol."""

import pathlib

import duckdb

WEIR_LOAD = """db = database("dfs://ticks", COMPO,
  [database("", VALUE, 2024.01.01..2024.01.10), database("", HASH, [SYMBOL, 4])], engine="TSDB")
t = loadText("ticks.csv")
t = t.replaceColumn!(`sym, symbol(t.sym))
stored = db.createPartitionedTable(t, `trades, `day`sym, sortColumns=`sym`time).append!(t)
"""
DUCK_LOAD = "create table trades as from 'ticks.csv' order by day, sym, time"
WEIR = """trades = loadTable("dfs://ticks", `trades)
sectors = table(symbol("S" + lpad(string(0..999), 4, "0")) as sym, (0..999) % 30 as sector)
def realized(p) { r = log(p) - log(prev(p)); return sqrt(sum(r * r)) }
"""
DUCK = "create temp table sectors as select 'S' || lpad(i::varchar, 4, '0') sym, i % 30 sector from range(1000) t(i)"


def prepare(data: pathlib.Path) -> None:
    if not (data / "ticks.csv").exists():
        duckdb.sql(f"""copy (select date '2024-01-01' + (i // 1000000)::int as day,
            strftime(timestamp '2024-01-01 09:30:00' + to_days((i // 1000000)::int)
                + to_milliseconds(i % 1000000 * 14), '%Y-%m-%d %H:%M:%S.%g') as time,
            'S' || lpad((hash(i, 1) % 1000)::varchar, 4, '0') sym,
            round(20 + hash(i, 1) % 1000 % 200 + hash(i, 2) % 200 / 100, 2) price,
            (hash(i, 3) % 50 + 1) * 100 qty, ['B', 'S'][(1 + hash(i, 4) % 2)::int] || 'X' side
            from range(10000000) t(i)) to '{data / "ticks.csv"}'""")


def queries(data: pathlib.Path) -> dict[str, tuple[str, str]]:
    by_symbol = "over (partition by day, sym order by time"
    return {
        "one symbol, one day": (
            "select * from trades where day = 2024.01.03, sym = `S0042",
            "from trades where day = '2024-01-03' and sym = 'S0042'",
        ),
        "one symbol": ("select * from trades where sym = `S0042", "from trades where sym = 'S0042'"),
        "five minutes": (
            "select * from trades where day = 2024.01.03, time between 2024.01.03T10:00:00.000 : "
            "2024.01.03T10:05:00.000",
            "from trades where day = '2024-01-03' and time between '2024-01-03 10:00:00' and '2024-01-03 10:05:00'",
        ),
        "whole table": ("select count(*), avg(price), max(qty) from trades",) * 2,
        "daily bars": (
            "select first(price), max(price), min(price), last(price), sum(qty) from trades group by day, sym",
            "select arg_min(price, time), max(price), min(price), arg_max(price, time), sum(qty) from trades group "
            "by day, sym",
        ),
        "minute bars": (
            "select max(price), wavg(price, qty) from trades group by sym, bar(time, 1m)",
            "select max(price), sum(price * qty) / sum(qty) from trades group by sym, date_trunc('minute', time)",
        ),
        "buying share": (
            "select sum(iif(side == `BX, price * qty, 0)) \\ sum(price * qty) as v from trades group by day, sym",
            "select sum(if(side = 'BX', price * qty, 0)) / sum(price * qty) from trades group by day, sym",
        ),
        "own aggregate": (
            "select realized(price) as v from trades group by day, sym",
            f"select sqrt(sum(r * r)) from (select day, sym, ln(price) - ln(lag(price) {by_symbol})) r from trades) "
            "group by day, sym",
        ),
        "moving average": (
            "select sym, mavg(price, 20, 1) as v from trades where day <= 2024.01.03 context by day, sym",
            f"select sym, avg(price) {by_symbol} rows 19 preceding) from trades where day <= '2024-01-03'",
        ),
        "last of each": (
            "select sym, price from trades context by sym csort time limit -1",
            "select sym, arg_max(price, time) from trades group by sym",
        ),
        "by sector": (
            "select sum(price * qty) as v from ej(trades, sectors, `sym) group by day, sector",
            "select sector, sum(price * qty) from trades join sectors using (sym) group by day, sector",
        ),
        "median": ("select med(price) from trades group by sym", "select median(price) from trades group by sym"),
        "largest": (
            "select top 100 price * qty as v from trades order by price * qty desc",
            "select price * qty v from trades order by v desc limit 100",
        ),
        "distinct": (
            "select nunique(sym) as n from trades group by day",
            "select count(distinct sym) from trades group by day",
        ),
    }
