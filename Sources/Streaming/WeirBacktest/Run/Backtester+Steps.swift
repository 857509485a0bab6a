import WeirHost
import WeirRuntime
import WeirTables

// The order of the events of a run. These functions need a `binding`.
extension Backtester {
  /// Takes the quotes of one time.
  func step(_ rows: Range<Int>, of quotes: QuoteTable, _ keys: SharedKeys, narrow: NarrowMessage?) throws {
    let (time, day) = (quotes.time(at: rows.lowerBound), quotes.day(at: rows.lowerBound))
    let isNewDay: Bool = day != exchange.day
    if !isNewDay { try passTime(until: time) } else if hasStarted { try closeDay() }
    if time == exchange.time, quotes.books == nil, settings.rules.mode != .immediate { exchange.note(.splitStep) }
    exchange.begin(step: time, day: day)
    try setClock(time: time, day: day)
    if isNewDay { try openDay(with: rows, of: quotes) }
    var chosen: [Int] = []
    var instruments: [Instrument] = []
    chosen.reserveCapacity(rows.count)
    instruments.reserveCapacity(rows.count)
    for row in rows {
      let instrument: Instrument = quotes.instrument(at: row, in: exchange)
      let isChosen: Bool = !hasUniverse || instrument.isInUniverse
      if instrument === benchmark || !isChosen { observe(instrument, price: quotes.bar(at: row).close) }
      guard isChosen else { continue }
      chosen.append(row)
      instruments.append(instrument)
    }
    let callback: Strategy.Callback = quotes.books == nil ? .onBar : .onSnapshot
    let isCalled: Bool = strategy.has(callback) && (callback == .onBar || settings.callsOnSnapshot)
    var message: Message?
    if !chosen.isEmpty, isCalled || !timers.functions.isEmpty {
      message = try self.message(chosen, of: quotes.rows, keys, symbolColumn: quotes.symbolColumn, for: callback)
    }
    let isRowByRow: Bool = callback == .onSnapshot && !settings.groupsSnapshots
    let form: Message.Form = settings.passesTables ? .table : isRowByRow && !isOldForm ? .flat(narrow) : .bySymbol
    let arguments = ArgumentSlab(count: 3)
    for index in chosen.indices {
      exchange.take(row: chosen[index], of: quotes, for: instruments[index])
      barBuilder?.add(row: chosen[index], of: quotes, for: instruments[index])
      guard isRowByRow || index == chosen.count - 1 else { continue }
      try settle()
      guard isCalled, let message else { continue }
      try message.pass(isRowByRow ? index..<index + 1 : chosen.indices, as: form, in: arguments)
      try call(callback.rawValue, arguments)
      try settle()
    }
    if !timers.functions.isEmpty, let message { latestMessage = message }
    if isNewDay, timers.isDue(onDate: day) { try callTimer(0) }
  }

  /// Follows a price that the strategy does not get: that of the benchmark, or of a symbol outside the universe.
  private func observe(_ instrument: Instrument, price: Double) {
    guard price != 0 else { return }
    if instrument === benchmark { benchmarkPrices = (benchmarkPrices?.first ?? price, price) }
    if instrument.wasTraded, hasUniverse, !instrument.isInUniverse { instrument.lastPrice = price }
  }

  private func message(
    _ rows: [Int], of table: TableSnapshot, _ keys: SharedKeys, symbolColumn: Int, for callback: Strategy.Callback
  ) throws -> Message {
    guard let session = binding?.session else { preconditionFailure("a step runs without a session") }
    // Strategies for the old form read their indicators from `msg`.
    return try Message(
      rows, of: table, keys: keys, symbolColumn: symbolColumn, callback == .onBar ? barIndicators : snapshotIndicators,
      joinsIndicators: isOldForm || !strategy.takesIndicators(callback.rawValue), in: session)
  }

  // MARK: Between the steps

  /// Fires the timers and ends the bars that lie before the next quote.
  private func passTime(until time: Int64) throws {
    if let end = barBuilder?.end, end <= time {
      try fireTimers(before: end)
      try advanceClock(to: end)
      try deliverBuiltBars()
    }
    if !timers.functions.isEmpty { try fireTimers(before: time) }
  }

