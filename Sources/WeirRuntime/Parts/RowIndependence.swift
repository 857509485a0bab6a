import WeirSyntax
import WeirTables

/// The keys by which the rows of a query are independent. Rows that differ in a key may be computed apart: in different
/// parts, buckets or processes.
///
///     if case .keys(let keys) = try RowIndependence(query) { … }  // `group by sym` gives `sym`
///
/// The answer is about the items, the grouping, `having` and the values of the keys of `order by`. The conditions come
/// before them. `distinct`, the sort and a `limit` of all rows come after them.
package enum RowIndependence {
  /// Each row is computed by itself.
  case rows
  /// Rows with equal keys must stay together, and in their order. Each key is computed row by row.
  case keys([PlannedExpression])
  /// All rows must stay together.
  case none

  /// - Parameter query: over the columns of the source, with or without rows.
  package init(_ query: QueryExecution) throws {
    self = .none
    let statement = query.statement
    var words = NameCollector()
    for item in try query.items() { words.visit(item.value.expression) }
    for key in statement.order { words.visit(key.expression) }
    words.visit(statement.having)
    // Each part would see another time, and run the subqueries again.
    guard !statement.isMap, statement.grouping.count <= 1, !words.hasSubquery, !words.names.contains("now"),
      try query.rollCall() == nil
    else { return }
    guard let clause = query.plan.grouping else {
      if statement.having == nil, try query.sortsRowByRow() { self = try RowIndependence.ofItems(query) }
      return
    }
    let keys = query.keys(of: clause).map(\.value)
    guard clause.sets.isEmpty, try clause.kind == .group || clause.kind == .context && query.sortsRowByRow(),
      try (keys.map(\.expression) + clause.sort.map(\.expression)).allSatisfy(query.isColumnOfEachRow)
    else { return }
    self = .keys(keys)
  }

  /// Without groups, the keys are those that all windows of `over` are partitioned by.
  private static func ofItems(_ query: QueryExecution) throws -> RowIndependence {
    var windows: [(call: Expression, clause: OverClause)] = []
    // The value of a window counts as a column of the row.
    let rewriter = TreeRewriter { part in
      guard case .over(let call, let clause) = part.kind else { return nil }
      windows.append((call, clause))
      return clause.partition.first ?? part
    }
    var readsRows = false
    for item in try query.items() {
      guard item.names.count == 1, !item.isRowCount else { return .none }
      let value = try rewriter.rewrite(item.value.expression)
      guard try item.column != nil || query.isOfEachRow(value) else { return .none }
      readsRows = try readsRows || !item.value.bound(query).columns.isEmpty
    }
    guard var common = windows.first?.clause.partition else { return readsRows ? .rows : .none }
    for (call, clause) in windows {
      guard let arguments = PlainCall(call)?.arguments.filter({ !$0.isStar }),
        try (arguments + clause.partition + clause.order.map(\.expression)).allSatisfy(query.isOfEachRow)
      else { return .none }
      let own = try clause.partition.map(query.binder.signature)
      common = try common.filter { try own.contains(query.binder.signature($0)) && query.isColumnOfEachRow($0) }
    }
    return common.isEmpty ? .none : .keys(common.map { PlannedExpression($0) })
  }
}

extension QueryExecution {
  private func rowTerm(_ expression: Expression) throws -> BoundTerm? {
    let term = try BoundTerm(expression, binder, splitsBranches: false)
    return try term.bound.subqueries.isEmpty && term.obstacle(frame) == nil ? term : nil
  }

  fileprivate func isOfEachRow(_ expression: Expression) throws -> Bool { try rowTerm(expression) != nil }

  /// Whether an expression reads a column, and is computed row by row.
  package func isColumnOfEachRow(_ expression: Expression) throws -> Bool {
    try rowTerm(expression)?.bound.columns.isEmpty == false
  }

  /// Whether each key of `order by` is an item, or is computed row by row from the source and the result.
  fileprivate func sortsRowByRow() throws -> Bool {
    let items = try items()
    let names = Set(items.flatMap(\.names).map { $0.lowercased() })
    return try statement.order.map(\.expression).allSatisfy { key in
      let signature = try binder.signature(key)
      if try items.contains(where: { try $0.value.signature(self) == signature }) { return true }
      // A name of the result cannot be bound to the source.
      if try frame.tolerating({ try isColumnOfEachRow(key) }) == true { return true }
      var words = NameCollector()
      words.visit(key)
      // A variable may hold a vector, which sorts by position.
      return binder.isRowwise(key)
        && words.operandNames.allSatisfy { name in
          names.contains(name.lowercased()) || binder.columns.index(of: name) != nil
            || binder.columns.qualifiers.columns(of: name) != nil || words.calledNames.contains(name)
        }
    }
  }
}
