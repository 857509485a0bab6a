import WeirTables

/// Decodes the rows of one table. It finds the column of a key once.
final class RecordReader {
  let rows: Rows
  /// The column after the one that was read last. Keys mostly come in the order of the columns.
  private var next = 0
  /// The keys that came in another order.
  private var slots = KeySlots()
  /// The column for each slot; nil where the table has none.
  private var columns: [Int?] = []

  /// The type that was asked for last, and whether it is read from one element. Finding that out is slow.
  private var known: (type: ObjectIdentifier, convertible: (any FieldConvertible.Type)?)?
  private var isSnakeCase: Bool = false

  init(_ rows: Rows) { self.rows = rows }

  func record<Record: Decodable>(_ type: Record.Type, at row: Int) throws -> Record {
    if known?.type != ObjectIdentifier(type) {
      known = (ObjectIdentifier(type), type as? any FieldConvertible.Type)
      isSnakeCase = known?.convertible == nil && type is any SnakeCaseRecord.Type
    }
    let decoder = FieldDecoder(reader: self, row: row, column: nil)
    next = 0
    do {
      guard let convertible = known?.convertible else { return try Record(from: decoder) }
      return try decoder.element(convertible, as: type)
    } catch {
      throw error as? WeirError ?? WeirError(.value, "row \(row) cannot be read as \(type): \(error)")
    }
  }

  @inline(__always)
  fileprivate func column(of key: String) -> Int? {
    guard next < rows.table.names.count, rows.table.names[next] == key else { return search(key) }
    next += 1
    return next - 1
  }

  private func search(_ key: String) -> Int? {
    // An optional property asks for its key three times.
    if next > 0, rows.table.names[next - 1] == key { return next - 1 }
    let slot = slots.slot(of: key)
    if slot == columns.count { columns.append(rows.table.columnIndex(key: key, inSnakeCase: isSnakeCase)) }
    if let column = columns[slot] { next = column + 1 }
    return columns[slot]
  }

  fileprivate func read<Result: FieldConvertible>(_ key: String, _ row: Int) throws -> Result {
    try rows.read(Result.self, row: row, column: try column(of: key) ?? rows.requireColumn(key))
  }
}

/// Decodes a row, or one element of it.
private struct FieldDecoder: Decoder, SingleValueDecodingContainer {
  let reader: RecordReader
  let row: Int
  /// Not an optional, so that the decoder fits into an existential without an allocation.
  private let place: Int

  init(reader: RecordReader, row: Int, column: Int?) {
    self.reader = reader
    self.row = row
    place = column ?? -1
  }

  /// Nil for the whole row.
  var column: Int? { place < 0 ? nil : place }
  var codingPath: [any CodingKey] { [] }
  var userInfo: [CodingUserInfoKey: Any] { [:] }

  /// Thrown for an element whose type asks for several values.
  private struct NoSingleValue: Error {}

  func container<Key: CodingKey>(keyedBy type: Key.Type) throws -> KeyedDecodingContainer<Key> {
    guard column == nil else { throw NoSingleValue() }
    return KeyedDecodingContainer(KeyedRowDecoder(reader: reader, row: row))
  }

  func unkeyedContainer() throws -> any UnkeyedDecodingContainer {
    guard column == nil else { throw NoSingleValue() }
    throw WeirError(.type, "a row is read by the names of its columns, not as a list")
  }

  func singleValueContainer() -> any SingleValueDecodingContainer { self }

  func decodeNil() -> Bool {
    let columns = reader.rows.table.columns
    return (column != nil || columns.count == 1) && columns[column ?? 0].isNull(at: row)
  }

  func decode<Result: Decodable & FieldConvertible>(_ type: Result.Type) throws -> Result { try read(type) }

  func decode<Result: Decodable>(_ type: Result.Type) throws -> Result {
    if let convertible = type as? any FieldConvertible.Type { return try element(convertible, as: type) }
    guard let column else { return try Result(from: self) }
    do { return try Result(from: self) } catch { throw reader.rows.misfit(type, row: row, column: column) }
  }

  /// - Precondition: both types are the same.
  func element<Own: FieldConvertible, Result>(_ own: Own.Type, as type: Result.Type) throws -> Result {
    guard let result = try read(own) as? Result else { preconditionFailure("\(own) is not \(type)") }
    return result
  }

  func read<Result: FieldConvertible>(_ type: Result.Type) throws -> Result {
    guard column != nil || reader.rows.table.columns.count == 1 else {
      throw WeirError(.shape, "a row of \(reader.rows.table.columns.count) columns cannot be read as \(type)")
    }
    return try reader.rows.read(type, row: row, column: column ?? 0)
  }
}

private struct KeyedRowDecoder<Key: CodingKey>: KeyedDecodingContainerProtocol {
  let reader: RecordReader
  let row: Int

  var codingPath: [any CodingKey] { [] }
  var allKeys: [Key] { reader.rows.columnNames.compactMap(Key.init(stringValue:)) }

  func contains(_ key: Key) -> Bool { reader.column(of: key.stringValue) != nil }

  private func decoder(_ key: Key) throws -> FieldDecoder {
    let name = key.stringValue
    return FieldDecoder(
      reader: reader, row: row, column: try reader.column(of: name) ?? reader.rows.requireColumn(name))
  }

  func decodeNil(forKey key: Key) throws -> Bool { try decoder(key).decodeNil() }

  // The common types get code of their own.
  func decode(_ type: Bool.Type, forKey key: Key) throws -> Bool { try reader.read(key.stringValue, row) }
  func decode(_ type: String.Type, forKey key: Key) throws -> String { try reader.read(key.stringValue, row) }
  func decode(_ type: Double.Type, forKey key: Key) throws -> Double { try reader.read(key.stringValue, row) }
  func decode(_ type: Float.Type, forKey key: Key) throws -> Float { try reader.read(key.stringValue, row) }
  func decode(_ type: Int.Type, forKey key: Key) throws -> Int { try reader.read(key.stringValue, row) }
  func decode(_ type: Int32.Type, forKey key: Key) throws -> Int32 { try reader.read(key.stringValue, row) }
  func decode(_ type: Int64.Type, forKey key: Key) throws -> Int64 { try reader.read(key.stringValue, row) }

  /// Stands for the requirements of the other numbers, which so need no dynamic cast.
  func decode<Result: Decodable & FieldConvertible>(_ type: Result.Type, forKey key: Key) throws -> Result {
    try reader.read(key.stringValue, row)
  }

  func decode<Result: Decodable>(_ type: Result.Type, forKey key: Key) throws -> Result {
    try decoder(key).decode(type)
  }

  func nestedContainer<Nested: CodingKey>(
    keyedBy type: Nested.Type, forKey key: Key
  ) throws -> KeyedDecodingContainer<Nested> {
    throw WeirError(.type, "column `\(key.stringValue)`, row \(row): an element has no keys")
  }

  func nestedUnkeyedContainer(forKey key: Key) throws -> any UnkeyedDecodingContainer {
    throw WeirError(.type, "column `\(key.stringValue)`, row \(row): decode a list as an array")
  }

  func superDecoder() -> any Decoder { FieldDecoder(reader: reader, row: row, column: nil) }
  func superDecoder(forKey key: Key) throws -> any Decoder { try decoder(key) }
}
