import WeirRuntime
import WeirSyntax
import WeirTables

/// The steps in which a query runs on parts of its rows. Partitioned tables, spilling, `update`, `delete` and Dask all
/// follow this plan, and only move the rows.
///
///     switch try SplitPlan(query, for: .spilling, rowCount: rows).step {
///     case .exchange(let keys): …  // `context by sym` gives `sym`
///     }
///
/// `distinct`, `order by` and a `limit` of all rows follow the last step, and can always be done in parts.
package struct SplitPlan {
  package enum Runner {
    /// The rows fit into memory. A step is split only where that saves time.
    case partitions
    case spilling
    /// `update` and `delete`, whose items are the new values of columns.
    case rewriting
    /// Dask, which cannot spill the values of one aggregate.
    case workers
  }

  package enum Step {
    /// Each row is computed by itself.
    case map
    /// Each part gives partial aggregates, which are merged.
    case combine(MergePlan)
    /// Rows with equal keys are brought together, in their order. Each key is computed row by row.
    case exchange([PlannedExpression])
    /// All rows are needed at once.
    case gather(SplitObstacle)
  }

  /// The step of the conditions, which is a map or a gather; nil without conditions.
  private(set) var filter: Step?
  /// The step of the items, the grouping and `having`.
  package private(set) var step = Step.map
  /// The partial step before an exchange, which leaves the top rows of each group; nil when all rows are needed.
  private(set) var limit: GroupLimit?
  private let query: QueryExecution
  private let runner: Runner
  private let rowCount: Int?

  /// - Parameters:
  ///   - query: over the columns of the source. If it has rows, the first one shows whether their types can be merged.
  ///   - rowCount: of the largest table; nil when it is unknown.
  package init(_ query: QueryExecution, for runner: Runner, rowCount: Int? = nil) throws {
    self.query = query
    self.runner = runner
    self.rowCount = rowCount
    if let obstacle = try tolerating(obstacleOfConditions) {
      filter = .gather(obstacle)
      step = .gather(obstacle)
      return
    }
    if !query.plan.conditions.isEmpty { filter = .map }
    step = try mergePlan().map { .combine($0) } ?? stepWithoutMerging()
    guard runner == .partitions || runner == .spilling else { return }
    limit = try query.frame.tolerating { try GroupLimit(query) } ?? nil
    // The top rows of all are few enough to be brought together.
    if limit?.hasKeys == false { step = .exchange([]) }
  }

  /// The plan for the first part, whose types were unknown before.
  func forPart(_ part: QueryExecution) throws -> SplitPlan {
    var plan = try SplitPlan(part, for: runner, rowCount: rowCount)
    plan.filter = filter
    return plan
  }

  /// Replaces a combine step that the types of the columns, or the order of the rows, do not allow.
  package mutating func dropCombine() throws { step = try stepWithoutMerging() }

  /// The reason why the query cannot run in parts; nil when it can.
  package var obstacle: SplitObstacle? { if case .gather(let obstacle) = step { obstacle } else { nil } }

  /// The keys by which rows may be computed apart, also where the plan merges aggregates.
  func independentKeys() throws -> [PlannedExpression] {
    var own = step
    if case .combine = step { own = try stepWithoutMerging() }
    return if case .exchange(let keys) = own { keys } else { [] }
  }

  /// The steps as `explain` shows them.
  var text: String { text(hasFilter: filter != nil) }

  /// - Parameter hasFilter: whether the query has conditions, which a runner may have applied before it plans.
  package func text(hasFilter: Bool) -> String {
    func by(_ keys: [PlannedExpression]) -> String { keys.isEmpty ? "" : " by " + PlannedExpression.text(keys) }
    var first = hasFilter ? "map, " : ""
    if case .gather? = filter { first = "" }
    return switch step {
    case .map: "map"
    case .combine(let merging): first + "combine" + by(merging.keys)
    case .exchange(let keys): first + (limit.map { $0.text + ", " } ?? "") + "exchange" + by(keys)
    case .gather(let obstacle): first + "gather: " + obstacle.text
    }
  }

  // MARK: Deciding

  /// A query with an error gathers its rows, and then reports it.
  private func tolerating(_ find: () throws -> SplitObstacle?) throws -> SplitObstacle? {
    try query.frame.tolerating(find) ?? SplitObstacle("a part of the query fails", at: query.statement.span)
  }

  private func obstacleOfConditions() throws -> SplitObstacle? {
    for condition in query.plan.conditions {
      let check = try condition.check(query)
      if runner == .partitions, check.properties.isRowwise, check.properties.cost == .costly {
        return SplitObstacle(condition.expression, "has a part that is computed once")
      }
      if let obstacle = try check.obstacle(query.frame) { return obstacle }
    }
    guard runner == .spilling else { return nil }
    // These have been evaluated when a run in memory is given up.
    let plan = query.plan
    for part in plan.conditions + [plan.top, plan.limit?.count, plan.limit?.offset].compactMap(\.self)
    where try !part.properties(query).isRepeatable(query) {
      return SplitObstacle(part.expression, "must not run twice")
    }
    return nil
  }

  private func mergePlan() throws -> MergePlan? {
    guard runner != .rewriting, !query.statement.isMap, try query.properties.anchor(in: query.frame) == nil else {
      return nil
    }
    guard runner != .partitions else { return try MergePlan.of(query) }
    // A vector is matched with the rows of all groups only if it has a value for each of them.
    let takesVectors =
      try runner == .spilling && (query.plan.grouping == nil || query.plan.conditions.isEmpty && namesRowVector())
    guard let merging = try MergePlan.ofParts(query, takesVectors: takesVectors), !merging.hasConstants,
      runner == .spilling || merging.wholes.isEmpty
    else { return nil }
    return try query.source.rowCount == 0 || merging.takesTypes(of: query) ? merging : nil
  }

  private func stepWithoutMerging() throws -> Step {
    var keys: [PlannedExpression] = []
    let obstacle = try tolerating {
      if runner == .rewriting, query.plan.grouping == nil {
        return try firstObstacle(query.plan.writtenItems.map { try $0.check(query) })
      }
      let independence = try query.plan.independence ?? RowIndependence(query)
      query.plan.independence = independence
      if let obstacle = independence.obstacle ?? (runner == .partitions ? nil : independence.obstacleOfParts) {
        return obstacle
      }
      if let anchor = try query.properties.anchor(in: query.frame) { return SplitObstacle(anchor) }
      if let obstacle = try firstObstacle(independence.checks) { return obstacle }
      if let items = independence.columnItems, try !items.contains(where: { try $0.givesColumn(query) }) {
        return SplitObstacle("no item has a value for each row", at: query.statement.span)
      }
      keys = independence.keys
      guard try !keys.isEmpty && namesRowVector() else { return nil }
      return SplitObstacle("a vector has a value for each row", at: query.statement.span)
    }
    return obstacle.map { .gather($0) } ?? (keys.isEmpty ? .map : .exchange(keys))
  }

  private func firstObstacle(_ checks: [RowCheck]) throws -> SplitObstacle? {
    for check in checks { if let obstacle = try check.obstacle(query.frame) { return obstacle } }
    return nil
  }

  /// Whether the query names a variable with as many values as its table has rows.
  private func namesRowVector() throws -> Bool {
    guard let rowCount else { return false }
    return try query.hasVariable(among: query.properties.variables) { $0.vector?.count == rowCount }
  }
}

