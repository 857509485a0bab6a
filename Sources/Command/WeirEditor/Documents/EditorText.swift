import WeirAnalytics
import WeirSyntax

/// UTF-8 text with the positions of the Language Server Protocol: lines from 0, which end with LF, CR LF or CR, and
/// characters in UTF-16 code units.
struct EditorText {
  let bytes: [UInt8]
  private let lineStarts: [Int]

  init(_ bytes: [UInt8]) {
    self.bytes = bytes
    lineStarts = bytes.withUnsafeBufferPointer { bytes in
      var starts = [0]
      for index in 0..<bytes.count where bytes[index] <= 13 {
        let isLoneReturn = bytes[index] == 13 && (index + 1 == bytes.count || bytes[index + 1] != 10)
        if bytes[index] == 10 || isLoneReturn { starts.append(index + 1) }
      }
      return starts
    }
  }

  var string: String { String(decoding: bytes, as: UTF8.self) }

  /// The byte ranges of the lines, without their line ends.
  var lines: [Range<Int>] {
    zip(lineStarts, lineStarts.dropFirst().map { $0 - 1 } + [bytes.count]).map { start, end in
      start..<(end > start && bytes[end - 1] == 13 ? end - 1 : end)
    }
  }

  /// The byte offsets of a range.
  func offsets(of range: JSONValue?) throws(EditorRequestError) -> Range<Int> {
    let (start, end) = (try offset(of: range?.member("start")), try offset(of: range?.member("end")))
    return min(start, end)..<max(start, end)
  }

  /// The byte offset of a position. One beyond the end of its line or of the text means that end.
  func offset(of position: JSONValue?) throws(EditorRequestError) -> Int {
    guard let line = position?.member("line")?.wholeNumber, let character = position?.member("character")?.wholeNumber,
      line >= 0, character >= 0
    else { throw EditorRequestError(.invalidParams, "a position needs a line and a character, both from 0") }
    guard line < lineStarts.count else { return bytes.count }
    var (offset, units) = (lineStarts[line], 0)
    while offset < bytes.count, bytes[offset] != 10, bytes[offset] != 13 {
      units += Self.units(bytes[offset])
      if units > character { break }
      offset += 1
    }
    return offset
  }

  func range(of span: SourceSpan) -> JSONValue { range(of: span.range) }

  func range(of range: Range<Int>) -> JSONValue {
    ["start": position(of: range.lowerBound), "end": position(of: range.upperBound)]
  }

  private func position(of offset: Int) -> JSONValue {
    let offset = min(offset, bytes.count)
    let line = max(lineStarts.partitionPoint(where: { $0 <= offset }) - 1, 0)
    let character = bytes[lineStarts[line]..<offset].reduce(0) { $0 + Self.units($1) }
    return ["line": .whole(line), "character": .whole(character)]
  }

  /// The UTF-16 code units of the character that begins with a byte; 0 for a byte within a character.
  private static func units(_ byte: UInt8) -> Int { byte & 0xC0 == 0x80 ? 0 : byte >= 0xF0 ? 2 : 1 }

  /// The text after one entry of `contentChanges`; without a range it replaces the whole text.
  func applying(_ change: JSONValue) throws(EditorRequestError) -> EditorText {
    guard let text = change.member("text")?.text else {
      throw EditorRequestError(.invalidParams, "a change needs a text")
    }
    guard let range = change.member("range"), !range.isNull else { return EditorText(Array(text.utf8)) }
    var changed = bytes
    changed.replaceSubrange(try offsets(of: range), with: text.utf8)
    return EditorText(changed)
  }
}
