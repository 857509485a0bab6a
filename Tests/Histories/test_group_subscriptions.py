"""A subscription of a Raft group stores each result once, without keys, while its leaders fail in a backlog."""

import json
import random

import pytest

from process import Process
from running import seeds

SETTINGS = '{streamingHAMode: "raft", streamingRaftGroups: "2:NODE1:NODE2:NODE3"}'
TABLES = "for (name in `ticks`copies`doubles`totals) haStreamTable(2, table(1:0, [`v], [LONG]), name, 100000)"
HANDLERS = """def twice(rows) { objByName(`doubles).append!(rows); sleep(3); objByName(`doubles).append!(rows) }
def follow(action, handler) { subscribeTable(, `ticks, action, 0, handler, true, reconnect=true, raftGroup=2) }
sums = createReactiveStateEngine(`sums, <cumsum(v)>, ticks, totals, snapshotDir="saved",
  snapshotIntervalInMsgCount=7, raftGroup=2)
follow(`copy, copies); follow(`twice, twice); follow(`sum, sums)"""


@pytest.mark.parametrize("seed", seeds(3))
def test_each_row_counts_once(seed: int) -> None:
    chance = random.Random(f"group subscriptions {seed}")
    with Process() as weir:

        def run(text: str):
            (answer,) = weir.run(text)
            assert not answer.error, (answer.error, weir.script)
            return answer.data if answer.values else None

        def lead(text: str):
            return run(f"runScriptOnNode(leader(), {json.dumps(text)})")

        run(f"cluster = createSimCluster(3, {SETTINGS}, seed={seed}); advanceSimTime(5s)")
        run("def leader() { return getStreamingLeader(2) }")
        run('nodes = `NODE1`NODE2`NODE3; for (node in nodes) runScriptOnNode(node, "mkdir(`saved)")')
        lead(TABLES)
        lead(HANDLERS)
        for _ in range(4):
            lead(f"for (i in 0:{chance.randint(1, 12)}) ticks.append!(table(take(1l, {chance.choice([1, 3])}) as v))")
            run(f"node = leader(); others = nodes[nodes != node]; advanceSimTime({chance.randint(0, 12)}ms)")
            run(
                chance.choice(
                    [
                        "crashDataNode(node); advanceSimTime(10s); startDataNode(node)",
                        "partitionNetwork([[node], others]); advanceSimTime(10s); healNetwork()",
                        "transferStreamingLeader(2, others[0])",
                    ]
                )
            )
            run("advanceSimTime(20s)")
        count = lead("size(ticks)")
        assert lead("size(copies) join size(doubles)") == [count, 2 * count], weir.script
        assert lead("exec v from totals") == list(range(1, count + 1)), weir.script
        assert "are lost" not in weir.notices()


def test_a_new_leader_gets_the_answer_of_a_read() -> None:
    handler = """def counting(rows) {
      n = exec count(*) from objByName(`doubles)
      objByName(`doubles).append!(rows); sleep(2000); objByName(`copies).append!(table([long(n)] as v))
    }
    topic = subscribeTable(, `ticks, `count, 0, counting, true, reconnect=true, raftGroup=2)
    ticks.append!(table(5l 6l as v))"""
    sizes = 'runScriptOnNode(getStreamingLeader(2), "[size(doubles), size(copies)]")'
    with Process() as weir:
        answers = weir.run(
            f"cluster = createSimCluster(3, {SETTINGS}, seed=1); advanceSimTime(5s); node = getStreamingLeader(2)",
            f"runScriptOnNode(node, {json.dumps(TABLES)}); runScriptOnNode(node, {json.dumps(handler)})",
            f"advanceSimTime(500ms); {sizes}",
            f"crashDataNode(node); advanceSimTime(20s); {sizes}",
            'runScriptOnNode(getStreamingLeader(2), "exec v from copies")',
        )
        assert [answer.error for answer in answers] == [None] * 5
        assert [answer.data for answer in answers[2:]] == [[2, 0], [2, 1], [0]]
