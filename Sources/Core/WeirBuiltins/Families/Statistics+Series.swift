import WeirAnalytics
import WeirRuntime
import WeirTables

// A vector to a vector of the same length.
extension StandardCatalog {
  static let statisticsSeries: [Builtin] = [
    Builtin(
      "percentChange(X, [n=1])", axis: .vector,
      running: RunningForm(columns: 0..<1) { call in
        try .shifting(by: try earlierSteps(call, default: 1), like: try call.vector(0)) {
          try SeriesShape.percentChange($0, step: $1)
        }
      }
    ) { call in .vector(try SeriesShape.percentChange(try call.vector(0), step: try call.int(1, default: 1))) },
    Builtin("demean(X)", axis: .vector, isConcurrent: true) { call in
      let vector = try call.vector(0)
      return .vector(vector.type.isLiteral ? vector : try SeriesShape.demean(vector))
    },
    Builtin("isPeak(X, [strict=true])", axis: .vector) { call in try peaks(call, isValley: false) },
    Builtin("isValley(X, [strict=true])", axis: .vector) { call in try peaks(call, isValley: true) },
    Builtin("isMonotonicIncreasing(X)", aliases: ["isMonotonic"], axis: .aggregate) { call in
      .bool(try SeriesShape.isMonotonic(try call.vectorOrScalar(0), descending: false))
    }.merging(by: .monotonic("isMonotonicIncreasing")),
    Builtin("isMonotonicDecreasing(X)", axis: .aggregate) { call in
      .bool(try SeriesShape.isMonotonic(try call.vectorOrScalar(0), descending: true))
    }.merging(by: .monotonic("isMonotonicDecreasing")),
    Builtin("wc(X)", axis: .elementwise) { call in try wordCount(call) },
    Builtin("zigzag(HL, [change=10], [percent=true], [retrace=false], [lastExtreme=true])") { call in
      try zigzag(call)
    },
    Builtin("boxcox(X, [lmbda])", rowwiseFrom: 2) { call in try boxCox(call) }.usingScalars(.own),
    Builtin("distance(X, Y)") { call in
      let threads = call.session.host.threads
      let result = try PairAxis.apply(call) { .vector(try SphericalDistance.between($0, $1, threads)) }
      guard call[0].isScalar, call[1].isScalar, let vector = result.vector, vector.count == 1 else { return result }
      return vector.cell(at: 0)
    }.takingRowByRow(0...1),
  ]

  static let statisticsExponential: [Builtin] = [
    exponential("ewmMean(X, \(decay), [minPeriods=0], [adjust=true], [ignoreNA=false], [times])", .mean),
    exponential("ewmVar(X, \(decay), [minPeriods=0], [adjust=true], [ignoreNA=false], [bias=false])", .variance),
    exponential("ewmStd(X, \(decay), [minPeriods=0], [adjust=true], [ignoreNA=false], [bias=false])", .deviation),
    exponentialPair("ewmCov", .covariance),
    exponentialPair("ewmCorr", .correlation),
  ]

  /// The parameters of which one says how fast weights fade.
  private static let decay = "[com], [span], [halfLife], [alpha]"

  private static func peaks(_ call: borrowing Call, isValley: Bool) throws -> Cell {
    let vector = try call.vector(0)
    guard Numbers.canRead(vector) else { return .vector(vector) }
    return .vector(try SeriesShape.peaks(vector, isStrict: try call.bool(1, default: true), isValley: isValley))
  }

  private static func zigzag(_ call: borrowing Call) throws -> Cell {
    var options = ZigZagOptions()
    options.change = try call.double(1, default: 10)
    options.isPercent = try call.bool(2, default: true)
    options.isRetrace = try call.bool(3, default: false)
    options.keepsLastExtreme = try call.bool(4, default: true)
    guard let matrix = call[0].matrix else {
      let vector = try call.vector(0)
      return .vector(try ZigZag.turns(vector, vector, options))
    }
    guard 1...2 ~= matrix.columns else { throw call.expected(0, "a vector or a matrix of two columns") }
    return .vector(try ZigZag.turns(matrix.column(0), matrix.column(matrix.columns - 1), options))
  }

