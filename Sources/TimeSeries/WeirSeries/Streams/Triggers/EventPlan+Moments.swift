import WeirSyntax
import WeirTables

extension EventPlan {
  /// The clock of the rows that the query gives.
  var resultClock: SeriesClock { query?.clock ?? clock }

  /// `_twstart`, `%%1` or the like.
  struct Placeholder {
    let type: DataType
    let value: (StreamOccurrence) -> Scalar
  }

  /// What the query knows of an event.
  func moment(_ event: StreamOccurrence) -> StreamMoment {
    let key = event.key
    var moment = StreamMoment(rows: { [self] in
      guard case .period = trigger else { return asSource(try rows(of: event.occasion, key, now: event.now)) }
      return asSource(try SeriesSource.Rows.joined(event.rows) ?? noRows())
    })
    moment.values = placeholders.mapValues { .constant($0.value(event), $0.type) }
    moment.valueColumns = Set(source.source.columns[..<source.source.valueCount].map(\.name))
    if trigger.windows != nil {
      moment.window = (source.store, clock.precision.stored(max(0, event.occasion.start)))
      moment.hiddenTimes = { [self] in try ticks(of: event.occasion).map { try hiddenTimes(key, $0, now: event.now) } }
      moment.partitionTables = { [self] in try tables(of: key) }
    }
    if !key.isEmpty, tableKeyIndex != nil {
      moment.table = { [self] alias in
        try child(key).map { SeriesSource($0, name: alias) } ?? asSource(try noRows())
      }
    }
    return moment
  }

  /// By their names in small letters.
  var placeholders: [String: Placeholder] {
    var all = placeholders(of: trigger, level: .max)
    for (level, layer) in layers.enumerated() where !layer.name.isEmpty {
      for (name, value) in placeholders(of: layer.trigger, level: level) { all["\(layer.name).\(name)"] = value }
    }
    all["_tlocaltime"] = Placeholder(type: .bigint) { .integer($0.now) }
    all["_tgrpid"] = Placeholder(type: .bigint) { .integer($0.key.isEmpty ? 0 : StreamTarget.groupNumber($0.key)) }
    for (index, column) in keys.enumerated() {
      let value = Placeholder(type: column.expression.type) { $0.key[index] }
      all["%%\(index + 1)"] = value
      if column.column == SeriesSource.tableName { all["%%tbname"] = value }
    }
    return all
  }

  /// The placeholders that depend on the kind of trigger.
  /// - Parameter level: the layer whose window they tell of.
  private func placeholders(of trigger: Trigger, level: Int) -> [String: Placeholder] {
    let (own, wanted) = (clock.precision, resultClock.precision)
    func whole(_ value: @escaping (StreamOccasion) -> Int64) -> Placeholder {
      Placeholder(type: .bigint) { .integer(value($0.occasion.window(at: level))) }
    }
    // The query counts the ticks of its finest table.
    func time(_ value: @escaping (StreamOccasion) -> Int64?) -> Placeholder {
      Placeholder(type: .timestamp) { event in
        guard let ticks = value(event.occasion.window(at: level)) else { return .null }
        return .integer(own == wanted ? ticks : wanted.ticks(ofNanoseconds: ticks &* own.nanosecondsPerTick))
      }
    }
    switch trigger {
    case .windows:
      return [
        "_twstart": time { $0.start }, "_twend": time { $0.end }, "_twduration": whole { $0.end - $0.start },
        "_twrownum": whole { $0.rowCount }, "_tpre_wstart": time { $0.previous?.start },
        "_tpre_wend": time { $0.previous?.end },
      ]
    case .steps(let steps):
      let shift = trigger.shift
      var values = ["_tprev_ts": time { $0.start - shift }, "_tcurrent_ts": time { $0.end - shift }]
      if case .interval(let rule) = steps.program.rule { values["_tnext_ts"] = time { rule.end(of: $0.end) - shift } }
      return values
    case .period: return ["_tprev_localtime": whole { $0.start }, "_tnext_localtime": whole { $0.next }]
    }
  }

  /// `%%trows`. An opening has the rows of the window's first timestamp.
  private func rows(of occasion: StreamOccasion, _ key: [Scalar], now: Int64) throws -> SeriesSource.Rows {
    guard let times = ticks(of: occasion) else { return try noRows() }
    var rows = try storedRows(key, times, columns: Set(source.source.columns.indices), now: now)
    if occasion.event == .open, !legacy.opensWithAllRows {
      let (ticks, first) = (rows.ticks, rows.earliestTick)
      try rows.keep(ticks.indices.filter { ticks[$0] == first })
    }
    return rows
  }

  func noRows() throws -> SeriesSource.Rows {
    SeriesSource.Rows(columns: try source.source.columns.map { try $0.type.form.stored.empty() }, tables: [])
  }

  /// The times of the rows that an event can have; nil for none.
  func ticks(of occasion: StreamOccasion) -> ClosedRange<Int64>? {
    let (times, bounds) = (times(of: occasion), occasion.bounds ?? Int64.min...Int64.max)
    return times.overlaps(bounds) ? times.clamped(to: bounds) : nil
  }

  /// The times of the rows that an event is about.
  private func times(of occasion: StreamOccasion) -> ClosedRange<Int64> {
    if occasion.event == .open { return occasion.start ... .max }
    return occasion.start...max(occasion.start, includesWindowEnd ? occasion.end : occasion.end - 1)
  }

  /// The name of the child that a partition is.
  func tableName(_ key: [Scalar]) -> String {
    tableKeyIndex.flatMap { key[$0].letters } ?? ""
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
