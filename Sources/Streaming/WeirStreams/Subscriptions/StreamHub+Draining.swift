import WeirHost
import WeirRuntime
import WeirTables

// The delivery of queued rows at the end of a session or workspace.
extension StreamHub {
  package func drain(patienceMilliseconds: Int) -> [String] {
    StreamHub.drain([(self, patienceMilliseconds)])[0]
  }

  /// Drains hubs whose handlers may write to each other, as those of the nodes of a cluster do.
  /// - Returns: for each hub, the notices about the rows that are left.
  package static func drain(_ hubs: [(hub: StreamHub, patienceMilliseconds: Int)]) -> [[String]] {
    var working = hubs
    for _ in 0..<drainRoundsMax {
      working.removeAll { hub, patience in
        // After an interruption the notices tell which rows are left.
        do { return try hub.deliver(patience, to: { _ in true }, lanes: { !$0.isIdle }) != nil } catch { return true }
      }
      if working.allSatisfy({ $0.hub.droppedRowNotices.isEmpty }) { break }
    }
    // After an interruption, the next start replays from the last checkpoint.
    for (hub, _) in working { try? hub.awaitCheckpoints(storesOffsets: true) }
    return hubs.map(\.hub.droppedRowNotices)
  }

  /// Rows that go round between hubs would never end.
  private static let drainRoundsMax = 100

  private var droppedRowNotices: [String] {
    monitor.withLock {
      let handlers = subscriptions.map { ($0.unhandledRowCount(), "the handler of \($0.topic)") }
      let engines = lanes.map { lane -> (Int, String) in
        guard case .writer(let table) = lane.role else { return (lane.rowCount, "an output of a dispatch engine") }
        return (lane.rowCount, table)
      }
      return (handlers + engines).filter { $0.0 > 0 }.map { count, receiver in
        "\(count == 1 ? "1 row" : "\(count) rows") for \(receiver) \(count == 1 ? "is" : "are") dropped, because "
          + "the workspace ends; see the setting closeWaitSeconds"
      }
    }
  }

  /// Waits until the rows of a session have passed all handlers, also those that wait for a batch. Then it waits for
  /// the rows that are queued for the subscriptions that the session observes.
  /// - Parameter patienceMilliseconds: the longest time without progress.
  /// - Throws: `.runtime` when a handler makes no progress; `.value` within a handler; `.interrupted`.
  package func deliverLastRows(of owner: RowOrigin, patienceMilliseconds: Int) throws {
    var stuck = try deliver(patienceMilliseconds, to: { $0.hasRows(of: owner) }, lanes: { $0.hasRows(of: owner) })
    if stuck == nil {
      let end = monitor.withLock { nextArrival() }
      // The owed rows are a fixed set, so each handled row is progress, also while other writers lengthen the queue.
      stuck = try deliver(
        patienceMilliseconds, to: { $0.endObserver?.owner === owner && $0.hasRows(before: end) }, lanes: { _ in false },
        depth: { Int.max - $0.counts.processed })
    }
    if let stuck { throw KernelError(.runtime, "\(stuck) made no progress; see the setting closeWaitSeconds") }
  }

  /// Flushes for as long as some queues have rows that are owed, and one of these queues gets shorter.
  /// - Parameter depth: a positive number that falls when a subscription makes progress.
  /// - Returns: the name of a receiver that has not got its rows; nil when all have.
  /// - Throws: as `flush`.
  private func deliver(
    _ patienceMilliseconds: Int, to isOwed: @escaping (Subscription) -> Bool,
    lanes isLaneOwed: @escaping (DispatchLane) -> Bool,
    depth: @escaping (Subscription) -> Int = { $0.unhandledRowCount() }
  ) throws -> String? {
    func queueDepths() -> [ObjectIdentifier: Int] {
      var depths: [ObjectIdentifier: Int] = [:]
      for subscription in topics.values where !subscription.hasReader && isOwed(subscription) {
        depths[ObjectIdentifier(subscription)] = depth(subscription)
      }
      for lane in lanes where isLaneOwed(lane) { depths[ObjectIdentifier(lane)] = lane.rowCount }
      return depths
    }
    var depths = monitor.withLock { queueDepths() }
    guard !depths.isEmpty else { return nil }
    var deadline = Deadline(milliseconds: patienceMilliseconds)
    var stuck: String?
    func isOver() -> Bool {
      guard stuck == nil, schedule.contains(where: isOwed) || lanes.contains(where: isLaneOwed) else { return true }
      guard deadline.isOver else { return false }
      // Progress is a shorter queue, not a handled row: a handler that feeds itself would never end.
      let earlier = exchange(&depths, with: queueDepths())
      deadline = Deadline(milliseconds: patienceMilliseconds)
      if earlier.contains(where: { depths[$0.key, default: 0] < $0.value }) { return false }
      let handler = subscriptions.first { !$0.hasReader && isOwed($0) }
      stuck = handler.map { "the handler of \($0.topic)" } ?? "an output of a dispatch engine"
      return true
    }
    try flush(nil, givesUp: isOver)
    return stuck
  }
}
