import Synchronization
import WeirHost
import WeirRuntime
import WeirTables

/// Runs an engine under the restricting policy of its creator, whichever task brings the rows.
struct EngineConfinement {
  /// Used under the lock of the engine.
  private let session: SessionContext

  /// Nil for a creator without such a policy.
  init?(of creator: SessionContext) {
    guard creator.restriction != nil else { return nil }
    session = SessionFactory(inheriting: creator).makeSession(at: creator.site)
  }

  var policy: SessionPolicy? { session.restriction }

  /// Runs `body`, which stops with the calling task and at the time limit.
  func run(_ body: () throws -> Void) throws {
    session.cancellation.reset()
    guard let outer = Cancellation.ofTask else { return try session.enterFromOutside(body) }
    guard policy?.seconds != nil else { return try session.enterFromOutside { try outer.watching(body) } }
    // A cancellation has one follower at a time, so in a parallel loop only the limit ends the work.
    if TaskID.isInsideLoop { return try session.enterFromOutside(body) }
    try outer.whileFollowed(by: session.cancellation) { try session.enterFromOutside(body) }
  }
}

extension StreamEngine {
  /// Checks a change of the metrics or rules. They run under the policy of the engine's creator, so a restricted
  /// session changes only the engines of its own policy. Nothing is known about the new code.
  /// - Throws: `<NoPrivilege>`
  func requireNewCode(from session: SessionContext) throws {
    try requireReadableInput()
    if session.restriction !== confinement?.policy {
      try session.requireUnrestricted(to: "change the engine `\(name)` of another session")
    }
    hasPureCode.store(false, ordering: .relaxed)
    pipelineNode.hub.monitor.withLock { graph.dataflow.version += 1 }
  }
}
