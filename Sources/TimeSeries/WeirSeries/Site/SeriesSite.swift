import Synchronization
import WeirHost
import WeirLog
import WeirRuntime
import WeirStorage
import WeirSyntax
import WeirTables

/// The time-series databases of a site, and the streams between their tables.
///
/// A statement that writes has its database to itself, with everything that streams owe because of it (`SeriesLock`). A
/// query holds the lock only while it takes snapshots (`QuerySources`). With a home directory everything is durable:
/// see `SeriesSite+Journal`.
package final class SeriesSite: @unchecked Sendable {
  // Unchecked: everything that changes is read and written under the lock, or under a claim.
  let lock = SeriesLock()
  unowned let site: Site
  let catalog: FunctionCatalog
  /// In the order of their creation. Other tasks may have claims on them, so only names and options can be read.
  private(set) var listedDatabases: [SeriesDatabase] = [] {
    didSet { databaseChangeCount.add(1, ordering: .relaxed) }
  }
  let databaseChangeCount: Atomic<Int> = Atomic(0)
  private(set) var droppedNames: Set<String> = []
  /// All databases, when their claims have ended.
  var databases: [SeriesDatabase] {
    lock.wait(for: .all)
    return listedDatabases
  }
  let network: StreamNetwork
  /// All streams, when the claims on their databases have ended.
  var streams: [SeriesStream] {
    lock.wait(for: .all)
    return network.streams
  }
  var lostStreams: [LostStream] = []
  /// Whether a stream may have a `FunctionWait`.
  var hasFunctionWaits = false
  /// In the order of their creation.
  package var topics: [SeriesTopic] = []
  let connections = ClientConnections()
  let importLosses = ImportLosses()
  var tagFollowers = TagFollowers()
  let lifetimes = TableLifetimes()
  let streamSamples = StreamSamples()
  /// How many statements of the present task are within each other.
  var depth: Int { lock.holder.statementDepth }
  private var isCalling: Bool { lock.holder.isCalling }
  var deliveries: FeedDeliveries { network.deliveries }
  /// The instant of the present statement, in nanoseconds since 1970.
  var now: Int64 {
    get { lock.holder.now }
    set { lock.holder.now = newValue }
  }

  // For `SeriesSite+Journal`.
  var journal: SeriesJournal?
  /// Whether the journal of the home directory was read.
  var isRead = false
  /// Whether records of the journal run again.
  var isRepeating = false
  /// Without the lock of the home: how far the journal of the other process has been read.
  var reading = SeriesJournal.Reading()
  /// Whether replay has refused a database: see `SeriesSite+Damage`.
  var hasRefusedDatabases = false
  /// The refused databases for which the journal has been replayed a second time.
  var retriedDatabases: Set<String> = []
  /// Whether the user has been told that flushing fails. A flush that succeeds resets it.
  var hasReportedFlushFailure = false
  /// About the bytes in the journal that belong to dropped tables.
  var droppedHeadBytes = 0
  /// The time zone of the stored statement being bound; nil otherwise.
  var recordedZone: TimeZone?
  /// The version of the rules by which the present statement is read.
  var rules = JournalStatement.currentRules
  var format2 = Format2Replay()
  /// The format of the journal that is being replayed.
  var replayedFormat = SeriesJournal.format
  var attempts: RecoveryAttempts?
  /// While the journal is opened: streams with a larger state are suspended; all streams if it is negative.
  var streamBytesMax = Int.max
  /// Whether streams have input from the journal for which they have written nothing yet.
  var awaitsFirstOutput = false
  /// Without the lock of the home: the stores that streams of this process have written to.
  var locallyWritten: Set<ObjectIdentifier> = []
  /// The notices that were given without the lock of the home.
  let followerNotices: Mutex<Set<String>> = Mutex([])
  /// Grows when a table or database is dropped.
  var dropCount = 0
  /// Grows when the columns of a view may have changed.
  var schemaVersion = 0
  /// The writers' positions in all tables. The number of a writer includes the name of its table.
  let positions: Mutex<WritePositions> = Mutex(WritePositions())
  /// Whether the script has ended without an interrupt.
  private var endsNormally = false
  /// When the first segment expires, in nanoseconds since 1970.
  var nextExpiry = Int64.max
  /// Whether a flush is being prepared, or waits for the end of claims.
  var isFlushDue = false
  /// The size of all heads above which a flush is due, or writers wait for a running one; 0 before the first write.
  var headBytesDue = 0
  /// The size of all heads above which replay flushes them.
  var replayedHeadBytesMax = Int.max
  private(set) lazy var segments = SegmentDirectory(home.map { (directory($0), $0.disk) }, site.host.threads)
  let syncTimer: SyncTimer
  /// Syncs the journal after a `wal_fsync_period`.
  let syncing: AlarmThread
  let notifying: AlarmThread
  let dropping: AlarmThread
  let resuming: AlarmThread
  /// Ends the work of that alarm.
  let resumingStop: Cancellation = Cancellation()
  let flushes: FlushActivity

  private init(_ session: SessionContext) {
    (site, catalog) = (session.site, session.catalog)
    network = StreamNetwork(lock, session.host.threads)
    syncTimer = SyncTimer(on: session.host)
    syncing = AlarmThread(session.host, name: "weir journal")
    notifying = AlarmThread(session.host, name: "weir notices", stackBytes: sessionStackBytes)
    dropping = AlarmThread(session.host, name: "weir ttl", stackBytes: sessionStackBytes)
    resuming = AlarmThread(session.host, name: "weir resume", stackBytes: sessionStackBytes)
    flushes = FlushActivity(session.host)
    network.didPublish = { [unowned self] in recordOutput(of: $0, $1, childCount: $2) }
    network.didChange = { [unowned self] in try logRows(of: $0) }
    network.didSuspend = { [unowned self] in recordSuspension(of: $0) }
    network.didLose = { [unowned self] in reportLoss(of: $0) }
    network.didIgnoreRows = { [unowned self] in reportIgnoredRows(of: $0) }
    network.widen = { [unowned self] stream, changes in
      let effects = changes.map { SeriesEffect.alter(SeriesPath(stream.targetDatabase, stream.targetName), $0) }
      guard !effects.isEmpty else { return }
      recordApplied(effects)
      try apply(effects)
    }
    network.isFollowing = { [unowned self] in reading.hasBegun }
    network.didStep = { [unowned self] in post(eventsOf: $0, to: $1) }
    network.didRemove = { [unowned self] in
      discardOutbox(of: $0)
      noteReleasedTarget(of: $0)
    }
  }

  /// Those of the session's site, made when they are first asked for.
  package static func of(_ session: SessionContext) -> SeriesSite {
    session.site.services.service { SeriesSite(session) }
  }

  /// Runs a statement, after what the streams owe by the clock.
  /// - Parameters:
  ///   - reads: whether it sees what streams write. Those may put off their output until then.
  ///   - locksHome: false for a statement that changes no file, and so can run beside another process.
  func withLock<Value: ~Copyable>(
    on scope: SeriesLock.Scope, reads: Bool = true, locksHome: Bool = true, _ body: () throws -> Value
  ) throws -> Value {
    if !reads, hasHome, let round = WriteRound.ofTask {
      try round.willChange(self)
      try round.awaitJournal()
    }
    var hasFeeds = false
    // A statement that fails may have committed rows. Its own error is the one to report.
    defer { if hasFeeds { try? deliveries.deliver() } }
    let value = try lock.withLock(on: scope) {
      lock.holder.statementDepth += 1
      defer {
        lock.holder.statementDepth -= 1
        hasFeeds = depth == 0 && network.hasHadFeeds
      }
      if isCalling { return try body() }
      try openJournal(locksHome: locksHome)
      now = site.host.clock.wallNanoseconds()
      if hasFunctionWaits, depth == 1 { checkFunctionWaits() }
      try settleBeforeExpiry()
      if now >= lifetimes.nextCheck { dropExpiredTables() }
      if network.nextWake <= now || (reads && network.isOwing) { try settle(reads: reads, for: scope) }
      let value = try body()
      // The output of streams and replay add messages outside of any write.
      try writeHeldMessages()
      return value
    }
    // A handler of a subscription that the statement itself runs has to wait for its end.
    if exchange(&hasFeeds, with: false) { try deliveries.deliver() }
    return value
  }

  /// - Parameter scope: the databases of a statement that has not begun yet; nil in the middle of one.
  func settle(reads: Bool, for scope: SeriesLock.Scope? = nil) throws {
    guard awaitsFirstOutput else { return try letStreamsWrite(reads: reads, for: scope) }
    attempts?.begin(.output)
    defer { attempts?.end(.output) }
    awaitsFirstOutput = !reads
    try letStreamsWrite(reads: reads, for: scope.map { _ in .all })
  }

  func letStreamsWrite(reads: Bool, for scope: SeriesLock.Scope? = nil) throws {
    try SeriesSite.whole {
      // What the clock owes in a home that is only read comes with the next statement of the other process.
      if network.nextWake <= now, isRepeating || !reading.hasBegun, lock.holder.claim == nil {
        recordApplied([.wake])
        try network.wake(now: now)
      }
      guard reads else { return }
      if let scope, depth == 1, !reading.hasBegun { try publish(for: scope) } else { try network.publish(now: now) }
    }
  }

  /// Runs what must not be left half done: nobody can interrupt it.
  static func whole<Value>(_ body: () throws -> Value) rethrows -> Value { try StopFlag.watching(nil, body) }

  /// Set while a function runs that a view calls, in a query without the lock.
  private static let callingSite = TaskLocal<SeriesSite>()

  /// Runs a function that a stream or view calls.
  func whileCalling<Value: ~Copyable>(_ body: () throws -> Value) rethrows -> Value {
    guard lock.isHeldByThisTask else { return try Self.callingSite.withValue(self, body) }
    return try lock.withLock {
      let outer = isCalling
      (lock.holder.isCalling, lock.holder.statementDepth) = (true, depth + 1)
      defer { (lock.holder.isCalling, lock.holder.statementDepth) = (outer, depth - 1) }
      return try body()
    }
  }

  /// - Throws: `.unsupported` within a function of a stream or view, and for a change within a strict transaction.
  func requireNoCall(isChange: Bool = true) throws {
    if isChange, !isRepeating { try TableTransaction.requireNoStrictOne(toChange: "a time-series table") }
    guard isCalling || Self.callingSite.value === self else { return }
    throw KernelError.unsupported("a function of a stream or view cannot change time-series tables")
  }

  /// The zone in which a session reads and shows times.
  func zone(of session: SessionContext) -> TimeZone { recordedZone ?? session.seriesZone }

  // MARK: Names

  func isKnown(_ name: String, isModule: () -> Bool = { false }) -> Bool {
    lock.withLock {
      // The statement that names the database tells what is wrong.
      do { if depth == 0 { try openJournal(locksHome: false) } } catch { return !isModule() }
      return isListed(name)
    }
  }

  func hasTable(_ name: String, in database: String) -> Bool {
    lock.reading([database]) {
      self.database(database).map { $0.hasTable(name) || $0.view(name) != nil } ?? false
    }
  }

  func isListed(_ name: String) -> Bool { listedDatabases.contains { $0.name == name } }

  /// Waits for the end of a claim on the database, unless the task reads a version of it.
  package func database(_ name: String) -> SeriesDatabase? {
    if let version = lock.version(of: name) { return version }
    lock.wait(for: .databases([name]))
    return listedDatabases.first { $0.name == name }
  }

  /// The database that a statement means.
  /// - Throws: `.name` when there is none.
  package func database(of name: QualifiedName, in session: SessionContext) throws -> SeriesDatabase {
    try database(of: name, in: session.timeSeriesDatabase)
  }

  /// - Parameter used: the name of the database in use.
  package func database(of name: QualifiedName, in used: String?) throws -> SeriesDatabase {
    guard name.parts.count < 3 else { throw KernelError(.name, "a table's name has a database at most before it") }
    guard name.parts.count == 2 else { return try databaseInUse(used) }
    guard let database = database(name.parts[0].seriesText) else {
      throw KernelError(missing: .database, "Database not exist: \(name.parts[0].text)")
    }
    if !isRepeating { try database.requireReadable() }
    return database
  }

  func databaseInUse(_ name: String?) throws -> SeriesDatabase {
    guard let name else {
      throw KernelError(
        .name,
        "Database not specified or available: write `use` and the name of a time-series database before. For the tables of the script there are `schema(t)`, `objs()` and `v = select …`",
        rule: .databaseInUse)
    }
    guard let database = database(name) else { throw KernelError(missing: .database, "Database not exist: \(name)") }
    if !isRepeating { try database.requireReadable() }
    return database
  }

  package typealias Found = SeriesMember

  /// The table that a name means.
  /// - Parameter access: the right that the user needs at least. Effects are checked again when they are recorded.
  func tableOrFamily(
    _ name: QualifiedName, in session: SessionContext, for access: TableAccess = .read
  ) throws -> Found {
    let found = try tableOrFamily(name, in: session.timeSeriesDatabase)
    try require(access, toAllOf: found)
    session.adoptLocalZone()
    return found
  }

  func tableOrFamily(_ name: QualifiedName, in used: String?) throws -> Found {
    let database = try database(of: name, in: used)
    let wanted = name.last.seriesText
    if let table = database.table(wanted) { return .table(table) }
    if let family = database.superTable(wanted) { return .family(family) }
    if database.view(wanted) != nil {
      throw KernelError.unsupported("`\(wanted)` is a view, which can only be queried")
    }
    throw database.noTable(wanted)
  }

  /// Lets streams write what they owe where a table is missing: one of them may have to make it.
  func awaitTable(_ name: String, in database: SeriesDatabase) throws {
    if !database.hasTable(name), network.isOwing, !isCalling { try settle(reads: true) }
  }

  // MARK: Changes

  func add(_ database: SeriesDatabase) {
    database.site = self
    listedDatabases.append(database)
  }

  /// - Precondition: the caller lets the network `note` the stream once the journal has it.
  func add(_ stream: SeriesStream) throws {
    try limitLateRows(of: stream)
    stream.awaitsResume = isRepeating && attempts?.holdsStreams == true
    if isRepeating { holdForFunctions(stream) }
    holdIfUnreadable(stream)
    if streamBytesMax < 0, stream.suspension == nil {
      stream.suspend(because: "out of memory: its state does not fit beside the tables", now: now)
    }
    try network.add(stream)
    try openOutbox(of: stream)
  }

  func limitLateRows(of stream: SeriesStream) throws {
    let lateRowsMax = try site.settings.configuration.number("lateRowsMax", default: 100_000)
    stream.untreated.entriesMax = lateRowsMax
    stream.pause?.rows.entriesMax = lateRowsMax
    (stream.core as? WindowStreamCore)?.agenda.lateRows.entriesMax = lateRowsMax
  }

  var nextStreamNumber: Int { ((streams.map(\.number) + lostStreams.map(\.number)).max() ?? 0) + 1 }

  /// Removes a database, and the streams that read or write its tables.
  func remove(_ database: SeriesDatabase) {
    for stream in streams where stream.depends(on: database.name) {
      network.remove(stream)
    }
    removeTopics { $0.database == database.name }
    listedDatabases.removeAll { $0 === database }
    droppedNames.insert(database.name.lowercased())
    database.removeAll()
    endFeedsOfDroppedTables()
    (dropCount, schemaVersion) = (dropCount + 1, schemaVersion + 1)
  }

  func removeAll() {
    closeOutboxes(waits: false)
    network.endFeeds(at: site) { _ in "the time-series databases were read from the disk again" }
    for database in databases { remove(database) }
    lostStreams = []
    lifetimes.reset()
    segments.forgetAll()
  }

  /// Hands the changes of one statement to the streams that read the tables.
  func announce(_ changes: [SeriesChange]) throws { try network.announce(changes, now: now) }
}

