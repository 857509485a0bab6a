/// The checkpoints of one engine, for the statistics, the metrics and the console.
package struct CheckpointFigures: Sendable {
  package let engine: String
  /// The milliseconds since the last checkpoint; nil before the first.
  package let age: Int?
  package let status: CheckpointStatus
}

extension StreamHub {
  /// The figures of all engines that checkpoints save. It waits for no engine.
  package func checkpointFigures() -> [CheckpointFigures] { monitor.withLock { pipelines.nodes.compactMap(figures) } }

  /// - Precondition: called under the monitor.
  func figures(of node: PipelineNode) -> CheckpointFigures? {
    guard let engine = node.engine, engine.isSaved, node.pipeline != nil else { return nil }
    let now: Int64 = host.clock.localNanoseconds() / 1_000_000
    return CheckpointFigures(
      engine: engine.name, age: node.status.time.map { Int(max(0, now - $0)) }, status: node.status)
  }
}
