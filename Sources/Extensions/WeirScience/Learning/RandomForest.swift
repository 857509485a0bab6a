import WeirAnalytics
import WeirHost
import WeirTables

/// Random forests.
///
/// - Source: Breiman, "Random Forests" (2001).
package enum RandomForest {
  package static func grow(
    _ samples: TreeSamples, treeCount: Int, _ settings: TreeSettings, seed: UInt64, threads: any Threads
  ) throws -> [DecisionTree] {
    let trees = Grove(count: treeCount)
    threads.perform(count: treeCount) { index in
      var random = SeededRandom(seed: seed &+ UInt64(index))
      var weights = [Double](repeating: 0, count: samples.targets.count)
      for _ in weights.indices { weights[Int(random.next(below: UInt64(weights.count)))] += 1 }
      trees.places[index] = TreeGrower.grow(samples, weights: weights, settings, random)
    }
    try Interruption.check()
    return trees.places.compactMap { $0 }
  }

  /// Room for trees that several threads grow.
  private final class Grove {
    let places: UnsafeMutableBufferPointer<DecisionTree?>

    init(count: Int) {
      places = .allocate(capacity: count)
      places.initialize(repeating: nil)
    }

    deinit {
      places.deinitialize()
      places.deallocate()
    }
  }

  /// The prediction for each row: the mean of the trees, or the class with the highest probability.
  package static func answers(_ trees: [DecisionTree], _ samples: DenseMatrix, isClassifier: Bool) throws -> [Double] {
    guard let first = trees.first else { return [] }
    return try (0..<samples.rows).mapRows { row -> Double in
      var sums = [Double](repeating: 0, count: first.outputCount)
      for tree in trees {
        let node = tree.answer(samples, row: row)
        for index in sums.indices { sums[index] += tree.output(node, index) }
      }
      guard isClassifier else { return sums[0] / Double(trees.count) }
      return Double(sums.indices.max { sums[$0] < sums[$1] } ?? 0)
    }
  }
}
