import WeirTables

/// Sums of decimals over windows, with all their digits: DECIMAL64 for DECIMAL32, else DECIMAL128.
/// A sum that this type cannot hold throws `.overflow`.
enum DecimalSums {
  static func accepts(_ values: Vector) -> Bool { values.type.isDecimal && values.storage.isFixedWidth }

  static func of(_ values: Vector, _ extent: WindowExtent) throws -> Vector {
    let units = try Self.units(of: values)
    let sums = try FixedVector(.decimal128, count: values.count)
    try slide(Units([units]), count: values.count, extent, into: sums.pointer(Int128.self), Total())
    return try withExtendedLifetime(units) { try scaled(sums, like: values) }
  }

  static func running(_ columns: [Vector], _ extent: RunningExtent) throws -> RunningFunction {
    let values = columns[columns.count - 1]
    return try .windows(Total(), over: Units.self, extent, like: columns, type: .decimal128) {
      try scaled($0, like: values)
    }
  }

  /// The sum of the consecutive positive values up to each row.
  static func positiveStreaks(_ values: Vector) throws -> Vector {
    let sums = try units(of: values)
    let units = sums.pointer(Int128.self)
    var streak = Streak()
    try Interruption.inChunks(values.count) { start, end in
      for row in start..<end { units[row] = streak.step(units[row]) }
    }
    return try scaled(sums, like: values)
  }

  static func runningPositiveStreaks(_ columns: [Vector]) throws -> RunningFunction {
    try .states(
      of: Streak(), common: (), like: columns, type: .decimal128, convert: { try Units.converted($0) },
      rows: { Units($0) }, finish: { try scaled($0, like: columns[0]) })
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
    let greatest = values.type == .decimal32 ? UInt128(Int64.max) : Int128.max.magnitude - 1
    guard (0..<count).allSatisfy({ source[$0].isNull || source[$0].magnitude <= greatest }) else {
      throw KernelError(.overflow, "Decimal math overflow")
    }
    if values.type != .decimal32 { return units.reinterpreted(as: .decimal128, scale: values.scale) }
    let result = try FixedVector(.decimal64, count: count, scale: values.scale)
    let target = result.pointer(Int64.self)
    for row in 0..<count { target[row] = source[row].isNull ? .null : Int64(source[row]) }
    return withExtendedLifetime(units) { result }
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

  private struct Streak: WholeState, BitwiseCopyable {
    private var sum = Int128.null

    mutating func step(_ value: Int128) -> Int128 {
      guard !value.isNull else { return sum }
      let (next, overflows) = max(sum, 0).addingReportingOverflow(value)
      sum = value <= 0 ? 0 : overflows ? .max : next
      return sum
    }
  }
}
