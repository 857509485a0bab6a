"""After kills, full disks, power cuts, changes of leader and edits, a pipeline has undisturbed results."""

import json
import os
import random
import time

import pytest

from changing import CHANGES, NEUTRAL, ChangingGraph
from graphs import GraphPipeline
from pipelines import Pipeline, rows
from process import Process
from running import FIRST_SEED, SCALE, SWITCHED_OFF

SEEDS = range(FIRST_SEED, FIRST_SEED + int(os.environ.get("WEIR_HISTORIES", 12 * SCALE)))
ROW_COUNT = 150


def run(weir: Process, text: str):
    (answer,) = weir.run(text)
    assert not answer.error, "\n".join([answer.error, *weir.script])
    return answer.data if answer.values else None


def appending(source: str, count: int, batch: int) -> str:
    """Continues a source after its last row, whatever a crash has left of it."""
    end = f"min(size({source}) + {batch}, {ROW_COUNT})"
    return f"for (i in 1..{count}) if (size({source}) < {ROW_COUNT}) tableInsert({source}, input[size({source}):{end}])"


def start(pipeline: Pipeline) -> str:
    return f"share {rows(0, ROW_COUNT)} as input\n{pipeline.script()}"


def writes(pipeline: Pipeline, chance: random.Random) -> str:
    lines = [appending(source, chance.randint(1, 5), chance.choice([1, 1, 1, 2, 3, 6])) for source in pipeline.sources]
    # The interval of a graph is longer than a history, so a stop or a request takes its checkpoints.
    if isinstance(pipeline, GraphPipeline) and chance.random() < 0.5:
        lines.insert(chance.randint(0, len(lines)), chance.choice(pipeline.CHECKPOINTS))
    return "\n".join(lines)


def ending(pipeline: Pipeline) -> list[str]:
    rest = "\n".join(appending(source, 1, ROW_COUNT) for source in pipeline.sources)
    queries = [f"select * from {sink} order by sym, time" for sink in pipeline.sinks]
    return [f"{rest}\nflushStreaming(); flushStreaming(); 0", *queries]


def compare(seed: int, weir: Process, results: list, kind: type = Pipeline) -> None:
    plain = kind(seed, is_saved=False)
    with Process(environment={"WEIR_EXECUTION_MODE": "plain"}) as other:
        run(other, start(plain))
        expected = [run(other, text) for text in ending(plain)]
    story = "\n".join([*weir.script, weir.notices()])
    # Behind an anomaly engine `v` is always 0, for which a threshold engine or a join outputs nothing.
    assert any(expected) or "createAnomalyDetectionEngine" in plain.script(), story
    assert results == expected, story
    assert "[partial-checkpoint]" not in story and "have not finished" not in story, story


@pytest.mark.parametrize("kind", [Pipeline, GraphPipeline])
@pytest.mark.parametrize("seed", SEEDS)
def test_kills_and_full_disks(seed: int, kind: type) -> None:
    chance, pipeline = random.Random(f"faults {seed}"), kind(seed, is_saved=True)
    with Process(settings={"subExecutors": chance.choice([1, 3])}) as weir:
        run(weir, start(pipeline))
        for _ in range(4):
            run(weir, writes(pipeline, chance))
            fault = chance.choice(["exit", "kill", "kill at work", "kill at work", "full disk"])
            if fault == "kill at work":
                run(weir, f"def write() {{\n{writes(pipeline, chance)}\n}}\nsubmitJob(`write, `write, write)")
                time.sleep(chance.random() * 0.01)
            elif fault == "full disk":
                sizes = sorted(file.stat().st_size for file in weir.directory.glob("home/**/data*.log"))
                with weir.file_size_limit(chance.choice(sizes) + chance.randrange(200)):
                    weir.run(writes(pipeline, chance), "flushStreaming()")
                run(weir, writes(pipeline, chance))
            weir.restart(kill=fault != "exit")
            run(weir, start(pipeline))
        compare(seed, weir, [run(weir, text) for text in ending(pipeline)], kind)


