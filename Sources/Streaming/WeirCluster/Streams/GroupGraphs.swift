import WeirHost
import WeirRaft
import WeirRuntime
import WeirStreams
import WeirTables

/// Gives each leader of a group a `GroupDisk`, and has the `GraphKeeper` run the graphs on it.
///
/// A leader has applied its own first entry, so its replica has every change that an earlier one will ever commit.
final class GroupGraphs: GraphGroup, @unchecked Sendable {
  // Unchecked: the monitor of the event loop guards the variables.
  private struct Tenure {
    let node: NodeID
    let disk: GroupDisk
    /// The index of the last entry with changes of the disk.
    var lastIndex: LogIndex = 0
    /// Whether the keeper has got the disk, and whether it has tried to start each graph.
    var isKept: Bool = false
    var isReady: Bool = false
  }

  /// A change of a graph waits so long for a leader that is starting the graphs.
  private static let startNanosecondsMax: Int64 = 120_000_000_000

  let id: Int
  /// Weak, because a node may hold a disk beyond the end of its cluster.
  private weak var group: ReplicationGroup?
  private let loop: EventLoop
  private var keeper: GraphKeeper?
  private var tenure: Tenure?
  private var latestTerm: Int = 0
  /// Whether a script has asked for the leader. A group without graphs starts no task at its elections.
  private var isWanted: Bool = false

  init(of group: ReplicationGroup) {
    id = group.id
    loop = group.loop
    self.group = group
  }

  private func node(of site: Site) -> NodeID? { group?.nodes.firstIndex { $0.life?.site === site } }

  func isNamed(_ name: String) -> Bool { name == String(id) || name == group?.alias }

  func hasMember(_ site: Site) -> Bool {
    loop.perform { node(of: site).map { group?.membership.members.contains($0) == true } ?? false }
  }

  func tableNumber(_ name: String) -> Int? { loop.perform { group?.table(name)?.id } }

  func owner(ofTable name: String, at site: Site) -> String? {
    loop.perform { group?.latestReplica.flatMap { group?.machine(of: $0).parts[name]?.owner } }?.heir(at: site)
  }

  func replica(at site: Site) -> GroupDisk {
    let files: GroupFiles? = loop.perform {
      (node(of: site) ?? group?.latestReplica).flatMap { group?.machine(of: $0).graphFiles }
    }
    return GroupDisk(files ?? GroupFiles(), of: self, ledBy: nil)
  }

  // MARK: Terms

  /// Ends the tenure of a node that has lost the lead, or that a later leader replaces, and begins the next one.
  /// - Precondition: called under the monitor of the event loop.
  func didChangeRole(of node: NodeID) {
    guard let group else { return }
    let term: Int = group.leadingTerm(of: node) ?? 0
    if let former = tenure, former.node == node && term != latestTerm || term > latestTerm {
      endTenure(of: former.node)
      runKeeper(on: former.node, nil)
    }
    guard keeper != nil, isWanted || !group.machine(of: node).graphFiles.isEmpty, let disk = disk(of: node),
      tenure?.isKept == false
    else { return }
    tenure?.isKept = true
    runKeeper(on: node, disk)
  }

  /// The disk of a node's present term; nil unless it is the latest leader.
  /// - Precondition: called under the monitor of the event loop.
  func disk(of node: NodeID) -> GroupDisk? {
    guard let group, let term = group.leadingTerm(of: node), let site = group.nodes[node].life?.site else { return nil }
    if term > latestTerm {
      latestTerm = term
      tenure = Tenure(node: node, disk: GroupDisk(group.machine(of: node).graphFiles, of: self, ledBy: site))
    }
    return tenure?.node == node ? tenure?.disk : nil
  }

  /// - Precondition: called under the monitor of the event loop.
  func endTenure(of node: NodeID) {
    guard tenure?.node == node else { return }
    tenure.take()?.disk.fence()
    loop.timeline.endGraphs(of: id, named: nil, at: loop.time)
    loop.announce()
  }

  private func runKeeper(on id: NodeID, _ disk: GroupDisk?) {
    guard let keeper, let node = group?.nodes[id], let life = node.life else { return }
    @Sendable func report(_ error: any Error) {
      guard !life.site.incomingCalls.isOver, disk?.isFenced != true else { return }
      let text: String = ScriptError(error, at: .none).text
      life.site.settings.notify("weir: the stream graphs of raft group \(self.id) on \(node.alias): \(text)")
    }
    do {
      _ = try node.host.threads.start(name: "weir graphs", stackBytes: sessionStackBytes) { [self] in
        do { try node.run(life, as: keeper.sessions) { try keeper.work(disk, $0) } } catch { report(error) }
        loop.perform { if tenure?.disk === disk { tenure?.isReady = true } }
      }
    } catch { report(error) }
  }

