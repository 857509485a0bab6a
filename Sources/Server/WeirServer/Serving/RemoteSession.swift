import NIOCore
import Synchronization
import WeirHost
import WeirRuntime
import WeirTables

/// The client at the other end of an admitted connection.
package final class ServerClient: Sendable {
  package let peer: RemotePeer
  let slot: ConnectionSlot
  let eventLoop: any EventLoop

  package init(_ channel: any Channel, _ slot: ConnectionSlot) {
    let (remote, local) = (channel.remoteAddress, channel.localAddress)
    peer = RemotePeer(
      address: remote?.ipAddress ?? "", port: remote?.port ?? 0, localAddress: local?.ipAddress ?? "",
      localPort: local?.port ?? 0,
      connections: { [resources = slot.resources] in (resources.connectionCount, resources.limits.connections) })
    (self.slot, eventLoop) = (slot, channel.eventLoop)
  }
}

/// The session of a client. One worker thread at a time runs requests in it; any thread may stop them.
package final class RemoteSession: @unchecked Sendable {
  // `@unchecked`: only the thread inside `perform` uses `context`, except for its cancellation.
  package let context: SessionContext
  private let client: ServerClient
  private let server: WorkspaceServer
  private let state: Mutex<State>

  private struct State {
    var needsLogin: Bool
    /// The number of the running request; nil between requests.
    var running: Int?
    var requestCount = 0
    var isOverTime = false
    var isClosed = false
    var hasExited = false
    /// The user after the last request, and `UserDirectory.endingCount` at the login.
    var login: (user: String, endingCount: Int)?
  }

  init(_ context: SessionContext, _ client: ServerClient, _ server: WorkspaceServer) {
    (self.context, self.client, self.server) = (context, client, server)
    state = Mutex(State(needsLogin: server.site.logins.areRequired))
  }

  package var peer: RemotePeer { client.peer }

  /// Whether the server has a password file and the session has no user.
  package var needsLogin: Bool { state.withLock { $0.needsLogin } }

  /// Whether the connection has to close after the answer: after `exit`, too many wrong passwords, or the end of its
  /// user's account.
  package var mustClose: Bool { peer.isLockedOut || state.withLock { $0.hasExited } || endedUser != nil }

  /// The user of the session, if that user was locked or deleted since the login.
  var endedUser: String? {
    guard let login = state.withLock({ $0.login }) else { return nil }
    return server.site.users.endingCount(of: login.user) == login.endingCount ? nil : login.user
  }

  private func requireAccount() throws {
    guard let user = endedUser else { return }
    throw KernelError.noPrivilege("The session has ended, because the user [\(user)] was locked or deleted.")
  }

  /// - Throws: `RemoteLogins.failure`, after the delay.
  package func logIn(_ user: String, password: String) throws {
    try perform(timeLimit: nil) { try $0.logIn(user, password: password) }
  }

  /// Runs a request on the calling worker thread, under the time limit. It returns when the rows that the session has
  /// written are on the disk, so that every answer acknowledges them.
  /// - Parameter isAnswered: false for a request without an answer. The next answer then waits for its rows.
  /// - Throws: what `body` throws; `.interrupted` when the session is closed or the server stops.
  package func perform<Value: ~Copyable>(
    isAnswered: Bool = true, _ body: (SessionContext) throws -> Value
  ) throws -> Value {
    try perform(timeLimit: server.resources.limits.timeLimit, isAnswered: isAnswered, body)
  }

  func perform<Value: ~Copyable>(
    timeLimit: Double?, isAnswered: Bool = true, _ body: (SessionContext) throws -> Value
  ) throws -> Value {
    // A `perform` inside another one is a part of the same request.
    guard state.withLock({ $0.running == nil }) else { return try body(context) }
    let timer = try beginRequest(timeLimit: timeLimit)
    defer {
      timer?.cancel()
      end()
    }
    func run() throws -> Value {
      do { return try context.asTask { try body(context) } } catch { throw try explained(error, timeLimit: timeLimit) }
    }
    guard isAnswered else { return try run() }
    return try context.rowOrigin.writes.acknowledging(syncs: true, on: context.host, run)
  }

  /// - Returns: the timer of the time limit. The caller cancels it, and calls `end`.
  @inline(never)
  private func beginRequest(timeLimit: Double?) throws -> Scheduled<Void>? {
    try requireAccount()
    let number = try begin()
    guard server.noteBeginning(of: self) else {
      end()
      throw KernelError(.interrupted, ServerRefusal.stopping.message)
    }
    context.requestSources.removeAll(keepingCapacity: true)
    context.measureStack()
    return timeLimit.map { seconds in
      client.eventLoop.scheduleTask(in: .nanoseconds(Int64(seconds * 1e9))) { self.expire(number) }
    }
  }

  @inline(never)
  private func explained(_ error: any Error, timeLimit: Double?) throws -> any Error {
    try requireAccount()
    guard let timeLimit, state.withLock({ $0.isOverTime }) else { return error }
    let seconds = Int(exactly: timeLimit).map(String.init) ?? String(timeLimit)
    let text = "the request has exceeded the time limit of \(seconds) s (--time-limit)"
    return ScriptError.interruption(text, causing: error)
  }

  private func begin() throws -> Int {
    try state.withLock { state in
      guard !state.isClosed else { throw Interruption.error }
      state.requestCount += 1
      (state.running, state.isOverTime) = (state.requestCount, false)
      return state.requestCount
    }
  }

  @inline(never)
  private func end() {
    server.noteEnd(of: self)
    let user = context.user
    let isGuest = user == RemoteLogins.guest
    let endingCount = server.site.users.endingCount(of: user)
    if !isGuest { client.slot.noteLogin() }
    state.withLock { state in
      state.running = nil
      if state.login?.user != user { state.login = (user, endingCount) }
      state.needsLogin = isGuest && server.site.logins.areRequired
      if context.cancellation.exitStatus != nil { state.hasExited = true }
      context.cancellation.reset()
    }
  }

  private func expire(_ number: Int) {
    state.withLock { state in
      guard state.running == number else { return }
      state.isOverTime = true
      context.cancellation.request()
    }
  }

  /// Stops the running request, if there is one.
  package func cancel() {
    state.withLock { if $0.running != nil { context.cancellation.request() } }
  }

  /// Stops the running request, and refuses all later ones.
  package func close() {
    state.withLock { $0.isClosed = true }
    cancel()
  }
}
