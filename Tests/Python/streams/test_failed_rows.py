"""A dead-letter table across kills: a row counts once, also if its cause is gone when the graph replays it."""

import re
import signal
import subprocess
from pathlib import Path

import pytest

from conftest import BINARY
from test_serve_cluster import eventually
from test_serve_jobs import connect, start

SAMPLES = Path(__file__).parents[2] / "StoredFormats"
GRAPH = (SAMPLES / "failed-rows/graph.dos").read_text()
# A local script has run this, and was killed.
WRITTEN = """sums(<[id, cumcount(id) as n]>).submit({"enable": true}); feed(1 -1); stopStreamGraph("sums")
sums(wider).submit({"enable": true, "allowNonRestoredState": true}); feed([2]); takeOrcaCheckpoint("sums")
feed([-2]); feed(3..2500)"""
SERVICE, _, FUNCTIONS = GRAPH.partition(" as service\n")
DOWN = SERVICE + " as service\n"
UP = DOWN.replace("true", "false")
SUBMIT = 'sums(wider).submit({"enable": true})'
RESEND = 'resendOrcaFailedRows("sums", select * from orca_table.failed)'
ACCOUNTS = """createUser("ann", "secret1"); createUser("bo", "secret2")
"""


def unpack(server, sample: str) -> None:
    (home := server.directory / "home").mkdir(exist_ok=True)
    subprocess.run(["tar", "-xzC", home, "-f", SAMPLES / sample], check=True)


def counts(session) -> list[list[int]]:
    return session.run("flushStreaming(); select id, n from orca_table.counts").values.tolist()


def test_a_served_graph_leaves_a_failed_row_to_its_entry(server):
    start(server, ACCOUNTS + DOWN)
    connect(server, "ann", "secret1").run(f"{FUNCTIONS}{SUBMIT}; feed(1 -1 2); feed([-2])")
    for _ in range(2):
        start(server, ACCOUNTS + UP)
        ann = connect(server, "ann", "secret1")
        assert counts(ann) == [[1, 1], [2, 2]]
    for text in ["select * from orca_table.failed", RESEND, 'appendOrcaStreamTable("failed", table([now()] as time))']:
        with pytest.raises(RuntimeError, match="NoPrivilege"):
            connect(server, "bo", "secret2").run(text)
    ann.run(RESEND)
    start(server, ACCOUNTS + UP)
    ann = connect(server, "ann", "secret1")
    ann.run('appendOrcaStreamTable("ticks", table([3] as id))')
    assert counts(ann) == [[1, 1], [2, 2], [-1, 3], [-2, 4], [3, 5]]
    assert ann.run("exec count(*) from orca_table.failed") == 2


def test_a_row_that_fails_in_the_metrics_of_an_engine_counts_once(server):
    session, _ = start(server, DOWN)
    session.run("""def isDown() { return objByName(`service).isDown[0] }
    def checked(id) { if (id < 0 && isDown()) throw "down"; return id }
    g = createStreamGraph("sums").setDeadLetterTable("failed")
    g.source("ticks", [`id], [INT], asyncWrite=false).reactiveStateEngine(<[checked(id) as id, cumcount(id) as n]>)
      .keyedSink("counts", `n)
    g.submit({"enable": true})
    for (id in [1 -1 2, [-2]]) { appendOrcaStreamTable("ticks", table(id)); flushStreaming() }""")
    session, _ = start(server, UP)
    assert counts(session) == [[1, 1], [2, 2]]
    session.run(RESEND)
    assert counts(session) == [[1, 1], [2, 2], [-1, 3], [-2, 4]]


def test_the_entries_of_a_dropped_graph_hold_no_row_back(server):
    session, _ = start(server, DOWN)
    session.run(f'{FUNCTIONS}{SUBMIT}; feed([-1]); dropStreamGraph("sums"); update service set isDown = false')
    session.run(f"{SUBMIT}; flushStreaming()")
    session, _ = start(server, UP)
    session.run('appendOrcaStreamTable("ticks", table([1] as id))')
    assert counts(session) == [[-1, 1], [1, 2]]


