import WeirHost
import WeirRaft
import WeirRuntime
import WeirStreams
import WeirTables

// Writes on the nodes of a served cluster, whose clients go to the leader themselves.
extension ReplicationGroup {
  /// The leader of the latest term, once it has applied all earlier entries; nil while it is paused.
  /// - Precondition: called under the monitor of the event loop.
  var activeLeader: NodeID? { currentLeader.flatMap { leading.contains($0) && nodes[$0].isReachable ? $0 : nil } }

  /// Returns if the node leads. It waits for an election, because clients either retry without a pause or sleep for a
  /// second.
  /// - Throws: `<NotLeader>` with the address of the leader, or after three election timeouts with the node's own.
  func requireLead(on node: NodeID, atMost nanoseconds: Int64 = .max) throws {
    let patience = min(nanoseconds, settings.electionTimeout * 3)
    let leader = try loop.wait(for: "the leader of raft group \(id)", atMost: patience) { activeLeader }
    guard leader == node else { throw redirection(from: node, to: leader) }
  }

  /// Returns if the node has all committed rows, and so hears from a majority.
  /// - Throws: `.value` without a tag, after five election timeouts at most.
  func requireMajority(on node: NodeID) throws {
    _ = try loop.wait(for: "the leader of raft group \(id)", atMost: settings.electionTimeout * 3) { activeLeader }
    try readBarrier(on: node, .readIndex, atMost: settings.electionTimeout * 2)
  }

  /// The error for a node that reaches no leader. A client learns from it where to go.
  /// - Parameter node: nil for the client or the controller of the cluster.
  func missingLeader(for node: NodeID?) -> KernelError {
    guard let node, ClusterRequest.current?.node == node else { return notLeader(nil) }
    return redirection(from: node, to: loop.perform { activeLeader })
  }

  private func redirection(from node: NodeID, to leader: NodeID?) -> KernelError {
    guard let request = ClusterRequest.current, request.node == node else { return notLeader(leader) }
    let text = "<NotLeader>\(nodes[leader ?? node].address)"
    request.noteRedirection(text)
    return KernelError(.value, text, cause: .noLeader)
  }

  /// Commits a command on a node that leads, within `patience`.
  /// - Throws: `<NotLeader>…` where the command surely has no effect; `.value` for an unknown outcome.
  func commitAsLeader(_ command: GroupCommand, on node: NodeID) throws -> ReplicatedState<TableMachine>.Outcome {
    let content = LogEntry.Content.command(session: 0, sequence: 0, try command.numbered().encoded())
    let clock = nodes[node].host.clock
    let end = clock.monotonicNanoseconds() + patience
    var left = patience
    while left > 0 {
      try requireLead(on: node, atMost: left)
      switch try ask(node, atMost: end - clock.monotonicNanoseconds(), { .propose(content, ticket: $0) }) {
      case .applied(let outcome): return outcome
      case .refused, .lost: clock.sleep(nanoseconds: Self.refusalPause)
      case .read, .unknown, nil: throw timeOut()
      }
      left = end - clock.monotonicNanoseconds()
    }
    throw redirection(from: node, to: nil)
  }

  /// A leader refuses entries while it hands over the lead.
  private static let refusalPause: Int64 = 5_000_000

  /// Ends subscriptions of clients by closing their connections.
  /// - Precondition: called under the monitor of the event loop.
  func withdrawPublications(where isAffected: (ReplicaPublication) -> Bool) {
    for entry in publications where isAffected(entry) {
      entry.publication?.withdraw()
      formerPublishers.insert(entry.node)
    }
    publications.removeAll(where: isAffected)
  }
}

/// The subscription of a client to a replicated table.
struct ReplicaPublication {
  let node: NodeID
  let table: Int
  /// The connection of the client owns it.
  weak var publication: Publication?
}

extension Publication {
  /// Subscribes with the arguments of `publishTable`. The leader of a served group publishes its tables.
  /// - Parameter takesFollower: lets a follower publish too, until it loses contact with the leader.
  /// - Returns: also the addresses of all members for such a table; nil for any other table.
  /// - Throws: `<NotLeader>…`, and the errors of `init`.
  package static func ofMember(
    _ call: borrowing Call, for client: RemotePeer, takesFollower: Bool
  ) throws -> (Publication, [String]?) {
    let name = try call.string(2)
    let table = call.session.shared.value(name)?.table
    guard let replica = table?.replicator as? TableReplicator, replica.group.isServed else {
      return (try Publication(call, for: client), nil)
    }
    let group = replica.group
    if !takesFollower { try group.requireLead(on: replica.node) }
    let publication = try Publication(call, for: client)
    return group.loop.perform {
      // The node may have lost the lead or the table meanwhile.
      let hasTable = group.table(name, on: replica.node)?.table === table
      let mayPublish = takesFollower ? group.servers[replica.node].isUp : group.leading.contains(replica.node)
      if !mayPublish || !hasTable { publication.withdraw() }
      group.publications.removeAll { $0.publication == nil }
      group.publications.append(ReplicaPublication(node: replica.node, table: replica.table, publication: publication))
      return (publication, group.membership.members.map { group.nodes[$0].address })
    }
  }
}

extension SessionContext {
  /// The replicator of a shared table of a served group; nil for any other name.
  private func servedReplica(_ name: String) -> TableReplicator? {
    (shared.value(name)?.table?.replicator as? TableReplicator).flatMap { $0.group.isServed ? $0 : nil }
  }

  /// - Throws: `<NotLeader>…` for a replicated table on a follower, while a former publisher is down.
  package func requireLeadAfterLoss(of table: String) throws {
    guard let replica = servedReplica(table) else { return }
    let group = replica.group
    let isPublisherDown = group.loop.perform { group.formerPublishers.contains { group.nodes[$0].life == nil } }
    if isPublisherDown { try group.requireLead(on: replica.node) }
  }

  /// A topic that is the same on all members: that on the first node of the cluster.
  /// - Returns: nil unless the table belongs to a served group.
  /// - Throws: `.value` on a node that hears from no majority.
  package func lastingTopic(of table: String, action: String) throws -> String? {
    guard let replica = servedReplica(table) else { return nil }
    try replica.group.requireMajority(on: replica.node)
    return "\(replica.group.nodes[0].address)/\(table)" + (action.isEmpty ? "" : "/\(action)")
  }

  /// The topics that a subscription to a replicated table may have had on earlier leaders.
  package func formerTopics(of topic: String) -> [String] {
    guard let slash = topic.firstIndex(of: "/"),
      let replica = servedReplica(String(topic[slash...].dropFirst().prefix { $0 != "/" }))
    else { return [] }
    let group = replica.group
    let nodes = group.loop.perform { group.isRestored ? group.membership.members : group.formerPublishers }
    return nodes.filter { $0 != replica.node }.map { group.nodes[$0].address + topic[slash...] }
  }
}

extension TableReplicator: ReplicaHistory {
  var firstStoredOffset: Int? { group.loop.perform { group.machine(of: node).files(of: table)?.offsets.first } }

  func storedRows(from offset: Int, rowsMax: Int) throws -> [Vector]? {
    try group.loop.perform {
      guard let files = group.machine(of: node).files(of: table), files.offsets.contains(offset) else { return nil }
      return try files.rows(from: offset, rowsMax: rowsMax)
    }
  }
}
