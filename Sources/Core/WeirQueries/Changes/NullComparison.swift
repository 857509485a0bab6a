import WeirRuntime
import WeirSyntax
import WeirTables

/// Finds rows that an `update` or `delete` has chosen only because null is less than every value, as `price < 0` does.
struct NullComparison {
  /// The lesser operands of the comparisons in one condition.
  private let operands: [PlannedExpression]
  /// The condition without the rows that pass by a null; nil if each null among the operands is such a row.
  private let strict: PlannedExpression?

  /// Nil for a condition that no null can pass in this way.
  /// - Parameter condition: one of the conjuncts of `where`.
  init?(_ condition: Expression) {
    var found: [Expression] = []
    let guarded: Expression = Self.rejectingNulls(condition, &found)
    guard !found.isEmpty else { return nil }
    operands = found.map { PlannedExpression($0) }
    strict = Self.lesserOperands(of: condition).isEmpty ? PlannedExpression(guarded) : nil
  }

  /// - Parameter query: has the rows that the conditions have left.
  /// - Throws: `.value` when all warnings are errors.
  func check(_ query: QueryExecution) throws {
    for operand in operands {
      guard query.session.isWanted(.nullComparison, at: operand.span),
        try TrialRun.silently({ try passesByNull(operand, query) })
      else { continue }
      let text: String = query.session.text(of: operand.span)
      try query.session.warn(
        .nullComparison, at: operand.span,
        "rows in which `\(text)` is null pass this comparison and are changed, because null is less than every value",
        hint: "to keep them, add `and \(text) is not null`")
    }
  }

  private func passesByNull(_ operand: PlannedExpression, _ query: QueryExecution) throws -> Bool {
    guard try Self.isRepeatable(operand, query), try strict.map({ try Self.isRepeatable($0, query) }) != false else {
      return false
    }
    let values: Cell = try query.value(of: operand)
    guard values.vector.map({ !$0.storage.isNested && $0.hasNull }) ?? (values.isScalar && values.isNull) else {
      return false
    }
    return try strict.map { try query.mask(of: [$0]).count < query.rows.rowCount } ?? true
  }

  /// Whether a second evaluation, on fewer rows, gives these rows the same values.
  private static func isRepeatable(_ expression: PlannedExpression, _ query: QueryExecution) throws -> Bool {
    try expression.isElementwise(query)
      && ExpressionProperties(expression.expression, query.binder).isRepeatable(query)
  }

  @inline(never)
  private static func rejectingNulls(_ test: Expression, _ found: inout [Expression]) -> Expression {
    guard !NestingLimit.isNearStackEnd else { return test }
    if case .binary(let operation, let left, let right) = test.kind, [.and, .or, .orSign].contains(operation) {
      return Expression(
        .binary(operation, rejectingNulls(left, &found), rejectingNulls(right, &found)), span: test.span)
    }
    let operands: [Expression] = lesserOperands(of: test)
    found += operands
    return operands.reduce(test) {
      Expression(.binary(.and, $0, Expression(.isNull($1, isNegated: true), span: $1.span)), span: test.span)
    }
  }

  /// The operands that make a comparison true when they are null. A written `NULL` is meant.
  private static func lesserOperands(of test: Expression) -> [Expression] {
    func lesser(_ operation: BinaryOperator, _ left: Expression, _ right: Expression) -> Expression? {
      let isLess: Bool = operation == .less || operation == .lessOrEqual
      guard isLess || operation == .greater || operation == .greaterOrEqual else { return nil }
      if case .constant(.null) = (isLess ? right : left).kind { return nil }
      if case .constant = (isLess ? left : right).kind { return nil }
      return isLess ? left : right
    }
    switch test.kind {
    case .binary(let operation, let left, let right): return lesser(operation, left, right).map { [$0] } ?? []
    case .between(let value, let low, _): return lesser(.lessOrEqual, low, value).map { [$0] } ?? []
    case .comparisons(let first, let links):
      return zip([first] + links.map(\.operand), links).compactMap { lesser($1.comparison, $0, $1.operand) }
    default: return []
    }
  }
}
