import Synchronization
import WeirAnalytics
import WeirCluster
import WeirHost
import WeirRuntime
import WeirTables
import WeirWire

/// Answers `/api/login` and `/api/execute`, DolphinDB's REST API, on one connection.
final class ScriptResponder: Sendable {
  private let port: NativePort
  private let client: ServerClient
  private let state = Mutex<(running: RemoteSession?, isClosed: Bool)>((nil, false))

  private static let loginPath = "/api/login"
  private static let executePath = "/api/execute"

  /// The members of a response.
  private struct Reply {
    var status = 200
    var session = ""
    var user = RemoteLogins.guest
    /// The JSON text of the value; empty without one.
    var result = ""
    var notices: [String] = []
    var failure: (kind: String, message: String)?
    var closes = false
    /// The script, for the log.
    var script: String?
  }

  init(_ port: NativePort, _ client: ServerClient) { (self.port, self.client) = (port, client) }

  /// - Returns: nil for another path.
  func screen(_ request: HTTPRequest) -> HTTPScreening? {
    guard [Self.loginPath, Self.executePath].contains(request.path) else { return nil }
    guard request.method == "POST" else {
      var answer = response(Reply(status: 405, failure: ("refused", "this path takes POST")), request)
      answer.headers.append(("Allow", "POST"))
      return .answer(answer)
    }
    // The budget of a connection is small until it has logged in.
    guard request.path == Self.executePath else { return .accept }
    let logins = port.server.site.logins
    guard let credentials = credentials(of: request) else {
      guard logins.areRequired else { return .accept }
      return .answer(response(Reply(status: 401, failure: ("login", NativeConversation.loginRequired)), request))
    }
    let decide: @Sendable () -> HTTPScreening = { [client] in
      // A wrong token, or a failure to compare it, gets its delayed answer from `respond`.
      guard (try? logins.verifies(credentials.user, password: credentials.password)) == true else { return .ignoreBody }
      client.slot.noteLogin()
      return .accept
    }
    return logins.isSlow(toVerify: credentials.user) ? .askWorker(decide) : decide()
  }

  func respond(to request: HTTPRequest) -> HTTPResponse {
    let start = port.server.requests.now
    var reply = Reply()
    do {
      if request.path == Self.loginPath { try logIn(request, &reply) } else { try execute(request, &reply) }
    } catch let refusal as ServerRefusal {
      (reply.status, reply.failure) = (refusal.status, ("refused", refusal.message))
    } catch {
      reply.failure = reply.failure ?? ("io", "\(ScriptError(error, at: .none))")
    }
    reply.closes = reply.closes || client.peer.isLockedOut
    return response(reply, request, since: start)
  }

  func connectionDidClose() {
    state.withLock { state in
      state.isClosed = true
      state.running?.cancel()
    }
  }

  // MARK: Routes

  private func logIn(_ request: HTTPRequest, _ reply: inout Reply) throws {
    let body = try document(of: request)
    let credentials = RestCredentials(user: try text("username", in: body), password: try text("password", in: body))
    let session = try startSession(credentials, &reply)
    var token = JSONWriter()
    token.string(port.tokens.token(for: credentials))
    (reply.session, reply.user, reply.result) = (session.id, credentials.user, token.text)
    port.sessions.keep(session, isContinued: false)
  }

  private func execute(_ request: HTTPRequest, _ reply: inout Reply) throws {
    let credentials = credentials(of: request)
    reply.status = 401
    var session = try startSession(credentials, &reply)
    reply.status = 200
    let body = try document(of: request)
    let script = try text("script", in: body)
    let rows = (offset: try count("offset", in: body) ?? 0, length: try count("length", in: body) ?? .max)
    let id = request.header("sessionID").flatMap { $0.isEmpty || $0 == "0" ? nil : $0 }
    if let id { session = try port.sessions.take(id, of: credentials?.user) }
    defer {
      (reply.session, reply.user, reply.script) = (session.id, session.remote.context.user, script)
      reply.notices = session.remote.context.notices.take().map(\.text)
      reply.closes = session.remote.mustClose
      if !reply.closes, !session.remote.needsLogin { port.sessions.keep(session, isContinued: id != nil) }
    }
    let server = port.server
    try server.gate?.pass { state.withLock { $0.isClosed } }
    let isInCluster = server.gate != nil || server.nodePorts != nil
    let visit = isInCluster ? ClusterRequest(at: server.gate, host: client.peer.localAddress, number: nil) : nil
    defer { visit?.end() }
    if let refusal = visit?.refusal { throw ServerRefusal(503, refusal) }
    reply.result = try perform(in: session, &reply) { context in
      session.output.begin(printingTo: nil)
      defer { session.output.end() }
      return try port.jobs.run(script, in: context, priority: 4, parallelism: 2) {
        try context.runRequest(script, name: "script")
        return try Self.json(session.output.takeResult(), rows, context)
      }
    }
  }

  /// - Throws: after the delay of a failed login.
  private func startSession(_ credentials: RestCredentials?, _ reply: inout Reply) throws -> ScriptSession {
    let session = ScriptSession(owner: credentials?.user, port.server, client)
    guard let credentials else { return session }
    do {
      try perform(in: session, &reply, isTimed: false) {
        try $0.logIn(credentials.user, password: credentials.password)
      }
    } catch  where port.server.resources.isStopping { throw ServerRefusal.stopping }
    return session
  }