@pytest.mark.parametrize("sink", ['keyedSink("copies", `time)', 'sink("copies")', 'sink("dfs://d/copies")'])
@pytest.mark.parametrize("seed", SEEDS[::4])
def test_a_source_straight_to_a_sink(seed: int, sink: str) -> None:
    """No kill loses a row, and a kill at rest repeats none."""
    chance, is_stored = random.Random(f"straight {seed}"), "dfs" in sink
    table = 'loadTable("dfs://d", `copies)' if is_stored else "orca_table.copies"
    script = f"""share {rows(0, ROW_COUNT)} as input
    g = createStreamGraph("g")
    out = g.source("ticks", `time`sym`v, [TIMESTAMP, SYMBOL, LONG], asyncWrite=false).{sink}
    g.submit({{"enable": true}})"""
    with Process() as weir:
        if is_stored:
            run(weir, f'db = database("dfs://d", HASH, [LONG, 1]).createPartitionedTable({rows(0, 1)}, `copies, `v)')
        run(weir, script)
        for _ in range(3):
            feed = appending("orca_table.ticks", 40, 1)
            run(weir, f"def write() {{\n{feed}\n}}\nsubmitJob(`write, `write, write)")
            time.sleep(chance.random() * 0.03)
            weir.restart(kill=True)
            run(weir, f"{script}\n{appending('orca_table.ticks', 2, 1)}\nflushStreaming()")
        copies = run(weir, f"exec long(time) from {table}")
        assert sorted(set(copies)) == run(weir, "exec long(time) from orca_table.ticks"), "\n".join(weir.script)
        weir.restart(kill=True)
        assert run(weir, f"{script}\nflushStreaming()\nexec long(time) from {table}") == copies


def submit_change(weir: Process, graph: ChangingGraph, change: str) -> ChangingGraph:
    """Submits a change of a graph that does not run. Returns the graph that runs afterwards."""
    drafted = graph.draft(change)
    if drafted is None:
        run(weir, graph.script())
        return graph
    draft, verdict = drafted
    (answer,) = weir.run(f"// {change}\n{draft.script()}")
    story = "\n".join([f"{change}: {answer.error}", *weir.script])
    if not answer.error:
        assert verdict != "needs option", story
        return draft
    assert verdict != "accepted" and "cannot resume its checkpoint" in answer.error, story
    if verdict == "needs option" and graph.chance.random() < 0.5:
        run(weir, draft.script(allows_loss=True))
        return draft
    run(weir, 'startStreamGraph("g")')
    return graph


@pytest.mark.parametrize("seed", SEEDS)
def test_changed_graphs(seed: int) -> None:
    """A change is refused and leaves the former graph, or each step goes on with its own state and rows."""
    chance = random.Random(f"changes {seed}")
    graph = ChangingGraph(chance)
    known = [name for name in [*CHANGES, "add column"] if name not in SWITCHED_OFF]
    enabled = chance.sample(known, chance.randint(1, len(known)))
    with Process() as weir:
        run(weir, graph.script())
        for _ in range(8):
            change = chance.choice(enabled)
            if change == "add column":
                run(weir, graph.add_column())
                change = "declare columns"
            run(weir, "\n".join(graph.feed(chance.randint(1, 4)) for _ in range(chance.randint(1, 2))))
            fault = chance.choice(["none", "none", "exit", "kill"])
            if fault == "kill":
                weir.restart(kill=True)
            if fault == "kill" and change not in NEUTRAL:
                run(weir, 'startStreamGraph("g")')
            if fault != "kill" or change not in NEUTRAL:
                run(weir, 'flushStreaming(); stopStreamGraph("g")')
            if fault == "exit":
                weir.restart()
            graph = submit_change(weir, graph, change)
            run(weir, f"{graph.feed(2)}; flushStreaming()")
            for sink in graph.sinks:
                stored = run(weir, f"select sym, id, v from orca_table.t{sink.number} order by id")
                assert stored == sink.rows, "\n".join([f"{change}: wrong rows in t{sink.number}", *weir.script])
        assert run(weir, "getStreamGraphMeta().health[0]") == "ok", "\n".join([*weir.script, weir.notices()])


