import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

// The functions and status tables that Kafka jobs and MQTT subscriptions have in common.
extension MessageWriter {
  /// The reason why no messages are written; nil while they are.
  var trouble: String? {
    let counts: MessageLog.Counts = log.counts
    return counts.ending.map { "ended: \($0)" } ?? counts.obstacle.map { "waiting: \($0)" }
  }

  /// - Parameter trouble: that of the writer, or else of the broker.
  func node(_ name: String, detail: String, trouble: String?) -> StreamNode {
    var node: StreamNode = StreamNode(.source, name, detail: detail)
    let counts: MessageLog.Counts = log.counts
    node.targets = target.nodeIDs
    node.rows = counts.rows
    node.failedRows = counts.failed + counts.dropped
    node.error = trouble ?? (counts.failed > counts.failedEarlier ? counts.lastError?.text ?? "" : "")
    return node
  }

  func figures(_ name: String, isRunning: Bool, waiting: Int) -> FeedFigures {
    let counts: MessageLog.Counts = log.counts
    return FeedFigures(
      name, isRunning: isRunning, waiting: waiting, processed: counts.processed, failed: counts.failed,
      lost: counts.dropped)
  }

  /// Has the writing thread send the bad messages to the parser again, and waits for it.
  /// - Returns: a dictionary with the counts `taken` and `failed`.
  func resendBadMessages(for caller: SessionContext) throws -> Cell {
    guard caller !== session else { throw KernelError.value("a parser or handler cannot send its messages again") }
    let request: Resending = Resending()
    resendings.withLock { $0.append(request) }
    while !request.done.wait(until: Deadline(milliseconds: Latch.stepMilliseconds), isInterruptible: true) {
      try Interruption.check()
      if stopping.isOpen { throw KernelError.value("\(log.subject) has ended") }
      if let obstacle = log.counts.obstacle {
        throw KernelError(.io, "\(log.subject) sends the messages when it goes on; it waits now: \(obstacle)")
      }
    }
    let counts: (taken: Int, failed: Int) = request.counts.withLock { $0 }
    let result: DictionaryObject = try DictionaryObject(keyType: .string, valueType: .long)
    try result.set(.string("taken"), .long(counts.taken))
    try result.set(.string("failed"), .long(counts.failed))
    return .dictionary(result)
  }

  /// The bad messages of the MQTT subscriptions and Kafka jobs that a session may see.
  /// - Parameter hasPositions: adds the columns `partition` and `offset`.
  static func badMessageTable(_ session: SessionContext, hasPositions: Bool) throws -> Cell {
    var stores: [(id: String, store: FeedStore)] = MQTTBoard.of(session).subscriptions(for: session).map {
      ($0.id, $0.writer.store)
    }
    for job in KafkaBoard.of(session).jobs(for: session) { stores.append((job.id, job.writer.store)) }
    let types: [ElementType] = [.string, .timestamp, .string, .string, .string, .int, .long]
    let columns: [Vector] = try types.map { try Vector.empty($0) }
    for (id, store) in stores {
      try store.readBadMessages { entry in
        let position: MessageBatch.Position = entry.message.position(0)
        try columns[0].append(.string(id))
        try columns[1].append(.integer(entry.time / 1_000_000, .timestamp))
        for (index, text) in zip(2..., [entry.message.topic(0), entry.message.excerpt(0), entry.reason]) {
          try columns[index].append(.string(text))
        }
        try columns[5].append(position.partition < 0 ? .null(.int) : .int(position.partition))
        try columns[6].append(position.partition < 0 ? .null(.long) : .long(position.offset))
        return true
      }
    }
    let names: [String] = ["subscriptionId", "time", "topic", "message", "error", "partition", "offset"]
    let count: Int = hasPositions ? 7 : 5
    return .table(try Table(names: Array(names.prefix(count)), columns: Array(columns.prefix(count))))
  }
}
