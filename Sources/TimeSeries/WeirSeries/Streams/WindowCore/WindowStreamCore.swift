import WeirHost
import WeirTables

/// A stream over windows: which of them are written, and which rows count.
final class WindowStreamCore: StreamCore {
  let query: WindowedQuery
  let options: StreamOptions
  let clock: SeriesClock
  let source: StreamSource
  var book: any WindowBook
  /// Windows that start before it are not in `book`: see `StoredIntervals`.
  var evictedBefore: Int64?
  var summaries: IntervalSummaries?
  /// See `WindowStreamCore+DistantRows`.
  var isDetached = false
  /// Nil unless the present input is taken in parts.
  var progress: InputProgress?
  /// The cost of the detached books since the last flush, as a number of rows.
  var detachedRowCount = 0
  var states = PartitionStates()
  /// One for all partitions, or one for each partition of a trigger.
  var timelines: [Timeline]
  /// The policy of the syntax, which the builder of the stream has chosen.
  let output: any WindowOutput
  /// For a trigger: the partition of the present step. See `WindowStreamCore+Partitions`.
  var selected: Int?
  /// The agenda of the present step. Between the steps of a trigger it is empty.
  var agenda: Agenda
  /// For a trigger: the first timer of all agendas; nil after a timer has been removed.
  var cachedWakeTime: Int64?
  /// See `WindowStreamCore+Removal`.
  var removedPartitions = RemovedPartitions()
  /// Nil unless the stream ignores late rows, and lets its tables lag.
  var tableTicks: TableTicks?
  /// No result of a dropped table starts after this tick.
  var lastDroppedTick = Int64.min
  /// During a step that comes near final windows: which ones these are.
  var finalWindows: FinalWindows?
  /// The earliest row that the last input has deleted.
  var firstDeletedTick = Int64.max
  /// Output that was computed around such a step.
  var earlyOutputs: [StreamOutput] = []
  /// The first window of each draft whose output the target may not have yet.
  var drafted: [WindowID] = []
  var isReplaying = false
  /// Whether output that is discarded leaves out the windows without rows.
  private(set) var skipsGaps = false
  var copyCount: Word = 0
  /// The time of the last row that was stored before the stream was made, and is not counted.
  var historyEnd: Int64?
  /// Closed windows that also count the rows from before the stream.
  var recalled: Set<WindowID> = []
  /// With `continuous_window_close` all windows of the history are written.
  var lastHistoryStart: Int64?
  /// Nil unless intervals without rows have output too.
  let gaps: IntervalGaps?
  /// Whether the result of a window follows from its own rows alone.
  let hasIndependentResults: Bool
  /// Whether closed windows stay in memory, because later ones ask for them.
  let keepsAllWindows: Bool
  /// Whether the query asks for the time of the statement.
  let readsClock: Bool

  init(
    _ query: WindowedQuery, _ source: StreamSource, _ options: StreamOptions, _ clock: SeriesClock, readsClock: Bool,
    output: any WindowOutput, now: Int64
  ) {
    self.output = output
    gaps = IntervalGaps(query, lengthMax: output.gapMax)
    hasIndependentResults = !output.queriesTable && StoredIntervals.computes(query)
    keepsAllWindows = output.readsEarlierWindows
    timelines = output.firstTimelines
    (self.query, self.source, self.options, self.clock, self.readsClock) = (query, source, options, clock, readsClock)
    book = query.program.makeBook(query.encoder, source.source)
    agenda = Agenda(ClockRule(options, query.program.rule, clock, now: now))
    historyEnd = options.fillsHistory ? nil : source.lastTime
    book.assumeAllRows(!options.ignoresExpired && !options.ignoresUpdates && !readsClock && historyEnd == nil)
  }

  var dependsOnStatements: Bool {
    if case .maxDelay = options.trigger { return true }
    return options.ignoresExpired || options.ignoresUpdates || readsClock || agenda.clockRule.isForced
      || historyEnd != nil || options.writesPassedWindows
  }

  var needsOnlyRows: Bool { if case .maxDelay = options.trigger { false } else { !agenda.clockRule.isForced } }

  var countsRowsAgain: Bool {
    !options.ignoresExpired && !options.ignoresUpdates && !readsClock && !agenda.clockRule.isForced
  }

