"""Replays a day of snapshots in Weir and in `hftbacktest`, and checks that both make the same trades.

`python Tests/Benchmarks/snapshots.py .build/release/weir [SYMBOLS] [STEPS]`; the interpreter needs hftbacktest and
pandas. The strategy buys 100 shares when the best bid is much larger than the best offer, and sells them in the
opposite case. Both figures are the least processor time of three replays, without reading files and without Numba's
compilation.
"""

import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import Any

import hftbacktest as hft
import numpy as np
import pandas as pd
from numba import njit

LEVELS = 5
ROUNDS = 3
STEP_NANOSECONDS = 3_000_000_000
SCRIPT = """
def onSnapshot(mutable context, msg, indicator) {
    bid = msg.bidQty[0]
    offer = msg.offerQty[0]
    if (bid <= 20 * offer and offer <= 20 * bid) return
    held = Backtest::getPosition(context.engine, msg.symbol).longPosition
    if (bid > offer and held == 0) {
        Backtest::submitOrder(context.engine, (msg.symbol, context.tradeTime, 5, msg.offerPrice[0], 100, 1))
    } else if (offer > bid and held > 0) {
        Backtest::submitOrder(context.engine, (msg.symbol, context.tradeTime, 5, msg.bidPrice[0], 100, 3))
    }
}
def processorSeconds() { return sum(long(split(readLine(file("/proc/self/stat")), " ")[13 14])) / 100.0 }
def prices(t, cents) { return unifiedCall(fixedLengthArrayVector, loop(add{t.bid}, cents)) / 100.0 }
def quantities(t, names) { return long(unifiedCall(fixedLengthArrayVector, loop(column{t}, names))) }
t = loadText(args()[0])
n = int(args()[1])
snapshots = table(symbol(t.symbol) as symbol, symbol(take("XSHE", size(t))) as symbolSource,
    2024.03.04T09:30:00.000 + t.step * 3000 as timestamp, t.bid / 100.0 as lastPrice,
    take(1000.0, size(t)) as upLimitPrice, take(0.01, size(t)) as downLimitPrice, long(t.volume) as totalBidQty,
    long(t.volume) as totalOfferQty, prices(t, -til(n)) as bidPrice, quantities(t, "bidQty" + string(til(n))) as bidQty,
    prices(t, 1..n) as offerPrice, quantities(t, "offerQty" + string(til(n))) as offerQty,
    take(50.0, size(t)) as prevClosePrice)
config = {startDate: 2024.03.04, endDate: 2024.03.05, strategyGroup: "stock", dataType: 1, cash: 1e9}
for (attempt in 1..int(args()[2])) {
    start = processorSeconds()
    engine = Backtest::createBacktester("imbalance" + attempt, config, {onSnapshot: onSnapshot})
    Backtest::appendQuotationMsg(engine, snapshots)
    Backtest::appendEndMarker(engine)
    seconds = processorSeconds() - start
    count = exec count(*) from Backtest::getTradeDetails(engine) where tradeQty > 0
    cents = round(100 * (Backtest::getAvailableCash(engine) - 1e9))
    print(string(seconds) + " " + string(count) + " " + string(cents))
}
"""
# The processor time, the number of trades, and the change of the cash in cents.
Result = tuple[float, int, int]


def make_snapshots(symbols: int, steps: int) -> pd.DataFrame:
    """The best bid is in cents, and moves by at most one in a step. The offers begin one cent above it."""
    random = np.random.default_rng(1)
    columns: dict[str, Any] = {
        "symbol": np.tile([f"S{index:04}" for index in range(symbols)], steps),
        "step": np.repeat(np.arange(steps), symbols),
        "bid": (5000 + random.integers(-1, 2, (steps, symbols)).cumsum(axis=0)).ravel(),
    }
    for name in ["volume", *(f"{side}Qty{level}" for side in ("bid", "offer") for level in range(LEVELS))]:
        columns[name] = 100 * random.integers(1, 100, symbols * steps)
    return pd.DataFrame(columns)


def run_weir(binary: str, snapshots: pd.DataFrame) -> Result:
    with tempfile.TemporaryDirectory() as directory:
        path = Path(directory, "snapshots.csv")
        snapshots.to_csv(path, index=False)
        command = [binary, "--home", ":memory:", "-c", SCRIPT, str(path), str(LEVELS), str(ROUNDS)]
        lines = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout.splitlines()
    return min((float(seconds), int(count), int(cash)) for seconds, count, cash in map(str.split, lines))


