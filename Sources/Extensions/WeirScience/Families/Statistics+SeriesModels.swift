import CKernels
import WeirAnalytics
import WeirBuiltins
import WeirRuntime
import WeirTables

// Models of time series whose parameters have the greatest likelihood.
extension ScienceCatalog {
  static let seriesModels: [Builtin] = [
    Builtin(
      "arima(ds, endogColName, order, [seasonalOrder], [exog], [trend], [enforceStationarity=true], "
        + "[enforceInvertibility=true], [concentrateScale=false], [trendOffset=1], [maxIter=50])"
    ) { call in try arima(call) },
    Builtin(
      "varma(ds, endogColNames, order, [exog], [trend='c'], [errorCovType='unstructured'], [measurementError=false], "
        + "[enforceStationarity=true], [enforceInvertibility=true], [trendOffset=1], [maxIter=50])"
    ) { call in try vectorARMA(call) },
    Builtin("garch(ds, endogColName, order, [maxIter=50])") { call in try garch(call) },
  ]

  /// Numbers that are not negative, as many as `names`.
  private static func orders(_ call: borrowing Call, _ index: Int, _ names: [String], most: Int) throws -> [Int] {
    let values = try numbers(call, index)
    guard values.count == names.count, values.allSatisfy({ $0 >= 0 && $0 <= Double(most) && $0 == $0.rounded() }) else {
      throw call.invalid(index, "must be integers from 0 to \(most): [\(names.joined(separator: ", "))]")
    }
    return values.map { Int($0) }
  }

  private static func listed(_ columns: DenseMatrix?) -> [[Double]] {
    columns.map { columns in (0..<columns.columns).map { Array(columns.column($0)) } } ?? []
  }

  /// Each lag makes the state of a filter larger.
  private static let lagsMax = 50

  private static func requireStationarity(_ call: borrowing Call, _ index: Int) throws {
    guard try call.bool(index, default: true) else {
      throw KernelError.unsupported("\(call.name): models that are not stationary have no exact likelihood")
    }
  }

  /// Criteria for choosing a model; smaller is better.
  private static func setCriteria(
    _ result: DictionaryObject, _ logLikelihood: Double, parameters: Int, observations: Int
  ) throws {
    let (count, rows) = (Double(parameters), Double(observations))
    try result.set("llf", .double(logLikelihood))
    try result.set("aic", .double(2 * count - 2 * logLikelihood))
    try result.set("bic", .double(log(rows) * count - 2 * logLikelihood))
    try result.set("hqic", .double(2 * log(log(rows)) * count - 2 * logLikelihood))
  }

  private static func arima(_ call: borrowing Call) throws -> Cell {
    let series = try TrainingData(call, 0).column(try call.string(1))
    guard !series.contains(where: \.isNull) else { throw call.invalid(0, "must not contain a null") }
    let order = try orders(call, 2, ["p", "d", "q"], most: lagsMax)
    let hasSeasons = call.has(3) && !call[3].isVoid
    let seasonal = hasSeasons ? try orders(call, 3, ["P", "D", "Q", "s"], most: 1000) : [0, 0, 0, 0]
    let isSeasonal = seasonal[..<3].contains { $0 > 0 }
    guard !isSeasonal || seasonal[3] > 1 else { throw call.invalid(3, "must end with a season of at least 2 rows") }
    guard max(seasonal[0], seasonal[2]) * seasonal[3] <= 4 * lagsMax else {
      throw call.invalid(3, "must not reach back more than \(4 * lagsMax) rows")
    }
    try requireStationarity(call, 6)
    let differences = order[1] + seasonal[1]
    let trend = try call.string(5, default: differences > 0 ? "n" : "c")
    guard let powers = ["n": [], "c": [0], "t": [1], "ct": [0, 1]][trend] else {
      throw call.invalid(5, "must be \"n\", \"c\", \"t\" or \"ct\"")
    }
    guard powers.allSatisfy({ $0 >= differences }) else {
      throw call.invalid(5, "must not be \"\(trend)\": differences of the series do not depend on it")
    }
    let offset = Double(try call.int(9, default: 1))
    let factors = try factors(call, 4, rows: series.count)
    let columns = powers.map { power in series.indices.map { power == 0 ? 1 : offset + Double($0) } }
    let roundsMax = try call.positiveInt(10, default: 50)
    let isInvertible = try call.bool(7, default: true)
    let model = try naming(call.name) {
      try ARIMAModel(
        series, factors: columns + listed(factors),
        ARIMAModel.Order(autoregression: order[0], differences: order[1], movingAverage: order[2]),
        seasonal: ARIMAModel.Order(autoregression: seasonal[0], differences: seasonal[1], movingAverage: seasonal[2]),
        period: seasonal[3], isInvertible: isInvertible, roundsMax: roundsMax)
    }
    let result = try DictionaryObject.model()
    let isConcentrated = try call.bool(8, default: false)
    let parameters = model.coefficients + (isConcentrated ? [] : [model.variance])
    try result.set("params", .vector(try FixedVector.ofDoubles(parameters)))
    try setCriteria(
      result, model.logLikelihood, parameters: model.coefficients.count + 1, observations: model.observations)
    return .dictionary(result)
  }