  /// Whether an update can give a row another partition.
  private var hasValueKeys: Bool { query.keyColumns.contains { $0 < query.source.valueCount } }

  /// The tables of the removed rows that may have been counted in other partitions: under former tags, or before an
  /// update that was ignored.
  func spreadTables(of removed: SeriesSource.Rows) -> Set<Word> {
    let retagged = ledger.formerTags.isEmpty ? [] : Set(removed.tables.filter { ledger.formerTags[$0] != nil })
    guard options.ignoresUpdates || options.ignoresExpired, hasValueKeys else { return retagged }
    if options.ignoresUpdates || !allowsHorizons { return Set(removed.tables) }
    return retagged.union(removed.ledgerKeys(query.encoder).lazy.filter(ledger.hasOwnMark).map(\.table))
  }

  /// The index of `tbname` among the keys of the partitions.
  var tableKeyIndex: Int? { query.keys.firstIndex { $0.expression.column == source.source.columns.count - 1 } }

  /// Whether a row of one table can join the windows of others.
  var hasSharedSessions: Bool { query.program.rule.joinsWindows && source.family != nil && tableKeyIndex == nil }

  /// Whether it takes in new rows without reading the table or using the session.
  func runsOnAnyThread(_ input: StreamInput) -> Bool {
    query.runsOnAnyThread && !states.hasHorizons && historyEnd == nil && (!hasFolds || input.earliestTick >= foldEnd)
  }

  var followsTable: Bool { !agenda.clockRule.isForced }
  var windows: WindowStreamCore? { self }
  var rereadSource: StreamSource? { source }
  var byteCount: Int { states.all.reduce(book.byteCount) { $0 + $1.byteCount } }

  var ledger: RowLedger { source.ledger }
  var reach: Int64 { query.program.rule.reach }

  func emptied(now: Int64) -> any StreamCore {
    var options = options
    options.fillsHistory = true
    let core = WindowStreamCore(query, source, options, clock, readsClock: readsClock, output: ResultOutput(), now: now)
    core.agenda.lateRows = agenda.lateRows
    ledger.removeAll()
    return core
  }

  func postponeQueries(_ isReplaying: Bool) { self.isReplaying = isReplaying }

  func skipGaps(_ skips: Bool) { skipsGaps = skips }

  func noteMissingRows() {
    book.assumeAllRows(false)
    summaries = nil
  }

  func noteOtherTags() {
    noteMissingRows()
    book.noteMovedRows()
  }

  func reads(_ column: Int) -> Bool { query.keyColumns.contains(column) }

  /// Windows whose last tick is before it are closed; nil before the first row.
  ///
  /// Where the clock closes windows, the times of rows do not matter.
  var threshold: Int64? {
    agenda.clockRule.isForced
      ? agenda.clockRule.nextStart : timelines[selected ?? 0].threshold(watermark: options.watermark)
  }

  /// The latest time that any row had.
  var latest: Int64? {
    get { timelines[selected ?? 0].threshold(watermark: 0) }
    set { timelines[selected ?? 0].latest = newValue ?? .min }
  }

  /// The latest `safeTick` of all horizons.
  var safeTick: Int64 {
    get { timelines[selected ?? 0].safeTick }
    set { timelines[selected ?? 0].safeTick = newValue }
  }

  /// Whether a row in a range of times came too late for some of its windows.
  func mayHaveIgnoredRows(_ times: Range<Int64>) -> Bool {
    agenda.lateRows.mayHave(times) || book.hasFloors(times)
      || options.ignoresExpired && ledger.hasOwnMark(in: times)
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
    if try mayReopenResults(with: input, now: now) { try computeEarly(now: now) }
    defer { tableTicks?.note(input.inserted) }
    try restoreRemovedPartitions(for: input, now: now)
    let knownCount = book.keys.count
    var hasRows: Bool = false
    var firstDeleted: Int64 = .max
    try admit(input, now: now) { part, final in
      hasRows = hasRows || part.hasRows
      // Whether a delete still finds the rows of final windows depends on a flush.
      if !isDetached, hasRows || input.deleted == nil { markShortenedWindows() }
      if let final { try apply(part, sparing: final, now: now) } else { try apply(part, now: now) }
      if let deleted = part.deleted, input.expiry > .min {
        firstDeleted = min(firstDeleted, try filtered(deleted, clock.precision.ticks(ofNanoseconds: now)).earliestTick)
      }
      guard !isDetached else { return try source.afterPresentStep { try computeEarly(now: now) } }
      firstDeletedTick = firstDeleted
      try noteLoadedRows(part, knownCount: knownCount, now: now)
    }
    // The expiry of this step decides which results of dropped tables are replaced.
    if states.contains(.droppedEnd), input.expiry > .min { try computeEarly(now: now) }
  }

