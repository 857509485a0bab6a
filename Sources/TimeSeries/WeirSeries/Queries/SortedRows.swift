import CKernels
import WeirHost
import WeirTables

/// The inputs of a query's aggregates, partition by partition in the order of time.
struct SortedRows {
  let values: PartialWindows.Rows
  let partitions: [Range<Int>]
  /// One row for each partition.
  let keys: [Vector]
  /// The table of each row before it was ordered; nil for a source without tables.
  private let tables: [Word]?
  private let order: [Int]?

  /// - Parameters:
  ///   - known: the partitions where they follow from the tables; `keys` then has their numbers.
  ///   - keepsTablesApart: gives each table partitions of its own, so that its rows stay in their order.
  init(
    _ rows: SeriesSource.Rows, _ states: AggregateStates, known: TablePartitions? = nil, keepsTablesApart: Bool = false,
    now: Int64, threads: any Threads = SerialThreads()
  ) throws {
    let query = states.query
    var rows = rows
    try query.keepRowsOfWindows(&rows, now: now)
    let (batch, times) = (rows.batch(now: now), try query.times(of: rows))
    let keys =
      try known.map { [try $0.numbers(of: rows)] } ?? query.keys.map { try $0.expression.values(batch, on: threads) }
    let order =
      try keepsTablesApart
      ? PartitionOrder(keys: keys + [FixedVector(words: rows.tables)], times: nil, count: rows.count, threads)
      : PartitionOrder(keys: keys, times: states.needOrder ? times : nil, count: rows.count, threads)
    let own = try query.values(of: rows.columns, times: times, inputCount: rows.count, now: now, threads: threads)
    values = PartialWindows.Rows(
      times: try order.arranged(times), seconds: try own.seconds.map(order.arranged),
      inputs: try own.inputs.map(order.arranged), isOrdered: keepsTablesApart || states.needOrder)
    (tables, self.order) = (query.source.store == nil ? rows.numbers?.words : rows.tables, order.rows)
    (partitions, self.keys) = (order.partitions, try keys.map { try $0.gather(order.firstRows) })
  }

  /// Rows without tables and keys that are in their order already.
  init(_ values: PartialWindows.Rows, partitions: [Range<Int>]) {
    self.values = values
    self.partitions = partitions
    (keys, tables, order) = ([], nil, nil)
  }

  /// Orders rows with one time: the ordinal of a row's table, or without tables the number of the row.
  func table(at row: Int) -> Word {
    let original = order?[row] ?? row
    return tables?[original] ?? Word(original)
  }
}

extension WindowedQuery {
  /// - Parameter inputCount: the number of rows; 0 where no state reads an input.
  func values(
    of columns: [Vector], times: Vector, inputCount: Int, now: Int64, threads: any Threads = SerialThreads()
  ) throws -> PartialWindows.Rows {
    let batch = RowBatch(columns, count: inputCount, now: now)
    return PartialWindows.Rows(
      times: times, seconds: source.hasSecondKey ? columns[1] : nil,
      inputs: inputCount == 0
        ? try program.inputs.map { try $0.stored.empty() }
        : try encoder.inputs.map { try $0.values(batch, on: threads) })
  }

  /// Leaves out the rows that belong to no window: those of a subquery or join that have no time, and for statements
  /// of format 2 those without a state.
  fileprivate func keepRowsOfWindows(_ rows: inout SeriesSource.Rows, now: Int64) throws {
    if source.store == nil, !program.rule.isWhole {
      let column = rows.columns[encoder.timeColumn]
      let (range, limit) = (weir_range_of_integers(column.pointer(Int64.self), rows.count), source.precision.ticksMax)
      guard range.least >= -limit, range.greatest <= limit else { throw KernelError.timeOutOfRange }
      if range.missing > 0 { try rows.keep((0..<rows.count).filter { !column.isNull(at: $0) }) }
    }
    guard case .state(let rule) = program.rule, !rule.countsNullRows else { return }
    let states = try encoder.inputs[rule.input].values(rows.batch(now: now))
    try rows.keep((0..<rows.count).filter { !states.isNull(at: $0) })
  }

  /// The times by which rows are ordered. Rows without one come first, in their order.
  fileprivate func times(of rows: SeriesSource.Rows) throws -> Vector {
    guard let index = source.timeColumn else { return try Vector.repeating(.integer(0), .time, count: rows.count) }
    let column = rows.columns[index]
    return source.store == nil && column.hasNull ? try FixedVector(words: column.words.map { max($0, -.max) }) : column
  }
}
