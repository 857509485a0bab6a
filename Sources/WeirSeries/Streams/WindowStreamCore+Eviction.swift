import WeirTables

// Closed windows leave memory when their rows are written to segments. A row that comes or goes in such a window only
// marks it as changed, and the next output computes it from the table.
extension WindowStreamCore {
  /// Nil where a closed window depends on more than its present rows: on when they came, or on its neighbours.
  private var evictable: IntervalBook? {
    guard let intervals = book as? IntervalBook, countsRowsAgain, !intervals.hasMovedRows, query.fill == nil,
      !query.looksBeyondWindows, options.trigger != .continuousWindowClose
    else { return nil }
    return intervals
  }

  func evictClosedWindows() {
    if options.ignoresExpired || query.fill != nil || !query.program.rule.isInterval { return raiseHorizons() }
    guard let old = evictable, let limit = threshold, limit > 0, changes.isEmpty,
      let firstOpen = old.rule.starts(over: limit).last, firstOpen > evictedBefore ?? .min
    else { return }
    let kept = copy(of: old, from: { _ in firstOpen }, of: { _ in true })
    // Only of windows that began before the stream is it unknown whether they were written.
    for partition in written.indices {
      _ = written[partition].replace(after: historyEnd ?? .min, before: firstOpen, with: [])
    }
    (book, evictedBefore) = (kept, firstOpen)
  }

  /// A book with the rows of some tables, in each partition from the start of a slice on.
  /// - Parameter old: is of no use afterwards.
  func copy(of old: IntervalBook, from firstTick: (Int) -> Int64, of isKept: (_ table: Word) -> Bool) -> IntervalBook {
    let kept = emptyBook(like: old)
    kept.hasMovedRows = old.hasMovedRows
    let firstTicks = old.lines.indices.map(firstTick)
    old.writeEntries(from: firstTicks)
    for (partition, line) in old.lines.enumerated() {
      for slice in line.slices[old.slicePlace(of: firstTicks[partition], in: partition)...] {
        for number in old.entries(of: slice) where isKept(old.rows[number][1]) {
          kept.restoreEntry(old.rows[number], in: partition)
        }
      }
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

  /// Marks the evicted windows of some rows as changed.
  /// - Returns: the other rows.
  func withoutEvicted(_ rows: SeriesSource.Rows, isRemoved: Bool, now: Int64) throws -> SeriesSource.Rows {
    guard let evictedBefore, let intervals = book as? IntervalBook else { return rows }
    let column = rows.columns[query.encoder.timeColumn]
    let times = column.pointer(Int64.self)
    let old = (0..<rows.count).filter { times[$0] < evictedBefore }
    guard !old.isEmpty else { return rows }
    var (evicted, others) = (rows, rows)
    try others.keep((0..<rows.count).filter { times[$0] >= evictedBefore })
    try evicted.keep(old)
    evicted = try filtered(evicted, now)
    let partitions = try intervals.finder.partitions(of: evicted, now: now)
    intervals.addLines()
    collectChanges()
    let evictedColumn = evicted.columns[query.encoder.timeColumn]
    var last: (partition: Int, slice: Int64)?
    for (row, partition) in partitions.enumerated() {
      let time = evictedColumn.pointer(Int64.self)[row]
      let slice = intervals.sliceRule.start(before: time)
      if let last, last == (partition, slice) { continue }
      try Interruption.check()
      // The windows that also cover the previous slice are marked.
      let known = last.flatMap { $0.partition == partition && $0.slice < slice ? $0.slice : nil } ?? .min
      last = (partition, slice)
      for start in intervals.rule.starts(over: time, after: known)
      where !isRemoved || start > historyEnd ?? .min || written[partition].contains(start) {
        changes.insert(start, in: partition)
      }
    }
    return others
  }

  /// Windows of all their partitions' tables that are computed at once, which bounds the memory.
  private static let recomputedWindowsMax = 1024

  /// Takes the evicted windows out of `changes`, and computes them from the table.
  /// - Precondition: the stream has seen all rows of the table.
  func evictedOutput(now: Int64) throws -> [StreamOutput] {
    guard let evictedBefore, let intervals = book as? IntervalBook else { return [] }
    // Expiry is no delete: a window that has lost rows to it stays as it was written.
    let firstTick = source.firstTick(now: now)
    var changed: [Int64: [Int]] = [:]
    for window in changes.take(before: evictedBefore) {
      if window.start >= firstTick { changed[window.start, default: []].append(window.partition) }
      if window.start <= historyEnd ?? .min { written[window.partition].insert(window.start) }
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
      let rows = try source.storedRows(
        first...intervals.rule.end(of: last) - 1,
        of: tables.map { tables in partitions.flatMap { tables[$0] ?? [] }.sorted() })
      outputs += try recomputed(windows, from: rows, like: intervals, now: now)
    }
    return outputs
  }

  private func recomputed(
    _ windows: [WindowID], from rows: SeriesSource.Rows, like intervals: IntervalBook, now: Int64
  ) throws -> [StreamOutput] {
    let (ticks, book) = (clock.precision.ticks(ofNanoseconds: now), emptyBook(like: intervals))
    _ = try book.add(try filtered(rows, ticks), Intake(now: ticks))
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
    guard !isPaused, !isHeld, !isDirty, backlog.isEmpty, untreated.count == 0, failure == nil, source.isAttached
    else { return }
    forgetDroppedTables()
    core.evictClosedWindows()
  }
}
