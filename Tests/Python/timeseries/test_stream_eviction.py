"""After a flush, the state of a stream does not grow with its closed windows, and gives the same results."""

import subprocess
from pathlib import Path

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


def run(home, script: str) -> list[str]:
    command = [BINARY, "--home", home, "-c", script]
    return subprocess.run(command, capture_output=True, text=True, check=True).stdout.split()


def test_a_stream_of_format_5_keeps_the_rows_of_former_sources(tmp_path):
    sample = Path(__file__).parents[2] / "StoredFormats/virtual/home.tar.gz"
    subprocess.run(["tar", "-C", tmp_path, "-xzf", sample], check=True)
    script = """use d; insert into other values (80000, 7) (100000, 8); flush database d;
        insert into other values (3000, 10) e.pump values (3000, 10);
        print(exec v from sums order by ts); print(exec v from runs order by ts); exec v from e.runs order by ts"""
    assert run(tmp_path, script) == ["[11,2,3,4,7,8]", "[2,1,1,1,1]", "[11,2,3,4]"]


def test_a_damaged_source_is_not_taken_for_a_missing_one(tmp_path):
    script = f"""{TABLES} create table a.other (ts timestamp, v int);
        create vtable a.p2 (v from a.other.v) using a.pumps tags (1);
        create stream s trigger at_once into a.o as select _wstart ts, sum(v) v from a.pumps interval(10s);
        insert into pump values (1000, 1) (20000, 2) (40000, 3) (60000, 4); flush database d;
        insert into pump values (60000, 5);"""
    run(tmp_path, script)
    (segment,) = (tmp_path / "series").rglob("*.seg*")
    segment.unlink()
    assert run(tmp_path, "insert into a.other values (2000, 10); exec first(v) from a.o") == ["1"]
    assert run(tmp_path, "exec status from information_schema.ins_streams") == ['["held"]']


@pytest.mark.parametrize("flush", ["", "flush database d;"])
def test_an_earlier_row_stays_in_a_nested_window_when_it_expires(tmp_path, flush):
    script = f"""create database d keep 18000; create database a; use d; create table t (ts timestamp, s int, v int);
        insert into t values ({START + 30000}, 2, 7);
        create stream s window (state_window(s) extend(1) as lot, interval(2s) sliding(2s)) from t
          stream_options(watermark(2s) | ignore_nodata_trigger) into a.o as select _twstart ts, sum(v) v from %%trows;
        insert into t values ({START + 20000}, 0, 2) ({START + 43000}, 2, 1); alter database d keep 30; {flush}"""
    run(tmp_path, script)
    assert run(tmp_path, f"insert into d.t values ({START + 50000}, 2, 8); exec v from a.o") == ["[2,7]"]


@pytest.mark.parametrize("flush", ["", "flush database d;"])
def test_results_of_deleted_rows_stay_before_a_long_gap(tmp_path, flush):
    script = f"""create database d; use d; create table t (ts timestamp, v int);
        create stream s interval(1s) sliding(1s) from t into o as select _twstart ts, count(*) n from %%trows;
        insert into t values (1000, 1) (2000, 1) (4000, 1) ({START}, 1) ({START + 2000}, 1); {flush}
        delete from t where ts between 2000 and 4000; insert into t values (4001, 1);
        exec n from o where ts < 9000 order by ts"""
    assert run(tmp_path, script) == ["[1,1,0,1]"]


def test_a_key_of_two_sources_survives_a_restart(tmp_path):
    script = f"""{TABLES} create stream s trigger at_once into d.o as
          select _wstart ts, sum(v) v from a.pumps partition by tbname state_window(v);
        insert into pump values (1000, null); drop table pump; create table pump (ts timestamp, v int);
        insert into pump values (2000, 3) (3000, 4); insert into pump values (1000, 2); flush database a;"""
    run(tmp_path, script)
    assert run(tmp_path, "delete from d.pump where ts = 3000; exec v from d.o where ts > 1000") == ["[3]"]


@pytest.mark.parametrize("early", ["", "flush database d;"])
@pytest.mark.parametrize("late", ["", "flush database d;"])
def test_results_of_a_dropped_table_stay_before_a_long_gap(tmp_path, early, late):
    script = f"""create database d; use d; create stable m (ts timestamp, v int) tags (g int);
        create table a using m tags (1); create table b using m tags (1);
        create stream s interval(1s) sliding(1s) from m into o as select _twstart ts, count(*) n from %%trows;
        insert into a values (1000, 1) ({START}, 1) b values (3000, 1); {early}
        insert into a values ({START + 4000}, 1); {late} drop table b; insert into a values (5000, 1);
        exec n from o where ts < 9000 order by ts"""
    assert run(tmp_path, script) == ["[1,0,1,0,1]"]


@pytest.mark.parametrize("flush", ["", "flush database d;"])
def test_an_event_that_loses_its_end_gets_an_early_result(tmp_path, flush):
    script = f"""{TABLES} create stream s event_window(start with v > 5 end with v < 4) from pump
          stream_options(max_delay(50a)) into o as select _twstart ts, sum(v) v from %%trows;
        insert into pump values (1000, 8) (2000, 1); {flush} delete from pump where ts = 2000; sleep(200);
        exec v from o"""
    assert run(tmp_path, script) == ["[8]"]


@pytest.mark.parametrize("flush", ["n = exec count(*) from o;", "flush database d;"])
def test_a_chain_moves_the_end_of_an_event(tmp_path, flush):
    script = f"""{TABLES} create stream up trigger at_once ignore expired 0 into runs as
          select _wstart ts, sum(v) v from pump state_window(v);
        create stream s event_window(start with v = 1 end with v > 1) from runs partition by tbname
          stream_options(ignore_disorder) into o as select _twstart ts, sum(v) v from %%trows;
        insert into pump values (5000, 1) (9000, 2); {flush} insert into pump values (8000, 2); exec v from o"""
    assert run(tmp_path, script) == ["[5]"]
