import WeirAnalytics
import WeirTables

/// A decision tree for classification or regression, stored as arrays of nodes.
package struct DecisionTree: Sendable {
  /// The feature that each node splits by; -1 for a leaf.
  package internal(set) var features: [Int32] = []
  /// The threshold of each node: samples with a smaller or equal feature go left. Null is smaller than every number.
  package internal(set) var thresholds: [Double] = []
  package internal(set) var left: [Int32] = []
  package internal(set) var right: [Int32] = []
  /// `outputCount` numbers per node: the mean of the target, or the share of each class.
  package internal(set) var outputs: [Double] = []
  package let outputCount: Int

  init(outputCount: Int) { self.outputCount = outputCount }

  /// - Throws: `.value` for nodes that do not form a tree.
  package init(
    features: [Int32], thresholds: [Double], left: [Int32], right: [Int32], outputs: [Double], outputCount: Int
  ) throws {
    guard !features.isEmpty, outputs.count == features.count * outputCount,
      DecisionTree.leadsOn(features, thresholds, left, right)
    else {
      throw KernelError.value("the tree of the model is damaged")
    }
    (self.features, self.thresholds, self.left, self.right, self.outputs, self.outputCount) = (
      features, thresholds, left, right, outputs, outputCount
    )
  }

  /// Whether each node stands behind the one that leads to it, so that every way ends.
  private static func leadsOn(_ features: [Int32], _ thresholds: [Double], _ left: [Int32], _ right: [Int32]) -> Bool {
    guard thresholds.count == features.count, left.count == features.count, right.count == features.count else {
      return false
    }
    for node in features.indices where features[node] >= 0 {
      for next in [Int(left[node]), Int(right[node])] where next <= node || next >= features.count { return false }
    }
    return true
  }

  mutating func addNode(_ outputs: [Double]) -> Int {
    features.append(-1)
    thresholds.append(0)
    left.append(0)
    right.append(0)
    self.outputs += outputs
    return features.count - 1
  }

  /// The leaf for a row of `samples`.
  package func answer(_ samples: DenseMatrix, row: Int) -> Int {
    var node = 0
    while features[node] >= 0 {
      node = Int(samples[row, Int(features[node])] <= thresholds[node] ? left[node] : right[node])
    }
    return node
  }

  package func output(_ node: Int, _ index: Int) -> Double { outputs[node * outputCount + index] }

  /// The most frequent class in a node.
  package func mostLikelyClass(_ node: Int) -> Int {
    (0..<outputCount).max { output(node, $0) < output(node, $1) } ?? 0
  }
}
