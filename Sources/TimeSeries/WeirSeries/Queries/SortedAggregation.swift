import WeirHost
import WeirSyntax
import WeirTables

/// Aggregates windows that need all their rows at once: those that follow from the rows before them, and those with a
/// function such as `percentile`. The rows are sorted, so that each window is a range of them.
///
/// Where partitions consist of whole tables, only a few partitions are in memory at a time.
final class SortedAggregation {
  let states: AggregateStates
  /// The instant of the statement, in ticks.
  let now: Int64
  let legacy: LegacyRules

  init(states: AggregateStates, now: Int64, legacy: LegacyRules) {
    self.states = states
    self.now = now
    self.legacy = legacy
  }
  private var query: WindowedQuery { states.query }

  func run(_ binding: QueryBinding) throws -> WindowTable {
    let found = try binding.mapPartitions(binding.rowColumns) { rows, known, threads in
      var table = try windows(of: try SortedRows(rows, states, known: known, now: now, threads: threads))
      table.keys = try known.keys(of: table.keys[0])
      return table
    }
    if let found { return try WindowTable.joined(found) }
    let rows = try binding.filteredRows(binding.used)
    return try windows(of: try SortedRows(rows, states, now: now, threads: binding.threads(forRows: rows.count)))
  }

  /// The windows where the conditions leave no row.
  func withoutRows() throws -> WindowTable {
    let columns = try query.source.columns.map { try $0.type.form.stored.empty() }
    return try windows(of: try SortedRows(SeriesSource.Rows(columns: columns, tables: []), states, now: now))
  }

  func windows(of sorted: SortedRows) throws -> WindowTable {
    let rows = sorted.values
    // A count over no rows is one row.
    let isUngrouped = query.keys.allSatisfy { $0.column == SeriesJoin.driverColumn && !query.source.isPart }
    let counts = query.countsNothing(legacy)
    let isCountOfNothing = sorted.partitions.isEmpty && query.program.rule.isWhole && isUngrouped && counts
    let partitions = isCountOfNothing ? [0..<0] : sorted.partitions
    var windows = try WindowRanges(query.program, rows, partitions: partitions)
    var partial = try states.partial(rows, windows.rows, tables: windows.rows.map { _ in 0 }, starts: windows.starts)
    if case .interval(let rule) = query.program.rule, !rule.isTumbling {
      let slices = windows
      windows = try WindowRanges(over: slices.starts, offsets: slices.offsets, rule)
      partial = try partial.reduced(overlapping: windows.rows, states.states)
      windows.expand(slices)
    }
    if query.program.rule.isInterval, query.program.minimum != nil, query.fill == nil {
      partial = try partial.gathered(windows.keepShown(query.program), SerialThreads())
    }
    let firsts = rows.firstRows(partitions)
    let tables = try FixedVector(words: firsts.map { $0 < 0 ? 0 : sorted.table(at: $0) })
    var table = WindowTable(
      keys: sorted.keys, firstRows: [try rows.times.gather(firsts), tables], offsets: windows.offsets,
      starts: windows.starts, ends: windows.ends, values: [])
    table.varyingConstants = states.varyingConstants(in: partial)
    if isCountOfNothing { table.keys = try table.keys.map { try $0.gather(firsts) } }
    if let seconds = rows.seconds { table.firstRows.append(try seconds.gather(firsts)) }
    table.values = try query.values.map { value, type in
      try states.column(value, type, of: partial) ?? column(value, type, sorted, windows)
    }
    try addChosenRows(to: &table, rows, windows)
    try takeModeRows(for: &table, rows, windows)
    return table
  }

  /// Takes the plain columns from the row that `mode` chooses, if that is the only aggregate.
  private func takeModeRows(for table: inout WindowTable, _ rows: PartialWindows.Rows, _ windows: WindowRanges) throws {
    guard !legacy.ignoresModeRow, query.program.aggregates.count == 1, let aggregate = query.program.aggregates.first,
      case .whole(let function) = aggregate.function, function.kind == .mode, query.values.count > 1
    else { return }
    let values = rows.inputs[aggregate.input]
    let chosen = try windows.rows.map { range in
      let present = range.filter { !values.isNull(at: $0) }
      return present.isEmpty ? range.lowerBound : present[try WholeFunction.rowOfMode(values.gather(present))]
    }
    for case (let index, (.column(let input, nil), _)) in query.values.enumerated() {
      table.values[index] = try rows.inputs[input].gather(chosen)
    }
  }

