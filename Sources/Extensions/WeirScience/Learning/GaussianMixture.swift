import CKernels
import WeirAnalytics
import WeirTables

/// A Gaussian mixture model, fitted by expectation maximisation.
package struct GaussianMixture: Sendable {
  package private(set) var shares: [Double]
  /// A column for each component.
  package private(set) var means: DenseMatrix
  package private(set) var covariances: [DenseMatrix]

  /// Added to the variances of a distribution whose samples are all alike, so that it has a density.
  private static let varianceFloor = 1e-6

  /// - Parameters:
  ///   - samples: a column per sample.
  ///   - tolerance: stops when the mean log-likelihood changes by less.
  /// - Throws: `.value` for a covariance that is not positive definite.
  package init(
    _ samples: DenseMatrix, means: DenseMatrix, covariances: [DenseMatrix], roundsMax: Int, tolerance: Double
  ) throws {
    (self.means, self.covariances) = (means, covariances)
    shares = Array(repeating: 1 / Double(covariances.count), count: covariances.count)
    var last = -Double.infinity
    for _ in 0..<roundsMax {
      try Interruption.check()
      let (memberships, likelihood) = try expectation(samples)
      maximize(samples, memberships)
      if abs(likelihood - last) < tolerance { break }
      last = likelihood
    }
  }

  /// How likely each sample, a row, comes from each distribution.
  private func expectation(_ samples: DenseMatrix) throws -> (memberships: DenseMatrix, likelihood: Double) {
    try DenseMatrix.checkRoom(samples.columns, shares.count)
    var densities = DenseMatrix(zeros: samples.columns, shares.count)
    for (index, covariance) in covariances.enumerated() {
      guard
        let factor = CholeskyDecomposition.lower(covariance)
          ?? CholeskyDecomposition.lower(GaussianMixture.widened(covariance))
      else {
        throw KernelError.value("a covariance matrix is not positive definite")
      }
      // The logarithm of the density's denominator, squared.
      let scale: Double = (0..<factor.rows).reduce(Double(samples.rows) * log(2 * Double.pi)) {
        $0 + 2 * log(factor[$1, $1])
      }
      for sample in 0..<samples.columns {
        let square = squaredDistance(samples, sample, index, factor)
        densities[sample, index] = log(shares[index]) - (square + scale) / 2
      }
    }
    var likelihood = 0.0
    for sample in 0..<samples.columns {
      let largest = (0..<shares.count).map { densities[sample, $0] }.max() ?? 0
      let sum = (0..<shares.count).reduce(0) { $0 + exp(densities[sample, $1] - largest) }
      likelihood += largest + log(sum)
      for index in 0..<shares.count { densities[sample, index] = exp(densities[sample, index] - largest) / sum }
    }
    return (densities, likelihood / Double(samples.columns))
  }

  private static func widened(_ covariance: DenseMatrix) -> DenseMatrix {
    var result = covariance
    for row in 0..<covariance.rows { result[row, row] += varianceFloor }
    return result
  }

  /// Mahalanobis' distance, by solving with the triangular factor.
  private func squaredDistance(_ samples: DenseMatrix, _ sample: Int, _ index: Int, _ factor: DenseMatrix) -> Double {
    var solved = [Double](repeating: 0, count: samples.rows)
    for row in 0..<samples.rows {
      var rest = samples[row, sample] - means[row, index]
      for column in 0..<row { rest -= factor[row, column] * solved[column] }
      solved[row] = rest / factor[row, row]
    }
    return solved.reduce(0) { $0 + $1 * $1 }
  }

  private mutating func maximize(_ samples: DenseMatrix, _ memberships: DenseMatrix) {
    let size = samples.rows
    for index in shares.indices {
      let members = memberships.column(index)
      let total = members.reduce(0, +)
      guard total > 0 else { continue }
      shares[index] = total / Double(samples.columns)
      for row in 0..<size {
        means[row, index] = zip(members, 0..<samples.columns).reduce(0) { $0 + $1.0 * samples[row, $1.1] } / total
      }
      var covariance = DenseMatrix(zeros: size, size)
      for (member, sample) in zip(members, 0..<samples.columns) {
        for column in 0..<size {
          for row in 0..<size {
            covariance[row, column] +=
              member * (samples[row, sample] - means[row, index]) * (samples[column, sample] - means[column, index])
          }
        }
      }
      for position in covariance.values.indices { covariance.values[position] /= total }
      covariances[index] = covariance
    }
  }
}
