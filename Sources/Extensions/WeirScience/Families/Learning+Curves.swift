import CKernels
import WeirAnalytics
import WeirBuiltins
import WeirHost
import WeirRuntime
import WeirTables

// Curves of pieces, and densities.
extension ScienceCatalog {
  static let curves: [Builtin] = [
    Builtin(
      "piecewiseLinFit(X, Y, numSegments, [XC], [YC], [bounds], [lapackDriver='gelsd'], [degree=1], [weights], "
        + "[method='de'], [maxIter], [initialGuess], [seed])"
    ) { call in try PiecewiseArguments.model(call) },
    Builtin("pwlfPredict(model, X, [beta], [breaks])") { call in
      let model = try call.dictionary(0)
      let breaks = call.has(3) && !call[3].isVoid ? try numbers(call, 3) : try model.numbers("breaks")
      let coefficients = call.has(2) && !call[2].isVoid ? try numbers(call, 2) : try model.numbers("beta")
      let degree = Int(try model.member("degree").asInt64())
      guard breaks.count > 1,
        coefficients.count == PiecewiseFit.coefficientCount(pieces: breaks.count - 1, degree: degree)
      else {
        throw call.invalid(0, "must have a coefficient for each piece and degree")
      }
      return try evaluated(call, 1) {
        PiecewiseFit.value(at: $0, breaks: breaks, coefficients: coefficients, degree: degree)
      }
    },
    Builtin("gaussianKde(X, [weights], [bwMethod='scott'])") { call in try DensityArguments.model(call) },
    Builtin("gaussianKdePredict(model, X)") { call in
      let model = try call.dictionary(0)
      let samples = try DenseMatrix(try model.member("X"), call.name)
      let (factor, weights) = (try DenseMatrix(try model.member("cov"), call.name), try model.numbers("weights"))
      let points = try SampleArguments.withoutNulls(call, 1)
      guard factor.isSquare, factor.rows == samples.columns, weights.count == samples.rows else {
        throw call.expected(0, "a model of `gaussianKde`")
      }
      guard points.columns == samples.columns else { throw call.invalid(1, "must have \(samples.columns) columns") }
      return .vector(
        try FixedVector.ofDoubles(try KernelDensity(samples, factor: factor, weights: weights).densities(points)))
    },
  ]
}

private enum DensityArguments {
  static func model(_ call: borrowing Call) throws -> Cell {
    let samples = try SampleArguments.withoutNulls(call, 0)
    let weights =
      call.has(1) && !call[1].isVoid ? try ScienceCatalog.numbers(call, 1) : Array(repeating: 1, count: samples.rows)
    guard weights.count == samples.rows, weights.allSatisfy({ $0 >= 0 }), weights.reduce(0, +) > 0 else {
      throw call.invalid(1, "must have a number for each row, none of them negative")
    }
    guard samples.rows > samples.columns else { throw call.invalid(0, "must have more rows than columns") }
    let bandwidth = try bandwidth(call, KernelDensity.effectiveCount(weights), Double(samples.columns))
    let density = try naming(call.name) { try KernelDensity(samples, weights: weights, bandwidth: bandwidth) }
    let model = try DictionaryObject.model()
    try model.set("X", try samples.cell())
    try model.set("cov", try density.factor.cell())
    try model.set("weights", .vector(try FixedVector.ofDoubles(density.weights)))
    try model.set("bandwidth", .double(bandwidth))
    if let predict = call.session.catalog.function("gaussianKdePredict") {
      try model.set("predict", .function(predict))
    }
    return .dictionary(model)
  }

  private static func bandwidth(_ call: borrowing Call, _ count: Double, _ dimensions: Double) throws -> Double {
    let scott = pow(count, -1 / (dimensions + 4))
    guard call.has(2), !call[2].isVoid else { return scott }
    let width: Double
    if let function = call[2].function {
      width = try FunctionCall.apply(function, call.session, call[0].copy()).asDouble()
    } else if let name = call[2].stringValue {
      guard ["scott", "silverman"].contains(name) else {
        throw call.invalid(2, "must be \"scott\", \"silverman\", a number or a function")
      }
      width = name == "scott" ? scott : pow(count * (dimensions + 2) / 4, -1 / (dimensions + 4))
    } else {
      width = try call.double(2)
    }
    guard width > 0, width.isFinite else { throw call.invalid(2, "must give a number greater than 0") }
    return width
  }
}

private enum PiecewiseArguments {
  private static let degreeMax = 10
  private static let piecesMax = 1000

