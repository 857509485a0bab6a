"""After a flush, the saved state of a stream does not grow with the number of its closed windows."""

import subprocess

import pytest

from conftest import BINARY

START = 1_704_067_200_000
TABLES = """create database d; create database a; use d; create table pump (ts timestamp, v int);
create stable a.pumps (ts timestamp, v int) tags (hall int) virtual 1;
create vtable a.p1 (v from d.pump.v) using a.pumps tags (1);"""
OLDER = "into d.o as select _wstart ts, sum(v) v from a.pumps partition by hall"
NEWER = "from a.pumps partition by hall into d.o as select _twstart ts, sum(v) v from %%trows"


@pytest.mark.parametrize(
    "stream",
    [
        f"{OLDER} interval(10s)",
        f"{OLDER} session(ts, 1s)",
        f"interval(10s) sliding(10s) {NEWER}",
        "trigger force_window_close into d.o as select _wstart ts, twa(v) v from pump interval(10s)",
    ],
)
def test_closed_windows_leave_the_state(tmp_path, stream):
    def image_bytes(count: int) -> int:
        rows = " ".join(f"({START + 5000 * index}, 1)" for index in range(1, count))
        script = f"{TABLES} create stream s {stream}; insert into pump values ({START}, 1);"
        script += f"alter vtable a.p1 set tag hall = 2; insert into pump values {rows};"
        script += f"sleep({5000 * count}); flush database d;"
        home = tmp_path / str(count)
        subprocess.run([BINARY, "--home", home, "--simulate-at", str(START), "-c", script], check=True)
        return sum(len(path.read_bytes().rstrip(b"\0")) for path in (home / "series").glob("journal*"))

    assert image_bytes(500) < image_bytes(20) + 480
