import WeirAnalytics
import WeirBuiltins
import WeirRuntime
import WeirTables

// Linear regressions.
extension ScienceCatalog {
  static let regression: [Builtin] = [
    Builtin(
      "ols(Y, X, [intercept=true], [mode=0], [method='default'], [usePinv=true])", wantsArgumentNames: true
    ) { call in
      // The method does not matter: both are equally exact here.
      guard ["default", "svd"].contains(try call.string(4, default: "default")) else {
        throw call.invalid(4, "must be \"default\" or \"svd\"")
      }
      if let rows = call[0].vector?.count, rows <= SmallRegression.rowsMax, Shortcut.groupedEvaluation.isOn,
        let coefficients = try smallRegressions(call, offsets: [0, rows])
      {
        return .vector(coefficients.values)
      }
      let input = try RegressionInput(call, intercept: 2)
      let fit = try LeastSquares(
        input.response, input.factors, hasIntercept: input.hasIntercept,
        requiresUnique: try !call.bool(5, default: true))
      return try RegressionReport.cell(fit, input, mode: try call.int(3, default: 0), call, modeAt: 3)
    }.pure.groupingLists(by: smallRegressions),
    Builtin("wls(Y, X, W, [intercept=true], [mode=0])", wantsArgumentNames: true) { call in
      let input = try RegressionInput(call, intercept: 3)
      let weights = try numbers(call, 2)
      guard weights.count == input.response.count else { throw call.invalid(2, "must be as long as `Y`") }
      guard !weights.contains(where: { $0 < 0 }) else { throw call.invalid(2, "must not be negative") }
      let fit = try LeastSquares(input.response, input.factors, weights: weights, hasIntercept: input.hasIntercept)
      return try RegressionReport.cell(fit, input, mode: try call.int(4, default: 0), call, modeAt: 4)
    },
    Builtin("residual(Y, X, params, [intercept=true])") { call in
      let input = try RegressionInput(call, intercept: 3)
      let coefficients = try numbers(call, 2)
      guard coefficients.count == input.factors.columns + (input.hasIntercept ? 1 : 0) else {
        throw call.invalid(2, "must have a number for each coefficient")
      }
      return .vector(
        try FixedVector.ofDoubles(
          LeastSquares.residuals(input.response, input.factors, coefficients, hasIntercept: input.hasIntercept)))
    },
  ]

  /// Returns the coefficients of `ols` for each range of rows; nil unless the call asks only for those, of few factors.
  private static func smallRegressions(_ call: borrowing Call, offsets: [Int]) throws -> ArrayVector? {
    guard let response = call[0].vector, !call.has(4), !call.has(5), try call.int(3, default: 0) == 0
    else { return nil }
    let factorCount: Int = call[1].tuple?.count ?? call[1].matrix?.columns ?? 1
    guard (1...SmallRegression.factorsMax).contains(factorCount) else { return nil }
    var columns: [Vector] = [response]
    for index in 0..<factorCount {
      guard let column = call[1].tuple?.cell(at: index).vector ?? call[1].matrix?.column(index) ?? call[1].vector else {
        return nil
      }
      columns.append(column)
    }
    guard columns.allSatisfy({ $0.count == offsets.last && ($0.rowType.isNumeric || $0.rowType.isDecimal) }),
      (1..<offsets.count).allSatisfy({ offsets[$0] > offsets[$0 - 1] })
    else { return nil }
    return try SmallRegression.coefficients(
      columns, offsets: offsets, hasIntercept: try call.bool(2, default: true), call.session.host.threads)
  }
}

/// The response and the factors that the functions of regression take, nulls as 0.
struct RegressionInput {
  let response: [Double]
  /// A row per observation.
  private(set) var factors: DenseMatrix
  let hasIntercept: Bool
  /// A name for each coefficient.
  private(set) var names: [String]

  init(_ call: borrowing Call, intercept: Int) throws {
    let response = try ScienceCatalog.numbers(call, 0)
    let (factors, names) = try RegressionInput.factors(call, rows: response.count)
    try self.init(call, response, factors, names: names, intercept: intercept)
  }

  /// - Parameter names: of the factors; nil for numbers.
  init(_ call: borrowing Call, _ response: [Double], _ factors: DenseMatrix, names: [String]?, intercept: Int) throws {
    guard factors.rows == response.count else {
      throw KernelError.shape(
        "\(call.name): `X` must have \(response.count) rows, one per element of `Y`, got \(factors.rows)")
    }
    guard !response.isEmpty, factors.columns > 0 else { throw call.invalid(1, "must not be empty") }
    guard factors.columns <= RegressionInput.factorsMax else {
      throw call.invalid(1, "must have at most \(RegressionInput.factorsMax) factors")
    }
    self.response = response.map { $0.isNull ? 0 : $0 }
    self.factors = DenseMatrix(
      rows: factors.rows, columns: factors.columns, values: factors.values.map { $0.isNull ? 0 : $0 })
    let hasIntercept = try call.bool(intercept, default: true)
    self.hasIntercept = hasIntercept
    // Factors without names are numbered, and then the intercept is number 0.
    self.names =
      names.map { (hasIntercept ? ["intercept"] : []) + $0 }
      ?? (0..<(factors.columns + (hasIntercept ? 1 : 0))).map { "beta\($0)" }
  }

