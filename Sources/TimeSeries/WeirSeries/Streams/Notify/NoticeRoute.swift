import Synchronization
import WeirHost
import WeirRuntime

/// The queue of one stream's events for one receiver. A thread sends them in order, and tries again after a failure.
///
/// A message leaves the queue when the receiver has confirmed it. If the connection ends first, the same message is
/// sent again with the same id.
final class NoticeRoute: @unchecked Sendable {
  // Unchecked: `monitor` guards the state and the file, and only the thread of `alarm` uses the link.
  private typealias Opener = @Sendable () throws -> any WebSocketLink

  /// The parts that the routes of one stream have in common.
  struct Shared {
    /// The name of the stream in its messages.
    let streamName: String
    let file: OutboxFile?
    let monitor = Monitor()
    /// Nil where events beyond the limits are dropped. Otherwise see `NoticeOutbox.init`.
    var reportChange: (@Sendable () -> Void)?
  }

  struct State {
    fileprivate var queue = NoticeQueue()
    var sentCount = 0
    var droppedCount = 0
    /// The error of the last attempt; nil after a success.
    var failure: String?
    fileprivate var failureCount = 0
    fileprivate var isClosed = false
    /// The wait for a confirmation: its start by the monotonic clock, and its limit. Nil between two messages.
    fileprivate var wait: (start: Int64, milliseconds: Int)?

    var events: ArraySlice<String> { queue.events }
    var queuedBytes: Int { queue.byteCount }
  }

  /// The address without its password and query.
  let name: String
  /// The reason why nothing is sent; nil for a receiver that may be reached.
  let refusal: String?
  private let open: Opener?
  private let index: Int
  private let shared: Shared
  private let countMax: Int
  private let timeoutMilliseconds: Int
  private let host: Host
  private let alarm: AlarmThread
  /// Reports a slow receiver, and ends the wait for it through `cancellation`.
  private let watchdog: AlarmThread
  private let cancellation = WaitCancellation()
  private var current = State()
  private var link: (any WebSocketLink)?
  private var idleEnd = Deadline.never
  private var pauseMilliseconds = 0
  /// The time that the receiver gets for a message. It doubles after each timeout, so that any receiver makes progress.
  private var patienceMilliseconds: Int
  /// The size of the next message, which follows the speed of the receiver.
  private var messageBytes = 16 << 10

  private static let queueBytesMax = 64 << 20
  /// Receivers often refuse messages of more than 1 MiB.
  private static let messageSizes = (1 << 10)...(256 << 10)
  private static let idleMilliseconds = 10_000
  private static let pauses = 100...5000

  /// - Parameters:
  ///   - index: identifies the route in the file.
  ///   - queue: the events of an earlier process.
  init(_ url: String, index: Int, queue: NoticeQueue, _ shared: Shared, at site: Site) throws {
    self.index = index
    self.shared = shared
    current.queue = queue
    let configuration = site.settings.configuration
    countMax = try configuration.number("notifyQueueDepth", default: 100_000)
    timeoutMilliseconds = try configuration.number("notifyTimeout", default: 60_000)
    patienceMilliseconds = timeoutMilliseconds
    host = site.host
    alarm = AlarmThread(site.host, name: "weir notify")
    watchdog = AlarmThread(site.host, name: "weir watchdog")
    let address = NoticeAddress(url)
    name = address?.name ?? "an invalid address"
    switch Result(catching: { try NoticeRoute.opener(of: address, at: site) }) {
    case .success(let opener):
      open = opener
      refusal = nil
    case .failure(let error):
      open = nil
      refusal = "\(error)"
    }
  }

  private static func opener(of address: NoticeAddress?, at site: Site) throws -> Opener {
    guard let address else { throw KernelError.value("an address is `ws://host:port/path`, or the same with `wss`") }
    guard !site.host.isSimulated else { throw KernelError.unsupported("a simulation connects to nothing") }
    try site.settings.configuration.outboundHosts.require(address.server)
    guard let connector = site.settings.connector else {
      throw KernelError.unsupported("the Swift library opens no sockets")
    }
    return { try connector.webSocket(address.server, address.target, address.account) }
  }

  private var monitor: Monitor { shared.monitor }
  var state: State { monitor.withLock { current } }
  /// The queue, for a caller that holds the shared monitor.
  var queueUnderMonitor: NoticeQueue { current.queue }

