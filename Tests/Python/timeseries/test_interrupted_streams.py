"""Rows expire while a stream is suspended or queues its input. It writes what an undisturbed stream writes."""

import json
import os
import random
import subprocess

import pytest

from conftest import BINARY

START = 1_704_067_200_000
SEED = int(os.environ.get("WEIR_TEST_SEED", "1"))
TABLES = """create database archive; create database d keep 100s; use d;
create stable m (ts timestamp, v bigint, s int, ballast varchar(1)) tags (g int);
def same(x) { y = x; for (i in 0:1) y += 0; return y }
"""
OLDER = """create stream {name} trigger window_close ignore expired 0 into archive.{name} as
  select _wstart ts, sum(same(v)) v from m where ballast is null partition by g {window};"""
NEWER = """create stream {name} {window} from m partition by g
  stream_options(pre_filter(ballast is null and same(v) >= 0))
  into archive.{name} as select _twstart ts, sum(v) v from %%trows;"""
STREAMS = {
    "older session": (OLDER, "session(ts, 10s)"),
    "older state": (OLDER, "state_window(s)"),
    "older event": (OLDER, "event_window start with s = 0 end with s = 1"),
    "newer session": (NEWER, "session(ts, 10s)"),
    "newer state": (NEWER, "state_window(s)"),
    "newer event": (NEWER, "event_window(start with s = 0 end with s = 1)"),
}
GROUPS = range(20)
OVERFLOW = f"""create table z using m tags (-1);
many = table(take(timestamp({START}), 120000) as ts, take("x", 120000) as ballast);
insert into z (ts, ballast) select ts, ballast from many;"""


