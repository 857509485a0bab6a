"""Stored code has its dependencies, and keeps the meaning that it had in its release."""

import shutil
from pathlib import Path

import pytest

from damaged_home import succeed, weir

MODULES = {
    "base/rates.dos": "module base::rates\r\ndef rate() { return 0.5 }\r\n",
    "part.dos": "def scaled(x) { return x * base::rates::rate() }\n",
    "fees.dos": """module fees
use base::rates
#include "part.dos"
def fee(x) { return scaled(x) }
def ema(x) { return x * rate() }
def total(x) { return exec sum(fee(v) * base::rates::rate() * 2) from table([x] as v) }
class Fee { x :: DOUBLE
  def Fee(y) { x = y }
  def amount() { return fee(x) } }
""",
}
HELPERS = """use fees
def helper(x) { return fee(x) }
class Box : Fee { def Box(y) { x = y }
  def half() { return helper(x) } }
"""
# Each expression is the half of `x`.
HALVES = [
    *("fee(x)", "fees::fee(x)", "ema(x)", "total(x)", "helper(x)", "Fee(x).amount()", "Box(x).half()"),
    "exec sum(HELPER(v)) from table([x] as v)",
    "exec sum(fees::fee(v)) from table([x] as v)",
    "peach(y -> helper(y), [x, x])[1]",
    "getJobReturn(submitJob(`j, `j, fee, x), true)",
    "eval(<helper(x)>)",
    "eval(<fees::fee(x)>)",
]
LOOKED_UP = ['funcByName("helper")(x)', 'parseExpr("fees::fee(8)").eval()']
RIVALS = (
    'loadModuleFromScript("fees", "module fees\\ndef fee(x): -1\\ndef sum(x): -1")\ngo\nuse fees\ndef helper(x): -2\n'
)


@pytest.fixture
def run(tmp_path: Path):
    """Runs a script in a new process. Only the first one has the files of the modules."""
    (tmp_path / "modules/base").mkdir(parents=True)
    for name, text in MODULES.items():
        (tmp_path / "modules" / name).write_text(text)

    def run(script: str) -> list[str]:
        shown = succeed("--home", tmp_path / "own", "--module-dir", tmp_path / "modules", "-c", script)
        shutil.rmtree(tmp_path / "modules", ignore_errors=True)
        return shown.splitlines()

    return run


def test_views_have_their_dependencies(run, server):
    bodies = HALVES + LOOKED_UP
    run(HELPERS + "".join(f"def v{i}(x) {{ return {body} }}\naddFunctionView(v{i})\n" for i, body in enumerate(bodies)))
    calls = [f"print(v{i}(8))\n" for i in range(len(bodies))]
    assert run("".join(reversed(calls))) == ["4"] * len(bodies)
    assert run(RIVALS + "".join(calls[: len(HALVES)]) + "[fee(8), helper(8)]") == ["4"] * len(HALVES) + ["[-1,-2]"]
    assert run("def outer(x): v4(x) + 1\naddFunctionView(outer); getJobReturn(submitJob(`j, `j, outer, 8), true)") == [
        "5"
    ]
    assert run('dropFunctionView("v4"); outer(8)') == ["5"]
    sent = f'for (f in [outer, v1, v6]) print(remoteRun(xdb("127.0.0.1", {server.start().port}), f, 8))'
    assert run(sent) == ["5", "4", "4"]


def test_two_views_keep_two_versions_of_a_helper(run):
    for number in (1, 2):
        run(f"def helper(): {number}\ndef v{number}(): helper()\naddFunctionView(v{number})")
    assert run("[v1(), v2()]") == ["[1,2]"]


def test_a_view_runs_once_its_table_is_shared(run):
    run("""share table(1 2 as v) as late\ngo
        def rowsOf(x) { print("begun"); return x * size(late) }
        def prepare() { share(table(1..3 as v), `late); return funcByName("rowsOf")(1) }
        addFunctionView(prepare)""")
    assert run("prepare()") == ["begun", "3"]
    assert run('f = prepare; try { rowsOf(1) } catch (e) { print("failed") }; f()') == ["failed", "begun", "3"]


def test_a_stored_module_knows_the_name_of_its_node(run):
    shown = run("""loadModuleFromScript("here", "module here\\ndef node(): " + getNodeAlias())
        addFunctionView("here"); print(getNodeAlias())""")
    assert run("print(here::node())") == shown[-1:]


def test_the_view_of_a_module_has_its_dependencies(run):
    run("use fees; addFunctionView(fees::total)")
    assert run("fees::total(8)\npeach(fees::total, 2 4)") == ["4", "[1,2]"]


def test_streams_and_partition_functions_have_their_dependencies(run):
    run(f"""{HELPERS}
        def halved(x): int(fees::fee(x))
        t = database("dfs://p", VALUE, [0]).createPartitionedTable(table([1] as v), `t, "halved(v)")
        create database d; create table d.m (ts timestamp, v int);
        create view d.w as select fees::fee(v) a from d.m;
        create stream s trigger at_once into d.o as
          select _wstart ts, max(helper(v)) a, max(fees::fee(v)) b, max(halved(v)) c from d.m interval(1s);""")
    assert run("""insert into d.m values (1700000001000, 8); exec a + b + c from d.o; exec a from d.w;
        loadTable("dfs://p", `t).append!(table(7 8 9 as v)); dropPartition(database("dfs://p"), 4, `t)
        exec v from loadTable("dfs://p", `t)""")[-3:] == ["[12]", "[4]", "[9]"]


