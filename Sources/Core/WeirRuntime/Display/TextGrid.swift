import WeirTables

/// Columns of text under headers, as tables and matrices are drawn: a header, a line of dashes, rows; every cell padded
/// to its column's width and the columns separated by one blank.
struct TextGrid {
  struct Column {
    var header: String
    /// A second line of the header; nil in all columns or in none.
    var type: String?
    /// As many as every other column has.
    var cells: [String]
  }

  var columns: [Column]
  /// A label per row, drawn before the row with a `|`; nil for none.
  var labels: [String]?
  /// With the rows that are left out.
  var rowCount: Int
  /// As of `ShownRows`.
  var gap: Int?

  /// Columns up to this width, such as those of times, are never cut at the prompt.
  private static let wholeWidthMax = 30
  /// The minimum width of a longer one that is cut so that the columns behind it are seen.
  private static let cutWidthMin = 8

  func text(_ options: DisplayOptions) -> String {
    let labelWidth = labels.map { ($0.map(TextWidth.of).max() ?? 0) }
    let prefix = labelWidth.map { String(repeating: " ", count: $0 + 1) } ?? ""
    let natural = columns.map { column in
      max(TextWidth.of(column.header), column.type?.utf8.count ?? 0, column.cells.map(TextWidth.of).max() ?? 0, 1)
    }
    // Scripts without a terminal show texts as they are.
    let least = options.sizeNote == nil ? natural : natural.map { $0 > Self.wholeWidthMax ? Self.cutWidthMin : $0 }
    let limit = options.columnsWidth - prefix.utf8.count
    let fitting = fittingCount(least, limit: limit)
    let shown = Array(columns[..<fitting])
    let isCut = fitting < columns.count
    let widths = ColumnWidths.fitted(
      Array(natural[..<fitting]), least: Array(least[..<fitting]), room: limit - (fitting - 1) - (isCut ? 4 : 0))

    func line(_ cells: [String]) -> String {
      let padded = zip(cells, widths).map { TextWidth.padded(TextWidth.cut($0, to: $1), to: $1) }
      return (isCut ? padded + ["..."] : padded).joined(separator: " ")
    }
    var lines = [prefix + line(shown.map(\.header))]
    if shown.first?.type != nil { lines.append(prefix + line(shown.map { $0.type ?? "" })) }
    lines.append(prefix + line(widths.map { String(repeating: "-", count: $0) }))
    let shownRows = columns.first?.cells.count ?? 0
    for row in 0..<shownRows {
      if row == gap { lines.append("...") }
      let label = labels.map { TextWidth.padded($0[row], to: labelWidth ?? 0) + "|" } ?? ""
      lines.append(label + line(shown.map { $0.cells[row] }))
    }
    if gap == shownRows { lines.append("...") }
    if let note = options.sizeNote, !options.isInside {
      lines.append(
        TableSize(rows: rowCount, columns: columns.count, shownRows: shownRows, shownColumns: fitting).text(note: note))
    }
    return lines.joined(separator: "\n")
  }

  /// How many columns fit into `limit`; at least one.
  private func fittingCount(_ widths: [Int], limit: Int) -> Int {
    if widths.reduce(-1, { $0 + $1 + 1 }) <= limit { return widths.count }
    var used = 0
    var count = 0
    while count < widths.count, used + widths[count] + 1 + 3 <= limit || count == 0 {
      used += widths[count] + 1
      count += 1
    }
    return count
  }
}

package enum ColumnWidths {
  /// Takes from the widest columns until all fit into `room`, or none has more than its minimum.
  package static func fitted(_ natural: [Int], least: [Int], room: Int) -> [Int] {
    var widths = natural
    var excess = natural.reduce(0, +) - room
    while excess > 0,
      let widest = widths.indices.filter({ widths[$0] > least[$0] }).max(by: { widths[$0] < widths[$1] })
    {
      widths[widest] -= 1
      excess -= 1
    }
    return widths
  }
}
