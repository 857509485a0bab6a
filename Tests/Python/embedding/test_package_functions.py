"""Registered functions: their types, their warnings, `case`, and stored code that calls them."""

import random
import shutil
import sqlite3
import subprocess
import sys
import tarfile
from pathlib import Path

import pyarrow.compute as pc
import pytest

import weir

SERIES = "create database d keep 365000; use d; create table t (ts timestamp, v int);"
SAMPLES = Path(__file__).parents[2] / "StoredFormats/host-functions"
pytestmark = pytest.mark.filterwarnings("error::weir.Warning")


@pytest.fixture
def s():
    with weir.connect(warnings=True) as session:
        session.run('u = table(["ab", "cd"] as x, [1700000000123456789, NULL] as n)')
        yield session


def test_arrow_arrays_keep_integers(s):
    s.register("f", lambda n: pc.add(n, 1), arrow=True)
    s.register("g", lambda x: pc.max(pc.utf8_upper(x)), arrow=True)
    assert s.sql("select f(n), g(symbol(x)) from u").fetchall() == [(1700000000123456790, "CD"), (None, "CD")]


def test_declared_types(s):
    s.register("f", repr, per_row=True, parameters=[float], returns="SYMBOL")
    assert s.run("f(1 2)").to_list() == ["1.0", "2.0"]
    assert s.sql("select f(n) from u where x = `no").types == ["SYMBOL"]
    s.register("g", lambda n: n, per_row=True, returns="INT")
    with pytest.raises(weir.Error, match="the result of `g` must be INT"):
        s.sql("select g(n) from u")
    for wrong in ({"returns": "TEXTUAL"}, {"parameters": [int, int]}):
        with pytest.raises(weir.Error):
            s.register("h", lambda n: n, **wrong)


@pytest.mark.parametrize(
    ("function", "column", "name"),
    [
        (lambda x: x[:1], "x", "scalar-function"),
        (lambda x: x[::-1], "x", "scalar-function"),
        (lambda n: f"id-{n}", "n", "scalar-function"),
        (lambda n: [1], "n", "scalar-function"),
        (lambda n: n % 10, "n", "rounded-integers"),
    ],
)
def test_doubtful_results_are_refused(s, function, column, name):
    s.register("f", function)
    for _ in range(2):
        with pytest.raises(weir.Error) as caught:
            s.sql(f"select x, f({column}) as y from u")
        assert caught.value.cause == name


def test_intended_results_do_not_warn(s):
    s.register("head1", lambda x: x[:1], per_row=False)
    s.register("joined", lambda x: "+".join(x))
    assert s.sql("select x, head1(x), joined(x) from u")[1:].first() == ("cd", "ab", "ab+cd")


@pytest.mark.parametrize("table", [SERIES, "create table t (ts timestamp, v int)"])
@pytest.mark.parametrize(
    "query",
    [
        "select case when v > 0 then f(v) else 0 end from t",
        "select case v when 0 then -1 else abs(f(f(v))) + 1 end from t",
        "select case when v = 0 then 0 when f(v) < 1 then f(v - 1) end from t",
        "select case when v > 0 then case when v > 1 then f(v - 1) else f(v) end end from t",
        "select case when v > 0 then case f(v) when 1 then 7 else f(v - 1) end end from t",
        "select case when v > 9 then label(v) else 'none' end from t",
        "select case when v > 0 then label(v) else 'none' end from t",
        "select sum(case when v > 0 then f(v) end) from t",
        "select v, case when max(v) > 0 then f(max(v)) end from t group by v order by v",
        "select v from t where case when v > 0 then f(v) else 0 end > 0.5",
    ],
)
def test_case_guards_a_function_as_in_sqlite(s, table, query):
    peer = sqlite3.connect(":memory:")
    peer.execute("create table t (ts int, v int)")
    s.run(table)
    for name, function in {"f": lambda v: 1 / v, "label": lambda v: f"n{4 // v}"}.items():
        peer.create_function(name, 1, function)
        s.register(name, function, per_row=True)
    for run in (s.run, peer.execute):
        run("insert into t values (1, 0), (2, 1), (3, 4)")
    assert s.sql(query).fetchall() == peer.execute(query).fetchall()


def test_case_leaves_all_rows_to_an_aggregate_inside_it(s):
    s.register("f", lambda v: v + 1, per_row=True)
    assert s.run("v = 0 1 4; case when v > 0 then sum(f(v)) else 0 end").to_list() == [0, 8, 8]


def test_the_cause_is_not_found_by_its_wording(s):
    s.register("f", lambda: int("x"))
    with pytest.raises(weir.Error) as first:
        s.run("f()")
    with pytest.raises(weir.Error) as second:
        s.sql("throw ?", [first.value.message])
    assert (first.value.cause, type(first.value.__cause__)) == ("host-function", ValueError)
    assert (second.value.cause, second.value.__cause__) == (None, None)


