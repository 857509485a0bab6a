/// The columns of a table that functions compute with: all but the key columns of a keyed or indexed table. The key
/// columns go into the result unchanged, and stay its key.
///
///     let doubled = try NonKeyColumns(table).map { _, column in try twice(column) }
package struct NonKeyColumns {
  package let snapshot: TableSnapshot
  /// Ascending indices among all columns.
  package let indices: [Int]
  private let key: TableKey?
  private let kind: TableKind
  private let source: ObjectIdentifier

  /// - Parameter passesKeys: false for a function such as an aggregate, whose result has other rows.
  package init(_ table: Table, passesKeys: Bool = true) {
    let snapshot = table.snapshot
    let key =
      passesKeys && table.kind.overwrites && !FormerKernels.areInUse ? snapshot.key.map { TableKey($0.columns) } : nil
    indices = snapshot.names.indices.filter { key?.contains(snapshot.names[$0]) != true }
    kind = table.kind.isIndexed ? .indexed : .keyed
    source = ObjectIdentifier(table)
    (self.snapshot, self.key) = (snapshot, key)
  }

  /// The rows of another argument of the same call. A table that is given twice is read once.
  package func version(of table: Table) -> TableSnapshot {
    ObjectIdentifier(table) == source ? snapshot : table.snapshot
  }

  package var hasKey: Bool { key != nil }
  package var columns: [Vector] { indices.map { snapshot.columns[$0] } }

  /// The table of the results of `body`, which gets the index of a column and the column. If the results have other
  /// rows than the keys, the key columns are computed too.
  @inline(never)
  package func map(_ body: (Int, Vector) throws -> Vector) throws -> Table {
    var results = try indices.map { try body($0, snapshot.columns[$0]) }
    if !hasKey || fitsKeys(results) { return try table(of: results, at: indices) }
    for index in snapshot.columns.indices where !indices.contains(index) {
      results.insert(try body(index, snapshot.columns[index]), at: index)
    }
    return try Table(names: snapshot.names, columns: results)
  }

  /// The table of the results for some value columns. With a key and as many rows, it has the other columns too.
  /// - Precondition: there is a result for each index.
  package func table(of results: [Vector], at indices: [Int]) throws -> Table {
    precondition(results.count == indices.count, "\(results.count) results for \(indices.count) columns")
    guard hasKey, fitsKeys(results) else {
      return try Table(names: indices.map { snapshot.names[$0] }, columns: results)
    }
    var columns = snapshot.columns
    for (index, result) in zip(indices, results) { columns[index] = result }
    return Table(
      try TableSnapshot(names: snapshot.names, columns: columns.map { $0.sharingHeader() }), kind: kind, key: key)
  }

  private func fitsKeys(_ results: [Vector]) -> Bool { results.allSatisfy { $0.count == snapshot.rowCount } }
}
