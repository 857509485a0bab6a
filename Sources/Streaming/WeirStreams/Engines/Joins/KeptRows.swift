import WeirTables

/// Rows that an engine needs later. Each has a number, which holds until `keep`.
struct KeptRows {
  private(set) var columns: [Vector]
  private(set) var count = 0

  /// - Parameter shape: the columns, without rows.
  init(like shape: TableSnapshot) throws { columns = try shape.columns.map { try $0.emptyLike(capacity: 16) } }

  /// - Returns: the number of the first of the rows.
  mutating func append(_ rows: TableSnapshot) throws -> Int {
    do {
      for (column, values) in zip(columns, rows.columns) { try column.append(contentsOf: values) }
    } catch {
      // Some columns may have the rows already.
      columns = columns.map { $0.slice(0, count) }
      throw error
    }
    count += rows.rowCount
    return count - rows.rowCount
  }

  func encode(into writer: inout StateWriter) throws {
    try writer.add([count])
    for column in columns { writer.add(column) }
  }

  mutating func decode(_ reader: inout StateReader) throws {
    count = try reader.integers(1)[0]
    columns = try reader.columns(like: columns)
    guard columns.allSatisfy({ $0.count == count }) else { throw RunningFunction.damaged }
  }

  /// Removes all rows but these, which get the numbers from 0 on.
  mutating func keep(_ rows: [Int]) throws {
    columns = try columns.map { try $0.gather(rows) }
    count = rows.count
  }
}
