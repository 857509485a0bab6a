"""Seeded books and orders, in backtests and in the simulator, against the model of snapshot_model.py."""

import json
import os
import random
import subprocess
from collections import Counter
from fractions import Fraction

import pytest
from snapshot_model import BUY, SELL, Model, Order, Snapshot

from conftest import BINARY

SEEDS = range(12 * int(os.environ.get("WEIR_TEST_SCALE", "1")))
SYMBOLS = ["000001.XSHE", "000002.XSHE"]
DAY = 86_400_000
START = 19_786 * DAY + 36_000_000  # 2024.03.04T10:00:00
CASH, HELD, COMMISSION, TAX = 1e8, 1_000_000, 0.0003, 0.001
# A row may carry the order that the strategy submits at it, or the type 6, which cancels the orders of its symbol.
STRATEGY = """
def initialize(mutable context) {
    context["seen"] = array(STRING, 0)
    Backtest::subscribeIndicator(context.engine, "snapshot", {mean: <mavg(lastPrice, 3)>})
}
def note(mutable context, values) {
    account = [Backtest::getTotalPortfolios(context.engine).totalEquity, Backtest::getAvailableCash(context.engine)]
    context.seen.append!(string(long(context.tradeTime)) + " " + concat(string(values <- account), " "))
}
def onSnapshot(mutable context, msg, indicator) {
    note(context, [indicator.mean, msg.lastPrice])
    if (msg.type == 6) Backtest::cancelOrder(context.engine, msg.symbol)
    else if (msg.qty > 0) {
        order = (msg.symbol, context.tradeTime, msg.type, msg.price, msg.qty, msg.side > 0 ? 1 : 3)
        Backtest::submitOrder(context.engine, order)
    }
}
def onBar(mutable context, msg) { for (bar in msg.values()) note(context, [bar.high, bar.low, bar.close]) }
def onTimer(mutable context) { note(context, Backtest::getLastPrice(context.engine).values()) }
def backtest(name, config, rows) {
    callbacks = {initialize: initialize, onSnapshot: onSnapshot, onBar: onBar, onTimer: dict([10:00:20], [onTimer])}
    engine = Backtest::createBacktester(name, config, callbacks)
    // The results must not depend on how the rows are divided among calls.
    for (part in cut(til(size(rows)), 17)) Backtest::appendQuotationMsg(engine, rows[part])
    return engine
}
def fillsOf(details) {
    return select orderId, long(tradeTime) as time, long(round(100 * tradePrice)) as cents, tradeQty from details
        where orderStatus in 0 1
}
def show(values) { print(toStdJson(values)) }
"""
BACKTEST = """
engine = backtest("whole", config, rows)
Backtest::appendEndMarker(engine)
show(fillsOf(Backtest::getTradeDetails(engine)).values())
show([Backtest::getAvailableCash(engine)])
show(Backtest::getPosition(engine).longPosition)
"""
SIMULATOR = """
use MatchingEngineSimulator
orders = table(1:0, `symbol`timestamp`orderType`price`orderQty`direction`orderId,
    [STRING, TIMESTAMP, INT, DOUBLE, LONG, INT, LONG])
config["matchingMode"] = config.dataType
config["dataType"] = 1
engine = createMatchEngine("simulator", "XSHE", config, rows, dict(STRING, STRING), orders, dict(STRING, STRING))
columns = getOrderDetailsOutputSchema(engine)
details = table(1:0, columns.name, columns.typeString)
setOrderDetailsOutput(engine, details)
for (index in til(size(rows))) {
    insertMsg(engine, rows[index:(index + 1)], 1)
    row = rows[index]
    ids = row.type == 6 ? getOpenOrders(engine, row.symbol).orderId : take(0, row.qty > 0 ? 1 : 0)
    direction = row.side > 0 ? 1 : 2
    for (id in ids) insertMsg(engine, (row.symbol, row.timestamp, row.type, row.price, row.qty, direction, id), 2)
}
show(fillsOf(details).values())
"""


def draw(seed):
    """Returns a model without orders, and for each row a snapshot with (type, side, price, quantity)."""
    rng = random.Random(seed)
    ratios = [Fraction(1), Fraction(1, 2), Fraction(12, 100)]
    latency = rng.choice([0, 0, 500, 3000])
    model = Model(seed % 2 == 1, rng.choice(ratios), rng.choice([*ratios, 0]), rng.choice([2, 10]), latency, 100)
    rows, mids = [], dict.fromkeys(SYMBOLS, 1000)
    for time in (START + day * DAY + step * 3000 for day in range(2) for step in range(25)):
        for symbol in rng.sample(SYMBOLS, rng.randint(1, 2)):
            mid = mids[symbol] = mids[symbol] + rng.randint(-2, 2)
            book = {
                side: [(mid - side * gap, rng.randint(1, 2500)) for gap in sorted(rng.sample(range(1, 10), 7))]
                for side in (BUY, SELL)
            }
            trades = [(mid + rng.randint(-3, 3), rng.randint(1, 2000)) for _ in range(rng.randint(1, 4))]
            volume = {side: rng.randint(0, 6000) for side in (BUY, SELL)}
            side = rng.choice([BUY, SELL])
            quantity = 100 * rng.randint(1, 40) if side == BUY else rng.randint(1, 4000)
            action = (rng.choice([5] * 12 + [0, 1, 2, 3, 4, 6]), side, mid + rng.randint(-4, 4), quantity)
            rows.append((Snapshot(symbol, time, trades[-1][0], book, volume, trades), action))
    return model, rows


