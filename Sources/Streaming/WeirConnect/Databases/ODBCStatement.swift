import WeirTables

/// A statement handle, and the memory that is bound to it.
final class ODBCStatement {
  let library: ODBCLibrary
  let handle: ODBCLibrary.Handle
  private unowned let link: ODBCLink
  private var buffers: [Buffer] = []
  /// Whether the text has several parts, and is one statement for the server.
  private var isCompound: Bool = false

  init(_ link: ODBCLink) throws {
    try link.requireNoUnreadRows()
    self.link = link
    library = link.library
    handle = try library.allocate(.statement, in: link.handle)
    link.statements.withLock { [address = Int(bitPattern: handle)] in $0.append(address) }
  }

  deinit {
    link.statements.withLock { [address = Int(bitPattern: handle)] in $0.removeAll { $0 == address } }
    _ = library.free(ODBCLibrary.Kind.statement.rawValue, handle)
  }

  /// Returns memory that stays valid until the handle is freed.
  func allocate(bytes: Int) throws -> UnsafeMutableRawPointer {
    let buffer: Buffer = try Buffer(byteCapacity: bytes)
    buffers.append(buffer)
    return buffer.base
  }

  func allocateLengths(_ count: Int) throws -> UnsafeMutablePointer<Int> {
    try allocate(bytes: 8 * count).initializeMemory(as: Int.self, repeating: 0, count: count)
  }

  /// - Returns: false for `SQL_NO_DATA`.
  @discardableResult
  func check(_ status: Int16) throws -> Bool {
    do { return try library.check(status, .statement, handle) } catch let error as KernelError {
      guard link.mayReconnect else { throw error }
      // The class 08 of SQLSTATE has the errors of connections. A server that is down has only MySQL's own codes.
      let (state, _, code): (String, String, Int32) = library.diagnosis(.statement, handle)
      if state.hasPrefix("08") || [2002, 2003, 2005].contains(code) { link.loss = error }
      throw error
    }
  }

  /// The SQL type of the first column of a query, which does not run.
  func firstType(of query: String) throws -> Int16 {
    try check(library.prepare(handle, query, Int32(ODBCLibrary.terminated)))
    var (code, digits, nullable): (Int16, Int16, Int16) = (0, 0, 0)
    var size: Int = 0
    _ = try ODBCLibrary.string { try check(library.describe(handle, 1, $0, $1, $2, &code, &size, &digits, &nullable)) }
    return code
  }

  /// Sets `SQL_ATTR_CURSOR_TYPE` to `SQL_CURSOR_STATIC`.
  func holdResult() throws { try check(library.setStatement(handle, 6, 3, 0)) }

  func execute(_ sql: String) throws {
    isCompound = link.takesAsOneStatement(sql)
    try send(sql)
    if link.wasInBlock { link.wasInBlock = try columnCount() > 0 }
    try noteUnreadRows()
  }

  /// MariaDB's driver 3.1 sends the two commands of a direct query together, and crashes or hangs if it reconnects
  /// then. A preparation alone is safe, and keeps `row_count()` and the warnings, which a ping would not.
  private func send(_ sql: String) throws {
    let length: Int32 = Int32(ODBCLibrary.terminated)
    if link.mayReconnect {
      guard StatementWords(sql, .mysql).statements.count > 1 else {
        try check(library.prepare(handle, sql, length))
        try check(library.execute(handle))
        return
      }
      // A later statement may need the table of an earlier one, so a batch cannot be prepared.
      let probe: ODBCStatement = try ODBCStatement(link)
      try probe.check(library.prepare(probe.handle, "select 1", length))
      withExtendedLifetime(probe) {}
    }
    try check(library.executeText(handle, sql, length))
  }

  /// A result with a count of rows has no unread ones. For a count of 0, the probe gives the same `row_count()`.
  private func noteUnreadRows() throws {
    guard link.expectsRows else { return }
    var count: Int = 0
    let hasColumns: Bool = try columnCount() > 0
    if !hasColumns { try check(library.countRows(handle, &count)) }
    link.mayHaveUnreadRows = !hasColumns && count <= 0
  }

  func columnCount() throws -> Int16 {
    var count: Int16 = 0
    try check(library.countColumns(handle, &count))
    return count
  }

  /// Moves to the next result; false if there is none.
  func nextResult() throws -> Bool {
    // The results of one statement end with one that has no columns. MariaDB's driver 3.1 would go on to the next part
    // of a compound statement, for which it has no handle, and crash.
    if isCompound, try columnCount() == 0 { return false }
    guard try check(library.nextResult(handle)) else { return false }
    if link.mayHaveUnreadRows { try noteUnreadRows() }
    return true
  }

  /// Runs a procedure or several statements to their end, and returns the number of further results with columns.
  @discardableResult
  func skipLaterResults() throws -> Int {
    var count: Int = 0
    // `SQL_UNBIND`, because the buffers were made for other columns.
    try check(library.reset(handle, 2))
    while try nextResult() {
      guard try columnCount() > 0 else { continue }
      count += 1
      // An error may come in the place of any row.
      while try check(library.fetch(handle)) {}
    }
    return count
  }
}
