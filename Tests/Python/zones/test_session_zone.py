"""A session has one time zone, whichever way its instants come in."""

import datetime as dt
import json
import random
import sqlite3
import subprocess
import sys
import zoneinfo
from pathlib import Path

import pandas as pd
import polars as pl
import pyarrow as pa
import pytest

import weir
import weir.dbapi
from conftest import BINARY
from test_serve_cluster import eventually
from test_serve_jobs import DAILY, run_jobs, start

ZONES = ["UTC", "America/New_York", "Europe/Berlin", "Asia/Kolkata", "Australia/Lord_Howe", "America/St_Johns"]
# The changes of the clocks in 2024, in UTC, of the zones above.
CHANGES = ["03-10 07:00", "11-03 06:00", "03-31 01:00", "10-27 01:00", "04-06 15:00", "10-05 15:30", "11-03 04:30"]
NEW_YORK = pd.DataFrame({"t": pd.to_datetime(["2024-03-15 09:30"]).tz_localize("America/New_York")})
REPEATED = pd.to_datetime(["2024-11-03 05:30", "2024-11-03 06:30"], utc=True).tz_convert("America/New_York")
TEXT = 'timestamp("2024-03-15T13:30:00Z")'


@pytest.fixture(autouse=True)
def in_directory(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def frame(times):
    return pd.DataFrame({"t": times})


def texts(times):
    return [time.isoformat().replace("+00:00", "Z") for time in times]


def from_file(ending, write, reader='"{}"'):
    def read(session, times):
        name = f"{len(list(Path().iterdir()))}.{ending}"
        write(times, name)
        return session.run("exec t from " + reader.format(name))

    return read


def write_csv(times, name):
    Path(name).write_text("\n".join(["t", *texts(times)]))


def write_json(times, name):
    Path(name).write_text(json.dumps([{"t": text} for text in texts(times)]))


def write_parquet(times, name):
    frame(times).to_parquet(name)


def write_feather(times, name):
    frame(times).to_feather(name, compression="uncompressed")


def from_variable(make):
    def read(session, times):
        session["given"] = make(times)
        return session.run("given.t")

    return read


def appended(session, times):
    session.run("target = table(1:0, [`t], [NANOTIMESTAMP])")
    session.append("target", frame(times))
    return session.run("target.t")


SCHEMA = "schema=table([`t] as name, [`TIMESTAMP] as type)"
# These ways bring a zone that the session adopts.
ZONED = {
    "pandas": from_variable(frame),
    "polars": from_variable(lambda times: pl.from_pandas(frame(times))),
    "arrow": from_variable(lambda times: pa.table({"t": times})),
    "dictionary": from_variable(lambda times: {"t": list(times.to_pydatetime()), "n": 1}),
    "append": appended,
    "index": lambda session, times: session.sql("?", [times]),
    "list": lambda session, times: session.sql("?", [list(times.to_pydatetime())]),
    "scalars": lambda session, times: [session.sql("?", [time]) for time in times],
    "parquet": from_file("parquet", write_parquet),
    "loadParquet": from_file("parquet", write_parquet, 'parquet::loadParquet("{}")'),
    "feather": from_file("feather", write_feather),
}
# These make it adopt UTC.
WRITTEN = {
    "csv": from_file("csv", write_csv),
    "loadText": from_file("csv", write_csv, 'loadText("{}")'),
    "csv schema": from_file("csv", write_csv, f'loadText("{{}}", {SCHEMA})'),
    "json": from_file("json", write_json),
    "json schema": from_file("json", write_json, f'loadText("{{}}", {SCHEMA})'),
    "strings": lambda session, times: session.sql("timestamp(?)", [texts(times)]),
    "string": lambda session, times: [session.run(f'datetime("{text}")') for text in texts(times)],
    "parseJsonTable": lambda session, times: session.sql(
        f"parseJsonTable(?, {SCHEMA}).t", [json.dumps([{"t": text} for text in texts(times)])]
    ),
}
WAYS = ZONED | WRITTEN


@pytest.mark.parametrize("seed", range(2 * len(WAYS)))
def test_the_same_instants_are_equal_by_all_ways(seed):
    chance = random.Random(seed)
    steps = [(change, chance.randrange(-8, 8)) for change in CHANGES for _ in range(3)]
    instants = pd.DatetimeIndex(
        [pd.Timestamp("2024-" + at, tz="UTC") + pd.Timedelta(minutes=15 * n) for at, n in steps]
    )
    zone = chance.choice(ZONES) if seed >= len(WAYS) else None
    with weir.connect(timezone=zone) as session:
        for way in [list(WAYS)[seed % len(WAYS)], *chance.sample(list(WAYS), 6)]:
            own = chance.choice(ZONES)
            zone = zone or (own if way in ZONED else "UTC")
            wanted = [
                time.astimezone(zoneinfo.ZoneInfo(zone)).replace(tzinfo=None) for time in instants.to_pydatetime()
            ]
            assert list(WAYS[way](session, instants.tz_convert(own))) == wanted, (way, own, zone)


@pytest.mark.parametrize("zone", ["+05:30", "+0530"])
def test_an_offset_of_arrow_is_adopted(zone):
    with weir.connect() as session:
        assert session.sql("?", [pa.array([0], pa.timestamp("ms", zone))])[0] == dt.datetime(1970, 1, 1, 5, 30)
        assert session.run(TEXT) == dt.datetime(2024, 3, 15, 19)


def test_an_unknown_zone():
    with pytest.raises(weir.Error, match="no time zone"):
        weir.connect(timezone="Mars/Olympus")


def test_times_without_a_zone_stay_and_decide_nothing():
    with weir.connect() as session:
        assert session.sql("?", [dt.datetime(2024, 3, 15)]) == dt.datetime(2024, 3, 15)
        session.run('create database d; timestamp("2024-03-15T09:30:00")')
        assert session.sql("exec t from NEW_YORK")[0] == dt.datetime(2024, 3, 15, 9, 30)


@pytest.mark.parametrize("way", ["pandas", "polars", "arrow", "loadParquet", "feather::load"])
def test_a_frame_without_rows_decides_nothing(way):
    read = ZONED.get(way) or from_file("feather", write_feather, 'feather::load("{}")')
    with weir.connect() as session:
        assert len(read(session, pd.DatetimeIndex(NEW_YORK.t)[:0])) == 0
        assert session.run(TEXT).hour == 13


def test_the_parameters_of_the_db_api():
    with weir.dbapi.connect(":memory:") as connection:
        cursor = connection.cursor()
        cursor.execute("create table m (t timestamp, v int)")
        cursor.executemany("insert into m values (?, ?)", [(NEW_YORK.t[0].tz_convert(z), 1) for z in reversed(ZONES)])
        cursor.execute("select count(*) from m where t = ?", [NEW_YORK.t[0]])
        assert cursor.fetchall() == [(len(ZONES),)]


def test_a_filter_prunes_a_file_in_utc_by_the_zone_of_the_session():
    write_parquet(NEW_YORK.t.dt.tz_convert("UTC"), "u.parquet")
    with weir.connect(timezone="Asia/Tokyo") as session:
        assert session.run('exec count(*) from "u.parquet" where t = 2024.03.15T22:30:00.000') == 1


SERIES = """
import datetime as dt, pandas as pd, sys, weir
rows = pd.DataFrame({"ts": pd.to_datetime(["2024-03-15 09:30"]).tz_localize("America/New_York"), "v": [1]})
rows.to_parquet("rows.parquet")
with weir.connect("home") as s:
    s.run("create database d keep 36500; create table d.t (ts timestamp, v int)")
for way in sys.argv[1:]:
    with weir.connect("home") as s:
        exec(way)
        print(*s.run("select cast(ts as bigint), ts from d.t").fetchall()[0])
        s.run("delete from d.t")
"""


@pytest.mark.parametrize(("zone", "local"), [("UTC", "13:30"), ("Asia/Shanghai", "21:30")])
def test_time_series_tables_get_the_instant(zone, local, monkeypatch):
    ways = {
        's["x"] = rows; s.run("insert into d.t select * from x")': "09:30",
        's["x"] = rows.ts[0]; s.run("insert into d.t values (x, 1)")': "09:30",
        """s.run('x = select * from "rows.parquet"; seriesTable("d.t").append!(x)')""": "09:30",
        """s.run('x = timestamp("2024-03-15T09:30:00-04:00"); insert into d.t values (x, 1)')""": "13:30",
        's.run("select * from d.t"); s["x"] = rows; s.run("insert into d.t select * from x")': local,
        's.sql("insert into d.t values (?, 1)", [rows.ts[0]])': local,
        's.append("d.t", rows)': local,
        's.sql("select * from d.t where ts in ?", [[rows.ts[0]]]); s.append("d.t", rows)': local,
    }
    monkeypatch.setenv("TZ", zone)
    monkeypatch.setenv("PYTHONPATH", str(Path(weir.__file__).parent.parent))
    run = subprocess.run([sys.executable, "-c", SERIES, *ways], capture_output=True, text=True, timeout=120)
    assert run.stdout.splitlines() == [f"1710509400000 2024-03-15 {time}:00" for time in ways.values()], run.stderr


SHAPE = "1:0, `t`v, [TIMESTAMP, LONG]"
TARGETS = {
    "keyed": f"m = keyedTable(`t, {SHAPE})",
    "indexed": f"m = indexedTable(`t, {SHAPE})",
    "stream": f"m = keyedStreamTable(`t, {SHAPE})",
    "disk": 'db = database("dfs://d", VALUE, [2024.11.03], engine="TSDB"); '
    f"m = db.createPartitionedTable(table({SHAPE}), `m, `t, sortColumns=`t, keepDuplicates=LAST)",
    "series": 'create database d keep 36500; create table d.m (t timestamp, v bigint); m = seriesTable("d.m")',
}


@pytest.mark.parametrize("target", TARGETS)
@pytest.mark.parametrize("source", ["given", 'loadText("r.csv")', 'select * from "r.parquet"'])
def test_two_instants_do_not_become_one_key(target, source):
    rows = pd.DataFrame({"t": REPEATED.as_unit("ms"), "v": [1, 2]})
    rows.to_csv("r.csv", index=False)
    rows.to_parquet("r.parquet")
    write = f"x = {source}; m.append!(select timestamp(t) as t, long(v) as v from x)"
    count = "exec count(*) from " + ("d.m" if target == "series" else "m")
    with weir.connect("home", timezone="America/New_York") as session:
        session.run(TARGETS[target])
        if source == "given":
            session["given"] = rows
        with pytest.raises(weir.Error, match="UTC"):
            session.run(write)
        assert not session.run(count)
        session.run("set timezone 'UTC'")
        session["given"] = rows
        session.run(write.replace("m.append!", 'seriesTable("d.m").append!') if target == "series" else write)
        assert session.run(count) == 2


@pytest.mark.parametrize("kind", ["TIMESTAMP", "NANOTIMESTAMP"])
def test_a_later_row_does_not_replace_the_earlier_instant(kind):
    with weir.connect() as session:
        session.run(f"m = keyedTable(`t, 1:0, `t`v, [{kind}, LONG])")
        session.sql("insert into m values (?, 1)", [REPEATED[0]])
        with pytest.raises(weir.Error, match="two instants"):
            session.sql("insert into m values (?, 2)", [REPEATED[1]])
        assert list(session.run("m.v")) == [1]


def test_a_query_does_not_put_the_later_instant_an_hour_early():
    with weir.connect() as session:
        session["given"] = pd.DataFrame({"t": REPEATED[1:], "v": [1]})
        session.run(TARGETS["series"])
        with pytest.raises(weir.Error, match="earlier instant"):
            session.run("insert into d.m select * from given")


def test_the_repeated_hour_loads_where_no_key_is_lost(capsys):
    with weir.connect() as session:
        session["given"] = pd.DataFrame({"t": REPEATED, "v": [1, 2]})
        session.run("m = keyedTable(`v`t, 1:0, `t`v, [NANOTIMESTAMP, LONG]); m.append!(given)")
        assert list(session.run("m.t")) == [dt.datetime(2024, 11, 3, 1, 30)] * 2
        with pytest.raises(weir.Error, match="two instants"):
            session.run("keyedTable(`t, given)")
    assert capsys.readouterr().err.count("the hour that America/New_York repeats") == 1


@pytest.mark.parametrize(("before", "hour"), [("", 13), ("NEW_YORK", 9)])
def test_jobs_handlers_and_engines_keep_their_zone(before, hour):
    with weir.connect() as session:
        if before:
            session["given"] = NEW_YORK
        session.run(f"""
            share streamTable(1:0, `k`s, [SYMBOL, STRING]) as source
            share table(1:0, `k`t, [SYMBOL, TIMESTAMP]) as times
            subscribeTable(tableName="source", actionName="a", msgAsTable=true,
              handler=def(rows) {{ times.append!(select k, timestamp(s) as t from rows) }})
            engine = createReactiveStateEngine("e", <timestamp(s)>, source, times, keyColumn=`k)
            job = submitJob("j", "", def() {{ do {{ sleep(5) }} while (size(source) == 0); return {TEXT} }})
        """)
        session["given"] = frame(NEW_YORK.t.dt.tz_convert("Asia/Kolkata"))
        session.run("set timezone 'Asia/Tokyo'")
        session.run('row = table([`a] as k, ["2024-03-15T13:30:00Z"] as s); engine.append!(row); source.append!(row)')
        came = [*session.run("times.t"), session.run("getJobReturn(job, true)")]
        assert came == [dt.datetime(2024, 3, 15, hour, 30)] * 3


def test_a_parallel_loop_adopts_for_its_session():
    write_parquet(NEW_YORK.t, "n.parquet")
    with weir.connect() as session:
        session.run('ploop(parquet::loadParquet, ["n.parquet", "n.parquet"])')
        assert session.run(TEXT).hour == 9
        assert session.session().run(TEXT).hour == 9


def test_a_time_of_sqlite_with_an_offset():
    with sqlite3.connect("s.db") as connection:
        connection.execute("create table u (t timestamp)")
        connection.execute("insert into u values ('2024-03-15 14:30:00+01:00')")
    with weir.connect() as session:
        session["given"] = NEW_YORK
        session.run('c = odbc::connect("Driver=SQLite3;Database=s.db")')
        assert session.run('odbc::query(c, "select * from u").t')[0] == dt.datetime(2024, 3, 15, 9, 30)


def test_a_stored_graph_keeps_an_adopted_zone(monkeypatch):
    write_parquet(NEW_YORK.t.dt.tz_convert(dt.timezone(dt.timedelta(hours=5, minutes=30))), "k.parquet")

    def run(zone, script):
        monkeypatch.setenv("TZ", zone)
        ended = subprocess.run([BINARY, "--home", "home", "-c", script], capture_output=True, text=True, timeout=120)
        assert ended.returncode == 0, ended.stderr
        return ended.stdout

    run(
        "UTC",
        """x = select * from "k.parquet"
        g = createStreamGraph("g")
        out = g.source("texts", [`s], [STRING]).map(rows -> select timestamp(s) as t from rows).sink("times")
        g.submit()""",
    )
    shown = run(
        "Asia/Tokyo",
        """set timezone 'Europe/Berlin'
        startStreamGraph("g")
        appendOrcaStreamTable("texts", table(["2024-03-15T13:30:00Z"] as s))
        print(exec t from orca_table.times)""",
    )
    assert "2024.03.15T19:00:00" in shown


def test_a_session_on_the_port_of_tdengine_adopts_no_zone(server):
    write_parquet(NEW_YORK.t, server.directory / "n.parquet")
    server.start(zone="Asia/Tokyo")
    for zone in ("Asia/Tokyo", "Europe/Berlin"):
        suffix = "" if zone == "Asia/Tokyo" else f"?conn_tz={zone}"
        load = 'x = select * from "n.parquet"; '
        assert pd.Timestamp(server.rows(load + "x", suffix)[0][0]) == NEW_YORK.t[0]
        assert server.rows(load + "select timezone()", suffix) == [[zone]]


@pytest.mark.optimised
def test_a_scheduled_job_keeps_its_zone_after_a_restart(server):
    write_parquet(NEW_YORK.t, server.directory / "n.parquet")
    session, _ = start(server)
    job = f"def() {{ insert into seen values (hour({TEXT})) }}, {DAILY})"
    session.run(f'scheduleJob("without", "", {job}')
    session.run(f'x = select * from "n.parquet"; scheduleJob("with", "", {job}')
    session.run("set timezone 'Asia/Tokyo'")
    session = run_jobs(server)
    assert eventually(lambda: sorted(session.run("exec v from seen")) == [9, 13])
