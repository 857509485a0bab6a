import Synchronization
import WeirHost
import WeirRunning
import WeirRuntime

// The order on disk: source rows, then entries, then results, and then the offset of a subscription.
extension PipelineJournal {
  private var part: RetryScheduler.Part { RetryScheduler.Part(.checkpoint, name, of: self) }

  var hasWork: Bool { isWanted || state.withLock { !$0.receipts.isEmpty || $0.hasPassedAnswers } }

  /// Does what needs no wait for a queue. Called by the thread of the `JournalWriter`.
  /// - Returns: false after a failure.
  func work(isHurried: Bool) -> Bool {
    var failure: KernelError?
    do {
      try writing.withLock {
        guard !isClosed else { return }
        try writeEntries(isHurried: isHurried)
      }
    } catch { failure = KernelError(converting: error) }
    guard !isFenced else { return false }
    for table in state.withLock({ $0.queued }) { table.queue?.noteJournal(self, failure: failure) }
    do {
      try writing.withLock {
        guard !isClosed, failure == nil else { return }
        try releaseReceipts(isHurried: isHurried)
        try dropFiles()
        if writer.isSimulated || nextErasure?.isOver != false { try erasePassedAnswers() }
      }
    } catch { failure = KernelError(converting: error) }
    let hasFailedBefore: Bool = state.withLock { own in
      if failure != nil { own.failureCount += 1 }
      return exchange(&own.failure, with: failure) != nil
    }
    if let failure, !isFenced {
      let report: String = "the journal of \(name) is not written: \(failure.text)"
      writer.retries.noteFailure(of: part, report, shortage: .of(failure)) { [self] in
        _ = writer.wake(self, isHurried: true)
      }
    } else if hasFailedBefore {
      writer.retries.noteSuccess(of: part)
    }
    return failure == nil
  }

  /// Removes the files of a former writer.
  func removeOutdatedFiles() throws {
    try writing.withLock {
      if isOutdated { try files.remove() }
      isOutdated = false
    }
  }

  private func writeEntries(isHurried: Bool) throws {
    guard isWanted else { return }
    let (sources, unsynced) = state.withLock { own in
      own.firstAnswer = min(own.firstAnswer, own.pending.first { $0.kind == .answer }?.reach ?? .max)
      taken += exchange(&own.pending, with: [])
      own.hasTakenEntries = true
      return (own.sources, own.unsynced)
    }
    var count: Int = taken.count
    for (key, source) in sources {
      // A graph computes the rows of its own buffers again.
      let end: Int = try source.queue?.writtenEnd(besides: isOfSubscription ? nil : self, writer, isHurried) ?? .max
      if end < .max, let index = taken[..<count].firstIndex(where: { $0.key == key && $0.offsets.upperBound > end }) {
        // The turns of a round follow its first entry, and are written with it.
        count = taken[index].kind == .turns ? index - 1 : index
      }
    }
    guard count > 0 else { return }
    for (key, source) in sources {
      guard let last = taken[..<count].last(where: { $0.kind.hasOffsets && $0.key == key }) else { continue }
      try source.files.sync(before: last.offsets.upperBound)
    }
    for table in unsynced { try table.sync() }
    try removeOutdatedFiles()
    try files.append(taken[..<count], of: id)
    hasLongFiles.store(files.isLong, ordering: .relaxed)
    taken.removeFirst(count)
    state.withLock { own in
      syncedEntry.add(count, ordering: .releasing)
      own.hasTakenEntries = !taken.isEmpty
    }
  }

  private func releaseReceipts(isHurried: Bool) throws {
    if goal == nil, let (number, tables) = sealReceipts() {
      goal = (number, tables.map { ($0, $0.queue?.queuedEnd ?? 0) })
    }
    guard let (number, ends) = goal else { return }
    for (table, offset) in ends where try table.queue?.writtenEnd(besides: nil, writer, isHurried) ?? .max < offset {
      return
    }
    for (table, _) in ends { try table.files.sync() }
    goal = nil
    try release(through: number)
    writer.noteNews()
  }

  /// - Returns: the number of the last receipt, and the tables with queues; nil without a receipt.
  private func sealReceipts() -> (Int, [TablePersistence])? {
    state.withLock { own in
      own.isHolding = false
      return own.receipts.isEmpty ? nil : (own.receiptCount, own.queued)
    }
  }

  private func release(through number: Int) throws {
    for table in state.withLock({ $0.unsynced }) { try table.sync() }
    let receipts: [SubscriptionProgress.Receipt] = state.withLock { own in
      defer { own.receipts.removeAll { $0.number <= number } }
      return own.receipts.filter { $0.number <= number }.map(\.receipt)
    }
    guard !receipts.isEmpty else { return }
    defer { writer.didStoreOffsets() }
    // Only the oldest one stores an offset, so the others are released even if that fails.
    for receipt in receipts.reversed() { try receipt.release() }
  }

  private func dropFiles() throws {
    guard files.isLong else { return }
    let passed: Int = state.withLock { $0.passed }
    try syncCheckpoint?()
    try files.drop(through: passed)
    hasLongFiles.store(files.isLong, ordering: .relaxed)
  }

  // MARK: Other tasks

  /// Returns when the results so far are durable, and a subscription has stored their offset.
  /// - Throws: `.io`, `.interrupted`
  func settle() throws {
    let number: Int = sealReceipts()?.0 ?? 0
    for table in state.withLock({ $0.queued }) { try table.makeDurable() }
    try writing.withLock { try release(through: number) }
  }

  /// As `settle`, but a failure of the disk only keeps the offset back. The scheduler of retries reports it.
  /// - Throws: `.interrupted`
  func settleIfPossible(syncsOffset: Bool = false) throws {
    do {
      if state.withLock({ !$0.receipts.isEmpty }) { try settle() }
      if syncsOffset { try writing.withLock { try syncCheckpoint?() } }
    } catch  where FailureClass(of: error) != .stop(.interruption) {}
  }

  /// Lets the results that wait go to their tables, and ends the use of the files.
  /// - Throws: `.io`, `.interrupted`. The writer's thread then goes on trying.
  package func close() throws {
    if !isFenced { try sync(through: wantedEntry.load(ordering: .sequentiallyConsistent)) }
    try eraseAnswers()
    abandon()
  }

  /// Ends the use of the files. Results that still wait are written without their entries, and store no offset.
  func abandon() {
    // A node may crash within an event of its cluster, for which a write to a fenced disk is waiting.
    if !isFenced {
      writing.withLock {
        isClosed = true
        files.close()
        syncCheckpoint = nil
        goal = nil
      }
    }
    syncedEntry.store(.max / 2, ordering: .releasing)
    state.withLock { $0.firstAnswer = .max }
    forgetReceipts()
    for table in state.withLock({ $0.queued }) { table.queue?.noteJournal(self, failure: nil) }
    writer.retries.cancel(part)
    writer.remove(self)
  }

  /// Lets a subscription end although its last offset cannot be stored.
  func forgetReceipts() {
    for (_, receipt) in state.withLock({ exchange(&$0.receipts, with: []) }) {
      receipt.progress.pause()
      // The offsets are paused, so a release stores none, and cannot fail.
      try? receipt.release()
    }
  }
}
