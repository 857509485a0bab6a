import WeirRuntime
import WeirTables

/// The lost rows and blocked writes of an engine, a subscription or a writer since its creation.
package struct PartHealth {
  /// Whether rows or results have failed, and will not be tried again.
  package var hasLostRows: Bool = false
  package var lateRowCount: Int = 0
  /// Whether a table refuses its results for now.
  package var isBlocked: Bool = false
  /// Whether results are missing that a restart computes again. No checkpoint is taken until then.
  package var needsRestart: Bool = false

  /// - Precondition: called under the monitor.
  fileprivate init(of node: PipelineNode) {
    hasLostRows = node.outputs.hasLostRows.load(ordering: .relaxed)
    isBlocked = node.outputs.isRefused.load(ordering: .relaxed) || node.lane?.isBlocked == true
    needsRestart = node.loss != nil
  }
}

// None of these waits for a batch.
extension StreamHub {
  package func health(ofEngine value: EmbeddedValue) -> PartHealth? {
    guard let engine = value.cell.engine else { return nil }
    var health: PartHealth = monitor.withLock { PartHealth(of: engine.pipelineNode) }
    health.lateRowCount = engine.lateRowCount.load(ordering: .relaxed)
    return health
  }

  package func health(ofTable table: String, action: String) -> PartHealth? {
    monitor.withLock {
      guard let subscription = actions[table]?[action]?.first else { return nil }
      var health: PartHealth = PartHealth(of: subscription.pipelineNode)
      if subscription.sourceFailure != nil { health.needsRestart = true }
      if subscription.counts.hasLostHistory { health.hasLostRows = true }
      return health
    }
  }

  package func health(of writer: TableWriter) -> PartHealth {
    monitor.withLock { PartHealth(of: writer.lane.pipelineNode) }
  }

  package func lastError(of writer: TableWriter) -> String { writer.lastError.withLock { $0 } }
}
