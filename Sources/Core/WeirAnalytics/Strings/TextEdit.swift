import CKernels
import WeirTables

/// Functions that transform strings. They give a part of the string, or append their result to earlier bytes.
package enum TextEdit {
  /// - Parameter onlySpaces: whether tabs and line breaks stay.
  package static func trimmed(_ text: TextBytes, left: Bool, right: Bool, onlySpaces: Bool) -> TextBytes {
    func isBlank(_ byte: UInt8) -> Bool { onlySpaces ? byte == 32 : TextTest.isBlank(byte) }
    var start = 0
    var end = text.count
    while left, start < end, isBlank(text[start]) { start += 1 }
    while right, end > start, isBlank(text[end - 1]) { end -= 1 }
    return text.bytes(start..<end)
  }

  /// Pads a string with `filling` to `length` bytes, or cuts it.
  package static func pad(_ text: TextBytes, _ length: Int, _ filling: [UInt8], onLeft: Bool, to result: inout [UInt8])
  {
    guard length > text.count, !filling.isEmpty else { return result += slice(text, 0, length) }
    if !onLeft { result += text }
    var next = 0
    for _ in text.count..<length {
      result.append(filling[next])
      next = next + 1 == filling.count ? 0 : next + 1
    }
    if onLeft { result += text }
  }

  package static func replace(
    _ text: TextBytes, _ pattern: [UInt8], _ replacement: [UInt8], to result: inout [UInt8]
  ) throws {
    var start = 0
    var turn = 0
    while !pattern.isEmpty, let found = TextSearch.find(pattern, in: text, from: start) {
      turn &+= 1
      try Interruption.check(atRow: turn)
      result += text.bytes(start..<found)
      if result.count + replacement.count > result.capacity { try result.checkRoom(toAppend: replacement.count) }
      result += replacement
      start = found + pattern.count
    }
    result += text.bytes(start..<text.count)
  }

  /// `length` bytes from `offset`, or fewer at the end.
  package static func slice(_ text: TextBytes, _ offset: Int, _ length: Int) -> TextBytes {
    let start = min(offset, text.count)
    return text.bytes(start..<start + min(length, text.count - start))
  }

  /// As `slice`, counted in Unicode characters. A foreign byte counts as one.
  package static func characterSlice(_ text: TextBytes, _ offset: Int, _ length: Int) -> TextBytes {
    guard !text.isASCII else { return slice(text, offset, length) }
    func end(of count: Int, from start: Int) -> Int {
      var (position, rest) = (start, count)
      while rest > 0, position < text.count {
        position += max(1, ForeignBytes.characterLength(text, position))
        rest -= 1
      }
      return position
    }
    let start = end(of: offset, from: 0)
    return text.bytes(start..<end(of: length, from: start))
  }

  /// Reverses the Unicode characters.
  package static func reversed(_ text: String) throws -> String {
    var text = text
    let bytes: [UInt8] = try text.withUTF8 { bytes in
      try .build(bytes.count) { target in
        var end = bytes.count
        var written = 0
        while end > 0 {
          try Interruption.check(atRow: end)
          var start = end - 1
          while start > 0, bytes[start] & 0xC0 == 0x80 { start -= 1 }
          for index in start..<end { target[written + index - start] = bytes[index] }
          written += end - start
          end = start
        }
      }
    }
    return String(decoding: bytes, as: UTF8.self)
  }

  /// Title case: a letter after a character that is neither letter nor digit is upper case, others lower case.
  package static func capitalize(_ text: TextBytes, to result: inout [UInt8]) throws {
    var isInside = false
    try map(text, to: &result) { byte in
      let isLetter = (byte | 32) &- 97 < 26
      defer { isInside = isLetter || byte &- 48 <= 9 }
      guard isLetter else { return byte }
      return isInside ? byte | 32 : byte & 0xDF
    }
  }

  package static func lower(_ text: TextBytes, to result: inout [UInt8]) throws {
    try map(text, to: &result) { $0 &- 65 < 26 ? $0 | 32 : $0 }
  }

  package static func raise(_ text: TextBytes, to result: inout [UInt8]) throws {
    try map(text, to: &result) { $0 &- 97 < 26 ? $0 & 0xDF : $0 }
  }

  @inline(__always)
  private static func map(_ text: TextBytes, to result: inout [UInt8], _ change: (UInt8) -> UInt8) throws {
    let start = result.count
    result += text
    try result.withUnsafeMutableBufferPointer { bytes in
      for index in 0..<text.count {
        if index & 0xFFFF == 0xFFFF { try Interruption.check() }
        bytes[start &+ index] = change(text[index])
      }
    }
  }
}

