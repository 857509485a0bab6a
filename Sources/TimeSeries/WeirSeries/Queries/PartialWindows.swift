import WeirHost
import WeirTables

/// The partial aggregates of some groups of rows, in columns. Those of several parts of a table are joined, and reduced
/// again to one row for each window.
struct PartialWindows {
  /// One state that aggregates are computed from. Aggregates of the same input share theirs.
  enum State: Hashable {
    /// Columns: the count.
    case count(input: Int)
    /// Columns: high and low part, count. See `RangeReduction`.
    case integerSum(input: Int), realSum(input: Int)
    /// Columns: those of `RangeMoments`.
    case moments(input: Int)
    /// Columns: the upper and the lower 64 bits of the units, count.
    case decimalSum(input: Int)
    /// Columns: the extreme value.
    case extreme(input: Int, isLeast: Bool)
    /// Columns: time, table and second key of the chosen row, then `inputs`; all null where there is none.
    case row(RowChoice, inputs: [Int])
  }

  /// A row of a group. Of equal values the earliest row is chosen.
  enum RowChoice: Hashable {
    case first, last
    /// The first of the inputs has the value that decides.
    case firstValue, lastValue, least, greatest

    var isExtreme: Bool { self == .least || self == .greatest }
  }

  /// The index of the first input among the columns of `State.row`.
  static let stampColumnCount = 3

  var keys: [Vector]
  var starts: Vector
  var rowCounts: Vector
  /// For each state its columns.
  var columns: [[Vector]]

  var count: Int { starts.count }

  // MARK: From rows

  /// The values that the states read of the rows of a batch.
  struct Rows {
    let times: Vector
    /// Nil where the time alone is the key.
    let seconds: Vector?
    let inputs: [Vector]
    /// Whether each range is in the order of time. It need not be where only its first row is chosen.
    var isOrdered = true

    /// The earliest row of each range; -1 for an empty one.
    func firstRows(_ ranges: [Range<Int>]) -> [Int] {
      isOrdered ? ranges.map { $0.first ?? -1 } : RangeReduction.extremeRows(times, isLeast: true, ranges)
    }
  }

  /// - Parameters:
  ///   - ranges: each of one table, in the order of its keys.
  ///   - tables: the table of each range.
  static func columns(of state: State, _ rows: Rows, _ ranges: [Range<Int>], tables: [Word]) throws -> [Vector] {
    switch state {
    case .count(let input): return [try RangeReduction.counts(rows.inputs[input], ranges)]
    case .integerSum(let input): return try RangeReduction.integerSums(rows.inputs[input], ranges).columns
    case .realSum(let input): return try RangeReduction.exactSums(try rows.inputs[input].doubles(), ranges).columns
    case .moments(let input): return try RangeMoments.of(try rows.inputs[input].reals(), ranges).columns
    case .decimalSum(let input):
      let values = rows.inputs[input]
      let units = values.pointer(Int128.self)
      return try decimalSums(ranges) { units[$0].isNull ? 0 : units[$0] } + [RangeReduction.counts(values, ranges)]
    case .extreme(let input, let isLeast):
      let values = rows.inputs[input]
      let searched = values.storage == .string ? withoutRepeats(ranges, of: values) : ranges
      return [try values.gather(RangeReduction.extremeRows(values, isLeast: isLeast, searched))]
    case .row(let choice, let inputs):
      let chosen =
        switch choice {
        case .first: rows.firstRows(ranges)
        case .last: ranges.map { $0.last ?? -1 }
        case .firstValue, .lastValue:
          RangeReduction.valueRows(rows.inputs[inputs[0]], isLast: choice == .lastValue, ranges)
        case .least, .greatest: RangeReduction.extremeRows(rows.inputs[inputs[0]], isLeast: choice == .least, ranges)
        }
      let seconds = try rows.seconds?.gather(chosen) ?? Vector.empty(.long)
      return try [rows.times.gather(chosen), FixedVector(words: tables), seconds]
        + inputs.map { try rows.inputs[$0].gather(chosen) }
    }
  }

  /// The ranges without the rows at their end that refer to the string of their first row, as those of a tag do.
  private static func withoutRepeats(_ ranges: [Range<Int>], of strings: Vector) -> [Range<Int>] {
    let references = strings.pointer(Word.self)
    defer { withExtendedLifetime(strings) {} }
    return ranges.map { range in
      var end = range.upperBound
      while end > range.lowerBound + 1, references[end - 1] == references[range.lowerBound] { end -= 1 }
      return range.lowerBound..<end
    }
  }

  private static func decimalSums(_ ranges: [Range<Int>], _ units: (Int) -> Int128) throws -> [Vector] {
    let sums = ranges.map { $0.reduce(0) { DecimalValue.sum($0, units($1)) } }
    return try [64, 0].map { shift in try FixedVector(words: sums.map { Word(truncatingIfNeeded: $0 >> shift) }) }
  }

  /// The sum in a row of the columns of `State.decimalSum`.
  static func units(_ columns: [Vector], at row: Int) -> Int128 {
    Int128(columns[0].integer(at: row)) << 64 | Int128(UInt64(bitPattern: columns[1].integer(at: row)))
  }

  // MARK: From partial aggregates

  /// - Precondition: there is at least one part.
  static func joined(_ parts: [PartialWindows]) throws -> PartialWindows {
    PartialWindows(
      keys: try .stacked(parts.map(\.keys)), starts: try .concatenated(parts.map(\.starts)),
      rowCounts: try .concatenated(parts.map(\.rowCounts)),
      columns: try parts[0].columns.indices.map { state in try .stacked(parts.map { $0.columns[state] }) })
  }

