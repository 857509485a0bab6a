import WeirHost
import WeirRuntime
import WeirSeries
import WeirTables
import WeirWire

/// A remote session that reads statements as TDengine does. One worker thread at a time runs them.
final class RestSession: Sendable {
  let remote: RemoteSession
  private let port: RestPort
  private let connections: ClientConnections
  // Only the thread that runs a statement uses it.
  private nonisolated(unsafe) let runner: RestRunner

  init(_ port: RestPort, _ client: ServerClient) {
    self.port = port
    runner = RestRunner(print: port.server.site.notices.report)
    remote = port.server.makeSession(for: client, output: runner)
    connections = ClientConnections.of(remote.context)
    remote.context.prefersTimeSeries = true
    use(zone: nil)
  }

  /// - Throws: `RestFailure.authentication`, after the delay; `.interrupted` when the server stops.
  func logIn(_ credentials: RestCredentials) throws {
    do { try remote.logIn(credentials.user, password: credentials.password) } catch
      where ScriptError(error, at: .none).kind != .interrupted
    {
      guard let obstacle = port.server.site.logins.obstacle(for: credentials.user) else {
        throw RestFailure.authentication
      }
      throw RestFailure(code: RestFailure.authentication.code, obstacle.text)
    }
  }

  /// Logs in by a `conn` or `subscribe`. Clients leave out the default user and the default password.
  func logIn(_ request: RestSocketRequest) throws(RestFailure) {
    let user = request.text("user").isEmpty ? "root" : request.text("user")
    let isDefault = request.text("password").isEmpty && !port.server.site.logins.areRequired
    let password = isDefault ? RemoteLogins.defaultPasswords["root"] ?? "" : request.text("password")
    do { try logIn(RestCredentials(user: user, password: password)) } catch { throw failure(error) }
  }

  /// - Parameters:
  ///   - database: empty for none. It need not exist.
  ///   - zone: nil for the server's.
  func use(database: String, zone: TimeZone?) {
    remote.context.timeSeriesDatabase = database.isEmpty ? nil : SeriesSite.of(remote.context).databaseName(database)
    use(zone: zone)
  }

  /// A connection never adopts a zone, because a pool gives it to unrelated requests.
  /// - Parameter zone: nil for the server's.
  func use(zone: TimeZone?) {
    remote.context.zone.set(zone ?? remote.context.host.clock.localZone, isNamed: zone != nil)
  }

  /// The row of a WebSocket in `show connections`; nil before its login and after its end.
  var listing: ClientConnections.Entry? {
    get { connections[Int(remote.peer.id)] }
    set { connections[Int(remote.peer.id)] = newValue }
  }

  /// Ends the session of a WebSocket. Any thread may call it.
  func close() {
    remote.close()
    listing = nil
  }

  /// Lists the connection with the names in a `conn` or `subscribe`.
  func list(_ request: RestSocketRequest) {
    var entry = ClientConnections.Entry(
      user: remote.context.user, endPoint: "\(remote.peer.address):\(remote.peer.port)")
    entry.application = request.text("app")
    entry.userAddress = request.text("ip").isEmpty ? remote.peer.address : request.text("ip")
    entry.connector = request.text("connector")
    listing = entry
  }

  /// Runs a statement, and lets `encode` take its result under the same time limit.
  func run<Value>(_ text: String, encode: (RestResult) throws -> Value) throws(RestFailure) -> Value {
    do {
      return try remote.perform { session in
        try encode(try asJob(text, in: session) { try runner.run(text, in: session) })
      }
    } catch { throw failure(error) }
  }

  /// Takes the waiting notices, as a member of a JSON object after a comma; empty without any.
  func takeNotices() -> String {
    let notices = remote.context.notices.take()
    return notices.isEmpty ? "" : RestJSON.member(notices: notices.map(\.text))
  }

