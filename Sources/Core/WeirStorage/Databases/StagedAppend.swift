import WeirHost
import WeirTables

/// An append of more rows than fit into memory. The caller stores the rows by group, and hands them back partition by
/// partition. As for any append there is one commit, and only the partitions of the rows are locked.
///
///     let staged = try StagedAppend(to: table)
///     for batch in batches { let rows = try staged.converted(batch); store(rows, by: try staged.group(rows)) }
///     try staged.commit(mergedRowsMax: 1 << 20) { groups, take in try take(stored(groups)) }
///
/// Nothing changes before `commit`, not even the values of a VALUE level.
package final class StagedAppend {
  private let table: DatabaseTable
  private let definition: TableDefinition
  /// The number of columns that the rows came with.
  private var givenCount = 0
  /// For each level a value of each group.
  private var levelValues: [Vector] = []
  private var groupCount = 0

  package init(to table: DatabaseTable) throws {
    try table.check(.insert)
    self.table = table
    definition = table.definition
  }

  /// A folder that can be written if the table can.
  package var folder: (path: String, disk: any Disk) { (table.database.path, table.database.disk) }

  /// The rows with the columns and types of the table.
  package func converted(_ columns: [Vector]) throws -> [Vector] {
    givenCount = max(givenCount, columns.count)
    return try definition.converted(try definition.completed(columns))
  }

  /// Groups converted rows so that each group lies in one partition. `commit` numbers the groups of all calls in turn.
  /// - Precondition: there is a row.
  package func group(_ rows: [Vector], _ threads: any Threads) throws -> RowGrouping {
    let values = try table.levelValues(rows, definition)
    let keys = try zip(table.database.levels.map(\.scheme), values).map { scheme, values -> Vector in
      // A value may have no partition yet.
      if scheme.kind == .value { return try scheme.comparable(values) }
      let places = try FixedVector(.long, count: values.count)
      places.pointer(Int.self).update(from: try scheme.places(of: values), count: values.count)
      return places
    }
    // A table without levels has one partition.
    let grouping = try RowGrouping.make(
      keys: keys.isEmpty ? [try Vector.nulls(.int, count: rows[0].count)] : keys, threads: threads)
    if levelValues.isEmpty { levelValues = try values.map { try $0.emptyLike(capacity: 0) } }
    for (all, own) in zip(levelValues, values) { try all.append(contentsOf: try own.gather(grouping.firstRows)) }
    groupCount += grouping.groupCount
    return grouping
  }

  /// - Parameters:
  ///   - mergedRowsMax: a partition with more rows keeps its segments, because a merge needs them in memory.
  ///   - read: hands on the rows of some groups in their order, in parts that become segments.
  /// - Returns: the number of added rows.
  package func commit(
    mergedRowsMax: Int, _ read: (_ groups: [Int], _ take: ([Vector]) throws -> Void) throws -> Void
  ) throws -> Int {
    guard groupCount > 0 else { return 0 }
    func leaveOut(_ groups: StrayRows) throws {
      var stray: StrayRows = groups
      stray.loss.count = 0
      try read(groups.rows) { stray.loss.count += $0[0].count }
      try stray.report([])
    }
    let routed = try levelValues.isEmpty ? nil : table.route(levelValues: levelValues, leaveOut)
    let partitions: [(labels: [String], rows: [Int])] = routed?.pieces ?? [([], Array(0..<groupCount))]
    guard !partitions.isEmpty else { return 0 }
    var count = 0
    func add(mergedRowsMax: Int) throws {
      count = 0
      try table.write(partitions.map(\.labels)) { write in
        try write.requireColumns(of: definition)
        if write.definition.acceptsOlderRows, givenCount == definition.columns.count { write.noteNewShape() }
        for (labels, groups) in partitions {
          var rowCount = table.current.partitions[labels.joined(separator: "/")]?.rowCount ?? 0
          var held: [[Vector]] = []
          try read(groups) { rows in
            rowCount += rows[0].count
            count += rows[0].count
            guard !definition.dropsDuplicates else { return held.append(rows) }
            try write.append(rows, to: labels, given: givenCount, merges: rowCount <= mergedRowsMax)
          }
          // Each append to such a table would look its keys up in all earlier parts.
          guard let columns = held.first?.indices else { continue }
          let rows = try columns.map { column in try Vector.concatenated(held.map { $0[column] }) }
          held = []
          try write.append(rows, to: labels, given: givenCount)
        }
      }
    }
    // Merging writes old rows once more, for which a disk may have no room when it has for the new ones.
    try table.writing {
      do { try add(mergedRowsMax: mergedRowsMax) } catch let error as KernelError where error.cause == .diskFull {
        try add(mergedRowsMax: 0)
      }
    }
    WrittenRows.dfs.add(count)
    return count
  }
}

extension TableDefinition {
  /// Whether a partition has one row for each value of the sort columns.
  var dropsDuplicates: Bool { !sortColumns.isEmpty && duplicates != .all }

  /// The indices of the sort columns.
  var sortIndices: [Int] { sortColumns.map { name in columns.firstIndex { $0.name == name } ?? 0 } }
}
