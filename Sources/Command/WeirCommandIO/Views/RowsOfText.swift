import WeirRuntime
import WeirTables

/// A value that has rows and columns, as texts.
struct RowsOfText {
  var headers: [String]
  /// The type of each column of a table, for a view that shows types; else empty.
  var types: [String] = []
  /// The displayed rows, each with as many cells as there are headers.
  var rows: [[String]]
  /// Columns of numbers, which are aligned on the right.
  var isNumeric: [Bool]
  /// Which rows of the value these are.
  let shown: ShownRows
  var size: TableSize

  /// The columns of a table or matrix, the keys and values of a dictionary; nil for other values.
  /// - Throws: `.interrupted`.
  init?(_ value: borrowing Cell, _ view: ValueView) throws {
    guard let columns = try ValueColumns(value) else { return nil }
    let shown = ShownRows(
      count: columns.rowCount, most: view.rowsMax(columnCount: columns.names.count), withEnd: view.sizeNote != nil)
    self.shown = shown
    headers = columns.names.map(ConsoleDisplay.gridText)
    isNumeric = columns.vectors.map {
      $0.storage != .array && ($0.type.isNumeric || $0.type.isDecimal) && $0.type != .bool
    }
    let isSeries = value.table?.memorySnapshot.isTimeSeries == true && view.showsSeriesCells
    let showsNulls = view.showsTypes && view.mode != .markdown && value.table != nil
    if showsNulls { types = columns.vectors.map(ConsoleDisplay.typeName) }
    rows = try (0..<shown.indices.count).mapRows { place in
      let row = shown.indices[place]
      return try columns.vectors.map { column in
        let special =
          isSeries
          ? ConsoleDisplay.seriesCell(column, at: row) : showsNulls ? ConsoleDisplay.nullCell(column, at: row) : nil
        return try special ?? ControlCharacters.escaped(ConsoleDisplay.cellText(column.cell(at: row)))
      }
    }
    size = TableSize(
      rows: columns.rowCount, columns: headers.count, shownRows: shown.indices.count, shownColumns: headers.count)
  }

  private static let leftOut = "..."

  /// The rows with one of dots where some are left out.
  var lines: [[String]] {
    var lines = rows
    if let gap = shown.gap { lines.insert(headers.map { _ in Self.leftOut }, at: gap) }
    return lines
  }

  /// How many columns of the terminal each column takes.
  var widths: [Int] {
    headers.indices.map { column in
      let header = max(TextWidth.of(headers[column]), types.isEmpty ? 0 : types[column].utf8.count)
      return max(header, rows.map { TextWidth.of($0[column]) }.max() ?? 0, shown.gap == nil ? 1 : 3)
    }
  }

  /// Replaces the last columns by one of dots when not all fit.
  ///
  /// - Parameters:
  ///   - widths: the minimum width of each column.
  ///   - border: the width of the border between two columns.
  mutating func cut(to width: Int, widths: [Int], border: Int) {
    guard widths.reduce(0, { $0 + $1 + border }) + 1 > width else { return }
    var left = width - 1 - border - Self.leftOut.count
    var count = 0
    while count < widths.count - 1, count == 0 || left >= widths[count] + border {
      left -= widths[count] + border
      count += 1
    }
    guard count < headers.count else { return }
    headers = headers.prefix(count) + [Self.leftOut]
    if !types.isEmpty { types = types.prefix(count) + [""] }
    rows = rows.map { $0.prefix(count) + [Self.leftOut] }
    isNumeric = isNumeric.prefix(count) + [false]
    size.shownColumns = count
  }

  /// The line below a table at the prompt.
  func sizeLines(_ view: ValueView) -> [String] { view.sizeNote.map { [size.text(note: $0)] } ?? [] }
}

/// A value that has rows and columns, as vectors of one length.
package struct ValueColumns {
  package var names: [String]
  package var vectors: [Vector]
  package var rowCount: Int { vectors.first?.count ?? 0 }

  /// - Throws: `.interrupted` or `.memory` while erased keys of a dictionary are put out of the way.
  package init?(_ value: borrowing Cell) throws {
    if let table = value.table {
      let snapshot = table.snapshot
      (names, vectors) = (snapshot.names, snapshot.shownColumns)
    } else if let matrix = value.matrix {
      let labels = matrix.rowLabels.map { [$0] } ?? []
      names = labels.map { _ in "label" } + (0..<matrix.columns).map { matrix.columnLabels?.text(at: $0) ?? "#\($0)" }
      vectors = labels + (0..<matrix.columns).map { matrix.column($0) }
    } else if let dictionary = value.dictionary {
      names = ["key", "value"]
      vectors = [try dictionary.keys, try dictionary.values]
    } else {
      return nil
    }
  }
}
