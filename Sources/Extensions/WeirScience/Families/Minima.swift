import WeirAnalytics
import WeirBuiltins
import WeirHost
import WeirRuntime
import WeirTables

// The least value of a function that a script defines.
extension ScienceCatalog {
  static let minima: [Builtin] = [
    Builtin("fmin(func, X0, [xtol=0.0001], [ftol=0.0001], [maxIter], [maxFun])") { call in
      let task = try Minimization(call)
      let objective = task.objective()
      let (roundsMax, callsMax) = (
        try Minimization.limit(call, 4, default: task.start.count * 200),
        try Minimization.limit(call, 5, default: task.start.count * 200)
      )
      let found = try SimplexSearch.minimum(
        objective, from: task.start, pointTolerance: try call.double(2, default: 1e-4, atLeast: 0),
        valueTolerance: try call.double(3, default: 1e-4, atLeast: 0),
        roundsMax: roundsMax, callsMax: callsMax)
      return .dictionary(try MinimumReport.simplex(found, objective, callsMax: callsMax))
    },
    Builtin(
      "fminBFGS(func, X0, [fprime], [gtol=1e-5], [norm], [epsilon], [maxIter], [xrtol=0], [c1=1e-4], [c2=0.9])"
    ) { call in
      let task = try Minimization(call)
      let objective = task.objective(
        gradient: try Minimization.function(call, 2),
        step: try call.double(5, default: Minimization.defaultStep, atLeast: 0))
      var settings = QuasiNewton.Settings(roundsMax: try Minimization.limit(call, 6, default: task.start.count * 200))
      settings.slopeTolerance = try call.double(3, default: 1e-5, atLeast: 0)
      settings.norm = try call.double(4, default: .infinity, atLeast: 0)
      settings.stepTolerance = try call.double(7, default: 0, atLeast: 0)
      (settings.fall, settings.flatness) = try slopes(call, 8)
      let found = try QuasiNewton.minimum(objective, from: task.start, settings)
      return .dictionary(try MinimumReport.quasiNewton(found, objective))
    },
    Builtin(
      "fminLBFGSB(func, X0, [fprime], [bounds], [m=10], [factr=1e7], [pgtol=1e-5], [epsilon=1e-8], [maxIter=15000], "
        + "[maxFun=15000], [maxLS=20])"
    ) { call in
      let task = try Minimization(call)
      let objective = task.objective(
        gradient: try Minimization.function(call, 2), step: try call.double(7, default: 1e-8, atLeast: 0))
      var settings = QuasiNewton.Settings(roundsMax: try Minimization.limit(call, 8, default: 15_000))
      settings.slopeTolerance = try call.double(6, default: 1e-5, atLeast: 0)
      let found = try QuasiNewton.minimum(
        objective, from: task.start, bounds: try Minimization.bounds(call, 3, count: task.start.count),
        valueTolerance: try call.double(5, default: 1e7, atLeast: 0) * .ulpOfOne,
        callsMax: try Minimization.limit(call, 9, default: 15_000), settings)
      return .dictionary(try MinimumReport.bounded(found, objective))
    },
    Builtin("fminNCG(func, X0, fprime, fhess, [xtol=1e-5], [maxIter], [c1=1e-4], [c2=0.9])") { call in
      let task = try Minimization(call)
      let (session, name, hessian) = (call.session, call.name, try call.function(3))
      let objective = task.objective(gradient: try call.function(2))
      let (fall, flatness) = try slopes(call, 6)
      var hessianCalls = 0
      let found = try NewtonSearch.minimum(
        objective, from: task.start, stepTolerance: try call.double(4, default: 1e-5, atLeast: 0),
        roundsMax: try Minimization.limit(call, 5, default: task.start.count * 200),
        fall: fall, flatness: flatness
      ) { point in
        hessianCalls += 1
        let values = try Minimization.numbers(hessian, session, name, point)
        guard values.count == point.count * point.count else {
          throw KernelError.shape("\(name): `fhess` must give a matrix of \(point.count) rows and columns")
        }
        return DenseMatrix(rows: point.count, columns: point.count, values: values)
      }
      let result = try MinimumReport.answer(found)
      try MinimumReport.addCounts(result, found, objective)
      try result.set("hcalls", .int(hessianCalls))
      return .dictionary(result)
    },
    Builtin("fminSLSQP(func, X0, [fprime], [constraints], [bounds], [ftol=1e-6], [epsilon], [maxIter=100])") { call in
      let task = try Minimization(call)
      let step = try call.double(6, default: Minimization.defaultStep, atLeast: 0)
      let objective = task.objective(gradient: try Minimization.function(call, 2), step: step)
      let found = try naming(call.name) {
        try SequentialProgram.minimum(
          objective, from: task.start, try constraints(call, 3),
          bounds: try Minimization.bounds(call, 4, count: task.start.count),
          tolerance: try call.double(5, default: 1e-6, atLeast: 0), step: step,
          roundsMax: try Minimization.limit(call, 7, default: 100))
      }
      return .dictionary(try MinimumReport.sequential(found))
    },
    Builtin("brute(func, ranges, [ns=20], [finish=fmin])") { call in try grid(call) },
    Builtin(
      "differentialEvolution(func, bounds, [X0], [maxIter=1000], [popSize=15], [mutation], [recombination=0.7], "
        + "[tol=0.01], [atol=0], [polish=true], [seed])"
    ) { call in try evolution(call) },
  ]

