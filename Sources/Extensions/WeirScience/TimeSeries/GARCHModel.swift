import CKernels
import WeirAnalytics
import WeirTables

/// A series around a mean, whose variance depends on earlier deviations and earlier variances.
///
/// - Source: Bollerslev, "Generalized Autoregressive Conditional Heteroskedasticity" (1986).
package struct GARCHModel: Sendable {
  package let mean: Double
  /// The constant part of the variance.
  package let constant: Double
  /// Of earlier squared deviations, the latest first.
  package let deviations: [Double]
  /// Of earlier variances.
  package let variances: [Double]

  package init(mean: Double, constant: Double, deviations: [Double], variances: [Double]) {
    (self.mean, self.constant, self.deviations, self.variances) = (mean, constant, deviations, variances)
  }

  /// The rows that the first one with a likelihood needs before it.
  package var lagsMax: Int { max(deviations.count, variances.count) }

  /// The model of greatest likelihood.
  /// - Parameter series: without nulls, with more than `lags` rows, not all alike.
  package static func fitted(
    _ series: [Double], deviations: Int, variances: Int, roundsMax: Int
  ) throws -> (model: GARCHModel, rounds: Int) {
    let mean = series.reduce(0, +) / Double(series.count)
    let scale = (series.reduce(0) { $0 + ($1 - mean) * ($1 - mean) } / Double(series.count)).squareRoot()
    let standard = series.map { ($0 - mean) / scale }
    // Without limits: the mean, the logarithm of the long-run variance, and of each share of it against the constant.
    let model = { (point: [Double]) -> GARCHModel in
      let shares = point[2...].map { exp(min($0, 300)) }
      let whole = 1 + shares.reduce(0, +)
      return GARCHModel(
        mean: point[0], constant: exp(min(point[1], 300)) / whole,
        deviations: shares.prefix(deviations).map { $0 / whole },
        variances: shares.dropFirst(deviations).map { $0 / whole })
    }
    let objective = Objective { -(model($0).logLikelihood(standard)) / Double(series.count) }
    var settings = QuasiNewton.Settings(roundsMax: roundsMax)
    settings.slopeTolerance = 1e-7
    let start =
      [0, 0] + Array(repeating: log(1 / Double(deviations)), count: deviations)
      + Array(repeating: log(8 / Double(variances)), count: variances)
    let minimum = try QuasiNewton.minimum(objective, from: start, settings)
    let best = model(minimum.point)
    return (
      GARCHModel(
        mean: mean + scale * best.mean, constant: scale * scale * best.constant, deviations: best.deviations,
        variances: best.variances), minimum.rounds
    )
  }

  /// Of the rows behind the first `lagsMax`.
  package func logLikelihood(_ series: [Double]) -> Double {
    let variances = path(series)
    return (lagsMax..<series.count).reduce(0) { sum, row in
      let deviation = series[row] - mean
      return sum - (log(2 * Double.pi * variances[row]) + deviation * deviation / variances[row]) / 2
    }
  }

  /// The variance of each row; the first ones have that of the whole series.
  private func path(_ series: [Double]) -> [Double] {
    let squares = series.map { ($0 - mean) * ($0 - mean) }
    var result = Array(repeating: squares.reduce(0, +) / Double(squares.count), count: min(lagsMax, squares.count))
    for _ in lagsMax..<max(series.count, lagsMax) { result.append(next(squares, result)) }
    return result
  }

  /// The variance behind those that are known.
  private func next(_ squares: [Double], _ known: [Double]) -> Double {
    var result = constant
    for (lag, factor) in deviations.enumerated() { result += factor * squares[known.count - 1 - lag] }
    for (lag, factor) in variances.enumerated() { result += factor * known[known.count - 1 - lag] }
    return result
  }

  /// The expected variances of the `steps` rows behind the series.
  package func forecast(_ series: [Double], steps: Int) throws -> [Double] {
    var squares = series.map { ($0 - mean) * ($0 - mean) }
    var known = path(series)
    for step in 0..<steps {
      try Interruption.check(atRow: step)
      let variance = next(squares, known)
      known.append(variance)
      squares.append(variance)
    }
    return Array(known.suffix(steps))
  }
}
