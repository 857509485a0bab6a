import WeirHost
import WeirLog
import WeirRuntime
import WeirTables

// A flush turns heads into segments, merges small segments and drops expired ones. With a home directory a new image
// follows, which names the segments and ends the journal's tail. Until that image is on the disk the old journal has
// all rows, so a crash at any step loses none.
extension SeriesSite {
  /// The extent of a flush.
  enum FlushKind {
    /// Writes the heads that are large.
    case routine
    /// `flush database` and `trim database`: writes every head of that database.
    case whole(SeriesDatabase)
    /// `compact database`: also rewrites its segments with dead rows.
    case compacting(SeriesDatabase)
  }

  var segmentNumbers: Set<Int> {
    Set(databases.lazy.flatMap(\.stores).flatMap(\.segments).map(\.segment.summary.number))
  }

  /// Whether a head is due for a flush. With a journal, the length of that decides.
  func hasFullHead(_ store: RowStore) throws -> Bool { try journal == nil && store.headBytes > headBytesMax() }

  /// Flushes where the journal is long, a head without a journal is full, or a segment has expired. While databases are
  /// claimed, it leaves that to the statement whose claim ends last.
  func flushIfDue(hasFullHead: Bool = false) throws {
    guard !isRepeating, journal?.isRenewing != true else { return }
    guard isFlushDue || hasFullHead || journal?.isLong == true || hasExpiredSegment else { return }
    guard !lock.hasClaims else { return isFlushDue = true }
    do { try flush(.routine) } catch {
      // The statement has succeeded, and its rows are in the journal and the heads. A later one tries again.
      journal?.abandonRenewal()
      (isFlushDue, nextExpiry) = (false, Expiry.removalTime(at: now) + Self.retryNanoseconds)
      reportFlushFailure(error)
    }
  }

  private var hasExpiredSegment: Bool { now >= nextExpiry && Expiry.removalTime(at: now) >= nextExpiry }

  /// Gives one notice for a run of flushes that fail.
  func reportFlushFailure(_ error: any Error) {
    guard !hasReportedFlushFailure else { return }
    hasReportedFlushFailure = true
    let reason = ScriptError(error, at: .none).text
    tell("time-series rows cannot be flushed, so they take more memory and a longer journal: \(reason)")
  }

  private static let retryNanoseconds: Int64 = 60_000_000_000

  /// - Throws: `.io`, `.memory`; no row is lost then.
  func flush(_ kind: FlushKind) throws {
    if isRepeating { return }
    let journal = try journalForWriting()
    try flushHeads(kind)
    guard let journal else { return hasReportedFlushFailure = false }
    // The running renewal has an older snapshot, so the new segments wait for the next image.
    guard !journal.isRenewing else { return try journal.sync() }
    if case .routine = kind { try renew(journal) } else { try rewrite(journal) }
  }

  func flushHeads(_ kind: FlushKind) throws {
    isFlushDue = true
    defer { isFlushDue = false }
    try requireReadableDatabases()
    try SeriesSite.whole {
      do {
        for name in listedDatabases.map({ $0.name }) {
          guard let database = database(name) else { continue }
          try claiming(database) {
            try settleStreams()
            try flush(database, kind)
          }
        }
      } catch {
        if journal?.isRenewing != true { segments.removeUnused(besides: segmentNumbers) }
        throw error
      }
      findNextExpiry()
    }
  }

