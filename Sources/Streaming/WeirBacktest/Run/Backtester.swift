import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

/// One backtest: it steps through bars, and calls the strategy between the steps of the `Exchange`.
///
/// All its functions need `lock`. After an error of a callback it takes no more bars, and its results stay readable.
final class Backtester: @unchecked Sendable {
  // Unchecked: `lock` guards what changes.
  enum State: String {
    case running = "OK", ended = "END", failed = "FATAL"
  }

  /// The handle of scripts.
  let id: Int64
  let name: String
  let user: String
  /// Whether `createBacktestEngine` made it, whose functions give tables instead of dictionaries.
  let isOldForm: Bool
  let settings: BacktestSettings
  let layouts: ReportLayouts
  let exchange: Exchange
  let indicators: Indicators
  let strategy: Strategy
  let context: DictionaryObject
  let lock = EngineLock()

  private(set) var state = State.running
  private(set) var lastError = ""
  private(set) var portfolios: [Portfolio] = []
  /// The columns of the closed days' rows.
  let dailyPositions: [Vector]
  let dailyStatistics: [Vector]
  var hasUniverse = false
  var hasContracts = false
  /// The first and the last price of the benchmark.
  private var benchmarkPrices: (first: Double, last: Double)?
  /// Set while callbacks may run.
  private var binding: Strategy.Binding?
  /// The number of the exchange's changes that `onOrder` and `onTrade` have seen, and of its choices that were shown.
  private var reportedCount = 0
  private var noticeCount = 0

  init(
    id: Int64, name: String, _ settings: BacktestSettings, _ strategy: Strategy, isOldForm: Bool, user: String
  ) throws {
    self.id = id
    self.name = name
    self.user = user
    self.isOldForm = isOldForm
    self.settings = settings
    self.strategy = strategy
    layouts = try ReportLayouts(settings)
    exchange = Exchange(settings.rules)
    indicators = try Indicators()
    context = try settings.makeContext()
    dailyPositions = try layouts.dailyPosition.emptyColumns()
    dailyStatistics = try layouts.statistics.emptyColumns()
    try context.set(.string("engine"), .long(id))
    try setClock(time: settings.startDay * 86_400_000, day: settings.startDay)
  }

  var isInCallback: Bool { binding != nil }
  var hasStarted: Bool { !exchange.time.isNull }

  var presentPortfolio: Portfolio {
    let previous =
      exchange.isDayOpen || portfolios.last?.day != exchange.day ? portfolios.last : portfolios.dropLast().last
    return Portfolio(
      exchange, day: hasStarted ? exchange.day : settings.startDay, previousEquity: previous?.equity,
      benchmark: benchmarkPrices)
  }

  // MARK: Entries

  func initialize(in session: SessionContext) throws { try running(in: session) { try call(.initialize) } }

  /// - Throws: `.value` for bars out of order, with none of them taken; the errors of callbacks.
  func append(_ bars: BarTable, in session: SessionContext) throws {
    try requireOutsideCallbacks("appendQuotationMsg")
    let end = try checkedEnd(of: bars)
    if state == .ended, (0..<end).allSatisfy({ bars.day(at: $0) < settings.startDay }) { return }
    try requireRunning()
    guard hasContracts || !settings.rules.isFutures else {
      throw KernelError.arguments("futures need `securityReference`")
    }
    let keys = try SharedKeys(bars.rows.names)
    try running(in: session) {
      var start = 0
      while start < end {
        var next = start + 1
        while next < end, bars.time(at: next) == bars.time(at: start), bars.day(at: next) == bars.day(at: start) {
          next += 1
        }
        try session.checkCancellation()
        if bars.day(at: start) >= settings.startDay { try step(start..<next, of: bars, keys) }
        start = next
      }
      if end < bars.count { try finish() }
    }
  }

  func end(in session: SessionContext) throws {
    try requireOutsideCallbacks("appendEndMarker")
    guard state != .ended else { return }
    try requireRunning()
    try running(in: session) { try finish() }
  }

  /// Runs a change of orders. Outside of callbacks, its reports are delivered at once.
  func changeOrders(in session: SessionContext, _ body: () throws -> Void) throws {
    guard !isInCallback else { return try body() }
    try requireRunning()
    try body()
    try running(in: session) { try settle() }
  }

