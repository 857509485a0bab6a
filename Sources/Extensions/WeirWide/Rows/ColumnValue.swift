import WeirHost
import WeirRuntime
import WeirTables

/// A value of a wide table. Strings borrow their bytes from a record or a script's value.
enum ColumnValue {
  case null
  case integer(Int64)
  case double(Double)
  case bool(Bool)
  /// The original bytes, without the escapes of `ForeignBytes`.
  case text(TextBytes)
  case binary(TextBytes)

  /// The first byte of an encoded value.
  enum Tag: UInt8 { case integer = 1, double, bool, text, binary }

  /// A string constant.
  init(_ word: StaticString) { self = .text(TextBytes(start: word.utf8Start, count: word.utf8CodeUnitCount)) }

  var isNull: Bool { if case .null = self { true } else { false } }

  /// The value as a scalar of the language.
  var cell: Cell {
    switch self {
    case .null: .void
    case .integer(.min): Self.nullWithNotice()
    case .integer(let number): .long(number)
    case .double(let number): .double(number)
    case .bool(let flag): .bool(flag)
    case .text(let bytes): .string(ForeignBytes.text(bytes))
    case .binary(let bytes): .literal(ForeignBytes.text(bytes), .blob)
    }
  }

  /// Tablestore's clients can write the number that stands for null in scripts.
  @inline(never)
  private static func nullWithNotice() -> Cell {
    SessionContext.ofTask.value?.site.notifyOnce([
      "a wide table has the integer \(Int64.min), which scripts read as null; Tablestore's clients get it unchanged"
    ])
    return .null(.long)
  }

  /// Appends the value to a column of its own type, or of the type ANY.
  func append(to column: Vector) throws {
    switch self {
    case .text(let bytes), .binary(let bytes):
      guard let strings = column as? StringVector else { return try column.append(cell) }
      try ForeignBytes.withText(of: bytes) { try strings.appendBytes($0) }
    default: try column.append(cell)
    }
  }
}

extension String {
  /// Calls `body` with the original bytes of a script's string.
  func withOriginalBytes<Value>(_ body: (TextBytes) throws -> Value) rethrows -> Value {
    var text = self
    return try text.withUTF8 { try ForeignBytes.withBytes(of: $0, body) }
  }
}

/// The encoding of values in records: little-endian numbers, and strings with their length first.
extension [UInt8] {
  mutating func add(integer: Int64) { Swift.withUnsafeBytes(of: integer.littleEndian) { append(contentsOf: $0) } }

  mutating func add(run: TextBytes) {
    Swift.withUnsafeBytes(of: UInt32(truncatingIfNeeded: run.count).littleEndian) { append(contentsOf: $0) }
    append(contentsOf: run)
  }

  /// - Precondition: the value is not null.
  mutating func add(_ value: ColumnValue) {
    switch value {
    case .null: preconditionFailure("a null is never stored")
    case .integer(let number):
      append(ColumnValue.Tag.integer.rawValue)
      add(integer: number)
    case .double(let number):
      append(ColumnValue.Tag.double.rawValue)
      add(integer: Int64(bitPattern: number.bitPattern))
    case .bool(let flag):
      append(ColumnValue.Tag.bool.rawValue)
      append(flag ? 1 : 0)
    case .text(let bytes):
      append(ColumnValue.Tag.text.rawValue)
      add(run: bytes)
    case .binary(let bytes):
      append(ColumnValue.Tag.binary.rawValue)
      add(run: bytes)
    }
  }
}

/// Decodes the fields of a record without copying them. Unlike `ByteDecoder` it is inlined into the export loop.
struct FieldReader {
  let bytes: TextBytes
  var offset = 0

  init(_ bytes: TextBytes) { self.bytes = bytes }
  init(_ bytes: UnsafeRawBufferPointer) { self.bytes = bytes.assumingMemoryBound(to: UInt8.self) }

  /// The error for a record with a valid checksum that Weir cannot have written.
  static var malformed: KernelError { KernelError(.io, "a record of a wide table is damaged: it cannot be decoded") }

  var isAtEnd: Bool { offset == bytes.count }

  @inline(__always)
  mutating func take(_ count: Int) throws -> TextBytes {
    guard count <= bytes.count - offset else { throw FieldReader.malformed }
    defer { offset += count }
    return TextBytes(rebasing: bytes[offset..<offset + count])
  }

  mutating func byte() throws -> UInt8 { try take(1)[0] }

  mutating func integer() throws -> Int64 {
    Int64(littleEndian: UnsafeRawBufferPointer(try take(8)).loadUnaligned(as: Int64.self))
  }

  mutating func run() throws -> TextBytes {
    try take(Int(UInt32(littleEndian: UnsafeRawBufferPointer(try take(4)).loadUnaligned(as: UInt32.self))))
  }

  mutating func value() throws -> ColumnValue {
    switch ColumnValue.Tag(rawValue: try byte()) {
    case .integer: return .integer(try integer())
    case .double: return .double(Double(bitPattern: UInt64(bitPattern: try integer())))
    case .bool: return .bool(try byte() != 0)
    case .text: return .text(try run())
    case .binary: return .binary(try run())
    case nil: throw FieldReader.malformed
    }
  }
}
