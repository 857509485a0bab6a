import WeirHost
import WeirLog
import WeirRuntime
import WeirStorage
import WeirTables

/// The persisted stream tables of a site.
final class PersistenceBoard: SiteService, @unchecked Sendable {
  // Unchecked: everything that changes is read and written under the monitor.
  private let settings: PersistenceSettings
  private let host: Host
  private let inventory: Inventory
  private let isReadOnly: Bool
  private let offsetFolder: OffsetFolder
  private let notify: @Sendable (String) -> Void
  private let retries: RetryScheduler
  private let requiresGrants: Bool
  private let workers: [PersistenceWorker]
  private let syncTimer: SyncTimer
  /// Held while a table gets files or loses them.
  private let monitor = Monitor()
  private var tables: [String: Table] = [:]

  private init(_ session: SessionContext, _ retries: RetryScheduler) throws {
    self.retries = retries
    let site = session.site
    requiresGrants = site.users.requiresGrants
    let settings = try PersistenceSettings(site.settings)
    let (host, notify) = (site.host, site.settings.notify)
    (self.settings, self.host, isReadOnly, self.notify) = (settings, host, site.settings.isReadOnly, notify)
    inventory = Inventory(of: site.settings.directory, on: host.disk)
    offsetFolder = OffsetFolder(of: site)
    syncTimer = SyncTimer(on: host) { notify("weir: rows are not synced: \(KernelError(converting: $0).text)") }
    workers = (0..<settings.workerCount).map {
      PersistenceWorker(number: $0, on: host, queueRowsMax: settings.queueRowsMax, retries: retries)
    }
  }

  /// The board of the session's site, made when it is first asked for.
  /// - Throws: `.value` for a limit in the configuration that is none.
  static func of(_ session: SessionContext) throws -> PersistenceBoard {
    if let board: PersistenceBoard = session.site.services.existing() { return board }
    let retries: RetryScheduler = RetryScheduler.of(session.site)
    return try session.site.services.service { try PersistenceBoard(session, retries) }
  }

  // MARK: Tables

  /// Keeps a table on disk from now on, and gives it the rows of earlier runs.
  ///
  /// - Parameter purge: which rows go from memory when they are written; nil for none.
  /// - Throws: `.value` for a table that has rows or is persisted, or without `persistenceDir`; `.io`.
  func persist(_ table: Table, as name: String, _ options: PersistenceOptions, purge: CachePurge?) throws {
    try check(table, as: name)
    let directory = try directory(of: name)
    try monitor.withLock {
      guard table.sink == nil, tables[name] == nil else { throw PersistenceBoard.isPersisted }
      if let files = securedFiles(of: name), try !hasFiles(of: name) { try AccessGate.noteCreation(of: files) }
      let schema = StreamCheck.schema(in: directory)
      if try inventory.noteCreation(of: schema) {
        notify("weir: \(name): the rows of earlier runs are missing, with their directory '\(directory)'")
      }
      let files = try StreamFiles(
        directory, of: name, try table.columnShape(), options, fileBytes: settings.fileBytes, preservesDamage: true,
        on: host)
      inventory.add(schema, of: StreamCheck.owner(in: directory), as: .manifest)
      files.didWiden = { [inventory] in inventory.add(schema, of: StreamCheck.owner(in: directory), as: .manifest) }
      if options.syncsSoon {
        let sync: LogFlush = LogFlush { [weak files] in try files?.sync() }
        files.didAppend = { [syncTimer] in syncTimer.add(sync) }
      }
      for loss in files.losses { notify("weir: \(name): \(loss)") }
      for copy in try DamagedLogCopy.all(in: directory, on: host.disk) {
        notify("weir: \(name): \(StreamCheck.advice(for: copy))")
      }
      let offsets = files.offsets
      try offsetFolder.cutAll(ofTable: name, below: offsets.upperBound)
      let loadedRows: Int? = options.preCachedRows ?? (options.showsRetainedRows ? purge?.rowsMax : nil)
      let first = max(offsets.lowerBound, offsets.upperBound - (loadedRows ?? offsets.count))
      let rows = try files.rows(from: first, rowsWanted: .max)
      let queue = options.isAsynchronous ? try worker(for: name).open(files, name) : nil
      do {
        let persistence = TablePersistence(name, options, files, queue)
        try table.resume(rows?.columns ?? [], from: first, purge: purge, keptBy: persistence)
      } catch {
        _ = queue?.close()
        throw error
      }
      tables[name] = table
      if !offsets.isEmpty { notify(PersistenceBoard.greeting(name, offsets.count)) }
    }
  }

  private static let isPersisted = KernelError.value("The stream table is persisted already.")

  /// Whether a table can be persisted under a name that is free, or that another table gives up.
  /// - Throws: as `persist`, for all reasons but the disk's.
  func check(_ table: Table, as name: String) throws {
    let directory = try directory(of: name)
    guard !isReadOnly else {
      throw KernelError(.immutable, "\(directory) cannot be made: the home directory is only read (--read-only)")
    }
    guard table.sink == nil else { throw PersistenceBoard.isPersisted }
    guard table.rowCount == 0 else {
      throw KernelError.value("The stream table must be empty to enable persistence.")
    }
    if try StreamFiles.hasTable(directory, on: host.disk) {
      try requireFiles(of: name)
      try StreamSchema.requireSame(try table.columnShape(), as: name, in: directory, on: host.disk)
    }
  }

  /// Passes the gate for the rows of earlier runs. Sharing a table under their name gives no right to them.
  func requireFiles(of name: String) throws {
    guard let files = securedFiles(of: name) else { return }
    for access in [TableAccess.read, .delete] { try AccessGate.require(access, to: files) }
  }

