import WeirHost
import WeirTables

// The counted rows before a horizon are the unmarked rows of the table and the kept entries: see `RowLedger`.
extension WindowStreamCore {
  /// Marks the keys for which an input makes the table differ from the counted rows. Rows that turn out to be too late
  /// are marked when the book reports them.
  func markIrregularRows(of input: StreamInput, now: Int64) throws {
    guard options.ignoresExpired || options.ignoresUpdates || !ledger.formerTags.isEmpty, keepsLedger else { return }
    // An earlier row lies in a closed window, which keeps the version that it has counted.
    let lateEnds = (options.ignoresExpired ? threshold : nil).map(book.lateEnds) ?? (closed: .min, shared: .min)
    /// - Parameter end: `Int64.max` for all rows.
    func part(_ rows: SeriesSource.Rows, before end: Int64) throws -> SeriesSource.Rows? {
      guard end < .max else { return rows }
      guard rows.earliestTick < end || rows.earliestTick <= ledger.lastRetaggedTick else { return nil }
      return try rows.selecting { $0 < end && mayExpire($0, of: $1) || ledger.tags(at: $0, of: $1) != nil }
    }
    let hasCopies = options.ignoresUpdates && input.stored.count < input.inserted.count
    try mark(
      old: [try input.replaced.flatMap { try part($0, before: options.ignoresUpdates ? .max : lateEnds.closed) }],
      new: try part(input.inserted, before: hasCopies ? .max : lateEnds.shared), now: now)
  }

  /// Marks the keys of an input that the windows do not get.
  func markIgnored(_ input: StreamInput, now: Int64) throws {
    guard !recomputesWindows else {
      if input.isMove { markRowsLeftBehind(input.inserted) }
      return
    }
    let new = ledger.hasRoom(forLateRows: input.inserted.count) ? input.inserted : nil
    try mark(old: [input.deleted, input.replaced], new: new, now: now)
  }

  /// Treats the expired rows that have not moved with their table as rows from before the stream. A window of the new
  /// partition that is computed from the table would otherwise count them until a flush.
  private func markRowsLeftBehind(_ rows: SeriesSource.Rows) {
    var lastTicks: [Word: Int64] = [:]
    for (time, table) in zip(rows.ticks, rows.tables) where time < ledger.expiry {
      lastTicks[table] = max(lastTicks[table] ?? .min, time)
    }
    for (table, tick) in lastTicks { ledger.markEarlier(through: tick, of: Int(table)) }
    ledger.removeMarks { $0.time <= lastTicks[$0.table] ?? .min }
  }

  /// - Parameter old: rows that have left the table. Those before a horizon are kept, since they still count.
  private func mark(old: [SeriesSource.Rows?], new: SeriesSource.Rows?, now: Int64) throws {
    for case let rows? in old {
      try keepEvicted(rows, now: now)
      ledger.mark(rows.ledgerKeys(query.encoder))
    }
    if let new { ledger.mark(new.ledgerKeys(query.encoder)) }
  }

  func relink(_ table: TableState, from rows: SeriesSource.Rows, now: Int64) throws {
    try BufferPool.checkRoom(bytes: rows.count * Self.readRowBytes)
    try keepEvicted(rows, now: now)
  }

  private func keepEvicted(_ rows: SeriesSource.Rows, now: Int64) throws {
    guard rows.count > 0, rows.earliestTick < max(safeTick, foldEnd) else { return }
    try forEachCounted(rows, now: clock.precision.ticks(ofNanoseconds: now)) { row, partition in
      guard row[0] < states[partition].horizon?.firstTick ?? .min || book.isFolded(row[0], in: partition) else {
        return
      }
      book.append(encoded: row, to: &states[partition].keptEntries)
    }
  }

  /// Visits the unmarked ones among some stored rows, as they were counted.
  /// - Parameter now: in ticks.
  private func forEachCounted(
    _ stored: SeriesSource.Rows, now: Int64, _ body: (_ row: UnsafePointer<Word>, _ partition: Int) -> Void
  ) throws {
    let rows = try filtered(try source.withFormerTags(try source.adding(query.keyColumns, to: stored)), now)
    let numbers = book.partitionNumbers
    try query.encoder.encode(rows.batch(now: now), tables: rows.tables).forEach { row, key in
      if !ledger.isMarked(row), let partition = selected ?? numbers.knownNumber(of: key) { body(row, partition) }
    }
  }

