import Synchronization
import WeirHost

/// A connection of unixODBC.
final class ODBCLink: DatabaseLink, @unchecked Sendable {
  // Unchecked: `ForeignConnection` orders the calls, and `product` is constant after `open`.
  let library: ODBCLibrary
  let source: ODBCSource
  /// The database as its driver names it.
  private(set) var product: ForeignDialect = .standard
  /// Whether the driver can read the rest of a value that was too long for its bound buffer.
  private(set) var rereadsBoundColumns: Bool = false
  /// Whether PostgreSQL's driver has the option `ReadOnly`.
  private(set) var isReadOnly: Bool = false
  private(set) var handle: ODBCLibrary.Handle = nil
  private(set) var sqliteValues: SQLiteValues?
  private var environment: ODBCLibrary.Handle = nil
  private var result: ODBCResult?
  private var cursor: PostgreSQLCursor?
  /// False saves the question, until the script runs another statement.
  private var mayBeInTransaction: Bool = false
  /// Whether MySQL's driver has the option for several statements in one text.
  private var takesBatches: Bool = true
  /// Whether both the server and the driver are those of MariaDB.
  private var isMariaDB: Bool = false
  /// Whether MySQL's driver may replace a lost connection by itself.
  private(set) var mayReconnect: Bool = false
  /// Whether the driver may have left the rows of the script's last statement unread.
  var mayHaveUnreadRows: Bool = false
  /// Whether that can happen to the running statement, if it shows no columns.
  private(set) var expectsRows: Bool = false
  /// Whether the last statement has run in a block, whose `row_count()` is 0 although it has returned rows.
  var wasInBlock: Bool = false
  /// The error of all statements after such rows. The driver would take them for the replies.
  private var lastingError: KernelError?
  /// The report of a lost connection, which a driver that reconnects gives only once. The rest of the script's call
  /// fails with it, instead of going on in a new session.
  var loss: KernelError?
  /// The type of `@weir_session` in a session that Weir has prepared. In a new one, that variable has another type.
  private var markType: Int16 = 0
  private var hasSetAutocommit: Bool = false
  private var mysqlZone: ForeignZone = .unknown
  private let thread: Mutex<MySQLThread?> = Mutex(nil)
  /// The handles of the allocated statements. The last one is the running one.
  let statements: Mutex<[Int]> = Mutex([])
  let uncommitted: UncommittedRows = UncommittedRows()
  private let givenDialect: ForeignDialect?

  /// `SQL_ATTR_*`, and `SQL_ATTR_PGOPT_*` of PostgreSQL's driver.
  private enum Option: Int32 {
    case autocommit = 102, loginSeconds = 103, version = 200
    case usesCursor = 65_539, booleansAreStrings = 65_545
  }

  init(_ source: ODBCSource, dialect: ForeignDialect?) throws {
    library = try ODBCLibrary()
    self.source = source
    givenDialect = dialect
  }

  var dialect: ForeignDialect { product == .standard ? givenDialect ?? product : product }

  private func check(_ status: Int16) throws { try library.check(status, .connection, handle) }

  private func set(_ option: Option, _ value: Int) throws {
    try check(library.setConnection(handle, option.rawValue, value, 0))
  }

  private func connect(_ text: String) throws {
    try check(library.connect(handle, nil, text, ODBCLibrary.terminated, nil, 0, nil, 0))
  }

  func open() throws {
    environment = try library.allocate(.environment, in: nil)
    try library.check(library.setEnvironment(environment, Option.version.rawValue, 3, 0), .environment, environment)
    handle = try library.allocate(.connection, in: environment)
    try set(.loginSeconds, 30)
    try connect(source.text)
    // `SQL_DBMS_NAME`
    let name: String = try ODBCLibrary.string { try check(library.information(handle, 17, $0, $1, $2)) }
    product = ForeignDialect(product: name) ?? .standard
    isMariaDB = name.hasPrefix("MariaDB")
    // `SQL_GETDATA_EXTENSIONS` and `SQL_GD_BOUND`
    var extensions: UInt32 = 0
    try check(library.information(handle, 81, &extensions, 4, nil))
    rereadsBoundColumns = extensions & 8 != 0
    if product == .sqlite {
      // Without this option, the driver would hold a whole result in memory.
      try check(library.disconnect(handle))
      sqliteValues = try SQLiteValues {
        try connect(source.text + (source.text.hasSuffix(";") ? "" : ";") + "StepAPI=1")
      }
    } else if product == .postgresql {
      try set(.usesCursor, 0)
      try set(.booleansAreStrings, 0)
      // `SQL_DATA_SOURCE_READ_ONLY`
      isReadOnly = try ODBCLibrary.string { try check(library.information(handle, 25, $0, $1, $2)) } == "Y"
      // The driver takes the encoding from the locale. A database in SQL_ASCII has bytes of an unknown encoding.
      let given: String = source.text.lowercased()
      if !given.contains("client_encoding"), SystemProcess.environment("PGCLIENTENCODING") == nil {
        let isKnown: String = "current_setting('server_encoding') <> 'SQL_ASCII'"
        _ = try answer(to: "select set_config('client_encoding', 'UTF8', false) where \(isKnown)")
      }
    } else if product == .mysql {
      // `SQL_DATA_SOURCE_NAME`
      mayReconnect = try source.mayReconnect(
        as: try ODBCLibrary.string { try check(library.information(handle, 2, $0, $1, $2)) })
      try prepareMySQLSession()
    }
  }

