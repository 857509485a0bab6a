import WeirAnalytics
import WeirBuiltins
import WeirHost
import WeirRuntime
import WeirTables

/// The arguments of functions that minimize a function of a script, and their answers.
struct Minimization {
  let function: Function
  let start: [Double]
  private let session: SessionContext
  private let name: String

  init(_ call: borrowing Call) throws {
    function = try call.function(0)
    start = try ScienceCatalog.optimizationVector(call, 1)
    (session, name) = (call.session, call.name)
  }

  static let defaultStep = 1.4901161193847656e-8

  static func objective(
    _ function: Function, _ session: SessionContext, _ name: String, gradient: Function? = nil,
    step: Double = defaultStep
  ) -> Objective {
    let slopes = gradient.map { gradient in { point in try numbers(gradient, session, name, point) } }
    return Objective(step: step, gradient: slopes) { point in
      let result = try FunctionCall.apply(function, session, .vector(try FixedVector.ofDoubles(point)))
      // A vector or a matrix of one number is what products of vectors give.
      if let values = result.vector ?? result.matrix?.values, values.count == 1 {
        return try values.cell(at: 0).asDouble()
      }
      guard result.isScalar, result.elementType.isNumeric || result.isVoid else {
        throw KernelError.type("\(name): `\(function.name)` must give a number, got \(ValueDescription.short(result))")
      }
      return try result.asDouble()
    }
  }

  func objective(gradient: Function? = nil, step: Double = defaultStep) -> Objective {
    Minimization.objective(function, session, name, gradient: gradient, step: step)
  }

  /// The value of a script function at a point, as numbers.
  static func numbers(
    _ function: Function, _ session: SessionContext, _ name: String, _ point: [Double]
  ) throws
    -> [Double]
  {
    let result = try FunctionCall.apply(function, session, .vector(try FixedVector.ofDoubles(point)))
    return result.isScalar ? [try result.asDouble()] : try DenseMatrix(result, name).values
  }

  static func function(_ call: borrowing Call, _ index: Int) throws -> Function? {
    call.has(index) && !call[index].isVoid ? try call.function(index) : nil
  }

  /// A matrix of two columns, the least and the greatest value of each variable; NULL is no bound.
  static func bounds(_ call: borrowing Call, _ index: Int, count: Int?) throws -> [ClosedRange<Double>] {
    guard call.has(index), !call[index].isVoid else {
      return Array(repeating: -.infinity ... .infinity, count: count ?? 0)
    }
    guard let matrix = call[index].matrix, matrix.columns == 2, count == nil || matrix.rows == count else {
      throw call.invalid(index, "must be a matrix of two columns and a row for each variable")
    }
    let values = try ElementMath.doubles(matrix.values, call.name)
    let numbers = Array(UnsafeBufferPointer(start: values.pointer(Double.self), count: values.count))
    return try (0..<matrix.rows).map { row in
      let (low, high) = (
        numbers[row].isNull ? -.infinity : numbers[row],
        numbers[matrix.rows + row].isNull ? .infinity : numbers[matrix.rows + row]
      )
      guard low <= high else { throw call.invalid(index, "must have no lower bound above its upper bound") }
      return low...high
    }
  }

  /// A number of rounds or calls.
  static func limit(_ call: borrowing Call, _ index: Int, default fallback: Int) throws -> Int {
    let limit = try call.int(index, default: fallback)
    guard limit >= 0 else { throw call.invalid(index, "must not be negative") }
    return limit
  }
}

/// Minima as the dictionaries that their functions answer with.
enum MinimumReport {
  static func answer(_ minimum: Minimum) throws -> DictionaryObject {
    let result = try DictionaryObject(keyType: .string, valueType: .any, isOrdered: true)
    try result.set("xopt", .vector(try FixedVector.ofDoubles(minimum.point)))
    try result.set("fopt", .double(minimum.value))
    return result
  }