  /// Leaves out the expired rows from before the stream. Only a flush decides whether the table has those.
  func withoutExpiredHistory(_ stored: SeriesSource.Rows) throws -> SeriesSource.Rows {
    guard stored.earliestTick < ledger.expiry, stored.earliestTick <= ledger.lastMarkedTick else { return stored }
    let keys = stored.ledgerKeys(query.encoder)
    var rows = stored
    try rows.keep(
      keys.indices.filter { row in
        let key = keys[row]
        return key.time >= ledger.expiry || key.time > ledger.earlierTick(of: key.table) || ledger.hasOwnMark(key)
      })
    return rows
  }

  /// The times up to `RowLedger.earlierTick` at which a table has rows that count, because they came later.
  func rewrittenTicks(of table: TableState) throws -> Set<Int64> {
    let (ordinal, last) = (Word(table.ordinal), ledger.earlierTick(of: Word(table.ordinal)))
    guard last > .min else { return [] }
    guard !recomputesWindows else { return ledger.ownMarks(of: ordinal, through: last) }
    var ticks: Set<Int64> = []
    func note(_ entry: UnsafePointer<Word>) { if entry[1] == ordinal, entry[0] <= last { ticks.insert(entry[0]) } }
    for partition in try partitions(of: [table]) ?? Array(partitions) {
      book.forEachEntry(in: partition, before: last + 1, note)
      states[partition].keptEntries.forEachEntry(width: book.entryWidth, note)
    }
    return ticks
  }

  /// Keeps the marked entries of a partition before a tick, which are about to leave the book.
  func keepMarkedEntries(in partition: Int, before tick: Int64) {
    guard let first = book.firstTick(in: partition), first <= ledger.lastMarkedTick else { return }
    let (width, floor) = (book.entryWidth, states[partition][.floor] ?? .min)
    book.forEachEntry(in: partition, before: tick) { entry in
      guard entry[0] >= floor, ledger.isMarked(entry) else { return }
      states[partition].keptEntries += UnsafeBufferPointer(start: entry, count: width)
    }
  }

  func removeKeptEntries(in partition: Int, where isRemoved: (UnsafePointer<Word>) -> Bool) {
    guard case let entries = states[partition].keptEntries, !entries.isEmpty else { return }
    states[partition].keptEntries = entries.entries(width: book.entryWidth) { !isRemoved($0) }
  }

  /// The entries that the book had for some evicted times.
  /// - Parameters:
  ///   - ticks: by partition, times before its horizon.
  ///   - now: in ticks.
  func countedEntries(_ ticks: [Int: Range<Int64>], now: Int64) throws -> [Int: [Word]] {
    var entries: [Int: [Word]] = [:]
    var count: Int = 0
    try forEachStoredRow(
      ticks, now: now, beforeBatch: { try BufferPool.checkRoom(bytes: (count + $0) * Self.readRowBytes) }
    ) {
      row, partition in
      book.append(encoded: row, to: &entries[partition, default: []])
      count += 1
    }
    progress?.readRowCount += count
    for (partition, range) in ticks {
      guard case let kept = states[partition].keptEntries, !kept.isEmpty, !range.isEmpty else { continue }
      entries[partition, default: []] += kept.entries(width: book.entryWidth) { range.contains($0[0]) }
    }
    return entries
  }

  /// The number of `countedEntries` of one partition.
  func countedRowCount(_ ticks: Range<Int64>, in partition: Int, now: Int64) throws -> Int {
    guard !ticks.isEmpty else { return 0 }
    if query.filter == nil, partitionsFollowFromTags, ticks.lowerBound > ledger.lastMarkedTick, Shortcut.pruning.isOn,
      !source.mayDiffer(at: ticks)
    {
      return try source.rowCount(ClosedRange(ticks), of: try output.tables(self, of: [partition]))
    }
    var count: Int = 0
    try forEachStoredRow([partition: ticks], now: now, beforeBatch: { _ in }) { _, _ in count += 1 }
    states[partition].keptEntries.forEachEntry(width: book.entryWidth) { if ticks.contains($0[0]) { count += 1 } }
    return count
  }

