import WeirTables

/// Window functions of two columns. Rows with a null in either column are skipped.
package enum WindowPairs {
  package static let correlation = ofPairs(Correlation())
  package static let covariance = ofPairs(SampleCovariance())
  package static let populationCovariance = ofPairs(PopulationCovariance())
  /// The sum of products.
  package static let weightedSum = ofPairs(WeightedSumResult())
  package static let weightedAverage = ofPairs(WeightedMeanResult())
  /// The slope of a regression of the first column on the second.
  package static let slope = swapped(Slope())
  package static let intercept = swapped(Intercept())
  /// The mean squared residual of the regression of the first column on the second.
  package static let meanSquaredError = swapped(MeanSquaredError())

  /// `InterceptAtStart` of values on the numbers of their rows.
  static func interceptAtStart(_ values: Vector, _ numbers: Vector, _ extent: WindowExtent) throws -> Vector {
    try pairs(numbers, values, extent, InterceptAtStart())
  }

  @inline(__always)
  private static func ofPairs<Result: WindowResult>(_ finish: Result) -> WindowPairFunction
  where Result: Sendable, Result.Summary.Row == DoublePair, Result.Output == Double {
    WindowPairFunction(
      whole: { try pairs($0, $1, $2, finish) },
      running: { try .windows(finish, over: WindowDoublePairs.self, $1, like: $0, type: .double) })
  }

  /// The same with the columns in the other order.
  @inline(__always)
  private static func swapped<Result: WindowResult>(_ finish: Result) -> WindowPairFunction
  where Result: Sendable, Result.Summary.Row == DoublePair, Result.Output == Double {
    WindowPairFunction(
      whole: { try pairs($1, $0, $2, finish) },
      running: { try .windows(finish, over: SwappedDoublePairs.self, $1, like: $0, type: .double) })
  }

  @inline(__always)
  private static func pairs<Result: WindowResult>(
    _ x: Vector, _ y: Vector, _ extent: WindowExtent, _ finish: Result
  ) throws -> Vector where Result.Summary.Row == DoublePair, Result.Output == Double {
    guard x.count == y.count else {
      throw KernelError.shape("the columns must have the same length, got \(x.count) and \(y.count)")
    }
    let xs = try x.doubles()
    let ys = try y.doubles()
    let rows = WindowDoublePairs(x: xs.pointer(), y: ys.pointer())
    let result = try FixedVector(.double, count: xs.count)
    try slide(rows, count: xs.count, extent, into: result.pointer(Double.self), finish)
    return withExtendedLifetime((xs, ys)) { result }
  }
}