  private func fireTimers(before end: Int64) throws {
    while let timer = timers.takeNext(before: end, now: exchange.time, day: exchange.day) {
      try advanceClock(to: max(timer.time, exchange.time))
      try callTimer(timer.index)
    }
  }

  private func callTimer(_ index: Int) throws {
    let arguments = ArgumentSlab(count: 3)
    arguments[1] = .void
    arguments[2] = .void
    if let message = latestMessage {
      try message.pass(0..<message.count, as: settings.passesTables ? .table : .bySymbol, in: arguments)
    }
    try call(Strategy.Callback.names.count + index, arguments)
    try settle()
  }

  private func deliverBuiltBars() throws {
    guard let end = barBuilder?.end, let bars = try barBuilder?.takeBars(), strategy.has(.onBar) else { return }
    // DolphinDB's examples have the first spelling, and its manual has the second one.
    for key in ["barTime", "BarTime"] { try context.set(.string(key), .integer(end, .timestamp)) }
    let message: Message = try message(
      Array(0..<bars.rowCount), of: bars, try SharedKeys(bars.names), symbolColumn: bars.columnIndex("symbol") ?? 0,
      for: .onBar)
    let arguments = ArgumentSlab(count: 3)
    // Those examples also set `msgAsTable` for `createBacktester`, and read dictionaries.
    try message.pass(0..<message.count, as: settings.passesTables && isOldForm ? .table : .bySymbol, in: arguments)
    try call(Strategy.Callback.onBar.rawValue, arguments)
    try settle()
  }

  private func advanceClock(to time: Int64) throws {
    exchange.begin(step: time, day: exchange.day)
    try setClock(time: time, day: exchange.day)
  }

  @inline(never)
  func setClock(time: Int64, day: Int64) throws {
    try context.set(.string("tradeDate"), .integer(day, .date))
    try context.set(.string("tradeTime"), .integer(time, .timestamp))
  }

  // MARK: Days

  /// - Parameter rows: those of the day's first step.
  private func openDay(with rows: Range<Int>, of quotes: QuoteTable) throws {
    corporateActions.apply(to: exchange)
    for row in rows { exchange.takeLimits(of: quotes.bar(at: row), for: quotes.instrument(at: row, in: exchange)) }
    isBeforeTrading = true
    defer { isBeforeTrading = false }
    try call(.beforeTrading)
    try fireTimers(before: exchange.time)
  }

  private func closeDay() throws {
    try fireTimers(before: exchange.time.clampedSum(1))
    try deliverBuiltBars()
    latestMessage = nil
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

  func finish() throws {
    if hasStarted { try closeDay() }
    try call(.finalize)
    state = .ended
  }

  // MARK: Callbacks

  func call(_ callback: Strategy.Callback) throws {
    try call(callback.rawValue, ArgumentSlab(count: 1))
    try settle()
  }

  @inline(never)
  private func call(_ index: Int, _ arguments: borrowing ArgumentSlab) throws {
    arguments[0] = .dictionary(context)
    try binding?.call(index, arguments)
  }

  /// Matches new orders and reports all changes, until the callbacks make no more.
  @inline(never)
  func settle() throws {
    for round in 0..<Self.roundsMax {
      exchange.matchNewOrders(areReplies: round > 0)
      let range = reportedCount..<exchange.changes.count
      reportedCount = range.upperBound
      guard !range.isEmpty, strategy.has(.onOrder) || strategy.has(.onTrade) else { return }
      let changes = range.filter { !exchange.deliveries.contains($0) }.map { exchange.changes[$0] }
      try report(changes, to: .onOrder, as: layouts.orderReport)
      try report(changes.filter { $0.fill.quantity > 0 }, to: .onTrade, as: layouts.tradeReport)
    }
    throw KernelError.value("`onOrder` and `onTrade` have changed orders \(Self.roundsMax) times without a new quote")
  }

  private static let roundsMax = 100_000

  private func report(
    _ changes: [OrderChange], to callback: Strategy.Callback, as layout: RecordLayout<OrderChange>
  ) throws {
    guard !changes.isEmpty, strategy.has(callback) else { return }
    // The account already has all fills, so a strategy gets them together, and its own books agree with it.
    for batch in callback == .onTrade ? [changes] : changes.map({ [$0] }) {
      let arguments = ArgumentSlab(count: 2)
      arguments[1] = layout.tuple(batch)
      try call(callback.rawValue, arguments)
    }
  }
}
