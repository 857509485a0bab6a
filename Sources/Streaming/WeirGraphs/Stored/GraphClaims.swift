import WeirHost
import WeirTables

/// The graphs that tasks are starting, stopping or changing. Each graph has one such task at a time.
///
///     try claims.holding(["orca_graph.bars"]) { try stop() }
final class GraphClaims: @unchecked Sendable {
  // Unchecked: the monitor guards `holders`.
  private let monitor: Monitor = Monitor()
  private var holders: [String: TaskID] = [:]

  /// Waits until no other task holds one of the graphs, and takes them all at once.
  /// - Throws: `.interrupted`, and the error of `body`.
  func holding(_ graphs: [String], _ body: () throws -> Void) throws {
    // Graphs such as `a.orca_graph.b` and `orca_graph.a_b` name their parts alike.
    let keys: [String] = graphs.map(GraphWiring.prefix)
    let task: TaskID = TaskID.current
    let taken: [String] = try monitor.withLock {
      while keys.contains(where: { holders[$0] ?? task != task }) {
        try Interruption.explaining { () throws(WaitFailure) in
          try monitor.waitInterruptibly(for: "another change of the stream graph")
        }
      }
      return keys.filter { holders.updateValue(task, forKey: $0) == nil }
    }
    defer {
      monitor.withLock {
        for key in taken { holders[key] = nil }
        monitor.wakeAll()
      }
    }
    try body()
  }
}