def events_of(rows: pd.DataFrame) -> np.ndarray:
    """For each snapshot its trade, the removal of the levels that it may have left, and its levels."""
    bid = rows["bid"].to_numpy()
    buy, sell = hft.DEPTH_EVENT | hft.BUY_EVENT, hft.DEPTH_EVENT | hft.SELL_EVENT
    move = np.diff(bid, prepend=bid[0])
    parts = [(hft.TRADE_EVENT | hft.SELL_EVENT, bid, rows["volume"])]
    parts += [(buy, np.where(move < 0, bid + 1, bid - LEVELS), 0)]
    parts += [(sell, np.where(move > 0, bid, bid + 1 + LEVELS), 0)]
    parts += [(buy, bid - level, rows[f"bidQty{level}"]) for level in range(LEVELS)]
    parts += [(sell, bid + 1 + level, rows[f"offerQty{level}"]) for level in range(LEVELS)]
    events = np.zeros((len(rows), len(parts)), hft.event_dtype)
    for index, (kind, cents, quantity) in enumerate(parts):
        events["ev"][:, index] = kind | hft.EXCH_EVENT | hft.LOCAL_EVENT
        events["px"][:, index] = cents / 100
        events["qty"][:, index] = quantity
    events["exch_ts"] = events["local_ts"] = (1 + rows["step"].to_numpy()[:, None]) * STEP_NANOSECONDS
    is_needed = np.ones(events.shape, bool)
    is_needed[move == 0, 1:3] = False
    return events[is_needed]


@njit
def trade(market: Any, symbols: int, steps: int) -> None:
    order = 0
    market.elapse(STEP_NANOSECONDS // 2)
    for _ in range(steps):
        for asset in range(symbols):
            depth = market.depth(asset)
            bid, offer = depth.bid_qty_at_tick(depth.best_bid_tick), depth.ask_qty_at_tick(depth.best_ask_tick)
            if bid <= 20 * offer and offer <= 20 * bid:
                continue
            held = market.position(asset)
            market.clear_inactive_orders(asset)
            order += 1
            if bid > offer and held == 0:
                market.submit_buy_order(asset, order, depth.best_ask, 100, hft.GTC, hft.LIMIT, False)
            elif offer > bid and held > 0:
                market.submit_sell_order(asset, order, depth.best_bid, 100, hft.GTC, hft.LIMIT, False)
        market.elapse(STEP_NANOSECONDS)


def run_hftbacktest(feeds: list[np.ndarray], steps: int) -> Result:
    assets = [
        hft.BacktestAsset()
        .data([events])
        .linear_asset(1.0)
        .constant_order_latency(0, 0)
        .risk_adverse_queue_model()
        .no_partial_fill_exchange()
        .trading_value_fee_model(0.0, 0.0)
        .tick_size(0.01)
        .lot_size(100)
        .roi_lb(30.0)
        .roi_ub(70.0)
        for events in feeds
    ]
    market = hft.ROIVectorMarketDepthBacktest(assets)
    start = time.process_time()
    trade(market, len(feeds), steps)
    seconds = time.process_time() - start
    states = [market.state_values(asset) for asset in range(len(feeds))]
    result = seconds, sum(state.num_trades for state in states), round(100 * sum(state.balance for state in states))
    market.close()
    return result


def main(binary: str, symbols: str = "100", steps: str = "4800") -> None:
    snapshots = make_snapshots(int(symbols), int(steps))
    feeds = [events_of(rows) for _, rows in snapshots.groupby("symbol")]
    # The first replay compiles the strategy.
    run_hftbacktest([feeds[0]], 1)
    ours, theirs = run_weir(binary, snapshots), min(run_hftbacktest(feeds, int(steps)) for _ in range(ROUNDS))
    print(
        f"{len(snapshots):,} snapshots: Weir {ours[0]:.2f} s, hftbacktest {theirs[0]:.2f} s, "
        f"ratio {ours[0] / theirs[0]:.2f}"
    )
    if ours[1:] != theirs[1:]:
        sys.exit(f"the trades and the cash differ: {ours[1:]} and {theirs[1:]}")
    print(f"the same {ours[1]:,} trades and the same cash")


if __name__ == "__main__":
    main(*sys.argv[1:])
