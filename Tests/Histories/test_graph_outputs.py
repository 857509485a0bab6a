"""After kills, a graph's small keyed tables and its dead-letter table have each row once, and it can gain metrics."""

import json
import random
import time
from collections import Counter

import pytest

from process import Process
from running import seeds

FUNCTIONS = """def checked(rows) {
  if (any(rows.v == 13)) throw "unlucky"
  return rows
}
def feed(first, times, values) {
  appendOrcaStreamTable(`ticks, table(long(first + til(size(times))) as id, long(times) as time, long(values) as v))
}"""
# The least cache that a table takes.
CACHE = 1000


class Model:
    """A function that fails on 13, a running total behind a small keyed buffer, a count of it, and a window."""

    def __init__(self, chance: random.Random):
        self.chance, self.rows, self.clock = chance, [], 0
        # The number of rows at each gain of a metric.
        self.gains: list[int] = []
        self.maps = 0
        self.is_queued = chance.choice(["true", "false"])
        self.table = chance.choice(["keyed%s(`%s, `id", "latestKeyed%s(`%s, `id, `id2"])

    def script(self, option: str = "") -> str:
        def table(kind: str, name: str) -> str:
            return f"{self.table % (kind, name)}, cacheSize={CACHE}, asyncWrite={self.is_queued})"

        metrics = "".join(f", v + {i} as m{i}" for i in range(len(self.gains)))
        return f"""{FUNCTIONS}
        g = createStreamGraph("g").setDeadLetterTable("failed")
        ticks = g.source(`ticks, `id`time`v, [LONG, LONG, LONG], asyncWrite=false)
        out = ticks.keyedSink(`copies, `id, cacheSize={CACHE})
        good = ticks{".map(t -> t)" * self.maps}.map(checked)
        out = good.map(t -> select timestamp(time) as time, v from t).timeSeriesEngine(1, 1, <sum(v)>, `time)
        out = good.reactiveStateEngine(<[id, timestamp(id) as id2, cumsum(v) as total{metrics}]>)
          .{table("Buffer", "totals")}
          .reactiveStateEngine(<[id, id2, cumcount(total) as n]>).{table("Sink", "counts")}
        g.submit({{"enable": true{option}}})"""

    def batch(self, count: int) -> tuple[str, list[tuple[int, int, int]]]:
        """Late rows are alike, so that equal entries occur."""
        times, values = [], []
        for _ in range(count):
            self.clock += 1
            is_late = self.chance.random() < 3 / (count + 8)
            times.append(-5 if is_late else self.clock)
            values.append(13 if self.chance.random() < 0.5 / (count + 1) and count < CACHE else 1)
        first = len(self.rows)
        return f"feed({first}, {times}, {values})", list(zip(range(first, first + count), times, values, strict=True))

    def check(self, weir: Process) -> None:
        good = [row for row in self.rows if row[2] != 13]
        since = [row for row in good if row[0] >= max(self.gains, default=0)]
        newest, entries = -9, Counter()
        for row in self.rows:
            if row[2] == 13:
                entries["failed", row[0]] += 1
            elif row[1] < newest:
                entries["late", 1] += 1
            else:
                newest = row[1]
        sizes = "each(name -> getPersistenceMeta(objByName('orca_table.' + name)).totalSize, `copies`totals`counts)"
        story = "\n".join(line[:200] for text in weir.script for line in text.splitlines())
        assert run(weir, f"flushStreaming()\n{sizes}") == [len(self.rows), len(good), len(good)], story
        assert run(weir, "exec last(n) from orca_table.counts") == len(good), story
        assert run(weir, "exec last(total) from orca_table.totals") == len(since), story
        if self.gains:
            column = f"m{len(self.gains) - 1}"
            assert (
                run(weir, f"exec count(*) from orca_table.totals where isNull({column}) != (id < {self.gains[-1]})")
                == 0
            )
        stored = [(kind, json.loads(row)) for kind, row in run(weir, "select kind, row from orca_table.failed")]
        assert Counter((kind, row.get("id", row["v"])) for kind, row in stored) == entries, story
        assert run(weir, "getStreamGraphMeta().semantics[0]") == "exactly-once"


def run(weir: Process, text: str):
    (answer,) = weir.run(text)
    assert not answer.error, "\n".join([answer.error, *(text[:2000] for text in weir.script)])
    return answer.data if answer.values else None


def test_a_checkpoint_on_request_and_a_batch_larger_than_the_cache() -> None:
    """The rows of a warm-up are in no source, so only the checkpoint has them."""
    script = f"""g = createStreamGraph("g").setDeadLetterTable("failed")
    ticks = g.source(`ticks, [`id], [INT], asyncWrite=false)
    out = ticks.reactiveStateEngine(<[id, cumcount(id) as n]>).setEngineName(`counter)
      .keyedSink(`counts, `id, cacheSize={CACHE}, asyncWrite=false)
    out = ticks.parallelize(`id, 1).sync()
    g.submit({{"enable": true}})"""
    with Process() as weir:
        run(weir, f'{script}\nwarmupOrcaStreamEngine(`counter, table(1 2 as id)); takeOrcaCheckpoint("g")')
        run(weir, "appendOrcaStreamTable(`ticks, table(1..2500 join NULL as id)); flushStreaming()")
        weir.restart(kill=True)
        run(weir, f"{script}\nappendOrcaStreamTable(`ticks, table([0] as id)); flushStreaming()")
        assert run(weir, "getPersistenceMeta(orca_table.counts).totalSize") == 2502
        assert run(weir, "exec last(n) from orca_table.counts") == 2503
        assert run(weir, "size(orca_table.failed)") == 0