  static func model(_ call: borrowing Call) throws -> Cell {
    let problem = try problem(call)
    let pieces = try call.positiveInt(2, default: 1)
    guard pieces <= piecesMax else { throw call.invalid(2, "must be at most \(piecesMax)") }
    let (low, high) = (problem.x.min() ?? 0, problem.x.max() ?? 0)
    guard low < high else { throw call.invalid(0, "must have different values") }
    let inner = pieces == 1 ? [] : try breaks(call, problem, pieces, low, high)
    let fit = try PiecewiseFit(problem, breaks: [low] + inner + [high])
    let model = try DictionaryObject.model()
    try model.set("breaks", .vector(try FixedVector.ofDoubles(fit.breaks)))
    try model.set("beta", .vector(try FixedVector.ofDoubles(fit.coefficients)))
    try model.set("xData", .vector(try FixedVector.ofDoubles(problem.x)))
    try model.set("yData", .vector(try FixedVector.ofDoubles(problem.y)))
    try model.set("XC", .vector(try FixedVector.ofDoubles(problem.fixed.map(\.x))))
    try model.set("YC", .vector(try FixedVector.ofDoubles(problem.fixed.map(\.y))))
    try model.set("weights", .vector(try FixedVector.ofDoubles(problem.weights ?? [])))
    try model.set("degree", .int(problem.degree))
    try model.set("lapackDriver", .string(try call.string(6, default: "gelsd")))
    try model.set("numParameters", .int(fit.coefficients.count))
    try model.set("modelName", .string("Piecewise Linear Regression"))
    if let predict = call.session.catalog.function("pwlfPredict") { try model.set("predict", .function(predict)) }
    return .dictionary(model)
  }

  private static func problem(_ call: borrowing Call) throws -> PiecewiseFit.Problem {
    let (x, y) = (try ScienceCatalog.numbers(call, 0), try ScienceCatalog.numbers(call, 1))
    guard x.count == y.count else { throw KernelError.shape("\(call.name): `X` and `Y` must be of equal length") }
    try SampleArguments.requireNumbers(call, 0, x + y)
    let hasFixed = call.has(3) && !call[3].isVoid && call.has(4) && !call[4].isVoid
    let fixed =
      try hasFixed
      ? zip(ScienceCatalog.numbers(call, 3), ScienceCatalog.numbers(call, 4)).map { (x: $0, y: $1) } : []
    let weights = call.has(8) && !call[8].isVoid ? try ScienceCatalog.numbers(call, 8) : nil
    guard weights.map({ $0.count == x.count && $0.allSatisfy { !$0.isNull } }) ?? true else {
      throw call.invalid(8, "must have \(x.count) elements and no nulls")
    }
    let degree = try call.int(7, default: 1)
    guard (0...degreeMax).contains(degree) else { throw call.invalid(7, "must be 0 to \(degreeMax)") }
    return PiecewiseFit.Problem(x: x, y: y, weights: weights, fixed: fixed, degree: degree)
  }

  /// Where the pieces meet, so that the curve fits best.
  private static func breaks(
    _ call: borrowing Call, _ problem: PiecewiseFit.Problem, _ pieces: Int, _ low: Double, _ high: Double
  ) throws -> [Double] {
    guard let method = MinimumMethod(rawValue: try call.string(9, default: "de")) else {
      throw call.invalid(9, "must be \"nm\", \"bfgs\", \"lbfgs\", \"slsqp\" or \"de\"")
    }
    var bounds = try Minimization.bounds(call, 5, count: pieces - 1)
    if !call.has(5) || call[5].isVoid { bounds = bounds.map { _ in low...high } }
    let start =
      call.has(11) && !call[11].isVoid
      ? try ScienceCatalog.numbers(call, 11) : (1..<pieces).map { low + (high - low) * Double($0) / Double(pieces) }
    guard start.count == pieces - 1 else { throw call.invalid(11, "must have \(pieces - 1) numbers") }
    var random = SeededRandom(seed: try call.seed(12))
    let objective = Objective { inner in
      try PiecewiseFit(problem, breaks: [low] + inner.map { min(max($0, low), high) } + [high]).error
    }
    let roundsMax = call.has(10) && !call[10].isVoid ? try call.positiveInt(10, default: 1) : nil
    return try naming(call.name) {
      try method.minimum(objective, from: start, bounds: bounds, roundsMax: roundsMax, random: &random).0.point.map {
        min(max($0, low), high)
      }
    }
  }
}
