"""Statements that run while a new stream takes in a long history."""

import http.client
import signal
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from conftest import BINARY, Server

START = 1_704_067_000_000  # 200 seconds before a simulation begins
LATE_ROWS = 'weir: the stream `s` has ignored late rows, which `lateRows("s")` lists\n'
DEFINITIONS = f"""
create database d; use d;
create stable m (ts timestamp, v int) tags (g int);
create table c0 using m tags (0) c1 using m tags (1) c2 using m tags (1);
create table other (ts timestamp, v int);
def fill(first, count) {{
  k = first + 0..(count - 1)
  seriesTable("d.m").append!(table("c" + string(k % 3) as tbname, timestamp({START} + k) as ts, k / 500 % 7 as v))
}};
"""
HISTORY = "fill(0, 6000); flush database d; fill(6000, 3000);"
LATER = f"insert into d.c1 values ({START + 8500}, 50) ({START + 30_000}, 1) d.c2 values ({START + 30_001}, 2);"
SHOW = "rows = select * from d.o; print(concat(sort(each(r -> concat(string(r.values()), ','), rows)), ';'));"

WINDOWS = "as select _wstart ts, count(*) n, sum(v) v from m"
EVENTS = "stream_options(fill_history) into o as select _twstart ts, count(*) n, sum(v) v from"
STREAMS = {
    "intervals": f"fill_history 1 into o {WINDOWS} partition by tbname interval(1s)",
    "closed": f"trigger window_close fill_history 1 ignore expired 1 into o {WINDOWS} partition by g interval(1s)",
    "states": f"fill_history 1 into o {WINDOWS} partition by tbname state_window(v)",
    "rows": "fill_history 1 into o as select ts, v from m where ts % 100 = 0",
    "child": "fill_history 1 into o as select _wstart ts, sum(v) v from c1 interval(1s)",
    "trigger": f"interval(1s) sliding(1s) from m partition by tbname {EVENTS} %%trows",
    "named": f"interval(1s) sliding(1s) from m partition by g {EVENTS} m "
    "where g = %%1 and ts >= _twstart and ts < _twend",
}
CHANGES = {
    "appends": f"fill(9000, 100);insert into d.c3 using d.m tags (3) values ({START + 9200}, 4) ({START + 11_000}, 5);",
    "many rows": "fill(9000, 9000); flush database d; fill(18000, 10); drop table d.other;",
    "late rows": f"insert into d.c1 values ({START + 100}, 60) ({START + 101}, 70); fill(9000, 2000);",
    "delete": f"delete from d.m where ts >= {START + 5900} and ts < {START + 7100}; fill(9000, 2000);",
}


def simulate(directory: Path, script: str, seed: int = 1) -> list[str]:
    directory.mkdir(exist_ok=True)
    (directory / "script.dos").write_text(script)
    command = [BINARY, f"--simulate={seed}", "--home", "home", "script.dos"]
    done = subprocess.run(command, cwd=directory, capture_output=True, text=True, timeout=200)
    assert done.returncode == 0 and done.stderr in ("", LATE_ROWS), done.stderr
    return done.stdout.splitlines()


def during_history(directory: Path, stream: str, changes: str, end: str = SHOW, before: str = "") -> list[str]:
    """Runs some changes in a job. In a simulation it gets its turn only when the script waits, as the seed decides."""
    job = "def change() { n = exec count(*) from information_schema.ins_streams;"
    job += f"if (n == 0) {{ {changes} }}; return n }};"
    script = DEFINITIONS + HISTORY + before + job + "job = submitJob(`change, '', change);"
    script += f"try {{ runScript('create stream s {stream}') }} catch (error) {{ print(error[1]) }};"
    for seed in range(4, 20):
        home = directory / str(seed)
        *found, stream_count = simulate(home, f"{script} n = getJobReturn(job, true); {end} print(n)", seed)
        if stream_count == "0":
            (home / "home").rename(directory / "home")
            return found
    pytest.fail("the job has never run during the history")


@pytest.mark.optimised(except_every=16)
@pytest.mark.parametrize(
    "stream, changes",
    [(stream, "appends") for stream in STREAMS]
    + [(stream, "many rows") for stream in ("intervals", "trigger", "named")]
    + [(stream, "late rows") for stream in ("intervals", "closed", "states", "rows", "child", "trigger")]
    + [(stream, "delete") for stream in ("intervals", "states", "rows")],
)
def test_changes_count_as_if_they_came_after_the_history(tmp_path: Path, stream: str, changes: str) -> None:
    """The next process goes on with the same state."""
    serial = DEFINITIONS + HISTORY + f"create stream s {STREAMS[stream]};" + CHANGES[changes]
    expected = simulate(tmp_path / "serial", serial + SHOW + LATER + SHOW)
    assert expected[0] != expected[1]
    assert during_history(tmp_path, STREAMS[stream], CHANGES[changes]) == expected[:1]
    assert simulate(tmp_path, SHOW + LATER + SHOW) == expected


