import WeirRuntime
import WeirSyntax
import WeirTables

/// Refuses a change whose rows pass `id > bound` only because the bound is null, which is less than every value.
///
/// A written null is meant. So is the null in a variable of an `update`, such as the watermark of a job's first run.
final class NullBound {
  private let bounds: [PlannedExpression]
  /// The condition without the rows with a value that pass by a null bound.
  private let strict: PlannedExpression

  /// Nil for a condition without such bounds.
  /// - Parameter condition: one of the conjuncts of `where`.
  init?(_ condition: Expression, isDelete: Bool, _ binder: QueryBinder) {
    var found: [Expression] = []
    func isBound(_ side: Expression) -> Bool {
      var (mayBeNull, readsRows): (Bool, Bool) = (false, false)
      side.forEachOperand { part in
        let isVariable: Bool = part.plainName.map { binder.lowerer.isVariable($0, binder.scope) } == true
        readsRows = readsRows || binder.column(part) != nil
        mayBeNull = mayBeNull || part.isSubquery || part.parameterName != nil || isDelete && isVariable
        // Generated code has the value of a variable in its place. A written `NULL` has no type.
        if isDelete, case .embedded(let value as EmbeddedValue) = part.kind, value.cell.isNull, !value.cell.isVoid {
          mayBeNull = true
        }
      }
      let isCall: Bool = WrittenCall(side)?.arguments.isEmpty == true
      return !readsRows && (mayBeNull || isDelete && isCall && ElementType(named: PlainCall(side)?.name ?? "") == nil)
    }
    func guarded(_ test: Expression, isNegated: Bool) -> Expression {
      func made(_ kind: Expression.Kind) -> Expression { Expression(kind, span: test.span) }
      guard !NestingLimit.isNearStackEnd else { return test }
      switch test.kind {
      case .unary(.not, let operand): return made(.unary(.not, guarded(operand, isNegated: !isNegated)))
      case .binary(let operation, let left, let right) where [.and, .or, .orSign].contains(operation):
        return made(.binary(operation, guarded(left, isNegated: isNegated), guarded(right, isNegated: isNegated)))
      default: break
      }
      return Self.comparedPairs(of: test).reduce(test) { result, pair in
        let (bound, value) = isBound(pair.0) ? pair : (pair.1, pair.0)
        guard isBound(bound), !isBound(value), !value.isLiteral else { return result }
        found.append(bound)
        let byNull: Expression = made(
          .binary(.and, made(.isNull(bound, isNegated: false)), made(.isNull(value, isNegated: true))))
        return made(isNegated ? .binary(.or, result, byNull) : .binary(.and, result, made(.unary(.not, byNull))))
      }
    }
    strict = PlannedExpression(guarded(condition, isNegated: false))
    bounds = found.map { PlannedExpression($0) }
    if bounds.isEmpty { return nil }
  }

  /// - Parameter query: has the rows that the conditions have left.
  func check(_ query: QueryExecution) throws {
    for bound in bounds where try bound.expression.plainName != nil || bound.expression.isRepeatable(query) {
      // The left side of `and` or `or` may have kept a failing bound from being computed.
      let isNull: Bool? = try query.frame.tolerating {
        let value: Cell = try query.value(of: bound)
        // A correlated subquery gives a bound for each row.
        guard let values = value.vector else { return value.isScalar && value.isNull }
        return values.hasNull && bound.expression.hasPart(where: \.isSubquery)
      }
      guard isNull == true else { continue }
      guard try TrialRun.silently({ try query.mask(of: [strict]).count }) < query.rows.rowCount else { return }
      let text: String = query.session.text(of: bound.span)
      try query.session.refuse(
        .nullComparison, at: bound.span,
        "\(text.isEmpty ? "the bound" : "`\(text)`") is null, so rows with any value pass this comparison",
        spelling: "say what a missing bound means, as with `nullFill(bound, 0)`")
    }
  }

  /// The operands that a test compares with each other.
  private static func comparedPairs(of test: Expression) -> [(Expression, Expression)] {
    switch test.kind {
    case .binary(let operation, let left, let right): return operation.level == .comparison ? [(left, right)] : []
    case .between(let value, let low, let high): return [(low, value), (value, high)]
    case .comparisons(let first, let links): return Array(zip([first] + links.map(\.operand), links.map(\.operand)))
    default:
      guard let call = PlainCall(test), call.arguments.count == 2 else { return [] }
      let (value, other): (Expression, Expression) = (call.arguments[0], call.arguments[1])
      if case .pair(let low?, let high?) = other.kind, call.name == "between" || call.name == "notBetween" {
        return [(low, value), (value, high)]
      }
      return ["lt", "le", "gt", "ge", "eq", "ne"].contains(call.name) ? [(value, other)] : []
    }
  }
}

extension Expression {
  /// Whether a second evaluation has no effects and gives the same value. A subquery counts as repeatable.
  func isRepeatable(_ query: QueryExecution) throws -> Bool {
    let plain: Expression = try TreeRewriter { $0.isSubquery ? Expression(.constant(.null), span: $0.span) : nil }
      .rewrite(self)
    return try ExpressionProperties(plain, query.binder).isRepeatable(query)
  }
}
