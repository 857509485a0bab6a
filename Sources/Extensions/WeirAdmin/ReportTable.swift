import WeirTables

/// Builds a table with one row for each element of a list.
///
///     let report = ReportTable(jobs)
///     try report.add("userID", .string) { .string($0.user) }
///     return try report.table()
final class ReportTable<Row> {
  private let rows: [Row]
  private var names: [String] = []
  private var columns: [Vector] = []

  init(_ rows: [Row]) { self.rows = rows }

  func add(_ name: String, _ type: ElementType, _ value: (Row) -> Cell) throws {
    let column: Vector = try Vector.empty(type, capacity: rows.count)
    for row in rows { try column.append(value(row)) }
    names.append(name)
    columns.append(column)
  }

  /// Adds a column for something that Weir does not measure.
  func addNulls(_ name: String, _ type: ElementType) throws { try add(name, type) { _ in .null(type) } }

  func table() throws -> Table { try Table(names: names, columns: columns) }
}
