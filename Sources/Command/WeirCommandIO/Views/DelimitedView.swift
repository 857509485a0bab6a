import WeirAnalytics
import WeirRuntime
import WeirTables

/// Values as records of text, as `saveText` writes them: all rows with every digit, and a header if there are columns.
enum DelimitedView {
  static func text(_ value: borrowing Cell, delimiter: String, escapesFormulas: Bool = false) throws -> String {
    let writer = TextWriter(try TextFormat(delimiter: delimiter), escapesFormulas: escapesFormulas)
    if let columns = try ValueColumns(value) {
      return try writer.text(names: columns.names, columns.vectors.map(ConsoleDisplay.flat))
    }
    return try writer.text(names: nil, [ConsoleDisplay.flat(value.vector ?? Vector.repeating(value, count: 1))])
  }
}
