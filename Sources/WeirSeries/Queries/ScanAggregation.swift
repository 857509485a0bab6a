import WeirHost
import WeirTables

/// Aggregates a source part by part, so that memory follows the result and not the table.
///
/// It serves queries without a window clause and with `interval`, whose aggregates have states that can be merged.
/// `SortedAggregation` serves the others.
final class ScanAggregation {
  private let binding: QueryBinding
  private let states: AggregateStates
  private var query: WindowedQuery { states.query }

  /// - Returns: nil for a query that needs all rows of a window at once.
  init?(_ binding: QueryBinding, _ states: AggregateStates) {
    (self.binding, self.states) = (binding, states)
    guard binding.isRowWise, binding.source.part == nil, states.areMergeable, query.program.minimum == nil,
      query.program.rule.isWhole || query.program.rule.isInterval
    else { return nil }
  }

  /// - Returns: nil where the conditions leave no row.
  func run() throws -> WindowTable? {
    let tables = try binding.tables()
    let partitions = try binding.tablePartitions(tables)
    let used = partitions == nil ? binding.rowColumns.union(query.keyColumns) : binding.rowColumns
    if let partitions, let snapshot = binding.source.snapshot, snapshot.virtual == nil, readsOnlyEnds {
      let scan = try TableScan(snapshot, ticks: binding.bounds.range, tables: tables, endsOnly: true)
      let reader = SourceReader(scan, of: binding.source, used)
      let partials = try (0..<scan.count).compactMap { part in
        var partial = try partial(of: part, reader, partitions)
        partial?.rowCounts = try FixedVector(words: scan.store.parts[part].weights.map { Word($0) })
        return partial
      }
      if !partials.contains(where: lacksValues) { return try windows(partials, partitions, SerialThreads()) }
    }
    let reader = try binding.reader(used, tables: tables)
    let threads = binding.threads(forRows: reader.parts.rowCount)
    var (partials, count, countMax): ([PartialWindows], Int, Int) = ([], 0, 1 << 21)
    try threads.mapInWaves(reader.parts.count) {
      try partial(of: $0, reader, partitions)
    } take: { wave in
      for case let partial? in wave {
        partials.append(partial)
        count += partial.count
      }
      guard count > countMax else { return }
      partials = [try merged(partials, threads).windows]
      (count, countMax) = (partials[0].count, max(countMax, partials[0].count * 4))
    }
    return try windows(partials, partitions, threads)
  }

  /// Whether the first and the last row of each table, and the number of its rows, can answer the query.
  private var readsOnlyEnds: Bool {
    query.program.rule.isWhole && binding.rowFilter == nil && !binding.source.hasSecondKey
      && states.states.allSatisfy {
        if case .row(let choice, _) = $0 { choice != .least && choice != .greatest } else { false }
      }
  }

  /// Whether `first` or `last` has met a null, so that the rows between the ends count.
  private func lacksValues(_ partial: PartialWindows) -> Bool { partial.columns.contains { $0[0].hasNull } }

  /// The partial aggregates of one part: one row for each table, partition and slice of windows.
  private func partial(of part: Int, _ reader: SourceReader, _ known: TablePartitions?) throws -> PartialWindows? {
    let (batch, now) = (try reader.batch(part), binding.context.now)
    guard batch.count > 0 else { return nil }
    let rows: PartialWindows.Rows
    let (ranges, keys): ([Range<Int>], [Vector])
    let table: (_ range: Int, _ row: Int) -> Word
    if let known {
      let inputCount = states.readInputs ? batch.count : 0
      rows = try query.values(of: batch.columns, times: batch.columns[0], inputCount: inputCount, now: now)
      ranges = batch.runs.map { $0.rows }
      keys = [try FixedVector(words: batch.runs.map { known.numbers[$0.table] })]
      table = { range, _ in Word(batch.runs[range].table) }
    } else {
      let sorted = try SortedRows(batch.rows, states, keepsTablesApart: batch.isOrdered, now: now)
      // Rows with equal times are ordered by their part.
      table = { _, row in (batch.isOrdered ? 0 : Word(part) << 32) + sorted.table(at: row) }
      (rows, ranges) = (sorted.values, sorted.partitions)
      keys = query.keys.isEmpty ? [try FixedVector(words: sorted.partitions.map { _ in 0 })] : sorted.keys
    }
    let slices = try WindowRanges(query.program, rows, partitions: ranges)
    guard !slices.rows.isEmpty else { return nil }
    let owners = slices.spread { $0 }
    let tables = zip(owners, rows.firstRows(slices.rows)).map(table)
    var partial = try states.partial(rows, slices.rows, tables: tables, starts: slices.starts)
    partial.keys = try keys.map { try $0.gather(owners) }
    return partial
  }

  // MARK: Merging

  /// One row for each partition and slice, in this order, and the first row of each partition.
  private func merged(
    _ partials: [PartialWindows], _ threads: any Threads
  ) throws -> (windows: PartialWindows, offsets: [Int]) {
    var all = try PartialWindows.joined(partials)
    let order = try PartitionOrder(keys: all.keys, times: all.starts, count: all.count, threads)
    if let rows = order.rows { all = try all.gathered(rows, threads) }
    let column = all.starts
    let starts = column.pointer(Int64.self)
    var (ranges, offsets): ([Range<Int>], [Int]) = ([], [0])
    for partition in order.partitions {
      var first = partition.lowerBound
      for row in partition where row + 1 == partition.upperBound || starts[row + 1] != starts[row] {
        ranges.append(first..<row + 1)
        first = row + 1
      }
      offsets.append(ranges.count)
    }
    return try withExtendedLifetime(column) {
      (ranges.count == all.count ? all : try all.reduced(ranges, states.states), offsets)
    }
  }

  private func windows(
    _ partials: [PartialWindows], _ known: TablePartitions?, _ threads: any Threads
  ) throws -> WindowTable? {
    guard !partials.isEmpty else { return nil }
    var (windows, offsets) = try merged(partials, threads)
    let firsts = Array(offsets.dropLast())
    let keys = try windows.keys.map { try $0.gather(firsts) }
    let stamps = windows.columns[0].prefix(binding.source.hasSecondKey ? 3 : 2)
    var table = WindowTable(
      keys: try known?.keys(of: keys[0]) ?? Array(keys.prefix(query.keys.count)),
      firstRows: try stamps.map { try $0.gather(firsts) }, offsets: offsets, starts: windows.starts.words, ends: [],
      values: [])
    table.ends = table.starts
    if case .interval(let rule) = query.program.rule {
      if !rule.isTumbling {
        let ranges = try WindowRanges(over: table.starts, offsets: offsets, rule)
        (windows, table.offsets, table.starts) = (
          try windows.reduced(overlapping: ranges.rows, states.states), ranges.offsets, ranges.starts
        )
      }
      table.ends = table.starts.map(rule.end)
    }
    table.values = try query.values.map { try states.column($0.value, $0.type, of: windows) }
    return table
  }
}
