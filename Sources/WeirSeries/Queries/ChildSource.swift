import WeirSyntax
import WeirTables

extension SeriesSource {
  /// The tags and names of all children, where a query asks for nothing else: those without rows belong to its answer.
  /// - Returns: nil for any other query.
  /// - Throws: `.value` for `select tags` with aggregates, or of a table without tags.
  func children(for statement: SelectStatement, _ context: QueryContext) throws -> SeriesSource? {
    guard let snapshot, superTable != nil, statement.isDistinct || statement.readsTags, statement.window == nil,
      statement.grouping.isEmpty,
      !statement.items.contains(where: { $0.expression.isStar || $0.expression.hasAggregate })
    else {
      if statement.readsTags { throw KernelError.value("`select tags` gives tags and `tbname` of child tables") }
      return nil
    }
    let rows = try snapshot.childRows(snapshot.tables, now: context.now)
    let children = SeriesSource(
      Array(columns[valueCount...]), Array(rows.columns[valueCount...]), count: rows.count, precision)
    // A column that is no tag is not found among these.
    guard let binding = try? QueryBinding(statement, children, context), (try? ProjectionQuery(binding)) != nil else {
      return nil
    }
    return children
  }
}
