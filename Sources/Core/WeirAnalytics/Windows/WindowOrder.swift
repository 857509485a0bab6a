import CKernels
import WeirTables

/// Median, percentile and rank within windows.
package enum WindowOrder {
  package static let median = function(OrderMeasure { window, _ in window.median })
  /// The median distance from the median.
  package static let medianDeviation = function(OrderMeasure { window, _ in window.medianDeviation })

  /// - Parameter percent: from 0 to 100.
  package static func percentile(_ percent: Double, _ interpolation: Interpolation) throws -> WindowFunction {
    guard percent >= 0, percent <= 100 else {
      throw KernelError.value("`percent` must be from 0 to 100, got \(percent)")
    }
    return function(OrderMeasure { window, _ in window.percentile(percent, interpolation) })
  }

  /// How ranks are told.
  package struct RankOptions: Sendable {
    package var isAscending: Bool
    /// Whether null has no rank and is not counted; otherwise it is the smallest value.
    package var ignoresNull: Bool
    package var ties: Ranking.Ties
    /// Gives the rank as a share of the number of values, not as a number from 0.
    package var isPercent: Bool

    package init(isAscending: Bool = true, ignoresNull: Bool = true, ties: Ranking.Ties = .min, isPercent: Bool = false)
    {
      self.isAscending = isAscending
      self.ignoresNull = ignoresNull
      self.ties = ties
      self.isPercent = isPercent
    }
  }

  /// The rank of each row's value within its window. INT; DOUBLE for percentages and averages.
  package static func rank(_ options: RankOptions) -> WindowFunction {
    let measure = OrderMeasure(takesNulls: !options.ignoresNull) { window, value in
      guard options.ignoresNull else { return rank(value.comparable, among: window, options) }
      return value.hasValue ? rank(value, among: window, options) : .null
    }
    @Sendable func typed(_ ranks: Vector) throws -> Vector {
      options.isPercent || options.ties == .average ? ranks : try ranks.cast(to: .int)
    }
    @Sendable func whole(_ values: Vector, _ extent: WindowExtent) throws -> Vector {
      let numbers = values.type.isLiteral ? try ValueRanks.of(values) : values
      if case .rows(let length) = extent.kind, length <= countedRowsMax {
        return try counted(numbers, length, extent, measure, options)
      }
      return try typed(try ordered(numbers, extent, measure))
    }
    return WindowFunction(whole: whole) { columns, extent in
      guard !columns[columns.count - 1].type.isLiteral else { return try .replaying(extent) { try whole($0[0], $1) } }
      return try .timed(
        RunningOrder(measure, extent), common: (), over: WindowDoubles.self, extent, like: columns, type: .double,
        finish: typed)
    }
  }

  private static func rank(_ value: Double, among window: OrderedWindow, _ options: RankOptions) -> Double {
    let below = window.countBelow(value)
    return rank(below: below, equal: window.countUpTo(value) - below, of: window.count, options)
  }

  /// Up to this length, comparing a row with its whole window is quicker than keeping the window in order.
  private static let countedRowsMax = 256

  private static func counted(
    _ values: Vector, _ length: Int, _ extent: WindowExtent, _ measure: OrderMeasure, _ options: RankOptions
  ) throws -> Vector {
    let (numbers, keyVector) = (try values.doubles(), try FixedVector(.double, count: values.count))
    let (input, keys) = (numbers.pointer(Double.self), keyVector.pointer(Double.self))
    let nullKey: Double = measure.takesNulls ? Double.null.comparable : .nan
    for row in 0..<values.count { keys[row] = input[row].hasValue ? input[row].comparable : nullKey }
    let isWhole = !options.isPercent && options.ties != .average
    let result = try FixedVector(isWhole ? .int : .double, count: values.count)
    let (least, blockRows) = (measure.least(extent.firstRow, extent.least), 1024)
    let counts = try FixedVector(.long, count: 2 * blockRows)
    let (below, equal) = (counts.pointer(Int64.self), counts.pointer(Int64.self) + blockRows)
    var present = 0
    for first in stride(from: 0, to: values.count, by: blockRows) {
      try Interruption.check()
      let count = min(blockRows, values.count - first)
      weir_count_in_windows(keys, first, count, length, below, equal)
      for place in 0..<count {
        let row = first &+ place
        present &+= (input[row].hasValue ? 1 : 0) &- (row >= length && input[row &- length].hasValue ? 1 : 0)
        let hasRank = row >= extent.firstRow && present >= least && !keys[row].isNaN
        let size = measure.takesNulls ? min(row &+ 1, length) : present
        let rank = rank(below: Int(below[place]), equal: Int(equal[place]), of: size, options)
        if isWhole {
          result.pointer(Int32.self)[row] = hasRank ? Int32(rank) : .null
        } else {
          result.pointer(Double.self)[row] = hasRank ? rank : .null
        }
      }
    }
    return withExtendedLifetime((numbers, keyVector, counts)) { result }
  }

  @inline(__always)
  private static func rank(below: Int, equal: Int, of count: Int, _ options: RankOptions) -> Double {
    // The ranks that equal values share run from `low` to `high`.
    let low = options.isAscending ? below : count - below - equal
    let high = low + equal - 1
    let rank: Double
    switch options.ties {
    case .min: rank = Double(low)
    case .max, .first: rank = Double(high)
    case .average: rank = Double(low + high) / 2
    }
    return options.isPercent ? (rank + 1) / Double(count) : rank
  }

  private static func function(_ measure: OrderMeasure) -> WindowFunction {
    WindowFunction(whole: { try ordered($0, $1, measure) }) {
      try .timed(RunningOrder(measure, $1), common: (), over: WindowDoubles.self, $1, like: $0, type: .double)
    }
  }

  private static func ordered(_ values: Vector, _ extent: WindowExtent, _ measure: OrderMeasure) throws -> Vector {
    let numbers = try values.doubles()
    let input = numbers.pointer(Double.self)
    let result = try FixedVector(.double, count: numbers.count)
    let output = result.pointer(Double.self)
    var window = OrderedRows()
    var start = 0
    for row in 0..<numbers.count {
      try Interruption.check(atRow: row)
      window.insert(input[row], measure)
      let first = extent.start(row)
      while start < first {
        window.remove(input[start], measure)
        start += 1
      }
      output[row] = window.value(
        input[row], measure, isComplete: row >= extent.firstRow, least: measure.least(extent.firstRow, extent.least))
    }
    return withExtendedLifetime(numbers) { result }
  }
}

