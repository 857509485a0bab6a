"""Slices, pickles, warnings and cells that run again."""

import datetime as dt
import itertools
import pickle

import pandas as pd
import pytest

import weir


@pytest.fixture
def s():
    with weir.connect(warnings=True) as session:
        yield session


def test_slices_agree_with_lists(s):
    table, numbers = s.run("table(0..1199 as v)"), list(range(1200))
    assert list(table["v"]) == [v for (v,) in table] == numbers
    for start, stop, step in itertools.product([None, 3, -2, 5000], [None, 0, 7, -1], [None, 2, -3, 600]):
        assert table["v"][start:stop:step] == numbers[start:stop:step]
        assert table[start:stop]["v"].to_list() == numbers[start:stop]


def test_only_the_wanted_rows_are_converted(s):
    table = s.run("table(date(0 5000000) as d)")
    assert table.first() == next(iter(table)) == tuple(table["d"][:1]) == (dt.date(1970, 1, 1),)
    with pytest.raises(weir.Error, match="column `d`"):
        table.fetchall()


@pytest.mark.parametrize(
    "script",
    [
        "date(-719162 + (0..9999) * 365 join 3652058)",
        "date(10900..11100)",
        "timestamp((-999..999) * 61234567891)",
        "nanotimestamp((-999..999) * 6123456789123000)",
        "datetime(-86401 -1 0 NULL)",
        "nanotime(0 86399999999000)",
        'decimal128(["-' + "9" * 30 + '.5", "0", "", "0.01"], 8)',
        'symbol(["b", "", "价"])',
        "arrayVector(2 3, [1.5, NULL, 2])",
    ],
)
def test_values_agree_with_pyarrow(s, script):
    table = s.run(f"table({script} as v)")
    assert [v for (v,) in table.fetchall()] == table.arrow()["v"].to_pylist()


@pytest.mark.parametrize(
    "script",
    [
        "table(2024.01M 2024.02M as m, symbol(`a`b) as s, (1, `x) as mixed, arrayVector(1 3, 1 2 3) as a)",
        "keyedTable(`k, 1 2 as k, 3 4 as v)",
        "create database d keep 365000; create table d.t (ts timestamp, s varchar(4));"
        "insert into d.t values (1, '') (2, null); select s from d.t",
        "12:00m NULL",
        "(1..4$2:2).rename!(`a`b, `c`d)",
    ],
)
def test_a_pickle_keeps_values_and_types(s, script):
    value = s.run(script)
    copy = pickle.loads(pickle.dumps(value))
    assert (type(copy), repr(copy), list(copy)) == (type(value), repr(value), list(value))


def test_a_function_cannot_be_pickled(s):
    with pytest.raises(TypeError, match="cannot be pickled"):
        pickle.dumps(s.run("x -> x"))


def test_dates_and_durations_of_pandas(s):
    table = s.run("table([2024.01.02, NULL] as d)")
    assert (table.df()["d"].dtype.kind, table.df(date_as_object=False)["d"].dtype.kind) == ("O", "M")
    frame = pd.DataFrame({"wait": pd.to_timedelta([1, 5, 9], "s")})
    s["kept"] = frame
    low, high = dt.timedelta(seconds=2), dt.timedelta(seconds=6)
    assert len(s.sql("select * from frame where wait > ?", [low])) == 2
    assert len(s.sql("select * from kept where wait between $a and $b", {"a": low, "b": high})) == 1


def test_a_number_of_days_on_timestamps_is_refused(s):
    s["kept"] = frame = pd.DataFrame({"d": pd.date_range("2024-01-01", periods=50)})
    s["zoned"] = frame.assign(d=frame["d"].dt.tz_localize("UTC"))
    for table in ("frame", "kept", "zoned"):
        with pytest.raises(weir.Error, match="does not count days") as caught:
            s.sql(f"select * from {table} where d > max(d) - 30")
        assert caught.value.cause == "dates-as-timestamps"
        for condition in ("d > max(d) - 30d", "date(d) > max(date(d)) - 30"):
            assert len(s.sql(f"select * from {table} where {condition}")) == 30


def test_habits_of_other_drivers_are_refused(s):
    frame = pd.DataFrame({"a": [1], "b": [2]})
    s["t"] = frame
    for statement, values, cause in [
        ("delete from frame where a = 1", [], "frame-copy"),
        ("insert into t values (?, ?)", [(1, 2), (3, 4)], "lists-as-columns"),
        ("insert into t select b, a from t", [], "column-order"),
    ]:
        with pytest.raises(weir.Error) as caught:
            s.sql(statement, values)
        assert caught.value.cause == cause
    assert s.run("size(t)") == 1


def test_the_memory_home_is_temporary(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    with weir.connect(":memory:") as session:
        session.run('db = database("dfs://d", VALUE, 1 2)')
    assert list(tmp_path.iterdir()) == []


def test_a_cell_with_an_engine_runs_again(s):
    cell = """share streamTable(1:0, `k`v, [INT, INT]) as ticks
        out = table(1:0, `k`total, [INT, LONG])
        engine = createReactiveStateEngine("sums", <cumsum(v)>, ticks, out, `k)
        subscribeTable(tableName="ticks", actionName="sums", handler=engine, msgAsTable=true)
        insert into ticks values (1 1, 2 3)
        exec total from out"""
    for _ in range(2):
        assert s.run(cell, replace=True).to_list() == [2, 5]
    with pytest.raises(weir.Error, match="already exists"):
        s.run('createReactiveStateEngine("sums", <cumsum(v)>, ticks, out, `k)')
