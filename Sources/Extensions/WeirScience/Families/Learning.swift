import WeirAnalytics
import WeirBuiltins
import WeirHost
import WeirLog
import WeirRuntime
import WeirTables

// Models that are made of samples.
extension ScienceCatalog {
  static let learning: [Builtin] =
    models + clusters + trees + penalizedRegressions + classifiers + otherRegressions + curves

  private static let models: [Builtin] = [
    Builtin("saveModel(model, location)") { call in
      let text = try ModelFile.text(try call.dictionary(0), call)
      let path = try call.string(1)
      try naming(call.name) { try call.session.dataFile(path).write(Array(text.utf8)) }
      return .bool(true)
    },
    Builtin("loadModel(file)") { call in
      let path = try call.string(0)
      return try naming(call.name) {
        let source: DataFile = try call.session.dataFile(path)
        let file = try source.map()
        return try ModelFile.model(String(decoding: file.bytes, as: UTF8.self), source.path)
      }
    },
  ]

  private static let clusters: [Builtin] = [
    Builtin("kmeans(X, k, [maxIter=300], [randomSeed], [init='random'])") { call in
      let points = try SampleArguments.withoutNulls(call, 0)
      let count = try call.positiveInt(1, default: 0)
      guard count <= points.rows else { throw call.invalid(1, "must be at most the number of rows, \(points.rows)") }
      let result = try KMeans(
        points, centers: try SampleArguments.centers(call, points, count),
        roundsMax: try call.positiveInt(2, default: 300))
      let model = try DictionaryObject.model()
      try model.set("centers", try result.centers.cell())
      try model.set("labels", try Prediction.integers(result.labels.map { $0 + 1 }))
      try model.set("model", try result.centers.cell())
      return try model.finish(.kMeans)
    },
    Builtin("pca(ds, [colNames], [k], [normalize=false], [maxIter], [svdSolver='auto'], [randomState])") { call in
      let data = try TrainingData(call, 0)
      let samples = try data.matrix(call.has(1) && !call[1].isVoid ? try call.strings(1) : data.names)
      try SampleArguments.requireNumbers(call, 0, samples.values)
      let count = try call.positiveInt(2, default: samples.columns)
      guard count <= samples.columns, samples.rows > 0 else {
        throw call.invalid(2, "must be at most the number of columns, \(samples.columns)")
      }
      guard ["auto", "full", "randomized"].contains(try call.string(5, default: "auto")) else {
        throw call.invalid(5, "must be \"full\", \"randomized\" or \"auto\"")
      }
      try DenseMatrix.checkRoom(samples.columns, samples.columns, copies: 3)
      let found = PrincipalComponents(samples, count: count, isNormalized: try call.bool(3, default: false))
      let result = try DictionaryObject.model()
      try result.set("components", try found.components.cell())
      try result.set("explainedVarianceRatio", .vector(try FixedVector.ofDoubles(found.varianceRatios)))
      try result.set("singularValues", .vector(try FixedVector.ofDoubles(found.singularValues)))
      return .dictionary(result)
    },
    Builtin("gram(ds, [colNames], [subMean=true], [normalize=false])") { call in
      let data = try TrainingData(call, 0)
      let samples = try data.matrix(call.has(1) && !call[1].isVoid ? try call.strings(1) : data.names)
      try SampleArguments.requireNumbers(call, 0, samples.values)
      let columns = PrincipalComponents.centred(
        samples, removesMean: try call.bool(2, default: true), isNormalized: try call.bool(3, default: false))
      try DenseMatrix.checkRoom(columns.columns, columns.columns)
      return try columns.transposed.multiplied(by: columns).cell()
    },
    Builtin("gmm(X, k, [maxIter=300], [tolerance=1e-4], [randomSeed], [mean], [sigma])") { call in
      try MixtureArguments.fit(call)
    },
  ]
}

/// Samples as arguments.
enum SampleArguments {
  static func requireNumbers(_ call: borrowing Call, _ index: Int, _ values: [Double]) throws {
    guard !values.isEmpty else { throw call.invalid(index, "must not be empty") }
    guard values.allSatisfy({ !$0.isNull && $0.isFinite }) else { throw call.invalid(index, "must not have nulls") }
  }

  static func withoutNulls(_ call: borrowing Call, _ index: Int) throws -> DenseMatrix {
    let samples = try NumberColumn.matrix(call, index)
    try requireNumbers(call, index, samples.values)
    try refuseNulls(call, index)
    return samples
  }

  /// Refuses the nulls of a matrix or vector of samples, which `DenseMatrix` would read as 0.
  static func refuseNulls(_ call: borrowing Call, _ index: Int) throws {
    guard (call[index].matrix?.values ?? call[index].vector)?.hasNull == true else { return }
    try call.refuse(.nullSamples, "\(call.name): the samples have nulls", spelling: "remove these rows, or use `nullFill`")
  }

