"""Indexes and periods, which pandas describes only in metadata, by upload and through Parquet."""

import datetime as dt
import io
import warnings
from collections.abc import Callable, Iterator
from pathlib import Path

import pandas as pd
import pyarrow as pa
import pyarrow.parquet as pq
import pytest

import weir

Load = Callable[[pd.DataFrame], weir.Table]
DATES = pd.DataFrame({"v": [5, 6]}, index=pd.to_datetime(["2024-01-02", "2024-01-03"]))


@pytest.fixture
def s(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[weir.Session]:
    monkeypatch.chdir(tmp_path)
    with weir.connect() as session:
        yield session


@pytest.fixture(params=["upload", "parquet"])
def load(request: pytest.FixtureRequest, s: weir.Session) -> Load:
    def upload(frame: pd.DataFrame) -> weir.Table:
        s["t"] = frame
        return s["t"]

    def parquet(frame: pd.DataFrame) -> weir.Table:
        frame.to_parquet("a.parquet", row_group_size=50_000)
        return s.run('parquet::loadParquet("a.parquet")')

    return upload if request.param == "upload" else parquet


@pytest.mark.parametrize(
    "index",
    [
        pd.Index([1, 2, 4], name="id"),
        pd.read_csv(io.StringIO("id,v\n1,5\n2,6\n3,7\n"), index_col="id").index,
        pd.RangeIndex(2021, 2024, name="id"),
        pd.RangeIndex(10, -5, -7, name="id"),
        pd.RangeIndex(-(2**62), 2**62 + 1, 2**62, name="id"),
        pd.RangeIndex(3, 3, name="id"),
        pd.RangeIndex(7, 300_007, 2, name="id"),
    ],
    ids=lambda index: str(list(index[:3])),
)
def test_a_named_index_is_the_last_column(load: Load, index: pd.Index) -> None:
    table = load(pd.DataFrame({"v": list(range(len(index)))}, index=index))
    assert table.columns == ["v", "id"] and table.fetchall() == list(enumerate(index))


def test_an_index_that_adds_nothing_is_dropped(load: Load) -> None:
    frame = pd.DataFrame({"id": [1, 2, 3], "v": [5, 6, 7]})
    with warnings.catch_warnings():
        warnings.simplefilter("error", UserWarning)
        for other in (frame, frame.iloc[[0, 2, 1]], frame.set_index("id", drop=False)):
            assert load(other).columns == ["id", "v"]


def test_the_range_of_a_filtered_table_is_stale(s: weir.Session) -> None:
    table = pa.Table.from_pandas(pd.DataFrame({"v": [5, 6, 7]}, index=pd.RangeIndex(3, name="id"))).slice(1)
    s["t"] = table
    pq.write_table(table, "a.parquet")
    assert s["t"].columns == s.run('parquet::loadParquet("a.parquet")').columns == ["v"]


def test_arguments_see_a_range_index(s: weir.Session) -> None:
    pd.DataFrame({"v": [5, 6]}, index=pd.RangeIndex(1, 3, name="id")).to_parquet("a.parquet")
    assert s.run('parquet::extractParquetSchema("a.parquet")').fetchall() == [("v", "LONG"), ("id", "LONG")]
    assert s.run('parquet::loadParquet("a.parquet", , "id")').fetchall() == [(1,), (2,)]
    assert s.run('parquet::loadParquet("a.parquet", table([`w] as name, [`INT] as type))').columns == ["w"]


def test_an_unnamed_index_of_dates_is_not_dropped_silently(s: weir.Session) -> None:
    for value in (DATES, pa.Table.from_pandas(DATES), DATES.set_index("v", append=True)):
        with pytest.warns(UserWarning, match="has no name"):
            s["t"] = value
    DATES.to_parquet("a.parquet")
    assert s.run('parquet::loadParquet("a.parquet")').columns == ["v", "__index_level_0__"]
    table = s.run('parquet::loadParquet("a.parquet", , ["__index_level_0__", "v"])')
    assert table.fetchall() == [(dt.datetime(2024, 1, 2), 5), (dt.datetime(2024, 1, 3), 6)]


@pytest.mark.parametrize(
    ("frequency", "text"), [("M", "[2024.01M,,1969.12M]"), ("D", "[2024.01.05,,1969.12.31]")], ids=["months", "days"]
)
def test_periods_keep_their_meaning(load: Load, frequency: str, text: str) -> None:
    periods = pd.PeriodIndex(["2024-01-05", None, "1969-12-31"], freq=frequency)
    assert text in repr(load(pd.DataFrame({"p": periods}))["p"])


def test_other_periods_are_refused(load: Load) -> None:
    with pytest.raises(weir.Error, match="column `p`.*periods of the frequency 'Q-DEC'"):
        load(pd.DataFrame({"p": pd.period_range("2024-01", periods=2, freq="Q")}))