def check_outputs(s, values):
    for table in ("newer_out", "older_out", "doubled"):
        assert s.sql(f"select s from d.{table} order by w")["s"].to_list() == [2 * v for v in values], table


@pytest.mark.optimised(except_every=2)
@pytest.mark.parametrize("seed", range(4))
def test_a_history_of_starts_with_and_without_the_function(tmp_path, seed):
    """A copy of an open home is the state that a kill leaves."""
    draw, values, home = random.Random(seed), [1], tmp_path / "first"
    with weir.connect(home) as s:
        s.register("twice", lambda v: v * 2)
        s.run((SAMPLES / "write.dos").read_text())
    for start in range(8):
        with weir.connect(home) as s:
            steps = draw.choices(["insert", "flush", "register", "read"], [6, 2, 1, 2], k=5)
            for step in steps + ["register"] * (start == 7):
                if step == "insert":
                    values.append(len(values) + 1)
                    s.sql("insert into d.t values (?, ?)", [1000 * values[-1], values[-1]])
                elif step == "register":
                    s.register("twice", lambda v: v * 2)
                    check_outputs(s, values)
                else:
                    s.run("flush database d" if step == "flush" else "select * from d.newer_out")
            if draw.random() < 0.5:
                home = shutil.copytree(home, tmp_path / str(start))


def unpack(name, home):
    with tarfile.open(SAMPLES / name) as archive:
        archive.extractall(home, filter="data")
    return home


def test_stored_code_says_what_it_waits_for(tmp_path):
    with weir.connect(unpack("home7.tar.gz", tmp_path), warnings=True) as s:
        with pytest.warns(weir.Warning, match="waits until the program registers `twice`"):
            s.run("use d; insert into t values (2000, 2);")
        assert s.sql("select status from information_schema.ins_streams").fetchall() == [("held",)] * 2
        for statement in ("select * from doubled", "resume stream older"):
            with pytest.raises(weir.Error, match="twice") as caught:
                s.run(statement)
            assert caught.value.cause == "unknown-name"
        with s.session() as other:
            other.register("twice", lambda v: v * 2)
        check_outputs(s, [1, 2])


def test_code_without_signatures_finds_a_function_that_is_registered_first(tmp_path):
    with weir.connect(unpack("unmarked.tar.gz", tmp_path)) as s:
        s.register("twice", lambda v: v * 2)
        s.run("insert into d.t values (2000, 2)")
        check_outputs(s, [1, 2])


@pytest.mark.parametrize("last", ["flush database d", "show d.tables"])
def test_code_without_signatures_is_held_without_its_function(tmp_path, last):
    with weir.connect(unpack("unmarked.tar.gz", tmp_path)) as s:
        s.run("insert into d.t values (2000, 2)")
        states = s.sql("select status, message from information_schema.ins_streams")
        assert [(status, "twice; restart" in message) for status, message in states] == [("held", True)] * 2
        with pytest.raises(weir.Error, match="held again"):
            s.run("use d; resume stream newer;")
        s.run("insert into d.t values (3000, 3)")
        s.run(last)
    with weir.connect(tmp_path) as s:
        s.register("twice", lambda v: v * 2)
        s.run("use d; resume stream newer; resume stream older;")
        check_outputs(s, [1, 2, 3])


@pytest.mark.optimised(except_every=2)
@pytest.mark.parametrize("restarts", [False, True])
def test_a_stream_with_too_much_waiting_input_reads_its_table(tmp_path, restarts):
    """The memory limit belongs to a process. With this one, 8 MB of input may wait."""
    script = f"""if True:
        import weir
        def start(): return weir.connect({str(tmp_path)!r}, config={{"maxMemSize": 0.25}})
        with start() as s:
            s.register("twice", lambda v: v * 2)
            s.run("create database d keep 365000; use d; create table t (ts timestamp, v int, x varchar(9));")
            s.run("create stream a trigger at_once into o as "
                  "select _wstart w, twice(sum(v)) s, count(x) n from t interval(10s)")
        s = start()
        for first in range(0, 160_000, 40_000):
            s.run(f"n = {{first}} + 1..40000; r = table(timestamp(n) as ts, n as v, take(`a, 40000) as x)")
            s.run("insert into d.t select * from r; select * from d.o;")
        if {restarts}:
            s.close()
            s = start()
        s.register("twice", lambda v: v * 2)
        assert "more than 8 MB" in s.sql("select message from information_schema.ins_streams").first()[0]
        s.run("use d; resume stream a;")
        assert s.sql("select sum(s), sum(n) from o").first() == (160_000 * 160_001, 160_000)
    """
    subprocess.run([sys.executable, "-c", f"import sys; sys.path = {sys.path!r}\n{script}"], check=True, timeout=120)
