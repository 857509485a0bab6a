import Synchronization
import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirTables

/// Writes a table to another database atomically. Values are parameters, and never a part of the SQL.
///
/// `openTable` and `write` run on the link's thread. Between them, the session checks the values.
final class ODBCAppend: @unchecked Sendable {
  // Unchecked: the session waits for each step on the link's thread, and changes nothing after it has stopped waiting.
  /// Set by the session when it stops waiting, so that nothing is committed after that.
  let isCancelled: Atomic<Bool> = Atomic(false)
  private let link: ODBCLink
  private var rows: TableSnapshot
  private let name: String
  private let table: String
  /// The columns of the table in the database. After `prepareColumns` there is one for each of `columns`, or fewer.
  private var targets: [ODBCTarget] = []
  /// The values to send, with times in the zone in which the database takes them.
  private var columns: [Vector] = []
  /// The columns whose times are sent in UTC, with that offset.
  private var utcColumns: Set<Int> = []
  /// The names of the targets in parentheses; empty when they are filled by position.
  private var columnList: String = ""
  private var isInTransaction: Bool = false
  private let definitions: [String]
  private let ignoresDuplicates: Bool

  init(_ rows: TableSnapshot, to name: String, ignoresDuplicates: Bool, _ link: ODBCLink) throws {
    let dialect: ForeignDialect = link.dialect
    guard !ignoresDuplicates || [.mysql, .postgresql, .sqlite].contains(dialect) else {
      throw KernelError.unsupported("`ignoreDuplicates` needs MySQL, MariaDB, PostgreSQL or SQLite")
    }
    guard (1...32_767).contains(rows.columns.count) else {
      throw KernelError.value("the table must have 1 to 32767 columns, got \(rows.columns.count)")
    }
    self.link = link
    self.rows = rows
    self.name = name
    self.ignoresDuplicates = ignoresDuplicates
    table = dialect.quoted(table: name)
    definitions = try zip(rows.names, rows.columns).map { name, column in
      guard let type = dialect.typeName(of: column) else {
        throw KernelError.value("SQL has no type for the column `\(name)`; convert it with `string`, or leave it out")
      }
      if column.type.nanosecondsPerUnit == 1 { try Self.reportTruncation(of: column, name, dialect.fractionDigits) }
      return "\(dialect.quoted(name)) \(type)"
    }
  }

  private static func reportTruncation(of column: Vector, _ name: String, _ digits: Int) throws {
    let unit: Int64 = (digits..<9).reduce(1) { unit, _ in unit * 10 }
    let times: UnsafeMutablePointer<Int64> = column.pointer(Int64.self)
    var finer: ForeignDecoder.Rows = ForeignDecoder.Rows()
    for row in 0..<column.count where !times[row].isNull && times[row] % unit != 0 { finer.add(row) }
    guard finer.count > 0 else { return }
    try Loss(
      .lostTime, count: finer.count, target: "the column `\(name)`", example: column.text(at: finer.first),
      hint: "the database keeps \(digits) decimal places of a second; `long` keeps all"
    ).report()
  }

  func openTable(creates: Bool) throws {
    try link.renewLostSession()
    try link.checkUncommitted()
    isInTransaction = try link.isInTransaction()
    do { try describeTable() } catch  where creates {
      guard !isInTransaction || link.product != .mysql else {
        throw KernelError(
          refusing: .openTransaction,
          "the creation of \(table) would commit the open transaction: \(ScriptError(error, at: .none).text)",
          spelling: "create the table before `begin`")
      }
      // Drivers have no common code for a missing table. Any other cause makes this statement fail too.
      try link.run("create table \(table) (\(definitions.joined(separator: ", ")))\(link.dialect.tableOptions)")
      try describeTable()
    }
  }

  private func describeTable() throws {
    var result: ODBCResult? = try ODBCResult("select * from \(table) where 1 = 0", needsTypes: true, link)
    let described: [(ForeignColumn, ODBCResult.Description)] = Array(
      zip(result?.columns ?? [], result?.descriptions ?? []))
    // A link has one open result at a time.
    result = nil
    let (sql, position): (String, Int) = link.product.typeListing(of: name)
    let isAmbiguous: Bool = described.contains { ODBCTarget.isAmbiguous($1, link.product) }
    let listed: [[String]] = isAmbiguous ? try link.answer(to: sql).filter { $0.count > position + 1 } : []
    targets = described.map { column, description in
      let declared: String? = listed.first { $0[position] == column.name }?[position + 1]
      return ODBCTarget(column, description, declared: declared, link.product)
    }
    // SQLite neither lists a generated column nor counts it in an `insert`.
    let stored: [ODBCTarget] = targets.filter { target in listed.contains { $0[position] == target.column.name } }
    if link.product == .sqlite, !listed.isEmpty, stored.count == listed.count { targets = stored }
  }

