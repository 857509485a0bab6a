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
  /// The name that a new table is to get, until the database names it.
  let draftName = Mutex<String?>(nil)
  let nextFile: Atomic<Int>
  let views = Mutex<DatabaseTableView?>(nil)

  /// Opens an existing table.
  /// - Throws: `.io` for a missing or damaged manifest.
  package init(opening number: Int, in database: Database) throws {
    self.database = database
    self.number = number
    let there = try database.readVersion(of: number)
    nextFile = Atomic(there.nextFile)
    version = Mutex(there)
  }

  /// A new one.
  init(making definition: TableDefinition, number: Int, in database: Database) throws {
    self.database = database
    self.number = number
    let first = DatabaseTableVersion(definition)
    try first.write(to: database.manifestPath(of: number), on: database.disk)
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
    try requireThere()
    try refresh()
    let (version, levels) = (current, database.levels)
    // A drop closes the table, and then empties its version.
    try requireThere()
    if let known = views.withLock({ $0 }), known.isOf(version, levels) { return known }
    let view = try DatabaseTableView(version, levels, database.call)
    views.withLock { $0 = view }
    return view
  }

  /// What another process has written meanwhile, where this one only reads.
  private func refresh() throws {
    guard database.isReadOnly else { return }
    try database.refresh()
    let next = try database.readVersion(of: number, known: current)
    version.withLock { if next.number > $0.number { $0 = next } }
  }

  func requireThere() throws {
    if isDropped.load(ordering: .acquiring) {
      throw KernelError(.name, "the table is no longer there: it was dropped from \(database.directory)")
    }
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
      for file in version.files + exchange(&version.superseded, with: []) { file.drop() }
      version.partitions = PartitionMap()
    }
    views.withLock { $0 = nil }
  }
}