def test_the_stored_sample_resumes_with_its_marks(server):
    unpack(server, "failed-rows/home.tar.gz")
    session, _ = start(server, UP)
    session.run('startStreamGraph("sums"); flushStreaming()')
    session.run('resendOrcaFailedRows("sums", select * from orca_table.failed where row like "%-2%")')
    assert session.run("getPersistenceMeta(orca_table.counts).totalSize") == 2501
    # The entry after the checkpoint is not owed, because its row has come again.
    assert counts(session)[-1] == [-2, 2]
    assert list(session.run("exec row from orca_table.failed")) == ['{"id":-1}', '{"id":-2}']
    assert session.run("exec last(n) from orca_table.narrow") == 2500


@pytest.mark.optimised
def test_many_keyed_results_cause_a_checkpoint(server):
    """The last rows are then all that a restart replays."""
    session, _ = start(server, "")
    session.run("""g = createStreamGraph("many")
    g.source("ticks", [`id], [INT], asyncWrite=false).reactiveStateEngine(<[id, cumcount(id) as n]>)
      .keyedSink("counts", `id, asyncWrite=false)
    g.submit({"enable": true})
    for (i in 0:43) { appendOrcaStreamTable("ticks", table(i * 100000 + til(100000) as id)); flushStreaming() }""")
    server.stop(signal.SIGKILL)
    session, _ = start(server, "")
    session.run('appendOrcaStreamTable("ticks", table([-1] as id)); flushStreaming()')
    assert session.run("getStreamingStat().subWorkers.processedMsgCount[0]") <= 100001
    assert session.run("getPersistenceMeta(orca_table.counts).totalSize") == 4300001
    assert session.run("exec last(n) from orca_table.counts") == 4300001


def owed(session) -> dict[str, int]:
    return {name: count for name, count in session.run('resendOrcaFailedRows("sums")').items() if count}


def test_the_entries_of_format_9_are_not_owed_and_can_be_selected_once(server):
    unpack(server, "failed-rows/home.tar.gz")
    session, _ = start(server, UP)
    session.run('startStreamGraph("sums")')
    assert owed(session) == {}
    for _ in range(2):
        session.run(RESEND)
    assert counts(session)[-2:] == [[-2, 2], [-1, 2501]]


def test_an_entry_with_the_time_of_day_is_replaced_by_its_replay(server):
    """The replay gives the row another time, so it cannot recognise the entry."""
    session, _ = start(server, DOWN)
    session.run(f"""{FUNCTIONS}
    g = createStreamGraph("sums").setDeadLetterTable("failed")
    g.source("ticks", [`id], [INT], asyncWrite=false).map(t -> select id, now(true) as time from t).map(checked)
      .reactiveStateEngine(<[id, cumcount(id) as n]>).keyedSink("counts", `n)
    g.submit({{"enable": true}}); feed([-1])""")
    session, _ = start(server, DOWN)
    session.run("flushStreaming(); update service set isDown = false")
    assert owed(session) == {"taken": 1}
    assert counts(session) == [[-1, 1]]


def test_a_row_that_no_source_has_stays_owed_after_a_kill(server):
    session, _ = start(server, DOWN)
    session.run(f"""{FUNCTIONS}{SUBMIT}; feed([1])
    try {{ getStreamEngine("sums_map_1").append!(table([-1] as id)) }} catch (error) {{}}
    feed([2])""")
    session, _ = start(server, UP)
    assert owed(session) == {"taken": 1}
    assert counts(session) == [[1, 1], [2, 2], [-1, 3]]


def test_a_kill_in_a_sink_repeats_only_its_last_batch(server):
    functions = """def notify(rows) {
      if (size(rows) > 0 && objByName(`service).isDown[0]) loadText("gone.csv")
      objByName(`seen).append!(rows)
      if (any(rows.id == 9000) && objByName(`service).hangs[0]) sleep(600000)
    }
    """
    tables = "share table(1:0, [`id], [INT]) as seen\nshare table([%s] as isDown, [%s] as hangs) as service"
    session, _ = start(server, tables % ("true", "true"))
    session.run(f"""{functions}
    g = createStreamGraph("sums").setDeadLetterTable("failed")
    g.source("ticks", [`id], [INT], asyncWrite=false).sink(notify)
    g.submit({{"enable": true}})
    appendOrcaStreamTable("ticks", table(1..9000 as id)); flushStreaming(); update service set isDown = false
    submitJob("resend", "resend", resendOrcaFailedRows{{"sums"}})""")
    eventually(lambda: session.run("size(seen)") == 9000)
    session, _ = start(server, tables % ("false", "false"))
    assert owed(session) == {"taken": 9000 - 8192}
    assert list(session.run("exec id from seen")) == list(range(8193, 9001))
    assert owed(start(server, tables % ("false", "false"))[0]) == {}


