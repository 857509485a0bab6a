"""Single rows that wait are joined. Wherever they are cut, values, order, errors and counts are those of single calls.

A handler of another table holds the worker while a script appends the rows of one cut, so that they all wait. The
reference is a process in which neither `joinedRows` nor `writerDelivery` is on.
"""

import os
import random

import pytest

from damaged_home import weir

SEED = int(os.environ.get("WEIR_TEST_SEED", "1"))
ROUNDS = max(1, round(float(os.environ.get("WEIR_TEST_SCALE", "1"))))
ROWS = 90
BIG = 2**62

START = """
names = `time`sym`price`qty; types = [TIMESTAMP, SYMBOL, DOUBLE, LONG]
def make(columns) { return table(1:0, `time`sym`price`qty, [TIMESTAMP, SYMBOL, DOUBLE, LONG]).append!(columns) }
def apart(a, b) { gap = a - b; return 1000 * gap \\ (a + b) }
defg spread(price, qty) { return max(price) - min(price) + first(qty * 4) % 7 }
def record(mutable sizes, msg) { sizes.append!(table([size(msg)] as n)) }
share streamTable(1:0, [`n], [INT]) as gate
door = syncDict(STRING, BOOL)
def hold(door, msg) { do { sleep(1) } while (!door[`open]) }
go
topic = subscribeTable(tableName=`gate, actionName=`hold, handler=hold{door})
def feed(mutable door, targets, rows, sides, ends, breaks) {
  start = 0
  for (end in ends) {
    door[`open] = false
    if (end > start + 1) tableInsert(gate, 1)
    first = start
    for (i in start:end) {
      if (i + 1 < end && !breaks[i]) continue
      target = targets[sides[first]]; target.append!(rows[first:(i + 1)]); first = i + 1
    }
    door[`open] = true
    flushStreaming()
    start = end
  }
}
def dump(rows) { for (column in rows.values()) print(toStdJson(column)) }
"""

REACTIVE = "createReactiveStateEngine(`{name}, <[time, {metrics}]>, {source}, {out}, `sym{more})"
WINDOWS = "createTimeSeriesEngine(`e, {size}, 2000, <[{metrics}]>, a, outputTable=out, timeColumn=`time, {more})"
BY_KEY = "sym:SYMBOL time:TIMESTAMP x:DOUBLE y:LONG"
BY_TIME = "time:TIMESTAMP sym:SYMBOL x:DOUBLE y:LONG"


def subscribe(handler, table="a", action="s"):
    return f"\ntopic = subscribeTable(tableName=`{table}, actionName=`{action}, handler={handler}, msgAsTable=true)"


def reactive(metrics, more="", name="e", source="a", out="out"):
    return f"\n{name} = " + REACTIVE.format(name=name, metrics=metrics, source=source, out=out, more=more)


def windows(metrics, size=2000, more=""):
    return "\ne = " + WINDOWS.format(metrics=metrics, size=size, more="keyColumn=`sym" + more) + subscribe("append!{e}")


SIDES = subscribe("appendForJoin{e, true}") + subscribe("appendForJoin{e, false}", "b")
PAIRS = "<[a.price - b.price, a.qty + b.qty * 2]>"
LOOKUP = "\ndef h(known, msg) { out.append!(select time, sym, price * w, qty * w from ej(msg, known, `sym)) }"
LOOKUP += subscribe("h{known}")
SECOND = "\nmiddle = table(1:0, names, types)" + reactive("msum(price, 3), cumsum(qty)", name="f", source="middle")
TURNED = "\nmiddle = table(1:0, `sym`time`price`qty, [SYMBOL, TIMESTAMP, DOUBLE, LONG])"

