import WeirConnect
import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

/// The built-in functions of the module `kafka`.
///
/// - Source: DolphinDB documentation, the plug-in Kafka.
package enum KafkaCatalog {
  package static var `extension`: LanguageExtension {
    let plugIn: PlugIn = PlugIn(
      "kafka", secretFunctions: ["producer", "consumer", "getMetadata"], secretKeys: KafkaSettings.secretKeys)
    return Extension(
      topics: [FunctionTopic("Kafka", producing, consuming, jobs.callable(by: .jobOwners)).forEveryone],
      hooks: [.plugIns([plugIn])])
  }

  private static let producing: [Builtin] = [
    .connecting("kafka::producer(config, [errCallback])") { try makeProducer($0).copiedForAssignment() },
    .connecting("kafka::produce(producer, topic, key, value, marshalType, [partition], [headers], [timestamp])") {
      try produce($0)
    },
    .connecting("kafka::producerFlush(producer)") { call in
      try producer(call).flush()
      return .missing
    },
    .connecting("kafka::getMetadata(handle|config)") { call in
      if call[0].heapKind == .resource {
        let client: KafkaClient =
          call[0].object is KafkaProducer ? try producer(call).client : try consumer(call).client
        return try KafkaClient.waiting { try KafkaMetadata.read(by: client) }
      }
      var settings: KafkaSettings = try KafkaSettings(call, takesBrokers: true)
      // This client sends nothing, and so needs no right to do that.
      settings.values["enable.idempotence"] = "false"
      let client: KafkaClient = try KafkaBoard.of(call.session).makeClient(
        .producer, settings, callback: nil, in: call.session)
      defer { client.close() }
      return try KafkaClient.waiting { try KafkaMetadata.read(by: client) }
    },
  ]

  private static let consuming: [Builtin] = [
    .connecting("kafka::consumer(config, [errCallback])") {
      KafkaConsumer(try makeClient(.consumer, $0)).copiedForAssignment()
    },
    .connecting("kafka::subscribe(consumer, topic)") { call in
      let client: KafkaClient = try consumer(call).client
      let entries: [PartitionOffset] = try Set(try call.strings(1)).sorted().map {
        PartitionOffset(key: TopicPartition(topic: try checked(topic: $0), partition: -1))
      }
      guard !entries.isEmpty else { throw call.invalid(1, "must name a topic") }
      client.context.noteSubscription(to: entries)
      try client.library.check(client.library.withList(entries) { client.library.subscribe(client.handle, $0) }.code)
      return .missing
    },
    .connecting("kafka::unsubscribe(consumer)") { try consumer($0).leave() },
    .connecting("kafka::unassign(consumer)") { try consumer($0).leave() },
    .connecting("kafka::assign(consumer, topic, partition, offset)") { call in
      try consumer(call).assign(try partitions(call, hasOffsets: true))
      return .missing
    },
    .connecting("kafka::consumerPoll(consumer, [timeout=1000], [marshalType])") { call in
      let pairs: AnyVector = try poll(call, count: 1, timeoutAt: 1)
      return pairs.count > 0 ? pairs.cell(at: 0) : KafkaConsumer.pair("No more message", .void)
    },
    .connecting("kafka::consumerPollBatch(consumer, batchSize, [timeout=1000], [marshalType])") { call in
      guard case let count = try call.int(1), count >= 0 else { throw call.invalid(1, "must not be negative") }
      let pairs: AnyVector = try poll(call, count: count, timeoutAt: 2)
      return pairs.count > 0 ? .vector(pairs) : KafkaConsumer.pair("No more message", .void)
    },
    .connecting("kafka::commit(consumer, [topic], [partition], [offset])") { call in
      let consumer: KafkaConsumer = try consumer(call)
      let givenCount: Int = (1...3).count { call.has($0) }
      guard givenCount % 3 == 0 else { throw KernelError.arguments("`topic`, `partition` and `offset` go together") }
      let entries: [PartitionOffset]? = givenCount > 0 ? try partitions(call, hasOffsets: true) : nil
      return try KafkaClient.waiting {
        try consumer.commit(entries)
        return EmbeddedValue(.missing)
      }
    },
    .connecting("kafka::getAssignment(consumer)") { .table(try KafkaMetadata.table(of: try consumer($0).assignment)) },
    .connecting("kafka::getOffsetInfo(consumer, topic, partition)") { call in
      let (consumer, entries) = (try consumer(call), try partitions(call, hasOffsets: false))
      return try KafkaClient.waiting { EmbeddedValue(.table(try offsetTable(of: entries, consumer))) }
    },
    .connecting("kafka::getMemId(consumer)") { .string(try consumer($0).memberID) },
  ]

  private static let jobs: [Builtin] = [
    .connecting(
      "kafka::createSubJob(consumer, table, parser, actionName, [throttle=1.0], [autoCommit], [msgAsTable=false], "
        + "[batchSize=0], [queueDepth=1000000], [positionColumns], [msgDetails=false])"
    ) { call in
      // The list of bad messages has the ids of jobs beside those of MQTT's subscriptions.
      let job = try KafkaJob(call, try consumer(call), id: try MQTTBoard.of(call.session).subscriptionID(nil))
      do { try KafkaBoard.of(call.session).start(job) } catch {
        job.writer.store.close()
        throw error
      }
      return job.copiedForAssignment()
    },
    .connecting("kafka::cancelSubJob(handle|actionName)") { call in
      let job: KafkaJob = try job(call)
      KafkaBoard.of(call.session).cancel([job], isPatient: true)
      return .string("subscription: \(job.name)(\(job.id)) is stopped.")
    },
    .connecting("kafka::getSubJobConsumer(handle|actionName)") { try job($0).reader.consumer.copiedForAssignment() },
    .connecting("kafka::resendBadMessages(handle|actionName)") {
      try job($0).writer.resendBadMessages(for: $0.session)
    },
    Builtin("kafka::getJobStat()") { try jobTable($0.session) },
    Builtin("kafka::getBadMessages()") { try MessageWriter.badMessageTable($0.session, hasPositions: true) },
  ]

  // MARK: Arguments

  private static func makeClient(_ kind: KafkaClient.Kind, _ call: borrowing Call) throws -> KafkaClient {
    let settings: KafkaSettings = try KafkaSettings(call)
    guard kind == .producer || settings.values["group.id"]?.isEmpty == false else {
      throw call.invalid(0, "needs a group.id")
    }
    let callback: Function? = call.hasValue(1) ? try call.function(1) : nil
    if let callback {
      try call.session.requireJobs(to: "pass `errCallback`")
      try call.session.checkArgumentCount(callback, 3)
    }
    return try KafkaBoard.of(call.session).makeClient(kind, settings, callback: callback, in: call.session)
  }

  /// A sink that makes its producer in each call gets the same one, so that its messages keep their order in an outage.
  private static func makeProducer(_ call: borrowing Call) throws -> KafkaProducer {
    guard let sends = PendingSends.ofTask else { return KafkaProducer(try makeClient(.producer, call)) }
    var key: [String: String] = try KafkaSettings(call).values
    key[""] = call[1].function?.name
    if let known = sends.senders.withLock({ $0[key] }) as? KafkaProducer { return known }
    let new: KafkaProducer = KafkaProducer(try makeClient(.producer, call))
    sends.senders.withLock { [key] in if $0.count < keptProducersMax { $0[key] = new } }
    return new
  }

  private static let keptProducersMax: Int = 8

  /// A session with more rights may have shared the client.
  private static func check(_ client: KafkaClient, for session: SessionContext) throws {
    for address in client.settings.brokers { try session.requireConnection(to: address) }
    guard !client.isClosed else { throw KernelError.value("the client is closed") }
  }

  private static func producer(_ call: borrowing Call) throws -> KafkaProducer {
    guard call[0].heapKind == .resource, let producer = call[0].object as? KafkaProducer else {
      throw call.expected(0, "a producer of `kafka::producer`")
    }
    try check(producer.client, for: call.session)
    return producer
  }

  private static func consumer(_ call: borrowing Call) throws -> KafkaConsumer {
    guard call[0].heapKind == .resource, let consumer = call[0].object as? KafkaConsumer else {
      throw call.expected(0, "a consumer of `kafka::consumer`")
    }
    try check(consumer.client, for: call.session)
    return consumer
  }

  /// Finds a job by its value, its name or its id.
  private static func job(_ call: borrowing Call) throws -> KafkaJob {
    let jobs: [KafkaJob] = KafkaBoard.of(call.session).jobs(for: call.session)
    let given: KafkaJob? = call[0].heapKind == .resource ? call[0].object as? KafkaJob : nil
    guard given != nil || call[0].isPlainScalar else { throw call.expected(0, "a job or its name") }
    let name: String = if let given { given.name } else { call[0].text }
    guard let job = jobs.first(where: { $0.name == name }) ?? jobs.first(where: { $0.id == name }),
      (given ?? job) === job
    else { throw KernelError(.name, "there is no job '\(name)'") }
    return job
  }

  private static func checked(topic: String) throws -> String {
    guard (1...249).contains(topic.utf8.count), !topic.utf8.contains(0) else {
      throw KernelError.value("the name of a topic must have 1 to 249 characters")
    }
    return topic
  }

  /// Reads the arguments `topic`, `partition` and `offset`.
  private static func partitions(_ call: borrowing Call, hasOffsets: Bool) throws -> [PartitionOffset] {
    let topics: [String] = try call.strings(1)
    func integers(_ index: Int, _ range: ClosedRange<Int64>) throws -> [Int64] {
      let values: Vector = try call.vectorOrScalar(index)
      guard values.rowType.category == .integral, values.count == topics.count else {
        throw call.expected(index, "an integer for each topic")
      }
      let numbers: [Int64] = (0..<values.count).map { values.isNull(at: $0) ? .min : values.cell(at: $0).rawInteger }
      guard numbers.allSatisfy(range.contains) else { throw call.invalid(index, "is out of range") }
      return numbers
    }
    let numbers: [Int64] = try integers(2, 0...Int64(Int32.max))
    let offsets: [Int64]? = hasOffsets ? try integers(3, PartitionOffset.invalid...Int64.max - 1) : nil
    return try topics.indices.map {
      let key = TopicPartition(topic: try checked(topic: topics[$0]), partition: Int32(numbers[$0]))
      return PartitionOffset(key: key, offset: offsets?[$0] ?? PartitionOffset.invalid)
    }
  }

  // MARK: Bodies

  private static func produce(_ call: borrowing Call) throws -> Cell {
    let (producer, topic): (KafkaProducer, String) = (try producer(call), try checked(topic: try call.string(1)))
    guard call[2].isPlainScalar else { throw call.expected(2, "a scalar") }
    guard let format = try KafkaFormat(call, 4) else { throw call.expected(4, "a string or a BOOL") }
    let isChosen: Bool = call.hasValue(5)
    guard let partition = isChosen ? Int32(exactly: try call.int(5)) : -1, !isChosen || partition >= 0 else {
      throw call.invalid(5, "must be the number of a partition")
    }
    var message: OutgoingMessage = OutgoingMessage(
      topic: topic, partition: partition, key: call[2].isNull ? [] : ForeignBytes.bytes(of: call[2].text))
    if call.hasValue(6), case let entries = try call.dictionary(6),
      case let (names, values) = (try entries.keys, try entries.values)
    {
      for row in 0..<names.count {
        guard values.cell(at: row).isPlainScalar, !names.text(at: row).utf8.contains(0) else {
          throw call.invalid(6, "must have scalars, under names without a zero byte")
        }
        message.headers.append((names.text(at: row), ForeignBytes.bytes(of: values.cell(at: row).text)))
      }
    }
    if call.hasValue(7) { message.time = try milliseconds(call, 7) }
    try TableTransaction.requireNoStrictOne(toChange: "a Kafka topic")
    let isTombstone: Bool = format == .plain && call[3].isVoid
    for payload in isTombstone ? [nil] : try format.payloads(of: call[3]).map(Optional.some) {
      message.payload = payload
      try producer.send(message)
    }
    return .missing
  }

  /// Reads a wall-clock time, or an integer of milliseconds since 1970 in UTC.
  private static func milliseconds(_ call: borrowing Call, _ index: Int) throws -> Int64 {
    let type: ElementType = call[index].elementType
    guard call[index].isScalar, type.isDateTime || type.category == .integral else {
      throw call.expected(index, "a timestamp or an integer")
    }
    var times: Vector = try Vector.repeating(call[index], count: 1).cast(to: .timestamp)
    if type.isDateTime { times = try ZoneConversion.convert(times, from: call.session.seriesZone, to: .utc) }
    guard case let time = times.cell(at: 0).rawInteger, time > 0 else {
      throw call.invalid(index, "must be after the start of 1970 in UTC")
    }
    return time
  }

  private static func poll(_ call: borrowing Call, count: Int, timeoutAt index: Int) throws -> AnyVector {
    let consumer: KafkaConsumer = try consumer(call)
    let timeout: Int = call.hasValue(index) ? try call.int(index) : 1000
    guard (0...Int(Int32.max)).contains(timeout) else { throw call.invalid(index, "must be milliseconds, from 0") }
    return try consumer.poll(count: count, milliseconds: timeout, as: try KafkaFormat(call, index + 1))
  }

  private static func offsetTable(of entries: [PartitionOffset], _ consumer: KafkaConsumer) throws -> Table {
    let (client, limit): (KafkaClient, Int32) = (consumer.client, KafkaClient.requestMilliseconds)
    let marks: [(low: Int64, high: Int64)] = try entries.map {
      try consumer.watermarks(of: $0.key, milliseconds: limit)
    }
    let committed: [TopicPartition: Int64] = try consumer.committed(entries, milliseconds: limit)
    // A partition that is not assigned has the position `invalid`.
    let positions = client.library.withList(entries) { client.library.position(client.handle, $0) }.entries
    var columns = StatusColumns(Array(entries.indices))
    try columns.text("topic") { entries[$0].key.topic }
    try columns.number("partition", .int) { Int(entries[$0].key.partition) }
    try columns.number("minOffset") { Int(marks[$0].low) }
    try columns.number("maxOffset") { Int(marks[$0].high) }
    try columns.number("offsetPosition") { Int(positions[$0].offset) }
    try columns.number("offsetCommitted") { committed[entries[$0].key].map { Int($0) } }
    return try columns.table()
  }

  private static func jobTable(_ session: SessionContext) throws -> Cell {
    var columns = StatusColumns(KafkaBoard.of(session).jobs(for: session))
    try columns.text("subscriptionId") { $0.id }
    try columns.text("user") { $0.user }
    try columns.text("actionName") { $0.name }
    try columns.number("createTimestamp", .timestamp) { Int($0.created / 1_000_000) }
    try columns.number("processedMsgCount") { $0.log.counts.processed }
    try columns.number("failedMsgCount") { $0.log.counts.failed }
    try columns.text("lastErrMsg") { $0.log.counts.lastError?.text ?? "" }
    try columns.number("lastFailedTimestamp", .timestamp) { $0.log.counts.lastError.map { Int($0.time / 1_000_000) } }
    try columns.flag("msgAsTable") { $0.takesTables }
    try columns.number("batchSize") { $0.writer.options.batchSize }
    try columns.add("throttle", .float) { .float(Float($0.writer.options.throttleSeconds)) }
    try columns.flag("autoCommit") { $0.commitsBatches }
    try columns.number("lag") { $0.reader.lag }
    try columns.number("queuedMsgCount") { $0.reader.queue.count }
    try columns.number("missingMsgCount") { $0.log.counts.dropped }
    try columns.text("status") { $0.status }
    return .table(try columns.table())
  }
}

extension Call {
  /// Whether an argument is given. The vendor's plug-in takes a null of any type for an omitted one.
  func hasValue(_ index: Int) -> Bool { has(index) && !self[index].isNull }
}
