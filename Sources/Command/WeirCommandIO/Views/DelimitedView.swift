import WeirAnalytics
import WeirRuntime
import WeirTables

/// Values as records of text, as `saveText` writes them: all rows with every digit, and a header if there are columns.
enum DelimitedView {
  static func text(_ value: borrowing Cell, _ view: ValueView) throws -> String {
    var format = try TextFormat(delimiter: view.mode == .tsv ? "\t" : ",")
    format.hasISOTimes = view.hasISOTimes
    let writer = TextWriter(format, escapesFormulas: view.mode == .spreadsheet)
    func flat(_ column: Vector) throws -> Vector {
      try ConsoleDisplay.flat(view.hasISOTimes ? ISOTimes.replaced(inTuple: column) : column)
    }
    if let columns = try ValueColumns(value) {
      return try writer.text(names: columns.names, columns.vectors.map(flat))
    }
    return try writer.text(names: nil, [flat(value.vector ?? Vector.repeating(value, count: 1))])
  }
}
