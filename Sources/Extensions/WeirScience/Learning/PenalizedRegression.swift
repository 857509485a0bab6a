import CKernels
import WeirAnalytics
import WeirTables

/// The penalty on the coefficients of a linear regression.
package struct RegressionPenalty: Sendable {
  /// The factor of the sum of absolute coefficients (L1).
  package var absolute: Double
  /// The factor of half the sum of squared coefficients (L2).
  package var squared: Double
  package var isPositive = false
  package var roundsMax = 1000
  package var tolerance = 1e-4

  package init(absolute: Double, squared: Double) { (self.absolute, self.squared) = (absolute, squared) }
}

/// Penalised linear regression: lasso, ridge and elastic net.
package struct PenalizedRegression: Sendable {
  /// One per factor.
  package private(set) var coefficients: [Double]
  package private(set) var intercept = 0.0
  /// The duality gap, an upper bound of the error; 0 for ridge regression, which is exact.
  package private(set) var dualGap = 0.0
  package private(set) var rounds = 0

  // MARK: Elastic net

  /// Minimises `|y - X w|² / 2n` plus the penalty, by coordinate descent.
  ///
  /// - Source: Friedman, Hastie and Tibshirani, "Regularization Paths for Generalized Linear Models via Coordinate
  ///   Descent" (2010).
  package init(_ problem: CentredRegression, _ penalty: RegressionPenalty) throws {
    coefficients = Array(repeating: 0, count: problem.factors.columns)
    let count = Double(problem.response.count)
    let (absolute, squared) = (penalty.absolute * count, penalty.squared * count)
    let norms = (0..<problem.factors.columns).map { problem.factors.column($0).reduce(0) { $0 + $1 * $1 } }
    let responseNorm = problem.response.reduce(0) { $0 + $1 * $1 }
    var residuals = problem.response
    while rounds < penalty.roundsMax {
      try Interruption.check()
      rounds += 1
      var (largest, largestChange) = (0.0, 0.0)
      for index in coefficients.indices where norms[index] > 0 {
        let old = coefficients[index]
        let slope = problem.slope(index, residuals) + old * norms[index]
        let size = max((penalty.isPositive ? slope : abs(slope)) - absolute, 0) / (norms[index] + squared)
        let new = slope < 0 ? -size : size
        if new != old { problem.add((old - new), index, to: &residuals) }
        coefficients[index] = new
        (largest, largestChange) = (max(largest, abs(new)), max(largestChange, abs(new - old)))
      }
      guard largest == 0 || largestChange / largest < penalty.tolerance || rounds == penalty.roundsMax else { continue }
      dualGap = gap(problem, residuals, absolute, squared, penalty.isPositive)
      if dualGap < penalty.tolerance * responseNorm { break }
    }
    dualGap /= count
    finish(problem)
  }

  /// The difference between the problem and its dual.
  private func gap(
    _ problem: CentredRegression, _ residuals: [Double], _ absolute: Double, _ squared: Double, _ isPositive: Bool
  ) -> Double {
    let slopes = coefficients.indices.map { problem.slope($0, residuals) - squared * coefficients[$0] }
    let steepest = slopes.map { isPositive ? $0 : abs($0) }.max() ?? 0
    let scale = steepest > absolute ? absolute / steepest : 1
    let residualNorm = residuals.reduce(0) { $0 + $1 * $1 }
    let product = zip(residuals, problem.response).reduce(0) { $0 + $1.0 * $1.1 }
    let sizes = coefficients.reduce(0) { $0 + abs($1) }
    let squares = coefficients.reduce(0) { $0 + $1 * $1 }
    let fit = scale < 1 ? residualNorm * (1 + scale * scale) / 2 : residualNorm
    return fit + absolute * sizes - scale * product + squared * (1 + scale * scale) * squares / 2
  }

  // MARK: Ridge

  /// Minimises `|y - X w|² + alpha |w|²`.
  package init(ridge problem: CentredRegression, alpha: Double) throws {
    // A row per factor, whose residual is the square root of its penalty.
    let (rows, count) = (problem.factors.rows, problem.factors.columns)
    try DenseMatrix.checkRoom(rows + count, count)
    var extended = DenseMatrix(zeros: rows + count, count)
    for column in 0..<count {
      for row in 0..<rows { extended[row, column] = problem.factors[row, column] }
      extended[rows + column, column] = alpha.squareRoot()
    }
    let response = problem.response + Array(repeating: 0, count: count)
    coefficients = try LeastSquares(response, extended, hasIntercept: false).coefficients
    finish(problem)
  }

  /// Converts the coefficients from the centred and scaled factors to the original ones.
  private mutating func finish(_ problem: CentredRegression) {
    for index in coefficients.indices { coefficients[index] /= problem.scales[index] }
    guard problem.hasIntercept else { return }
    intercept = problem.responseMean - zip(coefficients, problem.means).reduce(0) { $0 + $1.0 * $1.1 }
  }

  package func predicted(_ factors: DenseMatrix) -> [Double] {
    factors.multiplied(by: DenseMatrix(rows: coefficients.count, columns: 1, values: coefficients)).values.map {
      $0 + intercept
    }
  }
}

