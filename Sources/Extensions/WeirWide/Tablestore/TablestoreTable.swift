import WeirTables

/// A wide table during one request: checks the keys that the client sends, and encodes those of the answer.
struct TablestoreTable {
  let table: WideTable
  let keyNames: [[UInt8]]
  let keyTypes: [ElementType]

  /// The types of key columns, in the order of Tablestore's `PrimaryKeyType`, which counts from 1.
  static let keyTypeCodes: [ElementType] = [.long, .string, .blob]
  private static let keyBytesMax = 1024

  init(_ table: WideTable) {
    self.table = table
    keyNames = table.schema.keyNames.map { Array($0.utf8) }
    keyTypes = table.schema.keyTypes
  }

  /// The capacity units of some bytes: one for each 4 KiB, and at least one.
  static func units(_ size: Int) -> Int64 { Int64(max(1, (size + 4095) / 4096)) }

  /// Whether a table or a column may have this name.
  static func isName(_ name: TextBytes) -> Bool {
    (1...255).contains(name.count) && name[0] &- 48 >= 10
      && name.allSatisfy { ($0 | 32) &- 97 < 26 || $0 &- 48 < 10 || $0 == UInt8(ascii: "_") }
  }

  func keyIndex(of name: TextBytes) -> Int? { keyNames.firstIndex { $0.count == name.count && $0.elementsEqual(name) } }

  /// - Parameter placeholders: those that may stand for a value.
  /// - Throws: `TablestoreError` unless the cells are a key of the table.
  func check(key: [PlainCell], placeholders: [PlainCell.Placeholder] = []) throws {
    guard key.count == keyTypes.count else {
      throw TablestoreError.invalidKey("Validate PK size fail. Input: \(key.count), Meta: \(keyTypes.count).")
    }
    for (index, cell) in key.enumerated() {
      guard cell.name.elementsEqual(keyNames[index]) else {
        throw TablestoreError.invalidKey(
          "Validate PK name fail. Input: \(cell.shownName), Meta: \(table.schema.keyNames[index]).")
      }
      guard cell.operation == nil, cell.version == nil else {
        throw TablestoreError.invalid("OpType and timestamp cannot be given for primary key name: \(cell.shownName).")
      }
      if let placeholder = cell.placeholder {
        guard placeholders.contains(placeholder), placeholder != .autoIncrement || index == table.schema.automaticKey
        else { throw TablestoreError.invalid("No value is given for primary key name: \(cell.shownName).") }
        continue
      }
      guard cell.value.keyType == keyTypes[index] else {
        let names = [cell.value.keyType, keyTypes[index]].map { $0 == .long ? "INTEGER" : $0?.name ?? "another type" }
        throw TablestoreError.invalidKey("Validate PK type fail. Input: \(names[0]), Meta: \(names[1]).")
      }
    }
  }

  /// - Throws: `TablestoreError` for a key value that is too long to be written.
  static func checkSize(ofKey cell: PlainCell) throws {
    guard cell.value.size > keyBytesMax else { return }
    throw TablestoreError.invalid(
      "The length of primary key column: '\(cell.shownName)' exceeds the MaxLength: \(keyBytesMax) with "
        + "CurrentLength: \(cell.value.size).")
  }

  /// Decodes and checks the key of a read.
  func key(in bytes: TextBytes, placeholders: [PlainCell.Placeholder] = []) throws -> [PlainCell] {
    let row = try PlainRow(bytes)
    guard row.cells.isEmpty, !row.isDeletion else {
      throw TablestoreError.invalid("Attribute column cannot be given while reading data.")
    }
    try check(key: row.key, placeholders: placeholders)
    return row.key
  }

  /// The values before the first placeholder, encoded as in a `CellEntry`.
  /// - Precondition: `check` has accepted the key.
  static func ordered(_ key: [PlainCell]) -> [UInt8] {
    var prefix: [UInt8] = []
    for cell in key.prefix(while: { $0.placeholder == nil }) { prefix.add(ordered: cell.value) }
    return prefix
  }
}

extension ColumnValue {
  /// The type of a key column that can hold the value.
  var keyType: ElementType? {
    switch self {
    case .integer: .long
    case .text: .string
    case .binary: .blob
    case .null, .double, .bool: nil
    }
  }
}
