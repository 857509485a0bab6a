import WeirHost
import WeirTables

/// The rows of an ODBC query. The driver writes blocks of them into one array for each column.
///
/// Most values come as text, because drivers wrap integers and drop fractions of seconds when they convert them.
final class ODBCResult {
  private struct Binding {
    let type: ODBCLibrary.CType
    /// The bytes for each row.
    let width: Int
    let values: UnsafeMutableRawPointer
    let lengths: UnsafeMutablePointer<Int>

    var isFixed: Bool { type == .double || type == .timestamp }
    /// The longest value that fits; text needs a zero byte.
    var lengthMax: Int { type == .text ? width - 1 : width }
  }

  /// A column as the driver describes it.
  struct Description {
    let code: Int16
    let size: Int
    let digits: Int
    /// Empty where it is not needed, because PostgreSQL's driver asks the server for it.
    let typeName: String
  }

  var columns: [ForeignColumn] = []
  private(set) var descriptions: [Description] = []
  /// The statement that fetches more rows after a result of so many.
  var paging: (statement: String, rows: Int)?
  private var pageRowCount: Int = 0
  private let statement: ODBCStatement
  private let library: ODBCLibrary
  private let product: ForeignDialect
  private let rereadsBoundColumns: Bool
  private let sqliteValues: SQLiteValues?
  /// The bytes that each column needs as text; nil when its values may be longer than `widthMax`.
  private var widths: [Int?] = []
  private var bindings: [Binding] = []
  /// The columns of MySQL's `float` that are read as strings, which the driver writes with six digits.
  private var floatTexts: [Int] = []
  private var isBound: Bool = false
  private var blockRows: Int = 1
  private let fetchedCount: UnsafeMutablePointer<Int>
  private let statuses: UnsafeMutablePointer<UInt16>
  /// The rows of the block that no batch has taken yet.
  private var unread: Range<Int> = 0..<0
  private var isAtEnd: Bool = false

  private static let widthMax: Int = 4096
  /// It divides the rows of a page of `PostgreSQLCursor`.
  private static let blockRowsMax: Int = 250

  init(_ sql: String, needsTypes: Bool, _ link: ODBCLink) throws {
    statement = try ODBCStatement(link)
    library = link.library
    product = link.product
    rereadsBoundColumns = link.rereadsBoundColumns
    sqliteValues = link.sqliteValues
    fetchedCount = try statement.allocateLengths(1)
    statuses = try statement.allocate(bytes: 2 * Self.blockRowsMax)
      .initializeMemory(as: UInt16.self, repeating: 0, count: Self.blockRowsMax)
    // SQLite's driver knows the types of expressions only when it holds the result.
    if product == .sqlite, needsTypes { try statement.holdResult() }
    try statement.execute(sql)
    var count: Int16
    repeat {
      count = try statement.columnCount()
    } while try count == 0 && statement.nextResult()
    for index in 0..<count { try describe(UInt16(index) + 1) }
    let zoned: [Int] = columns.indices.filter {
      descriptions[$0].typeName == (product == .mysql ? "timestamp" : "timestamptz") && product != .sqlite
    }
    guard !zoned.isEmpty else { return }
    let zone: ForeignZone = try link.currentZone()
    for index in zoned { columns[index].zone = zone }
  }

