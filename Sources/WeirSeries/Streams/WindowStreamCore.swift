import WeirHost
import WeirTables

/// A stream over windows: which of them are written, and which rows count.
final class WindowStreamCore: StreamCore {
  let query: WindowedQuery
  let options: StreamOptions
  let clock: SeriesClock
  let source: StreamSource
  var book: any WindowBook
  /// Windows that start before it are not in `book`: see `WindowStreamCore+Eviction`.
  var evictedBefore: Int64?
  /// By partition: see `WindowStreamCore+Horizons`.
  var horizons: [Int: WindowHorizon] = [:]
  /// The latest `safeTick` of all horizons.
  var safeTick = Int64.min
  /// For the windows of a trigger: reads the stored rows of their partition in a range of ticks.
  var readRows: ((ClosedRange<Int64>) throws -> [SeriesSource.Rows])?
  /// For the windows of a trigger: the starts of those that were read back.
  var recalledStarts: [Int64] = []
  private(set) var isReplaying = false
  var hasMoreOutput = false
  /// Open windows whose `max_delay` has passed, until all steps of the output are taken.
  var dueWindows: Set<WindowID> = []
  /// Whether output that is discarded leaves out the windows without rows.
  private(set) var skipsGaps = false
  /// The latest time that any row had.
  var latest: Int64?
  var copyCount: Word = 0
  var changes = ChangedWindows()
  /// The starts of the windows that are written, by partition.
  var written: [SortedTimes] = []
  /// Windows that are not closed yet, by their last tick.
  var closing = MinHeap<DueWindow>()
  var clockRule: ClockRule
  var lateRows = LateRows()
  /// The time of the last row that was stored before the stream was made, and is not counted.
  var historyEnd: Int64?
  /// Windows that have got the rows of the history.
  var recalled: Set<WindowID> = []
  /// With `continuous_window_close` all windows of the history are written.
  var lastHistoryStart: Int64?
  var unfilledGap: Int64?
  /// Whether closed windows without rows are written before there is one with rows behind them.
  var fillsTail = false
  /// Whether the windows are those of a trigger of format 5 or later. Then `max_delay` also writes an event without an
  /// end and a window that is too short for `true_for`, and a closed window is written again only if it has changed.
  var isTrigger = false
  /// Whether closed windows stay in memory, because later ones ask for them.
  var keepsAllWindows = false
  /// Whether the query asks for the time of the statement.
  let readsClock: Bool

  init(
    _ query: WindowedQuery, _ source: StreamSource, _ options: StreamOptions, _ clock: SeriesClock, readsClock: Bool,
    now: Int64
  ) {
    (self.query, self.source, self.options, self.clock, self.readsClock) = (query, source, options, clock, readsClock)
    book = query.program.makeBook(query.encoder, source.source)
    clockRule = ClockRule(options, query.program.rule, clock, now: now)
    historyEnd = options.fillsHistory ? nil : source.lastTime
    (book as? IntervalBook)?.knowsAllRows =
      !options.ignoresExpired && !options.ignoresUpdates && !readsClock && historyEnd == nil
  }

  var dependsOnStatements: Bool {
    if case .maxDelay = options.trigger { return true }
    return options.ignoresExpired || options.ignoresUpdates || readsClock || clockRule.isForced || historyEnd != nil
  }

  var needsOnlyRows: Bool { if case .maxDelay = options.trigger { false } else { !clockRule.isForced } }

  var countsRowsAgain: Bool {
    !options.ignoresExpired && !options.ignoresUpdates && !readsClock && !clockRule.isForced
  }
  var firstMovedTick: Int64? { historyEnd.map { $0 + 1 } }

  /// Whether it takes in new rows without reading the table or using the session.
  var runsOnAnyThread: Bool { query.runsOnAnyThread && horizons.isEmpty && historyEnd == nil }

  var followsTable: Bool { !clockRule.isForced }
  var windowCores: [WindowStreamCore] { [self] }
  var rereadSource: StreamSource? { source }
  var byteCount: Int { written.reduce(book.byteCount) { $0 + $1.byteCount } }

  func emptied(now: Int64) -> any StreamCore {
    var options = options
    options.fillsHistory = true
    let core = WindowStreamCore(query, source, options, clock, readsClock: readsClock, now: now)
    core.lateRows = lateRows
    return core
  }

  func postponeQueries(_ isReplaying: Bool) { self.isReplaying = isReplaying }

