import WeirHost
import WeirSyntax
import WeirTables

/// The run of a query in memory, which may be given up for a run in parts.
///
///     let result = try QueryAttempt.run(shape, rowCount: { rows }, canGoInParts: { true }) { try inMemory() }
///       ?? inParts()
///
/// No estimate decides that a query spills. It is given up when it runs out of memory, or when a lower bound shows that
/// it will. After it has called a function that must not run twice, it is not given up any more.
final class QueryAttempt {
  private let rowCount: () -> Int
  private let isPartable: () throws -> Bool
  private var hasEffects = false
  /// Whether the joins of the query can go in parts without a disk; nil for a query without joins.
  var streamsJoins: (() throws -> Bool)?

  /// Tables with fewer rows are not the reason why memory is short.
  private static let rowCountMin = 1 << 10

  private init(rowCount: @escaping () -> Int, isPartable: @escaping () throws -> Bool) {
    self.rowCount = rowCount
    self.isPartable = isPartable
  }

  /// - Parameters:
  ///   - shape: the query over the columns of its source.
  ///   - rowCount: gives the rows of its largest table.
  ///   - isSubquery: whether the query is a table of the present attempt, which is then given up in its place.
  /// - Returns: nil when the query has to run in parts.
  static func run<Value>(
    _ shape: QueryExecution, isSubquery: Bool = false, rowCount: @escaping () -> Int,
    canGoInParts isPartable: @escaping () throws -> Bool, _ body: () throws -> Value
  ) throws -> Value? {
    let session = shape.session
    let canGoInParts = { try isPartable() && !shape.namesVector(ofLength: rowCount()) }
    if let threshold = session.site.settings.configuration.spillThreshold,
      PartBudget.need(rows: rowCount(), bytes: 0) > threshold, try canGoInParts()
    {
      return nil
    }
    let reader = session.attempt
    let attempt = QueryAttempt(rowCount: rowCount, isPartable: canGoInParts)
    session.attempt = attempt
    defer { session.attempt = reader }
    do {
      let value = try body()
      if attempt.hasEffects { reader?.noteEffects() } else { reader?.noteRun(of: shape) }
      return value
    } catch {
      guard error.isOutOfMemory, try attempt.canBeGivenUp() else {
        if attempt.hasEffects { reader?.noteEffects() } else { reader?.noteRun(of: shape) }
        throw error
      }
      if isSubquery, try reader?.canBeGivenUp() == true { throw error }
      return nil
    }
  }

  func canBeGivenUp() throws -> Bool { try !hasEffects && rowCount() >= Self.rowCountMin && isPartable() }

  /// Records that something has run that must not run again.
  func noteEffects() { hasEffects = true }

  /// Records that the expressions of a query are evaluated.
  func noteRun(of query: QueryExecution) { if !hasEffects, !query.isRepeatable { hasEffects = true } }

  /// Gives the attempt up, if that is possible, when the memory does not have so many bytes.
  /// - Parameter bytes: a lower bound of the need. An estimate is allowed only where a run in parts does the same work.
  /// - Throws: `.memory`
  func require(bytes: Int, if applies: () throws -> Bool = { true }) throws {
    guard bytes > min(MemoryLimit.bytes, SystemPages.physicalBytes) / 16,
      bytes - BufferPool.memory.idle > PartBudget.freeBytes, try applies(), try canBeGivenUp()
    else { return }
    BufferPool.giveBackIdle()
    if bytes > PartBudget.freeBytes { throw KernelError.memory("out of memory: the query needs \(bytes >> 20) MB") }
  }
}

extension QueryExecution {
  /// Queries on fewer rows in memory run without an attempt, which would take a part of their time.
  private static let attemptRowsMin = 1 << 16

  /// The result of a query on one table in memory. Its operators may need several times the table.
  static func result(
    _ plan: QueryPlan, _ rows: SourceRows, _ frame: Frame, for reader: ResultReader
  ) throws -> QueryResult {
    guard rows.rowCount >= attemptRowsMin || frame.session.site.settings.configuration.spillThreshold != nil,
      rows.keyed == nil || plan.conditions.isEmpty
    else {
      let query = QueryExecution(plan, rows, frame)
      frame.session.attempt?.noteRun(of: query)
      return try query.run()
    }
    let shape = QueryExecution(plan, rows.withoutRows, frame)
    let result = try QueryAttempt.run(shape, isSubquery: reader == .query) {
      rows.rowCount
    } canGoInParts: {
      try SegmentExecution.canGoInParts(shape)
    } _: {
      try QueryExecution(plan, rows, frame).run()
    }
    if let result { return result }
    let budget = PartBudget(frame.session)
    let query = PartedQuery(shape: shape, budget: budget) { _, take in
      try rows.forEachPart(budget) { try take(QueryExecution(plan, $0, frame)) }
    }
    return try query.collected(for: reader)
  }

  /// Whether the query names a variable with a value for each row, which parts of the rows cannot be aligned with.
  fileprivate func namesVector(ofLength count: Int) throws -> Bool {
    var words = NameCollector()
    for item in statement.items { words.visit(item.expression) }
    words.visit(statement.having)
    return try words.operandNames.contains { name in
      guard binder.columns.index(of: name) == nil,
        let variable = binder.lowerer.variable(name, plan.scope, at: statement.span)
      else { return false }
      return try frame.tolerating { try variable.eval(frame).vector?.count == count } == true
    }
  }

  /// Whether the clauses after `from` call only built-in functions without effects.
  var isRepeatable: Bool {
    if let known = plan.isRepeatable { return known }
    var rest = statement
    rest.source = nil
    rest.commonTables = []
    var words = NameCollector()
    words.visit(rest)
    let found = isRepeatable(words)
    plan.isRepeatable = found
    return found
  }

  func isRepeatable(_ words: NameCollector) -> Bool {
    guard !words.hasFunctionBody, !words.hasQualifiedName, !words.hasEmbeddedFunction, !words.hasTemplate else {
      return false
    }
    return words.names.allSatisfy { name in
      if plan.scope.commonTables[name]?.isInline == true { return false }
      guard words.calledNames.contains(name) else { return true }
      if name == "loadTable" { return true }
      guard binder.lowerer.variable(name, plan.scope, at: statement.span) == nil else { return false }
      guard let function = binder.lowerer.function(named: name) else { return QueryFunction(rawValue: name) != nil }
      guard let declaration = (function as? BuiltinFunction)?.declaration,
        !function.parameters.list.contains(where: { $0.name.lowercased().contains("func") })
      else { return false }
      if case .vector = declaration.axis { return true }
      return declaration.goesRowByRow || declaration.isAggregate || declaration.isConcurrent
        || declaration.running != nil || QueryBinder.repeatableFunctions.contains(name)
    }
  }
}
