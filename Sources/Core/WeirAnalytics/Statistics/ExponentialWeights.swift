import CKernels
import WeirTables

/// The parameters of exponentially weighted functions such as `ewmMean`.
package struct ExponentialWeights: Sendable {
  /// The weight of the newest value, above 0 and at most 1.
  package let alpha: Double
  package var minPeriods = 0
  /// Whether to divide by the sum of the weights so far, instead of starting with the first value.
  package var isAdjusted = true
  /// Whether nulls are skipped without aging earlier values.
  package var ignoreNull = false
  /// Whether variances omit the bias correction.
  package var isBiased = false
  /// The distance of each value from the previous one in half-lives; nil when every step counts as one.
  package var ages: [Double]?

  package init(alpha: Double) { self.alpha = alpha }

  /// The mean of two weighted values. Equal ones give exactly this value, so a constant series has no variance.
  fileprivate static func mean(_ old: Double, _ weight: Double, _ new: Double, _ share: Double) -> Double {
    old == new ? old : (weight * old + share * new) / (weight + share)
  }
}

/// Exponentially weighted mean of one series.
private struct ExponentialMean: WholeState {
  private let weights: ExponentialWeights
  private var mean = Double.null
  private var weight = 1.0
  private var count = 0
  private var row = 0

  init(_ weights: ExponentialWeights) { self.weights = weights }

  mutating func step(_ value: Double) -> Double {
    defer { row += 1 }
    if mean.isNull {
      if !value.isNull { mean = value }
    } else if !value.isNull || !weights.ignoreNull {
      weight *= weights.ages.map { pow(0.5, $0[row]) } ?? (1 - weights.alpha)
      if !value.isNull { take(value) }
    }
    if !value.isNull { count += 1 }
    return count >= max(weights.minPeriods, 1) ? mean : .null
  }

  private mutating func take(_ value: Double) {
    let share = weights.isAdjusted ? 1 : weights.alpha
    mean = ExponentialWeights.mean(mean, weight, value, share)
    weight = weights.isAdjusted ? weight + 1 : 1
  }

  func encode(into encoder: inout StateEncoder) {
    encoder.add((mean, weight))
    encoder.add(count)
  }

  mutating func decode(from decoder: inout StateDecoder) throws {
    (mean, weight) = try decoder.value()
    count = try decoder.value()
  }
}

/// Exponentially weighted covariance of two series.
private struct ExponentialCovariance: WholeState {
  private let weights: ExponentialWeights
  private var meanX = Double.null
  private var meanY = Double.null
  private var covariance = 0.0
  private var sum = 1.0
  private var squares = 1.0
  private var weight = 1.0
  private var count = 0

  init(_ weights: ExponentialWeights) { self.weights = weights }

  mutating func step(_ row: DoublePair) -> Double {
    let (x, y) = (row.x, row.y)
    let isPresent = !x.isNull && !y.isNull
    if meanX.isNull {
      if isPresent { (meanX, meanY) = (x, y) }
    } else if isPresent || !weights.ignoreNull {
      fade()
      if isPresent { take(x, y) }
    }
    if isPresent { count += 1 }
    return count >= max(weights.minPeriods, 1) ? value : .null
  }

  private mutating func fade() {
    let factor = 1 - weights.alpha
    sum *= factor
    squares *= factor * factor
    weight *= factor
  }

  private mutating func take(_ x: Double, _ y: Double) {
    let share = weights.isAdjusted ? 1 : weights.alpha
    let (oldX, oldY) = (meanX, meanY)
    let total = weight + share
    meanX = ExponentialWeights.mean(oldX, weight, x, share)
    meanY = ExponentialWeights.mean(oldY, weight, y, share)
    covariance =
      (weight * (covariance + (oldX - meanX) * (oldY - meanY)) + share * (x - meanX) * (y - meanY)) / total
    sum += share
    squares += share * share
    weight += share
    if !weights.isAdjusted {
      sum /= weight
      squares /= weight * weight
      weight = 1
    }
  }

  private var value: Double {
    if meanX.isNull { return .null }
    if weights.isBiased { return covariance }
    let square = sum * sum
    let degrees = square - squares
    return degrees > 0 ? square / degrees * covariance : .null
  }

  func encode(into encoder: inout StateEncoder) {
    encoder.add((meanX, meanY, covariance, sum, squares, weight))
    encoder.add(count)
  }

  mutating func decode(from decoder: inout StateDecoder) throws {
    (meanX, meanY, covariance, sum, squares, weight) = try decoder.value()
    count = try decoder.value()
  }
}

/// Exponentially weighted variance of one series, or its root.
private struct ExponentialVariance: WholeState {
  private var squares: ExponentialCovariance
  private let isRoot: Bool

  init(_ weights: ExponentialWeights, isRoot: Bool) {
    squares = ExponentialCovariance(weights)
    self.isRoot = isRoot
  }

  mutating func step(_ value: Double) -> Double {
    let variance = squares.step(DoublePair(x: value, y: value))
    return isRoot && !variance.isNull ? variance.squareRoot() : variance
  }

  func encode(into encoder: inout StateEncoder) { squares.encode(into: &encoder) }
  mutating func decode(from decoder: inout StateDecoder) throws { try squares.decode(from: &decoder) }
}

/// Exponentially weighted correlation of two series.
private struct ExponentialCorrelation: WholeState {
  private var products: ExponentialCovariance
  private var squaresX: ExponentialCovariance
  private var squaresY: ExponentialCovariance

