import WeirHost
import WeirRuntime
import WeirTables

/// A client of a broker. Its network thread moves the bytes, and connects again after a loss. It runs no script code.
///
///     let client = try MQTTClient(options, on: host)
///     try client.start(reader: nil)
///     try client.publish(["on"], to: "fans/1", qos: 1)
final class MQTTClient: @unchecked Sendable {
  // Unchecked: `monitor` guards all variables, and every use of `link`. No other lock is taken under it.
  struct Options {
    let address: ServerAddress
    var account: ServerAccount?
    var clientID: String
    var keepsSession = false
    var certificateFile: String?
    var keyFile: String?
    var keepAliveSeconds = 60
    /// The time that `publish` waits for an acknowledgement, and for a broker that is down.
    var publishMilliseconds = MQTTLink.answerMilliseconds
  }

  /// The orderly ends of a subscriber.
  enum Ending {
    /// Removes the topic from the session at the broker.
    case unsubscribe
    /// Leaves the topic in a session that the broker keeps.
    case disconnect
  }

  struct Status {
    var isConnected = false
    var isClosed = false
    var ending: Ending?
    /// The number of attempts and connections that have failed.
    var failureCount = 0
    /// The number of established connections that have failed.
    var lostCount = 0
    var failure = ""
    /// Whether the last failure was an `MQTTRefusal`.
    var isRefused = false
    /// The pause before the next attempt.
    var pauseMilliseconds = 0
  }

  let options: Options
  let library: MosquittoLibrary
  private let host: Host
  private let monitor = Monitor()
  private var state = Status()
  /// The established connection of a publisher. A subscriber's link stays with its network thread.
  private var link: MQTTLink?
  private var isRunning = false
  /// Whether the thread has a socket. Without one it may be blocked in connecting, so nobody waits for it.
  private var hasSocket = false
  private var skipsPause = false
  /// The time after which `publish` no longer waits for the end of the current outage.
  private var outageDeadline = Deadline.never

  private static let pauses = 100...30_000
  private static let unconfirmedMax = 1000

  init(_ options: Options, on host: Host) throws {
    self.options = options
    self.host = host
    library = try .shared()
  }

  var status: Status { monitor.withLock { state } }
  var hasEnded: Bool { monitor.withLock { state.isClosed && !isRunning } }

  /// Starts the thread, and waits for the end of its first attempt.
  /// - Parameter reader: nil for a publisher.
  /// - Throws: `.io`, `.interrupted`; the client is closed then. A subscriber outlasts a broker that is down.
  func start(reader: MQTTReader?) throws {
    do {
      try monitor.withLock { () throws in
        _ = try host.threads.start(name: "weir mqtt", stackBytes: 1 << 20) { self.run(reader) }
        isRunning = true
        try awaitAttempt()
        if !state.isConnected, reader == nil || state.isRefused { throw failure }
      }
    } catch {
      close()
      throw error
    }
  }

  /// Makes the thread disconnect at once.
  func close() {
    monitor.withLock {
      state.isClosed = true
      monitor.wakeAll()
    }
  }

  /// Makes the thread of a subscriber read the last messages, and then disconnect.
  /// - Returns: false when there is no connection; the client is closed then.
  func finish(_ ending: Ending) -> Bool {
    monitor.withLock {
      state.ending = state.ending ?? ending
      if !state.isConnected { state.isClosed = true }
      monitor.wakeAll()
      return !state.isClosed
    }
  }

  /// Waits until the thread has released its socket.
  /// - Precondition: the client is closed.
  func awaitEnd(until deadline: Deadline) {
    monitor.withLock { while hasSocket, !deadline.isOver { monitor.wait(until: deadline) } }
  }

  // MARK: Publishing

  /// Returns when the broker has confirmed the messages; with `qos` 0 when they are written.
  ///
  /// With `qos` 1, unconfirmed messages are sent again over the next connection. With `qos` 2 they are not, because the
  /// new session could not recognise duplicates.
  /// - Throws: `.io`, `.interrupted`. Some of the messages may have arrived then.
  func publish(_ messages: [String], to topic: String, qos: Int) throws {
    try monitor.withLock {
      var rest = messages[...]
      var deadline = Deadline(milliseconds: qos == 0 ? 0 : options.publishMilliseconds)
      // Only one pause is cut short, until the broker confirms a message.
      var mayHurry = true
      while true {
        if !isUsable { try awaitLink(until: deadline, hurries: exchange(&mayHurry, with: false)) }
        guard let link, isUsable, !state.isClosed else { throw failure }
        let confirmed = try send(rest, to: topic, qos: qos, over: link)
        rest = rest.dropFirst(confirmed)
        if rest.isEmpty { return }
        if confirmed > 0 {
          deadline = Deadline(milliseconds: options.publishMilliseconds)
          mayHurry = true
        }
        // A broker may hang up at each attempt to send a message that it does not accept.
        guard qos == 1, !deadline.isOver else { throw failure }
      }
    }
  }

