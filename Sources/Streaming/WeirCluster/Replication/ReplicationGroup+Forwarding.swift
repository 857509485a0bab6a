import Synchronization
import WeirHost
import WeirRaft
import WeirRuntime
import WeirStorage
import WeirStreams
import WeirTables

// The writes of stream graphs. A graph stays on its node, so its writes go to whichever node leads.
extension ReplicationGroup {
  /// The time for which a write waits for a leader if its rows would be lost otherwise.
  private static let forwardingNanosecondsMax: Int64 = 300_000_000_000
  private static let forwardingPause: Int64 = 10_000_000

  /// Lets the leader commit a write. It is repeated while its outcome is unknown, and takes effect once.
  /// - Throws: what the command was refused for; `.writeConflict` if no leader has confirmed it.
  func forward(_ command: GroupCommand, of graph: PipelineOwner, from node: NodeID) throws -> CommandResult {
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
      let answer: Answer?
      do { answer = try ask(leader, atMost: patience) { .propose(content, ticket: $0) } } catch let error as KernelError
        where error.kind == .io
      {
        // The leader has stopped since it was found.
        answer = nil
      }
      if case .applied(let outcome)? = answer { return try result(of: outcome) }
      clock.sleep(nanoseconds: Self.forwardingPause)
    }
    throw KernelError(
      .value, "no leader of raft group \(id) has confirmed the write",
      hint: "most members must be running: see `getRaftStatus(\(id))`", cause: .writeConflict)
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
