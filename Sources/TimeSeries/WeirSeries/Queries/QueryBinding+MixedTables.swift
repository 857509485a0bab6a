import WeirRuntime
import WeirSyntax
import WeirTables

// A function or window that follows the rows in the order of time is meant for one device. On a super table it gets the
// rows of all tables of a partition as one series.
extension QueryBinding {
  /// The functions whose value depends on the neighbours of a row.
  private static let functionsOfOneSeries: Set<String> = Set(
    SequenceFunction.allCases.filter(\.isRowwise).map(\.rawValue) + ["twa", "irate", "interp"])
  /// The check reads so many parts of a scan, if it has to compute their rows.
  private static let sampledPartsMax: Int = 16

  /// Warns if such a function or window gets the rows of several tables.
  /// - Throws: `.value` when all warnings are errors.
  func warnOfMixedTables() throws {
    guard case .family = source.kind, !keyColumns.contains(source.columns.count - 1),
      let session = context.caller?.statementSession, let (name, span) = readerOfOneSeries,
      session.isWanted(.mixedTables, at: span), try mixesTables()
    else { return }
    try session.warn(
      .mixedTables, at: span, "`\(name)` reads the rows of several tables as one series",
      hint: "write `partition by tbname` to keep the tables apart")
  }

  private var readerOfOneSeries: (name: String, span: SourceSpan)? {
    let windows: [Keyword: String] = [
      .stateWindow: "state_window", .eventWindow: "event_window", .countWindow: "count_window",
    ]
    for clause in statement.window == nil ? [] : statement.clauses {
      if let name = windows[clause.word] { return (name, clause.span) }
    }
    var calls: CallCollector = CallCollector()
    for item in statement.items { calls.visit(item.expression) }
    return calls.names.intersection(Self.functionsOfOneSeries).min().map { ($0, calls.places[$0] ?? .none) }
  }

  /// Whether the conditions leave rows of two tables in one partition. False where that follows from more than tags.
  private func mixesTables() throws -> Bool {
    // Script code must not run once more.
    let expressions: [Expression] =
      statement.conditions + (statement.partition + statement.grouping.flatMap(\.keys)).map(\.expression)
    guard expressions.allSatisfy({ $0.isOwnAndStable }), case let tables = try tables(),
      let known = try tablePartitions(tables), known.count < tables.count
    else { return false }
    let reader: SourceReader = try reader([], tables: tables)
    let isCheap: Bool = rowFilter == nil && reader.parts is TableScan
    var firstTables: [Int] = Array(repeating: -1, count: known.count)
    let step: Int = isCheap ? 1 : reader.parts.count / Self.sampledPartsMax + 1
    for part in stride(from: 0, to: reader.parts.count, by: step) {
      for run in try isCheap ? reader.parts.open(part).runs ?? [] : reader.batch(part).runs where !run.rows.isEmpty {
        let partition: Int = Int(known.numbers[run.table])
        if firstTables[partition] < 0 { firstTables[partition] = run.table }
        if firstTables[partition] != run.table { return true }
      }
    }
    return false
  }
}
