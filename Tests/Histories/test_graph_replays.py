"""A stream graph keeps the same rows, whether it gets them live, as a backlog, or again after a kill.

A history draws a graph in which sources and branches meet in buffers, and functions reorder their batches. Its last
engine lists the rows of its windows. The model is a list of the rows that were sent: each is in the window of its time,
unless it was late in its source.
"""

import random

import pytest

from process import Process
from running import seeds, swarm

COLUMNS = "`time`sym`id, [TIMESTAMP, SYMBOL, LONG], asyncWrite=false"
KEYS = "ABCD"
FEATURES = {"union": 1, "branches": 1, "reorder": 1, "late": 1, "kill": 1, "parallel": 1, "new graph": 1}
FUNCTIONS = """defg listed(id) { return concat(string(id), " ") }
def byKey(rows) { return select time, sym, id from ej(table(`D`C`B`A as sym), rows, `sym) }
def nested(rows) { return byKey(rows) }
def backwards(rows) { return rows[reverse(til(size(rows)))] }
def inPlace(rows) { own = select * from rows; own.sortBy!(`id, false); return own }"""
REORDERINGS = [
    ".map(byKey)",
    ".map(nested)",
    ".map(backwards)",
    ".udfEngine(inPlace)",
    ".map(rows -> select * from rows context by sym)",
    ".map(rows -> select * from rows order by time desc)",
    ".map(rows -> rows[isort(rows.time, false)])",
    ".map(rows -> select * from rows order by id % 3, id desc)",
    ".map(rows -> unionAll(rows[rows.id % 2 == 0], rows[rows.id % 2 == 1]))",
]
STATE = ".reactiveStateEngine(<[time, id, cumsum(id) as total]>, `sym).map(rows -> select time, sym, id from rows)"


class Pipeline:
    """The text of a random graph, with `@` for the suffix of its name and of the tables that it writes."""

    def __init__(self, chance: random.Random, features: set[str]):
        self.chance, self.features = chance, features
        self.sources = [f"feed{index}" for index in range(chance.randint(2, 3) if "union" in features else 1)]
        lines, streams = ['g = createStreamGraph("g@")'], []
        for name in self.sources:
            lines.append(f'{name} = g.source("{name}", {COLUMNS}){self.steps()}')
            if "branches" in features and chance.random() < 0.7:
                streams += [f"{name}.map(rows -> select * from rows where id % 2 = {rest})" for rest in (0, 1)]
            else:
                streams.append(name)
        while len(streams) > 1:
            count = chance.randint(2, len(streams))
            table = f"met{len(lines)}@"
            first, *others = [stream + self.steps() for stream in streams[:count]]
            lines += [f'out = {other}.keyedSink("{table}", `id)' for other in others]
            lines.append(f'union{len(lines)} = {first}.keyedBuffer("{table}", `id)')
            streams = [*streams[count:], lines[-1].split()[0]]
        window = '.timeSeriesEngine(1000, 1000, <listed(id) as kept>, `time).keyedSink("windows@", `time)'
        self.text = "\n".join([*lines, f"out = {streams[0]}{self.steps()}{window}", 'g.submit({"enable": true})'])

    def steps(self) -> str:
        choices = ["", "", STATE, *REORDERINGS * ("reorder" in self.features)]
        steps = "".join(self.chance.choice(choices) for _ in range(self.chance.randint(0, 2)))
        if "parallel" in self.features and self.chance.random() < 0.3:
            return f".parallelize(`sym, 2){steps or STATE}.sync()"
        return steps


def batch(source: str, time: int, rows: list[tuple[str, int]]) -> str:
    keys, ids = ", ".join(f"`{key}" for key, _ in rows), ", ".join(str(number) for _, number in rows)
    columns = f"take(timestamp({time}), {len(rows)}) as time, [{keys}] as sym, long([{ids}]) as id"
    return f'appendOrcaStreamTable("{source}", table({columns}))'


def windows(weir: Process, suffix: str = "") -> dict[int, list[int]]:
    answer = weir.run("flushStreaming()", f"select long(time), kept from orca_table.windows{suffix}")[-1]
    assert answer.error is None, answer.error
    return {end: sorted(map(int, kept.split())) for end, kept in answer.data}


