import WeirAnalytics
import WeirBuiltins
import WeirRuntime
import WeirTables

// Tests, decompositions and models of time series.
extension ScienceCatalog {
  static let timeSeries: [Builtin] = [
    Builtin("adfuller(X, [maxLag], [regression='c'], [autoLag='aic'], [store=false], [regResults=false])") { call in
      try unitRoot(call)
    },
    Builtin("coint(Y0, Y1, [trend='c'], [method='aeg'], [maxLag], [autoLag='aic'])") { call in
      try cointegration(call)
    },
    Builtin(
      "stl(data, period, sWindow, [sDegree], [sJump], [tWindow], [tDegree], [tJump], [lWindow], [lDegree], [lJump], "
        + "[robust], [inner], [outer])"
    ) { call in
      let parts = try SeasonalDecomposition(try series(call, 0), try DecompositionArguments.settings(call))
      let result = try DictionaryObject.model()
      try result.set("trend", .vector(try FixedVector.ofDoubles(parts.trend)))
      try result.set("seasonal", .vector(try FixedVector.ofDoubles(parts.seasonal)))
      try result.set("residuals", .vector(try FixedVector.ofDoubles(parts.residuals)))
      return .dictionary(result)
    },
    Builtin("esd(data, [hybrid=false], [maxAnomalies=0.1], [alpha=0.05])") { call in
      try outliers(call, options: 1) { $0 }
    },
    Builtin("seasonalEsd(data, period, [hybrid=false], [maxAnomalies=0.1], [alpha=0.05])") { call in
      let rows = try call.vector(0).count
      let period = try DecompositionArguments.period(call, rows: rows)
      return try outliers(call, options: 2) { values in
        guard values.count == rows else { throw call.invalid(0, "must not contain a null") }
        let settings = DecompositionArguments.periodic(period, rows: values.count)
        let parts = try SeasonalDecomposition(values, settings)
        return zip(values, parts.seasonal).map { $0 - $1 }
      }
    },
    Builtin("vectorAR(ds, endogColNames, [exog], [trend='c'], [maxLag], [ic])") { call in try autoregression(call) },
    Builtin("manova(X, group)") { call in try multivariateVariance(call) },
  ]

  /// The numbers of a series.
  /// - Throws: `.value` for a null.
  private static func series(_ call: borrowing Call, _ index: Int) throws -> [Double] {
    let values = try numbers(call, index)
    guard !values.contains(where: \.isNull) else { throw call.invalid(index, "must not contain a null") }
    guard !values.isEmpty else { throw call.invalid(index, "must not be empty") }
    return values
  }

  /// A word out of the cases of an enumeration.
  static func word<Choice: RawRepresentable & CaseIterable>(
    _ call: borrowing Call, _ index: Int, default fallback: Choice
  ) throws -> Choice where Choice.RawValue == String {
    guard call.has(index), !call[index].isVoid else { return fallback }
    guard let choice = Choice(rawValue: try call.string(index)) else {
      let words = Choice.allCases.map { "\"\($0.rawValue)\"" }
      throw call.invalid(index, "must be one of \(words.joined(separator: ", "))")
    }
    return choice
  }

  private static func lagsMax(_ call: borrowing Call, _ index: Int) throws -> Int? {
    guard call.has(index), !call[index].isVoid, !call[index].isNull else { return nil }
    let lags = try call.int(index)
    guard lags >= 0 else { throw call.invalid(index, "must not be negative") }
    return lags
  }

  private static func unitRoot(_ call: borrowing Call) throws -> Cell {
    let series = try series(call, 0)
    guard Set(series).count > 1 else { throw call.invalid(0, "must have different elements") }
    let trend = try word(call, 2, default: SeriesTrend.constant)
    let (most, choice) = (try lagsMax(call, 1), try word(call, 3, default: UnitRootTest.LagChoice.akaike))
    let test = try naming(call.name) { try UnitRootTest(series, trend, lagsMax: most, choice) }
    let levels = UnitRootDistribution.criticalValues(trend, series: 1, observations: test.observations)
    let result = try DictionaryObject.model()
    try result.set("adfStat", .double(test.statistic))
    try result.set("pValue", .double(UnitRootDistribution.probability(test.statistic, trend, series: 1)))
    try result.set("usedLag", .int(test.lags))
    try result.set("nobs", .int(test.observations))
    try result.set("criticalValues", .vector(try FixedVector.ofDoubles(levels)))
    if let criterion = test.criterion { try result.set("icBest", .double(criterion)) }
    let hasCriteria = try call.bool(5, default: false)
    if try hasCriteria || call.bool(4, default: false) {
      let regression = try DictionaryObject.model()
      try regression.set("maxLag", .int(test.lagsMax))
      try regression.set("coefficients", .vector(try FixedVector.ofDoubles(test.coefficients)))
      try regression.set("stdErrors", .vector(try FixedVector.ofDoubles(test.standardErrors)))
      if hasCriteria { try regression.set("autoLagResult", .vector(try FixedVector.ofDoubles(test.criteria))) }
      try result.set("resultStore", .dictionary(regression))
    }
    return .dictionary(result)
  }

