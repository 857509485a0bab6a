import Synchronization
import WeirHost
import WeirRuntime
import WeirTables

/// The counters and notices of one subscription. Any thread may use it.
final class MQTTLog: @unchecked Sendable {
  // Unchecked: the state is behind mutexes, and any task may give a session a notice.
  struct BadMessage {
    /// Nanoseconds of the local clock.
    let time: Int64
    let topic: String
    let start: String
    let error: String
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
  }

  /// The events that are reported once for each subscription.
  enum Event { case badMessage, otherTopic, stall, lostConnection, lostSession, keptTopic, unhandled, waiting, ended }

  /// The broker and the topic.
  let name: String
  private let session: SessionContext
  private let state = Mutex(Counts())
  private let reported = Mutex<Set<Event>>([])

  private static let badCountMax = 100

  init(name: String, session: SessionContext) {
    self.name = name
    self.session = session
  }

  var counts: Counts { state.withLock { $0 } }

  func update(_ change: (inout Counts) -> Void) { state.withLock { change(&$0) } }

  /// - Parameter text: continues a sentence whose subject is the subscription.
  func notifyOnce(_ event: Event, _ text: @autoclosure () -> String) {
    guard reported.withLock({ $0.insert(event).inserted }) else { return }
    session.notify(ControlCharacters.escaped("weir: the MQTT subscription to \(name) \(text())"))
  }

  /// Records a message that its parser or handler has rejected.
  func reportBadMessage(_ index: Int, of batch: MessageBatch, _ error: any Error) {
    let message = BadMessage(
      time: session.host.clock.localNanoseconds(), topic: batch.topic(index), start: batch.excerpt(index),
      error: ScriptError(error, at: .none).text)
    update { counts in
      counts.failed += 1
      if counts.badMessages.count == Self.badCountMax { counts.badMessages.removeFirst() }
      counts.badMessages.append(message)
    }
    notifyOnce(.badMessage, "skips a message: \(message.error); `mqtt::getBadMessages()` has this and later ones")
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
