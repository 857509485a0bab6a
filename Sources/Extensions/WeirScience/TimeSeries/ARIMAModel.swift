import CKernels
import WeirAnalytics
import WeirTables

/// A series whose differences follow an ARMA process around a linear regression, with the parameters of greatest
/// likelihood.
///
/// - Source: Box and Jenkins, "Time Series Analysis" (1976); Monahan, "A note on enforcing stationarity in
///   autoregressive-moving average models" (1984).
package struct ARIMAModel: Sendable {
  /// Numbers of lags, and how often differences are taken.
  package struct Order: Sendable {
    package let autoregression: Int
    package let differences: Int
    package let movingAverage: Int

    package init(autoregression: Int, differences: Int, movingAverage: Int) {
      (self.autoregression, self.differences) = (autoregression, differences)
      self.movingAverage = movingAverage
    }

    fileprivate var count: Int { autoregression + movingAverage }
  }

  /// Coefficients of the regression, then of the lags: those of the series, of the noise, and the same of the season.
  package let coefficients: [Double]
  /// Of the noise.
  package let variance: Double
  package let logLikelihood: Double
  /// The rows that are left after differences were taken.
  package let observations: Int

  private struct Fit {
    var coefficients: [Double]
    var variance: Double
    var logLikelihood: Double
  }

  /// - Parameters:
  ///   - factors: the columns of the regression, as long as `series`.
  ///   - period: of the season, in rows; the lags of `seasonal` are multiples of it.
  ///   - isInvertible: whether the moving average is restricted to invertible ones.
  /// - Throws: `.value` when there are too few rows.
  package init(
    _ series: [Double], factors: [[Double]], _ order: Order, seasonal: Order, period: Int, isInvertible: Bool,
    roundsMax: Int
  ) throws {
    let stateCount = order.count + seasonal.count * period + 1
    try DenseMatrix.checkRoom(stateCount, stateCount, copies: 4)
    let differenced = { (values: [Double]) in
      var result = values
      for _ in 0..<order.differences { result = zip(result.dropFirst(), result).map { $0 - $1 } }
      for _ in 0..<seasonal.differences { result = zip(result.dropFirst(period), result).map { $0 - $1 } }
      return result
    }
    let response = differenced(series)
    let columns = factors.map(differenced)
    guard response.count > factors.count + order.count + seasonal.count + 1 else {
      throw KernelError.value("\(series.count) rows are too few for a model of this order")
    }
    let inputs = ([response] + columns).map { ARMAFilter.Input(observed: $0) }
    let fit = { (point: [Double]) throws -> (parameters: [Double], fit: Fit?) in
      let parts = ARIMAModel.parts(point, order, seasonal, isInvertible)
      return (parts.flatMap { $0 }, try ARIMAModel.fit(inputs, parts, period, rows: response.count))
    }
    let objective = Objective { point in -(try fit(point).fit?.logLikelihood ?? .nan) / Double(response.count) }
    var settings = QuasiNewton.Settings(roundsMax: roundsMax)
    settings.slopeTolerance = 1e-7
    // Likelihoods of mixed models have several peaks.
    let starts = order.count + seasonal.count == 0 ? [] : [(0.0, 0.0), (1, -0.5), (-0.5, 0.5)]
    var best: Minimum?
    for (series, noise) in starts {
      let start = [order, seasonal].flatMap {
        Array(repeating: series, count: $0.autoregression) + Array(repeating: noise, count: $0.movingAverage)
      }
      let minimum = try QuasiNewton.minimum(objective, from: start, settings)
      if minimum.value < best?.value ?? .infinity { best = minimum }
    }
    let (parameters, found) = try fit(best?.point ?? [])
    guard let found else { throw KernelError.value("the series has no likelihood under a model of this order") }
    coefficients = found.coefficients + parameters
    (variance, logLikelihood, observations) = (found.variance, found.logLikelihood, response.count)
  }

  /// The lags of the series and of the noise, then those of the season, out of numbers without limits.
  private static func parts(_ point: [Double], _ order: Order, _ seasonal: Order, _ isInvertible: Bool) -> [[Double]] {
    var rest = point[...]
    func take(_ count: Int) -> [Double] {
      defer { rest = rest.dropFirst(count) }
      return Array(rest.prefix(count))
    }
    return [order, seasonal].flatMap { order -> [[Double]] in
      let (series, noise) = (take(order.autoregression), take(order.movingAverage))
      return [stationary(series), isInvertible ? stationary(noise).map { -$0 } : noise]
    }
  }

  /// Coefficients of a stationary process: the numbers become partial autocorrelations.
  private static func stationary(_ point: [Double]) -> [Double] {
    var result: [Double] = []
    for number in point {
      let correlation = number / (1 + number * number).squareRoot()
      result = zip(result, result.reversed()).map { $0 - correlation * $1 } + [correlation]
    }
    return result
  }

  /// The regression and the variance that fit best when the lags are given.
  private static func fit(_ inputs: [ARMAFilter.Input], _ parts: [[Double]], _ period: Int, rows: Int) throws -> Fit? {
    let series = product(parts[0].map { -$0 }, parts[2].map { -$0 }, period).map { [-$0] }
    let noise = product(parts[1], parts[3], period).map { [$0] }
    guard var filter = ARMAFilter(size: 1, autoregression: series, movingAverage: noise, variance: [1]),
      let (errors, logarithms) = try filter.errors(inputs, rows: rows)
    else { return nil }
    let regression = try NestedRegression(Array(errors.dropFirst()))
    let fit = try regression.fit(errors[0])
    let variance = fit.squares[errors.count - 1] / Double(rows)
    return Fit(
      coefficients: regression.coefficients(fit), variance: variance,
      logLikelihood: -(Double(rows) * (log(2 * Double.pi * variance) + 1) + logarithms) / 2)
  }

  /// The product of the polynomials `1 + first` and `1 + seasonal`, without its 1.
  private static func product(_ first: [Double], _ seasonal: [Double], _ period: Int) -> [Double] {
    var result = [Double](repeating: 0, count: first.count + seasonal.count * period + 1)
    for (lag, factor) in ([1] + first).enumerated() {
      for (season, other) in ([1] + seasonal).enumerated() { result[lag + season * period] += factor * other }
    }
    return Array(result.dropFirst())
  }
}
