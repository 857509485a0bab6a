"""`weir flink` without Java: golden plans, refusals, bad inputs, and failures of a stand-in for the JVM.

WEIR_REWRITE=1 writes today's plans to Tests/Flink/plans; read the diff. Tests/Flink has the tests that start Flink.
"""

import http.server
import json
import os
import signal
import socket
import subprocess
import threading
import time
from pathlib import Path

import pytest

from conftest import BINARY

PLANS = Path(__file__).parents[2] / "Flink/plans"
METERS = """create database p; use p; create stable meters (ts timestamp, v int) tags (street varchar(5));
create stream sums into sums as select _wstart, sum(v) total from meters partition by street interval({});
"""
HEADER = "ts,v,street,tbname\n"
ROWS = HEADER + "2024-05-01 08:00:00,1,a,m1\n2024-05-01 08:00:00,2,a,m2\n"


def flink(folder, *words, **environment):
    command = [BINARY, "flink", *words]
    environment = {**os.environ, "TZ": "UTC", "JAVA_HOME": "", **environment}
    return subprocess.run(command, cwd=folder, env=environment, text=True, capture_output=True, timeout=60)


def prepare(folder, rows=ROWS, script=None):
    (folder / "s.dos").write_text(script or METERS.format("1m"))
    (folder / "in.csv").write_text(rows)
    return ["s.dos", "--input", "meters=in.csv", "--output", "out"]


def stand_in(folder, body):
    """Options and environment for a `java` that runs shell code, where $W is the work folder."""
    (folder / "lib").mkdir()
    (folder / "lib/flink-dist-0.jar").touch()
    (folder / "bin").mkdir()
    (folder / "bin/java").write_text(f"#!/bin/sh\nW=out/.incomplete; mkdir -p $W/result-sums $W/counts-sums\n{body}\n")
    (folder / "bin/java").chmod(0o755)
    return ["--flink-home", str(folder)], {"JAVA_HOME": str(folder)}


def writing(result, counts):
    return f"echo job 0a; printf '{result}' >$W/result-sums/part-0; echo {counts} >$W/counts-sums/part-0; echo done"


@pytest.mark.parametrize("script", sorted(PLANS.glob("*.dos")), ids=lambda path: path.stem)
def test_golden_plan(script):
    """The first line of a script has its inputs."""
    inputs = script.read_text().splitlines()[0].split()[1:]
    run = flink(PLANS, script.name, *inputs, "--plan", "--output", "/results", PATH="")
    text = f"{run.stderr}{run.stdout}exit status {run.returncode}\n"
    if os.environ.get("WEIR_REWRITE"):
        script.with_suffix(".txt").write_text(text)
    assert text == script.with_suffix(".txt").read_text()


@pytest.mark.parametrize(
    ("rows", "message"),
    [
        (ROWS + "\n2024-05-01 07:59:59,1,a,m1\n", "line 5: the input is out of order"),
        (ROWS + "2024-05-01 08:00:00,3,a,m1\n", "line 4: an earlier row of `m1` has the same timestamp"),
        (ROWS + "2024-05-01 08:00:01,3,b,m1\n", "line 4: `m1` has other tags"),
        (ROWS + "2024-05-01 08:00:01,1.5,a,m1\n", "line 4: '1.5' is not a valid INT, the type of `v`"),
        (ROWS + "2024-05-01 08:00:01,3000000000,a,m1\n", "line 4: '3000000000' is not a valid INT"),
        (ROWS + "2024-05-01 08:00:01,1,too long,m3\n", "line 4: a string is longer"),
        (ROWS + "noon,1,a,m1\n", "line 4: `noon` is not a valid TIMESTAMP"),
        (ROWS + ",1,a,m1\n", "line 4: the timestamp in the first column of a row must not be missing or null"),
        (ROWS + "2024-05-01 08:00:01,1,a,\n", "line 4: a row needs its `tbname`"),
        (ROWS + "2024-05-01 08:00:01,1\n", "line 4: 2 cells"),
        ("ts,v\n", "has no column `street`, `tbname`"),
    ],
)
def test_bad_input_is_refused(tmp_path, rows, message):
    run = flink(tmp_path, *prepare(tmp_path, rows), "--plan")
    assert (run.returncode, run.stdout) == (1, "")
    assert message in run.stderr


