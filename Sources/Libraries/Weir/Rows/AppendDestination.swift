import WeirHost
import WeirRuntime
import WeirSeries
import WeirSyntax
import WeirTables

/// The table that gets the rows of a host program.
enum AppendDestination {
  case table(any RowTarget)
  case series(QualifiedName)

  /// Reads a name as SQL does: a variable or shared table, else a time-series table, else a replicated table.
  /// - Throws: `.name` when there is no such table, `.type` for another value, `.immutable` for a constant.
  init(named text: String, in session: SessionContext) throws {
    let name: QualifiedName? = QualifiedName(text: text)
    let word: String = name.flatMap { $0.parts.count == 1 && $0.last.isQuoted ? $0.last.text : nil } ?? text
    if session.globals.constants.contains(word) { throw KernelError.constant(word) }
    if let value = session.globals.value(word) ?? session.shared.value(word) {
      guard let target = value.rowTarget else { throw KernelError.type("`\(word)` is not a table") }
      self = .table(target)
      return
    }
    let missing = KernelError(.name, "there is no table `\(word)`", cause: .unknownName)
    guard let name, name.parts.count < 3, session.timeSeries != nil else { throw missing }
    let site: SeriesSite = SeriesSite.of(session)
    if name.parts.count == 1, let network = session.site.network, try !site.exists(name, in: session),
      let target = try network.replicatedTable(word, for: session)
    {
      self = .table(target)
      return
    }
    guard name.parts.count == 2 || session.timeSeriesDatabase != nil else { throw missing }
    if name.parts.contains(where: { $0.seriesText != $0.text }), try site.exists(name.quoted, in: session) {
      try Self.explainCase(of: name, exists: try site.exists(name, in: session))
    }
    self = .series(name)
  }

  /// Refuses a name without backquotes that is spelled like a table with capitals, which it does not mean.
  private static func explainCase(of name: QualifiedName, exists: Bool) throws {
    let meant: String = name.parts.map(\.seriesText).joined(separator: ".")
    let hint: String = "for the table with capitals, write \(name.parts.map { "`\($0.text)`" }.joined(separator: "."))"
    guard exists else { throw KernelError(missing: .table, "Table does not exist: \(meant)", hint: hint) }
    throw KernelError(
      refusing: .tableCase, "the rows would go to \(meant), because a name is read in small letters",
      spelling: "\(hint), and else \(meant)")
  }
}
