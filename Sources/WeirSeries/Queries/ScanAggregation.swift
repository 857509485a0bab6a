import WeirHost
import WeirTables

/// Aggregates a table part by part, so that memory follows the result and not the table.
///
/// It serves queries without a window clause and with `interval`, whose aggregates have states that can be merged. The
/// others need all rows of a window, and use the window stores of streams.
struct ScanAggregation {
  private typealias State = PartialWindows.State

  private let binding: QueryBinding
  private let query: WindowedQuery
  /// Nil where each partition is one window.
  private let rule: IntervalRule?
  /// The first state is the first row of the group.
  private(set) var states: [PartialWindows.State] = []
  /// For each aggregate the indices of its states.
  private(set) var statesOfAggregates: [[Int]] = []
  /// The inputs that items show of a chosen row.
  let shownInputs: [Int]

  /// Above so many slices in a window the window stores are faster, which share the work between windows.
  private static let windowSlicesMax: Int64 = 256

  /// - Returns: nil for a query that needs all its rows at once.
  init?(_ binding: QueryBinding, _ query: WindowedQuery) {
    guard binding.source.store != nil, binding.isRowWise, query.calls.isEmpty else { return nil }
    switch query.program.rule {
    case .whole: rule = nil
    case .interval(let rule):
      let slice = rule.slices.length
      guard rule.length.months <= slice.months * Self.windowSlicesMax,
        rule.length.ticks / max(1, slice.ticks) <= Self.windowSlicesMax
      else { return nil }
      self.rule = rule
    default: return nil
    }
    (self.binding, self.query) = (binding, query)
    shownInputs = Set(query.values.compactMap(\.value.shownInput)).sorted()
    states = [.row(.first, inputs: shownInputs)]
    for aggregate in query.program.aggregates {
      guard let needed = states(of: aggregate) else { return nil }
      for state in needed where !states.contains(state) { states.append(state) }
      statesOfAggregates.append(needed.compactMap(states.firstIndex(of:)))
    }
  }

  private func states(of aggregate: PartitionProgram.Aggregate) -> [State]? {
    let (input, form) = (aggregate.input, query.program.inputs[aggregate.input])
    let isNumber = form != .text && !form.isDecimal
    let sum: State = form == .real ? .realSum(input: input) : .integerSum(input: input)
    func row(_ choice: PartialWindows.RowChoice) -> [State] { [.row(choice, inputs: [input] + shownInputs)] }
    switch aggregate.kind {
    case .countRows: return []
    case .count: return [.count(input: input)]
    case .first: return row(.firstValue)
    case .last: return row(.lastValue)
    case .lastRow: return row(.last)
    case .whole: return nil
    case _ where !isNumber: return nil
    case .sum, .average: return [sum]
    case .spread: return [.extreme(input: input, isLeast: true), .extreme(input: input, isLeast: false)]
    case .least, .greatest:
      let isLeast = aggregate.kind == .least
      return shownInputs.isEmpty ? [.extreme(input: input, isLeast: isLeast)] : row(isLeast ? .least : .greatest)
    case .deviation, .sampleDeviation, .variance, .sampleVariance:
      return [.realSum(input: input), .squareSum(input: input)]
    }
  }

  // MARK: Scanning

  /// The partition of each table, where the keys read only tags and `tbname`.
  private struct TablePartitions {
    /// By the ordinal of the table.
    var numbers: [Word]
    /// The keys of each partition.
    let keys: [Vector]
  }

