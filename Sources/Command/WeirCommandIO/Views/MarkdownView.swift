import WeirRuntime
import WeirTables

/// A table for a Markdown document.
enum MarkdownView {
  static func text(_ table: RowsOfText, _ view: ValueView) -> String {
    var table = table
    table.cut(to: view.width, widths: table.widths, border: 3)
    let rule = "|" + table.isNumeric.map { $0 ? "---:" : "---" }.joined(separator: "|") + "|"
    let size = table.sizeLines(view)
    return ([line(table.headers), rule] + table.lines.map(line) + (size.isEmpty ? [] : [""] + size)).joined(
      separator: "\n")
  }

  private static func line(_ cells: [String]) -> String { "| " + cells.map(escaped).joined(separator: " | ") + " |" }

  /// A value without rows and columns. A chart becomes a code block.
  /// - Parameter text: the value as the console shows it.
  static func paragraph(_ text: String, of value: borrowing Cell) -> String {
    if value.heapKind == .resource, value.object is any Drawing {
      return text.split(separator: "\n", omittingEmptySubsequences: false).map { "    " + $0 }.joined(separator: "\n")
    }
    if let type = value.vector?.type, type.isTemporal || type.isNumeric && type != .char { return text }
    return escaped(text)
  }

  /// The characters that begin inline markup or end a cell (CommonMark and its GitHub extensions).
  private static let markup = Array(#"\<&*_[`~|"#.utf8)

  private static func escaped(_ text: String) -> String {
    var bytes: [UInt8] = []
    for byte in text.utf8 {
      if markup.contains(byte) { bytes.append(UInt8(ascii: "\\")) }
      bytes.append(byte)
    }
    return String(decoding: bytes, as: UTF8.self)
  }
}
