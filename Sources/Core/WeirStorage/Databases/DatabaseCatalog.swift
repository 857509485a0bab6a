import Synchronization
import WeirHost
import WeirTables

/// The databases of a process: those in its home directory, and local ones at other paths. There is one `Database` and
/// one `DatabaseTable` object for each, shared by all sessions.
package final class DatabaseCatalog: Sendable {
  package let home: DatabaseHome
  /// The names that databases have in catalogs.
  package let schemas: SchemaCatalogs
  /// Held while databases and tables are opened, made and dropped. Taken after the locks of the `LockManager`.
  private let lock: RecursiveLock
  private let state: SharedState
  /// The disk whose rules the directories of local databases must pass; nil for no check.
  private let guardedDisk: (any Disk)?

  private final class SharedState: Sendable {
    private let state = Mutex(State())

    func withLock<Value: Sendable>(_ body: (inout State) throws -> Value) rethrows -> Value {
      try state.withLock { try body(&$0) }
    }
  }

  private struct State {
    /// By path.
    var databases: [String: Database] = [:]
    /// By the path of the manifest.
    var tables: [String: DatabaseTable] = [:]
  }

  package init(_ home: DatabaseHome) {
    self.home = home
    (schemas, lock, state, guardedDisk) = (SchemaCatalogs(home), RecursiveLock(), SharedState(), nil)
  }

  /// A view of a catalog for remote sessions. It opens a local database only where `disk` may write.
  package init(_ catalog: DatabaseCatalog, guardedBy disk: any Disk) {
    (home, schemas, lock, state, guardedDisk) = (catalog.home, catalog.schemas, catalog.lock, catalog.state, disk)
  }

  private func locate(_ directory: String) throws -> DatabasePlace {
    let place = try DatabasePlace(directory, home: home)
    if let guardedDisk, !place.isInHome {
      // Dropping a database removes its whole directory.
      _ = try onDisk { try guardedDisk.allowedPath(place.path, for: .move) }
    }
    return place
  }

  /// The catalog of a home directory; one per process.
  package static func shared(_ home: DatabaseHome) -> DatabaseCatalog {
    let key = CatalogKey(
      disk: ObjectIdentifier(home.disk), directory: home.directory, isReadOnly: home.isReadOnly,
      newValues: home.newValues, allowsMissingPartitions: home.allowsMissingPartitions)
    return known.withLock { known in
      if let catalog = known[key]?.catalog { return catalog }
      let catalog = DatabaseCatalog(home)
      known = known.filter { $0.value.catalog != nil }
      known[key] = WeakCatalog(catalog: catalog)
      return catalog
    }
  }

  private struct CatalogKey: Hashable {
    let disk: ObjectIdentifier
    let directory: String
    let isReadOnly: Bool
    let newValues: NewValuePolicy
    let allowsMissingPartitions: Bool?
  }

  private struct WeakCatalog {
    weak var catalog: DatabaseCatalog?
  }

  private static let known = Mutex<[CatalogKey: WeakCatalog]>([:])

  // MARK: Databases

  package func exists(_ directory: String) throws -> Bool {
    try lock.withLock { try isThere(try locate(directory)) }
  }

  /// Runs `body` while no database or table is dropped or renamed, so that it can open those that it lists.
  /// - Precondition: `body` changes nothing, and takes no lock of the `LockManager`.
  package func listing<Value>(_ body: () throws -> Value) throws -> Value { try lock.withLock { try body() } }

  /// The databases of the home at one instant.
  package func all() throws -> [Database] { try listing { try directories().map { try database($0) } } }

  /// As `database`, but nil if there is none.
  package func existing(_ directory: String) throws -> Database? {
    try listing { try exists(directory) ? try database(directory) : nil }
  }

  private func isThere(_ place: DatabasePlace) throws -> Bool {
    try Database.hasManifest(in: place.path, on: home.disk)
  }

  /// Opens the database in a directory.
  /// - Throws: `.name` when there is none, `.io` when it is damaged.
  package func database(_ directory: String) throws -> Database {
    try lock.withLock {
      let place = try locate(directory)
      guard try isThere(place) else { throw KernelError(.name, "The database \(place.directory) does not exist.") }
      return try opened(place)
    }
  }

  private func opened(_ place: DatabasePlace) throws -> Database {
    if let known = state.withLock({ $0.databases[place.path] }) {
      try known.refresh()
      guard known.isDropped else { return known }
      retire(known)
    }
    try checkLinks(of: place)
    let database: Database
    do { database = try Database(opening: place, home: home) } catch {
      // Another process may just have dropped it.
      throw try isThere(place) ? error : KernelError(.name, "The database \(place.directory) does not exist.")
    }
    state.withLock { $0.databases[place.path] = database }
    return database
  }

  /// The open database at a place, if its state is certainly the newest. One that only follows the files is retired.
  private func owned(_ place: DatabasePlace) -> Database? {
    guard let open = state.withLock({ $0.databases[place.path] }) else { return nil }
    if open.isOwned { return open }
    retire(open)
    return nil
  }

  /// Keeps the handles of a database from writing into the next one at its path, and from sweeping it.
  private func retire(_ database: Database) {
    database.retire()
    for table in forget(database) { table.close() }
  }

  /// Locks the home directory, or returns the lock of a local database.
  private func take(_ place: DatabasePlace) throws -> (any FileLock)? {
    try checkLinks(of: place)
    guard place.isInHome else { return try DatabaseHome.take(place.path, home.disk) }
    _ = try home.open()
    return nil
  }

  private func checkLinks(of place: DatabasePlace) throws {
    guard let guardedDisk, !place.isInHome else { return }
    // The last reader of a dropped file must not remove a directory that is about to be listed.
    EmptyDirectories.claim(place.path)
    defer { EmptyDirectories.release(place.path) }
    try onDisk { try checkLinks(below: try guardedDisk.allowedPath(place.path, for: .move), on: guardedDisk) }
  }

  /// A partition may have the name of a link that leads out of the allowed directories.
  private func checkLinks(below path: String, on guardedDisk: any Disk) throws {
    switch try home.disk.entryKind(of: path) {
    case .directory:
      for name in try home.disk.list(path) { try checkLinks(below: FilePath.join(path, name), on: guardedDisk) }
    case .other:
      let target = try guardedDisk.allowedPath(path, for: .move)
      guard try home.disk.status(of: target)?.kind == .directory else { return }
      throw KernelError(.io, "a remote session cannot keep a database in a link to a directory: '\(path)'")
    case .file, nil: return
    }
  }

  /// Creates a database, or gives an existing one that is equal.
  ///
  /// - Parameters:
  ///   - levels: at least one for a database in the home directory.
  ///   - engine: nil for any.
  ///   - granularity: of a new one: whether its tables have partitions of their own.
  ///   - fill: is given the database. A new one exists only after that, with all that it was given.
  /// - Throws: `.value` when a database exists that differs in levels, engine or atomicity.
  package func make(
    _ directory: String, levels: [PartitionScheme], sequenceCount: Int? = nil, engine: String? = nil,
    atomicity: String? = nil, granularity: String? = nil, hintIfUnlike: String? = nil,
    fill: ((Database) throws -> Void)? = nil
  ) throws -> Database {
    let engine = try engine.map { try DatabaseCatalog.word($0, among: ["OLAP", "TSDB", "PKEY"], "engine") }
    for level in levels where level.type.isFloating || level.type.isDecimal || level.type == .bool {
      throw KernelError.type("a database on disk cannot be partitioned by \(level.type.name)")
    }
    let atomicity = try atomicity.map { try DatabaseCatalog.word($0, among: ["TRANS", "CHUNK"], "atomic") }
    let granularity = try granularity.map {
      try DatabaseCatalog.word($0, among: ["TABLE", "DATABASE"], "chunkGranularity")
    }
    func make() throws -> (database: Database, isNew: Bool) {
      let place = try locate(directory)
      if try isThere(place) {
        let database = try opened(place)
        guard database.isLike(levels, sequenceCount), engine ?? database.engine == database.engine,
          atomicity ?? database.atomicity == database.atomicity
        else {
          throw KernelError(
            .value,
            "The database \(place.directory) already exists with another partition scheme, engine or atomicity.",
            hint: hintIfUnlike)
        }
        return (database, false)
      }
      try AccessGate.require(.create, to: SecuredObject(.partitioned, database: place.directory))
      try TableTransaction.refuse(changesOf: place.directory)
      if home.isReadOnly {
        throw KernelError(
          .immutable, "\(place.directory) cannot be made: the home directory is only read (--read-only)")
      }
      if place.isInHome {
        guard !levels.isEmpty else {
          throw KernelError.arguments(
            "The database \(place.directory) does not exist: a new one needs `partitionType` and `partitionScheme`")
        }
        if !home.isLocked {
          // Another process may make the database until this one has the lock.
          _ = try home.open()
          return try make()
        }
      }
      var state = DatabaseState(
        place.directory, levels: levels.map { DatabaseLevel($0) }, sequenceCount: sequenceCount,
        engine: engine ?? "OLAP", atomicity: atomicity ?? "TRANS")
      if let granularity { state.granularity = granularity }
      return (try draft(place, state), true)
    }
    let path = try locate(directory).path
    let (database, isNew) = try home.locks.hold(LockClaims(exclusive: [.directory(path)]), .unlimited, in: directory) {
      // Other databases can be opened while this one is filled.
      let made = try lock.withLock { try make() }
      if made.isNew { try finish(made.database) { try fill?($0) } }
      return made
    }
    if !isNew { try fill?(database) }
    return database
  }

  /// Makes the files of a database that does not exist until `finish`.
  private func draft(_ place: DatabasePlace, _ first: DatabaseState) throws -> Database {
    try schemas.forget(place.directory)
    try home.inventory.noteCreation(of: FilePath.join(place.path, Database.manifestName))
    if let removed = state.withLock({ $0.databases[place.path] }) { retire(removed) }
    let taken = try take(place)
    try onDisk { try home.disk.makeDirectories(place.path) }
    let manifest = FilePath.join(place.path, Database.droppedName)
    if try onDisk({ try home.disk.exists(manifest) }) { try Database.finishDrop(in: place.path, on: home.disk) }
    var first = first
    // An earlier database in this directory was dropped, but its tables may still have readers.
    first.nextTable = try Database.highestTable(in: place.path, on: home.disk) + 1
    let database = Database(place, first, .draft, home: home, lock: taken)
    try onDisk { try database.prepareForWriting() }
    try first.write(to: manifest, on: home.disk)
    return database
  }

  /// Fills the draft of a database and commits it, or removes it.
  private func finish(_ database: Database, _ fill: (Database) throws -> Void) throws {
    var isCommitted = false
    do {
      try AccessGate.noteCreation(of: database.secured())
      try fill(database)
      // Other sessions find the database only when it is durable. A drop would remove the directory before its sync.
      try lock.withLock {
        try database.enter(.present)
        isCommitted = true
        state.withLock { $0.databases[database.path] = database }
        schemas.reload()
        try home.disk.syncCommit(in: database.path)
        database.addToInventory()
      }
    } catch {
      if !isCommitted { removeRemains(of: database, forget(database)) }
      throw error
    }
  }

  /// Lets go of a database that does not exist, and returns its tables.
  private func forget(_ database: Database) -> [DatabaseTable] {
    schemas.reload()
    return state.withLock { state in
      state.databases[database.path] = nil
      let tables = state.tables.values.filter { $0.database === database }.sorted { $0.number < $1.number }
      state.tables = state.tables.filter { $0.value.database !== database }
      return tables
    }
  }

  private func removeRemains(of database: Database, _ tables: [DatabaseTable]) {
    for table in tables { table.drop() }
    do {
      try Database.finishDrop(in: database.path, on: home.disk)
      try removeIfEmpty(database)
    } catch {
      // The files count for nothing. The next database in this directory removes them.
    }
  }

  /// One of the words, in any case.
  private static func word(_ given: String, among words: [String], _ name: String) throws -> String {
    guard let word = words.first(where: { $0 == given.uppercased() }) else {
      throw KernelError.unsupported("`\(name)` of a database is \(words.joined(separator: " or ")), got \(given)")
    }
    return word
  }

  /// The databases in the home directory, as scripts name them, in alphabetical order.
  package func directories() throws -> [String] { try states().map(\.directory) }

  /// The databases with their manifests, which are nil where they are damaged.
  func states() throws -> [(directory: String, state: DatabaseState?)] {
    try lock.withLock {
      try onDisk {
        try home.disk.paths(in: FilePath.join(home.directory, "dfs"), of: .directory).compactMap {
          folder -> (directory: String, state: DatabaseState?)? in
          let manifest = FilePath.join(folder, Database.manifestName)
          guard try home.disk.exists(manifest) else { return nil }
          do {
            let state = try DatabaseState(reading: manifest, on: home.disk)
            return (state.directory, state)
          } catch {
            // Another process may just have dropped the database. Opening a damaged one reports the damage.
            guard try home.disk.exists(manifest) else { return nil }
            guard ErrorCause.of(error) == .corruption else { throw error }
            return (Database.name(ofFolder: folder), nil)
          }
        }.sorted { $0.directory < $1.directory }
      }
    }
  }

  /// Drops a database durably, after its writers have finished. Its files are deleted when their last readers end.
  package func drop(
    _ directory: String, ifExists: Bool = false, willRemove: (StoredTarget) throws -> Void = { _ in }
  ) throws {
    try home.reserve.freeingSpace { try dropDatabase(directory, ifExists: ifExists, willRemove) }
  }

  private func dropDatabase(_ directory: String, ifExists: Bool, _ willRemove: (StoredTarget) throws -> Void) throws {
    // Without the lock, the work of another process could look like damage.
    if try locate(directory).isInHome, try home.exists() { _ = try home.open() }
    var isDone = try dropIfDamaged(directory)
    while !isDone, let database = try ifExists ? existing(directory) : database(directory) {
      try AccessGate.require(.drop, to: database.secured())
      try database.requireWritable()
      try willRemove(StoredTarget(database))
      try home.locks.hold(LockClaims(exclusive: [database.resource]), .limited, in: database.chunkPath) {
        // Another drop may have come first, and the path may name a new database by now.
        isDone = !database.isDropped
        if isDone { try drop(database, at: directory) }
      }
    }
  }

  /// Repairs the corrupt or missing manifest of a database for a restore.
  /// - Returns: false if that could cost rows which the restore does not replace.
  func repairManifest(of directory: String, beforeReplacing tables: [String]) throws -> Bool {
    try lock.withLock {
      guard !home.isReadOnly else { return false }
      let place = try locate(directory)
      try AccessGate.require(.drop, to: SecuredObject(.partitioned, database: place.directory))
      if let open = owned(place) {
        try open.change { _ in }
        return true
      }
      return try withExtendedLifetime(try take(place)) {
        try onDisk { try home.repairManifest(in: place.path, beforeReplacing: tables) }
      }
    }
  }

  /// Drops a database whose manifest is corrupt or missing.
  /// - Returns: false if the usual drop has to follow.
  private func dropIfDamaged(_ directory: String) throws -> Bool {
    try lock.withLock {
      let place = try locate(directory)
      let manifest = FilePath.join(place.path, Database.manifestName)
      do {
        guard try existing(directory) == nil, try home.inventory.entry(of: manifest) != nil else { return false }
      } catch  where ErrorCause.of(error) == .corruption && !home.isReadOnly {
        // This is the damage that the drop removes.
      }
      guard !home.isReadOnly else { return false }
      let secured = SecuredObject(.partitioned, database: place.directory)
      try AccessGate.require(.drop, to: secured)
      try TableTransaction.refuse(changesOf: place.directory)
      if let open = owned(place) {
        // It may have writers, so it gets its manifest back for the usual drop.
        try onDisk { try home.disk.makeDirectories(place.path) }
        try open.change { _ in }
        return false
      }
      // A new database is being made in the place of a lost one.
      if try onDisk({ try home.disk.exists(FilePath.join(place.path, Database.droppedName)) }) { return false }
      try withExtendedLifetime(try take(place)) {
        if !place.isInHome { try schemas.forget(place.directory) }
        try home.inventory.remove(manifest)
        if try onDisk({ try home.disk.exists(place.path) }) { try Database.removeFiles(in: place.path, on: home.disk) }
      }
      schemas.reload()
      try afterCommit { try AccessGate.noteRemoval(of: secured) }
      return true
    }
  }

  private func drop(_ database: Database, at directory: String) throws {
    try lock.withLock {
      let damaged = try database.tableNames.compactMap { try damagedTable($0, in: database) }
      // Only the databases of the home lose their names in catalogs by themselves.
      if try !locate(directory).isInHome { try schemas.forget(database.directory) }
      try database.enter(.dropped)
      let tables = forget(database)
      do { try home.disk.syncCommit(in: database.path) } catch {
        for table in tables { table.close() }
        throw error
      }
      for number in damaged { discard(damaged: number, in: database) }
      removeRemains(of: database, tables)
      try afterCommit { try AccessGate.noteRemoval(of: database.secured()) }
    }
  }

  /// Runs a step whose failure cannot undo the statement.
  func afterCommit(_ step: () throws -> Void) throws {
    do { try step() } catch { throw KernelError.unknownOutcome(of: error) }
  }

  private func removeIfEmpty(_ database: Database) throws {
    try onDisk {
      let names = try home.disk.list(database.path)
      if names == ["lock"] { try home.disk.remove(FilePath.join(database.path, "lock")) }
      if names.isEmpty || names == ["lock"] { try home.disk.removeDirectory(database.path) }
    }
  }

  // MARK: Tables

  /// Turns the logs of small writes into files and manifests, so that the next process need not read them.
  package func closeLogs() {
    for (_, table) in state.withLock({ $0.tables }).sorted(by: { $0.key < $1.key }) {
      do { try table.closeLog() } catch {
        // The log stays, with all its rows.
      }
    }
  }

  /// - Throws: `.name` when there is no such table, `.io` when it is damaged.
  package func table(_ name: String, in database: Database) throws -> DatabaseTable {
    try lock.withLock {
      try database.refresh()
      try database.requireThere()
      guard let number = database.tableNumber(name) else {
        throw KernelError(.name, "The table \(name) does not exist in \(database.directory).")
      }
      let key = database.manifestPath(of: number)
      if let known = state.withLock({ $0.tables[key] }) {
        try known.refresh()
        if !known.isClosed { return known }
      }
      let table = try DatabaseTable(opening: number, in: database)
      state.withLock { $0.tables[key] = table }
      return table
    }
  }

  /// Opens a table if it exists.
  /// - Returns: its number if its manifest is corrupt or missing, and otherwise nil.
  func damagedTable(_ name: String, in database: Database) throws -> Int? {
    guard let number = database.tableNumber(name) else { return nil }
    do { _ = try table(name, in: database) } catch  where ErrorCause.of(error) == .corruption { return number }
    return nil
  }

  /// Removes the files of a damaged table that the database does not name.
  func discard(damaged number: Int, in database: Database) {
    do { try Database.removeFiles(of: number, in: database.path, on: home.disk) } catch {
      // The files count for nothing. The sweep of the next process removes them.
    }
  }

  /// - Throws: `.name` when the name is taken or invalid, `.value` for a definition that does not fit the database.
  package func makeTable(
    _ name: String, _ definition: TableDefinition, in database: Database, ifNotExists: Bool = false
  ) throws -> DatabaseTable {
    try database.refresh()
    let isFree: Bool = database.tableNumber(name) == nil
    // Nothing is written then, so no lock is needed.
    if ifNotExists, !isFree, !database.isOwned { return try table(name, in: database) }
    if !ifNotExists, try WriteRound.omits("\(database.directory) create \(name)", isPossible: isFree) {
      return try table(name, in: database)
    }
    return try reserving([name], in: database) {
      if ifNotExists, database.tableNumber(name) != nil { return try table(name, in: database) }
      return try commit(in: database) { try $0.create(name, definition) }
    }
  }

  /// Runs `body` as the only statement that makes, drops, renames or replaces tables with these names. It waits for the
  /// others, so `body` has to look which of the tables exist.
  /// - Throws: `.interrupted` while it waits, `.name` if the database was dropped meanwhile.
  package func reserving<Value>(_ names: [String], in database: Database, _ body: () throws -> Value) throws -> Value {
    var values: [Value] = []
    try database.holding(names: names, isExclusive: true) { values.append(try body()) }
    return values[0]
  }

  /// Runs `body` with the tables that have these names, which they keep meanwhile.
  /// - Parameter names: nil for all tables of the database.
  package func withTables(_ names: [String]?, in database: Database, _ body: ([DatabaseTable]) throws -> Void) throws {
    var isDone = false
    while !isDone {
      let listed = names ?? database.tableNames
      try database.holding(names: listed, isExclusive: false) {
        isDone = names != nil || listed == database.tableNames
        if isDone { try body(try listed.map { try table($0, in: database) }) }
      }
    }
  }

  /// Makes the files of a table that the database does not name yet, and reserves its name.
  func draft(
    _ name: String, _ definition: TableDefinition, replacing old: Int?, in database: Database
  ) throws -> DatabaseTable {
    try lock.withLock {
      guard database.tableNumber(name) == old, !hasDraft(name, in: database) else {
        throw DatabaseCatalog.taken(name, database)
      }
      let number = try database.change { state in
        defer { state.nextTable += 1 }
        return state.nextTable
      }
      let table = try DatabaseTable(making: definition, number: number, in: database)
      table.draftName.withLock { $0 = name }
      // A table of an earlier database at this path may have had the number.
      state.withLock { $0.tables.updateValue(table, forKey: database.manifestPath(of: number)) }?.close()
      return table
    }
  }

  private func hasDraft(_ name: String, in database: Database) -> Bool {
    state.withLock { $0.tables.values.contains { $0.database === database && $0.draftName.withLock { $0 == name } } }
  }

  /// Removes the files of a table that the database does not name.
  func discard(_ table: DatabaseTable) {
    let manifest = table.database.manifestPath(of: table.number)
    lock.withLock { state.withLock { if $0.tables[manifest] === table { $0.tables[manifest] = nil } } }
    table.drop()
    do { try Database.removeManifest(of: table.number, in: table.database.path, on: home.disk) } catch {
      // The file counts for nothing. The sweep of the next process removes it.
    }
  }

  /// Drops a table after its writers have finished. Other tables can be opened meanwhile.
  package func dropTable(
    _ name: String, in database: Database, ifExists: Bool = false,
    willRemove: (StoredTarget) throws -> Void = { _ in }
  ) throws {
    try AccessGate.require(.drop, to: database.secured(table: name))
    try database.takeOver()
    let number: Int? = database.tableNumber(name)
    if !ifExists, try WriteRound.omits("\(database.directory) drop \(name)", isPossible: number != nil) { return }
    if let number { try willRemove(StoredTarget(database, table: number)) }
    try home.reserve.freeingSpace { try removeTable(name, in: database, ifExists: ifExists) }
  }

  private func removeTable(_ name: String, in database: Database, ifExists: Bool) throws {
    try reserving([name], in: database) {
      if ifExists, database.tableNumber(name) == nil { return }
      if let number = try damagedTable(name, in: database) {
        try lock.withLock { try database.change { $0.tables[name] = nil } }
        discard(damaged: number, in: database)
        return try afterCommit { try AccessGate.noteRemoval(of: database.secured(table: name)) }
      }
      let table = try table(name, in: database)
      try database.holding(tables: [table]) {
        try lock.withLock {
          try database.change { $0.tables[name] = nil }
          discard(table)
          try afterCommit { try AccessGate.noteRemoval(of: database.secured(table: name)) }
        }
      }
    }
  }

  /// Renames a table after its writers have finished.
  package func renameTable(_ name: String, to newName: String, in database: Database) throws -> DatabaseTable {
    try AccessGate.require(.alter, to: database.secured(table: name))
    try DatabaseCatalog.requireTableName(newName)
    try database.takeOver()
    let isPossible: Bool = database.tableNumber(name) != nil && database.tableNumber(newName) == nil
    if try WriteRound.omits("\(database.directory) rename \(name) \(newName)", isPossible: isPossible) {
      return try table(newName, in: database)
    }
    return try reserving([name, newName], in: database) {
      let table = try table(name, in: database)
      guard database.tableNumber(newName) == nil else { throw DatabaseCatalog.taken(newName, database) }
      try database.holding(tables: [table]) {
        try lock.withLock {
          try database.change { state in
            state.tables[name] = nil
            state.tables[newName] = table.number
          }
        }
        try afterCommit { try AccessGate.noteRenaming(of: database.secured(table: name), to: table.secured) }
      }
      return table
    }
  }

  private static func taken(_ name: String, _ database: Database) -> KernelError {
    KernelError(.name, "The table \(name) already exists in \(database.directory).")
  }

  package static func requireTableName(_ name: String) throws {
    let isWord = name.unicodeScalars.allSatisfy { $0.properties.isAlphabetic || $0 == "_" || ("0"..."9").contains($0) }
    guard let first = name.unicodeScalars.first, first.properties.isAlphabetic, isWord else {
      throw KernelError(
        .name, "a table's name begins with a letter and has letters, digits and `_` only, got '\(name)'")
    }
  }
}

