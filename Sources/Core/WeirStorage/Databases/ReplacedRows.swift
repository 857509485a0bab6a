import WeirHost
import WeirLog
import WeirTables

/// The rows of a table that belong to the partitions of a backup, and that a restore therefore replaces.
struct ReplacedRows {
  /// Some rows of one partition of the table.
  struct Part {
    /// The index of the partition in the view.
    let partition: Int
    /// The indices of the rows, ascending; nil for all.
    var rows: [Int]?

    func snapshot(in view: DatabaseTableView) throws -> TableSnapshot {
      let all = try view.snapshot(of: partition)
      guard let rows else { return all }
      return try TableSnapshot(names: all.names, columns: try all.columns.map { try $0.gather(rows) })
    }
  }

  /// The rows by the path of the copy that replaces them. A copy that replaces no row has no entry.
  private(set) var rows: [String: [Part]] = [:]

  /// Finds the rows in a table that is partitioned as the backup is.
  init(partitionsAt paths: Set<String>, of view: DatabaseTableView) {
    for (index, partition) in view.partitions.enumerated() where paths.contains(partition.path) {
      rows[partition.path] = [Part(partition: index)]
    }
  }

  /// Finds the rows in a table with other partitions, by applying the scheme of the backup to each of its rows.
  /// - Throws: `.value` if the table has rows, and no column tells to which partition of the backup they belong.
  init(belongingTo paths: Set<String>, of list: BackupList, in view: DatabaseTableView, _ database: Database) throws {
    guard !paths.isEmpty, view.count > 0 else { return }
    if paths.contains("") {
      rows[""] = view.partitions.indices.map { Part(partition: $0) }
      return
    }
    guard let columns = list.partitionColumns(in: view.definition), !columns.isEmpty else {
      throw KernelError(
        .value, "the table has rows, and lacks the partitioning columns of the backup",
        hint: "restore into an empty table")
    }
    let levels = list.origin.levels
    for partition in view.partitions.indices {
      let source = try view.rows(of: partition)
      let places = try zip(levels, zip(columns, list.definition.partitionFunctions)).map { level, key in
        let column = try source.column(key.0)
        return try level.scheme.places(of: try key.1.map { try database.call($0, column) } ?? column)
      }
      var byPlaces: [[Int]: [Int]] = [:]
      for row in 0..<view.rowCount(of: partition) {
        try Interruption.check(atRow: row)
        byPlaces[places.map { $0[row] }, default: []].append(row)
      }
      for (places, own) in byPlaces where !places.contains(-1) {
        let path = zip(levels, places).map { $0.labels[$1] }.joined(separator: "/")
        if paths.contains(path) { rows[path, default: []].append(Part(partition: partition, rows: own)) }
      }
    }
  }

  func remove(from view: DatabaseTableView, _ write: inout PartitionWrite) throws {
    let parts = Dictionary(grouping: rows.values.joined(), by: \.partition)
    for partition in view.partitions.indices {
      guard let own = parts[partition] else { continue }
      var isKept = [Bool](repeating: own.allSatisfy { $0.rows != nil }, count: view.rowCount(of: partition))
      for row in own.compactMap(\.rows).joined() { isKept[row] = false }
      try write.keep(isKept.indices.filter { isKept[$0] }, of: view, partition)
    }
  }

  /// Counts the rows of `old` that `new` lacks. A row that occurs twice must occur twice in `new`.
  /// - Precondition: both have columns of the same types.
  static func count(of old: [Vector], missingIn new: [Vector]) throws -> Int {
    precondition(old.count == new.count, "rows of one table are compared")
    let newCount = new[0].count
    let keys = try zip(new, old).map { first, second -> Vector in
      let both = try first.emptyLike(capacity: first.count + second.count)
      try both.append(contentsOf: first)
      try both.append(contentsOf: second)
      guard both.storage == .array else { return both }
      // Lists are no keys, so their stored bytes stand for them. An empty list and one of a null are the same null.
      return try StringVector(
        (0..<both.count).map { both.isNull(at: $0) ? "" : try both.gather([$0]).storedBytes().description })
    }
    let batch = try BatchKeys(keys)
    var balance = [Int](repeating: 0, count: keys[0].count)
    for row in balance.indices { balance[batch.firstRow(equalTo: row)] += row < newCount ? -1 : 1 }
    return balance.reduce(0) { $0 + max($1, 0) }
  }
}

extension Vector {
  /// The values in the encoding of a backup. Equal bytes mean equal values.
  func storedBytes() throws -> [UInt8] {
    var encoder = ByteEncoder()
    try encoder.addColumn(self)
    return encoder.bytes
  }
}
