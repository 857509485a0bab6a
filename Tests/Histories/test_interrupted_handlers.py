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
