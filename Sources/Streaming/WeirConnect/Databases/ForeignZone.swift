import WeirHost

/// The time zone in which a connection shows and takes the values of columns with a zone. Weir never sets it, because
/// the script's own SQL depends on it.
struct ForeignZone: Sendable {
  let name: String
  /// Nil when the offsets are unknown.
  let rules: TimeZone?
  /// Whether the script has set the zone, and so knows it.
  let isSetByScript: Bool

  static let utc: ForeignZone = ForeignZone(name: "UTC", rules: .utc, isSetByScript: false)
  static let unknown: ForeignZone = ForeignZone(name: "SYSTEM", rules: nil, isSetByScript: false)
  /// The zone after MySQL's `set time_zone`, for which Weir does not ask.
  static let setByScript: ForeignZone = ForeignZone(name: "", rules: nil, isSetByScript: true)
}

extension ForeignZone {
  /// - Parameter rule: a name or a rule of POSIX; by default `name`.
  init(_ name: String, rule: String? = nil, isSetByScript: Bool = false) throws {
    self.name = name
    self.isSetByScript = isSetByScript
    // Paths and these words mean something only on the server's machine.
    let isPortable: Bool = !["SYSTEM", "localtime", ""].contains(name) && !"/:".contains(name.prefix(1))
    rules = isPortable ? try TimeZone.described(by: rule ?? name, on: Host.system.disk) : nil
  }
}

extension DatabaseLink {
  /// The rows of a question about the session; none if the server refuses it, as one that only speaks the protocol of
  /// PostgreSQL or MySQL may. After a lost connection, the next statement fails too.
  func answer(to sql: String) throws -> [[String]] {
    do { return try strings(of: sql) } catch let error as KernelError where error.kind == .io { return [] }
  }

  /// Makes a new connection to MySQL use UTF-8, and returns its zone. A later question would change the answers of
  /// `found_rows()` and `show warnings`.
  func prepareMySQL(keepsEncoding: Bool) throws -> ForeignZone {
    let question: String = "select @@time_zone, @@system_time_zone, @@character_set_client"
    guard let row = try answer(to: question).first, row.count == 3 else { return .unknown }
    if !keepsEncoding, !row[2].hasPrefix("utf8") {
      // MariaDB's ODBC driver refuses `set names`.
      _ = try strings(
        of: "set character_set_client = utf8mb4, character_set_connection = utf8mb4, character_set_results = utf8mb4")
    }
    // The system's zone has only an abbreviation, and GMT may be London in winter.
    if row[0] == "SYSTEM" { return row[1] == "UTC" ? .utc : .unknown }
    guard let sign = row[0].first, "+-".contains(sign) else { return try ForeignZone(row[0]) }
    return try ForeignZone(row[0], rule: "UTC" + (sign == "+" ? "-" : "+") + row[0].dropFirst())
  }
}
