import Synchronization
import WeirHost
import WeirRuntime
import WeirTables

/// One producer or consumer of librdkafka, with the thread that reports its events.
///
///     let client = try KafkaClient(.producer, settings, callback: nil, in: session)
///     try client.start {}
///     client.close()  // The thread sends the last messages, or leaves the group.
///
/// The last reference frees the handle, so a call that nobody waits for any more can still use it.
final class KafkaClient: @unchecked Sendable {
  // Unchecked: the library's handles are thread-safe, and the variables are behind mutexes.
  enum Kind: Int32 { case producer, consumer }

  /// The state that callbacks reach. It outlives the handle.
  final class Context: @unchecked Sendable {
    let library: KafkaLibrary
    let events: KafkaEvents
    /// The reader of a job. Only the one thread that polls uses it.
    var reader: KafkaReader?
    let health: KafkaHealth = KafkaHealth()
    let outbox: KafkaOutbox
    let settings: KafkaSettings
    /// The offsets at which a job would go on, after `assign`, polls or an earlier job.
    let nextOffsets: Mutex<[TopicPartition: Int64]> = Mutex([:])
    /// The durable offsets of a job, until a script reads on or the partitions are given up.
    let jobOffsets: Mutex<[PartitionOffset]> = Mutex([])
    /// Whether the subscription has a regular expression.
    let hasPattern: Atomic<Bool> = Atomic(false)
    let hasFatalError: Atomic<Bool> = Atomic(false)
    let isSubscribed: Atomic<Bool> = Atomic(false)

    fileprivate init(_ library: KafkaLibrary, _ events: KafkaEvents, _ settings: KafkaSettings) {
      self.library = library
      self.events = events
      self.settings = settings
      outbox = KafkaOutbox(health)
    }

    /// Gives the partitions without a commit their end, if `auto.offset.reset` says so. A later poll would find a later
    /// one. It still does that if the brokers do not answer now.
    func withEnds(_ entries: [PartitionOffset], for consumer: KafkaLibrary.Handle) -> [PartitionOffset] {
      let open: [PartitionOffset] = entries.filter { !$0.isChosen }
      guard settings.firstOffset == PartitionOffset.end, !open.isEmpty,
        case (0, let commits) = library.withList(
          open, { library.committed(consumer, $0, KafkaClient.queryMilliseconds) })
      else { return entries }
      let ends: [PartitionOffset] = commits.filter { $0.offset < 0 }.map {
        PartitionOffset(key: $0.key, offset: PartitionOffset.end)
      }
      let found = library.withList(ends) { library.offsetsForTimes(consumer, $0, KafkaClient.queryMilliseconds) }
      return entries.filter(\.isChosen) + commits.filter { $0.offset >= 0 } + (found.code == 0 ? found.entries : ends)
    }

    /// - Parameter topics: none ends the subscription.
    func noteSubscription(to topics: [PartitionOffset]) {
      health.forgetTopics()
      hasPattern.store(topics.contains { $0.key.topic.hasPrefix("^") }, ordering: .relaxed)
      isSubscribed.store(!topics.isEmpty, ordering: .relaxed)
      health.awaitsGroup.store(!topics.isEmpty, ordering: .relaxed)
    }

    func forgetJobOffsets(of keys: [TopicPartition]) { jobOffsets.withLock { $0.removeAll { keys.contains($0.key) } } }

    fileprivate static func at(_ pointer: UnsafeRawPointer) -> Context {
      Unmanaged<Context>.fromOpaque(pointer).takeUnretainedValue()
    }
  }

  static let stepMilliseconds: Int = Latch.stepMilliseconds
  /// The limit for a question that is repeated.
  static let queryMilliseconds: Int32 = 3000
  /// The limit for a question to the brokers.
  static let requestMilliseconds: Int32 = 10_000

  let kind: Kind
  let library: KafkaLibrary
  let settings: KafkaSettings
  let context: Context
  /// The setting `enable.auto.commit`.
  let commitsByItself: Bool
  /// Work of a job that waits for the brokers, and so would hold up its polls. It runs about once a second.
  let chore: Mutex<Callback<Void, Void>?> = Mutex(nil)
  let end: Latch = Latch()
  private let firstHandle: KafkaLibrary.Handle
  /// The address of the handle that follows a fatal error; 0 before that.
  private let successor: Atomic<UInt> = Atomic(0)
  private let closing: Atomic<Bool> = Atomic(false)
  private let topics: Mutex<[String: UInt]> = Mutex([:])

