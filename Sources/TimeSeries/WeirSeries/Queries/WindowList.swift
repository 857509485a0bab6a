import WeirHost
import WeirSyntax
import WeirTables

/// The windows that a query shows, partition by partition, with those between that have no rows where they are filled.
struct WindowList {
  /// The partitions that show windows, and the rows of the result that each has.
  private(set) var parts: [(partition: Int, rows: Range<Int>)] = []
  /// For each row its window in the table; -1 for one without rows.
  private(set) var windows: [Int] = []
  private(set) var starts: [Int64] = []
  private var ends: [Int64] = []
  private let query: WindowedQuery
  private let table: WindowTable
  private let legacy: LegacyRules

  /// More windows than this are a mistake in the range.
  private static let filledMax = 10_000_000
  private static let tooMany = KernelError.range("`fill` would give more than \(filledMax) windows")
    .hinting("restrict the timestamps in `where`, or use a longer interval")

  /// - Parameter order: the keys by which partitions are ordered; by default their first rows.
  init(
    _ query: WindowedQuery, _ table: WindowTable, _ bounds: TimeBounds, order: [Vector]? = nil,
    legacy: LegacyRules = .current
  ) throws {
    (self.query, self.table, self.legacy) = (query, table, legacy)
    var filled: IntervalRule?
    if query.fill != nil, case .interval(let rule) = query.program.rule { filled = rule }
    for partition in try SortKernel.order(keys: (order ?? table.firstRows).map { SortKey($0) }) {
      let (first, own) = (windows.count, table.offsets[partition]..<table.offsets[partition + 1])
      if let filled, !own.isEmpty {
        try fill(own, filled, bounds)
      } else {
        windows += own
        starts += table.starts[own]
        ends += table.ends[own]
      }
      if windows.count > first { parts.append((partition, first..<windows.count)) }
    }
    if let filled, query.fill?.isForced == true, table.starts.isEmpty, query.keys.isEmpty {
      try fill(0..<0, filled, bounds)
      parts.append((0, 0..<windows.count))
    }
  }

  private mutating func fill(_ own: Range<Int>, _ rule: IntervalRule, _ bounds: TimeBounds) throws {
    let firstStart = own.first.map { table.starts[$0] }
    let earliest = bounds.hasLow && !legacy.fillsFromLastSlidingWindow ? rule.starts(over: bounds.low).last : nil
    guard var start = bounds.hasLow ? earliest ?? rule.start(before: bounds.low) : firstStart,
      let last = bounds.hasHigh ? rule.start(before: bounds.high) : own.last.map({ table.starts[$0] })
    else { return }
    if let firstStart { start = min(start, firstStart) }
    guard rule.stepCount(from: start, to: last) < Int64(WindowList.filledMax) else { throw WindowList.tooMany }
    var next = own.lowerBound
    while start <= last || next < own.upperBound {
      guard windows.count < WindowList.filledMax else { throw WindowList.tooMany }
      try Interruption.check(atRow: windows.count)
      let hasRows = next < own.upperBound && table.starts[next] <= start
      windows.append(hasRows ? next : -1)
      starts.append(start)
      ends.append(rule.end(of: start))
      if hasRows { next += 1 }
      start = rule.next(after: start)
    }
  }

  /// For each row a value of its partition.
  func spread<Value>(_ value: (_ partition: Int) -> Value) -> [Value] {
    parts.flatMap { repeatElement(value($0.partition), count: $0.rows.count) }
  }

  /// The values of the items, before gaps are filled.
  func columns(now: Int64) throws -> [Vector] {
    let columns = try zip(query.values, table.values).map { wanted, known -> Vector in
      switch wanted.value {
      case .start: try FixedVector(words: starts)
      case .end: try FixedVector(words: ends)
      case .duration: try FixedVector(words: zip(starts, ends).map { $1 - $0 })
      case .partition(let index): try table.keys[index].gather(spread { $0 })
      case .tag: try gathered(known, spread { $0 < table.partitionCount ? table.offsets[$0] : -1 })
      case .aggregate, .script, .column, .state: try gathered(known, windows)
      }
    }
    let batch = RowBatch(columns, count: windows.count, now: now)
    return try query.items.map { try $0.expression.values(batch) }
  }

  private func gathered(_ values: Vector?, _ rows: [Int]) throws -> Vector {
    guard let values else { preconditionFailure("the aggregation gives every value of rows") }
    return try values.gather(rows)
  }
}
