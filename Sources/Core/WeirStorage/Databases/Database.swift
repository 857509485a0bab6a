import Synchronization
import WeirHost
import WeirTables

/// A partitioned database on disk: its partition levels and its tables.
///
/// Its directory has `database.manifest`, a manifest for each table, and below the path of a partition a directory for
/// each table with its `PartitionFile`s, such as `20180801/Key0/1.table/c3.17`.
package final class Database: Sendable {
  /// The path as scripts name it, such as `dfs://trades`.
  package let directory: String
  let path: String
  let disk: any Disk
  package let isReadOnly: Bool
  let newValues: NewValuePolicy
  private let state: Mutex<DatabaseState>
  /// Held while the manifest is made and written.
  private let changing = Monitor()
  private let phase: Mutex<Phase>
  private let hasDurablePath = Atomic(false)
  /// Held during the sweep, and taken before `changing`.
  private let sweeping: Monitor = Monitor()
  private let isSwept: Atomic<Bool>
  /// Runs the functions by which tables tell their partitions.
  var call: PartitionFunction.Caller { home.call }
  var allowsMissingPartitions: Bool? { home.allowsMissingPartitions }
  var threads: any Threads { home.threads }
  var locks: LockManager { home.locks }
  var entropy: any Entropy { home.entropy }
  var reserve: DiskReserve { home.reserve }
  /// A database of the home directory lives by that one's lock. A local database has its own.
  let isInHome: Bool
  private let lock: Mutex<(any FileLock)?>
  /// Whether the state was read or made under the lock. Until then it follows the manifest: see `DatabaseHome`.
  private let owned: Atomic<Bool>
  /// The `stamp` of the manifest before it was read last.
  private let knownStamp: Mutex<[UInt8]>
  let home: DatabaseHome

  enum Phase {
    /// The database is being made. Its manifest is `droppedName`, so that a crash leaves the remains of a drop.
    case draft
    case present, dropped
  }

  /// Opens an existing database, and takes no lock.
  convenience init(opening place: DatabasePlace, home: DatabaseHome) throws {
    let isOwned: Bool = place.isInHome && home.isLocked
    let manifest: String = FilePath.join(place.path, Database.manifestName)
    let stamp: [UInt8] = isOwned ? [] : try Database.stamp(of: manifest, on: home.disk)
    self.init(place, try DatabaseState(reading: manifest, on: home.disk), .present, home: home, lock: nil)
    owned.store(isOwned, ordering: .releasing)
    knownStamp.withLock { $0 = stamp }
  }

  init(_ place: DatabasePlace, _ state: DatabaseState, _ phase: Phase, home: DatabaseHome, lock: (any FileLock)?) {
    self.phase = Mutex(phase)
    // Files in the directory of a new database may belong to readers of a dropped one.
    isSwept = Atomic(phase == .draft || home.isReadOnly)
    (directory, path, disk) = (place.directory, place.path, home.disk)
    (isReadOnly, newValues, self.home) = (home.isReadOnly, home.newValues, home)
    isInHome = place.isInHome
    self.lock = Mutex(lock)
    owned = Atomic(phase == .draft)
    knownStamp = Mutex([])
    self.state = Mutex(state)
  }

  package var engine: String { state.withLock { $0.engine } }
  package var atomicity: String { state.withLock { $0.atomicity } }
  /// `DATABASE` where a partition is the same for all tables, else `TABLE`.
  package var granularity: String { state.withLock { $0.granularity } }
  package var levels: [DatabaseLevel] { state.withLock { $0.levels } }
  /// The number of partitions in a database of type SEQ, which are filled in the order of the rows; nil for other
  /// databases.
  package var sequenceCount: Int? { state.withLock { $0.sequenceCount } }
  /// Table names in alphabetical order.
  package var tableNames: [String] { state.withLock { $0.tables.keys.sorted() } }
  func tableNumber(_ name: String) -> Int? { state.withLock { $0.tables[name] } }
  func name(of number: Int) -> String? { state.withLock { $0.tables.first { $0.value == number }?.key } }
  /// A write that meets another one in a partition waits for it.
  var waitsForWriters: Bool { atomicity == "CHUNK" }
  /// The prefix of partition paths in errors and listings.
  package var chunkPath: String {
    directory.hasPrefix(DatabasePlace.scheme) ? "/" + directory.dropFirst(DatabasePlace.scheme.count) : directory
  }

  /// Calls `takeOver` for a change.
  /// - Throws: `.immutable` where the home directory is only read, `.unsupported` inside of a transaction, which could
  ///   not take the change back.
  func requireWritable() throws {
    try TableTransaction.refuse(changesOf: directory)
    if isReadOnly {
      throw KernelError(.immutable, "\(directory) cannot be changed: the home directory is only read (--read-only)")
    }
    try takeOver()
  }

  package var isDropped: Bool { phase.withLock { $0 == .dropped } }

  func requireThere() throws {
    if isDropped { throw KernelError(.name, "The database \(directory) does not exist.") }
  }

  /// The database, or one of its tables, as rights name it.
  func secured(table: String? = nil) -> SecuredObject { SecuredObject(.partitioned, database: directory, table: table) }

  /// - Throws: `<NoPrivilege>` unless the user may change the settings of the database.
  package func requireManagement() throws { try AccessGate.require(.alter, to: secured()) }

  // MARK: Files

  static let manifestName = "database.manifest"
  /// The name of the manifest while a drop removes the files: without either, the manifest of a database with tables
  /// was lost.
  static let droppedName = "database.dropped"

  func manifestPath(of table: Int) -> String { Database.manifestPath(of: table, in: path) }
  static func manifestPath(of table: Int, in path: String) -> String { FilePath.join(path, "\(table).manifest") }

  func partitionPath(_ labels: [String]) -> String { labels.reduce(path) { FilePath.join($0, $1) } }
  /// What a partition's directory calls the files of a table.
  static func folder(of table: Int) -> String { "\(table).table" }

  var current: DatabaseState { state.withLock { $0 } }

  // MARK: Following other processes

  var isOwned: Bool { owned.load(ordering: .acquiring) }

  /// Takes the lock, and reads what other processes have written. With `--read-only` it does nothing.
  /// - Throws: `.io` when another process has the lock, `.name` when one has dropped the database.
  func takeOver() throws {
    guard !isOwned, !isReadOnly else { return }
    // A lock would make the directory of a dropped database again.
    try refresh()
    try requireThere()
    if isInHome {
      _ = try home.open()
    } else {
      try lock.withLock { $0 = try $0 ?? Simulation.keepingTurn { try DatabaseHome.take(path, disk) } }
    }
    try refresh()
    try requireThere()
  }

  /// Reads the manifest again if another process may have replaced it. Without one, the database counts as dropped.
  package func refresh() throws {
    guard !isOwned else { return }
    try changing.withLock {
      guard !isOwned, !isDropped else { return }
      let hasLock: Bool = isInHome ? home.isLocked : lock.withLock { $0 != nil }
      let manifest: String = FilePath.join(path, Database.manifestName)
      let stamp: [UInt8] = try Database.stamp(of: manifest, on: disk)
      guard hasLock || stamp != knownStamp.withLock({ $0 }) else { return }
      let next: DatabaseState
      do { next = try DatabaseState(reading: manifest, on: disk) } catch {
        guard try !Database.hasManifest(in: path, on: disk) else { throw error }
        return phase.withLock { $0 = .dropped }
      }
      state.withLock { $0 = next }
      knownStamp.withLock { $0 = stamp }
      owned.store(hasLock, ordering: .releasing)
    }
  }

  /// The first bytes of a manifest, which have its length and its checksum; none for a missing one.
  private static func stamp(of manifest: String, on disk: any Disk) throws -> [UInt8] {
    var bytes: [UInt8] = [UInt8](repeating: 0, count: 16)
    return try onDisk {
      do {
        let file: any OpenFile = try disk.open(manifest, .read)
        _ = try bytes.withUnsafeMutableBytes { try file.read(into: $0, at: 0) }
        return bytes
      } catch let error as HostError where error.isMissingFile { return [] }
    }
  }

  /// As `readVersion`, but nil for a table that another process has dropped.
  func followVersion(of table: Int, known: DatabaseTableVersion? = nil) throws -> DatabaseTableVersion? {
    do { return try readVersion(of: table, known: known) } catch {
      try refresh()
      guard isDropped || name(of: table) == nil else { throw error }
      return nil
    }
  }

  /// Reads the newest version of a table from the disk.
  /// - Parameter known: an earlier result, which a follower gets back if the files have not changed.
  func readVersion(of table: Int, known: DatabaseTableVersion? = nil) throws -> DatabaseTableVersion {
    func logEnd(_ version: DatabaseTableVersion) throws -> [UInt8] {
      try logPath(of: table, in: version).map { log in try onDisk { try TableLog.end(of: log, on: disk) } } ?? []
    }
    // Another process may be adding a record to the log, or replacing the log by a manifest.
    for _ in 0..<(isOwned ? 0 : 20) {
      let state: DatabaseState = current
      let start: [UInt8] = try Database.stamp(of: manifestPath(of: table), on: disk) + (state.pending[table] ?? [])
      if let known, let end = try? logEnd(known), known.stamp == start + end { return known }
      var version: DatabaseTableVersion = try DatabaseTableVersion(beforeLogOf: table, state, in: path, on: disk)
      do {
        version.stamp = start + (try logEnd(version))
        try version.applyLog(of: table, in: path, on: disk)
      } catch let error as KernelError where error.kind == .io {
        disk.waitForOthers(milliseconds: 5)
        continue
      }
      return version
    }
    let version: DatabaseTableVersion = try DatabaseTableVersion(of: table, current, in: path, on: disk)
    // A killed process may not have synced its last record.
    if isOwned, let log = logPath(of: table, in: version) { try onDisk { try disk.sync([log]) } }
    return version
  }

  func logPath(of table: Int, in version: DatabaseTableVersion) -> String? {
    version.logBase.map { TableLog.path(of: table, after: $0, in: path) }
  }

  // MARK: Writing

  /// Runs `sweep` before the first change of any file, so that a process that only queries visits no other partition.
  /// Concurrent writers wait for it. After an error, the next write tries again.
  func sweepOnce() throws {
    guard !isSwept.load(ordering: .acquiring) else { return }
    try sweeping.withLock {
      if !isSwept.load(ordering: .acquiring) { try sweep() }
      isSwept.store(true, ordering: .releasing)
    }
  }

  /// Makes the names that earlier processes left durable. A process that only reads pays for no sync.
  func prepareForWriting() throws(HostError) {
    guard !hasDurablePath.load(ordering: .acquiring) else { return }
    try disk.makeDurableDirectories(path)
    hasDurablePath.store(true, ordering: .releasing)
  }

  /// Commits the creation or the drop of the database by renaming its manifest. The caller syncs the directory.
  func enter(_ next: Phase) throws {
    try sweepOnce()
    try changing.withLock {
      let names = [Database.manifestName, Database.droppedName].map { FilePath.join(path, $0) }
      if next == .dropped, isInHome { try home.inventory.remove(names[0]) }
      try onDisk { try next == .present ? disk.rename(names[1], to: names[0]) : disk.rename(names[0], to: names[1]) }
      phase.withLock { $0 = next }
    }
  }

  /// Called when the creation of the database is durable.
  func addToInventory() { changing.withLock { renewInventoryEntry() } }

  /// Brings the copy of the manifest up to date, which a crash may have left one change behind.
  func renewSpare() throws {
    try changing.withLock {
      let manifest: String = FilePath.join(path, Database.manifestName)
      guard phase.withLock({ $0 == .present }), try onDisk({ try disk.exists(manifest) }) else { return }
      do { _ = try DatabaseState(reading: manifest, on: disk) } catch  where ErrorCause.of(error) == .corruption {
        // The damage is newer than the opening. Checks report it, and their rescue needs the copy.
        return
      }
      guard !isInHome else { return renewInventoryEntry() }
      try onDisk { try SpareManifest(of: manifest, on: disk).renew() }
    }
  }

  /// Refuses all further changes, because the directory was removed and is about to get a new database.
  func retire() {
    sweeping.withLock { isSwept.store(true, ordering: .releasing) }
    changing.withLock { phase.withLock { $0 = .dropped } }
  }

  private func renewInventoryEntry() {
    guard isInHome, phase.withLock({ $0 == .present }) else { return }
    home.inventory.add(FilePath.join(path, Database.manifestName), of: "the database \(directory)", as: .manifest)
  }

  // MARK: Changing

  /// Makes the next state true, first on disk.
  /// - Parameter inDoubt: called before an error whose outcome is unknown.
  func change<Result>(_ change: (inout DatabaseState) throws -> Result, inDoubt: () -> Void = {}) throws -> Result {
    try requireWritable()
    try sweepOnce()
    return try commit(change, inDoubt: inDoubt)
  }

  /// As `change`, for the sweep itself and for callers that have passed it.
  func commit<Result>(_ change: (inout DatabaseState) throws -> Result, inDoubt: () -> Void = {}) throws -> Result {
    precondition(isOwned, "a database is changed without its lock")
    return try changing.withLock {
      try requireThere()
      let phase = phase.withLock { $0 }
      var next = state.withLock { $0 }
      let result = try change(&next)
      next.number += 1
      try onDisk { try prepareForWriting() }
      let manifest = FilePath.join(path, phase == .draft ? Database.droppedName : Database.manifestName)
      // The inventory has the spare copy for a database of the home.
      let hasSpare: Bool = !isInHome && phase == .present
      do {
        try next.write(to: manifest, withSpare: hasSpare, on: disk)
      } catch {
        // It may have been replaced all the same: the one before takes its place, or else what is there is true.
        var back = state.withLock { $0 }
        back.number = next.number + 1
        var isUndone = true
        do { try back.write(to: manifest, withSpare: hasSpare, on: disk) } catch {
          do { back = try DatabaseState(reading: manifest, on: disk) } catch { back.number = next.number + 1 }
          isUndone = back.number < next.number
        }
        state.withLock { [back] in $0 = back }
        if !isUndone { inDoubt() }
        throw isUndone ? error : KernelError.unknownOutcome(of: error)
      }
      state.withLock { $0 = next }
      renewInventoryEntry()
      reserve.cover(manifest: manifest)
      return result
    }
  }

  /// The levels by which rows are told apart, after values that are new have become partitions.
  /// - Parameter columns: the partition columns of the rows.
  func levels(for columns: [Vector]) throws -> [DatabaseLevel] {
    let present = levels
    var added: [(level: Int, values: Vector)] = []
    for (index, (level, column)) in zip(present, columns).enumerated()
    where level.scheme.kind == .value && newValues == .add {
      let values = try level.scheme.unknownValues(in: column)
      if values.count > 0 { added.append((index, values)) }
    }
    guard !added.isEmpty else { return present }
    return try change { state in
      for (index, values) in added { state.levels[index] = try state.levels[index].adding(values) }
      return state.levels
    }
  }

  /// Adds values to a VALUE level.
  /// - Parameter table: gets rows with these values next, for which the right to insert is enough.
  /// - Returns: the number of new values.
  package func add(values: Vector, at level: Int, for table: DatabaseTable? = nil) throws -> Int {
    if let table { try table.require(.insert) } else { try requireManagement() }
    try requireLevel(level)
    return try change { state in
      let before = state.levels[level].scheme
      guard before.kind == .value else {
        throw KernelError.value("level \(level) of \(directory) is not a VALUE level but \(before.kind.name)")
      }
      state.levels[level] = try state.levels[level].adding(try before.unknownValues(in: values))
      return state.levels[level].scheme.count - before.count
    }
  }

  /// Adds ranges after the last one of a RANGE level.
  /// - Returns: the number of new ranges.
  package func add(borders: Vector, at level: Int) throws -> Int {
    try requireManagement()
    try requireLevel(level)
    return try change { state in
      let before = state.levels[level].scheme
      guard before.kind == .range else {
        throw KernelError.value("level \(level) of \(directory) is not a RANGE level but \(before.kind.name)")
      }
      state.levels[level] = DatabaseLevel(state.levels[level], extendedTo: try before.adding(borders: borders))
      return state.levels[level].scheme.count - before.count
    }
  }

  private func requireLevel(_ level: Int) throws {
    let count = levels.count
    guard level >= 0, level < count else {
      throw KernelError.range("`level` must be 0 to \(count - 1) for \(directory), got \(level)")
    }
  }
}

