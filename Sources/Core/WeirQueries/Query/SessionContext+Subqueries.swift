import WeirRuntime
import WeirSyntax
import WeirTables

extension SessionContext {
  /// Runs a query as `evaluate` does, but leaves one on time-series tables to `select`. Its values then do not pass
  /// through the form of the script language.
  package func runSubquery(
    _ code: CodeObject, timeSeries select: (SelectStatement, CapturedVariables) throws -> Cell
  ) throws -> Cell {
    try run(code, lowered: { $0.lowerContent(code.content, $1) }) { runnable, frame, _ in
      func run() throws -> Cell {
        if case .value(let node) = runnable, let query = node as? QueryNode, query.statement.hasOneItemOfGroups {
          query.read(as: .values)
        }
        guard case .value(let node) = runnable, let series = node as? TimeSeriesQueryNode else {
          return try runnable.run(frame)
        }
        return try followingRules(at: series.span) { try select(series.query, try series.variables.values(frame)) }
      }
      guard let statement else { return try run() }
      return try statement.lending(to: frame, run)
    }
  }
}

extension SelectStatement {
  /// The hint of a query on time-series tables whose rows go straight into a text file. No script can write it.
  package static var exportHint: String { "export to text" }
  /// Marks an export whose times have the form of ISO 8601.
  package static var isoTimesHint: String { "ISO times" }
}
