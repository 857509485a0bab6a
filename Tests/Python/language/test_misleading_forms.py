"""Forms that give another result than their author expects: their warnings, and the sentences of the prompt."""

import re
from pathlib import Path

import pytest

from conftest import Server
from test_notices import weir
from test_prompt import Terminal
from test_warning_names import command

SERIES = """create database d keep 36500; use d; create table m (ts timestamp, v int)
insert into m values ('2024-05-03 11:00:00', 1) ('2024-05-03 11:59:00', 2)
latest = 2024.05.03T12:00:00; day = 86400; marks = table([latest] as at)
def seconds() { return 86400 }
"""
SETUP = "x = 10 20 30; t = table(1 2 3 as q, 2.5 -200.0 3.5 as co, 0l 1l 2l as volume)\n"


def warnings_of(folder: Path, script: str) -> tuple[list[str], str, str]:
    """The names of the warnings, their text, and the output. None of them may stop a job."""
    done = weir(folder, script, "--warnings-as-errors")
    assert done.returncode == 0, done.stderr
    return re.findall(r"\[([a-z-]+)\]$", done.stderr, re.M), done.stderr, done.stdout.strip()


@pytest.mark.parametrize(
    ("bound", "spelling", "kept"),
    [
        ("latest - 7200", None, "[1,2]"),
        ("latest - 86400", "86400s", "[1,2]"),
        ("latest - day", "86400s", "[1,2]"),
        ("latest - 24 * 3600", "86400s", "[1,2]"),
        ("latest - (day + 5)", "86405s", "[1,2]"),
        ("latest - 86400.0", "(86400.0) * 1s", "[1,2]"),
        ("latest - (86400.0) * 1s", None, "[1,2]"),
        ("(exec max(at) from marks) - 86400", "86400s", "[1,2]"),
        ("(select max(at) from marks) - 86400", "86400s", "[1,2]"),
        ("(select max(ts) from m) - 86400", None, "[2]"),
        ("-86400 + latest", "86400s", "[1,2]"),
        ("2024.05.03T12:00:00 - 86400", "86400s", "[1,2]"),
        ("latest - seconds()", "(seconds()) * 1s", "[1,2]"),
        ("latest - day * 1s", None, "[1,2]"),
        ("latest - 1s - 86400", "86400s", "[1,2]"),
        ("latest - 86400s", None, "[1,2]"),
        ("2024.05.03T12:00:00.000 - 86400", None, "[2]"),
    ],
)
def test_an_integer_beside_a_datetime(tmp_path: Path, bound: str, spelling: str | None, kept: str) -> None:
    done = weir(tmp_path, f"{SERIES}delete from m where ts < {bound};")
    assert (done.returncode == 1 and f"`{spelling}`" in done.stderr) if spelling else done.stderr == ""
    assert weir(tmp_path, "exec v from d.m").stdout == f"{kept}\n"


@pytest.mark.parametrize("text", ["insert into m values (latest + 10000, 3);", "exec v from m where ts > latest - v"])
def test_an_inserted_time_and_a_column_beside_a_datetime(tmp_path: Path, text: str) -> None:
    done = weir(tmp_path, SERIES + text)
    assert done.returncode == 1 and "counts ticks" in done.stderr


def test_a_sql_file_keeps_the_units_of_tdengine(tmp_path: Path) -> None:
    (tmp_path / "a.sql").write_text(
        "create database d; use d; create table m (ts timestamp, v int);\n"
        "insert into m values (now - 1h, 1) (now + 1h, 2);\n"
        "delete from m where ts < now - 1M; delete from m where ts < now - 30; exec v from m where ts > today() - 30;"
    )
    done = command(tmp_path, "a.sql")
    assert (done.stderr, done.stdout.splitlines()[-1]) == ("", "[2]")


@pytest.mark.parametrize(
    ("script", "name", "result"),
    [
        ("x[1:]", None, "[20,30]"),
        ("exec min(nullif(co, -200)) from t", None, "2.5"),
        ("exec nullif(volume, 0) from t", None, "[,1,2]"),
        ("exec nullif(co, -200.0) from t", None, "[2.5,,3.5]"),
        ("nullIf(1.5 NULL, int(NULL))", None, "[1.5,]"),
        ("head((select q, co from t order by q desc, 2)).q", None, "3"),
        ("head(select q, co from t order by 1, 2).q", None, "1"),
        ("size(select q, co from t order by q, 2)", None, "3"),
    ],
)
def test_a_silent_form_warns_and_keeps_its_result(tmp_path: Path, script: str, name: str | None, result: str) -> None:
    names, _, output = warnings_of(tmp_path, SETUP + script)
    assert (names, output) == ([name] if name else [], result)


def test_the_prompt_begins_an_error_with_its_own_sentence(tmp_path: Path) -> None:
    terminal = Terminal(tmp_path)
    try:
        assert "error: this operator does not take strings; " in terminal.run('"a" * 2')
        assert "error: there is no database `d` (Database not exist: d)" in terminal.run("drop database d;")
        assert "error: a value of type STRING does not fit where INT is needed" in terminal.run("x = 1 2; x[0] = `a")
        assert terminal.run('try { "a" * 2 } catch (e) { print(e[1]) }').startswith("Arguments for mul method")
    finally:
        terminal.close()


GRAPH = 'g = createStreamGraph("{0}"); g.source("{1}", [`v], [INT]).map(m -> select * from m where v > 0).sink("{2}")\n'


def test_graphs_that_feed_each_other_run_with_a_warning(tmp_path: Path) -> None:
    submit = 'g.submit({"enable": true})\n'
    chain = GRAPH.format("first", "a", "b") + submit + GRAPH.format("second", "b", "c") + submit
    assert warnings_of(tmp_path, chain)[0] == []
    script = chain + GRAPH.format("third", "c", "a") + submit + "exec status from getStreamGraphMeta()"
    names, text, output = warnings_of(tmp_path, script)
    assert set(names) == {"graph-cycle"} and "third" in text and output.count("running") == 3


def test_a_graph_with_the_longest_names_resumes(tmp_path: Path) -> None:
    graph, table, engine = "g" * 100, "t" * 100, "e" * 100
    script = f"""g = createStreamGraph("{graph}")
        n = g.source("{table}", [`v], [INT], asyncWrite=false).reactiveStateEngine(<cumsum(v) as total>)
          .setEngineName("{engine}").sink("totals", asyncWrite=false)
        g.submit({{"enable": true}}); appendOrcaStreamTable("{table}", table([2] as v)); flushStreaming()
        stopStreamGraph("{graph}"); exec total from orca_table.totals"""
    assert [weir(tmp_path, script).stdout for _ in range(2)] == ["[2]\n", "[2,4]\n"]


def test_the_rest_port_reads_a_table_of_a_graph(server: Server, tmp_path: Path) -> None:
    script = 'createOrcaStreamTable("paid", [`v], [INT]); appendOrcaStreamTable("paid", table([2] as v))'
    assert weir(tmp_path, script).returncode == 0
    assert server.start().rows("select * from orca_table.paid") == [[2]]