/// The keys by which the rows of a query are independent, as far as its text tells. It is kept with the plan.
final class RowIndependence {
  /// Empty when each row is computed by itself.
  private(set) var keys: [PlannedExpression] = []
  /// The expressions that have to be computed row by row.
  private(set) var checks: [RowCheck] = []
  /// The items of which one has to give a column; nil when the result has the rows of the source in any case.
  private(set) var columnItems: [RowCheck]?
  private(set) var obstacle: SplitObstacle?
  /// An obstacle that does not concern groups which lie within one partition of a table.
  private(set) var obstacleOfParts: SplitObstacle?

  fileprivate init(_ query: QueryExecution) throws { obstacle = try findKeys(query) }

  private func findKeys(_ query: QueryExecution) throws -> SplitObstacle? {
    let statement = query.statement
    func needsAll(_ subject: String, at span: SourceSpan) -> SplitObstacle {
      SplitObstacle("\(subject) needs all rows at once", at: span)
    }
    if statement.isMap { return needsAll("`map`", at: statement.span) }
    guard let clause = query.plan.grouping else {
      if let having = statement.having { return needsAll("`having` without groups", at: having.span) }
      try addOrder(query)
      return try findKeysOfItems(query)
    }
    guard clause.kind == .group || clause.kind == .context else {
      return needsAll("`\(clause.kind.words)`", at: clause.span)
    }
    guard clause.sets.isEmpty else { return needsAll("a grouping by sets of keys", at: clause.span) }
    if let roll = try query.rollCall() { obstacleOfParts = needsAll("`roll`", at: roll.call.span) }
    if clause.kind == .context, obstacleOfParts == nil { try addOrder(query) }
    keys = query.keys(of: clause).map(\.value)
    for key in keys + clause.sort.map({ PlannedExpression($0.expression) }) {
      if WrittenCall(key.expression)?.callee.plainName == QueryFunction.interval.rawValue {
        obstacleOfParts = needsAll("`interval`", at: key.span)
        continue
      }
      let check = try key.check(query)
      guard check.properties.readsColumns else { return SplitObstacle(key.expression, "reads no column") }
      checks.append(check)
    }
    return nil
  }

