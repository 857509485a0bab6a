"""Each row counts once while a data directory is restarted, killed and restored under changing addresses."""

import random
import shutil
import subprocess

import pytest

from process import ANSWER_SECONDS, BINARY, Process
from running import seeds

SITES = [None, "localhost:8850:standby", "127.0.0.1:8848:local8848", "localhost:8848:other"]
TABLES = """enableTableShareAndPersistence(streamTable(1:0, `id`v, [LONG, LONG]), `ticks, asynWrite=false)
enableTableShareAndPersistence(keyedStreamTable(`id, 1:0, `id`v, [LONG, LONG]), `totals, asynWrite=false)"""
RESUME = "subscribeTable(tableName=`ticks, actionName=`sums, offset=-2, persistOffset=true, msgAsTable=true, handler="
# For each kind of pipeline its script, its source and its results.
PIPELINES = {
    "graph": (
        """g = createStreamGraph("sums")
        g.source("ticks", `id`v, [LONG, LONG]).reactiveStateEngine(<[id, cumsum(v) as v]>).keyedSink("totals", `id)
        g.submit({"enable": true})""",
        'useOrcaStreamTable("ticks", t -> t)',
        "orca_table.totals",
    ),
    "engine": (
        f"""{TABLES}
        engine = createReactiveStateEngine(`sums, <[id, cumsum(v)]>, ticks, totals, snapshotDir=getHomeDir(),
            snapshotIntervalInMsgCount=4)
        {RESUME}engine)""",
        "ticks",
        "totals",
    ),
    # Its output has no key, so a row that is delivered again shows.
    "handler": (
        f"""{TABLES.replace("keyedStreamTable(`id, ", "streamTable(")}
        def addUp(rows) {{
            before = nullFill(exec max(v) from objByName(`totals), 0)
            objByName(`totals).append!(select id, cumsum(v) + before as v from rows)
        }}
        {RESUME}addUp)""",
        "ticks",
        "totals",
    ),
}


def run(weir: Process, text: str):
    (answer,) = weir.run(text)
    assert not answer.error, "\n".join([answer.error, *weir.script])
    return answer.data if answer.values else None


def restore_a_backup(weir: Process) -> None:
    weir.script.append("// a backup replaces the home")
    command = [BINARY, "backup", "--home", "home", "copy"]
    subprocess.run(command, cwd=weir.directory, check=True, capture_output=True, timeout=ANSWER_SECONDS)
    shutil.rmtree(weir.directory / "home")
    (weir.directory / "copy").rename(weir.directory / "home")


@pytest.mark.parametrize("kind", PIPELINES)
@pytest.mark.parametrize("seed", seeds(3))
def test_addresses_change_no_result(seed: int, kind: str) -> None:
    chance = random.Random(f"addresses {seed}")
    script, source, results = PIPELINES[kind]
    expected: list[int] = []
    with Process() as weir:
        for _ in range(5):
            run(weir, script)
            for _ in range(chance.randint(1, 5)):
                value = chance.randint(1, 9)
                run(weir, f"tableInsert({source}, {len(expected)}, {value}); flushStreaming()")
                expected.append(value + (expected[-1] if expected else 0))
            assert run(weir, f"exec v from {results}") == expected, "\n".join([*weir.script, weir.notices()])
            # The tables of a graph are written in the background, and a stop makes them durable.
            is_killed = chance.random() < 0.5
            if is_killed and kind == "graph":
                run(weir, 'stopStreamGraph("sums")')
            weir.stop(is_killed)
            if chance.random() < 0.4:
                restore_a_backup(weir)
            site = chance.choice(SITES)
            weir.restart(settings={"localSite": site} if site else {})
        assert "warning" not in weir.notices()
