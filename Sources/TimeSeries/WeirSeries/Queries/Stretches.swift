import WeirHost
import WeirStorage
import WeirTables

/// The summaries of some stretches of one segment, by the columns of a source and in the form in which values are
/// computed with.
///
///     let stretches = Stretches(scan.store, origin: origin, snapshot)
///     let greatest = try stretches?.extremes(of: column, isLeast: false)
///
/// A summary describes all rows that were written, also those that are dead, expired or outside of the range now.
final class Stretches {
  /// The numbers of the stretches in the file, ascending.
  private let numbers: [Int]
  /// The table of each stretch; -1 unless the scan reads all its rows and they belong to one table.
  let tables: [Int]
  private let summaries: SegmentSummaries
  private let fileColumns: [Int?]
  private let snapshot: SeriesSnapshot
  /// The decoded counts and extremes, at three times the column plus the field.
  private var decoded: [Int: Vector] = [:]

  var count: Int { numbers.count }

  private init(
    numbers: [Int], tables: [Int], _ summaries: SegmentSummaries, _ fileColumns: [Int?], _ snapshot: SeriesSnapshot
  ) {
    self.numbers = numbers
    self.tables = tables
    self.summaries = summaries
    self.fileColumns = fileColumns
    self.snapshot = snapshot
  }

  /// The stretches of which a scan reads any row.
  /// - Returns: nil for the head, for a segment without summaries, and where times are read in a finer precision, into
  ///   which those of dead rows may not fit.
  convenience init?(_ scan: StoreScan, origin: Int, _ snapshot: SeriesSnapshot) {
    guard case .segment(let file, let fileColumns) = scan.origins[origin], let summaries = file.summaries,
      snapshot.readPrecision == snapshot.precision
    else { return nil }
    let starts: [Int] = summaries.starts
    var (numbers, tables): ([Int], [Int]) = ([], [])
    // The last stretch so far, its table, and the number of its rows that the scan has in that table.
    var (number, table, rowCount): (Int, Int, Int) = (-1, -1, 0)
    for part in scan.parts(of: origin) {
      for piece in part.pieces {
        var row: Int = piece.rows.lowerBound
        while row < piece.rows.upperBound {
          if row >= starts[number + 1] {
            number = row == starts[number + 1] ? number + 1 : summaries.stretch(of: row)
            table = piece.table
            rowCount = 0
            numbers.append(number)
            tables.append(-1)
          }
          let end: Int = min(piece.rows.upperBound, starts[number + 1])
          if piece.table == table { rowCount += end - row }
          if rowCount == starts[number + 1] - starts[number] { tables[tables.count - 1] = table }
          row = end
        }
      }
    }
    self.init(numbers: numbers, tables: tables, summaries, fileColumns, snapshot)
  }

  /// The stretches with a true flag.
  func keeping(_ flags: [Bool]) -> Stretches {
    guard flags.contains(false) else { return self }
    var (ownNumbers, ownTables): ([Int], [Int]) = ([], [])
    for index in flags.indices where flags[index] {
      ownNumbers.append(numbers[index])
      ownTables.append(tables[index])
    }
    return Stretches(numbers: ownNumbers, tables: ownTables, summaries, fileColumns, snapshot)
  }

  /// The rows of the file that each stretch has.
  var rows: [Range<Int>] { numbers.map { summaries.starts[$0]..<summaries.starts[$0 + 1] } }

  func rowCount(of index: Int) -> Int64 {
    Int64(summaries.starts[numbers[index] + 1] - summaries.starts[numbers[index]])
  }

  func rowCounts() throws -> Vector { try FixedVector(words: numbers.indices.map(rowCount)) }

  // MARK: Columns

  /// The column of the file that has a stored column; nil for any other, and for one that was added later.
  private func fileColumn(_ column: Int) -> Int? {
    if case .stored(let place, _) = snapshot.columns[column] { fileColumns[place] } else { nil }
  }

  /// Whether a field of a column is known. A tag has no sum, and needs stretches whose `tables` are known.
  func has(_ field: SegmentSummaries.Field, of column: Int) -> Bool {
    if case .tag = snapshot.columns[column] { return field != .high && field != .low }
    return fileColumn(column).map { summaries.has(field, column: $0) } ?? true
  }

  /// The number of values that are not null.
  func counts(of column: Int) throws -> Vector {
    if let known = decoded[3 * column] { return known }
    let result: Vector = try rowCounts()
    let counts = result.pointer(Int64.self)
    if let place = fileColumn(column) {
      let nulls: Vector = try summaries.read(.nullCount, column: place, at: numbers)
      for index in 0..<count { counts[index] -= nulls.integer(at: index) }
    } else {
      let values: Vector = try extremes(of: column, isLeast: true)
      for index in 0..<count where values.isNull(at: index) { counts[index] = 0 }
    }
    decoded[3 * column] = result
    return result
  }

  /// The least or the greatest value; null where there is none.
  func extremes(of column: Int, isLeast: Bool) throws -> Vector {
    let field: SegmentSummaries.Field = isLeast ? .least : .greatest
    if let known = decoded[3 * column + field.rawValue] { return known }
    let result: Vector
    switch snapshot.columns[column] {
    case .tag(let place): result = try snapshot.childColumns[place].gather(tables)
    case .missing(let form): result = try form.stored.nulls(count: count)
    case .stored(let place, let declared):
      if let place = fileColumns[place] {
        result = try declared.values(of: try summaries.read(field, column: place, at: numbers), snapshot.precision)
      } else {
        result = try declared.type.form.stored.nulls(count: count)
      }
    }
    decoded[3 * column + field.rawValue] = result
    return result
  }

  /// The high and the low parts of the sums, as `PartialWindows.State` has them for a form.
  func sums(of column: Int, _ form: ValueForm) throws -> [Vector] {
    guard let place = fileColumn(column) else {
      let zeros: Vector = try Vector.zeros(form == .real ? .double : .long, count: count)
      return [zeros, zeros]
    }
    let high: Vector = try summaries.read(.high, column: place, at: numbers)
    let low: Vector = try summaries.read(.low, column: place, at: numbers)
    let isWide: Bool = summaries.type(ofColumn: place) == .decimal128
    precondition(form.isWide || !isWide, "only the values of a wide form need 128 bits")
    guard form.isWide, !isWide else { return [high, low] }
    let (highs, lows) = (high.pointer(Int64.self), low.pointer(Int64.self))
    for index in 0..<count {
      lows[index] |= highs[index] << 32
      highs[index] >>= 32
    }
    return [high, low]
  }
}
