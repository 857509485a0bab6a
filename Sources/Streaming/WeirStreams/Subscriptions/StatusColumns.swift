import WeirTables

/// A table that is written column by column: each column says what it has for a row.
package struct StatusColumns<Row> {
  package let rows: [Row]
  private(set) var names: [String] = []
  private(set) var columns: [Vector] = []

  package init(_ rows: [Row]) { self.rows = rows }

  package mutating func add(_ name: String, _ type: ElementType, _ value: (Row) throws -> Cell) throws {
    let column = try Vector.empty(type, capacity: rows.count)
    for row in rows { try column.append(try value(row)) }
    names.append(name)
    columns.append(column)
  }

  package mutating func text(_ name: String, _ value: (Row) throws -> String) throws {
    try add(name, .string) { .string(try value($0)) }
  }
  package mutating func number(_ name: String, _ type: ElementType = .long, _ value: (Row) throws -> Int?) throws {
    try add(name, type) { try value($0).map { .integer(Int64($0), type) } ?? .null(type) }
  }
  package mutating func flag(_ name: String, _ value: (Row) -> Bool) throws {
    try add(name, .bool) { .bool(value($0)) }
  }

  package func table() throws -> Table { try Table(names: names, columns: columns) }
}
