import WeirTables

/// The time of the latest row that a stream has had from each table of its source.
///
///     let isBehind = ticks.precedesLatest(time, of: table)
///     ticks.note(rows)
///
/// Under `ignore expired 1`, only a row before that time can be too late. So a table may lag behind the others.
struct TableTicks {
  /// The ordinal of the first element. A stream on one child has a single element.
  private let firstOrdinal: Int
  /// `Int64.min` for a table without rows, and for a dropped one.
  private var ticks: [Int64] = []

  init(of source: StreamSource) { firstOrdinal = source.table?.ordinal ?? 0 }

  /// Whether the stream has had a later row from a table.
  func precedesLatest(_ time: Int64, of table: Word) -> Bool {
    let index: Int = Int(table) - firstOrdinal
    return ticks.indices.contains(index) && time < ticks[index]
  }

  mutating func note(_ time: Int64, of table: Word) {
    let index: Int = Int(table) - firstOrdinal
    precondition(index >= 0, "the table is not one of the source")
    if index >= ticks.count { ticks += repeatElement(.min, count: index + 1 - ticks.count) }
    ticks[index] = max(ticks[index], time)
  }

  mutating func note(_ rows: SeriesSource.Rows) {
    let column: Vector = rows.columns[0]
    let times = column.pointer(Int64.self)
    for (row, table) in rows.tables.enumerated() { note(times[row], of: table) }
    withExtendedLifetime(column) {}
  }

  mutating func forget(_ tables: Set<Word>) {
    for table in tables where ticks.indices.contains(Int(table) - firstOrdinal) {
      ticks[Int(table) - firstOrdinal] = .min
    }
  }

  /// The ordinal and the tick of each table with rows, one pair after the other.
  var pairs: [Word] {
    ticks.indices.filter { ticks[$0] > .min }.flatMap { [Word($0 + firstOrdinal), ticks[$0]] }
  }

  mutating func note(pairs: [Word]) {
    for index in stride(from: 1, to: pairs.count, by: 2) { note(pairs[index], of: pairs[index - 1]) }
  }
}

extension WindowStreamCore {
  /// Whether the latest row of its table leaves it to the windows if a row is too late.
  func mayExpire(_ time: Int64, of table: Word) -> Bool { tableTicks?.precedesLatest(time, of: table) ?? true }

  /// Lets tables lag from now on, if the stream ignores late rows by the watermark.
  /// - Parameter pairs: as `TableTicks.pairs`.
  func keepTableTicks(from pairs: [Word]) {
    guard options.ignoresExpired, !agenda.clockRule.isForced else { return }
    tableTicks = TableTicks(of: source)
    tableTicks?.note(pairs: pairs)
  }

  /// Divides some rows into those that `ignore expired 1` has to test, and those that count in all their windows.
  /// - Parameter body: is called for each of the two parts that has rows, or once if there are no rows.
  func forEachPart(
    of rows: SeriesSource.Rows, _ intake: Intake, _ body: (SeriesSource.Rows, Intake) throws -> Void
  ) throws {
    guard tableTicks != nil else { return try body(rows, intake) }
    var counting: Intake = intake
    counting.ignoresExpired = false
    guard let limit = intake.limit, rows.earliestTick < limit else { return try body(rows, counting) }
    let tested: SeriesSource.Rows = try rows.selecting { $0 < limit && mayExpire($0, of: $1) }
    guard tested.count > 0 else { return try body(rows, counting) }
    // The windows before the statement decide, so the tested rows come first.
    try body(tested, intake)
    if tested.count < rows.count { try body(try rows.selecting { $0 >= limit || !mayExpire($0, of: $1) }, counting) }
  }
}
