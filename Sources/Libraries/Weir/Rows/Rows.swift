import WeirSeries
import WeirTables

/// The rows of a table at one moment. They are read in place, on any thread, and later scripts do not change them.
///
/// ```swift
/// let rows = try session.query("select sym, price from trades")
/// for row in rows { print(try row["sym", as: String.self], try row["price", as: Double?.self] ?? 0) }
/// ```
///
/// A name finds the column that is spelled so, or else one that differs in case.
public struct Rows: RandomAccessCollection, Sendable, CustomStringConvertible {
  /// One row of a table.
  public struct Row: Sendable {
    fileprivate let rows: Rows
    fileprivate let index: Int

    /// - Throws: `WeirError` of kind `name` without such a column, `type` when the type cannot hold the element.
    public subscript<Result: FieldConvertible>(column: String, as type: Result.Type = Result.self) -> Result {
      get throws { try rows.read(type, row: index, column: try rows.requireColumn(column)) }
    }

    /// The row as a Swift value: see ``Rows/decode(_:)``.
    public func decode<Record: Decodable>(_ type: Record.Type) throws -> Record {
      try RecordReader(rows).record(type, at: index)
    }
  }

  /// No script has these vectors, so nobody writes to them.
  let table: TableSnapshot
  /// The origin of each column of a time-series result; nil for other rows.
  var origins: [ColumnOrigin?]?

  init(_ table: TableSnapshot) {
    let hasTuples = table.columns.contains { $0.storage == .any }
    let columns = hasTuples ? table.columns.map(SendableValue.detached) : table.columns
    self.table = TableSnapshot(differentNames: table.names, columns: columns)
  }

  /// The rows of a table. A vector or a scalar gives one column, `value`.
  /// - Throws: `WeirError` of kind `type` for other values.
  public init(_ value: Value) throws {
    try WeirError.catching { if value.hasNullInteger { throw Value.nullInteger } }
    let content = value.content
    if let table = content.table {
      self.init(table.snapshot)
      origins = value.origins
      return
    }
    guard value.form == .vector || value.form == .scalar else {
      throw WeirError(.type, "a table, vector or scalar is expected, got a value of the form `\(value.form)`")
    }
    let column = try WeirError.catching { try content.vector ?? Vector.repeating(content, count: 1) }
    self.init(TableSnapshot(differentNames: ["value"], columns: [column]))
    origins = value.origins
  }

  /// A table with a row for each record, and a column for each key. A key that a record leaves out is null.
  /// - Throws: `WeirError` of kind `type` for a property that no column can hold, `shape` without any record.
  public init(encoding records: some Sequence<some Encodable>) throws {
    let (table, origins) = try WeirError.catching { () -> (TableSnapshot, [ColumnOrigin?]?) in
      let draft = try TableDraft(like: nil, takesOtherColumns: true)
      try draft.add(records)
      guard !draft.names.isEmpty else { throw KernelError.shape("a table needs a record that tells its columns") }
      let table: TableSnapshot = try draft.finished()
      return (table, draft.origins(of: table))
    }
    self.init(table)
    self.origins = origins
  }

  public var columnNames: [String] { table.names }
  public var columnTypes: [ValueType] { table.columns.map { ValueType($0.type) } }

  public var startIndex: Int { 0 }
  public var endIndex: Int { table.rowCount }

  /// - Precondition: `index` is below `count`.
  public subscript(index: Int) -> Row {
    precondition(index >= 0 && index < endIndex, "an index outside of the rows")
    return Row(rows: self, index: index)
  }

  /// All rows as Swift values: each key reads its column. Of a table with one column, a row may be that element itself.
  /// - Throws: `WeirError` of kind `name` for a missing column, unless its property is optional; `type` when a
  ///   property cannot hold an element. The message names the column, the row from 0, and both types.
  public func decode<Record: Decodable>(_ type: Record.Type) throws -> [Record] {
    let reader = RecordReader(self)
    return try collect { try reader.record(type, at: $0) }
  }

  /// A copy of one column. Integers widen.
  /// - Throws: as the subscript of a row.
  public func column<Element: FieldConvertible>(_ name: String, as type: Element.Type) throws -> [Element] {
    let column = try requireColumn(name)
    return try collect { try read(type, row: $0, column: column) }
  }

  /// A value for each row. For a type that is unknown here, `map` would step through the rows by protocol calls.
  @inline(__always)
  private func collect<Result>(_ value: (_ row: Int) throws -> Result) rethrows -> [Result] {
    try Array(unsafeUninitializedCapacity: endIndex) { values, count in
      while count < endIndex {
        values.initializeElement(at: count, to: try value(count))
        count += 1
      }
    }
  }

  /// The rows as a table for a session. It shares their memory.
  public var value: Value {
    let columns = table.columns.map { Cell.vector($0).deepCopyIfPossible().vector ?? $0 }
    let copy = Table(TableSnapshot(differentNames: table.names, columns: columns))
    return Value(.table(copy), origins: origins)
  }

  public var description: String { value.description }

  func requireColumn(_ name: String) throws -> Int {
    guard let column = table.columnIndex(name) else {
      throw WeirError(.name, "there is no column `\(name)` among \(table.names.joined(separator: ", "))")
    }
    return column
  }

  func read<Result: FieldConvertible>(_ type: Result.Type, row: Int, column: Int) throws -> Result {
    if origins != nil, let result = exact(type, row: row, column: column) { return result }
    guard let result = Result.read(table.columns[column], at: row) else { throw misfit(type, row: row, column: column) }
    return result
  }

  /// An instant or the bytes of a time-series result; nil for any other element.
  @inline(never)
  private func exact<Result: FieldConvertible>(_ type: Result.Type, row: Int, column: Int) -> Result? {
    guard let origins, column < origins.count, let origin = origins[column],
      let field = Field(table.columns[column], at: row, from: origin, wanted: Result.fieldType)
    else { return nil }
    return Result(field: field)
  }

  func misfit(_ type: Any.Type, row: Int, column: Int) -> WeirError {
    let vector = table.columns[column]
    let element = "\(vector.columnTypeName) \(Field(vector, at: row)?.shortText ?? "value")"
    return WeirError(.type, "column `\(table.names[column])`, row \(row): the \(element) cannot be read as \(type)")
  }
}

extension Rows: Bindable {
  public func boundValue() -> Value { value }
}

extension Vector {
  /// The type as a schema names it: `DECIMAL64(2)`, `INT[]`.
  package var columnTypeName: String {
    type.name + (type.isDecimal ? "(\(scale))" : "") + (storage == .array ? "[]" : "")
  }
}