  /// `c1` and `c2` of Wolfe's conditions.
  private static func slopes(_ call: borrowing Call, _ index: Int) throws -> (Double, Double) {
    let (fall, flatness) = (try call.double(index, default: 1e-4), try call.double(index + 1, default: 0.9))
    guard 0 < fall, fall < flatness, flatness < 1 else {
      throw call.invalid(index, "must lie between 0 and `c2`, which lies below 1")
    }
    return (fall, flatness)
  }

  private static func constraints(_ call: borrowing Call, _ index: Int) throws -> [SequentialProgram.Constraint] {
    guard call.has(index), !call[index].isVoid else { return [] }
    let (session, name) = (call.session, call.name)
    var dictionaries = call[index].dictionary.map { [$0] } ?? []
    if let list = call[index].tuple { dictionaries = (0..<list.count).compactMap { list.cell(at: $0).dictionary } }
    guard !dictionaries.isEmpty else { throw call.expected(index, "a tuple of dictionaries") }
    return try dictionaries.map { constraint in
      guard let function = try constraint.value(.string("fun"))?.function,
        let type = try constraint.value(.string("type"))?.stringValue, ["eq", "ineq"].contains(type)
      else { throw call.expected(index, "dictionaries with `type`, which is \"eq\" or \"ineq\", and `fun`") }
      let slopes = try constraint.value(.string("jac"))?.function.map { jacobian in
        { (point: [Double]) throws -> DenseMatrix in
          let values = try Minimization.numbers(jacobian, session, name, point)
          guard values.count % point.count == 0 else {
            throw KernelError.shape("\(name): `jac` must give \(point.count) rows, one per variable")
          }
          return DenseMatrix(rows: point.count, columns: values.count / point.count, values: values).transposed
        }
      }
      return SequentialProgram.Constraint(isEquality: type == "eq", slopes: slopes) {
        try Minimization.numbers(function, session, name, $0)
      }
    }
  }

  private static let gridMax = 100_000_000

