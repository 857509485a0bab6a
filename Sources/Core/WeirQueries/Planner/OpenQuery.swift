import WeirRuntime
import WeirSyntax
import WeirTables

/// One run of a query whose tables are open. The planner finds its rows, and `QueryExecution` does the rest.
final class OpenQuery {
  let node: QueryNode
  let source: OpenSource
  let frame: Frame
  /// The query over the columns of its source, without rows.
  private(set) var shape: QueryExecution

  init(_ node: QueryNode, _ source: QuerySource, _ frame: Frame) throws {
    self.node = node
    self.frame = frame
    self.source = try OpenSource.open(
      source, first: nil, defersSubqueries: true, for: node.needsPlanner ? nil : node.plans, frame)
    let layout = self.source.layout
    try node.plans.findDayMatches(self.source.dayColumns, of: layout, frame)
    shape = QueryExecution(try node.plans.plan(for: layout, frame.session), layout, frame)
  }

  /// Lets the query leave out the rows of greater ranks.
  func limitRanks(to limit: RankLimit?) {
    shape = QueryExecution(shape.plan.limited(to: limit), source.layout, frame)
  }

  private func plan(for rows: SourceRows, isPartitioned: Bool = false) throws -> QueryPlan {
    try node.plans.plan(for: rows, frame.session, isPartitioned: isPartitioned).limited(to: shape.plan.rankLimit)
  }

  /// - Parameters:
  ///   - implied: conditions of the query around, over the columns of the source. Rows that fail them may be left out.
  ///   - items: the items to compute, by their index; nil for all.
  func result(implied: [Predicate] = [], items: [Int]? = nil, for reader: ResultReader) throws -> QueryResult {
    switch source.kind {
    case .segments(let view) where !node.needsPlanner:
      let (plan, segments) = try segments(of: view, implied, items)
      if node.plans.outer?.isActive == true { return try QueryExecution(plan, segments.rows(), frame).run() }
      return try SegmentExecution.result(plan, segments, frame, for: reader)
    case .rows(let rows) where !node.needsPlanner && (implied.isEmpty || looksUpKeys(rows)):
      frame.session.step(QuerySource.stepName(source.name)) { frame.session.profile?.add(rows: rows.rowCount) }
      let query = try execution(over: rows, conditionsFrom: 0, items)
      if node.plans.outer?.isActive == true { return try query.run() }
      return try QueryExecution.result(query.plan, rows, frame, for: reader)
    case .unread(let table) where shape.firstRowsShown != nil:
      return try execution(over: try table.rows(for: shape, name: source.name), conditionsFrom: 0, items).run()
    default:
      if node.plans.outer?.isActive != true, !node.filtersBySubquery, let rows = try source.probedRows(frame) {
        return try QueryExecution.result(
          try execution(over: rows, conditionsFrom: 0, items).plan, rows, frame, for: reader)
      }
      if try !source.hasLargeSubquery || !canGoInParts(),
        let result = try QueryAttempt.run(
          shape, isSubquery: reader == .query, rowCount: source.tableRowsMax, canGoInParts: canGoInParts,
          body: { try plannedResult(implied, items) })
      {
        return result
      }
      return try parted(implied, items, PartBudget(frame.session)).collected(for: reader)
    }
  }

  func canGoInParts() throws -> Bool {
    guard node.plans.outer?.isActive != true else { return false }
    if case .segments = source.kind, !node.needsPlanner {
      let plan = try plan(for: source.layout, isPartitioned: true)
      return try splitPlan(QueryExecution(plan, source.layout, frame)).obstacle == nil
    }
    guard try splitPlan(shape).obstacle == nil else { return false }
    return try frame.tolerating { try SplitConditions(shape.plan.terms, frame).movedCount }
      == node.statement.conditions.count
  }

  private func splitPlan(_ query: QueryExecution) throws -> SplitPlan {
    try SplitPlan(query, for: .spilling, rowCount: source.tableRowsMax)
  }

