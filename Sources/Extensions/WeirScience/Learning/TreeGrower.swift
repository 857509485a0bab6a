import WeirAnalytics
import WeirHost
import WeirTables

/// Limits for growing decision trees.
package struct TreeSettings: Sendable {
  /// The number of randomly chosen features that each split considers.
  package var featuresPerSplit: Int
  package var depthMax: Int
  /// The minimum decrease of impurity for a split, weighted by the share of samples in the node.
  package var impurityDecreaseMin: Double

  package init(featuresPerSplit: Int, depthMax: Int, impurityDecreaseMin: Double) {
    (self.featuresPerSplit, self.depthMax, self.impurityDecreaseMin) = (featuresPerSplit, depthMax, impurityDecreaseMin)
  }
}

/// Grows one tree: splits the samples where the targets on each side become most alike.
///
/// Impurity is the variance of the targets, or Gini's index of the classes, which is the variance of their indicators.
/// Both fall by as much as the sum of `S² / W` over the sides grows, with
/// `S` the weighted sum of the target, or of the indicator of each class, and `W` the sum of the weights.
///
/// - Source: Breiman and others, "Classification and Regression Trees" (1984).
struct TreeGrower {
  private let samples: TreeSamples
  private let settings: TreeSettings
  private let weights: [Double]
  private let totalWeight: Double
  private var random: SeededRandom
  private var tree: DecisionTree
  /// Those with a weight; the samples of a node lie together.
  private var rows: [Int]
  /// One sum per output and the sum of the weights, for each bin of a feature.
  private var histogram: [Double]

  private var outputCount: Int { max(samples.classCount, 1) }

  private struct Branch {
    let node: Int
    let rows: Range<Int>
    let depth: Int
  }

  private struct Split {
    var feature: Int
    /// The last one that goes left.
    var bin: Int
    var gain: Double
  }

  static func grow(
    _ samples: TreeSamples, weights: [Double], _ settings: TreeSettings, _ random: SeededRandom
  )
    -> DecisionTree
  {
    var grower = TreeGrower(samples, weights, settings, random)
    grower.run()
    return grower.tree
  }

  private init(_ samples: TreeSamples, _ weights: [Double], _ settings: TreeSettings, _ random: SeededRandom) {
    (self.samples, self.weights, self.settings, self.random) = (samples, weights, settings, random)
    totalWeight = weights.reduce(0, +)
    rows = weights.indices.filter { weights[$0] > 0 }
    tree = DecisionTree(outputCount: max(samples.classCount, 1))
    let binsMax = (samples.borders.map(\.count).max() ?? 0) + 1
    histogram = Array(repeating: 0, count: binsMax * (max(samples.classCount, 1) + 1))
  }

  private mutating func run() {
    var branches = [Branch(node: tree.addNode(answer(sums(rows.indices))), rows: rows.indices, depth: 0)]
    while let branch = branches.popLast(), !StopFlag.isRaised {
      guard branch.depth < settings.depthMax, branch.rows.count > 1, let split = bestSplit(branch) else { continue }
      let middle = partition(branch.rows, split)
      let (low, high) = (branch.rows.lowerBound..<middle, middle..<branch.rows.upperBound)
      let left = tree.addNode(answer(sums(low)))
      let right = tree.addNode(answer(sums(high)))
      tree.features[branch.node] = Int32(split.feature)
      tree.thresholds[branch.node] = samples.borders[split.feature][split.bin]
      (tree.left[branch.node], tree.right[branch.node]) = (Int32(left), Int32(right))
      branches.append(Branch(node: right, rows: high, depth: branch.depth + 1))
      branches.append(Branch(node: left, rows: low, depth: branch.depth + 1))
    }
  }

  /// A sum per output, and behind them that of the weights.
  private func sums(_ range: Range<Int>) -> [Double] {
    var sums = [Double](repeating: 0, count: outputCount + 1)
    for place in range { add(rows[place], to: &sums, at: 0) }
    return sums
  }

  @inline(__always)
  private func add(_ row: Int, to sums: inout [Double], at start: Int) {
    let weight = weights[row]
    sums[start + outputCount] += weight
    if samples.classCount > 0 {
      sums[start + Int(samples.targets[row])] += weight
    } else {
      sums[start] += weight * samples.targets[row]
    }
  }

  private func answer(_ sums: [Double]) -> [Double] {
    sums.dropLast().map { sums[outputCount] > 0 ? $0 / sums[outputCount] : 0 }
  }

  private func score(_ sums: [Double]) -> Double { sums.dropLast().reduce(0) { $0 + $1 * $1 } / sums[outputCount] }

  // MARK: Splitting

  /// The best split by a few features; tries more features while there is none.
  private mutating func bestSplit(_ branch: Branch) -> Split? {
    let all = sums(branch.rows)
    let score = score(all)
    // Below this a gain is a rounding error.
    var best = Split(feature: -1, bin: 0, gain: max(score * 1e-12, settings.impurityDecreaseMin * totalWeight, 1e-300))
    var features = Array(0..<samples.features.columns)
    for place in features.indices {
      if place >= settings.featuresPerSplit, best.feature >= 0 { break }
      if settings.featuresPerSplit < features.count {
        features.swapAt(place, place + Int(random.next(below: UInt64(features.count - place))))
      }
      findSplit(features[place], branch.rows, all, score, &best)
    }
    return best.feature >= 0 ? best : nil
  }

  private mutating func findSplit(
    _ feature: Int, _ range: Range<Int>, _ all: [Double], _ score: Double, _ best: inout Split
  ) {
    let width = outputCount + 1
    let binCount = samples.borders[feature].count + 1
    guard binCount > 1 else { return }
    for index in 0..<(binCount * width) { histogram[index] = 0 }
    let start = feature * samples.features.rows
    for place in range { add(rows[place], to: &histogram, at: Int(samples.bins[start + rows[place]]) * width) }
    var low = [Double](repeating: 0, count: width)
    for bin in 0..<(binCount - 1) {
      guard histogram[bin * width + outputCount] > 0 else { continue }
      for index in 0..<width { low[index] += histogram[bin * width + index] }
      let highWeight = all[outputCount] - low[outputCount]
      guard highWeight > all[outputCount] * 1e-12 else { return }
      var gain = -score
      for index in 0..<outputCount {
        let high = all[index] - low[index]
        gain += low[index] * low[index] / low[outputCount] + high * high / highWeight
      }
      if gain > best.gain { best = Split(feature: feature, bin: bin, gain: gain) }
    }
  }

  /// Brings the samples that go left before the others.
  /// - Returns: where the others begin.
  private mutating func partition(_ range: Range<Int>, _ split: Split) -> Int {
    let start = split.feature * samples.features.rows
    var middle = range.lowerBound
    for place in range where Int(samples.bins[start + rows[place]]) <= split.bin {
      rows.swapAt(place, middle)
      middle += 1
    }
    return middle
  }
}