extension DatabaseLevel {
  /// The same with values that it does not have yet.
  func adding(_ values: Vector) throws -> DatabaseLevel {
    let new = try scheme.unknownValues(in: values)
    return new.count == 0 ? self : DatabaseLevel(self, extendedTo: try PartitionScheme(scheme, addingValues: new))
  }
}

extension PartitionScheme {
  /// The values that belong to no partition of a VALUE scheme, each once, of the scheme's type; null, which never
  /// becomes one, is left out.
  func unknownValues(in values: Vector) throws -> Vector {
    let converted =
      try type.isLiteral && values.type.isLiteral
      ? values : values.converted(to: type == .symbol ? .string : type, scale: 0)
    let places = try partitions(of: converted)
    var seen: Set<PartitionKey> = []
    let unknown = places.indices.filter { places[$0] < 0 && !converted.isNull(at: $0) }
    guard !unknown.isEmpty else { return try given.emptyLike(capacity: 0) }
    let candidates = try converted.gather(unknown)
    let keys = try PartitionKeys(candidates)
    let rows = (0..<candidates.count).filter { seen.insert(keys.key($0)).inserted }
    // In ascending order, so that partitions do not depend on the order of rows.
    let distinct = try candidates.gather(rows)
    return try distinct.gather(try SortKernel.order(keys: [SortKey(distinct)]))
  }
}