@pytest.mark.parametrize("stream", ["intervals", "trigger"])
def test_expired_rows_are_no_part_of_the_history(tmp_path: Path, stream: str) -> None:
    before = f"fill(9000, 1000); alter database d keep 1d; sleep({86_400_000 - 200_000 + 1500});"
    changes = f"fill(10000, 2000); flush database d; insert into d.c1 values ({START + 2500}, 60);"
    serial = DEFINITIONS + HISTORY + before + f"create stream s {STREAMS[stream]};" + changes + SHOW
    assert during_history(tmp_path, STREAMS[stream], changes, before=before) == simulate(tmp_path / "serial", serial)


@pytest.mark.parametrize(
    "changes",
    [
        "drop table d.c0;",
        "alter table d.c2 set tag g = 7;",
        "alter stable d.m add column w int;",
        "alter database d keep 300d;",
    ],
)
def test_a_change_of_the_source_comes_before_the_history(tmp_path: Path, changes: str) -> None:
    stream = STREAMS["closed"]
    serial = DEFINITIONS + HISTORY + changes + f"create stream s {stream};" + SHOW
    assert during_history(tmp_path, stream, changes) == simulate(tmp_path / "serial", serial)


def test_the_drop_of_another_database_does_not_restart_the_history(tmp_path: Path) -> None:
    """A second attempt would take the late row as history, and count it."""
    stream, changes = STREAMS["closed"], "create database e; drop database e;" + CHANGES["late rows"]
    serial = DEFINITIONS + HISTORY + f"create stream s {stream};" + changes + SHOW
    assert during_history(tmp_path, stream, changes) == simulate(tmp_path / "serial", serial)


@pytest.mark.parametrize(
    "changes, error",
    [
        ("drop stable d.m;", "Table does not exist: d.m"),
        ("drop database d;", "Database not"),
        ("create stream s into d.p as select ts, v from d.other;", "Stream already exists: s"),
    ],
)
def test_a_conflict_is_reported_and_leaves_no_target(tmp_path: Path, changes: str, error: str) -> None:
    end = "print(exec count(*) from information_schema.ins_stables where stable_name = 'o');"
    message, target_count = during_history(tmp_path, STREAMS["intervals"], changes, end)
    assert error in message and target_count == "0"


@pytest.mark.optimised
@pytest.mark.parametrize("stream", ["intervals", "trigger"])
def test_rows_of_concurrent_writers_count_once(server: Server, stream: str) -> None:
    """Flushes run meanwhile. The first attempt ends with a kill."""
    history, batch, done, has_ended = 150_000, 500, [0, 0], threading.Event()

    def append(writer: int, first: int, count: int) -> None:
        times = f"timestamp({first} + 0..{count - 1}) as ts"
        rows = f'table("c{writer}x" + string(0..{count - 1} % 5) as tbname, {times}, take(1, {count}) as v)'
        server.rows(f'seriesTable("d.m").append!({rows}); 0')

    def write(writer: int) -> None:
        while not has_ended.is_set():
            append(writer, history + done[writer] * batch, batch)
            done[writer] += 1

    (server.directory / "weir.cfg").write_text("timeSeriesJournalSize=200000\n")
    server.start("--config", "weir.cfg")
    server.rows("create database d; create stable d.m (ts timestamp, v int) tags (g int)")
    append(2, 0, history)
    create = f"create stream if not exists s {STREAMS[stream]}"
    with ThreadPoolExecutor(3) as pool:
        clients = [pool.submit(write, 0), pool.submit(write, 1), pool.submit(server.rows, create, "/d")]
        while min(done) < 2 and not clients[0].done():
            time.sleep(0.001)
        server.stop(signal.SIGKILL)
    for client in clients[:2]:
        assert isinstance(client.exception(), (OSError, http.client.HTTPException)), client.exception()
    server.start("--config", "weir.cfg")
    with ThreadPoolExecutor(2) as pool:
        clients = [pool.submit(write, 0), pool.submit(write, 1)]
        try:
            server.rows(create, "/d")
        finally:
            has_ended.set()
    for writer, client in enumerate(clients):
        client.result()
        # This batch replaces one that the kill has cut off, and the next one closes all windows.
        append(writer, history + done[writer] * batch, batch)
        append(writer, 1_000_000, 5)
    total = history + (sum(done) + 2) * batch
    assert server.rows("select sum(v) from d.m where ts < 1000000") == [[total]]
    assert server.rows("select sum(n), sum(v) from d.o where ts < 1000000") == [[total, total]]
