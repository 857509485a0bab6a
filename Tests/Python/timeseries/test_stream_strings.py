"""A stream forgets the strings of the rows that a flush evicts, and keeps those that it still needs."""

import subprocess

import pytest

from conftest import BINARY

ITEMS = "count(*) n, max(line) high, last(line) line"
OLDER = "trigger window_close {} into o as select _wstart ts, " + ITEMS + " from m partition by host {}"
NEWER = "{} from m partition by tbname into o as select _twstart ts, " + ITEMS + " from %%trows"
STREAMS = [
    OLDER.format("", "interval(1s)"),
    OLDER.format("ignore expired 1", "interval(2s) sliding(1s)"),
    OLDER.format("ignore update 1", "session(ts, 2s)"),
    NEWER.format("state_window(line)"),
    NEWER.format("window (state_window(line) extend(1) as lot, count_window(1))"),
]


def run(home, script: str) -> str:
    return subprocess.run([BINARY, "--home", home, "-c", script], capture_output=True, text=True, check=True).stdout


def round_of(number: int) -> str:
    """New strings, and updates of the last row and of one in the round before."""
    first = number * 10_000
    rows = f'timestamp({first} + 0..2499) as ts, "round{number}-" + string(0..2499) as line'
    return f"""use d; seriesTable("c").append!(table({rows}));
        insert into c values ({max(0, first - 8000)}, 'late{number}') ({first + 2499}, 'last{number}');"""


@pytest.mark.optimised(except_every=8)
@pytest.mark.parametrize("stream", STREAMS)
def test_old_strings_leave_the_state(tmp_path, stream):
    start = f"""create database d; use d; create stable m (ts timestamp, line varchar(20)) tags (host varchar(8));
        create table c using m tags ('web1'); create stream s {stream};"""
    rounds = [round_of(number) for number in range(5)]
    read = "use d; t = select n, high, line from o; print(t.rows(), md5(concat(t.high + t.line + string(t.n))))"
    expected = run(tmp_path / "plain", "\n".join([start, *rounds, read]))
    home = tmp_path / "flushed"
    run(home, "flush database d;\n".join([start, *rounds[:3], ""]))
    assert run(home, "flush database d;\n".join([*rounds[3:], read])) == expected
    image = b"".join(path.read_bytes() for path in (home / "series").glob("journal*"))
    # Nested windows save no rows.
    assert b"round4-2498" in image or b"last4" in image or stream.startswith("window")
    assert b"round0-1234" not in image
    # The open window goes on with the updated string of its last row.
    more = "use d; insert into c values (42600, 'last4') (50000, 'x');\n" + read
    assert run(home, more) == run(tmp_path / "plain", more) != expected
