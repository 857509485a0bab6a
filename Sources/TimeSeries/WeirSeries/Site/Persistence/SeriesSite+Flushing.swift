import WeirHost
import WeirLog
import WeirRuntime
import WeirTables

// A flush turns heads into segments, merges small segments and drops expired ones. `beginFlush` copies the stores under
// the lock. `complete` writes the segments and an image of that instant without it, while statements go on. The image
// and the records since then replace the journal. Until that file is on the disk the old journal has all rows, so a
// crash at any step loses none.
extension SeriesSite {
  var segmentNumbers: Set<Int> {
    Set(databases.lazy.flatMap(\.stores).flatMap(\.segments).map(\.segment.summary.number))
  }

  // MARK: Automatic flushes

  /// Whether the heads or the journal have outgrown their budget. While a flush runs, they have one more budget.
  var isFull: Bool { flushes.heads.bytes > headBytesDue || journal?.isLong == true }

  private var hasExpiredSegment: Bool { now >= nextExpiry && Expiry.removalTime(at: now) >= nextExpiry }

  /// Starts a flush where the heads or the journal are full, or a segment has expired. While databases are claimed, it
  /// leaves that to the statement whose claim ends last.
  func flushIfDue() throws {
    guard !isRepeating else { return }
    if headBytesDue == 0 { headBytesDue = try headBytesMax() }
    if !flushes.isRunning, isFlushDue || isFull || hasExpiredSegment {
      guard !lock.hasClaims else { return isFlushDue = true }
      startFlush()
    }
    // The second budget begins only when the flush has been prepared.
    if flushes.isRunning, !isFlushDue, isFull { _ = lock.deferUntilRelease(flushes.waitForDisk) }
  }

  private func startFlush() {
    let job: FlushJob
    do {
      try journalForWriting()
      job = try beginFlush(.routine)
    } catch { return noteFlushFailure(error) }
    if job.byteCount >= Self.backgroundBytesMin {
      do { return try flushes.runInBackground { [weak self] in self?.runAutomatic(job) } } catch {
        site.notifyOnce(["a statement has to write a flush by itself: \(ScriptError(error, at: .none).text)"])
      }
    }
    // No weak capture: where Swift 6.3 inlines a closure with one, it destroys the reference before the call.
    let inPlace = { [self] in
      runAutomatic(job)
      flushes.end()
    }
    if !lock.deferUntilRelease(comesFirst: true, inPlace) { inPlace() }
  }

  private func runAutomatic(_ job: FlushJob) {
    do { try run(job, isAutomatic: true) } catch {
      // `run` has reported it.
    }
  }

  /// A smaller flush is written by the statement that has started it, after that has released the lock.
  private static let backgroundBytesMin = 1_000_000

  /// The statement has succeeded, and its rows are in the journal and the heads. A later one tries again.
  private func noteFlushFailure(_ error: any Error) {
    journal?.abandonRenewal()
    (isFlushDue, nextExpiry) = (false, Expiry.removalTime(at: now) + Self.retryNanoseconds)
    headBytesDue = max(headBytesDue, flushes.heads.bytes + flushes.heads.bytes / 8)
    flushes.failureCount.add(1, ordering: .relaxed)
    // A run of failures gets one notice.
    guard !hasReportedFlushFailure else { return }
    hasReportedFlushFailure = true
    let reason = ScriptError(error, at: .none).text
    tell("time-series rows cannot be flushed, so they take more memory and a longer journal: \(reason)")
  }

  private static let retryNanoseconds: Int64 = 60_000_000_000

  // MARK: Statements

  /// `flush database`, `trim database` and `compact database`. It returns when the result is on the disk.
  /// - Throws: `.io`, `.memory`; no row is lost then.
  func flush(_ database: String, compacts: Bool) throws {
    let kind: FlushKind = compacts ? .compacting(database) : .whole(database)
    let removedCount: Int = lock.withLock { segments.removed.count }
    do { guard try flush(kind), compacts else { return } } catch  where ErrorCause.of(error) == .diskFull {
      // The failed flush may have removed expired segments.
      guard lock.withLock({ segments.removed.count }) > removedCount else { throw error }
      guard try flush(kind), compacts else { return }
    }
    let end = lock.withLock { segments.endNumber }
    while try flush(.merging(database, below: end)) { try Interruption.check() }
  }

  /// - Returns: false when there was nothing to do.
  private func flush(_ kind: FlushKind) throws -> Bool {
    while true {
      var outcome: Result<Bool, any Error>? = .success(false)
      try withLock(on: .all) {
        // Another process owns the files of a home that is only read.
        guard !isRepeating, !reading.hasBegun, !(site.settings.isReadOnly && hasHome) else { return }
        let journal = try journalForWriting()
        if flushes.isRunning {
          // A statement within another keeps the lock, which the running flush needs. It can only sync its rows.
          if lock.deferUntilRelease(flushes.wait) { outcome = nil } else { try journal?.sync() }
          return
        }
        if case .merging(let name, let end) = kind, !hasMerges(in: name, below: end) { return }
        let job = try beginFlush(kind)
        let work = { [self] in outcome = Result { try complete(job) }.map { true } }
        if !lock.deferUntilRelease(comesFirst: true, work) { work() }
      }
      if let outcome { return try outcome.get() }
    }
  }

  // MARK: Writing

