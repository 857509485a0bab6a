import Synchronization
import WeirHost
import WeirTables

/// The files of an MVCC table on disk. Its methods are called by the thread that holds the table's lock.
///
/// A table created with a path but no name gets its files when it gets a name.
package final class TableStore: ChangeSink, EditLog, PositionedTable, @unchecked Sendable {
  // Unchecked: the table's lock guards `files`.
  private let directory: String
  private let disk: any Disk
  private let tables: StoredTables
  /// How the manifest describes the columns.
  private let columns: [ManifestColumn]
  /// A number that no other table has.
  private let identity: UInt64
  private let limits: StorageLimits
  private var files: TableFiles?
  private let isDetached = Atomic(false)
  private let named = Atomic(false)
  /// Rows that are to be added together.
  private let appends = AppendQueue()

  private init(
    _ directory: String, _ disk: any Disk, _ tables: StoredTables, _ columns: [ManifestColumn], identity: UInt64,
    _ limits: StorageLimits, files: TableFiles? = nil
  ) {
    self.directory = directory
    self.disk = disk
    self.tables = tables
    self.columns = columns
    self.identity = identity
    self.limits = limits
    self.files = files
    named.store(files != nil, ordering: .relaxed)
  }

  /// Whether the table has files.
  package var isDurable: Bool { named.load(ordering: .relaxed) }
  package var version: Int { files?.version ?? 0 }
  /// The rows of a pipeline go alone, because they have a mark.
  package var waiting: AppendQueue? { isDurable && WriteRound.ofTask == nil ? appends : nil }

  package func position(of writer: UInt64) -> WritePosition? {
    isDurable ? files?.positions.withLock { $0[writer] } : nil
  }

  package func willChange() throws { if isDurable { try WriteRound.ofTask?.awaitJournal() } }

  package func admit(_ step: inout TableStep) throws -> Bool {
    guard let round = WriteRound.ofTask, let files else { return true }
    var mark: WriteMark = try round.mark(for: self, adding: step.addedRows, deletes: step.operation.isDelete)
    mark.counts = step.operation.isDelete ? SIMD2(step.old.rowCount - step.next.rowCount, 0) : ChangeCounts.ofTask
    step.mark = mark
    return !round.repeats(mark, in: files.positions.withLock { $0 })
  }

  /// Stops all writes: the files were deleted, and a new table has the same name.
  func detach() { isDetached.store(true, ordering: .relaxed) }

  // MARK: Tables

  /// Column rules that are stored with a table.
  package struct Rules {
    /// Columns that reject nulls.
    package var withoutNulls: Set<String>
    /// The default value of each column; empty when none were given.
    package var defaultValues: [Vector]

    package init(withoutNulls: Set<String>, defaultValues: [Vector]) {
      self.withoutNulls = withoutNulls
      self.defaultValues = defaultValues
    }
  }

  /// Creates an MVCC table in `directory`, which is created when it is missing.
  ///
  /// - Parameters:
  ///   - name: nil when the table gets its name later.
  ///   - identity: a unique number.
  /// - Throws: `.value` when a table with this name exists, `.io`, `.unsupported` for columns that cannot be stored.
  package static func makeTable(
    _ snapshot: TableSnapshot, _ rules: Rules, in directory: String, name: String?, on disk: any Disk, identity: UInt64,
    among tables: StoredTables,
    limits: StorageLimits = StorageLimits()
  ) throws -> Table {
    let columns = try snapshot.names.indices.map { index in
      var column = try TableFiles.described(snapshot.columns[index], snapshot.names[index])
      column.allowsNull = !rules.withoutNulls.contains(column.name)
      if !rules.defaultValues.isEmpty { column.defaultValue = rules.defaultValues[index] }
      return column
    }
    let store = TableStore(directory, disk, tables, columns, identity: identity, limits)
    let table = Table(snapshot, kind: .multiVersion, withoutNulls: rules.withoutNulls, sink: store)
    if let name { try table.keep(as: name) }
    return table
  }

  /// Loads the table `name` in `directory`; an open table is shared.
  /// - Throws: `.value` when there is none, `.io` when a file is missing or damaged.
  package static func load(
    _ name: String, in directory: String, on disk: any Disk, among tables: StoredTables,
    limits: StorageLimits = StorageLimits()
  ) throws -> Table {
    let place = try TablePlace(directory, name)
    guard try place.isThere(on: disk) else {
      throw KernelError.value("The MVCC table \(name) does not exist in \(directory).")
    }
    return try tables.table(try place.key(on: disk)) { others in
      let (files, snapshot, columns) = try TableFiles.open(place, on: disk, limits) { others($0)?.store?.files }
      let store = TableStore(directory, disk, tables, columns, identity: 0, limits, files: files)
      return Table(
        snapshot, kind: .multiVersion, withoutNulls: Set(columns.filter { !$0.allowsNull }.map(\.name)), sink: store)
    }
  }

  /// Makes the files of a table that has none.
  /// - Throws: as `makeTable`.
  fileprivate func create(_ name: String, for table: Table, _ snapshot: TableSnapshot) throws {
    let place = try TablePlace(directory, name)
    try onDisk { try disk.makeDirectories(directory) }
    try tables.add(table, key: try place.key(on: disk)) {
      files = try TableFiles.create(place, on: disk, snapshot, columns, identity: identity, limits)
    }
    named.store(true, ordering: .relaxed)
  }

  // MARK: Changes

  /// Writes the changes and returns when they are durable.
  /// - Throws: `.io`, `.interrupted`; `.value` when a table has no files. The tables on disk are then unchanged.
  package static func commit(_ steps: [TableStep]) throws {
    let parts = try steps.compactMap { step in
      try step.table.store.map { store in
        let files = try store.presentFiles()
        return StoredBatch.Part(files: files, old: { step.old }, next: step.next) {
          try files.change(from: step.old, to: step.next, isInsert: step.operation.isInsert)
        }
      }
    }
    if let part = parts.first, parts.count == 1 {
      try part.files.commit(from: part.old(), to: part.next, isInsert: steps[0].operation.isInsert, mark: steps[0].mark)
    } else {
      try StoredBatch(parts).commit()
    }
  }

  /// Writes an edit as a record, and returns when it is durable. The changes of a pipeline come with their marks.
  package func add(_ edit: RowEdit) throws -> Bool {
    let files: TableFiles = try presentFiles()
    try files.leaveDoubt()
    guard WriteRound.ofTask == nil, files.isCertain, let record = try files.record(edit) else { return false }
    try files.append(record)
    return true
  }

  package func deferredChange(of table: Table, before: Savepoint) throws -> any DeferredChange {
    _ = try presentFiles()
    return PendingChange(table, self, before: before)
  }

  /// - Throws: `.value` when the table has no files, `.io` when they belong to another table now.
  func presentFiles() throws -> TableFiles {
    guard let files else { throw KernelError.value("tableName is required to persist an MVCC table.") }
    guard !isDetached.load(ordering: .relaxed) else {
      throw KernelError(
        .io, "the files of the MVCC table \(files.place.name) in \(directory) are those of another table by now")
    }
    return files
  }
}

extension Table {
  /// Nil for a table that lives in memory alone.
  var store: TableStore? { sink as? TableStore }

  /// Creates the files of a table that has a directory but no name yet; does nothing for other tables.
  /// - Throws: `.value` when such a table exists, `.io`, `.unsupported`.
  package func keep(as name: String) throws {
    guard let store else { return }
    try lock.hold(waits: true) { if !store.isDurable { try store.create(name, for: self, snapshot) } }
  }
}
