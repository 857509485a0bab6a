import WeirHost

/// The thread of a MySQL server that serves one connection. Only another connection can stop its statement.
///
/// `SQLCancel` of MariaDB's driver would log in without the TLS options, and may free a result that is being read.
struct MySQLThread: Sendable {
  private let id: Int
  /// The host name and the port, because a load balancer may lead the other connection to another server.
  private let server: [String]
  /// The server's Unix time when it has given the id. After a restart, the id belongs to another connection.
  private let time: Int

  /// The table makes the server forget the warnings of earlier statements.
  private static let question: String =
    "select connection_id(), unix_timestamp(), @@hostname, @@port from (select 1) as one"

  /// Nil if the server does not tell.
  init?(of link: any DatabaseLink) throws {
    guard let row = try link.answer(to: Self.question).first, row.count == 4, let id = Int(row[0]),
      let time = Int(row[1])
    else { return nil }
    self.id = id
    self.time = time
    server = [row[2], row[3]]
  }

  /// Ends the connection, which rolls its statement back. `kill query` would miss a statement that has not arrived.
  /// - Parameter other: an unopened link with the same account.
  func kill(through other: any DatabaseLink) throws {
    defer { other.close() }
    try other.open()
    guard let second = try MySQLThread(of: other), second.server == server else {
      throw KernelError(.io, "a second connection has reached another server")
    }
    let uptime: Int? = Int(try other.answer(to: "show global status like 'Uptime'").first?.last ?? "")
    if let uptime, second.time - uptime > time { throw KernelError(.io, "the server has restarted") }
    _ = try other.start("kill \(id)", needsTypes: false, wantsInstants: false)
  }
}
