import Synchronization
import WeirHost
import WeirRuntime
import WeirTables

/// The network side of a subscription: it subscribes, reads messages into the queue, and unsubscribes.
///
/// While the queue is full it does not read, so the broker holds back further messages. In a persistent session it
/// reads in turns with the handler, and acknowledges the messages of a turn when their rows are on the disk. If a
/// turn takes half the keep-alive time, it writes the messages themselves to the disk, and acknowledges them.
/// - Source: MQTT 3.1.1.
final class MQTTReader: @unchecked Sendable {
  // Unchecked: only the network thread of the client uses the variables.
  let queue: MessageQueue
  private let topic: String
  private let qos: Int
  private let options: MQTTClient.Options
  private let log: MessageLog
  private let store: FeedStore
  private let clock: any Clock
  /// In a persistent session, the messages that the handler may not have finished.
  private var turn: MessageBatch = MessageBatch()
  /// The number of them that the store has.
  private var storedCount: Int = 0
  /// Whether the handler takes many messages at once.
  private let prefersBatches: Bool
  /// Whether the session at the broker is known to have the topic.
  private var isSubscribed = false
  /// Whether the last read stopped because the queue had no more room.
  private var isBehind = false
  /// The time from which being behind counts as a stall.
  private var stallStart = Deadline.never
  private var isStalled = false
  private var nextHeartbeat = Deadline(milliseconds: 0)

  private static let stallMilliseconds = 1000
  private static let unsubscribeMilliseconds = 2000
  /// The pause in which messages gather. Waking two threads for each message would take most of the processor time.
  private static let gatherNanoseconds: Int64 = 2_000_000
  /// The number of messages in one read that shows a burst.
  private static let burstCount = 4
  /// The longest turn while the parser fails on all its messages.
  private static let lookaheadMax = 1000

  /// Queues the messages that an earlier run has acknowledged, and has not finished.
  init(
    topic: String, qos: Int, _ options: MQTTClient.Options, _ store: FeedStore, _ log: MessageLog, prefersBatches: Bool,
    clock: any Clock
  ) throws {
    self.topic = topic
    self.qos = qos
    self.options = options
    self.store = store
    self.log = log
    self.clock = clock
    self.prefersBatches = prefersBatches
    // Messages are safer at a broker that keeps them than in this process.
    queue = MessageQueue(followsHandler: options.keepsSession && qos > 0 && !prefersBatches)
    var waiting: MessageBatch = try store.waitingMessages()
    turn = waiting
    storedCount = waiting.count
    log.update { $0.received = waiting.count }
    _ = queue.add(&waiting)
  }

  /// Whether the broker keeps the messages that this client has not read, also while it is disconnected.
  var isDurable: Bool { options.keepsSession && qos > 0 }

  /// A filter other than the topic. To unsubscribe from it changes nothing, and the broker must answer (3.10.4).
  private var unusedFilter: String { topic == "weir/unused" ? "weir/unused/2" : "weir/unused" }

  /// The filter that the topics of messages must match. A kept session may have the topics of an earlier subscription
  /// with the same id; other sessions need no check.
  var filter: [CChar]? {
    guard options.keepsSession else { return nil }
    // A shared subscription has a prefix before its filter.
    let levels = topic.split(separator: "/", omittingEmptySubsequences: false)
    let prefixCount = levels[0] == "$share" ? 2 : levels[0] == "$queue" ? 1 : 0
    let filter = levels.count > prefixCount ? levels.dropFirst(prefixCount).joined(separator: "/") : topic
    return Array(filter.utf8CString)
  }

  /// Reads from a link that has logged in, until the client ends.
  func serve(_ link: MQTTLink, of client: MQTTClient) throws {
    defer { enqueueMessages(of: link) }
    catchUp()
    if isDurable { try link.holdPackets() }
    if !link.hasSession, isSubscribed {
      isSubscribed = false
      if isDurable { log.notifyOnce(.lostSession, "has lost its session at the broker, and the messages kept in it") }
    }
    // Each SUBSCRIBE makes the broker send its retained messages again (3.8.4).
    if !isSubscribed {
      try link.subscribe(to: topic, qos: qos)
      try link.flush()
      // The answer may wait behind the stored messages of a session; `step` checks it whenever it comes.
      try step(link, of: client, patience: MQTTLink.answerMilliseconds) { isSubscribed || isBehind }
    }
    client.markConnected()
    var status = client.status
    while !status.isClosed, status.ending == nil {
      try step(link)
      status = client.status
    }
    if let ending = status.ending, !status.isClosed { try leave(link, of: client, ending) }
  }

  func reportLostConnection(_ reason: String) {
    guard !isDurable else { return }
    log.notifyOnce(
      .lostConnection,
      "has lost its connection (\(reason)), so messages may be missing; `mqtt::getSubscriberStat()` counts such losses")
  }

