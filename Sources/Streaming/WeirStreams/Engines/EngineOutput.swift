import WeirHost
import WeirRuntime
import WeirTables

/// Where the results of an engine go: a table, another engine, or a function.
final class EngineOutput {
  /// Columns that tell how long a batch took, between the leading columns and the metrics, or behind all others.
  enum Timing {
    case none
    /// Microseconds as LONG.
    case elapsed
    /// The same, and the rows of the batch as INT.
    case elapsedAndRows
    /// The same, behind all others.
    case elapsedAndRowsLast
  }

  private enum Receiver {
    case nobody
    case table(EmbeddedValue)
    case function(Function, SessionContext, asTable: Bool, names: [String])
  }

  private let receiver: Receiver
  private let timing: Timing
  /// Whether a table gets nulls in the columns after the results; see `BuiltColumns`.
  private var fillsColumns = false
  private var gate: OutputGate?
  /// Whether the receiver gets the results of parallel copies, which have to wait until all copies have finished.
  private var isSynced = false
  var isTimed: Bool { timing != .none }
  /// Further names of the columns in the table that a function gets; see `TableSnapshot.aliases`.
  var aliases: [(name: String, column: String)] = []

  /// For an engine that computes nothing.
  init() {
    receiver = .nobody
    timing = .none
    (table, input) = (nil, nil)
  }

  /// - Parameter table: a table or an engine.
  /// - Throws: `.unsupported` for a stream table that fills its last column itself.
  init(to table: EmbeddedValue, timing: Timing = .none) throws {
    _ = try table.cell.rowTarget?.outputShape()
    receiver = .table(table)
    self.timing = timing
    self.table = timing == .none ? table.cell.table : nil
    fillsColumns = BuiltColumns.areKept && table.cell.fedEngine == nil
    gate = timing == .none ? PipelineOwner.builder?.gate(of: table) : nil
    isSynced = PipelineOwner.builder?.isSynced(table) == true
    input = table.cell.fedEngine.flatMap { engine in
      table.cell.object as? EngineInput ?? (engine.engineKind.isJoin ? nil : EngineInput(engine, 0))
    }
  }

  /// - Parameters:
  ///   - handler: gets the rows as a table with the columns `names`, or else as a tuple of columns.
  ///   - session: where the handler runs.
  init(to handler: Function, in session: SessionContext, asTable: Bool, names: [String], timing: Timing = .none) {
    receiver = .function(handler, session, asTable: asTable, names: names)
    self.timing = timing
    (table, input) = (nil, nil)
  }

  /// The table, engine or function that takes the results.
  var destination: Cell? {
    switch receiver {
    case .nobody: nil
    case .table(let value): value.cell.copy()
    case .function(let handler, _, _, _): .function(handler)
    }
  }

  /// The table or engine that takes the results.
  var target: EmbeddedValue? { if case .table(let value) = receiver { value } else { nil } }
  var feedsEngine: Bool {
    guard let receiver = target?.cell.rowTarget else { return false }
    return receiver is any NamedEngine || receiver is EngineInput || receiver is CopyMerger.Inlet
  }
  var callsHandler: Bool { if case .function = receiver { true } else { false } }

  /// The table in memory that takes results; nil for another engine, a function, and a table that others change.
  let table: Table?
  /// The input of the engine that takes results.
  let input: EngineInput?
  /// Whether the results go unchanged to a table, or to an engine of the same owner.
  var isPlain: Bool {
    guard case .table = receiver, !isTimed, !isSynced else { return false }
    return input != nil ? gate == nil : table != nil || target?.cell.rowTarget is TableWriter
  }

  /// Whether the results go to a table that stores them without a conversion.
  func hasTypes(of core: any EngineCore) -> Bool {
    table?.memorySnapshot.columns.elementsEqual(core.resultColumns) { $0.scalarTag == $1.scalarTag } ?? false
  }

  /// - Throws: `.shape` when a table has not a column for each result, `.type` when a column does not take the results.
  func check(_ core: any EngineCore) throws {
    guard case .table(let value) = receiver, let target = value.cell.rowTarget else { return }
    let results = try timed(core.resultColumns, core, rowCount: 0, nanoseconds: 0)
    let shape = try target.columnShape()
    let columns = fillsColumns ? Array(shape.columns.prefix(results.count)) : shape.columns
    let hint = EngineOutput.orderHint(results, leadingCount: core.leadingColumnCount)
    guard columns.count == results.count else {
      throw KernelError(
        .shape, "The number of result columns must match the number of metrics. RefId: S03042", hint: hint)
    }
    for (place, column) in columns.enumerated() {
      try EngineOutput.requireTaking(results[place], in: column, named: shape.names[place], hint: hint)
    }
  }

