/// The entries that a query reads of one partition. If they come from files and are many, each use reads them again.
final class SelectedEntries: Sendable {
  typealias Filter = @Sendable (SortedCells) -> [ArraySlice<CellEntry>]

  let count: Int
  private let rows: ShardRows
  private let keys: KeySelection
  private let filter: Filter
  private let kept: [ArraySlice<CellEntry>]?

  /// A query holds the kept entries of all partitions at once.
  private static let keptBytesMax = 256 << 10

  /// - Parameter filter: returns the selected entries of a batch.
  init(of rows: ShardRows, _ keys: KeySelection, filter: @escaping Filter) throws {
    var count: Int = 0
    var readBytes: Int = 0
    var kept: [ArraySlice<CellEntry>]? = []
    try rows.forEachBatch(of: keys) { cells in
      let chunks: [ArraySlice<CellEntry>] = filter(cells)
      for chunk in chunks { count += chunk.count }
      if case .stored = rows { readBytes += cells.byteCount }
      if readBytes > Self.keptBytesMax { kept = nil } else { kept?.append(contentsOf: chunks) }
      return true
    }
    self.count = count
    self.rows = rows
    self.keys = keys
    self.filter = filter
    self.kept = kept
  }

  func forEachChunk(_ body: (ArraySlice<CellEntry>) throws -> Void) throws {
    if let kept { return try kept.forEach(body) }
    try rows.forEachBatch(of: keys) { cells in
      try filter(cells).forEach(body)
      return true
    }
  }
}
