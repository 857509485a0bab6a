import WeirHost
import WeirRuntime
import WeirTables

/// A connection to a broker. A thread of its own moves the bytes, and connects again after a loss.
///
///     let client = try MQTTClient(options, on: host)
///     try client.start(for: nil)
///     try client.publish([payload], to: "fans/1", qos: 1)
final class MQTTClient: @unchecked Sendable {
  // Unchecked: `monitor` guards the state and every call on a published handle. Callbacks run inside those calls.
  struct Options {
    let address: ServerAddress
    var account: ServerAccount?
    /// Nil lets the broker choose one.
    var clientID: String?
    var keepsSession = false
    var certificateFile: String?
    var keyFile: String?
  }

  struct Status {
    var isConnected = false
    var isClosed = false
    /// The number of connections that were made.
    var connectionCount = 0
    /// The number of attempts and connections that have failed.
    var failureCount = 0
    var failure = ""
    /// Whether the last failure was about the login, a certificate or the topic, so that waiting will not help.
    var isRefused = false
    /// The pause before the next attempt.
    var pauseMilliseconds = 0
  }

  let options: Options
  let library: MosquittoLibrary
  private let host: Host
  private let monitor = Monitor()
  private var state = Status()
  /// The handle of the present connection; nil while there is none.
  private var handle: MosquittoLibrary.Handle = nil
  private var isRunning = false
  private var skipsPause = false
  private var publishedCount = 0
  private var confirmedCount = 0
  /// Grows with each callback.
  private var eventCount = 0

  // Only the thread of the client uses these.
  private var subscription: MQTTSubscription?
  /// The answer to the login or to the subscription; nil before it has come.
  private var answer: Int32?
  private var tlsFailure: String?

  private static let patienceMilliseconds = 10_000
  private static let pauses = 100...30_000
  private static let keepAliveSeconds: Int32 = 60
  private static let unconfirmedMax = 1000

  init(_ options: Options, on host: Host) throws {
    self.options = options
    self.host = host
    library = try .shared()
  }

  var status: Status { monitor.withLock { state } }
  var hasEnded: Bool { monitor.withLock { state.isClosed && !isRunning } }

  /// Starts the thread, and waits for the end of its first attempt.
  /// - Throws: `.io`, `.interrupted`; the client is closed then. A subscription outlasts a broker that is down.
  func start(for subscription: MQTTSubscription?) throws {
    self.subscription = subscription
    do {
      try monitor.withLock { () throws in
        _ = try host.threads.start(name: "weir mqtt", stackBytes: sessionStackBytes) { self.run() }
        isRunning = true
        try awaitAttempt()
        if !state.isConnected, subscription == nil || state.isRefused { throw failure }
      }
    } catch {
      close()
      throw error
    }
  }

  /// Lets the thread end. It hands over the messages that it has read.
  func close() {
    monitor.withLock {
      state.isClosed = true
      monitor.wakeAll()
    }
  }

  /// - Returns: whether the thread has ended in time, or has no connection.
  func awaitEnd(until deadline: Deadline) -> Bool {
    monitor.withLock {
      while handle != nil, !deadline.isOver { monitor.wait(until: deadline) }
      return handle == nil
    }
  }

  // MARK: Publishing

  /// Returns when the broker has confirmed the messages; with `qos` 0 when they are written.
  /// - Throws: `.io`, `.interrupted`. Some of the messages may have arrived then.
  func publish(_ payloads: some Sequence<[UInt8]>, to topic: String, qos: Int) throws {
    try monitor.withLock {
      if !state.isConnected { try awaitAttempt() }
      let failureCount = state.failureCount
      func awaitConfirmation(of count: Int) throws {
        repeat {
          let seen = confirmedCount
          let isInTime = try wait { seen >= count || confirmedCount > seen || state.failureCount > failureCount }
          guard isInTime else { throw KernelError(.io, "the broker `\(options.address)` does not answer") }
          guard state.isConnected, state.failureCount == failureCount, !state.isClosed else { throw failure }
        } while confirmedCount < count
      }
      for payload in payloads {
        try awaitConfirmation(of: publishedCount - Self.unconfirmedMax)
        let size = Int32(clamping: payload.count)
        try library.check(library.publish(handle, nil, topic, size, payload, Int32(qos), false))
        publishedCount += 1
      }
      try awaitConfirmation(of: publishedCount)
    }
  }

  private var failure: KernelError {
    guard !state.isClosed else { return .value("the connection to `\(options.address)` is closed") }
    return KernelError(.io, "there is no connection to the broker `\(options.address)`: \(state.failure)")
  }

  /// Cuts the pause short, and waits for the end of an attempt.
  private func awaitAttempt() throws {
    let failureCount = state.failureCount
    skipsPause = true
    monitor.wakeAll()
    if try !wait(until: { state.isConnected || state.failureCount > failureCount }) { state.failure = Self.silence }
  }

  private static let silence = "it does not answer"

  /// - Returns: false when the time is over.
  private func wait(until isReady: () -> Bool) throws -> Bool {
    let deadline = Deadline(milliseconds: Self.patienceMilliseconds)
    while !isReady(), !state.isClosed {
      guard !deadline.isOver else { return false }
      try Interruption.explaining { () throws(WaitFailure) in
        try monitor.waitInterruptibly(for: "a broker", until: deadline)
      }
    }
    return true
  }

  // MARK: The thread

  private func run() {
    var pause = 0
    while !status.isClosed {
      // A broker that drops each connection at once gets growing pauses, too.
      let (steady, connectionCount) = (Deadline(milliseconds: 5000), status.connectionCount)
      do { try serve() } catch {
        if steady.isOver, status.connectionCount > connectionCount { pause = 0 }
        pause = min(max(2 * pause, Self.pauses.lowerBound), Self.pauses.upperBound)
        rest(after: error, milliseconds: pause)
      }
    }
    subscription = nil
    monitor.withLock { isRunning = false }
  }

