import WeirHost
import WeirTables

/// The records of a CSV file, for readers that convert the cells themselves. The cells of all records are numbered
/// through, and stay in a copy of the text.
///
/// Decoding, delimiter, titles and double quotes are those of `TextLoader`. A cell may also stand in single quotes,
/// where a backslash escapes a quote or a backslash, and `\n` and `\r` are line breaks. A single quote that no other
/// closes is an apostrophe. Blanks around cells are dropped, and so are empty records.
package final class ValueRecords {
  package struct Header {
    package let line: Int
    /// Nil for an unquoted cell that is empty or `NULL`.
    package var cells: [String?]
  }

  /// The first record, when none of its cells is a number or a date.
  package private(set) var header: Header?
  /// The index of each record's first cell, and then the number of all cells.
  package private(set) var starts: [Int] = [0]
  /// The number of records after the header.
  package var count: Int { starts.count - 1 }

  private let copy: UnsafeMutableBufferPointer<UInt8>
  private let firstLine: Int
  /// The offset of each record in the text.
  private var offsets: [Int] = []
  /// For each cell its offset in the text, above 24 bits of length. Null is `nullCell`. A cell of the length
  /// `apartLength` has an index of `apart` in place of the offset.
  private var cells: [Int] = []
  /// The cells that have escapes, or are very long.
  private var apart: [String] = []

  private static var apartLength: Int { 1 << 24 - 1 }
  private static var nullCell: Int { -1 << 24 }

  /// Names the skipped lines, and a number such as `24.000` in a file with semicolons, where the point may stand before
  /// thousands.
  package private(set) var notices: [String] = []
  /// The offsets of the records of only delimiters.
  private var emptyOffsets: [Int] = []

  private static let singleQuote = UInt8(ascii: "'")

  /// Whether the first record holds names; nil leaves it to its cells.
  private let hasHeader: Bool?

  /// - Parameter delimiter: nil to guess it.
  /// - Throws: `.value` with the line of a misplaced quote or of invalid bytes; `.io` for JSON.
  package init(_ input: TextInput, delimiter: String? = nil, hasHeader: Bool? = nil) throws {
    self.hasHeader = hasHeader
    guard !input.isJSON else { throw KernelError(.io, "'\(input.path)' holds JSON, not CSV; `loadText` reads it") }
    let bytes = input.text.bytes
    // Single quotes may hide commas, which the guess of the delimiter does not know.
    let firstLine = bytes.prefix { $0 != 10 }.filter { $0 != 32 }
    let hasCommas = zip(firstLine, firstLine.dropFirst()).contains { $0 == (44, 39) || $0 == (39, 44) }
    var format = try TextFormat(delimiter: delimiter ?? (hasCommas ? "," : nil))
    // A caller that knows the layout has no titles to skip.
    if hasHeader != nil { format.skippedLines = 0 }
    format.refusesInvalidBytes = true
    _ = try input.checkEncoding(format)
    format.isSheet = input.sheet != nil
    let opening = TextOpening(bytes, format)
    copy = TextPieces.padded(UnsafeBufferPointer(rebasing: bytes.dropFirst(opening.skippedBytes)))
    self.firstLine = opening.skippedLines + 1
    if input.text.file.hasLostBytes { throw DecodedText.shorterError(input.path) }
    guard let base = UnsafePointer(copy.baseAddress) else { return }
    let scanner = FieldScanner(opening.format, limit: base + copy.count - TextPieces.marginBytes)
    var position = base
    for record in 0... {
      guard position < scanner.limit else { break }
      try Interruption.check(atRow: record)
      let offset = position - base
      do {
        repeat {
          try cells.append(cell(at: &position, base, scanner))
          position += 1
        } while position[-1] != 10
      } catch let error as KernelError {
        throw KernelError(.value, "'\(input.path)', line \(line(atOffset: offset)): \(error.text)", cause: error.cause)
      }
      finishRecord(at: offset)
      guard record == 1000 else { continue }
      // The first records tell how many cells there will be.
      let expected = (scanner.limit - base) / (position - base) * cells.count * 9 / 8
      try BufferPool.checkRoom(rowNumbers: expected)
      cells.reserveCapacity(expected)
    }
    notices = input.sheet?.notices ?? [opening.notice(path: input.path)].compactMap { $0 }
    if let first = emptyOffsets.first {
      notices.append(
        TextFaults.emptyNotice(count: emptyOffsets.count, first: "'\(input.path)', line \(line(atOffset: first))"))
    }
    if opening.format.delimiter == [UInt8(ascii: ";")] { noteAmbiguousPoint(input.path) }
  }

  deinit { copy.deallocate() }

  /// The string of a cell; nil for an unquoted one that is empty or `NULL`.
  package func text(at index: Int) -> String? {
    if cells[index] == Self.nullCell { return nil }
    return bytes(at: index).map { ForeignBytes.text($0) } ?? apart[cells[index] >> 24]
  }

  /// The bytes of a cell, which a line break follows somewhere. They are empty for null.
  /// - Returns: nil for a cell that does not stand in the text as it is.
  package func bytes(at index: Int) -> TextBytes? {
    let (offset, length) = (max(cells[index] >> 24, 0), cells[index] & Self.apartLength)
    return length == Self.apartLength ? nil : TextBytes(rebasing: copy[offset..<offset + length])
  }

  /// The line in which a record begins. It is counted for each call.
  package func line(of record: Int) -> Int { line(atOffset: offsets[record]) }

  private func line(atOffset offset: Int) -> Int {
    firstLine + (UnsafePointer(copy.baseAddress).map { ByteScan.count(10, 0, from: $0, to: $0 + offset).0 } ?? 0)
  }

  /// The text of a cell for a column that holds no strings, with `24:00:00` and names of months in ISO 8601.
  /// - Returns: nil for a null: an empty cell, `NaN`, or a mark such as `NA`.
  package static func value(of cell: String) -> String? {
    var copy: String = cell
    return copy.withUTF8 { bytes -> String? in
      guard bytes.count > 4 else {
        return CellWords.isNullMark(bytes) || [.empty, .missing].contains(CellKind(bytes)) ? nil : cell
      }
      if let text = LooseDate.nextMidnight(bytes) { return ForeignBytes.text(text) }
      guard bytes.count(where: { ($0 | 32) &- 97 < 26 }) >= 3 else { return cell }
      var dates: WrittenDate = WrittenDate()
      dates.add(bytes, isStrict: false)
      guard let pattern = dates.pattern, let value = pattern.parse(bytes) else { return cell }
      return ISOTimes.text(.integer(value, pattern.type))
    }
  }

  /// Whether a string without quotes would be read as null, or would lose blanks or single quotes.
  static func needsQuotes(_ text: TextBytes) -> Bool {
    guard let first = text.first, let last = text.last else { return true }
    return first == singleQuote || first <= 32 || last <= 32 || isNullWord(text)
  }

  private func noteAmbiguousPoint(_ path: String) {
    for index in cells.indices where bytes(at: index).map(ColumnSample.mayHoldThousands) != false {
      guard var cell = text(at: index), cell.withUTF8(ColumnSample.mayHoldThousands) else { continue }
      let line = line(of: starts.partitionPoint(where: { $0 <= index }) - 1)
      notices.append("'\(path)', line \(line): the point in '\(cell)' is read as decimal, not as before thousands")
      return
    }
  }

  /// Makes a record or the header of the cells after the last record.
  private func finishRecord(at offset: Int) {
    let first = starts[starts.count - 1]
    var end = cells.count
    while end > first, cells[end - 1] == Self.nullCell { end -= 1 }
    guard end > first else {
      if cells.count > first + 1 { emptyOffsets.append(offset) }
      return cells.removeLast(cells.count - first)
    }
    if header == nil, offsets.isEmpty, case let names = (first..<end).map(text),
      hasHeader ?? ValueRecords.areNames(names.compactMap { $0 })
    {
      header = Header(line: line(atOffset: offset), cells: names)
      return cells.removeAll()
    }
    // Some programs end every record with a delimiter.
    if end < cells.count, let width = header?.cells.count {
      cells.removeLast(max(0, cells.count - max(end, first + width)))
    }
    starts.append(cells.count)
    offsets.append(offset)
  }

  private static func areNames(_ cells: [String]) -> Bool {
    cells[0].first?.isNumber != true
      && cells.allSatisfy { Array($0.utf8).withUnsafeBufferPointer { [.text, .empty].contains(CellKind($0)) } }
  }

  /// Reads a cell and moves `position` to the delimiter or line break after it.
  /// - Returns: its element of `cells`.
  @inline(__always)
  private func cell(
    at position: inout UnsafePointer<UInt8>, _ base: UnsafePointer<UInt8>, _ scanner: FieldScanner
  ) throws -> Int {
    let singleQuote = Self.singleQuote
    position = scanner.skippingBlanks(from: position)
    if position.pointee == singleQuote, let cell = singleQuotedCell(at: &position, base, scanner) { return cell }
    guard let field = scanner.field(at: position) else { throw KernelError.value("a quoted cell is never closed") }
    let isQuoted = field.start != position
    position = field.end
    if field.hasDoubledQuotes { return keepApart(field.text) }
    let bytes = isQuoted ? field.bytes : field.trimmed
    if !isQuoted {
      if bytes.count > 1, bytes.first == singleQuote, bytes.last == singleQuote {
        throw KernelError.value("a single quote stands alone, or beside a value: write \\' within a text")
      }
      if bytes.isEmpty || Self.isNullWord(bytes) { return Self.nullCell }
    }
    guard let start = bytes.baseAddress, bytes.count < Self.apartLength else {
      return keepApart(ForeignBytes.text(bytes))
    }
    return (start - base) << 24 | bytes.count
  }

  /// - Returns: nil, with `position` unchanged, unless a closing quote ends the cell.
  private func singleQuotedCell(
    at position: inout UnsafePointer<UInt8>, _ base: UnsafePointer<UInt8>, _ scanner: FieldScanner
  ) -> Int? {
    let start = position + 1
    var end = start
    while end.pointee != 10, end.pointee != Self.singleQuote, end.pointee != UInt8(ascii: "\\") { end += 1 }
    guard end.pointee == Self.singleQuote, end[1] != Self.singleQuote, end - start < Self.apartLength else {
      return Self.singleQuoted(at: &position, scanner).map(keepApart)
    }
    guard case let rest = scanner.plainField(from: end + 1, at: end + 1), rest.trimmed.isEmpty else { return nil }
    position = rest.end
    return (start - base) << 24 | (end - start)
  }

  private func keepApart(_ text: String) -> Int {
    apart.append(text)
    return (apart.count - 1) << 24 | Self.apartLength
  }

  private static func isNullWord(_ text: TextBytes) -> Bool {
    text.count == 4 && text[0] | 0x20 == UInt8(ascii: "n") && text.lazy.map { $0 | 0x20 }.elementsEqual("null".utf8)
  }

  /// Whether a cell in single quotes has a backslash that escapes nothing, as in `'C:\data\new'`.
  private static func hasPlainBackslash(from start: UnsafePointer<UInt8>) -> Bool {
    var position: UnsafePointer<UInt8> = start
    while position.pointee != 10, position.pointee != singleQuote || position[1] == singleQuote {
      let isBackslash: Bool = position.pointee == UInt8(ascii: "\\")
      if isBackslash, !"'\"\\nrx".utf8.contains(position[1]) { return true }
      position += isBackslash || position.pointee == singleQuote ? 2 : 1
    }
    return false
  }

  /// - Returns: nil, with `start` unchanged, unless a closing quote ends the cell.
  private static func singleQuoted(at start: inout UnsafePointer<UInt8>, _ scanner: FieldScanner) -> String? {
    var text: [UInt8] = []
    var position = start + 1
    let escapes: String = hasPlainBackslash(from: position) ? "'\"\\" : "'\"\\nr"
    while position.pointee != 10, position.pointee != singleQuote || position[1] == singleQuote {
      let isEscape = position.pointee == UInt8(ascii: "\\") && escapes.utf8.contains(position[1])
      if isEscape || position.pointee == singleQuote { position += 1 }
      let byte = position.pointee
      text.append(isEscape && byte == UInt8(ascii: "n") ? 10 : isEscape && byte == UInt8(ascii: "r") ? 13 : byte)
      position += 1
    }
    guard position.pointee == singleQuote, case let rest = scanner.plainField(from: position + 1, at: position + 1),
      rest.trimmed.isEmpty
    else { return nil }
    start = rest.end
    return ForeignBytes.text(text)
  }
}
