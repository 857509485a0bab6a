import CKernels
import WeirAnalytics
import WeirHost
import WeirTables

/// Boosted decision trees: each tree gives more weight to samples that the earlier ones got wrong.
///
/// - Source: Freund and Schapire (1997); Zhu and others, "Multi-class AdaBoost" (2009) for SAMME; Drucker (1997) for
///   regressions.
package struct AdaBoost: Sendable {
  package enum Algorithm: String, Sendable {
    /// Uses the class probabilities of each tree.
    case real = "SAMME.R"
    /// Uses the predicted class of each tree.
    case discrete = "SAMME"
  }

  package enum Loss: String, Sendable {
    case linear, square, exponential

    /// - Parameter error: as a share of the largest one.
    func callAsFunction(_ error: Double) -> Double {
      switch self {
      case .linear: error
      case .square: error * error
      case .exponential: 1 - exp(-error)
      }
    }
  }

  package private(set) var trees: [DecisionTree] = []
  /// The weight of each tree.
  package private(set) var treeWeights: [Double] = []

  package init(trees: [DecisionTree], treeWeights: [Double]) { (self.trees, self.treeWeights) = (trees, treeWeights) }

  // MARK: Classes

  package init(
    classifying samples: TreeSamples, treeCount: Int, _ settings: TreeSettings, learningRate: Double,
    _ algorithm: Algorithm, seed: UInt64
  ) throws {
    let count = samples.targets.count
    var weights = [Double](repeating: 1 / Double(count), count: count)
    for index in 0..<treeCount {
      try Interruption.check()
      let tree = TreeGrower.grow(samples, weights: weights, settings, SeededRandom(seed: seed &+ UInt64(index)))
      let nodes = (0..<count).map { tree.answer(samples.features, row: $0) }
      let isWrong = (0..<count).map { tree.mostLikelyClass(nodes[$0]) != Int(samples.targets[$0]) }
      var wrongWeight: Double = 0
      for row in 0..<count where isWrong[row] { wrongWeight += weights[row] }
      let error: Double = wrongWeight / weights.reduce(0, +)
      guard error > 0 else {
        add(tree, weight: 1)
        return
      }
      switch algorithm {
      case .real:
        add(tree, weight: 1)
        AdaBoost.reweight(&weights, samples, tree, nodes, learningRate)
      case .discrete:
        // No better than guessing.
        guard error < 1 - 1 / Double(samples.classCount) else {
          if trees.isEmpty { add(tree, weight: 1) }
          return
        }
        let weight = learningRate * (log((1 - error) / error) + log(Double(samples.classCount - 1)))
        add(tree, weight: weight)
        for row in 0..<count where isWrong[row] { weights[row] *= exp(weight) }
      }
      AdaBoost.normalize(&weights)
    }
  }

  private mutating func add(_ tree: DecisionTree, weight: Double) {
    trees.append(tree)
    treeWeights.append(weight)
  }

  private static func normalize(_ weights: inout [Double]) {
    let total = weights.reduce(0, +)
    for row in weights.indices { weights[row] /= total }
  }

  /// The logarithm of a share; of none, that of the smallest difference between numbers.
  private static func logarithm(_ share: Double) -> Double { log(max(share, .ulpOfOne)) }

  private static func reweight(
    _ weights: inout [Double], _ samples: TreeSamples, _ tree: DecisionTree, _ nodes: [Int], _ learningRate: Double
  ) {
    let classes = Double(samples.classCount)
    for row in weights.indices {
      let own = Int(samples.targets[row])
      let sum = (0..<samples.classCount).reduce(0.0) {
        $0 + logarithm(tree.output(nodes[row], $1)) * ($1 == own ? 1 : -1 / (classes - 1))
      }
      weights[row] *= exp(-learningRate * (classes - 1) / classes * sum)
    }
  }

  /// The predicted class of each row.
  package func classes(_ samples: DenseMatrix, _ algorithm: Algorithm) throws -> [Double] {
    let classCount = trees.first?.outputCount ?? 0
    return try (0..<samples.rows).mapRows { row -> Double in
      var sums = [Double](repeating: 0, count: classCount)
      for (tree, weight) in zip(trees, treeWeights) {
        let node = tree.answer(samples, row: row)
        switch algorithm {
        case .discrete: sums[tree.mostLikelyClass(node)] += weight
        case .real:
          let logarithms = (0..<classCount).map { AdaBoost.logarithm(tree.output(node, $0)) }
          let mean = logarithms.reduce(0, +) / Double(classCount)
          for index in 0..<classCount { sums[index] += logarithms[index] - mean }
        }
      }
      return Double(sums.indices.max { sums[$0] < sums[$1] } ?? 0)
    }
  }

  // MARK: Numbers

  package init(
    fitting samples: TreeSamples, treeCount: Int, _ settings: TreeSettings, learningRate: Double, _ loss: Loss,
    seed: UInt64
  ) throws {
    let count = samples.targets.count
    var weights = [Double](repeating: 1 / Double(count), count: count)
    for index in 0..<treeCount {
      try Interruption.check()
      let tree = TreeGrower.grow(samples, weights: weights, settings, SeededRandom(seed: seed &+ UInt64(index)))
      let errors = (0..<count).map { abs(tree.output(tree.answer(samples.features, row: $0), 0) - samples.targets[$0]) }
      guard let largest = errors.max(), largest > 0 else {
        add(tree, weight: 1)
        return
      }
      let losses = errors.map { loss($0 / largest) }
      let error = zip(weights, losses).reduce(0) { $0 + $1.0 * $1.1 }
      guard error < 0.5 else {
        if trees.isEmpty { add(tree, weight: 1) }
        return
      }
      let ratio = error / (1 - error)
      add(tree, weight: learningRate * log(1 / ratio))
      for row in 0..<count { weights[row] *= pow(ratio, (1 - losses[row]) * learningRate) }
      AdaBoost.normalize(&weights)
    }
  }

  /// The prediction for each row: the weighted median of the trees.
  package func numbers(_ samples: DenseMatrix) throws -> [Double] {
    let half = treeWeights.reduce(0, +) / 2
    return try (0..<samples.rows).mapRows { row -> Double in
      let answers = trees.map { $0.output($0.answer(samples, row: row), 0) }
      var sum = 0.0
      for index in answers.indices.sortedInline(by: { answers[$0] < answers[$1] }) {
        sum += treeWeights[index]
        if sum >= half { return answers[index] }
      }
      return .null
    }
  }
}
