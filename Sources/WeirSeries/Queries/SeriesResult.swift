import WeirTables

/// The rows that a query gives, in the form in which values are computed with.
struct SeriesResult {
  var columns: [SeriesColumn]
  var values: [Vector]
  var count: Int
  /// For each row the number of its partition; may be empty where no limit counts partitions.
  var partitions: [Int]
  /// Columns behind the others that only order the rows.
  var hiddenCount = 0
  /// All items are aggregates over all rows, or constants.
  var isSingle = false
  /// The precision of its times, which `QueryRun` sets.
  var precision = TimePrecision.milliseconds

  mutating func keep(_ rows: [Int]) throws {
    values = try values.map { try $0.gather(rows) }
    if !partitions.isEmpty { partitions = rows.map { partitions[$0] } }
    count = rows.count
  }

  /// Gives the times in another precision.
  mutating func convertTimes(to wanted: TimePrecision) throws {
    for index in columns.indices where columns[index].type.form == .time {
      values[index] = try wanted.ticks(values[index], of: precision)
    }
    precision = wanted
  }

  /// Turns the members of JSON tags into their texts.
  mutating func dropKinds() throws { try convert(where: { $0 == .jsonMember }, \.plain) }

  private mutating func convert(
    where isWanted: (DataType) -> Bool, _ body: (VectorExpression) -> VectorExpression
  ) throws {
    for index in columns.indices where isWanted(columns[index].type) {
      let column = body(.column(index, columns[index].type))
      values[index] = try column.values(RowBatch(values, count: count, now: 0))
      columns[index].type = column.type
    }
  }

  mutating func dropHidden() {
    columns.removeLast(hiddenCount)
    values.removeLast(hiddenCount)
    hiddenCount = 0
  }

  /// The same rows with columns that tables can have, in the precision of a clock.
  func storable(_ clock: SeriesClock) throws -> SeriesResult {
    var result = self
    try result.convertTimes(to: clock.precision)
    try result.convert(where: { $0.sessionElement != nil || $0 == .jsonMember }) { $0.storable(clock) }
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
    var result = self
    try result.dropKinds()
    let stored = try zip(result.columns, result.values).map { try clock.shown($1, $0.type) }
    var snapshot = try TableSnapshot(names: names, columns: stored)
    snapshot.isTimeSeries = true
    try DeclaredColumns.record(self, clock.precision, shownAs: snapshot)
    return Table(snapshot)
  }
}
