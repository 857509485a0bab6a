import WeirRuntime
import WeirSyntax
import WeirTables

/// The reader of a query's result.
enum ResultReader {
  case script
  /// A query that has it as a table.
  case query
  /// A function or statement that takes a `SpilledResult`.
  case writer
}

/// A query that takes its rows in parts, and hands its result on in parts. The operators are those of `QueryExecution`:
/// they run on each part, or on each bucket of rows that must stay together.
///
///     let query = PartedQuery(shape: shape, split: split, budget: budget) { _, take in try parts.forEach(take) }
///     try query.run(inOrder: true) { result in … }
package struct PartedQuery {
  /// Hands on at least one part: the query over it, with its conditions. The parts come in the order of the rows when
  /// that is asked for.
  typealias Scan = (_ inOrder: Bool, _ take: (QueryExecution) throws -> Void) throws -> Void

  let shape: QueryExecution
  let split: SplitPlan
  let budget: PartBudget
  /// Whether none of the independent keys lies in two parts, and the parts come in the order of their results.
  var hasWholeKeys = false
  /// Changes each part of the result.
  var complete: (QueryResult) throws -> QueryResult = { $0 }
  let scan: Scan

  /// An operator over parts that have rows.
  private struct Step {
    let add: (QueryExecution) throws -> Void
    var finish: () throws -> Void = {}
  }

  /// The names of the result's columns; nil when they depend on the rows.
  package static func names(_ shape: QueryExecution) throws -> [String]? {
    let shown = { (names: [String]) in names.count > 1 ? names.filter { !$0.isEmpty } : names }
    guard let clause = shape.plan.grouping, clause.kind != .context else {
      return try shape.items().flatMap { shown($0.names) }
    }
    guard clause.kind == .group else { return nil }
    let groups = try GroupPlan(shape, clause)
    return groups.keys.filter(\.isShown).map(\.name) + groups.items.flatMap { shown($0.names) }
  }

  /// The whole result.
  func collected(for reader: ResultReader) throws -> QueryResult {
    var first: QueryResult?
    let rows = SpilledRows(budget)
    func add(_ columns: [Vector]) throws { try rows.collect(columns, maySpill: reader == .writer) }
    do {
      try run(inOrder: true) { part in
        guard let before = first else { return first = part }
        if !before.columns.isEmpty { try add(before.columns) }
        first?.columns = []
        try add(part.columns)
      }
    } catch { throw rows.explaining(error) }
    guard var result = first else { preconditionFailure("a query in parts gave no part") }
    if rows.isSpilled {
      try rows.flush()
      result.spilled = rows
    } else if result.columns.isEmpty, result.otherForm == nil {
      result.columns = try rows.takeHeld()
    }
    return result
  }

  /// Hands on the result in at least one part.
  /// - Parameter inOrder: false for a reader to which the order of the rows does not matter.
  func run(inOrder: Bool, _ take: (QueryResult) throws -> Void) throws {
    let session = shape.session
    let attempt = session.attempt
    try attempt?.noteRun(of: shape)
    session.attempt = nil
    defer { session.attempt = attempt }
    try withoutActuallyEscaping(take) { take in
      let depth = session.profile?.depth ?? 0
      let hand = { (part: QueryResult) in try session.atStep(depth) { try take(try complete(part)) } }
      let result = try PartedResult(shape, inOrder: inOrder, budget, take: hand)
      try session.sharingMemberIndexes {
        do { try session.step("in parts") { try run(into: result, whole: hand) } } catch  where result.isComplete {}
      }
    }
  }

  /// - Parameter whole: takes a result that is finished.
  private func run(into result: PartedResult, whole: @escaping (QueryResult) throws -> Void) throws {
    let session = shape.session
    let inOrder =
      switch try NeededOrder(shape) {
      case .none: false
      case .groups: result.needsOrder
      case .rows: if case .map = split.step { result.needsOrder } else { true }
      }
    let depth = session.profile?.depth ?? 0
    let tables = shape.plan.scope.commonTables
    var step: Step?
    var empty: QueryExecution?
    try scan(inOrder) { part in
      // A subquery hands on its parts while its own tables of `with` are visible.
      let inner = shape.plan.scope.commonTables
      shape.plan.scope.commonTables = tables
      defer { shape.plan.scope.commonTables = inner }
      try session.atStep(depth) {
        try session.checkCancellation()
        let query = try part.filtered()
        empty = step == nil && query.source.rowCount == 0 ? query : nil
        guard query.source.rowCount > 0 else { return }
        step = try step ?? self.step(for: query, result, whole)
        try step?.add(query)
      }
    }
    if let empty { return try whole(try empty.run()) }
    try step?.finish()
  }

  /// - Parameter first: the first part. The types of a subquery's columns are not known before.
  private func step(
    for first: QueryExecution, _ result: PartedResult, _ whole: @escaping (QueryResult) throws -> Void
  ) throws -> Step {
    let plan = try split.forPart(first)
    shape.session.profile?.note(plan.text)
    switch plan.step {
    case .map: return eachPart(result)
    case _ where hasWholeKeys: return eachPart(result)
    case .combine(let merging): return try merged(merging, first, result, whole)
    case .exchange(let keys):
      let exchange = try dealt(by: keys, first, isNumbered: result.needsOrder, finish: result.finish) { query, rows in
        try add(query, numbers: rows, to: result) { try query.run() }
      }
      return try plan.limit.map { try limited(by: $0, first, before: exchange) } ?? exchange
    case .gather(let obstacle):
      let all = try dealt(by: [], first, isNumbered: false, finish: {}) { query, _ in try whole(try query.run()) }
      return Step { part in
        do { try all.add(part) } catch { throw obstacle.explaining(error) }
      } finish: {
        do { try all.finish() } catch { throw obstacle.explaining(error) }
      }
    }
  }

  /// Runs the query on some rows, and gives their result to `result`.
  /// - Parameter numbers: the position of each of the rows among all; nil when the results come in their order.
  private func add(
    _ query: QueryExecution, numbers: Vector?, to result: PartedResult, _ run: () throws -> QueryResult
  ) throws {
    query.partOrder = PartOrder(tracesRows: result.needsOrder && (numbers != nil || !query.limitsGroups))
    let part = try run()
    guard let order = query.partOrder else { preconditionFailure("the order of a part is lost") }
    var origin = order.groupKeys
    // The rows of a group of `context by` are in their order already.
    if let numbers, !query.limitsGroups || origin.isEmpty {
      origin.append(try order.rows.map { try numbers.gather($0) } ?? numbers)
    }
    try result.add(part.columns, names: part.names, keys: order.keys, origin: origin)
  }

  private func eachPart(_ result: PartedResult) -> Step {
    Step(
      add: { part in
        var query = part
        // The other columns of rows that cannot be among the first are not read.
        if !hasWholeKeys, let index = result.sorter.boundColumn,
          let column = (try query.items()[index].value.bound(query).node as? ColumnNode)?.index,
          let kept = try result.sorter.bound?.candidates(try query.rows.column(column))
        {
          guard !kept.isEmpty else { return }
          query = QueryExecution(query.plan, query.source.keeping(kept), query.frame)
        }
        try add(query, numbers: nil, to: result) { try query.run() }
      }, finish: result.finish)
  }

  private func columnsRead(by query: QueryExecution) throws -> ColumnChoice {
    var statement = query.statement
    statement.source = nil
    let reads = ColumnReads(statement, items: try query.items())
    return ColumnChoice(query.source) { reads?.mayName($0, $1) ?? true }
  }

  /// Keeps the top rows of each group of each part, and merges them in memory. The next step gets them at the end, or
  /// when they do not fit.
  private func limited(by limit: GroupLimit, _ first: QueryExecution, before next: Step) throws -> Step {
    let (plan, frame) = (first.plan, first.frame)
    let (choice, held) = (try columnsRead(by: first), SpilledRows(budget.shared(by: 2)))
    let taken = { QueryExecution(plan, choice.rows(try held.takeHeld()), frame) }
    let hold = { (query: QueryExecution) throws in
      try limit.keepRows(of: query)
      try held.add(try choice.columns(of: query.rows))
    }
    var (seenCount, mergedCount, isUseful) = (0, 0, true)
    return Step { part in
      guard isUseful else { return try next.add(part) }
      seenCount += part.source.rowCount
      try hold(part)
      guard !held.fits || held.heldCount > 2 * mergedCount + budget.partRowsMin else { return }
      try hold(try taken())
      mergedCount = held.heldCount
      guard !held.budget.holds(rows: 2 * held.heldCount, bytes: 2 * held.heldBytes) else { return }
      isUseful = held.heldCount < seenCount / 4 * 3
      (seenCount, mergedCount) = (0, 0)
      try next.add(try taken())
    } finish: {
      if held.heldCount > 0 { try next.add(try taken()) }
      try next.finish()
    }
  }

  /// Deals the columns that the query reads into buckets, and calls `run` with the query over each bucket.
  private func dealt(
    by keys: [PlannedExpression], _ first: QueryExecution, isNumbered: Bool, finish: @escaping () throws -> Void,
    _ run: @escaping (QueryExecution, _ numbers: Vector?) throws -> Void
  ) throws -> Step {
    let (plan, frame) = (first.plan, first.frame)
    let choice = try columnsRead(by: first)
    var computed: [PlannedExpression] = []
    let places = keys.map { key in
      if let place = first.binder.column(key.expression).flatMap(choice.kept.firstIndex) { return place }
      computed.append(key)
      return choice.kept.count + computed.count - 1
    }
    var buckets: HashBuckets? = HashBuckets(keys: places, budget)
    return Step { query in
      guard let buckets else { return }
      let numbers = buckets.rowCount..<buckets.rowCount + query.source.rowCount
      try buckets.add(
        try choice.columns(of: query.rows) + computed.map(query.keyColumn)
          + (isNumbered ? [Vector.rowNumbers(numbers)] : []))
    } finish: {
      try HashBuckets.forEach([buckets.take()].compactMap(\.self)) { sides in
        try run(QueryExecution(plan, choice.rows(sides[0]), frame), isNumbered ? sides[0].last : nil)
      }
      try finish()
    }
  }

  // MARK: Aggregates that can be merged

  /// Aggregates each part, and deals the partial aggregates into buckets, where they are merged.
  private func merged(
    _ merging: MergePlan, _ first: QueryExecution, _ result: PartedResult,
    _ whole: @escaping (QueryResult) throws -> Void
  ) throws -> Step {
    let (plan, frame, session) = (first.plan, first.frame, first.session)
    let layout = ColumnChoice(first.source) { _, _ in false }.layout
    let wholes = try merging.wholes.map { whole in
      try WholeAggregate(
        whole, QueryExecution(plan, first.source.keeping([0]), frame), budget.shared(by: merging.wholes.count))
    }
    // The groups of a pivot are its result, which has to fit.
    let isGrouped = plan.grouping?.kind == .group
    var buckets: HashBuckets? = HashBuckets(keys: isGrouped ? Array(merging.keys.indices) : [], budget)
    let changed = KernelError.type("the parts of a subquery have different types; convert its columns to one type")
    var rowCount = 0
    return Step { query in
      guard let buckets else { return }
      let partial = PartialAggregates(merging, firstRow: rowCount)
      rowCount += query.source.rowCount
      let own = QueryExecution(plan, query.source, frame)
      guard try session.step("aggregates of parts", { try partial.add(own) }) else { throw changed }
      for whole in wholes { try whole.add(own) }
      let numbers = buckets.rowCount..<buckets.rowCount + partial.rowCount
      try buckets.add(try partial.columns() + [Vector.rowNumbers(numbers)])
    } finish: {
      try merging.requireVectors(ofLength: rowCount, frame)
      try HashBuckets.forEach([buckets.take()].compactMap(\.self)) { sides in
        try session.step("merge") {
          guard var groups = try merging.merged(sides[0].dropLast(), rowCount: sides[0][0].count, frame) else {
            throw changed
          }
          for whole in wholes { groups.aggregates[whole.plan.key] = try whole.finish() }
          let query = QueryExecution(plan, layout, frame)
          guard isGrouped else { return try whole(try query.run(merged: groups)) }
          try add(query, numbers: result.needsOrder ? sides[0].last : nil, to: result) { try query.run(merged: groups) }
        }
      }
      if isGrouped { try result.finish() }
    }
  }
}

extension QueryExecution {
  /// The other clauses, over the rows that the conditions leave.
  fileprivate func filtered() throws -> QueryExecution {
    guard !statement.conditions.isEmpty else { return self }
    try filterSource()
    var left = source
    left.parts = rows.parts
    left.rowCount = rows.rowCount
    left.keyed = nil
    return QueryExecution(try plan(conditionsFrom: statement.conditions.count, items: nil), left, frame)
  }
}
