import WeirHost
import WeirLog
import WeirRuntime
import WeirStorage
import WeirTables

/// A wide table in a home directory. All sessions of a process share one object for each table.
final class WideTable: @unchecked Sendable {
  // Unchecked: everything that changes is read and written under `lock`.
  let schema: WideSchema
  private let directory: String
  private let home: DatabaseHome
  private let fileBytes: Int
  private let lock = RecursiveLock()
  private let shards: [WideShard]
  private var options: WideOptions
  private var changelog: ChangelogSettings
  private var isDropped = false
  /// Whether the state was read or made under the lock of the home. Until then it follows the files.
  private var isOwned: Bool
  /// Whether the user has had the notice about a clock that is behind the log.
  private var isClockLagAnnounced = false
  /// The partitions with records that are not synced yet.
  private var unsynced: Set<Int> = []
  private lazy var syncing: LogFlush = LogFlush { [weak self] in try self?.syncWithoutLock() }
  /// The number of jobs and functions that read the log. No file is dropped meanwhile.
  private var readerCount = 0
  /// Later records get at least this time, because a `ChangeFollower` has read all earlier ones.
  private var earliestTime: Int64 = 0
  /// The stream table for subscriptions, from the first subscription on. Its lock guards `lines`, and is taken before
  /// `lock`.
  private var feed: (table: Table, lines: ChangeLines)?

  /// The sites that have opened the table. Appended rows come without a session, and use the last one that is left.
  private var sites: [WeakSite] = []

  private struct WeakSite { weak var site: WideSite? }

  /// - Parameter fileBytes: the size at which a log file ends.
  init(_ manifest: WideManifest, in directory: String, of home: DatabaseHome, fileBytes: Int, isNew: Bool = false) {
    isOwned = isNew
    (schema, changelog) = (manifest.schema, manifest.changelog)
    options = manifest.options
    (self.directory, self.home, self.fileBytes) = (directory, home, fileBytes)
    shards = (0...manifest.schema.splitPoints.count).map {
      WideShard(FilePath.join(directory, WideSchema.shardName($0)), on: home.disk)
    }
  }

  /// Takes in the writes of other processes, unless the table is owned: see `DatabaseHome`.
  /// - Returns: whether the table still exists.
  func refresh() throws -> Bool {
    try lock.withLock {
      guard !isOwned, !isDropped else { return !isDropped }
      let hasLock: Bool = home.isLocked
      guard let manifest = try WideManifest.read(in: directory, on: home.disk), manifest.schema == schema else {
        isDropped = true
        return false
      }
      changelog = manifest.changelog
      adopt(manifest.options)
      for shard in shards { shard.invalidate(isForWriting: hasLock) }
      if hasLock { try onDisk { try home.disk.makeDurableDirectories(directory) } }
      isOwned = hasLock
      return true
    }
  }

  /// Runs `body` under the lock, with the newest state.
  private func reading<Value>(_ body: () throws -> Value) throws -> Value {
    try lock.withLock {
      guard !isOwned else { return try changing(body) }
      // Another process may replace a file during the read.
      return try KernelError.rereading(after: { $0 is HostError || ($0 as? KernelError)?.kind == .io }) {
        guard try refresh() else { throw dropped }
        return try body()
      }
    }
  }

  /// Runs a write under the lock of the table, and first takes the lock of the home.
  private func changing<Value>(_ body: () throws -> Value) throws -> Value {
    try lock.withLock {
      if !isOwned {
        try WideStore.requireWritable(home)
        _ = try home.open()
      }
      guard isOwned ? !isDropped : try refresh() else { throw dropped }
      return try body()
    }
  }

  private var dropped: KernelError { KernelError(.name, "the wide table `\(publishedName)` was dropped") }

  /// The site for work that comes without a session.
  private func lastSite() throws -> WideSite {
    guard let site = lock.withLock({ sites.compactMap(\.site).last }) else { throw dropped }
    return site
  }

  /// The rows of each partition at one moment, and the oldest version that has not expired then.
  func rows() throws -> (shards: [ShardRows], oldestVersion: Int64?) {
    try AccessGate.require(.read, to: schema.secured)
    return try reading {
      let rows = try shards.map { try $0.rows(schema, options) }
      guard options.expires else { return (rows, nil) }
      return (rows, options.oldestVersion(at: try lastSite().host.clock.wallMicroseconds()))
    }
  }

  /// - Parameters:
  ///   - key: the values of all key columns, encoded as in a `CellEntry`.
  ///   - now: microseconds since 1970 UTC.
  func row(_ key: [UInt8], now: Int64) throws -> StoredRow? {
    try AccessGate.require(.read, to: schema.secured)
    return try reading {
      let rows = try shards[schema.shard(ofKey: key)].rows(schema, options)
      return try rows.row(key, schema.keyTypes, oldestVersion: options.oldestVersion(at: now))
    }
  }

