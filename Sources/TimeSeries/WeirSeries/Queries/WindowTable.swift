import WeirTables

/// The windows with rows that a query has found, partition by partition in the order of their start.
struct WindowTable {
  /// One row for each partition.
  var keys: [Vector]
  /// The time, table and second key of each partition's first row, by which partitions are ordered.
  var firstRows: [Vector]
  /// The first window of each partition, and the number of windows at the end.
  var offsets: [Int]
  var starts: [Int64]
  var ends: [Int64]
  /// One row for each window, by the index in `WindowedQuery.values`; nil for what follows from the fields above.
  var values: [Vector?]
  /// See `AggregateStates.varyingConstants`.
  var varyingConstants: [Int] = []

  var partitionCount: Int { offsets.count - 1 }

  /// - Precondition: there is at least one table, and no two have the same partition.
  static func joined(_ tables: [WindowTable]) throws -> WindowTable {
    guard tables.count > 1 else { return tables[0] }
    var offsets = [0]
    for table in tables {
      offsets += table.offsets.dropFirst().map { [first = offsets[offsets.count - 1]] in first + $0 }
    }
    return WindowTable(
      keys: try .stacked(tables.map(\.keys)), firstRows: try .stacked(tables.map(\.firstRows)), offsets: offsets,
      starts: tables.flatMap(\.starts), ends: tables.flatMap(\.ends),
      values: try tables[0].values.indices.map { index in
        try tables[0].values[index].map { _ in try Vector.concatenated(tables.compactMap { $0.values[index] }) }
      }, varyingConstants: Set(tables.flatMap(\.varyingConstants)).sorted())
  }

  /// Gives each window a number of rows, as `top` needs it.
  mutating func repeatWindows(_ counts: [Int]) throws {
    let windows = counts.indices.flatMap { repeatElement($0, count: counts[$0]) }
    (starts, ends) = (windows.map { starts[$0] }, windows.map { ends[$0] })
    offsets = offsets.map { offset in windows.partitionPoint(where: { $0 < offset }) }
    values = try values.map { try $0?.gather(windows) }
  }
}
