import WeirHost
import WeirRuntime
import WeirSeries
import WeirTables
import WeirWire

/// Runs requests as TDengine's port does. It is the output of their session, and keeps the value of the last statement.
final class RestRunner: OutputSink {
  private var last: EmbeddedValue?
  private var shown: EmbeddedValue?
  private let print: @Sendable (String) -> Void

  init(print: @escaping @Sendable (String) -> Void) { self.print = print }

  func show(_ value: borrowing Cell, in session: SessionContext) { shown = EmbeddedValue(value.copy()) }
  func print(_ text: String, value: borrowing Cell, in session: SessionContext) { print(text) }
  func endStatement() { last = shown.take() }

  func run(_ text: String, in session: SessionContext) throws -> RestResult {
    let declared = DeclaredColumns()
    defer { (last, shown) = (nil, nil) }
    session.matchedRowCount = 0
    let statement: String = Self.withoutFinalComma(text)
    if try !SeriesSite.insertLiterals(statement, name: "statement", in: session) {
      try declared.recording { try session.runRequest(statement, name: "statement", reading: .request) }
    }
    guard let last else { return .update(session.matchedRowCount) }
    return .rows(try Self.columns(of: last.cell, declared, in: session))
  }

  /// Programs that write the rows of an insert in a loop leave a comma after the last one, which TDengine takes.
  private static func withoutFinalComma(_ text: String) -> String {
    guard let last = text.utf8.lastIndex(where: { $0 > UInt8(ascii: " ") && $0 != UInt8(ascii: ";") }),
      text.utf8[last] == UInt8(ascii: ","), text.drop(while: \.isWhitespace).prefix(6).lowercased() == "insert"
    else { return text }
    return String(text[..<last])
  }

  private static func columns(
    of value: borrowing Cell, _ declared: DeclaredColumns, in session: SessionContext
  ) throws -> [RestColumn] {
    if value.heapKind == .resource, let packed = value.object as? any CompressedValue {
      return try columns(of: try packed.value(), declared, in: session)
    }
    guard let table = try value.table.map({ try $0.allRows(upTo: $0.memorySnapshot) }) ?? value.readableRows() else {
      let isPlain = value.isScalar && value.function == nil && value.heapKind != .resource && !value.isVoid
      let values =
        if value.form == .vector, let vector = value.vector { vector.sharingHeader() } else {
          try isPlain ? Vector.repeating(value, count: 1) : StringVector([RestColumn.printed(value)])
        }
      return [try RestColumn("value", values, zone: session.seriesZone)]
    }
    let zone = session.seriesZone
    guard let declarations = declared.columns(of: table) else {
      var columns = try zip(table.names, table.columns).map { try RestColumn($0, $1.sharingHeader(), zone: zone) }
      // Tools expect a string in the note of every column that `describe` lists.
      if table.names == ["field", "type", "length", "note"] { try columns[3].replaceNullsWithEmptyStrings() }
      return columns
    }
    return try zip(declarations, table.columns).map { try RestColumn($0, $1, zone: zone) }
  }
}
