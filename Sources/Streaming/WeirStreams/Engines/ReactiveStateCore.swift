import WeirHost
import WeirRuntime
import WeirStorage
import WeirTables

/// Computes metrics row by row, and gives one row of results for each row that comes. The rows may be grouped in
/// several ways at once, each with metrics of its own.
final class ReactiveStateCore: SavedCore {
  let resultColumns: [Vector]
  let metricCount: Int
  /// The key columns of all groupings: first those that all have.
  private let keyColumns: [Int]
  private let hasFilter: Bool
  private let parts: [KeyedStates]
  /// Nil when there are several parts, or the only one computes single rows as batches.
  private let scalarRows: ScalarRows?
  /// In nanoseconds; nil where no group is ever purged.
  private var purgeInterval: Int64?
  private var lastPurge: Int64

  /// - Parameters:
  ///   - shape: the columns of the rows that are to come, without rows.
  ///   - filter: which rows of results go out. It sees the columns of the rows that came.
  ///   - session: whose variables and functions the metrics name.
  /// - Throws: `ScriptError` for metrics that cannot be computed row by row.
  init(
    _ definitions: [KeyedStates.Definition], over shape: TableSnapshot, filter: CodeObject? = nil,
    in session: SessionContext
  ) throws {
    let keys = definitions.map(\.keyColumns)
    let common = keys[0].filter { key in keys.allSatisfy { $0.contains(key) } }
    keyColumns = common + keys.joined().filter { !common.contains($0) }
    hasFilter = filter != nil
    parts = try definitions.enumerated().map { index, definition in
      try KeyedStates(definition, over: shape, filter: index == definitions.count - 1 ? filter : nil, in: session)
    }
    scalarRows = parts.count == 1 ? ScalarRows(parts[0], hasFilter: hasFilter) : nil
    metricCount = parts.reduce(0) { $0 + $1.samples.count }
    resultColumns = keyColumns.map { shape.columns[$0] } + parts.flatMap(\.samples)
    lastPurge = session.host.clock.monotonicNanoseconds()
  }

  /// Lets go of groups whose last results fulfil the purge filter of their definition.
  /// - Parameters:
  ///   - names: of the result columns, as conditions name them.
  ///   - seconds: how long after a purge the next may be.
  /// - Throws: `ScriptError` for a condition over other columns.
  func purge(
    _ definitions: [KeyedStates.Definition], names: [String], everySeconds seconds: Int, in session: SessionContext
  ) throws {
    let results = try TableSnapshot(names: names, columns: resultColumns)
    for (part, definition) in zip(parts, definitions) {
      guard let filter = definition.purgeFilter else { continue }
      part.purging = try StatePurging(filter, over: results, in: session)
      purgeInterval = Int64(seconds).clampedProduct(1_000_000_000)
    }
  }

  var leadingColumnCount: Int { keyColumns.count }
  var groupCount: Int { parts.reduce(0) { $0 + $1.groupCount } }

  func take(_ rows: TableSnapshot, input: Int, at clock: any Clock, _ results: EngineResults) throws {
    let prepared = try parts.map { try $0.prepare(rows) }
    var values: [Vector] = []
    values.reserveCapacity(keyColumns.count + metricCount + 1)
    for key in keyColumns { values.append(rows.columns[key]) }
    for (part, rows) in zip(parts, prepared) {
      for column in try part.run(rows, results.failures) { values.append(column) }
    }
    try results.rejected?.addFailures(rows.columns, as: .result)
    var kept = hasFilter ? try RowConditions.rows(values.removeLast()) : nil
    for (part, rows) in zip(parts, prepared) {
      kept = rows.withoutFailures(kept)
      try part.purging?.take(values, rows.groups, without: rows.failedRows)
    }
    if results.isAttributing { results.attribute(to: Array(0..<rows.rowCount), kept: kept) }
    try results.add(try kept.map { kept in try values.map { try $0.gather(kept) } } ?? values)
    try purge(at: clock)
  }

  var ignoresBatches: Bool { parts.count == 1 && parts[0].ignoresBatches && purgeInterval == nil }

  var takesRows: Bool { scalarRows != nil }

  func takeRow(_ values: UnsafePointer<Cell>) throws -> RowOutcome {
    guard purgeInterval == nil, let scalarRows else { return .refused }
    return try scalarRows.take(values)
  }

  private func purge(at clock: any Clock) throws {
    guard let purgeInterval else { return }
    let now = clock.monotonicNanoseconds()
    guard WriteRound.noting(.purge, decision: now - lastPurge >= purgeInterval) else { return }
    lastPurge = now
    for part in parts { try part.purge() }
  }

  func encode() throws -> [Vector] { try RunningFunction.joined(try parts.map { try $0.encode() }) }

  func decode(_ columns: [Vector]) throws {
    for (part, columns) in zip(parts, try RunningFunction.split(columns, into: parts.count)) {
      try part.decode(columns)
    }
  }
}
