import CKernels
import WeirAnalytics
import WeirTables

/// Naive Bayes classification.
package struct NaiveBayes: Sendable {
  /// The log-probability of each class.
  package let priors: [Double]
  /// A row per class: means (Gaussian), or log-probabilities of the features (multinomial).
  package let first: DenseMatrix
  /// A row per class: variances; nil for multinomial models.
  package let second: DenseMatrix?

  package init(priors: [Double], first: DenseMatrix, second: DenseMatrix?) {
    (self.priors, self.first, self.second) = (priors, first, second)
  }

  /// Fits a Gaussian model.
  /// - Parameters:
  ///   - samples: a row per sample.
  ///   - labels: the class number of each sample.
  ///   - smoothing: added to all variances, as a multiple of the largest one.
  package init(gaussian samples: DenseMatrix, _ labels: [Int], classCount: Int, smoothing: Double) {
    let (priors, counts, sums) = NaiveBayes.sums(samples, labels, classCount)
    var (means, variances) = (sums, DenseMatrix(zeros: classCount, samples.columns))
    var greatest = 0.0
    for column in 0..<samples.columns {
      for label in 0..<classCount { means[label, column] /= counts[label] }
      for (row, label) in labels.enumerated() {
        let difference = samples[row, column] - means[label, column]
        variances[label, column] += difference * difference / counts[label]
      }
      let mean = samples.column(column).reduce(0, +) / Double(samples.rows)
      greatest = max(
        greatest, samples.column(column).reduce(0) { $0 + ($1 - mean) * ($1 - mean) } / Double(samples.rows))
    }
    for index in variances.values.indices { variances.values[index] += smoothing * greatest }
    self.init(priors: priors, first: means, second: variances)
  }

  /// Fits a multinomial model.
  /// - Parameters:
  ///   - samples: the count of each feature in each sample.
  ///   - smoothing: added to the count of each feature in a class.
  package init(multinomial samples: DenseMatrix, _ labels: [Int], classCount: Int, smoothing: Double) {
    let (priors, _, sums) = NaiveBayes.sums(samples, labels, classCount)
    var shares = sums
    for label in 0..<classCount {
      let total = (0..<samples.columns).reduce(0) { $0 + sums[label, $1] + smoothing }
      for column in 0..<samples.columns { shares[label, column] = log((sums[label, column] + smoothing) / total) }
    }
    self.init(priors: priors, first: shares, second: nil)
  }

  private static func sums(
    _ samples: DenseMatrix, _ labels: [Int], _ classCount: Int
  ) -> (
    priors: [Double], counts: [Double], sums: DenseMatrix
  ) {
    var counts = [Double](repeating: 0, count: classCount)
    var sums = DenseMatrix(zeros: classCount, samples.columns)
    for label in labels { counts[label] += 1 }
    for column in 0..<samples.columns {
      for (row, label) in labels.enumerated() { sums[label, column] += samples[row, column] }
    }
    return (counts.map { log($0 / Double(labels.count)) }, counts, sums)
  }

  /// The predicted class number of each row.
  package func classes(_ samples: DenseMatrix) throws -> [Int] {
    try (0..<samples.rows).mapRows { row -> Int in
      let scores = priors.indices.map { label in priors[label] + likelihood(samples, row, label) }
      return scores.indices.max { scores[$0] < scores[$1] } ?? 0
    }
  }

  private func likelihood(_ samples: DenseMatrix, _ row: Int, _ label: Int) -> Double {
    (0..<samples.columns).reduce(0) { sum, column in
      guard let second else { return sum + samples[row, column] * first[label, column] }
      let difference = samples[row, column] - first[label, column]
      return sum - log(2 * Double.pi * second[label, column]) / 2 - difference * difference / second[label, column] / 2
    }
  }
}
