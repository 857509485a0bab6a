import CKernels
import WeirHost
import WeirTables

/// Supplies the bytes of a `WireReader` in chunks.
package protocol WireSource: AnyObject {
  /// The next chunk, valid until the next call; empty at the end of the input. May wait.
  func nextChunk() throws -> UnsafeRawBufferPointer
  /// Accounts for memory that decoded values take.
  /// - Throws: `.memory` to refuse it.
  func reserve(_ bytes: Int) throws
}

/// Reads numbers and strings from a source, and enforces the size limit of a message.
///
/// After an error the position in the input is unknown, so the connection must be closed.
package final class WireReader {
  /// Memory is reported to the source in steps of this size, because the source takes a lock for it.
  private static let reportBytes = 64 << 10

  private let source: any WireSource
  private var chunk = UnsafeRawBufferPointer(start: nil, count: 0)
  private var unreported = 0
  private var limit: Int
  /// The longest STRING; by default as in DolphinDB.
  var textBytesMax = 256 << 10
  /// The size of the message so far, after decompression.
  package private(set) var consumed = 0
  package var isBigEndian = false

  package init(_ source: any WireSource, limit: Int = .max) { (self.source, self.limit) = (source, limit) }

  /// A reader of expanded bytes, which may have the rest of the message of `outer`.
  convenience init(_ source: any WireSource, within outer: WireReader) {
    self.init(source, limit: outer.limit)
    (consumed, textBytesMax) = (outer.consumed, outer.textBytesMax)
  }

  /// Starts a message of at most `limit` bytes.
  package func begin(limit: Int) { (self.limit, consumed, unreported, isBigEndian) = (limit, 0, 0, false) }

  /// Whether bytes of the current chunk are unread.
  package var hasBufferedBytes: Bool { !chunk.isEmpty }

  var bufferedCount: Int { chunk.count }

  // MARK: Limits

  /// Checks a length that the input announces, before memory is taken for it.
  func expect(_ bytes: Int) throws {
    guard bytes <= limit - consumed else {
      throw KernelError(.range, "The request is larger than \(limit) bytes", hint: "see --max-request-bytes")
    }
  }

  /// Adds bytes to the size of the message.
  func charge(_ bytes: Int) throws {
    try expect(bytes)
    consumed += bytes
  }

  /// Accounts for memory that values take beyond their bytes in the input.
  func reserve(_ bytes: Int) throws {
    unreported += bytes
    guard unreported >= WireReader.reportBytes else { return }
    defer { unreported = 0 }
    try source.reserve(unreported)
  }

  // MARK: Bytes

  private func fill() throws {
    guard chunk.isEmpty else { return }
    chunk = try source.nextChunk()
    guard !chunk.isEmpty else { throw malformed("it ends too early") }
  }

  /// - Precondition: the chunk has `count` bytes.
  private func take(_ count: Int) throws -> UnsafeRawBufferPointer {
    try charge(count)
    try reserve(count)
    defer { chunk = UnsafeRawBufferPointer(rebasing: chunk[count...]) }
    return UnsafeRawBufferPointer(rebasing: chunk[..<count])
  }

  func read(into target: UnsafeMutableRawPointer, count: Int) throws {
    var done = 0
    while done < count {
      try fill()
      let part = try take(min(count - done, chunk.count))
      UnsafeMutableRawBufferPointer(start: target + done, count: part.count).copyMemory(from: part)
      done += part.count
    }
  }

  /// Calls `body` with the next `count` bytes. Memory grows with the bytes that arrive, not with `count`.
  func withBytes<Result>(_ count: Int, _ body: (TextBytes) throws -> Result) throws -> Result {
    try expect(count)
    if count <= chunk.count { return try body(try take(count).assumingMemoryBound(to: UInt8.self)) }
    var bytes: [UInt8] = []
    while bytes.count < count {
      try fill()
      bytes.append(contentsOf: try take(min(count - bytes.count, chunk.count)))
    }
    return try bytes.withUnsafeBufferPointer(body)
  }

  /// Calls `body` with the bytes before the next `end`, and skips that byte too.
  func withBytes<Result>(
    before end: UInt8, atMost most: Int? = nil, _ body: (TextBytes) throws -> Result
  ) throws -> Result {
    let most = most ?? textBytesMax
    var bytes: [UInt8] = []
    while true {
      try fill()
      let start = chunk.baseAddress.unsafelyUnwrapped
      let found = memchr(start, Int32(end), chunk.count).map { UnsafeRawPointer($0) - start }
      guard bytes.count + (found ?? chunk.count) <= most else {
        throw malformed("a \(end == 0 ? "string" : "line") is longer than \(most) bytes")
      }
      guard let found else {
        bytes.append(contentsOf: try take(chunk.count))
        continue
      }
      let part = UnsafeRawBufferPointer(rebasing: try take(found + 1).dropLast())
      if bytes.isEmpty { return try body(part.assumingMemoryBound(to: UInt8.self)) }
      bytes.append(contentsOf: part)
      return try bytes.withUnsafeBufferPointer(body)
    }
  }

  // MARK: Numbers and strings

  func number<Number: FixedWidthInteger & BitwiseCopyable>(_ type: Number.Type) throws -> Number {
    let raw = try withBytes(MemoryLayout<Number>.size) { UnsafeRawBufferPointer($0).loadUnaligned(as: Number.self) }
    return isBigEndian ? Number(bigEndian: raw) : Number(littleEndian: raw)
  }

  /// An INT that must not be negative.
  func count() throws -> Int {
    let count = try number(Int32.self)
    guard count >= 0 else { throw malformed("a count is negative") }
    return Int(count)
  }

  /// A C string.
  func text() throws -> String { try withBytes(before: 0) { ForeignBytes.text($0) } }

  func malformed(_ reason: String) -> KernelError {
    KernelError(.io, "Malformed message at byte \(consumed): \(reason)")
  }
}

/// A source over bytes in memory.
package final class WireBytes: WireSource {
  private let bytes: UnsafeMutableRawBufferPointer
  private let chunkBytes: Int
  private var offset = 0

  package init(_ content: [UInt8], chunkBytes: Int = .max) {
    bytes = .allocate(byteCount: content.count, alignment: 1)
    bytes.copyBytes(from: content)
    self.chunkBytes = chunkBytes
  }

  deinit { bytes.deallocate() }

  package func nextChunk() -> UnsafeRawBufferPointer {
    let chunk = UnsafeRawBufferPointer(rebasing: bytes[offset...].prefix(min(chunkBytes, bytes.count)))
    offset += chunk.count
    return chunk
  }

  package func reserve(_ bytes: Int) {}
}
