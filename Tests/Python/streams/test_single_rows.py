"""Single rows that go as scalars give the values, types and errors of the plain mode, which makes a table of each."""

import itertools
import random

import pytest

from damaged_home import weir
from test_inlining import ROUNDS, SEED, compare

NUMBERS = ["d", "k", "l", "f", "n", "m", "b", "g", "2", "0", "0.5", "limit", "NULL"]
OTHERS = ["s", "day", '"aa"', "2024.02.01"]
UNARY = ["-{}", "abs({})", "!({})", "round({})", "isNull({})", "sqrt({})", "int({})", "string({})", "weekday({})"]
BINARY = [f"({{}} {sign} {{}})" for sign in "+ - * / \\ % < <= == != && || &".split()] + ["nullFill({}, {})"]
CONDITIONS = ["{} > {}", "{} = {}", "{} != {}", "{} in (1, 2, 4)", "{} in wanted", "{} is null", "{} between 1:3"]
SOURCES = [
    "msg",
    "ej(msg, listed, `s)",
    "lj(msg, listed, `s)",
    "lj(msg, sized, `g`k)",
    "msg inner join listed on msg.s = listed.s",
    "msg left join sized on msg.g = sized.g and msg.k = sized.k",
]
KEYED = """listed = keyedTable(`s, table(symbol(["12", "aa", "zz"]) as s, [1.5, NULL, 3] as w))
sized = keyedTable(`g`k, table(0 1 2 8 8 as g, 1 2 0 3 -2 as k, 1..5 as w))"""
EACH_ROW = """def each{number}(t, mutable listed, sized) {{
  results = []
  for (i in 0:size(t)) {{
    if (i == 30) insert into listed values (`aa, 7)
    limit = i < 40 ? 2 : 2.5; wanted = set(1 2 5); msg = t[i:(i + 1)]
    try {{ results.append!({query}) }} catch (error) {{ results.append!(error) }}
  }}
  return results
}}
{keyed}
each{number}(t, listed, sized)"""


def expression(chance, depth, columns):
    if depth == 0 or chance.random() < 0.25:
        return chance.choice(columns if chance.random() < 0.9 else OTHERS)
    form = chance.choice(chance.choice([UNARY, BINARY, BINARY]))
    return form.format(*(expression(chance, depth - 1, columns) for _ in range(2)))


@pytest.mark.optimised
def test_queries_on_one_row(tmp_path):
    chance, scripts = random.Random(SEED), []
    for number in range(ROUNDS):
        source = chance.choice(SOURCES + ["msg"] * 4)
        columns = [name for name in NUMBERS if " on " not in source or name not in "gk"] + ["w"] * 4 * (source != "msg")
        items = [f"{expression(chance, 2, columns)} as v{index}" for index in range(chance.randint(1, 2))]
        terms = [
            chance.choice(CONDITIONS).format(*(expression(chance, 1, columns) for _ in range(2))) for _ in range(2)
        ]
        where = chance.choice(["", f"where {terms[0]}", f"where {', '.join(terms)}"])
        query = f"{chance.choice(['select day,', 'select', 'exec'])} {', '.join(items)} from {source} {where}"
        scripts.append(EACH_ROW.format(number=number, query=query, keyed=KEYED))
    assert compare(tmp_path, scripts, "normal") < len(scripts) / 20


TIMED = "timeColumn=`time, keyColumn=`s"
# For each receiver the columns of its output, and the call that makes it.
RECEIVERS = [
    ("s time v", "createReactiveStateEngine(`e, <[time, mavg(d, 3) * k]>, shape, out, `s)"),
    ("s time v", "createReactiveStateEngine(`e, <[time, iif(k > 0, d % 2, -d)]>, shape, out, `s, <k != prev(k)>)"),
    ("s time v", "createReactiveStateEngine(`e, <[time, checked(k)]>, shape, out, `s)"),
    ("time s v", f"createTimeSeriesEngine(`e, 8, 4, <sum(iif(k > 0, d * k, 0))>, shape, out, {TIMED})"),
    ("time s v", f"createSessionWindowEngine(`e, 3, <wavg(d, k + 3)>, shape, out, {TIMED})"),
    (
        "time s v",
        f"createCrossSectionalEngine(`e, <[s, d - avg(d)]>, shape, out, {TIMED}, useSystemTime=false, "
        'triggeringPattern="keyCount", triggeringInterval=2)',
    ),
    ("s time v", "out = keyedTable(`s, shape)"),
    ("s time v", "out = table(1:0, `time`s`d`k, [DATETIME, STRING, INT, DOUBLE])"),
    ("s time v", "out = table(1:0, `time`s`d`k, [TIMESTAMP, INT, DOUBLE, INT])"),
]
JOINS = [
    "createAsofJoinEngine(`e, shape, other, out, <d + w>, `s, `time)",
    "createWindowJoinEngine(`e, shape, other, out, 0:0, <d + sum(iif(w > 0, w, 0)) / count(w)>, `s, `time)",
    "createWindowJoinEngine(`e, shape, other, out, -5:0, <max(w) - k>, `s, `time)",
]
TYPES = {"s": "SYMBOL", "time": "TIMESTAMP", "v": "DOUBLE"}
PIPELINE = """rows = select timestamp(rowNo(g) / 2) as time, s, d, {k} as k from t
shape = select time, s, d, int(k) as k from rows where false
other = select time, s, d as w, k as j from shape
// It fails for 5.
@state
def checked(k) {{ return cumsum(k + double(decimal32(1e9 * (k == 5), 2))) }}
share table(1:0, `{names}, [{types}]) as out{number}
out = out{number}
e = {receiver}
share streamTable(rows[0:0]) as source{number}
go
{subscriptions}
for (i in 0:size(rows)) source{number}.append!(rows[i:(i + 1)])
flushStreaming()
select * from out
select processedMsgCount, failedMsgCount, lastErrMsg.regexReplace("^[-0-9.T: ]*", "") as error
  from getStreamingStat().subWorkers where topic like "%/source{number}/%"
try {{ dropStreamEngine(`e) }} catch (missing) {{}}"""


