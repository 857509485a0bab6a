import WeirHost
import WeirLog
import WeirRuntime
import WeirStorage
import WeirSyntax
import WeirTables

// Unless the site is in memory, the effects of a statement are in the journal before they are applied. The
// output of streams follows as effects, too. `SeriesSite+Opening` reads them.
extension SeriesSite {
  var hasHome: Bool { !site.settings.isInMemory }
  var home: DatabaseHome? { hasHome ? site.databases.home : nil }

  /// See `DiskReserve.freeingSpace`.
  func freeingSpace(leavesHalf: Bool, _ body: () throws -> Void) rethrows {
    if let home { try home.reserve.freeingSpace(leavesHalf: leavesHalf, body) } else { try body() }
  }

  func directory(_ home: DatabaseHome) -> String { Self.directory(in: home.directory) }
  static func directory(in home: String) -> String { FilePath.join(home, "series") }

  /// The bytes of the journal's tail, and those of all heads together, at which a flush is due.
  func headBytesMax() throws -> Int {
    let configuration = site.settings.configuration
    let share = configuration.memoryMax.map { Int(min($0, 1024) * Double(1 << 30)) / 16 } ?? .max
    return try configuration.number("timeSeriesJournalSize", default: max(1, min(64 << 20, share)))
  }

  // MARK: Adding records

  /// Begins a journal where there is none yet, and replaces one that takes no records.
  /// - Returns: nil without a home directory, and during replay.
  /// - Throws: `.immutable` where the home directory is only read.
  @discardableResult
  func journalForWriting() throws -> SeriesJournal? {
    if isRepeating { return nil }
    if let journal {
      // An image needs all databases, and a task with a claim has one.
      if !journal.isWritable, !journal.isRenewing, lock.holder.claim == nil { try rewrite(journal) }
      return journal
    }
    guard let home else { return nil }
    guard !home.isReadOnly else {
      throw KernelError(.immutable, "time-series databases cannot be changed: the home directory is only read")
    }
    _ = try home.open()
    guard !reading.hasBegun, JournalOwners.take(home, for: self) else {
      throw KernelError(
        .immutable,
        "another workspace of this process writes the time-series databases in '\(home.directory)'",
        hint: "write through a session of that workspace, or release it first")
    }
    // Another process may have made databases since this one looked.
    try openJournal()
    if journal == nil {
      try home.inventory.noteCreation(of: directory(home), exists: false)
      let new = try SeriesJournal.create(in: directory(home), on: home.disk)
      home.inventory.add(directory(home), of: SeriesCheck.owner, as: .presence)
      new.statementBytesMin = try headBytesMax()
      journal = new
      segments.makeReserve()
      isRead = true
      try adoptLifetimeRule()
    }
    return journal
  }

  /// Checks the rights for effects that are about to be applied, and writes them.
  /// - Returns: the number of the record.
  @discardableResult
  func record(_ effects: @autoclosure () throws -> [SeriesEffect]) throws -> Int {
    if AccessGate.isActive, !isRepeating { try requireRights(for: try effects()) }
    guard let journal = try journalForWriting() else { return 0 }
    if journal.hasEarlierFormat, try effects().contains(where: \.needsPresentFormat) {
      guard !journal.isRenewing else { throw KernelError(.io, "the journal is being converted: try again") }
      try rewrite(journal)
    }
    let record = JournalRecord.effects(try effects(), now: now)
    try journal.append(lock.released(record.encoded))
    return journal.recordCount
  }

  /// Writes effects that have been applied. If the disk refuses them, they wait for the next record.
  func recordApplied(_ effects: @autoclosure () -> [SeriesEffect]) {
    if !isRepeating { journal?.appendOrQueue(JournalRecord.effects(effects(), now: now).encoded()) }
  }

  /// Writes one step of the output of a stream.
  /// - Parameter childCount: the members of the target before it.
  func recordOutput(of stream: SeriesStream, _ changes: [SeriesChange], childCount: Int) {
    if reading.hasBegun, !changes.isEmpty { locallyWritten.insert(ObjectIdentifier(stream.target.store)) }
    // The query of a trigger is bound only for an event.
    if !isRepeating { stream.noteCollision() }
    let claims = stream.target.owners?.takeUnrecorded() ?? [:]
    func effects() -> [SeriesEffect] {
      let path = SeriesPath(stream.targetDatabase, stream.targetName)
      var effects: [SeriesEffect] = stream.isWritten ? [.stream(stream.number, .published)] : []
      switch stream.publication {
      case .written: break
      case .withheld(let step): effects.append(.stream(stream.number, .withhold(step)))
      case .released: effects = [.stream(stream.number, .release)]
      }
      if case .family(let family) = stream.target.destination, family.members.count > childCount {
        let children = family.members[childCount...].compactMap { $0 }
        effects.append(.createChildren(path, children.map { InsertPart.NewChild(name: $0.name, tags: $0.tags) }))
      }
      if !claims.isEmpty { effects.append(.stream(stream.number, .claim(claims))) }
      return effects + changes.flatMap { $0.effects(in: path) }
    }
    recordApplied(effects())
    restartLifetimes(after: effects())
  }