# The columns of `out`, and the pipeline. Each of these has to join its rows.
JOINED = {
    "table": (BY_TIME, subscribe("out")),
    "narrower table": ("time:TIMESTAMP sym:SYMBOL x:DOUBLE y:INT", subscribe("append!{out}")),
    "query": (
        BY_TIME,
        "def h(mutable t, least, msg) { t.append!(select time, sym, price / 3, qty * 2 from msg where price > least) }"
        + subscribe("h{out, 20}"),
    ),
    "insert": (
        BY_TIME,
        "def h(msg) { insert into out select time, sym, apart(price, 2), qty from msg }" + subscribe("h"),
    ),
    "lookup": (BY_TIME, "known = keyedTable(`sym, table(`k1`k2`k3`k4 as sym, 1 2 3 4 as w))" + LOOKUP),
    "reactive": (BY_KEY, reactive("apart(ema(price, 3), mavg(price, 4)), cumsum(qty)") + subscribe("e")),
    "failing before the states": (BY_KEY, reactive("mstd(price, 3), prev(qty * 2)") + subscribe("tableInsert{e}")),
    "failing after the states": (BY_KEY, reactive("cummax(price), prev(qty) * 2") + subscribe("e")),
    "filter": (BY_KEY, reactive("price, prev(qty) * 2", ", filter=<price > prev(price)>") + subscribe("e")),
    "narrower output": (BY_KEY.replace("LONG", "INT"), reactive("price, qty") + subscribe("e")),
    "chain": (
        BY_KEY,
        TURNED
        + reactive("msum(price, 3), prev(qty) * 2 + qty * 2", name="f", source="middle")
        + reactive("ratios(price), qty", out="f")
        + subscribe("e"),
    ),
    "chain through a table": (
        BY_KEY,
        "\nshare streamTable(1:0, names, types) as middle\ngo"
        + reactive("msum(price, 3), qty * 2", name="f", source="middle")
        + subscribe("f", "middle")
        + windows("avg(price), max(qty)", 6000).replace("outputTable=out", "outputTable=middle"),
    ),
    "tumbling": (BY_TIME, windows("wavg(price, qty), max(qty) * 2")),
    "sliding": (BY_TIME, windows("std(price), max(qty * 2)", 6000)),
    "delayed": (BY_TIME, windows("sum(price), count(qty)", 4000, ", acceptedDelay=1500")),
    "forced": (BY_TIME, windows("sum(price), min(qty)", more=", forceTriggerTime=1000")),
    "filled": (BY_TIME, windows("last(price), max(qty) * 2", more=', fill="ffill"')),
    "own aggregate": (BY_TIME, windows("spread(price, qty), last(qty)", 4000)),
    "windows into an engine": (
        BY_KEY,
        SECOND + windows("avg(price), max(qty)", 6000).replace("outputTable=out", "outputTable=f"),
    ),
    "as-of join": (BY_TIME, f"e = createAsofJoinEngine(`e, a, b, out, {PAIRS}, `sym, `time)" + SIDES),
    "sorted as-of join": (
        BY_TIME,
        f"e = createAsofJoinEngine(`e, a, b, out, {PAIRS}, `sym, `time, sortByTime=true)" + SIDES,
    ),
    "window join": (
        BY_TIME,
        "e = createWindowJoinEngine(`e, a, b, out, 0:0, <[sum(b.price), max(b.qty) * 2]>, `sym, `time)" + SIDES,
    ),
    "window join into an engine": (
        BY_KEY,
        SECOND
        + "\ne = createWindowJoinEngine(`e, a, b, f, -3000:500, <[avg(b.price), count(b.qty)]>, `sym, `time, "
        + "maxDelayedTime=600)"
        + SIDES,
    ),
}
SECTIONS = "e = createCrossSectionalEngine(`e, <[sym, price - avg(price), qty * 2]>, a, out, `sym, "
SECTIONS += "timeColumn=`time, useSystemTime=false, "
# These write as often as single calls do.
OTHERS = {
    "sections by count": (BY_TIME, SECTIONS + 'triggeringPattern="keyCount", triggeringInterval=3)' + subscribe("e")),
    "sections by time": (
        BY_TIME,
        SECTIONS + 'triggeringPattern="dataInterval", triggeringInterval=3000)' + subscribe("e"),
    ),
    "sections by batch": (BY_TIME, SECTIONS + 'triggeringPattern="perBatch")' + subscribe("e")),
    "updated windows": (BY_TIME, windows("sum(price), count(qty)", more=", updateTime=0")),
    "two writers of a table": (
        BY_KEY,
        reactive("price, qty") + subscribe("e") + reactive("-price, qty", name="f") + subscribe("f", action="t"),
    ),
    "a reader between the rows": (
        BY_KEY,
        reactive("price, qty")
        + subscribe("e")
        + "\ndef h(msg) { tableInsert(sizes, size(out)) }"
        + subscribe("h", "b"),
    ),
    "aggregating handler": (
        BY_TIME,
        "def h(msg) { out.append!(select time, sym, price - avg(price), size(qty) from msg) }" + subscribe("h"),
    ),
    "lookup of several rows": (BY_TIME, "known = table(`k1`k2`k2`k4 as sym, 1 2 3 4 as w)" + LOOKUP),
    "handler with a limit": (BY_TIME, "def h(msg) { out.append!(select top 1 * from msg) }" + subscribe("h")),
    "a table with the name of a column": (
        BY_KEY,
        "share streamTable(out[0:0]) as Time\ngo\ndef ahead(x) { return x + size(Time) }"
        + reactive("ahead(price), qty", out="Time")
        + subscribe("out", "Time")
        + subscribe("e"),
    ),
    "function of each row": (
        BY_KEY,
        "def half(x) { if (x[0] > 50) return 5; return 2.5 }" + reactive("half(price) / 2, qty") + subscribe("e"),
    ),
}
STREAM = "share streamTable(1:0, {columns}) as out\ngo\n"
WATCHED = "topic = subscribeTable(tableName=`out, actionName=`{}, handler=record{{sizes}}, msgAsTable=true)\n"
OUTPUTS = {
    "plain": STREAM,
    "stored": "enableTableShareAndPersistence(streamTable(1:0, {columns}), `out, asynWrite=false)\ngo\n",
    "watched": STREAM + WATCHED.format("one").replace("{sizes}", "{{sizes}}"),
    "watched twice": STREAM + (WATCHED.format("one") + WATCHED.format("two")).replace("{sizes}", "{{sizes}}"),
    "keyed": "share keyedTable(`sym, 1:0, {columns}) as out\ngo\n",
    "purged": "enableTableShareAndCachePurge(streamTable(1:0, {columns}), `out, 1000)\ngo\n",
}
SOURCES = [
    "share streamTable(1:0, names, types) as {}",
    "enableTableShareAndPersistence(table=streamTable(1:0, names, types), tableName=`{})",
    "share keyedStreamTable(`price, 1:0, names, types) as {}",
]
REPORT = """
dump(select * from out); dump(sizes)
dump(select topic, processedMsgCount, lastMsgId, failedMsgCount, lastFailedMsgId, lastErrMsg
  from getStreamingStat().subWorkers where topic not like "%gate%" order by topic)
stats = getStreamEngineStat()
for (kind in sort(stats.keys())) {
  shown = columnNames(stats[kind])
  shown = shown[shown in `name`numRows`numDropped`numGroups`lastErrMsg`leftTableNumRows]
  for (name in shown) print(toStdJson(stats[kind][name]))
}
"""


