"""Streams that need too much time or memory are held, and everything else goes on."""

import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from conftest import BINARY, Server

TABLES = (
    "create database d; create database other; create table other.t (ts timestamp, v int);"
    "create stable d.m (ts timestamp, v int) tags (g int);"
)
FILLED = "into o as select _wstart, avg(v) v from m partition by tbname interval(1s) fill(prev)"
TRIGGERED = "interval(1s) sliding(1s) from m partition by tbname into o as select _twstart, avg(v) v from %%trows"
STATE = "select status, message from information_schema.ins_streams"


def memory_limit(directory: Path, gigabytes: float) -> list[str]:
    (directory / "weir.cfg").write_text(f"maxMemSize={gigabytes}\n")
    return ["--config", str(directory / "weir.cfg")]


def send_rows(server: Server, time: str) -> None:
    """One row of each of 200 devices. The statement may exceed the time limit after it has stored them."""
    server.sql("insert into " + " ".join(f"c{i} using m tags ({i}) values ('{time}', 1)" for i in range(200)), "/d")


@pytest.mark.optimised
@pytest.mark.parametrize("stream", [FILLED, TRIGGERED])
def test_a_stream_beyond_the_time_limit_is_held(server: Server, stream: str) -> None:
    server.start("--time-limit", "1").rows(TABLES)
    server.rows(f"create stream s {stream}", "/d")
    send_rows(server, "2024-05-01 00:00:00")
    send_rows(server, "2024-05-02 00:00:00")
    assert server.rows("select count(*) from other.t") == [[0]]
    server.sql("select count(*) from o", "/d")
    [[status, message]] = server.rows(STATE)
    assert status == "held" and "time limit" in message and "resume stream" in message
    server.stop(9)
    assert server.start("--time-limit", "1").rows(STATE) == [[status, message]]
    assert server.rows("select count(*) from d.m") == [[400]]


@pytest.mark.optimised
@pytest.mark.parametrize("stream", [FILLED, TRIGGERED])
def test_other_databases_go_on_beside_a_stream(server: Server, stream: str) -> None:
    server.start("--time-limit", "3").rows(TABLES)
    server.rows(f"create stream s {stream}", "/d")
    send_rows(server, "2024-05-01 00:00:00")

    def keep_busy() -> None:
        send_rows(server, "2024-05-02 00:00:00")
        server.sql("select count(*) from o", "/d")

    count = 0
    with ThreadPoolExecutor(1) as pool:
        work = pool.submit(keep_busy)
        # A request that waited for the stream would exceed the time limit.
        while not work.done():
            count += 1
            assert server.rows(f"insert into other.t values ({count}, 1); select count(*) from other.t") == [[count]]
        work.result()
    assert server.rows(STATE)[0][0] == "held"


def test_a_stream_beyond_the_memory_is_held(server: Server, tmp_path: Path) -> None:
    server.start(*memory_limit(tmp_path, 0.25)).rows(TABLES)
    server.rows(f"create stream s {FILLED}", "/d")
    send_rows(server, "2024-05-01 00:00:00")
    send_rows(server, "2024-05-11 00:00:00")
    server.rows("select count(*) from o", "/d")
    [[status, message]] = server.rows(STATE)
    assert status == "held" and "maxMemSize" in message
    peak = next(line for line in Path(f"/proc/{server.process.pid}/status").open() if "VmHWM" in line)
    assert int(peak.split()[1]) < 320 << 10
    assert "held again" in server.sql("resume stream s", "/d")["desc"]
    server.rows("resume stream ignore untreated s", "/d")
    assert server.rows(STATE) == [["ready", None]]


SLOW = "def slow(x) { if (x.size() > 0 && max(x) == 99 && !exists('go')) sleep(60000); return x }"


