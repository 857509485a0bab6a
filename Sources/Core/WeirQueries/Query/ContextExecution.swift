import WeirRuntime
import WeirSyntax
import WeirTables

/// `context by`: every group gives as many rows as it has, groups in the order of their keys.
package final class ContextExecution {
  private let query: QueryExecution
  private let clause: GroupingClause
  private let plan: ContextPlan
  private var keys: [Vector] = []
  /// The groups by number, in the order in which they come.
  private var order: [Int] = []

  init(_ query: QueryExecution, _ clause: GroupingClause) throws {
    self.query = query
    self.clause = clause
    plan = try query.plan.context ?? ContextPlan(query, clause)
    query.plan.context = plan
  }

  func run() throws -> QueryResult {
    let groups = try makeGroups()
    for (column, key) in plan.keyColumns {
      groups.keys[column] = { [keys, order, firstRows = groups.grouping.firstRows] in
        try keys[key].gather(order.map { firstRows[$0] })
      }
    }
    try groups.prepare(plan.usedColumns)
    let evaluation = GroupEvaluation(groups, plan.analysis)
    var result = QueryResult()
    for (item, written) in zip(plan.items, try query.items()) {
      query.place(written, at: result.names.count)
      try append(item, groups, evaluation, to: &result)
    }
    var chosen: [Int]?
    if let positions = try keptPositions(groups, evaluation) {
      try result.gather(positions)
      chosen = positions
    }
    if ContextExecution.keepsSourceOrder(query.statement, clause) {
      let places = chosen.map { positions in positions.map { groups.rows[$0] } } ?? groups.rows
      let back = try places.indices.sortedRows { places[$0] < places[$1] }
      try result.gather(back)
      chosen = chosen.map { positions in back.map { positions[$0] } } ?? back
    }
    if query.partOrder?.tracesRows == true {
      let rows = SourceRows.compose(groups.rows, chosen) ?? []
      query.partOrder?.rows = rows
      if !ContextExecution.keepsSourceOrder(query.statement, clause) {
        query.partOrder?.groupKeys = try keys.map { try $0.gather(rows) }
      }
    }
    return try query.finish(
      &result,
      alignedColumns: { index in
        let column = try groups.column(index)
        return try chosen.map { try column.gather($0) } ?? column
      })
  }

  /// With `limit` alone, or when the hint asks for it, the rows that are kept stay in the order of the table.
  package static func keepsSourceOrder(_ statement: SelectStatement, _ clause: GroupingClause) -> Bool {
    if statement.hasHint("HINT_KEEPORDER") { return true }
    return statement.limit != nil && clause.sort.isEmpty && statement.having == nil
  }

  // MARK: Groups

  /// Groups by the keys, in the order of the keys; inside a group by `csort`, else as the rows come.
  private func makeGroups() throws -> QueryGroups {
    keys = try plan.keys.map { try query.keyColumn($0) }
    do {
      let grouping = try RowGrouping.make(keys: keys, threads: query.session.host.threads)
      order = try SortKernel.order(keys: try keys.map { SortKey(try $0.gather(grouping.firstRows)) })
      return try sortedInside(grouping)
    } catch { throw ScriptError(error, at: clause.span) }
  }

  /// The groups' rows by the keys of `csort`, or only those that the query can show.
  private func sortedInside(_ grouping: RowGrouping) throws -> QueryGroups {
    let sortKeys = try zip(clause.sort, plan.sort).map { item, key in
      SortKey(try query.keyColumn(key), descending: item.isDescending, nullsFirst: item.nulls.map { $0 == .first })
    }
    let threads = query.session.host.threads
    let limit = try GroupLimit(query)
    if let (count, fromEnd) = limit.map({ ($0.count, $0.fromEnd) }), count <= GroupLimit.insertedRowsMax,
      sortKeys.isEmpty ? grouping.groupCount * count < grouping.rowCount : sortKeys.count == 1,
      let first = try grouping.firstRows(count, keys: sortKeys, fromEnd: fromEnd)
    {
      var rows: [Int] = []
      var offsets = [0]
      for group in order {
        let own = first[group * count..<(group + 1) * count].prefix { $0 >= 0 }
        if fromEnd { rows += own.reversed() } else { rows += own }
        offsets.append(rows.count)
      }
      return QueryGroups(query, grouping, rows: rows, offsets: offsets)
    }
    let kept = try limit?.rows(grouping, sortKeys, sorts: false, threads)
    if kept == nil, try grouping.isOrdered(by: sortKeys) { return QueryGroups(query, grouping, order: order) }
    let chosen = try kept.map(grouping.keeping) ?? grouping
    let chosenKeys = try sortKeys.map { key in
      try kept.map { SortKey(try key.vector.gather($0), descending: key.descending, nullsFirst: key.nullsFirst) } ?? key
    }
    var places = [Int32](repeating: 0, count: order.count)
    for (place, group) in order.enumerated() { places[group] = Int32(place) }
    let ids = chosen.ids.pointer(Int32.self)
    let ranked = try FixedVector(.int, count: chosen.rowCount)
    for row in 0..<chosen.rowCount { ranked.pointer(Int32.self)[row] = places[Int(ids[row])] }
    let counts = chosen.counts()
    var offsets = [0]
    for group in order { offsets.append(offsets[offsets.count - 1] + counts[group]) }
    let sorted = try SortKernel.order(keys: [SortKey(ranked)] + chosenKeys, threads: threads)
    return QueryGroups(query, grouping, rows: SourceRows.compose(kept, sorted) ?? sorted, offsets: offsets)
  }

  // MARK: Columns

  private func append(
    _ item: ContextPlan.Item, _ groups: QueryGroups, _ evaluation: GroupEvaluation, to result: inout QueryResult
  ) throws {
    if item.names.count > 1 {
      for (name, column) in zip(item.names, try spread(item, groups, evaluation)) where !name.isEmpty {
        result.append(name, column)
      }
    } else {
      result.append(item.names[0], try values(item, groups, evaluation))
    }
  }

  /// The values of one expression, group after group.
  private func values(_ item: ContextPlan.Item, _ groups: QueryGroups, _ evaluation: GroupEvaluation) throws -> Vector {
    if let column = item.column ?? query.binder.column(item.step.value.expression) { return try groups.column(column) }
    let known = try evaluation.values(of: item.step, widens: false)
    if case .rows(let values)? = known, values.type != .void { return values }
    guard groups.groupCount > 0 else { return try evaluation.column(of: item.step, known) { $1.copy() } }
    if let known, known.isColumnOrScalar, !known.isRows {
      return try known.column(groupCount: groups.groupCount).repeatedRuns(groups.offsets)
    }
    var column = ColumnBuilder(capacity: groups.rowCount)
    try evaluation.forEachGroup(item.step, known) { try column.add($1, count: groups.range($0).count) }
    return try column.finish()
  }

  private func spread(
    _ item: ContextPlan.Item, _ groups: QueryGroups, _ evaluation: GroupEvaluation
  ) throws -> [Vector] {
    var columns = item.names.map { _ in ColumnBuilder(capacity: groups.rowCount) }
    let step = try plan.analysis.withoutRole(item.step, query.binder)
    try evaluation.forEachGroup(step, try evaluation.values(of: step, widens: false)) { group, value in
      let members = try ItemValue.members(value, count: columns.count, step.value.span)
      guard members.count == columns.count else {
        throw KernelError.shape("\(columns.count) names for \(members.count) columns")
      }
      for (index, member) in members.enumerated() {
        switch member {
        case .vector(let vector): try columns[index].add(.vector(vector), count: groups.range(group).count)
        case .scalar(let single): try columns[index].add(single.cell(at: 0), count: groups.range(group).count)
        }
      }
    }
    return try columns.map { try $0.finish() }
  }

  // MARK: Rows that stay

  /// The positions that `having`, `top` and `limit` leave; nil for all. A scalar of `having` keeps or drops its group.
  private func keptPositions(_ groups: QueryGroups, _ evaluation: GroupEvaluation) throws -> [Int]? {
    let statement = query.statement
    guard statement.having != nil || statement.top != nil || statement.limit != nil else { return nil }
    let mask = try plan.having.map { having in
      let values = try values(having, groups, evaluation)
      do { return try SelectionVector.mask(.vector(values), count: values.count) } catch {
        throw ScriptError(error, at: having.step.value.span)
      }
    }
    var kept: [Int] = []
    for group in 0..<groups.groupCount {
      let range = groups.range(group)
      if let mask {
        let positions = range.filter { mask[$0] }
        kept += positions[try query.rowRange(positions.count)]
      } else {
        let part = try query.rowRange(range.count)
        kept += range.lowerBound + part.lowerBound..<range.lowerBound + part.upperBound
      }
    }
    return kept
  }
}
