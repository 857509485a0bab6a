import WeirHost
import WeirTables

/// The sites of a cluster that the scripts of a site reach by their aliases.
package protocol SiteNetwork: AnyObject, Sendable {
  /// The aliases of all nodes, in their order.
  var nodeNames: [String] { get }

  /// The alias of the node that a name means: an alias, `host:port` or `host:port:alias`; nil for no node.
  func alias(of name: String) -> String?

  /// A session at another site, for work on behalf of `session`.
  /// - Parameter name: as for `alias(of:)`.
  /// - Returns: nil for a name that no node has.
  /// - Throws: `.io` for a node that cannot be reached.
  func makeSession(at name: String, for session: SessionContext, output: any OutputSink) throws -> SessionContext?

  /// A writer that appends to a replicated table through the leader of its group; nil when no group has the table.
  func replicatedTable(_ name: String, for session: SessionContext) throws -> (any RowTarget)?

  /// Says which nodes have a shared object that a script here does not find; nil when none has.
  func hint(forUnknownName name: String) -> String?

  /// Sleeps in a way that lets a cluster with its own simulated time go on.
  /// - Returns: false, with nothing done, when an ordinary sleep is right for `session`.
  /// - Throws: `.interrupted`
  func sleep(nanoseconds: Int64, in session: SessionContext) throws -> Bool

  /// The controller and then the nodes, where each of them has a port; else empty.
  func servedSites(for session: SessionContext) -> [ServedSite]
}

/// The controller or a node of `weir serve --cluster`, as clients see it.
package struct ServedSite: Sendable {
  package let alias: String
  /// The address under which the client has reached the server.
  package let host: String
  package let port: Int
  package var isController = false
  package var isRunning = true
  package var connectionCount = 0
  package var connectionsMax = 0

  package init(alias: String, host: String, port: Int) {
    self.alias = alias
    self.host = host
    self.port = port
  }

  /// `host:port:alias`
  package var address: String { "\(host):\(port):\(alias)" }
}

extension SessionContext {
  /// See `SiteNetwork.servedSites`.
  package var servedSites: [ServedSite] { site.network?.servedSites(for: self) ?? [] }
  /// The site of this session among them; nil outside of a served cluster.
  package var servedSite: ServedSite? { servedSites.first { $0.alias == site.alias } }
}
