import WeirLog
import WeirTables

/// Rows as bytes, one BLOB for each: what `replay` writes where tables with different columns go into one.
///
/// The layout is the one that the deserializers of DolphinDB's clients read: the cells one after another, numbers as
/// they are stored, a STRING or SYMBOL with a closing NUL, a BLOB after its length, and an array as a block of one row.
///
/// Persisted tables of release 0.1.0 hold the *tagged* layout: each cell follows a byte for its type and one for its
/// scale, and every string and array follows its length.
enum RowBytes {
  static func encode(_ columns: [Vector], _ rows: Range<Int>) throws -> Vector {
    let result = try StringVector(.blob, count: 0)
    var encoder = ByteEncoder()
    for row in rows {
      try Interruption.check(atRow: row)
      encoder.removeAll()
      for column in columns {
        guard let lists = column as? ArrayVector else {
          try add(column, row, to: &encoder)
          continue
        }
        let list = lists.offsets[row]..<lists.offsets[row + 1]
        // One row, whose count has four bytes.
        encoder.add([1, 0, 4, 0])
        encoder.add(UInt32(list.count))
        for index in list { try add(lists.values, index, to: &encoder) }
      }
      try ForeignBytes.escaped(encoder.bytes).withUnsafeBufferPointer { try result.appendBytes($0) }
    }
    return result
  }

  private static func add(_ column: Vector, _ row: Int, to encoder: inout ByteEncoder) throws {
    if let texts = column as? StringVector {
      try add(texts.bytes(at: row), isBlob: column.type == .blob, to: &encoder)
    } else if let symbols = column as? SymbolVector {
      // A SYMBOL is written as its text: its code means nothing in another table.
      var text = symbols.symbol(at: row)
      try text.withUTF8 { try add($0, isBlob: false, to: &encoder) }
    } else if column.type.storage.isFixedWidth {
      let width = column.storage.width
      encoder.add(UnsafeRawBufferPointer(start: column.raw + row * width, count: width))
    } else {
      throw KernelError.unsupported("replay: a column of \(column.type.name) cannot go into a BLOB")
    }
  }

  private static func add(_ text: TextBytes, isBlob: Bool, to encoder: inout ByteEncoder) throws {
    guard isBlob || !text.contains(0) else {
      throw KernelError.value("replay: a string with a NUL character goes into a message only from a column of BLOB")
    }
    ForeignBytes.withBytes(of: text) { bytes in
      if isBlob { encoder.add(UInt32(bytes.count)) }
      encoder.add(UnsafeRawBufferPointer(bytes))
      if !isBlob { encoder.add(UInt8(0)) }
    }
  }

  struct Decoded {
    /// Behind `count` rows, some may have a cell of the row that has failed.
    let columns: [Vector]
    var count: Int = 0
    /// `.type` for a row of other columns, as far as its length shows it.
    var failure: KernelError?
  }

  /// Decodes rows up to the first one that does not fit.
  /// - Parameters:
  ///   - blobs: in either layout.
  ///   - rows: those to be read.
  ///   - schema: the columns that the rows had, without rows.
  static func decode(_ blobs: StringVector, _ rows: [Int], like schema: TableSnapshot) throws -> Decoded {
    var decoded = Decoded(columns: try schema.columns.map { try $0.emptyLike(capacity: rows.count) })
    let columns: [Vector] = decoded.columns
    for row in rows {
      try Interruption.check(atRow: row)
      decoded.failure = try ForeignBytes.withBytes(of: blobs.bytes(at: row)) { bytes in
        // A row is tagged when all its tags and its length fit the schema.
        var trial = RowCells(bytes, isTagged: true, stores: false)
        var cells = RowCells(
          bytes, isTagged: try columns.allSatisfy { try trial.read($0) } && trial.isAtEnd, stores: true)
        for index in columns.indices where try !cells.read(columns[index]) {
          let (type, name): (String, String) = (columns[index].type.name, schema.names[index])
          return .type("the rows have no \(type) for the column `\(name)` of `msgSchema`")
        }
        return cells.isAtEnd ? nil : .type("the rows have more or wider columns than `msgSchema` says")
      }
      guard decoded.failure == nil else { break }
      decoded.count += 1
    }
    return decoded
  }
}

/// Reads the cells of one row.
private struct RowCells {
  private var rest: Slice<TextBytes>
  private let isTagged: Bool
  /// False to check the layout only.
  private let stores: Bool

  init(_ bytes: TextBytes, isTagged: Bool, stores: Bool) {
    (rest, self.isTagged, self.stores) = (bytes[...], isTagged, stores)
  }

  var isAtEnd: Bool { rest.isEmpty }

  /// Appends the next cell to `column`.
  /// - Returns: false when the bytes are no such cell.
  mutating func read(_ column: Vector) throws -> Bool {
    if isTagged {
      guard let tag = take(2), let type = ElementType(rawValue: tag[0]),
        type == column.type && Int(tag[1]) == column.scale || type.isLiteral && column.type.isLiteral
      else { return false }
    }
    guard column.storage == .array else { return try readElement(column) }
    guard let width = isTagged ? 4 : take(4).map({ Int($0[2]) }), width <= 4, let count = number(width) else {
      return false
    }
    let list = try Vector.empty(column.type, scale: column.scale)
    for _ in 0..<count where try !readElement(list) { return false }
    if stores { try column.append(.vector(list)) }
    return true
  }

  private mutating func readElement(_ column: Vector) throws -> Bool {
    if let numbers = column as? FixedVector {
      guard let bytes = take(column.storage.width), let start = bytes.baseAddress else { return false }
      if stores { try numbers.extend(1).copyMemory(from: start, byteCount: bytes.count) }
      return true
    }
    let hasLength = isTagged || column.type == .blob
    guard column.type.isLiteral,
      let length = hasLength ? number(4) : rest.firstIndex(of: 0).map({ $0 - rest.startIndex }),
      let bytes = take(length), hasLength || take(1) != nil
    else { return false }
    // The tagged layout has strings as they are in memory, with their foreign bytes escaped.
    if stores {
      try column.append(.string(isTagged ? String(decoding: bytes, as: UTF8.self) : ForeignBytes.text(bytes)))
    }
    return true
  }

  private mutating func take(_ count: Int) -> TextBytes? {
    guard count <= rest.count else { return nil }
    defer { rest = rest.dropFirst(count) }
    return TextBytes(rebasing: rest.prefix(count))
  }

  private mutating func number(_ width: Int) -> Int? { take(width)?.reversed().reduce(0) { $0 << 8 | Int($1) } }
}
