"""One instant through every way in."""

import datetime as dt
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
