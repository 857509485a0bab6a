import CKernels
import WeirAnalytics
import WeirRuntime
import WeirTables

// Numbers one by one, and matrices.
extension StandardCatalog {
  static let mathematics: [Builtin] =
    roundings + powers + trigonometry + decompositions + matrixFunctions + distances + calculus + samples
    + markedElements

  /// A function of one number.
  /// - Parameter kernel: gives the results of `body` for several numbers at a time.
  @inline(never)
  private static func map(
    _ name: String, aliases: [String] = [], kernel: ElementFunction? = nil,
    _ body: @escaping @Sendable (Double) -> Double
  ) -> Builtin {
    let kernel = kernel ?? .of(body)
    return Builtin(
      "\(name)(X)", aliases: aliases, chain: .function(kernel),
      scalar: { ElementMath.scalar($0, body) }
    ) { call in
      try ElementMath.map(call[0], name, by: kernel)
    }
  }

  static let roundings: [Builtin] = [
    Builtin("abs(X)", scalar: { ScalarForms.absolute($0) }, rowwiseFrom: 1) { call in
      try ElementMath.absolute(call[0])
    }.fusing,
    Builtin("floor(X)", scalar: { ScalarForms.rounded($0, .down) }, rowwiseFrom: 1) { call in
      try Rounding.toIntegers(valueToRound(call), .floor)
    }.fusing,
    Builtin("ceil(X)", scalar: { ScalarForms.rounded($0, .up) }, rowwiseFrom: 1) { call in
      try Rounding.toIntegers(valueToRound(call), .ceil)
    }.fusing,
    Builtin(
      "round(X, [precision])",
      scalar: { ScalarForms.rounded($0, .toNearestOrAwayFromZero) }, rowwiseFrom: 1
    ) { call in
      let digits = try call.int(1, default: 0)
      guard digits >= 0, digits <= 10 else {
        let error: KernelError = call.invalid(1, "must lie in 0 to 10")
        guard (-18..<0).contains(digits) else { throw error }
        let unit: String = "1" + String(repeating: "0", count: -digits)
        throw error.hinting("write `round(x \\ \(unit)) * \(unit)`")
      }
      return digits == 0 ? try Rounding.toIntegers(valueToRound(call), .round) : try Rounding.toDigits(call[0], digits)
    }.usingScalars(.parameters).fusing.onScalars { ScalarForms.round($0) },
    Builtin("signum(X)", aliases: ["sign"], rowwiseFrom: 1) { call in
      try ElementMath.signum(call[0])
    }.fusing.onScalars { ScalarForms.signum($0) },
    Builtin("signbit(X)", rowwiseFrom: 1) { call in
      try ElementMath.signbit(call[0])
    }.onScalars { ScalarForms.signBit($0) },
  ]

  static let powers: [Builtin] = [
    map("sqrt", kernel: .squareRoot) {
      sqrt($0)
    },
    map("cbrt") { cbrt($0) },
    map("square") { $0 * $0 },
    map("reciprocal") {
      1 / $0
    },
    map("exp", kernel: .exponential) { exp($0) },
    map("exp2") { exp2($0) },
    map("expm1") { expm1($0) },
    map("log1p") {
      log1p($0)
    },
    map("log2") { log2($0) },
    map("log10") { log10($0) },
    Builtin(
      "log(X, [Y])", chain: .function(.naturalLogarithm),
      scalar: { ElementMath.scalar($0) { weir_natural_log_of($0) } }, rowwiseFrom: 1
    ) { call in
      guard call.has(1), !call[1].isVoid else { return try ElementMath.map(call[0], "log", by: .naturalLogarithm) }
      let base = try call.double(1)
      guard base > 0, base != 1 else { throw call.invalid(1, "must be positive and not 1") }
      if base == 10 { return try ElementMath.map(call[0], "log") { log10($0) } }
      if base == 2 { return try ElementMath.map(call[0], "log") { log2($0) } }
      let divisor = log(base)
      return try ElementMath.map(call[0], "log") { log($0) / divisor }
    }.onScalars { ScalarForms.logarithm($0) },
    Builtin("pow(X, Y)", aliases: ["power"], operation: .power, rowwiseFrom: 1) { call in
      try OperatorKernel.apply(.power, call[0], call[1])
    }.fusing,
  ]

  static let trigonometry: [Builtin] = [
    map("sin") { sin($0) },
    map("cos") { cos($0) },
    map("tan") { tan($0) },
    map("asin") { asin($0) },
    map("acos") { acos($0) },
    map("atan") { atan($0) },
    map("rad2deg") { $0 / .pi * 180 },
    map("deg2rad") { $0 / 180 * .pi },
    map("sinh") { sinh($0) },
    map("cosh") { cosh($0) },
    map("tanh") { tanh($0) },
    map("asinh") { asinh($0) },
    map("acosh") { acosh($0) },
    map("atanh") { atanh($0) },
  ]
}