  private func requireOutsideCallbacks(_ function: String) throws {
    guard !isInCallback else { throw KernelError.value("a callback cannot call `\(function)` of its own backtest") }
  }

  private func requireRunning() throws {
    switch state {
    case .running: break
    case .ended: throw KernelError.value("the backtest '\(name)' has ended")
    case .failed: throw KernelError.value("the backtest '\(name)' has stopped at an error: \(lastError)")
    }
  }

  private func running(in caller: SessionContext, _ body: () throws -> Void) throws {
    let binding = try strategy.binding(for: caller)
    self.binding = binding
    defer {
      self.binding = nil
      for choice in exchange.choices[noticeCount...] {
        caller.site.settings.notify("weir: the backtest \(name) depends on a rule of Weir's own: \(choice.rawValue)")
      }
      noticeCount = exchange.choices.count
    }
    do { if binding.session === caller { try body() } else { try binding.session.enterFromOutside(body) } } catch {
      state = .failed
      lastError = ScriptError(error, at: .none).text
      throw error
    }
  }

  /// The index of the row that ends the run, or the number of rows.
  private func checkedEnd(of bars: BarTable) throws -> Int {
    var (time, day) = state == .ended ? (Int64.null, Int64.null) : (exchange.time, exchange.day)
    for row in 0..<bars.count {
      try Interruption.check(atRow: row)
      let symbol = bars.symbol(at: row)
      if symbol == "END" { return row }
      guard !bars.time(at: row).isNull, !symbol.isEmpty else {
        throw KernelError.value("row \(row) of the bars has no symbol or no time")
      }
      if bars.day(at: row) < settings.startDay { continue }
      guard bars.time(at: row) >= time, bars.day(at: row) >= day else {
        let texts = [bars.time(at: row), time].map { Cell.integer($0, .timestamp).text }
        throw KernelError(
          .value, "row \(row) of the bars, at \(texts[0]), is earlier than the bar at \(texts[1]) before it",
          hint: "sort the bars by `tradeTime`")
      }
      if bars.day(at: row) > settings.endDay { return try checkedTail(of: bars, from: row) }
      time = bars.time(at: row)
      day = bars.day(at: row)
    }
    return bars.count
  }

  /// Bars that are sorted by symbol would otherwise end the run after the first symbol, without an error.
  private func checkedTail(of bars: BarTable, from end: Int) throws -> Int {
    for row in end..<bars.count where (settings.startDay...settings.endDay).contains(bars.day(at: row)) {
      guard bars.symbol(at: row) != "END" else { break }
      throw KernelError(
        .value, "row \(row) of the bars is earlier than row \(end), which is after `endDate`",
        hint: "sort the bars by `tradeTime`")
    }
    return end
  }

  // MARK: Steps

  private func step(_ rows: Range<Int>, of bars: BarTable, _ keys: SharedKeys) throws {
    let (time, day) = (bars.time(at: rows.lowerBound), bars.day(at: rows.lowerBound))
    let isNewDay = day != exchange.day
    if isNewDay, hasStarted { try closeDay() }
    if time == exchange.time, settings.rules.mode != .immediate { exchange.note(.splitStep) }
    exchange.begin(step: time, day: day)
    try setClock(time: time, day: day)
    if isNewDay, strategy.has(.beforeTrading) {
      for row in rows { exchange.takeLimits(of: bars.bar(at: row), for: exchange.instrument(bars.symbol(at: row))) }
    }
    if isNewDay { try call(.beforeTrading) }
    var chosen: [Int] = []
    chosen.reserveCapacity(rows.count)
    for row in rows {
      let (instrument, bar) = (exchange.instrument(bars.symbol(at: row)), bars.bar(at: row))
      if bar.close != 0, instrument.symbol == settings.benchmark {
        benchmarkPrices = (benchmarkPrices?.first ?? bar.close, bar.close)
      }
      if hasUniverse, !instrument.isInUniverse {
        if instrument.isHeld { instrument.lastPrice = bar.close.orPrice(instrument.lastPrice) }
        continue
      }
      exchange.take(bar, of: instrument)
      chosen.append(row)
    }
    try settle()
    if !chosen.isEmpty, strategy.has(.onBar) { try callOnBar(chosen, of: bars, keys) }
  }

