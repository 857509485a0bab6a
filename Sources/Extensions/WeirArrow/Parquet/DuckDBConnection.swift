import CWeir
import Synchronization
import WeirAnalytics
import WeirHost
import WeirTables

/// An error that DuckDB reports.
struct DuckDBFailure: Error {
  let message: String

  /// Keeps the first line: the others quote the query.
  init(_ text: DuckDBLibrary.Text) {
    message = text.map { String(String(cString: $0).prefix { $0 != "\n" }) } ?? "DuckDB gives no reason"
  }
}

/// An empty DuckDB database in memory.
private final class DuckDBDatabase: @unchecked Sendable {
  // Unchecked: the handle does not change, and DuckDB lets any thread connect.
  let library: DuckDBLibrary
  private(set) var handle: OpaquePointer?

  init() throws {
    library = try DuckDBLibrary.shared()
    guard library.open(nil, &handle) == 0 else { throw KernelError.memory("DuckDB cannot open a database in memory") }
  }

  deinit { library.close(&handle) }
}

/// A connection to an empty DuckDB database. One thread uses it at a time.
final class DuckDBConnection {
  private let database: DuckDBDatabase
  private let host: Host
  private var connection: OpaquePointer?
  private var library: DuckDBLibrary { database.library }

  /// By the ID of the process: a forked child must neither use nor close the database of its parent.
  private static let serialDatabases = Mutex<[Int: DuckDBDatabase]>([:])

  /// Connects to a new database, which has threads of its own.
  convenience init(on host: Host) throws {
    try self.init(DuckDBDatabase(), on: host)
    // DuckDB must not download extensions, nor spill into the working directory. It would cache a file by its path,
    // which is that of a descriptor here.
    let options = ["autoinstall_known_extensions", "autoload_known_extensions", "enable_external_file_cache"]
    for setting in options.map({ "\($0) = false" }) + ["temp_directory = ''"] { try run("set " + setting) }
  }

  private init(_ database: DuckDBDatabase, on host: Host) throws {
    self.database = database
    self.host = host
    guard database.library.connect(database.handle, &connection) == 0 else {
      throw KernelError.memory("DuckDB cannot open a database in memory")
    }
  }

  /// Connects to the database of the process, which works on the calling thread alone. Opening a database takes longer
  /// than reading a small file.
  static func serial(on host: Host) throws -> DuckDBConnection {
    let process = Int(SystemProcess.id)
    if let database = serialDatabases.withLock({ $0[process] }) { return try DuckDBConnection(database, on: host) }
    let connection = try alone(on: host)
    let database = connection.database
    serialDatabases.withLock { $0[process] = $0[process] ?? database }
    return connection
  }

  /// Connects to a new database that works on the calling thread alone.
  static func alone(on host: Host) throws -> DuckDBConnection {
    let connection = try DuckDBConnection(on: host)
    try connection.run("set threads = 1")
    return connection
  }

  deinit { library.disconnect(&connection) }

  /// A string literal of SQL.
  static func literal(_ text: String) -> String {
    "'" + text.unicodeScalars.map { $0 == "'" ? "''" : String($0) }.joined() + "'"
  }

  /// - Throws: `DuckDBFailure`
  func run(_ sql: String) throws { try withResult(sql, isStreaming: false) { _ in } }

  /// The Arrow types of the columns of a query.
  func fields(of sql: String) throws -> [ArrowField] {
    try withResult(sql + " limit 0", isStreaming: false) { result in
      try withOptions(result) { try field(result, $0).children }
    }
  }

  /// The columns of a query.
  /// - Parameters:
  ///   - observer: is told what the values lose.
  ///   - adjust: may change how the Arrow data of each column is read.
  /// - Throws: `DuckDBFailure`; the errors of `ArrowReader`; `.interrupted`.
  func query(
    _ sql: String, observer: (any ImportObserver)? = nil,
    adjust: (Int, inout ArrowField) -> Void = { _, _ in }
  ) throws -> [Vector] {
    try withResult(sql, isStreaming: true) { result in
      try withOptions(result) { options in
        var field = try field(result, options)
        for index in field.children.indices { adjust(index, &field.children[index]) }
        let reader = try ArrowReader(field, on: host, noteLoss: observer?.note)
        while let fetched = library.fetchChunk(result.pointee) {
          var (chunk, array) = (Optional(fetched), ArrowArray())
          defer {
            array.releaseOnce()
            library.destroyChunk(&chunk)
          }
          try Interruption.check()
          try check(library.toArray(options, chunk, &array))
          try reader.append(array)
        }
        if let message = library.resultError(result) { throw DuckDBFailure(message) }
        return reader.vectors
      }
    }
  }

  private func withResult<Value>(
    _ sql: String, isStreaming: Bool, _ body: (DuckDBLibrary.Rows) throws -> Value
  ) throws -> Value {
    var statement: OpaquePointer?
    defer { library.destroyStatement(&statement) }
    guard library.prepare(connection, sql, &statement) == 0 else {
      throw DuckDBFailure(library.prepareError(statement))
    }
    var result = weir_duckdb_result()
    return try withUnsafeMutablePointer(to: &result) { result in
      defer { library.destroyResult(result) }
      let state = isStreaming ? library.executeStreaming(statement, result) : library.execute(statement, result)
      guard state == 0 else { throw DuckDBFailure(library.resultError(result)) }
      return try body(result)
    }
  }

  private func withOptions<Value>(
    _ result: DuckDBLibrary.Rows, _ body: (OpaquePointer?) throws -> Value
  ) throws -> Value {
    var options = library.arrowOptions(result)
    defer { library.destroyOptions(&options) }
    return try body(options)
  }

  private func field(_ result: DuckDBLibrary.Rows, _ options: OpaquePointer?) throws -> ArrowField {
    let count = library.columnCount(result)
    var types = (0..<count).map { library.columnType(result, $0) }
    var schema = ArrowSchema()
    defer {
      schema.releaseOnce()
      for index in types.indices { library.destroyType(&types[index]) }
    }
    try check(library.toSchema(options, &types, (0..<count).map { library.columnName(result, $0) }, count, &schema))
    return try ArrowField(schema)
  }

  private func check(_ error: OpaquePointer?) throws {
    var error = error
    guard error != nil else { return }
    defer { library.destroyError(&error) }
    throw DuckDBFailure(library.errorMessage(error))
  }
}
