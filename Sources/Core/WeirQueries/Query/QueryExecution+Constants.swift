import WeirRuntime
import WeirSyntax

// A select of constants has one row in DolphinDB, and a row for each matching row in standard SQL.
extension QueryExecution {
  /// Whether no item reads a column or aggregates the rows.
  func selectsConstants() throws -> Bool {
    let items: [PlannedItem] = try items()
    guard statement.having == nil,
      try items.allSatisfy({ try !$0.isRowCount && $0.column == nil && $0.value.bound(self).ownColumns.isEmpty })
    else { return false }
    return statement.source == nil || items.allSatisfy { binder.aggregates(in: [$0.value.expression]).isEmpty }
  }

  /// Removes the row of constants if no row matches and the use of the query allows it. Warns where one row stands for
  /// another number of rows.
  func matchConstants(_ result: inout QueryResult) throws {
    guard result.rowCount != rows.rowCount, let use = plan.use, try selectsConstants() else { return }
    if rows.rowCount == 0, use > .script { return try result.gather([]) }
    guard result.isScalar, use <= .rows,
      try rows.rowCount == 0 || !statement.isDistinct && rowRange(rows.rowCount).count > 1
    else { return }
    try session.reportHabit(
      .constantRow, at: statement.span, "a select of constants gives one row, however many rows match",
      hint: "select a column too, or test for rows with `exists`")
  }
}
