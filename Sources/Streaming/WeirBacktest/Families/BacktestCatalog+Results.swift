import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

// Functions that read the account and the results.
extension BacktestCatalog {
  static let results: [Builtin] = [
    function("getAvailableCash(engine, [assetType])", account: 1) { backtest, _ in
      .double(backtest.exchange.account.availableCash)
    },
    function("getLastPrice(engine)") { backtest, _ in
      let prices = try DictionaryObject(keyType: .string, valueType: .double)
      for instrument in backtest.exchange.instruments where instrument.lastPrice != 0 {
        try prices.set(.string(instrument.symbol), .double(instrument.lastPrice))
      }
      return .dictionary(prices)
    },
    function("getPosition(engine, [symbol], [assetType])", account: 2) { backtest, call in
      guard let instrument = try instrument(call, of: backtest) else {
        return try backtest.layouts.position.table(backtest.exchange.account.instruments)
      }
      let values: Vector = instrument.positionValues ?? backtest.layouts.position.values(instrument)
      instrument.positionValues = values
      return backtest.layouts.position.keys.dictionary(values.sharingHeader())
    },
    function("getTodayPnl(engine, symbol, [assetType])", account: 2) { backtest, call in
      guard let instrument = try instrument(call, of: backtest) else { throw call.expected(1, "a symbol") }
      return backtest.layouts.profit.dictionary(instrument)
    },
    function("getTodayTradingStatistics(engine, [symbol], [assetType])", account: 2) { backtest, call in
      let (exchange, layout) = (backtest.exchange, backtest.layouts.statistics)
      if let instrument = try instrument(call, of: backtest) { return layout.dictionary((instrument, exchange.day)) }
      return try layout.table(exchange.account.instruments.map { ($0, exchange.day) })
    },
    function("getDailyTradingStatistics(engine, [symbol], [assetType])", account: 2) { backtest, call in
      try rows(of: backtest.dailyStatistics, backtest.layouts.statistics, call)
    },
    function("getDailyPosition(engine, [symbol], [assetType])", account: 2) { backtest, call in
      try rows(of: backtest.dailyPositions, backtest.layouts.dailyPosition, call)
    },
    portfolio("getTotalPortfolios(engine, [assetType])"),
    portfolio("getStockTotalPortfolios(engine)"),
    portfolio("getFuturesTotalPortfolios(engine)"),
    function("getDailyTotalPortfolios(engine, [assetType])", account: 1) { backtest, _ in
      try backtest.layouts.portfolio.table(backtest.portfolios)
    },
    function("getTradeDetails(engine, [assetType])", account: 1) { backtest, _ in
      try backtest.layouts.details.table(Array(backtest.exchange.changes.enumerated()))
    },
    function("getReturnSummary(engine, [assetType])", account: 1) { backtest, _ in
      let summary = ReturnSummary(backtest.portfolios, tradedValue: backtest.exchange.account.tradedValue)
      return try backtest.layouts.summary.table([summary])
    },
    function("getContextDict(engine)") { backtest, call in
      let context = Cell.dictionary(backtest.context)
      if backtest.isInCallback || backtest.strategy.belongsOnly(to: call.session) { return context }
      return try context.deepCopy()
    },
    function("getConfig(engine)") { backtest, _ in try backtest.settings.given.cell.deepCopy() },
    Builtin("Backtest::getBacktestEngineStat(engine, [block=true])") { call in
      let backtest: Backtester = try call.backtest()
      if try !call.bool(1, default: true), backtest.isBusy.load(ordering: .relaxed), !backtest.lock.isHeldByThisTask {
        throw KernelError.value("\(call.name): another task is running the backtest '\(backtest.name)'")
      }
      return try backtest.lock.value { try status(of: backtest) }
    },
  ]

  private static func status(of backtest: Backtester) throws -> Cell {
    var columns = StatusColumns([backtest])
    try columns.text("name") { $0.name }
    try columns.text("user") { $0.user }
    try columns.text("status") { $0.state.rawValue }
    try columns.text("lastErrMsg") { $0.lastError }
    try columns.number("numIndicators", .int) { $0.barIndicators.count + $0.snapshotIndicators.count }
    try columns.add("snapshotTimestamp", .timestamp) { .integer($0.exchange.time, .timestamp) }
    try columns.flag("isBacktestMode") { _ in true }
    return .table(try columns.table())
  }

  private static func portfolio(_ signature: String) -> Builtin {
    function(signature, account: 1) { backtest, _ in
      let (layout, row) = (backtest.layouts.portfolio, backtest.presentPortfolio)
      return backtest.isOldForm ? try layout.table([row]) : layout.dictionary(row)
    }
  }

  /// The instrument of the second argument, with zeros for an unknown symbol; nil without a symbol.
  private static func instrument(_ call: borrowing Call, of backtest: Backtester) throws -> Instrument? {
    try call.optionalText(1).map { backtest.exchange.knownInstrument($0) ?? Instrument($0, backtest.settings.rules) }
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
