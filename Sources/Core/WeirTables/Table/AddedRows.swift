/// The position of rows that were appended to a stream table. `Table.rows` reads them, also after a purge.
package struct AddedRows: Sendable {
  package var offsets: Range<Int>
  /// The number of columns at that time. Later columns stand behind them.
  package let columnCount: Int
  /// Nil for a table that keeps all its rows.
  let epoch: PurgeEpoch?

  /// Whether the table may drop them from its snapshots.
  package var mayBePurged: Bool { epoch != nil }

  /// These rows and others that follow them; nil when those do not, or have other columns.
  package func joined(_ next: AddedRows) -> AddedRows? {
    guard next.offsets.lowerBound == offsets.upperBound, next.columnCount == columnCount, next.epoch === epoch else {
      return nil
    }
    return AddedRows(offsets: offsets.lowerBound..<next.offsets.upperBound, columnCount: columnCount, epoch: epoch)
  }
}

/// The time between two purges of a stream table. It keeps the rows of that time while `AddedRows` refer to them.
final class PurgeEpoch: @unchecked Sendable {
  // Unchecked: the gate of the table guards `last`.
  /// The table before the purge; nil until then.
  var last: TableSnapshot?
}
