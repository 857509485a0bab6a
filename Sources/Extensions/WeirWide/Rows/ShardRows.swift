import WeirTables

/// The rows of one partition at one moment.
enum ShardRows: Sendable {
  case loaded(SortedCells)
  /// Rows that do not fit in memory.
  case stored(ShardScan)

  /// Calls `body` with consecutive batches of whole rows, at least once, until it returns false. A batch may be empty,
  /// and may have rows that are not selected.
  /// - Parameter bytesMax: limits the rows that are read ahead, for a caller that stops early.
  /// - Throws: `.io`, `.memory`, `.interrupted`
  @inline(never)
  func forEachBatch(
    of keys: KeySelection, isBackward: Bool = false, bytesMax: Int = .max, _ body: (SortedCells) throws -> Bool
  ) throws {
    switch self {
    case .loaded(let cells): _ = try body(cells)
    case .stored(let scan): try scan.forEachBatch(of: keys, isBackward: isBackward, bytesMax: bytesMax, body)
    }
  }

  /// See `StoredRow.init`.
  func row(_ key: [UInt8], _ keyTypes: [ElementType], oldestVersion: Int64?) throws -> StoredRow? {
    var row: StoredRow?
    try forEachBatch(of: KeySelection(ranges: [(key, key)])) { cells in
      row = try StoredRow(key, in: cells, keyTypes, oldestVersion: oldestVersion)
      return false
    }
    return row
  }
}