  func keepGraphs(with keeper: GraphKeeper) {
    loop.perform {
      self.keeper = keeper
      for node in group?.leading ?? [] { didChangeRole(of: node) }
    }
  }

  // MARK: Finding the leader

  /// - Precondition: called under the monitor of the event loop.
  private func reachableTenure(from node: NodeID?) -> Tenure? {
    guard let tenure, let group, !tenure.disk.isFenced, group.nodes[tenure.node].isReachable else { return nil }
    return group.reaches(node, tenure.node) ? tenure : nil
  }

  func leadingDisk(seenFrom site: Site) -> GroupDisk? { loop.perform { reachableTenure(from: node(of: site))?.disk } }

  func awaitLeader(from site: Site, _ keeper: GraphKeeper) throws -> GroupDisk {
    guard let group else { throw ClusterLink.dropped }
    let own: NodeID? = node(of: site)
    return try loop.host.threads.asTask {
      loop.perform {
        isWanted = true
        keepGraphs(with: self.keeper ?? keeper)
      }
      let end: Deadline = Deadline(after: Self.startNanosecondsMax)
      let purpose: String = "the leader of raft group \(id)"
      while try loop.wait(for: purpose, atMost: group.patience, { reachableTenure(from: own) }) != nil {
        let ready: GroupDisk? = try loop.wait(for: purpose, atMost: group.settings.heartbeatInterval) {
          reachableTenure(from: own).flatMap { $0.isReady ? $0.disk : nil }
        }
        if let ready { return ready }
        if end.isOver { throw KernelError.value("\(purpose) is still starting its stream graphs; try again later") }
      }
      throw group.missingLeader(for: own)
    }
  }

  func catchUp(_ site: Site) throws { if let node = node(of: site) { try group?.awaitLeader(on: node) } }

  // MARK: The disk

  func commit(_ disk: GroupDisk) throws {
    guard let group else { throw GroupDisk.fenceError }
    // The disk of a node that crashes is fenced by an event, which keeps the monitor until the node has ended.
    var isOver: Bool = disk.isFenced
    while !isOver {
      var isRefused: Bool = false
      let goal: LogIndex? = loop.perform {
        guard let node = tenure?.node, tenure?.disk === disk else { return nil }
        isOver = !disk.offerChanges { bytes in
          let index: LogIndex? = group.append(.files(bytes), on: node)
          if let index { tenure?.lastIndex = index } else { isRefused = true }
          return !isRefused
        }
        return tenure?.lastIndex
      }
      let patience: Int64 = isRefused ? group.settings.heartbeatInterval / 10 : .max
      _ = try loop.wait(for: "raft group \(id)", atMost: patience) { () -> Bool? in
        guard let tenure, let goal, !disk.isFenced else { throw GroupDisk.fenceError }
        return !isRefused && group.appliedIndex(of: tenure.node) >= goal ? true : nil
      }
    }
    if disk.isFenced { throw GroupDisk.fenceError }
  }

  /// - Precondition: called by an event.
  func didApply(_ index: LogIndex, on node: NodeID) {
    if tenure?.node == node, index <= tenure?.lastIndex ?? 0 { loop.announce() }
  }

  func note(graph: String, isRunning: Bool, on disk: GroupDisk) {
    loop.perform {
      guard let tenure, tenure.disk === disk else { return }
      if isRunning { return loop.timeline.beginGraph(graph, of: id, on: tenure.node, at: loop.time) }
      loop.timeline.endGraphs(of: id, named: graph, at: loop.time)
    }
  }
}

extension ReplicationGroup {
  /// Adds an entry to the log of a leader, without waiting for its commit.
  /// - Returns: its index; nil while the node stands still, or hands over the lead.
  fileprivate func append(_ command: GroupCommand, on node: NodeID) -> LogIndex? {
    // Only a command with rows can fail to be encoded.
    guard !nodes[node].isPaused, let bytes = try? command.encoded() else { return nil }
    let index: LogIndex = servers[node].node.log.lastIndex + 1
    tell(node, .propose(.command(session: 0, sequence: 0, bytes), ticket: makeTicket()))
    return servers[node].node.log.lastIndex >= index ? index : nil
  }
}

extension ClusterLink {
  func graphGroups(of site: Site) -> [any GraphGroup] {
    guard let cluster = try? cluster() else { return [] }
    let node: NodeID? = cluster.nodes.first { $0.alias == site.alias }?.id
    return cluster.loop.perform { cluster.groups(of: node, with: .streamTables).map(\.graphs) }
  }
}
