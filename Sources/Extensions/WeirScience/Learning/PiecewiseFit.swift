import CKernels
import WeirAnalytics
import WeirTables

/// A continuous piecewise polynomial, fitted by least squares.
package struct PiecewiseFit: Sendable {
  /// The breakpoints, both ends included.
  package let breaks: [Double]
  package let coefficients: [Double]
  /// The sum of the squared residuals.
  package let error: Double

  /// The data and the constraints of a fit.
  package struct Problem: Sendable {
    package let x: [Double]
    package let y: [Double]
    package let weights: [Double]?
    /// Points that the curve has to go through.
    package let fixed: [(x: Double, y: Double)]
    /// The degree of the polynomials; 0 for a step function.
    package let degree: Int

    package init(x: [Double], y: [Double], weights: [Double]?, fixed: [(x: Double, y: Double)], degree: Int) {
      (self.x, self.y, self.weights, self.fixed, self.degree) = (x, y, weights, fixed, degree)
    }
  }

  /// - Parameter breaks: in any order.
  package init(_ problem: Problem, breaks: [Double]) throws {
    self.breaks = breaks.sorted()
    let termCount = breaks.count * max(problem.degree, 1) + problem.fixed.count
    try DenseMatrix.checkRoom(problem.x.count + problem.fixed.count, termCount, copies: 4)
    let terms = problem.x.map { [breaks = self.breaks] in PiecewiseFit.terms($0, breaks, problem.degree) }
    let weights = problem.weights ?? Array(repeating: 1, count: problem.x.count)
    var factors = DenseMatrix(zeros: terms.count, terms.first?.count ?? 0)
    for (row, own) in terms.enumerated() {
      for (column, value) in own.enumerated() { factors[row, column] = value * weights[row] }
    }
    let response = DenseMatrix(rows: terms.count, columns: 1, values: zip(problem.y, weights).map { $0 * $1 })
    coefficients = PiecewiseFit.solve(
      factors, response,
      problem.fixed.map { [breaks = self.breaks] in (PiecewiseFit.terms($0.x, breaks, problem.degree), $0.y) })
    let fitted = factors.multiplied(by: DenseMatrix(rows: coefficients.count, columns: 1, values: coefficients)).values
    error = zip(fitted, response.values).reduce(0) { $0 + ($1.0 - $1.1) * ($1.0 - $1.1) }
  }

  /// The least squares, with Lagrange's multipliers for the points that the curve goes through.
  private static func solve(
    _ factors: DenseMatrix, _ response: DenseMatrix, _ fixed: [(terms: [Double], value: Double)]
  ) -> [Double] {
    guard !fixed.isEmpty else { return MatrixFunctions.pseudoInverse(factors).multiplied(by: response).values }
    let count = factors.columns
    let (normal, right) = (factors.transposed.multiplied(by: factors), factors.transposed.multiplied(by: response))
    var matrix = DenseMatrix(zeros: count + fixed.count, count + fixed.count)
    for column in 0..<count { for row in 0..<count { matrix[row, column] = 2 * normal[row, column] } }
    for (place, point) in fixed.enumerated() {
      for column in 0..<count {
        (matrix[count + place, column], matrix[column, count + place]) = (point.terms[column], point.terms[column])
      }
    }
    let values = right.values.map { 2 * $0 } + fixed.map(\.value)
    return Array(
      MatrixFunctions.pseudoInverse(matrix).multiplied(by: DenseMatrix(rows: values.count, columns: 1, values: values))
        .values.prefix(count))
  }

  /// The terms of the model at `x`: 1, and after each break the powers of the distance from it.
  private static func terms(_ x: Double, _ breaks: [Double], _ degree: Int) -> [Double] {
    guard degree > 0 else { return [1] + breaks.dropFirst().dropLast().map { x > $0 ? 1 : 0 } }
    var terms = [1, x - breaks[0]]
    for border in breaks.dropFirst().dropLast() { terms.append(max(x - border, 0)) }
    for power in 2..<max(degree + 1, 2) {
      terms.append(pow(x - breaks[0], Double(power)))
      for border in breaks.dropFirst().dropLast() { terms.append(x > border ? pow(x - border, Double(power)) : 0) }
    }
    return terms
  }

  package static func value(at x: Double, breaks: [Double], coefficients: [Double], degree: Int) -> Double {
    zip(terms(x, breaks, degree), coefficients).reduce(0) { $0 + $1.0 * $1.1 }
  }

  /// The number of coefficients.
  package static func coefficientCount(pieces: Int, degree: Int) -> Int { degree == 0 ? pieces : 1 + pieces * degree }
}
