import Synchronization
import WeirHost
import WeirRaft
import WeirRuntime
import WeirStorage
import WeirStreams
import WeirTables

// The writes of stream graphs, and those to their tables, which go to whichever node leads.
extension ReplicationGroup {
  /// The time for which a write waits for a leader if its rows would be lost otherwise.
  private static let forwardingNanosecondsMax: Int64 = 300_000_000_000
  private static let forwardingPause: Int64 = 10_000_000

  /// Lets the leader commit a write. It is repeated while its outcome is unknown, and takes effect once.
  /// - Throws: what the command was refused for; `.writeConflict` if no leader has confirmed it.
  func forward(_ command: GroupCommand, of graph: PipelineOwner, from node: NodeID) throws -> CommandResult {
    // A replay needs no entry for the results that the replica has.
    if case .marked(let mark, _) = command,
      loop.perform({ machine(of: node).positions[mark.writer]?.covers(mark) == true })
    {
      return .appended(firstOffset: 0, rowCount: command.rowCount ?? 0)
    }
    let site: Site? = nodes[node].life?.site
    let (writer, write): (Int, WriteID) = loop.perform { beginWrite(from: node) }
    defer { loop.perform { _ = forwardingClients.remove(writer) } }
    let content: LogEntry.Content = .command(session: 0, sequence: 0, try GroupCommand.once(write, command).encoded())
    let clock: any Clock = nodes[node].host.clock
    // A batch with a mark waits in memory, and is sent again.
    let limit: Int64 = WriteRound.ofTask?.given != nil ? 2 * patience : max(2 * patience, Self.forwardingNanosecondsMax)
    let end: Int64 = clock.monotonicNanoseconds().clampedSum(limit)
    var attemptCount: Int = 0
    defer { if attemptCount > 1 { graph.waitingWriteCount.subtract(1, ordering: .relaxed) } }
    while clock.monotonicNanoseconds() < end, !graph.cancellation.isRequested {
      let isRunning: Bool = site != nil && nodes[node].life?.site === site
      guard isRunning || loop.perform({ nodes[node].isDraining && hasRunningMajority }) else { break }
      attemptCount += 1
      if attemptCount == 2 { graph.waitingWriteCount.add(1, ordering: .relaxed) }
      // A node that stops has no server any more, and so finds the leader as a client does.
      guard let leader = try findLeader(for: isRunning ? node : nil, atMost: settings.heartbeatInterval) else {
        continue
      }
      if case .applied(let outcome)? = try propose(content, to: leader) { return try result(of: outcome) }
      clock.sleep(nanoseconds: Self.forwardingPause)
    }
    throw KernelError(
      .value, "no leader of raft group \(id) has confirmed the write",
      hint: "most members must be running: see `getRaftStatus(\(id))`", cause: .writeConflict)
  }

  /// Lets the leader commit the write of a script or a client, likewise.
  /// - Throws: as `commit`.
  func forward(_ command: GroupCommand, from node: NodeID) throws -> CommandResult {
    guard loop.perform({ membership.members.contains(node) }) else { throw notMember(nodes[node].alias) }
    let (writer, own): (Int, WriteID) = loop.perform { beginWrite(from: node) }
    defer { loop.perform { _ = forwardingClients.remove(writer) } }
    // A client may send its request to another node too.
    var write: WriteID = ClusterRequest.current?.nextWrite() ?? own
    let end: Deadline = Deadline(after: patience)
    var isInDoubt: Bool = false
    while !end.isOver, let leader = try findLeader(for: node, atMost: settings.electionTimeout * 3) {
      let bytes: [UInt8] = try GroupCommand.once(write, command).encoded()
      switch try propose(.command(session: 0, sequence: 0, bytes), to: leader) {
      case .applied(let outcome):
        // The script may read its rows next. If the barrier fails, the write has still succeeded.
        if leader != node { try? readBarrier(on: node, .readIndex, atMost: settings.electionTimeout) }
        return try result(of: outcome)
      case .refused, .lost: break
      case .read, .unknown, nil:
        isInDoubt = true
        write = WriteID(client: write.client, sequence: -abs(write.sequence), ordinal: write.ordinal)
      }
      nodes[node].host.clock.sleep(nanoseconds: Self.forwardingPause)
    }
    throw isInDoubt ? timeOut() : missingLeader(for: node)
  }

  /// Waits for the outcome of an entry that may be repeated, for as long as an election takes.
  private func propose(_ content: LogEntry.Content, to leader: NodeID) throws -> Answer? {
    do {
      return try ask(leader, atMost: settings.electionTimeout * 2) { .propose(content, ticket: $0) }
    } catch let error as KernelError where error.kind == .io {
      // The leader has stopped since it was found.
      return .lost
    }
  }

  private var hasRunningMajority: Bool {
    let members: [NodeID] = Array(membership.members)
    return 2 * members.filter { servers[$0].isUp }.count > members.count
  }

  /// Waits for a short time until a node has applied the entries that any member has.
  /// - Throws: `.interrupted`
  func awaitLeader(on node: NodeID) throws {
    guard let goal = loop.perform({ latestReplica.map(appliedIndex) }) else { return }
    _ = try loop.wait(for: "the entries of raft group \(id)", atMost: patience) { () -> Bool? in
      appliedIndex(of: node) >= goal || nodes[node].life == nil ? true : nil
    }
  }

  /// Returns the id of a write, with the number of its client. A client has one write at a time.
  /// - Precondition: called under the monitor of the event loop.
  private func beginWrite(from node: NodeID) -> (Int, WriteID) {
    var writer: Int = 0
    while !forwardingClients.insert(writer).inserted { writer += 1 }
    // The term tells the tickets of this process from those of an earlier one. Each attempt counts as a repetition.
    let sequence: Int = (Int(servers[node].node.currentTerm) << 40) + makeTicket()
    let id: WriteID = WriteID(client: " graph \(writer)", sequence: -sequence, ordinal: 1)
    return (writer, id)
  }
}
