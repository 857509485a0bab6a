import WeirHost
import WeirQueries
import WeirRuntime
import WeirSyntax
import WeirTables

/// Runs a query on time-series tables in parts. `QueryRun` does the work, with a part in place of the source: some
/// rows, the tables of some partitions, or a bucket of partitions.
///
///     let result = try PartedRun(run, statement, source, limitsEach: false, budget)?.result(maySpill: true)
final class PartedRun {
  private let run: QueryRun
  private let statement: SelectStatement
  private let source: SeriesSource
  private let budget: PartBudget
  private let scan: PartedScan
  /// The result without rows.
  private let shape: SeriesResult
  /// Whether `limit` counts the rows of each partition, and so applies to each part.
  private let limitsParts: Bool

  private static let clauses: ClauseSet = [
    .surrounding, .conditions, .distinct, .tags, .grouping, .having, .order, .top, .limit, .map, .partition,
    .range, .every, .window, .trueFor, .fill,
  ]

  /// Nil for a query that needs all rows at once.
  init?(
    _ run: QueryRun, _ statement: SelectStatement, _ source: SeriesSource, limitsEach: Bool, _ budget: PartBudget
  ) throws {
    limitsParts = limitsEach && statement.order.isEmpty && statement.limit != nil
    if case .external = statement.window { return nil }
    guard try statement.rowExpressions.allSatisfy(run.context.mayRunAgain), statement.hasOnly(Self.clauses),
      statement.top == nil || statement.limit == nil, !(statement.isDistinct && limitsParts),
      !statement.calls("interp"), try statement.window == nil || !run.hasRowFunctions(statement)
    else { return nil }
    // A run without rows binds the query, and shows which columns it reads.
    var recorded: PartedScan?
    // The binding refers to the source, which refers to this variable.
    defer { recorded = nil }
    var empty = source
    empty.part = { [rows = try source.noRows()] binding, used in
      recorded = PartedScan(binding, used)
      return rows
    }
    shape = try run.unorderedRows(statement, of: empty)
    guard let found = recorded, found.binding.isRowWise, !statement.isDistinct || shape.hiddenCount == 0 else {
      return nil
    }
    if budget.isSet, source.snapshot != nil,
      budget.holds(rows: try found.binding.reader([], tables: try found.binding.tables()).parts.rowCount, bytes: 0)
    {
      return nil
    }
    let hasGroups = found.binding.hasAggregates || !statement.grouping.isEmpty
    if found.binding.keys.isEmpty {
      guard statement.window == nil, !hasGroups, !statement.callsSequenceFunction else { return nil }
    } else if statement.window == nil, hasGroups, source.snapshot != nil, source.areTags(found.binding.keyColumns) {
      // These groups are few, and their tables are read a few at a time in any case.
      return nil
    }
    self.run = run
    self.statement = statement
    self.source = source
    self.budget = budget
    scan = found
  }

  func result(maySpill: Bool) throws -> SeriesResult {
    var shown = shape
    shown.dropHidden()
    let order = OrderClause(statement, source, run.context)
    let limit = limitsParts ? nil : statement.top?.limit ?? statement.limit
    let range = limit.map { limit in { try self.run.range(limit, $0) } }
    return try shown.collecting(isDistinct: statement.isDistinct, shown: range, maySpill: maySpill, budget) { all in
      try forEachPart { part in
        var result = try run.unorderedRows(statement, of: part)
        if limitsParts { try run.finish(&result, statement, of: source, limitsEach: true) }
        guard result.count > 0 else { return }
        let keys = try order.keys(result, isPart: true)
        result.dropHidden()
        let nulls = try statement.isDistinct ? result.values.compactMap { try $0.nullKey(isPart: true) } : []
        try all(result.values + nulls, keys, result.origin)
      }
    }
  }