  static func addCounts(_ result: DictionaryObject, _ found: Minimum, _ objective: Objective) throws {
    try result.set("iterations", .int(found.rounds))
    try result.set("fcalls", .int(objective.calls))
    try result.set("gcalls", .int(objective.gradientCalls))
    try result.set("warnFlag", .int(found.end.rawValue))
  }

  static func simplex(_ found: Minimum, _ objective: Objective, callsMax: Int) throws -> DictionaryObject {
    let result = try answer(found)
    try result.set("iterations", .int(found.rounds))
    try result.set("fcalls", .int(objective.calls))
    try result.set("warnFlag", .int(found.end == .converged ? 0 : objective.calls >= callsMax ? 1 : 2))
    return result
  }

  static func quasiNewton(_ found: Minimum, _ objective: Objective) throws -> DictionaryObject {
    let result = try answer(found)
    try result.set("gopt", .vector(try FixedVector.ofDoubles(found.slopes)))
    if let inverse = found.inverseHessian { try result.set("Hinv", try inverse.cell()) }
    try addCounts(result, found, objective)
    return result
  }

  static func bounded(_ found: Minimum, _ objective: Objective) throws -> DictionaryObject {
    let result = try answer(found)
    try result.set("gopt", .vector(try FixedVector.ofDoubles(found.slopes)))
    try result.set("iterations", .int(found.rounds))
    try result.set("fcalls", .int(objective.calls))
    try result.set("warnFlag", .int(found.end.rawValue))
    return result
  }

  static func sequential(_ found: Minimum) throws -> DictionaryObject {
    let result = try answer(found)
    try result.set("iterations", .int(found.rounds))
    try result.set("mode", .int(found.end == .converged ? 0 : 9))
    return result
  }

  static func evolution(_ found: Minimum, _ objective: Objective) throws -> DictionaryObject {
    let result = try answer(found)
    try result.set("iterations", .int(found.rounds))
    try result.set("fcalls", .int(objective.calls))
    try result.set("converged", .bool(found.end == .converged))
    return result
  }
}

/// A way to minimize, as functions that fit a curve name it.
enum MinimumMethod: String {
  case nm, bfgs, lbfgs, slsqp, de

  /// - Parameter roundsMax: nil for the default of the method.
  func minimum(
    _ objective: Objective, from start: [Double], bounds: [ClosedRange<Double>], roundsMax: Int?,
    random: inout SeededRandom
  ) throws -> (Minimum, DictionaryObject) {
    switch self {
    case .nm:
      let limit = start.count * 200
      let found = try SimplexSearch.minimum(
        objective, from: start, pointTolerance: 1e-4, valueTolerance: 1e-4, roundsMax: roundsMax ?? limit,
        callsMax: limit)
      return (found, try MinimumReport.simplex(found, objective, callsMax: limit))
    case .bfgs:
      let found = try QuasiNewton.minimum(
        objective, from: start, QuasiNewton.Settings(roundsMax: roundsMax ?? start.count * 200))
      return (found, try MinimumReport.quasiNewton(found, objective))
    case .lbfgs:
      let found = try QuasiNewton.minimum(
        objective, from: start, bounds: bounds, valueTolerance: 1e7 * .ulpOfOne, callsMax: 15_000,
        QuasiNewton.Settings(roundsMax: roundsMax ?? 15_000))
      return (found, try MinimumReport.bounded(found, objective))
    case .slsqp:
      let found = try SequentialProgram.minimum(
        objective, from: start, [], bounds: bounds, tolerance: 1e-6, step: Minimization.defaultStep,
        roundsMax: roundsMax ?? 100)
      return (found, try MinimumReport.sequential(found))
    case .de:
      guard bounds.allSatisfy({ $0.lowerBound.isFinite && $0.upperBound.isFinite }) else {
        throw KernelError.value("the method \"de\" needs `bounds` for each number")
      }
      var settings = DifferentialEvolution.Settings()
      settings.roundsMax = roundsMax ?? settings.roundsMax
      let found = try DifferentialEvolution.polished(
        objective, bounds: bounds, start: nil, settings, &random, polishes: true)
      return (found, try MinimumReport.evolution(found, objective))
    }
  }
}
