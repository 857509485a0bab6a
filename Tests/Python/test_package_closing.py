"""The end of a workspace delivers the rows that it has accepted, and tells what it drops."""

import time
from pathlib import Path

import pytest

import weir
from test_package_sessions import FOREVER, run_python

SETUP = """
stored = database("dfs://desk", VALUE, 1..3).createPartitionedTable(table(1:0, [`id], [INT]), `fills, `id)
share streamTable(1:0, [`id], [INT]) as feed
"""
ROWS = "\nfor (id in 1..3) insert into feed values (id)"


def subscribed(handler: str, options: str = "") -> str:
    return f"subscribeTable(tableName=`feed, handler={handler}, msgAsTable=true{options})"


WAYS = {
    "batch": subscribed("stored", ", batchSize=1000, throttle=1000") + ROWS,
    "slow handler": subscribed("def (m) { sleep(100); stored.append!(m) }") + ROWS,
    "python function": subscribed("def (m) { pause(); stored.append!(m) }") + ROWS,
    "job": "submitJob(`j, `j, def (t) { pause(); t.append!(table(1 2 3 as id)) }, stored)",
    "job and batch": subscribed("stored", ", batchSize=1000, throttle=1000")
    + "\nsubmitJob(`j, `j, def () { sleep(200); feed.append!(table(1 2 3 as id)) })",
}


def stored_rows(home: Path) -> int:
    with weir.connect(home) as s:
        return int(s.run('exec count(*) from loadTable("dfs://desk", `fills)'))


@pytest.mark.parametrize("way", WAYS)
def test_close_delivers(tmp_path: Path, capsys: pytest.CaptureFixture[str], way: str) -> None:
    with weir.connect(tmp_path) as s:
        s.register("pause", lambda: [time.sleep(0.01) for _ in range(20)])
        s.run(SETUP + WAYS[way])
    assert (stored_rows(tmp_path), capsys.readouterr().err) == (3, "")


def test_the_end_of_the_interpreter_delivers(tmp_path: Path) -> None:
    run_python(f"s = weir.connect({str(tmp_path)!r})\ns.run({SETUP + WAYS['job and batch']!r})")
    assert stored_rows(tmp_path) == 3


def test_a_queue_that_shrinks_has_no_time_limit(tmp_path: Path) -> None:
    with weir.connect(tmp_path, config={"closeWaitSeconds": 1}) as s:
        s.run(SETUP + subscribed("def (m) { sleep(100); stored.append!(m) }"))
        s.run("for (n in 1..25) insert into feed values (1)")
    assert stored_rows(tmp_path) == 25


@pytest.mark.parametrize("body", [FOREVER, "spin()"])
def test_dropped_rows_are_counted(capsys: pytest.CaptureFixture[str], body: str) -> None:
    def spin() -> None:
        while True:
            time.sleep(0.01)

    with weir.connect(config={"closeWaitSeconds": 0.1}) as s:
        s.register("spin", spin)
        s.run(SETUP + subscribed(f"def (m) {{ {body} }}") + ROWS)
    assert "weir: 3 rows for the handler of localhost:8848:local8848/feed are dropped" in capsys.readouterr().err


def test_a_handler_that_feeds_itself_ends(capsys: pytest.CaptureFixture[str]) -> None:
    with weir.connect(config={"closeWaitSeconds": 0.1}) as s:
        s.run(SETUP + subscribed("def (m) { sleep(5); feed.append!(m) }") + "\ninsert into feed values (1)")
    assert "dropped" in capsys.readouterr().err


def test_ctrl_c_ends_the_wait() -> None:
    program = f"""
        import os, signal, threading
        s = weir.connect(config="closeWaitSeconds=1000")
        s.run("submitJob(`j, `j, def () {{ {FOREVER} }})")
        try:
            threading.Timer(0.5, os.kill, [os.getpid(), signal.SIGINT]).start()
            s.close()
        except KeyboardInterrupt:
            print("interrupted")
    """
    assert run_python(program, "weir: the job `j` is stopped, because its workspace ends\n") == "interrupted\n"
