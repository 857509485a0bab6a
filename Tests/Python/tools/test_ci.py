"""`--check` and `weir test` as gates of a CI."""

import json
import re
import shutil
import subprocess
from pathlib import Path
from xml.etree import ElementTree

import pytest

from conftest import BINARY


def weir(folder: Path, *words: str, **files: str) -> subprocess.CompletedProcess[str]:
    for name, text in files.items():
        (folder / f"{name}.dos").write_text(text)
    environment = {"HOME": str(folder / "user"), "TMPDIR": str(folder)}
    return subprocess.run([BINARY, *words], cwd=folder, env=environment, capture_output=True, text=True, timeout=120)


def statuses(run: subprocess.CompletedProcess[str]) -> dict[str, str]:
    return {record["case"]: record["status"] for record in map(json.loads, run.stdout.splitlines()[:-1])}


@pytest.mark.parametrize(
    ("script", "words"),
    [
        ("mavg(1 2 3)", "expects 2 to 3"),
        ('loadText("a.csv", sep=";")', "no parameter `sep`"),
        ("mavg(window=2)", "needs `X`"),
        ("def f(a) { return a }\nx = 1\nx.f(2)", "expects 1"),
        ("t = table(1 2 as v)\nselect mavg(v) from t", "expects 2 to 3"),
        ("vwpa(1)", "vwpa"),
        ("use no::such", "no::such"),
    ],
)
def test_strict_fails_on_notes(tmp_path: Path, script: str, words: str) -> None:
    plain, strict = weir(tmp_path, "--check", "a.dos", a=script), weir(tmp_path, "--check", "--strict", "a.dos")
    assert (plain.returncode, strict.returncode, strict.stderr) == (0, 1, plain.stderr) and words in plain.stderr


def test_strict_passes_right_calls_and_expected_errors(tmp_path: Path) -> None:
    script = """t = table(1 2 as v)
        select count(*), rank() over (order by v) from t
        f = mavg{, 2}
        @testing: case="a", exception=1
        mavg(1)
        @testing: case="b", syntaxError=1
        vwpa(1)"""
    run = weir(tmp_path, "--strict", "--check", "a.dos", a=script)
    assert (run.returncode, run.stderr) == (0, "")


def test_portable_knows_arguments_and_sql(tmp_path: Path) -> None:
    script = """t = loadText("a.csv", encoding="big5")
        saveText(t, "b.csv", spreadsheet=true)
        select sum(v) from t group by rollup(k)
        select sum(v) filter (where v > 1) from t
        select v from t except select v from "a.csv"
        select * from t natural join t as u
        select sum(v) from loadText("a.csv", ";") group by k"""
    run = weir(tmp_path, "--check", "--portable", "a.dos", a=script)
    assert (run.returncode, re.findall(r"a.dos:(\d):\d+: warning: only Weir has", run.stderr)) == (0, list("1234556"))
    assert weir(tmp_path, "--check", "--portable", "--strict", "a.dos").returncode == 1


def test_an_expected_error_is_no_typo(tmp_path: Path) -> None:
    passing = ['throw "no"', "select nothing from t", 'runScript("vwpa(1)")', 'runScript("f((")', "mavg(1)"]
    failing = ["vwpa(1 2)", "mavg(1 2 3, (0", "select vwpa(v) from t", "createGPLearnEngine(1)", "1"]
    failing += ['redis::connect("h")', "each(redis::load, 1 2)", "f = pulsar::producer; f(1)", 'loadPlugin("redis")']
    failing += ["select redis::load(v) from t", "select other::load(v) from t", "other::load(1)", "t.v.hdf5::ls()"]
    failing.append('getJobReturn(submitJob("a", "a", loadPlugin, "redis"), true)')
    failing.append('throw "no"\n@tesing: case="sum"\nassert 1, false')
    cases = [("exception", code, "passed") for code in passing] + [("exception", code, "failed") for code in failing]
    cases += [("syntaxError", "vwpa(1)", "passed"), ("syntaxError", 'throw "no"', "failed")]
    script = "".join(f'@testing: case="{n}", {mark}=1\n{code}\n' for n, (mark, code, _) in enumerate(cases))
    run = weir(tmp_path, "test", "--json", "a.dos", a="t = table(1 2 as v)\n" + script)
    assert [(*case[:2], status) for case, status in zip(cases, statuses(run).values(), strict=True)] == cases


def test_advice_of_tests(tmp_path: Path) -> None:
    run = weir(tmp_path, "test", "a.dos", a='@testing: case="a", exeption=1\nt = table(1 2 as v)\nassert 1, t == t')
    assert "did you mean `exception`?" in run.stdout and "`eqObj(a, b)` compares two tables" in run.stdout


def test_a_time_limit_fails_one_case(tmp_path: Path) -> None:
    script = """@testing: case="hangs", exception=1
        do { try { sleep(1000) } catch (ex) {} } while (true)
        @testing: case="next"
        submitJob("j", "j", def() { do { sleep(10) } while (true) })"""
    run = weir(tmp_path, "test", "--json", "--time-limit", "3", "a.dos", a=script)
    assert statuses(run) == {"hangs": "failed", "next": "passed", "(after the cases)": "failed"}
    assert run.returncode == 1 and "the time limit of 3 s is over" in run.stdout


