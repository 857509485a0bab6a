import WeirRuntime
import WeirSyntax
import WeirTables

// A select of constants has a row for each matching row, as in standard SQL.
extension QueryExecution {
  /// Whether no item reads a column or aggregates the rows.
  func selectsConstants() throws -> Bool {
    let items: [PlannedItem] = try items()
    guard statement.having == nil,
      try items.allSatisfy({ try !$0.isRowCount && $0.column == nil && $0.value.bound(self).ownColumns.isEmpty })
    else { return false }
    return statement.source == nil || items.allSatisfy { binder.aggregates(in: [$0.value.expression]).isEmpty }
  }

  /// The tuple that a script gets for items whose lengths fit no table; nil for other items, and where rows are needed.
  /// - Precondition: the query has no `from`.
  func tuple(of values: [ItemValue]) throws -> QueryResult? {
    let counts: [Int] = values.compactMap { if case .vector(let vector) = $0.content { vector.count } else { nil } }
    guard let longest = counts.max(), counts.contains(where: { $0 != longest && $0 != 1 }), plan.use == .script,
      statement.hasOnly(.exec)
    else { return nil }
    let members: AnyVector = AnyVector(capacity: values.count)
    for value in values {
      switch value.content {
      case .vector(let vector): members.push(.vector(vector.sharingHeader()))
      case .scalar(let single): members.push(single.cell(at: 0))
      }
    }
    var result: QueryResult = QueryResult()
    result.otherForm = EmbeddedValue(.vector(members))
    return result
  }

  /// Repeats the row of constants for each matching row. An operand and `exists` need only one of them.
  func matchConstants(_ result: inout QueryResult) throws {
    guard result.isScalar || rows.rowCount == 0, let use = plan.use, try selectsConstants() else { return }
    if rows.rowCount == 0, use > .script { return try result.gather([]) }
    guard result.isScalar, use <= .rows, statement.source != nil || rows.rowCount == 0 else { return }
    try result.gather([Int](repeating: 0, count: rows.rowCount))
    result.isScalar = false
  }
}