  /// Reads the messages that would be lost with the connection, and removes the topic where that is wanted.
  private func leave(_ link: MQTTLink, of client: MQTTClient, _ ending: MQTTClient.Ending) throws {
    /// - Returns: false when the client was closed before the answer.
    func unsubscribe(from filter: String) throws -> Bool {
      let number = try link.unsubscribe(from: filter)
      try step(link, of: client, patience: Self.unsubscribeMilliseconds) { link.unsubscribedCount >= number }
      return link.unsubscribedCount >= number
    }
    if ending == .disconnect, options.keepsSession {
      if isDurable { try acknowledgeRest(link, of: client) } else { _ = try unsubscribe(from: unusedFilter) }
      return
    }
    var isRemoved = false
    defer { if options.keepsSession, !isRemoved { log.reportKeptTopic() } }
    isRemoved = try unsubscribe(from: topic)
    // The broker may still deliver the messages that it has queued (3.10.4). They end when a round trip brings none.
    var count = queue.addedCount
    let countMax = count + MessageQueue.countMax
    while isRemoved, count < countMax, try unsubscribe(from: topic), queue.addedCount > count {
      count = queue.addedCount
    }
  }

  private func acknowledgeRest(_ link: MQTTLink, of client: MQTTClient) throws {
    while !client.status.isClosed, try !acknowledge(link) {}
  }

  /// Sends the held packets if the handler has finished the messages so far.
  private func acknowledge(_ link: MQTTLink) throws -> Bool {
    guard queue.awaitIdle(milliseconds: MQTTLink.stepMilliseconds) else {
      isBehind = true
      try keepAliveWhileBehind(link)
      return false
    }
    try link.flush()
    nextHeartbeat = heartbeat
    turn.removeAll()
    // After a failure the next turn tries again. Until then a restart would repeat these messages.
    if storedCount != 0 { storedCount = (try? store.keepWaiting(turn)) == nil ? -1 : 0 }
    return true
  }

  private var heartbeat: Deadline { Deadline(milliseconds: options.keepAliveSeconds * 1000 / 2) }

  /// Reads until an answer has come, or the client is closed.
  /// - Parameter patience: the milliseconds for which the broker may be silent. The handler's time does not count.
  private func step(_ link: MQTTLink, of client: MQTTClient, patience: Int, until isAnswered: () -> Bool) throws {
    var deadline = Deadline(milliseconds: patience)
    while !isAnswered(), !client.status.isClosed {
      guard !deadline.isOver else { throw MQTTLink.silence }
      let seen = link.eventCount
      try step(link)
      if isBehind || link.eventCount != seen { deadline = Deadline(milliseconds: patience) }
    }
  }

  /// Waits briefly for room and for packets, moves them into the queue, and keeps the connection alive.
  private func step(_ link: MQTTLink) throws {
    guard try !isDurable || acknowledge(link) else {
      guard queue.needsNewer.exchange(false, ordering: .relaxed), turn.count < Self.lookaheadMax else { return }
      _ = try link.read(packetsMax: Self.burstCount, bytesMax: 1 << 20)
      return enqueueMessages(of: link)
    }
    let room = queue.awaitRoom(milliseconds: MQTTLink.stepMilliseconds)
    let socket = try link.socket()
    if !isBehind { socket.wait() }
    isBehind = try !link.read(packetsMax: room.count, bytesMax: room.bytes)
    let count = link.messages.count
    enqueueMessages(of: link)
    if !isDurable { try link.flush() }
    if let grant = link.grant {
      guard grant < 0x80 else { throw MQTTRefusal(description: "the broker refuses the topic") }
      isSubscribed = true
    }
    guard !isBehind else { return try keepAliveWhileBehind(link) }
    catchUp()
    try link.keepAlive()
    if count >= (prefersBatches ? 1 : Self.burstCount), !link.acknowledgesMessages {
      clock.sleep(nanoseconds: Self.gatherNanoseconds)
    }
  }

  private func catchUp() {
    isBehind = false
    isStalled = false
    stallStart = Deadline(milliseconds: Self.stallMilliseconds)
  }

  /// Sends a packet in place of PINGREQ, as any packet keeps the connection alive (3.1.2.10). The answer to a ping
  /// would wait behind the unread messages, and libmosquitto hangs up when it does not see that answer in time.
  private func keepAliveWhileBehind(_ link: MQTTLink) throws {
    guard stallStart.isOver else { return }
    if !isStalled {
      isStalled = true
      log.update { $0.stalls += 1 }
      log.notifyOnce(
        .stall,
        "cannot keep up with its messages, so the broker may drop some; `mqtt::getSubscriberStat()` counts such stalls")
    }
    guard nextHeartbeat.isOver else { return }
    if turn.count > max(0, storedCount) {
      do { try store.keepWaiting(turn) } catch {
        // The broker keeps the messages, and sends them again if it ends the silent connection.
        nextHeartbeat = Deadline(milliseconds: Self.stallMilliseconds)
        return log.note(error: "waiting messages are not stored: \(ScriptError(error, at: .none).text)")
      }
      storedCount = turn.count
    }
    _ = try link.unsubscribe(from: unusedFilter)
    // Held acknowledgements go with it, because packets keep their order.
    try link.flush()
    nextHeartbeat = heartbeat
  }

  private func enqueueMessages(of link: MQTTLink) {
    let (count, unmatched) = (link.messages.count, link.unmatchedCount)
    guard count + unmatched > 0 else { return }
    link.unmatchedCount = 0
    log.update { counts in
      counts.received += count + unmatched
      counts.dropped += unmatched
    }
    if isDurable { turn.add(contentsOf: link.messages) }
    if !queue.add(&link.messages) { log.reportUnhandled(count, because: "it has ended") }
    guard unmatched > 0 else { return }
    log.notifyOnce(
      .otherTopic,
      "drops messages of other topics, which the broker has kept for its subscribeID; "
        + "`mqtt::getSubscriberStat()` counts them")
  }
}
