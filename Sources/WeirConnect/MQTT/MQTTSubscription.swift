import Synchronization
import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

/// A subscription to a broker. The thread of its client reads some messages, hands them to the handler, and only then
/// reads on. So a slow handler holds back the broker, and few acknowledged messages wait in this process.
final class MQTTSubscription: SessionlessObject, TextRepresentable, @unchecked Sendable {
  // Unchecked: the counts are behind a mutex, and only the thread of the client uses the batch and the handler.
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
    var badMessages: [BadMessage] = []
    /// The number of failed messages before the last delivery.
    var failedEarlier = 0
    /// The reason why the subscription has ended by itself; nil while it runs.
    var ending: String?
  }

  let id: String
  let user: String
  let topic: String
  let qos: Int
  /// Nanoseconds of the local clock.
  let created: Int64
  let client: MQTTClient
  private let handler: MQTTHandler
  private var batch = MessageBatch()
  /// Whether the broker waits for the acknowledgement of the last message.
  private var isAwaited = false
  private let state = Mutex(Counts())

  private static let batchCountMax = 4096
  private static let batchBytesMax = 1 << 20
  private static let messageBytesMax = 16 << 20
  private static let badCountMax = 100
  private static let badBytesMax = 4096

  init(id: String, topic: String, qos: Int, _ client: MQTTClient, _ handler: MQTTHandler) {
    self.id = id
    self.topic = topic
    self.qos = qos
    self.client = client
    self.handler = handler
    user = handler.session.user
    created = handler.session.host.clock.localNanoseconds()
  }

  var counts: Counts { state.withLock { $0 } }
  var name: String { "\(client.options.address)/\(topic)" }
  var displayText: String { "<mqtt subscription \(id)>" }
  func copiedForAssignment() -> Cell { Cell(object: self, kind: .resource) }

  /// `connected`, or the reason why no messages come.
  var status: String {
    if let ending = counts.ending { return "ended: \(ending)" }
    let status = client.status
    if status.isConnected { return "connected" }
    return "reconnecting after \(status.pauseMilliseconds) ms: \(status.failure)"
  }

  var node: StreamNode {
    var node = StreamNode(.source, "\(name) (\(id))", detail: "mqtt")
    let (counts, status) = (self.counts, self.status)
    node.targets = handler.targetIDs
    node.rows = counts.rows
    node.failedRows = counts.failed
    let failure = counts.failed > counts.failedEarlier ? counts.badMessages.last?.error : nil
    node.error = status == "connected" ? failure ?? "" : status
    return node
  }

  /// Waits for the messages that were read, and stops a handler that takes longer.
  /// - Precondition: the client is closed.
  func awaitEnd(until deadline: Deadline) {
    guard SessionContext.ofTask.value !== handler.session, !client.awaitEnd(until: deadline) else { return }
    handler.session.cancellation.request()
    notify("has ended before its handler: the last messages may be lost")
    _ = client.awaitEnd(until: Deadline(milliseconds: 200))
  }

  private func notify(_ text: String) {
    handler.session.notify(ControlCharacters.escaped("weir: the MQTT subscription to \(name) \(text)"))
  }

  // MARK: Called by the thread of the client

  var isFull: Bool {
    batch.count >= (handler.takesBatches ? Self.batchCountMax : 1) || batch.byteCount >= Self.batchBytesMax
  }

  func add(_ message: MosquittoLibrary.Message) {
    var length = 0
    while message.topic[length] != 0 { length += 1 }
    let topic = TextBytes(start: message.topic, count: length)
    let payload = TextBytes(start: message.payload, count: Int(message.byteCount))
    isAwaited = message.qos > 0
    guard payload.count > Self.messageBytesMax else { return batch.add(topic: topic, payload: payload) }
    var alone = MessageBatch()
    alone.add(topic: topic, payload: TextBytes(rebasing: payload.prefix(Self.badBytesMax)))
    state.withLock { $0.received += 1 }
    refuse(0, of: alone, KernelError.value("the message is larger than \(Self.messageBytesMax >> 20) MiB"))
  }

  /// Hands over the messages that were read.
  /// - Returns: whether the next messages should get time to gather.
  @discardableResult
  func deliver() -> Bool {
    if let lost = handler.lostTarget() { end(because: "\(lost) is gone") }
    guard batch.count > 0 else { return false }
    defer { batch.removeAll() }
    let ending = state.withLock { counts in
      counts.received += batch.count
      counts.failedEarlier = counts.failed
      return counts.ending
    }
    if let ending {
      for index in 0..<batch.count { refuse(index, of: batch, KernelError.value(ending)) }
      return false
    }
    let rowCount = handler.session.enterFromOutside { handleTogether() ?? handleEach() }
    state.withLock { $0.rows += rowCount }
    return !isFull && !isAwaited
  }

  /// - Returns: nil when the messages must go one by one. The table may refuse a single row among them.
  private func handleTogether() -> Int? {
    guard handler.takesBatches else { return nil }
    var refused: [(index: Int, error: any Error)] = []
    guard case .success(let count) = Result(catching: { try handler.handle(batch) { refused.append(($0, $1)) } })
    else { return nil }
    for (index, error) in refused { refuse(index, of: batch, error) }
    return count
  }

  private func handleEach() -> Int {
    var rowCount = 0
    for index in 0..<batch.count {
      do {
        try Interruption.check()
        rowCount += try handler.handle(topic: batch.topic(index), message: batch.payload(index))
      } catch { refuse(index, of: batch, error) }
    }
    return rowCount
  }

  private func refuse(_ index: Int, of batch: MessageBatch, _ error: any Error) {
    let message = BadMessage(
      time: handler.session.host.clock.localNanoseconds(), topic: batch.topic(index),
      start: batch.payload(index, bytesMax: Self.badBytesMax), error: ScriptError(error, at: .none).text)
    let isFirst = state.withLock { counts in
      counts.failed += 1
      if counts.badMessages.count == Self.badCountMax { counts.badMessages.removeFirst() }
      counts.badMessages.append(message)
      return counts.failed == 1
    }
    if isFirst { notify("skips a message: \(message.error); `mqtt::getBadMessages()` has this and later ones") }
  }

  private func end(because reason: String) {
    guard counts.ending == nil else { return }
    state.withLock { $0.ending = reason }
    client.close()
    notify("has ended: \(reason)")
  }
}
