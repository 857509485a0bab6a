import WeirSyntax
import WeirTables

extension SeriesSource {
  /// The tags and names of the children, where a query asks for nothing else. Those without rows belong to its answer
  /// if it says `tags`, or has `tbname` among the keys of `distinct` or `group by`.
  /// - Returns: nil for any other query.
  /// - Throws: `.value` for `select tags` with aggregates, or of a table without tags.
  func children(for statement: SelectStatement, _ context: QueryContext) throws -> SeriesSource? {
    let isFormer: Bool = context.owner.legacy.listsEmptyTablesByDistinct
    let groupsTables: Bool = !isFormer && superTable != nil && groupsByTable(statement)
    guard let snapshot, superTable != nil, statement.isDistinct || statement.readsTags || groupsTables,
      statement.window == nil,
      statement.grouping.isEmpty || groupsTables || statement.readsTags && statement.having?.hasAggregate != true,
      !statement.items.contains(where: { $0.expression.isStar || $0.expression.hasAggregate })
    else {
      if statement.readsTags { throw KernelError.value("`select tags` gives tags and `tbname` of child tables") }
      return nil
    }
    let listsAll: Bool = isFormer || statement.readsTags || groupsTables || namesTable(statement.items)
    // Only the first and the last row of each table have to be read.
    guard listsAll || snapshot.virtual == nil && !hasSecondKey && Shortcut.topRows.isOn,
      let all = try children(snapshot.tables, of: snapshot, for: statement, context)
    else { return nil }
    guard !listsAll else { return all }
    let ends = try TableScan(snapshot, ticks: TimeBounds().range, endsOnly: true)
    let occupied: Set<Word> = Set(try SourceReader(ends, of: self, [0]).rows().tables)
    return try children(snapshot.tables.filter { occupied.contains(Word($0)) }, of: snapshot, for: statement, context)
  }

  private func namesTable(_ items: [SelectItem]) -> Bool {
    items.contains { $0.columnName?.seriesText == Self.tableName }
  }

  /// Whether a query groups by `tbname`, and has no aggregate, function of the script or name for the time of a row.
  private func groupsByTable(_ statement: SelectStatement) -> Bool {
    guard namesTable(statement.grouping.flatMap(\.keys).map { statement.meaning(of: $0, self) }) else { return false }
    let times: [String] = ["_rowts", "_c0"]
    return statement.rowExpressions.allSatisfy { expression in
      guard expression.isOwn, !expression.hasAggregate else { return false }
      return !expression.hasPart { times.contains($0.tableName?.last.seriesText ?? "") }
    }
  }

  /// Returns nil if the query reads more than tags.
  private func children(
    _ tables: [Int], of snapshot: SeriesSnapshot, for statement: SelectStatement, _ context: QueryContext
  ) throws -> SeriesSource? {
    let rows = try snapshot.childRows(tables, now: context.now)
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
