import WeirHost
import WeirRuntime
import WeirTables

/// The sessions that one user of the command has on the nodes of a cluster, and the node that runs the next script.
///
/// Used by one thread.
package final class NodeSessions {
  private let client: SessionContext
  /// In the order of their first use. A session ends when its node stops.
  private var sessions: [SessionContext] = []
  /// The alias of the chosen node; nil for the client itself.
  package private(set) var node: String?

  /// - Parameter client: lends its output and its cancellation to the sessions on nodes.
  package init(of client: SessionContext) { self.client = client }

  /// Starts the nodes of the groups in a configuration, and waits until these have leaders. The cluster runs in the
  /// time of the client, real or simulated.
  /// - Throws: `.value` for an invalid configuration; `.io` when a log or a thread is refused.
  package func startCluster(_ settings: Configuration, seed: UInt64) throws {
    let names = try ClusterConfiguration.requireNodes(in: settings)
    let board = ClusterBoard.of(client)
    try board.makeRoom(for: names.count)
    try client.asTask {
      let cluster = try SimulatedCluster(
        try ClusterConfiguration(nodes: names, settings), seed: seed, isSimulated: false,
        spareCount: ClusterBoard.nodesMax - names.count, for: client)
      board.add(cluster)
      client.site.network = ClusterLink(cluster, client: client)
      for group in cluster.groups {
        _ = try cluster.loop.wait(for: "the leader of raft group \(group.id)", atMost: group.patience) {
          group.membership.members.allSatisfy { group.servers[$0].node.leader != nil } ? true : nil
        }
      }
    }
  }

  /// Chooses the node for later scripts. A new name starts a node, if the cluster has room for it.
  /// - Parameter name: nil for the client.
  /// - Returns: whether a node was started.
  /// - Throws: `.value` without a cluster, or for a node that cannot be added; `.io` for a node that is down.
  package func choose(_ name: String?) throws -> Bool {
    guard let name, name != client.site.alias else {
      node = nil
      return false
    }
    let cluster = try cluster()
    let known = cluster.findNode(name)
    if known == nil, let alike = cluster.nodeNames.first(where: { $0.lowercased() == name.lowercased() }) {
      throw KernelError(.name, "There is no node `\(name)` in the cluster.", hint: "did you mean `\(alike)`?")
    }
    let chosen = try known ?? cluster.addNode(name)
    _ = try session(on: chosen)
    node = chosen.alias
    return known == nil
  }

  /// The latest session on the chosen node, or the client.
  package var current: SessionContext { sessions.last { $0.site.alias == node } ?? client }

  /// The sessions on nodes that are running.
  package var running: [SessionContext] { sessions.filter { !$0.site.incomingCalls.isOver } }

  /// Runs `body` in the session on the chosen node. It stops with the node, and with the client.
  /// - Throws: `.io` when the node is down, or stops meanwhile; what `body` throws.
  package func run(_ body: (SessionContext) throws -> Void) throws {
    guard let node else { return try body(client) }
    let cluster = try cluster()
    let session = try session(on: try cluster.node(node))
    try cluster.whileTaken {
      try session.site.serve(session, for: client.cancellation) {
        defer { if let status = session.cancellation.exitStatus { client.cancellation.requestExit(status) } }
        try body(session)
      }
    }
  }

  private func cluster() throws -> SimulatedCluster {
    guard let link = client.site.network as? ClusterLink else {
      throw KernelError(
        .value, "there is no cluster", hint: "start `weir --cluster cluster.cfg`, or call `createSimCluster`")
    }
    return try link.cluster()
  }

  private func session(on node: ClusterNode) throws -> SessionContext {
    let site = try node.requireLife().site
    if let known = sessions.first(where: { $0.site === site }) { return known }
    let session = SessionFactory(forClient: client).makeSession(at: site, output: client.output)
    session.scriptArguments = client.scriptArguments
    sessions = running + [session]
    return session
  }
}