  /// Runs `create stream` or `create view`, whose text is stored.
  /// - Parameter body: is given the variables that the next process will have, too.
  func withStoredVariables(
    _ statement: Statement, _ variables: CapturedVariables, in session: SessionContext,
    _ body: (CapturedVariables) throws -> Cell
  ) throws -> Cell {
    guard hasHome else { return try body(variables) }
    let kept = try definition(session.text(of: statement.span), .script, variables, session).scriptVariables()
    do { return try body(kept) } catch {
      throw SeriesSite.explained(error, missing: variables.keys.filter { kept[$0] == nil })
    }
  }

  /// - Parameter names: variables that a statement was not given, because they cannot be kept.
  private static func explained(_ error: any Error, missing names: [String]) -> any Error {
    let text = ScriptError(error, at: .none).text
    guard let name = names.sorted().first(where: { text.contains("`\($0)`") || text.hasSuffix(" \($0)") }) else {
      return error
    }
    return KernelError.unsupported("`\(name)` cannot be kept with a stream or view for the time after a restart")
  }

  /// The text of a stream or view, with everything that binding it needs.
  func definition(
    _ text: String, _ reading: TextReading, _ variables: CapturedVariables, _ session: SessionContext
  ) throws -> JournalStatement {
    var definition = JournalStatement(
      text: text, now: now, zone: zone(of: session).name, database: session.timeSeriesDatabase ?? "",
      variables: try JournalStatement.scriptValues(of: text, variables, in: session),
      rules: min(rules, session.legacy.format))
    if reading != .script { try definition.keep(setting: JournalStatement.readingName, reading.rawValue) }
    try definition.keepHostFunctions(of: session)
    return definition
  }

  /// Makes a record as durable as the databases want it.
  /// - Throws: `.io`, with an unknown outcome: the effects have been applied.
  func finishRecord(_ databases: [SeriesDatabase]) throws {
    for database in databases { try finishRecord(of: database) }
    if databases.isEmpty, !isRepeating { journal?.syncSoon(by: syncTimer) }
  }

  func finishRecord(of database: SeriesDatabase) throws {
    guard let journal, !isRepeating else { return }
    guard let delay = database.syncDelay else { return journal.syncSoon(by: syncTimer) }
    do {
      if delay == 0 {
        try journal.sync()
        try writeHeldMessages()
      } else if delay != SeriesDatabase.neverSynced {
        try syncing.ring(within: delay) { [weak self] in self?.syncJournal() }
      }
    } catch { throw Self.unknownOutcome(of: error) }
  }

  // MARK: Images

  /// Lets all streams take in all rows and write their output.
  func settleStreams() throws {
    for stream in network.streams where lock.mayTouch(stream.sourceDatabase) { stream.catchUp() }
    try letStreamsWrite(reads: true)
  }

  /// Brings streams and topics into the state that an image needs.
  func settleForImage() throws {
    try requireReadableDatabases()
    try SeriesSite.whole {
      try settleStreams()
      try writeHeldMessages()
      // An image that repairs the journal ends the records from which replay would add the remaining messages.
      topicLogs.flush()
      for log in topicLogs.logs { try log.flush(syncs: true) }
    }
  }

  /// Replaces the journal by an image with all heads, and keeps the lock until that is done.
  func rewrite(_ journal: SeriesJournal) throws {
    try settleForImage()
    let image = try SeriesSite.whole { try SiteImage(self).snapshot() }
    try journal.renew(with: image.write, tell: tell)
    hasReportedFlushFailure = false
    droppedHeadBytes = 0
    let superseded = segments.noteImage(naming: image.segmentNumbers)
    if journal.isNameDurable { segments.forget(superseded) }
    segments.removeUnused(besides: segmentNumbers)
    segments.makeReserve()
  }

  // MARK: Syncing and closing

  private func syncJournal() {
    lock.withLock {
      do { try journal?.sync() } catch {
        // The next write replaces the file, or reports why it cannot. Until then the timer repeats the sync.
        if let journal { syncTimer.add(journal.syncing) }
      }
    }
  }

  /// Saves the states of streams that call script code, so that the next process need not call it for old rows.
  func checkpointStreams() throws {
    guard journal?.isWritable == true, streams.contains(where: \.bindings.callsScripts) else { return }
    now = site.host.clock.wallNanoseconds()
    try SeriesSite.whole { try network.publish(now: now) }
    for stream in streams where stream.bindings.callsScripts && stream.needsCheckpoint {
      stream.catchUp()
      guard stream.mayCheckpoint else { continue }
      recordApplied([.stream(stream.number, .checkpoint(stream.checkpoint(), format: SeriesJournal.format))])
    }
  }

  func closeJournal() -> [ScriptError] {
    syncTimer.stop()
    syncing.stop()
    guard let journal else { return [] }
    do {
      if journal.needsRepair { try rewrite(journal) }
      try journal.markEnd()
      for log in topicLogs.logs { try log.close() }
    } catch { return [ScriptError(error, at: .none)] }
    return []
  }
}

extension SeriesSite {
  /// A stream whose statement could not be run again: it stays among the others, with the reason.
  struct LostStream {
    let number: Int
    let name: String
    let definition: JournalStatement
    let message: String
  }
}
