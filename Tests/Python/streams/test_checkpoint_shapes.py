"""Pipelines with failing rows, message ids and engines that are found by name, whose replay has other batches."""

from pathlib import Path

import pytest

from test_checkpoints import KILL, run

START = """setStreamingMode("{mode}")
enableTableShareAndPersistence(streamTable(1:0, `time`v, [TIMESTAMP, LONG]), `ticks, asynWrite=false)
enableTableShareAndPersistence(keyedStreamTable(`time, 1:0, `time`v, [TIMESTAMP, LONG]), `totals, asynWrite=false)
share streamTable(1:0, `time`v, [TIMESTAMP, LONG]) as inner
share table(1:0, `time`v, [TIMESTAMP, LONG]) as others
go
def total(name, output, interval, metric=<cumsum(v)>) {{
  return createReactiveStateEngine(name, [<time>, metric], objByName(`ticks), output,
    snapshotDir=getHomeDir(), snapshotIntervalInMsgCount=interval)
}}
def resume(handler) {{ subscribeTable(, `ticks, `a, -2, handler, true, persistOffset=true) }}
def after(engine, handler) {{
  subscribeTable(, `ticks, `a, getSnapshotMsgId(engine) + 1, handler, true, handlerNeedMsgId=true)
}}
def feed(count, rows=1) {{
  t = objByName(`ticks)
  for (i in 1..count) {{ tableInsert(t, timestamp(size(t) + til(rows)), take(1, rows)); flushStreaming() }}
}}
def checked(time) {{ if (time == timestamp(2)) throw "bad row"; return 0 }}
defg refused(time) {{ return checked(first(time)) }}
def bars() {{
  return createTimeSeriesEngine(`bars, 2, 2, <refused(time)>, objByName(`ticks), objByName(`others), `time,
    snapshotDir=getHomeDir(), snapshotIntervalInMsgCount=100)
}}
def forward(name, rows) {{ getStreamEngine(name).append!(rows) }}
"""
END = "\nflushStreaming(); failures = getStreamingStat().subWorkers\nexec v from totals order by time"
EIGHT = "[1,2,3,4,5,6,7,8]"
SIX_ROWS = "feed(6)"
# The pipeline, its rows before the kill, and the totals after eight rows.
SHAPES = {
    "a failing row": ("resume(total(`e, totals, 100, <cumsum(v + checked(time))>))", SIX_ROWS, "[1,2,3,4,5,6,7]"),
    "a failing branch": (
        "resume(createStreamBroadcastEngine(`fork, ticks, [bars(), total(`e, totals, 100)]))",
        SIX_ROWS,
        EIGHT,
    ),
    "a failing branch of a filter": (
        'resume(streamFilter(`fork, ticks, [{"handler": bars()}, {"handler": total(`e, totals, 100)}]))',
        SIX_ROWS,
        EIGHT,
    ),
    "a failing condition of a filter": (
        'resume(streamFilter(`fork, ticks, [{"condition": <v > checked(time)>, "handler": total(`e, totals, 100)}]))',
        SIX_ROWS,
        "[1,2,3,4,5,6,7]",
    ),
    "a failing callback of a rule": (
        """e = total(`e, totals, 100)
        def hit(row) { checked(row.time[0]); forward(`e, select time, v from row) }
        ruled = table(1:0, `time`v`rule, [TIMESTAMP, LONG, INT])
        resume(createRuleEngine(`r, dict([""], [[<v > 0>]]), ticks, `time`v, ruled, callback=hit,
          snapshotDir=getHomeDir(), snapshotIntervalInMsgCount=100))""",
        SIX_ROWS,
        "[1,2,3,4,5,6,7]",
    ),
    "a computed name": (
        "e = total(`e1, totals, 100)\nsubscribeTable(, `inner, `a, 0, forward{`e + 1}, true)\nresume(inner)",
        SIX_ROWS,
        EIGHT,
    ),
    "ids of some rows": (
        """e = total(`e, others, 3); f = total(`f, totals, 3)
        def both(rows, id) {
          if (id == 0) appendMsg(getStreamEngine(`e), rows, id)
          appendMsg(getStreamEngine(`f), rows, id)
        }
        after(e, both)""",
        SIX_ROWS,
        EIGHT,
    ),
    "ids of an inner table": (
        """f = total(`f, totals, 100); e = total(`e, inner, 2, <v>)
        subscribeTable(, `inner, `a, -1, appendMsg{f}, true, handlerNeedMsgId=true)
        subscribeTable(, `ticks, `a, getSnapshotMsgId(f) + 1, e, true)""",
        "feed(3)",
        EIGHT,
    ),
    "one id for several calls": (
        """def singly(rows, id) { for (i in 0:size(rows)) appendMsg(getStreamEngine(`e), rows[i:(i + 1)], id) }
        after(total(`e, totals, 3), singly)""",
        "feed(1, 4)",
        EIGHT,
    ),
}


