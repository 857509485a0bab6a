import WeirRuntime
import WeirTables

// Whether a window is final depends on the clock and on the statements before. Streams take rows in later and in
// batches, so these methods hand rows on early where waiting would change their effect.
extension SeriesSite {
  /// Applies `SeriesEffect.setRetention`.
  func setRetention(of database: SeriesDatabase, to retention: Retention) {
    guard retention != database.retention else { return }
    // A longer `keep` does not bring back the rows that a flush has removed.
    for stream in network.streams where stream.source.lastTime != nil {
      let isRead = stream.sourceDatabase == database.name || stream.source.originDatabases.contains { $0 === database }
      if isRead { stream.source.expiredBefore = stream.expiry(now: now) }
    }
    database.retention = retention
    database.hasReportedExpiredRows = false
    database.removedBefore = .min
    for store in database.stores { store.shownExpiredRows = [:] }
    findNextExpiry()
  }

  /// Lets queries see new rows that are too old for their database, and gives one notice for them.
  func noteExpiredRows(_ change: SeriesChange, in database: SeriesDatabase) {
    guard database.retention.keepMilliseconds != nil else { return }
    if network.isReplaying, network.isTarget(change.store) { return network.showExpiredOutput(change, now: now) }
    guard change.store.showExpired(change.inserted, before: database.firstTime(now: now)),
      !database.hasReportedExpiredRows
    else { return }
    database.hasReportedExpiredRows = true
    guard !isRepeating else { return }
    tell(
      "rows are older than the `keep` of the database `\(database.name)`: a flush drops them, and streams ignore them "
        + "in windows that have closed")
  }

  /// Makes an insert a step of its own for streams if one of its rows may be late for an expired window.
  /// - Precondition: the rows have not been written yet.
  func separateIfLate(_ rows: JournalRows, in store: RowStore) throws {
    guard let database = database(rows.path.database), database.retention.keepMilliseconds != nil,
      let firstRegular = network.firstRegularTime(of: store, in: database, now: now)
    else { return }
    let column = rows.rows.columns[0]
    let times = column.pointer(Int64.self)
    let lagging = network.laggingTables(of: store)
    let lag = lagging?.test(firstRegular: firstRegular, database.precision) ?? LaggingTables.Test()
    let isLate = (0..<column.count).contains { row in
      let table = Int(rows.tables[rows.tables.count == 1 ? 0 : row])
      let lastTime = store.lines.indices.contains(table) ? store.lines[table].lastTime : .min
      return times[row] < firstRegular || times[row] <= lastTime || lag.holds(for: times[row], after: lastTime)
    }
    lagging?.note(UnsafeBufferPointer(start: times, count: column.count).max() ?? .min)
    withExtendedLifetime(column) {}
    guard isLate else { return }
    try network.announceRows(of: store, now: now)
    store.needsAnnouncing = true
  }

  /// The work that streams owe is done at most so many nanoseconds after its statement, by the clock of expiry.
  private static let owedNanosecondsMax: Int64 = 1_000_000_000

  /// Does the owed work that depends on expiry, at the time of its statements. Called when `now` has been set.
  func settleBeforeExpiry() throws {
    guard now.clampedDifference(network.owedSince) > Self.owedNanosecondsMax, lock.holder.claim == nil else { return }
    let expiring = Set(listedDatabases.filter { $0.retention.keepMilliseconds != nil }.map(\.name))
    let present = now
    now = network.owedSince
    defer { now = present }
    try SeriesSite.whole { try network.settle(expiring: expiring, writes: !isRepeating && !reading.hasBegun, now: now) }
  }
}
