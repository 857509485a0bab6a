"""The habits of TDengine's shell, in files, in pipes and at the prompt."""

import fcntl
import os
import pty
import re
import select
import struct
import subprocess
import termios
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


def test_the_prompt_waits_for_a_clause_and_counts_rows(tmp_path: Path) -> None:
    ours, theirs = pty.openpty()
    fcntl.ioctl(theirs, termios.TIOCSWINSZ, struct.pack("4H", 40, 120, 0, 0))
    environment = {**os.environ, "TERM": "xterm", "HOME": str(tmp_path)}
    command = [str(BINARY), "--home", str(tmp_path / "home")]
    process = subprocess.Popen(command, stdin=theirs, stdout=theirs, stderr=theirs, env=environment)

    def answer(line: str, prompt: str = "weir> ") -> str:
        os.write(ours, line.encode())
        shown = ""
        while not re.search(f"\n *{re.escape(prompt)}$", shown):
            assert select.select([ours], [], [], 30)[0], shown
            shown += re.sub(r"\x1b\[[?\d]*[a-zA-Z]", "", os.read(ours, 4096).decode())
        return shown

    try:
        answer("")
        create, insert = FARM.splitlines(keepends=True)
        answer(create)
        assert "3 rows inserted" in answer(insert)
        answer("select hum, note from s\n", "... ")
        shown = answer("where ts < 2;\n")
        assert re.search(r"20\.3 *\r\nNULL +NULL", shown) and "rather" not in shown
        assert "1 row deleted" in answer("delete from s where ts = 0;\n")
        os.write(ours, b"q;\n")
        assert process.wait(30) == 0
    finally:
        process.kill()
        process.wait()
        os.close(ours)
        os.close(theirs)


def test_show_views_has_the_columns_of_its_system_table(tmp_path: Path) -> None:
    script = FARM + "create view wet as select * from s; create view dry as select ts from s; show views like 'w%';"
    header, row = (line.split(",") for line in piped(tmp_path, script, "--mode", "csv").stdout.splitlines())
    assert header[:6] == ["view_name", "db_name", "effective_user", "create_time", "type", "query_sql"]
    assert (row[:2], row[4]) == (["wet", "farm"], "NORMAL")
