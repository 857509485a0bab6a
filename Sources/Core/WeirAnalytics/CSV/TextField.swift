import CKernels
import WeirTables

/// The raw text of one cell.
struct TextField {
  var start: UnsafePointer<UInt8>
  var count: Int
  /// Whether it contains `""`, which stands for one quote.
  var hasDoubledQuotes = false
  /// The position of the delimiter or line break after the cell.
  var end: UnsafePointer<UInt8>

  var bytes: UnsafeBufferPointer<UInt8> { UnsafeBufferPointer(start: start, count: count) }

  var isQuoted: Bool { start[count] == FieldScanner.quote }

  /// Whether the text may be the name of a column: it begins with no digit and is no number. `inf` may be one.
  var mayBeName: Bool {
    guard count > 0 else { return true }
    return start.pointee &- 48 > 9
      && (trimmed.first.map { $0 >= UInt8(ascii: "A") } ?? true || !CellKind(trimmed).isNumber)
  }

  /// The text without quotes.
  var text: String {
    hasDoubledQuotes ? ForeignBytes.text(unquotedBytes) : ForeignBytes.text(bytes)
  }

  /// The bytes with every `""` as `"`.
  var unquotedBytes: [UInt8] {
    var result: [UInt8] = []
    result.reserveCapacity(count)
    var index = 0
    while index < count {
      result.append(start[index])
      index += start[index] == FieldScanner.quote && index + 1 < count && start[index + 1] == FieldScanner.quote ? 2 : 1
    }
    return result
  }

  /// The bytes without the blanks around them, as numbers and dates are read.
  var trimmed: UnsafeBufferPointer<UInt8> {
    var first = start
    var last = start + count
    while first < last, first.pointee == 32 || first.pointee == 9 { first += 1 }
    while last > first, last[-1] == 32 || last[-1] == 9 { last -= 1 }
    return UnsafeBufferPointer(start: first, count: last - first)
  }
}

extension [TextField] {
  /// The number of cells up to the last one that is not blank.
  var usedCount: Int { (lastIndex { !$0.trimmed.isEmpty } ?? -1) + 1 }
}

/// Finds the ends of cells, whatever is in them. The parsers of the usual types find their own and come here with the
/// rest.
///
/// A cell that begins with a double quote goes to the closing one; delimiters and line breaks in between belong to it,
/// and `""` is a quote.
struct FieldScanner {
  static let quote = UInt8(ascii: "\"")

  private let delimiterWord: UInt64
  private let delimiterMask: UInt64
  let delimiterCount: Int
  /// Behind the last byte. At least eight bytes may be read from there.
  let limit: UnsafePointer<UInt8>
  /// The text goes on behind `limit`, where a record begins: a quote without an end before it is a stray one.
  private let isFollowed: Bool
  /// Whether the blanks before a cell are skipped, so that they may stand before an opening quote.
  private let skipsBlanks: Bool
  /// See `TextFormat.isAligned`. A cell ends at the last blank before the next one, or at the line break.
  private let isAligned: Bool

  init(_ format: TextFormat, _ piece: TextPiece) {
    self.init(format, limit: piece.end, isFollowed: piece.isFollowed)
  }

  init(_ format: TextFormat, limit: UnsafePointer<UInt8>, isFollowed: Bool = false) {
    self.isFollowed = isFollowed
    skipsBlanks = format.skipsLeadingBlanks || format.isAligned
    isAligned = format.isAligned
    var word: UInt64 = 0
    for (index, byte) in format.delimiter.enumerated() { word |= UInt64(byte) << UInt64(index * 8) }
    delimiterWord = word
    delimiterCount = format.delimiter.count
    delimiterMask = delimiterCount == 8 ? .max : 1 << UInt64(delimiterCount * 8) - 1
    self.limit = limit
  }

  /// Whether another cell follows the one that ends at this position.
  @inline(__always)
  func hasCell(after end: UnsafePointer<UInt8>) -> Bool {
    end < limit && (isDelimiter(end) || isAligned && end.pointee == 9)
  }

  /// The first position from `start` on that has no blank, or has a delimiter of one cell.
  @inline(__always)
  func skippingBlanks(from start: UnsafePointer<UInt8>) -> UnsafePointer<UInt8> {
    var position: UnsafePointer<UInt8> = start
    while position < limit, position.pointee == 32 || position.pointee == 9, isAligned || !isDelimiter(position) {
      position += 1
    }
    return position
  }

  /// The start of the next record, if this one has delimiters and otherwise only blanks.
  func end(ofEmptyRecordAt start: UnsafePointer<UInt8>) -> UnsafePointer<UInt8>? {
    var position: UnsafePointer<UInt8> = skippingBlanks(from: start)
    guard hasCell(after: position) else { return nil }
    while hasCell(after: position) { position = skippingBlanks(from: position + delimiterCount) }
    if position.pointee == 13 { position += 1 }
    return position < limit && position.pointee == 10 ? position + 1 : nil
  }

  @inline(__always)
  func isDelimiter(_ at: UnsafePointer<UInt8>) -> Bool {
    UnsafeRawPointer(at).loadUnaligned(as: UInt64.self) & delimiterMask == delimiterWord
  }