/// A regression problem with centred response and factors, so that no coefficient for the intercept is needed.
package struct CentredRegression: Sendable {
  private(set) var factors: DenseMatrix
  private(set) var response: [Double]
  let hasIntercept: Bool
  private(set) var means: [Double]
  /// By which the factors were divided.
  private(set) var scales: [Double]
  private(set) var responseMean = 0.0

  /// - Parameters:
  ///   - factors: a row per observation.
  ///   - weights: of the observations, or nil.
  ///   - isNormalized: whether centred factors are divided by their length.
  package init(_ response: [Double], _ factors: DenseMatrix, weights: [Double]?, hasIntercept: Bool, isNormalized: Bool)
  {
    (self.response, self.factors, self.hasIntercept) = (response, factors, hasIntercept)
    means = Array(repeating: 0, count: factors.columns)
    scales = Array(repeating: 1, count: factors.columns)
    let total = weights?.reduce(0, +) ?? Double(response.count)
    let shares = weights.map { $0.map { $0 / total } } ?? Array(repeating: 1 / total, count: response.count)
    if hasIntercept { centre(shares, isNormalized) }
    guard weights != nil else { return }
    for row in response.indices {
      let root = (shares[row] * Double(response.count)).squareRoot()
      self.response[row] *= root
      for column in 0..<factors.columns { self.factors[row, column] *= root }
    }
  }

  private mutating func centre(_ shares: [Double], _ isNormalized: Bool) {
    responseMean = zip(shares, response).reduce(0) { $0 + $1.0 * $1.1 }
    for row in response.indices { response[row] -= responseMean }
    for column in 0..<factors.columns {
      let mean = zip(shares, factors.column(column)).reduce(0) { $0 + $1.0 * $1.1 }
      let length = isNormalized ? factors.column(column).reduce(0) { $0 + ($1 - mean) * ($1 - mean) }.squareRoot() : 1
      means[column] = mean
      scales[column] = length > 0 ? length : 1
      for row in response.indices { factors[row, column] = (factors[row, column] - mean) / scales[column] }
    }
  }

  /// The product of a factor and the residuals.
  func slope(_ column: Int, _ residuals: [Double]) -> Double {
    let start = column * factors.rows
    return factors.values.withUnsafeBufferPointer { values in
      residuals.withUnsafeBufferPointer { residuals in
        var sum = 0.0
        for row in residuals.indices { sum += values[start &+ row] * residuals[row] }
        return sum
      }
    }
  }

  func add(_ times: Double, _ column: Int, to residuals: inout [Double]) {
    let start = column * factors.rows
    factors.values.withUnsafeBufferPointer { values in
      residuals.withUnsafeMutableBufferPointer { residuals in
        for row in residuals.indices { residuals[row] += times * values[start &+ row] }
      }
    }
  }
}
