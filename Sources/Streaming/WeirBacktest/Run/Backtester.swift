import Synchronization
import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

/// One backtest: it steps through bars or snapshots, and calls the strategy between the steps of the `Exchange`.
///
/// All its functions need `lock`. After an error of a callback it takes no more quotes, and its results stay readable.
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
  let barIndicators: Indicators
  let snapshotIndicators: Indicators
  let strategy: Strategy
  let timers: Timers
  /// Nil without a `frequency`.
  let barBuilder: BarBuilder?
  let corporateActions = CorporateActions()
  /// Whether a day has begun whose first quote has not been taken.
  var isBeforeTrading = false
  let context: DictionaryObject
  let lock = EngineLock()
  /// Whether a task is running its callbacks. It is read without the lock.
  let isBusy = Atomic(false)
  /// The backtest whose callbacks the task is running.
  static let ofTask = TaskLocal<Backtester>()

  var state = State.running
  private(set) var lastError = ""
  var portfolios: [Portfolio] = []
  /// The columns of the closed days' rows.
  let dailyPositions: [Vector]
  let dailyStatistics: [Vector]
  var hasUniverse = false
  var hasContracts = false
  /// The instrument of `benchmark`, and its first and last price.
  let benchmark: Instrument?
  var benchmarkPrices: (first: Double, last: Double)?
  /// The quotes of the latest step of the day, which timers get.
  var latestMessage: Message?
  /// Set while callbacks may run.
  private(set) var binding: Strategy.Binding?
  /// The number of the exchange's changes that `onOrder` and `onTrade` have seen, and of its choices that were shown.
  var reportedCount = 0
  private var noticeCount = 0

  init(
    id: Int64, name: String, _ settings: BacktestSettings, _ strategy: Strategy, _ timers: Timers, isOldForm: Bool,
    user: String
  ) throws {
    self.id = id
    self.name = name
    self.user = user
    self.isOldForm = isOldForm
    self.settings = settings
    self.strategy = strategy
    self.timers = timers
    layouts = try ReportLayouts(settings)
    let exchange = Exchange(settings.rules)
    self.exchange = exchange
    benchmark = settings.benchmark.map(exchange.instrument)
    barBuilder = settings.barMilliseconds.map(BarBuilder.init)
    barIndicators = try Indicators()
    snapshotIndicators = try Indicators()
    context = try settings.makeContext()
    dailyPositions = try layouts.dailyPosition.emptyColumns()
    dailyStatistics = try layouts.statistics.emptyColumns()
    try context.set(.string("engine"), .long(id))
    try setClock(time: settings.startDay * .millisecondsPerDay, day: settings.startDay)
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

  /// - Throws: `.value` for quotes out of order, with none of them taken; the errors of callbacks.
  func append(_ quotes: QuoteTable, in session: SessionContext) throws {
    try requireOutsideCallbacks("appendQuotationMsg")
    let end = try checkedEnd(of: quotes)
    if state == .ended, (0..<end).allSatisfy({ quotes.day(at: $0) < settings.startDay }) { return }
    try requireRunning()
    guard hasContracts || !settings.rules.isFutures else {
      throw KernelError.arguments("futures need `securityReference`")
    }
    if end > 0 { try barBuilder?.prepare(for: quotes) }
    let keys = try SharedKeys(quotes.rows.names)
    let readKeys: [String]? = Shortcut.singleRows.isOn ? strategy.snapshotKeys : nil
    let narrow: NarrowMessage? = try readKeys.flatMap { try NarrowMessage($0, of: quotes.rows) }
    try running(in: session) {
      var start = 0
      while start < end {
        let (time, day) = (quotes.time(at: start), quotes.day(at: start))
        var next = start + 1
        while next < end, quotes.time(at: next) == time, quotes.day(at: next) == day { next += 1 }
        try session.checkCancellation()
        if day >= settings.startDay { try step(start..<next, of: quotes, keys, narrow: narrow) }
        start = next
      }
      if end < quotes.count { try finish() }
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

  @inline(never)
  private func running(in caller: SessionContext, _ body: () throws -> Void) throws {
    let binding = try strategy.binding(for: caller)
    let outer: Backtester? = Backtester.ofTask.value
    self.binding = binding
    Backtester.ofTask.value = self
    isBusy.store(true, ordering: .relaxed)
    defer {
      self.binding = nil
      Backtester.ofTask.value = outer
      isBusy.store(false, ordering: .relaxed)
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
  private func checkedEnd(of quotes: QuoteTable) throws -> Int {
    var (time, day) = state == .ended ? (Int64.null, Int64.null) : (exchange.time, exchange.day)
    for row in 0..<quotes.count {
      try Interruption.check(atRow: row)
      let symbol = quotes.symbol(at: row)
      if symbol == "END" { return row }
      guard !quotes.time(at: row).isNull, !symbol.isEmpty else { throw quotes.incomplete(row) }
      let rowDay: Int64 = quotes.day(at: row)
      if rowDay < settings.startDay { continue }
      guard quotes.time(at: row) >= time, rowDay >= day else { throw quotes.unsorted(row, after: time) }
      if rowDay > settings.endDay { return try checkedTail(of: quotes, from: row) }
      time = quotes.time(at: row)
      day = rowDay
    }
    return quotes.count
  }

  /// Quotes that are sorted by symbol would otherwise end the run after the first symbol, without an error.
  private func checkedTail(of quotes: QuoteTable, from end: Int) throws -> Int {
    for row in end..<quotes.count where (settings.startDay...settings.endDay).contains(quotes.day(at: row)) {
      guard quotes.symbol(at: row) != "END" else { break }
      throw KernelError(
        .value, "row \(row) of the \(quotes.noun)s is earlier than row \(end), which is after `endDate`",
        hint: quotes.sortingHint)
    }
    return end
  }
}