  /// - Throws: `.value` for a setting that the library rejects, `.unsupported` without the library.
  init(_ kind: Kind, _ settings: KafkaSettings, callback: Function?, in session: SessionContext) throws {
    let library: KafkaLibrary = try KafkaLibrary.shared()
    let events = try KafkaEvents(
      of: kind == .producer ? "producer" : "consumer", settings, callback: callback, author: session)
    let context: Context = Context(library, events, settings)
    var values: [String: String] = settings.values
    if kind == .consumer {
      values["enable.auto.offset.store"] = "false"
      // Polls and jobs reset offsets themselves, and a job passes the markers of transactions at a partition's end.
      values["enable.partition.eof"] = "true"
      values["auto.offset.reset"] = "error"
    } else if settings.allowsIdempotence {
      values["enable.idempotence"] = values["enable.idempotence"] ?? "true"
    }
    (firstHandle, commitsByItself) = try Self.open(kind, values, context)
    self.kind = kind
    self.library = library
    self.settings = settings
    self.context = context
  }

  var handle: KafkaLibrary.Handle { OpaquePointer(bitPattern: successor.load(ordering: .acquiring)) ?? firstHandle }

  private static func open(
    _ kind: Kind, _ values: [String: String], _ context: Context
  ) throws
    -> (KafkaLibrary.Handle, commitsByItself: Bool)
  {
    let library: KafkaLibrary = context.library
    let config: KafkaLibrary.Handle = library.newSettings()
    var text: [CChar] = [CChar](repeating: 0, count: 512)
    func written() -> String { text.withUnsafeBytes { String(decoding: $0.prefix { $0 != 0 }, as: UTF8.self) } }
    func refusal() -> KernelError {
      library.destroySettings(config)
      return KernelError.value(context.settings.masked(written()))
    }
    for key in values.keys.sorted() where library.set(config, key, values[key] ?? "", &text, text.count) != 0 {
      throw refusal()
    }
    var size: Int = text.count
    let commitsByItself: Bool = library.get(config, "enable.auto.commit", &text, &size) != 0 || written() != "false"
    setCallbacks(of: config, for: kind, context)
    guard let handle = library.new(kind.rawValue, config, &text, text.count) else { throw refusal() }
    return (handle, commitsByItself)
  }

  /// Replaces a producer that has lost the idempotence for which no script has asked, once it has reported all its
  /// messages. Other threads may still use the old handle, so it stays, and the new one must have no such errors.
  private func outliveFatalError() {
    guard context.hasFatalError.load(ordering: .relaxed), handle == firstHandle,
      settings.values["enable.idempotence"] == nil, settings.values["transactional.id"] == nil,
      library.queueLength(firstHandle) == 0
    else { return }
    // One request at a time keeps the order.
    var values: [String: String] = settings.values
    values["max.in.flight"] = nil
    values["max.in.flight.requests.per.connection"] = "1"
    // After a failure, the next call tries again.
    guard let (new, _) = try? Self.open(.producer, values, context) else { return }
    successor.store(UInt(bitPattern: new), ordering: .releasing)
    context.events.add(.warning, "idempotence", "it goes on without enable.idempotence")
  }

  /// Starts the thread.
  /// - Parameter didEnd: its last call, after `close`.
  func start(didEnd: @escaping @Sendable () -> Void) throws {
    _ = try context.events.session.host.threads.start(name: "weir kafka", stackBytes: sessionStackBytes) {
      self.run()
      didEnd()
      self.end.open()
    }
  }

  deinit {
    for topic in topics.withLock({ $0.values }) { library.destroyTopic(OpaquePointer(bitPattern: topic)) }
    // The flag `RD_KAFKA_DESTROY_F_NO_CONSUMER_CLOSE` skips what the thread has done.
    if handle != firstHandle { library.destroy(handle, 8) }
    library.destroy(firstHandle, 8)
  }