@pytest.mark.optimised(except_every=2)
@pytest.mark.parametrize("mode", ["sync", "async"])
@pytest.mark.parametrize("name", SHAPES)
def test_each_row_counts_once(tmp_path: Path, name: str, mode: str) -> None:
    pipeline, rows, totals = SHAPES[name]
    start = START.format(mode=mode) + pipeline + "\n"
    run(tmp_path, start + rows + KILL, -9)
    run(tmp_path, start + "if (size(ticks) < 6) feed(6 - size(ticks))" + KILL, -9)
    assert run(tmp_path, start + "feed(2)" + END)[0] == totals


def test_receivers_that_meet_in_a_partition_lose_no_result(tmp_path: Path) -> None:
    script = """rows = table(take(`A`B`C, 120) as k, take(0, 120) as part, 1..120 as v)
        stored = database("dfs://d", VALUE, 0 1).createPartitionedTable(rows, `t, `part)
        enableTableShareAndPersistence(streamTable(rows[0:0]), `ticks, asynWrite=false)
        go
        engines = []
        for (name in `e`f`g) engines.append!(createReactiveStateEngine(name, <[part, v]>, rows, stored, `k,
          snapshotDir=getHomeDir(), snapshotIntervalInMsgCount=50))
        lanes = createStreamDispatchEngine(`lanes, rows, `k, engines, "uniform")
        subscribeTable(, `ticks, `a, -2, lanes, true, persistOffset=true)
        for (i in 0:40) ticks.append!(rows[(3 * i):(3 * i + 3)])
        try { flushStreaming() } catch (error) {}
        unsubscribeTable(, `ticks, `a, false)
        print(exec count(*) from stored); print("kill"); sleep(60000)"""
    run(tmp_path, script, -9)
    assert run(tmp_path, 'exec count(*) from loadTable("dfs://d", `t)')[0] == "120"


def test_a_window_join_without_snapshots_is_named(tmp_path: Path) -> None:
    script = START.format(mode="sync")
    script += """out = table(1:0, `time`v`n, [TIMESTAMP, LONG, LONG])
        e = createWindowJoinEngine(`e, ticks, inner, out, -3:0, <count(inner.time)>, `v, `time)
        resume(getLeftStream(e)); feed(2)"""
    assert "starts empty" not in run(tmp_path, script)[1]
    assert "starts empty" in run(tmp_path, script)[1]


def test_ids_that_a_script_makes_stay(tmp_path: Path) -> None:
    script = """e = total(`e, totals, 2)
    def shifted(rows, id) { appendMsg(getStreamEngine(`e), rows, id + 1000) }
    subscribeTable(, `ticks, `a, 0, shifted, true, handlerNeedMsgId=true)
    feed(4)
    getSnapshotMsgId(e)"""
    assert run(tmp_path, START.format(mode="async") + script)[0] == "1003"


def test_ids_that_a_script_makes_stay_after_a_restart(tmp_path: Path) -> None:
    script = """e = total(`e, totals, 1); f = total(`f, others, 1)
    def shifted(rows, id) { for (name in iif(id == 0, `e`f, [`f])) appendMsg(getStreamEngine(name), rows, id + 1000) }
    subscribeTable(, `ticks, `a, size(ticks), shifted, true, handlerNeedMsgId=true)
    feed(2)
    [getSnapshotMsgId(e), getSnapshotMsgId(f)]"""
    answers = [run(tmp_path, START.format(mode="async") + script)[0] for _ in range(2)]
    assert answers == ["[1000,1001]", "[1000,1003]"]


