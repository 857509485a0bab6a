import WeirTables

/// Rows on their way into a join.
struct JoinBatch {
  private(set) var rows: TableSnapshot
  /// The group of each row.
  private(set) var groups: [Int]
  /// The time of each row, in the unit of its column; 0 for a join without times.
  private(set) var times: [Int64]

  /// The indices that the rows had which `keepTimely` has removed.
  private(set) var lateRows: [Int] = []

  var count: Int { groups.count }

  init(_ rows: TableSnapshot, groups: [Int], time: Int?) throws {
    self.rows = rows
    self.groups = groups
    times = try time.map { try rows.columns[$0].longs().elements } ?? [Int64](repeating: 0, count: rows.rowCount)
  }

  /// The same rows at one moment.
  init(_ rows: TableSnapshot, groups: [Int], at moment: Int64) {
    self.rows = rows
    self.groups = groups
    times = [Int64](repeating: moment, count: rows.rowCount)
  }

  /// Removes all rows but these.
  mutating func keep(_ positions: [Int]) throws {
    guard positions.count < count else { return }
    try rows.keep(positions)
    groups = positions.map { groups[$0] }
    times = positions.map { times[$0] }
  }

  /// Removes rows that have no time, or come after a later row of the same queue.
  /// - Parameters:
  ///   - places: the queue of a group.
  ///   - side: where the rows are to go.
  mutating func keepTimely(for side: JoinSide, in place: (Int) -> Int) throws {
    var latest: [Int: Int64] = [:]
    // Among ascending times no row comes after a later one of the batch.
    let isAscending = times.indices.dropFirst().allSatisfy { times[$0 - 1] <= times[$0] }
    let timely = times.indices.filter { row in
      let queue = place(groups[row])
      guard !times[row].isNull, times[row] >= latest[queue] ?? side.queues[queue].lastTime ?? .min else { return false }
      if !isAscending { latest[queue] = times[row] }
      return true
    }
    if timely.count < count { lateRows = Set(times.indices).subtracting(timely).sorted() }
    try keep(timely)
  }
}