def rows(chance, has_sides, are_single=False):
    """Some rows are late, and some of the later ones have a quantity whose double overflows."""
    times, now = [], 0
    for _ in range(ROWS):
        now += chance.choice([0, 0, 0, 500, 1000])
        times.append(max(0, now - chance.choice([0] * 9 + [2500])))
    keys = [f"k{chance.randrange(5)}" for _ in times]
    prices = [chance.uniform(1, 100) for _ in times]
    quantities = [BIG if row >= 40 and chance.random() < 0.1 else chance.randrange(1, 100) for row in range(ROWS)]
    sides = [chance.randrange(2) if has_sides else 0 for _ in times]
    ends = sorted({ROWS, 1, 2, 40, *(chance.randrange(1, ROWS) for _ in range(chance.randrange(1, 8)))})
    table = f"make(table(timestamp({times}) as time, {keys} as sym, {prices} as price, long({quantities}) as qty))"
    # Half of the feeds also have messages of several rows.
    share = 1 if are_single else chance.choice([1, 0.4])
    breaks = [int(chance.random() < share) for _ in times]
    return f"\nfeed(door, (a, b), {table}, {sides}, {ends}, {breaks})\n"


def run(folder, script, *settings):
    folder.mkdir()
    (folder / "weir.cfg").write_text("\n".join(settings))
    (folder / "script.dos").write_text(script)
    done = weir("--home", folder / "home", "--config", folder / "weir.cfg", folder / "script.dos")
    assert done.returncode == 0, done.stderr
    failures = sorted(line for line in done.stderr.replace(str(folder), "").splitlines() if line.startswith("weir:"))
    stored = sum(path.stat().st_size for path in (folder / "home").rglob("*out/*") if path.is_file())
    return (done.stdout.splitlines(), failures), stored


