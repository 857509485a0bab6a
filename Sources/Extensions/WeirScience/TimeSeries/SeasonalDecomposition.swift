import CKernels
import WeirAnalytics
import WeirTables

/// A series as the sum of a trend, a seasonal part and residuals, by local regressions (STL).
///
/// - Source: Cleveland, Cleveland, McRae and Terpenning, "STL: A Seasonal-Trend Decomposition Procedure Based on Loess"
///   (1990), with the details of the authors' program.
package struct SeasonalDecomposition: Sendable {
  /// A local regression at every `jump`-th row; the rows between are interpolated.
  package struct Smoother: Sendable {
    /// Rows that count for one estimate, an odd number.
    package let window: Int
    /// Of the polynomial: 0, 1 or 2.
    package let degree: Int
    package let jump: Int

    package init(window: Int, degree: Int, jump: Int) {
      (self.window, self.degree, self.jump) = (window, degree, jump)
    }
  }

  package struct Settings: Sendable {
    /// The length of a season in rows, at least 2.
    package let period: Int
    /// nil when all seasons are alike: the seasonal part is then the mean of each phase.
    package let seasonal: Smoother?
    package let trend: Smoother
    package let lowPass: Smoother
    package let innerRounds: Int
    /// Rounds after which rows with large residuals get less weight.
    package let outerRounds: Int

    package init(
      period: Int, seasonal: Smoother?, trend: Smoother, lowPass: Smoother, innerRounds: Int, outerRounds: Int
    ) {
      (self.period, self.seasonal, self.trend, self.lowPass) = (period, seasonal, trend, lowPass)
      (self.innerRounds, self.outerRounds) = (innerRounds, outerRounds)
    }
  }

  private let values: [Double]
  private let settings: Settings
  package private(set) var trend: [Double]
  package private(set) var seasonal: [Double]
  /// The weight of each row; nil in the first outer round.
  private var weights: [Double]?

  package var residuals: [Double] { values.indices.map { values[$0] - trend[$0] - seasonal[$0] } }

  /// - Precondition: there are at least two seasons, without nulls.
  /// - Throws: `.interrupted`.
  package init(_ values: [Double], _ settings: Settings) throws {
    (self.values, self.settings) = (values, settings)
    trend = Array(repeating: 0, count: values.count)
    seasonal = trend
    for round in 0...settings.outerRounds {
      if round > 0 { weights = SeasonalDecomposition.robustWeights(residuals) }
      for _ in 0..<settings.innerRounds { try improve() }
    }
    if settings.seasonal == nil { averagePhases() }
  }

  private mutating func averagePhases() {
    for phase in 0..<settings.period {
      let rows = Array(stride(from: phase, to: values.count, by: settings.period))
      let mean = rows.reduce(0) { $0 + seasonal[$1] } / Double(rows.count)
      for row in rows { seasonal[row] = mean }
    }
  }

  /// One inner round: the seasonal part of the series without trend, then the trend of the series without seasons.
  private mutating func improve() throws {
    let period = settings.period
    let cycles = try smoothedPhases(values.indices.map { values[$0] - trend[$0] })
    let averaged = SeasonalDecomposition.movingMean(
      SeasonalDecomposition.movingMean(SeasonalDecomposition.movingMean(cycles, period), period), 3)
    let low = try SeasonalDecomposition.smoothed(averaged, settings.lowPass, nil)
    seasonal = values.indices.map { cycles[$0 + period] - low[$0] }
    trend = try SeasonalDecomposition.smoothed(
      values.indices.map { values[$0] - seasonal[$0] }, settings.trend, weights)
  }

  /// Each phase of the season smoothed by itself, with one more season at both ends.
  private func smoothedPhases(_ series: [Double]) throws -> [Double] {
    let period = settings.period
    var result = [Double](repeating: 0, count: series.count + 2 * period)
    for phase in 0..<period {
      let rows = Array(stride(from: phase, to: series.count, by: period))
      let (own, weights) = (rows.map { series[$0] }, weights.map { weights in rows.map { weights[$0] } })
      let last = own.count - 1
      let smoother = settings.seasonal ?? Smoother(window: 10 * series.count + 1, degree: 0, jump: series.count)
      let inner = try SeasonalDecomposition.smoothed(own, smoother, weights)
      let before = SeasonalDecomposition.estimate(own, smoother, at: -1, 0...min(smoother.window - 1, last), weights)
      let after = SeasonalDecomposition.estimate(
        own, smoother, at: own.count, max(0, own.count - smoother.window)...last, weights)
      for (cycle, value) in ([before ?? inner[0]] + inner + [after ?? inner[last]]).enumerated() {
        result[cycle * period + phase] = value
      }
    }
    return result
  }

  private static func movingMean(_ series: [Double], _ window: Int) -> [Double] {
    var sum = series[..<window].reduce(0, +)
    var result = [sum / Double(window)]
    for row in window..<max(series.count, window) {
      sum += series[row] - series[row - window]
      result.append(sum / Double(window))
    }
    return result
  }

  private static func robustWeights(_ residuals: [Double]) -> [Double] {
    let sizes = residuals.map { abs($0) }
    let sorted = sizes.sorted()
    let reach = 3 * (sorted[(sorted.count - 1) / 2] + sorted[sorted.count / 2])
    return sizes.map { size in
      if size <= 0.001 * reach { return 1 }
      let share = size / reach
      return size <= 0.999 * reach ? (1 - share * share) * (1 - share * share) : 0
    }
  }
}

