import WeirSyntax
import WeirTables

extension SeriesSource {
  /// The tags and names of all children, where a query asks for nothing else: those without rows belong to its answer.
  /// - Returns: nil for any other query.
  /// - Throws: `.value` for `select tags` with aggregates, or of a table without tags.
  func children(for statement: SelectStatement, _ context: QueryContext) throws -> SeriesSource? {
    guard let snapshot, superTable != nil, statement.isDistinct || statement.readsTags, statement.window == nil,
      statement.grouping.isEmpty || statement.readsTags && statement.having?.hasAggregate != true,
      !statement.items.contains(where: { $0.expression.isStar || $0.expression.hasAggregate })
    else {
      if statement.readsTags { throw KernelError.value("`select tags` gives tags and `tbname` of child tables") }
      return nil
    }
    let rows = try snapshot.childRows(snapshot.tables, now: context.now)
    var tags = Array(columns[valueCount...])
    var values = Array(rows.columns[valueCount...])
    if !statement.grouping.isEmpty {
      // The rows of a group need a time.
      tags.insert(Column(name: "", table: nil, type: .timestamp, isListed: false), at: 0)
      values.insert(try Vector.repeating(.integer(0), .time, count: rows.count), at: 0)
    }
    let children = SeriesSource(tags, values, count: rows.count, precision)
    // A column that is no tag is not found among these.
    guard let binding = try? QueryBinding(statement, children, context) else { return nil }
    if statement.grouping.isEmpty { return (try? ProjectionQuery(binding)) == nil ? nil : children }
    return (try? binding.windowed(hidden: binding.order.expressions)) == nil ? nil : children
  }
}
