"""`Session.sql`, and the values and functions that newcomers pass."""

import datetime as dt
import gc
import os
import subprocess
import sys
import weakref
from collections.abc import Iterator
from pathlib import Path

import numpy as np
import pandas as pd
import polars as pl
import pyarrow as pa
import pytest

import weir

COLUMNS = {"sym": ["A", "B", "A"], "qty": [1, 2, 3]}


@pytest.fixture
def s(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[weir.Session]:
    monkeypatch.chdir(tmp_path)
    with weir.connect() as session:
        yield session


@pytest.mark.parametrize("df", [pd.DataFrame(COLUMNS), pl.DataFrame(COLUMNS), pl.LazyFrame(COLUMNS), pa.table(COLUMNS)])
def test_frames_are_found_and_do_not_stay(s: weir.Session, df: object) -> None:
    assert s.sql("select QTY from df where sym = ?", ["A"]).fetchall() == [(1,), (3,)]
    assert s.sql("select top 1 * from df").columns == ["sym", "qty"]
    assert s.sql("exec count(*) from df") == 3
    assert s.sql("exec count(*) from ej(df, df as other, `sym)") == 5
    with pytest.raises(weir.Error, match="nothing"):
        s.sql("select nothing from df where qty > ?", [1])
    assert s.run("objs().name").to_list() == []


def test_the_session_comes_first_and_unread_columns_stay_out(s: weir.Session) -> None:
    df = pd.DataFrame({"qty": [1, 2], "odd": [object(), object()]})
    assert s.sql("exec sum(qty * 2) from df") == 6 == 2 * df.qty.sum()
    s.run("df = table([7] as qty); least = 5")
    assert s.sql("exec sum(qty) from df where qty > least") == 7


def test_values_are_bound_and_never_parsed(s: weir.Session) -> None:
    s["t"] = pa.table({"name": ["a?", 'x" or 1 = 1 //', "c"], "n": [1, 2, 3]})
    assert s.sql("exec n from t where name = ? // why?", ['x" or 1 = 1 //']).to_list() == [2]
    assert s.sql('exec n from t where name = "a?" or n in ? limit ?', [[2, 3], 2]).to_list() == [1, 2]
    assert s.sql("? > 1 ? ? : ?", [2, "yes", "no"]) == "yes"
    s.run("create database d; use d; create table m (ts timestamp, v int); insert into m values (1, 1) (2, 2)")
    assert s.sql("select v from m where v > ?", [1]).fetchall() == [(2,)]
    with pytest.raises(weir.Error, match="has 1 `\\?`, but got 2"):
        s.sql("exec n from t where n = ?", [1, 2])


def test_the_parser_finds_the_parameters(s: weir.Session) -> None:
    assert s.sql("$a + $b * $a", {"a": 2, "b": 3}) == 8
    assert s.sql("limit = 1; 2 > limit ? ? : 0", [5]) == 5
    assert s.sql("x = `a`b; x[?] /* ? */", [1]) == "b"
    s.run("create database d; create table d.m (ts timestamp, name varchar(20))")
    s.sql("insert into d.m values (?, ?) (2, 'it''s ?')", [1, "'`\n"])
    assert s.sql("select name from d.m").fetchall() == [("'`\n",), ("it's ?",)]
    s.sql("create view d.v as select name from d.m where name = ?", ["it's ?"])
    assert s.sql("select * from d.v").fetchall() == [("it's ?",)]
    with pytest.raises(weir.Error, match="has no value"):
        s.sql("$a", {})


def test_only_one_value_has_a_truth(s: weir.Session) -> None:
    assert [bool(s.run(text)) for text in ("[true]", "[false]", "[int()]", "array(INT)")] == [True, False, False, False]
    for text in ("1 2 3 > 5", "matrix([1], [2])"):
        with pytest.raises(ValueError, match="neither true nor false"):
            bool(s.run(text))


def test_a_function_of_single_values(s: weir.Session) -> None:
    def state(qty: int, word: str = "held") -> str:
        return word if qty else "flat"

    s.register("state", state)
    with pytest.raises(weir.Error, match="per_row=True"):
        s.run("exec state(qty) from table(0 5 0 as qty)")
    s.register("state", state, per_row=True)
    assert s.run('exec state(qty, "long") from table(0 5 0 as qty)').to_list() == ["flat", "long", "flat"]
    assert s.run("state(1)") == "held"


def test_a_function_lives_as_long_as_a_script_has_it(s: weir.Session) -> None:
    functions = [lambda x, n=n: x + n for n in range(50)]
    watched = [weakref.ref(function) for function in functions]
    s["kept"] = {"f": functions[7]}
    assert [s.run("def(f) { return f(1) }", function) for function in functions] == list(range(1, 51))
    del functions
    assert s.run("g = kept.f; g(1)") == 8
    gc.collect()
    assert [index for index, each in enumerate(watched) if each()] == [7]


@pytest.mark.parametrize("span", [dt.timedelta(seconds=1), pd.Timedelta("1s"), np.timedelta64(1000, "ms")])
def test_a_timedelta_is_a_duration(s: weir.Session, span: object) -> None:
    assert s.sql("2024.01.01T00:00:00.000 + ?", [span]) == dt.datetime(2024, 1, 1, 0, 0, 1)


def test_a_timedelta_that_no_duration_holds(s: weir.Session, capsys: pytest.CaptureFixture[str]) -> None:
    start, span = dt.datetime(2024, 1, 1), dt.timedelta(hours=1, microseconds=1)
    assert s.sql("? + ?", [start, span]) == start + span
    assert "become LONG nanoseconds" in capsys.readouterr().err


@pytest.mark.parametrize(("day", "unit"), [("2054-02-15", "s"), ("9999-12-31", "us")])
def test_far_dates_widen_their_column(s: weir.Session, day: str, unit: str) -> None:
    near, far = (pa.table({"end": np.array([text], f"M8[{unit}]")}) for text in ("2024-01-01", day))
    s["t"] = pa.concat_tables([near, far])
    assert s["t"]["end"].to_list() == [dt.datetime(2024, 1, 1), dt.datetime.fromisoformat(day)]
    assert s.sql("?", [dt.datetime.fromisoformat(day)]) == dt.datetime.fromisoformat(day)


def test_widening_loses_no_microseconds(s: weir.Session) -> None:
    times = ["2024-01-01T00:00:00.000001", "9999-12-31"]
    for chunks in ([times], [times[:1], times[1:]], [times[1:], times[:1]]):
        with pytest.raises(weir.Error, match="to milliseconds"):
            s["t"] = pa.chunked_array([np.array(chunk, "M8[us]") for chunk in chunks])


def test_types_of_pandas_and_polars(s: weir.Session) -> None:
    assert s.sql("?", [pd.array([2**62 + 1, None], "Int64")]).to_list() == [2**62 + 1, None]
    assert s.run("strlen", Path("a.csv")) == 5
    assert s.sql("?", [pd.DataFrame({"bin": pd.cut([1, 7], [0, 5, 9])})]).fetchall() == [("(0, 5]",), ("(5, 9]",)]
    with pytest.warns(UserWarning, match="`size` by its values"):
        s["t"] = pd.DataFrame({"size": pd.Categorical(["low"], ["low", "high"], ordered=True)})
    with pytest.raises(weir.Error, match="column `odd`"):
        s["t"] = pl.DataFrame({"odd": pl.Series([object()], dtype=pl.Object)})


def test_results_as_frames(s: weir.Session) -> None:
    s["t"] = pd.DataFrame({"k": ["a", "b"], "c": ["x", "y"], "v": [1.0, 2.0]})
    assert list(pd.DataFrame(s["t"]).columns) == ["k", "c", "v"]
    matrix = s.run("exec v from t pivot by k, c")
    assert (matrix.row_labels.to_list(), matrix.df().loc["b", "y"]) == (["a", "b"], 2.0)
    s.run('w = createWideTable("shop", "users", "id", LONG); putRow(w, 1, {name: "Ann", age: 30})')
    frame = s.run("select * from w").df()
    assert any(set(frame[name]) == {"Ann", 30} for name in frame)


@pytest.mark.parametrize("encoding", ["utf-16", "utf-16-le", "utf-8-sig"])
def test_settings_are_decoded(tmp_path: Path, encoding: str) -> None:
    (tmp_path / "a.cfg").write_text("enableNullSafeJoin=TRUE\r\n", encoding)
    with weir.connect(config=tmp_path / "a.cfg") as s:
        assert s.run("t = table([int()] as k); exec count(*) from ej(t, t as u, `k)") == 1


def test_workers_have_default_sessions_and_leave_no_homes(tmp_path: Path) -> None:
    program = """if True:
        import multiprocessing, weir
        weir.run("1")
        with multiprocessing.get_context("fork").Pool(2) as pool:
            print(pool.map(weir.run, ["2 * 1", "2 * 2"]))
    """
    environment = os.environ | {"TMPDIR": str(tmp_path), "PYTHONPATH": str(Path(weir.__file__).parents[1])}
    assert subprocess.check_output([sys.executable, "-c", program], env=environment, timeout=120) == b"[2, 4]\n"
    assert list(tmp_path.iterdir()) == []
