import WeirTables

extension ConsoleDisplay {
  static func table(_ table: Table, _ options: DisplayOptions) throws -> String {
    let snapshot = table.snapshot
    guard !snapshot.columns.isEmpty else { return "" }
    let shown = ShownRows(count: snapshot.rowCount, most: options.rowsMax, withEnd: options.sizeNote != nil)
    let isSeries = options.showsSeriesCells && snapshot.isTimeSeries
    let showsTypes = options.showsTypes && !options.isInside
    let columns = try zip(snapshot.names, snapshot.shownColumns).map { name, column in
      try ValueWalk.check()
      let cells = try shown.indices.map { row in
        try (isSeries ? seriesCell(column, at: row) : showsTypes ? nullCell(column, at: row) : nil)
          ?? gridCell(column.cell(at: row), options)
      }
      return TextGrid.Column(header: gridText(name), type: showsTypes ? typeName(of: column) : nil, cells: cells)
    }
    return TextGrid(columns: columns, rowCount: snapshot.rowCount, gap: shown.gap).text(options)
  }

  /// Unlabelled columns are headed `#0`, `#1`...
  static func matrix(_ matrix: MatrixObject, _ options: DisplayOptions) throws -> String {
    let shown = ShownRows(count: matrix.rows, most: options.rowsMax, withEnd: options.sizeNote != nil)
    let columns = try (0..<matrix.columns).map { index in
      try ValueWalk.check()
      let values = matrix.column(index)
      let header = try matrix.columnLabels.map { try gridCell($0.cell(at: index), options) } ?? "#\(index)"
      let cells = try shown.indices.map { try gridCell(values.cell(at: $0), options) }
      return TextGrid.Column(header: header, cells: cells)
    }
    let labels = try matrix.rowLabels.map { labels in
      try shown.indices.map { try gridCell(labels.cell(at: $0), options) }
    }
    return TextGrid(columns: columns, labels: labels, rowCount: matrix.rows, gap: shown.gap).text(options)
  }

  private static let innerCellWidthMax = 1000

  private static func gridCell(_ value: borrowing Cell, _ options: DisplayOptions) throws -> String {
    var inner = options
    // A table pads its header and its rule to the widest cell, so its text would triple with each table around it.
    inner.cellWidth = min(options.cellWidth, innerCellWidthMax)
    return TextWidth.cut(ControlCharacters.escaped(try cellText(value, options: inner)), to: options.cellWidth)
  }

  /// `NULL`, which differs from an empty string, and a FLOAT with the digits that it was written with.
  /// - Returns: nil for any other cell of a time-series result.
  package static func seriesCell(_ column: Vector, at row: Int) -> String? {
    if column is StringVector { return column.pointer(UInt64.self)[row] == 0 ? "NULL" : nil }
    let cell = column.cell(at: row)
    if cell.isNull { return "NULL" }
    return column.type == .float ? NumberText.shortest(Float(cell.rawDouble)) : nil
  }

  /// `NULL` for a cell that is null; nil for any other.
  package static func nullCell(_ column: Vector, at row: Int) -> String? {
    let cell = column.cell(at: row)
    return cell.isScalar && cell.isNull ? "NULL" : nil
  }

  /// The type of a column, such as `INT`, or `INT[]` for an array vector.
  package static func typeName(of column: Vector) -> String {
    column.type.name + (column.storage == .array ? "[]" : "")
  }

  /// A string as a cell or a header shows it: in one line, with control characters escaped.
  package static func gridText(_ text: String) -> String { ControlCharacters.escaped(onOneLine(text)) }

  /// A value in one line, for the cell of a table.
  package static func cellText(_ value: borrowing Cell, options: DisplayOptions = .standard) throws -> String {
    switch value.heapKind {
    case nil, .string, .wide: onOneLine(tableCell(value))
    case .vector: onOneLine(try list(value.unsafeObject(as: Vector.self), options, isNested: true))
    default: onOneLine(try text(value, options: options))
    }
  }

  private static func onOneLine(_ text: String) -> String {
    // Tabs, ends of lines and the like would move what stands behind them.
    guard text.utf8.contains(where: { 9...13 ~= $0 }) else { return text }
    return String(decoding: text.utf8.map { 9...13 ~= $0 ? 32 : $0 }, as: UTF8.self)
  }
}

extension TableSnapshot {
  /// The columns as they are to be read. A CHAR of a time-series table is a TINYINT: a number and no letter.
  package var shownColumns: [Vector] {
    guard isTimeSeries else { return columns }
    return columns.map { $0.type == .char ? (try? $0.cast(to: .short)) ?? $0 : $0 }
  }
}
