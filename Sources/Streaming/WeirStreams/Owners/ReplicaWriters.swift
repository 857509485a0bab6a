import Synchronization

/// The replicated tables that the stream graphs of a cluster write. A node that crashes keeps its entries.
package final class ReplicaWriters: Sendable {
  /// By the names of the graphs, and then by the aliases of the nodes.
  private let tables: Mutex<[String: [String: Set<String>]]> = Mutex([:])

  package init() {}

  package func set(_ written: Set<String>, of graph: String, on node: String) {
    tables.withLock { $0[graph, default: [:]][node] = written.isEmpty ? nil : written }
  }

  /// Whether a graph of this name writes a table on another node too.
  package func hasTwin(of graph: String, on node: String, writing table: String) -> Bool {
    tables.withLock { $0[graph]?.contains { $0.key != node && $0.value.contains(table) } ?? false }
  }
}