def play(model, rows):
    for index, (snapshot, (kind, side, price, quantity)) in enumerate(rows):
        if index and snapshot.time // DAY != rows[index - 1][0].time // DAY:
            model.end_day()
        model.quote(snapshot)
        if kind == 6:
            model.cancel(snapshot.symbol, snapshot.time)
        else:
            limit = price if kind == 5 else None
            model.submit(Order(len(model.orders) + 1, snapshot.symbol, snapshot.time, kind, side, limit, quantity))


def script_of(model, rows):
    def ladder(prefix, lists):
        ends = f"cumsum({[len(levels) for levels in lists]})"
        prices, quantities = ([level[part] for levels in lists for level in levels] for part in (0, 1))
        return [
            f"arrayVector({ends}, {prices} / 100.0) as {prefix}Price",
            f"arrayVector({ends}, long({quantities})) as {prefix}Qty",
        ]

    snapshots, actions = zip(*rows, strict=True)
    columns = [
        f"{json.dumps([each.symbol for each in snapshots])} as symbol",
        f"timestamp({[each.time for each in snapshots]}) as timestamp",
        f"{[each.last for each in snapshots]} / 100.0 as lastPrice",
        f"{[each.volume[BUY] for each in snapshots]} as totalBidQty",
        f"{[each.volume[SELL] for each in snapshots]} as totalOfferQty",
        *ladder("bid", [each.book[BUY] for each in snapshots]),
        *ladder("offer", [each.book[SELL] for each in snapshots]),
        *ladder("trade", [each.trades for each in snapshots]),
        *(
            f"{[action[index] for action in actions]} as {name}"
            for index, name in ((0, "type"), (1, "side"), (3, "qty"))
        ),
        f"{[action[2] for action in actions]} / 100.0 as price",
    ]
    return f"""{STRATEGY}
rows = table({", ".join(columns)})
held = table({json.dumps(SYMBOLS)} as symbol, take({HELD}, 2) as longPosition, 9.0 9 as costPrice, 9.0 9 as closePrice)
config = {{startDate: 2024.03.04, endDate: 2024.03.05, strategyGroup: "stock", dataType: {1 + model.uses_trades},
    cash: {CASH}, commission: {COMMISSION}, tax: {TAX}, setLastDayPosition: held, frequency: 10000,
    orderBookMatchingRatio: {float(model.book_ratio)}, matchingRatio: {float(model.volume_ratio)},
    depth: {model.depth}, latency: {model.latency}}}
"""


def run(script):
    done = subprocess.run([BINARY, "-"], input=script, capture_output=True, text=True, timeout=120)
    assert done.returncode == 0, done.stderr
    return [json.loads(line) for line in done.stdout.splitlines()]


@pytest.mark.parametrize("seed", SEEDS)
def test_fills_cash_and_positions_are_those_of_the_model(seed):
    model, rows = draw(seed)
    fills, [cash], positions, simulated = run(script_of(model, rows) + BACKTEST + SIMULATOR)
    play(model, rows)
    assert len(model.fills) > 10
    assert list(zip(*fills, strict=True)) == model.fills
    assert simulated == fills
    own_cash, own_positions, taken = CASH, dict.fromkeys(SYMBOLS, HELD), Counter()
    for number, time, cents, quantity in zip(*fills, strict=True):
        order = model.orders[number - 1]
        own_cash -= cents * quantity / 100 * (order.side + COMMISSION + TAX * (order.side == SELL))
        own_positions[order.symbol] += order.side * quantity
        taken[order.symbol, time, order.side] += quantity
        assert time > order.time + model.latency or time == order.time and model.latency == 0
    assert cash == pytest.approx(own_cash, abs=1e-3)
    assert positions == list(own_positions.values())
    for snapshot, _ in rows:
        for side in (BUY, SELL):
            book = model.book_ratio * sum(quantity for _, quantity in snapshot.book[-side][: model.depth])
            traded = sum(quantity for _, quantity in snapshot.trades)
            volume = traded if model.uses_trades else model.volume_ratio * snapshot.volume[-side]
            assert taken[snapshot.symbol, snapshot.time, side] <= book + volume


@pytest.mark.parametrize("seed", SEEDS[::3])
def test_what_a_strategy_sees_does_not_depend_on_later_snapshots(seed):
    model, rows = draw(seed)
    cut = START + random.Random(seed).choice([0, DAY]) + 3000 * (7 + seed % 15)
    other = [row for row in rows if row[0].time < cut] + [row for row in draw(seed + 1000)[1] if row[0].time >= cut]
    seen = [
        run(script_of(model, each) + 'show(Backtest::getContextDict(backtest("a", config, rows)).seen)')[0]
        for each in (rows, other)
    ]
    early = [[line for line in lines if int(line.split()[0]) < cut] for lines in seen]
    assert early[0] == early[1] and len(early[0]) > 7
    assert seen[0] != seen[1]
