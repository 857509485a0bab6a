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

  /// Says which nodes have a shared object that a script here does not find; nil when none has.
  func hint(forUnknownName name: String) -> String?

  /// Sleeps in a way that lets a cluster with its own simulated time go on.
  /// - Returns: false, with nothing done, when an ordinary sleep is right for `session`.
  /// - Throws: `.interrupted`
  func sleep(nanoseconds: Int64, in session: SessionContext) throws -> Bool
}
