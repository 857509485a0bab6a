"""One instant through every way in."""

import datetime as dt
import os
import subprocess
import sys
from pathlib import Path

import pandas as pd
import pyarrow as pa
import pytest

import weir

FRAME = pd.DataFrame({"t": pd.to_datetime(["2024-03-15 09:30"]).tz_localize("America/New_York")})
SCHEMA = "schema=table([`t] as name, [`TIMESTAMP] as type)"
FILES = [
    'loadText("a.csv")',
    'loadText("a.json")',
    '"a.csv"',
    '"a.json"',
    'parquet::loadParquet("a.parquet")',
    '"a.parquet"',
]


@pytest.fixture(autouse=True)
def files(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    FRAME.to_csv("a.csv", index=False)
    FRAME.to_parquet("a.parquet")
    Path("a.json").write_text('[{"t": "2024-03-15T09:30:00-04:00"}]')


def test_every_way_follows_the_zone_of_the_session(capsys: pytest.CaptureFixture[str]) -> None:
    with weir.connect(timezone="Asia/Tokyo") as s:
        sources = [*FILES, f'loadText("a.csv", {SCHEMA})', f'loadText("a.json", {SCHEMA})', "FRAME"]
        times = {source: s.sql(f"exec t from {source}")[0] for source in sources}
        times |= {"scalar": s.sql("?", [FRAME.t[0].to_pydatetime()]), "index": s.sql("?", [pd.Index(FRAME.t)])[0]}
        assert times == dict.fromkeys(times, dt.datetime(2024, 3, 15, 22, 30))
        assert s.sql("?", [dt.datetime(2024, 3, 15)]) == dt.datetime(2024, 3, 15)
    assert capsys.readouterr().err == ""


@pytest.mark.parametrize(("source", "hour"), zip([*FILES, "FRAME"], [13] * 4 + [9] * 3, strict=True))
def test_a_dropped_zone_gives_a_notice(source: str, hour: int, capsys: pytest.CaptureFixture[str]) -> None:
    with weir.connect() as s:
        assert s.sql(f"exec t from {source}")[0].hour == hour
    assert ("converted to UTC" if hour == 13 else "wall clock of 'America/New_York'") in capsys.readouterr().err


@pytest.mark.parametrize("zone", ["+08:00", "+0800", "+08"])
def test_offsets_of_arrow(zone: str) -> None:
    with weir.connect() as s:
        assert s.sql("?", [pa.array([0], pa.timestamp("ms", zone))])[0].hour == 8


def test_an_unknown_zone() -> None:
    with pytest.raises(weir.Error, match="no time zone"):
        weir.connect(timezone="Mars/Olympus")


IN_UTC = """
import datetime as dt, pyarrow as pa, pyarrow.feather, pyarrow.parquet, sys, weir
time = dt.datetime(2024, 5, 1, tzinfo=dt.timezone.utc)
frame = pa.table({"ts": [time], "v": [1]})
pyarrow.parquet.write_table(frame, "u.parquet")
pyarrow.feather.write_feather(frame, "u.feather", compression="uncompressed")
for way in sys.argv[1:]:
    for zone in (None, "UTC"):
        with weir.connect(timezone=zone) as s:
            s.run("create database d; use d; create table t (ts timestamp, v int)")
            exec(way)
            rows = s.run("select cast(ts as bigint) from t").fetchall()
        print(rows == [(1714521600000,)], file=sys.stderr)
"""
SHIFTING = [
    """s.run('append!{seriesTable("t")}', frame)""",
    's.sql("insert into t select * from frame")',
    's["x"] = time; s.run("insert into t values (x, 1)")',
    """s.run('insert into t select * from "u.parquet"')""",
    """s.run('insert into t select * from "u.feather"')""",
    """s.run('insert into t select * from parquet::loadParquet("u.parquet")')""",
]


def test_times_in_utc_keep_their_instant_or_give_a_notice() -> None:
    environment = os.environ | {"TZ": "Asia/Shanghai", "PYTHONPATH": str(Path(weir.__file__).parent.parent)}
    command = [sys.executable, "-c", IN_UTC, *SHIFTING, 's.sql("insert into t values (?, 1)", [time])']
    lines = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=60).stderr.splitlines()
    notice = "take and show times in Asia/Shanghai"
    expected = [notice, "False", "True"] * len(SHIFTING) + ["True", "True"]
    assert [notice if notice in line else line for line in lines] == expected


def zoned(zone: str, time: str = "2024-07-15 14:00") -> pd.Timestamp:
    return pd.Timestamp(time, tz=zone)


def frame_in(zone: str) -> pd.DataFrame:
    return pd.DataFrame({"t": [zoned(zone)]})


@pytest.mark.parametrize(
    ("own", "parameter", "name"),
    [
        ("America/New_York", zoned("UTC"), "UTC"),
        ("UTC", zoned("Asia/Tokyo"), "+09:00"),
        ("Europe/London", zoned("UTC"), "UTC"),
        ("Europe/London", zoned("UTC", "2024-01-15"), None),
        ("America/New_York", zoned("America/New_York"), None),
        ("America/New_York", zoned("America/New_York", "2024-01-15"), None),
        ("America/New_York", dt.datetime(2024, 7, 15), None),
    ],
)
def test_a_parameter_in_another_zone_gives_a_warning(
    own: str, parameter: dt.datetime, name: str | None, capsys: pytest.CaptureFixture[str]
) -> None:
    with weir.connect() as s:
        s["rows"] = frame_in(own)
        for _ in range(2):
            s.sql("select count(*) from rows where t > ?", [parameter])
    lines = [line for line in capsys.readouterr().err.splitlines() if line.endswith("[different-zones]")]
    assert [f"'{name}'" in line and f"'{own}'" in line for line in lines] == ([True] if name else [])


@pytest.mark.parametrize(
    ("zone", "count"), [("UTC", 1), ("Asia/Tokyo", 1), ("America/New_York", 0), ("America/Toronto", 0)]
)
@pytest.mark.parametrize("source", ["FRAME", '"a.parquet"', 'parquet::loadParquet("a.parquet")'])
def test_columns_in_two_zones_give_a_warning(
    source: str, zone: str, count: int, capsys: pytest.CaptureFixture[str]
) -> None:
    with weir.connect() as s:
        s["other"] = frame_in(zone)
        s.sql(f"exec t from {source}")
    assert capsys.readouterr().err.count("[different-zones]") == count


def test_times_that_keep_their_instants_give_no_warning(capsys: pytest.CaptureFixture[str]) -> None:
    with weir.connect(timezone="UTC") as s:
        s.sql("select count(*) from FRAME where t > ?", [zoned("Asia/Tokyo")])
    with weir.connect() as s:
        s.sql("create database d; create table d.m (ts timestamp, v int)")
        for zone in ("UTC", "Asia/Tokyo"):
            s.sql("insert into d.m values (?, 1)", [zoned(zone)])
            s.sql("select count(*) from d.m where ts > ?", [zoned(zone)])
    for zone in ("UTC", "Asia/Tokyo"):
        with weir.connect() as s:
            s["rows"] = frame_in(zone)
    assert "different-zones" not in capsys.readouterr().err
