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
    /// Set when the library has left an offset that the broker does not have.
    let hasResetOffset: Atomic<Bool> = Atomic(false)
    /// The offsets at which a job would go on, after `assign`, polls or an earlier job.
    let nextOffsets: Mutex<[TopicPartition: Int64]> = Mutex([:])

    fileprivate init(_ library: KafkaLibrary, _ events: KafkaEvents) {
      self.library = library
      self.events = events
    }

    fileprivate static func at(_ pointer: UnsafeRawPointer) -> Context {
      Unmanaged<Context>.fromOpaque(pointer).takeUnretainedValue()
    }
  }

  static let stepMilliseconds: Int = 100
  /// The limit for a question to the brokers.
  static let requestMilliseconds: Int32 = 10_000

  let kind: Kind
  let library: KafkaLibrary
  let settings: KafkaSettings
  let context: Context
  let handle: KafkaLibrary.Handle
  /// The setting `enable.auto.commit`.
  let commitsByItself: Bool
  /// Work of a job that waits for the brokers, and so would hold up its polls. It runs about once a second.
  let chore: Mutex<(@Sendable () -> Void)?> = Mutex(nil)
  let end: Latch = Latch()
  private let closing: Atomic<Bool> = Atomic(false)
  private let topics: Mutex<[String: UInt]> = Mutex([:])

  /// - Throws: `.value` for a setting that the library rejects, `.unsupported` without the library.
  init(_ kind: Kind, _ settings: KafkaSettings, callback: Function?, in session: SessionContext) throws {
    let library: KafkaLibrary = try KafkaLibrary.shared()
    let events = try KafkaEvents(
      of: kind == .producer ? "producer" : "consumer", settings, callback: callback, author: session)
    let context: Context = Context(library, events)
    let config: KafkaLibrary.Handle = library.newSettings()
    var text: [CChar] = [CChar](repeating: 0, count: 512)
    func written() -> String { text.withUnsafeBytes { String(decoding: $0.prefix { $0 != 0 }, as: UTF8.self) } }
    func refusal() -> KernelError {
      library.destroySettings(config)
      return KernelError.value(settings.masked(written()))
    }
    var values: [String: String] = settings.values
    // A job learns of a missing offset from a warning of the library.
    if values["log_level"].flatMap({ Int($0) }) ?? 4 < 4 { values["log_level"] = "4" }
    if kind == .consumer { values["enable.auto.offset.store"] = "false" }
    for key in values.keys.sorted() where library.set(config, key, values[key] ?? "", &text, text.count) != 0 {
      throw refusal()
    }
    var size: Int = text.count
    commitsByItself = library.get(config, "enable.auto.commit", &text, &size) != 0 || written() != "false"
    Self.setCallbacks(of: config, for: kind, context)
    guard let handle = library.new(kind.rawValue, config, &text, text.count) else { throw refusal() }
    self.kind = kind
    self.library = library
    self.settings = settings
    self.context = context
    self.handle = handle
    if kind == .consumer { try library.check(library.joinQueues(handle)) }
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
    library.destroy(handle, 8)
  }

  private static func setCallbacks(of config: KafkaLibrary.Handle, for kind: Kind, _ context: Context) {
    let library: KafkaLibrary = context.library
    library.setContext(config, Unmanaged.passUnretained(context).toOpaque())
    library.onLog(config) { handle, level, facility, text in
      // The library is loaded, since it calls.
      guard handle != nil, let library = try? KafkaLibrary.shared() else { return }
      let (context, name) = (Context.at(library.context(handle)), String(cString: facility))
      if level == 4, name == "OFFSET" { context.hasResetOffset.store(true, ordering: .sequentiallyConsistent) }
      // The levels are those of syslog. Level 7 comes only with the setting `debug`.
      guard level <= 4 || level == 7 else { return }
      context.events.add(level < 4 ? .error : level == 4 ? .warning : .debug, name, String(cString: text))
    }
    library.onError(config) { _, code, reason, pointer in
      guard code != KafkaLibrary.Code.endOfPartition else { return }
      let context: Context = Context.at(pointer)
      context.events.add(.error, context.library.text(of: code), String(cString: reason))
      context.reader?.note(error: String(cString: reason), isFatal: code == KafkaLibrary.Code.fatal)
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
        guard message.error != 0, case let context = Context.at(pointer) else { return }
        context.events.addFailedDelivery(
          to: context.library.name(ofTopic: message.topic), because: context.library.text(of: message.error))
      }
    }
    library.onMessage(config) { message, pointer in Context.at(pointer).reader?.receive(message) }
    library.onRebalance(config) { handle, code, list, pointer in
      let context: Context = Context.at(pointer)
      let (library, entries) = (context.library, context.library.entries(of: list))
      let isGain: Bool = code == KafkaLibrary.Code.assignPartitions
      context.nextOffsets.withLock { for entry in entries { $0[entry.key] = nil } }
      if !isGain { context.reader?.revoke(entries) }
      let result: Int32 =
        isGain
        ? library.take(context.reader?.adopt(entries) ?? entries, for: handle) : library.giveUp(entries, for: handle)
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
      if kind == .producer { _ = library.poll(handle, step) }
      events.report(waiting: kind == .producer ? 0 : Self.stepMilliseconds)
      guard choreTime.isOver else { continue }
      chore.withLock { $0 }?()
      choreTime = Deadline(milliseconds: 1000)
    }
    while kind == .producer, library.flush(handle, step) != 0 { events.report(waiting: 0) }
    if kind == .consumer, case let code = library.closeConsumer(handle), code != 0 {
      events.add(.warning, library.text(of: code), "the consumer has not left its group: \(library.text(of: code))")
    }
    events.report(waiting: 0)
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
