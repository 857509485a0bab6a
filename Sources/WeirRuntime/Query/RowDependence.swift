import WeirSyntax
import WeirTables

/// Tells whether the value of an expression in one row depends on that row alone. A function of a script may look at
/// anything. A subquery counts as a value of the row.
package struct RowDependence {
  /// The first part that looks at other rows, such as `deltas(x)`.
  package private(set) var blocker: Expression?
  /// The operands that read no column. A vector among them is compared with the rows by position.
  private(set) var scalars: [Expression] = []
  /// The arguments that read no column and are taken as a whole, such as the list of `in`.
  private(set) var wholes: [Expression] = []

  package init(_ expression: Expression, _ binder: QueryBinder) throws {
    if try !readsRows(expression, binder) { scalars = [expression] }
  }

  private mutating func readsRows(_ expression: Expression, _ binder: QueryBinder) throws -> Bool {
    if binder.column(expression) != nil { return true }
    switch expression.kind {
    case .constant: return false
    case .select, .exists, .quantified: return true
    default: break
    }
    guard let operands = binder.operands(of: expression),
      try operands.wholes.allSatisfy({ try binder.bind($0).columns.isEmpty })
    else {
      let bound = try binder.bind(expression)
      if !bound.columns.isEmpty, !(bound.node is ColumnNode) { blocker = blocker ?? expression }
      return !bound.columns.isEmpty
    }
    let others = try operands.rows.filter { try !readsRows($0, binder) }
    guard others.count < operands.rows.count else { return false }
    scalars += others
    wholes += operands.wholes
    return true
  }
}

extension QueryBinder {
  /// Whether the value of a row depends on that row alone, or is the same for all.
  func looksAtOneRow(_ expression: Expression) throws -> Bool { try RowDependence(expression, self).blocker == nil }

  /// The operands that an operation takes row by row, and those that it takes as a whole; nil for an operation that
  /// does not go row by row.
  func operands(of expression: Expression) -> (rows: [Expression], wholes: [Expression])? {
    switch expression.kind {
    case .unary(_, let operand), .isNull(let operand, _), .cast(let operand, _): ([operand], [])
    case .between(let operand, let low, let high): ([operand, low, high], [])
    case .binary(.cast, let operand, let type): ([operand], [type])
    case .binary(let operation, let left, let right): operation.isElementwise ? ([left, right], []) : nil
    case .comparisons(let first, let links): ([first] + links.map(\.operand), [])
    case .conditional(let condition, let then, let otherwise): ([condition, then, otherwise], [])
    case .caseWhen(let cases): (cases.expressions, [])
    // `bids[0]` of lists is an element of each row's.
    case .index(let target, let indices):
      column(target).map(columns.lists.contains) == true ? ([target], indices.compactMap(\.self)) : nil
    default: callOperands(of: expression)
    }
  }

  private func callOperands(of expression: Expression) -> (rows: [Expression], wholes: [Expression])? {
    guard let call = PlainCall(expression), let builtin = lowerer.function(named: call.name) as? BuiltinFunction
    else { return nil }
    let declaration = builtin.declaration
    let arguments = call.arguments
    if elementTest(call) != nil {
      guard case .infix = expression.kind, case .select = arguments[1].kind, ["in", "notIn"].contains(call.name) else {
        return ([arguments[0]], [arguments[1]])
      }
      return (arguments, [])
    }
    if declaration.isElementwise || declaration.rowwiseFrom.map({ arguments.count >= $0 }) == true {
      return (arguments, [])
    }
    guard let range = declaration.rowArguments else { return nil }
    return (
      arguments.indices.filter(range.contains).map { arguments[$0] },
      arguments.indices.filter { !range.contains($0) }.map { arguments[$0] }
    )
  }

  /// Whether an expression changes nothing, and gives the same value when it is evaluated again.
  /// - Parameter besides: further functions that count as repeatable.
  func isRepeatable(_ expression: Expression, besides: Set<String> = []) -> Bool {
    var collector = NameCollector()
    collector.visit(expression)
    guard !collector.hasSubquery, !collector.hasFunctionBody else { return false }
    if collector.hasQualifiedName || collector.hasEmbeddedFunction { return false }
    return collector.names.allSatisfy { name in
      let isCalled = collector.calledNames.contains(name)
      if !isCalled, columns.index(of: name) != nil { return true }
      if !isCalled, lowerer.variable(name, scope, at: expression.span) != nil { return true }
      guard let function = lowerer.function(named: name) else { return !isCalled }
      guard let declaration = (function as? BuiltinFunction)?.declaration else { return false }
      return declaration.goesRowByRow || declaration.isAggregate || declaration.isConcurrent
        || QueryBinder.repeatableFunctions.contains(name) || besides.contains(name)
    }
  }

  /// Functions whose declarations do not tell that they are repeatable. Within one query the clock counts as such.
  static let repeatableFunctions: Set<String> = [
    "today", "now", "keys", "values", "distinct", "size", "rows", "set", "symbol", "seq", "pair", "take", "til", "at",
    "any", "all", "split", "duration",
  ]
}