  func gathered(_ rows: [Int], _ threads: any Threads) throws -> PartialWindows {
    func gathered(_ column: Vector) throws -> Vector { column.isEmpty ? column : try column.gather(rows, threads) }
    return PartialWindows(
      keys: try keys.map(gathered), starts: try gathered(starts), rowCounts: try gathered(rowCounts),
      columns: try columns.map { try $0.map(gathered) })
  }

  /// One row for each range, with the keys and the start of its first row.
  func reduced(_ ranges: [Range<Int>], _ states: [State]) throws -> PartialWindows {
    let firsts = ranges.map { $0.lowerBound }
    return PartialWindows(
      keys: try keys.map { try $0.gather(firsts) }, starts: try starts.gather(firsts),
      rowCounts: try RangeReduction.totals(rowCounts, ranges),
      columns: try zip(states, columns).map { try Self.reduced($1, of: $0, ranges) })
  }

  /// `reduced` for ranges that may be long and overlap. Each is put together from runs of 1, 2, 4 … rows, so the work
  /// grows with the logarithm of its length.
  func reduced(overlapping ranges: [Range<Int>], _ states: [State]) throws -> PartialWindows {
    guard let longest = ranges.map({ $0.count }).max(), longest > 32 else { return try reduced(ranges, states) }
    // Row `i` of `runs` has the `length` rows from `i` on.
    var (runs, length, next) = (self, 1, ranges.map { $0.lowerBound })
    var (pieces, owners): ([PartialWindows], [Word]) = ([], [])
    while true {
      try Interruption.check()
      let taking = ranges.indices.filter { ranges[$0].count & length != 0 }
      pieces.append(try runs.gathered(taking.map { next[$0] }, SerialThreads()))
      owners += taking.map { Word($0) }
      for range in taking { next[range] += length }
      guard length * 2 <= longest else { break }
      let firsts = 0..<runs.count - length
      runs = try runs.gathered(firsts.flatMap { [$0, $0 + length] }, SerialThreads())
        .reduced(firsts.map { 2 * $0..<2 * $0 + 2 }, states)
      length *= 2
    }
    var end = 0
    let joined = ranges.map { range in
      defer { end += range.count.nonzeroBitCount }
      return end..<end + range.count.nonzeroBitCount
    }
    let order = try SortKernel.order(keys: [SortKey(try FixedVector(words: owners))])
    return try Self.joined(pieces).gathered(order, SerialThreads()).reduced(joined, states)
  }

  private static func reduced(_ columns: [Vector], of state: State, _ ranges: [Range<Int>]) throws -> [Vector] {
    switch state {
    case .count: return [try RangeReduction.totals(columns[0], ranges)]
    case .integerSum:
      let (high, low) = (
        try RangeReduction.totals(columns[0], ranges), try RangeReduction.integerSums(columns[1], ranges)
      )
      let (highs, carries) = (high.pointer(Int64.self), low.high.pointer(Int64.self))
      for row in ranges.indices { highs[row] &+= carries[row] }
      return withExtendedLifetime(low) { [high, low.low] } + [try RangeReduction.totals(columns[2], ranges)]
    case .moments: return try RangeMoments(columns: columns).merged(ranges).columns
    case .realSum:
      let sums = try RangeReduction.exactSums(columns[0], rests: columns[1], ranges)
      return [sums.high, sums.low, try RangeReduction.totals(columns[2], ranges)]
    case .decimalSum:
      return try decimalSums(ranges) { units(columns, at: $0) } + [RangeReduction.totals(columns[2], ranges)]
    case .extreme(_, let isLeast):
      return [try columns[0].gather(RangeReduction.extremeRows(columns[0], isLeast: isLeast, ranges))]
    case .row(let choice, _):
      let chosen = chosenRows(columns, choice, ranges)
      return try columns.map { $0.isEmpty ? $0 : try $0.gather(chosen) }
    }
  }

  private static func chosenRows(_ columns: [Vector], _ choice: RowChoice, _ ranges: [Range<Int>]) -> [Int] {
    let (timeColumn, tableColumn, seconds) = (columns[0], columns[1], columns[2])
    let (times, tables) = (timeColumn.pointer(Int64.self), tableColumn.pointer(Int64.self))
    func precedes(_ left: Int, _ right: Int) -> Bool {
      let (first, second) = ((times[left], tables[left]), (times[right], tables[right]))
      guard first == second else { return first < second }
      return !seconds.isEmpty && ScalarOrder.precedes(Scalar(seconds, at: left), Scalar(seconds, at: right))
    }
    let isExtreme = choice.isExtreme
    let values = columns[isExtreme ? stampColumnCount : 0]
    let extremes = isExtreme ? RangeReduction.extremeRows(values, isLeast: choice == .least, ranges) : []
    let isLast = choice == .last || choice == .lastValue
    return ranges.enumerated().map { index, range in
      var chosen = -1
      for row in range where !times[row].isNull {
        if isExtreme, row != extremes[index], Scalar(values, at: row) != Scalar(values, at: extremes[index]) {
          continue
        }
        if chosen < 0 || (isLast ? precedes(chosen, row) : precedes(row, chosen)) { chosen = row }
      }
      return chosen
    }
  }
}

extension RangeReduction.Sums {
  fileprivate var columns: [Vector] { [high, low, counts] }
}
