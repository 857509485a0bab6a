import WeirRuntime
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
  /// Whether the statement has a join or a subquery.
  private let isCompound: Bool

  /// - Parameter words: all words of the statement.
  init(
    _ statement: DeleteStatement, table: Node, qualifier: String?, source: QuerySource?, scope: Scope,
    words: NameCollector, span: SourceSpan
  ) {
    self.statement = statement
    self.table = table
    self.qualifier = qualifier
    self.source = source
    self.scope = scope
    var query = SelectStatement(span: span)
    query.source = statement.alias.map { TableSource(.table(statement.table), alias: $0, span: span) }
    query.conditions = statement.conditions
    if let grouping = statement.grouping {
      query.grouping = [grouping]
      query.having = statement.having
      query.items = [SelectItem(expression: Expression(.quotedColumn(RowNumberColumn.name)))]
    }
    plans = QueryPlans(query, scope, names: words.names)
    isCompound = source != nil || words.hasSubquery
    plans.changeGuard = ChangeGuard(conditions: statement.conditions + [statement.having].compactMap(\.self), at: span)
    super.init(span: span)
  }

  override func run(_ frame: Frame) throws -> Completion {
    try frame.session.changingRows {
      try frame.session.countingMatches {
        try frame.running(at: span) { try frame.inStatement(if: isCompound) { try change(frame) } }
      }
    }
    return .normal
  }

  private func change(_ frame: Frame) throws {
    let value = isCompound ? try frame.table(table) : try table.eval(frame)
    frame.noteChange(of: value)
    do {
      try ColumnArguments.requireRead(of: value, for: .delete(statement), scope, frame.session)
      try source?.requireFirst(value, of: "delete", frame)
      try source?.requireEqualOrLeftJoin()
      if let segmented = value.segmentedTable {
        try plans.subqueryResults.inRun { try delete(from: segmented, frame) }
        return try frame.session.didErase(from: value)
      }
      guard let table = value.table else {
        throw ScriptError(
          .type, "`delete` takes rows from a table, got \(ValueDescription.short(value))", at: self.table.span)
      }
      let isPlain = !isCompound && statement.grouping == nil
      let removed =
        try isPlain
        ? plans.withKey(of: table, name: qualifier, frame) { try table.removeRow(withKey: $0, count: $1) } : nil
      frame.session.matchedRowCount =
        try removed
        ?? table.removeRows { snapshot in
          defer { if isCompound { frame.statement?.endReading() } }
          let rows: SourceRows = SourceRows(snapshot, of: table, name: qualifier)
          return try plans.subqueryResults.inRun { try chosenRows(of: rows, isPartitioned: false, frame) }
        }
    } catch { throw placed(error) }
  }

  private func delete(from table: any SegmentedTable, _ frame: Frame) throws {
    let chooser = PartitionChooser(table, plans, frame)
    let choose = { try chooser.partitions(of: $0, name: self.qualifier, prunes: self.source == nil) }
    frame.session.matchedRowCount = 0
    if let table = table as? DatabaseTable { return try delete(from: table, choosing: choose, frame) }
    try table.update(.delete, choosing: choose) { snapshot in
      let chosen = try chosenRows(of: SourceRows(snapshot, name: qualifier), isPartitioned: true, frame)
      let kept = chosen.map { RowOrder.others(than: $0, below: snapshot.rowCount) } ?? []
      frame.session.matchedRowCount = snapshot.rowCount - kept.count
      return kept
    }
  }

  private func delete(
    from table: DatabaseTable, choosing choose: (any PartitionView) throws -> [Int], _ frame: Frame
  )
    throws
  {
    var count = 0
    try table.edit(.delete, choosing: choose) { editor in
      if source == nil { try editor.narrow { try plans.narrowed($0, name: qualifier, frame) } }
      let change = StoredChange(editor, name: qualifier, plans, frame) { partition, rows, _ in
        // A join may meet a row several times.
        let gone: [Int]? = rows?.reduce(into: []) { if $0.last != $1 { $0.append($1) } }
        count += gone?.count ?? partition.rowCount
        return .delete(gone)
      }
      try change.run(isJoined: source != nil) { rows, _ in ([], try chosenRows(of: rows, isPartitioned: true, frame)) }
      ChangeCounts.report(count)
    }
    frame.session.matchedRowCount = count
  }

  /// The rows of the table that go; nil for all. In a join a row can be met more than once, and -1 stands for none.
  /// - Parameter isPartitioned: the conditions have chosen partitions already.
  private func chosenRows(of own: SourceRows, isPartitioned: Bool, _ frame: Frame) throws -> [Int]? {
    var rows = try source?.rows(frame, first: own) ?? own
    if statement.grouping == nil {
      let execution = QueryExecution(try plans.plan(changing: rows, frame, isPartitioned: isPartitioned), rows, frame)
      try execution.filterSource()
      try plans.changeGuard?.checkNulls(execution)
      return execution.rows.parts[0]
    }
    // `context by … having`: the rows that `having` leaves.
    rows.append(RowNumberColumn.name, try RowNumberColumn.make(for: rows))
    let query = QueryExecution(try plans.plan(changing: rows, frame, isPartitioned: isPartitioned), rows, frame)
    try plans.changeGuard?.checkNulls(before: query)
    return try RowNumberColumn.rows(try query.run().columns[0])
  }
}
