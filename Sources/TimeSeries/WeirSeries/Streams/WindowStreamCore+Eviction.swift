import WeirTables

// Closed windows leave memory when their rows are written to segments. A row that comes or goes in such a window only
// marks it as changed, and the next output computes it from the table. So does a row in a closed window that began
// before the stream, whether that window is in memory or not.
extension WindowStreamCore {
  /// Nil where a closed window depends on more than its present rows: on when they came, or on its neighbours.
  var evictable: IntervalBook? {
    guard countsRowsAgain, query.fill == nil, readRows == nil, !query.looksBeyondWindows else { return nil }
    return book as? IntervalBook
  }

  /// The first tick after the windows that may have rows from before the stream.
  var endOfEarlierWindows: Int64 {
    guard let historyEnd, case .interval(let rule) = query.program.rule else { return .min }
    return rule.end(of: rule.start(before: historyEnd))
  }

  func evictClosedWindows() {
    if let intervals = evictable, !allowsHorizons { evictClosedWindows(of: intervals) } else { raiseHorizons() }
    query.program.pool.removeUnused(besides: forEachWord)
    checkInvariants()
  }

  /// Visits the words of the state that may be numbers of its `TextPool`.
  func forEachWord(_ body: (Word) -> Void) {
    let inputCount = query.program.inputs.count
    func visit(_ entry: UnsafePointer<Word>) {
      body(RowStamp(entry).second)
      UnsafeBufferPointer(start: entry + RowStamp.wordCount, count: inputCount).forEach(body)
    }
    book.keys.words.forEach(body)
    for partition in book.keys.indices where book.firstTick(in: partition) != nil {
      book.forEachEntry(in: partition, before: .max, visit)
      guard query.program.rule.isState else { continue }
      for place in 0..<book.windowCount(of: partition) { body(book.window(place, of: partition).state) }
    }
    for state in states.all { state.keptEntries.forEachEntry(width: book.entryWidth, visit) }
    for fold in book.keys.indices.flatMap(book.folds) {
      body(fold.prefix.last.second)
      fold.pickedEntries.forEachEntry(width: RowStamp.wordCount + inputCount, visit)
    }
    // The keys of nested windows have no second column.
    if selected == nil { ledger.forEachMark { body($0.second) } }
  }

  private func evictClosedWindows(of old: IntervalBook) {
    guard let limit = threshold, limit > 0, agenda.changes.isEmpty,
      let firstOpen = old.rule.starts(over: limit).last, firstOpen > evictedBefore ?? .min
    else { return }
    let kept = copy(of: old, from: { _ in firstOpen })
    // Only of windows that began before the stream is it unknown whether they were written.
    for partition in states.indices {
      _ = states[partition].written.replace(after: historyEnd ?? .min, before: firstOpen, with: [])
      removeKeptEntries(in: partition) { $0[0] < firstOpen }
    }
    recalled = recalled.filter { $0.start >= firstOpen }
    (book, evictedBefore) = (kept, firstOpen)
  }

  /// A book with the rows of each partition from the start of a slice on.
  /// - Parameter old: is of no use afterwards.
  func copy(of old: IntervalBook, from firstTick: (Int) -> Int64) -> IntervalBook {
    let kept = emptyBook(like: old)
    kept.hasMovedRows = old.hasMovedRows
    let firstTicks = old.lines.indices.map(firstTick)
    old.writeEntries(from: firstTicks)
    for (partition, line) in old.lines.enumerated() {
      for slice in line.slices[old.slicePlace(of: firstTicks[partition], in: partition)...] {
        for number in old.entries(of: slice) { kept.restoreEntry(old.rows[number], in: partition) }
      }
      kept.adopt(old.folds(in: partition), in: partition)
    }
    kept.ignoreChanges()
    return kept
  }

  /// A book without rows that numbers the partitions alike.
  private func emptyBook(like known: IntervalBook) -> IntervalBook {
    let book = IntervalBook(query.program, known.rule, query.encoder, source.source)
    book.finder.restore(known.finder.numbers)
    book.knowsAllRows = known.knowsAllRows
    book.addLines()
    return book
  }