  // MARK: Options

  var manifest: WideManifest {
    get throws { try reading { WideManifest(schema: schema, options: options, changelog: changelog) } }
  }

  func changeOptions(at site: WideSite, _ change: (inout WideOptions) throws -> Void) throws {
    try AccessGate.require(.alter, to: schema.secured)
    try changing {
      var next = options
      try change(&next)
      guard next != options else { return }
      // The log is replayed with the present number of versions, so earlier writes must be in a snapshot.
      if next.versionsMax != options.versionsMax { for shard in shards { try writeSnapshot(of: shard, at: site) } }
      if next.versionsMax < options.versionsMax { next.hasLoweredVersions = true }
      try WideManifest(schema: schema, options: next, changelog: changelog).write(in: directory, of: home)
      adopt(next)
      do { try close() } catch { throw KernelError.unknownOutcome(of: error) }
    }
  }

  private func adopt(_ next: WideOptions) {
    if next.versionsMax != options.versionsMax || next.expires != options.expires {
      for shard in shards { shard.forgetRows() }
    }
    options = next
  }

  private func writeSnapshot(of shard: WideShard, at site: WideSite) throws {
    try shard.writeSnapshot(schema, options, removalTime: Self.removalTime(site))
  }

  // MARK: Writing

  func noteUse(by site: WideSite) {
    lock.withLock { sites = sites.filter { $0.site != nil && $0.site !== site } + [WeakSite(site: site)] }
  }

  /// Writes one record for each of `count` rows. All are encoded first, so that a bad row changes nothing.
  /// - Parameter record: gives the write of a row. It may be called again, under the table's lock.
  func write(rows count: Int, _ record: (Int, any Clock) throws -> WriteBuilder) throws {
    let site = try lastSite()
    var records = try (0..<count).mapRows { try record($0, site.host.clock) }
    for kind in Set(records.map(\.kind)) { try AccessGate.require(kind.access, to: schema.secured) }
    guard records.allSatisfy({ $0.bytes.count <= WriteBuilder.bytesMax }) else {
      throw KernelError.range("one write has at most \(WriteBuilder.bytesMax >> 20) MiB")
    }
    let options = try changing { self.options }
    for record in records { try options.check(record, schema) }
    try StopFlag.watching(nil) {
      for index in records.indices {
        do {
          try onDisk {
            try write(&records[index], at: site) { encoded, shard, _ in
              if try shard.hasOvertaken(encoded) { encoded = try record(index, site.host.clock) }
            }
          }
        } catch  where index > 0 { throw KernelError.unknownOutcome(of: error) }
      }
    }
  }

  typealias Completion = (inout WriteBuilder, WideShard, WideOptions) throws -> Void

  /// Appends a write to the log of its partition. It outlives the process at once, and the machine after `sync`.
  /// - Parameter complete: runs under the table's lock. It may read the partition, and finish or refuse a record that
  ///   has only its first key value yet.
  /// - Throws: `.io`, `.immutable`, `.interrupted`, `.value` for a write that the options forbid; then nothing was
  ///   written.
  func write(_ record: inout WriteBuilder, at site: WideSite, complete: Completion = { _, _, _ in }) throws {
    try AccessGate.require(record.kind.access, to: schema.secured)
    guard let feed = lock.withLock({ feed }) else {
      _ = try log(&record, at: site, complete)
      return
    }
    try feed.table.append(producing: {
      let columns = try LineColumns(feed.lines)
      guard let shard = try log(&record, at: site, complete) else { return columns.columns }
      // The write has happened, so its subscribers must get it.
      try StopFlag.watching(nil) {
        try record.bytes.withUnsafeBytes { try feed.lines.lines(of: try WriteRecord($0), shard: shard, columns.add) }
      }
      return columns.columns
    })
  }

  /// - Returns: the index of the record's partition; nil when the change log is off.
  private func log(_ record: inout WriteBuilder, at site: WideSite, _ complete: Completion) throws -> Int? {
    let index = try schema.shard(of: record.bytes)
    let (sync, isLogged) = try changing {
      let shard = shards[index]
      if try shard.isFull(fileBytes: fileBytes) { try startFile(of: shard, at: site) }
      try complete(&record, shard, options)
      try options.check(record, schema)
      try shard.append(&record.bytes, earliest: max(record.now, changelog.startTime, earliestTime))
      WrittenRows.wide.add(1)
      unsynced.insert(index)
      return (syncing, changelog.hours > 0)
    }
    if isLogged { announceClockLag(of: record, at: site) }
    site.noteWrite(to: self, sync)
    return isLogged ? index : nil
  }

