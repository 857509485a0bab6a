import WeirHost
import WeirLog
import WeirRuntime
import WeirTables

/// One term in which this site leads a Raft group, and keeps checkpoints in the group's log.
/// Its functions wait for the cluster, so callers do not hold the monitor of the hub.
package protocol GroupLease: AnyObject, Sendable {
  var groupID: Int { get }
  var term: Int { get }
  /// The committed snapshot of an engine; nil for none.
  func snapshot(of engine: String) -> [UInt8]?
  /// The user whose engine the group knows by this name; nil for none, and for a snapshot of release 0.7.0.
  func owner(of engine: String) -> StreamOwner?
  /// Whether the group moves an engine of this name to its leaders.
  func hasRecipe(for engine: String) -> Bool
  /// Commits snapshots together with the offsets of the group's subscriptions.
  /// - Throws: `.value` after the term, and for an unknown outcome.
  func commit(_ snapshots: [(engine: String, bytes: [UInt8])], offsets: [(store: any OffsetStore, offset: Int)]) throws
  /// Whether the group replicates a table.
  func replicates(_ table: Table) -> Bool
  /// Removes a dropped engine from the group, if this site still leads it.
  func forget(_ engine: String) throws
}

extension Pipeline {
  /// Whether it has a source whose offset a group does not know, so that the next leader could not resume it.
  func hasSource(outside groupID: Int) -> Bool {
    nodes.contains { $0.subscription.map { $0.hasDurableSource && $0.progress.store?.groupID != groupID } ?? false }
  }

  /// Nil for a pipeline whose checkpoints are files. A former leader keeps its lease, and so commits nothing.
  var lease: (any GroupLease)? {
    nodes.first { $0.lease != nil }?.lease.flatMap { hasSource(outside: $0.groupID) ? nil : $0 }
  }
}

extension StreamEngine {
  /// Whether the part that a group knows by the name of this engine is this engine.
  fileprivate func mayResume(with lease: any GroupLease) -> Bool {
    guard lease.owner(of: name)?.admits(creator) ?? true else { return false }
    return recipe?.groupID == lease.groupID || !lease.hasRecipe(for: name)
  }
}

extension StreamHub {
  /// Gives the engines of a group the states of its last checkpoints, unless they have run in this term already.
  /// - Precondition: the subscriptions of earlier terms have ended.
  /// - Throws: `.interrupted`, and the error of a snapshot that does not fit, after the other engines were restored.
  package func resumeEngines(with lease: any GroupLease) throws {
    typealias Candidate = (engine: StreamEngine, isInGroup: Bool, hasLed: Bool)
    let saved: [Candidate] = monitor.withLock {
      pipelines.nodes.compactMap { node in
        guard let engine = node.engine, engine.isSaved, node.pipeline?.hasSource(outside: lease.groupID) != true,
          node.lease.map({ $0.groupID == lease.groupID && $0.term < lease.term }) ?? true
        else { return nil }
        let members: [PipelineNode] = node.pipeline?.nodes ?? []
        let isInGroup: Bool = members.contains { $0.engine?.groupID == lease.groupID }
        return (engine, isInGroup, members.contains { $0.lease?.term ?? .max < lease.term })
      }
    }
    let candidates: [Candidate] = saved.filter { $0.engine.mayResume(with: lease) }
    var failure: (any Error)?
    for (engine, isInGroup, hasLed) in candidates {
      let bytes: [UInt8]? = lease.snapshot(of: engine.name)
      guard isInGroup || bytes != nil else { continue }
      if hasLed { try discardWork(of: engine.pipelineNode) }
      do { try engine.resume(try bytes.map(Self.contents), orRestarts: hasLed) } catch { failure = error }
    }
    // Only now, because a checkpoint must not find a pipeline that is half restored.
    let resumed: [Candidate] = candidates.filter { $0.isInGroup || lease.snapshot(of: $0.engine.name) != nil }
    monitor.withLock {
      for candidate in resumed {
        candidate.engine.pipelineNode.lease = lease
        pipelines.connectByDefinition([candidate.engine.pipelineNode])
      }
    }
    if let failure { throw failure }
  }

  /// Waits for the rows of an earlier term, and drops their unwritten results, which the replay computes again.
  private func discardWork(of node: PipelineNode) throws {
    var members: [PipelineNode] = []
    try wait(looksAtClock: true) {
      members = node.pipeline?.nodes ?? []
      for member in members { member.loss = nil }
      return node.pipeline.map { $0.hold == nil && $0.isAtRest } ?? true
    }
    for member in members { try member.outputs.discard() }
  }

  private static func contents(_ bytes: [UInt8]) throws -> SnapshotFile.Contents {
    try bytes.withUnsafeBytes { bytes in
      var decoder = ByteDecoder(bytes, at: FilePlace("the checkpoint of a raft group"))
      return (try CheckpointRecord(from: &decoder), try SnapshotFile.columns(from: &decoder))
    }
  }
}
