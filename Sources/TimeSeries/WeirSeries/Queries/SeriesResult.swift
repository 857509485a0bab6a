import WeirQueries
import WeirRuntime
import WeirSyntax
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
  /// In the result of one part: values by which the rows of all parts sort into their order.
  var origin: [Vector] = []
  /// The rows of a result that does not fit. `values` has none then.
  var spilled: SpilledRows?
  /// The indices of the columns that are `NULL` as it is written. In a union they take the type of the other query.
  var untypedColumns: Set<Int> = []
  /// The indices of the columns of times that `table` gives as strings: see `keepRepeatedHoursApart`.
  var columnsWithOffsets: Set<Int> = []
  /// Whether those strings have the form of ISO 8601.
  var hasISOTimes = false

  func batch(now: Int64) -> RowBatch { RowBatch(values, count: count, now: now) }

  mutating func keep(_ rows: [Int]) throws {
    values = try values.map { try $0.gather(rows) }
    origin = try origin.map { try $0.gather(rows) }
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
      values[index] = try column.values(batch(now: 0))
      columns[index].type = column.type
    }
  }

  mutating func dropHidden() { removeHidden(columns.count - hiddenCount..<columns.count) }

  mutating func removeHidden(_ indices: Range<Int>) {
    columns.removeSubrange(indices)
    values.removeSubrange(indices)
    hiddenCount -= indices.count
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
    var result = self
    try result.dropKinds()
    let stored = try result.columns.indices.map { try result.shownColumn($0, clock) }
    var snapshot = try TableSnapshot(names: ColumnNames.unique(columns.map(\.name), separator: "_"), columns: stored)
    snapshot.isTimeSeries = true
    try DeclaredColumns.record(self, clock.precision, shownAs: snapshot)
    return Table(snapshot)
  }
}

extension SeriesResult {
  /// - Parameter items: those of the statement, then the hidden ones.
  init(_ items: [WindowItem], of statement: SelectStatement, _ values: [Vector], _ partitions: [Int]) {
    self.init(
      columns: items.map { SeriesColumn(name: $0.name, type: $0.expression.type) }, values: values,
      count: partitions.count, partitions: partitions, hiddenCount: items.count - statement.items.count)
    untypedColumns = items.map(\.expression).untypedIndices
  }
}

extension [VectorExpression] {
  /// See `SeriesResult.untypedColumns`.
  var untypedIndices: Set<Int> { Set(indices.filter { self[$0].isUntyped }) }
}
