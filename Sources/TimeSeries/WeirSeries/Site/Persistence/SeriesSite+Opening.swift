import Synchronization
import WeirHost
import WeirLog
import WeirRuntime
import WeirStorage
import WeirSyntax
import WeirTables

// Opening restores the image of the journal and applies the effects after it. It runs no statement and no script code.
extension SeriesSite {
  /// Reads the journal of the home directory, once. Without the lock of the home, and while another site of this
  /// process writes the journal, it follows it: each call reads the records that are new, and changes no file.
  /// - Parameter locksHome: whether to take the lock, if there is a journal.
  /// - Throws: `.io` for a damaged journal, and when another process has the directory; `.memory`. The file is
  ///   unchanged then, and the next call tries again.
  func openJournal(locksHome: Bool = true) throws {
    if hasRefusedDatabases { retryRefusedDatabases() }
    guard !site.isClosed else { throw KernelError(.runtime, "the time-series databases are closed") }
    guard journal == nil, let home else { return }
    if home.isReadOnly { return try followJournal(home) }
    guard !isRead else { return }
    guard try SeriesJournal.exists(in: directory(home), on: home.disk) else {
      // The directory may have been removed since the last statement.
      if reading.hasBegun { try followJournal(home) }
      return
    }
    if locksHome { _ = try home.open() }
    guard home.isLocked, !reading.hasBegun || depth <= 1, JournalOwners.take(home, for: self) else {
      return try followJournal(home)
    }
    // A follower has run no recovery, and may have computed output of its own.
    if reading.hasBegun { forgetReading() }
    attempts = nil
    isRead = true
    do {
      try suspendingStreamsForRoom {
        try topicLogs.open(in: home, clock: site.host.clock, tell: tell)
        try replaying(home) {
          let journal = try SeriesJournal.open(in: directory(home), on: home.disk, replay)
          journal.statementBytesMin = try headBytesMax()
          self.journal = journal
        }
      }
    } catch {
      forgetJournal()
      segments.endReplay(removesItsFiles: true)
      throw Self.refusal(error, of: directory(home))
    }
    let hasFlushed = segments.firstReplayedNumber != nil
    segments.endReplay(removesItsFiles: false)
    if attempts?.holdsStreams == true, !streams.isEmpty { tell("streams are held: \(SeriesStream.recoveryHoldReason)") }
    releaseStreams()
    // Only a new image has the mark by which an earlier release knows that it cannot read the new rules.
    let hasNewRules: Bool = streams.contains(where: \.hasFormerRowRules)
    renewRowRules()
    for stream in streams where stream.bindings.collision != nil {
      stream.noteCollision()
      network.note(stream)
    }
    awaitsFirstOutput = network.isOwing || network.nextWake != .max
    if !awaitsFirstOutput { attempts?.end(.output) }
    segments.removeUnused(besides: segmentNumbers)
    removeDroppedSegments()
    segments.makeReserve()
    findNextExpiry()
    setShortageAlarm(for: streams)
    MirrorBoard.expectSources(of: streams, at: self)
    guard let journal, !journal.isWritable || journal.hasEarlierFormat || hasFlushed || hasNewRules else { return }
    do { try complete(try beginFlush(.routine)) } catch {
      // The old file has everything and can be read. A write that needs a new one tries again, and reports the error.
    }
  }

  /// Repeats an opening that lacks memory: without the large states of streams, then without any.
  private func suspendingStreamsForRoom(_ open: () throws -> Void) throws {
    defer { streamBytesMax = .max }
    for smaller in [1 << 20, -1] {
      do { return try open() } catch {
        guard ScriptError(error, at: .none).kind == .memory, streams.contains(where: { $0.suspension == nil }) else {
          throw error
        }
      }
      forgetReading()
      BufferPool.giveBackIdle()
      streamBytesMax = smaller
    }
    try open()
  }

  private static func refusal(_ error: any Error, of directory: String) -> any Error {
    let cause = ScriptError(error, at: .none)
    guard cause.kind == .memory else { return error }
    return KernelError.memory("the time-series databases in '\(directory)' do not fit into memory: \(cause.text)")
  }

  /// Applies the records that the writing process has added since the last statement.
  private func followJournal(_ home: DatabaseHome) throws {
    // A statement sees one state from its beginning to its end.
    guard depth <= 1, !isRepeating else { return }
    // The writer may replace the file or take a record back while it is read.
    for attempt in 1...3 {
      do {
        if try SeriesJournal.isReplaced(since: reading, in: directory(home), on: home.disk) { forgetReading() }
        var position = reading
        try replaying(home) { try SeriesJournal.look(in: directory(home), on: home.disk, &position, replay) }
        if !reading.hasBegun {
          try openSegments(named: position, home)
          if !home.isReadOnly, !home.isLocked { MirrorBoard.expectSources(of: streams, at: self) }
        }
        reading = position
        return
      } catch {
        forgetReading()
        let isShort = ScriptError(error, at: .none).kind == .memory
        if attempt == 3 || isShort { throw Self.refusal(error, of: directory(home)) }
      }
    }
  }

