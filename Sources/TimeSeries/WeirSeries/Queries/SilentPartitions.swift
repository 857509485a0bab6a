import WeirSyntax
import WeirTables

extension QueryBinding {
  /// Applies the rules for aggregates that find no row or no value.
  func settlingEmptyInput(of query: WindowedQuery, in found: WindowTable) throws -> WindowTable {
    if statement.window != nil, !windowRules.showsWindowsWithoutValues { return try withoutNullWindows(query, found) }
    guard statement.window == nil, source.areTags(keyColumns), !context.owner.legacy.settlesEmptyInputByCounts else {
      return try addingSilentPartitions(to: found, of: query)
    }
    var table = found
    let counts = found.starts.indices.map { query.findsNoValue(in: found, at: $0) ? 0 : 1 }
    if counts.contains(0) {
      try table.repeatWindows(counts)
    } else if !keys.isEmpty || found.starts.count != 1 {
      return try addingSilentPartitions(to: found, of: query)
    } else if case .table = source.kind, let snapshot = source.snapshot, snapshot.tables.count == 1 {
      // A table has its tags also where it has no row.
      for (index, wanted) in query.values.enumerated() {
        guard let tag = tagColumn(wanted.value, query) else { continue }
        table.values[index] = try snapshot.childRows(snapshot.tables, now: context.now).columns[tag]
      }
    }
    return table
  }

  /// Leaves out the windows in which all aggregates are null, if one of them is `first` or `last`. A count, `last_row`
  /// and a key of the partition or state keep all windows.
  private func withoutNullWindows(_ query: WindowedQuery, _ found: WindowTable) throws -> WindowTable {
    let functions: [AggregateFunction] = query.program.aggregates.map(\.function)
    guard functions.contains(.first) || functions.contains(.last),
      !functions.contains(where: { $0.isCount || $0 == .lastRow })
    else { return found }
    var results: [Vector] = []
    for (wanted, known) in zip(query.values, found.values) {
      switch wanted.value {
      case .start, .end, .duration: continue
      case .column: if !keys.isEmpty, tagColumn(wanted.value, query) != nil { return found }
      case .partition, .tag, .state: return found
      case .aggregate, .script:
        guard let known, known.hasNull else { return found }
        results.append(known)
      }
    }
    var table: WindowTable = found
    try table.repeatWindows(found.starts.indices.map { row in results.allSatisfy { $0.isNull(at: row) } ? 0 : 1 })
    return table
  }

  /// The column of the source that a value shows, if that is a tag or `tbname`.
  private func tagColumn(_ value: WindowValue, _ query: WindowedQuery) -> Int? {
    guard case .column(let input, _) = value, let column = query.encoder.inputs[input].column else { return nil }
    return column >= source.valueCount ? column : nil
  }

  /// Adds the partitions whose tables have no matching rows, with a count of 0, after the others.
  ///
  /// That holds for a query with `count` and without windows, whose keys are tags or `tbname`.
  /// - Source: TDengine, `tests/system-test/2-query/group_partition.py`.
  private func addingSilentPartitions(to found: WindowTable, of query: WindowedQuery) throws -> WindowTable {
    guard statement.window == nil, !context.owner.legacy.omitsEmptyPartitions, let snapshot = source.snapshot,
      found.partitionCount < snapshot.tables.count, !keyColumns.isEmpty,
      source.areTags(keyColumns),
      context.owner.legacy.settlesEmptyInputByCounts
        ? query.program.aggregates.contains(where: \.function.isCount)
        : statement.computedExpressions.contains(where: { $0.calledFunctions.contains("count") })
    else { return found }
    let children = try snapshot.childRows(try tablesByTags(snapshot), now: context.now)
    guard children.count > found.partitionCount else { return found }
    let all = try zip(found.keys, keys).map { try Vector.concatenated([$0, $1.expression.values(children)]) }
    let firsts = try RowGrouping.make(seriesKeys: all).firstRows.filter { $0 >= found.partitionCount }
    guard !firsts.isEmpty else { return found }
    let (silent, zeros) = (firsts.map { $0 - found.partitionCount }, [Word](repeating: 0, count: firsts.count))
    func padded(_ column: Vector) throws -> Vector {
      try column.gather(Array(0..<column.count) + silent.map { _ in -1 })
    }
    var table = found
    table.keys = try all.map { try $0.gather(Array(0..<found.partitionCount) + firsts) }
    let order = [Word](repeating: -1, count: found.partitionCount) + silent.map { Word($0) }
    table.firstRows = try [FixedVector(words: order) as Vector] + found.firstRows.map(padded)
    table.offsets += silent.indices.map { found.starts.count + $0 + 1 }
    table.starts += zeros
    table.ends += zeros
    table.values = try zip(query.values, found.values).map { wanted, known -> Vector? in
      guard let known else { return nil }
      if case .aggregate(let index) = wanted.value, query.program.aggregates[index].function.isCount {
        return try Vector.concatenated([known, FixedVector(words: zeros)])
      }
      if let tag = tagColumn(wanted.value, query) {
        return try Vector.concatenated([known, children.columns[tag].gather(silent)])
      }
      return try padded(known)
    }
    return table
  }

  /// The tables for which all conditions on tags hold, also those that are tested row by row.
  private func tablesByTags(_ snapshot: SeriesSnapshot) throws -> [Int] {
    func parts(_ condition: Expression) -> [Expression] {
      if case .tuple(let members) = condition.kind, members.count == 1, let inner = members[0] { return parts(inner) }
      return condition.conjuncts.count == 1 ? [condition] : condition.conjuncts.flatMap(parts)
    }
    var tables = snapshot.tables
    for condition in statement.conditions.flatMap(parts) {
      let scope = RowScope(source, hasWindow: false, bounds: bounds.range)
      let bound = binder.condition(try context.binder(scope).bind(condition))
      guard source.areTags(scope.named) else { continue }
      tables = try bound.trueRows(in: try snapshot.childRows(tables, now: context.now)).map { tables[$0] }
    }
    return tables
  }
}

extension WindowedQuery {
  /// Whether an aggregate gives 0 for no rows, so that a query without keys has a row then.
  func countsNothing(_ legacy: LegacyRules) -> Bool {
    legacy.settlesEmptyInputByCounts
      ? countsRows && keys.isEmpty : program.aggregates.contains(where: \.function.isCount)
  }

  /// Whether the query asks only for `first`, `last` and columns of their rows, and finds no row. It has none then.
  func findsNoValue(in table: WindowTable, at row: Int) -> Bool {
    values.contains { if case .aggregate = $0.value { true } else { false } }
      && zip(values, table.values).allSatisfy { wanted, known in
        if case .column(_, pickedBy: nil) = wanted.value { return true }
        guard case .aggregate(let index) = wanted.value else { return false }
        let kind = program.aggregates[index].kind
        return (kind == .first || kind == .last) && known?.isNull(at: row) == true
      }
  }
}

extension AggregateFunction {
  fileprivate var isCount: Bool {
    if case .whole(let function) = self { function.kind == .hyperloglog } else { self == .count || self == .countRows }
  }
}
