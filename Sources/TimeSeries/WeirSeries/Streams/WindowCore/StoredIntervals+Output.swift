import WeirHost
import WeirTables

// The changed windows of one output are computed together, so that each block of a segment is decoded about once.
extension StoredIntervals {
  /// The rows that are read at a time.
  private static var batchRowsMax: Int { ExecutionMode.size(1 << 16, eager: 4) }
  /// The rows that are in memory together, where the results need them.
  private static var keptRowsMax: Int { ExecutionMode.size(min(1 << 20, MemoryLimit.bytes / 2048), eager: 4) }

  /// Takes the windows out of `changes` that are evicted or recalled, and computes them from the table.
  func evictedOutput(now: Int64) throws -> [StreamOutput] {
    var windows: [WindowID] = takeChangedWindows()
    guard !core.isReplaying, !windows.isEmpty else { return [] }
    windows.sort { ($0.start, $0.partition) < ($1.start, $1.partition) }
    let tick: Int64 = core.clock.precision.ticks(ofNanoseconds: now)
    // Other output may come after its rows have expired, and then still counts them.
    let hidesExpired: Bool =
      core.recomputesWindows
      && (core.finalWindows != nil || windows.contains { core.states[$0.partition][.loadedTick] != nil })
    var outputs: [StreamOutput] = []
    if !hidesExpired, let book = try summarize(windows, now: tick) {
      let exact: [WindowID] = windows.filter { !book.needsRows(at: $0.start, in: $0.partition) }
      if !exact.isEmpty { outputs.append(try output(of: exact, book, now: tick)) }
      windows = exact.count == windows.count ? [] : windows.filter { book.needsRows(at: $0.start, in: $0.partition) }
    }
    try forEachScan(of: windows[...], rowsMax: Self.keptRowsMax) { own, tables in
      let book: IntervalBook = intervals.emptied(core.source.source)
      try load(times(of: own), of: tables, into: book, hidesExpired: hidesExpired, now: tick)
      outputs.append(try output(of: Array(own), book, now: tick))
    }
    return outputs
  }

  private func takeChangedWindows() -> [WindowID] {
    guard core.recomputesWindows else {
      return core.agenda.changes.take { $0.start < core.states[$0.partition].horizon?.firstStart ?? .min }
        .filter { $0.start >= core.firstWritableStart(in: $0.partition) }
    }
    let firstKept: Int64 = core.evictedBefore ?? .min
    let windows: [WindowID] = core.agenda.changes.take { $0.start < firstKept || core.recalled.contains($0) }
      .filter { $0.start >= core.ledger.firstStart }
    for window in windows where window.start <= core.historyEnd ?? .min {
      core.states[window.partition].written.insert(window.start)
    }
    return windows
  }

  /// The ticks of some windows, by partition.
  private func times(of windows: ArraySlice<WindowID>) -> [Int: RangeSet<Int64>] {
    var times: [Int: RangeSet<Int64>] = [:]
    for window in windows {
      times[window.partition, default: RangeSet()].insert(contentsOf: window.start..<rule.end(of: window.start))
    }
    return times
  }

  /// Adds some windows to the summaries of the core.
  /// - Returns: their book; nil where the stream can have none.
  private func summarize(_ windows: [WindowID], now: Int64) throws -> IntervalBook? {
    guard Shortcut.mergedAggregates.isOn, !core.ledger.hasUntreatedRows, !core.source.store.isVirtual,
      let summaries = core.summaries.take() ?? IntervalSummaries(core.query, like: intervals, core.source.source)
    else { return nil }
    if summaries.book.keys.count < intervals.keys.count {
      summaries.book.setPartitionNumbers(intervals.partitionNumbers)
    }
    let missing: [WindowID] = windows.filter { window in
      summaries.covered[window.partition]?.isSuperset(of: RangeSet(window.start..<rule.end(of: window.start))) != true
    }
    try forEachScan(of: missing[...], rowsMax: .max) { own, tables in
      var wanted: [Int: RangeSet<Int64>] = times(of: own)
      for partition in wanted.keys { wanted[partition]?.subtract(summaries.covered[partition] ?? RangeSet()) }
      try load(wanted, of: tables, into: summaries.book, hidesExpired: false, now: now)
      for (partition, set) in wanted { for ticks in set.ranges { summaries.cover(ticks, in: partition) } }
    }
    // Only its entry tells in which windows a row with a floor counts.
    guard !summaries.book.hasFloors else { return nil }
    if summaries.book.slices.count <= IntervalSummaries.sliceCountMax { core.summaries = summaries }
    return summaries.book
  }