/// A statistic of the ordered values of a window, such as their median or the rank of the row's own value.
private struct OrderMeasure: Sendable {
  /// Nulls take part, as the least value.
  let takesNulls: Bool
  let value: @Sendable (_ window: OrderedWindow, _ own: Double) -> Double

  init(takesNulls: Bool = false, _ value: @escaping @Sendable (_ window: OrderedWindow, _ own: Double) -> Double) {
    self.takesNulls = takesNulls
    self.value = value
  }

  /// The number that stands for a value in the ordered window. The key of a key is the value again.
  func key(_ value: Double) -> Double { takesNulls ? value.comparable : value }

  /// How many values a window needs: none where nulls count as values, unless `minPeriods` asks for several.
  func least(_ firstRow: Int, _ least: Int) -> Int { takesNulls && (firstRow > 0 || least <= 1) ? 0 : least }
}

/// The rows of a window in the order of their values.
private struct OrderedRows {
  private var window = OrderedWindow()
  /// How many rows have a value.
  private var present = 0

  mutating func insert(_ value: Double, _ measure: OrderMeasure) {
    if value.hasValue { present += 1 }
    if value.hasValue || measure.takesNulls { window.insert(measure.key(value)) }
  }

  mutating func remove(_ value: Double, _ measure: OrderMeasure) {
    if value.hasValue { present -= 1 }
    if value.hasValue || measure.takesNulls { window.remove(measure.key(value)) }
  }

  func value(_ own: Double, _ measure: OrderMeasure, isComplete: Bool, least: Int) -> Double {
    isComplete && present >= least ? measure.value(window, own) : .null
  }

  var values: [Double] { (0..<window.count).map { window[$0] } }
}

private struct RunningOrder: TimedState, WholeState, ~Copyable {
  private let measure: OrderMeasure
  private let extent: RunningExtent
  private var start = WindowStart()
  /// The rows that will leave the window.
  private var rows = RecentRows<Double>()
  private var window = OrderedRows()

  init(_ measure: OrderMeasure, _ extent: RunningExtent) {
    self.measure = measure
    self.extent = extent
  }

  var lastTime: Int64 { start.lastTime }

  func fits(_ common: Void) -> Bool { start.fits(extent) }

  mutating func step(_ row: TimedRow<Double>) -> Double {
    let before = start.row
    let number = start.advance(extent.kind, time: row.time, bound: row.bound)
    window.insert(row.value, measure)
    if !extent.isCumulative {
      rows.append(row.value)
      for left in before..<start.row { window.remove(rows[left], measure) }
      rows.forget(before: start.row)
    }
    return window.value(
      row.value, measure, isComplete: number >= extent.firstRow, least: measure.least(extent.firstRow, extent.least))
  }

  func encode(into encoder: inout StateEncoder) {
    start.encode(into: &encoder)
    rows.encode(into: &encoder)
    encoder.add(contentsOf: window.values.map(measure.key))
  }

  mutating func decode(from decoder: inout StateDecoder) throws {
    start = try WindowStart(from: &decoder)
    rows = try RecentRows(from: &decoder)
    let stored = try decoder.elements(Double.self)
    // Every row that will leave must be in the window. Up to release 0.5.0, the stored values lack minus infinity.
    for value in extent.isCumulative ? stored : rows.all { window.insert(value, measure) }
  }
}
