import WeirTables

// Tables on disk announce their changes as tables in memory do. The rows are read from the files, which costs nothing
// while nobody observes the table.
extension DatabaseTable {
  /// From now on the observer is told of each change: once for each partition that it concerns.
  /// - Parameter begin: called while no write is published, before the first of these changes.
  package func observe(with observer: any ChangeObserver, _ begin: () throws -> Void = {}) throws {
    try require(.read)
    try publishing.withLock {
      try begin()
      participants.add(observer)
    }
  }

  /// Removes an observer. It may still be told of a change that is being announced.
  package func remove(_ observer: any ChangeObserver) { participants.remove(observer) }

  /// What observers hear of the next version; nothing where there are none.
  /// - Throws: `.io`, `.memory`
  func changes(
    _ changed: [PartitionMap.Change], from before: DatabaseTableVersion, to next: DatabaseTableVersion
  ) throws -> [RowChanges] {
    guard participants.isObserved else { return [] }
    let levels = database.levels
    let hasSameColumns = before.definition.columns.elementsEqual(next.definition.columns) {
      $0.number == $1.number && $0.name == $1.name
    }
    return try changed.compactMap { old, new in
      guard let labels = new?.labels ?? old?.labels else { return nil }
      // Rows that both versions have in the same files are not read, unless a delta may change them.
      let (oldSegments, newSegments) = (old?.segments ?? [], new?.segments ?? [])
      let same = hasSameColumns ? zip(oldSegments, newSegments).prefix { $0.hasFiles(of: $1) }.count : 0
      let common = (oldSegments[same...] + newSegments[same...]).contains { $0.isDelta } ? 0 : same
      func rows(_ partition: DatabasePartition?, _ definition: TableDefinition) throws -> TableSnapshot {
        let segments = Array((partition?.segments ?? []).dropFirst(common))
        return try DatabaseRows(DatabasePartition(labels: labels, segments: segments, version: 0), definition, levels)
          .snapshot()
      }
      let change = try RowChanges(from: rows(old, before.definition), to: rows(new, next.definition))
      return change.isNothing ? nil : change
    }
  }
}

extension DatabaseSegment {
  /// Whether the rows are in the same files as those of another segment.
  fileprivate func hasFiles(of other: DatabaseSegment) -> Bool {
    rowCount == other.rowCount && files.count == other.files.count && files.allSatisfy { other.files[$0] === $1 }
  }
}