  /// Matches the columns with their targets, converts their times, and refuses values that would change.
  func prepareColumns(_ call: borrowing Call) throws {
    try matchColumns(call)
    rows.columns = try Misfits.converting(rows.columns) { given in
      for (target, values) in zip(targets, given) { try target.refuseChanges(in: try Self.sendable(values)) }
      return given
    }
    rows.rowCount = rows.columns[0].count
    for (index, given) in rows.columns.enumerated() {
      columns.append(try Self.sendable(given))
      guard index < targets.count else { continue }
      if let zone = targets[index].column.zone, given.type.hasDate { try convertTimes(at: index, for: zone, call) }
      let isOther: (Int) -> Bool = { !given.isNull(at: $0) && !(48...57).contains(given.cell(at: $0).rawInteger) }
      guard given.type == .char, targets[index].isNumeric, !(0..<given.count).allSatisfy(given.isNull),
        !(0..<given.count).contains(where: isOther)
      else { continue }
      try call.warn(
        .digitCharacters, "the CHAR column `\(rows.names[index])` has only digits, and the database gets their codes",
        hint: "'7' is stored as 55; write `short(x)` for that, or `short(x) - 48` for 7", subject: rows.names[index])
    }
  }

  /// The values in a type that SQL has.
  private static func sendable(_ values: Vector) throws -> Vector {
    let finer: ElementType? = [.month: .date, .minute: .second, .dateHour: .timestamp][values.type]
    return try finer.map { try values.cast(to: $0) } ?? values
  }

  /// Columns go by position. If there are fewer than in the table, and it has all their names, they go by name.
  private func matchColumns(_ call: borrowing Call) throws {
    let names: [String] = targets.map(\.column.name)
    guard rows.names.count < names.count else {
      return try call.session.checkColumnOrder(rows.names, into: names, at: call.span)
    }
    let places: [Int] = rows.names.compactMap { name in
      names.firstIndex(of: name) ?? names.firstIndex { $0.lowercased() == name.lowercased() }
    }
    if Set(places).count == rows.names.count {
      targets = places.map { targets[$0] }
      columnList = " (\(places.map { link.dialect.quoted(names[$0], keepsCase: true) }.joined(separator: ",")))"
    } else {
      throw KernelError(
        refusing: .fewerColumns, "the rows have only \(rows.names.count) of the \(names.count) columns of \(table)",
        spelling: "give all columns the names of their targets")
    }
  }

  /// Makes a column for instants get those that the session's clocks mean.
  private func convertTimes(at index: Int, for own: ForeignZone, _ call: borrowing Call) throws {
    guard !own.isSetByScript || own.rules != nil else { return }
    let session: SessionContext = call.session
    let source: TimeZone = session.zone.adopt((own.isSetByScript ? own.rules : nil) ?? session.host.clock.localZone)
    let sendsUTC: Bool = link.product == .postgresql
    let name: String = targets[index].column.name
    guard let target = sendsUTC ? TimeZone.utc : own.rules else {
      return try call.warn(
        .lostZone, "the column `\(name)` takes the times in the connection's zone '\(own.name)', not in \(source.name)",
        hint: "its offset is unknown, so give the database a zone by name or offset", subject: name)
    }
    let times: Vector = columns[index].type.isDateTime ? columns[index] : try columns[index].cast(to: .timestamp)
    var shift: ZoneShift = ZoneShift(from: source, to: target)
    let units: Int64 = 1_000_000_000 / times.type.nanosecondsPerUnit
    for row in 0..<times.count where !times.isNull(at: row) {
      let seconds: Int64 = TemporalConversion.floorDivide(times.cell(at: row).rawInteger, units)
      _ = shift.shifted(seconds, from: source, isExport: true)
    }
    try shift.warn(of: name, call.session, at: call.span)
    // A DATETIME ends in 2038, perhaps before the converted time.
    let wide: Vector = times.type == .datetime ? try times.cast(to: .timestamp) : times
    columns[index] = try ZoneConversion.convert(wide, from: source, to: target)
    if sendsUTC { utcColumns.insert(index) }
  }

  func noteUncommitted(_ call: borrowing Call) {
    if isInTransaction, rows.rowCount > 0 { link.uncommitted.add(rows.rowCount, by: call) }
  }

  func write() throws {
    // MySQL's `insert ignore` would also cut long strings and clamp numbers, without an error.
    let column: String = link.dialect.quoted(targets.first?.column.name ?? rows.names[0])
    let skipping: String =
      link.dialect == .mysql ? " on duplicate key update \(column) = \(column)" : " on conflict do nothing"
    let conflict: String = ignoresDuplicates ? skipping : ""
    // Older versions of SQLite take 999 parameters, and Oracle takes one row.
    let step: Int = [.oracle, .standard].contains(link.dialect) ? 1 : max(1, 999 / rows.columns.count)
    let whole: Int = rows.rowCount - rows.rowCount % step
    guard rows.rowCount > 0 else { return }
    guard columns.count <= targets.count else {
      throw KernelError.value("the rows have \(columns.count) columns, but the table \(table) has \(targets.count)")
    }
    func insertAll() throws {
      try insert(0..<whole, step: step, conflict: conflict)
      try insert(whole..<rows.rowCount, step: rows.rowCount - whole, conflict: conflict)
    }
    try isInTransaction ? link.inSavepoint(on: table, insertAll) : link.inTransaction(on: table, insertAll)
  }

