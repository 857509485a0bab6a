import WeirHost
import WeirRuntime
import WeirTables

/// Joins rows with equal keys and times, whichever comes first.
///
/// A row that finds its like is given out at once and not kept. Any other is kept for what comes by the other input,
/// in the place of an older one with the same key and time.
final class EquiJoinCore: SavedCore, OrderedJoin, WaitingJoin {
  struct Options {
    /// Rows may be kept up to this number, whatever their age.
    var garbageSize: Int
    /// How much older than the newest row of the other input a row may be, in the unit of the time column.
    var maxDelayedTime: Int64
  }

  /// The rows of one input that wait, or have met rows already and may meet more.
  private struct Cache {
    var rows: KeptRows
    /// The rows of its entries ascend.
    var index = MomentIndex()
    /// How many rows were left when old ones were removed last.
    var leftCount = 0
    var newestTime = Int64.min
  }

  let resultColumns: [Vector]
  let metricCount: Int
  let leadingColumnCount: Int
  let order = InputOrder()
  private let tables: JoinTables
  private let options: Options
  private let metrics: PairMetrics
  private var groups: JoinGroups
  private var caches: [Cache]
  /// The rows that were removed before the other input had passed their time.
  private(set) var droppedRowCount = 0
  /// The number of rows that can wait for an input that lags, unless `garbageSize` is larger.
  private static let backlogRowsMax = 1_000_000
  /// The number of keys without rows that are kept.
  private static let spareGroupsMax = 50_000

