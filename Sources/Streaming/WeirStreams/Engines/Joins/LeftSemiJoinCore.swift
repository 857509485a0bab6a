import WeirHost
import WeirRuntime
import WeirTables

/// Joins each left row with one right row of its key, and keeps it until there is one.
///
/// While stored right rows are on their way, a left row with an old key would overtake one with a new key. Before a
/// window, all left rows therefore wait for these.
final class LeftSemiJoinCore: SavedCore, OrderedJoin, WaitingJoin {
  let order = InputOrder()
  let resultColumns: [Vector]
  let metricCount: Int
  let leadingColumnCount: Int
  private let tables: JoinTables
  private let takesLatest: Bool
  private let metrics: PairMetrics
  private var groups: JoinGroups
  /// The left rows that wait, and the one right row of each group.
  private var sides: [JoinSide]
  /// Whether left rows may wait although their group has a right row.
  private var isHoldingBack = false
  /// The time of the next look at a replay that holds rows back.
  private var pollTime: Int64 = 0
  /// For each group the arrival of its first waiting row, on the monotonic clock. The rows have no time of their own.
  private var waitingSince: [Int64] = []

  /// - Parameters:
  ///   - takesLatest: of several right rows with one key the latest counts, not the first.
  ///   - garbageSize: left rows that were joined may be kept up to this number.
  init(
    _ metrics: [CodeObject], of tables: JoinTables, takesLatest: Bool, garbageSize: Int, in session: SessionContext
  ) throws {
    self.tables = tables
    self.takesLatest = takesLatest
    self.metrics = try PairMetrics(metrics, of: tables, hasStates: true, in: session)
    groups = try JoinGroups(tables)
    sides = try tables.shapes.map { try JoinSide(like: $0, garbageSize: garbageSize) }
    resultColumns = tables.keyColumns + self.metrics.columns
    leadingColumnCount = tables.keyColumns.count
    metricCount = self.metrics.columns.count
  }

  var groupCount: Int { groups.count }

  func take(_ rows: TableSnapshot, input: Int, at clock: any Clock, _ results: EngineResults) throws {
    for side in sides.indices { try sides[side].collectGarbage() }
    var batch = try JoinBatch(rows, groups: try groups.ids(of: rows, input: input), time: nil)
    for side in sides.indices { sides[side].makeQueues(groups.count) }
    // The right input counts as the earlier one, so that its stored rows are read first.
    order.note(input == 0 ? [1] : [0], input: input)
    // Rows that match none would wait for ever.
    try batch.keep(batch.groups.indices.filter { groups.canMatch[batch.groups[$0]] })
    if input == 0, !isHoldingBack, awaitsRightRows {
      isHoldingBack = true
      pollTime = clock.monotonicNanoseconds() + InputOrder.pollNanoseconds
    }
    resumeTimers(at: clock)
    guard input == 0 else { return try takeRight(batch, results) }
    var now: Int64?
    for group in batch.groups where isHoldingBack || sides[1].queues[group].isEmpty {
      guard sides[0].queues[group].isEmpty else { continue }
      if now == nil { now = clock.monotonicNanoseconds() }
      waitingSince[group] = now ?? 0
    }
    try takeLeft(batch, results)
  }

  // MARK: Waiting rows

  /// Restored rows begin to wait anew.
  func resumeTimers(at clock: any Clock) {
    guard waitingSince.count < groups.count else { return }
    waitingSince += repeatElement(clock.monotonicNanoseconds(), count: groups.count - waitingSince.count)
  }

  func backlog(at clock: any Clock) -> JoinBacklog {
    let now: Int64 = clock.monotonicNanoseconds()
    var oldest: Int64 = now
    for (queue, since) in zip(sides[0].queues, waitingSince) where !queue.isEmpty { oldest = min(oldest, since) }
    return JoinBacklog(rowCount: sides[0].neededCount, oldest: oldest, newest: now, of: .nanotime)
  }

  // MARK: Replays

  private var awaitsRightRows: Bool {
    order.behind.contains(.right) && order.feedsWindows.load(ordering: .relaxed) && !takesLatest
  }

  /// The groups with rows on both sides.
  private var matchedGroups: [Int] {
    sides[0].queues.indices.filter { !sides[0].queues[$0].isEmpty && !sides[1].queues[$0].isEmpty }
  }

