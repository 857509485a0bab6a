import WeirSyntax
import WeirTables

/// Groups whose rows were read part by part.
package struct MergedGroups {
  /// One value per group.
  let keys: [Vector]
  /// For each group the first of the partial groups that it was merged from.
  let firstRows: [Int]
  /// One value per group, by the text of the call.
  var aggregates: [String: Vector]

  var groupCount: Int { firstRows.count }

  func values(of expression: Expression) -> Vector? { aggregates[TreePrinter.metacode.text(expression)] }

  /// Replaces the calls that may be aggregates of the query itself.
  static func replacingCalls(
    in expression: Expression, by replacement: @escaping (Expression) throws -> Expression?
  ) throws -> Expression {
    try TreeRewriter { part in
      switch part.kind {
      case .select, .exists, .quantified, .lambda, .metacode, .over: part
      case .filtered: try replacement(part) ?? part
      default: PlainCall(part) == nil ? nil : try replacement(part)
      }
    }.rewrite(expression)
  }

  /// Evaluates an expression for each group, with the values of the group in place of its aggregates.
  func forEachValue(
    of expression: Expression, _ query: QueryExecution, _ body: (borrowing Cell) throws -> Void
  ) throws {
    var parts: [Vector] = []
    let rest = try Self.replacingCalls(in: expression) { call in
      guard let values = values(of: call) else { return nil }
      parts.append(values)
      return Expression(.quotedColumn("#\(parts.count - 1)"), span: call.span)
    }
    let own = query.plan.columns
    let columns = QueryColumns(names: own.names + parts.indices.map { "#\($0)" }, qualifiers: own.qualifiers)
    columns.subqueryResults = own.subqueryResults
    let bound = try QueryBinder(session: query.session, scope: query.plan.scope, columns: columns).bind(rest)
    let cells = ArgumentList(capacity: columns.names.count)
    for _ in columns.names { cells.push(.missing) }
    for group in 0..<groupCount {
      try query.session.checkCancellation()
      for (index, part) in parts.enumerated() { cells.base[own.names.count + index] = part.cell(at: group) }
      let value = try query.frame.evaluate(bound.node, over: cells.base)
      do { try body(value) } catch { throw ScriptError(error, at: expression.span) }
    }
  }

  /// The result of a query without groups.
  func result(of query: QueryExecution) throws -> QueryResult {
    var items: [ItemValue] = []
    for item in try query.items() {
      if item.names.count == 1, let column = values(of: item.value.expression), !(column is AnyVector) {
        items.append(ItemValue(name: item.names[0], content: .scalar(column)))
        continue
      }
      try forEachValue(of: item.value.expression, query) {
        try ItemValue.spread($0, names: item.names, at: item.value.span, to: &items)
      }
    }
    var result = try QueryResult(items)
    return try query.finish(&result, alignedColumns: nil)
  }
}
