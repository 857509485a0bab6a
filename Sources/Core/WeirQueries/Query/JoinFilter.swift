import WeirRuntime
import WeirSyntax
import WeirTables

/// A condition of a join, planned once for the columns of the rows that it filters: those of one side, or of both.
final class JoinFilter {
  let expression: Expression
  let words: NameCollector
  /// The two sides of an `=`.
  let sides: (first: JoinFilter, second: JoinFilter)?
  private let plans: QueryPlans

  /// - Parameter source: the join whose condition it is; nil for a filter of one side.
  @inline(never)
  init(_ expression: Expression, _ scope: Scope, in source: TableSource? = nil, outer: OuterRow? = nil) {
    self.expression = expression
    var words = NameCollector()
    words.visit(expression)
    self.words = words
    sides =
      if case .binary(.equal, let first, let second) = expression.kind, first.rowMembers == nil,
        QuantifiedComparison(expression) == nil
      {
        (JoinFilter(first, scope, in: source, outer: outer), JoinFilter(second, scope, in: source, outer: outer))
      } else { nil }
    var query = SelectStatement(span: expression.span)
    query.conditions = [expression]
    query.source = source
    plans = QueryPlans(query, scope, names: words.names, outer: outer)
  }

  /// - Precondition: the condition has not run yet.
  func use(_ operators: SeriesOperators) {
    plans.operators = operators
    sides?.first.use(operators)
    sides?.second.use(operators)
  }

  private func query(on source: SourceRows, _ frame: Frame) throws -> QueryExecution {
    QueryExecution(try plans.plan(for: source, frame.session), source, frame)
  }

  /// The condition for the planner.
  func term(on source: SourceRows, _ frame: Frame) throws -> BoundTerm {
    let query = try query(on: source, frame)
    let term = try query.plan.joinTerm ?? BoundTerm(query.statement.conditions[0], query.binder)
    query.plan.joinTerm = term
    return term
  }

  /// Whether the condition holds, for each row.
  func mask(of source: SourceRows, _ frame: Frame) throws -> [Bool] {
    let query = try query(on: source, frame)
    let value = try query.value(of: query.plan.conditions[0])
    do { return try SelectionVector.mask(value, count: source.rowCount) } catch {
      throw ScriptError(error, at: expression.span)
    }
  }

  /// The values of the expression, one for each row; nil when they are no column.
  func column(of source: SourceRows, _ frame: Frame) throws -> Vector? {
    let query = try query(on: source, frame)
    let value = try query.value(of: query.plan.conditions[0])
    guard let column = value.vector, column.count == source.rowCount else { return nil }
    return column
  }
}
