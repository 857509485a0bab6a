import WeirHost
import WeirTables

/// A batch of a stream graph that waits in memory until a replicated table has confirmed it.
///
///     try write.attempt { try table.append(columns) }
///
/// The Raft group recognises the attempts of one batch by this object, so that it applies the batch once.
package final class RetriedWrite: Sendable {
  private static let running: TaskLocal<RetriedWrite> = TaskLocal<RetriedWrite>()

  let owner: PipelineOwner

  init(of owner: PipelineOwner) { self.owner = owner }

  /// The batch that the calling task is writing.
  package static var current: RetriedWrite? { running.value }

  func attempt(_ body: () throws -> Void) throws { try Self.running.withValue(self, body) }
}

extension Table {
  /// Whether it is a replicated stream table or a replicated MVCC table.
  package var isInRaftGroup: Bool { isReplicated || sink?.publishesChanges == true }
}