  private static func boxCox(_ call: borrowing Call) throws -> Cell {
    let vector = try call.vectorOrScalar(0)
    if call.has(1), !call[1].isVoid { return .vector(try BoxCox.transform(vector, try call.vectorOrScalar(1))) }
    let lambda = try BoxCox.likeliestLambda(vector)
    let result = AnyVector(capacity: 2)
    result.push(.vector(try BoxCox.transform(vector, try Numbers.vector([lambda]))))
    result.push(.double(lambda))
    return .vector(result)
  }

  private static func wordCount(_ call: borrowing Call) throws -> Cell {
    guard try call[0].stringValue != nil || call.vector(0).rowType.isLiteral else { throw call.expected(0, "a string") }
    return try mappingTexts(call, toInts: { text in
      var (count, isInWord) = (0, false)
      for byte in text {
        let isLetter = byte != 32 && byte &- 9 > 4
        count &+= isLetter && !isInWord ? 1 : 0
        isInWord = isLetter
      }
      return count
    })
  }
}

// MARK: Exponential weights

extension StandardCatalog {
  private static func exponential(_ signature: String, _ function: ExponentialFunction) -> Builtin {
    Builtin(
      signature, axis: .vector,
      running: RunningForm(columns: 0..<1) { call in
        guard call.name != "ewmMean" || !call.has(8) else {
          throw KernelError.unsupported("ewmMean: `times` do not go along rows as they come")
        }
        return try function.running([try call.vector(0)], try weights(call))
      }
    ) { call in
      let vector = try call.vector(0)
      guard vector.rowType.isNumeric || vector.rowType.isDecimal || vector.type == .any else { return .vector(vector) }
      return .vector(try function.whole([vector], try weights(call)))
    }
  }

  private static func exponentialPair(_ name: String, _ function: ExponentialFunction) -> Builtin {
    let signature = "\(name)(X, \(decay), [minPeriods=0], [adjust=true], [ignoreNA=false], [other], [bias=false])"
    return Builtin(
      signature,
      running: RunningForm(columns: [0, 8]) { call in
        try function.running([try call.vector(0), try call.vector(8)], try weights(call))
      }
    ) { call in
      guard call.has(8) else { throw KernelError.arguments("\(call.name): the argument `other` is missing") }
      let weights = try weights(call)
      return try PairAxis.apply(call, 0, 8) { .vector(try function.whole([$0, $1], weights)) }
    }
  }

  private static func weights(_ call: borrowing Call) throws -> ExponentialWeights {
    let halfLife = call[3].durationValue
    var weights = ExponentialWeights(alpha: halfLife == nil ? try alpha(call) : 0.5)
    if let halfLife {
      guard call.name == "ewmMean", call.has(8) else { throw call.invalid(3, "needs `times` when it is a DURATION") }
      weights.ages = try ExponentialWeights.ages(try call.vector(8), halfLife: halfLife)
    }
    weights.minPeriods = try call.int(5, default: 0)
    weights.isAdjusted = try call.bool(6, default: true)
    weights.ignoreNull = try call.bool(7, default: false)
    if call.hasParameter("bias") { weights.isBiased = try call.bool(call.index(of: "bias"), default: false) }
    return weights
  }

  /// - Throws: `.arguments` unless one of the four is given, `.value` when it is out of range.
  private static func alpha(_ call: borrowing Call) throws -> Double {
    let given = (1...4).filter { call.has($0) && !call[$0].isVoid }
    guard given.count == 1 else {
      throw KernelError.arguments("\(call.name): one of com, span, halfLife and alpha must be given")
    }
    let value = try call.double(given[0])
    switch given[0] {
    case 1 where value >= 0: return 1 / (1 + value)
    case 2 where value >= 1: return 2 / (value + 1)
    case 3 where value > 0: return ExponentialWeights.alpha(halfLife: value)
    case 4 where value > 0 && value <= 1: return value
    default: throw call.invalid(given[0], "is out of range")
    }
  }
}