  /// Each key of `order by` has to be an item, or be computed row by row from the source and the result.
  private func addOrder(_ query: QueryExecution) throws {
    guard !query.statement.order.isEmpty else { return }
    let items = try query.items()
    let names = Set(items.flatMap(\.names).map { $0.lowercased() })
    for key in query.statement.order.map(\.expression) {
      let identity = query.binder.key(of: key)
      if items.contains(where: { $0.value.key(query.binder) == identity }) { continue }
      checks.append(try RowCheck(key, query.binder, resultNames: names))
    }
  }

  /// Without groups, the keys are those that all windows of `over` are partitioned by.
  private func findKeysOfItems(_ query: QueryExecution) throws -> SplitObstacle? {
    var windows: [(whole: Expression, call: Expression, clause: OverClause)] = []
    // The value of a window counts as a column of the row.
    let rewriter = TreeRewriter { part in
      guard case .over(let call, let clause) = part.kind else { return nil }
      windows.append((part, call, clause))
      return clause.partition.first ?? part
    }
    let items = try query.items()
    var reading: [RowCheck] = []
    for item in items where item.column == nil {
      let value = item.value.expression
      guard item.names.count == 1 else { return SplitObstacle(value, "makes several columns") }
      let check = try RowCheck(try rewriter.rewrite(value), query.binder)
      if let blocker = check.properties.blocker { return SplitObstacle(try culprit(query) ?? blocker) }
      if check.properties.readsColumns { reading.append(check) }
      checks.append(check)
    }
    guard var common = windows.first?.clause.partition else {
      if items.allSatisfy({ $0.column == nil }) { columnItems = reading }
      return nil
    }
    for (whole, call, clause) in windows {
      guard let arguments = PlainCall(call)?.arguments.filter({ !$0.isStar }) else { return SplitObstacle(whole) }
      checks += try (arguments + clause.partition + clause.order.map(\.expression)).map {
        try RowCheck($0, query.binder)
      }
      let own = clause.partition.map(query.binder.key)
      common = common.filter {
        own.contains(query.binder.key(of: $0)) && ExpressionProperties($0, query.binder).readsColumns
      }
      if common.isEmpty { return SplitObstacle(whole, "shares no key with the other windows") }
    }
    keys = common.map { PlannedExpression($0) }
    return nil
  }

  /// The first call that looks at other rows and cannot be merged. One that can is an obstacle only beside it.
  private func culprit(_ query: QueryExecution) throws -> Expression? {
    try query.items().compactMap { $0.value.properties(query).blocker }.first { part in
      guard let call = PlainCall(part.withoutFilter.call) else { return true }
      let declaration = (query.binder.lowerer.function(named: call.name) as? BuiltinFunction)?.declaration
      return declaration?.merge == nil && declaration?.formula == nil || call.arguments.first?.distinctOperand != nil
    }
  }
}
