import WeirTables

/// A moving average in two forms: for whole columns, and incremental.
package struct ChartAverage: Sendable {
  /// - Parameter window: the number of rows.
  package let whole: @Sendable (_ values: Vector, _ window: Int) throws -> Vector
  /// - Parameter columns: a vector of the column's type, which may be empty.
  package let running: @Sendable (_ columns: [Vector], _ window: Int) throws -> RunningFunction
}

/// Moving averages of technical analysis. Leading nulls stay null and do not count as rows.
package enum ChartAverages {
  /// An exponential moving average.
  /// - Parameter alpha: computes the smoothing factor from the window.
  package static func fading(
    startsAtOnce: Bool = false, _ alpha: @escaping @Sendable (_ window: Int) -> Double
  ) -> ChartAverage {
    ChartAverage(
      whole: {
        try RunningColumn.values($0, ExponentialAverage(window: $1, alpha: alpha($1), startsAtOnce: startsAtOnce))
      },
      running: { try .column(ExponentialAverage(window: $1, alpha: alpha($1), startsAtOnce: startsAtOnce), like: $0) })
  }

  package static func exponential(warmup: Bool = false) -> ChartAverage {
    fading(startsAtOnce: warmup) { 2 / Double($0 + 1) }
  }

  /// The double exponential moving average (DEMA).
  package static let double = repeated([2, -1])
  package static let triple = repeated([3, -3, 1])

  /// Tillson's T3: the sixth average and those below it, weighted by `factor`.
  package static func tillson(factor: Double) -> ChartAverage {
    let square = factor * factor
    let cube = square * factor
    return repeated([
      nil, nil, 1 + 3 * factor + 3 * square + cube, -3 * factor - 6 * square - 3 * cube, 3 * (square + cube), -cube,
    ])
  }

  /// The exponential average, the average of that, and so on, each with its weight; one without a weight is but a step
  /// on the way.
  private static func repeated(_ weights: [Double?]) -> ChartAverage {
    let average = exponential()
    @Sendable func sum(_ values: Vector, _ step: (Int, Vector) throws -> Vector) throws -> Vector {
      var terms: [(weight: Double, values: Vector)] = []
      var last = values
      for (index, weight) in weights.enumerated() {
        last = try step(index, last)
        if let weight { terms.append((weight, last)) }
      }
      return try combined(terms)
    }
    return ChartAverage(whole: { values, window in try sum(values) { try average.whole($1, window) } }) {
      columns, window in
      let steps = try weights.map { _ in try average.running(columns, window) }
      return .composed(of: steps) { columns, rows in try sum(columns[0]) { try steps[$0].step([$1], rows) } }
    }
  }

  /// The sum of weighted columns, null where one is.
  private static func combined(_ terms: [(weight: Double, values: Vector)]) throws -> Vector {
    let count = terms[0].values.count
    let result = try FixedVector(.double, count: count)
    let output = result.pointer(Double.self)
    for row in 0..<count {
      try Interruption.check(atRow: row)
      var sum = 0.0
      for term in terms {
        let value = term.values.pointer(Double.self)[row]
        sum = value.hasValue && sum.hasValue ? sum + term.weight * value : .null
      }
      output[row] = sum.orNull
    }
    return result
  }

  package static let simple = ChartAverage(whole: { values, window in
    try afterNulls(values) { try WindowStatistics.average($0, .rows(window)) }
  }) {
    .afterNulls(try WindowStatistics.average.running($0, RunningExtent(.rows($1))))
  }

  /// The triangular average: the simple average of the simple average.
  package static let triangular = ChartAverage(whole: {
    try simple.whole(try simple.whole($0, ($1 + 1) / 2), ($1 + 2) / 2)
  }) { columns, window in
    let inner = try simple.running(columns, (window + 1) / 2)
    let outer = try simple.running(columns, (window + 2) / 2)
    return .composed(of: [inner, outer]) { try outer.step([try inner.step($0, $1)], $1) }
  }

  /// The linearly weighted average; the newest row has the largest weight.
  package static let weighted = ChartAverage(
    whole: { values, window in
      let weights = try risingWeights(window)
      return try afterNulls(values) { try WindowDispersion.weightedByPlace($0, weights) }
    },
    running: { .afterNulls(try WindowDispersion.weightedByPlace(like: $0, try risingWeights($1))) })

  private static func risingWeights(_ window: Int) throws -> Vector {
    let weights = try FixedVector(.double, count: window)
    try Interruption.inChunks(window) { start, end in
      for place in start..<end { weights.pointer(Double.self)[place] = Double(place + 1) }
    }
    return weights
  }

  /// Kaufman's adaptive moving average (KAMA).
  package static let adaptive = ChartAverage(whole: { values, window in
    try afterNulls(values) { try RunningColumn.values($0, AdaptiveAverage(window: window)) }
  }) {
    .afterNulls(try .column(AdaptiveAverage(window: $1), like: $0))
  }

  /// The intercept or the slope of a regression line through each window, whose first row has x = 0.
  package static func timeTrend(_ values: Vector, window: Int, isSlope: Bool) throws -> Vector {
    try afterNulls(values) { rest in
      let places = try FixedVector(.double, count: rest.count)
      for row in 0..<rest.count { places.pointer(Double.self)[row] = Double(row) }
      if isSlope { return try WindowPairs.slope(rest, places, .rows(window)) }
      return try WindowPairs.interceptAtStart(rest, places, .rows(window))
    }
  }

  /// The same for rows that come one after another, as a tuple.
  /// - Parameter column: a vector of the type that is to come.
  package static func timeTrend(like column: Vector, window: Int) throws -> RunningFunction {
    .tuple(of: [.afterNulls(try intercept(like: column, window)), .afterNulls(try slope(like: column, window))])
  }

  private static func slope(like column: Vector, _ window: Int) throws -> RunningFunction {
    let place = try RunningFunction.column(RowNumber(), like: [column])
    let slope = try WindowPairs.slope.running([column, try Vector.empty(.double)], RunningExtent(.rows(window)))
    return .composed(of: [place, slope]) { try slope.step([$0[0], try place.step($0, $1)], $1) }
  }

  private static func intercept(like column: Vector, _ window: Int) throws -> RunningFunction {
    let place = try RunningFunction.column(RowNumber(), like: [column])
    let slope = try slope(like: column, window)
    let atStart = try WindowPairs.intercept.running([column, try Vector.empty(.double)], RunningExtent(.rows(window)))
    return .composed(of: [place, slope, atStart]) { columns, rows in
      let places = try place.step(columns, rows)
      let slopes = try slope.step(columns, rows)
      let intercepts = try atStart.step([columns[0], places], rows)
      for row in 0..<rows.rowCount where slopes.pointer(Double.self)[row].hasValue {
        let first = places.pointer(Double.self)[row] - Double(window - 1)
        intercepts.pointer(Double.self)[row] += slopes.pointer(Double.self)[row] * first
      }
      return intercepts
    }
  }

  package static func leadingNulls(_ values: Vector) -> Int {
    var skipped = 0
    while skipped < values.count, values.isNull(at: skipped) { skipped += 1 }
    return skipped
  }

  /// Calls `body` with the rows from the first value on; the leading nulls stay.
  package static func afterNulls(_ values: Vector, _ body: (Vector) throws -> Vector) throws -> Vector {
    let skipped = leadingNulls(values)
    guard skipped > 0 else { return try body(values) }
    return try behindNulls(skipped, try body(values.slice(skipped, values.count - skipped)))
  }

  private static func behindNulls(_ skipped: Int, _ rest: Vector) throws -> Vector {
    let result = try rest.gather(Array(repeating: -1, count: skipped))
    try result.append(contentsOf: rest)
    return result
  }
}

