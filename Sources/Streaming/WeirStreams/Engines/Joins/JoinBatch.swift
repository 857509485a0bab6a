import WeirTables

/// Rows on their way into a join.
struct JoinBatch {
  private(set) var rows: TableSnapshot
  /// The group of each row.
  private(set) var groups: [Int]
  /// The time of each row, in the unit of its column; 0 for a join without times.
  private(set) var times: [Int64]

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
}
