import Testing
import Weir
import WeirHost

/// A strategy makes and cancels random orders on random bars, in every group, period and matching mode. The script
/// keeps its own books from `onTrade`, and compares them with the account in every callback.
@Suite struct BacktestAccountTests {
  @Test(arguments: [false, true], [3, 4]) func accountsAddUpAndNoFillPrecedesItsOrder(
    isFutures: Bool, dataType: Int
  ) throws {
    for round in 0..<Scale.rounds(3) {
      let seed = (Int(Scale.seed % 1000) * 1000 + round) * 10 + dataType
      let settings = "seed = \(seed); isFutures = \(isFutures); dataType = \(dataType); mode_ = \(round % 3 + 1)\n"
      let faults = try Session().evaluate(settings + Self.script)?.text
      #expect(faults == "none", "WEIR_TEST_SEED=\(Scale.seed): \(settings)")
    }
  }

  private static let script = """
    def pick(values) { return rand(values, 1)[0] }
    def expect(mutable context, name, holds) { if (!(holds == true)) context["faults"] += name + " " }
    def check(mutable context) {
      now_ = Backtest::getTotalPortfolios(context.engine)
      held = Backtest::getPosition(context.engine)
      prices = Backtest::getLastPrice(context.engine)
      value = 0.0
      for (row in held) {
        net = row.longPosition - row.shortPosition
        expect(context, "position", net == context.lots[row.symbol] and min(row.longPosition, row.shortPosition) >= 0)
        value += net * prices[row.symbol] * context.multiplier
      }
      expect(context, "equity", abs(now_.totalEquity - (20000 + context.flow + value - context.fees)) < 0.000001)
      expect(context, "fees", abs(now_.totalFee - context.fees) < 0.000001)
      expect(context, "profit", abs(now_.totalPnl - (now_.realizedPnl + now_.floatingPnl - now_.totalFee)) < 0.000001)
      if (context.isFutures) return
      expect(context, "parts", abs(now_.totalEquity - now_.cash - now_.frozenFunds - now_.totalMarketValue) < 0.000001)
      expect(context, "overdraft", now_.cash > -0.000001 and now_.frozenFunds > -0.000001)
    }
    def order(mutable context, sym, price) {
      time = context.tradeTime + pick(-60000 0 0 0 60000)
      type_ = pick(5 5 5 0); limit_ = price + pick(-0.3 0 0.3); qty = pick(100 200 700 150)
      made = string(long(context.tradeTime))
      if (context.isFutures) msg = (sym, "X", time, type_, limit_, 0.0, qty, pick(1..4), pick(0 0 1 2))
      else msg = (sym, time, type_, limit_, qty, pick(1 1 3 3 2))
      Backtest::submitOrder(context.engine, msg, made)
    }
    def onBar(mutable context, msg, indicator) {
      check(context)
      for (sym in msg.keys()) order(context, sym, msg[sym].close)
      if (pick(0..5) == 0) Backtest::cancelOrder(context.engine, pick(`A`B`C))
    }
    def beforeTrading(mutable context) { check(context); order(context, "A", 10.0) }
    def afterTrading(mutable context) {
      check(context)
      expect(context, "lapse", size(Backtest::getOpenOrders(context.engine)) == 0)
    }
    def onTrade(mutable context, trades) {
      for (trade in trades) {
        sign_ = iif(trade.direction in 1 4, 1, -1)
        context["lots"][trade.symbol] += sign_ * trade.tradeQty
        context["flow"] -= sign_ * trade.tradeQty * trade.tradePrice * context.multiplier
        context["fees"] += trade.totalFee
      }
      check(context)
    }
    setRandomSeed(seed)
    steps = 0..23
    perDay = iif(dataType == 4, 1, 8)
    times = 2024.03.04T10:00:00.000 + steps / perDay * 86400000l + steps % perDay * 60000
    bars = table(take(`A`B`C, 72) as symbol, stretch(times, 72) as tradeTime, 9.5 + rand(1.0, 72) as open,
      9.5 + rand(1.0, 72) as close, rand(0 900 3000, 72) as volume)
    bars = select *, min(open, close) - 0.1 as low, max(open, close) + 0.1 as high from bars
    terms = table(`A`B`C as symbol, 2.0 2 2 as multiplier, 0.2 0.2 0.2 as marginRatio, 0.01 0.001 0 as commission,
      1 2 1 as deliveryCommissionMode)
    own = {faults: "", flow: 0.0, fees: 0.0, lots: dict(`A`B`C, 0l 0l 0l),
      isFutures: isFutures, multiplier: 1 + isFutures}
    config = {startDate: 2024.03.04, endDate: 2024.12.31, strategyGroup: iif(isFutures, "futures", "stock"),
      cash: 20000.0, commission: 0.001, tax: 0.002, dataType: dataType, matchingMode: mode_, context: own}
    callbacks = {beforeTrading: beforeTrading, onBar: onBar, onTrade: onTrade, afterTrading: afterTrading}
    engine = Backtest::createBacktester("random", config, callbacks, false, terms)
    Backtest::appendQuotationMsg(engine, bars[0:30]); Backtest::appendQuotationMsg(engine, bars[30:])
    Backtest::appendEndMarker(engine)
    &context = Backtest::getContextDict(engine)
    fills = select * from Backtest::getTradeDetails(engine) where orderStatus in 0 1
    expect(context, "few fills", size(fills) >= 3)
    expect(context, "early", all(fills.tradeTime >= fills.sendTime and long(fills.tradeTime) >= long(fills.label)))
    orders = select sum(tradeQty) <= first(orderQty) as fits from fills group by orderId
    expect(context, "overfilled", all(orders.fits))
    if (dataType == 3 and mode_ == 1) expect(context, "same bar", all(long(fills.tradeTime) > long(fills.label)))
    if (dataType == 3 and mode_ < 3) {
      taken = select sum(tradeQty) as qty, min(tradePrice) as least, max(tradePrice) as most
        from fills group by symbol, tradeTime
      met = ej(taken, bars, `symbol`tradeTime)
      expect(context, "beyond the bar", size(met) == size(taken) and all(met.qty <= 0.2 * met.volume))
      expect(context, "beyond the prices", all(met.least >= met.low and met.most <= met.high))
    }
    iif(context.faults == "", "none", context.faults)
    """
}
