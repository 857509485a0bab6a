import WeirRuntime
import WeirTables

/// How the values of statements are laid out for people.
package struct ValueView: Sendable {
  package enum Mode: String, CaseIterable, Sendable {
    case console, box, csv, tsv, json, jsonl, markdown, vertical, spreadsheet

    package var isForPrograms: Bool { [.csv, .tsv, .json, .jsonl, .spreadsheet].contains(self) }

    /// The mode that the end of a file's name stands for, before a `.gz`.
    package init?(fileName: String) {
      let fileName = fileName.dropLast(fileName.lowercased().hasSuffix(".gz") ? 3 : 0)
      guard let dot = fileName.lastIndex(of: ".") else { return nil }
      let ending = fileName[fileName.index(after: dot)...].lowercased()
      self.init(rawValue: ending == "md" ? "markdown" : ending)
    }
  }

  /// How many rows of a table, matrix or dictionary are shown. The modes for programs always show all.
  package enum Rows: Equatable, Sendable {
    case all
    case most(Int)
    /// As many as fit on so many lines.
    case lines(Int)
  }

  package var mode: Mode
  package var rows: Rows
  /// Columns of the terminal: those of a table that do not fit are left out.
  package var width: Int
  /// As of `DisplayOptions`.
  package var sizeNote: String?
  /// As of `DisplayOptions`.
  package var showsSeriesCells = false
  /// As of `DisplayOptions`. The mode `vertical` shows nulls but no types, and `markdown` shows neither.
  package var showsTypes = false
  /// Whether the modes for programs write times as ISO 8601.
  package var hasISOTimes: Bool = false
  /// The characters after which a cell of the mode `console` is cut.
  package var cellWidth = DisplayOptions.standard.cellWidth

  package init(mode: Mode = .console, rows: Rows = .most(30), width: Int = 100, sizeNote: String? = nil) {
    self.mode = mode
    self.rows = rows
    self.width = width
    self.sizeNote = sizeNote
  }

  /// As scripts without a terminal show values.
  package static let standard = ValueView()

  /// Everything there is, for files and programs.
  package static func whole(_ mode: Mode, hasISOTimes: Bool = false) -> ValueView {
    var view = ValueView(mode: mode, rows: .all, width: .max)
    view.hasISOTimes = hasISOTimes
    return view
  }

  /// `value` without a newline at its end.
  /// - Throws: `.interrupted`.
  package static func text(_ value: borrowing Cell, _ view: ValueView) throws -> String {
    switch view.mode {
    case .console: return try view.console(value)
    case .box: return try RowsOfText(value, view).map { BoxView.text($0, view) } ?? view.console(value)
    case .markdown:
      return try RowsOfText(value, view).map { MarkdownView.text($0, view) }
        ?? MarkdownView.paragraph(view.console(value), of: value)
    case .vertical: return try RowsOfText(value, view).map { VerticalView.text($0, view) } ?? view.console(value)
    case .csv, .tsv, .spreadsheet: return try DelimitedView.text(value, view)
    case .json: return try JSONView(hasISOTimes: view.hasISOTimes).text(value)
    case .jsonl: return try JSONView(hasISOTimes: view.hasISOTimes).lines(value)
    }
  }

  /// A table whose rows go on to come, without its size.
  /// - Parameter count: of the last rows, which are shown alone, because the heading was shown before; nil for all.
  /// - Throws: `.interrupted`.
  package func text(_ table: Table, lastRows count: Int?) throws -> String {
    var view: ValueView = .whole(mode, hasISOTimes: hasISOTimes)
    view.width = width
    guard let count else { return try ValueView.text(.table(table), view) }
    switch mode {
    case .json, .jsonl, .vertical:
      let snapshot = table.snapshot
      let columns = snapshot.columns.map { $0.slice(snapshot.rowCount - count, count) }
      return try ValueView.text(.table(try Table(names: snapshot.names, columns: columns)), view)
    case .console, .box, .csv, .tsv, .markdown, .spreadsheet:
      var lines = try ValueView.text(.table(table), view).split(separator: "\n", omittingEmptySubsequences: false)
      // The lower edge.
      if mode == .box { lines.removeLast() }
      return lines.suffix(count).joined(separator: "\n")
    }
  }

  /// `value` in the layout of the mode `console`.
  package func console(_ value: borrowing Cell) throws -> String {
    var options = DisplayOptions(rowsMax: rowsMax(columnCount: 1), columnsWidth: width, sizeNote: sizeNote)
    // A cell that is wider than the screen would break every line.
    options.cellWidth = min(cellWidth, max(8, width - 4))
    options.showsSeriesCells = showsSeriesCells
    options.showsTypes = showsTypes
    switch rows {
    case .all: options.elementsMax = .max
    case .most(let count): options.elementsMax = count
    case .lines: break
    }
    return ControlCharacters.escaped(try ConsoleDisplay.text(value, options: options))
  }

  /// The size of a table or matrix whose text lacks rows and does not tell how many; nil for other values.
  package func omittedRows(of value: borrowing Cell) -> String? {
    guard mode == .console, sizeNote == nil, case .most(let most) = rows,
      let count = value.table?.rowCount ?? value.matrix?.rows, count > most
    else { return nil }
    return "\(most) of \(count) rows are shown"
  }

  /// The rows of a table with so many columns that are shown.
  func rowsMax(columnCount: Int) -> Int {
    switch rows {
    case .all: .max
    case .most(let count): count
    case .lines(let count): max(1, (count - linesAroundRows) / (mode == .vertical ? columnCount + 1 : 1))
    }
  }

  /// Header, rules, the line for rows that are left out, and the size.
  private var linesAroundRows: Int {
    switch mode {
    case .box: showsTypes ? 7 : 6
    case .markdown: 5
    case .vertical: 2
    default: showsTypes ? 5 : 4
    }
  }
}
