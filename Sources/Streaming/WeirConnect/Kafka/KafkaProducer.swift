import WeirHost
import WeirRuntime
import WeirTables

/// The value of `kafka::producer`. After its last reference, the client still sends the queued messages.
final class KafkaProducer: SessionlessObject, TextRepresentable {
  let client: KafkaClient

  /// The time for which `flush` waits while no message gets a report, as in the vendor's plug-in.
  private static let flushMilliseconds: Int = 60_000

  init(_ client: KafkaClient) { self.client = client }
  deinit { client.close() }

  var displayText: String { "<kafka producer \(client.settings.brokers[0])>" }
  func copiedForAssignment() -> Cell { Cell(object: self, kind: .resource) }

  /// Queues a message. While the library's queue is full, it waits.
  /// - Parameter partition: -1 for the one that the key gives.
  func send(_ payload: [UInt8], key: [UInt8], to topic: String, partition: Int32) throws {
    let (library, handle): (KafkaLibrary, KafkaLibrary.Handle) = (client.library, try client.topic(topic))
    var wasEmpty: Bool = false
    while true {
      try Interruption.check()
      let code: Int32 = key.withUnsafeBytes { key in
        // The flag `RD_KAFKA_MSG_F_COPY` makes the library copy the payload.
        library.produce(
          handle, partition, 2, payload, payload.count, key.isEmpty ? nil : key.baseAddress, key.count, nil)
          == 0 ? 0 : library.lastError()
      }
      guard code != 0 else { return }
      // A message that does not fit into an empty queue never will.
      let isEmpty: Bool = library.queueLength(client.handle) == 0
      guard code == KafkaLibrary.Code.queueFull, !(wasEmpty && isEmpty) else {
        throw KernelError(.io, "a message to '\(topic)' is not sent: \(library.text(of: code))")
      }
      wasEmpty = isEmpty
      _ = library.poll(client.handle, 10)
    }
  }

  /// Waits for the report of each queued message.
  /// - Throws: `.io` if a delivery has failed since the last call, or the brokers do not answer.
  func flush() throws {
    let library: KafkaLibrary = client.library
    var (deadline, count): (Deadline, Int32) = (.never, .max)
    while library.flush(client.handle, Int32(KafkaClient.stepMilliseconds / 2)) != 0 {
      try Interruption.check()
      if case let left = library.queueLength(client.handle), left < count {
        (deadline, count) = (Deadline(milliseconds: Self.flushMilliseconds), left)
      }
      if deadline.isOver { throw KernelError(.io, "the brokers have not confirmed \(count) messages for a minute") }
    }
    guard let failure = client.context.events.takeUndelivered() else { return }
    client.context.events.awaitReports(until: Deadline(milliseconds: 1000))
    throw failure
  }
}
