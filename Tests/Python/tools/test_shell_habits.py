"""The habits of TDengine's shell, in files, in pipes and at the prompt."""

import fcntl
import os
import pty
import re
import select
import struct
import subprocess
import termios
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from conftest import BINARY

FARM = """create database farm; use farm; create table s (ts timestamp, hum float, note varchar(30));
insert into s values (0, 20.3, '') (1, null, null) (2, 5, 'a rather long note');
"""


def piped(folder: Path, script: str, *arguments: str) -> subprocess.CompletedProcess[str]:
    command = [str(BINARY), "--home", "home", *arguments]
    return subprocess.run(command, input=script, cwd=folder, capture_output=True, text=True, timeout=60)


@pytest.mark.parametrize("ending", ["\\G", "\\G;", " \\G ;", "\n\\G"])
def test_a_vertical_mark_changes_the_layout_of_one_query(tmp_path: Path, ending: str) -> None:
    run = piped(tmp_path, f"{FARM}select hum, note from s limit 2{ending}\nselect count(*) n from s")
    lines = [line.strip() for line in run.stdout.splitlines()]
    assert lines[:6] == ["*** row 1 ***", "hum: 20.3", "note:", "*** row 2 ***", "hum: NULL", "note: NULL"]
    assert lines[6:] == ["n", "-", "3"]


@pytest.mark.parametrize("statement", ["show tables", "show farm.tables", "desc s", "select now()"])
def test_a_vertical_mark_ends_other_statements(tmp_path: Path, statement: str) -> None:
    assert piped(tmp_path, f"{FARM}{statement}\\G").stdout.startswith("*** row 1 ***\n")


def test_a_division_by_g_stays_one(tmp_path: Path) -> None:
    by_column = "t = table(1 3 as a, 2 2 as G)\nexec a from t where 1 < a\\G\n"
    by_variable = "G = 10\nexec count(*) from s where 1 < hum\\G"
    assert piped(tmp_path, FARM + by_column + by_variable).stdout == "[3]\n1\n"


@pytest.mark.parametrize("word", ["exit", "exit;", "quit;", "QUIT;", "q;"])
def test_a_word_ends_a_file_and_a_pipe(tmp_path: Path, word: str) -> None:
    (tmp_path / "a.sql").write_text(f"print(1);\n{word}\nprint(2);\n")
    for run in [piped(tmp_path, "", "a.sql"), piped(tmp_path, f"{FARM}print(1);\n{word}\nprint(2);\n")]:
        assert (run.returncode, run.stdout) == (0, "1\n")


def test_names_with_a_meaning_end_nothing(tmp_path: Path) -> None:
    assert piped(tmp_path, FARM + "q = 5; q; def quit() { return 1 }; quit; print(2)").stdout == "5\nquit\n2\n"
    assert piped(tmp_path, "q;").returncode == 1


def test_the_display_width_cuts_cells(tmp_path: Path) -> None:
    query = "select note from s where ts = 2;"
    whole, cut = piped(tmp_path, f"{FARM}{query} set max_binary_display_width 10; {query}").stdout.splitlines()[2::3]
    assert whole == "a rather long note" and cut.startswith("a rat") and len(cut) == 10
    assert "1 or more" in piped(tmp_path, "set max_binary_display_width 0;").stderr


@pytest.fixture
def answer(tmp_path: Path) -> Iterator[Callable[..., str]]:
    """Starts the prompt at a terminal. The function types a line, and returns what is shown up to the next prompt."""
    ours, theirs = pty.openpty()
    fcntl.ioctl(theirs, termios.TIOCSWINSZ, struct.pack("4H", 40, 120, 0, 0))
    environment = {**os.environ, "TERM": "xterm", "HOME": str(tmp_path)}
    command = [str(BINARY), "--home", str(tmp_path / "home")]
    process = subprocess.Popen(command, stdin=theirs, stdout=theirs, stderr=theirs, env=environment)

    def type_line(line: str, prompt: str = "weir> ") -> str:
        os.write(ours, line.encode())
        shown = ""
        while not re.search(f"\n *{re.escape(prompt)}$", shown):
            assert select.select([ours], [], [], 30)[0], shown
            shown += re.sub(r"\x1b\[[?\d]*[a-zA-Z]", "", os.read(ours, 4096).decode())
        return shown

    try:
        type_line("")
        type_line(FARM.splitlines(keepends=True)[0])
        yield type_line
        os.write(ours, b"q;\n")
        assert process.wait(30) == 0
    finally:
        process.kill()
        process.wait()
        os.close(ours)
        os.close(theirs)


def test_the_prompt_waits_for_a_clause_and_counts_rows(answer: Callable[..., str]) -> None:
    assert "3 rows inserted" in answer(FARM.splitlines(keepends=True)[1])
    answer("select hum, note from s\n", "... ")
    shown = answer("where ts < 2;\n")
    assert re.search(r"20\.3 *\r\nNULL +NULL", shown) and "rather" not in shown
    answer("update s set hum = 1 where ts > 0\n", "... ")
    assert "1 row updated" in answer("and ts < 2;\n")
    assert "1 row deleted" in answer("delete from s where ts = 0;\n")


TABLES = {
    "plain": "rows",
    "keyed": "keyedTable(`b, rows)",
    "partitioned": 'database("", VALUE, 1 2).createPartitionedTable(rows, `t, `a).append!(rows)',
    "stored": 'database("dfs://p", VALUE, 1 2).createPartitionedTable(rows, `t, `a).append!(rows)',
}


@pytest.mark.parametrize("kind", TABLES)
def test_a_change_waits_for_its_end_and_counts_rows(answer: Callable[..., str], kind: str) -> None:
    answer(f"rows = table(1 1 2 2 as a, 1 2 3 4 as b, 0 0 0 0 as c); t = {TABLES[kind]}\n")
    for line in ("delete from t\n", "where a = 1\n"):
        assert "deleted" not in answer(line, "... ")
    assert "1 row deleted" in answer("and b = 2;\n")
    for line in ("update t set c = 7 where b < 9\n", "- 5\n"):
        assert "updated" not in answer(line, "... ")
    assert "2 rows updated" in answer("\n")
    assert "0 rows updated" in answer("update t set c = 1 where b = 9;\n")
    assert "\n[7,7,0]\r" in answer("exec c from t order by b\n")


def test_piped_changes_print_no_count(tmp_path: Path) -> None:
    script = "t = table(1 2 3 as a)\ndelete from t where a = 1\nupdate t set a = 5 where a = 2\nt.a\n"
    assert piped(tmp_path, script).stdout == "[5,3]\n"


def test_plus_gives_notices_for_strings(tmp_path: Path) -> None:
    query = piped(tmp_path, f"{FARM} exec note + note from s where ts = 2;")
    assert query.stdout == "[0]\n" and "`note + note` adds a string that is not a number" in query.stderr
    use = "use farm; update s set note = '21' where ts = 2;"
    update = piped(tmp_path, f"{use} update s set note = note + note where ts = 2; exec note from s where ts = 2;")
    assert update.stdout == '["42"]\n' and "adds strings that are numbers" in update.stderr
    assert piped(tmp_path, f"{use} exec note + note from s where ts = 2;").stderr == ""
