import WeirTables

// Every write: new files first, each on disk for good before the manifest that names it replaces the old one.
extension DatabaseTable: SegmentedTable {
  package var typeName: String { definition.partitionColumns.isEmpty ? "DIMENSIONAL DFS TABLE" : "SEGMENTED DFS TABLE" }
  package func partitionLevels() throws -> [PartitionLevel] { try view().levels }
  package func columnShape() throws -> TableSnapshot { try view().shape }

  package func partitions() throws -> any PartitionView {
    try require(.read)
    return try view()
  }

  /// Passes the gate. A dropped table has no name, and gives its own error.
  func require(_ access: TableAccess) throws {
    try requireThere()
    try AccessGate.require(access, to: secured)
  }

  package func check(_ operation: TableOperation) throws {
    try requireWritable()
    try require(TableAccess(operation))
    switch operation {
    case .insert, .update, .delete, .erase, .addColumn, .drop, .rename, .upsert: break
    case .moveRows:
      if database.hasPrimaryKeys { throw TableDefinition.changedPrimaryKey }
      guard definition.duplicates == .all else {
        throw KernelError.unsupported(
          "Can't update a partitioning column of a table that keeps no duplicates: `keepDuplicates` is not ALL")
      }
    case .addColumnByUpdate:
      throw KernelError.unsupported("`update` cannot add a column to a table on disk: call `addColumn` first")
    case .replace:
      guard database.engine == "OLAP" else {
        throw KernelError.unsupported(
          "The function \(operation.name) is not supported for the engine \(database.engine).")
      }
    case .reorder, .sort:
      throw KernelError.unsupported("The function \(operation.name) is not supported for a table on disk.")
    }
  }

  /// Appends each row to its partition, all or none.
  /// - Returns: the number of added rows.
  @discardableResult
  package func append(_ columns: [Vector]) throws -> Int {
    try check(.insert)
    var count = columns.first?.count ?? 0
    try writing(adding: columns) { count = try appendWhileWriting(columns) }
    return count
  }

  private func appendWhileWriting(_ columns: [Vector]) throws -> Int {
    let definition = definition
    let rows = try definition.converted(try definition.completed(columns))
    let routed = try routeNew(rows)
    guard !routed.pieces.isEmpty else { return 0 }
    let add = { (merges: Bool) throws in
      try self.write(routed.pieces.map(\.labels)) { try $0.append(rows, routed, given: columns.count, merges: merges) }
    }
    // Merging writes old rows once more, for which a disk may have no room when it has for the new ones.
    do { try add(true) } catch let error as KernelError where error.cause == .diskFull { try add(false) }
    WrittenRows.dfs.add(routed.rowCount)
    return routed.rowCount
  }

  static func joined(_ snapshots: [TableSnapshot], _ shape: TableSnapshot) throws -> TableSnapshot {
    if snapshots.count == 1 { return snapshots[0] }
    var all = shape
    all.columns = try shape.columns.map { try $0.emptyLike(capacity: 0) }
    for snapshot in snapshots {
      for (column, rows) in zip(all.columns, snapshot.columns) { try column.append(contentsOf: rows) }
    }
    all.rowCount = snapshots.reduce(0) { $0 + $1.rowCount }
    return all
  }

  /// Locks some partitions for writers, collects the changes that `body` makes, and publishes them together.
  /// - Precondition: the task is `writing` the table.
  func write(_ partitions: [[String]], _ body: (inout PartitionWrite) throws -> Void) throws {
    try holding(partitions: partitions.map { $0.joined(separator: "/") }) {
      var write = PartitionWrite(self, current)
      try body(&write)
      try write.publish()
    }
  }

  /// The same for the partitions that `choose` gives. `body` gets the view from which they were chosen last, which is
  /// current while they are locked. It is not called when there is no such partition.
  func write(
    choosing choose: (DatabaseTableView) throws -> [Int], deletes: Bool,
    _ body: (DatabaseTableView, _ chosen: [Int], inout PartitionWrite) throws -> Void
  ) throws {
    try writing(deletes: deletes) {
      var view = try view()
      var chosen = try choose(view)
      var isDone = chosen.isEmpty
      // A second attempt locks all partitions, so that steady writers of new ones cannot starve it.
      for locked in [chosen.map(view.path(of:)), nil] where !isDone {
        try holding(partitions: locked) {
          if !view.isOf(current, database.levels) {
            view = try self.view()
            chosen = try choose(view)
          }
          if let locked, !Set(locked).isSuperset(of: chosen.map(view.path(of:))) { return }
          isDone = true
          var write = PartitionWrite(self, current)
          precondition(
            chosen.allSatisfy { write.begins(with: view.partitions[$0]) }, "rows are chosen from an outdated partition")
          if !chosen.isEmpty { try body(view, chosen, &write) }
          try write.publish()
        }
      }
    }
  }
}
