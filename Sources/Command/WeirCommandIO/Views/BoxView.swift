import WeirRuntime
import WeirTables

/// A table with lines around its cells.
enum BoxView {
  /// The minimum width of a column that is cut.
  private static let cellWidthMin = 8

  static func text(_ table: RowsOfText, _ view: ValueView) -> String {
    var table = table
    table.cut(to: view.width, widths: table.widths.map { min($0, cellWidthMin) }, border: 3)
    let natural = table.widths
    let widths = ColumnWidths.fitted(
      natural, least: natural.map { min($0, cellWidthMin) }, room: view.width - 1 - 3 * natural.count)
    var lines = [rule("┌", "┬", "┐", widths), line(table.headers, widths, table.isNumeric)]
    if !table.types.isEmpty { lines.append(line(table.types, widths, table.isNumeric)) }
    lines.append(rule("├", "┼", "┤", widths))
    for row in table.lines { lines.append(line(row, widths, table.isNumeric)) }
    lines.append(rule("└", "┴", "┘", widths))
    return (lines + table.sizeLines(view)).joined(separator: "\n")
  }

  private static func rule(_ left: String, _ middle: String, _ right: String, _ widths: [Int]) -> String {
    left + widths.map { String(repeating: "─", count: $0 + 2) }.joined(separator: middle) + right
  }

  private static func line(_ cells: [String], _ widths: [Int], _ isNumeric: [Bool]) -> String {
    "│"
      + cells.indices.map { column in
        let cell = TextWidth.cut(cells[column], to: widths[column])
        let blanks = String(repeating: " ", count: max(0, widths[column] - TextWidth.of(cell)))
        return isNumeric[column] ? " \(blanks)\(cell) " : " \(cell)\(blanks) "
      }.joined(separator: "│") + "│"
  }
}
