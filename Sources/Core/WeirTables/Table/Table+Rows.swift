/// An object that rows can be appended to: a table of any kind, or a stream engine.
package protocol RowTarget: AnyObject {
  var kind: TableKind { get }
  /// This object when it is a partitioned table. Asked for each row, where a cast would be most of the work.
  var segmented: (any SegmentedTable)? { get }
  /// Names and types of the columns; whether there are rows does not matter.
  func columnShape() throws -> TableSnapshot
  /// Adds rows, column by column.
  /// - Returns: how many came in.
  @discardableResult
  func append(_ columns: [Vector]) throws -> Int
  /// Whether rows may have this many of the columns, from the left.
  func acceptsRows(of count: Int, _ shape: TableSnapshot) -> Bool
  /// Adds one row of scalars.
  /// - Returns: how many came in; nil, with nothing done, when `append` has to do it.
  func appendRow(_ values: UnsafePointer<Cell>, count: Int) throws -> Int?
}

/// A `RowTarget` of another module. It names itself as one: for each row, a dynamic cast would be most of the work.
open class RowReceiver {
  /// Set when the object is made, and the object itself.
  package final unowned(unsafe) var target: (any RowTarget)?

  package init() {}
}

/// An object that is no table, and has rows that queries may read.
package protocol ReadableRows: AnyObject {
  /// Nil when it has none.
  func readableRows() throws -> TableSnapshot?
}

extension Cell {
  /// The rows of an object that can be read as a table; nil for anything else.
  package func readableRows() throws -> TableSnapshot? {
    heapKind == .resource ? try (object as? any ReadableRows)?.readableRows() : nil
  }

  /// The same rows as a table that refuses changes, which the object would not see.
  package func readableTable() throws -> Table? {
    guard let rows = try readableRows() else { return nil }
    let table = Table(rows)
    table.isReadOnly = true
    return table
  }
}

extension RowTarget {
  package var segmented: (any SegmentedTable)? { nil }
  package func appendRow(_ values: UnsafePointer<Cell>, count: Int) -> Int? { nil }
}

extension Table: RowTarget {
  package func columnShape() throws -> TableSnapshot { try shape() }
  package func acceptsRows(of count: Int, _ shape: TableSnapshot) -> Bool {
    shape.intake.accepts(count, of: shape.columns.count)
  }
}

extension RowTarget {
  package func acceptsRows(of count: Int, _ shape: TableSnapshot) -> Bool { count == shape.columns.count }

  /// Appends rows given as one value per column: vectors with an element per row, and scalars, which are repeated.
  ///
  /// A vector is a single element when the column is an array vector, or of type ANY and the other columns get scalars.
  /// - Returns: the number of added rows.
  @discardableResult
  package func appendValues(_ values: AnyVector) throws -> Int {
    if let added = try values.withCells({ try appendRow($0, count: values.count) }) { return added }
    return try appendColumns(of: values)
  }

  /// Appends, as columns, values that `appendRow` has refused.
  package func appendColumns(of values: AnyVector) throws -> Int { try append(try columns(of: values)) }

  /// The values as columns. Releases the table's columns, so that they can be written in place.
  package func columns(of values: AnyVector) throws -> [Vector] {
    let shape = try columnShape()
    // Which error it is the table knows that gets the rows.
    guard values.count <= shape.columns.count, acceptsRows(of: values.count, shape) || kind.isStream else {
      throw Table.wrongColumnCount(kind, values.count, expected: shape.names)
    }
    let columns = Array(shape.columns.prefix(values.count))
    let rows = Self.rowCount(values, columns)
    return try shape.readingMoments(
      try columns.indices.map { index in
        try values.withCell(index) { try Self.column(of: $0, like: columns[index], rows: rows) }
      })
  }

  /// The length of the first vector for a plain column; else that of an array vector, or without any plain column that
  /// of a tuple; else a single row.
  private static func rowCount(_ values: AnyVector, _ columns: [Vector]) -> Int {
    let plain = columns.indices.filter { !columns[$0].storage.isNested }
    for index in plain { if let vector = values.cell(at: index).vector { return vector.count } }
    let vectors = columns.indices.compactMap { values.cell(at: $0).vector }
    return vectors.first { plain.isEmpty ? $0.storage.isNested : $0.storage == .array }?.count ?? 1
  }

  private static func column(of value: borrowing Cell, like column: Vector, rows: Int) throws -> Vector {
    guard let vector = value.vector else {
      if column.storage == .any {
        let cells = AnyVector(capacity: rows)
        for _ in 0..<rows { cells.push(value.copy()) }
        return cells
      }
      return try Vector.repeating(value, count: rows)
    }
    if column.storage.isNested, rows == 1, vector.storage != .array, !(vector.storage == .any && vector.count == 1) {
      let one = AnyVector(capacity: 1)
      one.push(value.copy())
      return one
    }
    return vector
  }

  /// Appends the rows of another table, column by column; names are ignored.
  @discardableResult
  package func appendRows(of other: TableSnapshot) throws -> Int {
    try append(other.columns)
  }

  /// Appends rows from a dictionary of column names to scalars or vectors; a column without an entry gets nulls.
  @discardableResult
  package func appendEntries(_ dictionary: DictionaryObject) throws -> Int {
    try appendValues(try values(ofEntries: dictionary))
  }

  /// The values of a dictionary in the order of the columns that its keys name; null for the other columns.
  package func values(ofEntries dictionary: DictionaryObject) throws -> AnyVector {
    let snapshot = try columnShape()
    let values = AnyVector(capacity: snapshot.names.count)
    let names = Set(snapshot.names)
    for key in 0..<(try dictionary.keys.count) {
      let name = try dictionary.keys.text(at: key)
      guard names.contains(name) else { throw KernelError(.name, "The column <\(name)> does not exist.") }
    }
    for name in snapshot.names { values.push(try dictionary.value(.string(name)) ?? .void) }
    return values
  }
}

extension TableSnapshot {
  /// Values that a statement writes into the columns from the left, with texts converted for temporal columns.
  ///
  /// Tables on disk take such texts from statements alone: the rows of other tables need the types of the columns.
  /// - Throws: `.type` for a text that does not read as the column's type.
  package func readingMoments(_ values: [Vector]) throws -> [Vector] {
    try values.indices.map { index in
      guard values[index].type.isLiteral, values[index].storage != .array, columns.indices.contains(index),
        columns[index].type.isTemporal, columns[index].storage != .array
      else { return values[index] }
      try Loss.check(values[index], for: columns[index], named: names[index])
      return try Table.converting(values[index], to: columns[index], named: names[index]) {
        try values[index].converted(to: columns[index].type, scale: 0)
      }
    }
  }
}

extension Storage {
  /// Whether elements may be lists themselves.
  package var isNested: Bool { self == .array || self == .any }
}
