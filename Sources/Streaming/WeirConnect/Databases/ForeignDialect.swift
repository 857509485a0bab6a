import WeirHost
import WeirTables

/// The SQL of another database, as far as names and new tables need it.
enum ForeignDialect: String, CaseIterable {
  case mysql, postgresql, sqlite, sqlserver, oracle, clickhouse, standard

  /// Recognises a name such as "Microsoft SQL Server".
  init?(product: String) {
    let name: String = product.lowercased().filter(\.isLetter).replacing("mariadb", with: "mysql")
    guard let known = Self.allCases.dropLast().first(where: { name.contains($0.rawValue) }) else { return nil }
    self = known
  }

  /// Quotes a name. A plain word first gets the case that the database would give it without quotes.
  func quoted(_ name: String, keepsCase: Bool = false) -> String {
    let folds: Bool = !keepsCase && name.allSatisfy { $0.isLetter || $0.isNumber || $0 == "_" }
    let mark: UInt8 = UInt8(ascii: self == .mysql ? "`" : "\"")
    var bytes: [UInt8] = [mark]
    for byte in name.utf8 {
      if byte == mark || self == .clickhouse && byte == UInt8(ascii: "\\") { bytes.append(byte) }
      let changes: Bool = folds && (self == .postgresql && byte &- 65 < 26 || self == .oracle && byte &- 97 < 26)
      bytes.append(changes ? byte ^ 0x20 : byte)
    }
    return String(decoding: bytes + [mark], as: UTF8.self)
  }

  /// Quotes the parts of `schema.table`. A part that has quotes already keeps its case and its dots.
  func quoted(table: String) -> String { quotedParts(of: table).joined(separator: ".") }

  private func quotedParts(of table: String) -> [String] {
    let dot: UInt8 = UInt8(ascii: ".")
    var rest: ArraySlice<UInt8> = Array(table.utf8)[...]
    var parts: [String] = []
    while let first = rest.first {
      let mark: UInt8? = first == UInt8(ascii: "[") ? UInt8(ascii: "]") : "\"`".utf8.contains(first) ? first : nil
      let end: Int? = rest.indices.dropFirst().first { rest[$0] == mark && (rest[($0 + 1)...].first ?? dot) == dot }
      let part: ArraySlice<UInt8> = end.map { rest[..<$0].dropFirst() } ?? rest.prefix { $0 != dot }
      parts.append(quoted(String(decoding: part, as: UTF8.self), keepsCase: end != nil))
      rest = rest.dropFirst(part.count + (end == nil ? 1 : 3))
    }
    return parts
  }

  /// A statement whose rows have the name of each column of a table, and after it the declared type.
  /// - Returns: also the position of the name.
  func typeListing(of table: String) -> (sql: String, position: Int) {
    let parts: [String] = quotedParts(of: table)
    let name: String = parts.joined(separator: ".")
    if self == .mysql { return ("show columns from \(name)", 0) }
    if self == .sqlite {
      return ("pragma \(parts.dropLast().map { $0 + "." }.joined())table_info(\(parts.last ?? ""))", 1)
    }
    let hex: String = name.utf8.map { "\\x" + ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
    return (
      "select attname, format_type(atttypid, atttypmod) from pg_attribute where attrelid = E'\(hex)'::regclass", 0
    )
  }

  /// The digits that the database keeps of a fraction of a second.
  var fractionDigits: Int { self == .mysql || self == .postgresql ? 6 : self == .sqlserver ? 7 : 9 }

  /// The type of a new column; nil when the values cannot be written.
  /// - Source: DolphinDB documentation, the plug-in ODBC. Weir's types also keep long strings and fractions of seconds.
  func typeName(of column: Vector) -> String? {
    let unit: Int64 = column.type.nanosecondsPerUnit
    let fraction: String = self == .sqlite ? "" : "(\(unit == 1 ? fractionDigits : unit == 1_000_000 ? 3 : 0))"
    // A TINYINT is a CHAR too, and a character column cannot hold most of its values.
    let isNumber: (Int) -> Bool = { !column.isNull(at: $0) && !(32...126).contains(column.cell(at: $0).rawInteger) }
    if column.rowType == .char, (0..<column.count).contains(where: isNumber) { return "smallint" }
    return switch (column.rowType, self) {
    case (.bool, .postgresql), (.bool, .clickhouse): "boolean"
    case (.bool, .oracle), (.char, _): "char(1)"
    case (.bool, _): "bit"
    case (.short, _): "smallint"
    case (.int, _): "int"
    case (.long, _): self == .oracle ? "number(19)" : "bigint"
    case (.float, _): self == .sqlserver ? "float(24)" : "float"
    case (.double, _): self == .oracle ? "binary_double" : "double precision"
    case (.date, _), (.month, _): "date"
    case (let type, _) where type.isTimeOfDay: "time" + fraction
    case (let type, .sqlserver) where type.hasDate: "datetime2" + fraction
    case (let type, .clickhouse) where type.hasDate: "datetime64" + fraction
    case (let type, _) where type.hasDate: (self == .mysql || self == .sqlite ? "datetime" : "timestamp") + fraction
    // SQLite would round a decimal to a double.
    case (let type, .sqlite) where type.isDecimal: "text"
    case (let type, _) where type.isDecimal: "decimal(38, \(column.scale))"
    case (.string, .postgresql), (.string, .sqlite): "text"
    case (.string, .mysql): "longtext"
    case (.string, _), (.symbol, _), (.uuid, _), (.ipAddress, _), (.int128, _): "varchar(255)"
    case (.blob, .postgresql): "bytea"
    case (.blob, .sqlserver): "varbinary(max)"
    case (.blob, _): self == .mysql ? "longblob" : "blob"
    default: nil
    }
  }

  var tableOptions: String { self == .mysql ? " default charset=utf8mb4" : self == .clickhouse ? " engine=Log" : "" }
}
