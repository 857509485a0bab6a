import Synchronization

/// Counts the rows that this process has written to stored tables, for `/metrics`.
package final class WrittenRows: Sendable {
  /// The kind of table, as the metrics label it.
  package let kind: String
  private let total = Atomic(0)

  package static let dfs = WrittenRows("dfs")
  package static let series = WrittenRows("series")
  package static let wide = WrittenRows("wide")
  package static let persistedStreams = WrittenRows("persisted_stream")
  package static var all: [WrittenRows] { [dfs, series, wide, persistedStreams] }

  private init(_ kind: String) { self.kind = kind }

  package var count: Int { total.load(ordering: .relaxed) }

  package func add(_ rows: Int) { total.wrappingAdd(rows, ordering: .relaxed) }
}