  private func forEachPart(_ take: (SeriesSource) throws -> Void) throws {
    let binding = scan.binding
    func hand(_ rows: SeriesSource.Rows) throws {
      var part = source
      // The only part without rows is the whole of an empty source, whose count is one row.
      part.isPart = rows.count > 0
      part.part = { _, _ in rows }
      try take(part)
    }
    guard !binding.keys.isEmpty else { return try scan.forEachPart(budget, hand) }
    // `group by` divides the partitions that `limit` counts in.
    let isDivided = limitsParts && !statement.partition.isEmpty && !statement.grouping.isEmpty
    let tables = try binding.tables()
    if !isDivided, let known = try QueryBinding(statement, source, run.context).tablePartitions(tables) {
      return try WorkProgress.counting(to: known.count) { try forEachPart(of: tables, 0..<known.count, known, take) }
    }
    let keys = binding.keys.prefix(isDivided ? statement.partition.count : .max).map(\.expression)
    try HashBuckets.forEach([try scan.dealt(by: keys, budget)]) { try hand(try scan.rows(of: $0[0])) }
  }

  /// Partitions that consist of whole tables need no buckets.
  private func forEachPart(
    of tables: [Int], _ partitions: Range<Int>, _ known: TablePartitions, _ take: (SeriesSource) throws -> Void
  ) throws {
    if partitions.count > 1, try scan.binding.reader([], tables: tables).parts.rowCount > budget.partRowsMin {
      for half in [partitions.prefix(partitions.count / 2), partitions.dropFirst(partitions.count / 2)] {
        try forEachPart(of: tables.filter { half.contains(Int(known.numbers[$0])) }, half, known, take)
      }
      return
    }
    var part = source
    part.snapshot?.tables = tables
    part.isPart = true
    try take(part)
    WorkProgress.add(partitions.count)
  }
}

extension QueryContext {
  /// Computes a value in memory, or in parts if it does not fit.
  /// - Parameter inParts: gives nil where that is not possible.
  func attempt<Value>(_ inMemory: () throws -> Value, inParts: (PartBudget) throws -> Value?) throws -> Value {
    guard let session = spillingSession else { return try inMemory() }
    func parted() throws -> Value? { try caller?.needsWholeColumns == true ? nil : inParts(PartBudget(session)) }
    if PartBudget.isSet(in: session) { return try parted() ?? inMemory() }
    do { return try ShortageWait.withFallback(if: { true }, inMemory) } catch  where error.isOutOfMemory {
      if let value = try parted() { return value }
      // Without a way in parts, a pipeline waits for memory.
      if error.isShortage, ShortageWait.ofTask != nil { return try inMemory() }
      guard let failure = error as? KernelError, failure.hint == nil else { throw error }
      throw failure.hinting("this query needs all its rows at once; narrow it, or use `partition by` without `slimit`")
    }
  }
}

extension QueryRun {
  /// A union in parts; nil for other set operations.
  func union(
    _ first: SeriesResult, _ second: SeriesResult, _ operation: SetOperation, untyped: Set<Int>, _ budget: PartBudget
  ) throws -> SeriesResult? {
    guard operation.kind == .union else { return nil }
    let (noFirst, noSecond) = (try first.withoutRows(), try second.withoutRows())
    func both(_ first: SeriesResult, _ second: SeriesResult) throws -> SeriesResult {
      try combined(first, second, operation, untyped: untyped)
    }
    func keyed(_ values: [Vector]) throws -> [Vector] {
      operation.isAll ? values : values + (try values.compactMap { try $0.nullKey(isPart: true) })
    }
    return try both(noFirst, noSecond)
      .collecting(isDistinct: !operation.isAll, shown: nil, maySpill: true, budget) { all in
        try first.forEachPart { try all(try keyed(try both($0, noSecond).values), [], []) }
        try second.forEachPart { try all(try keyed(try both(noFirst, $0).values), [], []) }
      }
  }
}

extension QueryContext {
  /// Whether an expression calls only named functions of either dialect that are not volatile.
  fileprivate func mayRunAgain(_ expression: Expression) throws -> Bool {
    guard !expression.isOwn else { return !expression.callsVolatile }
    guard let session = caller?.statementSession, !expression.callsVolatile, !expression.calledFunctions.contains("")
    else { return false }
    return try expression.calledNames.allSatisfy { name in
      try QueryClauses.isKnown(name.lowercased()) || ExpressionBinder.words.contains(name.lowercased())
        || variables[name] == nil && session.function(named: name).map(session.properties)?.stability == .immutable
    }
  }
}
