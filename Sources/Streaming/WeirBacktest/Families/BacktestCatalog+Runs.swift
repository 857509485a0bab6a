import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

// Functions that make, feed and drop backtests.
extension BacktestCatalog {
  static let runs: [Builtin] = [
    Builtin("Backtest::createBacktester(name, config, eventCallbacks, [jit=false], [securityReference])") { call in
      let given = try call.dictionary(2)
      let (names, values) = (try given.keys, try given.values)
      var callbacks = Callbacks()
      for row in 0..<names.count { try callbacks.add(values.cell(at: row), as: names.text(at: row)) }
      return try create(call, callbacks, contracts: call.isGiven("securityReference") ? 4 : nil, isOldForm: false)
    },
    Builtin(
      "Backtest::createBacktestEngine(name, config, [securityReference], [initialize], [beforeTrading], [onBar], "
        + "[onSnapshot], [onOrder], [onTrade], [afterTrading], [finalize])"
    ) { call in
      let first = call[2].function != nil ? 2 : 3
      guard first == 3 || call.count <= 10 else { throw call.expected(2, "a table") }
      var callbacks = Callbacks()
      for index in first..<max(call.count, first) {
        try callbacks.add(call[index], as: call.parameterName(index - first + 3))
      }
      return try create(
        call, callbacks, contracts: first == 3 && call.isGiven("securityReference") ? 2 : nil, isOldForm: true)
    },
    Builtin("Backtest::dropBacktestEngine(engine)") { call in
      BacktestBoard.of(call.session).remove(try call.backtest())
      return .missing
    },
    Builtin("Backtest::getBacktestEngineList()") { call in
      let list = try DictionaryObject(keyType: .string, valueType: .long, isOrdered: true)
      for backtest in BacktestBoard.of(call.session).all
      where backtest.user == call.session.user || call.session.isAdministrator {
        try list.set(.string(backtest.name), .long(backtest.id))
      }
      return .dictionary(list)
    },
    function("appendQuotationMsg(engine, msg)") { backtest, call in
      try backtest.append(try QuoteTable(try call.table(1).snapshot, backtest.settings.rules), in: call.session)
      return .missing
    },
    function("appendEndMarker(engine)") { backtest, call in
      try backtest.end(in: call.session)
      return .missing
    },
    function("subscribeIndicator(engine, marketDataType, metrics, [contractType])", account: 3) { backtest, call in
      let (kind, hasSnapshots) = (try call.string(1), backtest.settings.rules.hasSnapshots)
      let barKinds: [String] = ["kline", "ohlc"] + (hasSnapshots ? ["snapshot_kline", "snapshot_ohlc"] : [])
      let kinds: [String] =
        (hasSnapshots ? ["snapshot"] : []) + (hasSnapshots && backtest.barBuilder == nil ? [] : barKinds)
      guard kinds.contains(kind) else {
        throw KernelError.unsupported(
          "\(call.name): this backtest has no quotes of the kind '\(kind)': use \""
            + kinds.joined(separator: "\" or \"") + "\"")
      }
      try (kind == "snapshot" ? backtest.snapshotIndicators : backtest.barIndicators).subscribe(try call.dictionary(2))
      return .missing
    },
    function("setStockDividend(engine, stockDividend)") { backtest, call in
      try setDividends(call[1], of: backtest)
      return .missing
    },
    function("setUniverse(engine, symbolList)") { backtest, call in
      let symbols = try call.strings(1)
      for instrument in backtest.exchange.instruments { instrument.isInUniverse = false }
      for symbol in symbols { backtest.exchange.instrument(symbol).isInUniverse = true }
      backtest.hasUniverse = true
      return .missing
    },
    function("setSecurityReference(engine, securityReferenceData, [assetType])", account: 2) { backtest, call in
      guard !backtest.hasStarted, backtest.exchange.account.instruments.isEmpty, backtest.exchange.orders.isEmpty else {
        throw KernelError.value("\(call.name) must be called before the first bar, order and position")
      }
      try setContracts(try call.table(1).snapshot, of: backtest)
      return .missing
    },
  ]

  /// The functions of a strategy, by their names.
  private struct Callbacks {
    var functions = [Function?](repeating: nil, count: Strategy.Callback.names.count)
    var timers: DictionaryObject?

    /// Callbacks of ticks are accepted: bars and snapshots never cause them.
    mutating func add(_ value: borrowing Cell, as name: String) throws {
      guard !value.isMissing, !value.isNull, !["onTick", "onTransaction"].contains(name) else { return }
      guard name != "onTimer" else {
        timers = value.dictionary
        guard timers == nil else { return }
        throw KernelError.type("the callback `onTimer` must be a dictionary, got \(ValueDescription.short(value))")
      }
      guard let index = Strategy.Callback.names.firstIndex(of: name) else {
        let known = Strategy.Callback.names.joined(separator: ", ")
        throw KernelError(.name, "there is no callback `\(name)`; there are \(known), onTimer")
      }
      guard let function = value.function else {
        throw KernelError.type("the callback `\(name)` must be a function, got \(ValueDescription.short(value))")
      }
      functions[index] = function
    }
  }

