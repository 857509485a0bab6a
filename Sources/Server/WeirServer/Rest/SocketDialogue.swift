import WeirRuntime
import WeirSeries
import WeirWire

enum SocketAnswer {
  case nothing
  /// The members of the JSON answer beside the common ones, each after a comma.
  case members(String)
  case binary([UInt8])
}

/// The protocol of one WebSocket on TDengine's port. One worker thread at a time answers its messages.
protocol SocketDialogue: AnyObject, Sendable {
  var session: RestSession { get }
  /// - Parameter timing: gives the nanoseconds since the message came.
  func answer(to request: RestSocketRequest, timing: () -> Int64) throws -> SocketAnswer
  func answer(to request: RestSocketRequest, failure: RestFailure, timing: Int64) -> SocketAnswer
  /// The action and statement for metrics and `--log-requests`. The name is never the client's text.
  func loggedAction(of request: RestSocketRequest) -> (name: String, text: String?)
  /// Runs on the event loop, and tells whether another message waits for the present answer.
  func noteBacklog(_ isWaiting: Bool)
  /// Runs on the event loop when the connection ends, perhaps during an answer.
  func close()
}

extension SocketDialogue {
  static var version: String { RestSocketRequest.member("version", DeclaredColumns.serverVersion) }

  func noteBacklog(_ isWaiting: Bool) {}
  func close() { session.close() }

  /// - Returns: nil for a message without an answer.
  func reply(to message: WebSocketMessage, _ server: WorkspaceServer) -> (isText: Bool, bytes: [UInt8])? {
    let clock = server.site.host.clock
    let start = clock.monotonicNanoseconds()
    let request = message.isText ? RestSocketRequest(text: message.bytes) : RestSocketRequest(binary: message.bytes)
    let timing = { clock.monotonicNanoseconds() - start }
    var failure: RestFailure?
    var result: SocketAnswer
    do {
      if let fault = request.fault { throw RestFailure(fault) }
      result = try answer(to: request, timing: timing)
    } catch {
      let own = session.failure(error)
      failure = own
      result = answer(to: request, failure: own, timing: timing())
    }
    let (action, text) = loggedAction(of: request)
    let record = RequestRecord(
      transport: .websocket, action: action, peer: session.remote.peer, user: session.remote.context.user, text: text,
      error: failure?.codeText)
    server.requests.add(record, since: start)
    switch result {
    case .nothing: return nil
    case .members(let members):
      return (true, request.answer(failure, members: members + session.takeNotices(), timing: timing()))
    case .binary(let bytes): return (false, bytes)
    }
  }
}
