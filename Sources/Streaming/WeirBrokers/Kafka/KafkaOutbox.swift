import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

/// The messages of one producer that come from stream graphs and from parts with stored offsets. It sends them until
/// the brokers confirm them, so the part need not wait.
///
/// After a failure it sends the oldest message alone, and then all later ones again, which keeps their order.
final class KafkaOutbox: PendingSends.Sender, @unchecked Sendable {
  // Unchecked: the monitor guards the variables.
  private final class Entry {
    let message: OutgoingMessage
    let send: PendingSends.Send
    /// `producerFlush` waits for the message until this time.
    let patience: Deadline = Deadline(milliseconds: 1000)
    var isConfirmed: Bool = false

    init(_ message: OutgoingMessage, _ send: PendingSends.Send) {
      self.message = message
      self.send = send
    }
  }

  private let health: KafkaHealth
  private let monitor: Monitor = Monitor()
  private var entries: ArraySlice<Entry> = []
  private var byteCount: Int = 0
  /// The tag of the first entry.
  private var firstTag: Int = 1
  /// The number of first entries that the library has got, and the number of those without a report.
  private var sentCount: Int = 0
  private var unreportedCount: Int = 0
  /// Set from a failure until the next attempt.
  private var retryTime: Deadline?
  /// The last failure, until the oldest message is confirmed.
  private var failure: (topic: String, reason: String)?

  private static let countMax: Int = 1_000_000
  private static let bytesMax: Int = 256 << 20
  private static let pauseMilliseconds: Int = 500

  init(_ health: KafkaHealth) { self.health = health }

  var count: Int { monitor.withLock { entries.count } }
  var obstacle: String {
    monitor.withLock { failure }.map { "a message to '\($0.topic)' was not delivered: \($0.reason)" } ?? silence
  }

  private var silence: String { health.explained("no broker has answered") }

  /// Waits while it is full.
  /// - Throws: `.interrupted`
  func add(_ message: OutgoingMessage, of sends: PendingSends, by client: KafkaClient) throws {
    try monitor.withLock {
      while entries.count >= Self.countMax || byteCount >= Self.bytesMax { try wait(until: .never) }
      entries.append(Entry(message, sends.begin(by: self)))
      byteCount += message.byteCount
    }
    send(by: client)
  }

  /// Waits for the confirmations, unless a message has waited for a second already.
  /// - Throws: `.interrupted`
  func flushBriefly() throws {
    try monitor.withLock {
      while let oldest = entries.first, !oldest.patience.isOver { try wait(until: oldest.patience) }
    }
  }

  private func wait(until deadline: Deadline) throws {
    try Interruption.explaining { () throws(WaitFailure) in
      try monitor.waitInterruptibly(for: "a broker", until: deadline)
    }
  }

  /// Hands the library the messages that are due.
  func send(by client: KafkaClient) {
    monitor.withLock {
      if let retryTime {
        guard retryTime.isOver, unreportedCount == 0 else { return }
        for entry in entries.prefix(sentCount) { entry.isConfirmed = false }
        sentCount = 0
        self.retryTime = nil
      }
      while sentCount < min(entries.count, failure == nil ? .max : 1) {
        let message: OutgoingMessage = entries[entries.startIndex + sentCount].message
        let code: Int32 = message.send(by: client, tag: firstTag + sentCount)
        guard code != KafkaLibrary.Code.queueFull else { return }
        guard code == 0 else { return fail(message.topic, code, client.context) }
        sentCount += 1
        unreportedCount += 1
      }
    }
  }

  private func fail(_ topic: String, _ code: Int32, _ context: KafkaClient.Context) {
    guard retryTime == nil else { return }
    let reason: String = context.library.text(of: code)
    let text: String = "a message to '\(topic)' was not delivered: \(health.explained(reason))"
    failure = (topic, health.explained(reason))
    retryTime = Deadline(milliseconds: Self.pauseMilliseconds)
    context.events.add(.error, reason, text + "; Weir sends it again")
  }

  /// Takes the delivery report of a message.
  func report(_ tag: Int, _ code: Int32, _ context: KafkaClient.Context) {
    var done: [Entry] = []
    monitor.withLock {
      guard (0..<sentCount).contains(tag - firstTag) else { return }
      let entry: Entry = entries[entries.startIndex + tag - firstTag]
      unreportedCount -= 1
      guard code == 0 else { return fail(entry.message.topic, code, context) }
      entry.isConfirmed = true
      while let first = entries.first, first.isConfirmed {
        done.append(entries.removeFirst())
        byteCount -= first.message.byteCount
        firstTag += 1
        sentCount -= 1
        if retryTime == nil { failure = nil }
      }
      if entries.isEmpty { entries = [] }
      monitor.wakeAll()
    }
    for entry in done {
      do { try entry.send.end() } catch {
        context.events.add(.error, "offset", "an offset is not stored: \(ScriptError(error, at: .none).text)")
      }
    }
  }

  /// Gives up when the site ends. The checkpoints and offsets stay before these messages.
  func abandon(reportingTo events: KafkaEvents) {
    let reason: String = monitor.withLock { failure?.reason } ?? silence
    let rest: ArraySlice<Entry> = monitor.withLock {
      sentCount = 0
      byteCount = 0
      firstTag += entries.count
      return exchange(&entries, with: [])
    }
    for entry in rest { events.addFailedDelivery(to: entry.message.topic, because: reason) }
  }
}
