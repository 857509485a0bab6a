import WeirStorage
import WeirTables

extension SeriesSite {
  /// Stores rows that were checked, as one statement for streams.
  /// - Parameter further: effects on the new children, for the same record.
  /// - Returns: the number of distinct keys among the rows.
  @discardableResult
  func store(_ parts: [InsertPart], further: [SeriesEffect] = []) throws -> Int {
    let database = parts.allSatisfy { $0.database === parts[0].database } ? parts.first?.database : nil
    return try store(parts.reduce(0) { $0 + $1.rows.count }, in: database, further: further) { parts }
  }

  /// Checks and stores rows, many of them with a claim on their database.
  /// - Parameter database: nil for rows of several databases.
  /// - Returns: the number of distinct keys among the rows.
  @discardableResult
  func store(
    _ rowCount: Int, in database: SeriesDatabase?, further: [SeriesEffect] = [], _ checked: () throws -> [InsertPart]
  ) throws -> Int {
    try requireNoCall()
    var hasLoaded = false
    var keyCount = rowCount
    func write() throws {
      let parts = try checked()
      // A large insert writes its segments before its effects are recorded.
      for part in parts { try requireInsert(of: part) }
      for part in parts { try part.store.requireReadable() }
      for part in parts { try part.requireKeys() }
      for part in parts { try requirePlausibleTimes(part) }
      if let part = parts.first(where: { $0.store.isVirtual }) {
        throw KernelError.virtualTable(JournalRows(part).path.name, "stores no rows")
      }
      // Pending output of streams for these tables comes before other rows.
      if network.isOwing,
        parts.contains(where: { $0.family.map(network.isTarget) == true || network.mayWithdrawResults($0) })
      {
        try SeriesSite.whole { try network.publish(now: now) }
      }
      hasLoaded = try parts.count == 1 && isBulk(parts[0])
      let effects: [SeriesEffect] = try (hasLoaded ? load(parts[0]) : nil) ?? parts.map { .insert(JournalRows($0)) }
      keyCount -= try commit(further.isEmpty ? effects : effects + further)
      WrittenRows.series.add(rowCount)
      try finishRecord(parts.map { $0.database })
    }
    // One row can start any number of queries.
    if let database, rowCount >= SeriesLock.claimedRowsMin || network.runsQueries(database.name) {
      try journalForWriting()
      do { try claiming(database, write) } catch {
        if hasLoaded { removeUncommittedSegments() }
        throw error
      }
    } else {
      try write()
    }
    try flushIfDue()
    return keyCount
  }

  /// Removes the files of a failed load. While a flush or another load may be writing files that no store names yet,
  /// that is left to the next flush.
  private func removeUncommittedSegments() {
    if journal?.isRenewing != true, !lock.hasClaims { segments.removeUnused(besides: segmentNumbers) }
  }

  /// Whether rows would be flushed at once, and no stream needs them in the head.
  private func isBulk(_ part: InsertPart) throws -> Bool {
    guard part.rows.count >= RowStore.smallSegmentRows, journal != nil else { return false }
    let bytes = part.rows.count * part.rows.columns.reduce(0) { $0 + $1.storage.width }
    return try bytes > headBytesMax() && !network.hasReaders(part.store) && !network.isTarget(part.store)
  }

  /// Writes rows as segments, past journal and head.
  /// - Returns: the effects that add them; nil, with nothing written, where a row is late or replaces another.
  private func load(_ part: InsertPart) throws -> [SeriesEffect]? {
    let load = SegmentLoad(into: segments, firstTime: part.database.firstTime(now: now))
    return try lock.released { try load.add(part) ? load.effects : nil }
  }

  /// Stores rows that do not fit into memory as segments, which one record adds.
  /// - Parameter checked: makes one of the parts. It runs without the lock.
  /// - Returns: the number of rows; nil, with nothing stored, for rows that have to go through the head.
  func load(partCount: Int, into target: Found, _ checked: (Int) throws -> InsertPart) throws -> Int? {
    try requireNoCall()
    try journalForWriting()
    let store = target.store
    try store.requireReadable()
    guard journal != nil, !store.isVirtual, !network.hasReaders(store), !network.isTarget(store) else { return nil }
    var count: Int?
    defer { if count == nil { removeUncommittedSegments() } }
    count = try claiming(target.database, isLong: true) { () -> Int? in
      let load = SegmentLoad(into: segments, firstTime: target.database.firstTime(now: now))
      for index in 0..<partCount {
        let part = try lock.released { try checked(index) }
        try requireInsert(of: part)
        try part.requireKeys()
        try requirePlausibleTimes(part)
        guard try lock.released({ try load.add(part) }) else { return nil }
      }
      try commit(load.effects)
      WrittenRows.series.add(load.rowCount)
      try finishRecord([target.database])
      return load.rowCount
    }
    try flushIfDue()
    return count
  }
}

extension SeriesSite {
  /// Stores one row that comes behind all others of its table.
  /// - Parameter record: that of the store; nil where its rows take the usual way into the journal.
  /// - Returns: false, with nothing done, for any other row.
  func store(
    row values: UnsafePointer<Cell>, in store: RowStore, of table: Int, _ database: SeriesDatabase,
    _ record: inout SingleRowRecord?
  ) throws -> Bool {
    try requireNoCall()
    let round: WriteRound? = WriteRound.ofTask
    // Only the usual way looks for rows that the table has from an earlier run.
    if let round, round.history != .none || round.journal == nil || journal?.hasEarlierFormat == true {
      return false
    }
    if store.isVirtual || hasRefusedDatabases || lifetimes.rule == .sinceLastChange { return false }
    guard !network.isTarget(store), !hasHome || (journal?.isWritable == true && record != nil) else { return false }
    if Self.missingFactor(of: values[0].rawInteger, database.precision) != nil { return false }
    if database.retention.keepMilliseconds != nil {
      let first = network.firstRegularTime(of: store, in: database, now: now) ?? database.firstTime(now: now)
      guard values[0].rawInteger >= first else { return false }
      if let lagging = network.laggingTables(of: store) {
        let lag = lagging.test(firstRegular: first, database.precision)
        if lag.holds(for: values[0].rawInteger, after: store.lines[table].lastTime) { return false }
        lagging.note(values[0].rawInteger)
      }
    }
    if network.hasHadSharedSessions, values[0].rawInteger <= network.lastDroppedTimes(of: store).ofSharedSessions {
      return false
    }
    let isAdded = try store.appendRow(values, to: table) { row in
      guard let journal else { return }
      record?.take(store.columns, row: row, table: table, now: now)
      if let round, let record { return try append(record, row: row, of: store, in: round, to: journal) }
      try record?.bytes.withUnsafeBytes { try journal.append($0) }
    }
    guard isAdded else { return false }
    try WriteRound.acting(in: nil) {
      do { try network.announceRow(of: store, now: now) } catch { throw Self.unknownOutcome(of: error) }
      try finishRecord(of: database)
      WrittenRows.series.add(1)
      if isFull || now >= nextExpiry { try flushIfDue() }
    }
    return true
  }
}