def test_the_right_to_a_view_does_not_cover_its_modules(run):
    users = 'createUser("ann", "secret1"); createUser("bob", "secret2"); grant("ann", VIEW_OWNER)\n'
    run(users + 'login("ann", "secret1")\ngo\nuse fees\ndef net(x): fee(x)\naddFunctionView(net)')
    shown = run(f"""{users} grant("bob", VIEW_EXEC, "*"); login("bob", "secret2")\ngo
        net(8)
        try {{ fees::total(8) }} catch (error) {{ print(error[1]) }}""")
    assert shown[0] == "4" and "Not granted" in shown[1]


# The answers of 0.4.0 are those of its test_meaning.py, and of the column "before" in the changelog at a5e80bc9.
TABLES = "m = table(5 0 as v, 1 2 as w); k = keyedTable(`id, 1 2 as id, 10 20 as v)\n"
FORMER = {
    "update m set v = v -- w\nreturn m.v": "[6,2]",
    "update m set v = 1 -- 1; return m.v": "[2,2]",
    "update m set v = 7\n- 1\nreturn m.v": "[7,7]",
    "delete from m where w - 5 + v; return size(m)": "0",
    "W = 1; delete from m where w = W; return size(m)": "0",
    "return rowSum(k)": "[11,22]",
    "return (k * 2).id": "[2,4]",
    "return size(stretch(k, 4))": "4",
    'return size(flatten([(1, "a"), 2.5]))': "2",
    "x = 3; return isNull(x[1])": "true",
    "return exec distinct count(v) from m": "2",
}


def test_views_of_format_5_keep_their_meaning(run, tmp_path):
    (tmp_path / "own/functionViews").mkdir(parents=True)
    script = ""
    for mark in (5, 6):
        for number, body in enumerate(FORMER):
            name = f"v{mark}_{number}"
            (tmp_path / f"own/functionViews/{name}.dos").write_text(
                f"// function view {name} function 0 admin\ndef {name}() {{\n{TABLES}{body}\n}}\n"
                f"// read by the rules of format {mark}\n"
            )
            script += f'try {{ print(funcByName("{name}")()) }} catch (e) {{ print("error") }}\n'
    shown = run(script)
    assert shown[: len(FORMER)] == list(FORMER.values())
    assert all(now != before for now, before in zip(shown[len(FORMER) :], FORMER.values(), strict=True))


def test_existing_tables_keep_their_partition_rules(run, tmp_path):
    shutil.unpack_archive(Path(__file__).parents[2] / "StoredFormats/partition-rules/home.tar.gz", tmp_path / "own")
    assert run("""for (name in `ends`slots) { t = loadTable("dfs://" + name, `pt); t.append!(select * from t) }
        exec dfsPath + ":" + string(rowNum) from getTabletsMeta()""") == ['["/ends/20240628:2","/slots/0:2"]']


def test_partition_functions_of_format_5_keep_the_kernels_of_the_next_release(run, tmp_path):
    (tmp_path / "own/functionViews").mkdir(parents=True)
    (tmp_path / "own/functionViews/shifted.dos").write_text(
        '// function view shifted function 1 admin\ndef shifted(x) { return x + size(flatten([(1, "a"), 2.5])) }\n'
        "// read by the rules of format 5\n"
    )
    assert run("""db = database("dfs://p", VALUE, [0]); rows = table(1 2 as v)
        t = db.createPartitionedTable(rows, `t, "shifted(v)").append!(rows); dropPartition(db, 4, `t)
        shifted(1); exec v from t""")[-2:] == ["3", "[2]"]


def test_a_module_is_found_in_the_layout_of_the_vendors_repository(tmp_path):
    for path, value in [("ta/src/ta.dos", 1), ("ops/src/ops.dos", 2), ("ops.dos", 3)]:
        file = tmp_path / "own/clone" / path
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(f"module {file.stem}\ndef value() {{ return {value} }}\n")
    script = "use ta; use ops; print([ta::value(), ops::value()])"
    assert weir("--module-dir", tmp_path / "own/clone", "-c", script).stdout == "[1,3]\n"


def test_a_former_remainder_stays_only_in_a_partition_function(run, tmp_path):
    (tmp_path / "own/functionViews").mkdir(parents=True)
    (tmp_path / "own/functionViews/odd.dos").write_text(
        "// function view odd function 1 admin\n"
        'def odd(x) { return each(v -> int(v % 0.05 > 0) + 2 * int(string(-(v - v)) == "-0"), x) }\n'
        "// read by the rules of format 9\n"
    )
    assert run("""db = database("dfs://p", VALUE, [0]); rows = table([10.5] as v)
        t = db.createPartitionedTable(rows, `t, "odd(v)").append!(rows)
        odd([10.5]); exec count(*) from t where v = 10.5; dropPartition(db, 2, `t); exec count(*) from t""")[-3:] == [
        "[1]",
        "1",
        "0",
    ]


def test_a_stored_view_comes_before_a_builtin_and_a_new_one_is_refused(run, tmp_path):
    (tmp_path / "own/functionViews").mkdir(parents=True)
    (tmp_path / "own/functionViews/summary.dos").write_text(
        "// function view summary function 1 admin\ndef summary(x) { return x + 1 }\n"
        "// read by the rules of format 10\n"
    )
    script = """summary(1); dropFunctionView("summary"); go
        def summary(x) { return x + 2 }
        try { addFunctionView(summary) } catch (error) { print(error[1]) }"""
    first, refusal = run(script)[-2:]
    assert first == "2" and "name of the built-in function `summary`" in refusal