def test_a_conflict_stops_no_checkpoints_without_a_replay(tmp_path: Path) -> None:
    script = """e = total(`e, totals, 1)
    stored = database("dfs://d", VALUE, 1..2).createPartitionedTable(others, `pt, `v)
    stored.append!(table([timestamp(0)] as time, [1l] as v))
    def store(t, rows, id) { appendMsg(getStreamEngine(`e), rows, id); t.append!(rows) }
    subscribeTable(, `inner, `a, 0, store{stored}, true, handlerNeedMsgId=true)
    def feeding(x) { tableInsert(objByName(`inner), timestamp(0), 1); flushStreaming(); return x }
    update stored set time = feeding(time) where v = 1 context by v
    failed = exec sum(failedMsgCount) from getStreamingStat().subWorkers
    first = size(inner)
    for (i in 1..3) { tableInsert(inner, timestamp(i), 1); flushStreaming() }
    [failed > 0, getSnapshotMsgId(e) == first + 2]"""
    assert run(tmp_path, START.format(mode="async") + script)[0] == "[true,true]"


def test_a_synchronous_append_waits_for_rows_that_a_worker_takes(tmp_path: Path) -> None:
    script = """share streamTable(ticks) as timed
    go
    subscribeTable(, `inner, `a, 0, totals, true)
    subscribeTable(, `timed, `a, 0, inner, true, batchSize=100, throttle=1)
    subscribeTable(, `ticks, `a, 0, def(rows) { sleep(1300) }, true)
    subscribeTable(, `ticks, `b, 0, def(rows) { sleep(800); objByName(`others).append!(rows) }, true)
    tableInsert(timed, timestamp(0), 1)
    { tableInsert(ticks, timestamp(0), 1); sizes = [size(others), size(totals)] }
    sizes"""
    assert run(tmp_path, START.format(mode="sync") + script)[0].endswith("[1,1]")


@pytest.mark.parametrize("reaches_engine", [True, False])
@pytest.mark.parametrize("ending", ["kill", "exit", "ticks", "inner"])
def test_an_offset_waits_for_the_first_call_of_a_function(tmp_path: Path, reaches_engine: bool, ending: str) -> None:
    handler = "forward{`e + 1}" if reaches_engine else "def(rows) { objByName(`totals).append!(rows) }"
    start = START.format(mode="async") + (
        "e = total(`e1, totals, 100)\n"
        f"subscribeTable(, `inner, `a, 0, {handler}, true, batchSize=100, throttle=1000)\n"
        "resume(inner)\n"
    )
    script = start + "for (i in 0..5) insert into ticks values (timestamp(i), 1)\nsleep(200)\n"
    if ending in ("ticks", "inner"):
        script += f"unsubscribeTable(, `{ending}, `a, false)\n"
    if ending == "exit":
        run(tmp_path, script)
    else:
        run(tmp_path, script + 'print("kill"); sleep(60000)', -9)
    if ending != "kill":
        assert run(tmp_path, start + "flushStreaming(); size(inner)")[0] == "0"
    totals = EIGHT if reaches_engine else "[1,1,1,1,1,1,1,1]"
    assert run(tmp_path, start + "feed(2)" + END)[0] == totals
    assert run(tmp_path, start + "getTopicProcessedOffset(getSubscriptionTopic(`ticks, `a)[0])")[0] == "7"


def test_an_edit_of_the_function_inside_an_iteration_is_refused(tmp_path: Path) -> None:
    start = START.format(mode="sync") + (
        "@state\ndef smooth(v) { return long(stateIterate(v, v, 1, %s, [0.5, 0.5])) }\n"
        "resume(total(`e, others, 1, <smooth(v)>))\n"
    )
    run(tmp_path, start % "msum{, 2}" + SIX_ROWS)
    for edited in ["mavg{, 2}", "msum{, 3}"]:
        assert "does not fit the engine" in run(tmp_path, start % edited, 1)[1]
    assert run(tmp_path, start % "msum{, 2}" + "feed(1); size(others)")[0] == "1"