  /// Lets all databases go, so that the next statement opens the journal anew.
  func forgetJournal() {
    forgetReading()
    journal = nil
    attempts = nil
    isRead = false
  }

  private func forgetReading() {
    removeAll()
    hasRefusedDatabases = false
    droppedHeadBytes = 0
    (reading, format2, locallyWritten) = (SeriesJournal.Reading(), Format2Replay(), [])
  }

  /// Opens all segments at once, because the writer removes those that it has merged.
  private func openSegments(named reading: SeriesJournal.Reading, _ home: DatabaseHome) throws {
    for number in segmentNumbers.intersection(segments.inImage).sorted() {
      do { _ = try segments.opener(of: number)() } catch {
        // Otherwise the segment is damaged or missing, which the query that needs it reports.
        if try SeriesJournal.isReplaced(since: reading, in: directory(home), on: home.disk) { throw error }
      }
    }
  }

  func replaying(_ home: DatabaseHome, _ body: () throws -> Void) throws {
    if attempts == nil {
      attempts = try onDisk { try RecoveryAttempts(in: directory(home), on: home.disk, isReadOnly: !isRead) }
    }
    if !reading.hasBegun { try segments.findRemoved() }
    replayedHeadBytesMax = max(2 * min(try headBytesMax(), 1 << 40), 8 << 20)
    let receiver = LossReceiver.suspend()
    defer { LossReceiver.ofTask.value = receiver }
    isRepeating = true
    defer {
      (isRepeating, network.isReplaying) = (false, false)
      attempts?.end(.replay)
    }
    try Loss.tolerating { try SeriesSite.whole(body) }
  }

  func replay(_ record: JournalRecord, at place: FilePlace, format: Int) throws {
    replayedFormat = format
    if flushes.heads.bytes > replayedHeadBytesMax { try flushDuringReplay() }
    if case .image(let bytes, let start) = record {
      return try bytes.withUnsafeBytes { bytes in
        var decoder = ByteDecoder(bytes, at: start)
        try SiteImage(self).restore(&decoder)
      }
    }
    do {
      guard !JournalLayout(format: format).hasStatements else {
        var replay = format2
        defer { format2 = replay }
        return try replay.run(record, at: place, in: self)
      }
      guard case .effects(let effects, let now) = record else { return }
      (self.now, network.isReplaying) = (now, true)
      try settleBeforeExpiry()
      if locallyWritten.isEmpty { try applyToReadable(effects) } else { try applyBesideLocalOutput(effects) }
    } catch {
      try SeriesSite.rethrowShortage(error)
      throw place.damaged("a record cannot be applied: \(ScriptError(error, at: .none).text)")
    }
  }

  /// Writes all heads as segments, so that a journal with more rows than fit into memory can be read. The journal keeps
  /// the rows, and names none of these files. A process that only reads keeps the segments in memory.
  private func flushDuringReplay() throws {
    let full = listedDatabases.flatMap { database in
      database.stores.filter { $0.meteredBytes > 0 }.map { (store: $0, span: database.segmentSpan) }
    }
    for (store, _) in full { try network.announceRows(of: store, now: now) }
    if isRead { segments.skipNamedNumbers() }
    let job = FlushJob(full.map { StoreFlush($0.store, span: $0.span, sealsHead: true, merges: []) }, segments)
    defer { job.end() }
    do { try job.writeSegments(inMemory: !isRead) } catch let error as KernelError where error.kind == .io {
      // A full disk must not refuse a journal whose rows fit into memory.
      replayedHeadBytesMax = .max
      return
    }
    try job.install()
    replayedHeadBytesMax += flushes.heads.bytes
  }

  /// In a follower, a query may need output that the writer has not computed yet. From then on this process
  /// computes the rows of that table itself, and its children may have other ordinals than the records have.
  private func applyBesideLocalOutput(_ effects: [SeriesEffect]) throws {
    if case .stream(let number, .published) = effects.first, let stream = network.stream(numbered: number),
      locallyWritten.contains(ObjectIdentifier(stream.target.store))
    {
      network.isReplaying = false
      return try network.publish(stream, now: now)
    }
    guard !effects.compactMap(store(changedBy:)).contains(where: { locallyWritten.contains(ObjectIdentifier($0)) })
    else { throw KernelError(.io, "the journal has to be read from its beginning") }
    try applyToReadable(effects)
  }

  /// Throws an error of memory or of the disk, which says nothing about the record that was being replayed.
  static func rethrowShortage(_ error: any Error) throws {
    if [.memory, .io].contains(ScriptError(error, at: .none).kind) { throw error }
  }

  /// Ends the hold on streams when the last one has been resumed or dropped.
  func releaseStreams() {
    if attempts?.holdsStreams == true, !streams.contains(where: \.awaitsResume) { attempts?.release() }
  }

