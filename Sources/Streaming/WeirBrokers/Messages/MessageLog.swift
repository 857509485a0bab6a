import Synchronization
import WeirHost
import WeirRuntime
import WeirTables

/// The counters and notices of one MQTT subscription or Kafka job. Any thread may use it.
final class MessageLog: @unchecked Sendable {
  // Unchecked: the state is behind mutexes, and any task may give a session a notice.
  struct Counts {
    var received = 0
    var processed = 0
    var rows = 0
    var failed = 0
    /// The number of received messages that the handler did not get, or did not finish.
    var dropped = 0
    /// The number of times that the queue stayed too full to read all messages.
    var stalls = 0
    /// The number of failed messages before the last delivery.
    var failedEarlier = 0
    /// The reason why the subscription has ended by itself; nil while it runs.
    var ending: String?
    /// The reason why the writer waits; nil while it does not.
    var obstacle: String?
    /// The last error of any kind, with the nanoseconds of the local clock.
    var lastError: (text: String, time: Int64)?
  }

  /// The events that are reported once for each subscription.
  enum Event { case badMessage, otherTopic, stall, lostConnection, lostSession, keptTopic, unhandled, waiting, ended }

  /// The start of each notice, such as "the Kafka job ticks".
  let subject: String
  /// The module of the function `getBadMessages`.
  private let module: String
  private let session: SessionContext
  private let state = Mutex(Counts())
  private let reported = Mutex<Set<Event>>([])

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

  /// Reports that a parser or a target has rejected a message.
  func reportBadMessage(_ reason: String) {
    note(error: reason)
    notifyOnce(.badMessage, "skips a message: \(reason); `\(module)::getBadMessages()` has this and later ones")
  }

  /// Records why the job or the subscription has ended by itself.
  func reportEnd(because reason: String) {
    update { $0.ending = $0.ending ?? reason }
    note(error: reason)
    notifyOnce(.ended, "has ended: \(reason)")
  }

  /// Records the last error.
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
