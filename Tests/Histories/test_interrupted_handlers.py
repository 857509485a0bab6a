"""A handler that looks at its target is killed between two writes. Its replay makes only the missing ones."""

import random
import re

import pytest

from process import Process
from running import seeds

# `pause` follows each write. `add` appends a row for each key, and `known` returns the keys of the table.
ADD = "n = sum(rows.v); update t set v = v + n where k = 0; pause()"
HANDLERS = {
    "marker": f"if (not -1 in known(t)) add(t, [-1], [0]); {ADD}; delete from t where k = -1; pause()",
    "omitted delete": f"if (-1 in known(t)) delete from t where k = -1; pause(); {ADD}; add(t, [-1], [0])",
    "omitted update": f"if (not 5 in known(t)) {{ {ADD}; add(t, rows.k, rows.v) }}; {ADD}",
    "upserts": """for (x in rows.v) {
      if (not x in known(t)) t.upsert!(table([int(x)] as k, [x] as v), keyColNames=`k)
      pause()
    }""",
    "upserted total": "t.upsert!(table([0] as k, [sum(rows.v) + exec sum(v) from t] as v), keyColNames=`k); pause()",
    "replaced rows": "ids = rows.k; delete from t where k in ids; pause(); t.append!(rows); pause()",
    "replaced rows in a do loop": """i = 0
    do { x = rows.k[i]; delete from t where k = x; pause(); add(t, [x], [x]); i += 1 } while (i < size(rows))""",
    "update or append": """for (x in rows.k % 2 + 6 * (rows.k > 4)) {
      if (x in known(t)) { update t set v = v + 1 where k = x; pause() } else { add(t, [x], [1]) }
    }""",
    "append and return": f"if (not 5 in known(t)) {{ add(t, rows.k, rows.v); return }}; {ADD}",
    "missing ids, then all": """new = select * from rows where not k in known(t)
    if (size(new)) add(t, new.k, new.v)
    add(t, rows.k, rows.v)""",
    "total": "add(t, [0], [sum(rows.v) + exec max(v) from t])",
    "two totals": "add(t, [0], [sum(rows.v) + exec max(v) from t]); add(t, [1], [exec sum(v) from t])",
    "total in a loop": "for (x in rows.v) add(t, [0], [x + exec max(v) from t])",
    "total in each": "each(def (x) { add(t, [0], [x + exec max(v) from t]) }, rows.v)",
    "total in a try": """try { add(t, [0], [exec count(*) from t]); throw "no" }
    catch (e) { add(t, [1], [size(known(t))]) }""",
    "missing ids by index": "new = rows.k[!(rows.k in known(t))]; for (i in til(size(new))) add(t, [new[i]], [1])",
    "missing ids in loop": "loop(def (x) { add(t, [x], [1]) }, rows.k[!(rows.k in known(t))])",
    "missing ids in a do loop": """do {
      new = rows.k[!(rows.k in known(t))]
      if (size(new)) add(t, [new[0]], [1])
    } while (size(new) > 1)""",
}
APPENDING = [name for name, text in HANDLERS.items() if not re.search("update|delete|upsert", text)]
FIRST = "table([0] as k, [0l] as v)"
# The statement that creates or opens each target, and the expression that finds it.
TARGETS = {
    "dfs": (
        f"""if (not existsDatabase("dfs://d")) {{
          made = database("dfs://d", VALUE, -1..9).createPartitionedTable({FIRST}, `t, `k).append!({FIRST})
        }}""",
        'loadTable("dfs://d", `t)',
    ),
    "mvcc": (
        f"""folder = getHomeDir() + "/mvcc"
        if (not exists(folder)) made = mvccTable(1:0, `k`v, [INT, LONG], folder, `t).append!({FIRST})
        share loadMvccTable(folder, `t) as target""",
        "objByName(`target)",
    ),
    "stream": (
        f"""enableTableShareAndPersistence(streamTable(1:0, `k`v, [INT, LONG]), `target, asynWrite=false)
        if (size(target) == 0) made = target.append!({FIRST})""",
        "objByName(`target)",
    ),
}
PIPELINES = {
    "subscription": (
        """enableTableShareAndPersistence(streamTable(1:0, `k`v, [INT, LONG]), `ticks)
        topic = subscribeTable(, `ticks, `a, -2, handle, true, persistOffset=true)""",
        "objByName(`ticks).append!({})",
    ),
    "graph": (
        "g = createStreamGraph(`g); out = g.source(`ticks, `k`v, [INT, LONG]).sink(handle); g.submit()",
        "appendOrcaStreamTable(`ticks, {})",
    ),
}


