import WeirHost

/// Rounds integers and temporal values to bars of equal length: `bar`.
package enum BarKernel {
  /// The label of each element's bar: the multiple of `interval` at or below it; with `closesRight` at or above it.
  ///
  /// - Parameters:
  ///   - values: integers or temporal values.
  ///   - interval: in units of the type; at least 1.
  package static func bars(
    _ values: Vector, interval: Int64, closesRight: Bool, threads: any Threads = SerialThreads()
  ) throws -> Vector {
    guard interval > 0 else { throw KernelError.value("the interval must be positive, got \(interval)") }
    guard values.rowType.category == .integral || values.rowType.isTemporal else {
      throw KernelError.type("integers or temporal values are expected, got \(values.type.name)")
    }
    let result = try FixedVector(values.type, count: values.count)
    try withExtendedLifetime(values) {
      try RowPieces.forEachChunk(rows: values.count, threads) { _, rows in
        switch values.storage {
        case .int8: bars(values.pointer(Int8.self), result.pointer(Int8.self), rows, interval, closesRight)
        case .int16: bars(values.pointer(Int16.self), result.pointer(Int16.self), rows, interval, closesRight)
        case .int32: bars(values.pointer(Int32.self), result.pointer(Int32.self), rows, interval, closesRight)
        default: bars(values.pointer(Int64.self), result.pointer(Int64.self), rows, interval, closesRight)
        }
      }
    }
    return result
  }

  @inline(__always)
  private static func bars<Element: FixedWidthInteger & VectorElement>(
    _ source: UnsafeMutablePointer<Element>, _ target: UnsafeMutablePointer<Element>, _ rows: Range<Int>,
    _ interval: Int64, _ closesRight: Bool
  ) {
    let (grid, label) = (TimeGrid(step: interval, closesRight: closesRight), closesRight ? interval : 0)
    TemporalLoop.chunk(source + rows.lowerBound, rows.count, target + rows.lowerBound) { value in
      Element(truncatingIfNeeded: grid.start(before: value) &+ label)
    }
  }
}