def test_the_entry_of_a_renamed_step_outlasts_two_replays() -> None:
    def graph(steps: str) -> str:
        return f"""{FUNCTIONS}
        g = createStreamGraph("g").setDeadLetterTable("failed")
        out = g.source(`ticks, `id`time`v, [LONG, LONG, LONG], asyncWrite=false){steps}.map(checked)
          .reactiveStateEngine(<[id, cumcount(id) as n]>).keyedSink(`counts, `id)
        g.submit({{"enable": true}})
        flushStreaming()"""

    with Process() as weir:
        run(weir, f"{graph('')}\nfeed(0, 1 2 3, 1 13 1); flushStreaming()")
        for _ in range(2):
            weir.restart(kill=True)
            run(weir, graph(".map(t -> t)"))
            assert run(weir, "exec n from orca_table.counts") == [1, 2]
            assert run(weir, "exec count(*) from orca_table.failed") == 1


def test_a_step_that_inherits_a_name_does_not_take_its_entry() -> None:
    def graph(steps: str) -> str:
        return f"""{FUNCTIONS}
        def other(rows) {{ if (any(rows.v == 13)) throw "odd"; return rows }}
        g = createStreamGraph("g").setDeadLetterTable("failed")
        ticks = g.source(`ticks, `id`time`v, [LONG, LONG, LONG], asyncWrite=false){steps}
        a = ticks.map(checked); b = ticks.map(other); out = a.sink(`a); out = b.sink(`b)
        g.submit({{"enable": true}})
        flushStreaming()"""

    with Process() as weir:
        run(weir, f"{graph('')}\nfeed(0, [1], [13]); flushStreaming()")
        weir.restart(kill=True)
        run(weir, graph(".map(t -> t)"))
        assert run(weir, "exec string(reason) from orca_table.failed order by reason") == ["odd", "unlucky"]


def test_an_entry_that_the_replay_does_not_need_hides_no_later_failure() -> None:
    def graph(bad: int) -> str:
        return f"""{FUNCTIONS}
        share table([{bad}] as bad) as service
        def tested(v) {{ if (v == objByName(`service).bad[0]) throw "down"; return v }}
        g = createStreamGraph("g").setDeadLetterTable("failed")
        out = g.source(`ticks, `id`time`v, [LONG, LONG, LONG], asyncWrite=false)
          .reactiveStateEngine(<tested(cummax(v)) as high>).sink(`highs)
        g.submit({{"enable": true}})
        flushStreaming()"""

    with Process() as weir:
        run(weir, f"{graph(13)}\nfeed(0, [1], [13]); flushStreaming()")
        weir.restart(kill=True)
        run(weir, graph(0))
        # The kill may have taken the first entry back, whose result the replay has then computed.
        count = run(weir, 'takeOrcaCheckpoint("g"); size(orca_table.failed)')
        run(weir, "update service set bad = 13\nfeed(0, [1], [13]); flushStreaming()")
        assert run(weir, "exec count(*) from orca_table.failed") == count + 1


@pytest.mark.optimised(except_every=8)
@pytest.mark.parametrize("seed", seeds(12))
def test_outputs_after_kills(seed: int) -> None:
    chance = random.Random(f"outputs {seed}")
    model = Model(chance)
    with Process() as weir:

        def feed(count: int) -> None:
            text, rows = model.batch(count)
            run(weir, text)
            model.rows += rows

        run(weir, model.script())
        for _ in range(5):
            for _ in range(chance.randint(1, 3)):
                feed(chance.choice([1, 1, 5, 40, 3 * CACHE]))
                if chance.random() < 0.25:
                    run(weir, 'takeOrcaCheckpoint("g")')
            event = chance.choice(["kill", "kill at work", "kill in the replay", "kill and add a map", "gain", "exit"])
            if event == "kill at work":
                text, rows = model.batch(2 * CACHE)
                run(weir, f"def write() {{ {text} }}\nsubmitJob(`write, `write, write)")
                time.sleep(chance.random() * 0.05)
            if event == "gain":
                run(weir, 'flushStreaming(); stopStreamGraph("g")')
                model.gains.append(len(model.rows))
                run(weir, model.script(', "allowNonRestoredState": true'))
            weir.restart(kill=event != "exit")
            if event == "kill in the replay":
                run(weir, 'def begin() { startStreamGraph("g"); takeOrcaCheckpoint("g") }\nsubmitJob(`b, `b, begin)')
                time.sleep(chance.random() * 0.2)
                weir.restart(kill=True)
            model.maps += event == "kill and add a map"
            run(weir, model.script())
            if event == "kill at work" and run(weir, "exec last(id) from orca_table.ticks") == rows[-1][0]:
                model.rows += rows
            model.clock += 1
            run(weir, f"feed({len(model.rows)}, [{model.clock}], [1])")
            model.rows.append((len(model.rows), model.clock, 1))
            model.check(weir)