  private func prepareMySQLSession() throws {
    let given: String = source.text.lowercased()
    mysqlZone = try prepareMySQL(keepsEncoding: given.contains("charset") || given.contains("set names"))
    // The option may be in `odbc.ini`, and no call of ODBC reports it. A later question would change `row_count()`.
    takesBatches = try succeeds("do 0; do 0")
    let current: MySQLThread? = try MySQLThread(of: self)
    thread.withLock { $0 = current }
    guard mayReconnect else { return }
    try run("set @weir_session = 1")
    markType = try currentMarkType()
  }

  /// A query that is only prepared keeps `row_count()`, `found_rows()` and the warnings.
  private func currentMarkType() throws -> Int16 { try ODBCStatement(self).firstType(of: "select @weir_session") }

  /// Begins a call of the script: lets the driver replace a lost connection, and prepares the new session.
  /// - Throws: once, if a transaction or the script's `autocommit` was lost with the connection.
  func renewLostSession() throws {
    loss = nil
    guard mayReconnect, try currentMarkType() != markType else { return }
    try prepareMySQLSession()
    guard exchange(&hasSetAutocommit, with: false) else { return }
    throw KernelError(.io, "the connection was lost, and the new one has the default `autocommit`; set it again")
  }

  func currentZone() throws -> ForeignZone {
    guard product == .postgresql else { return mysqlZone }
    let row: [String]? = try answer(to: "select setting, source from pg_settings where name = 'TimeZone'").first
    return try row.map { try ForeignZone($0[0], isSetByScript: $0.last == "session") } ?? .unknown
  }

  func strings(of sql: String) throws -> [[String]] {
    let result: ODBCResult = try ODBCResult(sql, needsTypes: true, self)
    return try ForeignBatch.strings(result.columns, result.fetch)
  }

  func start(_ sql: String, needsTypes: Bool, wantsInstants: Bool) throws -> [ForeignColumn] {
    let words: StatementWords = StatementWords(sql, product)
    if product == .postgresql, let query = words.plainQuery {
      cursor = try PostgreSQLCursor(self)
      result = try cursor?.open(query, wantsInstants: wantsInstants)
    } else {
      mayBeInTransaction = mayBeInTransaction || words.plainQuery == nil
      result = try sending(sql, words) { try ODBCResult($0, needsTypes: needsTypes, self) }
      note(words)
      if result?.columns.isEmpty == true { try requireNoUnreadRows() }
    }
    // No fetch follows a result without columns.
    if result?.columns.isEmpty == true { try cursor.take()?.close(commits: true) }
    return result?.columns ?? []
  }

  func fetch(into batch: ForeignBatch) throws {
    try result?.fetch(into: batch)
    if batch.isLast { try cursor.take()?.close(commits: true) }
  }

  func finish() {
    result = nil
    // The import has failed, and reports its own error. This fails only on a lost connection.
    try? cursor.take()?.close(commits: false)
  }

  /// Runs statements of the script to their end, and discards their rows.
  func execute(_ sql: String) throws {
    mayBeInTransaction = true
    let mayCopy: Bool = product == .postgresql && sql.lowercased().utf8.firstRange(of: "std".utf8) != nil
    guard product == .mysql || mayCopy || !uncommitted.isEmpty else { return try run(sql) }
    let words: StatementWords = StatementWords(sql, product)
    try sending(sql, words, run)
    note(words)
    // A procedure or a change of `autocommit` may commit.
    let mayCommit: Bool = words.statements.contains { $0.first == "call" || $0.contains("autocommit") }
    if mayCommit { uncommitted.doubt() }
    // MySQL gets the question later, because the script may still ask for `row_count()`.
    if product != .mysql { try checkUncommitted() }
  }

