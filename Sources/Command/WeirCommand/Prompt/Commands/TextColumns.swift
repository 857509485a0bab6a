import WeirRuntime
import WeirTables

/// Rows of text in columns that stand below each other.
package enum TextColumns {
  /// Between two columns.
  private static let gap = 2
  /// The last column begins a line of its own where less than this would be left for it.
  private static let lastWidthMin = 24

  /// - Parameters:
  ///   - rows: each with the same number of cells.
  ///   - width: of the terminal. Longer text continues below, in the last column.
  package static func text(_ rows: [[String]], width: Int) -> String {
    guard let count = rows.first?.count else { return "" }
    let widths = (0..<count).map { column in rows.map { TextWidth.of($0[column]) }.max() ?? 0 }
    let before = widths.dropLast().reduce(0) { $0 + $1 + gap }
    let indent = width - before >= lastWidthMin ? before : gap
    return rows.map { row in
      let start = zip(row, widths).dropLast().map { TextWidth.padded($0, to: $1 + gap) }.joined()
      let lines = TextWidth.wrapped(row[count - 1], to: width - indent)
      let isBelow = indent < before && TextWidth.of(row[count - 1]) > width - before
      let blanks = String(repeating: " ", count: indent)
      return start + (isBelow ? "\n" + blanks : "") + lines.joined(separator: "\n" + blanks)
    }.joined(separator: "\n")
  }

  /// Lines that go on below with their own indent where the screen ends; one without an indent gets one there.
  static func paragraphs(_ lines: [String], width: Int) -> String {
    lines.map { line in
      let indent = String(line.prefix { $0 == " " })
      return indent
        + TextWidth.wrapped(String(line.dropFirst(indent.count)), to: width - indent.count).joined(
          separator: "\n" + (indent.isEmpty ? "    " : indent))
    }.joined(separator: "\n")
  }
}
