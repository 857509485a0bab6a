import WeirAnalytics
import WeirTables

/// Cuts a stream of bytes into the messages of the Language Server Protocol or the Debug Adapter Protocol: header
/// lines, an empty line, and a body of `Content-Length` bytes. After a malformed header it goes on at the next
/// `Content-Length`.
package struct EditorMessageReader {
  package enum Message {
    case body(String)
    case malformed(reason: String)
  }

  static let bodyBytesMax = 64 << 20
  private static let headerBytesMax = 8 << 10
  private static let lengthField = Array("content-length:".utf8)

  private var pending: [UInt8] = []
  private var start = 0
  /// The length of the body that begins at `start`; nil while a header is awaited.
  private var bodyLength: Int?

  package init() {}

  package mutating func add(_ bytes: [UInt8]) {
    pending.removeFirst(start)
    start = 0
    pending += bytes
  }

  /// Nil when more bytes are needed.
  package mutating func next() -> Message? {
    if bodyLength == nil, let failure = readHeader() { return .malformed(reason: failure) }
    guard let length = bodyLength, pending.count - start >= length else { return nil }
    defer { (start, bodyLength) = (start + length, nil) }
    return .body(String(decoding: pending[start..<start + length], as: UTF8.self))
  }

  /// Sets `bodyLength` when the header is complete.
  /// - Returns: the reason why a header was dropped.
  private mutating func readHeader() -> String? {
    guard let end = headerEnd() else {
      // The last bytes may be the beginning of a header.
      start = max(start, pending.count - Self.headerBytesMax)
      return nil
    }
    let header = pending[start..<end].map { (65...90).contains($0) ? $0 | 0x20 : $0 }
    start = end
    guard let field = header.ranges(of: Self.lengthField).last else { return "the header has no Content-Length" }
    let value = header[field.upperBound...].prefix { $0 != 10 }.filter { $0 > 32 }
    guard let length = Int(String(decoding: value, as: UTF8.self)), (0...Self.bodyBytesMax).contains(length) else {
      return "Content-Length must be a number of bytes up to \(Self.bodyBytesMax)"
    }
    bodyLength = length
    return nil
  }

  /// The offset after the first empty line.
  private func headerEnd() -> Int? {
    var isLineStart = false
    for index in start..<pending.count where pending[index] != 13 {
      if pending[index] == 10, isLineStart { return index + 1 }
      isLineStart = pending[index] == 10
    }
    return nil
  }
}

extension JSONValue {
  /// The message with its header.
  package var framed: String {
    let text = ForeignBytes.repaired(serialized)
    return "Content-Length: \(text.utf8.count)\r\n\r\n\(text)"
  }
}