@pytest.mark.parametrize("window", ["interval(10s)", "interval(10s) fill(prev)", "session(ts, 3s)"])
def test_resume_writes_what_a_held_stream_missed(server: Server, tmp_path: Path, window: str) -> None:
    options = ["--time-limit", "1", "--allow-files", str(tmp_path)]
    query = f"select _wstart w, sum(slow(v)) v from t {window}"
    server.start(*options).rows("create database d; create table d.t (ts timestamp, v int)")
    server.rows(f"{SLOW}; create stream s into o as {query}", "/d")
    server.rows("insert into t values (1000, 1) (12000, 2) (14000, 3) (31000, 4) (52000, 5); select * from o", "/d")
    server.sql("insert into t values (53000, 99); select * from o", "/d")
    assert server.rows(STATE)[0][0] == "held"
    server.rows("insert into t values (75000, 6); delete from t where ts in (14000, 31000)", "/d")
    server.stop(9)
    (tmp_path / "go").touch()
    server.start(*options).rows("resume stream s; insert into t values (76000, 7)", "/d")
    server.stop(9)
    server.start(*options).rows("insert into t values (2000, 8)", "/d")
    assert server.rows(STATE) == [["ready", None]]
    assert server.rows("select w, v from o", "/d") == server.rows(query.replace("slow(v)", "v"), "/d")


def test_resume_writes_what_a_stream_over_a_virtual_table_missed(server: Server, tmp_path: Path) -> None:
    options = ["--time-limit", "1", "--allow-files", str(tmp_path)]
    query = "select _wstart w, sum(slow(p)) p, sum(q) q from m interval(10s)"
    server.start(*options).rows(
        "create database d; create table d.a (ts timestamp, v int); create table d.b (ts timestamp, v int);"
        "create vtable d.m (ts timestamp, p int from d.a.v, q int from d.b.v)"
    )
    server.rows(f"{SLOW}; create stream s into o as {query}", "/d")
    server.rows("insert into a values (1000, 1) (12000, 2) (31000, 4) (52000, 5); select * from o", "/d")
    server.sql("insert into a values (53000, 99); select * from o", "/d")
    assert server.rows(STATE)[0][0] == "held"
    server.rows("insert into b values (2000, 7) (75000, 6); delete from a where ts = 31000", "/d")
    server.stop(9)
    (tmp_path / "go").touch()
    server.start(*options).rows("resume stream s", "/d")
    assert server.rows(STATE) == [["ready", None]]
    assert server.rows("select w, p, q from o", "/d") == server.rows(query.replace("slow(p)", "p"), "/d")


def test_resume_keeps_the_rows_of_other_children(server: Server, tmp_path: Path) -> None:
    server.start("--time-limit", "1", "--allow-files", str(tmp_path)).rows(TABLES)
    server.rows(
        f"""{SLOW}; create stable o (w timestamp, v bigint) tags (k varchar(20));
        create stream s into o tags(k) as select _wstart w, sum(slow(v)) v from m partition by tbname k interval(10s);
        insert into mine using o tags ('mine') values (90000, 7);
        insert into a using m tags (1) values (1000, 1) (12000, 2); select * from o""",
        "/d",
    )
    server.sql("insert into a values (22000, 99); select * from o", "/d")
    assert server.rows(STATE)[0][0] == "held"
    (tmp_path / "go").touch()
    server.rows("delete from a where ts = 12000; resume stream s", "/d")
    assert server.rows("select k, v from o order by w", "/d") == [["a", 1], ["a", 99], ["mine", 7]]


@pytest.mark.optimised
def test_a_home_opens_without_the_state_that_does_not_fit(tmp_path: Path) -> None:
    def run(script: str, *options: str) -> list[str]:
        command = [BINARY, "--home", tmp_path / "home", *options, "-c", script]
        return subprocess.run(command, capture_output=True, text=True, check=True).stdout.splitlines()

    # A stream with a script function keeps the rows of its open session.
    run(
        """def same(x): x
        create database d; use d; create table t (ts timestamp, v int);
        create stream s into o as select _wstart, same(count(*)) n from t session(ts, 1s);
        seriesTable("t").append!(table(timestamp(0..999999) as ts, 0..999999 as v)); flush database d;"""
    )
    status = "exec status from information_schema.ins_streams;"
    small = memory_limit(tmp_path, 0.12)
    assert run(f"use d; insert into t values (1000000, 1); exec count(*) from t; {status}", *small) == [
        "1000001",
        '["held"]',
    ]
    assert run(f"use d; resume stream s; exec n from o; {status}") == ["[1000001]", '["ready"]']
