import WeirHost
import WeirRuntime
import WeirTables

// Statements that wait for handlers.
extension StreamHub {
  /// - Parameters:
  ///   - looksAtClock: whether `isOver` may become true though no handler has returned.
  ///   - isOver: called under the monitor.
  /// - Throws: `.interrupted` when the statement is to stop.
  func wait(looksAtClock: Bool, until isOver: () -> Bool) throws {
    try monitor.withLock {
      // A handler of a few rows ends sooner than a thread wakes.
      if isOver() { return }
      waiterCount += 1
      defer { waiterCount -= 1 }
      if workers.contains(where: \.isResting) { monitor.wakeAll() }
      let end = now + StreamHub.spinNanoseconds
      while now < end, monitor.spin(nanoseconds: StreamHub.spinNanoseconds) { if isOver() { return } }
      while !isOver() {
        let deadline = looksAtClock ? Deadline(milliseconds: Int(StreamHub.patienceNanoseconds / 1_000_000)) : .never
        try Interruption.explaining { () throws(WaitFailure) in
          try monitor.waitInterruptibly(for: "the handlers of subscriptions", until: deadline)
        }
      }
    }
  }

  /// Waits until the handlers have got the rows that the calling session appended, also those that handlers have
  /// appended for them. Not waited for: rows of other sessions and of running jobs, rows that wait for others, and a
  /// handler that takes longer than a second.
  package func settle() throws {
    guard let owner = RowOrigin.current, StreamWorker.current.value == nil,
      monitor.withLock({ !isSettled(for: owner) && !lanes.contains(where: \.isThisTask) })
    else { return }
    try wait(looksAtClock: true) { isSettled(for: owner) }
  }

  private func isSettled(for owner: RowOrigin) -> Bool {
    func isSlow(since start: Int64?) -> Bool { start.map { now - $0 >= StreamHub.patienceNanoseconds } ?? false }
    return lanes.allSatisfy { !$0.hasRows(of: owner) || isSlow(since: $0.busySince) }
      && !schedule.contains {
        $0.hasWork(for: owner) && !isSlow(since: ($0.server ?? $0.worker).busySince)
          && !isSlow(since: $0.pipelineNode.pipeline?.hold?.start)
      }
      && replays.allSatisfy { $0.endTime == nil || $0.origin?.belongs(to: owner) != true || isSlow(since: $0.endTime) }
      && pipelines.runs.allSatisfy { $0.origin?.belongs(to: owner) != true || isSlow(since: $0.start) }
  }

  /// Hands over all rows, also those that wait for others, and returns when the handlers have returned.
  /// - Parameters:
  ///   - topic: nil for all subscriptions.
  ///   - isAnnounced: whether a line names the handlers that take longer than some seconds.
  ///   - givesUp: ends the wait for all subscriptions early. Called under the monitor, at least once a second.
  /// - Throws: `.value` from within a handler, which would wait for itself; `.memory` or `.io` in a long shortage.
  func flush(_ topic: String?, isAnnounced: Bool = false, givesUp: (() -> Bool)? = nil) throws {
    guard StreamWorker.current.value == nil, !monitor.withLock({ lanes.contains(where: \.isThisTask) }) else {
      throw KernelError.value("a handler cannot wait for the rows of subscriptions")
    }
    let remotes = monitor.withLock { site?.network == nil ? [] : subscriptions.compactMap(\.remote) }
    for remote in remotes { remote.fetch() }
    if topic == nil { advanceReplays(isFlushing: true) }
    retryWaitingRows()
    if isSynchronous { deliverHere(isFlushing: true, givesUp: givesUp) }
    monitor.withLock {
      schedule.flusherCount += 1
      // A writer that waits for its rows can as well compute them.
      for worker in workers { worker.quickCount = 0 }
      // A worker that is woken for nothing would take the next row from its writer.
      if !lanes.isEmpty || !replays.isEmpty || schedule.contains(where: { $0.isBusy || $0.hasWork(isFlushing: true) }) {
        retryWrites()
      }
    }
    defer { monitor.withLock { schedule.flusherCount -= 1 } }
    var noticeTime = isAnnounced ? now + StreamHub.noticeNanoseconds : .max
    var shortage: KernelError?
    // The script may just have ended a shortage, which the step has yet to notice.
    let shortageTime: Int64 = givesUp == nil ? now + StreamHub.patienceNanoseconds : .max
    try wait(looksAtClock: isAnnounced || givesUp != nil) {
      if now >= shortageTime { shortage = overdueShortage }
      if shortage != nil || givesUp?() == true { return true }
      func isAtWork(_ subscription: Subscription) -> Bool {
        subscription.isBusy || subscription.hasWork(isFlushing: true)
      }
      if replays.contains(where: { $0.endTime != nil }) { return false }
      if let topic { return topics[topic].map(isAtWork) != true }
      guard schedule.contains(where: isAtWork) else { return lanes.allSatisfy(\.isIdle) }
      if now >= noticeTime {
        noticeTime = .max
        announce(subscriptions.filter(isAtWork))
      }
      return false
    }
    if let shortage { throw shortage }
  }

  private static let spinNanoseconds: Int64 = 40_000
  private static let noticeNanoseconds: Int64 = 3_000_000_000

  private func announce(_ busy: [Subscription]) {
    let which = busy.count == 1 ? "the handler of \(busy[0].topic)" : "the handlers of \(busy.count) subscriptions"
    notify("weir: waiting for \(which) to end; Ctrl-C stops it")
  }

  package func finish(isWanted: Bool) -> [ScriptError] {
    defer {
      reportOwedRows()
      unsubscribeAll()
      let lanes: [DispatchLane] = monitor.withLock { self.lanes }
      close(lanes)
      for lane in lanes { lane.cancellation.request() }
    }
    if isWanted {
      // Ctrl-C ends the waiting, and with it the subscriptions.
      do {
        try flush(nil, isAnnounced: true)
        try awaitCheckpoints(storesOffsets: true)
        try flush(nil)
      } catch { return [ScriptError(error, at: .none)] }
    }
    return monitor.withLock {
      finalFailures = exchange(&unreadFailures, with: [:]).sorted { $0.key < $1.key }.map(\.value)
      return finalFailures
    }
  }

  /// The failures of handlers among the errors with which the services of the site have just finished.
  package var failuresAtFinish: [ScriptError] { monitor.withLock { finalFailures } }

  /// Ends the subscriptions of a table whose name another one takes: a script that is run again subscribes again.
  package func willReplace(_ name: String) throws {
    endPublications(of: name, because: "Another table is shared as '\(name)'.")
    let ended = monitor.withLock { (actions[name] ?? [:]).values.joined().sorted { $0.number < $1.number } }
    guard !ended.isEmpty else { return }
    for topic in ended.map(\.topic) where try unsubscribe(topic, because: "another table is shared as '\(name)'") {
      _ = try removeOffset(of: topic)
    }
    notify("weir: another table is shared as '\(name)': the subscriptions to the former one have ended")
  }

  package func checkRemoval(of name: String) throws {
    guard hasSubscribers(name) else { return }
    throw KernelError.value(
      "To undefine the shared stream table '\(name)', first cancel all subscriptions to it. RefId: S03000")
  }
}
