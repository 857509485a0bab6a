import WeirAnalytics
import WeirBuiltins
import WeirRuntime
import WeirTables

/// The kinds of models. A model is a dictionary; its `modelName` says the kind.
enum ModelKind: String, CaseIterable {
  case kMeans = "KMeans"
  case nearestNeighbours = "KNN"
  case gaussianBayes = "GaussianNB"
  case multinomialBayes = "MultinomialNB"
  case forestClassifier = "Random Forest Classifier"
  case forestRegressor = "Random Forest Regressor"
  case boostedClassifier = "AdaBoost Classifier"
  case boostedRegressor = "AdaBoost Regressor"
  case logisticRegression = "Logistic Regression"
  case generalizedRegression = "Generalized Linear Model"
  case kernelRidge
  case lasso, ridge, elasticNet, lassoCV, ridgeCV, elasticNetCV

  /// The key of the model's function in the dictionary.
  private var functionName: String {
    switch self {
    case .kMeans: "kmeansPredict"
    case .nearestNeighbours: "knnPredict"
    case .gaussianBayes: "gaussianNBPredict"
    case .multinomialBayes: "multinomialNBPredict"
    case .forestClassifier: "randomForestClassifierPredict"
    case .forestRegressor: "randomForestRegressorPredict"
    case .boostedClassifier: "adaBoostClassifierPredict"
    case .boostedRegressor: "adaBoostRegressorPredict"
    case .logisticRegression: "logisticRegressionPredict"
    case .generalizedRegression: "glmPredict"
    case .kernelRidge: "kernelRidgePredict"
    case .ridge: "ridgePredict"
    case .lasso, .elasticNet, .lassoCV, .ridgeCV, .elasticNetCV: "coordinateDescentPredict"
    }
  }

  /// The names of the models' functions, which scripts may call in place of `predict`.
  static let functionNames = Set(allCases.map(\.functionName)).sorted()

  /// The function that answers for new samples.
  var predictor: BuiltinFunction {
    BuiltinFunction(
      Builtin("\(functionName)(model, X)") { call in
        try Prediction(call).answer()
      })
  }
}

extension DictionaryObject {
  /// A model without members yet.
  static func model() throws -> DictionaryObject {
    try DictionaryObject(keyType: .string, valueType: .any, isOrdered: true)
  }

  /// Adds the name of the model and its function.
  func finish(_ kind: ModelKind) throws -> Cell {
    try set("modelName", .string(kind.rawValue))
    try set("predict", .function(kind.predictor))
    return .dictionary(self)
  }

  /// - Throws: `.value` for a dictionary that is no whole model.
  func member(_ name: String) throws -> Cell {
    guard let value = try value(.string(name)) else { throw KernelError.value("the model has no member `\(name)`") }
    return value
  }

  func numbers(_ name: String) throws -> [Double] { try DenseMatrix(try member(name), name).values }
}

/// A model and new samples.
struct Prediction {
  private let model: DictionaryObject
  private let kind: ModelKind
  /// A row per sample.
  private let samples: DenseMatrix
  private let session: SessionContext

  init(_ call: borrowing Call) throws {
    model = try call.dictionary(0)
    guard let name = try model.value(.string("modelName"))?.stringValue, let kind = ModelKind(rawValue: name) else {
      throw call.expected(0, "a model, such as `randomForestRegressor` makes")
    }
    self.kind = kind
    samples = try Prediction.samples(call, model)
    session = call.session
  }

  /// The columns that the model was made of; by their order where a table has other names.
  private static func samples(_ call: borrowing Call, _ model: DictionaryObject) throws -> DenseMatrix {
    guard let names = try model.value(.string("xColNames")), let table = call[1].table?.snapshot else {
      try SampleArguments.refuseNulls(call, 1)
      return try NumberColumn.matrix(call, 1)
    }
    let wanted = names.vector.map { names in (0..<names.count).map { names.text(at: $0) } } ?? [names.text]
    let found = wanted.compactMap { table.existingColumnIndex($0) }
    guard found.count == wanted.count || table.names.count == wanted.count else {
      let missing = wanted.filter { table.existingColumnIndex($0) == nil }
      throw KernelError(.name, "\(call.name): the model needs the column `\(missing[0])`, which `X` does not have")
    }
    let columns = found.count == wanted.count ? found : Array(wanted.indices)
    let values = try columns.map { try NumberColumn.values(table.columns[$0], table.names[$0], call.name) }
    return DenseMatrix(rows: table.rowCount, columns: columns.count, values: Array(values.joined()))
  }

