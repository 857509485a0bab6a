import WeirHost
import WeirRuntime
import WeirTables

/// A connection to MySQL or MariaDB. Rows are read from the socket as they are needed.
final class MySQLLink: DatabaseLink, @unchecked Sendable {
  // Unchecked: `ForeignConnection` orders the calls, and `thread` is constant after `open`.
  let address: ServerAddress
  private let account: ServerAccount
  private let database: String
  /// Nil uses TLS if the server offers it.
  private let usesTLS: Bool?
  private let verifiesCertificate: Bool
  private let authorityFile: String?
  private let library: MySQLLibrary
  private var handle: MySQLLibrary.Handle = nil
  private var result: MySQLLibrary.Handle = nil
  /// The open query, if it uses the binary protocol. `result` is nil then.
  private var prepared: MySQLPreparedQuery?
  private var zone: ForeignZone = .unknown
  private var thread: MySQLThread?

  init(_ address: ServerAddress, _ account: ServerAccount, database: String, _ config: ConnectionConfig) throws {
    self.address = address
    self.account = account
    self.database = database
    authorityFile = try config.file("caFile")
    verifiesCertificate = try config.flag("SSL_VERIFY_SERVER_CERT") ?? (authorityFile != nil)
    usesTLS = verifiesCertificate ? true : try config.flag("SSL_ENFORCE")
    library = try MySQLLibrary()
  }

  /// An unopened link with the settings of another one.
  private init(like other: MySQLLink) {
    address = other.address
    account = other.account
    // The statement to cancel may be one that drops the database.
    database = ""
    authorityFile = other.authorityFile
    verifiesCertificate = other.verifiesCertificate
    usesTLS = other.usesTLS
    library = other.library
  }

  private var lastError: KernelError {
    let (code, text): (Int32, MySQLLibrary.Text) =
      prepared?.failure ?? (library.errorCode(handle), library.errorText(handle))
    return KernelError(.io, "\(text.map { String(cString: $0) } ?? "") (error \(code) from `\(address)`)")
  }

  private func set(_ option: MySQLLibrary.Option, _ value: UnsafeRawPointer) throws {
    guard library.setOption(handle, option.rawValue, value) == 0 else { throw lastError }
  }

  func open() throws {
    handle = library.new(nil)
    guard handle != nil else { throw KernelError.memory("out of memory for a connection") }
    try set(.connectSeconds, [UInt32(30)])
    try set(.characterSet, "utf8mb4")
    // The database could otherwise ask for any file of this machine.
    try set(.localFiles, [UInt32(0)])
    // `MYSQL_PROTOCOL_TCP`, because "localhost" would mean a socket file, which may admit this process's user.
    try set(.transport, [UInt32(1)])
    try set(.usesTLS, [usesTLS ?? true])
    try set(.verifiesCertificate, [verifiesCertificate])
    // Without verification, the library would log in to a server that offers no TLS. A fingerprint forbids that, and
    // an empty one is not compared (`send_client_reply_packet` in MariaDB Connector/C).
    if usesTLS == true, !verifiesCertificate { try set(.fingerprint, "") }
    if let authorityFile { try set(.authorityFile, authorityFile) }
    guard
      library.connect(handle, address.host, account.user, account.password, database, UInt32(address.port), nil, 0)
        != nil
    else { throw lastError }
    guard usesTLS != true || library.cipher(handle) != nil else {
      throw KernelError(.io, "`\(address)` does not offer TLS, which SSL_ENFORCE requires")
    }
    zone = try prepareMySQL(keepsEncoding: false)
    thread = try MySQLThread(of: self)
  }

  func strings(of sql: String) throws -> [[String]] {
    defer { finish() }
    return try ForeignBatch.strings(try send(sql).map(Self.column), fetch)
  }

