import WeirHost
import WeirTables

extension DatabaseTable {
  /// Rewrites a partition whose files have more than the rows and columns that a query sees, or that has several
  /// segments. The old files are deleted after their last reader.
  /// - Throws: unless the user may change the table's rows now, and for an error of the disk.
  package func compact(_ path: String) throws {
    try requireWritable()
    try requireThere()
    if try !AccessGate.permits(.delete, to: secured), try !AccessGate.permits(.insert, to: secured) {
      try require(.update)
    }
    // Writers wait for the lock of a table. With `atomic='TRANS'`, they would fail on that of a partition.
    try altering {
      // A killed process may have left files that it had replaced.
      try database.sweepOnce()
      // A log may have the former values of a compact partition.
      if current.logBase != nil { try publish { _ in } }
      guard let partition = current.partitions[path], try !partition.isCompacted() else { return }
      var write: PartitionWrite = PartitionWrite(self, current)
      try write.compact(partition)
      try write.publish()
    }
  }

  /// The paths of the partitions that have rows.
  package var partitionPaths: [String] { current.partitions.all.map(\.path) }
}

extension DatabasePartition {
  fileprivate func isCompacted() throws -> Bool {
    try segments.count == 1 && storedFiles.allSatisfy { try $0.file.hasOnly($0.columns) }
  }
}

extension DatabaseCatalog {
  /// The address of a partition of a table.
  package struct Chunk: Sendable {
    fileprivate let directory: String
    fileprivate let table: Int
    package let path: String
    /// The path with the database and the table's folder, from which the ID of the chunk is made.
    package let name: String
  }

  /// The partitions of all tables in the home that the user may know of. A damaged one hides no other one.
  /// - Returns: also the first error of damage.
  package func chunks() throws -> (found: [Chunk], damage: KernelError?) {
    var found: [Chunk] = []
    var damage: KernelError?
    func attempt(_ body: () throws -> Void) throws {
      do { try body() } catch let error as KernelError where error.cause == .corruption { damage = damage ?? error }
    }
    func add(_ table: DatabaseTable, in directory: String) {
      let start: String = table.database.chunkPath + "/"
      let folder: String = Database.folder(of: table.number)
      for path in table.partitionPaths {
        let name: String = start + (path.isEmpty ? folder : "\(path)/\(folder)")
        found.append(Chunk(directory: directory, table: table.number, path: path, name: name))
      }
    }
    try listing {
      for directory in try directories() {
        try attempt {
          let database: Database = try database(directory)
          for name in database.tableNames where try AccessGate.permits(.describe, to: database.secured(table: name)) {
            try attempt { add(try table(name, in: database), in: directory) }
          }
        }
      }
    }
    return (found, damage)
  }

  /// Returns the table of a chunk; nil if the partition is gone, or the user may not know of it.
  package func table(of chunk: Chunk) throws -> DatabaseTable? {
    try listing {
      guard let database = try existing(chunk.directory), let name = database.name(of: chunk.table),
        try AccessGate.permits(.describe, to: database.secured(table: name))
      else { return nil }
      let table: DatabaseTable = try table(name, in: database)
      return table.current.partitions[chunk.path] == nil ? nil : table
    }
  }
}
