import WeirHost
import WeirTables

// Appended rows have the columns of `select *`. With `opType` after these, they are lines of a change log.
extension WideTable {
  func acceptsRows(of count: Int, _ shape: TableSnapshot) -> Bool { count == shape.columns.count }

  func append(_ columns: [Vector]) throws -> Int {
    let keyCount = schema.keyNames.count
    guard (keyCount + 3...keyCount + 5).contains(columns.count) else {
      throw KernelError(
        .shape,
        "rows for the wide table `\(publishedName)` have the columns \(schema.columnNames.joined(separator: ", "))",
        hint: "`wideRows(table, columns)` takes one row for each key")
    }
    let count = try Self.rowCount(of: columns)
    try write(rows: count) { row, clock in
      let operation = columns.count > keyCount + 3 ? columns[keyCount + 3].text(at: row) : "U"
      guard ["U", "DO", "DA", "DR"].contains(operation) else {
        throw KernelError.value("`opType` is U, DO, DA or DR, got '\(operation)'")
      }
      var record = try record(operation == "DR" ? .delete : .update, keyIn: columns, row: row, clock)
      guard operation != "DR" else { return record }
      let name = try cellName(columns[keyCount].cell(at: row).textValue ?? "")
      let version = operation == "DA" ? nil : try Self.version(columns[keyCount + 1].cell(at: row))
      guard version != nil || operation != "DO" else { throw KernelError.value("a line with DO needs a version") }
      let value = operation == "U" ? columns[keyCount + 2].cell(at: row) : .void
      guard operation != "U" || !value.isNull || value.stringValue != nil else {
        throw KernelError.value("the value of the column `\(name)` must not be null")
      }
      try record.addCell(name, value, version: version)
      return record
    }
    return count
  }

  static func rowCount(of columns: [Vector]) throws -> Int {
    guard columns.allSatisfy({ $0.count == columns[0].count }) else {
      throw KernelError(.shape, "the columns of the rows differ in length")
    }
    return columns[0].count
  }

  func cellName(_ name: String) throws -> String {
    guard !name.isEmpty, !schema.keyNames.contains(name) else {
      throw KernelError.value("the name of a column must not be empty or that of a key column, got '\(name)'")
    }
    return name
  }

  /// A write whose key is in the first columns.
  func record(_ kind: WriteRecord.Kind, keyIn columns: [Vector], row: Int, _ clock: any Clock) throws -> WriteBuilder {
    var record = WriteBuilder(kind, clock)
    for (index, type) in schema.keyTypes.enumerated() {
      let value = columns[index].cell(at: row)
      if type != .long, let text = value.textValue {
        text.withOriginalBytes { record.bytes.add(type == .blob ? .binary($0) : .text($0)) }
      } else if type == .long, value.isScalar, value.elementType.category == .integral, !value.isNull {
        record.bytes.add(.integer(value.rawInteger))
      } else {
        throw KernelError.type("the key column `\(schema.keyNames[index])` needs a \(type.name) in each row")
      }
    }
    return record
  }

  /// Nil for a null, which stands for the time of the write.
  private static func version(_ value: borrowing Cell) throws -> Int64? {
    guard !value.isNull else { return nil }
    guard value.isScalar, value.elementType.category == .integral, value.rawInteger >= 0 else {
      throw KernelError.value("a version is a LONG with milliseconds since 1970")
    }
    return value.rawInteger
  }
}

extension WriteBuilder {
  /// Adds a value of a script. A time is stored as its number, and a null that is no string deletes.
  mutating func addCell(_ name: String, _ value: borrowing Cell, version: Int64? = nil) throws {
    if let text = value.textValue {
      let isBinary = value.elementType == .blob
      return name.withOriginalBytes { name in
        text.withOriginalBytes { addCell(name, isBinary ? .binary($0) : .text($0), version: version) }
      }
    }
    let stored: ColumnValue
    switch value.isScalar ? value.elementType.category : .other {
    case _ where value.isNull: stored = .null
    case .integral, .temporal: stored = .integer(value.rawInteger)
    case .floating: stored = .double(value.rawDouble)
    case .logical: stored = .bool(value.rawInteger != 0)
    default: throw KernelError.type("the column `\(name)` holds only strings, integers, times, DOUBLE and BOOL")
    }
    name.withOriginalBytes { addCell($0, stored, version: version) }
  }
}
