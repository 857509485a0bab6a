"""Checkpoints of pipelines: interrupted commits, resets, warnings and failures. The histories cover random faults."""

import json
import resource
import shutil
import subprocess
from pathlib import Path

import pytest

from conftest import BINARY

SAMPLE = Path(__file__).parents[2] / "StoredFormats/checkpoint"
START = (SAMPLE / "engines.dos").read_text()
TOTALS = "\nexec v from totals"
SIX = "[1,3,6,10,15,21]"
KILL = '\nflushStreaming(); print("kill"); sleep(60000)'


def run(home: Path, script: str, status: int = 0) -> tuple[str, str]:
    """Returns the last line of the output, and the messages. The script is killed when it prints `kill`."""
    command = [BINARY, "--home", home, "-c", script]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as child:
        line = ""
        for line in child.stdout:
            if line == "kill\n":
                child.kill()
        messages = child.stderr.read()
        assert child.wait() == status, messages
    return line.strip(), messages


def test_the_sample_resumes(tmp_path: Path) -> None:
    subprocess.run(["tar", "-C", tmp_path, "-xzf", SAMPLE / "home.tar.gz"], check=True)
    totals, messages = run(tmp_path, START + "feed(2)" + TOTALS)
    assert totals == SIX and "warning" not in messages


@pytest.mark.parametrize("is_committed", [False, True])
def test_an_interrupted_commit_is_completed_or_discarded(tmp_path: Path, is_committed: bool) -> None:
    run(tmp_path, START + "feed(2)")
    (offset,) = tmp_path.rglob("*.offset")
    former = offset.read_bytes()
    run(tmp_path, START + "feed(2)")
    offset.write_bytes(former)
    for name in ["b/entry", "a/router"] + ([] if is_committed else ["a/later"]):
        (tmp_path / f"{name}.snapshot").rename(tmp_path / f"{name}.{'tmp' if name == 'a/later' else 'next'}")
        (tmp_path / f"{name}.old").rename(tmp_path / f"{name}.snapshot")
    totals, messages = run(tmp_path, START + "feed(2)" + TOTALS)
    assert totals == SIX and "warning" not in messages


@pytest.mark.parametrize("drops", ["", "for (name in `later`entry`router) dropStreamEngine(name)"])
def test_subscribing_again_repeats_no_row(tmp_path: Path, drops: str) -> None:
    again = START[START.index("later =" if drops else "topic =") : START.index("def feed")]
    script = f"{START}feed(4)\n{drops}\nunsubscribeTable(tableName=`ticks, removeOffset=false)\n{again}feed(2){TOTALS}"
    totals, messages = run(tmp_path, script)
    assert totals == SIX and "warning" not in messages


def test_members_that_disagree_are_named(tmp_path: Path) -> None:
    run(tmp_path, START + "feed(2)")
    shutil.rmtree(tmp_path / "b")
    assert "`entry` has no state in the checkpoint" in run(tmp_path, START + "feed(1)")[1]
    assert "resumes at offset 3, but" in run(tmp_path, START.replace("offset=-2", "offset=0"))[1]
    assert "without the engine `router`" in run(tmp_path, START.replace("`router", "`other") + "feed(1)", 1)[1]
    unsaved = START.replace('snapshotDir=getHomeDir() + "/b", snapshotIntervalInMsgCount=100', "keepOrder=true")
    assert "`entry` has no snapshots" in run(tmp_path, unsaved + "feed(1)")[1]


def test_outputs_that_would_pass_repeats_are_named(tmp_path: Path) -> None:
    small = (
        START.replace("`totals,", "`totals, cacheSize=1000,").replace("Count=3", "Count=100").replace("=100)", "=9000)")
    )
    small += "for (i in 0..9) tableInsert(ticks, i * 500 + 0..499, take(1, 500))"
    assert "holds fewer rows in memory" in run(tmp_path / "small", small)[1]
    unloaded = START.replace("`totals,", "`totals, preCache=10,").replace("Count=3", "Count=100") + "feed(12)" + KILL
    assert "holds fewer rows in memory" in run(tmp_path / "unloaded", unloaded, -9)[1]
    unkeyed = START.replace("keyedStreamTable(`id, ", "streamTable(")
    unkeyed += """third = createReactiveStateEngine(`third, <cumsum(v)>, ticks, table(1:0, [`v], [LONG]),
            snapshotDir=getHomeDir(), snapshotIntervalInMsgCount=5)
        subscribeTable(tableName=`totals, handler=third); feed(3)"""
    assert "may repeat rows of `totals`" in run(tmp_path / "unkeyed", unkeyed)[1]


def test_a_failed_checkpoint_is_counted_and_tried_again(tmp_path: Path) -> None:
    script = """blocked = getHomeDir() + "/b/entry.tmp"
        mkdir(blocked); feed(3)
        before = select * from getStreamTopology() where name = `entry
        assert getTopicProcessedOffset(topic) == -1
        rmdir(blocked); feed(1)
        assert getTopicProcessedOffset(topic) == 3
        print(toStdJson(unionAll(before, select * from getStreamTopology() where name = `entry)))"""
    output, messages = run(tmp_path, START + script)
    before, after = json.loads(output)
    assert before["checkpointAge"] is None and before["checkpointFailures"] > 0 and "entry.tmp" in before["lastError"]
    assert after["checkpointAge"] >= 0 and after["checkpointBytes"] > 0 and after["lastError"] == ""
    assert messages.count("the checkpoint of the engine later failed") == 1


