import WeirRuntime
import WeirTables

/// The columns of a source that a step stores, and the way back from stored columns to a source.
package struct ColumnChoice {
  /// Ascending, and at least one.
  package let kept: [Int]
  /// The columns without rows. Reading one is an error.
  package let layout: SourceRows

  /// - Parameter isRead: is given the index and the name of each column.
  package init(_ source: SourceRows, isRead: (Int, String) -> Bool) {
    let computed = source.columns.indices.filter { !source.columns[$0].isUncomputed }
    let read = computed.filter { isRead($0, source.names[$0]) }
    kept = read.isEmpty ? Array(computed.prefix(1)) : read
    var layout = source.withoutRows
    layout.parts = [[]]
    layout.columns = zip(source.names, source.columns).map { $1.replaced(by: .uncomputed($0)) }
    self.layout = layout
  }

  package func columns(of rows: SelectedRows) throws -> [Vector] {
    try rows.prepare(kept)
    return try kept.map(rows.column)
  }

  /// - Parameter columns: those that `columns(of:)` gave, and perhaps others after them.
  package func rows(_ columns: [Vector]) -> SourceRows {
    var rows = layout
    rows.parts = [nil]
    rows.rowCount = columns[0].count
    // `count(*)` and `over` count the rows of the first column.
    rows.columns[0] = rows.columns[0].replaced(by: SourceColumn(vector: columns[0], part: 0))
    for (index, column) in zip(kept, columns) {
      rows.columns[index] = rows.columns[index].replaced(by: SourceColumn(vector: column, part: 0))
    }
    return rows
  }
}

extension SourceRows {
  /// The rows at some positions.
  func keeping(_ positions: [Int]) -> SourceRows {
    var rows = self
    rows.parts = parts.map { SourceRows.compose($0, positions) }
    rows.rowCount = positions.count
    rows.keyed = nil
    return rows
  }

  /// Hands on the rows in at least one part.
  func forEachPart(_ budget: PartBudget, _ take: (SourceRows) throws -> Void) throws {
    guard rowCount > budget.partRowsMax else { return try take(self) }
    let count = (rowCount + budget.partRowsMax - 1) / budget.partRowsMax
    for part in 0..<count { try take(keeping(Array(RowPieces.range(part, of: count, rows: rowCount)))) }
  }
}
