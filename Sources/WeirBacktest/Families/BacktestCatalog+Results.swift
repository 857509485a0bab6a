import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

// Functions that read the account and the results.
extension BacktestCatalog {
  static let results: [Builtin] = [
    function(
      "getAvailableCash(engine)", summary: "The cash that no position and no open order takes.",
      example: example("Backtest::getAvailableCash(engine)", gives: "8000")
    ) { backtest, _ in .double(backtest.exchange.account.availableCash) },
    function(
      "getLastPrice(engine)", summary: "The last price of each symbol, as a dictionary.",
      example: example("Backtest::getLastPrice(engine).A", gives: "12")
    ) { backtest, _ in
      let prices = try DictionaryObject(keyType: .string, valueType: .double)
      for instrument in backtest.exchange.instruments where instrument.lastPrice != 0 {
        try prices.set(.string(instrument.symbol), .double(instrument.lastPrice))
      }
      return .dictionary(prices)
    },
    function(
      "getPosition(engine, [symbol])", summary: "The positions as a table, or that of one symbol as a dictionary.",
      example: example("Backtest::getPosition(engine).longPosition", gives: "[200]")
    ) { backtest, call in
      guard let instrument = try instrument(call, of: backtest) else {
        return try backtest.layouts.position.table(backtest.exchange.account.instruments)
      }
      return backtest.layouts.position.dictionary(instrument)
    },
    function(
      "getTodayPnl(engine, symbol)", summary: "The profit of one symbol after fees: in all, and since the last close.",
      example: example("Backtest::getTodayPnl(engine, `A).pnl", gives: "400")
    ) { backtest, call in
      guard let instrument = try instrument(call, of: backtest) else { throw call.expected(1, "a symbol") }
      return backtest.layouts.profit.dictionary(instrument)
    },
    function(
      "getTodayTradingStatistics(engine, [symbol])",
      summary: "Today's fills by direction: a table, or for one symbol a dictionary.",
      example: example("Backtest::getTodayTradingStatistics(engine, `B).todayBuyOpenTradeVolume", gives: "0")
    ) { backtest, call in
      let (exchange, layout) = (backtest.exchange, backtest.layouts.statistics)
      if let instrument = try instrument(call, of: backtest) { return layout.dictionary((instrument, exchange.day)) }
      return try layout.table(exchange.account.instruments.map { ($0, exchange.day) })
    },
    function(
      "getDailyTradingStatistics(engine, [symbol])", summary: "The fills of each closed day and symbol, by direction.",
      example: example("Backtest::getDailyTradingStatistics(engine).todayBuyOpenTradeVolume", gives: "[100,100]")
    ) { backtest, call in try rows(of: backtest.dailyStatistics, backtest.layouts.statistics, call) },
    function(
      "getDailyPosition(engine, [symbol])", summary: "The positions that were held or traded on each closed day.",
      example: example("Backtest::getDailyPosition(engine).longPosition", gives: "[100,200]")
    ) { backtest, call in try rows(of: backtest.dailyPositions, backtest.layouts.dailyPosition, call) },
    portfolio("getTotalPortfolios"),
    portfolio("getStockTotalPortfolios"),
    portfolio("getFuturesTotalPortfolios"),
    function(
      "getDailyTotalPortfolios(engine)", summary: "Cash, equity, net value, profit and fees of each closed day.",
      example: example("Backtest::getDailyTotalPortfolios(engine).netValue", gives: "[1,1.04]")
    ) { backtest, _ in try backtest.layouts.portfolio.table(backtest.portfolios) },
    function(
      "getTradeDetails(engine)", summary: "A row for each change of the status of an order.",
      example: example("Backtest::getTradeDetails(engine).orderStatus", gives: "[4,1,4,1]")
    ) { backtest, _ in try backtest.layouts.details.table(Array(backtest.exchange.changes.enumerated())) },
    function(
      "getReturnSummary(engine)",
      summary: "Return, volatility, Sharpe ratio and drawdown of the closed days, in one row.",
      example: example("Backtest::getReturnSummary(engine).totalReturn", gives: "[0.04]")
    ) { backtest, _ in
      let summary = ReturnSummary(backtest.portfolios, tradedValue: backtest.exchange.account.tradedValue)
      return try backtest.layouts.summary.table([summary])
    },
    function(
      "getContextDict(engine)",
      summary: "The dictionary `context` of the callbacks; a copy when several sessions use the backtest.",
      example: example("Backtest::getContextDict(engine).tradeDate", gives: "2024.03.05")
    ) { backtest, call in
      let context = Cell.dictionary(backtest.context)
      return backtest.isInCallback || backtest.strategy.belongsOnly(to: call.session) ? context : context.deepCopy()
    },
    function(
      "getConfig(engine)", summary: "The dictionary `config` that made a backtest.",
      example: example("Backtest::getConfig(engine).cash", gives: "10000")
    ) { backtest, _ in backtest.settings.given.cell.deepCopy() },
    function(
      "getBacktestEngineStat(engine)", summary: "One row with the status of a backtest: OK, END or FATAL.",
      example: example("Backtest::getBacktestEngineStat(engine).status", gives: "[\"END\"]")
    ) { backtest, _ in
      var columns = StatusColumns([backtest])
      try columns.text("name") { $0.name }
      try columns.text("user") { $0.user }
      try columns.text("status") { $0.state.rawValue }
      try columns.text("lastErrMsg") { $0.lastError }
      try columns.number("numIndicators", .int) { $0.indicators.count }
      try columns.add("snapshotTimestamp", .timestamp) { .integer($0.exchange.time, .timestamp) }
      try columns.flag("isBacktestMode") { _ in true }
      return .table(try columns.table())
    },
  ]

  private static func portfolio(_ name: String) -> Builtin {
    function(
      "\(name)(engine)", summary: "The present cash, equity and profit: a dictionary, or with the old form a table.",
      example: example("Backtest::\(name)(engine).totalEquity", gives: "10400")
    ) { backtest, _ in
      let (layout, row) = (backtest.layouts.portfolio, backtest.presentPortfolio)
      return backtest.isOldForm ? try layout.table([row]) : layout.dictionary(row)
    }
  }

  /// The instrument of the second argument, with zeros for an unknown symbol; nil without a symbol.
  private static func instrument(_ call: borrowing Call, of backtest: Backtester) throws -> Instrument? {
    try call.optionalText(1).map { backtest.exchange.knownInstrument($0) ?? Instrument($0, contract: nil) }
  }

  /// The rows of the symbol in the second argument, or all.
  private static func rows<Row>(
    of columns: [Vector], _ layout: RecordLayout<Row>, _ call: borrowing Call
  ) throws -> Cell {
    guard let symbol = try call.optionalText(1) else { return .table(try layout.table(columns: columns)) }
    let chosen = try (0..<columns[0].count).filterRows { columns[0].text(at: $0).hasSameBytes(as: symbol) }
    return .table(try layout.table(columns: try columns.map { try $0.gather(chosen) }))
  }
}
