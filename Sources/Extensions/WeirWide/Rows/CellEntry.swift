import WeirHost
import WeirTables

/// One stored version of a column as bytes: key values, column name, inverted version, value.
///
/// All but the value are encoded so that the order of the bytes is the order of `select`, and so that the entries of a
/// row or a column share a prefix. A row without columns has one entry, which ends with an empty column name.
/// Under a time to live, the version of its write follows that name.
typealias CellEntry = [UInt8]

extension CellEntry {
  /// Appends an integer big-endian with its sign inverted, or a string with 0 as `0 1` and with `0 0` at its end.
  /// - Precondition: the value is an integer or a string.
  mutating func add(ordered value: ColumnValue) {
    switch value {
    case .integer(let number): add(integer: (number ^ .min).byteSwapped)
    case .text(let bytes), .binary(let bytes):
      for byte in bytes {
        append(byte)
        if byte == 0 { append(1) }
      }
      append(0)
      append(0)
    case .null, .double, .bool: preconditionFailure("a key is an integer or a string")
    }
  }

  /// Calls `body` with one column of `select *`: a key column, then column name, version and value.
  func withField(_ column: Int, keyTypes: [ElementType], _ body: (ColumnValue) throws -> Void) throws {
    try withUnsafeBufferPointer { bytes in
      var reader = FieldReader(bytes)
      for index in 0...keyTypes.count {
        let type = index < keyTypes.count ? keyTypes[index] : .string
        if type == .long {
          let number = try reader.orderedInteger()
          if index == column { return try body(.integer(number)) }
        } else {
          let escaped = try reader.orderedRun()
          if index == column { return try CellEntry.unescaping(escaped) { try body(.text($0)) } }
        }
      }
      guard !reader.isAtEnd else { return try body(.null) }
      let version = ~(try reader.orderedInteger())
      guard !reader.isAtEnd else { return try body(.null) }
      try body(column == keyTypes.count + 1 ? .integer(version) : try reader.value())
    }
  }

  /// As `withField` for a key column, but the value of a BLOB column is binary.
  func withKey(_ column: Int, keyTypes: [ElementType], _ body: (ColumnValue) throws -> Void) throws {
    try withField(column, keyTypes: keyTypes) { value in
      if case .text(let bytes) = value, keyTypes[column] == .blob { try body(.binary(bytes)) } else { try body(value) }
    }
  }

  /// The lengths of the prefixes that the entries of its row and of its column share, and the version, if it has one.
  func layout(_ keyTypes: [ElementType]) throws -> (keyLength: Int, columnLength: Int, version: Int64?) {
    try withUnsafeBufferPointer { bytes in
      var reader = FieldReader(bytes)
      for type in keyTypes { _ = type == .long ? try reader.take(8) : try reader.orderedRun() }
      let keyLength = reader.offset
      _ = try reader.orderedRun()
      let columnLength = reader.offset
      return (keyLength, columnLength, reader.isAtEnd ? nil : ~(try reader.orderedInteger()))
    }
  }

  /// The prefix that the entries of its row share.
  func key(_ keyTypes: [ElementType]) throws -> [UInt8] { Array(prefix(try layout(keyTypes).keyLength)) }

  private static func unescaping(_ escaped: TextBytes, _ body: (TextBytes) throws -> Void) rethrows {
    guard escaped.contains(0) else { return try body(escaped) }
    try escaped.indices.filter { $0 == 0 || escaped[$0 - 1] != 0 }.map { escaped[$0] }.withUnsafeBufferPointer(body)
  }
}

extension FieldReader {
  fileprivate mutating func orderedInteger() throws -> Int64 { try integer().byteSwapped ^ .min }

  /// A string with its escapes, without its end mark.
  fileprivate mutating func orderedRun() throws -> TextBytes {
    let start = offset
    while try byte() != 0 || byte() != 0 {}
    return TextBytes(rebasing: bytes[start..<offset - 2])
  }
}