  /// - Precondition: `canGoInParts`.
  func parted(_ implied: [Predicate], _ items: [Int]?, _ budget: PartBudget) throws -> PartedQuery {
    if case .segments(let view) = source.kind, !node.needsPlanner {
      let (plan, segments) = try segments(of: view, implied, items)
      return try SegmentExecution(plan, segments, frame).parted(budget)
    }
    let split = try SplitConditions(shape.plan.terms, frame)
    let plan = try LogicalPlan(source, frame).rewritten(
      where: split.predicates + implied, reading: try reads(items), frame)
    let rest = try execution(over: source.layout, conditionsFrom: 0, items)
    let parts = PlanParts(plan, reading: ColumnReads(node.statement, items: try rest.items()), budget, frame)
    return PartedQuery(shape: rest, split: try splitPlan(rest), budget: budget) { inOrder, take in
      do {
        try parts.scan(plan, inOrder: inOrder) { rows in
          try take(try self.execution(over: rows, conditionsFrom: split.hasFailed ? 0 : split.movedCount, items))
        }
      } catch  where ScriptError(error, at: self.source.span).kind == .memory { throw split.firstError ?? error }
    }
  }

  private func looksUpKeys(_ rows: SourceRows) -> Bool { rows.keyed != nil && !node.statement.conditions.isEmpty }

  private func plannedResult(_ implied: [Predicate], _ items: [Int]?) throws -> QueryResult {
    let split = try SplitConditions(shape.plan.terms, frame)
    let isWhole = split.movedCount == node.statement.conditions.count
    let plan = try LogicalPlan(source, frame).rewritten(
      where: split.predicates + (isWhole ? implied : []), reading: try reads(items), frame)
    frame.session.attempt?.streamsJoins = {
      guard try self.frame.tolerating({ try MergePlan.of(self.shape) != nil }) == true else { return false }
      return try PartedJoin(plan, inOrder: NeededOrder(self.shape) != .none, self.frame)?.streams == true
    }
    let found: RowSet
    do { found = try PlanExecution(frame).rows(plan) } catch {
      // A join may be too large because a condition that failed was skipped.
      guard ScriptError(error, at: source.span).kind == .memory, try frame.session.attempt?.canBeGivenUp() != true
      else { throw error }
      throw split.firstError ?? ScriptError(error, at: source.span)
    }
    let order = isWhole && !split.hasFailed ? try NeededOrder(shape) : .rows
    let rows = try found.sourceRows(source.layout, in: order, frame)
    let query = try execution(over: rows, conditionsFrom: split.hasFailed ? 0 : split.movedCount, items)
    query.obstacle = split.obstacle
    return try query.run()
  }

  /// A query on one partitioned table goes partition by partition. Implied conditions only exclude partitions.
  private func segments(
    of view: any PartitionView, _ implied: [Predicate], _ items: [Int]?
  ) throws -> (QueryPlan, SegmentSource) {
    let plan = try plan(for: source.layout, isPartitioned: true)
    let query = QueryExecution(plan, source.layout, frame)
    var tests: [PartitionPruning.Test] = []
    if !implied.isEmpty, try plan.conditions.allSatisfy({ try $0.isElementwise(query) }) {
      tests = try PartitionPruning.tests(implied, view, firstColumn: 0, frame)
    }
    let segments = try frame.session.step(QuerySource.stepName(source.name)) {
      let segments = try SegmentSource(view, name: source.name, query, also: tests)
      frame.session.profile.map(segments.describe)
      return segments
    }
    return (try query.plan(conditionsFrom: 0, items: items), segments)
  }

  /// The clauses that remain for rows that the first conditions have left.
  func execution(over rows: SourceRows, conditionsFrom first: Int, _ items: [Int]? = nil) throws -> QueryExecution {
    let whole = QueryExecution(try plan(for: rows), rows, frame)
    if first == 0, items == nil { return whole }
    return QueryExecution(try whole.plan(conditionsFrom: first, items: items), rows, frame)
  }

  /// The columns that the query may read; nil for all.
  func reads(_ items: [Int]?) throws -> ColumnReads? {
    guard source.hasSubquery else { return nil }
    let all = try shape.items()
    return ColumnReads(node.statement, items: items?.map { all[$0] } ?? all)
  }
}

extension OpenSource {
  /// Whether one of its subqueries is known not to run in memory.
  var hasLargeSubquery: Bool {
    switch kind {
    case .rows, .unread, .segments: false
    case .subquery(let table): table.readsLargeRows
    case .join(_, _, let left, let right): left.hasLargeSubquery || right.hasLargeSubquery
    }
  }

  fileprivate var hasSubquery: Bool {
    switch kind {
    case .rows, .unread, .segments: false
    case .subquery: true
    case .join(_, _, let left, let right): left.hasSubquery || right.hasSubquery
    }
  }
}
