import WeirTables

/// A copy of a database that queries read while a long statement changes the original. It shares all rows and files, so
/// making it costs a little for each table. Like the original, it is used under the lock of the site,
/// unless it belongs to one task (`SeriesLock.unlocked`).
final class DatabaseVersion {
  let database: SeriesDatabase
  private let directory: SegmentDirectory
  private let pinned: [Int]

  /// - Parameter excluded: the name of a table or super table that is left out.
  init(of original: SeriesDatabase, without excluded: String?, _ directory: SegmentDirectory) {
    let copy = SeriesDatabase(
      original.name, precision: original.precision, created: original.created, syncDelay: original.syncDelay)
    copy.retention = original.retention
    copy.site = original.site
    copy.readsOtherDatabases = original.readsOtherDatabases
    copy.failure = original.failure
    for (name, view) in original.viewsByName { copy.setView(view, name) }
    for member in original.members where member.name != excluded {
      switch member {
      case .family(let family): copy.add(SuperTable(copying: family, in: copy))
      case .table(let table) where table.family == nil: copy.add(SeriesTable(copying: table, in: copy))
      case .table(let table):
        guard let family = table.family.flatMap({ copy.superTable($0.name) }) else { continue }
        let child = family.restoreChild(table.name, at: table.ordinal, tags: table.tags, created: table.created)
        child.options = table.options
        copy.add(child)
      }
    }
    database = copy
    self.directory = directory
    pinned = copy.stores.flatMap(\.segments).map(\.segment.summary.number)
    directory.pin(pinned)
  }

  deinit {
    database.removeAll()
    directory.unpin(pinned)
  }
}

extension SeriesDatabase {
  /// Whether work on so many rows takes clearly longer than copying the list of tables.
  func isWorthVersion(rowCount: Int) -> Bool { rowCount >= SeriesLock.claimedRowsMin + 16 * memberCount }
}

extension RowStore {
  /// The live rows of the head and of the segments.
  var rowCount: Int { segments.reduce(count - deadCount) { $0 + $1.liveCount } }
}
