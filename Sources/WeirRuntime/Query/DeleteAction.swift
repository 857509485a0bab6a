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
        try delete(from: segmented, frame)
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
          try chosenRows(of: snapshot, table.kind.overwrites ? table : nil, isPartitioned: false, frame)
        }
    } catch { throw placed(error) }
    return .normal
  }

  private func delete(from table: any SegmentedTable, _ frame: Frame) throws {
    let choose = { view in
      try self.source == nil ? self.plans.partitions(of: view, name: self.qualifier, frame) : view.all
    }
    frame.session.matchedRowCount = 0
    try table.update(.delete, choosing: choose) { snapshot in
      guard let chosen = try chosenRows(of: snapshot, nil, isPartitioned: true, frame) else {
        frame.session.matchedRowCount = snapshot.rowCount
        return []
      }
      var isGone = [Bool](repeating: false, count: snapshot.rowCount)
      for row in chosen where row >= 0 && row < snapshot.rowCount { isGone[row] = true }
      let kept = isGone.indices.filter { !isGone[$0] }
      frame.session.matchedRowCount = snapshot.rowCount - kept.count
      return kept
    }
  }

  /// The rows of the table that go; nil for all. In a join a row can be met more than once, and -1 stands for none.
  /// - Parameters:
  ///   - keyed: the table, when it has a key by which its rows can be found.
  ///   - isPartitioned: the conditions have chosen partitions already.
  private func chosenRows(
    of snapshot: TableSnapshot, _ keyed: Table?, isPartitioned: Bool, _ frame: Frame
  ) throws -> [Int]? {
    var rows = try source?.rows(frame, numbersFirstTable: true) ?? SourceRows(snapshot, name: qualifier)
    if source == nil { rows.keyed = keyed.map { KeyedRows(table: $0, snapshot: snapshot) } }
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