  /// Prepares the state for an input: brings its windows into memory, and notes where the table will differ.
  /// - Parameters:
  ///   - deletesSilently: whether deleted rows cause no output.
  ///   - take: applies a part of the input without the rows of final windows. It also gets those windows if the part
  ///     comes near them. It has to compute the output of a detached book. The last part is for the core's own book.
  func admit(
    _ input: StreamInput, deletesSilently: Bool = false, now: Int64,
    take: (StreamInput, FinalWindows?) throws -> Void
  ) throws {
    // The first pass keeps a row with a wrong clock from reading all windows back.
    let first = try withoutFinalRows(input, now: now)
    try markIrregularRows(of: first.input, now: now)
    func takePart(_ part: StreamInput) throws {
      if !isDetached { try unfold(for: part, now: now) }
      let hasReadBack: Bool = try lowerHorizons(for: part, deletesSilently: deletesSilently, now: now)
      let second = hasReadBack || progress != nil ? try withoutFinalRows(part, now: now) : (input: part, final: nil)
      try lowerFloors(for: second.input, now: now)
      try take(try withoutUncountedRows(second.input), isDetached ? second.final : second.final ?? first.final)
    }
    try takeInParts(first.input, deletesSilently: deletesSilently, now: now, take: takePart)
  }

  /// Changes the windows that are in memory.
  func apply(_ input: StreamInput, now: Int64) throws {
    // Rows of one statement do not make each other late.
    var intake = Intake(limit: threshold, now: clock.precision.ticks(ofNanoseconds: now))
    intake.partition = selected
    intake.progress = progress
    let oldCounts: [Int: Int] = try takeShifts(now: intake.now)
    if let end = summaries?.end, !input.onlyAddsRows, input.earliestTick < end { summaries = nil }
    if let deleted = input.deleted {
      var intake = intake
      if selected == nil, options.ignoresUpdates || options.ignoresExpired {
        intake.spreadTables = spreadTables(of: deleted)
      }
      try remove(deleted, intake)
    }
    if agenda.clockRule.isForced { noteChanged([input.deleted, input.replaced], now) }
    intake.ignoresExpired = options.ignoresExpired
    try output.takeNewRows(self) {
      if let replaced = input.replaced, !options.ignoresUpdates {
        try forEachPart(of: replaced, intake) { try remove($0, $1) }
      }
      try forEachPart(of: options.ignoresUpdates ? input.inserted : input.stored, intake) { try add($0, $1, now) }
    }
    let times = input.inserted.columns[query.encoder.timeColumn]
    let ticks = times.pointer(Int64.self)
    if let last = UnsafeBufferPointer(start: ticks, count: times.count).max() { latest = max(latest ?? .min, last) }
    try book.settle()
    noteShifts(oldCounts: oldCounts)
    noteDelays(now)
  }

  /// Notes rows that went after the clock had written their windows.
  private func noteChanged(_ gone: [SeriesSource.Rows?], _ now: Int64) {
    for rows in gone.compactMap({ $0 }) {
      let times = rows.columns[query.encoder.timeColumn]
      for time in UnsafeBufferPointer(start: times.pointer(Int64.self), count: rows.count)
      where time < agenda.clockRule.nextStart {
        agenda.lateRows.add(time, by: agenda.clockRule.nextStart - time, now: now, .changed)
      }
    }
  }

  /// Whether a row was counted may depend on the time at which it came, or on tags of then: the book knows.
  private func remove(_ rows: SeriesSource.Rows, _ intake: Intake) throws {
    let rows = try withoutEvicted(rows, isRemoved: true, intake)
    guard book.knowsAllRows else { return try book.remove(rows, intake) }
    guard rows.earliestTick <= max(ledger.lastMarkedTick, ledger.lastRetaggedTick) else {
      return try book.remove(filtered(rows, intake.now), intake)
    }
    let isIrregular = rows.ledgerKeys(query.encoder).map {
      ledger.isMarked($0) || ledger.tags(at: $0.time, of: $0.table) != nil
    }
    var (regular, irregular) = (rows, rows)
    try regular.keep(isIrregular.indices.filter { !isIrregular[$0] })
    try irregular.keep(isIrregular.indices.filter { isIrregular[$0] })
    try book.remove(filtered(regular, intake.now), intake)
    book.assumeAllRows(false)
    defer { book.assumeAllRows(true) }
    try book.remove(irregular, intake)
  }