  private func callOnBar(_ rows: [Int], of bars: BarTable, _ keys: SharedKeys) throws {
    guard let session = binding?.session else { preconditionFailure("a step runs without a session") }
    var part = try bars.part(rows)
    let values = try indicators.compute(part, symbolColumn: bars.symbolColumn, in: session)
    var keys = keys
    // Strategies for the old form read their indicators from `msg`.
    if indicators.count > 0, isOldForm || !strategy.takesIndicators {
      let added = zip(indicators.names, values).filter { part.columnIndex($0.0) == nil }
      part = try TableSnapshot(names: part.names + added.map(\.0), columns: part.columns + added.map(\.1))
      keys = try SharedKeys(part.names)
    }
    let arguments = ArgumentSlab(count: 3)
    let passesIndicators: Bool = indicators.count > 0
    if settings.passesTables {
      arguments[1] = .table(Table(part))
      arguments[2] = passesIndicators ? .table(try Table(names: indicators.names, columns: values)) : .void
    } else {
      let symbols = try values[0].cast(to: .string)
      arguments[1] = try Backtester.bySymbol(symbols, part.columns, keys)
      arguments[2] = passesIndicators ? try Backtester.bySymbol(symbols, values, indicators.keys) : .void
    }
    try call(.onBar, arguments)
    try settle()
  }

  /// A dictionary from each symbol to the dictionary of its row; of several rows the last.
  private static func bySymbol(_ symbols: Vector, _ columns: [Vector], _ keys: SharedKeys) throws -> Cell {
    let rows = AnyVector(capacity: symbols.count)
    var index = KeyIndex()
    var areDistinct = true
    for row in 0..<symbols.count {
      rows.push(keys.dictionary(row: row, of: columns))
      if index.insert(row, symbols) != nil { areDistinct = false }
    }
    guard areDistinct else { return .dictionary(try DictionaryObject(keys: symbols, values: rows)) }
    return .dictionary(DictionaryObject(sharing: symbols.sharingHeader(), index: index, values: rows))
  }

  private func closeDay() throws {
    exchange.endDay()
    try settle()
    try call(.afterTrading)
    for instrument in exchange.account.instruments {
      let hasFills = instrument.today.contains { $0.quantity > 0 }
      if hasFills || instrument.isHeld {
        try layouts.dailyPosition.append((instrument, exchange.day), to: dailyPositions)
      }
      if hasFills { try layouts.statistics.append((instrument, exchange.day), to: dailyStatistics) }
    }
    portfolios.append(presentPortfolio)
    exchange.rollPositions()
  }

  private func finish() throws {
    if hasStarted { try closeDay() }
    try call(.finalize)
    state = .ended
  }

  private func setClock(time: Int64, day: Int64) throws {
    try context.set(.string("tradeDate"), .integer(day, .date))
    try context.set(.string("tradeTime"), .integer(time, .timestamp))
  }

  // MARK: Callbacks

  private func call(_ callback: Strategy.Callback) throws {
    try call(callback, ArgumentSlab(count: 1))
    try settle()
  }

  private func call(_ callback: Strategy.Callback, _ arguments: borrowing ArgumentSlab) throws {
    arguments[0] = .dictionary(context)
    try binding?.call(callback, arguments)
  }

  /// Matches new orders and reports all changes, until the callbacks make no more.
  private func settle() throws {
    while true {
      exchange.matchNewOrders()
      let range = reportedCount..<exchange.changes.count
      reportedCount = range.upperBound
      guard !range.isEmpty, strategy.has(.onOrder) || strategy.has(.onTrade) else { return }
      let changes = range.filter { !exchange.deliveries.contains($0) }.map { exchange.changes[$0] }
      try report(changes, to: .onOrder, as: layouts.orderReport)
      try report(changes.filter { $0.fill.quantity > 0 }, to: .onTrade, as: layouts.tradeReport)
    }
  }

  private func report(
    _ changes: [OrderChange], to callback: Strategy.Callback, as layout: RecordLayout<OrderChange>
  ) throws {
    guard !changes.isEmpty, strategy.has(callback) else { return }
    // The account already has all fills, so a strategy gets them together, and its own books agree with it.
    for batch in callback == .onTrade ? [changes] : changes.map({ [$0] }) {
      let arguments = ArgumentSlab(count: 2)
      arguments[1] = layout.tuple(batch)
      try call(callback, arguments)
    }
  }
}