  func skipGaps(_ skips: Bool) { skipsGaps = skips }

  func noteMissingRows() { (book as? IntervalBook)?.knowsAllRows = false }

  func noteOtherTags() {
    noteMissingRows()
    book.noteMovedRows()
  }

  func reads(_ column: Int) -> Bool { query.keyColumns.contains(column) }

  /// Windows whose last tick is before it are closed; nil before the first row.
  ///
  /// Where the clock closes windows, the times of rows do not matter.
  var threshold: Int64? {
    clockRule.isForced ? clockRule.nextStart : latestThreshold
  }

  private var latestThreshold: Int64? { latest.map { $0.subtractingReportingOverflow(options.watermark).partialValue } }

  /// Whether a row in a range of times came too late for some of its windows.
  func mayHaveIgnoredRows(_ times: Range<Int64>) -> Bool {
    lateRows.mayHave(times) || (book as? IntervalBook)?.hasFloors(times) == true
  }

  // MARK: Rows

  func takeHistory(_ rows: SeriesSource.Rows, now: Int64) throws {
    try take(StreamInput(deleted: nil, replaced: nil, inserted: rows, stored: rows), now: now)
    guard options.trigger == .continuousWindowClose else { return }
    lastHistoryStart = book.keys.indices.compactMap { partition in
      let count = book.windowCount(of: partition)
      return count > 0 ? book.window(count - 1, of: partition).start : nil
    }.max()
  }

  func take(_ input: StreamInput, now: Int64) throws {
    try lowerHorizons(for: input, now: now)
    try apply(input, now: now)
  }

  /// Changes the windows that are in memory.
  func apply(_ input: StreamInput, now: Int64) throws {
    // Rows of one statement do not make each other late.
    var intake = Intake(limit: threshold, now: clock.precision.ticks(ofNanoseconds: now))
    intake.hasSpreadKeys =
      options.ignoresUpdates && query.keyColumns.contains { $0 < query.source.valueCount }
    if let deleted = input.deleted { try remove(deleted, intake) }
    if clockRule.isForced { noteChanged([input.deleted, input.replaced], now) }
    intake.ignoresExpired = options.ignoresExpired
    if let replaced = input.replaced, !options.ignoresUpdates { try remove(replaced, intake) }
    try add(options.ignoresUpdates ? input.inserted : input.stored, intake, now)
    let times = input.inserted.columns[query.encoder.timeColumn]
    let ticks = times.pointer(Int64.self)
    if let last = UnsafeBufferPointer(start: ticks, count: times.count).max() { latest = max(latest ?? .min, last) }
    try settle(now: now)
  }

  /// `take` for the new rows of one partition of a trigger.
  /// - Returns: false, and nothing has changed, where a row may be ignored or needs windows that are not in memory.
  func take(_ rows: TriggerRows, _ part: TriggerRows.Part, now: Int64) throws -> Bool {
    guard part.ticks.lowerBound >= max(safeTick, options.ignoresExpired ? threshold ?? .min : .min) else {
      return false
    }
    try book.add(encoded: rows.words(of: part))
    latest = max(latest ?? .min, part.ticks.upperBound)
    try settle(now: now)
    return true
  }

  private func settle(now: Int64) throws {
    try book.settle()
    if case .maxDelay = options.trigger { noteDelays(now) }
  }

  /// Notes rows that went after the clock had written their windows.
  private func noteChanged(_ gone: [SeriesSource.Rows?], _ now: Int64) {
    for rows in gone.compactMap({ $0 }) {
      let times = rows.columns[query.encoder.timeColumn]
      for time in UnsafeBufferPointer(start: times.pointer(Int64.self), count: rows.count)
      where time < clockRule.nextStart { lateRows.add(time, by: clockRule.nextStart - time, now: now, .changed) }
    }
  }

  /// Whether a row was counted may depend on the time at which it came, or on tags of then: the book knows.
  private func remove(_ rows: SeriesSource.Rows, _ intake: Intake) throws {
    let rows = try withoutEvicted(rows, isRemoved: true, now: intake.now)
    let knowsAllRows = (book as? IntervalBook)?.knowsAllRows ?? false
    try book.remove(knowsAllRows ? filtered(rows, intake.now) : rows, intake)
  }

