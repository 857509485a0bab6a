import Synchronization
import WeirHost
import WeirTables

/// Writes a table to another database in one transaction. Values are parameters, and never a part of the SQL.
final class ODBCAppend: @unchecked Sendable {
  // Unchecked: the snapshot is immutable.
  /// Set by the session when it stops waiting, so that nothing is committed after that.
  let isCancelled: Atomic<Bool> = Atomic(false)
  private let link: ODBCLink
  private let rows: TableSnapshot
  private let table: String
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

  /// Returns the columns of the table in the database; none if it had to be created.
  func openTable(creates: Bool) throws -> [ForeignColumn] {
    do { return try ODBCResult("select * from \(table) where 1 = 0", needsTypes: true, link).columns } catch
      where creates
    {
      // Drivers have no common code for a missing table. Any other cause makes this statement fail too.
      try link.execute("create table \(table) (\(definitions.joined(separator: ", ")))\(link.dialect.tableOptions)")
      return []
    }
  }

  /// - Parameter present: the result of `openTable`.
  func write(into present: [ForeignColumn]) throws {
    // MySQL's `insert ignore` would also cut long strings and clamp numbers, without an error.
    let column: String = link.dialect.quoted(present.first?.name ?? rows.names[0])
    let skipping: String =
      link.dialect == .mysql ? " on duplicate key update \(column) = \(column)" : " on conflict do nothing"
    let conflict: String = ignoresDuplicates ? skipping : ""
    // Older versions of SQLite take 999 parameters, and Oracle takes one row.
    let step: Int = [.oracle, .standard].contains(link.dialect) ? 1 : max(1, 999 / rows.columns.count)
    let whole: Int = rows.rowCount - rows.rowCount % step
    try link.inTransaction {
      try insert(0..<whole, step: step, conflict: conflict)
      try insert(whole..<rows.rowCount, step: rows.rowCount - whole, conflict: conflict)
    }
  }

  /// Runs one prepared statement for each `step` rows.
  private func insert(_ range: Range<Int>, step: Int, conflict: String) throws {
    guard !range.isEmpty else { return }
    let width: Int = rows.columns.count
    let tuple: String = "(?\(String(repeating: ",?", count: width - 1)))"
    let sql: String =
      "insert into \(table) values \(tuple)\(String(repeating: "," + tuple, count: step - 1))\(conflict)"
    let statement: ODBCStatement = try ODBCStatement(link)
    let lengths: UnsafeMutablePointer<Int> = try statement.allocateLengths(step * width)
    try statement.check(link.library.prepare(statement.handle, sql, Int32(ODBCLibrary.terminated)))
    for first in stride(from: range.lowerBound, to: range.upperBound, by: step) {
      let values: [ForeignValues] = try rows.columns.map { try encoded($0.slice(first, step)) }
      defer { withExtendedLifetime(values) {} }
      for index in 0..<step * width {
        let bytes: TextBytes = values[index % width][index / width]
        let (type, code): (ODBCLibrary.CType, Int16) = Self.types(for: rows.columns[index % width].type)
        lengths[index] = bytes.isEmpty ? ODBCLibrary.nullLength : bytes.count
        try statement.check(
          link.library.bindParameter(
            statement.handle, UInt16(index + 1), 1, type.rawValue, code, max(bytes.count, 1), 0, bytes.baseAddress,
            bytes.count, lengths + index))
      }
      try statement.check(link.library.execute(statement.handle))
      if isCancelled.load(ordering: .relaxed) { throw Interruption.error }
    }
  }

  /// The C type of a parameter, with `SQL_BIGINT`, `SQL_DOUBLE`, `SQL_VARBINARY` or `SQL_VARCHAR`.
  private static func types(for type: ElementType) -> (ODBCLibrary.CType, Int16) {
    switch type {
    case .bool, .short, .int, .long: (.long, -5)
    case .float, .double: (.double, 8)
    case .blob: (.binary, -3)
    default: (.text, 12)
    }
  }

  private func encoded(_ column: Vector) throws -> ForeignValues {
    // This padding keeps numbers aligned.
    var values: ForeignValues = try ForeignValues(padding: 8)
    let finer: ElementType? =
      column.type == .month ? .date : column.type == .minute ? .second : column.type == .dateHour ? .timestamp : nil
    let source: Vector = try finer.map { try column.cast(to: $0) } ?? column
    for row in 0..<source.count {
      let cell: Cell = source.cell(at: row)
      switch Self.types(for: source.type).0 {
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
      default:
        var bytes: [UInt8] = ForeignBytes.bytes(of: source.text(at: row))
        if source.type.hasDate {
          let end: Int = bytes.firstIndex(of: UInt8(ascii: "T")) ?? bytes.count
          for index in 0..<end where bytes[index] == UInt8(ascii: ".") { bytes[index] = UInt8(ascii: "-") }
          if end < bytes.count { bytes[end] = UInt8(ascii: " ") }
        }
        let surplus: Int = source.type.nanosecondsPerUnit == 1 ? 9 - link.dialect.fractionDigits : 0
        try values.append(bytes, count: max(bytes.count - surplus, 0))
      }
    }
    return values
  }
}
