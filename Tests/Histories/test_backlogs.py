"""A pipeline that gets its rows as backlogs keeps every row that it keeps in a live feed, with the same value.

A history sends the same rows through two runs of one random pipeline. The first gets each row at once. The second is
stopped several times, and gets the rows of each pause as a backlog. The last engine lists the rows of its windows.
"""

import random

import pytest

from process import Process
from running import seeds

KEYS = "ABCDE"
LEFT = "`time`sym`id, [TIMESTAMP, SYMBOL, LONG]"
RIGHT = "`time`sym`w, [TIMESTAMP, SYMBOL, LONG]"
MATCHED = "matchingColumn=`sym, timeColumn=`time"
PAIR, SUM = "metrics=<[id, w as v]>", "metrics=<[id, sum(w) as v]>"
# The kind of each join, and its arguments.
JOINS = [
    ("Asof", f"{PAIR}, {MATCHED}"),
    ("Asof", f"{PAIR}, {MATCHED}, delayedTime=300"),
    ("Window", f"window=-900:200, {SUM}, {MATCHED}, maxDelayedTime=700"),
    ("Asof", f"{PAIR}, {MATCHED}, delayedTime=1500"),
    ("Window", f"window=0:0, {SUM}, {MATCHED}"),
    ("Equal", f"{PAIR}, {MATCHED}"),
    ("Nearest", f"kNearest=2, {SUM}, {MATCHED}"),
    ("Asof", f"{PAIR}, {MATCHED}, sortByTime=true"),
    ("LeftSemi", f"{PAIR}, matchingColumn=`time`sym"),
]
LISTED = 'defg listed(id, v) { return concat(string(id) + ":" + string(v), " ") }'
# The arguments of each window, and its key.
WINDOWS = [
    ("", ""),
    (", keyColumn=`sym, forceTriggerTime=500", "sym"),
    (", keyColumn=`sym, forceTriggerTime=2500", "sym"),
]


class Graph:
    SHAPES = ["direct", "map", "buffer", "both parallel", "left parallel", "no join", "reordered"]

    def __init__(self, join: tuple[str, str], window: tuple[str, str], chance: random.Random):
        left, right = f'g.source("trades", {LEFT})', f'g.source("quotes", {RIGHT})'
        shape = chance.choice(self.SHAPES)
        if shape == "map":
            left, right = left + ".map(t -> t)", right + '.map(t -> t).buffer("passed")'
        if shape == "reordered":
            left, right = left + ".map(t -> select * from t order by id desc)", right + ".map(t -> t[isort(t.sym)])"
        if shape in ("both parallel", "left parallel", "no join"):
            left += ".parallelize(`sym, 3)"
        if shape == "both parallel":
            right += ".parallelize(`sym, 3)"
        step = f".{join[0][0].lower()}{join[0][1:]}JoinEngine(quotes, {join[1]})"
        if shape == "no join":
            step = ".reactiveStateEngine(<[time, id, cumsum(id) as v]>, `sym)"
        step += ".sync()" if "parallelize" in left else '.buffer("joined")' if shape == "buffer" else ""
        self.setup = [
            f'g = createStreamGraph("g"); quotes = {right}',
            f"joined = {left}{step}",
            f'out = joined.timeSeriesEngine(1000, 1000, <listed(id, v) as kept>, `time{window[0]}).sink("windows")',
            'g.submit({"enable": true})',
            "trades = orca_table.trades; quotes = orca_table.quotes; windows = orca_table.windows",
        ]
        self.stop = ['stopStreamGraph("g")']

    def start(self, chance: random.Random) -> list[str]:
        return ['startStreamGraph("g")']


class ByHand:
    def __init__(self, join: tuple[str, str], window: tuple[str, str], chance: random.Random):
        shapes = f"table(1:0, {LEFT}), table(1:0, {RIGHT})"
        columns = "`time`sym`kept, [TIMESTAMP, SYMBOL, STRING]" if window[1] else "`time`kept, [TIMESTAMP, STRING]"
        is_direct = chance.random() < 0.7
        self.setup = [
            f'setStreamingMode("{chance.choice(["sync", "async", "async"])}")',
            f"enableTableShareAndPersistence(streamTable(1:0, {LEFT}), `trades)",
            f"enableTableShareAndPersistence(streamTable(1:0, {RIGHT}), `quotes)",
            "share streamTable(1:0, `time`sym`id`v, [TIMESTAMP, SYMBOL, LONG, LONG]) as joined",
            f"windows = table(1:0, {columns})",
            f"bars = createTimeSeriesEngine(`bars, 1000, 1000, <listed(id, v)>, joined, windows, `time{window[0]})",
            "subscribeTable(, `joined, `bars, 0, bars, true)",
            f"matcher = create{join[0]}JoinEngine(`matcher, {shapes}, {'bars' if is_direct else 'joined'}, {join[1]})",
            "def feed(isLeft, rows) { appendForJoin(getStreamEngine(`matcher), isLeft, rows) }",
            "def nested(isLeft, rows) { feed(isLeft, rows) }",
            "def named(name, isLeft, rows) { appendForJoin(getStreamEngine(name), isLeft, rows) }",
            'def computed(isLeft, rows) { named("match" + "er", isLeft, rows) }',
            "def chosen(inputs, isLeft, rows) { inputs[int(!isLeft)].append!(rows) }",
            *self.start(chance),
        ]
        self.stop = [f"unsubscribeTable(, `{name}, `join, false)" for name in ("trades", "quotes")]

    def start(self, chance: random.Random) -> list[str]:
        lines = []
        for name, side, is_left in chance.sample([("trades", "Left", "true"), ("quotes", "Right", "false")], 2):
            handlers = [f"get{side}Stream(matcher)", f"appendForJoin{{matcher, {is_left}}}", f"feed{{{is_left}}}"]
            handlers += [f"nested{{{is_left}}}", f"named{{`matcher, {is_left}}}", f"computed{{{is_left}}}"]
            handlers.append(f"chosen{{(getLeftStream(matcher), getRightStream(matcher)), {is_left}}}")
            lines.append(f"subscribeTable(, `{name}, `join, -2, {chance.choice(handlers)}, true, persistOffset=true)")
        return lines