  init(_ weights: ExponentialWeights) {
    var biased = weights
    biased.isBiased = true
    products = ExponentialCovariance(biased)
    (squaresX, squaresY) = (products, products)
  }

  mutating func step(_ row: DoublePair) -> Double {
    // A row that lacks one side is missing on both.
    let isPresent = !row.x.isNull && !row.y.isNull
    let (x, y) = isPresent ? (row.x, row.y) : (.null, .null)
    let product = products.step(DoublePair(x: x, y: y))
    let scale = squaresX.step(DoublePair(x: x, y: x)) * squaresY.step(DoublePair(x: y, y: y))
    guard !product.isNull, scale > 0 else { return .null }
    return product / scale.squareRoot()
  }

  func encode(into encoder: inout StateEncoder) {
    for part in [products, squaresX, squaresY] { part.encode(into: &encoder) }
  }

  mutating func decode(from decoder: inout StateDecoder) throws {
    try products.decode(from: &decoder)
    try squaresX.decode(from: &decoder)
    try squaresY.decode(from: &decoder)
  }
}

/// An exponentially weighted function in its two forms: for whole columns, and for rows that come one after another.
package struct ExponentialFunction: Sendable {
  /// - Throws: `.shape` when the columns, or the times of the weights, differ in length.
  package let whole: @Sendable (_ columns: [Vector], _ weights: ExponentialWeights) throws -> Vector
  /// - Parameter columns: vectors of the types that are to come.
  package let running: @Sendable (_ columns: [Vector], _ weights: ExponentialWeights) throws -> RunningFunction

  package static let mean = function(of: WindowDoubles.self) { ExponentialMean($0) }
  package static let variance = function(of: WindowDoubles.self) { ExponentialVariance($0, isRoot: false) }
  package static let deviation = function(of: WindowDoubles.self) { ExponentialVariance($0, isRoot: true) }
  package static let covariance = function(of: WindowDoublePairs.self) { ExponentialCovariance($0) }
  package static let correlation = function(of: WindowDoublePairs.self) { ExponentialCorrelation($0) }

  @inline(__always)
  private static func function<State: WholeState & SendableMetatype, Rows: ColumnRows & SendableMetatype>(
    of rows: Rows.Type, _ state: @escaping @Sendable (ExponentialWeights) -> State
  ) -> ExponentialFunction where State.Row == Rows.Row, State.Output == Double {
    ExponentialFunction(
      whole: { columns, weights in
        let count = columns[0].count
        guard columns.allSatisfy({ $0.count == count }) else {
          throw KernelError.shape("the vectors differ in length: \(count) and \(columns[1].count)")
        }
        guard weights.ages.map({ $0.count == count }) ?? true else {
          throw KernelError.shape("there are \(weights.ages?.count ?? 0) times for \(count) values")
        }
        var state = state(weights)
        let numbers = try columns.map { try Numbers.doubles($0) }
        let rows = Rows(numbers)
        let result = try FixedVector(.double, count: count)
        let target = result.pointer(Double.self)
        for row in 0..<count { target[row] = state.step(rows.row(row)) }
        return withExtendedLifetime(numbers) { result }
      },
      running: { columns, weights in
        try .states(
          of: state(weights), common: (), like: columns, type: .double,
          convert: { try $0.map { try Numbers.doubles($0) } },
          rows: { Rows($0) })
      })
  }
}

extension ExponentialWeights {
  /// The `alpha` for a half-life of `halfLife` steps.
  package static func alpha(halfLife: Double) -> Double { 1 - exp(-log(2) / halfLife) }
}

extension ExponentialWeights {
  /// The distance of each time from the previous one in half-lives; 0 for the first.
  /// - Throws: `.value` when the times do not ascend strictly, `.unsupported` for a half-life in months, `.name` for an
  ///   unknown trading calendar.
  package static func ages(_ times: Vector, halfLife: Duration) throws -> [Double] {
    guard times.rowType.isTemporal else {
      throw KernelError.type("`times` must be temporal values, got \(times.type.name)")
    }
    guard halfLife.count > 0 else { throw KernelError.value("`halfLife` must be positive") }
    let doubles = try Numbers.doubles(times)
    let values = doubles.pointer(Double.self)
    let grid = times.type == .date ? try Self.grid(halfLife) : nil
    guard grid != nil || halfLife.unit.nanoseconds != nil else {
      throw KernelError.unsupported("a half-life of \(halfLife.description) is not supported")
    }
    return try withExtendedLifetime(doubles) {
      try (0..<times.count).mapRows { row in
        guard row > 0 else { return 0 }
        guard !times.isNull(at: row), values[row] > values[row - 1] else {
          throw KernelError.value("`times` must strictly ascend")
        }
        if let grid {
          try grid.require(Int(values[row]))
          if row == 1, !times.isNull(at: 0) { try grid.require(Int(values[0])) }
          return Double(grid.index(of: Int(values[row])) - grid.index(of: Int(values[row - 1])))
            / Double(halfLife.count)
        }
        let unit = Double(times.type.nanosecondsPerUnit) / Double(halfLife.unit.nanoseconds ?? 1)
        return (values[row] - values[row - 1]) * unit / Double(halfLife.count)
      }
    }
  }

  /// The days that a half-life counts; nil where it is a length of time.
  private static func grid(_ halfLife: Duration) throws -> CalendarGrid? {
    switch halfLife.unit {
    case .businessDay: .businessDay
    case .calendar: .tradingDay(try halfLife.tradingCalendar())
    default: nil
    }
  }
}
