import WeirTables

/// The windows that a query shows, partition by partition, with those between that have no rows where they are filled.
struct WindowList {
  private(set) var rows: [WindowedQuery.Row] = []
  /// The rows of each partition.
  private(set) var parts: [Range<Int>] = []

  /// More windows than this are a mistake in the range.
  private static let filledMax = 10_000_000
  private static let tooMany = KernelError.range("`fill` would give more than \(filledMax) windows")

  init(_ query: WindowedQuery, _ book: any WindowSet, _ bounds: TimeBounds) throws {
    for partition in WindowList.partitions(of: book) {
      let first = rows.count
      if let fill = query.fill, case .interval(let rule) = query.program.rule {
        try add(book, partition, fill, rule, bounds)
      } else {
        for place in 0..<book.windowCount(of: partition) {
          let window = book.window(place, of: partition)
          guard query.program.shows(window) else { continue }
          rows.append(WindowedQuery.Row(partition: partition, start: window.start, end: window.end, place: place))
        }
      }
      parts.append(first..<rows.count)
    }
    if let fill = query.fill, fill.isForced, book.keys.isEmpty, query.keys.isEmpty,
      case .interval(let rule) = query.program.rule, bounds.hasLow, bounds.hasHigh
    {
      try add(book, 0, fill, rule, bounds)
      parts.append(0..<rows.count)
    }
  }

  /// Gives a window a row for each value that functions such as `top` choose.
  /// - Parameter counts: how many values there are for each row's window.
  mutating func repeatRows(_ counts: [Int]) {
    let all = rows
    rows = []
    parts = parts.map { part in
      let first = rows.count
      for index in part {
        for rank in 0..<counts[index] {
          var row = all[index]
          row.rank = rank
          rows.append(row)
        }
      }
      return first..<rows.count
    }
  }

  /// Partitions in the order of their first rows.
  private static func partitions(of book: any WindowSet) -> [Int] {
    let firsts = book.keys.indices.compactMap { partition in
      book.firstRow(of: partition).map { (partition: partition, stamp: $0) }
    }
    return firsts.sorted { $0.stamp < $1.stamp }.map(\.partition)
  }

  private mutating func add(
    _ book: any WindowSet, _ partition: Int, _ fill: GapFill, _ rule: IntervalRule, _ bounds: TimeBounds
  ) throws {
    let count = book.keys.isEmpty ? 0 : book.windowCount(of: partition)
    let firstStart = count > 0 ? book.window(0, of: partition).start : nil
    guard var start = bounds.hasLow ? rule.start(before: bounds.low) : firstStart,
      let last = bounds.hasHigh
        ? rule.start(before: bounds.high) : count > 0 ? book.window(count - 1, of: partition).start : nil
    else { return }
    if let firstStart { start = min(start, firstStart) }
    guard rule.stepCount(from: start, to: last) < Int64(WindowList.filledMax) else { throw WindowList.tooMany }
    var next = 0
    while start <= last || next < count {
      guard rows.count < WindowList.filledMax else { throw WindowList.tooMany }
      if rows.count % 4096 == 0 { try Interruption.check() }
      let place = next < count && book.window(next, of: partition).start <= start ? next : nil
      if place != nil { next += 1 }
      rows.append(WindowedQuery.Row(partition: partition, start: start, end: rule.end(of: start), place: place))
      start = rule.next(after: start)
    }
  }
}
