import WeirTables

/// A query in MySQL's binary protocol, which keeps all digits of a `float`. The text protocol sends only six.
///
/// The library converts each value to the string that the text protocol would have.
final class MySQLPreparedQuery {
  private(set) var fields: [MySQLLibrary.Field] = []
  private let library: MySQLLibrary
  private let handle: MySQLLibrary.Handle
  private var buffer: Buffer
  private let length: UnsafeMutablePointer<Int> = .allocate(capacity: 1)
  private let isNull: UnsafeMutablePointer<Bool> = .allocate(capacity: 1)

  /// `MYSQL_NO_DATA`
  private static let noData: Int32 = 100
  /// The library's buffer for a number has 300 bytes, and overflows for a larger one with fixed decimal places.
  private static let convertedMax: Double = 1e255

  /// Prepares a query without running it.
  /// - Returns: nil if the result has no `float`, or if the server cannot prepare the query. The text protocol then
  ///   reports any error.
  init?(withFloats sql: String, _ connection: MySQLLibrary.Handle, _ library: MySQLLibrary) throws {
    self.library = library
    buffer = try Buffer(byteCapacity: 1024)
    handle = library.newStatement(connection)
    guard handle != nil, library.prepare(handle, sql, UInt(sql.utf8.count)) == 0 else { return nil }
    describe()
    guard fields.contains(where: { $0.type == MySQLLibrary.FieldType.float.rawValue }) else { return nil }
  }

  deinit {
    if handle != nil { library.closeStatement(handle) }
    length.deallocate()
    isNull.deallocate()
  }

  /// The last error; nil if the connection has it.
  var failure: (Int32, MySQLLibrary.Text)? {
    let code: Int32 = library.statementErrorCode(handle)
    return code == 0 ? nil : (code, library.statementErrorText(handle))
  }

  private func describe() {
    let result: MySQLLibrary.Handle = library.statementResult(handle)
    fields = library.fields(of: result)
    library.freeResult(result)
  }

  /// - Returns: false after an error.
  func execute() -> Bool {
    guard library.execute(handle) == 0 else { return false }
    describe()
    return true
  }

  /// - Returns: false after an error.
  func fetch(into batch: ForeignBatch) throws -> Bool {
    while batch.room > 0 {
      let status: Int32 = library.fetch(handle)
      batch.isLast = status == Self.noData
      guard status == 0 else { return batch.isLast }
      for index in fields.indices { try copy(index, as: batch.columns[index].type, to: &batch.values[index]) }
    }
    return true
  }

  private func copy(_ column: Int, as type: ElementType, to values: inout ForeignValues) throws {
    let own: MySQLLibrary.FieldType? = MySQLLibrary.FieldType(rawValue: fields[column].type)
    guard own == .float || own == .double else {
      guard let count = try read(column, as: .string) else { return try values.append(nil, count: 0) }
      return try values.append(buffer.base, count: count)
    }
    guard try read(column, as: .double) != nil else { return try values.append(nil, count: 0) }
    let number: Double = buffer.base.load(as: Double.self)
    // The library writes nothing for a `zerofill` number that is wider than its column.
    buffer.base.storeBytes(of: 0, as: UInt8.self)
    let fits: Bool = number.magnitude < Self.convertedMax || !fields[column].hasFixedPlaces
    let count: Int? = fits ? try read(column, as: .string) : nil
    if let count, buffer.base.load(as: UInt8.self) != 0 {
      try values.append(buffer.base, count: count)
    } else {
      let text: String = "\(number)"
      try values.append(text, count: text.utf8.count)
    }
    if own == .float { try values.restoreLast(float: number, for: type) }
  }

  /// Writes a value of the current row into the buffer, and returns its length; nil for null.
  private func read(_ column: Int, as type: MySQLLibrary.FieldType) throws -> Int? {
    while true {
      var bind: MySQLLibrary.Bind = MySQLLibrary.Bind(
        length: length, isNull: isNull, buffer: buffer.base, capacity: buffer.byteCapacity, type: type.rawValue)
      let status: Int32 = library.fetchColumn(handle, &bind, UInt32(column), 0)
      precondition(status == 0, "a row has been fetched")
      if isNull.pointee { return nil }
      if length.pointee < buffer.byteCapacity { return length.pointee }
      buffer = try Buffer(byteCapacity: length.pointee + 1)
    }
  }
}
