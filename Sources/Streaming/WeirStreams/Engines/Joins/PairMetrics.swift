import WeirRunning
import WeirRuntime
import WeirTables

/// Rows of one side of a join, one for each row of the result.
struct ChosenRows {
  let columns: [Vector]
  /// -1 for a row of nulls; nil for all rows of the columns, in order.
  let rows: [Int]?

  func column(_ index: Int) throws -> Vector { try rows.map { try columns[index].gather($0) } ?? columns[index] }
}

/// The metrics of a join engine, computed for pairs of rows.
final class PairMetrics: SavedStates {
  /// A column for each metric, without rows.
  let columns: [Vector]
  /// See `RowProgramBuilder.ignoresBatches`.
  let ignoresBatches: Bool
  private let program: RowProgram
  private let columnsRead: Set<Int>

  /// - Parameters:
  ///   - session: whose variables and functions the metrics name.
  ///   - hasStates: whether functions may look at earlier pairs of the same group.
  /// - Throws: `ScriptError` for metrics that need more pairs than that.
  init(_ metrics: [CodeObject], of tables: JoinTables, hasStates: Bool = false, in session: SessionContext) throws {
    let (left, right) = (tables.sides[0], tables.sides[1])
    let builder = try RowProgramBuilder(
      JoinedColumns(left.shape, left.name, right.shape, right.name), for: hasStates ? .joinWithStates : .join,
      author: session)
    columns = try metrics.flatMap { try builder.add($0) }
    program = builder.program()
    ignoresBatches = builder.ignoresBatches
    columnsRead = builder.columnsRead
  }

  /// Adds a result for each pair whose metrics do not fail.
  /// - Parameters:
  ///   - pairs: the groups of the pairs.
  ///   - leading: the columns before the metrics.
  func add(
    _ left: ChosenRows, _ right: ChosenRows, _ pairs: BatchGroups, after leading: [Vector], to results: EngineResults
  ) throws {
    let shift = left.columns.count
    var columns = left.columns + right.columns
    for index in columnsRead {
      columns[index] = index < shift ? try left.column(index) : try right.column(index - shift)
    }
    let (values, kept) = try program.run(columns, pairs, results.failures)
    try results.rejected?.addFailures(left.columns, at: left.rows, as: .failed)
    let all = leading + values
    try results.add(try kept.map { kept in try all.map { try $0.gather(kept) } } ?? all)
  }

  func encode() throws -> [Vector] { try program.encode() }
  func decode(_ columns: [Vector]) throws { try program.decode(columns) }
}
