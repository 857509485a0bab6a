import WeirRuntime
import WeirSyntax
import WeirTables

/// Lets a query over `with` sort, group, compare and subtract timestamps by their `InstantColumn`.
///
///     select ts, max(kwh) from night group by ts order by ts   // the two passes of 02:30 stay apart, and in order
///
/// All other uses of a timestamp see the time that the clocks show.
struct InstantRewrite {
  let operators: SeriesOperators
  let binder: QueryBinder
  let source: SourceRows

  /// - Parameters:
  ///   - mayAddColumns: whether the reader of the result removes or hides further columns.
  ///   - passesOn: whether the result is read by another such query.
  func apply(to written: SelectStatement, mayAddColumns: Bool, passesOn: Bool) throws -> SelectStatement {
    var query: SelectStatement = written
    query.conditions = try written.conditions.map(value)
    query.having = try written.having.map(value)
    for (index, item) in written.items.enumerated() {
      query.items[index].expression = try value(item.expression)
      if item.aliases.isEmpty, name(of: item) != name(of: query.items[index]) {
        query.items[index].aliases = [Identifier(name(of: item), span: item.span)]
      }
    }
    let isPlain: Bool = written.grouping.allSatisfy { [.group, .context].contains($0.kind) && $0.sets.isEmpty }
    guard isPlain, mayAddColumns || written.grouping.isEmpty && !written.isDistinct else { return query }
    for (index, clause) in written.grouping.enumerated() {
      query.grouping[index].keys = try clause.keys.flatMap { key in
        let item: SelectItem = item(namedBy: key.expression, in: written, before: false) ?? key
        return try (instants(of: item).map { [$0] } ?? []) + [key]
      }
      query.grouping[index].sort = try clause.sort.map { try sortKey($0, of: $0.expression) }
    }
    query.order = try written.order.map { key in
      try sortKey(key, of: item(namedBy: key.expression, in: written, before: true)?.expression ?? key.expression)
    }
    if mayAddColumns, passesOn || written.isDistinct { query.items += try written.items.flatMap(instants(ofItem:)) }
    return query
  }

  /// The item that a position or an alias refers to.
  /// - Parameter before: whether an alias hides a column of its name.
  private func item(namedBy key: Expression, in query: SelectStatement, before: Bool) -> SelectItem? {
    if let position = key.integerLiteral {
      guard position > 0, position <= query.items.count else { return nil }
      return query.items.prefix(position).contains(where: \.isStar) ? nil : query.items[position - 1]
    }
    guard let word = key.plainName?.lowercased(), before || binder.column(key) == nil else { return nil }
    return query.items.first { $0.aliases.count == 1 && $0.aliases[0].text.lowercased() == word }
  }

  private func sortKey(_ written: OrderItem, of expression: Expression) throws -> OrderItem {
    var key: OrderItem = written
    key.expression = try instants(of: expression) ?? value(written.expression)
    return key
  }

  private func name(of item: SelectItem) -> String { item.aliases.first?.text ?? binder.naming.name(item.expression) }

  private func item(_ instants: Expression, for name: String) -> SelectItem {
    let alias: Identifier = Identifier(InstantColumn.name(for: name), span: instants.span)
    return SelectItem(expression: instants, aliases: [alias], span: instants.span)
  }

  private func instants(of item: SelectItem) throws -> SelectItem? {
    try instants(of: item.expression).map { self.item($0, for: name(of: item)) }
  }

  private func instants(ofItem item: SelectItem) throws -> [SelectItem] {
    guard item.isStar else { return try instants(of: item).map { [$0] } ?? [] }
    var columns: [Int] = source.visible
    if case .starOf(let table) = item.expression.kind {
      columns = table.plainName.flatMap(binder.columns.qualifiers.columns)?.all.map(\.index) ?? []
    }
    return columns.compactMap { index in
      instants(ofColumn: index, at: item.span).map { self.item($0, for: source.names[index]) }
    }
  }

  // MARK: Expressions

  private func instants(ofColumn index: Int, at span: SourceSpan) -> Expression? {
    source.instants[index].map { Expression(.quotedColumn(source.names[$0]), span: span) }
  }

