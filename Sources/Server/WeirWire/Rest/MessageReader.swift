import WeirTables

/// Reads little-endian numbers from a client's message, and checks every length.
struct MessageReader {
  private let bytes: UnsafeRawBufferPointer
  private(set) var offset = 0

  init(_ bytes: UnsafeRawBufferPointer) { self.bytes = bytes }

  var remainingCount: Int { bytes.count - offset }

  /// - Throws: `.value` when fewer than `count` bytes are left.
  @inline(__always)
  mutating func run(_ count: Int) throws -> UnsafeRawBufferPointer {
    guard count >= 0, count <= remainingCount else { throw Self.tooShort(count, at: offset) }
    defer { offset &+= count }
    return UnsafeRawBufferPointer(start: bytes.baseAddress?.advanced(by: offset), count: count)
  }

  @inline(never)
  private static func tooShort(_ count: Int, at offset: Int) -> KernelError {
    .value("the block is shorter than it says: \(count) bytes are expected at byte \(offset)")
  }

  @inline(__always) mutating func uint8() throws -> UInt8 { try run(1)[0] }
  @inline(__always) mutating func uint16() throws -> Int { Int(try run(2).loadUnaligned(as: UInt16.self).littleEndian) }
  @inline(__always) mutating func uint32() throws -> Int { Int(try run(4).loadUnaligned(as: UInt32.self).littleEndian) }

  /// A reader of the same bytes, at another offset.
  func starting(at offset: Int) throws -> MessageReader {
    var reader = MessageReader(bytes)
    _ = try reader.run(offset)
    return reader
  }
}
