import CKernels
import WeirTables

/// The functions `floor`, `ceil` and `round`.
package enum Rounding {
  package enum Rule: String, Sendable {
    case floor, ceil, round

    fileprivate var direction: Int32 { self == .floor ? -1 : self == .ceil ? 1 : 0 }
  }

  /// Rounds floats and decimals to LONG; integers stay unchanged. A result beyond LONG is null.
  package static func toIntegers(_ value: borrowing Cell, _ rule: Rule) throws -> Cell {
    try OperatorKernel.mapElements(value, rule.rawValue) { vector in
      if vector.type.isIntegerLike { return vector }
      if vector.type.isDecimal, vector.storage.isFixedWidth { return try integers(ofDecimals: vector, rule) }
      let source = try ElementMath.doubles(vector, rule.rawValue)
      let result = try FixedVector(.long, count: source.count)
      weir_round_f64_i64(source.pointer(Double.self), source.count, rule.direction, result.pointer(Int64.self))
      return withExtendedLifetime(source) { result }
    }
  }

  private static func integers(ofDecimals vector: Vector, _ rule: Rule) throws -> Vector {
    let rounding: weir_rounding = rule == .floor ? WEIR_FLOOR : rule == .ceil ? WEIR_CEILING : WEIR_NEAREST
    return try DecimalScale.rescaled(vector, to: .long, scale: 0, rounding: rounding, onOverflow: WEIR_GIVE_NULL)
  }

  /// Rounds to `digits` digits after the point. The result is DOUBLE; a FLOAT stays FLOAT, a DECIMAL keeps its type and
  /// scale.
  /// - Precondition: `digits` is in 1...10.
  package static func toDigits(_ value: borrowing Cell, _ digits: Int) throws -> Cell {
    let factor = pow(10, Double(digits))
    return try OperatorKernel.mapElements(value, "round") { vector in
      if vector.type.isDecimal { return try decimals(vector, digits) }
      let source = try ElementMath.doubles(vector, "round")
      let result = try FixedVector(.double, count: source.count)
      let values = source.pointer(Double.self)
      let target = result.pointer(Double.self)
      var row = 0
      while row < source.count {
        target[row] = rounded(values[row], factor: factor)
        row &+= 1
      }
      return result
    }
  }

  /// Rounds one number to a multiple of `1 / factor`.
  @inline(__always)
  package static func rounded(_ value: Double, factor: Double) -> Double {
    let scaled: Double = value * factor
    // Beyond 2^53 a double has no digits after the point left.
    return value.isNull || scaled.magnitude >= 0x1p53 ? value : scaled.rounded(.toNearestOrAwayFromZero) / factor
  }

  private static func decimals(_ vector: Vector, _ digits: Int) throws -> Vector {
    guard digits < vector.scale else { return vector }
    return try DecimalScale.rescaled(vector, to: vector.type, scale: vector.scale, digits: digits)
  }
}
