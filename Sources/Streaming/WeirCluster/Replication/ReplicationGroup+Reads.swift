import WeirRaft
import WeirTables

/// Reads that miss no row.
extension ReplicationGroup {
  /// Returns when the replica of a node has all that was committed before the call.
  /// - Throws: `.value` when no majority confirms it.
  func readBarrier(on node: NodeID, _ mode: ReadMode, atMost nanoseconds: Int64 = .max) throws {
    let clock = nodes[0].host.clock
    let end = clock.monotonicNanoseconds() + min(nanoseconds, patience)
    while clock.monotonicNanoseconds() < end {
      if case .read(_?)? = try ask(node, atMost: settings.electionTimeout, { .read(ticket: $0, mode) }) { return }
      clock.sleep(nanoseconds: Self.retryInterval)
    }
    throw KernelError(
      .value, "No majority of raft group \(id) confirms that the rows on \(nodes[node].alias) are the latest.",
      cause: .noLeader)
  }

  private static let retryInterval: Int64 = 50_000_000

  /// For the tables of a node; nil where queries read the rows that are there.
  func readPreparation(on node: NodeID) -> (any ReadPreparation)? {
    readsLatestRows ? ReplicaPreparation(self, on: node) : nil
  }
}

/// Lets each query of a replicated table wait for the latest rows.
private final class ReplicaPreparation: ReadPreparation {
  private let group: ReplicationGroup
  private let node: NodeID

  init(_ group: ReplicationGroup, on node: NodeID) { (self.group, self.node) = (group, node) }

  func prepare(_ table: Table, for reader: any TableReader) throws { try group.readBarrier(on: node, .readIndex) }
}