  /// - Source: the types are those of DolphinDB's plug-in, and the numbers those of `sql.h` and `sqlext.h`.
  private func describe(_ number: UInt16) throws {
    var code: Int16 = 0
    var size: Int = 0
    var digits: Int16 = 0
    var nullable: Int16 = 0
    var unsigned: Int = 0
    let name: String = try ODBCLibrary.string {
      try statement.check(library.describe(statement.handle, number, $0, $1, $2, &code, &size, &digits, &nullable))
    }
    if product != .sqlite {
      try statement.check(library.attribute(statement.handle, number, 8, nil, 0, nil, &unsigned))
    }
    var typeName: String = ""
    if product == .sqlite || product == .mysql || product == .postgresql && code == 93 {
      // `SQL_DESC_TYPE_NAME`
      typeName = try ODBCLibrary.string {
        try statement.check(library.attribute(statement.handle, number, 14, $0, $1, $2, nil))
      }.lowercased()
    }
    // SQLite's driver takes a decimal for a string.
    if product == .sqlite, ["decimal", "dec"].contains(typeName.prefix(while: \.isLetter)) { code = 3 }
    descriptions.append(Description(code: code, size: size, digits: Int(digits), typeName: typeName))
    // These two drivers get numbers as text, which is better parsed on the session's thread.
    let floating: ForeignColumn.Layout = product == .sqlite || product == .postgresql ? .text : .double
    // These two drivers would turn an invalid timestamp, such as 0000-00-00, into a null that nobody counts.
    let timestamp: ForeignColumn.Layout = product == .sqlite || product == .mysql ? .text : .timestamp
    let (type, layout): (ElementType, ForeignColumn.Layout) =
      switch code {
      case -7: (.bool, product == .mysql ? .bits : .text)
      case -6: (.short, .text)
      case 5: (unsigned == 1 ? .int : .short, .text)
      case 4: (unsigned == 1 ? .long : .int, .text)
      case -5: (.long, .text)
      case 7: (.float, floating)
      case 6, 8: (.double, floating)
      case 2, 3: (.double, .text)
      case 9, 91: (.date, .text)
      case 10, 92: (.second, .text)
      case 11, 93: (.nanotimestamp, timestamp)
      case 1 where size == 1, -8 where size == 1: (.char, .character)
      case -4, -3, -2: (.string, .binary)
      default: (.string, .text)
      }
    var column: ForeignColumn = ForeignColumn(name, type, layout: layout)
    // A DOUBLE keeps any 15 digits.
    column.isGuess = product == .sqlite || layout == .character || (code == 2 || code == 3) && !(1...15).contains(size)
    column.isExact = code == 2 || code == 3 || product == .sqlite && type == .double
    columns.append(column)
    widths.append(type != .string ? 80 : (1..<Self.widthMax / 4).contains(size) ? 4 * size + 4 : nil)
  }

  private func allocate(for columns: [ForeignColumn]) throws {
    // Only PostgreSQL's driver can go back to a long value within a block, and SQLite ignores declared lengths.
    if product == .postgresql || product != .sqlite && !widths.contains(nil) { blockRows = Self.blockRowsMax }
    if product == .mysql, rereadsBoundColumns {
      floatTexts = columns.indices.filter { self.columns[$0].declared == .float && columns[$0].layout == .text }
    }
    if !floatTexts.isEmpty { blockRows = 1 }
    bindings = try zip(columns, widths).map { column, textWidth in
      let (type, width): (ODBCLibrary.CType, Int) =
        switch column.layout {
        case .double: (.double, 8)
        case .timestamp: (.timestamp, 16)
        case .binary, .bits: (.binary, textWidth ?? 1000)
        case .text, .character: (.text, textWidth ?? 1000)
        }
      return Binding(
        type: type, width: width, values: try statement.allocate(bytes: width * blockRows),
        lengths: try statement.allocateLengths(blockRows))
    }
    if blockRows > 1 || rereadsBoundColumns { try bind() }
  }

  private func bind() throws {
    // `SQL_ATTR_ROW_ARRAY_SIZE`, `SQL_ATTR_ROWS_FETCHED_PTR`, `SQL_ATTR_ROW_STATUS_PTR`
    let options: [(Int32, Int)] = [
      (27, blockRows), (26, Int(bitPattern: fetchedCount)), (25, Int(bitPattern: statuses)),
    ]
    for (option, value) in options { try statement.check(library.setStatement(statement.handle, option, value, 0)) }
    for (number, bound) in zip(UInt16(1)..., bindings) {
      try statement.check(
        library.bindColumn(statement.handle, number, bound.type.rawValue, bound.values, bound.width, bound.lengths))
    }
    isBound = true
  }

