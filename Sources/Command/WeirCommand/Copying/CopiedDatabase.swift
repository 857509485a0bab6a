import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirSeries
import WeirServer
import WeirWire

/// The source or the target of a copy, and the queries about its contents.
struct CopiedDatabase {
  struct Options {
    let precision: TimePrecision
    /// Nil if rows never expire.
    let keepMinutes: Int?
    let durationMinutes: Int
    /// Tells the database from an earlier one of its name.
    let created: String
  }

  let location: CopyRequest.Location
  let client: RestClient

  /// The number of tables that one query lists.
  private static let pageLength: Int = 1_000

  init(_ location: CopyRequest.Location, _ session: SessionContext) throws {
    self.location = location
    guard let address = location.address else {
      client = RestClient(beside: session)
      return
    }
    var options = ServerOptions()
    options.passwordFile = location.passwordFile
    let password: String = try options.readPassword(on: session.host.disk) ?? "taosdata"
    client = try RestClient(to: address, as: ServerAccount(user: location.user, password: password))
  }

  /// - Precondition: `CopiedTable.canQuote(table)`.
  func path(_ table: String) -> String {
    precondition(CopiedTable.canQuote(table), "a name stays within its backquotes")
    return "`\(location.database)`.`\(table)`"
  }

  /// - Parameter width: the least number of columns that the answer must have.
  /// - Throws: `.io`.
  @discardableResult
  func run(_ statement: String, width: Int = 1) throws -> [[JSONValue]] {
    do {
      let answer: RestClient.Answer = try client.run(statement)
      guard answer.names.count >= width else { throw RestFailure("the answer has too few columns") }
      return answer.rows
    } catch let failure as RestFailure { throw explained(failure, of: statement) }
  }

  func explained(_ failure: RestFailure, of statement: String) -> KernelError {
    KernelError(.io, "\(location): \(failure.message); the statement began with: \(statement.prefix(120))")
  }

  /// The value of an aggregate; 0 without rows.
  func number(_ query: String) throws -> Int { try run(query).first?[0].number.flatMap { Int($0) } ?? 0 }

  func rowCount(of table: String, where conditions: [String]) throws -> Int {
    try number("select count(*) from \(path(table))\(Self.filter(conditions))")
  }

  static func filter(_ conditions: [String]) -> String {
    conditions.isEmpty ? "" : " where " + conditions.joined(separator: " and ")
  }

  /// Nil if the database does not exist.
  func options() throws -> Options? {
    let query: String =
      "select `precision`, `keep`, `duration`, create_time from information_schema.ins_databases where name = "
    guard let row = try run(query + SQLValues.quoted(location.database), width: 4).first else { return nil }
    guard let precision = row[0].text.flatMap(TimePrecision.init) else {
      throw KernelError(.io, "\(location) has an unknown precision")
    }
    return Options(
      precision: precision, keepMinutes: Self.minutes(row[1]).flatMap { $0 < precision.keepDaysMax * 1440 ? $0 : nil },
      durationMinutes: Self.minutes(row[2]) ?? 14_400, created: row[3].text ?? "")
  }

  /// The last length of a list such as `30d,60d,90d`, rounded up.
  private static func minutes(_ lengths: JSONValue) -> Int? {
    let milliseconds: [Character?: Double] = ["d": 86_400_000, "h": 3_600_000, "m": 60_000, "s": 1_000, "a": 1]
    guard let length = lengths.text?.split(separator: ",").last, let unit = milliseconds[length.last],
      let count = UInt32(length.dropLast())
    else { return nil }
    return Int((Double(count) * unit / 60_000).rounded(.up))
  }

  /// Lists rows in the order of their first item, which is a unique name. taosAdapter cuts a reply at
  /// `restfulRowLimit` and after a failed fetch, without an error. Only a second empty page therefore ends the list.
  /// - Parameter first: the name to start with.
  func forEachPage(
    selecting items: [String], modifier: String = "", from table: String, where conditions: [String] = [],
    startingAt first: String? = nil, _ body: ([(name: String, values: [JSONValue])]) throws -> Void
  ) throws {
    var bound: [String] = first.map { ["\(items[0]) >= \(SQLValues.quoted($0))"] } ?? []
    var last: String?
    var emptyCount: Int = 0
    while emptyCount < 2 {
      let query: String =
        "select \(modifier)\(items.joined(separator: ", ")) from \(table)\(Self.filter(conditions + bound))"
      var rows = try run("\(query) order by \(items[0]) limit \(Self.pageLength)", width: items.count)
      // A name with bytes that JSON has replaced may lie after its own bound.
      if let seen = rows.lastIndex(where: { $0[0].text?.utf8.elementsEqual((last ?? "").utf8) == true }) {
        rows.removeFirst(seen + 1)
      }
      emptyCount = rows.isEmpty ? emptyCount + 1 : 0
      guard !rows.isEmpty else { continue }
      try body(rows.map { ($0[0].text ?? "", Array($0.dropFirst())) })
      guard let name = rows.last?[0].text else { throw KernelError(.io, "\(location) lists a table without a name") }
      last = name
      bound = ["\(items[0]) > \(SQLValues.quoted(name))"]
    }
  }

  /// The condition for the rows of a system table that are about this database.
  var isOwn: String { "db_name = " + SQLValues.quoted(location.database) }

  /// Lists the supertables, and then the normal tables, with their comments.
  func forEachTable(_ body: (_ name: String, _ comment: String?) throws -> Void) throws {
    for (kind, conditions) in [("stable", [isOwn]), ("table", [isOwn, "type = 'NORMAL_TABLE'"])] {
      try forEachPage(
        selecting: ["\(kind)_name", "table_comment"], from: "information_schema.ins_\(kind)s", where: conditions
      ) { page in
        for (name, values) in page { try body(name, values[0].text) }
      }
    }
  }

  /// Nil if the table does not exist.
  func table(_ name: String) throws -> CopiedTable? {
    do { return try CopiedTable(name, describedBy: try client.run("describe " + path(name)).rows) } catch let failure
      as RestFailure
    {
      // TDengine 3.0 has the second code.
      if [0x2603, 0x2662].contains(failure.code) { return nil }
      throw KernelError(.io, "\(location): `\(name)` cannot be described: \(failure.message)")
    }
  }

  /// - Throws: `.io` if the description of a table was cut, which the head of an empty result shows.
  func requireAllColumns(of table: CopiedTable) throws {
    let query: String = "select * from \(path(table.name)) limit 0"
    let described: Int = table.columns.count + table.tags.count
    do {
      guard case let count = try client.run(query).names.count, count > described else { return }
      throw KernelError(
        .io, "\(location) describes only \(described) of the \(count) columns of `\(table.name)`",
        hint: "raise the `restfulRowLimit` of taosAdapter")
    } catch let failure as RestFailure { throw explained(failure, of: query) }
  }

  /// The first value of each row of a system table that names this database. The columns differ between versions.
  /// - Parameter flag: a column that must be true.
  /// - Throws: `RestFailure` if the server lacks the table, or the user the right to it.
  func names(in systemTable: String, marked flag: String? = nil) throws -> [String] {
    let answer: RestClient.Answer = try client.run("select * from information_schema." + systemTable)
    return answer.rows.compactMap { row -> String? in
      let fields = zip(answer.names, row.map(\.scalarText))
      let isOwn: Bool = fields.contains {
        ["db_name", "source_db", "target_db"].contains($0) && $1 == location.database
      }
      return isOwn && (flag == nil || fields.contains { $0 == flag && $1 == "true" }) ? row[0].text : nil
    }
  }
}