  /// Results go to the columns by position, not by name.
  private static func orderHint(_ results: [Vector], leadingCount: Int) -> String {
    let types = results.map(Table.typeName).joined(separator: ", ")
    guard leadingCount > 0, let first = results.first else { return "the engine writes, in this order: \(types)" }
    let leading = !first.type.isTemporal ? "keys" : leadingCount > 1 ? "time, keys" : "time"
    return "the engine writes \(leading), metrics in this order: \(types)"
  }

  /// - Throws: `.type` when a column does not take results.
  private static func requireTaking(
    _ results: Vector, in column: Vector, named name: String, hint: String? = nil
  ) throws {
    let sample = try sample(like: results)
    let taken = try column.emptyLike(capacity: 1)
    try Table.converting(sample, to: column, named: name, hint: hint) { try taken.append(contentsOf: sample) }
    guard keepsMeaning(sample, as: taken) else {
      throw Table.wrongType(name, expected: Table.typeName(column), actual: Table.typeName(results), hint: hint)
    }
  }

  /// Adds columns to the table for further results.
  /// - Parameters:
  ///   - results: a column without rows for each of them.
  ///   - count: the number of the results so far.
  /// - Throws: as `check`, and `.unsupported` for an output to which no columns can be added behind the others.
  func addColumns(like shape: TableSnapshot, for results: [Vector], after count: Int) throws {
    guard case .table(let value) = receiver, timing != .elapsedAndRowsLast,
      let table = value.cell.table ?? (value.cell.rowTarget as? TableWriter)?.table
    else {
      throw KernelError.unsupported("metrics can be added to engines whose output is a table in memory without times")
    }
    guard try !fillsColumns || table.columnShape().columns.count == count else {
      throw KernelError.shape("the output has columns after those of the engine; submit the graph with their metrics")
    }
    guard shape.columns.count == results.count else {
      throw KernelError.shape("The number of result columns must match the number of metrics. RefId: S03042")
    }
    for (place, column) in shape.columns.enumerated() {
      try EngineOutput.requireTaking(results[place], in: column, named: shape.names[place])
    }
    try table.addColumns(shape.names) { try shape.columns[$0].nulls($1) }
  }

  /// Whether a time stays one, or its text, in the column that it goes to.
  private static func keepsMeaning(_ sample: Vector, as taken: Vector) -> Bool {
    guard sample.type.isTemporal, sample.count == 1, taken.count == 1, taken.storage != .any else { return true }
    return !taken.isNull(at: 0) && (taken.type.isTemporal || taken.type.isLiteral)
  }

  /// A value of the type of a column, where a plain one is at hand: others are converted when they come.
  private static func sample(like column: Vector) throws -> Vector {
    let sample = try column.emptyLike(capacity: 1)
    guard !column.type.isDecimal, column.type != .bool, column.type != .void else { return sample }
    switch column.storage {
    case .int8, .int16, .int32, .int64: try sample.append(.integer(1, column.type))
    case .double: try sample.append(.double(1))
    case .string, .symbol: try sample.append(.string("1"))
    default: break
    }
    return sample
  }

  /// - Parameters:
  ///   - rowCount: of the batch that gave the results.
  ///   - start: of the batch, on the monotonic clock; 0 where `isTimed` is false.
  ///   - threads: share large results.
  func write(
    _ results: EngineResults, of core: any EngineCore, rowCount: Int, since start: Int64, _ clock: any Clock,
    on threads: (any Threads)? = nil
  ) throws {
    guard results.rowCount > 0 else { return }
    if isSynced, let copy = CopyResults.current.value { return try postpone(results, of: core, clock, in: copy) }
    if let gate { return try write(try gate.admit(results.columns), through: gate, of: core, on: threads) }
    if let table, table.sink == nil && PipelineOutputs.member == nil || PipelineOutputs.keeper == nil {
      do { _ = try table.append(results.columns, on: threads) } catch {
        try fill(table, with: results.columns, of: core, after: error)
      }
      return
    }
    let nanoseconds = isTimed ? clock.monotonicNanoseconds() - start : 0
    let columns = try timed(results.columns, core, rowCount: rowCount, nanoseconds: nanoseconds)
    switch receiver {
    case .nobody: break
    case .table(let value):
      try PipelineOutputs.write(columns, to: value) {
        do { _ = try table?.append(columns, on: threads) ?? value.cell.rowTarget?.append(columns) } catch {
          try fill(value.cell.rowTarget, with: columns, of: core, after: error)
        }
      }
    case .function(let handler, let session, let asTable, let names):
      let slab = ArgumentSlab(count: 1)
      if asTable {
        var rows: TableSnapshot = try TableSnapshot(names: names, columns: columns)
        if !aliases.isEmpty { rows.aliases = aliases }
        slab[0] = .table(Table(rows))
      } else {
        slab[0] = .vector(AnyVector(vectors: columns))
      }
      _ = try session.callFromOutside(handler, slab.cells, count: 1)
    }
  }

