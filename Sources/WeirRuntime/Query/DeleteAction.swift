import WeirStorage
import WeirSyntax
import WeirTables

/// `delete from t [where …]`, `delete t from ej(t, u, …) [where …]`.
final class DeleteAction: Action {
  let statement: DeleteStatement
  let table: Node
  let qualifier: String?
  /// A join whose first table is the one that loses rows.
  let source: QuerySource?
  let scope: Scope
  /// Of the query that finds the rows.
  private let plans: QueryPlans

  /// - Parameter names: all words of the statement.
  init(
    _ statement: DeleteStatement, table: Node, qualifier: String?, source: QuerySource?, scope: Scope,
    names: Set<String>, span: SourceSpan
  ) {
    self.statement = statement
    self.table = table
    self.qualifier = qualifier
    self.source = source
    self.scope = scope
    var query = SelectStatement(span: span)
    query.conditions = statement.conditions
    if let grouping = statement.grouping {
      query.grouping = [grouping]
      query.having = statement.having
      query.items = [SelectItem(expression: Expression(.quotedColumn(RowNumberColumn.name)))]
    }
    plans = QueryPlans(query, scope, names: names)
    plans.changeGuard = ChangeGuard(conditions: statement.conditions + [statement.having].compactMap(\.self), at: span)
    super.init(span: span)
  }

  override func run(_ frame: Frame) throws -> Completion {
    let value = try self.table.eval(frame)
    do {
      try source?.requireFirst(value, of: "delete", frame)
      try source?.requireEqualOrLeftJoin()
      if let segmented = value.segmentedTable {
        try plans.subqueryResults.inRun { try delete(from: segmented, frame) }
        return .normal
      }
      guard let table = value.table else {
        throw ScriptError(
          .type, "`delete` takes rows from a table, got \(ValueDescription.short(value))", at: self.table.span)
      }
      let isPlain = source == nil && statement.grouping == nil
      let removed =
        try isPlain
        ? plans.withKey(of: table, name: qualifier, frame) { try table.removeRow(withKey: $0, count: $1) } : nil
      frame.session.matchedRowCount =
        try removed
        ?? table.removeRows { snapshot in
          var rows = SourceRows(snapshot, name: qualifier)
          if table.kind.overwrites { rows.keyed = KeyedRows(table: table, snapshot: snapshot) }
          return try chosenRows(of: rows, isPartitioned: false, frame)
        }
    } catch { throw placed(error) }
    return .normal
  }

  private func delete(from table: any SegmentedTable, _ frame: Frame) throws {
    let choose = { view in
      try self.source == nil ? self.plans.partitions(of: view, name: self.qualifier, frame) : view.all
    }
    frame.session.matchedRowCount = 0
    if let table = table as? DatabaseTable { return try delete(from: table, choosing: choose, frame) }
    try table.update(.delete, choosing: choose) { snapshot in
      let chosen = try chosenRows(of: SourceRows(snapshot, name: qualifier), isPartitioned: true, frame)
      let kept = Self.rows(below: snapshot.rowCount, without: chosen)
      frame.session.matchedRowCount = snapshot.rowCount - kept.count
      return kept
    }
  }

  private func delete(from table: DatabaseTable, choosing choose: (any PartitionView) throws -> [Int], _ frame: Frame)
    throws
  {
    var count = 0
    try table.edit(.delete, choosing: choose) { editor in
      let change = StoredChange(editor, name: qualifier, plans, frame) { partition, rows, _ in
        let kept = Self.rows(below: partition.rowCount, without: rows)
        count += partition.rowCount - kept.count
        return .keep(kept)
      }
      try change.run(isJoined: source != nil) { rows, _ in ([], try chosenRows(of: rows, isPartitioned: true, frame)) }
    }
    frame.session.matchedRowCount = count
  }

  /// - Parameter gone: nil for all rows.
  private static func rows(below count: Int, without gone: [Int]?) -> [Int] {
    guard let gone else { return [] }
    var isGone = [Bool](repeating: false, count: count)
    for row in gone where row >= 0 && row < count { isGone[row] = true }
    return isGone.indices.filter { !isGone[$0] }
  }

  /// The rows of the table that go; nil for all. In a join a row can be met more than once, and -1 stands for none.
  /// - Parameter isPartitioned: the conditions have chosen partitions already.
  private func chosenRows(of own: SourceRows, isPartitioned: Bool, _ frame: Frame) throws -> [Int]? {
    var rows = try source?.rows(frame, numbersFirstTable: true) ?? own
    if statement.grouping == nil {
      let execution = QueryExecution(try plans.plan(changing: rows, frame, isPartitioned: isPartitioned), rows, frame)
      try execution.filterSource()
      return execution.rows.parts[0]
    }
    // `context by … having`: the rows that `having` leaves.
    rows.append(RowNumberColumn.name, try RowNumberColumn.make(for: rows))
    let plan = try plans.plan(changing: rows, frame, isPartitioned: isPartitioned)
    return try RowNumberColumn.rows(try QueryExecution(plan, rows, frame).run().columns[0])
  }
}