  /// The index of the first byte in a word that is a line break or may begin a delimiter; 8 when there is none.
  @inline(__always)
  func firstStop(in word: UInt64) -> Int {
    let ones: UInt64 = 0x0101_0101_0101_0101
    let tops: UInt64 = 0x8080_8080_8080_8080
    let delimiters = word ^ (ones &* (delimiterWord & 0xFF))
    let breaks = word ^ (ones &* 10)
    let found = ((delimiters &- ones) & ~delimiters | (breaks &- ones) & ~breaks) & tops
    return found.trailingZeroBitCount >> 3
  }

  /// The cell that begins at `start`; nil when its quote is never closed.
  /// - Precondition: the text ends with `\n`.
  func field(at start: UnsafePointer<UInt8>, markers: (open: UInt8, close: UInt8)? = nil) -> TextField? {
    let start: UnsafePointer<UInt8> = skipsBlanks ? skippingBlanks(from: start) : start
    if start.pointee == FieldScanner.quote { return quotedField(at: start) }
    if let markers, start.pointee == markers.open { return markedField(at: start, close: markers.close) }
    return plainField(from: start, at: start)
  }

  /// The cell without quotes that begins at `start`, and has no delimiter before `position`.
  func plainField(from start: UnsafePointer<UInt8>, at position: UnsafePointer<UInt8>) -> TextField {
    if isAligned { return alignedField(from: start, at: position) }
    var end = position
    while end < limit, end.pointee != 10, !isDelimiter(end) {
      end = min(end + 1 + firstStop(in: UnsafeRawPointer(end + 1).loadUnaligned(as: UInt64.self)), limit)
    }
    let endsLine = end < limit && end.pointee == 10
    let count = end - start
    return TextField(start: start, count: endsLine && count > 0 && end[-1] == 13 ? count - 1 : count, end: end)
  }

  @inline(never)
  private func alignedField(from start: UnsafePointer<UInt8>, at position: UnsafePointer<UInt8>) -> TextField {
    func endsLine(_ at: UnsafePointer<UInt8>) -> Bool { at.pointee == 10 || at.pointee == 13 && at[1] == 10 }
    var end: UnsafePointer<UInt8> = position
    while end < limit, end.pointee != 32, end.pointee != 9, !endsLine(end) { end += 1 }
    let next: UnsafePointer<UInt8> = skippingBlanks(from: end)
    guard next < limit, !endsLine(next) else {
      return TextField(start: start, count: end - start, end: min(next.pointee == 13 ? next + 1 : next, limit))
    }
    return TextField(start: start, count: end - start, end: next - 1)
  }

  private func quotedField(at start: UnsafePointer<UInt8>) -> TextField? {
    var position = start + 1
    var doubled = false
    while true {
      guard position < limit, let found = memchr(position, Int32(FieldScanner.quote), limit - position) else {
        return isFollowed ? plainField(from: start, at: start) : nil
      }
      let closing = UnsafePointer(found.assumingMemoryBound(to: UInt8.self))
      guard closing[1] == FieldScanner.quote, closing + 1 < limit else {
        return closedField(start, closing: closing, doubled: doubled)
      }
      doubled = true
      position = closing + 2
    }
  }

  /// Text behind the closing quote makes the whole cell, quotes and all, a plain one, which ends with its line.
  private func closedField(_ start: UnsafePointer<UInt8>, closing: UnsafePointer<UInt8>, doubled: Bool) -> TextField {
    let rest = plainField(from: closing + 1, at: closing + 1)
    guard rest.trimmed.count == 0 else {
      let isOneLine = memchr(start, 10, closing - start) == nil
      return plainField(from: start, at: isOneLine ? closing + 1 : start)
    }
    return TextField(start: start + 1, count: closing - start - 1, hasDoubledQuotes: doubled, end: rest.end)
  }

  private func markedField(at start: UnsafePointer<UInt8>, close: UInt8) -> TextField {
    var position = start + 1
    while position < limit, position.pointee != close, position.pointee != 10 { position += 1 }
    guard position < limit, position.pointee == close else { return plainField(from: start, at: start) }
    return TextField(
      start: start + 1, count: position - start - 1, end: plainField(from: position + 1, at: position + 1).end)
  }

  /// The cells of the record at `start`, and where the next one begins; nil when a quote is never closed.
  func record(at start: UnsafePointer<UInt8>) -> (fields: [TextField], next: UnsafePointer<UInt8>)? {
    var fields: [TextField] = []
    return record(at: start, into: &fields).map { (fields, $0) }
  }

  /// Replaces `fields` with the cells of the record at `start`, and returns the start of the next record.
  func record(at start: UnsafePointer<UInt8>, into fields: inout [TextField]) -> UnsafePointer<UInt8>? {
    fields.removeAll(keepingCapacity: true)
    var position = start
    while true {
      guard let field = field(at: position) else { return nil }
      fields.append(field)
      guard field.end < limit, field.end.pointee != 10 else { return min(field.end + 1, limit) }
      position = field.end + delimiterCount
    }
  }
}