def test_each_file_gets_a_home_that_does_not_stay(tmp_path: Path) -> None:
    script = '@testing: case="a"\ncreate database power\nassert 1, !existsDatabase("dfs://d")\n'
    script += 'database("dfs://d", VALUE, 1 2)'
    run = weir(tmp_path, "test", "--isolate", ".", a=script, b=script)
    assert (run.returncode, sorted(path.name for path in tmp_path.iterdir())) == (0, ["a.dos", "b.dos"]), run.stdout


def test_junit_names_are_distinct(tmp_path: Path) -> None:
    weir(tmp_path, "test", "a.dos", "--junit", "r.xml", a='@testing: case="sum"\nassert 1, true\n' * 2)
    assert [case.get("name") for case in ElementTree.parse(tmp_path / "r.xml").iter("testcase")] == [
        "sum",
        "sum (line 3)",
    ]


def test_the_steps_of_the_example(tmp_path: Path) -> None:
    project = shutil.copytree(Path(__file__).parents[3] / "examples/ci", tmp_path / "ci")
    steps = re.findall(r"run: weir (.*)", (project / "workflow.yml").read_text())
    runs = [weir(project, *step.split()) for step in steps]
    summary = "2 of 2 files name nothing that is missing or wrong.\n"
    assert [(run.returncode, run.stderr) for run in runs] == [(0, summary), (0, "")] and "2 passed" in runs[1].stdout


def test_go_separates_the_units_of_a_case(tmp_path: Path) -> None:
    script = '@testing: case="a"\nrunScript("def made() { return 1 }")\ngo\nassert 1, made() == 1'
    assert statuses(weir(tmp_path, "test", "--json", "a.dos", a=script)) == {"a": "passed"}


FAILING = """share streamTable(1:0, [`x], [INT]) as s
subscribeTable(tableName="s", handler=def(m) { throw "no" })
"""
FAIL = "insert into s values (1)\n"
LEAVE = 'unsubscribeTable(tableName="s")\n'


@pytest.mark.parametrize(
    ("script", "status"),
    [
        (FAIL + LEAVE, 1),
        (FAIL + LEAVE + "getStreamingStat()", 1),
        (FAIL + "share streamTable(1:0, [`x], [INT]) as s", 1),
        ("getStreamingStat()\n" + FAIL, 1),
        (FAIL + "getStreamingStat().subWorkers\n" + FAIL, 1),
        (FAIL + "select * from getStreamingStat().pubTables\ngetStreamingStat()[`pubConns]\n" + LEAVE, 1),
        (FAIL + "getStreamingStat().subWorkers\n" + LEAVE, 0),
        (FAIL + "all = getStreamingStat()", 0),
    ],
)
def test_a_failed_handler_counts_until_it_is_read(tmp_path: Path, script: str, status: int) -> None:
    assert weir(tmp_path, "a.dos", a=FAILING + script).returncode == status
    assert weir(tmp_path, "test", "a.dos", a='@testing: case="a"\n' + FAILING + script).returncode == status


@pytest.mark.parametrize("handler", ["t", "append!{t}", "tableInsert{t}"])
@pytest.mark.parametrize(("made", "undone"), [("t = {}", "undef(`t)"), ("share {} as t", "undef(`t, SHARED)")])
def test_a_handler_reports_its_undefined_table(tmp_path: Path, handler: str, made: str, undone: str) -> None:
    script = f"""share streamTable(1:0, [`x], [INT]) as s
        {made.format("table(1:0, [`x], [INT])")}
        subscribeTable(tableName="s", handler={handler}, msgAsTable=true)
        {FAIL}{FAIL}"""
    assert weir(tmp_path, "a.dos", a=script).stderr == ""
    assert weir(tmp_path, "a.dos", a=f"{script}{undone}\n{FAIL}{FAIL}").stderr.count("nobody can read") == 1


ON_NODE = """cluster = createSimCluster(2, , 1, "{mode}")
runScriptOnNode("NODE1", '{script}')
"""
READ = "sleep(200); getStreamingStat().subWorkers"


@pytest.mark.parametrize(
    ("mode", "script", "ending", "status"),
    [
        ("sim", FAIL, "", 1),
        ("threads", FAIL, "", 1),
        ("sim", FAIL + "sleep(200)", 'crashDataNode("NODE1"); startDataNode("NODE1")', 1),
        ("sim", FAIL, 'stopDataNode("NODE1")', 1),
        ("sim", FAIL + "sleep(200)", "dropSimCluster(cluster)", 1),
        ("sim", FAIL + READ, "", 0),
        ("sim", "", "", 0),
    ],
)
def test_a_failed_handler_on_a_node_counts(tmp_path: Path, mode: str, script: str, ending: str, status: int) -> None:
    text = ON_NODE.format(mode=mode, script=(FAILING + script).replace("\n", "; ")) + ending
    run = weir(tmp_path, "a.dos", a=text)
    assert (run.returncode, run.stderr.count("NODE1/s failed once")) == (status, status)
    assert weir(tmp_path, "test", "a.dos", a='@testing: case="a"\n' + text).returncode == status
