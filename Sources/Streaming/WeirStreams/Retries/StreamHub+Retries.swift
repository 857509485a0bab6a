import WeirHost
import WeirRuntime
import WeirTables

// The attempts of the results, dead letters and checkpoints that wait in the `RetryScheduler`.
extension StreamHub {
  // MARK: Results and dead letters

  /// Has the scheduler write the rows that wait in the outputs of a node.
  /// - Precondition: the task holds the lock of these outputs.
  func noteRefusal(_ reason: ScriptError, of node: PipelineNode, by target: EmbeddedValue, isExpected: Bool) {
    guard monitor.withLock({ !waitingNodes.contains { $0.node === node } }) else { return }
    let known: String? = target.cell.table.flatMap { ($0.sink as? TablePersistence)?.name }
    let name: String = known ?? target.cell.databaseTable?.name ?? site?.shared.name(of: target.cell) ?? "a table"
    let part: RetryScheduler.Part = RetryScheduler.Part(.results, name, of: node)
    monitor.withLock { waitingNodes.append((node, part)) }
    let report: String = "rows for \(name) are not written: \(reason.text)"
    retries.noteFailure(of: part, report, isExpected: isExpected, shortage: .of(reason)) { [self] in
      retryRows(of: node)
    }
  }

  /// Called when no rows wait in these outputs any more.
  /// - Precondition: the task holds their lock.
  func endRefusal(of outputs: PipelineOutputs, isWritten: Bool) {
    let ended = monitor.withLock {
      waitingNodes.firstIndex { $0.node.outputs === outputs }.map { waitingNodes.remove(at: $0) }
    }
    guard let part = ended?.part else { return }
    if isWritten { retries.noteSuccess(of: part) } else { retries.cancel(part) }
  }

  /// Tries to write all results and dead letters that wait, on the calling task.
  package func retryWaitingRows() { for waiting in monitor.withLock({ waitingNodes }) { retryRows(of: waiting.node) } }

  private func retryRows(of node: PipelineNode) {
    // The rows of a Raft group's former leader are computed again by the next one.
    let isNeeded: Bool = monitor.withLock {
      guard let pipeline = node.pipeline, pipeline.lease != nil else { return node.isInGraph }
      return pipeline.nodes.contains { $0.subscription?.isActive == true }
    }
    do {
      guard isNeeded else { return try node.outputs.endAttempts() }
      // A checkpoint may hold the queues that the rows fill, so this does not wait for them.
      let full: PostponedWaits.Collected? = try PostponedWaits().collecting {
        try PipelineNode.current.withValue(node) { try node.outputs.retry() }
      }
      if full != nil { deliverForCheckpoint() }
    } catch {
      // The rows still wait, and the log has the reason.
    }
  }

  /// Gives the waiting rows of a graph that stops a last attempt. Its next start replays those that are left.
  /// - Throws: `.interrupted`
  package func endWaitingRows(of owner: PipelineOwner) throws {
    for (node, part) in monitor.withLock({ waitingNodes.filter { $0.node.owner === owner } }) {
      do { try PipelineNode.current.withValue(node) { try node.outputs.retry() } } catch {
        if !owner.isFenced { notify("weir: a stream graph has stopped while rows for \(part.name) are not written") }
        try node.outputs.discard()
      }
    }
  }

  // MARK: Checkpoints

  /// Has the scheduler repeat a checkpoint that has met a full disk, or another limit of the system.
  /// - Parameter node: that of the first engine of the pipeline.
  func noteRefusedCheckpoint(
    _ part: RetryScheduler.Part, of node: PipelineNode, _ report: String, _ shortage: Shortage?
  ) {
    retries.noteFailure(of: part, report, shortage: shortage) { [self] in
      let (isNeeded, run): (Bool, CheckpointRun?) = monitor.withLock {
        let isNeeded: Bool = node.pipeline != nil && !node.status.error.isEmpty
        return (isNeeded, isNeeded ? beginCheckpoint(of: node, for: nil) : nil)
      }
      if !isNeeded { retries.cancel(part) }
      // The run counts its own failure.
      try? run?.perform()
    }
  }

  /// The number of checkpoints that an engine has written since its creation.
  package func checkpointCount(of engine: EmbeddedValue) -> Int {
    monitor.withLock { engine.cell.engine?.pipelineNode.status.count ?? 0 }
  }

  // MARK: The end of a site

  /// Whether rows that the site has acknowledged are lost, or would be if the process ended now.
  package static func hasUnwrittenRows(at site: Site) -> Bool {
    let board: PersistenceBoard? = site.services.existing()
    return RetryScheduler.of(site).hasLostRows.load(ordering: .relaxed)
      || board?.workerStatus.contains { $0.queueDepth > 0 } == true
  }
}
