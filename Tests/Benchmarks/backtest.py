"""Times a crossing of moving averages in Weir and in `backtrader`, and checks that both make the same trades.

`python Tests/Benchmarks/backtest.py .build/release/weir [SYMBOLS] [DAYS]`; the interpreter needs backtrader and pandas.
Weir uses matching mode 1, backtrader its cheat-on-close. Both times cover the run, without reading the CSV file.
"""

import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import Any

import backtrader
import numpy as np
import pandas as pd

CASH = 1e12
SCRIPT = """
def initialize(mutable context) {
    Backtest::subscribeIndicator(context.engine, "kline", {fast: <mavg(close, 10)>, slow: <mavg(close, 30)>})
}
def onBar(mutable context, msg, indicator) {
    // backtrader books an order at the next bar, and so drops those of the last day.
    if (context.tradeDate == context.lastDay) return
    for (sym in msg.keys()) {
        means = indicator[sym]
        if (isNull(means.slow)) continue
        held = Backtest::getPosition(context.engine, sym).longPosition
        direction = 0
        if (held == 0 and means.fast > means.slow) direction = 1
        else if (held > 0 and means.fast < means.slow) direction = 3
        if (direction == 0) continue
        Backtest::submitOrder(context.engine, (sym, context.tradeTime, 5, msg[sym].close, 100, direction))
    }
}
bars = loadText(args()[0])
config = {startDate: min(bars.tradeTime), endDate: max(bars.tradeTime), strategyGroup: "stock", dataType: 4,
    cash: double(args()[2]), matchingMode: 1, context: {lastDay: max(bars.tradeTime)}}
start = now(true)
engine = Backtest::createBacktester("crossing", config, {initialize: initialize, onBar: onBar})
Backtest::appendQuotationMsg(engine, bars)
Backtest::appendEndMarker(engine)
print((now(true) - start) / 1e9)
fills = select symbol, int(date(tradeTime)) as day, iif(direction == 1, tradeQty, -tradeQty) as qty, tradePrice
    from Backtest::getTradeDetails(engine) where orderStatus in 0 1
saveText(fills, args()[1])
"""
Trade = tuple[str, int, int, float]


class Crossing(backtrader.Strategy):
    def __init__(self) -> None:
        average = backtrader.indicators.SMA
        self.means = [(data, average(data, period=10), average(data, period=30)) for data in self.datas]
        self.fills: list[Trade] = []

    def next(self) -> None:
        for data, fast, slow in self.means:
            held = self.getposition(data).size
            if held == 0 and fast[0] > slow[0]:
                self.buy(data, size=100)
            elif held > 0 and fast[0] < slow[0]:
                self.sell(data, size=100)

    def notify_order(self, order: Any) -> None:
        if order.status == order.Completed:
            day = (pd.Timestamp(backtrader.num2date(order.executed.dt)) - pd.Timestamp(0)).days
            self.fills.append((order.data._name, day, int(order.executed.size), round(order.executed.price, 4)))


def make_bars(symbols: int, days: int) -> pd.DataFrame:
    """Prices have eight decimals, so that no two means are equal but for rounding."""
    closes = (50 * np.exp(np.random.default_rng(1).normal(0, 0.02, (days, symbols)).cumsum(axis=0))).round(8).ravel()
    names = np.tile([f"S{index:04}" for index in range(symbols)], days)
    times = np.repeat(pd.bdate_range("2010-01-04", periods=days), symbols)
    prices = dict.fromkeys(["open", "low", "high", "close"], closes)
    return pd.DataFrame({"symbol": names, "tradeTime": times, **prices, "volume": 1_000_000})


def run_weir(binary: str, bars: pd.DataFrame) -> tuple[float, list[Trade]]:
    with tempfile.TemporaryDirectory() as directory:
        source, target = Path(directory, "bars.csv"), Path(directory, "fills.csv")
        bars.to_csv(source, index=False, date_format="%Y.%m.%d")
        command = [binary, "-c", SCRIPT, str(source), str(target), str(CASH)]
        seconds = float(subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout)
        return seconds, [(*row[:3], round(row[3], 4)) for row in pd.read_csv(target).itertuples(index=False)]


def run_backtrader(bars: pd.DataFrame) -> tuple[float, list[Trade]]:
    cerebro = backtrader.Cerebro(stdstats=False)
    cerebro.broker.set_cash(CASH)
    cerebro.broker.set_coc(True)
    for name, rows in bars.groupby("symbol"):
        frame = rows.set_index("tradeTime")[["open", "high", "low", "close", "volume"]]
        cerebro.adddata(backtrader.feeds.PandasDirectData(dataname=frame, openinterest=-1), name=name)
    cerebro.addstrategy(Crossing)
    start = time.perf_counter()
    [strategy] = cerebro.run()
    return time.perf_counter() - start, strategy.fills


def main(binary: str, symbols: str = "500", days: str = "2500") -> None:
    bars = make_bars(int(symbols), int(days))
    (ours, our_trades), (theirs, their_trades) = run_weir(binary, bars), run_backtrader(bars)
    print(f"{len(bars):,} bars: Weir {ours:.2f} s, backtrader {theirs:.2f} s, ratio {ours / theirs:.3f}")
    pairs = zip(sorted(our_trades), sorted(their_trades), strict=False)
    if len(our_trades) != len(their_trades) or any(a[:3] != b[:3] or abs(a[3] - b[3]) > 2e-4 for a, b in pairs):
        sys.exit(f"the trades differ: {len(our_trades)} and {len(their_trades)}")
    print(f"the same {len(our_trades):,} trades")


if __name__ == "__main__":
    main(*sys.argv[1:])