def test_backup_and_verify_cover_a_checkpoint(tmp_path: Path) -> None:
    home, copy = tmp_path / "home", tmp_path / "copy"
    run(home, START + 'feed(4); print("kill"); sleep(60000)', -9)
    subprocess.run([BINARY, "backup", "--home", home, copy], check=True)
    assert run(copy, START + "feed(2)" + TOTALS)[0] == SIX
    snapshot = home / "b/entry.snapshot"
    snapshot.write_bytes(snapshot.read_bytes()[:-1])
    done = subprocess.run([BINARY, "verify", home], capture_output=True, text=True)
    assert done.returncode == 1 and "entry.snapshot" in done.stdout + done.stderr


DISPATCH = """
    enableTableShareAndPersistence(streamTable(1:0, `k`id, [INT, INT]), `ticks, asynWrite=false)
    enableTableShareAndPersistence(keyedStreamTable(`id, 1:0, `k`id, [INT, INT]), `results, asynWrite=false)
    def pass(rows) { if (2 in rows.id) { ACTION }; objByName(`results).append!(rows) }
    worker = createReactiveStateEngine(`worker, <id>, ticks, results, `k, outputHandler=pass, msgAsTable=true)
    subscribeTable(tableName=`ticks, offset=-2, persistOffset=true,
        handler=createStreamDispatchEngine(`router, ticks, `k, [worker]))
    if (size(ticks) == 0) { for (i in 1..5) tableInsert(ticks, 0, i) }
"""


def test_an_offset_waits_for_the_receivers_of_a_dispatch_engine(tmp_path: Path) -> None:
    run(tmp_path, DISPATCH.replace("ACTION", "sleep(60000)") + 'print("kill"); sleep(60000)', -9)
    assert run(tmp_path, DISPATCH.replace("ACTION", "") + "flushStreaming(); size(results)")[0] == "5"


def test_a_failed_receiver_fails_the_script(tmp_path: Path) -> None:
    messages = run(tmp_path, DISPATCH.replace("ACTION", 'throw "no"'), 1)[1]
    assert "a receiver of the engine router failed once" in messages


def test_an_engine_without_its_group_runs_locally(tmp_path: Path) -> None:
    script = START.replace("Count=3", "Count=3, raftGroup=2") + "feed(3)" + TOTALS
    assert "[local-engine]" in run(tmp_path, script)[1]
    assert run(tmp_path, script)[0] == SIX


@pytest.mark.optimised(except_every=2)
@pytest.mark.parametrize("is_killed", [False, True])
@pytest.mark.parametrize(
    "output", ["kept", "queue", "createStreamDispatchEngine(`lane, ticks, `v, [kept])", "forwarded"]
)
def test_a_full_disk_loses_no_result(tmp_path: Path, output: str, is_killed: bool) -> None:
    """The limit on the size of files stops the output, whose file is long, but neither source nor snapshots."""
    start = """enableTableShareAndPersistence(keyedStreamTable(`id, 1:0, `id`v, [INT, LONG]), `kept, asynWrite=false)
        tableInsert(kept, -(1..50000), long(rand(1e15, 50000)))
        share streamTable(1:0, `id`v, [INT, LONG]) as queue
        topic = subscribeTable(tableName=`queue, handler=append!{kept}, msgAsTable=true)
        share streamTable(1:0, `id`v, [INT, LONG]) as forwarded
        topic = subscribeTable(tableName=`forwarded, handler=def (m) { objByName(`kept).append!(m) }, msgAsTable=true)
    """ + START.replace("ticks, totals,", f"ticks, {output},")
    ending = "feed(1); exec v from kept where id >= 0"
    steps = f"""def pause(name) {{ print(name); do {{ sleep(5) }} while (!exists(getHomeDir() + "/" + name)) }}
        feed(1); pause("full"); feed(4); print(getTopicProcessedOffset(topic)); pause("free"); {ending}"""
    with subprocess.Popen(
        [BINARY, "--home", tmp_path, "-c", start + steps], stdout=subprocess.PIPE, text=True
    ) as child:
        lines = []
        for line in map(str.strip, child.stdout):
            lines.append(line)
            if line == "free" and is_killed:
                child.kill()
            elif line in ("full", "free"):
                limit = 200_000 if line == "full" else resource.RLIM_INFINITY
                resource.prlimit(child.pid, resource.RLIMIT_FSIZE, (limit, resource.RLIM_INFINITY))
                (tmp_path / line).touch()
    assert lines[lines.index("full") + 1] == "-1"
    # The results of a function do not wait in memory, so only a restart brings them back.
    if output == "forwarded" and not is_killed:
        assert run(tmp_path, start + "exec v from kept where id >= 0 order by id")[0] == SIX
    else:
        assert (run(tmp_path, start + ending)[0] if is_killed else lines[-1]) == SIX
