import WeirHost

/// Reads one query of PostgreSQL in pages, so that its result may be larger than memory.
///
/// The driver's own mode for that, `UseDeclareFetch`, crashes when the connection breaks between two pages.
final class PostgreSQLCursor {
  private unowned let link: ODBCLink
  /// A cursor needs a transaction. It uses the script's if there is one, and leaves that open.
  private let ownsTransaction: Bool
  private var isDeclared: Bool = false

  /// With `ReadOnly=1`, the driver judges a statement by its first word, and would refuse those of a cursor. The
  /// script's other statements get no such start.
  private var start: String { link.isReadOnly ? ";" : "" }

  private static let pageRows: Int = 10_000
  private static let nextPage: String = "fetch \(pageRows) from weir_rows"

  init(_ link: ODBCLink) throws {
    self.link = link
    ownsTransaction = try !link.isInTransaction()
    if ownsTransaction { try link.run(start + "begin") }
  }

  /// - Parameter wantsInstants: reads `timestamptz` in UTC. The driver drops the offset, so that the two instants of a
  ///   repeated hour would become one.
  func open(_ query: String, wantsInstants: Bool) throws -> ODBCResult {
    guard wantsInstants else { return try declare(query, then: Self.nextPage) }
    // This fetch describes the columns, and does not run the query.
    var columns: [ForeignColumn] = try declare(query, then: "fetch 0 from weir_rows").columns
    guard columns.contains(where: { $0.zone != nil }) else { return try paged(Self.nextPage) }
    try link.run(start + "close weir_rows")
    isDeclared = false
    let names: [String] = columns.indices.map { "c\($0)" }
    let items: [String] = zip(names, columns).map { $1.zone == nil ? $0 : "\($0) at time zone 'UTC'" }
    let result: ODBCResult = try declare(
      "select \(items.joined(separator: ",")) from (\(query)\n) as weir_rows(\(names.joined(separator: ",")))",
      then: Self.nextPage)
    for index in columns.indices where columns[index].zone != nil { columns[index].zone = .utc }
    result.columns = columns
    return result
  }

  private func declare(_ query: String, then fetch: String) throws -> ODBCResult {
    // The line break ends a comment.
    let result: ODBCResult = try paged("declare weir_rows no scroll cursor for \(query)\n; \(fetch)")
    isDeclared = true
    return result
  }

  private func paged(_ sql: String) throws -> ODBCResult {
    let result: ODBCResult = try ODBCResult(start + sql, needsTypes: true, link)
    result.paging = (start + Self.nextPage, Self.pageRows)
    return result
  }

  /// - Parameter commits: false undoes what the functions of the query have written outside a script's transaction.
  func close(commits: Bool) throws {
    if ownsTransaction { return try link.run(start + (commits ? "commit" : "rollback")) }
    if isDeclared { try link.run(start + "close weir_rows") }
  }
}
