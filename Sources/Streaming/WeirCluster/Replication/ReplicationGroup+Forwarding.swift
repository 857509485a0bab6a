import WeirHost
import WeirRaft
import WeirRuntime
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
    let (writer, write): (Int, WriteID) = loop.perform {
      // A client of `AppliedWrites` has one write under way.
      var writer: Int = 0
      while !busyWriters.insert(writer).inserted { writer += 1 }
      // The term tells the tickets of this process from those of an earlier one. Each attempt counts as a repetition.
      let sequence: Int = (Int(servers[node].node.currentTerm) << 40) + makeTicket()
      return (writer, WriteID(client: " graph \(writer)", sequence: -sequence, ordinal: 1))
    }
    defer { loop.perform { _ = busyWriters.remove(writer) } }
    let content: LogEntry.Content = .command(session: 0, sequence: 0, try GroupCommand.once(write, command).encoded())
    let clock: any Clock = nodes[node].host.clock
    let limit: Int64 = PipelineOwner.keepsRefusedRows ? 2 * patience : max(2 * patience, Self.forwardingNanosecondsMax)
    let end: Int64 = clock.monotonicNanoseconds().clampedSum(limit)
    while clock.monotonicNanoseconds() < end, !graph.cancellation.isRequested, let site, nodes[node].life?.site === site
    {
      guard let leader = try findLeader(for: node, atMost: settings.heartbeatInterval) else { continue }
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
}
