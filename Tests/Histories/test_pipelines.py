"""Pipelines that meet restarts, kills, full disks and power cuts must have the results of an undisturbed run."""

import json
import os
import random
import time

import pytest

from pipelines import Pipeline, rows
from process import Process
from running import FIRST_SEED, SCALE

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
    return "\n".join(appending(source, chance.randint(1, 5), chance.randint(1, 6)) for source in pipeline.sources)


def ending(pipeline: Pipeline) -> list[str]:
    rest = "\n".join(appending(source, 1, ROW_COUNT) for source in pipeline.sources)
    queries = [f"select * from {sink} order by sym, time" for sink in pipeline.sinks]
    return [f"{rest}\nflushStreaming(); flushStreaming(); 0", *queries]


def compare(seed: int, weir: Process, results: list) -> None:
    plain = Pipeline(seed, is_saved=False)
    with Process() as other:
        run(other, start(plain))
        expected = [run(other, text) for text in ending(plain)]
    story = "\n".join([*weir.script, weir.notices()])
    assert any(expected), story
    assert results == expected, story
    assert "[partial-checkpoint]" not in story and "have not finished" not in story, story


@pytest.mark.parametrize("seed", SEEDS)
def test_kills_and_full_disks(seed: int) -> None:
    chance, pipeline = random.Random(f"faults {seed}"), Pipeline(seed, is_saved=True)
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
        compare(seed, weir, [run(weir, text) for text in ending(pipeline)])


def on_node(text: str) -> str:
    return f"runScriptOnNode(`NODE1, {json.dumps(text)})"


@pytest.mark.parametrize("seed", SEEDS)
def test_power_cuts(seed: int) -> None:
    """The disk of a simulated node loses what was not synced."""
    chance, pipeline = random.Random(f"power {seed}"), Pipeline(seed, is_saved=True)
    with Process() as weir:
        run(weir, f"cluster = createSimCluster(1, seed={seed})\n{on_node(start(pipeline))}")
        for _ in range(4):
            run(weir, on_node(f"{writes(pipeline, chance)}\n{writes(pipeline, chance)}"))
            run(weir, f"crashDataNode(`NODE1, `power)\nstartDataNode(`NODE1)\n{on_node(start(pipeline))}")
        compare(seed, weir, [run(weir, on_node(text)) for text in ending(pipeline)])