extension SeriesSite: SiteService {
  package func checkRemoval(of name: String) {}
  package func settle() {}
  package func finish(isWanted: Bool) -> [ScriptError] {
    lock.withLock { endsNormally = isWanted }
    return []
  }

  package func close() -> [ScriptError] {
    resumingStop.request()
    var errors: [ScriptError] = []
    do { try lock.withLock(on: .all) { if endsNormally { try checkpointStreams() } } } catch {
      errors.append(ScriptError(error, at: .none))
    }
    lock.withLock(on: .all) {
      // The drop of an expired table can start a flush, so the alarm ends first.
      stopDropping()
      resuming.stop()
      closeOutboxes(waits: true)
    }
    flushes.wait()
    defer { JournalOwners.release(self) }
    return errors + lock.withLock(on: .all) { closeJournal() }
  }

  package func release(_ check: LeakCheck) {
    lock.withLock(on: .all) {
      check.expect(network.streams, "a stream")
      for database in listedDatabases {
        check.expect(database.stores, "a time-series table")
        database.removeAll()
      }
      listedDatabases = []
      journal = nil
    }
  }
}

extension SeriesSite: StreamSite {
  var headMeter: HeadMeter { flushes.heads }

  func systemTable(_ name: String, in database: String, _ context: QueryContext) throws -> SeriesSource? {
    InformationSchema.names.contains(database) ? try InformationSchema(self, context).source(name) : nil
  }
}
