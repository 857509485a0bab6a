import NIOCore
import NIOPosix
import Synchronization
import WeirHost

package struct ServerLimits: Sendable {
  /// The size of one request, also after decompression.
  package var requestBytes = 1 << 30
  package var connections = 512
  /// Seconds for each request; nil for no limit.
  package var timeLimit: Double?
  /// Whether connections have tighter limits until they have logged in.
  package var requiresLogin = false
  /// Whether clients may belong to other accounts of the machine than the server's own and root.
  package var admitsOtherAccounts = false
  /// The size of the request line and the headers of HTTP.
  package var headerBytes = 16 << 10
  /// The time from the accept to the first complete header.
  package var headerSeconds = 10
  /// The time without progress inside a request or response.
  package var progressSeconds = 60

  static let requestBytesBeforeLogin = 64 << 10
  static let connectionsBeforeLogin = 64
  static let login = TimeAmount.seconds(30)
  /// The time for which input is dropped before a close. Closing at once would reset the connection, and the client
  /// would not see the answer.
  static let linger = TimeAmount.seconds(1)

  package init() {}
}

/// The reason why a server does not take a connection or a request.
package struct ServerRefusal: Error, Equatable, CustomStringConvertible {
  /// The status of HTTP.
  package let status: Int
  package let message: String

  package init(_ status: Int, _ message: String) { (self.status, self.message) = (status, message) }

  package var description: String { message }

  static let stopping = ServerRefusal(503, "the server is shutting down")
  static let otherAccount = ServerRefusal(
    403, "this server serves only its own account of the machine; start it with --password-file to serve others")
}

