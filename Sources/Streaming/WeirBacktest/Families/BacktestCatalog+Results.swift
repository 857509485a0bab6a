import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

// Functions that read the account and the results.
extension BacktestCatalog {
  static let results: [Builtin] = [
    function("getAvailableCash(engine)") { backtest, _ in .double(backtest.exchange.account.availableCash) },
    function("getLastPrice(engine)") { backtest, _ in
      let prices = try DictionaryObject(keyType: .string, valueType: .double)
      for instrument in backtest.exchange.instruments where instrument.lastPrice != 0 {
        try prices.set(.string(instrument.symbol), .double(instrument.lastPrice))
      }
      return .dictionary(prices)
    },
    function("getPosition(engine, [symbol])") { backtest, call in
      guard let instrument = try instrument(call, of: backtest) else {
        return try backtest.layouts.position.table(backtest.exchange.account.instruments)
      }
      return backtest.layouts.position.dictionary(instrument)
    },
    function("getTodayPnl(engine, symbol)") { backtest, call in
      guard let instrument = try instrument(call, of: backtest) else { throw call.expected(1, "a symbol") }
      return backtest.layouts.profit.dictionary(instrument)
    },
    function("getTodayTradingStatistics(engine, [symbol])") { backtest, call in
      let (exchange, layout) = (backtest.exchange, backtest.layouts.statistics)
      if let instrument = try instrument(call, of: backtest) { return layout.dictionary((instrument, exchange.day)) }
      return try layout.table(exchange.account.instruments.map { ($0, exchange.day) })
    },
    function("getDailyTradingStatistics(engine, [symbol])") { backtest, call in
      try rows(of: backtest.dailyStatistics, backtest.layouts.statistics, call)
    },
    function("getDailyPosition(engine, [symbol])") { backtest, call in
      try rows(of: backtest.dailyPositions, backtest.layouts.dailyPosition, call)
    },
    portfolio("getTotalPortfolios"),
    portfolio("getStockTotalPortfolios"),
    portfolio("getFuturesTotalPortfolios"),
    function("getDailyTotalPortfolios(engine)") { backtest, _ in
      try backtest.layouts.portfolio.table(backtest.portfolios)
    },
    function("getTradeDetails(engine)") { backtest, _ in
      try backtest.layouts.details.table(Array(backtest.exchange.changes.enumerated()))
    },
    function("getReturnSummary(engine)") { backtest, _ in
      let summary = ReturnSummary(backtest.portfolios, tradedValue: backtest.exchange.account.tradedValue)
      return try backtest.layouts.summary.table([summary])
    },
    function("getContextDict(engine)") { backtest, call in
      let context = Cell.dictionary(backtest.context)
      if backtest.isInCallback || backtest.strategy.belongsOnly(to: call.session) { return context }
      return try context.deepCopy()
    },
    function("getConfig(engine)") { backtest, _ in try backtest.settings.given.cell.deepCopy() },
    function("getBacktestEngineStat(engine)") { backtest, _ in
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
    function("\(name)(engine)") { backtest, _ in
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
