import WeirHost

/// The fields of a message of Protocol Buffers, read without a schema.
package struct ProtobufReader {
  package struct Field {
    package let number: Int
    /// A varint, or the bits of a fixed value.
    package var bits: UInt64 = 0
    /// The content of a string or message.
    package var bytes: ArraySlice<UInt8> = []

    package var text: String { String(decoding: bytes, as: UTF8.self) }
  }

  private var rest: ArraySlice<UInt8>

  private static let invalid = KernelError.value("the body is no message of Protocol Buffers")

  /// - Throws: `.value` for bytes that are no message; the errors of `body`.
  package static func forEachField(in bytes: ArraySlice<UInt8>, _ body: (Field) throws -> Void) throws {
    var reader = ProtobufReader(rest: bytes)
    while !reader.rest.isEmpty { try body(try reader.field()) }
  }

  private mutating func field() throws -> Field {
    let key = try varint()
    var field = Field(number: Int(key >> 3))
    switch key & 7 {
    case 0: field.bits = try varint()
    case 1, 5: field.bits = try run(key & 7 == 1 ? 8 : 4).reversed().reduce(0) { $0 << 8 | UInt64($1) }
    case 2: field.bytes = try run(try varint())
    default: throw Self.invalid
    }
    return field
  }

  private mutating func run(_ count: UInt64) throws -> ArraySlice<UInt8> {
    guard count <= rest.count else { throw Self.invalid }
    defer { rest = rest.dropFirst(Int(count)) }
    return rest.prefix(Int(count))
  }

  private mutating func varint() throws -> UInt64 {
    var (number, shift): (UInt64, UInt64) = (0, 0)
    while shift < 64, let byte = rest.popFirst() {
      number |= UInt64(byte & 0x7F) << shift
      if byte < 0x80 { return number }
      shift += 7
    }
    throw Self.invalid
  }
}

/// Encodes a message of Protocol Buffers. The numbers of its fields are below 16.
package struct ProtobufWriter {
  package private(set) var bytes: [UInt8] = []

  package init() {}

  package mutating func add(_ number: UInt8, bytes content: some Collection<UInt8>) {
    bytes.append(number << 3 | 2)
    append(varint: UInt64(content.count))
    bytes += content
  }

  package mutating func add(_ number: UInt8, message: (inout ProtobufWriter) throws -> Void) rethrows {
    var inner = ProtobufWriter()
    try message(&inner)
    add(number, bytes: inner.bytes)
  }

  package mutating func add(_ number: UInt8, integer: Int64) {
    bytes.append(number << 3)
    append(varint: UInt64(bitPattern: integer))
  }

  package mutating func add(_ number: UInt8, double: Double) {
    bytes.append(number << 3 | 1)
    withUnsafeBytes(of: double.bitPattern.littleEndian) { bytes += $0 }
  }

  private mutating func append(varint number: UInt64) {
    var rest = number
    while rest >= 0x80 {
      bytes.append(UInt8(rest & 0x7F) | 0x80)
      rest >>= 7
    }
    bytes.append(UInt8(rest))
  }
}