  /// Whether events wait that the receiver does not take, or not fast enough.
  var isBehind: Bool {
    monitor.withLock { open != nil && !current.events.isEmpty && (current.failure != nil || isFull) }
  }

  private var isFull: Bool { current.events.count >= countMax || current.queue.byteCount >= Self.queueBytesMax }

  /// Begins to send the events of an earlier process.
  func start() { wake(after: 0) }

  /// Never waits for the receiver.
  func add(_ events: [String]) {
    let (isHealthy, needsAttention) = monitor.withLock { () -> (Bool, Bool) in
      if shared.reportChange != nil {
        record(.add(events))
      } else {
        for event in events {
          if isFull { current.droppedCount += 1 } else { record(.add([event])) }
        }
      }
      return (current.failure == nil, isFull || shared.file?.needsReplacing == true)
    }
    if isHealthy { wake(after: 0) }
    if needsAttention || !isHealthy { shared.reportChange?() }
  }

  /// Changes the queue and the file. The caller holds the monitor.
  private func record(_ change: NoticeQueue.Change) {
    current.queue.apply(change)
    shared.file?.append(change, route: index)
  }

  /// Counts events that could not be made.
  func drop(_ count: Int) { monitor.withLock { current.droppedCount += count } }

  /// Tries at once to send the events that wait.
  /// - Returns: a wait that ends when they have left, the attempt has failed, or the time is over.
  func hurry() -> (Deadline) -> Void {
    let failureCount = state.failureCount
    wake(after: 0)
    return { [self] deadline in
      monitor.withLock {
        while open != nil, !current.events.isEmpty, current.failureCount == failureCount, !deadline.isOver {
          monitor.wait(until: deadline)
        }
      }
    }
  }

  /// Ends the sending. The state keeps the events that have not left.
  func close() {
    monitor.withLock {
      current.isClosed = true
      cancellation.request()
      watchdog.stop()
    }
    alarm.stop()
  }

  private var isClosed: Bool { monitor.withLock { current.isClosed } }

  private func wake(after milliseconds: Int) {
    guard open != nil, !isClosed else { return }
    do { try alarm.ring(within: Int64(milliseconds) * 1_000_000) { [self] in sendAll() } } catch { fail(error) }
  }

  private func fail(_ error: any Error) {
    monitor.withLock {
      guard !current.isClosed else { return }
      current.failure = "\(error)"
      current.failureCount += 1
      monitor.wakeAll()
    }
  }

  // MARK: The sending thread

  private func sendAll() {
    while monitor.withLock({ !current.isClosed && !current.events.isEmpty }) {
      defer { shared.reportChange?() }
      do { try sendMessage() } catch {
        link = nil
        fail(error)
        pauseMilliseconds = min(max(2 * pauseMilliseconds, Self.pauses.lowerBound), Self.pauses.upperBound)
        return wake(after: pauseMilliseconds)
      }
      pauseMilliseconds = 0
      idleEnd = Deadline(milliseconds: Self.idleMilliseconds)
    }
    // Nobody answers the pings of the receiver between two messages, so an idle link is closed.
    if idleEnd.isOver { link = nil }
    if link != nil { wake(after: Self.idleMilliseconds) }
  }

  private func sendMessage() throws {
    // The receiver may have closed the old link since the last message. Only a new one tells whether it is down.
    var isConfirmed = link.flatMap { try? deliver(over: $0) }
    if isConfirmed == nil {
      link = nil
      link = try open?()
      isConfirmed = try link.map { try deliver(over: $0) }
    }
    guard isConfirmed != true else { return }
    defer { patienceMilliseconds = min(patienceMilliseconds, .max / 2) * 2 }
    throw KernelError(.io, "the receiver has not confirmed a message within \(patienceMilliseconds) ms")
  }

  /// The time after which a receiver counts as slow.
  private var slowMilliseconds: Int { max(1, timeoutMilliseconds / 6) }