def events(chance: random.Random) -> list[tuple[int, str, str]]:
    """The time, the table and the values of each row. Some keys are rare, and some rows have a partner."""
    found, time = [], 0
    for number in range(1, 61):
        time += chance.choice([10, 50, 200, 200, 600])
        key = chance.choices(KEYS, [8, 6, 3, 1, 1])[0]
        for table in chance.choice([["trades"], ["quotes"], ["quotes", "trades"]]):
            found.append((time, table, f"timestamp({time}), `{key}, {number}"))
    return found


def kept_rows(pipeline: Graph | ByHand, rows: list, pauses: list[range], is_paced: bool, chance: random.Random):
    """Only a simulated clock can keep the pace of the rows, which the timers of a join depend on."""
    lines = [LISTED, *pipeline.setup]
    for index, (time, table, values) in enumerate(rows):
        if any(index == pause.start for pause in pauses):
            lines += pipeline.stop
        is_live = not any(index in pause for pause in pauses)
        if is_paced and is_live and index > 0:
            lines.append(f"sleep({time - rows[index - 1][0]})")
        lines.append(f"tableInsert({table}, {values})" + "; flushStreaming()" * is_live)
        if any(index == pause.stop - 1 for pause in pauses):
            lines += [*pipeline.start(chance), "flushStreaming()"]
    # Later rows of all keys release the rows that wait, and then close their windows.
    for time in (100_000, 200_000, 300_000):
        batch = f"table(take(timestamp({time}), 5) as time, `{'`'.join(KEYS)} as sym, take(0, 5) as x)"
        lines += [f"tableInsert({table}, {batch}); flushStreaming()" for table in ("quotes", "trades")]
    with Process(options=("--simulate",) * is_paced) as weir:
        answers = weir.run(*lines, "exec kept from windows")
        story = "\n".join([*weir.script, weir.notices()])
    assert not any(answer.error for answer in answers), f"{[a.error for a in answers if a.error]}\n{story}"
    return [row for window in answers[-1].data for row in window.split() if not row.startswith("0:")], story


# With the fixed seed, the first handler to subscribe has both inputs of the join, and writes to one.
@pytest.mark.parametrize("form", [Graph, ByHand])
@pytest.mark.parametrize("seed", [*seeds(27), 920017])
def test_a_backlog_keeps_the_rows_of_a_live_feed(seed: int, form: type) -> None:
    chance = random.Random(f"backlogs {seed}")
    join, rows = JOINS[seed % len(JOINS)], events(chance)
    pipeline = form(join, chance.choice(WINDOWS), chance)
    cuts = sorted(chance.sample(range(len(rows) + 1), 4))
    pauses = [range(len(rows))] if chance.random() < 0.3 else [range(*cuts[:2]), range(*cuts[2:])]
    is_paced = "delayedTime" in join[1] or chance.random() < 0.3
    live, _ = kept_rows(pipeline, rows, [], is_paced, chance)
    replayed, story = kept_rows(pipeline, rows, pauses, is_paced, chance)
    assert live, story
    assert len(set(replayed)) == len(replayed), story
    assert not set(live) - set(replayed), story


@pytest.mark.optimised
@pytest.mark.parametrize("workers", [1, 3])
@pytest.mark.parametrize("left", ["", ".parallelize(`sym, 3)"])
def test_a_backlog_on_disk_is_merged_by_time(left: str, workers: int) -> None:
    """The sources are read in many parts of different lengths in time, and a checkpoint comes in between."""
    join = f"asofJoinEngine(quotes, {PAIR}, {MATCHED}, delayedTime=50)" + ".sync()" * bool(left)
    keys = f"`{'`'.join(KEYS)}"
    with Process(settings={"subExecutors": workers}) as weir:
        answers = weir.run(
            f'g = createStreamGraph("g"); quotes = g.source("quotes", {RIGHT}, cacheSize=1000)',
            f'out = g.source("trades", {LEFT}, cacheSize=1000){left}.{join}'
            '.timeSeriesEngine(100000, 100000, <[count(id) as n, sum(id != v) as wrong]>, `time).sink("windows")',
            'g.submit({"enable": true}); stopStreamGraph("g")',
            f"""for (k in 0:30) {{
                i = k * 30000 + 0..29999
                appendOrcaStreamTable("quotes", table(timestamp(i) as time, {keys}[i % 5] as sym, i as w))
                i = i[i % 3 == 0]
                appendOrcaStreamTable("trades", table(timestamp(i) as time, {keys}[i % 5] as sym, i as id))
            }}""",
            'def interrupt() { startStreamGraph("g"); sleep(20); stopStreamGraph("g") }',
            'interrupt(); startStreamGraph("g"); flushStreaming()',
            "select sum(n), sum(wrong) from orca_table.windows",
        )
        assert [answer.error for answer in answers if answer.error] == []
        assert answers[-1].data == [(266_667, 0)], weir.notices()