  private static func cointegration(_ call: borrowing Call) throws -> Cell {
    let first = try series(call, 0)
    let others = try naming(call.name) { try DenseMatrix.withoutNulls(call[1], call.name) }
    guard others.rows == first.count else { throw call.invalid(1, "must have \(first.count) rows, as `Y0`") }
    guard (1..<UnitRootDistribution.seriesMax).contains(others.columns) else {
      throw call.invalid(1, "must have 1 to \(UnitRootDistribution.seriesMax - 1) columns")
    }
    guard try call.string(3, default: "aeg") == "aeg" else { throw call.invalid(3, "must be \"aeg\"") }
    let trend = try word(call, 2, default: SeriesTrend.constant)
    let (most, choice) = (try lagsMax(call, 4), try word(call, 5, default: UnitRootTest.LagChoice.akaike))
    let columns = (0..<others.columns).map { Array(others.column($0)) }
    let test = try naming(call.name) { try CointegrationTest(first, columns, trend, lagsMax: most, choice) }
    let result = try DictionaryObject.model()
    try result.set("tValue", .double(test.statistic.isFinite ? test.statistic : .null))
    try result.set("pValue", .double(test.probability))
    try result.set("criticalValues", .vector(try FixedVector.ofDoubles(test.criticalValues)))
    return .dictionary(result)
  }

  /// - Parameters:
  ///   - options: the index of `hybrid`, which `maxAnomalies` and `alpha` follow.
  ///   - adjusted: what to test instead of the values.
  private static func outliers(
    _ call: borrowing Call, options: Int, _ adjusted: ([Double]) throws -> [Double]
  ) throws -> Cell {
    let all = try numbers(call, 0)
    let rows = all.indices.filter { !all[$0].isNull }
    guard rows.count > 2 else { throw call.invalid(0, "must have at least 3 numbers") }
    let limit = try call.double(options + 1, default: 0.1)
    let isShare = call[options + 1].elementType == .double || call[options + 1].elementType == .float || limit < 1
    guard limit > 0, isShare ? limit < 0.5 : limit < Double(rows.count) / 2 else {
      throw call.invalid(options + 1, "must be a share below 0.5 or a number below half the length of `data`")
    }
    let alpha = try call.double(options + 2, default: 0.05)
    guard alpha > 0 else { throw call.invalid(options + 2, "must be greater than 0") }
    let values = rows.map { all[$0] }
    let found = try StudentizedOutliers.rows(
      try adjusted(values), most: Int(isShare ? limit * Double(rows.count) : limit), significance: alpha,
      isRobust: try call.bool(options, default: false), resolution: 1e-12 * (values.map { abs($0) }.max() ?? 0)
    ).map { rows[$0] }
    let indices = try FixedVector(.int, count: found.count)
    for (place, row) in found.enumerated() { indices.pointer(Int32.self)[place] = Int32(truncatingIfNeeded: row) }
    let anomalies = try FixedVector.ofDoubles(found.map { all[$0] })
    return .table(try Table(names: ["index", "anoms"], columns: [indices, anomalies]))
  }

  /// Series from outside of a model, one per column; nil when the argument is omitted.
  static func factors(_ call: borrowing Call, _ index: Int, rows: Int) throws -> DenseMatrix? {
    guard call.has(index), !call[index].isVoid else { return nil }
    let factors = try DenseMatrix.withoutNulls(call[index], call.name)
    guard factors.rows == rows else {
      throw call.invalid(index, "must have \(rows) rows, as `ds`, got \(factors.rows)")
    }
    return factors
  }

  private static func autoregression(_ call: borrowing Call) throws -> Cell {
    let series = try TrainingData(call, 0).matrix(try call.strings(1))
    guard !series.values.contains(where: \.isNull) else { throw call.invalid(0, "must not contain a null") }
    guard series.rows > 0, series.columns > 0 else { throw call.invalid(0, "must not be empty") }
    let factors = try factors(call, 2, rows: series.rows)
    let hasCriterion = call.has(5) && !call[5].isVoid && !call[5].isNull
    let criterion = hasCriterion ? try word(call, 5, default: VectorAutoregression.Criterion.aic) : nil
    let trend = try word(call, 3, default: SeriesTrend.constant)
    let lags = try lagsMax(call, 4)
    let fit = try naming(call.name) {
      try VectorAutoregression.fitted(series, factors: factors, trend, lagsMax: lags, criterion: criterion)
    }
    let result = try DictionaryObject.model()
    try result.set("params", try fit.coefficients.cell())
    try result.set("kAr", .int(fit.lags))
    try result.set("kTrend", .int(trend.count))
    try result.set("nobs", .int(fit.observations))
    try result.set("sigmaU", try fit.covariance.cell())
    try result.set("sigmaUMle", try fit.likelyCovariance.cell())
    for name in [VectorAutoregression.Criterion.aic, .bic, .hqic, .fpe] {
      let value = fit.criteria[name] ?? .nan
      try result.set(name.rawValue, .double(value.isFinite ? value : .null))
    }
    try result.set("llf", .double(fit.logLikelihood.isFinite ? fit.logLikelihood : .null))
    return .dictionary(result)
  }

