"""The questions of the Time Series Benchmark Suite's IoT case, in TDengine's SQL, on time-series tables on disk.

500 trucks report every 10 s for two days: 8.6 million rows.
"""

import pathlib

import duckdb

T0, HOUR = 1451606400000, 3600000
WEIR_LOAD = """create database iot; use iot;
create stable readings (ts timestamp, latitude double, longitude double, velocity double, fuel double, load double,
  status int) tags (name varchar(30), fleet varchar(30), driver varchar(30), model varchar(30), capacity double);
for (i in 0:500) {
  names = "'truck_" + string(i) + "', 'fleet" + string(i % 4) + "', 'driver" + string(i % 7) + "', "
  kind = "'model" + string(i % 3) + "', " + string(1500 + 500 * (i % 5))
  runScript("create table t" + string(i) + " using readings tags (" + names + kind + ")")
}
m = loadText("fleet.csv")
seriesTable(`readings).append!(table(symbol("t" + string(0..499))[m.id] as tbname, timestamp(m.ts) as ts,
  m.latitude as latitude, m.longitude as longitude, m.velocity as velocity, m.fuel as fuel, m.load as load,
  m.status as status))
create table notes (ts timestamp, note varchar(40));
k = 0..1999999
seriesTable(`notes).append!(table(timestamp(1451606400000 + k) as ts,
  ["door ", "brake ", "tank "][k % 3] + string(k % 1000) + " open" as note))
"""
DUCK_LOAD = """create table readings as select *, 'truck_' || id as name, 'fleet' || id % 4 as fleet,
  'driver' || id % 7 as driver, 'model' || id % 3 as model, 1500.0::double + 500 * (id % 5) as capacity
  from 'fleet.csv';
create table notes as select i ts, ['door ', 'brake ', 'tank '][1 + i % 3] || i % 1000 || ' open' note
  from range(2000000) t(i)"""
WEIR, DUCK = "use iot;", "select 1"


def prepare(data: pathlib.Path) -> None:
    if (data / "fleet.csv").exists():
        return

    def uniform(seed: int, of: str = "i") -> str:
        return f"(hash({of}, {seed}) % 1000000 / 1e6)"

    spell = "i % 500, i // 500 // 120"  # a truck keeps its state for twenty minutes
    duckdb.sql(f"""copy (select {T0} + i // 500 * 10000 ts, i % 500 id, round(40 + {uniform(1)}, 5) latitude,
        round(10 + {uniform(2)}, 5) longitude,
        case when {uniform(3, spell)} < 0.3 then 0 else round(100 * {uniform(4)}, 1) end velocity,
        round({uniform(5)}, 2) fuel,
        round(3500 * {uniform(6, spell)}, 1) as load, ({uniform(7, spell)} > 0.1)::int status from range(8640000) t(i))
        to '{data / "fleet.csv"}'""")


