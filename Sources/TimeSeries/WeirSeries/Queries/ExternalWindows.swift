import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// `external_window ((select start, end, …) w)`: the windows of a query are the rows of another one.
///
/// Each window stands beside the rows that it has, so the query becomes one over groups of joined rows. `_wstart` and
/// `w.a` are columns of them.
struct ExternalWindows {
  private let binding: QueryBinding
  private let context: QueryContext
  private let original: SelectStatement
  private let name: String
  /// Whether windows without rows are shown, too.
  private let isFilled: Bool

  private var rows: SeriesSource.Rows
  /// The rows of all windows, one window after the other; -1 for none.
  private var members: [Int] = []
  /// The windows of all partitions: their rows in `windows`, and their ends in `members`. An empty one has one member.
  private var found: [(partition: Int, window: Int, end: Int, isEmpty: Bool)] = []
  private let windows: SeriesResult

  /// Whether rows at the end of a window belong to it.
  private let includesEnd: Bool

  /// - Parameters:
  ///   - includesEnd: whether rows at the end of a window belong to it.
  ///   - run: runs the query that gives the windows.
  init(
    _ statement: SelectStatement, _ windows: SelectStatement, name: Identifier, includesEnd: Bool = false,
    _ source: SeriesSource, _ context: QueryContext, run: (SelectStatement) throws -> SeriesResult
  ) throws {
    self.includesEnd = includesEnd
    (original, self.name) = (statement, name.seriesText)
    isFilled = statement.fill.map { $0.mode != .none } ?? false
    guard windows.partition.isEmpty || windows.partition.count == statement.partition.count else {
      throw ScriptError(
        .value, "windows by partition need a query with the same number of expressions in `partition by`", at: name.span
      )
    }
    var query = windows
    query.items += windows.partition.map {
      SelectItem(expression: $0.expression, aliases: [Identifier("", span: .none)])
    }
    var found = try run(query)
    self.context = try context.counting(in: max(found.precision, source.precision))
    try found.convertTimes(to: self.context.clock.precision)
    self.windows = found
    binding = try QueryBinding(statement, source.counting(in: found.precision), self.context)
    try binding.warnOfMixedTables()
    rows = try binding.filteredRows(Set(source.columns.indices))
    guard self.windows.columns.count > 1, self.windows.columns[..<2].allSatisfy({ $0.type.form == .time }) else {
      throw ScriptError(
        .type, "the first two columns of windows must be timestamps: their start and their end", at: name.span)
    }
    guard let time = source.timeColumn else { throw KernelError.value("windows need a column of timestamps") }
    try pair(keyCount: windows.partition.count, time: time)
  }

  /// Finds the rows of each window: those from its start up to its end, which is outside.
  private mutating func pair(keyCount: Int, time: Int) throws {
    let all = rows.columns[time]
    if all.hasNull { try rows.keep((0..<rows.count).filter { !all.isNull(at: $0) }) }
    let batch = rows.batch(now: context.now)
    let keys = try binding.keys.map { try $0.expression.values(batch) }
    let times = rows.columns[time]
    let order = try PartitionOrder(keys: keys, times: times, count: rows.count)
    let ranges = rows.count == 0 && isFilled && keys.isEmpty ? [0..<0] : order.partitions
    let (startTimes, endTimes) = (windows.values[0], windows.values[1])
    let ticks = times.pointer(Int64.self)
    let (starts, ends) = (startTimes.pointer(Int64.self), endTimes.pointer(Int64.self))
    let sorted = try SortKernel.order(keys: [SortKey(startTimes)]).filter { !starts[$0].isNull && !ends[$0].isNull }
    let matches = try EquiJoin.pairs(
      JoinKeys(
        left: keys.prefix(keyCount).map { try $0.gather(order.firstRows) },
        right: windows.values.suffix(keyCount).map { try $0.gather(sorted) }, leftCount: ranges.count,
        rightCount: sorted.count, threads: SerialThreads()), keep: .matched)
    for (index, match) in matches.right.enumerated() {
      try Interruption.check()
      let (partition, window) = (matches.left?[index] ?? index, sorted[match])
      let (range, end) = (ranges[partition], ends[window] &+ (includesEnd ? 1 : 0))
      let first = range.partitionPoint(where: { ticks[order.rows?[$0] ?? $0] < starts[window] })
      let last = max(first, range.partitionPoint(where: { ticks[order.rows?[$0] ?? $0] < end }))
      guard first < last || isFilled else { continue }
      // Any row knows the partition.
      members += range.isEmpty ? [-1] : (first < last ? first..<last : range.prefix(1)).map { order.rows?[$0] ?? $0 }
      found.append((partition, window, members.count, first == last))
    }
    let isForced = original.fill?.mode == .forcedNull || original.fill?.mode == .forcedValue
    if !isForced, found.allSatisfy(\.isEmpty) { (members, found) = ([], []) }
  }

