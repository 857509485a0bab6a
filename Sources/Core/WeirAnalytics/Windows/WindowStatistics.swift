import WeirTables

/// Sums, averages, variances and similar functions over windows. Moving, time and cumulative windows use the same
/// functions with a different extent.
///
/// Nulls are skipped; a window with fewer values than the extent requires gives null.
package enum WindowStatistics {
  /// LONG for integers, a decimal for decimals, else DOUBLE.
  package static let sum = WindowFunction(
    whole: { values, extent in
      if DecimalSums.accepts(values) { return try DecimalSums.of(values, extent) }
      guard values.type.isIntegerLike else { return try ofDoubles(values, extent, SumResult()) }
      return try ofIntegers(values, extent, IntegerSumResult())
    },
    running: { columns, extent in
      let values = columns[columns.count - 1]
      if DecimalSums.accepts(values) { return try DecimalSums.running(columns, extent) }
      guard values.type.isIntegerLike else { return try runningSumOfDoubles(columns, extent, finish: nil) }
      return try .windows(IntegerSumResult(), over: WindowIntegers.self, extent, like: columns, type: .long)
    })

  /// `sum` for stored code and snapshots in which DECIMAL64 is not widened, and the states of decimals are doubles.
  package static let narrowSum = WindowFunction(
    whole: { try narrowed(try sum($0, $1), like: $0) },
    running: { columns, extent in
      let values = columns[columns.count - 1]
      guard values.type.isDecimal else { return try sum.running(columns, extent) }
      return try runningSumOfDoubles(columns, extent) { try narrowed($0, like: values) }
    })

  private static func runningSumOfDoubles(
    _ columns: [Vector], _ extent: RunningExtent, finish: ((FixedVector) throws -> Vector)?
  ) throws -> RunningFunction {
    try .windows(SumResult(), over: WindowDoubles.self, extent, like: columns, type: .double, finish: finish)
  }

  private static func narrowed(_ sums: Vector, like values: Vector) throws -> Vector {
    guard values.type.isDecimal else { return sums }
    return try sums.cast(to: values.type == .decimal32 ? .decimal64 : values.type, scale: values.scale)
  }

  package static let average = ofDoubles(MeanResult())
  package static let sum2 = ofDoubles(SquareSumResult())
  package static let sum3 = ofDoubles(CubeSumResult())
  package static let sum4 = ofDoubles(FourthPowerSumResult())

  /// LONG for integers, else DOUBLE.
  package static let product = WindowFunction(
    whole: { values, extent in
      guard values.type.isIntegerLike else { return try ofDoubles(values, extent, ProductResult()) }
      return try ofIntegers(values, extent, IntegerProductResult())
    },
    running: { columns, extent in
      guard columns[columns.count - 1].type.isIntegerLike else {
        return try .windows(ProductResult(), over: WindowDoubles.self, extent, like: columns, type: .double)
      }
      return try .windows(IntegerProductResult(), over: WindowIntegers.self, extent, like: columns, type: .long)
    })

  package static let count = WindowFunction(
    whole: { try presentRows($0, $1) },
    running: { try .windows(CountResult(), over: WindowPresence.self, $1, like: $0, type: .int) })

  /// The same with a count for every row, also where all rows are null.
  package static let countFromFirstRow = WindowFunction(
    whole: { try count($0, $1.fromFirstRow) }, running: { try count.running($0, $1.fromFirstRow) })

  private static func presentRows(_ values: Vector, _ extent: WindowExtent) throws -> Vector {
    let result = try FixedVector(.int, count: values.count)
    let output = result.pointer(Int32.self)
    let flags = try values.nullFlags(inverted: true)
    let isPresent = flags.pointer(Int8.self)
    var start = 0
    var present = 0
    for row in 0..<values.count {
      try Interruption.check(atRow: row)
      present &+= Int(isPresent[row])
      let first = extent.start(row)
      while start < first {
        present &-= Int(isPresent[start])
        start += 1
      }
      output[row] = row >= extent.firstRow && present >= extent.least ? Int32(truncatingIfNeeded: present) : .null
    }
    return withExtendedLifetime(flags) { result }
  }

  package static let variance = ofDoubles(SampleVariance())
  package static let populationVariance = ofDoubles(PopulationVariance())
  package static let deviation = ofDoubles(SampleDeviation())
  package static let populationDeviation = ofDoubles(PopulationDeviation())
  package static func skewness(isBiased: Bool) -> WindowFunction { ofDoubles(Skewness(isBiased: isBiased)) }
  package static func kurtosis(isBiased: Bool) -> WindowFunction { ofDoubles(Kurtosis(isBiased: isBiased)) }

  /// The maximum sum of consecutive positive numbers within each window: LONG for integers, else DOUBLE.
  package static let greatestPositiveSum = WindowFunction(
    whole: { values, extent in
      let sums = try ofDoubles(values, extent, BestStreak())
      return values.type.isIntegerLike ? try sums.cast(to: .long) : sums
    },
    running: { columns, extent in
      let isInteger = columns[columns.count - 1].type.isIntegerLike
      return try .windows(BestStreak(), over: WindowDoubles.self, extent, like: columns, type: .double) {
        isInteger ? try $0.cast(to: .long) : $0
      }
    })

  @inline(__always)
  private static func ofDoubles<Result: WindowResult>(_ finish: Result) -> WindowFunction
  where Result: Sendable, Result.Summary.Row == Double, Result.Output == Double {
    WindowFunction(
      whole: { try ofDoubles($0, $1, finish) },
      running: { try .windows(finish, over: WindowDoubles.self, $1, like: $0, type: .double) })
  }

  /// Slides over the column as doubles.
  @inline(__always)
  private static func ofDoubles<Result: WindowResult>(
    _ values: Vector, _ extent: WindowExtent, _ finish: Result
  ) throws -> Vector where Result.Summary.Row == Double, Result.Output == Double {
    let numbers = try values.doubles()
    let result = try FixedVector(.double, count: numbers.count)
    try slide(
      WindowDoubles(values: numbers.pointer()), count: numbers.count, extent, into: result.pointer(Double.self), finish)
    return withExtendedLifetime(numbers) { result }
  }

  @inline(__always)
  private static func ofIntegers<Result: WindowResult>(
    _ values: Vector, _ extent: WindowExtent, _ finish: Result
  ) throws -> Vector where Result.Summary.Row == Int64, Result.Output == Int64 {
    let longs = try values.longs()
    let result = try FixedVector(.long, count: longs.count)
    try slide(
      WindowIntegers(values: longs.pointer()), count: longs.count, extent, into: result.pointer(Int64.self), finish)
    return withExtendedLifetime(longs) { result }
  }
}
