import CKernels
import WeirAnalytics
import WeirTables

/// The factors of a linear regression, prepared to solve it for any response.
///
/// The factors are centred (with an intercept) and scaled to unit length, so neither their unit nor their offset costs
/// digits. Well-conditioned factors are solved by the normal equations, others by a QR decomposition with pivoting. For
/// linearly dependent factors, the solution is the shortest vector of coefficients.
///
/// - Source: Björck, "Numerical Methods for Least Squares Problems" (1996), sections 2.4 and 6.6.
struct RegressionFactors: Sendable {
  private let hasIntercept: Bool
  /// The square roots of the weights.
  private let roots: [Double]?
  private let totalWeight: Double
  /// 0 without an intercept.
  private let means: [Double]
  private let scales: [Double]
  /// The scaled factors, a row per observation.
  private let scaled: DenseMatrix
  /// The first `rank` rows of `R`, in the order of `permutation`.
  private let triangle: DenseMatrix
  private let permutation: [Int]
  /// The first `rank` columns of `Q`; nil when `triangle` comes from the normal equations.
  private let directions: DenseMatrix?
  /// The number of linearly independent factors, without the intercept.
  private let rank: Int
  /// Orthonormal columns: coefficients whose fitted values are 0. Without columns unless factors are dependent.
  private var freeDirections = DenseMatrix(zeros: 0, 0)

  /// - Parameters:
  ///   - factors: a row per observation, without the column of the intercept.
  ///   - weights: not negative, or nil.
  init(_ factors: DenseMatrix, weights: [Double]?, hasIntercept: Bool) {
    self.hasIntercept = hasIntercept
    roots = weights.map { $0.map { $0.squareRoot() } }
    totalWeight = weights?.reduce(0, +) ?? Double(factors.rows)
    let columns = ScaledColumns(factors, roots: roots, totalWeight: totalWeight, isCentred: hasIntercept)
    (scaled, means, scales) = (columns.values, columns.means, columns.scales)
    if let lower = RegressionFactors.wellConditioned(scaled.transposed.multiplied(by: scaled)) {
      (triangle, permutation, directions, rank) = (lower.transposed, Array(0..<factors.columns), nil, factors.columns)
      return
    }
    let decomposition = QRDecomposition(scaled, pivoting: true)
    let noise = 1.8e-15 * Double(max(factors.rows, factors.columns)).squareRoot() * columns.cancellation
    rank = (0..<min(factors.rows, factors.columns)).prefix { abs(decomposition.packed[$0, $0]) > noise }.count
    triangle = decomposition.triangular(rows: rank)
    permutation = decomposition.permutation
    directions = decomposition.orthogonal(columns: rank)
    if rank < factors.columns { freeDirections = nullSpace() }
  }

  /// The Cholesky factor of `X' X` when it is accurate enough.
  private static func wellConditioned(_ products: DenseMatrix) -> DenseMatrix? {
    guard let lower = CholeskyDecomposition.lower(products) else { return nil }
    return (0..<lower.rows).allSatisfy { lower[$0, $0] > 1e-3 } ? lower : nil
  }

  /// Whether the coefficients are not unique.
  var isSingular: Bool { freeDirections.columns > 0 }

  /// The coefficients that explain `response` best, that of the intercept first.
  func coefficients(_ response: [Double]) -> [Double] {
    let mean = hasIntercept ? ScaledColumns.mean(response[...], roots, totalWeight) : 0
    let centred = response.indices.map { (response[$0] - mean) * (roots?[$0] ?? 1) }
    var solution = solve(centred)
    if !isAccurate {
      let rest = zip(centred, PointMath.product(scaled, solution)).map { $0 - $1 }
      solution = zip(solution, solve(rest)).map { $0 + $1 }
    }
    return shortest(unscaled(solution, mean: mean))
  }

  /// Whether the factors are so different that one refinement of the solution would not change it.
  private var isAccurate: Bool { directions == nil && (0..<rank).allSatisfy { triangle[$0, $0] > 0.1 } }

  /// The solution for the scaled factors; 0 for those that depend on others.
  private func solve(_ response: [Double]) -> [Double] {
    var shares = (directions ?? scaled).transposedProduct(response)
    if directions == nil { solveTransposed(&shares) }
    return arranged(solveTriangle(shares))
  }

  /// Solves `R' x = shares`.
  private func solveTransposed(_ shares: inout [Double]) {
    for row in 0..<rank {
      for before in 0..<row { shares[row] -= triangle[before, row] * shares[before] }
      shares[row] /= triangle[row, row]
    }
  }

  /// Solves `R x = shares` for the independent factors.
  private func solveTriangle(_ shares: [Double]) -> [Double] {
    var result = shares
    for row in stride(from: rank - 1, through: 0, by: -1) {
      result[row] /= triangle[row, row]
      for before in 0..<row { result[before] -= triangle[before, row] * result[row] }
    }
    return result
  }

  /// From the order of the decomposition to that of the factors.
  private func arranged(_ solution: [Double]) -> [Double] {
    var result = [Double](repeating: 0, count: permutation.count)
    for (place, value) in solution.enumerated() { result[permutation[place]] = value }
    return result
  }

  /// The coefficients of the original factors, with the intercept before them if there is one.
  private func unscaled(_ solution: [Double], mean: Double) -> [Double] {
    let slopes = zip(solution, scales).map { $0 / $1 }
    guard hasIntercept else { return slopes }
    return [mean - PointMath.dot(slopes, means)] + slopes
  }

  // MARK: Dependent factors

  private func nullSpace() -> DenseMatrix {
    let vectors = (rank..<permutation.count).map { column -> [Double] in
      let dependence = solveTriangle((0..<rank).map { -triangle[$0, column] })
      let rest = (rank..<permutation.count).map { $0 == column ? 1.0 : 0 }
      return unscaled(arranged(dependence + rest), mean: 0)
    }
    let matrix = DenseMatrix(rows: vectors[0].count, columns: vectors.count, values: vectors.flatMap { $0 })
    return QRDecomposition(matrix).orthogonal(columns: vectors.count)
  }

  private func shortest(_ coefficients: [Double]) -> [Double] {
    guard isSingular else { return coefficients }
    let excess = PointMath.product(freeDirections, PointMath.product(freeDirections.transposed, coefficients))
    return zip(coefficients, excess).map { $0 - $1 }
  }

  // MARK: Standard errors

  /// The diagonal of `(X' W X)^-1`, or of its pseudo-inverse, with the intercept first.
  var inverseDiagonal: [Double] {
    // `(X' W X)^-1` is the product of a matrix with a column per independent factor, and of its transposed.
    var roots = (0..<rank).map { place -> [Double] in
      unscaled(arranged(solveTriangle((0..<rank).map { $0 == place ? 1 : 0 })), mean: 0)
    }
    if hasIntercept, totalWeight > 0 {
      roots.append([1 / totalWeight.squareRoot()] + Array(repeating: 0, count: scales.count))
    }
    let count = scales.count + (hasIntercept ? 1 : 0)
    return roots.map(shortest).reduce(into: Array(repeating: 0, count: count)) { sums, root in
      for index in root.indices { sums[index] += root[index] * root[index] }
    }
  }
}