  func answer() throws -> Cell {
    switch kind {
    case .kMeans:
      let centers = try DenseMatrix(try model.member("centers"), "predict")
      try requireColumns(centers.columns)
      return try Prediction.integers(KMeans.labels(of: samples, centers: centers).map { $0 + 1 })
    case .nearestNeighbours: return try neighbours()
    case .gaussianBayes, .multinomialBayes: return try bayes()
    case .forestClassifier, .forestRegressor:
      return .vector(
        try FixedVector.ofDoubles(
          try RandomForest.answers(try trees(), samples, isClassifier: kind == .forestClassifier)))
    case .boostedClassifier:
      return try boosted {
        try $0.classes(samples, AdaBoost.Algorithm(rawValue: try model.member("algorithm").text) ?? .real)
      }
    case .boostedRegressor: return try boosted { try $0.numbers(samples) }
    case .logisticRegression: return try events()
    case .generalizedRegression: return try means()
    case .kernelRidge: return try kernel()
    case .lasso, .ridge, .elasticNet, .lassoCV, .ridgeCV, .elasticNetCV:
      let intercept = try model.member("intercept").asDouble()
      return .vector(try FixedVector.ofDoubles(try products(try model.numbers("coefficients")).map { $0 + intercept }))
    }
  }

  static func integers(_ values: [Int]) throws -> Cell {
    let result = try FixedVector(.int, count: values.count)
    for (row, value) in values.enumerated() { result.pointer(Int32.self)[row] = Int32(truncatingIfNeeded: value) }
    return .vector(result)
  }

  private func requireColumns(_ count: Int) throws {
    guard samples.columns == count else {
      throw KernelError.shape("predict: the model was made of \(count) columns, `X` has \(samples.columns)")
    }
  }

  /// The sum of the factors times `coefficients`, for each row.
  private func products(_ coefficients: [Double]) throws -> [Double] {
    try requireColumns(coefficients.count)
    return samples.multiplied(by: DenseMatrix(rows: coefficients.count, columns: 1, values: coefficients)).values
  }

  // MARK: Kinds of models

  private func neighbours() throws -> Cell {
    let parts = try tuple("model", count: 2)
    let known = try DenseMatrix(parts.cell(at: 0), "predict")
    try requireColumns(known.columns)
    guard let labels = parts.cell(at: 1).vector, labels.count == known.rows else {
      throw KernelError.value("the model is damaged")
    }
    let finder = NearestNeighbours(
      known, count: Int(try model.member("nNeighbor").asInt64()), power: try model.member("power").asDouble())
    if try model.member("type").text == "regressor" {
      let targets = try NumberColumn.values(labels, "Y", "predict")
      return .vector(
        try FixedVector.ofDoubles(
          try finder.answers(samples, threads: session.host.threads) { near in
            near.reduce(0) { $0 + targets[$1] } / Double(near.count)
          }))
    }
    let classes = try SampleClasses(labels)
    let chosen = try finder.answers(samples, threads: session.host.threads) { near in
      var votes = [Int](repeating: 0, count: classes.values.count)
      for sample in near { votes[classes.numbers[sample]] += 1 }
      // Of classes with as many votes the first one.
      return Double(votes.firstIndex(of: votes.max() ?? 0) ?? 0)
    }
    return .vector(try classes.values.gather(chosen.map { Int($0) }))
  }

  private func bayes() throws -> Cell {
    let parts = try tuple("model", count: kind == .gaussianBayes ? 4 : 3)
    let classes = NaiveBayes(
      priors: try DenseMatrix(parts.cell(at: 1), "predict").values,
      first: try DenseMatrix(parts.cell(at: 2), "predict"),
      second: kind == .gaussianBayes ? try DenseMatrix(parts.cell(at: 3), "predict") : nil)
    try requireColumns(classes.first.columns)
    guard let labels = parts.cell(at: 0).vector, labels.count == classes.priors.count else {
      throw KernelError.value("the model is damaged")
    }
    return .vector(try labels.gather(try classes.classes(samples)))
  }

  private func tuple(_ name: String, count: Int) throws -> AnyVector {
    guard let tuple = try model.member(name).tuple, tuple.count == count else {
      throw KernelError.value("the member `\(name)` of the model is damaged")
    }
    return tuple
  }