  private static func setCallbacks(of config: KafkaLibrary.Handle, for kind: Kind, _ context: Context) {
    let library: KafkaLibrary = context.library
    library.setContext(config, Unmanaged.passUnretained(context).toOpaque())
    library.onLog(config) { handle, level, facility, text in
      // The library is loaded, since it calls.
      guard handle != nil, let library = try? KafkaLibrary.shared() else { return }
      let (context, name) = (Context.at(library.context(handle)), String(cString: facility))
      // The levels are those of syslog. Level 7 comes only with the setting `debug`.
      guard level <= 4 || level == 7 else { return }
      context.events.add(level < 4 ? .error : level == 4 ? .warning : .debug, name, String(cString: text))
    }
    library.onError(config) { _, code, reason, pointer in
      let context: Context = Context.at(pointer)
      var text: String = context.settings.masked(String(cString: reason))
      if code == KafkaLibrary.Code.authentication, context.settings.usesSCRAM, context.library.version() < 0x0206_0100 {
        text += "; Kafka 4 takes SCRAM only from librdkafka 2.6.1 or later: see WEIR_LIBRDKAFKA"
      }
      context.events.add(.error, context.library.text(of: code), text)
      context.health.note(code, text)
      if code == KafkaLibrary.Code.fatal { context.hasFatalError.store(true, ordering: .relaxed) }
    }
    library.onConnect(config) { socket, address, length, broker, pointer in
      guard Context.at(pointer).events.allowsConnection(to: String(cString: broker)) else {
        return ForeignSocket.refusal
      }
      return ForeignSocket.beginConnecting(socket, to: address, length: length)
    }
    guard kind == .consumer else {
      return library.onDelivery(config) { _, raw, pointer in
        let message: KafkaLibrary.Message = raw.load(as: KafkaLibrary.Message.self)
        let context: Context = Context.at(pointer)
        if message.error == 0 { context.health.noteAnswer() }
        guard message.tag == 0 else { return context.outbox.report(message.tag, message.error, context) }
        guard message.error != 0 else { return }
        context.events.addFailedDelivery(
          to: context.library.name(ofTopic: message.topic), because: context.library.text(of: message.error),
          context.health)
      }
    }
    library.onRebalance(config) { handle, code, list, pointer in
      let context: Context = Context.at(pointer)
      let (library, entries) = (context.library, context.library.entries(of: list))
      let isGain: Bool = code == KafkaLibrary.Code.assignPartitions
      context.nextOffsets.withLock { for entry in entries { $0[entry.key] = nil } }
      context.health.awaitsGroup.store(!isGain && context.isSubscribed.load(ordering: .relaxed), ordering: .relaxed)
      if !isGain { context.reader?.revoke(entries) }
      context.forgetJobOffsets(of: entries.map(\.key))
      let result: Int32 =
        isGain
        ? library.take(context.reader?.adopt(entries) ?? context.withEnds(entries, for: handle), for: handle)
        : library.giveUp(entries, for: handle)
      if result != 0 { context.events.add(.error, library.text(of: result), "a rebalance has failed") }
    }
  }

  var isClosed: Bool { closing.load(ordering: .relaxed) }
  var hasJob: Bool { chore.withLock { $0 != nil } }
  func close() { closing.store(true, ordering: .relaxed) }

  private func run() {
    let (step, events): (Int32, KafkaEvents) = (Int32(Self.stepMilliseconds), context.events)
    var choreTime: Deadline = Deadline(milliseconds: 1000)
    // Leaving the group calls the reader of a job, which only one thread may use.
    while !isClosed || hasJob {
      if kind == .producer {
        _ = library.poll(handle, step)
        outliveFatalError()
        context.outbox.send(by: self)
      } else if hasJob {
        takeErrors()
      }
      events.report(waiting: kind == .producer ? 0 : Self.stepMilliseconds)
      guard choreTime.isOver else { continue }
      chore.withLock { $0 }?()
      choreTime = Deadline(milliseconds: 1000)
    }
    while kind == .producer, !flush(milliseconds: step) {
      outliveFatalError()
      events.report(waiting: 0)
    }
    if kind == .consumer, case let code = library.closeConsumer(handle), code != 0 {
      events.add(.warning, library.text(of: code), "the consumer has not left its group: \(library.text(of: code))")
    }
    events.report(waiting: 0)
  }

  /// Passes the errors of connections to their callback. A consumer's polls bring only those of its group and topics.
  func takeErrors() { _ = library.poll(handle, 0) }

  /// The messages of a producer that have no report yet, or wait for another attempt.
  var unconfirmedCount: Int { Int(library.queueLength(handle)) + context.outbox.count }

  /// - Returns: whether no message of the producer waits.
  func flush(milliseconds: Int32) -> Bool {
    context.outbox.send(by: self)
    guard library.flush(handle, milliseconds) == 0 else { return false }
    guard context.outbox.count > 0 else { return true }
    _ = library.poll(handle, min(milliseconds, 10))
    return false
  }

  /// - Throws: `.io` for an error code of a question to the brokers, with the last error of a connection.
  func check(_ code: Int32) throws {
    guard code != 0 else { return }
    takeErrors()
    throw KernelError(.io, context.health.explained(library.text(of: code)))
  }

  /// The handle of a topic, which lasts as long as the client.
  func topic(_ name: String) throws -> KafkaLibrary.Handle {
    try topics.withLock { topics in
      if let known = topics[name] { return OpaquePointer(bitPattern: known) }
      guard let topic = library.newTopic(handle, name, nil) else {
        throw KernelError.value("the topic cannot be used: \(library.text(of: library.lastError()))")
      }
      topics[name] = UInt(bitPattern: topic)
      return topic
    }
  }

  /// Runs calls that wait for the brokers, so that Ctrl-C ends the wait.
  /// - Throws: `.interrupted`, and the error of `body`.
  static func waiting(_ body: @escaping @Sendable () throws -> EmbeddedValue) throws -> Cell {
    guard let result = AbandonableCall.run({ Result(catching: body) }) else { throw Interruption.error }
    return try result.get().cell.copy()
  }
}
