import WeirHost
import WeirRaft
import WeirStreams
import WeirTables

/// Who publishes a stream table.
enum FeedSource {
  /// The leader of a group, whoever that is.
  case group(ReplicationGroup)
  case node(NodeID)

  var members: NodeSet {
    switch self {
    case .group(let group): group.membership.members
    case .node(let node): [node]
    }
  }

  /// The next node to ask.
  func member(behind node: NodeID) -> NodeID { members.first { $0 > node } ?? members.first ?? node }

  /// The publisher as a node knows it; nil while it knows none.
  func publisher(knownTo node: NodeID) -> NodeID? {
    guard case .group(let group) = self else { return node }
    guard group.servers[node].isUp else { return nil }
    return group.servers[node].node.role == .leader ? node : group.servers[node].node.leader
  }

  /// Rows that a leader has not applied are not there yet.
  func table(_ name: String, on node: NodeID, in cluster: SimulatedCluster) -> Table? {
    switch self {
    case .group(let group): return group.machine(of: node).table(name)?.table
    case .node(let node): return cluster.nodes[node].life?.site.shared.value(name)?.table
    }
  }

  /// Rows from the disk of a node, one vector per column.
  /// - Returns: nil for a table without files, or when the row is not there.
  /// - Throws: `.io`
  func rowsOnDisk(
    of name: String, from offset: Int, rowsMax: Int, on node: NodeID, in cluster: SimulatedCluster
  ) throws -> [Vector]? {
    switch self {
    case .group(let group):
      let machine = group.machine(of: node)
      guard let files = machine.table(name).flatMap({ machine.files(of: $0.id) }), files.offsets.contains(offset) else {
        return nil
      }
      return try files.rows(from: offset, rowsMax: rowsMax)
    case .node: return try table(name, on: node, in: cluster)?.rowsOnDisk(from: offset, rowsMax: rowsMax)
    }
  }

  /// The offset of the first row that a node has in memory or on its disk.
  func firstOffset(of name: String, on node: NodeID, in cluster: SimulatedCluster) -> Int {
    let table = table(name, on: node, in: cluster)
    let inMemory = table?.snapshot.firstOffset ?? 0
    guard case .group(let group) = self else { return min(inMemory, table?.firstOffsetOnDisk ?? inMemory) }
    let machine = group.machine(of: node)
    let files = machine.table(name).flatMap { machine.files(of: $0.id) }
    return files.map { $0.offsets.isEmpty ? inMemory : min(inMemory, $0.offsets.lowerBound) } ?? inMemory
  }

  /// Nil where the group has none. Tables of one node have theirs with the subscriptions there.
  func filterColumn(of name: String, on node: NodeID) -> String? {
    guard case .group(let group) = self else { return nil }
    return group.filterColumn(of: name, knownTo: node)
  }

  /// Whether the rows outlive a power failure.
  func areRowsSynced(of name: String, in cluster: SimulatedCluster) -> Bool {
    guard case .node(let node) = self else { return true }
    return table(name, on: node, in: cluster)?.areRowsSynced ?? false
  }

  func publisher(in cluster: SimulatedCluster) -> String {
    switch self {
    case .group(let group): "\(cluster.configuration.clusterName ?? "cluster")_\(group.id)"
    case .node(let node): cluster.nodes[node].address
    }
  }

  /// How long a subscriber waits for a publisher, in nanoseconds.
  var patience: Int64 {
    if case .group(let group) = self { return group.patience }
    return 1_000_000_000
  }

  /// Calls `action` when a node may have new rows, and at `end` at the latest.
  func whenRowsCome(to node: NodeID, before end: Int64, _ loop: EventLoop, _ action: @escaping () -> Void) {
    guard case .group(let group) = self else {
      return loop.add(at: min(end, loop.time.clampedSum(Self.lookInterval)), action)
    }
    group.whenApplied(on: node, before: end, action)
  }

  /// Tables that scripts change say nothing to the cluster: it looks at them.
  private static let lookInterval: Int64 = 10_000_000
}
