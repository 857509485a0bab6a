import WeirAnalytics
import WeirBuiltins
import WeirRuntime
import WeirTables

// Linear regressions whose coefficients are kept small.
extension ScienceCatalog {
  private static let descent =
    "[intercept=true], [normalize=false], [maxIter=1000], [tolerance=0.0001], [positive=false], [swColName], "
    + "[checkInput=true]"
  private static let exact =
    "[intercept=true], [normalize=false], [maxIter=1000], [tolerance=0.0001], [solver='svd'], [swColName]"

  static let penalizedRegressions: [Builtin] = penalizedModels + penalizedCoefficients

  private static let penalizedModels: [Builtin] = [
    Builtin("lasso(ds, yColName, xColNames, [alpha=1.0], \(descent))") { call in
      try PenaltyArguments(call, .lasso).model(call, .lasso)
    },
    Builtin("ridge(ds, yColName, xColNames, [alpha=1.0], \(exact))") { call in
      try PenaltyArguments(call, .ridge).model(call, .ridge)
    },
    Builtin("elasticNet(ds, yColName, xColNames, [alpha=1.0], [l1Ratio=0.5], \(descent))") { call in
      try PenaltyArguments(call, .elasticNet).model(call, .elasticNet)
    },
    Builtin("lassoCV(ds, yColName, xColNames, [alphas], \(descent))") { call in
      try PenaltyArguments(call, .lasso).model(call, .lassoCV)
    },
    Builtin("ridgeCV(ds, yColName, xColNames, [alphas], \(exact))") { call in
      try PenaltyArguments(call, .ridge).model(call, .ridgeCV)
    },
    Builtin("elasticNetCV(ds, yColName, xColNames, [alpha], [l1Ratio=0.5], \(descent))") { call in
      try PenaltyArguments(call, .elasticNet).model(call, .elasticNetCV)
    },
  ]

  private static let penalizedCoefficients: [Builtin] = [
    Builtin("lassoBasic(Y, X, [mode=0], [alpha=1.0], \(descent))", wantsArgumentNames: true) { call in
      try PenaltyArguments(call, .lasso).report(call)
    },
    Builtin("ridgeBasic(Y, X, [mode=0], [alpha=1.0], \(exact))", wantsArgumentNames: true) { call in
      try PenaltyArguments(call, .ridge).report(call)
    },
    Builtin(
      "elasticNetBasic(Y, X, [mode=0], [alpha=1.0], [l1Ratio=0.5], \(descent))", wantsArgumentNames: true
    ) { call in try PenaltyArguments(call, .elasticNet).report(call) },
  ]
}

/// The arguments of a regression with a penalty, from `alpha` on.
private struct PenaltyArguments {
  enum Kind { case lasso, ridge, elasticNet }

  private let kind: Kind
  private let alphas: [Double]
  /// The share of the absolute values in the penalty.
  private let ratio: Double
  private let interceptAt: Int
  private let isNormalized: Bool
  private let roundsMax: Int
  private let tolerance: Double
  private let isPositive: Bool
  private let weightColumn: String?
  private let checksInput: Bool

  init(_ call: borrowing Call, _ kind: Kind) throws {
    self.kind = kind
    let next = kind == .elasticNet ? 5 : 4
    interceptAt = next
    let isGiven = call.has(3) && !call[3].isVoid
    alphas = isGiven ? try ScienceCatalog.numbers(call, 3) : call.name.hasSuffix("CV") ? [0.01, 0.1, 1] : [1]
    guard !alphas.isEmpty, alphas.allSatisfy({ !$0.isNull && $0 >= 0 }) else {
      throw call.invalid(3, "must not be negative or null")
    }
    ratio = kind == .elasticNet ? try call.double(4, default: 0.5) : 1
    guard (0...1).contains(ratio) else { throw call.invalid(4, "must be from 0 to 1") }
    isNormalized = try call.bool(next + 1, default: false)
    roundsMax = try call.positiveInt(next + 2, default: 1000)
    tolerance = try call.double(next + 3, default: 1e-4, atLeast: 0)
    isPositive = try kind != .ridge && call.bool(next + 4, default: false)
    if kind == .ridge, !["svd", "cholesky"].contains(try call.string(next + 4, default: "svd")) {
      throw call.invalid(next + 4, "must be \"svd\" or \"cholesky\"")
    }
    weightColumn = call.has(next + 5) && !call[next + 5].isVoid ? try call.string(next + 5) : nil
    checksInput = try kind == .ridge || call.bool(next + 6, default: true)
  }

  private func fit(
    _ response: [Double], _ factors: DenseMatrix, _ weights: [Double]?, _ hasIntercept: Bool, alpha: Double
  ) throws -> PenalizedRegression {
    let problem = CentredRegression(
      response, factors, weights: weights, hasIntercept: hasIntercept, isNormalized: isNormalized)
    guard kind != .ridge else {
      // The weights are used directly, not divided by their sum.
      return try PenalizedRegression(
        ridge: problem, alpha: alpha * Double(response.count) / (weights?.reduce(0, +) ?? Double(response.count)))
    }
    var penalty = RegressionPenalty(absolute: alpha * ratio, squared: alpha * (1 - ratio))
    (penalty.isPositive, penalty.roundsMax, penalty.tolerance) = (isPositive, roundsMax, tolerance)
    return try PenalizedRegression(problem, penalty)
  }

