import WeirHost
import WeirTables

// A flush replaces the older rows of long windows with `WindowFold`s. These rows are evicted as those before a horizon
// are: the table retains them beyond their expiry, and the marked ones become kept entries.
extension WindowStreamCore {
  /// The first tick at which a row leaves all folds of `partitions` valid; `Int64.min` without folds.
  var foldEnd: Int64 { timelines[selected ?? 0].foldEnd }

  var hasFolds: Bool { timelines.contains { $0.foldEnd > .min } }

  var hasEvictedRows: Bool { states.hasHorizons || hasFolds }

  /// Whether the aggregates have a fixed size, and the table and the ledger can return the counted rows.
  private var allowsFolds: Bool {
    guard query.program.allowsFolds, query.calls.isEmpty, !readsClock, !keepsAllWindows else { return false }
    return !source.store.isVirtual || evictedBefore == nil
  }

  /// Whether the ledger gets all ignored rows, and the partitions get floors, because rows may be read back.
  var keepsLedger: Bool { allowsHorizons || !recomputesWindows && allowsFolds }

  func findFoldEnd() { timelines[selected ?? 0].foldEnd = partitions.reduce(.min) { max($0, book.folds(in: $1).end) } }

  /// Folds the rows before the watermark.
  func foldWindows() {
    guard allowsFolds else { return }
    let (width, ledger) = (book.entryWidth, ledger)
    for partition in book.keys.indices {
      let first = max(states[partition][.floor] ?? .min, states[partition][.unrecordedTick] ?? .min)
      guard let limit = timeline(of: partition).threshold(watermark: options.watermark), first < limit else { continue }
      book.fold(first..<limit, in: partition) { entry in
        if ledger.isMarked(entry) { states[partition].keptEntries += UnsafeBufferPointer(start: entry, count: width) }
      }
    }
    forEachTimeline(findFoldEnd)
    checkInvariants()
  }

  /// Keeps the present rows from being folded, because the table may differ from them without a mark in the ledger.
  func noteUnrecordedRows() {
    guard allowsFolds else { return }
    for partition in book.keys.indices where book.firstTick(in: partition) != nil {
      states[partition][.unrecordedTick] = timeline(of: partition).latest
    }
  }

  // MARK: Reading rows back

  /// Reads the rows of the folds back that an input would invalidate.
  /// - Parameter now: nanoseconds since 1970.
  func unfold(for input: StreamInput, now: Int64) throws {
    guard case let end = foldEnd, end > .min, let limit = threshold else { return }
    var ranges: [Int: Range<Int64>] = [:]
    func note(_ times: ClosedRange<Int64>, in partition: Int) {
      guard let new = book.foldedTicks(invalidatedAt: times, in: partition) else { return }
      let old = ranges[partition] ?? new
      ranges[partition] = min(old.lowerBound, new.lowerBound)..<max(old.upperBound, new.upperBound)
    }
    let ignoresLateRows = options.ignoresExpired && input.deleted == nil
    for rows in input.allRows where rows.earliestTick < end {
      let partitions: [Int] = try knownPartitions(of: rows, now: now)
      for (row, time) in rows.ticks.enumerated() where time < end && partitions[row] >= 0 {
        let isTested: Bool = ignoresLateRows && mayExpire(time, of: rows.tables[row])
        if !isTested || !book.isExpired(time, partitions[row], limit) { note(time...time, in: partitions[row]) }
      }
    }
    // A row that was counted under other values may be in any partition.
    for case let rows? in [input.deleted, input.replaced] where rows.earliestTick < end {
      let (spread, time) = (spreadTables(of: rows), rows.earliestTick)
      for partition in partitions where !spread.isEmpty && book.hasRow(in: partition, of: spread.contains) {
        note(time...end, in: partition)
      }
    }
    try unfold(ticks: ranges, now: clock.precision.ticks(ofNanoseconds: now))
  }

  /// Reads all folded rows of some partitions back.
  /// - Parameter now: in ticks.
  func unfold(_ partitions: [Int], now: Int64) throws {
    guard foldEnd > .min else { return }
    var ranges: [Int: Range<Int64>] = [:]
    for partition in partitions { ranges[partition] = book.foldedTicks(invalidatedAt: .min ... .max, in: partition) }
    try unfold(ticks: ranges, now: now)
  }

  private func unfold(ticks ranges: [Int: Range<Int64>], now: Int64) throws {
    guard !ranges.isEmpty else { return }
    collectChanges()
    do {
      var entries = try foldedEntries(ranges, now: now)
      for (partition, range) in ranges {
        try book.unfold(range, with: entries.removeValue(forKey: partition) ?? [], in: partition)
        removeKeptEntries(in: partition) { range.contains($0[0]) }
      }
    } catch { throw IncompleteState(cause: error) }
    findFoldEnd()
    noteOpenWindows()
  }

  /// The folded entries at some times. A final window may have lost those before the floor.
  private func foldedEntries(_ ticks: [Int: Range<Int64>], now: Int64) throws -> [Int: [Word]] {
    var found = try countedEntries(ticks, now: now)
    for partition in ticks.keys {
      let (floor, folds) = (states[partition][.floor] ?? .min, book.folds(in: partition))
      found[partition] = found[partition]?.entries(width: book.entryWidth) { $0[0] >= floor && folds.covers($0[0]) }
    }
    return found
  }

  /// The keys of the rows that the windows of a trigger's partition have in a range of ticks, folded or not.
  func rowKeys(in partition: Int, _ ticks: ClosedRange<Int64>, now: Int64) throws -> [RowLedger.Key] {
    var keys = book.rowKeys(in: partition, ticks)
    let end = min(ticks.upperBound + 1, timelines[partition].foldEnd)
    guard ticks.lowerBound < end else { return keys }
    let folded = try selecting(partition) { try foldedEntries([partition: ticks.lowerBound..<end], now: now) }
    folded[partition]?.forEachEntry(width: book.entryWidth) {
      keys.append(RowLedger.Key(time: $0[0], table: $0[1], second: $0[2]))
    }
    return keys
  }
}
