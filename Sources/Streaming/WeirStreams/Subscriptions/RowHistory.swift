/// Rows on disk that a subscription gets before those in memory.
struct RowHistory: Sendable {
  private let files: StreamFiles
  /// Offsets of the rows that it has yet to get.
  private var offsets: Range<Int>

  /// Rows that are read at once, about.
  private static let rowsWanted = 1 << 16

  /// - Returns: nil for no rows.
  init?(_ files: StreamFiles?, _ offsets: Range<Int>) {
    guard let files, !offsets.isEmpty else { return nil }
    (self.files, self.offsets) = (files, offsets)
  }

  var rowCount: Int { offsets.count }

  /// - Throws: `.value` when the rows have been dropped meanwhile, `.io`.
  func nextRows() throws -> MessageBlock {
    guard let rows = try files.rows(from: offsets.lowerBound, rowsWanted: RowHistory.rowsWanted) else {
      throw MessageBlock.gone(offsets.lowerBound, first: files.offsets.upperBound)
    }
    return rows.clamped(to: offsets)
  }

  /// What is left behind some rows.
  func behind(_ rows: MessageBlock) -> RowHistory? { RowHistory(files, rows.offsets.upperBound..<offsets.upperBound) }
}
