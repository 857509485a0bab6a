"""A flush releases the partitions of dropped tables, and the stream still knows that they are not new."""

import subprocess

import pytest

from conftest import BINARY

START = 1_704_067_200_000
TABLES = "create database d keep 100s; create database a; use d; create stable m (ts timestamp, v int) tags (hall int);"


def run(home, script: str, seconds: int = 0) -> str:
    command = [BINARY, "--home", home, "--simulate-at", str(START + 1000 * seconds), "-c", script]
    return subprocess.run(command, capture_output=True, text=True, check=True).stdout


def stream(window: str) -> str:
    query = f"select _wstart ts, sum(v) v from m partition by hall {window}"
    return f"create stream s trigger window_close into a.o as {query};"


@pytest.mark.parametrize("window", ["interval(10s)", "session(ts, 10s)"])
def test_a_dropped_partition_leaves_only_its_hash(tmp_path, window):
    count = 400
    rows = " ".join(f"c{index} using m tags ({index}) values (now, 1)" for index in range(count))
    churn = f"insert into {rows}; drop table {', '.join(f'c{index}' for index in range(count))}; flush database d;"

    def image_bytes(name: str, script: str) -> int:
        run(tmp_path / name, script)
        return sum(len(path.read_bytes().rstrip(b"\0")) for path in (tmp_path / name / "series").glob("journal*"))

    growth = image_bytes("stream", TABLES + stream(window) + churn) - image_bytes("plain", TABLES + churn)
    # The record of a hash has 16 bytes.
    assert 0 < growth < 24 * count


def test_a_released_partition_loads_no_history_after_a_restart(tmp_path):
    rows = "insert into b using m tags (1) values (now - 50s, 1) c using m tags (2) values (now, 10);"
    run(tmp_path, TABLES + stream("interval(10s)") + rows + "drop table b; flush database d;")
    rows = "insert into b using m tags (1) values (now - 150s, 5) e using m tags (3) values (now - 150s, 1000);"
    assert run(tmp_path, f"use d; {rows} exec v from a.o order by v", seconds=100).strip() == "[1,1000]"


@pytest.mark.optimised
def test_many_dropped_partitions_of_a_trigger_share_one_tick(tmp_path):
    trigger = "create stream s interval(10s) sliding(10s) from m partition by tbname into a.o as"
    script = f"{TABLES} {trigger} select _twstart ts, count(*) n from %%trows;"

    def empty_intervals(count: int) -> str:
        """Those of a new table between two expired rows, which lie before the rows of the dropped tables."""
        names = [f"c{index}" for index in range(count)]
        rows = " ".join(f"{name} using m tags (1) values (now, 1)" for name in names)
        churn = f"insert into {rows}; drop table {', '.join(names)};"
        late = "insert into b using m tags (1) values (now - 200s, 1) (now - 170s, 1);"
        (tmp_path / "churn.dos").write_text(f"{script} {churn} {late} exec count(*) from a.o where n = 0")
        command = [BINARY, "--simulate-at", str(START), tmp_path / "churn.dos"]
        return subprocess.run(command, capture_output=True, text=True, check=True).stdout.strip()

    assert empty_intervals(3) == "2"
    assert empty_intervals((1 << 14) + 1) == "0"
