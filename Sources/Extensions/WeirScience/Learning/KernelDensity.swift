import CKernels
import WeirAnalytics
import WeirTables

/// Kernel density estimation with Gaussian kernels.
package struct KernelDensity: Sendable {
  /// A column per sample.
  private let samples: DenseMatrix
  /// The Cholesky factor of the kernel's covariance.
  package let factor: DenseMatrix
  /// The weights of the samples; their sum is 1.
  package let weights: [Double]

  package init(_ samples: DenseMatrix, factor: DenseMatrix, weights: [Double]) {
    (self.samples, self.factor, self.weights) = (samples.transposed, factor, weights)
  }

  /// - Parameters:
  ///   - samples: a row per sample.
  ///   - bandwidth: the width of the kernel, relative to the standard deviation of the samples.
  /// - Throws: `.value` when the covariance of the samples is singular.
  package init(_ samples: DenseMatrix, weights: [Double], bandwidth: Double) throws {
    let total = weights.reduce(0, +)
    let shares = weights.map { $0 / total }
    let means = (0..<samples.columns).map { column in zip(shares, samples.column(column)).reduce(0) { $0 + $1.0 * $1.1 }
    }
    let freedom = 1 - shares.reduce(0) { $0 + $1 * $1 }
    try DenseMatrix.checkRoom(samples.columns, samples.columns, copies: 2)
    var covariance = DenseMatrix(zeros: samples.columns, samples.columns)
    for column in 0..<samples.columns {
      for row in 0..<samples.columns {
        let sum = shares.indices.reduce(0) {
          $0 + shares[$1] * (samples[$1, row] - means[row]) * (samples[$1, column] - means[column])
        }
        covariance[row, column] = sum / freedom * bandwidth * bandwidth
      }
    }
    guard let factor = CholeskyDecomposition.lower(covariance) else {
      throw KernelError.value("the samples lie in fewer dimensions than they have numbers")
    }
    self.init(samples, factor: factor, weights: shares)
  }

  /// The effective sample size of weighted samples.
  package static func effectiveCount(_ weights: [Double]) -> Double {
    let total = weights.reduce(0, +)
    return total * total / weights.reduce(0) { $0 + $1 * $1 }
  }

  /// The density at each row of `points`.
  package func densities(_ points: DenseMatrix) throws -> [Double] {
    let size = samples.rows
    let scale = (0..<size).reduce(pow(2 * Double.pi, Double(size) / 2)) { $0 * factor[$1, $1] }
    return try (0..<points.rows).mapRows { point -> Double in
      var sum = 0.0
      for sample in 0..<samples.columns {
        var solved = [Double](repeating: 0, count: size)
        for row in 0..<size {
          var rest = points[point, row] - samples[row, sample]
          for column in 0..<row { rest -= factor[row, column] * solved[column] }
          solved[row] = rest / factor[row, row]
        }
        sum += weights[sample] * exp(-solved.reduce(0) { $0 + $1 * $1 } / 2)
      }
      return sum / scale
    }
  }
}
