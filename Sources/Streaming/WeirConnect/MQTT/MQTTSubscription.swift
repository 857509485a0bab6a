import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

/// A subscription to a broker. The network thread of its client fills a bounded queue, and its handler thread empties
/// that queue. So the connection stays alive however long the handler takes.
final class MQTTSubscription: SessionlessObject, TextRepresentable, @unchecked Sendable {
  // Unchecked: all properties are constants, and only the handler thread calls the handler.
  let id: String
  let user: String
  let topic: String
  /// Nanoseconds of the local clock.
  let created: Int64
  let client: MQTTClient
  let log: MessageLog
  private let handler: MQTTHandler
  private let reader: MQTTReader

  /// The time that a thread gets to notice that it must stop.
  private static let stopMilliseconds = 200
  /// The time after which a notice explains why the end of a subscription waits.
  private static let quietMilliseconds = 3000

  init(id: String, topic: String, qos: Int, _ client: MQTTClient, _ handler: MQTTHandler) {
    self.id = id
    self.topic = topic
    self.client = client
    self.handler = handler
    user = handler.session.user
    created = handler.session.host.clock.localNanoseconds()
    log = MessageLog(
      of: "the MQTT subscription to \(client.options.address)/\(topic)", module: "mqtt", session: handler.session)
    reader = MQTTReader(topic: topic, qos: qos, client.options, handler, log)
  }

  var queue: MessageQueue { reader.queue }
  var displayText: String { "<mqtt subscription \(id)>" }
  func copiedForAssignment() -> Cell { Cell(object: self, kind: .resource) }

  /// `connected`, or the reason why no messages come.
  var status: String {
    if let ending = log.counts.ending { return "ended: \(ending)" }
    let status = client.status
    if status.isConnected { return "connected" }
    return "reconnecting after \(status.pauseMilliseconds) ms: \(status.failure)"
  }

  var node: StreamNode {
    var node = StreamNode(.source, "\(client.options.address)/\(topic) (\(id))", detail: "mqtt")
    let (counts, status) = (log.counts, self.status)
    node.targets = handler.targetIDs
    node.rows = counts.rows
    node.failedRows = counts.failed + counts.dropped
    let failure = counts.failed > counts.failedEarlier ? counts.badMessages.last?.error : nil
    node.error = status == "connected" ? failure ?? "" : status
    return node
  }

  /// Starts both threads, and waits for the first attempt to connect.
  /// - Throws: as `MQTTClient.start`.
  func start() throws {
    do {
      _ = try handler.session.host.threads.start(name: "weir mqtt calls", stackBytes: sessionStackBytes) { self.run() }
      try client.start(reader: reader)
    } catch {
      disconnect()
      queue.close()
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
    guard SessionContext.ofTask.value !== handler.session else { return }
    let patience = handler.session.site.settings.configuration.closeWaitMilliseconds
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
    guard SessionContext.ofTask.value !== handler.session, queue.awaitEnd(until: deadline) != nil else { return }
    abort(because: "the run was stopped or has failed")
  }

  /// Makes the exit status tell of messages that were dropped at the end, unless the broker sends them again.
  func noteLoss() {
    guard queue.wasDiscarded, log.counts.ending == nil, !reader.isDurable else { return }
    RetryScheduler.of(handler.session.site).hasLostRows.store(true, ordering: .relaxed)
  }

  private func disconnect() {
    client.close()
    client.awaitEnd(until: Deadline(milliseconds: Self.stopMilliseconds))
  }

  private func abort(because reason: String) {
    disconnect()
    let count: Int = queue.discard()
    if !reader.isDurable { log.reportUnhandled(count, because: reason) }
    handler.session.cancellation.request()
    _ = queue.awaitEnd(until: Deadline(milliseconds: Self.stopMilliseconds))
  }

  // MARK: The handler thread

  private func run() {
    var batch = MessageBatch()
    while queue.take(into: &batch, until: Deadline(milliseconds: MQTTLink.stepMilliseconds)) {
      guard hasTarget(), batch.count > 0 else { continue }
      if !handleTogether(batch) { handleEach(batch) }
      if reader.isDurable { syncRows() }
    }
  }

  /// The next `take` lets the messages be acknowledged, so their rows have to be on the disk by then.
  private func syncRows() {
    let session: SessionContext = handler.session
    guard (try? session.rowOrigin.writes.flush(syncs: true, on: session.host)) == nil else { return }
    // The table reports its failure, and keeps the rows.
    while !queue.wasDiscarded, (try? session.site.services.writeQueuedRows()) == nil {
      session.host.clock.sleep(nanoseconds: Int64(Self.stopMilliseconds) * 1_000_000)
    }
  }

  /// Ends the subscription if nobody would see its rows.
  private func hasTarget() -> Bool {
    guard let lost = handler.lostTarget() else { return true }
    let reason = "\(lost) is gone"
    log.update { $0.ending = reason }
    log.notifyOnce(.ended, "has ended: \(reason)")
    disconnect()
    log.reportUnhandled(queue.discard(), because: reason)
    return false
  }

  /// - Returns: false when the messages must go one by one. The table may refuse a single row among them.
  private func handleTogether(_ batch: MessageBatch) -> Bool {
    guard handler.takesBatches else { return false }
    var refused: [(index: Int, error: any Error)] = []
    let outcome = Result {
      try handler.session.enterFromOutside { try handler.handle(batch) { refused.append(($0, $1)) } }
    }
    guard case .success(let rowCount) = outcome else { return false }
    recordDelivery(rowCount: rowCount)
    for (index, error) in refused { log.reportBadMessage(index, of: batch, error) }
    _ = queue.complete(batch.count)
    return true
  }

  private func handleEach(_ batch: MessageBatch) {
    let clock = handler.session.host.clock
    for index in 0..<batch.count {
      guard index == 0 || hasTarget() else { return }
      let start = queue.followsHandler ? clock.monotonicNanoseconds() : nil
      do {
        let misfits = Misfits()
        recordDelivery(
          rowCount: try misfits.collecting {
            try handler.session.enterFromOutside { try handler.handle(index, of: batch) }
          })
        if let (_, error) = misfits.take() { throw error }
      } catch {
        // A message whose handler was stopped is counted as dropped already.
        if !queue.wasDiscarded { log.reportBadMessage(index, of: batch, error) }
      }
      guard queue.complete(1, nanoseconds: start.map { clock.monotonicNanoseconds() - $0 }) else { return }
    }
  }

  private func recordDelivery(rowCount: Int) {
    log.update { counts in
      counts.rows += rowCount
      counts.failedEarlier = counts.failed
    }
  }
}