  /// The rows that the conditions of the query leave.
  func filtered(_ rows: SeriesSource.Rows, _ now: Int64) throws -> SeriesSource.Rows {
    guard let kept = try indices(passing: rows, now) else { return rows }
    var left = rows
    try left.keep(kept)
    return left
  }

  /// The indices of these rows; nil for all.
  func indices(passing rows: SeriesSource.Rows, _ now: Int64) throws -> [Int]? {
    guard let filter = query.filter, rows.count > 0 else { return nil }
    let mask = try filter.values(RowBatch(rows.columns, count: rows.count, now: now))
    let holds = mask.pointer(Int64.self)
    let kept = withExtendedLifetime(mask) { (0..<rows.count).filter { holds[$0] == 1 } }
    return kept.count < rows.count ? kept : nil
  }

  private func add(_ rows: SeriesSource.Rows, _ intake: Intake, _ now: Int64) throws {
    output.noteAddedRows(self, rows)
    try addToSummaries(rows, intake)
    var rows = try filtered(try withoutEvicted(rows, isRemoved: false, intake), intake.now)
    if defersLateRows, !intake.ignoresExpired, rows.earliestTick < safeTick, let stored {
      rows = try stored.withoutRowsBeforeHorizons(rows, intake)
    }
    guard rows.count > 0 else { return }
    var intake = intake
    if options.ignoresUpdates {
      intake.firstCopy = copyCount
      copyCount += Word(rows.count)
    }
    let late = try book.add(rows, intake)
    if let limit = intake.limit { for time in late { agenda.lateRows.add(time, by: limit - time, now: now) } }
    if !late.isEmpty, keepsLedger, ledger.hasRoom(forLateRows: late.count) {
      let times = Set(late)
      ledger.mark(try rows.selecting { time, _ in times.contains(time) }.ledgerKeys(query.encoder))
    }
    if historyEnd != nil, !options.ignoresExpired, !recomputesWindows { try stored?.recallHistory(for: rows, intake) }
  }

  func recalculate(_ times: ClosedRange<Int64>, now: Int64) throws {
    guard !agenda.clockRule.isForced else {
      throw KernelError.unsupported("the clock closes the windows of this stream")
    }
    summaries = nil
    let (widened, tick) = (book.widened(times), clock.precision.ticks(ofNanoseconds: now))
    try stored?.recalculate(widened, now: tick)
    let lowest = max(times.lowerBound, ledger.expiry)
    let higher = horizons.filter { $0.value.safeTick > lowest }
    try lowerHorizons(before: higher.mapValues { _ in lowest }, now: tick)
    collectChanges()
    var final = FinalWindows()
    for partition in partitions {
      let firstStart = finalBounds(in: partition, expiry: ledger.expiry).start
      final.firstStarts[partition] = firstStart
      var place = max(book.firstPlace(overlapping: widened, in: partition), book.place(of: firstStart, in: partition))
      while place < book.windowCount(of: partition), book.window(place, of: partition).start <= times.upperBound {
        agenda.changes.insert(book.window(place, of: partition).start, in: partition)
        place += 1
      }
    }
    if ledger.expiry > .min { finalWindows = final }
    try output.recalculate(self, starts: widened.lowerBound...times.upperBound, now: now)
  }

  /// Marks as changed the last window of each partition, and the others that reach a tick, unless they are final.
  func markWindows(reaching tick: Int64) {
    collectChanges()
    for partition in book.keys.indices {
      let count = book.windowCount(of: partition)
      let firstStart = finalBounds(in: partition, expiry: ledger.expiry).start
      for place in (0..<count).reversed() {
        let window = book.window(place, of: partition)
        guard place == count - 1 || window.end >= tick, window.start >= firstStart else { break }
        agenda.changes.insert(window.start, in: partition)
      }
    }
  }
}
