import WeirTables

/// Reads little-endian numbers from a client's message, and checks every length.
struct MessageReader {
  private let bytes: UnsafeRawBufferPointer
  private(set) var offset = 0

  init(_ bytes: UnsafeRawBufferPointer) { self.bytes = bytes }

  var remainingCount: Int { bytes.count - offset }

  /// - Throws: `.value` when fewer than `count` bytes are left.
  mutating func run(_ count: Int) throws -> UnsafeRawBufferPointer {
    guard count >= 0, count <= remainingCount else {
      throw KernelError.value("the block is shorter than it says: \(count) bytes are expected at byte \(offset)")
    }
    defer { offset += count }
    return UnsafeRawBufferPointer(rebasing: bytes[offset..<offset + count])
  }

  mutating func uint8() throws -> UInt8 { try run(1)[0] }
  mutating func uint16() throws -> Int { Int(try run(2).loadUnaligned(as: UInt16.self).littleEndian) }
  mutating func uint32() throws -> Int { Int(try run(4).loadUnaligned(as: UInt32.self).littleEndian) }

  /// A reader of the same bytes, at another offset.
  func starting(at offset: Int) throws -> MessageReader {
    var reader = MessageReader(bytes)
    _ = try reader.run(offset)
    return reader
  }
}
