import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirTables

// Reports what the functions for text files have guessed, lost or skipped.
extension TextArguments {
  /// - Throws: for a cell with digits that does not fit its column.
  @inline(never)
  static func report(_ warnings: [TextWarning], _ faults: TextFaults? = nil, _ call: borrowing Call) throws {
    for loss in faults?.losses ?? [] where loss.isRefused {
      // That error suggests a format.
      try faults?.requireTimes()
      try loss.throwIfRefused()
    }
    for warning in warnings + (faults?.warnings ?? []) {
      try call.warn(warning.kind, warning.text, hint: warning.hint, subject: warning.text)
    }
    for loss in faults?.losses ?? [] { try call.report(loss) }
  }

  /// Appends a row for each skipped record to the argument `rejects`, whose column names choose the facts.
  /// - Throws: for an unsuitable table, also without records.
  @inline(never)
  static func store(_ rejects: [TextFaults.Reject], _ call: borrowing Call, _ places: Places) throws {
    guard let index = places.rejects, call.isGiven(index) else { return }
    let unsuitable = call.invalid(
      index,
      "must be a table with some of the columns file, line, column, reason and text, such as "
        + "table(1:0, `line`reason`text, [LONG, STRING, STRING])")
    guard let table = call[index].table else { throw unsuitable }
    let shape: TableSnapshot = try table.columnShape()
    var columns: [Vector] = []
    for (name, column) in zip(shape.names, shape.columns) {
      let fact: (TextFaults.Reject) -> String
      switch (name.lowercased(), column.type.isLiteral) {
      case ("file", true): fact = { $0.path }
      case ("line", _) where column.type == .int || column.type == .long: fact = { String($0.line) }
      case ("column", true): fact = { $0.column }
      case ("reason", true): fact = { $0.reason }
      case ("text", true): fact = { $0.text }
      default: throw unsuitable
      }
      columns.append(try StringVector(rejects.map(fact)).cast(to: column.type))
    }
    if !rejects.isEmpty { try table.append(columns) }
  }

  /// Warns when `saveText` writes CSV under the name of JSON, or appends columns in another order than the header's.
  static func checkDestination(
    _ path: String, of writer: inout TextWriter, names: [String]?, _ call: borrowing Call
  ) throws {
    guard let names else { return }
    let name: String = path.lowercased()
    if [".json", ".jsonl", ".ndjson"].contains(where: { name.hasSuffix($0) || name.hasSuffix($0 + ".gz") }),
      try names.count > 1 || call.bool(4, default: true)
    {
      try call.warn(
        .fileFormat, "'\(path)' gets CSV, not JSON",
        hint: "write JSON with `saveTextFile(toStdJson(t), path)`, or with `weir --mode json`")
    }
    writer.checkHeader = { [session = call.session, span = call.span] header in
      guard header != names else { return }
      try session.checkColumnOrder(
        names.map { ColumnNames.legal($0) }, into: header.map { ColumnNames.legal($0) }, at: span)
    }
  }
}
