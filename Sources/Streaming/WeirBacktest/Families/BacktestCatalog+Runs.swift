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
      var callbacks: [Strategy.Callback: Function] = [:]
      for row in 0..<names.count { try add(values.cell(at: row), as: names.text(at: row), to: &callbacks) }
      return try create(call, callbacks, contracts: call.isGiven("securityReference") ? 4 : nil, isOldForm: false)
    },
    Builtin(
      "Backtest::createBacktestEngine(name, config, [securityReference], [initialize], [beforeTrading], [onBar], "
        + "[onSnapshot], [onOrder], [onTrade], [afterTrading], [finalize])"
    ) { call in
      let first = call[2].function != nil ? 2 : 3
      guard first == 3 || call.count <= 10 else { throw call.expected(2, "a table") }
      var callbacks: [Strategy.Callback: Function] = [:]
      for index in first..<max(call.count, first) {
        try add(call[index], as: call.parameterName(index - first + 3), to: &callbacks)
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
      try backtest.append(try BarTable(try call.table(1).snapshot), in: call.session)
      return .missing
    },
    function("appendEndMarker(engine)") { backtest, call in
      try backtest.end(in: call.session)
      return .missing
    },
    function("subscribeIndicator(engine, marketDataType, metrics)") { backtest, call in
      let kind = try call.string(1)
      guard kind == "kline" || kind == "ohlc" else {
        throw KernelError.unsupported("\(call.name): indicators of '\(kind)' are not built: use \"kline\" or \"ohlc\"")
      }
      try backtest.indicators.subscribe(try call.dictionary(2))
      return .missing
    },
    function("setUniverse(engine, symbolList)") { backtest, call in
      let symbols = try call.strings(1)
      for instrument in backtest.exchange.instruments { instrument.isInUniverse = false }
      for symbol in symbols { backtest.exchange.instrument(symbol).isInUniverse = true }
      backtest.hasUniverse = true
      return .missing
    },
    function("setSecurityReference(engine, securityReferenceData)") { backtest, call in
      guard !backtest.hasStarted, backtest.exchange.account.instruments.isEmpty, backtest.exchange.orders.isEmpty else {
        throw KernelError.value("\(call.name) must be called before the first bar, order and position")
      }
      try setContracts(try call.table(1).snapshot, of: backtest)
      return .missing
    },
  ]

  /// Callbacks of ticks and snapshots are accepted: bars never cause them.
  private static func add(
    _ value: borrowing Cell, as name: String, to callbacks: inout [Strategy.Callback: Function]
  ) throws {
    guard !value.isMissing, !value.isNull, !["onTick", "onSnapshot", "onTransaction"].contains(name) else { return }
    guard name != "onTimer" else { throw KernelError.unsupported("the callback `onTimer` is not built") }
    guard let callback = Strategy.Callback(rawValue: name) else {
      let known = Strategy.Callback.allCases.map(\.rawValue).joined(separator: ", ")
      throw KernelError(.name, "there is no callback `\(name)`; there are \(known)")
    }
    guard let function = value.function else {
      throw KernelError.type("the callback `\(name)` must be a function, got \(ValueDescription.short(value))")
    }
    callbacks[callback] = function
  }

  /// An error of `initialize` leaves no backtest.
  private static func create(
    _ call: borrowing Call, _ callbacks: [Strategy.Callback: Function], contracts: Int?, isOldForm: Bool
  ) throws -> Cell {
    guard let name = try call.optionalText(0) else { throw call.invalid(0, "must not be empty") }
    let settings = try BacktestSettings(try call.dictionary(1))
    guard contracts != nil || isOldForm || !settings.rules.isFutures else {
      throw KernelError.arguments("\(call.name): futures need `securityReference`")
    }
    let board = BacktestBoard.of(call.session)
    let backtest = try Backtester(
      id: board.nextID(), name: name, settings, try Strategy(callbacks, of: call.session), isOldForm: isOldForm,
      user: call.session.user)
    if let contracts { try setContracts(try call.table(contracts).snapshot, of: backtest) }
    try backtest.lock.hold {
      try board.add(backtest)
      do { try backtest.initialize(in: call.session) } catch {
        board.remove(backtest)
        throw error
      }
    }
    return .long(backtest.id)
  }

  private static func setContracts(_ rows: TableSnapshot, of backtest: Backtester) throws {
    guard backtest.settings.rules.isFutures else { return }
    let symbols = rows.columns[try BarTable.require("symbol", in: rows)]
    let numbers = try ["multiplier", "marginRatio", "commission", "deliveryCommissionMode"].map { name in
      _ = try BarTable.require(name, in: rows)
      return try DoubleColumn(name, in: rows)
    }
    let deliveryPrices = try DoubleColumn("deliveryPrice", in: rows)
    let lastDays = try rows.columnIndex("lastTradingDay").map { try rows.columns[$0].cast(to: .date) }
    let contracts = try (0..<rows.rowCount).map { row in
      guard numbers[0][row] > 0, numbers[1][row] >= 0, numbers[2][row] >= 0, [1, 2].contains(numbers[3][row]) else {
        throw KernelError.value(
          "row \(row) of `securityReference` needs a positive `multiplier`, no negative `marginRatio` or "
            + "`commission`, and 1 or 2 as `deliveryCommissionMode`")
      }
      return Contract(
        multiplier: numbers[0][row], marginRatio: numbers[1][row], commission: numbers[2][row],
        isCommissionPerLot: numbers[3][row] == 1,
        lastTradingDay: lastDays.flatMap { $0.isNull(at: row) ? nil : $0.cell(at: row).moment(.date) },
        deliveryPrice: deliveryPrices[row])
    }
    for (row, contract) in contracts.enumerated() {
      backtest.exchange.instrument(symbols.text(at: row)).contract = contract
    }
    backtest.hasContracts = true
  }
}