/// The number of each row of a group, from 0.
private struct RowNumber: WholeState, BitwiseCopyable {
  private var next = 0.0

  mutating func step(_ row: Double) -> Double {
    defer { next += 1 }
    return next
  }
}

/// The state of Kaufman's average.
private struct AdaptiveAverage: WholeState, ~Copyable {
  private static let (fast, slow) = (2.0 / 3, 2.0 / 31)

  private let window: Int
  private var rows = RecentRows<Double>()
  private var count = 0
  private var level = Double.null

  init(window: Int) { self.window = window }

  mutating func step(_ value: Double) -> Double {
    rows.append(value)
    let row = count
    count += 1
    guard row >= window else {
      if value.hasValue { level = value }
      return .null
    }
    let recent = rows.numbered
    defer { rows.forget(before: row - window + 1) }
    // A null says nothing about the way of the price.
    guard (row - window...row).allSatisfy({ recent.row($0).hasValue }) else { return .null }
    let way = (row - window + 1...row).reduce(0.0) { $0 + abs(recent.row($1) - recent.row($1 - 1)) }
    let efficiency = way > 0 ? abs(value - rows[row - window]) / way : 1
    let share = efficiency * (AdaptiveAverage.fast - AdaptiveAverage.slow) + AdaptiveAverage.slow
    level += share * share * (value - level)
    return level.orNull
  }

  func encode(into encoder: inout StateEncoder) {
    rows.encode(into: &encoder)
    encoder.add(count)
    encoder.add(level)
  }

  mutating func decode(from decoder: inout StateDecoder) throws {
    rows = try RecentRows(from: &decoder)
    count = try decoder.value()
    level = try decoder.value()
  }
}