/// Searches and splits strings.
package enum TextSearch {
  /// - Returns: the first position at or after `start`, in bytes.
  package static func find(_ wanted: [UInt8], in text: TextBytes, from start: Int = 0) -> Int? {
    wanted.withUnsafeBufferPointer { find($0, in: text, from: start) }
  }

  package static func find(_ wanted: TextBytes, in text: TextBytes, from start: Int = 0) -> Int? {
    guard let part = wanted.baseAddress, !wanted.isEmpty else { return start <= text.count ? start : nil }
    guard start <= text.count - wanted.count, let base = text.baseAddress else { return nil }
    // The library's search prepares tables, which takes longer than to read a short string.
    guard text.count - start > 32 else {
      let first = wanted[0]
      return (start...text.count - wanted.count).first { text[$0] == first && holds(wanted, text, at: $0) }
    }
    guard let found = weir_find_bytes(base + start, text.count - start, part, wanted.count) else { return nil }
    return found - base
  }

  package static func holds(_ wanted: [UInt8], _ text: TextBytes, at position: Int) -> Bool {
    wanted.withUnsafeBufferPointer { holds($0, text, at: position) }
  }

  package static func holds(_ wanted: TextBytes, _ text: TextBytes, at position: Int) -> Bool {
    guard position >= 0, position + wanted.count <= text.count else { return false }
    for index in wanted.indices where text[position + index] != wanted[index] { return false }
    return true
  }

  /// Splits at the delimiters.
  package static func split(_ text: TextBytes, _ delimiter: [UInt8]) throws -> StringVector {
    let parts = try StringVector(count: 0)
    var start = 0
    while !delimiter.isEmpty, let found = find(delimiter, in: text, from: start) {
      try parts.appendBytes(TextBytes(rebasing: text[start..<found]))
      start = found + delimiter.count
    }
    try parts.appendBytes(TextBytes(rebasing: text[start...]))
    return parts
  }

  /// Joins the strings of a vector with `separator`.
  package static func joined(_ texts: Vector, by separator: String) throws -> String {
    try BufferPool.checkRoom(rows: texts.count, columns: separator.utf8.count, bytesEach: 2)
    let isPlain: Bool = !texts.storage.isNested && texts.type != .void
    guard let strings = try texts as? StringVector ?? (isPlain ? texts.cast(to: .string) as? StringVector : nil) else {
      return try (0..<texts.count).mapRows { texts.text(at: $0) }.joined(separator: separator)
    }
    let between = Array(separator.utf8)
    var length = between.count * max(strings.count - 1, 0)
    for row in 0..<strings.count { length += strings.bytes(at: row).count }
    try BufferPool.checkRoom(bytes: length)
    return try String(unsafeUninitializedCapacity: length) { target in
      var end = 0
      for row in 0..<strings.count {
        try Interruption.check(atRow: row)
        if row > 0 { end = target[end...].initialize(fromContentsOf: between) }
        end = target[end...].initialize(fromContentsOf: strings.bytes(at: row))
      }
      return end
    }
  }
}

/// Tests of all characters of a string; false for the empty string.
package enum TextTest {
  package static func all(_ text: TextBytes, _ holds: (UInt8) -> Bool) -> Bool {
    !text.isEmpty && text.allSatisfy(holds)
  }
  package static func isLetter(_ byte: UInt8) -> Bool { (byte | 32) &- 97 < 26 }
  package static func isDigit(_ byte: UInt8) -> Bool { byte &- 48 <= 9 }
  package static func isBlank(_ byte: UInt8) -> Bool { byte == 32 || byte &- 9 <= 4 }
  package static func isUpper(_ byte: UInt8) -> Bool { byte &- 65 < 26 }
  package static func isLower(_ byte: UInt8) -> Bool { byte &- 97 < 26 }

  /// Whether there is a letter, and none of the other case.
  package static func hasOnlyCase(_ text: TextBytes, upper: Bool) -> Bool {
    text.contains(where: isLetter) && !text.contains(where: upper ? isLower : isUpper)
  }

  /// Whether there is a letter, and exactly the first letters of words are upper case.
  package static func isTitle(_ text: TextBytes) -> Bool {
    var isInside = false
    var hasLetter = false
    for byte in text {
      if isLetter(byte) {
        guard isUpper(byte) != isInside else { return false }
        hasLetter = true
      }
      isInside = isLetter(byte)
    }
    return hasLetter
  }
}