@pytest.mark.optimised
def test_a_replicated_output_drops_a_replay_longer_than_its_cache() -> None:
    graph = """g = createStreamGraph("g")
    g.source(`ticks, [`id], [INT], asyncWrite=false).reactiveStateEngine(<[id, cumcount(id) as n]>)
      .haKeyedSink(`counts, `id, 2, 100000)
    g.submit({"enable": true})"""
    settings = '{streamingHAMode: "raft", streamingRaftGroups: "2:NODE1:NODE2:NODE3"}'
    with Process() as weir:

        def on_node(text: str):
            return run(weir, f"answer = runScriptOnNode(`NODE1, {json.dumps(text)})\nadvanceSimTime(3s)\nanswer")

        run(weir, f"cluster = createSimCluster(3, {settings}, seed=3)\nadvanceSimTime(5s)")
        on_node(f"{graph}\nappendOrcaStreamTable(`ticks, table(1..120000 as id)); 0")
        run(weir, "crashDataNode(`NODE1); startDataNode(`NODE1); advanceSimTime(8s)")
        on_node(f"{graph}\nappendOrcaStreamTable(`ticks, table([120001] as id)); 0")
        assert on_node("getPersistenceMeta(orca_table.counts).totalSize") == 120001
        assert on_node("exec last(n) from orca_table.counts") == 120001


def outage_graph(map_count: int) -> str:
    """A step that depends on a service, before a count. A second branch calls that service in its sink."""
    return f"""def call(rows) {{
      fault = objByName(`service).fault[0]
      if (size(rows) > 0 && fault == "network") loadText("gone.csv")
      if (fault == "values" && any(rows.id % 3 == 0)) throw "unknown"
      return rows
    }}
    g = createStreamGraph("g").setDeadLetterTable("failed")
    ticks = g.source(`ticks, [`id], [INT], asyncWrite=false).map(t -> select id from t)
    out = ticks.sink(call)
    out = ticks.reactiveStateEngine(<[id, cumcount(id) as n]>).keyedSink(`whole, `id, cacheSize={CACHE})
    out = ticks{".map(t -> t)" * map_count}.map(call).reactiveStateEngine(<[id, cumcount(id) as n]>)
      .keyedSink(`counts, `id, cacheSize={CACHE})
    g.submit({{"enable": true}})"""


@pytest.mark.optimised(except_every=8)
@pytest.mark.parametrize("seed", seeds(12))
def test_failed_rows_come_back_once(seed: int) -> None:
    """Outages, kills, changes and both forms of `resendOrcaFailedRows` come in any order. Each row counts once."""
    chance = random.Random(f"outages {seed}")
    row_count, map_count, fault = 0, 0, "none"
    with Process() as weir:

        def begin() -> None:
            run(weir, f'share table(["{fault}"] as fault) as service\n{outage_graph(map_count)}')

        def feed(count: int) -> int:
            run(weir, f"appendOrcaStreamTable(`ticks, table({row_count} + til({count}) as id)); flushStreaming()")
            return row_count + count

        begin()
        for _ in range(12):
            fault = chance.choice(["none", "network", "values"])
            run(weir, f'update service set fault = "{fault}"')
            if chance.random() < 0.7:
                row_count = feed(chance.choice([1, 5, 40] if fault == "values" else [1, 5, 2 * CACHE]))
            event = chance.choice(["owed", "selection", "checkpoint", "kill", "kill in a call", "change", "exit"])
            if event == "owed":
                run(weir, 'counts = resendOrcaFailedRows("g")')
            elif event == "selection":
                (answer,) = weir.run(
                    'resendOrcaFailedRows("g", select * from orca_table.failed where rowNo(row) % 2 == 0)'
                )
                assert not answer.error or fault != "none", answer.error
            elif event == "checkpoint":
                run(weir, 'takeOrcaCheckpoint("g")')
            else:
                if event == "kill in a call":
                    weir.kill_during('resendOrcaFailedRows("g")', chance.random() * 0.1)
                weir.restart(kill=event != "exit")
                map_count += event == "change"
                fault = chance.choice(["none", fault])
                begin()
        run(weir, 'flushStreaming(); update service set fault = "none"; counts = resendOrcaFailedRows("g")')
        story = "\n".join(line[:200] for text in weir.script for line in text.splitlines())
        assert run(weir, "[counts.late, counts.skipped, counts.failed]") == [0, 0, 0], story
        assert run(weir, 'resendOrcaFailedRows("g").taken') == 0, story
        row_count = feed(1)
        for table in ["orca_table.whole", "orca_table.counts"]:
            assert run(weir, f"exec last(n) from {table}") == row_count, story
            assert run(weir, f"getPersistenceMeta({table}).totalSize") == row_count, story
