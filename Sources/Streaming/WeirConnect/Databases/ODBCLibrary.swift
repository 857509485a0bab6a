import WeirHost

/// The functions of unixODBC that `odbc::` needs. The first connection loads the library.
final class ODBCLibrary: Sendable {
  typealias Handle = OpaquePointer?
  typealias Text = UnsafePointer<CChar>
  typealias Output = UnsafeMutableRawPointer?

  /// `SQL_HANDLE_*`
  enum Kind: Int16 { case environment = 1, connection, statement }

  /// `SQL_C_*`
  enum CType: Int16 { case text = 1, double = 8, timestamp = 93, binary = -2, long = -25 }

  // `SQL_NO_DATA`, `SQL_NULL_DATA`, `SQL_NTS`
  static let noData: Int16 = 100
  static let nullLength: Int = -1
  static let terminated: Int16 = -3

  private let allocateHandle: @convention(c) (Int16, Handle, UnsafeMutablePointer<Handle>) -> Int16
  private let diagnose: @convention(c) (Int16, Handle, Int16, Output, Output, Output, Int16, Output) -> Int16
  let free: @convention(c) (Int16, Handle) -> Int16
  let setEnvironment, setConnection, setStatement: @convention(c) (Handle, Int32, Int, Int32) -> Int16
  let connect: @convention(c) (Handle, Output, Text, Int16, Output, Int16, Output, UInt16) -> Int16
  let disconnect, fetch, execute, nextResult, cancel: @convention(c) (Handle) -> Int16
  let reset: @convention(c) (Handle, UInt16) -> Int16
  let information: @convention(c) (Handle, UInt16, Output, Int16, Output) -> Int16
  let executeText, prepare: @convention(c) (Handle, Text, Int32) -> Int16
  let countColumns, countRows: @convention(c) (Handle, Output) -> Int16
  let describe: @convention(c) (Handle, UInt16, Output, Int16, Output, Output, Output, Output, Output) -> Int16
  let attribute: @convention(c) (Handle, UInt16, UInt16, Output, Int16, Output, Output) -> Int16
  let bindColumn, getData: @convention(c) (Handle, UInt16, Int16, Output, Int, Output) -> Int16
  let setPosition: @convention(c) (Handle, Int, UInt16, UInt16) -> Int16
  let bindParameter:
    @convention(c) (Handle, UInt16, Int16, Int16, Int16, Int, Int16, UnsafeRawPointer?, Int, Output) -> Int16
  let endTransaction: @convention(c) (Int16, Handle, Int16) -> Int16

  /// Turns off SQLite's memory statistics, whose global lock its driver would take twice for each value. That works
  /// only before the first connection. A program that already uses SQLite keeps its own choice.
  private static let sqlitePreparation: Result<Void, any Error> = Result {
    typealias Configure = @convention(c) (Int32, Int32) -> Int32
    do {
      guard let address = try DynamicLibrary("libsqlite3.so.0").symbol("sqlite3_config") else { return }
      // `SQLITE_CONFIG_MEMSTATUS`
      _ = unsafeBitCast(address, to: Configure.self)(9, 0)
    } catch let error as KernelError where error.cause == .missingLibrary {
      // The other drivers do not need that library.
    }
  }

  init() throws {
    let load: SystemLibrary = try SystemLibrary(
      ["libodbc.so.2"], variable: "WEIR_LIBODBC", package: "libodbc2", prefix: "SQL")
    try Self.sqlitePreparation.get()
    allocateHandle = try load("AllocHandle")
    diagnose = try load("GetDiagRec")
    free = try load("FreeHandle")
    setEnvironment = try load("SetEnvAttr")
    setConnection = try load("SetConnectAttr")
    setStatement = try load("SetStmtAttr")
    connect = try load("DriverConnect")
    disconnect = try load("Disconnect")
    fetch = try load("Fetch")
    execute = try load("Execute")
    nextResult = try load("MoreResults")
    cancel = try load("Cancel")
    reset = try load("FreeStmt")
    information = try load("GetInfo")
    executeText = try load("ExecDirect")
    prepare = try load("Prepare")
    countColumns = try load("NumResultCols")
    countRows = try load("RowCount")
    describe = try load("DescribeCol")
    attribute = try load("ColAttribute")
    bindColumn = try load("BindCol")
    getData = try load("GetData")
    setPosition = try load("SetPos")
    bindParameter = try load("BindParameter")
    endTransaction = try load("EndTran")
  }

  /// A value in `odbc.ini`, which is empty if it is missing. Nil without the library that reads the file.
  static func setting(_ key: String, of section: String) throws -> String? {
    typealias Read = @convention(c) (Text, Text, Text, Output, Int32, Text) -> Int32
    do {
      guard let address = try DynamicLibrary("libodbcinst.so.2").symbol("SQLGetPrivateProfileString") else {
        return nil
      }
      let read: Read = unsafeBitCast(address, to: Read.self)
      return string { buffer, capacity, _ in _ = read(section, key, "", buffer, Int32(capacity), "odbc.ini") }
    } catch let error as KernelError where error.cause == .missingLibrary {
      return nil
    }
  }

  func allocate(_ kind: Kind, in parent: Handle) throws -> Handle {
    var handle: Handle = nil
    try check(allocateHandle(kind.rawValue, parent, &handle), kind == .statement ? .connection : .environment, parent)
    return handle
  }

  /// - Returns: false for `SQL_NO_DATA`.
  /// - Throws: `.io` with the driver's message, for a negative status.
  @discardableResult @inline(never)
  func check(_ status: Int16, _ kind: Kind, _ handle: Handle) throws -> Bool {
    guard status < 0 else { return status != Self.noData }
    let (state, message, _): (String, String, Int32) = diagnosis(kind, handle)
    let line: String = message.split(whereSeparator: \.isWhitespace).joined(separator: " ")
    throw KernelError(
      .io, line.isEmpty ? "the driver has failed without a message" : "\(line) (SQLSTATE \(state))",
      hint: Self.hint(for: state, line))
  }

  /// Advice for a connection string without a usable driver. unixODBC has no SQLSTATE of its own for a missing one.
  private static func hint(for state: String, _ message: String) -> String? {
    if state == "IM002" { return "name a source of odbc.ini with `DSN=`, or an installed driver with `Driver=`" }
    guard message.hasPrefix("[unixODBC][Driver Manager]Can't open lib") else { return nil }
    return "install the package of the driver, such as libsqliteodbc, odbc-postgresql or odbc-mariadb"
  }

  /// The SQLSTATE, the message and the database's own code of the last failed call on a handle.
  func diagnosis(_ kind: Kind, _ handle: Handle) -> (state: String, message: String, code: Int32) {
    var code: Int32 = 0
    var message: String = ""
    let state: String = Self.string { state, _, _ in
      message = Self.string { _ = diagnose(kind.rawValue, handle, 1, state, &code, $0, $1, $2) }
    }
    return (state, message, code)
  }

  /// Returns the string that a function writes, which gets a buffer, its capacity and room for the length.
  @inline(never)
  static func string(_ write: (Output, Int16, Output) throws -> Void) rethrows -> String {
    var bytes: [UInt8] = [UInt8](repeating: 0, count: 2048)
    var length: Int16 = 0
    try write(&bytes, 2047, &length)
    return String(decoding: bytes.prefix { $0 != 0 }, as: UTF8.self)
  }
}
