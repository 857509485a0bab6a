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
      guard case .period = trigger else { return try rows(key, times(of: occasion), now: now) }
      return asSource(try SeriesSource.Rows.joined(group.rows) ?? source.read(RowNumbers()))
    }
    func whole(_ number: Int64) -> VectorExpression { .constant(.integer(number), .bigint) }
    func time(_ ticks: Int64) -> VectorExpression {
      query?.moment(ticks, from: clock.precision) ?? .constant(.integer(ticks), .timestamp)
    }
    var values: [String: VectorExpression] = [
      "_tlocaltime": whole(now), "_tgrpid": whole(key.isEmpty ? 0 : StreamTarget.groupNumber(key)),
    ]
    switch trigger {
    case .windows:
      values["_twstart"] = time(occasion.start)
      values["_twend"] = time(occasion.end)
      values["_twduration"] = whole(occasion.end - occasion.start)
      values["_twrownum"] = whole(occasion.rowCount)
    case .steps(let steps):
      let shift = windowShift
      values["_tprev_ts"] = time(occasion.start - shift)
      values["_tcurrent_ts"] = time(occasion.end - shift)
      if case .interval(let rule) = steps.program.rule {
        values["_tnext_ts"] = time(rule.end(of: occasion.end) - shift)
      }
    case .period:
      values["_tprev_localtime"] = whole(occasion.start)
      values["_tnext_localtime"] = whole(occasion.next)
    }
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
