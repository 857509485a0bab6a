import WeirTables

/// New values for some rows of a partition. A few rows of a table with sort columns become a delta, and otherwise the
/// changed columns are written again.
struct PartitionUpdate {
  let view: DatabaseTableView
  /// The index of the partition in the view.
  let place: Int
  /// The rows that the statement has read: all, or those of some blocks.
  let source: DatabaseRows
  /// The changed columns by their index, with a value for each row of `source`.
  let columns: [Int: Vector]
  /// The changed rows of `source`, ascending; nil for all.
  let rows: [Int]?

  private var partition: DatabasePartition { view.partitions[place] }
  private var definition: TableDefinition { view.definition }

  func run(_ write: inout PartitionWrite) throws {
    if isDelta { return try appendDelta(&write) }
    let whole: [Int: Vector] = source.rowCount < partition.rowCount ? try wholeColumns() : columns
    try write.replaceColumns(of: view, place) { whole[$0] }
  }

  /// Whether the keys stay, and a delta has at most half as many values as a rewrite.
  private var isDelta: Bool {
    let keys: [String] = definition.sortColumns + definition.partitionColumns
    // Without unique keys, a delta is worth its cost for queries only in a large partition.
    let isLarge: Bool = !definition.sortColumns.isEmpty && partition.rowCount >= 2 * PackedColumn.blockRows
    guard definition.dropsDuplicates || isLarge,
      !columns.keys.contains(where: { keys.contains(definition.columns[$0].name) })
    else { return false }
    let width: Int = definition.columns.count
    let rewrittenWidth: Int = partition.segments.count == 1 ? columns.count : width
    return 2 * (rows?.count ?? source.rowCount) * width <= partition.rowCount * rewrittenWidth
  }

  private func appendDelta(_ write: inout PartitionWrite) throws {
    let given: [Int] = rows ?? Array(0..<source.rowCount)
    let matches: [SlotLookup.Match] = try source.storedRows(at: given)
    let order: [Int] = try RowDelta.firstRows(of: matches)
    let changed: [Int] = order.map { given[$0] }
    let values: [Int: Vector] = try columns.mapValues { try $0.gather(changed) }
    guard !changed.isEmpty,
      try !values.allSatisfy({ PartitionWrite.areEqual($0.value, try source.column($0.key).gather(changed)) })
    else { return }
    let found: [SlotLookup.Match] = order.map { matches[$0] }
    let lookup: SlotLookup = SlotLookup(partition.segments, write.reader(of: partition.labels))
    let all: [Vector] = try definition.columns.indices.map {
      try definition.columns[$0].own(try values[$0] ?? lookup.column($0, at: found))
    }
    let width: Int = partition.segments.reduce((columns.keys.max() ?? 0) + 1) { max($0, write.width(of: $1)) }
    try write.add(RowDelta(slots: found.map(\.slot), columns: all), to: partition.labels, width: width)
  }

  /// The changed columns with the values of the blocks that the statement has not read.
  private func wholeColumns() throws -> [Int: Vector] {
    let whole: DatabaseRows = try view.rows(of: place)
    var order: [Int] = Array(0..<whole.rowCount)
    var rowOfSlot: [Int] = [Int](repeating: 0, count: partition.rowCount + partition.deletedCount)
    for (row, stored) in try whole.storedRows(at: order).enumerated() { rowOfSlot[stored.slot] = row }
    let changed: [Int] = rows ?? Array(0..<source.rowCount)
    for (row, stored) in zip(changed, try source.storedRows(at: changed)) {
      order[rowOfSlot[stored.slot]] = whole.rowCount + row
    }
    var result: [Int: Vector] = [:]
    for (index, values) in columns {
      let both: Vector = try definition.columns[index].nulls(0)
      try both.append(contentsOf: try whole.column(index))
      try both.append(contentsOf: values)
      result[index] = try both.gather(order)
    }
    return result
  }
}