  private func fetchBlock() throws {
    isAtEnd = try !statement.check(library.fetch(statement.handle))
    if isAtEnd, let paging, pageRowCount == paging.rows {
      // `SQL_CLOSE` keeps the bindings.
      try statement.check(library.reset(statement.handle, 0))
      try statement.execute(paging.statement)
      pageRowCount = 0
      isAtEnd = try !statement.check(library.fetch(statement.handle))
    }
    unread = 0..<(isAtEnd ? 0 : isBound ? min(fetchedCount.pointee, blockRows) : 1)
    pageRowCount += unread.count
    // An error in one row (`SQL_ROW_ERROR`) is only a warning for its block.
    for row in unread where statuses[row] == 5 { try statement.check(-1) }
  }

  func fetch(into batch: ForeignBatch) throws {
    if bindings.isEmpty { try allocate(for: batch.columns) }
    while !isAtEnd, case let room = batch.room, room > 0 {
      if unread.isEmpty { try fetchBlock() }
      let rows: Range<Int> = unread.prefix(room)
      try copy(rows, to: &batch.values)
      // A block of SQLite has one row.
      if !rows.isEmpty { try sqliteValues?.restore(row: pageRowCount - 1, in: batch) }
      if !rows.isEmpty { try restoreFloats(in: batch) }
      unread = rows.upperBound..<unread.upperBound
    }
    batch.isLast = isAtEnd
    if isAtEnd { batch.skippedResults = try statement.skipLaterResults() }
  }

  /// Gives the floats of the last row all their digits.
  /// - Precondition: a block has one row, unless `floatTexts` is empty.
  private func restoreFloats(in batch: ForeignBatch) throws {
    for index in floatTexts where bindings[index].lengths[0] != ODBCLibrary.nullLength {
      var number: Double = 0
      var length: Int = 0
      try statement.check(
        library.getData(statement.handle, UInt16(index + 1), ODBCLibrary.CType.double.rawValue, &number, 8, &length))
      try batch.values[index].restoreLast(float: number, for: batch.columns[index].type)
    }
  }

  private func copy(_ rows: Range<Int>, to values: inout [ForeignValues]) throws {
    let isBound: Bool = self.isBound
    for (index, bound) in bindings.enumerated() {
      for row in rows {
        let length: Int = bound.isFixed ? bound.width : bound.lengths[row]
        if isBound, bound.lengths[row] == ODBCLibrary.nullLength {
          try values[index].append(nil, count: 0)
        } else if isBound, length >= 0, length <= bound.lengthMax {
          try values[index].append(bound.values + row * bound.width, count: length)
        } else {
          try readValue(row: row, column: index, to: &values[index])
        }
      }
    }
  }

  /// Reads one value of any length, in pieces.
  @inline(never)
  private func readValue(row: Int, column: Int, to values: inout ForeignValues) throws {
    if blockRows > 1 { try statement.check(library.setPosition(statement.handle, row + 1, 0, 0)) }
    let bound: Binding = bindings[column]
    var bytes: [UInt8] = []
    var wanted: Int = max(bound.width, bound.lengths[row])
    while true {
      let piece: Buffer = try Buffer(byteCapacity: wanted + 1)
      defer { withExtendedLifetime(piece) {} }
      var length: Int = 0
      let capacity: Int = bound.type == .text ? wanted + 1 : wanted
      try statement.check(
        library.getData(statement.handle, UInt16(column + 1), bound.type.rawValue, piece.base, capacity, &length))
      guard length != ODBCLibrary.nullLength else { return try values.append(nil, count: 0) }
      if bound.isFixed { length = bound.width }
      // The length is that of the rest, or negative when the driver does not know it.
      let isLast: Bool = (0...wanted).contains(length)
      bytes += UnsafeRawBufferPointer(start: piece.base, count: isLast ? length : wanted)
      if isLast { return try values.append(bytes, count: bytes.count) }
      wanted = max(length, 2 * wanted)
    }
  }
}
