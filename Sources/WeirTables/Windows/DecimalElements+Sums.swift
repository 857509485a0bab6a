// Window sums of decimals are computed on unscaled integers of 128 bits.
extension DecimalElements {
  /// The unscaled integers of a vector of decimals or integers, as `Int128`.
  package static func units(_ values: Vector) throws -> FixedVector {
    let result = try FixedVector(.decimal128, count: values.count)
    let target = result.pointer(Int128.self)
    for row in 0..<values.count { target[row] = unscaled(values, row) ?? .null }
    return result
  }

  /// Gives unscaled sums of `values` their scale and type: DECIMAL64 for DECIMAL32, else DECIMAL128.
  /// - Throws: `.overflow` for a sum that this type cannot hold, and for `Int128.max`, which stands for an overflow.
  package static func sums(_ units: FixedVector, of values: Vector) throws -> Vector {
    let (count, source) = (units.count, units.pointer(Int128.self))
    let greatest = values.type == .decimal32 ? UInt128(Int64.max) : Int128.max.magnitude - 1
    guard (0..<count).allSatisfy({ source[$0].isNull || source[$0].magnitude <= greatest }) else {
      throw KernelError(.overflow, "Decimal math overflow")
    }
    guard values.type == .decimal32 else { return units.reinterpreted(as: .decimal128, scale: values.scale) }
    return try narrowed(units, to: .decimal64, scale: values.scale)
  }

  /// The low 64 bits of each element.
  static func narrowed(_ units: FixedVector, to type: ElementType, scale: Int) throws -> Vector {
    let result = try FixedVector(type, count: units.count, scale: scale)
    let (source, target) = (units.pointer(Int128.self), result.pointer(Int64.self))
    for row in 0..<units.count { target[row] = source[row].isNull ? .null : Int64(truncatingIfNeeded: source[row]) }
    return withExtendedLifetime(units) { result }
  }
}
