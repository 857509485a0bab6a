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
  private(set) var handle: ODBCLibrary.Handle = nil
  private var environment: ODBCLibrary.Handle = nil
  private var result: ODBCResult?
  private let givenDialect: ForeignDialect?

  /// `SQL_ATTR_*`, and `SQL_ATTR_PGOPT_*` of PostgreSQL's driver.
  private enum Option: Int32 {
    case autocommit = 102, loginSeconds = 103, version = 200
    case usesCursor = 65_539, cursorRows = 65_541, booleansAreStrings = 65_545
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
    // Without these options, the two drivers would hold a whole result in memory.
    if product == .sqlite {
      try check(library.disconnect(handle))
      try connect(source.text + (source.text.hasSuffix(";") ? "" : ";") + "StepAPI=1")
    } else if product == .postgresql {
      try set(.cursorRows, 10_000)
      try set(.booleansAreStrings, 0)
    }
  }

  func start(_ sql: String, needsTypes: Bool) throws -> [ForeignColumn] {
    if product == .postgresql { try set(.usesCursor, 1) }
    let result: ODBCResult = try ODBCResult(sql, needsTypes: needsTypes, self)
    self.result = result
    return result.columns
  }

  func fetch(into batch: ForeignBatch) throws { try result?.fetch(into: batch) }
  func finish() { result = nil }

  /// Runs statements to their end, and discards their rows.
  func execute(_ sql: String) throws {
    if product == .postgresql { try set(.usesCursor, 0) }
    let statement: ODBCStatement = try ODBCStatement(self)
    // SQLite's driver would not run a query whose rows nobody fetches.
    if product == .sqlite { try statement.holdResult() }
    try statement.execute(sql)
    try statement.skipLaterResults()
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
    if handle != nil {
      // A driver refuses to disconnect within a transaction.
      _ = library.endTransaction(ODBCLibrary.Kind.connection.rawValue, handle, 1)
      _ = library.disconnect(handle)
      _ = library.free(ODBCLibrary.Kind.connection.rawValue, handle)
    }
    if environment != nil { _ = library.free(ODBCLibrary.Kind.environment.rawValue, environment) }
  }
}
