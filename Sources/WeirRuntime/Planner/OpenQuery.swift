import WeirSyntax
import WeirTables

/// One run of a query whose tables are open. The planner finds its rows, and `QueryExecution` does the rest.
struct OpenQuery {
  let node: QueryNode
  let source: OpenSource
  let frame: Frame
  /// The query over the columns of its source, without rows.
  let shape: QueryExecution

  init(_ node: QueryNode, _ source: QuerySource, _ frame: Frame) throws {
    self.node = node
    self.frame = frame
    self.source = try OpenSource.open(source, frame)
    let layout = self.source.layout
    shape = QueryExecution(try node.plans.plan(for: layout, frame.session), layout, frame)
  }

  /// - Parameters:
  ///   - implied: conditions of the query around, over the columns of the source. Rows that fail them may be left out.
  ///   - items: the items to compute, by their index; nil for all.
  func result(implied: [Predicate] = [], items: [Int]? = nil) throws -> QueryResult {
    switch source.kind {
    case .segments(let view) where !node.needsPlanner: return try result(of: view, implied, items)
    case .rows(let rows) where !node.needsPlanner && (implied.isEmpty || looksUpKeys(rows)):
      frame.session.step(QuerySource.stepName(source.name)) { frame.session.profile?.add(rows: rows.rowCount) }
      return try execution(over: rows, conditionsFrom: 0, items).run()
    default: return try plannedResult(implied, items)
    }
  }

  private func looksUpKeys(_ rows: SourceRows) -> Bool { rows.keyed != nil && !node.statement.conditions.isEmpty }

  private func plannedResult(_ implied: [Predicate], _ items: [Int]?) throws -> QueryResult {
    let split = try SplitConditions(shape.plan.terms, frame)
    let isWhole = split.movedCount == node.statement.conditions.count
    let plan = try LogicalPlan(source, frame).rewritten(
      where: split.predicates + (isWhole ? implied : []), reading: try reads(items), frame)
    let found: RowSet
    do { found = try PlanExecution(frame).rows(plan) } catch {
      // A join may be too large because a condition that failed was skipped.
      guard ScriptError(error, at: source.span).kind == .memory else { throw error }
      throw split.firstError ?? ScriptError(error, at: source.span)
    }
    let order = isWhole && !split.hasFailed ? try NeededOrder(shape) : .rows
    let rows = try found.sourceRows(source.layout, in: order, frame)
    let query = try execution(over: rows, conditionsFrom: split.hasFailed ? 0 : split.movedCount, items)
    query.obstacle = split.obstacle
    return try query.run()
  }

  /// A query on one partitioned table goes partition by partition. Implied conditions only exclude partitions.
  private func result(of view: any PartitionView, _ implied: [Predicate], _ items: [Int]?) throws -> QueryResult {
    let plan = try node.plans.plan(for: source.layout, frame.session, isPartitioned: true)
    let query = QueryExecution(plan, source.layout, frame)
    var tests: [PartitionPruning.Test] = []
    if !implied.isEmpty, try plan.conditions.allSatisfy({ try $0.isOfEachRow(query) }) {
      tests = try PartitionPruning.tests(implied, view, firstColumn: 0, frame)
    }
    let segments = try frame.session.step(QuerySource.stepName(source.name)) {
      let segments = try SegmentSource(view, name: source.name, query, also: tests)
      frame.session.profile.map(segments.describe)
      return segments
    }
    let rest = try query.plan(conditionsFrom: 0, items: items)
    guard node.plans.outer?.isActive == true else { return try SegmentExecution(rest, segments, frame).run() }
    return try QueryExecution(rest, segments.rows(), frame).run()
  }

  /// The clauses that remain for rows that the first conditions have left.
  func execution(over rows: SourceRows, conditionsFrom first: Int, _ items: [Int]? = nil) throws -> QueryExecution {
    let whole = QueryExecution(try node.plans.plan(for: rows, frame.session), rows, frame)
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
  fileprivate var hasSubquery: Bool {
    switch kind {
    case .rows, .segments: false
    case .subquery: true
    case .join(_, _, let left, let right): left.hasSubquery || right.hasSubquery
    }
  }
}