  private func flush(_ database: SeriesDatabase, _ kind: FlushKind) throws {
    let (isWhole, isThorough) =
      switch kind {
      case .routine: (false, false)
      case .whole(let named): (named === database, false)
      case .compacting(let named): (named === database, named === database)
      }
    let (span, firstTick) = (database.segmentSpan, database.firstTick(now: Expiry.removalTime(at: now)))
    let firstTime = database.precision.stored(firstTick)
    defer { if isWhole { database.hasReportedExpiredRows = false } }
    // A small head is cheaper in the image than in a file of its own.
    let sealedBytesMin = isWhole ? 1 : max(1, try headBytesMax() / 64)
    let (streams, segments, now) = (network.streams, segments, now)
    for store in database.stores {
      let (seals, expires) = (isThorough || store.headBytes >= sealedBytesMin, store.hasRows(before: firstTime))
      guard seals || expires else { continue }
      let readers = streams.filter { $0.source.store === store }
      try lock.released {
        var retained = RetainedTimes()
        for stream in readers {
          if seals { stream.evictClosedWindows() }
          if expires { stream.expireRows(before: firstTick, retaining: &retained, now: now) }
        }
        try store.removeExpiredSegments(before: firstTime, keeping: retained)
        guard seals else { return }
        var hasMerged: Bool
        var passCount = store.segments.count
        repeat {
          hasMerged = try store.thawForMerge(span: span, isThorough: isThorough)
          try store.seal(span: span, from: firstTime, keeping: retained, into: segments)
          passCount -= 1
        } while isThorough && hasMerged && passCount > 0
      }
    }
    database.removedBefore = firstTime
  }

  /// Finds when the clock passes the end of the oldest segment plus `keep`.
  func findNextExpiry() {
    if !lock.hasClaims { nextExpiry = .max }
    for database in listedDatabases where lock.mayTouch(database.name) {
      guard let keep = database.retention.keepMilliseconds else { continue }
      // Earlier segments have only rows that streams retain.
      let ends = database.stores.flatMap(\.segments).map(\.times.upperBound).filter { $0 >= database.removedBefore }
      guard let oldest = ends.min() else { continue }
      let end = database.precision == .milliseconds ? oldest : oldest / 1_000_000
      nextExpiry = min(nextExpiry, min(end + keep + 1, .max / 1_000_000) * 1_000_000)
    }
  }

  /// Notes that the segments of some stores can go once their drop is on the disk.
  func noteDrop(of stores: [RowStore]) {
    droppedHeadBytes += stores.reduce(0) { $0 + $1.headBytes }
    // A stream outlives its source, also that of a virtual table, and replay rebuilds its state from those rows.
    guard network.virtualReaders.isEmpty else { return }
    for store in stores where !network.streams.contains(where: { $0.source.store === store }) {
      segments.noteDropped(store.segments.map(\.segment.summary.number))
      store.segments = []
    }
  }

  /// Removes the segments of dropped tables. That needs no new image, for which a full disk has no room.
  func removeDroppedSegments() {
    guard let journal, !isRepeating, segments.hasDropped, journal.isComplete else { return }
    do {
      try journal.sync()
      try segments.removeDropped()
    } catch {
      // The files go with the next image.
    }
  }

  /// Gives back the room of tables that a statement has dropped.
  func releaseDroppedSegments() {
    removeDroppedSegments()
    guard let journal, !isRepeating else { return }
    defer { segments.makeReserve() }
    guard !journal.isRenewing, !lock.hasClaims, needsImageAfterDrop else { return }
    do {
      do { try renew(journal) } catch let error as KernelError where error.isDiskFull {
        _ = segments.releaseReserve()
        try journal.trim()
        try renew(journal)
      }
    } catch {
      // The drop is in the journal. The remaining files go with the next image.
      journal.abandonRenewal()
    }
  }

  /// Fewer bytes of dropped rows stay in the journal until the next flush.
  private static let droppedHeadBytesMin = 16 << 10

  /// Whether a new image frees segments or most of the journal. A small one also clears the marks of removed segments.
  private var needsImageAfterDrop: Bool {
    let unused = segments.inImage.isEmpty ? [] : segments.inImage.subtracting(segmentNumbers)
    guard !unused.isEmpty || droppedHeadBytes >= Self.droppedHeadBytesMin else { return false }
    guard unused.isSubset(of: segments.removed) else { return true }
    let headBytes = databases.flatMap(\.stores).reduce(0) { $0 + $1.headBytes }
    return headBytes <= droppedHeadBytes || (!unused.isEmpty && headBytes <= Self.waitingBytesMax)
  }
}
