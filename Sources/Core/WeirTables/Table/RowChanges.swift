/// The rows that one statement changed in a table, for observers.
///
/// To follow the table, remove the rows of `removed` and `overwritten`, and add those of `replacements` and `added`.
/// Each is a list of columns of equal length, empty without such rows. Rows that a stream table purges from memory are
/// not announced.
package struct RowChanges: Sendable {
  package let operation: TableOperation
  /// The column names after the change.
  package let names: [String]
  /// Whether the columns themselves changed: then all rows are in `removed`, and all new ones in `added`.
  package private(set) var changesColumns = false
  /// The removed rows.
  package private(set) var removed: [Vector] = []
  /// The changed rows with their old values.
  package private(set) var overwritten: [Vector] = []
  /// The same rows with their new values.
  package private(set) var replacements: [Vector] = []
  /// The rows appended at the end.
  package private(set) var added: [Vector] = []
  /// The row number of the first appended row; in a stream table its offset.
  package private(set) var firstAdded = 0

  package var addedCount: Int { added.first?.count ?? 0 }

  package var isNothing: Bool {
    !changesColumns && [removed, overwritten, added].allSatisfy { ($0.first?.count ?? 0) == 0 }
  }

  /// The difference between two snapshots.
  /// - Throws: `.memory`
  init(_ step: TableStep) throws {
    (operation, names) = (step.operation, step.next.names)
    let (old, next) = (step.old, step.next)
    if let rows = step.removedRows {
      removed = try old.columns.map { try $0.gather(rows) }
      return
    }
    try compare(old, next, isWrittenInPlace: step.table.isPatched && !step.table.kind.isStream)
  }

  private mutating func compare(_ old: TableSnapshot, _ next: TableSnapshot, isWrittenInPlace: Bool) throws {
    changesColumns = !RowChanges.haveSameColumns(old, next)
    // As many as a stream table has kept in memory.
    let oldRowCount = old.firstOffset + old.rowCount - next.firstOffset
    if changesColumns || next.rowCount < oldRowCount {
      (removed, added, firstAdded) = (old.columns, next.columns, next.firstOffset)
    } else {
      if !operation.isInsert { try addOverwritten(old, next) }
      try addNew(next, from: oldRowCount, isWrittenInPlace: isWrittenInPlace)
    }
  }

  /// Rows that are overwritten where they lie, and rows that are added.
  /// - Parameter after: the overwritten rows as they will be, and behind them the added ones.
  init(_ operation: TableOperation, of snapshot: TableSnapshot, overwriting rows: [Int], after: [Vector]) throws {
    (self.operation, names) = (operation, snapshot.names)
    let count = after.first?.count ?? 0
    overwritten = try snapshot.columns.map { try $0.gather(rows) }
    replacements = after.map { $0.slice(0, rows.count) }
    added = after.map { $0.slice(rows.count, count - rows.count) }
    firstAdded = snapshot.firstOffset + snapshot.rowCount
  }

  init(appending columns: [Vector], to snapshot: borrowing TableSnapshot) {
    (operation, names, added) = (.insert, snapshot.names, columns)
    firstAdded = snapshot.firstOffset + snapshot.rowCount
  }

  init(removing rows: [Int], from snapshot: TableSnapshot) throws {
    (operation, names) = (.delete, snapshot.names)
    removed = try snapshot.columns.map { try $0.gather(rows) }
  }

  private static func haveSameColumns(_ old: TableSnapshot, _ next: TableSnapshot) -> Bool {
    old.names == next.names
      && zip(old.columns, next.columns).allSatisfy {
        $0.type == $1.type && $0.storage == $1.storage && $0.scale == $1.scale
      }
  }

  private mutating func addOverwritten(_ old: TableSnapshot, _ next: TableSnapshot) throws {
    var isOther = [Bool](repeating: false, count: old.rowCount)
    for (before, after) in zip(old.columns, next.columns) where before !== after {
      guard let rows = before.rows(differingFrom: after.slice(0, old.rowCount)) else {
        // It takes a look at each text to tell: all rows are announced.
        (overwritten, replacements) = (old.columns, next.columns.map { $0.slice(0, old.rowCount) })
        return
      }
      for row in rows { isOther[row] = true }
    }
    let rows = isOther.indices.filter { isOther[$0] }
    guard !rows.isEmpty else { return }
    overwritten = try old.columns.map { try $0.gather(rows) }
    replacements = try next.columns.map { try $0.gather(rows) }
  }

  /// - Parameter isWrittenInPlace: whether later statements may overwrite the rows in place. Then the rows are copied,
  ///   not sliced from the columns.
  private mutating func addNew(_ next: TableSnapshot, from first: Int, isWrittenInPlace: Bool) throws {
    guard next.rowCount > first else { return }
    let rows = isWrittenInPlace ? Array(first..<next.rowCount) : []
    added = try next.columns.map { isWrittenInPlace ? try $0.gather(rows) : $0.slice(first, next.rowCount - first) }
    firstAdded = next.firstOffset + first
  }
}
