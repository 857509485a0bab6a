import WeirSyntax
import WeirTables

/// What a stream with a trigger of its own does: which events it has, and what runs for each.
final class EventPlan {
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

    /// Whether the events are moments, not the openings and closings of windows.
    var isTimed: Bool { if case .windows = self { false } else { true } }

    /// Ticks by which the windows of `sliding` lie after its moments, so that each includes its end.
    var shift: Int64 { if case .steps(let steps) = self, steps.program.closesWithLastRow { 1 } else { 0 } }
  }

  /// One of the nested windows of a trigger.
  final class Layer {
    /// In small letters; empty for none.
    let name: String
    let trigger: Trigger
    let windows: WindowedQuery

    init(name: String, trigger: Trigger, windows: WindowedQuery) {
      self.name = name
      self.trigger = trigger
      self.windows = windows
    }
  }

  let trigger: Trigger
  /// The source that triggers the stream.
  let source: StreamSource
  /// The indices of the columns that the trigger or the query names.
  let namedColumns: Set<Int>
  /// The columns that `partition by` names.
  let partitionColumns: Set<Int>
  let keys: [WindowScope.Key]
  private let keyForms: [ValueForm]
  /// The index of `tbname` among the keys.
  let tableKeyIndex: Int?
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
  /// The former meanings that a stored stream keeps.
  let legacy: LegacyRules
  /// Whether the expressions of the trigger give the same for the rows of all partitions at once.
  let isTriggerRowWise: Bool
  /// Whether the end of a window is the time of its last row.
  let includesWindowEnd: Bool

  let partitionTables = PartitionTables()

  init(
    trigger: Trigger, source: StreamSource, namedColumns: Set<Int>, partitionColumns: Set<Int>, keys: [WindowScope.Key],
    filter: VectorExpression?, options: EventOptions, clock: SeriesClock, query: EventQuery?, columns: [SeriesColumn],
    notice: EventNotice?, readsRows: Bool, readsPrevious: Bool, layers: [Layer], createsChildren: Bool,
    legacy: LegacyRules,
    isTriggerRowWise: Bool, includesWindowEnd: Bool
  ) {
    self.trigger = trigger
    self.source = source
    self.namedColumns = namedColumns
    self.partitionColumns = partitionColumns
    self.keys = keys
    keyForms = keys.map(\.expression.type.form)
    tableKeyIndex = keys.firstIndex { $0.column == SeriesSource.tableName }
    self.filter = filter
    self.options = options
    self.clock = clock
    self.query = query
    self.columns = columns
    self.notice = notice
    self.readsRows = readsRows
    self.readsPrevious = readsPrevious
    self.layers = layers
    self.createsChildren = createsChildren
    self.legacy = legacy
    self.isTriggerRowWise = isTriggerRowWise
    self.includesWindowEnd = includesWindowEnd
  }

  /// Whether each partition has one table.
  var isPartedByTable: Bool { source.table != nil || tableKeyIndex != nil }

  /// The indices of the columns that decide about the windows.
  var windowColumns: Set<Int> { layers.reduce(trigger.windows?.used ?? []) { $0.union($1.windows.used) } }

  var outerLayers: ArraySlice<Layer> { layers.dropLast() }

  /// Whether the stream computes or notifies for a kind of event.
  func follows(_ event: EventOptions.Event) -> Bool {
    options.events.contains(event) || notice?.events.contains(event) == true
  }

  /// The windows of all partitions; nil for the clock and for nested windows.
  func makeWindows(_ output: TriggerOutput, now: Int64) -> WindowStreamCore? {
    layers.isEmpty ? trigger.windows.map { makeCore($0, options.windows, output, now: now) } : nil
  }

  /// The windows of one layer, which gets its rows in order.
  func makeLayer(_ level: Int, now: Int64) -> WindowStreamCore {
    var inOrder = options.windows
    inOrder.watermark = 0
    inOrder.ignoresExpired = false
    let layer = makeCore(layers[level].windows, inOrder, TriggerOutput(EventRules(self)), now: now)
    layer.extendPartitions(to: 1)
    layer.selected = 0
    return layer
  }

  private func makeCore(
    _ query: WindowedQuery, _ options: StreamOptions, _ output: TriggerOutput, now: Int64
  ) -> WindowStreamCore {
    WindowStreamCore(query, source, options, clock, readsClock: false, output: output, now: now)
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
  var firstTick: Int64 { legacy.triggersBeforeHistory ? .min : options.historyStart }

  /// The ordinals of the tables that a partition has now, ascending.
  func tables(of key: [Scalar]) throws -> [Int] {
    if let table = source.table { return [table.ordinal] }
    if isPartedByTable { return child(key).map { [$0.ordinal] } ?? [] }
    return try partitionTables.tables(of: key, by: keys.map(\.expression), in: source.source)
  }

  /// Appends `tables(of:)` to those of other partitions. Events mostly come in the order of their tables, so the
  /// successor of the last one is tried before a name is looked up.
  /// - Returns: their indices in the list.
  func appendTables(of key: [Scalar], to list: inout [Int]) throws -> Range<Int> {
    let first: Int = list.count
    if let tableKeyIndex, let last = list.last, let family = source.family, last + 1 < family.members.count,
      let name = family.members[last + 1]?.name, name == key[tableKeyIndex].letters
    {
      list.append(last + 1)
    } else {
      list += try tables(of: key)
    }
    return first..<list.count
  }

  /// The partitions of some tables.
  func keys(of tables: [TableState]) throws -> [[Scalar]] {
    let values = try keyColumns(try source.tagRows(of: tables), now: 0)
    return tables.indices.map { key(values, at: $0) }
  }

  /// The key of a partition in one row of `keyColumns`.
  func key(_ columns: [Vector], at row: Int) -> [Scalar] {
    keyForms.indices.map { index in
      let column = columns[index]
      guard let strings = column as? StringVector, !strings.isNull(at: row) else {
        return Scalar(column, at: row, keyForms[index])
      }
      return .text(strings.string(at: row))
    }
  }

  /// The rows of a partition in a range of ticks, as far as they pass `pre_filter`.
  /// - Parameter columns: the indices of those that are read.
  func storedRows(
    _ key: [Scalar], _ times: ClosedRange<Int64>, columns: Set<Int>, now: Int64
  ) throws -> SeriesSource.Rows {
    let rows = try source.source.read(columns, times, tables: try tables(of: key))
    return try counted(try source.withoutHidden(rows, in: [(key, times)]), now: now)
  }

  /// The stored times of the rows that pass `pre_filter` and that `storedRows` leaves out, by table.
  func hiddenTimes(_ key: [Scalar], _ times: ClosedRange<Int64>, now: Int64) throws -> [Int: [ClosedRange<Int64>]] {
    guard times.lowerBound < source.ledger.expiry else { return [:] }
    let expired = times.lowerBound...min(times.upperBound, source.ledger.expiry - 1)
    let rows = try counted(try source.source.read(source.used, expired, tables: try tables(of: key)), now: now)
    let shown = try source.withoutHidden(rows, in: [(key, expired)])
    guard shown.count < rows.count else { return [:] }
    let shownKeys = Set(shown.ledgerKeys(nil))
    var hidden: [Int: [ClosedRange<Int64>]] = [:]
    // The rows come table by table, in the order of their time. Consecutive hidden ones share a range.
    var tableOfRange: Word?
    for row in rows.ledgerKeys(nil) {
      let (table, time) = (Int(row.table), clock.precision.stored(row.time))
      let isHidden = !shownKeys.contains(row)
      if isHidden {
        let first = tableOfRange == row.table ? hidden[table]?.popLast()?.lowerBound : nil
        hidden[table, default: []].append(min(first ?? time, time)...time)
      }
      tableOfRange = isHidden ? row.table : nil
    }
    return hidden
  }

  /// The rows of a partition in a range of ticks, as its windows know them.
  func rowsBeforePendingSteps(_ key: [Scalar], _ times: ClosedRange<Int64>) throws -> [SeriesSource.Rows] {
    let first = max(times.lowerBound, firstTick)
    guard first <= times.upperBound else { return [] }
    let tables = try tables(of: key)
    let own = Set(tables.lazy.map { Word($0) })
    return try source.rowsBeforePendingSteps(first...times.upperBound, of: tables).map { rows in
      try rows.selecting { own.contains($1) }
    }
  }

  func asSource(_ rows: SeriesSource.Rows) -> SeriesSource {
    SeriesSource(source.source.columns, rows.columns, count: rows.count, clock.precision)
  }

  /// The rows for which the condition on the trigger's table holds.
  func counted(_ rows: SeriesSource.Rows, now: Int64) throws -> SeriesSource.Rows {
    guard let filter, rows.count > 0 else { return rows }
    let passing: [Int] = try filter.trueRows(in: batch(rows, now))
    var kept = rows
    if passing.count < rows.count { try kept.keep(passing) }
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
    guard let tableKeyIndex, let name = key[tableKeyIndex].letters else { return nil }
    let table = (source.family?.database ?? source.table?.database)?.table(name)
    return table?.store === source.store ? table : nil
  }

  /// The keys of all partitions that the tags of the children make.
  func partitions() throws -> [[Scalar]] {
    guard !keys.isEmpty else { return [[]] }
    var seen: Set<[Scalar]> = []
    return try keys(of: source.tables.map { source.state(of: $0) }).filter { seen.insert($0).inserted }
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
  /// For nested windows: the first row at or after this tick has caused the event.
  var causeTick = Int64.min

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
  /// The number of the partition; nil once the partitions have other numbers.
  var number: Int?
  let key: [Scalar]
  /// For the clock: the rows since the last event.
  let rows: [SeriesSource.Rows]
  /// Nanoseconds since 1970.
  let now: Int64
  /// Whether the query runs for it. Otherwise the stream only tells of it.
  var isComputed = true
  /// For a timer whose window has expired rows: the first tick that had not expired when it was due.
  var expiry: Int64 = .max

  init(occasion: StreamOccasion, number: Int, key: [Scalar], rows: [SeriesSource.Rows] = [], now: Int64) {
    self.occasion = occasion
    self.number = number
    self.key = key
    self.rows = rows
    self.now = now
  }
}