  // MARK: The query over joined rows

  private static let numberColumn = "%window"

  /// The query with a partition for each window.
  private func joined() throws -> QueryBinding {
    var (columns, values) = (binding.source.columns, try rows.columns.map { try $0.gather(members) })
    func add(_ name: String, of table: String? = nil, _ type: DataType, _ ofWindows: Vector) throws {
      columns.append(SeriesSource.Column(name: name, table: table, type: type, isListed: false))
      values.append(try ofWindows.repeatedRuns([0] + found.map(\.end)))
    }
    let own = try windows.values.map { try $0.gather(found.map(\.window)) }
    for (column, vector) in zip(windows.columns, own).dropFirst(2) where !column.name.isEmpty {
      try add(column.name, of: name, column.type, vector)
    }
    try add("_wstart", .timestamp, own[0])
    try add("_wend", .timestamp, own[1])
    try add("_wduration", .bigint, OperatorKernel.apply(.subtract, .vector(own[1]), .vector(own[0])).elements)
    try add(Self.numberColumn, .bigint, FixedVector(words: found.indices.map { Word($0) }))
    var statement = original
    (statement.window, statement.fill, statement.conditions) = (nil, nil, [])
    statement.partition.insert(SelectItem(expression: Expression(.quotedColumn(Self.numberColumn))), at: 0)
    return try QueryBinding(
      statement, SeriesSource(columns, values, count: members.count, binding.source.precision), context)
  }

  /// - Returns: a row for each window, the partitions one after the other.
  func result() throws -> SeriesResult {
    let joined = try joined()
    let query = try joined.windowed(hidden: binding.order.expressions)
    let table = try joined.windows(of: query)
    let listed = try WindowList(query, table, TimeBounds(), order: [table.keys[0]])
    let numbers = listed.spread { Int(table.keys[0].integer(at: $0)) }
    var values = try listed.columns(now: context.now)
    let shown = numbers.map { found[$0].partition }
    if isFilled { try fill(&values, query.items, numbers, shown) }
    var result = SeriesResult(query.items, of: original, values, shown)
    result.precision = windows.precision
    return result
  }

  /// The rows of the windows one by one, for functions that look at the rows before within a window.
  func rowsResult() throws -> SeriesResult {
    var result = try ProjectionQuery(joined()).run()
    result.partitions = result.partitions.map { found[$0].partition }
    result.precision = windows.precision
    return result
  }

  private func fill(
    _ values: inout [Vector], _ items: [WindowItem], _ numbers: [Int], _ partitions: [Int]
  ) throws {
    guard let clause = original.fill else { return }
    guard ![.linear, .near].contains(clause.mode), clause.surround.isEmpty else {
      throw KernelError.unsupported("an external window is filled by `null`, `value`, `prev` or `next`")
    }
    let expressions =
      original.items.map(\.expression) + [original.having].compactMap { $0 } + binding.order.expressions
    let filled = expressions.map { !isKnownWithoutRows($0) }
    let count = filled.prefix(original.items.count).count { $0 }
    let fill = try binding.gapFill(for: count)
    let borders = partitions.indices.filter { $0 == 0 || partitions[$0] != partitions[$0 - 1] } + [partitions.count]
    try fill.apply(
      to: &values, zip(items, filled).map { ($0.expression.type, $1) }, isEmpty: numbers.map { found[$0].isEmpty },
      times: numbers.map { Int64($0) }, parts: zip(borders, borders.dropFirst()).map { $0..<$1 }, context.clock)
  }

  /// Whether only the window, its partition or nothing decides about an expression.
  private func isKnownWithoutRows(_ expression: Expression) -> Bool {
    if expression.hasAggregate { return false }
    var collector = NameCollector()
    collector.visit(expression)
    return binding.keys.contains { $0.isNamed(by: expression) }
      || collector.names.allSatisfy { WindowWord($0) != nil || $0.lowercased() == name }
  }
}
