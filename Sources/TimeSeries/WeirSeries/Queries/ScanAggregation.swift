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
  /// The partial aggregates so far, their number of rows, and the number at which they are merged.
  private var partials: [PartialWindows] = []
  private var partialCount = 0
  private var partialCountMax = ExecutionMode.size(1 << 21, eager: 4)

  /// - Returns: nil for a query that needs all rows of a window at once.
  init?(_ binding: QueryBinding, _ states: AggregateStates) {
    (self.binding, self.states) = (binding, states)
    guard binding.isRowWise, binding.source.part == nil, states.areMergeable, query.program.minimum == nil,
      query.program.rule.isWhole || query.program.rule.isInterval, Shortcut.mergedAggregates.isOn
    else { return nil }
  }

  /// - Returns: nil where the conditions leave no row.
  func run() throws -> WindowTable? {
    let tables = try binding.tables()
    let partitions = try binding.tablePartitions(tables)
    let used = partitions == nil ? binding.rowColumns.union(query.keyColumns) : binding.rowColumns
    if let partitions, let snapshot = binding.source.snapshot, visitsAllSegments(of: snapshot) {
      let scan = try TableScan(snapshot, ticks: binding.bounds.range, tables: tables, endsOnly: true)
      let reader = SourceReader(scan, of: binding.source, used)
      let partials = try (0..<scan.count).compactMap { part in
        var partial = try partial(of: part, reader, partitions)
        partial?.rowCounts = try FixedVector(words: scan.store.parts[part].weights.map { Word($0) })
        return partial
      }
      if !partials.contains(where: lacksValues) { return try windows(partials, partitions, SerialThreads()) }
    }
    if let partitions, choosesOnlyEnds, !query.countsRows, let search = EdgeSearch(binding, tables: tables) {
      try read(from: .newest, search, used, partitions)
      try read(from: .oldest, search, used, partitions)
      return try windows(partials, partitions, SerialThreads())
    }
    var reader = try binding.reader(used, tables: tables)
    if let summaries = SummaryAggregation(binding, states, partitions, tableCount: tables.count),
      var scan = reader.parts as? TableScan
    {
      scan.remove(try add(summaries, of: scan))
      reader.parts = scan
    }
    try add(reader, partitions) { _ in }
    return try windows(partials, partitions, binding.threads(forRows: max(reader.parts.rowCount, partialCount)))
  }

  /// A summary takes about as long as so many rows.
  private static let rowsPerSummary: Int = 256

  /// Adds the partial aggregates that summaries give.
  /// - Returns: for each origin of the scan the rows that they stand for.
  private func add(_ summaries: SummaryAggregation, of scan: TableScan) throws -> [[Range<Int>]] {
    let (store, threads) = (scan.store, binding.threads(forRows: scan.rowCount / Self.rowsPerSummary))
    var rows: [[Range<Int>]] = []
    try threads.mapInWaves(store.origins.count) {
      try summaries.summarize(store, origin: $0)
    } take: { wave in
      for result in wave {
        rows.append(result?.rows ?? [])
        if let result { add(result.partial) }
      }
      try mergeIfMany(threads)
    }
    return rows
  }

  /// Adds the partial aggregates of all parts of a reader.
  private func add(_ reader: SourceReader, _ known: TablePartitions?, note: (PartialWindows) -> Void) throws {
    let threads = binding.threads(forRows: reader.parts.rowCount)
    try threads.mapInWaves(reader.parts.count) {
      try partial(of: $0, reader, known)
    } take: { wave in
      for case let partial? in wave {
        note(partial)
        add(partial)
      }
      try mergeIfMany(threads)
    }
  }

  private func add(_ partial: PartialWindows) {
    partials.append(partial)
    partialCount += partial.count
  }

  private func mergeIfMany(_ threads: any Threads) throws {
    guard partialCount > partialCountMax else { return }
    partials = [try merged(partials, threads).windows]
    partialCount = partials[0].count
    partialCountMax = max(partialCountMax, partialCount * 4)
  }

  // MARK: First and last rows

  /// Whether each state is the first or last row of a partition, or the first or last one with a value.
  private var choosesOnlyEnds: Bool {
    query.program.rule.isWhole && states.states.allSatisfy { $0.edge != nil } && Shortcut.topRows.isOn
  }

  /// Up to so many segments, a visit to each costs less than a search from both ends.
  private static let visitedSegmentsMax = 4

  /// Whether to take the first and the last row of each table, and the number of its rows, from all its segments.
  private func visitsAllSegments(of snapshot: SeriesSnapshot) -> Bool {
    guard choosesOnlyEnds, snapshot.virtual == nil, binding.rowFilter == nil, !binding.source.hasSecondKey else {
      return false
    }
    if query.countsRows { return true }
    guard !binding.keys.isEmpty, let times = snapshot.storedTimes(of: binding.bounds.range) else { return false }
    return snapshot.store.segments.count { $0.times.overlaps(times) } <= Self.visitedSegmentsMax
  }

  /// Whether the first row of a partition shows in the result, or orders the partitions.
  private var needsFirstRow: Bool {
    !binding.keys.isEmpty || states.states.count == 1
      || query.values.contains { wanted in
        switch wanted.value {
        case .column(_, let aggregate): (aggregate ?? query.program.selecting) == nil
        case .aggregate: false
        default: true
        }
      }
  }

  /// Reads rows from one end of the tables until the states of that end are final.
  private func read(from edge: TimeEdge, _ search: EdgeSearch, _ used: Set<Int>, _ known: TablePartitions) throws {
    let wanted = states.states.indices.dropFirst(needsFirstRow ? 0 : 1).filter { states.states[$0].edge == edge }
    guard !wanted.isEmpty else { return }
    let goal = EdgeSearch.Goal(edge: edge, kindCount: wanted.count, groups: known.numbers, groupCount: known.count)
    try search.read(used, goal) { reader in
      try add(reader, known) { partial in
        for (kind, state) in wanted.enumerated() {
          let (ticks, tables) = (partial.columns[state][0], partial.columns[state][1])
          for row in 0..<partial.count where !ticks.integer(at: row).isNull {
            search.note(ticks.integer(at: row), of: Int(tables.integer(at: row)), kind: kind)
          }
        }
      }
    }
  }

  /// Whether `first` or `last` has met a null, so that the rows between the ends count.
  private func lacksValues(_ partial: PartialWindows) -> Bool { partial.columns.contains { $0[0].hasNull } }

  // MARK: Parts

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
    table.varyingConstants = states.varyingConstants(in: windows)
    table.values = try query.values.map { try states.column($0.value, $0.type, of: windows) }
    return table
  }
}

extension PartialWindows.State {
  /// The end of a partition at which the row of the state is sought; nil for a state that needs all rows.
  fileprivate var edge: TimeEdge? {
    switch self {
    case .row(.first, _), .row(.firstValue, _): .oldest
    case .row(.last, _), .row(.lastValue, _): .newest
    default: nil
    }
  }
}
