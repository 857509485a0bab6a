import WeirRuntime
import WeirSeries
import WeirWire

/// The session and the open results of one connection on `/ws`.
final class RestDialogue: @unchecked Sendable {
  // `@unchecked`: one worker thread at a time calls `answer`.
  typealias Reply = (isText: Bool, bytes: [UInt8])

  let session: RestSession
  private let port: RestPort
  private var isConnected = false
  private var results: [UInt64: RestBlocks] = [:]
  private var lastResult: UInt64 = 0

  private static let openResultsMax = 1024
  private static let version = ",\"version\":\"\(DeclaredColumns.serverVersion)\""

  init(_ port: RestPort, _ client: ServerClient) { (self.port, session) = (port, RestSession(port, client)) }

  /// - Returns: nil for a message without an answer.
  func answer(_ message: WebSocketMessage) -> Reply? {
    let clock = port.server.site.host.clock
    let start = clock.monotonicNanoseconds()
    let request = message.isText ? RestSocketRequest(text: message.bytes) : RestSocketRequest(binary: message.bytes)
    var timing: Int64 { clock.monotonicNanoseconds() - start }
    var failure: RestFailure?
    defer { record(request.command, failure, since: start) }
    switch request.command {
    case .free(let id):
      results[id] = nil
      return nil
    case .fetch(let id):
      do { return (false, request.answer(result: id, block: try nextBlock(of: id), timing: timing)) } catch {
        results[id] = nil
        failure = session.failure(error)
        return (false, request.answer(result: id, block: nil, failure, timing: timing))
      }
    default:
      do { return (true, request.answer(members: try run(request.command), timing: timing)) } catch {
        failure = session.failure(error)
        return (true, request.answer(failure, timing: timing))
      }
    }
  }

  private func record(_ command: RestSocketRequest.Command, _ failure: RestFailure?, since start: Int64) {
    let (action, text): (String, String?) =
      switch command {
      case .version: ("version", nil)
      case .connect: ("login", nil)
      case .query(let text): ("sql", text)
      case .fetch: ("fetch", nil)
      case .free: ("free", nil)
      case .insert: ("lines", nil)
      case .invalid: ("invalid", nil)
      }
    let record = RequestRecord(
      transport: .websocket, action: action, peer: session.remote.peer, user: session.remote.context.user, text: text,
      error: failure?.codeText)
    port.server.requests.add(record, since: start)
  }

  private func requireConnection() throws(RestFailure) {
    guard isConnected, !session.remote.needsLogin else { throw RestFailure("Login is required: send `conn` first.") }
  }

  /// - Returns: the members of the answer.
  private func run(_ command: RestSocketRequest.Command) throws -> String {
    switch command {
    case .version, .fetch, .free: return Self.version
    case .invalid(let reason): throw RestFailure(reason)
    case .connect(let user, let password, let database, let zone):
      try session.logIn(RestCredentials(user: user, password: password))
      session.use(database: database, zone: try port.zone(named: zone))
      isConnected = true
      return Self.version
    case .query(let text):
      try requireConnection()
      guard results.count < Self.openResultsMax else {
        throw RestFailure("\(Self.openResultsMax) results are open: fetch or free some first")
      }
      return describe(try session.run(text) { $0 })
    case .insert(let lines, let precision):
      try requireConnection()
      let count = try session.write(lines: Array(lines.utf8), precision: precision)
      return ",\"affected_rows\":\(count),\"total_rows\":\(count)"
    }
  }

  private func describe(_ result: RestResult) -> String {
    lastResult += 1
    switch result {
    case .update(let count): return RestSocketRequest.members(ofResult: lastResult, nil, affected: count)
    case .rows(let columns):
      results[lastResult] = RestBlocks(columns)
      return RestSocketRequest.members(ofResult: lastResult, results[lastResult], affected: 0)
    }
  }

  /// - Returns: nil at the end of a result, which frees it.
  private func nextBlock(of id: UInt64) throws -> [UInt8]? {
    try requireConnection()
    guard id > 0, id <= lastResult else { throw RestFailure("there is no result \(id)") }
    let block = try results[id]?.next()
    if block == nil { results[id] = nil }
    return block
  }
}
