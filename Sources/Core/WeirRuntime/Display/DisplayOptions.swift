/// Limits for the display of values on the console.
package struct DisplayOptions: Sendable {
  /// The maximum number of rows of a table or matrix. Longer ones end with a row of `...`.
  package var rowsMax: Int
  /// The maximum width of a table or matrix in characters. Further columns are replaced by one column of `...`.
  package var columnsWidth: Int
  /// The maximum number of elements of a vector, tuple or set. Longer ones end with `...`.
  package var elementsMax: Int
  /// The maximum width of a table cell in characters; longer texts are cut.
  package var cellWidth: Int
  /// For the interactive prompt: a long table also shows its last rows, and a line below with its size, followed by
  /// this text when rows or columns are omitted. Nil for the plain display.
  package var sizeNote: String?
  /// Whether results of time-series queries show their cells by `ConsoleDisplay.seriesCell`.
  package var showsSeriesCells = false
  /// Whether a table shows the type of each column below its name, and `NULL` in the cells that are null.
  package var showsTypes = false
  /// The value stands inside another one, which has no line for its size.
  var isInside = false

  package init(
    rowsMax: Int = 30, columnsWidth: Int = 100, elementsMax: Int = 30, cellWidth: Int = 80, sizeNote: String? = nil
  ) {
    self.rowsMax = rowsMax
    self.columnsWidth = columnsWidth
    self.elementsMax = elementsMax
    self.cellWidth = cellWidth
    self.sizeNote = sizeNote
  }

  package static let standard = DisplayOptions()
}
