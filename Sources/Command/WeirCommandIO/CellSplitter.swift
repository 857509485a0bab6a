import WeirSyntax
import WeirTables

/// Cuts the input of a `--json` run into what is run at once.
///
/// Text in front of the first line `//%% cell NAME` is cut behind each semicolon that ends a statement, so that it can
/// run as it arrives. From then on a cell runs when the next cell line or the end of the input is seen.
package struct CellSplitter {
  package enum Piece: Equatable, Sendable {
    /// A statement before the first cell line, with the number of lines before it and of characters in its line.
    case statement(String, linesBefore: Int, columnsBefore: Int)
    case cell(name: String, text: String)
  }

  /// Splits the text before the first cell line.
  private var statements = StatementSplitter()
  /// The text of the cell so far.
  private var cell: [UInt8] = []
  /// Nil before the first cell line.
  private var cellName: String?
  /// The line that is being read.
  private var line: [UInt8] = []
  /// The position after the last statement.
  private var (linesBefore, columnsBefore) = (0, 0)

  package init() {}

  /// - Returns: the pieces that `bytes` complete.
  package mutating func add(_ bytes: some Sequence<UInt8>) -> [Piece] {
    var pieces: [Piece] = []
    for byte in bytes {
      line.append(byte)
      if cellName == nil {
        let complete = statements.take(CollectionOfOne(byte))
        pieces += complete.compactMap { statement($0.bytes[...]) }
      } else {
        cell.append(byte)
      }
      if byte == UInt8(ascii: "\n") { pieces += endLine() }
    }
    return pieces
  }

  /// - Returns: what is left at the end of the input.
  package mutating func finish() -> [Piece] { endLine() + takePiece(without: 0) }

  private mutating func endLine() -> [Piece] {
    defer { line = [] }
    guard let name = Self.cellName(of: line[...]) else { return [] }
    let pieces = takePiece(without: line.count)
    cellName = name
    return pieces
  }

  /// What has gathered, without its last bytes: a cell even when it is empty, since it is announced, a statement only
  /// when it has text.
  private mutating func takePiece(without count: Int) -> [Piece] {
    defer { cell = [] }
    if let cellName { return [.cell(name: cellName, text: ForeignBytes.text(Array(cell.dropLast(count))))] }
    guard let rest = statements.finish() else { return [] }
    return statement(rest.bytes.dropLast(count)).map { [$0] } ?? []
  }

  private mutating func statement(_ bytes: ArraySlice<UInt8>) -> Piece? {
    let text = bytes.drop { $0 <= 0x20 }
    advance(over: bytes[..<text.startIndex])
    defer { advance(over: text) }
    if text.allSatisfy({ $0 <= 0x20 || $0 == UInt8(ascii: ";") }) { return nil }
    return .statement(ForeignBytes.text(Array(text)), linesBefore: linesBefore, columnsBefore: columnsBefore)
  }

  private mutating func advance(over bytes: ArraySlice<UInt8>) {
    for byte in bytes where byte & 0xC0 != 0x80 {
      if byte == UInt8(ascii: "\n") { linesBefore += 1 }
      columnsBefore = byte == UInt8(ascii: "\n") ? 0 : columnsBefore + 1
    }
  }

  /// The name in a line of the form `//%% cell NAME`.
  private static func cellName(of line: ArraySlice<UInt8>) -> String? {
    let mark = "//%% cell ".utf8
    guard line.starts(with: mark) else { return nil }
    let name = line.dropFirst(mark.count)
    let end = name.lastIndex { $0 > 0x20 } ?? name.startIndex - 1
    return String(decoding: name[..<(end + 1)], as: UTF8.self)
  }
}
