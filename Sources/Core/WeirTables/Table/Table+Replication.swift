/// Stream tables of which several sites have a copy. Rows that a script appends go to the `RowReplicator`.
extension Table {
  /// Whether other sites have the same table.
  package var isReplicated: Bool { participants.replicator != nil }

  package var replicator: (any RowReplicator)? { participants.replicator }

  /// - Precondition: no script has the table yet.
  package func beReplicated(by replicator: any RowReplicator) { participants.attach(replicator) }

  package static let replicatedInTransaction = KernelError.unsupported(
    "a replicated table cannot be changed in a `transaction`")

  func replicate(_ columns: [Vector], by replicator: any RowReplicator) throws -> Int {
    guard TableTransaction.ofThisTask == nil else { throw Table.replicatedInTransaction }
    try TableRules.check(.insert, self)
    return try replicator.append(try prepared(columns))
  }

  /// Rows as the replicas get them: complete, and with the types of the columns.
  /// - Throws: `.shape`, `.type`
  package func prepared(_ columns: [Vector]) throws -> [Vector] {
    var shape = try shape()
    guard let complete = try shape.completed(columns) else {
      throw Table.wrongColumnCount(kind, columns.count, expected: shape.names)
    }
    return try Table.converted(complete, for: shape, kind)
  }

  /// Adds rows that the group has agreed on.
  /// - Returns: how many rows came in: none of them has a key that a row in memory has.
  /// - Throws: `.memory`, `.range`
  package func applyReplicated(_ columns: [Vector]) throws -> Int {
    try holdForChange { try publishChange(.insert) { try addComplete(columns, to: &$0) } }
  }

  /// Drops the oldest rows from memory. Observers have seen them.
  package func dropReplicated(keeping rowsMax: Int) throws {
    try holdForChange { try publishChange(.insert) { $0.keepLast(rowsMax) } }
  }

  /// Publishes the next version of a replicated MVCC table. Does not take the lock: the statement that made the change
  /// holds it while it waits.
  /// - Precondition: the table's sink publishes its changes, one at a time.
  package func publishAgreed(_ next: TableSnapshot) { publish(next) }

  /// Numbers the rows that will come to an empty stream table.
  /// - Parameter offset: of the first of them.
  /// - Precondition: the table has no rows.
  package func count(from offset: Int) throws {
    try holdForChange { publish(memorySnapshot.beginning(at: offset)) }
  }

  /// - Throws: `.unsupported`: only one of the copies would change.
  func requireNoReplicas(_ change: String) throws {
    guard !isReplicated else { throw KernelError.unsupported("\(change) is not supported for a replicated table.") }
  }
}

extension TableSnapshot {
  /// The same rows of a stream table that has had others before them.
  /// - Parameter offset: of the first row.
  package func beginning(at offset: Int) -> TableSnapshot {
    var later = self
    later.firstOffset = offset
    return later
  }

  /// The rows of a stream table before an offset.
  /// - Precondition: the offset is not beyond its end.
  package func ending(at offset: Int) -> TableSnapshot {
    var earlier = self
    earlier.rowCount = max(0, offset - firstOffset)
    earlier.columns = columns.map { $0.slice(0, earlier.rowCount) }
    earlier.firstOffset = offset - earlier.rowCount
    earlier.index = nil
    return earlier
  }

  /// Drops the oldest rows. The others keep their offsets.
  mutating func keepLast(_ rowsMax: Int) {
    let count = rowCount - rowsMax
    guard count > 0 else { return }
    rowCount = rowsMax
    columns = columns.map { $0.slice(count, rowsMax) }
    firstOffset += count
    index = nil
  }
}
