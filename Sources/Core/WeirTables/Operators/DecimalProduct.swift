/// Products of decimals with a given scale: `decimalMultiply`.
package enum DecimalProduct {
  /// Multiplies elementwise and truncates to `scale`; a vector of one element is repeated. The result has the wider of
  /// the two types, or the next wider one when the products need it.
  /// - Throws: `.shape` when the vectors differ in length, `.overflow` when a product does not fit.
  package static func of(_ left: Vector, _ right: Vector, scale: Int) throws -> Vector {
    guard let count = Vector.pairedCount(left, right) else {
      throw KernelError.shape("the factors have \(left.count) and \(right.count) elements")
    }
    return try DecimalElements.widening(from: type(left, right)) { type in
      guard left.scale + right.scale <= DecimalScale.max(type) || type == .decimal128 else {
        throw KernelError(.overflow, "Decimal math overflow")
      }
      return try of(left, right, count, FixedVector(type, count: count, scale: scale))
    }
  }

  private static func of(_ left: Vector, _ right: Vector, _ count: Int, _ result: FixedVector) throws -> Vector {
    for row in 0..<count {
      try Interruption.check(atRow: row)
      guard let x = DecimalElements.unscaled(left, left.count == 1 ? 0 : row),
        let y = DecimalElements.unscaled(right, right.count == 1 ? 0 : row)
      else {
        DecimalElements.storeNull(result, row)
        continue
      }
      let (product, overflow) = x.multipliedReportingOverflow(by: y)
      guard !overflow else { throw KernelError(.overflow, "Decimal math overflow") }
      try DecimalElements.store(
        try DecimalScale.rescale(product, from: left.scale + right.scale, to: result.scale), result, row)
    }
    return result
  }

  private static func type(_ left: Vector, _ right: Vector) -> ElementType {
    guard left.type.isDecimal, right.type.isDecimal else { return left.type.isDecimal ? left.type : right.type }
    return ElementType.promoted(left.type, right.type) ?? .decimal128
  }
}
