import Synchronization
import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

/// The counters and notices of one MQTT subscription or Kafka job. Any thread may use it.
final class MessageLog: @unchecked Sendable {
  // Unchecked: the state is behind mutexes, and any task may give a session a notice.
  struct BadMessage {
    /// Nanoseconds of the local clock.
    let time: Int64
    let topic: String
    let start: String
    let error: String
    let position: MessageBatch.Position?
  }

  struct Counts {
    var received = 0
    var rows = 0
    var failed = 0
    /// The number of received messages that the handler did not get, or did not finish.
    var dropped = 0
    /// The number of times that the queue stayed too full to read all messages.
    var stalls = 0
    var badMessages: [BadMessage] = []
    /// The number of failed messages before the last delivery.
    var failedEarlier = 0
    /// The reason why the subscription has ended by itself; nil while it runs.
    var ending: String?
    /// The last error of any kind, with the nanoseconds of the local clock.
    var lastError: (text: String, time: Int64)?
  }

  /// The events that are reported once for each subscription.
  enum Event { case badMessage, otherTopic, stall, lostConnection, lostSession, keptTopic, unhandled, waiting, ended }

  /// The start of each notice, such as "the Kafka job ticks".
  private let subject: String
  /// The module of the function `getBadMessages`.
  private let module: String
  private let session: SessionContext
  private let state = Mutex(Counts())
  private let reported = Mutex<Set<Event>>([])

  private static let badCountMax = 100

  init(of subject: String, module: String, session: SessionContext) {
    self.subject = subject
    self.module = module
    self.session = session
  }

  var counts: Counts { state.withLock { $0 } }

  func update(_ change: (inout Counts) -> Void) { state.withLock { change(&$0) } }

  /// - Parameter text: continues a sentence whose subject is the subscription.
  func notifyOnce(_ event: Event, _ text: @autoclosure () -> String) {
    guard reported.withLock({ $0.insert(event).inserted }) else { return }
    notify(text())
  }

  func notify(_ text: String) { session.notify(ControlCharacters.escaped("weir: \(subject) \(text)")) }

  /// Records a message that its parser or handler has rejected.
  func reportBadMessage(_ index: Int, of batch: MessageBatch, _ error: any Error) {
    let message = BadMessage(
      time: session.host.clock.localNanoseconds(), topic: batch.topic(index), start: batch.excerpt(index),
      error: ScriptError(error, at: .none).text, position: batch.position(index))
    update { counts in
      counts.failed += 1
      counts.lastError = (message.error, message.time)
      if counts.badMessages.count == Self.badCountMax { counts.badMessages.removeFirst() }
      counts.badMessages.append(message)
    }
    notifyOnce(.badMessage, "skips a message: \(message.error); `\(module)::getBadMessages()` has this and later ones")
  }

  /// Records an error that belongs to no message.
  func note(error text: String) {
    let time: Int64 = session.host.clock.localNanoseconds()
    update { $0.lastError = (text, time) }
  }

  /// Records received messages that the handler will not get.
  func reportUnhandled(_ count: Int, because reason: String) {
    guard count > 0 else { return }
    update { $0.dropped += count }
    notifyOnce(.unhandled, "drops \(count == 1 ? "1 message" : "\(count) messages"), because \(reason)")
  }

  func reportKeptTopic() {
    notifyOnce(.keptTopic, "could not unsubscribe, so the broker may keep the topic for its subscribeID")
  }
}

extension MessageLog {
  /// The bad messages of the MQTT subscriptions and Kafka jobs that a session may see.
  /// - Parameter hasPositions: adds the columns `partition` and `offset`.
  static func badMessageTable(_ session: SessionContext, hasPositions: Bool) throws -> Cell {
    var logs: [(id: String, log: MessageLog)] = MQTTBoard.of(session).subscriptions(for: session).map {
      ($0.id, $0.log)
    }
    for job in KafkaBoard.of(session).jobs(for: session) { logs.append((job.id, job.log)) }
    var columns = StatusColumns(logs.flatMap { id, log in log.counts.badMessages.map { (id: id, message: $0) } })
    try columns.text("subscriptionId") { $0.id }
    try columns.number("time", .timestamp) { Int($0.message.time / 1_000_000) }
    try columns.text("topic") { $0.message.topic }
    try columns.text("message") { $0.message.start }
    try columns.text("error") { $0.message.error }
    if hasPositions {
      try columns.number("partition", .int) { $0.message.position.map { Int($0.partition) } }
      try columns.number("offset") { $0.message.position.map { Int($0.offset) } }
    }
    return .table(try columns.table())
  }
}
