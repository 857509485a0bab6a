import WeirHost

/// The thread of a MySQL server that serves one connection. Only another connection can stop its statement.
///
/// `SQLCancel` of MariaDB's driver would log in without the TLS options, and may free a result that is being read.
struct MySQLThread: Sendable {
  private let id: Int
  /// The host name and the port, because a load balancer may lead the other connection to another server.
  private let server: [String]

  /// The table makes the server forget the warnings of earlier statements.
  private static let question: String = "select connection_id(), @@hostname, @@port from (select 1) as one"

  /// Nil if the server does not tell.
  init?(of link: any DatabaseLink) throws {
    guard let row = try link.answer(to: Self.question).first, let id = row.first.flatMap({ Int($0) }) else {
      return nil
    }
    self.id = id
    server = Array(row.dropFirst())
  }

  /// Ends the connection, which rolls its statement back. `kill query` would miss a statement that has not arrived.
  /// - Parameter other: an unopened link with the same account.
  func kill(through other: any DatabaseLink) throws {
    defer { other.close() }
    try other.open()
    guard try MySQLThread(of: other)?.server == server else {
      throw KernelError(.io, "a second connection has reached another server")
    }
    _ = try other.start("kill \(id)", needsTypes: false, wantsInstants: false)
  }
}
