import WeirTables

/// Sums of decimals over windows, with all their digits: DECIMAL64 for DECIMAL32, else the type of the values.
/// A sum that this type cannot hold throws `.overflow`.
///
/// The types must not change: a snapshot of `prev(cumsum(x))` holds sums without their type.
enum DecimalSums {
  static func accepts(_ values: Vector) -> Bool { values.type.isDecimal && values.storage.isFixedWidth }

  static func of(_ values: Vector, _ extent: WindowExtent) throws -> Vector {
    let units = try Self.units(of: values)
    let sums = try FixedVector(.decimal128, count: values.count)
    try slide(Units([units]), count: values.count, extent, into: sums.pointer(Int128.self), Total())
    return try withExtendedLifetime(units) { try scaled(sums, like: values) }
  }

  /// - Parameter inDoubles: the same function in doubles, for the states that it has saved.
  static func running(
    _ columns: [Vector], _ extent: RunningExtent, inDoubles: RunningFunction
  ) throws
    -> RunningFunction
  {
    let values = columns[columns.count - 1]
    let exact = try RunningFunction.windows(Total(), over: Units.self, extent, like: columns, type: .decimal128) {
      try scaled($0, like: values)
    }
    return replacing(inDoubles, by: exact)
  }

  /// The unscaled integers of a vector of decimals, as `Int128`.
  private static func units(of values: Vector) throws -> FixedVector {
    let result = try FixedVector(.decimal128, count: values.count)
    let target = result.pointer(Int128.self)
    for row in 0..<values.count { target[row] = DecimalElements.unscaled(values, row) ?? .null }
    return result
  }

  /// Gives unscaled sums of `values` their scale and type. `Int128.max` stands for an overflow.
  private static func scaled(_ units: FixedVector, like values: Vector) throws -> Vector {
    let (count, source) = (units.count, units.pointer(Int128.self))
    let greatest = values.type == .decimal128 ? Int128.max.magnitude - 1 : UInt128(Int64.max)
    guard (0..<count).allSatisfy({ source[$0].isNull || source[$0].magnitude <= greatest }) else {
      throw KernelError(.overflow, "Decimal math overflow")
    }
    if values.type == .decimal128 { return units.reinterpreted(as: .decimal128, scale: values.scale) }
    let result = try FixedVector(.decimal64, count: count, scale: values.scale)
    let target = result.pointer(Int64.self)
    for row in 0..<count { target[row] = source[row].isNull ? .null : Int64(source[row]) }
    return withExtendedLifetime(units) { result }
  }

  /// Converts sums that were computed in doubles to the type of exact sums.
  static func inSumType(_ sums: Vector, of values: Vector) throws -> Vector {
    guard values.type.isDecimal else { return sums }
    return try sums.cast(to: values.type == .decimal32 ? .decimal64 : values.type, scale: values.scale)
  }

  /// Runs `exact`, unless a snapshot of release 0.4.0 or earlier restores states in doubles: `inDoubles` then goes on.
  /// Such a snapshot has one column, so that of `exact` gets a second one.
  private static func replacing(_ inDoubles: RunningFunction, by exact: RunningFunction) -> RunningFunction {
    var current = exact
    return RunningFunction(
      step: { try current.step($0, $1) }, check: { try current.check($0, $1) }, remove: { current.remove($0) },
      encode: {
        var columns = try current.encode()
        if current === exact { columns.append(try FixedVector(.char, count: 0)) }
        return columns
      },
      decode: { columns in
        let owner = columns.count == 2 ? exact : inDoubles
        try owner.decode(owner === exact ? [columns[0]] : columns)
        current = owner
      })
  }

  private struct Units: ColumnRows {
    let values: UnsafePointer<Int128>

    init(_ columns: [Vector]) {
      let column = columns[0]
      values = UnsafePointer(column.pointer(Int128.self))
    }

    static func converted(_ columns: [Vector]) throws -> [Vector] { [try DecimalSums.units(of: columns[0])] }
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
