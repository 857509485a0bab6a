import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirTables

// Reports what the functions for text files have guessed, lost or skipped.
extension TextArguments {
  /// - Throws: for a cell with digits that does not fit its column.
  @inline(never)
  static func report(_ warnings: [TextWarning], _ faults: TextFaults? = nil, _ call: borrowing Call) throws {
    for loss in faults?.losses ?? [] { try loss.throwIfRefused() }
    for warning in warnings + [faults?.padding].compactMap({ $0 }) {
      if warning.isRefused {
        try call.refuse(warning.kind, warning.text, spelling: warning.hint)
      } else {
        try call.warn(warning.kind, warning.text, hint: warning.hint, subject: warning.text)
      }
    }
    call.session.site.notifyOnce(faults?.notices ?? [])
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

  /// Refuses CSV under the name of JSON, and rows that do not fit the header of the file that they are appended to.
  /// - Parameter columnCount: counts where there are no names.
  static func checkDestination(
    _ path: String, of writer: inout TextWriter, names: [String]?, _ columnCount: Int, _ call: borrowing Call
  ) throws {
    let (name, hasHeader): (String, Bool) = (path.lowercased(), try call.bool(4, default: true))
    if let names, names.count > 1 || hasHeader,
      [".json", ".jsonl", ".ndjson"].contains(where: { name.hasSuffix($0) || name.hasSuffix($0 + ".gz") })
    {
      try call.refuse(
        .fileFormat, "'\(path)' would get CSV, not JSON",
        spelling: "write JSON with `saveTextFile(toStdJson(t), path)`, or name the file .csv")
    }
    // The single quotes of SQL values may hide delimiters.
    guard !writer.writesSQLValues else { return }
    let count: Int = names?.count ?? columnCount
    writer.checkHeader = { [session = call.session, span = call.span] header in
      guard header != names, !header.isEmpty else { return }
      // An empty last cell is a null in a row, and no column in a header.
      let used: Int = (header.lastIndex { !$0.isEmpty } ?? -1) + 1
      let isHeader: Bool = names?.contains(header[0]) == true && names?.last != "col\(count - 1)"
      let width: Int = isHeader ? used : min(max(count, used), header.count)
      guard width == count else {
        return try session.refuse(
          .changedColumns, at: span, "the rows have \(count) columns, but '\(path)' has \(width)",
          spelling: "select the columns of the file and pass its `delimiter`, or write a new file")
      }
      guard let names else { return }
      let own: [String] = names.map { ColumnNames.legal($0).lowercased() }
      let stored: [String] = ColumnNames.unique(header.prefix(count).map { ColumnNames.legal($0) }, separator: "_")
      try session.checkColumnOrder(names.map { ColumnNames.legal($0) }, into: stored, at: span)
      // A first line that shares no name with the rows may be a row itself.
      let others: [Int] = own.indices.filter {
        own[$0] != stored[$0].lowercased() && !["", names[$0], "'" + names[$0]].contains(header[$0])
      }
      guard hasHeader, let index = others.first, zip(own, stored).contains(where: { $0 == $1.lowercased() }) else {
        return
      }
      try session.refuse(
        .changedColumns, at: span, "the column `\(names[index])` would go below `\(stored[index])` in '\(path)'",
        spelling: "name it as the header does, or pass `header=false` to append by position")
    }
  }
}