def pipeline(number, output, receiver, handlers, as_table, k):
    subscriptions = [
        f"topic = subscribeTable(, `source{number}, `a{index}, 0, {handler}, {as_table}, hash=0)"
        for index, handler in enumerate(handlers)
    ]
    if receiver.startswith("out = "):
        receiver = f"out\nshare {receiver[6:]} as own{number}\ngo\ne = out = own{number}".replace("e = out =", "out =")
        receiver += "; e = out"
    names, types = "`".join(output.split()), ", ".join(TYPES[name] for name in output.split())
    script = PIPELINE.format(
        number=number, names=names, types=types, receiver=receiver, subscriptions="\n".join(subscriptions), k=k
    )
    return f'setStreamingMode("sync")\n{script}'.replace("checked", f"checked{number}")


@pytest.mark.optimised
@pytest.mark.parametrize("k", ["k", "k * 1.5"])
def test_handlers_that_append(tmp_path, k):
    cases = [
        (output, receiver, [handler], as_table)
        for (output, receiver), handler, as_table in itertools.product(
            RECEIVERS, ["e", "append!{e}", "tableInsert{e}"], ["true", "false"]
        )
    ]
    sides = [["appendForJoin{e, true}", "appendForJoin{e, false}"], ["getRightStream(e)", "getLeftStream(e)"]]
    cases += [("time s v", *rest) for rest in itertools.product(JOINS, sides, ["true", "false"])]
    assert compare(tmp_path, [pipeline(number, *case, k) for number, case in enumerate(cases)], "normal") == 0


WINDOW = """rows = table(timestamp(0 1 2 3 11 12 25) as time, take(`A, 7) as sym, 1 1 100000 1 1 1 1 as qty,
  take("1969.01.01", 2) join "zz" join take("1969.01.01", 4) as day)
out = table(1:0, `time`sym`v, [TIMESTAMP, SYMBOL, LONG])
e = createTimeSeriesEngine(`e, 10, 10, <{}>, rows, out, `time, keyColumn=`sym)
for (i in 0:7) try {{ n = tableInsert(e, rows[i:(i + 1)]) }} catch (error) {{ print(i) }}
out.v"""


@pytest.mark.parametrize("metric", ["sum(qty * qty)", "sum(time > day)"])
def test_a_window_engine_refuses_only_the_row_that_fails(metric):
    assert weir("-c", WINDOW.format(metric)).stdout == "2\n[3,2]\n"


def test_a_reactive_engine_goes_on_after_a_warning_that_is_an_error():
    script = """rows = table(take(`A, 4) as sym, [1.0, 3e10, 1, 1] as x); out = table(1:0, `sym`v, [SYMBOL, INT])
        e = createReactiveStateEngine(`e, <int(cumsum(x))>, rows, out, `sym)
        for (i in 0:4) try { n = tableInsert(e, rows[i:(i + 1)]) } catch (error) { print(i) }
        out.v"""
    assert weir("--warnings-as-errors", "-c", script).stdout == "1\n[1,2,3]\n"


SOURCE = """share streamTable(1:0, `sym`bid`ask, [STRING, INT, INT]) as source
out = table(1:0, `sym`bid`ask, [STRING, INT, INT])
go
def feed(bid) { insert into source values (`A, bid, bid); flushStreaming() }
"""
WARNED = {
    "engine": (
        "too large for INT",
        "e = createReactiveStateEngine(`e, <[bid * ask, 1]>, source, out, `sym)\n"
        "subscribeTable(, `source, `a, 0, e, true); feed(1); feed(2); feed(100000)",
    ),
    "query": ("too large", "def f(m) { return exec q * q from m }\nfor (q in 1 2 3 100000) f(table([q] as q))"),
    "chain": (
        "lost-fraction",
        "e = createReactiveStateEngine(`e, <[bid, ask]>, source, out, `sym)\n"
        "f = createReactiveStateEngine(`f, <[bid \\ 2, ask]>, source, e, `sym)\n"
        "for (bid in 2 4 5) f.append!(table([`A] as sym, [bid] as bid, [1] as ask))",
    ),
    "target": (
        "`bid` goes into `ask`",
        "subscribeTable(, `source, `a, 0, append!{out}, true); feed(1); out.reorderColumns!(`sym`ask`bid); feed(2)",
    ),
}


@pytest.mark.parametrize("name", WARNED)
def test_single_rows_get_the_warnings_of_batches(name):
    warning, script = WARNED[name]
    assert warning in weir("-c", SOURCE + script).stderr