def compare(folder, chance, name, output, are_single=False):
    """Returns the bytes of a stored output with joined rows, and with single ones."""
    words, pipeline = (JOINED | OTHERS)[name]
    names, types = zip(*(word.split(":") for word in words.split()), strict=True)
    script = (
        START
        + "".join(chance.choice(SOURCES).format(table) + "\n" for table in "ab")
        + "share table(1:0, [`n], [INT]) as sizes\ngo\n"
        + OUTPUTS[output].format(columns=f"{list(names)}, [{', '.join(types)}]")
        + pipeline
        + rows(chance, "tableName=`b" in pipeline, are_single)
        + REPORT
    )
    folder.mkdir()
    single, single_bytes = run(folder / "single", script, "disabledShortcuts=joinedRows,writerDelivery")
    joined, joined_bytes = run(folder / "joined", script)
    assert joined == single, folder
    assert single[0][0] != "[]", "the pipeline has results"
    return joined_bytes, single_bytes


@pytest.mark.parametrize("name", JOINED | OTHERS)
def test_joined_rows_equal_single_calls(tmp_path, name):
    for number in range(ROUNDS):
        chance = random.Random(f"{SEED} {name} {number}")
        # A subscriber after a filter could not tell apart the results of messages with several rows.
        joined, single = compare(tmp_path / f"stored{number}", chance, name, "stored", "through a table" in name)
        # A stored table has a record for each append.
        assert joined < single or name in OTHERS, "no rows were joined"
        output = chance.choice([kind for kind in OUTPUTS if kind != "stored"])
        if name != "a reader between the rows" or "watched" not in output:
            compare(tmp_path / f"other{number}", chance, name, output)


WINDOW_STEP = ".timeSeriesEngine(4000, 2000, <[avg(price) as price, max(qty * 1) as qty]>, `time, false, `sym)"
STATE_STEP = ".reactiveStateEngine(<[time, msum(price, 2) as x, prev(qty) * 2 + qty * 2 as y]>, `sym)"
FILTER_STEP = ".map(rows -> select time, sym, apart(price, 2) as price, qty * 2 as qty from rows where price > 30)"
RIGHT = 'g.source("b", names, types)'
ASOF_STEP = f".asofJoinEngine({RIGHT}, <[a.price - b.price as price, a.qty + b.qty * 2 as qty]>, `sym, `time)"
GRAPHS = {
    "engines": WINDOW_STEP + STATE_STEP,
    "query": FILTER_STEP,
    "query before engines": FILTER_STEP + WINDOW_STEP + STATE_STEP,
    "query after windows": WINDOW_STEP + ".map(above{40})",
    "as-of join": ASOF_STEP,
    "as-of join before an engine": ASOF_STEP + STATE_STEP,
    "window join": f".windowJoinEngine({RIGHT}, 0:0, <[sum(b.price) as x, max(b.qty) * 2 as y]>, `sym, `time)",
}
GRAPH = """
def above(least, rows) {{ return select * from rows where price > least }}
g = createStreamGraph("g")
last_ = g.source("a", names, types){steps}.sink("out", asyncWrite=false)
g.submit()
a = orca_table.a; b = orca_table.{right}; out = orca_table.out; sizes = table([0] as n)
"""


@pytest.mark.parametrize("name", GRAPHS)
def test_a_graph_has_the_results_and_the_failed_rows_of_single_calls(tmp_path, name):
    failed = "dump(select kind, step, row from orca_table.g_failed order by step, kind, row)\n"
    has_sides = RIGHT in GRAPHS[name]
    graph = GRAPH.format(steps=GRAPHS[name], right="b" if has_sides else "a")
    for number in range(2 * ROUNDS):
        script = START + graph + rows(random.Random(f"{SEED} {number}"), has_sides) + REPORT + failed
        single, single_bytes = run(tmp_path / f"single{number}", script, "disabledShortcuts=joinedRows,writerDelivery")
        joined, joined_bytes = run(tmp_path / f"joined{number}", script)
        assert joined == single
        assert joined_bytes < single_bytes, "no rows were joined"
