import WeirHost
import WeirLog
import WeirRuntime
import WeirTables

// How an engine joins its pipeline, and saves and restores its states.
extension StreamEngine {
  func resume(from snapshots: EngineSnapshots, notify: (String) -> Void) throws {
    guard let states else { throw KernelError.unsupported("a \(engineKind.rawValue) has no states to save") }
    let restored = try snapshots.restore(states, of: pipelineNode, fingerprint: fingerprint, notify: notify)
    toleratedDropCount = core.droppedRowCount
    restoredDropCount = core.droppedRowCount
    guard let (counts, changed, edits) = restored else { return }
    if counts.count == rowCounts.count { rowCounts = counts }
    resumeTimers()
    let hint = "restore the former definition, or remove the snapshot from \(snapshots.directory) and replay the input"
    if !changed.isEmpty {
      let names: String = changed.map { "`\($0)`" }.joined(separator: ", ")
      throw KernelError(
        refusing: .changedState, "the snapshot of the engine `\(name)` was taken with another \(names)", spelling: hint)
    }
    // A graph has compared its steps with their states when it was submitted.
    guard !edits.isEmpty, pipelineNode.owner == nil else { return }
    throw KernelError(
      refusing: .editedState,
      "the snapshot of the engine `\(name)` was computed with another \(edits.joined(separator: " and "))",
      spelling: hint)
  }

  /// Starts the timers of restored states. They wait at least a second, so that the script can connect the output.
  /// - Precondition: the lock is held, or no other task has the engine yet.
  func resumeTimers() {
    guard core.usesClock else { return }
    core.resumeTimers(at: clock)
    nextWake.store(max(core.wakeTime ?? .max, clock.monotonicNanoseconds() + 1_000_000_000), ordering: .relaxed)
  }

  /// Restores an engine without `snapshotDir`, once it is known to belong to a pipeline. Called under the lock.
  func joinPipeline() throws {
    if let refusal { throw refusal }
    guard !hasJoined, pipelineNode.isMember.load(ordering: .relaxed) else { return }
    let hub = pipelineNode.hub
    let saved = try hub.monitor.withLock { () throws -> EngineSnapshots? in
      // A member leaves the graph when its site ends. Without its states it would write wrong results.
      guard pipelineNode.isInGraph || !pipelineNode.isMember.load(ordering: .relaxed) else {
        throw KernelError(.interrupted, "the pipeline of the engine `\(name)` has stopped")
      }
      guard isSaved, snapshots == nil, pipelineNode.lease == nil, !rowCounts.contains(where: { $0 > 0 }) else {
        return nil
      }
      for node in pipelineNode.pipeline?.nodes ?? [] {
        if let other = node.engine?.snapshots, let member = node.record?.members.first(where: { $0.name == name }) {
          return EngineSnapshots(member, beside: other)
        }
      }
      return nil
    }
    if let saved, let states {
      let empty = try states.encode().map { $0.sharingHeader() }
      do { try resume(from: saved, notify: hub.notify) } catch let error as KernelError where error.kind == .value {
        // The script has not asked for this snapshot, so an edited engine starts empty, and `checkMembers` warns.
        try states.decode(empty)
      } catch {
        hub.noteLoss(error, at: pipelineNode)
        throw error
      }
      borrowedSnapshots = saved
      resumeClock()
    }
    do { try hub.requireMembers(around: self) } catch {
      // No checkpoint passes the refused rows, so the next start gets them again.
      hub.noteLoss(error, at: pipelineNode)
      refusal = error
      throw error
    }
    hasJoined = true
    hub.checkMembers(around: self)
  }

  /// Replaces the states by a snapshot of its Raft group.
  /// - Parameter restarts: whether it returns to its first states when there is no snapshot.
  func resume(_ contents: SnapshotFile.Contents?, orRestarts restarts: Bool) throws {
    let hub = pipelineNode.hub
    let other = hub.monitor.withLock { graph.nodes.compactMap { $0.engine?.snapshots }.first }
    try hold {
      do {
        if let contents, let other {
          let own = ownSnapshots(beside: other)
          own.contents = contents
          try resume(from: own, notify: hub.notify)
        } else if restarts, let initial {
          try initial.states.withUnsafeBytes { bytes in
            var decoder = ByteDecoder(bytes, at: FilePlace(name))
            try states?.decode(try SnapshotFile.columns(from: &decoder))
          }
          rowCounts = initial.rowCounts
          hub.monitor.withLock { pipelineNode.record = nil }
        }
        refusal = nil
      } catch {
        refusal = error
        throw error
      }
      resumeClock()
    }
  }

  /// Sets the alarm of an engine that is restored after its creation.
  private func resumeClock() {
    guard core.usesClock else { return }
    nextWake.store(core.wakeTime ?? .max, ordering: .relaxed)
    board.wakeTimeChanged(of: self)
  }

  private func ownSnapshots(beside other: EngineSnapshots) -> EngineSnapshots {
    let member = CheckpointRecord.Member(name: name, directory: other.file.member.directory)
    let own = snapshots ?? borrowedSnapshots ?? EngineSnapshots(member, beside: other)
    if snapshots == nil { borrowedSnapshots = own }
    return own
  }

  /// - Parameter first: a member with snapshots.
  /// - Returns: nil for an engine that is not saved.
  func copyStates(beside first: StreamEngine, at source: Int?) throws -> EngineCopy? {
    try hold {
      try joinPipeline()
      guard isSaved, let states, let other = first.snapshots else { return nil }
      return try ownSnapshots(beside: other).copy(states, of: self, source: source)
    }
  }

  /// The id of the last message in the last checkpoint, after one that is due; -1 for none.
  func savedMessage() throws -> Int64 {
    try pipelineNode.hub.awaitCheckpoints(of: pipelineNode)
    if snapshots == nil { try hold(joinPipeline) }
    return pipelineNode.hub.monitor.withLock { pipelineNode.status.message }
  }

  /// Gives a warning about its pipeline. As an error it fails the next batch, after that has been computed.
  func warn(_ warning: Warning, _ predicate: String, hint: String) {
    do { try origin.warn(warning, "the engine `\(name)` \(predicate)", hint: hint) } catch {
      pipelineNode.outputs.postpone(ScriptError(error, at: .none))
    }
  }
}
