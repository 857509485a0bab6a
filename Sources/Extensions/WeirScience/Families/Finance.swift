import CKernels
import WeirAnalytics
import WeirBuiltins
import WeirHost
import WeirRuntime
import WeirTables

// Risk and return.
extension ScienceCatalog {
  static let finance: [Builtin] = [
    Builtin("maxDrawdown(X, [ratio=true])", aliases: ["mdd"], axis: .aggregate) { call in
      let column = try call.vector(0)
      let falls = try drawdowns(call).step([column], BatchGroups(rowCount: column.count))
      return column.isEmpty ? .double(.null) : falls.cell(at: column.count - 1)
    }.folding { call in
      let running = try drawdowns(call)
      var worst = Double.null
      return Fold { columns in
        let count = columns[0].count
        worst = try running.step(columns, BatchGroups(rowCount: count)).cell(at: count - 1).asDouble()
      } value: {
        .double(worst)
      }
    },
    Builtin(alongRows: "cummdd(X, [ratio=true])", axis: .vector, running: RunningForm(columns: 0..<1, make: drawdowns)),
    Builtin(
      alongRows: "trueRange(high, low, close)",
      running: RunningForm(columns: 0..<3) { call in
        let earlier = try RunningFunction.shifting(by: 1, like: try call.vector(2)) { try Shifting.moved($0, by: $1) }
        return .composed(of: [earlier]) { columns, rows in
          guard columns.count == 3 else { throw KernelError.shape("trueRange: three columns are expected") }
          let (high, low) = (try Numbers.array(columns[0]), try Numbers.array(columns[1]))
          let close = try Numbers.array(try earlier.step([columns[2]], rows))
          return try FixedVector.ofDoubles(
            high.indices.map { row in
              guard !high[row].isNull, !low[row].isNull, !close[row].isNull else { return .nan }
              return max(max(abs(high[row] - low[row]), abs(high[row] - close[row])), abs(close[row] - low[row]))
            })
        }
      }),
    Builtin("valueAtRisk(returns, method, [confidenceLevel=0.95])", isAggregate: true) { call in
      .double(abs(try ReturnRisk(call).valueAtRisk))
    }.with(.volatile),
    Builtin("condValueAtRisk(returns, method, [confidenceLevel=0.95])", isAggregate: true) { call in
      .double(abs(try ReturnRisk(call).conditional))
    }.with(.volatile),
    Builtin("ns(maturity, yield, [method='nm'], [maxIter], [bounds], [initialGuess], [seed])") { call in
      try fitYields(call, start: [0.01, 0.01, 0.01, 1])
    },
    Builtin("nss(maturity, yield, [method='nm'], [maxIter], [bounds], [initialGuess], [seed])") { call in
      try fitYields(call, start: [0.01, 0.01, 0.01, 0.01, 1, 1])
    },
    Builtin("nssPredict(model, T)", body: yields),
    Builtin(
      "treasuryConversionFactor(contractCoupon, deliverableCoupon, monthsToNextCoupon, remainingPayments, frequency)",
      body: conversionFactor),
  ]

  private static func conversionFactor(_ call: borrowing Call) throws -> Cell {
    let columns = try (0..<4).map { try numbers(call, $0) } + [try paymentsPerYear(call, 4)]
    guard let count = Vector.commonCount(columns.map(\.count)) else {
      throw KernelError.shape("\(call.name): the arguments must be scalars, or vectors of equal length")
    }
    var values = [Double](repeating: 0, count: columns.count)
    let factors = try (0..<count).mapRows { row in
      for (index, column) in columns.enumerated() { values[index] = column[column.count == 1 ? 0 : row] }
      guard !values.contains(where: \.isNull) else { return Double.null }
      return conversionFactor(
        contract: values[0], coupon: values[1], months: values[2], payments: values[3], frequency: values[4])
    }
    let isScalar = (0..<5).allSatisfy { call[$0].isScalar }
    return isScalar ? .double(factors[0]) : .vector(try Numbers.vector(factors))
  }