def run(folder, time, script):
    (folder / "weir.cfg").write_text("maxMemSize=0.2\n")
    command = [BINARY, "--home", "home", "--config", "weir.cfg", "--simulate-at", str(time), "-c", script]
    done = subprocess.run(command, cwd=folder, capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    return [*map(json.loads, done.stdout.splitlines())]


def insert(draw, tables, seconds):
    rows = (
        f"{draw.choice(tables)}{group} using m tags ({group}) values "
        f"({START + 1000 * second}, {draw.randrange(10**6)}, {int(draw.random() < 0.3)}, null)"
        for second in seconds
        for group in GROUPS
        if draw.random() < 0.5
    )
    return f"insert into {' '.join(rows)};"


def compare(folder, stream, flushes, interruption):
    """Interrupts one of two streams after their first rows have expired, restarts, and adds late and new rows."""
    draw, (text, window) = random.Random(SEED), STREAMS[stream]
    if "session" not in stream:
        text = text.replace("by g", "by tbname")
    flush = "flush database d;" * flushes
    before = TABLES + "".join(text.format(name=name, window=window) for name in ("steady", "stopped"))
    before += f"{insert(draw, 'ab', range(-96, 1, 4))} {flush} sleep(20000); {flush} pause stream stopped;"
    before += f"{interruption} {flush}"
    after = "use d; print(toStdJson(exec message from information_schema.ins_streams)); resume stream stopped;"
    after += "".join(insert(draw, "a", [second]) for second in (-77, -73, -69, -65, -57, 3, 30, 31, 50))
    after += "".join(f"print(toStdJson(exec v from archive.{name} order by ts, v));" for name in ("steady", "stopped"))
    (time,) = run(folder, START, before + "print(long(gmtime(now())))")
    messages, steady, stopped = run(folder, time, after)
    assert len(steady) > len(GROUPS)
    assert stopped == steady, sorted({*stopped} ^ {*steady})
    return messages


@pytest.mark.optimised(except_every=2)
@pytest.mark.parametrize("flushes", [False, True])
@pytest.mark.parametrize("stream", ["older session", "newer session"])
def test_a_queued_drop_shortens_no_final_window(tmp_path, stream, flushes):
    drops = "".join(f"drop table if exists b{group};" for group in GROUPS)
    assert not any(compare(tmp_path, stream, flushes, drops))


@pytest.mark.optimised
@pytest.mark.parametrize("flushes", [False, True])
@pytest.mark.parametrize("stream", STREAMS)
def test_a_rebuild_keeps_the_bounds_of_windows(tmp_path, stream, flushes):
    steady, stopped = compare(tmp_path, stream, flushes, OVERFLOW + "sleep(10000);")
    assert not steady
    assert "the backlog of its pause has exceeded" in stopped


@pytest.mark.optimised
@pytest.mark.parametrize("text", [OLDER, OLDER.replace("window_close", "at_once"), NEWER], ids=range(3))
def test_a_rebuild_replaces_no_final_result(tmp_path, text):
    script = f"""{TABLES} {text.format(name="sums", window="session(ts, 30s)")} create table a using m tags (1);
        insert into a (ts, v) values (now - 90s, 1) (now - 65s, 2) (now - 40s, 4) (now, 8);
        flush database d; sleep(50000); pause stream sums; {OVERFLOW}
        insert into a (ts, v) values (now - 95s, 100) (now, 16);
        print(exec status from information_schema.ins_streams); resume stream sums;
        exec v from archive.sums order by ts limit 2"""
    assert run(tmp_path, START, script) == [["held"], [7, 8]]


@pytest.mark.optimised
@pytest.mark.parametrize("flush", ["", "flush database d;"])
def test_a_rebuild_completes_an_early_result(tmp_path, flush):
    stream = OLDER.format(name="sums", window="session(ts, 50s)").replace("window_close", "at_once")
    script = f"""{TABLES} {stream} create table a using m tags (1);
        insert into a (ts, v) values (now - 90s, 1) (now - 45s, 2) (now - 1s, 4); print(exec v from archive.sums);
        sleep(40000); pause stream sums; {OVERFLOW} insert into a (ts, v) values (now, 8) (now + 60s, 16);
        print(exec status from information_schema.ins_streams); {flush}"""
    assert run(tmp_path, START, script) == [[7], ["held"]]
    assert run(tmp_path, START + 40000, "resume stream sums; exec v from archive.sums") == [[15, 16]]


def test_a_rebuild_completes_the_window_that_the_failed_step_has_closed(tmp_path):
    script = f"""{TABLES} create table a using m tags (1);
        def greedy(x) {{
          if (any(x == 15) && long(gmtime(now())) < {START + 45000}) y = rand(1.0, 100000000)
          return x
        }}
        create stream sums trigger at_once ignore expired 0 into archive.sums as
          select _wstart ts, greedy(sum(v)) v from m partition by g session(ts, 50s);
        insert into a (ts, v) values (now - 90s, 1) (now - 45s, 2) (now - 1s, 4); print(exec v from archive.sums);
        sleep(40000); insert into a (ts, v) values (now, 8) (now + 60s, 16); print(exec v from archive.sums);
        sleep(10000); resume stream sums; exec v from archive.sums"""
    assert run(tmp_path, START, script) == [[7], [7], [15, 16]]


@pytest.mark.parametrize("text", [OLDER, OLDER.replace("window_close", "at_once"), NEWER], ids=range(3))
@pytest.mark.parametrize("table", ["a", "b"])
def test_a_failed_step_leaves_the_final_window_before_its_rows(tmp_path, text, table):
    stream = text.format(name="sums", window="session(ts, 50s)").replace("sum(same(v))", "sum(v)")
    script = f"""{TABLES} create table a using m tags (1); create table b using m tags (2);
        def greedy(x) {{
          if (any(x >= 900) && long(gmtime(now())) < {START + 62000}) y = rand(1.0, 100000000)
          return x
        }}
        {stream.replace("sum(v)", "greedy(sum(v))")}
        insert into a (ts, v) values (now - 90s, 1) (now - 45s, 2) (now - 10s, 4) (now - 5s, 8);
        sleep(60000); insert into a (ts, v) values (now, 100); print(exec first(v) from archive.sums);
        insert into a (ts, v) values (now - 80s, 50); print(exec first(v) from archive.sums);
        insert into {table} (ts, v) values (now - 1s, 900) (now + 60s, 1); print(exec first(v) from archive.sums);
        print(exec status in ('held', 'Held') from information_schema.ins_streams);
        sleep(3000); resume stream sums; exec first(v) from archive.sums"""
    assert run(tmp_path, START, script) == [15, 15, 15, [True], 15]


@pytest.mark.optimised
@pytest.mark.parametrize("later, sums", [("", [127]), ("(now + 200s, 128)", [127, 128])], ids=["open", "closed"])
@pytest.mark.parametrize("flush", ["", "flush database d; flush database archive;"])
def test_a_rebuild_keeps_the_rows_of_a_session_that_joins_a_final_one(tmp_path, later, sums, flush):
    stream = OLDER.format(name="sums", window="session(ts, 50s)").replace("window_close", "at_once")
    script = f"""{TABLES} {stream} create table a using m tags (1);
        insert into a (ts, v) values (now - 90s, 1) (now - 45s, 2) (now - 1s, 4) (now + 60s, 8) (now + 61s, 48) {later};
        print(exec v from archive.sums limit 2); sleep(40000); {flush} pause stream sums; {OVERFLOW}
        insert into a (ts, v) values (now, 64); print(exec status from information_schema.ins_streams);
        resume stream sums; exec v from archive.sums"""
    assert run(tmp_path, START, script) == [[7, 56], ["held"], sums]


@pytest.mark.parametrize(
    "trigger, later, sums", [("at_once", "(now + 200s, 16)", [47, 80]), ("window_close", "", [47])]
)
def test_a_joined_session_outlasts_a_failed_rebuild_and_a_restart(tmp_path, trigger, later, sums):
    stream = OLDER.format(name="sums", window="session(ts, 50s)").replace("window_close", trigger)
    script = f"""{TABLES} create table a using m tags (1);
        def greedy(x) {{
          if (long(gmtime(now())) between {START + 40000}:{START + 50000}) y = rand(1.0, 100000000)
          return x
        }}
        {stream.replace("same", "greedy")}
        insert into a (ts, v) values (now - 90s, 1) (now - 45s, 2) (now, 4) (now + 50001a, 8) {later};
        print(exec first(v) from archive.sums); sleep(40000);
        insert into a (ts, v) values (now + 161s, 64); print(exec first(v) from archive.sums);
        insert into a (ts, v) values (now - 10s, 32); try {{ resume stream sums }} catch (e) {{ print(-1) }}"""
    assert run(tmp_path, START, script) == [7, 7, -1]
    assert run(tmp_path, START + 55000, "resume stream sums; exec v from archive.sums") == [sums]
