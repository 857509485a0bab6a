import WeirTables

// Matches the columns of a backup's copy with those of a table that may have changed since.
extension TableDefinition {
  /// The columns of a copy to write into this table. They go by position, since columns can be renamed.
  /// - Parameters:
  ///   - listed: the table when any of its partitions was last copied.
  ///   - mayLackNewColumns: a table that still takes rows without its new columns goes on doing so.
  /// - Throws: `.value` if a dropped column may have shifted the others.
  func columns(of copy: TableSnapshot, listedAs listed: TableDefinition, mayLackNewColumns: Bool) throws -> [Vector] {
    let (names, numbers) = (columns.map(\.name), columns.map(\.number))
    let isAsListed = copy.names == listed.columns.map(\.name) && numbers.starts(with: listed.columns.map(\.number))
    let hint = "read the copy with `loadBackup`, and append the columns that you need"
    let moved = copy.names.enumerated().first { index, name in (names.firstIndex(of: name) ?? index) != index }
    if let moved, numbers != Array(numbers.indices), !isAsListed {
      throw KernelError(
        .value, "the column `\(moved.element)` has another position in the table than in a copy", hint: hint)
    }
    // A column that was added after the last one was dropped has its position, but a higher number.
    let isListed = copy.names == listed.columns.map(\.name)
    for (index, name) in copy.names.enumerated().prefix(names.count) where names[index] != name {
      guard numbers[index] != index, !isListed || listed.columns[index].number != numbers[index] else { continue }
      // A new type gives a higher number too.
      guard olderCount != nil || copy.columns[index].type == columns[index].type else { continue }
      throw KernelError(
        .value, "the column `\(name)` of a copy may have been dropped: the table has `\(names[index])` there",
        hint: hint)
    }
    let width = (acceptsOlderRows && mayLackNewColumns ? olderCount : nil) ?? columns.count
    return try padded(copy, toWidth: width).columns
  }

  /// A copy with nulls in the columns that were added since. A copy with other names stays as it is.
  func padded(_ copy: TableSnapshot, toWidth width: Int) throws -> TableSnapshot {
    let added = columns.prefix(width).dropFirst(copy.columns.count)
    guard !added.isEmpty, columns.map(\.name).starts(with: copy.names) else { return copy }
    guard !added.contains(where: { partitionColumns.contains($0.name) }) else { throw TableDefinition.fewerColumns }
    return try TableSnapshot(
      names: copy.names + added.map(\.name), columns: copy.columns + added.map { try $0.nulls(copy.rowCount) })
  }
}
