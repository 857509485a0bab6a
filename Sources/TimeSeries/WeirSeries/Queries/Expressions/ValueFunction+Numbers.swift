import CKernels
import WeirAnalytics
import WeirTables

extension ValueFunction {
  static let numbers: [String: ValueFunction] = [
    "acos": real { acos($0) }, "asin": real { asin($0) }, "atan": real { atan($0) }, "cos": real { cos($0) },
    "sin": real { sin($0) }, "tan": real { tan($0) }, "sqrt": real { $0.squareRoot() }, "exp": real { exp($0) },
    "ln": ValueFunction(1...1, taking: [.double]) { operands, _ in naturalLogarithm(operands[0]) },
    "degrees": real { $0 * 180 / .pi }, "radians": real { $0 * .pi / 180 },
    "log": logarithm, "pow": reals(2...2) { pow($0.real(0), $0.real(1)) },
    "mod": reals(2...2) { remainder($0.real(0), by: $0.real(1)) },
    "pi": ValueFunction(0...0) { _, _ in .constant(.real(.pi), .double) },
    "abs": keepingType { try ElementMath.absolute(.vector($0)).elements },
    "sign": keepingType { try ElementMath.signum(.vector($0)).elements.cast(to: $0.type, scale: $0.scale) },
    "ceil": rounding(1...1, .up), "floor": rounding(1...1, .down), "round": rounding(1...2, .toNearestOrAwayFromZero),
    "truncate": rounding(2...2, .towardZero), "trunc": rounding(2...2, .towardZero), "bit_count": bitCount,
  ]

  private static func real(_ body: @escaping @Sendable (Double) -> Double) -> ValueFunction {
    ValueFunction(1...1, taking: [.double]) { operands, _ in operands[0].mappedReals(body) }
  }

  private static func reals(_ counts: ClosedRange<Int>, _ body: @escaping @Sendable (RowOperands) -> Double) -> Self {
    ValueFunction(counts, taking: [.double]) { operands, _ in .reals(operands, .double, body) }
  }

  private static let logarithm = ValueFunction(1...2, taking: [.double]) { operands, _ in
    guard operands.count == 2 else { return naturalLogarithm(operands[0]) }
    guard let base = operands[1].known?.number else {
      return .reals(operands, .double) { log($0.real(0)) / log($0.real(1)) }
    }
    return .reals([operands[0]], .double) { [divisor = log(base)] in log($0.real(0)) / divisor }
  }

  /// The kernel of the script's `log`, whose last digit can differ from that of the C library.
  private static func naturalLogarithm(_ operand: VectorExpression) -> VectorExpression {
    operand.mapped(to: operand.type) { try ElementMath.map(.vector($0), "log", by: .naturalLogarithm).elements }
  }

  /// The remainder with the sign of the dividend. Integers divide much faster than `fmod` does.
  private static func remainder(_ dividend: Double, by divisor: Double) -> Double {
    guard let first = Int64(exactly: dividend), let second = Int64(exactly: divisor), second > 0 else {
      return dividend.truncatingRemainder(dividingBy: divisor)
    }
    return Double(first % second)
  }

  private static func keepingType(_ kernel: @escaping @Sendable (Vector) throws -> Vector) -> ValueFunction {
    ValueFunction(1...1) { operands, clock in
      let value = operands[0].asNumber(clock)
      return value.mapped(to: value.type, kernel)
    }
  }

  /// `round(x, digits)` and its kin, whose result has the type of `x`.
  private static func rounding(_ counts: ClosedRange<Int>, _ rule: FloatingPointRoundingRule) -> ValueFunction {
    ValueFunction(counts, taking: [nil, .bigint]) { operands, clock in
      let (value, digits) = (operands[0].asNumber(clock), operands.dropFirst().first ?? .constant(.integer(0), .bigint))
      if value.type.form == .real, operands.count == 1 { return value.mappedReals { $0.rounded(rule) } }
      if value.type.kind == .float {
        return .reals([value, digits], value.type) { roundedAsFloat($0.real(0), $0[1], rule) }
      }
      if value.type.form == .real, case .integer(let count)? = digits.known {
        let scale = scale(count)
        return .reals([value], value.type) { rounded($0.real(0), count, scale: scale, rule) }
      }
      if value.type.form == .real { return .reals([value, digits], value.type) { rounded($0.real(0), $0[1], rule) } }
      if value.type.form.isWide {
        return .decimals(value, digits, value.type) { .decimal($0.rounded(to: Int(min(max($1.whole, -99), 99)), rule)) }
      }
      return .integers([value, digits], value.type) { row in
        row[1] >= 0 ? row[0] : TextNumber.whole(rounded(Double(row[0]), row[1], rule))
      }
    }
  }

  private static func rounded(_ number: Double, _ digits: Int64, _ rule: FloatingPointRoundingRule) -> Double {
    rounded(number, digits, scale: scale(digits), rule)
  }

  /// Computes in FLOAT, in which ten times 20.3 is 203 and not slightly less.
  private static func roundedAsFloat(_ value: Double, _ digits: Int64, _ rule: FloatingPointRoundingRule) -> Double {
    let (number, scale) = (Float(value), Float(scale(digits)))
    if digits < 0, scale.isInfinite { return 0 }
    let result: Float = digits < 0 ? (number / scale).rounded(rule) * scale : (number * scale).rounded(rule) / scale
    return result.isFinite ? Double(result) : value
  }

  private static func scale(_ digits: Int64) -> Double {
    digits.magnitude < 23 ? NumberScan.powersOfTen[Int(digits.magnitude)] : pow(10, Double(digits.magnitude))
  }

  @inline(__always)
  private static func rounded(
    _ number: Double, _ digits: Int64, scale: Double, _ rule: FloatingPointRoundingRule
  ) -> Double {
    let result = digits < 0 ? (number / scale).rounded(rule) * scale : (number * scale).rounded(rule) / scale
    return result.isFinite ? result : number
  }

  /// The ones among the 64 bits of a number, which is rounded to a whole one.
  private static let bitCount = ValueFunction(1...1) { operands, clock in
    let form = operands[0].type.form
    guard form != .time else { throw KernelError.type("`bit_count` takes a number") }
    if form == .unsigned {
      return .scalars(operands, .bigint) { values in
        values[0].whole.map { .integer(Int64(UInt64(truncatingIfNeeded: $0).nonzeroBitCount)) } ?? .null
      }
    }
    if form.stored.element == .long { return .integers(operands, .bigint) { Int64($0[0].nonzeroBitCount) } }
    return .integers([operands[0].converted(to: .double, clock)], .bigint) { row in
      let whole = Int64(exactly: row.real(0).rounded(form == .text ? .towardZero : .toNearestOrAwayFromZero))
      return whole.map { Int64($0.nonzeroBitCount) } ?? .null
    }
  }
}

extension VectorExpression {
  /// A function of each real. A result that is not finite is null.
  func mappedReals(_ body: @escaping (Double) -> Double) -> VectorExpression {
    mapped(to: type) { try ElementMath.map(.vector($0), "", body).elements }
  }

  fileprivate func asNumber(_ clock: SeriesClock) -> Self { converted(to: type.isNumeric ? type : .double, clock) }
}
