import WeirHost
import WeirRuntime
import WeirTables

/// A byte stream to a server. Its waits end with `.interrupted` when the task is asked to stop.
package protocol WireChannel: WireSource {
  typealias Opener = @Sendable (ServerAddress, Deadline) throws -> any WireChannel

  /// The time at which all waits fail.
  var deadline: Deadline { get set }
  /// Whether nothing has arrived since the last chunk, not even the end of the stream.
  var isIdle: Bool { get }

  /// Waits until `nextChunk` can return or fail, without the time limit of a silent peer.
  func awaitInput() throws
  func send(_ bytes: UnsafeRawBufferPointer) throws
  func close()
}

/// The client side of DolphinDB's protocol.
package final class WireClient: ServerLink {
  /// The time to connect and log in.
  private static let openingMilliseconds = 10_000
  /// The time that a server gets to cancel a request. Then the connection closes, which cancels it too.
  private static let cancellingMilliseconds = 1000
  private static let textBytesMax = 1 << 30

  private let address: ServerAddress
  private let account: ServerAccount?
  private let open: WireChannel.Opener
  private let channel: any WireChannel
  private let reader: WireReader
  private var sessionID: UInt64 = 0
  /// The reason why the connection is closed.
  private var ending: String?

  /// Connects and logs in.
  /// - Throws: `.io` when no server answers; the server's error for a failed login.
  package init(
    to address: ServerAddress, as account: ServerAccount?, until deadline: Deadline? = nil,
    by open: @escaping WireChannel.Opener
  ) throws {
    let deadline = deadline ?? Deadline(milliseconds: Self.openingMilliseconds)
    (self.address, self.account, self.open) = (address, account, open)
    do { channel = try open(address, deadline) } catch { throw Self.unreachable(address, error) }
    reader = WireReader(channel)
    reader.textBytesMax = Self.textBytesMax
    channel.deadline = deadline
    _ = try exchange(WireCall(body: "connect\n"), for: nil)
    if let account {
      let texts = [account.user, account.password].map { EmbeddedValue(.string($0)) }
      let answer = try exchange(try WireCall(function: "login", texts + [EmbeddedValue(.bool(false))]), for: nil)
      guard answer.moment(.bool) != 0 else { throw RemoteLogins.failure }
    }
    channel.deadline = .never
  }

  deinit { channel.close() }

  package var isOpen: Bool { ending == nil }

  package func close() { end("`close` has closed it") }

  private func end(_ reason: String) {
    ending = ending ?? reason
    channel.close()
  }

  package func run(_ script: String, for session: SessionContext) throws -> Cell {
    try exchange(try WireCall(script: script), for: session)
  }

  package func call(
    _ function: String, _ arguments: [EmbeddedValue], compresses: Bool, for session: SessionContext
  ) throws -> Cell {
    try exchange(try WireCall(function: function, arguments, compresses: compresses), for: session)
  }

  // MARK: Requests

  /// - Parameter session: nil for the client's own requests, which are not cancelled and print nothing.
  private func exchange(_ call: WireCall, for session: SessionContext?) throws -> Cell {
    try Interruption.check()
    if sessionID != 0, reader.hasBufferedBytes || !channel.isIdle { end("the server has ended it") }
    if let ending {
      throw KernelError(
        .io, "the connection to \(address) is closed, so the request was not sent: \(ending)", hint: "connect again")
    }
    let reply: WireReply
    do {
      try send(call)
      reply = try receive(for: session, cancels: session != nil)
    } catch {
      throw lose(error, isOpening: session == nil)
    }
    if sessionID == 0 { sessionID = reply.sessionID }
    try Interruption.check()
    return try reply.value(from: address)
  }

  private func send(_ call: WireCall) throws {
    do { try call.write(session: sessionID, to: WireWriter { [channel] bytes, _ in try channel.send(bytes) }) } catch {
      // A server that refuses a long request answers and closes before its end.
      guard !StopFlag.isRaised, !channel.isIdle else { throw error }
      guard let refusal = try receive(for: nil, cancels: false).errorLine else { throw error }
      throw KernelError(.io, refusal)
    }
  }

  private func receive(for session: SessionContext?, cancels: Bool) throws -> WireReply {
    while true {
      do {
        try Interruption.check()
        if !reader.hasBufferedBytes { try channel.awaitInput() }
      } catch  where cancels && StopFlag.isRaised {
        return try StopFlag.watching(nil) { try cancel(for: session) }
      }
      if let reply = try WireReply(from: reader, for: session) { return reply }
    }
  }

  /// Cancels the running request through a second connection, and reads its answer, so that the session survives.
  private func cancel(for session: SessionContext?) throws -> WireReply {
    let deadline = Deadline(milliseconds: Self.cancellingMilliseconds)
    defer { channel.deadline = .never }
    let other = try WireClient(to: address, as: account, until: deadline, by: open)
    (channel.deadline, other.channel.deadline) = (deadline, deadline)
    let query = try WireCall(script: "string(exec rootJobId from getConsoleJobs() where sessionId = \(sessionID))")
    // The request may not have begun yet, or have ended. The deadline ends the loop.
    repeat {
      let ids = try other.exchange(query, for: nil)
      guard ids.vector?.isEmpty == false else { continue }
      _ = try other.exchange(try WireCall(function: "cancelConsoleJob", [EmbeddedValue(ids)]), for: nil)
      break
    } while channel.isIdle && !reader.hasBufferedBytes
    return try receive(for: session, cancels: false)
  }

  // MARK: Errors

  /// Closes the connection, whose position in the stream is unknown after `error`.
  private func lose(_ error: any Error, isOpening: Bool) -> any Error {
    guard !StopFlag.isRaised else {
      end("an interrupted request did not end")
      return Interruption.error
    }
    let reason = ScriptError.list(error)[0].text
    end(reason)
    if isOpening { return Self.unreachable(address, error) }
    return KernelError(
      .io, "the connection to \(address) was lost: \(reason)",
      hint: "the request may have run and is not sent again, so connect again and check")
  }

  private static func unreachable(_ address: ServerAddress, _ error: any Error) -> KernelError {
    guard !StopFlag.isRaised else { return Interruption.error }
    return KernelError(
      .io, "cannot connect to \(address): \(ScriptError.list(error)[0].text)",
      hint: "check that `weir serve` or a DolphinDB server listens there")
  }
}
