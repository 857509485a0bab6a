import WeirHost
import WeirRaft
import WeirRuntime
import WeirTables

// Nodes that cannot read their files, and how they get them back from the others.
extension SimulatedCluster {
  /// The error of a node that cannot start; nil while no damage is known.
  /// - Precondition: called under the monitor of the event loop.
  func damage(of node: ClusterNode) -> KernelError? {
    let failures = groups.compactMap { $0.damage[node.id]?.text }
    guard !failures.isEmpty else { return nil }
    return KernelError(
      .io, "The node \(node.alias) is damaged, and neither votes nor serves: \(failures.joined(separator: "; "))",
      hint: "call `rebuildDataNode(\"\(node.alias)\")` on the controller, which copies its tables from the other nodes")
  }

  /// Closes the port of a damaged node, and tells the operator.
  func announceDamage(of node: ClusterNode) {
    guard let service, let damage = loop.perform({ damage(of: node) }) else { return }
    service.ports.close(node.alias)
    service.controller?.settings.notify("weir: \(damage)")
  }

  /// Discards the files that a stopped node has of its damaged groups, or of all groups if no damage is known. Then
  /// starts it, and waits until it has caught up.
  /// - Throws: `.value` for a node that runs, and for a group without a leader; `.io`; `.interrupted`.
  func rebuild(_ node: ClusterNode) throws {
    guard service?.home != nil || !groups.contains(where: { $0.hasRealDisk(node.id) }) else {
      throw KernelError.unsupported("A node can be rebuilt on a simulated disk, or in the home of `weir serve`.")
    }
    try awaitEnd(of: node)
    let chosen = loop.perform { damage(of: node) == nil ? groups : groups.filter { $0.damage[node.id] != nil } }
    let isDiscarded = try loop.wait(for: "the leaders of the raft groups", atMost: groups.first?.patience ?? 0) {
      guard node.life == nil, !node.isEnding else {
        throw KernelError(.value, "The node \(node.alias) is running.", hint: "stop it with `stopDataNode` first")
      }
      let leaders = chosen.compactMap { $0.latestLeader(besides: node.id) }
      guard leaders.count == chosen.count else { return Bool?.none }
      for (group, leader) in zip(chosen, leaders) { try group.discardFiles(of: node, following: leader) }
      return true
    }
    guard isDiscarded != nil else {
      throw KernelError(
        .value, "The node \(node.alias) cannot be rebuilt: the other nodes of a raft group elect no leader.",
        hint: "start the other nodes; if a majority is damaged, restore the home from a backup")
    }
    try startWhenEnded(node)
    for group in chosen { try group.awaitVote(of: node) }
  }
}

extension ReplicationGroup {
  /// The leader, if no server has ever been in a later term. A later leader would have needed the vote of a server
  /// that still has its log, so this one has all committed entries.
  fileprivate func latestLeader(besides lost: NodeID) -> NodeID? {
    guard let leader = activeLeader, hasIntactMajority(besides: lost) else { return nil }
    let term = servers[leader].node.currentTerm
    return servers.allSatisfy { max($0.node.currentTerm, $0.disk.durable.hardState.term) <= term } ? leader : nil
  }

  /// The lost log may have had a vote in any term so far, and acknowledged any entry of the leader. So the new one
  /// begins with a vote in the leader's term, and the server gives none before it has committed those entries.
  fileprivate func discardFiles(of node: ClusterNode, following leader: NodeID) throws {
    let hardState = HardState(term: servers[leader].node.currentTerm, votedFor: leader)
    try discardLog(of: node.id, hardState: hardState, votesFrom: servers[leader].node.log.lastIndex)
    try node.removePersisted(replicaFolder)
  }

  /// Waits until the disk of a rebuilt member shows that it may vote, so that it also does after a restart.
  fileprivate func awaitVote(of node: ClusterNode) throws {
    let server = servers[node.id]
    func wait(until holds: (_ goal: LogIndex) -> Bool) throws {
      let isDone = try loop.wait(for: "the rows of \(node.alias)", atMost: patience * 12) { () -> Bool? in
        guard membership.members.contains(node.id) else { return true }
        guard server.isUp else { throw damage[node.id] ?? KernelError(.io, "The node \(node.alias) has stopped.") }
        return holds(server.disk.durable.votesFrom) ? true : nil
      }
      guard isDone == nil else { return }
      throw KernelError.value("The node \(node.alias) runs, but has not caught up with raft group \(id) yet.")
    }
    try wait { appliedIndex(of: node.id) >= $0 }
    loop.perform { if appliedIndex(of: node.id) > server.node.snapshot?.lastIndex ?? 0 { writeSnapshot(on: node.id) } }
    try wait { server.disk.durable.commitIndex >= $0 }
  }
}
