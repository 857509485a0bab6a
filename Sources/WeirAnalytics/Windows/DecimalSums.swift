import WeirTables

/// Sums of decimals over the windows of a whole column, with all their digits.
enum DecimalSums {
  /// - Returns: DECIMAL64 for DECIMAL32, else the type of the values.
  /// - Throws: `.overflow` for a sum that this type cannot hold.
  static func of(_ values: Vector, _ extent: WindowExtent) throws -> Vector {
    let (count, type) = (values.count, values.type == .decimal32 ? ElementType.decimal64 : values.type)
    let (units, sums) = (try FixedVector(.decimal128, count: count), try FixedVector(.decimal128, count: count))
    let (source, totals) = (units.pointer(Int128.self), sums.pointer(Int128.self))
    for row in 0..<count { source[row] = DecimalElements.unscaled(values, row) ?? .null }
    try slide(Units(values: source), count: count, extent, into: totals, Total())
    let greatest = type == .decimal128 ? Int128.max.magnitude - 1 : UInt128(Int64.max)
    guard (0..<count).allSatisfy({ totals[$0].isNull || totals[$0].magnitude <= greatest }) else {
      throw KernelError(.overflow, "Decimal math overflow")
    }
    if type == .decimal128 { return withExtendedLifetime(units) { sums.reinterpreted(as: type, scale: values.scale) } }
    let result = try FixedVector(type, count: count, scale: values.scale)
    let target = result.pointer(Int64.self)
    for row in 0..<count { target[row] = totals[row].isNull ? .null : Int64(totals[row]) }
    return withExtendedLifetime((units, sums)) { result }
  }

  private struct Units: WindowRows {
    let values: UnsafePointer<Int128>
    func row(_ index: Int) -> Int128 { values[index] }
  }

  /// A sum of 192 bits, so that only the sum of a whole window can overflow.
  private struct Sum: WindowSummary {
    var count = 0
    var low: Int128 = 0
    /// The multiples of 2^128 that `low` has lost.
    var carries = 0

    mutating func append(_ row: Int128, at index: Int, origin: Int128) {
      if !row.isNull { self = joined(with: Sum(count: 1, low: row)) }
    }

    func joined(with later: Sum) -> Sum {
      let (sum, wraps) = low.addingReportingOverflow(later.low)
      let carry = !wraps ? 0 : sum < 0 ? 1 : -1
      return Sum(count: count + later.count, low: sum, carries: carries + later.carries + carry)
    }
  }

  private struct Total: WindowResult {
    /// The greatest integer stands for an overflow.
    func value(_ summary: Sum, _ origin: Int128, _ start: Int) -> Int128 {
      summary.carries == 0 && !summary.low.isNull ? summary.low : .max
    }
  }
}
