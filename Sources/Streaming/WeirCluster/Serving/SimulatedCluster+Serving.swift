import WeirHost
import WeirRaft
import WeirRuntime
import WeirTables

// Starts and ends of nodes that have ports.
extension SimulatedCluster {
  private static let pollNanoseconds: Int64 = 5_000_000
  private static let rebindNanoseconds: Int64 = 1_000_000_000
  /// The time for which a script waits until a stopped node has closed its site.
  private static let endingNanoseconds: Int64 = 10_000_000_000

  // MARK: Starts

  /// Takes the port of a node. If the node cannot start yet, a later event tries again.
  /// - Precondition: called under the monitor of the event loop.
  func prepareStart(of node: ClusterNode, _ service: ClusterService) -> Bool {
    guard !service.isEnding else { return false }
    if !node.isEnding {
      do {
        try service.ports.bind(node.alias)
        return true
      } catch { service.controller?.settings.notify("weir: \(error)") }
    }
    loop.add(after: node.isEnding ? Self.pollNanoseconds : Self.rebindNanoseconds) { [unowned self] in start(node) }
    return false
  }

  /// Starts a node for a script.
  /// - Throws: `.io` when the node has not ended, is damaged, or its port is in use.
  func startWhenEnded(_ node: ClusterNode) throws {
    try awaitEnd(of: node)
    try loop.perform {
      guard node.life == nil else { return }
      guard !node.isEnding else { throw KernelError(.io, "The node \(node.alias) is still stopping; try again later.") }
      // The files may have been put back.
      for group in groups where group.damage[node.id] != nil { group.checkLog(of: node.id) }
      if let damage = damage(of: node) { throw damage }
      try service?.ports.bind(node.alias)
      start(node)
      if let damage = damage(of: node) { throw damage }
    }
  }

  /// Opens the port of a node that has started. Requests wait until the node has the entries that were committed
  /// meanwhile, and so their tables, but for one election timeout at most.
  func admitClients(to node: ClusterNode, _ service: ClusterService) {
    guard let gate = node.life?.gate else { return }
    service.ports.open(gate)
    let goals = groups.filter { $0.membership.members.contains(node.id) }.map { group in
      (group: group, index: group.servers.indices.map(group.appliedIndex).max() ?? 0)
    }
    open(gate, before: loop.time.clampedSum(configuration.raft.electionTimeout)) {
      goals.allSatisfy { $0.group.appliedIndex(of: node.id) >= $0.index }
    }
  }

  private func open(_ gate: NodeGate, before end: Int64, when isCurrent: @escaping () -> Bool) {
    guard !gate.isClosed, loop.time < end, !isCurrent() else { return gate.open() }
    loop.add(after: Self.pollNanoseconds) { [unowned self] in open(gate, before: end, when: isCurrent) }
  }

  /// Waits until a node has the entries that the leaders of its stream tables have applied.
  /// - Parameters:
  ///   - current: the ids of the groups in which it has them.
  ///   - isBrief: whether it waits for all groups, but only for the time of an election. Else it waits for one more.
  /// - Returns: the tables of the current groups; nil if all groups are current.
  func awaitReplicas(behind gate: NodeGate, current: inout Set<Int>, isBrief: Bool) throws -> Set<String>? {
    var goals: [Int: LogIndex] = [:]
    var known: Set<Int> = current
    let formerCount: Int = current.count
    var tables: Set<String>? = []
    let patience: Int64 = isBrief ? configuration.raft.electionTimeout * 3 : .max
    _ = try loop.wait(for: "the replicas of \(gate.site.alias)", atMost: patience) { () -> Bool? in
      if gate.isClosed { return true }
      let own: [ReplicationGroup] = groups(of: gate.node, with: .streamTables)
      for group in own {
        if goals[group.id] == nil { goals[group.id] = group.activeLeader.map(group.appliedIndex) }
        guard let goal = goals[group.id], group.appliedIndex(of: gate.node) >= goal else { continue }
        known.insert(group.id)
      }
      let ready: [ReplicationGroup] = own.filter { known.contains($0.id) }
      tables = ready.count == own.count ? nil : Set(ready.flatMap { $0.machine(of: gate.node).tableNames })
      return tables == nil || !isBrief && known.count > formerCount ? true : nil
    }
    current = known
    return tables
  }

  // MARK: Ends

  /// Closes the sockets of a node at once, and its site on another thread: the site waits for handlers and jobs, which
  /// may wait for the monitor of the event loop.
  /// - Precondition: called under that monitor.
  func endLife(of node: ClusterNode, isWanted: Bool, _ service: ClusterService) {
    guard let life = node.takeLife() else { return }
    service.ports.close(node.alias)
    life.site.incomingCalls.end()
    node.isEnding = true
    node.isDraining = isWanted
    let end: @Sendable () -> Void = { [loop, retries] in
      life.gate?.awaitRestoration()
      life.end(isWanted: isWanted) {
        guard service.home != nil else { return }
        service.controller?.settings.notify("weir: the last rows of the tables of \(node.alias) are not written")
        if loop.perform({ service.isEnding }) { retries.hasLostRows.store(true, ordering: .relaxed) }
      }
      loop.perform {
        node.isEnding = false
        node.isDraining = false
      }
    }
    do { _ = try host.threads.start(name: "weir node end", stackBytes: sessionStackBytes, end) } catch { end() }
  }

  /// Waits until a served node that was stopped has closed its site.
  /// - Throws: `.interrupted`
  func awaitEnd(of node: ClusterNode) throws {
    guard service != nil else { return }
    _ = try loop.wait(for: "the end of \(node.alias)", atMost: Self.endingNanoseconds) { node.isEnding ? nil : true }
  }

  /// Ends all nodes, and waits until their files are closed.
  func endServedNodes() {
    loop.perform {
      service?.isEnding = true
      nemesis?.stop()
      for node in nodes { end(node, .process) }
    }
    // Without a stop flag the wait is not interrupted.
    StopFlag.watching(nil) { for node in nodes { try? awaitEnd(of: node) } }
  }

  // MARK: Clients' view

  /// See `SiteNetwork.servedSites`. It takes no lock of the cluster, so it answers during any fault.
  func servedSites(for session: SessionContext) -> [ServedSite] {
    guard let service, let controller = service.controller else { return [] }
    func site(_ node: ClusterNode?) -> ServedSite {
      var site = ServedSite(
        alias: node?.alias ?? controller.alias, host: session.peer?.localAddress ?? service.host,
        port: service.ports.port(of: node?.alias))
      site.isController = node == nil
      site.isRunning = node == nil || node?.life != nil
      site.connectionCount = service.ports.connectionCount(of: node?.alias)
      site.connectionsMax = service.ports.connectionsMax
      return site
    }
    return [site(nil)] + nodes.map(site)
  }
}