  /// The factor called `name` taken out as the weights of the observations.
  func separating(_ name: String?, _ call: borrowing Call) throws -> (RegressionInput, weights: [Double]?) {
    guard let name else { return (self, nil) }
    guard let place = names.firstIndex(of: name), factors.columns > 1 else {
      throw KernelError(.name, "\(call.name): `X` has no column `\(name)` beside the factors")
    }
    let column = place - (hasIntercept ? 1 : 0)
    var rest = self
    rest.names.remove(at: place)
    let others = (0..<factors.columns).filter { $0 != column }
    rest.factors = DenseMatrix(rows: factors.rows, columns: others.count, values: others.flatMap { factors.column($0) })
    return (rest, Array(factors.column(column)))
  }

  /// More would need a matrix of more than their square.
  private static let factorsMax = 4096

  private static func factors(_ call: borrowing Call, rows: Int) throws -> (DenseMatrix, [String]?) {
    if let table = call[1].table?.snapshot { return (try joined(table.columns, call), table.names) }
    if let tuple = call[1].tuple {
      let columns = try (0..<tuple.count).map { index -> Vector in
        guard let column = tuple.withCell(index, { $0.vector }) else {
          throw call.expected(1, "a vector, a tuple of vectors, a matrix or a table")
        }
        return column
      }
      let names = call.elementNames(1)
      return (try joined(columns, call), names?.count == columns.count ? names : nil)
    }
    let matrix = try DenseMatrix(call[1], call.name)
    guard call[1].matrix != nil else { return (matrix, call.argumentName(1).map { [$0] }) }
    return (matrix.rows != rows && matrix.columns == rows ? matrix.transposed : matrix, nil)
  }

  private static func joined(_ columns: [Vector], _ call: borrowing Call) throws -> DenseMatrix {
    let rows = columns.first?.count ?? 0
    guard columns.allSatisfy({ $0.count == rows }) else {
      throw KernelError.shape("\(call.name): the factors of `X` must be of equal length")
    }
    let values = try columns.map { try DenseMatrix(.vector($0), call.name).values }
    return DenseMatrix(rows: rows, columns: columns.count, values: Array(values.joined()))
  }
}

/// A regression in the form that `mode` asks for.
enum RegressionReport {
  static func cell(
    _ fit: LeastSquares, _ input: RegressionInput, mode: Int, _ call: borrowing Call, modeAt index: Int
  ) throws -> Cell {
    switch mode {
    case 0: return .vector(try FixedVector.ofDoubles(fit.coefficients))
    case 1: return .table(try coefficients(fit, input))
    case 2:
      let result = try DictionaryObject(keyType: .string, valueType: .any, isOrdered: true)
      try result.set(.string("Coefficient"), .table(try coefficients(fit, input)))
      try result.set(.string("Residual"), .vector(try FixedVector.ofDoubles(fit.residuals)))
      try result.set(.string("RegressionStat"), .table(try statistics(fit)))
      try result.set(.string("ANOVA"), .table(try variance(fit)))
      return .dictionary(result)
    default: throw call.invalid(index, "must be 0, 1 or 2, got \(mode)")
    }
  }

  private static func coefficients(_ fit: LeastSquares, _ input: RegressionInput) throws -> Table {
    let columns = try [fit.coefficients, fit.standardErrors, fit.tStatistics, fit.pValues].map(FixedVector.ofDoubles)
    return try Table(
      names: ["factor", "beta", "stdError", "tstat", "pvalue"], columns: [try StringVector(input.names)] + columns)
  }

  private static func statistics(_ fit: LeastSquares) throws -> Table {
    let values = [
      fit.determination, fit.adjustedDetermination, fit.residualMeanSquare.squareRoot(), Double(fit.observations),
    ]
    let items = try StringVector(["R2", "AdjustedR2", "StdError", "Observations"])
    return try Table(names: ["item", "statistics"], columns: [items, try FixedVector.ofDoubles(values)])
  }

  private static func variance(_ fit: LeastSquares) throws -> Table {
    let (freedom, squares) = (fit.freedom, fit.squares)
    let degrees = try Vector.empty(.int, capacity: 3)
    for count in [freedom.regression, freedom.residual, freedom.total] { try degrees.append(.int(count)) }
    let columns = try [
      [squares.regression, squares.residual, squares.total],
      [squares.regression / Double(freedom.regression), fit.residualMeanSquare, .nan],
      [fit.fStatistic, .nan, .nan],
      [fit.significance, .nan, .nan],
    ].map(FixedVector.ofDoubles)
    let names = try StringVector(["Regression", "Residual", "Total"])
    return try Table(names: ["Breakdown", "DF", "SS", "MS", "F", "Significance"], columns: [names, degrees] + columns)
  }
}