  func start(_ sql: String, needsTypes: Bool, wantsInstants: Bool) throws -> [ForeignColumn] {
    let words: StatementWords = StatementWords(sql, .mysql)
    if words.plainQuery != nil { prepared = try MySQLPreparedQuery(withFloats: sql, handle, library) }
    guard prepared?.execute() != false else { throw lastError }
    let fields: [MySQLLibrary.Field] = try prepared?.fields ?? send(sql)
    if words.setsZone { zone = .setByScript }
    return fields.map { field in
      var column: ForeignColumn = Self.column(field)
      if field.type == MySQLLibrary.FieldType.timestamp.rawValue { column.zone = zone }
      column.hasSixDigits = prepared == nil && column.declared == .float && !field.hasFixedPlaces
      return column
    }
  }

  /// Runs a statement in the text protocol.
  private func send(_ sql: String) throws -> [MySQLLibrary.Field] {
    guard library.query(handle, sql) == 0 else { throw lastError }
    result = library.useResult(handle)
    guard library.errorCode(handle) == 0 else { throw lastError }
    return library.fields(of: result)
  }

  /// - Source: the types are those of DolphinDB's plug-in, and the numbers those of `mariadb_com.h`.
  private static func column(_ field: MySQLLibrary.Field) -> ForeignColumn {
    let isUnsigned: Bool = field.flags & 32 != 0
    let isEnum: Bool = field.flags & 256 != 0
    // The length of a decimal includes its sign and its point, and that of a string has four bytes for a character.
    let digits: Int = field.length - (isUnsigned ? 0 : 1) - (field.decimals > 0 ? 1 : 0)
    let type: ElementType =
      switch field.type {
      case 0, 246: digits <= 9 ? .decimal32 : digits <= 18 ? .decimal64 : .decimal128
      case 1: isUnsigned ? .short : .char
      case 2: isUnsigned ? .int : .short
      case 3: isUnsigned ? .long : .int
      case 4: .float
      case 5: .double
      case 7: .timestamp
      case 8: .long
      case 9, 13: .int
      case 10, 14: .date
      case 11: .time
      case 12: .datetime
      case 16: field.length <= 8 ? .char : field.length <= 16 ? .short : field.length <= 32 ? .int : .long
      case 15, 253, 254: isEnum || field.length <= 4 * 30 ? .symbol : .string
      default: .string
      }
    return ForeignColumn(
      String(cString: field.name), type, scale: type.isDecimal ? Int(min(field.decimals, 38)) : 0,
      layout: field.type == 16 ? .bits : .text)
  }

  func fetch(into batch: ForeignBatch) throws {
    if let prepared {
      guard try prepared.fetch(into: batch) else { throw lastError }
      return
    }
    while batch.room > 0 {
      guard let row = library.row(result) else {
        // A lost connection also ends the rows.
        guard library.errorCode(handle) == 0 else { throw lastError }
        batch.skippedResults = try skipLaterResults()
        return batch.isLast = true
      }
      let lengths: UnsafePointer<Int> = library.lengths(result)
      try batch.values.withUnsafeMutableBufferPointer { values in
        for index in values.indices { try values[index].append(row[index], count: lengths[index]) }
      }
    }
  }

  /// Reads the further results of a procedure, and returns their number.
  private func skipLaterResults() throws -> Int {
    var count: Int = 0
    while library.errorCode(handle) == 0, library.nextResult(handle) == 0 {
      guard let later = library.useResult(handle) else { continue }
      library.freeResult(later)
      count += 1
    }
    guard library.errorCode(handle) == 0 else { throw lastError }
    return count
  }

  func finish() {
    prepared = nil
    library.freeResult(result)
    result = nil
    // An import that has failed leaves the further results of a procedure.
    while library.nextResult(handle) == 0 { library.freeResult(library.useResult(handle)) }
  }

  func cancel() throws -> Bool {
    try thread?.kill(through: MySQLLink(like: self))
    return false
  }

  func close() {
    if result != nil || prepared != nil {
      // Freeing the result would first read all its rows.
      _ = library.shutDown(handle)
      library.freeResult(result)
      prepared = nil
    }
    library.close(handle)
  }
}