  /// - Returns: nil where the conditions leave no row.
  func run() throws -> AggregatedWindows? {
    let tables = try binding.tables()
    let partitions = try tablePartitions(tables)
    if let partitions, rule == nil, readsOnlyEnds {
      let scan = try TableScan(binding.source, ticks: binding.bounds.range, tables: tables, endsOnly: true)
      let partials = try scan.store.parts.compactMap { try partial(of: $0, scan, partitions) }
      if !partials.contains(where: lacksValues) { return try windows(partials, partitions, SerialThreads()) }
    }
    let scan = try TableScan(binding.source, ticks: binding.bounds.range, tables: tables)
    return try binding.reading(scan) { threads in
      var (partials, count, countMax): ([PartialWindows], Int, Int) = ([], 0, 1 << 21)
      try scan.forEachWave(threads: threads) {
        try partial(of: $0, scan, partitions)
      } _: { wave in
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
  }

  /// Whether the first and the last row of each table, and the number of its rows, can answer the query.
  private var readsOnlyEnds: Bool {
    binding.rowFilter == nil && !binding.source.hasSecondKey
      && states.allSatisfy {
        if case .row(let choice, _) = $0 { choice != .least && choice != .greatest } else { false }
      }
  }

  /// Whether `first` or `last` has met a null, so that the rows between the ends count.
  private func lacksValues(_ partial: PartialWindows) -> Bool { partial.columns.contains { $0[0].hasNull } }

  private func tablePartitions(_ tables: [Int]) throws -> TablePartitions? {
    guard query.keyColumns.allSatisfy({ $0 >= binding.source.valueCount }) else { return nil }
    var partitions = [Word](repeating: 0, count: (tables.last ?? 0) + 1)
    guard !query.keys.isEmpty, !tables.isEmpty else { return TablePartitions(numbers: partitions, keys: []) }
    let children = try binding.source.childRows(tables, now: binding.context.now)
    let keys = try query.keys.map { try $0.expression.values(children) }
    let grouping = try RowGrouping.make(seriesKeys: keys)
    for (row, table) in tables.enumerated() { partitions[table] = Word(grouping.ids.pointer(Int32.self)[row]) }
    return TablePartitions(numbers: partitions, keys: try keys.map { try $0.gather(grouping.firstRows) })
  }

  /// The partial aggregates of one part: one row for each table, partition and slice of windows.
  private func partial(
    of part: StoreScan.Part, _ scan: TableScan, _ partitions: TablePartitions?
  ) throws -> PartialWindows? {
    let now = binding.context.now
    let used = partitions == nil ? binding.rowColumns.union(query.keyColumns) : binding.rowColumns
    var batch = try scan.batch(part, used, filter: binding.rowFilter, now: now)
    let count = batch.count
    guard count > 0 else { return nil }
    var keys: [Vector] = []
    if partitions == nil {
      keys = try query.keys.map { try $0.expression.values(RowBatch(batch.columns, count: count, now: now)) }
      let tables = batch.tables
      let (order, offsets) = try RowGrouping.make(seriesKeys: keys + [FixedVector(words: tables)]).sortedRows()
      batch.columns = try batch.columns.map { $0.count == count ? try $0.gather(order) : $0 }
      batch.pieces = zip(offsets, offsets.dropFirst()).map {
        StoreScan.Piece(table: Int(tables[order[$0]]), rows: $0..<$1)
      }
      keys = try keys.map { try $0.gather(order) }
    }
    let (ranges, tables, starts) = slices(of: batch)
    let rows = PartialWindows.Rows(
      times: batch.columns[0], seconds: binding.source.hasSecondKey ? batch.columns[1] : nil,
      inputs: try query.encoder.inputs.map { input in
        // The input of `count(*)` is a constant that no state reads.
        try input.values(RowBatch(batch.columns, count: readsInputs ? count : 0, now: now))
      })
    return PartialWindows(
      keys: try partitions.map { known in [try FixedVector(words: tables.map { known.numbers[Int($0)] })] }
        ?? keys.map { try $0.gather(ranges.map(\.lowerBound)) },
      starts: try FixedVector(words: starts),
      rowCounts: try FixedVector(words: (part.weights.isEmpty ? ranges.map(\.count) : part.weights).map { Word($0) }),
      columns: try states.map { try PartialWindows.columns(of: $0, rows, ranges, tables: tables) })
  }

  private var readsInputs: Bool {
    states.count > 1 || !shownInputs.isEmpty || !query.encoder.inputs.allSatisfy(\.isConstant)
  }

  /// Cuts the pieces of a batch where a slice of the windows ends.
  private func slices(of batch: TableScan.Batch) -> (ranges: [Range<Int>], tables: [Word], starts: [Int64]) {
    guard let rule = rule?.slices else {
      return (batch.pieces.map(\.rows), batch.pieces.map { Word($0.table) }, batch.pieces.map { _ in 0 })
    }
    let column = batch.columns[0]
    let times = column.pointer(Int64.self)
    var (ranges, tables, starts): ([Range<Int>], [Word], [Int64]) = ([], [], [])
    for piece in batch.pieces {
      var (first, last) = (piece.rows.lowerBound, piece.rows.upperBound)
      while first < last {
        let start = rule.start(before: times[first])
        let end = rule.end(of: start)
        var next = first + 1
        while next + 32 < last, times[next + 32] < end { next += 32 }
        while next < last, times[next] < end { next += 1 }
        ranges.append(first..<next)
        tables.append(Word(piece.table))
        starts.append(start)
        first = next
      }
    }
    return withExtendedLifetime(column) { (ranges, tables, starts) }
  }

  // MARK: Merging

  /// One row for each partition and slice, in this order, and the first row of each partition.
  private func merged(
    _ partials: [PartialWindows], _ threads: any Threads
  ) throws -> (windows: PartialWindows, offsets: [Int]) {
    var all = try PartialWindows.joined(partials)
    var numbers: Vector = try RowGrouping.make(seriesKeys: all.keys, threads: threads).ids
    if !isAscending(numbers, all.starts) {
      let order = try SortKernel.order(keys: [SortKey(numbers), SortKey(all.starts)], threads: threads)
      (all, numbers) = (try all.gathered(order, threads), try numbers.gather(order, threads))
    }
    let startColumn = all.starts
    let (partitions, starts) = (numbers.pointer(Int32.self), startColumn.pointer(Int64.self))
    var (ranges, offsets, first): ([Range<Int>], [Int], Int) = ([], [0], 0)
    for row in 1...all.count
    where row == all.count || partitions[row] != partitions[first] || starts[row] != starts[first] {
      ranges.append(first..<row)
      if row == all.count || partitions[row] != partitions[first] { offsets.append(ranges.count) }
      first = row
    }
    return try withExtendedLifetime((numbers, startColumn)) {
      (ranges.count == all.count ? all : try all.reduced(ranges, states), offsets)
    }
  }

  private func isAscending(_ numbers: Vector, _ startColumn: Vector) -> Bool {
    let (partitions, starts) = (numbers.pointer(Int32.self), startColumn.pointer(Int64.self))
    return (0..<numbers.count).dropFirst().allSatisfy {
      (partitions[$0 - 1], starts[$0 - 1]) <= (partitions[$0], starts[$0])
    }
  }

  private func windows(
    _ partials: [PartialWindows], _ partitions: TablePartitions?, _ threads: any Threads
  ) throws -> AggregatedWindows? {
    guard !partials.isEmpty else { return nil }
    var (windows, offsets) = try merged(partials, threads)
    var keys = try windows.keys.map { try $0.gather(Array(offsets.dropLast())) }
    if let partitions {
      let numbers = keys[0]
      let rows = (0..<numbers.count).map { Int(numbers.pointer(Word.self)[$0]) }
      keys = try partitions.keys.map { try $0.gather(rows) }
    }
    if let rule, !rule.isTumbling { (windows, offsets) = try overlapping(windows, offsets, rule) }
    return AggregatedWindows(windows, offsets: offsets, keys: keys, self, query)
  }

  /// The windows that overlap, from their slices.
  private func overlapping(
    _ slices: PartialWindows, _ offsets: [Int], _ rule: IntervalRule
  ) throws -> (PartialWindows, [Int]) {
    let column = slices.starts
    let sliceStarts = column.pointer(Int64.self)
    var (ranges, starts, windowOffsets): ([Range<Int>], [Int64], [Int]) = ([], [], [0])
    for (first, last) in zip(offsets, offsets.dropFirst()) {
      var (known, end) = (Int64.min, first)
      for slice in first..<last {
        try Interruption.check(atRow: slice)
        // A window that is new here begins with this slice.
        for start in rule.starts(over: sliceStarts[slice]).reversed() where start > known {
          while end < last, sliceStarts[end] < rule.end(of: start) { end += 1 }
          ranges.append(slice..<end)
          starts.append(start)
          known = start
        }
      }
      windowOffsets.append(ranges.count)
    }
    var windows = try slices.reduced(ranges, states)
    windows.starts = try FixedVector(words: starts)
    return (windows, windowOffsets)
  }
}

extension WindowValue {
  /// The input whose value in a chosen row this is.
  fileprivate var shownInput: Int? {
    switch self {
    case .column(let input, _), .tag(let input): input
    default: nil
    }
  }
}