  /// Finds out whether the appended rows are still uncommitted, if a statement may have committed them.
  func checkUncommitted() throws {
    guard uncommitted.takeDoubt(), try !isInTransaction() else { return }
    // A lost connection has no transaction either, but it has discarded the rows.
    if product == .mysql { try run("do 0 + 0") }
    uncommitted.settle()
  }

  /// Runs a text of the script, so that it neither crashes nor hangs the driver.
  private func sending<Value>(
    _ sql: String, _ words: StatementWords, _ send: (String) throws -> Value
  ) throws -> Value {
    if product == .postgresql, words.copiesWithClient {
      throw KernelError(
        .unsupported, "ODBC cannot carry the rows of `copy`", hint: "use `odbc::query` or `odbc::append` instead")
    }
    guard product == .mysql else { return try send(sql) }
    try renewLostSession()
    if !words.readsRowCount { try checkUncommitted() }
    // This statement sets the count to -1, as any other with rows, and keeps the warnings.
    if exchange(&wasInBlock, with: false), words.readsRowCount { try run("show warnings") }
    guard !words.leavesNoRows else { return try send(sql) }
    try requireNoUnreadRows()
    // The driver reads the results of a block, and of a text with several parts that it takes as one statement.
    if isMariaDB, words.hasUnreadRows, takesBatches || words.statements.count == 1 {
      guard words.statements[0].first != "handler" else {
        throw KernelError(
          .unsupported, "MariaDB's ODBC driver cannot read the rows of `handler`", hint: "write a `select` instead")
      }
      wasInBlock = words.statements.count == 1 && !words.statements[0].contains("call")
      return try send("begin not atomic \(words.text)\n; end")
    }
    expectsRows = true
    defer { expectsRows = false }
    return try send(sql)
  }

  /// Fails where the next query would crash the driver.
  func requireNoUnreadRows() throws {
    if let error = loss ?? lastingError { throw error }
    guard exchange(&mayHaveUnreadRows, with: false) else { return }
    // The driver does not prepare this statement, so it only fails.
    do { try run("do 0 + 0") } catch let error as KernelError where loss == nil {
      // A script that catches the error gets no hint, and the driver's own text may be empty.
      let text: String = "the connection is lost, or the driver cannot read the last result; connect again"
      let lasting: KernelError = KernelError(error.kind, "\(text): \(error.text)", cause: error.cause)
      lastingError = lasting
      throw lasting
    }
  }

  private func note(_ words: StatementWords) {
    if words.setsAutocommit { hasSetAutocommit = true }
    if words.setsZone { mysqlZone = .setByScript }
    if words.endsTransaction(in: product) { uncommitted.settle() }
  }

  func run(_ sql: String) throws {
    let statement: ODBCStatement = try ODBCStatement(self)
    // SQLite's driver would not run a query whose rows nobody fetches.
    if product == .sqlite { try statement.holdResult() }
    try statement.execute(sql)
    try statement.skipLaterResults()
  }

  private func succeeds(_ sql: String) throws -> Bool {
    do { try run(sql) } catch let error as KernelError where error.kind == .io { return false }
    return true
  }

  /// Whether a text goes on after a semicolon, and MySQL can only run it as one statement, such as a procedure's
  /// definition or an `if`.
  func takesAsOneStatement(_ sql: String) -> Bool {
    let semicolon: UInt8 = UInt8(ascii: ";")
    return !takesBatches && sql.utf8.drop { $0 != semicolon }.contains { $0 > 32 && $0 != semicolon }
  }

  /// Whether the script has begun a transaction. ODBC has no call for that, so other databases count as having none.
  func isInTransaction() throws -> Bool {
    guard mayBeInTransaction else { return false }
    switch product {
    case .postgresql: mayBeInTransaction = try !answer(to: "select 1 where now() <> statement_timestamp()").isEmpty
    // Outside a transaction, a savepoint ends with its statement.
    case .mysql: mayBeInTransaction = try succeeds("savepoint weir_probe") && succeeds("release savepoint weir_probe")
    case .sqlite: mayBeInTransaction = try !(succeeds("begin") && succeeds("rollback"))
    default: mayBeInTransaction = false
    }
    return mayBeInTransaction
  }

