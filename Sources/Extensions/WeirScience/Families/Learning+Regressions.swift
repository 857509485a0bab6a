import WeirAnalytics
import WeirBuiltins
import WeirRuntime
import WeirTables

// Regressions of the columns of tables and data sources.
extension ScienceCatalog {
  static let otherRegressions: [Builtin] = [
    Builtin("olsEx(ds, Y, X, [intercept=true], [mode=0])") { call in
      let data = try TrainingData(call, 0)
      let input = try RegressionInput(
        call, try data.column(try call.string(1)), try data.matrix(try call.strings(2)), names: try call.strings(2),
        intercept: 3)
      let fit = try LeastSquares(input.response, input.factors, hasIntercept: input.hasIntercept)
      return try RegressionReport.cell(fit, input, mode: try call.int(4, default: 0), call, modeAt: 4)
    },
    Builtin("glm(ds, yColName, xColNames, [family='gaussian'], [link], [tolerance=1e-6], [maxIter=100])") { call in
      try GeneralizedArguments.model(call)
    },
    Builtin(
      "kernelRidge(ds, yColName, xColNames, [alpha=1.0], [kernel='linear'], [gamma=0], [degree=3], [coef0=1], "
        + "[swColName])"
    ) { call in try KernelArguments.model(call) },
  ]
}

private enum GeneralizedArguments {
  static func model(_ call: borrowing Call) throws -> Cell {
    let names = try call.strings(2)
    let families = GeneralizedRegression.Family.allCases.map(\.rawValue).joined(separator: ", ")
    guard let family = GeneralizedRegression.Family(rawValue: try call.string(3, default: "gaussian")) else {
      throw call.invalid(3, "must be one of \(families)")
    }
    guard let link = GeneralizedRegression.Link(rawValue: try call.string(4, default: family.links[0].rawValue)),
      family.links.contains(link)
    else {
      throw call.invalid(4, "must be \(family.links.map(\.rawValue).joined(separator: ", ")) for \(family.rawValue)")
    }
    let data = try TrainingData(call, 0)
    let (response, factors) = (try data.column(try call.string(1)), try data.matrix(names))
    try SampleArguments.requireNumbers(call, 0, factors.values)
    guard response.allSatisfy({ !$0.isNull && family.accepts($0) }) else {
      throw call.invalid(1, "names a column with values that \(family.rawValue) does not have")
    }
    let tolerance = try call.double(5, default: 1e-6, atLeast: 0)
    let fit = try naming(call.name) {
      try GeneralizedRegression(
        response, factors, family, link, tolerance: tolerance, roundsMax: try call.positiveInt(6, default: 100))
    }
    let columns = try [fit.coefficients, fit.standardErrors, fit.statistics, fit.pValues].map(FixedVector.ofDoubles)
    let model = try DictionaryObject.model()
    try model.set("coefficients", .table(try Table(names: ["beta", "stdError", "tstat", "pvalue"], columns: columns)))
    try model.set("link", .string(link.rawValue))
    try model.set("tolerance", .double(tolerance))
    try model.set("family", .string(family.rawValue))
    try model.set("xColNames", .vector(try StringVector(names)))
    try model.set("residualDeviance", .double(fit.deviance))
    try model.set("iterations", .int(fit.rounds))
    try model.set("dispersion", .double(fit.dispersion))
    return try model.finish(.generalizedRegression)
  }
}

/// The arguments of `kernelRidge`, which its models keep.
enum KernelArguments {
  /// - Parameter numbers: `gamma`, `degree` and `coef0`.
  static func settings(_ name: String, _ numbers: [Double]) throws -> KernelRegression.Settings {
    guard let kernel = KernelRegression.Kernel(rawValue: name) else {
      throw KernelError.value("kernelRidge: there is no kernel \"\(name)\"")
    }
    return KernelRegression.Settings(kernel: kernel, gamma: numbers[0], degree: numbers[1], constant: numbers[2])
  }

  static func model(_ call: borrowing Call) throws -> Cell {
    let names = try call.strings(2)
    guard !names.isEmpty else { throw call.invalid(2, "must name a column") }
    let data = try TrainingData(call, 0)
    let (response, factors) = (try data.column(try call.string(1)), try data.matrix(names))
    try SampleArguments.requireNumbers(call, 0, response + factors.values)
    let alpha = try call.double(3, default: 1, atLeast: 0)
    let name = try call.string(4, default: "linear")
    let gamma = try call.double(5, default: 0, atLeast: 0)
    let numbers = [
      gamma == 0 ? 1 / Double(names.count) : gamma, try call.double(6, default: 3), try call.double(7, default: 1),
    ]
    let weights = call.has(8) && !call[8].isVoid ? try data.column(try call.string(8)) : nil
    guard weights?.allSatisfy({ $0 >= 0 }) ?? true else {
      throw call.invalid(8, "must name a column without nulls and negative numbers")
    }
    let coefficients = try naming(call.name) {
      try KernelRegression.coefficients(response, factors, weights: weights, alpha: alpha, try settings(name, numbers))
    }
    let model = try DictionaryObject.model()
    try model.set("coefficients", try DenseMatrix(rows: coefficients.count, columns: 1, values: coefficients).cell())
    try model.set("xColNames", .vector(try StringVector(names)))
    try model.set("xFit", try factors.cell())
    try model.set("alpha", .double(alpha))
    try model.set("kernel", .string(name))
    for (name, value) in zip(["gamma", "degree", "coef0"], numbers) { try model.set(name, .double(value)) }
    return try model.finish(.kernelRidge)
  }
}