  /// The rows that the conditions of the query leave.
  func filtered(_ rows: SeriesSource.Rows, _ now: Int64) throws -> SeriesSource.Rows {
    guard let filter = query.filter, rows.count > 0 else { return rows }
    let mask = try filter.values(RowBatch(rows.columns, count: rows.count, now: now))
    let holds = mask.pointer(Int64.self)
    let kept = (0..<rows.count).filter { holds[$0] == 1 }
    var left = rows
    if kept.count < rows.count { try left.keep(kept) }
    return left
  }

  private func add(_ rows: SeriesSource.Rows, _ intake: Intake, _ now: Int64) throws {
    let rows = try filtered(try withoutEvicted(rows, isRemoved: false, now: intake.now), intake.now)
    guard rows.count > 0 else { return }
    var intake = intake
    if options.ignoresUpdates {
      intake.firstCopy = copyCount
      copyCount += Word(rows.count)
    }
    let late = try book.add(rows, intake)
    if let limit = intake.limit { for time in late { lateRows.add(time, by: limit - time, now: now) } }
    if !options.ignoresExpired { try recallHistory(for: rows, intake) }
  }

  func recalculate(_ times: ClosedRange<Int64>, now: Int64) throws {
    guard !clockRule.isForced else { throw KernelError.unsupported("the clock closes the windows of this stream") }
    var (first, last) = (times.lowerBound, times.upperBound)
    if case .interval(let rule) = query.program.rule, (0...clock.precision.ticksMax).contains(first) {
      first = rule.starts(over: first).last ?? first
      last = max(last, rule.end(of: rule.start(before: times.lowerBound)) - 1)
    }
    if let evictedBefore, first < evictedBefore {
      let rows = try source.storedRows(first...min(last, evictedBefore))
      _ = try withoutEvicted(rows, isRemoved: false, now: clock.precision.ticks(ofNanoseconds: now))
    }
    try lowerHorizons(
      before: horizons.filter { $0.value.safeTick > times.lowerBound }.mapValues { _ in times.lowerBound },
      now: clock.precision.ticks(ofNanoseconds: now))
    collectChanges()
    for partition in book.keys.indices {
      var place = book.place(of: first, in: partition)
      while !query.program.rule.isInterval, place > 0, book.window(place - 1, of: partition).end >= first { place -= 1 }
      while place < book.windowCount(of: partition), book.window(place, of: partition).start <= times.upperBound {
        changes.insert(book.window(place, of: partition).start, in: partition)
        place += 1
      }
      guard fillsTail else { continue }
      // The query of a trigger has also run for intervals without rows.
      for start in written[partition].times where start >= first && start <= times.upperBound {
        changes.insert(start, in: partition)
      }
    }
  }

  /// Marks as changed the last window of each partition, and the others that reach a tick.
  func markWindows(reaching tick: Int64) {
    collectChanges()
    for partition in book.keys.indices {
      let count = book.windowCount(of: partition)
      for place in (0..<count).reversed() {
        let window = book.window(place, of: partition)
        guard place == count - 1 || window.end >= tick else { break }
        changes.insert(window.start, in: partition)
      }
    }
  }

  // MARK: Rows from before the stream

  /// A closed window that is computed again counts the rows that were there before the stream, too.
  private func recallHistory(for rows: SeriesSource.Rows, _ intake: Intake) throws {
    guard let historyEnd, let limit = intake.limit, let intervals = book as? IntervalBook else { return }
    let column = rows.columns[query.encoder.timeColumn]
    let times = column.pointer(Int64.self)
    let late = (0..<rows.count).filter { intervals.isExpired(times[$0], limit) }
    guard !late.isEmpty else { return }
    let partitions = try intervals.finder.partitions(of: rows, now: intake.now)
    for row in late {
      try Interruption.check()
      for start in intervals.rule.starts(over: times[row]) where start <= historyEnd {
        let window = WindowID(partition: partitions[row], start: start)
        if recalled.insert(window).inserted { try recall(window, intervals, intake) }
      }
    }
  }

  private func recall(_ window: WindowID, _ intervals: IntervalBook, _ intake: Intake) throws {
    var rows = try filtered(
      try source.storedRows(window.start...intervals.rule.end(of: window.start) - 1), intake.now)
    let partitions = try intervals.finder.partitions(of: rows, now: intake.now)
    let column = rows.columns[query.encoder.timeColumn]
    let times = column.pointer(Int64.self)
    let missing = (0..<rows.count).filter { row in
      partitions[row] == window.partition
        && !intervals.hasRow(at: times[row], of: rows.tables[row], in: window.partition)
    }
    try rows.keep(missing)
    _ = try book.add(rows, intake)
  }
}
