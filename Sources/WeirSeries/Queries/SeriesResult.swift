import WeirTables

/// The rows that a query gives, in the form in which values are computed with.
struct SeriesResult {
  var columns: [SeriesColumn]
  var values: [Vector]
  var count: Int
  /// For each row the number of its partition.
  var partitions: [Int]
  /// Columns behind the others that only order the rows.
  var hiddenCount = 0
  /// All items are aggregates over all rows, or constants.
  var isSingle = false

  mutating func keep(_ rows: [Int]) throws {
    values = try values.map { try $0.gather(rows) }
    partitions = rows.map { partitions[$0] }
    count = rows.count
  }

  /// Adds rows of the same columns. The vectors must belong to this result alone.
  mutating func append(_ more: SeriesResult) throws {
    for (own, rows) in zip(values, more.values) { try own.append(contentsOf: rows) }
    partitions += more.partitions
    count += more.count
  }

  mutating func dropHidden() {
    columns.removeLast(hiddenCount)
    values.removeLast(hiddenCount)
    hiddenCount = 0
  }

  /// The same rows with columns that tables can have.
  func storable(_ clock: SeriesClock) throws -> SeriesResult {
    var result = self
    for index in columns.indices where columns[index].type.sessionElement != nil {
      let own = values[index]
      let column = VectorExpression(columns[index].type) { _ in own }.storable(clock)
      result.columns[index].type = column.type
      result.values[index] = try column.values(RowBatch([], count: count, now: 0))
    }
    return result
  }

  /// The rows as a table of the session. Names that occur twice get a number.
  func table(_ clock: SeriesClock) throws -> Table {
    var seen: Set<String> = []
    let names = columns.map { column in
      var name = column.name
      var number = 1
      while !seen.insert(name).inserted {
        name = "\(column.name)_\(number)"
        number += 1
      }
      return name
    }
    let stored = try zip(columns, values).map { try clock.shown($1, $0.type) }
    var snapshot = try TableSnapshot(names: names, columns: stored)
    snapshot.isTimeSeries = true
    DeclaredColumns.record(self, clock.precision, shownAs: snapshot)
    return Table(snapshot)
  }
}
