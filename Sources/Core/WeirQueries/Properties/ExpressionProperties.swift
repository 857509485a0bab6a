import WeirRuntime
import WeirSyntax
import WeirTables

/// The properties of an expression of a query. They follow from the declarations of the built-in functions that it
/// calls, also through script functions.
///
///     let properties = ExpressionProperties(expression, binder)
///     if properties.isRowwise { … }  // true for `price * qty`, false for `deltas(price)`
///
/// Some properties also depend on the values of variables. `RowCheck` tests those in each run.
package struct ExpressionProperties {
  /// The work of evaluating the parts that read no column once more.
  enum Cost: Comparable {
    /// Constants, variables, operators and elementwise functions.
    case plain
    /// Also row-wise functions, extremes and the clock.
    case cheap
    case costly
  }

  /// The script functions that an expression calls.
  enum ScriptUse: Comparable { case none, aggregates, functions }

  package var stability = Stability.immutable
  /// Whether it reads a column outside of subqueries.
  package var readsColumns = false
  var hasSubquery = false
  var cost = Cost.plain
  var scriptUse = ScriptUse.none
  /// Whether a built-in function calls one of its arguments, as `each` does.
  var callsArguments = false
  /// Whether it has only columns, variables, constants, operators and elementwise built-in functions.
  var isElementwise = true

  /// The first part that looks at other rows, such as `deltas(x)`.
  var blocker: Expression?
  /// The first part that must be evaluated for all rows at once, although it looks at no other rows: a function of a
  /// subquery.
  var anchor: Expression?
  /// The calls that are such parts for some values of their arguments.
  var anchoredCalls: [AnchoredCall] = []
  /// Whether it may give a scalar although it reads a column, as `iif(flag, x, 1)` does.
  package var mayBeScalar = false
  /// The first volatile call outside of subqueries.
  var volatileCall: Expression?

  /// The operands that read no column. A vector among them is matched with the rows by position.
  var operands: [Expression] = []
  /// The containers that are indexed by a value of the row: `sectors[sym]`. A vector may be indexed only by integers,
  /// because truth values would select from it.
  var lookups: [(container: Expression, takesVector: Bool)] = []
  /// The names that may be variables.
  var variables: [String] = []
  /// The names that are called if they are variables with functions. `stability` assumes that they are not.
  var callees: [String] = []

  init() {}

  /// - Parameter resultNames: further names that count as columns, in small letters.
  package init(_ expression: Expression, _ binder: QueryBinder, resultNames: Set<String> = []) {
    self = PropertyDerivation(binder, resultNames: resultNames).properties(of: expression)
  }

  /// The first part for which the expression cannot be evaluated on parts of the rows.
  var obstacle: Expression? { blocker ?? volatileCall ?? anchor }

  /// Whether the value of a row depends on that row alone, provided that a `RowCheck` passes.
  var isRowwise: Bool { obstacle == nil }

  /// The first part that must be evaluated for all rows at once, with the values that the variables have in this run.
  func anchor(in frame: Frame) throws -> Expression? {
    try anchor ?? anchoredCalls.first { try $0.isAnchored(frame) }?.expression
  }

  /// Whether it has one value for all rows, which may be evaluated several times before the query runs.
  var isFixed: Bool { !readsColumns && !hasSubquery && stability != .volatile && cost != .costly }

  /// Whether the type of its values may depend on the rows.
  package var hasOpenType: Bool { scriptUse != .none || callsArguments || stability == .volatile }

  /// Whether it may be evaluated again, with the values that its variables have in this run.
  func isRepeatable(_ query: QueryExecution) throws -> Bool {
    try stability != .volatile && !query.hasVariable(among: callees, where: Self.mayHoldFunction)
  }

  static func mayHoldFunction(_ value: borrowing Cell) -> Bool {
    value.function != nil || value.tuple != nil || value.dictionary?.valueType == .any || value.heapKind == .code
  }
}

extension QueryExecution {
  /// The properties of all clauses but `from`, taken together.
  package var properties: ExpressionProperties {
    if let known = plan.properties { return known }
    var parts = statement.items.map { bareCall($0).expression } + statement.conditions
    for clause in statement.grouping { parts += clause.keys.map(\.expression) + clause.sort.map(\.expression) }
    parts += statement.order.map(\.expression)
    let others = [statement.having, statement.top?.count, statement.limit?.count, statement.limit?.offset]
    let found = ExpressionProperties(Expression(.vector(parts + others)), binder)
    plan.properties = found
    return found
  }

  /// Whether one of the names is a variable whose value passes a test.
  func hasVariable(among names: [String], where test: (borrowing Cell) -> Bool) throws -> Bool {
    for name in names {
      guard let variable = binder.lowerer.variable(name, plan.scope, at: statement.span) else { continue }
      if try frame.tolerating({ test(try variable.eval(frame)) }) == true { return true }
    }
    return false
  }
}

extension SessionContext {
  /// The properties of a call of a function with a column for each parameter.
  package func properties(of function: Function) throws -> (stability: Stability, isRowwise: Bool) {
    let scope = Scope(enclosing: nil, isTopLevel: false)
    let columns = QueryColumns(names: function.parameters.list.indices.map { "#\($0)" })
    let arguments = columns.names.map { Argument(value: Expression(.quotedColumn($0))) }
    let call = Expression(.call(Expression(.embedded(EmbeddedValue(.function(function)))), arguments))
    let found = ExpressionProperties(call, QueryBinder(session: self, scope: scope, columns: columns))
    let isAnchored = try !found.anchoredCalls.isEmpty && withFrame { try found.anchor(in: $0) != nil }
    return (found.stability, found.isRowwise && found.operands.isEmpty && !isAnchored && !found.mayBeScalar)
  }
}
