import WeirHost
import WeirRuntime
import WeirStreams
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
  func send(_ message: OutgoingMessage) throws {
    let (library, topic): (KafkaLibrary, String) = (client.library, message.topic)
    if let sends = PendingSends.ofTask {
      // No attempt would send it, and it would hold up all later messages. A record adds a few bytes to each field.
      let bytesMax: Int = client.settings.values["message.max.bytes"].flatMap { Int($0) } ?? 1_000_000
      guard message.byteCount + 36 + 10 * message.headers.count <= bytesMax else {
        throw KernelError.value("a message to '\(topic)' is too large for message.max.bytes")
      }
      return try client.context.outbox.add(message, of: sends, by: client)
    }
    var wasEmpty: Bool = false
    while true {
      try Interruption.check()
      let code: Int32 = message.send(by: client)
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
    // A wait would hold up the other branches of a graph, and the outbox lets no offset pass its messages.
    guard PendingSends.ofTask == nil else { return try client.context.outbox.flushBriefly() }
    var (deadline, count): (Deadline, Int) = (.never, .max)
    while !client.flush(milliseconds: Int32(KafkaClient.stepMilliseconds / 2)) {
      try Interruption.check()
      if case let left = client.unconfirmedCount, left < count {
        (deadline, count) = (Deadline(milliseconds: Self.flushMilliseconds), left)
      }
      guard deadline.isOver else { continue }
      throw KernelError(
        .io, client.context.health.explained("the brokers have not confirmed \(count) messages for a minute"))
    }
    guard let failure = client.context.events.takeUndelivered() else { return }
    client.context.events.awaitReports(until: Deadline(milliseconds: 1000))
    throw failure
  }
}
