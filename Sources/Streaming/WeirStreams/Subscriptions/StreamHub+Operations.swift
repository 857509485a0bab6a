import WeirHost

extension StreamHub {
  package struct SubscriptionLag: Sendable {
    package let table: String
    package let action: String
    /// The address of a client; empty for a handler in this process.
    package let client: String
    /// The rows that wait to be handled or sent.
    package let rows: Int
    /// The rows on which the handler has failed.
    package let failedRows: Int
  }

  package func subscriptionLags() -> [SubscriptionLag] {
    let (handlers, clients) = monitor.withLock {
      let handlers = subscriptions.map {
        SubscriptionLag(
          table: $0.tableName, action: $0.actionName, client: "", rows: $0.queueDepth(), failedRows: $0.counts.failed)
      }
      return (handlers, publications)
    }
    return handlers
      + clients.map {
        SubscriptionLag(table: $0.tableName, action: $0.actionName, client: $0.address, rows: $0.lagRows, failedRows: 0)
      }
  }

  /// Checks a file if it has the stored offset of a subscription.
  /// - Throws: `.io` when none of its two records is whole.
  package static func verifyOffset(in path: String, on disk: any Disk) throws { try TopicOffset.verify(path, on: disk) }
}