  /// Runs a part of a request, which ends when the connection closes. A failure is also written into `reply`.
  private func perform<Value>(
    in session: ScriptSession, _ reply: inout Reply, isTimed: Bool = true, _ body: (SessionContext) throws -> Value
  ) throws -> Value {
    session.listing.beginRequest()
    defer { session.listing.endRequest() }
    state.withLock { $0.running = session.remote }
    defer { state.withLock { $0.running = nil } }
    do {
      return try session.remote.perform(timeLimit: isTimed ? port.server.resources.limits.timeLimit : nil) { context in
        guard !state.withLock({ $0.isClosed }) else { throw Interruption.error }
        return try body(context)
      }
    } catch {
      if (error as? KernelError)?.cause == .wrongLogin {
        reply.failure = ("login", RemoteLogins.failure.text)
      } else if case .error(let line) = WireAnswer(error, in: session.remote.context.sources) {
        reply.failure = (ScriptError.list(error)[0].kind.rawValue, line)
      }
      throw error
    }
  }

  // MARK: Requests and responses

  /// Nil without the header `Authorization`.
  private func credentials(of request: HTTPRequest) -> RestCredentials? {
    guard let words = request.header("authorization")?.split(separator: " ") else { return nil }
    guard words.count == 2, words[0].lowercased() == "bearer" else { return .nobody }
    return port.tokens.credentials(for: String(words[1]))
  }

  private func document(of request: HTTPRequest) throws(ServerRefusal) -> JSONValue {
    do { return try JSONParser.document(String(decoding: request.body, as: UTF8.self)) } catch {
      // The parser's message may quote a password.
      throw ServerRefusal(400, "the body is not JSON")
    }
  }

  private func text(_ name: String, in body: JSONValue) throws(ServerRefusal) -> String {
    guard let text = body.member(name)?.text else { throw ServerRefusal(400, "the body needs the string `\(name)`") }
    return text
  }

  private func count(_ name: String, in body: JSONValue) throws(ServerRefusal) -> Int? {
    guard let member = body.member(name), !member.isNull else { return nil }
    guard let count = Int(member.number ?? member.text ?? ""), count >= 0 else {
      throw ServerRefusal(400, "`\(name)` is a number of rows")
    }
    return count
  }

  /// The text of `toStdJson`. Handles, functions and metacode are strings that describe them.
  private static func json(
    _ value: consuming Cell, _ rows: (offset: Int, length: Int), _ context: SessionContext
  ) throws
    -> String
  {
    guard !value.isMissing, let encode = context.catalog.function("toStdJson") else { return "" }
    guard value.heapKind != .matrix, value.heapKind != .pair else {
      throw KernelError(
        .type, "the REST API returns neither matrices nor pairs, as in DolphinDB",
        hint: "return `table(m)` for a matrix, and `[p[0], p[1]]` for a pair")
    }
    var shown = value
    if let table = shown.segmentedTable, let page = try TablePage.read(table, rows, context) {
      shown = .table(page)
    } else if let count = shown.table?.rowCount ?? shown.vector?.count, rows.offset > 0 || rows.length < count {
      let start = min(rows.offset, count)
      shown = try RowSelection.slice(shown, start, min(rows.length, count - start))
    } else if shown.heapKind == .resource || shown.heapKind == .function || shown.heapKind == .code {
      let printed = try ConsoleDisplay.text(shown)
      shown = .string(printed.isEmpty ? ValueDescription.short(shown) : printed)
    }
    return try FunctionCall.apply(encode, context, shown).text
  }

  /// Also counts and logs the request.
  private func response(_ reply: Reply, _ request: HTTPRequest, since start: Int64? = nil) -> HTTPResponse {
    let record = RequestRecord(
      transport: .dolphindb, action: request.path == Self.loginPath ? "login" : "execute", peer: client.peer,
      user: reply.user, text: reply.script, status: reply.status, error: reply.failure?.kind)
    port.server.requests.add(record, since: start ?? port.server.requests.now)
    var writer = JSONWriter()
    let members = [
      ("{\"session\":", reply.session), (",\"user\":", reply.user), (",\"code\":", reply.failure == nil ? "0" : "1"),
      (",\"message\":", reply.failure?.message ?? ""),
    ]
    for (name, text) in members {
      writer.raw(name)
      writer.string(ForeignBytes.repaired(text))
    }
    writer.raw(",\"result\":[")
    writer.raw(ForeignBytes.repaired(reply.result))
    if !reply.notices.isEmpty {
      writer.raw("],\"notices\":[")
      writer.commaSeparated(reply.notices.count) { $1.string(ForeignBytes.repaired(reply.notices[$0])) }
    }
    writer.raw("]}")
    var response = HTTPResponse(status: reply.status, contentType: HTTPResponse.json, body: writer.bytes)
    if reply.status == 401 { response.headers.append(("WWW-Authenticate", "Bearer")) }
    response.closes = reply.closes
    return response
  }
}