  private static func conversionFactor(
    contract: Double, coupon: Double, months: Double, payments: Double, frequency: Double
  ) -> Double {
    // Of a period, what is left until the next payment.
    let share = months * frequency / 12
    let discount = 1 + contract / frequency
    // Without interest the value of what is paid is its sum.
    let perpetual =
      contract == 0
      ? coupon / frequency * payments + 1
      : coupon / frequency + coupon / contract + (1 - coupon / contract) / pow(discount, payments - 1)
    return perpetual / pow(discount, share) - coupon / frequency * (1 - share)
  }

  private static func paymentsPerYear(_ call: borrowing Call, _ index: Int) throws -> [Double] {
    guard call[index].elementType == .duration else { return try numbers(call, index) }
    let lengths = try call.vectorOrScalar(index)
    return try (0..<lengths.count).mapRows { row in
      guard !lengths.isNull(at: row) else { return .null }
      let length = Duration(packed: lengths.pointer(Int64.self)[row])
      let perYear: Double? =
        switch length.unit {
        case .year: 1
        case .month: 12
        case .week: 52
        case .day: 365
        default: nil
        }
      guard let perYear, length.count > 0 else {
        throw call.invalid(index, "must be a number of payments a year or a duration such as 6M")
      }
      return perYear / Double(length.count)
    }
  }

  private static func drawdowns(_ call: borrowing Call) throws -> RunningFunction {
    try .drawdown(isRatio: try call.bool(1, default: true), like: try call.vectorOrScalar(0))
  }

  /// The yield at a maturity by the parameters of Nelson and Siegel, or with two more those of Svensson.
  private static func yield(_ time: Double, _ parameters: [Double]) -> Double {
    let isSimple = parameters.count == 4
    if time == 0 { return parameters[0] + parameters[1] }
    let first = time / parameters[isSimple ? 3 : 4]
    let slope = -expm1(-first) / first
    let base = parameters[0] + parameters[1] * slope + parameters[2] * (slope - exp(-first))
    if isSimple { return base }
    let second = time / parameters[5]
    return base + parameters[3] * (-expm1(-second) / second - exp(-second))
  }

  /// Finds the parameters whose yields are closest to those given.
  private static func fitYields(_ call: borrowing Call, start: [Double]) throws -> Cell {
    let (times, yields) = (try numbers(call, 0), try numbers(call, 1))
    guard times.count == yields.count else {
      throw KernelError.shape("\(call.name): `maturity` and `yield` must be of equal length")
    }
    let known = times.indices.filter { !yields[$0].isNull && !times[$0].isNull }
    guard !known.isEmpty, known.allSatisfy({ times[$0] >= 0 }) else {
      throw call.invalid(0, "must have yields, and must not be negative")
    }
    guard let method = MinimumMethod(rawValue: try call.string(2, default: "nm")) else {
      throw call.invalid(2, "must be \"nm\", \"bfgs\", \"lbfgs\", \"slsqp\" or \"de\"")
    }
    let own = call.has(5) && !call[5].isVoid ? try optimizationVector(call, 5) : start
    guard own.count == start.count else { throw call.invalid(5, "must have \(start.count) numbers") }
    let objective = Objective { parameters in known.reduce(0) { $0 + pow(yield(times[$1], parameters) - yields[$1], 2) }
    }
    var random = SeededRandom(seed: try call.seed(6))
    let roundsMax = call.has(3) && !call[3].isVoid ? try call.positiveInt(3, default: 1) : nil
    let (found, report) = try naming(call.name) {
      try method.minimum(
        objective, from: own, bounds: try Minimization.bounds(call, 4, count: own.count), roundsMax: roundsMax,
        random: &random)
    }
    let model = try DictionaryObject(keyType: .string, valueType: .any, isOrdered: true)
    try model.set("modelName", .string(call.name))
    try model.set("params", .vector(try FixedVector.ofDoubles(found.point)))
    try model.set("fminResult", .dictionary(report))
    if let predict = call.session.catalog.function("nssPredict") { try model.set("predict", .function(predict)) }
    return .dictionary(model)
  }