  /// A value of each window that is computed from its rows; nil for others, and for `top` and `bottom`.
  private func column(
    _ value: WindowValue, _ type: DataType, _ sorted: SortedRows, _ windows: WindowRanges
  ) throws -> Vector? {
    switch value {
    case .state(let key):
      return try Vector.of(windows.states.map { StateRule.value($0[key], as: type.form) }, type.form)
    case .script(let index):
      let call = query.calls[index]
      let groups = windows.rows.map { rows in
        call.inputs.map { sorted.values.inputs[$0].slice(rows.lowerBound, rows.count) }
      }
      return try call.call.values(ofGroups: groups, now: now)
    case .aggregate(let index):
      let aggregate = query.program.aggregates[index]
      guard case .whole(let function) = aggregate.function, !function.choosesRows else { return nil }
      return try Vector.of(try results(of: function, aggregate.input, sorted, windows), type.form)
    default: return nil
    }
  }

  private func results(
    of function: WholeFunction, _ input: Int, _ sorted: SortedRows, _ windows: WindowRanges
  ) throws -> [Scalar] {
    var (times, values) = (sorted.values.times, sorted.values.inputs[input])
    var choice: TimestampChoice?
    if function.readsOneRowAtATime, let seconds = sorted.values.seconds {
      choice = TimestampChoice(
        times: times, seconds: seconds, table: legacy.choosesRowsByTable ? { sorted.table(at: $0) } : nil)
    }
    var counted: [Int]?
    if choice != nil || values.hasNull {
      let kept = sorted.partitions.flatMap { partition -> [Int] in
        (choice?.chosen(among: partition) ?? Array(partition)).filter { !values.isNull(at: $0) }
      }
      (counted, times, values) = (kept, try times.gather(kept), try values.gather(kept))
    }
    func positions(_ rows: Range<Int>) -> Range<Int> { counted?.positions(of: rows) ?? rows }
    func point(_ row: Int) -> WholeFunction.Point {
      WholeFunction.Point(time: times.integer(at: row), value: Scalar(values, at: row).number ?? 0)
    }
    let partitions =
      function.readsBorders && query.program.rule.isInterval ? windows.spread { positions(sorted.partitions[$0]) } : []
    return try windows.rows.indices.map { window in
      try Interruption.check()
      let own = positions(windows.rows[window])
      guard let first = own.first, let last = own.last else {
        return legacy.hasNullHistograms || windows.rows[window].isEmpty ? .null : function.resultOfNulls
      }
      if function.kind == .leastsquares, own.count == 1, !legacy.fitsLineToOneRow { return .null }
      var borders: WholeFunction.Borders = (nil, nil)
      if !partitions.isEmpty, partitions[window].contains(first - 1) {
        borders.first = point(first).point(at: windows.starts[window], towards: point(first - 1))
      }
      if !partitions.isEmpty, partitions[window].contains(last + 1) {
        borders.last = point(last).point(at: windows.ends[window] - 1, towards: point(last + 1))
      }
      return try function.result(
        values.slice(first, own.count), times: times.slice(first, own.count), borders: borders)
    }
  }

  /// Gives each window a row for each value that `top` and `bottom` choose.
  private func addChosenRows(to table: inout WindowTable, _ rows: PartialWindows.Rows, _ windows: WindowRanges) throws {
    var chosen: [Int: [[Int]]] = [:]
    for (index, aggregate) in query.program.aggregates.enumerated() {
      guard let function = aggregate.choosing else { continue }
      chosen[index] = try windows.rows.map { range in
        try Interruption.check()
        let values = rows.inputs[aggregate.input].slice(range.lowerBound, range.count)
        let own = try function.chosenRows(values).map { range.lowerBound + $0 }
        // A window that has only nulls shows its first row.
        return own.isEmpty && !legacy.omitsNullWindows ? Array(range.prefix(1)) : own
      }
    }
    guard !chosen.isEmpty else { return }
    let counts = windows.rows.indices.map { window in chosen.values.map { $0[window].count }.max() ?? 0 }
    try table.repeatWindows(counts)
    func column(_ input: Int, chosenBy aggregate: Int?) throws -> Vector? {
      guard let own = aggregate.flatMap({ chosen[$0] }) else { return nil }
      return try rows.inputs[input].gather(zip(own, counts).flatMap { $0 + repeatElement(-1, count: $1 - $0.count) })
    }
    for index in table.values.indices where table.values[index] == nil {
      switch query.values[index].value {
      case .aggregate(let aggregate):
        table.values[index] = try column(query.program.aggregates[aggregate].input, chosenBy: aggregate)
      case .column(let input, let aggregate):
        table.values[index] = try column(input, chosenBy: aggregate ?? query.program.selecting)
      default: continue
      }
    }
  }
}

extension QueryBinding {
  /// Finds the windows of a query, with the values of their aggregates.
  func windows(of query: WindowedQuery) throws -> WindowTable {
    let sorted = SortedAggregation(states: AggregateStates(query), now: context.now, legacy: windowRules)
    let table =
      try ScanAggregation(self, sorted.states).map { try $0.run() ?? sorted.withoutRows() } ?? sorted.run(self)
    for number in table.varyingConstants { try query.constants[number].report() }
    return table
  }
}
