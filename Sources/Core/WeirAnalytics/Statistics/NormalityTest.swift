import CKernels
import WeirTables

/// The Shapiro–Wilk test of normality.
///
/// - Source: Royston, "Remark AS R94: A remark on Algorithm AS 181: The W-test for normality" (1995).
package struct NormalityTest: Sendable {
  /// The statistic `W`; near 1 for normal samples.
  package let statistic: Double
  package let probability: Double

  /// - Precondition: at least 3 samples, not all equal.
  package init(_ samples: [Double]) {
    let sorted = samples.sorted()
    let weights = NormalityTest.weights(sorted.count)
    let mean = sorted.reduce(0, +) / Double(sorted.count)
    let product = zip(weights, sorted).reduce(0) { $0 + $1.0 * $1.1 }
    statistic = min(product * product / sorted.reduce(0) { $0 + ($1 - mean) * ($1 - mean) }, 1)
    probability = NormalityTest.probability(statistic, sorted.count)
  }

  private static func polynomial(_ coefficients: [Double], _ x: Double) -> Double {
    coefficients.reversed().reduce(0) { $0 * x + $1 }
  }

  /// By which the sorted samples are multiplied.
  private static func weights(_ count: Int) -> [Double] {
    if count == 3 { return [-0.5.squareRoot(), 0, 0.5.squareRoot()] }
    let normal = Distribution.normal(mean: 0, deviation: 1)
    let expected = (1...count).map { normal.inverse((Double($0) - 0.375) / (Double(count) + 0.25)) }
    let square = expected.reduce(0) { $0 + $1 * $1 }
    let root = 1 / Double(count).squareRoot()
    let last = polynomial(
      [expected[count - 1] / square.squareRoot(), 0.221157, -0.147981, -2.07119, 4.434685, -2.706056], root)
    var ends = [last]
    if count > 5 {
      ends.append(
        polynomial(
          [expected[count - 2] / square.squareRoot(), 0.042981, -0.293762, -1.752461, 5.682633, -3.582633], root))
    }
    let endSquares = ends.indices.reduce(0) { $0 + 2 * expected[count - 1 - $1] * expected[count - 1 - $1] }
    let scale = ((square - endSquares) / (1 - 2 * ends.reduce(0) { $0 + $1 * $1 })).squareRoot()
    var weights = expected.map { $0 / scale }
    for (place, weight) in ends.enumerated() { (weights[place], weights[count - 1 - place]) = (-weight, weight) }
    return weights
  }

  private static func probability(_ statistic: Double, _ count: Int) -> Double {
    if count == 3 { return max(6 / Double.pi * (asin(statistic.squareRoot()) - asin(0.75.squareRoot())), 0) }
    let (n, rest) = (Double(count), log(1 - statistic))
    let (value, mean, deviation): (Double, Double, Double)
    if count <= 11 {
      let border = polynomial([-2.273, 0.459], n)
      guard rest < border else { return 1e-99 }
      (value, mean, deviation) = (
        -log(border - rest), polynomial([0.544, -0.39978, 0.025054, -6.714e-4], n),
        exp(polynomial([1.3822, -0.77857, 0.062767, -0.0020322], n))
      )
    } else {
      let size = log(n)
      (value, mean, deviation) = (
        rest, polynomial([-1.5861, -0.31082, -0.083751, 0.0038915], size),
        exp(polynomial([-0.4803, -0.082676, 0.0030302], size))
      )
    }
    return 1 - Distribution.normal(mean: mean, deviation: deviation).cumulative(value)
  }
}