def on_node(text: str, node: str = "`NODE1") -> str:
    return f"runScriptOnNode({node}, {json.dumps(text)})"


# With the fixed seed, the power fails while a checkpoint waits for the queued rows of a source.
@pytest.mark.parametrize("kind", [Pipeline, GraphPipeline])
@pytest.mark.parametrize("seed", [*SEEDS, 910007])
def test_power_cuts(seed: int, kind: type) -> None:
    """The disk of a simulated node loses what was not synced."""
    chance, pipeline = random.Random(f"power {seed}"), kind(seed, is_saved=True)
    with Process() as weir:
        run(weir, f"cluster = createSimCluster(1, seed={seed})\n{on_node(start(pipeline))}")
        for _ in range(4):
            run(weir, on_node(f"{writes(pipeline, chance)}\n{writes(pipeline, chance)}"))
            run(weir, f"crashDataNode(`NODE1, `power)\nstartDataNode(`NODE1)\n{on_node(start(pipeline))}")
        compare(seed, weir, [run(weir, on_node(text)) for text in ending(pipeline)], kind)


# The two fixed seeds have inner tables in the synchronous mode, behind a worker and behind a dispatch engine.
@pytest.mark.parametrize("seed", [*SEEDS, 7186, 7156])
def test_changes_of_leader(seed: int) -> None:
    """Each node creates the engines when it starts. The leader fails while rows are on their way."""
    chance, pipeline = random.Random(f"leaders {seed}"), Pipeline(seed, is_saved=True, is_replicated=True)
    engines = on_node(f"share {rows(0, ROW_COUNT)} as input\n{pipeline.engines()}", "node")
    leader = "getStreamingLeader(2)"
    settings = '{streamingHAMode: "raft", streamingRaftGroups: "2:NODE1:NODE2:NODE3"}'
    with Process() as weir:
        run(weir, f"cluster = createSimCluster(3, {settings}, seed={seed})\nadvanceSimTime(5s)")
        run(weir, on_node("\n".join(pipeline.replicas), leader))
        run(weir, f"for (node in `NODE1`NODE2`NODE3) {engines}\n{on_node(pipeline.subscriptions(), leader)}")
        for _ in range(5):
            run(weir, f"node = {leader}\n{on_node(writes(pipeline, chance), 'node')}")
            run(weir, f"advanceSimTime({chance.choice([1, 5, 20, 60, 2000])}ms)")
            if chance.random() < 0.4:
                run(weir, on_node("checkpointStreamingRaft(2)", "node"))
            others = "(`NODE1`NODE2`NODE3)[`NODE1`NODE2`NODE3 != node]"
            faults = [
                f"crashDataNode(node); advanceSimTime(8s); startDataNode(node); advanceSimTime(3s)\n{engines}",
                f"partitionNetwork([[node], {others}]); advanceSimTime(8s); healNetwork()",
                f"transferStreamingLeader(2, {others}[{chance.randrange(2)}])",
            ]
            run(weir, f"{chance.choice(faults)}\nadvanceSimTime(3s)")
        results = [run(weir, f"advanceSimTime(5s)\n{on_node(text, leader)}") for text in ending(pipeline)]
        run(weir, "checkSimInvariants()")
        compare(seed, weir, results)


def test_every_kind_of_engine_takes_part() -> None:
    with Process() as weir:
        names = set(run(weir, 'exec name from defs("create%Engine")'))
    scripts = "".join(Pipeline(seed, is_saved=True).script() for seed in range(300))
    # Event processing and data views have no snapshots, and the third is a former name.
    assert {name for name in names if f"{name}(" not in scripts} == {
        "createCEPEngine",
        "createDataViewEngine",
        "createEqualJoinEngine",
    }
