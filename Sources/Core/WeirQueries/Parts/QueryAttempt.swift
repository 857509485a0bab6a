import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// The run of a query in memory, which may be given up for a run in parts.
///
///     let result = try QueryAttempt.run(shape, rowCount: rows) { try inMemory() } ?? inParts()
///
/// The attempt is given up when it runs out of memory, or when a lower bound shows that it will. After it has called a
/// volatile function, it is not given up any more. An estimate therefore decides whether such a query is attempted.
final class QueryAttempt {
  private let rowCount: Int
  private let isPartable: () throws -> Bool
  private var hasEffects = false
  /// Whether the joins of the query can go in parts without a disk; nil for a query without joins.
  var streamsJoins: (() throws -> Bool)?

  /// Tables with fewer rows are not the reason why memory is short.
  private static let rowCountMin = 1 << 10

  private init(rowCount: Int, isPartable: @escaping () throws -> Bool) {
    self.rowCount = rowCount
    self.isPartable = isPartable
  }

  /// - Parameters:
  ///   - shape: the query over the columns of its source.
  ///   - rowCount: of its largest table.
  ///   - canGoInParts: nil when the `SplitPlan` alone decides it.
  ///   - isSubquery: whether the query is a table of the present attempt, which is then given up in its place.
  /// - Returns: nil when the query has to run in parts.
  static func run<Value>(
    _ shape: QueryExecution, isSubquery: Bool = false, rowCount: Int,
    canGoInParts: (() throws -> Bool)? = nil, body: () throws -> Value
  ) throws -> Value? {
    let session = shape.session
    let canGoInParts = canGoInParts ?? { try SplitPlan(shape, for: .spilling, rowCount: rowCount).obstacle == nil }
    if try startsInParts(shape, rowCount: rowCount), try canGoInParts() { return nil }
    let reader = session.attempt
    let attempt = QueryAttempt(rowCount: rowCount, isPartable: canGoInParts)
    session.attempt = attempt
    defer { session.attempt = reader }
    do {
      let value = try ShortageWait.withFallback(
        if: { try attempt.canBeGivenUp() && shape.properties.isRepeatable(shape) }, body)
      if attempt.hasEffects { reader?.noteEffects() } else { try reader?.noteRun(of: shape) }
      return value
    } catch {
      guard error.isOutOfMemory, try attempt.canBeGivenUp() else {
        if attempt.hasEffects { reader?.noteEffects() } else { try reader?.noteRun(of: shape) }
        throw try attempt.explaining(error, shape)
      }
      if isSubquery, try reader?.canBeGivenUp() == true { throw error }
      return nil
    }
  }

  private static func startsInParts(_ shape: QueryExecution, rowCount: Int) throws -> Bool {
    if let threshold = shape.session.site.settings.configuration.spillThreshold {
      return PartBudget.need(rows: rowCount, bytes: 0) > threshold
    }
    // A key and a value of each row.
    let need = PartBudget.need(rows: rowCount, bytes: 16 * rowCount)
    guard need > min(MemoryLimit.bytes, SystemPages.physicalBytes) / 16, try !shape.properties.isRepeatable(shape)
    else { return false }
    return need - BufferPool.memory.idle > MemoryPressure.freeBytes
  }

  /// Adds to an out-of-memory error why the query does not run in parts.
  private func explaining(_ error: any Error, _ shape: QueryExecution) throws -> any Error {
    guard error.isOutOfMemory, rowCount >= Self.rowCountMin else { return error }
    let obstacle =
      try SplitPlan(shape, for: .spilling, rowCount: rowCount).obstacle
      ?? shape.properties.volatileCall.map { SplitObstacle($0, "has run already, and must not run twice") }
    return obstacle?.explaining(error) ?? error
  }

  func canBeGivenUp() throws -> Bool { try !hasEffects && rowCount >= Self.rowCountMin && isPartable() }

  /// Records that something has run that must not run again.
  func noteEffects() { hasEffects = true }

  /// Records that the expressions of a query are evaluated.
  func noteRun(of query: QueryExecution) throws {
    if !hasEffects, try !query.properties.isRepeatable(query) { hasEffects = true }
  }

  /// Gives the attempt up, if that is possible, when the memory does not have so many bytes.
  /// - Parameter bytes: a lower bound of the need. An estimate is allowed only where a run in parts does the same work.
  /// - Throws: `.memory`
  func require(bytes: Int, if applies: () throws -> Bool = { true }) throws {
    guard bytes > min(MemoryLimit.bytes, SystemPages.physicalBytes) / 16,
      bytes - BufferPool.memory.idle > MemoryPressure.freeBytes, try applies(), try canBeGivenUp()
    else { return }
    BufferPool.giveBackIdle()
    if bytes > MemoryPressure.freeBytes { throw KernelError.memory("out of memory: the query needs \(bytes >> 20) MB") }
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
      try frame.session.attempt?.noteRun(of: query)
      return try query.run()
    }
    let shape = QueryExecution(plan, rows.withoutRows, frame)
    let result = try QueryAttempt.run(
      shape, isSubquery: reader == .query, rowCount: rows.rowCount,
      body: { try QueryExecution(plan, rows, frame).run() })
    if let result { return result }
    let budget = PartBudget(frame.session)
    let split = try SplitPlan(shape, for: .spilling, rowCount: rows.rowCount)
    let query = PartedQuery(shape: shape, split: split, budget: budget) { _, take in
      try rows.forEachPart(budget) { try take(QueryExecution(plan, $0, frame)) }
    }
    return try query.collected(for: reader)
  }
}

extension SessionContext {
  /// `queryAttempt`, whose type the language does not know.
  var attempt: QueryAttempt? {
    get { queryAttempt.map { unsafeDowncast($0, to: QueryAttempt.self) } }
    set { queryAttempt = newValue }
  }
}