  /// Runs one prepared statement for each `step` rows.
  private func insert(_ range: Range<Int>, step: Int, conflict: String) throws {
    guard !range.isEmpty else { return }
    let width: Int = rows.columns.count
    let tuple: String = "(?\(String(repeating: ",?", count: width - 1)))"
    let sql: String =
      "insert into \(table)\(columnList) values \(tuple)\(String(repeating: "," + tuple, count: step - 1))\(conflict)"
    let statement: ODBCStatement = try ODBCStatement(link)
    let lengths: UnsafeMutablePointer<Int> = try statement.allocateLengths(step * width)
    try statement.check(link.library.prepare(statement.handle, sql, Int32(ODBCLibrary.terminated)))
    let forms: [ODBCLibrary.CType] = zip(targets, columns).map { $0.form(of: $1.type) }
    for first in stride(from: range.lowerBound, to: range.upperBound, by: step) {
      let values: [ForeignValues] = try (0..<width).map { try encoded(columns[$0].slice(first, step), for: $0) }
      defer { withExtendedLifetime(values) {} }
      for index in 0..<step * width {
        let bytes: TextBytes = values[index % width][index / width]
        let type: ODBCLibrary.CType = forms[index % width]
        // `SQL_BIGINT`, `SQL_DOUBLE`, `SQL_VARBINARY`, `SQL_VARCHAR`
        let code: Int16 = type == .long ? -5 : type == .double ? 8 : type == .binary ? -3 : 12
        lengths[index] = bytes.isEmpty ? ODBCLibrary.nullLength : bytes.count
        try statement.check(
          link.library.bindParameter(
            statement.handle, UInt16(index + 1), 1, type.rawValue, code, max(bytes.count, 1), 0, bytes.baseAddress,
            bytes.count, lengths + index))
      }
      try statement.check(link.library.execute(statement.handle))
      if isCancelled.load(ordering: .relaxed) { throw Interruption.error }
      // Outside its strict mode, MySQL clamps numbers and cuts strings. Its notes are about rounding.
      guard link.product == .mysql,
        let warning = try link.answer(to: "show warnings").first(where: { $0[0] == "Warning" })
      else { continue }
      throw KernelError(
        refusing: .changedValue, "the database changes a value: \(warning.last ?? "")",
        spelling: "choose another type there, or convert the values first")
    }
  }

  private func encoded(_ source: Vector, for index: Int) throws -> ForeignValues {
    // This padding keeps numbers aligned.
    var values: ForeignValues = try ForeignValues(padding: 8)
    let form: ODBCLibrary.CType = targets[index].form(of: source.type)
    let offset: [UInt8] = utcColumns.contains(index) ? Array("+00".utf8) : []
    for row in 0..<source.count {
      let cell: Cell = source.cell(at: row)
      switch form {
      case _ where cell.isNull: try values.append(nil, count: 0)
      case .long:
        var number: Int64 = cell.rawInteger
        try values.append(&number, count: 8)
      case .double:
        // DolphinDB writes six decimal places, so 2.1f arrives as 2.1. A FLOAT that needs more keeps them.
        var number: Double = cell.rawDouble
        let rounded: Double = (number * 1e6).rounded() / 1e6
        if source.type == .float, Float(rounded) == Float(number) { number = rounded }
        try values.append(&number, count: 8)
      case .text where source.type == .char && targets[index].takesLetters && (0...1).contains(cell.rawInteger):
        try values.append([UInt8(ascii: "0") + UInt8(cell.rawInteger)], count: 1)
      case .binary where source.type == .char:
        try values.append([UInt8(truncatingIfNeeded: cell.rawInteger)], count: 1)
      default:
        let text: String =
          source.type.isFloating ? targets[index].text(of: cell.rawDouble, source.type) : source.text(at: row)
        var bytes: [UInt8] = ForeignBytes.bytes(of: text)
        if source.type.hasDate {
          let end: Int = bytes.firstIndex(of: UInt8(ascii: "T")) ?? bytes.count
          for index in 0..<end where bytes[index] == UInt8(ascii: ".") { bytes[index] = UInt8(ascii: "-") }
          if end < bytes.count { bytes[end] = UInt8(ascii: " ") }
        }
        let surplus: Int = source.type.nanosecondsPerUnit == 1 ? 9 - link.dialect.fractionDigits : 0
        bytes.removeLast(min(surplus, bytes.count))
        bytes += offset
        try values.append(bytes, count: bytes.count)
      }
    }
    return values
  }
}
