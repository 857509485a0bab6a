import WeirRuntime
import WeirSyntax
import WeirTables

extension UnreadRows {
  /// At least the rows for which all predicates hold.
  /// - Parameter firstColumn: the index in the plan of the first column.
  func rows(
    where predicates: [Predicate], firstColumn: Int, first: Int? = nil, name: String?, _ frame: Frame
  ) throws -> SourceRows {
    let bounds: [RowBound] = try predicates.compactMap { predicate in
      guard let test = try predicate.test(of: shape, firstColumn: firstColumn, frame) else { return nil }
      return try ColumnBound.of(test, shape).map { RowBound(bound: $0, followsSeries: test.target.followsSeries) }
    }
    let rows = try rows(within: bounds, first: first)
    frame.session.profile?.note("\(rows.rowCount) time-series rows read")
    return SourceRows(rows, name: name)
  }

  /// The rows that a query on this table alone needs.
  func rows(for query: QueryExecution, name: String?) throws -> SourceRows {
    let predicates = try SplitConditions(query.plan.terms, query.frame).predicates
    return try rows(where: predicates, firstColumn: 0, first: query.firstRowsShown, name: name, query.frame)
  }
}

extension QueryExecution {
  private static let firstRowsClauses: ClauseSet = [.surrounding, .top, .limit, .map]

  /// The limit of a query that only shows columns of its first rows; nil for any other query.
  var firstRowsShown: Int? {
    guard statement.hasOnly(Self.firstRowsClauses),
      statement.limit?.offset == nil, statement.top == nil || statement.limit == nil,
      statement.items.allSatisfy({ $0.expression.isStar || binder.column($0.expression) != nil })
    else { return nil }
    return (statement.top?.count ?? statement.limit?.count)?.integerLiteral
  }
}

extension Frame {
  /// Evaluates a table after `from`. Time-series rows may come as `UnreadRows`.
  package func unreadTable(_ node: Node) throws -> Cell {
    let rows: (any UnreadRows)? =
      try (node as? CommonTableNode)?.unread ?? (node as? TimeSeriesTableNode)?.unreadRows(self)
    guard let rows else { return try (node as? CommonTableNode)?.withInstants(self) ?? table(node) }
    return Cell(object: rows, kind: .resource)
  }

  /// The statement's version of the time-series rows that a value stands for; nil for other values.
  package func unreadRows(of value: borrowing Cell) throws -> (any UnreadRows)? {
    guard value.heapKind == .resource else { return nil }
    guard let source = value.object as? any UnreadRowsSource else { return value.object as? any UnreadRows }
    if let known = statement?.unreadRows.first(where: { $0.source === source }) { return known.rows }
    let rows = try source.unreadRows()
    statement?.unreadRows.append((source, rows))
    return rows
  }
}
