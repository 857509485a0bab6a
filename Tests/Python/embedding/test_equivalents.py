"""The habits of DuckDB's package and of IPython: they work, or their errors name the equivalent."""

import re
import traceback
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pandas as pd
import pytest
from IPython.core.interactiveshell import InteractiveShell
from traitlets.config import Config

import weir
import weir.dbapi
from weir import _equivalents


@pytest.fixture
def s() -> Iterator[weir.Session]:
    with weir.connect() as session:
        yield session


@pytest.fixture
def shell(s: weir.Session, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[InteractiveShell]:
    monkeypatch.setenv("IPYTHONDIR", str(tmp_path))
    monkeypatch.delenv("WEIR_HOME", raising=False)
    shell = InteractiveShell.instance(config=Config(HistoryManager={"enabled": False}), colors="nocolor")
    shell.run_line_magic("load_ext", "weir")
    shell.user_ns.update(s=s, df=pd.DataFrame({"a": [1, 2], "b": [10, 20]}))
    yield shell
    weir.default_session().close()
    shell.restore_sys_module_state()
    InteractiveShell.clear_instance()


def cell(shell: InteractiveShell, script: str, options: str = "") -> Any:
    return shell.run_cell_magic("weir", f"--session s {options}", script)


def test_a_missing_attribute_names_its_equivalent(s: weir.Session) -> None:
    t = s.run("table(1 2 as price)")
    wanted = {"shape": "len(t)", "describe": "summary", "show": "print", "limit": "t[:10]", "filter": "where"}
    wanted |= {"dtypes": "t.types", "to_csv": "saveText", "to_parquet": "saveParquet", "price": "t['price']"}
    of_sessions = {"execute": "s.sql", "read_csv": "loadText", "read_parquet": "loadParquet"}
    for owner, names in [(t, wanted), (s, of_sessions), (weir, of_sessions)]:
        for name, equivalent in names.items():
            with pytest.raises(AttributeError, match=f"no attribute '{name}'; .*{re.escape(equivalent)}"):
                getattr(owner, name)
        with pytest.raises(AttributeError, match="no attribute 'other'$"):
            _ = owner.other
    with pytest.raises(TypeError, match=re.escape("s['trades'] = frame")):
        s.register("trades", t.df())


def test_the_equivalents_run(s: weir.Session, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    (tmp_path / "a.json").write_text('[{"x": 1}]')
    t = s.run("table(1 2 as x, 3 4 as y, `a`b as k)")
    advice = [*_equivalents.TABLE.values(), *(text for name, text in _equivalents.SESSION.items() if "read_" in name)]
    examples = [code for text in advice for code in re.findall(r"`([st][.\[][^`…]*)`", text)]
    assert len(examples) > 30
    for code in examples:
        exec(code, {"s": s, "t": t, "u": t})


def test_a_traceback_ends_in_the_callers_code(s: weir.Session) -> None:
    def batches() -> Iterator[Any]:
        yield s.sql("select * from missing")

    s.run("t = table(1 as a)")
    with weir.dbapi.connect() as connection:
        for call in (s.sql, s.run, s.stream, connection.execute, lambda _: s.append("t", batches())):
            with pytest.raises(weir.Error) as caught:
                call("select * from missing")
            files = [frame.filename for frame in traceback.extract_tb(caught.tb)]
            assert len([file for file in files if file != __file__]) <= 1, files
    assert "batches" in [frame.name for frame in traceback.extract_tb(caught.tb)]


def test_ipython_shows_a_short_error(shell: InteractiveShell, capsys: pytest.CaptureFixture[str]) -> None:
    shell.run_cell('s.sql("select c from df")')
    lines = capsys.readouterr().out.splitlines()
    assert len(lines) < 20 and "    select c from df" in lines, lines


def test_a_cell_finds_a_frame_each_time(shell: InteractiveShell, s: weir.Session) -> None:
    assert cell(shell, "exec sum(a) from df") == 3 and "df" not in s
    shell.user_ns["df"] = pd.DataFrame({"a": [5], "nested": [{"x": 1}]})
    assert cell(shell, "exec sum(a) from df") == shell.run_cell("%weir {n: exec sum(a) from df}[`n]").result == 5
    with pytest.raises(weir.Error, match="nested"):
        cell(shell, "select * from df")
    assert cell(shell, "def f(df): 1\nf(2)") == 1
    with pytest.raises(weir.Error, match="missing"):
        cell(shell, "select a, missing from df")
    assert "df" not in s


@pytest.mark.parametrize(
    "script",
    [
        "def clean(df) { df = select a from df; return df }\nsize(clean(df))",
        "def rows_of(df): size(df)\nrows_of(df=df)",
        "DF = 1; size(df)",
        "exec count(*) from df where df = 5",
        "n = 0\ndf.size()",
        "n = 0; for (row in df) n += 1; n",
    ],
)
def test_no_stale_copy_hides_a_frame(shell: InteractiveShell, s: weir.Session, script: str) -> None:
    shell.user_ns["df"]["df"] = 5
    assert cell(shell, script) == 2 and "df" not in s
    assert len(cell(shell, "df")) == 2


@pytest.mark.parametrize(
    ("script", "rows"),
    [
        ("df = select * from df", [(1, 10), (2, 20)]),
        ("update df set a = 0", [(0, 10), (0, 20)]),
        ("delete from df where a = 1", [(2, 20)]),
        ("df = table(7 as c); select * from df", [(7,)]),
        ("share table(7 as c) as df; go; select * from df", [(7,)]),
    ],
)
def test_a_table_that_the_cell_writes_stays(shell: InteractiveShell, s: weir.Session, script: str, rows: list) -> None:
    cell(shell, script)
    assert s["df"].fetchall() == cell(shell, "select * from df").fetchall() == rows
    assert len(shell.user_ns["df"]) == 2


def test_a_frame_hides_no_table_and_no_function(shell: InteractiveShell, s: weir.Session) -> None:
    shell.user_ns["table"] = shell.user_ns["df"]
    assert cell(shell, "exec c from table([7] as c)").to_list() == [7]
    query = "select v from df"
    creation = "create database d; use d; create table df (ts timestamp, v int); insert into df values (now, 7);"
    for script in [creation + query, query, "create database e; use e; select 7 as v", f"use d; {query}"]:
        assert cell(shell, script).fetchall() == [(7,)]


def test_a_policy_keeps_frames_from_a_cell(shell: InteractiveShell, s: weir.Session) -> None:
    with s.session(policy=weir.Policy()) as shell.user_ns["s"], pytest.raises(weir.Error, match="-i df"):
        cell(shell, "select * from df")


def test_commands_in_a_cell(shell: InteractiveShell, capsys: pytest.CaptureFixture[str]) -> None:
    shell.user_ns["limit_price"] = 5
    hints = {
        ".tables": "objs(true)",
        "1\n%time 2": "`timer`",
        "!ls": "Python cell",
        "limit_price + 1": "-i limit_price",
    }
    for script, hint in hints.items():
        with pytest.raises(weir.Error, match="hint: .*" + re.escape(hint)):
            cell(shell, script)
    for script in ["mavg?\n", "?mavg"]:
        cell(shell, script)
        assert capsys.readouterr().out.startswith("mavg(X, window")
    assert cell(shell, "flag = true\nflag?\n1 : 2") == 1
