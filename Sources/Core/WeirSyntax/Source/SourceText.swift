/// A source text: its name, its bytes, and the starts of its lines.
package final class SourceText: Sendable {
  package let name: String
  package let bytes: [UInt8]
  package let file: UInt32
  /// Byte offset of each line's first byte; never empty.
  private let lineStarts: [UInt32]
  /// Lines of the file that stand before this text.
  private let linesBefore: Int
  /// The former meanings that the text keeps, if it is stored code.
  package let legacy: LegacyRules
  package let reading: TextReading
  /// The stored code that the text was read from, which gives its names their meaning; nil for other texts.
  package let origin: (any AnyObject & Sendable)?

  /// - Parameter reading: nil to choose it by the name.
  package init(
    name: String, text: String, file: UInt32 = 0, linesBefore: Int = 0, legacy: LegacyRules = .current,
    reading: TextReading? = nil, origin: (any AnyObject & Sendable)? = nil
  ) {
    self.origin = origin
    self.reading = reading ?? Self.reading(ofFile: name)
    self.legacy = legacy
    self.linesBefore = linesBefore
    self.name = name
    self.bytes = Array(text.utf8)
    self.file = file
    self.lineStarts = Self.findLineStarts(bytes)
  }

  package init(name: String, bytes: [UInt8], file: UInt32 = 0) {
    linesBefore = 0
    origin = nil
    legacy = .current
    reading = Self.reading(ofFile: name)
    self.name = name
    self.bytes = bytes
    self.file = file
    self.lineStarts = Self.findLineStarts(bytes)
  }

  private static func findLineStarts(_ bytes: [UInt8]) -> [UInt32] {
    var starts: [UInt32] = [0]
    let newline = UInt8(ascii: "\n")
    bytes.withUnsafeBytes { bytes in
      // Ctrl-C cannot stop this loop, so it skips eight bytes at once if none of them is a line break.
      for start in stride(from: 0, to: bytes.count, by: 8) {
        let end = min(start + 8, bytes.count)
        if end - start == 8 {
          let word = bytes.loadUnaligned(fromByteOffset: start, as: UInt64.self) ^ 0x0A0A_0A0A_0A0A_0A0A
          if (word &- 0x0101_0101_0101_0101) & ~word & 0x8080_8080_8080_8080 == 0 { continue }
        }
        for offset in start..<end where bytes[offset] == newline { starts.append(UInt32(offset + 1)) }
      }
    }
    return starts
  }

  /// The text of `span`; invalid UTF-8 is replaced.
  package func text(_ span: SourceSpan) -> String {
    let range = span.range.clamped(to: 0..<bytes.count)
    return String(decoding: bytes[range], as: UTF8.self)
  }

  /// Line and column, both from 1; the column counts characters (Unicode scalars).
  package func position(of offset: UInt32) -> (line: Int, column: Int) {
    let line = lineIndex(of: offset)
    let start = Int(lineStarts[line])
    let end = min(Int(offset), bytes.count)
    let scalars = bytes[start..<max(start, end)].reduce(0) { $0 + ($1 & 0xC0 == 0x80 ? 0 : 1) }
    return (linesBefore + line + 1, scalars + 1)
  }

  /// The offset of the first byte in the line of `offset`.
  package func startOfLine(at offset: UInt32) -> Int { Int(lineStarts[lineIndex(of: offset)]) }

  /// The number of blanks that the line begins with.
  package func indentation(at offset: UInt32) -> Int { bytes[startOfLine(at: offset)...].prefix(while: isBlank).count }

  /// The text of a line of the file, from 1, without its newline; empty for one that is not in this text.
  package func line(_ numberInFile: Int) -> String {
    let number = numberInFile - linesBefore
    guard number >= 1, number <= lineStarts.count else { return "" }
    let start = Int(lineStarts[number - 1])
    var end = number < lineStarts.count ? Int(lineStarts[number]) - 1 : bytes.count
    if end > start, bytes[end - 1] == UInt8(ascii: "\r") { end -= 1 }
    return String(decoding: bytes[start..<end], as: UTF8.self)
  }

  /// The last line that starts at or before `offset`, from 0.
  private func lineIndex(of offset: UInt32) -> Int {
    var low = 0
    var high = lineStarts.count
    while high - low > 1 {
      let middle = (low + high) / 2
      if lineStarts[middle] <= offset { low = middle } else { high = middle }
    }
    return low
  }
}

extension SourceText {
  /// Whether it is a file of TDengine's SQL.
  package var isSQLFile: Bool { reading == .sqlFile }

  private static func reading(ofFile name: String) -> TextReading {
    name.lowercased().hasSuffix(".sql") ? .sqlFile : .script
  }
}
