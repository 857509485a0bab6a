import WeirHost

/// An earlier state of a table within a transaction, for a rollback and for the readers of other tasks.
///
///     let savepoint = table.beginSavepoint()
///     try table.upsert(rows)
///     let earlier = table.snapshot(at: savepoint)
///
/// A snapshot would share the columns, so that each write in place would copy them. A savepoint of a large table is an
/// undo log instead: it has the old values of overwritten rows, and the numbers of rows and gaps. Any other change
/// gives it an *anchor*, which is the table before that change, and ends the log. The table's gate guards the object.
package final class Savepoint {
  private enum Undo {
    case overwritten(column: Int, rows: [Int], values: Vector)
    /// The gaps in the order of the table's list, and their rows in ascending order.
    case closed(gaps: [Int], values: [Vector])
  }

  /// The state without its columns and its index. Its `rowCount` includes the gaps.
  private(set) var header: TableSnapshot
  private var gapCount: Int
  /// The columns of lists and tuples by their indices. They are shared, because no write changes them in place.
  private var nested: [Int: Vector] = [:]
  private var log: [Undo] = []
  /// The work of undoing the log, in values.
  private var cost: Int = 0
  private(set) var anchor: (snapshot: TableSnapshot, gaps: [Int])?
  /// The state as a snapshot; nil until it is needed.
  var whole: TableSnapshot? { didSet { stamp = Table.newStamp() } }
  /// As the stamp of a table.
  private(set) var stamp: UInt64 = Table.newStamp()

  /// The log has at most one value for so many rows. Beyond that, a copy of the columns costs little more.
  private static let rowsPerValue: Int = 8
  /// The greatest cost of a log that is searched for a single row.
  private static let searchedCostMax: Int = 512

  init(of snapshot: TableSnapshot, gapCount: Int) {
    header = snapshot
    header.columns = []
    header.index = nil
    self.gapCount = gapCount
    for (place, column) in snapshot.columns.enumerated() where column.storage.isNested { nested[place] = column }
  }

  var rowCount: Int { header.rowCount - gapCount }
  /// The offset of the next row of a stream table.
  package var endOffset: Int { header.firstOffset + rowCount }
  package var version: SnapshotVersion? { header.version }

  private var isLogging: Bool { whole == nil && anchor == nil }

  // MARK: Changes of the table

  /// Ends the log before a change that it cannot undo.
  func setAnchor(_ present: TableSnapshot, gaps: [Int]) { if isLogging { anchor = (present, gaps) } }

  /// Adds to the cost of the log.
  /// - Returns: false if the log has ended.
  private func admits(_ more: Int, _ present: TableSnapshot, _ gaps: [Int]) -> Bool {
    cost += more
    if cost > max(present.rowCount * present.columns.count / Self.rowsPerValue, Self.searchedCostMax) {
      setAnchor(present, gaps: gaps)
    }
    return isLogging
  }

  /// Saves values that are about to be overwritten.
  /// - Throws: `.memory`
  func save(_ rows: [Int], of places: [Int], in present: TableSnapshot, gaps: [Int]) throws {
    guard isLogging, !rows.isEmpty, admits((rows.count + 4) * places.count, present, gaps) else { return }
    for place in places where nested[place] == nil {
      log.append(.overwritten(column: place, rows: rows, values: try present.columns[place].gather(rows)))
    }
  }

  /// Saves the rows of gaps that are about to be closed.
  /// - Throws: `.memory`
  func saveGaps(_ gaps: [Int], in present: TableSnapshot) throws {
    guard isLogging else { return }
    if log.isEmpty, gaps.count == gapCount, present.rowCount == header.rowCount {
      // These rows were deleted before the savepoint.
      header.rowCount -= gapCount
      header.moveCount += gapCount
      gapCount = 0
    } else if admits((gaps.count + present.rowCount / 128) * present.columns.count, present, gaps) {
      let rows: [Int] = gaps.sorted()
      log.append(.closed(gaps: gaps, values: try present.columns.map { try $0.gather(rows) }))
    }
  }

  // MARK: The earlier state

  /// Takes a table back to this state, without gaps. Columns without other references are written in place.
  /// - Parameter isWritten: whether rows will be added to the result. Its index must not have later rows then.
  func restore(_ table: inout TableSnapshot, gaps: [Int], isWritten: Bool) {
    if let whole {
      table = whole
      table.index = nil
      return
    }
    var gaps: [Int] = anchor?.gaps ?? gaps
    if let anchor { table = anchor.snapshot }
    let hasLaterRows: Bool = anchor != nil || table.rowCount > header.rowCount
    var index: RowIndexes? = gaps.count > gapCount || hasLaterRows && (isWritten || gapCount > 0) ? nil : table.index
    var columns: [Vector] = exchange(&table, with: header).columns
    Unfailing.run {
      for undo in log.reversed() {
        switch undo {
        case .overwritten(let place, let rows, let values):
          try RowOverwrite.prepare(&columns[place])
          try RowOverwrite(pairs: rows.indices.map { (rows[$0], $0) }).write(values, to: columns[place])
        case .closed(let closed, let values):
          columns = try Self.reopening(closed.sorted(), with: values, in: columns)
          gaps = closed
          index = nil
        }
      }
      for place in columns.indices where nested[place] != nil || columns[place].count > header.rowCount {
        columns[place] = nested[place] ?? columns[place].slice(0, header.rowCount)
      }
      table.columns = exchange(&columns, with: [])
      table.index = index.take()
      if gapCount > 0 { try table.close(Array(gaps.prefix(gapCount))) }
    }
  }

  /// Keeps this state as a snapshot, and frees the log.
  func settle(as snapshot: TableSnapshot) {
    guard whole == nil else { return }
    whole = snapshot
    anchor = nil
    log = []
  }

  /// - Parameter gaps: ascending.
  private static func reopening(_ gaps: [Int], with values: [Vector], in columns: [Vector]) throws -> [Vector] {
    let count: Int = columns[0].count
    var passed: Int = 0
    let order: [Int] = (0..<count + gaps.count).map { row in
      guard passed < gaps.count, gaps[passed] == row else { return row - passed }
      passed += 1
      return count + passed - 1
    }
    return try Table.grown(columns, by: values).map { try $0.gather(order) }
  }

  /// The row with a key as it was, read from the present table and a short log without a copy of any column.
  /// - Returns: a snapshot of one row or of none; nil when the whole state has to be restored.
  func row(
    withKey key: UnsafePointer<Cell>, count: Int, in present: TableSnapshot, gapCount: Int
  ) throws -> TableSnapshot? {
    guard isLogging, cost <= Self.searchedCostMax, nested.isEmpty, present.moveCount == header.moveCount else {
      return nil
    }
    var found: TableSnapshot = header
    switch try present.row(withKey: key, count: count) {
    case .unknown: return nil
    case .at(let row) where row < header.rowCount:
      found.columns = try present.columns.map { try $0.single(at: row) }
      for case .overwritten(let place, let rows, let values) in log.reversed() {
        if let index = rows.firstIndex(of: row) { found.columns[place] = try values.single(at: index) }
      }
    default:
      // The transaction may have deleted the row.
      guard gapCount == self.gapCount else { return nil }
      found.columns = try present.columns.map { try $0.emptyLike(capacity: 0) }
    }
    found.rowCount = found.columns[0].count
    return found
  }
}

extension TableSnapshot {
  /// Whether it begins with the rows of another snapshot, in the same memory. Nested columns are not compared.
  func extends(_ other: TableSnapshot) -> Bool {
    rowCount >= other.rowCount && moveCount == other.moveCount && names == other.names
      && zip(columns, other.columns).allSatisfy { own, other in
        own.storage == other.storage && own.scalarTag == other.scalarTag
          && (own.storage.isNested || own.raw == other.raw)
          && (own as? SymbolVector)?.dictionary === (other as? SymbolVector)?.dictionary
          && (own as? StringVector)?.arena === (other as? StringVector)?.arena
      }
  }
}