  // MARK: Models

  func model(_ call: borrowing Call, _ kind: ModelKind) throws -> Cell {
    let data = try TrainingData(call, 0)
    let names = try call.strings(2)
    let (response, factors) = (try data.column(try call.string(1)), try data.matrix(names))
    let weights = try weightColumn.map { try data.column($0) }
    let hasIntercept = try call.bool(interceptAt, default: true)
    try check(call, response, factors, weights)
    let alpha = try bestAlpha(response, factors, weights, hasIntercept)
    let fit = try fit(response, factors, weights, hasIntercept, alpha: alpha)
    let model = try DictionaryObject.model()
    try model.set("coefficients", .vector(try FixedVector.ofDoubles(fit.coefficients)))
    try model.set("intercept", .double(fit.intercept))
    if self.kind != .ridge {
      try model.set("dual_gap", .double(fit.dualGap))
      try model.set("tolerance", .double(tolerance))
      try model.set("iterations", .int(fit.rounds))
    }
    try model.set("xColNames", .vector(try StringVector(names)))
    if call.name.hasSuffix("CV") { try model.set("alpha", .double(alpha)) }
    return try model.finish(kind)
  }

  private func check(_ call: borrowing Call, _ response: [Double], _ factors: DenseMatrix, _ weights: [Double]?) throws
  {
    guard !response.isEmpty, factors.columns > 0 else { throw call.invalid(0, "must have rows and factors") }
    if let weights, !weights.allSatisfy({ $0 >= 0 }) || weights.reduce(0, +) <= 0 {
      throw KernelError.value("\(call.name): the weights must not be negative or null")
    }
    guard checksInput else { return }
    guard response.allSatisfy({ !$0.isNull }), factors.values.allSatisfy({ !$0.isNull }) else {
      throw call.invalid(0, "must not have nulls in the columns that are used")
    }
  }

  private static let foldsMax = 5

  /// The penalty whose regressions of four fifths of the samples predict the others best.
  private func bestAlpha(
    _ response: [Double], _ factors: DenseMatrix, _ weights: [Double]?, _ hasIntercept: Bool
  )
    throws -> Double
  {
    guard alphas.count > 1 else { return alphas[0] }
    let folds = min(PenaltyArguments.foldsMax, response.count)
    guard folds > 1 else { return alphas[0] }
    var errors = [Double](repeating: 0, count: alphas.count)
    var start = 0
    for fold in 0..<folds {
      let end = start + response.count / folds + (fold < response.count % folds ? 1 : 0)
      let (rest, left) = (Array(0..<start) + Array(end..<response.count), Array(start..<end))
      for (index, alpha) in alphas.enumerated() {
        let fit = try fit(
          rest.map { response[$0] }, factors.rows(rest[...]), weights.map { weights in rest.map { weights[$0] } },
          hasIntercept, alpha: alpha)
        let predicted = fit.predicted(factors.rows(left[...]))
        errors[index] +=
          zip(left, predicted).reduce(0) { $0 + (response[$1.0] - $1.1) * (response[$1.0] - $1.1) } / Double(left.count)
      }
      start = end
    }
    return alphas[errors.indices.min { errors[$0] < errors[$1] } ?? 0]
  }

  // MARK: Coefficients

  /// Looks at an argument itself, because `RegressionInput` has turned its nulls into 0.
  private static func hasNull(_ value: borrowing Cell) -> Bool {
    if let table = value.table { return table.snapshot.columns.contains { $0.hasNull } }
    if let matrix = value.matrix { return (0..<matrix.columns).contains { matrix.column($0).hasNull } }
    if let tuple = value.tuple {
      return (0..<tuple.count).contains { index in tuple.withCell(index) { $0.vector?.hasNull == true } }
    }
    return value.vector?.hasNull == true
  }

  /// In the forms of `ols`.
  func report(_ call: borrowing Call) throws -> Cell {
    let (input, weights) = try RegressionInput(call, intercept: interceptAt).separating(weightColumn, call)
    try check(call, input.response, input.factors, weights)
    // `ridgeBasic` has no `checkInput`.
    let (responseHasNull, factorsHaveNull) = (Self.hasNull(call[0]), Self.hasNull(call[1]))
    if checksInput, kind != .ridge, responseHasNull || factorsHaveNull {
      throw KernelError.value("\(call.name): `Y` and `X` must not have nulls; with `checkInput=false` they count as 0")
    }
    let fit = try fit(input.response, input.factors, weights, input.hasIntercept, alpha: alphas[0])
    let coefficients = (input.hasIntercept ? [fit.intercept] : []) + fit.coefficients
    let report = try LeastSquares(
      input.response, input.factors, hasIntercept: input.hasIntercept, coefficients: coefficients)
    return try RegressionReport.cell(report, input, mode: try call.int(2, default: 0), call, modeAt: 2)
  }
}
