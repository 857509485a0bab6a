import WeirHost
import WeirTables

/// Changes of the tables of one database that take effect together, or not at all.
///
///     try databases.commit(in: database) { commit in
///       try commit.create("copy", definition).append(rows)
///       commit.write(to: trades) { $0.removeRows(in: paths) }
///     }
///
/// A new table is filled under its number, and has no name yet. The manifest of the database then names the new tables,
/// and holds the next versions of the others until their own manifests have them.
package final class DatabaseCommit {
  private struct Draft {
    let name: String
    let table: DatabaseTable
    let replaced: DatabaseTable?
    /// The number of a table that has the name, and cannot be opened.
    let damaged: Int?
  }

  private typealias Write = (table: DatabaseTable, collect: (inout PartitionWrite) throws -> Void)

  private let catalog: DatabaseCatalog
  private let database: Database
  private var drafts: [Draft] = []
  private var writes: [Write] = []
  private var edits: [(inout DatabaseState) throws -> Void] = []
  /// Whether the manifest may or may not be on the disk. The files of both outcomes stay then.
  private var isInDoubt = false

  fileprivate init(_ catalog: DatabaseCatalog, _ database: Database) {
    self.catalog = catalog
    self.database = database
  }

  // MARK: Collecting

  /// Makes a table that gets its name with the commit.
  /// - Parameter replaced: the table that has the name, and is dropped with the commit.
  /// - Throws: `.name` when the name is taken or invalid, `.value` for a definition that does not fit the database.
  package func create(
    _ name: String, _ definition: TableDefinition, replacing replaced: DatabaseTable? = nil
  ) throws -> DatabaseTable {
    var definition = definition
    for index in definition.columns.indices { definition.columns[index].drawIdentity(from: database.entropy) }
    return try create(name, keepingIdentitiesOf: definition, replacing: replaced)
  }

  /// Makes a table as `create` does, whose columns are those of a backup.
  func create(
    _ name: String, keepingIdentitiesOf definition: TableDefinition, replacing replaced: DatabaseTable? = nil,
    replacingDamaged damaged: Int? = nil
  ) throws -> DatabaseTable {
    let secured = database.secured(table: name)
    try AccessGate.require(.create, to: secured)
    if replaced != nil { try AccessGate.require(.drop, to: secured) }
    try database.requireWritable()
    try DatabaseCatalog.requireTableName(name)
    let definition = try database.applyingEngine(to: definition)
    try database.check(definition)
    let table = try catalog.draft(name, definition, replacing: replaced?.number ?? damaged, in: database)
    drafts.append(Draft(name: name, table: table, replaced: replaced, damaged: damaged))
    // The owner may fill the table. An owner of a table that never comes to be is replaced at the next creation.
    if replaced == nil, damaged == nil { try AccessGate.noteCreation(of: secured) }
    return table
  }

  /// Adds a write to a table, one for each table. `collect` is called when the whole table is locked.
  func write(to table: DatabaseTable, _ collect: @escaping (inout PartitionWrite) throws -> Void) {
    writes.append((table, collect))
  }

  /// Adds a change of the database's manifest.
  func change(_ edit: @escaping (inout DatabaseState) throws -> Void) { edits.append(edit) }

  // MARK: Committing

  fileprivate func run() throws {
    writes.sort { $0.table.number < $1.table.number }
    let tables = writes.map(\.table) + drafts.compactMap(\.replaced)
    // The partitions of a write are known only once its rows are routed.
    try database.holding(tables: tables, publishWrites)
    for draft in drafts where draft.replaced != nil {
      try catalog.afterCommit { try AccessGate.noteCreation(of: draft.table.secured) }
    }
  }

  /// Runs `body` while no other version of these tables is published.
  private static func publishing(_ tables: ArraySlice<DatabaseTable>, _ body: () throws -> Void) throws {
    guard let first = tables.first else { return try body() }
    try first.publishing.withLock { try publishing(tables.dropFirst(), body) }
  }

  private func publishWrites() throws {
    var shared: [(table: DatabaseTable, write: PartitionWrite)] = []
    for (table, collect) in writes {
      var write = PartitionWrite(table, table.current)
      try collect(&write)
      // Nobody sees a draft.
      if drafts.contains(where: { $0.table === table }) {
        try write.publish()
      } else if !write.isEmpty {
        shared.append((table, write))
      }
    }
    if drafts.isEmpty, edits.isEmpty, shared.count <= 1 {
      try shared.first?.write.publish()
      return
    }
    for part in shared { try part.write.sync() }
    let steps = { try shared.map { (table: $0.table, step: try $0.table.prepare($0.write.apply(to:))) } }
    try Self.publishing(shared.map(\.table)[...]) { try publish(try steps()) }
    for table in drafts.compactMap(\.replaced) { catalog.discard(table) }
    for number in drafts.compactMap(\.damaged) { catalog.discard(damaged: number, in: database) }
  }

  private func publish(_ steps: [(table: DatabaseTable, step: DatabaseTable.Step)]) throws {
    let versions = Dictionary(uniqueKeysWithValues: steps.map { ($0.table.number, $0.step.next) })
    let pending = versions.mapValues(\.encoded)
    let outcome = Result {
      try database.change { state in
        for draft in drafts {
          guard state.tables[draft.name] == draft.replaced?.number ?? draft.damaged else {
            throw KernelError(.name, "The table \(draft.name) of \(database.directory) was changed meanwhile.")
          }
          state.tables[draft.name] = draft.table.number
        }
        state.pending.merge(pending) { _, new in new }
        for edit in edits { try edit(&state) }
      } inDoubt: {
        isInDoubt = true
      }
    }
    if !isInDoubt { try outcome.get() }
    for (table, step) in steps {
      for file in step.added { file.keep() }
      if !isInDoubt { for file in step.removed { file.drop() } }
      if database.current.pending[table.number] == pending[table.number] { table.adopt(step) }
    }
    try outcome.get()
    guard !steps.isEmpty else { return }
    database.settle(steps.map(\.table.number)) { try versions[$0] ?? database.readVersion(of: $0) }
    for (table, step) in steps { table.removeLog(of: step.before) }
  }

  /// Frees the names of the drafts, and removes those that got none.
  fileprivate func end() {
    for draft in drafts {
      draft.table.draftName.withLock { $0 = nil }
      if draft.table.name == nil, !isInDoubt { catalog.discard(draft.table) }
      if draft.table.name != nil { draft.replaced?.close() }
    }
  }
}

extension DatabaseCatalog {
  /// Commits the changes that `body` collects.
  /// - Throws: nothing has changed then, unless the error says that the outcome is unknown.
  package func commit<Value>(in database: Database, _ body: (DatabaseCommit) throws -> Value) throws -> Value {
    let commit = DatabaseCommit(self, database)
    defer { commit.end() }
    let value = try body(commit)
    try commit.run()
    return value
  }
}