  /// - Returns: the number of confirmed messages, which is less than all only if the link has failed.
  private func send(_ messages: ArraySlice<String>, to topic: String, qos: Int, over link: MQTTLink) throws -> Int {
    func awaitConfirmation(of count: Int) throws {
      while link.confirmedCount < count, link.failure == nil, !state.isClosed {
        let seen = link.confirmedCount
        guard try wait(options.publishMilliseconds, until: { link.confirmedCount > seen || link.failure != nil }) else {
          throw KernelError(.io, "the broker `\(options.address)` does not answer")
        }
      }
    }
    // Other tasks may publish during a wait, so the numbers can have gaps.
    var numbers: [Int] = []
    for message in messages {
      try awaitConfirmation(of: link.publishedCount - Self.unconfirmedMax)
      guard link.failure == nil, !state.isClosed else { break }
      numbers.append(try link.publish(ForeignBytes.bytes(of: message), to: topic, qos: qos))
    }
    try awaitConfirmation(of: numbers.last ?? 0)
    return numbers.count { $0 <= link.confirmedCount }
  }

  private var isUsable: Bool { state.isConnected && link?.failure == nil }

  /// Waits for the network thread to connect, until `deadline` or the deadline of the outage. Then it makes a last
  /// attempt, because the broker may have returned during a long pause.
  /// - Parameter hurries: whether it also makes an attempt at once.
  private func awaitLink(until deadline: Deadline, hurries: Bool) throws {
    // The thread sets the deadline of the outage when it releases the failed link.
    _ = try wait(MQTTLink.answerMilliseconds, until: { isUsable || !state.isConnected })
    if hurries, !isUsable { try awaitAttempt() }
    let end: Deadline = min(deadline, outageDeadline)
    if !end.isOver, try !wait(end, until: { isUsable }) { try awaitAttempt() }
  }

  private var failure: KernelError {
    guard !state.isClosed else { return .value("the connection to `\(options.address)` is closed") }
    let reason = link?.failure.map { "\($0)" } ?? state.failure
    return KernelError(.io, "there is no connection to the broker `\(options.address)`: \(reason)")
  }

  /// Cuts the pause short, and waits for the end of an attempt.
  private func awaitAttempt() throws {
    let failureCount = state.failureCount
    skipsPause = true
    monitor.wakeAll()
    if try !wait(MQTTLink.answerMilliseconds, until: { isUsable || state.failureCount > failureCount }) {
      state.failure = MQTTLink.silence.text
    }
  }

  /// - Returns: false when the time is over.
  private func wait(_ milliseconds: Int, until isReady: () -> Bool) throws -> Bool {
    try wait(Deadline(milliseconds: milliseconds), until: isReady)
  }

  private func wait(_ deadline: Deadline, until isReady: () -> Bool) throws -> Bool {
    while !isReady(), !state.isClosed {
      guard !deadline.isOver else { return false }
      try Interruption.explaining { () throws(WaitFailure) in
        try monitor.waitInterruptibly(for: "a broker", until: deadline)
      }
    }
    return true
  }

  // MARK: The network thread

  /// Called when the broker has accepted the login, and the topic of a subscriber.
  func markConnected(sharing link: MQTTLink? = nil) {
    monitor.withLock {
      self.link = link
      state.isConnected = true
      state.isRefused = false
      monitor.wakeAll()
    }
  }

  private func run(_ reader: MQTTReader?) {
    while !status.isClosed {
      let link = MQTTLink(options, library)
      // A broker that drops each connection at once gets growing pauses, too.
      let steady = Deadline(milliseconds: 5000)
      do {
        try serve(link, reader)
        monitor.withLock { release(link, isOrderly: true) }
      } catch {
        let lost = monitor.withLock { fail(link, with: error, wasSteady: steady.isOver) }
        if let lost { reader?.reportLostConnection(lost) }
        rest()
      }
    }
    reader?.queue.close()
    monitor.withLock { isRunning = false }
  }

  /// Makes one connection, and serves it until the client ends.
  private func serve(_ link: MQTTLink, _ reader: MQTTReader?) throws {
    link.filter = reader?.filter
    try link.open()
    monitor.withLock { hasSocket = true }
    try link.logIn { status.isClosed }
    if let reader { return try reader.serve(link, of: self) }
    markConnected(sharing: link)
    while let socket = try monitor.withLock({ state.isClosed ? nil : try link.socket() }) {
      socket.wait()
      try monitor.withLock {
        defer { monitor.wakeAll() }
        _ = try link.read()
        try link.flush()
        try link.keepAlive()
      }
    }
  }

  /// - Precondition: called under the monitor.
  private func release(_ link: MQTTLink, isOrderly: Bool) {
    link.close(isOrderly: isOrderly)
    self.link = nil
    hasSocket = false
    state.isConnected = false
    if state.ending != nil { state.isClosed = true }
    monitor.wakeAll()
  }

  /// Records a failed attempt or connection.
  /// - Returns: the reason, if an established connection was lost.
  /// - Precondition: called under the monitor.
  private func fail(_ link: MQTTLink, with error: any Error, wasSteady: Bool) -> String? {
    let wasConnected = state.isConnected
    release(link, isOrderly: false)
    state.failure = "\(error)"
    state.isRefused = error is MQTTRefusal
    state.failureCount += 1
    let pause = wasConnected && wasSteady ? 0 : 2 * state.pauseMilliseconds
    state.pauseMilliseconds = min(max(pause, Self.pauses.lowerBound), Self.pauses.upperBound)
    skipsPause = false
    guard wasConnected else { return nil }
    state.lostCount += 1
    outageDeadline = Deadline(milliseconds: options.publishMilliseconds)
    return state.failure
  }

  private func rest() {
    monitor.withLock {
      let end = Deadline(milliseconds: state.pauseMilliseconds)
      while !end.isOver, !skipsPause, !state.isClosed { monitor.wait(until: end) }
    }
  }
}