  private static func yields(_ call: borrowing Call) throws -> Cell {
    let parameters = try modelNumbers(call, "params")
    let name = try call.dictionary(0).value(.string("modelName"))?.stringValue?.lowercased()
    let isSimple = name == "ns"
    guard isSimple || name == "nss", parameters.count == (isSimple ? 4 : 6) else {
      throw call.invalid(0, "must be \"ns\" with 4 or \"nss\" with 6 numbers `params`")
    }
    return try evaluated(call, 1) { yield($0, parameters) }
  }
}

/// Returns, and how sure one wants to be.
private struct ReturnRisk {
  private enum Method: String { case normal, logNormal = "lognormal", historical, monteCarlo = "montecarlo" }

  /// The return that is fallen below with probability `tail`, and the mean of those below.
  let valueAtRisk: Double
  let conditional: Double

  /// Draws of the simulation.
  private static let draws = 100_000

  init(_ call: borrowing Call) throws {
    let returns = try ScienceCatalog.numbers(call, 0)
    guard !returns.isEmpty, !returns.contains(where: { $0.isNull || $0 <= -1 }) else {
      throw call.invalid(0, "must have elements above -1 and no nulls")
    }
    guard let method = Method(rawValue: try call.string(1).lowercased()) else {
      throw call.invalid(1, "must be \"normal\", \"logNormal\", \"historical\" or \"monteCarlo\"")
    }
    let confidence = try call.double(2, default: 0.95)
    guard confidence > 0, confidence < 1 else { throw call.invalid(2, "must lie between 0 and 1") }
    let tail = 1 - confidence
    switch method {
    case .historical: (valueAtRisk, conditional) = ReturnRisk.empirical(returns, tail)
    case .normal:
      let (mean, deviation) = ReturnRisk.moments(returns)
      let quantile = SpecialFunctions.inverseNormal(tail)
      valueAtRisk = mean + deviation * quantile
      conditional = mean - deviation * exp(-quantile * quantile / 2) / (2 * Double.pi).squareRoot() / tail
    case .logNormal:
      let (mean, deviation) = ReturnRisk.moments(returns.map { log1p($0) })
      let quantile = SpecialFunctions.inverseNormal(tail)
      valueAtRisk = expm1(mean + deviation * quantile)
      let below = Distribution.normal(mean: 0, deviation: 1).cumulative(quantile - deviation)
      conditional = exp(mean + deviation * deviation / 2) * below / tail - 1
    case .monteCarlo:
      let (mean, deviation) = ReturnRisk.moments(returns)
      let session = call.session
      let samples = (0..<ReturnRisk.draws).map { _ in
        // Half a step off 0 and 1, where the inverse is infinite.
        mean + deviation * SpecialFunctions.inverseNormal((Double(session.random.next() >> 12) + 0.5) * 0x1p-52)
      }
      (valueAtRisk, conditional) = ReturnRisk.empirical(samples, tail)
    }
  }

  private static func moments(_ values: [Double]) -> (mean: Double, deviation: Double) {
    let mean = values.reduce(0, +) / Double(values.count)
    let squares = values.reduce(0) { $0 + ($1 - mean) * ($1 - mean) }
    return (mean, values.count > 1 ? (squares / Double(values.count - 1)).squareRoot() : 0)
  }

  private static func empirical(_ values: [Double], _ tail: Double) -> (Double, Double) {
    let sorted = values.sorted()
    let place = tail * Double(sorted.count - 1)
    let low = Int(place)
    let high = min(low + 1, sorted.count - 1)
    let quantile = sorted[low] + (sorted[high] - sorted[low]) * (place - Double(low))
    let below = sorted.prefix { $0 < quantile }
    return (quantile, below.isEmpty ? quantile : below.reduce(0, +) / Double(below.count))
  }
}