def play(handler: str, target: str, pipeline: str, kill_at: int | None) -> tuple[list, int]:
    """Feeds two batches, and kills the process at a pause of the second one, or after it.

    Returns the rows of the target, and the number of pauses of the second batch in the last run.
    """
    (creation, table), (wiring, append) = TARGETS[target], PIPELINES[pipeline]
    start = f"""{creation}
    share table([-1000] as count) as pauses
    def pause() {{
      counter = objByName(`pauses)
      update counter set count = count + 1
      if (counter.count[0] == KILL_AT) {{ mkdir("paused"); sleep(60000) }}
    }}
    def known(t): exec k from t
    def add(mutable t, keys, values) {{ t.append!(table(int(keys) as k, long(values) as v)); pause() }}
    def handle(rows) {{
      t = {table}
      {HANDLERS[handler]}
    }}
    {wiring}"""
    feed = append.format("table({0} as k, long({0}) as v)") + "; flushStreaming()"
    with Process() as weir:
        first = start.replace("KILL_AT", str(kill_at or -1))
        answers = weir.run(first, feed.format("1 2"), "update pauses set count = 0")
        if kill_at is None:
            answers += weir.run(feed.format("5 6 7"))
        else:
            weir.kill_during(feed.format("5 6 7") + '; mkdir("paused")', 30, until=weir.directory / "paused")
            weir.restart()
            answers += weir.run(start.replace("KILL_AT", "-1"), "flushStreaming()")
        answers += weir.run(f"select * from {table} order by k, v", "pauses.count[0]")
        assert [answer.error for answer in answers if answer.error] == []
        assert "failed" not in weir.notices()
        return answers[-2].data, answers[-1].data


@pytest.mark.parametrize("seed", seeds(1))
@pytest.mark.parametrize("handler", HANDLERS)
def test_a_kill_changes_no_result(handler: str, seed: int) -> None:
    chance = random.Random(f"{handler} {seed}")
    target = chance.choice(list(TARGETS) if handler in APPENDING else ["dfs"] + ["mvcc"] * ("upsert" not in handler))
    pipeline = chance.choice(list(PIPELINES))
    expected, pause_count = play(handler, target, pipeline, None)
    assert expected != [(0, 0)]
    for kill_at in range(1, pause_count + 2):
        assert play(handler, target, pipeline, kill_at)[0] == expected, (target, pipeline, kill_at)


@pytest.mark.parametrize("handler", ['seriesTable("p.t")', 'append!{seriesTable("p.t")}'])
def test_a_time_series_table_takes_no_single_row_again(handler: str) -> None:
    """A repeated row would replace the one that has got another value since."""
    start = f"""create database if not exists p; create table if not exists p.t (ts timestamp, v int);
    enableTableShareAndPersistence(streamTable(1:0, `ts`v, [TIMESTAMP, INT]), `ticks)
    topic = subscribeTable(, `ticks, `a, -2, {handler}, true, persistOffset=true)"""
    feed = "for (i in 1..3) { tableInsert(objByName(`ticks), 2100.01.01T00:00:00.000 + i, i); flushStreaming() }"
    with Process() as weir:
        answers = weir.run(start, feed, 'seriesTable("p.t").append!(select ts, -v as v from objByName(`ticks))')
        weir.stop(kill=True)
        (offset,) = weir.directory.glob("home/streamlog/*.offset")
        offset.write_bytes(b"")
        weir.restart()
        answers += weir.run(start, "flushStreaming(); exec v from p.t")
        assert [answer.error for answer in answers] == [None] * 5
        assert answers[-1].data == [-1, -2, -3]
