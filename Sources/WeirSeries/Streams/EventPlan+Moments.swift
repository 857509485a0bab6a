import WeirSyntax
import WeirTables

extension EventPlan {
  /// The clock of the rows that the query gives.
  var resultClock: SeriesClock { query?.clock ?? clock }

  /// What the query knows of an event.
  /// - Parameter now: nanoseconds since 1970.
  func moment(_ occasion: StreamOccasion, _ group: EventStreamCore.Group, now: Int64) -> StreamMoment {
    let key = group.key
    var moment = StreamMoment { [self] in
      guard case .period = trigger else { return asSource(try rows(of: occasion, key, now: now)) }
      return asSource(try SeriesSource.Rows.joined(group.rows) ?? source.read(RowNumbers()))
    }
    var values = placeholders(of: trigger, occasion)
    for (layer, window) in zip(layers, windows(of: occasion)) where !layer.name.isEmpty {
      for (name, value) in placeholders(of: layer.trigger, window) { values["\(layer.name).\(name)"] = value }
    }
    values["_tlocaltime"] = whole(now)
    values["_tgrpid"] = whole(key.isEmpty ? 0 : StreamTarget.groupNumber(key))
    for (index, column) in keys.enumerated() {
      let value = VectorExpression.constant(key[index], column.expression.type)
      values["%%\(index + 1)"] = value
      if column.column == SeriesSource.tableName { values["%%tbname"] = value }
    }
    moment.values = values
    if !key.isEmpty, keys.contains(where: { $0.column == SeriesSource.tableName }) {
      moment.table = { [self] alias in
        try child(key).map { SeriesSource($0, name: alias) } ?? asSource(try source.read(RowNumbers()))
      }
    }
    return moment
  }

  private func whole(_ number: Int64) -> VectorExpression { .constant(.integer(number), .bigint) }

  private func time(_ ticks: Int64?) -> VectorExpression {
    guard let ticks else { return .constant(.null, .timestamp) }
    return query?.moment(ticks, from: clock.precision) ?? .constant(.integer(ticks), .timestamp)
  }

  /// The window of each layer. The event that only shows the columns of the query has no outer ones.
  private func windows(of occasion: StreamOccasion) -> [StreamOccasion] {
    let outer = occasion.outerWindows.map {
      StreamOccasion(event: occasion.event, start: $0.start, end: $0.end, rowCount: Int64($0.rowCount))
    }
    return outer + repeatElement(occasion, count: layers.count - outer.count)
  }

  /// The placeholders that depend on the kind of trigger.
  private func placeholders(of trigger: Trigger, _ occasion: StreamOccasion) -> [String: VectorExpression] {
    switch trigger {
    case .windows:
      return [
        "_twstart": time(occasion.start), "_twend": time(occasion.end),
        "_twduration": whole(occasion.end - occasion.start), "_twrownum": whole(occasion.rowCount),
        "_tpre_wstart": time(occasion.previous?.start), "_tpre_wend": time(occasion.previous?.end),
      ]
    case .steps(let steps):
      let shift = trigger.shift
      var values = ["_tprev_ts": time(occasion.start - shift), "_tcurrent_ts": time(occasion.end - shift)]
      if case .interval(let rule) = steps.program.rule {
        values["_tnext_ts"] = time(rule.end(of: occasion.end) - shift)
      }
      return values
    case .period: return ["_tprev_localtime": whole(occasion.start), "_tnext_localtime": whole(occasion.next)]
    }
  }

  /// `%%trows`. An opening has the rows of the window's first timestamp.
  private func rows(of occasion: StreamOccasion, _ key: [Scalar], now: Int64) throws -> SeriesSource.Rows {
    let (times, bounds) = (times(of: occasion), occasion.bounds ?? Int64.min...Int64.max)
    guard times.overlaps(bounds) else { return try source.read(RowNumbers()) }
    var rows = try storedRows(key, times.clamped(to: bounds), now: now)
    if occasion.event == .open, !isFormat4 {
      let (ticks, first) = (rows.ticks, rows.earliestTick)
      try rows.keep(ticks.indices.filter { ticks[$0] == first })
    }
    return rows
  }

  /// The times of the rows that an event is about.
  private func times(of occasion: StreamOccasion) -> ClosedRange<Int64> {
    if occasion.event == .open { return occasion.start ... .max }
    switch trigger {
    case .windows(let query) where !query.program.rule.isInterval:
      return occasion.start...max(occasion.start, occasion.end)
    default: return occasion.start...max(occasion.start, occasion.end - 1)
    }
  }

  /// The name of the child that a partition is.
  func tableName(_ key: [Scalar]) -> String {
    keys.firstIndex { $0.column == SeriesSource.tableName }.flatMap { key[$0].letters } ?? ""
  }

  /// The values of a result in the forms that the target was made for.
  /// - Throws: `.name` if a table that the query reads with `*` has lost a column.
  func converted(_ result: SeriesResult) throws -> [Vector] {
    let given = Array(zip(result.columns, result.values))
    return try columns.enumerated().map { index, column in
      guard let found = given.count == columns.count ? given[index] : given.first(where: { $0.0.name == column.name })
      else { throw KernelError(.name, "the query does not give the column `\(column.name)` any more") }
      let values = found.1
      return try VectorExpression(found.0.type) { _ in values }.converted(to: column.type, resultClock).values(
        RowBatch([], count: result.count, now: 0))
    }
  }

  /// Whether a condition holds for a row of a result.
  func holds(_ condition: Expression, for result: SeriesResult, now: Int64) throws -> Bool {
    let clock = resultClock
    let source = SeriesSource(
      result.columns.map { SeriesSource.Column(name: $0.name, table: nil, type: $0.type) }, result.values,
      count: result.count, clock.precision)
    let binder = ExpressionBinder(clock: clock, variables: [:], scope: RowScope(source, hasWindow: false))
    let mask = try binder.condition(try binder.bind(condition)).values(
      RowBatch(result.values, count: result.count, now: clock.precision.ticks(ofNanoseconds: now)))
    return (0..<result.count).contains { mask.pointer(Int64.self)[$0] == 1 }
  }
}

extension SeriesSource.Rows {
  /// The timestamps of the rows of a trigger's table.
  var ticks: [Int64] {
    let column = columns[0]
    return withExtendedLifetime(column) { Array(UnsafeBufferPointer(start: column.pointer(Int64.self), count: count)) }
  }

  /// The rows of a trigger's table at or after a tick.
  func since(_ first: Int64) throws -> SeriesSource.Rows {
    guard count > 0, earliestTick < first else { return self }
    let ticks = ticks
    var later = self
    try later.keep(ticks.indices.filter { ticks[$0] >= first })
    return later
  }

  /// Several batches as one; nil for none.
  static func joined(_ batches: [SeriesSource.Rows]) throws -> SeriesSource.Rows? {
    guard var all = batches.first else { return nil }
    all.columns = all.columns.map { $0.sharingHeader() }
    for more in batches.dropFirst() {
      for (column, values) in zip(all.columns, more.columns) { try column.append(contentsOf: values) }
      all.tables += more.tables
    }
    return all
  }
}
