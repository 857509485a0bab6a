/// The functions of MariaDB Connector/C 3 that `mysql::` needs. The first connection loads the library.
final class MySQLLibrary: Sendable {
  typealias Handle = OpaquePointer?
  typealias Text = UnsafePointer<CChar>?

  /// `MYSQL_FIELD`
  struct Field {
    let name: UnsafePointer<CChar>
    let otherNames: (Text, Text, Text, Text, Text, Text)
    let length, longestLength: Int
    let nameLengths: (UInt32, UInt32, UInt32, UInt32, UInt32, UInt32, UInt32)
    let flags, decimals, characterSet, type: UInt32

    /// False for a `float` or `double` without `(M, D)`, whose `decimals` are `NOT_FIXED_DEC`.
    var hasFixedPlaces: Bool { decimals < 31 }
  }

  /// `MYSQL_BIND`, which tells the library where to write one value.
  struct Bind {
    var length: UnsafeMutablePointer<Int>?
    var isNull: UnsafeMutablePointer<Bool>?
    var buffer: UnsafeMutableRawPointer?
    var otherPointers: (Int, Int, Int, Int, Int) = (0, 0, 0, 0, 0)
    var capacity: Int = 0
    var otherNumbers: (Int, Int, Int) = (0, 0, 0)
    var type: UInt32 = 0
    var flags: UInt32 = 0
    var reserved: Int = 0
  }

  /// `MYSQL_TYPE_*`
  enum FieldType: UInt32 { case float = 4, double = 5, timestamp = 7, string = 254 }

  /// `enum mysql_option`
  enum Option: Int32 {
    case connectSeconds = 0, characterSet = 7, localFiles = 8, transport = 9
    case verifiesCertificate = 21, authorityFile = 27, usesTLS = 38, fingerprint = 7006
  }

  let new, useResult: @convention(c) (Handle) -> Handle
  let close, freeResult: @convention(c) (Handle) -> Void
  let setOption: @convention(c) (Handle, Int32, UnsafeRawPointer) -> Int32
  let connect: @convention(c) (Handle, Text, Text, Text, Text, UInt32, Text, UInt) -> Handle
  let query: @convention(c) (Handle, Text) -> Int32
  let errorCode, countFields, nextResult, shutDown: @convention(c) (Handle) -> Int32
  let errorText, cipher: @convention(c) (Handle) -> Text
  let field: @convention(c) (Handle, Int32) -> UnsafeRawPointer
  let row: @convention(c) (Handle) -> UnsafePointer<UnsafeRawPointer?>?
  let lengths: @convention(c) (Handle) -> UnsafePointer<Int>
  let newStatement, statementResult: @convention(c) (Handle) -> Handle
  let prepare: @convention(c) (Handle, Text, UInt) -> Int32
  let execute, fetch, statementErrorCode: @convention(c) (Handle) -> Int32
  let fetchColumn: @convention(c) (Handle, UnsafeMutableRawPointer, UInt32, UInt) -> Int32
  let statementErrorText: @convention(c) (Handle) -> Text
  let closeStatement: @convention(c) (Handle) -> Void

  init() throws {
    let load: SystemLibrary = try SystemLibrary(
      ["libmariadb.so.3"], variable: "WEIR_LIBMARIADB", package: "libmariadb3", prefix: "")
    new = try load("mysql_init")
    useResult = try load("mysql_use_result")
    close = try load("mysql_close")
    freeResult = try load("mysql_free_result")
    setOption = try load("mysql_options")
    connect = try load("mysql_real_connect")
    query = try load("mysql_query")
    errorCode = try load("mysql_errno")
    countFields = try load("mysql_num_fields")
    nextResult = try load("mysql_next_result")
    shutDown = try load("mariadb_cancel")
    errorText = try load("mysql_error")
    cipher = try load("mysql_get_ssl_cipher")
    field = try load("mysql_fetch_field_direct")
    row = try load("mysql_fetch_row")
    lengths = try load("mysql_fetch_lengths")
    newStatement = try load("mysql_stmt_init")
    statementResult = try load("mysql_stmt_result_metadata")
    prepare = try load("mysql_stmt_prepare")
    execute = try load("mysql_stmt_execute")
    fetch = try load("mysql_stmt_fetch")
    statementErrorCode = try load("mysql_stmt_errno")
    fetchColumn = try load("mysql_stmt_fetch_column")
    statementErrorText = try load("mysql_stmt_error")
    closeStatement = try load("mysql_stmt_close")
  }

  /// The columns of a result; none for nil.
  func fields(of result: Handle) -> [Field] {
    (0..<(result == nil ? 0 : countFields(result))).map { field(result, $0).load(as: Field.self) }
  }
}