  /// The centers that `kmeans` begins with.
  static func centers(_ call: borrowing Call, _ points: DenseMatrix, _ count: Int) throws -> DenseMatrix {
    var random = SeededRandom(seed: try call.seed(3))
    guard call.has(4), !call[4].isVoid else { return KMeans.randomCenters(points, count: count, &random) }
    if call[4].matrix != nil || call[4].vector != nil {
      let centers = try DenseMatrix.withoutNulls(call[4], call.name)
      guard centers.rows == count, centers.columns == points.columns else {
        throw call.invalid(4, "must have \(count) rows and \(points.columns) columns")
      }
      return centers
    }
    switch try call.string(4) {
    case "random": return KMeans.randomCenters(points, count: count, &random)
    case "k-means++", "kmeans++": return KMeans.spreadCenters(points, count: count, &random)
    default: throw call.invalid(4, "must be \"random\", \"k-means++\" or a matrix")
    }
  }
}

private enum MixtureArguments {
  static func fit(_ call: borrowing Call) throws -> Cell {
    let given = try SampleArguments.withoutNulls(call, 0)
    // A vector has one number per sample.
    let isPlain = call[0].matrix == nil && call[0].table == nil
    let samples = call[0].matrix == nil ? given.transposed : given
    let count = try call.positiveInt(1, default: 0)
    guard count <= samples.columns else {
      throw call.invalid(1, "must be at most the number of samples, \(samples.columns)")
    }
    let result = try naming(call.name) {
      try GaussianMixture(
        samples, means: try means(call, samples, count), covariances: try covariances(call, samples.rows, count),
        roundsMax: try call.positiveInt(2, default: 300),
        tolerance: try call.double(3, default: 1e-4, atLeast: 0))
    }
    let model = try DictionaryObject.model()
    try model.set("modelName", .string("Gaussian Mixture Model"))
    try model.set("prior", .vector(try FixedVector.ofDoubles(result.shares)))
    try model.set("mean", isPlain ? .vector(try FixedVector.ofDoubles(result.means.values)) : try result.means.cell())
    guard !isPlain else {
      try model.set("sigma", .vector(try FixedVector.ofDoubles(result.covariances.map { $0[0, 0] })))
      return .dictionary(model)
    }
    let matrices = AnyVector(capacity: count)
    for covariance in result.covariances { matrices.push(try covariance.cell()) }
    try model.set("sigma", .vector(matrices))
    return .dictionary(model)
  }

  /// A column per distribution.
  private static func means(_ call: borrowing Call, _ samples: DenseMatrix, _ count: Int) throws -> DenseMatrix {
    guard call.has(5), !call[5].isVoid else {
      var random = SeededRandom(seed: try call.seed(4))
      return KMeans.randomCenters(samples.transposed, count: count, &random).transposed
    }
    let given = try DenseMatrix.withoutNulls(call[5], call.name)
    let means = samples.rows == 1 && given.columns == 1 ? given.transposed : given
    guard means.rows == samples.rows, means.columns == count else {
      throw call.invalid(5, "must have \(samples.rows) rows and \(count) columns")
    }
    return means
  }

  private static func covariances(_ call: borrowing Call, _ size: Int, _ count: Int) throws -> [DenseMatrix] {
    try DenseMatrix.checkRoom(size * count, size)
    guard call.has(6), !call[6].isVoid else { return Array(repeating: .identity(size), count: count) }
    let given = try call.vector(6)
    guard given.count == count else { throw call.invalid(6, "must have \(count) elements") }
    return try (0..<count).map { index in
      let element = given.cell(at: index)
      let matrix =
        element.isScalar
        ? DenseMatrix(rows: 1, columns: 1, values: [try element.asDouble()])
        : try DenseMatrix.withoutNulls(element, call.name)
      guard matrix.rows == size, matrix.isSquare else {
        throw call.invalid(6, "must have matrices of \(size) rows and columns")
      }
      return matrix
    }
  }
}

/// Models in files: JSON that keeps every type, without the model's function.
private enum ModelFile {
  static func text(_ model: DictionaryObject, _ call: borrowing Call) throws -> String {
    guard let name = try model.value(.string("modelName"))?.stringValue, ModelKind(rawValue: name) != nil else {
      throw call.expected(0, "a model, such as `randomForestRegressor` makes")
    }
    let plain = try DictionaryObject.model()
    let keys = try model.keys
    for index in 0..<keys.count where keys.text(at: index) != "predict" {
      try plain.set(keys.cell(at: index), try model.member(keys.text(at: index)))
    }
    return try naming(call.name) {
      try TypedJSON(elementsMax: .max, rowsMax: .max).text(.dictionary(plain), name: "model")
    }
  }

  static func model(_ text: String, _ path: String) throws -> Cell {
    // This version writes no mark. A later one begins the file with it.
    try ("weirmdl1" as FormatMark).matches(text.utf8, in: path)
    let value: Cell
    do { value = try TypedJSON.value(try JSONParser.document(text)) } catch let error as KernelError {
      throw KernelError(.value, "'\(path)' holds no model: \(error.text)", cause: error.cause)
    }
    guard let loaded = value.dictionary, let name = try loaded.value(.string("modelName"))?.stringValue else {
      throw KernelError.value("'\(path)' holds no model")
    }
    guard let kind = ModelKind(rawValue: name) else { throw FilePlace(path).newer("the unknown model `\(name)`") }
    let model = try DictionaryObject.model()
    let keys = try loaded.keys
    for index in 0..<keys.count { try model.set(keys.cell(at: index), try loaded.member(keys.text(at: index))) }
    return try model.finish(kind)
  }
}