  private func rest(after error: any Error, milliseconds: Int) {
    monitor.withLock {
      state.failure = tlsFailure ?? "\(error)"
      state.isRefused = state.isRefused || tlsFailure != nil
      state.failureCount += 1
      state.pauseMilliseconds = milliseconds
      skipsPause = false
      monitor.wakeAll()
      let end = Deadline(milliseconds: milliseconds)
      while !end.isOver, !skipsPause, !state.isClosed { monitor.wait(until: end) }
    }
  }

  /// Makes one connection, and serves it until the client is closed.
  private func serve() throws {
    let context = UnsafeRawPointer(Unmanaged.passUnretained(self).toOpaque())
    guard let own = library.new(options.clientID, !options.keepsSession, context) else {
      throw KernelError(.io, "libmosquitto makes no client: \(ForeignSocket.lastFailure)")
    }
    defer {
      monitor.withLock { state.isConnected = false }
      subscription?.deliver()
      monitor.withLock {
        library.destroy(own)
        handle = nil
        monitor.wakeAll()
      }
    }
    tlsFailure = nil
    try configure(own)
    // This call blocks, and no other task has the handle yet.
    try library.check(library.connect(own, options.address.host, Int32(options.address.port), Self.keepAliveSeconds))
    monitor.withLock { handle = own }
    try awaitAnswer { $0 == 0 ? nil : String(cString: library.refusalText($0)) }
    // Formatting a line for each message would take longer than reading it.
    library.onLog(own, nil)
    if let subscription {
      try library.check(library.subscribe(own, nil, subscription.topic, Int32(subscription.qos)))
      try awaitAnswer { $0 < 0x80 ? nil : "the broker refuses the topic" }
    }
    monitor.withLock {
      state.isConnected = true
      state.isRefused = false
      state.connectionCount += 1
      confirmedCount = publishedCount
      monitor.wakeAll()
    }
    while try step() {}
    // The socket is closed in any case.
    monitor.withLock { _ = library.disconnect(own) }
  }

  private static func of(_ context: UnsafeRawPointer) -> MQTTClient {
    let client = Unmanaged<MQTTClient>.fromOpaque(context).takeUnretainedValue()
    client.eventCount &+= 1
    return client
  }

  private func configure(_ own: OpaquePointer) throws {
    library.onConnect(own) { _, context, code in MQTTClient.of(context).answer = code }
    library.onSubscribe(own) { _, context, _, _, granted in MQTTClient.of(context).answer = granted?.pointee ?? 0x80 }
    library.onPublish(own) { _, context, _ in MQTTClient.of(context).confirmedCount += 1 }
    library.onMessage(own) { _, context, message in
      MQTTClient.of(context).subscription?.add(message.assumingMemoryBound(to: MosquittoLibrary.Message.self).pointee)
    }
    try library.check(library.setOption(own, MosquittoLibrary.noDelayOption, 1))
    if let account = options.account {
      let password: String? = account.password.isEmpty ? nil : account.password
      try library.check(library.setAccount(own, account.user, password))
    }
    guard options.address.usesTLS else { return }
    library.onLog(own) { _, context, level, text in
      let client = Unmanaged<MQTTClient>.fromOpaque(context).takeUnretainedValue()
      if level == MosquittoLibrary.errorLevel { client.tlsFailure = client.tlsFailure ?? String(cString: text) }
    }
    let authorities = options.address.authorityFile
    if authorities == nil { try library.check(library.setOption(own, MosquittoLibrary.systemCertificatesOption, 1)) }
    // Without a callback, OpenSSL would ask at the terminal for the passphrase of a key.
    let noPassphrase: MosquittoLibrary.KeyCallback = { _, _, _, _ in 0 }
    let folder: String? = authorities == nil ? "/etc/ssl/certs" : nil
    try library.check(library.setTLS(own, authorities, folder, options.certificateFile, options.keyFile, noPassphrase))
  }

  /// - Parameter refusal: gives the reason for an answer that is no success.
  private func awaitAnswer(refusal: (Int32) -> String?) throws {
    let deadline = Deadline(milliseconds: Self.patienceMilliseconds)
    answer = nil
    while answer == nil {
      // The library reports a refusal as an error, too.
      let outcome = Result { try step() }
      if let reason = answer.flatMap(refusal) {
        monitor.withLock { state.isRefused = true }
        throw KernelError(.io, reason)
      }
      guard try outcome.get(), answer != nil || !deadline.isOver else { throw KernelError(.io, Self.silence) }
    }
  }

  /// Waits for the socket, reads and writes what it can, and hands over the messages.
  /// - Returns: false when the client is closed.
  private func step() throws -> Bool {
    let (socket, writes) = monitor.withLock { (library.socket(handle), library.wantsWrite(handle)) }
    guard socket >= 0 else { throw KernelError(.io, Self.silence) }
    ForeignSocket.wait(socket, writes: writes, milliseconds: 50)
    let isOpen = try monitor.withLock {
      guard !state.isClosed else { return false }
      defer { monitor.wakeAll() }
      var seen: Int
      repeat {
        seen = eventCount
        try library.check(library.read(handle, 1))
      } while eventCount != seen && subscription?.isFull != true
      if library.wantsWrite(handle) { try library.check(library.write(handle, 1)) }
      try library.check(library.keepAlive(handle))
      return true
    }
    // Messages gather during this pause. To wake for each one would take most of the processor time.
    if isOpen, subscription?.deliver() == true { host.clock.sleep(nanoseconds: 1_000_000) }
    return isOpen
  }
}
