/// The figures of a Kafka job or an MQTT subscription for `/metrics`.
package struct FeedFigures {
  package let name: String
  /// False while it cannot read or write, and after its end.
  package let isRunning: Bool
  /// The messages that are not in the table yet.
  package let waiting: Int
  package let processed: Int
  package let failed: Int
  /// The messages that it has not got from the broker, or that its handler has not got.
  package let lost: Int

  package init(_ name: String, isRunning: Bool, waiting: Int, processed: Int, failed: Int, lost: Int) {
    self.name = name
    self.isRunning = isRunning
    self.waiting = waiting
    self.processed = processed
    self.failed = failed
    self.lost = lost
  }
}
