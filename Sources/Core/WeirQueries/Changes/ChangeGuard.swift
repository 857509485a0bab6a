import WeirRuntime
import WeirSyntax
import WeirTables

/// The checks of an `update` or `delete` on an ordinary table that need its columns. They run before any row changes.
final class ChangeGuard {
  private let conditions: [Expression]
  private let settings: [UpdateStatement.Setting]
  private let span: SourceSpan
  /// The plan that was checked last, and the parts of its conditions that may be numbers.
  private var checked: (plan: QueryPlan, suspects: [PlannedExpression])?
  /// The plan that has chosen rows last, and its conditions that a null may pass.
  private var compared: (plan: QueryPlan, tests: [NullComparison])?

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
    guard !settings.isEmpty, let source = session.sources[span],
      let dashes = FormerSubtraction(inUpdateAt: span, of: source, session),
      dashes.operands.allSatisfy({ columns.index(of: $0) != nil || lowerer.isVariable($0, scope) })
    else { return }
    try session.warn(
      .changedMeaning, at: dashes.span, "`--` begins a comment here, but was two minus signs in Weir 0.4",
      hint: "write `//` for a comment, or `a - -b` to subtract")
  }

  /// Checks the rows that the conditions of a query have left.
  /// - Throws: as `NullComparison.check`.
  func checkNulls(_ query: QueryExecution) throws {
    guard query.rows.rowCount > 0, query.session.site.settings.configuration.isNullLowest else { return }
    if compared?.plan !== query.plan {
      compared = (query.plan, query.statement.conditions.flatMap(\.conjuncts).compactMap(NullComparison.init))
    }
    for test in compared?.tests ?? [] { try test.check(query) }
  }

  /// Checks the values of conditions that may be numbers.
  /// - Throws: as `NumericCondition.requireFlags`.
  func checkNumbers(_ plan: QueryPlan, _ source: SourceRows, _ frame: Frame) throws {
    guard !frame.session.legacy.skipsChangeChecks else { return }
    if checked?.plan !== plan {
      let suspects = NumericCondition.suspects(in: plan.statement.conditions) { part in
        plan.columns.index(of: part).map { source.columns[$0].type }.map(\.isIntegerLike) ?? false
      }
      checked = (plan, suspects.map { PlannedExpression($0) })
    }
    for suspect in checked?.suspects ?? [] {
      let value = try QueryExecution(plan, source, frame).value(of: suspect)
      // A vector of integers in a variable is a flag, as a column is.
      if case .name = suspect.expression.kind, value.vector?.type.isIntegerLike == true { continue }
      guard let values = try value.isScalar ? Vector.repeating(value, count: 1) : value.vector else { continue }
      try NumericCondition.requireFlags(values, at: suspect.span)
    }
  }
}
