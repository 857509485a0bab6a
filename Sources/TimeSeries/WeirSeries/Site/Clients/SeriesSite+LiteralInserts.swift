import WeirRuntime
import WeirSyntax
import WeirTables

extension SeriesSite {
  /// Runs the statement of a client if it is an `insert` of literals that are all valid. That costs a fraction of
  /// parsing it, and has the same effect.
  /// - Parameter name: of the text, for the location of an error.
  /// - Returns: false, with nothing changed, for any other text. The session then runs it, and reports its errors.
  /// - Throws: the errors of storing the rows, such as `.io`.
  package static func insertLiterals(_ text: String, name: String, in session: SessionContext) throws -> Bool {
    guard !session.isPortable, let values = InsertScanner.values(of: text), let first = values.targets[0].name,
      // Variables hide tables, databases and `now`.
      !session.globals.definedNames.contains(where: { $0.lowercased() == "now" }),
      !session.globals.isDefined(first.parts[0].text), session.shared.value(first.parts[0].text) == nil
    else { return false }
    var databases: [String] = []
    for case let table? in values.targets.lazy.map(\.name) {
      guard let database = table.parts.count == 2 ? table.parts[0].seriesText : session.timeSeriesDatabase else {
        return false
      }
      if !databases.contains(database) { databases.append(database) }
    }
    try session.site.services.settle()
    let site = SeriesSite.of(session)
    let run = InsertRun(StatementRun(site, session, [:]), values)
    // Only a warning or an error needs the text as a source.
    var known: SourceSpan?
    func location() -> SourceSpan {
      if let known { return known }
      let source = session.addSource(text, name: name)
      let start = source.bytes.firstIndex { $0 > UInt8(ascii: " ") } ?? 0
      let span = SourceSpan(start..<source.bytes.count, file: source.file)
      known = span
      return span
    }
    let receiver = LossReceiver { try session.report($0, at: location()) }
    do {
      try site.withLock(on: .databases(databases), reads: false) {
        try site.requireNoCall()
        try LossReceiver.ofTask.withValue(receiver) { try run.run() }
      }
    } catch {
      guard run.isChecked else { return false }
      throw ScriptError(error, at: location())
    }
    return true
  }
}