  private static func grid(_ call: borrowing Call) throws -> Cell {
    let function = try call.function(0)
    let objective = Minimization.objective(function, call.session, call.name)
    let axes = try gridAxes(call)
    let count = axes.reduce(1.0) { $0 * Double($1.count) }
    guard count <= Double(gridMax) else { throw call.invalid(1, "makes a grid of more than \(gridMax) points") }
    var best = Minimum(point: axes.map { $0[0] }, value: .infinity)
    for number in 0..<Int(count) {
      var rest = number
      let point = axes.reversed().map { axis in
        defer { rest /= axis.count }
        return axis[rest % axis.count]
      }
      let value = try objective(point.reversed())
      if value < best.value { best = Minimum(point: point.reversed(), value: value) }
    }
    if call.has(3), call[3].isVoid { return .dictionary(try MinimumReport.answer(best)) }
    guard call.has(3) else {
      let limit = axes.count * 200
      return .dictionary(
        try MinimumReport.answer(
          try SimplexSearch.minimum(
            Minimization.objective(function, call.session, call.name), from: best.point, pointTolerance: 1e-4,
            valueTolerance: 1e-4, roundsMax: limit, callsMax: limit)))
    }
    return try FunctionCall.apply(
      try call.function(3), call.session, call[0], .vector(try FixedVector.ofDoubles(best.point)))
  }

  /// The values of each variable on the grid.
  private static func gridAxes(_ call: borrowing Call) throws -> [[Double]] {
    let ranges = try call.vector(1)
    let common = try call.positiveInt(2, default: 20)
    guard ranges.count > 0 else { throw call.invalid(1, "must not be empty") }
    return try (0..<ranges.count).map { index in
      let range = ranges.cell(at: index)
      guard let ends = range.vector ?? range.pair?.elements, (2...3).contains(ends.count) else {
        throw call.expected(1, "a tuple of (low, high) or (low, high, num) for each variable")
      }
      let (low, high) = (try ends.cell(at: 0).asDouble(), try ends.cell(at: 1).asDouble())
      let count = ends.count == 3 ? Int(try ends.cell(at: 2).asInt64()) : common
      guard count > 0, count <= gridMax, !low.isNull, !high.isNull else {
        throw call.invalid(1, "must have numbers, and at least one value for each variable")
      }
      return (0..<count).map { low + (high - low) * Double($0) / Double(max(count - 1, 1)) }
    }
  }

  private static func evolution(_ call: borrowing Call) throws -> Cell {
    let bounds = try Minimization.bounds(call, 1, count: nil)
    guard !bounds.isEmpty, bounds.allSatisfy({ $0.lowerBound.isFinite && $0.upperBound.isFinite }) else {
      throw call.invalid(1, "must have a least and a greatest value for each variable")
    }
    let start = call.has(2) && !call[2].isVoid ? try optimizationVector(call, 2) : nil
    guard start.map({ $0.count == bounds.count }) ?? true else {
      throw call.invalid(2, "must have a number for each variable")
    }
    var settings = DifferentialEvolution.Settings()
    settings.roundsMax = try Minimization.limit(call, 3, default: 1000)
    settings.populationFactor = try call.positiveInt(4, default: 15)
    if call.has(5), !call[5].isNull {
      let pair = call[5].pair?.elements
      let low = try pair?.cell(at: 0).asDouble() ?? call.double(5)
      let high = try pair?.cell(at: 1).asDouble() ?? low
      guard 0 <= low, low <= high, high < 2 else { throw call.invalid(5, "must lie between 0 and 2") }
      settings.mutation = low...high
    }
    settings.recombination = try call.double(6, default: 0.7, atLeast: 0)
    settings.relativeTolerance = try call.double(7, default: 0.01, atLeast: 0)
    settings.absoluteTolerance = try call.double(8, default: 0, atLeast: 0)
    let objective = Minimization.objective(try call.function(0), call.session, call.name)
    var random = SeededRandom(seed: try call.seed(10))
    let found = try DifferentialEvolution.polished(
      objective, bounds: bounds, start: start, settings, &random, polishes: try call.bool(9, default: true))
    return .dictionary(try MinimumReport.evolution(found, objective))
  }
}