def test_input_of_an_engine_must_be_in_order(tmp_path):
    rows = (PLANS / "trades.csv").read_text() + "2024.01.02T09:31:29.999,b,1,1,true\n"
    (tmp_path / "in.csv").write_text(rows)
    run = flink(tmp_path, PLANS / "script.dos", "--input", "trades=in.csv", "--plan")
    assert run.returncode == 1
    assert "line 6: the input is out of order" in run.stderr


def test_days_need_one_offset(tmp_path):
    rows = HEADER + "2024-03-30 08:00:00,1,a,m1\n2024-04-01 08:00:00,2,a,m1\n"
    run = flink(tmp_path, *prepare(tmp_path, rows, METERS.format("1d")), "--plan", TZ="Europe/Berlin")
    assert run.returncode == 1
    assert "s.dos:2:" in run.stderr and "Europe/Berlin, whose offset changes within the input" in run.stderr
    assert flink(tmp_path, *prepare(tmp_path, rows, METERS.format("1h")), "--plan", TZ="Europe/Berlin").returncode == 0


def test_names_and_strings_stay_text(tmp_path):
    script = """meters = table(1:0, ["k", "v"], [STRING, INT]).rename!(["k`; DROP", "v"])
    select sum(v) as "a`b" from meters where _"k`; DROP" in ["x'); --", "a\\nb"] group by _"k`; DROP" """
    run = flink(tmp_path, *prepare(tmp_path, "k`; DROP,v\n", script), "--plan")
    for text in ["`k``; DROP` STRING", "`a``b` BIGINT", "IN ('x''); --', U&'a\\000Ab')"]:
        assert text in run.stdout, run.stderr


@pytest.mark.parametrize(
    ("words", "status", "message"),
    [
        (["s.dos"], 2, "needs '--input"),
        (["s.dos", "--input", "meters"], 2, "takes TABLE=PATH.csv"),
        (["s.dos", "--input", "meters=a.csv", "meters=b.csv"], 2, "one file, in the order of time"),
        (["s.dos", "--input", "meters=in.csv", "--plan", "--verify"], 2, "exclude each other"),
        (["s.dos", "--input", "meters=in.csv", "--at", "localhost"], 2, "takes HOST:PORT"),
        (["s.dos", "--input", "metres=in.csv", "--plan"], 1, "reads `metres`"),
        (["s.dos", "--input", "meters=/dev/null", "--plan"], 1, "live input"),
        (["s.dos", "--input", "meters=none.csv", "--plan"], 3, "none.csv"),
    ],
)
def test_wrong_command(tmp_path, words, status, message):
    prepare(tmp_path)
    run = flink(tmp_path, *words)
    assert run.returncode == status
    assert message in run.stderr


def test_no_java_and_no_flink(tmp_path):
    run = flink(tmp_path, *prepare(tmp_path), PATH="")
    assert run.returncode == 1
    assert "Java 17" in run.stderr and "pip install --no-deps apache-flink-libraries" in run.stderr
    assert not (tmp_path / "out").exists()


def test_difference_is_shown(tmp_path):
    options, environment = stand_in(tmp_path, writing("2024-05-01 08:00:00.000,4,a\\n", "2,1"))
    run = flink(tmp_path, *prepare(tmp_path), "--verify", *options, **environment)
    assert run.returncode == 1
    assert run.stdout.startswith("sums: 1 row, 0 missing, 0 extra, 1 different\n  different: "), run.stderr


@pytest.mark.parametrize(
    ("body", "message"),
    [
        ("echo job 0a; echo half >$W/result-sums/part-0; echo failed disk full", "no result was written: disk full"),
        ("echo job 0a; echo half >$W/result-sums/part-0; kill -9 $$", "Java ended with status 137"),
        ("echo no compiler >&2; exit 1", "no compiler; see 'out/flink.log'; install a JDK of Java 17"),
        (writing("x\\n", "1,1"), "Flink used 1 of 2 rows"),
        (writing("x\\nx\\n", "2,1"), "Flink computed 1 rows, but its files have 2"),
    ],
)
def test_failed_job_keeps_the_earlier_result(tmp_path, body, message):
    (tmp_path / "out/sums").mkdir(parents=True)
    (tmp_path / "out/sums/part-old").write_text("old")
    options, environment = stand_in(tmp_path, body)
    run = flink(tmp_path, *prepare(tmp_path), *options, **environment)
    assert (run.returncode, run.stdout) == (1, "")
    assert message in run.stderr
    assert [path.name for path in (tmp_path / "out").rglob("part-*")] == ["part-old"]


