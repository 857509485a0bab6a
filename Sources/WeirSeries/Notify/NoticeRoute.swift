import WeirHost
import WeirRuntime

/// The queue of one stream's events for one receiver. A thread sends them in order, and tries again after a failure.
///
/// An event leaves the queue when the receiver has read it, so it may arrive twice.
final class NoticeRoute: @unchecked Sendable {
  // Unchecked: `monitor` guards the state, and only the thread of `alarm` uses the link.
  private typealias Opener = @Sendable () throws -> any WebSocketLink

  struct State {
    /// Objects of JSON.
    var events: ArraySlice<String> = []
    var byteCount = 0
    var sentCount = 0
    var droppedCount = 0
    /// The error of the last attempt; nil after a success.
    var failure: String?
    fileprivate var failureCount = 0
    fileprivate var isClosed = false
  }

  /// The address without its password and query.
  let name: String
  /// The reason why nothing is sent; nil for a receiver that may be reached.
  let refusal: String?
  private let open: Opener?
  private let streamName: String
  private let countMax: Int
  /// Nil where events beyond the limits are dropped. Otherwise it is called when the stream may have to be held, or
  /// may go on.
  private let reportChange: (@Sendable () -> Void)?
  private let host: Host
  private let alarm: AlarmThread
  private let monitor = Monitor()
  private var current = State()
  private var link: (any WebSocketLink)?
  private var idleEnd = Deadline.never
  private var pauseMilliseconds = 0

  private static let queueBytesMax = 64 << 20
  /// Receivers often refuse messages of more than 1 MiB.
  private static let messageBytes = 256 << 10
  private static let idleMilliseconds = 10_000
  private static let pauses = 100...5000

  init(_ url: String, stream: String, at site: Site, reportChange: (@Sendable () -> Void)?) throws {
    streamName = stream
    countMax = try site.settings.configuration.number("notifyQueueDepth", default: 100_000)
    self.reportChange = reportChange
    host = site.host
    alarm = AlarmThread(site.host, name: "weir notify")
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

  var state: State { monitor.withLock { current } }

  /// Whether events wait that the receiver does not take, or not fast enough.
  var isBehind: Bool {
    monitor.withLock { open != nil && !current.events.isEmpty && (current.failure != nil || isFull) }
  }

  private var isFull: Bool { current.events.count >= countMax || current.byteCount >= Self.queueBytesMax }

  /// Never waits for the receiver.
  func add(_ events: [String]) {
    let (isHealthy, isCrowded) = monitor.withLock { () -> (Bool, Bool) in
      for event in events {
        guard reportChange != nil || !isFull else {
          current.droppedCount += 1
          continue
        }
        current.events.append(event)
        current.byteCount += event.utf8.count
      }
      return (current.failure == nil, isFull)
    }
    if isHealthy { wake(after: 0) }
    if isCrowded || !isHealthy { reportChange?() }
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
    monitor.withLock { current.isClosed = true }
    alarm.stop()
  }

  private func wake(after milliseconds: Int) {
    guard open != nil, !state.isClosed else { return }
    do { try alarm.ring(within: Int64(milliseconds) * 1_000_000) { [self] in sendAll() } } catch { fail(error) }
  }

  private func fail(_ error: any Error) {
    monitor.withLock {
      current.failure = "\(error)"
      current.failureCount += 1
      monitor.wakeAll()
    }
  }

  private func sendAll() {
    var hasWorked = false
    defer { if hasWorked { reportChange?() } }
    while case let events = nextEvents(), !events.isEmpty {
      hasWorked = true
      do { try send(events) } catch {
        fail(error)
        pauseMilliseconds = min(max(2 * pauseMilliseconds, Self.pauses.lowerBound), Self.pauses.upperBound)
        return wake(after: pauseMilliseconds)
      }
      pauseMilliseconds = 0
      idleEnd = Deadline(milliseconds: Self.idleMilliseconds)
      monitor.withLock {
        current.events.removeFirst(events.count)
        if current.events.isEmpty { current.events = [] }
        current.byteCount -= events.reduce(0) { $0 + $1.utf8.count }
        current.sentCount += events.count
        current.failure = nil
        monitor.wakeAll()
      }
    }
    // Nobody answers the pings of the receiver between two messages, so an idle link is closed.
    if idleEnd.isOver { link = nil }
    if link != nil { wake(after: Self.idleMilliseconds) }
  }

  private func nextEvents() -> [String] {
    monitor.withLock {
      var bytes = 0
      let events = current.events.prefix { event in
        defer { bytes += event.utf8.count }
        return bytes < Self.messageBytes
      }
      return current.isClosed ? [] : events.map { $0 }
    }
  }

  private func send(_ events: [String]) throws {
    let id = String(host.entropy.nextSeed(for: "notify"), radix: 16)
    let text =
      "{\"messageId\": \"\(id)\", \"timestamp\": \(host.clock.wallNanoseconds() / 1_000_000), \"streams\": "
      + "[{\"streamName\": \(SeriesResult.quoted(streamName)), \"events\": [\(events.joined(separator: ", "))]}]}"
    // The receiver may have closed the old link since the last message. Only a new one tells whether it is down.
    if let old = link.take(), case .success = Result(catching: { try old.send(text) }) {
      link = old
      return
    }
    let new = try open?()
    try new?.send(text)
    link = new
  }
}

/// `ws://user:password@host:port/path?query`
private struct NoticeAddress {
  let server: ServerAddress
  /// The path and the query.
  let target: String
  let account: ServerAccount?

  var name: String { "\(server)\(target.prefix { $0 != "?" })" }

  init?(_ url: String) {
    let usesTLS = url.lowercased().hasPrefix("wss://")
    guard usesTLS || url.lowercased().hasPrefix("ws://"), url.utf8.allSatisfy({ $0 > 0x20 && $0 != 0x7F }) else {
      return nil
    }
    let rest = url.dropFirst(usesTLS ? 6 : 5).prefix { $0 != "#" }
    let authority = rest.prefix { $0 != "/" && $0 != "?" }
    let mark = authority.lastIndex(of: "@")
    let place = String(mark.map { authority[$0...].dropFirst() } ?? authority)
    let path = rest[authority.endIndex...]
    // An `@` in the path may end a password that has a `/`.
    guard var server = ServerAddress(place) ?? ServerAddress(place + (usesTLS ? ":443" : ":80")),
      !path.prefix(while: { $0 != "?" }).contains("@")
    else { return nil }
    server.usesTLS = usesTLS
    self.server = server
    target = path.hasPrefix("/") ? String(path) : "/\(path)"
    account = mark.map { mark in
      let user = authority[..<mark].prefix { $0 != ":" }
      return ServerAccount(
        user: Self.decoded(user), password: Self.decoded(authority[user.endIndex..<mark].dropFirst()))
    }
  }

  /// Replaces `%41` by `A`.
  private static func decoded(_ text: Substring) -> String {
    let parts = text.split(separator: "%", omittingEmptySubsequences: false)
    let rest = parts.dropFirst().flatMap { part -> [UInt8] in
      guard let byte = UInt8(part.prefix(2), radix: 16) else { return Array("%\(part)".utf8) }
      return [byte] + Array(part.dropFirst(2).utf8)
    }
    return String(decoding: Array(parts[0].utf8) + rest, as: UTF8.self)
  }
}