  /// An error of `initialize` leaves no backtest.
  private static func create(
    _ call: borrowing Call, _ callbacks: Callbacks, contracts: Int?, isOldForm: Bool
  ) throws -> Cell {
    guard let name = try call.optionalText(0) else { throw call.invalid(0, "must not be empty") }
    let settings = try BacktestSettings(try call.dictionary(1))
    guard contracts != nil || isOldForm || !settings.rules.isFutures else {
      throw KernelError.arguments("\(call.name): futures need `securityReference`")
    }
    let board = BacktestBoard.of(call.session)
    let timers = try Timers(callbacks.timers, isDaily: settings.rules.isDaily)
    let strategy = try Strategy(callbacks.functions + timers.functions, of: call.session)
    let backtest = try Backtester(
      id: board.nextID(), name: name, settings, strategy, timers, isOldForm: isOldForm, user: call.session.user)
    if let contracts { try setContracts(try call.table(contracts).snapshot, of: backtest) }
    if let rows = settings.openingPositions { try setOpeningPositions(rows, of: backtest.exchange) }
    if let dividends = try ConfigReader(try call.dictionary(1)).value("stockDividend") {
      try setDividends(dividends, of: backtest)
    }
    try backtest.lock.hold {
      try board.add(backtest)
      do { try backtest.initialize(in: call.session) } catch {
        board.remove(backtest)
        throw error
      }
    }
    return .long(backtest.id)
  }

  private static func setOpeningPositions(_ rows: TableSnapshot, of exchange: Exchange) throws {
    guard !exchange.rules.isFutures else {
      throw KernelError.unsupported("`setLastDayPosition` is for stocks: use `Backtest::setPosition` for futures")
    }
    let symbols: Vector = rows.columns[try rows.requiredColumn("symbol")]
    let numbers = try ["longPosition", "costPrice", "closePrice"].map {
      try DoubleColumn($0, in: rows, isRequired: true)
    }
    for row in 0..<rows.rowCount where numbers[0][row] != 0 {
      let (instrument, quantity) = (exchange.instrument(symbols.text(at: row)), numbers[0][row].wholeQuantity)
      guard quantity > 0, instrument.long.quantity + quantity <= OrderRequest.quantityMax, numbers[1][row] >= 0,
        numbers[2][row] > 0
      else {
        throw KernelError.value(
          "row \(row) of `setLastDayPosition` needs a positive `longPosition` and `closePrice`, and no negative "
            + "`costPrice`")
      }
      exchange.account.endow(instrument, quantity: quantity, cost: numbers[1][row], close: numbers[2][row])
    }
  }

  /// - Parameter given: a table, or a dictionary with one under `stocks`.
  private static func setDividends(_ given: borrowing Cell, of backtest: Backtester) throws {
    var rows: TableSnapshot? = given.table?.snapshot
    if let kinds = try given.dictionary.map(ConfigReader.init) {
      guard try kinds.table("convertibleBonds") == nil else {
        throw KernelError.unsupported("the coupons of `convertibleBonds` are not built")
      }
      try kinds.require(["stocks"])
      guard let stocks = try kinds.table("stocks") else { return }
      rows = stocks
    }
    guard let rows else {
      throw KernelError.type("`stockDividend` must be a table, got \(ValueDescription.short(given))")
    }
    guard rows.rowCount == 0 || !backtest.settings.rules.isFutures else {
      throw KernelError.value("futures have no `stockDividend`")
    }
    let nextDay: Int64 = backtest.exchange.day &+ (backtest.isBeforeTrading ? 0 : 1)
    try backtest.corporateActions.replace(with: rows, from: backtest.hasStarted ? nextDay : backtest.settings.startDay)
    if backtest.isBeforeTrading { backtest.corporateActions.apply(to: backtest.exchange) }
  }

  private static func setContracts(_ rows: TableSnapshot, of backtest: Backtester) throws {
    guard backtest.settings.rules.isFutures else { return }
    let symbols = rows.columns[try rows.requiredColumn("symbol")]
    let numbers = try ["multiplier", "marginRatio", "commission", "deliveryCommissionMode"].map {
      try DoubleColumn($0, in: rows, isRequired: true)
    }
    let deliveryPrices = try DoubleColumn("deliveryPrice", in: rows)
    let intradayFees = try DoubleColumn("intradayClosingFee", in: rows)
    let givenFees: Vector? = rows.columnIndex("intradayClosingFee").map { rows.columns[$0] }
    let lastDays = try DateColumn("lastTradingDay", in: rows)
    let contracts = try (0..<rows.rowCount).map { row in
      guard numbers[0][row] > 0, numbers[1][row] >= 0, numbers[2][row] >= 0, [1, 2].contains(numbers[3][row]) else {
        throw KernelError.value(
          "row \(row) of `securityReference` needs a positive `multiplier`, no negative `marginRatio` or "
            + "`commission`, and 1 or 2 as `deliveryCommissionMode`")
      }
      guard intradayFees[row] >= 0 else {
        throw KernelError.value("row \(row) of `securityReference` has a negative `intradayClosingFee`")
      }
      return Contract(
        multiplier: numbers[0][row], marginRatio: numbers[1][row], commission: numbers[2][row],
        isCommissionPerLot: numbers[3][row] == 1,
        intradayClosingFee: givenFees?.isNull(at: row) == false ? intradayFees[row] : nil,
        lastTradingDay: lastDays[row], deliveryPrice: deliveryPrices[row])
    }
    for (row, contract) in contracts.enumerated() {
      backtest.exchange.instrument(symbols.text(at: row)).contract = contract
    }
    backtest.hasContracts = true
  }
}