  /// Gives a notice. A follower replays the journal again, at the latest at its first write, and then repeats none.
  func tell(_ text: String) {
    let isFollowing: Bool = hasHome && !site.hasHomeLock
    guard followerNotices.withLock({ isFollowing ? $0.insert(text).inserted : $0.remove(text) == nil }) else { return }
    site.settings.notify("weir: \(text)")
  }
}

// MARK: Streams and views

extension SeriesSite {
  /// Parses the text of a statement, and calls `body` with its zone, database, variables and functions.
  func binding<Value>(
    _ recorded: JournalStatement, with results: BindingResults = BindingResults(),
    _ body: (StatementRun, Statement) throws -> Value
  ) throws -> Value {
    guard recorded.rules <= JournalStatement.currentRules, let reading = recorded.reading else {
      throw KernelError(.io, "`\(Secrets.masked(recorded.text))` was stored by a newer Weir")
    }
    let session = SessionFactory(catalog: catalog).makeSession(at: site)
    session.tolerateWarnings()
    let legacy = LegacyRules(format: recorded.rules)
    session.legacy = legacy.ofSession
    session.ignoresPortability = true
    let variables = try recorded.scriptVariables()
    var options = session.parserOptions(knowing: try recorded.defineFunctions(in: session))
    options.legacy = legacy
    let source = session.addSource(recorded.text, name: "journal", reading: reading)
    guard let statement = parseUnit(source, options: options).unit.statements.first else {
      throw KernelError.value("the stored statement cannot be read: \(Secrets.masked(recorded.text))")
    }
    guard let zone = try TimeZone.stored(as: recorded.zone, on: session.host) else {
      throw KernelError(.io, "the time zone \(recorded.zone) of a statement in the journal is not known here")
    }
    session.zone.set(zone)
    let outer = (recordedZone, rules)
    (recordedZone, rules) = (zone, recorded.rules)
    defer { (recordedZone, rules) = outer }
    session.timeSeriesDatabase = recorded.database.isEmpty ? nil : recorded.database
    let bound = try ParameterLiterals(variables).replacing(in: statement)
    return try body(StatementRun(self, session, variables, results), bound)
  }

  /// Binds a stored view.
  func view(_ definition: JournalStatement) throws -> SeriesView {
    try binding(definition) { run, statement in
      guard case .createNamed(let create) = statement.kind else {
        throw KernelError.value("a view is stored without its statement: \(Secrets.masked(definition.text))")
      }
      return try run.following(statement.legacy).view(create, definition)
    }
  }

  func restoreStream(_ definition: StreamDefinition) throws -> SeriesStream? {
    try restoreStream(definition.stream, number: definition.number, try definition.bindings())
  }

  /// Binds a stored stream and adds it.
  /// - Parameter restore: gives the stream its state.
  /// - Returns: nil for a stream that cannot be bound. Its output stays, and `ins_streams` has the reason.
  func restoreStream(
    _ saved: SavedStream, number: Int, _ results: BindingResults,
    restore: (SeriesStream) throws -> Void = { _ in }
  ) throws -> SeriesStream? {
    attempts?.begin(.replay)
    now = saved.created
    var name = saved.targetName
    let stream: SeriesStream
    do { stream = try rebuild(saved, results) { name = $0 } } catch {
      if ScriptError(error, at: .none).kind == .memory || saved.definition.rules > JournalStatement.currentRules {
        throw error
      }
      lose(saved.definition, number: number, named: name, error)
      return nil
    }
    stream.number = number
    if JournalLayout(format: replayedFormat).lacksTargetOwner {
      stream.target.isOwned = stream.target.destination.created == saved.created
    }
    try restore(stream)
    try add(stream)
    network.note(stream)
    return stream
  }

  /// A copy of a stream as it was before its first row.
  func unused(_ stream: SeriesStream) throws -> SeriesStream { try rebuild(SavedStream(stream), stream.bindings) }

  private func rebuild(
    _ saved: SavedStream, _ results: BindingResults, named: (String) -> Void = { _ in }
  ) throws -> SeriesStream {
    results.isBinding = true
    defer { results.isBinding = false }
    return try binding(saved.definition, with: results) { run, statement in
      guard case .createStream(let create) = statement.kind else {
        throw KernelError.value("a stream is stored without its statement: \(Secrets.masked(saved.definition.text))")
      }
      named(create.name.seriesText)
      let stream = try StreamBuilder(run, create).rebuild(saved)
      stream.bindings = results
      return stream
    }
  }

  func lose(_ definition: JournalStatement, number: Int, named name: String, _ error: any Error) {
    let message = ScriptError(error, at: .none).text
    lostStreams.append(LostStream(number: number, name: name, definition: definition, message: message))
    tell("the stream `\(name)` cannot go on: \(message)")
  }
}
