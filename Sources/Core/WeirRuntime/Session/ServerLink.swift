import WeirHost
import WeirTables

/// The host and port of another process that speaks DolphinDB's protocol.
package struct ServerAddress: Sendable, Equatable, CustomStringConvertible {
  package let host: String
  package let port: Int
  /// Whether the connection uses TLS. The server's certificate must then be trusted, and name `host`.
  package var usesTLS = false
  /// A PEM file with the certificates to trust; nil for those of the system.
  package var authorityFile: String?

  /// - Returns: nil for an empty host, or a port outside of 1 to 65535.
  package init?(host: String, port: Int) {
    let host = host.hasPrefix("[") && host.hasSuffix("]") ? String(host.dropFirst().dropLast()) : host
    guard !host.isEmpty, host.utf8.allSatisfy({ $0 > 0x20 }), 1...65535 ~= port else { return nil }
    (self.host, self.port) = (host, port)
  }

  /// Reads `host:port`, or `[host]:port` for IPv6.
  package init?(_ text: String) {
    guard let colon = text.lastIndex(of: ":"), let port = Int(text[text.index(after: colon)...]),
      text.hasPrefix("[") || text.firstIndex(of: ":") == colon
    else { return nil }
    self.init(host: String(text[..<colon]), port: port)
  }

  package var description: String { host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)" }
}

/// The name and password of a user of a server.
package struct ServerAccount: Sendable {
  package let user: String
  package let password: String

  package init(user: String, password: String) { (self.user, self.password) = (user, password) }
}

/// A session on a server, used by one task at a time. The modules above the runtime supply the protocol and the socket.
///
/// A request that is interrupted is cancelled on the server. After a lost connection every request fails, and none is
/// sent again.
package protocol ServerLink: AnyObject {
  typealias Connector = SocketConnector

  var isOpen: Bool { get }

  /// - Parameter session: takes the prints of the request.
  /// - Returns: the value of the last statement; `Cell.nothing` for none.
  func run(_ script: String, for session: SessionContext) throws -> Cell

  /// - Parameter compresses: whether tables are sent compressed, and the answer may be.
  func call(
    _ function: String, _ arguments: [EmbeddedValue], compresses: Bool, for session: SessionContext
  ) throws
    -> Cell

  func close()
}

/// A WebSocket to a receiver of `notify`, used by one task at a time.
package protocol WebSocketLink: AnyObject {
  /// Sends a text message, and returns when the receiver has read it.
  /// - Throws: `.io`. The link is useless then, and the message may have arrived.
  func send(_ text: String) throws
}

/// Opens the sockets of a site. The module of the servers supplies it.
package struct SocketConnector: Sendable {
  package typealias Server = @Sendable (ServerAddress, ServerAccount?) throws -> any ServerLink
  /// `target` is the path and query of the URL.
  package typealias WebSocket = @Sendable (ServerAddress, _ target: String, ServerAccount?) throws -> any WebSocketLink

  private let server: Server
  package let webSocket: WebSocket

  package init(server: @escaping Server, webSocket: @escaping WebSocket) {
    self.server = server
    self.webSocket = webSocket
  }

  package func callAsFunction(_ address: ServerAddress, _ account: ServerAccount?) throws -> any ServerLink {
    try server(address, account)
  }
}

/// A table or a sink of a module beside `WeirStreams`, which the graph of streams shows.
package protocol StreamEndpoint: AnyObject {
  /// The id of its node, such as `table:power.meters`.
  var nodeID: String { get }
}
