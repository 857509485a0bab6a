import NIOCore
import Synchronization
import WeirRuntime
import WeirSeries
import WeirTables
import WeirWire

/// Answers the HTTP requests of one connection on TDengine's port. Each request runs in a new session.
final class RestResponder: HTTPResponder {
  private enum Route {
    case sql(database: String)
    case login(RestCredentials)
    /// The database of InfluxDB's lines is a parameter.
    case points(PointFormat, database: String?)
    case prometheusRead(database: String)
    case ping, socket, consumer, metrics

    init?(path: String) {
      let names = path.split(separator: "/").map { QueryString.decoded($0, plusIsBlank: false) }
      switch (names.prefix(2), names.count) {
      case (["rest", "sql"], 2...3): self = .sql(database: names.count == 3 ? names[2] : "")
      case (["rest", "login"], 4): self = .login(RestCredentials(user: names[2], password: names[3]))
      case (["influxdb", "v1"], 3) where names[2] == "write": self = .points(.lines(precision: ""), database: nil)
      case (["opentsdb", "v1"], 5) where names[2] == "put" && ["json", "telnet"].contains(names[3]):
        self = .points(names[3] == "json" ? .json : .telnet, database: names[4])
      case (["prometheus", "v1"], 4) where names[2] == "remote_write": self = .points(.prometheus, database: names[3])
      case (["prometheus", "v1"], 4) where names[2] == "remote_read": self = .prometheusRead(database: names[3])
      case (["-", "ping"], 2): self = .ping
      case (["ws"], 1), (["rest", "ws"], 2), (["rest", "stmt"], 2), (["rest", "schemaless"], 2): self = .socket
      case (["rest", "tmq"], 2): self = .consumer
      case (["metrics"], 1): self = .metrics
      default: return nil
      }
    }

    var name: String {
      switch self {
      case .sql: "sql"
      case .login: "login"
      case .points: "lines"
      case .prometheusRead: "remote_read"
      case .ping: "ping"
      case .socket, .consumer: "upgrade"
      case .metrics: "metrics"
      }
    }

    var methods: [String] {
      switch self {
      case .sql, .points, .prometheusRead: ["POST"]
      case .login, .socket, .consumer, .metrics: ["GET"]
      case .ping: ["GET", "HEAD"]
      }
    }
  }

  private let port: RestPort
  private let channel: any Channel
  /// Nil for a connection that is refused.
  private let client: ServerClient?
  private let state = Mutex<(running: RestSession?, isClosed: Bool)>((nil, false))

  init(_ port: RestPort, _ channel: any Channel, _ slot: ConnectionSlot?) {
    (self.port, self.channel, client) = (port, channel, slot.map { ServerClient(channel, $0) })
  }

  func screen(_ request: HTTPRequest) -> HTTPScreening {
    if let client, let screening = port.server.console?.screen(request, client, port.server, channel) {
      return screening
    }
    guard let client, let route = Route(path: request.path) else {
      return .answer(response(for: ServerRefusal(404, "there is nothing at this path")))
    }
    guard route.methods.contains(request.method) else {
      var answer = response(for: ServerRefusal(405, "this path takes \(route.methods[0])"))
      answer.headers.append(("Allow", route.methods.joined(separator: ", ")))
      return .answer(answer)
    }
    switch route {
    case .ping:
      record(route, status: 200)
      return .answer(HTTPResponse())
    case .socket: return .upgrade(headers: [], RestSocket(port, client, channel, RestDialogue(port, client)))
    case .consumer: return .upgrade(headers: [], RestSocket(port, client, channel, ConsumerDialogue(port, client)))
    case .login: return .ignoreBody
    case .metrics where !port.server.site.logins.areRequired: return .ignoreBody
    case .sql, .points, .prometheusRead, .metrics:
      guard let credentials = credentials(of: request, route) else {
        record(route, status: 401, error: RestFailure.noCredentials.codeText)
        return .answer(response(route, .noCredentials, status: 401))
      }
      guard port.server.site.logins.isSlow(toVerify: credentials.user) else { return screen(credentials, of: client) }
      return .askWorker { [self] in screen(credentials, of: client) }
    }
  }

  private func screen(_ credentials: RestCredentials, of client: ServerClient) -> HTTPScreening {
    // A wrong password, or a failure to compare it, gets its delayed answer from `respond`.
    let isRight: Bool? = try? port.server.site.logins.verifies(credentials.user, password: credentials.password)
    guard isRight == true else { return .ignoreBody }
    client.slot.noteLogin()
    return .accept
  }

  private func credentials(of request: HTTPRequest, _ route: Route) -> RestCredentials? {
    if case .login(let credentials) = route { return credentials }
    if let credentials = request.header("authorization").flatMap(port.credentials) { return credentials }
    guard case .points = route, case let parameters = request.parameters, let user = parameters["u"] else { return nil }
    return RestCredentials(user: user, password: parameters["p"] ?? "")
  }

  func respond(to request: HTTPRequest) -> HTTPResponse {
    guard let client, let route = Route(path: request.path) else { return HTTPResponse(status: 404) }
    let start = port.server.requests.now
    let session = RestSession(port, client)
    state.withLock { state in
      state.running = session
      if state.isClosed { session.remote.close() }
    }
    defer { state.withLock { $0.running = nil } }
    var answer: HTTPResponse
    var code: String?
    do {
      // Only the metrics of a server without a password file pass `screen` without credentials.
      if let credentials = credentials(of: request, route) { try session.logIn(credentials) }
      answer = try run(request, route, in: session)
    } catch let refusal as ServerRefusal {
      code = "refused"
      answer = response(route, RestFailure(refusal.message), status: refusal.status)
    } catch {
      let failure = session.failure(error)
      code = failure.codeText
      answer = response(route, failure, status: Self.status(of: error, failure, on: route))
    }
    if case .sql = route, case let notices = session.takeNotices(), !notices.isEmpty {
      // The body is a JSON object.
      answer.body.insert(contentsOf: notices.utf8, at: answer.body.count - 1)
    }
    answer.closes = session.remote.mustClose
    var record = RequestRecord(
      transport: .rest, action: route.name, peer: client.peer, user: session.remote.context.user, status: answer.status,
      error: code)
    if case .sql = route, port.server.requests.isLogging {
      record.text = String(decoding: request.body.prefix(RedactedScript.bytesMax + 1), as: UTF8.self)
    }
    port.server.requests.add(record, since: start)
    return answer
  }

