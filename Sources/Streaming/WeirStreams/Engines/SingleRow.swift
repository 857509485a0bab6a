import WeirTables

/// A row of scalars as a batch. Its columns are used again for the next row: making vectors of one element would be
/// most of the work of engines that get their rows one by one.
struct SingleRow {
  private(set) var batch: TableSnapshot

  /// - Throws: `.memory`
  init(like shape: TableSnapshot) throws {
    batch = shape
    batch.columns = try shape.columns.map { try SingleRow.column(like: $0) }
    batch.rowCount = 1
  }

  private static func column(like model: Vector) throws -> Vector {
    let column = try model.emptyLike(capacity: 1)
    try column.append(.null(model.rowType, scale: model.scale))
    return column
  }

  /// Whether each value is one element of its column.
  /// - Precondition: there are as many as columns.
  static func takes(_ values: UnsafePointer<Cell>, _ shape: TableSnapshot) -> Bool {
    for place in shape.columns.indices where !values[place].isScalar || shape.columns[place].storage == .array {
      return false
    }
    return true
  }

  /// - Throws: `.type` for a value that does not become one of its column.
  mutating func write(_ values: UnsafePointer<Cell>) throws {
    for place in batch.columns.indices {
      // Somebody may have kept the last row. Strings would fill the memory of a vector that is written again and again.
      let isFree = isKnownUniquelyReferenced(&batch.columns[place]) && batch.columns[place].storage != .string
      if !isFree { batch.columns[place] = try SingleRow.column(like: batch.columns[place]) }
      try batch.columns[place].set(0, values[place])
    }
  }
}
