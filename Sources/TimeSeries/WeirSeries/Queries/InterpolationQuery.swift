import WeirSyntax
import WeirTables

extension SelectStatement {
  /// `range(t, 1s) fill(prev, 0)`, which looks 1 s around a moment, as `range(t) fill(prev) surround(1s, 0)`.
  var withSurroundedRange: SelectStatement {
    guard range.count == 2, range[1].isDuration, var fill else { return self }
    var query = self
    (fill.surround, fill.values) = ([range[1]] + fill.values, [])
    (query.range, query.fill) = ([range[0]], fill)
    return query
  }
}

/// `select _irowts, _isfilled, interp(c) … range(a, b) every(d) fill(…)`: values at points in time, between the rows.
struct InterpolationQuery {
  private let binding: QueryBinding
  private let items: InterpolationItems
  private let points: [Int64]

  /// More points than this are a mistake in the range.
  static let pointsMax = 10_000_000

  init(_ binding: QueryBinding) throws {
    self.binding = binding
    let (statement, context) = (binding.statement, binding.context)
    guard !statement.range.isEmpty else { throw KernelError.value("`interp` in a query needs `range(…)`") }
    items = try InterpolationItems(binding)
    let ends = try statement.range.map { try context.tick($0) }
    let limit = context.clock.precision.ticksMax
    guard let first = ends[0], let last = ends[ends.count - 1], first <= last, first >= 0, last <= limit else {
      throw KernelError.value("`range` takes timestamps in ascending order")
    }
    guard first < last else {
      points = [first]
      return
    }
    guard let every = statement.every else { throw KernelError.value("a range of points needs `every(…)`") }
    let step = try TickSpan(every, context.clock.precision).ticks
    guard step > 0 else { throw KernelError.value("`every` takes a length of time without months and years") }
    guard (last - first) / step < Int64(InterpolationQuery.pointsMax) else {
      throw KernelError.range("`every` would give more than \(InterpolationQuery.pointsMax) points")
    }
    points = Array(stride(from: first, through: last, by: Int(step)))
  }

  func run() throws -> SeriesResult {
    let rows = try binding.filteredRows(binding.used)
    let encoder = items.encoder
    // A subquery has no key, but gives the rows of one timestamp in the order of their keys. The first one counts.
    let firstCopy: Word? = binding.context.owner.legacy.interpolatesLastDuplicate ? nil : 0
    let words = try encoder.encode(rows.batch(now: binding.context.now), tables: rows.tables, firstCopy: firstCopy)
    var (numbers, lines): (PartitionNumbers, [TimeOrderedRows]) = (PartitionNumbers(), [])
    words.forEach { row, key in
      let number = numbers.number(of: key)
      if number == lines.count { lines.append(items.makeRows()) }
      lines[number].insert(row)
    }
    if lines.isEmpty, binding.keys.isEmpty { lines.append(items.makeRows()) }
    if numbers.keys.isEmpty, binding.keys.isEmpty { numbers.addWhole() }
    var found: [InterpolationItems.Point] = []
    for (partition, line) in lines.enumerated() {
      found += points.compactMap { items.point($0, partition: partition, line) }
    }
    let values = try items.columns(of: found, keys: numbers.keys, now: binding.context.now)
    return SeriesResult(items.items, of: binding.statement, values, found.map(\.partition))
  }
}