  var usesClock: Bool { !takesLatest }
  var wakeTime: Int64? { isHoldingBack ? (awaitsRightRows ? pollTime : 0) : nil }

  func wake(at clock: any Clock, _ results: EngineResults) throws {
    pollTime = clock.monotonicNanoseconds() + InputOrder.pollNanoseconds
    guard !awaitsRightRows else { return }
    // Rows whose metrics fail are gone, so that they do not fail again and again.
    defer { finish(matchedGroups) }
    try giveWaiting(of: matchedGroups, results)
  }

  /// Gives the left rows that wait for some groups, or all that a replay has held back.
  private func release(_ groups: [Int], _ results: EngineResults) throws {
    guard !isHoldingBack || !awaitsRightRows else { return }
    let due: [Int] = isHoldingBack ? matchedGroups : groups
    try giveWaiting(of: due, results)
    finish(due)
  }

  private func finish(_ groups: [Int]) {
    for group in groups { sides[0].drop(before: sides[0].queues[group].count, in: group) }
    isHoldingBack = false
  }

  // MARK: Snapshots

  func encode() throws -> [Vector] {
    var writer = StateWriter()
    try groups.encode(into: &writer)
    for side in sides { try side.encode(into: &writer) }
    try writer.add(try metrics.encode())
    return writer.columns
  }

  func decode(_ columns: [Vector]) throws {
    var reader = StateReader(columns)
    try groups.decode(&reader)
    for side in sides.indices { try sides[side].decode(&reader) }
    try metrics.decode(try reader.group())
    guard sides[0].queues.count == sides[1].queues.count else { throw RunningFunction.damaged }
    isHoldingBack = !matchedGroups.isEmpty
  }

  private func takeLeft(_ batch: JoinBatch, _ results: EngineResults) throws {
    if isHoldingBack {
      try sides[0].append(batch.rows, to: batch.groups, groups: batch.groups, times: batch.times)
      do { return try release([], results) } catch {
        sides[0].takeBack(batch.groups)
        throw error
      }
    }
    let matched = batch.groups.indices.filter { !sides[1].queues[batch.groups[$0]].isEmpty }
    try give(
      ChosenRows(columns: batch.rows.columns, rows: matched), groups: matched.map { batch.groups[$0] }, results)
    var waiting = batch
    try waiting.keep(batch.groups.indices.filter { sides[1].queues[batch.groups[$0]].isEmpty })
    try sides[0].append(waiting.rows, to: waiting.groups, groups: waiting.groups, times: waiting.times)
  }

  private func takeRight(_ batch: JoinBatch, _ results: EngineResults) throws {
    var chosen: [Int: Int] = [:]
    for (row, group) in batch.groups.enumerated() {
      if takesLatest || chosen[group] == nil && sides[1].queues[group].isEmpty { chosen[group] = row }
    }
    var batch = batch
    try batch.keep(chosen.values.sorted())
    try sides[1].append(batch.rows, to: batch.groups, groups: batch.groups, times: batch.times)
    do { try release(batch.groups, results) } catch {
      sides[1].takeBack(batch.groups)
      throw error
    }
    for group in batch.groups { sides[1].drop(before: sides[1].queues[group].count - 1, in: group) }
  }

  private func giveWaiting(of groups: [Int], _ results: EngineResults) throws {
    let waiting = groups.flatMap { group in
      let queue = sides[0].queues[group]
      return queue.entries[queue.indices].map { (row: $0.row, group: group) }
    }.sortedInline { $0.row < $1.row }
    try give(ChosenRows(columns: sides[0].columns, rows: waiting.map(\.row)), groups: waiting.map(\.group), results)
  }

  /// - Parameter groups: of the left rows.
  private func give(_ left: ChosenRows, groups: [Int], _ results: EngineResults) throws {
    guard !groups.isEmpty else { return }
    let right = ChosenRows(columns: sides[1].columns, rows: groups.map { sides[1].queues[$0].entries.last?.row ?? -1 })
    let pairs = BatchGroups(groups, groupCount: self.groups.count)
    try metrics.add(left, right, pairs, after: try tables.sides[0].keys.map { try left.column($0) }, to: results)
  }
}
