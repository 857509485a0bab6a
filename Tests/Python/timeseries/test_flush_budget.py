"""The budget for the unflushed rows of time-series tables, and the files and indexes of their segments."""

import subprocess
from pathlib import Path

import pytest

from conftest import BINARY

TABLES = 400
TOTAL = f'use d; sum(each(k -> exec sum(v) from seriesTable("t" + k), 0..{TABLES - 1}))'


def run(directory: Path, script: str, settings: str = "", *options: str) -> str:
    """The last line that a script prints."""
    (directory / "weir.cfg").write_text(settings + "\n")
    command = [BINARY, "--home", "home", "--config", "weir.cfg", *options, "-c", script]
    done = subprocess.run(command, cwd=directory, capture_output=True, text=True, timeout=200)
    assert (done.returncode, done.stderr) == (0, "")
    return done.stdout.strip().rpartition("\n")[2]


def fill(rounds: int, rows: int, letters: int = 0) -> str:
    """Creates the tables, and appends to each of them in turn. With `letters`, each row has a string that long."""
    column, text = (f", s varchar({letters})", f', take(repeat("x", {letters}), {rows}) as s') if letters else ("", "")
    tables = "".join(f"create table t{k} (ts timestamp, v double{column});" for k in range(TABLES))
    return f"""create database d; use d; {tables} for (round in 0:{rounds}) {{
      rows = table(timestamp(round * {rows} + 1..{rows}) as ts, take(1.0, {rows}) as v{text})
      for (k in 0:{TABLES}) seriesTable("t" + k).append!(rows) }};"""


def segment_bytes(directory: Path) -> list[int]:
    return [path.stat().st_size for path in directory.glob("home/series/*.segment")]


@pytest.mark.optimised
def test_small_tables_are_flushed_into_few_files(tmp_path: Path) -> None:
    """No head reaches a 64th of the budget, and all together have three times the budget."""
    run(tmp_path, fill(12, 25), "timeSeriesJournalSize=1000000")
    assert 1 <= len(segment_bytes(tmp_path)) <= 4
    (journal,) = tmp_path.glob("home/series/journal*.log")
    assert len(journal.read_bytes().rstrip(b"\0")) < 1_500_000
    assert run(tmp_path, TOTAL) == str(TABLES * 300)


def test_a_shared_file_outlives_some_of_its_tables(tmp_path: Path) -> None:
    run(tmp_path, fill(1, 50) + "flush database d")
    (whole,) = segment_bytes(tmp_path)
    run(tmp_path, "use d; insert into t0 values (1, 2); drop table " + ", ".join(f"t{k}" for k in range(2, TABLES)))
    check = "[exec sum(v) from d.t0, exec sum(v) from d.t1]"
    assert run(tmp_path, check) == "[51,50]"
    assert run(tmp_path, "compact database d;" + check) == "[51,50]"
    assert sum(segment_bytes(tmp_path)) < whole / 50
    run(tmp_path, "drop database d")
    assert segment_bytes(tmp_path) == []


@pytest.mark.optimised
def test_a_journal_larger_than_the_memory_opens(tmp_path: Path) -> None:
    """The rows take 120 MB, in the journal and in memory."""
    run(tmp_path, fill(3, 25, letters=4000), "timeSeriesJournalSize=1000000000")
    assert segment_bytes(tmp_path) == []
    assert run(tmp_path, TOTAL, "maxMemSize=0.1", "--read-only") == str(TABLES * 75)
    assert segment_bytes(tmp_path) == []
    for _ in range(2):
        assert run(tmp_path, TOTAL, "maxMemSize=0.1") == str(TABLES * 75)
    assert segment_bytes(tmp_path) != []