def test_only_an_earlier_result_is_replaced(tmp_path):
    (tmp_path / "out/sums").mkdir(parents=True)
    (tmp_path / "out/sums/part-old").touch()
    options, environment = stand_in(tmp_path, writing("x\\n", "2,1"))
    run = flink(tmp_path, *prepare(tmp_path), *options, **environment)
    assert run.stdout == "sums: 1 row in out/sums/ (_wstart, total, street)\n", run.stderr
    assert sorted(path.name for path in (tmp_path / "out").rglob("*")) == ["part-0", "sums"]
    (tmp_path / "out/sums/notes.txt").touch()
    run = flink(tmp_path, *prepare(tmp_path), *options, **environment)
    assert run.returncode == 3 and "is not the result of an earlier run" in run.stderr
    assert (tmp_path / "out/sums/notes.txt").exists()


def test_ctrl_c_ends_java_and_leaves_no_result(tmp_path):
    options, environment = stand_in(tmp_path, "echo job 0a; touch started; cat; touch cancelled")
    command = [BINARY, "flink", *prepare(tmp_path), *options]
    process = subprocess.Popen(command, cwd=tmp_path, env={**os.environ, **environment})
    while not (tmp_path / "started").exists() and process.poll() is None:
        time.sleep(0.02)
    second = flink(tmp_path, *prepare(tmp_path), *options, **environment)
    process.send_signal(signal.SIGINT)
    assert process.wait(timeout=20) == 130
    assert "another `weir flink` writes to 'out'" in second.stderr
    assert (tmp_path / "cancelled").exists() and not list((tmp_path / "out").iterdir())


def test_cluster_that_does_not_answer(tmp_path):
    with socket.socket() as unused:
        unused.bind(("127.0.0.1", 0))
        run = flink(tmp_path, *prepare(tmp_path), "--at", f"127.0.0.1:{unused.getsockname()[1]}")
    assert run.returncode == 1
    assert "the Flink cluster does not answer" in run.stderr and "REST port" in run.stderr


def on_cluster(folder, answers, body, script=None):
    """Runs with stand-ins for the JVM and for a job manager, which gives these answers."""

    class JobManager(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(200)
            self.end_headers()
            self.wfile.write(json.dumps(answers[self.path]).encode())

    options, environment = stand_in(folder, body)
    with http.server.HTTPServer(("127.0.0.1", 0), JobManager) as server:
        threading.Thread(target=server.serve_forever).start()
        words = prepare(folder, script=script)
        run = flink(folder, *words, "--at", f"127.0.0.1:{server.server_port}", *options, **environment)
        server.shutdown()
    return run


@pytest.mark.parametrize(
    ("causes", "message"),
    [
        (["FileNotFoundException"] * 3, "it failed 3 times: FileNotFoundException"),
        (["NoResourceAvailableException"], "it never got its slots"),
        (["Heartbeat of TaskManager", *["NoResourceAvailableException"] * 3, *["Own"] * 3], "it failed 3 times: Own"),
    ],
)
def test_job_that_cannot_end_is_given_up(tmp_path, causes, message):
    failures = [
        {"timestamp": n, "stacktrace": f"Wrapper\n\tat x\nCaused by: {cause}"} for n, cause in enumerate(causes)
    ]
    answers = {
        "/overview": {"slots-total": 2, "slots-available": 2, "taskmanagers": 2},
        "/jobs/0a": {"state": "RESTARTING", "vertices": []},
        "/jobs/0a/exceptions": {"exceptionHistory": {"entries": failures[::-1]}},
    }
    run = on_cluster(tmp_path, answers, "echo job 0a; cat; touch cancelled")
    assert run.returncode == 1
    assert message in run.stderr
    assert (tmp_path / "cancelled").exists()


@pytest.mark.parametrize(
    ("free", "window", "slots"), [(16, "session(ts, 1s)", 12), (3, "session(ts, 1s)", 1), (3, "interval(1s)", 3)]
)
def test_job_fits_the_free_slots(tmp_path, free, window, slots):
    overview = {"/overview": {"taskmanagers": 4, "slots-total": 16, "slots-available": free}}
    on_cluster(tmp_path, overview, 'for last; do :; done; cp "$last" seen', METERS.replace("interval({})", window))
    assert f"'parallelism.default' = '{slots}'" in (tmp_path / "seen").read_text()


def test_cluster_without_a_free_slot(tmp_path):
    run = on_cluster(tmp_path, {"/overview": {"taskmanagers": 1, "slots-total": 2, "slots-available": 0}}, "")
    assert run.returncode == 1 and "other jobs hold all slots" in run.stderr
