import CKernels
import WeirAnalytics
import WeirTables

/// Several series explained by earlier values of all, by earlier noise and by factors from outside, with the parameters
/// of greatest likelihood.
///
/// - Source: Lütkepohl, "New Introduction to Multiple Time Series Analysis" (2005), chapters 11 and 12.
package struct VectorARMAModel: Sendable {
  /// What the model is made of.
  package struct Terms: Sendable {
    /// The number of lags of the series, and of the noise.
    package let autoregression: Int
    package let movingAverage: Int
    /// Columns as long as the series: powers of the time, and factors from outside.
    package let trend: [[Double]]
    package let factors: [[Double]]
    /// Whether the noise of different series is independent.
    package let isDiagonal: Bool
    /// Whether the series are measured with errors.
    package let hasMeasurementErrors: Bool

    package init(
      autoregression: Int, movingAverage: Int, trend: [[Double]], factors: [[Double]], isDiagonal: Bool,
      hasMeasurementErrors: Bool
    ) {
      (self.autoregression, self.movingAverage) = (autoregression, movingAverage)
      (self.trend, self.factors) = (trend, factors)
      (self.isDiagonal, self.hasMeasurementErrors) = (isDiagonal, hasMeasurementErrors)
    }
  }

  /// For each series: the terms of the trend, one after the other; the lags of the series; those of the noise; the
  /// factors. Then the root of the covariance of the noise row by row, or its variances; and the variances of errors of
  /// measurement.
  package let parameters: [Double]
  package let logLikelihood: Double

  /// The parameters that are searched for, with series of variance 1.
  private struct Point {
    var series: [[Double]]
    var noise: [[Double]]
    /// The lower triangle of the root of the covariance.
    var root: DenseMatrix
    var measurement: [Double]

    init(_ numbers: [Double], _ terms: Terms, size: Int) {
      var rest = numbers[...]
      func take(_ count: Int) -> [Double] {
        defer { rest = rest.dropFirst(count) }
        return Array(rest.prefix(count))
      }
      series = (0..<terms.autoregression).map { _ in take(size * size) }
      noise = (0..<terms.movingAverage).map { _ in take(size * size) }
      root = DenseMatrix(zeros: size, size)
      for row in 0..<size {
        for column in (terms.isDiagonal ? row : 0)...row { root[row, column] = take(1)[0] }
      }
      measurement = take(terms.hasMeasurementErrors ? size : 0)
    }
  }

  private struct Fit {
    /// Of each trend and factor in each series.
    var coefficients: [Double]
    var logLikelihood: Double
  }

  /// - Parameter series: a column per series, without nulls, none of them constant.
  /// - Throws: `.value` when there are too few rows.
  package init(_ series: DenseMatrix, _ terms: Terms, roundsMax: Int) throws {
    let (rows, size) = (series.rows, series.columns)
    let stateCount = size * max(terms.autoregression, terms.movingAverage + 1)
    try DenseMatrix.checkRoom(stateCount, stateCount, copies: 4)
    let scales = (0..<size).map { column -> Double in
      let mean: Double = series.column(column).reduce(0, +) / Double(rows)
      var squares: Double = 0
      for value in series.column(column) { squares += (value - mean) * (value - mean) }
      return (squares / Double(rows)).squareRoot()
    }
    var standard = series
    for column in 0..<size { for row in 0..<rows { standard[row, column] /= scales[column] } }
    let columns = terms.trend + terms.factors
    // Every column enters every series.
    var inputs: [ARMAFilter.Input] = [ARMAFilter.Input(observed: standard.transposed.values)]
    for column in columns {
      for place in 0..<size {
        var added: [Double] = [Double](repeating: 0, count: column.count * size)
        for (row, value) in column.enumerated() { added[row * size + place] = value }
        inputs.append(ARMAFilter.Input(added: added))
      }
    }
    let start = try VectorARMAModel.start(standard, terms)
    guard rows * size > start.count + columns.count * size else {
      throw KernelError.value("\(rows) rows are too few for a model of this order")
    }
    let fit = { (numbers: [Double]) throws -> Fit? in
      try VectorARMAModel.fit(Point(numbers, terms, size: size), inputs, rows: rows, size: size)
    }
    let objective = Objective { -(try fit($0)?.logLikelihood ?? -.infinity) / Double(rows) }
    var settings = QuasiNewton.Settings(roundsMax: roundsMax)
    settings.slopeTolerance = 1e-5
    let minimum = try QuasiNewton.minimum(
      objective, from: start, bounds: start.map { _ in -.infinity ... .infinity }, valueTolerance: 1e-12,
      callsMax: .max, settings)
    guard let best = try fit(minimum.point) else {
      throw KernelError.value("the series have no likelihood under a model of this order")
    }
    logLikelihood = best.logLikelihood - Double(rows) * scales.reduce(0) { $0 + log($1) }
    parameters = VectorARMAModel.listed(Point(minimum.point, terms, size: size), best.coefficients, terms, scales)
  }

  /// The regression of the series on their earlier values; no lags of the noise.
  private static func start(_ series: DenseMatrix, _ terms: Terms) throws -> [Double] {
    let size = series.columns
    let trend: SeriesTrend = terms.trend.isEmpty ? .none : .constant
    let regression = try VectorAutoregression.fitted(
      series, factors: nil, trend, lagsMax: terms.autoregression, criterion: nil)
    let lags = (0..<terms.autoregression).map { lag in
      (0..<size).flatMap { row in
        (0..<size).map { regression.coefficients[trend.count + lag * size + $0, row] }
      }
    }
    let isUsable = ARMAFilter.isStable(lags, size: size)
    let root = CholeskyDecomposition.lower(regression.likelyCovariance) ?? .identity(size)
    let triangle = (0..<size).flatMap { row in ((terms.isDiagonal ? row : 0)...row).map { root[row, $0] } }
    return lags.flatMap { $0 }.map { isUsable ? $0 : 0 }
      + Array(repeating: 0, count: terms.movingAverage * size * size) + triangle
      + Array(repeating: 0.1, count: terms.hasMeasurementErrors ? size : 0)
  }

  /// nil for processes that are not stationary or not invertible.
  private static func fit(_ point: Point, _ inputs: [ARMAFilter.Input], rows: Int, size: Int) throws -> Fit? {
    let covariance = point.root.multiplied(by: point.root.transposed).values
    guard ARMAFilter.isStable(point.noise.map { $0.map { -$0 } }, size: size),
      var filter = ARMAFilter(
        size: size, autoregression: point.series, movingAverage: point.noise, variance: covariance,
        measurement: point.measurement.isEmpty ? nil : point.measurement.map { $0 * $0 }),
      let (errors, logarithms) = try filter.errors(inputs, rows: rows)
    else { return nil }
    // A factor that is not observed leaves its effect with the opposite sign.
    let regression = try NestedRegression(errors.dropFirst().map { $0.map { -$0 } })
    let fit = try regression.fit(errors[0])
    let squares = fit.squares[errors.count - 1]
    return Fit(
      coefficients: regression.coefficients(fit),
      logLikelihood: -(Double(rows * size) * log(2 * Double.pi) + logarithms + squares) / 2)
  }

  /// All parameters in the scale of the series.
  private static func listed(_ point: Point, _ coefficients: [Double], _ terms: Terms, _ scales: [Double]) -> [Double] {
    let size = scales.count
    let all = (0..<size).map { $0 }
    func lags(_ matrices: [[Double]]) -> [Double] {
      all.flatMap { row in
        matrices.flatMap { matrix in all.map { matrix[row * size + $0] * scales[row] / scales[$0] } }
      }
    }
    let scaled = coefficients.enumerated().map { $0.element * scales[$0.offset % size] }
    /// Of some columns, those for the first series first.
    func effects(of columns: Range<Int>) -> [Double] {
      all.flatMap { row in columns.map { scaled[$0 * size + row] } }
    }
    let (trends, columns) = (terms.trend.count, terms.trend.count + terms.factors.count)
    // The sign of a column of the root is free.
    let root = all.flatMap { row -> [Double] in
      guard !terms.isDiagonal else { return [pow(point.root[row, row] * scales[row], 2)] }
      return (0...row).map { point.root[row, $0] * scales[row] * (point.root[$0, $0] < 0 ? -1 : 1) }
    }
    let errors = point.measurement.enumerated().map { pow($0.element * scales[$0.offset], 2) }
    return [
      effects(of: 0..<trends), lags(point.series), lags(point.noise), effects(of: trends..<columns), root, errors,
    ].flatMap { $0 }
  }
}
