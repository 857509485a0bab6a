import WeirTables

/// Sums and counts over consecutive rows.
package enum StreakCounting {
  /// The sum of consecutive positive numbers up to each row; 0 where the row's number is not positive. A null leaves
  /// the sum unchanged; before the first value the result is null. LONG, DOUBLE or a decimal.
  package static let positiveSum = WindowFunction(
    whole: { DecimalSums.accepts($0) ? try DecimalSums.positiveStreaks($0) : try positiveSumInDoubles($0, $1) },
    running: { columns, extent in
      guard DecimalSums.accepts(columns[0]) else { return try positiveSumInDoubles.running(columns, extent) }
      return try DecimalSums.runningPositiveStreaks(columns)
    })

  /// The sum of each positive streak, as DOUBLE for decimals.
  package static let positiveSumInDoubles = WindowFunction(
    whole: { values, _ in
      let sums = try RunningColumn.values(values, PositiveSum())
      return values.type.isIntegerLike ? try sums.cast(to: .long) : sums
    },
    running: { columns, _ in
      let isInteger = columns[0].type.isIntegerLike
      return try .column(PositiveSum(), like: columns) { isInteger ? try $0.cast(to: .long) : $0 }
    })

  /// The number of consecutive rows before each row that are smaller (or larger), within its window. Null is the
  /// smallest value.
  package static func range(_ values: Vector, _ extent: WindowExtent, ofLess: Bool) throws -> Vector {
    let numbers = try values.doubles()
    let input = numbers.pointer(Double.self)
    let result = try FixedVector(.int, count: numbers.count)
    let output = result.pointer(Int32.self)
    // Rows that no later one has passed: the answer is the distance to the last of them that stops this one.
    var stops: [Int] = []
    var present = 0
    var start = 0
    for row in 0..<numbers.count {
      try Interruption.check(atRow: row)
      let value = input[row]
      if value.hasValue { present += 1 }
      let first = extent.start(row)
      while start < first {
        if input[start].hasValue { present -= 1 }
        start += 1
      }
      let key = value.comparable
      while let last = stops.last, ofLess ? input[last].comparable < key : input[last].comparable > key {
        stops.removeLast()
      }
      let reach = min(row - (stops.last ?? -1) - 1, row - first)
      stops.append(row)
      let isCounted = row >= extent.firstRow && present >= extent.least
      output[row] = isCounted ? Int32(truncatingIfNeeded: reach) : .null
    }
    return result
  }
}

private struct PositiveSum: WholeState, BitwiseCopyable, Sendable {
  private var sum = Double.null

  @inline(__always)
  mutating func step(_ value: Double) -> Double {
    if value.hasValue { sum = value > 0 ? max(sum, 0) + value : 0 }
    return sum
  }
}

/// The greatest sum of an unbroken row of positive numbers in a window, and those at its ends, which a neighbour may
/// prolong.
struct PositiveStreaks: WindowSummary {
  var rows = 0
  var count = 0
  var best = 0.0
  /// The sum at the beginning, at the end, and whether they are one and the same.
  var first = 0.0
  var last = 0.0
  var isUnbroken = true

  @inline(__always)
  mutating func append(_ row: Double, at index: Int, origin: Double) { self = joined(with: PositiveStreaks(row)) }

  @inline(__always)
  mutating func prepend(_ row: Double, at index: Int, origin: Double) { self = PositiveStreaks(row).joined(with: self) }

  init() {}

  private init(_ row: Double) {
    rows = 1
    count = row.hasValue ? 1 : 0
    isUnbroken = row.hasValue && row > 0
    first = isUnbroken ? row : 0
    last = first
    best = first
  }

  func joined(with later: PositiveStreaks) -> PositiveStreaks {
    if rows == 0 { return later }
    if later.rows == 0 { return self }
    var result = PositiveStreaks()
    result.rows = rows + later.rows
    result.count = count + later.count
    result.isUnbroken = isUnbroken && later.isUnbroken
    result.first = isUnbroken ? first + later.first : first
    result.last = later.isUnbroken ? last + later.last : later.last
    result.best = max(max(best, later.best), last + later.first)
    return result
  }
}