def test_a_kill_while_sending_doubles_no_key_that_has_left_the_cache(server):
    tables = "share table([%s] as isDown, [%s] as hangs) as service"
    session, _ = start(server, tables % ("true", "true"))
    session.run(f"""{FUNCTIONS}
    def hang(rows) {{ if (size(rows) > 0 && objByName(`service).hangs[0]) sleep(600000) }}
    g = createStreamGraph("sums").setDeadLetterTable("failed")
    def unreachable(rows) {{ if (size(rows) > 0 && objByName(`service).isDown[0]) loadText("gone.csv"); return rows }}
    rows = g.source("ticks", [`id], [INT], asyncWrite=false).map(unreachable)
    rows.keyedSink("counts", `id, cacheSize=1000, asyncWrite=false); rows.sink(hang)
    g.submit({{"enable": true}}); feed(1..3000); update service set isDown = false
    submitJob("resend", "resend", resendOrcaFailedRows{{"sums"}})""")
    size = "getPersistenceMeta(orca_table.counts).totalSize"
    eventually(lambda: session.run(size) == 3000)
    session, _ = start(server, tables % ("false", "false"))
    session.run('appendOrcaStreamTable("ticks", table(3001..6000 as id)); flushStreaming(); takeOrcaCheckpoint("sums")')
    assert owed(session) == {}
    assert session.run(size) == 6000


def test_a_damaged_ledger_does_not_stop_its_graph(server):
    session, _ = start(server, DOWN)
    session.run(f'{FUNCTIONS}{SUBMIT}; feed([-1]); takeOrcaCheckpoint("sums")')
    server.stop(signal.SIGKILL)
    ledger = server.directory / "home/streamGraphs/orca_graph.sums.letters"
    ledger.write_bytes(ledger.read_bytes()[:-1] + b"?")
    assert owed(start(server, UP)[0]) == {"taken": 1}
    assert "may not know which rows it owes" in server.log.read_text()


def script(tmp_path: Path, text: str, *options: str) -> subprocess.CompletedProcess[str]:
    (tmp_path / "case.dos").write_text(f"{DOWN}{FUNCTIONS}{SUBMIT}\n{text}\nfailures = getStreamingStat().subWorkers")
    command = [BINARY, "--home", "home", *options, "case.dos"]
    return subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, timeout=300, check=False)


def test_a_selection_warns_of_taken_entries_and_of_missing_members(tmp_path):
    edited = 'resendOrcaFailedRows("sums", select step, strReplace(row, "id", "key") as row from orca_table.failed)'
    done = script(tmp_path, f"feed([-1]); update service set isDown = false\n{RESEND}\n{RESEND}\n{edited}")
    assert done.returncode == 0, done.stderr
    assert re.findall(r"\[([a-z]+-(?:entries|member))\]", done.stderr) == ["taken-entries", "missing-member"]


@pytest.mark.optimised
def test_owed_rows_are_read_from_the_files(tmp_path):
    done = script(
        tmp_path,
        """for (k in 0:15) feed(-(k * 10000 + 1..10000))
        update service set isDown = false
        resendOrcaFailedRows("sums", (select * from orca_table.failed)[50000:])
        resendOrcaFailedRows("sums").taken + size(orca_table.failed)
        exec last(n) from orca_table.counts""",
    )
    assert done.stdout.split() == ["150000", "150000"] and "[owed-entries]" in done.stderr, done.stderr


def test_a_row_that_fails_only_in_the_replay_doubles_no_key(server):
    session, _ = start(server, UP)
    session.run(f"{FUNCTIONS}{SUBMIT}; feed([-1])")
    session, _ = start(server, DOWN)
    assert session.run("getStreamGraphMeta().status[0]") == "failed"
    session.run("update service set isDown = false")
    eventually(lambda: session.run("getStreamGraphMeta().status[0]") == "running")
    session.run('appendOrcaStreamTable("ticks", table(1..3000 as id)); flushStreaming()')
    assert owed(session) == {}
    assert session.run("getPersistenceMeta(orca_table.counts).totalSize") == 3001
