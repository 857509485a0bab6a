import Synchronization
import WeirHost
import WeirTables

/// A table of a database on disk; all sessions share one object.
///
/// A manifest lists the column files of each partition. Files are written once and never changed: a write creates new
/// files, and takes effect when a new manifest replaces the old one. A reader holds a version of the manifest, which
/// keeps its files.
package final class DatabaseTable: HeapObject, Sendable {
  package let database: Database
  /// What its files are called by; a table keeps its number when it gets another name.
  package let number: Int
  private let version: Mutex<DatabaseTableVersion>
  /// Held while a manifest is made and written.
  let publishing = Monitor()
  private let isDropped = Atomic(false)
  /// The name that a new table is to get, until the database names it.
  let draftName = Mutex<String?>(nil)
  private let nextFile: Atomic<Int>
  private let views = Mutex<DatabaseTableView?>(nil)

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
    let next = try database.readVersion(of: number)
    version.withLock { if next.number > $0.number { $0 = next } }
  }

  func requireThere() throws {
    if isDropped.load(ordering: .acquiring) {
      throw KernelError(.name, "the table is no longer there: it was dropped from \(database.directory)")
    }
  }

  // MARK: Changing

  /// Publishes the next version: first on disk, then in memory.
  ///
  /// - Parameter change: makes the next version from the present one, which may have changed since the caller read it.
  /// - Throws: `.io`; the table then has the version of the manifest on disk.
  func publish(_ change: (inout DatabaseTableVersion) throws -> Void) throws {
    try publishing.withLock {
      let step = try prepare(change)
      for file in step.added { file.keep() }
      do {
        try step.next.write(to: database.manifestPath(of: number), on: database.disk)
      } catch {
        let isUndone = takeBack(step.next.number, to: step.before, without: step.added)
        throw isUndone ? error : KernelError.unknownOutcome(of: error)
      }
      for file in step.removed { file.drop() }
      adopt(step)
      database.reserve.cover(manifest: database.manifestPath(of: number))
    }
  }

  /// The step from one version to the next.
  struct Step {
    let before: DatabaseTableVersion
    let next: DatabaseTableVersion
    let changed: [PartitionMap.Change]
    let added: [DatabaseFile]
    let removed: [DatabaseFile]
  }

  /// Makes the next version, and changes nothing.
  /// - Precondition: `publishing` is held until the step is adopted.
  func prepare(_ change: (inout DatabaseTableVersion) throws -> Void) throws -> Step {
    try requireThere()
    try database.sweepOnce()
    try onDisk { try database.prepareForWriting() }
    let before = current
    var next = before
    try change(&next)
    next.number += 1
    next.nextFile = nextFile.load(ordering: .relaxed)
    let changed = next.partitions.changes(from: before.partitions)
    let (added, removed) = DatabaseTableVersion.files(of: changed)
    return Step(before: before, next: next, changed: changed, added: added, removed: removed)
  }

  /// Shows readers a version that is on the disk.
  func adopt(_ step: Step) {
    version.withLock { $0 = step.next }
    let levels = database.levels
    views.withLock { if $0?.advance(to: step.next, by: step.changed, levels, database.call) != true { $0 = nil } }
  }

  /// After a manifest that may or may not have been replaced: the one before is put in its place. Where that fails too,
  /// the table goes on with the one that is there.
  /// - Returns: whether the change is certainly undone, also after a power failure.
  private func takeBack(_ failed: Int, to before: DatabaseTableVersion, without added: [DatabaseFile]) -> Bool {
    defer { views.withLock { $0 = nil } }
    do {
      var back = before
      back.number = failed + 1
      try back.write(to: database.manifestPath(of: number), on: database.disk)
      version.withLock { $0 = back }
      for file in added { file.drop() }
    } catch {
      let there = try? database.readVersion(of: number)
      guard there?.number == before.number else {
        if let there { version.withLock { $0 = there } }
        return false
      }
      // It was not replaced, as on a full disk: nothing names the new files.
      for file in added { file.drop() }
    }
    return true
  }

  /// The number of a new file.
  func takeFileNumber() -> Int { nextFile.wrappingAdd(1, ordering: .relaxed).oldValue }

  /// Refuses all further use, and keeps the files.
  func close() { isDropped.store(true, ordering: .releasing) }

  /// The files are deleted after their last reader.
  func drop() {
    close()
    version.withLock { version in
      for file in version.files { file.drop() }
      version.partitions = PartitionMap()
    }
    views.withLock { $0 = nil }
  }
}
