import WeirAnalytics
import WeirHost
import WeirTables

/// A linear regression by least squares.
///
/// - Source: DolphinDB function reference, `ols` and `wls`.
package struct LeastSquares: Sendable {
  private let basis: RegressionFactors
  /// One row per observation, without the column of the intercept.
  private let factors: DenseMatrix
  private let response: [Double]
  private let weights: [Double]?
  private let hasIntercept: Bool
  /// That of the intercept, if there is one, comes first.
  package let coefficients: [Double]

  /// - Parameters:
  ///   - factors: `n` rows without the column of the intercept.
  ///   - response: `n` numbers.
  ///   - weights: `n` numbers that are not negative, or nil.
  ///   - requiresUnique: whether dependent factors are an error. Else the shortest vector of coefficients is taken.
  ///   - coefficients: of a regression that was computed elsewhere.
  /// - Throws: `.value` for dependent factors, `.interrupted`.
  package init(
    _ response: [Double], _ factors: DenseMatrix, weights: [Double]? = nil, hasIntercept: Bool,
    requiresUnique: Bool = false, coefficients: [Double]? = nil
  ) throws {
    try DenseMatrix.checkRoom(factors.columns, factors.columns, copies: 3)
    basis = RegressionFactors(factors, weights: weights, hasIntercept: hasIntercept)
    try Interruption.check()
    guard !requiresUnique || !basis.isSingular else {
      throw KernelError.value("The input matrix is singular and cannot be inverted.")
    }
    self.coefficients = coefficients ?? basis.coefficients(response)
    (self.response, self.factors, self.weights, self.hasIntercept) = (response, factors, weights, hasIntercept)
  }

  private static func withIntercept(_ factors: DenseMatrix) -> DenseMatrix {
    DenseMatrix(
      rows: factors.rows, columns: factors.columns + 1,
      values: Array(repeating: 1, count: factors.rows) + factors.values)
  }

  /// The residuals of `response` for these coefficients.
  package static func residuals(
    _ response: [Double], _ factors: DenseMatrix, _ coefficients: [Double], hasIntercept: Bool
  ) -> [Double] {
    let full = hasIntercept ? withIntercept(factors) : factors
    let fitted = full.multiplied(by: DenseMatrix(rows: coefficients.count, columns: 1, values: coefficients)).values
    return zip(response, fitted).map { $0 - $1 }
  }
}

// MARK: How good it is

extension LeastSquares {
  package var residuals: [Double] {
    LeastSquares.residuals(response, factors, coefficients, hasIntercept: hasIntercept)
  }

  package var observations: Int { response.count }

  /// Degrees of freedom of the regression, the residuals and the whole.
  package var freedom: (regression: Int, residual: Int, total: Int) {
    let mean = hasIntercept ? 1 : 0
    return (factors.columns, response.count - factors.columns - mean, response.count - mean)
  }

  /// Sums of squares of the regression, the residuals and the total; about the mean when there is an intercept. Zeros
  /// after an interruption.
  package var squares: (regression: Double, residual: Double, total: Double) {
    guard !StopFlag.isRaised else { return (0, 0, 0) }
    let weights = weights ?? Array(repeating: 1, count: response.count)
    let mean = hasIntercept ? zip(weights, response).reduce(0) { $0 + $1.0 * $1.1 } / weights.reduce(0, +) : 0
    let total = zip(weights, response).reduce(0) { $0 + $1.0 * ($1.1 - mean) * ($1.1 - mean) }
    let residuals = residuals
    let residual = zip(weights, residuals).reduce(0) { $0 + $1.0 * $1.1 * $1.1 }
    let regression = response.indices.reduce(0.0) { sum, row in
      let difference = response[row] - residuals[row] - mean
      return sum + weights[row] * difference * difference
    }
    return (regression, residual, total)
  }

  /// The mean square of the residuals.
  package var residualMeanSquare: Double { squares.residual / Double(freedom.residual) }

  package var standardErrors: [Double] {
    let deviation = residualMeanSquare.squareRoot()
    return unscaledErrors.map { deviation * $0 }
  }

  /// The standard errors of the coefficients for a residual variance of 1.
  package var unscaledErrors: [Double] { basis.inverseDiagonal.map { $0.squareRoot() } }

  package var tStatistics: [Double] { zip(coefficients, standardErrors).map { $0 / $1 } }

  /// Two-sided p-values.
  package var pValues: [Double] {
    let distribution = Distribution.student(freedom: Double(freedom.residual))
    return tStatistics.map { 2 * distribution.cumulative(-abs($0)) }
  }

  package var determination: Double { squares.regression / squares.total }

  package var adjustedDetermination: Double {
    let freedom = freedom
    return 1 - (1 - determination) * Double(freedom.total) / Double(freedom.residual)
  }

  package var fStatistic: Double { squares.regression / Double(freedom.regression) / residualMeanSquare }

  package var significance: Double {
    let freedom = freedom
    return 1
      - Distribution.f(numerator: Double(freedom.regression), denominator: Double(freedom.residual)).cumulative(
        fStatistic)
  }
}
