import WeirHost

/// Encodes numbers and strings as bytes, little-endian.
package struct ByteEncoder {
  package private(set) var bytes: [UInt8] = []

  package init() {}

  package mutating func reserveCapacity(_ count: Int) { bytes.reserveCapacity(count) }
  package mutating func removeAll() { bytes.removeAll(keepingCapacity: true) }

  // Other modules would call the generic code, which looks up its types for each number.
  @_specialize(where Number == UInt8)
  @_specialize(where Number == UInt32)
  @_specialize(where Number == UInt64)
  @_specialize(where Number == Int64)
  package mutating func add<Number: FixedWidthInteger>(_ number: Number) {
    withUnsafeBytes(of: number.littleEndian) { bytes.append(contentsOf: $0) }
  }

  /// Adds a string, its length first.
  package mutating func add(_ text: String) {
    add(UInt32(text.utf8.count))
    bytes.append(contentsOf: text.utf8)
  }

  package mutating func add(_ run: UnsafeRawBufferPointer) { bytes.append(contentsOf: run) }
  package mutating func add(_ run: [UInt8]) { bytes.append(contentsOf: run) }
}

/// Decodes the output of `ByteEncoder`. Checks every length, because bytes from a disk may be damaged.
package struct ByteDecoder {
  private let bytes: UnsafeRawBufferPointer
  private let place: FilePlace
  private var offset = 0

  /// - Parameter place: the location of the first byte, for errors.
  package init(_ bytes: UnsafeRawBufferPointer, at place: FilePlace) {
    self.bytes = bytes
    self.place = place
  }

  package var isAtEnd: Bool { offset == bytes.count }
  /// The location of the next byte.
  package var next: FilePlace { place + offset }

  /// - Throws: `.io` when fewer than `count` bytes are left.
  package mutating func run(_ count: Int) throws -> UnsafeRawBufferPointer {
    guard count >= 0, count <= bytes.count - offset else {
      throw next.damaged("\(count) bytes are expected, \(bytes.count - offset) are left")
    }
    defer { offset += count }
    return UnsafeRawBufferPointer(rebasing: bytes[offset..<offset + count])
  }

  /// All remaining bytes.
  package mutating func rest() throws -> UnsafeRawBufferPointer { try run(bytes.count - offset) }

  @_specialize(where Number == UInt8)
  @_specialize(where Number == UInt32)
  @_specialize(where Number == UInt64)
  @_specialize(where Number == Int64)
  package mutating func number<Number: FixedWidthInteger>(_ type: Number.Type = Number.self) throws -> Number {
    Number(littleEndian: try run(MemoryLayout<Number>.size).loadUnaligned(as: Number.self))
  }

  /// A non-negative number.
  /// - Throws: `.io` when it is negative.
  package mutating func count() throws -> Int {
    let start = next
    let count = Int(truncatingIfNeeded: try number(UInt64.self))
    guard count >= 0 else { throw start.damaged("a count is negative") }
    return count
  }

  package mutating func text() throws -> String {
    String(decoding: try run(Int(try number(UInt32.self))), as: UTF8.self)
  }
}

/// A location in a file: path and offset.
package struct FilePlace: Sendable {
  package let path: String
  package let offset: Int

  package init(_ path: String, _ offset: Int = 0) {
    self.path = path
    self.offset = offset
  }

  package static func + (place: FilePlace, count: Int) -> FilePlace { FilePlace(place.path, place.offset + count) }

  /// The error for a damaged file.
  package func damaged(_ reason: String) -> KernelError {
    .corruption("the file '\(path)' is damaged at byte \(offset): \(reason)")
  }

  /// The error for a file that has to exist, and does not.
  package var missing: KernelError { .corruption("the file '\(path)' is missing") }
}

extension KernelError {
  package static let recoveryHint = "restore a backup, or rescue the data directory with `weir recover`"

  package static func corruption(_ text: String) -> KernelError {
    KernelError(.io, text, hint: recoveryHint, cause: .corruption)
  }
}