  private static func vectorARMA(_ call: borrowing Call) throws -> Cell {
    let series = try TrainingData(call, 0).matrix(try call.strings(1))
    guard !series.values.contains(where: \.isNull) else { throw call.invalid(0, "must not contain a null") }
    guard (0..<series.columns).allSatisfy({ Set(series.column($0)).count > 1 }) else {
      throw call.invalid(0, "must have columns whose elements differ")
    }
    let order = try orders(call, 2, ["p", "q"], most: lagsMax)
    guard order.contains(where: { $0 > 0 }) else { throw call.invalid(2, "must have a lag") }
    let trend = try word(call, 4, default: SeriesTrend.constant)
    let covariance = try call.string(5, default: "unstructured")
    guard ["unstructured", "diagonal"].contains(covariance) else {
      throw call.invalid(5, "must be \"unstructured\" or \"diagonal\"")
    }
    try requireStationarity(call, 7)
    guard try call.bool(8, default: true) else {
      throw KernelError.unsupported("varma: of equally likely models, only the invertible one is found")
    }
    let offset = Double(try call.int(9, default: 1))
    let trends = (0..<trend.count).map { power in
      (0..<series.rows).map { row in (0..<power).reduce(1.0) { product, _ in product * (offset + Double(row)) } }
    }
    let factors = try factors(call, 3, rows: series.rows)
    let terms = VectorARMAModel.Terms(
      autoregression: order[0], movingAverage: order[1], trend: trends,
      factors: listed(factors),
      isDiagonal: covariance == "diagonal", hasMeasurementErrors: try call.bool(6, default: false))
    let roundsMax = try call.positiveInt(10, default: 50)
    let model = try naming(call.name) { try VectorARMAModel(series, terms, roundsMax: roundsMax) }
    let result = try DictionaryObject.model()
    try result.set("params", .vector(try FixedVector.ofDoubles(model.parameters)))
    try result.set("kAr", .int(order[0]))
    try result.set("kMa", .int(order[1]))
    try result.set("kTrend", .int(trend.count))
    try result.set("nobs", .int(series.rows))
    try setCriteria(result, model.logLikelihood, parameters: model.parameters.count, observations: series.rows)
    return .dictionary(result)
  }

  // MARK: GARCH

  private static func garch(_ call: borrowing Call) throws -> Cell {
    let series = try TrainingData(call, 0).column(try call.string(1))
    guard !series.contains(where: \.isNull) else { throw call.invalid(0, "must not contain a null") }
    let order = try orders(call, 2, ["p", "q"], most: lagsMax)
    guard order.allSatisfy({ $0 > 0 }) else { throw call.invalid(2, "must have two numbers greater than 0") }
    guard series.count > 2 + 2 * (order[0] + order[1]), Set(series).count > 1 else {
      throw call.invalid(0, "must have more rows for a model of this order, with different elements")
    }
    let roundsMax = try call.positiveInt(3, default: 50)
    let (model, rounds) = try GARCHModel.fitted(
      series, deviations: order[1], variances: order[0], roundsMax: roundsMax)
    let (logLikelihood, observations) = (model.logLikelihood(series), series.count - model.lagsMax)
    let parameters = Double(2 + order[0] + order[1])
    let result = try DictionaryObject.model()
    try result.set("volConstant", .double(model.constant))
    try result.set("returnsConstant", .double(model.mean))
    try result.set("archTerm", .vector(try FixedVector.ofDoubles(model.deviations)))
    try result.set("garchTerm", .vector(try FixedVector.ofDoubles(model.variances)))
    try result.set("iterations", .int(rounds))
    try result.set("aic", .double(2 * parameters - 2 * logLikelihood))
    try result.set("bic", .double(log(Double(observations)) * parameters - 2 * logLikelihood))
    try result.set("nobs", .int(observations))
    let details = try DictionaryObject.model()
    try details.set("order", try Prediction.integers(order))
    try details.set("endog", try DenseMatrix(rows: series.count, columns: 1, values: series).cell())
    try details.set(
      "coefficients",
      .vector(try FixedVector.ofDoubles([model.constant, model.mean] + model.deviations + model.variances)))
    try result.set("model", .dictionary(details))
    try result.set("modelName", .string("GARCH"))
    try result.set("predict", .function(variancePredictor))
    return .dictionary(result)
  }

  private static let variancePredictor = BuiltinFunction(
    Builtin("garchPredict(model, steps)") { call in
      guard let details = try call.dictionary(0).member("model").dictionary else {
        throw call.expected(0, "a model that `garch` made")
      }
      let steps = try call.positiveInt(1, default: 1)
      guard steps <= 10_000_000 else { throw call.invalid(1, "must be at most 10000000") }
      let (order, coefficients) = (try details.numbers("order"), try details.numbers("coefficients"))
      let series = try details.numbers("endog")
      guard order.count == 2, Double(coefficients.count) == 2 + order[0] + order[1], series.count >= coefficients.count
      else { throw call.invalid(0, "is damaged") }
      let model = GARCHModel(
        mean: coefficients[1], constant: coefficients[0],
        deviations: Array(coefficients[2...].prefix(Int(order[1]))),
        variances: Array(coefficients.suffix(Int(order[0]))))
      return .vector(try FixedVector.ofDoubles(try model.forecast(series, steps: steps)))
    })
}
