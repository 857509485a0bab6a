import WeirRuntime
import WeirSyntax
import WeirTables

extension QueryExecution {
  /// The minimum number of rows for a `FilteredScan`, which makes no list of the selected rows.
  private static var scanRowsMin: Int { Shortcut.mergedAggregates.threshold(200_000) }

  /// Aggregates of what conditions leave of many rows, in one pass over them; nil for any other query.
  func aggregatesOfFilteredRows() throws -> QueryResult? {
    guard rows.rowCount >= QueryExecution.scanRowsMin, statement.grouping.isEmpty,
      !statement.conditions.isEmpty || source.columns.first?.stored?.rows.hasMarkedRows == true,
      source.keyed == nil, source.parts.count == 1, source.parts[0] == nil, let merging = try MergePlan.of(self),
      !statement.conditions.isEmpty || !merging.picksRows,
      let query = try MaskedScan(self)?.query ?? (statement.conditions.isEmpty ? nil : self),
      let (values, columns) = try query.scanned(merging)
    else { return nil }
    return try query.aggregates(merging, values, of: columns, try ChainReader(query).lastChains(plan.conditions))
  }

  /// Adds the aggregates of partitions with deleted rows, for a query without groups that has selected all rows.
  /// - Returns: false, with nothing done, for other queries and partitions.
  func addMaskedAggregates(_ merging: MergePlan, to partial: PartialAggregates) throws -> Bool {
    guard statement.grouping.isEmpty, !merging.picksRows,
      let query = try MaskedScan(self)?.query, let (values, columns) = try query.scanned(merging),
      let mask = try query.conditions([], [])
    else { return false }
    session.profile?.note("with a mask of deleted rows")
    let found = try FilteredScan(mask, columns: columns, values: values).run(session.host.threads)
    try session.checkCancellation()
    try partial.add(found.values)
    return true
  }

  /// The results of a scan, and their arguments; nil unless all of these are chains.
  private func scanned(_ merging: MergePlan) throws -> (values: [FilteredScan.Value], columns: [ElementChain])? {
    let reader = ChainReader(self)
    var columns: [ElementChain] = []
    var values: [FilteredScan.Value] = []
    for aggregation in merging.aggregations {
      guard let form = aggregation.form else { return nil }
      let first = columns.count
      for argument in aggregation.arguments {
        guard let chain = try reader.chain(argument.expression) else { return nil }
        columns.append(chain)
      }
      let own = Array(first..<columns.count)
      values.append(own.isEmpty ? .rowCount : .state(form.state, columns: own))
    }
    return (values, columns)
  }

  /// - Parameter chains: the last of the conditions.
  private func aggregates(
    _ merging: MergePlan, _ values: [FilteredScan.Value], of columns: [ElementChain], _ chains: [ElementChain]
  ) throws -> QueryResult? {
    let partial = PartialAggregates(merging)
    let isMasked: Bool = firstMask != nil
    let text =
      session.profile == nil || statement.conditions.isEmpty
      ? "aggregates" : "where \(statement.conditions.map { TreePrinter.metacode.text($0) }.joined(separator: ", "))"
    let areLeft = try session.step(text) {
      session.access?.rowsScanned += firstMask?.count ?? rows.rowCount
      session.profile?.note("scan")
      let others = plan.conditions.count - chains.count
      guard let conditions = try conditions(Array(plan.conditions.prefix(others)), chains) else {
        try filter(Array(plan.conditions.suffix(chains.count)))
        session.profile?.add(rows: rows.rowCount)
        return false
      }
      session.profile?.note("scan, with \(isMasked ? "a mask of deleted rows and " : "")the aggregates in one pass")
      let found = try FilteredScan(conditions, columns: columns, values: values).run(session.host.threads)
      try session.checkCancellation()
      try partial.add(found.values)
      session.profile?.add(rows: found.rowCount)
      if found.rowCount == 0 { rows.keep([]) }
      return found.rowCount > 0
    }
    guard areLeft else { return try runPlain() }
    return try partial.merged(frame).map { try run(merged: $0) }
  }

  /// The conditions as chains, preceded by the masks of other conditions. Nil when these have left so few rows that
  /// they were gathered.
  private func conditions(_ others: [PlannedExpression], _ chains: [ElementChain]) throws -> [ElementChain]? {
    guard !others.isEmpty || firstMask != nil else { return chains }
    let count = rows.rowCount
    let mask = try mask(of: others)
    guard rows.rowCount == count, mask.count * QueryExecution.fewShare >= count else {
      keep(mask)
      return nil
    }
    guard let flags = mask.flags else { return chains.isEmpty ? nil : chains }
    if let first = try ElementChain.ofValues(.vector(flags)) { return [first] + chains }
    keep(mask)
    return nil
  }
}
