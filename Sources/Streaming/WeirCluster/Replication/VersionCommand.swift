import WeirLog
import WeirStorage
import WeirTables

/// A log command for replicated MVCC tables.
enum VersionCommand {
  case createTable(VersionDefinition, TableSnapshot)
  case dropTable(String)
  /// - Parameters:
  ///   - table: the index of the entry that has made it.
  ///   - base: the index of the entry that changed the table last. The change is valid for that state only.
  ///   - tag: unique within the process.
  case changeRows(table: Int, base: Int, tag: Int, VersionChange)
  /// - values: one for each column.
  case setDefaults(table: Int, columns: [String], values: [Vector])
  /// - columns: all that allow no nulls.
  case setNullability(table: Int, columnsWithoutNulls: [String])

  private enum Kind: UInt8 { case createTable = 1, dropTable, changeRows, setDefaults, setNullability }

  var name: String {
    switch self {
    case .createTable: "createMvcc"
    case .dropTable: "dropMvcc"
    case .changeRows: "rowChange"
    case .setDefaults: "setDefault"
    case .setNullability: "setNullability"
    }
  }

  /// Rows that come in; nil for commands that add none.
  var rowCount: Int? {
    switch self {
    case .createTable(_, let rows): rows.rowCount
    case .changeRows(_, _, _, let change): change.addedRows.first?.count ?? 0
    default: nil
    }
  }

  /// - Throws: `.unsupported` for values that cannot be written down.
  func encode(into encoder: inout ByteEncoder) throws {
    switch self {
    case .createTable(let definition, let rows):
      encoder.add(Kind.createTable.rawValue)
      try definition.encode(into: &encoder)
      encoder.add(rows.names)
      for column in rows.columns { try encoder.add(column) }
    case .dropTable(let name):
      encoder.add(Kind.dropTable.rawValue)
      encoder.add(name)
    case .changeRows(let table, let base, let tag, let change):
      encoder.add(Kind.changeRows.rawValue)
      for number in [table, base, tag] { encoder.add(UInt64(number)) }
      try change.encode(into: &encoder)
    case .setDefaults(let table, let columns, let values):
      encoder.add(Kind.setDefaults.rawValue)
      encoder.add(UInt64(table))
      encoder.add(columns)
      for value in values { try encoder.add(value) }
    case .setNullability(let table, let columns):
      encoder.add(Kind.setNullability.rawValue)
      encoder.add(UInt64(table))
      encoder.add(columns)
    }
  }

  /// - Throws: `.io`
  init(from decoder: inout ByteDecoder) throws {
    let place = decoder.next
    switch Kind(rawValue: try decoder.number()) {
    case .createTable:
      let definition = try VersionDefinition(from: &decoder)
      let names = try decoder.names()
      self = .createTable(
        definition, try TableSnapshot(names: names, columns: try names.map { _ in try decoder.vector() }))
    case .dropTable: self = .dropTable(try decoder.text())
    case .changeRows:
      let (table, base, tag) = (try decoder.count(), try decoder.count(), try decoder.count())
      self = .changeRows(table: table, base: base, tag: tag, try VersionChange(from: &decoder))
    case .setDefaults:
      let (table, columns) = (try decoder.count(), try decoder.names())
      self = .setDefaults(table: table, columns: columns, values: try columns.map { _ in try decoder.vector() })
    case .setNullability:
      self = .setNullability(table: try decoder.count(), columnsWithoutNulls: try decoder.names())
    case nil: throw place.damaged("there is no such command")
    }
  }
}

/// The properties of a replicated MVCC table besides its rows.
struct VersionDefinition {
  var name: String
  /// By column: a vector of one value.
  var defaults: [Vector]
  var columnsWithoutNulls: [String]

  init(name: String, defaults: [Vector], columnsWithoutNulls: [String]) {
    (self.name, self.defaults, self.columnsWithoutNulls) = (name, defaults, columnsWithoutNulls)
  }

  func encode(into encoder: inout ByteEncoder) throws {
    encoder.add(name)
    encoder.add(UInt64(defaults.count))
    for value in defaults { try encoder.add(value) }
    encoder.add(columnsWithoutNulls)
  }

  init(from decoder: inout ByteDecoder) throws {
    name = try decoder.text()
    defaults = try (0..<(try decoder.count())).map { _ in try decoder.vector() }
    columnsWithoutNulls = try decoder.names()
  }
}

extension VersionChange {
  fileprivate func encode(into encoder: inout ByteEncoder) throws {
    encoder.add(UInt64(columns.count))
    for column in columns {
      encoder.add(column.name)
      encoder.add(UInt8(column.rows == nil ? 0 : 1))
      if let rows = column.rows { encoder.add(numbers: rows) }
      try encoder.add(column.values)
    }
    encoder.add(numbers: removedRows)
    encoder.add(UInt64(addedRows.count))
    for column in addedRows { try encoder.add(column) }
  }

  fileprivate init(from decoder: inout ByteDecoder) throws {
    self.init()
    for _ in 0..<(try decoder.count()) {
      let name = try decoder.text()
      let rows = try decoder.number(UInt8.self) == 1 ? try decoder.numbers() : nil
      columns.append(ColumnChange(name: name, rows: rows, values: try decoder.vector()))
    }
    removedRows = try decoder.numbers()
    for _ in 0..<(try decoder.count()) { addedRows.append(try decoder.vector()) }
  }
}

extension ByteEncoder {
  fileprivate mutating func add(numbers: [Int]) {
    add(UInt64(numbers.count))
    for number in numbers { add(UInt64(number)) }
  }
}

extension ByteDecoder {
  fileprivate mutating func numbers() throws -> [Int] { try (0..<(try count())).map { _ in try count() } }
}
