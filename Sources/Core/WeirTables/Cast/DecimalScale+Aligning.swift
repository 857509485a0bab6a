import CKernels

extension DecimalScale {
  /// Converts decimals, or decimals and integers, to one type and scale without losing a digit. Equal numbers then
  /// have equal bits.
  /// - Returns: nil for other types.
  /// - Throws: `.overflow` when a number does not fit DECIMAL128 with the larger scale.
  package static func aligned(_ left: Vector, _ right: Vector) throws -> (Vector, Vector)? {
    guard let common = ElementType.promoted(left.type, right.type), common.isDecimal else { return nil }
    let scale: Int = Swift.max(left.scale, right.scale)
    let first: Vector = try DecimalElements.widening(from: common) { try left.cast(to: $0, scale: scale) }
    let second: Vector = try DecimalElements.widening(from: first.type) { try right.cast(to: $0, scale: scale) }
    return (try first.cast(to: second.type, scale: scale), second)
  }

  /// Aligns two sides that are only compared with each other. A number that does not fit becomes the largest or the
  /// smallest DECIMAL128, so it keeps its order to the numbers of the other side, which have up to 38 digits.
  package static func alignedForSearch(_ left: Vector, _ right: Vector) throws -> (Vector, Vector)? {
    do {
      return try aligned(left, right)
    } catch let error as KernelError where error.kind == .overflow && left is FixedVector && right is FixedVector {
      let scale: Int = Swift.max(left.scale, right.scale)
      return (
        try rescaled(left, to: .decimal128, scale: scale, onOverflow: WEIR_SATURATE),
        try rescaled(right, to: .decimal128, scale: scale, onOverflow: WEIR_SATURATE)
      )
    }
  }

  /// Aligns two sides that go into one result. If a number does not fit the larger scale, both are rounded to the
  /// largest scale that all numbers fit.
  static func alignedForMerge(_ left: Vector, _ right: Vector) throws -> (Vector, Vector)? {
    do {
      return try aligned(left, right)
    } catch let error as KernelError where error.kind == .overflow && left is FixedVector && right is FixedVector {
      let coarse: Vector = left.scale < right.scale ? left : right
      var largest: Int128 = 0
      for row in 0..<coarse.count { largest = Swift.max(largest, abs(DecimalElements.unscaled(coarse, row) ?? 0)) }
      var scale: Int = Swift.max(left.scale, right.scale)
      while scale > coarse.scale, largest >= power(38 - scale + coarse.scale) { scale -= 1 }
      return (try rescaled(left, to: .decimal128, scale: scale), try rescaled(right, to: .decimal128, scale: scale))
    }
  }

  /// Whether a decimal scalar has digits other than zero beyond `scale`.
  static func exceeds(_ value: borrowing Cell, scale: Int) -> Bool {
    guard value.isScalar, value.elementType.isDecimal, value.scale > scale, !value.isNull else { return false }
    return value.unscaledDecimal % power(value.scale - scale) != 0
  }
}