/// The state that the ports of a server share: event loops, worker threads, and the counts that limits apply to.
package final class ServerResources: Sendable {
  package let limits: ServerLimits
  package let browsers: BrowserPolicy
  let tls: TLSContext?
  let requests: RequestRecorder
  let loops: MultiThreadedEventLoopGroup
  private let workers: RequestThreads
  private let clock: any WeirHost.Clock
  private let stopping = Atomic(false)
  /// The number of responses that are being written.
  let writeCount = Atomic(0)
  private let bytesInFlight = Atomic(0)
  private let bytesInFlightMax = SystemMemory.freeBytes / 4
  private let state = Mutex(State())

  private struct State {
    var listeners: [any Channel] = []
    var connections: [ObjectIdentifier: any Channel] = [:]
    var awaitingLogin = 0
  }

  /// - Parameters:
  ///   - tls: nil for ports without encryption.
  ///   - log: gets a line of JSON for each request.
  package init(
    limits: ServerLimits = ServerLimits(), browsers: BrowserPolicy = BrowserPolicy(), tls: TLSContext? = nil,
    log: (@Sendable (String) -> Void)? = nil, on host: Host = .system
  ) {
    self.tls = tls
    requests = RequestRecorder(clock: host.clock, log: log)
    (self.limits, self.browsers) = (limits, browsers)
    // The loops only move bytes.
    loops = MultiThreadedEventLoopGroup(numberOfThreads: min(4, max(1, host.threads.parallelism / 4)))
    (workers, clock) = (RequestThreads(on: host.threads), host.clock)
  }

  package var usesTLS: Bool { tls != nil }
  package var isStopping: Bool { stopping.load(ordering: .sequentiallyConsistent) }

  /// Runs `work` at once on a worker thread.
  package func run(_ work: @escaping @Sendable () -> Void) throws(ServerRefusal) {
    guard !isStopping else { throw .stopping }
    do { try workers.run(work) } catch { throw ServerRefusal(503, error.description) }
  }

  /// Counts a connection until its channel closes. Called on the channel's event loop.
  /// - Parameter checksKeys: whether the port authenticates each request by a key, so that it may serve any account.
  package func admit(_ channel: any Channel, checksKeys: Bool = false) throws(ServerRefusal) -> ConnectionSlot {
    guard limits.admitsOtherAccounts || checksKeys || channel.isFromOwnAccount else { throw .otherAccount }
    let refusal = state.withLock { state -> ServerRefusal? in
      guard !isStopping else { return .stopping }
      guard state.connections.count < limits.connections else {
        return ServerRefusal(503, "too many connections: the limit is \(limits.connections) (--max-connections)")
      }
      guard state.awaitingLogin < ServerLimits.connectionsBeforeLogin else {
        return ServerRefusal(503, "too many connections are waiting for a login")
      }
      state.connections[ObjectIdentifier(channel)] = channel
      if limits.requiresLogin { state.awaitingLogin += 1 }
      return nil
    }
    if let refusal { throw refusal }
    channel.closeFuture.whenComplete { [self] _ in state.withLock { $0.connections[ObjectIdentifier(channel)] = nil } }
    return ConnectionSlot(channel, self)
  }

  var connectionCount: Int { state.withLock { $0.connections.count } }

  func endLoginWait() { state.withLock { $0.awaitingLogin -= 1 } }

  /// - Returns: false when all requests together would take too much memory; then nothing is taken.
  func take(bytes: Int) -> Bool {
    if bytesInFlight.add(bytes, ordering: .relaxed).newValue <= bytesInFlightMax { return true }
    giveBack(bytes: bytes)
    return false
  }

  func giveBack(bytes: Int) { bytesInFlight.subtract(bytes, ordering: .relaxed) }

  func add(listener: any Channel) {
    state.withLock { $0.listeners.append(listener) }
    listener.closeFuture.whenComplete { [self] _ in state.withLock { $0.listeners.removeAll { $0 === listener } } }
  }

  /// Closes the ports, lets running work end, and closes all connections. Not for a worker thread or an event loop.
  /// - Parameters:
  ///   - grace: the milliseconds that running requests get to answer.
  ///   - cancel: stops the running work. No new work starts by then.
  /// - Returns: false when work still runs after `milliseconds`.
  @discardableResult
  package func shutDown(within milliseconds: Int = 2000, grace: Int = 1000, cancel: () -> Void = {}) -> Bool {
    guard !stopping.exchange(true, ordering: .sequentiallyConsistent) else { return true }
    for listener in state.withLock({ $0.listeners }) { listener.close(promise: nil) }
    cancel()
    let (graceEnd, end) = (Deadline(milliseconds: grace), Deadline(milliseconds: milliseconds))
    workers.waitUntilIdle(until: graceEnd)
    // An empty task on each loop waits for the responses that workers have handed over. It fails on a stopped loop.
    for loop in loops.makeIterator() { try? loop.submit {}.wait() }
    while writeCount.load(ordering: .relaxed) > 0, !graceEnd.isOver { clock.sleep(nanoseconds: 1_000_000) }
    // Work that waits for its client ends with the connection.
    for channel in state.withLock({ Array($0.connections.values) }) { channel.close(promise: nil) }
    guard workers.waitUntilIdle(until: end) else { return false }
    // The shutdown starts Dispatch, which traps without a descriptor. The loops then end with the process.
    guard (try? MultiThreadedEventLoopGroup.requireDescriptors()) != nil else { return true }
    return (try? loops.syncShutdownGracefully()) != nil
  }
}

extension MultiThreadedEventLoopGroup {
  /// A new loop ends the process if it does not get its three descriptors. This asks for those of four loops.
  static func requireDescriptors() throws { try DescriptorQuota.check(toOpen: "an event loop", count: 12) }
}

extension Channel {
  fileprivate var isFromOwnAccount: Bool {
    guard let peer = remoteAddress?.end, let local = localAddress?.end else { return false }
    return SocketOwner.isOwnOrRoot(peer, connectedTo: local)
  }
}

extension SocketAddress {
  fileprivate var end: SocketOwner.End? {
    let bytes: [UInt8]
    switch self {
    case .v4(let own): bytes = withUnsafeBytes(of: own.address.sin_addr, Array.init)
    case .v6(let own): bytes = withUnsafeBytes(of: own.address.sin6_addr, Array.init)
    case .unixDomainSocket: return nil
    }
    return port.map { SocketOwner.End(address: bytes, port: UInt16($0)) }
  }
}
