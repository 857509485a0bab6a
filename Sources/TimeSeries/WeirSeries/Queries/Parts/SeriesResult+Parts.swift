import WeirQueries
import WeirRuntime
import WeirTables

extension SeriesResult {
  /// Takes the columns of a part, the keys of `order by`, and the `origin`. Further columns only tell rows apart.
  typealias PartSink = (_ values: [Vector], _ keys: [SortKey], _ origin: [Vector]) throws -> Void

  /// A result with these columns and the rows of some parts.
  /// - Parameter shown: gives the rows that a limit leaves of so many.
  func collecting(
    isDistinct: Bool, shown: ((Int) throws -> Range<Int>)?, maySpill: Bool, _ budget: PartBudget,
    _ parts: (PartSink) throws -> Void
  ) throws -> SeriesResult {
    let rows = SpilledRows(budget)
    let all = try PartedResult(isDistinct: isDistinct, shown: shown, budget) { _, values in
      try rows.collect(Array(values.prefix(columns.count)), maySpill: maySpill)
    }
    var hasParts = false
    do {
      try parts { values, keys, origin in
        hasParts = true
        try all.add(values, names: values.map { _ in "" }, keys: keys, origin: origin)
      }
      if hasParts { try all.finish() }
    } catch  where all.isComplete {
    } catch { throw rows.explaining(error) }
    var result = try withoutRows()
    result.count = rows.rowCount
    if rows.isSpilled {
      result.spilled = rows
    } else if result.count > 0 {
      result.values = try rows.all()
    }
    return result
  }

  func withoutRows() throws -> SeriesResult {
    var result = self
    result.spilled = nil
    try result.keep([])
    return result
  }

  /// The result with all rows in memory.
  func whole() throws -> SeriesResult { try spilled.map { try with(try $0.all()) } ?? self }

  func forEachPart(_ take: (SeriesResult) throws -> Void) throws {
    guard let spilled else { return try take(self) }
    try spilled.forEachPart { try take(try with($0)) }
  }

  private func with(_ values: [Vector]) throws -> SeriesResult {
    var result = try withoutRows()
    result.values = values
    result.count = values[0].count
    return result
  }

  /// The rows of `table(_:)` as a `SpilledResult`.
  func shownInParts(_ clock: SeriesClock, _ budget: PartBudget) throws -> Cell {
    let empty = try withoutRows().table(clock).snapshot
    var types = empty.columns.map(\.type)
    // All parts have the same types, so they are written again when one of them needs wider integers.
    while true {
      let (rows, tried) = (SpilledRows(budget), types)
      try forEachPart { part in
        let columns = try zip(part.table(clock).snapshot.columns, types).map { try $0.widened(to: $1) }
        types = columns.map(\.type)
        if types == tried { try rows.append(columns) }
      }
      guard types == tried else { continue }
      try rows.flush()
      return Cell(object: SpilledResult(names: empty.names, rows, isTimeSeries: true), kind: .resource)
    }
  }
}