  // MARK: Reading

  /// The tables with rows of some partitions; nil for all.
  private func tables(of partitions: [Int]) throws -> [Int]? {
    core.source.store.isVirtual && keepsFormerTags ? nil : try core.output.tables(core, of: partitions)
  }

  /// Divides windows into groups that are each read by one scan of their tables.
  /// - Parameter windows: in the order of their start.
  private func forEachScan(
    of windows: ArraySlice<WindowID>, rowsMax: Int, _ body: (ArraySlice<WindowID>, _ tables: [Int]?) throws -> Void
  ) throws {
    var open: [ArraySlice<WindowID>] = [windows]
    while let windows = open.popLast(), let first = windows.first, let last = windows.last {
      try Interruption.check()
      let (ranges, end) = (times(of: windows).values.flatMap(\.ranges), rule.end(of: last.start))
      let partitions: Set<Int> = Set(windows.map(\.partition))
      let tables: [Int]? = try tables(of: Array(partitions))
      let count: Int = try core.source.rowCount(first.start...end - 1, of: tables)
      // A scan of each range by itself would decode a block in each of its tables.
      let tableCount: Int = tables.map { $0.count / partitions.count } ?? core.source.source.ordinals.count
      let wanted: Double = ranges.reduce(0) { $0 + Double($1.upperBound - $1.lowerBound) }
      let isSparse: Bool =
        2 * wanted < Double(end - first.start) * Double(partitions.count) && count > 1024 * ranges.count * tableCount
      let isDivisible: Bool = last.start >= rule.end(of: first.start) || tables != nil && partitions.count > 1
      if isDivisible, isSparse || count > rowsMax {
        open += [windows.dropFirst(windows.count / 2), windows.prefix(windows.count / 2)]
      } else {
        try body(windows, tables)
      }
    }
  }

  /// Adds the counted rows at some times of each partition to a book.
  private func load(
    _ wanted: [Int: RangeSet<Int64>], of tables: [Int]?, into book: IntervalBook, hidesExpired: Bool, now: Int64
  ) throws {
    let ranges: [Range<Int64>] = wanted.values.flatMap(\.ranges)
    guard let first = ranges.map(\.lowerBound).min(), let end = ranges.map(\.upperBound).max() else { return }
    let ledger: RowLedger = core.ledger
    try core.source.forEachBatchBeforePendingSteps(first...end - 1, of: tables, rowsMax: Self.batchRowsMax) { batch in
      var rows: SeriesSource.Rows = hidesExpired ? try core.withoutExpiredHistory(batch) : batch
      if core.recomputesWindows ? ledger.hasUntreatedRows : first <= ledger.lastMarkedTick {
        // Without horizons, an untreated row counts once it has been written again.
        let (keys, hasHorizons) = (rows.ledgerKeys(core.query.encoder), !core.recomputesWindows)
        try rows.keep(
          keys.indices.filter { row in
            hasHorizons ? !ledger.isMarked(keys[row]) : !ledger.isUntreated(keys[row]) || ledger.hasOwnMark(keys[row])
          })
      }
      let partitions: [Int]
      if core.recomputesWindows {
        if keepsFormerTags { try takeRetagged(from: &rows, into: book, Set(wanted.keys), now: now) }
        rows = try core.filtered(rows, now)
        partitions = try intervals.finder.knownPartitions(of: rows, now: now)
      } else {
        rows = try core.source.withFormerTags(try core.source.adding(core.query.keyColumns, to: rows))
        rows = try core.filtered(rows, now)
        partitions = try core.countedPartitions(of: rows, now: 0)
      }
      try book.add(rows, in: partitions, at: wanted, now: now)
    }
    guard !core.recomputesWindows, first <= ledger.lastMarkedTick else { return }
    for (partition, times) in wanted {
      var entries: [Word] = core.states[partition].keptEntries
      // The windows before an anchor may overlap it.
      intervals.forEachEntry(in: partition, before: end) { entry in
        if ledger.isMarked(entry) { entries += UnsafeBufferPointer(start: entry, count: book.width) }
      }
      try book.prepend(entries.entries(width: book.width) { times.contains($0[0]) }, to: partition)
    }
  }