  /// Visits the unmarked rows of some partitions as they were counted, with the parts of the input that were taken.
  /// - Parameter beforeBatch: gets the number of rows that have been read.
  private func forEachStoredRow(
    _ ticks: [Int: Range<Int64>], now: Int64, beforeBatch: (Int) throws -> Void,
    _ body: (_ row: UnsafePointer<Word>, _ partition: Int) -> Void
  ) throws {
    let steps: ArraySlice<StreamStep> = source.pendingSteps
    defer { source.pendingSteps = steps }
    for isTaken in [true, false] {
      var wanted: [Int: Range<Int64>] = [:]
      for (partition, range) in ticks {
        let end: Int64 = progress?.takenEnds[partition] ?? .min
        let part: Range<Int64> = range.clamped(to: isTaken ? .min..<end : end..<Int64.max)
        if !part.isEmpty { wanted[partition] = part }
      }
      guard var first = wanted.values.map(\.lowerBound).min(), let end = wanted.values.map(\.upperBound).max() else {
        continue
      }
      source.pendingSteps = isTaken ? progress?.laterSteps ?? steps : steps
      var tables: [Int]? = try output.tables(self, of: Array(wanted.keys))
      if first <= ledger.lastMarkedTick {
        tables = (tables ?? source.source.ordinals).filter { ledger.earlierTick(of: Word($0)) < end - 1 }
      }
      var batches = TimeBatches(source, from: max(0, first), through: end - 1, of: tables, rowsMax: Self.batchRowsMax)
      while first < end {
        // A range without stored rows may have deleted ones.
        let last: Int64 = try batches.nextTicks()?.upperBound ?? end - 1
        for rows in try output.storedRows(self, first...last, of: tables) {
          try beforeBatch(rows.count)
          try forEachCounted(rows, now: now) { if wanted[$1]?.contains($0[0]) == true { body($0, $1) } }
        }
        first = last + 1
      }
    }
  }

  /// The stored rows that are read at a time. Most of them may belong to other partitions.
  private static var batchRowsMax: Int {
    ExecutionMode.size(min(1 << 20, max(1 << 14, MemoryLimit.bytes / 2048)), eager: 64)
  }

  /// An estimate of the memory that a row takes while it is added to a book.
  private static let readRowBytes = 128

  /// Whether all rows of a child are in the partition that its present tags give.
  var partitionsFollowFromTags: Bool { ledger.formerTags.isEmpty && source.source.areTags(query.keyColumns) }

  /// The ordinals of the children by partition; nil where the rows of a child may be in several partitions.
  func tablesOfPartitions() throws -> [Int: [Int]]? {
    guard partitionsFollowFromTags else { return nil }
    var encoder = query.encoder
    encoder.keysFollowFromChild = true
    let finder = PartitionFinder(encoder, source.source)
    finder.restore(book.partitionNumbers)
    return try finder.tablesOfPartitions()
  }

  /// The partition in which each of some stored rows was counted, although its table may have other tags now.
  func countedPartitions(of rows: SeriesSource.Rows, now: Int64) throws -> [Int] {
    let present = try knownPartitions(of: rows, now: now)
    guard selected == nil, rows.earliestTick <= ledger.lastRetaggedTick else { return present }
    // The finder of the book may take the tags from the table instead of the rows.
    var encoder = query.encoder
    encoder.keysFollowFromChild = false
    let finder = PartitionFinder(encoder, source.source)
    finder.restore(book.partitionNumbers)
    let counted = try source.withFormerTags(try source.adding(query.keyColumns, to: rows))
    let former = try finder.knownPartitions(of: counted, now: clock.precision.ticks(ofNanoseconds: now))
    return rows.ledgerKeys(query.encoder).enumerated().map { ledger.hasOwnMark($1) ? present[$0] : former[$0] }
  }

  /// The partition of each row by its present values; -1 where the book has none.
  /// - Parameter now: nanoseconds since 1970.
  func knownPartitions(of rows: SeriesSource.Rows, now: Int64) throws -> [Int] {
    if let selected { return [Int](repeating: selected, count: rows.count) }
    if let known = (book as? SequenceBook)?.cachedPartitions(of: rows.tables) { return known.map { Int($0) } }
    let finder = PartitionFinder(query.encoder, source.source)
    finder.restore(book.partitionNumbers)
    return try finder.knownPartitions(of: rows, now: clock.precision.ticks(ofNanoseconds: now))
  }
}
