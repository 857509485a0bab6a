"""The values that a handler has read from its target leave the journal when they leave the table."""

import time

import pytest

from process import Process

START = """if (not existsDatabase("dfs://d")) {
  first = table(1 2 as k, ["a secret name", "a public name"] as name, 0 0 as v)
  made = database("dfs://d", HASH, [INT, 1]).createPartitionedTable(first, `t, `k).append!(first)
}
def target(): loadTable("dfs://d", `t)
enableTableShareAndPersistence(streamTable(1:0, [`n], [INT]), `counts)
def handle(rows) {
  t = target()
  names = exec name from t where k < 100
  t.append!(select k, string(k) as name, 0 as v from rows)
  if (200 in rows.k) { delete from t where k = 1 }
  if (300 in rows.k and not exists("paused")) { mkdir("paused"); sleep(60000) }
  tableInsert(objByName(`counts), int(size(names) + exec count(*) from t))
}
"""
PIPELINES = {
    "subscription": (
        """enableTableShareAndPersistence(streamTable(1:0, [`k], [INT]), `ticks)
        topic = subscribeTable(, `ticks, `a, -2, handle, true, persistOffset=true)""",
        "objByName(`ticks).append!(table([{}] as k)); flushStreaming()",
    ),
    "graph": (
        "g = createStreamGraph(`g); out = g.source(`ticks, [`k], [INT]).sink(handle); g.submit()",
        "appendOrcaStreamTable(`ticks, table([{}] as k)); flushStreaming()",
    ),
}
ERASURES = {
    "delete": "delete from target() where k = 1",
    "update": 'update target() set name = "none" where k = 1',
    "drop": 'dropDatabase("dfs://d")',
    "compaction": "dropColumns!(target(), `name); triggerTSDBCompaction(target())",
}


def has_secret(weir: Process) -> bool:
    try:
        return any(b"a secret name" in path.read_bytes() for path in weir.directory.glob("home/**/*.rounds/*"))
    except FileNotFoundError:
        return has_secret(weir)


def run(weir: Process, *texts: str) -> list:
    answers = weir.run(*texts)
    assert [answer.error for answer in answers if answer.error] == []
    return answers


def feed_until_recorded(weir: Process, feed: str) -> None:
    """A subscription erases its answers by itself, at most once in a second."""
    for key in range(100, 150):
        run(weir, feed.format(key))
        if key > 100 and has_secret(weir):
            return
    raise AssertionError("the journal has recorded no answer")


@pytest.mark.parametrize("pipeline", PIPELINES)
@pytest.mark.parametrize("erasure", ERASURES)
def test_a_statement_erases_the_copies_too(pipeline: str, erasure: str) -> None:
    wiring, feed = PIPELINES[pipeline]
    with Process() as weir:
        run(weir, START + wiring)
        feed_until_recorded(weir, feed)
        run(weir, ERASURES[erasure])
        weir.stop(kill=True)
        assert not has_secret(weir)


@pytest.mark.parametrize("pipeline", PIPELINES)
def test_a_stop_erases_them(pipeline: str) -> None:
    wiring, feed = PIPELINES[pipeline]
    with Process() as weir:
        run(weir, START + wiring)
        feed_until_recorded(weir, feed)
        weir.stop()
        assert not has_secret(weir)


@pytest.mark.parametrize("pipeline", PIPELINES)
def test_the_delete_of_a_handler_is_followed_by_an_erasure(pipeline: str) -> None:
    wiring, feed = PIPELINES[pipeline]
    with Process() as weir:
        run(weir, START + wiring)
        feed_until_recorded(weir, feed)
        run(weir, feed.format(200))
        end = time.monotonic() + 30
        while has_secret(weir):
            assert time.monotonic() < end
            time.sleep(0.05)


@pytest.mark.parametrize("pipeline", PIPELINES)
def test_a_replay_after_an_erasure(pipeline: str) -> None:
    wiring, feed = PIPELINES[pipeline]
    with Process() as weir:
        run(weir, START + wiring, feed.format(100), feed.format(101), ERASURES["delete"])
        weir.kill_during(feed.format(300), 30, until=weir.directory / "paused")
        weir.restart()
        answers = run(weir, START + wiring, "flushStreaming(); exec n from counts", "exec k from target()")
        assert [answer.data for answer in answers[1:]] == [[5, 6, 5], [2, 100, 101, 300]]
        assert "later results" not in weir.notices()
