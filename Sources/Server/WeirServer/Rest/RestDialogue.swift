import WeirHost
import WeirRuntime
import WeirSeries
import WeirTables
import WeirWire

/// The session and the open results of one connection on `/ws`.
final class RestDialogue: SocketDialogue, @unchecked Sendable {
  // `@unchecked`: one worker thread at a time calls `answer`.
  let session: RestSession
  private let port: RestPort
  private let statements: RestStatements
  private var isConnected = false
  private var results: [UInt64: RestBlocks] = [:]
  private var lastResult: UInt64 = 0
  /// The blocks that `fetch` has announced, for `fetch_block`.
  private var fetched: [UInt64: [UInt8]] = [:]

  private static let openResultsMax = 1024
  private static let loggedActions = [
    "version": "version", "conn": "login", "query": "sql", "binary_query": "sql", "fetch": "fetch",
    "fetch_block": "fetch", "fetch_raw_block": "fetch", "free_result": "free", "insert": "lines",
    "options_connection": "options", "get_current_db": "info", "get_server_info": "info", "check_server_status": "info",
  ]

  init(_ port: RestPort, _ client: ServerClient) {
    self.port = port
    session = RestSession(port, client)
    statements = RestStatements(session)
  }

  deinit { session.listing = nil }

  func loggedAction(of request: RestSocketRequest) -> (name: String, text: String?) {
    let name = Self.loggedActions[request.action] ?? (RestStatements.takes(request.action) ? "stmt" : "invalid")
    let hasText = name == "sql" || request.action.hasSuffix("prepare")
    return (name, hasText && port.server.requests.isLogging ? try? request.statement() : nil)
  }

  func answer(to request: RestSocketRequest, timing: () -> Int64) throws -> SocketAnswer {
    switch request.action {
    case "version": return .members(Self.version)
    case "conn": return .members(try connect(request))
    case "free_result":
      (results[request.target], fetched[request.target]) = (nil, nil)
      return .nothing
    default: break
    }
    guard Self.loggedActions[request.action] != nil || RestStatements.takes(request.action) else {
      throw RestFailure("the action `\(request.action)` is not offered")
    }
    guard isConnected, !session.remote.needsLogin else { throw RestFailure("Login is required: send `conn` first.") }
    switch request.action {
    case "fetch_raw_block": return .binary(request.answer(block: try nextBlock(of: request.target), timing: timing()))
    case "fetch_block":
      guard let block = fetched.removeValue(forKey: request.target) else { throw RestFailure("send `fetch` first") }
      return .binary(RestSocketRequest.answer(block: block, ids: [request.target], timing: timing()))
    case "close":
      statements.close(request.target)
      return .nothing
    default: return .members(try members(answering: request))
    }
  }

  func answer(to request: RestSocketRequest, failure: RestFailure, timing: Int64) -> SocketAnswer {
    guard request.action == "fetch_raw_block" else {
      return .members(RestStatements.takes(request.action) ? RestStatements.members(afterFailureOf: request) : "")
    }
    results[request.target] = nil
    return .binary(request.answer(block: nil, failure, timing: timing))
  }

  private func members(answering request: RestSocketRequest) throws -> String {
    switch request.action {
    case "options_connection":
      try setOptions(request)
      return ""
    case "get_current_db": return RestSocketRequest.member("db", session.remote.context.timeSeriesDatabase ?? "")
    case "get_server_info": return RestSocketRequest.member("info", DeclaredColumns.serverVersion)
    // 2 is "service ok".
    case "check_server_status": return ",\"status\":2,\"details\":\"\""
    case "query", "binary_query":
      try requireRoom()
      let text = try request.statement()
      guard text.utf8.contains(where: { $0 > UInt8(ascii: " ") }) else {
        throw RestFailure(code: RestFailure.syntax, "syntax error: the statement is empty")
      }
      return describe(try session.run(text) { $0 }, idName: "id")
    case "fetch": return try fetch(request.target)
    case "insert": return try insert(request)
    case "use_result", "stmt2_result":
      try requireRoom()
      let idName = request.action == "use_result" ? "result_id" : "id"
      return ",\"stmt_id\":\(request.target)" + describe(try statements.takeResult(of: request.target), idName: idName)
    default: return try statements.members(answering: request)
    }
  }

  private func connect(_ request: RestSocketRequest) throws -> String {
    try session.logIn(request)
    session.use(database: request.text("db"), zone: try port.zone(named: request.text("tz")))
    session.list(request)
    isConnected = true
    return Self.version
  }

  /// The option 0, the character set, has no effect. -1 resets the zone.
  private func setOptions(_ request: RestSocketRequest) throws {
    for option in request.argument("options")?.elements ?? [] {
      let value = option.member("value")?.text
      switch option.member("option")?.number {
      case "-1": session.use(zone: nil)
      case "1": session.use(zone: try port.zone(named: value))
      case "0": continue
      case "2": session.listing?.userAddress = value ?? ""
      case "3": session.listing?.application = value ?? ""
      case "4": session.listing?.connector = value ?? ""
      default: throw RestFailure("there is no such option of a connection")
      }
    }
  }

  private func insert(_ request: RestSocketRequest) throws -> String {
    let formats: [Int?: PointFormat] = [1: .lines(precision: request.text("precision")), 2: .telnet, 3: .json]
    guard let format = formats[request.number("protocol")] else {
      throw RestFailure("the protocol is 1 (InfluxDB's lines), 2 (OpenTSDB's lines) or 3 (OpenTSDB's JSON)")
    }
    let count = try session.write(
      Array(request.text("data").utf8), as: format, tableNameKey: request.text("table_name_key"),
      ttlDays: request.number("ttl") ?? 0)
    return ",\"affected_rows\":\(count),\"total_rows\":\(count)"
  }

  // MARK: Results

  private func requireRoom() throws(RestFailure) {
    guard results.count >= Self.openResultsMax else { return }
    throw RestFailure("\(Self.openResultsMax) results are open: fetch or free some first")
  }

  private func describe(_ result: RestResult, idName: String) -> String {
    lastResult += 1
    var affected = 0
    switch result {
    case .update(let count): affected = count
    case .rows(let columns): results[lastResult] = RestBlocks(columns)
    }
    let rows = results[lastResult]
    return ",\"\(idName)\":\(lastResult),\"is_update\":\(rows == nil),\"affected_rows\":\(affected)"
      + RestSocketRequest.members(describing: rows)
  }

  /// - Returns: nil at the end of a result, which frees it.
  private func nextBlock(of id: UInt64) throws -> [UInt8]? {
    guard id > 0, id <= lastResult else { throw RestFailure("there is no result \(id)") }
    let block = try results[id]?.next()
    if block == nil { results[id] = nil }
    return block
  }

  private func fetch(_ id: UInt64) throws -> String {
    let before = results[id]?.encodedRowCount ?? 0
    fetched[id] = try nextBlock(of: id)
    let rows = (results[id]?.encodedRowCount ?? before) - before
    let lengths = results[id]?.columns.map(\.length) ?? []
    return ",\"id\":\(id),\"completed\":\(fetched[id] == nil),\"rows\":\(rows),\"lengths\":\(lengths)"
  }
}
