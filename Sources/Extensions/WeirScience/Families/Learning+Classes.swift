import WeirAnalytics
import WeirBuiltins
import WeirRuntime
import WeirTables

// Classes by the neighbours of a sample, or by probabilities.
extension ScienceCatalog {
  static let classifiers: [Builtin] = [
    Builtin("knn(Y, X, type, nNeighbor, [power=2])") { call in
      let (labels, rows) = (try call.vector(0), try SampleArguments.withoutNulls(call, 1))
      guard labels.count == rows.rows else {
        throw call.invalid(0, "must have \(rows.rows) elements, one per row of `X`")
      }
      let type = try call.string(2)
      guard ["classifier", "regressor"].contains(type) else {
        throw call.invalid(2, "must be \"regressor\" or \"classifier\"")
      }
      let count = try call.positiveInt(3, default: 1)
      guard count <= rows.rows else { throw call.invalid(3, "must be at most the number of rows, \(rows.rows)") }
      if type == "regressor" {
        try SampleArguments.requireNumbers(call, 0, try NumberColumn.values(labels, "Y", call.name))
      }
      let parts = AnyVector(capacity: 2)
      parts.push(try rows.cell())
      parts.push(.vector(labels.sharingHeader()))
      let model = try DictionaryObject.model()
      try model.set("nNeighbor", .int(count))
      try model.set("model", .vector(parts))
      try model.set("power", .int(try call.positiveInt(4, default: 2)))
      try model.set("type", .string(type))
      return try model.finish(.nearestNeighbours)
    },
    Builtin("gaussianNB(Y, X, [varSmoothing=1e-9])") { call in
      let (classes, rows) = try BayesArguments.samples(call)
      let smoothing = try call.double(2, default: 1e-9, atLeast: 0)
      let bayes = NaiveBayes(gaussian: rows, classes.numbers, classCount: classes.values.count, smoothing: smoothing)
      return try BayesArguments.model(classes, bayes, smoothing).finish(.gaussianBayes)
    },
    Builtin("multinomialNB(Y, X, [varSmoothing=1.0])") { call in
      let (classes, rows) = try BayesArguments.samples(call)
      guard rows.values.allSatisfy({ $0 >= 0 }) else { throw call.invalid(1, "must not have negative numbers") }
      let smoothing = try call.double(2, default: 1, atLeast: 0)
      let bayes = NaiveBayes(multinomial: rows, classes.numbers, classCount: classes.values.count, smoothing: smoothing)
      return try BayesArguments.model(classes, bayes, smoothing).finish(.multinomialBayes)
    },
    Builtin(
      "logisticRegression(ds, yColName, xColNames, [intercept=true], [initTheta], [tolerance=1e-3], [maxIter=500], "
        + "[regularizationCoeff=1.0], [numClasses=2])"
    ) { call in try LogisticArguments.model(call) },
  ]
}

private enum BayesArguments {
  static func samples(_ call: borrowing Call) throws -> (SampleClasses, DenseMatrix) {
    let (labels, rows) = (try call.vector(0), try SampleArguments.withoutNulls(call, 1))
    guard labels.count == rows.rows else {
      throw call.invalid(0, "must have \(rows.rows) elements, one per row of `X`")
    }
    return (try SampleClasses(labels), rows)
  }

  static func model(_ classes: SampleClasses, _ bayes: NaiveBayes, _ smoothing: Double) throws -> DictionaryObject {
    let parts = AnyVector(capacity: 4)
    parts.push(.vector(classes.values))
    parts.push(.vector(try FixedVector.ofDoubles(bayes.priors)))
    parts.push(try bayes.first.cell())
    if let second = bayes.second { parts.push(try second.cell()) }
    let model = try DictionaryObject.model()
    try model.set("model", .vector(parts))
    try model.set("varSmoothing", .double(smoothing))
    return model
  }
}

private enum LogisticArguments {
  static func model(_ call: borrowing Call) throws -> Cell {
    let names = try call.strings(2)
    let classCount = try call.int(8, default: 2)
    guard (2...(1 << 16)).contains(classCount) else { throw call.invalid(8, "must be 2 to 65536") }
    let data = try TrainingData(call, 0)
    let (classes, factors) = (try data.column(try call.string(1)), try data.matrix(names))
    try SampleArguments.requireNumbers(call, 0, factors.values)
    guard classes.allSatisfy({ $0 == $0.rounded() && $0 >= 0 && $0 < Double(classCount) }) else {
      throw call.invalid(1, "must name a column of classes from 0 to \(classCount - 1)")
    }
    let hasIntercept = try call.bool(3, default: true)
    let start =
      try call.has(4) && !call[4].isVoid
      ? ScienceCatalog.numbers(call, 4) : Array(repeating: 0, count: names.count + (hasIntercept ? 1 : 0))
    guard start.count == names.count + (hasIntercept ? 1 : 0) else {
      throw call.invalid(4, "must have a number for each coefficient")
    }
    let tolerance = try call.double(5, default: 1e-3, atLeast: 0)
    let (roundsMax, penalty) = (try call.positiveInt(6, default: 500), try call.double(7, default: 1, atLeast: 0))
    // Two classes need one regression, more of them one each.
    let fits = try (classCount == 2 ? [1] : Array(0..<classCount)).map { own in
      try LogisticRegression(
        classes.map { $0 == Double(own) ? 1 : 0 }, factors, hasIntercept: hasIntercept, coefficients: start,
        penalty: penalty, tolerance: tolerance, roundsMax: roundsMax)
    }
    let model = try DictionaryObject.model()
    try model.set("tolerance", .double(tolerance))
    try model.set("xColNames", .vector(try StringVector(names)))
    try model.set("intercept", .bool(hasIntercept))
    try model.set("numClasses", .int(classCount))
    let coefficients = DenseMatrix(rows: start.count, columns: fits.count, values: fits.flatMap(\.coefficients))
    try model.set(
      "coefficients",
      fits.count == 1 ? .vector(try FixedVector.ofDoubles(coefficients.values)) : try coefficients.transposed.cell())
    try model.set("iterations", try Prediction.integers(fits.map(\.rounds)))
    // The product gives the negative log-likelihood under this name.
    try model.set("logLikelihood", .vector(try FixedVector.ofDoubles(fits.map { -$0.logLikelihood })))
    return try model.finish(.logisticRegression)
  }
}
