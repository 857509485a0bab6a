"""Function views and engine snapshots keep the results that functions had when they were stored."""

import subprocess
from pathlib import Path

import pytest

from conftest import BINARY

SAMPLE = Path(__file__).parents[2] / "StoredFormats/functions"


@pytest.fixture
def run(tmp_path, request):
    subprocess.run(["tar", "-C", tmp_path, "-xzf", SAMPLE / getattr(request, "param", "home.tar.gz")], check=True)

    def run(script: str) -> list[str]:
        done = subprocess.run([BINARY, "--home", tmp_path, "-c", script], capture_output=True, text=True, timeout=60)
        assert done.returncode == 0, done.stderr
        return done.stdout.splitlines()

    return run


@pytest.mark.parametrize("run", ["home.tar.gz", "home6.tar.gz"], indirect=True)
def test_engines_resume_with_the_types_of_their_snapshots(run):
    def resume(row: int) -> list[str]:
        script = f"""for (engine in engines) appendMsg(engine, rows[{row}:{row + 1}], {row})
            for (t in (single, piped)) print(t.values()[1:].flatten())"""
        return run((SAMPLE / "engines.dos").read_text() + script)

    assert resume(2) == ["[3.75,5,3.75,1.5]"] * 2
    # The snapshots that this release has written keep those types too.
    assert resume(3) == ["[2.75,5,0,3.75]"] * 2


def test_a_view_keeps_its_results_and_its_caller_does_not(run):
    former = "FAST DECIMAL64 VECTOR;FAST DOUBLE VECTOR;STRING VECTOR;2;24:02m"
    script = """def added(): typestr(string([]))
        addFunctionView(added)
        print(formerResults()); print(peach(x -> formerResults(), 1 2)[1])
        print(getJobReturn(submitJob("former", "", formerResults), true)); typestr(cumsum(decimal64(1 2, 2)))"""
    assert run(script) == [former] * 3 + ["FAST DECIMAL128 VECTOR"]
    assert run("added()") == ["ANY VECTOR"]


def test_a_new_view_keeps_its_annotation(run):
    assert run("@jit\ndef both(x) { return x, x }\naddFunctionView(both); typestr(both(1))") == ["ANY VECTOR"]
    assert run("typestr(both(1))") == ["ANY VECTOR"]


def test_the_function_of_a_new_stream_keeps_its_annotation(run):
    run("""@jit
        def both(x) { return x, x }
        def formOf(x): x * 0 + iif(type(both(1)) == ANY, 2, 1)
        create database forms; use forms; create table m (ts timestamp, v int);
        create stream s trigger at_once into o as select _wstart ts, max(formOf(v)) v from m interval(1s);
        insert into m values (1700000001000, 1);""")
    assert run("use forms; insert into m values (1700000002000, 1); exec v from o")[-1] == "[2,2]"


@pytest.mark.parametrize(("stored_format", "sums"), [(7, "[9,5]"), (8, "[5,9]")])
def test_a_view_keeps_its_positions(run, tmp_path: Path, stored_format: int, sums: str) -> None:
    run("def sums(t) { return (select sum(x) as s from t group by g order by 1).s }; addFunctionView(sums)")
    view = tmp_path / "functionViews/sums.dos"
    next(tmp_path.glob(".inventory/functionViews*")).unlink()
    view.write_text(f"{view.read_text().rpartition(' ')[0]} {stored_format}\n")
    assert run("sums(table(1 2 as g, 9 5 as x))") == [sums]


@pytest.mark.parametrize(
    ("name", "stored_format", "size"),
    [("getQueryStatus", 6, "3"), ("getQueryStatus", 7, "3"), ("getStreamGraphMeta", 7, "3")],
)
def test_a_view_outranks_the_builtin_of_its_name(run, tmp_path: Path, name: str, stored_format: int, size: str) -> None:
    for view, body in [(name, "1 2 3"), ("caller", f"{name}()")]:
        text = f"// function view {view} function 0 admin\ndef {view}() {{ return {body} }}\n"
        (tmp_path / f"functionViews/{view}.dos").write_text(f"{text}// read by the rules of format {stored_format}\n")
    assert run("size(caller())") == run(f"size({name}())") == run(f"size(funcByName(`{name})())") == [size]


@pytest.mark.parametrize(("stored_format", "halves"), [(6, "[1,]"), (7, "[1.5]")])
def test_a_view_keeps_the_rules_of_with(run, tmp_path, stored_format, halves):
    run("""create database p; create table p.t (ts timestamp, v int); insert into p.t values (1, 3) (2, null);
        def halves() { return with x as (select * from p.t) exec v / 2 from x where v < 5 }
        addFunctionView(halves)""")
    view = tmp_path / "functionViews/halves.dos"
    next(tmp_path.glob(".inventory/functionViews*")).unlink()
    view.write_text(f"{view.read_text().rpartition(' ')[0]} {stored_format}\n")
    assert run("halves()") == [halves]
