import WeirHost
import WeirRuntime
import WeirTables

/// Joins rows with equal keys and times, whichever comes first.
///
/// A row that finds its like is given out at once and not kept. Any other is kept for what comes by the other input,
/// in the place of an older one with the same key and time.
final class EquiJoinCore: SavedCore {
  struct Options {
    /// Rows may be kept up to this number, whatever their age.
    var garbageSize: Int
    /// How much older than the newest row, in the unit of the time column, a row is kept in any case.
    var maxDelayedTime: Int64
  }

  private struct Moment: Hashable {
    let group: Int
    let time: Int64
  }

  /// The rows of one input that wait, or have met rows already and may meet more.
  private struct Cache {
    var rows: KeptRows
    var entries: [Moment: (row: Int, isJoined: Bool)] = [:]
    /// How many rows were left when old ones were removed last.
    var leftCount = 0
  }

  let resultColumns: [Vector]
  let metricCount: Int
  let leadingColumnCount: Int
  private let tables: JoinTables
  private let options: Options
  private let metrics: PairMetrics
  private var groups: JoinGroups
  private var caches: [Cache]
  private var newestTime = Int64.min

  /// - Parameter tables: both with a time column.
  init(_ metrics: [CodeObject], of tables: JoinTables, _ options: Options, in session: SessionContext) throws {
    self.tables = tables
    self.options = options
    self.metrics = try PairMetrics(metrics, of: tables, in: session)
    groups = try JoinGroups(tables)
    caches = try tables.shapes.map { Cache(rows: try KeptRows(like: $0)) }
    resultColumns = [tables.timeColumn()] + tables.keyColumns + self.metrics.columns
    leadingColumnCount = 1 + tables.keyColumns.count
    metricCount = self.metrics.columns.count
  }

  var groupCount: Int { groups.count }

  func take(_ rows: TableSnapshot, input: Int, at clock: any Clock, _ results: EngineResults) throws {
    for side in caches.indices { try removeOldRows(side) }
    let batch = try JoinBatch(rows, groups: try groups.ids(of: rows, input: input), time: tables.sides[input].time)
    let moments = zip(batch.groups, batch.times).map { Moment(group: $0, time: $1) }
    var joined: (own: [Int], other: [Int]) = ([], [])
    var waiting: [Moment: Int] = [:]
    for (row, moment) in moments.enumerated() where groups.canMatch[moment.group] && !moment.time.isNull {
      if let entry = caches[1 - input].entries[moment] {
        joined.own.append(row)
        joined.other.append(entry.row)
      } else {
        waiting[moment] = row
      }
    }
    try give(ChosenRows(columns: rows.columns, rows: joined.own), joined.other, input, results)
    try keep(waiting, of: batch, input)
    for row in joined.own { caches[1 - input].entries[moments[row]]?.isJoined = true }
    newestTime = batch.times.reduce(newestTime, max)
  }

  // MARK: Snapshots

  func encode() throws -> [Vector] {
    var writer = StateWriter()
    try groups.encode(into: &writer)
    for cache in caches {
      try cache.rows.encode(into: &writer)
      let entries = cache.entries.sortedInline { $0.value.row < $1.value.row }
      try writer.add(entries.map(\.key.group))
      try writer.add(entries.map(\.key.time))
      try writer.add(entries.map(\.value.row))
      try writer.add(entries.map(\.value.isJoined))
      try writer.add([cache.leftCount])
    }
    try writer.add([newestTime])
    return writer.columns
  }

  func decode(_ columns: [Vector]) throws {
    var reader = StateReader(columns)
    try groups.decode(&reader)
    for side in caches.indices {
      try caches[side].rows.decode(&reader)
      let groups = try reader.integers()
      let moments = zip(groups, try reader.numbers(groups.count)).map { Moment(group: $0, time: $1) }
      let (rows, areJoined) = (try reader.integers(groups.count), try reader.flags())
      guard areJoined.count == groups.count, rows.allSatisfy({ $0 < caches[side].rows.count }) else {
        throw RunningFunction.damaged
      }
      caches[side].entries = Dictionary(zip(moments, zip(rows, areJoined).map { (row: $0, isJoined: $1) })) { $1 }
      caches[side].leftCount = try reader.integers(1)[0]
    }
    newestTime = try reader.numbers(1)[0]
  }

  private func give(_ own: ChosenRows, _ others: [Int], _ input: Int, _ results: EngineResults) throws {
    guard !others.isEmpty else { return }
    let other = ChosenRows(columns: caches[1 - input].rows.columns, rows: others)
    let (left, right) = input == 0 ? (own, other) : (other, own)
    let leading = (tables.sides[0].time.map { [$0] } ?? []) + tables.sides[0].keys
    try results.add(
      try leading.map { try left.column($0) } + (try metrics.values(left, right, count: others.count)))
  }

  private func keep(_ waiting: [Moment: Int], of batch: JoinBatch, _ input: Int) throws {
    guard !waiting.isEmpty else { return }
    var batch = batch
    let rows = waiting.values.sorted()
    try batch.keep(rows)
    let first = try caches[input].rows.append(batch.rows)
    for (place, (group, time)) in zip(batch.groups, batch.times).enumerated() {
      caches[input].entries[Moment(group: group, time: time)] = (first + place, false)
    }
  }

  /// Removes rows that have met others, and rows that are too old to meet any, when there are many.
  private func removeOldRows(_ side: Int) throws {
    guard caches[side].rows.count > max(options.garbageSize, 2 * caches[side].leftCount) else { return }
    let oldest = newestTime.subtractingReportingOverflow(options.maxDelayedTime)
    let kept = caches[side].entries.filter { moment, entry in
      !entry.isJoined && (oldest.overflow || moment.time >= oldest.partialValue)
    }.sortedInline { $0.value.row < $1.value.row }
    try caches[side].rows.keep(kept.map(\.value.row))
    caches[side].leftCount = kept.count
    caches[side].entries = Dictionary(
      uniqueKeysWithValues: kept.enumerated().map { ($1.key, (row: $0, isJoined: false)) })
  }
}
