import WeirTables

/// Removes some rows of a partition. A few rows of a large partition with sort columns become a delta with their slots,
/// and otherwise the remaining rows are written again.
struct PartitionDelete {
  let view: DatabaseTableView
  /// The index of the partition in the view.
  let place: Int
  /// The rows that the statement has read: all, or those of some blocks.
  let source: DatabaseRows
  /// The rows of `source` that stay, ascending.
  let kept: [Int]

  /// A partition has at least this many rows for each deleted row that its files still hold.
  private static let rowsPerDeletedMin: Int = 16

  private var partition: DatabasePartition { view.partitions[place] }

  func run(_ write: inout PartitionWrite) throws {
    guard kept.count < source.rowCount else { return }
    if isDelta {
      let none: [Vector] = try view.definition.columns.map { try $0.nulls(0) }
      let delta: RowDelta = RowDelta(deletedSlots: try deletedSlots().sorted(), columns: none)
      return try write.add(delta, to: partition.labels, width: 0)
    }
    try write.keep(source.rowCount < partition.rowCount ? try allKeptRows() : kept, of: view, place)
  }

  private var isDelta: Bool {
    let deletedCount: Int = partition.deletedCount + source.rowCount - kept.count
    return !view.definition.sortColumns.isEmpty && partition.rowCount >= 2 * PackedColumn.blockRows
      && deletedCount * Self.rowsPerDeletedMin <= partition.rowCount
  }

  private func deletedSlots() throws -> [Int] {
    var rows: [Int] = []
    var next: Int = 0
    for row in kept {
      if next < row { rows += next..<row }
      next = row + 1
    }
    rows += next..<source.rowCount
    return try source.storedRows(at: rows).map { $0.slot }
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
