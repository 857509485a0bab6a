import WeirTables

/// Removes some rows of a partition. A few rows of a large partition with sort columns become a delta with their slots,
/// and otherwise the remaining rows are written again.
struct PartitionDelete {
  let view: DatabaseTableView
  /// The index of the partition in the view.
  let place: Int
  /// The rows that the statement has read: all, or those of some blocks.
  let source: DatabaseRows
  /// The rows of `source` that go: ascending, or nil for all.
  let deleted: [Int]?

  /// A partition has at least this many rows for each deleted row that its files still hold.
  private static let rowsPerDeletedMin: Int = 16

  private var partition: DatabasePartition { view.partitions[place] }

  func run(_ write: inout PartitionWrite) throws {
    guard deletedCount > 0 else { return }
    if isDelta {
      let none: [Vector] = try view.definition.columns.map { try $0.nulls(0) }
      let delta: RowDelta = RowDelta(deletedSlots: try deletedSlots().sorted(), columns: none)
      return try write.add(delta, to: partition.labels, width: 0)
    }
    guard source.rowCount == partition.rowCount else { return try write.keep(try allKeptRows(), of: view, place) }
    try write.keep(deleted.map { RowOrder.others(than: $0, below: source.rowCount) } ?? [], of: view, place)
  }

  private var deletedCount: Int { deleted?.count ?? source.rowCount }

  private var isDelta: Bool {
    !view.definition.sortColumns.isEmpty && partition.rowCount >= 2 * PackedColumn.blockRows
      && (partition.deletedCount + deletedCount) * Self.rowsPerDeletedMin <= partition.rowCount
  }

  private func deletedSlots() throws -> [Int] {
    try source.storedRows(at: deleted ?? Array(0..<source.rowCount)).map { $0.slot }
  }

  /// The rows of the whole partition that stay, with those of the blocks that the statement has not read.
  private func allKeptRows() throws -> [Int] {
    var isDeleted: [Bool] = [Bool](repeating: false, count: partition.rowCount + partition.deletedCount)
    for slot in try deletedSlots() { isDeleted[slot] = true }
    let rows: [Int] = Array(0..<partition.rowCount)
    let stored: [SlotLookup.Match] = try view.rows(of: place).storedRows(at: rows)
    return rows.filter { !isDeleted[stored[$0].slot] }
  }
}
