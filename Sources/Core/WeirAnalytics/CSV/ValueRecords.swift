import WeirHost
import WeirTables

/// The records of a CSV file as strings, for readers that convert the cells themselves.
///
/// Decoding, delimiter, titles and double quotes are those of `TextLoader`. A cell may also stand in single quotes,
/// where a backslash escapes a quote or a backslash, and `\n` and `\r` are line breaks. A single quote that no other
/// closes is an apostrophe. Blanks around cells are dropped, and so are empty records.
package struct ValueRecords {
  package struct Record {
    package let line: Int
    /// Nil for an unquoted cell that is empty or `NULL`.
    package var cells: [String?]
  }

  /// The first record, when none of its cells is a number or a date.
  package private(set) var header: Record?
  package private(set) var records: [Record] = []

  /// Names a number such as `24.000` in a file with semicolons, where the point may stand before thousands.
  package private(set) var notices: [String] = []

  private static let singleQuote = UInt8(ascii: "'")

  /// Whether the first record holds names; nil leaves it to its cells.
  private let hasHeader: Bool?

  /// - Parameter delimiter: nil to guess it.
  /// - Throws: `.value` with the line of a misplaced quote; `.io` for JSON.
  package init(_ input: TextInput, delimiter: String? = nil, hasHeader: Bool? = nil) throws {
    self.hasHeader = hasHeader
    guard !input.isJSON else { throw KernelError(.io, "'\(input.path)' holds JSON, not CSV; `loadText` reads it") }
    let bytes = input.text.bytes
    // Single quotes may hide commas, which the guess of the delimiter does not know.
    let firstLine = bytes.prefix { $0 != 10 }.filter { $0 != 32 }
    let hasCommas = zip(firstLine, firstLine.dropFirst()).contains { $0 == (44, 39) || $0 == (39, 44) }
    var format = try TextFormat(delimiter: delimiter ?? (hasCommas ? "," : nil))
    // A caller that knows the layout has no titles to skip.
    if hasHeader != nil { format.hasHeader = false }
    let opening = TextOpening(bytes, format)
    let copy = TextPieces.padded(UnsafeBufferPointer(rebasing: bytes.dropFirst(opening.skippedBytes)))
    defer { copy.deallocate() }
    if input.text.file.hasLostBytes { throw DecodedText.shorterError(input.path) }
    guard var position = UnsafePointer(copy.baseAddress) else { return }
    let scanner = FieldScanner(opening.delimiter, limit: position + copy.count - TextPieces.marginBytes)
    var line = opening.skippedLines + 1
    while position < scanner.limit {
      try Interruption.check(atRow: line)
      let start = position
      var cells: [String?] = []
      do {
        repeat {
          cells.append(try ValueRecords.cell(at: &position, scanner))
          position += 1
        } while position[-1] != 10
      } catch let error as KernelError {
        throw KernelError(.value, "'\(input.path)', line \(line): \(error.text)", cause: error.cause)
      }
      add(Record(line: line, cells: cells))
      line += ByteScan.count(10, 0, from: start, to: position).0
    }
    if opening.delimiter == [UInt8(ascii: ";")] { noteAmbiguousPoint(input.path) }
  }

  /// Whether a cell is a null in a column that holds no strings: it is empty, `NaN`, or a mark such as `NA`.
  package static func isMissing(_ cell: String) -> Bool {
    var cell = cell
    return cell.withUTF8 { $0.count <= 4 && (CellKind.isNullMark($0) || [.empty, .missing].contains(CellKind($0))) }
  }

  /// Whether a string without quotes would be read as null, or would lose blanks or single quotes.
  static func needsQuotes(_ text: TextBytes) -> Bool {
    guard let first = text.first, let last = text.last else { return true }
    return first == singleQuote || first <= 32 || last <= 32
      || (text.count == 4 && text.lazy.map { $0 | 0x20 }.elementsEqual("null".utf8))
  }

  private mutating func noteAmbiguousPoint(_ path: String) {
    for record in records {
      for case var cell? in record.cells where cell.withUTF8(ColumnSample.mayHoldThousands) {
        notices = ["'\(path)', line \(record.line): the point in '\(cell)' is read as decimal, not as before thousands"]
        return
      }
    }
  }

  private mutating func add(_ record: Record) {
    guard record.cells.contains(where: { $0 != nil }) else { return }
    let isHeader =
      header == nil && records.isEmpty && (hasHeader ?? ValueRecords.areNames(record.cells.compactMap { $0 }))
    // Some programs end every record with a delimiter.
    var record = record
    while record.cells.count > (isHeader ? 0 : header?.cells.count ?? .max), record.cells.last == .some(nil) {
      record.cells.removeLast()
    }
    if isHeader { header = record } else { records.append(record) }
  }

  private static func areNames(_ cells: [String]) -> Bool {
    cells[0].first?.isNumber != true
      && cells.allSatisfy { Array($0.utf8).withUnsafeBufferPointer { [.text, .empty].contains(CellKind($0)) } }
  }

  /// Reads a cell and moves `position` to the delimiter or line break after it.
  private static func cell(at position: inout UnsafePointer<UInt8>, _ scanner: FieldScanner) throws -> String? {
    while position.pointee == 32, !scanner.isDelimiter(position) { position += 1 }
    if position.pointee == singleQuote, let text = singleQuoted(at: &position, scanner) { return text }
    guard let field = scanner.field(at: position) else { throw KernelError.value("a quoted cell is never closed") }
    let isQuoted = field.start != position
    position = field.end
    if isQuoted { return field.text }
    if field.trimmed.count > 1, field.trimmed.first == singleQuote, field.trimmed.last == singleQuote {
      throw KernelError.value("a single quote stands alone, or beside a value: write \\' within a text")
    }
    let text = ForeignBytes.text(field.trimmed)
    return text.isEmpty || text.utf8.count == 4 && text.lowercased() == "null" ? nil : text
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
    guard position.pointee == singleQuote, let rest = scanner.field(at: position + 1), rest.trimmed.isEmpty else {
      return nil
    }
    start = rest.end
    return ForeignBytes.text(text)
  }
}
