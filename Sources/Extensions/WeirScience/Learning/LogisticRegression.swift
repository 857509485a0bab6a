import CKernels
import WeirAnalytics
import WeirTables

/// Logistic regression.
package struct LogisticRegression: Sendable {
  /// One per factor, the intercept last.
  package private(set) var coefficients: [Double]
  package private(set) var rounds = 0
  /// The log-likelihood of the samples.
  package private(set) var logLikelihood = 0.0

  /// Fits the model by Newton's method.
  ///
  /// - Parameters:
  ///   - events: 0 or 1 for each row of `factors`.
  ///   - coefficients: initial values.
  ///   - penalty: the factor of half the sum of the squared coefficients, without the intercept.
  ///   - tolerance: stops when the largest slope of the likelihood is below it.
  package init(
    _ events: [Double], _ factors: DenseMatrix, hasIntercept: Bool, coefficients: [Double], penalty: Double,
    tolerance: Double, roundsMax: Int
  ) throws {
    try DenseMatrix.checkRoom(factors.columns, factors.columns, copies: 3)
    let samples = LogisticSamples(events, factors, hasIntercept: hasIntercept, penalty: penalty)
    self.coefficients = samples.scaled(coefficients)
    var value = samples.objective(self.coefficients)
    while rounds < roundsMax {
      try Interruption.check()
      rounds += 1
      let (slopes, curvature) = samples.derivatives(self.coefficients)
      if (slopes.map { abs($0) }.max() ?? 0) < tolerance { break }
      let step = PointMath.product(MatrixFunctions.pseudoInverse(curvature), slopes)
      // A step that leads too far is halved.
      var share = 1.0
      var next = LogisticRegression.moved(self.coefficients, step, share)
      while share > 1e-6, samples.objective(next) < value - 1e-12 * abs(value) {
        share /= 2
        next = LogisticRegression.moved(self.coefficients, step, share)
      }
      self.coefficients = next
      value = samples.objective(next)
    }
    logLikelihood = samples.logLikelihood(self.coefficients)
    self.coefficients = samples.unscaled(self.coefficients)
  }

  private static func moved(_ coefficients: [Double], _ step: [Double], _ share: Double) -> [Double] {
    zip(coefficients, step).map { $0 + $1 * share }
  }

  package static func probability(_ score: Double) -> Double { 1 / (1 + exp(-score)) }
}

/// The samples of a logistic regression, with factors that are centred (with an intercept) and scaled.
///
/// Their unit and offset would otherwise decide how exact Newton's steps are.
private struct LogisticSamples {
  private let events: [Double]
  /// A row per sample; the column of the intercept comes last.
  private let factors: DenseMatrix
  private let means: [Double]
  private let scales: [Double]
  /// Of half the squares of the scaled coefficients.
  private let penalties: [Double]
  private let hasIntercept: Bool

  init(_ events: [Double], _ factors: DenseMatrix, hasIntercept: Bool, penalty: Double) {
    (self.events, self.hasIntercept) = (events, hasIntercept)
    let count = Double(factors.rows)
    let columns = ScaledColumns(factors, roots: nil, totalWeight: count, isCentred: hasIntercept)
    // With its penalty, each factor has a mean square of 1.
    let scales = columns.scales.map { (($0 * $0 + penalty) / count).squareRoot() }
    (means, self.scales) = (columns.means, scales)
    penalties = scales.map { penalty / ($0 * $0) } + (hasIntercept ? [0] : [])
    var values = columns.values.values
    for column in 0..<factors.columns {
      let factor = columns.scales[column] / scales[column]
      for row in 0..<factors.rows { values[column * factors.rows + row] *= factor }
    }
    if hasIntercept { values += Array(repeating: 1, count: factors.rows) }
    self.factors = DenseMatrix(rows: factors.rows, columns: penalties.count, values: values)
  }

  /// Coefficients of the original factors as those of the scaled ones.
  func scaled(_ coefficients: [Double]) -> [Double] {
    let slopes = zip(coefficients, scales).map { $0 * $1 }
    guard hasIntercept else { return slopes }
    return slopes + [coefficients[means.count] + zip(coefficients, means).reduce(0) { $0 + $1.0 * $1.1 }]
  }

  func unscaled(_ coefficients: [Double]) -> [Double] {
    let slopes = zip(coefficients, scales).map { $0 / $1 }
    guard hasIntercept else { return slopes }
    return slopes + [coefficients[means.count] - PointMath.dot(slopes, means)]
  }

  func logLikelihood(_ coefficients: [Double]) -> Double {
    zip(events, PointMath.product(factors, coefficients)).reduce(0.0) { sum, sample in
      // -log(1 + exp(-s)) for an event, written so that it does not overflow.
      let score = sample.0 > 0 ? sample.1 : -sample.1
      return sum + min(score, 0) - log1p(exp(-abs(score)))
    }
  }

  /// The log-likelihood less the penalties.
  func objective(_ coefficients: [Double]) -> Double {
    logLikelihood(coefficients) - zip(penalties, coefficients).reduce(0) { $0 + $1.0 * $1.1 * $1.1 } / 2
  }

  func derivatives(_ coefficients: [Double]) -> (slopes: [Double], curvature: DenseMatrix) {
    let shares = PointMath.product(factors, coefficients).map(LogisticRegression.probability)
    var weighted = factors
    for column in 0..<factors.columns {
      for row in shares.indices { weighted[row, column] *= shares[row] * (1 - shares[row]) }
    }
    var curvature = factors.transposed.multiplied(by: weighted)
    for index in penalties.indices { curvature[index, index] += penalties[index] }
    let slopes = factors.transposedProduct(zip(events, shares).map { $0 - $1 })
    return (slopes.indices.map { slopes[$0] - penalties[$0] * coefficients[$0] }, curvature)
  }
}
