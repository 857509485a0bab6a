import WeirTables

extension DatabaseTable {
  /// The indices of the rows that an append would reject or discard, because no partition takes them.
  /// - Parameter rows: the first columns of the table. The others count as null.
  /// - Throws: `.type` for values that their columns do not take.
  package func rowsWithoutPartition(_ rows: [Vector]) throws -> [Int] {
    let definition: TableDefinition = definition
    let count: Int = rows.first?.count ?? 0
    var columns: [Vector] = []
    for (index, column) in definition.columns.enumerated() {
      let own: Vector = try column.nulls(index < rows.count ? 0 : count)
      if index < rows.count { try own.append(contentsOf: rows[index]) }
      columns.append(own)
    }
    var isStray: [Bool] = Array(repeating: false, count: count)
    for (level, values) in zip(database.levels, try levelValues(columns, definition)) {
      let addsValues: Bool = level.scheme.kind == .value && database.newValues == .add
      for (row, place) in try level.scheme.places(of: values).enumerated() where place < 0 {
        if !addsValues || values.isNull(at: row) { isStray[row] = true }
      }
    }
    return isStray.indices.filter { isStray[$0] }
  }
}
