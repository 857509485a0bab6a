import WeirHost
import WeirRuntime
import WeirStorage
import WeirTables

/// Rows that need not fit into memory, for an append or an export.
///
///     try call[0].tableParts()?.forEachPart { columns in … }
package protocol TableParts: AnyObject {
  var names: [String] { get }
  /// As `TableSnapshot.isTimeSeries`.
  var isTimeSeries: Bool { get }
  /// At least 1.
  var partCount: Int { get }
  /// All parts have the same types.
  func part(_ index: Int) throws -> [Vector]
  /// All rows in memory.
  func table() throws -> Table
}

extension TableParts {
  package func forEachPart(_ take: ([Vector]) throws -> Void) throws {
    try WorkProgress.counting(to: partCount) {
      for index in 0..<partCount {
        try take(try part(index))
        WorkProgress.add(1)
      }
    }
  }

  /// Appends the rows to a table in one commit. Only a table on disk takes them part by part.
  /// - Parameter prepare: makes the columns that are appended.
  /// - Returns: the number of added rows.
  package func append(
    to target: any RowTarget, in session: SessionContext, _ prepare: ([Vector]) throws -> [Vector] = { $0 }
  ) throws -> Int {
    guard let stored = target as? DatabaseTable else { return try target.append(try prepare(try table().columns)) }
    let append = try PartedAppend(to: stored, session)
    try forEachPart { try append.add(try prepare($0)) }
    return try append.commit()
  }
}

extension RetainedRows: TableParts {
  package var names: [String] { shape.names }
  package var isTimeSeries: Bool { false }
  package var partCount: Int { count }
  package func table() throws -> Table { try Table(names: names, columns: try all().columns) }
}

extension Cell {
  /// The parts of a spilled result, or of a stream table with rows on disk; nil for other values.
  package func tableParts() throws -> (any TableParts)? {
    if let spilled = spilledResult { return spilled }
    return try table?.retainedRows()
  }
}
