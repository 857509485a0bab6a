"""A dead-letter table across kills: a row counts once, also if its cause is gone when the graph replays it."""

import signal
import subprocess
from pathlib import Path

import pytest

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
    assert counts(session)[-1] == [-2, 2500]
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
