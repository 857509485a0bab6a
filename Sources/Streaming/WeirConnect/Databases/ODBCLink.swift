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
  private var mysqlZone: ForeignZone = .unknown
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
    // `SQL_GETDATA_EXTENSIONS` and `SQL_GD_BOUND`
    var extensions: UInt32 = 0
    try check(library.information(handle, 81, &extensions, 4, nil))
    rereadsBoundColumns = extensions & 8 != 0
    let given: String = source.text.lowercased()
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
      if !given.contains("client_encoding"), SystemProcess.environment("PGCLIENTENCODING") == nil {
        let isKnown: String = "current_setting('server_encoding') <> 'SQL_ASCII'"
        _ = try answer(to: "select set_config('client_encoding', 'UTF8', false) where \(isKnown)")
      }
    } else if product == .mysql {
      mysqlZone = try prepareMySQL(keepsEncoding: given.contains("charset") || given.contains("set names"))
    }
  }

  func currentZone() throws -> ForeignZone {
    guard product == .postgresql else { return mysqlZone }
    let row: [String]? = try answer(to: "select setting, source from pg_settings where name = 'TimeZone'").first
    return row.map { ForeignZone($0[0], isSetByScript: $0.last == "session") } ?? .unknown
  }

  func strings(of sql: String) throws -> [[String]] {
    let result: ODBCResult = try ODBCResult(sql, needsTypes: true, self)
    return try ForeignBatch.strings(result.columns, result.fetch)
  }

  func start(_ sql: String, needsTypes: Bool, wantsInstants: Bool) throws -> [ForeignColumn] {
    let words: StatementWords = StatementWords(sql)
    if product == .postgresql, let query = words.plainQuery {
      cursor = try PostgreSQLCursor(self)
      result = try cursor?.open(query, wantsInstants: wantsInstants)
    } else {
      mayBeInTransaction = mayBeInTransaction || words.plainQuery == nil
      result = try ODBCResult(sql, needsTypes: needsTypes, self)
      note(words)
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
    try run(sql)
    guard product == .mysql || !uncommitted.isEmpty else { return }
    let words: StatementWords = StatementWords(sql)
    note(words)
    // A procedure or a change of `autocommit` may commit.
    let mayCommit: Bool = words.statements.contains { $0.first == "call" || $0.contains("autocommit") }
    if mayCommit, !uncommitted.isEmpty, try !isInTransaction() { uncommitted.settle() }
  }

  private func note(_ words: StatementWords) {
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

  /// Whether the script has begun a transaction. ODBC has no call for that, so other databases count as having none.
  func isInTransaction() throws -> Bool {
    guard mayBeInTransaction else { return false }
    func succeeds(_ sql: String) throws -> Bool {
      do { try run(sql) } catch let error as KernelError where error.kind == .io { return false }
      return true
    }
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
  func inSavepoint(_ body: () throws -> Void) throws {
    try run("savepoint weir_append")
    do { try body() } catch let error as KernelError {
      var outcome: String = "; no row was appended, and the transaction is still open"
      do {
        try run("rollback to savepoint weir_append")
        try run("release savepoint weir_append")
      } catch {
        // A deadlock or a lost connection has ended the transaction, with its savepoints.
        outcome = "; the transaction was rolled back"
        uncommitted.settle()
      }
      throw KernelError(error.kind, error.text + outcome, cause: error.cause)
    }
    try run("release savepoint weir_append")
  }

  func inTransaction(_ body: () throws -> Void) throws {
    let kind: Int16 = ODBCLibrary.Kind.connection.rawValue
    try set(.autocommit, 0)
    var isWritten: Bool = false
    do {
      try body()
      isWritten = true
      try check(library.endTransaction(kind, handle, 0))
    } catch let error as KernelError {
      // These calls fail on a lost connection, which the database rolls back by itself.
      _ = library.endTransaction(kind, handle, 1)
      _ = library.setConnection(handle, Option.autocommit.rawValue, 1, 0)
      if isWritten { throw KernelError.unknownOutcome(of: error) }
      throw KernelError(error.kind, error.text + "; the transaction was rolled back", cause: error.cause)
    }
    try set(.autocommit, 1)
  }

  func close() {
    result = nil
    cursor = nil
    if handle != nil {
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