  /// Marks the windows of some rows as changed that are computed from the table.
  /// - Returns: the rows that belong in the book.
  func withoutEvicted(_ rows: SeriesSource.Rows, isRemoved: Bool, _ intake: Intake) throws -> SeriesSource.Rows {
    if !isRemoved { markRewrittenRows(rows) }
    guard evictedBefore != nil || historyEnd != nil || ledger.hasUntreatedRows, evictable != nil else { return rows }
    if ledger.hasUntreatedRows, !isRemoved { ledger.mark(rows.ledgerKeys(query.encoder).filter(ledger.isUntreated)) }
    let firstKept = evictedBefore ?? .min
    let end = max(firstKept, min(endOfEarlierWindows, intake.limit ?? .min))
    guard rows.earliestTick < end else { return rows }
    try noteStoredWindows(of: try rows.selecting { time, _ in time < end }, isRemoved: isRemoved, intake)
    return try rows.since(firstKept)
  }

  /// Marks the closed windows of some rows as changed that are evicted, or began before the stream.
  func noteStoredWindows(of rows: SeriesSource.Rows, isRemoved: Bool, _ intake: Intake) throws {
    guard let intervals = evictable, let limit = intake.limit else { return }
    let rows = try filtered(rows, intake.now)
    let find = isRemoved ? intervals.finder.knownPartitions : intervals.finder.partitions
    let (partitions, times) = (try find(rows, intake.now), rows.ticks)
    intervals.addLines()
    collectChanges()
    var last: (partition: Int, slice: Int64)?
    for (partition, time) in zip(partitions, times) where partition >= 0 {
      let slice = intervals.sliceRule.start(before: time)
      if let last, last == (partition, slice) { continue }
      try Interruption.check()
      // The windows that also cover the previous slice are marked.
      let known = last.flatMap { $0.partition == partition && $0.slice < slice ? $0.slice : nil } ?? .min
      last = (partition, slice)
      for start in intervals.rule.starts(over: time, after: known) where intervals.rule.end(of: start) <= limit {
        if start <= historyEnd ?? .min {
          // Removing a row from before the stream gives no result to a window that has had none.
          let window = WindowID(partition: partition, start: start)
          let hasResult = states[partition].written.contains(start) || recalled.contains(window)
          if isRemoved, !hasResult, place(of: start, in: partition) == nil { continue }
          recalled.insert(window)
        }
        agenda.changes.insert(start, in: partition)
      }
    }
  }

  /// Windows of all their partitions' tables that are computed at once, which bounds the memory.
  private static let recomputedWindowsMax = 1024

  /// Takes the windows out of `changes` that are evicted or recalled, and computes them from the table.
  func evictedOutput(now: Int64) throws -> [StreamOutput] {
    guard evictedBefore != nil || !recalled.isEmpty, let intervals = evictable else { return [] }
    var changed: [Int64: [Int]] = [:]
    let (firstKept, recalled) = (evictedBefore ?? .min, recalled)
    for window in agenda.changes.take(where: { $0.start < firstKept || recalled.contains($0) })
    where window.start >= ledger.firstStart {
      changed[window.start, default: []].append(window.partition)
      if window.start <= historyEnd ?? .min { states[window.partition].written.insert(window.start) }
    }
    guard !isReplaying, !changed.isEmpty else { return [] }
    let tables = try intervals.finder.tablesOfPartitions()
    var (outputs, rest): ([StreamOutput], ArraySlice<Int64>) = ([], changed.keys.sorted()[...])
    while let first = rest.first {
      try Interruption.check()
      var (windows, partitions, last): ([WindowID], Set<Int>, Int64) = ([], [], first)
      var (startCount, tableCount) = (0, tables == nil ? source.source.ordinals.count : 0)
      while let start = rest.first, start <= intervals.rule.next(after: last),
        startCount * tableCount < Self.recomputedWindowsMax
      {
        for partition in changed[start] ?? [] {
          windows.append(WindowID(partition: partition, start: start))
          if partitions.insert(partition).inserted { tableCount += tables?[partition]?.count ?? 0 }
        }
        (last, startCount, rest) = (start, startCount + 1, rest.dropFirst())
      }
      let batches = try source.rowsBeforePendingSteps(
        first...intervals.rule.end(of: last) - 1,
        of: tables.map { tables in partitions.flatMap { tables[$0] ?? [] }.sorted() })
      outputs += try recomputed(windows, from: batches, like: intervals, now: now)
    }
    return outputs
  }

