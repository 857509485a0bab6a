import WeirHost
import WeirRuntime
import WeirTables

/// Joins each left row at once with what the right table has for its key.
final class LookupJoinCore: SavedCore {
  struct Options {
    /// Keeps all right rows of a key, not the latest one only.
    var keepsDuplicates = false
    /// Leaves out left rows that meet none.
    var isInner = false
    /// Puts the time at which a left row comes before the matched columns, as TIMESTAMP.
    var showsArrival = false
  }

  let resultColumns: [Vector]
  let metricCount: Int
  let leadingColumnCount: Int
  private(set) var droppedRowCount = 0
  private let tables: JoinTables
  private let options: Options
  private let metrics: PairMetrics
  private var groups: JoinGroups
  private var right: JoinSide
  private let source: LookupSource?

  /// - Parameters:
  ///   - tables: with a time column on the right where the latest row is the one with the latest time.
  ///   - source: where the right rows are read from time and again.
  init(
    _ metrics: [CodeObject], of tables: JoinTables, _ options: Options, source: LookupSource? = nil,
    in session: SessionContext
  ) throws {
    self.tables = tables
    self.options = options
    self.source = source
    self.metrics = try PairMetrics(metrics, of: tables, in: session)
    groups = try JoinGroups(tables)
    right = try JoinSide(like: tables.sides[1].shape, garbageSize: LookupJoinCore.garbageSize)
    let arrival = options.showsArrival ? [try Vector.empty(.timestamp)] : []
    resultColumns = arrival + tables.keyColumns + self.metrics.columns
    leadingColumnCount = arrival.count + tables.keyColumns.count
    metricCount = self.metrics.columns.count
    if source != nil { try reload(at: session.host.clock) }
  }

  /// Right rows that later ones have replaced.
  private static let garbageSize = 5000

  var groupCount: Int { groups.count }

  func take(_ rows: TableSnapshot, input: Int, at clock: any Clock, _ results: EngineResults) throws {
    let ids = try groups.ids(of: rows, input: input)
    right.makeQueues(groups.count)
    if input == 0 {
      try join(rows, ids, clock, results)
    } else {
      try look(at: try JoinBatch(rows, groups: ids, time: tables.sides[1].time))
    }
  }

  // MARK: Snapshots

  func encode() throws -> [Vector] {
    var writer = StateWriter()
    try groups.encode(into: &writer)
    try right.encode(into: &writer)
    return writer.columns
  }

  func decode(_ columns: [Vector]) throws {
    var reader = StateReader(columns)
    try groups.decode(&reader)
    try right.decode(&reader)
  }

  private func join(_ rows: TableSnapshot, _ ids: [Int], _ clock: any Clock, _ results: EngineResults) throws {
    var (leftRows, rightRows): ([Int], [Int]) = ([], [])
    leftRows.reserveCapacity(ids.count)
    rightRows.reserveCapacity(ids.count)
    let (queues, canMatch, isInner) = (right.queues, groups.canMatch, options.isInner)
    for row in ids.indices {
      try Interruption.check(atRow: row)
      let group = ids[row]
      let matches = canMatch[group] ? queues[group].indices : 0..<0
      if matches.isEmpty, !isInner {
        leftRows.append(row)
        rightRows.append(-1)
      }
      for index in matches {
        leftRows.append(row)
        rightRows.append(queues[group].entries[index].row)
      }
    }
    guard !leftRows.isEmpty else { return }
    let isEach = leftRows.elementsEqual(0..<rows.rowCount)
    let left = ChosenRows(columns: rows.columns, rows: isEach ? nil : leftRows)
    let arrival =
      options.showsArrival
      ? [try Vector.repeating(.integer(clock.localNanoseconds() / 1_000_000, .timestamp), count: leftRows.count)] : []
    try metrics.add(
      left, ChosenRows(columns: right.columns, rows: rightRows), BatchGroups(rowCount: leftRows.count),
      after: arrival + (try tables.sides[0].keys.map { try left.column($0) }), to: results)
  }

  /// Remembers right rows.
  private func look(at batch: JoinBatch) throws {
    var batch = batch
    try right.collectGarbage()
    if !options.keepsDuplicates { try keepLatest(&batch) }
    try right.append(batch.rows, to: batch.groups, groups: batch.groups, times: batch.times)
    guard !options.keepsDuplicates else { return }
    for group in batch.groups { right.drop(before: right.queues[group].count - 1, in: group) }
  }

  /// Removes rows that others of the same key are later than. Of several rows with one time the last one counts.
  private func keepLatest(_ batch: inout JoinBatch) throws {
    var latest: [Int: Int] = [:]
    for (row, group) in batch.groups.enumerated() {
      let newest = latest[group].map { batch.times[$0] } ?? right.queues[group].lastTime ?? .min
      if batch.times[row] >= newest { latest[group] = row }
    }
    try batch.keep(latest.values.sorted())
  }

  // MARK: Time

  var usesClock: Bool { source != nil }
  private(set) var wakeTime: Int64?

  func wake(at clock: any Clock, _ results: EngineResults) throws { try reload(at: clock) }

  /// Reads the right table anew.
  private func reload(at clock: any Clock) throws {
    guard let source else { return }
    wakeTime = source.nextRead(clock)
    let rows = try source.rows()
    right = try JoinSide(like: tables.sides[1].shape, garbageSize: LookupJoinCore.garbageSize)
    let ids = try groups.ids(of: rows, input: 1)
    right.makeQueues(groups.count)
    try look(at: try JoinBatch(rows, groups: ids, time: tables.sides[1].time))
  }
}