  /// Times in a log ascend, so a write under an earlier clock lands in the range of a later job.
  /// - Parameter record: a write that has its time in the log.
  private func announceClockLag(of record: WriteBuilder, at site: WideSite) {
    let time = Int64(littleEndian: record.bytes.withUnsafeBytes { $0.loadUnaligned(as: Int64.self) })
    guard time - record.now > Self.clockLagMicrosecondsMax else { return }
    let isFirst = lock.withLock {
      defer { isClockLagAnnounced = true }
      return !isClockLagAnnounced
    }
    guard isFirst else { return }
    let shown = [record.now, time].map { TemporalText.format($0 / 1000, .timestamp) }
    site.notify(
      "weir: the clock (\(shown[0]) UTC) is behind the change log of `\(publishedName)`, so jobs find the write at "
        + "\(shown[1]) UTC")
  }

  /// A correction of the machine's clock by less than a minute needs no notice.
  private static let clockLagMicrosecondsMax: Int64 = 60_000_000

  private func startFile(of shard: WideShard, at site: WideSite) throws {
    try shard.startFile()
    try tidying(at: site) {
      if try shard.needsSnapshot(fileBytes: fileBytes) { try writeSnapshot(of: shard, at: site) }
      try dropExpiredFiles(of: [shard], site)
    }
  }

  /// Runs work that only saves space and time. When the disk or the memory refuses it, the user only gets a notice.
  private func tidying(at site: WideSite, _ body: () throws -> Void) throws {
    do { try onDisk(body) } catch let error as KernelError where error.kind == .io || error.kind == .memory {
      site.notify("weir: the log of the wide table `\(publishedName)` stays long: \(error.text)")
    }
  }

  private func dropExpiredFiles(of shards: [WideShard], _ site: WideSite) throws {
    guard readerCount == 0 else { return }
    for shard in shards { try shard.dropFiles(before: changelog.cutoff(at: Self.removalTime(site))) }
  }

  /// The time by which records are removed for good, in microseconds since 1970 UTC.
  private static func removalTime(_ site: WideSite) -> Int64 {
    Expiry.removalTime(at: site.host.clock.wallNanoseconds()).flooredDivision(by: 1000)
  }

  /// Removes the log files that have expired, if a snapshot has their records.
  func dropExpiredFiles(at site: WideSite) throws {
    try changing { try tidying(at: site) { try dropExpiredFiles(of: shards, site) } }
  }

  /// Makes the writes of this process durable; with `includesOlder` also those that a killed process has left.
  func sync(includesOlder: Bool = false) throws {
    // Their records are written again.
    if includesOlder {
      try WideStore.requireWritable(home)
      _ = try home.open()
    }
    try lock.withLock {
      let indices = includesOlder ? Array(shards.indices) : unsynced.sorted()
      defer { unsynced = unsynced.filter { shards[$0].hasUnsyncedRecords } }
      try forEachShard(indices) { try $0.sync() }
    }
  }

  /// Makes the writes so far durable, while reads and writes go on.
  private func syncWithoutLock() throws {
    let results: [Result<Void, any Error>] = lock.withLock { unsynced.sorted() }.map { index in
      Result {
        let shard: WideShard = shards[index]
        guard let pending = lock.withLock({ isDropped ? nil : shard.beginSync() }) else { return }
        try onDisk { try pending.file.sync() }
        lock.withLock { if shard.endSync(pending) { unsynced.remove(index) } }
      }
    }
    for result in results { try result.get() }
  }

  /// Syncs and closes the files. The table can still be used.
  func close() throws {
    try lock.withLock {
      try sync()
      try forEachShard(Array(shards.indices)) { try $0.closeLog() }
    }
  }

  /// Calls `body` for all these partitions, even after an error, and throws the first error.
  private func forEachShard(_ indices: [Int], _ body: (WideShard) throws -> Void) throws {
    guard !isDropped else { return }
    for result in indices.map({ index in Result { try body(shards[index]) } }) { try result.get() }
  }

  /// Removes the table and its files.
  func drop() throws {
    try AccessGate.require(.drop, to: schema.secured)
    try changing {
      guard readerCount == 0 else {
        throw KernelError.value("the wide table `\(publishedName)` cannot be dropped while its change log is read")
      }
      let files = WideManifest.files(in: directory, on: home.disk)
      try home.inventory.remove(WideManifest.path(in: directory))
      try files.markDropped()
      isDropped = true
      for shard in shards { shard.discard() }
      do { try files.remove() } catch { throw KernelError.unknownOutcome(of: error) }
    }
  }

  /// Ends the subscriptions to a dropped table in all sites. The caller holds no lock.
  func endFeedIfDropped() {
    let (ended, users) = lock.withLock { (isDropped ? feed.take()?.table : nil, sites.compactMap(\.site)) }
    guard let ended else { return }
    for site in users { site.endSubscriptions(to: ended, because: dropped.text) }
  }

