import WeirRuntime

// The end of a process after a signal: queues drain, unless the next process replays their rows.
extension StreamHub {
  package func willStop() { monitor.withLock { isStopping = true } }

  package func limitToOwedRows() -> [ObjectIdentifier: Int] {
    monitor.withLock {
      for subscription in topics.values where subscription.isReplayed && !subscription.isParked {
        subscription.isParked = true
        schedule.update(subscription)
        monitor.wakeAll()
      }
      return Dictionary(uniqueKeysWithValues: owedRows.map { ($0.queue, $0.count) })
    }
  }

  /// - Precondition: called under the monitor.
  private var owedRows: [(queue: ObjectIdentifier, count: Int, receiver: String)] {
    let handlers = subscriptions.map { (ObjectIdentifier($0), $0.owedRowCount(), "the handler of \($0.topic)") }
    let engines = lanes.filter { $0.pipelineNode.owner == nil }.map {
      (ObjectIdentifier($0), $0.rowCount, $0.role.receiver)
    }
    return (handlers + engines).filter { $0.1 > 0 }
  }

  /// Reports the rows that a stop is about to drop, and makes the exit status say so.
  func reportOwedRows() {
    for owed in monitor.withLock({ isStopping ? owedRows : [] }) {
      retries.hasLostRows.store(true, ordering: .relaxed)
      notifyStop(of: owed.receiver, lostCount: owed.count)
    }
  }
}