  /// Records a request that is answered without a session.
  private func record(_ route: Route?, status: Int, error: String? = nil) {
    let record = RequestRecord(
      transport: .rest, action: route?.name ?? "invalid", peer: client?.peer, status: status, error: error)
    port.server.requests.add(record, since: port.server.requests.now)
  }

  /// Agents drop points after 400, and send them again after 503.
  private static func status(of error: any Error, _ failure: RestFailure, on route: Route) -> Int {
    if case .metrics = route { return failure.code == RestFailure.authentication.code ? 401 : 500 }
    switch route {
    case .points, .prometheusRead: break
    default: return 200
    }
    if failure.code == RestFailure.authentication.code { return 401 }
    if failure.code == RestFailure.noPrivilege { return 403 }
    return [.io, .memory, .interrupted].contains(ScriptError(error, at: .none).kind) ? 503 : 400
  }

  private func run(_ request: HTTPRequest, _ route: Route, in session: RestSession) throws -> HTTPResponse {
    let parameters = request.parameters
    switch route {
    case .login(let credentials):
      return response(route, RestFailure(code: 0, port.token(for: credentials)), status: 200)
    case .sql(let database):
      guard request.body.contains(where: { $0 > UInt8(ascii: " ") }) else {
        throw ServerRefusal(400, "the body has no statement")
      }
      let sessionZone = try port.zone(named: parameters["conn_tz"])
      let zone = try sessionZone ?? port.zone(named: parameters["tz"])
      let asObjects = try Self.truth(parameters["row_with_meta"])
      session.use(database: database, zone: sessionZone)
      let body = try session.run(ForeignBytes.text(request.body)) {
        try RestJSON.encoded($0, zone: zone, asObjects: asObjects)
      }
      return HTTPResponse(contentType: HTTPResponse.json, body: body)
    case .points(let format, let database): return try write(request, as: format, to: database, in: session)
    case .prometheusRead(let database):
      let body = try session.remote.perform {
        try PrometheusRead(request.body).answer(from: database.lowercased(), in: $0)
      }
      var answer = HTTPResponse(contentType: "application/x-protobuf", body: Snappy.compress(body))
      answer.headers.append(("Content-Encoding", "snappy"))
      return answer
    case .metrics:
      let page = try session.remote.perform { try MetricsPage(port.server, in: $0) }
      return HTTPResponse(contentType: MetricsPage.contentType, body: Array(page.text.utf8))
    case .ping, .socket, .consumer: return HTTPResponse()
    }
  }

  private func write(
    _ request: HTTPRequest, as format: PointFormat, to database: String?, in session: RestSession
  ) throws -> HTTPResponse {
    let parameters = request.parameters
    guard let database = database ?? parameters["db"], !database.isEmpty else {
      throw ServerRefusal(400, "`db` is missing")
    }
    guard let days = Int(parameters["ttl"] ?? "0") else { throw ServerRefusal(400, "`ttl` must be a number of days") }
    var (format, status) = (format, 204)
    if case .lines = format { format = .lines(precision: parameters["precision"] ?? "") }
    if case .prometheus = format {
      // A sender of version 2 falls back to version 1 after this status.
      guard request.header("content-type")?.split(separator: ".").contains("v2") != true else {
        throw ServerRefusal(415, "only version 1 of remote write is offered")
      }
      status = 202
    } else if request.body.isEmpty {
      throw ServerRefusal(400, "the body has no lines")
    }
    _ = try session.write(
      request.body, as: format, to: database.lowercased(), tableNameKey: parameters["table_name_key"] ?? "",
      ttlDays: days)
    return HTTPResponse(status: status)
  }

  private static func truth(_ text: String?) throws(ServerRefusal) -> Bool {
    switch text?.lowercased() {
    case nil, "", "false", "f", "0": return false
    case "true", "t", "1": return true
    default: throw ServerRefusal(400, "`row_with_meta` is true or false")
    }
  }

  private func response(_ route: Route?, _ failure: RestFailure, status: Int) -> HTTPResponse {
    var answer = HTTPResponse(status: status, contentType: HTTPResponse.json, body: RestJSON.encoded(failure))
    if status == 401 { answer.headers.append(("WWW-Authenticate", "Basic realm=\"weir\", charset=\"UTF-8\"")) }
    guard case .points = route else { return answer }
    var writer = JSONWriter()
    writer.raw(
      "{\"code\":\"\(status == 401 ? "unauthorized" : status == 503 ? "unavailable" : "invalid")\",\"message\":")
    writer.string(failure.message)
    writer.raw("}")
    answer.body = writer.bytes
    return answer
  }

  func response(for refusal: ServerRefusal) -> HTTPResponse {
    // TDengine's clients know one status for a request that is too large.
    let status = refusal.status == 431 ? 413 : refusal.status
    record(nil, status: status, error: "refused")
    return response(nil, RestFailure(refusal.message), status: status)
  }

  func connectionDidClose() {
    state.withLock { state in
      state.isClosed = true
      state.running?.remote.close()
    }
  }
}
