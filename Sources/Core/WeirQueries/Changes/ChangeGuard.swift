import WeirRuntime
import WeirSyntax
import WeirTables

/// The checks of an `update` or `delete` on an ordinary table that need its columns. They run before any row changes.
final class ChangeGuard {
  private let conditions: [Expression]
  private let settings: [UpdateStatement.Setting]
  private let span: SourceSpan
  /// The plan that was checked last, the parts of its conditions that may be numbers, and their `ClockOffset`s.
  private var checked: (plan: QueryPlan, suspects: [PlannedExpression], offsets: [PlannedExpression])?
  /// The plan that has chosen rows last, and its conditions that a null may pass.
  private var compared: (plan: QueryPlan, bounds: [NullBound], tests: [NullComparison])?

  init(conditions: [Expression], settings: [UpdateStatement.Setting] = [], at span: SourceSpan) {
    self.conditions = conditions
    self.settings = settings
    self.span = span
  }

  /// Checks the names of a new plan.
  /// - Throws: as `HiddenVariables.check`.
  func checkNames(_ columns: QueryColumns, _ scope: Scope, _ session: SessionContext) throws {
    guard !session.rules(at: span).skipsChangeChecks else { return }
    let lowerer = Lowerer(session: session, module: scope.module)
    try HiddenVariables(
      column: { columns.index(of: $0) }, isVariable: { lowerer.isVariable($0, scope) },
      isUnusedParameter: { [span] in scope.isParameter($0, namedOnlyAt: span) }
    ).check(conditions: conditions, settings: settings)
  }

  /// Checks the rows that the conditions of a query have left.
  /// - Throws: as `NullBound.check` and `NullComparison.check`.
  func checkNulls(_ query: QueryExecution) throws {
    guard query.rows.rowCount > 0 else { return }
    if compared?.plan !== query.plan {
      let terms: [Expression] = query.statement.conditions.flatMap(\.conjuncts)
      let bounds: [NullBound] = terms.compactMap { NullBound($0, isDelete: settings.isEmpty, query.binder) }
      compared = (query.plan, bounds, terms.compactMap(NullComparison.init))
    }
    for bound in compared?.bounds ?? [] { try bound.check(query) }
    guard query.session.site.settings.configuration.isNullLowest else { return }
    for test in compared?.tests ?? [] { try test.check(query) }
  }

  /// Checks the comparisons with nulls of a statement with `context by`, whose query filters its rows by itself.
  func checkNulls(before query: QueryExecution) throws {
    let terms: [Expression] = query.statement.conditions.flatMap(\.conjuncts)
    guard terms.contains(where: { NullBound($0, isDelete: settings.isEmpty, query.binder) != nil }),
      try terms.allSatisfy({ try $0.isRepeatable(query) })
    else { return }
    let filtered: QueryExecution = QueryExecution(query.plan, query.source, query.frame)
    try filtered.filterSource()
    try checkNulls(filtered)
  }

  /// Checks the values of conditions that may be numbers.
  /// - Throws: as `NumericCondition.requireFlags` and `ClockOffset.check`.
  func checkNumbers(_ plan: QueryPlan, _ source: SourceRows, _ frame: Frame) throws {
    guard !frame.session.legacy.skipsChangeChecks else { return }
    if checked?.plan !== plan {
      let suspects = NumericCondition.suspects(in: plan.statement.conditions) { part in
        plan.columns.index(of: part).map { source.columns[$0].type }.map(\.isIntegerLike) ?? false
      }
      let offsets: [Expression] = ClockOffset.counts(in: plan.statement.conditions)
      checked = (plan, suspects.map { PlannedExpression($0) }, offsets.map { PlannedExpression($0) })
    }
    for offset in checked?.offsets ?? [] { try ClockOffset.check(offset, QueryExecution(plan, source, frame)) }
    for suspect in checked?.suspects ?? [] {
      let value = try QueryExecution(plan, source, frame).value(of: suspect)
      // A vector of integers in a variable is a flag, as a column is.
      if case .name = suspect.expression.kind, value.vector?.type.isIntegerLike == true { continue }
      guard let values = try value.isScalar ? Vector.repeating(value, count: 1) : value.vector else { continue }
      try NumericCondition.requireFlags(values, at: suspect.span)
    }
  }
}
