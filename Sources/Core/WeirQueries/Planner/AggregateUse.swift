import WeirRuntime
import WeirSyntax
import WeirTables

/// The aggregates of a query that reads its rows only through built-in aggregates and the keys of `group by`.
struct AggregateUse {
  /// The aggregate functions.
  private(set) var functions: [Builtin] = []
  /// The keys of `group by`.
  private(set) var keys: [BoundTerm] = []
  /// The arguments of the aggregates.
  private var arguments: [BoundTerm] = []
  /// The names that `having` and `order by` may use; empty while the items are read.
  private var resultNames: Set<String> = []

  /// Nil for a query that reads its rows in another way.
  /// - Parameter query: over the columns of the source, with or without rows.
  static func of(_ query: QueryExecution) throws -> AggregateUse? {
    let known = try query.plan.aggregateUse ?? AggregateUse(query)
    query.plan.aggregateUse = .some(known)
    return known
  }

  private static let clauses: ClauseSet = [
    .surrounding, .conditions, .distinct, .grouping, .having, .order, .top, .limit, .map,
  ]

  private init?(_ query: QueryExecution) throws {
    let statement = query.statement
    guard statement.hasOnly(Self.clauses) else { return nil }
    let clause = query.plan.grouping
    guard clause.map({ $0.kind == .group && $0.sets.isEmpty }) ?? (statement.having == nil && statement.order.isEmpty)
    else { return nil }
    let binder = QueryBinder(session: query.session, scope: query.plan.scope, columns: query.plan.columns)
    let planned = clause.map { query.keys(of: $0) } ?? []
    keys = try planned.map { try BoundTerm($0.value.expression, binder, splitsBranches: false) }
    // An item may name a key by its alias.
    resultNames = Set(planned.map(\.name))
    let items = try query.items()
    for item in items where try item.names.count > 1 || !admit(item.value.expression, binder) { return nil }
    guard clause != nil || !functions.isEmpty else { return nil }
    resultNames.formUnion(items.flatMap(\.names))
    for expression in statement.order.map(\.expression) + [statement.having].compactMap(\.self) {
      guard try admit(expression, binder) else { return nil }
    }
    guard (keys + arguments).allSatisfy(\.bound.subqueries.isEmpty) else { return nil }
  }

  /// Whether the keys and the arguments of the aggregates look at one row each in this run.
  func areOperandsRowwise(_ frame: Frame) throws -> Bool {
    try (keys + arguments).allSatisfy { try $0.obstacle(frame) == nil }
  }

  private mutating func admit(_ expression: Expression, _ binder: QueryBinder) throws -> Bool {
    if let name = expression.plainName, resultNames.contains(name) { return true }
    if !keys.isEmpty {
      let key = binder.key(of: expression)
      if keys.contains(where: { $0.key == key }) { return true }
    }
    if let operands = expression.rowOperands {
      return try (operands.rows + operands.wholes).allSatisfy { try admit($0, binder) }
    }
    if let call = PlainCall(expression), let builtin = binder.lowerer.function(named: call.name) as? BuiltinFunction,
      builtin.declaration.rowArguments(of: call.arguments.count) != nil,
      !builtin.declaration.mayBeAnchored(argumentCount: call.arguments.count)
    {
      return try call.arguments.allSatisfy { try admit($0, binder) }
    }
    if try binder.bind(expression).columns.isEmpty {
      let properties = ExpressionProperties(expression, binder)
      return !properties.hasOpenType && !properties.hasSubquery
    }
    let (function, condition) = expression.withoutFilter
    guard let call = PlainCall(function), let builtin = binder.lowerer.function(named: call.name) as? BuiltinFunction,
      builtin.isAggregate
    else { return false }
    functions.append(builtin.declaration)
    for argument in call.arguments + [condition].compactMap(\.self) where !argument.isStar {
      let values = call.name == "count" ? argument.distinctOperand ?? argument : argument
      arguments.append(try BoundTerm(values, binder, splitsBranches: false))
    }
    return true
  }
}
