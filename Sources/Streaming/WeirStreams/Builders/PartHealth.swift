import Synchronization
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
  /// Whether one call has been running for `slowSeconds`.
  package var isSlow: Bool = false
  /// Whether its rows wait for a thread that such a call of another part occupies.
  package var isBehindSlowCall: Bool = false
  /// Whether it has rows that it has not passed on, or a timer that is due.
  package var hasWork: Bool = false

  package static let slowSeconds: Int64 = 10

  fileprivate static func isSlow(since start: Int64?, at now: Int64) -> Bool {
    start ?? .max <= now - slowSeconds * 1_000_000_000
  }

  /// - Precondition: called under the monitor.
  fileprivate init(of node: PipelineNode) {
    hasLostRows = node.outputs.hasLostRows.load(ordering: .relaxed)
    isBlocked = node.outputs.isRefused.load(ordering: .relaxed) || node.lane?.isBlocked == true
    if node.allSends.contains(where: { $0.outage != nil }) { isBlocked = true }
    needsRestart = node.loss != nil
    let lanes: [DispatchLane] = node.lane.map { [$0] } ?? node.engine?.lanes ?? []
    hasWork = isBlocked || lanes.contains { !$0.isIdle }
    isSlow = lanes.contains { Self.isSlow(since: $0.busySince, at: node.hub.now) }
  }
}

// None of these waits for a batch.
extension StreamHub {
  package func health(ofEngine value: EmbeddedValue) -> PartHealth? {
    guard let engine = value.cell.engine else { return nil }
    var health: PartHealth = monitor.withLock { PartHealth(of: engine.pipelineNode) }
    health.lateRowCount = engine.lateRowCount.load(ordering: .relaxed)
    let time: Int64 = engine.clock.monotonicNanoseconds()
    let callStart: Int64? = (engine.core as? FunctionCore)?.busySince.load(ordering: .relaxed)
    if PartHealth.isSlow(since: callStart, at: time) { health.isSlow = true }
    if callStart ?? .max <= time || engine.wakeTime ?? .max <= time { health.hasWork = true }
    // One thread wakes all engines.
    health.isBehindSlowCall = PartHealth.isSlow(since: engine.wakeTime, at: time)
    return health
  }

  package func health(ofTable table: String, action: String) -> PartHealth? {
    monitor.withLock {
      guard let subscription = actions[table]?[action]?.first else { return nil }
      var health: PartHealth = PartHealth(of: subscription.pipelineNode)
      if subscription.sourceFailure != nil { health.needsRestart = true }
      if subscription.counts.hasLostHistory { health.hasLostRows = true }
      health.isSlow = PartHealth.isSlow(since: subscription.server?.busySince, at: now)
      if subscription.unhandledRowCount() > 0 || subscription.hasHistory { health.hasWork = true }
      let servers: [StreamWorker] = schedule.isPooled(subscription) ? workers : [subscription.worker]
      health.isBehindSlowCall =
        !subscription.isBusy && (subscription.queueDepth() > 0 || subscription.hasHistory)
        && servers.allSatisfy { PartHealth.isSlow(since: $0.busySince, at: now) }
      return health
    }
  }

  package func health(of writer: TableWriter) -> PartHealth {
    monitor.withLock { PartHealth(of: writer.lane.pipelineNode) }
  }

  package func lastError(of writer: TableWriter) -> String { writer.lastError.withLock { $0 } }
}
