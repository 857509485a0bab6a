import WeirTables

// Matches the columns of a backup's copy with those of a table that may have changed since.
extension TableDefinition {
  /// A copy in the columns of its backup's list. A backup of other partitions may have changed that list.
  func listed(_ copy: TableSnapshot) throws -> TableSnapshot {
    let names = columns.map(\.name)
    guard copy.names != names else { return copy }
    let hasMoved = copy.names.enumerated().contains { index, name in (names.firstIndex(of: name) ?? index) != index }
    let sources = names.enumerated().map { index, name in hasMoved ? copy.names.firstIndex(of: name) : index }
    return try TableSnapshot(names: names, columns: try filled(from: copy, at: sources))
  }

  /// The columns to write into this table. They go by position, since columns can be renamed, unless the table has
  /// dropped one: then they go by their numbers.
  /// - Parameters:
  ///   - copy: has the columns of `listed`.
  ///   - mayLackNewColumns: a table that still takes rows without its new columns goes on doing so.
  func columns(of copy: TableSnapshot, listedAs listed: TableDefinition, mayLackNewColumns: Bool) throws -> [Vector] {
    let (names, numbers) = (columns.map(\.name), columns.map(\.number))
    let listedNumbers = listed.columns.map(\.number)
    let hasSameNames = names.starts(with: copy.names)
    let hasDropped = numbers != Array(numbers.indices) && !numbers.starts(with: listedNumbers)
    if !hasSameNames, hasDropped {
      return try filled(from: copy, at: numbers.map(listedNumbers.firstIndex))
    }
    let width = (acceptsOlderRows && mayLackNewColumns ? olderCount : nil) ?? columns.count
    // With other names, missing columns could be any. The write refuses such rows.
    guard hasSameNames, copy.columns.count < width else { return copy.columns }
    return try filled(from: copy, at: (0..<width).map { $0 })
  }

  /// - Parameter sources: for the first columns, their indices in the copy. Columns that it lacks get nulls.
  private func filled(from copy: TableSnapshot, at sources: [Int?]) throws -> [Vector] {
    try zip(columns, sources).map { column, source in
      if let source, source < copy.columns.count { return copy.columns[source] }
      guard !partitionColumns.contains(column.name) else { throw TableDefinition.fewerColumns }
      return try column.nulls(copy.rowCount)
    }
  }
}