  /// Sends the first message, and removes it from the queue when the receiver has confirmed it.
  /// - Returns: false after a timeout, and when the route is closed.
  private func deliver(over link: any WebSocketLink) throws -> Bool {
    guard let text = messageText() else { return false }
    let start = host.clock.monotonicNanoseconds()
    let isOpen = try monitor.withLock { () throws -> Bool in
      guard !current.isClosed else { return false }
      cancellation.reset()
      current.wait = (start, patienceMilliseconds)
      try ringWatchdog(after: slowMilliseconds)
      return true
    }
    guard isOpen else { return false }
    defer { monitor.withLock { current.wait = nil } }
    do { try StopFlag.watching(cancellation.flag) { try link.send(text) } } catch {
      guard cancellation.isRequested else { throw error }
      return false
    }
    adapt(toBytes: text.utf8.count, milliseconds: milliseconds(since: start))
    monitor.withLock {
      // The file of a closed route is final.
      guard !current.isClosed, let message = current.queue.message else { return }
      record(.confirm)
      current.sentCount += message.eventCount
      current.failure = nil
      current.wait = nil
      monitor.wakeAll()
    }
    return true
  }

  private func milliseconds(since start: Int64) -> Int { Int((host.clock.monotonicNanoseconds() - start) / 1_000_000) }

  private func ringWatchdog(after milliseconds: Int) throws {
    try watchdog.ring(within: Int64(min(milliseconds, Self.idleMilliseconds)) * 1_000_000) { [self] in checkWait() }
  }

  /// Runs on the thread of `watchdog`.
  private func checkWait() {
    let isSlow = monitor.withLock { () -> Bool in
      guard let wait = current.wait, !current.isClosed else { return false }
      let elapsed = milliseconds(since: wait.start)
      guard elapsed < wait.milliseconds else {
        cancellation.request()
        return false
      }
      let isSlow = elapsed >= slowMilliseconds
      if isSlow { current.failure = "the receiver is slow to confirm a message" }
      // Without the watchdog, the wait would have no end.
      do { try ringWatchdog(after: (isSlow ? wait.milliseconds : slowMilliseconds) - elapsed) } catch {
        cancellation.request()
      }
      return isSlow
    }
    if isSlow { shared.reportChange?() }
  }

  /// Sets the size of messages so that the receiver needs about half of `slowMilliseconds` for one.
  private func adapt(toBytes bytes: Int, milliseconds: Int) {
    if milliseconds < timeoutMilliseconds / 2 { patienceMilliseconds = timeoutMilliseconds }
    if milliseconds > slowMilliseconds {
      messageBytes = max(Self.messageSizes.lowerBound, min(messageBytes, bytes * slowMilliseconds / milliseconds / 2))
    } else if milliseconds <= slowMilliseconds / 2, bytes >= messageBytes {
      messageBytes = min(Self.messageSizes.upperBound, 2 * messageBytes)
    }
  }

  /// The unconfirmed message, or else a new one; nil when the route is closed.
  private func messageText() -> String? {
    let found = monitor.withLock { () -> (NoticeQueue.Message, [String])? in
      guard !current.isClosed else { return nil }
      if current.queue.message == nil {
        let now = host.clock.wallNanoseconds() / 1_000_000
        record(.begin(.init(id: newID(), timestamp: now, eventCount: current.queue.eventCount(filling: messageBytes))))
      }
      return current.queue.message.map { ($0, Array(current.events.prefix($0.eventCount))) }
    }
    guard let (message, events) = found else { return nil }
    let name = JSONDisplay.string(shared.streamName)
    return "{\"messageId\": \"\(message.id)\", \"timestamp\": \(message.timestamp), \"streams\": "
      + "[{\"streamName\": \(name), \"events\": [\(events.joined(separator: ", "))]}]}"
  }

  /// A random id in the layout of a UUID.
  private func newID() -> String {
    let entropy = host.entropy
    let digits = Array(NoticeFormat.hexDigits(entropy.nextSeed(for: "notify"), entropy.nextSeed(for: "notify")))
    return [0..<8, 8..<12, 12..<16, 16..<20, 20..<32].map { (part: Range<Int>) in String(digits[part]) }
      .joined(separator: "-")
  }
}

/// The stop flag of a sending thread.
private final class WaitCancellation {
  let flag = StopFlag.Flag.allocate(capacity: 1)

  init() { flag.initialize(to: Atomic(false)) }

  deinit {
    flag.deinitialize(count: 1)
    flag.deallocate()
  }

  var isRequested: Bool { flag.pointee.load(ordering: .relaxed) }
  func request() { flag.pointee.store(true, ordering: .relaxed) }
  func reset() { flag.pointee.store(false, ordering: .relaxed) }
}
