import CKernels
import WeirAnalytics
import WeirTables

/// Several series explained by their own earlier values.
///
/// - Source: Lütkepohl, "New Introduction to Multiple Time Series Analysis" (2005), chapters 3 and 4; criteria as in
///   statsmodels, `VAR`.
package struct VectorAutoregression: Sendable {
  package enum Criterion: String, Sendable, CaseIterable { case aic, bic, fpe, hqic }

  package let lags: Int
  package let observations: Int
  /// A column per series; rows for the trend, the outside factors, and each series at lag 1, at lag 2, and so on.
  package let coefficients: DenseMatrix
  /// The covariances of the residuals: unbiased, and those of greatest likelihood.
  package let covariance: DenseMatrix
  package let likelyCovariance: DenseMatrix
  package let logLikelihood: Double
  package let criteria: [Criterion: Double]

  /// - Parameters:
  ///   - series: a column per series, without nulls.
  ///   - factors: series from outside, as long as `series`.
  ///   - lagsMax: nil for 1 lag, or with a criterion for Schwert's rule.
  ///   - criterion: chooses the number of lags up to `lagsMax`.
  /// - Throws: `.value` when there are too few rows.
  package static func fitted(
    _ series: DenseMatrix, factors: DenseMatrix?, _ trend: SeriesTrend, lagsMax: Int?, criterion: Criterion?
  ) throws -> VectorAutoregression {
    let others = trend.count + (factors?.columns ?? 0)
    let possible = max((series.rows - series.columns - others) / (1 + series.columns), 0)
    let schwert = Int((12 * pow(Double(series.rows) / 100, 0.25)).rounded())
    let most = lagsMax ?? (criterion == nil ? 1 : min(schwert, possible))
    guard most <= possible else {
      throw KernelError.value("\(series.rows) rows of \(series.columns) series allow at most \(possible) lags")
    }
    let fit = { (lags: Int, skipped: Int) in
      try VectorAutoregression(series, factors: factors, trend, lags: lags, skipped: skipped)
    }
    guard let criterion else { return try fit(most, 0) }
    let least = others > 0 ? 0 : 1
    guard least < most else { return try fit(most, 0) }
    // All orders are compared on the same rows.
    let scores = try (least...most).map { try fit($0, most - $0).criteria[criterion] ?? .infinity }
    let best = scores.indices.min { scores[$0] < scores[$1] } ?? 0
    return try fit(least + best, 0)
  }

  private init(
    _ series: DenseMatrix, factors: DenseMatrix?, _ trend: SeriesTrend, lags: Int, skipped: Int
  ) throws {
    let rows = (lags + skipped)..<series.rows
    try DenseMatrix.checkRoom(max(rows.count, series.columns), series.columns * max(lags, 1), copies: 2)
    var columns = trend.columns(rows: rows.count)
    if let factors { columns += (0..<factors.columns).map { column in rows.map { factors[$0, column] } } }
    for lag in (1...max(lags, 1)).prefix(lags) {
      columns += (0..<series.columns).map { column in rows.map { series[$0 - lag, column] } }
    }
    let regression = try NestedRegression(columns)
    let fits = try (0..<series.columns).map { column in try regression.fit(rows.map { series[$0, column] }) }
    let (count, size) = (Double(rows.count), series.columns)
    let residuals = DenseMatrix(rows: rows.count, columns: size, values: fits.flatMap(\.residuals))
    let products = residuals.transposed.multiplied(by: residuals)
    let freedom = count - Double(columns.count)
    self.lags = lags
    observations = rows.count
    coefficients = DenseMatrix(
      rows: columns.count, columns: size, values: fits.flatMap { regression.coefficients($0) })
    covariance = DenseMatrix(rows: size, columns: size, values: products.values.map { $0 / freedom })
    likelyCovariance = DenseMatrix(rows: size, columns: size, values: products.values.map { $0 / count })
    // Of a singular matrix it is not a number, and so are likelihood and criteria.
    let root = CholeskyDecomposition.lower(likelyCovariance)
    let determinant = root.map { root in 2 * (0..<size).reduce(0) { $0 + log(root[$1, $1]) } } ?? .nan
    logLikelihood = -count / 2 * (Double(size) * (log(2 * Double.pi) + 1) + determinant)
    let parameters = Double(columns.count * size)
    criteria = [
      .aic: determinant + 2 / count * parameters,
      .bic: determinant + log(count) / count * parameters,
      .hqic: determinant + 2 * log(log(count)) / count * parameters,
      .fpe: pow((count + Double(columns.count)) / freedom, Double(size)) * exp(determinant),
    ]
  }
}
