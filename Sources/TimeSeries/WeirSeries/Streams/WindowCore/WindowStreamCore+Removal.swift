import WeirHost
import WeirTables

/// The hashes of the partitions that a stream of the 3.3 syntax has removed. Only a partition that is not among them
/// may load expired history.
struct RemovedPartitions {
  private(set) var hashes: Set<Int64> = []
  /// Whether there have been too many. Every partition then counts as one of them.
  var hasOverflowed = false

  static let countMax = 1 << 14

  var isEmpty: Bool { hashes.isEmpty && !hasOverflowed }

  func contains(_ key: [Scalar]) -> Bool { hasOverflowed || hashes.contains(StreamTarget.groupNumber(key)) }

  mutating func insert(hash: Int64) {
    guard !hasOverflowed else { return }
    hashes.insert(hash)
    if hashes.count > Self.countMax { self = RemovedPartitions(hashes: [], hasOverflowed: true) }
  }
}

// A flush removes the partitions of a stream of the 3.3 syntax that have neither rows nor tables. That changes no
// result: an empty partition differs from an unknown one only for rows near expiry, which first bring it back.
extension WindowStreamCore {
  func removeUnusedPartitions(erases: Bool) throws -> Bool {
    guard source.family != nil || erases, !query.keys.isEmpty, earlyOutputs.isEmpty else { return false }
    collectChanges()
    let unused = agenda.changes.isEmpty ? try unusedPartitions(readsTable: erases) : []
    guard !unused.isEmpty else { return false }
    let numbers = book.partitionNumbers
    // The old number of each partition, by its new one.
    var order = Array(book.keys.indices)
    for partition in unused { removedPartitions.insert(hash: StreamTarget.groupNumber(key(partition))) }
    for partition in unused.reversed() {
      book.removePartition(partition)
      states.remove(partition)
      order.swapAt(partition, order.count - 1)
      order.removeLast()
    }
    book.setPartitionNumbers(numbers.selecting(order))
    var newNumbers = [Int?](repeating: nil, count: numbers.keys.count)
    for (new, old) in order.enumerated() { newNumbers[old] = new }
    renumberState(newNumbers)
    return true
  }

  /// The partitions without rows, tables, timers and borders that still matter, ascending.
  /// - Parameter readsTable: whether it looks for the rows of keys that do not follow from the tables.
  private func unusedPartitions(readsTable: Bool) throws -> [Int] {
    guard let limit = threshold else { return [] }
    let timed = Set(agenda.clockRule.waiting.union(agenda.clockRule.due).map(\.partition))
    // The results before this tick are final, whatever a partition remembers.
    let firstLive = ledger.expiry == .min ? .max : min(ledger.expiry, limit).clampedDifference(reach)
    let empty = book.keys.indices.filter { partition in
      book.firstTick(in: partition) == nil && states[partition].keptEntries.isEmpty
        && states[partition][.loadedTick] == nil
        && max(states[partition][.finalStart] ?? .min, states[partition][.droppedEnd] ?? .min) <= firstLive
        && !timed.contains(partition)
    }
    guard !empty.isEmpty else { return [] }
    if readsTable, !readsClock, !source.source.areTags(query.keyColumns), ledger.formerTags.isEmpty {
      var unused: Set<Int> = Set(empty)
      try source.forEachBatchBeforePendingSteps(0...clock.precision.ticksMax, of: nil, rowsMax: 1 << 16) { rows in
        let rows: SeriesSource.Rows = try filtered(try source.adding(query.keyColumns, to: rows), 0)
        unused.subtract(try knownPartitions(of: rows, now: 0))
      }
      return unused.sorted()
    }
    if let index = tableKeyIndex {
      let names = Set(source.tables.map(\.name))
      return empty.filter { !names.contains(key($0)[index].letters ?? "") }
    }
    guard !readsClock, let tables = try tablesOfPartitions() else { return [] }
    return empty.filter { tables[$0] == nil }
  }

  /// - Parameter newNumbers: by the old number of a partition; nil for one that is removed.
  private func renumberState(_ newNumbers: [Int?]) {
    findSafeTick()
    summaries = nil
    recalled = recalled.renumbered { newNumbers[$0] }
    output.renumber { newNumbers[$0] }
    agenda.clockRule.renumberWindows { newNumbers[$0] }
  }

  /// Adds the removed partitions again that an input has rows for, if these come near expired windows.
  func restoreRemovedPartitions(for input: StreamInput, now: Int64) throws {
    guard !removedPartitions.isEmpty, input.expiry > .min, input.inserted.earliestTick < input.expiry.clampedSum(reach)
    else { return }
    let tick = clock.precision.ticks(ofNanoseconds: now)
    let rows = try filtered(try source.adding(query.keyColumns, to: input.inserted), tick)
    var numbers = book.partitionNumbers
    try query.encoder.encode(rows.batch(now: tick), tables: rows.tables).forEach { _, words in
      guard numbers.knownNumber(of: words) == nil else { return }
      let key = zip(query.keys, words).map { $0.expression.type.form.scalar($1, query.program.pool) }
      if removedPartitions.contains(key) { _ = numbers.number(of: words) }
    }
    guard numbers.keys.count > book.keys.count else { return }
    book.setPartitionNumbers(numbers)
    collectChanges()
  }
}