  var dropWarning: DropWarning? {
    DropWarning(
      kind: .joinBacklog, rows: "that wait for an input that is far behind",
      hint: "feed both inputs at the same pace, or raise `garbageSize` above \(Self.backlogRowsMax)")
  }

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
    for side in caches.indices { try removeOldRows(side, results) }
    try removeSpareGroups()
    let batch = try JoinBatch(rows, groups: try groups.ids(of: rows, input: input), time: tables.sides[input].time)
    order.note(batch.times, input: input)
    // The rows of the batch that have a match, and the entries of their matches.
    var joined: (own: [Int], entries: [Int]) = ([], [])
    var waiting = MomentIndex()
    let other = 1 - input
    for row in 0..<batch.count {
      let (group, time) = (batch.groups[row], batch.times[row])
      guard groups.canMatch[group], !time.isNull else { continue }
      if let entry = caches[other].index.find(group: group, time: time) {
        joined.own.append(row)
        joined.entries.append(entry)
      } else {
        waiting.reserve(batch.count - row)
        waiting.insert(MomentIndex.Entry(group: group, time: time, row: row))
      }
    }
    let matches = joined.entries.map { caches[other].index[$0].row }
    try give(ChosenRows(columns: rows.columns, rows: joined.own), matches, input, results)
    try keep(waiting.entries, of: batch, input)
    for entry in joined.entries { caches[other].index[entry].isJoined = true }
    caches[input].newestTime = batch.times.reduce(caches[input].newestTime, max)
  }

  /// The rows of both inputs that have met no other yet.
  func backlog(at clock: any Clock) -> JoinBacklog {
    var (count, oldest): (Int, Int64) = (0, .max)
    for cache in caches {
      for entry in cache.index.entries where !entry.isJoined {
        count += 1
        oldest = min(oldest, entry.time)
      }
    }
    let newest: Int64 = max(caches[0].newestTime, caches[1].newestTime)
    return JoinBacklog(rowCount: count, oldest: oldest, newest: newest, of: tables.timeColumn().type)
  }

  // MARK: Snapshots

  func encode() throws -> [Vector] {
    var writer = StateWriter()
    try groups.encode(into: &writer)
    for cache in caches {
      try cache.rows.encode(into: &writer)
      let entries = cache.index.entries
      try writer.add(entries.map(\.group))
      try writer.add(entries.map(\.time))
      try writer.add(entries.map(\.row))
      try writer.add(entries.map(\.isJoined))
      try writer.add([cache.leftCount])
    }
    try writer.add(caches.map(\.newestTime) + [Int64(droppedRowCount)])
    return writer.columns
  }

  func decode(_ columns: [Vector]) throws {
    var reader = StateReader(columns)
    try groups.decode(&reader)
    for side in caches.indices {
      try caches[side].rows.decode(&reader)
      let groups = try reader.integers()
      let times = try reader.numbers(groups.count)
      let (rows, areJoined) = (try reader.integers(groups.count), try reader.flags())
      guard areJoined.count == groups.count, rows.allSatisfy({ $0 < caches[side].rows.count }) else {
        throw RunningFunction.damaged
      }
      caches[side].index = MomentIndex()
      for saved in rows.indices.sorted(by: { rows[$0] < rows[$1] }) {
        var entry = MomentIndex.Entry(group: groups[saved], time: times[saved], row: rows[saved])
        entry.isJoined = areJoined[saved]
        caches[side].index.insert(entry)
      }
      caches[side].leftCount = try reader.integers(1)[0]
    }
    // Up to release 0.6.0 there is one time for both inputs, which does not tell the progress of either.
    let numbers = try reader.numbers()
    guard numbers.count != 1 else { return }
    guard numbers.count == 3 else { throw RunningFunction.damaged }
    for side in caches.indices { caches[side].newestTime = numbers[side] }
    droppedRowCount = Int(numbers[2])
  }

  private func give(_ own: ChosenRows, _ others: [Int], _ input: Int, _ results: EngineResults) throws {
    guard !others.isEmpty else { return }
    let other = ChosenRows(columns: caches[1 - input].rows.columns, rows: others)
    let (left, right) = input == 0 ? (own, other) : (other, own)
    let leading = (tables.sides[0].time.map { [$0] } ?? []) + tables.sides[0].keys
    try metrics.add(
      left, right, BatchGroups(rowCount: others.count), after: try leading.map { try left.column($0) }, to: results)
  }

  private func keep(_ waiting: [MomentIndex.Entry], of batch: JoinBatch, _ input: Int) throws {
    guard !waiting.isEmpty else { return }
    var batch = batch
    try batch.keep(waiting.map(\.row))
    insert(waiting, from: try caches[input].rows.append(batch.rows), input)
  }

  /// Adds entries that have not met a row yet, under consecutive row numbers.
  private func insert(_ entries: [MomentIndex.Entry], from firstRow: Int, _ side: Int) {
    caches[side].index.reserve(entries.count)
    for (offset, entry) in entries.enumerated() {
      caches[side].index.insert(MomentIndex.Entry(group: entry.group, time: entry.time, row: firstRow + offset))
    }
  }

  /// Removes rows that have met others, and rows that are too old to meet any, when there are many.
  private func removeOldRows(_ side: Int, _ results: EngineResults) throws {
    guard caches[side].rows.count > max(options.garbageSize, 2 * caches[side].leftCount) else { return }
    let oldest = caches.map { $0.newestTime.clampedDifference(options.maxDelayedTime) }
    var kept = caches[side].index.entries.filter { !$0.isJoined && $0.time >= oldest[1 - side] }
    let excess: Int = kept.count - max(options.garbageSize, Self.backlogRowsMax)
    if excess > 0, !order.behind.contains(.at(1 - side)) {
      let recent = kept[..<excess].filter { $0.time >= oldest[side] }
      try results.rejected?.addLate(
        caches[side].rows.columns, at: kept[..<excess].filter { $0.time < oldest[side] }.map(\.row), input: side,
        reason: "the row has waited too long for the other side")
      kept.replaceSubrange(..<excess, with: recent)
      droppedRowCount += excess - recent.count
    }
    try caches[side].rows.keep(kept.map(\.row))
    caches[side].leftCount = kept.count
    caches[side].index = MomentIndex()
    insert(kept, from: 0, side)
  }

  /// Forgets the keys that no kept row has, when they are the majority.
  private func removeSpareGroups() throws {
    guard groups.count > Self.spareGroupsMax + 2 * (caches[0].rows.count + caches[1].rows.count) else { return }
    let entries = caches.map(\.index.entries)
    var numbers = [Int](repeating: -1, count: groups.count)
    var kept: [Int] = []
    for entry in entries.joined() where numbers[entry.group] < 0 {
      numbers[entry.group] = kept.count
      kept.append(entry.group)
    }
    try groups.keep(kept)
    for side in caches.indices {
      caches[side].index = MomentIndex()
      caches[side].index.reserve(entries[side].count)
      for old in entries[side] {
        var entry = MomentIndex.Entry(group: numbers[old.group], time: old.time, row: old.row)
        entry.isJoined = old.isJoined
        caches[side].index.insert(entry)
      }
    }
  }
}
