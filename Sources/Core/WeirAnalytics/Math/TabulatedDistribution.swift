import WeirHost

/// A distribution for many arguments. A discrete one computes its cumulative probabilities at small integers once.
///
///     let table = TabulatedDistribution(.poisson(mean: 3), forRows: 100_000)
///     table.cumulative(2)
package struct TabulatedDistribution: Sendable {
  package let distribution: Distribution
  /// The cumulative probabilities at 0, 1, 2 and so on.
  private let probabilities: [Double]
  /// The number of these up to the first that every argument of `inverse` reaches.
  private let searchedCount: Int

  package init(_ distribution: Distribution, forRows rows: Int) {
    self.distribution = distribution
    let count =
      switch distribution {
      case .binomial, .poisson, .zipf: min(1024, rows / 8)
      default: 0
      }
    // The evaluator throws after an interruption, before a script can see a wrong value.
    probabilities = (0..<count).map { StopFlag.isRaised ? .nan : distribution.cumulative(Double($0)) }
    searchedCount = probabilities.firstIndex { $0 >= Distribution.reachable(1) }.map { $0 + 1 } ?? count
  }

  /// See `Distribution.cumulative`.
  package func cumulative(_ x: Double) -> Double {
    x >= 0 && x < Double(probabilities.count) ? probabilities[Int(x)] : distribution.cumulative(x)
  }

  /// See `Distribution.inverse`.
  package func inverse(_ p: Double) -> Double {
    let target = Distribution.reachable(p)
    guard p >= 0, p < 1, searchedCount > 0, probabilities[searchedCount - 1] >= target else {
      return distribution.inverse(p, cumulative)
    }
    // A binary search without branches, which random arguments would mispredict.
    var (first, count) = (0, searchedCount)
    while count > 1 {
      let half = count / 2
      first &+= probabilities[first &+ half &- 1] < target ? half : 0
      count &-= half
    }
    return Double(first)
  }
}
