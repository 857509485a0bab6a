import CKernels
import WeirAnalytics
import WeirBuiltins
import WeirRuntime
import WeirTables

// Decision trees that answer together.
extension ScienceCatalog {
  private static let shape = "[maxFeatures=0], [numTrees=10], [numBins=32]"

  static let trees: [Builtin] = [
    Builtin(
      "randomForestClassifier(ds, yColName, xColNames, numClasses, \(shape), [maxDepth=32], "
        + "[minImpurityDecrease=0.0], [numJobs=-1], [randomSeed])"
    ) { call in
      let input = try TreeArguments(
        call, classCount: try TreeArguments.classCount(call), options: 4, depthMax: 32, seed: 10)
      let trees = try RandomForest.grow(
        input.samples, treeCount: input.treeCount, input.settings(triesAll: false), seed: input.seed,
        threads: call.session.host.threads)
      return try input.model(trees).finish(.forestClassifier)
    },
    Builtin(
      "randomForestRegressor(ds, yColName, xColNames, \(shape), [maxDepth=32], [minImpurityDecrease=0.0], "
        + "[numJobs=-1], [randomSeed])"
    ) { call in
      let input = try TreeArguments(call, classCount: 0, options: 3, depthMax: 32, seed: 9)
      let trees = try RandomForest.grow(
        input.samples, treeCount: input.treeCount, input.settings(triesAll: false), seed: input.seed,
        threads: call.session.host.threads)
      return try input.model(trees).finish(.forestRegressor)
    },
    Builtin(
      "adaBoostClassifier(ds, yColName, xColNames, numClasses, \(shape), [maxDepth=10], [minImpurityDecrease=0.0], "
        + "[learningRate=0.1], [algorithm='SAMME.R'], [randomSeed])"
    ) { call in
      let input = try TreeArguments(
        call, classCount: try TreeArguments.classCount(call), options: 4, depthMax: 10, seed: 11)
      guard let algorithm = AdaBoost.Algorithm(rawValue: try call.string(10, default: "SAMME.R")) else {
        throw call.invalid(10, "must be \"SAMME.R\" or \"SAMME\"")
      }
      let rate = try TreeArguments.learningRate(call, 9)
      let boosted = try AdaBoost(
        classifying: input.samples, treeCount: input.treeCount, input.settings(triesAll: true), learningRate: rate,
        algorithm, seed: input.seed)
      let model = try input.model(boosted.trees)
      try model.set("treeWeights", .vector(try FixedVector.ofDoubles(boosted.treeWeights)))
      try model.set("learningRate", .double(rate))
      try model.set("algorithm", .string(algorithm.rawValue))
      return try model.finish(.boostedClassifier)
    },
    Builtin(
      "adaBoostRegressor(ds, yColName, xColNames, \(shape), [maxDepth=10], [minImpurityDecrease=0.0], "
        + "[learningRate=0.1], [loss='linear'], [randomSeed])"
    ) { call in
      let input = try TreeArguments(call, classCount: 0, options: 3, depthMax: 10, seed: 10)
      guard let loss = AdaBoost.Loss(rawValue: try call.string(9, default: "linear")) else {
        throw call.invalid(9, "must be \"linear\", \"square\" or \"exponential\"")
      }
      let rate = try TreeArguments.learningRate(call, 8)
      let boosted = try AdaBoost(
        fitting: input.samples, treeCount: input.treeCount, input.settings(triesAll: true), learningRate: rate, loss,
        seed: input.seed)
      let model = try input.model(boosted.trees)
      try model.set("treeWeights", .vector(try FixedVector.ofDoubles(boosted.treeWeights)))
      try model.set("learningRate", .double(rate))
      try model.set("loss", .string(loss.rawValue))
      return try model.finish(.boostedRegressor)
    },
  ]
}