  /// Writes a flush, and installs its result. It takes the lock only for short steps.
  /// - Throws: `.io`, `.memory`; no row is lost then.
  func complete(_ job: FlushJob) throws {
    defer { flushes.end() }
    try run(job, isAutomatic: false)
  }

  private func run(_ job: FlushJob, isAutomatic: Bool) throws {
    defer { job.renewal = nil }
    let write: () throws -> Void = { try SeriesSite.whole { try self.write(job) } }
    do { if job.freesSpace { try freeingSpace(leavesHalf: true, write) } else { try write() } } catch {
      betweenStatements {
        job.end()
        job.renewal?.journal.abandonRenewal()
        segments.removeUnused(besides: segmentNumbers)
        if ErrorCause.of(error) == .diskFull, !job.expiredSegments.isEmpty {
          segments.noteDropped(job.expiredSegments)
          removeDroppedSegments()
        }
        headBytesDue = job.headBytesDue
        if isAutomatic { noteFlushFailure(error) }
      }
      throw error
    }
  }

  private func write(_ job: FlushJob) throws {
    try job.writeSegments()
    guard let (journal, image) = job.renewal else {
      return try betweenStatements {
        try install(job)
        hasReportedFlushFailure = false
      }
    }
    let drafted = Result { try SeriesJournal.draft(in: journal.directory, journal.disk, tell: tell, image.write) }
    // The segments free memory even without an image.
    let records = try betweenStatements {
      try install(job)
      return journal.takeRecordsForDraft()
    }
    let draft = try drafted.get()
    let (imageBytes, named) = (draft.byteCount, image.segmentNumbers)
    for record in records { try record.withUnsafeBytes { try draft.append($0) } }
    try draft.sync()
    let (number, superseded, used, end) = try betweenStatements {
      try journal.finishRenewal(draft, imageBytes: imageBytes)
      hasReportedFlushFailure = false
      droppedHeadBytes = max(0, droppedHeadBytes - job.droppedHeadBytes)
      let superseded = segments.noteImage(naming: named)
      let used = segments.inImage.subtracting(superseded).union(segmentNumbers)
      return (journal.number, superseded, used, segments.endNumber)
    }
    guard journal.removeFiles(before: number) else { return }
    job.directory.removeFiles(in: 0..<end, besides: used)
    lock.withLock {
      // A repair may have replaced the journal again.
      guard journal.number == number else { return }
      journal.noteDurableName()
      segments.forget(superseded)
      segments.makeReserve()
    }
  }

  private func install(_ job: FlushJob) throws {
    try job.install()
    job.end()
    headBytesDue = job.headBytesDue
    findNextExpiry()
  }

  /// Runs a step of a flush under the lock, when no database is claimed.
  private func betweenStatements<Value>(_ step: () throws -> Value) rethrows -> Value {
    let done = try lock.withLock { () throws -> Value? in lock.hasClaims ? nil : .some(try step()) }
    if let done { return done }
    flushes.setHeldUp(true)
    defer { flushes.setHeldUp(false) }
    return try lock.withLock(on: .all, step)
  }

  // MARK: Expiry and drops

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
    for store in stores { store.detach() }
    // A stream outlives its source, also that of a virtual table, and replay rebuilds its state from those rows.
    guard network.virtualReaders.isEmpty else { return }
    for store in stores where !network.streams.contains(where: { $0.source.store === store }) {
      // Replay may need a shared file for the other tables of its database.
      let isAlone = !isListed(store.database)
      segments.noteDropped(store.segments.map(\.segment.summary).filter { $0.share == nil || isAlone }.map(\.number))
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
    guard !flushes.isRunning else {
      // The image of that flush still has the tables.
      guard segments.hasDropped || droppedHeadBytes >= Self.droppedHeadBytesMin else { return }
      _ = lock.deferUntilRelease { [self] in
        flushes.wait()
        lock.withLock { if !flushes.isRunning { releaseDroppedSegments() } }
      }
      return
    }
    guard !lock.hasClaims, needsImageAfterDrop else { return }
    guard flushes.heads.bytes <= Self.rewrittenBytesMax else { return startFlush() }
    do {
      do { try rewrite(journal) } catch let error as KernelError where error.cause == .diskFull {
        try freeingSpace(leavesHalf: false) {
          segments.releaseReserve()
          try journal.trim()
          try rewrite(journal)
        }
      }
    } catch {
      // The drop is in the journal. The remaining files go with the next image.
    }
  }

  /// With more bytes in heads, the image after a drop comes with a flush.
  private static let rewrittenBytesMax = 4 << 20

  /// Fewer bytes of dropped rows stay in the journal until the next flush.
  private static let droppedHeadBytesMin = 16 << 10

  /// Whether a new image frees segments or most of the journal. A small one also clears the marks of removed segments.
  private var needsImageAfterDrop: Bool {
    let unused = segments.inImage.isEmpty ? [] : segments.inImage.subtracting(segmentNumbers)
    guard !unused.isEmpty || droppedHeadBytes >= Self.droppedHeadBytesMin else { return false }
    guard unused.isSubset(of: segments.removed) else { return true }
    let headBytes = flushes.heads.bytes
    return headBytes <= droppedHeadBytes || (!unused.isEmpty && headBytes <= Self.rewrittenBytesMax)
  }
}
