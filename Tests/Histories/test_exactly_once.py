"""Pipelines without keys and options store each result once, through kills, exits and edits."""

import random

import pytest

from process import Process
from running import seeds

TABLES = """def open(name) {
  enableTableShareAndPersistence(streamTable(1:0, [`v], [LONG]), name, asynWrite=name in `copies`chained)
}
if (not existsDatabase("dfs://d")) {
  made = database("dfs://d", VALUE, 0..2).createPartitionedTable(table(1:0, [`v], [LONG]), `rows, `v)
}"""
HANDLERS = """for (name in `ticks`copies`chained`sizes) open(name)
def copy(rows) {
  objByName(`copies).append!(rows)
  loadTable("dfs://d", `rows).append!(rows)
}
def count(rows) {
  objByName(`sizes).append!(table(long((exec count(*) from objByName(`sizes)) + til(size(rows))) as v))
}
def follow(name, action, handler) { subscribeTable(, name, action, -2, handler, true, persistOffset=true) }
follow(`ticks, `copy, copy); follow(`ticks, `direct, objByName(`copies))
follow(`copies, `chain, objByName(`chained))
follow(`ticks, `count, count)"""


def run(weir: Process, text: str):
    (answer,) = weir.run(text)
    assert not answer.error, answer.error
    return answer.data if answer.values else None


def graphs(map_count: int) -> str:
    """Two branches write to one table, which a second graph reads."""
    return f"""g = createStreamGraph("first")
    ticks = g.source(`ticks, [`v], [LONG], asyncWrite=false)
    out = ticks.sink("dfs://d/rows")
    out = ticks.sink(`copies)
    out = ticks{".map(t -> t)" * map_count}.reactiveStateEngine(<cumsum(v) as v>).sink(`totals)
    out = ticks.map(t -> select v from t).sink(`copies)
    g.submit()
    g = createStreamGraph("second")
    out = g.sourceByName(`copies).reactiveStateEngine(<cumcount(v) - 1 as v>).sink(`counts)
    g.submit()"""


