import WeirHost
import WeirRuntime
import WeirTables

/// The checked configuration of `weir serve --cluster`.
///
///     let plan = try ClusterPlan(configuration, path: "cluster.cfg", controller: settings)
///     let ports = try NodePorts(plan, options, main: port, resources)
///     try plan.start(for: session, ports)
package struct ClusterPlan {
  package let path: String
  /// The aliases of the nodes, and the ports that they ask for: that of `ALIAS.localSite`, else 8901 and the next ones.
  package let nodes: [(alias: String, port: Int)]
  private let configuration: ClusterConfiguration

  /// The other names in the first line of the server's output.
  private static let portNames = ["wire", "rest"]

  /// - Throws: `.value` for an invalid configuration, with its path.
  package init(_ settings: Configuration, path: String, controller: SiteSettings) throws {
    self.path = path
    do {
      let names = try ClusterConfiguration.requireNodes(in: settings)
      guard names.count <= ClusterBoard.nodesMax else {
        throw KernelError.value("a cluster has \(ClusterBoard.nodesMax) nodes at most, got \(names.count)")
      }
      let taken = Self.portNames + [controller.configuration.localSite?.alias ?? "local8848"]
      if let name = names.first(where: taken.contains) {
        throw KernelError.value("`\(name)` names the controller or a port; give the node another name")
      }
      let configuration = try ClusterConfiguration(nodes: names, settings)
      self.configuration = configuration
      nodes = try names.enumerated().map { id, alias in
        let own = try Configuration(configuration.text(for: alias), path: alias).localSite
        return (alias, own.flatMap { $0.alias == alias ? $0.port : nil } ?? ClusterNode.port(of: id))
      }
    } catch let error as KernelError { throw error.prefixed("\(path): ") }
  }

  /// Starts the nodes, and waits until each group has a leader and its running members have all committed rows.
  /// - Parameter session: its site becomes the controller, whose home has the disks of the nodes.
  /// - Throws: `.io` for a home of another cluster, and for damage that leaves a group without a majority.
  package func start(for session: SessionContext, _ ports: any ClusterPorts) throws {
    let site = session.site
    let home = site.settings.isInMemory ? nil : ClusterHome(in: site.settings.directory, on: site.host.disk)
    let cluster = try SimulatedCluster(
      configuration, seed: 1, isSimulated: false, service: ClusterService(site, ports, home), for: session)
    ClusterBoard.of(session).add(cluster)
    site.network = ClusterLink(cluster, client: session)
    for group in cluster.groups {
      _ = try cluster.loop.wait(for: "the leader of raft group \(group.id)", atMost: group.patience) { () -> Bool? in
        // Damage to the files of tables shows only when a node applies its log.
        try group.requireIntactMajority()
        guard let leader = group.activeLeader else { return nil }
        let isCurrent = { !group.servers[$0].isUp || group.appliedIndex(of: $0) >= group.appliedIndex(of: leader) }
        return group.membership.members.allSatisfy(isCurrent) ? true : nil
      }
    }
  }
}
