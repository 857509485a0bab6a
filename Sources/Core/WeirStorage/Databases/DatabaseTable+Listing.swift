import WeirTables

/// Facts about a partition that need no reading of its rows.
package struct PartitionListing: Sendable {
  /// `20180801/Key0`; empty for a table that is not partitioned.
  package let path: String
  /// On the disk, and in it what holds the table's files.
  package let directory: String
  package let folder: String
  package let table: String
  package let version: Int
  package let rowCount: Int
  package let fileCount: Int
  /// The size of its files; nil when it was not requested.
  package let byteCount: Int?
}

extension DatabaseTable {
  /// The partitions with rows, in their order; none for a user without any right to the table.
  package func listing(withBytes: Bool) throws -> [PartitionListing] {
    guard try AccessGate.permits(.describe, to: secured) else { return [] }
    let name = name ?? ""
    return try view().partitions.map { partition in
      let files: [PartitionFile] = partition.storedFiles.map(\.file)
      let bytes = withBytes ? try files.reduce(0) { try $0 + $1.byteCount() } : nil
      return PartitionListing(
        path: partition.path, directory: database.partitionPath(partition.labels),
        folder: Database.folder(of: number), table: name, version: partition.version, rowCount: partition.rowCount,
        fileCount: files.count, byteCount: bytes)
    }
  }

  package func hasPartition(_ path: String) -> Bool { current.partitions[path] != nil }
}

extension Database {
  /// The paths of the partitions that conditions select.
  /// - Parameter conditions: the values for each level; nil selects all.
  /// - Throws: `.type` when the values cannot be compared with the scheme, `.shape` when there are more conditions than
  ///   levels.
  package func paths(with conditions: [Vector?]) throws -> [String] {
    let levels = levels
    guard conditions.count <= levels.count else {
      throw KernelError.shape(
        "\(conditions.count) conditions for \(levels.count) level\(levels.count == 1 ? "" : "s") of \(directory)")
    }
    var paths = [""]
    for (index, level) in levels.enumerated() {
      var labels = level.labels
      if index < conditions.count, let values = conditions[index] {
        labels = try Set(level.scheme.partitions(of: values)).filter { $0 >= 0 }.sorted().map { level.labels[$0] }
      }
      paths = paths.flatMap { path in labels.map { path.isEmpty ? $0 : path + "/" + $0 } }
    }
    return paths
  }
}

extension DatabaseCatalog {
  /// Removes the rows of some partitions from tables, and values from the first level, in one commit.
  /// - Throws: `.value` for values unless that is a VALUE level.
  package func dropPartitions(
    _ paths: [String], of tables: [DatabaseTable], in database: Database, values: Vector?
  ) throws {
    try home.reserve.freeingSpace {
      if tables.count == 1, values == nil { return try tables[0].dropPartitions(paths) }
      try MarkedWrite.attempt { try commitDrop(of: paths, from: tables, in: database, values: values) }
    }
  }

  private func commitDrop(
    of paths: [String], from tables: [DatabaseTable], in database: Database, values: Vector?
  ) throws {
    let round: WriteRound? = WriteRound.ofTask
    try commit(in: database) { commit in
      var skipped: [DatabaseTable] = []
      for table in tables {
        try table.checkDropOfPartitions()
        let marked: MarkedWrite? = try round.flatMap { try table.nextWrite(in: $0, deletes: true) }
        let isRepeated: Bool = round != nil && marked == nil
        if isRepeated { skipped.append(table) }
        commit.write(to: table) { write in
          write.marked = marked
          if !isRepeated { write.removeRows(in: paths) }
        }
      }
      guard let values else { return }
      try database.requireManagement()
      guard database.levels.first?.scheme.kind == .value else {
        throw KernelError.value(
          "only values of a VALUE scheme at the first level can be removed from \(database.directory)")
      }
      commit.change { [skipped] state in
        // The values stay for the rows that came after the drop of an earlier run.
        guard !skipped.contains(where: { paths.contains(where: $0.hasPartition) }) else { return }
        let scheme = state.levels[0].scheme
        let places = Set(try scheme.partitions(of: values).filter { $0 >= 0 })
        guard places.count < scheme.count else {
          throw KernelError.value("\(database.directory) must keep at least one value")
        }
        if !places.isEmpty { state.levels[0] = DatabaseLevel(try scheme.removing(places)) }
      }
    }
  }
}
