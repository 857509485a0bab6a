import WeirRaft
import WeirRuntime
import WeirStreams
import WeirTables

// What Raft groups do.
extension ClusterCatalog {
  static let raftGroups: [Builtin] = [
    Builtin("getStreamingLeader(groupId)") { call in
      let cluster = try call.cluster()
      return .string(try leader(of: try call.group(0, in: cluster, with: .streamTables), call, cluster))
    },
    Builtin("getRaftStatus(groupId, [node])") { call in
      let cluster = try call.cluster()
      let group = try call.group(0, in: cluster)
      let node = call.has(1) && !call[1].isVoid ? try cluster.node(try call.string(1)).id : nil
      return .table(
        try group.loop.perform {
          let members = group.membership.members.filter { node == nil || $0 == node }
          return try statusTable(members.map { ServerStatus($0, group) }, cluster)
        })
    },
    Builtin("getStreamingRaftGroups()") { call in
      let cluster = try call.cluster()
      let node = cluster.node(of: call.session)?.id
      return .table(
        try cluster.loop.perform {
          try groupTable(cluster.groups(of: node, with: .streamTables), cluster)
        })
    },
    Builtin("getRaftLearnersStatus(groupId)") { call in
      let cluster = try call.cluster()
      let group = try call.group(0, in: cluster)
      return .table(try group.loop.perform { try learnerTable(group, cluster) })
    },
    Builtin("getRaftLog(groupId, node, [from], [to])") { call in
      let cluster = try call.cluster()
      let (group, node) = (try call.group(0, in: cluster), try cluster.node(try call.string(1)))
      let (from, to) = (try call.int(2, default: 1), try call.int(3, default: .max))
      let entries = group.loop.perform { () -> [(index: LogIndex, entry: LogEntry)] in
        let server = group.servers[node.id]
        let log = server.isUp ? server.node.log : server.disk.durable.log
        let (first, last) = (max(from, log.baseIndex + 1), min(to, log.lastIndex))
        return first <= last ? (first...last).map { ($0, log[$0]) } : []
      }
      return .table(try logTable(entries))
    },
  ]

  /// The name of the leader as the session's node knows it, which has to be a member.
  static func leader(
    of group: ReplicationGroup, _ call: borrowing Call, _ cluster: SimulatedCluster
  ) throws -> String {
    let member = try cluster.node(of: call.session).map { _ in try call.member(of: group, in: cluster).id }
    let leader = group.loop.perform { member.map { group.servers[$0].node.leader } ?? group.currentLeader }
    guard let leader else { throw group.notElected }
    return cluster.nodes[leader].alias
  }

  static func groupTable(_ groups: [ReplicationGroup], _ cluster: SimulatedCluster) throws -> Table {
    var status = StatusColumns(groups)
    try status.number("id", .int, \.id)
    try status.text("sites") { group in
      group.membership.voters.map { cluster.nodes[$0].address }.joined(separator: ",")
    }
    return try status.table()
  }

  private static func learnerTable(_ group: ReplicationGroup, _ cluster: SimulatedCluster) throws -> Table {
    guard let leader = group.currentLeader else { throw group.notElected }
    let node = group.servers[leader].node
    var status = StatusColumns(Array(node.membership.learners))
    try status.text("nodeName") { cluster.nodes[$0].alias }
    try status.number("nodeId", .int) { $0 + 1 }
    try status.number("matchIndex") { node.progress[$0].matchIndex }
    try status.number("nextIndex") { node.progress[$0].nextIndex }
    try status.number("replicationLag") { node.log.lastIndex - node.progress[$0].matchIndex }
    let wall = cluster.host.clock.localNanoseconds()
    try status.number("lastActiveTime", .timestamp) { learner in
      let round = node.progress[learner].answeredRound
      return round == .min ? nil : Int((wall - (group.loop.time - round)) / 1_000_000)
    }
    try status.number("snapshotProgress", .int) { node.progress[$0].snapshotPercent }
    return try status.table()
  }

  private static func logTable(_ entries: [(index: LogIndex, entry: LogEntry)]) throws -> Table {
    var status = StatusColumns(entries)
    try status.number("index") { $0.index }
    try status.number("term") { $0.entry.term }
    try status.text("kind") { try $0.entry.content.kind() }
    try status.number("rows") { try $0.entry.content.command()?.rowCount }
    try status.number("session") { $0.entry.content.session }
    try status.number("seq") { $0.entry.content.sequence }
    return try status.table()
  }

  private static func statusTable(_ servers: [ServerStatus], _ cluster: SimulatedCluster) throws -> Table {
    var status = StatusColumns(servers)
    try status.text("node") { cluster.nodes[$0.id].alias }
    try status.text("role", \.role)
    try status.number("term", .long, \.hardState.term)
    try status.text("votedFor") { $0.hardState.votedFor.map { cluster.nodes[$0].alias } ?? "" }
    try status.text("leader") { $0.leader.map { cluster.nodes[$0].alias } ?? "" }
    try status.number("firstIndex") { $0.log.baseIndex + 1 }
    try status.number("lastIndex") { $0.log.lastIndex }
    try status.number("commitIndex") { $0.hardState.commitIndex }
    try status.number("appliedIndex", .long, \.appliedIndex)
    try status.number("snapshotIndex", .long, \.snapshotIndex)
    try status.number("configVersion") { $0.log.membershipIndex }
    try status.text("voters") { cluster.names(of: $0.log.membership.voters) }
    try status.text("learners") { cluster.names(of: $0.log.membership.learners) }
    try status.text("digest", \.digest)
    return try status.table()
  }
}

/// A server as `getRaftStatus` shows it. For a server that is down, the state on its disk.
private struct ServerStatus {
  let id: NodeID
  let role: String
  let hardState: HardState
  let leader: NodeID?
  let log: RaftLog
  let appliedIndex: LogIndex?
  let snapshotIndex: LogIndex
  let digest: String

  init(_ id: NodeID, _ group: ReplicationGroup) {
    let server = group.servers[id]
    self.id = id
    guard server.isUp else {
      (role, leader, appliedIndex, digest) = ("down", nil, nil, "")
      (hardState, log) = (server.disk.durable.hardState, server.disk.durable.log)
      snapshotIndex = server.disk.durable.snapshot?.lastIndex ?? 0
      return
    }
    let node = server.node
    role = node.membership.learners.contains(id) ? "learner" : node.role.rawValue
    hardState = HardState(term: node.currentTerm, votedFor: node.votedFor, commitIndex: node.commitIndex)
    (leader, log) = (node.leader, node.log)
    (appliedIndex, snapshotIndex) = (group.appliedIndex(of: id), node.snapshot?.lastIndex ?? 0)
    digest = String(group.digest(of: id), radix: 16)
  }
}
