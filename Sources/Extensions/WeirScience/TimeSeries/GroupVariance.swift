import CKernels
import WeirAnalytics
import WeirTables

/// The analysis of variance of several variables: whether groups have different means.
///
/// - Source: Krzanowski, "Principles of Multivariate Analysis" (1988), chapter 11; Bartlett's approximation.
package struct GroupVariance: Sendable {
  /// Sums of squares and products: of all samples about their mean, within groups, and between them.
  package let total: DenseMatrix
  package let within: DenseMatrix
  package let between: DenseMatrix
  /// Degrees of freedom.
  package let freedom: (total: Int, within: Int, between: Int)
  /// Of the ratio of `between` to `within`, descending.
  package let eigenvalues: [Double]
  /// A canonical variable per column, with a variance of 1 within groups.
  package let eigenvectors: DenseMatrix
  /// The samples in canonical variables.
  package let canonical: DenseMatrix
  /// Wilks' lambda for means in 0, 1, and so on dimensions, with its chi-square statistic.
  package let lambdas: [Double]
  package let chiSquares: [Double]
  package let chiSquareFreedoms: [Int]
  package let probabilities: [Double]
  /// Squared Mahalanobis distances of the samples from the mean of their group, and between these means.
  package let distances: [Double]
  package let groupDistances: DenseMatrix

  /// - Parameters:
  ///   - samples: a row per sample, without nulls.
  ///   - groups: the group of each row, from 0 on; at least two groups, each with a sample.
  /// - Throws: `.value` when the samples do not vary within groups in some direction.
  package init(_ samples: DenseMatrix, groups: [Int]) throws {
    let (rows, size, count) = (samples.rows, samples.columns, (groups.max() ?? 0) + 1)
    try DenseMatrix.checkRoom(max(size, count), max(size, count), copies: 4)
    let everyone = GroupVariance.means(samples, Array(repeating: 0, count: rows), 1)
    let centred = GroupVariance.less(samples, everyone) { _ in 0 }
    let means = GroupVariance.means(centred, groups, count)
    let inner = GroupVariance.less(centred, means) { groups[$0] }
    let total = centred.transposed.multiplied(by: centred)
    let within = inner.transposed.multiplied(by: inner)
    let between = DenseMatrix(rows: size, columns: size, values: zip(total.values, within.values).map { $0 - $1 })
    guard rows > count, let root = CholeskyDecomposition.lower(within),
      (0..<size).allSatisfy({ root[$0, $0] > 1e-7 * total[$0, $0].squareRoot() })
    else {
      throw KernelError.value("the samples must vary within the groups, in each variable by itself")
    }
    // The eigenvectors of W⁻¹ B by those of the symmetric L⁻¹ B L⁻ᵀ.
    let inverse = try MatrixFunctions.inverse(root)
    let eigen = SymmetricEigen(inverse.multiplied(by: between).multiplied(by: inverse.transposed))
    let order = (0..<size).sorted { eigen.values[$0] > eigen.values[$1] }
    // The group means have at most so many dimensions; what the others have are rounding errors.
    let dimensions = min(count - 1, size)
    let eigenvalues = order.enumerated().map { $0.offset < dimensions ? max(eigen.values[$0.element], 0) : 0 }
    var vectors = inverse.transposed.multiplied(by: eigen.vectors)
    vectors = DenseMatrix(rows: size, columns: size, values: order.flatMap { vectors.column($0) })
    for column in 0..<size {
      let sign = vectors.column(column).reduce(0, +) < 0 ? -1.0 : 1
      for row in 0..<size { vectors[row, column] *= sign * Double(rows - count).squareRoot() }
    }
    (self.total, self.within, self.between, self.eigenvalues) = (total, within, between, eigenvalues)
    (freedom, eigenvectors, canonical) = (
      (rows - 1, rows - count, count - 1), vectors, centred.multiplied(by: vectors)
    )
    let lambdas = (0..<dimensions).map { first in eigenvalues[first..<dimensions].reduce(1) { $0 / (1 + $1) } }
    let chiSquares = lambdas.map { -(Double(rows - 1) - Double(count + size) / 2) * log($0) }
    let freedoms = (0..<dimensions).map { (size - $0) * (count - 1 - $0) }
    (self.lambdas, self.chiSquares, chiSquareFreedoms) = (lambdas, chiSquares, freedoms)
    probabilities = zip(chiSquares, freedoms).map { SpecialFunctions.gammaQ(Double($1) / 2, max($0, 0) / 2) }
    let spread = inner.multiplied(by: vectors)
    distances = (0..<rows).map { row in (0..<size).reduce(0) { $0 + spread[row, $1] * spread[row, $1] } }
    let centres = means.multiplied(by: vectors)
    var squares = DenseMatrix(zeros: count, count)
    for column in 0..<count {
      for row in 0..<count {
        squares[row, column] = (0..<size).reduce(0) { $0 + pow(centres[row, $1] - centres[column, $1], 2) }
      }
    }
    groupDistances = squares
  }

  /// A row of means per group.
  private static func means(_ samples: DenseMatrix, _ groups: [Int], _ count: Int) -> DenseMatrix {
    var result = DenseMatrix(zeros: count, samples.columns)
    var sizes = [Double](repeating: 0, count: count)
    for group in groups { sizes[group] += 1 }
    for column in 0..<samples.columns {
      for row in 0..<samples.rows { result[groups[row], column] += samples[row, column] / sizes[groups[row]] }
    }
    return result
  }

  /// Subtracts from each row the row of `means` that `group` returns for it.
  private static func less(_ samples: DenseMatrix, _ means: DenseMatrix, _ group: (Int) -> Int) -> DenseMatrix {
    var result = samples
    for column in 0..<samples.columns {
      for row in 0..<samples.rows { result[row, column] -= means[group(row), column] }
    }
    return result
  }
}
