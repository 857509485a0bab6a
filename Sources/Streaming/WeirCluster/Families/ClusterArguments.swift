import WeirHost
import WeirRaft
import WeirRuntime
import WeirTables

// Arguments that the functions of clusters share.
extension Call {
  /// The cluster that the session uses, or is a node of.
  /// - Throws: `.value` where there is none.
  func cluster() throws -> SimulatedCluster {
    guard let link = session.site.network as? ClusterLink else {
      throw KernelError(
        .value, "\(name): there is no cluster; `createSimCluster` makes one",
        hint: "or start one with `weir --cluster cluster.cfg`")
    }
    return try link.cluster()
  }

  /// The group that an argument names by its number or its alias, with tables of a kind.
  func group(
    _ index: Int, in cluster: SimulatedCluster, with content: ClusterConfiguration.Content
  ) throws -> ReplicationGroup {
    let group = try group(index, in: cluster)
    guard group.content == content else { throw SimulatedCluster.noGroup("\(group.id)") }
    return group
  }

  /// The group that an argument names by its number or its alias.
  func group(_ index: Int, in cluster: SimulatedCluster) throws -> ReplicationGroup {
    if let alias = self[index].stringValue {
      guard let group = cluster.groups.first(where: { $0.alias == alias || String($0.id) == alias }) else {
        throw SimulatedCluster.noGroup(alias)
      }
      return group
    }
    guard self[index].isScalar, self[index].elementType.category == .integral else {
      throw SimulatedCluster.noGroup(self[index].text)
    }
    return try cluster.group(try int(index))
  }

  /// The node of the session, which has to belong to a group.
  func member(of group: ReplicationGroup, in cluster: SimulatedCluster) throws -> ClusterNode {
    guard let node = cluster.node(of: session),
      group.loop.perform({ group.membership.members.contains(node.id) })
    else { throw group.notMember(session.site.alias) }
    return node
  }

  /// The nodes that an argument names, one or several.
  func nodes(_ index: Int, in cluster: SimulatedCluster) throws -> [ClusterNode] {
    try strings(index).map { try cluster.node($0) }
  }

  /// Nil for an empty name, which stands for all nodes.
  func anyNode(_ index: Int, in cluster: SimulatedCluster) throws -> NodeID? {
    let name = try string(index)
    return name.isEmpty ? nil : try cluster.node(name).id
  }

  /// 0 to 1; 0 for an argument that is not given.
  func rate(_ index: Int) throws -> Double {
    let rate = try double(index, default: 0)
    guard 0...1 ~= rate else { throw invalid(index, "must be 0 to 1, got \(rate)") }
    return rate
  }

  /// A duration such as `5s`, in nanoseconds.
  func nanoseconds(_ index: Int, default fallback: Int64? = nil, mayBeNegative: Bool = false) throws -> Int64 {
    if let fallback, !has(index) || self[index].isVoid { return fallback }
    guard let duration = self[index].durationValue, let unit = duration.unit.nanoseconds,
      duration.count >= 0 || mayBeNegative
    else {
      throw expected(index, "a duration such as 5s")
    }
    let (nanoseconds, isTooLong) = Int64(duration.count).multipliedReportingOverflow(by: unit)
    guard !isTooLong else { throw expected(index, "a duration of less than 292 years") }
    return nanoseconds
  }
}

extension Callers {
  /// For faults and changes of a cluster: clients of a served cluster have to be administrators.
  static var clusterAdministrators: Callers { administrators.when { try $0.cluster().service != nil } }
}

extension SimulatedCluster {
  /// Runs `body`, which waits for the cluster, on the thread of a script.
  func whileTaken<Value>(_ body: () throws -> Value) rethrows -> Value { try host.threads.asTask(body) }

  /// Lets time pass.
  /// - Throws: `.interrupted`
  func advance(by nanoseconds: Int64) throws {
    whileTaken { host.clock.sleep(nanoseconds: nanoseconds) }
    try Interruption.check()
  }

  func names(of nodes: NodeSet) -> String { nodes.map { self.nodes[$0].alias }.joined(separator: ",") }
}
