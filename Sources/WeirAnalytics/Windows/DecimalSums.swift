import WeirTables

/// Sums of decimals over windows, with all their digits: DECIMAL64 for DECIMAL32, else DECIMAL128.
/// A sum that this type cannot hold throws `.overflow`.
enum DecimalSums {
  static func accepts(_ values: Vector) -> Bool { values.type.isDecimal && values.storage.isFixedWidth }

  static func of(_ values: Vector, _ extent: WindowExtent) throws -> Vector {
    let units = try DecimalElements.units(values)
    let sums = try FixedVector(.decimal128, count: values.count)
    try slide(Units([units]), count: values.count, extent, into: sums.pointer(Int128.self), Total())
    return try withExtendedLifetime(units) { try DecimalElements.sums(sums, of: values) }
  }

  /// - Parameter inDoubles: the same function in doubles, for the states that it has saved.
  static func running(
    _ columns: [Vector], _ extent: RunningExtent, inDoubles: RunningFunction
  ) throws
    -> RunningFunction
  {
    let values = columns[columns.count - 1]
    let exact = try RunningFunction.windows(Total(), over: Units.self, extent, like: columns, type: .decimal128) {
      try DecimalElements.sums($0, of: values)
    }
    return replacing(inDoubles, by: exact)
  }

  /// The sum of the consecutive positive values up to each row.
  static func positiveStreaks(_ values: Vector) throws -> Vector {
    let sums = try DecimalElements.units(values)
    let units = sums.pointer(Int128.self)
    var streak = Streak()
    for row in 0..<values.count { units[row] = streak.step(units[row]) }
    return try DecimalElements.sums(sums, of: values)
  }

  static func runningPositiveStreaks(_ columns: [Vector], inDoubles: RunningFunction) throws -> RunningFunction {
    let exact = try RunningFunction.states(
      of: Streak(), common: (), like: columns, type: .decimal128, convert: { try Units.converted($0) },
      rows: { Units($0) }, finish: { try DecimalElements.sums($0, of: columns[0]) })
    return replacing(inDoubles, by: exact)
  }

  /// Converts sums that were computed in doubles to the type of exact sums.
  static func inSumType(_ sums: Vector, of values: Vector) throws -> Vector {
    guard values.type.isDecimal else { return sums }
    return try sums.cast(to: values.type == .decimal32 ? .decimal64 : .decimal128, scale: values.scale)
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

    static func converted(_ columns: [Vector]) throws -> [Vector] { [try DecimalElements.units(columns[0])] }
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
