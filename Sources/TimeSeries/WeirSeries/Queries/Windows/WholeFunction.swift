import WeirTables

/// An aggregate that is computed from all rows of a window at once. Not allowed in streams, but for a few.
package struct WholeFunction: Hashable {
  enum Kind: String, Hashable, CaseIterable {
    case percentile, apercentile, hyperloglog, mode, twa, elapsed, leastsquares, irate, median, histogram
    case groupConcat = "group_concat"
    // Those that choose several rows
    case top, bottom
  }

  let kind: Kind
  let parameters: [Scalar]
  /// Of a histogram.
  private let bins: HistogramBins?

  static let names = Set(Kind.allCases.map(\.rawValue))

  init?(_ name: String, _ parameters: [Scalar]) throws {
    guard let kind = Kind(rawValue: name) else { return nil }
    let counts: ClosedRange<Int> =
      switch kind {
      case .percentile: 1...10
      case .top, .bottom: 1...1
      case .apercentile: 1...2
      case .elapsed: 0...1
      case .leastsquares, .irate: 2...2
      case .histogram: 2...3
      case .groupConcat: 0...1
      default: 0...0
      }
    guard counts.contains(parameters.count) else {
      throw KernelError.arguments("wrong arguments of `\(name)`")
        .hinting(SeriesFunctionDeclaration.usage(of: name))
    }
    if kind == .percentile || kind == .apercentile {
      let shares = kind == .percentile ? parameters : [parameters[0]]
      guard shares.allSatisfy({ $0.number.map { $0 >= 0 && $0 <= 100 } ?? false }) else {
        throw KernelError.range("`\(name)` takes a share of 0 to 100 percent")
      }
    }
    if kind == .apercentile, parameters.count == 2 {
      guard let method = parameters[1].letters?.lowercased(), method == "default" || method == "t-digest" else {
        throw KernelError.value("the method of `apercentile` is 'default' or 't-digest'")
      }
    }
    if kind == .top || kind == .bottom {
      guard case .integer(let count) = parameters[0], (1...100).contains(count) else {
        throw KernelError.range("`\(name)` takes a whole number of 1 to 100")
      }
    }
    if kind == .leastsquares, parameters.contains(where: { $0.number == nil }) {
      throw KernelError.type("`leastsquares` takes numbers")
    }
    bins = kind == .histogram ? try HistogramBins(parameters) : nil
    (self.kind, self.parameters) = (kind, parameters)
  }

  func resultType(of input: DataType) -> DataType {
    switch kind {
    case .hyperloglog: .bigint
    case .mode, .top, .bottom: input
    case .leastsquares, .histogram, .groupConcat: .text
    case .percentile where parameters.count > 1: .text
    default: .double
    }
  }

  /// The result for rows that are all null.
  var resultOfNulls: Scalar { bins.map { .text($0.counts([])) } ?? .null }

  /// A value at a moment.
  struct Point {
    let time: Int64
    let value: Double

    /// The point at another time on the line to another point.
    func point(at time: Int64, towards other: Point) -> Point {
      let share = Double(time - self.time) / Double(other.time - self.time)
      return Point(time: time, value: value + (other.value - value) * share)
    }
  }

  /// Whether the line between the rows counts up to the borders of an interval.
  var readsBorders: Bool { kind == .twa || kind == .elapsed }

  /// Whether only one row counts at each moment: that with the smallest second column of the key.
  var readsOneRowAtATime: Bool { kind == .twa || kind == .irate }

  /// Whether the order of the rows shows in the result.
  var needsOrder: Bool { ![.percentile, .apercentile, .median, .hyperloglog, .histogram].contains(kind) }

  /// Whether it gives a row for each of several values.
  var choosesRows: Bool { kind == .top || kind == .bottom }

  /// The rows that `top` or `bottom` chooses, ascending. Of equal values it takes the first ones.
  func chosenRows(_ values: Vector) throws -> [Int] {
    let keys = try values.sortKeys(isDescending: kind == .top, nullsFirst: false)
    return try SortKernel.firstRows(Int(parameters[0].tick), keys: keys).filter { !values.isNull(at: $0) }.sorted()
  }

  /// For a function over time, the points at the first and last tick of the window; nil for one that no row lies
  /// beyond.
  typealias Borders = (first: Point?, last: Point?)

  /// The result for the rows of a stream's window that have a value.
  func result(
    _ rows: [(time: Int64, word: Word)], _ form: ValueForm, _ pool: TextPool, borders: Borders = (nil, nil)
  ) throws -> Scalar {
    if rows.isEmpty { return .null }
    let times = try FixedVector(words: rows.map(\.time))
    return try result(form.vector(rows.map(\.word), pool), times: times, borders: borders)
  }

  /// - Parameter values: without nulls, in the order of their times; at least one.
  func result(_ values: Vector, times: Vector, borders: Borders) throws -> Scalar {
    var numbers: [Double] = []
    if AggregateFunction.whole(self).needsNumbers {
      let column = try values.reals()
      numbers = Array(UnsafeBufferPointer(start: column.pointer(Double.self), count: column.count))
    }
    switch kind {
    case .percentile where parameters.count > 1:
      let values = parameters.map { quantile(&numbers, $0.number ?? 50).number ?? 0 }
      return .text("[\(values.map { NumberText.fixed($0, digits: 6) }.joined(separator: ", "))]")
    case .apercentile where parameters.last?.letters?.lowercased() != "t-digest":
      return try estimate(numbers, parameters[0].number ?? 50) ?? quantile(&numbers, parameters[0].number ?? 50)
    case .percentile, .apercentile: return quantile(&numbers, parameters[0].number ?? 50)
    case .median: return quantile(&numbers, 50)
    case .histogram: return bins.map { .text($0.counts(numbers)) } ?? .null
    case .hyperloglog: return .integer(Int64(try RowGrouping.make(seriesKeys: [values]).groupCount))
    case .mode: return Scalar(values, at: try Self.rowOfMode(values))
    case .groupConcat:
      let texts = (0..<values.count).compactMap { Scalar(values, at: $0).letters }
      return .text(texts.joined(separator: parameters.first?.letters ?? ","))
    case .top, .bottom: preconditionFailure("these functions give rows: see `chosenRows`")
    case .twa:
      let points = [borders.first].compactMap { $0 } + zip(times.words, numbers).map { Point(time: $0, value: $1) }
      return timeWeighted(points + [borders.last].compactMap { $0 })
    case .elapsed:
      let end = borders.last.map { $0.time + 1 } ?? times.integer(at: times.count - 1)
      let ticks = Double(end - (borders.first?.time ?? times.integer(at: 0)))
      return .real(parameters.first?.number.map { ticks / max($0, 1) } ?? ticks)
    case .leastsquares: return leastSquares(numbers)
    case .irate: return rate(times.words, numbers)
    }
  }

  /// The last row with the most frequent value. The earliest value wins a tie.
  /// - Parameter values: without nulls; at least one.
  static func rowOfMode(_ values: Vector) throws -> Int {
    let grouping = try RowGrouping.make(seriesKeys: [values])
    let counts = grouping.counts()
    return counts.max().flatMap(counts.firstIndex).flatMap(grouping.groups.lastIndex) ?? 0
  }

  /// The percentile that TDengine estimates from a histogram with a bin for each distinct value. The counts of two
  /// neighbouring bins are the parallel sides of a trapezoid, which is cut at the area of the wanted rank.
  /// - Returns: nil for more than 500 distinct values, where its bins depend on the order of the rows.
  private func estimate(_ numbers: [Double], _ percent: Double) throws -> Scalar? {
    var counts: [Double: Double] = [:]
    for (row, number) in numbers.enumerated() {
      try Interruption.check(atRow: row)
      counts[number, default: 0] += 1
      if counts.count > 500 { return nil }
    }
    let bins = counts.sorted { $0.key < $1.key }
    var area = percent / 100 * Double(numbers.count) - bins[0].value
    guard area > 0 else { return .real(bins[0].key) }
    for (low, high) in zip(bins, bins.dropFirst()) {
      if area < high.value {
        let height = max(0, low.value * low.value + 2 * area * (high.value - low.value)).squareRoot()
        return .real(low.key + (high.key - low.key) * (2 * area / (low.value + height)))
      }
      area -= high.value
    }
    return .real(bins[bins.count - 1].key)
  }

  /// Between two neighbours in proportion.
  private func quantile(_ numbers: inout [Double], _ percent: Double) -> Scalar {
    .real(Quantiles.value(&numbers, atRank: Double(numbers.count - 1) * percent / 100))
  }

  /// The area under the line through the points, divided by its length.
  private func timeWeighted(_ points: [Point]) -> Scalar {
    let length = Double(points[points.count - 1].time - points[0].time)
    guard length > 0 else { return .real(points[0].value) }
    var area = 0.0
    for (point, next) in zip(points, points.dropFirst()) {
      area += (point.value + next.value) / 2 * Double(next.time - point.time)
    }
    return .real(area / length)
  }

  private func leastSquares(_ numbers: [Double]) -> Scalar {
    let (start, step) = (parameters[0].number ?? 0, parameters[1].number ?? 1)
    let count = Double(numbers.count)
    let places = numbers.indices.map { start + step * Double($0) }
    let (sumX, sumY) = (places.reduce(0, +), numbers.reduce(0, +))
    let products = zip(places, numbers).reduce(0) { $0 + $1.0 * $1.1 }
    let squares = places.reduce(0) { $0 + $1 * $1 }
    let divisor = count * squares - sumX * sumX
    let slope = divisor == 0 ? 0 : (count * products - sumX * sumY) / divisor
    let intercept = (sumY - slope * sumX) / count
    return .text("{slop:\(NumberText.fixed(slope, digits: 6)), intercept:\(NumberText.fixed(intercept, digits: 6))}")
  }

  /// The last difference per second, counted from 0 when the value has gone down. The parameters are the ticks
  /// of a second and the result for a single row.
  private func rate(_ times: [Int64], _ numbers: [Double]) -> Scalar {
    guard numbers.count > 1 else { return parameters[1] }
    let (last, before) = (numbers[numbers.count - 1], numbers[numbers.count - 2])
    let ticks = Double(times[times.count - 1] - times[times.count - 2])
    let ticksPerSecond = Double(parameters[0].tick)
    return ticks == 0 ? .null : .real((last < before ? last : last - before) / ticks * ticksPerSecond)
  }
}