  private func output(of windows: [WindowID], _ book: IntervalBook, now: Int64) throws -> StreamOutput {
    var (shown, parts): ([WindowedQuery.Row], [StreamTarget.Part]) = ([], [])
    for (partition, own) in Dictionary(grouping: windows, by: \.partition).sorted(by: { $0.key < $1.key }) {
      var (first, removed): (Int, [StreamTarget.RemovedRow]) = (shown.count, [])
      for start in own.map(\.start) {
        if let row = book.row(at: start, in: partition) {
          shown.append(row)
        } else if core.recomputesWindows {
          // Before a horizon, only a dropped table can empty such a window, and its result stays.
          removed.append(StreamTarget.RemovedRow(time: start))
        }
      }
      parts.append(
        StreamTarget.Part(partition: partition, key: core.key(partition), rows: first..<shown.count, removed: removed))
    }
    return StreamOutput(parts: parts, columns: try core.query.columns(of: shown, book, now: now))
  }

  /// Whether a virtual table has got other tags. Its rows stay in the partitions that have counted them.
  private var keepsFormerTags: Bool { !core.ledger.formerTags.isEmpty && core.allowsHorizons }

  private func hasFormerTags(_ table: Int) -> Bool { core.ledger.formerTags[Word(table)] != nil }

  /// Takes the rows that may have come under other tags, and adds those to a book that some partitions have counted.
  private func takeRetagged(
    from rows: inout SeriesSource.Rows, into book: IntervalBook, _ partitions: Set<Int>, now: Int64
  ) throws {
    let ledger: RowLedger = core.ledger
    var retagged: SeriesSource.Rows = try rows.selecting { ledger.tags(at: $0, of: $1) != nil }
    guard let last = retagged.ticks.max() else { return }
    try core.unfold(Array(partitions), now: now)
    var owners: [RowLedger.Key: Int] = [:]
    let times: ClosedRange<Int64> = retagged.earliestTick...last
    for partition in partitions { for key in intervals.rowKeys(in: partition, times) { owners[key] = partition } }
    // Rows from before the stream count under the present tags. So do late ones beyond the limit of the marks.
    func isEarlier(_ key: RowLedger.Key) -> Bool {
      key.time <= ledger.earlierTick(of: key.table) && !ledger.hasOwnMark(key)
    }
    rows = try rows.selecting { ledger.tags(at: $0, of: $1) == nil || isEarlier(RowLedger.Key(time: $0, table: $1)) }
    let present: [Int] = try intervals.finder.knownPartitions(of: retagged, now: now)
    let found: [Int?] = retagged.ledgerKeys(nil).enumerated().map { row, key in
      isEarlier(key) && owners[key] == present[row] ? nil : owners[key]
    }
    try retagged.keep(found.indices.filter { found[$0] != nil })
    guard retagged.count > 0 else { return }
    try book.add(try core.source.withFormerTags(retagged), to: found.compactMap { $0.map { Int32($0) } }, now: now)
  }
}