  @inline(never)
  private func postpone(_ results: EngineResults, of core: any EngineCore, _ clock: any Clock, in copy: CopyResults)
    throws
  {
    let own = EngineResults()
    try own.add(results.rowCount == 1 ? try PipelineOutputs.copies(of: results.columns) : results.columns)
    copy.add { try self.write(own, of: core, rowCount: own.rowCount, since: 0, clock) }
  }

  /// - Precondition: the output is not timed.
  @inline(never)
  private func write(
    _ columns: [Vector], through gate: OutputGate, of core: any EngineCore, on threads: (any Threads)?
  ) throws {
    assert(!isTimed, "an engine of a graph has a timed output")
    guard columns.first?.count != 0 else { return }
    try gate.write(columns) {
      do { _ = try table?.append(columns, on: threads) ?? gate.target.cell.rowTarget?.append(columns) } catch {
        try fill(gate.target.cell.rowTarget, with: columns, of: core, after: error)
      }
    }
  }

  /// Writes results to a table that has gained columns, or those that fit to one that has refused some values.
  /// - Throws: `error` in any other case.
  @inline(never)
  private func fill(
    _ target: (any RowTarget)?, with columns: [Vector], of core: any EngineCore, after error: any Error
  ) throws {
    if let refusal = error as? KernelError, Misfits.isOfValues(refusal), !Misfits.areCollected, let target,
      target is Table || target.segmented != nil
    {
      // The states have taken the rows, so nobody can compute these results again.
      let misfits: Misfits = Misfits()
      _ = try misfits.collecting { try target.append(columns) }
      return try misfits.passOn()
    }
    guard fillsColumns, let target, columns.count == core.resultColumns.count else { throw error }
    try target.appendWithNulls(columns, after: error)
  }

  /// Writes one row of results, as scalars where the receiver takes them.
  /// - Precondition: the output is not timed.
  func write(_ row: UnsafePointer<Cell>, count: Int, of core: any EngineCore, _ clock: any Clock) throws {
    if try append(row, count: count) { return }
    let results = EngineResults()
    try results.add(
      try core.resultColumns.enumerated().map { index, model in
        let column = try model.emptyLike(capacity: 1)
        try column.append(row[index])
        return column
      })
    try write(results, of: core, rowCount: 1, since: 0, clock)
  }

  /// - Returns: false, with nothing done, where the receiver does not take the row as scalars.
  func append(_ row: UnsafePointer<Cell>, count: Int) throws -> Bool {
    if isSynced, CopyResults.current.value != nil { return false }
    if let input { return try input.appendRow(row, count: count) != nil }
    if let gate, gate.marks != nil { return false }
    if let table { return try table.appendRow(row, count: count) != nil }
    // A pipeline keeps the batches that a disk refuses. No table on a disk takes scalars.
    guard case .table(let value) = receiver, PipelineOutputs.member == nil else { return false }
    return try value.cell.rowTarget?.appendRow(row, count: count) != nil
  }

  /// Results with the names of the columns that they would go to.
  func table(_ columns: [Vector]) throws -> Table {
    let names: [String] =
      switch receiver {
      case .table(let table): try table.cell.rowTarget?.columnShape().names ?? []
      case .function(_, _, _, let names): names
      case .nobody: []
      }
    let isComplete = names.count == columns.count
    return try Table(names: isComplete ? names : columns.indices.map { "C\($0)" }, columns: columns)
  }

  private func timed(_ columns: [Vector], _ core: any EngineCore, rowCount: Int, nanoseconds: Int64) throws -> [Vector]
  {
    guard isTimed else { return columns }
    let count = columns.first?.count ?? 0
    let place = timing == .elapsedAndRowsLast ? columns.count : core.leadingColumnCount
    var timed = columns
    if timing != .elapsed {
      timed.insert(try Vector.repeating(.integer(Int64(rowCount), .int), count: count), at: place)
    }
    timed.insert(try Vector.repeating(.integer(nanoseconds / 1000, .long), count: count), at: place)
    return timed
  }
}

extension RowTarget {
  /// The columns that results of an engine go to.
  /// - Throws: `.unsupported` for a stream table that fills its last column itself.
  func outputShape() throws -> TableSnapshot {
    let shape = try columnShape()
    guard shape.columns.indices.contains(where: shape.isStamped) else { return shape }
    throw KernelError.unsupported(
      "A stream table with a timestamp column of setStreamTableTimestamp cannot be the output of an engine.")
  }
}
