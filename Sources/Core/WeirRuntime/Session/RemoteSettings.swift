import Synchronization
import WeirHost
import WeirSyntax
import WeirTables

/// The rules of a site for remote sessions. A site that serves nobody has the default, which allows no files.
package struct RemoteSettings: Sendable {
  /// The first line of the password file; nil without one.
  package var password: String?
  /// Computes the keys of a password. With it and a password file, accounts are kept in the home.
  package var hashing: (any PasswordHashing)?
  /// Whether shared tables and engines are closed also when no `grant` or `deny` names them.
  package var requiresGrants = false
  package var files = FileRules()
  /// The addresses, as `host:port`, under which the server listens.
  package var addresses: Set<String> = []

  package init() {}
}

/// One connection of a client. Jobs and handlers that its session starts keep the reference.
package final class RemotePeer: Sendable {
  /// A random number of 63 bits, never 0.
  package let id = Int.random(in: 1...Int.max)
  package let address: String
  package let port: Int
  /// The address that the client has reached.
  package let localAddress: String
  package let localPort: Int
  /// The open connections of the server and their limit. Clients balance their load by these numbers.
  package let connections: @Sendable () -> (open: Int, limit: Int)
  let loginFailures = Atomic(0)

  private static let loginFailuresMax = 10

  package init(
    address: String, port: Int, localAddress: String, localPort: Int,
    connections: @escaping @Sendable () -> (open: Int, limit: Int) = { (0, 0) }
  ) {
    self.connections = connections
    (self.address, self.port, self.localAddress, self.localPort) = (address, port, localAddress, localPort)
  }

  /// Whether so many logins have failed that the connection has to close.
  package var isLockedOut: Bool { loginFailures.load(ordering: .relaxed) >= Self.loginFailuresMax }
}

/// The mark of script text that a remote session has stored: function views, streams, views and partition functions.
/// Marked text runs under the rules for remote sessions in every later process.
enum RemoteCode {
  static let mark = "// from a remote session\n"

  static func isMarked(_ text: String) -> Bool { text.utf8.starts(with: mark.utf8) }
}

extension SessionContext {
  /// The body of a function. In a local session, a function keeps the policy of the session that wrote it.
  func confined(_ body: Action?, of definition: FunctionDefinition) -> Action? {
    guard let body, peer == nil, let author = sources.policy(of: definition.span),
      author !== restriction || hasFunctionPolicy
    else { return body }
    return RemoteCodeAction(body, author)
  }
}

private final class RemoteCodeAction: Action {
  private let body: Action
  private let policy: SessionPolicy

  init(_ body: Action, _ policy: SessionPolicy) {
    self.body = body
    self.policy = policy
    super.init(span: body.span)
  }

  override func run(_ frame: Frame) throws -> Completion {
    let session = frame.session
    guard !session.isRemote else { return try body.run(frame) }
    session.policy = policy
    session.hasFunctionPolicy = true
    defer {
      session.policy = nil
      session.hasFunctionPolicy = false
    }
    return try session.withinLimits { try body.run(frame) }
  }
}