  /// Stores points.
  /// - Parameters:
  ///   - database: nil for the one in use.
  ///   - tableNameKey: the tag that names child tables; empty for none.
  /// - Returns: their number.
  func write(
    _ bytes: [UInt8], as format: PointFormat, to database: String? = nil, tableNameKey: String, ttlDays: Int
  ) throws -> Int {
    try remote.perform { session in
      guard let database = database ?? session.timeSeriesDatabase else {
        throw KernelError(.name, "Database not specified", rule: .databaseInUse)
      }
      var batch = try parse(bytes, as: format, now: session.host.clock.wallNanoseconds())
      batch.tableNameKey = tableNameKey.isEmpty ? nil : tableNameKey
      batch.ttlDays = Int64(ttlDays)
      try asJob("line protocol into \(database)", in: session) { try batch.write(to: database, in: session) }
      return batch.pointCount
    }
  }

  private func parse(_ bytes: [UInt8], as format: PointFormat, now: Int64) throws -> LineBatch {
    switch format {
    case .telnet: return try OpenTSDBParser.batch(telnet: bytes, now: now)
    case .json: return try OpenTSDBParser.batch(json: bytes, now: now)
    case .prometheus: return try PrometheusWrite.batch(bytes)
    case .lines(let precision):
      guard let unit = LineParser.nanoseconds(inPrecision: precision) else {
        throw KernelError.value("the precision is ns, u, ms, s, m or h, not `\(precision.prefix(16))`")
      }
      return try port.withParser { try $0.parse(bytes, unit: unit, now: now) }
    }
  }

  /// Lets other sessions list and cancel the request.
  func asJob<Value>(_ text: String, in session: SessionContext, _ body: () throws -> Value) rethrows -> Value {
    try port.jobs.run(text, in: session, priority: 4, parallelism: 2, body)
  }

  /// The code of an error, and its message with the source location.
  func failure(_ error: any Error) -> RestFailure {
    if let failure = error as? RestFailure { return failure }
    let errors = ScriptError.list(error)
    let source = remote.context.sources[errors[0].span]
    // A first word that nothing defines begins no statement.
    let start = source?.bytes.firstIndex { $0 > UInt8(ascii: " ") }
    let isUnknown = error is UnitErrors && errors.contains { $0.kind == .name && Int($0.span.start) == start }
    let position = source.map { $0.position(of: errors[0].span.start) }.map {
      " (line \($0.line), column \($0.column))"
    }
    let explanation = errors[0].description + (position ?? "")
    let isCalled = source?.bytes.dropFirst(Int(errors[0].span.end)).first == UInt8(ascii: "(")
    let cause = errors[0].cause == .unknownName && isCalled && !isUnknown ? .missing(.function) : errors[0].cause
    if let failure = cause.flatMap({ RestFailure($0, explanation) }) { return failure }
    guard errors[0].kind == .syntax || isUnknown else { return RestFailure(explanation) }
    return RestFailure(code: RestFailure.syntax, "syntax error: " + explanation)
  }
}

/// The formats of points, which make their own tables.
enum PointFormat {
  /// InfluxDB's line protocol.
  case lines(precision: String)
  /// OpenTSDB's formats.
  case telnet, json
  case prometheus
}

extension RestColumn {
  /// A column with the type that its time-series table or query declares.
  init(_ declaration: DeclaredColumns.Column, _ values: Vector, zone: TimeZone) throws {
    if let instants = declaration.instants {
      try self.init(declaration.name, instants: instants, ticksPerSecond: declaration.ticksPerSecond)
      return
    }
    let values = declaration.sentValues ?? values
    let isShape = declaration.typeName == RestType.geometry.name
    try self.init(declaration.name, isShape ? try ShapeBinary.hexTexts(values) : values, zone: zone)
    if let type = declaration.typeName { try declare(type, length: declaration.length) }
  }
}

extension RestFailure {
  /// The code as TDengine writes it: `0x2600`.
  var codeText: String { "0x" + String(0x10000 | code, radix: 16, uppercase: true).dropFirst() }
}
