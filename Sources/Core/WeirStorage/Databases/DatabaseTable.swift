import Synchronization
import WeirHost
import WeirTables

/// A table of a database on disk; all sessions share one object.
///
/// A manifest lists the column files of each partition. Files are written once and never changed: a write creates new
/// files, and takes effect when a new manifest replaces the old one, or with a record in the `TableLog`. A reader
/// holds a version of the manifest, which keeps its files.
package final class DatabaseTable: HeapObject, Sendable {
  package let database: Database
  /// What its files are called by; a table keeps its number when it gets another name.
  package let number: Int
  let version: Mutex<DatabaseTableVersion>
  /// Held while a manifest is made and written.
  let publishing = Monitor()
  let logging: Mutex<Logging> = Mutex(Logging())
  private let isDropped = Atomic(false)
  /// Whether the version was read or made under the lock. Until then it follows the files: see `DatabaseHome`.
  private let owned: Atomic<Bool>
  /// The name that a new table is to get, until the database names it.
  let draftName = Mutex<String?>(nil)
  let nextFile: Atomic<Int>
  let views = Mutex<DatabaseTableView?>(nil)

  /// Opens an existing table.
  /// - Throws: `.io` for a missing or damaged manifest, `.name` if another process has just dropped the table.
  package init(opening number: Int, in database: Database) throws {
    self.database = database
    self.number = number
    let isOwned: Bool = database.isOwned
    guard let there = try database.followVersion(of: number) else { throw DatabaseTable.dropped(from: database) }
    owned = Atomic(isOwned)
    nextFile = Atomic(there.nextFile)
    version = Mutex(there)
  }

  /// A new one.
  init(making definition: TableDefinition, number: Int, in database: Database) throws {
    self.database = database
    self.number = number
    let first = DatabaseTableVersion(definition)
    try first.write(to: database.manifestPath(of: number), on: database.disk)
    owned = Atomic(true)
    nextFile = Atomic(0)
    version = Mutex(first)
  }

  package func copiedForAssignment() -> Cell { Cell(object: self, kind: .resource) }

  /// Rows are appended as to a regular table.
  package var kind: TableKind { .regular }
  package var definition: TableDefinition { version.withLock { $0.definition } }
  var current: DatabaseTableVersion { version.withLock { $0 } }
  /// The name; nil after the table was dropped.
  package var name: String? { database.name(of: number) }
  package var secured: SecuredObject { database.secured(table: name ?? draftName.withLock { $0 } ?? "") }

  // MARK: Reading

  /// The present version of the partitions.
  func view() throws -> DatabaseTableView {
    try refresh()
    try requireThere()
    let (version, levels) = (current, database.levels)
    // A drop closes the table, and then empties its version.
    try requireThere()
    if let known = views.withLock({ $0 }), known.isOf(version, levels) { return known }
    let view = try DatabaseTableView(version, levels, database.call)
    views.withLock { $0 = view }
    return view
  }

  var isOwned: Bool { owned.load(ordering: .acquiring) }
  var isClosed: Bool { isDropped.load(ordering: .acquiring) }

  /// Reads what another process has written meanwhile, and closes the table if that one has dropped it.
  func refresh() throws {
    guard !isOwned else { return }
    try publishing.withLock {
      guard !isOwned, !isClosed else { return }
      try database.refresh()
      let hasLock: Bool = database.isOwned
      let known: DatabaseTableVersion = current
      // A new database at the same path gives the number to another table, whose columns have other identities.
      guard !database.isDropped, name != nil, let next = try database.followVersion(of: number, known: known),
        !Set(next.definition.columns.map(\.identity)).isDisjoint(with: known.definition.columns.map(\.identity))
      else { return close() }
      // A writer adds a value to the levels before its rows, so the levels must not be older than the version.
      try database.refresh()
      // An unchanged version stays, because earlier readers keep its files only through its objects.
      if hasLock ? next.encoded != known.encoded : next.number != known.number || next.stamp != known.stamp {
        version.withLock { $0 = next }
        views.withLock { $0 = nil }
        nextFile.store(next.nextFile, ordering: .relaxed)
      }
      owned.store(hasLock, ordering: .releasing)
    }
  }

  /// As `Database.takeOver`, also for the version of this table.
  func takeOver() throws {
    guard !isOwned else { return }
    try database.takeOver()
    try refresh()
    try requireThere()
  }

  /// As `Database.requireWritable`, also for the version of this table.
  func requireWritable() throws {
    try database.requireWritable()
    try takeOver()
  }

  func requireThere() throws { if isClosed { throw Self.dropped(from: database) } }

  private static func dropped(from database: Database) -> KernelError {
    KernelError(.name, "the table is no longer there: it was dropped from \(database.directory)")
  }

  /// The number of a new file.
  func takeFileNumber() -> Int { nextFile.wrappingAdd(1, ordering: .relaxed).oldValue }

  /// Refuses all further use, and keeps the files.
  func close() { isDropped.store(true, ordering: .releasing) }

  /// The files are deleted after their last reader.
  func drop() {
    close()
    logging.withLock { $0.log = nil }
    version.withLock { version in
      // The paths of an outdated version may belong to another table by now.
      for file in version.files + exchange(&version.superseded, with: []) where isOwned { file.drop() }
      version.partitions = PartitionMap()
    }
    views.withLock { $0 = nil }
  }
}
