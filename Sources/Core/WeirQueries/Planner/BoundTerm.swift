import WeirRuntime
import WeirSyntax
import WeirTables

/// A condition or value of a query, bound to the columns of its source, with the facts that the rules ask for. It is
/// kept with the plan of the query, and holds nothing of a run.
package final class BoundTerm {
  package let expression: Expression
  package let bound: BoundExpression
  /// The number of cells that it may look at. A subquery may ask for any column of the source while it runs.
  let cellCount: Int
  let key: ExpressionKey
  /// The form that can exclude partitions.
  let comparison: ColumnComparison?
  /// The sides of an equality in which both read columns.
  let sides: (left: BoundTerm, right: BoundTerm)?
  /// The conjuncts of each branch of an `or`; empty for other terms.
  let branches: [[BoundTerm]]
  private let check: RowCheck

  /// - Parameter splitsBranches: whether to bind the branches of an `or`, too.
  /// - Throws: the first error that binding finds.
  init(_ expression: Expression, _ binder: QueryBinder, splitsBranches: Bool = true) throws {
    self.expression = expression
    bound = try binder.bind(expression)
    cellCount = max((bound.columns.last ?? 0) + 1, bound.subqueries.isEmpty ? 0 : binder.columns.names.count)
    check = try RowCheck(expression, binder, bound: bound)
    let isPlain = check.properties.isRowwise && bound.subqueries.isEmpty
    comparison = isPlain ? ColumnComparison(expression, binder) : nil
    sides = isPlain ? try BoundTerm.sides(of: expression, binder) : nil
    let alternatives = isPlain && splitsBranches ? expression.disjuncts : []
    branches =
      alternatives.count < 2
      ? [] : try alternatives.map { try $0.conjuncts.map { try BoundTerm($0, binder, splitsBranches: false) } }
    key = binder.key(of: expression)
  }

  /// Whether both compute the same; the sides of an equality may be exchanged.
  func isSame(as other: BoundTerm) -> Bool {
    key == other.key
      || sides != nil && sides?.left.key == other.sides?.right.key && sides?.right.key == other.sides?.left.key
  }

  private static func sides(of expression: Expression, _ binder: QueryBinder) throws -> (BoundTerm, BoundTerm)? {
    guard case .binary(.equal, let left, let right) = expression.kind,
      try [left, right].allSatisfy({ try !binder.bind($0).columns.isEmpty })
    else { return nil }
    return (try BoundTerm(left, binder, splitsBranches: false), try BoundTerm(right, binder, splitsBranches: false))
  }

  var text: String { TreePrinter.metacode.text(expression.withScriptOperator ?? expression) }

  /// The reason why the term looks at other rows in this run; nil when it does not. Runs its uncorrelated subqueries.
  package func obstacle(_ frame: Frame) throws -> String? { try check.obstacle(frame)?.text }

  /// The term over the columns of a plan.
  /// - Parameters:
  ///   - firstColumn: the index in the plan of the first column that the term was bound to.
  ///   - correlated: the columns that its subqueries read.
  func value(from firstColumn: Int, correlated: [Int] = []) -> PlanValue {
    if let column = bound.node as? ColumnNode { return .column(firstColumn + column.index) }
    let cells = Set(bound.ownColumns + correlated).sorted()
    return .computed(self, cells.map { PlanValue.Input(cell: $0, value: .column(firstColumn + $0)) })
  }
}

extension Expression {
  /// The conditions that `and` joins. The `and` of `x notBetween a and b` joins none.
  @inline(never)
  package var conjuncts: [Expression] {
    guard case .binary(.and, let left, let right) = kind else { return [self] }
    return left.outsideRange(to: right)?.conjuncts ?? left.conjuncts + right.conjuncts
  }

  /// The conditions that `or` and `||` join.
  @inline(never)
  fileprivate var disjuncts: [Expression] {
    switch kind {
    case .binary(.or, let left, let right), .binary(.orSign, let left, let right): left.disjuncts + right.disjuncts
    default: [self]
    }
  }
}