  var exists: Bool { lock.withLock { !isDropped } }

  // MARK: Change log

  func setChangelogHours(_ hours: Int, in session: SessionContext) throws {
    try AccessGate.require(.alter, to: schema.secured)
    try changing {
      guard hours != changelog.hours else { return }
      let now = session.host.clock.wallMicroseconds()
      var next = changelog
      if changelog.hours == 0 {
        next.startTime = max(now, try shards.reduce(changelog.startTime) { max($0, try $1.files().lastTime) } + 1)
      }
      next.hours = hours
      next.keptFrom =
        changelog.hours == 0 ? next.startTime : changelog.cutoff(at: Self.removalTime(WideSite.of(session)))
      try home.reserve.freeingSpace(leavesHalf: true) {
        try WideManifest(schema: schema, options: options, changelog: next).write(in: directory, of: home)
      }
      changelog = next
      try tidying(at: WideSite.of(session)) {
        if hours == 0 { for shard in shards { try writeSnapshot(of: shard, at: WideSite.of(session)) } }
        try dropExpiredFiles(of: shards, WideSite.of(session))
      }
      do { try close() } catch { throw KernelError.unknownOutcome(of: error) }
    }
  }

  /// The log at this moment. Its files stay until `endReading`.
  func beginReading() throws -> (settings: ChangelogSettings, shards: [ShardFiles]) {
    try AccessGate.require(.read, to: schema.secured)
    return try reading {
      let files = try shards.map { try $0.files() }
      readerCount += 1
      return (changelog, files)
    }
  }

  /// As `beginReading`, for a reader that resumes by time: all later records are after those of these files, in any
  /// partition. The records are on the disk.
  func beginFollowing() throws -> (settings: ChangelogSettings, shards: [ShardFiles]) {
    let log = try lock.withLock {
      let log = try beginReading()
      earliestTime = log.shards.reduce(0) { max($0, $1.lastTime) } + 1
      return log
    }
    do { try syncWithoutLock() } catch {
      endReading()
      throw error
    }
    return log
  }

  func endReading() { lock.withLock { readerCount -= 1 } }

  /// The lines of the records in a range of microseconds, partition after partition.
  func changes(from start: Int64, before end: Int64, now: Int64) throws -> TableSnapshot {
    let log = try beginReading()
    defer { endReading() }
    let lines = ChangeLines(schema, hasSequence: true)
    let columns = try LineColumns(lines)
    let first = max(start, log.settings.cutoff(at: now))
    var room = GrowthCheck()
    var bytes = 0
    for (index, files) in log.shards.enumerated() where first < end {
      let cursor = ChangeCursor(files, earliest: first)
      while let record = try cursor.next(before: end) {
        if record.time >= first { try lines.lines(of: record, shard: index, columns.add) }
        bytes += record.fields.bytes.count
        try room.note(bytes: bytes)
        try Interruption.check()
      }
    }
    return try columns.snapshot()
  }

  /// The advice for a table whose change log is off.
  var switchOnHint: String {
    "setChangelogHours(loadWideTable(\(schema.instance.debugDescription), \(schema.name.debugDescription)), 24)"
  }

  /// The stream table that gets the lines of all later writes.
  /// - Throws: `.value` when the change log is off, `.immutable` in a read-only home.
  func feedTable() throws -> Table {
    try AccessGate.require(.read, to: schema.secured)
    guard !home.isReadOnly else {
      throw KernelError(.immutable, "a subscription gets only the writes of its own process, and this one only reads")
    }
    return try changing {
      if let feed { return feed.table }
      guard changelog.hours > 0 else {
        throw KernelError(.value, "the change log of `\(publishedName)` is off", hint: "write `\(switchOnHint)`")
      }
      let lines = ChangeLines(schema, hasSequence: false)
      let table = Table(try LineColumns(lines).snapshot(), kind: .stream)
      table.becomeFeed()
      table.secure(as: schema.secured)
      try table.purgeCache(by: CachePurge(rowsMax: Self.feedRowsMax, ageRule: nil))
      feed = (table, lines)
      return table
    }
  }

  /// The stream table keeps about this many lines in memory, for slow handlers.
  private static let feedRowsMax = 1_000_000
}

extension WideSchema {
  var secured: SecuredObject { SecuredObject(.wide, database: instance, table: name) }
}

extension WriteRecord.Kind {
  fileprivate var access: TableAccess {
    switch self {
    case .put: .insert
    case .update: .update
    case .delete: .delete
    }
  }
}

extension WideTable: NamedPublisher, TextRepresentable {
  var publishedName: String { schema.instance + "." + schema.name }
  var displayText: String { typeName + " " + publishedName }
}