  private func trees() throws -> [DecisionTree] {
    guard let tables = try model.member("model").tuple else { throw KernelError.value("the model has no trees") }
    let trees = try (0..<tables.count).map { try TreeTable.tree(tables.cell(at: $0)) }
    let largest = trees.flatMap(\.features).max() ?? -1
    guard Int(largest) < samples.columns else { throw KernelError.value("the model does not fit its columns") }
    return trees
  }

  private func boosted(_ answers: (AdaBoost) throws -> [Double]) throws -> Cell {
    let (trees, weights) = (try trees(), try model.numbers("treeWeights"))
    guard trees.count == weights.count else { throw KernelError.value("the model is damaged") }
    return .vector(try FixedVector.ofDoubles(try answers(AdaBoost(trees: trees, treeWeights: weights))))
  }

  private func events() throws -> Cell {
    let coefficients = try DenseMatrix(try model.member("coefficients"), "predict")
    let hasIntercept = try model.member("intercept").asInt64() != 0
    // Two classes have one row of coefficients, which is a vector.
    let rows = try model.member("coefficients").matrix == nil ? coefficients.transposed : coefficients
    let scores = try (0..<rows.rows).map { row in
      let own = (0..<rows.columns).map { rows[row, $0] }
      return try products(hasIntercept ? own.dropLast() : own).map { $0 + (hasIntercept ? own.last ?? 0 : 0) }
    }
    let classes = (0..<samples.rows).map { sample -> Double in
      guard scores.count > 1 else { return scores[0][sample] > 0 ? 1 : 0 }
      return Double(scores.indices.max { scores[$0][sample] < scores[$1][sample] } ?? 0)
    }
    return .vector(try FixedVector.ofDoubles(classes))
  }

  private func means() throws -> Cell {
    guard let table = try model.member("coefficients").table?.snapshot, let beta = table.columnIndex("beta"),
      let link = GeneralizedRegression.Link(rawValue: try model.member("link").text)
    else { throw KernelError.value("the model is damaged") }
    let coefficients = try NumberColumn.values(table.columns[beta], "beta", "predict")
    let intercept = coefficients.last ?? 0
    return .vector(try FixedVector.ofDoubles(try products(coefficients.dropLast()).map { link.mean($0 + intercept) }))
  }

  private func kernel() throws -> Cell {
    let known = try DenseMatrix(try model.member("xFit"), "predict")
    try requireColumns(known.columns)
    let settings = try KernelArguments.settings(
      try model.member("kernel").text, try ["gamma", "degree", "coef0"].map { try model.member($0).asDouble() })
    let coefficients = try model.numbers("coefficients")
    let values = try KernelRegression.values(samples, known, settings)
    return try values.multiplied(by: DenseMatrix(rows: coefficients.count, columns: 1, values: coefficients)).cell()
  }
}

/// A decision tree as a table with a row per node, so that it can be looked at and saved.
enum TreeTable {
  static func table(_ tree: DecisionTree) throws -> Table {
    let outputs = (0..<tree.outputCount).map { output in tree.features.indices.map { tree.output($0, output) } }
    let names = ["feature", "threshold", "left", "right"] + outputs.indices.map { "output\($0)" }
    let columns = [
      try integers(tree.features), try FixedVector.ofDoubles(tree.thresholds), try integers(tree.left),
      try integers(tree.right),
    ]
    return try Table(names: names, columns: columns + outputs.map(FixedVector.ofDoubles))
  }

  private static func integers(_ values: [Int32]) throws -> Vector {
    let result = try FixedVector(.int, count: values.count)
    for (row, value) in values.enumerated() { result.pointer(Int32.self)[row] = value }
    return result
  }

  /// - Throws: `.value` for a table that is no tree.
  static func tree(_ cell: borrowing Cell) throws -> DecisionTree {
    guard let table = cell.table?.snapshot, table.columns.count > 4 else {
      throw KernelError.value("a tree of the model is damaged")
    }
    let columns = try zip(table.columns, table.names).map { try NumberColumn.values($0, $1, "predict") }
    let integers = { (column: Int) in columns[column].map { Int32(exactly: $0) ?? -1 } }
    let outputCount = columns.count - 4
    let outputs = (0..<table.rowCount).flatMap { row in (0..<outputCount).map { columns[4 + $0][row] } }
    return try DecisionTree(
      features: integers(0), thresholds: columns[1], left: integers(2), right: integers(3), outputs: outputs,
      outputCount: outputCount)
  }
}
