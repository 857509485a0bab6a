import WeirHost
import WeirRuntime
import WeirTables

/// Joins each left row with one right row of its key, and keeps it until there is one.
final class LeftSemiJoinCore: SavedCore, OrderedJoin {
  let order = JoinOrder()
  let resultColumns: [Vector]
  let metricCount: Int
  let leadingColumnCount: Int
  private let tables: JoinTables
  private let takesLatest: Bool
  private let metrics: PairMetrics
  private var groups: JoinGroups
  /// The left rows that wait, and the one right row of each group.
  private var sides: [JoinSide]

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
    order.note([], input: input)
    // Rows that match none would wait for ever.
    try batch.keep(batch.groups.indices.filter { groups.canMatch[batch.groups[$0]] })
    if input == 0 { try takeLeft(batch, results) } else { try takeRight(batch, results) }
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
  }

  private func takeLeft(_ batch: JoinBatch, _ results: EngineResults) throws {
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
    do {
      let waiting = batch.groups.flatMap { group in
        let queue = sides[0].queues[group]
        return queue.entries[queue.indices].map { (row: $0.row, group: group) }
      }.sortedInline { $0.row < $1.row }
      try give(ChosenRows(columns: sides[0].columns, rows: waiting.map(\.row)), groups: waiting.map(\.group), results)
    } catch {
      sides[1].takeBack(batch.groups)
      throw error
    }
    for group in batch.groups {
      sides[0].drop(before: sides[0].queues[group].count, in: group)
      sides[1].drop(before: sides[1].queues[group].count - 1, in: group)
    }
  }

  /// - Parameter groups: of the left rows.
  private func give(_ left: ChosenRows, groups: [Int], _ results: EngineResults) throws {
    guard !groups.isEmpty else { return }
    let right = ChosenRows(columns: sides[1].columns, rows: groups.map { sides[1].queues[$0].entries.last?.row ?? -1 })
    let pairs = BatchGroups(groups, groupCount: self.groups.count)
    try metrics.add(left, right, pairs, after: try tables.sides[0].keys.map { try left.column($0) }, to: results)
  }
}
