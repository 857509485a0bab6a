import CKernels
import WeirAnalytics
import WeirTables

/// Kernel ridge regression.
package struct KernelRegression: Sendable {
  package enum Kernel: String, Sendable {
    case linear, rbf, poly, polynomial, sigmoid, laplacian, cosine, chi2
    case additiveChi2 = "additive_chi2"
  }

  package struct Settings: Sendable {
    package var kernel: Kernel
    package var gamma: Double
    package var degree: Double
    package var constant: Double

    package init(kernel: Kernel, gamma: Double, degree: Double, constant: Double) {
      (self.kernel, self.gamma, self.degree, self.constant) = (kernel, gamma, degree, constant)
    }

    func callAsFunction(_ x: ArraySlice<Double>, _ y: ArraySlice<Double>) -> Double {
      switch kernel {
      case .linear: product(x, y)
      case .rbf: exp(-gamma * zip(x, y).reduce(0) { $0 + ($1.0 - $1.1) * ($1.0 - $1.1) })
      case .poly, .polynomial: pow(gamma * product(x, y) + constant, degree)
      case .sigmoid: tanh(gamma * product(x, y) + constant)
      case .laplacian: exp(-gamma * zip(x, y).reduce(0) { $0 + abs($1.0 - $1.1) })
      case .cosine: product(x, y) / (product(x, x) * product(y, y)).squareRoot()
      case .additiveChi2: -chiSquare(x, y)
      case .chi2: exp(-gamma * chiSquare(x, y))
      }
    }

    private func product(_ x: ArraySlice<Double>, _ y: ArraySlice<Double>) -> Double {
      zip(x, y).reduce(0) { $0 + $1.0 * $1.1 }
    }

    private func chiSquare(_ x: ArraySlice<Double>, _ y: ArraySlice<Double>) -> Double {
      zip(x, y).reduce(0) { $1.0 + $1.1 == 0 ? $0 : $0 + ($1.0 - $1.1) * ($1.0 - $1.1) / ($1.0 + $1.1) }
    }
  }

  /// The kernel matrix: a row for each row of `left`, a column for each row of `right`.
  package static func values(_ left: DenseMatrix, _ right: DenseMatrix, _ settings: Settings) throws -> DenseMatrix {
    let (left, right) = (left.transposed, right.transposed)
    try DenseMatrix.checkRoom(left.columns, right.columns)
    var result = DenseMatrix(zeros: left.columns, right.columns)
    for column in 0..<right.columns {
      try Interruption.check()
      for row in 0..<left.columns { result[row, column] = settings(left.column(row), right.column(column)) }
    }
    return result
  }

  /// The weight of each sample in a prediction.
  package static func coefficients(
    _ response: [Double], _ samples: DenseMatrix, weights: [Double]?, alpha: Double, _ settings: Settings
  ) throws -> [Double] {
    var matrix = try values(samples, samples, settings)
    let roots = weights.map { $0.map { $0.squareRoot() } } ?? Array(repeating: 1, count: response.count)
    for column in roots.indices { for row in roots.indices { matrix[row, column] *= roots[row] * roots[column] } }
    for index in roots.indices { matrix[index, index] += alpha }
    let right = DenseMatrix(rows: response.count, columns: 1, values: zip(response, roots).map { $0 * $1 })
    return zip(try MatrixFunctions.solve(matrix, right).values, roots).map { $0 * $1 }
  }
}
