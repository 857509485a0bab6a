import WeirHost
import WeirTables

/// Collects the bytes of a message, and hands them to a sink in chunks, so that a large value is never held twice.
package final class WireWriter {
  /// Takes a chunk, which is valid during the call. May wait.
  package typealias Sink = (_ chunk: UnsafeRawBufferPointer, _ endsMessage: Bool) throws -> Void

  private static let bufferBytes = 64 << 10
  private static let chunkBytesMax = 256 << 10

  private let sink: Sink
  private let buffer = UnsafeMutableRawPointer.allocate(byteCount: WireWriter.bufferBytes, alignment: 8)
  private var count = 0
  let isBigEndian: Bool

  package init(isBigEndian: Bool = false, to sink: @escaping Sink) {
    (self.isBigEndian, self.sink) = (isBigEndian, sink)
  }

  deinit { buffer.deallocate() }

  /// The bytes of one message; nil when there are more than `most`.
  package static func collect(
    isBigEndian: Bool = false, atMost most: Int = .max, _ write: (WireWriter) throws -> Void
  ) throws -> [UInt8]? {
    struct TooLong: Error {}
    var bytes: [UInt8] = []
    let writer = WireWriter(isBigEndian: isBigEndian) { chunk, _ in
      guard chunk.count <= most - bytes.count else { throw TooLong() }
      bytes.append(contentsOf: chunk)
    }
    do {
      try write(writer)
      try writer.endMessage()
    } catch is TooLong { return nil }
    return bytes
  }

  package func endMessage() throws { try flush(endsMessage: true) }

  private func flush(endsMessage: Bool) throws {
    defer { count = 0 }
    try sink(UnsafeRawBufferPointer(start: buffer, count: count), endsMessage)
  }

  package func add(_ bytes: UnsafeRawBufferPointer) throws {
    guard var start = bytes.baseAddress else { return }
    var left = bytes.count
    if left > WireWriter.bufferBytes - count, count > 0 { try flush(endsMessage: false) }
    while left > WireWriter.bufferBytes {
      let length = min(left, WireWriter.chunkBytesMax)
      try sink(UnsafeRawBufferPointer(start: start, count: length), false)
      (start, left) = (start + length, left - length)
    }
    (buffer + count).copyMemory(from: start, byteCount: left)
    count += left
  }

  func add<Number: FixedWidthInteger>(_ number: Number) throws {
    try withUnsafeBytes(of: isBigEndian ? number.bigEndian : number.littleEndian) { try add($0) }
  }

  /// - Throws: `.range` for a count that is no INT.
  func add(count: Int) throws {
    guard let number = Int32(exactly: count) else { throw KernelError.range("\(count) elements cannot be sent") }
    try add(number)
  }

  /// Adds the original bytes of a string, without a terminator.
  func add(text: String) throws {
    var text = text
    try text.withUTF8 { try ForeignBytes.withBytes(of: $0) { try add(UnsafeRawBufferPointer($0)) } }
  }

  /// Adds a C string.
  func add(terminated text: String) throws {
    try add(text: text)
    try add(UInt8(0))
  }
}
