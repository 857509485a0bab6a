import WeirSyntax
import WeirTables

/// What a stream with a trigger of its own does: which events it has, and what runs for each.
struct EventPlan {
  enum Trigger {
    /// Windows over the rows of a table.
    case windows(WindowedQuery)
    /// Moments that lie a length of time apart, reached by the rows of a table.
    case steps(WindowedQuery)
    case period(PeriodRule)

    /// Nil for the clock.
    var windows: WindowedQuery? {
      switch self {
      case .windows(let query), .steps(let query): query
      case .period: nil
      }
    }

    /// Ticks by which the windows of `sliding` lie after its moments, so that each includes its end.
    var shift: Int64 { if case .steps(let steps) = self, steps.program.closesWithLastRow { 1 } else { 0 } }
  }

  /// One of the nested windows of a trigger.
  struct Layer {
    /// In small letters; empty for none.
    let name: String
    let trigger: Trigger
    let windows: WindowedQuery
  }

  let trigger: Trigger
  /// What triggers the stream, with all columns.
  let source: StreamSource
  let keys: [WindowScope.Key]
  let filter: VectorExpression?
  let options: EventOptions
  let clock: SeriesClock
  /// Nil for a stream that only notifies.
  let query: EventQuery?
  /// Of the query's result.
  let columns: [SeriesColumn]
  let notice: EventNotice?
  /// Whether the clock's events need the rows that came since the last one.
  let readsRows: Bool
  /// Whether the query names `_tpre_wstart` or `_tpre_wend`.
  let readsPrevious: Bool
  /// The nested windows, the outermost first; the last one is `trigger`. Empty without nesting.
  let layers: [Layer]
  /// Whether each partition has its child in the target before its first result.
  let createsChildren: Bool
  /// The stream was stored in format 4 or earlier, and keeps the events that it had there.
  let isFormat4: Bool
  /// Whether the expressions of the trigger give the same for the rows of all partitions at once.
  let isTriggerRowWise: Bool
  /// Whether the end of a window is the time of its last row.
  let includesWindowEnd: Bool

  var outerLayers: ArraySlice<Layer> { layers.dropLast() }

  /// Whether the stream computes or notifies for a kind of event.
  func follows(_ event: EventOptions.Event) -> Bool {
    options.events.contains(event) || notice?.events.contains(event) == true
  }

  /// Whether the query runs for an event. Otherwise the stream only tells of it.
  func computes(_ event: StreamOccurrence) -> Bool {
    event.occasion.event == .time || options.events.contains(event.occasion.event)
  }

  /// The windows of one partition; nil for the clock and for nested windows.
  func makeWindows(now: Int64) -> WindowStreamCore? {
    layers.isEmpty ? trigger.windows.map { makeCore($0, options.windows, now: now) } : nil
  }

  /// The windows of one layer, which gets its rows in order.
  func makeLayer(_ level: Int, now: Int64) -> WindowStreamCore {
    var inOrder = options.windows
    inOrder.watermark = 0
    inOrder.ignoresExpired = false
    return makeCore(layers[level].windows, inOrder, now: now)
  }

  private func makeCore(_ query: WindowedQuery, _ options: StreamOptions, now: Int64) -> WindowStreamCore {
    let windows = WindowStreamCore(query, source, options, clock, readsClock: false, now: now)
    windows.fillsTail = query.fill != nil
    windows.isTrigger = !isFormat4
    windows.keepsAllWindows = readsPrevious
    return windows
  }

  /// Whether the query gives the same again when its events are found anew.
  /// - Throws: `.unsupported` with the part that it does not.
  func requireRepeatable() throws {
    func refuse(_ reason: String) -> KernelError { .unsupported("`verifyStream` cannot repeat the events: \(reason)") }
    guard query != nil, !options.notifiesOnly else { throw refuse("the stream writes no rows") }
    if case .period = trigger { throw refuse("the query ran when the clock said so, over the rows of then") }
    if options.events.contains(.open) { throw refuse("the query ran when windows opened, over their first rows") }
  }

  // MARK: Rows

  /// Earlier rows trigger nothing, whenever they come.
  var firstTick: Int64 { isFormat4 ? .min : options.historyStart }

  /// The rows of a partition in a range of ticks, as far as they count for the trigger.
  func storedRows(_ key: [Scalar], _ times: ClosedRange<Int64>, now: Int64) throws -> SeriesSource.Rows {
    // The child is read with the columns that the table had when the stream was made.
    let all = source.source.columns.dropLast().map { SeriesColumn(name: $0.name, type: $0.type) }
    let (values, tags) = (Array(all.prefix(source.source.valueCount)), Array(all.dropFirst(source.source.valueCount)))
    let child = try child(key).map { try StreamSource(SeriesSource($0, values, tags, name: nil), used: source.used) }
    let rows = try counted((child ?? source).storedRows(times), now: now)
    guard child == nil, !keys.isEmpty else { return rows }
    let columns = try keyColumns(rows, now: now)
    var own = rows
    try own.keep((0..<rows.count).filter { row in columns.map { Scalar($0, at: row) } == key })
    return own
  }