def queries(data: pathlib.Path) -> dict[str, tuple[str, str]]:
    def span(a: float, b: float) -> str:
        return f"ts >= {int(T0 + a * HOUR)} and ts < {int(T0 + b * HOUR)}"

    tens = "ts // 600000"
    return {
        "last place by fleet": (
            "select last_row(ts), name, driver, latitude, longitude from readings where fleet = 'fleet1' and name is "
            "not null partition by name, driver",
            "select name, driver, arg_max(latitude, ts), arg_max(longitude, ts) from readings where fleet = 'fleet1' "
            "group by all",
        ),
        "low fuel": (
            "select last_row(ts), name, driver, fuel from readings where fuel <= 0.1 and fleet = 'fleet1' group by "
            "name, driver",
            "select name, driver, arg_max(fuel, ts) from readings where fuel <= 0.1 and fleet = 'fleet1' group by all",
        ),
        "high load": (
            "select name, load, capacity from (select last_row(ts) as ts, name, driver, load, capacity from readings "
            "where fleet = 'fleet2' partition by name, driver) where load >= 0.9 * capacity",
            "select name, l, c from (select name, driver, arg_max(load, ts) l, arg_max(capacity, ts) c from readings "
            "where fleet = 'fleet2' group by all) where l >= 0.9 * c",
        ),
        "standing": (
            "select name, driver from (select name, driver, avg(velocity) mv from readings where "
            f"{span(10, 10 + 1 / 6)} and fleet = 'fleet0' partition by name, driver interval(10m) limit 1) where mv < "
            "1",
            f"select name, driver from readings where {span(10, 10 + 1 / 6)} and fleet = 'fleet0' group by all having "
            "avg(velocity) < 1",
        ),
        "long sessions": (
            "select name, driver from (select name, driver, avg(velocity) mv from readings where fleet = 'fleet3' "
            f"and {span(8, 12)} partition by name, driver interval(10m)) where mv > 1 group by name, driver having "
            "count(*) > 18",
            f"select name, driver from (select name, driver, {tens} w, avg(velocity) mv from readings where fleet = "
            f"'fleet3' and {span(8, 12)} group by all) where mv > 1 group by all having count(*) > 18",
        ),
        "long days": (
            "select name, driver from (select name, driver, avg(velocity) mv from readings where fleet = 'fleet3' "
            f"and {span(8, 32)} partition by name, driver interval(10m)) where mv > 1 group by name, driver having "
            "count(*) > 100",
            f"select name, driver from (select name, driver, {tens} w, avg(velocity) mv from readings where fleet = "
            f"'fleet3' and {span(8, 32)} group by all) where mv > 1 group by all having count(*) > 100",
        ),
        "fuel by fleet": (
            "select avg(fuel), avg(capacity) from readings where velocity > 1 group by fleet",
            "select avg(fuel), avg(capacity) from readings where velocity > 1 group by fleet",
        ),
        "hours a day": (
            "select fleet, name, driver, avg(h) from (select _wstart as ts, fleet, name, driver, count(mv) / 6 as h "
            "from (select _wstart as ts, fleet, tbname, name, driver, avg(velocity) mv from readings partition by "
            "fleet, tbname, name, driver interval(10m)) where mv > 1 partition by fleet, name, driver interval(1d)) "
            "partition by fleet, name, driver",
            "select fleet, name, driver, avg(h) from (select fleet, name, driver, w // 144 d, count(*) / 6 h from "
            f"(select fleet, name, driver, {tens} w, avg(velocity) mv from readings group by all) where mv > 1 group "
            "by all) group by all",
        ),
        "load by model": (
            "select fleet, model, capacity, avg(ml / capacity) from (select fleet, model, tbname, capacity, "
            "avg(load) ml from readings partition by fleet, model, tbname, capacity) partition by fleet, model, "
            "capacity",
            "select fleet, model, capacity, avg(ml / capacity) from (select fleet, model, id, capacity, avg(load) ml "
            "from readings group by all) group by all",
        ),
        "activity": (
            "select _wstart, model, fleet, count(ms) / 144 from (select _wstart as ts, model, fleet, avg(status) ms "
            "from readings partition by model, fleet, tbname interval(10m)) where ms < 1 partition by model, fleet "
            "interval(1d)",
            f"select model, fleet, count(*) / 144 from (select model, fleet, id, {tens} w, avg(status) ms from "
            "readings group by all) where ms < 1 group by model, fleet, w // 144",
        ),
        "breakdowns": (
            "select model, count(c) from (select _rowts, model, diff(b) c from (select ts, model, tb, "
            "cast(cast(floor(2 * up) as bool) as int) b from (select _wstart as ts, model, tbname as tb, "
            "sum(cast(cast(status as bool) as int)) / count(status) up from readings partition by tbname, model "
            "interval(10m)) order by ts) partition by tb, model) where c = 1 partition by model",
            "select model, count(*) from (select model, b - lag(b) over (partition by id order by w) c from (select "
            f"model, id, {tens} w, (avg(status) >= 0.5)::int b from readings group by all)) where c = 1 group by all",
        ),
        "expression": (
            "select fleet, sum(velocity * load / 1000), max(abs(latitude - longitude)) from readings group by fleet",
            "select fleet, sum(velocity * load / 1000), max(abs(latitude - longitude)) from readings group by fleet",
        ),
        "states": (
            "select tbname, _wstart, count(*), avg(velocity) from readings partition by tbname state_window(status)",
            "select count(*), avg(velocity) from (select id, velocity, sum(c) over (partition by id order by ts) g "
            "from (select id, ts, velocity, (status is distinct from lag(status) over (partition by id order by "
            "ts))::int c from readings)) group by id, g",
        ),
        "differences": (
            "select max(d) from (select diff(velocity) d from readings partition by tbname)",
            "select max(d) from (select velocity - lag(velocity) over (partition by id order by ts) d from readings)",
        ),
        "deviation by hour": (
            "select _wstart, stddev(velocity), spread(load), first(fuel), last(fuel) from readings partition by "
            "tbname interval(1h)",
            "select stddev_pop(velocity), max(load) - min(load), arg_min(fuel, ts), arg_max(fuel, ts) from readings "
            "group by id, ts // 3600000",
        ),
        "by cases": (
            "select fleet, sum(case when velocity > 80 then 2 when velocity > 0 then 1 else 0 end) from readings "
            "group by fleet",
        )
        * 2,
        "texts": ("select count(*) from notes where note like '%brake%' or note = 'door 7 open'",) * 2,
        "median by fleet": ("select fleet, median(velocity) from readings group by fleet",) * 2,
    }
