"""Writes to a persisted stream table that take several entries of its log."""

import shutil
from pathlib import Path

import pytest

from damaged_home import succeed

OPEN = "enableTableShareAndPersistence(streamTable(1:0, `batch`v, [INT, INT]), `ticks)\n"
COUNTS = "print(exec count(*) from ticks); print(exec sum(batch) from ticks)"


@pytest.fixture(autouse=True)
def in_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def run(script):
    return succeed("--home", "home", "-c", script)


def test_the_sample_keeps_its_whole_write_and_loses_the_unfinished_one():
    shutil.unpack_archive(Path(__file__).parents[2] / "StoredFormats/large-writes/home.tar.gz", "home")
    assert Path("home/persistence/ticks/data0.log").read_bytes().count(b"weirprt1") == 4
    succeed("verify", "home")
    assert run(f"{OPEN}insert into ticks values (3, 3); {COUNTS}") == "140001\n140003\n"
    assert run(OPEN + COUNTS) == "140001\n140003\n"
    succeed("verify", "home")


def test_long_strings_take_several_entries():
    opening = "enableTableShareAndPersistence(streamTable(1:0, `id`line, [INT, STRING]), `lines)\n"
    run(opening + "lines.append!(table(1..400 as id, lpad(string(1..400), 60000, 'x') as line))")
    assert Path("home/persistence/lines/data0.log").read_bytes().count(b"weirprt1") == 1
    assert run(opening + "print(exec sum(strlen(line)) from lines where line.endsWith(`x + id))") == "24000000\n"