  private static func multivariateVariance(_ call: borrowing Call) throws -> Cell {
    let samples = try NumberColumn.matrix(call, 0)
    guard !samples.values.contains(where: \.isNull), call[0].matrix?.values.hasNull != true else {
      throw call.invalid(0, "must not contain a null")
    }
    let labels = try call.vector(1)
    guard labels.count == samples.rows, samples.columns > 0 else {
      throw call.invalid(1, "must have an element for each of the \(samples.rows) rows of `X`")
    }
    let classes = try SampleClasses(labels)
    guard classes.values.count > 1 else { throw call.invalid(1, "must have at least two groups") }
    let test = try naming(call.name) { try GroupVariance(samples, groups: classes.numbers) }
    let result = try DictionaryObject.model()
    try result.set("T", try test.total.cell())
    try result.set("W", try test.within.cell())
    try result.set("B", try test.between.cell())
    try result.set("dfT", .int(test.freedom.total))
    try result.set("dfW", .int(test.freedom.within))
    try result.set("dfB", .int(test.freedom.between))
    try result.set("lambda", .vector(try FixedVector.ofDoubles(test.lambdas)))
    try result.set("chisq", .vector(try FixedVector.ofDoubles(test.chiSquares)))
    try result.set("chisqdf", try Prediction.integers(test.chiSquareFreedoms))
    try result.set("P", .vector(try FixedVector.ofDoubles(test.probabilities)))
    try result.set("eigenval", .vector(try FixedVector.ofDoubles(test.eigenvalues)))
    try result.set("eigenvec", try test.eigenvectors.cell())
    try result.set("canon", try test.canonical.cell())
    try result.set("mdist", .vector(try FixedVector.ofDoubles(test.distances)))
    try result.set("gmdist", try test.groupDistances.cell())
    try result.set("gnames", .vector(classes.values))
    return .dictionary(result)
  }
}

/// The arguments of `stl`.
private enum DecompositionArguments {
  private typealias Smoother = SeasonalDecomposition.Smoother

  static func period(_ call: borrowing Call, rows: Int) throws -> Int {
    let period = try call.int(1)
    guard period > 1 else { throw call.invalid(1, "must be greater than 1") }
    guard rows / 2 >= period else { throw call.invalid(0, "must have at least two periods of \(period) elements") }
    return period
  }

  /// For seasons that are all alike, with little influence of outliers.
  static func periodic(_ period: Int, rows: Int) -> SeasonalDecomposition.Settings {
    SeasonalDecomposition.Settings(
      period: period, seasonal: nil, trend: smoother(window: trendWindow(period, nil)),
      lowPass: smoother(window: period | 1), innerRounds: 1, outerRounds: 15)
  }

  private static func smoother(window: Int, degree: Int = 1) -> Smoother {
    Smoother(window: window, degree: degree, jump: window / 10 + 1)
  }

  /// An odd number of rows: about one and a half seasons, more when few seasons count for one.
  private static func trendWindow(_ period: Int, _ seasonalWindow: Int?) -> Int {
    let share = seasonalWindow.map { 1.5 / Double($0) } ?? 0
    return Int((1.5 * Double(period) / (1 - share)).rounded(.up)) | 1
  }

  static func settings(_ call: borrowing Call) throws -> SeasonalDecomposition.Settings {
    let period = try period(call, rows: try call.vector(0).count)
    var seasonal: Smoother?
    if call[2].stringValue == nil {
      seasonal = try smoother(call, 2, window: nil)
    } else if try call.string(2) != "periodic" {
      throw call.invalid(2, "must be \"periodic\" or an odd number greater than 6")
    }
    let isRobust = try call.bool(11, default: false)
    let outerRounds = try call.int(13, default: isRobust ? 15 : 0)
    guard outerRounds >= 0 else { throw call.invalid(13, "must not be negative") }
    return SeasonalDecomposition.Settings(
      period: period, seasonal: seasonal,
      trend: try smoother(call, 5, window: trendWindow(period, seasonal?.window)),
      lowPass: try smoother(call, 8, window: period | 1),
      innerRounds: try call.positiveInt(12, default: isRobust ? 1 : 2), outerRounds: outerRounds)
  }

  /// The window at `index`, and the degree and the jump behind it.
  /// - Parameter window: the default; nil for that of the seasons, which must be given.
  private static func smoother(_ call: borrowing Call, _ index: Int, window: Int?) throws -> Smoother {
    let rows = try window.map { try call.int(index, default: $0) } ?? call.int(index)
    guard rows % 2 == 1, rows >= (window == nil ? 7 : 1) else {
      throw call.invalid(index, "must be an odd number\(window == nil ? " greater than 6, or \"periodic\"" : "")")
    }
    let degree = try call.int(index + 1, default: 1)
    guard (0...2).contains(degree) else { throw call.invalid(index + 1, "must be 0, 1 or 2") }
    return Smoother(window: rows, degree: degree, jump: try call.positiveInt(index + 2, default: rows / 10 + 1))
  }
}