// MARK: Local regression

extension SeasonalDecomposition {
  private static func smoothed(_ series: [Double], _ smoother: Smoother, _ weights: [Double]?) throws -> [Double] {
    let last = series.count - 1
    guard last > 0 else { return series }
    let jump = min(smoother.jump, last)
    let half = smoother.window / 2
    var result = series
    var rows = 0...last
    for row in stride(from: 0, through: last, by: jump) {
      try Interruption.check()
      if smoother.window <= last {
        let left = min(max(row - half, 0), series.count - smoother.window)
        rows = left...(left + smoother.window - 1)
      }
      if let value = estimate(series, smoother, at: row, rows, weights) { result[row] = value }
    }
    for row in stride(from: 0, through: last - jump, by: jump) { interpolate(&result, row, row + jump) }
    let covered = last / jump * jump
    if covered < last {
      if let value = estimate(series, smoother, at: last, rows, weights) { result[last] = value }
      interpolate(&result, covered, last)
    }
    return result
  }

  private static func interpolate(_ values: inout [Double], _ left: Int, _ right: Int) {
    let slope = (values[right] - values[left]) / Double(right - left)
    for row in (left + 1)..<max(right, left + 1) { values[row] = values[left] + slope * Double(row - left) }
  }

  /// The local polynomial through `rows` at `place`; nil when all weights are 0.
  private static func estimate(
    _ series: [Double], _ smoother: Smoother, at place: Int, _ rows: ClosedRange<Int>, _ weights: [Double]?
  ) -> Double? {
    var reach = Double(max(place - rows.lowerBound, rows.upperBound - place))
    if smoother.window > series.count { reach += Double((smoother.window - series.count) / 2) }
    // The sums of the weights times powers of the distance, and the same with the values.
    var (sum, sumX, sumXX, sumXXX, sumXXXX) = (0.0, 0.0, 0.0, 0.0, 0.0)
    var (sumY, sumXY, sumXXY) = (0.0, 0.0, 0.0)
    for row in rows {
      let x = Double(row - place)
      let distance = abs(x)
      guard distance <= 0.999 * reach else { continue }
      let share = distance / reach
      let cube = 1 - share * share * share
      let weight = (distance <= 0.001 * reach ? 1 : cube * cube * cube) * (weights?[row] ?? 1)
      sum += weight
      sumX += weight * x
      sumXX += weight * x * x
      sumXXX += weight * x * x * x
      sumXXXX += weight * x * x * x * x
      sumY += weight * series[row]
      sumXY += weight * x * series[row]
      sumXXY += weight * x * x * series[row]
    }
    guard sum > 0 else { return nil }
    let (meanX, meanY) = (sumX / sum, sumY / sum)
    let spread = sumXX / sum - meanX * meanX
    guard smoother.degree > 0, max(spread, 0).squareRoot() > 0.001 * Double(series.count - 1) else { return meanY }
    if smoother.degree == 2 {
      // The value of the parabola at distance 0, by Cramer's rule.
      let minor = sumXX * sumXXXX - sumXXX * sumXXX
      let determinant = sum * minor - sumX * (sumX * sumXXXX - sumXX * sumXXX) + sumXX * (sumX * sumXXX - sumXX * sumXX)
      if determinant > 1e-9 * sum * sumXX * sumXXXX {
        return
          (sumY * minor - sumX * (sumXY * sumXXXX - sumXXY * sumXXX)
          + sumXX * (sumXY * sumXXX - sumXXY * sumXX)) / determinant
      }
    }
    return meanY - meanX * (sumXY / sum - meanX * meanY) / spread
  }
}
