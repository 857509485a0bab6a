import WeirRuntime
import WeirTables

/// One cell per line, row after row: for rows that are wider than the screen.
enum VerticalView {
  static func text(_ table: RowsOfText, _ view: ValueView) -> String {
    let width = table.headers.map(TextWidth.of).max() ?? 0
    var lines: [String] = []
    for (place, row) in table.rows.enumerated() {
      if place == table.shown.gap { lines.append("...") }
      lines.append("*** row \(table.shown.indices[place] + 1) ***")
      for (header, cell) in zip(table.headers, row) {
        lines.append(String(repeating: " ", count: width - TextWidth.of(header)) + header + ": " + cell)
      }
    }
    if table.shown.gap == table.rows.count { lines.append("...") }
    return (lines + table.sizeLines(view)).joined(separator: "\n")
  }
}