def play(weir: Process, chance: random.Random, script, source: str) -> list[int]:
    """Feeds equal rows between restarts, and returns those that the source has."""
    run(weir, TABLES + "\n" + script(0))
    append = "tableInsert(ticks, " if source == "ticks" else "appendOrcaStreamTable(`ticks, "
    for restart_count in range(1, 7):
        size = chance.choice([1, 3, 200])
        feed = f"for (i in 0:%d) {append}table(long((i + til({size})) %% 3) as v))"
        run(weir, feed % chance.randint(1, 20))
        event = chance.choice(["exit", "kill", "kill in a feed", "kill in a feed", "kill in a start"])
        if event == "kill in a feed":
            weir.kill_during(feed % 300, chance.random() * 0.2)
        weir.restart(kill=event != "exit")
        start = TABLES + "\n" + script(restart_count // 3)
        if event == "kill in a start":
            weir.kill_during(start, chance.random() * 0.5)
            weir.restart()
        run(weir, start)
    return run(weir, f"flushStreaming(); exec v from {source}")


@pytest.mark.parametrize("seed", seeds(4))
def test_graphs(seed: int) -> None:
    chance = random.Random(f"graphs {seed}")
    with Process() as weir:
        rows = play(weir, chance, graphs, "orca_table.ticks")
        assert run(weir, 'exec count(*) from loadTable("dfs://d", `rows)') == len(rows)
        assert run(weir, "eqObj(exec cumsum(v) from orca_table.ticks, exec v from orca_table.totals)")
        assert sorted(run(weir, "exec v from orca_table.copies")) == sorted(rows * 2)
        assert run(weir, "exec v from orca_table.counts") == list(range(2 * len(rows)))


@pytest.mark.parametrize("seed", seeds(4))
def test_subscriptions(seed: int) -> None:
    chance = random.Random(f"subscriptions {seed}")
    with Process() as weir:
        rows = play(weir, chance, lambda _: HANDLERS, "ticks")
        assert run(weir, 'exec count(*) from loadTable("dfs://d", `rows)') == len(rows)
        for table in ["copies", "chained"]:
            assert sorted(run(weir, f"exec v from {table}")) == sorted(rows * 2), table
        assert run(weir, "exec v from sizes") == list(range(len(rows)))


def joined_graph(edit_count: int) -> str:
    """The edit gives the join a timer, with which it takes each row by itself."""
    return f"""g = createStreamGraph("pairs")
    def rows(g, name): g.source(name, `time`sym`v, [TIMESTAMP, INT, LONG])
    joined = rows(g, `lefts).map(t -> select * from t where v % 5 != 0).asofJoinEngine(
      rows(g, `rights), <[v, rights.v as w]>, `sym, `time{", delayedTime=100000000" * (edit_count > 0)})
    out = joined.reactiveStateEngine(<[v, w, cumcount(v) as n]>).sink(`pairs)
    g.submit()"""


@pytest.mark.parametrize("seed", seeds(3))
def test_joined_rows_of_a_join(seed: int) -> None:
    """Row `v` of each side has the time `2 * v`, or for a right one the millisecond before."""
    chance = random.Random(f"joins {seed}")
    feed = """def feed(count) {
      for (i in 0:count) {
        for (name in `rights`lefts) {
          v = long(exec count(*) from objByName("orca_table." + name)) + 1
          time = timestamp(2 * v - (name == `rights))
          appendOrcaStreamTable(name, table([time] as time, [int(v % 3)] as sym, [v] as v))
        }
      }
    }"""
    with Process() as weir:
        for restart_count in range(5):
            run(weir, feed + "\n" + joined_graph(restart_count // 4))
            run(weir, f"feed({chance.randint(1, 200)})")
            weir.kill_during("feed(2000)", chance.random() * 0.3)
            weir.restart(kill=True)
        run(weir, feed + "\n" + joined_graph(1) + "\nflushStreaming()")
        lefts, rights = (run(weir, f"exec count(*) from orca_table.{name}") for name in ["lefts", "rights"])
        pairs = run(weir, "select v, w, n from orca_table.pairs")
        assert [n for _, _, n in pairs] == list(range(1, len(pairs) + 1))
        # A left row waits for a later right row of its key.
        expected = [(v, v) for v in range(1, min(lefts, rights - 3) + 1) if v % 5]
        assert sorted((v, w) for v, w, _ in pairs) == expected


def test_a_replay_refills_no_table_that_was_created_again() -> None:
    with Process() as weir:
        start = TABLES + "\n" + HANDLERS
        run(weir, start)
        run(weir, "n = tableInsert(ticks, table(long(0 1 2) as v))")
        run(weir, 'dropDatabase("dfs://d")\n' + TABLES.partition("}\n")[2])
        weir.restart(kill=True)
        run(weir, start)
        assert run(weir, 'flushStreaming(); exec count(*) from loadTable("dfs://d", `rows)') == 0
        assert run(weir, "size(copies)") == 6


def test_a_kill_while_rows_with_tuples_are_sent_again() -> None:
    start = """share table([false] as isDown, [false] as pauses) as service
    def listed(rows): table(rows.v as v, loop(x -> [x, string(x)], rows.v) as parts)
    def checked(rows) {
      if (objByName(`service).isDown[0]) throw "down"
      return table(long(each(x -> x[0], rows.parts)) as v)
    }
    def pause(rows) { if (objByName(`service).pauses[0]) { sleep(500); mkdir("paused"); sleep(60000) } }
    g = createStreamGraph("g")
    sums = g.source(`ticks, [`v], [LONG]).map(listed).map(checked).reactiveStateEngine(<cumsum(v) as total>)
    out = sums.sink(`totals)
    out = sums.sink(pause)
    g.submit()"""
    feed = "appendOrcaStreamTable(`ticks, table(long(%s) as v)); flushStreaming()"
    with Process() as weir:
        run(weir, start)
        run(weir, "update service set isDown = true; " + feed % "1 2")
        resend = 'update service set isDown = false, pauses = true; resendOrcaFailedRows("g")'
        weir.kill_during(resend, 30, until=weir.directory / "paused")
        weir.restart()
        run(weir, start)
        run(weir, feed % "[4]")
        assert run(weir, "exec total from orca_table.totals") == [1, 3, 7]