  /// Makes the statements of `body` atomic inside the script's transaction, which stays open.
  func inSavepoint(on table: String, _ body: () throws -> Void) throws {
    try run("savepoint weir_append")
    do { try body() } catch let error as KernelError {
      var outcome: String = "; no row was appended, and the transaction is still open"
      do {
        try run("rollback to savepoint weir_append")
        if try hasKeptChanges(), try !isTransactional(table) {
          outcome = Self.keptRows + ", and the transaction is still open"
        }
        try run("release savepoint weir_append")
      } catch {
        // A deadlock or a lost connection has ended the transaction, with its savepoints.
        outcome = outcomeOfRollback(on: table)
        uncommitted.settle()
      }
      throw KernelError(error.kind, error.text + outcome, hint: error.hint, cause: error.cause)
    }
    try run("release savepoint weir_append")
  }

  private static let keptRows: String = "; a table without transactions keeps the rows before the failed one"

  /// Whether the last rollback has left changes, as it does in a MyISAM table.
  private func hasKeptChanges() throws -> Bool {
    // `ER_WARNING_NOT_COMPLETE_ROLLBACK`
    guard product != .mysql else { return try strings(of: "show warnings").contains { $0.contains("1196") } }
    // `SQL_TXN_CAPABLE` and `SQL_TC_NONE`
    var capability: UInt16 = 1
    return library.information(handle, 46, &capability, 2, nil) >= 0 && capability == 0
  }

  /// Whether MySQL says that a table has transactions. Kept changes then come from a trigger or earlier statements.
  private func isTransactional(_ table: String) throws -> Bool {
    guard product == .mysql, let definition = try answer(to: "show create table \(table)").first?.last else {
      return false
    }
    let engines: [[String]] = try answer(to: "select engine from information_schema.engines where savepoints = 'YES'")
    return engines.contains { definition.contains("\n) ENGINE=\($0[0]) ") }
  }

  /// The end of the message for an append whose transaction has just ended without a commit.
  private func outcomeOfRollback(on table: String) -> String {
    let undone: String = "; the transaction was rolled back"
    do {
      guard try hasKeptChanges() else { return undone }
      return try isTransactional(table) ? undone + ", except in other tables that have no transactions" : Self.keptRows
    } catch {
      // A lost connection cannot tell.
      return undone + ", unless the table has no transactions"
    }
  }

  func inTransaction(on table: String, _ body: () throws -> Void) throws {
    let kind: Int16 = ODBCLibrary.Kind.connection.rawValue
    try set(.autocommit, 0)
    var mayBeCommitted: Bool = false
    do {
      try body()
      if let loss { throw loss }
      let status: Int16 = library.endTransaction(kind, handle, 0)
      // A deferred constraint or a conflict with another transaction refuses the commit.
      let state: String = status < 0 ? library.diagnosis(.connection, handle).state : ""
      mayBeCommitted = !state.hasPrefix("23") && state != "40001"
      try check(status)
    } catch let error as KernelError {
      // After `on conflict rollback`, SQLite's driver would go on without a transaction. Within one, this fails.
      if product == .sqlite { try? run("begin") }
      // These calls fail on a lost connection, which the database rolls back by itself.
      _ = library.endTransaction(kind, handle, 1)
      let outcome: String = outcomeOfRollback(on: table)
      _ = library.setConnection(handle, Option.autocommit.rawValue, 1, 0)
      if mayBeCommitted { throw KernelError.unknownOutcome(of: error) }
      throw KernelError(error.kind, error.text + outcome, hint: error.hint, cause: error.cause)
    }
    try set(.autocommit, 1)
  }

  func cancel() throws -> Bool {
    if let thread = thread.withLock({ $0 }) {
      try thread.kill(through: try ODBCLink(source, dialect: nil))
      return false
    }
    // The lock keeps the handle from being freed. A failure shows in that the call does not end.
    statements.withLock { _ = $0.last.map { library.cancel(OpaquePointer(bitPattern: $0)) } }
    return true
  }

  func close() {
    result = nil
    cursor = nil
    if handle != nil {
      // If the question fails, the rows are reported as lost.
      try? checkUncommitted()
      // The driver of SQLite does not know of a script's `begin`, and could not disconnect. Without one, this fails.
      if product == .sqlite, mayBeInTransaction { try? run("rollback") }
      // A driver refuses to disconnect within a transaction.
      _ = library.endTransaction(ODBCLibrary.Kind.connection.rawValue, handle, 1)
      _ = library.disconnect(handle)
      _ = library.free(ODBCLibrary.Kind.connection.rawValue, handle)
    }
    if environment != nil { _ = library.free(ODBCLibrary.Kind.environment.rawValue, environment) }
  }
}