  /// The expression for the instants of a value; nil unless it is a timestamp of a time-series table.
  @inline(never)
  private func instants(of expression: Expression) throws -> Expression? {
    try NestingLimit.checkStack()
    if let index = binder.column(expression) { return instants(ofColumn: index, at: expression.span) }
    if case .over(let call, let clause) = expression.kind {
      return try instants(of: call).map { Expression(.over($0, try window(clause)), span: expression.span) }
    }
    if case .filtered(let call, let condition) = expression.kind {
      return try instants(of: call).map {
        Expression(.filtered($0, where: try value(condition)), span: expression.span)
      }
    }
    return try onInstants(expression) { operandUse(of: $0) == .choosing }
  }

  private func operandUse(of name: String) -> OperandUse? {
    QueryFunction(rawValue: name)?.operandUse
      ?? (binder.lowerer.function(named: name) as? BuiltinFunction)?.declaration.operandUse
  }

  /// The call of an accepted function, with instants as its first argument.
  private func onInstants(_ expression: Expression, accepts: (_ function: String) -> Bool) throws -> Expression? {
    guard let call = PlainCall(expression), accepts(call.name), let first = call.arguments.first,
      call.arguments.count <= 2, call.arguments.dropFirst().allSatisfy({ $0.integerLiteral != nil }),
      let own = try instants(of: first)
    else { return nil }
    let arguments: [Argument] = ([own] + call.arguments.dropFirst()).map { Argument(value: $0) }
    return Expression(
      .call(Expression(.name(Name(call.name)), span: expression.span), arguments), span: expression.span)
  }

  private func window(_ written: OverClause) throws -> OverClause {
    var clause: OverClause = written
    clause.partition = try written.partition.map { try instants(of: $0) ?? value($0) }
    clause.order = try written.order.map { try sortKey($0, of: $0.expression) }
    return clause
  }

  private func converted(_ times: Expression, to form: SeriesOperation, for written: Expression? = nil) -> Expression {
    operators.call(form, times, Expression(.constant(.null)), for: written ?? times)
  }

  /// The call before `filter` or `over` has to stay a call of its function.
  @inline(never)
  private func callWithValues(_ part: Expression) throws -> Expression {
    switch part.kind {
    case .over(let call, let clause): Expression(.over(try callWithValues(call), try window(clause)), span: part.span)
    case .filtered(let call, let condition):
      Expression(.filtered(try callWithValues(call), where: try value(condition)), span: part.span)
    default: try part.replacingOperands(by: value)
    }
  }

  @inline(never)
  private func value(_ part: Expression) throws -> Expression {
    guard binder.column(part) == nil else { return part }
    if let own = try instants(of: part) { return converted(own, to: .localTime, for: part) }
    if let measure = try onInstants(part, accepts: { operandUse(of: $0) == .measuring }) { return measure }
    switch part.kind {
    case .select, .exists, .quantified, .lambda, .metacode: return part
    case .binary(let operation, let left, let right) where operation.level == .comparison || operation == .subtract:
      let (first, second): (Expression?, Expression?) = (try instants(of: left), try instants(of: right))
      if let first, let second { return Expression(.binary(operation, first, second), span: part.span) }
      guard operation == .subtract, first != nil && right.isSubquery || second != nil && left.isSubquery else { break }
      let difference: Expression.Kind = .binary(
        operation, first ?? converted(left, to: .instant), second ?? converted(right, to: .instant))
      return converted(Expression(difference, span: part.span), to: .localTime, for: part)
    case .over, .filtered: return try callWithValues(part)
    default:
      guard let call = PlainCall(part), call.name == "count", call.arguments.count == 1,
        let distinct = try onInstants(call.arguments[0], accepts: { $0 == "distinct" })
      else { break }
      return try part.replacingOperands { _ in distinct }
    }
    return try part.replacingOperands(by: value)
  }
}

extension QuerySource {
  /// Lets the tables that come from time-series tables carry their instants.
  func keepInstants() {
    switch self {
    case .table(let node, _): node.keepInstants()
    case .join(let join): [join.left, join.right].forEach { $0.keepInstants() }
    }
  }
}

extension Node {
  fileprivate func keepInstants() {
    switch self {
    case let node as CommonTableNode: node.query.keepInstants()
    case let node as TimeSeriesQueryNode where !node.query.isExec: node.noteInstants()
    case let node as TimeSeriesTableNode: node.keepsInstants = true
    case let node as QueryNode where !node.statement.isExec: node.plans.keepsInstants = true
    default: break
    }
  }
}

extension QueryResult {
  mutating func removeInstants() {
    for index in names.indices.reversed() where InstantColumn.isName(names[index]) {
      names.remove(at: index)
      columns.remove(at: index)
    }
  }
}
