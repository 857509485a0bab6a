import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

/// The value of `kafka::createSubJob`. One thread polls into a bounded queue and another empties it, so the consumer
/// stays in its group however long the table takes.
final class KafkaJob: SessionlessObject, TextRepresentable, @unchecked Sendable {
  // Unchecked: all properties are constants.
  let id: String
  let name: String
  let user: String
  /// Nanoseconds of the local clock.
  let created: Int64
  let commitsBatches: Bool
  let log: MessageLog
  let reader: KafkaReader
  let writer: MessageWriter
  let takesTables: Bool
  private let end: Latch = Latch()

  /// The time that a job gets for its queued messages when it ends. The broker keeps the others.
  static let drainMilliseconds: Int = 1000

  /// Reads the arguments of `kafka::createSubJob`.
  init(_ call: borrowing Call, _ consumer: KafkaConsumer, id: String) throws {
    let (author, parser): (SessionContext, Function) = (call.session, try call.function(2))
    let throttle: Double = call.hasValue(4) ? try call.double(4, default: 1) : 1
    let isTable: Bool = call.hasValue(6) ? try call.bool(6, default: false) : false
    let batchSize: Int = call.hasValue(7) ? try call.int(7) : 0
    let depth: Int = call.hasValue(8) ? try call.int(8) : 1_000_000
    guard (0...1e9).contains(throttle) else { throw call.invalid(4, "must be a number of seconds, from 0") }
    guard depth > 0 else { throw call.invalid(8, "must be positive") }
    guard parser.parameters.required <= (isTable ? 1 : 8), parser.parameters.most != 0 else {
      throw call.invalid(2, isTable ? "must have one parameter" : "must have one to eight parameters")
    }
    self.id = id
    name = try call.string(3)
    user = author.user
    created = author.host.clock.localNanoseconds()
    let byDefault: Bool = !consumer.client.commitsByItself
    commitsBatches = call.hasValue(5) ? try call.bool(5, default: byDefault) : byDefault
    let session: SessionContext = author.makeHandlerSession()
    let target: FeedTarget = try FeedTarget(call, 1, for: session)
    if let function = target.function { try author.checkArgumentCount(function, 1) }
    if call.has(9), !call[9].isVoid { try target.usePositionColumns(call, 9) }
    let hasDetails: Bool = call.hasValue(10) ? try call.bool(10, default: false) : false
    guard isTable || !hasDetails else {
      throw call.invalid(10, "needs `msgAsTable`; give the parser more parameters instead")
    }
    let store: FeedStore = try FeedStore("kafka " + name, keepsRows: !target.isInMemory, for: session)
    target.namedColumns = store.namedColumns(of: target)
    // The optional parameters of a built-in function, and those after the fourth, mean other things.
    let fieldCount: Int = max(parser.parameters.required, parser.runsScript ? min(4, parser.parameters.list.count) : 0)
    let runner = try ParserRunner(
      parser, isTable ? .table(hasDetails: hasDetails) : .fields(fieldCount), target, of: author, in: session)
    let queue: MessageQueue = MessageQueue(followsHandler: false, countMax: depth)
    let starts = PartitionStarts(consumer, target, store, commits: commitsBatches || !byDefault, for: author)
    takesTables = isTable
    log = MessageLog(of: "the Kafka job \(name)", module: "kafka", session: session)
    reader = KafkaReader(
      consumer, queue, log, starts, commitsBatches: commitsBatches, needsHeaders: runner.needsHeaders)
    let options = MessageWriter.Options(batchSize: isTable ? max(0, batchSize) : 0, throttleSeconds: throttle)
    writer = MessageWriter(runner, target, queue, store, log, options, in: session)
  }

  var displayText: String { "<kafka job \(name)>" }
  func copiedForAssignment() -> Cell { Cell(object: self, kind: .resource) }

  /// The reason why the job stores no messages; nil while it can.
  var trouble: String? { writer.trouble ?? reader.consumer.client.context.health.failure.map { "waiting: \($0)" } }

  var status: String {
    trouble
      ?? (reader.isPaused.load(ordering: .relaxed) ? "paused" : reader.partitionCount > 0 ? "reading" : "unassigned")
  }

  var node: StreamNode {
    var node: StreamNode = writer.node(name, detail: "kafka", trouble: trouble)
    node.backlogRows = reader.lag
    return node
  }

  /// Starts both threads.
  /// - Throws: `.value` if the consumer is in use, `.io` without a thread.
  func start() throws {
    let (consumer, threads): (KafkaConsumer, any Threads) = (reader.consumer, writer.session.host.threads)
    try consumer.beginJob()
    do {
      _ = try threads.start(name: "weir kafka rows", stackBytes: sessionStackBytes) {
        self.writer.work(for: self.reader)
      }
      _ = try threads.start(name: "weir kafka poll", stackBytes: sessionStackBytes) { [self] in
        consumer.client.chore.withLock { $0 = Callback { [reader] in reader.doChores() } }
        reader.work()
        consumer.client.chore.withLock { $0 = nil }
        consumer.endJob()
        end.open()
      }
    } catch {
      reader.queue.close()
      consumer.endJob()
      throw KernelError(converting: error)
    }
  }

  /// Waits for the last commit of a job whose reader was stopped.
  /// - Parameters:
  ///   - drained: the time after which the writer takes no further message.
  ///   - deadline: the time after which its current call is interrupted.
  func awaitEnd(drained: Deadline, deadline: Deadline) {
    // A parser that cancels its own job cannot wait for itself.
    guard SessionContext.ofTask.value !== writer.session else { return writer.stop() }
    defer { writer.store.close() }
    end.wait(until: drained, isInterruptible: true)
    writer.stop()
    guard !end.wait(until: deadline, isInterruptible: true) else { return }
    writer.session.cancellation.request()
    guard !end.wait(until: Deadline(milliseconds: StopFlag.isRaised ? 100 : Self.drainMilliseconds)) else { return }
    log.notify("ends without its last commit, so the next reader may get some messages again")
  }
}
