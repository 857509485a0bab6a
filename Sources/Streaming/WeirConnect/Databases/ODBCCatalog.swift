import Synchronization
import WeirBuiltins
import WeirHost
import WeirRuntime
import WeirTables

/// The built-in functions of the module `odbc`.
///
/// - Source: DolphinDB documentation, the plug-in ODBC.
package enum ODBCCatalog {
  package static var `extension`: LanguageExtension {
    // A source of ODBC does not show which host or file it reaches.
    let odbc: [Builtin] = declarations.callable(by: .unrestricted)
    return Extension(
      topics: [FunctionTopic("ODBC and MySQL", odbc, MySQLCatalog.declarations).forEveryone],
      hooks: [.plugIns([PlugIn("odbc", secretFunctions: ["connect"]), PlugIn("mysql", secretFunctions: ["connect"])])])
  }

  /// The lowest level of the lines that these functions write to a site's `logFile`.
  private final class Logging: SiteService {
    let level: Mutex<ProcessLog.Level> = Mutex(.info)

    static func of(_ call: borrowing Call) -> Logging { call.session.site.services.service { Logging() } }
    func checkRemoval(of name: String) {}
    func settle() {}
    func finish(isWanted: Bool) -> [ScriptError] { [] }
  }

  private static let declarations: [Builtin] = [
    .connecting("odbc::connect(connectionString, [database])") { call in
      let name: String = try call.string(1, default: "")
      let dialect: ForeignDialect? = ForeignDialect(product: name)
      guard dialect != nil || name.isEmpty else {
        throw call.invalid(1, "must be MySQL, PostgreSQL, SQLite, SQLServer, Oracle or ClickHouse")
      }
      return try connect(call, dialect).0.copiedForAssignment()
    },
    .connecting("odbc::close(conn)") { call in
      guard call.foreignConnection != nil else { throw call.expected(0, "a connection of `odbc::connect`") }
      let (connection, link) = try connection(call)
      try connection.exclusively { connection.close() }
      try link.uncommitted.reportLoss()
      return .missing
    },
    .connecting("odbc::query(conn, sqlQuery, [resultTable], [batchSize=262144], [transform])") { try query($0) },
    .connecting("odbc::execute(conn, sqlStatement)") { call in
      let sql: String = try call.libraryString(1)
      let (connection, link) = try connection(call)
      try ODBCSource.requireNoFiles(sql, link.product, for: call.session)
      try connection.exclusively { try connection.run { try link.execute(sql) } }
      return .missing
    },
    .connecting("odbc::append(conn, ddbTable, tableName, [createTableIfNotExists=true], [ignoreDuplicates=false])") {
      try append($0)
    },
    Builtin("odbc::setLogLevel(logLevel)") { call in
      let level: ProcessLog.Level = try StandardCatalog.logLevel(call)
      Logging.of(call).level.withLock { $0 = level }
      return .missing
    }.callable(by: .operators),
    Builtin("odbc::getLogLevel()") { call in .string(Logging.of(call).level.withLock { $0.name }) },
  ]

  private static func log(_ text: String, _ level: ProcessLog.Level, _ call: borrowing Call) throws {
    guard level.rawValue >= Logging.of(call).level.withLock({ $0.rawValue }) else { return }
    try call.session.site.log.write(["\(call.name): \(text)"], level, on: call.session.site.host)
  }

  private static func connect(
    _ call: borrowing Call, _ dialect: ForeignDialect?
  ) throws -> (ForeignConnection, ODBCLink) {
    let source: ODBCSource = ODBCSource(try call.libraryString(0))
    try source.require(for: call.session)
    let link: ODBCLink = try ODBCLink(source, dialect: dialect)
    let connection: ForeignConnection = try ForeignConnection(link, module: "odbc")
    try log("connected, with the dialect \(link.dialect.rawValue)", .info, call)
    return (connection, link)
  }

  /// The first argument. A string gives a connection for this call.
  private static func connection(_ call: borrowing Call) throws -> (ForeignConnection, ODBCLink) {
    if call[0].stringValue != nil { return try connect(call, nil) }
    guard let connection = call.foreignConnection, let link = connection.link as? ODBCLink else {
      throw call.expected(0, "a connection of `odbc::connect`, or a connection string")
    }
    // A local session may have shared it.
    try link.source.require(for: call.session)
    return (connection, link)
  }

  private static func query(_ call: borrowing Call) throws -> Cell {
    let sql: String = try call.libraryString(1)
    let reading: ForeignImport = ForeignImport(call)
    if call.isGiven(2) {
      guard call[2].rowTarget != nil else { throw call.expected(2, "a table") }
      reading.target = call[2].copy()
    }
    reading.batchRows = try call.int(3, default: reading.batchRows)
    guard reading.batchRows > 0 else { throw call.invalid(3, "must be positive, got \(reading.batchRows)") }
    if call.isGiven(4) { reading.transform = try call.function(4) }
    let (connection, link) = try connection(call)
    try ODBCSource.requireNoFiles(sql, link.product, for: call.session)
    let table: Cell = try reading.run(sql, on: connection)
    try log("read \(reading.storedCount) rows", .debug, call)
    return table
  }

  private static func append(_ call: borrowing Call) throws -> Cell {
    let rows: TableSnapshot = try call.table(1).snapshot
    let name: String = try call.libraryString(2)
    let creates: Bool = try call.bool(3, default: true)
    let (connection, link) = try connection(call)
    let append: ODBCAppend = try ODBCAppend(rows, to: name, ignoresDuplicates: try call.bool(4, default: false), link)
    defer { append.isCancelled.store(true, ordering: .relaxed) }
    try connection.exclusively {
      try connection.run { try append.openTable(creates: creates) }
      try append.prepareColumns(call)
      try connection.run { try append.write() }
      append.noteUncommitted(call)
    }
    try log("wrote \(rows.rowCount) rows", .debug, call)
    return .missing
  }
}
