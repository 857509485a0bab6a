import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

/// A subscription to a broker. The network thread of its client fills a bounded queue, and its `MessageWriter` empties
/// that queue. So the connection stays alive however long the handler takes.
final class MQTTSubscription: SessionlessObject, MessageBroker, TextRepresentable, @unchecked Sendable {
  // Unchecked: all properties are constants.
  let id: String
  let user: String
  let topic: String
  /// Nanoseconds of the local clock.
  let created: Int64
  let client: MQTTClient
  let log: MessageLog
  let writer: MessageWriter
  private let reader: MQTTReader
  private let source: MessageSource

  /// The time that a thread gets to notice that it must stop.
  private static let stopMilliseconds = 200
  /// The time after which a notice explains why the end of a subscription waits.
  private static let quietMilliseconds = 3000

  /// Reads the arguments `parser` and `handler` of `mqtt::subscribe`.
  /// - Parameter isNamed: whether the script has given the id.
  init(_ call: borrowing Call, id: String, isNamed: Bool, topic: String, qos: Int, _ options: MQTTClient.Options) throws
  {
    let (author, board): (SessionContext, MQTTBoard) = (call.session, MQTTBoard.of(call.session))
    let session: SessionContext = author.makeHandlerSession()
    let index: Int = call.index(of: "parser")
    let function: Function? = call.has(index) && !call[index].isVoid ? try call.function(index) : nil
    if let function { try author.checkArgumentCount(function, 1) }
    let target: FeedTarget = try FeedTarget(call, call.index(of: "handler"), for: session)
    guard function != nil || target.function != nil else { throw call.invalid(index, "is needed for a table") }
    let takesTexts: Bool = function == nil || target.function?.parameters.required ?? 0 > 1
    if let handler = target.function { try author.checkArgumentCount(handler, takesTexts ? 2 : 1) }
    let name: String = board.storeName("mqtt " + (isNamed ? id : ([topic] + target.nodeIDs).joined(separator: " ")))
    let store: FeedStore = try FeedStore(name, keepsRows: !target.isInMemory, for: session)
    target.namedColumns = store.namedColumns(of: target)
    let parser: ParserRunner? =
      takesTexts ? nil : try function.map { try ParserRunner($0, .fields(1), target, of: author, in: session) }
    self.id = id
    self.topic = topic
    user = session.user
    created = session.host.clock.localNanoseconds()
    log = MessageLog(of: "the MQTT subscription to \(options.address)/\(topic)", module: "mqtt", session: session)
    reader = try MQTTReader(
      topic: topic, qos: qos, options, store, log, prefersBatches: parser?.takesBatches == true,
      clock: session.host.clock)
    source = MessageSource(writer: session.host.entropy.nextSeed(for: "mqtt writer"), isLog: false)
    writer = MessageWriter(
      parser, target, reader.queue, store, log,
      MessageWriter.Options(isDurable: reader.isDurable, needsReachableTable: true), in: session)
    client = try board.makeClient(options, in: author)
  }

  var queue: MessageQueue { reader.queue }
  var displayText: String { "<mqtt subscription \(id)>" }
  func copiedForAssignment() -> Cell { Cell(object: self, kind: .resource) }

  /// `connected`, or the reason why no messages come.
  var status: String {
    if let trouble = writer.trouble { return trouble }
    let status = client.status
    if status.isConnected { return "connected" }
    return "reconnecting after \(status.pauseMilliseconds) ms: \(status.failure)"
  }

  var node: StreamNode {
    let status: String = status
    return writer.node(
      "\(client.options.address)/\(topic) (\(id))", detail: "mqtt", trouble: status == "connected" ? nil : status)
  }

  /// Starts both threads, and waits for the first attempt to connect.
  /// - Throws: as `MQTTClient.start`.
  func start() throws {
    do {
      _ = try writer.session.host.threads.start(name: "weir mqtt calls", stackBytes: sessionStackBytes) { self.run() }
      try client.start(reader: reader)
    } catch {
      disconnect()
      queue.close()
      writer.store.close()
      throw error
    }
  }

  // MARK: Ending

  /// Stops the flow of new messages. The handler still gets those that were received.
  func beginEnding(_ ending: MQTTClient.Ending) {
    guard !client.finish(ending) else { return }
    if ending == .unsubscribe, client.options.keepsSession { log.reportKeptTopic() }
    disconnect()
    queue.close()
  }

  /// Waits for the handler to finish the queue. After an interruption, or `closeWaitSeconds` without progress, it stops
  /// the handler and reports the lost messages.
  func drain() {
    // A handler that ends its own subscription cannot wait for itself.
    guard SessionContext.ofTask.value !== writer.session else { return }
    let patience = writer.session.site.settings.configuration.closeWaitMilliseconds
    let quietEnd = Deadline(milliseconds: Self.quietMilliseconds)
    var deadline = Deadline(milliseconds: patience)
    var lastProgress: Int?
    while let progress = queue.awaitEnd(until: Deadline(milliseconds: MQTTLink.stepMilliseconds)) {
      if StopFlag.isRaised { return abort(because: "the wait for its handler was interrupted") }
      if progress != lastProgress {
        lastProgress = progress
        deadline = Deadline(milliseconds: patience)
      } else if deadline.isOver {
        return abort(because: "its handler makes no progress; see the setting closeWaitSeconds")
      }
      guard quietEnd.isOver else { continue }
      log.notifyOnce(.waiting, "is ending, and waits for its handler; queued messages: \(queue.count)")
    }
  }

  /// Waits for the handler until a fixed time, and then stops it and reports the lost messages.
  func drain(until deadline: Deadline) {
    guard SessionContext.ofTask.value !== writer.session, queue.awaitEnd(until: deadline) != nil else { return }
    abort(because: "the run was stopped or has failed")
  }

  /// Makes the exit status tell of messages that were dropped at the end, unless the broker sends them again.
  func noteLoss() {
    guard queue.wasDiscarded, log.counts.ending == nil, !reader.isDurable else { return }
    RetryScheduler.of(writer.session.site).hasLostRows.store(true, ordering: .relaxed)
  }

  /// A handler that ends its own subscription still needs the store for the rest of its queue.
  func closeStore() { if SessionContext.ofTask.value !== writer.session { writer.store.close() } }

  private func disconnect() {
    client.close()
    client.awaitEnd(until: Deadline(milliseconds: Self.stopMilliseconds))
  }

  private func abort(because reason: String) {
    disconnect()
    let count: Int = queue.discard()
    writer.stop()
    if !reader.isDurable { log.reportUnhandled(count, because: reason) }
    writer.session.cancellation.request()
    _ = queue.awaitEnd(until: Deadline(milliseconds: Self.stopMilliseconds))
  }

  // MARK: The handler thread

  private func run() {
    writer.work(for: self)
    // A failure leaves the messages to the next run, which repeats them.
    if !queue.wasDiscarded { try? writer.store.keepWaiting(MessageBatch()) }
  }

  func source(_ index: Int32) -> MessageSource { source }

  /// The reader acknowledges all messages of a turn when the queue is idle.
  func acknowledge(_ index: Int, of batch: MessageBatch) {}

  func end(because reason: String) {
    log.reportEnd(because: reason)
    disconnect()
  }
}
