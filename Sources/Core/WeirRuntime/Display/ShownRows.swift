/// The selection of rows that a long table displays: the first ones; at the prompt the last ones, too.
package struct ShownRows: Sendable {
  /// The displayed rows, ascending.
  package let indices: [Int]
  /// The position in `indices` before which rows are omitted: `indices.count` when the end is omitted, nil when all are
  /// displayed.
  package let gap: Int?

  /// - Parameters:
  ///   - count: the number of rows of the table.
  ///   - most: the maximum number of displayed rows.
  ///   - withEnd: whether the last rows are displayed, too.
  package init(count: Int, most: Int, withEnd: Bool) {
    // The line for the omitted rows takes as much room as one row.
    if count <= most || withEnd && count == most + 1 {
      indices = Array(0..<count)
      gap = nil
    } else if withEnd {
      let first = (most + 1) / 2
      indices = Array(0..<first) + Array(count - (most - first)..<count)
      gap = first
    } else {
      indices = Array(0..<most)
      gap = most
    }
  }
}

/// The size line below a table: `5000 rows × 6 columns (30 shown)`.
package struct TableSize: Sendable {
  package var rows: Int
  package var columns: Int
  package var shownRows: Int
  package var shownColumns: Int

  package init(rows: Int, columns: Int, shownRows: Int, shownColumns: Int) {
    self.rows = rows
    self.columns = columns
    self.shownRows = shownRows
    self.shownColumns = shownColumns
  }

  /// - Parameter note: added when a part is omitted.
  package func text(note: String) -> String {
    let size = "\(Self.counted(rows, "row")) × \(Self.counted(columns, "column"))"
    if shownRows == rows, shownColumns == columns { return size }
    let shown =
      switch (shownRows < rows, shownColumns < columns) {
      case (true, false): "\(shownRows)"
      case (false, _): Self.counted(shownColumns, "column")
      case (true, true): "\(Self.counted(shownRows, "row")), \(Self.counted(shownColumns, "column"))"
      }
    return "\(size) (\(shown) shown)\(note)"
  }

  private static func counted(_ count: Int, _ noun: String) -> String { "\(count) \(noun)\(count == 1 ? "" : "s")" }
}