@pytest.mark.parametrize("seed", seeds(30))
def test_a_replay_gives_the_rows_of_a_live_feed(seed: int) -> None:
    chance = random.Random(f"replays {seed}")
    features = set(swarm(chance, FEATURES, always=[["union", "reorder", "branches"][seed % 3]]))
    # The copies of a step keep their own order, so a late row of one may pass the later rows of another.
    features -= {"parallel"} if "late" in features else set()
    pipeline = Pipeline(chance, features)
    graph = pipeline.text.replace("@", "")
    expected: dict[int, list[int]] = {}
    with Process(settings={"subExecutors": chance.choice([1, 3])}) as weir:

        def run(*texts: str) -> None:
            errors = [answer.error for answer in weir.run(*texts) if answer.error]
            assert not errors, "\n".join([*errors, *weir.script])

        run(FUNCTIONS, graph)
        is_running, time, number = True, 10_000, 0
        for _ in range(6):
            lines = []
            for _ in range(chance.randint(3, 12)):
                time += chance.choice([0, 100, 300, 700])
                source = chance.choice(pipeline.sources)
                # A late row follows rows of both branches of its source.
                is_late = "late" in features and chance.random() < 0.15
                rows = [(chance.choice(KEYS), number := number + 1) for _ in range(chance.randint(1 + is_late, 3))]
                expected.setdefault(time // 1000 * 1000 + 1000, []).extend(each for _, each in rows)
                lines.append(batch(source, time, rows) + "; flushStreaming()" * is_running)
                if is_late:
                    late = batch(source, time - chance.choice([2000, 2100, 4000]), [("A", number := number + 1)])
                    lines.append(late + "; flushStreaming()" * is_running)
            run(*lines)
            event = chance.choice(["toggle", "toggle", "checkpoint", *["kill", "kill", "exit"] * ("kill" in features)])
            if event == "checkpoint":
                run('takeOrcaCheckpoint("g")' if is_running else "1")
            elif event == "toggle":
                run('stopStreamGraph("g")' if is_running else 'startStreamGraph("g"); flushStreaming()')
                is_running = not is_running
            else:
                if event == "kill" and not is_running:
                    weir.kill_during('startStreamGraph("g"); flushStreaming()', chance.random() * 0.1)
                weir.restart(kill=event == "kill")
                run(FUNCTIONS, graph, "flushStreaming()")
                is_running = True
        if not is_running:
            run('startStreamGraph("g"); flushStreaming()')
        run(batch(pipeline.sources[0], time + 5000, [("A", number + 1)]))
        assert windows(weir) == expected, "\n".join([*weir.script, weir.notices()])
        if "new graph" in features:
            run(pipeline.text.replace("@", "2"))
            assert windows(weir, "2") == expected, "\n".join([*weir.script, weir.notices()])


@pytest.mark.parametrize("seed", seeds(6))
def test_the_bars_of_two_feeds_keep_their_rows_in_one_buffer(seed: int) -> None:
    """A quiet key gets its bar after later bars of other keys, so the bars of one feed are not in the order of time."""
    chance = random.Random(f"bars {seed}")
    bars = ".timeSeriesEngine(100, 100, <last(id) as id>, `time, keyColumn=`sym)"
    graph = f"""g = createStreamGraph("g")
      out = g.source("east", {COLUMNS}){bars}.keyedSink("bars", `id)
      out = g.source("west", {COLUMNS}){bars}.keyedBuffer("bars", `id){chance.choice(["", *REORDERINGS])}
        .timeSeriesEngine(300, 300, <listed(id) as kept>, `time, keyColumn=`sym).sink("windows")
      g.submit({{"enable": true}})"""
    times = sorted(chance.sample(range(5000), 80)) + [10_000 * step for step in (1, 2, 3) for _ in range(8)]
    rows = [
        batch(chance.choice(["east", "west"]), time, [(chance.choices(KEYS, [6, 3, 1, 1])[0], number)])
        for number, time in enumerate(times)
    ]

    def kept(*lines: str) -> set[str]:
        with Process() as weir:
            answers = weir.run(FUNCTIONS, graph, *lines, "flushStreaming()", "exec kept from orca_table.windows")
            assert [answer.error for answer in answers if answer.error] == []
            return {row for window in answers[-1].data for row in window.split() if int(row) < 80}

    live = kept(*[row + "; flushStreaming()" for row in rows])
    assert live and live <= kept('stopStreamGraph("g")', *rows, 'startStreamGraph("g")')


@pytest.mark.optimised
@pytest.mark.parametrize("workers", [1, 3])
def test_backlogs_on_disk_are_merged_through_a_stop_and_a_kill(workers: int) -> None:
    source = f"{COLUMNS}, cacheSize=1000"
    graph = f"""g = createStreamGraph("g")
      out = g.source("east", {source}).keyedSink("both", `id, cacheSize=1000)
      out = g.source("west", {source}).map(byKey).keyedBuffer("both", `id)
        .timeSeriesEngine(100000, 100000, <count(id) as n>, `time).keyedSink("windows", `time)
      g.submit({{"enable": true}})"""
    fill = """for (k in 0:30) {
        i = long(k * 30000 + 0..29999)
        rows = table(timestamp(i) as time, `A`B`C`D[i % 4] as sym, i as id)
        appendOrcaStreamTable("east", select * from rows where id % 3 = 0)
        appendOrcaStreamTable("west", select * from rows where id % 3 != 0)
      }"""
    with Process(settings={"subExecutors": workers}) as weir:
        answers = weir.run(FUNCTIONS, graph, 'stopStreamGraph("g")', fill)
        weir.kill_during('startStreamGraph("g"); flushStreaming()', 0.1)
        weir.restart()
        answers += weir.run(
            FUNCTIONS,
            f'def interrupt() {{ {graph}; sleep(20); stopStreamGraph("g") }}',
            'interrupt(); startStreamGraph("g"); flushStreaming()',
            "exec n from orca_table.windows",
        )
        assert [answer.error for answer in answers if answer.error] == []
        assert answers[-1].data == [100_000] * 8, weir.notices()
