/// The bytes of a string.
package typealias TextBytes = UnsafeBufferPointer<UInt8>

import CKernels

/// Strings with bytes that are not UTF-8, such as a column of a GBK file.
///
/// A Swift string holds characters, not bytes. Each foreign byte becomes a private-use character (U+10FE80 for 80 to
/// U+10FEFF for FF), and becomes the byte again when the string leaves the program: in files, digests, on the console.
/// When the input already contains such a character, its four bytes are escaped, so that output equals input.
package enum ForeignBytes {
  /// A string of arbitrary bytes, escaped where they are not UTF-8.
  package static func text(_ bytes: TextBytes) -> String {
    guard let escaped = escaped(bytes) else { return String(decoding: bytes, as: UTF8.self) }
    return String(decoding: escaped, as: UTF8.self)
  }

  package static func text(_ bytes: [UInt8]) -> String { bytes.withUnsafeBufferPointer { text($0) } }

  /// The UTF-8 of arbitrary bytes, escaped where they are not UTF-8.
  package static func escaped(_ bytes: [UInt8]) -> [UInt8] { bytes.withUnsafeBufferPointer { escaped($0) } ?? bytes }

  /// The UTF-8 of a text with foreign bytes; nil when there are none, so that the bytes are the text.
  static func escaped(_ bytes: TextBytes) -> [UInt8]? {
    var position = validCount(bytes, from: 0)
    guard position < bytes.count else { return nil }
    var result: [UInt8] = []
    result.reserveCapacity(min(4 * bytes.count, bytes.count + 256))
    result += bytes[..<position]
    while position < bytes.count {
      let byte = bytes[position]
      result.append(0xF4)
      result.append(0x8F)
      result.append(0xBA | byte >> 6 & 1)
      result.append(0x80 | byte & 0x3F)
      let next = position + 1
      position = validCount(bytes, from: next)
      result += bytes[next..<position]
    }
    return result
  }

  /// The offset of the first byte that is not valid UTF-8; nil if there is none.
  package static func firstInvalid(in bytes: TextBytes) -> Int? {
    var position: Int = validCount(bytes, from: 0)
    while position + 4 <= bytes.count, isEscape(bytes, position), bytes[position + 3] & 0xC0 == 0x80 {
      position = validCount(bytes, from: position + 4)
    }
    return position < bytes.count ? position : nil
  }

  /// Where the first foreign byte at or behind `start` is; `bytes.count` when there is none.
  private static func validCount(_ bytes: TextBytes, from start: Int) -> Int {
    var position = start
    while position < bytes.count {
      if position + 8 <= bytes.count, let base = bytes.baseAddress,
        UnsafeRawPointer(base + position).loadUnaligned(as: UInt64.self) & 0x8080_8080_8080_8080 == 0
      {
        position += 8
        continue
      }
      let length = characterLength(bytes, position)
      guard length > 0 else { return position }
      position += length
    }
    return position
  }

  /// The bytes of the character at `position` (RFC 3629, section 4); 0 when none begins there, or one that stands for
  /// a foreign byte.
  package static func characterLength(_ bytes: TextBytes, _ position: Int) -> Int {
    let first = bytes[position]
    let length: Int
    // The second byte of the shortest form, without surrogates.
    var second: ClosedRange<UInt8> = 0x80...0xBF
    switch first {
    case 0...0x7F: return 1
    case 0xC2...0xDF: length = 2
    case 0xE0...0xEF:
      length = 3
      if first == 0xE0 { second = 0xA0...0xBF } else if first == 0xED { second = 0x80...0x9F }
    case 0xF0...0xF4:
      length = 4
      if first == 0xF0 { second = 0x90...0xBF } else if first == 0xF4 { second = 0x80...0x8F }
    default: return 0
    }
    guard position + length <= bytes.count, second.contains(bytes[position + 1]) else { return 0 }
    for index in (position + 2)..<max(position + length, position + 2) where bytes[index] & 0xC0 != 0x80 { return 0 }
    return length == 4 && isEscape(bytes, position) ? 0 : length
  }

  /// - Precondition: four bytes are there.
  @inline(__always)
  private static func isEscape(_ bytes: TextBytes, _ position: Int) -> Bool {
    bytes[position] == 0xF4 && bytes[position + 1] == 0x8F && bytes[position + 2] & 0xFE == 0xBA
  }

  /// Calls `body` with the UTF-8 of arbitrary bytes, escaped where they are not UTF-8.
  package static func withText<Value>(of bytes: TextBytes, _ body: (TextBytes) throws -> Value) rethrows -> Value {
    guard let escaped = escaped(bytes) else { return try body(bytes) }
    return try escaped.withUnsafeBufferPointer(body)
  }

  /// Calls `body` with the original bytes of an escaped string.
  package static func withBytes<Value>(of text: TextBytes, _ body: (TextBytes) throws -> Value) rethrows -> Value {
    guard let first = firstEscape(text, from: 0) else { return try body(text) }
    var result: [UInt8] = []
    result.reserveCapacity(text.count)
    result += text[..<first]
    var position = first
    while position < text.count {
      result.append(0x80 | text[position + 2] << 6 | text[position + 3] & 0x3F)
      let next = firstEscape(text, from: position + 4) ?? text.count
      result += text[(position + 4)..<next]
      position = next
    }
    return try result.withUnsafeBufferPointer(body)
  }

  /// The original bytes of an escaped string.
  package static func bytes(of text: String) -> [UInt8] {
    var text = text
    return text.withUTF8 { withBytes(of: $0, Array.init) }
  }

  /// The string with U+FFFD for its foreign bytes, for protocols that carry only Unicode.
  package static func repaired(_ text: String) -> String {
    var utf8 = text
    guard utf8.withUTF8({ firstEscape($0, from: 0) != nil }) else { return text }
    return String(decoding: bytes(of: text), as: UTF8.self)
  }

  /// Whether a character of a text stands for a foreign byte.
  static func isForeign(_ scalar: Unicode.Scalar) -> Bool { 0x10FE80...0x10FEFF ~= scalar.value }

  package static func firstEscape(_ text: TextBytes, from start: Int) -> Int? {
    guard let base = text.baseAddress else { return nil }
    var position = start
    while position < text.count, let found = memchr(base + position, 0xF4, text.count - position) {
      position = found.assumingMemoryBound(to: UInt8.self) - UnsafeMutablePointer(mutating: base)
      if isEscape(text, position) { return position }
      position += 1
    }
    return nil
  }
}