  private func recomputed(
    _ windows: [WindowID], from batches: [SeriesSource.Rows], like intervals: IntervalBook, now: Int64
  ) throws -> [StreamOutput] {
    let (ticks, book) = (clock.precision.ticks(ofNanoseconds: now), emptyBook(like: intervals))
    // Other output may come after its rows have expired, and then still counts them.
    let hidesExpired = finalWindows != nil || windows.contains { states[$0.partition][.loadedTick] != nil }
    for var rows in batches {
      if hidesExpired { rows = try withoutExpiredHistory(rows) }
      if ledger.hasUntreatedRows {
        // An untreated row counts once it has been written again.
        let keys = rows.ledgerKeys(query.encoder)
        try rows.keep(keys.indices.filter { !ledger.isUntreated(keys[$0]) || ledger.hasOwnMark(keys[$0]) })
      }
      _ = try book.add(try filtered(rows, ticks), Intake(now: ticks))
    }
    var (shown, parts): ([WindowedQuery.Row], [StreamTarget.Part]) = ([], [])
    for (partition, own) in Dictionary(grouping: windows, by: \.partition).sorted(by: { $0.key < $1.key }) {
      var (first, removed): (Int, [StreamTarget.RemovedRow]) = (shown.count, [])
      for start in own.map(\.start) {
        let place = book.place(of: start, in: partition)
        let window = place < book.windowCount(of: partition) ? book.window(place, of: partition) : nil
        if let window, window.start == start, !window.isMissing {
          shown.append(WindowedQuery.Row(partition: partition, start: start, end: window.end, place: place))
        } else {
          removed.append(StreamTarget.RemovedRow(time: start))
        }
      }
      parts.append(
        StreamTarget.Part(partition: partition, key: key(partition), rows: first..<shown.count, removed: removed))
    }
    return [StreamOutput(parts: parts, columns: try query.columns(of: shown, book, now: ticks))]
  }
}

extension SeriesStream {
  var evictedBefore: Int64? {
    get { (core as? WindowStreamCore)?.evictedBefore }
    set { (core as? WindowStreamCore)?.evictedBefore = newValue }
  }

  /// Lets closed windows leave memory, where the table can give them again.
  func evictClosedWindows() {
    guard !isHeld, !isDirty, backlog.isEmpty, source.isAttached else { return }
    do { if try core.removeUnusedPartitions() { target.forgetChildren() } } catch { fail(error) }
    core.evictClosedWindows()
    // Reading rows back would call script code again, also during replay.
    if !bindings.callsScripts { core.windows?.foldWindows() }
  }

  /// Drops that follow each other within so many nanoseconds remain one step.
  private static let dropsGapMax: Int64 = 1_000_000_000

  /// Prepares the stream for a table that leaves its partition.
  ///
  /// A flush keeps only the last final window as the neighbour of later ones. If that window goes with the table, an
  /// earlier one must not take its place merely because no flush has removed it yet.
  func releaseFinalRows(around table: SeriesTable, now: Int64) {
    guard source.family != nil, core.windows?.readsFinalNeighbours == true, expiry(now: now) > .min else { return }
    if backlog.count != 1 || !backlog[0].isDrop || now - backlog[0].now > Self.dropsGapMax { catchUp() }
    guard suspension == nil, backlog.allSatisfy(\.isDrop) else { return }
    core.rereadSource?.ledger.expiry = expiry(now: now)
    do { try core.releaseFinalRows(around: source.state(of: table), besides: &releasedPartitions, now: now) } catch {
      handle(IncompleteState(cause: error), now: now)
    }
  }

  /// Prepares the stream for a flush that removes the rows before a tick.
  /// - Parameter retained: gets the earlier rows that the stream still needs.
  func expireRows(before tick: Int64, retaining retained: inout RetainedTimes, now: Int64) {
    guard suspension == nil, !isHeld || core.windows?.hasFolds == true else { return }
    let precision = source.source.precision
    // The steps that wait for the end of a pause or a hold may need any row.
    guard !isHeld, !isPaused || worksWhilePaused else { return retained.add(.min...tick, of: nil, precision) }
    expiredBefore = max(expiredBefore, tick)
    var superseded = RetainedTimes()
    do {
      var batches = TimeBatches(source, from: 0, through: tick - 1, rowsMax: 1 << 20)
      while let ticks = try batches.nextTicks(), ticks.upperBound < tick - 1 {
        try core.expireRows(before: ticks.upperBound + 1, retaining: &superseded, now: now)
      }
      try core.expireRows(before: tick, retaining: &retained, now: now)
    } catch { return handle(IncompleteState(cause: error), now: now) }
    core.rereadSource?.ledger.removeMarks { [retained] key in
      key.time < tick && precision.stored(key.time) < retained.ranges(of: Int(key.table)).first?.lowerBound ?? .max
    }
  }
}
