/// The changes of one statement to an MVCC table, as values that every replica applies.
package struct VersionChange: Sendable {
  /// New values of a column.
  package struct ColumnChange: Sendable {
    package let name: String
    /// The rows that get them; nil for all rows, or for a new column.
    package let rows: [Int]?
    package let values: Vector

    package init(name: String, rows: [Int]?, values: Vector) {
      (self.name, self.rows, self.values) = (name, rows, values)
    }
  }

  package var columns: [ColumnChange] = []
  /// Row numbers before the change.
  package var removedRows: [Int] = []
  /// One vector per column of the rows that are added at the end; empty without any.
  package var addedRows: [Vector] = []

  package init() {}

  /// - Throws: `.memory`
  package init(_ step: TableStep) throws {
    let (old, next) = (step.old, step.next)
    if let rows = step.removedRows {
      removedRows = rows
    } else if next.rowCount < old.rowCount {
      (removedRows, addedRows) = (Array(0..<old.rowCount), next.columns)
    } else {
      if !step.operation.isInsert { try addColumns(old, next) }
      let count = next.rowCount - old.rowCount
      if count > 0 { addedRows = next.columns.map { $0.slice(old.rowCount, count) } }
    }
  }

  private mutating func addColumns(_ old: TableSnapshot, _ next: TableSnapshot) throws {
    for (place, name) in next.names.enumerated() {
      let after = next.columns[place].slice(0, old.rowCount)
      guard place < old.columns.count else {
        columns.append(ColumnChange(name: name, rows: nil, values: after))
        continue
      }
      guard next.columns[place] !== old.columns[place] else { continue }
      let rows = Self.rows(in: after, differingFrom: old.columns[place])
      if rows?.isEmpty == true { continue }
      columns.append(ColumnChange(name: name, rows: rows, values: try rows.map { try after.gather($0) } ?? after))
    }
  }

  /// - Returns: nil for columns of lists or of type ANY.
  private static func rows(in after: Vector, differingFrom before: Vector) -> [Int]? {
    if let rows = after.rows(differingFrom: before) { return rows }
    guard after.type.isLiteral, before.type == after.type, !after.storage.isNested, !before.storage.isNested else {
      return nil
    }
    return (0..<after.count).filter { !after.text(at: $0).hasSameBytes(as: before.text(at: $0)) }
  }

  /// - Throws: `.name`, `.shape` and `.type` for a change of another table, `.range`, `.memory`.
  package func apply(to snapshot: inout TableSnapshot) throws {
    for column in columns {
      guard let place = snapshot.names.firstIndex(of: column.name) else {
        snapshot = try snapshot.adding(column)
        continue
      }
      guard let rows = column.rows else {
        snapshot.columns[place] = column.values
        continue
      }
      var patch = RowPatch(rows: rows)
      try patch.add(column.values, to: place, of: snapshot)
      try patch.apply(to: &snapshot)
    }
    if !removedRows.isEmpty {
      try snapshot.removeRows(besides: RowOrder.others(than: removedRows, below: snapshot.rowCount))
    }
    if let count = addedRows.first?.count {
      guard snapshot.rowCount + count <= Table.rowsMax else { throw Table.tooManyRows }
      snapshot.columns = try Table.grown(snapshot.columns, by: addedRows)
      snapshot.rowCount += count
    }
  }
}

extension TableSnapshot {
  fileprivate func adding(_ column: VersionChange.ColumnChange) throws -> TableSnapshot {
    var wider = try TableSnapshot(names: names + [column.name], columns: columns + [column.values])
    wider.version = version
    return wider
  }
}