/// The common arguments of functions that train trees.
private struct TreeArguments {
  let samples: TreeSamples
  let treeCount: Int
  let seed: UInt64
  private let names: [String]
  /// The maximum number of features, or their share; 0 for the default.
  private let featuresMax: Double
  private let binCount: Int
  private let depthMax: Int
  private let impurityDecreaseMin: Double

  private static let treesMax = 100_000

  /// - Parameters:
  ///   - classCount: 0 for a regression.
  ///   - options: the place of `maxFeatures`, behind which the others follow.
  init(_ call: borrowing Call, classCount: Int, options: Int, depthMax: Int, seed: Int) throws {
    names = try call.strings(2)
    guard !names.isEmpty else { throw call.invalid(2, "must not be empty") }
    let data = try TrainingData(call, 0)
    let targets = try data.column(try call.string(1))
    guard !targets.isEmpty, targets.allSatisfy({ !$0.isNull && $0.isFinite }) else {
      throw call.invalid(1, "must name a column with elements and without nulls")
    }
    if classCount > 0, let wrong = targets.first(where: { $0 != $0.rounded() || $0 < 0 || $0 >= Double(classCount) }) {
      throw call.invalid(
        1, "must name a column of classes from 0 to \(classCount - 1), which has \(Cell.double(wrong).text)")
    }
    featuresMax = try call.double(options, default: 0, atLeast: 0)
    treeCount = try call.positiveInt(options + 1, default: 10)
    binCount = try call.positiveInt(options + 2, default: 32)
    self.depthMax = try call.positiveInt(options + 3, default: depthMax)
    impurityDecreaseMin = try call.double(options + 4, default: 0, atLeast: 0)
    guard treeCount <= TreeArguments.treesMax else {
      throw call.invalid(options + 1, "must be at most \(TreeArguments.treesMax)")
    }
    guard (2...TreeSamples.binsMax).contains(binCount) else {
      throw call.invalid(options + 2, "must be 2 to \(TreeSamples.binsMax)")
    }
    self.seed = try call.seed(seed)
    samples = try TreeSamples(try data.matrix(names), targets, classCount: classCount, binCount: binCount)
  }

  static func classCount(_ call: borrowing Call) throws -> Int {
    let count = try call.int(3)
    guard (2...(1 << 16)).contains(count) else { throw call.invalid(3, "must be 2 to 65536") }
    return count
  }

  static func learningRate(_ call: borrowing Call, _ index: Int) throws -> Double {
    let rate = try call.double(index, default: 0.1)
    guard rate > 0, rate.isFinite else { throw call.invalid(index, "must be greater than 0") }
    return rate
  }

  /// - Parameter triesAll: whether all features are looked at for each split unless `maxFeatures` says otherwise; else
  ///   the root of their number.
  func settings(triesAll: Bool) -> TreeSettings {
    let all = Double(names.count)
    let wanted =
      featuresMax == 0
      ? (triesAll ? all : all.squareRoot()) : featuresMax < 1 ? featuresMax * all : min(featuresMax, all)
    return TreeSettings(
      featuresPerSplit: max(Int(wanted), 1), depthMax: depthMax, impurityDecreaseMin: impurityDecreaseMin)
  }

  func model(_ trees: [DecisionTree]) throws -> DictionaryObject {
    let tables = AnyVector(capacity: trees.count)
    for tree in trees { tables.push(.table(try TreeTable.table(tree))) }
    let model = try DictionaryObject.model()
    if samples.classCount > 0 { try model.set("numClasses", .int(samples.classCount)) }
    try model.set("minImpurityDecrease", .double(impurityDecreaseMin))
    try model.set("maxDepth", .int(depthMax))
    try model.set("numBins", .int(binCount))
    try model.set("numTrees", .int(treeCount))
    try model.set("maxFeatures", .double(featuresMax))
    try model.set("model", .vector(tables))
    try model.set("xColNames", .vector(try StringVector(names)))
    return model
  }
}
