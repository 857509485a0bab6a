import WeirRunning
import WeirRuntime
import WeirTables

/// Metrics that are computed row by row, each group of rows with states of its own.
final class KeyedStates {
  struct Definition {
    let metrics: [CodeObject]
    let keyColumns: [Int]
    var purgeFilter: CodeObject?
  }

  let keyColumns: [Int]
  /// For each metric a vector of its type, without rows.
  let samples: [Vector]
  private let program: RowProgram
  /// The program for single rows; nil where they are computed as batches.
  let scalars: ScalarProgram?
  private var groups: StateGroups
  var purging: StatePurging?
  /// See `RowProgramBuilder.ignoresBatches`.
  let ignoresBatches: Bool

  /// - Parameters:
  ///   - filter: computed behind the metrics.
  ///   - session: whose variables and functions the metrics name.
  /// - Throws: `ScriptError` for metrics that cannot be computed row by row.
  init(
    _ definition: Definition, over shape: TableSnapshot, filter: CodeObject? = nil, in session: SessionContext
  ) throws {
    keyColumns = definition.keyColumns
    groups = try StateGroups(keyColumns.map { shape.columns[$0] })
    let builder = try RowProgramBuilder(shape, author: session)
    samples = try definition.metrics.flatMap { try builder.add($0) }
    let conditions: [Vector]? = try filter.map(builder.add)
    guard conditions?.count ?? 1 == 1 else { throw KernelError.value("`filter` must be one condition") }
    ignoresBatches = builder.ignoresBatches && conditions?[0].type ?? .bool == .bool
    program = builder.program()
    scalars = try builder.scalarForm(of: program)
  }

  var groupCount: Int { groups.count }

  /// Computes what depends on no state. When it throws, the states are as they were.
  func prepare(_ rows: TableSnapshot) throws -> PreparedRows {
    try program.prepare(rows.columns, try groups.rows(rows.columns, at: keyColumns, rowCount: rows.rowCount))
  }

  func run(_ rows: PreparedRows, _ failures: MetricFailures) throws -> [Vector] { try program.run(rows, failures) }

  /// The slot of the group of a row of scalars.
  func slot(of row: UnsafePointer<Cell>) throws -> Int { try groups.slot(of: row, at: keyColumns) }

  func purge() throws {
    guard let purging else { return }
    let slots = try purging.removableSlots(groups)
    guard !slots.isEmpty else { return }
    try groups.remove(slots)
    for slot in slots { program.remove(slot) }
  }

  func encode() throws -> [Vector] {
    try RunningFunction.joined([try groups.encode(), try program.encode(), purging?.encode() ?? []])
  }

  func decode(_ columns: [Vector]) throws {
    let parts = try RunningFunction.split(columns, into: 3)
    try groups.decode(parts[0])
    try program.decode(parts[1])
    try purging?.decode(parts[2])
  }
}
