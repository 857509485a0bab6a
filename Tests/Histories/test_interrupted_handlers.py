"""A handler that looks at its target is killed between two writes. Its replay makes only the missing ones."""

import pytest

from process import Process

MARK = "t.append!(table([-1] as k, [0l] as v))"
ADD = "n = sum(rows.v); update t set v = v + n where k = 0"
# Each handler brings the sum of its rows into the table.
HANDLERS = {
    "append": f"if (not -1 in (exec k from t)) {MARK}; pause(rows); {ADD}; delete from t where k = -1",
    "delete": f"if (-1 in (exec k from t)) delete from t where k = -1; pause(rows); {ADD}; {MARK}",
    "upserts": """for (x in rows.v) {
      if (not x in (exec k from t)) t.upsert!(table([int(x)] as k, [x] as v), keyColNames=`k)
      pause(rows)
    }""",
    "total": "t.upsert!(table([0] as k, [sum(rows.v) + exec sum(v) from t] as v), keyColNames=`k); pause(rows)",
}


@pytest.mark.parametrize("kind", HANDLERS)
def test_each_write_counts_once(kind: str) -> None:
    def start(waits: str) -> str:
        return f"""if (not existsDatabase("dfs://d")) {{
          db = database("dfs://d", VALUE, -1..9)
          made = db.createPartitionedTable(table([0] as k, [0l] as v), `t, `k).append!(table([0] as k, [0l] as v))
        }}
        enableTableShareAndPersistence(streamTable(1:0, [`v], [LONG]), `ticks)
        def pause(rows) {{ if ({waits} and 5 in rows.v) {{ mkdir("paused"); sleep(60000) }} }}
        def handle(rows) {{
          t = loadTable("dfs://d", `t)
          {HANDLERS[kind]}
        }}
        topic = subscribeTable(, `ticks, `a, -2, handle, true, persistOffset=true)"""

    with Process() as weir:
        feed = "objByName(`ticks).append!(table(long({}) as v))"
        answers = weir.run(start("true"), feed.format("1 2") + "; flushStreaming()")
        weir.kill_during(feed.format("5 6"), 30, until=weir.directory / "paused")
        weir.restart()
        answers += weir.run(start("false"), 'flushStreaming(); exec sum(v) from loadTable("dfs://d", `t)')
        assert [answer.error for answer in answers] == [None] * 4
        assert answers[-1].data == 14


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
