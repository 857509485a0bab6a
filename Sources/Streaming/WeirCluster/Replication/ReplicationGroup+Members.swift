import WeirRaft
import WeirRuntime
import WeirTables

/// Changes of the group itself.
extension ReplicationGroup {
  /// Changes the membership by one server, when the group is ready for it.
  /// - Throws: `.value` when it does not fit the membership, or there is no majority for it.
  func change(_ change: MembershipChange) throws {
    let clock = nodes[0].host.clock
    let end = clock.monotonicNanoseconds() + patience * 2
    while clock.monotonicNanoseconds() < end {
      guard let leader = loop.perform({ currentLeader }) else {
        clock.sleep(nanoseconds: Self.pause)
        continue
      }
      switch try ask(leader, atMost: patience, { .changeMembership(change, ticket: $0) }) {
      case .applied: return
      case .refused(.changeRefused):
        // A learner may still be behind.
        guard case .promote(let node) = change, loop.perform({ membership.learners.contains(node) }) else {
          throw KernelError.value("The change does not fit the members of raft group \(id).")
        }
      default: break
      }
      clock.sleep(nanoseconds: Self.pause)
    }
    throw KernelError.value("No majority of raft group \(id) agrees on the change.")
  }

  private static let pause: Int64 = 50_000_000

  /// Lets all servers that are up write a snapshot, unless nothing has changed.
  func writeSnapshots() {
    for node in membership.members where servers[node].isUp && !nodes[node].isPaused {
      if appliedIndex(of: node) > servers[node].node.snapshot?.lastIndex ?? 0 { writeSnapshot(on: node) }
    }
  }

  /// Does so again and again.
  /// - Parameter interval: in nanoseconds.
  func writeSnapshots(each interval: Int64) {
    loop.add(after: interval) { [unowned self] in
      writeSnapshots()
      writeSnapshots(each: interval)
    }
  }

  /// - Returns: false when the node does not lead after `nanoseconds`.
  func transferLeadership(to node: NodeID, atMost nanoseconds: Int64) throws -> Bool {
    loop.perform { if let leader = currentLeader { tell(leader, .transferLeadership(to: node)) } }
    return try loop.wait(for: "the new leader of raft group \(id)", atMost: nanoseconds) {
      currentLeader == node ? true : nil
    } ?? false
  }

}