  /// The rows of a partition in a range of ticks, as its windows know them.
  func rowsBeforePendingSteps(_ key: [Scalar], _ times: ClosedRange<Int64>, now: Int64) throws -> [SeriesSource.Rows] {
    let first = max(times.lowerBound, firstTick)
    guard first <= times.upperBound else { return [] }
    let tables = child(key).map { [$0.ordinal] }
    return try source.rowsBeforePendingSteps(first...times.upperBound, of: tables).map { rows in
      guard !keys.isEmpty, rows.count > 0 else { return rows }
      let columns = try keyColumns(rows, now: now)
      var own = rows
      try own.keep((0..<rows.count).filter { row in columns.map { Scalar($0, at: row) } == key })
      return own
    }
  }

  func asSource(_ rows: SeriesSource.Rows) -> SeriesSource {
    SeriesSource(source.source.columns, rows.columns, count: rows.count, clock.precision)
  }

  /// The rows for which the condition on the trigger's table holds.
  func counted(_ rows: SeriesSource.Rows, now: Int64) throws -> SeriesSource.Rows {
    guard let filter, rows.count > 0 else { return rows }
    let mask = try filter.values(batch(rows, now))
    let holds = mask.pointer(Int64.self)
    var kept = rows
    try kept.keep((0..<rows.count).filter { holds[$0] == 1 })
    return kept
  }

  func keyColumns(_ rows: SeriesSource.Rows, now: Int64) throws -> [Vector] {
    let batch = batch(rows, now)
    return try keys.map { try $0.expression.values(batch) }
  }

  private func batch(_ rows: SeriesSource.Rows, _ now: Int64) -> RowBatch {
    RowBatch(rows.columns, count: rows.count, now: clock.precision.ticks(ofNanoseconds: now))
  }

  /// The child that a partition is; nil where partitions are none.
  func child(_ key: [Scalar]) -> SeriesTable? {
    guard let place = keys.firstIndex(where: { $0.column == SeriesSource.tableName }), let name = key[place].letters
    else { return nil }
    let table = (source.family?.database ?? source.table?.database)?.table(name)
    return table?.store === source.store ? table : nil
  }

  /// The keys of all partitions that the tags of the children make.
  func partitions(now: Int64) throws -> [[Scalar]] {
    guard !keys.isEmpty else { return [[]] }
    let members = source.table.map { [$0] } ?? source.family?.children ?? []
    var rows = SeriesSource.Rows(
      columns: [Vector](repeating: try Vector.empty(.long), count: source.source.columns.count),
      tables: members.map { Word($0.ordinal) })
    for index in source.source.valueCount..<rows.columns.count {
      let column = source.source.columns[index]
      let tag = (source.table?.tagColumns ?? source.family?.tags)?.index(of: column.name)
      rows.columns[index] = try Vector.of(
        members.map { member in tag.map { member.tags[$0] } ?? .text(member.name) }, column.type.form)
    }
    let columns = try keyColumns(rows, now: now)
    var seen: Set<[Scalar]> = []
    return (0..<members.count).map { row in columns.map { Scalar($0, at: row) } }.filter { seen.insert($0).inserted }
  }

  /// For `explain create stream`.
  var steps: [(name: String, text: String)] {
    var steps: [(name: String, text: String)] = outerLayers.map { ("within", $0.windows.program.rule.description) }
    switch trigger {
    case .windows(let query): steps.append(("trigger", query.program.rule.description))
    case .steps: steps.append(("trigger", "moments that rows reach"))
    case .period: steps.append(("trigger", "moments of the clock"))
    }
    if !keys.isEmpty { steps.append(("partition", keys.map { $0.column ?? $0.text }.joined(separator: ", "))) }
    return steps
  }
}

/// An event that a query runs for.
struct StreamOccasion {
  let event: EventOptions.Event
  let start: Int64
  let end: Int64
  var rowCount: Int64 = 0
  /// The next moment of the clock or of the rows.
  var next: Int64 = 0
  /// Rows outside of these ticks are no part of the event; nil for no such limit.
  var bounds: ClosedRange<Int64>?
  /// The window before this one, where the query asks for it.
  var previous: SeriesWindow?
  /// The nested windows around this one, the outermost first.
  var outerWindows: [SeriesWindow] = []

  /// The window of a layer. The event that only shows the columns of the query has no outer ones.
  func window(at level: Int) -> StreamOccasion {
    guard level < outerWindows.count else { return self }
    let outer = outerWindows[level]
    return StreamOccasion(event: event, start: outer.start, end: outer.end, rowCount: Int64(outer.rowCount))
  }
}

/// An event of one partition.
final class StreamOccurrence {
  let occasion: StreamOccasion
  /// The number of the partition, and its key.
  let number: Int
  let key: [Scalar]
  /// For the clock: the rows since the last event.
  let rows: [SeriesSource.Rows]
  /// Nanoseconds since 1970.
  let now: Int64

  init(occasion: StreamOccasion, number: Int, key: [Scalar], rows: [SeriesSource.Rows] = [], now: Int64) {
    self.occasion = occasion
    self.number = number
    self.key = key
    self.rows = rows
    self.now = now
  }
}
