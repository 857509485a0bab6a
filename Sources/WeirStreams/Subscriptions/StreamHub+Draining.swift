import WeirHost

// The delivery of queued rows at the end of a workspace.
extension StreamHub {
  package func drain(patienceMilliseconds: Int) -> [String] {
    var depths = monitor.withLock { queueDepths() }
    var deadline = Deadline(milliseconds: patienceMilliseconds)
    // Progress is a shorter queue, not a handled row: a handler that feeds itself would never end.
    func isStuck() -> Bool {
      guard deadline.isOver else { return false }
      let earlier = depths
      depths = queueDepths()
      deadline = Deadline(milliseconds: patienceMilliseconds)
      return !earlier.contains { depths[$0.key, default: 0] < $0.value }
    }
    // After an interruption the notices tell which rows are left.
    try? flush(nil, givesUp: isStuck)
    return monitor.withLock {
      let handlers = subscriptions.map { ($0.unhandledRowCount(), "the handler of \($0.topic)") }
      let engines = lanes.map { ($0.rowCount, "an output of a dispatch engine") }
      return (handlers + engines).filter { $0.0 > 0 }.map { count, receiver in
        "\(count == 1 ? "1 row" : "\(count) rows") for \(receiver) \(count == 1 ? "is" : "are") dropped, because "
          + "the workspace ends; see the setting closeWaitSeconds"
      }
    }
  }

  /// - Precondition: called under the monitor.
  private func queueDepths() -> [ObjectIdentifier: Int] {
    var depths: [ObjectIdentifier: Int] = [:]
    for subscription in subscriptions { depths[ObjectIdentifier(subscription)] = subscription.unhandledRowCount() }
    for lane in lanes { depths[ObjectIdentifier(lane)] = lane.rowCount }
    return depths
  }
}