extension Database {
  /// Whether the requested levels are those of this database, which may have more values and ranges by now.
  func isLike(_ others: [PartitionScheme], _ sequence: Int?) -> Bool {
    if others.isEmpty, sequence == nil { return true }
    let levels = levels
    guard levels.count == others.count, sequence == sequenceCount else { return false }
    return zip(levels, others).allSatisfy { level, other in
      let mine = DatabaseLevel(other)
      guard level.scheme.kind == other.kind,
        level.scheme.type == other.type || level.scheme.type.isLiteral && other.type.isLiteral
      else { return false }
      switch other.kind {
      case .value: return mine.labels.allSatisfy { level.place(of: $0) != nil }
      case .range: return level.labels.starts(with: mine.labels)
      case .list: return level.scheme.hasLists(of: other)
      case .hash: return level.labels.count == mine.labels.count
      }
    }
  }

  /// - Throws: `.value`, `.type` for a table that has not the columns by which this database tells partitions.
  func check(_ definition: TableDefinition) throws {
    guard !definition.columns.isEmpty else { throw KernelError.shape("a table needs a column") }
    guard !definition.partitionColumns.isEmpty else { return }
    guard definition.partitionColumns.count == levels.count else {
      throw KernelError.value(
        "\(directory) is partitioned by \(levels.count) column\(levels.count == 1 ? "" : "s"), got \(definition.partitionColumns.count): \(definition.partitionColumns.joined(separator: ", "))"
      )
    }
    for (index, level) in levels.enumerated() where definition.partitionFunctions[index] == nil {
      let name = definition.partitionColumns[index]
      guard let column = definition.columns.first(where: { $0.name == name }) else { continue }
      guard level.scheme.fits(try column.nulls(0)) else { throw level.scheme.misfit(column.type, named: name) }
    }
  }
}

extension PartitionScheme {
  /// Whether two LIST schemes put the same values together.
  func hasLists(of other: PartitionScheme) -> Bool {
    guard count == other.count else { return false }
    do {
      return try (0..<count).allSatisfy { place in
        let (left, right) = (try list(place), try other.list(place))
        return left.count == right.count && (0..<left.count).allSatisfy { left.text(at: $0) == right.text(at: $0) }
      }
    } catch { return false }
  }

  private func list(_ place: Int) throws -> Vector {
    let member = given.cell(at: place)
    return try member.vector ?? Vector.repeating(member, count: 1)
  }
}
