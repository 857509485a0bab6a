import WeirHost
import WeirRuntime
import WeirTables

/// The computation of a reactive state engine without a name, a lock or an output, for modules above this one.
///
///     let metrics = try KeyedMetrics(codes, over: shape, keyColumn: 0, in: session)
///     let columns = try metrics.compute(rows)
package final class KeyedMetrics {
  private let core: ReactiveStateCore
  private let shape: TableSnapshot
  private let clock: any Clock

  /// - Parameter shape: the columns of the rows that are to come, without rows.
  /// - Throws: `ScriptError` for metrics that cannot be computed row by row.
  package init(_ metrics: [CodeObject], over shape: TableSnapshot, keyColumn: Int, in session: SessionContext) throws {
    let definition = KeyedStates.Definition(metrics: metrics, keyColumns: [keyColumn])
    core = try TrialRun.silently { try ReactiveStateCore([definition], over: shape, in: session) }
    self.shape = shape
    clock = session.host.clock
  }

  package var resultCount: Int { core.metricCount }

  /// One column for each result, with a value for each row.
  /// - Throws: `.shape` and `.type` for other columns than those of the shape.
  package func compute(_ rows: TableSnapshot) throws -> [Vector] {
    guard rows.names == shape.names else {
      throw KernelError.shape(
        "the rows must have the columns of the first ones: \(shape.names.joined(separator: ", "))")
    }
    var converted = shape
    converted.columns = try zip(rows.columns, shape.columns).map(StreamEngine.converted)
    converted.rowCount = rows.rowCount
    let results = EngineResults()
    try core.take(converted, input: 0, at: clock, results)
    try results.failures.throwFirst()
    return Array(results.columns.dropFirst(core.leadingColumnCount))
  }
}
