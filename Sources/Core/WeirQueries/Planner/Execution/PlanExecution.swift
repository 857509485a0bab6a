import WeirRuntime
import WeirSyntax
import WeirTables

/// Runs a `LogicalPlan`.
package struct PlanExecution {
  let frame: Frame
  /// The number of rows above which an inner join is a memory error.
  let pairsMax: Int

  package init(_ frame: Frame, pairsMax: Int = .max) {
    self.frame = frame
    self.pairsMax = pairsMax
  }

  /// An estimate for a row of a join: its key and ids, the row numbers of both sides, and a value.
  private static let bytesOfJoinedRow = 40

  private var session: SessionContext { frame.session }

  package func rows(_ plan: LogicalPlan) throws -> RowSet {
    try session.step(stepName(plan)) {
      let rows: RowSet
      switch plan.step {
      case .table(let source):
        do { rows = try tableRows(source, plan) } catch { throw ScriptError(error, at: source.span) }
      case .join(let join, let left, let right):
        do { rows = try joinedRows(join, left, right, plan) } catch { throw ScriptError(error, at: join.source.span) }
      case .innerJoin(let inputs, let keys):
        var join = InnerJoinExecution(self, keys: keys, filters: plan.filters)
        rows = try plan.movedConditions.reduce(try join.rows(of: inputs)) { rows, condition in
          condition.failure.isRaised ? try RowFilter.applyAsWritten(condition, to: rows, frame) : rows
        }
      }
      session.profile?.add(rows: rows.rowCount)
      return rows
    }
  }

  private func stepName(_ plan: LogicalPlan) -> String {
    switch plan.step {
    case .table(let source): QuerySource.stepName(source.name)
    case .join(let join, _, _): join.method == .cross ? "cross join" : "join \(join.method.rawValue)"
    case .innerJoin: "inner join"
    }
  }

  /// The rows of a plan that has further conditions.
  package func rows(_ plan: LogicalPlan, where predicates: [Predicate]) throws -> RowSet {
    guard !predicates.isEmpty else { return try rows(plan) }
    var plan = plan
    plan.filters += predicates
    return try rows(PushFilters.apply(to: plan))
  }

  /// The rows of its largest table, without the partitions that conditions exclude.
  func rowsEstimate(_ plan: LogicalPlan) throws -> Int {
    switch plan.step {
    case .table(let source):
      guard case .segments(let view) = source.kind, !plan.filters.isEmpty else { return source.tableRowsMax }
      do {
        let tests = try PartitionPruning.tests(plan.filters, view, firstColumn: plan.columns.lowerBound, frame)
        return try PartitionPruning.partitions(view, tests, session).reduce(0) { $0 + view.rowCount(of: $1) }
      } catch { throw ScriptError(error, at: source.span) }
    case .join(_, let left, let right): return max(try rowsEstimate(left), try rowsEstimate(right))
    case .innerJoin(let inputs, _): return try inputs.map(rowsEstimate).max() ?? 0
    }
  }

  private func tableRows(_ source: OpenSource, _ plan: LogicalPlan) throws -> RowSet {
    let first = plan.columns.lowerBound
    let rows: SourceRows
    switch source.kind {
    case .rows(let all): rows = all
    case .unread(let table): rows = try table.rows(where: plan.filters, firstColumn: first, name: source.name, frame)
    case .segments(let view):
      let tests = try PartitionPruning.tests(plan.filters, view, firstColumn: first, frame)
      let segments = try SegmentSource(view, name: source.name, tests, session)
      segments.noteShare(in: session.profile)
      rows = try segments.rows()
      if let attempt = session.attempt, let streams = attempt.streamsJoins {
        try attempt.require(bytes: rows.rowCount * PlanExecution.bytesOfJoinedRow, if: streams)
      }
    case .subquery(let table):
      let implied = plan.filters.compactMap { $0.implied { .column($0 - first) } }
      rows = try table.rows(source.layout, implied: implied, unread: plan.unreadColumns)
    case .join: preconditionFailure("a join is not a table")
    }
    if plan.filters.contains(where: \.isWritten) { session.access?.rowsScanned += rows.rowCount }
    let all = RowSet(rows, firstColumn: first, label: source.name ?? "a table", session.host.threads)
    return try RowFilter.apply(plan.filters, to: all, frame)
  }

  private func joinedRows(
    _ join: LogicalPlan.Join, _ left: LogicalPlan, _ right: LogicalPlan, _ plan: LogicalPlan
  ) throws -> RowSet {
    let leftRows = try rows(left)
    // A left join needs no right row whose key the left side lacks.
    let isFiltered = join.conditions != nil && (join.method == .left || join.method == .leftFirst)
    let keys = (isFiltered ? join.keys : []).compactMap { key -> Predicate? in
      guard let column = key.left.column, key.right.column != nil else { return nil }
      return Predicate(implied: key.right, among: KeySet(leftRows, column: column))
    }
    let rightRows = try rows(right, where: keys)
    // These joins may call functions of the script.
    if join.conditions == nil || join.source.window != nil { session.attempt?.noteEffects() }
    let joined = try join.source.joined(
      try leftRows.sourceRows(left.layout, in: .rows, frame), try rightRows.sourceRows(right.layout, in: .rows, frame),
      join.terms, frame)
    let label = "\(leftRows.label), \(rightRows.label)"
    let all = RowSet(joined, firstColumn: plan.columns.lowerBound, label: label, session.host.threads)
    return try RowFilter.apply(plan.filters, to: all, frame)
  }
}

extension PartitionPruning {
  /// The tests that follow from predicates over the columns of a view.
  /// - Parameter firstColumn: the index in the plan of the view's first column.
  package static func tests(
    _ predicates: [Predicate], _ view: any PartitionView, firstColumn: Int, _ frame: Frame
  ) throws -> [Test] {
    try predicates.compactMap { predicate -> Test? in
      if predicate.keys != nil {
        guard let column = predicate.value.column, view.takesBounds || isLevel(column - firstColumn, view) else {
          return nil
        }
        return try predicate.test(of: view.shape, firstColumn: firstColumn, frame)
      }
      guard let test = try predicate.test(of: view.shape, firstColumn: firstColumn, frame) else { return nil }
      // Time-series tables round a number that they compare with a FLOAT.
      if test.target.followsSeries, view.shape.columns[test.target.column].type == .float { return nil }
      // Only `where` itself has to be a test that the partitions understand.
      if predicate.role == .filter { return test }
      return try frame.tolerating { try partitions(view, [test], frame.session) }.map { _ in test }
    }
  }
}