  /// Nil where the files need no owner: shared tables start open, and a stream graph keeps its own owner.
  private func securedFiles(of name: String) -> SecuredObject? {
    requiresGrants && !GraphHooks.isTableName(name) ? SecuredObject(.shared, table: name) : nil
  }

  private static func greeting(_ name: String, _ rowCount: Int) -> String {
    var digits = String(rowCount)
    for place in stride(from: digits.count - 3, to: 0, by: -3) {
      digits.insert(",", at: digits.index(digits.startIndex, offsetBy: place))
    }
    return
      "\(name): \(digits) \(rowCount == 1 ? "row" : "rows") of an earlier run; dropStreamTable(\"\(name)\") starts anew"
  }

  /// The same for a name each time.
  private func worker(for name: String) -> PersistenceWorker {
    workers[name.utf8.reduce(0) { $0 + Int($1) } % workers.count]
  }

  /// - Throws: `.value` where persistence is switched off, or for a name that no directory can have.
  private func directory(of name: String) throws -> String {
    guard let directory = settings.directory else {
      throw KernelError.value(
        "To enable table persistence, specify persistenceDir in server configuration and restart node. RefId: S03006")
    }
    let isUsable = !name.isEmpty && name != "." && name != ".." && !name.utf8.contains { $0 == 0x2F || $0 == 0 }
    guard isUsable else { throw KernelError.value("a persisted table cannot be called '\(name)'") }
    return FilePath.join(directory, name)
  }

  /// Later rows are not written; the files stay.
  /// - Throws: `.io` when the disk refuses rows, `.interrupted`; then the table is persisted as before.
  func release(_ table: Table) throws {
    try (table.sink as? TablePersistence)?.queue?.drain()
    if let failure = try close(table) { throw failure }
  }

  /// Later rows are not written, and the files go.
  /// - Throws: `.io` when files cannot be removed.
  func clear(_ table: Table) throws {
    guard let persistence = table.sink as? TablePersistence else { return }
    _ = try close(table, keepsFiles: false)
    try inventory.remove(StreamCheck.schema(in: persistence.files.directory))
    try persistence.files.remove()
  }

  /// - Returns: why rows were lost; nil where none was.
  private func close(_ table: Table, keepsFiles: Bool = true) throws -> KernelError? {
    try monitor.withLock {
      guard let persistence = table.sink as? TablePersistence else { return nil }
      try table.detachSink()
      tables[persistence.name] = nil
      defer { persistence.files.close() }
      let failure: KernelError? = persistence.queue?.close()
      do { if keepsFiles { try persistence.files.markEnd() } } catch let error as KernelError {
        return failure ?? error
      }
      return failure
    }
  }

  /// Whether a table that is not open is on disk.
  func hasFiles(of name: String) throws -> Bool {
    settings.directory == nil ? false : try StreamFiles.hasTable(try directory(of: name), on: host.disk)
  }

  /// Nil for a table without that file.
  func storedSchema(of name: String) throws -> StreamSchema? {
    guard try hasFiles(of: name) else { return nil }
    let directory: String = try directory(of: name)
    guard try onDisk({ try host.disk.exists(StreamCheck.schema(in: directory)) }) else { return nil }
    return try StreamSchema.read(directory, on: host.disk)
  }

  /// The open table of a name, whatever the rights of the user.
  func table(_ name: String) -> Table? { monitor.withLock { tables[name] } }

  /// Removes the files of a table that is not open.
  /// - Throws: `.io`, also where another process has it.
  func removeFiles(of name: String) throws {
    try StreamFiles.remove(try directory(of: name), of: name, from: inventory, on: host.disk)
    try AccessGate.noteRemoval(of: SecuredObject(.shared, table: name))
  }

  /// The names of tables on disk that are not open, in alphabetical order.
  func closedTables() throws -> [String] {
    guard let directory = settings.directory, try onDisk({ try host.disk.exists(directory) }) else { return [] }
    return try monitor.withLock {
      try onDisk { try host.disk.list(directory) }.filter { name in
        try tables[name] == nil && StreamFiles.hasTable(FilePath.join(directory, name), on: host.disk)
      }
    }
  }

  var workerStatus: [PersistenceWorker.Status] { workers.map(\.status).filter { !$0.tables.isEmpty } }
  var queueRowsMax: Int { settings.queueRowsMax }

  // MARK: The service

  func checkRemoval(of name: String) {}

  func didRemove(_ name: String) { for failure in end([name]) { notify("weir: \(failure.text)") } }

  func settle() throws {
    for worker in workers { try worker.settle(until: Deadline(milliseconds: PersistenceBoard.patienceMilliseconds)) }
  }

  func writeQueuedRows() throws {
    for worker in workers { try worker.writeQueuedRows() }
    for table in monitor.withLock({ tables.sorted { $0.key < $1.key }.map(\.value) }) {
      try (table.sink as? TablePersistence)?.files.markEnd()
    }
  }

  /// A statement waits no longer for the rows of earlier ones.
  private static let patienceMilliseconds = 1000

  func finish(isWanted: Bool) -> [ScriptError] { [] }

  /// Others have added their last rows.
  func close() -> [ScriptError] {
    let losses: [ScriptError] = end(monitor.withLock { tables.keys.sorted() })
    syncTimer.stop()
    if !losses.isEmpty { retries.hasLostRows.store(true, ordering: .relaxed) }
    return losses
  }

  /// Writes what waits, and lets go of the tables.
  private func end(_ names: [String]) -> [ScriptError] {
    names.compactMap { name in
      guard let table = monitor.withLock({ tables[name] }) else { return nil }
      let failure: String?
      do { failure = try close(table)?.text } catch { failure = ScriptError(error, at: .none).text }
      return failure.map { ScriptError(.io, "the last rows of \(name) are not written: \($0)", at: .none) }
    }
  }
}
