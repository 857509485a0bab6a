import WeirRuntime
import WeirSyntax
import WeirTables

/// The `where` of `notify`, bound to the columns of the query's result.
struct NoticeFilter {
  /// A failure only for a stored stream, whose condition an earlier release has not checked.
  private let condition: Result<VectorExpression, any Error>

  /// - Parameters:
  ///   - query: nil for a stream that only notifies.
  ///   - targetNames: the names in `into r (a, b)`.
  init(
    _ written: Expression, of query: EventQuery?, columns: [SeriesColumn], targetNames: [String],
    variables: CapturedVariables
  ) {
    condition = Result {
      guard let query else {
        throw ScriptError(
          .value, "the `where` of `notify` tests the result of a query, and the stream has none", at: written.span,
          hint: "`stream_options(pre_filter(…))` chooses the rows of the trigger")
      }
      let scope = try ResultScope(query, columns, targetNames, SeriesNames { variables[$0] != nil })
      let binder = ExpressionBinder(clock: query.clock, variables: variables, scope: scope)
      return binder.condition(try binder.bind(written))
    }
  }

  /// - Throws: the error of a condition that cannot be bound.
  func requireValid() throws { _ = try condition.get() }

  /// The indices of the rows that meet the condition.
  func matchingRows(of result: SeriesResult, _ plan: EventPlan, now: Int64) throws -> [Int] {
    let condition = try condition.get()
    guard result.count > 0 else { return [] }
    let ticks = plan.resultClock.precision.ticks(ofNanoseconds: now)
    let mask = try condition.values(RowBatch(try plan.converted(result), count: result.count, now: ticks))
    return (0..<result.count).filter { Scalar(mask, at: $0) == .integer(1) }
  }
}

/// The columns of a result. A condition names one by its name in the query or in the target, or by its expression.
private final class ResultScope: ExpressionScope {
  private let rows: RowScope
  private let targetNames: [String]
  /// The expression of each column; empty if the query has a `*`.
  private let expressions: [ExpressionKey]
  /// The names that the columns would have without their aliases.
  private let labels: [String]
  private let names: SeriesNames

  init(_ query: EventQuery, _ columns: [SeriesColumn], _ targetNames: [String], _ names: SeriesNames) throws {
    self.names = names
    let source = SeriesSource(
      columns.map { SeriesSource.Column(name: $0.name, table: nil, type: $0.type) },
      try columns.map { try Vector.of([], $0.type.form) }, count: 0, query.clock.precision)
    rows = RowScope(source, hasWindow: false)
    self.targetNames = Array(targetNames.prefix(columns.count))
    let items = query.statement.items.map(\.expression)
    expressions = items.count == columns.count && !items.contains(where: \.isStar) ? items.map(names.key) : []
    labels = items.prefix(expressions.count).map(\.seriesLabel)
  }

  var columnNames: [String] { rows.columnNames + targetNames }

  func whole(_ expression: Expression) -> VectorExpression? {
    if case .constant = expression.kind { return nil }
    guard expression.seriesName == nil else { return nil }
    return expressions.firstIndex(of: names.key(of: expression)).map(rows.use)
  }

  func column(_ name: Identifier, of table: String?) throws -> VectorExpression? {
    if let column = try rows.column(name, of: table) { return column }
    guard table == nil else { return nil }
    return (targetNames.firstIndex(of: name.seriesText) ?? labels.firstIndex(of: name.seriesText)).map(rows.use)
  }
}
